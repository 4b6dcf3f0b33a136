"""Charts that are joined to a series of days, over a table of modest size. usage: small_calendars.py LEIBRIX FOLDER"""

import sys

from check import checked, done, equal
from own_server import Server

DAYS = "generate_series(timestamptz '2026-01-05', '2026-01-20', '1 day') d"

with Server(*sys.argv[1:3]) as server:
    server.execute("""CREATE TABLE rides AS SELECT at, date_trunc('hour', at) AS hour, i % 2 AS kind, i % 2000 AS rider
        FROM (SELECT i, timestamptz '2026-01-01' + i * interval '20 seconds' AS at
              FROM generate_series(1, 210000) i) r""")

    @checked
    def local_days():
        """a subquery's dates begin at the session's midnight, also in DuckDB's dialect without the optimizer"""
        session = server.connect()
        session.execute("SET TimeZone = 'America/Los_Angeles'; SET sql_dialect = duckdb; SET reference_mode = on")
        sql = "SELECT count(*) FROM rides WHERE date_trunc('day', hour) IN (SELECT hour::date FROM rides)"
        equal(session.execute(sql).fetchone(), (210000,))

    @checked
    def charts():
        """the rides are aggregated before the join, whether their times are many or few"""
        for joined in (
            "LEFT JOIN rides ON at >= d AND at < d + interval '1 day'",
            "JOIN rides ON at BETWEEN d AND d + interval '23:59:59'",
            "LEFT JOIN rides ON hour >= d AND hour < d + interval '1 day'",
            "CROSS JOIN generate_series(0, 1) k LEFT JOIN rides ON kind = k AND at >= d AND at < d + interval '1 day'",
        ):
            sql = f"SELECT d, count(rider) FROM {DAYS} {joined} GROUP BY 1"
            plan = dict(server.execute("EXPLAIN ROUTE " + sql).fetchall())
            assert "per-epoch aggregate" in plan.get("fast paths", ""), plan
            equal([count for _, count in server.execute(sql)], [4320] * 16)


done()
