"""Two dozen clients mix everything that a server does, with users' defaults and little memory.

mixed_stress.py LEIBRIX FOLDER [SECONDS [SEED]]

It goes on beyond SECONDS until it has reached every action and kind of background work, and fails if it never does.
"""

import contextlib
import re
import sys
import threading
import time
from collections import Counter
from concurrent.futures import FIRST_EXCEPTION, ThreadPoolExecutor, wait
from pathlib import Path

from check import checked, done, equal, sized
from load import metric, value, wait_until
from own_server import Server, psycopg
from stress_clients import EXPORT, Client, Scene

program, folder = sys.argv[1:3]
duration = int(sys.argv[3]) if len(sys.argv) > 3 else sized(3, 600)
seed = int(sys.argv[4]) if len(sys.argv) > 4 else 1
CLIENTS, MEMORY_MB, PATIENCE_S = 24, 256, 300
EXPORTS_TO_FILL_CACHE, exports_at_last_look = 28, 0
WORKLOADS = ["ssb", "usage"] + (["erp", "desk"] if duration >= 60 else [])


def ledger_mb(condition):
    return float(value(admin, f"SELECT coalesce(sum(bytes), 0) FROM leibrix.memory WHERE {condition}")) / 2**20


def private_mb():
    return int(re.search(r"RssAnon:\s+(\d+)", Path(f"/proc/{server.process.pid}/status").read_text())[1]) / 1024


def is_first_export_cached():
    return dict(admin.execute("EXPLAIN ROUTE " + EXPORT.format(0)).fetchall())["route"] == "cache"


def finished_checks():
    return metric(server, "answer_checks_total") - metric(server, "answer_checks_total", "unfinished")


def counts():
    return sum((Counter(dict(client.counts)) for client in clients), Counter())


def has_evicted():
    """A look into the cache counts as a use, so it must have been filled anew since the last one."""
    global exports_at_last_look
    if counts()["export"] < exports_at_last_look + EXPORTS_TO_FILL_CACHE:
        return False
    exports_at_last_look = counts()["export"]
    return not is_first_export_cached()


GOALS = {
    "every action": lambda: counts().keys() >= Client.WEIGHTS.keys(),
    "an eviction": has_evicted,
    "a warm-up": lambda: metric(server, "warm_ups_total"),
    "a check of an answer": finished_checks,
    "a hit on a stored subquery": lambda: value(admin, "SELECT sum(hits) FROM leibrix.stored_subqueries"),
}

with Server(program, f"{folder}/server", f"--memory={MEMORY_MB}MB") as server:
    admin, scene = server.connect(), Scene(server, folder, WORKLOADS)
    clients = [Client(scene, number, seed) for number in range(CLIENTS)]
    admin.execute(EXPORT.format(0))
    assert is_first_export_cached()

    @checked
    def stress():
        """all answers are right, and the run reaches evictions, warm-ups, checks and stored subqueries"""
        stop, missing, end, peak = threading.Event(), set(GOALS), time.monotonic() + duration, 0

        def work(client):
            while not stop.is_set():
                client.step()

        with ThreadPoolExecutor(CLIENTS) as pool:
            runs = [pool.submit(work, client) for client in clients]
            try:
                while time.monotonic() < end + (PATIENCE_S if missing else 0):
                    if wait(runs, 0.5, FIRST_EXCEPTION).done:
                        break
                    with contextlib.suppress(psycopg.errors.OutOfMemory):
                        missing = {goal for goal in missing if not GOALS[goal]()}
                        peak = max(peak, private_mb() - ledger_mb("budget = 'dataset_memory'"))
            finally:
                stop.set()
        print(f"     seed {seed}: {dict(counts())}")
        print(f"     private memory beside derived data: {peak:.0f} MB at most; the target is {MEMORY_MB + 250}")
        print(f"     checks finished: {finished_checks():.0f} of {metric(server, 'answer_checks_total'):.0f}")
        for run in runs:
            run.result()
        equal(missing, set())
        equal(metric(server, "answer_mismatches_total"), 0)

    @checked
    def writes():
        """exactly the acknowledged rows are there"""
        found = dict(admin.execute("SELECT client, count(*) FROM journal GROUP BY 1").fetchall())
        equal(found, {client.number: client.journal_rows for client in clients if client.journal_rows})

    @checked
    def at_rest():
        """afterwards nothing runs, no epoch is RETIRING, and only caches hold working memory"""
        for rows in (
            "leibrix.queries WHERE state = 'running' AND session <> pg_backend_pid()",
            "leibrix.epochs WHERE state = 'RETIRING'",
        ):
            wait_until(lambda rows=rows: not value(admin, f"SELECT count(*) FROM {rows}"), f"no row in {rows}")
        wait_until(lambda: not metric(server, "background_jobs_(?:running|waiting)"), "background work ends")
        used = "SELECT sum(memory_usage_bytes)::bigint FROM duckdb_memory()"
        wait_until(lambda: value(admin, used) / 2**20 < ledger_mb("budget = 'memory'") + 4, "working memory is free")

        def is_idle():
            before = server.processor_seconds()
            time.sleep(1)
            return server.processor_seconds() - before < 0.1

        wait_until(is_idle, "the processors are idle")

done()
