internal import Base
internal import Columnar
internal import Foundation
internal import Leibrix
internal import Testing
internal import Waiting

/// Sinks into tables that have rules, where a row is refused and over restarts.
@Suite struct SinkRuleTests {
    private func rows(_ db: Leibrix, _ sql: String) async throws -> [[Value]] { try await db.query(sql).collect().map(\.values) }

    @Test func aRefusedRowWaitsUntilTheTableTakesIt() async throws {
        let db = try await Leibrix.open()
        try await db.execute(
            """
            CREATE SOURCE s (n int); CREATE TABLE t (n int); CREATE SINK k FROM s INTO TABLE t;
            ALTER TABLE t ADD CONSTRAINT positive CHECK (n > 0); INSERT INTO s VALUES (1), (-1)
            """)
        try await eventually(awaiting: { try await rows(db, "SELECT error LIKE '%positive%' FROM leibrix.sinks") == [[true]] })
        #expect(try await rows(db, "SELECT n FROM t").isEmpty)
        try await db.execute("ALTER TABLE t DROP CONSTRAINT positive; CHECKPOINT")
        #expect(try await rows(db, "SELECT n FROM t ORDER BY n") == [[-1], [1]])
        await db.shutdown()
    }

    /// Returns when the sink's trigger runs, which goes on for as long as `condition` holds.
    private func startWriting(_ db: Leibrix, while condition: String) async throws {
        try await db.execute(
            """
            CREATE SOURCE s (n int); CREATE TABLE t (n int); CREATE SEQUENCE turns;
            CREATE FUNCTION spin() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN WHILE \(condition) LOOP END LOOP; RETURN NEW; END';
            CREATE TRIGGER spin BEFORE INSERT ON t FOR EACH ROW EXECUTE FUNCTION spin()
            """)
        try await db.execute("CREATE SINK k FROM s INTO TABLE t; INSERT INTO s VALUES (1)")
        try await eventually(awaiting: { try await rows(db, "SELECT is_called FROM turns") == [[true]] })
    }

    @Test func aStopLetsAWriteFinish() async throws {
        let folder = NSTemporaryDirectory() + "leibrix-sink-\(UUID().uuidString)"
        defer { try? FileManager.default.removeItem(atPath: folder) }
        var db = try await Leibrix.open(folder)
        try await startWriting(db, while: "nextval(''turns'') % 300 > 0")
        await db.shutdown()
        db = try await Leibrix.open(folder)
        #expect(try await rows(db, "SELECT n FROM t") == [[1]])
        await db.shutdown()
    }

    @Test func aSinkWhoseTriggerNeverEndsCanBeDropped() async throws {
        let db = try await Leibrix.open()
        try await startWriting(db, while: "nextval(''turns'') > 0")
        try await db.execute("DROP SINK k")
        #expect(try await rows(db, "SELECT n FROM t").isEmpty)
        await db.shutdown()
    }

    @Test func eachRowComesOnceOverRestarts() async throws {
        let folder = NSTemporaryDirectory() + "leibrix-sink-\(UUID().uuidString)"
        defer { try? FileManager.default.removeItem(atPath: folder) }
        for round in 0..<3 {
            let db = try await Leibrix.open(folder)
            if round == 0 { try await db.execute("CREATE SOURCE s (n bigint); CREATE TABLE t (id serial, n bigint); CREATE SINK k FROM s INTO TABLE t") }
            #expect(try await rows(db, "SELECT count(DISTINCT id), count(*) FROM t") == [[Value](repeating: .integer(Int64(round) * 3_000), count: 2)])
            // The last rows are on their way while it stops.
            try await db.execute("INSERT INTO s SELECT * FROM range(3000)")
            await db.shutdown()
        }
    }
}
