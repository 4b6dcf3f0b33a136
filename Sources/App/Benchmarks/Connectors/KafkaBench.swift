// A backlog of JSON records into a windowed view, beside kcat reading the same topic without decoding or printing it.
//
// noida-db ignores a consumer's fetch size and sends the whole topic in one response. So the topic has to stay below
// librdkafka's 100 MB per response, and no consumer's memory is flat with this broker: that row has no bound.
internal import Base
internal import Foundation
internal import PostgresClient

struct KafkaBench {
    static let kcat = "/usr/bin/kcat"
    private static let windowMS = 1_000

    private let context: BenchContext
    private let folder: String
    private let broker: LocalBroker
    private var address: String { broker.address }

    init(_ context: BenchContext, folder: String) throws {
        guard FileManager.default.fileExists(atPath: Self.kcat) else {
            throw LeibrixError(.configuration, "kcat is not installed", hint: "Run scripts/setup --tests.")
        }
        (self.context, self.folder, broker) = (context, folder, try LocalBroker(folder: folder))
    }

    func figures() throws -> [BenchFigure] {
        defer { broker.stop() }
        let count = max(Int(1_500_000 * min(context.scale, 1)), 15_000)
        context.progress("Kafka, \(count) records")
        for size in [count / 10, count] { try produce(size) }
        let unthrottled = ["-X", "queued.min.messages=10000000", "-X", "queued.max.messages.kbytes=1000000"]
        let raw = try Timing.best(of: context.rounds) {
            try kcat(count, unthrottled + ["-C", "-c", "\(count)", "-f", ""])
        }
        let small = try consume(count / 10)
        let runs = try (0..<max(context.rounds, 1)).map { _ in try consume(count) }
        let best = runs.sorted { $0.seconds < $1.seconds }[0]
        return [
            BenchFigure(
                "Kafka JSON into a windowed view", unit: "records/s", ours: Double(count) / best.seconds,
                peer: Double(count) / raw, peerName: "kcat", atLeast: 0.5),
            BenchFigure("Kafka, CPU per record", unit: "us", ours: best.processorSeconds * 1e6 / Double(count)),
            BenchFigure(
                "Kafka, peak memory (this broker sends all in one fetch)", unit: "MB", ours: best.peakMB,
                peer: small.peakMB, peerName: "a tenth of the backlog"),
        ]
    }

    private func kcat(_ count: Int, _ arguments: [String]) throws {
        _ = try ChildProcess.output(Self.kcat, ["-q", "-b", address, "-t", "t\(count)"] + arguments, folder: folder)
    }

    /// The last record closes the windows of all others.
    private func produce(_ count: Int) throws {
        var text = ""
        for n in 1...count {
            text += "{\"k\":\(n % 10),\"price\":\(n % 997).5,\"ts\":\(n < count ? n : n + 2 * Self.windowMS)}\n"
        }
        try text.write(toFile: folder + "/records", atomically: false, encoding: .utf8)
        try kcat(count, ["-P", "-X", "queue.buffering.max.messages=\(count)", "-l", folder + "/records"])
    }

    /// In a new server, so that its peak memory is this run's.
    private func consume(_ count: Int) throws -> (seconds: Double, processorSeconds: Double, peakMB: Double) {
        let server = try BenchServer(context, folder: folder)
        defer {
            server.child.stop(signal: SIGKILL)
            try? FileManager.default.removeItem(atPath: folder + "/data")
        }
        let connection = try server.connect()
        _ = try connection.query(
            """
            CREATE SOURCE s (k int, price double, ts bigint, WATERMARK FOR ts)
            FROM KAFKA (brokers = '\(address)', topic = 't\(count)', paused = true)
            """)
        _ = try connection.query(
            """
            CREATE MATERIALIZED VIEW v AS SELECT k, count(*) AS n, sum(price) FROM s
            GROUP BY k, tumble(ts, INTERVAL '\(Self.windowMS) milliseconds')
            """)
        let before = server.child.processorSeconds
        let seconds = try Timing.seconds {
            _ = try connection.query("ALTER SOURCE s RESUME")
            try ConnectorsBench.wait(for: "every record in the view", pauseMS: 40) {
                try connection.firstInteger("SELECT sum(n)::bigint FROM v") == count - 1
            }
        }.seconds
        return (seconds, server.child.processorSeconds - before, Double(server.child.peakResidentBytes) / 1e6)
    }
}
