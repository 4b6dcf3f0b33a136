"""Tables as other writers leave them: file names, Avro field names, statistics, and types that segments do not hold.

  lake_formats.py LEIBRIX FOLDER
"""
import contextlib
import json
import os
import pathlib
import shutil
import sqlite3
import sys

from check import checked, done, equal
from imports import catalog, count, iceberg, ids, load, refused, rows, write
from own_server import Server

import duckdb
import pyarrow as pa

program, folder = sys.argv[1:]


def delta_log(table, columns, stats, protocol=None):
    """The first commit of a Delta table whose one file is a.parquet."""
    fields = [{"name": name, "type": kind, "nullable": True, "metadata": {}} for name, kind in columns.items()]
    actions = {
        "protocol": protocol or {"minReaderVersion": 1, "minWriterVersion": 2},
        "metaData": {"id": "t", "format": {"provider": "parquet", "options": {}}, "partitionColumns": [],
                     "configuration": {}, "schemaString": json.dumps({"type": "struct", "fields": fields})},
        "add": {"path": "a.parquet", "partitionValues": {}, "size": pathlib.Path(table, "a.parquet").stat().st_size,
                "modificationTime": 1, "dataChange": True, "stats": json.dumps(stats)}}
    write(table, {f"_delta_log/{0:020}.json": "".join(json.dumps({k: v}) + "\n" for k, v in actions.items())})


def rename_counts(path):
    """Gives fields 504 to 506 the names that older Java writers use. The schema's length is a varint of two bytes."""
    head, key, rest = path.read_bytes().partition(b"avro.schema")
    length = (rest[0] & 127 | rest[1] << 7) // 2
    schema = rest[2:2 + length].replace(b'_files_count"', b'_data_files_count"')
    equal(len(schema), length + 15)
    path.write_bytes(head + key + bytes([len(schema) * 2 & 127 | 128, len(schema) >> 6]) + schema + rest[2 + length:])


with Server(program, folder) as server:
    lake = iceberg(f"{folder}/pointer", warehouse=f"file://{folder}/lake")
    write(folder, {"lake/README": "tables"})
    parquet, delta = (catalog(server, type=kind, uri=f"{folder}/lake") for kind in ("parquet", "delta"))
    by_folder = catalog(server, type="iceberg", uri=f"{folder}/lake", catalog="none")

    @checked
    def _():
        """Parquet files count whatever they are called; unfinished ones and documents do not"""
        names = ["t/a.parquet", "t/000001_0", "t/b.parq", "t/C.PARQUET", "t/d.parquet.tmp", "t/_temporary/0",
                 "hive/000000_0", "spark.parquet/part-0.snappy.parquet", "one.parq"]
        write(f"{folder}/lake", {name: ids(2) for name in names} | {"t/NOTES": "text", "t/_SUCCESS": ""})
        sizes = {row[1]: count(server, load(server, row[2])) for row in rows(server, f"SHOW TABLES FROM {parquet}")}
        equal(sizes, {"hive": 2, "one": 2, "spark": 2, "t": 8})
        equal(count(server, load(server, f'{parquet}."spark.parquet"')), 2)

    @checked
    def _():
        """a dropped Iceberg table is not served in the place of its successor"""
        table = lake.create_table("ns.again", ids(0).schema)
        for _ in range(3):
            table.append(ids(10))
        lake.drop_table("ns.again")
        lake.create_table("ns.again", ids(0).schema).append(ids(2))
        refused(server, f"CREATE DATASET again FROM {by_folder}.ns.again", "table-uuid")
        by_pointer = catalog(server, type="iceberg", uri=lake.properties["uri"])
        equal(count(server, load(server, f"{by_pointer}.ns.again")), 2)

    @checked
    def _():
        """an Iceberg commit that failed is served only on request"""
        (table := lake.create_table("ns.failed", ids(0).schema)).append(ids(1))
        committed = table.metadata_location
        table.append(ids(1))
        with contextlib.closing(sqlite3.connect(f"{folder}/pointer/catalog.db")) as database, database:
            database.execute("UPDATE iceberg_tables SET metadata_location = ? WHERE table_name = 'failed'", [committed])
        sources = [catalog(server, type=kind, uri=f"{folder}/lake") + ".ns.failed" for kind in ("iceberg", "files")]
        for source in sources:
            refused(server, f"CREATE DATASET failed FROM {source}", "whether its commit", "catalog = 'none'")
        equal(count(server, load(server, f"{by_folder}.ns.failed")), 2)
        # A SQLite catalog beside the warehouse is asked.
        shutil.copy(f"{folder}/pointer/catalog.db", f"{folder}/beside.db")
        equal([count(server, load(server, source)) for source in sources], [1, 1])
        os.remove(f"{folder}/beside.db")
        refused(server, f"CREATE CATALOG odd WITH (type = 'iceberg', uri = '{folder}', catalog = 'x')", "'none'")

    @checked
    def _():
        """manifest lists are read by field id"""
        (table := lake.create_table("ns.java", ids(0).schema)).append(ids(5))
        rename_counts(pathlib.Path(table.current_snapshot().manifest_list.removeprefix("file://")))
        equal(count(server, load(server, f"{by_folder}.ns.java")), len(table.scan().to_arrow()))

    @checked
    def _():
        """a table that was upgraded from version 1, before and after its next append"""
        (table := lake.create_table("ns.old", ids(0).schema, properties={"format-version": "1"})).append(ids(5))
        table.transaction().upgrade_table_version(2).commit_transaction()
        equal(count(server, name := load(server, f"{by_folder}.ns.old")), 5)
        table.append(ids(2))
        server.execute(f"REFRESH DATASET {name}")
        equal(count(server, name), 7)

    @checked
    def _():
        """bounds may be cut short or wide, but not wrong"""
        data = pa.table({"s": ["alphabet"], "n": [5]})
        for name, low, high, tight in ("cut", 5, 5, True), ("wide", 1, 9, False), ("wrong", 6, 9, False):
            write(f"{folder}/lake/{name}", {"a.parquet": data})
            delta_log(f"{folder}/lake/{name}", {"s": "string", "n": "long"}, {
                "numRecords": 1, "minValues": {"s": "alph", "n": low}, "maxValues": {"s": "alpi", "n": high},
                "nullCount": {"s": 0, "n": 0}, "tightBounds": tight})
        short = {"write.metadata.metrics.default": "truncate(4)"}
        lake.create_table("ns.cut", data.schema, properties=short).append(data)
        for source in f"{delta}.cut", f"{delta}.wide", f"{by_folder}.ns.cut":
            equal(rows(server, f"FROM {load(server, source)}"), [("alphabet", 5)])
        refused(server, f"CREATE DATASET wrong FROM {delta}.wrong; REFRESH DATASET wrong", "does not agree")

    @checked
    def _():
        """GEOMETRY comes as WKB"""
        duckdb.sql(f"COPY (SELECT 'POINT(1 2)'::GEOMETRY AS g) TO '{folder}/lake/shapes.parquet'")
        point = bytes.fromhex("0101000000000000000000f03f0000000000000040")
        equal(rows(server, f"FROM {load(server, f'{parquet}.shapes')}"), [(point,)])

    @checked
    def _():
        """VARIANT comes as JSON"""
        # The object {"a": 1} in the variant encoding.
        parts = pa.struct([pa.field(name, pa.binary(), nullable=False) for name in ("metadata", "value")])
        value = {"metadata": bytes([1, 1, 0, 1, 97]), "value": bytes([2, 1, 0, 0, 2, 12, 1])}
        write(f"{folder}/lake/loose", {"a.parquet": ids(2).append_column("v", pa.array([value, None], parts))})
        features = {"readerFeatures": ["variantType"], "writerFeatures": ["variantType"]}
        delta_log(f"{folder}/lake/loose", {"id": "long", "v": "variant"}, {"numRecords": 2},
                  {"minReaderVersion": 3, "minWriterVersion": 7, **features})
        name = load(server, f"{delta}.loose")
        equal(rows(server, f"SELECT v, v IS NULL FROM {name} ORDER BY id"), [({"a": 1}, False), (None, True)])

    @checked
    def _():
        """VARIANT inside structures and lists comes as JSON too"""
        parts = pa.struct([pa.field(name, pa.binary(), nullable=False) for name in ("metadata", "value")])
        value = {"metadata": bytes([1, 1, 0, 1, 97]), "value": bytes([2, 1, 0, 0, 2, 12, 1])}
        data = pa.table({"s": pa.array([{"v": value}], pa.struct([("v", parts)])),
                         "l": pa.array([[value, None]], pa.list_(parts))})
        write(f"{folder}/lake/inner", {"a.parquet": data})
        field = {"name": "v", "type": "variant", "nullable": True, "metadata": {}}
        kinds = {"s": {"type": "struct", "fields": [field]},
                 "l": {"type": "array", "elementType": "variant", "containsNull": True}}
        features = {"readerFeatures": ["variantType"], "writerFeatures": ["variantType"]}
        delta_log(f"{folder}/lake/inner", kinds, {"numRecords": 1},
                  {"minReaderVersion": 3, "minWriterVersion": 7, **features})
        equal(rows(server, f"SELECT s.v, l[1], l[2] IS NULL FROM {load(server, f'{delta}.inner')}"),
              [({"a": 1}, {"a": 1}, True)])

done()
