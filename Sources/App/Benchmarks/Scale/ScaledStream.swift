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
    let isDivided: Bool = true
    private let folder: String
    private let broker: LocalBroker
    private let count: Int

    init(_ context: BenchContext) throws {
        folder = try context.temporaryFolder("scale-stream")
        broker = try LocalBroker(folder: folder)
        // The test broker sends a whole topic in one response, which must stay below librdkafka's 100 MB.
        count = max(Int(1_500_000 * min(context.scale, 1)), 15_000)
        try writeRecords()
    }

    func stop() {
        broker.stop()
        try? FileManager.default.removeItem(atPath: folder)
    }

    /// Ten minutes of events, and then one of each user that closes all their windows.
    private func writeRecords() throws {
        var text = ""
        for number in 0..<count + Self.users {
            let (user, time) = (number % Self.users, number < count ? number * (Self.hourMS / 6) / count : Self.hourMS)
            text += "\(user)|{\"k\":\(user),\"price\":\(number % 997).5,\"ts\":\(time)}\n"
        }
        try text.write(toFile: folder + "/records", atomically: false, encoding: .utf8)
    }

    private func topic(_ isCluster: Bool) -> String { isCluster ? "sharded" : "whole" }

    /// The records are a backlog: the test broker answers an empty fetch at once, so a consumer that waits spins.
    func prepare(_ wire: PostgresConnection, isCluster: Bool) throws {
        let arguments = ["-c", Self.createTopic, broker.address, topic(isCluster), "\(Self.partitions)"]
        _ = try ChildProcess.output(LocalBroker.python, arguments, folder: folder)
        var producer = ["-q", "-P", "-b", broker.address, "-t", topic(isCluster), "-K", "|", "-l", folder + "/records"]
        producer += ["-X", "partitioner=murmur2_random", "-X", "queue.buffering.max.messages=\(2 * count)"]
        _ = try ChildProcess.output(KafkaBench.kcat, producer, folder: folder)
        _ = try wire.query(
            """
            CREATE SOURCE clicks (k bigint, price double, ts bigint, WATERMARK FOR ts AS ts - INTERVAL '15 minutes')
            FROM KAFKA (brokers = '\(broker.address)', topic = '\(topic(isCluster))', paused = true) FORMAT JSON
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
        _ = try wire.query("ALTER SOURCE clicks RESUME")
        try ConnectorsBench.wait(for: "every record in the view", pauseMS: 50) {
            try wire.firstInteger("SELECT sum(n)::bigint FROM minutes") == count
        }
    }
}
