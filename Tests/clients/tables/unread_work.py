"""What a statement on large tables need not read. usage: unread_work.py LEIBRIX FOLDER"""

import sys

from check import checked, done, equal
from lakes import psycopg
from own_server import Server

ROWS, GROUP_ROWS = 400_000, 122_880

with Server(*sys.argv[1:3], "--result-cache", "0") as server:
    session = server.connect()
    session.execute(
        f"""CREATE TABLE rides AS SELECT i AS id, timestamp '2026-01-01' + i * interval '1 minute' AS at, i % 4 AS depot
        FROM generate_series(1, {ROWS}) i"""
    )
    session.execute("CREATE TABLE tips AS SELECT i * 20 AS ride, i % 9 AS amount FROM generate_series(1, 5000) i")

    def ask(sql, *values):
        return psycopg.RawCursor(session).execute(sql, values or None, prepare=bool(values)).fetchall()

    def logged(column):
        own = "session = pg_backend_pid() AND query NOT LIKE '%leibrix.queries%'"
        return ask(f"SELECT {column} FROM leibrix.queries WHERE {own} ORDER BY query_id DESC LIMIT 1")[0][0]

    @checked
    def optional_filters():
        """one prepared statement runs its subquery only while a parameter switches it on"""
        for switch, off, on in [
            ("$1::int[] IS NULL", None, [1]),
            ("cardinality($1::int[]) = 0", [], [1]),
            ("$1::text = ''", "", "a"),
            ("NOT $1::boolean", False, True),
            ("$1::timestamptz IS NULL", None, "2026-01-01"),
        ]:
            sql = f"SELECT count(*) FROM rides WHERE {switch} OR EXISTS (SELECT 1 FROM tips WHERE ride = id)"
            for value, count in [(off, ROWS), (on, 5000)] * 2:
                equal(ask(sql, value), [(count,)])
                equal((switch, "no switched-off branch" in (logged("fast_paths") or "")), (switch, value == off))

    @checked
    def zoned_bounds():
        """timestamptz bounds on a timestamp skip row groups in every zone, also where the clocks change"""
        sql = """SELECT count(*), count(ride) FROM rides LEFT JOIN tips ON ride = id
            WHERE at >= $1::timestamptz AND at < $2::timestamptz"""
        for zone in "UTC", "Europe/Berlin", "Asia/Kolkata":
            session.execute(f"SET TimeZone = '{zone}'")
            for first, last in ("2026-02-01", "2026-02-03"), ("2026-03-28", "2026-03-30"):
                equal(ask(sql, first, last)[0][0], 2 * 24 * 60)
                assert logged("scanned_rows") <= 2 * GROUP_ROWS + 5000, (zone, logged("scanned_rows"))

done()
