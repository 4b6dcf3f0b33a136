"""A rolling upgrade under load. usage: cluster_upgrade.py PROGRAM FOLDER EARLIER_PROGRAM"""

import itertools
import json
import os
import sys
import threading
import uuid
from concurrent.futures import ThreadPoolExecutor

from check import allow_earlier_releases, checked, done, equal
from own_cluster import Cluster, add_file, failure, get, one, until

program, folder, earlier = sys.argv[1:4]
allow_earlier_releases()
stop, faults, written, newest = threading.Event(), [], [], {}


class Client:
    """Runs `step` again and again. Like a load balancer's client, it leaves a gateway before that stops."""

    def __init__(self, user, gateway, step):
        self.user, self.step, self.steps, self.lock = user, step, 0, threading.Lock()
        self.connection = None
        self.use(gateway)

    def use(self, gateway):
        with self.lock:
            if self.connection:
                self.connection.close()
            self.gateway, self.connection = gateway, cluster.connect(self.user, gateway=gateway)

    def run(self):
        while not stop.wait(0.2):
            with self.lock:
                self.attempt()

    def attempt(self):
        try:
            self.step(self)
        except Exception as error:
            # Workers of two releases run no stages for each other, and these datasets have no fallback.
            if not (stage.startswith("w") and "does not answer" in str(error) and error.sqlstate == "55000"):
                faults.append(f"{stage}, {self.user}: {type(error).__name__}: {error}")
        self.steps += 1


def reading(relation, by_http=False):
    """Each file has the numbers 0 to 99. An answer must have whole files, and no fewer than any before it."""

    def step(client):
        answers = newest.setdefault((client.user, relation), {0})
        before, sql = max(answers), f"SELECT count(*), sum(n)::bigint FROM {relation}"
        if by_http:
            port = cluster.gateways[client.gateway].ports["http"]
            status, text = get(port, "/query", f"{client.user}:p", {"sql": sql})
            assert status == 200, text
            count, total = json.loads(text)["rows"][0]
        else:
            count, total = client.connection.execute(sql).fetchone()
        assert total * 2 == count * 99 and count >= before, f"{relation}: {count} rows, sum {total}, after {before}"
        answers.add(count)

    return step


def summing(relation):
    """Later releases send functions for this that earlier workers lack."""

    def step(client):
        sql = f"SELECT sum(extract(epoch FROM ts) * 0.5) FROM {relation}"
        equal(one(client.connection, sql), 5 * 60000 * 59999 // 2)

    return step


def write(client):
    client.connection.execute("INSERT INTO ledger VALUES (%s)", [row := uuid.uuid4().hex])
    written.append(row)


def append():
    add_file(f"{cluster.lake}/t", "SELECT i AS n FROM range(100) r(i)")


def lake_rows():
    return [(n, len(os.listdir(f"{cluster.lake}/t"))) for n in range(100)]


def compare_rows():
    """Once REFRESH has returned, every gateway gives the lake's rows."""
    for user, relation in ("plain", "v"), ("homed", "v"), ("homed", "parts"):

        def compare(client, user=user, relation=relation):
            client.connection.execute(f"REFRESH DATASET {'t' if relation == 'v' else relation}")
            for gateway in range(len(cluster.gateways)):
                with cluster.connect(user, gateway=gateway) as session:
                    rows = session.execute(f"SELECT n, count(*) FROM {relation} GROUP BY n ORDER BY n").fetchall()
                assert rows == lake_rows(), f"{relation} after REFRESH has {rows[:1]}, and the lake {lake_rows()[:1]}"

        client = Client(user, 0, compare)
        client.attempt()
        client.connection.close()


def upgrade(node):
    """Replaces one process, and waits until the cluster is whole and every client has gone on."""
    global stage
    stage = node.name
    append()
    node.stop()
    node.command[0] = program
    node.start()
    until(lambda: get(node.ports["http"], "/ready")[0] == 200 and len(cluster.status()["workers"]) == 3)
    cluster.home("homed")
    append()
    compare_rows()
    steps = [client.steps for client in clients]
    until(lambda: all(client.steps > before + 4 for client, before in zip(clients, steps, strict=True)))


def replica_statements():
    lines = itertools.chain(*(get(node.ports["http"], "/metrics")[1].splitlines() for node in cluster.gateways))
    return sum(int(line.split()[1]) for line in lines if line.startswith("leibrix_gateway_replica_statements_total"))


with Cluster(earlier, folder, masters=3, workers=3, gateways=2) as cluster:
    stage = "before"
    append()
    plain, homed = cluster.tenant("plain"), cluster.tenant("homed")
    homed.execute("CREATE TABLE ledger (id text)")
    for session in plain, homed:
        session.execute("CREATE DATASET t FROM lake.t WITH (refresh = '3s', replicas = 3, fallback = false)")
    sharded = "refresh = '3s', shard_by = 'n', shards = 2, replicas = 2, fallback = false"
    homed.execute(f"CREATE DATASET parts FROM lake.t WITH ({sharded})")
    add_file(f"{cluster.lake}/times", "SELECT i AS n, make_timestamp(i * 10000000) AS ts FROM range(60000) r(i)")
    layouts = {"shards": "shard_by = 'n', shards = 3", "days": "time_column = 'ts', granularity = 'day'"}
    layouts["days"] += ", spread = 'round-robin'"
    for name, layout in layouts.items():
        options = f"{layout}, replicas = 2, fallback = false, dialect = 'postgres'"
        homed.execute(f"CREATE DATASET {name} FROM lake.times WITH ({options})")
    for session, name in (plain, "t"), (homed, "t"), (homed, "parts"), (homed, "shards"), (homed, "days"):
        until(lambda session=session, name=name: not failure(session.execute, f"REFRESH DATASET {name}"))
    until(lambda: one(cluster.connect(), "SELECT bool_and(serving) FROM leibrix.assignments"))
    for session in plain, homed:
        session.execute("CREATE VIEW v AS TABLE t")
    cluster.home("homed")
    work = [("plain", reading("v")), ("plain", reading("t", by_http=True)), ("homed", write)]
    work += [("homed", reading(relation)) for relation in ("t", "v", "parts")]
    work += [("homed", summing(relation)) for relation in layouts]
    clients = [Client(user, number % 2, step) for number, (user, step) in enumerate(work)]

    @checked
    def _():
        """masters, gateways and workers are upgraded one by one, and only stages between two releases are refused"""
        with ThreadPoolExecutor(len(clients)) as pool:
            try:
                for client in clients:
                    pool.submit(client.run)
                for master in cluster.masters:
                    upgrade(master)
                for number, gateway in enumerate(cluster.gateways):
                    for client in clients:
                        client.use(1 - number)
                    upgrade(gateway)
                for worker in cluster.workers:
                    upgrade(worker)
            finally:
                stop.set()
        states = min(len(answers) - 1 for answers in newest.values())
        print(f"     {sum(c.steps for c in clients)} statements over {states} snapshots, {len(faults)} faults")
        equal(sorted(set(faults))[:10], [])
        assert states > 1

    @checked
    def _():
        """every acknowledged row is there once, and the home's queries reach replicas, which have the lake's rows"""
        session = cluster.connect("homed")
        equal(sorted(row for (row,) in session.execute("TABLE ledger")), sorted(written))
        equal(session.execute("SELECT n, count(*) FROM parts GROUP BY n ORDER BY n").fetchall(), lake_rows())
        before = replica_statements()

        def has_asked_replicas():
            for _ in cluster.one_free_replica("homed", "v"):
                equal(session.execute("SELECT n, count(*) FROM v GROUP BY n ORDER BY n").fetchall(), lake_rows())
            return replica_statements() > before

        until(has_asked_replicas)


done()
