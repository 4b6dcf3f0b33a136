import Base
import Catalog
import Columnar
import DuckDBKit
import Glibc
import Platform
import Testing

@testable import DatasetEngine

/// Sources read by processes of their own: what ends one harms nothing but its load.
@Suite(.enabled(if: PostgresServer.isInstalled && Files.exists(leibrixProgram), "needs PostgreSQL 15 and the leibrix program"))
struct LoaderTests {
    /// A view that takes forever while `config.slow` is set.
    private static let view = """
        CREATE TABLE t AS SELECT i AS id FROM generate_series(1, 1000) i; CREATE TABLE config AS SELECT false AS slow;
        CREATE VIEW v AS SELECT id FROM t WHERE (SELECT CASE WHEN slow THEN pg_sleep(3600) IS NULL ELSE true END FROM config)
        """

    private func served() async throws -> (PostgresServer, Bench) {
        let server = try PostgresServer()
        try server.psql(Self.view)
        let bench = try await Bench(Folder(), loader: leibrixProgram)
        try await bench.createCatalog("postgres", [SpecOption("uri", .string("postgresql://admin@127.0.0.1:\(server.port)/postgres"))])
        try await bench.create("v", from: ["v"])
        #expect(try bench.count("v") == 1_000)
        try server.psql("UPDATE config SET slow = true; INSERT INTO t VALUES (0)")
        return (server, bench)
    }

    /// The process that reads for the dataset, once it does.
    private func loader(_ bench: Bench) throws -> Int32 {
        for _ in 0..<6_000 {
            let found = bench.engine.state.withLock { $0.datasets[TenantName("default", "v")]?.running?.processID }
            if let found { return found }
            usleep(10_000)
        }
        throw LeibrixError(.internal, "no loader runs")
    }

    @Test func aLoaderThatDiesFailsItsLoadAlone() async throws {
        let (server, bench) = try await served()
        async let refreshed = failure { try await bench.refresh("v") }
        kill(try loader(bench), SIGKILL)
        let error = await refreshed
        #expect(error?.code == .sourceUnavailable && error?.message.contains("signal 9") == true, "\(String(describing: error))")
        #expect(try bench.count("v") == 1_000)
        #expect(try bench.epochs("v", .failed).first?.reason?.contains("signal 9") == true)
        try server.psql("UPDATE config SET slow = false")
        try await bench.refresh("v")
        #expect(try bench.count("v") == 1_001)
        #expect(try bench.epochs("v", .failed).isEmpty)
    }

    /// One that ends while nobody uses it is replaced without a word.
    @Test func anIdleLoaderMayDie() async throws {
        let (server, bench) = try await served()
        try server.psql("UPDATE config SET slow = false")
        for process in bench.engine.loader.idleProcesses { kill(process, SIGKILL) }
        try await bench.refresh("v")
        #expect(try bench.count("v") == 1_001)
    }

    @Test func aLoaderInConstantUseIsReplaced() async throws {
        let (server, bench) = try await served()
        var requests: [Int32?: Int] = [:]
        for _ in 0...DatasetLimits.loaderRequestsMax {
            requests[try bench.engine.loader.use("default") { $0.processID }, default: 0] += 1
        }
        #expect(requests.count > 1 && requests.count < 10)
        try server.psql("UPDATE config SET slow = false")
        try await bench.refresh("v")
        #expect(try bench.count("v") == 1_001)
    }

    /// Nobody waits for a source that does not answer.
    @Test func aDroppedDatasetEndsItsLoader() async throws {
        let (server, bench) = try await served()
        async let refreshed = failure { try await bench.refresh("v") }
        let process = try loader(bench)
        try await bench.engine.dropDataset(tenant: "default", name: "v")
        #expect(await refreshed?.code == .undefinedDataset)
        #expect(kill(process, 0) != 0)
        withExtendedLifetime(server) {}
    }
}

let leibrixProgram = packageRoot + "/.build/debug/leibrix"
