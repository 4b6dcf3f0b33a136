"""A lake of visits with NULLs in every column, and the judge of acceleration: the same query with it turned off."""

import math
import os
import re
import urllib.request
from decimal import Decimal

from lakes import duckdb, psycopg
from waiting import wait_until

# The clocks of Europe/Berlin go back on 2025-10-26.
FIRST_DAY = "2025-10-22"
DAY_ROWS = 6000


def day_rows(day, salt=0, first_day=FIRST_DAY):
    def draw(number, count):
        return f"(hash(i * 16 + {number} + {(day * 100 + salt) << 24}) % {count})::INT"

    return f"""
        SELECT *, ts AT TIME ZONE 'UTC' AS tz, ts::DATE AS d FROM (SELECT {day * 100 + salt}::BIGINT * 10000 + i AS id,
            TIMESTAMP '{first_day}' + INTERVAL ({day}) DAY + to_seconds(i * 86400 // {DAY_ROWS}) AS ts,
            ['DE', 'ab', 'a', 'bc', 'c', '', NULL, 'a land that came on day {day // 5 * 5}'][1 + {draw(1, 8)}]
                AS country,
            ['phone', 'desk', 'tablet'][1 + {draw(2, 3)}] AS device, nullif({draw(3, 12)}, 0) AS product,
            nullif({draw(4, 30000)} - 100, 7)::BIGINT AS visitor, '/page/number/' || ({draw(5, 400)} + {day}) AS page,
            nullif({draw(6, 9)}, 8) AS qty,
            CASE WHEN device <> 'tablet' THEN ({draw(7, 90000)} / 100 - 20)::DECIMAL(12, 2) END AS amount,
            nullif({draw(8, 1000)}, 1) / 7 AS weight, nullif({draw(9, 3)}, 2) = 1 AS paid
        FROM range({DAY_ROWS}) r(i))"""


def write(path, rows):
    os.makedirs(os.path.dirname(path), exist_ok=True)
    duckdb.sql(f"COPY ({rows}) TO '{path}' (FORMAT parquet)")


def write_days(folder, days, **options):
    for day in days:
        write(f"{folder}/{day}.parquet", day_rows(day, **options))


def create(session, name, source="visits", options="time_column = 'ts', granularity = 'day'"):
    session.execute(f"CREATE DATASET {name} FROM lake.{source} WITH (fallback = false, {options})")
    session.execute(f"REFRESH DATASET {name}")


def create_lake(session, folder, days=12):
    write_days(f"{folder}/visits", range(days))
    write(
        f"{folder}/visits/timeless.parquet",
        f"SELECT * REPLACE (NULL::TIMESTAMP AS ts, NULL::TIMESTAMPTZ AS tz, "
        f"NULL::DATE AS d) FROM ({day_rows(99)}) LIMIT 50",
    )
    session.execute(f"CREATE CATALOG lake WITH (type = 'parquet', uri = 'file://{folder}')")
    # Product 3 stands twice, and 11 not at all.
    session.execute("CREATE TABLE products (product int, kind text, price numeric(6, 2))")
    session.execute(
        "INSERT INTO products SELECT g AS product, 'kind ' || g % 3 AS kind, (g * 1.25)::numeric(6, 2) "
        "AS price FROM (SELECT generate_series(1, 10) UNION ALL SELECT 3) s(g)"
    )


def value(session, sql):
    return session.execute(sql).fetchone()[0]


def wait_for_rollups(session):
    wait_until(lambda: not value(session, "SELECT count(*) FROM leibrix.rollups WHERE state = 'BUILDING'"), "rollups")


def explain(session, sql, parameters=None):
    return dict(session.execute("EXPLAIN ROUTE " + sql, parameters).fetchall())


def answer(session, sql, parameters=None, **options):
    """The columns with their types and the rows in a fixed order, or the SQLSTATE."""
    try:
        cursor = session.execute(sql, parameters, **options)
    except psycopg.DataError as error:
        return error.sqlstate, []
    # A Decimal equals one of another scale; its text does not.
    rows = [[str(cell) if isinstance(cell, Decimal) else cell for cell in row] for row in cursor.fetchall()]
    rows.sort(
        key=lambda row: (
            [repr(cell) for cell in row if not isinstance(cell, float)],
            [cell for cell in row if isinstance(cell, float)],
        )
    )
    return [(column.name, column.type_code, column.scale) for column in cursor.description], rows


def agree(a, b):
    return repr(a) == repr(b) or isinstance(a, float) and isinstance(b, float) and math.isclose(a, b, abs_tol=1e-9)


def assert_agree(found, wanted, what):
    assert (found[0], len(found[1])) == (wanted[0], len(wanted[1])), (found[0], wanted[0], what)
    for row, other in zip(found[1], wanted[1]):
        assert all(map(agree, row, other)), f"{row} for {other}: {what}"


def judge(session, sql, route=None, parameters=None, **options):
    """Asserts that acceleration changes nothing, and that it takes `route`. Returns what EXPLAIN ROUTE said."""
    told = explain(session, sql, parameters)
    found = answer(session, sql, parameters, **options)
    session.execute("SET acceleration = off")
    wanted = answer(session, sql, parameters, **options)
    session.execute("SET acceleration = on")
    assert_agree(found, wanted, f"{sql}; {told}")
    assert route in (None, told["route"]), f"{sql}: not {route}; {told}"
    return told


def last_query(session, words, columns):
    return session.execute(
        f"SELECT {columns} FROM leibrix.queries WHERE strpos(query, %s) > 0 AND state <> 'running' "
        "ORDER BY query_id DESC LIMIT 1",
        [words],
    ).fetchone()


def metric(session, name):
    return value(session, f"SELECT sum(value) FROM leibrix.metrics WHERE name = 'leibrix_{name}'")


def counter(server, name):
    """Over HTTP, since a query for it would be planned too."""
    with urllib.request.urlopen(f"http://127.0.0.1:{server.http_port}/metrics") as page:
        return int(re.search(rf"^leibrix_{name}_total (\d+)", page.read().decode(), re.M)[1])
