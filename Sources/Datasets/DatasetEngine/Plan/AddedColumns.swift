// An epoch that was loaded before a column was added answers NULL for it. That is wrong where the table finds columns by
// name and its files had this one all along, as after a conversion. No mark shows it, so the column is read once.
internal import Base
internal import Catalog
internal import Columnar
internal import DuckDBKit

struct AddedColumns {
    private let added: [ColumnDefinition]

    /// `checked` are the columns that the epochs' files are known to lack wherever an epoch does. Returns nil if that
    /// leaves nothing to read.
    init?(_ columns: [ColumnDefinition], of table: SourceTable, checked: [ColumnDefinition], ready: [EpochRecord]) {
        let suspects: Set<String> = table.columnsReadByName.subtracting(checked.map(\.foldedName))
        guard !suspects.isEmpty else { return nil }
        let lacking: Set<String> = Set(
            Set(ready.filter { $0.rows > 0 }.map(\.columns)).flatMap { suspects.subtracting($0.map(\.foldedName)) })
        added = columns.filter { lacking.contains($0.foldedName) }
        if added.isEmpty { return nil }
    }

    /// Returns the epochs, without the marks of those that lack a column which has values in `relation`.
    func unmarking(_ ready: [EpochRecord], in relation: String, _ keys: EpochKeys, _ connection: Connection)
        throws(LeibrixError) -> [EpochRecord]
    {
        let counts: [String] = added.map { "count(\(sqlIdentifier($0.name)))" }
        var filled: [String: Set<String>] = [:]
        for row in try connection.rows(
            "SELECT \(keys.expression), \(counts.joined(separator: ", ")) FROM \(relation) GROUP BY 1")
        {
            guard let key = row[0].int64 else { continue }
            filled[keys.slot(key).epochID] = Set(
                zip(added, row.dropFirst()).filter { $1.int64 != 0 }.map(\.0.foldedName))
        }
        return ready.map { epoch in
            var checked: EpochRecord = epoch
            if filled[epoch.epochID]?.isSubset(of: epoch.columns.map(\.foldedName)) == false { checked.sourceMark = "" }
            return checked
        }
    }
}
