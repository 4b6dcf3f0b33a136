internal import Base
internal import Catalog

extension JDBCSession {
    /// A table's primary and foreign keys, as far as its driver reports them.
    func keys(of path: [String]) throws(LeibrixError) -> [DatasetConstraint] {
        let table = try find(path)
        let answer = try bridge.ask(["keys", table.schema, table.name])
        let isSpelledInFull = path.count > 1 && table.schema == defaultSchema
        var keys: [DatasetConstraint] = []
        for rows in Self.grouped(answer["keys"]?.array ?? []) {
            func names(_ member: String) -> [String] { rows.map { shown($0[member]?.string ?? "") } }
            var key = DatasetConstraint(name: names("name")[0], columns: names("column"))
            if rows[0]["table"]?.string != nil {
                // Spelled as an import names that table, or like this one's path.
                let schema = rows[0]["schema"]?.string ?? table.schema
                let isDefault = schema == defaultSchema && !isSpelledInFull
                key.referencedTable = (isDefault ? [] : [shown(schema)]) + [names("table")[0]]
                key.referencedColumns = names("referenced")
            }
            if key.name.isEmpty || keys.contains(where: { $0.name == key.name }) {
                let suffix: [String] = key.isPrimary ? ["pkey"] : key.columns + ["fkey"]
                key.name = ([shown(table.name)] + suffix).joined(separator: "_")
            }
            if !keys.contains(where: { $0.name == key.name }) { keys.append(key) }
        }
        return keys
    }

    /// The rows of each key, in the order of its columns. Drivers interleave the keys that reference one table, and some
    /// give them no names: the second row for a position then belongs to the second key.
    private static func grouped(_ rows: [JSON]) -> [[JSON]] {
        var groups: [[JSON]] = []
        for row in rows {
            let own = groups.firstIndex { group in
                ["name", "schema", "table"].allSatisfy { group[0][$0]?.string == row[$0]?.string }
                    && !group.contains { $0["position"]?.integer == row["position"]?.integer }
            }
            if let own { groups[own].append(row) } else { groups.append([row]) }
        }
        return groups.map { $0.sorted { ($0["position"]?.integer ?? 0) < ($1["position"]?.integer ?? 0) } }
    }
}
