"""Workers whose stages differ in version, as in a rolling upgrade. usage: stage_versions.py LEIBRIX FOLDER"""

import sys

from check import checked, done, equal
from own_cluster import Cluster, add_file, failure, one, until

LAYOUTS = {
    "sharded": "shard_by = 'n', shards = 2",
    "spread": "time_column = 'day', granularity = 'day', spread = 'round-robin'",
}
cluster = Cluster(*sys.argv[1:3])
cluster.workers[0].command[:0] = ["env", "LEIBRIX_FAULT=earlier-stages"]

with cluster:
    admin = cluster.connect()
    add_file(f"{cluster.lake}/t", "SELECT n, DATE '2026-03-01' + (n % 4)::INT AS day FROM range(100) r(n)")
    admin.execute(f"CREATE CATALOG lake WITH (type = 'parquet', uri = 'file://{cluster.lake}')")
    for dataset, layout in LAYOUTS.items():
        admin.execute(f"CREATE DATASET {dataset} FROM lake.t WITH ({layout}, replicas = 1, fallback = false)")
        admin.execute(f"REFRESH DATASET {dataset}")
    until(lambda: one(admin, "SELECT bool_and(serving) FROM leibrix.assignments"))

    @checked
    def refused() -> None:
        """without a copy of its own version a statement is told to try again"""
        for name in LAYOUTS:
            error = failure(admin.execute, f"SELECT sum(n) FROM {name}")
            equal((error.sqlstate, "Try again" in error.diag.message_hint), ("55000", True))
        assert "another release" in str(error), error

    @checked
    def answered() -> None:
        """the source answers it, or another copy"""
        for options, least in ("fallback = true", 0), ("fallback = false, replicas = 2", 1):
            for name in LAYOUTS:
                admin.execute(f"ALTER DATASET {name} SET ({options})")
                sql = f"SELECT sum(n) FROM {name} WHERE n >= {least}"
                until(lambda sql=sql: not failure(lambda: equal(one(admin, sql), 4950)))


done()
