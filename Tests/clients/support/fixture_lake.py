"""Writes the lake of fixture_lake.sql, and loads its tables as datasets. usage: fixture_lake.py PORT FOLDER"""
import os
import re
import sys
import time
from pathlib import Path

from check import checked, done
from lakes import duckdb, psycopg

port, lake = sys.argv[1], f"{sys.argv[2]}/lake"
script = Path(__file__).with_suffix(".sql").read_text()
names = re.findall(r"TO '{folder}/(\w+)", script)
OPTIONS = {"orders": " WITH (time_column = 'day', granularity = 'month')"}


@checked
def load():
    """every dataset is loaded"""
    os.mkdir(lake)
    duckdb.connect(config={"threads": 1}).execute(script.replace("{folder}", lake))
    server = psycopg.connect(host="127.0.0.1", port=port, user="admin", dbname="leibrix", autocommit=True)
    server.execute(f"CREATE CATALOG lake WITH (type = 'parquet', uri = 'file://{lake}')")
    for name in names:
        server.execute(f"CREATE DATASET {name} FROM lake.{name}{OPTIONS.get(name, '')}")
    while True:
        epochs = server.execute("SELECT dataset, state, reason FROM leibrix.epochs").fetchall()
        assert all(state != "FAILED" for _, state, _ in epochs), epochs
        is_busy = any(state in ("LOADING", "VALIDATING") for _, state, _ in epochs)
        if not is_busy and set(names) <= {name for name, state, _ in epochs if state == "READY"}:
            return
        time.sleep(0.05)


done()
