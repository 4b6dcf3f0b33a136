import Base
import Catalog
import Columnar
import DuckDBKit
import Glibc
import Testing
import Waiting

@testable import DatasetEngine

/// MySQL's protocol, by MariaDB. Catalogs of type starrocks go the same way where no other is offered.
@Suite(.enabled(if: MariaDBServer.isInstalled, "needs MariaDB")) struct MySQLTests {
    private static let password = "it's a \"x\\ y"

    private func options(_ server: MariaDBServer, password: String = Self.password) -> [SpecOption] {
        [
            SpecOption("host", "127.0.0.1"), SpecOption("port", .integer(Int64(server.port))), SpecOption("user", "lake"),
            SpecOption("password", .string(password)), SpecOption("database", "shop"),
        ]
    }

    @Test func aTableIsServedAndFollowed() async throws {
        let server = try MariaDBServer()
        try server.run(
            """
            CREATE TABLE t AS SELECT CAST(seq AS SIGNED) id, DATE '2024-01-01' + INTERVAL (seq % 60) DAY d, concat('n', seq % 5) name,
                CAST(seq % 100 AS DECIMAL(9,2)) price, TIMESTAMP '2024-01-01 00:00:00' + INTERVAL seq SECOND ts, NULLIF(seq % 3, 0) part FROM seq_1_to_5000;
            CREATE USER lake@'127.0.0.1' IDENTIFIED BY 'it''s a "x\\\\ y'; GRANT SELECT ON shop.* TO lake@'127.0.0.1'
            """)
        let bench = try await Bench(Folder())
        try await bench.createCatalog("mysql", options(server))
        #expect(try await bench.engine.tables(tenant: "default", catalog: "lake") == [["t"]])
        try await bench.create("t", from: ["t"], ["time_column": "d", "granularity": "month"])
        #expect(
            try bench.rows("SELECT count(*), sum(id)::BIGINT, count(DISTINCT name), sum(price)::DECIMAL(12,2), count(part), max(ts)::VARCHAR FROM t")
                == [[5_000, 12_502_500, 5, .decimal(24_750_000, width: 12, scale: 2), 3_334, "2024-01-01 01:23:20"]])
        #expect(try bench.epochs("t").count == 2)
        try server.run("UPDATE t SET price = 7 WHERE id = 1; DELETE FROM t WHERE id > 4990; ALTER TABLE t ADD COLUMN more INT DEFAULT 3")
        try await bench.refresh("t")
        #expect(try bench.rows("SELECT count(*), max(id), min(more) FROM t") == [[4_990, 4_990, 3]])
        #expect(try bench.rows("SELECT price FROM t WHERE id = 1") == [[.decimal(700, width: 9, scale: 2)]])
        let error = await failure { try await bench.create("u", from: ["nothing"]) }
        #expect(error?.code == .undefinedSourceTable)
        let refused = await failure {
            try await bench.engine.createCatalog(
                tenant: "default", name: "other", options: [SpecOption("type", "mysql")] + self.options(server, password: "wrong"))
        }
        #expect(refused?.code == .sourceUnavailable || refused?.code == .io, "\(String(describing: refused))")
        try await bench.engine.createCatalog(tenant: "default", name: "rocks", options: [SpecOption("type", "starrocks")] + options(server))
        try await bench.engine.createDataset(tenant: "default", name: "s", source: ["rocks", "t"], options: [], wait: true)
        #expect(try bench.rows("SELECT count(*) FROM s") == [[4_990]])
    }

    private func served(_ sql: String) async throws -> (MariaDBServer, Bench) {
        let server = try MariaDBServer()
        try server.run(sql)
        let bench = try await Bench(Folder())
        try await bench.createCatalog(
            "mysql",
            [SpecOption("host", "127.0.0.1"), SpecOption("port", .integer(Int64(server.port))), SpecOption("user", "root"), SpecOption("database", "shop")])
        return (server, bench)
    }

    @Test func typesAreServedAsTheyMean() async throws {
        let (server, bench) = try await served(
            """
            SET time_zone = '+02:00'; SET sql_mode = '';
            CREATE TABLE t (id INT, stars TINYINT(1), is_open BOOLEAN, at TIMESTAMP NULL, wide DECIMAL(40,20), big DECIMAL(10,2));
            INSERT INTO t VALUES (1, 5, 1, '2024-06-01 12:00:00', 1.25, 1.5), (2, 0, 0, NULL, NULL, NULL), (3, NULL, NULL, NULL, 3, 3);
            CREATE TABLE digits (wide DECIMAL(40,20)); INSERT INTO digits VALUES (12345678901234567890.12345678901234567891);
            CREATE TABLE texts (a TIME, b JSON, c ENUM('x', 'y'), d SET('x', 'y'), e DATE); INSERT INTO texts VALUES ('-100:01:02', '[1]', 'y', 'x,y', '0000-00-00');
            CREATE TABLE days (id INT, day DATE); INSERT INTO days VALUES (1, '2024-00-00')
            """)
        try await bench.create("t", from: ["t"])
        #expect(
            try bench.rows("SELECT stars, is_open, \"at\"::VARCHAR, wide, big::VARCHAR FROM t ORDER BY id") == [
                [5, true, "2024-06-01 10:00:00", .double(1.25), "1.50"], [0, false, .null, .null, .null], [.null, .null, .null, .double(3), "3.00"],
            ])
        try await bench.create("texts", from: ["texts"])
        #expect(try bench.rows("FROM texts") == [["-100:01:02", "[1]", "y", "x,y", .null]])
        for (name, column) in [("digits", "wide"), ("days", "day")] {
            let error = await failure { try await bench.create(name, from: [name]) }
            #expect(error?.code == .notSupported && error?.message.contains("\"\(column)\"") == true, "\(String(describing: error))")
        }
        // A column that was BOOLEAN stays it, or says why not.
        try server.run("UPDATE t SET is_open = 7 WHERE id = 1")
        let error = await failure { try await bench.refresh("t") }
        #expect(error?.code == .notSupported && error?.message.contains("\"is_open\"") == true, "\(String(describing: error))")
        try server.run("UPDATE t SET is_open = 1, stars = 1 WHERE id = 1")
        try await bench.refresh("t")
        #expect(try bench.rows("SELECT stars, is_open FROM t WHERE id = 1") == [[1, true]])
    }

    /// DuckDB's scanner ends the process when two connections of an instance use it at once.
    @Test func datasetsOfOneServerLoadAtOnce() async throws {
        let (server, bench) = try await served("CREATE TABLE t AS SELECT seq AS id FROM seq_1_to_20000")
        let names = (0..<4).map { "t\($0)" }
        for name in names { try await bench.create(name, from: ["t"]) }
        for round in 1...5 {
            try server.run("INSERT INTO t VALUES (\(round + 100_000))")
            try await withThrowingTaskGroup(of: Void.self) { group in
                for name in names { group.addTask { try await bench.refresh(name) } }
                try await group.waitForAll()
            }
            for name in names { #expect(try bench.count(name) == Int64(20_000 + round)) }
        }
    }

    /// A view has no time of its last change.
    @Test func changesBehindAViewAreSeen() async throws {
        let (server, bench) = try await served("CREATE TABLE t (id INT); INSERT INTO t VALUES (1); CREATE VIEW v AS SELECT id FROM t")
        try await bench.create("v", from: ["v"], ["refresh": "1s"])
        try server.run("UPDATE t SET id = 2")
        try eventually { try bench.rows("SELECT id FROM v") == [[2]] }
        #expect(try bench.rows("SELECT id FROM v") == [[2]])
        // Nor has this engine; and a table's is the same for all changes of a second.
        try server.run("CREATE TABLE m ENGINE = MEMORY AS SELECT 1 AS id")
        for name in ["m", "t"] { try await bench.create(name, from: [name], ["refresh": "1s"]) }
        try server.run("UPDATE t SET id = 3")
        try await bench.refresh("t")
        try server.run("UPDATE t SET id = 4; UPDATE m SET id = 4")
        try eventually { try bench.rows("SELECT t.id, m.id FROM t, m") == [[4, 4]] }
    }

    @Test func aTableIsReadWhileItIsWrittenTo() async throws {
        let (server, bench) = try await served(
            """
            CREATE TABLE t (id INT AUTO_INCREMENT PRIMARY KEY); INSERT INTO t VALUES (); SET GLOBAL event_scheduler = ON;
            DELIMITER //
            CREATE EVENT writer ON SCHEDULE AT NOW() DO LOOP INSERT INTO t VALUES (); DO SLEEP(0.002); END LOOP //
            """)
        defer { withExtendedLifetime(server) {} }
        try await bench.create("t", from: ["t"])
        var counts: Set<Int64> = []
        for _ in 0..<1_000 where counts.count < 4 {
            try await bench.refresh("t")
            counts.insert(try bench.count("t"))
            #expect(try bench.rows("SELECT count(*) = max(id) FROM t") == [[true]])
        }
        #expect(counts.count == 4)
        try server.run("SET GLOBAL tx_isolation = 'READ-COMMITTED'")
        bench.engine.loader.forget(tenant: "default")
        let error = await failure { try await bench.refresh("t") }
        #expect(error?.message.contains("READ-COMMITTED") == true, "\(String(describing: error))")
    }
}
