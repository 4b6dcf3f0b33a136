"""Generated stream queries equal the same queries as a batch, across a crash, or are refused.

usage: stream_composition.py LEIBRIX FOLDER

LEIBRIX_SEED is the first query's seed, and LEIBRIX_QUERIES their number. A query's rows follow from its seed alone.
"""
import os
import random
import shutil
import sqlite3
import sys
from collections import Counter
from datetime import datetime, timedelta
from functools import partial
from itertools import groupby

from check import check, done, equal, sized
from own_server import Server, psycopg
from stream_queries import SOURCES, Query
from streaming import rows

PROGRAM, FOLDER = sys.argv[1:3]
FIRST, COUNT = int(os.environ.get("LEIBRIX_SEED", 0)), int(os.environ.get("LEIBRIX_QUERIES", sized(40, 2000)))
QUERIES_PER_SERVER, DELAY, START = 40, 6, datetime(2026, 1, 1)
refused, outcomes = Counter(), Counter()


def timed(row):
    return (*row[:3], None if row[3] is None else START + timedelta(seconds=row[3]))


def events(chance, count):
    """They are out of order, but never late. Every column has NULLs."""
    seconds = sorted(chance.sample(range(600, 600 + 2 * count), count), key=lambda at: at + chance.uniform(0, DELAY))
    texts = (None, "x", "y", "a text that is too long to be inline")
    return [(chance.choice((None, 0, 0, 1, 1, 2, 2, 3)), chance.choice((None, *range(9))), chance.choice(texts),
             None if chance.random() < 0.05 else second) for second in seconds]


def insert(server, name, values):
    marks = ", ".join(["(%s, %s, %s, %s)"] * len(values))
    with server.connect() as connection:
        flat = [value for row in values for value in timed(row)]
        psycopg.ClientCursor(connection).execute(f"INSERT INTO {name} VALUES {marks}", flat)


def define(server, batch, data):
    columns = "k bigint, v bigint, s text, ts timestamp"
    batch.execute("CREATE TABLE numbers AS SELECT column1 AS n FROM (VALUES (0), (1), (2))")
    for name, values in data.items():
        batch.execute(f"CREATE TABLE {name} ({columns})")
        batch.executemany(f"INSERT INTO {name} VALUES (?, ?, ?, ?)", values)
        if name in SOURCES:
            server.execute(f"CREATE SOURCE raw_{name} ({columns}, WATERMARK FOR ts AS ts - INTERVAL '{DELAY} seconds')")
            # The last row closes all windows, and must be in none.
            server.execute(f"CREATE STREAM {name} AS SELECT * FROM raw_{name} WHERE k IS DISTINCT FROM -1")
        else:
            server.execute(f"CREATE TABLE {name} ({columns})")
            insert(server, name, values)


def is_accepted(server, query):
    try:
        for sql in *query.streams, f"CREATE MATERIALIZED VIEW q{query.seed} AS {query.stream}":
            server.execute(sql)
    except psycopg.Error as error:
        assert error.diag.message_hint and error.sqlstate not in ("XX000", "42601", "42703"), f"{sql}: {error}"
        refused[error.diag.message_primary] += 1
        return False
    return True


def compare(number, seeds):
    chance, batch, folder = random.Random(number), sqlite3.connect(":memory:"), f"{FOLDER}/{number}"
    data = {name: events(chance, 40 if name in SOURCES else 6) for name in (*SOURCES, "fixed", "changing")}
    turns = chance.sample(SOURCES * 4, 12)
    cores = chance.choice(("11", "11", "12", "21"))

    def push(server, names, change):
        for name in names:
            insert(server, f"raw_{name}", data[name][:10])
            del data[name][:10]
        for database in server, batch:
            database.execute(change)

    with Server(PROGRAM, folder, "--stream-cores", cores[0]) as server:
        define(server, batch, data)
        queries = [query for query in map(Query, seeds) if is_accepted(server, query)]
        push(server, turns[:6], "UPDATE changing SET v = v + 1")
        server.execute("CHECKPOINT")
        push(server, turns[6:8], "DELETE FROM changing WHERE k = 1")
    with Server(PROGRAM, folder, "--stream-cores", cores[1]) as server:
        push(server, turns[8:], "UPDATE changing SET k = 1 WHERE v > 5")
        for name in SOURCES:
            insert(server, f"raw_{name}", [(-1, 0, "", 80_000)])
        wrong = []
        for query in queries:
            got = Counter(rows(server, f"SELECT * FROM q{query.seed}"))
            wanted = Counter(map(timed, rows(batch, query.batch)))
            outcomes["different" if got != wanted else "equal" if got else "equal and empty"] += 1
            if got != wanted:
                wrong.append(query.seed)
                print(f"seed {query.seed}: {query.steps}", *query.streams, query.stream, sep="\n  ")
                print(f"  lacks {list(wanted - got)[:3]}\n  adds {list(got - wanted)[:3]}")
        unwell = "SELECT stream, dropped_rows, error FROM leibrix.streams WHERE dropped_rows > 0 OR state <> 'RUNNING'"
        equal((wrong, rows(server, unwell)), ([], []))
    shutil.rmtree(folder)


for number, group in groupby(range(FIRST, FIRST + COUNT), lambda seed: seed // QUERIES_PER_SERVER):
    seeds = list(group)
    check(f"seeds {seeds[0]} to {seeds[-1]}", partial(compare, number, seeds))
for reason, count in refused.most_common():
    print(f"{count:5} refused: {reason}")
check(f"most queries run and have rows: {dict(outcomes)}", lambda: outcomes["equal"] >= COUNT * 2 // 3)
done()
