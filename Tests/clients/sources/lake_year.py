"""What a team does to a table within a year, by each format's own writer. Two datasets follow each table, one whole and one by day, through a
REFRESH after every step; all their values must be what the format's own reader finds then. A column that goes is refused by a dataset that
has it, which is made anew. The formats go on side by side, and so do the datasets of a table.

  lake_year.py PORT FOLDER
"""
import datetime as dt
import decimal
import json
import os
import runpy
import sys
from concurrent.futures import ThreadPoolExecutor

from lakes import Lake, quoted, root

import psycopg
import pyarrow as pa
import pyarrow.parquet as pq
from check import check, done, equal

port, folder = int(sys.argv[1]), sys.argv[2]
lake = Lake(port, folder, "year")
files = runpy.run_path(f"{root}/Tests/Datasets/DatasetEngineTests/Support/lake.py", {"root": f"{folder}/ice"})
logs = runpy.run_path(f"{root}/Tests/Datasets/DatasetEngineTests/Support/lake.py", {"root": f"{folder}/dl"})


def rows(start, count, **more):
    """Sales over five days; `more` columns are constants."""
    ids = range(start, start + count)
    table = pa.table({
        "id": pa.array(ids, pa.int32()),
        "day": pa.array([dt.date(2024, 5, 1) + dt.timedelta(days=i % 5) if i % 13 else None for i in ids], pa.date32()),
        "price": pa.array([i / 8 if i % 7 else None for i in ids], pa.float32()),
        "amount": pa.array([decimal.Decimal(i) / 4 for i in ids], pa.decimal128(9, 2)),
        "s": pa.array([["", "ä", "x'y", None][i % 4] for i in ids], pa.string()),
        "p": pa.array([{"x": i, "y": "y%d" % i} if i % 5 else None for i in ids], pa.struct([("x", pa.int32()), ("y", pa.string())])),
        "tags": pa.array([["t"] * (i % 3) if i % 4 else None for i in ids], pa.list_(pa.string())),
    })
    for name, value in more.items():
        table = table.append_column(name, pa.array([value] * count))
    return table


class Dataset:
    """One that follows a table, over a connection of its own."""

    def __init__(self, name, source, options):
        self.name, self.source = name, source
        self.options = ", ".join(f"{key} = '{value}'" for key, value in {"fallback": "false", **options}.items())
        self.server = psycopg.connect(host="127.0.0.1", port=port, user="admin", dbname="leibrix", autocommit=True, prepare_threshold=None)
        self.is_made = False

    def make(self):
        if self.is_made:
            self.server.execute(f"DROP DATASET {self.name}")
        self.server.execute(f"CREATE DATASET {self.name} FROM {self.source} WITH ({self.options})")
        self.server.execute(f"REFRESH DATASET {self.name}")
        self.is_made = True

    def follow(self, refused):
        """What it holds after the source changed."""
        if self.is_made:
            try:
                self.server.execute(f"REFRESH DATASET {self.name}")
                equal(refused, False)
            except psycopg.Error as error:
                if not refused or "changed incompatibly" not in str(error):
                    raise
        if refused or not self.is_made:
            self.make()
        return values(self.server, self.name)


def values(connection, relation):
    """By name: a dataset keeps the order that its columns had first."""
    names = sorted(column[0] for column in connection.execute(f"SELECT * FROM {relation} LIMIT 0").description)
    cells = ", ".join("CAST(%s AS VARCHAR)" % quoted(name) for name in names)
    return names, sorted(map(repr, connection.execute(f"SELECT {cells} FROM {relation}").fetchall()))


class Followed:
    def __init__(self, kind, source):
        self.kind, self.duckdb = kind, lake.duckdb.cursor()
        self.duckdb.execute("SET TimeZone = 'UTC'")
        name = "year_" + kind.replace(" ", "_")
        self.datasets = [Dataset(name, source, {}), Dataset(name + "_by_day", source, {"time_column": "day", "granularity": "day"})]
        self.each = ThreadPoolExecutor(len(self.datasets))

    def step(self, name, change, read, refused=False):
        """`read` gives an Arrow table, or a relation of DuckDB's."""
        def run():
            change()
            found = [self.each.submit(dataset.follow, refused) for dataset in self.datasets]
            wanted = read()
            if isinstance(wanted, pa.Table):
                self.duckdb.register("written", wanted)
                wanted = "written"
            expected = values(self.duckdb, wanted)
            for dataset in found:
                equal(dataset.result(), expected)

        check(f"{self.kind}: {name}", run)


# Iceberg, by pyiceberg

def iceberg():
    followed = Followed("iceberg", "year_ice.ns.sales")
    table = lake.iceberg.create_table("ns.sales", schema=rows(0, 1).schema)

    def schema(change):
        def run():
            with table.update_schema(allow_incompatible_changes=True) as update:
                change(update)
        return run

    def partitions(change):
        def run():
            with table.update_spec() as update:
                change(update)
            append()
        return run

    def append():
        start = table.scan().to_arrow()["id"].combine_chunks().cast(pa.int64()).to_pylist()
        written = rows(max(start) + 1, 15)
        wanted = table.schema().as_arrow()
        # Columns that came since are NULL, others have the type of today.
        columns = [written[f.name] if f.name in written.column_names else pa.nulls(15, f.type) for f in wanted]
        columns = [widened(column, field.type) for column, field in zip(columns, wanted)]
        table.append(pa.table(columns, schema=wanted))

    def widened(column, kind):
        if not pa.types.is_struct(kind):
            return column.cast(kind)
        return pa.array([value and {f.name: value.get(f.name) for f in kind} for value in column.to_pylist()], kind)

    def step(name, change, refused=False):
        def run():
            table.refresh()
            change()
        followed.step(name, run, lambda: table.refresh().scan().to_arrow(), refused)

    def rolled_back():
        table.manage_snapshots().rollback_to_snapshot(table.metadata.snapshots[-2].snapshot_id).commit()

    def branched():
        table.manage_snapshots().create_branch(table.current_snapshot().snapshot_id, "audit").commit()
        table.append(table.scan().to_arrow(), branch="audit")

    def expired():
        table.maintenance.expire_snapshots().older_than(dt.datetime.now() + dt.timedelta(days=1)).commit()

    from pyiceberg.types import DecimalType, DoubleType, IntegerType, LongType, StringType

    step("append", lambda: table.append(rows(0, 100)))
    step("append more", lambda: table.append(rows(100, 30)))
    step("overwrite some", lambda: table.overwrite(rows(1000, 10), overwrite_filter="id < 10"))
    step("delete", lambda: table.delete("id >= 120 and id < 500"))
    step("position deletes", lambda: files["delete_positions"]("sales", range(3, 12)))
    step("add a column", schema(lambda update: update.add_column("note", StringType())))
    step("append to it", append)
    step("widen", schema(lambda update: (
        update.update_column("id", LongType()), update.update_column("price", DoubleType()), update.update_column("amount", DecimalType(18, 2)))))
    step("append what is wider", append)
    step("reorder", schema(lambda update: (update.move_first("tags"), update.move_after("day", "s"))))
    step("append in another order", append)
    step("add a field", schema(lambda update: update.add_column(("p", "z"), IntegerType())))
    step("append with the field", append)
    step("partition by day", partitions(lambda update: update.add_identity("day")))
    step("partition otherwise", partitions(lambda update: (update.remove_field("day"), update.add_identity("s"))))
    step("compact", lambda: table.overwrite(table.scan().to_arrow()))
    step("write to a branch", branched)
    step("roll back", rolled_back)
    step("append after that", append)
    step("expire snapshots", expired)
    step("rename a field", schema(lambda update: update.rename_column(("p", "y"), "w")), refused=True)
    step("drop a field", schema(lambda update: update.delete_column(("p", "x"))), refused=True)
    step("rename a column", schema(lambda update: update.rename_column("s", "label")), refused=True)
    step("drop a column", schema(lambda update: update.delete_column("amount")), refused=True)
    step("overwrite all", lambda: table.overwrite(table.scan().to_arrow().slice(0, 20)))


def upserts():
    """Flink's way: what a row was is deleted by its key, what it is comes in the same commit or before. pyiceberg does not read it."""
    followed = Followed("iceberg upserts", "year_ice.ns.upserts")
    latest = {}

    def upsert(start, count):
        def run():
            new = rows(start, count).append_column("v", pa.array([len(latest)] * count, pa.int64()))
            files["delete_equal"]("upserts", new.select(["id"]))
            lake.iceberg.load_table("ns.upserts").append(new)
            latest.update({row["id"]: row for row in new.to_pylist()})
        return run

    def deleted():
        files["delete_equal"]("upserts", pa.table({"s": pa.array([None], pa.string()), "day": pa.array([dt.date(2024, 5, 4)], pa.date32())}))
        for key in [k for k, row in latest.items() if row["s"] is None and row["day"] == dt.date(2024, 5, 4)]:
            del latest[key]

    schema = rows(0, 1).append_column("v", pa.array([0], pa.int64())).schema

    def inserted():
        first = rows(0, 300).append_column("v", pa.array([0] * 300, pa.int64()))
        lake.iceberg.create_table("ns.upserts", schema=schema).append(first)
        latest.update({row["id"]: row for row in first.to_pylist()})

    def step(name, change):
        followed.step(name, change, lambda: pa.Table.from_pylist(list(latest.values()), schema))

    step("insert", inserted)
    step("delete a row by its position", lambda: (files["delete_positions"]("upserts", [0]), latest.pop(0)))
    step("change", upsert(100, 250))
    step("change again", upsert(120, 20))
    step("delete by two columns", deleted)
    step("insert once more", upsert(0, 10))


# Delta Lake, by delta-rs, and as Spark leaves it

def delta():
    from deltalake import DeltaTable, write_deltalake

    path = f"{folder}/dl/sales"
    followed = Followed("delta", "year_dl.sales")

    def write(data, mode="append", **options):
        return lambda: write_deltalake(path, data, mode=mode, **options)

    def step(name, change, refused=False):
        followed.step(name, change, lambda: DeltaTable(path).to_pyarrow_table(), refused)

    def merged():
        source = rows(95, 20)
        DeltaTable(path).merge(source, "t.id = s.id", source_alias="s", target_alias="t").when_matched_update_all().when_not_matched_insert_all().execute()

    def now(names=None, **types):
        data = DeltaTable(path).to_pyarrow_table()
        for name, kind in types.items():
            data = data.set_column(data.column_names.index(name), name, data[name].cast(kind))
        return data.select(names or data.column_names)

    def rewritten(data):
        return lambda: write_deltalake(path, data(), mode="overwrite", schema_mode="overwrite")

    step("append", write(rows(0, 100)))
    step("append more", write(rows(100, 30)))
    step("overwrite some", write(rows(40, 5), "overwrite", predicate="id >= 40 and id < 45"))
    step("delete", lambda: DeltaTable(path).delete("id < 10"))
    step("update", lambda: DeltaTable(path).update({"s": "'new'"}, predicate="id % 9 = 0"))
    step("merge", merged)
    step("add a column", write(rows(200, 10, note="n"), schema_mode="merge"))
    step("widen", rewritten(lambda: now(id=pa.int64(), price=pa.float64(), amount=pa.decimal128(18, 2))))
    step("reorder", rewritten(lambda: now(["tags", "note", "id", "p", "s", "day", "amount", "price"])))
    grown = pa.struct([("x", pa.int32()), ("y", pa.string()), ("z", pa.int32())])
    step("add a field", lambda: write_deltalake(path, now(p=grown).slice(0, 5), mode="append", schema_mode="merge"))
    step("partition by day", lambda: write_deltalake(path, now(), mode="overwrite", schema_mode="overwrite", partition_by=["day"]))
    step("append to partitions", lambda: write_deltalake(path, now().slice(0, 7), mode="append"))
    step("compact", lambda: DeltaTable(path).optimize.compact())
    step("order by a curve", lambda: DeltaTable(path).optimize.z_order(["id", "price"]))
    step("checkpoint", lambda: (DeltaTable(path).create_checkpoint(), write_deltalake(path, now().slice(0, 3), mode="append")))
    step("roll back", lambda: DeltaTable(path).restore(DeltaTable(path).version() - 1))
    step("vacuum", lambda: DeltaTable(path).vacuum(0, dry_run=False, enforce_retention_duration=False))
    step("rename a column", rewritten(lambda: now().rename_columns({"s": "label"})), refused=True)
    step("drop a column", rewritten(lambda: now().drop_columns(["amount"])), refused=True)
    step("overwrite all", lambda: write_deltalake(path, now().slice(0, 20), mode="overwrite"))


def spark():
    """Columns by ids: names move while the files stay. By the protocol's text; the rows are compared with what was written."""
    followed = Followed("delta by Spark", "year_dl.spark")
    fields = [("id", "c1", "integer"), ("day", "c2", "date"), ("s", "c3", "string")]
    data = [rows(start, 20).select(["id", "day", "s"]).rename_columns(["c1", "c2", "c3"]) for start in (0, 20)]

    def metadata(fields):
        described = [{"name": name, "type": kind, "nullable": True, "metadata": {
            "delta.columnMapping.id": int(stored[1:]), "delta.columnMapping.physicalName": stored}} for name, stored, kind in fields]
        return {"metaData": {
            "id": "a", "format": {"provider": "parquet", "options": {}}, "partitionColumns": [], "createdTime": 1, "schemaString": json.dumps({"type": "struct", "fields": described}),
            "configuration": {"delta.columnMapping.mode": "name", "delta.columnMapping.maxColumnId": "9"}}}

    def read(names, *parts):
        return lambda: pa.concat_tables(parts or data).select([stored for _, stored in names]).rename_columns([name for name, _ in names])

    def commit(*actions):
        def run():
            version = len([name for name in os.listdir(f"{folder}/dl/spark/_delta_log") if name.endswith(".json")])
            logs["delta_commit"]("spark", version, list(actions))
        return run

    names = [(name, stored) for name, stored, _ in fields]
    followed.step("create", lambda: logs["delta_table"]("spark", fields, [], [(part, {}, {}) for part in data]), read(names))
    swapped = [("s", "c1", "integer"), ("day", "c2", "date"), ("id", "c3", "string")]
    followed.step("swap two names", commit(metadata(swapped)), read([(name, stored) for name, stored, _ in swapped]), refused=True)
    followed.step("drop a column", commit(metadata(swapped[:2])), read([("s", "c1"), ("day", "c2")]), refused=True)

    def vector():
        _, adds = logs["delta_add"]("spark")
        old = adds[0]
        new = {**old, "deletionVector": logs["inline_vector"]([0, 1, 2])}
        remove = {"path": old["path"], "dataChange": True, "deletionTimestamp": 2, "extendedFileMetadata": True, "partitionValues": {}, "size": old["size"]}
        protocol = {"minReaderVersion": 3, "minWriterVersion": 7, "readerFeatures": ["columnMapping", "deletionVectors"], "writerFeatures": ["columnMapping", "deletionVectors"]}
        commit({"protocol": protocol}, {"add": new}, {"remove": remove})()

    followed.step("delete by a vector", vector, read([("s", "c1"), ("day", "c2")], data[0].slice(3), data[1]))


# Parquet files in a folder, by pyarrow; DuckDB reads them

def parquet():
    path = f"{folder}/pq/sales"
    os.makedirs(path)
    followed = Followed("parquet", "year_pq.sales")

    def write(name, data):
        return lambda: pq.write_table(data, f"{path}/{name}.parquet")

    def step(name, change, refused=False):
        followed.step(name, change, lambda: f"read_parquet('{path}/**/*.parquet', union_by_name = true)", refused)

    def compacted():
        whole = followed.duckdb.execute(f"SELECT * FROM read_parquet('{path}/*.parquet', union_by_name = true)").to_arrow_table()
        for name in os.listdir(path):
            os.remove(f"{path}/{name}")
        pq.write_table(whole, f"{path}/whole.parquet")

    wide = rows(60, 10)
    for name, kind in {"id": pa.int64(), "price": pa.float64(), "amount": pa.decimal128(18, 2)}.items():
        wide = wide.set_column(wide.column_names.index(name), name, wide[name].cast(kind))
    grown = pa.array([{"x": 1, "y": "y", "z": 2}] * 5, pa.struct([("x", pa.int32()), ("y", pa.string()), ("z", pa.int32())]))
    step("create", write("a", rows(0, 30)))
    step("append", write("b", rows(30, 30)))
    step("overwrite a file", write("a", rows(0, 29)))
    step("add a column", write("c", rows(90, 10, note="n")))
    step("widen", write("d", wide))
    step("reorder", write("e", rows(70, 10).select(["tags", "s", "id", "day", "p", "amount", "price"])))
    step("add a field", write("f", rows(80, 5).set_column(5, "p", grown)))
    step("delete a file", lambda: os.remove(f"{path}/b.parquet"))
    step("compact", compacted)
    step("roll back", lambda: (os.remove(f"{path}/whole.parquet"), write("a", rows(0, 30, note="m"))()), refused=True)
    step("rename a column", write("a", rows(0, 30).rename_columns({"s": "label"})), refused=True)


with ThreadPoolExecutor() as side_by_side:
    for ended in [side_by_side.submit(run) for run in (iceberg, upserts, delta, spark, parquet)]:
        ended.result()
done()
