"""An insurer that sells through brokers, and the monthly reports that its accountants wrote by hand."""

import re
from functools import partial

from ...workload import Workload
from .queries import takings_of_a_holder, templates
from .tables import Sizes, intermediates, tables


def workload(scale: float) -> Workload:
    sizes = Sizes(scale)
    own = templates | {"takings_of_a_holder": partial(takings_of_a_holder, sizes.holders)}
    return Workload("billing", tables(sizes), own, intermediates=intermediates(sizes), to_duckdb=to_duckdb)


def to_duckdb(sql: str) -> str:
    # DuckDB parses a document only once if it is given the text and a whole path.
    return re.sub(r"->'(\w+)'->>'(\w+)'", r"->>'$.\1.\2'", sql.replace("body::json", "body"))
