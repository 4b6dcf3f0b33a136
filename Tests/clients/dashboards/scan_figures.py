"""Aggregates that acceleration can do little for: their first run, the plain plan, and DuckDB in memory.

scan_figures.py LEIBRIX FOLDER [ROWS]

Each time is the least of several runs. Each of Leibrix's has a server that has just started and learned nothing.
"""

import math
import shutil
import sys
import time
from functools import partial

import visits
from check import check, done
from lakes import duckdb
from own_server import Server

program, folder = sys.argv[1:3]
rows = int(sys.argv[3]) if len(sys.argv) > 3 else 8_000_000
RUNS = 3
HITS = f"""
    SELECT (hash(i) >> 1)::BIGINT AS watch, (hash(i, 1) >> 33)::INT AS ip, (hash(i, 2) % 2000)::INT AS counter,
        (hash(i, 3) % 2560)::SMALLINT AS width, (hash(i, 4) % 1000)::INT AS quantity, (i * 12 // {rows})::INT AS month,
        CASE WHEN hash(i, 5) % 4 = 0 THEN 'search for ' || md5((hash(i, 6) % 600000)::TEXT) ELSE '' END AS phrase,
        'https://example.com/' || repeat('p/', (hash(i, 7) % 30)::INT) || hash(i, 8) % 2000000 AS url
    FROM range({rows}) r(i)"""
STATEMENTS = {
    "ninety sums": "SELECT " + ", ".join(f"sum(width + {k}) AS s{k}" for k in range(90)) + " FROM hits",
    "distinct text": "SELECT count(DISTINCT phrase) FROM hits",
    "top ten texts": "SELECT phrase, count(*) FROM hits WHERE phrase <> '' GROUP BY 1 ORDER BY 2 DESC, 1 LIMIT 10",
    "length of text": "SELECT counter, avg(length(url)) FROM hits WHERE url <> '' GROUP BY 1 ORDER BY 1 LIMIT 25",
    "nearly unique groups": """SELECT watch, ip, count(*), sum(width) FROM hits WHERE phrase <> ''
        GROUP BY 1, 2 ORDER BY 3 DESC, 1, 2 LIMIT 10""",
    "variation, joined with itself": """
        WITH v AS (SELECT counter, month, stddev_samp(quantity) / avg(quantity) AS cov FROM hits GROUP BY 1, 2)
        SELECT a.counter, a.cov, b.cov FROM v a JOIN v b ON a.counter = b.counter AND a.month = 1 AND b.month = 2
        ORDER BY 1 LIMIT 25""",
}


def timed(connection, sql):
    """Milliseconds, and the cells of the answer."""
    start = time.perf_counter()
    answer = connection.execute(sql).fetchall()
    return (time.perf_counter() - start) * 1000, [cell for row in answer for cell in row]


def first_run(sql, acceleration):
    shutil.rmtree(f"{folder}/run", ignore_errors=True)
    shutil.copytree(f"{folder}/loaded", f"{folder}/run")
    with Server(program, f"{folder}/run", "--threads", "2") as server:
        server.execute("SET acceleration = off")
        # Maps the columns into memory, which is not what is compared. Another text leaves no plan to reuse.
        server.execute(sql.replace("FROM hits", "FROM (FROM hits) AS warm"))
        server.execute(f"SET acceleration = {acceleration}")
        return timed(server, sql)


def compare(name, sql):
    first, plain = zip(*((first_run(sql, "on"), first_run(sql, "off")) for _ in range(RUNS)))
    runs = first, plain, [timed(peer, sql) for _ in range(RUNS)]
    on, off, in_memory = (min(milliseconds for milliseconds, _ in kind) for kind in runs)
    print(f"     {name}: first run {on:.0f} ms, acceleration off {off:.0f} ms, DuckDB in memory {in_memory:.0f} ms")
    wanted = runs[2][0][1]
    for _, cells in first + plain:
        for got, want in zip(cells, wanted, strict=True):
            assert got == want or isinstance(want, float) and math.isclose(got, want), (got, want)


visits.write(f"{folder}/lake/hits/all.parquet", HITS)
peer = duckdb.connect(config={"threads": 2})
peer.execute(f"CREATE TABLE hits AS FROM '{folder}/lake/hits/all.parquet'")
with Server(program, f"{folder}/loaded") as loading:
    loading.execute(f"CREATE CATALOG lake WITH (type = 'parquet', uri = 'file://{folder}/lake')")
    visits.create(loading, "hits", "hits", "dialect = 'duckdb'")
for name, sql in STATEMENTS.items():
    check(f"{name}: the answers are DuckDB's", partial(compare, name, sql))
done()
