"""Processes that hang, and a store that goes back in time. usage: cluster_hangs.py PROGRAM FOLDER"""
import contextlib
import glob
import itertools
import json
import os
import shutil
import signal
import sys

from check import checked, done, equal
from own_cluster import Cluster, add_file, failure, get, one, read, tenant_process, until
from own_server import refusal

program, folder = sys.argv[1:3]
labels = itertools.count()


@contextlib.contextmanager
def frozen(process):
    os.kill(process, signal.SIGSTOP)
    try:
        # The signal stops one thread first, and the others may still answer.
        threads = f"/proc/{process}/task/*/status"
        until(lambda: all("State:\tT" in read(path) for path in glob.glob(threads)))
        yield
    finally:
        with contextlib.suppress(ProcessLookupError):
            os.kill(process, signal.SIGCONT)


def state():
    return [home["state"] for home in cluster.status()["homes"] if home["tenant"] == "a"]


def metric(node, name):
    lines = get(node.ports["http"], "/metrics")[1].splitlines()
    return next(int(line.split()[1]) for line in lines if line.startswith(name + " "))


def queries(session):
    for _ in cluster.one_free_replica("a", "t"):
        equal(one(session, f"SELECT count(*) AS c{next(labels)} FROM t"), 1)


cluster = Cluster(program, folder, workers=3)
(master,), (gateway,) = cluster.masters, cluster.gateways
for worker, zone in zip(cluster.workers, "xxy", strict=True):
    worker.command += ["--cluster-zone", zone]

with cluster:
    a = cluster.tenant("a")
    add_file(f"{cluster.lake}/t", "SELECT 1 AS n")
    a.execute("CREATE DATASET t FROM lake.t WITH (replicas = 3)")
    a.execute("CREATE TABLE ledger AS SELECT 1 AS n")
    until(lambda: one(a, "SELECT count(*) FROM leibrix.assignments WHERE serving") == 3)
    home, standby = cluster.home("a")

    @checked
    def _():
        """a home and its standby are in different zones"""
        zones = dict(cluster.connect().execute("SELECT worker, zone FROM leibrix.workers").fetchall())
        equal({zones[home.name], zones[standby.name]}, {"x", "y"})

    @checked
    def _():
        """queries leave a replica that hangs, without waiting for its process to be ended"""
        (replica,) = set(cluster.workers) - {home, standby}
        answered = "SELECT count(*) FROM leibrix.cluster_queries WHERE worker = %s AND query ~ ' AS c[0-9]'"
        until(lambda: queries(a) or one(a, answered, replica.name))
        with frozen(tenant_process(replica.process.pid, "a")):
            until(lambda: queries(a) or "gateway.replica" in read(f"{gateway.folder}/log"))
            answer = get(gateway.ports["http"], "/query", "a:p", {"sql": "SELECT count(*) FROM t"})
            equal(json.loads(answer[1])["rows"], [[1]])
            assert "tenant.hung" not in read(f"{replica.folder}/log")

    @checked
    def _():
        """a tenant's process that hangs loses its home, and statement_timeout holds meanwhile"""
        impatient = cluster.connect("a")
        impatient.execute("SET statement_timeout = '1s'")
        with frozen(tenant_process(home.process.pid, "a")):
            equal(refusal(impatient, "SHOW TimeZone").sqlstate, "57014")
            assert "tenant.hung" not in read(f"{home.folder}/log")
            until(lambda: cluster.status()["homes"][0]["worker"] == standby.name)
        assert "tenant.hung" in read(f"{home.folder}/log")
        equal(one(cluster.connect("a"), "TABLE ledger"), 1)

    def lose_store_and_load(*workers):
        for node in reversed(cluster.nodes.values()):
            node.kill()
        shutil.rmtree(f"{master.folder}/data")
        master.start()
        until(lambda: get(master.ports["http"], "/ready")[0] == 200)
        cluster.command("load", f"{folder}/saved")
        for node in *workers, gateway:
            node.start()
        until(lambda: len(cluster.status()["workers"]) == len(workers))

    @checked
    def _():
        """after `cluster load` of an old file the former home waits, and the newest copy serves"""
        old, _ = until(lambda: (pair := cluster.home("a")) and cluster.workers[2] in pair and pair)
        cluster.command("save", f"{folder}/saved")
        old.stop()
        until(lambda: old not in cluster.home("a"))
        cluster.connect("a").execute("INSERT INTO ledger VALUES (2), (3)")
        lose_store_and_load(old)
        until(lambda: tenant_process(old.process.pid, "a"))
        equal((state(), metric(master, "leibrix_homes_unconfirmed")), (["unconfirmed"], 1))
        cluster.start()
        until(lambda: state() == ["serving"])
        equal(one(cluster.connect("a"), "SELECT count(*) FROM ledger"), 3)
        until(lambda: metric(master, "leibrix_home_copies_kept") == 0)

    @checked
    def _():
        """an operator may choose an old copy; the newer ones are then kept, and listed"""
        old, _ = cluster.home("a")
        cluster.command("save", f"{folder}/saved")
        old.stop()
        newer = until(lambda: (pair := cluster.home("a")) and old not in pair and pair)
        cluster.connect("a").execute("INSERT INTO ledger VALUES (4)")
        lose_store_and_load(old)
        cluster.command("rehome", "a", old.name)
        until(lambda: not failure(cluster.connect, "a"))
        equal(one(cluster.connect("a"), "SELECT count(*) FROM ledger"), 3)
        cluster.start()
        cluster.home("a")
        kept = [line.split() for line in cluster.command("status").split("kept copies\n")[1].splitlines()[1:] if line]
        assert {worker.name for worker in newer} <= {row[1] for row in kept}, kept
        assert all(os.path.isdir(f"{cluster.nodes[row[1]].folder}/data/{row[4]}") for row in kept)

done()
