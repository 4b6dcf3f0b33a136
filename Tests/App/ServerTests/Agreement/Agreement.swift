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

    enum Verdict: Equatable {
        case same
        /// They differ in which fault of the data they meet, or whether: see `isOfOrder`.
        case otherOrder
        /// PostgreSQL has stored NaN in a numeric(p, s), which the manual names as refused.
        case refusedNaN
        case different(String)
    }

    /// nil when both say the same.
    func difference(_ statement: GeneratedStatement, isBinary: Bool) throws -> String? {
        if case .different(let difference) = try verdict(statement, isBinary: isBinary) { difference } else { nil }
    }

    func verdict(_ statement: GeneratedStatement, isBinary: Bool) throws -> Verdict {
        let expected = try Self.answer(postgres, statement, isBinary: isBinary)
        let got = try Self.answer(server, statement, isBinary: isBinary)
        let difference = Self.compare(expected, got)
        if difference != nil, got == .refused("22003"), let table = statement.changes, try holdsFixedNaN(table) { return .refusedNaN }
        if let difference, try !isOfOrder(statement, expected, got, isBinary: isBinary) { return .different(difference) }
        guard difference == nil else { return .otherOrder }
        return try statement.changes.flatMap(self.difference(in:)).map { .different("afterwards: \($0)") } ?? .same
    }

    private func holdsFixedNaN(_ table: String) throws -> Bool {
        let whole = try postgres.query("SELECT * FROM \(table)")[0]
        return whole.textRows.contains { row in zip(whole.fields, row).contains { $0.typeOID == 1_700 && $0.typeModifier >= 0 && $1 == "NaN" } }
    }

    func difference(in table: String) throws -> String? {
        let whole = GeneratedStatement(sql: "SELECT * FROM \(table)")
        return Self.compare(try Self.answer(postgres, whole, isBinary: false), try Self.answer(server, whole, isBinary: false))
    }

    static func answer(_ connection: PostgresConnection, _ statement: GeneratedStatement, isBinary: Bool) throws -> Answer {
        do {
            let (result, types) = try run(connection, statement, isBinary: isBinary)
            let rows = result.rows.map { zip(result.fields, $0).map { withOneNaN($1, type: $0.typeOID) } }.sorted { ordered($0, $1) }
            return .result(fields: result.fields.map { "\($0.name) \($0.typeOID)" }, parameters: types, rows: rows, tag: result.tag)
        } catch ClientError.server(let error) {
            return .refused(error.sqlState)
        }
    }

    /// The sign of a NaN is the processor's choice, and SQL cannot tell one NaN from another.
    private static func withOneNaN(_ cell: [UInt8]?, type: UInt32) -> [UInt8]? {
        let isNegativeNaN = type == 700 && cell == [0xFF, 0xC0, 0, 0] || type == 701 && cell == [0xFF, 0xF8, 0, 0, 0, 0, 0, 0]
        return isNegativeNaN ? cell.map { [0x7F] + $0.dropFirst() } : cell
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

    static func compare(_ expected: Answer, _ got: Answer) -> String? {
        guard expected != got else { return nil }
        switch (expected, got) {
        case (.refused(let one), .refused(let other)): return "SQLSTATE \(one) expected, \(other) got"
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
