"""A freight forwarder's pivots and graphs, as an ORM sends them."""

from ...workload import Workload
from .queries import templates
from .tables import tables


def workload(scale: float) -> Workload:
    return Workload("erp", tables(scale), templates)
