from collections.abc import Callable
from functools import partial

from ..workload import Workload
from . import (
    arcade,
    billing,
    desk,
    devops,
    erp,
    explore,
    freight,
    grafana,
    iot,
    journeys,
    lettings,
    mart,
    slopes,
    ssb,
    usage,
    web,
)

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
    "slopes": slopes.workload,
    "journeys": journeys.workload,
}

# Workloads' large tables, with the key by which they are sharded.
FACT_KEYS: dict[str, dict[str, str]] = {
    "erp": {"booking": "id", "booking_item": "booking_id", "voucher": "id", "voucher_line": "voucher_id"},
    "usage": {"builds": "id", "jobs": "build_id", "checks": "build_id"},
    "freight": {"consignments": "id", "parcels": "consignment_id", "remittances": "consignment_id"},
    "desk": {"requests": "id", "entries": "request_id", "timers": "request_id"},
    "billing": {"bills": "id", "bill_lines": "bill_id"},
    "mart": {"orders": "order_key", "items": "order_key"},
    "explore": {"items": "order_key"},
    "ssb": {"lineorder": "lo_orderkey"},
    "devops": {"cpu": "tags_id"},
    "arcade": {"signals": "player"},
}
