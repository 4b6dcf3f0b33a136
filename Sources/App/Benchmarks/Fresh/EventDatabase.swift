// The events of the wide page in PostgreSQL. They are loaded once into a data directory in the cache, without a log and
// already frozen. Each run changes a copy of it.
internal import Base
internal import DuckDBKit
internal import Foundation
internal import PostgresClient
internal import SampleDashboards

enum EventDatabase {
    /// All but the key and the time.
    static let attributes = """
        account, user_id, session_id, device, os, channel, browser, app_version, country, campaign, city, page, \
        product_id, latency_ms, revenue
        """
    private static let tables = """
        CREATE TABLE events (
            event_id bigint NOT NULL, occurred_at timestamptz, account int, user_id uuid, session_id bigint, device text,
            os text, channel text, browser text, app_version text, country text, campaign text, city text, page text,
            product_id int, latency_ms int, revenue numeric(12, 2));
        CREATE TABLE items (product_id int PRIMARY KEY, name text, category text)
        """

    /// The data directory, which is made unless it is there.
    static func template(of sample: EventSample, _ context: BenchContext) throws -> String {
        let template = "\(context.cache)/events-postgres-\(sample.rows)"
        guard !FileManager.default.fileExists(atPath: template) else { return template }
        context.progress("loading \(sample.rows) events into PostgreSQL, for the cache")
        let postgres = try LocalPostgres(context, walLevel: "minimal")
        let (wire, duckDB) = (try postgres.connect(), try TPCHData.database(context).connect())
        try duckDB.loadExtension("\(context.extensions)/postgres_scanner.duckdb_extension")
        let days = try FileManager.default.contentsOfDirectory(atPath: sample.folder + "/events").sorted()
        let buffer = postgres.folder + "/rows"
        _ = try wire.query("BEGIN; " + tables)
        for (table, file) in days.map({ ("events", "events/" + $0) }) + [("items", "items.parquet")] {
            let rows = "FROM read_parquet(\(sqlString("\(sample.folder)/\(file)")))"
            try duckDB.execute("COPY (\(rows)) TO \(sqlString(buffer)) (FORMAT postgres_binary)")
            try FileManager.default.setAttributes([.posixPermissions: 0o644], ofItemAtPath: buffer)
            _ = try wire.query("COPY \(table) FROM \(sqlString(buffer)) (FORMAT binary, FREEZE)")
        }
        _ = try wire.query(
            """
            SET maintenance_work_mem = '1GB'; ALTER TABLE events ADD PRIMARY KEY (event_id);
            CREATE INDEX ON events USING brin (occurred_at); ANALYZE; COMMIT
            """)
        // Autovacuum would otherwise read the whole table in the middle of each run.
        _ = try wire.query("VACUUM events")
        wire.close()
        try postgres.keep(as: template)
        return template
    }
}
