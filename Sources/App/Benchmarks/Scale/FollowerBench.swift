internal import Base
internal import Foundation
internal import Platform
internal import PostgresClient
internal import Synchronization

/// How far a follower is behind a primary under pgbench's TPC-B, with the archive in a folder.
enum FollowerBench {
    private static let markPeriodMicros: UInt32 = 50_000
    private static let lagMaxMS: Double = 3_000

    private final class Marks: Sendable {
        let committed: Mutex<[Sighting]> = Mutex([])
        let rate: Mutex<Result<Double, any Error>?> = Mutex(nil)
    }

    static func figures(_ context: BenchContext) throws -> [BenchFigure] {
        context.progress("a follower under pgbench")
        let folders = try ["primary", "follower", "archive"].map(context.temporaryFolder)
        defer { for folder in folders { try? FileManager.default.removeItem(atPath: folder) } }
        let archive = "file://" + folders[2]
        let primary = try BenchServer(context, folder: folders[0], arguments: ["--archive-url", archive])
        defer { primary.stop() }
        let driver = Pgbench(port: primary.port, database: "leibrix", folder: folders[0])
        _ = try driver.run(["-i", "-q", "-s", context.isSmall ? "1" : "10"])
        _ = try primary.connect().query("CREATE TABLE marks (n bigint PRIMARY KEY); INSERT INTO marks VALUES (1)")

        let follower = try BenchServer(context, folder: folders[1], arguments: ["--follow", archive])
        defer { follower.stop() }
        let (reader, newest) = (try follower.connect(), "SELECT max(n) FROM marks")
        try ConnectorsBench.wait(for: "the follower's tables") { (try? reader.firstInteger(newest)) == 1 }

        let marks = Marks()
        let marker = try Companion(primary.connect()) { wire, count in
            _ = try wire.query("INSERT INTO marks VALUES (\(count + 2))")
            let mark = Sighting(number: count + 2, nanos: Clock.system.monotonicNanos())
            marks.committed.withLock { $0.append(mark) }
            usleep(markPeriodMicros)
        }
        let seconds = context.isSmall ? 2 : 30 * context.rounds
        Thread.detachNewThread {
            let rate = Result { try driver.rate(["-M", "prepared"], clients: 4, seconds: seconds) }
            marks.rate.withLock { $0 = rate }
        }
        var watch = TileWatch(newest, reader)
        let watched = Result { try watch.watch { marks.rate.withLock { $0 == nil } } }
        _ = try marker.stop()
        try watched.get()
        let committed = marks.committed.withLock { $0 }
        try watch.watch(until: committed.last?.number ?? 1)
        try requireEqualBalances(primary.connect(), reader)
        return [
            BenchFigure(
                "follower: lag, p99", unit: "ms", ours: try watch.p99Milliseconds(of: committed), atMost: lagMaxMS),
            BenchFigure(
                "follower: the primary meanwhile", unit: "tps", ours: try marks.rate.withLock { $0 }?.get() ?? 0),
        ]
    }

    private static func requireEqualBalances(_ primary: PostgresConnection, _ follower: PostgresConnection) throws {
        let sql = "SELECT sum(abalance * (aid % 1000)::bigint)::bigint FROM pgbench_accounts"
        let wanted = try primary.firstInteger(sql)
        try ConnectorsBench.wait(for: "the follower's balances to equal the primary's", pauseMS: 200) {
            try follower.firstInteger(sql) == wanted
        }
    }
}
