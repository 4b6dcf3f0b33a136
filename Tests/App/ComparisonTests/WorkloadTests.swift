import Testing

@testable import Comparison

struct WorkloadTests {
    private func read(_ text: String) throws -> Workload {
        var rest = Array(text.utf8)[...]
        var workload = Workload(database: "shop", samplesMax: 3)
        try workload.read(format: nil) {
            defer { rest = rest.dropFirst(1_000) }
            return Array(rest.prefix(1_000))
        }
        return workload
    }

    @Test func aFileIsSplitOutsideOfQuotesAndCopyData() throws {
        let workload = try read(
            "\\timing\nSELECT 'LOG:  a;\nb'; -- c;\nCOPY t FROM stdin;\nit's;\n\\.\nDECLARE c CURSOR FOR TABLE t")
        #expect(workload.shapes.map { $0.samples[0].sql } == ["SELECT 'LOG:  a;\nb'", "TABLE t"])
        #expect(workload.skipped == [.notQuery: 2])
    }

    @Test(arguments: [
        "WITH d AS (DELETE FROM t RETURNING *) TABLE d", "WITH s AS (SELECT 1) UPDATE t SET a = 1", "SELECT 1 INTO t",
        "SELECT * FROM (SELECT * FROM t FOR KEY SHARE) s", "EXPLAIN ANALYZE DELETE FROM t", "CALL p()", "SELECT $1",
        "SET", "SET a.", "SELECT set_config('a.b', 'c', false)", "DECLARE c FOR",
    ])
    func onlyCompleteQueriesAreKept(sql: String) throws {
        let workload = try read(sql)
        #expect(workload.shapes.isEmpty && Array(workload.skipped.values) == [1])
    }

    @Test func samplesAreFewAndKeepARareSetting() throws {
        let usual = (1...200).map { "SELECT a FROM t WHERE b IN (\($0), 0);\n" }.joined()
        let shapes = try read(usual + "SET ROLE ana; select a from t where b in (1)").shapes
        #expect(shapes.map(\.calls) == [201])
        #expect(shapes[0].samples.map(\.setup.count).sorted() == [0, 0, 1])
    }

    @Test(arguments: [
        ("SET search_path TO a, b; SET statement_timeout = 0", ["SET LOCAL search_path = a, b"]),
        ("SET SESSION AUTHORIZATION ana; SET app.id = 5", ["SET LOCAL app.id = 5", "SET LOCAL ROLE ana"]),
        ("SET timezone = 'UTC'; BEGIN; SET LOCAL TIME ZONE 'CET'; COMMIT", ["SET LOCAL TIME ZONE 'UTC'"]),
        ("BEGIN; SET ROLE ana; ROLLBACK", []), ("SET ROLE ana; RESET SESSION AUTHORIZATION", []),
        ("SET ROLE ana; SET app.id = 5; RESET ALL", ["SET LOCAL ROLE ana"]), ("SET ROLE ana; DISCARD ALL", []),
        ("SELECT set_config('transaction_read_only', 'off', false)", []),
    ])
    func settingsFollowTheirTransactions(sql: String, setup: [String]) throws {
        #expect(try read(sql + "; TABLE t").shapes[0].samples[0].setup == setup)
    }

    @Test func aLogGoesOnAfterWhatItSkips() throws {
        let workload = try read(
            """
            the end of an entry
            10:00:00 [7] ana@shop LOG:  statement: SET ROLE bob
            10:00:00 [7] ana@shop LOG:  disconnection: session time: 0:00:01
            10:00:00 [8] ana@blog LOG:  statement: TABLE posts
            10:00:00 [7] ana@shop LOG:  statement: SELECT 1 \(String(repeating: " ", count: 1 << 20)) + 1
            10:00:00 [7] ana@shop LOG:  00000: duration: 0.1 ms  execute S_1: SELECT $1,
            \t$2
            10:00:00 [7] ana@shop DETAIL:  Parameters: $1 = 'it''s', $2 = NULL
            """)
        #expect(workload.shapes.flatMap(\.samples) == [Sample(sql: "SELECT $1,\n$2", parameters: ["it's", nil])])
        #expect(workload.skipped == [.unreadable: 1, .session: 1, .otherDatabase: 1, .tooLong: 1])
    }
}
