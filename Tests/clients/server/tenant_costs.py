"""What an idle tenant costs, and how tenants share a machine. usage: tenant_costs.py LEIBRIX FOLDER"""

import glob
import os
import sys
import threading
import time
from concurrent.futures import ThreadPoolExecutor

from check import checked, done, equal
from own_cluster import children, get, one, read, tenant_process
from own_server import Server
from suspension import add_tenant, column
from waiting import until

program, folder = sys.argv[1:3]


def threads(process):
    return {path.split("/")[4]: read(path).strip() for path in glob.glob(f"/proc/{process}/task/*/comm")}


def status(path, field):
    return int((read(path).partition(f"\n{field}:")[2].split() or [0])[0])


def wake_ups(process):
    """Without libdispatch's manager, which looks at its pools once a second in every Swift process."""
    own = [thread for thread, name in threads(process).items() if not name.endswith(".overcommit")]
    return sum(status(f"/proc/{process}/task/{thread}/status", "voluntary_ctxt_switches") for thread in own)


def gives_way(name):
    """Whether the kernel prefers others to its statements."""
    process = tenant_process(server.process.pid, name)
    if column(server, "enforcement", name) == "affinity":
        engines = [int(thread) for thread, kind in threads(process).items() if kind == "engine"]
        nice = [int((read(f"/proc/{thread}/stat").rpartition(")")[2].split() or [0] * 17)[16]) for thread in engines]
        return max(nice, default=0) > os.getpriority(os.PRIO_PROCESS, process) + 5
    group = glob.glob(f"/sys/fs/cgroup/**/leibrix-{server.process.pid}-{process}/cpu.[sw][he]*[st]", recursive=True)
    return any(int(read(path)) < (100 if path.endswith("weight") else 1024) for path in group if "nice" not in path)


def check_giving_way():
    stop = threading.Event()

    def saturate():
        with server.connect("heavy") as own:
            while not stop.is_set():
                own.execute("SELECT max(md5(i::text)) FROM t WHERE random() < 2")

    with ThreadPoolExecutor(1) as pool, server.connect("quiet") as quiet:
        load = pool.submit(saturate)
        try:
            until(lambda: one(quiet, "SELECT count(*) FROM t WHERE random() < 2") and gives_way("heavy"), pause=0.5)
            assert not gives_way("quiet")
        finally:
            stop.set()
        load.result()
        until(lambda: not gives_way("heavy"))


with Server(program, f"{folder}/affinity", "--cgroups=false") as server:
    add_tenant(server, "quiet", "cpu = 1", refresh="1h")
    add_tenant(server, "heavy", "cpu = 1", refresh="1h", rows=300_000)

    @checked
    def _():
        """without cgroups a heavy tenant gives way to a quiet one, until it is quiet itself"""
        check_giving_way()

    @checked
    def _():
        """an idle tenant with a dataset and a table has few threads, and does not wake up"""
        with server.connect("quiet") as own:
            own.execute("CREATE TABLE notes (id int); INSERT INTO notes VALUES (1)")
        process = tenant_process(server.process.pid, "quiet")

        def rests():
            before = wake_ups(process)
            time.sleep(2)
            return wake_ups(process) == before and len(threads(process)) <= 8

        until(rests, pause=0, failure=lambda: f"it keeps working: {sorted(threads(process).values())}")
        equal(one(server.connect("quiet"), "INSERT INTO notes VALUES (2) RETURNING id"), 2)

    @checked
    def _():
        """the loader that waits between polls has returned the memory of its load"""
        loaders = children(tenant_process(server.process.pid, "heavy"))
        until(lambda: loaders and all(status(f"/proc/{loader}/status", "RssAnon") < 25_000 for loader in loaders))


server.command = [word for word in server.command if word != "--cgroups=false"]
with server:

    @checked
    def _():
        """so it does with cgroups, where the server may make them"""
        check_giving_way()


with Server(program, f"{folder}/executors", "--threads", "1") as server:

    def executors():
        """By HTTP, since a statement would wake the timers."""
        return int(get(server.http_port, "/metrics")[1].partition("\nleibrix_executors ")[2].split()[0])

    @checked
    def _():
        """the executors of a burst are closed although nothing happens after it"""
        connections = [server.connect() for _ in range(8)]
        for connection in connections:
            connection.execute("BEGIN ISOLATION LEVEL REPEATABLE READ; SELECT count(*) FROM generate_series(1, 9)")
        assert executors() >= 8
        for connection in connections:
            connection.close()
        until(lambda: executors() <= 2, pause=0.5, failure=lambda: f"{executors()} executors")


done()
