// The statements of the logic files, each with one thing changed: a number at the edge of a type, a text that is none, a word too few. Whatever the
// answer is, it is one: the server goes on, and no error is an internal one.
import Foundation
import PostgresClient
import Testing

@Suite struct MutationTests {
    /// Statements that name places, wait for their client, or change how long and whether the connection lives.
    private static let spared = ["://", "files", "host", "stdin", "subscribe", "timeout", "terminate", "database", "password", "loop", "pg_sleep", "${"]
    private static let transactional = ["begin", "start", "commit", "rollback", "end", "abort", "reset all", "discard"]

    @Test func noStatementEndsTheServer() throws {
        let folder = TemporaryFolder("mutation")
        let server = try ServerProcess(dataDirectory: folder.path + "/data")
        let files = SLTTests.files.filter { !$0.hasPrefix("datasets/") && !$0.contains("big_results") }
        var run = SeedRun("mutations", short: 400, long: 200_000)
        var faults: [String] = []
        while !run.isOver && faults.isEmpty {
            var mutator = Mutator(seed: run.seed)
            let connection = try server.connect()
            _ = try connection.query("CREATE SCHEMA seed_\(run.seed); SET search_path = seed_\(run.seed), public; SET statement_timeout = '1s'")
            let statements = try Self.statements(of: mutator.random.pick(files)).flatMap { [mutator.changed($0), mutator.changed($0), $0] }
            for sql in statements where faults.isEmpty {
                if let fault = Self.fault(of: sql, connection) { faults.append("seed \(run.seed): \(fault)\n  \(sql)\n\(server.logTail())") }
            }
            try run.advance(by: max(statements.count, 1), isClean: faults.isEmpty)
        }
        print("changed statements: \(run.summary)")
        #expect(faults.isEmpty, "\(faults.joined(separator: "\n"))")
    }

    @Test(arguments: [
        "SELECT '\u{301}'::float8", "SELECT '{a,\u{301}b}'::int[]", "SELECT '\u{600}'::interval", "SELECT \"\u{301}\"", "SELECT '\u{301}'::text::uuid",
        "SELECT 1 ORDER BY FETCH FIRST 1 ROW WITH TIES", "SELECT * FROM unnest(ARRAY[1], ) WITH ORDINALITY u(v, w, n) WHERE missing", "FROM missing FOR UPDATE",
        "CREATE FUNCTION cut_short(int) RETURNS int LANGUAGE sql AS 'SELECT $1 LIMIT'", "SELECT jsonb_object_agg(1)",
        "SET TimeZone = -9223372036854775808",
    ])
    func earlierFindingsGetTheirErrors(_ sql: String) throws {
        let connection = try SharedServer.get().server.connect()
        let error = #expect(throws: ClientError.self) { _ = try connection.query(sql) }
        #expect(["22", "42", "0A"].contains(error?.server?.sqlState.prefix(2) ?? ""))
    }

    @Test(arguments: ["FORWARD", "BACKWARD", "RELATIVE", "ABSOLUTE"], [Int.max, -Int.max])
    func aCursorStopsAtItsEnds(direction: String, count: Int) throws {
        let connection = try SharedServer.get().server.connect()
        _ = try connection.query("BEGIN; DECLARE far SCROLL CURSOR FOR SELECT * FROM generate_series(1, 3); FETCH LAST far; MOVE \(direction) \(count) far")
        let isAtEnd = (direction == "BACKWARD") == (count < 0)
        #expect(try connection.query("FETCH \(isAtEnd ? "PRIOR" : "NEXT") far")[0].textRows == [[isAtEnd ? "3" : "1"]])
    }

    private static func statements(of name: String) throws -> [String] {
        let file = try SLTFile(path: name, text: String(contentsOfFile: "\(SLTTests.folder)/\(name)", encoding: .utf8))
        return file.records.map(\.sql).filter { sql in
            let lower = sql.lowercased()
            return !spared.contains(where: lower.contains) && !transactional.contains(where: lower.hasPrefix)
        }
    }

    private static func fault(of sql: String, _ connection: PostgresConnection) -> String? {
        do {
            _ = try connection.query(sql)
            return nil
        } catch {
            return error.server.map { $0.sqlState.hasPrefix("XX") } ?? true ? "\(error)" : nil
        }
    }
}

private struct Mutator {
    var random: SeededRandom

    private static let numbers = [
        "0", "-1", "256", "32768", "2147483647", "-2147483648", "4294967296", "9223372036854775807", "-9223372036854775808", "9223372036854775808", "1e308",
        "1e-400", String(repeating: "9", count: 41), "NULL",
    ]
    private static let texts = [
        "", " ", "infinity", "-infinity", "NaN", "\u{301}", "\u{600}", "{}", "{{}}", "{NULL}", "[]", "()", "\\", "%", "\"", "-", ".", "😀", "\r\n",
        "294276-12-31 23:59:59",
        "4714-11-24 BC", "178000000 years", "-178000000 years", "2562047788 hours", "0 seconds",
    ]
    private static let words = ["", "\"\"", "()", "*", "NULL", "DEFAULT", "$1", "$0", "\"\u{301}\""]

    init(seed: UInt64) { random = SeededRandom(seed: seed) }

    mutating func changed(_ sql: String) -> String {
        func found(_ pattern: some RegexComponent) -> [Range<String.Index>] { sql.ranges(of: pattern) }
        let choices: [(places: [Range<String.Index>], others: [String])] = [
            (found(/[0-9]+/), Self.numbers), (found(/'[^']*'/), Self.texts.map { "'\($0)'" }), (found(/[A-Za-z_]+|[^ ]/), Self.words),
            (found(/(?:[A-Za-z_0-9]+|[^ ]) *(?:[A-Za-z_0-9]+|[^ ])/), [""]), (found(/\s/).map { $0.lowerBound..<sql.endIndex }, [""]),
        ]
        let choice = random.pick(choices.filter { !$0.places.isEmpty })
        return sql.replacingCharacters(in: random.pick(choice.places), with: random.pick(choice.others))
    }
}
