"""What a refresh costs, each figure beside its bound. CPU times need a release build, and include the loaders'.

refresh_figures.py LEIBRIX FOLDER [writes] [epochs] [hours] [neighbours] [database] [page] [glue]

SCALE in the environment multiplies the numbers of rows, hours and datasets.
"""

import datetime as dt
import glob
import os
import re
import runpy
import statistics
import subprocess
import sys
import time

from check import check, done
from cloud import until
from imports import catalog, count, ids, load, rows, write
from lakes import duckdb, root
from own_server import Server
from source_servers import postgres

import pyarrow as pa
from deltalake import DeltaTable, write_deltalake

program, top = sys.argv[1:3]
SCALE = float(os.environ.get("SCALE", "1"))
ROWS, DAYS = int(2_000_000 * SCALE), 36
DAILY = {"time_column": "ts", "granularity": "day"}


def figure(name, value, bound):
    check(f"{name}: {value:.3g}, at most {bound}", lambda: value <= bound)


def events(start, size):
    """Ids from ROWS on are of the last day."""
    day = f"least(id * {DAYS} // {ROWS}, {DAYS - 1})"
    return duckdb.sql(f"""
        SELECT id, TIMESTAMP '2024-01-01' + to_seconds({day} * 86400 + id % 86400) AS ts, 'k' || id % 20 AS kind,
          (hash(id) % 100000)::INT AS visitor, (hash(id, 1) % 500)::INT AS shop, (id % 9)::INT AS items,
          hash(id, 2) / 1e17 AS amount
        FROM range({start}, {start + size}) t(id)""").to_arrow_table()


def cpu_ms(sql):
    def clocks():
        return {number: time.clock_gettime(~number << 3 | 2) for number in [server.process.pid, *server.loaders()]}

    before = clocks()
    server.execute(sql)
    return 1000 * sum(seconds - before.get(number, 0) for number, seconds in clocks().items())


def new_files(name):
    """Refreshes. Each epoch that is written gets one."""
    pattern = f"{server.folder}/data/segments/{name}.*/*"
    before = set(glob.glob(pattern))
    server.execute(f"REFRESH DATASET {name}")
    return set(glob.glob(pattern)) - before


def writes():
    write_deltalake(f"{lake}/t", events(0, ROWS))
    names = {"without a time column": load(server, f"{source}.t"), "one late": load(server, f"{source}.t", **DAILY)}
    write_deltalake(f"{lake}/t", pa.concat_tables([events(0, 1), events(ROWS, 999)]), mode="append")
    for way, name in names.items():
        figure(f"MB written for 1,000 new rows, {way}", sum(map(os.path.getsize, new_files(name))) / 1e6, 3)


def epochs():
    helpers = runpy.run_path(f"{root}/Tests/Datasets/DatasetEngineTests/Support/lake.py", {"root": lake})
    table = helpers["iceberg"]().create_table("ns.t", events(0, 1).schema)
    for start in range(0, ROWS, ROWS // 4):
        table.append(data := events(start, ROWS // 4))
        write_deltalake(f"{lake}/t", data, mode="append")
    ice, delta = (load(server, f"{source}.{place}", **DAILY) for place in ("ns.t", "t"))
    helpers["delete_positions"]("t", [0])
    figure("epochs rewritten by a position delete", len(new_files(ice)), 1)
    DeltaTable(f"{lake}/t").optimize.compact()
    figure("epochs rewritten by a compaction", len(new_files(delta)), 0)
    DeltaTable(f"{lake}/t").alter.set_table_description("a commit without rows")
    DeltaTable(f"{lake}/t").create_checkpoint()
    figure("epochs rewritten by a checkpoint", len(new_files(delta)), 0)


def hours():
    def add(table, number, hour):
        times = [dt.datetime(2024, 1, 1) + dt.timedelta(hours=hour, minutes=30)] * 20
        write(lake, {f"{table}/part-{number}.parquet": ids(20, 20 * number).append_column("ts", [times])})

    def append_ms(table, size):
        for hour in range(size):
            add(table, hour, hour)
        name, costs = load(server, f"{source}.{table}", time_column="ts", granularity="hour"), []
        for number in range(size, size + 3):
            add(table, number, size - 1)
            costs.append(cpu_ms(f"REFRESH DATASET {name}"))
        return statistics.median(costs)

    few, many = append_ms("few", size := int(876 * SCALE)), append_ms("many", 10 * size)
    figure(f"20 new rows at {10 * size} epochs ({many:.0f} ms), against {size} ({few:.0f} ms)", many / few, 10)


def neighbours():
    size, steady, after = int(500 * SCALE), [], []
    write(lake, {f"t{number}x/part-0.parquet": ids(5) for number in range(size)})
    server.execute(f"IMPORT DATASETS FROM {catalog(server, type='parquet', uri=lake, dialect='postgres')}")
    until(lambda: count(server, "leibrix.datasets WHERE state = 'READY'") == size, 600)
    for number in range(1, 10):
        write(lake, {f"t0x/part-{number}.parquet": ids(5)})
        server.execute("REFRESH DATASET t0x")
        for costs, sign in (after, ""), (steady, "-"):
            costs.append(cpu_ms(f"SELECT sum(id) FROM t1x WHERE id <> {sign}{number}"))
    after, steady = statistics.median(after), statistics.median(steady)
    figure(f"a query after a refresh among {size} datasets, against a steady one ({steady:.1f} ms)", after / steady, 2)


def database():
    with postgres() as (connection, options):
        connection.execute(f"""
            CREATE TABLE t AS SELECT id, TIMESTAMP '2024-01-01' + (id - 1.0) / {ROWS} * INTERVAL '{DAYS} days' AS ts,
              'k' || id % 20 AS kind, id * 0.25::float8 AS amount FROM generate_series(1, {ROWS}) id""")
        server.execute(f"CREATE CATALOG shop WITH ({options})")
        for way, more in ("by day", DAILY), ("one epoch", {}):
            name = load(server, "shop.public.t", **more)
            connection.execute("UPDATE t SET amount = amount + 1 WHERE id = 7")
            update = cpu_ms(f"REFRESH DATASET {name}")
            changed = "SELECT amount FROM {} WHERE id = 7"
            assert rows(server, changed.format(name)) == rows(connection, changed.format("t"))
            full = cpu_ms(f"REFRESH DATASET {name} FULL")
            figure(f"one update in PostgreSQL, {way}, against FULL ({full:.0f} ms)", update / full, 1.2)


def printed(pattern, *command):
    return float(re.search(pattern, subprocess.run(command, stdout=subprocess.PIPE, text=True, check=True).stdout)[1])


def page():
    options = "--live", "--loads=5", "--storage=datasets"
    options += f"--binary={program}", f"--scale={SCALE}", f"--results={lake}"
    ratio = printed(r"taking the changes: ([\d.]+)", f"{root}/scripts/bench-applications", "freight", *options)
    figure("taking freight's small files, against DuckDB's page", ratio, 0.5)


def glue():
    script = f"{os.path.dirname(__file__)}/wanted_partitions.py"
    requests = printed(r"(\d+) requests", sys.executable, script, program, lake)
    figure("S3 requests for 7 of 730 Glue partitions", requests, 80)


PARTS = {part.__name__: part for part in (writes, epochs, hours, neighbours, database, page, glue)}
for part in sys.argv[3:] or PARTS:
    os.makedirs(lake := f"{top}/{part}/lake")
    with Server(program, f"{top}/{part}") as server:
        source = catalog(server, type="files", uri=lake)
        PARTS[part]()
done()
