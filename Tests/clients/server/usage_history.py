"""leibrix.usage, query_shapes and loads over a seeded day. usage: usage_history.py LEIBRIX FOLDER [SEED]

The server is started again for each part of the day, with its clock set to that time. The process of the tenant acme
keeps the machine's clock.
"""

import collections
import glob
import math
import os
import random
import sys
import time

from check import checked, done, equal
from own_cluster import failure, get, one, tenant_process, with_clock
from own_server import Server, parquet_lake
from suspension import add_tenant, await_suspension
from waiting import until

program, folder = sys.argv[1:3]
dice = random.Random(int(sys.argv[3]) if len(sys.argv) > 3 else 1)
USERS = {"ann": "default", "bob": "default", "acme": "acme", "inner": "inner"}
TILE = "SELECT mode() WITHIN GROUP (ORDER BY h % 1000) FROM t WHERE i > {}"
# With their kinds, and the classes of their failures.
STATEMENTS = [
    (TILE, "query", None),
    ("SELECT id FROM notes WHERE id = {}", "query", None),
    ("SELECT twice({})", "query", None),
    ("INSERT INTO notes VALUES ({}) ON CONFLICT DO NOTHING", "write", None),
    ("DROP TABLE IF EXISTS gone{}", "ddl", None),
    ("SET lock_timeout = {}", "other", None),
    ("SELECT missing FROM t WHERE i = {}", "query", "invalid"),
    ("SELECT ('x' || i)::int FROM t WHERE i > {}", "query", "invalid"),
    ("SELECT 'unclosed {}", "query", "invalid"),
    ("INSERT INTO notes VALUES (-1), (-1), ({})", "write", "invalid"),
]
SCHEMA = """CREATE TABLE notes (id int PRIMARY KEY); GRANT ALL ON notes TO PUBLIC; GRANT SELECT ON t TO PUBLIC;
    CREATE FUNCTION twice(n int) RETURNS int LANGUAGE plpgsql AS $$ BEGIN PERFORM FROM notes; RETURN 2 * n; END $$"""
P95 = """WITH b AS (SELECT ms, sum(n) AS n FROM (SELECT unnest(latency_ms) AS ms, unnest(latency_counts) AS n
            FROM leibrix.usage WHERE kind = 'query' AND application = %s) u GROUP BY 1),
        c AS (SELECT ms, sum(n) OVER (ORDER BY ms) AS below, sum(n) OVER () AS total FROM b)
    SELECT min(ms) FROM c WHERE below >= 0.95 * total"""
statements, failures = collections.Counter(), collections.Counter()
cpu_seconds = 0


def at(hours, *options):
    server = Server(program, folder, "--threads", "2", *options)
    server.command[:0] = with_clock(f"+{hours}h")
    return server


def connect(user, application):
    connection = server.connect(user)
    connection.execute(f"SET application_name = '{application}'")
    return connection


def work(count):
    for user in USERS:
        with connect(user, "day") as session:
            for sql, kind, wanted in dice.choices(STATEMENTS, k=count):
                error = failure(session.execute, sql.format(dice.randrange(1000)))
                equal(bool(error), bool(wanted))
                statements[user, kind] += 1
                failures[user, kind] += bool(error)


def stop():
    """Adds the CPU time that the kernel has counted for the server and all its descendants."""
    global cpu_seconds
    server.process.terminate()
    usage = os.wait4(server.process.pid, 0)[2]
    cpu_seconds += usage.ru_utime + usage.ru_stime


def counted(column):
    sql = f"SELECT role, kind, sum({column}) FROM leibrix.usage WHERE application = 'day' GROUP BY 1, 2"
    return {(role, kind): count for role, kind, count in server.execute(sql)}


def failed():
    outcomes = "labels IN ('outcome=failed', 'outcome=cancelled')"
    return one(server, f"SELECT sum(value) FROM leibrix.metrics WHERE {outcomes}")


def tenants_in(table, session):
    return {tenant for (tenant,) in session.execute(f"SELECT DISTINCT tenant FROM leibrix.{table}")}


with at(0) as server:
    server.execute(parquet_lake(f"{folder}/lake"))
    server.execute(SCHEMA)
    server.execute("CREATE ROLE finance; CREATE USER ann PASSWORD 'p' IN ROLE finance; CREATE USER bob PASSWORD 'p'")
    for name, options in ("acme", "auto_suspend = '1h'"), ("inner", "isolation = 'none'"):
        add_tenant(server, name, options, refresh="1h", rows=200_000)
        with server.connect(name) as own:
            own.execute(SCHEMA)
    work(40)
    stop()

with at(8) as server:
    work(20)
    server.execute("ALTER TENANT acme SET (auto_suspend = '200ms')")
    await_suspension(server, "acme")

    @checked
    def _():
        """a suspended tenant's usage and history are read without waking it"""
        equal(counted("statements"), statements)
        for table in "query_shapes", "loads":
            equal(tenants_in(table, server), set(USERS.values()))
        assert not tenant_process(server.process.pid, "acme")

    work(20)
    stop()

with at(24) as server:
    work(40)
    stop()

with at(30) as server:

    @checked
    def _():
        """after restarts and a suspension, usage has the clients' counts, and the processes' CPU time within a tenth"""
        equal((counted("statements"), counted("failures"), counted("failed_invalid")), (statements, failures, failures))
        sql = "SELECT sum(cpu_ms) / 1000, sum(cpu_ms) FILTER (WHERE kind = 'background') / 1000 FROM leibrix.usage"
        total, background = server.execute(sql).fetchone()
        kernel = cpu_seconds + server.processor_seconds()
        print(f"usage has {total:.2f} s of CPU, {background:.2f} s of it in the background; the kernel {kernel:.2f} s")
        assert math.isclose(total, kernel, rel_tol=0.1) and 0 < background < total
        sizes = "SELECT count(DISTINCT tenant) FROM leibrix.usage WHERE dataset_bytes > 0 AND kind = 'background'"
        equal(one(server, sizes), 3)
        assert one(server, "SELECT sum(scanned_rows) FROM leibrix.usage WHERE 'finance' = ANY(roles)") > 100_000
        assert one(server, "SELECT count(DISTINCT hour) FROM leibrix.usage WHERE role = 'ann'") >= 3
        equal(one(server, "SELECT sum(statements) FROM leibrix.usage WHERE kind = 'load'"), 3)

    @checked
    def _():
        """users see their own rows, and a tenant's administrator the tenant's"""
        with server.connect("ann") as ann, server.connect("acme") as acme, server.connect("inner") as inner:
            equal(ann.execute("SELECT DISTINCT role, scanned_rows FROM leibrix.usage").fetchall(), [("ann", None)])
            for table in "usage", "query_shapes", "query_shapes_by_day":
                equal([tenants_in(table, user) for user in (ann, acme, inner)], [{"default"}, {"acme"}, {"inner"}])
            equal(one(ann, "SELECT count(*) FROM leibrix.query_shapes_by_day WHERE query LIKE '%mode%'"), 0)

    @checked
    def _():
        """a shape has one row, and one for each day; later loads have higher numbers"""
        tile = """WHERE "user" = 'inner' AND query LIKE 'SELECT mode%'"""
        by_day = f"SELECT count(DISTINCT day), sum(calls) FROM leibrix.query_shapes_by_day {tile}"
        days, calls = server.execute(by_day).fetchone()
        assert days >= 2
        equal(server.execute(f"SELECT calls FROM leibrix.query_shapes {tile}").fetchall(), [(calls,)])
        server.execute("REFRESH DATASET t FULL")
        loads = "SELECT load_id FROM leibrix.loads WHERE tenant = 'default' ORDER BY started_at"
        first, second = server.execute(loads).fetchall()
        assert first < second

    @checked
    def _():
        """each way to fail is counted once, in its class and in the server's metric"""
        server.execute("CREATE TABLE closed (i int); CREATE TABLE late (i int UNIQUE DEFERRABLE INITIALLY DEFERRED)")
        server.execute("GRANT ALL ON late TO bob; ALTER ROLE bob SET (max_result_rows = 10)")
        bob, before = connect("bob", "faults"), failed()

        def copy():
            with bob.cursor().copy("COPY notes FROM STDIN") as rows:
                rows.write("many\n")

        sent = ["SELECT * FROM closed", "SELECT * FROM t", "INSERT INTO late VALUES (1), (1)"]
        assert all(failure(bob.execute, sql) for sql in sent) and failure(copy)
        assert bob.pgconn.exec_params(b"SELECT $1::int", [b"many"]).error_message
        bob.execute("SET statement_timeout = 50")
        assert failure(bob.execute, "SELECT pg_sleep(100)")
        sums = """SELECT sum(statements), sum(failures), sum(failed_denied), sum(failed_limit), sum(failed_invalid),
            sum(failed_timeout) FROM leibrix.usage WHERE application = 'faults' """
        equal(server.execute(sums).fetchone(), (7, 6, 1, 1, 3, 1))
        equal(failed() - before, 6)
        get(server.http_port, "/query", "bob:p", {"sql": "SELECT * FROM closed"})
        equal(failed() - before, 7)

    @checked
    def _():
        """the histogram's 95th percentile is within a bucket of the time that the statements took"""
        with connect("ann", "timed") as ann:
            seen = []
            for seconds in [0] * 9 + [0.2]:
                began = time.monotonic()
                ann.execute(f"SELECT pg_sleep({seconds})")
                seen.append((time.monotonic() - began) * 1000)
        assert 200 <= one(server, P95, "timed") <= max(seen) * 1.125

    @checked
    def _():
        """usage reaches the disk unasked, and kill -9 then loses none of it"""
        for user in "ann", "inner":
            connect(user, "killed").execute("SELECT 1")
        files = f"{folder}/data/history/*/usage/*.json"
        until(lambda: sum('"killed"' in open(path).read() for path in glob.glob(files)) == 2, seconds=60)
        server.process.kill()
        server.process.wait()
        with at(30) as again:
            equal(one(again, "SELECT sum(statements) FROM leibrix.usage WHERE application = 'killed'"), 2)


with at(40 * 24) as server:

    @checked
    def _():
        """after 40 days usage is still there, but shapes and loads are not; a new tenant has nothing of its namesake"""
        equal(counted("statements"), statements)
        equal((tenants_in("query_shapes", server), tenants_in("loads", server)), (set(), {"acme"}))
        with server.connect("acme") as acme:
            acme.execute("DROP DATASET t; DROP CATALOG lake; DROP TABLE notes; DROP FUNCTION twice")
        server.execute("DROP USER acme")
        server.execute("DROP TENANT acme")
        equal(one(server.tenant("acme"), "SELECT count(*) FROM leibrix.usage WHERE application = 'day'"), 0)


with at(40 * 24, "--usage-days", "10") as server:

    @checked
    def _():
        """usage_days removes older hours"""
        equal(counted("statements"), {})


done()
