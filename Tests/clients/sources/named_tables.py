"""Tables of Unity Catalog and Glue, with rows in SeaweedFS. In a network namespace that has loopback alone.

named_tables.py LEIBRIX FOLDER
"""

import datetime as dt
import os
import pathlib
import subprocess
import sys

import cloud
from check import checked, done, equal

cloud.isolate()

from imports import Up, catalog, count, encoded, iceberg, ids, load, option_list, refused, rows  # noqa: E402
from metastores import Glue, Unity, VendedStore  # noqa: E402
from own_server import Server  # noqa: E402

import delta_log  # noqa: E402
import httpx  # noqa: E402
import pyarrow as pa  # noqa: E402
from deltalake import write_deltalake  # noqa: E402
from unitycatalog import Unitycatalog  # noqa: E402

program, folder = sys.argv[1:3]
unity, glue, store = Unity(), Glue(), cloud.Recorder()
vended = VendedStore(unity)
UNITY = {"type": "unity", "uri": unity.uri, "endpoint": vended.uri}
GLUE = {"type": "glue", "uri": glue.uri, "region": "us-east-1", "endpoint": store.uri}
GLUE |= {"key": "first", "secret": cloud.KEYS["first"]}
PARQUET = {
    "InputFormat": "org.apache.hadoop.hive.ql.io.parquet.MapredParquetInputFormat",
    "SerdeInfo": {"SerializationLibrary": "org.apache.hadoop.hive.ql.io.parquet.serde.ParquetHiveSerDe"},
}


def put(prefix, files):
    for name, content in files.items():
        s3.put_object(Bucket="lake", Key=f"{prefix}/{name}", Body=encoded(content))
    return f"s3://lake/{prefix}"


def delta(name, table, **options):
    local = pathlib.Path(folder, "delta", name)
    old = set(local.rglob("*"))
    write_deltalake(local, table, mode="append", **options)
    return put(
        name, {file.relative_to(local): file.read_bytes() for file in set(local.rglob("*")) - old if file.is_file()}
    )


def columns(types):
    return [{"Name": name, "Type": kind} for name, kind in types.items()]


def define(name, location, types=None, keys=None, storage=None, database="shop", **more):
    descriptor = PARQUET | {"Location": location, "Columns": columns(types or {"id": "bigint"})} | (storage or {})
    table = {"Name": name, "StorageDescriptor": descriptor, "PartitionKeys": columns(keys or {})}
    glue.client.create_table(DatabaseName=database, TableInput=table | more)


def partition(table, values, location, **storage):
    entry = {"Values": values, "StorageDescriptor": PARQUET | {"Location": location} | storage}
    glue.client.create_partition(DatabaseName="shop", TableName=table, PartitionInput=entry)


def refreshed(name, cells="count(*)"):
    server.execute(f"REFRESH DATASET {name}")
    return rows(server, f"SELECT {cells} FROM {name} ORDER BY ALL")


def up(source, *options, **environment):
    command = Up(program, f"{folder}/up-{source[:4]}", source, "--once", *options).command
    result = subprocess.run(command, env=os.environ | environment, capture_output=True, text=True)
    assert result.returncode == 0, result.stdout + result.stderr
    return result.stdout


with cloud.Seaweed(f"{folder}/weed") as weed, Server(program, f"{folder}/server") as server:
    (s3 := weed.client("s3")).create_bucket(Bucket="lake")
    unity.add("main.shop.orders", delta("orders", ids(4)))
    unity.add("main.shop.parts", delta("parts", pa.table({"id": [1, 2], "p": ["a b", None]}), partition_by="p"))
    unity.add("main.private.pay", "s3://lake/pay")
    for database in "shop", "small":
        glue.client.create_database(DatabaseInput={"Name": database})

    @checked
    def _():
        """Unity's own client accepts the mock"""
        login = httpx.Client(headers={"Authorization": "Bearer token"})
        client = Unitycatalog(base_url=unity.uri + unity.ROOT, http_client=login, _strict_response_validation=True)
        equal(client.catalogs.list(page_token="1").catalogs[0].name, "main")
        equal(client.schemas.list(catalog_name="main", page_token="2").schemas[0].name, "shop")
        (table,) = client.tables.list(catalog_name="main", schema_name="shop", page_token="1").tables
        equal(client.tables.retrieve("main.shop.orders"), table)
        keys = client.temporary_table_credentials.create(table_id=table.table_id, operation="READ")
        equal(keys.aws_temp_credentials.access_key_id, "vended")

    @checked
    def _():
        """Unity's tables are imported and followed, and an idle poll asks the store once"""
        unity.add("main.shop.recent", None, table_type="VIEW")
        source = catalog(server, **UNITY, token="token", catalog_name="main")
        equal(len(rows(server, f"IMPORT DATASETS FROM {source}")), 2)
        equal((refreshed("shop.orders"), refreshed("shop.parts", "*")), ([(4,)], [(1, "a b"), (2, None)]))
        delta("orders", ids(1))
        equal(refreshed("shop.orders"), [(5,)])
        vended.requests.clear()
        equal((refreshed("shop.orders"), len(vended.requests)), ([(5,)], 1))
        equal(count(server, load(server, f"{source}.shop.orders", snapshot=0)), 4)
        unity.add("main.shop.orders", delta("moved", ids(2)))
        equal(refreshed("shop.orders"), [(2,)])
        whole = catalog(server, **UNITY, client_id="me", client_secret="secret")
        equal(count(server, load(server, f"{whole}.main.shop.orders")), 2)
        refused(server, f"CREATE DATASET x FROM {source}.shop.order", "has no table", "shop.orders")
        refused(server, f"CREATE CATALOG x WITH {option_list(**UNITY, token='wrong')}", "401")
        assert "parts" in up(unity.uri + unity.ROOT, "--with", "token=token", "--with", f"endpoint={vended.uri}")

    @checked
    def _():
        """Unity's credentials are renewed during a load"""
        unity.lifetime = 8
        unity.add("main.slow.t", delta("slow", ids(3)))
        name = load(server, catalog(server, **UNITY, token="token") + ".main.slow.t")

        def outlast(request):
            if request.path.endswith(".json"):
                vended.before_answer, old = lambda request: None, list(unity.sessions)
                # The first renewal has been installed when the second is asked for.
                cloud.until(lambda: len(unity.sessions) >= len(old) + 2)
                unity.sessions |= dict.fromkeys(old, ("", 0))

        vended.before_answer = outlast
        server.execute(f"REFRESH DATASET {name} FULL")
        equal((count(server, name), vended.before_answer is outlast), (3, False))
        unity.lifetime = 3600

    @checked
    def _():
        """what Unity's files do not give exactly is refused, also once the dataset exists"""
        source = catalog(server, **UNITY, token="token", catalog_name="main")
        unity.add("main.odd.t", "s3://lake/orders", row_filter=None, columns=[{"name": "id", "mask": None}])
        name = load(server, f"{source}.odd.t")
        definition = delta_log.definition([delta_log.field("id", "long")], ["catalogManaged"])
        for words, fields in {
            "row filter": {"row_filter": {"function_name": "f"}},
            "column mask": {"columns": [{"name": "id", "mask": {"function_name": "f"}}]},
            "only the catalog": {"properties": {"delta.feature.catalogManaged": "supported"}},
            "only its catalog": {"storage_location": put("owned", delta_log.append(0, ids(1), *definition))},
            "CSV": {"data_source_format": "CSV"},
            "is a view": {"table_type": "VIEW"},
            "SHALLOW_CLONE": {"table_type": "MANAGED_SHALLOW_CLONE"},
        }.items():
            unity.add("main.odd.t", "s3://lake/orders", **fields)
            refused(server, f"REFRESH DATASET {name}", "0A000", words)

    @checked
    def _():
        """a Glue table has the rows of its listed partitions, wherever they are"""
        files = {
            "day=2024-01-01/000000_0": ids(1),
            "day=2024-01-01/_SUCCESS": "",
            "day=2024-01-02/a.parquet": ids(1, 1),
        }
        define("sales", root := put("sales", files) + "/", keys={"day": "date", "shop": "string"})
        name = load(server, catalog(server, **GLUE) + ".shop.sales", time_column="day", granularity="day")
        equal(count(server, name), 0)
        partition("sales", ["2024-01-01", "007"], root + "day=2024-01-01/")
        partition("sales", ["2024-03-01", "a/b"], far := put("far/day=1999-01-01", {"deep/a": ids(1, 2)}))
        partition("sales", ["__HIVE_DEFAULT_PARTITION__", "it's"], far)
        partition("sales", ["2024-04-01", "empty"], root + "nothing")
        wanted = [(0, dt.date(2024, 1, 1), "007"), (2, dt.date(2024, 3, 1), "a/b"), (2, None, "it's")]
        glue.throttles = 2
        equal(refreshed(name, "*"), wanted)
        partition("sales", ["2024-01-02", "x"], root + "day=2024-01-02")
        equal(refreshed(name, "*"), [wanted[0], (1, dt.date(2024, 1, 2), "x"), *wanted[1:]])
        glue.client.delete_partition(DatabaseName="shop", TableName="sales", PartitionValues=["2024-01-02", "x"])
        put("sales", {"day=2024-01-01/000000_0": ids(1, 1)})
        equal(refreshed(name, "*"), [(1, *wanted[0][1:]), *wanted[1:]])
        partition("sales", ["2024-05-01", "x"], root + "orc", InputFormat="org.apache.OrcInputFormat")
        refused(server, f"REFRESH DATASET {name}", "2024-05-01", "OrcInputFormat")

    @checked
    def _():
        """files are read with Glue's columns and types, and no value is rounded"""
        noon = dt.datetime(2024, 1, 1, 12)
        old = pa.table({"ID": pa.array([1], pa.int32()), "note": [b"old"], "items": [[{"N": 1}]], "dropped": [0]})
        new = pa.table({"id": [2.0], "items": [[{"n": 2, "m": "x"}]], "t": [noon.replace(tzinfo=dt.timezone.utc)]})
        types = {"id": "bigint", "note": "string", "items": "array<struct<n:int,m:string>>", "t": "timestamp"}
        define("typed", put("typed", {"a": old, "b": new}), types)
        name = load(server, catalog(server, **GLUE) + ".shop.typed", time_column="t", granularity="day")
        equal(
            refreshed(name, "id, note, items[1].n, items[1].m, t"), [(1, "old", 1, None, None), (2, None, 2, "x", noon)]
        )
        equal(len(refreshed(name, "*")[0]), 4)
        put("typed", {"c": pa.table({"id": [2.5]})})
        refused(server, f"REFRESH DATASET {name}", "typed/c", '"id"', "BIGINT")

    @checked
    def _():
        """Glue's Delta and Iceberg tables open by name, and with leibrix up"""
        spark = {"SerdeInfo": {"Parameters": {"path": "s3a://lake/parts"}}}
        provider = {"spark.sql.sources.provider": "delta"}
        define("changes", "s3://lake/x-__PLACEHOLDER__", storage=spark, database="small", Parameters=provider)
        tables = iceberg(f"{folder}/pointer", warehouse="s3://lake/wh", **weed.PROPERTIES)
        (table := tables.create_table("ns.t", ids(0).schema)).append(ids(7))
        pointer = {"table_type": "ICEBERG", "metadata_location": table.metadata_location}
        define("ice", table.location(), database="small", Parameters=pointer)
        define("recent", "", database="small", TableType="VIRTUAL_VIEW")
        equal(len(rows(server, f"IMPORT DATASETS FROM {catalog(server, **GLUE)}.small")), 2)
        equal((refreshed("changes"), refreshed("ice")), ([(2,)], [(7,)]))
        keys = {"AWS_ACCESS_KEY_ID": "server", "AWS_SECRET_ACCESS_KEY": cloud.KEYS["server"]}
        assert "changes" in up(
            "glue://us-east-1/small", AWS_ENDPOINT_URL_GLUE=glue.uri, AWS_ENDPOINT_URL_S3=store.uri, **keys
        )

    @checked
    def _():
        """what Glue's files do not give exactly is refused"""
        source = catalog(server, **GLUE)
        cases = {
            "Hoodie": {"storage": {"InputFormat": "org.apache.hudi.hadoop.HoodieParquetInputFormat"}},
            "Symlink": {"storage": {"InputFormat": "org.apache.hadoop.hive.ql.io.SymlinkTextInputFormat"}},
            "projection": {"keys": {"p": "int"}, "Parameters": {"projection.enabled": "true"}},
            "transactional": {"Parameters": {"transactional": "true"}},
            "a Delta table": {"storage": {"Location": "s3://lake/orders"}},
            "not in S3": {"storage": {"Location": folder}},
            "uniontype": {"types": {"id": "bigint", "u": "uniontype<int,string>"}},
        }
        for number, (words, fields) in enumerate(cases.items()):
            define(f"odd{number}", "s3://lake/sales", **fields)
            refused(server, f"CREATE DATASET x FROM {source}.shop.odd{number}", "0A000", words)
        glue.fields = {"IsRegisteredWithLakeFormation": True}
        refused(server, f"CREATE DATASET x FROM {source}.small.changes", "Lake Formation")
        glue.fields = {}
        refused(server, f"CREATE DATASET x FROM {source}.small.change", "has no table", "small.changes")
        refused(server, f"CREATE CATALOG x WITH {option_list(**GLUE | {'secret': 'wrong'})}", "InvalidSignature")

    @checked
    def _():
        """a tenant reads only its own places, whatever a catalog names, also in fallback"""
        hosts = [service.address for service in (unity, glue, store, vended)]
        tenant = server.tenant("acme", f"buckets = ['s3://lake/parts', 's3://lake/sales'], hosts = {hosts}")
        named, listed = catalog(tenant, **UNITY, token="token", catalog_name="main"), catalog(tenant, **GLUE)
        define("mine", "s3://lake/sales", keys={"p": "int"})
        partition("mine", ["1"], "s3://lake/sales")
        for name, table in {"a": f"{named}.shop.parts", "b": f"{listed}.shop.mine"}.items():
            tenant.execute(f"CREATE DATASET {name} FROM {table} WITH (on_limit = 'source'); REFRESH DATASET {name}")
        server.execute("ALTER TENANT acme SET (max_scan_rows = 1)")
        equal(rows(tenant, "SELECT a.p, b.p FROM a JOIN b USING (id)"), [("a b", 1)] * 2)
        partition("mine", ["2"], "s3://lake/far")
        unity.add("main.shop.local", f"file://{folder}/delta/orders")
        for table in f"{named}.shop.orders", f"{named}.shop.local", f"{listed}.shop.mine", f"{listed}.small.ice":
            refused(tenant, f"CREATE DATASET x FROM {table}", "42501")
        equal(count(server, load(server, catalog(server, **UNITY, token="token") + ".main.shop.local")), 5)


done()
