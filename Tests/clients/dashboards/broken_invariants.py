"""What follows a failed internal check, in servers that were told to make a mistake.

broken_invariants.py LEIBRIX FOLDER
"""

import itertools
import os
import sys
from contextlib import contextmanager
from pathlib import Path

import visits
from check import checked, done, equal
from own_server import Server, refusal, set_stored_limits
from visits import explain, judge, metric, value, wait_until

program, folder = sys.argv[1:]
# No cached partial can serve it, so it is worth storing.
REPORT = "SELECT sale, sum(qty) AS qty, string_agg(md5(id::text), '' ORDER BY id) AS token FROM lines GROUP BY 1"
READY = "SELECT count(*) FROM leibrix.stored_subqueries WHERE state = 'READY'"
divisors = itertools.count(10**6)
set_stored_limits()


@contextmanager
def faulty_server(fault):
    """An administrator's session, and the failures that the server logs in the place of the runner's file."""
    log = Path(folder, f"{fault}.log")
    os.environ.update(LEIBRIX_FAULT=fault, LBX_INVARIANT_LOG=str(log))
    with Server(program, f"{folder}/{fault}", "--plan-by-cost=false", "--auto-rollups=false") as server:
        yield server, server.connect(), lambda: log.read_text().splitlines()


def assert_broken(error, rule):
    equal((error.sqlstate, rule in str(error)), ("XX000", True))


def tile():
    return f"SELECT count(*), sum(hashtext(concat(sale, qty, token))::bigint % {next(divisors)}) FROM report"


@checked
def partials():
    """a wrong partial fails its statement once, is logged and counted, and is dropped with the statement's plan"""
    with faulty_server("misfiled-partials") as (server, admin, failures):
        visits.create_lake(admin, f"{folder}/lake", 10)
        visits.create(admin, "visits")
        sql = f"SELECT device, sum(qty) FROM visits WHERE ts >= '{visits.FIRST_DAY}' GROUP BY 1"
        admin.execute("SET use_result_cache = off")
        judge(admin, sql, "local")
        told = explain(admin, sql)
        equal((told["route"], told.get("no kept plan")), ("partials", None))
        equal(metric(admin, "invariant_failures_total"), 0)

        assert_broken(refusal(admin, sql), "a cached partial equals one that is computed now")
        equal((metric(admin, "invariant_failures_total"), len(failures())), (1, 1))
        assert "invariant.failed" in Path(server.folder, "log").read_text()
        told = judge(admin, sql, "local")
        assert told["no kept plan"].startswith("none is kept"), told


@checked
def stored_rows():
    """a wrong patch fails the statement that has asked for it, and its stored rows are dropped"""
    with faulty_server("unhidden-rows") as (_, admin, failures):
        admin.execute("CREATE TABLE lines AS SELECT i AS id, i / 6 AS sale, 1 AS qty FROM range(210000) r(i)")
        admin.execute(f"CREATE VIEW report AS {REPORT}")
        for _ in range(3):
            admin.execute(tile())
        wait_until(lambda: value(admin, READY), "a stored subquery")
        admin.execute("UPDATE lines SET qty = 100 WHERE id = 17")
        assert_broken(refusal(admin, tile()), "patched rows equal those of a whole build")
        equal((metric(admin, "invariant_failures_total"), len(failures())), (1, 1))
        equal(value(admin, READY), 0)
        assert "stored subquery" not in judge(admin, tile()).get("fast paths", "")


done()
