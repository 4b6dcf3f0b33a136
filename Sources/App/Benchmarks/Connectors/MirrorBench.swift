// Mirrors of pgbench's tables, beside a logical subscriber in a second database of the same PostgreSQL. Both are paused
// while a backlog builds up, and then read it one after the other. A marker row tells when a reader has caught up.
internal import Base
internal import Foundation
internal import PostgresClient

final class MirrorBench {
    private let context: BenchContext
    private let postgres: LocalPostgres
    private let server: BenchServer
    private let pgbench: Pgbench
    private let source: PostgresConnection
    private let subscriber: PostgresConnection
    private var mirror: PostgresConnection
    private var marker = 0

    init(_ context: BenchContext, folder: String) throws {
        try Pgbench.requireInstalled()
        self.context = context
        postgres = try LocalPostgres(context, walLevel: "logical")
        server = try BenchServer(context, folder: folder, arguments: ["--extensions", context.extensions])
        pgbench = Pgbench(port: postgres.port, database: "postgres", folder: folder)
        _ = try pgbench.run(["-i", "-q", "-I", "dtp"])
        (source, mirror) = (try postgres.connect(), try server.connect())
        // pgbench's smallest size, which a small run cuts down.
        _ = try source.query(
            """
            INSERT INTO pgbench_branches VALUES (1, 0); INSERT INTO pgbench_tellers SELECT generate_series(1, 10), 1, 0;
            INSERT INTO pgbench_accounts SELECT generate_series(1, \(Int(100_000 * min(context.scale, 1)))), 1, 0, '';
            ALTER TABLE pgbench_history REPLICA IDENTITY FULL
            """)
        _ = try source.query("CREATE DATABASE subscriber TEMPLATE postgres")
        subscriber = try PostgresConnection(
            host: "127.0.0.1", port: postgres.port, user: "admin", database: "subscriber")
    }

    func figures() throws -> [BenchFigure] {
        defer {
            server.stop()
            postgres.stop()
        }
        try subscribe()
        let count = max(Int(50_000 * min(context.scale, 1)), 100)
        context.progress("mirrors, \(count) transactions")
        let (small, large) = (try catchUp(count / 10), try catchUp(count))
        let (lagMS, rate) = try lag()
        for sql in ["SELECT sum(abalance) FROM pgbench_accounts", "SELECT count(*) FROM pgbench_history"] {
            guard try mirror.firstInteger(sql) == source.firstInteger(sql) else {
                throw LeibrixError(.internal, "the mirror differs from its source: \(sql)")
            }
        }
        return [
            BenchFigure(
                "mirror of pgbench, catching up", unit: "tps", ours: Double(count) / large.seconds,
                peer: Double(count) / large.peerSeconds, peerName: "PostgreSQL 15 subscriber", atLeast: 1),
            BenchFigure("mirror, p99 lag", unit: "ms", ours: lagMS, atMost: 100),
            BenchFigure("mirror, load during that", unit: "tps", ours: rate, atLeast: 950),
            BenchFigure(
                "mirror, peak memory", unit: "MB", ours: large.peakMB, peer: small.peakMB,
                peerName: "a tenth of the backlog", atMost: 1.25),
        ]
    }

    private func subscribe() throws {
        // Without the second setting, an enabled subscription may wait five seconds for its worker.
        for sql in [
            "CREATE PUBLICATION p FOR ALL TABLES", "ALTER SYSTEM SET wal_retrieve_retry_interval = '10ms'",
            "SELECT pg_reload_conf(), pg_create_logical_replication_slot('s', 'pgoutput')",
        ] { _ = try source.query(sql) }
        _ = try subscriber.query(
            """
            CREATE SUBSCRIPTION s CONNECTION 'host=127.0.0.1 port=\(postgres.port) user=admin dbname=postgres'
            PUBLICATION p WITH (copy_data = false, enabled = false, create_slot = false)
            """)
        _ = try mirror.query(
            """
            CREATE CATALOG c WITH (
                type = 'postgres', host = '127.0.0.1', port = \(postgres.port), user = 'admin', database = 'postgres')
            """)
        for table in ["accounts", "branches", "tellers", "history"] {
            _ = try mirror.query("CREATE MIRROR pgbench_\(table) FROM c.pgbench_\(table)")
        }
    }

    private func catchUp(_ count: Int) throws -> (seconds: Double, peerSeconds: Double, peakMB: Double) {
        _ = try mirror.query("ALTER MIRROR pgbench_accounts PAUSE")
        // A new process, so that its peak memory is this backlog's.
        mirror.close()
        server.stop()
        try server.relaunch()
        mirror = try server.connect()
        _ = try pgbench.run(["-n", "-M", "prepared", "-t", "\(count)"])
        try writeMarker()
        func seconds(_ reader: PostgresConnection, _ resume: String) throws -> Double {
            try Timing.seconds {
                _ = try reader.query(resume)
                try waitForMarker(reader, pauseMS: 10)
            }.seconds
        }
        let peer = try seconds(subscriber, "ALTER SUBSCRIPTION s ENABLE")
        _ = try subscriber.query("ALTER SUBSCRIPTION s DISABLE")
        let own = try seconds(mirror, "ALTER MIRROR pgbench_accounts RESUME")
        return (own, peer, Double(server.child.peakResidentBytes) / 1e6)
    }

    /// From a marker's commit at the source until a query sees it, beside 1,000 transactions a second.
    private func lag() throws -> (p99MS: Double, rate: Double) {
        let (history, duration) = ("SELECT count(*) FROM pgbench_history", context.scale < 0.1 ? 1 : 15)
        let before = try source.firstInteger(history)
        let load = DispatchGroup()
        DispatchQueue.global().async(group: load) { [pgbench] in
            // A failure shows in the rate, which is counted at the source.
            _ = try? pgbench.rate(["-M", "prepared", "-R", "1000"], clients: 1, seconds: duration)
        }
        var lags: [Double] = []
        var isLoaded = true
        while isLoaded {
            isLoaded = load.wait(timeout: .now() + .milliseconds(10)) == .timedOut
            try writeMarker()
            lags.append(try waitForMarker(mirror, pauseMS: 1) * 1_000)
        }
        return (Timing.quantile(lags, 0.99), Double(try source.firstInteger(history) - before) / Double(duration))
    }

    private func writeMarker() throws {
        marker -= 1
        _ = try source.query("INSERT INTO pgbench_accounts VALUES (\(marker), 1, 0)")
    }

    @discardableResult
    private func waitForMarker(_ reader: PostgresConnection, pauseMS: UInt32) throws -> Double {
        try ConnectorsBench.wait(for: "the marker row", pauseMS: pauseMS) {
            try reader.firstInteger("SELECT bid FROM pgbench_accounts WHERE aid = \(marker)") == 1
        }
    }
}
