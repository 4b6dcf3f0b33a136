"""TPC-H through a gateway, beside DuckDB over the same files; and what the gateway's hop costs.

  cluster_tpch.py GATEWAY_PORT CLUSTER_DIR SCALE EXTENSIONS
"""
import json
import math
import statistics
import sys
import time
from functools import partial

import duckdb
import psycopg
from check import check, done, equal

port, cluster, scale, extensions = sys.argv[1:]
gateway = psycopg.connect(host="127.0.0.1", port=port, user="admin", dbname="leibrix", autocommit=True, prepare_threshold=None)
duck = duckdb.connect(config={"allow_unsigned_extensions": True, "threads": 2})
duck.execute(f"LOAD '{extensions}/tpch.duckdb_extension'")
for (table,) in gateway.execute("SELECT dataset FROM leibrix.datasets"):
    duck.execute(f"CREATE TABLE {table} AS FROM read_parquet('{cluster}/demo/lake-sf{scale}/tpch/{table}/**/*.parquet', hive_partitioning = false)")
staged, ratios = [], []


def timed(connection, sql):
    begun = time.perf_counter()
    rows = connection.execute(sql).fetchall()
    return time.perf_counter() - begun, rows


def compare(number, sql):
    stages = [value for name, value in gateway.execute("EXPLAIN ROUTE " + sql) if name.startswith("stage")]
    # Another text each time, or the cache of results would answer.
    texts = [f"SELECT * FROM ({sql}) q{time.time_ns()}{turn}" for turn in range(3)]
    (ours, rows), (theirs, wanted) = (min(timed(side, text) for text in texts) for side in (gateway, duck))
    print(f"     {ours * 1000:.0f} ms, DuckDB {theirs * 1000:.0f} ms", *stages, sep="\n     ")
    equal(len(rows), len(wanted))
    for got, want in (pair for both in zip(rows, wanted) for pair in zip(*both)):
        assert math.isclose(got, want, rel_tol=1e-9) if isinstance(want, float) else got == want, f"{got} for {want}"
    ratios.append(ours / theirs)
    staged.extend([number] if stages else [])


def hop():
    address = json.load(open(f"{cluster}/w1/ready"))["pg"]
    worker = psycopg.connect(f"postgresql://admin@{address}/leibrix", password=open(f"{cluster}/w1/data/cluster.secret").read(), autocommit=True, prepare_threshold=None)
    far, near = (statistics.median(times) for times in zip(*[[timed(side, "SELECT 1")[0] for side in (gateway, worker)] for _ in range(3000)]))
    return (far - near) * 1000


for number, sql in duck.execute("FROM tpch_queries()").fetchall():
    check(f"query {number}", partial(compare, number, sql.strip().rstrip(";")))
check(f"{len(staged)} of 22 have stages; {statistics.geometric_mean(ratios):.2f} times DuckDB's time in one process", lambda: len(staged) >= 18)
check(f"a gateway's hop takes {(milliseconds := hop()):.3f} ms", lambda: milliseconds <= 0.5)
done()
