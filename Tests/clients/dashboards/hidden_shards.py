"""Shards and holders make no rollup of a restricted user's expressions.

hidden_shards.py LEIBRIX FOLDER
"""

import itertools
import sys
from functools import partial

from check import check, done, equal
from lakes import duckdb
from own_cluster import Cluster, until

program, folder = sys.argv[1:3]
rounds = itertools.count(100)
LAYOUTS = {
    "sharded": "shard_by = 'id', shards = 2",
    "spread": "time_column = 'day', granularity = 'day', spread = 'round-robin'",
}
# Customer 2 alone has the secret 7500.
BILLS = """SELECT i::int AS id, (i % 4)::int AS customer, (i % 7)::int AS kind, DATE '2026-01-01' + (i % 3)::int AS day,
    (i % 101)::int AS amount, (CASE WHEN i % 4 = 2 THEN 7500 ELSE i % 5 END)::int AS secret FROM range(240000) r(i)"""
PROBES = [
    "SELECT sum(CAST(CASE WHEN secret = 7500 THEN 'x' ELSE '1' END AS int)) FROM {}",
    "SELECT sum(secret * 3) FROM {}",
    "SELECT count(*) FILTER (WHERE secret = 7500) FROM {}",
    "SELECT secret * amount % 2, count(*) FROM {} GROUP BY 1",
]


def ask(session, sql, name):
    return session.execute(sql.format(f"{name} WHERE kind <> {next(rounds)}")).fetchall()


def learned(name):
    """Of the shards or epochs at the session's worker, which has one half of them."""
    sql = "SELECT dimensions::text, measures::text, reason FROM leibrix.rollups WHERE starts_with(dataset, %s)"
    return str(admin.execute(sql, [name]).fetchall())


def only_columns(name):
    admin.execute(f"CREATE DATASET {name} FROM lake.bills WITH (dialect = 'postgres', {LAYOUTS[name]})")
    admin.execute(f"REFRESH DATASET {name}")
    admin.execute(f"GRANT SELECT ON {name} TO one, app")
    admin.execute(f"CREATE POLICY own ON {name} TO one, app USING (customer = 1)")
    for sql, _ in itertools.product(PROBES, range(6)):
        ask(one, sql, name)
    equal(ask(one, PROBES[0], name), [(60_000,)])
    until(lambda: ask(one, "SELECT max(amount) FROM {}", name) and "max(amount" in learned(name))
    assert not any(word in learned(name) for word in ("secret *", "secret =", "fails")), learned(name)
    # The same expression is learned from an application.
    until(lambda: ask(app, PROBES[1], name) and "secret *" in learned(name))


with Cluster(program, folder, workers=2) as cluster:
    duckdb.sql(f"COPY ({BILLS}) TO '{cluster.lake}/bills.parquet'")
    admin = cluster.connect()
    admin.execute(f"CREATE CATALOG lake WITH (type = 'parquet', uri = 'file://{cluster.lake}')")
    one, app = cluster.user("one"), cluster.user("app", "TRUSTED_SQL")
    for name in LAYOUTS:
        check(f"a {name} dataset learns a customer's plain columns alone", partial(only_columns, name))

done()
