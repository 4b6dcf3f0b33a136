"""Each shard counts once: beside another number of shards, and when one of its copies breaks off its answer.

shard_answers.py LEIBRIX FOLDER
"""

import sys

from check import checked, done, equal
from own_cluster import Cluster, add_file, failure, one, until

ROWS = 600
cluster = Cluster(*sys.argv[1:3])
cluster.workers[1].command[:0] = ["env", "LEIBRIX_FAULT=broken-answers"]

with cluster:
    admin = cluster.connect()
    add_file(f"{cluster.lake}/t", f"SELECT n FROM range({ROWS}) r(n)")
    admin.execute(f"CREATE CATALOG lake WITH (type = 'parquet', uri = 'file://{cluster.lake}')")
    for name, shards in ("halves", 2), ("thirds", 3):
        layout = f"shard_by = 'n', shards = {shards}, replicas = 2"
        admin.execute(f"CREATE DATASET {name} FROM lake.t WITH ({layout}, fallback = false)")
        admin.execute(f"REFRESH DATASET {name}")
    until(lambda: one(admin, "SELECT bool_and(serving) FROM leibrix.assignments"))
    admin.execute("SET use_result_cache = off")

    @checked
    def other_copy() -> None:
        """another copy answers from the start, and what the first has sent does not count"""
        # The copies take turns in being asked first.
        for least in range(4):
            equal(one(admin, f"SELECT sum(n) FROM halves WHERE n >= {least}"), sum(range(least, ROWS)))

    @checked
    def other_counts() -> None:
        """equal keys of datasets with two and three shards meet, although they lie in different shards"""
        for join in "halves JOIN thirds", "thirds LEFT JOIN halves":
            equal(one(admin, f"SELECT count(halves.n + thirds.n) FROM {join} USING (n)"), ROWS)

    @checked
    def only_copy() -> None:
        """a statement fails if a shard's last copy breaks off"""
        cluster.workers[0].stop()

        def ask() -> None:
            with cluster.connect() as session:
                session.execute("SELECT sum(n) FROM thirds")

        until(lambda: "worker w2: the worker is stopping" in str(failure(ask)))


done()
