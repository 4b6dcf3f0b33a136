"""Refreshes beside misleading statistics, broken files and forgotten transactions.

refresh_mistakes.py LEIBRIX FOLDER
"""

import concurrent.futures
import os
import sys

from check import checked, done, equal
from cloud import until
from imports import catalog, count, load, option_list, refused, rows, write
from lakes import duckdb
from own_server import Server

program, folder = sys.argv[1:3]
os.makedirs(lake := f"{folder}/lake")
DAILY = {"time_column": "day", "granularity": "day"}


def events(size, day=1, start=0):
    """A row takes ten bytes."""
    cells = f"id, hash(id) AS h, make_date(2024, 1, {day}) AS day"
    return duckdb.sql(f"SELECT {cells} FROM range({start}, {start + size}) t(id)").to_arrow_table()


def drop_all():
    for (name,) in rows(server, "SELECT dataset FROM leibrix.datasets"):
        server.execute(f"DROP DATASET {name}")
    until(lambda: count(server, "leibrix.epochs") == 0)


with Server(program, f"{folder}/server", "--dataset-memory=2MB") as server:
    source = catalog(server, type="parquet", uri=lake)

    @checked
    def _():
        """a folder's day counts, whatever a column of that name in its files has"""
        write(lake, {"named/day=2024-01-01/1.parquet": events(1), "named/day=2024-01-20/1.parquet": events(1, 20, 1)})
        options = {}, {"retain": "5 days"}, {"start": "2024-01-15"}
        names = [load(server, f"{source}.named", **DAILY, **more) for more in options]
        for number in 2, 3:
            write(lake, {"named/day=2024-01-20/2.parquet": events(1, 3, number)})
            for name in names:
                server.execute(f"REFRESH DATASET {name}")
                equal(rows(server, f"SELECT id FROM {name} WHERE day = '2024-01-20' ORDER BY id"), [(1,), (number,)])
        os.remove(f"{lake}/named/day=2024-01-20/1.parquet")
        equal(count(server, load(server, f"{source}.named WHERE day > '2024-01-15'")), 1)

    @checked
    def _():
        """a table of a few rows takes an append that fits, and refuses one that does not"""
        drop_all()
        write(lake, {"young/1.parquet": events(3)})
        name = load(server, f"{source}.young")
        write(lake, {"young/2.parquet": events(130_000)})
        server.execute(f"REFRESH DATASET {name}")
        write(lake, {"young/3.parquet": events(130_000)})
        refused(server, f"REFRESH DATASET {name}", "53200")
        equal(count(server, name), 130_003)

    @checked
    def _():
        """a dataset whose refreshes fail stays stale, and is tried again, after a load has taken its memory"""
        drop_all()
        write(lake, {f"large/{day}.parquet": events(50_000, day) for day in range(1, 6)})
        server.execute(f"CREATE DATASET large FROM {source}.large WITH {option_list(**DAILY)}")
        server.execute("REFRESH DATASET large")
        write(lake, {"large/6.parquet": "no Parquet file", "other.parquet": events(80_000)})
        refused(server, "REFRESH DATASET large", "6.parquet")
        # No memory is taken during a retry, so this load may need several attempts.
        server.execute(f"CREATE DATASET other FROM {source}.other")
        until(lambda: count(server, "leibrix.datasets WHERE dataset = 'other' AND state = 'READY'"))
        equal(rows(server, "SELECT dataset FROM leibrix.datasets WHERE stale_since IS NOT NULL"), [("large",)])
        write(lake, {"large/6.parquet": events(1, 6)})
        until(lambda: count(server, "leibrix.datasets WHERE rows = 250001"))

    @checked
    def _():
        """loads that wait for a transaction's memory give way to one that needs none"""
        drop_all()
        write(lake, {"quarter.parquet": events(52_000), "tiny.parquet": events(1)})
        tiny, first, *others = (load(server, f"{source}.{table}") for table in ["tiny"] + ["quarter"] * 3)
        with concurrent.futures.ThreadPoolExecutor() as pool, server.connect() as reader:
            reader.execute("BEGIN ISOLATION LEVEL REPEATABLE READ")
            count(reader, first)
            write(lake, {"quarter.parquet": events(52_001), "tiny.parquet": events(2)})
            server.execute(f"REFRESH DATASET {first}")
            for name in others:
                pool.submit(server.connect().execute, f"REFRESH DATASET {name}")
            until(lambda: count(server, "leibrix.loads WHERE state = 'LOADING'") == 2)
            # The others would wait for a minute.
            server.execute("SET statement_timeout = '50s'")
            server.execute(f"REFRESH DATASET {tiny}")
            equal([count(server, name) for name in (tiny, *others)], [2, 52_000, 52_000])
        until(lambda: all(count(server, name) == 52_001 for name in others))


done()
