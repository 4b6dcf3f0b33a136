// A dashboard's p99 alone, and beside three tenants that saturate the machine with scans, refreshes and memory
// overruns. The peer runs the same in one PostgreSQL. Quiet and busy rounds alternate, so drift affects both alike.
internal import Base
internal import DuckDBKit
internal import Foundation
internal import Platform
internal import PostgresClient

enum TenantsBench {
    private typealias Connect = (_ tenant: String) throws -> PostgresConnection

    private struct Latencies {
        var alone: [Double] = []
        var beside: [Double] = []
        var failures = 0
        var neighbourStatements = 0
    }

    /// One session that repeats its work until it is stopped. Only its own thread uses the connection.
    final class Neighbour: @unchecked Sendable {
        private let connection: PostgresConnection
        private let work: (PostgresConnection) throws -> Void
        private let state = Lock((isStopped: false, rounds: 0, failure: String?.none))
        private let ended = Doorbell()

        init(_ connection: PostgresConnection, _ work: @escaping (PostgresConnection) throws -> Void) {
            (self.connection, self.work) = (connection, work)
            Thread.detachNewThread { [self] in
                defer { ended.ring() }
                do {
                    repeat {
                        try self.work(self.connection)
                        state.withLock { $0.rounds += 1 }
                    } while !state.withLock({ $0.isStopped })
                } catch { state.withLock { $0.failure = "\(error)" } }
            }
        }

        func stop() { state.withLock { $0.isStopped = true } }

        /// Throws if it failed: an idle neighbour would flatter the result.
        func finishedRounds() throws -> Int {
            ended.wait()
            let (_, rounds, failure) = state.withLock { $0 }
            if let failure { throw LeibrixError(.internal, "a neighbour failed", detail: failure) }
            return rounds
        }
    }

    private static let tenants = [
        ("dashboard", "cpu = 1, cpu_reserved = 1"), ("scanner", "memory = '1GB'"), ("refresher", "memory = '1GB'"),
        ("greedy", "memory = '64MB'"),
    ]

    static func run(_ context: BenchContext) throws -> BenchReport {
        let (rows, queries) = (Int(context.scale * 1_000_000), context.scale < 0.1 ? 10 : 500)
        let events = "SELECT i AS id, i % 20 AS region, i * 31 % 9973 AS amount FROM generate_series(1, \(rows)) t(i)"
        let (ours, enforcement) = try leibrix(context, events, queries)
        var report = BenchReport(
            name: "tenants",
            settings: context.settings + [("queries a round", "\(queries)"), ("enforcement", enforcement)])
        func figure(_ name: String, _ times: Latencies, _ quantile: Double, atMost: Double? = nil) -> BenchFigure {
            BenchFigure(
                name, unit: "ms", ours: Timing.quantile(times.beside, quantile),
                peer: Timing.quantile(times.alone, quantile), peerName: "alone", atMost: atMost)
        }
        report.figures = [
            figure("p99 beside three tenants", ours, 0.99, atMost: 1.3), figure("p50 beside three tenants", ours, 0.5),
            BenchFigure("failed dashboard queries", unit: "", ours: Double(ours.failures), atMost: 0),
            BenchFigure("statements of the neighbours", unit: "", ours: Double(ours.neighbourStatements)),
        ]
        guard LocalPostgres.isInstalled else { return report }
        let peer = try postgres(context, events, queries / 5)
        report.figures += [figure("PostgreSQL's p99", peer, 0.99), figure("PostgreSQL's p50", peer, 0.5)]
        return report
    }

    private static func leibrix(_ context: BenchContext, _ events: String, _ queries: Int) throws -> (Latencies, String)
    {
        let folder = try context.temporaryFolder("tenants")
        defer { try? FileManager.default.removeItem(atPath: folder) }
        let server = try BenchServer(context, folder: folder)
        defer { server.stop() }
        let (admin, writer) = (try server.connect(), try Database(DatabaseConfiguration(threads: 1)).connect())
        let connect: Connect = {
            try PostgresConnection(host: "127.0.0.1", port: server.port, user: $0, database: "leibrix", password: "p")
        }
        for (tenant, quotas) in tenants {
            let lake = "\(folder)/\(tenant)"
            try Files.createDirectory(lake + "/events")
            try writer.execute("COPY (\(events)) TO \(sqlString(lake + "/events/0.parquet"))")
            _ = try admin.query("CREATE TENANT \(tenant) WITH (\(quotas), folders = [\(sqlString(lake))])")
            _ = try admin.query("CREATE USER \(tenant) PASSWORD 'p' SUPERUSER TENANT \(tenant)")
            _ = try server.load(folder: lake, tables: ["events"], try connect(tenant))
        }
        var version = 0
        let latencies = try measure(context, queries, connect) { connection in
            // Under a new name the whole file is loaded again.
            let files = "\(folder)/refresher/events"
            try Files.move("\(files)/\(version).parquet", to: "\(files)/\(version + 1).parquet")
            version += 1
            _ = try connection.query("REFRESH DATASET events")
        }
        let enforcement = try admin.query("SELECT enforcement FROM leibrix.tenants WHERE name = 'dashboard'")
        return (latencies, enforcement[0].text(0, 0) ?? "")
    }

    private static func postgres(_ context: BenchContext, _ events: String, _ queries: Int) throws -> Latencies {
        let server = try LocalPostgres(context)
        defer { server.stop() }
        let connect: Connect = { tenant in
            let connection = try server.connect()
            _ = try connection.query("SET search_path = \(tenant)")
            return connection
        }
        for (tenant, _) in tenants {
            _ = try connect(tenant).query("CREATE SCHEMA \(tenant); CREATE MATERIALIZED VIEW events AS \(events)")
        }
        _ = try server.connect().query("VACUUM ANALYZE")
        return try measure(context, queries, connect) { _ = try $0.query("REFRESH MATERIALIZED VIEW events") }
    }

    private static func measure(
        _ context: BenchContext, _ queries: Int, _ connect: Connect,
        refresh: @escaping (PostgresConnection) throws -> Void
    ) throws -> Latencies {
        let dashboard = try connect("dashboard")
        var (result, failures, serial) = (Latencies(), 0, 0)
        func round() -> [Double] {
            (0..<queries).map { _ in
                // A new filter each time: no cache or rollup answers it.
                serial += 1
                let sql = "SELECT region, count(*), sum(amount) FROM events WHERE id <> \(serial) GROUP BY region"
                let (seconds, rows) = Timing.seconds { try? dashboard.query(sql)[0].rows.count }
                if rows != 20 { failures += 1 }
                return seconds * 1_000
            }
        }
        _ = round()
        for _ in 0..<context.rounds {
            result.alone += round()
            var neighbours = [Neighbour(try connect("refresher"), refresh), Neighbour(try connect("greedy"), overrun)]
            for _ in 0..<context.threads { neighbours.append(Neighbour(try connect("scanner"), scan)) }
            result.beside += round()
            for neighbour in neighbours { neighbour.stop() }
            for neighbour in neighbours { result.neighbourStatements += try neighbour.finishedRounds() }
        }
        result.failures = failures
        return result
    }

    private static func scan(_ connection: PostgresConnection) throws {
        _ = try connection.query("SELECT max(md5(id::text)) FROM events WHERE random() < 2")
    }

    /// Builds a text of 200 MB.
    private static func overrun(_ connection: PostgresConnection) throws {
        let sql = "SELECT length(string_agg(repeat('x', 1000) || i, '')) FROM generate_series(1, 200000) t(i)"
        do { _ = try connection.query(sql) } catch { if error.server?.sqlState != "53200" { throw error } }
    }
}
