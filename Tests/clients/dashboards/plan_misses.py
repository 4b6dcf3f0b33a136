"""EXPLAIN ROUTE says why a statement would not use a kept plan.

plan_misses.py LEIBRIX FOLDER
"""

import sys

import visits
from check import checked, done, equal
from own_server import Server

program, folder = sys.argv[1:]
LATEST = "SELECT id, page FROM visits WHERE qty = 3 ORDER BY id DESC LIMIT 5"


def miss(sql):
    return visits.explain(admin, sql).get("no kept plan", "").partition(";")[0]


with Server(program, f"{folder}/server") as server:
    admin = server.connect()
    visits.create_lake(admin, f"{folder}/lake", 3)
    visits.create(admin, "visits")
    admin.execute("SET use_result_cache = off")

    @checked
    def first():
        """a text has no plan at first, and then has one"""
        equal([miss(LATEST), miss(LATEST)], ["none is kept for this text under these settings", ""])

    @checked
    def refresh():
        """a refresh ends a plan"""
        visits.write_days(f"{folder}/lake/visits", [3])
        admin.execute("REFRESH DATASET visits")
        equal([miss(LATEST), miss(LATEST)], ["its datasets, stored subqueries or join indexes have changed", ""])

    @checked
    def definition():
        """so does another definition of a view"""
        admin.execute("CREATE VIEW some_visits AS SELECT id FROM visits WHERE qty = 1")
        admin.execute(sql := "SELECT id FROM some_visits ORDER BY 1 LIMIT 5")
        admin.execute("CREATE OR REPLACE VIEW some_visits AS SELECT id FROM visits WHERE qty = 2")
        equal(miss(sql), "a relation that it names was defined anew")

    @checked
    def namesake():
        """and so does a namesake in a schema that comes earlier in the search path, even if that schema is new"""
        sql = "SELECT max(qty) FROM visits WHERE id > 0"
        for schema, before in ("known", "CREATE SCHEMA known"), ("later", "SELECT 1"):
            admin.execute(f"{before}; SET search_path = {schema}, public")
            equal([visits.value(admin, sql) for _ in range(3)], [7] * 3)
            admin.execute(f"CREATE SCHEMA IF NOT EXISTS {schema}")
            admin.execute(f"CREATE VIEW {schema}.visits AS SELECT id, -1 AS qty FROM public.visits")
            equal(visits.value(admin, sql), -1)
        admin.execute("RESET search_path")

    @checked
    def clock():
        """a plan that holds the time is made for each run"""
        admin.execute(sql := LATEST.replace("qty = 3", "tz < now()"))
        miss(sql)
        equal(miss(sql), "it holds the time, or other state that may have changed")


done()
