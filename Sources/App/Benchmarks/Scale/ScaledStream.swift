internal import Base
internal import Foundation
internal import PostgresClient

/// JSON records from six partitions into windows for each key: whole on a server, and as six tasks on a cluster.
final class ScaledStream: ScaledWork {
    private static let partitions: Int = 6
    private static let users: Int = 1_000
    private static let hourMS: Int = 3_600_000
    private static let createTopic: String = """
        import sys
        from confluent_kafka.admin import AdminClient, NewTopic
        admin = AdminClient({"bootstrap.servers": sys.argv[1]})
        admin.create_topics([NewTopic(sys.argv[2], int(sys.argv[3]), 1)])[sys.argv[2]].result()
        """

    let name: String = "keyed stream"
    private let folder: String
    private let broker: LocalBroker
    private let count: Int

    init(_ context: BenchContext) throws {
        folder = try context.temporaryFolder("scale-stream")
        broker = try LocalBroker(folder: folder)
        // The test broker sends a whole topic in one response, which must stay below librdkafka's 100 MB.
        count = max(Int(1_500_000 * min(context.scale, 1)), 15_000)
        try write("events", count: count) { $0 * (Self.hourMS / 6) / count }
        try write("later", count: Self.users) { _ in 3 * Self.hourMS }
    }

    func stop() {
        broker.stop()
        try? FileManager.default.removeItem(atPath: folder)
    }

    private func write(_ file: String, count: Int, time: (Int) -> Int) throws {
        var text = ""
        for number in 0..<count {
            let user = number % Self.users
            text += "\(user)|{\"k\":\(user),\"price\":\(number % 997).5,\"ts\":\(time(number))}\n"
        }
        try text.write(toFile: "\(folder)/\(file)", atomically: false, encoding: .utf8)
    }

    private func topic(_ isCluster: Bool) -> String { isCluster ? "sharded" : "whole" }

    /// The watermark stays behind all events until the later ones come, so no order of partitions makes one late.
    func prepare(_ wire: PostgresConnection, isCluster: Bool) throws {
        let arguments = ["-c", Self.createTopic, broker.address, topic(isCluster), "\(Self.partitions)"]
        _ = try ChildProcess.output(LocalBroker.python, arguments, folder: folder)
        _ = try wire.query(
            """
            CREATE SOURCE clicks (k bigint, price double, ts bigint, WATERMARK FOR ts AS ts - INTERVAL '1 hour')
            FROM KAFKA (brokers = '\(broker.address)', topic = '\(topic(isCluster))') FORMAT JSON
            \(isCluster ? "WITH (shards = \(Self.partitions), shard_by = 'k')" : "")
            """)
        _ = try wire.query(
            """
            CREATE MATERIALIZED VIEW minutes AS SELECT k, count(*) AS n, sum(price) FROM clicks
            GROUP BY k, tumble(ts, INTERVAL '1 minute')
            """)
        guard isCluster else { return }
        try BenchCluster.waitUntilSettled(wire)
        try ConnectorsBench.wait(for: "the tasks' standbys", pauseMS: 200) {
            let placed = "SELECT worker FROM leibrix.stream_tasks WHERE standby IS NOT NULL"
            let even = "SELECT 1 FROM (\(placed)) p GROUP BY worker HAVING count(*) = 2"
            return try wire.firstInteger("SELECT count(*) FROM (\(even)) e") == BenchCluster.workerCount
        }
    }

    func perform(_ wire: PostgresConnection, isCluster: Bool) throws {
        let checks = [
            ("events", "SELECT rows FROM leibrix.sources WHERE source = 'clicks'"),
            ("later", "SELECT sum(n)::bigint FROM minutes"),
        ]
        for (file, progress) in checks {
            var arguments = ["-q", "-P", "-b", broker.address, "-t", topic(isCluster), "-K", "|"]
            arguments += ["-X", "partitioner=murmur2_random", "-X", "queue.buffering.max.messages=\(count)"]
            _ = try ChildProcess.output(KafkaBench.kcat, arguments + ["-l", "\(folder)/\(file)"], folder: folder)
            try ConnectorsBench.wait(for: "\(count) from \(progress)", pauseMS: 250) {
                try wire.firstInteger(progress) == count
            }
        }
    }
}
