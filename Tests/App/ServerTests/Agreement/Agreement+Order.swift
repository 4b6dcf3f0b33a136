// SQL leaves the order of evaluation open: PostgreSQL computes constants while it plans and sorts conditions by cost, the engine drops what cannot change
// the answer. So a fault of the data may be met by one server alone. That is accepted only where both have this fault in a part of the statement that
// is computed by itself, and such statements are counted.
import PostgresClient

extension Agreement {
    func isOfOrder(_ statement: GeneratedStatement, _ expected: Answer, _ got: Answer, isBinary: Bool) throws -> Bool {
        switch (expected, got) {
        case (.refused(let first), .refused(let state)):
            guard Self.isOfData(first) || first.hasPrefix("23") else { return false }
            return try statement.changes != nil && Self.faultsOfStoring.contains(state) || fails(statement.parts, of: statement, with: state)
        case (.refused(let state), .result(_, _, _, let tag)):
            if statement.changes != nil, tag.hasSuffix(" 0"), Self.faultsOfStoring.contains(state), state.hasPrefix("22") { return true }
            return try fails(statement.parts, of: statement, with: state) || isAnswerOfShuffledRows(got, to: statement, isBinary: isBinary)
        case (.result, .refused(let state)):
            // CASE and coalesce do promise an order: a fault inside one counts only if it comes out of it.
            let guards = statement.parts.filter { $0.hasPrefix("CASE") || $0.hasPrefix("coalesce") }
            return try fails(statement.parts.filter { part in !guards.contains { $0 != part && $0.contains(part) } }, of: statement, with: state)
        case (.result, .result): return false
        }
    }

    /// A sum may overflow on its way in one order of the rows alone.
    private func isAnswerOfShuffledRows(_ answer: Answer, to statement: GeneratedStatement, isBinary: Bool) throws -> Bool {
        try statement.changes == nil
            && (1...50).contains { turn in
                let sql = statement.sql.replacing(/FROM (g\d) a/) { "FROM (SELECT * FROM \($0.1) ORDER BY md5(id || ' \(turn)')) a" }
                return try Self.answer(postgres, GeneratedStatement(sql: sql, parameters: statement.parameters), isBinary: isBinary) == answer
            }
    }

    /// 0A000 is what PostgreSQL says to infinity and NaN as integers.
    private static func isOfData(_ state: String) -> Bool { state.hasPrefix("22") || state == "0A000" }

    /// Too long, too large, NULL and a key that is taken: no expression shows them by itself.
    private static let faultsOfStoring: Set = ["22001", "22003", "23502", "23505"]

    private func fails(_ parts: [String], of statement: GeneratedStatement, with state: String) throws -> Bool {
        try Self.isOfData(state)
            && parts.contains { part in
                let written = part.replacing(/\$(\d+)/) { Int($0.1).flatMap { statement.parameters[$0 - 1] }.map(SQLKind.quoted) ?? "NULL" }
                guard part.contains(/[ab]\.[a-z]/) else { return try bothRefuse("SELECT \(written)", state) }
                let alone = "SELECT \(written) FROM \(statement.source)"
                if try bothRefuse(alone, state) { return true }
                // Rows may have different faults.
                guard case .refused = try Self.answer(postgres, GeneratedStatement(sql: alone), isBinary: false) else { return false }
                let row = statement.source.contains(",") ? "a.id * 10000 + b.id" : "a.id"
                return try postgres.query("SELECT \(row) FROM \(statement.source)")[0].rows.contains {
                    try bothRefuse("\(alone) WHERE \(row) = \(String(decoding: $0[0] ?? [], as: UTF8.self))", state)
                }
            }
    }

    private func bothRefuse(_ sql: String, _ state: String) throws -> Bool {
        try [postgres, server].allSatisfy { try Self.answer($0, GeneratedStatement(sql: sql), isBinary: false) == .refused(state) }
    }
}
