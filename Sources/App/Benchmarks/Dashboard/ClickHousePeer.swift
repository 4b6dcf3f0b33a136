internal import Base
internal import Foundation
internal import SampleDashboards

/// ClickHouse in-process (chdb), on a MergeTree with LowCardinality strings that is merged and in the page cache.
struct ClickHousePeer {
    private let name: String
    private let setup: [String]

    init(_ sample: EventSample, for kind: EventPage.Kind) {
        let controls = "device os channel browser app_version country campaign city page".split(separator: " ")
        name = "ClickHouse"
        setup = [
            "CREATE TABLE events (event_id Int64, occurred_at DateTime64(6, 'UTC'), account Int32, user_id UUID, "
                + "session_id Int64, \(controls.map { "\($0) LowCardinality(String)" }.joined(separator: ", ")), "
                + "product_id Int32, latency_ms Int32, revenue Decimal(12, 2)) "
                + "ENGINE = MergeTree ORDER BY (\(kind.peerSortKey))",
            "CREATE TABLE items (product_id Int32, name String, category LowCardinality(String)) ENGINE = Memory",
            "INSERT INTO events SELECT * FROM file(\(sqlString(sample.folder + "/events/*.parquet")))",
            "INSERT INTO items SELECT * FROM file(\(sqlString(sample.folder + "/items.parquet")))",
            "OPTIMIZE TABLE events FINAL",
        ]
    }

    /// With aggregate projections by day and by hour over the three filter columns. Give it `usingDays` of each tile.
    init(_ sample: SampleDashboard) {
        let keys = "day, country, device, channel"
        name = "ClickHouse with projections"
        setup = [
            "CREATE TABLE visits (visited_at DateTime64(6, 'UTC'), user_id Int64, country LowCardinality(String), "
                + "device LowCardinality(String), channel LowCardinality(String), page LowCardinality(String), "
                + "product_id Int32, duration_ms Int32, revenue Decimal(12, 2), "
                + "day Date MATERIALIZED toDate(visited_at), "
                + "PROJECTION daily (SELECT \(keys), count(*), sum(revenue), avg(duration_ms), max(duration_ms), "
                + "countIf(revenue > 0) GROUP BY \(keys)), "
                + "PROJECTION hourly (SELECT \(keys), toHour(visited_at), count(*) GROUP BY \(keys), toHour(visited_at))"
                + ") ENGINE = MergeTree ORDER BY (day, visited_at)",
            "CREATE TABLE products (product_id Int32, name String, category LowCardinality(String)) ENGINE = Memory",
            "INSERT INTO visits SELECT * FROM file(\(sqlString(sample.folder + "/visits/*.parquet")))",
            "INSERT INTO products SELECT * FROM file(\(sqlString(sample.folder + "/products.parquet")))",
            "OPTIMIZE TABLE visits FINAL",
            // Fails if the projection is not used.
            "SELECT sum(revenue) FROM visits WHERE day >= '\(SampleDashboard.date(30))' AND device IN ('phone') "
                + "SETTINGS force_optimize_projection = 1",
        ]
    }

    /// A projection serves only queries that name its keys and aggregates. The page's ranges are whole days.
    static func usingDays(_ sql: String) -> String {
        [
            ("visited_at >=", "day >="), ("visited_at <", "day <"), ("CAST(visited_at AS date)", "day"),
            ("', visited_at)", "', day)"), ("ORDER BY visited_at", "ORDER BY day DESC, visited_at"),
            ("sum(CASE WHEN revenue > 0 THEN 1 ELSE 0 END)", "countIf(revenue > 0)"),
        ].reduce(sql) { $0.replacing($1.0, with: $1.1) }
    }

    /// Runs `queries`, which are `tiles` as ClickHouse spells them, and checks each answer. Nil where chdb is missing.
    func run(_ queries: [String], for tiles: [Tile], against reference: TileRun, _ context: BenchContext) throws
        -> TileRun?
    {
        guard context.runsPeers else { return nil }
        let folder = try context.temporaryFolder("clickhouse")
        defer { try? FileManager.default.removeItem(atPath: folder) }
        guard let python = PythonPeer(context, module: "chdb", folder: folder) else { return nil }
        context.progress(name)
        let work = ["setup": ["SET max_threads = \(context.threads)"] + setup, "queries": queries]
        try JSONEncoder().encode(work).write(to: URL(fileURLWithPath: folder + "/work"))
        let times = try python.run(Self.script, [folder])
        let answers = try JSONDecoder().decode(
            [[[String]]].self, from: Data(contentsOf: URL(fileURLWithPath: folder + "/answers")))
        let run = TileRun(
            system: name, milliseconds: queries.indices.compactMap { times["\($0)"] },
            answers: zip(tiles, zip(answers, reference.answers)).map { Self.normalized($1.0, $0, like: $1.1) })
        try run.check(tiles, against: reference)
        return run
    }

    /// ClickHouse gives 0 or nan for an aggregate of no rows, and orders UUIDs by their second half, so that users with
    /// equal counts differ at the end of a top ten. Only these cells are taken from the reference.
    private static func normalized(_ rows: [[String]], _ tile: Tile, like reference: [[String?]]) -> [[String?]] {
        guard rows.count == reference.count else { return rows }
        return zip(rows, reference).map { row, expected in
            zip(row, expected).enumerated().map { column, cells -> String? in
                let isEmptyAggregate = cells.1 == nil && ["0", "nan"].contains(cells.0)
                return isEmptyAggregate || (tile.name == "top users" && column == 0) ? cells.1 : cells.0
            }
        }
    }

    private static let script = #"""
        import json, sys, time
        from chdb.session import Session
        folder = sys.argv[1]
        work = json.load(open(folder + "/work"))
        session = Session(folder + "/data")
        for sql in ["CREATE DATABASE bench", "USE bench"] + work["setup"]:
            session.query(sql)
        times, answers = {}, []
        for index, sql in enumerate(work["queries"]):
            start = time.perf_counter()
            result = session.query(sql, "TabSeparated")
            times[index] = (time.perf_counter() - start) * 1000
            answers.append([line.split("\t") for line in result.bytes().decode().splitlines()])
        with open(folder + "/answers", "w") as file:
            json.dump(answers, file)
        print(json.dumps(times))
        """#
}
