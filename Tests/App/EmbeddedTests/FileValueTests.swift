internal import Base
internal import Columnar
internal import Foundation
internal import Leibrix
internal import Testing
internal import Waiting

/// Values of every type through files: what a sink writes, a source reads.
@Suite struct FileValueTests {
    private static let columns: [(type: String, values: [String])] = [
        ("real", ["0.1", "NaN", "-Infinity", "3.4e38"]),
        ("double precision", ["5e-324", "Infinity", "NaN", "1234.567"]),
        ("numeric(38,10)", ["9999999999999999999999999999.9999999999", "-0.0000000001"]),
        ("text", ["", "a,\"b\"\n", "\\N", " é "]),
        ("bytea", ["\\x", "\\x00ff5c22", "\\x2020202020202020202020202020"]),
        ("uuid", ["00000000-0000-0000-0000-000000000001", "ffffffff-ffff-ffff-ffff-fffffffffffe"]),
        ("json", ["null", "\"12\"", "{\"b\": 1,\n \"a\": [1.50]}", "1e400"]),
        ("date", ["infinity", "-infinity", "0044-03-15 BC", "12345-01-01"]),
        ("time", ["24:00:00", "00:00:00.000001"]),
        ("timestamp", ["infinity", "0044-03-15 12:00:00 BC", "1969-12-31 23:59:59.999999"]),
        ("timestamptz", ["-infinity", "2024-02-29 10:20:30+05:30"]),
    ]
    private static let rowCount = 4

    private let folder = NSTemporaryDirectory() + "leibrix-values-\(UUID().uuidString)"

    private func texts(_ db: Leibrix, _ sql: String) async throws -> [[Value]] { try await db.query(sql).collect().map(\.values) }

    /// Until the source has met so many records, or has stopped.
    private func read(_ db: Leibrix, _ source: String, records: Int) async throws {
        let sql = "SELECT rows + bad_records = \(records) OR state = 'FAILED' FROM leibrix.sources WHERE source = '\(source)'"
        try await eventually(awaiting: { try await texts(db, sql) == [[true]] })
    }

    @Test(arguments: ["JSON", "CSV", "PARQUET"]) func whatASinkWritesIsRead(format: String) async throws {
        defer { try? FileManager.default.removeItem(atPath: folder) }
        let definition = Self.columns.enumerated().map { "c\($0) \($1.type)" }.joined(separator: ", ")
        let rows = (0..<Self.rowCount).map { row in
            "(\(row), " + Self.columns.map { row < $0.values.count ? "'\($0.values[row])'" : "NULL" }.joined(separator: ", ") + ")"
        }
        let db = try await Leibrix.builder().storage(folder + "/data").build()
        try await db.execute(
            """
            CREATE SOURCE given (id int, \(definition));
            CREATE MATERIALIZED VIEW before AS SELECT * FROM given;
            CREATE STREAM passed AS SELECT * FROM given;
            CREATE SINK written FROM passed INTO FILES (path = '\(folder)/out/') FORMAT \(format);
            CREATE SOURCE back (id int, \(definition)) FROM FILES (path = '\(folder)/out', poll_interval = '20 ms') FORMAT \(format);
            CREATE MATERIALIZED VIEW after AS SELECT * FROM back
            """)
        try await db.execute("INSERT INTO given VALUES \(rows.joined(separator: ", "))")
        try await read(db, "back", records: Self.rowCount)
        #expect(try await texts(db, "SELECT bad_records, error FROM leibrix.sources WHERE source = 'back'") == [[0, .null]])
        let shown = "SELECT " + Self.columns.indices.map { "c\($0)::text" }.joined(separator: ", ")
        try await eventually(awaiting: { try await texts(db, "SELECT id FROM after").count == Self.rowCount })
        #expect(try await texts(db, shown + " FROM after ORDER BY id") == texts(db, shown + " FROM before ORDER BY id"))
        await db.shutdown()
    }

    @Test func aRecordThatNoColumnHoldsIsABadOne() async throws {
        defer { try? FileManager.default.removeItem(atPath: folder) }
        try FileManager.default.createDirectory(atPath: folder, withIntermediateDirectories: true)
        let lines = [#"{"at": "999999-01-01 00:00:00"}"#, #"{"doc": [01]}"#, #"{"doc": {"a": 1}}"#, #"{"doc": "plain"}"#, #"{"doc": "[1]"}"#]
        try Data((lines.joined(separator: "\n") + "\n").utf8).write(to: URL(fileURLWithPath: folder + "/in.json"))
        let db = try await Leibrix.builder().build()
        try await db.execute(
            """
            CREATE SOURCE s ("at" timestamp, doc json) FROM FILES (path = '\(folder)/in.json', wait_for_readers = 1) FORMAT JSON;
            CREATE STREAM docs AS SELECT doc FROM s
            """)
        #expect(try await texts(db, "SUBSCRIBE docs AS OF EPOCH 0 LIMIT 3").map { $0[0] } == [#"{"a": 1}"#, #""plain""#, "[1]"])
        try await read(db, "s", records: lines.count)
        #expect(try await texts(db, "SELECT bad_records FROM leibrix.sources") == [[2]])
        await db.shutdown()
    }

    @Test func theGeneratorFillsEveryType() async throws {
        let db = try await Leibrix.builder().build()
        try await db.execute(
            """
            CREATE SOURCE s (id uuid, doc json, data bytea) FROM GENERATOR (rows = 50, wait_for_readers = 1);
            CREATE MATERIALIZED VIEW made AS SELECT * FROM s
            """)
        try await eventually(awaiting: { try await texts(db, "SELECT count(*) FROM made") == [[50]] })
        #expect(try await texts(db, "SELECT count(DISTINCT id), bool_and(id::text LIKE '________-____-4%'), count(doc), count(data) FROM made") == [[50, true, 50, 50]])
        let error = await #expect(throws: LeibrixError.self) { try await db.execute("CREATE SOURCE t (doc jsonb) FROM GENERATOR (rows = 1)") }
        #expect(error?.code == .streamNotSupported && error?.hint?.contains("cast it in the stream") == true)
        await db.shutdown()
    }
}
