// Backups of a running server by the command line: what sources, views and sinks had comes back with the tables, at one moment of both.
import Foundation
import PostgresClient
import Testing
import Waiting

@Suite(.serialized) struct ServerBackupTests {
    private func run(_ arguments: String...) throws -> String {
        let result = try CommandResult.run(BuiltExecutable.leibrix, arguments)
        guard result.status == 0 else { throw HarnessError(result.output) }
        return result.output
    }

    private func value(_ connection: PostgresConnection, _ sql: String) throws -> String? { try connection.query(sql).last?.textRows.first?[0] }

    /// Bytes of a backup's own files, as they lie on the disk.
    private func size(_ path: String) throws -> Int { Int(try CommandResult.run("/usr/bin/du", ["-sk", path]).output.split(separator: "\t")[0]) ?? -1 }

    private func define(_ connection: PostgresConnection) throws {
        for sql in [
            "CREATE TABLE orders (id int PRIMARY KEY, who text, total int)", "CREATE TABLE big (n int)", "CREATE SOURCE s (n int)",
            "CREATE STREAM large AS SELECT n FROM s WHERE n >= 100", "CREATE SINK k FROM large INTO TABLE big",
            "CREATE MATERIALIZED VIEW v AS SELECT count(*) AS c, sum(n) AS n FROM s",
            "CREATE MATERIALIZED VIEW totals AS SELECT who, sum(total) AS total FROM orders GROUP BY who",
        ] { _ = try connection.query(sql) }
    }

    /// A row for each and every one of them, again and again.
    private func add(_ numbers: Range<Int>, _ connection: PostgresConnection) throws {
        for number in numbers {
            _ = try connection.query("INSERT INTO s VALUES (\(number))")
            _ = try connection.query("INSERT INTO orders VALUES (\(number), 'w\(number % 3)', \(number))")
        }
    }

    /// Rows of the source and of the table that are there agree with what was made of them, and all goes on.
    private func check(_ server: ServerProcess, atLeast count: Int) throws {
        let connection = try server.connect()
        let taken = Int(try value(connection, "SELECT c FROM v") ?? "") ?? -1
        #expect(taken >= count)
        #expect(try value(connection, "SELECT n FROM v") == String((0..<taken).reduce(0, +)))
        try eventually { try value(connection, "SELECT count(*) FROM big") == String(max(0, taken - 100)) }
        #expect(try value(connection, "SELECT count(*) = (SELECT count(DISTINCT n) FROM big) FROM big") == "t")
        #expect(try value(connection, "SELECT (SELECT sum(total) FROM totals) = (SELECT sum(total) FROM orders)") == "t")
        let orders = Int(try value(connection, "SELECT count(*) FROM orders") ?? "") ?? -1
        _ = try connection.query("INSERT INTO s VALUES (\(taken)); INSERT INTO orders VALUES (-1, 'new', 7)")
        #expect(try value(connection, "SELECT c FROM v") == String(taken + 1))
        #expect(try value(connection, "SELECT total FROM totals WHERE who = 'new'") == "7")
        #expect(try value(connection, "SELECT count(*) FROM orders") == String(orders + 1))
        try eventually { try value(connection, "SELECT count(*) FROM big") == String(max(0, taken + 1 - 100)) }
    }

    @Test func streamsComeBackWithTheTables() async throws {
        let folder = TemporaryFolder("backups")
        let server = try ServerProcess(dataDirectory: folder.path + "/data")
        let admin = try server.connect()
        try define(admin)
        _ = try admin.query("CREATE TENANT acme; CREATE USER ana PASSWORD 'a' TENANT acme")
        _ = try admin.query("CREATE TABLE filler AS SELECT i AS n, repeat(i::text, 20) AS t FROM range(200000) r(i)")
        let ana = try PostgresConnection(host: "127.0.0.1", port: server.pgPort, user: "ana", database: "leibrix", password: "a")
        _ = try ana.query("CREATE SOURCE clicks (n int); CREATE MATERIALIZED VIEW clicked AS SELECT sum(n) AS n FROM clicks; INSERT INTO clicks VALUES (42)")
        try add(0..<150, admin)
        _ = try admin.query("CHECKPOINT")

        // While others write.
        async let written: Void = add(150..<400, server.connect())
        _ = try run("backup", folder.path + "/full", "--data", folder.path + "/data")
        try await written
        _ = try run("backup", folder.path + "/next", "--data", folder.path + "/data", "--incremental", folder.path + "/full")
        #expect(try size(folder.path + "/next") * 2 < size(folder.path + "/full"))
        #expect(server.stop() == 0)

        for (name, count) in [("full", 150), ("next", 400)] {
            _ = try run("verify", "\(folder.path)/\(name)")
            _ = try run("restore", "\(folder.path)/\(name)", "--data", "\(folder.path)/\(name)-data", "--resume")
            let restored = try ServerProcess(dataDirectory: "\(folder.path)/\(name)-data")
            try check(restored, atLeast: count)
            let ana = try PostgresConnection(host: "127.0.0.1", port: restored.pgPort, user: "ana", database: "leibrix", password: "a")
            #expect(try value(ana, "SELECT n FROM clicked") == "42")
            #expect(restored.stop() == 0)
        }

        // A backup without streams, as earlier releases made them: definitions are there and begin anew.
        let old = folder.path + "/full"
        try FileManager.default.removeItem(atPath: old + "/streams")
        let contents = #"{"version": 1, "tenants": ["", "tenants/61636d65"]}"#
        try contents.write(toFile: old + "/CONTENTS", atomically: true, encoding: .utf8)
        _ = try run("restore", old, "--data", folder.path + "/old-data", "--resume")
        let restored = try ServerProcess(dataDirectory: folder.path + "/old-data")
        let connection = try restored.connect()
        let counted = try value(connection, "SELECT c FROM v")
        #expect(counted == nil || counted == "0", "\(counted ?? "NULL")")
        let kept = Int(try value(connection, "SELECT count(*) FROM big") ?? "") ?? -1
        let agrees = "SELECT (SELECT sum(total) FROM totals) = (SELECT sum(total) FROM orders)"
        // It is refused until it has its table's rows.
        try eventually { (try? value(connection, agrees)) != nil }
        for _ in 0..<2 {
            _ = try restored.connect().query("INSERT INTO s VALUES (1000)")
            restored.kill()
            try restored.start()
        }
        let again = try restored.connect()
        #expect(try value(again, "SELECT n FROM v") == "2000")
        try eventually { try value(again, "SELECT count(*) FROM big") == String(kept + 2) }
        #expect(try value(again, agrees) == "t")

        // A server that ends while a view takes those rows does not give them to it twice.
        restored.kill()
        try FileManager.default.removeItem(atPath: folder.path + "/old-data/streams")
        try? restored.start(environment: ["LEIBRIX_FAULT": "tables-snapshot"])
        restored.waitUntilExit()
        try restored.start()
        let last = try restored.connect()
        let refusal = #expect(throws: ClientError.self) { try value(last, agrees) }
        #expect("\(String(describing: refusal))".contains("REFRESH"))
        _ = try last.query("REFRESH MATERIALIZED VIEW totals")
        #expect(try value(last, agrees) == "t")
        #expect(restored.stop() == 0)
    }
}
