"""What Explore sends for a page of the mart's items, by customer, store and product.

console/test/benchmark.test.ts records explore.json from the console's own code, and fails when the two differ.
"""

import datetime
import json
import re
from functools import partial
from pathlib import Path

from ..workload import Draw, Template, Workload
from .mart.tables import tables

RELATIONS = {"items", "customers", "stores", "products", "subcategories", "categories"}
# Both periods stay within the data.
WEEKS_BACK_MAX = 70


def workload(scale: float) -> Workload:
    statements: dict[str, str] = json.loads(Path(__file__).with_suffix(".json").read_text())
    templates: dict[str, Template] = {name: partial(with_new_literals, sql) for name, sql in statements.items()}
    used = [table for table in tables(scale, has_integer_keys=True) if table.name in RELATIONS]
    return Workload("explore", used, templates, to_duckdb=to_duckdb)


def with_new_literals(sql: str, draw: Draw) -> str:
    back = datetime.timedelta(weeks=draw.randrange(WEEKS_BACK_MAX))
    sql = re.sub(r"(?<=')\d{4}-\d\d-\d\d", lambda day: str(datetime.date.fromisoformat(day[0]) - back), sql)
    return sql.replace("'Segment 0'", f"'Segment {draw.randrange(5)}'")


def to_duckdb(sql: str) -> str:
    # In UTC this means the same, and spares DuckDB a calendar call for each row.
    converted = r"""(date_trunc\('\w+', |CAST\()((?:"items"\.)?"ordered_at")"""
    return re.sub(converted, r"\1make_timestamp(epoch_us(\2))", sql).replace('"public".', "")
