"""Learning costs no more than statements have paid, and what would cost more than it saves is not built.

learning_pays.py LEIBRIX FOLDER
"""

import itertools
import sys

import visits
from check import checked, done, equal
from own_server import Server, set_opening_balance, set_stored_limits
from visits import metric, value, wait_until

program, folder = sys.argv[1:]
EVENTS = """SELECT i AS id, i // 4 AS visit,
    json_object('kind', i // 3 % 7, 'text', repeat(md5((i // 3)::text), 8)) AS body
    FROM range(300000) r(i)"""
# A statement reads a two-hundredth of what a build would.
RECENT = """SELECT count(DISTINCT token) FROM (
    SELECT visit, max(md5(id::text)) AS token FROM events GROUP BY 1
) v WHERE visit > {}"""

TILE = "SELECT device, count(*), max(length(md5(page))) FROM visits WHERE country <> 'land {}' GROUP BY 1"
numbers = itertools.count()


def earned_ms():
    statements = value(admin, "SELECT sum(cpu_ms) FROM leibrix.query_shapes")
    return statements + value(admin, "SELECT coalesce(sum(greatest(saved_ms, 0)), 0) FROM leibrix.learning")


set_opening_balance(0)
with Server(program, f"{folder}/account", "--result-cache=0", "--rerun-cpu=0") as server:
    admin = server.connect()
    visits.create_lake(admin, f"{folder}/visits", days=40)
    visits.create(admin, "visits")

    @checked
    def account():
        """with an empty account a rollup is built as statements pay for it, and is listed with its cost and gain"""

        def is_ready():
            admin.execute(TILE.format(next(numbers)))
            spent = value(admin, "SELECT coalesce(sum(spent_ms), 0) FROM leibrix.learning")
            assert spent <= earned_ms() + 500, spent
            return value(admin, "SELECT count(*) FROM leibrix.rollups WHERE state = 'READY' AND hits > 2")

        wait_until(is_ready, "a rollup")
        visits.judge(admin, TILE.format("x"), "rollup")
        listed = "SELECT kind, relation, spent_ms > 0, uses > 0 FROM leibrix.learning WHERE kind LIKE 'rollup%'"
        rows = set(admin.execute(listed).fetchall())
        assert rows >= {("rollup", "visits", True, True), ("rollup advice", "visits", True, False)}, rows

    @checked
    def declared():
        """a declared rollup is not charged"""
        admin.execute("CREATE ROLLUP asked ON visits AS SELECT product, sum(qty) FROM visits GROUP BY 1")
        equal(value(admin, "SELECT state FROM leibrix.rollups WHERE name = 'asked'"), "READY")
        equal(value(admin, "SELECT count(*) FROM leibrix.learning WHERE name = 'asked'"), 0)

    @checked
    def own_accounts():
        """another tenant has an account of its own, and only administrators see one"""
        admin.execute("CREATE USER ana PASSWORD 'p'")
        with server.connect("ana") as ana, server.tenant("acme") as acme:
            equal(value(ana, "SELECT count(*) FROM leibrix.learning"), 0)
            equal(value(acme, "SELECT count(*) FROM leibrix.learning WHERE tenant <> 'acme'"), 0)
        assert metric(admin, "learning_balance_microseconds") is not None


set_stored_limits(gainFactor=1)
with Server(program, f"{folder}/server", "--plan-by-cost=false", "--result-cache=0") as server:
    admin = server.connect()
    visits.write(f"{folder}/lake/events.parquet", EVENTS)
    admin.execute(f"CREATE CATALOG lake WITH (type = 'parquet', uri = 'file://{folder}/lake')")
    admin.execute("IMPORT DATASETS FROM lake")
    admin.execute("REFRESH DATASET events")

    @checked
    def documents():
        """documents that hardly repeat get no value numbers"""
        for least in range(5):
            admin.execute(f"SELECT body ->> 'kind', count(DISTINCT visit) FROM events WHERE id > {least} GROUP BY 1")
        assert visits.metric(admin, "kernel_cache_bytes") < 4_000_000

    @checked
    def history():
        """a sample shows that all history is too costly for statements that read its end"""
        bounds = itertools.count(74_600)

        def is_declined():
            admin.execute(RECENT.format(next(bounds)))
            declined = "SELECT count(*) FROM leibrix.stored_subqueries WHERE reason LIKE '%more than its statements%'"
            return visits.value(admin, declined)

        visits.wait_until(is_declined, "a declined build")


done()
