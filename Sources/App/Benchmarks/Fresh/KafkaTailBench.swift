// From Kafka's acknowledgement to a tile over a history in Iceberg with a live tail, at 1,000 events a second. The lake
// commits and the dataset refreshes meanwhile. In the end the relation must have each event once.
internal import Base
internal import Foundation
internal import PostgresClient

enum KafkaTailBench {
    /// Arguments: the broker, the first id, the batches, their size, and the seconds between two. Prints each batch's last
    /// id with the time of its acknowledgement.
    private static let producer = """
        import json, sys, time
        from confluent_kafka import Producer
        from confluent_kafka.admin import AdminClient, NewTopic
        settings = {"bootstrap.servers": sys.argv[1], "log_level": 0}
        first, batches, size = map(int, sys.argv[2:5])
        if first == 1:
            admin = AdminClient(settings)
            admin.create_topics([NewTopic("clicks", 3, 1)])["clicks"].result()
        producer, start = Producer({**settings, "linger.ms": 0}), time.monotonic()
        for batch in range(batches):
            time.sleep(max(0, start + batch * float(sys.argv[5]) - time.monotonic()))
            for n in range(first + batch * size, first + (batch + 1) * size):
                event = {"id": n, "page": f"/page/{n % 50}", "ts": f"2026-06-{min(1 + n // 10000, 28):02} 12:00:00"}
                producer.produce("clicks", json.dumps(event), partition=batch % 3)
            assert producer.flush(30) == 0
            print(n, time.monotonic_ns())
        """

    static func figure(_ context: BenchContext) throws -> BenchFigure {
        let folder = try context.temporaryFolder("kafka-tail")
        defer { try? FileManager.default.removeItem(atPath: folder) }
        let broker = try LocalBroker(folder: folder)
        defer { broker.stop() }
        let (backlog, batches) = context.isSmall ? (1_000, 200) : (100_000, 1_500)
        func arguments(first: Int, batches: Int, size: Int, pause: Double) -> [String] {
            ["-c", producer, broker.address, "\(first)", "\(batches)", "\(size)", "\(pause)"]
        }
        let earlier = arguments(first: 1, batches: backlog / 500, size: 500, pause: 0)
        _ = try ChildProcess.output(LocalBroker.python, earlier, folder: folder)
        return try context.serving(statements(broker.address, lake: folder + "/lake")) { _, wire in
            var watch = TileWatch("SELECT max(id), count(*) FROM clicks WHERE page <> '/'", wire)
            try watch.watch(until: backlog)
            let (log, last) = (folder + "/acknowledged", backlog + batches * 10)
            let live = arguments(first: backlog + 1, batches: batches, size: 10, pause: 0.01)
            let child = try ChildProcess(LocalBroker.python, live, log: log)
            try watch.watch { child.process.isRunning }
            let acknowledged = try sightings(in: log)
            try watch.watch(until: last)
            try ConnectorsBench.wait(for: "each event once") {
                try wire.query("SELECT count(*), count(DISTINCT id) FROM clicks")[0].textRows == [
                    ["\(last)", "\(last)"]
                ]
            }
            return BenchFigure(
                "from Kafka's acknowledgement to a tile, p99", unit: "ms",
                ours: try watch.p99Milliseconds(of: acknowledged), atMost: 1_000)
        }
    }

    private static func sightings(in log: String) throws -> [Sighting] {
        let text = try String(contentsOfFile: log, encoding: .utf8)
        return try text.split(separator: "\n").map { line in
            let numbers = line.split(separator: " ").compactMap { Int($0) }
            guard numbers.count == 2 else {
                throw LeibrixError(.internal, "the Kafka producer failed", detail: String(text.suffix(400)))
            }
            return Sighting(number: numbers[0], nanos: UInt64(numbers[1]))
        }
    }

    /// The documented recipe, with shorter intervals so that the run has several refreshes.
    private static func statements(_ broker: String, lake: String) -> [String] {
        let columns = "(id bigint, page text, ts timestamp, _topic_offset bigint)"
        return [
            "CREATE SOURCE events \(columns) FROM KAFKA (brokers = '\(broker)', topic = 'clicks', wait_for_readers = 2)",
            "CREATE TABLE tail \(columns)", "CREATE SINK to_tail AS SELECT * FROM events INTO TABLE tail",
            "CREATE SINK to_lake AS SELECT * FROM events INTO ICEBERG (path = '\(lake)/web/clicks', commit_interval = '3s')",
            "CREATE CATALOG lake WITH (type = 'iceberg', uri = 'file://\(lake)', dialect = 'postgres')",
            """
            CREATE DATASET history FROM lake.web.clicks
            WITH (time_column = 'ts', granularity = 'day', refresh = '3s', fallback = false, tail = 'tail')
            """,
            "REFRESH DATASET history",
            """
            CREATE VIEW clicks AS SELECT id, page, ts FROM history UNION ALL SELECT id, page, ts FROM tail
            WHERE _topic_offset > (SELECT coalesce(max(_topic_offset), -1) FROM history)
            """,
        ]
    }
}
