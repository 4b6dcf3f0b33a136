"""Iceberg and Delta sinks and sources, judged by pyiceberg and deltalake. usage: lake.py LEIBRIX FOLDER [CHECK...]"""
import datetime as dt
import decimal
import json
import os
import shutil

import boto3
import pyarrow as pa
from check import done, equal
from deltalake import DeltaTable, write_deltalake
from peers import FOLDER, WEED, Leibrix, ObjectStore, checked, eventually, running
from pyiceberg.catalog.rest import RestCatalog
from pyiceberg.catalog.sql import SqlCatalog
from pyiceberg.table import StaticTable

TYPED = {
    "'é'": "é", "-1.50::numeric(9,2)": decimal.Decimal("-1.50"), "true": True, "0.5::float8": 0.5, "NULL::bigint": None,
    "date '2026-01-02'": dt.date(2026, 1, 2), "timestamp '2026-01-02 03:00'": dt.datetime(2026, 1, 2, 3),
    "timestamptz '2026-01-02 03:00Z'": dt.datetime(2026, 1, 2, 3, tzinfo=dt.UTC), "7::smallint": 7,
}


def ids(*numbers, **more):
    return pa.table({"id": pa.array(numbers, pa.int32()), **{k: [v] * len(numbers) for k, v in more.items()}})


def follow(name, connector, more=""):
    server.run(f"""CREATE SOURCE {name} FROM {connector[:-1]}, wait_for_readers = 1, poll_interval = '200ms'{more});
        CREATE MATERIALIZED VIEW {name}_rows AS SELECT * FROM {name}""")


def round_trip(connector, read):
    """A sink through kills, with `read` as its judge and a source that follows it."""
    server.run("DROP SOURCE IF EXISTS fed, back CASCADE;\nCREATE SOURCE fed (id int)")
    columns = ", ".join(f"{sql} AS c{n}" for n, sql in enumerate(TYPED))
    server.execute(f"CREATE SINK out AS SELECT id, {columns} FROM fed INTO {connector}")
    follow("back", connector, ", batch_rows = 30")
    count = server.feed_through_kills("fed", lambda n: eventually(lambda: read().num_rows, n))
    wanted = [(n, *TYPED.values()) for n in range(count)]
    equal([tuple(row.values()) for row in read().sort_by("id").to_pylist()], wanted)
    server.expect("SELECT * FROM back_rows ORDER BY 1", wanted)
    return count


def reaches_dataset(kind, table, count):
    server.run(f"""CREATE CATALOG {kind} WITH (type = '{kind}', uri = 'file://{FOLDER}/{kind}');
        CREATE DATASET served FROM {kind}.{table} WITH (refresh = '1s', fallback = false);
        REFRESH DATASET served;
        INSERT INTO fed VALUES (-1);
        CHECKPOINT""")
    server.expect("SELECT count(*) FROM served", [(count + 1,)])
    server.execute("DROP DATASET served")


with running:
    server = Leibrix()

    @checked
    def delta():
        """a Delta sink writes each row once, beside another writer's commits and checkpoints, and feeds a dataset"""
        path = f"{FOLDER}/delta/t"
        count = round_trip(f"DELTA (path = '{path}')", lambda: DeltaTable(path).to_pyarrow_table())
        write_deltalake(path, DeltaTable(path).to_pyarrow_table().slice(0, 1), mode="append")
        DeltaTable(path).optimize.compact()
        DeltaTable(path).create_checkpoint()
        os.remove(f"{path}/_delta_log/{0:020}.json")
        server.restart()
        reaches_dataset("delta", "t", count + 1)
        server.expect("SELECT count(*) FROM back_rows", [(count + 2,)])

    @checked
    def iceberg():
        """an Iceberg sink writes each row once, with bounds that readers can prune by, and feeds a dataset"""
        path = f"{FOLDER}/iceberg/ns/t"
        condition = "id >= 0 AND c0 = 'é' AND c2 = true"
        count = round_trip(f"ICEBERG (path = '{path}')",
                           lambda: StaticTable.from_metadata(path).scan(condition).to_arrow())
        reaches_dataset("iceberg", "ns.t", count)

    @checked
    def rivals():
        """two sinks share a table; a full batch, a checkpoint and DROP commit before the interval ends"""
        server.execute("CREATE SOURCE shared (id int)")
        for name in "delta_1", "delta_2", "iceberg_1", "iceberg_2":
            server.execute(f"""CREATE SINK {name} AS SELECT id FROM shared
                INTO {name[:-2]} (path = '{FOLDER}/shared_{name[:-2]}', commit_rows = 2, commit_interval = '1 hour')""")
        for _ in range(5):
            server.execute("INSERT INTO shared VALUES (1), (2)")
        server.expect("SELECT DISTINCT rows FROM leibrix.sinks WHERE reads = 'shared'", [(10,)])
        for count, sql in (22, "CHECKPOINT"), (24, "DROP SOURCE shared CASCADE"):
            server.run(f"INSERT INTO shared VALUES (3);\n{sql}")
            equal(DeltaTable(f"{FOLDER}/shared_delta").to_pyarrow_table().num_rows, count)
        follow("shared", f"ICEBERG (path = '{FOLDER}/shared_iceberg')")
        server.expect("SELECT count(*), sum(id) FROM shared_rows", [(24, 42)])

    @checked
    def sources():
        """sources follow other writers' partitions and renamed columns, and stop at a delete or a replaced table"""
        path = f"{FOLDER}/parted"
        write_deltalake(path, ids(1, p="a b/c"), partition_by=["p"])
        DeltaTable(path).create_checkpoint()
        catalog = SqlCatalog("c", uri=f"sqlite:///{FOLDER}/catalog.db", warehouse=f"file://{FOLDER}/managed")
        catalog.create_namespace("ns")
        table = catalog.create_table("ns.t", ids(1, old="").schema)
        table.append(ids(1, old="a b/c"))
        table.update_schema().rename_column("old", "p").commit()
        connectors = {"d": f"DELTA (path = '{path}')", "i": f"ICEBERG (path = '{table.location()}')"}
        for name, connector in connectors.items():
            follow(name, connector)
            follow(f"new_{name}", connector, ", start = 'latest', on_change = 'skip'")
            for source in name, f"new_{name}":
                server.reports("source", source, "IDLE")
        for number in 2, 3:
            write_deltalake(path, ids(number, p="x"), mode="append")
            table.append(ids(number, p="x"))
            DeltaTable(path).delete(f"id = {number}")
            table.delete(f"id = {number}")
        for name, words in ("d", "is partitioned"), ("i", "belongs to a catalog"):
            server.reports("source", name, "FAILED", "deletes or updates rows")
            server.expect(f"SELECT * FROM {name}_rows ORDER BY 1", [(1, "a b/c"), (2, "x")])
            server.expect(f"SELECT id FROM new_{name}_rows ORDER BY 1", [(2,), (3,)])
            server.refuses(f"CREATE SINK s AS SELECT * FROM d INTO {connectors[name]}", words)
        shutil.move(path, f"{path}.old")
        write_deltalake(path, ids(1))
        server.reports("source", "new_d", "FAILED", "replaced")
        server.refuses(f"CREATE SINK s AS SELECT p AS id FROM d INTO {connectors['d']}", 'no column "id" of type')
        server.refuses(f"CREATE SINK s AS SELECT count(*) FROM d EMIT CHANGES INTO {connectors['d']}", "only appends")
        server.execute("DROP SOURCE d, i, new_d, new_i CASCADE")

    @checked
    def object_store():
        """Delta on S3, and Iceberg through a REST catalog"""
        if not os.path.exists(WEED):
            return print("skipped: scripts/setup --tests needs micromamba to install SeaweedFS")
        store = ObjectStore()
        endpoint, uri = f"http://127.0.0.1:{store.port}", f"http://127.0.0.1:{store.catalog_port}"
        session = boto3.Session("test", "testtest", region_name="us-east-1")
        session.client("s3", endpoint_url=endpoint).create_bucket(Bucket="lake")
        session.client("s3tables", endpoint_url=endpoint).create_table_bucket(name="warehouse")
        keys = f"endpoint = '{endpoint}', key = 'test', secret = 'testtest'"
        access = {"endpoint": endpoint, "access_key_id": "test", "secret_access_key": "testtest", "region": "us-east-1"}
        options = {"allow_http": "true", **{f"aws_{name}": value for name, value in access.items()}}
        round_trip(f"DELTA (path = 's3://lake/t', {keys})",
                   lambda: DeltaTable("s3://lake/t", storage_options=options).to_pyarrow_table())
        catalog = RestCatalog("r", uri=uri, **{f"s3.{name.replace('_', '-')}": value for name, value in access.items()})
        catalog.create_namespace("ns")
        count = round_trip(f"ICEBERG (uri = '{uri}', table = 'ns.t', {keys})",
                           lambda: catalog.load_table("ns.t").scan().to_arrow())
        table = catalog.load_table("ns.t")
        table.append(table.scan(limit=1).to_arrow())
        server.run("INSERT INTO fed VALUES (-1);\nCHECKPOINT")
        equal(table.refresh().scan().to_arrow().num_rows, count + 2)
        server.expect("SELECT count(*) FROM back_rows", [(count + 2,)])
        server.refuses(f"CREATE SOURCE s FROM DELTA (path = 's3://lake/t', {keys.replace('testtest', 'x')})", "403")

    @checked
    def places():
        """a table's metadata cannot lead a tenant out of its folders"""
        write_deltalake(f"{FOLDER}/own/t", ids(1))
        write_deltalake(f"{FOLDER}/other", ids(2))
        with open(f"{FOLDER}/own/t/_delta_log/{1:020}.json", "w") as commit:
            json.dump({"add": {"path": DeltaTable(f"{FOLDER}/other").file_uris()[0], "dataChange": True}}, commit)
        tenant = server.tenant("narrow", f"folders = ['{FOLDER}/own']")
        server.refuses(f"CREATE SOURCE s FROM DELTA (path = '{FOLDER}/other')", "may not use", tenant)
        tenant.execute(f"CREATE SOURCE s FROM DELTA (path = '{FOLDER}/own/t')")
        eventually(lambda: "may not use" in str(tenant.execute("SELECT error FROM leibrix.sources").fetchall()))

done()
