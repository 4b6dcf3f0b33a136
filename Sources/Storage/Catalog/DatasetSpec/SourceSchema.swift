package import Base

/// Runs a query at a PostgreSQL source, without a search path. NULL is the empty text.
package typealias SourceQuery = (_ sql: String, _ width: Int) throws(LeibrixError) -> [[String]]

/// The columns and keys of a source's table when its dataset was created. Statements are analyzed by these columns
/// until a load has found the current ones.
package struct SourceSchema: Sendable, Hashable {
    package var columns: [ColumnDefinition]
    package var keys: [DatasetConstraint]
    /// Why the primary key is no longer among them. It quotes no values.
    package var droppedKeyReason: String?
    /// That key, which comes back with the first load in which it holds. Releases before 0.9 did not keep it.
    package var droppedKey: DatasetConstraint?

    package init(columns: [ColumnDefinition], keys: [DatasetConstraint]) { (self.columns, self.keys) = (columns, keys) }
}

extension SourceSchema: ControlRecordCoding {
    package var json: JSON {
        let all: JSON = [
            "columns": .array(columns.map(\.json)), "keys": .array(keys.map(\.json)),
            "dropped_key": .optional(droppedKeyReason), "key_to_restore": droppedKey?.json ?? .null,
        ]
        return .object((all.members ?? []).filter { !$0.value.isNull })
    }

    package init?(json: JSON) {
        guard let columns = json["columns"]?.array, let keys = json["keys"]?.array else { return nil }
        self.init(
            columns: columns.compactMap { ColumnDefinition(json: $0) },
            keys: keys.compactMap { DatasetConstraint(json: $0) })
        droppedKeyReason = json["dropped_key"]?.string
        droppedKey = json["key_to_restore"].flatMap { DatasetConstraint(json: $0) }
    }
}

extension DatasetRecord {
    /// Those that it serves or, before its first load, those that it will.
    package var knownColumns: [ColumnDefinition] { columns.isEmpty ? spec.sourceSchema?.columns ?? [] : columns }
}
