"""Queries do not fail when a relation changes while they are planned. usage: planning_races.py LEIBRIX FOLDER"""

import contextlib
import json
import sys
import threading
import urllib.request
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from check import checked, done, equal, sized
from own_server import Server

program, folder = sys.argv[1:]
READERS_PER_PROTOCOL = 2
ROUNDS = sized(4, 15)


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


done()
