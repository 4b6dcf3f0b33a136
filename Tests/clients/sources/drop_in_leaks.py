"""`up --drop-in` shows no row that its source would not: under collations, beside namesakes, or by users' tables."""
import os
import subprocess
import sys
from unittest.mock import patch

from check import checked, done, equal
from imports import Up, count, refused, rows
from lakes import psycopg
from own_server import Server
from source_servers import eventually, locale_folder, postgres

PROGRAM, FOLDER = sys.argv[1:3]
CLOSED = {
    "by_pattern": "town COLLATE \"en-x-icu\" ILIKE 'é%'",
    "by_argument": "is_late(town)",
    "by_body": "id = last_town()",
    "by_parameter": "is_behind(town)",
    "by_element": "is_far(town)",
    "by_missing": "town COLLATE rare >= 'N'",
}
OPEN = {
    "by_order": "town >= 'N'",
    "by_case": "label <> 'secret'",
    "by_maximum": "town = (SELECT max(town) FROM towns)",
    "by_clause": "town COLLATE \"sv-x-icu\" < 'Ä'",
    "by_any": "label <> ANY (ARRAY['secret' || left(town, 0)])",
    "by_default": "label COLLATE \"default\" = 'secret'",
    "by_equality": "town = 'Turku'",
    "by_bytes": "town COLLATE \"C\" >= 'N'",
    "by_ascii": "lower(town COLLATE \"C\") = 'Évora'",
    "by_clock": "id = current_town()",
}
SCHEMA = """
    ALTER DEFAULT PRIVILEGES GRANT SELECT ON TABLES TO bi, desk; GRANT CREATE ON SCHEMA public TO builder;
    CREATE COLLATION caseless (provider = icu, locale = 'und-u-ks-level2', deterministic = false);
    CREATE TABLE towns (id int PRIMARY KEY, town text, label text COLLATE caseless, until date);
    INSERT INTO towns VALUES (1, 'Bergen', 'open', '2000-01-01'), (2, 'Évora', 'Secret', '2999-01-01'),
        (3, 'Turku', 'open', '2000-01-01');
    CREATE FUNCTION is_late(text) RETURNS boolean IMMUTABLE LANGUAGE sql AS $$SELECT $1 >= 'N'$$;
    CREATE FUNCTION is_behind(until text) RETURNS boolean IMMUTABLE LANGUAGE plpgsql
        AS $$BEGIN RETURN until >= 'N'; END$$;
    CREATE FUNCTION is_far(text) RETURNS boolean LANGUAGE sql AS $$SELECT jsonb_build_array($1) ->> 0 >= 'N'$$;
    CREATE COLLATION rare (locale = 'xx_XX.UTF-8');
    CREATE FUNCTION last_town() RETURNS int STABLE LANGUAGE sql AS 'SELECT id FROM towns ORDER BY town DESC LIMIT 1';
    CREATE FUNCTION current_town() RETURNS int STABLE LANGUAGE sql
        AS 'SELECT t.id FROM towns t WHERE t.until > now() ORDER BY id LIMIT 1';
    CREATE TABLE "Orders" AS SELECT 1 AS id; CREATE TABLE orders AS SELECT 2 AS id;
    CREATE TABLE "Parcels" AS SELECT 3 AS id"""

with locale_folder("xx_XX.UTF-8", "en_US.utf8") as rare, postgres(variables={"LOCPATH": rare}) as (cluster, _):
    cluster.execute("CREATE USER bi BYPASSRLS; CREATE USER desk; CREATE USER builder")
    cluster.execute("CREATE DATABASE shop TEMPLATE template0 LOCALE 'en_US.UTF-8'")
    against = f"postgresql://bi:p@127.0.0.1:{cluster.info.port}/shop"
    source = psycopg.connect(against, user="admin", autocommit=True)
    source.execute(SCHEMA)
    for table, condition in (CLOSED | OPEN).items():
        source.execute(f"""CREATE TABLE {table} AS TABLE towns; ALTER TABLE {table} ENABLE ROW LEVEL SECURITY;
            CREATE POLICY own ON {table} TO desk USING ({condition})""")

    with Up(PROGRAM, FOLDER, against, "--drop-in", "--refresh", "1s") as server:
        eventually(lambda: server.output().index("Try your own queries"), ValueError)
        subprocess.run(["psql", "-Xq", "-v", "ON_ERROR_STOP=1", "-f", f"{FOLDER}/data/access.sql",
                        f"postgresql://admin@127.0.0.1:{server.port}/shop"], check=True)
        server.execute("ALTER USER desk PASSWORD 'p'; ALTER USER builder PASSWORD 'p'")
        bi, desk, builder = (psycopg.connect(against, user=user, port=server.port, autocommit=True)
                             for user in ("bi", "desk", "builder"))

        @checked
        def collations():
            """a policy gives the source's rows under its collation, or grants nothing and says why"""
            for table in CLOSED:
                refused(desk, f"TABLE {table}", "42501")
                equal(count(bi, table), 3)
            for reason in "changes or ignores letter case by the collation en", "calls is_late":
                assert f"its policy own {reason}" in server.output(), server.output()
            with psycopg.connect(against, user="desk") as there:
                for table in OPEN:
                    sql = f"SELECT id FROM {table} ORDER BY id"
                    equal((table, rows(desk, sql)), (table, rows(there, sql)))

        @checked
        def own_policy():
            """a policy on the server's own table filters alike, whatever else the statement reads"""
            server.execute("""CREATE TABLE memos AS SELECT '{"w": "a"}'::jsonb AS doc; GRANT SELECT ON memos TO desk;
                ALTER TABLE memos ENABLE ROW LEVEL SECURITY;
                CREATE POLICY own ON memos FOR SELECT USING (doc ->> 'w' < 'B')""")
            equal([count(desk, "memos"), count(desk, "memos, towns")], [1, 3])

        @checked
        def creation():
            """only those create objects who may at the source"""
            for user in bi, desk:
                for sql in "TABLE refunds (amount int)", "FUNCTION net() RETURNS int RETURN 1", "SCHEMA later":
                    refused(user, f"CREATE {sql}", "42501")
            desk.execute("CREATE TEMP TABLE notes (id int)")
            builder.execute("CREATE TABLE drafts AS SELECT 1 AS id")
            equal(count(builder, "drafts"), 1)

        @checked
        def namesakes():
            """a table never answers for one whose name differs only in case"""
            equal([rows(bi, f"TABLE {name}") for name in ("orders", '"Parcels"')], [[(2,)], [(3,)]])
            refused(bi, 'TABLE "Orders"', "42P01")
            source.execute("CREATE TABLE parcels AS SELECT 4 AS id")
            for user in bi, desk:
                eventually(lambda user=user: refused(user, "TABLE parcels", "42501"), AssertionError)

    with (locale_folder("en_US.UTF-8", "C.utf8") as other, patch.dict(os.environ, LOCPATH=other),
          Server(PROGRAM, FOLDER) as server):

        @checked
        def other_library():
            """after a start with a locale that orders otherwise, the policies and sorts that depend on it fail"""
            desk = server.connect("desk")
            refused(server.connect(), "SELECT * FROM by_order t ORDER BY t", "0A000", "cannot reproduce")
            for table in "by_order", "by_maximum":
                refused(desk, f"TABLE {table}", "42501", "collation")
            equal([count(desk, table) for table in ("by_equality", "by_case")], [1, 2])

done()
