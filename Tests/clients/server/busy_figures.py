"""Latencies on a busy server, against their targets. It needs a release build and an otherwise idle machine.

busy_figures.py LEIBRIX FOLDER [ROUNDS]
"""

import itertools
import statistics
import sys

from check import check, done
from load import readers, seconds, value
from own_server import Server, parquet_lake

program, folder = sys.argv[1:3]
rounds = int(sys.argv[3]) if len(sys.argv) > 3 else 20
numbers = itertools.count()
TILE = "SELECT i % 7, max(md5(h::text || {})) FROM t WHERE i < 10000 GROUP BY 1"
WRITES = {
    "an INSERT of 1,000 rows": "INSERT INTO events VALUES " + ", ".join(f"({n})" for n in range(1000)),
    "an ADD COLUMN": "ALTER TABLE shops ADD COLUMN c{} text",
}
REPORT = """CREATE VIEW report AS
    SELECT i, md5(repeat(h::text, 300)) AS token, rank() OVER (PARTITION BY h % 1000 ORDER BY i) AS place FROM t"""


def timed(template, count):
    return [seconds(server, template.format(next(numbers))) * 1e3 for _ in range(count)]


def percentile(times, percent):
    return statistics.quantiles(times, n=100, method="inclusive")[percent - 1]


def writes_beside_readers():
    alone = {name: statistics.median(timed(sql, rounds)) for name, sql in WRITES.items()}
    with readers(server, 32, TILE) as reads:
        slowest = {name: max(timed(sql, rounds)) for name, sql in WRITES.items()}
    p99 = percentile(reads, 99) * 1e3
    for name in WRITES:
        ratio = (slowest[name] - alone[name]) / p99
        figure = f"{slowest[name]:.0f} ms, its own {alone[name]:.1f} and {ratio:.2f} times their p99 of {p99:.0f}"
        check(f"{name} beside 32 readers, at worst: {figure}", lambda ratio=ratio: ratio <= 3)


def tile_beside_build():
    def is_building():
        return value(server, "SELECT count(*) FROM leibrix.stored_subqueries WHERE state = 'BUILDING'")

    idle, beside = percentile(timed(TILE, 10 * rounds), 95), []
    server.execute(REPORT)
    for _ in range(50):
        timed("SELECT max(token), sum(place) FROM report WHERE i > {}", 1)
        for _ in range(100):
            while is_building():
                beside += timed(TILE, 5)
        if beside:
            break
    assert beside, "no subquery was built"
    busy = percentile(beside, 95)
    figure = f"{busy:.1f} ms in {len(beside)} runs, {busy / idle:.2f} times the idle server's"
    check(f"a tile's p95 while a subquery is built: {figure}", lambda: busy <= 1.3 * idle)


with Server(program, f"{folder}/server") as server:
    server.execute(parquet_lake(f"{folder}/lake"))
    server.execute("CREATE TABLE events (n int); CREATE TABLE shops AS SELECT 1 AS n")
    writes_beside_readers()
    tile_beside_build()
done()
