"""Object stores, REST catalogs and their credentials, in a network namespace that has loopback alone.

  clouds.py LEIBRIX FOLDER [FILES]      FILES: of the table whose polls are counted
"""
import os
import pathlib
import sys

import cloud
from check import checked, done, equal

if not cloud.WEED.exists():
    cloud.skip("SeaweedFS is not installed: scripts/setup --tests needs micromamba for it")
cloud.isolate()

from imports import Up, catalog, count, encoded, iceberg, ids, load, option_list, queried, refused, rows  # noqa: E402
from own_server import Server  # noqa: E402

from deltalake import write_deltalake  # noqa: E402
from pyiceberg.catalog.rest import RestCatalog  # noqa: E402

program, folder, many = (sys.argv[1:] + [30])[:3]
store, elsewhere = cloud.Recorder(), cloud.Recorder()
ADDRESS = {"endpoint": store.uri, "region": "us-east-1"}
VENDED = {"s3.access-key-id": "vended", "s3.secret-access-key": cloud.KEYS["vended"]}
# The server's identity. The store does not know the token, so a request that has it fails.
os.environ.update(AWS_ACCESS_KEY_ID="server", AWS_SECRET_ACCESS_KEY=cloud.KEYS["server"], AWS_SESSION_TOKEN="leaked",
                  AWS_REGION="us-east-1")


def keys(name="first"):
    return {"key": name, "secret": cloud.KEYS[name], **ADDRESS}


def put(key, content):
    s3.put_object(Bucket="lake", Key=key, Body=encoded(content))


def signers():
    """Who has signed requests to the store since the last call."""
    found = {request.key + request.headers.get("x-amz-security-token", "") for request in store.requests}
    store.requests.clear()
    return found


def size(connection, table, **options):
    signers()
    return count(connection, load(connection, f"{catalog(connection, **options)}.{table}"))


with cloud.Seaweed(f"{folder}/weed") as weed:
    (s3 := weed.client("s3")).create_bucket(Bucket="lake")
    tables = iceberg(f"{folder}/pointer", warehouse="s3://lake/wh", **weed.PROPERTIES)
    tables.create_table("ns.t", ids(0).schema).append(ids(7))
    tables.create_table("ns.own", ids(0).schema, location="s3://lake/mine/own").append(ids(2))
    write_deltalake(blobs := pathlib.Path(folder, "azure/box/changes"), ids(4))
    for file in filter(pathlib.Path.is_file, blobs.rglob("*")):
        put(f"mine/changes/{file.relative_to(blobs)}", file.read_bytes())
    put("mine/t/chart1.png", "an image, not a table")
    for key, content in {"t/a.parquet": ids(10), "t/000000_0": ids(5), "t/NOTES": "words", "c.csv": "a\n1\n"}.items():
        put("mine/" + key, content)
    rest = cloud.RESTCatalog(tables)
    PLACES = f"buckets = ['s3://lake/mine'], hosts = ['{store.address}', '{rest.address}']"
    MINE = {"type": "files", "uri": "s3://lake/mine", "catalog": "none"}

    tls, os.environ["CURL_CA_INFO"] = cloud.self_signed(folder)

    with Server(program, f"{folder}/first") as server:
        @checked
        def _():
            """a tenant has neither the server's keys nor its token, and a REST catalog keeps to its buckets"""
            tenant = server.tenant("acme", PLACES)
            refused(tenant, f"CREATE CATALOG x WITH {option_list(**MINE, **ADDRESS)}", "403")
            equal(signers(), {""})
            refused(tenant, f"CREATE CATALOG x WITH {option_list(**MINE, **ADDRESS, credential_chain='true')}", "42501")
            equal((size(tenant, "t", **MINE, **keys()), signers()), (15, {"first"}))
            name = catalog(tenant, type="iceberg", uri=rest.uri, warehouse="s3://lake/mine", **keys())
            refused(tenant, f"CREATE DATASET x FROM {name}.ns.t", "42501")
            equal(signers(), set())
            equal(count(tenant, load(tenant, f"{name}.ns.own")), 2)

        @checked
        def _():
            """neither a vended endpoint nor a file's address takes a tenant to a host that it may not use"""
            vending = cloud.RESTCatalog(tables, config=VENDED | {"s3.endpoint": elsewhere.uri})
            tenant = server.tenant("vended", PLACES.replace(rest.address, vending.address))
            name = catalog(tenant, type="iceberg", uri=vending.uri, warehouse="s3://lake/mine")
            refused(tenant, f"CREATE DATASET x FROM {name}.ns.own", "42501", elsewhere.address)
            vending.config["s3.endpoint"] = store.uri
            equal(count(tenant, load(tenant, f"{name}.ns.own")), 2)
            metadata = tables.load_table("ns.own").metadata.model_dump_json()
            forged = metadata.replace(".avro", f".avro?s3_endpoint={elsewhere.address}")
            put("mine/forged/ns/t/metadata/v1.metadata.json", forged)
            name = catalog(tenant, type="iceberg", uri="s3://lake/mine/forged", **keys())
            refused(tenant, f"CREATE DATASET x FROM {name}.ns.t", "42501")
            equal(elsewhere.requests, [])

        @checked
        def _():
            """a poll makes list requests alone"""
            for number in range(int(many)):
                put(f"many/t/{number:06}_0", ids(1, number))
            name = load(server, catalog(server, type="parquet", uri="s3://lake/many", **keys()) + ".t")
            signers()
            server.execute(f"REFRESH DATASET {name}")
            equal((count(server, name), {r.query.get("list-type") for r in store.requests}), (int(many), {"2"}))
            print(f"ok   {len(store.requests)} requests for a poll of {many} files")

        @checked
        def _():
            """keys are rotated under load, without a reload; wrong ones change nothing"""
            put("turn/t/a.parquet", ids(1))
            name = load(server, (source := catalog(server, type="parquet", uri="s3://lake/turn", **keys())) + ".t")
            before = rows(server, f"SHOW EPOCHS FROM {name}")
            with queried(server, f"SELECT count(*) FROM {name}", [1, 3]):
                refused(server, f"ALTER CATALOG {source} SET (secret = 'mistyped')", "403")
                server.execute(f"REFRESH DATASET {name}")
                server.execute(f"ALTER CATALOG {source} SET (key = 'second', secret = 'second-secret')")
                signers()
                server.execute(f"REFRESH DATASET {name}")
                equal(rows(server, f"SHOW EPOCHS FROM {name}"), before)
                put("turn/t/b.parquet", ids(2))
                server.execute(f"REFRESH DATASET {name}")
            equal(signers(), {"second"})
            assert "-secret" not in str(rows(server, "SELECT * FROM leibrix.queries") + rows(server, "SHOW CATALOGS"))

        @checked
        def _():
            """OAuth with a scope: one token serves until it is revoked"""
            unity = cloud.RESTCatalog(tables, scope="all-apis")
            source = catalog(server, type="iceberg", uri=unity.uri, warehouse="main", client_id="a", client_secret="b",
                             oauth2_scope="all-apis", **keys())
            name = load(server, source + ".ns.t")
            unity.requests.clear()
            for unity.token in "token", "token", "next", "next":
                server.execute(f"REFRESH DATASET {name}")
            equal((count(server, name), [request.method for request in unity.requests].count("POST")), (7, 1))

        @checked
        def _():
            """vended keys sign every request, the catalog's own fill in, and its endpoint always wins"""
            there, here = {"s3.endpoint": elsewhere.uri, "s3.region": "us-east-1"}, {"s3.endpoint": store.uri}
            for vends, options, signer in [
                ({"config": there}, keys(), "first"), ({"config": there | VENDED}, ADDRESS, "vended"),
                ({"config": here, "credentials": [{"prefix": "s3://lake/wh", "config": VENDED}]}, {}, "vended"),
                ({"config": VENDED}, keys() | {"access_delegation": "none"}, "first"),
            ]:
                found = size(server, "ns.t", type="iceberg", uri=cloud.RESTCatalog(tables, **vends).uri, **options)
                equal((found, signers(), elsewhere.requests), (7, {signer}, []))

        @checked
        def _():
            """vended keys are renewed before they expire, while a load runs"""
            expiry = {"s3.session-token-expires-at-ms": "1"}
            first = {"s3.access-key-id": "second", "s3.secret-access-key": cloud.KEYS["second"]}
            vending, renewed = cloud.RESTCatalog(tables, config=first | expiry), []
            table = tables.create_table("ns.slow", ids(0).schema, location="s3://lake/slow")
            for _ in range(3):
                table.append(ids(1))

            class Slow(cloud.Recorder):
                """Holds the first data file back until the catalog has been asked again."""

                def answer(self, request):
                    if request.path.endswith(".parquet") and not renewed:
                        vending.config, asked = VENDED | expiry, len(vending.requests)
                        cloud.until(lambda: len(vending.requests) >= asked + 2, seconds=20)
                        renewed.append(True)
                    return super().answer(request)

            slow = Slow()
            name = load(server, catalog(server, type="iceberg", uri=vending.uri, endpoint=slow.uri) + ".ns.slow")
            assert count(server, name) == 3 and renewed and slow.requests[-1].key == "vended"
            server.execute(f"DROP DATASET {name}")
            tables.drop_table("ns.slow")

        @checked
        def _():
            """Glue and S3 Tables get valid signatures"""
            arn = "arn:aws:s3tables:us-east-1:123456789012:bucket/b"
            services = ("glue", "123", "catalogs/123"), ("s3tables", arn, arn.replace("/", "%2F"))
            for service, warehouse, prefix in services:
                aws = cloud.RESTCatalog(tables, signing=(service, "us-east-1"), prefix=prefix)
                options = {"type": "iceberg", "uri": aws.uri, "warehouse": warehouse, "sigv4_service": service}
                equal(size(server, "ns.t", **options, **keys()), 7)
                assert not any("x-amz-security-token" in request.headers for request in aws.requests)

        @checked
        def _():
            """SeaweedFS's own REST catalog, with a warehouse that is no place"""
            weed.client("s3tables").create_table_bucket(name="warehouse")
            real = RestCatalog("weed", uri=(uri := f"http://127.0.0.1:{weed.REST}"), **weed.PROPERTIES)
            real.create_namespace("shop")
            real.create_table("shop.sales", ids(0).schema).append(ids(3))
            equal((size(server, "shop.sales", type="iceberg", uri=uri, **keys()), signers()), (3, {"first"}))

        @checked
        def _():
            """sinks and sources sign in as catalogs do, and use vended keys at the tenant's hosts alone"""
            direct = {"s3.endpoint": weed.PROPERTIES["s3.endpoint"]}
            polaris = cloud.RESTGateway(None, scope="PRINCIPAL_ROLE:ALL", config=VENDED | direct)
            glue = cloud.RESTGateway(None, signing=("glue", "us-east-1"))
            oauth = {"uri": polaris.uri, "table": "shop.oauth", "client_id": "a", "client_secret": "b"}
            signed = {"uri": glue.uri, "table": "shop.signed", "sigv4_service": "glue", **keys()}
            real = RestCatalog("weed", uri=f"http://127.0.0.1:{weed.REST}", **weed.PROPERTIES)
            server.execute("CREATE SOURCE fed (id int)")
            for name, options in ("oauth", oauth), ("signed", signed | {"endpoint": direct["s3.endpoint"]}):
                server.execute(f"CREATE SINK to_{name} FROM fed INTO ICEBERG {option_list(**options)}")
                server.execute(f"CREATE SOURCE {name} FROM ICEBERG {option_list(**options, wait_for_readers='1')}")
                server.execute(f"CREATE MATERIALIZED VIEW {name}_rows AS SELECT * FROM {name}")
            for number, polaris.token in enumerate(["token", "next"]):
                server.execute(f"INSERT INTO fed VALUES ({number})")
                server.execute("CHECKPOINT")
            for name in "oauth", "signed":
                equal(real.load_table(f"shop.{name}").scan().to_arrow().num_rows, 2)
                cloud.until(lambda: count(server, f"{name}_rows") == 2, seconds=30)
            server.execute("DROP SOURCE fed, oauth, signed CASCADE")
            refused(server, f"CREATE SOURCE x FROM ICEBERG {option_list(**oauth, oauth2_scope='x')}", "invalid_scope")
            refused(server, f"CREATE SOURCE x FROM ICEBERG {option_list(**oauth, sigv4_service='glue')}", "region")
            polaris.config["s3.endpoint"] = elsewhere.uri
            tenant = server.tenant("streaming", f"buckets = ['s3://warehouse'], hosts = ['{polaris.address}']")
            refused(tenant, f"CREATE SOURCE x FROM ICEBERG {option_list(**oauth)}", "42501", elsewhere.address)
            equal(elsewhere.requests, [])

        @checked
        def _():
            """Google Cloud Storage by HMAC keys"""
            for table, wanted in ("t", 15), ("c", 1), ("own", 2), ("changes", 4):
                found = size(server, table, type="files", uri="gs://lake/mine", catalog="none", **keys())
                equal((found, signers()), (wanted, {"first"}))

        @checked
        def _():
            """Azure by an account's key"""
            azure = cloud.AzureBlobs(f"{folder}/azure")
            blobs.with_name("t.parquet").write_bytes(encoded(ids(3)))
            options = {"type": "files", "uri": "az://box", "endpoint": f"{azure.uri}/account", "account": "account"}
            refused(server, f"CREATE CATALOG x WITH {option_list(**options, account_key='d3Jvbmc=')}")
            equal(size(server, "t", **options, account_key=azure.KEY), 3)
            equal(size(server, "changes", **options, account_key=azure.KEY), 4)
            options["endpoint"] = cloud.AzureBlobs(f"{folder}/azure", tls).uri + "/account"
            equal(size(server, "t", **options, account_key=azure.KEY), 3)

    del os.environ["AWS_SESSION_TOKEN"]
    os.environ.update(AWS_SHARED_CREDENTIALS_FILE=f"{folder}/credentials", AWS_CONFIG_FILE=f"{folder}/config")
    pathlib.Path(folder, "config").write_text("[profile team]\nregion=us-east-1\n")
    pathlib.Path(folder, "credentials").write_text(
        "[team]\naws_access_key_id=second\naws_secret_access_key=second-secret\n")
    secure = cloud.RESTCatalog(tables, tls=tls)
    os.environ["HTTPS_PROXY"] = f"https://{(proxy := cloud.Tunnel(secure, tls)).address}"
    with Server(program, f"{folder}/proxied") as server:
        @checked
        def _():
            """a REST catalog is reached through a proxy with an https:// address"""
            name = catalog(server, type="iceberg", uri=secure.uri, **keys())
            equal((len(rows(server, f"SHOW TABLES FROM {name}")), set(proxy.requests)), (2, {(secure.address, None)}))

    os.environ["HTTPS_PROXY"] = f"http://me:p%40ss@{(proxy := cloud.Tunnel(secure)).address}"
    arguments = "--with", f"endpoint={store.uri}", "--with", "catalog=none", "--refresh", "1h"
    with Up(program, f"{folder}/up", "s3://lake/wh", *arguments) as server:
        @checked
        def _():
            """leibrix up on an Iceberg warehouse in S3, with the keys of its environment"""
            cloud.until(lambda: "1 of 1 datasets" in server.output())
            equal(rows(server, "SELECT * FROM ns.t ORDER BY 1"), [(i,) for i in range(7)])

        @checked
        def _():
            """a REST catalog is reached through the proxy, and its tables are listed page by page"""
            name = catalog(server, type="iceberg", uri=secure.uri, **keys())
            equal(len(rows(server, f"SHOW TABLES FROM {name}")), 2)
            equal(count(server, load(server, f"{name}.ns.t")), 7)
            equal(set(proxy.requests), {(secure.address, "Basic bWU6cEBzcw==")})

        @checked
        def _():
            """the credential chain, for a tenant that is granted it and while it is"""
            options = {**MINE, **ADDRESS, "credential_chain": "true"}
            tenant = server.tenant("acme", PLACES + ", credentials = ['aws']")
            signers()
            name = load(tenant, catalog(tenant, **options) + ".changes")
            equal((count(tenant, name), signers()), (4, {"server"}))
            refused(tenant, f"CREATE CATALOG x WITH {option_list(**MINE, **ADDRESS)}", "403")
            for change in {"uri": "s3://lake/wh"}, {"profile": "team"}:
                refused(tenant, f"CREATE CATALOG x WITH {option_list(**options | change)}", "42501")
            server.execute("ALTER TENANT acme SET (credentials = NULL)")
            refused(tenant, f"REFRESH DATASET {name}", "42501")
            equal((size(server, "c", **options, profile="team"), signers()), (1, {"second"}))

done()
