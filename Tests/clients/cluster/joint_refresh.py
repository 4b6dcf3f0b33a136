"""No join sees one dataset of a joint refresh beside the other's old rows, through failing checks and kill -9.

joint_refresh.py LEIBRIX FOLDER [server | cluster]
"""

import contextlib
import datetime as dt
import random
import sys
import threading
from functools import partial

from check import check, done, equal, sized
from own_cluster import Cluster, failure, one, psycopg, read, until
from own_server import Server
from imports import iceberg

import pyarrow as pa

program, folder = sys.argv[1:3]
ROUNDS = sized(8, 200)
LAYOUTS = {
    "sharded": "shard_by = 'id', shards = 2",
    "spread": "time_column = 'day', granularity = 'day', spread = 'round-robin'",
}
JOIN = "SELECT min(a.night), max(a.night), min(b.night), max(b.night), count(*) FROM a JOIN b USING (id)"


class Pipeline:
    """Each night's rows replace those of the night before. A bad night has a negative amount."""

    def __init__(self, path):
        self.path, lake = path, iceberg(path)
        self.tables = {name: lake.create_table(f"ns.{name}", self.rows(0).schema) for name in "ab"}
        self.write(0)

    @staticmethod
    def rows(night, amount=1):
        days = [dt.date(2024, 1, 1 + number) for number in range(4)]
        return pa.table({"id": range(4), "day": days, "night": [night] * 4, "amount": [amount] * 4})

    def write(self, night, bad=None):
        for name, table in self.tables.items():
            table.overwrite(self.rows(night, -1 if name == bad else 1))
            # Metadata that lists every night would make the run quadratic.
            old = [snapshot.snapshot_id for snapshot in table.snapshots()[:-4]]
            if len(old) > 8:
                table.maintenance.expire_snapshots().by_ids(old).commit()

    def define(self, connection, options=""):
        connection.execute(f"CREATE CATALOG ice WITH (type = 'iceberg', uri = '{self.path}')")
        for name in "ab":
            connection.execute(f"CREATE DATASET {name} (CHECK (amount > 0)) FROM ice.ns.{name} {options}")
        connection.execute("REFRESH DATASET a, b")


@contextlib.contextmanager
def joins(connectors, seen):
    """Collects the answers of a reader for each connector, which connects again when its server is back."""
    stop = threading.Event()

    def run(connect):
        while not stop.wait(0.05):
            with contextlib.suppress(psycopg.Error, OSError), connect() as link:
                while not stop.wait(sized(0.02, 0.05)):
                    seen.append(link.execute(JOIN).fetchone())

    threads = [threading.Thread(target=run, args=(connect,)) for connect in connectors]
    for thread in threads:
        thread.start()
    try:
        yield
    finally:
        stop.set()
        for thread in threads:
            thread.join()


def nights(pipeline, connect, connectors, kill, restart):
    dice, seen, bad_nights = random.Random(7), [], set()

    def refresh():
        with connect() as link:
            link.execute("REFRESH DATASET a, b")

    def settled():
        error = failure(refresh)
        return (error,) if not error or error.sqlstate == "23514" else None

    with joins(connectors, seen):
        for night in range(1, ROUNDS + 1):
            bad = dice.choice("ab") if night % 3 == 0 else None
            bad_nights |= {night} if bad else set()
            pipeline.write(night, bad)
            if night % sized(4, 20) == 0:
                killer = threading.Timer(dice.random() * 0.3, kill, [dice])
                killer.start()
                failure(refresh)
                killer.join()
                restart()
            equal((night, bool(until(settled)[0])), (night, bool(bad)))
            until(lambda night=night, bad=bad: bad or any(answer[0] == night for answer in seen[-20:]))
    mixed = [answer for answer in seen if answer != (answer[0],) * 4 + (4,) or answer[0] in bad_nights]
    equal(mixed[:5], [])
    print(f"{ROUNDS} nights, {len(seen)} joins")


def on_a_server():
    pipeline, server = Pipeline(f"{folder}/lake"), Server(program, f"{folder}/server")

    def restart():
        server.process.wait()
        server.__enter__()

    with server:
        pipeline.define(server)
        nights(pipeline, server.connect, [server.connect], lambda _: server.process.kill(), restart)


def at(node, user):
    address = f"host=127.0.0.1 port={node.ports['pg']} user={user} dbname=leibrix"
    return psycopg.connect(address, password=read(f"{node.folder}/data/cluster.secret"), autocommit=True)


def in_a_cluster(cluster, admin, pipeline):
    pipeline.define(admin, "WITH (replicas = 2, max_shrink = '25%')")
    connectors = [lambda node=node: at(node, "acme") for node in cluster.workers] + [lambda: cluster.connect("acme")]
    nights(pipeline, connectors[-1], connectors, lambda dice: dice.choice(cluster.workers).kill(), cluster.start)


def everywhere(cluster, want):
    def answer(node):
        with at(node, "acme") as link:
            return link.execute(JOIN).fetchone()

    for node in cluster.workers:
        until(lambda node=node: not failure(answer, node))
        equal(answer(node), want)


def late_copy(cluster, pipeline):
    away, staying = cluster.workers
    away.stop()
    for table in pipeline.tables.values():
        table.overwrite(pipeline.rows(1000).slice(0, 1))
    until(lambda: getattr(failure(at(staying, "acme").execute, "REFRESH DATASET a, b"), "sqlstate", "") == "23514")
    link = at(staying, "acme")
    link.execute("REFRESH DATASET a, b FORCE")
    pipeline.tables["a"].overwrite(pipeline.rows(1001))
    away.start()
    everywhere(cluster, (1000,) * 4 + (1,))


def parts(cluster, name, layout):
    source, link = Pipeline(f"{cluster.lake}/{name}"), cluster.connect("acme")
    link.execute(f"CREATE CATALOG {name} WITH (type = 'iceberg', uri = '{source.path}')")
    link.execute(f"""CREATE DATASET {name} (CHECK (amount > 0)) FROM {name}.ns.a
        WITH ({layout}, replicas = 1, max_shrink = '10%'); REFRESH DATASET {name}""")
    equal(failure(link.execute, f"REFRESH DATASET a, {name}").sqlstate, "0A000")
    equal(failure(link.execute, f"ALTER DATASET {name} ADD CHECK (id > 0)").sqlstate, "23514")
    for rows in source.rows(1, -1), source.rows(1).slice(0, 1):
        source.tables["a"].overwrite(rows)
        equal(failure(link.execute, f"REFRESH DATASET {name}").sqlstate, "23514")
        equal(one(link, f"SELECT sum(amount) FROM {name}"), 4)
    equal(link.execute(f"REFRESH DATASET {name} FORCE RETURNING *").fetchone()[2:4], (4, 1))


def at_a_follower():
    pipeline, url = Pipeline(f"{folder}/followed"), f"file://{folder}/archive"
    with Server(program, f"{folder}/primary", "--archive-url", url, "--archive-interval", "100ms") as primary:
        pipeline.define(primary, "WITH (max_shrink = '25%')")
        with Server(program, f"{folder}/follower", "--follow", url, "--archive-interval", "100ms") as follower:
            until(lambda: not failure(follower.execute, JOIN))
            for night, names, size in (1, "a, b", 4), (2, "a, b FORCE", 2), (3, "a FORCE; REFRESH DATASET b FORCE", 1):
                for table in pipeline.tables.values():
                    table.overwrite(pipeline.rows(night).slice(0, size))
                primary.execute(f"REFRESH DATASET {names}")
                until(lambda want=(night,) * 4 + (size,): follower.execute(JOIN).fetchone() == want)


if sys.argv[3:] != ["cluster"]:
    check("on a server", on_a_server)
    check("a follower of the archive gets what its primary has published or forced", at_a_follower)
if sys.argv[3:] != ["server"]:
    with Cluster(program, f"{folder}/cluster") as cluster:
        admin, pipeline = cluster.tenant("acme", "isolation = 'process'"), Pipeline(f"{cluster.lake}/ice")
        check("at each worker, and through the gateway", partial(in_a_cluster, cluster, admin, pipeline))
        check("a late copy gets the published snapshots, also forced ones", partial(late_copy, cluster, pipeline))
        for name, layout in LAYOUTS.items():
            check(f"a {name} dataset has checks, max_shrink and FORCE", partial(parts, cluster, name, layout))

done()
