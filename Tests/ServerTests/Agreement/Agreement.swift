// One statement on PostgreSQL and on the server: names and types of columns and parameters, values byte by byte, the command's tag, the
// SQLSTATE, and after a change the table.
import PostgresClient

struct Agreement {
    let postgres: PostgresConnection
    let server: PostgresConnection

    enum Answer: Equatable {
        case result(fields: [String], parameters: [UInt32], rows: [[[UInt8]?]], tag: String)
        case refused(String)
    }

    /// For both; a failure is the harness's.
    func run(_ sql: String) throws {
        _ = try postgres.query(sql)
        _ = try server.query(sql)
    }

    /// nil when both say the same.
    func difference(_ statement: GeneratedStatement, isBinary: Bool) throws -> String? {
        let expected = try Self.answer(postgres, statement, isBinary: isBinary)
        let got = try Self.answer(server, statement, isBinary: isBinary)
        if case .refused(let state) = expected, state.hasPrefix("22"), case .result = got, try failsInEmptyBranch(statement, expected) { return nil }
        if try skipsRows(statement, expected, got) || avoidsOverflow(statement, expected, got, isBinary: isBinary) { return nil }
        if let difference = Self.compare(expected, got, productions: statement.productions.count) { return difference }
        guard let table = statement.changes else { return nil }
        let whole = GeneratedStatement(sql: "SELECT * FROM \(table)")
        let (wanted, found) = (try Self.answer(postgres, whole, isBinary: false), try Self.answer(server, whole, isBinary: false))
        return Self.compare(wanted, found, productions: 0).map { "afterwards: \($0)" }
    }

    /// PostgreSQL computes the constants of a set operation's branch while it plans, also where only the other branch has rows.
    private func failsInEmptyBranch(_ statement: GeneratedStatement, _ expected: Answer) throws -> Bool {
        guard let word = [" UNION ALL ", " UNION ", " EXCEPT "].first(where: { statement.sql.contains($0) }) else { return false }
        let branches = statement.sql.split(separator: word)
        guard branches.count == 2 else { return false }
        return try [(0, 1), (1, 0)].contains { chosen, other in
            // The other branch is never planned, and gives its parameters their types.
            let alone = GeneratedStatement(sql: "WITH unused AS (\(branches[other])) \(branches[chosen])", parameters: statement.parameters)
            guard case .result(_, _, let rows, _) = try Self.answer(server, alone, isBinary: false), rows.isEmpty else { return false }
            return try Self.answer(postgres, alone, isBinary: false) == expected
        }
    }

    /// For the least or greatest of constants PostgreSQL stops at the first row. Made to count all, it meets the same fault.
    private func skipsRows(_ statement: GeneratedStatement, _ expected: Answer, _ got: Answer) throws -> Bool {
        guard case .result = expected, case .refused = got, statement.sql.hasPrefix("SELECT max(") || statement.sql.hasPrefix("SELECT min(") else { return false }
        let counting = GeneratedStatement(sql: "SELECT count(*), " + statement.sql.dropFirst(7), parameters: statement.parameters)
        return try Self.answer(postgres, counting, isBinary: false) == got
    }

    /// The engine compares `i + 100 <> 1` as `i <> -99`, which cannot overflow. PostgreSQL gives the same rows once its columns are wide enough.
    private func avoidsOverflow(_ statement: GeneratedStatement, _ expected: Answer, _ got: Answer, isBinary: Bool) throws -> Bool {
        guard expected == .refused("22003"), case .result = got, statement.changes == nil, let start = statement.sql.firstRange(of: " WHERE ")?.upperBound else {
            return false
        }
        let condition = statement.sql[start...].replacing(/\b[a-z]\.i\d\b/) { "(\($0.output)::numeric)" }
        return try Self.answer(postgres, GeneratedStatement(sql: String(statement.sql[..<start] + condition), parameters: statement.parameters), isBinary: isBinary)
            == got
    }

    static func answer(_ connection: PostgresConnection, _ statement: GeneratedStatement, isBinary: Bool) throws -> Answer {
        do {
            let (result, types) = try run(connection, statement, isBinary: isBinary)
            let rows = result.rows.sorted { ordered($0, $1) }
            return .result(fields: result.fields.map { "\($0.name) \($0.typeOID)" }, parameters: types, rows: rows, tag: result.tag)
        } catch ClientError.server(let error) {
            return .refused(error.sqlState)
        }
    }

    private static func run(_ connection: PostgresConnection, _ statement: GeneratedStatement, isBinary: Bool) throws -> (StatementResult, [UInt32]) {
        if statement.parameters.isEmpty && !isBinary { return (try connection.query(statement.sql).last ?? StatementResult(), []) }
        let described = try connection.prepare("", statement.sql)
        return (try connection.execute("", statement.parameters, binaryResults: isBinary), described.parameters)
    }

    static func ordered(_ one: [[UInt8]?], _ other: [[UInt8]?]) -> Bool {
        for (left, right) in zip(one, other) where left != right {
            guard let left, let right else { return left == nil }
            return left.lexicographicallyPrecedes(right)
        }
        return false
    }

    /// Which of two faults of the data is met first no standard says.
    static func compare(_ expected: Answer, _ got: Answer, productions: Int) -> String? {
        guard expected != got else { return nil }
        switch (expected, got) {
        case (.refused(let one), .refused(let other)):
            return productions > 1 && (one.hasPrefix("22") && other.hasPrefix("22") || (one, other) == ("23505", "23502"))
                ? nil : "SQLSTATE \(one) expected, \(other) got"
        // PostgreSQL computes constants while it plans, whether or not a row asks for them.
        case (.refused(let state), .result(_, _, _, let tag)) where state.hasPrefix("22") && tag.hasSuffix(" 0"): return nil
        case (.refused(let state), .result(_, _, let rows, let tag)): return "SQLSTATE \(state) expected, got \(tag) \(rows.first.map(shown) ?? "")"
        case (.result(_, _, let rows, let tag), .refused(let state)): return "\(tag) \(rows.first.map(shown) ?? "") expected, SQLSTATE \(state) got"
        case (.result(let fields, let types, let rows, let tag), .result(let otherFields, let otherTypes, let otherRows, let otherTag)):
            if fields != otherFields { return "columns \(fields) expected, \(otherFields) got" }
            if types != otherTypes { return "parameters \(types) expected, \(otherTypes) got" }
            if tag != otherTag { return "\(tag) expected, \(otherTag) got" }
            let place = zip(rows, otherRows).enumerated().first { $0.element.0 != $0.element.1 }?.offset ?? min(rows.count, otherRows.count)
            func row(_ rows: [[[UInt8]?]]) -> String { place < rows.count ? shown(rows[place]) : "none" }
            return "row \(place) of \(rows.count): \(row(rows)) expected, \(row(otherRows)) got"
        }
    }

    private static func shown(_ row: [[UInt8]?]) -> String {
        row.map { cell in
            guard let cell else { return "NULL" }
            let isText = cell.allSatisfy { $0 >= 32 }
            return isText ? String(decoding: cell, as: UTF8.self) : "\\x" + cell.map { ($0 < 16 ? "0" : "") + String($0, radix: 16) }.joined()
        }.joined(separator: "|")
    }
}
