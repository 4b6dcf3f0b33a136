"""Refreshes of datasets that fill most of their memory. refresh_memory.py LEIBRIX FOLDER"""

import concurrent.futures
import os
import random
import sys

from check import checked, done, equal
from cloud import until
from imports import catalog, count, load, queried, refused, rows, write
from own_server import Server

import pyarrow as pa

program, folder = sys.argv[1:3]
os.makedirs(lake := f"{folder}/lake")


def fill(table, percent, version):
    """Writes rows that do not compress, and take so much of one megabyte."""
    dice, size = random.Random(version), percent * 1_250
    content = pa.table({"n": [dice.getrandbits(63) for _ in range(size)], "v": [version] * size})
    write(lake, {f"{table}.parquet": content})


def version(connection, name):
    return rows(connection, f"SELECT max(v) FROM {name} WHERE n % 2 = 0")[0][0]


def drop(connection, *names):
    for name in names:
        connection.execute(f"DROP DATASET {name}")
    until(lambda: count(connection, "leibrix.epochs") == 0)


with Server(program, f"{folder}/server", "--dataset-memory=1MB") as server:
    source = catalog(server, type="parquet", uri=lake)

    @checked
    def _():
        """two datasets that fill most of the budget are refreshed together"""
        for table in "ab":
            fill(table, 40, 1)
        names = [load(server, f"{source}.{table}") for table in "ab"]
        for table in "ab":
            fill(table, 40, 2)
        server.execute(f"REFRESH DATASET {', '.join(names)}")
        equal([version(server, name) for name in names], [2, 2])
        drop(server, *names)

    @checked
    def _():
        """a dataset at 80% is refreshed, reloaded and replaced beside its readers, but does not outgrow the budget"""
        fill("t", 80, 1)
        name, reader = load(server, f"{source}.t"), server.connect()
        reader.execute("BEGIN ISOLATION LEVEL REPEATABLE READ")
        equal(version(reader, name), 1)
        with queried(server, f"SELECT max(v) FROM {name} WHERE n % 3 = 0", [1, 2]):
            fill("t", 85, 2)
            server.execute(f"REFRESH DATASET {name}")
            server.execute(f"REFRESH DATASET {name} FULL")
            equal(version(reader, name), 1)
            server.execute(f"CREATE OR REPLACE DATASET {name} FROM {source}.t WITH (fallback = false)")
        reader.close()
        for percent in 115, 200:
            fill("t", percent, 3)
            refused(server, f"REFRESH DATASET {name}", "53200")
        equal(version(server, name), 2)
        drop(server, name)

    @checked
    def _():
        """only one dataset's retiring epochs lie outside the budget, and the next waits for them"""
        fill("t", 40, 1)
        first, second, reader = load(server, f"{source}.t"), load(server, f"{source}.t"), server.connect()
        reader.execute("BEGIN ISOLATION LEVEL REPEATABLE READ")
        equal(version(reader, first), 1)
        fill("t", 40, 2)
        server.execute(f"REFRESH DATASET {first}")
        with concurrent.futures.ThreadPoolExecutor() as pool:
            waiting = pool.submit(server.connect().execute, f"REFRESH DATASET {second}")
            until(lambda: waiting.done() or count(server, "leibrix.loads WHERE state = 'LOADING'"))
            equal((version(server, first), version(server, second), waiting.done()), (2, 1, False))
            reader.execute("COMMIT")
            waiting.result()
        equal(version(server, second), 2)
        drop(server, first, second)

    @checked
    def _():
        """a tenant's own dataset_memory allows the same"""
        for isolation in "none", "process":
            options = f"dataset_memory = '500KB', folders = ['{lake}'], isolation = '{isolation}'"
            tenant = server.tenant(f"with_{isolation}", options)
            fill("t", 40, 1)
            name = load(tenant, catalog(tenant, type="parquet", uri=lake) + ".t")
            tenant.execute(f"REFRESH DATASET {name} FULL")
            fill("t", 60, 2)
            refused(tenant, f"REFRESH DATASET {name}", "53200")
            drop(tenant, name)


done()
