// INSERT, UPDATE and DELETE.

extension StatementGenerator {
    /// nil where all of them are left out.
    mutating func nextChange() -> GeneratedStatement? {
        let shapes = Productions.changes.filter { !left.contains($0) }
        guard !shapes.isEmpty else { return nil }
        let shape = random.pick(shapes)
        let table = random.pick(tables)
        begin(shape.contains("VALUES") || shape.contains("CONFLICT") ? nil : table)
        statement.productions.append(shape)
        statement.changes = table.name
        statement.sql = change(shape, table)
        if random.chance(30) { statement.sql += " RETURNING " + random.pick(shape == "UPDATE FROM" ? ["a.id"] : ["*", "id", "id + 1 AS next"]) }
        return statement
    }

    private mutating func change(_ shape: String, _ table: Table) -> String {
        switch shape {
        case "INSERT SELECT":
            let values = "a.id + \(100 + random.below(900)), \(fitting(table))"
            return "INSERT INTO \(table.name) SELECT \(values) FROM \(table.name) a WHERE a.id <= \(random.below(5))"
        case "ON CONFLICT DO NOTHING": return insertion(table) + " ON CONFLICT DO NOTHING"
        case "ON CONFLICT DO UPDATE":
            let column = random.pick(Array(table.columns.dropFirst())).name
            return insertion(table, rows: 1) + " ON CONFLICT (id) DO UPDATE SET \(column) = excluded.\(column)"
        case "UPDATE": return "UPDATE \(table.name) a SET \(assignments(table)) WHERE \(expression(.bool, depth: 1))"
        case "UPDATE by key": return "UPDATE \(table.name) a SET \(assignments(table)) WHERE a.id = \(key())"
        case "UPDATE FROM":
            let other = random.pick(tables)
            return "UPDATE \(table.name) a SET \(assignments(table)) FROM \(other.name) b WHERE b.id = a.id AND b.id > \(random.below(12))"
        case "DELETE": return "DELETE FROM \(table.name) a WHERE a.id % 5 = \(random.below(5)) AND (\(expression(.bool, depth: 1)))"
        case "DELETE by key": return "DELETE FROM \(table.name) a WHERE a.id = \(key())"
        default: return insertion(table)
        }
    }

    private mutating func insertion(_ table: Table, rows: Int? = nil) -> String {
        var given = Array(table.columns.dropFirst())
        if random.chance(40) { given.removeAll { !$0.isNotNull && random.chance(40) } }
        let names = given.count + 1 == table.columns.count && random.chance(50) ? "" : " (\((["id"] + given.map(\.name)).joined(separator: ", ")))"
        var texts: [String] = []
        let first = random.below(60)
        for row in 0..<(rows ?? 1 + random.below(4)) {
            var values = ["\(first + row)"]
            for column in given { values.append(random.chance(15) ? (column.isNotNull ? stored(column) : "DEFAULT") : written(column)) }
            texts.append("(\(values.joined(separator: ", ")))")
        }
        return "INSERT INTO \(table.name)\(names) VALUES \(texts.joined(separator: ", "))"
    }

    /// A value for a column: a constant, or an expression of its type.
    private mutating func written(_ column: Column) -> String { random.chance(75) ? stored(column) : expression(column.kind, depth: 1) }

    private mutating func fitting(_ table: Table) -> String {
        var parts: [String] = []
        for column in table.columns.dropFirst() { parts.append(column.isNotNull ? "a.\(column.name)" : expression(column.kind, depth: 1)) }
        return parts.joined(separator: ", ")
    }

    private mutating func assignments(_ table: Table) -> String {
        var parts: [String] = []
        for column in table.columns.dropFirst() where parts.isEmpty || random.chance(25) {
            parts.append("\(column.name) = \(random.chance(50) ? stored(column) : expression(column.kind, depth: 1))")
        }
        return parts.joined(separator: ", ")
    }

    private mutating func key() -> String { bare(String(1 + random.below(14)), .int4) }
}
