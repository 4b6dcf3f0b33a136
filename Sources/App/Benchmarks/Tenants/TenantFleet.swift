// A server with many tenants. Each has its own dataset of the same Parquet folder, which it polls every minute.
internal import Base
internal import DuckDBKit
internal import Foundation
internal import Platform
internal import PostgresClient
internal import SampleDashboards

/// Several threads may connect at once. Only the benchmark's own thread restarts or stops the server.
final class TenantFleet: @unchecked Sendable {
    /// Of the server with all its descendants.
    struct Cost {
        var megabytes: Double
        var threads: Int
        var cpuSeconds: Double
    }

    private static let suspensionSecondsMax: Int = 120

    let count: Int
    let server: BenchServer
    private let folder: String
    private let sample: EventSample

    /// Returns when every tenant has loaded. `options` are added to those of CREATE TENANT. The tenants from
    /// `unvisited.first` on get `unvisited.sample` instead.
    init(
        _ context: BenchContext, _ sample: EventSample, count: Int, options: [String] = [],
        unvisited: (first: Int, sample: EventSample)? = nil
    ) throws {
        (self.count, self.sample) = (count, sample)
        folder = try context.temporaryFolder("tenants")
        server = try BenchServer(context, folder: folder)
        context.progress("loading \(count) tenants of \(sample.rows) events")
        let failure = Lock<(any Error)?>(nil)
        // Some start their processes while others wait for the disk.
        let (pool, group) = (BlockingPool(name: "bench-tenants", threads: 2 * context.threads), DispatchGroup())
        for tenant in 0..<count {
            let own: EventSample? = tenant >= unvisited?.first ?? count ? unvisited?.sample : nil
            group.enter()
            pool.start { [self] in
                defer { group.leave() }
                guard failure.withLock({ $0 == nil }) else { return }
                do { try add(tenant, options: ["cpu = 1"] + options, own) } catch { failure.withLock { $0 = error } }
                if tenant % 100 == 99 { context.progress("\(tenant + 1) tenants") }
            }
        }
        group.wait()
        guard let error = failure.withLock({ $0 }) else { return }
        stop()
        throw error
    }

    func stop() {
        server.stop()
        try? FileManager.default.removeItem(atPath: folder)
    }

    func add(_ tenant: Int, options: [String], _ other: EventSample? = nil) throws {
        let sample: EventSample = other ?? sample
        let all: [String] = options + ["memory = '512MB'", "folders = [\(sqlString(sample.folder))]"]
        let admin: PostgresConnection = try server.connect()
        defer { admin.close() }
        _ = try admin.query("CREATE TENANT t\(tenant) WITH (\(all.joined(separator: ", ")))")
        _ = try admin.query("CREATE USER t\(tenant) PASSWORD 'p' SUPERUSER TENANT t\(tenant)")
        let own: PostgresConnection = try connect(tenant)
        defer { own.close() }
        for statement in sample.statements(events: "refresh = '60s'", items: nil) { _ = try own.query(statement) }
    }

    func connect(_ tenant: Int) throws -> PostgresConnection {
        try PostgresConnection(
            host: "127.0.0.1", port: server.port, user: "t\(tenant)", database: "leibrix", password: "p")
    }

    /// The first value of an administrator's query.
    func value(_ sql: String) throws -> String {
        let admin: PostgresConnection = try server.connect()
        defer { admin.close() }
        return try admin.query(sql)[0].text(0, 0) ?? ""
    }

    func waitUntilSuspended() throws {
        for _ in 0..<Self.suspensionSecondsMax {
            if try value("SELECT count(*) FROM leibrix.tenants WHERE state = 'suspended'") == "\(count)" { return }
            sleep(1)
        }
        throw LeibrixError(
            .internal, "not all tenants were suspended",
            detail: try value("SELECT string_agg(name || ': ' || kept_awake_by, '; ') FROM leibrix.tenants"))
    }

    var cost: Cost {
        let bytes: Int = server.child.sumWithChildren(of: "RssAnon:") * 1_024
        return Cost(
            megabytes: Double(bytes) / 1e6, threads: server.child.sumWithChildren(of: "Threads:"),
            cpuSeconds: server.child.processorSecondsWithChildren)
    }

    /// Memory and threads after `body`, and the CPU time during it.
    func cost(during body: () throws -> Void) rethrows -> Cost {
        let before: Double = server.child.processorSecondsWithChildren
        try body()
        var after: Cost = cost
        after.cpuSeconds -= before
        return after
    }
}
