"""Caches, rollups, indexes and residency behind a gateway: on replicas and on shards.

worker_stories.py LEIBRIX FOLDER
"""

import itertools
import sys

import visits
from check import checked, done, equal
from own_cluster import Cluster, failure, until
from visits import answer, explain, judge, last_query, value

program, folder = sys.argv[1:]
DAILY = "time_column = 'ts', granularity = 'day', dialect = 'postgres'"
TILE = "SELECT device, count(*), sum(amount), avg(qty), max(weight) FROM {} WHERE ts >= '2025-10-{}' GROUP BY 1"


def create(session, name, options):
    session.execute(f"CREATE DATASET {name} FROM lake.visits WITH ({DAILY}, {options})")
    until(lambda: not failure(session.execute, f"REFRESH DATASET {name}"))
    until(lambda: value(session, f"SELECT state = 'READY' FROM leibrix.datasets WHERE dataset = '{name}'"))


def declare(name):
    shop.execute(
        f"CREATE ROLLUP {name}_sums ON {name} AS "
        f"SELECT ts::date, device, count(*), sum(amount), avg(qty), max(weight) FROM {name} GROUP BY 1, 2"
    )


with Cluster(program, folder) as cluster:
    visits.write_days(f"{cluster.lake}/visits", range(10))
    shop = cluster.tenant("shop")
    # EXPLAIN and leibrix.queries tell of the session's own worker.
    shop.execute("SET replica_reads = off")

    @checked
    def replica():
        """a worker answers from its cache, its partials and a rollup"""
        create(shop, "visits", "fallback = false")
        for day, route in (23, "local"), (23, "cache"), (25, "partials"):
            judge(shop, TILE.format("visits", day), route)
        declare("visits")
        judge(shop, TILE.format("visits", 22), "rollup")

    @checked
    def shards():
        """shards read their rollups, and the merged answer is that of the whole dataset"""
        create(shop, "spread", "fallback = false, shard_by = 'id', shards = 2")
        declare("spread")
        limits = iter(range(10, 10**6))

        def reads_little():
            sql = TILE.format("spread", 23) + f" LIMIT {next(limits)}"
            equal(answer(shop, sql), answer(shop, TILE.format("visits", 23)))
            route, rows = last_query(shop, sql, "route, scanned_rows") or (None, None)
            return route == "stages" and rows < visits.DAY_ROWS

        until(reads_little, 60)
        judge(shop, TILE.format("spread", "24 07:30"), "stages")
        judge(shop, "SELECT country, count(DISTINCT page), count(DISTINCT visitor) FROM spread GROUP BY 1", "stages")

    @checked
    def indexes():
        """a declared index reaches replicas and shards"""
        visitors = itertools.count(100)

        def reads_little(name):
            sql = f"SELECT count(*), sum(amount) FROM {name} WHERE visitor = {next(visitors)}"
            judge(shop, sql)
            rows = value(shop, f"SELECT min(scanned_rows) FROM leibrix.queries WHERE query = '{sql}'")
            return rows is not None and rows < visits.DAY_ROWS

        for name in "visits", "spread":
            shop.execute(f"CREATE INDEX ON {name} (visitor)")
            until(lambda name=name: reads_little(name), 60)
        shop.execute("DROP INDEX visits_visitor_idx, spread_visitor_idx")

    @checked
    def residency():
        """a worker holds a part of a dataset, splits answers, and follows the heat"""
        half = value(shop, "SELECT bytes FROM leibrix.datasets WHERE dataset = 'visits'") // 2048
        small = cluster.tenant("small", f"dataset_memory = '{half}KB'")
        # Each replica follows the heat of its own reads.
        small.execute("SET replica_reads = off")
        create(small, "visits", "fallback = true")
        whole, first = TILE.format("visits", 22), "SELECT median(qty) FROM visits WHERE ts < '2025-10-23'"
        until(lambda: small.execute(first) and explain(small, first)["route"] != "source")
        equal((explain(small, whole)["route"], answer(small, whole)), ("split", answer(shop, whole)))


done()
