"""A tenant that is suspended while its source changes. usage: resumed_datasets.py LEIBRIX FOLDER"""

import re
import sys
import time

from check import checked, done, equal
from own_cluster import one, psycopg
from own_server import Server
from source_servers import postgres
from suspension import await_suspension, column
from waiting import until

program, folder = sys.argv[1:3]


def change_while_suspended(sql):
    """The rule under test is one of time: afterwards the last poll is older than the datasets' `refresh`."""
    await_suspension(server, "acme")
    source.execute(sql)
    time.sleep(1)


def warnings(sql):
    found = []
    with server.connect("acme") as own:
        own.add_notice_handler(lambda notice: found.append(notice.message_primary))
        own.execute(sql)
    return found


with postgres() as (source, options), Server(program, folder) as server:
    source.execute("CREATE TABLE parcels AS SELECT 1 AS id")
    host = re.search(r"@([\d.:]+)/", options)[1]
    with server.tenant("acme", f"auto_suspend = '200ms', resume_wait = '1m', hosts = ['{host}']") as own:
        own.execute(f"CREATE CATALOG shop WITH ({options})")
        own.execute("CREATE SCHEMA depot; CREATE TABLE totals (n bigint)")
        own.execute("CREATE DATASET depot.parcels FROM shop.public.parcels WITH (refresh = '1s')")
        own.execute("REFRESH DATASET depot.parcels")

    @checked
    def _():
        """the first statement waits for a dataset of any schema, and for its new column"""
        change_while_suspended("INSERT INTO parcels VALUES (2)")
        with server.connect("acme") as own:
            equal(one(own, "SELECT count(*) FROM depot.parcels"), 2)
        change_while_suspended("ALTER TABLE parcels ADD weight int DEFAULT 7")
        with server.connect("acme") as own:
            equal(one(own, "SELECT sum(weight) FROM depot.parcels"), 14)

    @checked
    def _():
        """while the source hangs, reads and writes are warned, and stale_since is set"""
        server.execute("ALTER TENANT acme SET (resume_wait = '1ms')")
        change_while_suspended("INSERT INTO parcels VALUES (3)")
        with psycopg.connect(source.info.dsn) as holder:
            holder.execute("LOCK TABLE parcels")
            for start in "", "INSERT INTO totals", "CREATE TABLE copied AS":
                (warning,) = warnings(f"{start} SELECT count(*) FROM depot.parcels")
                assert "its refresh has not ended yet" in warning, warning
            assert one(server, "SELECT stale_since IS NOT NULL FROM leibrix.datasets")

    @checked
    def _():
        """a tenant that refuses a suspension keeps its process"""
        for _ in range(3):
            warnings("CREATE SOURCE scans (id int)")
            until(lambda: column(server, "kept_awake_by", "acme") == "streams")
            warnings("DROP SOURCE scans")
            await_suspension(server, "acme")
        equal(one(server, "SELECT value FROM leibrix.metrics WHERE name = 'leibrix_tenant_crashes_total'"), 0)


done()
