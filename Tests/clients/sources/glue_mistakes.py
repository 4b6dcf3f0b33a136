"""Definitions in Glue and AWS profiles that are easily misread. In a network namespace that has loopback alone.

glue_mistakes.py LEIBRIX FOLDER
"""

import os
import sys

import cloud
from check import checked, done, equal

cloud.isolate()

from imports import catalog, encoded, ids, load, option_list, refused, rows, write  # noqa: E402
from memory_bucket import MemoryBucket  # noqa: E402
from own_server import Server  # noqa: E402

import pyarrow as pa  # noqa: E402

program, folder = sys.argv[1:3]
store, glue, roles = MemoryBucket(), cloud.Service(), cloud.Service()
roles.answer = lambda request: (403, {}, b"")
FILES = {"a": ids(1), "/b": ids(1), "twins": pa.table({"ID": [1], "id": [2]}), "c": pa.table({"id": [1], "id_1": [2]})}
store.put({f"t/{name}/file": encoded(table) for name, table in FILES.items()})
PROFILES = f"""[profile reader]
role_arn = arn:aws:iam::1:role/r
endpoint_url = {roles.uri}
s3 =
  # The store has an address of its own.
  endpoint_url = {store.uri}
source_profile = base
[profile base]
  aws_access_key_id = first
  aws_secret_access_key = first-secret
"""
write(folder, {"config": PROFILES})
os.environ["AWS_CONFIG_FILE"] = f"{folder}/config"


def define(kind="int", values=("1",), place="a"):
    storage = {"InputFormat": "MapredParquetInputFormat", "Location": "s3://lake/t"}
    storage["Columns"] = [{"Name": "id", "Type": "bigint"}]
    table = {"StorageDescriptor": storage, "PartitionKeys": [{"Name": "k", "Type": kind}]}
    partitions = [{"Values": [value], "StorageDescriptor": {"Location": f"s3://lake/t/{place}"}} for value in values]
    glue.answer = lambda request: (200, {}, {"Table": table, "Partitions": partitions})


def loaded(cell):
    return [row[0] for row in rows(server, f"SELECT {cell} FROM {load(server, source)} ORDER BY 1")]


with Server(program, f"{folder}/server") as server:
    define()
    source = catalog(server, type="glue", uri=glue.uri, **store.options) + ".shop.t"

    @checked
    def _():
        """a partition's value is not altered to fit its type"""
        cases = [("int", "1.5"), ("int", "1_0"), ("decimal(4,1)", "1.26"), ("timestamp", "2024-01-01 10:00:00+02")]
        for kind, value in cases:
            define(kind, [value])
            refused(server, f"CREATE DATASET x FROM {source}", value, "does not fit")
        define("decimal(4,1)", ["-07", "1E-1", "1.50", "__HIVE_DEFAULT_PARTITION__"])
        equal(loaded("k::text"), ["-7.0", "0.1", "1.5", None])
        define("timestamp", ["2024-01-01 10:00:00.5+00:00"])
        equal(loaded("k::text"), ["2024-01-01 10:00:00.5"])

    @checked
    def _():
        """a table may be one file without an extension"""
        storage = {"InputFormat": "MapredParquetInputFormat", "Location": "s3://lake/t/a/file"}
        storage["Columns"] = [{"Name": "id", "Type": "bigint"}]
        glue.answer = lambda request: (200, {}, {"Table": {"StorageDescriptor": storage}})
        equal(loaded("id"), [0])

    @checked
    def _():
        """a doubled slash does not hide a partition's rows"""
        define(place="/a")
        refused(server, f"CREATE DATASET x FROM {source}", "doubled slash")
        define(place="/b")
        equal(loaded("id"), [0])

    @checked
    def _():
        """the log of a Spark stream neither hides files nor asks for those that were compacted"""
        log = 'v1\n{"path": "s3://lake/t/stream/first", "action": "add"}'
        files = {"first": ids(1), "backfill": ids(1, 1), "_spark_metadata/0": log}
        store.put({f"t/stream/{name}": encoded(content) for name, content in files.items()})
        define(place="stream")
        equal(loaded("id"), [0, 1])
        store.remove("t/stream/first")
        equal(loaded("id"), [1])

    @checked
    def _():
        """columns that differ only in case are not confused"""
        define(place="twins")
        refused(server, f"CREATE DATASET x FROM {source}", 'several columns named "id"')
        define(place="c")
        equal(loaded("id"), [1])

    @checked
    def _():
        """a role is not requested from the endpoint that a profile gives for S3"""
        store.taken()
        options = option_list(type="glue", uri=glue.uri, region="us-east-1", credential_chain="true", profile="reader")
        refused(server, f"CREATE CATALOG x WITH {options}", "no AWS credentials")
        equal(({request.key for request in roles.requests}, len(store.taken())), ({"first"}, 0))


done()
