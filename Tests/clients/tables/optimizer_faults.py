"""Wrong results that were reported of DuckDB, in statements of our own. usage: optimizer_faults.py LEIBRIX FOLDER

Each gives PostgreSQL 15's rows on tables, on datasets in both dialects, and in the reference mode. One that names a
rule must go wrong without that rule's guard. If it no longer does, DuckDB has fixed that fault.
"""

import os
import re
import sys
from collections import Counter


import source_servers
from check import checked, done, equal
from lakes import psycopg
from own_server import Server
from reported_faults import CHANGES, FAULTS, TABLES

program, folder = sys.argv[1:3]
# Some faults depend on the order of tasks, which one thread keeps the same.
OPTIONS = "--result-cache", "0", "--threads", "1"
WAYS = {
    "tables": ("RESET ALL", "t"),
    "the reference mode": ("SET reference_mode = on", "t"),
    "datasets": ("RESET ALL", "d"),
    "datasets without acceleration": ("SET acceleration = off", "d"),
    "the dialect duckdb": ("SET sql_dialect = duckdb", "d"),
}


def rows(connection, sql):
    try:
        return Counter(tuple(map(str, row)) for row in connection.execute(sql))
    except psycopg.Error as error:
        return str(error)


def wrong_answers(server, faults):
    for way, (setting, letter) in WAYS.items():
        with server.connect() as session:
            session.execute(f"{setting}; SET statement_timeout = '60s'")
            for fault in faults:
                is_duckdb = way == "the dialect duckdb"
                if not fault.is_postgres_only if is_duckdb else fault.postgres is None:
                    found = rows(session, re.sub(r"\bt_", f"{letter}_", fault.sql))
                    if found != wanted[fault]:
                        yield fault, f"{fault.reports} on {way}: {fault.sql}\n  {found}\n  is not {wanted[fault]}"


with source_servers.postgres() as (postgres, options):
    with Server(program, folder, *OPTIONS) as server:
        server.execute(f"CREATE CATALOG source WITH ({options}, dialect = 'postgres')")
        for name, query in TABLES.items():
            for connection in postgres, server:
                connection.execute(f"CREATE TABLE t_{name} AS {query}")
            server.execute(f"CREATE DATASET d_{name} FROM source.public.t_{name}; REFRESH DATASET d_{name}")
        wanted = {fault: rows(postgres, fault.postgres or fault.sql) for fault in FAULTS}
        equal([found for found in wanted.values() if isinstance(found, str)], [])

        @checked
        def queries():
            """each query has PostgreSQL's rows"""
            told = [text for _, text in wrong_answers(server, FAULTS)]
            assert not told, "\n" + "\n".join(told)

        @checked
        def changes():
            """each UPDATE and DELETE leaves PostgreSQL's rows"""
            session = server.connect()
            for sql in CHANGES:
                with postgres.transaction(force_rollback=True), session.transaction(force_rollback=True):
                    equal(*((sql, own.execute(sql).rowcount, rows(own, "TABLE t_bids")) for own in (session, postgres)))

    with Server(program, folder, "--result-cache", "0", "--threads", "2") as server:

        @checked
        def empty_branch():
            """OVER () does not fail after a branch without rows (25713), as one run in fifty did"""
            branches = "SELECT id FROM t_bids WHERE id * id > 100 UNION ALL SELECT id FROM t_bids"
            sql = f"SELECT sum(id) OVER (), count(*) FILTER (WHERE id > 2) OVER (), max(id) OVER () FROM ({branches}) u"
            for _ in range(300):
                equal(server.execute(sql).fetchall(), [(28, 5, 7)] * 7)

    os.environ["LBX_UNGUARDED_RULES"] = "all"
    with Server(program, folder, *OPTIONS) as server:

        @checked
        def needed():
            """without the guards, each statement that names a rule goes wrong"""
            guarded = [fault for fault in FAULTS if fault.rule]
            still_wrong = {fault for fault, _ in wrong_answers(server, guarded)}
            mended = [f"{fault.rule}: {fault.sql}" for fault in guarded if fault not in still_wrong]
            assert not mended, "\n" + "\n".join(mended)


done()
