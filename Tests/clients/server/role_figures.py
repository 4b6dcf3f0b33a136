"""A role's p95 alone, and beside a role of its tenant that sends heavy queries without pause.

usage: role_figures.py LEIBRIX FOLDER [SECONDS OF A PHASE] [HEAVY SESSIONS]

Quiet and loaded phases alternate three times, so that other work on the machine affects both alike. It fails if the
loaded p95 is more than twice the quiet one.
"""

import itertools
import multiprocessing
import statistics
import sys
import time

from check import check, done
from own_cluster import add_file
from own_server import Server

program, folder = sys.argv[1:3]
seconds, sessions = (float(sys.argv[3]) if len(sys.argv) > 3 else 10), (int(sys.argv[4]) if len(sys.argv) > 4 else 8)
LIGHT = "SELECT h % 10, median(i) FROM t WHERE i BETWEEN {0} AND {0} + 50000 GROUP BY 1"
HEAVY = "SELECT max(md5(h::text)) FROM t WHERE random() < 2"
numbers = itertools.count()


def saturate(stop):
    with server.connect("heavy") as session:
        while not stop.is_set():
            session.execute(HEAVY)


def measure(session):
    """Milliseconds of each query. Each has other constants, so that no result is cached."""
    times, end = [], time.monotonic() + seconds
    while (began := time.monotonic()) < end:
        session.execute(LIGHT.format(next(numbers))).fetchall()
        times.append((time.monotonic() - began) * 1000)
        time.sleep(0.02)
    return times


with Server(program, folder, audits=False) as server:
    add_file(f"{folder}/lake/t", "SELECT i, hash(i) % 1000000 AS h FROM range(1000000) r(i)")
    server.execute(f"CREATE CATALOG lake WITH (type = 'parquet', uri = 'file://{folder}/lake')")
    server.execute("CREATE DATASET t FROM lake.t; REFRESH DATASET t")
    server.execute("CREATE USER light PASSWORD 'p'; CREATE USER heavy PASSWORD 'p'; GRANT SELECT ON t TO light, heavy")
    light, quiet, loaded = server.connect("light"), [], []
    measure(light)
    for _ in range(3):
        quiet += measure(light)
        stop = multiprocessing.get_context("fork").Event()
        senders = [multiprocessing.get_context("fork").Process(target=saturate, args=[stop]) for _ in range(sessions)]
        for sender in senders:
            sender.start()
        loaded += measure(light)
        stop.set()
        for sender in senders:
            sender.join()
    heavy = server.execute("SELECT sum(statements), sum(cpu_ms) FROM leibrix.usage WHERE role = 'heavy'").fetchone()

p95 = {}
for name, times in ("quiet", quiet), ("loaded", loaded):
    p95[name] = statistics.quantiles(times, n=20)[-1]
    median = statistics.median(times)
    print(f"{name}: {len(times)} queries, p50 {median:.1f} ms, p95 {p95[name]:.1f} ms, max {max(times):.0f} ms")
print(f"the heavy role ran {heavy[0]} queries of {heavy[1] / int(heavy[0]):.0f} ms CPU each")
ratio = p95["loaded"] / p95["quiet"]
check(f"beside a heavy role, a light one's p95 is {ratio:.2f} times its quiet one", lambda: ratio <= 2)
done()
