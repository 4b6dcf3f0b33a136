"""Iceberg's deletes apply to exactly the rows that its specification says, and do not make later refreshes costly.

iceberg_deletes.py LEIBRIX FOLDER
"""

import contextlib
import datetime as dt
import decimal
import os
import sys
from unittest import mock

from check import checked, done, equal
from iceberg_commits import (
    BucketFiles,
    append,
    commit,
    data_file,
    delete_equal,
    delete_positions,
    edit_metadata,
    with_ids,
)
from imports import catalog, count, iceberg, load, refused, rows
from memory_bucket import MemoryBucket
from own_server import Server

import pyarrow as pa
from pyiceberg.transforms import BucketTransform, DayTransform
from pyiceberg.types import IntegerType, LongType

program, folder = sys.argv[1:3]
tables = iceberg(f"{folder}/lake")
DAY = dt.datetime(2025, 3, 1, 9)
DAY_NUMBER = (DAY - dt.datetime(1970, 1, 1)).days


def create(name, example, *identities, location=None, within=tables):
    table = within.create_table(f"ns.{name}", pa.table(example).schema, location=location)
    with table.update_spec() as spec:
        for column in identities:
            spec.add_identity(column)
    return table


def served(table, cells="id", clause=""):
    name = load(server, f"{source}.ns.{table.name()[-1]} {clause}")
    return rows(server, f"SELECT {cells} FROM {name} ORDER BY ALL")


with Server(program, f"{folder}/server") as server:
    source = catalog(server, type="iceberg", uri=f"{folder}/lake/catalog.db")

    @checked
    def _():
        """a partition is the same as a date or a number, under a new name, and with a wider type"""
        data = {"id": [1, 2, 3], "seen": [DAY] * 3, "shop": pa.array([7] * 3, pa.int32())}
        table = create("days", data, "shop")
        with table.update_spec() as spec:
            spec.add_field("seen", DayTransform(), "seen_day")
        append(table, data, 7, DAY_NUMBER)
        with table.update_schema() as schema:
            schema.update_column("shop", LongType())
        with mock.patch.object(DayTransform, "result_type", lambda *_: IntegerType()):
            delete_equal(table, {"id": [1]}, 7, DAY_NUMBER)
            delete_equal(table, {"id": [2]}, 7, DAY_NUMBER + 1)
        delete_equal(table, {"id": [3]}, 8, DAY_NUMBER)
        edit_metadata(table, lambda metadata: metadata["partition-specs"][-1]["fields"][0].update(name="store"))
        equal(served(table), [(2,), (3,)])

    @checked
    def _():
        """partitions of decimals, times, bytes and NULLs keep their deletes apart"""
        pairs = {
            "money": (decimal.Decimal("1.50"), decimal.Decimal("1.05")),
            "time": (DAY, DAY + dt.timedelta(microseconds=1)),
            "bytes": (b"\xff", b"\xfe"),
            "text": (None, "null"),
        }
        for name, values in pairs.items():
            keys = pa.array(values)
            table = create(name + "s", {"id": [1, 2], "k": keys}, "k")
            stored = keys.cast(pa.int64()).to_pylist() if name == "time" else values
            for place in 0, 1:
                append(table, {"id": [1, 10 + place], "k": keys.take([place] * 2)}, stored[place])
            delete_equal(table, {"id": [1, 10, 11]}, stored[0])
            equal(served(table), [(1,), (11,)])

    @checked
    def _():
        """a delete by a float tells the two zeros apart, and finds NaN"""
        data = {"id": [1, 2, 3, 4], "level": [0.0, -0.0, float("nan"), 1.5]}
        table = create("levels", data)
        append(table, data)
        delete_equal(table, {"level": [-0.0, -float("nan")]})
        equal(served(table), [(1,), (4,)])

    @checked
    def _():
        """a delete keeps to its partition beside columns named like the scan's own, and with relative paths"""
        places = {"plain": None, "moved": "file://lake/ns/moved", "hidden": "data/ns/hidden"}
        os.symlink("lake", f"{folder}/data")
        for name, location in places.items():

            def data(region):
                return {"id": [1, 2, 3], "region": [region] * 3, "FileName": list("abc"), "file_row_number": [7, 8, 9]}

            with contextlib.chdir(folder):
                table = create(name, data("eu"), "region", location=location)
                append(table, data("eu"), "eu", name="eu/0")
                other = append(table, data("us"), "us", name="us/0")
                delete_equal(table, {"FileName": ["a"]}, "eu")
                delete_positions(table, other, 1)
            wanted = [("eu", "b", 8), ("eu", "c", 9), ("us", "a", 7), ("us", "c", 9)]
            equal(served(table, "region, filename, file_row_number"), wanted)

    @checked
    def _():
        """a delete applies by a column or field that was dropped, and not by its successor"""
        data = {"id": [1, 2, 3, 4], "old": [10, 20, 30, 40], "s": [{"a": n, "b": -n} for n in (1, 2, 3, 4)]}
        table = create("dropped", data)
        append(table, data)
        delete_equal(table, {"old": [20]})
        delete_equal(table, {"s": [{"b": -3}]})
        delete_equal(table, {"id": [4]}, has_ids=False)
        with table.update_schema() as schema:
            schema.delete_column("old").delete_column(("s", "b"))
        with table.update_schema() as schema:
            schema.add_column("old", LongType())
        append(table, {"id": [5], "old": [20]})
        equal(served(table, "id, old, s::text"), [(1, None, "{'a': 1}"), (5, 20, None)])

    @checked
    def _():
        """a position delete does not apply to a later file of the same name"""
        table = create("again", {"id": [1]})
        file = append(table, {"id": [1, 2]}, name="export")
        with table.transaction() as transaction, transaction.update_snapshot().overwrite() as snapshot:
            snapshot.delete_data_file(file)
        delete_positions(table, file, 0)
        append(table, {"id": [3, 4]}, name="export")
        equal(served(table), [(3,), (4,)])

    @checked
    def _():
        """a delete that cannot be applied refuses the table"""
        table = create("unfit", {"id": [1], "n": [1]})
        append(table, {"id": [1], "n": [1]})
        commit(table, data_file(table, with_ids(table, pa.table({"n": [1]})), content=2, equality_ids=[1]))
        server.execute(f"CREATE DATASET unfit FROM {source}.ns.unfit")
        refused(server, "REFRESH DATASET unfit", "lacks the field 1")
        server.execute("DROP DATASET unfit")

    @checked
    def _():
        """unknown transforms, source-ids and dropped source columns are ignored, but still divide deletes"""
        for name, has_deletes in ("novel", False), ("novel_deletes", True):
            table = create(name, {"id": [1], "k": [1], "gone": [1]}, "gone")
            with table.update_spec() as spec:
                spec.add_field("k", BucketTransform(4), "b")
            for bucket in 0, 1:
                append(table, {"id": [1, 2], "k": [bucket] * 2, "gone": [5, 5]}, 5, bucket)
            if has_deletes:
                delete_equal(table, {"id": [1]}, 5, 0)

            def edit(metadata):
                field = metadata["partition-specs"][-1]["fields"][1]
                field.update({"transform": "zorder", "source-ids": [1, field.pop("source-id")]})
                order = {**field, "direction": "asc", "null-order": "nulls-first"}
                metadata["sort-orders"].append({"order-id": 1, "fields": [order]})
                metadata["schemas"].append({**metadata["schemas"][0], "schema-id": 1})
                metadata["schemas"][1]["fields"] = metadata["schemas"][0]["fields"][:2]
                metadata.update({"current-schema-id": 1, "format-version": 3, "next-row-id": 0})

            edit_metadata(table, edit)
            equal(served(table, "id, k", "WHERE id = 1"), [(1, 1)] if has_deletes else [(1, 0), (1, 1)])

    @checked
    def _():
        """after a delete, an append to 200 files in a bucket takes at most 30 requests"""
        store = BucketFiles.store = MemoryBucket()
        remote = iceberg(f"{folder}/remote", warehouse="s3://lake/wh", **{"py-io-impl": "iceberg_commits.BucketFiles"})
        bucket = catalog(server, type="iceberg", uri="s3://lake/wh", catalog="none", **store.options)

        def events(start):
            return {"id": range(start, start + 5), "seen": [DAY] * 5}

        table = create("large", events(0), within=remote)
        files = [data_file(table, with_ids(table, pa.table(events(5 * number)))) for number in range(200)]
        commit(table, *files)
        names = [
            load(server, f"{bucket}.ns.large", **more) for more in ({}, {"time_column": "seen", "granularity": "day"})
        ]
        total = 1000
        for delete in lambda: delete_positions(table, files[0], 0), lambda: delete_equal(table, {"id": [7]}):
            delete()
            for name in names:
                server.execute(f"REFRESH DATASET {name}")
            append(table, events(total + 1))
            total += 4
            for name in names:
                store.taken()
                server.execute(f"REFRESH DATASET {name}")
                print(f"     {len(store.requests)} requests")
                assert len(store.requests) <= 30, len(store.requests)
                equal(count(server, name), total)


done()
