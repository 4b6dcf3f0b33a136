"""Queries do not fail when a relation changes while they are planned. usage: planning_races.py LEIBRIX FOLDER"""

import contextlib
import json
import sys
import threading
import time
import urllib.request
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from check import checked, done, equal, sized
from own_server import Server

# isort: split
import psycopg

program, folder = sys.argv[1:]
READERS_PER_PROTOCOL = 2
ROUNDS = sized(4, 15)
CALLS = "SELECT last_value, is_called FROM calls"


def outcome(connection, sql, **options):
    """The rows by their columns' names, or the SQLSTATE."""
    try:
        return connection.cursor(row_factory=psycopg.rows.dict_row).execute(sql, **options).fetchall()
    except psycopg.Error as error:
        return error.sqlstate


def simple_query(connection, sql):
    return connection.execute(sql).fetchall()


def extended_query(connection, sql):
    return connection.execute(sql, binary=True).fetchall()


def query_in_block(connection, sql):
    with connection.transaction():
        return connection.execute(sql).fetchall()


def http_query(_, sql):
    body, headers = json.dumps({"sql": sql}).encode(), {"Content-Type": "application/json"}
    request = urllib.request.Request(f"http://127.0.0.1:{server.http_port}/query", body, headers)
    with urllib.request.urlopen(request) as response:
        answer = json.load(response)
    equal(len(answer["rows"][0]), len(answer["columns"]))
    return answer["rows"]


@contextlib.contextmanager
def reading(sql):
    """Every answer that the readers get meanwhile is one row that begins with 1."""
    stop = threading.Event()

    def read(query):
        with server.connect() as connection:
            while not stop.is_set():
                equal([row[0] for row in query(connection, sql)], [1])

    queries = [simple_query, extended_query, query_in_block, http_query] * READERS_PER_PROTOCOL
    with ThreadPoolExecutor(len(queries)) as pool:
        readers = [pool.submit(read, query) for query in queries]
        try:
            yield
        finally:
            stop.set()
    for reader in readers:
        reader.result()


with Server(program, f"{folder}/server") as server:

    @checked
    def _():
        """a column is added and dropped again"""
        server.execute("CREATE TABLE shifting AS SELECT 1 AS id")
        with reading("SELECT *, rank() OVER () FROM shifting WHERE id % 1000 = 1"):
            for _ in range(ROUNDS):
                server.execute("ALTER TABLE shifting ADD x text")
                server.execute("ALTER TABLE shifting DROP x")

    @checked
    def _():
        """a dataset's first load ends"""
        Path(folder, "lake").mkdir()
        Path(folder, "lake/orders.csv").write_text("id\n1\n")
        server.execute(f"CREATE CATALOG lake WITH (type = 'files', uri = '{folder}/lake')")
        for number in range(ROUNDS):
            server.execute(f"CREATE DATASET orders_{number} FROM lake.orders")
            with reading(f"SELECT count(*) FROM orders_{number}"):
                server.execute(f"REFRESH DATASET orders_{number}")

    @checked
    def _():
        """a prepared query gets no cached result of other columns"""
        Path(folder, "lake/pairs.csv").write_text("a,b\n7,1\n")
        sql = "SELECT * FROM pairs WHERE a = 7"
        for columns, row in ("a", {"a": 7}), ("b, a", {"a": 7, "b": 1}):
            server.execute("CREATE OR REPLACE DATASET pairs FROM lake.pairs")
            server.execute("REFRESH DATASET pairs")
            with server.connect() as stale:
                equal(stale.execute(sql, prepare=True).fetchall(), [(7, 1)])
                server.execute(f"CREATE OR REPLACE DATASET pairs ({columns}) FROM lake.pairs")
                server.execute("REFRESH DATASET pairs")
                server.execute(sql)
                equal(outcome(stale, sql, prepare=True), [row])

    @checked
    def _():
        """a prepared query does not show values under the name of a column that has moved"""
        for sql in "SELECT * FROM moved", "SELECT * FROM moved WHERE id = 1":
            server.execute("DROP TABLE IF EXISTS moved; CREATE TABLE moved (id int PRIMARY KEY, a int, b int)")
            server.execute("INSERT INTO moved VALUES (1, 10, 20)")
            with server.connect() as stale:
                equal(stale.execute(sql, prepare=True).fetchall(), [(1, 10, 20)])
                server.execute("ALTER TABLE moved DROP a; ALTER TABLE moved ADD a int")
                equal(outcome(stale, sql, prepare=True), [{"id": 1, "b": 20, "a": None}])

    @checked
    def _():
        """a table that is rewritten while a function of the statement runs does not read as empty"""
        server.execute("CREATE TABLE kept AS SELECT i FROM generate_series(1, 2) i; CREATE TABLE copies AS TABLE kept")
        server.execute("""CREATE SEQUENCE calls; CREATE FUNCTION gated() RETURNS int LANGUAGE plpgsql AS $$ BEGIN
            PERFORM nextval('calls'); PERFORM pg_advisory_xact_lock(1); PERFORM count(*) FROM copies;
            RETURN 1; END $$""")
        statements = {
            "SELECT gated(), count(*) FROM kept": [{"gated": 1, "count": 2}],
            "DELETE FROM copies WHERE i * gated() NOT IN (SELECT i FROM kept) RETURNING i": "40001",
        }
        for number, (sql, wanted) in enumerate(statements.items()):
            with server.connect() as gate, server.connect() as caller, ThreadPoolExecutor() as pool:
                gate.execute("SELECT pg_advisory_lock(1)")
                before = gate.execute(CALLS).fetchall()
                running = pool.submit(outcome, caller, sql)
                while not running.done() and gate.execute(CALLS).fetchall() == before:
                    time.sleep(0.01)
                gate.execute(f"ALTER TABLE kept ADD extra_{number} int")
                gate.execute("SELECT pg_advisory_unlock(1)")
                equal(running.result(), wanted)
        equal(server.execute("SELECT count(*) FROM copies").fetchone(), (2,))


done()
