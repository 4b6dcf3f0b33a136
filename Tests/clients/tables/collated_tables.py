"""A database's locale, and the collations of columns and expressions, order text as PostgreSQL's do."""
import sys

from check import checked, done, equal
from imports import refused, rows
from lakes import psycopg
from own_server import Server
from source_servers import postgres

PROGRAM, FOLDER = sys.argv[1:3]
LOCALES = {"glibc": "LOCALE 'en_US.UTF-8'", "icu": "LOCALE_PROVIDER icu ICU_LOCALE 'sv' LOCALE 'C.UTF-8'", "bytes": ""}
SCHEMA = [
    """CREATE TABLE firms (id int PRIMARY KEY, name text, code text COLLATE "C", title varchar(20) COLLATE "de-x-icu",
        tags text[] COLLATE "en-x-icu")""",
    "CREATE INDEX ON firms (name)", "CREATE INDEX ON firms (title)",
    """INSERT INTO firms SELECT n, w, w, w, ARRAY[w] FROM
        unnest('{de la,Dean,Évora,eve,Zürich,_x,a-b,ab,A B,ångström,10,9,Öl,zoo,b}'::text[]) WITH ORDINALITY t(w, n)""",
    "CREATE VIEW last AS SELECT max(title) AS title, max(name COLLATE \"sv-x-icu\") AS name FROM firms",
    """CREATE FUNCTION is_early(w text) RETURNS boolean LANGUAGE plpgsql
        AS 'BEGIN IF w < ''B'' THEN RETURN true; END IF; RETURN false; END'""",
]
QUERIES = [sql.format(key) for key in ("name", "code", "title", 'title COLLATE "C"', "title || name") for sql in (
    "SELECT id FROM firms ORDER BY {} LIMIT 9", "SELECT min({0}), max({0}) FROM firms",
    "SELECT id FROM firms WHERE {} BETWEEN 'b' AND 'F' ORDER BY id", "SELECT {} < 'F' FROM firms WHERE id = 4",
)] + [
    "SELECT id FROM firms ORDER BY tags", "TABLE last", "SELECT 'a' < 'B', greatest('a', 'B'), is_early('a')",
    "SELECT w FROM unnest(ARRAY['a', 'B', 'ö', 'z']) w ORDER BY w COLLATE \"de-x-icu\"",
    "SELECT id FROM firms WHERE name ~<~ 'b' OR title ~>=~ 'z' ORDER BY id",
    "SELECT w FROM (VALUES ('a'), ('B')) t(w) ORDER BY 1",
    """SELECT w FROM (VALUES ('a' COLLATE "de-x-icu"), ('B')) t(w) ORDER BY 1""",
    "SELECT id FROM firms WHERE 'F' > ANY (tags) ORDER BY id", """SELECT max(title COLLATE "default") FROM firms""",
]


def connect(port, database):
    return psycopg.connect(f"host=127.0.0.1 port={port} user=admin dbname={database}", autocommit=True)


def same(here, there, *queries):
    pairs = [(sql, rows(here, sql), rows(there, sql)) for sql in queries]
    equal([pair for pair in pairs if pair[1] != pair[2]], [])


with postgres() as (cluster, _):
    with Server(PROGRAM, FOLDER) as server:
        for name, locale in LOCALES.items():
            for side in server, cluster:
                side.execute(f"CREATE DATABASE {name} TEMPLATE template0 {locale}")
            here, there = sides = connect(server.port, name), connect(cluster.info.port, name)

            def both(*statements):
                for sql in statements:
                    for side in sides:
                        side.execute(sql)

            @checked
            def answers():
                """a clause beats a column's collation, which beats the database's"""
                both(*SCHEMA)
                same(here, there, *QUERIES)

            @checked
            def definitions():
                """a column's collation follows its table, its name and its transaction"""
                both("BEGIN", 'ALTER TABLE firms ADD label text COLLATE "sv-x-icu"', "UPDATE firms SET label = name",
                     "ALTER TABLE firms RENAME label TO sign", "ALTER TABLE firms RENAME TO shops")
                same(here, there, "SELECT id FROM shops ORDER BY sign")
                both("SAVEPOINT s", 'ALTER TABLE shops ALTER sign TYPE text COLLATE "C"')
                same(here, there, "SELECT id FROM shops ORDER BY sign")
                both("ROLLBACK TO s")
                same(here, there, "SELECT id FROM shops ORDER BY sign")
                both("ROLLBACK", "BEGIN", "DELETE FROM firms WHERE title > 'F'")
                same(here, there, "SELECT id FROM firms ORDER BY title")
                both("ROLLBACK")

        here = connect(server.port, "glibc")

        @checked
        def checks():
            """a check follows the database's collation, and what could not follow a collation is refused"""
            here.execute("CREATE TABLE early (id int PRIMARY KEY, w text CHECK (w < 'C'))")
            here.execute("INSERT INTO early VALUES (%s, %s)", [1, "b"])
            refused(here, "INSERT INTO early VALUES (2, 'Dean')", "23514")
            here.execute("INSERT INTO early SELECT 3, code FROM firms WHERE code = 'b'")
            server.execute("CREATE TABLE early (w text CHECK (w < 'C'))")
            refused(server, """INSERT INTO early SELECT 'b' COLLATE "de-x-icu" """, "23514")
            for columns, words in {
                """(w text COLLATE "C" CHECK (w < 'C'))""": "only by the database's collation",
                "(w text) PARTITION BY RANGE (w)": "LIST or HASH",
                '(w text COLLATE "xx_XX.utf8")': "locales-all",
                "(w text COLLATE unheard)": "does not exist",
                '(n int COLLATE "de-x-icu")': "42804",
            }.items():
                refused(here, f"CREATE TABLE bad {columns}", words)
                refused(here, "TABLE bad", "42P01")
            refused(here, "CREATE POLICY own ON firms USING (title < 'F')", "only by the database's collation")
            refused(here, "CREATE FUNCTION lbx_collations() RETURNS text RETURN 'C'", "another name")
            refused(server, "CREATE DATABASE bad LOCALE 'xx_XX.UTF-8'", "locales-all")
            refused(server, "CREATE DATABASE bad TEMPLATE icu LOCALE 'en_US.UTF-8'", "its template")
            released = """SELECT max(w), max(w COLLATE "en_US") FROM unnest('{a,B}'::text[]) w"""
            equal(rows(server, released), [("a", "B")])

    with Server(PROGRAM, FOLDER) as server:

        @checked
        def restart():
            """collations outlast a restart, and a copy has its template's"""
            server.execute("CREATE DATABASE copied TEMPLATE icu")
            for ours, theirs in ("glibc", "glibc"), ("copied", "icu"), ("bytes", "bytes"):
                same(connect(server.port, ours), connect(cluster.info.port, theirs), *QUERIES)

done()
