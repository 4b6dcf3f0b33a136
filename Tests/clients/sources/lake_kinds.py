"""Lakes of many kinds, written by pyiceberg, delta-rs and pyarrow, loaded as datasets whole and by period; every answer must be what the
writer itself, or DuckDB, reads from the same files.

  lake_kinds.py PORT FOLDER
"""
import decimal
import json
import os
import sys

from lakes import Lake, quoted, rows

import psycopg
import pyarrow as pa
import pyarrow.parquet as pq
from check import check, done, equal

port, folder = int(sys.argv[1]), sys.argv[2]
D = decimal.Decimal
BY = {"time_column": "ts", "granularity": "day"}, {"time_column": "tz", "granularity": "6 hours"}, {"time_column": "d", "granularity": "2 weeks"}


lake = Lake(port, folder, "kinds")


def iceberg(name, schema, write, *more):
    def run():
        table = lake.iceberg.create_table(f"ns.{name}", schema=schema)
        write(table)
        table = lake.iceberg.load_table(f"ns.{name}")
        return lake.compare(f"kinds_ice.ns.{name}", table.scan().to_arrow(), *more)

    check(f"iceberg {name}", run)


def partitioned(table, column="s"):
    with table.update_spec() as change:
        change.add_identity(column)
    table.append(rows())
    with table.update_spec() as change:
        change.remove_field(column)
        change.add_identity("n")
    table.append(rows(20, 50))


def renamed(table):
    table.append(rows())
    for old, new in (("id", "x"), ("n", "id"), ("x", "n")):
        with table.update_schema() as change:
            change.rename_column(old, new)
    with table.update_schema() as change:
        change.move_first("d")


def rolled_back(table):
    table.append(rows())
    first = table.current_snapshot().snapshot_id
    table.append(rows(10, 50))
    table.manage_snapshots().rollback_to_snapshot(first).commit()


def emptied(table):
    table.append(rows())
    table.delete("id >= 0")


def expired(table):
    for part in range(4):
        table.append(rows(10, 10 * part))
    old = [snapshot.snapshot_id for snapshot in table.metadata.snapshots][:-1]
    table.maintenance.expire_snapshots().by_ids(old).commit()


iceberg("partitions", rows().schema, partitioned, *BY)
iceberg("columns_renamed", rows().schema, renamed, BY[0])
iceberg("rolled_back", rows().schema, rolled_back)
iceberg("emptied", rows().schema, emptied, BY[0])
iceberg("never_written", rows().schema, lambda table: None, BY[0])
iceberg("expired", rows().schema, expired)
iceberg("wide", pa.schema([(f"c{i}", pa.int64()) for i in range(500)]), lambda table: table.append(
    pa.table({f"c{i}": pa.array([i, None], pa.int64()) for i in range(500)})))

NAMES = ["Id", "select", "with space", 'qu"ote', "apo'strophe", "日本", "a.b", "key", "t", "rowid", "count", "file_path", "UPPER", "1st", "semi;colon", "__lbx_key", "$1", "%s", "é", "É"]


def named(table):
    # A table whose names differ in case alone changes nothing for others.
    lake.server.execute('CREATE TABLE kinds_twins ("Id" int, id int, "UPPER" int, upper int)')
    table.append(pa.table([pa.array([1, 2], pa.int32()) for _ in NAMES], names=NAMES))


iceberg("names", pa.schema([(name, pa.int32()) for name in NAMES]), named, {"dimensions": json.dumps({'qu"ote': ["1", "2"]})})
lake.server.execute("DROP TABLE kinds_twins")


def parquet(name, write, *more, relation="read_parquet('{0}.parquet')"):
    def run():
        write(f"{folder}/pq/{name}")
        return lake.compare("kinds_pq." + quoted(name), relation.format(f"{folder}/pq/{name}"), *more)

    check(f"parquet {name}", run)


def other_order(path):
    os.makedirs(path)
    pq.write_table(rows(), f"{path}/a.parquet")
    pq.write_table(rows(20).select(["s", "n", "tz", "ts"]), f"{path}/b.parquet")
    narrow = rows(20).set_column(0, "id", rows(20)["id"].cast(pa.int16()))
    pq.write_table(narrow.append_column("extra", pa.array(["e"] * 20)), f"{path}/c.parquet")


def hive(path):
    for number, place in enumerate(["region=eu/day=2024-01-01", "region=12/day=2024-01-02", "region=__HIVE_DEFAULT_PARTITION__/day=2024-01-03", "region=a%20b%2Fc/day=2024-01-03"]):
        os.makedirs(f"{path}/{place}")
        pq.write_table(pa.table({"id": [number, number + 10]}), f"{path}/{place}/part.parquet")


def numbers(path):
    pq.write_table(pa.table({
        "u8": pa.array([0, 255, None], pa.uint8()), "u64": pa.array([0, 2**64 - 1, None], pa.uint64()), "half": pa.array([1.5, -65504.0, None], pa.float16()),
        "ms": pa.array([0, 86399999, None], pa.time32("ms")), "ns": pa.array([-1, 1, None], pa.timestamp("ns")),
        "wide": pa.array([D(1), -D(10) ** 37, None], pa.decimal128(38, 0)), "fixed": pa.array([b"abc", b"def", None], pa.binary(3)),
        "coded": pa.array(["a", "b", None]).dictionary_encode(), "nothing": pa.nulls(3),
    }), path + ".parquet")


def far(path):
    times = "(1, 'infinity'), (2, '-infinity'), (3, '290000-01-01'), (4, '0001-01-01'), (5, '4000-01-01 (BC)'), (6, '2024-01-01'), (7, NULL), (8, '1969-12-31')"
    lake.duckdb.execute(f"COPY (SELECT i AS id, t::TIMESTAMP AS ts, t::DATE AS d FROM (VALUES {times}) v(i, t)) TO '{path}.parquet'")


FILES = "read_parquet('{0}/**/*.parquet', union_by_name = true)"
parquet("int96", lambda path: pq.write_table(rows(), path + ".parquet", use_deprecated_int96_timestamps=True), *BY)
parquet("plain", lambda path: pq.write_table(rows(), path + ".parquet", use_dictionary=False, write_statistics=False), *BY)
parquet("one_row_groups", lambda path: pq.write_table(rows(), path + ".parquet", row_group_size=1), BY[0])
parquet("other_order", other_order, BY[0], relation=FILES)
parquet("hive", hive, {"time_column": "day", "granularity": "day"}, relation=FILES)
parquet("numbers", numbers)
parquet("far", far, *({"time_column": column, "granularity": "month"} for column in ("ts", "d")))
parquet("no_rows", lambda path: pq.write_table(rows(0), path + ".parquet"), BY[0])
parquet("it's", lambda path: pq.write_table(rows(), path + ".parquet"), relation=f"read_parquet('{folder}/pq/it''s.parquet')")


def delta(name, write, *more):
    def run():
        from deltalake import DeltaTable

        write(f"{folder}/dl/{name}")
        return lake.compare(f"kinds_dl.{name}", DeltaTable(f"{folder}/dl/{name}").to_pyarrow_table(), *more)

    check(f"delta {name}", run)


def many_commits(path):
    from deltalake import DeltaTable, write_deltalake

    for part in range(12):
        write_deltalake(path, rows(5, 5 * part), mode="append")
    DeltaTable(path).delete("id < 7")
    DeltaTable(path).create_checkpoint()
    write_deltalake(path, rows(5, 100), mode="append")
    DeltaTable(path).optimize.compact()


def by_column(path):
    from deltalake import write_deltalake

    write_deltalake(path, rows(), partition_by=["ts"])
    write_deltalake(path, rows(5, 50).append_column("more", pa.array(["m"] * 5)), mode="append", schema_mode="merge")


delta("many_commits", many_commits, *BY)
delta("by_column", by_column, BY[0])


def refused():
    pq.write_table(pa.table({"ts": [17]}), f"{folder}/pq/numbers.parquet")
    try:
        lake.load("kinds_pq.numbers", BY[0])
    except psycopg.Error as error:
        return equal((error.diag.sqlstate, "a DATE or a TIMESTAMP" in error.diag.message_hint), ("42804", True))
    return False


check("a time column of integers that are no Unix times is refused", refused)
done()
