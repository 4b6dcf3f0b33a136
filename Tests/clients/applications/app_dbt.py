"""A dbt project, built twice: a seed, a view, a table with an index, incremental models, a materialized view, a snapshot, tests and the catalog of its docs.

usage: app_dbt.py PORT FOLDER
"""
import json
import os
import pathlib
import sys

import psycopg
from dbt.cli.main import dbtRunner

from check import check, done, equal, new_database

port, folder = sys.argv[1], pathlib.Path(sys.argv[2])
FILES = {
    "dbt_project.yml": "{name: shop, profile: shop, flags: {send_anonymous_usage_stats: false}, models: {+persist_docs: {relation: true, columns: true}}}",
    "profiles.yml": f"shop: {{target: t, outputs: {{t: {{type: postgres, host: 127.0.0.1, port: {port}, user: admin, password: '', dbname: built, schema: shop, threads: 2}}}}}}",
    "seeds/orders.csv": "id,customer,amount,day\n1,ann,10.5,2026-01-01\n2,bo,3,2026-01-02\n",
    "models/paid.sql": "select * from {{ ref('orders') }} where amount > 0",
    "models/totals.sql": "{{ config(materialized='table', indexes=[{'columns': ['customer'], 'unique': true}]) }} select customer, sum(amount) as amount from {{ ref('paid') }} group by 1",
    "models/merged.sql": "{{ config(materialized='incremental', unique_key='id', incremental_strategy='merge') }} select * from {{ ref('paid') }}",
    "models/latest.sql": "{{ config(materialized='incremental', unique_key='id', on_schema_change='sync_all_columns') }} select * from {{ ref('paid') }}",
    "models/daily.sql": "{{ config(materialized='materialized_view') }} select day, count(*) as n from {{ ref('merged') }} group by 1",
    # The manual's recipe for a model that a policy reads.
    "models/allowed.sql": """{{ config(materialized='incremental', full_refresh=false,
        pre_hook="{% if is_incremental() %} DELETE FROM {{ this }} {% endif %}") }}
        select amount from {{ ref('orders') }} where id = 1""",
    "models/schema.yml": "{version: 2, models: [{name: totals, description: by customer, columns: [{name: customer, description: who, data_tests: [unique, not_null]}]}]}",
    "snapshots/history.sql": "{% snapshot history %}{{ config(unique_key='id', strategy='check', check_cols='all') }} select * from {{ ref('orders') }}{% endsnapshot %}",
}


def dbt(*command):
    result = dbtRunner().invoke([*command, "--quiet", "--log-level", "none", "--project-dir", str(folder), "--profiles-dir", str(folder)])
    if result.exception:
        raise result.exception
    return equal([] if result.success else [step.message for step in result.result if step.status != "success"], [])


def rows(query):
    with psycopg.connect(f"host=127.0.0.1 port={port} user=admin dbname=built") as connection:
        return connection.execute(query).fetchall()


os.environ["DO_NOT_TRACK"] = "1"
new_database(port, "built")
for name, text in FILES.items():
    (folder / name).parent.mkdir(parents=True, exist_ok=True)
    (folder / name).write_text(text)
check("dbt builds", lambda: dbt("build"))
with psycopg.connect(f"host=127.0.0.1 port={port} user=admin dbname=built") as setup:
    setup.execute("""CREATE TABLE prices AS SELECT unnest(ARRAY[10.5, 11.5]) AS amount; CREATE ROLE dbt_reader;
        GRANT USAGE ON SCHEMA shop TO dbt_reader; GRANT SELECT ON prices, shop.allowed TO dbt_reader;
        CREATE POLICY listed ON prices USING (amount IN (SELECT amount FROM shop.allowed));
        ALTER TABLE prices ENABLE ROW LEVEL SECURITY""")
(folder / "seeds/orders.csv").write_text("id,customer,amount,day\n1,ann,11.5,2026-01-01\n2,bo,3,2026-01-02\n3,ann,1,2026-01-02\n")
check("dbt builds again", lambda: dbt("build"))
check("dbt's table has the new rows", lambda: equal(rows("SELECT customer, amount FROM shop.totals ORDER BY 1"), [("ann", 12.5), ("bo", 3)]))
check("dbt's incremental models have them", lambda: equal(rows("SELECT sum(amount) FROM shop.merged UNION ALL SELECT sum(amount) FROM shop.latest"), [(15.5,), (15.5,)]))
check("dbt's materialized view has them", lambda: equal(rows("SELECT n FROM shop.daily ORDER BY day"), [(1,), (2,)]))
check("dbt's snapshot has both versions", lambda: equal(rows("SELECT amount, dbt_valid_to IS NULL FROM shop.history WHERE id = 1 ORDER BY 1"), [(10.5, False), (11.5, True)]))
check("dbt builds everything anew", lambda: dbt("build", "--full-refresh"))
with psycopg.connect(f"host=127.0.0.1 port={port} user=admin dbname=built") as reader:
    reader.execute("SET ROLE dbt_reader")
    check("a policy has its model's new rows", lambda: equal(reader.execute("TABLE prices").fetchall(), [(11.5,)]))
check("dbt writes its docs", lambda: dbt("docs", "generate"))
check("dbt's docs have the comments", lambda: equal(json.loads((folder / "target/catalog.json").read_text())["nodes"]["model.shop.totals"]["columns"]["customer"]["comment"], "who"))
done()
