"""A dataset is refreshed and queried again and again, and the server's private memory has to level off.

usage: refresh_plateau.py LEIBRIX FOLDER REFRESHES

Each refresh replaces the dataset's one epoch, and two queries read the new one. The query log, the history of loads and
a result cache of 1 MB are full after 500 refreshes, so give it 1,000 or more. The second half of the run is judged.
memory_soak.py has whole pages, new connections and clusters, for a given time.
"""
import os
import re
import statistics
import sys

from answers import rows
from check import checked, done, equal
from lakes import duckdb
from own_server import Server

PROGRAM, FOLDER, REFRESHES = sys.argv[1], sys.argv[2], int(sys.argv[3])
# Enough to be accelerated.
ROWS = 60_000
GROWTH_KB_MAX, NOISE_KB = 0.5, 1_500


def private_kb(server):
    with open(f"/proc/{server.process.pid}/status") as status:
        return int(re.search(r"RssAnon:\s*(\d+)", status.read())[1])


def write(number):
    select = f"SELECT i + {number} AS i, 'kind ' || i % 3 AS kind FROM range({ROWS}) r(i)"
    duckdb.sql(f"COPY ({select}) TO '{FOLDER}/next.parquet'")
    os.rename(f"{FOLDER}/next.parquet", f"{FOLDER}/lake/t.parquet")


with Server(PROGRAM, FOLDER, "--result-cache", "1MB") as server:
    os.makedirs(f"{FOLDER}/lake")
    write(0)
    server.execute(f"CREATE CATALOG lake WITH (type = 'parquet', uri = 'file://{FOLDER}/lake')")
    server.execute("CREATE DATASET t FROM lake.t")
    samples, step = [], max(REFRESHES // 20, 1)
    for number in range(1, REFRESHES + 1):
        write(number)
        server.execute("REFRESH DATASET t")
        equal(rows(server, "SELECT count(*), min(i) FROM t"), [(ROWS, number)])
        by_kind = rows(server, "SELECT kind, min(i) FROM t GROUP BY kind ORDER BY kind")
        equal(by_kind, [(f"kind {kind}", number + kind) for kind in range(3)])
        samples.append(private_kb(server))
        if number % step == 0:
            print(f"     {number:6} refreshes: {statistics.median(samples[-step:]) / 1024:.1f} MB", flush=True)

    @checked
    def plateau():
        """private memory levels off"""
        quarter = max(REFRESHES // 4, 1)
        growth = statistics.median(samples[-quarter:]) - statistics.median(samples[-2 * quarter : -quarter])
        print(f"     from the third quarter to the last: {growth / quarter:.2f} KB for each refresh")
        assert growth <= NOISE_KB + GROWTH_KB_MAX * quarter, f"it grew by {growth / 1024:.1f} MB"


done()
