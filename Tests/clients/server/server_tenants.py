"""What a tenant may reach, what it costs, and what it can do to another.

  server_tenants.py LEIBRIX FOLDER
"""
import contextlib
import itertools
import os
import subprocess
import sys
import threading
import time
from concurrent.futures import ThreadPoolExecutor

from own_server import Server, parquet_lake, refusal

import psycopg
from check import check, checked, done, equal

program, folder = sys.argv[1:]
os.environ["LEIBRIX_VAR_SHOP_PASSWORD"] = "sesame"
ENDLESS = "SELECT count(*) FROM range(100000000000) r(i) WHERE hash(i) % 3 = 0"
numbers = itertools.count()


def p99(connection):
    """Of a dashboard that asks something new fifty times a second, in milliseconds."""
    times = []
    for _ in range(500):
        begun = time.perf_counter()
        connection.execute(f"SELECT sum(h) FROM t WHERE i > {next(numbers)}")
        times.append(time.perf_counter() - begun)
        time.sleep(0.02)
    return sorted(times)[-5] * 1000


with Server(program, f"{folder}/some", "--max-connections", "50") as server:
    acme = server.tenant("acme", f"memory = '512MB', folders = ['{folder}/own']")
    acme.execute(parquet_lake(f"{folder}/own"))

    @checked
    def _():
        """other folders are neither read nor written, and secrets and paths are not shown"""
        equal(refusal(acme, parquet_lake(f"{folder}/other").replace("lake ", "other ", 1)).sqlstate, "42501")
        acme.execute("CREATE SOURCE s (n int)")
        equal(refusal(acme, f"CREATE SINK k FROM s INTO FILES (path = '{folder}/other/k') FORMAT JSON").sqlstate, "42501")
        generated = "CREATE SOURCE g (x text) FROM GENERATOR (rows = 1, fields.x = 'choice(''${%s}'')')"
        assert "sesame" not in str(refusal(acme, generated % "SHOP_PASSWORD")) and "SHOP" not in str(refusal(acme, generated % "WRONG"))
        assert folder not in str(acme.execute("SELECT * FROM duckdb_settings()").fetchall())

    @checked
    def _():
        """a tenant that takes every connection leaves some for administrators"""
        with contextlib.ExitStack() as taken:
            with contextlib.suppress(psycopg.OperationalError):
                for count in range(50):
                    taken.enter_context(server.connect("acme"))
            assert count < 40, count
            server.connect().close()

    @checked
    def _():
        """kept plans hold no memory of their statements, and a lack of memory advises nothing that is refused"""
        for number in range(30):
            acme.execute(f"SELECT length(string_agg(i || 'x{number}', ',')), len(list(i + {number})) FROM range(1000000) r(i)")
        error = refusal(acme, "SELECT len(list(i)) FROM range(500000000) r(i)")
        assert error.sqlstate == "53200" and error.diag.message_hint and "SET threads" not in str(error), error

    @checked
    def _():
        """rows, time, concurrency and the queue are bounded, with hints"""
        bound = server.tenant("bound", f"concurrency = 1, queue = 1, max_result_rows = 9, max_scan_rows = 999, statement_timeout = '3s', folders = ['{folder}/own']")
        bound.execute(parquet_lake(f"{folder}/own/copy"))
        errors = [refusal(bound, "SELECT * FROM range(10)"), refusal(bound, "SELECT sum(h + i) FROM t")]
        with ThreadPoolExecutor() as pool:
            errors += pool.map(lambda connection: refusal(connection, ENDLESS), [server.connect("bound") for _ in range(3)])
        equal(sorted(error.sqlstate[:2] for error in errors if error.diag.message_hint), ["53", "54", "54", "57", "57"])

    @checked
    def _():
        """a tenant's administrator makes a user, who changes her password"""
        acme.execute("CREATE USER eve PASSWORD 'p'")
        with server.connect("eve") as eve:
            eve.pgconn.change_password(b"eve", b"another")
        server.connect("eve", "another").close()

    @checked
    def _():
        """leibrix status and the log name a dataset's tenant"""
        shown = subprocess.check_output([program, "status", f"postgres://acme:p@127.0.0.1:{server.port}/leibrix"], text=True)
        logged = [line for line in open(f"{server.folder}/log") if '"dataset":' in line]
        assert "acme" in shown and logged and all("acme" in line or "bound" in line for line in logged), (shown, logged)

    alone = p99(acme)
    noisy = [server.tenant(name, "cpu = 1") for name in ("loud", "louder")]
    threads = [threading.Thread(target=refusal, args=(connection, ENDLESS)) for connection in noisy]
    for thread in threads:
        thread.start()
    beside = p99(acme)
    for connection, thread in zip(noisy, threads):
        connection.cancel()
        thread.join()
    print(f"     p99 of a tenant: {alone:.1f} ms alone, {beside:.1f} ms beside two that keep a core busy each")


def costs():
    kilobytes = int(subprocess.check_output(["du", "-sk", f"{server.folder}/data"]).split()[0])
    return kilobytes, sum(int(fields[17]) for fields in server.family().values())


with Server(program, f"{folder}/many") as server:
    before = costs()
    for number in range(200):
        server.execute(f"CREATE TENANT t{number}")
begun = time.monotonic()
with server:
    check(f"a start with 200 empty tenants takes {(seconds := time.monotonic() - begun):.2f} s", lambda: seconds <= 3)
    disk, threads = ((now - then) / 200 for now, then in zip(costs(), before))
    check(f"each has {disk:.0f} kB and {abs(threads):.0f} threads", lambda: disk <= 1024 and threads < 0.1)
done()
