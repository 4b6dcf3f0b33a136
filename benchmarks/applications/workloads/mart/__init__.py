"""A mart as dbt builds one, and SQL in the shapes that six semantic layers and BI tools generate for it."""

import re
from dataclasses import replace

from ...workload import Workload
from . import cube, lightdash, looker, metabase, metricflow, power_bi, view
from .tables import tables

TOOLS = {
    "metricflow": metricflow.templates,
    "cube": cube.templates,
    "lightdash": lightdash.templates,
    "looker": looker.templates,
    "power_bi": power_bi.templates,
    "metabase": metabase.templates,
    "view": view.templates,
}


def workload(scale: float, has_integer_keys: bool = False) -> Workload:
    """dbt's surrogate keys are md5 text."""
    templates = {f"{tool}.{name}": template for tool, own in TOOLS.items() for name, template in own.items()}
    name = "mart-int" if has_integer_keys else "mart"
    return Workload(name, tables(scale, has_integer_keys), templates, views=[view.SALES], to_duckdb=to_duckdb)


def numeric_workload(scale: float) -> Workload:
    """The facts and rates as a mirror of an application has them: with money as numeric without a precision."""
    mart, money = workload(scale), {"items": ["amount"], "orders": ["shipping"], "rates": ["rate"]}
    own_tables = [replace(table, numeric=money.get(table.name, ())) for table in mart.tables]
    return replace(mart, name="mart-numeric", tables=own_tables)


def to_duckdb(sql: str) -> str:
    # In UTC this means the same, and spares DuckDB a calendar call of about a microsecond for each row.
    sql = re.sub(r"(date_trunc\('\w+', )((?:i\.)?ordered_at)(?=\)| \+)", r"\1make_timestamp(epoch_us(\2))", sql)
    sql = re.sub(r"make_interval\((\w+) => (\d+)\)", r"INTERVAL '\2 \1'", sql)
    sql = sql.replace("to_char(", "strftime(").replace("'YYYY-MM')", "'%Y-%m')")
    # DuckDB cuts a percentile of decimals to their scale.
    return sql.replace("WITHIN GROUP (ORDER BY i.amount)", "WITHIN GROUP (ORDER BY i.amount::double)")
