"""In a cluster: shards compute in PostgreSQL's dialect, and every worker applies grants and policies.

usage: dataset_shards.py GATEWAY_PORT FOLDER
"""
import os
import sys
from functools import partial

from answers import answer, route, same, value
from check import check, checked, done, equal
from lakes import duckdb, psycopg
from own_server import refusal
from source_servers import eventually

port, folder = sys.argv[1:]
connect = partial(psycopg.connect, host="127.0.0.1", port=port, dbname="leibrix", password="p", autocommit=True)
os.makedirs(folder, exist_ok=True)
duckdb.sql(f"""COPY (SELECT i::int AS id, (i % 13)::int AS units, (i * 1.37)::decimal(10, 2) AS price,
    's' || i % 3 AS state,
    timestamptz '2024-10-20 00:00:00+00' + i * interval '25 minutes' AS sold FROM range(900) r(i))
    TO '{folder}/t.parquet'""")
admin = connect(user="admin")
admin.execute(f"CREATE CATALOG tills WITH (type = 'parquet', uri = '{folder}', dialect = 'postgres')")
for name, options in ("whole", "replicas = 1"), ("spread", "shard_by = 'id', shards = 2"):
    admin.execute(f"CREATE DATASET {name} FROM tills.t WITH ({options}, fallback = false)")
    eventually(partial(admin.execute, f"SELECT count(*) FROM {name}"), psycopg.Error)
admin.execute("SET TimeZone = 'Europe/Berlin'")


def grouped_at_shards(key):
    sql = f"SELECT {key}, sum(units), avg(units), avg(price), sum(price * units) FROM spread GROUP BY 1 ORDER BY 1"
    same(answer(admin, sql), answer(admin, sql.replace("spread", "whole")))
    stages = route(admin, sql)
    assert "partial" in stages and "where the session is" not in stages, stages


@checked
def _():
    """a primary key is validated across shards"""
    equal(refusal(admin, "ALTER DATASET spread ADD PRIMARY KEY (units)").sqlstate, "23505")
    admin.execute("ALTER DATASET spread ADD PRIMARY KEY (price)")
    equal(value(admin, "SELECT units FROM spread WHERE id = 20 GROUP BY price"), 7)
    admin.execute("ALTER DATASET spread DROP PRIMARY KEY")


for key in [
    "units / 5",
    "date_trunc('hour', sold)",
    "to_char(sold, 'MM-DD')",
    "floor(extract(epoch FROM sold) / 86400) * 86400",
    "extract(dow FROM sold)::int",
    "round(price / 300)",
    "state LIKE '%1'",
]:
    check(f"shards group by {key}", partial(grouped_at_shards, key))


@checked
def access():
    """grants and policies reach the workers"""
    equal(value(admin, "SELECT max(units) / 5 FROM spread"), 2)
    admin.execute("CREATE USER clerk PASSWORD 'p'; GRANT SELECT ON whole, spread TO clerk")
    clerk = eventually(partial(connect, user="clerk"), psycopg.Error)
    for name in "whole", "spread":
        admin.execute(f"CREATE POLICY few ON {name} USING (state = 's1' AND id / 30 = 0)")
        admin.execute(f"REVOKE SELECT (price) ON {name} FROM clerk")
        equal(eventually(partial(refusal, clerk, f"SELECT price FROM {name}"), AssertionError).sqlstate, "42501")
        equal(value(clerk, f"SELECT count(*) FROM {name}"), 10)


for statement in "DROP DATASET whole", "DROP DATASET spread", "DROP CATALOG tills":
    admin.execute(statement)
done()
