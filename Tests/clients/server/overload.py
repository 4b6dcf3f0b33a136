"""A busy server: all work gets its turn, closed results free what they held, and an administrator can always act.

overload.py LEIBRIX FOLDER
"""

import contextlib
import json
import select
import sys
import threading
import urllib.error
import urllib.request
from concurrent.futures import ThreadPoolExecutor

from check import checked, done, equal
from load import metric, readers, value, wait_until
from own_server import Server, lakes, parquet_lake, refusal

program, folder = sys.argv[1:]
THREADS, QUEUE, EXECUTORS = 4, 12, 8
INSERT = "INSERT INTO events VALUES " + ", ".join(f"({n})" for n in range(1000))
WRITES = [
    INSERT,
    "INSERT INTO events (n) SELECT i FROM t WHERE i < 30000",
    "ALTER TABLE events ADD COLUMN {name} text",
    "CREATE INDEX {name} ON events (n)",
    "CHECKPOINT",
    "ALTER USER reports PASSWORD 'p'",
]
# The values of a median cannot be spilled. These take more than half of the server's memory.
HEAVY = "SELECT median(i + n + {}) FROM t, generate_series(1, 10) g(n)"
pool = ThreadPoolExecutor(32)


def post(sql, **options):
    body, headers = json.dumps({"sql": sql, **options}).encode(), {"Content-Type": "application/json"}
    request = urllib.request.Request(f"http://127.0.0.1:{server.http_port}/query", body, headers)
    try:
        return urllib.request.urlopen(request)
    except urllib.error.HTTPError as error:
        return error


@contextlib.contextmanager
def sleepers(count):
    """Takes every thread, and queues the other statements. An administrator's query cancels them at the end."""
    sleeps = [pool.submit(refusal, server.connect("reports"), "SELECT pg_sleep(600)") for _ in range(count)]
    try:
        wanted = [THREADS, count - THREADS]
        active = "SELECT count(*) FROM pg_stat_activity WHERE query = 'SELECT pg_sleep(600)' AND state = 'active'"
        wait_until(lambda: value(admin, active) >= THREADS, "all threads sleep")
        wait_until(lambda: [metric(server, f"statements_{kind}") for kind in ("running", "waiting")] == wanted, wanted)
        yield
    finally:
        admin.execute("SELECT pg_cancel_backend(pid) FROM pg_stat_activity WHERE usename = 'reports'")
    equal({sleep.result().sqlstate for sleep in sleeps}, {"57014"})


def only_monitoring_works(hint):
    newcomer = server.connect()
    for relation in "pg_stat_activity", "leibrix.sessions", "leibrix.queries":
        assert newcomer.execute(f"SELECT * FROM {relation}").fetchall(), relation
    equal(newcomer.execute("SELECT pg_cancel_backend(%s)", [-1]).fetchone(), (False,))
    equal(post("SELECT count(*) FROM leibrix.sessions").status, 200)
    for sql in (
        "SELECT max(h + 7) FROM t",
        "SELECT max(h) FROM t, leibrix.sessions",
        "SELECT stddev(n) FROM sessions",
        "SELECT pg_sleep(0) FROM pg_stat_activity",
    ):
        assert hint in refusal(newcomer, sql).diag.message_hint, sql
    equal(refusal(server.connect("reports"), "SELECT * FROM pg_stat_activity").sqlstate, "53000")
    refused = post("SELECT max(h + 8) FROM t")
    equal((refused.status, refused.headers["Retry-After"]), (503, "1"))


def open_cursor(sql="SELECT * FROM t", begin="BEGIN"):
    session = server.connect()
    session.execute(f"{begin}; DECLARE page NO SCROLL CURSOR FOR {sql}; FETCH 2 FROM page")
    return session


OPTIONS = "--threads=2", "--memory=64MB", f"--max-queued-statements={QUEUE}", f"--max-executors={EXECUTORS}"
with Server(program, f"{folder}/server", *OPTIONS) as server:
    admin = server.connect()
    admin.execute(parquet_lake(f"{folder}/lake"))
    admin.execute("CREATE TABLE events (n int); CREATE TABLE sessions (n int); CREATE USER reports PASSWORD 'p'")

    @checked
    def writes_beside_readers():
        """writes, DDL and commits get their turn while readers keep the queue filled"""
        with readers(server, 12, "SELECT max(md5(h::text || {})) FROM t WHERE i < 2000"):
            for sql in *WRITES, "BEGIN; CREATE USER visitor; COMMIT", "DROP USER visitor":
                pool.submit(admin.execute, sql.format(name="first")).result(timeout=300)
        equal(value(admin, "SELECT count(*) FROM events"), 31_000)

    @checked
    def waits_end():
        """without a free thread every wait ends at its timeout, and results and transactions can still end"""
        writer, fetcher = server.connect(), open_cursor()
        closer = open_cursor(begin="BEGIN ISOLATION LEVEL REPEATABLE READ")
        with sleepers(THREADS):
            writer.execute("SET statement_timeout = 50")
            for sql in WRITES:
                equal((sql[:30], refusal(writer, sql.format(name="second")).sqlstate), (sql[:30], "57014"))
            equal(refusal(fetcher, "SET statement_timeout = 50; FETCH ALL FROM page").sqlstate, "57014")
            fetcher.execute("ROLLBACK")
            closer.execute("CLOSE page; COMMIT")
        equal(value(admin, "SELECT count(*) FROM events"), 31_000)

    @checked
    def full_queue():
        """behind a full queue an administrator can list and cancel statements, and do nothing else"""
        with sleepers(THREADS + QUEUE):
            only_monitoring_works("max_queued_statements")

    @checked
    def no_executor():
        """and so when idle blocks hold all executors; those blocks can go on"""
        blocks = [server.connect("reports") for _ in range(EXECUTORS)]
        for block in blocks:
            block.execute("BEGIN ISOLATION LEVEL REPEATABLE READ; SELECT random()")
        try:
            only_monitoring_works("max_executors")
            equal(value(blocks[0], "SELECT max(n) FROM generate_series(1, 77) g(n)"), 77)
        finally:
            admin.execute("SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE usename = 'reports'")
        left = "SELECT count(*) FROM pg_stat_activity WHERE usename = 'reports'"
        wait_until(lambda: not value(admin, left), "the blocks end")

    @checked
    def closed_results():
        """a result that is closed, cut short, abandoned, or cancelled while its client does not read keeps no epoch"""
        closed, rolled_back, dropped = (open_cursor() for _ in range(3))
        stalled = server.connect()
        stalled.pgconn.send_query(b"SELECT i, repeat('x', 300) || h FROM t")
        wait_until(lambda: select.select([stalled], [], [], 0)[0], "its first rows")
        wait_until(lambda: not metric(server, "statements_running"), "its socket is full")
        stalled.cancel()
        assert post("SELECT * FROM t", max_rows=3).read()
        closed.execute("CLOSE page")
        rolled_back.execute("ROLLBACK")
        dropped.close()
        lakes.duckdb.sql(f"COPY (SELECT i, i::UBIGINT AS h FROM range(200000) r(i)) TO '{folder}/lake/t.parquet'")
        admin.execute("REFRESH DATASET t")
        retiring = "SELECT count(*) FROM leibrix.epochs WHERE state = 'RETIRING'"
        wait_until(lambda: not value(admin, retiring), "the old epoch goes")
        equal(stalled.pgconn.get_result().error_field(ord("C")), b"57014")

    @checked
    def waits_for_memory():
        """a read waits for the memory that a cursor holds, unless it is volatile or in a block"""
        equal(value(admin, HEAVY.format(0)), 100_005)
        equal(refusal(admin, HEAVY.format(0).replace("1, 10", "1, 100")).sqlstate, "53200")
        with open_cursor(f"SELECT i, ({HEAVY.format(1)}) FROM t") as holder:
            for sql in HEAVY.format("random()"), "BEGIN; " + HEAVY.format(2):
                equal(refusal(server.connect(), sql).sqlstate, "53200")
            equal(metric(server, "memory_waits_total"), 0)
            impatient = server.connect()
            cancelled = pool.submit(refusal, impatient, HEAVY.format(3))
            read = pool.submit(server.connect().execute, HEAVY.format("%s"), [4])
            wait_until(lambda: metric(server, "memory_waits_total") == 2, "both wait")
            impatient.cancel()
            equal(cancelled.result().sqlstate, "57014")
            holder.execute("CLOSE page")
            equal(read.result().fetchone(), (100_009,))

    @checked
    def heavy_reads():
        """ten reads at once succeed, each of which needs most of the memory"""
        start = threading.Barrier(10)

        def read(number):
            session = server.connect()
            start.wait()
            return value(session, HEAVY.format(number))

        equal(list(pool.map(read, range(10, 20))), list(range(100_015, 100_025)))

    @checked
    def slow_view():
        """a SELECT from a view that is behind ends at its timeout, before the view has caught up"""
        admin.execute("CREATE SOURCE clicks (i int)")
        costly = "md5(lpad(i::text, 40000, 'x')) <> ''"
        admin.execute(f"CREATE MATERIALIZED VIEW slow AS SELECT count(*) FROM clicks WHERE {costly}")
        admin.execute("INSERT INTO clicks SELECT generate_series(1, 40000)")
        equal(refusal(server.connect(), "SET statement_timeout = 200; SELECT * FROM slow").sqlstate, "57014")
        assert value(admin, "SELECT max(backlog_rows) FROM leibrix.operators")

with Server(program, f"{folder}/server-2", "--threads=4", "--max-executors=2") as server:

    @checked
    def few_executors():
        """with fewer executors than threads, reads wait for their turn"""
        server.execute(parquet_lake(f"{folder}/lake-2"))
        with readers(server, 8, "SELECT max(md5(h::text || {})) FROM t WHERE i < 20000") as reads:
            wait_until(lambda: len(reads) >= 40, "all have read")

done()
