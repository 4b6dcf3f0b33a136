"""Databases with homes of their own, on two workers. usage: cluster_databases.py PROGRAM FOLDER

With LEIBRIX_SOAK it also interrupts a move at every step, drains a worker, and recovers from lost disks and records.
"""
import base64
import glob
import http.client
import json
import os
import shutil
import subprocess
import sys
import threading
import time
from concurrent.futures import ThreadPoolExecutor

from check import checked, done, equal
from own_cluster import Cluster, failure, one, until

import psycopg  # isort: skip

program, folder = sys.argv[1:3]
soak = bool(os.environ.get("LEIBRIX_SOAK"))


def connect(database):
    """Databases with _ in their name are the default tenant's, which a worker serves in its own process."""
    user = "admin" if "_" in database else "t"
    port = cluster.gateways[0].ports["pg"]
    return psycopg.connect(host="127.0.0.1", port=port, user=user, password="p", dbname=database, autocommit=True)


def post(port, path, body, headers=None):
    connection = http.client.HTTPConnection("127.0.0.1", port)
    connection.request("POST", path, json.dumps(body), {"Content-Type": "application/json", **(headers or {})})
    answer = connection.getresponse()
    return answer.status, json.loads(answer.read())


def etcd(action, key, value=""):
    body = {name: base64.b64encode(text.encode()).decode() for name, text in (("key", key), ("value", value)) if text}
    status, answer = post(int(cluster.options[1].split(":")[1]), f"/v3/kv/{action}", body)
    assert status == 200, answer
    return answer


def command(*words):
    return subprocess.run([program, "cluster", *words, *cluster.options], capture_output=True, text=True)


def homes():
    return {home["database"]: home for home in cluster.status()["homes"] if home["database"]}


def folders(database):
    return glob.glob(f"{folder}/w*/data/parts/*/database.{database.encode().hex()}.*")


def create(database):
    (admin if "_" in database else tenant).execute(f"CREATE DATABASE {database}")
    until(lambda: not failure(connect, database))
    connect(database).execute("CREATE TABLE ledger (n int)")


def create_in_tenant_home(database):
    """While a worker of the release before reports itself, which knows no homes but tenants'."""
    report = {"name": "old", "address": "127.0.0.1:1", "draining": True, "version": "0.3.0", "serving": {}}
    etcd("put", "leibrix/workers/old", json.dumps(report))
    try:
        until(lambda: one(admin, "SELECT count(*) FROM leibrix.workers") == 3)
        assert "worker old runs an older release" in command("move-database", "t", "a").stderr
        create(database)
    finally:
        etcd("deleterange", "leibrix/workers/old")
    until(lambda: one(admin, "SELECT count(*) FROM leibrix.workers") == 2)
    assert database not in homes()


class Load:
    """Inserts rising numbers. At the end each acknowledged one must be there, and none twice."""

    def __init__(self, database):
        self.database, self.acknowledged, self.errors, self.is_stopped = database, [], [], False
        self.thread = threading.Thread(target=self.run, daemon=True)

    def run(self):
        connection = connect(self.database)
        number = one(connection, "SELECT coalesce(max(n), 0) FROM ledger")
        while not self.is_stopped:
            number += 1
            try:
                connection = connect(self.database) if connection.closed else connection
                connection.execute(f"INSERT INTO ledger VALUES ({number})")
                self.acknowledged.append(number)
            except psycopg.Error as error:
                self.errors.append(error)
            time.sleep(0.02)

    def progress(self):
        count = len(self.acknowledged)
        until(lambda: len(self.acknowledged) > count + 2)

    def __enter__(self):
        self.thread.start()
        self.progress()
        return self

    def __exit__(self, kind, *error):
        if not kind:
            self.progress()
        self.is_stopped = True
        self.thread.join()
        if not kind:
            rows = [n for n, in connect(self.database).execute("TABLE ledger")]
            equal((set(self.acknowledged) - set(rows), len(rows)), (set(), len(set(rows))))


def settle():
    until(lambda: all(home["state"] == "serving" and home["standby"] for home in cluster.status()["homes"]))


def interrupt_detach(point):
    """The tenant's home dies at this step of taking a database out."""
    database = point.replace("-", "_")
    create_in_tenant_home(database)
    settle()
    survivor, faulty = cluster.home("default")
    faulty.stop()
    os.environ["LEIBRIX_FAULT"] = point
    faulty.start()
    del os.environ["LEIBRIX_FAULT"]
    cluster.command("drain", survivor.name)
    until(lambda: all(home["worker"] == faulty.name for home in cluster.status()["homes"]))
    cluster.command("restore-worker", survivor.name)
    settle()
    with Load(database) as load:
        assert command("move-database", "default", database, survivor.name).returncode != 0
        equal(faulty.process.wait(), 137)
        if point != "detach-seeded":
            load.progress()
            equal(homes()[database]["worker"], survivor.name)
        faulty.start()
    settle()
    until(lambda: not glob.glob(f"{folder}/w*/data/homes/*/*/databases/{database.encode().hex()}*"))
    admin.execute(f"DROP DATABASE {database} WITH (FORCE)")


def recover_from_backup():
    """a database that lost both copies comes back from a backup, or begins empty"""
    create("c")
    connect("c").execute("INSERT INTO ledger VALUES (1)")
    for name in "ab":
        tenant.execute(f"DROP DATABASE {name} WITH (FORCE)")
    worker, standby = cluster.home("t", "c")
    assert "has every commit" in command("forget-home", "t", "--database", "c").stderr
    data, backup = f"{worker.folder}/data", f"{folder}/backup"
    subprocess.run([program, "backup", backup, "--data", data], check=True, capture_output=True)
    standby.stop()
    until(lambda: not homes()["c"]["standby"])
    for is_restored in True, False:
        worker.kill()
        shutil.rmtree(data)
        if is_restored:
            subprocess.run([program, "restore", backup, "--data", data], check=True, capture_output=True)
        worker.start()
        until(lambda: homes()["c"]["state"] == "lost")
        if is_restored:
            until(lambda: command("rehome", "t", worker.name, "--database", "c").returncode == 0)
            equal(one(connect("c"), "TABLE ledger"), 1)
        else:
            cluster.command("forget-home", "t", "--database", "c")
            equal(failure(connect("c").execute, "TABLE ledger").sqlstate, "42P01")


def recover_from_older_save():
    """a store loaded from a file older than a database learns of it from its home"""
    cluster.command("save", f"{folder}/saved")
    create("late_one")
    connect("late_one").execute("INSERT INTO ledger VALUES (1)")
    master = cluster.masters[0]
    master.stop()
    shutil.rmtree(f"{master.folder}/data")
    master.start()
    until(lambda: etcd("range", "leibrix/secret").get("kvs"))
    cluster.command("load", f"{folder}/saved")
    until(lambda: not failure(lambda: connect("late_one").execute("TABLE ledger")))
    equal(one(connect("late_one"), "TABLE ledger"), 1)
    settle()


def kill_during_move():
    """a move loses nothing when its source or its destination is killed"""
    connect("a").execute("CREATE TABLE ballast AS SELECT md5(range::text) FROM range(300000)")
    with Load("a") as load:
        for victim in 0, 1:
            pair = cluster.home("t", "a")
            moving = ThreadPoolExecutor().submit(command, "move-database", "t", "a", pair[1].name)
            until(lambda: moving.done() or homes()["a"]["moving_to"] or homes()["a"]["worker"] == pair[1].name)
            pair[victim].kill()
            pair[victim].start()
            moving.result()
            load.progress()
            settle()


with Cluster(program, folder) as cluster:
    admin = cluster.connect()
    admin.execute("ALTER USER admin PASSWORD 'p'")
    tenant = cluster.tenant("t")

    @checked
    def _():
        """writes to two databases land on two workers, by the PostgreSQL protocol and by HTTP"""
        login = {"Authorization": "Basic " + base64.b64encode(b"t:p").decode()}
        for name in "ab":
            create(name)
            sql = {"sql": f"INSERT INTO ledger VALUES (-{ord(name)})"}
            equal(post(cluster.gateways[0].ports["http"], "/query", sql, {**login, "Leibrix-Database": name})[0], 200)
            equal(connect(name).execute("TABLE ledger").fetchall(), [(-ord(name),)])
            ran = one(admin, "SELECT worker FROM leibrix.cluster_queries WHERE query = %s", sql["sql"])
            equal(ran, cluster.home("t", name)[0].name)
        listed = tenant.execute("SELECT database, worker FROM leibrix.homes ORDER BY 1").fetchall()
        equal(listed, [("a", "w1"), ("b", "w2")])
        equal(post(cluster.gateways[0].ports["http"], "/query", sql, {**login, "Leibrix-Database": "no"})[0], 404)

    @checked
    def _():
        """databases share users, and are copied and dropped from any worker"""
        a, b = connect("a"), connect("b")
        a.execute("CREATE USER reader")
        until(lambda: not failure(b.execute, "GRANT SELECT ON ledger TO reader"))
        assert "ledger" in str(failure(a.execute, "DROP USER reader"))
        b.execute("REVOKE ALL ON ledger FROM reader")
        a.execute("DROP USER reader")
        equal(failure(a.execute, "CREATE DATABASE c TEMPLATE b").sqlstate, "55006")
        b.close()
        a.execute("CREATE DATABASE c TEMPLATE b")
        c = connect("c")
        equal(one(c, "TABLE ledger"), -ord("b"))
        equal(one(c, "SELECT count(*) FROM pg_database WHERE datname IN ('a', 'b', 'c')"), 3)
        equal(failure(a.execute, "DROP DATABASE c").sqlstate, "55006")
        a.execute("DROP DATABASE c WITH (FORCE)")
        until(lambda: not folders("c"))
        # At two workers at once, both change the tenant's record.
        jobs = [(a, "c"), (connect("b"), "d")]
        list(ThreadPoolExecutor().map(lambda job: job[0].execute(f"CREATE DATABASE {job[1]}"), jobs))
        assert failure(c.execute, "SELECT 1"), "a session of the dropped database reached the new one"
        equal(failure(connect("c").execute, "TABLE ledger").sqlstate, "42P01")
        for name in "cd":
            a.execute(f"DROP DATABASE {name} WITH (FORCE)")

    @checked
    def _():
        """a move under load fails no statement, and sessions keep their settings"""
        session = connect("a")
        session.execute("SET application_name = 'kept'")
        for words, reason in (("a", "w9"), "no worker w9"), (("no",), "no database no"), (("leibrix",), "always"):
            assert reason in command("move-database", "t", *words).stderr
        with Load("a") as load:
            equal(cluster.command("move-database", "t", "a", "w2"), "database a is served by w2\n")
            load.progress()
            equal(cluster.command("move-database", "t", "a"), "database a is served by w1\n")
        equal((load.errors, one(session, "SHOW application_name")), ([], "kept"))

    @checked
    def _():
        """kill -9 of a database's worker loses no commit, and the other database keeps its own"""
        for name, other in ("ab", "ba") if soak else ("ab",):
            settle()
            victim, standby = cluster.home("t", name)
            cluster.command("move-database", "t", other, standby.name)
            settle()
            term = homes()[other]["term"]
            with Load(name), Load(other) as bystander:
                victim.kill()
                until(lambda: homes()[name]["worker"] == standby.name)
            equal((bystander.errors, homes()[other]["term"]), ([], term))
            victim.start()

    @checked
    def _():
        """a database from before the upgrade leaves its tenant's home, although the worker dies meanwhile"""
        for point in ("marked", "recorded", "seeded") if soak else ("recorded",):
            interrupt_detach(f"detach-{point}")

    if soak:
        for more in kill_during_move, recover_from_older_save, recover_from_backup:
            checked(more)

done()
