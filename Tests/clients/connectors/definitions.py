"""keep_definitions against a real PostgreSQL: its types, generated columns and views, also through migrations.

usage: definitions.py LEIBRIX FOLDER [CHECK...]
"""
from check import done, equal
from peers import Leibrix, Postgres, checked, eventually, running

# isort: split
import psycopg

KEPT = "WITH (keep_definitions = true)"


def attempt(sql, connection=None):
    try:
        return (connection or server).execute(sql).fetchall()
    except psycopg.Error as error:
        return str(error)


def same(*queries):
    for query in queries:
        eventually(lambda query=query: attempt(query), source.rows(query), pause=0.3)


def left_out(name):
    return server.rows(f"SELECT column_name, reason FROM leibrix.unmirrored WHERE source = '{name}' ORDER BY 1")


def stops():
    with open(f"{server.folder}/log") as log:
        return [line for line in log if '"mirrors.stopped"' in line]


with running:
    source, server = Postgres(), Leibrix()
    server.execute(f"CREATE CATALOG shop WITH (type = 'postgres', {source.options})")

    @checked
    def types():
        """enums, domains, inet, ranges, tsvector and money answer as at the source; streams and sinks read texts"""
        source.execute("""CREATE EXTENSION citext; CREATE TYPE size AS ENUM ('small', 'large');
            CREATE DOMAIN percent AS int CHECK (VALUE <= 100);
            CREATE TABLE visits (id int PRIMARY KEY, s size, p percent, ip inet, stay tstzrange, n int4range,
                words tsvector, paid money, mail citext, spot point, area circle);
            CREATE TABLE hosts (ip inet, mail citext, PRIMARY KEY (ip, mail))""")
        insert = """INSERT INTO visits VALUES ({0}1, 'large', 9, '10.0.0.1', '[2026-01-01 01:00+02,2026-02-01)',
                '[1,5]', to_tsvector('english', 'sailing ships'), 1234.5, 'Ana@x', '(1,2)'),
            ({0}2, 'small', 10, '::1', 'empty', '(,3)', '', -0.07, 'ana@X', NULL);
            INSERT INTO hosts VALUES ('10.0.0.{0}', 'A'), ('9.0.0.{0}', 'b')""".format
        source.execute(insert(1))
        server.run(f"CREATE MIRROR visits FROM shop.visits {KEPT};\nCREATE MIRROR hosts FROM shop.hosts {KEPT}")
        source.execute(insert(2) + "; DELETE FROM hosts WHERE ip = '10.0.0.1'")
        reports = ("SELECT id, s, p, ip, stay, n, words, paid::numeric, mail FROM visits ORDER BY s, id",
                   """SELECT min(s), max(p), sum(paid)::numeric, count(DISTINCT mail) FROM visits
                      WHERE s >= 'small'::size""",
                   """SELECT id, ip << '10.0.0.0/8', n @> 4, stay @> '2026-01-05'::timestamptz, p = 9::percent,
                          words @@ to_tsquery('english', 'ship'), ts_rank(words, to_tsquery('english', 'ship')) > 0
                      FROM visits ORDER BY 1""",
                   "SELECT spot, spot[0], spot[1] FROM visits ORDER BY id",
                   "SELECT ip, mail FROM hosts WHERE ip > '9.0.0.1' ORDER BY 1",
                   "SELECT count(*) FROM hosts WHERE ip = '10.0.0.2' AND mail = 'a'")
        same(*reports)
        source.execute("CREATE TABLE logins (mail citext PRIMARY KEY, others citext[], name text, code char(3))")
        source.execute("INSERT INTO logins VALUES ('Ann@x', '{Bo@x}')")
        for condition in "mail = 'ann@X'", "name < 'M'", "code = 'a '":
            server.refuses(f"CREATE MIRROR logins FROM shop.logins WHERE {condition}", "by its bytes")
        server.run("CREATE MIRROR annes FROM shop.logins WHERE lower(mail) = 'ann@x' OR name = 'Ann' OR code = 'a'")
        server.run("DROP MIRROR annes")
        server.run("CREATE MIRROR logins FROM shop.logins")
        same("SELECT count(*) FROM logins WHERE mail = 'ann@X' AND others @> '{bo@X}'")
        equal(left_out("public.visits"), [("area", "its type circle is mirrored as text")])
        source.execute("CREATE TABLE texts (id int PRIMARY KEY, s text, ip text, n text)")
        server.run(f"""CREATE SINK texts AS SELECT id, s, ip, n FROM visits WHERE s <> 'none'
                INTO POSTGRES (uri = '{source.uri}', table = 'texts', key = 'id');
            CREATE VIEW sizes AS SELECT s, count(*) FROM visits GROUP BY s;
            CREATE MATERIALIZED VIEW largest AS SELECT max(s) FROM visits""")
        swap = """CREATE TYPE size_new AS ENUM ('huge', 'tiny', 'medium', 'small'); ALTER TABLE visits
            ALTER s TYPE size_new USING s::text::size_new; DROP TYPE size; ALTER TYPE size_new RENAME TO size"""
        for sql in ("ALTER TYPE size ADD VALUE 'medium' BEFORE 'large'", "UPDATE visits SET s = 'medium' WHERE id = 22",
                    "ALTER TYPE size RENAME VALUE 'large' TO 'huge'", swap):
            source.execute(sql)
            same(*reports[:2], "SELECT enum_range(NULL::size)::text")
            server.expect("TABLE sizes ORDER BY 1", source.rows("SELECT s, count(*) FROM visits GROUP BY s ORDER BY 1"))
            eventually(lambda: attempt("TABLE largest"), source.rows("SELECT max(s) FROM visits"))
            eventually(lambda: source.rows("TABLE texts ORDER BY 1"),
                       source.rows("SELECT id, s::text, abbrev(ip), n::text FROM visits ORDER BY 1"))
        server.restart()
        same(*reports)
        server.run("VERIFY MIRROR visits;\nDROP MIRROR visits CASCADE;\nDROP MIRROR hosts")
        server.expect("SELECT typname FROM pg_type WHERE typname IN ('size', 'percent')", [])
        source.execute("DROP TABLE visits, hosts, texts")
        equal(stops(), [])

    @checked
    def generated():
        """generated columns are computed for the log's rows, and left out with a reason where that cannot be done"""
        source.execute("""CREATE FUNCTION own(n int) RETURNS int IMMUTABLE LANGUAGE sql AS 'SELECT n';
            CREATE TABLE lines (id int PRIMARY KEY, price numeric(6, 2), qty int, doc jsonb, body text, tags text[],
                total numeric(9, 1) GENERATED ALWAYS AS (price * qty) STORED,
                mail text GENERATED ALWAYS AS (lower(doc ->> 'mail')) STORED,
                words tsvector GENERATED ALWAYS AS (to_tsvector('english', body)) STORED,
                tag text GENERATED ALWAYS AS (tags[2]) STORED, mine int GENERATED ALWAYS AS (own(qty)) STORED,
                mots tsvector GENERATED ALWAYS AS (to_tsvector('french', body)) STORED);
            ALTER TABLE lines ALTER body SET STORAGE EXTERNAL;
            CREATE TABLE bag (n int, twice int GENERATED ALWAYS AS (n * 2) STORED);
            ALTER TABLE bag REPLICA IDENTITY FULL; INSERT INTO bag VALUES (1), (1)""")
        insert = """INSERT INTO lines VALUES ({}, 1.25, 3, '{{"mail": "A@B"}}', repeat('ships ', 900),
            ARRAY[NULL, 'a, "b"'])""".format
        source.execute(insert(1))
        server.refuses(f"CREATE MIRROR lines (id, total) FROM shop.lines {KEPT}", "List both")
        server.refuses(f"CREATE MIRROR lines FROM shop.lines WHERE total > 0 {KEPT}", "generated column")
        server.execute(f"IMPORT MIRRORS FROM shop LIMIT TO (lines, bag) {KEPT}")
        source.execute(insert(2) + """; INSERT INTO lines (id) VALUES (3); UPDATE lines SET qty = 5 WHERE id = 1;
            INSERT INTO bag VALUES (2); DELETE FROM bag WHERE ctid = '(0,1)'; UPDATE bag SET n = 7 WHERE n = 2""")
        query = "SELECT id, total, mail, words, tag FROM lines ORDER BY 1"
        same(query, "TABLE bag ORDER BY 1")
        (mine, mots) = left_out("public.lines")
        assert "not built in" in mine[1] and "fails here" in mots[1], (mine, mots)
        source.execute("ALTER TABLE lines RENAME qty TO count; UPDATE lines SET count = 9")
        same(query)
        equal((server.reloads("lines"), server.reloads("bag")), (0, 0))
        source.execute("ALTER TABLE lines ADD half int GENERATED ALWAYS AS (count / 2) STORED")
        same("SELECT id, half FROM lines ORDER BY 1")
        server.restart()
        source.execute("UPDATE lines SET count = id")
        same("SELECT id, half, total FROM lines ORDER BY 1")
        server.run("VERIFY MIRROR lines;\nDROP MIRROR lines;\nDROP MIRROR bag")

    @checked
    def unsampled():
        """generated columns of an empty table are rounded as at the source, or left out"""
        source.execute("""CREATE TABLE blank (id int PRIMARY KEY, at timestamp, bits bit(4), fee money,
            whole timestamp(0) GENERATED ALWAYS AS (at) STORED,
            third numeric(40, 2) GENERATED ALWAYS AS (id / 3.0) STORED,
            number int GENERATED ALWAYS AS (bits::int) STORED, share money GENERATED ALWAYS AS (fee / 3) STORED)""")
        server.execute(f"CREATE MIRROR blank FROM shop.blank {KEPT}")
        source.execute("INSERT INTO blank VALUES (1, '2026-01-01 00:00:00.7', B'0101', 2)")
        same("SELECT whole, third FROM blank")
        equal([row[0] for row in left_out("public.blank")], ["bits", "number", "share"])
        server.execute("DROP MIRROR blank")

    @checked
    def views():
        """views are imported without grants, follow migrations without a stop, and are never answered differently"""
        source.execute("""CREATE SCHEMA app; SET search_path = app; CREATE TYPE "State" AS ENUM ('open', 'done');
            CREATE EXTENSION IF NOT EXISTS citext SCHEMA public;
            CREATE TABLE jobs (id int PRIMARY KEY, state "State", fee money, hours int, who public.citext);
            INSERT INTO jobs VALUES (1, 'open', 5, 1, 'A'), (2, 'done', 20, 2, 'a');
            CREATE TABLE hidden (id int PRIMARY KEY); CREATE TABLE rates (id int PRIMARY KEY);
            CREATE AGGREGATE group_concat(text) (sfunc = textcat, stype = text);
            CREATE VIEW closed AS SELECT id, state, hours FROM jobs WHERE state > 'open' AND fee > '$10.00'
                AND who OPERATOR(public.=) 'A';
            CREATE VIEW all_hours AS SELECT sum(hours) FROM closed;
            CREATE MATERIALIZED VIEW stored AS SELECT count(*) FROM jobs;
            CREATE VIEW names AS SELECT group_concat(state::text) FROM jobs; CREATE VIEW outer_names AS TABLE names;
            CREATE VIEW secret AS TABLE hidden; CREATE VIEW catalog AS SELECT relname FROM pg_class;
            CREATE VIEW shares AS SELECT fee / 3 AS share FROM jobs;
            RESET search_path""")
        server.run("""CREATE USER ana PASSWORD 'p';\nCREATE SCHEMA copy;\nGRANT USAGE ON SCHEMA copy TO ana;
            ALTER DEFAULT PRIVILEGES IN SCHEMA copy GRANT SELECT ON TABLES TO ana""")
        report = server.rows("""IMPORT MIRRORS FROM shop.app EXCEPT (hidden) INTO copy
            WITH (follow_schema = true, keep_definitions = true)""")
        skipped = {"app.catalog": "it reads the source's system table pg_class",
                   "app.names": "it uses the source's function app.group_concat",
                   "app.outer_names": "it reads app.names, which is not mirrored",
                   "app.secret": "it reads app.hidden, which is not mirrored",
                   "app.shares": "it divides money, which is numeric here"}
        equal({row[0][5:]: row[3] for row in report if row[2] != "CREATED"}, skipped)
        caveat = "it shows the current rows, where the source's materialized view shows those of its last REFRESH"
        equal(dict(server.rows("SELECT source, reason FROM leibrix.unmirrored")),
              skipped | {"app.hidden": "EXCEPT named it", "app.stored": caveat})
        ana = server.connect("ana")

        def follows(*names, connection=None):
            for name in names:
                eventually(lambda name=name: attempt(f"TABLE copy.{name}", connection),
                           source.rows(f"TABLE app.{name}"), pause=0.3)

        follows("closed", "all_hours", "stored")
        server.refuses("TABLE copy.closed", "permission denied", ana)
        server.run("GRANT SELECT ON copy.closed TO ana;\nDROP VIEW copy.stored")
        for sql in ("ALTER TABLE app.jobs RENAME hours TO time; UPDATE app.jobs SET time = 3",
                    """ALTER TYPE app."State" RENAME VALUE 'open' TO 'new'; UPDATE app.jobs SET time = 4""",
                    """DROP VIEW app.closed CASCADE; ALTER TABLE app.jobs ALTER time TYPE interval USING '1 hour';
                       CREATE VIEW app.closed AS SELECT id, time + time AS hours FROM app.jobs ORDER BY 1;
                       CREATE VIEW app.all_hours AS SELECT sum(hours) FROM app.closed"""):
            source.execute(sql)
            follows("closed", connection=ana)
            follows("all_hours")
        server.restart()
        source.execute("""CREATE OR REPLACE VIEW app.closed AS SELECT id, time AS hours
                FROM app.jobs JOIN app.rates USING (id);
            CREATE VIEW app.fresh AS SELECT max(state) FROM app.jobs; DROP VIEW app.all_hours""")
        follows("closed", "fresh")
        server.refuses("TABLE copy.closed", "permission denied", server.connect("ana"))
        source.execute("""CREATE OR REPLACE VIEW app.fresh AS SELECT max(state) FROM app.jobs
            HAVING app.group_concat('') = 'x'""")
        eventually(lambda: "does not follow its source: it uses" in attempt("SELECT count(*) FROM copy.fresh"))
        equal(server.rows("SELECT viewname FROM pg_views WHERE schemaname = 'copy' ORDER BY 1"),
              [("closed",), ("fresh",)])
        equal((left_out("app.stored"), left_out("app.all_hours")), ([(None, "its mirror was dropped")], []))
        equal(stops(), [])

    @checked
    def nested():
        """a view loses its grants when one below it reads another table"""
        source.execute("""CREATE SCHEMA nest; CREATE TABLE nest.open (id int PRIMARY KEY);
            CREATE TABLE nest.private (id int PRIMARY KEY); INSERT INTO nest.private VALUES (7);
            CREATE VIEW nest.low AS TABLE nest.open; CREATE VIEW nest.mid AS TABLE nest.low;
            CREATE VIEW nest.top AS TABLE nest.mid""")
        server.run(f"""IMPORT MIRRORS FROM shop.nest INTO nest {KEPT};\nCREATE USER bo PASSWORD 'p';
            GRANT USAGE ON SCHEMA nest TO bo;\nGRANT SELECT ON nest.top TO bo""")
        bo = server.connect("bo")
        equal(attempt("TABLE nest.top", bo), [])
        source.execute("CREATE OR REPLACE VIEW nest.low AS TABLE nest.private")
        same("TABLE nest.top")
        server.refuses("TABLE nest.top", "permission denied", bo)

    @checked
    def partial():
        """no view is imported over a mirror that lacks rows or the source's types"""
        source.execute("""CREATE SCHEMA part; CREATE TABLE part.few (id int PRIMARY KEY);
            CREATE TABLE part.ips (ip inet PRIMARY KEY); CREATE VIEW part.total AS SELECT count(*) FROM part.few;
            CREATE VIEW part.highest AS SELECT max(ip) FROM part.ips""")
        server.run(f"CREATE MIRROR few FROM shop.part.few WHERE id > 1 {KEPT};\nCREATE MIRROR ips FROM shop.part.ips")
        report = server.rows(f"IMPORT MIRRORS FROM shop.part INTO part {KEPT}")
        equal(sorted(row[3] for row in report if row[2] == "SKIPPED"),
              ["it reads part.few, whose mirror has a WHERE clause",
               "it reads part.ips, whose mirror was created without keep_definitions"])

done()
