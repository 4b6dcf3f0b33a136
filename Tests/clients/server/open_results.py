"""Cancel requests and statement_timeout reach a cursor or portal while its client reads from it, and only then.

open_results.py LEIBRIX FOLDER
"""

import sys
from concurrent.futures import ThreadPoolExecutor

from check import checked, done, equal
from load import metric, value, wait_until
from own_server import Server, parquet_lake, refusal
from portals import Portal

program, folder = sys.argv[1:]
ROWS = 200_000
# Its first rows come at once, and its last never does.
SLEEPS = "SELECT i, CASE WHEN i >= 180000 THEN pg_sleep(600 + i % 2) END FROM t"
pool = ThreadPoolExecutor(8)


def state(session):
    return value(admin, f"SELECT state FROM pg_stat_activity WHERE pid = {session.info.backend_pid}")


def cancel(session):
    assert value(admin, f"SELECT pg_cancel_backend({session.info.backend_pid})")


def begin(sql="BEGIN"):
    session = server.connect()
    session.execute(sql)
    return session


with Server(program, f"{folder}/server", "--threads=1") as server:
    admin = server.connect()
    admin.execute(parquet_lake(f"{folder}/lake"))

    @checked
    def idle_cursor():
        """a session that has declared a cursor is idle, and a cancel request leaves the cursor alone"""
        with begin("BEGIN; DECLARE page NO SCROLL CURSOR FOR SELECT i FROM t") as session:
            cancel(session)
            seen = state(session)
            equal(session.execute("FETCH ALL FROM page").rowcount, ROWS)
            equal(seen, "idle in transaction")

    @checked
    def idle_portal():
        """a suspended portal outlasts a cancel request and statement_timeout"""
        with begin("SET statement_timeout = 4000; BEGIN") as session:
            portal = Portal(session, "SELECT i FROM t")
            equal(portal.read(10), 10)
            cancel(session)
            seen = state(session)
            # A later timeout of the same length shows that the portal's has passed.
            equal(refusal(begin("SET statement_timeout = 4000"), "SELECT pg_sleep(600)").sqlstate, "57014")
            equal([portal.read(20_000), seen], [20_000, "idle in transaction"])

    @checked
    def resumed_portal():
        """a portal that is read again after another statement ends at a cancel request, and at its timeout"""
        for timeout in 0, 4000:
            with begin(f"SET statement_timeout = {timeout}; BEGIN") as session:
                portal = Portal(session, SLEEPS)
                equal(portal.read(10), 10)
                session.execute("SELECT max(h) FROM t")
                portal.request(0)
                answer = pool.submit(portal.answer)
                if not timeout:
                    wait_until(lambda session=session: state(session) == "active", "it is read")
                    cancel(session)
                equal(answer.result(), "57014")
                session.execute("ROLLBACK")

    @checked
    def copied_rows():
        """statement_timeout ends whatever copies the rest of a cursor into memory"""
        for sql in (
            f"BEGIN; DECLARE page SCROLL CURSOR FOR {SLEEPS}",
            f"DECLARE page CURSOR WITH HOLD FOR {SLEEPS}",
            f"BEGIN; DECLARE page CURSOR WITH HOLD FOR {SLEEPS}; COMMIT",
            f"BEGIN ISOLATION LEVEL REPEATABLE READ; DECLARE page CURSOR FOR {SLEEPS}; SELECT max(h + 1) FROM t",
        ):
            refused = pool.submit(refusal, begin("SET statement_timeout = 700"), sql)
            equal((sql, refused.result(timeout=60).sqlstate), (sql, "57014"))
        wait_until(lambda: not metric(server, "statements_running"), "nothing runs")

done()
