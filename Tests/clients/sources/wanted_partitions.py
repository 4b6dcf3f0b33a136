"""Glue and plain folders open only the partitions that a dataset wants. In a network namespace with loopback alone.

wanted_partitions.py LEIBRIX FOLDER
"""

import datetime as dt
import json
import struct
import sys
import urllib.parse

import cloud
from check import checked, done, equal

cloud.isolate()

from imports import catalog, encoded, ids, option_list, refused, rows  # noqa: E402
from memory_bucket import MemoryBucket  # noqa: E402
from own_server import Server  # noqa: E402

import pyarrow as pa  # noqa: E402

program, folder = sys.argv[1:3]
DAYS = [dt.date(2022, 1, 1) + dt.timedelta(number) for number in range(730)]
DAILY = {"time_column": "day", "granularity": "day"}


class Glue(cloud.Service):
    """Has one table, whatever name is asked for."""

    table, partitions, faults, page = {}, [], [], 1000

    def define(self, place, keys, values=(), columns=None, **parameters):
        def listed(types):
            return [{"Name": name, "Type": kind} for name, kind in types.items()]

        storage = {"InputFormat": "MapredParquetInputFormat", "Location": f"s3://lake/{place}"}
        storage["Columns"] = listed(columns or {"id": "bigint"})
        self.table = {"StorageDescriptor": storage, "PartitionKeys": listed(keys), "Parameters": parameters}
        self.partitions = [
            {"Values": [str(value)], "StorageDescriptor": {"Location": f"s3://lake/{place}/day={value}"}}
            for value in values
        ]

    def answer(self, request):
        if self.faults:
            return self.faults.pop()
        if request.headers["X-Amz-Target"].endswith("GetTables"):
            return 400, {}, {"__type": "AccessDeniedException"}
        asked = json.loads(request.body)
        segment, start = asked.get("Segment", {}), int(asked.get("NextToken", 0))
        rest = self.partitions[segment.get("SegmentNumber") :: segment.get("TotalSegments")][start:]
        body = {"DatabaseList": [{"Name": "shop"}], "Table": self.table, "Partitions": rest[: self.page]}
        return 200, {}, body | ({"NextToken": str(start + self.page)} if len(rest) > self.page else {})


def put(files):
    store.put({key: encoded(content) for key, content in files.items()})


def refreshed(cell="id"):
    server.execute("REFRESH DATASET d")
    return [row[0] for row in rows(server, f"SELECT {cell} FROM d ORDER BY 1")]


def loaded(table, where=None, cell="id", **options):
    server.execute("DROP DATASET IF EXISTS d")
    store.taken()
    condition = f"WHERE {where}" if where else ""
    server.execute(f"CREATE DATASET d FROM {table} {condition} WITH {option_list(fallback=False, **options)}")
    return refreshed(cell)


def opened():
    """The numbers of the days whose files were asked for."""
    paths = " ".join({urllib.parse.unquote(request.path) for request in store.taken()})
    return {number for number, day in enumerate(DAYS) if f"day={day}/" in paths}


def projection(template=None, **keys):
    parameters = {f"projection.{key}.{name}": value for key, own in keys.items() for name, value in own.items()}
    return parameters | {"projection.enabled": "true"} | ({"storage.location.template": template} if template else {})


store, glue = MemoryBucket(), Glue()
put({f"t/day={day}/a.parquet": ids(1, number) for number, day in enumerate(DAYS)})
WEEK = list(range(723, 730))

with Server(program, f"{folder}/server") as server:
    aws = catalog(server, type="glue", uri=glue.uri, **store.options)
    named = f"{aws}.shop.t"
    plain = [catalog(server, type=kind, uri="s3://lake", **store.options) + ".t" for kind in ("parquet", "files")]

    @checked
    def _():
        """a week of two years takes few requests, whatever format the other partitions have"""
        glue.define("t", {"day": "date"}, DAYS)
        glue.partitions[0]["StorageDescriptor"]["InputFormat"] = "TextInputFormat"
        equal(loaded(named, **DAILY, start=DAYS[723]), WEEK)
        print(f"     {len(store.requests)} requests")
        # Five polls list the week and the table's folder, and each file takes about ten requests.
        assert len(store.requests) <= 80, len(store.requests)
        equal(opened(), set(WEEK))
        refused(server, f"CREATE DATASET x FROM {named}", "TextInputFormat")

    @checked
    def _():
        """neighbouring partitions have all their files, also in folders of their own and beyond one page"""
        put({f"n/day={day}/a.parquet": ids(1, number) for number, day in enumerate(DAYS[:6])})
        put({f"n/day={DAYS[3]}/more/b.parquet": ids(1, 10), f"n/day={DAYS[4]}x/c.parquet": ids(1, 11)})
        glue.define("n", {"day": "date"}, DAYS[:7])
        for store.page_keys in 2, 1000:
            equal(loaded(named, **DAILY, start=DAYS[2]), [2, 3, 4, 5, 10])

    @checked
    def _():
        """only conditions on the partition columns choose, and retain counts from the newest rows that are kept"""
        put({"t/day=2024-06-01/a.parquet": ids(0)})
        glue.define("t", {"day": "date"}, [*DAYS, "2024-06-01", "2024-07-01"])
        between = f"day BETWEEN DATE '{DAYS[3]}' AND '{DAYS[5]}'"
        for table in named, *plain:
            where = f"id::text <> ' and ' AND {between} and (day = '{DAYS[3]}' OR id = 5)"
            equal((loaded(table, where), opened()), ([3, 5], {3, 4, 5}))
            equal((loaded(table, **DAILY, retain="7 days"), opened()), (WEEK, set(WEEK)))
            equal((loaded(table, "id < 726", **DAILY, retain="3 days"), opened()), (WEEK[:3], set(WEEK)))
        glue.define("t", {"day": "date"}, DAYS[:3])
        equal(loaded(named, f"day = '{DAYS[0]}' AND id = 0 OR id = 2"), [0, 2])
        equal((loaded(named, **DAILY, dimensions=json.dumps({"day": [str(DAYS[1])]})), opened()), ([1], {1}))

    @checked
    def _():
        """the window follows new and dropped partitions, and a long list is read in segments"""
        glue.define("t", {"day": "string"}, DAYS[:99])
        glue.page = 10
        equal(loaded(named, **DAILY, retain="9 days"), list(range(90, 99)))
        assert any(b"Segment" in request.body for request in glue.requests)
        glue.page = 1000
        for count in 100, 20:
            glue.define("t", {"day": "string"}, DAYS[:count])
            equal(refreshed(), list(range(count - 9, count)))

    @checked
    def _():
        """a folder's dataset keeps a column whose last file has left the window"""
        put({"u/day=2024-01-01/1.parquet": ids(1).append_column("old", [[1]])})
        equal(loaded(plain[0][:-1] + "u", cell="old", **DAILY, retain="1 day"), [1])
        put({"u/day=2024-01-05/2.parquet": ids(1)})
        equal(refreshed("old"), [None])

    @checked
    def _():
        """projected partitions have the values of their ranges, and other kinds are refused"""
        places = ["eu/2024/02/29/06", "us/2024/03/01/12", "eu/2024/02/27/06", "eu/2024/02/29/07", "xx/2024/02/29/06"]
        put({f"p/{place}/a": ids(1) for place in places})
        keys = {
            "region": {"type": "enum", "values": "eu,us,eu"},
            "day": {"type": "date", "format": "yyyy/MM/dd", "range": "2024/02/28, 2024/03/20"},
            "h": {"type": "integer", "range": "0,23", "digits": "2", "interval": "6"},
        }
        types, template = {"region": "string", "day": "date", "h": "int"}, "s3://lake/p/${region}/${day}/${h}/"
        glue.define("elsewhere", types, **projection(template, **keys))
        cell = "concat_ws(' ', region, day, h)"
        equal(loaded(named, cell=cell, **DAILY, retain="9 days"), ["eu 2024-02-29 6", "us 2024-03-01 12"])
        for words, key in {
            "injected": {"type": "injected"},
            "not read": {"type": "date", "format": "yyyy-MMM", "range": "2024-Jan,NOW"},
            "a range": {"type": "date", "format": "yyyy", "range": "2024,2023"},
            "more than 200000": {"type": "integer", "range": "0,99999"},
        }.items():
            glue.define("p", types, **projection(template, **keys | {"h": key}))
            refused(server, f"CREATE DATASET x FROM {named}", words)
        today = dt.datetime.now(dt.UTC).date()
        put({f"now/day={today + dt.timedelta(days)}/a": ids(1, days) for days in (-40, -20, 0, 5)})
        recent = {"type": "date", "format": "yyyy-MM-dd", "range": "NOW - 1 MONTH,NOW+2DAYS"}
        glue.define("now", {"day": "string"}, **projection(day=recent))
        equal(loaded(named), [-20, 0])

    @checked
    def _():
        """integers as text, geometry as binary, an empty file and a Delta table beside the partitions are read"""
        point = struct.pack("<bIdd", 1, 1, 1, 2)
        geo = {"version": "1.1.0", "columns": {"shape": {"encoding": "WKB", "geometry_types": []}}}
        table = pa.table({"id": ["7"], "shape": [point]}, metadata={"geo": json.dumps(geo)})
        put({"a/day=1/a": table, "a/day=1/b": ids(0).rename_columns(["x"]), "a/v2/_delta_log/0.json": "{}"})
        glue.define("a", {"day": "int"}, [1, 2], {"id": "bigint", "shape": "binary"})
        equal((loaded(named), refreshed("shape")), ([7], [point]))
        put({"a/day=2/a": pa.table({"id": ["7.5"]})})
        refused(server, "REFRESH DATASET d", "declares BIGINT")
        put({"a/_delta_log/0.json": "{}"})
        for where in "", "WHERE day = 1":
            refused(server, f"CREATE DATASET x FROM {named} {where}", "a Delta table")

    @checked
    def _():
        """a time column has its bounds in whatever case the files spell it"""
        put({f"c/day={day}/a": pa.table({"eventTime": [day]}) for day in DAYS[:9:2]})
        glue.define("c", {"day": "date"}, DAYS[:9:2], {"eventtime": "date"})
        loaded(named, cell="eventtime", time_column="eventtime", granularity="day")
        glue.partitions.pop()
        store.taken()
        equal(refreshed("eventtime"), DAYS[:7:2])
        assert len(opened()) <= 1

    @checked
    def _():
        """throttling is waited out, the wait can be cancelled, and a listing that is denied says so"""
        glue.define("t", {"day": "date"}, DAYS[:1])
        glue.faults = [(400, {}, {"__type": "ThrottlingException"})] * 4 + [(429, {}, {})]
        equal(loaded(named), [0])
        glue.faults = [(429, {"Retry-After": "200"}, {})]
        (impatient := server.connect()).execute("SET statement_timeout = '1s'")
        refused(impatient, f"CREATE DATASET x FROM {named}", "57014")
        glue.faults = []
        refused(server, f"IMPORT DATASETS FROM {aws}", "glue:GetTables")


done()
