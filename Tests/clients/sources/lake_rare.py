"""What formats allow and few writers do, and refreshes that read new files alone. Every value must be what was written.

  lake_rare.py PORT FOLDER
"""
import decimal
import glob
import os
import runpy
import shutil
import sys
import uuid

from lakes import Lake, root, rows

import old_parquet
import psycopg
import pyarrow as pa
import pyarrow.parquet as pq
from check import check, done, equal
from deltalake import write_deltalake

port, folder = int(sys.argv[1]), sys.argv[2]
lake = Lake(port, folder, "rare")
files = runpy.run_path(f"{root}/Tests/Datasets/DatasetEngineTests/Support/lake.py", {"root": f"{folder}/ice"})
logs = runpy.run_path(f"{root}/Tests/Datasets/DatasetEngineTests/Support/lake.py", {"root": f"{folder}/dl"})
BY_WEEK = {"time_column": "ts", "granularity": "week"}
REQUIRED = pa.list_(pa.field("element", pa.int64(), False))
IDS = range(2500)
NUMBERS = pa.table({
    "i": pa.array([i * 7919 - 10**6 if i % 9 else None for i in IDS], pa.int32()),
    "big": pa.array([-(i**5) for i in IDS], pa.int64()),
    "money": pa.array([decimal.Decimal(i) / 8 for i in IDS], pa.decimal128(22, 3)),
    "l": pa.array([list(range(i, i + i % 3)) if i % 5 else None for i in IDS], REQUIRED),
    "s": [f"text {i % 50}" for i in IDS],
})
# Containers of all three kinds: bits, runs, single rows.
DELETED = [*range(1, 20_000, 3), *range(66_000, 67_000), 131_073, 131_099]
MANY = 132_000


def case(function):
    check(function.__name__.replace("_", " "), function)


def refusal(source):
    try:
        lake.load(source, {})
    except psycopg.Error as error:
        lake.server.execute(f"DROP DATASET IF EXISTS rare_{lake.made}")
        return error.diag
    raise AssertionError("it was loaded")


def parquet(name, write):
    """Beside a file of today, in folders that name partitions."""
    def run():
        for part in (1, 2):
            os.makedirs(f"{folder}/pq/{name}/part={part}")
        write(f"{folder}/pq/{name}/part=1/a.parquet")
        pq.write_table(NUMBERS.slice(0, 3), f"{folder}/pq/{name}/part=2/a.parquet")
        return lake.compare(f"rare_pq.{name}", pq.read_table(f"{folder}/pq/{name}"))

    check(f"parquet {name}", run)


def split(version, codec):
    encodings = dict.fromkeys(["i", "big", "money", "l.list.element"], "BYTE_STREAM_SPLIT")
    return lambda path: pq.write_table(NUMBERS, path, use_dictionary=["s"], column_encoding=encodings, data_page_version=version, compression=codec, data_page_size=4000)


parquet("lz4_of_hadoop", lambda path: old_parquet.with_codec(NUMBERS, path, 5, old_parquet.hadoop_frames))
parquet("lz4_bare", lambda path: old_parquet.with_codec(NUMBERS, path, 5, old_parquet.lz4_block))
parquet("split_1", split("1.0", "snappy"))
parquet("split_2", split("2.0", "zstd"))
parquet("map_without_values", lambda path: old_parquet.with_bare_maps(NUMBERS, path))
parquet("legacy_lists", lambda path: old_parquet.with_legacy_lists(NUMBERS, path))


@case
def pages_that_are_not_read_are_named_with_their_file():
    for name, codec in (("lzo", 3), ("broken", 5)):
        old_parquet.with_codec(NUMBERS, f"{folder}/pq/{name}.parquet", codec, lambda page: page[:20])
        said = refusal(f"rare_pq.{name}")
        assert f"{name}.parquet" in said.message_primary and said.message_hint, said.message_primary


def array(element):
    return {"type": "array", "elementType": element, "containsNull": True}


def pair(first):
    """Fields a and b, which the files call b and a."""
    return {"type": "struct", "fields": [
        {"name": name, "type": "long", "nullable": True, "metadata": {"delta.columnMapping.id": number, "delta.columnMapping.physicalName": stored}}
        for number, name, stored in ((first, "a", "b"), (first + 1, "b", "a"))]}


@case
def delta_with_legacy_lists():
    def data(a, b):
        both = pa.struct([(a, pa.int64()), (b, pa.int64())])
        return [
            pa.array([[1, None], None, []]), pa.array([[1, 2], [], None], REQUIRED), pa.array([[{a: 1, b: 2}, None], None, []], pa.list_(both)),
            pa.array([[("k", {a: 3, b: 4})], None, []], pa.map_(pa.string(), both))]

    kinds = [array("long"), array("long"), array(pair(10)), {"type": "map", "keyType": "string", "valueType": pair(12), "valueContainsNull": True}, "string", "long"]
    names = ["bag", "bare", "pairs", "named", "region", "later"]
    stored = pa.table(data("b", "a"), names=["c0", "c1", "c2", "c3"])
    logs["delta_table"]("legacy", [(name, f"c{i}", kind) for i, (name, kind) in enumerate(zip(names, kinds))], ["region"], [(stored, {"c4": "eu"}, {})])
    old_parquet.with_legacy_lists(stored, f"{folder}/dl/legacy/part 0.parquet")
    return lake.compare("rare_dl.legacy", pa.table([*data("a", "b"), ["eu"] * 3, pa.nulls(3, pa.int64())], names=names))


def sums(source, expected):
    return equal(lake.server.execute(f"SELECT count(*), sum(id), sum(id * id) FROM {lake.load(source, {})}").fetchone(), (len(expected), sum(expected), sum(i * i for i in expected)))


@case
def delta_with_void_columns_and_vectors():
    name, blob = uuid.uuid4(), logs["stored_vector"](DELETED)
    vector = {"storageType": "u", "pathOrInlineDv": "ab" + logs["z85"](name.bytes), "offset": 1, "sizeInBytes": len(blob) - 8, "cardinality": len(DELETED)}
    parts = [(range(MANY), {"deletionVector": vector}), ([-1, -2], {"deletionVector": logs["inline_vector"]([0])}), ([-3], {})]
    features = ["columnMapping", "deletionVectors"]
    # Without the column it is the extension that reads the same vectors.
    for table, more in (("full", []), ("void", [("nothing", "nothing", "void")])):
        logs["delta_table"](table, [("id", "id", "long"), *more], [], [(pa.table({"id": ids}), {}, add) for ids, add in parts])
        logs["delta_commit"](table, 1, [{"protocol": {"minReaderVersion": 3, "minWriterVersion": 7, "readerFeatures": features, "writerFeatures": features}}])
        os.makedirs(f"{folder}/dl/{table}/ab")
        open(f"{folder}/dl/{table}/ab/deletion_vector_{name}.bin", "wb").write(b"\1" + blob)
        sums(f'rare_dl."{table}"', {-2, -3, *range(MANY)} - set(DELETED))
    equal(lake.server.execute(f'SELECT count("nothing") FROM rare_{lake.made}').fetchone(), (0,))


@case
def delta_errors_are_the_sources():
    for name in ("future", "lost"):
        write_deltalake(f"{folder}/dl/{name}", rows(5))
    logs["delta_commit"]("future", 1, [{"protocol": {"minReaderVersion": 3, "minWriterVersion": 7, "readerFeatures": ["novel", "timestampNtz"], "writerFeatures": ["novel", "timestampNtz"]}}])
    [lost] = glob.glob(f"{folder}/dl/lost/*.parquet")
    os.remove(lost)
    for name, word in (("future", "novel"), ("lost", lost)):
        said = refusal(f"rare_dl.{name}")
        text = f"{said.message_primary} {said.message_detail} {said.message_hint}"
        assert word in text and said.message_hint and "::" not in said.message_hint and "LBX-0003" not in text and "data directory" not in text, text


@case
def a_delta_table_made_anew_is_another():
    write_deltalake(f"{folder}/dl/anew", rows(5))
    name = lake.load("rare_dl.anew", {})
    shutil.rmtree(f"{folder}/dl/anew")
    write_deltalake(f"{folder}/dl/anew", rows(5, 100))
    lake.server.execute(f"REFRESH DATASET {name}")
    equal(lake.read(lake.server, name), lake.written(rows(5, 100)))


@case
def equality_deletes_by_a_field_and_beside_a_vector():
    """Far too many to compare each row with each delete."""
    def data(ids):
        return pa.table({"id": ids, "p": pa.StructArray.from_arrays([pa.array(ids)], ["x"])})

    files["table"]("upserts", data(range(MANY)))
    files["delete_equal"]("upserts", data(range(0, MANY, 2)).select(["p"]))
    files["load"]("upserts").append(data([0, 2]))
    with files["load"]("upserts").update_schema() as update:
        update.rename_column(("p", "x"), "y")
    files["delete_equal"]("upserts", pa.table({"p": [{"y": 2}]}))
    left = {0, *range(1, MANY, 2)}
    sums("rare_ice.ns.upserts", left)
    files["delete_by_vector"]("upserts", DELETED)
    sums("rare_ice.ns.upserts", left - set(DELETED))


@case
def iceberg_version_1_without_a_manifest_list():
    table = files["early_version_1"]("early", [rows(30), rows(20, 30)])
    lake.compare("rare_ice.ns.early", rows(), BY_WEEK)
    equal(lake.read(lake.server, lake.load("rare_ice.ns.early", {"snapshot": str(table.snapshots()[0].snapshot_id)})),
          lake.written(rows(30)))


@case
def iceberg_with_relative_paths():
    for name, rounded in ("relative", False), ("relative_rounded", True):
        files["relative_table"](name, [rows(30), rows(20, 30)], rounded)
        lake.compare(f"rare_ice.ns.{name}", rows(), BY_WEEK)


@case
def iceberg_snapshot_ids_as_real_numbers():
    (table := files["table"]("rounded", rows(30))).append(rows(20, 30))
    first, last = (str(snapshot.snapshot_id) for snapshot in table.snapshots())
    files["round_snapshot_ids"](table)
    name = lake.load("rare_ice.ns.rounded", {})
    equal(lake.read(lake.server, name), lake.written(rows()))
    equal(lake.server.execute(f"SELECT snapshot_id FROM leibrix.datasets WHERE dataset = '{name}'").fetchone(), (last,))
    equal(lake.read(lake.server, lake.load("rare_ice.ns.rounded", {"snapshot": first})), lake.written(rows(30)))

    def beyond_64_bits(metadata):
        metadata["current-snapshot-id"] = metadata["snapshots"][-1]["snapshot-id"] = 2**64 + 1
        del metadata["refs"], metadata["snapshot-log"]

    files["edit_metadata"](table, beyond_64_bits)
    lake.compare("rare_ice.ns.rounded", rows())


def appended(source, place, append):
    """The pages of files that were loaded are wiped: a refresh that read them again would fail."""
    def run():
        append(rows(30))
        names = [lake.load(source, options) for options in ({}, BY_WEEK)]
        for start in (30, 60):
            for path in glob.glob(f"{folder}/{place}/**/*.parquet", recursive=True):
                before = os.stat(path)
                with open(path, "r+b") as file:
                    file.write(b"PAR1" + b"\xff" * 100)
                os.utime(path, ns=(before.st_atime_ns, before.st_mtime_ns))
            append(rows(30, start))
            for name in names:
                lake.server.execute(f"REFRESH DATASET {name}")
                equal(lake.read(lake.server, name), lake.written(rows(start + 30)))

    check(f"an append to {source} is read alone", run)


appended("rare_pq.grown", "pq/grown", lambda data: pq.write_to_dataset(data, f"{folder}/pq/grown", partition_cols=["n"]))
appended("rare_dl.grown", "dl/grown", lambda data: write_deltalake(f"{folder}/dl/grown", data, mode="append", partition_by=["n"]))
appended("rare_ice.ns.grown", "ice/ns/grown", lake.iceberg.create_table("ns.grown", schema=rows().schema).append)
for (name,) in lake.server.execute("SELECT dataset FROM leibrix.datasets WHERE starts_with(dataset, 'rare_')").fetchall():
    lake.server.execute(f"DROP DATASET {name}")
done()
