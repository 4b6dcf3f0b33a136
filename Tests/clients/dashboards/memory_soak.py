"""Dashboards over a dataset that is refreshed all the time, and the private memory of each process meanwhile.

usage: memory_soak.py LEIBRIX FOLDER SECONDS [serve|cluster] [SETTINGS...]

The lake keeps its size, so memory has to level off. The first half of the run fills the caches. The check fails if a
process still grows in the second half. Loaders are replaced after 2,000 requests, so their memory rises and falls: the
check is on its peak.

A run needs several thousand refreshes to fill everything. The last to fill are the query log (8,000 records) and
DuckDB's eviction queues, which keep the handles of freed buffers until a queue has 32,768. Until then a server grows
by 10 to 20 KB per refresh.
"""
import contextlib
import itertools
import os
import random
import re
import statistics
import sys
import time
from functools import partial

import visits
from check import check, done
from own_cluster import Cluster, children, read
from own_server import Server

PROGRAM, FOLDER, SECONDS = sys.argv[1], sys.argv[2], float(sys.argv[3])
KIND, SETTINGS = (sys.argv[4:] or ["serve"])[0], sys.argv[5:]
DAYS, PAGES_PER_REFRESH, SAMPLES = 12, 4, 20
GROWTH_MB_MAX, GROWTH_SHARE_MAX = 4, 0.05
LOADER_MB_MAX = 96
TILES = [
    "SELECT count(*), sum(amount) FROM visits WHERE {}",
    "SELECT date_trunc('hour', ts), count(*) FROM visits WHERE {} GROUP BY 1 ORDER BY 1",
    "SELECT country, sum(qty), avg(weight) FROM visits WHERE {} GROUP BY 1 ORDER BY 1",
    "SELECT page, count(*) FROM visits WHERE {} GROUP BY 1 ORDER BY 2 DESC, 1 LIMIT 10",
    "SELECT count(DISTINCT visitor) FROM visits WHERE {}",
    "SELECT kind, sum(amount) FROM visits JOIN products USING (product) WHERE {} GROUP BY 1 ORDER BY 1",
    "SELECT id, page FROM visits WHERE {} ORDER BY ts DESC LIMIT 20",
]
METRICS = ["leibrix_result_cache_bytes", "leibrix_partial_cache_bytes", "leibrix_rollup_bytes"]


def private_mb(process):
    found = re.search(r"RssAnon:\s*(\d+)", read(f"/proc/{process}/status"))
    return int(found[1]) / 1024 if found else 0


def largest_loader_mb(processes):
    started = [child for process in processes.values() for child in children(process)]
    loaders = [child for child in started if read(f"/proc/{child}/cmdline").endswith("loader\0")]
    return max(map(private_mb, loaders), default=0)


def load_page(connect, chance):
    filters = [f"ts >= TIMESTAMP '{visits.FIRST_DAY}' + INTERVAL '{chance.randrange(DAYS * 24)} hours'"]
    filters += chance.sample([f"device = '{chance.choice(['phone', 'desk'])}'", f"qty > {chance.randrange(7)}"], 1)
    with connect() as session:
        for tile in TILES:
            session.execute(tile.format(" AND ".join(filters))).fetchall()


def refresh(session, lake, number):
    visits.write(f"{lake}/next.tmp", visits.day_rows(number % DAYS, salt=number % 97))
    os.rename(f"{lake}/next.tmp", f"{lake}/visits/{number % DAYS}.parquet")
    session.execute("REFRESH DATASET visits")


def soak(connect, processes):
    """Samples of megabytes by process, and the most that a loader had after any refresh."""
    session, lake, chance, samples = connect(), f"{FOLDER}/lake", random.Random(1), []
    visits.create_lake(session, lake, DAYS)
    visits.create(session, "visits")
    begun, loader_peak = time.monotonic(), 0
    for number in itertools.count(1):
        for _ in range(PAGES_PER_REFRESH):
            load_page(connect, chance)
        refresh(session, lake, number)
        loader_peak = max(loader_peak, largest_loader_mb(processes))
        if (elapsed := time.monotonic() - begun) < SECONDS * (len(samples) + 1) / SAMPLES:
            continue
        samples.append({name: private_mb(process) for name, process in processes.items()})
        caches = session.execute("SELECT name, value FROM leibrix.metrics WHERE name = ANY(%s)", [METRICS]).fetchall()
        shown = samples[-1] | {"loaders' peak": loader_peak}
        shown |= {name.removeprefix("leibrix_"): float(value) / 2**20 for name, value in caches}
        figures = ", ".join(f"{name} {megabytes:.1f}" for name, megabytes in shown.items())
        print(f"     {elapsed:5.0f} s, {number} refreshes, MB: {figures}", flush=True)
        if elapsed >= SECONDS:
            return samples, loader_peak


def levels_off(series):
    quarter = max(len(series) // 4, 1)
    before, after = statistics.median(series[-2 * quarter : -quarter] or series), statistics.median(series[-quarter:])
    assert after - before <= max(GROWTH_MB_MAX, before * GROWTH_SHARE_MAX), f"from {before:.0f} to {after:.0f} MB"


def is_bounded(loader_peak):
    assert 0 < loader_peak <= LOADER_MB_MAX, f"{loader_peak:.0f} MB"


with contextlib.ExitStack() as stack:
    if KIND == "cluster":
        cluster = stack.enter_context(Cluster(PROGRAM, FOLDER, options=SETTINGS))
        measured, peak = soak(cluster.connect, {name: node.process.pid for name, node in cluster.nodes.items()})
    else:
        server = stack.enter_context(Server(PROGRAM, FOLDER, *SETTINGS))
        measured, peak = soak(server.connect, {"server": server.process.pid})
for name in measured[0]:
    check(f"the private memory of {name} levels off", partial(levels_off, [one[name] for one in measured]))
check(f"no loader has more than {LOADER_MB_MAX} MB of private memory", partial(is_bounded, peak))
done()
