import Testing

/// Rules bring together what the dialect's passes saw apart, and DuckDB must not simplify that wrongly either.
@Suite struct GuardTests {
    /// A key, a constant, a condition on both, and how many rows pass. The clocks go back at 01:00 UTC.
    static let guarded = [
        ["date_trunc('hour', t)", "TIMESTAMPTZ '2026-10-25 02:00+02'", "KEY = CONSTANT", "600"],
        ["date_trunc('hour', t)", "TIMESTAMPTZ '2026-10-25 02:00+01'", "KEY < CONSTANT", "1200"],
        ["date_trunc('century', t)", "TIMESTAMPTZ '2001-01-01 00:00+01'", "KEY = CONSTANT", "2400"],
        ["date_trunc('day', t)", "TIMESTAMPTZ '2026-10-25 12:00+01'", "(KEY = CONSTANT) IS NULL", "1"],
        ["date_trunc('day', t)", "TIMESTAMPTZ 'infinity'", "KEY < CONSTANT", "2400"],
        ["t::timestamp::date", "DATE 'infinity'", "(KEY = CONSTANT OR KEY = DATE '2026-10-25')", "2400"],
        ["t::date", "INTERVAL '1 month'", "KEY + CONSTANT > KEY + INTERVAL '30 days'", "2400"],
        ["n", "0", "coalesce(KEY, 1 / (KEY * CONSTANT)) = coalesce(KEY + 0, 1 / (KEY * CONSTANT))", "2401"],
    ]

    @Test(arguments: guarded) func everySpellingHasTheSameRows(_ row: [String]) throws {
        let (key, constant) = (row[0], row[1])
        let instance = try Instance()
        try instance.publish(
            dataset: "ticks", timeColumn: "t",
            """
            SELECT CASE WHEN i < 2400 THEN TIMESTAMPTZ '2026-10-24 23:00:00+00' + to_seconds(i * 6) END AS t,
                (i % 3)::INT AS n FROM range(2401) r(i)
            """)
        try instance.publish(view: "grouped", "SELECT \(key) AS k, count(*) AS c FROM ticks GROUP BY 1")
        try instance.publish(view: "plain", "SELECT \(key) AS k FROM ticks")
        instance.settings.timeZone = "Europe/Berlin"
        func test(_ key: String, _ constant: String) -> String {
            row[2].replacing("KEY", with: key).replacing("CONSTANT", with: constant)
        }
        for sql in [
            "SELECT count(*) FROM ticks WHERE \(test(key, constant))",
            "SELECT count(*) FROM plain WHERE \(test("k", constant))",
            "SELECT sum(c)::int FROM grouped WHERE \(test("k", constant))",
            "SELECT sum(c)::int FROM (SELECT count(*) AS c FROM ticks GROUP BY \(key) HAVING \(test(key, constant))) g",
            "WITH p AS (SELECT \(constant) AS v) SELECT count(*) FROM ticks, p WHERE \(test(key, "v"))",
            "SELECT count(*) FROM ticks, (VALUES (\(constant))) p(v) WHERE \(test(key, "v"))",
            "SELECT count(*) FROM ticks WHERE \(test(key, "(SELECT \(constant))"))",
        ] {
            #expect(try instance.run(sql).rows == [row[3]], "\(sql)")
        }
    }
}
