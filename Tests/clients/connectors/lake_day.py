"""A day's worth of commits to each lake format, through kills, read by pyiceberg, deltalake and Trino.

usage: lake_day.py LEIBRIX FOLDER [CHECK...]      Needs scripts/setup --trino. TEST_COMMITS shortens the day.
"""
import glob
import os
import random
import statistics
import time

from check import done, equal
from deltalake import DeltaTable
from peers import FOLDER, KILLS, Leibrix, Trino, checked, eventually, running
from pyiceberg.table import StaticTable

COMMITS = int(os.environ.get("TEST_COMMITS", "8640"))
RETENTION = f"snapshots_max = {os.environ.get('TEST_SNAPSHOTS', '100')}"
PATHS = {"iceberg": f"{FOLDER}/iceberg/ns/day", "delta": f"{FOLDER}/delta/day"}
# Commits that are timed, at the day's start and at its end.
SAMPLE = 100


def timed(work):
    start = time.monotonic()
    work()
    return time.monotonic() - start


def kill_points(count):
    return {(number + 1) * count // (KILLS + 1) for number in range(KILLS)}


def kill():
    """Somewhere in the commit that has just begun."""
    time.sleep(random.uniform(0, 0.03))
    server.restart()


def figure(name, value, unit, limit=None):
    print(f"{'ok  ' if limit is None or value <= limit else 'FAIL'} {name}: {value:.2f} {unit}"
          + (f" (at most {limit})" if limit else ""), flush=True)
    return limit is None or value <= limit


def day(kind):
    table = "ns.day" if kind == "iceberg" else "day"
    server.run(f"""CREATE SOURCE {kind}_in (id int, ts timestamp, note text);
        CREATE SINK {kind} FROM {kind}_in INTO {kind} (path = '{PATHS[kind]}', commit_rows = 1, {RETENTION});
        CREATE CATALOG {kind} WITH (type = '{kind}', uri = 'file://{FOLDER}/{kind}')""")

    def load():
        server.run(f"""CREATE DATASET served FROM {kind}.{table} WITH (refresh = '1h', fallback = false);
            REFRESH DATASET served""")

    def written():
        """Rows that the sink has committed since the server started."""
        return server.rows(f"SELECT rows FROM leibrix.sinks WHERE sink = '{kind}'")[0][0]

    def commit(number, is_killed=False):
        before, moment = written(), f"timestamp '2026-01-01' + interval '{10 * number} s'"
        server.execute(f"INSERT INTO {kind}_in VALUES ({number}, {moment}, 'a note')")
        if is_killed:
            kill()
            server.execute("CHECKPOINT")
        else:
            eventually(lambda: written() > before, pause=0.003)

    def sample(first):
        """Mean seconds of a commit with its maintenance, median seconds of a refresh, and those of a first load."""
        commits, refreshes = [timed(lambda: commit(first))], []
        first_load = timed(load)
        for number in range(first + 1, first + SAMPLE):
            commits.append(timed(lambda: commit(number)))
            if number % 5 == 0:
                refreshes.append(timed(lambda: server.execute("REFRESH DATASET served")))
        server.execute("REFRESH DATASET served")
        equal(server.rows("SELECT count(*), count(DISTINCT id) FROM served"), [(first + SAMPLE,) * 2])
        server.execute("DROP DATASET served")
        return statistics.mean(commits[1:]), statistics.median(refreshes), first_load

    start, kills = sample(0), kill_points(COMMITS - 2 * SAMPLE)
    for number in range(SAMPLE, COMMITS - SAMPLE):
        commit(number, number - SAMPLE in kills)
    end = sample(COMMITS - SAMPLE)
    equal(server.rows(f"SELECT state, error FROM leibrix.sinks WHERE sink = '{kind}'"), [("RUNNING", None)])
    server.execute(f"DROP SOURCE {kind}_in CASCADE")
    rows = StaticTable.from_metadata(PATHS[kind]).scan().to_arrow() if kind == "iceberg" else (
        DeltaTable(PATHS[kind]).to_pyarrow_table())
    equal(sorted(rows["id"].to_pylist()), list(range(COMMITS)))
    metadata = glob.glob(f"{PATHS[kind]}/{'metadata' if kind == 'iceberg' else '_delta_log'}/*")
    held = [figure(f"{kind}: metadata with {RETENTION}", sum(map(os.path.getsize, metadata)) / 1e6, "MB", 50),
            figure(f"{kind}: a first load", end[2], "s", 5)]
    for name, before, after in zip(["a commit", "a refresh"], start, end):
        times = f"{before * 1e3:.0f} ms and then {after * 1e3:.0f} ms"
        held.append(figure(f"{kind}: {name}, {times}", after / before, "times", 2))
    assert all(held), "a target is missed"


with running:
    server, expected = Leibrix(), {}

    @checked
    def iceberg():
        """pyiceberg reads each row of an Iceberg sink's day once, and the table stays small and fast"""
        expected["iceberg", PATHS["iceberg"], "count(*), count(DISTINCT id)"] = [[COMMITS, COMMITS]]
        day("iceberg")

    @checked
    def delta():
        """deltalake reads each row of a Delta sink's day once, and the table stays small and fast"""
        expected["delta", PATHS["delta"], "count(*), count(DISTINCT id)"] = [[COMMITS, COMMITS]]
        day("delta")

    @checked
    def upserts():
        """an Iceberg sink with a key follows a table through kills"""
        path, count = f"{FOLDER}/iceberg/ns/keyed", COMMITS // 20
        server.run(f"""CREATE TABLE stock (id int PRIMARY KEY, n int);
            INSERT INTO stock SELECT g, 0 FROM generate_series(0, 199) g;
            CREATE SINK keyed FROM stock INTO ICEBERG (path = '{path}', key = 'id', commit_rows = 1, {RETENTION})""")
        for number in range(count):
            key = random.randrange(200)
            server.execute(f"DELETE FROM stock WHERE id = {key}" if number % 3 == 0 else
                           f"INSERT INTO stock VALUES ({key}, {number}) ON CONFLICT (id) DO UPDATE SET n = excluded.n")
            if number in kill_points(count):
                kill()
            eventually(lambda: server.rows("SELECT backlog_rows FROM leibrix.sinks WHERE sink = 'keyed'"), [(0,)],
                       pause=0.01)
        server.execute("CHECKPOINT")
        server.reports("sink", "keyed", "RUNNING")
        expected["iceberg", path, "id, n"] = [list(row) for row in server.rows("SELECT * FROM stock ORDER BY 1")]

    @checked
    def trino():
        """Trino reads the same rows from those tables"""
        assert expected
        engine = Trino()
        for number, ((kind, path, columns), rows) in enumerate(expected.items()):
            engine.rows(f"CREATE SCHEMA IF NOT EXISTS {kind}.ns")
            engine.rows(f"CALL {kind}.system.register_table('ns', 't{number}', '{path}')")
            equal(engine.rows(f"SELECT {columns} FROM {kind}.ns.t{number} ORDER BY 1"), rows)

done()
