internal import Base
internal import Foundation
internal import Leibrix

/// ClickHouse in-process (chdb), on a MergeTree that is ordered by time, merged, and in the page cache.
enum ClickHousePeer {
    /// For each query; nil where chdb is not installed.
    static func milliseconds(_ queries: [String], over sample: SampleDashboard, _ context: BenchContext) throws
        -> [Double]?
    {
        let folder = try context.temporaryFolder("clickhouse")
        defer { try? FileManager.default.removeItem(atPath: folder) }
        guard let python = PythonPeer(context, module: "chdb", folder: folder) else { return nil }
        try JSON.array(queries.map(JSON.string)).text().write(
            toFile: folder + "/queries", atomically: true, encoding: .utf8)
        let times = try python.run(script, [folder, sample.folder, "\(context.threads)"])
        return queries.indices.compactMap { times["\($0)"] }
    }

    private static let script = """
        import json, sys, time
        from chdb.session import Session
        folder, lake, threads = sys.argv[1:]
        session = Session(folder + "/data")
        for sql in [
            f"SET max_threads = {threads}", "CREATE DATABASE shop", "USE shop",
            "CREATE TABLE visits (visited_at DateTime64(6, 'UTC'), user_id Int64, country LowCardinality(String), "
            "device LowCardinality(String), channel LowCardinality(String), page LowCardinality(String), "
            "product_id Int32, duration_ms Int32, revenue Decimal(12, 2)) ENGINE = MergeTree ORDER BY visited_at",
            "CREATE TABLE products (product_id Int32, name String, category LowCardinality(String)) ENGINE = Memory",
            f"INSERT INTO visits SELECT * FROM file('{lake}/visits/*.parquet')",
            f"INSERT INTO products SELECT * FROM file('{lake}/products.parquet')", "OPTIMIZE TABLE visits FINAL",
        ]:
            session.query(sql)
        times = {}
        for index, sql in enumerate(json.load(open(folder + "/queries"))):
            start = time.perf_counter()
            session.query(sql)
            times[index] = (time.perf_counter() - start) * 1000
        print(json.dumps(times))
        """
}
