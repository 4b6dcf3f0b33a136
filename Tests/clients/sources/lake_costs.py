"""What listings, polls and loads ask of a bucket, and how they sign. In a network namespace that has loopback alone.

lake_costs.py LEIBRIX FOLDER      With LEIBRIX_SOAK the lakes are large, and each request takes 50 ms.
"""

import datetime as dt
import io
import json
import os
import subprocess
import sys
import time
import uuid

import cloud
from check import checked, done, equal, sized

cloud.isolate(keeping=["LEIBRIX_SOAK"])

from imports import catalog, count, encoded, iceberg, ids, load, option_list, refused, rows  # noqa: E402
from memory_bucket import MemoryBucket  # noqa: E402
from own_server import Server  # noqa: E402

import delta_log  # noqa: E402
import pyarrow.parquet as pq  # noqa: E402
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


class ManyManifests:
    """An Iceberg table in the bucket with a manifest for each file, by pyiceberg's writers of single files."""

    def __init__(self, prefix, name):
        self.prefix, self.name, self.manifests, self.io = prefix, name, [], load_file_io()
        self.table = iceberg(f"{folder}/{prefix}").create_table("ns.t", ids(0).schema)

    def commit(self, more):
        files, scratch, schema = {}, f"{folder}/scratch.avro", self.table.schema()
        version, uri = len(self.manifests) + more, f"s3://lake/{self.prefix}/"
        for number in range(len(self.manifests), version):
            pq.write_table(ids(1, number).cast(schema.as_arrow()), content := io.BytesIO())
            files[f"data/{number}.parquet"] = content.getvalue()
            data = DataFile.from_args(
                content=0,
                file_path=f"{uri}data/{number}.parquet",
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
        files[f"metadata/snap-{version}.avro"] = open(scratch, "rb").read()
        snapshot = {
            "snapshot-id": version,
            "sequence-number": version,
            "timestamp-ms": 1,
            "schema-id": 0,
            "manifest-list": f"{uri}metadata/snap-{version}.avro",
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


class Role(cloud.Service):
    """A container's credential endpoint, whose keys are new each time."""

    def answer(self, request):
        expiry = dt.datetime.now(dt.timezone.utc) + dt.timedelta(minutes=10)
        return (
            200,
            {},
            {
                "AccessKeyId": f"role{len(self.requests)}",
                "SecretAccessKey": "secret",
                "Token": "token",
                "Expiration": expiry.strftime("%Y-%m-%dT%H:%M:%SZ"),
            },
        )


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
        for kind, wanted in ("files", tables), ("delta", tables // 2), ("iceberg", tables // 2):
            source = catalog(server, type=kind, uri="s3://lake/wide", **store.options)
            begun, _ = time.monotonic(), store.taken()
            equal(len(rows(server, f"SHOW TABLES FROM {source}")), wanted)
            print(f"     {kind}: {len(store.requests)} requests in {time.monotonic() - begun:.1f} s")
            assert len(store.requests) <= 4 * tables + 8
        store.remove("wide/")

    @checked
    def _():
        """a listing finds every file once, whatever the size of its pages"""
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

    @checked
    def _():
        """an idle poll of a Delta table is one request, and sees a table that was written anew"""
        commits = sized(30, 10_000)
        store.page_keys = sized(10, 1000)
        files = delta_log.append(0, ids(2), *DEFINITION)
        for version in range(1, commits):
            files |= delta_log.commit(version, {"commitInfo": {}})
        put("delta/t", files)
        delay, store.delay = store.delay, 0
        names = [
            load(server, catalog(server, type=kind, uri="s3://lake/delta", **store.options) + ".t")
            for kind in ("files", "delta")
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
            source = catalog(server, type=kind, uri=f"s3://lake/{kind}", **store.options)
            begun, _ = time.monotonic(), store.taken()
            name = load(server, f"{source}.ns.t")
            first = next(request.time for request in store.requests if request.path.endswith(".parquet"))
            equal(
                (count(server, name), sum(request.path.endswith("-m0.avro") for request in store.requests)),
                (manifests,) * 2,
            )
            assert len(idle := refresh(name)) <= 2
            table.commit(1)
            others = [request for request in refresh(name) if not request.path.endswith(f"data/{manifests}.parquet")]
            print(
                f"     {manifests} manifests: {first - begun:.1f} s to start, idle {len(idle)}, commit {len(others)}"
            )
            equal(count(server, name), manifests + 1)
            assert len(others) <= 10, [request.target for request in others]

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


# The instance metadata service stays disabled, as `isolate` leaves it.
role = Role()
del os.environ["AWS_ACCESS_KEY_ID"], os.environ["AWS_SECRET_ACCESS_KEY"]
os.environ.update(
    AWS_CONTAINER_CREDENTIALS_FULL_URI=f"{role.uri}/credentials",
    AWS_EC2_METADATA_SERVICE_ENDPOINT=role.uri,
    AWS_ENDPOINT_URL=role.uri,
)
ARCHIVE = ["--archive-endpoint", store.uri, "--archive-credential-chain"]
store.locked_prefix, store.delay = "archive/", 0
store.taken()
with Server(program, f"{folder}/role", "--archive-url", "s3://lake/archive", *ARCHIVE) as server:

    def signers(prefix):
        return {request.key for request in store.requests if request.path.startswith(f"/lake/{prefix}")}

    @checked
    def _():
        """a sink signs with the server's role, for a tenant only with the grant and in its buckets"""
        tenant = server.tenant("acme", f"buckets = ['s3://lake/acme'], hosts = ['{store.address}']")
        tenant.execute("CREATE SOURCE feed (id bigint)")
        sink = "CREATE SINK s AS SELECT * FROM feed INTO DELTA " + option_list(
            path="s3://lake/acme/t", endpoint=store.uri, credential_chain="true", commit_interval="1 second"
        )
        refused(tenant, sink, "42501", "AWS credentials")
        server.execute("ALTER TENANT acme SET (credentials = ['aws'])")
        refused(tenant, sink.replace("/acme/", "/other/"), "42501")
        tenant.execute(sink)

        def is_committed(version):
            return any(key.startswith(f"acme/t/_delta_log/{version:020}") for key in store.keys)

        tenant.execute("INSERT INTO feed VALUES (1)")
        cloud.until(lambda: is_committed(1))
        assert all(key.startswith("role") for key in signers("acme"))
        # Keys are looked up again after a minute.
        for version in range(2, sized(2, 11)):
            time.sleep(10)
            tenant.execute("INSERT INTO feed VALUES (1)")
            cloud.until(lambda version=version: is_committed(version))
        assert len(signers("acme")) >= sized(1, 2)

    @checked
    def _():
        """the archive signs with the role, writes to a bucket with Object Lock, and is restored over empty pages"""
        for connection in server, server.connect("acme"):
            connection.execute("CREATE TABLE kept AS SELECT 1 AS n")
        now = rows(server, "SELECT now()")[0][0]
        cloud.until(
            lambda: rows(server, f"SELECT bool_and(coalesce(complete_at > '{now}', false)) FROM leibrix.archive")[0][0]
        )
        assert all(key.startswith("role") for key in signers("archive"))
        store.has_empty_pages = True
        subprocess.run(
            [program, "restore", "s3://lake/archive", "--data", f"{folder}/restored/data", *ARCHIVE],
            check=True,
            stdout=subprocess.DEVNULL,
        )
        with Server(program, f"{folder}/restored") as restored:
            equal((count(restored, "kept"), count(restored.connect("acme"), "kept")), (1, 1))


done()
