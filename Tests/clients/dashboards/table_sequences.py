"""Random tiles over a table under writes, DDL and restarts: on against off in one REPEATABLE READ block.

table_sequences.py LEIBRIX FOLDER [QUERIES] [SEED]
"""

import sys
from functools import partial

import tiles
import visits
from check import check, check_routes, done, equal, sized
from lakes import psycopg
from own_server import Server
from tiles import dice

program, folder = sys.argv[1:3]
count = int(sys.argv[3]) if len(sys.argv) > 3 else sized(20, 60)
seed = int(sys.argv[4]) if len(sys.argv) > 4 else 1
dice.seed(seed)
BOTH = "(SELECT tz, country, amount FROM events UNION ALL SELECT tz, country, amount FROM live) u"


def some_write():
    # Rows lie in the order of time, so this touches one row group or all of them.
    rows = dice.choice([f"account = {dice.randrange(3000)}", f"d = '2025-11-04' AND account = {dice.randrange(9)}"])
    return dice.choice(
        [
            f"UPDATE live SET amount = amount + 1, country = 'new {dice.randrange(3)}' WHERE {rows}",
            f"UPDATE live SET tz = tz + interval '{dice.randrange(900)} days', visitor = visitor << 20 WHERE {rows}"
            " AND visitor < 60000",
            f"DELETE FROM live WHERE {rows}",
            f"INSERT INTO live ({columns}) SELECT {columns} FROM events WHERE {rows}",
        ]
    )


def change(writer):
    """Committed, rolled back, partly rolled back, or left open until the next change."""
    writer.execute(dice.choice(["COMMIT", "COMMIT", "ROLLBACK"]))
    writer.execute("BEGIN")
    writer.execute(some_write())
    if dice.random() < 0.3:
        for sql in "SAVEPOINT s", some_write(), "ROLLBACK TO s":
            writer.execute(sql)
    if dice.random() < 0.5:
        writer.execute(dice.choice(["COMMIT", "COMMIT", "ROLLBACK"]))


def redefine(writer):
    writer.execute("COMMIT")
    swapped = [("country", "swap"), ("device", "country"), ("swap", "device")]
    for sql in dice.choice(
        [
            [f"ALTER TABLE live RENAME COLUMN {old} TO {new}" for old, new in swapped],
            ["ALTER TABLE live ADD COLUMN extra int", "ALTER TABLE live DROP COLUMN extra"],
            # More than half of a row group goes, so the rest of it is moved.
            [
                "DELETE FROM live WHERE d = '2025-10-26' AND account > 100",
                "UPDATE live SET qty = 1 WHERE d = '2025-10-24'",
            ],
        ]
    ):
        writer.execute(sql)


def run(server, count):
    session, writer = server.connect(), server.connect()
    relations = [("live", [], [])] * 12 + tiles.joined("live")
    for number, sql in enumerate(tiles.pages(session, relations, count)):
        if number % 100 == min(20, count // 2):
            redefine(writer)
        if dice.random() < 0.4:
            change(writer)
        writes = dice.random() < 0.15
        if writes:
            writer.execute("COMMIT")
        session.execute("BEGIN ISOLATION LEVEL REPEATABLE READ")
        session.execute("SELECT 1 FROM live LIMIT 1")
        try:
            if writes:
                session.execute(some_write())
            elif dice.random() < 0.3:
                change(writer)
            visits.judge(session, sql)
        except (psycopg.errors.InFailedSqlTransaction, psycopg.errors.SerializationFailure):
            # A statement that fails on a value, or a write that meets the compaction, ends its block.
            session.execute("ROLLBACK")
            writer.execute("COMMIT")
            visits.judge(session, sql)
        session.execute("ROLLBACK")
    writer.execute("COMMIT")
    tiles.assert_no_hidden_failure(server)


def takes(session, sql, route):
    """Until the row groups are frozen and the advisor has run. Each statement is new, so none is cached whole."""
    numbers = iter(range(10**9))
    visits.wait_until(lambda: visits.judge(session, sql.replace("?", str(next(numbers))))["route"] == route, route)


def reuse(server):
    session = server.connect()
    tile = "SELECT device, sum(amount) + ?, count(*) FROM live WHERE phrase LIKE '%7/_' GROUP BY 1"
    takes(session, tile, "partials")
    fixed = tile.replace("?", "-1")
    visits.judge(session, fixed, "partials")
    visits.judge(session, fixed, "cache")
    session.execute("DELETE FROM live WHERE d = '2025-10-24' AND phrase LIKE '%17/_'")
    visits.judge(session, fixed, "partials")
    latest = "route = 'partials' AND query LIKE '%+ -1%'"
    scanned = visits.value(session, f"SELECT max(scanned_rows) FROM leibrix.queries WHERE {latest}")
    assert scanned < visits.value(session, "SELECT count(*) FROM live") - 100_000, scanned
    where = "tz >= '2025-10-25' AND amount > 1"
    takes(session, f"SELECT country, avg(amount) + ? FROM {BOTH} WHERE {where} GROUP BY 1", "partials")


def rollups(server):
    session = server.connect()
    takes(session, "SELECT country, count(*) + ? FROM live WHERE paid GROUP BY 1", "rollup")
    assert visits.value(session, "SELECT count(*) FROM leibrix.rollups WHERE dataset = 'live'")


def indexes(server):
    session = server.connect()
    for account in range(2000, 2008):
        session.execute(f"DELETE FROM live WHERE account = {account} AND paid")
        visits.judge(session, f"SELECT count(DISTINCT person), sum(amount) FROM live WHERE account = {account}")
        visits.judge(session, f"SELECT tz, visit FROM live WHERE account = {account} ORDER BY tz DESC, 2 LIMIT 30")
    assert visits.value(session, "SELECT sum(hits) FROM leibrix.dataset_indexes WHERE dataset = 'live'")


def first_rows(server):
    session = server.connect()
    session.execute("CREATE TABLE devices AS SELECT DISTINCT device FROM live")
    sql = """SELECT d.device, l.tz FROM devices d
        JOIN LATERAL (SELECT tz FROM live WHERE device = d.device ORDER BY tz DESC LIMIT 1) l ON true ORDER BY 1"""
    visits.judge(session, sql)
    paths = "SELECT string_agg(fast_paths, ', ') FROM leibrix.queries WHERE query LIKE 'SELECT d.device, l.tz%'"
    assert "first row of each key" in visits.value(session, paths)
    session.execute("DELETE FROM live WHERE tz IS NULL OR tz = (SELECT max(tz) FROM live)")
    visits.judge(session, sql)


def growth(server):
    session = server.connect()
    session.execute("CREATE TABLE grown AS SELECT (i % 2)::int AS k FROM generate_series(0, 9) g(i)")
    sql = "SELECT k, count(*) FROM grown GROUP BY 1"
    for route in "local", "local":
        visits.judge(session, sql, route)
    session.execute("INSERT INTO grown SELECT i % 2 FROM generate_series(1, 250000) g(i)")
    visits.judge(session, sql)
    visits.judge(session, sql, "cache")
    session.execute("TRUNCATE grown")
    equal(session.execute(sql).fetchall(), [])
    session.execute("DROP TABLE grown")
    rollups = "SELECT count(*) FROM leibrix.rollups WHERE dataset = 'grown'"
    visits.wait_until(lambda: not visits.value(session, rollups), "its end")


def write_skew(server):
    first, second = server.connect(), server.connect()
    total = "SELECT count(*), sum(amount) FROM live WHERE paid"
    first.execute(total)
    for session in first, second:
        session.execute("BEGIN ISOLATION LEVEL SERIALIZABLE")
        session.execute(total)
    for session in first, second:
        session.execute("INSERT INTO live (paid, amount) VALUES (true, 1)")
    first.execute("COMMIT")
    try:
        second.execute("COMMIT")
    except psycopg.errors.SerializationFailure:
        return
    raise AssertionError("both committed")


print(f"seed {seed}")
# A rollup would take the partials' place whenever it is ready.
with Server(program, f"{folder}/server", "--auto-rollups=false") as running:
    tiles.create_lake(running.connect(), f"{folder}/lake")
    running.execute("CREATE TABLE live AS SELECT * FROM events ORDER BY tz")
    columns = ", ".join(column.name for column in running.execute("SELECT * FROM live LIMIT 0").description)
    check_routes("results and partials serve a table, also under UNION ALL", partial(reuse, running))
with Server(program, f"{folder}/server") as running:
    check_routes("a rollup serves a table", partial(rollups, running))
    check_routes("a selective filter gets an index, which skips deleted rows", partial(indexes, running))
    check_routes("LATERAL with LIMIT 1 finds each key's first row by an aggregate", partial(first_rows, running))
    check_routes("a table is accelerated once it has grown", partial(growth, running))
    check_routes("SERIALIZABLE sees the reads of cached answers", partial(write_skew, running))
    check(f"{count // 2} tiles agree", partial(run, running, count // 2))
with Server(program, f"{folder}/server") as running:
    check(f"{count // 2} tiles agree after a restart", partial(run, running, count // 2))
done()
