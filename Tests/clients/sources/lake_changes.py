"""Changes that a poll must see, and stores' unusual keys and logins. In a network namespace that has loopback alone.

lake_changes.py LEIBRIX FOLDER
"""

import os
import sqlite3
import sys
import urllib.parse
import uuid

import cloud
from check import checked, done, equal

cloud.isolate()

from imports import catalog, count, encoded, iceberg, ids, load, option_list, refused, rows, write  # noqa: E402
from lakes import duckdb, root  # noqa: E402
from memory_bucket import MemoryBucket  # noqa: E402
from own_server import Server  # noqa: E402

import delta_log  # noqa: E402
from pyiceberg.io.pyarrow import PyArrowFileIO  # noqa: E402

program, folder = sys.argv[1:3]
DELTA = delta_log.append(0, ids(2), *delta_log.definition([delta_log.field("id", "long")]))


class Store(MemoryBucket):
    """`rule` may answer in the bucket's place."""

    rule = None

    def answer(self, request):
        return self.rule and self.rule(request) or super().answer(request)


class Roles(cloud.Service):
    """STS, which lets the identity `first` assume any role."""

    def answer(self, request):
        if request.key != "first" or not request.is_signed_for("sts", "us-east-1"):
            return 403, {}, b"<ErrorResponse><Error><Code>AccessDenied</Code></Error></ErrorResponse>"
        keys = "<Credentials><AccessKeyId>role</AccessKeyId><SecretAccessKey>s</SecretAccessKey></Credentials>"
        return 200, {}, f"<AssumeRoleResponse><AssumeRoleResult>{keys}</AssumeRoleResult></AssumeRoleResponse>".encode()


class Disk(PyArrowFileIO):
    """Writes the objects of any bucket into one folder."""

    @staticmethod
    def parse_location(location, *_):
        return "file", "", f"{folder}/objects/box/{location.split('/', 3)[3]}"


def written(warehouse):
    """A catalog, and its table's metadata with one, two and three rows."""
    tables = iceberg(f"{folder}/{warehouse[:2]}", warehouse=warehouse, **{"py-io-impl": "__main__.Disk"})
    table = tables.create_table("ns.t", ids(0).schema)
    return tables, [table.append(ids(1)) or table.metadata.model_dump_json() for _ in range(3)]


def put(prefix, files):
    store.put({f"{prefix}/{name}": encoded(content) for name, content in files.items()})


def refreshed(name, cell="count(*)", how=""):
    server.execute(f"REFRESH DATASET {name} {how}")
    return rows(server, f"SELECT {cell} FROM {name}")[0][0]


store, roles = Store(), Roles()
tables, states = written("s3://lake/wh")
store.upload(f"{folder}/objects/box/wh", "wh")
PROFILES = "".join(
    f"[profile {name}]\nrole_arn = arn:aws:iam::1:role/r\nsource_profile = {source}\n"
    for name, source in {"reader": "base", "loop": "loop"}.items()
)
write(folder, {"config": PROFILES, "keys": "[base]\naws_access_key_id = first\naws_secret_access_key = first-secret\n"})
os.environ.update(AWS_CONFIG_FILE=f"{folder}/config", AWS_SHARED_CREDENTIALS_FILE=f"{folder}/keys")
os.environ.update(AWS_ENDPOINT_URL_STS=roles.uri, AWS_ACCESS_KEY_ID="server", AWS_SECRET_ACCESS_KEY="server-secret")

with Server(program, f"{folder}/server") as server:
    lake = catalog(server, type="files", uri="s3a://lake", catalog="none", **store.options)

    @checked
    def _():
        """Iceberg metadata is followed however it is numbered, or refused"""
        first, second = (f"00000-{uuid.uuid4()}" for _ in range(2))
        cases = [
            ("v1798790400", "v1798794000", ["1798790400", "1798794000"], None),
            ("v1798790400000", "v1798794000000", [], None),
            ("v1", "v700", ["1"], None),
            (first, second, [first, second], None),
            (first, second, [], "same version"),
            ("v5", second, [], "is newer"),
            ("v5", second, ["5"], "is newer"),
        ]
        for number, (old, new, hints, words) in enumerate(cases):
            place, hints = f"ice{number}/metadata", [{"version-hint.text": hint} for hint in hints] + [{}, {}]
            put(place, {f"{old}.metadata.json": states[0]} | hints[0])
            name = load(server, f"{lake}.ice{number}")
            put(place, {f"{new}.metadata.json": states[1]} | hints[1])
            if words:
                refused(server, f"REFRESH DATASET {name}", words)
            else:
                equal(refreshed(name), 2)
            # A dataset that has failed asks again by itself, which later checks would count.
            server.execute(f"DROP DATASET {name}")

    @checked
    def _():
        """an idle poll of 999 commits, with their manifests and a hint, takes three requests"""
        names = "v{}.metadata.json", "snap-{}.avro", "{}-m0.avro"
        files = {name.format(version): states[0] for name in names for version in range(1, 1000)}
        put("long/metadata", files | {"version-hint.text": "999"})
        name = load(server, f"{lake}.long")
        store.taken()
        equal((refreshed(name), len(store.taken())), (1, 3))

    @checked
    def _():
        """a file that keeps its size and time is told by its ETag, and on a disk by FULL"""
        put("same", {"a.csv": "n\n1\n"})
        name = load(server, f"{lake}.same")
        store.objects["same/a.csv"] = b"n\n2\n"
        equal(refreshed(name, "n"), 2)
        write(folder, {"same.parquet": ids(1)})
        name = load(server, catalog(server, type="files", uri=(path := f"{folder}/same.parquet")) + ".same")
        status = os.stat(path)
        with open(path, "r+b") as file:
            file.write(encoded(ids(1, 7)))
        os.utime(path, ns=(status.st_atime_ns, status.st_mtime_ns))
        equal(refreshed(name, "id", "FULL"), 7)

    @checked
    def _():
        """keys are taken as they are"""
        names = [
            "p=a/why?",
            "p=a/{a,b}\\c",
            "p=a/[x]*?",
            "p=a/b\x01 +",
            "p=Z\u00fcrich/part-0",
            "p=Zu\u0308rich/part-0",
        ]
        for suffix, content in {"csv": lambda size: "id\n" + "1\n" * size, "parquet": ids}.items():
            put(f"odd_{suffix}", {f"{name}.{suffix}": content(2**place) for place, name in enumerate(names)})
            found = rows(
                server, f"SELECT p, count(*) FROM {load(server, f'{lake}.odd_{suffix}')} GROUP BY 1 ORDER BY 2"
            )
            equal(found, [("a", 15), ("Z\u00fcrich", 16), ("Zu\u0308rich", 32)])

    @checked
    def _():
        """one file, or a table of a SQL catalog, needs no permission to list"""
        put("one", {"t.parquet": ids(3)})
        store.rule = lambda request: "list-type" in request.query and (403, {}, b"")
        for kind, uri, table in (
            ("files", "s3://lake/one/t.parquet", "t"),
            ("iceberg", f"{folder}/s3/catalog.db", "ns.t"),
        ):
            equal(count(server, load(server, f"{catalog(server, type=kind, uri=uri, **store.options)}.{table}")), 3)

    @checked
    def _():
        """a Delta table without commits and a directory bucket are refused with the reason"""
        store.rule = None
        put("ghost", {"_delta_log/": "", "part-0.parquet": ids(1)})
        refused(server, f"CREATE DATASET x FROM {lake}.ghost", "has no commits")
        options = option_list(type="files", uri="s3://fast--use1-az4--x-s3/t", **store.options)
        refused(server, f"CREATE CATALOG x WITH {options}", "directory bucket")

    @checked
    def _():
        """Delta follows its bucket's region"""
        put("far", DELTA)
        moved = 400, {"x-amz-bucket-region": "eu-west-1"}, b""
        store.rule = lambda request: "/eu-west-1/" not in request.authorization and moved
        equal([count(server, load(server, f"{lake}.far", **options)) for options in ({}, {"snapshot": 0})], [2, 2])

    @checked
    def _():
        """wasbs:// is read, and a SAS token does not go to another cloud's account"""
        store.rule, azure = None, cloud.AzureBlobs(f"{folder}/objects")
        written(uri := "wasbs://box@account.blob.core.windows.net/snow")
        login = {"endpoint": f"{azure.uri}/account", "account": "account", "account_key": azure.KEY}
        for place in uri, "az://box/snow":
            source = catalog(server, type="iceberg", uri=place, catalog="none", **login)
            equal(count(server, load(server, f"{source}.ns.t")), 3)
        options = option_list(type="files", uri="abfss://box@account.localhost/t", account="account", sas_token="s")
        refused(server, f"CREATE CATALOG x WITH {options}", "no endpoint for account.localhost")

    @checked
    def _():
        """a client secret without an id is sent in the body, and follows no redirect"""
        rest, other = cloud.RESTCatalog(tables, scope="session:role:r"), cloud.Service()
        login = {"type": "iceberg", "uri": rest.uri, "client_secret": "a&b", "oauth2_scope": "session:role:r"}
        catalog(server, **login)
        first = rest.requests[0]
        equal((urllib.parse.parse_qs(first.body.decode())["client_secret"], first.authorization), (["a&b"], ""))
        other.answer = lambda request: (307, {"Location": rest.uri + "/v1/oauth/tokens"}, b"")
        refused(server, f"CREATE CATALOG x WITH {option_list(**login, oauth2_server_uri=other.uri)}", "redirects")

    @checked
    def _():
        """a profile's role is assumed with its source_profile"""
        options = {"type": "files", "uri": "s3://lake", "endpoint": store.uri, "credential_chain": "true"}
        catalog(server, **options, profile="reader")
        equal(store.requests[-1].key, "role")
        refused(server, f"CREATE CATALOG x WITH {option_list(**options, profile='loop')}", "no AWS credentials")

    @checked
    def _():
        """a DuckLake's SQLite file is not locked while data files are read, and another version is refused"""
        writer, path, locks = duckdb.connect(), f"{folder}/duck.sqlite", []
        for extension in "ducklake", "sqlite_scanner":
            writer.execute(f"LOAD '{root}/.deps/duckdb/extensions/{extension}.duckdb_extension'")
        writer.execute(f"""ATTACH 'ducklake:sqlite:{path}' AS l (DATA_PATH '{folder}/duck/');
            CREATE TABLE l.t AS FROM range(100); DETACH l""")
        store.upload(f"{folder}/duck", "duck")

        def lock(request):
            try:
                sqlite3.connect(path, timeout=2).executescript("BEGIN EXCLUSIVE; COMMIT")
                locks.append(True)
            except sqlite3.OperationalError:
                locks.append(False)

        store.rule = lock
        name = load(
            server, catalog(server, type="ducklake", uri=path, data_path="s3://lake/duck/", **store.options) + ".t"
        )
        equal((count(server, name), set(locks)), (100, {True}))
        sqlite3.connect(path).executescript("UPDATE ducklake_metadata SET value = '0.3' WHERE key = 'version'")
        refused(server, f"REFRESH DATASET {name}", "version 0.3", "never migrates")


done()
