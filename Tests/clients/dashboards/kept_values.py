"""Parameters, the clock and lists of any length are values of one shape, and each statement still gets its own.

kept_values.py LEIBRIX FOLDER
"""

import datetime as dt
import json
import os
import sys
from decimal import Decimal
from typing import Any

import visits
from check import checked, done, equal
from lakes import psycopg
from own_server import Server, refusal
from psycopg.types.numeric import Int4, Int8

program, folder = sys.argv[1:3]
os.environ["LBX_CHECK_KEPT_PLANS"] = "1"
# No template can serve a WHERE clause with a subquery.
REPORT = "SELECT device, count(*) AS n FROM visits WHERE product IN (SELECT product FROM products) AND {} GROUP BY 1"
TILE = "SELECT device, count(*) FROM visits WHERE {} GROUP BY 1"


def judge(sql: str, values: Any = None, session: Any = None) -> bool:
    """Compares it with the reference mode. Returns whether a generic plan has answered."""
    session = session or admin
    before = visits.counter(server, "generic_plan_runs")
    found = visits.answer(session, sql, values)
    is_generic = visits.counter(server, "generic_plan_runs") > before
    session.execute("SET reference_mode = on")
    visits.assert_agree(found, visits.answer(session, sql, values), (sql, values))
    session.execute("SET reference_mode = off")
    return is_generic


def learn(sql: str, *runs: Any, session: Any = None) -> None:
    """Repeats the first two until a generic plan answers, and then sends all."""
    assert any(judge(sql, runs[number % 2], session) for number in range(100)), sql
    for values in runs:
        judge(sql, values, session)


def logged(event: str) -> list[dict[str, str]]:
    with open(f"{server.folder}/log") as log:
        return [json.loads(line) for line in log if event in line]


with Server(program, f"{folder}/server", "--result-cache", "0", "--stored-subqueries=false") as server:
    admin = server.connect()
    visits.create_lake(admin, f"{folder}/lake", 9)
    visits.create(admin, "visits", options="time_column = 'ts', granularity = 'day', dialect = 'postgres'")

    @checked
    def parameters() -> None:
        """another type or a NULL gets another plan"""
        day = dt.datetime(2025, 10, 23)
        for condition, runs in [
            ("qty > %s", [[2], [3], [4], [None], [5], [70000], [2.5]]),
            ("qty < %s", [[Int8(n)] for n in (2, 3, 4, 2**40, 5, -(2**40))]),
            ("qty::smallint < %s", [[Int4(n)] for n in (2, 3, 4, 40000)]),
            ("country = %s", [["DE"], ["ab"], ["it's"], [""], [None], ["a"]]),
            ("ts BETWEEN %s AND %s", [[day, day + dt.timedelta(hours=n)] for n in (1, 9, 0, -1)]),
            ("amount > %s", [[Decimal(n)] for n in ("1.5", "2.5", "3.5", "100.255", "NaN")]),
            ("ts > %s::timestamp", [["2025-10-23"], ["2025-10-24"], ["2025-10-25"], ["today"], ["no"]]),
            ("page LIKE %s", [["%1"], ["%2"], ["%3"]]),
            ("qty = ANY (%s)", [[[1]], [[2, 3]], [[4]], [[]], [[None, 5]]]),
            ("qty > %s AND 1 / (weight * 0 + 1) > %s::float8 * 0", [[n, 0.0] for n in (1, 2, 3)] + [[4, -0.0]]),
            ("d + %s > ts", [[dt.timedelta(days=1)], [dt.timedelta(hours=9)], [dt.timedelta(hours=3)]]),
        ]:
            learn(REPORT.format(condition), *runs)

    @checked
    def repeated_parameters() -> None:
        """a parameter that is also used where the binder reads it, or beside an equal constant, has its own value"""
        body = "IMMUTABLE LANGUAGE sql AS 'SELECT n > 3'"
        admin.execute(f"CREATE FUNCTION is_large(n int) RETURNS boolean {body}")
        rows = "FROM visits WHERE product IN (SELECT product FROM products) AND product >= %(n)s"
        for sql in [
            f"SELECT id {rows} ORDER BY id LIMIT %(n)s",
            f"SELECT qty > %(n)s, count(*) {rows} GROUP BY 1",
            f"SELECT count(*) FILTER (WHERE is_large(qty)) {rows} HAVING count(*) FILTER (WHERE qty > %(n)s) > 0",
            f"SELECT count(*) {rows} AND qty < %(n)s",
        ]:
            learn(sql, *({"n": Int4(n)} for n in (2, 5, 3, 7, 4)))

    @checked
    def lists() -> None:
        """lists of any length share a plan"""
        for condition, item in [("qty IN ({}) AND weight > 9", "{}"), ("page NOT IN ({})", "'/page/number/{}'")]:

            def run(length: int, first: int) -> bool:
                return judge(REPORT.format(condition.format(", ".join(item.format(first + n) for n in range(length)))))

            assert any(run(8, first) for first in range(100)), condition
            assert any([run(length, 1) for length in (2, 3, 5, 1)]), condition
            for length in 127, 128, 4:
                run(length, 0)
        for condition, texts in {
            "qty IN ({})": ["1, 2", "2, 3", "1, NULL", "1, 2.5, 3", "1, 3000000000", "1,4 ,  5", "1, 2 + 3"],
            "qty::smallint IN ({})": ["1, 2", "2, 3", "1, 2, 40000"],
            "d IN ({})": ["'2025-10-23', '2025-10-24'"] * 2 + ["'2025-10-22', '2025-10-23', '2025-13-24'"],
            "d IN (CAST({} AS date))": ["'2025-10-23'", "'2025-10-24'", "'today'", "'10/24/25'"],
            "amount IN ({})": ["'1.50', '2.50'", "'3.50', '4.50'", "'1.25', '2.25', '3.25'", "1.5, 2.5, 3.5"],
            "device::char(6) IN ({})": ["'desk', 'x'", "'phone', 'y'", "'x', 'y', 'desk'", "'x', 'y', 'desk '"],
            "qty IN ({0}) AND product IN ({0})": ["1, 2", "2, 3", "3, 4, 5", "6"],
        }.items():
            for text in texts:
                judge(REPORT.format(condition.format(text)))
        measures = "count(*) FILTER (WHERE qty IN ({})) AS a, count(*) FILTER (WHERE qty IN (2, 3)) AS b"
        for text in "2, 3", "2, 3", "2, 3, 4", "2":
            judge(f"SELECT {measures.format(text)} FROM visits WHERE id IN (SELECT id FROM visits)")

    @checked
    def lists_of_parameters() -> None:
        """so do lists of parameters"""

        def run(*values: int | None) -> bool:
            listed = ", ".join(["%s"] * len(values))
            return judge(REPORT.format(f"qty IN ({listed}) AND weight > %s"), [*values, 9.5])

        assert any(run(*range(first, first + 1 + first % 4)) for first in range(100))
        assert any([run(*range(1, length + 1)) for length in (1, 2, 3, 4)])
        for values in (1, None), (5, 6), range(9):
            run(*values)

    @checked
    def clock() -> None:
        """each run has its own time, and a statement is planned for it once"""
        recent = "ts > now() - interval '99 years' AND d < current_date AND qty > {}"
        for shape in REPORT, TILE:
            assert any(judge(shape.format(recent.format(-n))) for n in range(1, 100)), shape
        listed = "FROM visits WHERE id IN (SELECT id FROM visits) AND qty > 1"
        for call in "now()", "localtimestamp::timestamptz", "statement_timestamp()", "'now'::timestamptz":
            for _ in range(4):
                start = visits.value(admin, "SELECT clock_timestamp()")
                assert start <= visits.value(admin, f"SELECT {call}, count(*) {listed}"), call
        with admin.transaction():
            for call, count in ("now()", 1), ("statement_timestamp()", 4):
                equal(len({visits.value(admin, f"SELECT {call}, count(*) {listed}") for _ in range(4)}), count)
        for call in "nullif(now()::date, current_date + 1)", "date_trunc('day', now()) - interval '1 day'":
            learn(REPORT.format(f"ts < {call} AND qty > %s"), [1], [2], [3])
        for _ in range(4):
            cut = f"SELECT now() {listed} LIMIT 1 + extract(microseconds FROM now())::int % 50"
            rows = admin.execute(cut).fetchall()
            equal(len(rows), 1 + rows[0][0].microsecond % 50)

    @checked
    def prepared_earlier() -> None:
        """a statement that was only prepared leaves no time behind"""
        admin.pgconn.prepare(b"later", b"SELECT now()::text, count(*) FROM visits WHERE qty > 6")
        with server.connect() as other:
            start = visits.value(other, "SELECT clock_timestamp()")
        assert start <= dt.datetime.fromisoformat(admin.pgconn.exec_prepared(b"later", []).get_value(0, 0).decode())

    @checked
    def settings_and_rights() -> None:
        """a generic plan follows zones, search paths, policies and grants"""
        for setting in "TimeZone = 'Asia/Kolkata'", "TimeZone = 'UTC'":
            admin.execute(f"SET {setting}")
            learn(REPORT.format("tz > %s"), *[[dt.datetime(2025, 10, 23, hour)] for hour in range(3)])
        for sql in [
            "CREATE SCHEMA other",
            "CREATE VIEW other.products AS SELECT 3 AS product",
            "CREATE USER viewer PASSWORD 'p'",
            "GRANT SELECT ON visits, products TO viewer",
            "CREATE POLICY own ON visits TO viewer USING (country = current_setting('app.country'))",
        ]:
            admin.execute(sql)
        for path in "other, public", "public":
            admin.execute(f"SET search_path = {path}")
            learn(REPORT.format("qty >= %s"), [1], [2], [3])
        viewer, sql = server.connect("viewer"), REPORT.format("qty >= %s")
        for country in "DE", "ab":
            viewer.execute(f"SET app.country = '{country}'")
            learn(sql, [1], [2], session=viewer)
            own = REPORT.format(f"qty >= 4 AND country = '{country}'")
            equal(visits.answer(viewer, sql, [4]), visits.answer(admin, own))
        admin.execute("REVOKE SELECT ON products FROM viewer")
        try:
            viewer.execute(sql, [5])
        except psycopg.errors.InsufficientPrivilege:
            return
        raise AssertionError("it has run")

    @checked
    def all_were_checked() -> None:
        """each kind of reuse was compared with a fresh plan"""
        equal(logged("plan.mismatch"), [])
        kinds = {check["kept"] for check in logged("plan.checked") if check["verdict"] == "equal"}
        equal(kinds, {"plan", "template", "generic"})


# Without this guard the fresh plan, which is not accelerated, loses the rows whose order is NULL.
os.environ["LBX_UNGUARDED_RULES"] = "top_n_window_elimination"
# The mismatch that follows must not reach the runner.
os.environ["LBX_INVARIANT_LOG"] = f"{folder}/invariants.log"
with Server(program, f"{folder}/unguarded") as server:
    admin = server.connect()
    admin.execute("CREATE TABLE sales AS SELECT i AS id, i % 50 AS shop, i % 3 AS items FROM range(1, 204000) r(i)")

    @checked
    def generic_plans() -> None:
        """so is a generic plan, also over the transaction's own writes"""
        with admin.transaction():
            admin.execute("INSERT INTO sales VALUES (300000, 1, 1)")
            for number in range(300):
                admin.execute("SELECT count(*) FROM sales WHERE id IN (%s, 300000) AND items >= 0", [number])
                if any(check["kept"] == "generic" for check in logged("plan.checked")):
                    return
        raise AssertionError("no generic plan was checked")

    @checked
    def difference() -> None:
        """a difference fails the statement, and is logged"""
        ranked = "SELECT id, row_number() OVER (PARTITION BY shop ORDER BY 60 / nullif(items, 0)) AS n FROM sales"
        error = refusal(admin, f"SELECT count(*) FROM ({ranked} WHERE id <= 150) s WHERE n <= 3")
        equal((error.sqlstate, len(logged("plan.mismatch"))), ("XX000", 1))

done()
