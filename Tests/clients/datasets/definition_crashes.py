"""A transaction that changes tables, datasets and roles is whole or absent after a crash at any step of its commit.

usage: definition_crashes.py LEIBRIX FOLDER server|cluster
"""

import os
import signal
import sys
from functools import partial

from check import check, done, equal
from own_cluster import Cluster, add_file, failure, psycopg, until
from own_server import Server
from rights_swaps import READ_VIEW, SALES, SETUP, VIEW, block, views
from waiting import until_done

PROGRAM, FOLDER, LAYOUT = sys.argv[1:4]
# Whether the transaction has committed when the process ends there.
POINTS = {"definitions-intended": False, "definitions-decided": True, "definitions-stored": True}
CHANGES = [
    *views(2),
    "INSERT INTO log VALUES (1)",
    "CREATE USER omar PASSWORD 'p'",
    "DROP DATASET costs",
    "CREATE VIEW costs AS SELECT 9 AS id",
    "CREATE DATASET fresh FROM lake.sales",
    "GRANT SELECT ON fresh TO omar",
]
STATE = """SELECT (SELECT count(*) FROM log), (SELECT sum(id) FROM costs)::int,
    (SELECT count(*) FROM leibrix.datasets WHERE dataset = 'fresh' LIMIT 1) > 0,
    (SELECT count(*) FROM pg_roles WHERE rolname = 'omar' AND rolcanlogin)"""


def prepare(site: Server | Cluster, lake: str) -> psycopg.Connection:
    """Each statement commits to one store, so none reaches a fault point."""
    add_file(f"{lake}/sales", SALES)
    admin = site.connect()
    admin.execute(f"CREATE CATALOG lake WITH (type = 'parquet', uri = 'file://{lake}'); {SETUP}")
    admin.execute(f"CREATE TABLE log (n int); {VIEW}")
    return admin


def verify(site: Server | Cluster, is_committed: bool) -> None:
    def first_row(user: str, sql: str) -> tuple:
        return until_done(lambda: site.connect(user).execute(sql).fetchone(), psycopg.Error)

    equal(first_row("rita", READ_VIEW), (2, 2) if is_committed else (1, 1))
    equal(first_row("admin", STATE), (1, 9, True, 1) if is_committed else (0, 6, False, 0))
    if is_committed:
        equal(first_row("omar", "SELECT count(*) FROM fresh"), (3,))


def on_server(point: str) -> None:
    os.environ["LEIBRIX_FAULT"] = point
    with Server(PROGRAM, f"{FOLDER}/{point}") as server:
        assert failure(block, prepare(server, f"{FOLDER}/{point}/lake"), CHANGES)
        equal(server.process.wait(), -signal.SIGKILL)
    del os.environ["LEIBRIX_FAULT"]
    for _ in range(2):
        with Server(PROGRAM, f"{FOLDER}/{point}") as server:
            verify(server, POINTS[point])


def in_cluster(point: str) -> None:
    """The home does not come back: its standby decides."""
    os.environ["LEIBRIX_FAULT"] = point
    with Cluster(PROGRAM, f"{FOLDER}/{point}") as cluster:
        admin = prepare(cluster, cluster.lake)
        until(lambda: any(home["standby"] for home in cluster.status()["homes"]))
        assert failure(block, admin, CHANGES)
        until(lambda: any(worker.process.poll() for worker in cluster.workers))
        verify(cluster, POINTS[point])


for point in POINTS if LAYOUT == "server" else list(POINTS)[:2]:
    check(f"{LAYOUT}: a crash at {point}", partial(on_server if LAYOUT == "server" else in_cluster, point))

done()
