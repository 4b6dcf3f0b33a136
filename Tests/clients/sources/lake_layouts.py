"""Layouts, features and catalog answers that would give wrong rows if they were overlooked.

lake_layouts.py LEIBRIX FOLDER
"""

import base64
import datetime as dt
import json
import os
import pathlib
import sys

import cloud
from check import checked, done, equal
from imports import catalog, count, iceberg, ids, load, refused, rows, write
from memory_bucket import MemoryBucket
from own_server import Server

import delta_log
import pyarrow as pa

program, folder = sys.argv[1:3]
lake = f"{folder}/lake"
os.makedirs(lake)
tables = iceberg(f"{folder}/ice")
tables.create_table("ns.t", ids(0).schema).append(ids(7))


def batch(*paths):
    return "v1\n" + "\n".join(json.dumps({"path": f"hdfs://old/place/{path}", "action": "add"}) for path in paths)


def rewrite_metadata(table, change):
    path = pathlib.Path(table.metadata_location.removeprefix("file://"))
    change(document := json.loads(path.read_text()))
    path.write_text(json.dumps(document))


class Catalog(cloud.RESTCatalog):
    """`faults` are answers, by the end of a path. A list has one for each request."""

    def __init__(self, **options):
        super().__init__(tables, **options)
        self.faults, self.more = {}, {}

    def answer(self, request):
        for ending, fault in self.faults.items():
            if request.path.endswith(ending) and fault != []:
                return fault.pop(0) if isinstance(fault, list) else fault
        status, _, body = super().answer(request)
        if "metadata" not in body:
            return status, {}, body
        tag = {"ETag": f'"{hash(json.dumps(body | self.more))}"'}
        return (304, tag, b"") if request.headers["If-None-Match"] == tag["ETag"] else (200, tag, body | self.more)


with Server(program, f"{folder}/server") as server:
    files, parquet = catalog(server, type="files", uri=lake), catalog(server, type="parquet", uri=lake)

    @checked
    def _():
        """Hudi, Paimon, Hive ACID and DuckLake folders are refused, also by a dataset that has read them"""
        markers = {
            "Hudi": ".hoodie/hoodie.properties",
            "Paimon": "schema/schema-0",
            "Hive": "p=1/delta_0000001_0000001_0000/000000_0",
            "DuckLake": "ducklake-01990000-0000-7000-8000-000000000001.parquet",
        }
        for title, marker in markers.items():
            write(f"{lake}/{title.lower()}", {"p=1/part-0.parquet": ids(2)})
            names = [load(server, f"{source}.{title.lower()}") for source in (files, parquet)]
            write(f"{lake}/{title.lower()}", {marker: ids(1)})
            for name in names:
                refused(server, f"REFRESH DATASET {name}", "0A000", title)
                equal(count(server, name), 2)
        assert "hudi" in [row[1] for row in rows(server, f"SHOW TABLES FROM {files}")]

    @checked
    def _():
        """a catalog of Parquet files reads neither a Delta table nor one of its folders"""
        write(f"{lake}/changes", delta_log.append(0, ids(3), *delta_log.definition([delta_log.field("id", "long")])))
        write(f"{lake}/changes", {"p=1/part-0.parquet": ids(2)})
        for table in "changes", 'changes."p=1"':
            refused(server, f"CREATE DATASET x FROM {parquet}.{table}", "Delta", "'files'")
        equal(count(server, load(server, f"{files}.changes")), 3)

    @checked
    def _():
        """files that Databricks has overwritten or not committed are left out, in a folder and in a bucket"""

        def part(transaction, task=0):
            return f"part-00000-tid-{transaction}-a-{task}-1-c000.snappy.parquet"

        def commit(added, removed=()):
            return json.dumps({"added": added, "removed": removed})

        write(
            f"{lake}/bricks",
            {f"p=1/{part(number)}": ids(1, number) for number in (1, 2, 3, 4)}
            | {"p=1/_committed_1": commit([part(1)]), "p=1/_committed_2": commit([part(2)], [part(1)])}
            | {f"p=1/_started_{number}": "" for number in (1, 2, 3)}
            | {f"p=2/{part(5, task)}": ids(1, 5 + task) for task in (0, 1)}
            | {"p=2/_committed_5": commit([part(5, 1)])}
            | {f"p=3/{part(7)}": ids(1, 7), "p=3/_committed_7": commit([part(7)])},
        )
        (store := MemoryBucket()).upload(f"{lake}/bricks", "wh/bricks")
        for source in files, parquet, catalog(server, type="files", uri="s3://lake/wh", **store.options):
            name = load(server, f"{source}.bricks")
            equal(rows(server, f"SELECT id FROM {name} ORDER BY 1"), [(2,), (4,), (6,), (7,)])

    @checked
    def _():
        """of a Spark stream's files, those in its log are read, and none of those may be missing"""
        write(
            f"{lake}/spark",
            {f"k={key}/part-{number}.parquet": ids(1, number) for key in ("a%3Ab", "c") for number in range(4)},
        )
        write(
            f"{lake}/spark/_spark_metadata",
            {"0": "stale", "1.compact": batch("k=a%253Ab/part-0.parquet"), "2": batch("k=c/part-2.parquet")},
        )
        names = [load(server, f"{source}.spark") for source in (files, parquet)]
        write(f"{lake}/spark/_spark_metadata", {"3": batch("k=c/part-3.parquet")})
        for name in names:
            equal(rows(server, f"SELECT id, k FROM {name} ORDER BY 1"), [(0, "a:b"), (2, "c")])
            server.execute(f"REFRESH DATASET {name}")
            equal(count(server, name), 3)
        os.remove(f"{lake}/spark/k=c/part-3.parquet")
        refused(server, f"REFRESH DATASET {names[0]}", "part-3.parquet is not there")

    @checked
    def _():
        """a partition is a date only if it begins with its year"""
        for number, day in enumerate(["05-01-2024", "24-01-05", "2024-01-05"]):
            write(f"{lake}/days{number}", {f"day={day}/n=7/part-0.parquet": ids(1)})
            name = load(server, f"{files}.days{number}")
            equal(rows(server, f"SELECT day, n FROM {name}"), [(dt.date(2024, 1, 5) if number == 2 else day, 7)])
        write(f"{lake}/days2", {"day=06-01-2024/n=7/part-0.parquet": ids(1)})
        refused(server, f"REFRESH DATASET {name}", "day=06-01-2024")

    @checked
    def _():
        """Delta's collations and shredded variants are refused by column, and unknown features by name"""
        collated = delta_log.field("v", "string", __COLLATIONS={"v": "spark.UTF8_LCASE"})
        cases = {
            "collation": (collated, None),
            "shredded": (delta_log.field("v", "variant"), ["variantType", "variantShredding"]),
        }
        for word, (column, features) in cases.items():
            definition = delta_log.definition([delta_log.field("id", "long"), column], features)
            write(f"{lake}/{word}", delta_log.append(0, ids(3), *definition))
            refused(server, f"CREATE DATASET x FROM {files}.{word}", "0A000", 'column "v"', word, "List the other")
            server.execute(f"CREATE DATASET {word}_ids (id) FROM {files}.{word}; REFRESH DATASET {word}_ids")
            equal(count(server, f"{word}_ids"), 3)
        write(
            f"{lake}/future",
            delta_log.append(0, ids(3), *delta_log.definition([delta_log.field("id", "long")], ["teleport"])),
        )
        refused(server, f"CREATE DATASET x FROM {files}.future", "0A000", "needs a reader that supports teleport")

    @checked
    def _():
        """a column list gets round Iceberg types that are not read; a newer format version is refused"""
        source = catalog(server, type="iceberg", uri=f"{folder}/ice")
        nested = {
            "type": "list",
            "element-id": 3,
            "element": "geography(srid:4326, spherical)",
            "element-required": False,
        }
        for number, kind in enumerate(["timestamptz_ns", "unknown", nested]):
            (table := tables.create_table(f"ns.rare{number}", ids(0).schema)).append(ids(3))
            added = {"id": 2, "name": "v", "required": False, "type": kind}
            rewrite_metadata(table, lambda document, added=added: document["schemas"][0]["fields"].append(added))
            refused(server, f"CREATE DATASET x FROM {source}.ns.rare{number}", "0A000", 'column "v"', "the type")
            server.execute(
                f"CREATE DATASET rare{number} (id) FROM {source}.ns.rare{number}; REFRESH DATASET rare{number}"
            )
            equal(count(server, f"rare{number}"), 3)
        rewrite_metadata(table, lambda document: document.update({"format-version": 4}))
        refused(server, f"CREATE DATASET x FROM {source}.ns.rare2", "0A000", "format version 4")

    @checked
    def _():
        """follow_schema keeps uuid and time fields, and never replaces a field that another writer has filled"""
        old = pa.table({"id": [1], "token": pa.array([bytes(15) + b"\x07"], pa.uuid()), "opens": [dt.time(9)]})
        (table := tables.create_table("ns.stores", old.schema, location=f"file://{lake}/stores")).append(old)
        document = pathlib.Path(table.metadata_location.removeprefix("file://")).read_text()
        for path in pathlib.Path(lake, "stores/metadata").glob("*.metadata.json"):
            path.unlink()
        write(f"{lake}/stores/metadata", {"v1.metadata.json": document})
        server.execute("CREATE TABLE stores (id bigint PRIMARY KEY, token uuid, opens time)")
        server.execute("INSERT INTO stores VALUES (2, '00000000-0000-0000-0000-000000000008', '10:00')")
        options = "primary_key = 'id', follow_schema = true, commit_interval = '1 second'"
        into = f"INTO ICEBERG (path = '{lake}/stores', {options})"
        refused(server, f"CREATE SINK wrong AS SELECT id, 1 AS token FROM stores {into}", '"token"', "keep its rows")
        server.execute(f"CREATE SINK copied AS SELECT * FROM stores {into}")
        name = load(server, f"{files}.stores")
        cloud.until(lambda: server.execute(f"REFRESH DATASET {name}") and count(server, name) == 2)
        equal(
            rows(server, f"SELECT right(token::text, 1), opens FROM {name} ORDER BY id"),
            [("7", dt.time(9)), ("8", dt.time(10))],
        )

    @checked
    def _():
        """a REST catalog's read restrictions fail a refresh and a source; a view is called a view"""
        source = catalog(server, type="iceberg", uri=(rest := Catalog()).uri)
        rest.more = {"read-restrictions": {"required-column-projections": []}}
        name = load(server, f"{source}.ns.t")
        rest.more = {"read-restrictions": {"required-row-filter": {"type": "false"}}}
        refused(server, f"REFRESH DATASET {name}", "0A000", "row filters")
        refused(server, f"CREATE SOURCE s FROM ICEBERG (uri = '{rest.uri}', table = 'ns.t')", "row filters")
        rest.faults["views/v"] = 200, {}, {"metadata": {"view-uuid": "1"}}
        refused(server, f"CREATE DATASET x FROM {source}.ns.v", "is a view")

    @checked
    def _():
        """forbidden namespaces are left out, and a listing of one namespace asks for no other"""
        tables.create_namespace("payroll")
        (rest := Catalog()).faults["payroll/tables"] = 403, {}, {}
        source = catalog(server, type="iceberg", uri=rest.uri)
        everything = rows(server, f"SHOW TABLES FROM {source}")
        rest.requests.clear()
        equal(rows(server, f"SHOW TABLES FROM {source}.ns"), everything)
        equal(
            ({request.path for request in rest.requests}, len({request.client for request in rest.requests})),
            ({"/v1/p/namespaces/ns/tables"}, 1),
        )
        refused(server, f"SHOW TABLES FROM {source}.payroll", "42501")
        rest.faults["/namespaces"] = 403, {}, {}
        source = catalog(server, type="iceberg", uri=rest.uri)
        refused(server, f"SHOW TABLES FROM {source}", "42501", "CREATE DATASET")
        equal(count(server, load(server, f"{source}.ns.t")), 7)

    @checked
    def _():
        """a poll is one conditional request, and outlasts broken connections and Retry-After"""
        rest = Catalog(scope="PRINCIPAL_ROLE:ALL")
        # A loader that has served many requests may be replaced, and the next one signs in again.
        with Server(program, f"{folder}/polls") as fresh:
            source = catalog(fresh, type="iceberg", uri=rest.uri, client_id="a:b", client_secret="c+d")
            name = load(fresh, f"{source}.ns.t")
            equal(base64.b64decode(rest.requests[0].authorization.split()[1]), b"a%3Ab:c%2Bd")
            rest.requests.clear()
            fresh.execute(f"REFRESH DATASET {name}")
            equal([bool(request.headers["If-None-Match"]) for request in rest.requests], [True])
            rest.faults["tables/t"] = [None, None, (429, {"Retry-After": "1"}, {})]
            tables.load_table("ns.t").append(ids(1))
            fresh.execute(f"REFRESH DATASET {name}")
            equal(count(fresh, name), 8)
        assert rest.requests[4].time - rest.requests[3].time >= 1

    @checked
    def _():
        """a tenant's loader has the extensions of the tables that it has read, and no others"""
        tenant = server.tenant("acme", f"folders = ['{lake}']")
        before = set(server.family())

        def extensions():
            pending, found = list(set(server.family()) - before), set()
            for process in pending:
                for children in pathlib.Path(f"/proc/{process}/task").glob("*/children"):
                    pending += children.read_text().split()
                found |= {
                    line.rpartition("/")[2].partition(".")[0]
                    for line in open(f"/proc/{process}/maps")
                    if ".duckdb_extension" in line
                }
            return found

        before -= {number for number in before if b"acme" in pathlib.Path(f"/proc/{number}/cmdline").read_bytes()}
        source = catalog(tenant, type="files", uri=lake)
        equal((count(tenant, load(tenant, f"{source}.days0")), extensions()), (1, set()))
        equal((count(tenant, load(tenant, f"{source}.changes")), extensions()), (3, {"delta"}))


done()
