"""Superset draws the same charts from datasets as from their PostgreSQL source.

usage: superset_charts.py LEIBRIX FOLDER
"""
import os
import subprocess
import sys

from lakes import root
from own_server import Server
from source_servers import postgres

program, folder = sys.argv[1:]
here = os.path.dirname(os.path.abspath(__file__))
with postgres() as (source, catalog), Server(program, folder) as server, open(f"{here}/dashboards.sql") as file:
    source.execute(file.read().split("-- queries\n")[0])
    server.execute(f"CREATE CATALOG pg WITH ({catalog}, dialect = 'postgres')")
    server.execute("CREATE DATASET sales FROM pg.sales; REFRESH DATASET sales; CREATE USER superset PASSWORD 'p'")
    server.execute("GRANT SELECT ON sales TO superset")
    addresses = [f"superset:p@127.0.0.1:{server.port}/leibrix", f"admin@127.0.0.1:{source.info.port}/postgres"]
    client = [f"{root}/.deps/venv-superset/bin/python", f"{here}/superset_client.py", folder, *addresses]
    sys.exit(subprocess.run(client, check=False).returncode)
