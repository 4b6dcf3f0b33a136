"""Refreshes of shards that fill most of their worker's memory. usage: shard_memory.py LEIBRIX FOLDER"""

import sys

from check import checked, done, equal
from imports import catalog, write
from lakes import duckdb
from own_cluster import Cluster, one


def fill(version):
    content = duckdb.sql(f"SELECT (hash(i) >> 1)::BIGINT AS n, {version} AS v FROM range(100000) r(i)")
    write(cluster.lake, {"t.parquet": content.to_arrow_table()})


cluster = Cluster(*sys.argv[1:3], workers=1)
cluster.workers[0].command.append("--dataset-memory=1MB")
with cluster:

    @checked
    def _():
        """no shard waits for the old epochs of another, which stay until all shards have loaded"""
        admin = cluster.connect()
        fill(1)
        source = catalog(admin, type="parquet", uri=cluster.lake)
        admin.execute(f"CREATE DATASET t FROM {source}.t WITH (shard_by = 'n', shards = 2, replicas = 1)")
        admin.execute("REFRESH DATASET t")
        for version in 2, 3:
            fill(version)
            admin.execute("REFRESH DATASET t")
            equal(one(admin, "SELECT sum(v) FROM t"), version * 100_000)


done()
