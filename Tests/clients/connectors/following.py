"""Mirrors, their views and their sinks through the migrations of a real PostgreSQL.

usage: following.py LEIBRIX FOLDER [CHECK...]
TEST_EARLIER names the executable of an earlier release to upgrade from.
"""
import collections
import concurrent.futures
import glob
import itertools
import json
import os
from concurrent.futures import ThreadPoolExecutor

from check import done, equal
from own_server import refusal
from peers import EARLIER, FOLDER, Leibrix, Postgres, checked, eventually, running
from pyiceberg.table import StaticTable

# isort: split
import psycopg

LAKE = f"{FOLDER}/lake"
numbers = itertools.count()


class CountingPostgres(Postgres):
    def prepare(self):
        return [*super().prepare(), "--shared_preload_libraries=pg_stat_statements"]


def mirror(name, columns="id int PRIMARY KEY, n int, note text", rows="VALUES (1, 1, 'a'), (2, 2, 'b'), (3, 3, 'c')"):
    source.execute(f"CREATE TABLE {name} ({columns}); INSERT INTO {name} {rows}")
    server.execute(f"CREATE MIRROR {name} FROM shop.{name}")


def attempt(sql):
    """A view cannot be read while it is computed anew."""
    try:
        return server.rows(sql)
    except psycopg.Error as error:
        return str(error)


def same(name, columns="*", there=None):
    wanted = source.rows(f"SELECT {columns} FROM {there or name} ORDER BY 1")
    eventually(lambda: attempt(f"SELECT {columns} FROM {name} ORDER BY 1"), wanted)


def notices(sql):
    said = []
    with server.connect() as client:
        client.add_notice_handler(lambda notice: said.append(f"{notice.severity}: {notice.message_primary}"))
        client.execute(sql)
    return " ".join(said)


def iceberg(name, query, options=""):
    target = f"ICEBERG (path = '{LAKE}/db/{name}', primary_key = 'id', commit_interval = '100ms'{options})"
    return f"CREATE OR REPLACE SINK {name} AS {query} INTO {target}"


def lake_rows(name, columns="*"):
    dataset = f"loaded{next(numbers)}"
    try:
        server.run(f"CREATE DATASET {dataset} FROM lake.db.{name} WITH (fallback = false);\nREFRESH DATASET {dataset}")
        return server.rows(f"SELECT {columns} FROM {dataset} ORDER BY 1")
    except psycopg.Error as error:
        return str(error)
    finally:
        server.execute(f"DROP DATASET IF EXISTS {dataset}")


def lake_has(name, table, columns):
    eventually(lambda: lake_rows(name, columns), source.rows(f"SELECT {columns} FROM {table} ORDER BY 1"), pause=0.5)


def fields(name):
    schema = StaticTable.from_metadata(f"{LAKE}/db/{name}").schema()
    return {field.name: (field.field_id, str(field.field_type)) for field in schema.fields}


def drop(*names):
    for name in names:
        server.execute(f"DROP MIRROR {name} CASCADE")


with running:
    source, server = CountingPostgres(), Leibrix()
    source.execute("CREATE EXTENSION pg_stat_statements")
    os.makedirs(LAKE)
    CATALOGS = f"""CREATE CATALOG shop WITH (type = 'postgres', {source.options});
        CREATE CATALOG lake WITH (type = 'iceberg', uri = 'file://{LAKE}', dialect = 'postgres')"""
    server.run(CATALOGS)

    def upgrade():
        """an earlier release's mirrors, views and sinks go on with their types and no snapshot, and then follow"""
        source.execute("""CREATE DOMAIN whole AS int; CREATE DOMAIN level AS whole; CREATE TYPE hue AS ENUM ('red');
            CREATE TABLE stored_copy (id int PRIMARY KEY, n text)""")
        with server.earlier_release():
            mirror("elder", rows="SELECT generate_series(1, 5)")
            mirror("stored", """id int PRIMARY KEY REFERENCES elder, gone int, n level, hues hue[],
                twice int GENERATED ALWAYS AS (id * 2) STORED""", "VALUES (1, 0, 1, '{red}'), (2, 0, 2, NULL)")
            server.run(f"""{iceberg("stored_lake", "SELECT id, n FROM stored")};
                CREATE STREAM stored_ids AS SELECT n, id FROM stored;
                CREATE MATERIALIZED VIEW stored_sum AS SELECT sum(id) FROM stored_ids;
                CREATE MATERIALIZED VIEW stored_count AS SELECT count(hues) FROM stored;
                CREATE SINK stored_copy AS SELECT id, n FROM stored
                    INTO POSTGRES (uri = '{source.uri}', table = 'stored_copy', key = 'id');\nCHECKPOINT""")
        for sql, count in [("INSERT INTO stored VALUES (3, 0, 3, '{red}'), (5, 0, 5, NULL)", 2),
                           ("ALTER TABLE stored DROP gone; DELETE FROM stored WHERE id = 1", 1),
                           ("INSERT INTO stored VALUES (4, 4, '{red}')", 2)]:
            source.execute(sql)
            server.restart()
            lake_has("stored_lake", "stored", "id, n::text")
            wanted = source.rows("SELECT id, n::text FROM stored ORDER BY 1")
            eventually(lambda: source.rows("TABLE stored_copy ORDER BY 1"), wanted)
            eventually(lambda: attempt("TABLE stored_count"), [(count,)])
            server.expect("TABLE stored_sum", source.rows("SELECT sum(id) - 3 FROM stored"))
            server.is_sound("stored")
        equal(server.rows("SELECT count(*) FROM pg_constraint WHERE contype = 'f'"), [(0,)])
        equal((server.reloads("stored"), server.reloads("elder")), (0, 0))
        drop("stored", "elder")

    if EARLIER:
        checked(upgrade)

    @checked
    def rewrites():
        """a table that is rewritten while an earlier one loads arrives whole; an array as a key fails alone"""
        source.execute("""CREATE SCHEMA early; CREATE TABLE early.a (id int PRIMARY KEY);
            CREATE TABLE early.b (id int PRIMARY KEY, n int); INSERT INTO early.b VALUES (1, 1), (2, 2);
            CREATE TABLE early.paths (p int[] PRIMARY KEY)""")
        # The snapshot is open while the first table's name is held here.
        with server.connect() as blocker, concurrent.futures.ThreadPoolExecutor() as pool:
            blocker.execute("BEGIN; CREATE TABLE a (n int)")
            report = pool.submit(server.connect().execute, "IMPORT MIRRORS FROM shop.early")
            opened = "SELECT 1 FROM pg_stat_activity WHERE state = 'idle in transaction' AND backend_xmin IS NOT NULL"
            eventually(lambda: source.rows(opened), [(1,)])
            source.execute("ALTER TABLE early.b ADD twice int GENERATED ALWAYS AS (n * 2) STORED")
            blocker.execute("ROLLBACK")
            rows = report.result().fetchall()
        equal([row[2] for row in rows], ["CREATED", "CREATED", "FAILED"])
        assert "early.paths has the array" in rows[2][3], rows
        equal(server.rows("SELECT * FROM b ORDER BY 1"), [(1, 1), (2, 2)])
        equal(server.rows("SELECT source, column_name FROM leibrix.unmirrored"), [("early.b", "twice")])
        source.execute("ALTER TABLE early.b ALTER twice DROP EXPRESSION")
        same("b", there="early.b")
        equal(server.reloads("b"), 1)
        drop("a", "b")

    @checked
    def reattached():
        """rows that change while their partition is detached arrive"""
        source.execute("""CREATE TABLE ranged (id int PRIMARY KEY, n int) PARTITION BY RANGE (id);
            CREATE TABLE rest PARTITION OF ranged DEFAULT; INSERT INTO ranged VALUES (1, 1), (2, 2)""")
        server.execute("CREATE MIRROR ranged FROM shop.ranged")
        for number, afterwards in enumerate(["", "UPDATE ranged SET n = 0"], 1):
            source.execute(f"""ALTER TABLE ranged DETACH PARTITION rest; UPDATE rest SET id = -id WHERE id = {number};
                ALTER TABLE ranged ATTACH PARTITION rest DEFAULT; {afterwards}""")
            same("ranged")
            server.is_sound("ranged")
        drop("ranged")

    @checked
    def namesakes():
        """a column that takes another's name never shows in a row that the source did not have"""
        mirror("swapped", "id int PRIMARY KEY, a int, b int", "VALUES (1, 10, 20)")
        for sql in ("ALTER TABLE swapped RENAME a TO c; ALTER TABLE swapped RENAME b TO a;"
                    "ALTER TABLE swapped RENAME c TO b; INSERT INTO swapped VALUES (2, 11, 21)",
                    "ALTER TABLE swapped DROP a, ADD a int; INSERT INTO swapped VALUES (3, 12, 22)"):
            query = "SELECT id, a, b FROM swapped ORDER BY 1"
            # The change is to be met in the log, and not by the check that precedes it.
            source.execute("UPDATE swapped SET b = b + 1")
            same("swapped", "id, a, b")
            before = source.rows(query)
            source.execute(sql)
            after = source.rows(query)
            while (seen := server.rows(query)) != after:
                equal(seen, before)
        drop("swapped")

    @checked
    def unfinished():
        """rows of new columns wait while their commit is in the log, but the catalog does not show it yet"""
        mirror("held", "id int PRIMARY KEY, a int, b int", "VALUES (1, 10, 0)")
        swap = "; ".join(f"ALTER TABLE held RENAME {old} TO {new}" for old, new in ("ac", "ba", "cb"))

        def set_standbys(names):
            source.execute(f"ALTER SYSTEM SET synchronous_standby_names = '{names}'")
            source.execute("SELECT pg_reload_conf()")
            # Commits learn of the setting from the checkpointer.
            eventually(lambda: source.rows("SHOW synchronous_standby_names"), [(names,)])
            source.execute("CHECKPOINT")

        def is_waiting():
            equal(server.rows("SELECT id, a, b FROM held ORDER BY 1"), [(1, 10, 20)])
            return "has not finished its commit" in str(server.rows("SELECT error FROM leibrix.mirrors"))

        # The change is to be met in the log, and not by the check that precedes it.
        source.execute("UPDATE held SET b = 20")
        same("held")
        with psycopg.connect(source.uri, autocommit=True) as writer, ThreadPoolExecutor(1) as pool:
            set_standbys("absent")
            commit = pool.submit(writer.execute, f"{swap}; INSERT INTO held VALUES (2, 11, 21)")
            try:
                eventually(is_waiting)
            finally:
                set_standbys("")
            commit.result()
            same("held", "id, a, b")
            # A commit that waits for the mirror itself must end.
            set_standbys("FIRST 1 (absent, leibrix)")
            try:
                pool.submit(writer.execute, "TRUNCATE held; INSERT INTO held VALUES (3, 12, 22)").result(timeout=120)
            finally:
                set_standbys("")
        same("held", "id, a, b")
        drop("held")

    @checked
    def types():
        """domains over domains and arrays of enums have their types; the source's timeouts end no snapshot"""
        source.execute("""CREATE DOMAIN amount AS numeric(5, 1); CREATE DOMAIN price AS amount;
            CREATE TYPE tone AS ENUM ('a b', 'c'); ALTER ROLE postgres SET idle_in_transaction_session_timeout = 1""")
        try:
            mirror("typed", "id int PRIMARY KEY, p price, t tone[], ps price[]",
                   """VALUES (1, 9, '{"a b",c}', '{1}')""")
        finally:
            source.execute("ALTER ROLE postgres RESET ALL")
        source.execute("INSERT INTO typed VALUES (2, 10, '{c}', '{2.5}')")
        server.expect("SELECT max(p)::text, min(t[1]), sum(ps[1])::text FROM typed", [("10.0", "a b", "3.5")])
        drop("typed")

    @checked
    def checks():
        """checking idle tables takes the same few queries however many they are"""
        tables = "".join(f"CREATE TABLE idle.t{n} (id int PRIMARY KEY);" for n in range(12))
        source.execute(f"CREATE SCHEMA idle; {tables}")
        server.execute("IMPORT MIRRORS FROM shop.idle INTO idle")

        def calls(pattern):
            return source.rows(f"SELECT sum(calls) FROM pg_stat_statements WHERE query ~ '{pattern}'")[0][0] or 0

        def descriptions_in_two_checks():
            source.execute("SELECT pg_stat_statements_reset()")
            eventually(lambda: calls("^WITH RECURSIVE wanted") >= 2)
            return calls("^SELECT c.oid, c.relkind")

        eventually(lambda: descriptions_in_two_checks() <= 1)
        source.execute("ALTER TABLE idle.t7 ADD n int")
        server.expect("SELECT count(*) FROM information_schema.columns WHERE table_name = 't7'", [(2,)])
        drop(*(f"idle.t{n}" for n in range(12)))

    @checked
    def mended():
        """any new type or key is followed, and so is a new name until another table takes the old one"""
        mirror("changing", "id int PRIMARY KEY, at timestamp, doc varchar(20), n int", "VALUES (1, now(), '{}', 60)")
        server.run("""CREATE INDEX ON changing (at);\nCREATE USER guest PASSWORD 'p';
            GRANT SELECT ON changing TO guest;
            CREATE POLICY some_rows ON changing USING (n > 0);\nALTER MIRROR changing ENABLE ROW LEVEL SECURITY""")
        for sql in ("ALTER TABLE changing ALTER at TYPE timestamptz, ALTER doc TYPE jsonb USING doc::jsonb",
                    "ALTER TABLE changing ALTER n TYPE time USING '00:00'::time + n * interval '1 minute'",
                    """ALTER TABLE changing ADD wide bigint; UPDATE changing SET wide = id + 5000000000;
                       ALTER TABLE changing DROP id; ALTER TABLE changing RENAME wide TO id;
                       ALTER TABLE changing ADD PRIMARY KEY (id); UPDATE changing SET doc = '[1]'"""):
            source.execute(sql)
            same("changing", "id, at, doc, n")
        assert "policy_some_rows_lacks" in str(refusal(server.connect("guest"), "TABLE changing"))
        indexes = "SELECT indexname FROM pg_indexes WHERE tablename = 'changing' ORDER BY 1"
        equal(server.rows(indexes), [("changing_at_idx",), ("changing_pkey",)])
        source.execute("ALTER TABLE changing DROP CONSTRAINT changing_pkey")
        server.reports("mirror", "changing", "STOPPED", "replica identity")
        source.execute("ALTER TABLE changing ADD PRIMARY KEY (n, id); INSERT INTO changing (id, n) VALUES (2, '03:00')")
        same("changing", "id, n")
        source.execute("ALTER TABLE changing RENAME TO changed; DELETE FROM changed WHERE id = 2")
        same("changing", "id, n", "changed")
        server.expect("SELECT source FROM leibrix.mirrors WHERE mirror = 'changing'", [("public.changed",)])
        source.execute("CREATE TABLE changing (id bigint PRIMARY KEY, n time); INSERT INTO changing VALUES (9, NULL)")
        same("changing")
        drop("changing")

    @checked
    def views():
        """views stop a mirror only for a column that they read; they get wider types, and are computed anew"""
        mirror("items", "id int PRIMARY KEY, note text, price int, qty int, total int", "VALUES (1, 'a', 5, 2, 0)")
        server.run("""CREATE VIEW revenue AS SELECT id, price * qty AS total FROM items;
            CREATE VIEW top AS SELECT max(total) AS best FROM revenue;
            CREATE MATERIALIZED VIEW sums AS SELECT id, sum(price * qty) FROM items GROUP BY id;
            CREATE SCHEMA mart;\nCREATE MATERIALIZED VIEW mart.totals AS SELECT id, total FROM revenue""")
        for sql in ("ALTER TABLE items DROP total", "ALTER TABLE items ALTER note TYPE int USING 1",
                    "ALTER TABLE items ALTER id TYPE bigint, ALTER price TYPE bigint",
                    "INSERT INTO items VALUES (5000000000, 1, 5000000000, 1)"):
            source.execute(sql + "; UPDATE items SET qty = qty + 1")
            wanted = source.rows("SELECT id, price * qty FROM items ORDER BY 1")
            for view in "revenue", "sums", "mart.totals":
                eventually(lambda view=view: attempt(f"SELECT * FROM {view} ORDER BY 1"), wanted)
        equal(server.rows("SELECT data_type FROM information_schema.columns WHERE table_name = 'top'"), [("bigint",)])
        server.expect("SELECT DISTINCT maintenance, reason FROM leibrix.materialized_views", [("incremental", None)])
        source.execute("ALTER TABLE items ALTER qty TYPE text")
        server.reports("mirror", "items", "STOPPED", "changed its type, and view revenue depends on it")
        source.execute("ALTER TABLE items ALTER qty TYPE int USING 7")
        server.is_sound("items")
        same("items")
        drop("items")

    @checked
    def unread():
        """streams, lookups and sinks without a key lose and repeat no row while other columns change"""
        mirror("wide", "gone int, id int PRIMARY KEY, note text, at int, n int", "SELECT 0 WHERE false")
        server.run("""CREATE SOURCE clicks (id int, note text);
            CREATE STREAM events AS SELECT id AS gone, n FROM wide WHERE n::text <> 'note';
            CREATE MATERIALIZED VIEW total AS SELECT count(*), sum(n) FROM events;
            CREATE STREAM found AS SELECT c.*, w.n FROM clicks c
                JOIN wide FOR SYSTEM_TIME AS OF PROCTIME() AS w ON w.id = c.id;
            CREATE TABLE seen (id int, note text, n int);\nCREATE SINK seen_rows FROM found INTO TABLE seen""")
        changes = f"{FOLDER}/changes"
        server.execute(f"CREATE SINK changes AS SELECT id, n FROM wide INTO FILES (path = '{changes}/') FORMAT JSON")
        source.execute("INSERT INTO wide VALUES (0, 1, 'a', 0, 1)")
        steps = ["DROP gone", "ALTER at TYPE time USING '01:00'", "DROP note", "DROP at, ADD at int DEFAULT 5"]
        for number, change in enumerate(steps, 2):
            source.execute("UPDATE wide SET n = n + 1")
            source.execute(f"ALTER TABLE wide {change}; INSERT INTO wide (id, n) VALUES ({number}, 10)")
            same("wide", "id, at, n")
            if number % 2:
                server.restart()
            server.expect("TABLE total", source.rows("SELECT count(*), sum(n) FROM wide"))
            server.execute(f"INSERT INTO clicks VALUES ({number}, 'x')")
            server.expect("TABLE seen ORDER BY 1", [(id, "x", 10) for id in range(2, number + 1)])
        server.execute("CHECKPOINT")
        net = collections.Counter()
        for row in [json.loads(line) for path in glob.glob(f"{changes}/*.jsonl") for line in open(path)]:
            net[row["id"], row["n"]] += int(row.get("op", 1))
        equal({row: count for row, count in net.items() if count},
              dict.fromkeys(source.rows("SELECT id, n FROM wide"), 1))
        source.execute("ALTER TABLE wide DROP n")
        server.reports("mirror", "wide", "STOPPED", 'column "n" of public.wide was dropped, and stream')
        drop("wide")
        server.execute("DROP SOURCE clicks CASCADE")

    @checked
    def resting():
        """a mirror waits with a migration while the streams rest, before and after its sink was suspended"""
        mirror("rested")
        server.execute(iceberg("rested_lake", "SELECT * FROM rested", ", follow_schema = true"))
        log = f"{server.folder}/data/streams/log"
        for number, (column, fault) in enumerate([("note", None), ("n", "readers-committed")], 1):
            if fault:
                server.restart(fault)
                source.execute(f"ALTER TABLE rested DROP {column}")
                server.process.wait(60)
            server.__exit__()
            os.rename(log, f"{log}.aside")
            open(log, "w").close()
            source.execute(f"ALTER TABLE rested DROP IF EXISTS {column}; DELETE FROM rested WHERE id = {number}")
            server.restart()
            server.reports("mirror", "rested", "RETRYING", "the streams rest" if fault else "wait for sink rested_lake")
            equal(server.rows("SELECT min(id) FROM rested"), [(number,)])
            server.__exit__()
            os.remove(log)
            os.rename(f"{log}.aside", log)
            server.restart()
            lake_has("rested_lake", "rested", "*")
        drop("rested")

    @checked
    def sinks():
        """sinks with a key miss no delete while columns change, also through kills; a new column is announced"""
        mirror("stock", "id int PRIMARY KEY, gone int, old int, note text, n int",
               "SELECT g, 0, 0, '1', g FROM generate_series(1, 9) g")
        source.execute("CREATE TABLE copied (id int PRIMARY KEY, n int)")
        server.execute(iceberg("narrow", "SELECT id, n FROM stock"))
        server.execute(iceberg("following", "SELECT * FROM stock", ", follow_schema = true"))
        server.execute(f"""CREATE SINK copied AS SELECT id, n FROM stock
            INTO POSTGRES (uri = '{source.uri}', table = 'copied', key = 'id')""")
        identities = source.rows("SELECT sink FROM leibrix_sink_epochs ORDER BY 1")
        steps = [("DROP gone", "readers-suspended"), ("DROP old", "readers-committed"),
                 ("ALTER note TYPE int USING note::int + 1", None)]
        for number, (change, fault) in enumerate(steps, 1):
            if fault:
                server.restart(fault)
            source.execute(f"DELETE FROM stock WHERE id = {number}")
            source.execute(f"ALTER TABLE stock {change}; DELETE FROM stock WHERE id = {number + 4}")
            if fault:
                server.process.wait(60)
                server.restart()
            same("stock")
            lake_has("narrow", "stock", "id, n")
            lake_has("following", "stock", "id, n")
            eventually(lambda: source.rows("TABLE copied ORDER BY 1"),
                       source.rows("SELECT id, n FROM stock ORDER BY 1"))
        equal(source.rows("SELECT sink FROM leibrix_sink_epochs ORDER BY 1"), identities)
        server.execute(iceberg("whole", "SELECT * FROM stock"))
        source.execute("ALTER TABLE stock ADD extra int")
        server.reports("sink", "whole", "RUNNING", 'new column "extra"')
        server.reports("sink", "following", "RUNNING")  # It is created anew with the column.
        server.run("ALTER SINK narrow PAUSE;\nALTER SINK following PAUSE")
        source.execute("ALTER TABLE stock DROP extra; DELETE FROM stock WHERE id = 9")
        server.reports("mirror", "stock", "RETRYING", "wait for sink following")
        server.execute("ALTER SINK following RESUME")
        same("stock")
        server.execute("ALTER SINK narrow RESUME")
        for name in "narrow", "whole":
            lake_has(name, "stock", "id, n")
        source.execute("ALTER TABLE stock ALTER n TYPE bigint")
        server.reports("mirror", "stock", "STOPPED", "sink narrow depends on it")
        drop("stock")
        mirror("tasks", "id int PRIMARY KEY, state text", "VALUES (1, 'open')")
        server.execute(iceberg("open_tasks", "SELECT id, state FROM tasks WHERE state = 'open'"))
        source.execute("ALTER TABLE tasks RENAME state TO former; ALTER TABLE tasks ADD state text")
        server.reports("mirror", "tasks", "STOPPED", "could miss deletes")
        drop("tasks")

    @checked
    def replacing():
        """a sink warns when it starts over others' rows; replace_rows replaces them in one commit"""
        mirror("parts", "id int PRIMARY KEY, n numeric", "SELECT g, g % 7 FROM generate_series(1, 5000) g")
        source.execute("CREATE TABLE replaced (id int PRIMARY KEY, n numeric); INSERT INTO replaced VALUES (-1, 0)")
        said = notices(iceberg("again", "SELECT * FROM parts"))
        assert 'stops at a value of "n"' in said and "did not write" not in said, said
        lake_has("again", "parts", "count(*)")
        server.execute("DROP SINK again")
        source.execute("DELETE FROM parts WHERE id % 2 = 0")
        same("parts", "count(*)")
        copy = f"""CREATE OR REPLACE SINK replaced AS SELECT * FROM parts
            INTO POSTGRES (uri = '{source.uri}', table = 'replaced', key = 'id', commit_rows = 100{{}})""".format
        for sql in iceberg("again", "SELECT * FROM parts"), copy(""):
            assert "WARNING: the target of sink" in notices(sql)
        server.execute("DROP SINK again")
        before = len(StaticTable.from_metadata(f"{LAKE}/db/again").snapshots())
        for sql in iceberg("again", "SELECT * FROM parts", ", replace_rows = true, commit_rows = 100"), copy(
                ", replace_rows = true"):
            assert "did not write" not in notices(sql)
        table = StaticTable.from_metadata(f"{LAKE}/db/again")
        equal((len(table.snapshots()), table.scan().to_arrow().num_rows), (before + 1, 2500))
        equal(table.current_snapshot().summary["total-records"], "2500")
        equal(source.rows("TABLE replaced ORDER BY 1"), source.rows("TABLE parts ORDER BY 1"))
        # Its first rows change while they are staged.
        groups = "SELECT id % 3 AS id, count(*) FROM parts GROUP BY 1"
        server.execute(iceberg("grouped", groups, ", replace_rows = true, commit_rows = 1"))
        equal(lake_rows("grouped"), source.rows(f"{groups} ORDER BY 1"))
        server.restart()
        source.execute("DELETE FROM parts WHERE id > 1")
        lake_has("again", "parts", "id")
        server.execute(iceberg("again", "SELECT * FROM parts WHERE id < 0", ", replace_rows = true"))
        equal(lake_rows("again"), [])
        server.execute("CREATE SOURCE passing (id int)")
        server.refuses(iceberg("again2", "SELECT * FROM passing", ", replace_rows = true"), "starts with the rows")
        joined = "SELECT parts.id, n FROM passing JOIN parts ON parts.id = passing.id"
        server.refuses(iceberg("again2", joined, ", replace_rows = true"), "starts with the rows")
        server.refuses(f"CREATE SINK s FROM passing INTO DELTA (path = '{LAKE}/d', replace_rows = true)", "with a key")
        drop("parts")

    @checked
    def evolution():
        """with follow_schema, Iceberg columns are added, widened, renamed and dropped by their ids"""
        mirror("people")
        server.execute(iceberg("kept", "SELECT * FROM people", ", follow_schema = true"))
        server.execute(iceberg("renewed", "SELECT * FROM people", ", follow_schema = true, replace_rows = true"))
        for change, columns, wanted in [
                ("ADD age int DEFAULT 3", "*", {"id": (1, "int"), "note": (3, "string"), "age": (4, "int")}),
                ("RENAME note TO remark", "id, remark", {"remark": (3, "string")}),
                ("ALTER id TYPE bigint, ALTER n TYPE bigint", "id, n", {"id": (1, "long"), "n": (2, "long")}),
                ("DROP n, ALTER age TYPE text", "id, age", {"n": None, "age": (5, "string")})]:
            source.execute(f"""ALTER TABLE people {change}; DELETE FROM people WHERE id = (SELECT min(id) FROM people);
                INSERT INTO people (id) SELECT max(id) + 1 FROM people""")
            for name in "kept", "renewed":
                lake_has(name, "people", columns)
                equal({column: fields(name).get(column) for column in wanted}, wanted)
        server.execute("DROP SINK kept")
        source.execute("ALTER TABLE people ALTER id TYPE text USING 'k' || id")
        lake_has("renewed", "people", "id, age")
        drop("people")

    @checked
    def schemas():
        """a followed schema gains its new tables, privately; it remembers EXCEPT and DROP, and lists what it refuses"""
        source.execute("""CREATE SCHEMA app; CREATE TABLE app.users (id int PRIMARY KEY);
            CREATE TABLE app.secrets (id int PRIMARY KEY); CREATE TABLE app.logs (id int PRIMARY KEY)""")
        server.refuses("IMPORT MIRRORS FROM shop.app LIMIT TO (users) WITH (follow_schema = true)", "LIMIT TO")
        server.run("""CREATE USER analyst PASSWORD 'p';\nCREATE SCHEMA app;\nGRANT USAGE ON SCHEMA app TO analyst;
            ALTER DEFAULT PRIVILEGES IN SCHEMA app GRANT SELECT ON TABLES TO analyst;
            IMPORT MIRRORS FROM shop.app EXCEPT (secrets) INTO app
                WITH (follow_schema = true, verify_interval = '1h');
            DROP MIRROR app.logs""")
        server.restart()
        source.execute("""CREATE TABLE app.orders (id int PRIMARY KEY, buyer int REFERENCES app.users);
            CREATE TABLE app.keyless (n int); CREATE TABLE outside (id int PRIMARY KEY);
            INSERT INTO app.users VALUES (1); INSERT INTO app.orders VALUES (1, 1);
            INSERT INTO app.keyless VALUES (1)""")
        same("app.orders")
        analyst = server.connect("analyst")
        equal(analyst.execute("TABLE app.users").fetchall(), [(1,)])
        server.refuses("TABLE app.orders", "permission denied", analyst)
        server.expect("SELECT source, left(reason, 18) FROM leibrix.unmirrored ORDER BY 1", [
            ("app.keyless", "app.keyless has no"), ("app.logs", "its mirror was dro"),
            ("app.secrets", "EXCEPT named it")])
        source.execute("UPDATE app.keyless SET n = 2; ALTER TABLE app.keyless ADD PRIMARY KEY (n)")
        same("app.keyless")
        keys = "SELECT conname, pg_get_constraintdef(oid) FROM pg_constraint WHERE conrelid = 'app.orders'::regclass"
        equal(server.rows(keys + " AND contype = 'f'"),
              [("orders_buyer_fkey", "FOREIGN KEY (buyer) REFERENCES app.users(id) NOT VALID")])
        equal([row[1:3] for row in server.rows("IMPORT MIRRORS FROM shop.app INTO app")],
              [("app.keyless", "EXISTS"), ("app.orders", "EXISTS"), ("app.users", "EXISTS")])
        equal(server.rows("SELECT DISTINCT verify_interval FROM leibrix.mirrors WHERE schema = 'app'"), [("1 hours",)])
        server.execute("DROP MIRROR app.users")
        source.execute("DROP TABLE app.keyless; INSERT INTO app.orders VALUES (2, 1)")
        server.reports("mirror", "keyless", "DROPPED", "no longer exists")
        same("app.orders")
        source.execute("CREATE TABLE app.keyless (m text PRIMARY KEY); INSERT INTO app.keyless VALUES ('back')")
        same("app.keyless")
        server.execute("IMPORT MIRRORS FROM shop.app INTO app WITH (follow_schema = false)")
        equal(server.rows("TABLE leibrix.unmirrored"), [])

done()
