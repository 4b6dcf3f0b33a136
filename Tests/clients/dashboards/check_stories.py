"""Statements that run again without acceleration, and what EXPLAIN says of fast paths.

check_stories.py LEIBRIX FOLDER
"""

import glob
import os
import shutil
import sys

import visits
from check import checked, checked_hidden, done, equal, is_hidden_only
from own_server import Server
from visits import explain, last_query, metric, value, wait_until

program, folder = sys.argv[1:]
# The whole CPU as the budget, so that every shape's first run is checked.
OPTIONS = "--rerun-cpu=100", "--auto-rollups=false"
TOP = "SELECT page, count(*) AS n FROM visits GROUP BY 1 ORDER BY 2 DESC"
# Without the first, a join index is built anew when a key has changed. The second would be cheaper than a plain plan.
NO_EXTENDING = "SET disabled_rewrites = 'index of a dimension''s changes, generic plan'"
CHANGE_PAGES = "UPDATE pages SET n = n + 1, page = page || repeat('x', id - 20) WHERE id IN (20, 21)"
VERDICTS = {
    "equal": [
        "SELECT country, count(*), sum(amount), avg(qty), count(DISTINCT visitor) FROM visits GROUP BY 1",
        "SELECT device, sum(weight - 71), avg(weight), stddev(weight), median(weight) "
        "FROM visits GROUP BY 1 ORDER BY 2",
        "SELECT kind, sum(qty) FROM visits JOIN products USING (product) GROUP BY 1 ORDER BY 2 DESC",
        "SELECT d, sum(qty) - lag(sum(qty)) OVER (ORDER BY d) FROM visits GROUP BY d",
        "SELECT count(*) FROM visits WHERE qty > (SELECT max(qty) - 2 FROM visits WHERE paid)",
        "SELECT now(), 'now'::timestamptz, max(ts) FROM visits WHERE tz < now()",
        f"SELECT sum(n) FROM ({TOP} LIMIT 7) t",
        f"SELECT min(page) FROM ({TOP}, 1 LIMIT 7) t",
    ],
    "equal in part": [
        f"{TOP} LIMIT 100 OFFSET 50",
        "SELECT page, max(qty) FROM visits GROUP BY 1 LIMIT 5",
        "SELECT DISTINCT ON (device) device, d, id FROM visits ORDER BY device, d DESC",
        "SELECT id, d FROM (SELECT *, row_number() OVER (PARTITION BY device ORDER BY d) AS n FROM visits) v "
        "WHERE n = 1",
        "SELECT string_agg(page, ''), any_value(page), sum(n) "
        "FROM (SELECT page, count(*) AS n FROM visits GROUP BY 1) v",
        "SELECT page, row_number() OVER (ORDER BY max(qty)) FROM visits GROUP BY 1",
        "SELECT device, sum(weight)::text, round(sum(weight) * 1e12) FROM visits GROUP BY 1",
        "SELECT id, ts FROM visits ORDER BY ts DESC LIMIT 50000",
    ],
    "open": [
        "SELECT page FROM visits GROUP BY 1 HAVING sum(weight) > 12000",
        f"SELECT count(*) FROM visits JOIN ({TOP} LIMIT 100) t USING (page) WHERE paid",
        "SELECT count(*), statement_timestamp() AS as_of FROM visits WHERE qty = 1",
        "SELECT at, (SELECT max(qty) FROM visits) "
        "FROM generate_series(statement_timestamp(), now() + interval '1 hour', interval '1 day') s(at)",
    ],
}


def verdict(sql):
    wait_until(lambda: last_query(admin, sql[-60:], "answer_check")[0], f"the check of {sql}")
    return last_query(admin, sql[-60:], "answer_check")[0]


def run(session, sql):
    session.execute(sql)
    return verdict(sql)


def segment(rollup):
    for path in glob.glob(f"{folder}/server/data/rollups/*/*/*/rollup.json"):
        with open(path) as manifest:
            if f'"{rollup}"' in manifest.read():
                return glob.glob(os.path.dirname(path) + "/*.segment")[0]


with Server(program, f"{folder}/server", *OPTIONS) as server:
    admin = server.connect()
    visits.create_lake(admin, f"{folder}/lake")
    visits.create(admin, "visits", options="time_column = 'ts', granularity = 'day', dialect = 'postgres'")

    @checked
    def verdicts():
        """what SQL leaves open is no mismatch, and the rest of an answer is compared"""
        found = [(sql, run(admin, sql), wanted) for wanted, queries in VERDICTS.items() for sql in queries]
        equal([entry for entry in found if entry[1] != entry[2]], [])

    @checked_hidden
    def role():
        """a rerun has the statement's policies, settings and parameters, and leaves no record"""
        admin.execute("CREATE USER ana PASSWORD 'p'; GRANT SELECT ON visits TO ana")
        admin.execute("CREATE POLICY own ON visits TO ana USING (country = 'DE')")
        with server.connect("ana") as ana:
            ana.execute("SET TimeZone = 'Asia/Tokyo'")
            ana.execute("SELECT tz::date AS local_day, count(*) FROM visits WHERE qty > %s GROUP BY 1", [3])
        equal(verdict("AS local_day"), "equal")
        equal(value(admin, "SELECT count(*) FROM leibrix.queries WHERE query LIKE 'SELECT tz::date%'"), 1)
        admin.execute("DROP POLICY own ON visits")

    @checked
    def tables():
        """a rerun sees a table as its statement did, whatever is written or dropped afterwards"""
        admin.execute("CREATE TABLE events AS SELECT i::int AS id, (i % 7)::int AS kind FROM range(210000) r(i)")
        for number, measure in enumerate(["count(*)", "sum(id)", "min(id)"]):
            sql = f"SELECT kind, {measure} FROM events GROUP BY 1"
            admin.execute(f"{sql}; DELETE FROM events WHERE id = {number}")
            equal(verdict(sql), "equal")
        admin.execute("SELECT kind, max(id) FROM events GROUP BY 1; DROP TABLE events")

    @checked
    def explained():
        """EXPLAIN names the fast paths and the obstacles of the others, and none without acceleration"""
        admin.execute("CREATE TABLE kinds AS SELECT DISTINCT product, kind FROM products")
        sql = "SELECT kind, median(qty) FROM visits JOIN {} USING (product) GROUP BY 1"
        taken = explain(admin, sql.format("kinds"))["fast paths"]
        equal(set(taken.split(", ")) >= {"join index", "scan kernels", "per-epoch aggregate"}, True)
        admin.execute(sql.format("kinds"))
        equal(last_query(admin, "JOIN kinds", "fast_paths"), (taken,))
        assert "key repeats in products" in explain(admin, sql.format("products"))["no join index"]
        assert ("Fast Paths: " + taken,) in admin.execute("EXPLAIN " + sql.format("kinds")).fetchall()
        assert "key repeats" in str(value(admin, "EXPLAIN (FORMAT json) " + sql.format("products")))
        latest = "SELECT id FROM visits ORDER BY ts DESC LIMIT 3"
        equal(explain(admin, latest)["fast paths"], "latest rows first")
        admin.execute("SET acceleration = off")
        told = [explain(admin, query) for query in (latest, sql.format("kinds"))]
        admin.execute("RESET acceleration")
        equal(["fast paths" in own for own in told], [False, False])

    equal(metric(admin, "answer_mismatches_total"), 0)
    if is_hidden_only:
        done()
    for name, measure in ("least", "min"), ("greatest", "max"):
        admin.execute(f"CREATE ROLLUP {name} ON visits AS SELECT paid, {measure}(visitor) FROM visits GROUP BY paid")
    visits.wait_for_rollups(admin)

# A sound file with wrong numbers.
shutil.copy(segment("greatest"), segment("least"))

with Server(program, f"{folder}/server", *OPTIONS, "--plan-by-cost=true", audits=False) as server:
    admin = server.connect()

    @checked
    def mismatch():
        """a wrong answer is logged without its rows, leaves the cache, and ends its shape's acceleration"""
        sql = "SELECT paid, min(visitor) + {} FROM visits GROUP BY 1 ORDER BY 1"
        wait_until(lambda: explain(admin, sql.format(0))["route"] == "rollup", "the rollups")
        equal(run(admin, "SELECT paid, max(visitor) FROM visits GROUP BY 1"), "equal")
        derived = "SELECT count(*) FROM leibrix.memory WHERE relation = 'visits' AND kind <> 'rollup'"
        equal(run(admin, "SELECT page, sum(qty) FROM visits GROUP BY 1"), "equal")
        assert value(admin, derived)
        wrong = admin.execute(sql.format(7000000)).fetchall()
        equal(verdict(sql.format(7000000)), "mismatch")
        equal([metric(admin, name) for name in ("answer_mismatches_total", "result_cache_entries")], [1, 0])
        equal(value(admin, derived), 0)
        (line,) = [line for line in open(f"{server.folder}/log") if "answer.mismatch" in line]
        assert last_query(admin, "+ 7000000", "fingerprint")[0] in line and str(wrong[0][1]) not in line, line
        assert "reference_agrees_with" in line and "plain" in line, line
        assert admin.execute(sql.format(7000000)).fetchall() != wrong
        told = visits.judge(admin, sql.format(1), "local")
        assert "differed" in told["no acceleration"] and "fast paths" not in told, told
        assert "fast paths" in explain(admin, "SELECT device, min(visitor) FROM visits GROUP BY 1")

    @checked
    def cheaper():
        """a shape whose join index is built anew for a few rows gets the plain plan, and tries acceleration again"""
        admin.execute(
            "CREATE TABLE pages AS SELECT i::int AS id, '/page/number/' || i AS page, 0 AS n FROM range(190000) r(i)"
        )
        sql = (
            "SELECT n, median(qty) FROM visits JOIN pages USING (page) "
            "WHERE pages.id = 20 AND ts < '2025-10-23' GROUP BY 1"
        )

        def is_plain():
            admin.execute(CHANGE_PAGES)
            equal([row[0] for row in admin.execute(sql)], [value(admin, "SELECT max(n) FROM pages")])
            return last_query(admin, "JOIN pages", "fast_paths") == (None,)

        admin.execute(NO_EXTENDING)
        wait_until(is_plain, "the plain plan")
        assert "plain plan of its shape" in explain(admin, sql)["no acceleration"]
        equal([is_plain() for _ in range(8)], [True] * 7 + [False])
        equal(metric(admin, "plain_plans_total"), 8)
        wait_until(lambda: metric(admin, "demand_reports_total"), "the report of a plain run's demand")

    @checked
    def customers():
        """only the customers of a trusted role share the plan of a shape, whose reason shows CPU times"""
        admin.execute("CREATE USER app PASSWORD 'p'; CREATE USER viewer PASSWORD 'p'; ALTER ROLE app TRUSTED_SQL")
        admin.execute("GRANT SELECT ON visits, pages TO app, viewer")
        admin.execute("CREATE POLICY own ON visits TO app, viewer USING (paid = current_setting('app.paid')::bool)")
        sql = (
            "SELECT n, median(weight) FROM visits JOIN pages USING (page) "
            "WHERE pages.id = 20 AND ts < '2025-10-23' GROUP BY 1"
        )

        def is_shared(user):
            def is_plain():
                admin.execute(CHANGE_PAGES)
                session.execute(sql)
                return "no acceleration" in explain(session, sql)

            with server.connect(user) as session:
                session.execute(f"{NO_EXTENDING}; SET app.paid = 'true'")
                wait_until(is_plain, f"the plain plan of {user}")
                session.execute("SET app.paid = 'false'")
                return "no acceleration" in explain(session, sql)

        equal([is_shared("app"), is_shared("viewer")], [True, False])


# Without this guard, the plain plan loses the rows whose order is NULL.
os.environ["LBX_UNGUARDED_RULES"] = "top_n_window_elimination"
with Server(program, f"{folder}/unguarded", *OPTIONS) as server:
    admin = server.connect()
    admin.execute("CREATE TABLE sales AS SELECT i AS id, i % 50 AS shop, i % 3 AS items FROM range(1, 204000) r(i)")
    BEST = (
        "SELECT count(*) FROM (SELECT id, row_number() OVER (PARTITION BY shop ORDER BY 60 / nullif(items, 0)) AS n "
        "FROM sales WHERE id <= 150) s WHERE n <= 3"
    )

    @checked
    def plain_is_wrong():
        """a shape stays accelerated if the reference mode agrees with that answer"""
        equal(value(admin, BEST), 150)
        equal(verdict(BEST), "mismatch")
        (line,) = [line for line in open(f"{server.folder}/log") if "answer.mismatch" in line]
        assert "accelerated" in line, line
        equal([value(admin, BEST) for _ in range(3)], [150] * 3)

    @checked
    def reference_mode():
        """the reference mode does without a faulty rule, for its own statements alone"""
        with server.connect() as plain, server.connect() as reference:
            for session in plain, reference:
                session.execute("SET acceleration = off")
            with reference.transaction():
                reference.execute("SET LOCAL reference_mode = on")
                equal([value(session, BEST) for session in (plain, reference, plain)], [100, 150, 100])
            equal(value(reference, BEST), 100)


done()
