package import Base

/// What a dataset does when its source's columns change in a way that its epochs cannot take.
package enum SchemaChangeAction: String, Sendable {
    /// It serves its rows as stale.
    case stop
    /// It loads a new version.
    case follow
}

/// What a source knows its columns by, apart from their names. Empty for a source that has only names.
package struct ColumnOrigins: Sendable, Hashable {
    /// Identifies the table. The ids of two tables say nothing about each other.
    package var table: String = ""
    /// By folded name.
    package var ids: [String: String] = [:]

    package init() {}

    package init(json: JSON) { (table, ids) = (json["table"]?.string ?? "", CatalogSpec.strings(json["ids"])) }

    package var json: JSON { ids.isEmpty ? .null : ["table": .string(table), "ids": CatalogSpec.json(ids)] }
}

/// The columns that a dataset reads of its source, at one moment.
package struct SourceColumns: Sendable, Hashable {
    package var columns: [ColumnDefinition]
    package var origins: ColumnOrigins

    package init(_ columns: [ColumnDefinition], origins: ColumnOrigins) {
        (self.columns, self.origins) = (columns, origins)
    }
}

extension SourceColumns: ControlRecordCoding {
    package var json: JSON { ["columns": .array(columns.map(\.json)), "origins": origins.json] }

    package init?(json: JSON) {
        guard let items = json["columns"]?.array else { return nil }
        self.init(
            items.compactMap { ColumnDefinition(json: $0) }, origins: ColumnOrigins(json: json["origins"] ?? .null))
    }
}
