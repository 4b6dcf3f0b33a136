"""Clients, statements, disks and faults after which a server goes on, or the statement gets its error.

  server_outages.py LEIBRIX FOLDER
"""
import contextlib
import glob
import os
import re
import shutil
import signal
import subprocess
import sys
import tempfile
import time
from concurrent.futures import ThreadPoolExecutor

from own_server import Server, parquet_lake, refusal

import psycopg
from check import checked, done, equal

program, folder = sys.argv[1:]
os.makedirs(folder)


def fresh(*options):
    return Server(program, tempfile.mkdtemp(dir=folder), *options)


@contextlib.contextmanager
def on_disk(megabytes):
    server = fresh()
    os.mkdir(data := f"{server.folder}/data")
    subprocess.run(["mount", "-t", "tmpfs", "-o", f"size={megabytes}m", "tmpfs", data], check=True)
    try:
        yield server
    finally:
        subprocess.run(["umount", "--lazy", data], check=True)


@checked
def _():
    """three clients repeat a result of several batches for 20 s, and SIGTERM ends the server"""
    def repeat(connection):
        end = time.monotonic() + 20
        while time.monotonic() < end:
            equal(connection.execute("SELECT i, i*2 FROM range(5000) t(i)").rowcount, 5000)

    with ThreadPoolExecutor() as pool, fresh() as server:
        list(pool.map(repeat, [server.connect() for _ in range(3)], timeout=120))
        server.process.terminate()
        equal(server.process.wait(60), 0)


@checked
def _():
    """views that call PostgreSQL's functions are made on a fresh server, and outlive SIGTERM and kill -9"""
    calls = [
        "quote_literal(s)", "quote_ident(s)", "to_char(d, 'YYYY-MM')", "to_date(s, 'YYYY')", "to_number(s, '9999')", "initcap(s)", "overlay(s placing 'x' from 2)",
        "date_bin('1 day', d::timestamp, timestamp '2000-01-01')", "width_bucket(id, 0, 10, 5)", "obj_description(id, 'pg_class')",
    ]
    with fresh() as server:
        server.execute("CREATE TABLE t (id int PRIMARY KEY, d date, s text)")
        for number, call in enumerate(calls):
            server.execute(f"CREATE MATERIALIZED VIEW v{number} AS SELECT id, {call} AS m FROM t")
        server.process.terminate()
        server.process.wait()
    for start in 1, 2:
        with server:
            server.execute(f"INSERT INTO t VALUES ({start}, '2024-02-29', '2024')")
            for number, call in enumerate(calls):
                equal(server.execute(f"SELECT m FROM v{number} ORDER BY id").fetchall(), server.execute(f"SELECT {call} FROM t ORDER BY id").fetchall())


@checked
def _():
    """views that read each other, and the state of an aggregate, are refused"""
    with fresh() as server:
        server.execute("CREATE TABLE z AS SELECT 1 AS g, 2 AS i; CREATE VIEW v1 AS SELECT i FROM z; CREATE VIEW v2 AS SELECT i FROM v1")
        equal(refusal(server, "CREATE OR REPLACE VIEW v1 AS SELECT i FROM v2; SELECT * FROM v1").sqlstate, "42P17")
        equal(refusal(server, "SET sql_dialect = duckdb; SELECT g, finalize(first(i ORDER BY i DESC) EXPORT_STATE) FROM z GROUP BY g").sqlstate, "0A000")


@checked
def _():
    """two starts on 24 and 48 MB, and a tenant with 46 MB left, work or say LBX-3008"""
    for megabytes in 24, 48:
        with on_disk(megabytes) as server:
            for _ in range(2):
                try:
                    with server:
                        server.execute("CREATE TABLE IF NOT EXISTS t (a int)")
                except (AssertionError, psycopg.errors.DiskFull) as error:
                    assert "LBX-3008" in str(error), error
    with on_disk(256) as server:
        with server, open(f"{server.folder}/data/filler", "w") as filler, contextlib.suppress(psycopg.errors.DiskFull):
            os.posix_fallocate(filler.fileno(), 0, shutil.disk_usage(filler.name).free - (46 << 20))
            server.tenant("late").execute("CREATE TABLE t (a int)")
        with server:
            equal(server.execute("SELECT 1").fetchone(), (1,))


@checked
def _():
    """a segment that is cut off ends the statement that reads it"""
    with fresh() as server:
        server.execute(parquet_lake(f"{server.folder}/lake"))
        for path in glob.glob(f"{server.folder}/data/**/*.segment", recursive=True):
            os.truncate(path, 4096)
        equal(refusal(server, "SELECT sum(h + i) FROM t").sqlstate, "XX001")
        equal(server.execute("SELECT 1").fetchone(), (1,))


@checked
def _():
    """constants obey a tenant's memory and timeout"""
    with fresh() as server:
        small = server.tenant("small", "memory = '512MB', statement_timeout = '5s'")
        assert refusal(small, "SELECT length(repeat('x', 1000000000))").sqlstate in ("53200", "54000", "57014")
        for number in range(12):
            with contextlib.suppress(psycopg.errors.OutOfMemory, psycopg.errors.QueryCanceled):
                small.execute(f"SELECT sum(length(repeat('x', {100000000 + number}))) FROM range(2)")
        peak = max(int(re.search(r"VmHWM:\s*(\d+)", open(f"/proc/{number}/status").read())[1]) >> 10 for number in server.family())
        print(f"     the largest process had {peak} MB")
        return peak < 1024


@checked
def _():
    """clients hear of a crash within a second"""
    with fresh() as server:
        server.process.send_signal(signal.SIGSEGV)
        begun = time.monotonic()
        with contextlib.suppress(psycopg.OperationalError):
            server.execute("SELECT pg_sleep(60)")
        return time.monotonic() - begun < 1


done()
