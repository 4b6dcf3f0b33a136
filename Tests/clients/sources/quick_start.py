"""`leibrix up` on a mixed folder, on single tables, and on a PostgreSQL database of 50 tables.

  quick_start.py LEIBRIX FOLDER
"""
import contextlib
import os
import shutil
import subprocess
import sys
import tempfile
import time

from check import checked, done, equal
from cloud import until
from imports import Up, count, iceberg, ids, numbers, rows, write
from ports import free_port

import psycopg
from deltalake import write_deltalake

program, folder = sys.argv[1:]
lake = f"{folder}/lake"
write(lake, {"a.parquet": ids(1), "b.csv": "id\n0\n1\n", "c.json": '[{"id": 0}]', "notes.md": "# Notes",
             "events/part-0.parquet": ids(2), "events/part-1.parquet": ids(2, 2), "bad.csv": "a,b\n1,2\n1,2,3\n1,2\n"})
for size in 9, 5:
    write_deltalake(f"{lake}/changes", ids(size), mode="overwrite")
tables = iceberg(lake)
for name in "ns.kept", "ns.dropped":
    tables.create_table(name, ids(0).schema).append(ids(6))
tables.drop_table("ns.dropped")
SIZES = {"a": 1, "b": 2, "c": 1, "changes": 5, "events": 4, "ns.kept": 6}


def contents(server):
    names = [name for name, in rows(server, "SELECT dataset FROM leibrix.datasets")]
    return {name: rows(server, f"SELECT * FROM {name} ORDER BY 1") for name in names}


def once(source, home=None):
    command = Up(program, home or f"{folder}/{next(numbers)}", source, "--once").command
    result = subprocess.run(command, capture_output=True, text=True, timeout=300)
    return result.returncode, " ".join((result.stdout + result.stderr).split())


@contextlib.contextmanager
def postgres():
    """The URI of a new server."""
    home, port, user = tempfile.mkdtemp(), free_port(), None if os.getuid() else "postgres"
    if user:
        shutil.chown(home, user)

    def run(tool, *arguments):
        subprocess.run([f"/usr/lib/postgresql/15/bin/{tool}", "-D", home, *arguments],
                       user=user, cwd=home, check=True, stdout=subprocess.DEVNULL)

    run("initdb", "--no-sync", "-A", "trust", "-U", "postgres", "-E", "UTF8")
    run("pg_ctl", "start", "-l", "log", "-o", f"-F -h 127.0.0.1 -p {port} -k {home}")
    try:
        yield f"postgresql://postgres:hidden@127.0.0.1:{port}/postgres"
    finally:
        run("pg_ctl", "stop", "-m", "immediate")
        shutil.rmtree(home)


@checked
def _():
    """one file, one folder of parts, one Delta or Iceberg table, a SQLite catalog; and what is no source"""
    lines = {"b.csv": "b 2", "events": "events 4", "changes": "changes 5", "ns/kept": "kept 6", "catalog.db": "kept 6"}
    for path, line in lines.items():
        status, output = once(f"{lake}/{path}")
        assert status == 0 and f"{line} rows READY 1 of 1" in output, output
    for path, words in {"nothing": "no file or folder", "bad.csv": "line 3"}.items():
        status, output = once(f"{lake}/{path}")
        assert status != 0 and words in output, output


@checked
def _():
    """a mixed folder is served and followed, and served again while it is away"""
    with Up(program, f"{folder}/mixed", lake, "--refresh", "1s") as server:
        until(lambda: "datasets are READY" in server.output())
        equal(contents(server), {name: [(i,) for i in range(size)] for name, size in SIZES.items()})
        for text in f"http://127.0.0.1:{server.http_port}/", f"-p {server.port}", "bad FAILED":
            assert text in server.output(), server.output()
        write(lake, {"b.csv": "id\n0\n1\n2\n"})
        until(lambda: count(server, "b") == 3)
        served = contents(server)
        server.process.terminate()
        equal(server.process.wait(), 0)
    os.rename(lake, lake + ".away")
    with server:
        equal(contents(server), served)
    assert "serves" in once(lake + ".away", server.folder)[1]


@checked
def _():
    """50 tables of PostgreSQL equal their source, and its password is never shown"""
    with postgres() as uri, psycopg.connect(uri, autocommit=True) as source:
        names = [f"t{i}" for i in range(45)] + [f"sales.t{i}" for i in range(5)]
        source.execute("CREATE SCHEMA sales")
        for size, name in enumerate(names):
            source.execute(f"CREATE TABLE {name} AS SELECT i, 'n' || i AS name, (i / 4.0)::numeric(9, 2) AS price, "
                           f"DATE '2024-01-01' + i AS day FROM generate_series(1, {size}) i")
        start = time.monotonic()
        with Up(program, f"{folder}/database", uri) as server:
            equal(count(server, "t1"), 1)
            answered = time.monotonic() - start
            until(lambda: "datasets are READY" in server.output())
            print(f"ok   50 tables answer after {answered:.1f} s, and are READY after {time.monotonic() - start:.1f} s")
            equal(contents(server), {name: rows(source, f"SELECT * FROM {name} ORDER BY 1") for name in names})
            assert "50 of 50" in server.output(), server.output()
            assert "hidden" not in server.output() + str(rows(server, "SELECT * FROM leibrix.queries"))


done()
