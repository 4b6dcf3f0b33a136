"""Tables that keep their format's promises load, and one whose bounds are false does with trust_statistics = false.

sound_tables.py LEIBRIX FOLDER
"""

import datetime as dt
import decimal
import json
import os
import shutil
import struct
import sys

from check import checked, done, equal
from cloud import RESTCatalog
from iceberg_commits import append
from imports import catalog, count, encoded, iceberg, ids, load, refused, rows, write
from lakes import duckdb, root
from own_server import Server

import delta_log
import pyarrow as pa
from deltalake import write_deltalake
from pyiceberg.transforms import TruncateTransform

program, folder = sys.argv[1:3]
tables = iceberg(lake := f"{folder}/lake")
DAILY = {"time_column": "seen", "granularity": "day"}
NOON = dt.datetime(2025, 3, 1, 12)


def micros(time):
    return (time - dt.datetime(1970, 1, 1)) // dt.timedelta(microseconds=1)


def visits(name, *files):
    """An Iceberg table. Each file is its times, and the bounds that its manifest states."""
    table = tables.create_table(f"ns.{name}", pa.table({"seen": [NOON]}).schema)
    for times, *bounds in files:
        low, high = ({1: struct.pack("<q", micros(bound))} for bound in bounds)
        counts = {"value_counts": {1: len(times)}, "null_value_counts": {1: 0}}
        append(table, {"seen": times}, lower_bounds=low, upper_bounds=high, **counts)
    return f"{ice}.ns.{name}"


def misstated(data, replacements):
    """A Parquet file with other numbers in its footer."""
    content = encoded(data)
    start = len(content) - 8 - struct.unpack("<i", content[-8:-4])[0]
    footer = content[start:]
    for old, new in replacements.items():
        footer = footer.replace(struct.pack("<q", old), struct.pack("<q", new))
    return content[:start] + footer


def refreshed(name, cells):
    server.execute(f"REFRESH DATASET {name}")
    return rows(server, f"SELECT {cells} FROM {name} ORDER BY ALL")


with Server(program, f"{folder}/server") as server:
    ice = catalog(server, type="iceberg", uri=f"{lake}/catalog.db")
    files = catalog(server, type="files", uri=lake)
    hour, day = dt.timedelta(hours=1), dt.timedelta(days=1)

    @checked
    def _():
        """bounds may be wide, or cut to milliseconds"""
        late = NOON + dt.timedelta(microseconds=400)
        cut = visits("cut", ([NOON - hour, late], NOON - hour, NOON))
        wide = visits("wide", ([NOON - hour, late], NOON - 900 * day, dt.datetime.max))
        data, times = pa.table({"seen": [NOON - hour, NOON]}), {NOON - hour: NOON - 2 * hour, NOON: NOON + hour}
        write(lake, {"wide.parquet": misstated(data, {micros(old): micros(new) for old, new in times.items()})})
        for source in cut, wide, f"{files}.wide":
            equal([count(server, load(server, source, **more)) for more in ({}, DAILY)], [2, 2])
        equal(count(server, load(server, f"{cut} WHERE seen > '2025-03-01 12:00:00.0002'")), 1)

    @checked
    def _():
        """a column that a file lacks has its partition's value, also if another transform reads it too"""
        table = tables.create_table("ns.regions", pa.table({"id": [1], "region": ["eu"]}).schema)
        with table.update_spec() as spec:
            spec.add_identity("region")
        with table.update_spec() as spec:
            spec.add_field("region", TruncateTransform(1), "initial")
        append(table, {"id": [1]}, "eu", "e")
        equal(refreshed(load(server, f"{ice}.ns.regions"), "id, region"), [(1, "eu")])

    @checked
    def _():
        """no file is skipped by bounds that leave NaN out"""
        table = tables.create_table("ns.levels", pa.table({"level": [1.0]}).schema)
        bounds = {1: struct.pack("<d", 1)}
        append(table, {"level": [1.0, float("nan")]}, lower_bounds=bounds, upper_bounds=bounds)
        equal(count(server, load(server, f"{ice}.ns.levels WHERE level > 5")), 1)

    @checked
    def _():
        """deltalake's rounded decimals load, and no file is skipped by them"""
        values = [7, 1790000000000000123, -1790000000000000123, 10**30 + 1]
        for value in values:
            data = pa.table({"id": pa.array([decimal.Decimal(value)], pa.decimal128(38, 0))})
            write_deltalake(f"{lake}/accounts", data, mode="append")
            equal(count(server, load(server, f"{files}.accounts WHERE id = '{value}'")), 1)
            name = load(server, f"{files}.accounts")
        equal(refreshed(name, "id"), [(value,) for value in sorted(values)])

    @checked
    def _():
        """false bounds refuse a table, until an option says that nothing is to rely on them"""
        times = [NOON, NOON + day, NOON + 2 * day]
        data, later = pa.table({"seen": times}), micros(times[2])
        write(lake, {"false.parquet": misstated(data, {later: micros(NOON)})})
        log = delta_log.append(
            0, data, *delta_log.definition([delta_log.field("seen", "timestamp_ntz")], ["timestampNtz"])
        )
        bounds = {"seen": NOON.isoformat()}
        stated = json.dumps(json.dumps({"numRecords": 3, "minValues": bounds, "maxValues": bounds}))
        write(f"{lake}/falsely", {k: v.replace(b'"{\\"numRecords\\": 3}"', stated.encode()) for k, v in log.items()})
        for source in visits("untrue", (times, NOON, NOON)), f'{files}."false"', f"{files}.falsely":
            server.execute(f"CREATE DATASET wrong FROM {source} WITH (time_column = 'seen', granularity = 'day')")
            refused(server, "REFRESH DATASET wrong", "trust_statistics")
            server.execute("ALTER DATASET wrong SET (trust_statistics = false)")
            equal(refreshed("wrong", "seen"), [(time,) for time in times])
            assert "trust_statistics = false" in str(rows(server, "SHOW CREATE DATASET wrong"))
            server.execute("DROP DATASET wrong")
            for clause, more in ("WHERE seen >= '2025-03-02'", {}), ("", {**DAILY, "start": "2025-03-02"}):
                equal(count(server, load(server, f"{source} {clause}", trust_statistics=False, **more)), 2)

    @checked
    def _():
        """a folder's column keeps its type while all values fit it"""
        for suffix, content in ("parquet", ids(1)), ("csv", "id\n0\n"):
            place = f"{lake}/months_{suffix}"
            write(place, {f"month={month}/part-0.{suffix}": content for month in (11, 12)})
            numbers = load(server, f"{files}.months_{suffix}")
            server.execute(f"CREATE DATASET early_{suffix} (id) FROM {files}.months_{suffix} WHERE month < 12")
            server.execute(f"REFRESH DATASET early_{suffix}")
            write(place, {f"month=01/part-0.{suffix}": content})
            equal(refreshed(numbers, "month"), [(1,), (11,), (12,)])
            equal(refreshed(f"early_{suffix}", "count(*)"), [(2,)])
            texts = load(server, f"{files}.months_{suffix}")
            shutil.rmtree(f"{place}/month=01")
            equal(refreshed(texts, "month"), [("11",), ("12",)])

    @checked
    def _():
        """a Parquet file of no bytes is skipped in a folder, and empties no table of one file"""
        write(lake, {"parts/part-0.parquet": ids(1), "single.parquet": ids(1)})
        sources = files, catalog(server, type="parquet", uri=lake)
        parts = [load(server, f"{source}.parts") for source in sources]
        alone = catalog(server, type="files", uri=f"{lake}/single.parquet")
        singles = [load(server, f"{source}.single") for source in (*sources, alone)]
        write(lake, {"parts/part-1.parquet": "", "parts/part-2.parquet": ids(1, 1), "single.parquet": ""})
        equal([refreshed(name, "id") for name in parts], [[(0,), (1,)]] * 2)
        for name in singles:
            refused(server, f"REFRESH DATASET {name}", "single")
            equal(count(server, name), 1)
            server.execute(f"DROP DATASET {name}")

    @checked
    def _():
        """a Delta log may name files by whole paths"""
        log = delta_log.append(0, ids(1), *delta_log.definition([delta_log.field("id", "long")]))
        for version, scheme in enumerate(["file:", "file://", ""], 1):
            write(f"{folder}/else where", {f"{version}.parquet": ids(1, version)})
            path = f"{scheme}{folder}/else%20where/{version}.parquet"
            add = {
                "path": path,
                "size": len(encoded(ids(1))),
                "partitionValues": {},
                "modificationTime": 1,
                "dataChange": True,
            }
            log |= delta_log.commit(version, {"add": add})
        write(f"{lake}/cloned", log)
        equal(refreshed(load(server, f"{files}.cloned"), "id"), [(0,), (1,), (2,), (3,)])

    @checked
    def _():
        """a REST catalog's uri override is followed if it can be reached"""

        class Forwarding(RESTCatalog):
            def serve(self, request):
                if request.path == "/v1/config":
                    return 200, {"defaults": {}, "overrides": {"prefix": self.prefix, "uri": self.target}}
                return (404, "NoSuchTableException") if self.target == real.uri else super().serve(request)

        tables.create_table("ns.remote", ids(0).schema).append(ids(4))
        real, front = RESTCatalog(tables), Forwarding(tables)
        # The second one is the same server, which speaks no TLS.
        for number, front.target in enumerate([real.uri, f"https://{real.address}"]):
            source = catalog(server, type="iceberg", uri=front.uri, warehouse=number)
            equal(count(server, load(server, f"{source}.ns.remote")), 4)

    @checked
    def _():
        """DuckLake's inlined rows load by day, with values of sixteen bytes"""
        writer = duckdb.connect(config={"autoinstall_known_extensions": False})
        writer.execute(f"LOAD '{root}/.deps/duckdb/extensions/ducklake.duckdb_extension'")
        writer.execute(f"ATTACH 'ducklake:{folder}/shop.ducklake' AS l (DATA_PATH '{folder}/inlined')")
        writer.execute("CREATE TABLE l.t (n int, seen timestamp, u uuid, d decimal(38, 2), list int[])")
        for n in range(3):
            values = [f"({n}, '2025-03-0{k}', uuid(), {10**30 + n}.25, [{n}, NULL, {k}])" for k in range(1, n + 3)]
            writer.execute(f"INSERT INTO l.t VALUES {', '.join(values)}, (NULL, '2025-03-01', NULL, NULL, NULL)")
        cells = "n, seen, u::text, d::text, list::text"
        wanted = writer.execute(f"SELECT {cells} FROM l.t ORDER BY ALL").fetchall()
        # Few columns and rows leave a vector at an odd multiple of eight bytes.
        narrow = {"uuid": "uuid()", "decimal(38, 2)": "1.25", "int[]": "[1, 2]"}
        for number, (kind, value) in enumerate(narrow.items()):
            writer.execute(f"CREATE TABLE l.t{number} (n int, seen timestamp, x {kind})")
            writer.execute(f"INSERT INTO l.t{number} VALUES (1, '2025-03-01', {value}), (2, '2025-03-02', {value})")
        values = [writer.execute(f"SELECT n, x::text FROM l.t{number} ORDER BY n").fetchall() for number in range(3)]
        writer.close()
        assert not [name for _, _, names in os.walk(f"{folder}/inlined") for name in names], "the rows are in files"
        source = catalog(server, type="ducklake", uri=f"{folder}/shop.ducklake")
        equal(refreshed(load(server, f"{source}.t", **DAILY), cells), wanted)
        equal([refreshed(load(server, f"{source}.t{number}", **DAILY), "n, x::text") for number in range(3)], values)


done()
