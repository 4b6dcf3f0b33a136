// The demo's stream. Generated orders enter a source; a sink writes them into the table behind the live page, and a
// view adds them up by country.
internal import Base
internal import Platform

final class LiveOrders: Sendable {
    static let table = "live_orders"
    private static let pauseMS = 1_000
    /// The page shows the last hour, so older rows are deleted, once in so many pauses.
    private static let pausesPerDelete = 600
    private static let definitions = [
        "CREATE SOURCE IF NOT EXISTS order_events (ordered_at timestamptz, country text, channel text, amount double)",
        "CREATE TABLE IF NOT EXISTS \(table) (ordered_at timestamptz, country text, channel text, amount float8)",
        "CREATE SINK IF NOT EXISTS store_orders AS SELECT * FROM order_events INTO TABLE \(table)",
        """
        CREATE MATERIALIZED VIEW IF NOT EXISTS revenue_by_country AS
        SELECT country, count(*) AS orders, sum(amount) AS revenue FROM order_events GROUP BY country
        """,
    ]

    private let isStopped = Lock(false)

    /// Also sends the orders that the last hour lacks, so that the page opens with whole charts.
    func create(_ client: DemoClient) throws(LeibrixError) {
        for sql in Self.definitions { try client.run(sql) }
        let gap = "SELECT floor(extract(epoch FROM now() - max(ordered_at)))::bigint FROM \(Self.table)"
        let seconds = try client.rows(gap).first?[0].flatMap { Int($0) } ?? .max
        try send(seconds: max(1, min(seconds, 3_600)), client)
    }

    /// Blocks until `stop`.
    func run(_ client: DemoClient) throws(LeibrixError) {
        var pauses = 0
        while !isStopped.withLock({ $0 }) {
            if pauses % Self.pausesPerDelete == 0 {
                try client.run("DELETE FROM \(Self.table) WHERE ordered_at < now() - INTERVAL '2 hours'")
            }
            try send(seconds: 1, client)
            Pause.milliseconds(Self.pauseMS)
            pauses += 1
        }
    }

    func stop() { isStopped.withLock { $0 = true } }

    /// Up to five orders for each of the last seconds, in waves.
    private func send(seconds: Int, _ client: DemoClient) throws(LeibrixError) {
        try client.run(
            """
            INSERT INTO order_events
            SELECT now() - n / 5 * INTERVAL '1 second',
                (ARRAY['US', 'DE', 'GB', 'FR', 'IN', 'BR', 'JP', 'CA'])[1 + floor(8 * power(random(), 2))::int],
                (ARRAY['search', 'direct', 'social', 'email', 'ads'])[1 + floor(5 * power(random(), 2))::int],
                5 + floor(40000 * power(random(), 3)) / 100
            FROM generate_series(0, \(5 * seconds - 1)) AS n
            WHERE random() < 0.6 + 0.25 * sin((extract(epoch FROM now())::float8 - n / 5) / 300)
            """)
    }
}
