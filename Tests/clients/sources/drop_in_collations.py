"""`up --drop-in` orders text as its source does, under glibc and ICU, before and after it has learned."""
import os
import subprocess
import sys

from check import checked, done, equal
from imports import Up, refused, rows
from lakes import psycopg
from own_server import Server
from source_servers import eventually, postgres

PROGRAM, FOLDER = sys.argv[1:3]
os.environ["LBX_CHECK_KEPT_PLANS"] = "1"
SCHEMA = """
    ALTER DEFAULT PRIVILEGES GRANT SELECT ON TABLES TO bi; CREATE EXTENSION citext;
    CREATE COLLATION natural_order (provider = icu, locale = '@colCaseFirst=upper;colNumeric=yes');
    CREATE COLLATION caseless (provider = icu, locale = 'und-u-ks-level2', deterministic = false);
    CREATE TYPE stage AS ENUM ('sent', 'New', 'done');
    CREATE TABLE firms (id int PRIMARY KEY, name text, code text COLLATE "C", title varchar(40) COLLATE natural_order,
        short char(6), login citext, doc jsonb, state stage, amount numeric, email text COLLATE caseless);
    INSERT INTO firms SELECT n, w, w, w, left(w, 6), w || '.' || n, jsonb_build_object('w', w),
        (enum_range(NULL::stage))[1 + n % 3], n % 13 * 9.5, w
    FROM generate_series(1, 600) n, LATERAL (SELECT CASE WHEN n % 97 > 0 THEN
        ('{de la,Dean,Évora,eve,Zürich,_x,a-b,ab,A B,ångström,O''Neil,10,9,Ölmühle,zoo,b}'::text[])[1 + n % 16]
        || ('{"", " ", -, É}'::text[])[1 + n % 7 % 4] || n % 23 END) t(w);
    CREATE INDEX ON firms (name);
    CREATE TABLE sales AS SELECT n AS id, f.id AS firm, f.name, n % 5 AS shop, date '2026-01-01' + n / 500 AS day
    FROM generate_series(1, 60000) n JOIN firms f ON f.id = 1 + n * 7 % 600; ALTER TABLE sales ADD PRIMARY KEY (id);
    CREATE TABLE mailed (id int PRIMARY KEY, email text COLLATE caseless);
    INSERT INTO mailed VALUES (1, 'ana@x'), (2, 'Bo@x'), (3, 'ANA@x'), (4, 'bo@X'), (5, 'ána@x'), (6, NULL);
    CREATE VIEW senders AS SELECT min(id), count(*), now() > '2020-01-01' AS is_late FROM mailed GROUP BY email;
    CREATE VIEW ranked AS SELECT id, rank() OVER (ORDER BY name) AS place, now() > '2020-01-01' AS is_late FROM firms;
    CREATE VIEW by_own AS SELECT max(name COLLATE natural_order), min(name COLLATE "C") FROM firms;
    CREATE VIEW by_array AS SELECT id FROM firms ORDER BY ARRAY[name], id LIMIT 5;
    CREATE FUNCTION first_code() RETURNS text STABLE LANGUAGE sql AS 'SELECT min(name COLLATE "C") FROM firms';
    CREATE FUNCTION is_early(w text) RETURNS boolean LANGUAGE plpgsql AS 'BEGIN RETURN w < ''F''; END';
    CREATE FUNCTION first_of(words text[]) RETURNS text LANGUAGE plpgsql
        AS 'DECLARE w text; BEGIN FOR w IN SELECT unnest(words) ORDER BY 1 LOOP RETURN w; END LOOP; END';
    CREATE FUNCTION firm_names() RETURNS TABLE (w text) LANGUAGE plpgsql STABLE
        AS 'BEGIN RETURN QUERY SELECT name FROM firms; END';
    CREATE PUBLICATION leibrix FOR ALL TABLES"""
KEYS = ["name", "code", "title", "short", "login", "doc ->> 'w'", "lower(name)", "name || code", "state", "state::text",
        "amount", 'name COLLATE "C"', "name COLLATE natural_order", "CASE WHEN id > 300 THEN 'b' ELSE 'C' END",
        "(SELECT g.code FROM firms g WHERE g.id = firms.id)", "ARRAY[left(name, 1), name]"]
QUERIES = [sql.format(key) for key in KEYS for sql in (
    "SELECT id FROM firms ORDER BY {} DESC, id LIMIT 20 OFFSET 30",
    "SELECT min({0})::text, max({0})::text FROM firms WHERE id % 16 NOT IN (5, 11, 12)",
)] + [
    "SELECT name FROM sales ORDER BY name LIMIT 10",
    "SELECT name, count(*) FROM sales WHERE shop = 1 GROUP BY 1 ORDER BY 1 LIMIT 20",
    "SELECT shop, min(name), max(name) FROM sales GROUP BY 1 HAVING max(name) > 'a' ORDER BY 2, 1",
    "SELECT shop, count(*) FROM sales WHERE name >= 'N' AND name < 'zz' GROUP BY 1 ORDER BY 1",
    "SELECT f.title, count(*) FROM sales s JOIN firms f ON f.id = s.firm GROUP BY 1 ORDER BY 1 LIMIT 20",
    "SELECT DISTINCT name FROM sales WHERE name BETWEEN 'b' AND 'F' ORDER BY name",
    "SELECT DISTINCT ON (shop) shop, name FROM sales ORDER BY shop, name",
    "SELECT * FROM (SELECT id, row_number() OVER (PARTITION BY shop ORDER BY name, id) n FROM sales) t"
    " WHERE n < 3 ORDER BY 1",
    "SELECT max(name) OVER (ORDER BY id ROWS 3 PRECEDING), lag(id) OVER (ORDER BY title, id) FROM firms ORDER BY id",
    "SELECT string_agg(name, ',' ORDER BY name), array_agg(DISTINCT name), jsonb_agg(id ORDER BY title, id) FROM firms",
    "SELECT percentile_disc(0.3) WITHIN GROUP (ORDER BY name) FROM firms",
    "SELECT greatest(name, 'Nut', NULL), least(code, 'a') FROM firms ORDER BY id",
    "SELECT id FROM firms WHERE (name, id) > ('eve9', 5) ORDER BY name, id LIMIT 20",
    "SELECT count(*) FROM firms WHERE state > 'sent' AND short < 'e' AND amount > 9",
    "SELECT count(*) FROM firms a JOIN firms b ON a.name < b.name AND a.id % 50 = b.id % 50",
    "SELECT count(b.id) FROM firms a LEFT JOIN firms b ON a.id = b.id + 1 AND (a.name < b.name OR a.id = 7)",
    "SELECT count(*) FROM firms a WHERE EXISTS (SELECT FROM firms b WHERE b.id = a.id + 1 AND b.name > a.name)",
    "SELECT count(*) FROM firms WHERE name < ALL (SELECT name FROM firms WHERE id IN (2, 4))",
    "SELECT a.id, l.name FROM firms a, LATERAL (SELECT name FROM firms WHERE name > a.name ORDER BY 1 LIMIT 1) l"
    " WHERE a.id < 20 ORDER BY 1",
    "WITH t AS MATERIALIZED (SELECT code FROM firms) SELECT a.code FROM t a JOIN t b USING (code) ORDER BY 1 LIMIT 40",
    "SELECT name FROM firms WHERE id < 30 UNION SELECT 'M' ORDER BY 1",
    "SELECT name FROM firms WHERE id < 30 UNION ALL SELECT code FROM firms WHERE id = 40 ORDER BY 1",
    "SELECT w FROM firms, unnest(ARRAY[name, 'M']) w WHERE id < 20 ORDER BY w",
    "SELECT name FROM firms WHERE id IN (1, 2, 3, 4, 5, 15) ORDER BY name",
    "SELECT name < 'F' FROM firms WHERE id = 2",
    "SELECT count(*) FROM firms a JOIN LATERAL (SELECT name FROM firms WHERE id = a.id + 1) l ON a.name < l.name",
    "SELECT shop, (SELECT count(*) FROM firms WHERE name < max(s.name)) FROM sales s WHERE id < 9"
    " GROUP BY 1 ORDER BY 1",
    "SELECT id FROM firms ORDER BY doc DESC, id LIMIT 40", "SELECT id FROM firms ORDER BY (name, code, id) LIMIT 40",
    """SELECT count(*) FROM firms WHERE doc < '{"w": "F"}' AND ARRAY[name] >= ARRAY['b']""",
    "SELECT id FROM firms ORDER BY email, id LIMIT 60", "SELECT count(*) FROM firms WHERE email <= 'DEAN1'",
    "SELECT id FROM firms WHERE email = 'DEAN 1' OR email IN ('ZOO14', 'EVE-3') ORDER BY id",
    "SELECT count(*) FROM firms WHERE id = 1 AND email <> 'DEAN 1'",
    f"SELECT count(*) FROM firms WHERE email IN ({', '.join(f'{name!r}' for name in map('ZOO{}'.format, range(200)))})",
    "SELECT count(*) FROM firms a JOIN firms b ON a.email = upper(b.name)",
    "SELECT count(*) FROM firms WHERE email IN (SELECT upper(name) FROM firms)",
    "SELECT lower(email), count(*) FROM mailed GROUP BY email ORDER BY 1",
    "SELECT count(DISTINCT email), (SELECT count(*) FROM (SELECT DISTINCT email FROM mailed) t) FROM mailed",
    "SELECT count(*) OVER (PARTITION BY email), rank() OVER (ORDER BY email) FROM mailed ORDER BY id",
    "SELECT (SELECT count(*) FROM mailed WHERE email = m.email) FROM mailed m GROUP BY email ORDER BY 1",
    "TABLE senders ORDER BY 1", "TABLE ranked ORDER BY id", "TABLE by_own", "TABLE by_array ORDER BY 1",
    "SELECT first_code()", "SELECT w FROM firm_names() ORDER BY w LIMIT 20",
    "SELECT max(w) FROM unnest(ARRAY['eMart', 'Zeta']) w", "SELECT id FROM firms ORDER BY (login, id) LIMIT 40",
    "SELECT lower(code), upper(name || 'ß'), code ILIKE 'é%', is_early(code) FROM firms WHERE id < 20 ORDER BY id",
    "SELECT is_early(name), first_of(ARRAY['M', name]) FROM firms WHERE id < 9 ORDER BY id",
    "SELECT count(*) FROM firms WHERE 'F' > ANY (ARRAY[name]) AND 'F' < ALL (ARRAY[code])",
    "SELECT width_bucket(name, ARRAY['a', 'F', 'n']), greatest(login, 'F')::text FROM firms WHERE id < 20 ORDER BY id",
    "SELECT percentile_disc(ARRAY[0.3, 0.6]) WITHIN GROUP (ORDER BY name) FROM firms",
    'SELECT max(code COLLATE "default") FROM firms',
    """SELECT count(*) FROM (SELECT name COLLATE "C" AS w FROM firms) t WHERE w < 'F' COLLATE natural_order""",
    "SELECT w FROM firms, LATERAL (VALUES (code), ('M')) t(w) WHERE id < 20 ORDER BY w",
    "SELECT id FROM (SELECT amount, left(name, 1), code, id FROM firms) t ORDER BY t LIMIT 60",
    "SELECT id FROM firms ORDER BY ARRAY[ARRAY[name]], id LIMIT 40",
    "SELECT count(*) FROM (SELECT (name, id) AS r FROM firms) t WHERE r < ROW('F'::text, 1)",
    """WITH RECURSIVE t(n, w) AS (SELECT id, name FROM firms WHERE id < 9 UNION ALL
        SELECT id, name FROM t JOIN firms ON id = n + 8 AND id < 30) SEARCH DEPTH FIRST BY w SET path
        SELECT n FROM t ORDER BY path""",
    "SELECT count(DISTINCT (email, 1)), count(*) FILTER (WHERE (email, 1) IS DISTINCT FROM ('ANA@X', 1)) FROM mailed",
    "SELECT count(*) FROM (SELECT (email, 1) AS r FROM mailed) t GROUP BY r ORDER BY 1",
]


def move(cluster, database, locale, *flags):
    cluster.execute(f"CREATE DATABASE {database} TEMPLATE template0 LOCALE 'en_US.UTF-8' {locale}")
    against = f"postgresql://bi:p@127.0.0.1:{cluster.info.port}/{database}"
    source = psycopg.connect(against, user="admin", autocommit=True)
    source.execute(SCHEMA)

    def same(server, *queries, parameters=None):
        with psycopg.connect(against, port=server.port, autocommit=True) as here:
            def answer(connection, sql):
                try:
                    return connection.execute(sql, parameters).fetchall()
                except psycopg.Error as error:
                    return [str(error)]

            pairs = [(sql, answer(here, sql), source.execute(sql, parameters).fetchall()) for sql in queries]
            equal([(sql, ours[:3], theirs[:3]) for sql, ours, theirs in pairs if ours != theirs], [])

    with Up(PROGRAM, f"{FOLDER}/{database}", against, "--drop-in", "--refresh", "1s", *flags) as server:
        eventually(lambda: server.output().index("Try your own queries"), ValueError)

        @checked
        def answers():
            """sorts, windows, aggregates and comparisons follow the database's, a column's or a clause's collation"""
            server.execute("CREATE INDEX by_name ON firms (name)")
            same(server, *QUERIES)
            same(server, *[sql for sql in QUERIES if "sales" in sql] * 3)
            for bound in "a", "Dean", "é", "N", "Z", "_", "9":
                same(server, "SELECT id FROM firms WHERE name > %s ORDER BY name, id LIMIT 5",
                     "SELECT shop, count(*) FROM sales WHERE name <= %s GROUP BY 1 ORDER BY 1", parameters=[bound])
                same(server, f"SELECT shop, count(*) FROM sales WHERE name <= '{bound}' GROUP BY 1 ORDER BY 1")
            same(server, "SELECT id FROM mailed WHERE email = %s ORDER BY id", parameters=["Ana@X"])

        @checked
        def generic_plans():
            """a generic plan sorts, ranks and compares by the collation, for any values"""
            runs = "SELECT sum(value) FROM leibrix.metrics WHERE name = 'leibrix_generic_plan_runs_total'"
            near = "FROM sales s JOIN firms f ON f.id = s.firm WHERE s.firm = %(n)s"
            key = "substr(s.name || 'aBé', 1 + s.id %% 7)"
            if flags:
                server.execute("CREATE INDEX by_firm ON sales (firm)")
            with server.connect() as here:
                here.execute("SET use_result_cache = off")
                for sql in (f"SELECT s.id, rank() OVER (PARTITION BY shop ORDER BY {key} DESC) {near} AND title > %(w)s"
                            f" ORDER BY {key}, 1",
                            f"SELECT min({key}), count(*) FILTER (WHERE email <= %(w)s) {near}"):
                    before = rows(server, runs)[0][0]
                    for number in range(1, 300):
                        values = {"n": number, "w": "aDéN_9"[number % 6]}
                        equal(here.execute(sql, values).fetchall(), source.execute(sql, values).fetchall())
                        if rows(server, runs)[0][0] > before + 6:
                            break
                    else:
                        raise AssertionError(f"no generic plan: {sql}")

        @checked
        def arrays():
            """a search in an array follows a nondeterministic collation, or is refused"""
            for sql in ("email = ANY ('{ANA@X}')", "ARRAY[email] @> ARRAY['ANA@X']",
                        "email = ANY (ARRAY[lower('BO@X')])"):
                try:
                    same(server, f"SELECT count(*) FROM mailed WHERE {sql}")
                except AssertionError:
                    refused(server, f"SELECT count(*) FROM mailed WHERE {sql}", "0A000", "nondeterministic")

        @checked
        def limits():
            """what keeps the order of bytes is copied, refused or reported, and own tables follow the source"""
            copies = {name for (name,) in rows(server, "SELECT dataset FROM leibrix.datasets")}
            equal(copies - {"firms", "sales", "mailed"}, {"by_array"})
            for sql in ("SELECT email FROM mailed UNION SELECT 'a'", "SELECT array_agg(DISTINCT email) FROM mailed",
                        "SELECT count(*) FROM mailed GROUP BY ROLLUP (email)",
                        "WITH RECURSIVE t AS (SELECT email FROM mailed UNION TABLE t) TABLE t"):
                refused(server, sql, "0A000", "nondeterministic")
            refused(server, "SELECT max(ARRAY[ARRAY[name]]) FROM firms", "0A000", "ORDER BY")
            refused(server, "SELECT id FROM firms a WHERE name > ALL (SELECT name FROM firms WHERE id < a.id)", "0A000")
            refused(server, "SELECT lbx_collation_key('a', 'libc:xx_XX.UTF-8')", "42704", "locales-all")
            with server.connect("bi") as other:
                other.execute("SET sql_dialect = 'duckdb'")
                equal(rows(other, "TABLE ranked ORDER BY id"), rows(source, "TABLE ranked ORDER BY id"))
            server.execute("CREATE TABLE own AS SELECT unnest('{a,B}'::text[]) AS w")
            equal(rows(server, "SELECT w FROM own ORDER BY w"), [("a",), ("B",)])

        @checked
        def changes():
            """new rows, new tables and a column's new collation are followed"""
            source.execute("""INSERT INTO firms (id, name) VALUES (0, 'Žilina');
                CREATE TABLE later (w text PRIMARY KEY); INSERT INTO later VALUES ('a'), ('B');
                SELECT pg_stat_force_next_flush()""")
            followed = "SELECT count(*), max(name) FROM firms", "TABLE later ORDER BY 1"
            eventually(lambda: same(server, *followed), AssertionError)
            source.execute('ALTER TABLE later ALTER w TYPE text COLLATE "C"')
            eventually(lambda: same(server, "TABLE later ORDER BY 1"), AssertionError)

        if flags:

            @checked
            def streams():
                """streams and materialized views refuse a collated order, and take the order of bytes"""
                query = "SELECT id, name FROM firms WHERE name {} >= 'N'"
                by_bytes = query.format('COLLATE "C"')
                for subject in "STREAM late", "MATERIALIZED VIEW kept", "MATERIALIZED VIEW named (a, b)":
                    refused(server, f"CREATE {subject} AS {query.format('')}", "ordered by the collation")
                    server.execute(f"CREATE {subject} AS {by_bytes}")
                equal(set(rows(server, "TABLE kept")) ^ set(rows(source, by_bytes)), set())

    with Server(PROGRAM, f"{FOLDER}/{database}") as server:

        @checked
        def served():
            """leibrix serve keeps the collations, and psql's description of a table"""
            same(server, *QUERIES[:6], "TABLE by_own")
            address = f"postgresql://admin@127.0.0.1:{server.port}/{database}"
            subprocess.run(["psql", "-Xq", "-c", r"\d firms", address], check=True, stdout=subprocess.DEVNULL)


with postgres("wal_level=logical") as (cluster, _):
    cluster.execute("CREATE USER bi REPLICATION")
    move(cluster, "glibc", "")
    move(cluster, "icu", "LOCALE_PROVIDER icu ICU_LOCALE 'sv'", "--live")

done()
