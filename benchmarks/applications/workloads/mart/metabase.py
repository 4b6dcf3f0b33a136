"""Weeks from Sunday, implicit joins, bins, custom expressions and questions on questions."""

from ...workload import Draw, Templates
from .filters import channels, period
from .tables import CHANNELS, CUSTOMERS_MIN

WEEK = "CAST((date_trunc('week', i.ordered_at + INTERVAL '1 day') + INTERVAL '-1 day') AS date)"
templates = Templates()


def during(draw: Draw) -> str:
    low, high = (f"timestamp with time zone '{day} 00:00:00Z'" for day in period(draw))
    return f"i.ordered_at >= {low} AND i.ordered_at < {high}"


@templates.add
def weeks(draw: Draw) -> str:
    days, (first, second) = during(draw), draw.sample(CHANNELS, 2)
    return f"""
        SELECT {WEEK}, count(*), sum(i.amount) FROM items i
        WHERE {days} AND (i.channel = '{first}' OR i.channel = '{second}') GROUP BY {WEEK} ORDER BY {WEEK}"""


@templates.add
def implicit_join(draw: Draw) -> str:
    return f"""
        SELECT p.brand, avg(i.amount) FROM items i LEFT JOIN products p ON i.product_key = p.product_key
        LEFT JOIN stores s ON i.store_key = s.store_key
        WHERE {during(draw)} AND s.region = 'Region {draw.randrange(8)}' GROUP BY p.brand ORDER BY p.brand"""


@templates.add
def bins(draw: Draw) -> str:
    return f"""
        SELECT floor(i.amount / 75.0) * 75.0, count(*) FROM items i WHERE {during(draw)}
        GROUP BY floor(i.amount / 75.0) * 75.0 ORDER BY 1"""


@templates.add
def share(draw: Draw) -> str:
    return f"""
        SELECT date_trunc('month', i.ordered_at),
            CAST(sum(CASE WHEN i.status = 'returned' THEN 1 ELSE 0.0 END) AS double precision) / nullif(count(*), 0)
        FROM items i WHERE {during(draw)} AND i.channel IN {channels(draw)} GROUP BY 1 ORDER BY 1"""


@templates.add
def expression(draw: Draw) -> str:
    return f"""
        SELECT source.channel, avg(source.unit) FROM (
            SELECT i.channel,
                CAST(i.amount AS double precision) / nullif(CAST(i.quantity AS double precision), 0.0) AS unit
            FROM items i WHERE {during(draw)}) source
        GROUP BY source.channel ORDER BY 1"""


@templates.add
def nested(draw: Draw) -> str:
    return f"""
        SELECT source.m, avg(source.v) FROM (
            SELECT i.order_key, date_trunc('month', i.ordered_at) AS m, sum(i.amount) AS v FROM items i
            WHERE {during(draw)} GROUP BY 1, 2) source
        GROUP BY source.m ORDER BY 1"""


@templates.add
def rows(draw: Draw) -> str:
    return f"""
        SELECT i.item_key, i.ordered_at, i.amount, c.name
        FROM items i LEFT JOIN customers c ON i.customer_key = c.customer_key
        WHERE c.name = 'Customer {draw.randrange(CUSTOMERS_MIN)}' ORDER BY i.ordered_at DESC, 1 LIMIT 2000"""
