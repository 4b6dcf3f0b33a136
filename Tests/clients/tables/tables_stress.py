"""Commits, large loads, checkpoints, backups, archive bases, `retain` and DDL, all at once on one server.

usage: tables_stress.py LEIBRIX FOLDER SECONDS [SEED]

Each kind of work has a thread, which goes on for SECONDS and at least for its least number of rounds. The seed fixes
what each thread does, not how they interleave. The rows are checked all the time, in each restored backup, and at the
end in the server, in a restore from the archive, and after kill -9.
"""
import glob
import os
import random
import shutil
import subprocess
import sys
import threading
import time

from answers import rows, value
from check import checked, done, equal
from own_server import Server, psycopg
from waiting import until

PROGRAM, FOLDER, SECONDS = os.path.abspath(sys.argv[1]), os.path.abspath(sys.argv[2]), float(sys.argv[3])
SEED = int(sys.argv[4]) if sys.argv[4:] else random.randrange(1 << 32)
ACCOUNTS, WRITERS = 50, 2
# More than a row group, from which on a load writes files of its own and asks for a checkpoint.
LOAD_ROWS = 130_000
ARCHIVE = f"file://{FOLDER}/archive"
# A base is due after a sixteenth of the backlog, and after a quarter of the retention.
OPTIONS = ["--archive-url", ARCHIVE, "--archive-interval", "200ms", "--archive-backlog", "128MB"]
OPTIONS += ["--archive-retain", "20s"]
SCHEMA = f"""
    CREATE TABLE accounts (id int PRIMARY KEY, balance bigint NOT NULL);
    INSERT INTO accounts SELECT i, 0 FROM generate_series(1, {ACCOUNTS}) i;
    CREATE TABLE ledger (writer int, number int, payer int, payee int, amount int, PRIMARY KEY (writer, number));
    CREATE TABLE readings (number int, at timestamptz) WITH (time_column = 'at', retain = '1 second');
    CREATE TABLE bulk (i bigint, digest text);
    CREATE TABLE bulk_size (n bigint);
    INSERT INTO bulk_size VALUES (0)"""
BALANCES = """
    SELECT count(*) FROM accounts a LEFT JOIN (SELECT id, sum(amount) AS total FROM (
        SELECT payee AS id, amount FROM ledger UNION ALL SELECT payer, -amount FROM ledger) m GROUP BY id) t USING (id)
    WHERE a.balance <> coalesce(t.total, 0)"""
# The last acknowledged number of each writer and of the readings.
acknowledged = dict.fromkeys([*range(WRITERS), "readings"], 0)
stopping = threading.Event()
rounds, bases, errors = {}, set(), []


def command(*words):
    return subprocess.run([PROGRAM, *words], stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True)


def run(*words):
    result = command(*words)
    assert result.returncode == 0, f"{words[0]} ended with {result.returncode}: {result.stdout[-500:]}"


def transaction(session, *statements, end="COMMIT"):
    """Returns the rows of each statement. Tried again after a conflict with DDL."""
    while True:
        try:
            session.execute("BEGIN")
            cursors = [session.execute(sql) for sql in statements]
            session.execute(end)
            return [cursor.fetchall() if cursor.description else None for cursor in cursors]
        except (psycopg.errors.SerializationFailure, psycopg.errors.DeadlockDetected):
            session.execute("ROLLBACK")


def check_rows(session, least):
    """Only whole transactions are there, in order, and at least those in `least`. Returns the last numbers."""
    _, wrong, ledger, (readings,), (bulk,) = transaction(
        session,
        "SET TRANSACTION ISOLATION LEVEL REPEATABLE READ",
        BALANCES,
        "SELECT writer, count(*), max(number) FROM ledger GROUP BY writer",
        "SELECT count(*), coalesce(max(number), 0) FROM readings WHERE number > 0",
        """SELECT (SELECT n FROM bulk_size), count(*), coalesce(sum(i), 0),
            count(*) FILTER (WHERE i % 97 = 0 AND digest <> md5(i::text)) FROM bulk""",
    )
    equal(wrong, [(0,)])
    size = bulk[0]
    equal(bulk, (size, size, size * (size + 1) // 2, 0))
    found = dict.fromkeys(least, 0)
    for name, count, last in [*ledger, ("readings", *readings)]:
        equal(count, last)
        found[name] = last
    assert all(found[name] >= least[name] for name in least), f"{found} lacks commits of {least}"
    return found


def transfer(writer):
    def step(session, chance, number):
        payer, payee = chance.sample(range(1, ACCOUNTS + 1), 2)
        amount, end = chance.randrange(1, 1000), "ROLLBACK" if chance.random() < 0.1 else "COMMIT"
        changes = sorted([(payer, -amount), (payee, amount)])
        transaction(
            session,
            f"INSERT INTO ledger (writer, number, payer, payee, amount) "
            f"VALUES ({writer}, {acknowledged[writer] + 1}, {payer}, {payee}, {amount})",
            *(f"UPDATE accounts SET balance = balance + {change} WHERE id = {id}" for id, change in changes),
            end=end,
        )
        acknowledged[writer] += end == "COMMIT"

    return step


def add_readings(session, chance, number):
    """One row that never expires, and one that does."""
    session.execute(f"INSERT INTO readings VALUES ({number}, '2999-01-01'), (0, now())")
    acknowledged["readings"] = number


def load(session, chance, number):
    size = LOAD_ROWS + chance.randrange(LOAD_ROWS // 4)
    source = f"SELECT i::bigint AS i, md5(i::text) AS digest FROM generate_series(1, {size}) i"
    if number % 2:
        transaction(session, "DROP TABLE IF EXISTS big", f"CREATE TABLE big AS {source}")
        session.execute("CHECKPOINT")
        equal(rows(session, "SELECT count(*), sum(i) FROM big"), [(size, size * (size + 1) // 2)])
    else:
        # TRUNCATE would show older snapshots an empty table.
        replace = ["DELETE FROM bulk", f"INSERT INTO bulk {source}", f"UPDATE bulk_size SET n = {size}"]
        transaction(session, *replace, end="ROLLBACK" if number > 2 and chance.random() < 0.3 else "COMMIT")


def checkpoint(session, chance, number):
    session.execute("CHECKPOINT")


def define(session, chance, number):
    count = chance.randrange(1, 3000)
    found = transaction(
        session,
        "DROP TABLE IF EXISTS scratch",
        f"CREATE TABLE scratch AS SELECT i FROM generate_series(1, {count}) i",
        "ALTER TABLE scratch ADD COLUMN j int DEFAULT 2",
        "CREATE UNIQUE INDEX ON scratch (i)",
        "SELECT sum(j) FROM scratch",
        end=chance.choice(["COMMIT", "ROLLBACK"]),
    )
    equal(found[-1], [(2 * count,)])
    changes = [
        ("ALTER TABLE accounts ADD COLUMN note text DEFAULT 'none'", "ALTER TABLE accounts DROP COLUMN note"),
        ("CREATE INDEX by_payer ON ledger (payer)", "DROP INDEX by_payer"),
        ("ALTER TABLE readings SET (retain = '2 seconds')", "ALTER TABLE readings SET (retain = '1 second')"),
    ]
    for sql in chance.choice(changes) + ("TRUNCATE scratch",) * bool(value(session, "SELECT to_regclass('scratch')")):
        transaction(session, sql)


def read(session, chance, number):
    check_rows(session, dict(acknowledged))
    bases.update(glob.glob(f"{FOLDER}/archive/databases/*/*/bases/*"))


def check_restored(source, least):
    folder = f"{FOLDER}/restored"
    os.makedirs(folder)
    run("restore", source, "--data", f"{folder}/data")
    with Server(PROGRAM, folder) as restored:
        found = check_rows(restored.connect(), least)
    shutil.rmtree(folder)
    return found


def back_up(session, chance, number):
    """A full backup, and every other time an incremental one on top of it."""
    folder, base = f"{FOLDER}/backups", []
    for name in ["full", "incremental"][: 2 - number % 2]:
        while True:
            least, target = dict(acknowledged), f"{folder}/{name}"
            result = command("backup", target, "--data", f"{FOLDER}/server/data", *base)
            if result.returncode == 0:
                break
            # The documented refusal when checkpoints overtake the copy.
            assert "LBX-1016" in result.stdout, result.stdout[-500:]
            rounds["refused backups"] = rounds.get("refused backups", 0) + 1
            shutil.rmtree(target, ignore_errors=True)
        base = ["--incremental", target]
    run("verify", target)
    check_restored(target, least)
    shutil.rmtree(folder)


# By name: a round, the least number of rounds, and the longest pause between two in seconds.
WORK = {f"writer {writer}": (transfer(writer), 20, 0.01) for writer in range(WRITERS)} | {
    "readings": (add_readings, 20, 0.01),
    "loads": (load, 4, 0.3),
    "checkpoints": (checkpoint, 2, 2),
    "definitions": (define, 3, 1),
    "checks": (read, 2, 1),
    "backups": (back_up, 1, 3),
}


def repeat(name, server):
    (step, _, pause), chance = WORK[name], random.Random(f"{SEED} {name}")
    try:
        with server.connect() as session:
            while not stopping.wait(chance.uniform(0, pause)):
                step(session, chance, rounds[name] + 1)
                rounds[name] += 1
    except Exception as error:
        errors.append(f"{name}, round {rounds[name] + 1}: {type(error).__name__}: {error}")
        stopping.set()


print(f"     seed {SEED}", flush=True)
with Server(PROGRAM, f"{FOLDER}/server", *OPTIONS) as server:
    server.execute(SCHEMA)

    @checked
    def stress():
        """all kinds of work run at once, and every check of the rows holds"""
        rounds.update(dict.fromkeys(WORK, 0))
        threads = [threading.Thread(target=repeat, args=(name, server)) for name in WORK]
        for thread in threads:
            thread.start()
        end = time.monotonic() + SECONDS
        while not stopping.wait(0.1):
            if time.monotonic() > end and len(bases) > 1 and all(rounds[name] >= WORK[name][1] for name in WORK):
                stopping.set()
        for thread in threads:
            thread.join()
        print(f"     rounds: {rounds}; bases of the archive: {len(bases)}", flush=True)
        assert server.process.poll() is None, f"the server ended with status {server.process.returncode}"
        equal(errors, [])

    if errors:
        print(f"     the server's log is {FOLDER}/server/log")
        done()

    @checked
    def at_rest():
        """the server has exactly the acknowledged commits, and has deleted the expired rows"""
        until(lambda: value(server, "SELECT count(*) FROM readings WHERE number = 0") == 0, 300)
        equal(check_rows(server, acknowledged), acknowledged)

    @checked
    def archived():
        """so has a restore from the archive"""
        now = value(server, "SELECT now()")
        behind = "SELECT count(*) FROM leibrix.archive WHERE (complete_at >= %s) IS NOT TRUE"
        until(lambda: value(server, behind, now) == 0, 300)
        # A running server would delete old objects under the restore.
        server.process.kill()
        server.process.wait()
        equal(check_restored(ARCHIVE, acknowledged), acknowledged)


with Server(PROGRAM, f"{FOLDER}/server", *OPTIONS) as server:

    @checked
    def recovered():
        """so has the server after kill -9"""
        equal(check_rows(server, acknowledged), acknowledged)


done()
