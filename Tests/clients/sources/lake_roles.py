"""Datasets, sinks and the archive sign with the server's role. In a network namespace that has loopback alone.

lake_roles.py LEIBRIX FOLDER      It waits for some minutes, since keys are looked up once a minute.
"""

import datetime as dt
import os
import pathlib
import subprocess
import sys
import threading
import time

import cloud
from check import checked, done, equal

cloud.isolate()

from imports import catalog, count, encoded, ids, load, option_list, refused, rows  # noqa: E402
from memory_bucket import MemoryBucket  # noqa: E402
from own_server import Server  # noqa: E402

program, folder = sys.argv[1:3]


class Role(cloud.Service):
    """A container's credential endpoint, and the second version of the instance metadata service."""

    key, failures = "first", None

    def answer(self, request):
        if request.method == "PUT":
            return 200, {}, b"session"
        if "session" not in (request.authorization, request.headers.get("x-aws-ec2-metadata-token")):
            return 401, {}, b""
        if self.failures is not None:
            self.failures += 1
            return 404, {}, b""
        if request.path.endswith("availability-zone"):
            return 200, {}, b"eu-west-1a"
        if request.path.rstrip("/").endswith("security-credentials"):
            return 200, {}, b"leibrix"
        expiry = (dt.datetime.now(dt.timezone.utc) + dt.timedelta(minutes=10)).strftime("%Y-%m-%dT%H:%M:%SZ")
        keys = {"AccessKeyId": self.key, "SecretAccessKey": "secret", "Token": "token"}
        return 200, {}, keys | {"Code": "Success", "Expiration": expiry}


class Store(MemoryBucket):
    """All of it has Object Lock. The table `slow` is slow for the first key."""

    accepted = {"first", "second"}

    def answer(self, request):
        if request.key not in self.accepted or request.headers.get("x-amz-security-token") != "token":
            return 400, {}, b"<Error><Code>ExpiredToken</Code></Error>"
        if request.path.startswith("/lake/slow/") and request.key == "first":
            time.sleep(3)
        return super().answer(request)


def signers(prefix):
    return {request.key for request in store.requests if request.path.startswith(f"/lake/{prefix}")}


def archived(server):
    now = rows(server, "SELECT now()")[0][0]
    sql = f"SELECT bool_and(coalesce(complete_at > '{now}', false)) FROM leibrix.archive"
    while not rows(server, sql)[0][0]:
        time.sleep(1)


def sink(kind, path):
    options = option_list(path=f"s3://lake/{path}", endpoint=store.uri, credential_chain="true")
    return f"CREATE SINK {kind}_sink AS SELECT * FROM feed INTO {kind} {options}"


role, store = Role(), Store()
store.locked_prefix = ""
store.put({"plain/t.parquet": encoded(ids(3))})
CHAIN = {"type": "files", "endpoint": store.uri, "credential_chain": "true"}
ARCHIVE = ["--archive-endpoint", store.uri, "--archive-credential-chain"]
# Whichever provider the SDK tries, it comes to the mock.
os.environ.update(AWS_REGION="eu-west-1", AWS_EC2_METADATA_SERVICE_ENDPOINT=role.uri, AWS_ENDPOINT_URL=role.uri)
container = {"AWS_CONTAINER_CREDENTIALS_FULL_URI": f"{role.uri}/keys", "AWS_CONTAINER_AUTHORIZATION_TOKEN": "session"}
os.environ.update(container)

with Server(program, f"{folder}/container", "--archive-url", "s3://lake/archive", "--threads", "1", *ARCHIVE) as server:
    tenant = server.tenant("acme", f"buckets = ['s3://lake/acme'], hosts = ['{store.address}']")

    def write_rows(number):
        """Through both sinks, and into a table of each tenant."""
        tenant.execute(f"INSERT INTO feed VALUES ({number})")
        tenant.execute("CHECKPOINT")
        for connection in server, tenant:
            connection.execute(f"INSERT INTO kept VALUES ({number})")

    @checked
    def _():
        """a tenant's process uploads its log without the server's AWS variables"""
        for connection in server, tenant:
            connection.execute("CREATE TABLE kept (n int)")
        archived(server)
        equal(signers("archive"), {"first"})
        processes = [pathlib.Path(f"/proc/{number}") for number in server.loaders()]
        (own,) = [process for process in processes if b"acme" in (process / "cmdline").read_bytes().split(b"\0")]
        assert b"AWS_CONTAINER" not in (own / "environ").read_bytes()

    @checked
    def _():
        """a tenant's sinks sign with the role only with the grant and in its buckets, and write under Object Lock"""
        tenant.execute("CREATE SOURCE feed (id bigint)")
        refused(tenant, sink("delta", "acme/delta"), "42501", "AWS credentials")
        server.execute("ALTER TENANT acme SET (credentials = ['aws'])")
        refused(tenant, sink("delta", "other/delta"), "42501")
        for kind in "delta", "iceberg":
            tenant.execute(sink(kind, f"acme/{kind}"))
        write_rows(0)
        for kind in "delta", "iceberg":
            cloud.until(lambda kind=kind: any(key.startswith(f"acme/{kind}/data/") for key in store.keys), seconds=60)
        equal(signers("acme"), {"first"})

    @checked
    def _():
        """sinks, the archive, polls and a load that is under way go on with the role's next keys"""
        store.put({f"slow/t/part-{number}.parquet": encoded(ids(1)) for number in range(60)})
        plain = load(server, catalog(server, uri="s3://lake/plain", **CHAIN) + ".t")
        source, names = catalog(server, uri="s3://lake/slow", **CHAIN), []
        (loading := threading.Thread(target=lambda: names.append(load(server.connect(), f"{source}.t")))).start()
        cloud.until(lambda: signers("slow/"))
        role.key, written = "second", 1
        while old := [prefix for prefix in ("acme/delta", "acme/iceberg", "slow/") if "second" not in signers(prefix)]:
            assert written < 30, f"the keys for {old} are not renewed"
            write_rows(written)
            written += 1
            time.sleep(10)
        loading.join()
        store.accepted = {"second"}
        write_rows(written)
        server.execute(f"REFRESH DATASET {plain}")
        archived(server)
        equal(count(server, names[0]), 60)
        source = catalog(tenant, uri="s3://lake/acme", **CHAIN)
        for kind in "delta", "iceberg":
            equal(count(tenant, load(tenant, f"{source}.{kind}")), written + 1)
        equal(list(pathlib.Path(folder).glob("container/data/scratch/upload-*")), [])

    @checked
    def _():
        """the archive is restored with the role, over empty pages"""
        store.has_empty_pages = True
        command = [program, "restore", "s3://lake/archive", "--data", f"{folder}/restored/data", *ARCHIVE]
        subprocess.run(command, check=True, stdout=subprocess.DEVNULL)
        store.has_empty_pages = False
        with Server(program, f"{folder}/restored") as restored:
            equal((count(restored, "kept"), count(restored.connect("acme"), "kept")), (count(server, "kept"),) * 2)


for name in *container, "AWS_EC2_METADATA_DISABLED":
    del os.environ[name]
role.key, store.accepted = "first", Store.accepted
with Server(program, f"{folder}/instance") as server:

    @checked
    def _():
        """an instance's keys outlast a failing metadata service, and are renewed when it is back"""
        name = load(server, catalog(server, uri="s3://lake/plain", **CHAIN) + ".t")

        def polled_with():
            time.sleep(3)
            store.taken()
            server.execute(f"REFRESH DATASET {name}")
            return {request.key for request in store.taken()}

        role.failures = 0
        cloud.until(lambda: equal(polled_with(), {"first"}) and role.failures)
        role.key, role.failures = "second", None
        cloud.until(lambda: polled_with() == {"second"})


done()
