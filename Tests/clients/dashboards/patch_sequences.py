"""Stored subqueries over tables that never stand still, against the reference mode at the same snapshot.

A second session writes all the time, and each step writes once more. Two readers ask at once. It fails unless patched
rows have answered most steps.

patch_sequences.py LEIBRIX FOLDER [STEPS] [SEED]
"""

import collections
import contextlib
import random
import sys
import threading
import time
from concurrent.futures import ThreadPoolExecutor
from functools import partial

import visits
from check import check, checked, done, equal, sized
from lakes import psycopg
from own_server import Server

program, folder = sys.argv[1:3]
steps = int(sys.argv[3]) if len(sys.argv) > 3 else sized(30, 5000)
seed = int(sys.argv[4]) if len(sys.argv) > 4 else 1
dice = random.Random(seed)
LINES, BOOKINGS, PARTIES = 210_000, 30_000, 3_000
ALL_PARTIES = f"INSERT INTO parties SELECT g, 'name ' || g % 500 FROM generate_series(1, {PARTIES}) g"
SETUP = f"""
    CREATE TABLE lines (id int PRIMARY KEY, booking int, shop int, price numeric, note text);
    INSERT INTO lines SELECT g, g / 7, g / 7 % 5, g % 90 FROM generate_series(1, {LINES}) g;
    CREATE TABLE bookings (id int PRIMARY KEY, party int, stage int, seen int);
    INSERT INTO bookings SELECT g, g % {PARTIES}, g % 4 FROM generate_series(1, {BOOKINGS}) g;
    CREATE TABLE parties (id int, name text);
    {ALL_PARTIES};
    CREATE TABLE rates AS SELECT 2 AS rate"""
REPORT = """SELECT l.booking, l.shop, b.stage, p.name, sum(price * rate) AS total, max(l.id::text) AS token
    FROM lines l LEFT JOIN bookings b ON b.id = l.booking LEFT JOIN parties p ON p.id = b.party CROSS JOIN rates
    GROUP BY 1, 2, 3, 4"""
TIGHT_MEMORY = ["--memory=128MB", "--table-memory=64MB", "--dataset-memory=8MB"]
counts = collections.Counter()


def tile(dice):
    """Each stored row counts in its answer."""
    return f"""SELECT stage, count(*), sum(hashtext(concat(booking, shop, name, token, total))::bigint)
        FROM ({REPORT}) r WHERE shop < {dice.randrange(5, 10**6)} GROUP BY 1"""


def write(session, dice):
    line, party = dice.randrange(LINES), dice.randrange(PARTIES)
    # Half of them meet the rows of earlier patches.
    booking = dice.choice([dice.randrange(BOOKINGS), BOOKINGS + dice.randrange(-9, 9)])
    statements = [
        f"INSERT INTO lines VALUES ({dice.randrange(LINES, 10**9)}, {booking}, {line % 5}, 1) ON CONFLICT DO NOTHING",
        f"UPDATE lines SET booking = {dice.choice([booking, 'NULL'])} WHERE id = {line}",
        f"UPDATE lines SET price = round(price, {dice.randrange(3)}) WHERE id = {line}",
        f"UPDATE lines SET shop = {party % 5} WHERE id = {line}",
        # No more go than come, or the table would become too small to be accelerated.
        f"DELETE FROM lines WHERE id = {line}",
        f"INSERT INTO bookings VALUES ({booking}, {party}, 1) ON CONFLICT (id) DO UPDATE SET party = excluded.party",
        f"DELETE FROM bookings WHERE id = {booking}",
        f"UPDATE parties SET name = 'name {line}', id = id + {line % 2} WHERE id = {party}",
        f"DELETE FROM parties WHERE id = {party}",
    ]
    with contextlib.suppress(psycopg.errors.DeadlockDetected), session.transaction(force_rollback=line % 9 == 0):
        for sql in dice.sample(statements, dice.randint(1, 3)):
            session.execute(sql)


def ask(session, sql):
    """The answer, and whether stored rows gave it."""
    found = visits.answer(session, sql)
    last = "SELECT fast_paths FROM leibrix.queries WHERE query = %s ORDER BY query_id DESC LIMIT 1"
    return found, "stored subquery" in (session.execute(last, [sql]).fetchone()[0] or "")


def judge(session, sql, before=lambda: None):
    session.execute("BEGIN ISOLATION LEVEL REPEATABLE READ")
    session.execute("SELECT * FROM rates")
    before()
    found, is_stored = ask(session, sql)
    session.execute("SET LOCAL reference_mode = on")
    visits.assert_agree(found, visits.answer(session, sql), sql)
    session.execute("ROLLBACK")
    return is_stored


def learn():
    def is_stored():
        if any(ask(admin, tile(dice))[1] for _ in range(3)):
            return True
        # A build waits for a pause.
        time.sleep(3)

    visits.wait_until(is_stored, "a stored subquery")


def shown(columns):
    """Of the latest that was read."""
    return admin.execute(f"SELECT {columns} FROM leibrix.stored_subqueries WHERE hits > 0 ORDER BY id DESC").fetchone()


def write_and_patch():
    write(admin, dice)
    admin.execute(tile(dice))


def run(count):
    stops = threading.Event()

    def keep_writing():
        session, own = server.connect(), random.Random(-seed)
        while not stops.wait(0.05):
            write(session, own)

    readers, other = [server.connect(), server.connect("application")], server.connect()
    with ThreadPoolExecutor(2) as pool:
        writer = pool.submit(keep_writing)
        try:
            learn()
            for step in range(count):
                write(admin, dice)
                beside = pool.submit(other.execute, tile(dice))
                # Some snapshots are older than the stored rows.
                before = write_and_patch if dice.random() < 0.3 else lambda: None
                counts[judge(dice.choice(readers), tile(dice), before)] += 1
                beside.result()
                if step % 400 == 399:
                    admin.execute("TRUNCATE parties; " + ALL_PARTIES)
        finally:
            stops.set()
        writer.result()
    print(dict(counts), shown("patch_key, patches, patched_keys, patch_ms, spent_ms, rebuild_reason"))
    # After a TRUNCATE the subquery has another row there.
    patches = visits.value(admin, "SELECT sum(patches) FROM leibrix.stored_subqueries")
    assert counts[True] > counts[False] and patches > count // 2


server = Server(program, f"{folder}/server", "--plan-by-cost=false")
with server:
    admin = server.connect()
    for sql in (
        *SETUP.split(";"),
        "CREATE USER application PASSWORD 'p'",
        "ALTER ROLE application TRUSTED_SQL",
        "GRANT SELECT ON lines, bookings, parties, rates TO application",
        "ALTER TABLE lines ENABLE ROW LEVEL SECURITY",
        "CREATE POLICY own ON lines USING (shop < 3)",
    ):
        admin.execute(sql)
    check(f"patched rows agree with the reference mode, with seed {seed}", partial(run, steps * 2 // 3))

server.command += TIGHT_MEMORY
with server:
    admin = server.connect()
    check("and again after kill -9, with little memory", partial(run, steps // 3))

    @checked
    def unread():
        """a change of a column that is not read makes no key dirty"""
        learn()
        before = shown("patched_keys")
        admin.execute("UPDATE bookings SET seen = 1 WHERE id < 500; UPDATE lines SET note = 'x' WHERE id < 500")
        equal((judge(admin, tile(dice)), shown("patched_keys")), (True, before))

    @checked
    def own_writes():
        """a transaction that has written reads the tables, and leaves nothing in the stored rows"""
        equal(judge(admin, tile(dice), lambda: admin.execute("DELETE FROM lines WHERE id < 99")), False)
        equal(judge(admin, tile(dice)), True)

    @checked
    def details():
        """only administrators see the patches"""
        assert "key lines.booking" in str(visits.explain(admin, tile(dice)))
        with server.connect("application") as application:
            assert "patches" not in str(visits.explain(application, tile(dice)))
            equal(visits.value(application, "SELECT count(patches) FROM leibrix.stored_subqueries"), 0)

    @checked
    def no_path():
        """a change that no equality ties to the key needs a whole build, and says so"""
        admin.execute("UPDATE rates SET rate = 3")
        equal(judge(admin, tile(dice)), False)
        assert shown("rebuild_reason")[0].startswith("rates has changed")

done()
