"""A freight forwarder's pivots and graphs, as an ORM sends them."""

from ...workload import Feed, Workload
from .queries import templates
from .tables import tables


def workload(scale: float) -> Workload:
    changes = [
        Feed(table, f"SELECT * REPLACE (-id AS id) FROM {table} ORDER BY id LIMIT 30000", rows_per_second=50)
        for table in ("booking_item", "voucher_line")
    ]
    return Workload("erp", tables(scale), templates, changes=changes)
