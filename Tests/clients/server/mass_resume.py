"""Many tenants resume at once: 200 with LEIBRIX_SOAK. usage: mass_resume.py LEIBRIX FOLDER"""

import sys
import threading
from concurrent.futures import ThreadPoolExecutor

from check import checked, done, equal, sized
from own_cluster import add_file, one
from own_server import Server
from suspension import await_suspension, count_rows, events

program, folder = sys.argv[1:3]
names, lake = [f"t{number}" for number in range(sized(12, 200))], f"{folder}/lake"
OPTIONS = f"auto_suspend = '100ms', resume_wait = '10m', memory = '64MB', cpu = 1, folders = ['{lake}']"
add_file(f"{lake}/t", "SELECT i FROM range(1000) r(i)")

with Server(program, folder) as server:
    for name in names:
        with server.tenant(name, OPTIONS) as own:
            own.execute(f"CREATE CATALOG lake WITH (type = 'parquet', uri = 'file://{lake}')")
            own.execute("CREATE DATASET t FROM lake.t WITH (refresh = '1 hour')")
            own.execute("REFRESH DATASET t")
    await_suspension(server, *names)
    start = threading.Barrier(len(names))

    def visit(name):
        start.wait()
        connection = server.connect(name)
        return connection, count_rows(connection)

    @checked
    def _():
        """all are answered, each by one process that keeps to its memory"""
        with ThreadPoolExecutor(len(names)) as pool:
            visits = list(pool.map(visit, names))
        equal([answer for _, answer in visits], [(1000, [])] * len(names))
        within = "state = 'running' AND process_memory_bytes BETWEEN 1 AND memory_bytes"
        equal(one(server, f"SELECT count(*) FROM leibrix.tenants WHERE {within}"), len(names))
        equal([events(server, f"tenant.{name}") for name in ("resumed", "ended", "memory")], [len(names), 0, 0])


done()
