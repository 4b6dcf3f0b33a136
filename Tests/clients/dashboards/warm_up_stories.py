"""What would delay a first run is built by a warm-up, and the next run finds it.

warm_up_stories.py LEIBRIX FOLDER
"""

import sys

import visits
from check import checked, done, equal
from own_server import Server
from visits import last_query, metric, wait_until

program, folder = sys.argv[1:]
LOGS = """
    SELECT i AS id, (hash(i) % 4000)::INT AS customer, 'https://shop.example/item/' || hash(-i) % 100000 AS url,
        'account ' || i * 11 % 20000 AS account, (i % 9)::INT AS qty FROM range(400000) r(i)"""
ACCOUNTS = "SELECT 'account ' || i AS account, (i % 5)::INT AS tier FROM range(150000) r(i)"
JOINED = "SELECT tier, median(qty) FROM logs JOIN {} USING (account) WHERE qty > {} GROUP BY 1"


def run(sql):
    """Compares its answer with the plain plan's, and returns its fast paths and scanned rows."""
    found = visits.answer(admin, sql)
    fast_paths, scanned_rows = last_query(admin, sql, "fast_paths, scanned_rows")
    admin.execute("SET acceleration = off")
    visits.assert_agree(found, visits.answer(admin, sql), sql)
    admin.execute("RESET acceleration")
    return fast_paths or "", scanned_rows


def run_cold(sql):
    before = metric(admin, "warm_ups_total")
    result = run(sql)
    wait_until(lambda: metric(admin, "warm_ups_total") > before, f"the warm-up of {sql}")
    return result


# Without reruns no shape is compared with its plain plan, and so none changes its route.
OPTIONS = "--rerun-cpu=0", "--result-cache=0", "--auto-rollups=false", "--stored-subqueries=false"
with Server(program, f"{folder}/server", *OPTIONS) as server:
    admin = server.connect()
    for name, rows in ("logs", LOGS), ("accounts", ACCOUNTS), ("owners", ACCOUNTS):
        visits.write(f"{folder}/lake/{name}.parquet", rows)
    admin.execute(f"CREATE CATALOG lake WITH (type = 'parquet', uri = 'file://{folder}/lake')")
    for name in "logs", "accounts", "owners":
        visits.create(admin, name, name, "dialect = 'postgres'")

    @checked
    def ids():
        """the values of a large column are numbered in the background, also those of a table"""
        admin.execute("CREATE TABLE pages AS SELECT id, url FROM logs")
        for relation in "logs", "pages":
            before = metric(admin, "kernel_cache_bytes")
            run_cold(f"SELECT count(*) FROM {relation} WHERE url LIKE '%77%'")
            assert metric(admin, "kernel_cache_bytes") > before + 2_000_000, relation
            run(f"SELECT count(*) FROM {relation} WHERE url LIKE '%78%'")

    @checked
    def join_index():
        """a plan does without a large join index, and is made again once that is there"""
        sql = JOINED.format("accounts", 1)
        assert "join index" not in run_cold(sql)[0]
        equal(["join index" in run(own)[0] for own in (sql, JOINED.format("accounts", 2))], [True, True])

    @checked
    def no_warm_up():
        """a statement that cannot run again builds its join index itself"""
        assert "join index" in visits.explain(admin, JOINED.format("owners", 1))["fast paths"]
        assert "join index" in run(JOINED.format("owners", 1))[0]

    @checked
    def index():
        """an index that is due is built in the background"""
        sql = "SELECT sum(qty) FROM logs WHERE customer = {}"
        equal([run(sql.format(customer))[1] for customer in range(3)], [400_000] * 3)
        equal(run_cold(sql.format(3))[1], 400_000)
        assert run(sql.format(4))[1] < 4_000

    equal(metric(admin, "warm_ups_total"), 4)

done()
