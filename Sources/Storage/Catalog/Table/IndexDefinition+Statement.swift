internal import Base

extension IndexDefinition {
    /// As `pg_get_indexdef` shows it.
    package func createStatement(on table: TableDefinition) -> String {
        let parts: [String] = keys.map { key in
            let nulls = key.nullsFirst == key.isDescending ? "" : key.nullsFirst ? " NULLS FIRST" : " NULLS LAST"
            let order = (key.isDescending ? " DESC" : "") + nulls
            return table.sql(of: key.part) + (key.operatorClass.map { " " + $0 } ?? "") + order
        }
        let isKey: Bool = table.keys.contains { $0.index == id }
        var clauses: [String] = [
            "CREATE \(isUnique || isKey ? "UNIQUE " : "")INDEX \(sqlIdentifierIfNeeded(name))",
            "ON \(sqlIdentifierIfNeeded(table.schema)).\(sqlIdentifierIfNeeded(table.name))",
            "USING \(method) (\(parts.joined(separator: ", ")))",
        ]
        if !included.isEmpty {
            clauses.append("INCLUDE (\(included.map { table.sql(of: .column($0)) }.joined(separator: ", ")))")
        }
        if nullsNotDistinct { clauses.append("NULLS NOT DISTINCT") }
        if let condition { clauses.append("WHERE (\(ConditionText.bare(condition)))") }
        return clauses.joined(separator: " ")
    }
}

extension TableDefinition {
    /// For the key of a GIN index, the column or expression whose terms it has.
    package func shown(_ part: IndexDefinition.Part) -> IndexDefinition.Part {
        guard case .expression(let sql) = part, let inner = IndexDefinition.expression(ofTerms: sql) else {
            return part
        }
        let column = columns.first { [sqlIdentifier($0.name), sqlIdentifierIfNeeded($0.name)].contains(inner) }
        return column.map { .column($0.attributeNumber) } ?? .expression(inner)
    }

    /// A key as CREATE INDEX writes it.
    package func sql(of part: IndexDefinition.Part) -> String {
        switch shown(part) {
        case .column(let number): columnNames([number]).map { sqlIdentifierIfNeeded($0) }.joined()
        case .expression(let sql): Self.isCall(sql) ? sql : "(\(sql))"
        }
    }

    /// Whether an expression is one call, which needs no brackets of its own: name(…).
    private static func isCall(_ sql: String) -> Bool {
        guard let open = sql.firstIndex(of: "("), open > sql.startIndex, sql.last == ")",
            sql[..<open].utf8.allSatisfy({
                (0x61...0x7A).contains($0 | 0x20) || $0 == 0x5F || $0 == 0x2E || (0x30...0x39).contains($0)
            })
        else { return false }
        var depth = 0
        for place in sql[open...].indices {
            if sql[place] == "(" { depth += 1 } else if sql[place] == ")" { depth -= 1 }
            if depth == 0 { return sql.index(after: place) == sql.endIndex }
        }
        return false
    }
}
