// What is computed while a statement is planned obeys what the statement obeys: its tenant's memory, its timeout, its client's patience.
import Foundation
import PostgresClient
import Testing

@Suite struct PlanningTests {
    private static let setUp: Result<ServerProcess, any Error> = Result {
        let server = try SharedServer.get().server
        let connection = try server.connect()
        _ = try connection.query("CREATE TENANT narrow WITH (memory = '512MB')")
        _ = try connection.query("CREATE USER nell PASSWORD 'correct horse' TENANT narrow")
        return server
    }

    private func connect() throws -> PostgresConnection { try Self.setUp.get().connect(user: "nell", password: "correct horse") }

    private func sqlState(_ connection: PostgresConnection, _ sql: String) -> String? {
        do throws(ClientError) { _ = try connection.query(sql) } catch { return error.server?.sqlState ?? "\(error)" }
        return nil
    }

    @Test(arguments: [
        "SELECT length(repeat('x', 1000000000))", "SELECT length(repeat(repeat('x', 40000), 40000))", "SELECT length(lpad('x', 1000000000, 'ab'))",
        "SELECT len(range(1000000000))", "SELECT len(list_resize([1], 1000000000))", "SELECT 1 WHERE length(repeat('x', 1000000000)) = 5",
        "SELECT length(replace(repeat('a', 2000000), 'a', repeat('b', 1000)))", "SELECT damerau_levenshtein(repeat('a', 12000), repeat('b', 12000))",
        "SELECT length(printf('%1000000000d', 1))", "SELECT cardinality(string_to_array(repeat(',', 50000000), ','))",
    ])
    func aConstantBeyondTheMemoryIsRefused(sql: String) throws {
        #expect(sqlState(try connect(), sql) == "53200", "\(sql)")
    }

    @Test(arguments: [
        ("(SELECT ", ")"), ("EXISTS (SELECT WHERE ", ")"), ("nullif(", ", false)"), ("(", " BETWEEN true AND true)"), ("((", ", 1) < (true, 2))"),
        ("CASE ", " WHEN true THEN true WHEN false THEN false END"),
    ])
    func whatDoublesTheWorkWithEachLevelIsRefused(opening: String, closing: String) throws {
        func nested(_ levels: Int) -> String { "SELECT " + String(repeating: opening, count: levels) + "true" + String(repeating: closing, count: levels) }
        let connection = try connect()
        #expect(try connection.query(nested(5))[0].text(0, 0) == "t")
        #expect(sqlState(connection, nested(40)) == "54001")
    }

    @Test func theDistanceOfLongTextsEndsAtTheTimeout() throws {
        let connection = try connect()
        #expect(try connection.query("SELECT levenshtein('kitten', 'sitting'), levenshtein('', 'ab'), editdist3('abc', '')")[0].textRows == [["3", "2", "3"]])
        #expect(sqlState(connection, "SET statement_timeout = 200; SELECT levenshtein(repeat('a', 9000000), repeat('b', 200000))") == "57014")
    }

    @Test func aLongSeriesOfMomentsEndsAtTheTimeout() throws {
        let series = "SELECT generate_series('2024-01-01'::timestamptz, '2024-04-01', '1 second')"
        #expect(sqlState(try connect(), "SET TimeZone = 'Europe/Berlin'; SET statement_timeout = 100; \(series)") == "57014")
    }

    @Test func constantsDoNotStayInPlans() throws {
        let server = try Self.setUp.get()
        func resident() -> Int {
            let text = (try? String(contentsOfFile: "/proc/\(server.processID)/status", encoding: .utf8)) ?? ""
            let line = text.split(separator: "\n").first { $0.hasPrefix("RssAnon:") } ?? ""
            return line.split(separator: " ").compactMap { Int($0) }.first ?? 0
        }
        let connection = try connect()
        let before = resident()
        for number in 0..<30 {
            let sum = try connection.query("SELECT sum(length(repeat('x', \(100_000_000 + number)))) FROM range(2)")[0].text(0, 0)
            #expect(sum == "\(2 * (100_000_000 + number))")
        }
        // 3 GB of letters passed by.
        #expect(resident() - before < 1_000_000, "\(resident() - before) KB more")
    }

    @Test func largeConstantsWorkWhereverConstantsDo() throws {
        let connection = try connect()
        #expect(try connection.query("SELECT count(*) FROM range(length(repeat('x', 3000000)))")[0].text(0, 0) == "3000000")
        #expect(try connection.query("SELECT length(repeat('ab', 20000000)), right(repeat('ab', 20000000), 3)")[0].textRows == [["40000000", "bab"]])
        #expect(try connection.query("SELECT repeat('x', 0), repeat('x', -1), repeat(NULL, 5), repeat('äö', 2)")[0].textRows == [["", "", nil, "äöäö"]])
        #expect(try connection.query("SELECT i, repeat('ab', i::int) FROM range(3) t(i) ORDER BY i")[0].textRows == [["0", ""], ["1", "ab"], ["2", "abab"]])
    }

    @Test func aTimeoutEndsWhatIsPlannedAgainAndAgain() throws {
        let connection = try connect()
        _ = try connection.query("SET statement_timeout = '100ms'")
        #expect(sqlState(connection, "SELECT sum(length(repeat('x', 100000 + i::int % 10))) FROM range(10000000) t(i)") == "57014")
        _ = try connection.query("SET statement_timeout = 0")
        #expect(try connection.query("SELECT 1")[0].text(0, 0) == "1")
    }

    @Test func statesOfAggregatesStayInside() throws {
        let connection = try SharedServer.get().server.connect()
        _ = try connection.query("SET sql_dialect = duckdb")
        for sql in ["SELECT finalize(first(id ORDER BY id DESC) EXPORT_STATE) FROM nums", "SELECT sum(id) EXPORT_STATE FROM nums"] {
            let error = #expect(throws: ClientError.self) { try connection.query(sql) }
            #expect(error?.server?.sqlState == "0A000" && error?.server?.hint != nil, "\(String(describing: error))")
        }
    }
}
