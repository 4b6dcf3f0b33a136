"""What listings, polls and loads ask of a bucket. In a network namespace that has loopback alone.

lake_costs.py LEIBRIX FOLDER      With LEIBRIX_SOAK the lakes are large, and each request takes 50 ms.
"""

import io
import itertools
import json
import os
import subprocess
import sys
import threading
import time
import urllib.parse
import uuid

import cloud
from check import checked, done, equal, sized

cloud.isolate(keeping=["LEIBRIX_SOAK"])

from imports import Up, catalog, count, encoded, iceberg, ids, load, option_list, refused, rows, write  # noqa: E402
from memory_bucket import MemoryBucket  # noqa: E402
from own_server import Server  # noqa: E402

import delta_log  # noqa: E402
import pyarrow.parquet as pq  # noqa: E402
from deltalake import DeltaTable  # noqa: E402
from pyiceberg.io import load_file_io  # noqa: E402
from pyiceberg.manifest import DataFile, ManifestEntry, ManifestEntryStatus, write_manifest, write_manifest_list  # noqa: E402
from pyiceberg.typedef import Record  # noqa: E402

program, folder = sys.argv[1:3]
store = MemoryBucket()
store.delay = sized(0, 0.05)
DEFINITION = delta_log.definition([delta_log.field("id", "long")])


def put(prefix, files):
    store.put({f"{prefix}/{name}": encoded(content) for name, content in files.items()})


def refresh(name):
    """Its requests."""
    store.taken()
    server.execute(f"REFRESH DATASET {name}")
    return store.taken()


def note_start(used):
    """Appends the server's CPU seconds when it reads its first data file."""
    while not any(request.path.endswith(".parquet") for request in store.requests):
        time.sleep(0.25)
    used.append(server.processor_seconds())


class ManyManifests:
    """An Iceberg table in the bucket with a manifest for each file, by pyiceberg's writers of single files."""

    def __init__(self, prefix, name):
        self.prefix, self.name, self.manifests, self.io = prefix, name, [], load_file_io()
        self.table = iceberg(f"{folder}/{uuid.uuid4()}").create_table("ns.t", ids(0).schema)

    def commit(self, more):
        files, scratch, schema = {}, f"{folder}/scratch.avro", self.table.schema()
        version, uri = len(self.manifests) + more, f"s3://lake/{self.prefix}/"
        for number in range(len(self.manifests), version):
            pq.write_table(ids(1, number).cast(schema.as_arrow()), content := io.BytesIO())
            files[path := f"data/{self.table.metadata.table_uuid}/{number}.parquet"] = content.getvalue()
            data = DataFile.from_args(
                content=0,
                file_path=uri + path,
                file_format="PARQUET",
                partition=Record(),
                record_count=1,
                file_size_in_bytes=len(content.getvalue()),
            )
            with write_manifest(2, self.table.spec(), schema, self.io.new_output(scratch), version, "null") as writer:
                writer.add_entry(
                    ManifestEntry.from_args(status=ManifestEntryStatus.ADDED, snapshot_id=version, data_file=data)
                )
            manifest, name = writer.to_manifest_file(), f"metadata/{uuid.uuid4()}-m0.avro"
            manifest[0], manifest[4], manifest[5] = uri + name, version, version
            files[name] = open(scratch, "rb").read()
            self.manifests.append(manifest)
        with write_manifest_list(2, self.io.new_output(scratch), version, None, version, "null") as writer:
            writer.add_manifests(self.manifests)
        files[listed := f"metadata/snap-{uuid.uuid4()}.avro"] = open(scratch, "rb").read()
        snapshot = {
            "snapshot-id": version,
            "sequence-number": version,
            "timestamp-ms": 1,
            "schema-id": 0,
            "manifest-list": uri + listed,
            "summary": {"operation": "append"},
        }
        files["metadata/" + self.name.format(version)] = json.dumps(
            json.loads(self.table.metadata.model_dump_json())
            | {
                "location": uri[:-1],
                "snapshots": [snapshot],
                "current-snapshot-id": version,
                "last-sequence-number": version,
            }
        )
        put(self.prefix, files)


os.environ.update(AWS_ACCESS_KEY_ID="environment", AWS_SECRET_ACCESS_KEY="secret", AWS_REGION="eu-west-1")
with Server(program, f"{folder}/server") as server:

    @checked
    def _():
        """tables are listed without their data files"""
        tables, files = sized(6, 200), sized(2500, 5000)
        objects = {}
        for number in range(tables):
            marker = ["_delta_log/00000000000000000000.json", "metadata/00000-a.metadata.json"][number % 2]
            data = ["", "data/", "D=1/", "data/d=1/"][number % 4]
            names = [marker] + [f"{data}{file:06}.parquet" for file in range(files)]
            objects.update({f"wide/ns{number % 3}/t{number}/{name}": b"" for name in names})
        store.put(objects)
        for kind, scheme, wanted in [
            ("files", "s3", tables),
            ("delta", "s3", tables // 2),
            ("iceberg", "gs", tables // 2),
        ]:
            store.taken()
            source = catalog(server, type=kind, uri=f"{scheme}://lake/wide", **store.options)
            equal(len(store.taken()), 1)
            equal(len(rows(server, f"SHOW TABLES FROM {source}")), wanted)
            assert len(store.requests) <= 3 * tables + 8

        def is_imported(request):
            return "list-type" not in request.query

        begun, _ = time.monotonic(), store.taken()
        up = Up(program, f"{folder}/up", "s3://lake/wide", "--with", f"endpoint={store.uri}", "--refresh", "1h")
        # Its tables are empty shells, so it is ended when it begins to read the first.
        up.process = subprocess.Popen(up.command, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
        try:
            cloud.until(lambda: any(map(is_imported, store.requests)))
            seconds = up.processor_seconds()
        finally:
            up.__exit__()
        listing = list(itertools.takewhile(lambda request: not is_imported(request), store.taken()))
        print(f"     up: {len(listing)} requests in {listing[-1].time - begun:.1f} s, {seconds:.1f} s of CPU")
        assert len(listing) <= 3 * tables + 12
        store.remove("wide/")

    @checked
    def _():
        """a listing finds every file once, whatever the size and the order of its pages"""
        names = [f"p={part}/part-{file}.parquet" for part in range(24) for file in range(11 if part == 20 else 1)]
        put("plain/t", {name: ids(1, number) for number, name in enumerate([*names, "p=a&b/part-0.parquet"])})
        put("plain/t", {"_temporary/_delta_log/0.json": "", "p=3/": ""})
        put("plain/hudi", {".hoodie/hoodie.properties": "", "part-0.parquet": ids(1)})
        source = catalog(server, type="files", uri="s3://lake/plain", **store.options)
        name = load(server, f"{source}.t")
        equal(rows(server, f"SELECT count(*), count(DISTINCT id) FROM {name}"), [(35, 35)])
        for store.page_keys, store.has_empty_pages in (1, False), (9, True), (12, False), (1000, False):
            equal({request.query.get("list-type") for request in refresh(name)}, {"2"})
            equal(count(server, name), 35)
            refused(server, f"CREATE DATASET x FROM {source}.hudi", "Hudi")
        for store.page_keys, store.repeats, store.is_unordered in (
            (4, True, False),
            (10, True, False),
            (10, False, True),
            (1000, False, True),
            (1000, False, False),
        ):
            refresh(name)
            equal(rows(server, f"SELECT count(*), count(DISTINCT id) FROM {name}"), [(35, 35)])

    @checked
    def _():
        """an idle poll of a Delta table is one request, and sees a table that was written anew"""
        commits = sized(30, 10_000)
        store.page_keys = sized(10, 1000)
        write(f"{folder}/delta", files := delta_log.append(0, ids(2), *DEFINITION))
        DeltaTable(f"{folder}/delta").create_checkpoint()
        # The later commits change nothing, so this checkpoint holds for any of them.
        with open(f"{folder}/delta/_delta_log/{0:020}.checkpoint.parquet", "rb") as checkpoint:
            files[f"_delta_log/{commits - 10:020}.checkpoint.parquet"] = checkpoint.read()
        for version in range(1, commits):
            files |= delta_log.commit(version, {"commitInfo": {}})
        put("delta/t", files)
        delay, store.delay = store.delay, 0
        names = [
            load(server, catalog(server, type=kind, uri=f"{scheme}://lake/delta", **store.options) + ".t")
            for kind, scheme in [("files", "s3"), ("delta", "gs")]
        ]
        equal([len(refresh(name)) for name in names], [1, 1])
        put("delta/t", delta_log.append(commits, ids(1)))
        equal([refresh(name) and count(server, name) for name in names], [3, 3])
        store.remove("delta/")
        put("delta/t", delta_log.append(0, ids(5), *DEFINITION))
        equal([refresh(name) and count(server, name) for name in names], [5, 5])
        store.page_keys, store.delay = 1000, delay

    @checked
    def _():
        """each Iceberg manifest is fetched once, an idle poll is two requests, and a commit costs ten at most"""
        for kind, pattern, manifests in (
            ("files", "{:05}-a.metadata.json", sized(20, 1000)),
            ("iceberg", "v{}.metadata.json", 3),
        ):
            (table := ManyManifests(f"{kind}/ns/t", pattern)).commit(manifests)
            source = catalog(server, type=kind, uri=f"s3://lake/{kind}", catalog="none", **store.options)
            begun, seconds, _ = time.monotonic(), server.processor_seconds(), store.taken()
            used = []
            (watch := threading.Thread(target=note_start, args=[used], daemon=True)).start()
            name = load(server, f"{source}.ns.t")
            watch.join()
            seconds = used[0] - seconds
            first = next(request.time for request in store.requests if request.path.endswith(".parquet"))
            equal(
                (count(server, name), sum(request.path.endswith("-m0.avro") for request in store.requests)),
                (manifests,) * 2,
            )
            assert len(idle := refresh(name)) <= 2
            table.commit(1)
            others = [request for request in refresh(name) if not request.path.endswith(f"/{manifests}.parquet")]
            print(
                f"     {manifests} manifests: {first - begun:.1f} s to start, {seconds:.1f} s of CPU; "
                f"idle {len(idle)}, commit {len(others)}"
            )
            equal(count(server, name), manifests + 1)
            assert len(others) <= 10, [request.target for request in others]

    @checked
    def _():
        """an Iceberg table that is dropped and written anew is seen, though its metadata has the same name"""
        names = []
        for manifests in 1, 2:
            store.remove("again/")
            ManyManifests("again/ns/t", "v1.metadata.json").commit(manifests)
            names = names or [
                load(server, catalog(server, type=kind, uri="s3://lake/again", **store.options) + ".ns.t")
                for kind in ("files", "iceberg")
            ]
            equal([refresh(name) and count(server, name) for name in names], [manifests] * 2)

    @checked
    def _():
        """a truncated manifest is not cached, so the table loads once it is restored"""
        ManyManifests("cut/ns/t", "v1.metadata.json").commit(2)
        key = next(key for key in store.keys if key.startswith("cut/") and key.endswith("-m0.avro"))
        whole = store.objects[key]
        store.put({key: whole[: whole.index(whole[-16:]) + 16]})
        source = catalog(server, type="iceberg", uri="s3://lake/cut", **store.options) + ".ns.t"
        refused(server, f"CREATE DATASET cut FROM {source}", "55000", f"s3://lake/{key} is truncated")
        store.put({key: whole})
        equal(count(server, load(server, source)), 2)

    @checked
    def _():
        """Azure is listed by delimiter and page by page, and polled with two requests"""
        azure = cloud.AzureBlobs(f"{folder}/azure")
        azure.page_keys = 10
        files = delta_log.append(0, ids(2), *DEFINITION) | {f"old/{number}.parquet": "" for number in range(300)}
        for version in range(1, 30):
            files |= delta_log.commit(version, {"commitInfo": {}})
        write(f"{folder}/azure/box/wh/t", files)
        write(f"{folder}/azure/box/wh/plain", {f"p=a b&{number}/part-0.parquet": ids(1) for number in range(12)})
        address = {"type": "files", "endpoint": f"{azure.uri}/account", "account": "account"}
        for uri, key in [
            ("abfss://box@account.dfs.core.windows.net/wh", {"account_key": azure.KEY}),
            ("az://box/wh", {"sas_token": "?sv=1&sig=" + urllib.parse.quote(azure.KEY, safe="")}),
            ("az://box/wh", {"account_key": azure.KEY}),
        ]:
            source = catalog(server, uri=uri, **address, **key)
            azure.requests.clear()
            equal([row[1] for row in rows(server, f"SHOW TABLES FROM {source}")], ["plain", "t"])
            assert len(azure.requests) < 20
        name = load(server, f"{source}.t")
        equal((count(server, name), count(server, load(server, f"{source}.plain"))), (2, 12))
        azure.requests.clear()
        refresh(name)
        equal(len(azure.requests), 2)
        write(f"{folder}/azure/box/wh/t", delta_log.append(30, ids(1)))
        refresh(name)
        equal(count(server, name), 3)

    @checked
    def _():
        """a tenant's fallback reads an Iceberg table in a bucket, and again from the loader's cache"""
        tenant = server.tenant("small", f"buckets = ['s3://lake/iceberg'], hosts = ['{store.address}']")
        source = catalog(tenant, type="iceberg", uri="s3://lake/iceberg", **store.options)
        tenant.execute(f"CREATE DATASET direct FROM {source}.ns.t WITH (on_limit = 'source'); REFRESH DATASET direct")
        server.execute("ALTER TENANT small SET (max_scan_rows = 1)")
        for more in 0, 1:
            store.taken()
            equal(len(rows(tenant, f"SELECT id + {more} FROM direct")), 4)
            assert any(request.path.endswith(".parquet") for request in store.requests)
        equal([request.path for request in store.requests if "/metadata/" in request.path], [])

    @checked
    def _():
        """Delta is read with the environment's keys and region"""
        store.taken()
        equal(
            count(
                server, load(server, catalog(server, type="delta", uri="s3://lake/delta", endpoint=store.uri) + ".t")
            ),
            5,
        )
        equal(
            {(request.key, "/eu-west-1/s3/" in request.authorization) for request in store.taken()},
            {("environment", True)},
        )

    @checked
    def _():
        """a sink refuses a store that ignores If-None-Match"""
        server.execute("CREATE SOURCE feed (id bigint)")
        store.honours_conditions = False
        for kind in "DELTA", "ICEBERG":
            options = option_list(path="s3://lake/careless", **store.options)
            refused(server, f"CREATE SINK s AS SELECT * FROM feed INTO {kind} {options}", "If-None-Match")
        store.honours_conditions = True
        equal([key for key in store.keys if key.startswith("careless")], [])


done()
