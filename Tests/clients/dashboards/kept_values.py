"""Parameters, the clock and lists of any length are values of one shape, and each statement still gets its own.

kept_values.py LEIBRIX FOLDER
"""

import datetime as dt
import json
import os
import sys
from collections.abc import Sequence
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
OPTIONS = "--plan-by-cost=false", "--stored-subqueries=false"
TILE = "SELECT device, count(*) FROM visits WHERE {} GROUP BY 1"


def judge(sql: str, values: Sequence[Any] | None = None, session: Any = None) -> str:
    """Compares it with the reference mode. Returns s if DuckDB's binder was spared, and b if it was not."""
    session = session or admin
    before = visits.binds(server, session)
    found = visits.answer(session, sql, values)
    is_spared = visits.binds(server) == before
    session.execute("SET reference_mode = on")
    visits.assert_agree(found, visits.answer(session, sql, values), (sql, values))
    session.execute("SET reference_mode = off")
    return "s" if is_spared else "b"


def spared(condition: str, *runs: Sequence[Any], session: Any = None) -> str:
    return "".join(judge(REPORT.format(condition), values, session) for values in runs)


def logged(event: str) -> list[dict[str, str]]:
    with open(f"{server.folder}/log") as log:
        return [json.loads(line) for line in log if event in line]


def analyses_spared() -> int:
    hits = "FROM leibrix.memory WHERE name = 'analyzed without constants'"
    return visits.value(admin, "SELECT coalesce(sum(hits), 0) " + hits)


# Without plans by cost there are no generic ones, which would answer some of these.
with Server(program, f"{folder}/server", "--result-cache", "0", *OPTIONS) as server:
    admin = server.connect()
    # Fewer rows would get one plan for all values.
    visits.create_lake(admin, f"{folder}/lake", 9)
    visits.create(admin, "visits", options="time_column = 'ts', granularity = 'day', dialect = 'postgres'")

    @checked
    def parameters() -> None:
        """new values are not bound, unless their type or a NULL could change the binding"""
        day = dt.datetime(2025, 10, 23)
        for condition, runs, wanted in [
            ("qty > %s", [[2], [3], [4], [None], [5], [70000], [2.5]], "sbs"),
            ("qty < %s", [[Int8(n)] for n in (2, 3, 4, 2**40, 5, -(2**40))], "ssss"),
            ("qty::smallint < %s", [[Int4(n)] for n in (2, 3, 4, 40000)], "ss"),
            ("country = %s", [["DE"], ["ab"], ["it's"], [""], [None], ["a"]], "ssbs"),
            ("ts BETWEEN %s AND %s", [[day, day + dt.timedelta(hours=n)] for n in (1, 9, 0, -1)], "ss"),
            ("amount > %s", [[Decimal(n)] for n in ("1.5", "2.5", "3.5", "100.255", "NaN")], ""),
            ("ts > %s::timestamp", [["2025-10-23"], ["2025-10-24"], ["2025-10-25"], ["today"], ["no"]], ""),
            ("page LIKE %s", [["%1"], ["%2"], ["%3"]], "b"),
            ("qty = ANY (%s)", [[[1]], [[2, 3]], [[4]], [[]], [[None, 5]]], ""),
            ("qty > %s AND 1 / (weight * 0 + 1) > %s::float8 * 0", [[n, 0.0] for n in (1, 2, 3)] + [[4, -0.0]], "sb"),
            ("d + %s > ts", [[dt.timedelta(days=1)], [dt.timedelta(hours=9)], [dt.timedelta(hours=3)]], "b"),
        ]:
            found = spared(condition, *runs)
            equal((found[2 : 2 + len(wanted)], condition), (wanted, condition))

    @checked
    def repeated_parameters() -> None:
        """a parameter that is also used where the binder reads it, or takes it for another constant, does not vary"""
        body = "IMMUTABLE LANGUAGE sql AS 'SELECT n > 3'"
        admin.execute(f"CREATE FUNCTION is_large(n int) RETURNS boolean {body}")
        rows = "FROM visits WHERE product IN (SELECT product FROM products) AND product >= %(n)s"
        for sql in [
            f"SELECT id {rows} ORDER BY id LIMIT %(n)s",
            f"SELECT qty > %(n)s, count(*) {rows} GROUP BY 1",
            f"SELECT count(*) FILTER (WHERE is_large(qty)) {rows} HAVING count(*) FILTER (WHERE qty > %(n)s) > 0",
            f"SELECT count(*) {rows} AND qty < %(n)s",
        ]:
            found = [judge(sql, {"n": Int4(n)}) for n in (2, 3, 7, 4)]
            equal((found[3], sql), ("s" if "qty < " in sql else "b", sql))

    @checked
    def lists() -> None:
        """a list of another length is neither analyzed nor bound"""
        before = analyses_spared()
        for condition, item in [("qty IN ({}) AND weight > 9", "{}"), ("page NOT IN ({})", "'/page/number/{}'")]:
            lengths = [2, 3, 5, 4, 1, 127, 128]
            texts = [", ".join(item.format(n + length) for n in range(length)) for length in lengths]
            equal(("".join(judge(REPORT.format(condition.format(text))) for text in texts), item), ("bbssssb", item))
        equal(analyses_spared() - before, 8)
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
        """once a length was described, it has the binding of any other"""

        def run(*values: int | None) -> str:
            return spared(f"qty IN ({', '.join(['%s'] * len(values))}) AND weight > %s", [*values, 9.5])

        equal([run(1, 2), run(2, 3), run(3, 4)], ["b", "b", "s"])
        for length in 1, 5:
            run(*range(length))
            equal(run(*range(1, length + 1)), "s")
        equal([run(1, None), run(5, 6)], ["b", "s"])

    @checked
    def clock() -> None:
        """each run has its own time, and a statement is planned for it once"""
        recent = "ts > now() - interval '99 years' AND d < current_date AND qty > {}"
        equal([judge(REPORT.format(recent.format(n))) for n in (1, 2, 3, 3)][2:], ["s", "s"])
        equal([judge(TILE.format(recent.format(n))) for n in (1, 2, 3, 4, 4)][3:], ["s", "s"])
        listed = "FROM visits WHERE id IN (SELECT id FROM visits) AND qty > 1"
        for call in "now()", "localtimestamp::timestamptz", "statement_timestamp()", "'now'::timestamptz":
            for _ in range(4):
                start = visits.value(admin, "SELECT clock_timestamp()")
                assert start <= visits.value(admin, f"SELECT {call}, count(*) {listed}"), call
        with admin.transaction():
            for call, count in ("now()", 1), ("statement_timestamp()", 4):
                equal(len({visits.value(admin, f"SELECT {call}, count(*) {listed}") for _ in range(4)}), count)
        for call in "nullif(now()::date, current_date + 1)", "date_trunc('day', now()) - interval '1 day'":
            equal([judge(REPORT.format(f"ts < {call} AND qty > {n}")) for n in (1, 2, 3)][2], "s")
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
        """a binding with parameters follows zones, search paths, policies and grants"""
        for setting in "TimeZone = 'Asia/Kolkata'", "TimeZone = 'UTC'":
            admin.execute(f"SET {setting}")
            equal(spared("tz > %s", *[[dt.datetime(2025, 10, 23, hour)] for hour in range(3)])[2], "s")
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
            equal(spared("qty >= %s", [1], [2], [3])[2], "s")
        viewer, sql = server.connect("viewer"), REPORT.format("qty >= %s")
        for country in "DE", "ab":
            viewer.execute(f"SET app.country = '{country}'")
            equal(spared("qty >= %s", [1], [2], session=viewer)[1], "s")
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
        equal(kinds, {"plan", "template", "binding"})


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
