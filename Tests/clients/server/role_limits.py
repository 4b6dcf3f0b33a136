"""Limits on roles, and latency targets. usage: role_limits.py LEIBRIX FOLDER"""

import re
import sys
from concurrent.futures import ThreadPoolExecutor

from check import checked, done, equal
from own_cluster import failure, get, one
from own_server import Server, parquet_lake, refusal
from waiting import until

program, folder = sys.argv[1:3]
ENDLESS = "SELECT max(a.i + b.i * c.i) FROM range(100000) a(i), range(100000) b(i), range(100000) c(i)"
# What a session may try, to be rid of its limits.
ESCAPES = [
    "SET statement_timeout = 0",
    "SET default_transaction_read_only = off",
    "SELECT set_config('transaction_read_only', 'off', false)",
    "ALTER ROLE ann SET statement_timeout = 0",
    "SET ROLE free",
    "RESET ALL",
    "DISCARD ALL",
]


def limit(options):
    """Gives these limits alone to the role `unit`, of which ann and bob are members."""
    names = "read_only statement_timeout max_result_rows max_scan_rows concurrency cpu_quota latency_target".split()
    server.execute(f"ALTER ROLE unit SET ({', '.join(f'{name} = NULL' for name in names)})")
    server.execute(f"ALTER ROLE unit SET ({options})")


def over_http(sql):
    status, text = get(server.http_port, "/query", "ann:p", {"sql": sql})
    return text if status >= 400 or '"error"' in text else ""


def holds(sql, words, *inner):
    """`sql` fails with these words after each escape and over HTTP, and so do the `inner` statements."""
    with server.connect("ann") as ann:
        for escape in ["SELECT 1", *ESCAPES]:
            failure(ann.execute, escape)
            assert words in str(refusal(ann, sql)), escape
        for statement in inner:
            assert words in str(refusal(ann, statement)), statement
    assert words in over_http(sql)


def metric(login, name, labels):
    found = re.search(rf"^{name}\{{{labels}\}} (\S+)$", get(server.http_port, "/metrics", login)[1], re.M)
    return found and float(found[1])


with Server(program, folder, "--threads", "2") as server:
    server.execute(parquet_lake(f"{folder}/lake"))
    server.execute("""
        CREATE ROLE unit; CREATE ROLE free; CREATE USER ann PASSWORD 'p' IN ROLE unit, free;
        CREATE USER bob PASSWORD 'p' IN ROLE unit; CREATE USER other PASSWORD 'p';
        CREATE USER boss SUPERUSER PASSWORD 'p'; CREATE TABLE notes (id int PRIMARY KEY); CREATE SEQUENCE numbers;
        GRANT ALL ON notes TO PUBLIC; GRANT ALL ON SEQUENCE numbers TO PUBLIC; GRANT SELECT ON t TO PUBLIC;
        CREATE FUNCTION run(sql text) RETURNS int SECURITY DEFINER LANGUAGE plpgsql
            AS $$ BEGIN EXECUTE sql; RETURN 1; END $$""")

    @checked
    def _():
        """limits are set, shown and removed in a transaction, and bad ones are refused"""
        shown = """SELECT read_only, statement_timeout_ms, cpu_quota_ms, cpu_quota_period
            FROM leibrix.users WHERE name = 'r' """
        server.execute("CREATE USER r PASSWORD 'p' WITH (read_only = true, cpu_quota = '2 minutes')")
        server.execute("ALTER ROLE r SET (statement_timeout = '3s', cpu_quota_period = 'month', read_only = NULL)")
        server.execute("BEGIN; ALTER ROLE r SET (statement_timeout = '9s'); ROLLBACK")
        equal(server.execute(shown).fetchone(), (False, 3_000, 120_000, "month"))
        bad = "concurrency = 0", "cpu_quota = 5", "cpu_quota = '1 month'", "cpu_quota_period = 'week'", "memory = NULL"
        for option in bad:
            equal(refusal(server, f"ALTER ROLE r SET ({option})").sqlstate, "22023")
        assert "administrator" in str(refusal(server, "ALTER ROLE boss SET (read_only = true)"))
        for role in "ann", "unit":
            equal(refusal(server.connect("ann"), f"ALTER ROLE {role} SET (read_only = false)").sqlstate, "42501")

    @checked
    def _():
        """read_only holds for members, at once, and in a function of an administrator"""
        with server.connect("ann") as ann:
            ann.execute("BEGIN; INSERT INTO notes VALUES (1)")
            limit("read_only = true")
            assert "unit" in refusal(ann, "INSERT INTO notes VALUES (2)").diag.message_hint
            ann.execute("ROLLBACK")
            equal(one(ann, "SHOW transaction_read_only"), "on")
        inner = "SELECT run('DELETE FROM notes')", "SELECT nextval('numbers')", "CREATE TEMP TABLE x (i int)"
        holds("INSERT INTO notes VALUES (2)", "read-only", *inner, "BEGIN READ WRITE")
        with server.connect("boss") as boss:
            boss.execute("SET ROLE unit")
            equal(refusal(boss, "DELETE FROM notes").sqlstate, "25006")
            boss.execute("RESET ROLE")
            boss.execute("DELETE FROM notes")

    @checked
    def _():
        """statement_timeout, max_result_rows and max_scan_rows hold, also for cached results and with on_limit"""
        limit("max_result_rows = 5")
        some = "SELECT i FROM t WHERE i < 6"
        equal(len(server.connect("other").execute(some).fetchall()), 6)
        holds(some, "max_result_rows", f"BEGIN; DECLARE c CURSOR FOR {some}; FETCH ALL c")
        limit("max_scan_rows = 1000")
        server.execute("""ALTER TENANT "default" SET (on_limit = 'source')""")
        scan = "SELECT mode() WITHIN GROUP (ORDER BY h) FROM t"
        holds(scan, "the limit max_scan_rows", f"SELECT run('{scan}')", f"CREATE TEMP TABLE x AS {scan}")
        server.execute("CREATE TABLE few AS SELECT i FROM range(400) r(i); GRANT SELECT ON few TO PUBLIC")
        loop = "DO $$ BEGIN FOR n IN 1..{} LOOP PERFORM max(i) FROM few WHERE random() < 2; END LOOP; END $$"
        caught = "BEGIN PERFORM max(i) FROM few WHERE random() < 2; EXCEPTION WHEN OTHERS THEN NULL; END;"
        calls = "SELECT run('SELECT max(i) FROM few WHERE random() < 2') FROM range(3)"
        holds(loop.format(3), "max_scan_rows", calls, f"DO $$ BEGIN {caught * 3} PERFORM 1 FROM few; END $$")
        with server.connect("ann") as ann:
            for sql in loop.format(2), loop.format(2), "SELECT sum(run('SELECT 1')) FROM few WHERE i < 20":
                ann.execute(sql)
            limit("statement_timeout = '5s'")
            for own, shown in ("0", "5s"), ("'9s'", "5s"), ("'3s'", "3s"):
                ann.execute(f"SET statement_timeout = {own}")
                equal(one(ann, "SHOW statement_timeout"), shown)
        limit("statement_timeout = '100ms'")
        holds(ENDLESS, "statement timeout", f"SELECT run('{ENDLESS}')", "DO $$ BEGIN LOOP END LOOP; END $$")

    @checked
    def _():
        """max_result_rows holds for statements that lock or write, and undoes them; a function's rows do not count"""
        server.execute("""
            CREATE TABLE items (id int PRIMARY KEY, kind int, n int); CREATE INDEX ON items (kind);
            INSERT INTO items SELECT i, 1, 0 FROM range(6) r(i); GRANT ALL ON items TO PUBLIC;
            CREATE FUNCTION ids() RETURNS SETOF int LANGUAGE plpgsql AS $$ BEGIN
                PERFORM id FROM items FOR UPDATE; RETURN QUERY SELECT id FROM items; END $$""")
        limit("max_result_rows = 5")
        insert = "INSERT INTO notes SELECT id FROM items RETURNING *"
        statements = [
            "SELECT * FROM items FOR UPDATE", insert, f"WITH w AS ({insert}) SELECT * FROM w", "SELECT * FROM ids()",
            "INSERT INTO notes VALUES (1), (2), (3), (4), (5), (6) RETURNING id", "DELETE FROM items RETURNING id",
            "UPDATE items SET n = n + 1 WHERE kind = 1 RETURNING id", f"COPY ({insert}) TO STDOUT",
            "BEGIN; DECLARE c CURSOR FOR SELECT * FROM items FOR UPDATE; FETCH ALL c",
        ]
        holds("SELECT * FROM items FOR KEY SHARE", "max_result_rows", *statements)
        state = "SELECT count(*), sum(n), (SELECT count(*) FROM notes) FROM items"
        equal(server.execute(state).fetchone(), (6, 0, 0))
        with server.connect("ann") as ann:
            equal(one(ann, "SELECT count(*) FROM ids()"), 6)
            equal(one(ann, "WITH w AS (UPDATE items SET n = 0 RETURNING id) SELECT count(*) FROM w"), 6)
            equal(len(ann.execute("UPDATE items SET n = 0 WHERE id < 5 RETURNING id").fetchall()), 5)
            equal(ann.execute("UPDATE items SET n = 0").rowcount, 6)
            with ann.transaction(force_rollback=True):
                for write in statements[4:7]:
                    ann.execute(f"EXPLAIN ANALYZE {write}")

    @checked
    def _():
        """a statement that waits for a lock leaves its place to the lock's holder"""
        limit("concurrency = 1")
        bump = "SELECT run('UPDATE items SET n = n + 1 WHERE id = 1')"
        ann, bob = server.connect("ann"), server.connect("bob")
        ann.execute("SET statement_timeout = '30s'")
        for sql in bump, f"INSERT INTO notes {bump}", "SELECT pg_advisory_xact_lock(7)":
            ann.execute("BEGIN; UPDATE items SET n = n + 1 WHERE id = 1; SELECT pg_advisory_xact_lock(7)")
            bob.execute("SET lock_timeout = '20ms'")
            equal(refusal(bob, sql).sqlstate, "55P03")
            bob.execute("RESET lock_timeout")
            with ThreadPoolExecutor(1) as pool:
                waiting = pool.submit(bob.execute, sql)
                try:
                    until(lambda: one(server, "SELECT count(*) FROM leibrix.locks WHERE NOT granted"))
                    equal(one(ann, "SELECT count(*) FROM items WHERE random() < 2"), 6)
                finally:
                    ann.commit()
                waiting.result()
        equal(one(bob, "SELECT sum(n) FROM items"), 5)

    @checked
    def _():
        """members share a role's concurrency, which a function's queries do not need again"""
        limit("concurrency = 1")
        server.execute("""
            CREATE TABLE watched (id int); GRANT ALL ON watched TO PUBLIC;
            CREATE FUNCTION pass() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN RETURN NEW; END $$;
            CREATE TRIGGER pass BEFORE INSERT ON watched FOR EACH ROW EXECUTE FUNCTION pass()""")
        ann, bob = server.connect("ann"), server.connect("bob")
        ann.execute("DO $$ BEGIN INSERT INTO watched SELECT count(*) FROM t WHERE random() < 2; END $$")
        equal(one(ann, "SELECT run('SELECT max(h) FROM t WHERE random() < 2')"), 1)
        with ThreadPoolExecutor(1) as pool:
            scan = "SELECT max(hash(i)) FROM range(1000000000000000) r(i)"
            running = pool.submit(failure, ann.execute, scan)
            try:
                started = "SELECT count(*) FROM leibrix.queries WHERE state = 'running' AND query = %s"
                until(lambda: one(server, started, scan))
                bob.execute("SET statement_timeout = '200ms'")
                # It is listed before it has its place, and may never report progress.
                until(lambda: failure(bob.execute, "SELECT max(h) FROM t WHERE random() < 2"))
                waiting = "SELECT max(h) FROM t WHERE random() < 2", "INSERT INTO notes SELECT max(h) FROM t"
                for sql in *waiting, "DO $$ BEGIN NULL; END $$", "INSERT INTO watched VALUES (1)":
                    equal(refusal(bob, sql).sqlstate, "57014")
                equal(one(server.connect("other"), "SELECT count(*) FROM t WHERE random() < 2"), 200_000)
            finally:
                ann.cancel()
            equal(running.result().sqlstate, "57014")
        bob.execute("RESET statement_timeout")
        equal(one(bob, "SELECT count(*) FROM t WHERE random() < 2"), 200_000)
        assert one(bob, "SELECT sum(queued_ms) FROM leibrix.usage WHERE role = 'bob'") > 0

    @checked
    def _():
        """a latency_target counts the queries that miss it, and only users of its tenant see that"""
        limit("latency_target = '1 hour'")
        acme = server.tenant("acme", "latency_target = '1ms'")
        for session in server.connect("bob"), acme:
            session.execute("SELECT pg_sleep(0.01); CREATE TEMP TABLE x (i int)")
        names = "leibrix_latency_target_queries_total", "leibrix_latency_target_misses_total"
        equal([metric("boss:p", name, 'tenant="default",role="unit"') for name in names], [1, 0])
        until(lambda: [metric("boss:p", name, 'tenant="acme"') for name in names] == [1, 1])
        count = "leibrix_tenant_query_seconds_count"
        equal([metric(login, count, 'tenant="acme"') for login in ("acme:p", "ann:p", None)], [1, None, None])
        assert metric("ann:p", count, 'tenant="default"') and not metric("acme:p", count, 'tenant="default"')
        assert metric("boss:p", "leibrix_tenant_cpu_seconds_total", 'tenant="default"') is not None

    @checked
    def _():
        """a tenant's administrator limits its roles"""
        with server.connect("acme") as acme:
            acme.execute("CREATE USER guest PASSWORD 'p' WITH (max_result_rows = 2)")
        assert "max_result_rows" in str(refusal(server.connect("guest"), "SELECT * FROM range(3)"))

    @checked
    def _():
        """of the default tenant's users, only administrators see other tenants or checkpoint the engine"""
        with server.connect("acme"), server.connect("other") as other:
            for table in "queries", "sessions", "users", "tenants":
                seen = f"SELECT DISTINCT {'name' if table == 'tenants' else 'tenant'} FROM leibrix.{table} ORDER BY 1"
                equal(server.execute(seen).fetchall(), [("acme",), ("default",)])
                equal(other.execute(seen).fetchall(), [("default",)])
            readable = "SELECT DISTINCT relation FROM leibrix.visibility WHERE visible_to = 'all'"
            for (table,) in other.execute(readable).fetchall():
                rows = other.execute(f"SELECT * FROM leibrix.{table}").fetchall()
                assert not any("acme" in str(row) and "other" not in row for row in rows), table
            equal(one(other, "SELECT count(*) FROM pg_stat_activity WHERE usename = 'acme'"), 0)
            named = "SELECT count(*), to_regrole('acme') FROM pg_roles WHERE rolname = 'acme'"
            equal(other.execute(named).fetchone(), (0, None))
            for name in "checkpoint", "force_checkpoint":
                equal(refusal(other, f"SELECT * FROM {name}()").sqlstate, "42501")
        equal(refusal(server, 'CREATE ROLE "boss@acme"').sqlstate, "42710")

    @checked
    def _():
        """a cpu_quota stops a running query or loop, and then refuses the members' statements"""
        loop = "DO $$ BEGIN LOOP BEGIN LOOP END LOOP; EXCEPTION WHEN OTHERS THEN NULL; END; END LOOP; END $$"
        for quota, sql in ("100ms", loop), ("500ms", ENDLESS):
            limit(f"cpu_quota = '{quota}', cpu_quota_period = 'month'")
            assert "cpu_quota" in str(refusal(server.connect("ann"), sql))
        holds("SELECT 1", "cpu_quota", "INSERT INTO notes VALUES (5)")
        assert "renewed" in refusal(server.connect("bob"), "SELECT 1").diag.message_hint
        equal(one(server.connect("other"), "SELECT 1"), 1)

    server.process.terminate()
    server.process.wait()

with Server(program, folder) as server:

    @checked
    def _():
        """a restart does not renew a cpu_quota, and raising it does"""
        bob = server.connect("bob")
        assert "cpu_quota" in str(refusal(bob, "SELECT 1"))
        server.execute("ALTER ROLE unit SET (cpu_quota = '1 hour')")
        equal(one(bob, "SELECT 1"), 1)


done()
