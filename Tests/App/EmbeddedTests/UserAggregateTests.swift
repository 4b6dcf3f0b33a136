internal import Foundation
internal import Leibrix
internal import Testing

/// sum(a * b), so that the built-in aggregate is the oracle. It refuses negative values.
private struct Dot: RetractableAccumulator {
    var total: Int64 = 0

    init() {}
    init(serialized: [UInt8]) { total = Int64(String(decoding: serialized.dropFirst(16), as: UTF8.self)) ?? -1 }
    /// Padded, so that the engine cannot hold it inline.
    var serialized: [UInt8] { Array(repeating: 0xFF, count: 16) + String(total).utf8 }
    mutating func add(_ arguments: [Value]) throws(LeibrixError) { total += try product(arguments) }
    mutating func retract(_ arguments: [Value]) throws(LeibrixError) { total -= try product(arguments) }
    mutating func merge(_ other: Dot) { total += other.total }
    func result() -> Value { .integer(total) }

    private func product(_ arguments: [Value]) throws(LeibrixError) -> Int64 {
        guard case .integer(let a) = arguments[0], case .integer(let b) = arguments[1], a >= 0 else {
            throw LeibrixError(.outOfRange, "negative factor")
        }
        return a * b
    }
}

private struct Letters: Accumulator {
    var serialized: [UInt8] = []

    init() {}
    init(serialized: [UInt8]) { self.serialized = serialized }
    mutating func add(_ arguments: [Value]) { if case .string(let text) = arguments[0] { serialized += text.utf8 } }
    mutating func merge(_ other: Letters) { serialized += other.serialized }
    func result() -> Value { .string(String(decoding: serialized, as: UTF8.self)) }
}

@Suite(.serialized) struct UserAggregateTests {
    private let builder = Leibrix.builder().aggregate("dot", [.bigInt, .bigInt], returns: .bigInt, Dot.self)
        .aggregate("letters", [.varchar], returns: .varchar, Letters.self)
    private let source = """
        CREATE SOURCE s (k INTEGER, a INTEGER, b BIGINT, ts TIMESTAMP, WATERMARK FOR ts AS ts - INTERVAL '1 minute')
        """

    private func rows(_ db: Leibrix, _ sql: String) async throws -> [[Value]] {
        try await db.query(sql).collect().map(\.values)
    }

    private func failure(_ db: Leibrix, _ sql: String) async -> LeibrixError? {
        await #expect(throws: LeibrixError.self, "\(sql)") { try await db.execute(sql) }
    }

    /// Both aggregates, each followed by a FILTER or OVER clause.
    private func pair(_ clause: String = "") -> String {
        "dot(a, b) \(clause) AS ours, coalesce(sum(a * b) \(clause), 0) AS theirs"
    }

    private func expectAgreement(_ db: Leibrix, _ relation: String) async throws {
        let sql = "SELECT max(theirs) > 0, bool_and(ours IS NOT DISTINCT FROM theirs) FROM \(relation) AS r"
        #expect(try await rows(db, sql) == [[true, true]], "\(relation)")
    }

    @Test func queriesAndViewsOverTables() async throws {
        let db = try await builder.aggregate("mistyped", [.varchar], returns: .double, Letters.self).build()
        try await db.execute(
            """
            CREATE TABLE t (a int PRIMARY KEY, k int, b bigint);
            CREATE MATERIALIZED VIEW v AS SELECT k, \(pair()) FROM t GROUP BY k;
            CREATE STREAM changes AS SELECT * FROM v;
            INSERT INTO t SELECT i, i % 5, nullif(i % 7, 0) FROM generate_series(1, 2100) i;
            UPDATE t SET k = 9, b = 3 WHERE a % 40 = 0; DELETE FROM t WHERE k = 1 OR a < 50
            """)
        try await expectAgreement(db, "v")
        try await expectAgreement(db, "(SELECT \(pair("FILTER (WHERE a > 99)")) FROM t GROUP BY k)")
        for frame in ["", "PARTITION BY k", "ORDER BY a ROWS 3 PRECEDING", "ROWS UNBOUNDED PRECEDING"] {
            try await expectAgreement(db, "(SELECT \(pair("OVER (\(frame))")) FROM t)")
        }
        #expect(try await rows(db, "SELECT letters(DISTINCT k::text ORDER BY k::text DESC) FROM t") == [["94320"]])
        #expect(try await rows(db, "SELECT dot(a, b) FROM t WHERE a = -1") == [[0]])
        #expect(await failure(db, "SELECT dot(-a, b) FROM t")?.code == .outOfRange)
        #expect(await failure(db, "SELECT mistyped('a')")?.code == .typeMismatch)
        #expect(await failure(db, "CREATE STREAM x AS SELECT letters(k::text) AS l FROM t")?.code == .streamOverChanges)
        #expect(await failure(db, "CREATE STREAM x AS SELECT dot(a) AS d FROM t") != nil)
        await db.shutdown()
    }

    @Test func streamsRecoverFromACheckpointAndTheLog() async throws {
        let folder = NSTemporaryDirectory() + "lbx-aggregates-\(UUID().uuidString)"
        defer { try? FileManager.default.removeItem(atPath: folder) }
        let groups = [
            "k", "k, hop(ts, INTERVAL '5 seconds', INTERVAL '20 seconds')", "k, session(ts, INTERVAL '5 seconds')",
        ]
        let queries =
            groups.map { "SELECT k, \(pair("FILTER (WHERE a <> 9)")) FROM s GROUP BY \($0)" }
            + ["SELECT \(pair("OVER (PARTITION BY k ORDER BY ts ROWS 2 PRECEDING)")) FROM s"]
        func insert(_ seconds: String) -> String {
            """
            INSERT INTO s SELECT i % 2, i, nullif(i % 7, 0), TIMESTAMP '2026-01-01' + i * INTERVAL '1 second'
            FROM generate_series(\(seconds)) i
            """
        }
        var db = try await builder.storage(folder + "/live").checkpoints(every: .seconds(3_600)).build()
        try await db.execute(source)
        for (index, query) in queries.enumerated() {
            try await db.execute("CREATE MATERIALIZED VIEW v\(index) AS \(query)")
        }
        try await db.execute(insert("0, 50, 3"))
        try await db.checkpoint()
        // These fall between the earlier rows, and join their sessions.
        try await db.execute(insert("1, 50, 3"))
        // A copy of the open directory is what a crash would leave.
        try FileManager.default.copyItem(atPath: folder + "/live", toPath: folder + "/crashed")
        await db.shutdown()

        db = try await builder.storage(folder + "/crashed").streamCores(2).build()
        try await db.execute(insert("2, 50, 3") + ";" + insert("700, 700"))
        for index in queries.indices { try await expectAgreement(db, "v\(index)") }
        let total = (Int64(0)...50).reduce(0) { $1 == 9 ? $0 : $0 + $1 * ($1 % 7) }
        #expect(try await rows(db, "SELECT sum(ours)::bigint FROM v0") == [[.integer(total)]])
        await db.shutdown()

        db = try await Leibrix.open(folder + "/crashed")
        #expect(
            try await rows(db, "SELECT DISTINCT state FROM leibrix.streams WHERE error LIKE '%dot%'") == [["FAILED"]])
        await db.shutdown()
    }

    @Test func aGroupThatFailsIsReportedAndOthersGoOn() async throws {
        let db = try await builder.build()
        try await db.execute(
            """
            CREATE SOURCE s (k INTEGER, a BIGINT, t VARCHAR);
            CREATE MATERIALIZED VIEW v AS SELECT k, dot(a, 2) AS d, letters(DISTINCT t) AS l FROM s GROUP BY k;
            INSERT INTO s VALUES (1, 1, 'a'), (2, 1, 'a'), (2, -1, 'a'), (2, 1, 'a'), (1, 2, 'b'), (1, 3, 'a')
            """)
        let report = "SELECT * FROM leibrix.streams"
        #expect("\(try await rows(db, report))".contains("negative factor"))
        try await db.execute("INSERT INTO s SELECT 3, 1, repeat('x', 65536)")
        #expect("\(try await rows(db, report))".contains("exceeds 65535 bytes"))
        #expect(try await rows(db, "SELECT * FROM v") == [[1, 12, "ab"]])
        await db.shutdown()
    }

    @Test(arguments: [("sum", DataType.varchar, ErrorCode.duplicateObject), ("own", .list(.varchar), .notSupported)])
    func declarationsAreChecked(name: String, type: DataType, code: ErrorCode) async {
        let error = await #expect(throws: LeibrixError.self) {
            try await Leibrix.builder().aggregate(name, [.varchar], returns: type, Letters.self).build()
        }
        #expect(error?.code == code)
    }
}
