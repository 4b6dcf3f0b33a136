package import Base

/// What a dataset does when its source's columns change in a way that its epochs cannot take.
package enum SchemaChangeAction: String, Sendable {
    /// It serves its rows as stale.
    case stop
    /// It loads a new version.
    case follow
}

/// What a source knows its columns by, apart from their names, and what the dataset knows them by.
package struct ColumnOrigins: Sendable, Hashable {
    /// Identifies the table. The ids of two tables say nothing about each other.
    package var table: String = ""
    /// By folded name. Empty for a source that has only names.
    package var ids: [String: String] = [:]
    /// The folded names of all the source's columns, in its order. Releases before 0.9 left it empty.
    package var order: [String] = []
    package var lineage = ColumnLineage()
    /// By folded name: the OIDs that the collations of PostgreSQL's columns have there.
    package var collations: [String: String] = [:]
    package var comments = SourceComments()
    /// Of a source that has only names: its columns that the dataset's list leaves out.
    package var unlisted: [ColumnDefinition] = []
    /// Of such a source: the folded names that a failed refresh has found missing.
    package var missed: [String] = []

    package init() {}

    package init(json: JSON) {
        (table, ids) = (json["table"]?.string ?? "", CatalogSpec.strings(json["ids"]))
        (order, lineage) = (json["order"]?.names ?? [], ColumnLineage(json: json["lineage"] ?? .null))
        collations = CatalogSpec.strings(json["collations"])
        comments = SourceComments(json: json["comments"])
        unlisted = (json["unlisted"]?.array ?? []).compactMap { ColumnDefinition(json: $0) }
        missed = json["missed"]?.names ?? []
    }

    package var json: JSON {
        guard self != ColumnOrigins() else { return .null }
        let all: JSON = [
            "table": .string(table), "ids": CatalogSpec.json(ids), "order": order.isEmpty ? .null : JSON(names: order),
            "lineage": lineage.json, "collations": collations.isEmpty ? .null : CatalogSpec.json(collations),
            "comments": comments.json,
            "unlisted": unlisted.isEmpty ? .null : .array(unlisted.map(\.json)),
            "missed": missed.isEmpty ? .null : JSON(names: missed),
        ]
        return .object((all.members ?? []).filter { !$0.value.isNull })
    }
}

/// The columns that a dataset reads of its source, at one moment.
package struct SourceColumns: Sendable, Hashable {
    package var columns: [ColumnDefinition]
    package var origins: ColumnOrigins

    package init(_ columns: [ColumnDefinition], origins: ColumnOrigins) {
        (self.columns, self.origins) = (columns, origins)
    }

    /// False for those that a release before 0.9 has checked: columns may have been added before the upgrade.
    package var isComplete: Bool { !origins.order.isEmpty }
}

extension SourceColumns: ControlRecordCoding {
    package var json: JSON { ["columns": .array(columns.map(\.json)), "origins": origins.json] }

    package init?(json: JSON) {
        guard let items = json["columns"]?.array else { return nil }
        self.init(
            items.compactMap { ColumnDefinition(json: $0) }, origins: ColumnOrigins(json: json["origins"] ?? .null))
    }
}
