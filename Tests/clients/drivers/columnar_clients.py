"""Structs, maps and whole datasets through ADBC, DuckDB and postgres_fdw. usage: columnar_clients.py LEIBRIX FOLDER"""

import asyncio
import json
import re
import sys

import asyncpg
import pyarrow as pa
from adbc_driver_postgresql import dbapi
from check import checked, done, equal
from lakes import duckdb, root
from own_server import Server
from source_servers import postgres

program, folder = sys.argv[1:3]
FILES = {
    "hits": """SELECT 1 AS id, {os: 'android', build: 7} AS device, [{sku: 'a', qty: 2}] AS items,
            {name: 'n', place: {city: 'c', geo: {zone: {"Id": 3}}}, tags: [{k: 'v'}]} AS owner,
            MAP {'app': 'a"1'} AS labels,
            MAP {1: {"at": TIMESTAMP '2026-01-01', fine: [true, NULL], ratio: 1e20}, 2: NULL} AS checks
        UNION ALL SELECT 2, NULL, NULL, NULL, NULL, MAP {}""",
    "pings": "SELECT i AS id, hash(i) / 3 AS a, hash(-i) / 3 AS b FROM range(800000) r(i)",
}
STRUCTS = "SELECT device, items, owner FROM hits ORDER BY id"

with Server(program, folder) as server:
    uri = f"postgresql://admin@127.0.0.1:{server.port}/leibrix"
    server.execute(f"CREATE CATALOG lake WITH (type = 'parquet', uri = 'file://{folder}', dialect = 'postgres')")
    for name, query in FILES.items():
        duckdb.sql(f"CREATE VIEW {name} AS {query}; COPY {name} TO '{folder}/{name}.parquet'")
        server.execute(f"CREATE DATASET {name} FROM lake.{name}")
        server.execute(f"REFRESH DATASET {name}")
    structs = duckdb.sql(STRUCTS).fetchall()

    @checked
    def records():
        """results have anonymous records, unless the session asks for the catalog's composite types"""
        session = server.connect()
        sql = "SELECT device, items, ROW(id, id) FROM hits WHERE id = 1"
        equal(session.execute(sql).fetchone()[:2], (("android", "7"), [("a", "2")]))
        equal(session.execute(sql, binary=True).fetchone()[:2], (("android", 7), [("a", 2)]))
        listed = "SELECT atttypid FROM pg_attribute WHERE attrelid = 'hits'::regclass AND attnum IN (2, 3)"
        composites = [oid for (oid,) in session.execute(listed + " ORDER BY attnum")]
        listed = """SELECT t.oid FROM information_schema.columns JOIN pg_type t ON typname = udt_name
            WHERE column_name = 'items' AND data_type = 'ARRAY'"""
        equal(session.execute(listed).fetchone(), (composites[1],))
        session.prepare_threshold = 0
        for setting, types in ("record", [2249, 2287]), ("composite", composites), ("record", [2249, 2287]):
            session.execute(f"SET struct_types = {setting}", prepare=False)
            equal([column.type_code for column in session.execute(sql).description], [*types, 2249])

    @checked
    def adbc_structs():
        """ADBC reads nested structs with their names"""
        with dbapi.connect(uri + "?options=-c%20struct_types%3Dcomposite") as client, client.cursor() as cursor:
            cursor.execute(STRUCTS)
            equal(cursor.fetchall(), structs)

    @checked
    def asyncpg_binary():
        """asyncpg, which checks the type of each field, reads them too, and sends a tid and a point"""

        async def run():
            client = await asyncpg.connect(uri, server_settings={"struct_types": "composite"})
            _, items, owner = await client.fetchrow(STRUCTS)
            equal((items[0]["qty"], owner["place"]["geo"]["zone"]["Id"], owner["tags"][0]["k"]), (2, 3, "v"))
            place = await client.fetchval("SELECT ctid FROM pings WHERE id = 100000")
            equal(await client.fetchval("SELECT id FROM pings WHERE ctid = $1", place), 100000)
            equal(await client.fetchval("SELECT ($1::point)[1]", (1, -2.5)), -2.5)
            await client.close()

        asyncio.run(run())

    @checked
    def adbc_appends():
        """ADBC appends, also to a table that its transaction has made, and to a temporary one"""
        rows = pa.table({"n": [1, 2]})
        with dbapi.connect(uri) as client, client.cursor() as cursor:
            for name, is_temporary in ("My rows", False), ("scratch", True):
                for mode in "create_append", "append":
                    cursor.adbc_ingest(name, rows, mode, temporary=is_temporary)
                client.commit()
                cursor.adbc_ingest(name, rows, "append", temporary=is_temporary)
                cursor.execute(f'SELECT count(*) FROM "{name}"')
                equal(cursor.fetchall(), [(6,)])
        for spelling in ' "public" . "hits" ', "PUBLIC .hits":
            equal(server.execute("SELECT %s::regclass::text", [spelling]).fetchone(), ("hits",))

    @checked
    def duckdb_client():
        """DuckDB reads every row once, and structs with their names"""
        client = duckdb.connect()
        client.sql(f"LOAD '{root}/.deps/duckdb/extensions/postgres_scanner.duckdb_extension'")
        client.sql(f"ATTACH '{uri}' AS served (TYPE postgres); USE served")
        equal(client.sql("SELECT count(*), sum(id) FROM pings").fetchone(), (800000, 319999600000))
        equal(client.sql(STRUCTS).fetchall(), structs)
        counted = "SELECT count(*) FROM pings WHERE ctid BETWEEN '({},0)'::tid AND '({},0)'::tid".format
        equal(sum(server.execute(counted(*ends)).fetchone()[0] for ends in [(0, 9), (9, 4294967295)]), 800000)

    @checked
    def maps():
        """a map's text is the JSON that clients get, and its cardinality counts its keys"""
        for column, sizes in ("labels", [1, None]), ("checks", [2, 0]):
            sql = f"SELECT {column}, {column}::text, to_jsonb({column}), cardinality({column}) FROM hits ORDER BY id"
            cursor = server.execute(sql)
            equal(cursor.pgresult.get_value(0, 1), cursor.pgresult.get_value(0, 0))
            for (sent, text, document, size), right in zip(cursor.fetchall(), sizes, strict=True):
                equal((text and json.loads(text), document, size), (sent, sent, right))
        casts = "SELECT labels::jsonb, labels || '', device::jsonb FROM hits ORDER BY id"
        first = {"app": 'a"1'}, r'{"app": "a\"1"}', {"os": "android", "build": 7}
        equal(server.execute(casts).fetchall(), [first, (None, None, None)])

    @checked
    def foreign_tables():
        """postgres_fdw imports the schema, once the manual's query has given it the types"""
        with open(f"{root}/docs/clients/postgresql.md") as manual:
            definitions = re.search(r"SELECT format\('CREATE TYPE.*?ORDER BY t.oid", manual.read(), re.S)[0]
        with postgres() as (client, _):
            for (definition,) in server.execute(definitions):
                client.execute(definition)
            client.execute(f"""CREATE EXTENSION postgres_fdw;
                CREATE SERVER leibrix FOREIGN DATA WRAPPER postgres_fdw
                    OPTIONS (host '127.0.0.1', port '{server.port}', dbname 'leibrix');
                CREATE USER MAPPING FOR CURRENT_USER SERVER leibrix OPTIONS (user 'admin');
                IMPORT FOREIGN SCHEMA public FROM SERVER leibrix INTO public""")
            sql = "SELECT (device).os, items[1].qty, (owner).place.city FROM hits WHERE labels ->> 'app' = 'a\"1'"
            equal(client.execute(sql).fetchall(), [("android", 2, "c")])


done()
