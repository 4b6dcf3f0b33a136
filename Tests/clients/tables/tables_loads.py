"""Loads that are larger than table_memory, and `retain`. usage: tables_loads.py LEIBRIX FOLDER [CHECK...]

TEST_LOAD_ROWS asks for the long run: so many rows of 17 columns under default settings, a standby, and more kills.
"""
import glob
import os
import random
import shutil
import subprocess
import sys
import threading
import time
from concurrent.futures import ThreadPoolExecutor

import check
from check import done, equal
from own_cluster import Cluster, failure, one, until
from own_server import Server, refusal

PROGRAM, FOLDER, *ONLY = sys.argv[1:]
IS_LONG = "TEST_LOAD_ROWS" in os.environ
if IS_LONG:
    ROWS, OPTIONS = int(os.environ["TEST_LOAD_ROWS"]), []
    COLUMNS = {f"n{n} bigint": f"(hash(i + {n}) % {10 ** (n + 1)})::bigint" for n in range(8)}
    COLUMNS |= {f"s{n} text": f"'value ' || i % {7 ** (n + 1)}" for n in range(5)}
    COLUMNS |= {"at timestamp": "TIMESTAMP '2026-01-01' + to_seconds(i)", "x float8": "i::float8"}
    COLUMNS |= {"body text": "md5(i::text)"}
else:
    # 12 MB of rows.
    ROWS, OPTIONS = 6_000, ["--table-memory", "8MB"]
    COLUMNS = {"n0 bigint": "nullif(i % 7, 0)", "body text": "repeat(md5(i::text), 64)"}
TABLE = f"(id bigint PRIMARY KEY, {', '.join(COLUMNS)})"


def source(first=0, last=ROWS):
    items = ", ".join(f"{sql} AS {name.split()[0]}" for name, sql in COLUMNS.items())
    return f"SELECT i AS id, {items} FROM range({first}, {last}) r(i)"


def digest(connection, relation):
    sums = "count(*), sum(id), count(n0), sum(n0), sum(hash(body || id) % 1000003)"
    return connection.execute(f"SELECT {sums} FROM {relation} d").fetchone()


def files(server, pattern="*.load.segment"):
    return set(glob.glob(f"{server.folder}/data/**/tables/{pattern}", recursive=True))


def restart(server):
    server.__exit__()
    server.__enter__()


def shown(server, table, columns):
    return server.execute(f"SELECT {columns} FROM leibrix.tables WHERE \"table\" = '{table}'").fetchone()


def checked(function):
    if not ONLY or function.__name__ in ONLY:
        start = time.monotonic()
        check.checked(function)
        if IS_LONG:
            print(f"     {time.monotonic() - start:.0f} s")


with Server(PROGRAM, f"{FOLDER}/loads", *OPTIONS) as server:
    WHOLE = digest(server, f"({source()})")

    @checked
    def statements():
        """CREATE TABLE AS, INSERT … SELECT and COPY load more than memory holds, and it is there after kill -9"""
        equal(server.execute(f"CREATE TABLE made AS {source()}").rowcount, ROWS)
        server.execute(f"CREATE TABLE inserted {TABLE}; CREATE TABLE copied {TABLE}")
        equal(server.execute(f"INSERT INTO inserted {source()}").rowcount, ROWS)
        with server.connect().cursor().copy("COPY made TO STDOUT (FORMAT binary)") as rows:
            with server.connect().cursor().copy("COPY copied FROM STDIN (FORMAT binary)") as copy:
                for data in rows:
                    copy.write(data)
        server.execute("ALTER TABLE made ADD COLUMN added int DEFAULT 7")
        for _ in range(2):
            equal([digest(server, name) for name in ("made", "inserted", "copied")], [WHOLE] * 3)
            equal(one(server.connect(), "SELECT sum(added) FROM made"), 7 * ROWS)
            equal(server.execute(f"SELECT id FROM inserted WHERE id = {ROWS // 2}").fetchall(), [(ROWS // 2,)])
            # Row ids are in the order of the load.
            ordered = "SELECT id, lag(id) OVER (ORDER BY rowid) AS last FROM inserted WHERE id % 100 = 0"
            equal(server.execute(f"SELECT count(*) FROM ({ordered}) o WHERE id < last").fetchone(), (0,))
            restart(server)
        assert files(server)
        server.execute("DROP TABLE made, inserted, copied")
        until(lambda: not files(server))

    @checked
    def failures():
        """a violation in the last row, a rollback and a cancel leave no row and no file"""
        server.execute(f"CREATE TABLE t {TABLE}; ALTER TABLE t ADD CHECK (id >= 0); INSERT INTO t {source(0, 10)}")
        before = digest(server, "t")
        for state, sql in [
            ("23505", f"INSERT INTO t {source(10)} UNION ALL {source(0, 1)}"),
            ("23514", f"INSERT INTO t {source(10)} UNION ALL {source(-1, 0)}"),
            ("22012", f"CREATE TABLE never AS SELECT *, 1 / ({ROWS - 1} - id) AS q FROM ({source()}) s"),
        ]:
            equal(refusal(server, sql).sqlstate, state)
        server.execute(f"BEGIN; INSERT INTO t {source(10)}")
        equal((digest(server, "t"), digest(server.connect(), "t")), (WHOLE, before))
        server.execute("ROLLBACK")
        until(lambda: not files(server))
        loader = server.connect()
        with ThreadPoolExecutor() as pool:
            loading = pool.submit(refusal, loader, f"CREATE TABLE never AS {source(0, 10**12)}")
            until(lambda: files(server))
            loader.cancel()
            equal(loading.result().sqlstate, "57014")
        until(lambda: not files(server) and shown(server, "t", "versions")[0] < ROWS / 10)
        equal((digest(server, "t"), one(server.connect(), "SELECT to_regclass('never')")), (before, None))
        server.execute("DROP TABLE t")

    @checked
    def transactions():
        """a load beside another writer, from its own table, with savepoints and later changes"""
        half = ROWS // 2
        server.execute(f"CREATE TABLE t {TABLE}; INSERT INTO t {source(0, 1)}")
        stop, other = threading.Event(), server.connect()

        def write():
            count = 0
            while not stop.wait(0.02):
                count += other.execute(f"INSERT INTO t (id) VALUES ({-1 - count})").rowcount
            return count

        with ThreadPoolExecutor() as pool:
            writing = pool.submit(write)
            try:
                server.execute(f"BEGIN; INSERT INTO t {source(1, half)}; SAVEPOINT s")
                server.execute(f"INSERT INTO t {source(ROWS, ROWS + half)}; ROLLBACK TO s")
                # The scan of t starts after rows were stored in it.
                rows = f"{source(half)} UNION ALL SELECT * FROM t WHERE id >= {half - 5}"
                equal(server.execute(f"INSERT INTO t {rows} ON CONFLICT DO NOTHING").rowcount, ROWS - half)
                server.execute("DELETE FROM t WHERE id % 1000 = 1; COMMIT")
            finally:
                stop.set()
        server.execute("DELETE FROM t WHERE id % 1000 = 2")
        restart(server)
        kept = digest(server, f"({source()} WHERE i % 1000 NOT IN (1, 2))")
        equal(digest(server, "(SELECT * FROM t WHERE id >= 0)"), kept)
        equal(one(server.connect(), "SELECT count(*) FROM t WHERE id < 0"), writing.result())
        server.execute("DROP TABLE t")
        until(lambda: not files(server))

    @checked
    def kills():
        """kill -9 during a load leaves all of it or nothing, and no file of a load that is gone"""
        server.execute(f"CREATE TABLE t {TABLE}")
        start = time.monotonic()
        if IS_LONG:
            server.execute(f"INSERT INTO t {source()}")
        seconds = time.monotonic() - start
        for delay in [0] + [random.uniform(0.1, 1.2) * seconds for _ in range(5 * IS_LONG)]:
            server.execute("TRUNCATE t")
            until(lambda: not files(server))
            with ThreadPoolExecutor() as pool:
                loading = pool.submit(failure, server.connect().execute, f"INSERT INTO t {source()}")
                until(lambda: files(server))
                time.sleep(delay)
                restart(server)
            if loading.result() is None or one(server.connect(), "SELECT count(*) FROM t"):
                equal(digest(server, "t"), WHOLE)
            else:
                equal(files(server), set())
        server.execute("DROP TABLE t")

    @checked
    def retain():
        """expired rows are deleted, views follow, locked rows wait, and the setting survives a restart"""
        server.execute("""CREATE TABLE events (id int PRIMARY KEY, at timestamptz);
            CREATE TABLE days (day date) WITH (time_column = 'day', retain = '2 days');
            INSERT INTO days VALUES (current_date - 5), (current_date), ('-infinity'), ('infinity'), (NULL);
            INSERT INTO events SELECT i, now() - to_hours(i % 4) FROM range(400) r(i);
            INSERT INTO events VALUES (400, NULL)""")
        server.execute("CREATE MATERIALIZED VIEW counted AS SELECT count(*) AS n FROM events")
        server.execute("ALTER TABLE events SET (time_column = 'at', retain = '1 year')")
        server.execute("ALTER TABLE events SET (retain = '150 minutes')")
        until(lambda: shown(server, "events", "rows") == (301,))
        holder = server.connect()
        soon = "now() - interval '149 minutes 58 seconds'"
        server.execute(f"INSERT INTO events VALUES (500, {soon}), (501, {soon})")
        holder.execute("BEGIN")
        locked = holder.execute("SELECT id FROM events WHERE id = 500 FOR UPDATE").rowcount
        until(lambda: shown(server, "events", "expired_rows") == (102 - locked,))
        equal(shown(server, "events", "rows"), (301 + locked,))
        holder.execute("ROLLBACK")
        until(lambda: one(server.connect(), "SELECT n FROM counted") == 301)
        equal(one(server.connect(), "SELECT count(*) FROM days"), 3)
        restart(server)
        equal(shown(server, "events", "time_column, retain, retain_error"), ("at", "2 hours 30 minutes", None))
        server.execute("INSERT INTO events VALUES (500, now() - interval '1 day')")
        until(lambda: shown(server, "events", "rows, expired_rows") == (301, 1))
        server.execute("ALTER TABLE events RESET (retain); INSERT INTO events VALUES (500, '2000-01-01')")
        server.execute("INSERT INTO days VALUES ('2000-01-01')")
        until(lambda: one(server.connect(), "SELECT count(*) FROM days") == 3)
        equal(shown(server, "events", "rows, retain"), (302, None))

    @checked
    def space():
        """expired rows give their memory and their files back"""
        until(lambda: not files(server))
        age = f"CASE WHEN id < {ROWS - 10} THEN interval '2 days' ELSE interval '0' END"
        server.execute(f"CREATE TABLE old AS SELECT *, now() - {age} AS seen FROM ({source()}) s")
        size = sum(map(os.path.getsize, files(server)))
        assert size > ROWS * 10
        server.execute("ALTER TABLE old SET (time_column = 'seen', retain = '1 day')")
        until(lambda: shown(server, "old", "rows") == (10,) and not files(server), seconds=600)
        until(lambda: shown(server, "old", "versions")[0] < ROWS / 10)
        if not IS_LONG:
            # A deleted file keeps its disk space for as long as it is mapped.
            until(lambda: not any(".load.segment" in open(f"/proc/{number}/maps").read() for number in server.family()))


def logged():
    """a load that only the log has is there after a restart and in a backup"""
    killed = Server(PROGRAM, f"{FOLDER}/logged", *OPTIONS)
    killed.command[:0] = ["env", "LEIBRIX_FAULT=commit-durable"]
    with killed:
        assert failure(killed.execute, f"CREATE TABLE t AS {source()}"), "the server has no fault points"
    for command in (
        ["backup", f"{FOLDER}/backup", "--data", f"{FOLDER}/logged/data"],
        ["restore", f"{FOLDER}/backup", "--data", f"{FOLDER}/restored/data"],
    ):
        subprocess.run([PROGRAM, *command], check=True, capture_output=True)
    for name in "logged", "restored":
        with Server(PROGRAM, f"{FOLDER}/{name}", *OPTIONS) as again:
            assert files(again)
            equal(digest(again, "t"), WHOLE)


def full_disk():
    """a load that fills the disk fails with 53100, and gives the space back"""
    data = f"{FOLDER}/full/data"
    os.makedirs(data)
    if subprocess.run(["mount", "-t", "tmpfs", "-o", "size=160m", "tmpfs", data], capture_output=True).returncode:
        return print("     skipped: no file system can be mounted")
    try:
        with Server(PROGRAM, f"{FOLDER}/full", *OPTIONS) as small:
            small.execute(f"CREATE TABLE t {TABLE}; INSERT INTO t {source(0, 10)}")
            with open(f"{data}/filler", "wb") as filler:
                os.posix_fallocate(filler.fileno(), 0, shutil.disk_usage(data).free - (4 << 20))
            equal(refusal(small, f"INSERT INTO t {source(10, 10**9)}").sqlstate, "53100")
            until(lambda: not files(small) and shutil.disk_usage(data).free > 3 << 20)
            small.execute(f"INSERT INTO t {source(10, 20)}")
            equal(one(small.connect(), "SELECT count(*) FROM t"), 20)
    finally:
        subprocess.run(["umount", "--lazy", data], check=True)


def standby():
    """a standby has a load that was acknowledged, and none that was open"""
    cluster = Cluster(PROGRAM, f"{FOLDER}/cluster")
    for worker in cluster.workers:
        worker.command += OPTIONS
    with cluster:
        tenant = cluster.tenant("acme")
        tenant.execute(f"CREATE TABLE t {TABLE}")
        home, _ = cluster.home("acme")
        tenant.execute(f"INSERT INTO t {source()}")
        tenant.execute(f"BEGIN; INSERT INTO t {source(ROWS, ROWS + ROWS // 2)}")
        assert glob.glob(f"{FOLDER}/cluster/**/*.load.segment", recursive=True)
        home.kill()
        until(lambda: not failure(lambda: cluster.connect("acme").execute("SELECT count(*) FROM t")))
        equal(digest(cluster.connect("acme"), "t"), WHOLE)


# The long run is for release builds, which have no fault points.
if not IS_LONG:
    checked(logged)
    checked(full_disk)
if IS_LONG or "standby" in ONLY:
    checked(standby)
done()
