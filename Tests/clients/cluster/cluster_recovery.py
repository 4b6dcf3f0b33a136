"""A cluster whose workers' clocks differ by days, through failures that take long to show.

usage: cluster_recovery.py PROGRAM FOLDER [CHECK...]
"""
import contextlib
import datetime
import fcntl
import os
import signal
import socket
import subprocess
import sys
import threading

import check
import pyarrow as pa
from answers import rows
from check import done, equal
from own_cluster import Cluster, failure, free_ports, get, one, read, until, with_clock
from own_server import Server, refusal
from pyiceberg.catalog.sql import SqlCatalog
from pyiceberg.types import LongType

program, folder, only = os.path.abspath(sys.argv[1]), sys.argv[2], sys.argv[3:]
port, peer = free_ports(2)
MEMBER = ["--name", "e", "--initial-advertise-peer-urls", f"http://127.0.0.1:{peer}"]
MEMBER += ["--initial-cluster", f"e=http://127.0.0.1:{peer}"]
written = []


def checked(function):
    if not only or function.__name__ in only:
        check.checked(function)


class Route:
    """One worker's way to etcd. While it is cut, what is sent waits, as in a partition."""

    def __init__(self):
        self.listener, self.is_open = socket.create_server(("127.0.0.1", 0)), threading.Event()
        self.is_open.set()
        threading.Thread(target=self.accept, daemon=True).start()

    def accept(self):
        while near := self.listener.accept()[0]:
            try:
                far = socket.create_connection(("127.0.0.1", port))
            except OSError:
                near.close()
                continue
            for ends in (near, far), (far, near):
                threading.Thread(target=self.relay, args=ends, daemon=True).start()

    def relay(self, source, target):
        with contextlib.suppress(OSError):
            while (data := source.recv(65536)) and self.is_open.wait():
                target.sendall(data)
        with contextlib.suppress(OSError):
            target.shutdown(socket.SHUT_RDWR)


def start_etcd(data):
    url = f"http://127.0.0.1:{port}"
    options = ["--listen-client-urls", url, "--advertise-client-urls", url, "--data-dir", f"{folder}/{data}"]
    options += ["--listen-peer-urls", f"http://127.0.0.1:{peer}"]
    return subprocess.Popen(["etcd", *MEMBER, *options], stderr=subprocess.DEVNULL)


def etcdctl(*words):
    subprocess.run(["etcdctl", "--endpoints", f"127.0.0.1:{port}", *words], check=True, capture_output=True)


def ask(sql):
    """Through a new connection, once the cluster answers."""
    found = []
    until(lambda: not failure(lambda: found.append(rows(cluster.connect(), sql))))
    return found[0]


def write():
    """Adds a row, and finds every one that was acknowledged."""
    sql = f"INSERT INTO ledger VALUES ({len(written)}) ON CONFLICT DO NOTHING"
    until(lambda: not failure(lambda: cluster.connect().execute(sql)))
    written.append((len(written),))
    equal(ask("TABLE ledger ORDER BY 1"), written)


def names():
    return {worker["name"] for worker in cluster.status()["workers"]}


def home_state():
    return [home["state"] for home in cluster.status()["homes"]]


def run_spread_checks():
    os.makedirs(place := f"{cluster.lake}/iceberg")
    catalog = SqlCatalog("lake", uri=f"sqlite:///{place}/catalog.db", warehouse=f"file://{place}")
    catalog.create_namespace("ns")

    def days(first, end, **more):
        dates = [datetime.date(2020, 1, number) for number in range(first, end)]
        return pa.table({"d": dates, "n": pa.array(range(first, end), pa.int32()), **more})

    table = catalog.create_table("ns.t", days(1, 2).schema)
    table.append(days(1, 5))
    admin = cluster.connect()
    admin.execute(f"CREATE CATALOG ice WITH (type = 'iceberg', uri = 'file://{place}')")
    options = "time_column = 'd', granularity = 'day', spread = 'round-robin', replicas = 2, retain = '6 days'"
    admin.execute(f"CREATE DATASET t FROM ice.ns.t WITH ({options}, fallback = false)")
    numbers = "SELECT array_agg(n ORDER BY n) FROM t WHERE random() < 2"

    def refreshed(first, end):
        admin.execute("REFRESH DATASET t")
        equal(one(admin, numbers), list(range(first, end)))

    @checked
    def spread():
        """a spread Iceberg table follows appends and deletes, and retain drops the same days at every worker"""
        refreshed(1, 5)
        holders = "SELECT count(DISTINCT worker) FROM leibrix.assignments WHERE period IS NOT NULL AND serving"
        until(lambda: one(admin, holders) == 3)
        table.append(days(5, 10))
        refreshed(4, 10)
        table.delete("n = 4")
        refreshed(5, 10)

    @checked
    def schema():
        """it follows a new column and a wider type, and keeps its rows when a column goes"""
        with table.update_schema() as update:
            update.add_column("extra", LongType()).update_column("n", LongType())
        table.append(days(10, 11, extra=[7]))
        refreshed(5, 11)
        equal(rows(admin, "SELECT count(*), count(extra), sum(extra) FROM t"), [(6, 1, 7)])
        with table.update_schema() as update:
            update.delete_column("extra")
        table.append(days(11, 12))
        equal(refusal(admin, "REFRESH DATASET t").diag.source_function, "LBX-5003")
        equal(one(admin, numbers), list(range(5, 11)))
        admin.execute(f"CREATE OR REPLACE DATASET t FROM ice.ns.t WITH ({options}, fallback = false)")
        refreshed(6, 12)

    @checked
    def lost_in_refresh():
        """a worker is lost during its refresh, and every answer is of one snapshot"""
        (victim,) = set(cluster.workers) - set(cluster.home("default"))
        until(lambda: one(admin, "SELECT bool_and(serving) FROM leibrix.assignments WHERE dataset = 't'"))
        before = one(admin, numbers)
        table.append(days(before[-1] + 1, before[-1] + 4))
        after, errors = list(range(before[-1] - 2, before[-1] + 4)), []
        loads = "SELECT count(*) FROM leibrix.loads"
        begun, refresher = one(admin, loads), cluster.connect()
        victim.process.send_signal(signal.SIGSTOP)
        thread = threading.Thread(target=lambda: errors.append(failure(refresher.execute, "REFRESH DATASET t")))
        thread.start()
        until(lambda: one(admin, loads) > begun)
        assert thread.is_alive()
        victim.kill()
        until(lambda: equal(one(admin, numbers) in (before, after), True) and not thread.is_alive())
        equal((errors, one(admin, numbers)), ([None], after))
        victim.start()

    admin.execute("DROP DATASET t")


def run_home_checks():
    @checked
    def clocks():
        """the home fails over among the clocks, and the archive has every row"""
        for _ in range(2):
            home, _ = cluster.home("default")
            home.kill()
            write()
            home.start()
        now = ask("SELECT now()")[0][0]
        until(lambda: ask(f"SELECT bool_and(complete_at > '{now}') FROM leibrix.archive") == [(True,)])
        subprocess.run([program, "restore", url, "--data", f"{folder}/copy/data"], check=True, capture_output=True)
        with Server(program, f"{folder}/copy", "--threads", "2") as copy:
            equal(rows(copy.connect(), "TABLE ledger ORDER BY 1"), written)

    @checked
    def cut_off():
        """a home and then a standby are cut off from etcd: writes go on, and each comes back"""
        for role in range(2):
            worker = cluster.home("default")[role]
            routes[worker].is_open.clear()
            try:
                until(lambda worker=worker: worker.name not in names())
                write()
            finally:
                routes[worker].is_open.set()
            until(lambda: len(names()) == 3)
            write()

    @checked
    def stalled_disk():
        """a worker whose disk hangs says so and exits, and its standby takes over"""
        home, standby = cluster.home("default")
        # A lease keeps others from opening the file, for 45 s.
        signal.signal(signal.SIGIO, signal.SIG_IGN)
        until(lambda: os.path.exists(f"{home.folder}/data/disk-probe"))
        with open(f"{home.folder}/data/disk-probe") as probe:
            fcntl.fcntl(probe, fcntl.F_SETLEASE, fcntl.F_RDLCK)
            until(lambda: "leibrix_disk_wait_seconds 0" not in get(home.ports["http"], "/metrics")[1])
            equal(home.process.wait(44), 1)
        assert "disk.stalled" in read(f"{home.folder}/log")
        write()
        equal(cluster.home("default")[0], standby)
        home.start()

    @checked
    def snapshot():
        """after a snapshot of etcd is restored the former home waits, and the newest copy serves"""
        global etcd
        old, _ = cluster.home("default")
        etcdctl("snapshot", "save", f"{folder}/snapshot")
        old.stop()
        write()
        cluster.home("default")
        for node in reversed(cluster.nodes.values()):
            node.kill()
        etcd.kill()
        etcd.wait()
        etcdctl("snapshot", "restore", f"{folder}/snapshot", "--data-dir", f"{folder}/restored", *MEMBER,
                "--initial-cluster-token", "second")
        etcd = start_etcd("restored")
        # Before any master, and while the snapshot's reports of the other workers are still there.
        for node in old, *cluster.gateways, *cluster.masters:
            node.start()
        until(lambda: names() == {old.name} and cluster.status()["leader"])
        equal(home_state(), ["unconfirmed"])
        cluster.start()
        until(lambda: home_state() == ["serving"])
        write()


url = f"file://{folder}/archive"
cluster = Cluster(program, folder, workers=3, store=f"127.0.0.1:{port}")
routes = {worker: Route() for worker in cluster.workers}
for worker, offset in zip(cluster.workers, ("+2d", "-1h", "+0"), strict=True):
    own_port = routes[worker].listener.getsockname()[1]
    worker.command[worker.command.index("--cluster-store") + 1] = f"127.0.0.1:{own_port}"
    worker.command = [*with_clock(offset), *worker.command, "--archive-url", url]
etcd = start_etcd("etcd")
try:
    with cluster:
        cluster.connect().execute("CREATE TABLE ledger (n int PRIMARY KEY)")
        write()
        if not only or "spread" in only:
            run_spread_checks()
        run_home_checks()
finally:
    etcd.kill()
    etcd.wait()
done()
