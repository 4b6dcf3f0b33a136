// What of the world outside a tenant may name, which secrets of the server it may use, and who makes its users.
import DuckDBKit
import Foundation
import PostgresClient
import Testing
import Waiting

@Suite(.serialized) struct TenantPlaceTests {
    struct Stage {
        let folder = TemporaryFolder("places")
        let server: ServerProcess
        let admin: PostgresConnection

        /// Folders `hers` and `others` with a table t each; acme may name the first, beta none.
        init(_ isolation: String, arguments: [String] = []) throws {
            for name in ["hers", "others"] {
                try FileManager.default.createDirectory(atPath: "\(folder.path)/\(name)", withIntermediateDirectories: true)
                try Database(DatabaseConfiguration(threads: 1)).connect().execute("COPY (SELECT 7 AS n) TO '\(folder.path)/\(name)/t.parquet'")
            }
            server = try ServerProcess(
                dataDirectory: folder.path + "/data", arguments: ["--isolation", isolation] + arguments,
                environment: ["LEIBRIX_VAR_HERS": "open sesame", "LEIBRIX_VAR_OTHERS": "shibboleth"])
            admin = try server.connect()
            _ = try admin.query("CREATE TENANT acme WITH (folders = ['\(folder.path)/hers'], variables = ['HERS'])")
            _ = try admin.query("CREATE TENANT beta; CREATE USER ana PASSWORD 'a' TENANT acme; GRANT admin TO ana")
            _ = try admin.query("CREATE USER bea PASSWORD 'b' TENANT beta; GRANT admin TO bea")
        }

        func connect(_ user: String, _ password: String) throws -> PostgresConnection {
            try PostgresConnection(host: "127.0.0.1", port: server.pgPort, user: user, database: "leibrix", password: password)
        }
    }

    private func failure(_ connection: PostgresConnection, _ sql: String) -> (state: String?, text: String) {
        do throws(ClientError) {
            _ = try connection.query(sql)
            return (nil, "")
        } catch { return (error.server?.sqlState, "\(error)") }
    }

    private func value(_ connection: PostgresConnection, _ sql: String) throws -> String? { try connection.query(sql).last?.textRows.first?[0] }

    private func catalog(_ uri: String) -> String { "CREATE CATALOG c WITH (type = 'parquet', uri = '\(uri)')" }

    @Test(arguments: ["none", "process"]) func catalogsReadWhatTheTenantMay(isolation: String) throws {
        let stage = try Stage(isolation)
        let (ana, bea, path) = (try stage.connect("ana", "a"), try stage.connect("bea", "b"), stage.folder.path)
        try FileManager.default.createSymbolicLink(atPath: path + "/hers/away", withDestinationPath: path + "/others")
        for uri in ["file://\(path)/others", "\(path)/hers/../others", "\(path)/hers/away", "/", "\(path)/data", "\(path)/hers/../data/tables", "s3://hers/lake"] {
            #expect(failure(ana, catalog(uri)).state == "42501", "\(uri)")
        }
        #expect(failure(bea, catalog("\(path)/hers")).state == "42501")
        let port = stage.server.pgPort
        for options in ["host = '127.0.0.1', port = \(port), user = 'admin'", "uri = 'postgres://admin@127.0.0.1:\(port)/leibrix'"] {
            #expect(failure(ana, "CREATE CATALOG c WITH (type = 'postgres', \(options))").state == "42501", "\(options)")
        }
        // A server that is not named would be one of the machine's choice.
        #expect(failure(ana, "CREATE CATALOG c WITH (type = 'postgres', user = 'admin')").state == "22023")
        _ = try ana.query(catalog("file://\(path)/hers") + "; CREATE DATASET t FROM c.t; REFRESH DATASET t")
        #expect(try value(ana, "SELECT n FROM t") == "7")
        // A link among the files of a table that may be read.
        try FileManager.default.createDirectory(atPath: path + "/hers/linked", withIntermediateDirectories: true)
        try FileManager.default.createSymbolicLink(atPath: path + "/hers/linked/1.parquet", withDestinationPath: path + "/others/t.parquet")
        #expect(failure(ana, "CREATE DATASET linked FROM c.linked; REFRESH DATASET linked").state != nil)

        // What is taken away is refused from then on, and never the server's own.
        for folders in ["\(path)/data", path, "\(path)/data/tables", "relative", "\(path)/hers/../data"] {
            #expect(failure(stage.admin, "ALTER TENANT acme SET (folders = ['\(folders)'])").state == "22023", "\(folders)")
        }
        _ = try stage.admin.query("ALTER TENANT acme SET (folders = NULL)")
        #expect(failure(ana, "REFRESH DATASET t").state != nil)
        _ = try stage.admin.query("ALTER TENANT acme SET (folders = '\(path)/hers, \(path)/others')")
        _ = try ana.query("REFRESH DATASET t; CREATE CATALOG d WITH (type = 'parquet', uri = '\(path)/others')")
        #expect(failure(stage.admin, "ALTER TENANT default SET (folders = ['/'])").state == "0A000")
        #expect(try value(stage.admin, "SELECT folders FROM leibrix.tenants WHERE name = 'acme'") == "\(path)/hers, \(path)/others")
        #expect(stage.server.stop() == 0)
    }

    @Test(arguments: ["none", "process"]) func sourcesAndSinksNameWhatTheTenantMay(isolation: String) throws {
        let stage = try Stage(isolation)
        let (ana, path) = (try stage.connect("ana", "a"), stage.folder.path)
        _ = try ana.query("CREATE SOURCE s (n int)")
        for place in ["\(path)/others/x.jsonl", "\(path)/hers/../others/", "\(path)/data/control.db", "others.jsonl"] {
            #expect(failure(ana, "CREATE SINK k FROM s INTO FILES (path = '\(place)') FORMAT JSON").state == "42501", "\(place)")
            #expect(failure(ana, "CREATE SOURCE f (n int) FROM FILES (path = '\(place)') FORMAT JSON").state == "42501", "\(place)")
        }
        #expect(failure(ana, "CREATE SOURCE f (n int) FROM FILES (path = '\(path)/hers/x', dead_letter = '\(path)/others/x') FORMAT JSON").state == "42501")
        #expect(failure(ana, "CREATE LOOKUP TABLE l (n int PRIMARY KEY) FROM PARQUET (path = '\(path)/others/t.parquet')").state == "42501")
        let server = "host = '127.0.0.1', port = \(stage.server.pgPort), user = 'admin'"
        #expect(failure(ana, "CREATE LOOKUP TABLE l (n int PRIMARY KEY) FROM POSTGRES (\(server))").state == "42501")
        _ = try ana.query("CREATE SINK k FROM s INTO FILES (path = '\(path)/hers/k.jsonl') FORMAT JSON")
        _ = try ana.query("CREATE LOOKUP TABLE l (n int PRIMARY KEY) FROM PARQUET (path = '\(path)/hers/t.parquet')")
        #expect(try value(ana, "SELECT n FROM l") == "7")

        // Variables are the tenant's, stand in secrets, and are told to nobody.
        for name in ["HERS", "OTHERS", "NONE"] {
            let generated = failure(ana, "CREATE SOURCE g (t text) FROM GENERATOR (rows = 1, fields.t = 'choice(''${\(name)}'')')")
            #expect(generated.state == "22023" && !generated.text.contains("sesame"), "\(generated.text)")
            #expect(!generated.text.replacingOccurrences(of: name, with: "").contains("HERS"), "\(generated.text)")
            #expect(failure(ana, "CREATE STREAM g AS SELECT '${\(name)}' AS t FROM s").state == "22023")
        }
        // Nobody listens at port 1: what matters is how far each comes.
        _ = try stage.admin.query("ALTER TENANT acme SET (hosts = ['127.0.0.1:1'])")
        func lookup(_ name: String) -> String {
            failure(ana, "CREATE LOOKUP TABLE p (n int PRIMARY KEY) FROM POSTGRES (host = '127.0.0.1', port = 1, user = 'u', password = '${\(name)}', table = 't')").text
        }
        #expect(lookup("OTHERS").contains("${OTHERS} is not set"))
        #expect(!lookup("HERS").contains("is not set") && !lookup("HERS").contains("sesame"))
        #expect(stage.server.stop() == 0)
    }

    @Test(arguments: ["none", "process"]) func pathsOfTheServerAreNotShown(isolation: String) throws {
        let stage = try Stage(isolation)
        for connection in [stage.admin, try stage.connect("ana", "a")] {
            for relation in ["duckdb_settings()", "duckdb_databases()", "duckdb_temporary_files()", "duckdb_secrets()"] {
                let rows = try connection.query("SELECT * FROM \(relation)")[0].textRows
                #expect(!rows.contains { $0.contains { $0?.contains(stage.folder.path) == true || $0?.hasPrefix("/") == true } }, "\(relation)")
            }
            #expect(try value(connection, "SELECT count(*) FROM duckdb_settings() WHERE name = 'memory_limit' AND value <> ''") == "1")
        }
        #expect(stage.server.stop() == 0)
    }

    @Test(arguments: ["none", "process"]) func connectionsAreBounded(isolation: String) throws {
        let stage = try Stage(isolation, arguments: ["--max-connections", "12"])
        _ = try stage.admin.query("ALTER TENANT acme SET (connections = 2)")
        var open = [try stage.connect("ana", "a"), try stage.connect("ana", "a")]
        func refusal(_ user: String, _ password: String) -> String? {
            do {
                open.append(try PostgresConnection(host: "127.0.0.1", port: stage.server.pgPort, user: user, database: "leibrix", password: password))
                return nil
            } catch { return error.server?.sqlState ?? "\(error)" }
        }
        #expect(refusal("ana", "a") == "53300")
        // Who may take all that is open leaves the last places to administrators.
        try eventually { refusal("bea", "b") != nil }
        #expect(open.count < 11)
        for _ in open.count..<11 { open.append(try stage.server.connect()) }
        open.removeAll()
        #expect(stage.server.stop() == 0)
    }

    @Test(arguments: ["none", "process"]) func usersAreTheTenantsOwn(isolation: String) throws {
        let stage = try Stage(isolation)
        let ana = try stage.connect("ana", "a")
        _ = try ana.query("CREATE ROLE writers; CREATE USER abe PASSWORD 'x' IN ROLE writers; CREATE TABLE own (n int); GRANT SELECT ON own TO writers")
        #expect(try value(stage.admin, "SELECT tenant FROM leibrix.users WHERE name = 'abe'") == "acme")
        for sql in [
            "CREATE USER eve PASSWORD 'x' TENANT default", "ALTER USER admin PASSWORD 'x'", "ALTER USER bea PASSWORD 'x'", "DROP USER bea", "ALTER USER abe TENANT beta",
            "GRANT admin TO bea", "GRANT bea TO abe", "CREATE TENANT more", "ALTER TENANT acme SET (folders = ['/'])", "CREATE USER eve PASSWORD 'x' IN ROLE admin",
        ] { #expect(failure(ana, sql).state == "42501", "\(sql)") }
        let abe = try stage.connect("abe", "x")
        #expect(try value(abe, "SELECT count(*) FROM own") == "0")
        for sql in ["CREATE USER eve PASSWORD 'x'", "ALTER USER ana PASSWORD 'x'", "ALTER USER abe SUPERUSER", "ALTER USER abe PASSWORD 'y' SUPERUSER"] {
            #expect(failure(abe, sql).state == "42501", "\(sql)")
        }
        _ = try abe.query("ALTER USER abe PASSWORD 'y'")
        _ = try stage.connect("abe", "y").query("ALTER ROLE current_user PASSWORD 'z'")
        // As psql's \password sends it: of the password "pencil".
        let hashed = "SCRAM-SHA-256$4096:W22ZaJ0SNY7soEsUEjb6gQ==$WG5d8oPm3OtcPnkdi4Uo7BkeZkBFzpcXkuLmtbsT4qY=:wfPLwcE6nTWhTAmQ7tl2KeoiWGPlZqQxSrmfPwDl2dU="
        _ = try stage.connect("abe", "z").query("ALTER USER \"abe\" PASSWORD '\(hashed)'")
        #expect(try value(try stage.connect("abe", "pencil"), "SELECT current_user") == "abe")
        #expect(failure(abe, "ALTER USER abe PASSWORD 'md5d41d8cd98f00b204e9800998ecf8427e'").state == "22023")
        for sql in ["DROP TABLE own", "DROP USER abe", "DROP ROLE writers"] { _ = try ana.query(sql) }
        #expect(stage.server.stop() == 0)
    }

    /// A tenant is a record until somebody connects, and gives up what it needed when they have gone.
    @Test(arguments: ["none", "process"]) func emptyTenantsCostNothing(isolation: String) throws {
        let stage = try Stage(isolation)
        let tasks = "/proc/\(stage.server.processID)/task"
        func threads() throws -> Int { try FileManager.default.contentsOfDirectory(atPath: tasks).count }
        // The shared pools start a thread whenever none happens to be idle, up to their limits.
        func unpooledThreads() throws -> Int {
            try FileManager.default.contentsOfDirectory(atPath: tasks)
                .compactMap { try? String(contentsOfFile: "\(tasks)/\($0)/comm", encoding: .utf8) }
                .count { $0 != "engine\n" && !$0.contains("qos") }
        }
        let unpooled = try unpooledThreads()
        func bytes(_ path: String) throws -> Int {
            Int(try CommandResult.run("/usr/bin/du", ["-sk", path]).output.split(separator: "\t")[0]) ?? -1
        }
        let (before, disk) = (try threads(), try bytes(stage.folder.path + "/data"))
        for number in 0..<20 { _ = try stage.admin.query("CREATE TENANT t\(number); CREATE USER u\(number) PASSWORD 'p' TENANT t\(number)") }
        #expect(unpooled > 0)
        #expect(try unpooledThreads() <= unpooled + 1)
        #expect(try bytes(stage.folder.path + "/data") - disk < 1_024)
        do {
            let one = try stage.connect("u3", "p")
            #expect(try value(one, "SELECT count(*) FROM leibrix.tables") == "0")
            #expect(try bytes(stage.folder.path + "/data/tenants") < 1_024)
        }
        try eventually { try threads() <= before + 8 }
        #expect(try value(try stage.connect("u3", "p"), "SELECT count(*) FROM leibrix.tables") == "0")
        #expect(stage.server.stop() == 0)
        try stage.server.start()
        #expect(try value(try stage.connect("u3", "p"), "SELECT current_user") == "u3")
        #expect(stage.server.stop() == 0)
    }
}
