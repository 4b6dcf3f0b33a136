"""Seeded trees of joins, subqueries, windows, limits and set operations give PostgreSQL 15's rows.

usage: operator_trees.py LEIBRIX FOLDER [SEED [STATEMENTS]]

Each statement runs on tables. Each query also runs in one other way: on datasets in either dialect, or in the reference
mode. With LBX_UNGUARDED_RULES=RULE this finds that rule's faults.
"""

import itertools
import random
import re
import sys
from collections import Counter


import source_servers
from check import checked, done, equal, sized
from lakes import psycopg
from own_server import Server
from query_trees import TABLES, Trees, table_rows

program, folder = sys.argv[1:3]
SEED = int(sys.argv[3]) if len(sys.argv) > 3 else 1
STATEMENTS = int(sys.argv[4]) if len(sys.argv) > 4 else sized(300, 20_000)
STATEMENTS_PER_LOAD = 500
# The settings of each way, and the first letter of its relations.
WAYS = {
    "tables": ("RESET ALL", "t"),
    "datasets": ("RESET ALL", "d"),
    "dialect duckdb": ("SET sql_dialect = duckdb", "d"),
    "reference mode": ("SET reference_mode = on", "t"),
}
draw = random.Random(SEED)
trees = Trees(draw)
print(f"seed {SEED}")


def answer(connection, sql, changed):
    """The rows of a query or those that a change leaves, which is then undone; or the error."""
    try:
        if not changed:
            return Counter(connection.execute(sql).fetchall())
        with connection.transaction(force_rollback=True):
            return connection.execute(sql).rowcount, Counter(connection.execute(f"SELECT * FROM {changed}").fetchall())
    except psycopg.Error as error:
        assert error.sqlstate, f"the connection is lost at {sql}"
        return error


def next_statement():
    """One that PostgreSQL answers. Most of those without rows are passed over, since they show little."""
    while True:
        sql, changed = trees.statement()
        wanted = answer(postgres, sql, changed)
        if not isinstance(wanted, psycopg.Error) and (wanted or draw.random() < 0.25):
            return sql, changed, wanted


def load(is_first):
    for table in TABLES:
        rows = table_rows(draw, table)
        for connection in postgres, sessions["tables"]:
            connection.execute(f"DROP TABLE IF EXISTS {table}")
            connection.execute(f"CREATE TABLE {table} (id int NOT NULL, a int, b int, s text)")
            connection.cursor().executemany(f"INSERT INTO {table} VALUES (%s, %s, %s, %s)", rows)
        if is_first:
            server.execute(f"CREATE DATASET d{table[1:]} FROM source.public.{table} WITH (fallback = false)")
        server.execute(f"REFRESH DATASET d{table[1:]}")


with source_servers.postgres() as (postgres, options), Server(program, folder, "--result-cache", "0") as server:
    postgres.prepare_threshold = None
    server.execute(f"CREATE CATALOG source WITH ({options}, dialect = 'postgres')")
    sessions = {way: server.connect() for way in WAYS}
    for way, session in sessions.items():
        session.execute(WAYS[way][0])
    runs, refusals, wrong = Counter(), Counter(), []
    other_ways = itertools.cycle(list(WAYS)[1:])
    for number in range(STATEMENTS):
        if number % STATEMENTS_PER_LOAD == 0:
            load(number == 0)
        sql, changed, wanted = next_statement()
        for way in ["tables"] if changed else ["tables", next(other_ways)]:
            text = re.sub(r"\bt(\d)\b", WAYS[way][1] + r"\1", sql)
            found = answer(sessions[way], text, changed)
            runs[way] += 1
            if isinstance(found, psycopg.errors.FeatureNotSupported):
                refusals[way] += 1
            elif found != wanted:
                wrong.append(number)
                print(f"statement {number}, {way}: {text}\n  gave {str(found)[:300]}\n  PostgreSQL {str(wanted)[:300]}")
    print(f"ran {dict(runs)}, refused {dict(refusals)}")

    @checked
    def rows():
        """no statement gives other rows than PostgreSQL, or fails"""
        equal(wrong, [])

    @checked
    def coverage():
        """few are refused as not supported"""
        equal([way for way in WAYS if refusals[way] > runs[way] / 20], [])


done()
