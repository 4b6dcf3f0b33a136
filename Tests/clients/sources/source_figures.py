"""What following sources costs, each figure beside its bound. For a release build on a quiet machine; no test runs it.

  source_figures.py LEIBRIX FOLDER [refresh] [polls] [estimate]
"""
import datetime as dt
import os
import re
import runpy
import statistics
import sys
import time

from lakes import Lake, root

import psycopg
import pyarrow as pa
import pyarrow.parquet as pq
from check import check, done
from deltalake import DeltaTable, write_deltalake
from own_server import Server

program, top = sys.argv[1:3]
FILES, DATASETS = 2000, 500


def helpers(place):
    return runpy.run_path(f"{root}/Tests/Datasets/DatasetEngineTests/Support/lake.py", {"root": place})


def refresh(server, lake, folder):
    """Twenty files a day; Delta with a commit for each and a checkpoint, Iceberg with a manifest for each day."""
    logs = helpers(f"{folder}/dl")

    def write(number):
        data = logs["rows"](number * 100, 100, dt.date(2024, 1, 1) + dt.timedelta(days=min(number, FILES - 1) // 20), 1)
        pq.write_table(data, f"{folder}/pq/t/{number}.parquet")
        write_deltalake(f"{folder}/one/{number}", data)
        [add] = single["delta_add"](str(number))[1]
        os.rename(f"{folder}/one/{number}/{add['path']}", f"{folder}/dl/t/{add['path']}")
        logs["delta_commit"]("t", number + 1, [{"add": add}])
        return f"file://{folder}/pq/t/{number}.parquet"

    single, schema = helpers(f"{folder}/one"), logs["rows"](0, 1).schema
    os.makedirs(f"{folder}/pq/t")
    DeltaTable.create(f"{folder}/dl/t", schema)
    table = lake.iceberg.create_table("ns.t", schema=schema)
    for first in range(0, FILES, 20):
        table.add_files([write(number) for number in range(first, first + 20)], check_duplicate_files=False)
    DeltaTable(f"{folder}/dl/t").create_checkpoint()
    ways = {"one epoch": {}, "by day": {"time_column": "d", "granularity": "day"}}
    sources = {"Parquet": "lake_pq.t", "Delta": "lake_dl.t", "Iceberg": "lake_ice.ns.t"}
    names = {f"{kind}, {way}": lake.load(source, options) for kind, source in sources.items() for way, options in ways.items()}
    times = {label: [] for label in names}
    for number in range(FILES, FILES + 5):
        table.add_files([write(number)], check_duplicate_files=False)
        for label, name in names.items():
            used, begun = server.processor_seconds(), time.monotonic()
            server.execute(f"REFRESH DATASET {name}")
            times[label].append((time.monotonic() - begun, server.processor_seconds() - used))
            assert server.execute(f"SELECT count(*) FROM {name}").fetchone() == ((number + 1) * 100,)
    for label, taken in times.items():
        seconds, used = map(statistics.median, zip(*taken))
        check(f"refresh of {FILES} files and one more, {label}: {seconds:.2f} s (at most 1), {used:.2f} s of processor time", lambda: seconds <= 1)


def polls(server, lake, folder):
    """A table for each dataset, a third of them in each format."""
    data = pa.table({"id": [1, 2, 3]})
    for number in range(DATASETS):
        if number % 3 == 0:
            pq.write_table(data, f"{folder}/pq/t{number}.parquet")
        elif number % 3 == 1:
            write_deltalake(f"{folder}/dl/t{number}", data)
        else:
            lake.iceberg.create_table(f"ns.t{number}", schema=data.schema).append(data)
        lake.load(f"lake_{['pq', 'dl', 'ice.ns'][number % 3]}.t{number}", {"refresh": "10s"})
    time.sleep(10)
    used = server.processor_seconds()
    time.sleep(30)
    share = (server.processor_seconds() - used) / 30
    check(f"{DATASETS} datasets polled at 10 s: {share:.1%} of a core, loaders included (at most 5%)", lambda: share <= 0.05)


def estimate(server, lake, folder):
    """What a server without room says that a load needs, beside what it takes at one that has room."""
    lake.duckdb.execute(f"LOAD '{root}/.deps/duckdb/extensions/tpch.duckdb_extension'; CALL dbgen(sf = 0.5)")
    lake.duckdb.execute(
        """CREATE VIEW events AS SELECT i AS id, TIMESTAMP '2024-01-01' + to_seconds(i) AS ts, 'user ' || hash(i) % 5000 AS who, CASE WHEN i % 4 = 0 THEN md5(i::text) END AS token,
        range(i % 4) AS tags, {'x': i % 100, 'y': i / 3} AS place FROM range(4000000) t(i)""")
    for name in ("lineitem", "orders", "events"):
        lake.duckdb.execute(f"COPY {name} TO '{folder}/pq/{name}.parquet'")
    write_deltalake(f"{folder}/dl/lineitem", pq.read_table(f"{folder}/pq/lineitem.parquet"), target_file_size=10 << 20)
    helpers(f"{folder}/ice")["table"]("orders", pq.read_table(f"{folder}/pq/orders.parquet"))
    with Server(program, f"{folder}/small", "--dataset-memory", "16MB") as small:
        for name, kind, uri in server.execute("SELECT catalog, type, uri FROM leibrix.catalogs").fetchall():
            small.execute(f"CREATE CATALOG {name} WITH (type = '{kind}', uri = '{uri}')")
        for source, column in (("pq.lineitem", None), ("pq.lineitem", "l_shipdate"), ("pq.events", None), ("pq.events", "ts"), ("dl.lineitem", None), ("ice.ns.orders", None)):
            options = f" WITH (time_column = '{column}', granularity = 'month')" if column else ""
            found = []
            for each in (small, server):
                each.execute(f"CREATE DATASET d FROM lake_{source}{options}")
                try:
                    each.execute("REFRESH DATASET d")
                    assert each is server
                    found += each.execute("SELECT bytes FROM leibrix.datasets").fetchone()
                except psycopg.Error as error:
                    assert each is small, error
                    number, unit = re.search(r"rows of .* needs ([\d.]+) ?([kMG])", str(error)).groups()
                    found.append(float(number) * 1024 ** ("kMG".index(unit) + 1))
                each.execute("DROP DATASET d")
            ratio = found[0] / found[1]
            check(f"estimate of {source}{' by month' if column else ''}: {ratio:.2f} of {found[1] >> 20} MB (within 1.2)", lambda: 1 / 1.2 <= ratio <= 1.2)


for measure in (refresh, polls, estimate):
    if measure.__name__ in sys.argv[3:] or not sys.argv[3:]:
        place = f"{top}/{measure.__name__}"
        with Server(program, place) as running:
            measure(running, Lake(running.port, place, "lake"), place)
done()
