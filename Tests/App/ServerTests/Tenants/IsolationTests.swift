// Tenants with processes of their own: clients notice nothing of them, and one that ends harms nobody else.
import Foundation
import PostgresClient
import Reactor
import Testing
import Waiting

@Suite(.serialized) struct IsolationTests {
    struct Stage {
        let folder = TemporaryFolder("isolation")
        let server: ServerProcess
        let admin: PostgresConnection

        /// Tenants acme and beta with an administrator each, ana and bea.
        init(arguments: [String] = []) throws {
            server = try ServerProcess(dataDirectory: folder.path + "/data", arguments: arguments)
            admin = try server.connect()
            for (tenant, user) in [("acme", "ana"), ("beta", "bea")] {
                _ = try admin.query("CREATE TENANT \(tenant); CREATE USER \(user) PASSWORD 'p' TENANT \(tenant); GRANT admin TO \(user)")
            }
        }

        func connect(_ user: String, tls: TLSMode = .disable, database: String = "leibrix") throws -> PostgresConnection {
            try PostgresConnection(host: "127.0.0.1", port: server.pgPort, user: user, database: database, password: user == "admin" ? nil : "p", tls: tls)
        }

        /// The process that serves a tenant; nil while there is none.
        func process(of tenant: String) -> Int32? {
            let children = (try? FileManager.default.contentsOfDirectory(atPath: "/proc/\(server.processID)/task")) ?? []
            for thread in children {
                let text = (try? String(contentsOfFile: "/proc/\(server.processID)/task/\(thread)/children", encoding: .utf8)) ?? ""
                for child in text.split(separator: " ").compactMap({ Int32($0) }) {
                    let words = (try? Data(contentsOf: URL(fileURLWithPath: "/proc/\(child)/cmdline")))?.split(separator: 0).map { String(decoding: $0, as: UTF8.self) }
                    if words?.suffix(2) == ["tenant", tenant] { return child }
                }
            }
            return nil
        }
    }

    private func value(_ connection: PostgresConnection, _ sql: String) throws -> String? { try connection.query(sql).last?.textRows.first?[0] }

    private func failure(_ body: () throws(ClientError) -> Void) -> ClientError? {
        do throws(ClientError) {
            try body()
            return nil
        } catch { return error }
    }

    @Test func oneThatIsKilledHarmsNobodyElse() throws {
        let stage = try Stage()
        let bea = try stage.connect("bea")
        _ = try bea.query("CREATE TABLE t (n int PRIMARY KEY); INSERT INTO t SELECT range FROM range(1000)")
        let loads = try [("ana", "p"), ("admin", nil)].map { user, password in
            try QueryLoad(port: stage.server.pgPort, user: user, password: password, readers: 1, sql: "SELECT count(*) FROM range(1000)") {
                $0 == ["1000"] ? nil : "\($0)"
            }
        }
        var last = bea
        for round in 1...3 {
            let process = try #require(stage.process(of: "beta"))
            for load in loads {
                let before = load.answers
                try eventually { load.answers >= before + 20 }
            }
            #expect(kill(process, SIGKILL) == 0)
            let error = try #require(failure { () throws(ClientError) in while true { _ = try last.query("SELECT 1") } })
            #expect(error.server?.sqlState == "57P02", "round \(round): \(error)")
            last = try stage.connect("bea")
            #expect(try value(last, "SELECT count(*) FROM t") == "1000")
            #expect(stage.process(of: "beta") != process)
        }
        for load in loads { #expect(load.finish().failures == []) }
        #expect(stage.server.isRunning)
        #expect(stage.server.stop() == 0)
    }

    /// Whatever the protocol has, over a connection that was given away and over one whose bytes are relayed.
    @Test(arguments: [false, true]) func clientsNoticeNothing(isEncrypted: Bool) throws {
        let folder = TemporaryFolder("certificates")
        let (certificate, key) = (folder.path + "/cert.pem", folder.path + "/key.pem")
        try TLSContext.makeSelfSigned(commonName: "localhost", days: 2, certificateFile: certificate, keyFile: key)
        let stage = try Stage(arguments: ["--tls-cert", certificate, "--tls-key", key])
        let tls = isEncrypted ? TLSMode.require : .disable
        let ana = try stage.connect("ana", tls: tls)
        #expect(try value(ana, "SELECT pg_backend_pid()") == String(ana.processID))

        // COPY both ways, in many pieces.
        _ = try ana.query("CREATE TABLE t (n int PRIMARY KEY, s text)")
        var sent = 0
        let rows = CopyStreams(next: {
            guard sent < 20_000 else { return .end }
            defer { sent += 1_000 }
            return .bytes(Array((sent..<sent + 1_000).map { "\($0)\ttext \($0)\n" }.joined().utf8))
        })
        _ = try ana.query("COPY t FROM STDIN", copying: rows)
        #expect(try value(ana, "SELECT count(*) FROM t") == "20000")
        #expect(try ana.query("COPY t TO STDOUT")[0].copied.count { $0 == 10 } == 20_000)
        // A result far larger than any buffer on the way.
        #expect(try ana.count("SELECT n, repeat('x', 1000) FROM t").rows == 20_000)
        #expect(try ana.extended("SELECT s FROM t WHERE n = $1", ["17777"]).textRows == [["text 17777"]])

        // Messages between sessions.
        let other = try stage.connect("ana", tls: tls)
        _ = try ana.query("LISTEN news")
        _ = try other.query("NOTIFY news, 'hello'")
        #expect(try value(ana, "SELECT count(*) FROM pg_stat_activity WHERE usename = 'ana'") == "2")

        // What runs is ended by the protocol's cancel request, and by other sessions.
        let (port, id, secret) = (stage.server.pgPort, ana.processID, ana.secret)
        for (round, ender) in [nil, "ana", "admin"].enumerated() {
            let thread = Thread {
                guard let admin = try? PostgresConnection(host: "127.0.0.1", port: port, user: "admin", database: "leibrix") else { return }
                let running = "SELECT 1 FROM leibrix.queries WHERE state = 'running' AND tenant = 'acme' AND query LIKE '%\(round) AS r%'"
                try? eventually { (try? admin.query(running)[0].rows.count) == 1 }
                guard let ender else {
                    _ = try? PostgresConnection.cancel(host: "127.0.0.1", port: port, processID: id, secret: secret)
                    return
                }
                let other = try? PostgresConnection(host: "127.0.0.1", port: port, user: ender, database: "leibrix", password: "p")
                _ = try? other?.query("SELECT pg_cancel_backend(\(id))")
            }
            thread.start()
            let error = failure { () throws(ClientError) in
                _ = try ana.query("SELECT \(round) AS r, count(*) FROM range(1000000000) a, range(1000) b WHERE a.range % 7 = b.range % 5")
            }
            #expect(error?.server?.sqlState == "57014", "\(ender ?? "protocol"): \(String(describing: error))")
            while !thread.isFinished { usleep(1_000) }
        }
        try eventually { try value(stage.admin, "SELECT count(*) FROM leibrix.sessions WHERE tenant = 'acme'") == "2" }
        _ = try stage.admin.query("SELECT pg_terminate_backend(\(other.processID))")
        #expect(failure { () throws(ClientError) in while true { _ = try other.query("SELECT 1") } }?.server?.sqlState == "57P01")
        #expect(stage.server.stop() == 0)
        #expect(failure { () throws(ClientError) in _ = try ana.query("SELECT 1") }?.server?.sqlState == "57P01")
    }

    @Test func requestsOverHTTPGoToTheTenant() throws {
        let stage = try Stage()
        _ = try stage.connect("ana").query("CREATE TABLE t (n int PRIMARY KEY); INSERT INTO t SELECT range FROM range(50000)")
        _ = try stage.connect("ana").query("CREATE SOURCE s (n int)")
        let address = "http://127.0.0.1:\(stage.server.httpPort)"
        func ask(_ path: String, _ type: String, _ body: String, _ password: String = "p") throws -> String {
            try CommandResult.run(
                "/usr/bin/curl", ["-s", "-u", "ana:\(password)", "-H", "Content-Type: \(type)", "-d", body, address + path]
            ).output
        }
        let json = "application/json"
        #expect(try ask("/query", json, "{\"sql\": \"SELECT count(*) AS c, current_user AS u FROM t\"}").contains("\"rows\": [[50000, \"ana\"]]"))
        #expect(try ask("/query", json, "{\"sql\": \"SELECT n FROM t\"}").hasSuffix("\"rows_affected\": 50000}\n"))
        #expect(try ask("/query", json, "{\"sql\": \"SELECT nothing\"}").contains("42703"))
        #expect(try ask("/query", json, "{\"sql\": \"SELECT 1\"}", "wrong").contains("28P01"))
        #expect(try ask("/sources/s", "application/x-ndjson", "{\"n\": 1}") == "{\"rows\": 1}\n")
        // One connection for several requests.
        let query = ["-s", "-u", "ana:p", "-H", "Content-Type: \(json)", "-d", "{\"sql\": \"SELECT 5 AS five\"}", "-w", "%{num_connects} "]
        let both = try CommandResult.run("/usr/bin/curl", query + [address + "/query", address + "/query"]).output
        #expect(both.split(separator: "\n").last == "0 " && both.count { $0 == "5" } == 2, "\(both)")
        #expect(stage.server.stop() == 0)
    }

    /// An empty tenant has no process, and a server that was killed leaves none behind.
    @Test func processesComeAndGo() throws {
        let stage = try Stage()
        #expect(stage.process(of: "acme") == nil)
        let process = try {
            let ana = try stage.connect("ana")
            #expect(try value(ana, "SELECT count(*) FROM leibrix.tables") == "0")
            return try #require(stage.process(of: "acme"))
        }()
        try eventually { stage.process(of: "acme") == nil }
        let ana = try stage.connect("ana")
        #expect(stage.process(of: "acme") != process)
        _ = try ana.query("CREATE TABLE kept (n int PRIMARY KEY); INSERT INTO kept VALUES (1); CREATE DATABASE second")
        _ = try stage.connect("ana", database: "second").query("CREATE TABLE there (n int)")
        let left = try #require(stage.process(of: "acme"))
        // One that still holds the directory when the next server comes: that one waits for it.
        #expect(kill(left, SIGSTOP) == 0)
        stage.server.kill()
        let lock = stage.server.dataDirectory + "/lock"
        let thread = Thread {
            let file = unsafe open(lock, O_RDWR)
            while flock(file, LOCK_EX | LOCK_NB) == 0 {
                flock(file, LOCK_UN)
                usleep(20_000)
            }
            close(file)
            kill(left, SIGCONT)
        }
        thread.start()
        try stage.server.start()
        #expect(try value(try stage.connect("ana"), "SELECT n FROM kept") == "1")
        #expect(try value(try stage.connect("ana", database: "second"), "SELECT count(*) FROM there") == "0")
        #expect(stage.server.stop() == 0)
    }

    /// What passes the engine's own bounds by ends the process, and nothing else.
    @Test func whoTakesTooMuchMemoryEndsAlone() throws {
        let stage = try Stage()
        _ = try stage.admin.query("ALTER TENANT acme SET (memory = '64MB')")
        let (ana, bea) = (try stage.connect("ana"), try stage.connect("bea"))
        // The rows that cursors hold have a limit of their own, and each of these statements stays within `memory`.
        let error = failure { () throws(ClientError) in
            for number in 1...250 {
                let rows = "SELECT repeat('x', 10000) || n FROM generate_series(1, 1000) n"
                _ = try ana.query("DECLARE c\(number) SCROLL CURSOR WITH HOLD FOR \(rows); MOVE ALL IN c\(number)")
            }
        }?.server
        #expect(error?.sqlState == "57P02" && error?.detail?.contains("memory") == true, "\(String(describing: error))")
        #expect(try value(bea, "SELECT 1") == "1")
        #expect(try value(try stage.connect("ana"), "SELECT 1") == "1")
        #expect(stage.server.stop() == 0)
    }

    @Test func aTenantMaySayOtherwise() throws {
        let stage = try Stage()
        _ = try stage.admin.query("CREATE TENANT inside WITH (isolation = 'none'); CREATE USER ian PASSWORD 'p' TENANT inside")
        let ian = try stage.connect("ian")
        #expect(try value(ian, "SELECT current_user") == "ian")
        #expect(stage.process(of: "inside") == nil)
        #expect(failure { () throws(ClientError) in _ = try stage.admin.query("CREATE TENANT odd WITH (isolation = 'some')") }?.server?.sqlState == "22023")
        #expect(failure { () throws(ClientError) in _ = try stage.admin.query("ALTER TENANT default SET (isolation = 'process')") }?.server?.sqlState == "0A000")
        #expect(stage.server.stop() == 0)
    }
}
