"""The manual's steps for a dataset that outgrows its worker. usage: outgrown_dataset.py LEIBRIX FOLDER"""

import re
import sys
from functools import partial

from check import check, done, equal
from containers import ROOT
from own_cluster import Cluster, add_file, failure, one, psycopg, until

TITLE = "A dataset that outgrows its worker"
SECTION = (ROOT / "docs/operate/cluster.md").read_text().partition(f"### {TITLE}")[2]
STEPS = re.findall(r"^[A-Z].*;$", SECTION.split("```")[1], re.MULTILINE)
SHARDS = "shard_by = 'id', shards = 2"
SPREAD = "time_column = 'day', granularity = 'day', spread = 'round-robin'"
ROWS = "SELECT id, ['ana', 'bob'][1 + id % 2] AS seller, DATE '2026-03-01' + id::INT % 3 AS day FROM range(90) r(id)"


def seen(user: psycopg.Connection, relation: str) -> int:
    """No rows where the relation is missing, loading or not granted."""
    try:
        return one(user, f"SELECT count(*) FROM {relation}")
    except psycopg.Error as error:
        assert error.sqlstate in ("42P01", "42501", "55000"), error
        return 0


def exchange(layout: str, column: str) -> None:
    for attempt in "ALTER DATASET sales SET", "CREATE OR REPLACE DATASET sales FROM lake.sales WITH":
        assert TITLE in (hint := failure(admin.execute, f"{attempt} ({layout})").diag.message_hint), hint
    for step in STEPS:
        admin.execute(step.replace(SHARDS, layout))
        for relation in "sales", "sales_next", "report":
            assert seen(ana, relation) in (0, 45) and seen(bob, relation) == 0, (step, relation)
    until(lambda: seen(ana, "sales") == seen(ana, "report") == 45)
    equal(admin.execute(f"SELECT dataset FROM leibrix.datasets WHERE {column} IS NOT NULL").fetchall(), [("sales",)])


with Cluster(*sys.argv[1:3]) as cluster:
    admin = cluster.connect()
    add_file(f"{cluster.lake}/sales", ROWS)
    for statement in [
        f"CREATE CATALOG lake WITH (type = 'parquet', uri = 'file://{cluster.lake}')",
        "CREATE ROLE sellers",
        "CREATE DATASET sales FROM lake.sales WITH (private = true)",
        "REFRESH DATASET sales",
        "CREATE POLICY own ON sales TO sellers USING (seller = current_user)",
        "GRANT SELECT ON sales TO sellers",
        "CREATE VIEW report AS SELECT id FROM sales",
        "GRANT SELECT ON report TO sellers",
    ]:
        admin.execute(statement)
    ana, bob = cluster.user("ana"), cluster.user("bob")
    admin.execute("GRANT sellers TO ana")
    until(lambda: seen(ana, "report") == 45)
    check("replicas become shards, and no step shows a hidden row", partial(exchange, SHARDS, "shard_by"))
    check("the same steps spread it by date", partial(exchange, SPREAD, "spread"))

done()
