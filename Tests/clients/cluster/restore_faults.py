"""`leibrix cluster restore` is killed at each step, and run again. usage: restore_faults.py PROGRAM FOLDER"""

import itertools
import os
import pathlib
import shutil
import signal
import subprocess
import sys

from check import checked, done, equal
from imports import rows
from own_cluster import Cluster, add_file, failure, one, psycopg, read, until
from own_server import Server
from waiting import until_done, until_equal

program, folder = sys.argv[1:3]
url, numbers = f"file://{folder}/archive", itertools.count(1)
STEPS = ["restore-staged", "restore-fenced", "restore-defined", "restore-sent", "restore-served"]
DATABASES = "leibrix", "shop"
SMALL = "--threads", "1", "--memory", "500MB"


def run(*words, fault="", status=0):
    environment = {**os.environ, "LEIBRIX_FAULT": fault}
    result = subprocess.run(
        [program, *words], capture_output=True, text=True, env=environment, cwd=folder, stdin=subprocess.DEVNULL
    )
    assert result.returncode == status, result.stdout + result.stderr
    return result.stdout + result.stderr


def restore(*words, **expected):
    return run("cluster", "restore", *words, *cluster.options, **expected)


def connect(database="leibrix", port=None):
    address = f"host=127.0.0.1 port={port or cluster.gateways[0].ports['pg']} user=admin dbname={database}"
    return until_done(lambda: psycopg.connect(address, autocommit=True), psycopg.OperationalError)


def ledger(database="leibrix", port=None):
    return [
        number
        for (number,) in until_done(lambda: rows(connect(database, port), "TABLE ledger ORDER BY n"), psycopg.Error)
    ]


def write():
    number = next(numbers)
    for database in DATABASES:
        connect(database).execute(f"INSERT INTO ledger VALUES ({number})")


def archived():
    """A time up to which the archive is complete."""
    moment = one(connect(), "SELECT now()")
    sql = f"SELECT bool_and(complete_at > '{moment}'::timestamptz + interval '2 s') FROM leibrix.cluster_archive"
    until(lambda: one(connect(), sql))
    return str(moment)


def question(output):
    """All that is printed up to the prompt, which ends no line."""
    text = ""
    while not text.endswith("to go on: ") and (character := output.read(1)):
        text += character
    return text


def states():
    return [home["state"] for home in cluster.status()["homes"]]


def equals_archive():
    """The archive's newest state is the cluster's, so one history has written it."""
    archived()
    shutil.rmtree(f"{folder}/copy", ignore_errors=True)
    run("restore", url, "--data", f"{folder}/copy/data")
    with Server(program, f"{folder}/copy", *SMALL) as copy:
        equal([ledger(database, copy.port) for database in DATABASES], [ledger(database) for database in DATABASES])


add_file(f"{folder}/lake/first", "SELECT 1 AS n")
with Server(program, f"{folder}/old", *SMALL) as old:
    old.execute("CREATE DATABASE shop")
    old.execute("CREATE SOURCE clicks (n int)")
    old.execute(f"CREATE SINK out FROM clicks INTO FILES (path = '{folder}/out') FORMAT JSON")
    for database in DATABASES:
        connect(database, old.port).execute("CREATE TABLE ledger AS SELECT 0 AS n")
quiet = "--pg", "127.0.0.1:0", "--http", "127.0.0.1:0", *SMALL
run("up", f"{folder}/lake", "--data", f"{folder}/old/data", "--refresh", "1s", "--once", *quiet)
cluster = Cluster(program, folder)
for worker in cluster.workers:
    worker.command += ["--archive-url", url, "--archive-interval", "200ms"]

with cluster:

    @checked
    def _():
        """a worker refuses a single server's directory, and does not change it"""
        before = sorted(os.listdir(f"{folder}/old/data"))
        output = run(
            "worker", "--data", f"{folder}/old/data", "--cluster-name", "w9", *quiet, *cluster.options, status=2
        )
        assert "single server's data directory" in output, output
        equal(sorted(os.listdir(f"{folder}/old/data")), before)

    @checked
    def _():
        """a move that is killed at each step ends rightly, and does not replace a served home again"""
        run("backup", f"{folder}/backup", "--data", f"{folder}/old/data")
        assert "these start at once: sink out" in restore(f"{folder}/backup", status=1)
        equal(states(), [])
        for step in STEPS:
            restore(f"{folder}/backup", "--yes", fault=step, status=137)
        until_equal(states, ["serving", "restoring"])
        connect().execute("INSERT INTO ledger VALUES (-1)")
        output = restore(f"{folder}/backup")
        assert f"reads {folder}/lake" in output and f"{folder}/out, for sink out" in output, output
        equal([ledger(), ledger("shop")], [[-1, 0], [0]])
        assert "has tenants, users" in restore(f"{folder}/backup", status=1)
        equal(list(pathlib.Path(folder).glob("leibrix-restore-*")), [])

    @checked
    def _():
        """the folder that up served goes on giving new tables"""
        add_file(f"{folder}/lake/second", "SELECT 2 AS n")
        equal(
            until_done(lambda: rows(connect(), "TABLE first UNION ALL TABLE second ORDER BY 1"), psycopg.Error),
            [(1,), (2,)],
        )

    @checked
    def _():
        """bad arguments and a time that the archive lacks change nothing"""
        assert "no home is lost" in restore(url)
        assert "the archive begins" in restore(url, "--to", "2001-01-01T00:00:00Z", "--yes", status=1)
        assert "has no tenant" in restore(url, "--tenant", "none", status=1)
        assert "has no database" in restore(url, "--tenant", "default", "--database", "none", status=1)
        assert "for a new cluster" in restore(url, "--take-over", status=2)
        assert "comes from a worker" in restore(f"{cluster.workers[0].folder}/data", status=2)
        equal(states(), ["serving"] * 2)

    @checked
    def _():
        """a restore of living homes ends rightly after a kill at any one step"""
        for step in STEPS:
            write()
            moment, wanted = archived(), [ledger(database) for database in DATABASES]
            write()
            restore(url, "--to", moment, "--yes", fault=step, status=137)
            restore(url, "--to", moment, "--yes")
            equal([ledger(database) for database in DATABASES], wanted)
        write()
        equals_archive()

    @checked
    def _():
        """a home that hangs through a restore commits nothing when it wakes, and its copy is kept"""
        frozen, _ = cluster.home("default")
        moment, wanted = archived(), ledger()
        session = connect()
        session.execute("BEGIN; INSERT INTO ledger VALUES (-2)")
        frozen.process.send_signal(signal.SIGSTOP)
        try:
            session.pgconn.send_query(b"COMMIT")
            restore(url, "--to", moment, "--yes")
        finally:
            frozen.process.send_signal(signal.SIGCONT)
        assert session.pgconn.get_result().status != psycopg.pq.ExecStatus.COMMAND_OK
        cluster.home("default")
        equal(ledger(), wanted)
        assert "kept copies" in cluster.command("status")
        write()
        equals_archive()

    @checked
    def _():
        """a worker that is killed with a sent copy, or with the fresh home, delays a restore and no more"""
        for step in STEPS[3:]:
            moment, wanted = archived(), ledger()
            write()
            words = url, "--tenant", "default", "--database", "leibrix", "--to", moment, "--yes"
            holder, _ = cluster.home("default")
            restore(*words, fault=step, status=137)
            holder.kill()
            holder.start()
            restore(*words)
            equal(ledger(), wanted)

    @checked
    def _():
        """a dropped database comes back"""
        moment, wanted = archived(), ledger("shop")
        connect().execute("DROP DATABASE shop WITH (FORCE)")
        restore(url, "--tenant", "default", "--database", "shop", "--to", moment)
        equal(ledger("shop"), wanted)

    @checked
    def _():
        """a database that was created again gets its rows back with their collation"""
        moment = archived()
        connect().execute("DROP DATABASE shop WITH (FORCE)")
        connect().execute("CREATE DATABASE shop LOCALE_PROVIDER icu ICU_LOCALE 'sv'")
        order = "SELECT min(t) FROM (VALUES ('a'), ('B')) v(t)"
        equal(one(connect("shop"), order), "a")
        restore(url, "--tenant", "default", "--database", "shop", "--to", moment, "--yes")
        assert ledger("shop")
        until_equal(lambda: one(connect("shop"), order), "B")

    @checked
    def _():
        """a restore is undone, each time between keeps its own rows, and terms only grow"""

        def back_to(moment):
            restore(url, "--tenant", "default", "--database", "shop", "--to", moment, "--yes")
            terms.append(one(connect(), "SELECT term FROM leibrix.homes WHERE database = 'shop'"))
            return ledger("shop")

        terms = []
        # From here on the timeline has no commit, so the next one begins at the same place in the log.
        first_rows = back_to(archived())
        first = archived()
        write()
        second, second_rows = archived(), ledger("shop")
        equal(back_to(first), first_rows)
        between = archived()
        equal(back_to(second), second_rows)
        archived()
        equal(back_to(between), first_rows)
        equal(terms, sorted(set(terms)))

    @checked
    def _():
        """an answer does not hold for a history that has begun since the question, which names dropped roles"""
        connect().execute("CREATE USER gone; GRANT SELECT ON ledger TO gone")
        # The archive knows the time of a change to users only to about a second.
        archived()
        words = url, "--tenant", "default", "--database", "leibrix", "--to"
        moment = archived()
        connect().execute("REVOKE SELECT ON ledger FROM gone; DROP USER gone")
        keyboard, terminal = os.openpty()
        command = [program, "cluster", "restore", *words, moment, *cluster.options]
        pipes = {"stdin": terminal, "stdout": subprocess.PIPE, "stderr": subprocess.STDOUT}
        with subprocess.Popen(command, cwd=folder, text=True, **pipes) as slow:
            try:
                assert "gone: SELECT on table public.ledger" in (asked := question(slow.stdout)), asked
                restore(*words, archived(), "--yes")
                write()
                wanted = ledger()
            finally:
                os.write(keyboard, b"yes\n")
            assert "another command has changed" in slow.stdout.read()
        equal(ledger(), wanted)

    @checked
    def _():
        """a restore gives no right to a namesake, lists what comes back, and lets no table hide a dataset"""
        kim, lou = cluster.user("kim"), cluster.user("lou")
        connect().execute("""CREATE TABLE wages (n int PRIMARY KEY); INSERT INTO wages VALUES (1), (2);
            GRANT SELECT ON wages TO kim, lou; ALTER TABLE wages ENABLE ROW LEVEL SECURITY;
            CREATE POLICY few ON wages TO kim, lou USING (n = 1); CREATE TABLE tariffs (n int)""")
        kim.execute("CREATE VIEW kims AS TABLE wages; GRANT SELECT ON kims TO lou")
        kim.execute("CREATE SOURCE taps (n int)")
        archived()
        words = url, "--tenant", "default", "--database", "leibrix", "--to", archived(), "--yes"
        for sql in "DROP TABLE wages, tariffs CASCADE", "DROP SOURCE taps", "DROP USER kim":
            connect().execute(sql)
        until(lambda: failure(cluster.connect, "kim"))
        cluster.user("kim").close()
        connect().execute("CREATE DATASET tariffs FROM source.first")
        assert "dataset tariffs" in restore(*words, status=1)
        connect().execute("DROP DATASET tariffs")
        said = restore(*words)
        left_out, back = said[said.rindex("are left out") :].split("went back too")
        assert "kim: policy few on table public.wages" in left_out and "kim: ownership of source taps" in left_out, said
        assert "lou: SELECT on table public.wages" in back and "kim" not in back, said
        assert "lou: SELECT on view public.kims" in left_out, said
        kim, lou = cluster.connect("kim"), cluster.connect("lou")
        equal(rows(lou, "TABLE wages"), [(1,)])
        for session, sql in (kim, "TABLE wages"), (kim, "TABLE kims"), (kim, "DROP SOURCE taps"), (lou, "TABLE kims"):
            equal((sql, failure(session.execute, sql).sqlstate), (sql, "42501"))

    @checked
    def _():
        """a dataset stays hidden when a restore takes away the schema that hid it"""
        cluster.user("ana").close()
        moment = archived()
        connect().execute("CREATE SCHEMA hr")
        connect().execute("CREATE DATASET hr.pay FROM source.first")
        connect().execute("GRANT SELECT ON hr.pay TO ana")
        restore(url, "--tenant", "default", "--database", "leibrix", "--to", moment, "--yes")
        equal(rows(connect(), "TABLE hr.pay"), [(1,)])
        for sql in "TABLE hr.pay", "CREATE SCHEMA hr":
            equal(failure(cluster.connect("ana").execute, sql).sqlstate, "42501")
        connect().execute("CREATE SCHEMA hr; GRANT USAGE ON SCHEMA hr TO ana")
        equal(rows(cluster.connect("ana"), "TABLE hr.pay"), [(1,)])

    @checked
    def _():
        """lost homes are restored without a question, and forget-home says what it would abandon"""
        write()
        archived()
        wanted = [ledger(database) for database in DATABASES]
        for worker in cluster.workers:
            worker.kill()
        for worker in cluster.workers:
            shutil.rmtree(f"{worker.folder}/data")
            worker.start()
        until_equal(states, ["lost"] * 2)
        keyboard, terminal = os.openpty()
        os.write(keyboard, b"no\n")
        command = [program, "cluster", "forget-home", "default", "--archive-url", url, *cluster.options]
        result = subprocess.run(command, stdin=terminal, capture_output=True, text=True)
        assert (
            result.returncode == 1 and "abandons all tables" in result.stdout and "The archive has" in result.stdout
        ), result
        restore(url, fault="restore-served", status=137)
        restore(url)
        equal([ledger(database) for database in DATABASES], wanted)
        write()
        equals_archive()

    @checked
    def _():
        """a lone worker that starts without the store does not open the copy that a restore has abandoned"""
        worker, other = cluster.workers
        assert "no other worker" in cluster.command("drain", other.name, "--wait")
        other.stop()
        until(lambda: not any(home["standby"] for home in cluster.status()["homes"]))
        restore(
            url,
            "--tenant",
            "default",
            "--database",
            "leibrix",
            "--to",
            archived(),
            "--yes",
            fault="restore-fenced",
            status=137,
        )
        markers = pathlib.Path(worker.folder, "data/homes")
        until(lambda: any('"id":""' in path.read_text() for path in markers.rglob("*.json")))
        worker.kill()
        cluster.masters[0].stop()
        opened = read(f"{worker.folder}/log").count("home.opened")
        worker.start()
        until(lambda: read(f"{worker.folder}/log").count("home.opened") > opened)
        worker.stop()
        lines = [line for line in read(f"{worker.folder}/log").splitlines() if "home.opened" in line][opened:]
        assert all("shop" in line for line in lines), lines


done()
