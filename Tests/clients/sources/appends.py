"""An append keeps an epoch's segment files, and what was derived from them. appends.py LEIBRIX FOLDER"""

import glob
import os
import re
import sys

from check import checked, done, equal
from cloud import until
from imports import catalog, count, iceberg, load, refused, rows, write
from lakes import duckdb
from own_server import Server

from deltalake import write_deltalake

program, folder = sys.argv[1:3]
os.makedirs(lake := f"{folder}/lake")
DAILY = {"time_column": "day", "granularity": "day"}
# A segment of so many rows is not written again with the next ones.
SEALED = 61_440


def events(start, size, day="10", more=""):
    cells = f"id, id % 3 AS k, make_date(2024, 1, {day}) AS day {more}"
    return duckdb.sql(f"SELECT {cells} FROM range({start}, {start + size}) t(id)").to_arrow_table()


def add(table, content):
    write(lake, {f"{table}/part-{len(glob.glob(f'{lake}/{table}/*'))}.parquet": content})


def written(name):
    """Refreshes, and returns the number of rows that were written."""
    server.execute(f"REFRESH DATASET {name}")
    return rows(server, f"SELECT arg_max(rows, load_id) FROM leibrix.loads WHERE dataset = '{name}'")[0][0]


def files(name, retiring=0):
    """They must be those that the epochs count."""
    own = f"leibrix.epochs WHERE dataset = '{name}'"
    until(lambda: count(server, f"{own} AND state = 'RETIRING'") == retiring)
    paths = set(glob.glob(f"{server.folder}/data/segments/{name}.*/*"))
    equal(rows(server, f"SELECT coalesce(sum(bytes), 0) FROM {own}"), [(sum(map(os.path.getsize, paths)),)])
    return paths


def totals(relation):
    return f"SELECT k, count(*), sum(id) FROM {relation} GROUP BY k ORDER BY k"


def is_right(name, table):
    equal(rows(server, totals(name)), duckdb.sql(totals(f"'{lake}/{table}/*.parquet'")).fetchall())


def route(sql):
    return str(rows(server, f"EXPLAIN ROUTE {sql}"))


def roll_up(name):
    server.execute(f"CREATE ROLLUP of_{name} ON {name} AS SELECT k, count(*), sum(id) FROM {name} GROUP BY k")


with Server(program, f"{folder}/server") as server:
    source = catalog(server, type="files", uri=lake)

    @checked
    def _():
        """only the new rows and the tail are written, and only they are scanned again"""
        add("plain", events(0, SEALED))
        name = load(server, f"{source}.plain")
        first = files(name)
        is_right(name, "plain")
        for step in range(3):
            add("plain", events(SEALED + 10 * step, 10))
            equal((written(name), len(files(name) - first), first <= files(name)), (10 * step + 10, 1, True))
            assert re.search("1 cached|[12] epochs from rollups", told := route(totals(name))), told
            is_right(name, "plain")

    @checked
    def _():
        """so it is in each format with late rows, also under retain and a filter"""
        table = iceberg(lake).create_table("ns.ice", events(0, 1).schema)
        writers = {"parts": lambda data: add("parts", data), "ns.ice": table.append}
        writers["delta"] = lambda data: write_deltalake(f"{lake}/delta", data, mode="append")
        for place, append in writers.items():
            append(events(0, SEALED + 2, "CASE id WHEN 0 THEN 1 WHEN 1 THEN 9 ELSE 10 END"))
            options = {}, {"retain": "5 days"}, {"start": "2024-01-05"}
            names = [load(server, f"{source}.{place}", **DAILY, **more) for more in options]
            append(events(-2, 2))
            append(events(-8, 6, "9 + -id % 3"))
            equal([(place, written(name)) for name in names], [(place, 9)] * 3)
            for name in names:
                found = rows(server, f"SELECT count(*), sum(id) FROM {name} WHERE id <> 0")
                equal(found, [(SEALED + 9, sum(range(-8, SEALED + 2)))])

    @checked
    def _():
        """equal segments count each in a rollup, and sixteen small ones are merged"""
        add("many", events(0, SEALED))
        server.execute(f"CREATE DATASET many FROM {source}.many")
        written("many")
        roll_up("many")
        for number in range(2, 17):
            add("many", events(0, SEALED))
            equal((written("many"), len(files("many"))), (SEALED, number))
            is_right("many", "many")
        until(lambda: "16 epochs from rollups" in route(totals("many") + " DESC"))
        equal(rows(server, totals("many") + " DESC")[::-1], rows(server, totals("many")))
        equal(rows(server, "SELECT epochs FROM leibrix.rollups WHERE name = 'of_many'"), [(1,)])
        for size, number in (16 * SEALED + 1, 1), (1, 2):
            add("many", events(0, 1))
            equal((written("many"), len(files("many"))), (size, number))
            is_right("many", "many")

    @checked
    def _():
        """a shared file stays, and counts once, until its last reader ends"""
        add("held", events(0, SEALED))
        name, reader = load(server, f"{source}.held"), server.connect()
        first = files(name)
        reader.execute("BEGIN ISOLATION LEVEL REPEATABLE READ")
        equal(count(reader, name), SEALED)
        add("held", events(SEALED, 1))
        equal((written(name), len(files(name, retiring=1))), (1, 2))
        server.execute(f"REFRESH DATASET {name} FULL")
        assert first < files(name, retiring=1)
        equal(count(reader, f"{name} WHERE id % 2 = 0"), SEALED // 2)
        reader.close()
        assert not first & files(name)

    @checked
    def _():
        """a key is checked against the kept rows, a refusal leaves them, and a new column has all rows written"""
        add("keyed", events(0, SEALED))
        name = load(server, f"{source}.keyed")
        server.execute(f"ALTER DATASET {name} ADD PRIMARY KEY (id)")
        first = files(name)
        add("keyed", events(7, 1))
        refused(server, f"REFRESH DATASET {name}", "23505")
        assert all(map(os.path.exists, first))
        write(lake, {"keyed/part-1.parquet": events(SEALED, 1, more=", 5 AS extra")})
        equal(written(name), SEALED + 1)
        equal(rows(server, f"SELECT count(*), sum(extra) FROM {name}"), [(SEALED + 1, 5)])


with server:

    @checked
    def _():
        """after kill -9 the files of several loads open, take an append, and go with their dataset"""
        is_right("many", "many")
        add("many", events(0, 1))
        equal((written("many"), len(files("many"))), (2, 2))
        server.execute("DROP DATASET many")
        until(lambda: not glob.glob(f"{server.folder}/data/segments/many.*"))


with Server(program, f"{folder}/small", "--dataset-memory=2MB") as server:

    @checked
    def _():
        """an evicted epoch of two segments keeps its rows and its rollup"""
        wide = ", hash(id) AS h"
        add("wide", events(0, SEALED, "1", wide))
        source = catalog(server, type="parquet", uri=lake)
        server.execute(f"CREATE DATASET wide FROM {source}.wide WITH (time_column = 'day', granularity = 'day')")
        written("wide")
        add("wide", events(0, 5, "1", wide))
        equal(written("wide"), 5)
        roll_up("wide")
        for day in "234":
            add("wide", events(0, SEALED, day, wide))
            written("wide")
            until(lambda: count(server, "leibrix.rollups WHERE state = 'READY'"))
        equal(count(server, f"leibrix.epochs WHERE NOT resident AND rows = {SEALED + 5} AND state = 'READY'"), 1)
        assert "5 epochs from rollups" in (told := route(totals("wide"))), told
        is_right("wide", "wide")
        equal(count(server, "wide"), 4 * SEALED + 5)


done()
