"""Server CPU time of time buckets and bins in both dialects. PostgreSQL's may cost 1.5 times DuckDB's.

usage: bucket_figures.py LEIBRIX FOLDER [ROWS]
"""
import os
import sys

from check import check, done
from lakes import duckdb
from own_server import Server

program, folder, count = (sys.argv[1:] + ["5000000"])[:3]
os.makedirs(folder, exist_ok=True)
duckdb.sql(f"""COPY (SELECT to_timestamp(1700000000 + hash(i) % 30000000) AS sold, sold::date AS day,
    (hash(i, 1) % 250000 / 100)::decimal(12, 2) AS amount FROM range({count}) r(i)) TO '{folder}/t.parquet'""")
RUNS = 10


def cost(key, dialect):
    server.execute(f"SET sql_dialect = {dialect}")
    before = server.processor_seconds()
    for run in range(RUNS):
        server.execute(f"SELECT {key}, sum(amount) FROM t WHERE amount <> {run} GROUP BY 1")
    return max(server.processor_seconds() - before, 0.01) * 1000 / RUNS


with Server(program, folder) as server:
    server.execute(f"CREATE CATALOG lake WITH (type = 'parquet', uri = '{folder}'); CREATE DATASET t FROM lake.t")
    server.execute("REFRESH DATASET t; SET TimeZone = 'Europe/Berlin'")
    if server.execute("SELECT 1 FROM pg_settings WHERE name = 'acceleration'").fetchone():
        server.execute("SET acceleration = off")
    for key in [
        "floor(extract(epoch FROM sold) / 86400) * 86400",
        "floor(amount / 250.0)",
        "extract(year FROM day)",
        "date_trunc('month', day)",
        "date_trunc('month', sold)",
        "to_char(sold, 'YYYY-MM')",
    ]:
        own, other = cost(key, "postgres"), cost(key, "duckdb")
        check(f"{key}: {own:.0f} ms, in DuckDB's dialect {other:.0f} ms", lambda ratio=own / other: ratio <= 1.5)
done()
