"""Backups and the log archive on an operator's bad days. usage: recovery.py LEIBRIX FOLDER [CHECK...]

With TEST_EARLIER, the executable of the last release, its backups and its archive are checked too.
"""
import contextlib
import datetime
import glob
import json
import os
import pathlib
import shutil
import signal
import subprocess
import sys
import threading
import time

import check
import cloud
from check import allow_earlier_releases, done, equal
from own_cluster import failure, get, one, tenant_process, until, with_clock
from own_server import Server, refusal

# isort: split
import psycopg

PROGRAM, ROOT, ONLY = os.path.abspath(sys.argv[1]), sys.argv[2], sys.argv[3:]
EARLIER = os.environ.get("TEST_EARLIER")
if EARLIER:
    allow_earlier_releases()
SMALL = ["--threads", "2", "--reactors", "1", "--table-memory", "128MB"]


def checked(function):
    """Runs a check in a folder of its own, and ends its servers."""
    global folder, running, url
    if ONLY and function.__name__ not in ONLY:
        return
    folder = f"{ROOT}/{function.__name__}"
    url = f"file://{folder}/archive"
    os.makedirs(folder)
    with contextlib.ExitStack() as running:
        check.checked(function)


def serve(name, *options, program=PROGRAM):
    return running.enter_context(Server(program, f"{folder}/{name}", *SMALL, *options))


def primary(name, *options, interval="100ms", program=PROGRAM):
    return serve(name, "--archive-url", url, "--archive-interval", interval, *options, program=program)


def stop(server):
    server.process.terminate()
    equal(server.process.wait(), 0)


def run(*words, program=PROGRAM):
    result = subprocess.run([program, *words], capture_output=True, text=True, cwd=folder, timeout=300)
    assert result.returncode == 0, result.stderr
    return result.stdout


def refused(reason, *words):
    result = subprocess.run([PROGRAM, *words], capture_output=True, text=True, cwd=folder, timeout=300)
    assert result.returncode and reason in result.stderr, result
    return result.stdout


def restored(source, name, *options):
    run("restore", source, "--data", f"{name}/data", *options)
    return serve(name)


def execute(connection, *statements):
    for sql in statements:
        connection.execute(sql)


def connect(server, database):
    return psycopg.connect(host="127.0.0.1", port=server.port, user="admin", dbname=database, autocommit=True)


def now():
    return datetime.datetime.now(datetime.timezone.utc).strftime("%Y-%m-%dT%H:%M:%S.%fZ")


def settle(server):
    query = f"SELECT bool_and(coalesce(complete_at > '{now()}', false)) FROM leibrix.archive"
    until(lambda: one(server, query))


def states(server):
    return one(server, "SELECT string_agg(DISTINCT state, ' ') FROM leibrix.archive")


def metric(server, name):
    return one(server, f"SELECT value FROM leibrix.metrics WHERE name = 'leibrix_archive_{name}'")


def flip(path, text=None):
    data = bytearray(pathlib.Path(path).read_bytes())
    data[data.rindex(text) if text else len(data) // 2] ^= 1
    pathlib.Path(path).write_bytes(data)


@contextlib.contextmanager
def damaged(path, text=None):
    original = pathlib.Path(path).read_bytes()
    flip(path, text)
    yield
    pathlib.Path(path).write_bytes(original)


@checked
def incremental():
    """an incremental backup has its server's rows whatever its base's files are called, and its chain can be moved"""
    server = serve("main")
    execute(server, "CREATE TABLE kept AS SELECT 7 AS n", "CHECKPOINT")
    upload = pathlib.Path(folder, "main/data/uploads", b"default".hex(), "a.csv")
    upload.parent.mkdir(parents=True)
    upload.write_text("n\n1\n")
    server.execute(f"CREATE CATALOG up WITH (type = 'files', uri = '{upload}'); CREATE DATASET a FROM up.a")
    for price, base in (1, []), (2, ["--incremental", "chain/1"]):
        execute(server, "DROP DATABASE IF EXISTS shop WITH (FORCE)", "CREATE DATABASE shop")
        execute(connect(server, "shop"), f"CREATE TABLE prices AS SELECT {price} AS price", "CHECKPOINT")
        said = run("backup", f"chain/{price}", "--data", "main/data", *base)
    assert " 0 files in bases" not in said.splitlines()[0], said
    os.rename(f"{folder}/chain", f"{folder}/moved")
    upload.write_text("n\n2\n")
    copy = restored("moved/2", "copy")
    copy.execute("REFRESH DATASET a")
    equal(one(copy, "TABLE a"), 1)
    equal((one(connect(copy, "shop"), "TABLE prices"), one(copy, "TABLE kept")), (2, 7))
    equal(pathlib.Path(str(upload).replace("/main/", "/copy/")).read_text(), "n\n1\n")
    shutil.rmtree(f"{folder}/moved/1")
    run("backup", "moved/1", "--data", "main/data")
    refused("is not there any more", "verify", "moved/2")


@checked
def damage():
    """backup and verify refuse damage, and restore refuses a time that the backup does not hold"""
    early, server = now(), serve("main")
    execute(server, "CREATE TABLE big AS SELECT i FROM generate_series(1, 130000) i", "CREATE SOURCE s (n int)",
            "CREATE MATERIALIZED VIEW total AS SELECT sum(n + 40000) FROM s", "INSERT INTO s VALUES (1)", "CHECKPOINT")
    server.execute("DELETE FROM big WHERE i = 1")
    between = now()
    server.execute("DELETE FROM big WHERE i = 2")
    run("backup", "whole", "--data", "main/data")
    stop(server)
    for kind in "segment", "rows":
        with damaged(glob.glob(f"{folder}/main/data/tables/*.{kind}")[0]):
            refused("LBX-6001", "backup", kind, "--data", "main/data")
    for part in "host/*.segments", "checkpoints/*/total*":
        with damaged(max(glob.glob(f"{folder}/main/data/streams/{part}"))):
            refused("of the streams in", "backup", part[:4], "--data", "main/data")
    with damaged(f"{folder}/whole/control.db", b"40000"):
        refused("control.db is not what was backed up", "verify", "whole")
    refused("begins at", "restore", "whole", "--data", "copy/data", "--to", early)
    refused("ends at", "restore", "whole", "--data", "copy/data", "--to", now())
    equal(one(restored("whole", "copy", "--to", between), "SELECT min(i) FROM big"), 2)
    os.remove(f"{folder}/whole/streams/BACKUP")
    refused("streams/BACKUP", "verify", "whole")


@checked
def damaged_table():
    """a damaged file fails only its table's statements, is kept, and does not reach the archive"""
    server = primary("main")
    execute(server, "CREATE TABLE sick (n int PRIMARY KEY)", "INSERT INTO sick VALUES (1), (2)", "CHECKPOINT")
    (path,) = glob.glob(f"{folder}/main/data/tables/*.rows")
    server.execute("CREATE TABLE well AS SELECT 5 AS n")
    stop(server)
    with damaged(path):
        server = primary("main")
        for sql in ("TABLE sick", "SELECT count(*) FROM sick", "SELECT * FROM sick WHERE n = 1", "DELETE FROM sick",
                    "SELECT * FROM sick WHERE n IS NULL", "INSERT INTO sick VALUES (1)", "UPDATE sick SET n = n + 1"):
            equal((sql, refusal(server, sql).sqlstate), (sql, "XX001"))
        execute(server, "INSERT INTO well VALUES (6)", "CHECKPOINT")
        assert os.path.basename(path) in one(server, "SELECT max(damage) FROM leibrix.tables")
        equal(one(server, "SELECT value FROM leibrix.metrics WHERE name = 'leibrix_tables_damaged'"), 1)
        moment = now()
        until(lambda: "FAILING" in states(server))
        stop(server)
        refused("default ends at", "restore", url, "--data", "copy/data", "--to", moment)
        equal(one(restored(url, "copy"), "SELECT sum(n) FROM sick"), 3)
    server = primary("main")
    equal((one(server, "SELECT sum(n) FROM sick"), one(server, "SELECT sum(n) FROM well")), (3, 11))
    stop(server)
    os.remove(path)
    server = primary("main")
    server.execute("DROP TABLE sick")
    settle(server)


@checked
def stop_before_first_upload():
    """a server that cannot upload, and stops before its first try, does not leave the archive looking complete"""
    server = primary("main")
    execute(server, "CREATE TABLE sick AS SELECT 1 AS n", "CHECKPOINT")
    (path,) = glob.glob(f"{folder}/main/data/tables/*.rows")
    stop(server)
    with damaged(path):
        server = primary("main", interval="1m")
        server.execute("CREATE TABLE late AS SELECT 2 AS n")
        moment = now()
        stop(server)
    refused("ends at", "restore", url, "--data", "copy/data", "--to", moment)


def heads(tenant):
    """Whether each of the tenant's databases is closed, as the archive says."""
    paths = glob.glob(f"{folder}/archive/databases/{tenant.encode().hex()}/*/head")
    return [json.loads(pathlib.Path(path).read_text())["closed"] for path in paths]


@checked
def closed_head():
    """writes wait until the archive knows of the start, after a shutdown and in a new database, not after a crash"""
    server = primary("main")
    execute(server, "CREATE TABLE t AS SELECT 1 AS n", "CREATE SOURCE s (n int)")
    stop(server)
    equal(heads("default"), [True])
    os.rename(f"{folder}/archive", f"{folder}/away")
    server = primary("main")
    for sql in "INSERT INTO t VALUES (2)", "INSERT INTO s VALUES (2)", "CREATE SOURCE u (n int)", "CREATE USER late":
        assert "until it has reached its log archive" in str(refusal(server, sql))
    equal(one(server, "TABLE t"), 1)
    (status, reasons), log = get(server.http_port, "/ready"), pathlib.Path(server.folder, "log")
    assert status == 503 and "writes wait" in reasons and "archive.writes_paused" in log.read_text(), reasons
    # A write that begins before the archive is back waits for it.
    threading.Timer(0.2, os.rename, (f"{folder}/away", f"{folder}/archive")).start()
    server.execute("INSERT INTO t VALUES (2)")
    until(lambda: "archive.writes_resumed" in log.read_text())
    equal((heads("default"), get(server.http_port, "/ready")[0]), ([False], 200))
    server.execute("INSERT INTO s VALUES (2)")
    server.process.kill()
    server.process.wait()
    os.rename(f"{folder}/archive", f"{folder}/away")
    server = primary("main")
    server.execute("INSERT INTO t VALUES (3)")
    server.execute("CREATE DATABASE fresh")
    refused_write = failure(connect(server, "fresh").execute, "CREATE TABLE t (n int)")
    assert "until it has reached its log archive" in str(refused_write)
    # A directory of release 0.8 does not say whether its heads are open.
    server.process.kill()
    server.process.wait()
    for marker in pathlib.Path(server.folder).rglob("archive-open"):
        marker.unlink()
    assert "until it has reached its log archive" in str(refusal(primary("main"), "INSERT INTO t VALUES (4)"))


@checked
def promotion_after_resume():
    """a promotion has the commit of a tenant that has just resumed, and fails while a database cannot hand over"""
    server = primary("main", interval="1s")
    with server.tenant("acme", "auto_suspend = '100ms'") as own:
        own.execute("CREATE TABLE t AS SELECT 1 AS n")
    follower = serve("follower", "--follow", url, "--archive-interval", "1s")
    until(lambda: one(server, "SELECT state FROM leibrix.tenants WHERE name = 'acme'") == "suspended")
    equal(heads("acme"), [True])
    own = server.connect("acme")
    own.execute("INSERT INTO t VALUES (2)")
    pid = tenant_process(server.process.pid, "acme")
    os.kill(pid, signal.SIGSTOP)
    try:
        equal(heads("acme"), [False])
        assert "last commits of tenant acme" in str(refusal(follower, "SELECT pg_promote()"))
    finally:
        os.kill(pid, signal.SIGCONT)
    equal(one(follower, "SELECT pg_promote()"), True)
    ready = pathlib.Path(follower.folder, "ready")
    until(lambda: "archive.promoted" in pathlib.Path(follower.folder, "log").read_text() and ready.exists())
    follower.port = int(json.loads(ready.read_text())["pg"].split(":")[-1])
    equal(one(follower.connect("acme"), "SELECT sum(n) FROM t"), 3)


@checked
def damage_after_kill():
    """a damaged table's commits wait in the log for its file, and lost commits of definitions stop the start"""
    server = serve("main")
    execute(server, "CREATE TABLE sick (n int PRIMARY KEY)", "INSERT INTO sick VALUES (1), (2)", "CHECKPOINT")
    (path,) = glob.glob(f"{folder}/main/data/tables/*.rows")
    execute(server, "CREATE TABLE well AS SELECT 5 AS n", "UPDATE sick SET n = 7 WHERE n = 1")
    server.__exit__()
    with damaged(path):
        server = serve("main")
        equal((refusal(server, "TABLE sick").sqlstate, refusal(server, "CHECKPOINT").sqlstate), ("XX001", "XX001"))
        server.execute("INSERT INTO well VALUES (6)")
        stop(server)
    server = serve("main")
    equal((one(server, "SELECT sum(n) FROM sick"), one(server, "SELECT sum(n) FROM well")), (9, 11))
    execute(server, "CHECKPOINT", "CREATE USER latecomer")
    server.__exit__()
    flip(f"{folder}/main/data/control.db-wal", b"latecomer")
    refused("has lost its last", "serve", "--data", "main/data", "--pg", "127.0.0.1:0", "--http", "127.0.0.1:0")


@checked
def drill():
    """a restored backup leaves the original's sink file and its expired rows alone, until it is resumed"""
    server, out = serve("main"), pathlib.Path(folder, "out.jsonl")
    execute(server, "CREATE SOURCE s (n int)", f"CREATE SINK out FROM s INTO FILES (path = '{out}') FORMAT JSON",
            "INSERT INTO s VALUES (1)", "CHECKPOINT",
            "CREATE TABLE t (at timestamptz) WITH (time_column = at, retain = '1 day')")
    run("backup", "backup", "--data", "main/data")
    execute(server, "INSERT INTO s VALUES (2), (3)", "CHECKPOINT")
    until(lambda: out.read_text().count("\n") == 3)
    assert "leibrix resume" in run("restore", "backup", "--data", "copy/data").splitlines()[0]
    copy = serve("copy")
    equal((states(copy), metric(copy, "paused"), one(copy, "SELECT state FROM leibrix.sinks")), ("PAUSED", 1, "PAUSED"))
    # The original, which gets its row later, shows when the copy's would have gone.
    for each in copy, server:
        each.execute("INSERT INTO t VALUES ('2001-01-01')")
    until(lambda: one(server, "SELECT count(*) FROM t") == 0)
    equal((one(copy, "SELECT count(*) FROM t"), out.read_text().count("\n")), (1, 3))
    stop(copy)
    run("resume", "--data", "copy/data")
    copy = serve("copy")
    until(lambda: one(copy, "SELECT count(*) FROM t") == 0)


@checked
def copies():
    """a copy of a data directory is fenced if it is behind the archive, and fences the original if it is not"""
    server = primary("main")
    execute(server, "CREATE TABLE t AS SELECT 1 AS n", "CREATE SOURCE s (n int)")
    settle(server)
    stop(server)
    shutil.copytree(f"{folder}/main/data", f"{folder}/old/data")
    server = primary("main")
    server.execute("INSERT INTO t VALUES (2)")
    settle(server)
    old = primary("old")
    until(lambda: states(old) == "FENCED")
    for sql in "INSERT INTO t VALUES (9)", "INSERT INTO s VALUES (9)", "CREATE USER x", "CREATE DATABASE x":
        assert "another copy" in str(refusal(old, sql)), sql
    equal((get(old.http_port, "/ready")[0], metric(old, "fenced")), (503, 1))
    equal(get(old.http_port, "/api/v1/saved-queries", body={"name": "a", "content": "SELECT 1"})[0] >= 400, True)
    for path in "uploads/a.csv?size=7", "saved-queries":
        assert "another copy" in get(old.http_port, f"/api/v1/{path}", body={"n": 1})[1], path
    stop(old)
    settle(server)
    # Closing makes the streams' last checkpoint, so nothing is left to upload after the next start.
    stop(server)
    server = primary("main")
    settle(server)
    shutil.copytree(f"{folder}/main/data", f"{folder}/moved/data", ignore=shutil.ignore_patterns("scratch", "*.new"))
    moved = primary("moved")
    moved.execute("INSERT INTO t VALUES (3)")
    settle(moved)
    until(lambda: states(server) == "FENCED")
    equal(one(restored(url, "copy"), "SELECT sum(n) FROM t"), 6)


@checked
def late_mount():
    """a location that has become empty is not claimed, and uploads go on when its objects are back"""
    server = primary("main")
    server.execute("CREATE TABLE t AS SELECT 1 AS n")
    settle(server)
    stop(server)
    refused("the archive ends at", "restore", url, "--data", "copy/data", "--to", now())
    os.rename(f"{folder}/archive", f"{folder}/volume")
    os.mkdir(f"{folder}/archive")
    server = primary("main")
    until(lambda: one(server, "SELECT bool_and(coalesce(error LIKE '%has no owner%', false)) FROM leibrix.archive"))
    os.rename(f"{folder}/volume", f"{folder}/archive")
    settle(server)
    server.execute("INSERT INTO t VALUES (2)")
    settle(server)
    equal(one(restored(url, "copy"), "SELECT sum(n) FROM t"), 3)


@checked
def outage():
    """a restore to a time while the archive was away has that time's databases, views and users, or is refused"""
    server = primary("main")
    execute(server, "CREATE USER leaver", "CREATE DATABASE gone", "CREATE DATABASE shop")
    connect(server, "gone").execute("CREATE TABLE t (n int)")
    settle(server)
    os.rename(f"{folder}/archive", f"{folder}/away")
    execute(server, "CREATE DATABASE later", "DROP USER leaver", "CREATE SOURCE s (n int)",
            "CREATE MATERIALIZED VIEW total AS SELECT count(*) FROM s", "INSERT INTO s VALUES (1), (2)")
    connect(server, "shop").execute("CREATE TABLE orders AS SELECT 5 AS n")
    # Definitions are looked at as often as an upload is tried.
    failures = "SELECT max(failures) FROM leibrix.archive"
    seen = one(server, failures)
    until(lambda: one(server, failures) > seen + 10)
    moment = now()
    execute(server, "DROP MATERIALIZED VIEW total", "DROP DATABASE gone WITH (FORCE)")
    os.rename(f"{folder}/away", f"{folder}/archive")
    settle(server)
    refused("database gone ends at", "restore", url, "--data", "copy/data", "--to", moment)
    assert "database gone: left out" in run("restore", url, "--data", "copy/data", "--to", moment, "--partial")
    copy = serve("copy")
    equal((one(connect(copy, "shop"), "TABLE orders"), one(copy, "TABLE total")), (5, 2))
    equal(one(connect(copy, "later"), "SELECT 1"), 1)
    assert failure(connect, copy, "gone") and not one(copy, "SELECT count(*) FROM pg_roles WHERE rolname = 'leaver'")

    # The times of changes are lost with the process.
    os.rename(f"{folder}/archive", f"{folder}/away")
    server.execute("CREATE USER unseen")
    moment, began = now(), time.monotonic()
    server.__exit__()
    until(lambda: time.monotonic() > began + 3)
    os.rename(f"{folder}/away", f"{folder}/archive")
    settle(primary("main"))
    refused("users and definitions has a gap", "restore", url, "--data", "late/data", "--to", moment)
    assert "gap from" in run("verify", url)


@checked
def lost_objects():
    """verify finds what an archive has lost, restore refuses it, and the primary repairs the newest state"""
    server = primary("main")
    execute(server, "CREATE TABLE t AS SELECT i FROM generate_series(1, 1000) i", "CREATE USER ana")
    stop(server)
    stop(server := primary("main"))
    assert "restorable from" in run("verify", url)
    newest = max(glob.glob(f"{folder}/archive/control/log/*"))
    with damaged(newest, b"ana"):
        refused("missing, damaged", "restore", url, "--data", "copy/data")
    os.remove(newest)
    refused("missing, damaged", "restore", url, "--data", "copy/data")
    chunk = max(glob.glob(f"{folder}/archive/databases/*/first/chunks/*"), key=os.path.getsize)
    os.remove(chunk)
    assert os.path.basename(chunk) in refused("missing or damaged: 2", "verify", url)
    server = primary("main", interval="10ms")
    settle(server)
    equal(metric(server, "damaged_objects"), 2)
    whole = pathlib.Path(chunk).read_bytes()
    flip(chunk)
    until(lambda: pathlib.Path(chunk).read_bytes() == whole)
    settle(server)
    copy = restored(url, "copy")
    equal(one(copy, "SELECT count(*) FROM t"), 1000)
    equal(one(copy, "SELECT count(*) FROM pg_roles WHERE rolname = 'ana'"), 1)


@checked
def promotion():
    """a promotion is refused while the archive cannot be restored, and loses no commit of a primary that runs"""
    server = primary("main", interval="500ms")
    execute(server, "CREATE TABLE t (n int)", "CREATE SOURCE s (n int)",
            "CREATE MATERIALIZED VIEW total AS SELECT count(*) FROM s")
    follower = serve("follower", "--follow", url, "--archive-interval", "500ms")
    settle(server)
    with damaged(max(glob.glob(f"{folder}/archive/databases/*/first/log/*[0-9]"))):
        assert "was not promoted" in str(refusal(follower, "SELECT pg_promote()"))
    equal(os.listdir(f"{folder}/archive/owners"), ["1"])
    counts = {"t": 0, "s": 0}

    def write(name):
        connection = server.connect()
        while not failure(connection.execute, f"INSERT INTO {name} VALUES (1)"):
            counts[name] += 1
            time.sleep(0.005)

    writers = [threading.Thread(target=write, args=(name,), daemon=True) for name in counts]
    for writer in writers:
        writer.start()
    until(lambda: all(counts.values()))
    ready = pathlib.Path(follower.folder, "ready")
    equal(one(follower, "SELECT pg_promote()"), True)
    for writer in writers:
        writer.join()
    until(lambda: "archive.promoted" in pathlib.Path(follower.folder, "log").read_text() and ready.exists())
    port = int(json.loads(ready.read_text())["pg"].split(":")[-1])
    hosts = f"host=127.0.0.1,127.0.0.1 port={server.port},{port} user=admin dbname=leibrix"
    promoted = psycopg.connect(hosts, target_session_attrs="read-write", autocommit=True)
    equal(promoted.info.port, port)
    equal({"t": one(promoted, "SELECT count(*) FROM t"), "s": one(promoted, "TABLE total")}, counts)


@checked
def rival_promotions():
    """a follower that another overtakes while it waits for the primary is told so, and goes on following"""
    server = primary("main")
    execute(server, "CREATE TABLE t AS SELECT 1 AS n")
    first, second = (serve(name, "--follow", url, "--archive-interval", "100ms") for name in ("first", "second"))
    settle(server)
    answers = {}

    def promote(follower):
        answers[follower.folder] = failure(follower.connect().execute, "SELECT pg_promote()")

    threads = [threading.Thread(target=promote, args=(follower,)) for follower in (first, second)]
    os.kill(server.process.pid, signal.SIGSTOP)
    try:
        for epoch, thread in enumerate(threads, 2):
            thread.start()
            until(lambda: os.path.exists(f"{folder}/archive/owners/{epoch}"))
    finally:
        os.kill(server.process.pid, signal.SIGCONT)
    for thread in threads:
        thread.join()
    assert "has just taken" in str(answers[first.folder]) and not answers[second.folder], answers
    equal(one(first, "SELECT pg_is_in_recovery()"), True)


@checked
def follower_views():
    """a follower has the materialized views over tables, with their grants and policies, through changes and reloads"""
    server = primary("main")
    execute(server, "CREATE TABLE t (who text, n numeric(6, 2))", "INSERT INTO t VALUES ('ana', 1), ('bo', 2)",
            "CREATE MATERIALIZED VIEW sums AS SELECT who, sum(n) AS total, avg(n) FROM t GROUP BY who",
            "CREATE USER ana PASSWORD 'p'", "CREATE SOURCE s (n int)",
            "CREATE MATERIALIZED VIEW events AS SELECT count(*) FROM s")
    follower = serve("follower", "--follow", url, "--archive-interval", "100ms")

    def answers(each):
        found = []
        for user, sql in [
            ("admin", "SELECT matviewname, definition FROM pg_matviews WHERE matviewname <> 'events' ORDER BY 1"),
            ("admin", "TABLE sums ORDER BY 1"), ("admin", "TABLE most"), ("ana", "TABLE sums ORDER BY 1"),
            ("ana", "TABLE own ORDER BY 1"), ("ana", "TABLE t"),
        ]:
            try:
                with each.connect(user) as connection:
                    cursor = connection.execute(sql)
                    found.append((repr(cursor.fetchall()), [column[:2] for column in cursor.description]))
            except psycopg.Error as error:
                found.append(error.sqlstate)
        return found

    def agree(*statements):
        execute(server, *statements)
        settle(follower)
        equal(answers(follower), answers(server))

    agree()
    equal((one(follower, "SELECT sum(total) FROM sums"), refusal(follower, "TABLE events").sqlstate), (3, "42P01"))
    agree("INSERT INTO t VALUES ('ana', 4)", "CREATE MATERIALIZED VIEW most AS SELECT max(total) FROM sums",
          "GRANT SELECT ON sums TO ana", "CREATE VIEW own AS SELECT who FROM sums", "ALTER VIEW own OWNER TO ana")
    agree("ALTER MATERIALIZED VIEW sums ENABLE ROW LEVEL SECURITY",
          "CREATE POLICY mine ON sums USING (who = current_user)")
    equal(one(follower.connect("ana"), "SELECT count(*) FROM own"), 1)
    stop(server)
    server = primary("main")
    agree("DELETE FROM t WHERE n = 1", "ALTER TABLE t ADD COLUMN extra int")
    agree("REVOKE SELECT ON sums FROM ana")
    agree("DROP MATERIALIZED VIEW sums CASCADE", "CREATE TABLE sums AS SELECT 1 AS n")


@checked
def other_machine():
    """a promoted follower keeps the archive's retention, and times that its slow clock repeats are refused"""
    server = primary("main", "--archive-retain", "720h")
    server.execute("CREATE TABLE t AS SELECT 1 AS n")
    moment = now()
    server.execute("INSERT INTO t VALUES (2)")
    settle(server)
    stop(server)

    def skewed(name, offset, *options):
        made = Server(PROGRAM, f"{folder}/{name}", *SMALL, "--archive-interval", "100ms", *options)
        made.command[:0] = with_clock(offset)
        return running.enter_context(made)

    follower = skewed("follower", "-1h", "--follow", url)
    equal(one(follower, "SELECT pg_promote()"), True)
    until(lambda: "archive.timeline" in pathlib.Path(follower.folder, "log").read_text())
    stop(follower)
    for offset in "-1h", "+10d":
        promoted = skewed("follower", offset, "--follow", url)
        promoted.execute("INSERT INTO t VALUES (4)")
        later = f"SELECT bool_and(complete_at > '{one(promoted, 'SELECT now()')}') FROM leibrix.archive"
        until(lambda promoted=promoted, later=later: one(promoted, later))
        stop(promoted)
        refused("twice, since a clock went back", "restore", url, "--data", "copy/data", "--to", moment)
    assert glob.glob(f"{folder}/archive/databases/*/first/log/000000000001")
    equal(one(restored(url, "copy"), "SELECT sum(n) FROM t"), 11)


@checked
def lost_database():
    """a database whose folder the archive has lost is not taken for an empty one"""
    server = primary("main")
    execute(server, "CREATE TABLE t AS SELECT 1 AS n")
    settle(server)
    stop(server)
    shutil.rmtree(f"{folder}/archive/databases")
    refused("missing or damaged: 1", "verify", url)
    refused("first is missing", "restore", url, "--data", "copy/data")


@checked
def other_archive():
    """another archive at the same location is not applied by a follower, nor taken over"""
    server = primary("main")
    server.execute("CREATE TABLE t AS SELECT 1 AS n")
    settle(server)
    follower = serve("follower", "--follow", url, "--archive-interval", "100ms")
    stop(server)
    run("restore", url, "--data", "copy/data")
    os.rename(f"{folder}/archive", f"{folder}/away")
    other = primary("other")
    other.execute("CREATE TABLE t AS SELECT 2 AS n")
    settle(other)
    noticed = "SELECT bool_and(coalesce(error LIKE '%another archive%', false)) FROM leibrix.archive"
    until(lambda: one(follower, noticed))
    equal(one(follower, "SELECT sum(n) FROM t"), 1)
    assert "is not the archive" in str(refusal(follower, "SELECT pg_promote()"))
    refused("is not the archive", "resume", "--data", "copy/data", "--take-over", "--archive-url", url)
    equal(os.listdir(f"{folder}/archive/owners"), ["1"])


@checked
def idle_tenant():
    """after a take-over from a time at which a tenant had no tables, the archive has none of its later ones"""
    server = primary("main")
    execute(server, "CREATE TENANT acme", "CREATE USER acme PASSWORD 'p' TENANT acme", "GRANT admin TO acme")
    settle(server)
    moment = now()
    acme = server.connect("acme")
    acme.execute("CREATE TABLE t AS SELECT 1 AS n")
    settle(acme)
    stop(server)
    run("restore", url, "--data", "new/data", "--to", moment)
    run("resume", "--data", "new/data", "--take-over", "--archive-url", url)
    bases = f"{folder}/archive/databases/{b'acme'.hex()}/first/bases"
    before = len(os.listdir(bases))
    settle(primary("new"))
    until(lambda: sum(not name.endswith(".new") for name in os.listdir(bases)) > before)
    equal(refusal(restored(url, "copy").connect("acme"), "TABLE t").sqlstate, "42P01")


@checked
def mistakes():
    """a backup is not served in place, nor restored over another server's files or to a time that is misread"""
    server = serve("main")
    run("backup", "backup", "--data", "main/data")
    server.__exit__()
    refused("is a backup", "serve", "--data", "backup", "--pg", "127.0.0.1:0", "--http", "127.0.0.1:0")
    for text in "2026-11-31T00:00:00Z", "2026-11-21 14:00:00 MEZ":
        refused("no time", "restore", "backup", "--data", "copy/data", "--to", text)
    os.remove(f"{folder}/main/data/control.db")
    for part in "tables", "wal":
        shutil.rmtree(f"{folder}/main/data/{part}")
    refused("already", "restore", "backup", "--data", "main/data")
    run("verify", "backup")


class UnsteadyStore(cloud.Service):
    """S3 that turns every fourth request away, and hangs up on every third conditional write that it has done."""

    def __init__(self):
        super().__init__()
        self.objects, self.lock, self.count, self.created = {}, threading.Lock(), 0, 0

    def answer(self, request):
        with self.lock:
            self.count += 1
            key, is_conditional = request.path.removeprefix("/logs/"), "If-None-Match" in request.headers
            if self.count % 4 == 0:
                return 409 if is_conditional else 503, {}, b"<Error><Code>SlowDown</Code></Error>"
            if "prefix" in request.query:
                names = sorted(name for name in self.objects if name.startswith(request.query["prefix"]))
                items = "".join(f"<Contents><Key>{name}</Key></Contents>" for name in names)
                return 200, {}, f"<ListBucketResult><IsTruncated>false</IsTruncated>{items}</ListBucketResult>".encode()
            if request.method == "GET":
                return (200, {}, self.objects[key]) if key in self.objects else (404, {}, b"")
            if is_conditional and key in self.objects:
                return 412, {}, b""
            self.objects[key] = request.body
            self.created += is_conditional
            return None if is_conditional and self.created % 3 == 1 else (200, {}, b"")


@checked
def throttling():
    """uploads and restores retry what a store turns away, over kept connections"""
    global url
    store, url = UnsteadyStore(), "s3://logs/prod"
    pathlib.Path(folder, "keys").write_text("test:testtest")
    options = ["--archive-endpoint", store.uri, "--archive-credentials-file", f"{folder}/keys"]
    server = primary("main", *options)
    server.execute("CREATE TABLE t (n int)")
    for number in range(4):
        server.execute(f"INSERT INTO t VALUES ({number})")
        settle(server)
    stop(server)
    assert "another process has written" not in pathlib.Path(server.folder, "log").read_text()
    store.requests.clear()
    run("restore", url, "--data", "copy/data", *options)
    equal((len(store.requests) > 10, len({request.client for request in store.requests})), (True, 1))
    equal(one(serve("copy"), "SELECT sum(n) FROM t"), 6)


class AbsentStore(UnsteadyStore):
    """Turns as many requests away as `refusals` says, from the next one on that has `trigger` in its path."""

    def __init__(self):
        super().__init__()
        self.trigger, self.refusals = "", 0

    def answer(self, request):
        with self.lock:
            if self.refusals and self.trigger in request.path:
                self.trigger, self.refusals = "", self.refusals - 1
                return 503, {}, b"<Error><Code>SlowDown</Code></Error>"
            self.count, self.created = 0, 1
        return super().answer(request)


@checked
def waiting():
    """restores and promotions wait for a store that is away, and a promotion without a handover warns"""
    global url
    store, url = AbsentStore(), "s3://logs/prod"
    pathlib.Path(folder, "keys").write_text("test:testtest")
    options = ["--archive-endpoint", store.uri, "--archive-credentials-file", f"{folder}/keys"]
    server = primary("main", *options)
    server.execute("CREATE TABLE t AS SELECT 1 AS n")
    settle(server)
    server.process.kill()
    server.process.wait()
    store.trigger, store.refusals = "/chunks/", 1000
    # The warning is due after a second, and one pause between attempts may last 3.2 more.
    refused("store.waiting", "restore", url, "--data", "copy/data", "--archive-outage-wait", "6s", *options)
    store.trigger, store.refusals = "/chunks/", 8
    run("restore", url, "--data", "copy/data", *options)
    follower = serve("follower", "--follow", url, "--archive-interval", "100ms", *options)
    log, warnings = pathlib.Path(follower.folder, "log"), []
    with follower.connect() as client:
        client.add_notice_handler(lambda notice: warnings.append((notice.severity, notice.message_primary)))
        equal(one(client, "SELECT pg_promote()"), True)
    store.trigger, store.refusals = "/owners/2", 8
    # The promotion ends the session, and that message may arrive together with the answer.
    equal(warnings[:1], [("WARNING", "the primary has not handed over: commits that it had not uploaded are lost")])
    assert all(severity == "FATAL" for severity, _ in warnings[1:]), warnings
    until(lambda: "archive.promoted" in log.read_text())


def upgrade():
    """the last release's backups and archive restore, and its server goes on with the archive"""
    server = primary("main", program=EARLIER)
    execute(server, "CREATE TABLE t AS SELECT i AS n FROM generate_series(1, 130000) i", "CREATE SOURCE s (n int)",
            "CREATE MATERIALIZED VIEW total AS SELECT count(*) FROM s", "INSERT INTO s VALUES (1)", "CHECKPOINT")
    server.tenant("acme").execute("CREATE TABLE own AS SELECT 6 AS n")

    def add_rows():
        execute(server, "INSERT INTO t VALUES (0)", "INSERT INTO s VALUES (1)")

    def require(copy, added):
        sql = "SELECT (SELECT count(*) FROM t), (TABLE total)"
        equal((copy.execute(sql).fetchone(), one(copy.connect("acme"), "TABLE own")), ((130000 + added, 1 + added), 6))
        stop(copy)

    run("backup", "full", "--data", "main/data", program=EARLIER)
    add_rows()
    run("backup", "next", "--data", "main/data", "--incremental", "full", program=EARLIER)
    moment = now()
    settle(server)
    settle(server.connect("acme"))
    require(restored(url, "before"), 1)
    follower = serve("follower", "--follow", url, "--archive-interval", "100ms", program=EARLIER)
    add_rows()
    server.__exit__()
    server = primary("main")
    add_rows()
    server.execute("CREATE USER late")
    settle(server)
    settle(server.connect("acme"))
    settle(follower)
    equal((states(server), one(follower, "SELECT count(*) FROM t")), ("RUNNING", 130003))
    assert "gap" not in run("verify", url)
    said = run("backup", "last", "--data", "main/data", "--incremental", "next")
    assert " 0 files in bases" not in said.splitlines()[0], said
    for source, added in ("full", 0), ("next", 1), ("last", 3), (url, 3):
        require(restored(source, f"copy-{os.path.basename(source)}"), added)
    require(restored(url, "copy-then", "--to", moment), 1)
    run("restore", "last", "--data", "back/data", program=EARLIER)
    require(serve("back", program=EARLIER), 3)


if EARLIER:
    checked(upgrade)
done()
