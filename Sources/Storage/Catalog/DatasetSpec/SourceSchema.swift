package import Base

/// The columns and keys of a source's table when its dataset was created. Statements are analyzed by these columns
/// until a load has found the current ones.
package struct SourceSchema: Sendable, Hashable {
    package struct Key: Sendable, Hashable {
        package var name: String
        package var columns: [String]
        /// Of a foreign key, the schema and name of a table at the source; empty for the primary key.
        package var referencedTable: [String]
        package var referencedColumns: [String]
    }

    package var columns: [ColumnDefinition]
    package var keys: [Key]

    package init(columns: [ColumnDefinition], keys: [Key]) { (self.columns, self.keys) = (columns, keys) }

    package var primaryKey: Key? { keys.first { $0.referencedTable.isEmpty } }
}

extension SourceSchema: ControlRecordCoding {
    package var json: JSON { ["columns": .array(columns.map(\.json)), "keys": .array(keys.map(\.json))] }

    package init?(json: JSON) {
        guard let columns = json["columns"]?.array, let keys = json["keys"]?.array else { return nil }
        self.init(columns: columns.compactMap { ColumnDefinition(json: $0) }, keys: keys.compactMap { Key(json: $0) })
    }
}

extension SourceSchema.Key: ControlRecordCoding {
    package var json: JSON {
        [
            "name": .string(name), "columns": JSON(names: columns), "table": JSON(names: referencedTable),
            "references": JSON(names: referencedColumns),
        ]
    }

    package init?(json: JSON) {
        guard let name = json["name"]?.string, let columns = json["columns"]?.names else { return nil }
        self.init(
            name: name, columns: columns, referencedTable: json["table"]?.names ?? [],
            referencedColumns: json["references"]?.names ?? [])
    }
}

extension DatasetRecord {
    /// Those that it serves or, before its first load, those that it will.
    package var knownColumns: [ColumnDefinition] { columns.isEmpty ? spec.sourceSchema?.columns ?? [] : columns }
}
