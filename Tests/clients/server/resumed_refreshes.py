"""Refreshes that a suspension or a resume meets half-way. usage: resumed_refreshes.py LEIBRIX FOLDER"""

import contextlib
import os
import signal
import sys
import time

from check import checked, done, equal
from own_cluster import add_file, children, one, tenant_process
from own_server import Server, refusal
from suspension import add_tenant, await_suspension, column, count_rows
from waiting import until

program, folder = sys.argv[1:3]
OPTIONS = "auto_suspend = '200ms', resume_wait = '10m'"
BEGIN = "BEGIN ISOLATION LEVEL REPEATABLE READ; SELECT count(*) FROM other"


def add_rows(table, rows):
    add_file(table, f"SELECT i, hash(i) AS h FROM range({rows}) r(i)")


def change_while_suspended(table, rows):
    """Afterwards the last poll is older than the dataset's `refresh`."""
    await_suspension(server, "acme")
    add_rows(table, rows)
    time.sleep(1)


@contextlib.contextmanager
def stopped_loaders(tenant):
    """As a source that takes long to answer."""
    loaders = until(lambda: children(tenant_process(server.process.pid, tenant)))
    for loader in loaders:
        os.kill(loader, signal.SIGSTOP)
    try:
        yield
    finally:
        for loader in loaders:
            with contextlib.suppress(ProcessLookupError):
                os.kill(loader, signal.SIGCONT)


with Server(program, folder) as server:
    table = add_tenant(server, "acme", OPTIONS)
    add_rows(f"{os.path.dirname(table)}/other", 1)
    with server.connect("acme") as own:
        own.execute("CREATE DATASET other FROM lake.other; REFRESH DATASET other")

    @checked
    def _():
        """a block's snapshot has the newest rows, although its first query does not read the dataset"""
        change_while_suspended(table, 100_000)
        with server.connect("acme") as own:
            own.execute(BEGIN)
            equal(count_rows(own), (101_000, []))

    @checked
    def _():
        """a policy reads the newest rows of another dataset"""
        with server.connect("acme") as own:
            own.execute("CREATE TABLE notes (n bigint PRIMARY KEY); INSERT INTO notes VALUES (101000)")
            own.execute("CREATE USER reader PASSWORD 'p'; GRANT SELECT ON notes TO reader")
            own.execute("GRANT SELECT ON t TO reader")
            own.execute("ALTER TABLE notes ENABLE ROW LEVEL SECURITY")
            own.execute("CREATE POLICY counted ON notes USING (n = (SELECT count(*) FROM t))")
        with server.connect("reader") as reader:
            equal(one(reader, "SELECT count(*) FROM notes"), 1)
        change_while_suspended(table, 100_000)
        with server.connect("reader") as reader:
            equal(one(reader, "SELECT count(*) FROM notes"), 0)

    @checked
    def _():
        """a refresh that outlasts the timeout fails no statement, and a block is warned even after it has ended"""
        server.execute("ALTER TENANT acme SET (statement_timeout = '8s')")
        change_while_suspended(table, 1_000_000)
        with server.connect("acme") as own:
            with stopped_loaders("acme"):
                own.execute(BEGIN)
            until(lambda: one(server, "SELECT max(rows) FROM leibrix.datasets") == 1_201_000)
            rows, warnings = count_rows(own)
            assert rows == 1_201_000 or "its refresh has not ended yet" in warnings[0], (rows, warnings)
            own.execute("COMMIT")
            equal(count_rows(own), (1_201_000, []))

    @checked
    def _():
        """a REFRESH whose client has left keeps it awake while the source is asked, and is not lost"""
        table = add_tenant(server, "shop", "auto_suspend = '1h'", refresh="1h")
        add_rows(table, 500)
        with stopped_loaders("shop"):
            with server.connect("shop") as own:
                own.execute("SET statement_timeout = '1s'")
                equal(refusal(own, "REFRESH DATASET t").sqlstate, "57014")
            server.execute(f"ALTER TENANT shop SET ({OPTIONS})")
            until(lambda: column(server, "coalesce(kept_awake_by, state)", "shop") in ("loads", "suspended"))
        await_suspension(server, "shop")
        equal(one(server, "SELECT rows FROM leibrix.datasets WHERE tenant = 'shop'"), 1500)


done()
