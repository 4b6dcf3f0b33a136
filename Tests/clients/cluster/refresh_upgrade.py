"""REFRESH reaches the replicas of both releases during a rolling upgrade.

usage: refresh_upgrade.py PROGRAM FOLDER EARLIER_PROGRAM
"""

import itertools
import sys
from functools import partial

from check import allow_earlier_releases, check, done, equal
from own_cluster import Cluster, Node, failure, one, psycopg, read, until
from source_servers import postgres

program, folder, earlier = sys.argv[1:4]
allow_earlier_releases()
TOTAL = "SELECT sum(cents) FROM prices"
prices = itertools.count(101)


def at_worker(node: Node) -> psycopg.Connection:
    address = f"host=127.0.0.1 port={node.ports['pg']} user=admin dbname=leibrix"
    return psycopg.connect(address, password=read(f"{node.folder}/data/cluster.secret"), autocommit=True)


def upgrade(node: Node) -> None:
    node.stop()
    node.command[0] = program
    cluster.start()


def refresh_at_each() -> None:
    sessions = [at_worker(node) for node in cluster.workers]
    for session in sessions * 2:
        until(lambda session=session: not failure(session.execute, "REFRESH DATASET prices"))
        for other in sessions:
            until(lambda other=other: not failure(other.execute, "TABLE prices"))
        source.execute(f"UPDATE prices SET cents = {(cents := next(prices))}")
        session.execute("REFRESH DATASET prices")
        equal(one(cluster.connect(), TOTAL), 4 * cents)
        # Gateways avoid a worker that may not have heard of the refresh yet. It has when it knows a later change.
        session.execute(f"CREATE ROLE after_{cents}")
        for other in sessions:
            until(partial(one, other, f"SELECT count(*) FROM pg_roles WHERE rolname = 'after_{cents}'"))
            equal(one(other, TOTAL), 4 * cents)


with Cluster(earlier, folder, workers=3) as cluster, postgres() as (source, catalog):
    # The source's mark then never moves.
    source.execute("SET track_counts = off")
    source.execute("CREATE TABLE prices AS SELECT id, 100 AS cents FROM generate_series(1, 4) id")
    admin = cluster.connect()
    admin.execute(f"CREATE CATALOG erp WITH ({catalog})")
    admin.execute("CREATE DATASET prices FROM erp.public.prices WITH (replicas = 3, fallback = false)")
    until(lambda: one(admin, "SELECT count(*) FROM leibrix.assignments WHERE serving") == 3)
    for node in cluster.masters + cluster.gateways:
        upgrade(node)
    check("no worker has older rows after a REFRESH at any of them, once the masters are upgraded", refresh_at_each)
    for node in cluster.workers:
        upgrade(node)
        check(f"nor once {node.name} is", refresh_at_each)

done()
