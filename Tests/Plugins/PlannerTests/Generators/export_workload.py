"""Writes a workload of the benchmark of applications, small, with its statements respelled, for WorkloadTests.swift.

usage: export_workload.py WORKLOAD SEED COUNT FILE    COUNT is the most spellings of one statement
"""

import json
import random
import re
import sys
from pathlib import Path

import duckdb
from blocks import change_blocks
from respellings import NOTES, RESPELLINGS, Context

sys.path.append(str(Path(__file__).resolve().parents[4] / "benchmarks"))
from applications.workload import Draw  # noqa: E402
from applications.workloads import GENERATED  # noqa: E402

SCALE = 0.005
TYPES = {"varchar": "text", "varchar[]": "text[]", "double": "float8"}
NOTES_QUERY = """SELECT i::int AS note_number, 'b' || i AS note_code, md5('bill' || i)::uuid AS note_uuid,
    'Note ' || i AS note FROM range(50) t(i)"""
# The datasets that have a million rows or more at scale 1, so that an import cuts them into epochs.
TIME_COLUMNS = {
    "voucher_line": "posted_on",
    "jobs": "queued_at",
    "bill_lines": "posted_at",
    "portal_events": "happened_at",
    "entries": "written_at",
    "timers": "stopped_at",
    "portal_days": "seen_on",
}
# What an operator would declare: each workload's tenant column, on the datasets that have it.
POLICIES = {
    "erp": dict.fromkeys(["booking", "voucher", "voucher_line"], "entity_id IN (1, 2)"),
    "usage": dict.fromkeys(["builds", "jobs", "checks"], "org_id IN ('org_7000', 'org_7001')"),
    "billing": dict.fromkeys(["holders", "bills", "bill_lines"], "currency <> 'SEK'"),
    "desk": dict.fromkeys(["requests", "entries", "timers"], "council_id = 1"),
}


def column_types(workload):
    with duckdb.connect(config={"threads": 1}) as connection:
        for statement in workload.intermediates:
            connection.execute(statement)
        described = {table.name: connection.execute(f"DESCRIBE {table.select}").fetchall() for table in workload.tables}
    return {
        name: {column: TYPES.get(type.lower(), type.lower()) for column, type, *_ in rows}
        for name, rows in described.items()
    }


def respelled(sql, names, context):
    """None unless each of the respellings changes the statement."""
    for name in names:
        before, sql = sql, change_blocks(RESPELLINGS[name](sql, context), lambda block: None)
        if sql == before:
            return None
    return {"name": " + ".join(names), "sql": sql, "views": [{"name": n, "sql": s} for n, s in context.views.items()]}


def spellings(name, sql, tables, views, seed, count):
    """Up to `count`, of which a quarter are combinations of two or three."""
    draw, found = random.Random(f"{name} {seed}"), []

    def add(names):
        own = respelled(sql, names, Context(tables, views, prefix=f"{name}_{len(found)}"))
        found.extend([own] if own else [])

    for respelling in draw.sample(list(RESPELLINGS), len(RESPELLINGS)):
        if len(found) < count - count // 4:
            add([respelling])
    singles = [own["name"] for own in found]
    for attempt in range(3 * count):
        if len(singles) > 2 and len(found) < len(singles) * 4 // 3:
            add(draw.sample(singles, 2 + attempt % 2))
    return found


def export(name, seed, count, scale=SCALE):
    workload = GENERATED[name](scale)
    tables = column_types(workload)
    views = dict(re.match(r"CREATE VIEW (\w+) AS (.*)", " ".join(view.split())).groups() for view in workload.views)
    statements = []
    for title, template in workload.templates.items():
        sql = change_blocks(template(Draw(title, seed, 0)), lambda block: None)
        others = spellings(title, sql, tables, views, seed, count)
        statements.append({"name": title, "sql": sql, "spellings": others})
    datasets = [{"name": own.name, "sql": own.select, "time": TIME_COLUMNS.get(own.name)} for own in workload.tables]
    return {
        "intermediates": list(workload.intermediates),
        "datasets": [*datasets, {"name": NOTES, "sql": NOTES_QUERY}],
        "views": [{"name": view, "sql": sql} for view, sql in views.items()],
        "policies": POLICIES[name],
        "statements": statements,
    }


if __name__ == "__main__":
    Path(sys.argv[4]).write_text(json.dumps(export(sys.argv[1], int(sys.argv[2]), int(sys.argv[3]))))
