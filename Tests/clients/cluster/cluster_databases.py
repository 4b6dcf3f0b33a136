"""Databases with homes of their own, on two workers. usage: cluster_databases.py PROGRAM FOLDER [CHECK]...

With LEIBRIX_SOAK it also interrupts moves at every step, and recovers from lost disks and records.
Names of those longer checks run them alone.
"""
import base64
import contextlib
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
from own_cluster import Cluster, Node, failure, one, read, until

import psycopg  # isort: skip
from pyarrow import flight  # isort: skip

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
    """Writes the default tenant's entry for the database as release 0.3 did, which knew no homes but tenants'."""
    key = "leibrix/data/records/tenants/default/quota"
    record = json.loads(base64.b64decode(etcd("range", key)["kvs"][0]["value"]))
    record["value"].setdefault("databases", []).append({"name": database, "owner": "admin"})
    etcd("put", key, json.dumps(record, separators=(",", ":")))
    # A leader reads the records only when it is elected.
    etcd("deleterange", "leibrix/leader")
    until(lambda: etcd("range", "leibrix/leader").get("kvs"))
    until(lambda: not failure(connect, database))
    connect(database).execute("CREATE TABLE ledger (n int)")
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


def start_with_fault(worker, point):
    os.environ["LEIBRIX_FAULT"] = point
    worker.start()
    del os.environ["LEIBRIX_FAULT"]


def interrupt_detach(point, is_armed=False):
    """The tenant's home dies at this step of taking a database out."""
    database = point.replace("-", "_")
    create_in_tenant_home(database)
    settle()
    primary, standby = cluster.home("default")
    faulty, survivor = (primary, standby) if is_armed else (standby, primary)
    if not is_armed:
        faulty.stop()
        start_with_fault(faulty, point)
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
    until(lambda: "default" in command("save", f"{folder}/new").stdout + read(f"{folder}/new"))
    cluster.command("load", f"{folder}/saved")
    until(lambda: not failure(lambda: connect("late_one").execute("TABLE ledger")))
    equal(one(connect("late_one"), "TABLE ledger"), 1)
    settle()


def move_by_copy():
    """a move to a worker without a copy loses nothing, also when its source or its destination is killed"""
    third = Node(program, "worker", f"{folder}/w3", [*cluster.options, "--threads", "2", "--memory", "512MB"])
    cluster.nodes["w3"] = third
    third.start()
    connect("a").execute("CREATE TABLE ballast AS SELECT md5(range::text) FROM range(200000)")
    for victim in None, "source", "destination":
        until(lambda: len(cluster.status()["workers"]) == 3)
        settle()
        source, standby = cluster.home("t", "a")
        (destination,) = {*cluster.workers, third} - {source, standby}
        with Load("a") as load:
            moving = ThreadPoolExecutor().submit(command, "move-database", "t", "a", destination.name)
            if victim:
                until(lambda old=standby: homes()["a"]["standby"] != old.name)
                killed = source if victim == "source" else destination
                killed.kill()
                killed.start()
            result = moving.result()
        if not victim:
            equal((result.returncode, load.errors), (0, []))
        cluster.command("move-database", "t", "a", destination.name)
        equal((homes()["a"]["worker"], one(connect("a"), "SELECT count(*) FROM ballast")), (destination.name, 200000))
    cluster.command("drain", "w3")
    until(lambda: all("w3" not in (home["worker"], home["standby"]) for home in cluster.status()["homes"]))
    cluster.nodes.pop("w3").stop()
    settle()


def spread_writes():
    """writes to two databases land on two workers, and are found by PostgreSQL's protocol, HTTP and Flight SQL"""
    login, ports = "Basic " + base64.b64encode(b"t:p").decode(), cluster.gateways[0].ports
    for name in "ab":
        sql = {"sql": f"INSERT INTO ledger VALUES (-{ord(name)})"}
        equal(post(ports["http"], "/query", sql, {"Authorization": login, "Leibrix-Database": name})[0], 200)
        equal(connect(name).execute("TABLE ledger").fetchall(), [(-ord(name),)])
        ran = one(admin, "SELECT worker FROM leibrix.cluster_queries WHERE query = %s", sql["sql"])
        equal(ran, cluster.home("t", name)[0].name)
        options = flight.FlightCallOptions(headers=[(b"authorization", login.encode()), (b"database", name.encode())])
        with flight.connect(f"grpc://127.0.0.1:{ports['flight']}") as client:
            info = client.get_flight_info(flight.FlightDescriptor.for_command("TABLE ledger"), options)
            equal(client.do_get(info.endpoints[0].ticket, options).read_all().to_pydict(), {"n": [-ord(name)]})
    listed = tenant.execute("SELECT database, worker FROM leibrix.homes ORDER BY 1").fetchall()
    equal(listed, [("a", "w2"), ("b", "w1")])
    equal(post(ports["http"], "/query", sql, {"Authorization": login, "Leibrix-Database": "no"})[0], 404)


def share_users():
    """databases share users, and are copied and dropped from any worker"""
    a, b = connect("a"), connect("b")
    a.execute("CREATE USER reader")
    until(lambda: not failure(b.execute, "GRANT SELECT ON ledger TO reader"))
    assert "ledger" in str(failure(a.execute, "DROP USER reader"))
    b.execute("REVOKE ALL ON ledger FROM reader")
    a.execute("DROP USER reader")
    b.close()
    a.execute("CREATE DATABASE c TEMPLATE b")
    c = connect("c")
    equal(one(c, "TABLE ledger"), -ord("b"))
    equal(one(c, "SELECT count(*) FROM pg_database WHERE datname IN ('a', 'b', 'c')"), 3)
    with ThreadPoolExecutor() as pool:
        attempts = [(a, "DROP DATABASE c"), (tenant, "CREATE DATABASE d TEMPLATE c")]
        equal(list(pool.map(lambda job: failure(job[0].execute, job[1]).sqlstate, attempts)), ["55006"] * 2)
        a.execute("DROP DATABASE c WITH (FORCE)")
        until(lambda: not folders("c"))
        # At two workers at once, both change the tenant's record.
        list(pool.map(lambda job: job[0].execute(f"CREATE DATABASE {job[1]}"), [(a, "c"), (connect("b"), "d")]))
    assert failure(c.execute, "SELECT 1"), "a session of the dropped database reached the new one"
    equal(failure(connect("c").execute, "TABLE ledger").sqlstate, "42P01")
    for name in "cd":
        a.execute(f"DROP DATABASE {name} WITH (FORCE)")


def move_under_load():
    """a move under load fails no statement, and sessions keep their settings"""
    session = connect("b")
    session.execute("SET application_name = 'kept'")
    for words, reason in (("a", "w9"), "no worker w9"), (("no",), "no database no"), (("leibrix",), "always"):
        assert reason in command("move-database", "t", *words).stderr
    with Load("b") as load:
        equal(cluster.command("move-database", "t", "b", "w2"), "database b is served by w2\n")
        load.progress()
        equal(cluster.command("move-database", "t", "b"), "database b is served by w1\n")
    equal((load.errors, one(session, "SHOW application_name")), ([], "kept"))


def kill_worker():
    """kill -9 of a database's worker loses no commit, and the other database keeps its own"""
    settle()
    (victim, standby), term = cluster.home("t", "a"), homes()["b"]["term"]
    with Load("a"), Load("b") as bystander:
        victim.kill()
        until(lambda: homes()["a"]["worker"] == standby.name)
    equal((bystander.errors, homes()["b"]["term"]), ([], term))
    victim.start()


def detach_at_dying_worker():
    """a database from before the upgrade leaves its tenant's home, although that worker dies meanwhile"""
    with Load("b"):
        interrupt_detach("detach-recorded", is_armed=True)


def detach_at_other_steps():
    """so it does when the worker dies a step earlier or later"""
    for point in "detach-marked", "detach-seeded":
        interrupt_detach(point)


short = [spread_writes, share_users, move_under_load, kill_worker, detach_at_dying_worker]
long = [detach_at_other_steps, move_by_copy, recover_from_older_save, recover_from_backup]
chosen = [check for check in long if check.__name__ in sys.argv[3:]] or short + (long if soak else [])

cluster = Cluster(program, folder)
cluster.gateways[0].command += ["--flight", "127.0.0.1:0"]
with contextlib.ExitStack() as stack:
    # The default tenant's home is w1, the only worker at first.
    stack.push(cluster)
    cluster.masters[0].start()
    start_with_fault(cluster.workers[0], "detach-recorded")
    cluster.gateways[0].start()
    admin = cluster.connect()
    admin.execute("CREATE TABLE claim (n int)")
    admin.execute("ALTER USER admin PASSWORD 'p'")
    cluster.start()
    tenant = cluster.tenant("t")
    for name in "ab":
        create(name)
    for check in chosen:
        checked(check)

done()
