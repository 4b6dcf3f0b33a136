"""What cached results and partial aggregates must survive.

cache_stories.py LEIBRIX FOLDER
"""

import datetime as dt
import math
import re
import sys
import threading
import urllib.request
from concurrent.futures import ThreadPoolExecutor

import visits
from check import checked, checked_hidden, done, equal
from lakes import psycopg
from own_server import Server, refusal
from visits import explain, judge, last_query, metric, value, wait_until

program, folder = sys.argv[1:]
lake = f"{folder}/lake"
# It runs until it is cancelled.
ENDLESS = "SELECT count(*) FROM visits a, visits b, visits c WHERE a.weight + b.weight < c.weight"


def running(sql):
    return admin.execute(
        "SELECT count(*) FROM leibrix.queries WHERE state = 'running' AND query = %s", [sql]
    ).fetchone()[0]


def binds():
    """Over HTTP, since a query for it would be bound too."""
    with urllib.request.urlopen(f"http://127.0.0.1:{server.http_port}/metrics") as page:
        return int(re.search(r"^leibrix_binds_total (\d+)", page.read().decode(), re.M)[1])


def append(day):
    visits.write_days(f"{lake}/visits", [day])
    admin.execute("REFRESH DATASET visits")


with Server(program, f"{folder}/server", "--auto-rollups=false", "--result-cache", "4MB") as server:
    admin = server.connect()
    visits.create_lake(admin, lake)
    visits.create(admin, "visits")
    visits.create(admin, "other", options="dialect = 'postgres'")

    @checked
    def one_bind():
        """a new query is bound once, and not again after unrelated changes"""
        for relation in "visits", "other":
            sql = f"SELECT country, sum(amount) FROM {relation} WHERE qty > 2 GROUP BY 1"
            admin.execute(sql + " LIMIT 1")
            before = binds()
            admin.execute(sql)
            equal(binds(), before + 1)
        admin.execute("CREATE TABLE unrelated (a int); DROP TABLE unrelated")
        append(12)
        before = binds()
        admin.execute(sql)
        equal((binds(), last_query(admin, sql, "route")), (before, ("cache",)))

    @checked
    def prepared_hits():
        """a prepared query's cached result is sent whole, but not in a failed block"""
        sql = "SELECT qty, country FROM visits WHERE qty > %s ORDER BY ALL LIMIT 3000"
        with server.connect() as session:
            first = session.execute(sql, [1], prepare=True).fetchall()
            equal((len(first), session.execute(sql, [1], prepare=True).fetchall()), (3000, first))
            equal(last_query(admin, "ORDER BY ALL LIMIT 3000", "route"), ("cache",))
            sql = sql % 1
            session.execute(sql, prepare=True)
            session.execute("BEGIN")
            equal(session.execute(sql).fetchall(), first)
            refusal(session, "SELECT no_such_column")
            equal(refusal(session, sql).sqlstate, "25P02")

    @checked
    def near_misses():
        """queries that differ by little get their own answers, and those that differ in spelling share one"""
        for item in (
            "quantile_cont(weight, 0.25)",
            "quantile_cont(weight, 0.75)",
            "min(qty), max(qty)",
            "max(qty), min(qty)",
        ):
            judge(admin, f"SELECT {item} FROM visits", "local")
        for test in "IN ('ab', 'c')", "IN ('a', 'bc')", "IS NOT DISTINCT FROM NULL", "IS NOT DISTINCT FROM ''":
            judge(admin, f"SELECT count(*) FROM visits WHERE country {test}", "local")
        for separator in ",", ";":
            judge(admin, f"SELECT string_agg(DISTINCT device, '{separator}' ORDER BY device) FROM visits")
        for prepare in False, True:
            for divisor in 2, 2.0, 3, None:
                judge(admin, "SELECT sum(qty / %s) FROM other", parameters=[divisor], prepare=prepare)
        judge(admin, "select /* tile 7 */ COUNT(*)  AS n FROM visits WHERE country IN ('a','bc')", "cache")

    @checked_hidden
    def exact_keys():
        """zeros of either sign, NaN and Unicode-equivalent texts are keys of their own"""
        sql = "SELECT atan2(%b, -1), count(*) FROM other"
        for _ in range(2):
            angles = [repr(admin.execute(sql, [number]).fetchone()[0]) for number in (0.0, -0.0, math.nan)]
            equal(angles, [repr(math.pi), repr(-math.pi), "nan"])
        equal(explain(admin, sql, [math.nan])["route"], "cache")
        composed, decomposed = "Caf\u00e9", "Cafe\u0301"
        visits.write(f"{lake}/orgs.parquet", f"SELECT if(i < 7, '{composed}', '{decomposed}') org FROM range(9) r(i)")
        visits.create(admin, "orgs", "orgs", "dialect = 'postgres'")
        admin.execute("CREATE USER web PASSWORD 'p'; GRANT SELECT ON orgs TO web")
        admin.execute("CREATE POLICY own ON orgs TO web USING (org = current_setting('app.org'))")
        with server.connect("web") as web:
            for mode, prepare in ("on", False), ("off", False), ("on", True):
                web.execute(f"SET acceleration = {mode}")
                for org, count in (composed, 7), (decomposed, 2):
                    web.execute(f"SET app.org = '{org}'")
                    equal(web.execute("SELECT count(*) FROM orgs", prepare=prepare).fetchone()[0], count)
            heard = []
            web.add_notify_handler(lambda notice: heard.append(notice.payload))
            web.execute(f'LISTEN "{composed}"')
            web.execute(f"""NOTIFY "{decomposed}", 'other'; NOTIFY "{composed}", 'own'""")
            wait_until(lambda: web.execute("SELECT 1") and heard, "a notification")
            equal(heard, ["own"])

    @checked
    def scalar_subqueries():
        """a scalar subquery is cached for the versions that it read"""
        share = "SELECT device, sum(qty)::float8 / (SELECT sum(qty) FROM other) FROM other GROUP BY 1"
        for sql in share, "SELECT count(*) FROM visits WHERE ts >= (SELECT max(ts) FROM visits) - interval '1 day'":
            judge(admin, sql)
            judge(admin, sql, "cache")
        judge(admin, share + " LIMIT 9", "partials")

    @checked_hidden
    def policy_subqueries():
        """a policy's scalar subquery is cached for the versions that it read, and still fails on two rows"""
        admin.execute("CREATE TABLE chosen (device text); INSERT INTO chosen VALUES ('phone')")
        admin.execute("CREATE USER reader PASSWORD 'p'; GRANT SELECT ON chosen TO reader")
        visits.create(admin, "guarded", options="dialect = 'postgres'")
        admin.execute("GRANT SELECT ON guarded TO reader")
        admin.execute("CREATE POLICY one ON guarded TO reader USING (device = (SELECT device FROM chosen))")
        sql = "SELECT min(device), max(device) FROM guarded"
        with server.connect("reader") as reader:
            for device in "desk", "tablet":
                admin.execute("UPDATE chosen SET device = %s", [device])
                equal(reader.execute(sql).fetchone(), (device, device))
                judge(reader, sql, "cache")
            admin.execute("INSERT INTO chosen VALUES ('desk')")
            equal(refusal(reader, sql).sqlstate, "21000")
        admin.execute("DROP DATASET guarded")

    @checked
    def wide_averages():
        """an average is right where its sum needs more than 128 bits"""
        rows = f"SELECT '9{'0' * 37}'::DECIMAL(38, 0) - i % 2 * 2 AS x FROM range(60000) r(i)"
        visits.write(f"{lake}/wide.parquet", rows)
        visits.create(admin, "wide", "wide", "dialect = 'postgres'")
        judge(admin, "SELECT avg(x) FROM wide")
        equal(value(admin, "SELECT avg(x) FROM wide"), 9 * 10**37 - 1)

    @checked
    def changing_system_tables():
        """a system table is read once for ORDER BY … LIMIT, since a second scan would see other rows"""
        sql = "SELECT query, route, scanned_rows FROM leibrix.queries WHERE session = 1 ORDER BY query_id DESC LIMIT 1"
        plan = [line for (line,) in admin.execute("EXPLAIN " + sql)]
        equal(sum("Scan" in line for line in plan), 1)

    @checked
    def small_operators():
        """few rows are grouped and sorted by the small operators, in DuckDB's order, and only with acceleration"""

        def operators(sql):
            plan = " ".join(line for (line,) in admin.execute("EXPLAIN " + sql))
            return [name for name in ("Small Sort", "Small Hash Aggregate") if name in plan]

        def rows(sql):
            return repr(admin.execute(sql).fetchall())

        queries = []
        for number, (keys, order) in enumerate(
            (
                ("country, paid", "1 DESC NULLS LAST, 2 NULLS FIRST"),
                ("device, qty", "max(amount) DESC NULLS FIRST, 1, 2"),
                ("page, d", "count(*) DESC, 2, 1"),
                ("ARRAY[qty, NULL], nullif(qty, 1) * interval '20 days'", "2 DESC, 1"),
                ("CASE qty WHEN 1 THEN 'NaN'::float8 WHEN 2 THEN '-inf'::float8 ELSE qty END, device", "1, 2"),
            )
        ):
            for relation, items, rest in (
                ("visits", ", count(*), sum(amount)", ""),
                ("other", ", avg(qty), min(ts)", "LIMIT 7 OFFSET 3"),
                ("other", "", "LIMIT 2500 OFFSET 20"),
            ):
                having = "HAVING count(*) > 1" if number % 2 else ""
                queries.append(f"SELECT {keys}{items} FROM {relation} GROUP BY 1, 2 {having} ORDER BY {order} {rest}")
        queries.append("SELECT device, count(*) FROM other WHERE page LIKE '%none%' GROUP BY 1 ORDER BY 1")
        queries.append("SELECT device, max(qty) FROM other GROUP BY 1 ORDER BY 1 LIMIT 5 OFFSET 4")
        for sql in queries:
            assert "Small Hash Aggregate" in operators(sql), sql
            found = rows(sql)
            admin.execute("SET acceleration = off")
            wanted = operators(sql), rows(sql)
            admin.execute("RESET acceleration")
            assert wanted == ([], found), sql
        assert sum("Small Sort" in operators(sql) for sql in queries) > 10
        equal(operators("SELECT device, count(DISTINCT visitor) FROM visits GROUP BY 1 ORDER BY 1"), [])

    @checked
    def settings():
        """the same text under other settings has the answer and the bytes of that session"""
        admin.execute("CREATE SCHEMA phones; CREATE VIEW phones.visits AS SELECT * FROM other WHERE device = 'phone'")
        sql = "SELECT tz::date, min(tz), count(*) FROM visits WHERE tz IS NOT NULL GROUP BY 1 ORDER BY 1"
        seen = set()
        for setting in "TimeZone = UTC", "TimeZone = 'Asia/Kolkata'", "DateStyle = German", "search_path = phones":
            with server.connect() as session:
                session.execute(f"SET {setting}")
                judge(session, sql, binary=True)
                judge(session, sql, "cache", binary=True)
                result = session.execute(sql).pgresult
                seen.add(tuple(result.get_value(0, column) for column in range(3)))
        equal(len(seen), 4)

    @checked
    def versions():
        """a result is cached under the versions that it read"""
        sql = "SELECT kind, count(*) FROM visits JOIN products USING (product) GROUP BY 1"
        with server.connect() as slow:
            slow.execute("BEGIN ISOLATION LEVEL REPEATABLE READ")
            old = value(slow, "SELECT count(id) FROM visits")
            append(13)
            equal(value(slow, "SELECT count(*) FROM visits"), old)
            equal(value(admin, "SELECT count(*) FROM visits"), old + visits.DAY_ROWS)
            judge(slow, "SELECT count(*) FROM visits", "cache")
            slow.execute("COMMIT; BEGIN; UPDATE products SET kind = 'uncommitted' WHERE product = 1")
            judge(slow, sql, "local")
            judge(admin, sql, "partials")
            judge(admin, sql, "cache")
            judge(slow, sql, "partials")
            slow.execute("COMMIT")
        judge(admin, sql, "partials")
        assert "uncommitted" in dict(admin.execute(sql).fetchall())

    @checked
    def replaced_definitions():
        """nothing from before is served after a view, a function, a column or a dataset was replaced"""
        for number in 1, 2:
            admin.execute(f"CREATE OR REPLACE VIEW few AS SELECT * FROM visits WHERE qty = {number}")
            admin.execute(f"CREATE OR REPLACE FUNCTION scaled(x int) RETURNS int LANGUAGE sql AS 'SELECT x * {number}'")
            admin.execute(f"ALTER TABLE products ADD COLUMN rank int DEFAULT {number}")
            visits.create(
                admin, "again", options=f"time_column = 'ts', granularity = 'day', start = '2025-10-2{number + 2}'"
            )
            for sql in (
                "SELECT count(*) FROM few",
                "SELECT sum(scaled(qty)) FROM visits",
                "SELECT sum(qty) FROM again",
                "SELECT sum(rank) FROM visits JOIN products USING (product)",
            ):
                assert judge(admin, sql)["route"] != "cache", sql
                judge(admin, sql, "cache")
            admin.execute("ALTER TABLE products DROP COLUMN rank")
            admin.execute("DROP DATASET again")

    @checked
    def moving_windows():
        """a window by now() scans its two edges, the date is cached, and random() in a view is not"""
        visits.write_days(f"{lake}/recent", range(14), first_day=dt.date.today() - dt.timedelta(days=11))
        visits.create(admin, "recent", "recent")
        sql = "SELECT device, count(*) FROM recent WHERE tz > now() - interval '7 days' AND tz <= now() GROUP BY 1"
        for route in "local", "partials":
            with admin.transaction():
                told = judge(admin, sql, route)
        assert re.search(r" [012] scanned", told["providers"]), told
        admin.execute("CREATE VIEW drawn AS SELECT random() AS r FROM visits")
        admin.execute("CREATE MATERIALIZED VIEW lately AS SELECT count(*) FROM recent WHERE d >= current_date - 3")
        with admin.transaction():
            for route in "local", "cache":
                judge(admin, "SELECT * FROM lately", route)
        equal(len({value(admin, "SELECT sum(r) FROM drawn") for _ in range(3)}), 3)

    @checked
    def clocks():
        """no cache and no plan freezes the time"""
        for relation in "visits", "other", "products", "range(1)":
            for clock in "localtimestamp", "localtime", "timestamp 'now'", "now()", "coalesce(NULL::timestamp, 'now')":
                sql = f"SELECT {clock}, count(*) FROM {relation}"
                assert len({value(admin, sql) for _ in range(3)}) == 3, sql
        for relation in "visits", "other":
            sql = f"SELECT count(*) FROM {relation} WHERE ts < 'now'"
            admin.execute(sql)
            assert explain(admin, sql)["route"] != "cache", sql

    @checked
    def waiters():
        """equal queries run once, and each waiter has its own timeout and outlives the run that it waited for"""
        sessions = [server.connect() for _ in range(4)]
        with ThreadPoolExecutor(4) as pool:
            runs = []
            for session in sessions[:2]:
                runs.append(pool.submit(refusal, session, ENDLESS))
                wait_until(lambda: running(ENDLESS) == len(runs), "the query runs")
            sessions[2].execute("SET statement_timeout = 50")
            assert "timeout" in str(refusal(sessions[2], ENDLESS))
            for session, run in zip(sessions, runs):
                # One endless query, and the one that asks.
                wait_until(lambda: metric(admin, "statements_running") == 2, "one run")
                assert not run.done()
                session.cancel()
                equal(run.result().sqlstate, "57014")
            sessions[2].execute("RESET statement_timeout")
            sql = "SELECT median(a.weight + b.weight) FROM visits a JOIN visits b USING (visitor)"
            equal(len(set(pool.map(lambda session: value(session, sql), sessions))), 1)
        equal(
            value(admin, "SELECT count(*) FROM leibrix.queries WHERE query LIKE 'SELECT median%' AND route = 'cache'"),
            3,
        )
        assert explain(admin, ENDLESS)["route"] != "cache"

    @checked
    def limits():
        """a run that meets a limit leaves no part as the whole, and the limit is that of the route taken"""
        capped = server.tenant("capped", f"isolation = 'none', max_scan_rows = 40000, folders = ['{lake}']")
        capped.execute(f"CREATE CATALOG lake WITH (type = 'parquet', uri = 'file://{lake}')")
        visits.create(capped, "visits")
        sql = "SELECT sum(qty) FROM visits"
        assert "max_scan_rows" in str(refusal(capped, sql))
        for cheap in (
            "SELECT count(*), min(ts), max(ts), max(amount), count(qty) FROM visits",
            "SELECT id FROM visits WHERE device = 'desk' ORDER BY ts DESC LIMIT 10",
        ):
            equal(capped.execute(cheap).fetchall(), admin.execute(cheap).fetchall())
        equal(len(capped.execute("SELECT * FROM visits LIMIT 10").fetchall()), 10)
        admin.execute("ALTER TENANT capped SET (max_scan_rows = 1000000, max_result_rows = 2)")
        judge(capped, sql)
        for _ in range(2):
            assert "max_result_rows" in str(refusal(capped, "SELECT DISTINCT device FROM visits"))

    @checked
    def complete_partials():
        """a partial is complete for its key, whatever limit or join stood above it"""
        # 'steady' is the 11th of each day, and the first of all.
        visits.write(
            f"{lake}/ranks.parquet",
            "SELECT DATE '2025-01-01' + (i // 6000)::INT AS d, CASE WHEN i % 6000 < 300 "
            "THEN 'steady' ELSE i // 6000 || '/' || i % 10 END AS name FROM range(60000) r(i)",
        )
        visits.create(admin, "ranks", "ranks", "time_column = 'd', granularity = 'day'")
        top = "SELECT name, count(*) FROM ranks WHERE {} GROUP BY 1 ORDER BY 2 DESC, 1 LIMIT 10"
        for day in range(1, 11):
            admin.execute(top.format(f"d = '2025-01-{day:02}'"))
        assert judge(admin, top.format("true"), "partials")["providers"].endswith(" 0 scanned")
        equal(value(admin, top.format("true")), "steady")
        # With the product that stands twice, so that the join is no lookup.
        judge(admin, "SELECT sum(weight) FROM visits JOIN products USING (product) WHERE price < 4", "local")
        judge(admin, "SELECT product, sum(weight) FROM visits GROUP BY 1", "partials")
        # Below the join it would divide by zero.
        judge(admin, "SELECT sum(10 / (product - 11)) FROM (SELECT * FROM other) o JOIN products USING (product)")
        admin.execute("SET sql_dialect = postgres")
        judge(admin, "SELECT sum(10 / (product - 11)) FROM visits JOIN products USING (product)")
        admin.execute("RESET sql_dialect")

    @checked
    def refreshes():
        """under load, a refresh keeps what is cached of unchanged epochs, and new strings join the same bitmaps"""
        sql = "SELECT country, count(DISTINCT page), count(DISTINCT visitor) FROM visits GROUP BY 1"
        judge(admin, sql, "local")
        stop = threading.Event()

        def load():
            with server.connect() as session:
                while not stop.wait(0.01):
                    session.execute("SELECT device, avg(qty) FROM visits GROUP BY 1")

        admin.execute("SELECT device, avg(qty) FROM visits GROUP BY 1")
        with ThreadPoolExecutor(1) as pool:
            loading = pool.submit(load)
            try:
                admin.execute("REFRESH DATASET visits")
                judge(admin, sql, "cache")
                append(15)
            finally:
                stop.set()
            loading.result()
        assert judge(admin, sql, "partials")["providers"].endswith(" 1 scanned")
        assert last_query(admin, "avg(qty)", "scanned_rows")[0] <= visits.DAY_ROWS

    @checked
    def merged_bitmaps():
        """the union of cached bitmaps serves a longer range, and neither a shorter one nor a changed epoch"""
        sql = "SELECT paid, count(DISTINCT visitor), count(DISTINCT page), sum(qty) FROM visits WHERE {} GROUP BY 1"
        judge(admin, sql.format("ts >= '2025-10-24'"))
        append(16)
        assert judge(admin, sql.format("ts >= '2025-10-24'"), "partials")["providers"].endswith(" 1 scanned")
        for start in "2025-10-26", "2025-10-24 12:00", "2025-10-23":
            judge(admin, sql.format(f"ts >= '{start}'"), "partials")
        visits.write(f"{lake}/visits/5.parquet", visits.day_rows(5, salt=1))
        admin.execute("REFRESH DATASET visits")
        judge(admin, sql.format("ts >= '2025-10-24'"), "partials")

    @checked
    def memory():
        """many empty answers, rows cut from large batches and a huge answer stay within the budget"""
        for number in range(80):
            admin.execute("SELECT id FROM visits WHERE device = %s", [f"{number}" + "x" * 30000])
            admin.execute(f"SELECT * FROM visits LIMIT 1 OFFSET {number}")
        assert 3 << 20 < metric(admin, "result_cache_bytes") <= 4 << 20
        assert value(admin, "SELECT sum(memory_usage_bytes) FROM duckdb_memory()") >= 3 << 20
        huge = "SELECT repeat(page, 100) FROM visits LIMIT 9000"
        equal(len(admin.execute(huge).fetchall()), 9000)
        equal(explain(admin, huge)["route"], "local")

    @checked
    def reports():
        """leibrix.queries has the route, the snapshot, its age, the reasons and the cost"""
        sql = "SELECT median(qty) FROM visits WHERE ts >= '2025-10-23' AND ts < '2025-10-25'"
        told = explain(admin, sql)
        admin.execute(sql)
        route, reasons, snapshot, age, *rows = last_query(
            admin, sql, "route, route_reason, snapshot, snapshot_age_ms, estimated_rows, scanned_rows"
        )
        equal((route, snapshot, rows), (told["route"], told["source snapshot"], [2 * visits.DAY_ROWS] * 2))
        assert age >= 0 and "median()" in told["not rollup"] and told["not rollup"] in reasons
        assert isinstance(refusal(admin, "SELECT lbx_merge(1, 1, 1)"), psycopg.Error)


done()
