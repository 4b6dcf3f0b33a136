"""The speed of Flight SQL and of the MySQL protocol, each beside its peer in the same run.

protocol_figures.py EXECUTABLE [TPCH_SCALE [TILES]]
"""

import ctypes
import os
import shutil
import statistics
import subprocess
import sys
import time
from pathlib import Path

from check import check, done, equal
from deployment import PASSWORD, Deployment, eventually, free_port
from lakes import duckdb, root

TILE = b"SELECT l_shipmode, count(*) AS n, sum(l_extendedprice) AS total FROM lineitem GROUP BY 1 ORDER BY 1"


def medians(turns, *actions):
    """Seconds of each action. They take turns, after one round that does not count."""
    times = [[] for _ in actions]
    for _ in range(turns + 1):
        for action, own in zip(actions, times, strict=True):
            begun = time.perf_counter()
            action()
            own.append(time.perf_counter() - begun)
    return [statistics.median(own[1:]) for own in times]


def start_postgres(server):
    folder, port, programs = Path(server.folder, "pg"), free_port(), "/usr/lib/postgresql/15/bin"
    folder.mkdir()
    options = {"cwd": folder}
    if os.getuid() == 0:
        options["user"] = "postgres"
        folder.parent.chmod(0o711)
        shutil.chown(folder, "postgres")
    initdb = [f"{programs}/initdb", "-D", folder, "-A", "trust", "-U", "admin", "--no-sync"]
    subprocess.run(initdb, check=True, capture_output=True, **options)
    settings = ["-F", "-h", "127.0.0.1", "-p", str(port), "-k", folder, "-c", "shared_buffers=1200MB"]
    server.spawn(f"{programs}/postgres", "-D", folder, *settings, **options)
    eventually(lambda: "ready to accept" in server.log())
    return f"postgresql://admin@127.0.0.1:{port}/postgres"


def fetch(server):
    from adbc_driver_postgresql import dbapi

    uri = start_postgres(server)
    duckdb.execute(f"ATTACH '{uri}' AS pg (TYPE postgres); CREATE TABLE pg.lineitem AS FROM lineitem; DETACH pg")
    [count] = duckdb.sql("SELECT count(*) FROM lineitem").fetchone()

    def read(connection):
        with connection.cursor() as cursor:
            cursor.execute("SELECT * FROM lineitem")
            equal(cursor.fetch_arrow_table().num_rows, count)

    with server.adbc() as own, dbapi.connect(uri) as peer:
        flight, postgres = medians(3, lambda: read(own), lambda: read(peer))
    figures = f"{count} rows: Flight SQL {flight:.2f} s, PostgreSQL 15 {postgres:.2f} s"
    check(f"{figures}, {postgres / flight:.1f} times as fast (target 5)", lambda: postgres >= 5 * flight)


def tile(server, count):
    """Through both C client libraries, since a driver in Python takes longer than the server."""

    class Handle(ctypes.c_void_p):
        pass

    pq, maria = ctypes.CDLL("libpq.so.5"), ctypes.CDLL("libmariadb.so.3")
    for function in pq.PQconnectdb, pq.PQexec, maria.mysql_init, maria.mysql_real_connect, maria.mysql_store_result:
        function.restype = Handle
    address = f"host=127.0.0.1 port={server.ports['pg']} user=ana password={PASSWORD} dbname=leibrix sslmode=disable"
    pg, my = pq.PQconnectdb(address.encode()), maria.mysql_init(None)
    login = (b"127.0.0.1", b"ana", PASSWORD.encode(), None, server.ports["mysql"], None, ctypes.c_ulong(0))
    assert maria.mysql_real_connect(my, *login)

    def by_postgres():
        for _ in range(count):
            result = pq.PQexec(pg, TILE)
            assert pq.PQntuples(result) == 7
            pq.PQclear(result)

    def by_mysql():
        for _ in range(count):
            assert maria.mysql_query(my, TILE) == 0
            result = maria.mysql_store_result(my)
            assert maria.mysql_num_rows(result) == 7
            maria.mysql_free_result(result)

    mysql, postgres = (seconds / count * 1e6 for seconds in medians(9, by_mysql, by_postgres))
    figures = f"a cached tile: MySQL {mysql:.0f} us, PostgreSQL's protocol {postgres:.0f} us"
    check(f"{figures}, {mysql / postgres:.2f} times as long (target 1.3)", lambda: mysql <= 1.3 * postgres)


def main(program, scale="1", tiles="2000"):
    with Deployment(program, "serve") as server:
        for extension in "tpch", "postgres_scanner":
            duckdb.execute(f"LOAD '{root}/.deps/duckdb/extensions/{extension}.duckdb_extension'")
        Path(server.folder, "lake").mkdir()
        duckdb.execute(f"CALL dbgen(sf = {float(scale)}); COPY lineitem TO '{server.folder}/lake/lineitem.parquet'")
        server.add_dataset("lineitem")
        tile(server, int(tiles))
        fetch(server)
    done()


if __name__ == "__main__":
    main(*sys.argv[1:])
