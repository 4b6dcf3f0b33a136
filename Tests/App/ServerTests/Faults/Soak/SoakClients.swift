// What clients do, one function a kind of client. Each call is one visit: a connection, some work, and a way to leave.
import Foundation
import PostgresClient

enum SoakClients {
    /// By name, and how many of each there are.
    static let all: [(name: String, count: Int, visit: @Sendable (inout SoakClient) throws -> Void)] = [
        ("reader", 3, readSmallResults), ("leaver", 2, leaveHalfway), ("canceller", 1, cancelStatements), ("preparer", 1, usePreparedStatements),
        ("payer", 2, payInTransactions), ("definer", 1, defineRelations), ("refresher", 1, refreshDatasets), ("feeder", 1, feedStreams),
        ("subscriber", 1, subscribe), ("explorer", 1, readCatalogs), ("copier", 1, copyRows), ("caller", 2, callOverHTTP),
        ("founder", 1, foundTenants),
    ]

    /// What all of them work on.
    static func prepare(_ connection: PostgresConnection, lake: String) throws {
        try Datasets.createCatalog(connection, name: "soak_lake", folder: lake)
        for sql in [
            "CREATE TABLE accounts (id int PRIMARY KEY, owner text NOT NULL, balance bigint NOT NULL)",
            "INSERT INTO accounts SELECT i, 'owner ' || i, 1000 FROM range(100) t(i)",
            "CREATE TABLE notes (id bigint PRIMARY KEY, body text, at timestamp)",
            "CREATE MATERIALIZED VIEW wealth AS SELECT balance / 500 AS class, count(*) AS holders FROM accounts GROUP BY balance / 500",
            "CREATE SOURCE clicks (who text, n bigint, ts timestamp, WATERMARK FOR ts AS ts - INTERVAL '1 second')",
            "CREATE STREAM loud AS SELECT who, n FROM clicks WHERE n % 2 = 0",
            "CREATE MATERIALIZED VIEW totals AS SELECT who, sum(n) AS n, count(*) AS clicks FROM clicks GROUP BY who",
            "CREATE DATASET soak_nums FROM soak_lake.nums",
        ] { _ = try connection.query(sql) }
        try Datasets.waitUntilReady(connection, ["soak_nums"])
    }

    private static func leave(_ client: inout SoakClient, _ connection: PostgresConnection) {
        if client.random.chance(30) { connection.abort() } else { connection.close() }
    }

    private static func readSmallResults(_ client: inout SoakClient) throws {
        let connection = try client.connect()
        for _ in 0..<40 where client.run.isRunning {
            let rows = client.random.pick([1, 100, 5_000])
            let result = try client.query(connection, "SELECT i, i*2 FROM range(\(rows)) t(i)")
            if result[0].rows.count != rows { client.run.fail("\(result[0].rows.count) rows of \(rows)") }
        }
        leave(&client, connection)
    }

    /// Large results: read to the end, to a portal's bound, or left in the middle.
    private static func leaveHalfway(_ client: inout SoakClient) throws {
        let connection = try client.connect()
        let sql = "SELECT i, repeat('x', 100) AS text FROM range(\(client.random.pick([20_000, 200_000, 2_000_000]))) t(i)"
        switch client.random.below(3) {
        case 0:
            client.note(sql)
            _ = try connection.prepare("large", sql)
            for _ in 0..<3 {
                _ = try connection.execute("large", rowsMax: 1 + client.random.below(3_000))
                client.run.answer()
            }
        case 1:
            try client.send(connection, sql)
            usleep(UInt32(client.random.below(30_000)))
            return connection.abort()
        default:
            try client.query(connection, "BEGIN")
            try client.query(connection, "DECLARE large CURSOR FOR \(sql)")
            for _ in 0..<3 { try client.query(connection, "FETCH \(1 + client.random.below(3_000)) FROM large") }
            try client.query(connection, client.random.pick(["CLOSE large", "COMMIT", "ROLLBACK"]))
        }
        leave(&client, connection)
    }

    private static func cancelStatements(_ client: inout SoakClient) throws {
        let connection = try client.connect()
        // A request that comes before its statement does cancels nothing.
        try client.query(connection, "SET statement_timeout = '2s'")
        for _ in 0..<5 where client.run.isRunning {
            let sql = client.random.pick([
                "SELECT count(*) FROM range(100000000000) a(i) WHERE hash(i) % 3 = 0", "SELECT i FROM range(100000000) t(i)",
                "SELECT sum(length(repeat('x', 20000000))) FROM range(1000) t(i) WHERE length(repeat('y', i::int + 1000000)) > 0",
            ])
            try client.send(connection, sql)
            usleep(UInt32(client.random.below(60_000)))
            try PostgresConnection.cancel(host: "127.0.0.1", port: client.run.server.pgPort, processID: connection.processID, secret: connection.secret)
            try readCancelled(connection)
            client.run.answer()
        }
        leave(&client, connection)
    }

    /// The whole answer, or the error of a statement that was cancelled.
    private static func readCancelled(_ connection: PostgresConnection) throws {
        do { _ = try connection.readUntilReady() } catch {
            guard error.server?.sqlState == "57014" else { throw error }
        }
    }

    private static func usePreparedStatements(_ client: inout SoakClient) throws {
        let connection = try client.connect()
        client.note("prepare")
        _ = try connection.prepare("one", "SELECT owner, balance FROM accounts WHERE id = $1")
        _ = try connection.prepare("many", "SELECT id, big, d FROM soak_nums WHERE id > $1 ORDER BY id")
        for _ in 0..<60 where client.run.isRunning {
            let (name, bound) = client.random.pick([("one", 100), ("many", 1_000)])
            client.note("execute \(name)")
            let result = try connection.execute(name, ["\(client.random.below(bound))"])
            if name == "one", result.rows.count != 1 { client.run.fail("\(result.rows.count) accounts of one number") }
            client.run.answer()
        }
        leave(&client, connection)
    }

    /// Money goes from one account to another: the sum stays, whoever is cut off in the middle.
    private static func payInTransactions(_ client: inout SoakClient) throws {
        let connection = try client.connect()
        for _ in 0..<10 where client.run.isRunning {
            let (from, to, amount) = (client.random.below(100), client.random.below(100), client.random.below(50))
            try client.query(connection, "BEGIN")
            do {
                try client.query(connection, "UPDATE accounts SET balance = balance - \(amount) WHERE id = \(from)")
                if client.random.chance(5) { return connection.abort() }
                try client.query(connection, "SAVEPOINT half")
                try client.query(connection, "UPDATE accounts SET balance = balance + \(amount) WHERE id = \(to)")
                try client.query(connection, client.random.chance(80) ? "COMMIT" : "ROLLBACK")
            } catch {
                guard (error as? ClientError)?.server != nil else { throw error }
                try client.query(connection, "ROLLBACK")
            }
            let sum = try client.query(connection, "SELECT sum(balance) FROM accounts")[0].text(0, 0)
            if sum != "100000" { client.run.fail("accounts sum up to \(sum ?? "NULL")") }
        }
        leave(&client, connection)
    }

    private static func defineRelations(_ client: inout SoakClient) throws {
        let connection = try client.connect()
        let name = client.freshName("made")
        try client.query(connection, "CREATE TABLE \(name) (id int PRIMARY KEY, n int, d date, note text)")
        try client.query(connection, "INSERT INTO \(name) SELECT i, i % 7, DATE '2026-01-01' + i::int, 'note ' || i FROM range(500) t(i)")
        try client.query(connection, "CREATE INDEX ON \(name) (n)")
        try client.query(connection, "CREATE VIEW \(name)_v AS SELECT n, count(*) AS c FROM \(name) GROUP BY n")
        try client.query(connection, "CREATE MATERIALIZED VIEW \(name)_m AS SELECT n, sum(id) AS s FROM \(name) GROUP BY n")
        try client.query(connection, "DELETE FROM \(name) WHERE n = 3")
        try client.query(connection, "ALTER TABLE \(name) ADD COLUMN more bigint DEFAULT 5")
        try client.query(connection, "SELECT v.n, v.c, m.s FROM \(name)_v v JOIN \(name)_m m USING (n) ORDER BY n")
        try client.query(connection, "DROP TABLE \(name) CASCADE")
        leave(&client, connection)
    }

    private static func refreshDatasets(_ client: inout SoakClient) throws {
        let connection = try client.connect()
        try client.query(connection, "REFRESH DATASET soak_nums")
        try client.query(connection, "SHOW EPOCHS FROM soak_nums")
        let name = client.freshName("people")
        try client.query(connection, "CREATE DATASET \(name) FROM soak_lake.people")
        if client.random.chance(50) { try Datasets.waitUntilReady(connection, [name]) }
        try client.query(connection, "DROP DATASET \(name)")
        leave(&client, connection)
    }

    private static func feedStreams(_ client: inout SoakClient) throws {
        let connection = try client.connect()
        for _ in 0..<20 where client.run.isRunning {
            let who = client.random.pick(["ana", "bo", "cy"])
            try client.query(connection, "INSERT INTO clicks SELECT '\(who)', i, now()::timestamp FROM range(\(1 + client.random.below(200))) t(i)")
            try client.query(connection, "SELECT who, n, clicks FROM totals ORDER BY who")
        }
        leave(&client, connection)
    }

    private static func subscribe(_ client: inout SoakClient) throws {
        let connection = try client.connect()
        if client.random.chance(50) {
            try client.query(connection, "BEGIN")
            try client.query(connection, "DECLARE news CURSOR FOR SUBSCRIBE loud AS OF EPOCH 0")
            for _ in 0..<5 { try client.query(connection, "FETCH 100 FROM news") }
        } else {
            try client.send(connection, "SUBSCRIBE loud")
            usleep(UInt32(client.random.below(200_000)))
            if client.random.chance(50) { return connection.abort() }
            // A cancel that comes before the statement has begun ends nothing, and this one never ends by itself.
            let (port, number, secret, ended) = (client.run.server.pgPort, connection.processID, connection.secret, DispatchSemaphore(value: 0))
            Thread.detachNewThread {
                repeat {
                    try? PostgresConnection.cancel(host: "127.0.0.1", port: port, processID: number, secret: secret)
                } while ended.wait(timeout: .now() + 1) == .timedOut
            }
            defer { ended.signal() }
            try readCancelled(connection)
            client.run.answer()
        }
        leave(&client, connection)
    }

    private static func readCatalogs(_ client: inout SoakClient) throws {
        let connection = try client.connect()
        for sql in [
            "SELECT c.relname, a.attname, format_type(a.atttypid, a.atttypmod) FROM pg_class c JOIN pg_attribute a ON a.attrelid = c.oid WHERE c.relkind = 'r' AND a.attnum > 0",
            "SELECT proname FROM pg_proc LIMIT 100", "SELECT table_name FROM information_schema.tables", "SELECT * FROM leibrix.queries LIMIT 50",
            "SELECT * FROM leibrix.sessions", "SELECT * FROM leibrix.metrics", "SELECT * FROM leibrix.operators", "SELECT * FROM leibrix.locks",
            "SELECT * FROM leibrix.epochs", "SHOW ALL",
        ] where client.run.isRunning { try client.query(connection, sql) }
        leave(&client, connection)
    }

    private static func copyRows(_ client: inout SoakClient) throws {
        let connection = try client.connect()
        let first = client.random.below(1_000_000) * 1_000
        try client.query(connection, "INSERT INTO notes SELECT \(first) + i, 'body', now()::timestamp FROM range(500) t(i) ON CONFLICT DO NOTHING")
        try client.query(connection, "COPY (SELECT * FROM notes WHERE id >= \(first)) TO STDOUT (FORMAT csv)")
        try client.query(connection, "LISTEN soak")
        try client.query(connection, "NOTIFY soak, 'copied'")
        try client.query(connection, "DELETE FROM notes WHERE id >= \(first) AND id < \(first + 1_000)")
        leave(&client, connection)
    }

    private static func callOverHTTP(_ client: inout SoakClient) throws {
        let port = client.run.server.httpPort
        for path in ["/health", "/ready", "/status", "/metrics"] where client.random.chance(50) {
            client.note("GET \(path)")
            let answer = try HTTPCall("GET", path, port: port).whole()
            // Others define datasets: until one is loaded the server is not ready.
            let isFine = answer.hasPrefix("HTTP/1.1 200") || path == "/ready" && answer.hasPrefix("HTTP/1.1 503")
            if !isFine { client.run.fail("\(path): \(answer.prefix(200))") }
            client.run.answer()
        }
        let rows = client.random.pick([1, 5_000, 300_000])
        let sql = "SELECT i, i * 2 AS twice FROM range(\(rows)) t(i)"
        client.note("POST /query \(sql)")
        let call = try HTTPCall("POST", "/query", port: port, body: "{\"sql\": \"\(sql)\"}")
        if client.random.chance(30) { _ = try call.some() } else { _ = try call.whole() }
        client.run.answer()
    }

    private static func foundTenants(_ client: inout SoakClient) throws {
        let connection = try client.connect()
        let name = client.freshName("tenant")
        try client.query(connection, "CREATE TENANT \(name) WITH (memory = '64MB', concurrency = 2, statement_timeout = '5s')")
        defer { _ = try? connection.query("DROP TENANT \(name)") }
        try client.query(connection, "CREATE USER \(name)_user PASSWORD 'correct horse' TENANT \(name)")
        defer { _ = try? connection.query("DROP USER \(name)_user") }
        let own = try client.connect(user: "\(name)_user", password: "correct horse")
        try client.query(own, "CREATE TABLE t (id int PRIMARY KEY, n int)")
        try client.query(own, "INSERT INTO t SELECT i, i FROM range(1000) r(i)")
        try client.query(own, "SELECT sum(n) FROM t")
        // Nobody who owns something can be dropped.
        try client.query(own, "DROP TABLE t")
        own.close()
    }
}
