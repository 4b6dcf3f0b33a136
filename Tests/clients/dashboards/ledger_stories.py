"""The ledger of memory and the scheduler of background work, with users' defaults.

ledger_stories.py LEIBRIX FOLDER
"""

import itertools
import sys
from concurrent.futures import ThreadPoolExecutor

import visits
from check import checked, done, equal
from own_server import Server
from visits import last_query, metric, value, wait_until

program, folder = sys.argv[1:]
MB = 1 << 20
TILE = """SELECT shop, count(DISTINCT amount) FROM sales s
    WHERE EXISTS (SELECT FROM tickets t WHERE t.buyer = s.buyer AND t.score > {}) GROUP BY 1"""
SOURCES = {
    "sales": "SELECT i AS id, i % 20 AS shop, i % 977 AS amount, i * 7919 % 1000000 AS buyer FROM range(300000) r(i)",
    "tickets": "SELECT i // 2 * 10 AS buyer, i * 31 % 1000 AS score FROM range(200000) r(i)",
    "shops": "SELECT i AS shop, i % 3 AS region FROM range(20) r(i)",
}
numbers = itertools.count()


def held(condition, column="bytes"):
    return value(admin, f"SELECT coalesce(sum({column}), 0) FROM leibrix.memory WHERE {condition}")


def is_checked():
    name = f"total_{next(numbers)}"
    admin.execute(f"SELECT shop, sum(amount) AS {name} FROM sales WHERE id > {next(numbers)} GROUP BY 1")
    wait_until(lambda: not metric(admin, "background_jobs_waiting") + metric(admin, "background_jobs_running"), "rest")
    return last_query(admin, f"AS {name} ", "answer_check") == ("equal",)


with Server(program, f"{folder}/server", "--memory=100MB", "--threads=2") as server:
    admin = server.connect()
    for name, rows in SOURCES.items():
        visits.write(f"{folder}/lake/{name}.parquet", rows)
    admin.execute(f"CREATE CATALOG lake WITH (type = 'parquet', uri = 'file://{folder}/lake')")
    for name in SOURCES:
        visits.create(admin, name, name, "dialect = 'postgres'")

    @checked
    def join_indexes():
        """join indexes are listed, and answers are still checked when they fill over half of the memory"""

        def is_full():
            # Each alias makes a new shape, which has not yet been measured against its plain plan.
            number = next(numbers)
            admin.execute(TILE.format(number).replace("shop", f"shop AS shop_{number}"))
            return held("kind = 'join index' AND relation = 'tickets' AND budget = 'memory'") > 55 * MB

        wait_until(is_full, "many join indexes")
        assert held("kind = 'join index'", "hits") and held("kind = 'join index'", "spent_ms")
        wait_until(is_checked, "a check")
        assert metric(admin, "join_index_bytes") > 50 * MB

    @checked
    def dropped():
        """join indexes and results go with their relation, and those of others stay"""
        kept = "SELECT region, count(DISTINCT amount) FROM sales JOIN shops USING (shop) GROUP BY 1"
        admin.execute(kept)
        results = held("kind = 'result'", "entries")
        admin.execute("DROP DATASET tickets")
        wait_until(lambda: not held("relation LIKE '%tickets%'"), "no memory for tickets")
        wait_until(lambda: 0 < held("kind = 'result'", "entries") < results - 10, "fewer results")
        assert held("kind = 'join index' AND relation = 'shops'")

    @checked
    def never_idle():
        """background work goes on beside a statement that does not end"""
        with server.connect() as busy, ThreadPoolExecutor(1) as pool:
            running = pool.submit(busy.execute, "SELECT sleep_ms(50) FROM range(100000)")
            try:
                wait_until(lambda: metric(admin, "statements_running") > 1, "the long statement")
                wait_until(is_checked, "a check")
                assert not running.done()
            finally:
                busy.cancel()

    @checked
    def restricted():
        """a user under a row policy sees nothing of what was learned over that relation"""
        for name in "sales", "shops":
            admin.execute(f"CREATE ROLLUP of_{name} ON {name} AS SELECT shop, count(*) FROM {name} GROUP BY 1")
            admin.execute(f"CREATE INDEX {name}_shop ON {name} (shop)")
        assert held("kind = 'rollup' AND relation = 'sales' AND name = 'of_sales'", "spent_ms")
        admin.execute("CREATE USER ana PASSWORD 'p'; GRANT SELECT ON sales, shops TO ana")
        with server.connect("ana") as ana:

            def seen():
                tables = "rollups", "dataset_indexes"
                return [{name for (name,) in ana.execute(f"SELECT dataset FROM leibrix.{table}")} for table in tables]

            equal(seen(), [{"sales", "shops"}] * 2)
            assert metric(ana, "rollup_bytes")
            admin.execute("CREATE POLICY own ON sales TO ana USING (shop = 1)")
            equal(seen(), [{"shops"}] * 2)
            equal((metric(ana, "rollup_bytes"), value(ana, "SELECT count(*) FROM leibrix.memory")), (None, 0))

    @checked
    def long_statements():
        """what is kept of past statements is limited in bytes"""
        for number in range(40):
            admin.execute(f"SELECT count(*) FROM shops WHERE shop::text <> '{number}{'x' * 50000}'")
        for kind in "plan", "statement":
            wait_until(lambda kind=kind: 4 * MB < held(f"kind = '{kind}'") <= 24 * MB, f"the limit of each {kind}")

    @checked
    def tenants():
        """a tenant sees its own memory, and the server's administrator that of all"""
        with server.tenant("acme") as acme:
            equal(acme.execute("SELECT DISTINCT tenant FROM leibrix.memory").fetchall(), [("acme",)])
            assert held("tenant = 'acme'")

done()
