from collections.abc import Callable
from functools import partial

from ..workload import Workload
from . import arcade, billing, desk, devops, erp, explore, freight, grafana, iot, lettings, mart, ssb, usage, web

# By name, from a scale. Shop is not among them: its queries are another project's.
GENERATED: dict[str, Callable[[float], Workload]] = {
    "web": web.workload,
    "ssb": ssb.workload,
    "mart": mart.workload,
    "mart-int": partial(mart.workload, has_integer_keys=True),
    "mart-numeric": mart.numeric_workload,
    "explore": explore.workload,
    "grafana": grafana.workload,
    "devops": devops.workload,
    "iot": iot.workload,
    "erp": erp.workload,
    "usage": usage.workload,
    "billing": billing.workload,
    "desk": desk.workload,
    "freight": freight.workload,
    "arcade": arcade.workload,
    "lettings": lettings.workload,
}
