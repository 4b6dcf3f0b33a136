"""Loaders are killed at random while a writer commits to each format once a second and readers ask: no answer is wrong, mixed or older than
one before it. Then a table gets a commit that ends DuckDB's extension, and the server goes on and starts again.

  lake_outages.py LEIBRIX FOLDER      a few commits; ten minutes of them with LEIBRIX_SOAK
"""
import contextlib
import os
import random
import runpy
import signal
import sys
import threading
import time
from concurrent.futures import ThreadPoolExecutor

from lakes import Lake, root

import psycopg
import pyarrow.parquet as pq
from check import check, done, equal
from deltalake import DeltaTable, write_deltalake
from own_server import Server

program, folder = sys.argv[1:]
files = runpy.run_path(f"{root}/Tests/Datasets/DatasetEngineTests/Support/lake.py", {"root": f"{folder}/ice"})
SECONDS = 600 if os.environ.get("LEIBRIX_SOAK") else 4
ROWS = 100
OPTIONS = {"whole": "", "daily": ", time_column = 'd', granularity = 'day'"}
SOURCES = {"pq": "t", "dl": "t", "ice": "ns.t"}
NAMES = [f"{kind}_{way}" for kind in SOURCES for way in OPTIONS]
enough = threading.Event()
seed = random.randrange(1 << 32)


def commit(number):
    """Every commit has rows of all epochs. Now and then the files are compacted, so that all of them are read again."""
    data = files["rows"](number * ROWS, ROWS, days=4)
    pq.write_table(data, f"{folder}/pq/t/.new")
    os.rename(f"{folder}/pq/t/.new", f"{folder}/pq/t/{number}.parquet")
    write_deltalake(f"{folder}/dl/t", data, mode="append")
    table.append(data)
    if number % 25 == 2:
        DeltaTable(f"{folder}/dl/t").optimize.compact()
        table.overwrite(table.scan().to_arrow())
        # pyiceberg gets slower with every snapshot that it keeps.
        table.maintenance.expire_snapshots().by_ids([snapshot.snapshot_id for snapshot in table.metadata.snapshots[:-1]]).commit()


def commits_in(connection, name):
    count, distinct, total, last = connection.execute(f"SELECT count(*), count(DISTINCT id), sum(id), max(id) FROM {name}").fetchone()
    equal((name, count % ROWS, distinct, total, last), (name, 0, count, count * (count - 1) // 2, count - 1))
    return count // ROWS


def read():
    connection, seen, answers, steps = server.connect(), dict.fromkeys(NAMES, 1), 0, 0
    while not enough.wait(0.1):
        for name in NAMES:
            now = commits_in(connection, name)
            assert now >= seen[name], f"{name} went back from {seen[name]} to {now}"
            answers, steps, seen[name] = answers + 1, steps + (now > seen[name]), now
    return answers, steps


def kill():
    chance, kills = random.Random(seed), 0
    while not enough.wait(chance.uniform(0, 2)):
        if loaders := server.loaders():
            with contextlib.suppress(ProcessLookupError):
                os.kill(chance.choice(loaders), signal.SIGKILL)
                kills += 1
    return kills


def under_fire():
    commits, begun = 1, time.monotonic()
    with ThreadPoolExecutor(3) as pool:
        readers, killer = [pool.submit(read) for _ in range(2)], pool.submit(kill)
        try:
            while time.monotonic() - begun < SECONDS:
                commit(commits)
                time.sleep(max(0, begun + commits - time.monotonic()))
                commits += 1
        finally:
            enough.set()
    answers, steps = map(sum, zip(*(reader.result() for reader in readers)))
    print(f"     seed {seed}: {commits} commits a format, {killer.result()} loaders killed, {answers} answers, {steps} of them newer than the one before")
    for name in NAMES:
        server.execute(f"REFRESH DATASET {name}")
        equal(commits_in(server, name), commits)
    equal([line for line in open(f"{folder}/log") if "dataset.refresh" in line and "signal 9" not in line][:3], [])


def refused():
    try:
        server.execute("REFRESH DATASET ice_whole")
    except psycopg.Error as error:
        return "field ids" in str(error) and equal(commits_in(server, "ice_whole"), commits_in(server, "pq_whole"))
    return False


with Server(program, folder) as server:
    table = Lake(server.port, folder, "lake").iceberg.create_table("ns.t", schema=files["rows"](0, 1).schema)
    os.makedirs(f"{folder}/pq/t")
    commit(0)
    for name in NAMES:
        kind, way = name.split("_")
        server.execute(f"CREATE DATASET {name} FROM lake_{kind}.{SOURCES[kind]} WITH (refresh = '1s', fallback = false{OPTIONS[way]})")
        server.execute(f"REFRESH DATASET {name}")
    check("no wrong, mixed or backward answer while loaders are killed", under_fire)
    with table.transaction() as transaction:
        transaction.append(files["rows"](0, 1))
        files["strip_field_ids"](table)
    check("a manifest without field ids is refused, and old epochs serve", refused)
with Server(program, folder) as server:
    check("and so after a start", refused)
done()
