"""Partials through a join outlast exactly those changes of a dimension that they do not read.

dimension_changes.py LEIBRIX FOLDER
"""

import random
import sys

import visits
from check import checked, done, equal
from own_server import Server

program, folder = sys.argv[1:]
RIDERS = "SELECT i::int AS id, 'r' || i % 3 AS region, i % 4 > 0 AS is_real, 0 AS seen FROM range(1900) r(i)"
REPORT = "SELECT region, sum(km) FROM rides LEFT JOIN {} r ON r.id = rider AND is_real GROUP BY 1"
CHANGES = [
    ("UPDATE riders SET seen = 1 WHERE id < 9", True),
    ("UPDATE riders SET region = region", True),
    # Each column keeps its values, but in other rows.
    ("UPDATE riders SET id = -3 + id WHERE id IN (1, 2); UPDATE riders SET id = -id WHERE id < 0", False),
    ("UPDATE riders SET region = NULL WHERE id = 5", False),
    ("UPDATE riders SET region = '' WHERE id = 5", False),
    ("UPDATE riders SET is_real = true WHERE id = 4", False),
    ("INSERT INTO riders VALUES (1950, 'r9', true, 0)", False),
    ("DELETE FROM riders WHERE id = 7", False),
    # No ride has such a key, until one is moved among theirs or away.
    ("INSERT INTO riders VALUES (5000, 'r8', true, 0)", True),
    ("UPDATE riders SET region = 'r7' WHERE id = 5000", True),
    ("UPDATE riders SET id = 7 WHERE id = 5000", False),
    ("UPDATE riders SET id = 6000 WHERE id = 9", False),
    ("DELETE FROM riders WHERE id = 6000", True),
    ("TRUNCATE riders; INSERT INTO riders SELECT id, 'x' || id % 3, is_real, seen FROM people", False),
]


def is_cached(dimension):
    return visits.judge(admin, REPORT.format(dimension))["route"] == "partials"


with Server(program, f"{folder}/server", "--plan-by-cost=false", "--result-cache=0", "--auto-rollups=false") as server:
    admin = server.connect()
    visits.write(f"{folder}/lake/people.parquet", RIDERS)
    for sql in (
        f"CREATE CATALOG lake WITH (type = 'parquet', uri = 'file://{folder}/lake')",
        "IMPORT DATASETS FROM lake",
        "REFRESH DATASET people",
        "CREATE TABLE riders AS SELECT * FROM people",
        "CREATE TABLE rides AS SELECT (i * 31 % 2000)::int AS rider, i AS km FROM generate_series(1, 400000) i",
        "SET disabled_rewrites = 'stored subquery'",
    ):
        admin.execute(sql)

    @checked
    def table():
        """a table"""
        visits.wait_until(lambda: is_cached("riders"), "partials")
        for change, is_kept in CHANGES:
            admin.execute(change)
            equal((change, is_cached("riders")), (change, is_kept))

    @checked
    def dataset():
        """a dataset that is written again, in another order"""
        visits.wait_until(lambda: is_cached("people"), "partials")
        for replaced, is_kept in ("id AS seen", True), ("true AS is_real", False):
            visits.write(f"{folder}/lake/people.parquet", f"SELECT * REPLACE ({replaced}) FROM ({RIDERS}) ORDER BY -id")
            admin.execute("REFRESH DATASET people")
            equal((replaced, is_cached("people")), (replaced, is_kept))
        for key, is_kept in (5000, True), (1950, False):
            visits.write(
                f"{folder}/lake/people.parquet",
                f"SELECT * REPLACE (true AS is_real) FROM ({RIDERS}) UNION ALL SELECT {key}, 'r9', true, 0",
            )
            admin.execute("REFRESH DATASET people")
            equal((key, is_cached("people")), (key, is_kept))

    @checked
    def sequence():
        """lines keep their partials and selections while orders change, also beside an old snapshot and own writes"""
        admin.execute("CREATE TABLE orders AS SELECT i AS id, i % 5 AS stage FROM generate_series(0, 40000) i")
        admin.execute("CREATE TABLE lines AS SELECT i / 10 AS header, i AS price FROM generate_series(1, 400000) i")
        report = """SELECT stage, sum(price) FROM lines LEFT JOIN orders o ON o.id = header
            WHERE stage IS NULL OR stage <> 2 GROUP BY 1"""
        dice, old, routes = random.Random(1), server.connect(), []
        old.execute("SET disabled_rewrites = 'stored subquery'")
        for step in range(40):
            if step % 10 == 0:
                old.execute("ROLLBACK")
                old.execute("BEGIN ISOLATION LEVEL REPEATABLE READ")
            key = dice.randrange(40000)
            changes = [
                f"UPDATE orders SET stage = (stage + 1) % 5 WHERE id BETWEEN {key} AND {key + dice.choice([0, 400])}",
                f"DELETE FROM orders WHERE id = {key}",
                f"UPDATE orders SET id = {dice.choice([50000 + step, 'NULL'])} WHERE id = {key}",
            ]
            with admin.transaction(force_rollback=step % 7 == 0):
                admin.execute(dice.choice(changes))
                visits.judge(admin, report)
            routes.append(visits.judge(admin, report)["route"])
            if step % 3 == 0:
                visits.judge(old, report)
        assert routes.count("partials") > len(routes) / 3, routes


done()
