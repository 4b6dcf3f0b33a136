// Whether work spreads over workers. One machine cannot show a speed-up, so the same work runs on one server and on
// three workers, and the processor time of each process is compared.
internal import Base
internal import Foundation
internal import PostgresClient

/// Work that is set up through a connection, and then measured.
protocol ScaledWork {
    var name: String { get }
    /// Whether one connection's work is meant to be divided among the workers.
    var isDivided: Bool { get }
    func prepare(_ wire: PostgresConnection, isCluster: Bool) throws
    /// Throws if an answer is wrong.
    func perform(_ wire: PostgresConnection, isCluster: Bool) throws
}

enum ScaleBench {
    private static let workerShareMax: Double = 0.45
    private static let overheadMax: Double = 1.5

    static func run(_ context: BenchContext) throws -> BenchReport {
        let settings = [("workers", "\(BenchCluster.workerCount)"), ("broker", "noida-db")]
        var report = BenchReport(name: "scale", settings: context.settings + settings)
        try LocalBroker.requireInstalled()
        try Pgbench.requireInstalled()

        let replicated = try ScaledDashboard(context)
        let pageSeconds = try onServer(replicated, context)
        for work in [replicated, replicated.spreadByDate] {
            report.figures += try onCluster(work, beside: pageSeconds, context)
        }
        let stream = try ScaledStream(context)
        defer { stream.stop() }
        report.figures += try onCluster(stream, beside: onServer(stream, context), context)
        report.figures += try FollowerBench.figures(context)
        return report
    }

    private static func seconds(of processes: [ChildProcess], during body: () throws -> Void) rethrows -> [Double] {
        let before = processes.map(\.processorSecondsWithChildren)
        try body()
        return zip(processes, before).map { $0.processorSecondsWithChildren - $1 }
    }

    private static func onServer(_ work: some ScaledWork, _ context: BenchContext) throws -> Double {
        context.progress("\(work.name): one server")
        return try context.serving([]) { server, wire in
            try work.prepare(wire, isCluster: false)
            return try seconds(of: [server.child]) { try work.perform(wire, isCluster: false) }[0]
        }
    }

    private static func onCluster(_ work: some ScaledWork, beside server: Double, _ context: BenchContext) throws
        -> [BenchFigure]
    {
        context.progress("\(work.name): \(BenchCluster.workerCount) workers")
        let folder = try context.temporaryFolder("scale")
        defer { try? FileManager.default.removeItem(atPath: folder) }
        let cluster = try BenchCluster(context, folder: folder)
        defer { cluster.stop() }
        let wire = try cluster.connect()
        try work.prepare(wire, isCluster: true)
        let times = try seconds(of: cluster.workers + cluster.coordinators) { try work.perform(wire, isCluster: true) }
        let workers = times.prefix(cluster.workers.count)
        let total = workers.reduce(0, +)
        return [
            BenchFigure(
                "\(work.name): the busiest worker's share", unit: "", ours: (workers.max() ?? 0) / total,
                atMost: work.isDivided ? workerShareMax : nil),
            BenchFigure(
                "\(work.name): all workers", unit: "s", ours: total, peer: server, peerName: "one server",
                atMost: overheadMax),
            BenchFigure(
                "\(work.name): with the gateway, the master and etcd", unit: "s", ours: times.reduce(0, +),
                peer: server, peerName: "one server"),
        ]
    }
}
