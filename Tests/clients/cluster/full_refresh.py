"""REFRESH … FULL reaches every copy. usage: full_refresh.py LEIBRIX FOLDER"""

import os
import sys
from pathlib import Path

from check import checked, done, equal
from own_cluster import Cluster, failure, one, until

LAYOUTS = {
    "copied": "",
    "sharded": ", shard_by = 'id', shards = 2",
    "spread": ", time_column = 'day', granularity = 'day', spread = 'round-robin'",
}


def write(price: int, name: str = "first") -> None:
    """Always with the same size and time."""
    path = Path(cluster.lake, f"prices/{name}.csv")
    path.parent.mkdir(exist_ok=True)
    path.write_text("id,day,price\n" + "".join(f"{n},2026-03-0{1 + n % 2},{price}\n" for n in range(100)))
    os.utime(path, (1e9, 1e9))


def expect(name: str, total: int) -> None:
    """Sessions take turns at the workers, and statements at the copies."""
    for _ in range(4):
        with cluster.connect() as session:
            sums = {one(session, f"SELECT sum(price) FROM {name} WHERE id > -{n}") for n in range(1, 7)}
            equal((name, sums), (name, {total}))


def await_copies() -> None:
    until(lambda: one(admin, "SELECT bool_and(serving) AND count(DISTINCT worker) = 2 FROM leibrix.assignments"))


with Cluster(*sys.argv[1:3]) as cluster:
    admin = cluster.connect()
    write(1)
    admin.execute(f"CREATE CATALOG lake WITH (type = 'files', uri = '{cluster.lake}')")
    for dataset, layout in LAYOUTS.items():
        admin.execute(f"CREATE DATASET {dataset} FROM lake.prices WITH (replicas = 2, fallback = false{layout})")
        admin.execute(f"REFRESH DATASET {dataset}")
    await_copies()

    @checked
    def overwritten() -> None:
        """after FULL no session gets the rows of an overwritten file"""
        write(2)
        for name in LAYOUTS:
            admin.execute(f"REFRESH DATASET {name}")
            expect(name, 100)
            admin.execute(f"REFRESH DATASET {name} FULL")
            expect(name, 200)
        await_copies()

    @checked
    def absent() -> None:
        """a worker that was down meanwhile reloads too"""
        cluster.workers[1].kill()
        until(lambda: len(cluster.status()["workers"]) == 1)
        write(3)
        for name in LAYOUTS:
            until(lambda name=name: not failure(admin.execute, f"REFRESH DATASET {name} FULL"))
        cluster.start()
        await_copies()
        for name in LAYOUTS:
            expect(name, 300)

    @checked
    def later() -> None:
        """ordinary refreshes go on afterwards"""
        write(4, "second")
        for name in LAYOUTS:
            admin.execute(f"REFRESH DATASET {name}")
            expect(name, 700)


done()
