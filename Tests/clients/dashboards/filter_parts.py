"""A filter's constant part is kept, and the part that moves with the clock reaches no rollup.

filter_parts.py LEIBRIX FOLDER
"""

import datetime
import random
import sys

import visits
from check import checked, done, equal
from own_server import Server, refusal, set_opening_balance
from visits import judge, value, wait_until

program, folder = sys.argv[1:]
START, ROWS = datetime.datetime(2026, 1, 1), 600_000
# Some reports have no number, and only their kind says so. A few rows have no time, and some are a day late.
SCANS = """
    SELECT i AS id, seen::date AS day, CASE WHEN i NOT BETWEEN 400000 AND 400009 THEN seen END AS seen,
        'land ' || i % 7 AS land, (i % 50)::int AS metres, CASE WHEN i % 5 = 0 THEN 'note' ELSE 'ride' END AS kind,
        '{{"n": ' || i || ', "wait": ' || CASE WHEN i % 5 = 0 THEN '"none"' ELSE (hash(i) % 1000)::text END || '}}'
            AS report
    FROM (SELECT i, TIMESTAMP '2026-01-01' + to_seconds(i * 6 - 86400 * (i % 150001 = 0)::int) AS seen
        FROM range({}, {}) r(i))"""
IS_STUCK = "(report::json ->> 'wait')::int > 995"
chance = random.Random(1)


def write(name, first, end):
    visits.write(f"{folder}/lake/scans/{name}.parquet", SCANS.format(first, end))


def period():
    """Given twice, as an ORM does for a table that is partitioned by its date."""
    first = START + datetime.timedelta(days=chance.randrange(6), seconds=chance.randrange(86400))
    last = first + datetime.timedelta(days=chance.randrange(30, 45))
    upper = chance.choice(["", f" AND seen < '{last}'"])
    return f"day >= '{first.date()}' AND seen >= '{first}' AND day <= '{last.date()}'{upper}"


def kept_hits(relation):
    rows = f"leibrix.memory WHERE relation = '{relation}' AND name = 'constant conditions'"
    return value(admin, f"SELECT coalesce(sum(hits), 0) FROM {rows}")


def stuck(relation, columns="id, seen"):
    land = chance.choice(["", f" AND land = 'land {chance.randrange(7)}'"])
    return f"SELECT {columns} FROM {relation} WHERE {period()}{land} AND kind = 'ride' AND {IS_STUCK}"


set_opening_balance(600)
with Server(program, f"{folder}/server", "--result-cache=0", "--plan-by-cost=false") as server:
    admin = server.connect()
    write("first", 0, ROWS)
    admin.execute(f"CREATE CATALOG lake WITH (type = 'parquet', uri = 'file://{folder}/lake')")
    visits.create(admin, "scans", "scans", "dialect = 'postgres'")

    @checked
    def moving_instant():
        """a rollup has no dimension for an instant that a page's tiles share, and serves the next page"""
        tiles = ["land, count(*)", "land, sum(metres)", "land, max(metres)"]

        def is_served():
            where = period()
            told = [judge(admin, f"SELECT {tile} FROM scans WHERE {where} GROUP BY 1") for tile in tiles]
            return all(own["route"] == "rollup" for own in told)

        wait_until(is_served, "a page from rollups")
        equal(admin.execute("SELECT dimensions FROM leibrix.rollups WHERE dimensions ~ '[<>]'").fetchall(), [])
        write("late", ROWS, ROWS + 20_000)
        admin.execute("REFRESH DATASET scans")
        assert any([is_served() for _ in range(8)])

    @checked
    def ordered_number():
        """a range of ids is dropped where bounds prove it, also beside a declared rollup"""
        admin.execute("CREATE ROLLUP kinds ON scans AS SELECT day, kind, count(*) FROM scans GROUP BY 1, 2")
        sql = "SELECT kind, count(*) FROM scans WHERE day >= '2025-12-01' AND id >= {} AND id < {} GROUP BY 1"
        routes = [judge(admin, sql.format(*ids))["route"] for ids in [(0, 10**6), (77, 10**6), (5, 590_000), (9, 99)]]
        equal([route == "rollup" for route in routes], [True, True, True, False])

    @checked
    def rows():
        """a condition's results serve statements that return rows, and aggregates, under other filters"""
        for _ in range(6):
            judge(admin, stuck("scans") + " ORDER BY seen")
        hits = kept_hits("scans")
        assert hits >= 3, hits
        for _ in range(4):
            judge(admin, f"SELECT metres, count(DISTINCT id) FROM ({stuck('scans', '*')}) s GROUP BY 1")
        assert kept_hits("scans") > hits

    @checked
    def failing():
        """a kept condition fails just where a statement reaches a row that it fails on"""
        unguarded = stuck("scans").replace(" AND kind = 'ride'", "")
        equal(refusal(admin, unguarded).sqlstate, "22P02")
        for _ in range(3):
            judge(admin, f"SELECT id FROM scans WHERE {period()} AND id % 5 > 0 AND {IS_STUCK}")

    @checked
    def changing_table():
        """rows of a table that change are tested again"""
        admin.execute("CREATE TABLE recent AS SELECT * FROM scans WHERE id < 260000")
        for turn in range(6):
            report = f'{{"wait": {999 * (turn % 2)}}}'
            admin.execute("UPDATE recent SET report = %s WHERE id %% 1000 = %s", [report, 1 + turn // 3])
            admin.execute(f"DELETE FROM recent WHERE id % 97 = {turn}")
            judge(admin, stuck("recent"))
        assert kept_hits("recent")


done()
