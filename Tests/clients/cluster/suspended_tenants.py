"""auto_suspend on a cluster's workers. usage: suspended_tenants.py LEIBRIX FOLDER"""

import sys
import time

from check import checked, done, equal
from own_cluster import Cluster, add_file, failure, get, one, read, tenant_process
from suspension import count_rows
from waiting import until

program, folder = sys.argv[1:3]


def is_awake(tenant):
    living = [worker.process.pid for worker in cluster.workers if worker.process.poll() is None]
    return [bool(tenant_process(worker, tenant)) for worker in living]


def await_suspension(tenant):
    until(lambda: not any(is_awake(tenant)))


def resumes():
    return sum(read(f"{worker.folder}/log").count("tenant.resumed") for worker in cluster.workers)


def add_rows_and_let_age():
    add_file(f"{cluster.lake}/t", "SELECT i FROM range(100) r(i)")
    time.sleep(1)


with Cluster(program, folder) as cluster:
    add_file(f"{cluster.lake}/t", "SELECT i FROM range(100) r(i)")
    admin = cluster.connect()
    for name in "acme", "shop":
        admin.execute(f"CREATE TENANT {name} WITH (auto_suspend = '1s', folders = ['{cluster.lake}'])")
    with cluster.user("acme", "SUPERUSER TENANT acme") as own:
        own.execute(f"CREATE CATALOG lake WITH (type = 'parquet', uri = 'file://{cluster.lake}')")
        own.execute("CREATE DATASET t FROM lake.t WITH (refresh = '1s', replicas = 2)")
        own.execute("REFRESH DATASET t")
        own.execute("CREATE USER reader PASSWORD 'p'")
        own.execute("GRANT SELECT ON t TO reader")
    until(lambda: one(admin, "SELECT count(*) FROM leibrix.assignments WHERE serving") == 2)

    @checked
    def _():
        """suspended copies stay in system tables, and a login reads the source's newest rows"""
        await_suspension("acme")
        add_rows_and_let_age()
        before = resumes()
        equal(one(admin, "SELECT rows FROM leibrix.datasets WHERE tenant = 'acme'"), 100)
        equal(one(admin, "SELECT count(*) FROM leibrix.assignments WHERE serving"), 2)
        equal([get(node.ports["http"], "/ready")[0] for node in cluster.workers + cluster.gateways], [200] * 3)
        equal(resumes(), before)
        with cluster.connect("acme") as own:
            equal(count_rows(own), (200, []))
            own.execute("REVOKE SELECT ON t FROM reader")

    @checked
    def _():
        """when the worker with the newest copy is lost, the other one catches up, with the newest rights"""
        await_suspension("acme")
        lost = cluster.nodes[one(admin, "SELECT min(worker) FROM leibrix.assignments WHERE serving")]
        lost.kill()
        add_rows_and_let_age()
        with cluster.connect("reader") as reader:
            equal(failure(count_rows, reader).sqlstate, "42501")
        with cluster.connect("acme") as own:
            equal(count_rows(own), (300, []))
        lost.start()

    @checked
    def _():
        """a worker's restart leaves it suspended"""
        until(lambda: len(cluster.status()["workers"]) == 2)
        await_suspension("acme")
        before = resumes()
        worker = cluster.workers[0]
        worker.kill()
        worker.start()
        until(lambda: get(worker.ports["http"], "/ready")[0] == 200)
        equal((is_awake("acme"), resumes()), ([False, False], before))
        with cluster.connect("acme") as own:
            equal(count_rows(own), (300, []))

    @checked
    def _():
        """a home and its standby stay awake"""
        with cluster.user("shop", "SUPERUSER TENANT shop") as own:
            own.execute("CREATE TABLE notes (id int PRIMARY KEY)")
            until(lambda: one(own, "SELECT standby FROM leibrix.homes"))
            until(lambda: one(own, "SELECT kept_awake_by FROM leibrix.tenants") == "connections, home")
        cluster.connect("acme").close()
        await_suspension("acme")
        equal(is_awake("shop"), [True, True])


done()
