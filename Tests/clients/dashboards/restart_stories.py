"""What was learned comes back after a restart, before any statement asks for it, and only for roles that may still ask.

restart_stories.py LEIBRIX FOLDER
"""

import itertools
import sys
from pathlib import Path

import visits
from check import checked, done, equal
from own_server import Server
from visits import value, wait_until

program, folder = sys.argv[1:]
ITEMS = "SELECT i::int AS id, (i % 5)::int AS owner, (i * 7919 % 50021)::int AS code FROM range(250000) r(i)"
TILE = """SELECT max(rate), max(token), max(owner) FROM (
    SELECT i.id, i.owner, r.rate * v.factor AS rate, ascii(md5(i.id::text)) AS token FROM {} i
    JOIN rates r ON r.kind = i.id / 125000 JOIN (VALUES (0, 1), (1, 1)) v(kind, factor) ON v.kind = r.kind) r
    WHERE id > %s GROUP BY id < 0"""
bounds = itertools.count(1)
server = Server(program, f"{folder}/server", "--plan-by-cost=false")
saved = Path(f"{folder}/server/data/learned")


def stop():
    server.process.terminate()
    server.process.wait()


def log():
    return Path(f"{folder}/server/log").read_text()


def is_served(session, relation):
    session.execute(TILE.format(relation), [next(bounds)])
    return "stored subquery" in (visits.last_query(admin, "max(token)", "fast_paths")[0] or "")


def stored():
    return value(admin, "SELECT count(*) FROM leibrix.stored_subqueries WHERE state = 'READY'")


def learn(session, relation):
    before = stored()
    for _ in range(4):
        is_served(session, relation)
    wait_until(lambda: stored() > before, f"rows of {relation}")
    assert is_served(session, relation)


def is_indexed():
    return value(admin, "SELECT count(*) FROM leibrix.dataset_indexes WHERE dataset = 'items' AND bytes > 0")


with server:
    admin = server.connect()
    visits.write(f"{folder}/lake/goods.parquet", ITEMS)
    for sql in (
        f"CREATE CATALOG lake WITH (type = 'parquet', uri = 'file://{folder}/lake')",
        "IMPORT DATASETS FROM lake",
        "REFRESH DATASET goods",
        "CREATE TABLE items AS SELECT * FROM goods",
        "CREATE TABLE rates AS SELECT g AS kind, 1 AS rate FROM generate_series(0, 1) g",
        "CREATE USER ann PASSWORD 'p'",
        "GRANT SELECT ON goods, rates TO ann",
    ):
        admin.execute(sql)
    learn(admin, "items")
    # Its last run misses the rows, which must come back all the same.
    with admin.transaction():
        admin.execute("SET TRANSACTION ISOLATION LEVEL SERIALIZABLE")
        admin.execute(TILE.format("items"), [next(bounds)])
    learn(server.connect("ann"), "goods")
    search = "SELECT owner, count(*) FROM items WHERE code = {} GROUP BY 1"
    wait_until(lambda: admin.execute(search.format(next(bounds))) and is_indexed(), "an index")
    # A statement that has used the index only once is not saved.
    for _ in range(2):
        admin.execute(search.format(next(bounds)))
    stop()

with server:
    admin = server.connect()

    @checked
    def restored():
        """stored rows and a table's index are there for the first statement"""
        equal(saved.stat().st_mode & 0o777, 0o600)
        wait_until(lambda: stored() == 2 and is_indexed(), "the builds")
        equal([is_served(admin, "items"), is_served(server.connect("ann"), "goods")], [True, True])
        visits.judge(admin, TILE.format("items"), parameters=[7])

    stop()

learned = saved.read_bytes()
for change in (
    "CREATE POLICY own ON goods USING (owner = 1)",
    "ALTER TABLE goods DISABLE ROW LEVEL SECURITY; REVOKE ALL ON rates FROM ann",
):
    saved.write_bytes(learned[:-9])
    with server:
        server.connect().execute(change)
        assert "recipes.ignored" in log()
    saved.write_bytes(learned)
    Path(f"{folder}/server/log").unlink()
    with server:
        admin = server.connect()

        @checked
        def rights():
            """the statement of a role whose rights have shrunk is not run"""
            wait_until(lambda: "recipe.refused" in log() and stored(), "the refusal")
            equal(stored(), 1)


done()
