"""Prints the times of `leibrix export` and `plan` for more and more datasets. usage: plan_figures.py LEIBRIX FOLDER"""

import resource
import subprocess
import sys
import time

from configurations import ROWS
from own_cluster import add_file, until
from own_server import Server
from provisioning import Deployer, write

program, folder = sys.argv[1:]


def measured(verb, place):
    """The least elapsed seconds of five runs, and the least CPU seconds of the command and the server together."""

    def cpu():
        return sum(resource.getrusage(resource.RUSAGE_CHILDREN)[:2]) + server.processor_seconds()

    runs = []
    for _ in range(5):
        command = cli.command(verb, write(place, {}) if verb == "export" else place)
        started, used = time.monotonic(), cpu()
        subprocess.run(**command, check=True, stdout=subprocess.DEVNULL)
        runs.append((time.monotonic() - started, cpu() - used))
    return [min(column) for column in zip(*runs)]


add_file(f"{folder}/lake/orders", ROWS)
with Server(program, f"{folder}/server") as server:
    cli = Deployer(program, server.port)
    files = {
        "default/base.sql": f"CREATE CATALOG lake WITH (type = 'parquet', uri = '{folder}/lake'); CREATE ROLE staff"
    }
    print("datasets  export s (CPU)   plan s (CPU)   plan of hand-written files s (CPU)")
    for count in 250, 500, 1000:
        for n in range(count):
            files[f"default/d{n}.sql"] = f"CREATE DATASET d{n} FROM lake.orders; GRANT SELECT ON d{n} TO staff"
        cli.run("apply", files)
        until(lambda: server.execute("SELECT bool_and(state = 'READY') FROM leibrix.datasets").fetchone()[0], 900)
        places = ("export", f"{folder}/out"), ("plan", f"{folder}/out"), ("plan", write(f"{folder}/written", files))
        print(f"{count:8}", *("{:8.3f} ({:.3f})".format(*measured(*place)) for place in places), flush=True)
