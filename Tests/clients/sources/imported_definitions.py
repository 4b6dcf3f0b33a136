"""IMPORT DATASETS with keep_definitions, and security_invoker, against a real PostgreSQL."""
import sys

from check import checked, done, equal
from imports import refused, rows
from lakes import psycopg
from own_server import Server
from source_servers import eventually, postgres

SCHEMA = """
    CREATE TYPE size AS ENUM ('small', 'large'); CREATE DOMAIN percent AS int;
    CREATE TABLE items (id int, s size, ip inet, at timestamptz); CREATE TABLE hidden AS SELECT 1 AS id;
    INSERT INTO items VALUES (1, 'small', '9.0.0.1', now()), (2, 'large', '10.0.0.1', now());
    CREATE TABLE parts (id int) PARTITION BY HASH (id);
    CREATE TABLE part PARTITION OF parts FOR VALUES WITH (MODULUS 1, REMAINDER 0);
    CREATE FUNCTION twice(n percent) RETURNS int IMMUTABLE RETURN n * 2;
    CREATE VIEW large WITH (security_barrier) AS SELECT twice(id) AS n FROM items WHERE s > 'small';
    CREATE FUNCTION above(low int) RETURNS SETOF int STABLE LANGUAGE sql AS 'SELECT n FROM large WHERE n > low';
    CREATE FUNCTION closed() RETURNS int IMMUTABLE RETURN 1; REVOKE EXECUTE ON FUNCTION closed FROM PUBLIC;
    CREATE FUNCTION last_day(date) RETURNS date IMMUTABLE RETURN $1;
    CREATE FUNCTION taken(int) RETURNS int IMMUTABLE RETURN 1;
    CREATE FUNCTION writes() RETURNS int STABLE LANGUAGE plpgsql AS 'BEGIN CREATE TABLE made (n int); RETURN 1; END';
    CREATE FUNCTION unmarked(int) RETURNS int SECURITY DEFINER RETURN $1 + 1;
    CREATE FUNCTION caller() RETURNS int STABLE LANGUAGE plpgsql AS 'BEGIN RETURN unmarked(1); END';
    CREATE FUNCTION day() RETURNS date SECURITY DEFINER LANGUAGE sql AS 'SELECT now()::date';
    CREATE MATERIALIZED VIEW stored AS SELECT count(*) FROM items; INSERT INTO items (id) VALUES (3);
    CREATE VIEW copied AS SELECT unmarked(id) AS n FROM items; CREATE VIEW over_copy AS SELECT sum(n) FROM copied;
    CREATE VIEW highest AS SELECT host(max(ip)) FROM items;
    CREATE TABLE words AS SELECT w COLLATE "en-x-icu", n FROM unnest('{a,B}'::text[]) w, generate_series(1, 2) n;
    CREATE VIEW by_word AS SELECT w, array_agg(n) FROM (TABLE words ORDER BY w, n) s GROUP BY w;
    CREATE VIEW by_number AS SELECT n, array_agg(w) FROM (TABLE words ORDER BY n, w) s GROUP BY n;
    CREATE VIEW secret AS TABLE hidden; CREATE VIEW over_secret AS TABLE secret;
    CREATE VIEW by_clock AS SELECT day(); CREATE VIEW over_clock AS TABLE by_clock;
    CREATE VIEW by_zone AS SELECT unmarked(id), at::date FROM items;
    CREATE VIEW by_user AS SELECT unmarked(1), current_user;
    CREATE VIEW by_setting AS SELECT unmarked(1), current_setting('search_path')"""
IMPORT = "IMPORT DATASETS FROM shop EXCEPT (hidden) WITH (keep_definitions = true, refresh = '1s')"


def answer(connection, sql):
    try:
        cursor = connection.execute(sql)
        return cursor.description and cursor.fetchall()
    except psycopg.Error as error:
        return error.sqlstate


def same(*statements):
    for sql in statements:
        equal((sql, answer(server, sql)), (sql, answer(source, sql)))


with postgres() as (source, options):
    source.execute(SCHEMA)
    with (server := Server(*sys.argv[1:3])):
        server.execute(f"CREATE CATALOG shop WITH ({options})")
        server.execute("CREATE SCHEMA own; CREATE FUNCTION own.taken(bigint) RETURNS int RETURN 2")
        server.execute("CREATE USER ana PASSWORD 'p'")
        ana = server.connect("ana")
        report = rows(server, IMPORT)

        @checked
        def views():
            """views become views, or private datasets if their rows are the same for all, and the rest is reported"""
            skipped = "secret over_secret by_clock over_clock by_zone by_user by_setting part"
            equal({row[1] for row in report if row[2] != "CREATED" and row[5]},
                  {*skipped.split(), "taken()", "unmarked()", "caller()", "day()"})
            equal(sorted(name for (name,) in rows(server, "SELECT dataset FROM leibrix.datasets")),
                  ["by_number", "copied", "items", "parts", "stored", "words"])
            same("SELECT * FROM by_word WHERE w = 'a'", "TABLE by_number ORDER BY 1")
            same("TABLE large", "TABLE stored", "TABLE over_copy", "TABLE highest", "SELECT * FROM above(1)")
            same("SELECT reloptions FROM pg_class WHERE relname = 'large'")
            for name in "large", "copied":
                refused(ana, f"TABLE {name}", "42501")
            equal({row[2] for row in rows(server, IMPORT)}, {"EXISTS", "SKIPPED"})

        @checked
        def functions():
            """functions take over no call, change nothing, and only administrators change them"""
            equal(rows(server, """SELECT last_day(date '2026-01-05')::text, public.last_day(date '2026-01-05')::text,
                own.taken(1)"""), [("2026-01-31", "2026-01-05", 2)])
            same("SELECT writes()", "TABLE made")
            equal(rows(ana, "SELECT twice(2)"), [(4,)])
            for sql in ("SELECT closed()", "SELECT * FROM above(1)", "DROP FUNCTION twice",
                        "CREATE FUNCTION last_day(text) RETURNS int RETURN 0"):
                refused(ana, sql, "42501")

        @checked
        def invoker_over_datasets():
            """security_invoker asks for the reader's grants on a dataset"""
            server.execute("CREATE VIEW asked WITH (security_invoker) AS TABLE copied; GRANT SELECT ON asked TO ana")
            refused(ana, "SELECT count(*) FROM asked", "42501", "copied")
            server.execute("GRANT SELECT ON copied TO ana")
            equal(rows(ana, "SELECT count(*) FROM asked"), [(3,)])

    with server:

        @checked
        def migrations():
            """after a restart, definitions follow their source or fail with the reason"""
            source.execute("CREATE OR REPLACE FUNCTION twice(n percent) RETURNS int IMMUTABLE RETURN n * 20")
            source.execute("DROP VIEW over_copy; DROP FUNCTION closed")
            eventually(lambda: same("TABLE large", "TABLE over_copy", "SELECT closed()"), AssertionError)
            source.execute("INSERT INTO items (id) VALUES (4); SELECT pg_stat_force_next_flush()")
            eventually(lambda: same("TABLE copied ORDER BY 1"), AssertionError)
            source.execute("ALTER FUNCTION twice SECURITY DEFINER")
            eventually(lambda: refused(server, "SELECT twice(1)", "42883"), AssertionError)
            refused(server, "TABLE large", "does not follow its source")
            server.execute("CREATE FUNCTION twice(n int) RETURNS int IMMUTABLE RETURN n * 20")
            eventually(lambda: same("TABLE large"), AssertionError)

        @checked
        def invoker_over_tables():
            """security_invoker has PostgreSQL's privileges and policies, also above and below other views"""
            same("CREATE USER bo", """CREATE TABLE docs (who text); INSERT INTO docs VALUES ('bo'), ('cy');
                ALTER TABLE docs ENABLE ROW LEVEL SECURITY; CREATE POLICY own ON docs USING (who = current_user);
                CREATE VIEW low WITH (security_invoker = on) AS TABLE docs; CREATE VIEW high AS TABLE low;
                CREATE VIEW whole AS TABLE docs; CREATE VIEW top WITH (security_invoker = 'true') AS TABLE whole""")
            reads = [f"SELECT count(*) FROM {name}" for name in ("low", "high", "top")]
            for change in ("GRANT SELECT ON low, high, top TO bo", "GRANT SELECT ON docs, whole TO bo",
                           "ALTER VIEW low RESET (security_invoker)", "ALTER VIEW whole SET (security_invoker = true)",
                           "REVOKE SELECT ON docs FROM bo", "CREATE OR REPLACE VIEW whole AS TABLE docs"):
                same(change, "SET ROLE bo", *reads, *reads, "RESET ROLE", *reads)
            equal(rows(server, "SELECT reloptions FROM pg_class WHERE relname = 'top'"), [(["security_invoker=true"],)])

done()
