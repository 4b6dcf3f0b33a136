// Data directories that earlier releases wrote open whole. Tests/stored has one a release, made by the script beside them with that release's server and
// never again: every kind of thing that lasts, killed while its last rows were in the logs alone.
import Foundation
import PostgresClient
import Testing
import Waiting

@Suite(.serialized) struct StoredDirectoryTests {
    static let folder = BuiltExecutable.root + "/Tests/stored"

    static var releases: [String] {
        ((try? FileManager.default.contentsOfDirectory(atPath: folder)) ?? []).filter { $0.hasSuffix(".tar.gz") }.map { String($0.dropLast(7)) }.sorted()
    }

    static func unpack(_ archive: String, into path: String) throws {
        let unpacked = try CommandResult.run("/usr/bin/tar", ["-xzf", "\(folder)/\(archive)", "-C", path])
        guard unpacked.status == 0 else { throw HarnessError(unpacked.output) }
    }

    struct Stage {
        let folder = TemporaryFolder("stored")
        let server: ServerProcess

        init(_ release: String, _ isolation: String) throws {
            try StoredDirectoryTests.unpack("\(release).tar.gz", into: folder.path)
            server = try ServerProcess(dataDirectory: folder.path + "/data", arguments: ["--isolation", isolation], folder: folder.path)
        }

        func connect(_ user: String = "admin", _ password: String? = nil, database: String = "leibrix") throws -> PostgresConnection {
            try PostgresConnection(host: "127.0.0.1", port: server.pgPort, user: user, database: database, password: password)
        }
    }

    /// Statements with what they answer, a row a line and `|` between columns.
    static let tables: [(String, String)] = [
        ("SELECT count(*), min(id), max(id) FROM every", "911|1|900001"),
        ("SELECT t FROM every WHERE id = 900001", "only in the log"),
        ("SELECT b, s, i, r, d, n, t, vc, rtrim(c), by, da, ti, ts, iv, u, j, jb, ai, at, m FROM every WHERE id = 10",
            "t|10|10000|5|2.5|12.3450|text 10 äöü 漢字|vc10|c0|\\x000a|2020-01-11|10:00:10|2020-01-11 00:00:10|10 days 20:00:00|00000000-0000-0000-0000-000000000010|"
                + "{\"i\" : 10}|{\"i\": 10, \"l\": [10, 11]}|{10,11}|{a10,NULL}|ok"),
        ("SELECT extract(epoch FROM tz)::bigint FROM every WHERE id = 10", "1577865600"),
        ("SELECT count(*) FROM every WHERE t LIKE 'changed %'", "130"),
        ("SELECT count(*), sum(total), sum(twice), count(ref) FROM shop.orders", "900|405450.00|810900.00|819"),
        ("SELECT who FROM shop.orders WHERE id = 1", "late"),
        ("SELECT who, total FROM shop.best", "w0|8550.00\nw49|8532.00\nw48|8514.00"),
        ("SELECT nextval('shop.tickets')", "102"),
        ("SELECT obj_description('shop.orders'::regclass), col_description('shop.orders'::regclass, 2)", "what was sold|a customer"),
        ("SELECT string_agg(indexname, ',' ORDER BY indexname) FROM pg_indexes WHERE schemaname = 'shop'", "by_who,one_ref,orders_pkey"),
        ("INSERT INTO shop.orders (total) VALUES (5) RETURNING id, who, twice", "901|nobody|10.00"),
    ]
    static let refused = [
        ("INSERT INTO shop.orders (total) VALUES (-1)", "23514"), ("INSERT INTO shop.orders (total, ref) VALUES (1, 11)", "23503"),
        ("INSERT INTO shop.orders (total, ref) VALUES (900, 401)", "23505"), ("INSERT INTO every (id) VALUES (1)", "23505"),
        ("INSERT INTO every (id, m) VALUES (-1, 'angry')", "22P02"),
    ]
    static let others: [(String, String)] = [
        ("SELECT count(*), sum(n), max(at) FROM nums", "3000|4501500|2026-05-06 00:00:00"),
        ("SELECT count(*) > 4, bool_and(state = 'READY') FROM leibrix.epochs WHERE dataset = 'nums'", "t|t"),
        ("SELECT count(*), sum(n), sum(s) FROM bars", "85|1000|499500"),
        ("SELECT n, total FROM per_who WHERE who = 'late'", "1|1.00"),
        ("SELECT count(*), max(price) FROM dear_kept", "100|999"),
        ("SELECT string_agg(name, ',' ORDER BY name) FROM leibrix.users", "admin,ana,bo,readers"),
        ("SELECT memory_bytes, concurrency, max_datasets FROM leibrix.tenants WHERE name = 'acme'", "536870912|4|3"),
        ("SELECT string_agg(datname, ',' ORDER BY datname) FROM pg_database", "leibrix,second"),
    ]

    private func text(_ connection: PostgresConnection, _ sql: String) throws -> String {
        try connection.query(sql).last?.textRows.map { $0.map { $0 ?? "" }.joined(separator: "|") }.joined(separator: "\n") ?? ""
    }

    private func state(_ connection: PostgresConnection, _ sql: String) -> String? {
        do throws(ClientError) {
            _ = try connection.query(sql)
            return nil
        } catch { return error.server?.sqlState }
    }

    /// Tests/stored/views.sql has the definitions. With a fault the first start ends while it computes.
    @Test(arguments: [nil, "tables-snapshot", "tables-caught-up"]) func viewsOverTablesAreComputedAnew(fault: String?) throws {
        let folder = TemporaryFolder("stored")
        try Self.unpack("views.tgz", into: folder.path)
        if let fault { #expect(throws: HarnessError.self) { try ServerProcess(dataDirectory: folder.path + "/data", environment: ["LEIBRIX_FAULT": fault]) } }
        let server = try ServerProcess(dataDirectory: folder.path + "/data")
        _ = try server.connect().query("UPDATE t SET price = 2000 WHERE id = 2")
        for isLast in [false, true] {
            let bo = try PostgresConnection(host: "127.0.0.1", port: server.pgPort, user: "bo", database: "leibrix", password: "staple")
            #expect(try text(bo, "SELECT half, square FROM halves ORDER BY id") == "3|4.000000000000\n4|4000000.000000000000")
            #expect(try text(server.connect(), "SELECT total.s, passed.s, half FROM total, passed, written WHERE id = 1") == "7|3.5|3.5")
            server.kill()
            if !isLast { try server.start() }
        }
    }

    @Test(arguments: releases, ["none", "process"]) func opensWhole(_ release: String, isolation: String) throws {
        let stage = try Stage(release, isolation)
        let admin = try stage.connect()
        for (sql, answer) in Self.tables + Self.others { #expect(try text(admin, sql) == answer, "\(sql)") }
        for (sql, code) in Self.refused { #expect(state(admin, sql) == code, "\(sql)") }
        #expect(try text(try stage.connect(database: "second"), "SELECT note FROM notes") == "in the second")

        let bo = try stage.connect("bo", "staple")
        #expect(try text(bo, "SELECT count(*) FROM shop.orders") == "901")
        #expect(try text(bo, "SHOW application_name") == "bo's")
        #expect(state(bo, "SELECT count(*) FROM every") == "42501")
        #expect(state(bo, "DELETE FROM shop.orders") == "42501")

        let ana = try stage.connect("ana", "correct horse")
        #expect(try text(ana, "SELECT note FROM mine") == "hers")
        #expect(try text(ana, "SELECT n FROM clicked") == "42")
        // The places that she had named stay hers.
        #expect(try text(ana, "CREATE DATASET nums FROM lake.nums; REFRESH DATASET nums; SELECT count(*) FROM nums") == "3000")

        // All goes on.
        _ = try admin.query("INSERT INTO trades VALUES ('new', 960, '2026-01-01 00:30:00'); REFRESH DATASET nums")
        _ = try ana.query("INSERT INTO clicks VALUES (1)")
        #expect(try text(ana, "SELECT n FROM clicked") == "43")
        // Its window closes the one of the last row before.
        #expect(try text(admin, "SELECT n FROM bars WHERE sym = 'late'") == "1")
        try eventually { try text(admin, "SELECT count(*) FROM dear_kept") == "101" }
        #expect(stage.server.stop() == 0)
        try stage.server.start()
        #expect(try text(try stage.connect(), "SELECT count(*) FROM dear_kept") == "101")
        #expect(try text(try stage.connect("ana", "correct horse"), "SELECT n FROM clicked") == "43")
        #expect(stage.server.stop() == 0)
    }
}
