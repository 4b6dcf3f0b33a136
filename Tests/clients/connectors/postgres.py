"""Mirrors of a real PostgreSQL, and sinks into it. usage: postgres.py LEIBRIX FOLDER [CHECK...]

TEST_POSTGRES names another major version, and TEST_EARLIER the executable of an earlier release to upgrade from.
"""
import contextlib
import os
import signal
import subprocess
import urllib.request

from check import done, equal
from own_server import refusal
from peers import EARLIER, KILLS, Leibrix, Postgres, checked, eventually, repeating, running

# isort: split
import psycopg

SLOTS = "SELECT slot_name FROM pg_replication_slots UNION ALL SELECT pubname FROM pg_publication"
PGBENCH_SECONDS = os.environ.get("TEST_PGBENCH_SECONDS")
UNSAFE = """CREATE TABLE {0} (id int NOT NULL, n int) PARTITION BY LIST (id);
    CREATE TABLE {0}1 PARTITION OF {0} DEFAULT;
    CREATE UNIQUE INDEX {0}_key ON {0} (id); ALTER TABLE {0} REPLICA IDENTITY USING INDEX {0}_key;
    INSERT INTO {0} VALUES (1, 1)"""
LARGE = "(SELECT string_agg(md5(g::text), '') FROM generate_series(1, 500) g)"
ORDERS = {
    "id bigint PRIMARY KEY": "g", "n int": "0", "placed_at timestamptz": "now() - g * interval '1 day'",
    "shipped_at timestamp": "now()", "order_date date": "current_date - g", "sku varchar(20)": "'é''\\' || g",
    "returned smallint": "nullif(g % 3, 0)", "amount numeric(12,2)": "g / -7.0", "fx numeric": "g / 3.0",
    "weight float8": "random()", "paid boolean": "g % 2 = 0", "attrs jsonb": "jsonb_build_object('k', g, 'aa', 1.50)",
    "tags text[]": "ARRAY['a,b', NULL, '']", "token uuid": "gen_random_uuid()", "code char(4)": "'ab'",
    "raw bytea": "'\\x00ff'", "span interval": "'-1 day 02:00'", "clock time": "'23:59:59.5'", "ratio real": "0.1",
    "mood mood": "'fine'", "prices numeric(5,1)[]": "'{1,2.5}'",
}


def mirror(name, columns="id int PRIMARY KEY, n int", rows="VALUES (1, 1), (2, 2)", then=""):
    source.execute(f"CREATE TABLE {name} ({columns}); INSERT INTO {name} {rows}; {then}")
    server.execute(f"CREATE MIRROR {name} FROM shop.public.{name}")


def published(name):
    return bool(source.rows(f"SELECT 1 FROM pg_publication_rel WHERE prrelid = '{name}'::regclass"))


def same(name):
    query = f"SELECT * FROM {name} ORDER BY 1, 2"
    eventually(lambda: repr(server.rows(query)), repr(source.rows(query)))


def orders(first, last):
    return f"SELECT {', '.join(ORDERS.values())} FROM generate_series({first}, {last}) g"


with running:
    source, server = Postgres(), Leibrix()
    server.execute(f"CREATE CATALOG shop WITH (type = 'postgres', {source.options})")

    def upgrade():
        """mirrors of an earlier release go on without a snapshot, and one that harms its source is stopped"""
        with server.earlier_release():
            source.execute(f"CREATE TYPE tone AS ENUM ('low'); {UNSAFE.format('stored')}")
            mirror("kept", "id int, n tone", "VALUES (1, 'low')", "ALTER TABLE kept REPLICA IDENTITY FULL")
            server.run("CREATE MIRROR stored FROM shop.stored;\nALTER MIRROR kept PAUSE")
        source.execute("INSERT INTO kept VALUES (2, 'low')")
        server.restart()
        server.reports("mirror", "stored", "STOPPED", "replica identity")
        eventually(lambda: published("stored"), False)
        source.execute("UPDATE stored SET n = 2")
        server.execute("ALTER MIRROR kept RESUME")
        same("kept")
        equal((server.reloads("kept"), server.rows("SELECT max(verify_interval) FROM leibrix.mirrors")), (0, [(None,)]))
        server.run("VERIFY MIRROR kept;\nDROP MIRROR kept;\nDROP MIRROR stored")

    if EARLIER:
        checked(upgrade)

    @checked
    def load():
        """snapshots and kills under load lose and double nothing, and no reader sees part of a transaction"""
        source.execute(f"""CREATE TYPE mood AS ENUM ('fine'); CREATE TABLE orders ({", ".join(ORDERS)});
            INSERT INTO orders {orders(1, 50)};
            CREATE TABLE history (id int, n int); ALTER TABLE history REPLICA IDENTITY FULL""")
        writer = psycopg.connect(source.uri, autocommit=True)

        def transaction(n):
            writer.execute(f"""UPDATE orders SET n = n + 1 WHERE id = {n % 50 + 1}; INSERT INTO history VALUES (1, 1);
                INSERT INTO orders {orders(100 + n, 100 + n)}; DELETE FROM orders WHERE id = {90 + n}""")

        def applied():
            ((total, count),) = server.rows("SELECT sum(n), (SELECT count(*) FROM history) FROM orders")
            equal(total, count)
            return count

        with repeating(transaction):
            server.run("""CREATE MIRROR orders FROM shop.public.orders;
                CREATE MIRROR history FROM shop.history;
                CREATE MATERIALIZED VIEW total AS SELECT sum(n) FROM orders""")
            for kill in range(KILLS + 1):
                goal = applied() + 30
                eventually(lambda: applied() > goal)
                server.run("VERIFY MIRROR orders;\nVERIFY MIRROR history;\nREFRESH MIRROR history")
                if kill % 2:
                    server.execute("CHECKPOINT")
                server.restart()
        same("orders")
        same("history")
        server.expect("SELECT * FROM total", source.rows("SELECT sum(n) FROM orders"))
        equal(len(source.rows(SLOTS)), 2)

    @checked
    def changes():
        """TOASTed values, changed keys, equal rows without a key, partitions and TRUNCATE"""
        large = "(SELECT string_agg(md5(g::text), '') FROM generate_series(1, 500) g)"
        mirror("toast", "id int PRIMARY KEY, n int, body text", f"VALUES (1, 1, {large}), (2, 2, {large})")
        source.execute("""CREATE TABLE bag (a float8, b numeric(9,2)); ALTER TABLE bag REPLICA IDENTITY FULL;
            INSERT INTO bag VALUES ('NaN', 1), ('NaN', 1), (NULL, 2);
            CREATE TABLE parted (id int, n text, PRIMARY KEY (n, id)) PARTITION BY LIST (id);
            CREATE TABLE part PARTITION OF parted DEFAULT; INSERT INTO parted VALUES (1, 'a')""")
        server.run("CREATE MIRROR bag FROM shop.bag;\nCREATE MIRROR parted FROM shop.parted")
        for sql in ("UPDATE toast SET n = 5; UPDATE toast SET id = 3 WHERE id = 1; UPDATE parted SET n = 'b'",
                    "DELETE FROM bag WHERE ctid = '(0,1)'; UPDATE bag SET b = 3 WHERE a IS NULL; TRUNCATE part",
                    "INSERT INTO toast VALUES (8); TRUNCATE toast, bag; INSERT INTO toast VALUES (2)",
                    "INSERT INTO toast SELECT generate_series(10, 5000); DELETE FROM toast WHERE id > 12"):
            source.execute(sql)
            for name in "toast", "bag", "parted":
                same(name)

    @checked
    def schemas():
        """added columns and swapped tables follow, with their views; other changes stop that mirror alone"""
        for name in "grown", "viewed", "shrunk":
            mirror(name)
        mirror("odd", "id int PRIMARY KEY, n numeric(5,1)")
        server.execute("CREATE MATERIALIZED VIEW summed AS SELECT sum(n) FROM viewed")
        server.execute("CREATE MATERIALIZED VIEW of_shrunk AS SELECT n FROM shrunk")
        source.execute("""ALTER TABLE shrunk DROP n; UPDATE odd SET n = 'NaN'; ALTER TABLE grown ADD x serial;
            ALTER TABLE viewed ADD x int DEFAULT 7; INSERT INTO viewed VALUES (3, 3, 3)""")
        server.reports("mirror", "shrunk", "STOPPED", '"n" of public.shrunk was dropped')
        server.reports("mirror", "odd", "STOPPED", "NaN")
        same("grown")
        same("viewed")
        source.execute("""CREATE TABLE copy (LIKE viewed INCLUDING ALL); INSERT INTO copy VALUES (9, 9, 9);
            ALTER TABLE viewed RENAME TO retired; ALTER TABLE copy RENAME TO viewed; UPDATE odd SET n = 4""")
        server.expect("SELECT * FROM summed", [(9,)])
        server.refuses("REFRESH MIRROR shrunk", "was dropped")
        server.execute("REFRESH MIRROR odd")
        source.execute("UPDATE odd SET n = 5; UPDATE viewed SET n = 1")
        same("odd")
        same("viewed")

    @checked
    def harmless():
        """a table whose publication would make the source refuse writes is refused, or released when it becomes one"""
        source.execute(f"""{UNSAFE.format("unsafe")};
            CREATE TABLE derived (n int, twice int GENERATED ALWAYS AS (n * 2) STORED); INSERT INTO derived VALUES (1);
            ALTER TABLE derived REPLICA IDENTITY FULL;
            CREATE TABLE mixed (id int PRIMARY KEY, n int) PARTITION BY LIST (id);
            CREATE TABLE mixed1 PARTITION OF mixed DEFAULT; INSERT INTO mixed VALUES (1, 1)""")
        server.refuses("CREATE MIRROR unsafe FROM shop.unsafe", "public.unsafe1 has no usable replica identity")
        if source.VERSION >= 18:
            server.refuses("CREATE MIRROR derived FROM shop.derived", "generated column")
        else:
            server.execute("CREATE MIRROR derived FROM shop.derived")
        source.execute("UPDATE unsafe SET n = 2; UPDATE derived SET n = 2; ALTER TABLE unsafe1 REPLICA IDENTITY FULL")
        server.run("CREATE MIRROR unsafe FROM shop.unsafe;\nCREATE MIRROR mixed FROM shop.mixed")
        server.refuses("CREATE MIRROR m FROM shop.mixed1", "shares partitions")
        source.execute("UPDATE unsafe SET n = 3")
        same("unsafe")
        server.execute("ALTER MIRROR mixed PAUSE")
        source.execute("ALTER TABLE mixed1 REPLICA IDENTITY NOTHING")
        server.reports("mirror", "mixed", "STOPPED", "replica identity")
        eventually(lambda: published("mixed"), False)
        source.execute("DELETE FROM mixed; ALTER TABLE mixed1 REPLICA IDENTITY DEFAULT")
        server.run("ALTER MIRROR unsafe RESUME;\nCREATE MIRROR mixed1 FROM shop.mixed1")
        server.refuses("REFRESH MIRROR mixed", "shares partitions")

    @checked
    def unlogged():
        """changes that the log does not show lead to the source's rows, or stop the mirror"""
        source.execute("CREATE TYPE stage AS ENUM ('paid'); CREATE TYPE pair AS (a int)")
        source.execute("CREATE TYPE size AS ENUM ('s')")
        mirror("staged", "id int PRIMARY KEY, n stage[]", "VALUES (1, '{paid}')")
        mirror("paired", "id int PRIMARY KEY, n pair", "VALUES (1, '(1)')")
        mirror("sized", "id int PRIMARY KEY, n size", "VALUES (1, 's')")
        mirror("bounded", "id int PRIMARY KEY, n int[]", "VALUES (1, '{5}')")
        mirror("spans", "id int PRIMARY KEY, n interval", "VALUES (1, '1 day')")
        for name in "absent", "parent", "converted":
            mirror(name)
        ((slot,),) = server.rows("SELECT slot FROM leibrix.mirrors WHERE mirror = 'absent'")
        source.execute(f"""ALTER TYPE stage RENAME VALUE 'paid' TO 'settled'; ALTER TYPE pair ADD ATTRIBUTE b int;
            ALTER TYPE size ADD VALUE 'm'; UPDATE bounded SET n = '[0:1]={{5,6}}';
            CREATE TABLE heir () INHERITS (parent);
            ALTER TABLE converted ALTER n TYPE int USING n * 10; ALTER PUBLICATION {slot} DROP TABLE absent""")
        source.execute("INSERT INTO absent VALUES (3, 3); INSERT INTO sized VALUES (2, 'm')")
        # The mirror may have been faster.
        with contextlib.suppress(psycopg.errors.DuplicateObject, psycopg.errors.UniqueViolation):
            source.execute(f"ALTER PUBLICATION {slot} ADD TABLE absent")
        server.reports("mirror", "bounded", "STOPPED", "index 1")
        server.reports("mirror", "parent", "STOPPED", "public.heir inherits")
        server.refuses("REFRESH MIRROR parent", "inherits")
        eventually(lambda: server.rows("TABLE staged"), [(1, ["settled"])])
        for name in "paired", "sized", "absent", "converted":
            same(name)
        equal(server.reloads("sized"), 0)
        if source.VERSION >= 17:
            source.execute("UPDATE spans SET n = '-infinity'")
            server.reports("mirror", "spans", "STOPPED", "an interval is infinite")

    @checked
    def migrations():
        """columns are added, renamed, widened and dropped without a reload, also behind a backlog"""
        mirror("evolving", "id int PRIMARY KEY, n numeric(5,1), old text, gone int", "VALUES (1, 1.5, 'a', 1)")
        mirror("guarded")
        server.run("""CREATE INDEX ON evolving (gone);
            CREATE VIEW ids AS SELECT id FROM guarded;
            CREATE MATERIALIZED VIEW guarded_sum AS SELECT sum(n) FROM guarded;
            ALTER MIRROR evolving PAUSE""")
        for sql in ("INSERT INTO evolving VALUES (2, 2, 'b', 2)",
                    "ALTER TABLE guarded ADD x int", "UPDATE guarded SET x = 1",
                    "ALTER TABLE evolving ADD extra text; INSERT INTO evolving VALUES (3, 3, 'c', 3, 'x')",
                    "ALTER TABLE evolving RENAME old TO new; ALTER TABLE evolving DROP gone",
                    "ALTER TABLE evolving ALTER id TYPE bigint, ALTER n TYPE numeric(20,3)",
                    "INSERT INTO evolving VALUES (5000000000, 0.125, 'd', 'y')",
                    "UPDATE evolving SET new = 'z' WHERE id = 1"):
            source.execute(sql)
        server.execute("ALTER MIRROR evolving RESUME")
        for name in "evolving", "guarded":
            same(name)
            server.is_sound(name)
            equal(server.reloads(name), 0)
        equal(server.rows("SELECT verify_result FROM leibrix.mirrors WHERE mirror = 'evolving'"), [("EQUAL",)])
        server.restart()
        equal(server.rows("SELECT new, n::text FROM evolving WHERE id = 1"), [("z", "1.500")])
        source.execute("UPDATE guarded SET n = 5")
        server.expect("TABLE guarded_sum", [(10,)])
        source.execute("ALTER TABLE guarded RENAME n TO m; ALTER TABLE evolving ALTER n TYPE text")
        server.reports("mirror", "guarded", "STOPPED", "guarded_sum depends on it")
        same("evolving")

    @checked
    def enums():
        """enums keep the source's order through new and renamed labels; a notice says where they do not"""
        source.execute("""CREATE TYPE level AS ENUM ('low', 'high'); CREATE TABLE texts (id int PRIMARY KEY, n level);
            CREATE TABLE levels (LIKE texts INCLUDING ALL); INSERT INTO levels VALUES (1, 'high'), (2, 'low')""")
        notices = []
        with server.connect() as client:
            client.add_notice_handler(lambda notice: notices.append(notice.message_hint))
            client.execute("CREATE MIRROR texts FROM shop.texts WITH (ordered_enums = false)")
        assert "ordered_enums" in notices[0]
        create = "CREATE MIRROR levels FROM shop.levels WHERE {}".format
        server.refuses(create("n > 'low'"), "by its order")
        server.execute(create("n <> 'none'"))
        query = "SELECT min(n)::text, max(n)::text, string_agg(n::text, ' ' ORDER BY n) FROM levels WHERE n >= 'low'"
        for sql, reloads in ("SELECT", 0), ("ALTER TYPE level ADD VALUE 'medium' BEFORE 'high'", 0), (
                "INSERT INTO levels VALUES (3, 'medium')", 0), ("ALTER TYPE level RENAME VALUE 'high' TO 'extreme'", 1):
            source.execute(sql)
            server.expect(query, source.rows(query))
            equal(server.reloads("levels"), reloads)
        server.restart()
        server.run("VERIFY MIRROR levels;\nCREATE MATERIALIZED VIEW top AS SELECT max(n) FROM levels")
        equal(server.rows("TABLE top"), [("extreme",)])
        source.execute("ALTER TYPE level ADD VALUE 'beyond'")
        source.execute("INSERT INTO levels VALUES (4, 'beyond')")
        server.expect("TABLE top", [("beyond",)])

    @checked
    def policies():
        """a mirror's policy outlasts a new snapshot, follows a renamed column, and fails its users without it"""
        mirror("policed")
        server.execute("CREATE USER guest PASSWORD 'p'")
        server.execute("""GRANT SELECT ON policed TO guest; CREATE POLICY odd ON policed USING (n % 2 = 1);
            ALTER MIRROR policed ENABLE ROW LEVEL SECURITY""")
        server.execute("REFRESH MIRROR policed")
        source.execute("ALTER TABLE policed RENAME n TO m; INSERT INTO policed VALUES (3, 4), (4, 5)")
        server.expect("SELECT count(*) FROM policed", [(4,)])
        guest = server.connect("guest")
        equal(guest.execute("SELECT id, m FROM policed ORDER BY id").fetchall(), [(1, 1), (4, 5)])
        source.execute("ALTER TABLE policed DROP m; INSERT INTO policed VALUES (5)")
        server.expect("SELECT count(*) FROM policed", [(5,)])
        assert "policy_odd_lacks" in str(refusal(guest, "TABLE policed"))
        server.execute("DROP MIRROR policed")

    @checked
    def selections():
        """a column list and a row filter hold for the snapshot and the log, whose updates move rows in and out"""
        source.execute(f"""CREATE TABLE wide (id int PRIMARY KEY, secret int[], region text, body text);
            INSERT INTO wide VALUES (1, '{{{{1}}}}', 'eu', 'a'), (2, NULL, 'us', 'b'),
                (3, NULL, 'us', {LARGE}), (4, NULL, NULL, 'd')""")
        for clause, words in {"(region) FROM shop.wide": "lacks", "(id, none) FROM shop.wide": "does not have",
                              "(id) FROM shop.wide WHERE region = 'eu'": "WHERE", "FROM shop.wide WHERE id": "WHERE",
                              "FROM shop.wide WHERE now() > now()": "WHERE",
                              "FROM shop.wide WITH (verify_interval = 'often')": "verify_interval"}.items():
            server.refuses(f"CREATE MIRROR m {clause}", words)
        condition = "region IN ('eu', 'uk') AND id < 9"
        server.execute(f"CREATE MIRROR european (region, id, body) FROM shop.wide WHERE {condition}")
        for sql in ("SELECT", "UPDATE wide SET region = 'uk' WHERE id = 2; UPDATE wide SET region = 'us' WHERE id = 1",
                    "DELETE FROM wide WHERE id = 4; ALTER TABLE wide DROP secret, ADD other int DEFAULT 1",
                    "INSERT INTO wide VALUES (5, 'eu'), (10, 'eu'); UPDATE wide SET id = 11 WHERE id = 5",
                    "UPDATE wide SET region = 'eu' WHERE id = 3"):
            source.execute(sql)
            wanted = source.rows(f"SELECT region, id, body FROM wide WHERE {condition} ORDER BY id")
            server.expect("SELECT * FROM european ORDER BY id", wanted)
        server.execute("VERIFY MIRROR european")
        equal(server.reloads("european"), 0)

    @checked
    def verification():
        """under load, a change behind the log's back is found, also in the background, and its ranges are repaired"""
        source.execute("CREATE TABLE donor (); ALTER TABLE donor ADD x int DEFAULT 2")
        mirror("audited", then="""ALTER TABLE audited ADD x int DEFAULT 1;
            INSERT INTO audited SELECT generate_series(3, 200), 0""")
        result = "SELECT verify_result, verify_error IS NOT NULL FROM leibrix.mirrors WHERE mirror = 'audited'"
        writer = psycopg.connect(source.uri, autocommit=True)
        with repeating(lambda n: writer.execute(f"UPDATE audited SET n = n + 1 WHERE id = {3 + n % 198}")):
            server.execute("VERIFY MIRROR audited")
            equal(server.rows(result), [("EQUAL", False)])
            # The two oldest rows take their x from the catalog.
            source.execute("""UPDATE pg_attribute SET attmissingval = (SELECT attmissingval FROM pg_attribute
                WHERE attrelid = 'donor'::regclass AND attname = 'x')
                WHERE attrelid = 'audited'::regclass AND attname = 'x'""")
            server.execute("ALTER MIRROR audited SET (verify_interval = '1s', verify_repair = false)")
            server.expect(result, [("DIFFERENT", True)])
            server.execute("ALTER MIRROR audited SET (verify_interval = 'off')")
            login = {"Authorization": "Basic YWRtaW46cA=="}
            request = urllib.request.Request(f"http://127.0.0.1:{server.http_port}/metrics", None, login)
            with urllib.request.urlopen(request) as page:
                metrics = page.read().decode()
            for name, value in {"unverified": 1, "failed": 0}.items():
                assert f'leibrix_mirror_{name}{{tenant="default",mirror="audited"}} {value}' in metrics
            server.refuses("VERIFY MIRROR audited", "differs from public.audited")
            server.execute("VERIFY MIRROR audited REPAIR")
            equal(server.rows(result), [("REPAIRED", False)])
            server.execute("VERIFY MIRROR audited")
        same("audited")

    @checked
    def stalls():
        """neither a snapshot that waits for an open transaction, nor one that is too large, holds up other mirrors"""
        small = Leibrix("--table-memory", "8MB", folder=f"{server.folder}/small")
        source.execute("""CREATE TABLE lively (id int PRIMARY KEY); CREATE TABLE huge (id int, body text PRIMARY KEY);
            CREATE TABLE events (id int PRIMARY KEY) PARTITION BY LIST (id);
            CREATE TABLE events0 PARTITION OF events FOR VALUES IN (0)""")
        source.execute("INSERT INTO huge VALUES (0, 'kept')")
        small.execute(f"CREATE CATALOG shop WITH (type = 'postgres', {source.options})")
        for name in "lively", "huge", "events":
            small.execute(f"CREATE MIRROR {name} FROM shop.{name}")
        with psycopg.connect(source.uri) as blocker:
            blocker.execute("SELECT txid_current()")
            source.execute("""DROP TABLE events0; CREATE TABLE events1 PARTITION OF events DEFAULT;
                INSERT INTO events VALUES (1)""")
            small.reports("mirror", "events", "SNAPSHOTTING", "partitions changed")
            source.execute("INSERT INTO lively VALUES (1)")
            small.expect("TABLE lively", [(1,)])
            small.run("ALTER MIRROR lively PAUSE;\nALTER MIRROR lively RESUME")
        small.expect("TABLE events", [(1,)])
        source.execute("INSERT INTO huge SELECT g, repeat(md5(g::text), 100) FROM generate_series(1, 4000) g")
        source.execute("INSERT INTO lively VALUES (2)")
        small.reports("mirror", "huge", "STOPPED", "too large")
        small.expect("SELECT count(*) FROM lively", [(2,)])
        small.restart()
        equal(small.rows("TABLE huge"), [(0, "kept")])
        small.run("DROP MIRROR lively;\nDROP MIRROR huge;\nDROP MIRROR events;\nDROP CATALOG shop")
        small.__exit__()

    @checked
    def batches():
        """a snapshot larger than table_memory loads, and binary COPY gives the values that the log does"""
        columns = {name: sql for name, sql in ORDERS.items() if "[]" not in name}
        columns |= {"big numeric(38,10)": "g * -98765432109876543210.0123456789", "tiny numeric(4,4)": "g / 10000.0",
                    "whole numeric(9)": "g * 10000", "host inet": "'10.0.0.1'", "doc json": "'{ }'",
                    "blank bpchar": "'a '",
                    "until timestamp": "(ARRAY['infinity', '-infinity', '0044-03-15 BC', NULL])[g % 4 + 1]::timestamp",
                    "since date": "(ARRAY['infinity', '-infinity', '0044-03-15 BC', NULL])[g % 4 + 1]::date",
                    "body text": "CASE WHEN g > 8 THEN repeat(md5(g::text), 250) ELSE repeat('x', g + 7) END"}
        source.execute(f"""DO $$ BEGIN CREATE TYPE mood AS ENUM ('fine'); EXCEPTION WHEN duplicate_object THEN END $$;
            CREATE TABLE bulk ({", ".join(columns)}); CREATE TABLE hollow (id int PRIMARY KEY);
            INSERT INTO bulk SELECT {", ".join(columns.values())} FROM generate_series(0, 2500) g""")
        small = Leibrix("--table-memory", "8MB", folder=f"{server.folder}/bulk")
        small.execute(f"CREATE CATALOG shop WITH (type = 'postgres', {source.options})")
        small.run("CREATE MIRROR bulk FROM shop.bulk;\nCREATE MIRROR hollow FROM shop.hollow")
        small.restart()
        # This reads the source as text, as the log does.
        small.execute("VERIFY MIRROR bulk")
        totals = "SELECT count(*), sum(length(body)) FROM bulk"
        equal(small.rows(totals), source.rows(totals))
        source.execute("CREATE TABLE unfit (id int PRIMARY KEY, n numeric(5,2)); INSERT INTO unfit VALUES (1, 'NaN')")
        small.refuses("CREATE MIRROR unfit FROM shop.unfit", "cannot be mirrored")
        small.run("DROP MIRROR bulk;\nDROP MIRROR hollow;\nDROP CATALOG shop")
        small.__exit__()

    @checked
    def silence():
        """a frozen source is not STREAMING, and does not hold up PAUSE"""
        mirror("frozen")
        processes = [source.process.pid, *(pid for (pid,) in source.rows("SELECT pid FROM pg_stat_activity"))]
        try:
            for pid in processes:
                with contextlib.suppress(ProcessLookupError):
                    os.kill(pid, signal.SIGSTOP)
            server.reports("mirror", "frozen", "RETRYING")
            server.execute("ALTER MIRROR frozen PAUSE")
        finally:
            for pid in processes:
                with contextlib.suppress(ProcessLookupError):
                    os.kill(pid, signal.SIGCONT)
        server.execute("ALTER MIRROR frozen RESUME")
        server.is_sound("frozen")

    @checked
    def readers():
        """a plain read never fails or errs while its table is truncated, or gains and loses columns"""
        server.run("CREATE TABLE shifting (id int);\nINSERT INTO shifting VALUES (0)")
        writer = server.connect()

        def change(n):
            writer.execute(f"BEGIN; TRUNCATE shifting; INSERT INTO shifting (id) VALUES ({n * 1000}); COMMIT")
            writer.execute("ALTER TABLE shifting DROP x" if n % 2 else "ALTER TABLE shifting ADD x text")

        with repeating(change):
            for _ in range(60 * KILLS):
                equal(len(server.rows("SELECT * FROM shifting ORDER BY 1")), 1)
                equal(len(server.rows("SELECT *, rank() OVER () FROM shifting WHERE id % 1000 = 0")), 1)
                equal(server.rows("SELECT count(*) FROM shifting WHERE id >= 0 HAVING min(id) = max(id)"), [(1,)])

    def pgbench():
        """verification raises no false alarm under pgbench, and costs the source one scan"""
        command = [f"{source.BIN}/pgbench", source.uri]
        subprocess.run([*command, "-iq"], check=True, capture_output=True)
        source.execute("ALTER TABLE pgbench_history REPLICA IDENTITY FULL")
        names = [f"pgbench_{name}" for name in ("accounts", "branches", "tellers", "history")]
        for name in names:
            server.execute(f"CREATE MIRROR {name} FROM shop.{name}")
        rounds = 0
        command += ["-n", "-c4", "-R200", f"-T{PGBENCH_SECONDS}"]
        with subprocess.Popen(command, stdout=subprocess.DEVNULL) as load:
            while load.poll() is None:
                rounds += 1
                for name in names:
                    server.execute(f"VERIFY MIRROR {name}")
                with contextlib.suppress(subprocess.TimeoutExpired):
                    load.wait(15)
        print(f"     {rounds} verifications of each table")
        equal(load.returncode, 0)
        # The snapshot, the primary key and VACUUM may add one each.
        ((scans,),) = source.rows("SELECT seq_scan FROM pg_stat_user_tables WHERE relname = 'pgbench_accounts'")
        assert rounds <= scans <= rounds + 3, (rounds, scans)

    def million():
        """verifying a million rows costs the source at most 3 sequential scans, and so does repairing them"""
        def scans():
            # A session's counts are complete when it has ended.
            others = "SELECT count(*) FROM pg_stat_activity WHERE query LIKE '%million%' AND pid <> pg_backend_pid()"
            eventually(lambda: source.rows(others), [(0,)])
            return source.rows("SELECT seq_scan FROM pg_stat_user_tables WHERE relname = 'million'")[0][0]

        mirror("million", rows="SELECT g, g FROM generate_series(1, 1000000) g")
        source.execute("SELECT pg_stat_force_next_flush()")
        for statement in "VERIFY MIRROR million", "VERIFY MIRROR million REPAIR":
            before = scans()
            server.execute(statement)
            eventually(lambda: scans() > before)
            print(f"     {statement}: {scans() - before} sequential scans")
            assert scans() - before <= 3

    if PGBENCH_SECONDS:
        checked(pgbench)
        checked(million)

    @checked
    def slots():
        """the slot advances past other tables' writes; a recreated slot leads to a new snapshot"""
        mirror("quiet")
        source.execute("CREATE TABLE busy AS SELECT generate_series(1, 10000)")
        ((end,),) = source.rows("SELECT pg_current_wal_lsn()")
        eventually(lambda: source.rows(f"SELECT confirmed_flush_lsn >= '{end}' FROM pg_replication_slots"), [(True,)])
        server.expect("SELECT lag_bytes, lag_ms FROM leibrix.mirrors WHERE mirror = 'quiet'", [(0, 0)])
        source.stop()
        server.reports("mirror", "quiet", "RETRYING", "PostgreSQL")
        server.__exit__()
        source.start()
        slot = source.rows(SLOTS)[0][0]
        source.execute(f"SELECT pg_drop_replication_slot('{slot}'); DELETE FROM quiet WHERE id = 1")
        source.execute(f"SELECT pg_create_logical_replication_slot('{slot}', 'pgoutput')")
        server.restart()
        same("quiet")

    @checked
    def refusals():
        """a mirror is read-only, and what cannot be mirrored is refused"""
        mirror("fixed")
        for sql in ("INSERT INTO fixed VALUES (5, 5)", "UPDATE fixed SET n = 0 WHERE id = 1", "DELETE FROM fixed",
                    "TRUNCATE fixed", "ALTER TABLE fixed ADD x int", "ALTER TABLE fixed RENAME n TO m",
                    "CREATE UNIQUE INDEX ON fixed (n)", "ALTER TABLE fixed ADD CHECK (n < 9)"):
            server.refuses(sql, "is a mirror")
        server.run("""CREATE INDEX ON fixed (n);
            CREATE MIRROR IF NOT EXISTS fixed FROM shop.fixed;
            CREATE TABLE alike (LIKE fixed INCLUDING ALL);
            INSERT INTO alike SELECT * FROM fixed;
            CREATE DATASET pulled FROM shop.public.fixed;
            REFRESH DATASET pulled;
            DROP DATASET pulled;
            CREATE USER reader PASSWORD 'p';
            GRANT SELECT ON fixed TO reader""")
        source.execute("UPDATE fixed SET n = 7; CREATE TABLE keyless (n int); CREATE VIEW seen AS SELECT 1")
        reader = server.connect("reader")
        eventually(lambda: reader.execute("SELECT count(*) FROM fixed WHERE n = 7").fetchall(), [(2,)])
        server.refuses("CREATE MIRROR m FROM shop.fixed", "permission denied", reader)
        server.refuses("DROP MIRROR fixed", "must be owner", reader)
        for name, words in {"shop.keyless": "replica identity", "shop.seen": "not a logged table", "shop": "no table",
                            "shop.none": "no table", "none.t": "does not exist", "shop.fixed": "already has"}.items():
            server.refuses(f"CREATE MIRROR m FROM {name}", words)
        server.refuses("DROP MIRROR alike", "does not exist")
        server.refuses("DROP CATALOG shop", "depends on")
        # A snapshot waits for the source's open transactions, and can be cancelled meanwhile.
        with psycopg.connect(source.uri) as blocker, server.connect() as impatient:
            blocker.execute("UPDATE fixed SET n = 8")
            impatient.execute("SET statement_timeout = '300ms'")
            server.refuses("REFRESH MIRROR fixed", "timeout", impatient)
        same("fixed")

    @checked
    def dropping():
        """the last mirror takes the slot and the publication with it"""
        for (name,) in server.rows("SELECT mirror FROM leibrix.mirrors"):
            server.execute(f"DROP MIRROR {name} CASCADE")
        eventually(lambda: source.rows(SLOTS), [])
        mirror("brief")
        server.run("DROP TABLE brief;\nDROP CATALOG shop")
        equal(source.rows(SLOTS), [])

    @checked
    def appends():
        """a sink writes each row once through kills, and through an outage that outlasts several checkpoints"""
        source.execute("CREATE TABLE appended (id int)")
        server.run(f"""CREATE SOURCE fed (id int);
            CREATE SINK appended AS SELECT id FROM fed INTO POSTGRES (uri = '{source.uri}', table = 'appended')""")

        def settled(count):
            eventually(lambda: source.rows("SELECT count(*), count(DISTINCT id) FROM appended"), [(count, count)])

        count = server.feed_through_kills("fed", settled)
        server.execute("CHECKPOINT")
        source.stop()
        for number in range(4):
            server.execute(f"INSERT INTO fed VALUES ({count + number})")
            server.refuses("CHECKPOINT", "does not take its rows")
        server.restart()
        source.start()
        settled(count + 4)
        source.execute("UPDATE leibrix_sink_epochs SET epoch = epoch + 1000")
        server.execute("INSERT INTO fed VALUES (-1)")
        server.reports("sink", "appended", "RETRYING", "never wrote")
        server.execute("DROP SINK appended")

    @checked
    def upserts():
        """a sink with a key keeps a table equal to a changing one"""
        table = """CREATE TABLE stock (id int PRIMARY KEY, s text, d numeric(9,2), f float8, ts timestamptz, raw bytea,
            ok boolean, token uuid, span interval)"""
        source.execute(table)
        server.execute(table)
        sink = f"CREATE SINK upserts AS SELECT * FROM stock INTO POSTGRES ({source.options}, {{}})".format
        server.refuses(sink("table = 'stock'"), "needs a key")
        server.refuses(sink("table = 'stock', key = 's'"), "no unique")
        server.refuses(sink("table = 'none', key = 'id'"), "does not exist")
        server.execute(sink("table = 'public.stock', key = 'id'"))
        for sql in (r"""INSERT INTO stock SELECT g, E'a",\n\\.\n', -0.5, '-Infinity', now(), '\x00', true,
                        gen_random_uuid(), '-1 day 02:00' FROM generate_series(1, 3) g""",
                    "UPDATE stock SET id = id + 1, s = '', d = NULL", "DELETE FROM stock WHERE id = 3"):
            server.execute(sql)
            query = "SELECT * FROM stock ORDER BY 1"
            eventually(lambda: source.rows(query), server.rows(query))

    @checked
    def tenants():
        """a tenant's mirror resumes after a restart before anybody connects"""
        source.execute("CREATE TABLE owned (id int PRIMARY KEY)")
        tenant = server.tenant("acme", f"hosts = ['127.0.0.1:{source.port}']")
        tenant.execute(f"CREATE CATALOG shop WITH (type = 'postgres', uri = '{source.uri}')")
        tenant.execute("CREATE MIRROR owned FROM shop.owned")
        tenant.execute("CREATE STREAM owned_changes AS SELECT id FROM owned")
        server.process.terminate()
        equal(server.process.wait(60), 0)
        source.execute("INSERT INTO owned VALUES (1)")
        server.restart()
        eventually(lambda: source.rows("SELECT bool_or(active) FROM pg_replication_slots"), [(True,)])
        eventually(lambda: server.connect("acme").execute("SELECT * FROM owned").fetchall(), [(1,)])
        # It disconnects while the tenant lacks its host.
        tenant = server.connect("acme")
        server.execute("ALTER TENANT acme SET (hosts = NULL)")
        eventually(lambda: tenant.execute("SELECT error LIKE '%may not use%' FROM leibrix.mirrors").fetchone(), (True,))
        source.execute("INSERT INTO owned VALUES (2)")
        server.execute(f"ALTER TENANT acme SET (hosts = ['127.0.0.1:{source.port}'])")
        eventually(lambda: tenant.execute("SELECT count(*) FROM owned").fetchone(), (2,))

done()
