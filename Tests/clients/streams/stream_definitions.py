"""Streams under changes of types, functions and users, and under a cancel.

usage: stream_definitions.py LEIBRIX FOLDER
"""
import sys
from concurrent.futures import ThreadPoolExecutor

from check import checked, done, equal
from own_server import Server, refusal
from streaming import notices, rows, run, until

SLOW = "SELECT count(*) FROM many WHERE md5(lpad(i::text, 20000, 'x')) <> ''"
FUNCTION = "CREATE OR REPLACE FUNCTION {}(n bigint) RETURNS bigint LANGUAGE sql AS 'SELECT {}'"


def maintenance(view):
    return rows(server, f"SELECT maintenance FROM leibrix.materialized_views WHERE view = '{view}'")


def bills_agree():
    server.execute("INSERT INTO bills SELECT max(id) + 1, 'paid', 5 FROM bills")
    equal(rows(server, "TABLE billed"), rows(server, "SELECT sum(amount) FROM bills"))
    equal(sorted(rows(server, "TABLE staged")), sorted(rows(server, "SELECT stage, count(*) FROM bills GROUP BY 1")))
    until(server, "SELECT id FROM copies ORDER BY 1", rows(server, "SELECT id FROM bills ORDER BY 1"))
    equal(rows(server, "TABLE reminded"), [(10,)])


with Server(*sys.argv[1:3]) as server:

    @checked
    def rewrites():
        """views and sinks follow a table through ALTER TYPE, and through rewrites that drop an index's values"""
        run(server, """CREATE TYPE stage AS ENUM ('open', 'paid');
            CREATE TYPE pair AS (a int);
            CREATE TABLE bills (id int PRIMARY KEY, stage stage, amount int, extra pair);
            CREATE TABLE copies (id int PRIMARY KEY);
            INSERT INTO bills VALUES (1, 'open', 10);
            CREATE MATERIALIZED VIEW billed AS SELECT sum(amount) FROM bills;
            ALTER TYPE pair ADD ATTRIBUTE b text;
            CREATE SOURCE reminders (id int);
            CREATE MATERIALIZED VIEW reminded AS SELECT amount FROM reminders JOIN bills USING (id);
            CREATE MATERIALIZED VIEW staged AS SELECT stage, count(*) FROM bills GROUP BY 1;
            CREATE SINK copying AS SELECT id FROM bills INTO TABLE copies;
            INSERT INTO reminders VALUES (1)""")
        for change in ("ALTER TYPE stage ADD VALUE 'void' BEFORE 'open'", "ALTER TYPE stage RENAME VALUE 'open' TO 'o'",
                       "CREATE UNIQUE INDEX x ON bills ((id + 1));\nDROP INDEX x;\nVACUUM FULL bills"):
            run(server, change)
            bills_agree()

    @checked
    def new_labels():
        """a view's casts know a new label, and a label that would make a table unreadable is refused"""
        run(server, f"""CREATE TYPE size AS ENUM ('s');\nCREATE TABLE shirts (label text);
            CREATE FUNCTION is_big(t text) RETURNS boolean LANGUAGE sql AS $$SELECT t::size > 's'$$;
            CREATE MATERIALIZED VIEW big AS SELECT count(*) FROM shirts WHERE label::size > 's' AND is_big(label);
            INSERT INTO shirts VALUES ('xl');\nTABLE big;\nALTER TYPE size ADD VALUE 'xl';\nDELETE FROM shirts;
            ALTER TYPE size ADD VALUE 'm';\nINSERT INTO shirts VALUES ('m');
            CREATE TYPE wide AS ENUM {tuple(map(str, range(255)))};
            CREATE TABLE widest (w wide);\nINSERT INTO widest VALUES ('7')""")
        equal(refusal(server, "ALTER TYPE wide ADD VALUE 'x'").sqlstate, "54000")
        equal(rows(server, "SELECT * FROM big, widest"), [(1, "7")])

    @checked
    def cast_types():
        """a type that a stream casts to can only grow, and the growth of an equal type leaves the stream alone"""
        run(server, """CREATE TYPE risk AS ENUM ('low', 'high');\nCREATE TYPE heat AS ENUM ('low', 'high');
            CREATE TABLE alarms (level text);
            CREATE MATERIALIZED VIEW risky AS SELECT greatest(level::risk, 'low')::text AS level FROM alarms;
            ALTER TYPE heat ADD VALUE 'mild' BEFORE 'high'""")
        for sql in "DROP TYPE risk", "ALTER TYPE risk RENAME TO r", "ALTER TYPE risk RENAME VALUE 'high' TO 'h'":
            equal(refusal(server, sql).sqlstate, "2BP01")
        run(server, "ALTER TYPE risk ADD VALUE 'dire';\nINSERT INTO alarms VALUES ('high'), ('dire')")
        equal(sorted(rows(server, "TABLE risky")), [("dire",), ("high",)])
        server.execute("DROP TYPE risk CASCADE")
        equal(refusal(server, "TABLE risky").sqlstate, "42P01")

    @checked
    def late_reader():
        """a commit is refused if a view has begun to read a table that it changes"""
        server.execute("CREATE TABLE notes (id int, n int)")
        with server.connect() as other:
            run(other, "BEGIN;\nALTER TABLE notes ALTER n TYPE text")
            server.execute("CREATE MATERIALIZED VIEW noted AS SELECT sum(n) FROM notes")
            equal(refusal(other, "COMMIT").sqlstate, "2BP01")
        bills_agree()

    @checked
    def hints():
        """a hint that advises creating something again says that rows are lost"""
        server.execute("""CREATE SOURCE ovens (device text, ts timestamp, WATERMARK FOR ts AS ts - INTERVAL '5 seconds')
            WITH (watermark_key = 'device')""")
        for sql, warning in [("ALTER SOURCE ovens SET (idle_timeout = '1s')", "lose what they hold"),
                             ("ALTER TABLE bills DROP COLUMN amount", "is then lost")]:
            hint = refusal(server, sql).diag.message_hint
            assert warning in hint, hint
        server.execute("DROP SOURCE ovens")

    @checked
    def users():
        """a role that a stream or a type names cannot be dropped, and streams obey the privileges on public"""
        server.execute("CREATE USER kit PASSWORD 'p'")
        kit = server.connect("kit")
        for who, name, release in [
            (server, "GRANT SELECT ON billed TO kit", "REVOKE SELECT ON billed FROM kit"),
            (server, "GRANT INSERT ON reminders TO kit", "REVOKE INSERT ON reminders FROM kit"),
            (kit, "CREATE SOURCE own (n int)", "ALTER TABLE own OWNER TO admin"),
            (kit, "CREATE TYPE mood AS ENUM ('a')", "DROP TYPE mood"),
        ]:
            who.execute(name)
            equal(refusal(server, "DROP USER kit").sqlstate, "2BP01")
            server.execute(release)
        run(server, "GRANT SELECT ON noted TO kit;\nREVOKE CREATE ON SCHEMA public FROM PUBLIC")
        equal(refusal(kit, "CREATE MATERIALIZED VIEW mine AS SELECT * FROM noted").sqlstate, "42501")
        server.execute("REVOKE USAGE ON SCHEMA public FROM PUBLIC")
        equal(refusal(kit, "TABLE public.noted").sqlstate, "42501")
        run(server, """CREATE DATABASE kits OWNER kit;
            BEGIN;\nDROP MATERIALIZED VIEW noted;\nDROP USER kit;\nCOMMIT;
            CREATE USER kit PASSWORD 'p' CREATEDB""")
        equal(refusal(server.connect("kit"), "DROP DATABASE kits").sqlstate, "42501")

    @checked
    def varying_functions():
        """a view whose function reads the clock or draws by chance is computed, also after a replacement"""
        run(server, f"""CREATE TABLE tasks AS SELECT 1::bigint AS n;\nCREATE SOURCE events (n bigint);
            {FUNCTION.format("aged", "n + extract(year FROM now())::int / 10000")};
            {FUNCTION.format("drawn", "n + length(gen_random_uuid()::text) - 36")};
            {FUNCTION.format("plain", "n")}""")
        for name, kind in ("aged", "computed"), ("drawn", "computed"), ("plain", "incremental"):
            server.execute(f"CREATE MATERIALIZED VIEW by_{name} AS SELECT {name}(n) AS n FROM tasks")
            equal(maintenance(f"by_{name}"), [(kind,)])
        run(server, f"""CREATE MATERIALIZED VIEW above AS SELECT sum(n) FROM by_plain;
            {FUNCTION.format("plain", "aged(n) + 1")};\nINSERT INTO tasks VALUES (5)""")
        equal((maintenance("by_plain"), rows(server, "TABLE above")), ([("computed",)], [(8,)]))
        assert "the clock" in str(refusal(server, "CREATE STREAM s AS SELECT aged(n) FROM tasks"))
        assert "the clock" in str(refusal(server, "CREATE MATERIALIZED VIEW s AS SELECT aged(max(n)) FROM events"))
        assert "when a row arrives" in notices(server, "CREATE STREAM s AS SELECT aged(n) FROM events")[0]

    @checked
    def cancelled():
        """a timeout or a cancel ends CREATE MATERIALIZED VIEW, and leaves things as they were"""
        run(server, """CREATE SCHEMA mart;\nCREATE TABLE many AS SELECT i FROM generate_series(1, 50000) i;
            CREATE MATERIALIZED VIEW kept AS SELECT 1 AS count FROM tasks WHERE n = 1""")
        everything = "SELECT view FROM leibrix.materialized_views UNION SELECT stream FROM leibrix.operators ORDER BY 1"
        before = rows(server, everything)
        with server.connect() as other, ThreadPoolExecutor() as pool:
            waiting = pool.submit(refusal, other, f"CREATE MATERIALIZED VIEW slow AS {SLOW}")
            until(server, "SELECT state FROM leibrix.streams WHERE stream = 'slow'", [("LOADING",)])
            other.cancel()
            equal(waiting.result().sqlstate, "57014")
            other.execute("SET statement_timeout = 500")
            for name in "slow", "mart.slow", "kept":
                sql = f"CREATE OR REPLACE MATERIALIZED VIEW {name} AS {SLOW}"
                equal(refusal(other, sql).sqlstate, "57014")
            # A checkpoint waits for running work, and one chunk of this join would take many minutes.
            server.execute("CREATE TABLE few AS SELECT i FROM generate_series(1, 1000) i")
            pairs = "SELECT max(md5(lpad((a.i + b.i)::text, 40000, 'x'))) FROM few a, few b"
            equal(refusal(other, f"CREATE MATERIALIZED VIEW slow AS {pairs}").sqlstate, "57014")
            server.execute("CHECKPOINT")
        equal((rows(server, everything), rows(server, "TABLE kept")), (before, [(1,)]))
        bills_agree()

    @checked
    def replaced_function():
        """a rebuilt view keeps its table when a namesake has appeared"""
        run(server, f"""{FUNCTION.format("fee", "n * 5")};\nSET search_path = mart, public;
            CREATE MATERIALIZED VIEW public.fees AS SELECT sum(fee(n)) FROM tasks;
            RESET search_path;
            CREATE MATERIALIZED VIEW earned AS SELECT sum(fee(n)), sum(n * fee(1)) AS same FROM events;
            CREATE TABLE mart.tasks AS SELECT 100::bigint AS n;
            INSERT INTO events VALUES (10);
            {FUNCTION.format("fee", "n * 6")};
            INSERT INTO events VALUES (1);
            ALTER TYPE stage ADD VALUE 'last' BEFORE 'void'""")
        equal(rows(server, "SELECT * FROM fees, earned"), [(36, 56, 56)])

with Server(*sys.argv[1:3]) as server:

    @checked
    def killed():
        """after a kill, past rows keep the old function's values, and all streams run"""
        server.execute("INSERT INTO shirts VALUES ('m')")
        equal(rows(server, "SELECT * FROM fees, earned, above, big"), [(36, 56, 56, 8, 2)])
        bills_agree()
        equal(rows(server, "SELECT DISTINCT state, dropped_rows FROM leibrix.streams"), [("RUNNING", 0)])

done()
