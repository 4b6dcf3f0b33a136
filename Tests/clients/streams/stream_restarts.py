"""Views equal their queries over stops and kills, on two stream cores. usage: stream_restarts.py LEIBRIX FOLDER"""
import contextlib
import os
import sys

from check import checked, done, equal
from own_server import Server, psycopg, refusal
from streaming import rows, run

PROGRAM, FOLDER = sys.argv[1:3]
# One aggregate for each layout of state.
RETRACTING = """count(*) AS n, sum(id) AS whole, sum(x) AS exact, sum(d) AS float, max(s) AS most,
    arg_min(s, id) AS arg,
    count(DISTINCT s) AS kinds, round(stddev(d) * 1e4) AS spread, round(covar_pop(d, id) * 7) AS covariance"""
VIEWS = {
    "of_table": f"SELECT k, {RETRACTING} FROM t GROUP BY k",
    "mart.of_table": f"SELECT k, {RETRACTING} FROM t GROUP BY k",
    "of_source": f"SELECT k, {RETRACTING}, bit_xor(id) AS bits, bool_and(id > 3) AS later FROM events GROUP BY k",
    "joined": "SELECT a.id, b.s FROM t a, t b, t c WHERE a.id = c.id AND b.id = c.id AND a.x >= b.x",
}


def compare(server):
    for view, query in VIEWS.items():
        wanted = rows(server, query.replace("events", "history") + " ORDER BY 1")
        equal(rows(server, f"SELECT * FROM {view} ORDER BY 1"), wanted)
    equal(rows(server, "SELECT * FROM asked ORDER BY 1"), rows(server, "SELECT id, id / 32 FROM t ORDER BY 1"))
    equal(rows(server, "SELECT state, error, count(*) FROM leibrix.streams GROUP BY 1, 2"), [("RUNNING", None, 5)])


def create(server):
    for relation in "TABLE t", "TABLE history", "SOURCE events":
        server.execute(f"CREATE {relation} (id int, k int, x numeric, d float8, s text)")
    run(server, """CREATE SCHEMA mart;
        CREATE TABLE lives AS SELECT g AS k, 0 AS life FROM generate_series(0, 7) g;
        CREATE MATERIALIZED VIEW asked AS
            SELECT t.id, l.life FROM t JOIN lives FOR SYSTEM_TIME AS OF PROCTIME() AS l ON t.k = l.k;
        CREATE TABLE target (k int PRIMARY KEY, id int);
        CREATE SINK copying AS SELECT k, id FROM t INTO TABLE target""")
    for view, query in VIEWS.items():
        server.execute(f"CREATE MATERIALIZED VIEW {view} AS {query}")


@checked
def restarts():
    """state is restored after a stop and after a kill"""
    for life, ending in enumerate(["stop", "kill", "stop", "kill"]):
        with Server(PROGRAM, f"{FOLDER}/cores", "--stream-cores", "2") as server:
            if life == 0:
                create(server)
            server.execute(f"UPDATE lives SET life = {life}")
            for relation in "t", "history", "events":
                server.execute(f"""INSERT INTO {relation} SELECT g, g % 8, g * 100000000.25, g % 7, md5(g::text)
                    FROM generate_series({life * 32}, {life * 32 + 31}) g""")
            server.execute(f"DELETE FROM t WHERE id % 5 = {life} OR id >= 96")
            compare(server)
            if ending == "stop":
                server.process.terminate()
                equal(server.process.wait(), 0)
            if life == 3:
                server.execute("CHECKPOINT")
                equal(rows(server, "SELECT count(*) FROM target JOIN t USING (k, id)"), [(8,)])


@checked
def migration():
    """a crash before or after a migration's commit leaves the old view or the new one, incremental"""
    folder = f"{FOLDER}/migration"
    for step, total in ("views-parked", 2), ("views-committed", 30):
        os.environ["LEIBRIX_FAULT"] = step
        with Server(PROGRAM, folder) as server:
            run(server, """CREATE TABLE IF NOT EXISTS t AS SELECT 1 AS a, 10 AS b;
                CREATE MATERIALIZED VIEW IF NOT EXISTS v AS SELECT sum(a) AS s FROM t""")
            with contextlib.suppress(psycopg.OperationalError):
                server.execute("""BEGIN; DROP MATERIALIZED VIEW v;
                    CREATE MATERIALIZED VIEW v AS SELECT sum(b) AS s FROM t; COMMIT""")
            equal(server.process.wait(60), 137)
        del os.environ["LEIBRIX_FAULT"]
        with Server(PROGRAM, folder) as server:
            server.execute("INSERT INTO t VALUES (1, 10)")
            equal(rows(server, "SELECT * FROM v"), [(total,)])
            equal(rows(server, "SELECT stream, state FROM leibrix.streams"), [("v", "RUNNING")])


@checked
def privileges():
    """a view of the catalog is read and subscribed to by its own privileges"""
    with Server(PROGRAM, f"{FOLDER}/migration") as server:
        server.execute("CREATE USER reader PASSWORD 'p'")
        reader = server.connect("reader")
        [(stream,)] = rows(server, "SELECT 'lbx_view_' || 'v'::regclass::oid")
        for sql in "SELECT * FROM v", "SUBSCRIBE v LIMIT 0", f"SELECT * FROM {stream}", f"SUBSCRIBE {stream} LIMIT 0":
            equal(refusal(reader, sql).sqlstate, "42501")
        server.execute("GRANT SELECT ON v TO reader")
        equal(rows(reader, "SELECT * FROM v"), [(30,)])
        reader.execute("BEGIN; DECLARE changes CURSOR FOR SUBSCRIBE v")
        server.execute("INSERT INTO t VALUES (1, 5)")
        equal(rows(server, "SELECT * FROM v"), [(35,)])
        equal([(total, weight) for total, _, weight in rows(reader, "FETCH ALL FROM changes")], [(30, -1), (35, 1)])


@checked
def refilled():
    """a transaction goes on reading a view that is filled again meanwhile"""
    with Server(PROGRAM, f"{FOLDER}/migration") as server:
        reader = server.connect()
        reader.execute("BEGIN ISOLATION LEVEL REPEATABLE READ")
        equal(rows(reader, "SELECT * FROM v"), [(35,)])
        server.execute("ALTER TABLE t ADD COLUMN c int")
        server.execute("INSERT INTO t VALUES (1, 5)")
        equal(rows(reader, "SELECT s FROM v"), [(35,)])
        equal(rows(server, "SELECT s FROM v"), [(40,)])


done()
