"""Times in the viewer's zone, LEFT JOINs along the model, and distinct keys against fan-out."""

import datetime

from ...workload import Draw, Templates
from .filters import channels, period
from .tables import CHANNELS

LOCAL_TIME = "(i.ordered_at::timestamptz AT TIME ZONE 'America/New_York')"
PRODUCT = "LEFT JOIN products p ON i.product_key = p.product_key"
templates = Templates()


def during(draw: Draw, days: int = 365) -> str:
    first, last = period(draw, days)
    low, high = f"'{first}T05:00:00.000Z'::timestamptz", f"'{last}T04:59:59.999Z'::timestamptz"
    return f"i.ordered_at >= {low} AND i.ordered_at <= {high}"


@templates.add
def series(draw: Draw) -> str:
    return f"""
        SELECT date_trunc('day', {LOCAL_TIME}), count(i.item_key), sum(i.amount) FROM items i
        WHERE {during(draw)} AND i.channel IN {channels(draw)} GROUP BY 1 ORDER BY 1 LIMIT 10000"""


@templates.add
def filtered(draw: Draw) -> str:
    return f"""
        SELECT date_trunc('month', {LOCAL_TIME}), count(CASE WHEN i.status = 'returned' THEN i.item_key END),
            sum(CASE WHEN i.status = 'completed' THEN i.amount END), avg(i.amount)
        FROM items i WHERE {during(draw)} AND (i.channel <> '{draw.choice(CHANNELS)}' OR i.channel IS NULL)
        GROUP BY 1 ORDER BY 1 LIMIT 10000"""


@templates.add
def top_products(draw: Draw) -> str:
    return f"""
        SELECT p.name, sum(i.amount) FROM items i {PRODUCT} WHERE {during(draw)} AND i.channel IN {channels(draw)}
        GROUP BY 1 ORDER BY 2 DESC, 1 LIMIT 20"""


@templates.add
def snowflake(draw: Draw) -> str:
    return f"""
        SELECT g.name, date_trunc('month', {LOCAL_TIME}), sum(i.amount), count(DISTINCT i.order_key)
        FROM items i {PRODUCT} LEFT JOIN subcategories u ON p.subcategory_key = u.subcategory_key
        LEFT JOIN categories g ON u.category_key = g.category_key
        WHERE {during(draw)} AND i.channel IN {channels(draw)} GROUP BY 1, 2 ORDER BY 2 LIMIT 10000"""


@templates.add
def contains(draw: Draw) -> str:
    return f"""
        SELECT i.status, sum(i.amount) FROM items i LEFT JOIN customers c ON i.customer_key = c.customer_key
        WHERE {during(draw)} AND c.name ILIKE '%' || '{draw.randrange(100, 999)}' || '%'
        GROUP BY 1 ORDER BY 2 DESC LIMIT 10000"""


@templates.add
def multiplied(draw: Draw) -> str:
    return f"""
        SELECT k.brand, sum(o.shipping) FROM (SELECT DISTINCT p.brand, o.order_key FROM orders o
            LEFT JOIN items i ON o.order_key = i.order_key {PRODUCT} WHERE {during(draw, 90)}) k
        LEFT JOIN orders o ON k.order_key = o.order_key GROUP BY 1 ORDER BY 2 DESC LIMIT 10000"""


@templates.add
def rolling(draw: Draw) -> str:
    first, last = period(draw, 60)
    days = (first + datetime.timedelta(days=number) for number in range(61))
    rows = ", ".join(f"('{day}T00:00:00.000', '{day}T23:59:59.999')" for day in days)
    return f"""
        SELECT s.date_from, sum(b.v) FROM (SELECT date_from::timestamp AS date_from, date_to::timestamp AS date_to
            FROM (VALUES {rows}) AS dates (date_from, date_to)) s
        LEFT JOIN (SELECT date_trunc('day', {LOCAL_TIME}) AS d, sum(i.amount) AS v FROM items i
                WHERE {LOCAL_TIME} > '{first}T00:00:00.000'::timestamp - interval '7 day'
                    AND {LOCAL_TIME} <= '{last}T23:59:59.999'::timestamp AND i.channel IN {channels(draw)} GROUP BY 1) b
            ON b.d > s.date_to - interval '7 day' AND b.d <= s.date_to
        GROUP BY 1 ORDER BY 1"""


@templates.add
def subquery(draw: Draw) -> str:
    return f"""
        SELECT CASE WHEN t.n > {draw.randrange(5, 60)} THEN 'frequent' ELSE 'rare' END, count(c.customer_key)
        FROM customers c LEFT JOIN (SELECT c.customer_key, count(i.item_key) AS n FROM customers c
            LEFT JOIN items i ON c.customer_key = i.customer_key GROUP BY 1) t ON t.customer_key = c.customer_key
        GROUP BY 1 ORDER BY 2 DESC LIMIT 10000"""


@templates.add
def fortnights(draw: Draw) -> str:
    return f"""
        SELECT '2024-01-01'::timestamp + INTERVAL '2 weeks' * floor(
                extract(epoch FROM ({LOCAL_TIME} - '2024-01-01'::timestamp))
                / extract(epoch FROM INTERVAL '2 weeks'))::int,
            sum(i.amount)
        FROM items i WHERE {during(draw)} GROUP BY 1 ORDER BY 1 LIMIT 10000"""
