"""Joins of sharded and spread datasets, also beside namesakes in other schemas. usage: shard_joins.py LEIBRIX FOLDER"""

import sys

from check import checked, done, equal
from lakes import duckdb
from own_cluster import Cluster, failure, one, until

DAY = "DATE '2026-03-01' + (i % 2)::INT AS day"
FILES = {
    "orders": "SELECT i AS id, 101 + i % 2 AS shop FROM range(1, 3001) r(i)",
    "lines": f"SELECT i AS id, 2 + i // 4 AS order_id, 1 + i % 3 AS qty, {DAY} FROM range(12000) r(i)",
    "wages": "SELECT i AS badge, i % 3 AS team, 7000 + i AS pay FROM range(90) r(i)",
    "samples": f"SELECT i AS badge, i % 3 AS team, 1 AS pay, {DAY} FROM range(90) r(i)",
}
SPREAD = "time_column = 'day', granularity = 'day', spread = 'round-robin'"
DATASETS = {
    "orders": ("orders", "shard_by = 'id', shards = 2"),
    "lines": ("lines", "shard_by = 'order_id', shards = 2"),
    "daily_lines": ("lines", SPREAD),
    "staff": ("wages", "shard_by = 'badge', shards = 2"),
    "training.staff": ("samples", "shard_by = 'badge', shards = 2"),
    'training."By day"': ("samples", SPREAD),
}
REPORTS = [
    "SELECT shop, percentile_disc(0.5) WITHIN GROUP (ORDER BY qty) FROM {} GROUP BY 1 ORDER BY 1",
    "SELECT o.id, shop, l.id, qty FROM {} WHERE o.id < 3 ORDER BY 1, 3",
    "SELECT o.id, sum(qty) FROM {} GROUP BY 1 ORDER BY 1 LIMIT 3",
    "SELECT shop, count(*), count(l.id) FROM {} AND qty + shop > 103 GROUP BY 1 ORDER BY 1",
]

with Cluster(*sys.argv[1:3], workers=2) as cluster:
    admin = cluster.connect()
    for name, query in FILES.items():
        duckdb.sql(f"CREATE TABLE {name} AS {query}; COPY {name} TO '{cluster.lake}/{name}.parquet'")
    duckdb.sql("CREATE VIEW daily_lines AS FROM lines")
    admin.execute(f"CREATE CATALOG lake WITH (type = 'parquet', uri = 'file://{cluster.lake}', dialect = 'postgres')")
    admin.execute("CREATE SCHEMA training")
    for name, (file, options) in DATASETS.items():
        admin.execute(f"CREATE DATASET {name} FROM lake.{file} WITH ({options}, replicas = 1)")
    for name in DATASETS:
        admin.execute(f"REFRESH DATASET {name}")

    @checked
    def outer_joins():
        """outer joins keep their columns, whichever side the optimizer builds"""
        for lines in "lines l", "daily_lines l":
            for join in "orders o LEFT JOIN {}", "{} LEFT JOIN orders o", "orders o FULL JOIN {}":
                for report in REPORTS:
                    sql = report.format(join.format(lines) + " ON l.order_id = o.id")
                    equal((sql, admin.execute(sql).fetchall()), (sql, duckdb.sql(sql).fetchall()))

    @checked
    def schemas():
        """a dataset outside public has its own rows"""
        equal(one(admin, "SELECT sum(pay) FROM training.staff"), 90)
        equal(one(admin, 'SELECT sum(pay) FROM training."By day"'), 90)
        joined = "SELECT count(*) FROM training.staff t JOIN {}.staff p USING (badge) WHERE t.pay <> p.pay"
        equal([one(admin, joined.format(schema)) for schema in ("public", "main")], [90, 90])

    @checked
    def policy():
        """it never has the rows that a policy hides in its namesake"""
        lead = cluster.user("lead")
        admin.execute("GRANT USAGE ON SCHEMA training TO lead")
        admin.execute("GRANT SELECT ON public.staff, training.staff TO lead")
        admin.execute("CREATE POLICY own ON public.staff TO lead USING (team = 1)")
        counted = "SELECT count(*) FROM staff"
        until(lambda: not failure(lead.execute, counted) and one(lead, counted) == 30)
        joined = "training.staff t LEFT JOIN public.staff p USING (badge)"
        equal(lead.execute(f"SELECT max(t.pay), count(p.pay) FROM {joined} WHERE t.team = 2").fetchone(), (1, 0))


done()
