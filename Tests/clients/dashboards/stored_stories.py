"""Stored subqueries and leibrix.query_shapes on a real server. PlannerTests has the cases of the planner.

stored_stories.py LEIBRIX FOLDER
"""

import itertools
import sys
import time
from datetime import datetime, timedelta

import visits
from check import checked, done, equal
from own_server import Server, refusal, set_stored_limits
from visits import last_query, wait_until

program, folder = sys.argv[1:]
DAYS = 10
REPORT = """
    SELECT v.ts, v.device, v.amount + v.qty AS amount, md5(v.page) AS token, r.rate
    FROM visits v
    LEFT JOIN LATERAL (SELECT rate FROM rates WHERE since <= v.ts ORDER BY since DESC LIMIT 1) r ON true"""
minutes = itertools.count()


def tile():
    since = f"TIMESTAMP '{visits.FIRST_DAY}' + INTERVAL '{next(minutes)} minutes'"
    return f"SELECT device, sum(amount * rate), max(token) FROM report WHERE ts >= {since} GROUP BY 1"


def reads_stored_rows(session):
    """Runs one more tile, and compares its answer with the plain plan's."""
    sql = tile()
    found = visits.answer(session, sql)
    (fast_paths,) = last_query(admin, sql, "fast_paths")
    session.execute("SET acceleration = off")
    equal(found, visits.answer(session, sql))
    session.execute("RESET acceleration")
    return "stored subquery" in (fast_paths or "")


def load_rates(rate):
    since = f"TIMESTAMP '{visits.FIRST_DAY}' + INTERVAL (i) DAY"
    rows = f"SELECT {since} AS since, (i + {rate})::INT AS rate FROM range(9) r(i)"
    visits.write(f"{folder}/lake/rates.parquet", rows)
    admin.execute("CREATE DATASET IF NOT EXISTS rates FROM lake.rates")
    admin.execute("REFRESH DATASET rates")


def learn():
    for _ in range(3):
        admin.execute(tile())
    ready = "SELECT count(*) FROM leibrix.stored_subqueries WHERE state = 'READY'"
    wait_until(lambda: visits.value(admin, ready), "a stored subquery")
    assert reads_stored_rows(admin)


set_stored_limits(quietSeconds=1)
# A plan that measures as slower would keep its statements from teaching.
with Server(program, f"{folder}/server", "--plan-by-cost=false") as server:
    admin = server.connect()
    visits.create_lake(admin, f"{folder}/lake", DAYS)
    visits.create(admin, "visits")
    load_rates(1)
    admin.execute(f"CREATE VIEW report AS {REPORT}")

    @checked
    def learning():
        """a view that tiles repeat is stored, and listed with its datasets and hits"""
        learn()
        listed = "SELECT datasets, rows, hits > 0 FROM leibrix.stored_subqueries WHERE state = 'READY'"
        equal(admin.execute(listed).fetchall(), [("rates, visits", DAYS * visits.DAY_ROWS + 50, True)])
        ledger = "SELECT relation, hits > 0, spent_ms > 0 FROM leibrix.memory WHERE kind = 'stored subquery'"
        equal(admin.execute(ledger).fetchall(), [("rates, visits", True, True)])
        own, statement = admin.execute("SELECT query, statement FROM leibrix.stored_subqueries").fetchone()
        assert "FROM visits" in own and "md5(" in own and "sum(" not in own and "sum(" in statement, own

    @checked
    def kept():
        """a statement with a generic plan finds the stored rows that any other finds"""
        for minute in range(60):
            sql = f"SELECT sum(amount * rate) FROM report WHERE ts >= '{visits.FIRST_DAY} 01:{minute:02}:00'"
            admin.execute(sql)
            (paths,) = last_query(admin, sql, "fast_paths")
            assert "stored subquery" in paths, sql
            if "generic plan" in paths:
                return
        raise AssertionError("it got no generic plan")

    @checked
    def access():
        """privileges are those of the statement as written, and a policy filters the shared rows"""
        admin.execute("CREATE USER web PASSWORD 'p'")
        with server.connect("web") as web:
            equal(refusal(web, tile()).sqlstate, "42501")
            admin.execute("GRANT SELECT ON report TO web")
            admin.execute("CREATE POLICY phones ON visits TO web USING (device = 'phone')")
            equal([row[0] for row in web.execute(tile())], ["phone"])
            assert reads_stored_rows(web)
            shown = web.execute("SELECT query, rows, reason FROM leibrix.stored_subqueries").fetchall()
            equal(set(shown), {("<insufficient privilege>", None, None)})
            shown = web.execute("SELECT state, hits, spent_ms FROM leibrix.stored_subqueries").fetchall()
            equal(set(shown), {("<insufficient privilege>", None, None)})

    @checked
    def reasons():
        """leibrix.queries says why the stored rows were not read, as EXPLAIN does"""
        sql = "SELECT min(token) FROM (SELECT visitor, token FROM by_visitor) r WHERE visitor > 0"
        admin.execute(f"CREATE VIEW by_visitor AS {REPORT.replace('v.ts,', 'v.ts, v.visitor,')}")
        # A second statement of one tile would get a template, which looks for no stored subqueries.
        obstacle = visits.explain(admin, sql.replace("min(token)", "count(token)"))["no stored subquery"]
        admin.execute(sql)
        (reason,) = last_query(admin, sql, "route_reason")
        assert "lack a column" in obstacle and reason.endswith("; no stored subquery: " + obstacle), (obstacle, reason)
        equal(visits.value(admin, "SELECT min(unread_ms) FROM leibrix.stored_subqueries"), 0)

    @checked
    def refresh():
        """after a refresh the old rows serve nobody"""
        load_rates(2)
        assert not reads_stored_rows(admin)

    @checked
    def shapes():
        """statements that differ in their literals are one shape"""
        sql = """SELECT calls, cpu_ms, max_elapsed_ms >= mean_elapsed_ms FROM leibrix.query_shapes
            WHERE "user" = 'admin' AND query LIKE '%max%token%'"""
        ((calls, cpu_ms, is_ordered),) = admin.execute(sql).fetchall()
        assert calls > 3 and cpu_ms > 0 and is_ordered, (calls, cpu_ms, is_ordered)

    @checked
    def tables():
        """rows that are stored of two tables follow a commit to either, and outlast one to a third"""
        admin.execute("CREATE TABLE lines AS SELECT i AS id, i / 6 AS sale, 1 AS qty FROM range(210000) r(i)")
        admin.execute("CREATE TABLE sales AS SELECT i AS sale, 1 AS factor FROM range(35000) r(i)")
        admin.execute(
            "CREATE VIEW totals AS SELECT sale, sum(qty * factor) AS qty, string_agg(id::text, '' ORDER BY id) AS ids "
            "FROM lines JOIN sales USING (sale) GROUP BY 1"
        )

        def total():
            sql = f"SELECT sum(qty), sum(length(ids) + {next(minutes)}) FROM totals"
            return visits.value(admin, sql), "stored subquery" in (last_query(admin, sql, "fast_paths")[0] or "")

        for _ in range(3):
            total()
        ready = "SELECT count(*) FROM leibrix.stored_subqueries WHERE state = 'READY' AND datasets LIKE '%sales%'"
        wait_until(lambda: visits.value(admin, ready), "a stored subquery over the tables")
        for change, wanted in [
            ("UPDATE products SET price = 0", 210_000),
            ("UPDATE lines SET qty = 2 WHERE id = 0", 210_001),
            ("UPDATE sales SET factor = 2 WHERE sale = 1", 210_007),
        ]:
            admin.execute(change)
            equal(total(), (wanted, True))

    @checked
    def customers():
        """one text earns a stored subquery when a trusted role sends it for several customers, who keep their rows"""
        visits.create(admin, "orders")
        admin.execute(f"CREATE VIEW billed AS {REPORT.replace('FROM visits', 'FROM orders')}")
        admin.execute("CREATE USER app PASSWORD 'p'; ALTER ROLE app TRUSTED_SQL; GRANT SELECT ON billed TO app")
        admin.execute("CREATE POLICY own ON orders TO app USING (ts >= current_setting('app.since')::timestamp)")
        sql = "SELECT device, sum(amount * rate), max(token) FROM billed {} GROUP BY 1"
        with server.connect("app") as app, server.connect() as plain:
            plain.execute("SET acceleration = off")

            def next_customer_reads_stored_rows():
                since = datetime.fromisoformat(visits.FIRST_DAY) + timedelta(minutes=next(minutes))
                app.execute(f"SET app.since = '{since}'")
                equal(visits.answer(app, sql.format("")), visits.answer(plain, sql.format(f"WHERE ts >= '{since}'")))
                # A build waits for a pause.
                time.sleep(1.5)
                return "stored subquery" in (last_query(admin, sql.format(""), "fast_paths")[0] or "")

            wait_until(next_customer_reads_stored_rows, "a stored subquery for the customers")
            assert next_customer_reads_stored_rows()

done()
