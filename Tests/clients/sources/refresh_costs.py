"""A refresh replaces the epochs whose rows have changed, and no others. refresh_costs.py LEIBRIX FOLDER"""

import contextlib
import ctypes
import datetime as dt
import glob
import json
import os
import random
import runpy
import struct
import sys

from check import checked, done, equal, sized
from imports import catalog, load, refused, rows, write
from lakes import root
from own_server import Server

import pyarrow as pa
from deltalake import DeltaTable, write_deltalake

program, folder = sys.argv[1:3]
os.makedirs(lake := f"{folder}/lake")
helpers = runpy.run_path(f"{root}/Tests/Datasets/DatasetEngineTests/Support/lake.py", {"root": lake})
DAILY = {"time_column": "ts", "granularity": "day"}
SCHEMA = pa.schema({"id": pa.int64(), "day": pa.int64(), "ts": pa.timestamp("us"), "v": pa.float64()})


def events(*ids, value=0.0):
    """An id's hundreds are its day in January."""
    cells = [{"id": i, "day": i // 100, "ts": dt.datetime(2024, 1, i // 100, 12), "v": value} for i in ids]
    return pa.Table.from_pylist(cells, SCHEMA)


def versions(name):
    day = "extract(day FROM range_start AT TIME ZONE 'UTC')::int"
    return set(rows(server, f"SELECT {day}, version FROM leibrix.epochs WHERE dataset = '{name}' AND state = 'READY'"))


def written(name, how=""):
    """Refreshes, and returns the days that got a new epoch."""
    before = versions(name)
    server.execute(f"REFRESH DATASET {name} {how}")
    return sorted(day for day, _ in versions(name) - before)


def served(name):
    return [i for (i,) in rows(server, f"SELECT id FROM {name} ORDER BY id")]


@contextlib.contextmanager
def unreadable(*patterns):
    """The files keep their size, time and footer, but reading a row fails."""

    def overwrite(path, content):
        status = os.stat(path)
        with open(path, "r+b") as file:
            file.write(content)
        os.utime(path, ns=(status.st_atime_ns, status.st_mtime_ns))

    contents = {path: open(path, "rb").read() for pattern in patterns for path in glob.glob(pattern)}
    assert contents
    for path, content in contents.items():
        overwrite(path, b"PAR1" + b"\xff" * (len(content) - 12 - int.from_bytes(content[-8:-4], "little")))
    yield
    for path, content in contents.items():
        overwrite(path, content)


@contextlib.contextmanager
def watching_opens(paths):
    """Yields a function that counts how often any process has opened the files since its last call."""
    libc, in_open, in_close, header = ctypes.CDLL(None), 0x20, 0x10, struct.Struct("iIII")

    def opens():
        data, place, count = queue.read() or b"", 0, 0
        while place < len(data):
            _, mask, _, name_bytes = header.unpack_from(data, place)
            # An event with a name is of a file inside a watched folder.
            place, count = place + header.size + name_bytes, count + bool(mask & in_open and not name_bytes)
        return count

    with open(libc.inotify_init1(os.O_NONBLOCK), "rb", buffering=0) as queue:
        for path in paths:
            # Equal events in a row would be merged, so closing is watched too.
            assert libc.inotify_add_watch(queue.fileno(), path.encode(), in_open | in_close) > 0
        yield opens


def data_files(table, condition):
    return [task.file.file_path.removeprefix("file://") for task in table.scan(condition).plan_files()]


with Server(program, f"{folder}/server") as server:
    source = catalog(server, type="files", uri=lake)

    @checked
    def _():
        """late rows replace their own epochs, also under a filter, and a compaction replaces none"""
        write(lake, {f"late/part-{day}.parquet": events(day * 100, day * 100 + 1) for day in range(1, 6)})
        server.execute(f"CREATE DATASET late FROM {source}.late WITH (time_column = 'ts', granularity = 'day')")
        server.execute("REFRESH DATASET late")
        names = "late", load(server, f"{source}.late", **DAILY, start="2023-01-01")
        write(lake, {"late/part-6.parquet": events(102, 502)})
        with unreadable(f"{lake}/late/part-[1-5].parquet"):
            equal(written("late"), [1, 5])
        equal(written(names[1]), [1, 5])
        ids = served("late")
        for path in glob.glob(f"{lake}/late/*"):
            os.remove(path)
        write(lake, {"late/part-7.parquet": events(*reversed(ids))})
        equal([written(name) for name in names], [[], []])
        changed = pa.concat_tables([events(*set(ids) - {300}), events(300, value=-0.0)])
        write(lake, {"late/part-7.parquet": changed})
        equal([(written(name), served(name)) for name in names], [([3], ids)] * 2)

    @checked
    def _():
        """a Delta checkpoint makes no file look new, and the log's statistics are still checked"""
        path = f"{lake}/checked"
        write_deltalake(path, events(100, 200, 300), partition_by=["day"])
        name = load(server, f"{source}.checked", **DAILY)
        DeltaTable(path).create_checkpoint()
        write_deltalake(path, events(301), mode="append")
        with unreadable(f"{path}/day=[12]/*"):
            equal(written(name), [3])
        write_deltalake(path, events(302), mode="append")
        actions = [json.loads(line) for line in open(f"{path}/_delta_log/{2:020}.json")]
        for add in [action["add"] for action in actions if "add" in action]:
            statistics = json.loads(add["stats"])
            statistics["minValues"]["id"] = statistics["maxValues"]["id"] = 0
            add["stats"] = json.dumps(statistics)
        helpers["delta_commit"]("checked", 2, actions)
        refused(server, f"REFRESH DATASET {name}", "the largest value at the source is 301")
        server.execute(f"DROP DATASET {name}")

    @checked
    def _():
        """Iceberg's deletes replace the epochs that lose rows, and a rollback those that get them back"""
        table = helpers["table"]("deletes", events(100, 101, 102))
        table.append(events(200, 201))
        table.append(events(300, 301))
        name, snapshot = load(server, f"{source}.ns.deletes", **DAILY), table.current_snapshot().snapshot_id
        helpers["delete_positions"]("deletes", [0])
        with unreadable(*data_files(table, "id < 300")):
            equal((written(name), served(name)), ([3], [100, 101, 102, 200, 201, 301]))
        helpers["load"]("deletes").manage_snapshots().rollback_to_snapshot(snapshot).commit()
        equal(written(name), [3])
        helpers["delete_equal"]("deletes", pa.table({"id": [200]}))
        helpers["load"]("deletes").append(events(200, value=1.0))
        equal((written(name), rows(server, f"SELECT v FROM {name} WHERE id = 200")), ([2], [(1.0,)]))
        helpers["delete_equal"]("deletes", pa.table({"id": [200, 300]}))
        equal(written(name), [2, 3])
        helpers["delete_by_vector"]("deletes", [1])
        equal((written(name), served(name)), ([1], [100, 102, 201, 301]))

    @checked
    def _():
        """expired files are not read, until the newest rows go and the window moves back"""
        path, table = f"{lake}/kept", helpers["table"]("kept", events(100, 200))
        write_deltalake(path, events(100, 200, 300, 400, 500), partition_by=["day"])
        table.append(events(300, 400, 500))
        names = [load(server, f"{source}.{place}", **DAILY, retain="2 days") for place in ("kept", "ns.kept")]
        write_deltalake(path, events(101, 501), mode="append")
        table.append(events(101, 501))
        with unreadable(f"{path}/day=[1-3]/*", *data_files(table, "id = 100")):
            equal([(written(name), served(name)) for name in names], [([5], [400, 500, 501])] * 2)
        DeltaTable(path).delete("day = 5")
        table.delete("day = 5")
        equal([(written(name), served(name)) for name in names], [([3], [300, 400])] * 2)

    @checked
    def _():
        """after random appends, updates, deletes and compactions, exactly the changed days are written"""
        dice, path, values = random.Random(1), f"{lake}/random", dict.fromkeys(range(100, 900, 50), 0.0)
        write_deltalake(path, events(*values))
        whole, recent = (load(server, f"{source}.random", **DAILY, **more) for more in ({}, {"retain": "3 days"}))
        for step in range(1, sized(12, 400)):
            before = set(values.items())
            for action in dice.choices(["append", "append", "update", "delete", "compact", "checkpoint"], k=2):
                table, victim = DeltaTable(path), dice.choice(sorted(set(values) - {800}))
                if action == "append":
                    new = dice.sample(sorted(set(range(100, 900)) - set(values)), 2)
                    write_deltalake(path, events(*new), mode="append")
                    values |= dict.fromkeys(new, 0.0)
                elif action == "update":
                    table.update({"v": str(step)}, predicate=f"id = {victim}")
                    values[victim] = float(step)
                elif action == "delete":
                    table.delete(f"id = {victim}")
                    del values[victim]
                elif action == "compact":
                    table.optimize.compact()
                else:
                    table.create_checkpoint()
            days = {i // 100 for i, _ in before ^ set(values.items())} & {i // 100 for i in values}
            for name, first in (whole, 1), (recent, 6):
                equal((step, written(name)), (step, sorted(day for day in days if day >= first)))
                wanted = sorted(row for row in values.items() if row[0] >= first * 100)
                equal(rows(server, f"SELECT id, v FROM {name} ORDER BY id"), wanted)

    @checked
    def _():
        """an append reads no known footer or kept segment again, and leaves no segment mapped in a loader"""
        write(lake, {f"long/part-{day}.parquet": events(day * 100) for day in range(1, 6)})
        # FULL starts a new loader, which will not be replaced so soon.
        written(load(server, f"{source}.long", **DAILY), "FULL")
        name = load(server, f"{source}.long", **DAILY)
        segments, files = glob.glob(f"{server.folder}/data/segments/{name}.*/*"), glob.glob(f"{lake}/long/*")
        write(lake, {"long/part-6.parquet": events(600)})
        equal(written(name), [6])
        with (
            watching_opens(segments) as segment_opens,
            watching_opens(files) as file_opens,
            watching_opens([f"{lake}/long"]) as listings,
        ):
            write(lake, {"long/part-7.parquet": events(601)})
            # The folder is listed by the poll, and again after reading.
            equal((written(name), len(segments), segment_opens(), listings()), ([6], 5, 0, 2))
            # One file of the schema gives the names of the columns, and one their types.
            assert file_opens() <= 2
            written(name, "FULL")
            assert file_opens() >= 5
        write(lake, {"long/part-8.parquet": events(602)})
        equal((written(name), served(name)), ([6], [100, 200, 300, 400, 500, 600, 601, 602]))
        equal([number for number in server.loaders() if ".segment" in open(f"/proc/{number}/maps").read()], [])

    @checked
    def _():
        """no comparison has failed and left its epochs to a load"""
        log = open(f"{server.folder}/log").read()
        assert "dataset.compare" not in log and "iceberg.deletes" not in log


with Server(program, f"{folder}/server") as server:

    @checked
    def _():
        """epochs that were found equal are not compared again, also after a restart"""
        write(lake, {"late/part-8.parquet": events(503)})
        with unreadable(f"{lake}/late/part-7.parquet"):
            equal(written("late"), [5])

    @checked
    def _():
        """statements see a refresh's new columns, and pg_class its row counts"""
        write(lake, {"grown/part-1.parquet": events(100)})
        name = load(server, f"{source}.grown", dialect="postgres")
        for number, table in enumerate([events(200), events(300).append_column("extra", [[7]])], 2):
            served(name)
            write(lake, {f"grown/part-{number}.parquet": table})
            server.execute(f"REFRESH DATASET {name}")
            equal(rows(server, f"SELECT reltuples FROM pg_class WHERE relname = '{name}'"), [(number,)])
        equal(rows(server, f"SELECT max(extra) / 2 FROM {name}"), [(3,)])


done()
