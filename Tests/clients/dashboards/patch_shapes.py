"""Stored subqueries of many shapes follow the refreshes of datasets by patches, and agree with the reference mode.

patch_shapes.py LEIBRIX FOLDER
"""

import itertools
import sys
import time
from functools import partial

import visits
from check import check, checked, done, equal
from lakes import duckdb
from own_server import Server

program, folder = sys.argv[1:]
ROWS = {
    "lines": """SELECT i::int AS id, (i // 6)::int AS sale, 'c' || i // 6 AS code, (i % 90)::int AS qty,
        TIMESTAMPTZ '2024-01-01 00:00:00+00' + to_minutes(i * 7) AS sold FROM range(66000) r(i)""",
    "sales": """SELECT i AS id, (i % 2000)::int AS party, (i - 1)::int AS prior, 'c' || i AS code
        FROM range(11000) r(i)""",
    "parties": "SELECT i::int AS id, 'n' || i % 50 AS name FROM range(2000) r(i)",
}
# No cached partial can serve it, so its subquery is worth storing.
TOKEN = "md5(string_agg(md5(l.id::text), '' ORDER BY l.id))"
SHAPES = {
    "outer joins": f"""SELECT s.id, concat(count(l.id), max(name)), {TOKEN} FROM sales s
        LEFT JOIN lines l ON l.sale = s.id LEFT JOIN parties p ON p.id = s.party GROUP BY 1""",
    "self join": f"""SELECT a.id, sum(qty + b.party), {TOKEN} FROM sales a
        LEFT JOIN sales b ON b.id = a.prior LEFT JOIN lines l ON l.sale = b.id GROUP BY 1""",
    "NOT IN": f"""SELECT sale, count(*), {TOKEN} FROM lines l
        WHERE qty NOT IN (SELECT party FROM sales s WHERE s.id = l.sale) GROUP BY 1""",
    "window": "SELECT sale, sum(qty) OVER (PARTITION BY sale ORDER BY id), md5(md5(id::text)) FROM lines",
    "local day": f"""SELECT date_trunc('day', sold AT TIME ZONE 'Europe/Prague'), count(DISTINCT sale), {TOKEN}
        FROM lines l GROUP BY 1""",
    "union": f"""SELECT sale, sum(id), {TOKEN}
        FROM (SELECT sale, id FROM lines UNION ALL SELECT id, party FROM sales) l GROUP BY 1""",
    "text key": f"SELECT code, sum(party), {TOKEN} FROM lines l JOIN sales USING (code) GROUP BY 1",
    "unread join": f"SELECT sale, count(*), {TOKEN} FROM lines l LEFT JOIN sales s ON s.id = l.sale GROUP BY 1",
}
CHANGES = {
    "moved and NULL keys": """UPDATE lines SET sale = NULL WHERE id IN (7, 8);
        UPDATE lines SET sale = 50, code = 'c50', sold = '2024-10-26 22:30:00+00' WHERE id = 600""",
    "all inputs at once": """UPDATE lines SET qty = 99 WHERE sale IS NULL OR id = 181;
        UPDATE parties SET name = 'new' WHERE id = 30; UPDATE sales SET party = NULL, prior = 900 WHERE id = 40""",
    "a repeated key, and values beyond the old bounds": """INSERT INTO sales
        VALUES (60, 5, 3, 'c60'), (900000, 7, 60, 'longer than any other code'), (NULL, 1, 1, NULL);
        INSERT INTO lines VALUES (900001, 900000, 'longer than any other code', 200000000, NULL)""",
    "emptied groups": "DELETE FROM lines WHERE id >= 65990; DELETE FROM sales WHERE id > 10990",
}
divisors = itertools.count(10**6)


def tile(shape):
    return f"""SELECT count(*), sum(hashtext(concat(k, '|', v, '|', w))::bigint % {next(divisors)})
        FROM ({SHAPES[shape]}) r(k, v, w)"""


def shown(total):
    return visits.value(admin, f"SELECT {total} FROM leibrix.stored_subqueries")


def is_served(shape):
    return "stored subquery" in visits.explain(admin, tile(shape)).get("fast paths", "")


def write_files():
    for name in ROWS:
        visits.write(f"{folder}/lake/{name}.parquet", f"FROM {name}")


def follow(change):
    duckdb.execute(change)
    write_files()
    for name in ROWS:
        admin.execute(f"REFRESH DATASET {name}")
    for shape in SHAPES:
        sql = tile(shape)
        visits.assert_agree(visits.answer(admin, sql), visits.answer(reference, sql), shape)


def has_learned():
    missing = [shape for shape in SHAPES if not is_served(shape)]
    for shape in missing * 2:
        admin.execute(tile(shape))
    # A build waits for a pause.
    time.sleep(3 if missing else 0)
    return not missing


def load(server):
    """Returns a session, and one in the reference mode."""
    session, plain = server.connect(), server.connect()
    plain.execute("SET reference_mode = on")
    session.execute(f"CREATE CATALOG lake WITH (type = 'parquet', uri = 'file://{folder}/lake', dialect = 'postgres')")
    for name in ROWS:
        session.execute(f"CREATE DATASET {name} FROM lake.{name}; REFRESH DATASET {name}")
    return session, plain


for name, rows in ROWS.items():
    duckdb.execute(f"CREATE TABLE {name} AS {rows}")
write_files()
with Server(program, f"{folder}/server", "--plan-by-cost=false") as server:
    admin, reference = load(server)
    visits.wait_until(has_learned, "the builds")
    for name, change in CHANGES.items():
        check(name, partial(follow, change))

    @checked
    def patches():
        """patches have followed the changes, and no whole build"""
        equal(shown("min(rebuild_reason) FILTER (WHERE rebuild_reason NOT LIKE '%cost more%')"), None)
        assert shown("count(*) FILTER (WHERE patches > 0)") >= len(SHAPES)


SHAPES = {"outer joins": SHAPES["outer joins"]}
with Server(program, f"{folder}/tight", "--plan-by-cost=false", "--dataset-memory=64MB") as server:
    admin, reference = load(server)
    visits.wait_until(has_learned, "the build")

    @checked
    def tight_memory():
        """where two versions of the datasets would not fit, stored rows are built again instead of patched"""
        visits.write(f"{folder}/lake/ballast.parquet", "SELECT hash(i) AS h FROM range(3200000) r(i)")
        admin.execute("CREATE DATASET ballast FROM lake.ballast; REFRESH DATASET ballast")
        visits.wait_until(lambda: "too little memory" in (shown("min(rebuild_reason)") or ""), "the end of patches")
        follow("UPDATE lines SET qty = 1 WHERE id = 700")
        visits.wait_until(has_learned, "the second build")
        equal(shown("sum(patches)"), 0)


done()
