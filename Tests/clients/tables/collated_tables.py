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
    """CREATE FUNCTION early_codes() RETURNS int LANGUAGE plpgsql AS $$
        DECLARE r record; c firms.code%TYPE; w text COLLATE "de-x-icu"; n int := 0;
        BEGIN FOR r IN SELECT code FROM firms LOOP
            c := r.code; w := r.code; n := n + (r.code < 'a')::int + 20 * (c < 'a')::int + 400 * (w < 'b')::int;
        END LOOP; RETURN n; END $$""",
    """CREATE FUNCTION early_titles() RETURNS int LANGUAGE plpgsql AS $$
        DECLARE r record; n int := 0; c CURSOR FOR SELECT title || '' AS title FROM firms WHERE id = 3;
        BEGIN FOR r IN SELECT title || '' AS title, code || '' AS code FROM firms LOOP
            n := n + (r.title < 'b')::int + 20 * (r.code < 'a')::int;
        END LOOP;
        OPEN c; FETCH c INTO r; CLOSE c; n := n + 400 * (r.title < 'f')::int;
        SELECT code || '' AS code INTO r FROM firms WHERE id = 2; RETURN n + 800 * (r.code < 'a')::int; END $$""",
    "CREATE TABLE copied AS SELECT id, name, code, title || '' AS title, name COLLATE \"C\" AS plain FROM firms",
    "CREATE EXTENSION IF NOT EXISTS citext", "CREATE TABLE labels (label name)",
    "INSERT INTO labels SELECT name FROM firms",
    """CREATE TABLE shelves (id int PRIMARY KEY, title text COLLATE "en_US.utf8", code text COLLATE "C", name text,
        small text GENERATED ALWAYS AS (lower(code)) STORED, is_early boolean)""",
    "CREATE INDEX ON shelves (lower(code))", "CREATE INDEX ON shelves (lower(name))",
    """CREATE FUNCTION mark() RETURNS trigger LANGUAGE plpgsql
        AS 'BEGIN NEW.is_early := NEW.title < ''B''; RETURN NEW; END'""",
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
    "SELECT is_early(name), is_early(code), is_early(title) FROM firms ORDER BY id", "SELECT early_codes()",
    "SELECT min(name), min(code), min(title), min(plain) FROM copied", "SELECT label::text FROM labels ORDER BY label",
    "SELECT id FROM firms ORDER BY name USING ~<~", "SELECT id FROM firms ORDER BY title USING ~>~ NULLS LAST",
    'SELECT id FROM firms ORDER BY code COLLATE "en_US"',
    "SELECT count(*) FILTER (WHERE label < name), count(*) FILTER (WHERE name >= label) FROM labels, firms",
    "SELECT early_titles()", "SELECT id FROM firms WHERE name < 'a'::name ORDER BY id",
    "SELECT id FROM firms ORDER BY (name::citext, id)", "SELECT id FROM firms ORDER BY (to_jsonb(name), id)",
    """SELECT w FROM unnest(ARRAY['12 A', '1-2A', '1/2A', '12-A', '1.1a', '11a', '1한', '1_한',
        '中1', '中1-', '-中1', 'a中1 ', 'a中-1', '中文1-a', '中文-1a']) w
        ORDER BY w COLLATE "en_US.utf8" """,
    "SELECT lower(code), upper(code), initcap(code), code ILIKE 'é%', code NOT ILIKE 'ZÜ%' FROM firms ORDER BY id",
    "SELECT lower(title || 'Σ'), upper(title || 'ß'), initcap(title || '.s') FROM firms ORDER BY id",
    "SELECT lower(code) FROM firms WHERE id = 3", "SELECT upper(name || 'ß') FROM firms WHERE id = 3",
    "SELECT id FROM firms WHERE code ILIKE ANY ('{é%,ö%,de%,zü%}') ORDER BY id",
    """SELECT lower('IÄ' COLLATE "tr-x-icu"), lower('IÄ' COLLATE "C"), lower('IÄ' COLLATE "C.utf8")""",
]
# Each begins with the row (1, 'apple', 'apple', 'apple').
CHANGES = [
    """INSERT INTO shelves VALUES (1, 'Banana', 'Banana', 'Banana') ON CONFLICT (id) DO UPDATE
        SET title = greatest(shelves.title, excluded.title), code = greatest(shelves.code, excluded.code),
        name = greatest(shelves.name, excluded.name) RETURNING title < 'C', code < 'C', name < 'C'""",
    """INSERT INTO shelves VALUES (1, 'Banana') ON CONFLICT (id) DO UPDATE SET title = excluded.title
        WHERE excluded.title > shelves.title RETURNING id""",
    "INSERT INTO shelves VALUES (2, 'b', 'Ä', 'İ') RETURNING title < 'C', code < 'a', small",
    "INSERT INTO shelves SELECT 2, code, title, code FROM firms WHERE id = 3 RETURNING title < 'F', name < 'F', small",
    "UPDATE shelves SET title = 'b', code = 'b' RETURNING title < 'C', code < 'C'",
    """WITH gone AS (DELETE FROM shelves RETURNING title, code || '' AS code)
        INSERT INTO shelves SELECT 2, greatest(title, 'Banana'), greatest(code, 'Banana') FROM gone RETURNING id""",
    "WITH locked AS (SELECT title FROM shelves FOR UPDATE) SELECT title < 'B' FROM locked",
    """MERGE INTO shelves s USING (SELECT id, title, code FROM shelves LIMIT 5) n ON s.id = n.id
        WHEN MATCHED AND n.title < 'B' AND n.code > 'B' THEN UPDATE SET name = 'early' WHEN MATCHED THEN DELETE""",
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
            def changes():
                """rows that are being written or were returned have their columns' collations, also in a trigger"""
                for trigger in "SELECT 1", "CREATE TRIGGER t BEFORE INSERT ON shelves FOR ROW EXECUTE FUNCTION mark()":
                    both(trigger)
                    for sql in CHANGES:
                        both("DELETE FROM shelves", "INSERT INTO shelves VALUES (1, 'apple', 'apple', 'apple')")
                        if sql.startswith("MERGE"):
                            both(sql)
                        else:
                            same(here, there, sql)
                        same(here, there, "TABLE shelves ORDER BY id",
                             "SELECT id FROM shelves WHERE lower(code) = 'Ä' OR lower(name) = lower('İ') ORDER BY id")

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
            refused(here, 'CREATE DOMAIN bad AS text COLLATE "C"', "0A000", "each column")
            refused(here, "SELECT id FROM firms WHERE code ~* 'é'", "0A000", "ASCII")
            refused(here, "SELECT greatest(to_jsonb(name), '1') FROM firms", "0A000", "CASE")
            refused(here, "SELECT name FROM firms ORDER BY 1 USING ~<~", "42804")
            server.execute('CREATE TABLE tags (code text COLLATE "C", title text COLLATE "de-x-icu")')
            refused(server, "CREATE MATERIALIZED VIEW bad AS SELECT title FROM tags", "0A000", 'COLLATE "C"')
            server.execute('CREATE MATERIALIZED VIEW kept AS SELECT code, title COLLATE "C" FROM tags')
            refused(server, "CREATE STREAM bad AS SELECT lower(code) FROM tags", "C.utf8")
            server.execute('CREATE STREAM small AS SELECT lower(code COLLATE "C.utf8") FROM tags')
            equal(rows(here, "SELECT array_sort(ARRAY['b', 'C', NULL, 'a'])"), [(["a", "b", "C", None],)])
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
