"""The granularity that an import picks. usage: hourly_epochs.py LEIBRIX FOLDER"""

import os
import sys

import duckdb
from check import checked, done, equal
from own_server import Server

program, folder = sys.argv[1:3]
ROWS = 1_000_000
# The type of the time column, the hours that the rows span, and the epochs that they make.
TABLES = {
    "hours": ("TIMESTAMP", 12, 2),
    "nanoseconds": ("TIMESTAMP_NS", 12, 2),
    "thin_hours": ("TIMESTAMP", 72, 3),
    "dates": ("DATE", 12, 1),
}

os.makedirs(f"{folder}/lake")
for name, (kind, hours, _) in TABLES.items():
    time = f"(TIMESTAMP '2026-03-01' + INTERVAL (i * {hours * 60} // {ROWS}) MINUTE)::{kind}"
    duckdb.sql(f"COPY (SELECT {time} AS began FROM range({ROWS}) r(i)) TO '{folder}/lake/{name}.parquet'")

with Server(program, folder) as server:
    server.execute(f"CREATE CATALOG lake WITH (type = 'parquet', uri = 'file://{folder}/lake')")
    server.execute("IMPORT DATASETS FROM lake")

    @checked
    def granularities():
        """timestamps get epochs of six hours where each hour has 50,000 rows, and daily ones otherwise"""
        for name, (_, _, epochs) in TABLES.items():
            server.execute(f"REFRESH DATASET {name}")
            sql = "SELECT count(*), sum(rows) FROM leibrix.epochs WHERE dataset = %s AND state = 'READY'"
            equal((name, server.execute(sql, [name]).fetchone()), (name, (epochs, ROWS)))


done()
