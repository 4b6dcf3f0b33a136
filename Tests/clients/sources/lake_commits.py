"""A seeded year of commits by deltalake, pyiceberg and an upsert sink, at 80% of dataset_memory, with some kill -9.

Each refresh must equal this script's own record of the rows, and disk, memory and mappings must level off.

lake_commits.py LEIBRIX FOLDER [COMMITS] [SEED]
"""

import collections
import contextlib
import datetime as dt
import gc
import glob
import itertools
import os
import random
import re
import runpy
import statistics
import sys
import threading

from check import checked, done, equal, sized
from cloud import until
from imports import catalog, count, load, rows
from lakes import root
from own_server import Server

import psycopg
import pyarrow as pa
import pyarrow.parquet as pq
from deltalake import DeltaTable, write_deltalake
from pyiceberg.io.pyarrow import _dataframe_to_data_files
from pyiceberg.table.snapshots import Operation
from pyiceberg.table.update.snapshot import _FastAppendFiles

program, folder = sys.argv[1:3]
COMMITS = int(sys.argv[3]) if sys.argv[3:] else sized(48, 2_000)
SEED = int(sys.argv[4]) if sys.argv[4:] else 1
COMMITS_A_DAY, KILLS = 5.5, 2 + COMMITS // 400
# As with a periodic poll, a refresh often meets several commits.
REFRESHED_SHARE = 0.7 if COMMITS < 500 else 0.25
RETAINED_DAYS, SOURCE_DAYS = 7, 10
# Rows with negative ids that never change. They give a dataset a segment that its appends keep.
HISTORY_ROWS = 62_000
FIRST_DAY = dt.date(2023, 1, 1)
SCHEMA = pa.schema({"id": pa.int64(), "day": pa.date32(), "v": pa.int64()})

os.makedirs(f"{folder}/ice")
helpers = runpy.run_path(f"{root}/Tests/Datasets/DatasetEngineTests/Support/lake.py", {"root": f"{folder}/ice"})
gc.enable()
dice, new_ids = random.Random(SEED), itertools.count()


def arrow(content):
    return pa.Table.from_pylist([dict(zip(SCHEMA.names, row)) for row in content], SCHEMA)


def listed(content):
    return ", ".join(str(row[0]) for row in content)


def new_rows(today, ages):
    return [(next(new_ids), today - dt.timedelta(age), dice.getrandbits(31)) for age in ages]


class Writer:
    """Has a table's rows by id, and the datasets that follow it, each with whether it has `retain`."""

    actions = ["append", "append", "append", "late", "merge", "delete", "expire", "compact"]

    def __init__(self):
        self.rows, self.datasets, self.due = {}, {}, []

    def commit(self, today):
        self.due = self.due or dice.sample(self.actions, len(self.actions))
        action, known = self.due.pop(), sorted(self.rows.values())
        if action in ("append", "late"):
            self.put(new_rows(today, [0, 0, 1, 2] + [dice.randrange(SOURCE_DAYS)] * (action == "late")), self.append)
        elif action == "merge":
            # One of the rows also moves to another day.
            (kept, day, _), (moved, _, value) = dice.sample(known, 2)
            self.put([(kept, day, dice.getrandbits(31)), (moved, today, value), *new_rows(today, [0])], self.merge)
        elif action == "compact":
            self.compact()
        else:
            expired = [row for row in known if action == "expire" and (today - row[1]).days > SOURCE_DAYS]
            self.delete(gone := expired or [dice.choice(known)])
            self.rows = {row[0]: row for row in known if row not in gone}
        return action

    def put(self, content, how):
        how(content)
        self.rows |= {row[0]: row for row in content}

    def compare(self):
        newest = max(day for _, day, _ in self.rows.values())
        for name, retains in self.datasets.items():
            server.execute(f"REFRESH DATASET {name}")
            wanted = sorted(row for row in self.rows.values() if not retains or (newest - row[1]).days < RETAINED_DAYS)
            equal(rows(server, f"SELECT id, day, v FROM {name} WHERE id >= 0 ORDER BY id"), wanted)
            size, total = (0, 0) if retains else (HISTORY_ROWS, self.history_total)
            found = rows(server, f"SELECT count(*), sum(v) FROM {name}")
            equal(found, [(size + len(wanted), total + sum(row[2] for row in wanted))])


class Delta(Writer):
    path = f"{folder}/delta/t"

    def __init__(self):
        super().__init__()
        history = [(-1 - number, dt.date(2020, 1, 1), dice.getrandbits(31)) for number in range(HISTORY_ROWS)]
        self.history_total = sum(row[2] for row in history)
        write_deltalake(self.path, arrow(history), partition_by=["day"])
        self.table = DeltaTable(self.path)

    def append(self, content):
        write_deltalake(self.table, arrow(content), mode="append")

    def merge(self, content):
        merger = self.table.merge(arrow(content), "t.id = s.id AND t.id >= 0", source_alias="s", target_alias="t")
        merger.when_matched_update_all().when_not_matched_insert_all().execute()

    def delete(self, content):
        self.table.delete(f"id IN ({listed(content)})")

    def compact(self):
        self.table.optimize.compact()
        self.table.create_checkpoint()
        self.table.vacuum(retention_hours=0, dry_run=False, enforce_retention_duration=False)


class Rewrite(_FastAppendFiles):
    """Replaces all data and delete files. pyiceberg has no compaction of its own."""

    def _existing_manifests(self):
        return []


class Iceberg(Writer):
    """Merges by equality deletes, and deletes by position."""

    def __init__(self):
        super().__init__()
        properties = {"write.metadata.delete-after-commit.enabled": "true", "write.metadata.previous-versions-max": "3"}
        self.table, self.places = helpers["iceberg"]().create_table("ns.t", SCHEMA, properties=properties), {}

    def append(self, content, kind=_FastAppendFiles, operation=Operation.APPEND):
        [file] = _dataframe_to_data_files(self.table.metadata, arrow(content), self.table.io)
        with self.table.transaction() as transaction:
            kind(operation=operation, transaction=transaction, io=self.table.io).append_data_file(file).commit()
        self.places |= {row[0]: (file.file_path, place) for place, row in enumerate(content)}

    def commit_deletes(self, content, field_ids, **options):
        fields = [field.with_metadata({"PARQUET:field_id": str(n)}) for field, n in zip(content.schema, field_ids)]
        path = f"{self.table.location()}/data/deletes-{next(new_ids)}.parquet"
        pq.write_table(content.cast(pa.schema(fields)), path.removeprefix("file://"))
        helpers["commit_deletes"](self.table, path, len(content), **options)

    def merge(self, content):
        self.commit_deletes(arrow(content).select(["id"]), [1], equality_ids=[1])
        self.append(content)

    def delete(self, content):
        paths, places = zip(*sorted(self.places[row[0]] for row in content))
        self.commit_deletes(pa.table({"file_path": paths, "pos": places}), [2147483546, 2147483545])

    def compact(self):
        old = [snapshot.snapshot_id for snapshot in self.table.snapshots()]
        self.append(dice.sample(sorted(self.rows.values()), len(self.rows)), Rewrite, Operation.OVERWRITE)
        self.table.maintenance.expire_snapshots().by_ids(old).commit()


class Sink(Writer):
    """It compacts its table and expires snapshots by itself."""

    actions = [action for action in Writer.actions if action != "compact"]

    def __init__(self):
        super().__init__()
        server.execute("CREATE TABLE stock (id bigint PRIMARY KEY, day date, v bigint)")
        options = f"path = '{folder}/sink/ns/t', primary_key = 'id', snapshots_max = 10"
        server.execute(f"CREATE SINK upserts FROM stock INTO ICEBERG ({options})")

    def append(self, content):
        values = ", ".join("({}, '{}', {})".format(*row) for row in content)
        update = "day = excluded.day, v = excluded.v"
        server.execute(f"INSERT INTO stock VALUES {values} ON CONFLICT (id) DO UPDATE SET {update}")
        server.execute("CHECKPOINT")

    merge = append

    def delete(self, content):
        server.execute(f"DELETE FROM stock WHERE id IN ({listed(content)})")
        server.execute("CHECKPOINT")


def ready_bytes():
    return int(rows(server, "SELECT sum(bytes) FROM leibrix.epochs WHERE state = 'READY'")[0][0])


def kill_while_refreshing(writer):
    (timer := threading.Timer(dice.uniform(0, 0.3), server.process.kill)).start()
    with contextlib.suppress(psycopg.OperationalError):
        for name in reversed(writer.datasets):
            server.execute(f"REFRESH DATASET {name}")
    timer.join()
    server.__exit__()
    server.__enter__()


def measure():
    """Only the files of READY epochs may be left, each mapped once."""

    def paths():
        return sorted(glob.glob(f"{server.folder}/data/segments/*/*"))

    def mappings():
        return open(f"/proc/{server.process.pid}/maps").read()

    until(lambda: count(server, "leibrix.epochs WHERE state <> 'READY'") == 0)
    equal(sum(map(os.path.getsize, paths())), ready_bytes())
    until(lambda: mappings().count("/data/segments/") == len(paths()))
    statuses = "".join(open(f"/proc/{number}/status").read() for number in server.family())
    stored = paths() + glob.glob(f"{server.folder}/data/control.db")
    return {
        "percent of dataset_memory": 100 * ready_bytes() // budget,
        "segment files": len(paths()),
        "KB on disk": sum(map(os.path.getsize, stored)) // 1000,
        "mappings": mappings().count("\n"),
        "MB of memory": sum(map(int, re.findall(r"RssAnon:\s+(\d+)", statuses))) // 1000,
    }


print(f"     {COMMITS} commits, seed {SEED}")
with Server(program, f"{folder}/server") as server:
    writers = Delta(), Iceberg(), Sink()
    for writer, kind, place in zip(writers, ("delta", "iceberg", "iceberg"), ("delta", "ice", "sink")):
        writer.put(new_rows(FIRST_DAY, [*range(SOURCE_DAYS)] * 3), writer.append)
        table = catalog(server, type=kind, uri=f"{folder}/{place}") + (".t" if kind == "delta" else ".ns.t")
        name = load(server, table, time_column="day", granularity="day", retain=f"{RETAINED_DAYS} days")
        writer.datasets = {name: True} | ({load(server, table): False} if kind == "delta" else {})
    budget = ready_bytes() * 100 // 80

samples = collections.defaultdict(list)
with Server(program, f"{folder}/server", f"--dataset-memory={budget}") as server:

    @checked
    def _():
        """every refresh has the recorded rows, and leaves no other files or mappings"""
        # The second half has no restart, which would hide a leak.
        kills = dice.sample(range(COMMITS // 2), KILLS)
        for number, writer in zip(range(COMMITS), itertools.cycle(writers)):
            action = writer.commit(FIRST_DAY + dt.timedelta(int(number / COMMITS_A_DAY)))
            if number in kills:
                kill_while_refreshing(writer)
            try:
                if number in kills or dice.random() < REFRESHED_SHARE:
                    writer.compare()
            except (AssertionError, psycopg.Error) as error:
                raise AssertionError(f"commit {number}, {action} by {type(writer).__name__}: {error}") from error
            if number >= COMMITS // 2 and number % max(COMMITS // 100, 2) == 0:
                for name, value in measure().items():
                    samples[name].append(value)

    @checked
    def _():
        """disk, memory and mappings level off"""
        grown = []
        for name, values in samples.items():
            third = len(values) // 3
            levels = [statistics.median(values[start:][:third]) for start in (0, third, -third)]
            print(f"     {name}, in the last three sixths: {', '.join(f'{level:.0f}' for level in levels)}")
            grown += [name] * (levels[2] > 1.25 * levels[1])
        assert samples and not grown, grown


done()
