import Base
import Catalog
import Columnar
import DuckDBKit
import Glibc
import Testing
import Waiting

@testable import DatasetEngine

@Suite(.enabled(if: PostgresServer.isInstalled, "needs PostgreSQL 15")) struct PostgresTests {
    @Test func aTableIsServedAndFollowed() async throws {
        let server = try PostgresServer()
        try server.psql(
            "CREATE TABLE t AS SELECT i::bigint AS id, date '2024-01-01' + i % 60 AS d, 'n' || i % 5 AS name, (i % 100)::numeric(9,2) AS price FROM generate_series(1, 5000) i")
        let bench = try await Bench(Folder())
        try await bench.createCatalog(
            "postgres",
            [
                SpecOption("host", "127.0.0.1"), SpecOption("port", .integer(Int64(server.port))), SpecOption("user", "admin"),
                SpecOption("database", "postgres"),
            ])
        #expect(try await bench.engine.tables(tenant: "default", catalog: "lake") == [["t"]])
        try await bench.create("t", from: ["public", "t"], ["time_column": "d", "granularity": "month"])
        #expect(
            try bench.rows("SELECT count(*), sum(id), count(DISTINCT name), sum(price) FROM t")
                == [[5_000, .hugeInt(12_502_500), 5, .decimal(24_750_000, width: 38, scale: 2)]])
        #expect(try bench.epochs("t").count == 2)
        try server.psql("UPDATE t SET price = 7 WHERE id = 1; DELETE FROM t WHERE id > 4990")
        try await bench.refresh("t")
        #expect(try bench.rows("SELECT count(*), max(id) FROM t") == [[4_990, 4_990]])
        #expect(try bench.rows("SELECT price FROM t WHERE id = 1") == [[.decimal(700, width: 9, scale: 2)]])
        let error = await failure { try await bench.create("u", from: ["nothing"]) }
        #expect(error?.code == .undefinedSourceTable)
    }

    /// With loaders in processes of their own, as a server has them: the scanner aborts its process when the source stops during a poll.
    private func served(_ sql: String) async throws -> (PostgresServer, Bench) {
        let server = try PostgresServer()
        try server.psql(sql)
        let bench = try await Bench(Folder(), loader: leibrixProgram)
        try await bench.createCatalog("postgres", [SpecOption("uri", .string("postgresql://admin@127.0.0.1:\(server.port)/postgres"))])
        return (server, bench)
    }

    /// The scanner would take NaN for 0, and cut numbers without a precision to 15 digits.
    @Test func numbersKeepTheirDigits() async throws {
        let (server, bench) = try await served(
            #"""
            CREATE SCHEMA "Odd ""one"""; CREATE TABLE "Odd ""one"""."Ta ble" AS SELECT 1.5::numeric AS n, 2.25::numeric(9,2) AS "p""q";
            CREATE TYPE mood AS ENUM ('sad', 'ok');
            CREATE TABLE long AS SELECT id, n, 'ok'::mood AS m FROM (VALUES (1, 123456789.123456789::numeric), (2, NULL), (3, 12345678901234567890)) t(id, n);
            CREATE TABLE nan AS SELECT 'NaN'::numeric(9,2) AS bad; CREATE TABLE list AS SELECT '{1.5,NaN}'::numeric(10,2)[] AS bad;
            CREATE TABLE longlist AS SELECT '{123456789.123456789}'::numeric[] AS bad; CREATE TABLE wide AS SELECT 1e36::numeric + 0.000001 AS bad;
            CREATE TABLE goodlist AS SELECT '{1.5,NULL}'::numeric(10,2)[] AS n
            """#)
        try await bench.create("fine", from: ["Odd \"one\"", "Ta ble"])
        #expect(try bench.rows("SELECT n, \"p\"\"q\"::VARCHAR FROM fine") == [[.double(1.5), "2.25"]])
        try await bench.create("long", from: ["long"])
        #expect(try bench.rows("SELECT n::VARCHAR FROM long ORDER BY id") == [["123456789.123456789"], [.null], ["12345678901234567890.000000000"]])
        #expect(try bench.rows("SELECT DISTINCT typeof(m), m::VARCHAR FROM long") == [["ENUM('sad', 'ok')", "ok"]])
        try await bench.create("goodlist", from: ["goodlist"])
        #expect(try bench.rows("SELECT n::VARCHAR FROM goodlist") == [["[1.50, NULL]"]])
        for name in ["nan", "list", "longlist", "wide"] {
            let error = await failure { try await bench.create(name, from: [name]) }
            #expect(error?.code == .notSupported && error?.message.contains("\"bad\"") == true, "\(name): \(String(describing: error))")
        }
        // A dataset keeps its type: what it does not hold is refused.
        try server.psql("INSERT INTO long VALUES (4, 0.25)")
        try await bench.refresh("long")
        #expect(try bench.rows("SELECT n::VARCHAR FROM long WHERE id = 4") == [["0.250000000"]])
        try server.psql("INSERT INTO long VALUES (5, 0.1234567891)")
        #expect(await failure { try await bench.refresh("long") }?.code == .notSupported)
        #expect(try bench.count("long") == 4)
    }

    /// Domains are what is below them, and addresses are spelled as psql spells them.
    @Test func typesAreServedAsTheyMean() async throws {
        let (server, bench) = try await served(
            """
            CREATE DOMAIN whole AS int CHECK (value > 0); CREATE DOMAIN money2 AS numeric(10,2); CREATE DOMAIN more AS whole;
            CREATE DOMAIN label AS text; CREATE TYPE mood AS ENUM ('sad', 'ok', 'happy');
            CREATE TABLE t (d more, m money2, l label, e mood, i inet, c cidr, ds whole[], "is" inet[], t timestamptz, b boolean, f real, u uuid, n int);
            INSERT INTO t VALUES (9, 1.5, 'x', 'sad', '10.0.0.1', '10.0.0.1/32', '{9,100}', '{10.0.0.1,10.0.0.0/8}', '2024-01-01 01:00+02', true, 1.1, NULL, 1),
              (100, 2.25, 'y', 'happy', '2001:db8::/32', '10.0.0.0/8', NULL, NULL, NULL, NULL, 'NaN', gen_random_uuid(), -1),
              (20, NULL, NULL, 'ok', '::1', NULL, '{}', '{::1}', 'infinity', false, -1.1, NULL, NULL)
            """)
        try await bench.create("t", from: ["t"])
        #expect(try bench.rows("SELECT max(d), max(m)::VARCHAR, max(l), max(e)::VARCHAR, list_max(max(ds)) FROM t") == [[100, "2.25", "y", "happy", 100]])
        #expect(
            try bench.rows("SELECT i, c, array_to_string(\"is\", ' ') FROM t ORDER BY d") == [
                ["10.0.0.1", "10.0.0.1/32", "10.0.0.1 10.0.0.0/8"], ["::1", .null, "::1"], ["2001:db8::/32", "10.0.0.0/8", .null],
            ])
        try bench.connection.installDialect()
        bench.connection.setDialect(.duckDB)
        for (condition, labels) in [("e > 'ok'", "happy"), ("e BETWEEN 'sad' AND 'ok'", "sad,ok"), ("e::VARCHAR > 'ok'", "sad"), ("e > 'p' OR e = 'p'", "sad")] {
            #expect(try bench.rows("SELECT string_agg(e ORDER BY e) FROM t WHERE \(condition)") == [[.string(labels)]], "\(condition)")
        }
        try server.psql(
            """
            CREATE TABLE texts AS SELECT '08:00:2b:01:02:03'::macaddr a, '{"a":  1}'::json b, '<a/>'::xml c, int4range(1, 5) d, B'101' e, 1.5::money f;
            CREATE TABLE grid AS SELECT '{{1,2},{3,4}}'::int[] AS cells
            """)
        try await bench.create("texts", from: ["texts"])
        #expect(try bench.rows("FROM texts") == [["08:00:2b:01:02:03", "{\"a\":  1}", "<a/>", "[1,5)", "101", "$1.50"]])
        let error = await failure { try await bench.create("grid", from: ["grid"]) }
        #expect(error?.code == .notSupported && error?.message.contains("\"cells\"") == true, "\(String(describing: error))")
        withExtendedLifetime(server) {}
    }

    /// A partitioned table has no file of its own, and a view nothing at all.
    @Test func changesBehindPartitionsAndViewsAreSeen() async throws {
        let (server, bench) = try await served(
            """
            CREATE TABLE p (id int, k int) PARTITION BY LIST (k); CREATE TABLE p1 PARTITION OF p FOR VALUES IN (1);
            INSERT INTO p VALUES (1, 1); CREATE VIEW v AS SELECT id * 10 AS id FROM p
            """)
        try await bench.create("p", from: ["p"], ["refresh": "1s"])
        try await bench.create("v", from: ["v"], ["refresh": "1s"])
        try server.psql("CREATE TABLE p2 PARTITION OF p FOR VALUES IN (2); INSERT INTO p VALUES (2, 2)")
        for (name, sum) in [("p", 3), ("v", 30)] {
            let right: [[Value]] = [[.integer(Int64(sum))]]
            try eventually { try bench.rows("SELECT sum(id)::BIGINT FROM \(name)") == right }
            #expect(try bench.rows("SELECT sum(id)::BIGINT FROM \(name)") == right)
        }
        let table = try #require(bench.engine.systemTables().first { $0.name == "datasets" })
        let reread = try #require(table.columns.firstIndex { $0.name == "reread" })
        #expect(try table.rows().map { [$0[1], $0[reread]] } == [["p", false], ["v", true]])
        // No row is written for this.
        try server.psql("ALTER TABLE p ADD COLUMN more int DEFAULT 7")
        try eventually { try bench.rows("FROM p WHERE id = 1") == [[1, 1, 7]] }
    }

    /// A replica counts no rows. And while its primary stands still, that keeps nobody from others.
    @Test func aReplicaIsFollowed() async throws {
        let primary = try PostgresServer()
        try primary.psql("CREATE TABLE t AS SELECT 1 AS id")
        let replica = try PostgresServer(replicaOf: primary)
        defer { withExtendedLifetime((primary, replica)) {} }
        let bench = try await Bench(Folder(), loader: leibrixProgram)
        let uris = [primary, replica].map { SpecOption("uri", .string("postgresql://admin@127.0.0.1:\($0.port)/postgres?connect_timeout=600")) }
        primary.send(signal: SIGSTOP)
        async let waiting = failure { try await bench.engine.createCatalog(tenant: "default", name: "stopped", options: [SpecOption("type", "postgres"), uris[0]]) }
        do {
            defer { primary.send(signal: SIGCONT) }
            try await bench.createCatalog("postgres", [uris[1]])
            try await bench.create("t", from: ["t"], ["refresh": "1s"])
        }
        #expect(await waiting == nil)
        try primary.psql("UPDATE t SET id = 2")
        try eventually { try bench.rows("FROM t") == [[2]] }
    }
}
