"""Partial datasets over each lake format, and kill -9 while their epochs move.

eviction_stories.py LEIBRIX FOLDER [KILLS]
"""

import random
import sys

import visits
from check import checked, done, equal, sized
from deltalake import write_deltalake
from imports import iceberg
from lakes import duckdb
from own_server import Server
from visits import explain, value, wait_until

program, folder, kills = (sys.argv[1:] + [sized(1, 2)])[:3]
DAYS = 8
TOTAL = "SELECT count(qty), sum(id), count(DISTINCT visitor) FROM {}"


def day_table(number):
    return duckdb.sql(f"SELECT id, ts, qty, visitor, page FROM ({visits.day_rows(number)})").to_arrow_table()


def between(first, last):
    start = f"TIMESTAMP '{visits.FIRST_DAY}'"
    return f" WHERE ts >= {start} + INTERVAL '{first} days' AND ts < {start} + INTERVAL '{last + 1} days'"


def agrees(sql):
    equal(server.execute(sql.replace("{}", "t")).fetchall(), duckdb.sql(sql.replace("{}", "wanted")).fetchall())


def load_partial(catalog, source):
    server.execute("DROP DATASET IF EXISTS t")
    server.execute("DROP CATALOG IF EXISTS lake")
    server.execute(f"CREATE CATALOG lake WITH ({catalog})")
    server.execute(f"CREATE DATASET t FROM lake.{source} WITH (time_column = 'ts', granularity = 'day')")
    server.execute("REFRESH DATASET t")
    equal(explain(server.connect(), TOTAL.format("t"))["route"], "split")


def keeps_its_snapshot(append, catalog, source):
    for number in range(DAYS):
        append(day_table(number))
    load_partial(catalog, source)
    append(day_table(0))
    agrees(TOTAL)
    server.execute("REFRESH DATASET t")
    equal(value(server, "SELECT count(id + 1) FROM t"), (DAYS + 1) * visits.DAY_ROWS)


duckdb.sql("CREATE TABLE wanted AS " + " UNION ALL ".join(f"({visits.day_rows(day)})" for day in range(DAYS)))
OPTIONS = ("--auto-rollups=false", "--dataset-memory=400KB")
with Server(program, f"{folder}/server", *OPTIONS) as server:

    @checked
    def over_iceberg():
        """a split answer reads Iceberg at the epochs' snapshot after the table has moved on"""
        table = iceberg(f"{folder}/iceberg").create_table("ns.t", day_table(0).schema)
        keeps_its_snapshot(table.append, f"type = 'iceberg', uri = 'file://{folder}/iceberg'", "ns.t")

    @checked
    def over_delta():
        """and Delta"""
        keeps_its_snapshot(
            lambda rows: write_deltalake(f"{folder}/delta/t", rows, mode="append"),
            f"type = 'delta', uri = 'file://{folder}/delta'",
            "t",
        )

    @checked
    def over_parquet():
        """each mention of a dataset skips the Parquet files outside its own range, and no others"""
        for number in range(DAYS):
            rows = "SELECT id, ts, qty, visitor, page FROM wanted" + between(number, number)
            visits.write(f"{folder}/parquet/t/{number}.parquet", rows)
        load_partial(f"type = 'parquet', uri = 'file://{folder}/parquet'", "t")
        agrees(TOTAL + between(0, 1) + " UNION ALL " + TOTAL + between(3, 3) + " ORDER BY 2")
        agrees("SELECT (SELECT count(*) FROM {}), sum(qty) FROM {}" + between(1, 1))
        agrees(TOTAL + between(1, 1).replace("ts <", "ts <="))
        agrees(TOTAL + between(1, 1) + " OR qty = 3")
        agrees("SELECT id, ts, qty, visitor, page FROM {}" + between(2, 3) + " ORDER BY id DESC LIMIT 3")


@checked
def killed():
    """every row is there once after kill -9 while epochs are evicted and loaded"""
    global server
    dice = random.Random(1)
    moving = "SELECT count(*) FROM leibrix.loads WHERE epochs > 0 AND started_at >= pg_postmaster_start_time()"
    for _ in range(int(kills) + 1):
        with Server(program, f"{folder}/server", *OPTIONS) as server:
            agrees(TOTAL)
            server.execute("SET acceleration = off")
            days = f"SELECT (range_start AT TIME ZONE 'UTC')::date - DATE '{visits.FIRST_DAY}' FROM leibrix.epochs"
            (cold,) = dice.choice(server.execute(days + " WHERE NOT resident ORDER BY 1").fetchall())
            wait_until(lambda cold=cold: agrees(TOTAL + between(cold, cold)) or value(server, moving), "a load")


done()
