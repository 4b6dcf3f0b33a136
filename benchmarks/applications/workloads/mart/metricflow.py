"""Nested subqueries for each step, a time spine, and metrics that are combined by FULL OUTER JOIN."""

import datetime

from ...workload import Draw, Templates
from .filters import channels, countries, period, segments

DAY = "date_trunc('day', ordered_at)"
CUSTOMER = "LEFT OUTER JOIN customers c ON f.customer_key = c.customer_key"
PRODUCT = "LEFT OUTER JOIN products p ON f.product_key = p.product_key"
QUOTIENT = "CAST(x AS double precision) / CAST(nullif(y, 0) AS double precision)"
SPINE = "SELECT metric_day FROM (SELECT day AS metric_day FROM days) d"
templates = Templates()


def during(draw: Draw) -> str:
    return "metric_day BETWEEN '{}' AND '{}'".format(*period(draw))


def filtered(draw: Draw) -> str:
    return f"{during(draw)} AND channel IN {channels(draw)}"


def base(columns: str, table: str = "items") -> str:
    return f"(SELECT {DAY} AS metric_day, {columns} FROM {table})"


def joined(draw: Draw, keys: str, columns: str, joins: str, where: str, measure: str = "sum(amount)") -> str:
    return f"""
        SELECT {keys}, {measure}
        FROM (SELECT f.metric_day, f.amount, {columns} FROM {base("customer_key, product_key, amount")} f {joins}) j
        WHERE {during(draw)} AND {where} GROUP BY {keys}"""


def trailing(draw: Draw, measure: str, days: int) -> str:
    first, last = period(draw, 90)
    return f"""
        SELECT s.metric_day, {measure}
        FROM (SELECT day AS metric_day FROM days WHERE day BETWEEN '{first}' AND '{last}') s
        INNER JOIN (SELECT {DAY} AS metric_day, amount, customer_key FROM items
                WHERE {DAY} BETWEEN '{first - datetime.timedelta(days=days)}' AND '{last}') f
            ON f.metric_day <= s.metric_day AND f.metric_day > s.metric_day - make_interval(days => {days})
        WHERE s.metric_day BETWEEN '{first}' AND '{last}' GROUP BY s.metric_day"""


def daily(source: str, where: str, column: str = "amount") -> str:
    return f"SELECT metric_day, sum({column}) AS v FROM {source} WHERE {where} GROUP BY metric_day"


def combined(left: str, right: str, result: str) -> str:
    return f"""
        SELECT metric_day, {result} FROM (
            SELECT coalesce(a.metric_day, b.metric_day) AS metric_day, max(a.v) AS x, max(b.v) AS y
            FROM ({left}) a FULL OUTER JOIN ({right}) b ON a.metric_day = b.metric_day
            GROUP BY coalesce(a.metric_day, b.metric_day)) m"""


SHARED_SOURCE = f"WITH source AS {base('status, channel, amount')}"


@templates.add
def simple(draw: Draw) -> str:
    return f"""
        SELECT metric_day, sum(amount), sum(one) FROM {base("channel, amount, 1 AS one")} f WHERE {filtered(draw)}
        GROUP BY metric_day"""


@templates.add
def dimension(draw: Draw) -> str:
    return joined(draw, "country", "c.country, c.segment", CUSTOMER, f"segment IN {segments(draw)}")


@templates.add
def two_dimensions(draw: Draw) -> str:
    keys = "brand, date_trunc('month', metric_day)"
    return joined(draw, keys, "c.country, p.brand", f"{CUSTOMER} {PRODUCT}", f"country IN {countries(draw)}")


@templates.add
def two_hops(draw: Draw) -> str:
    join = """
        LEFT OUTER JOIN (SELECT p.product_key, p.brand, u.name AS subcategory FROM products p
            LEFT OUTER JOIN subcategories u ON p.subcategory_key = u.subcategory_key) p
        ON f.product_key = p.product_key"""
    return joined(draw, "subcategory", "p.subcategory, p.brand", join, f"brand <> 'Brand {draw.randrange(80)}'")


@templates.add
def history(draw: Draw) -> str:
    join = """
        LEFT OUTER JOIN customer_history h ON f.customer_key = h.customer_key AND f.metric_day >= h.valid_from
            AND (f.metric_day < h.valid_to OR h.valid_to IS NULL)"""
    return joined(draw, "metric_day", "h.tier", join, f"tier = 'Tier {draw.randrange(4)}'")


@templates.add
def fiscal(draw: Draw) -> str:
    join = "LEFT OUTER JOIN days d ON f.metric_day = d.day"
    return joined(draw, "fiscal_quarter", "d.fiscal_quarter", join, "amount > 0")


@templates.add
def distinct(draw: Draw) -> str:
    return f"""
        SELECT date_trunc('week', metric_day), count(DISTINCT customer_key) FROM {base("channel, customer_key")} f
        WHERE {filtered(draw)} GROUP BY 1"""


@templates.add
def distinct_dimension(draw: Draw) -> str:
    where = f"brand <> 'Brand {draw.randrange(80)}'"
    return joined(draw, "brand", "f.customer_key, p.brand", PRODUCT, where, "count(DISTINCT customer_key)")


@templates.add
def trailing_sum(draw: Draw) -> str:
    return trailing(draw, "sum(f.amount)", 28)


@templates.add
def trailing_distinct(draw: Draw) -> str:
    return trailing(draw, "count(DISTINCT f.customer_key)", 7)


@templates.add
def ratio(draw: Draw) -> str:
    where = filtered(draw)
    returned = daily("source", f"status = 'returned' AND {where}")
    return SHARED_SOURCE + combined(returned, daily("source", where), QUOTIENT)


@templates.add
def offset(draw: Draw) -> str:
    days, channel = during(draw), f"channel IN {channels(draw)}"
    earlier = f"""
        SELECT s.metric_day, t.v FROM ({SPINE} WHERE {days}) s
        INNER JOIN ({daily("source", channel)}) t ON s.metric_day - make_interval(days => 14) = t.metric_day"""
    return SHARED_SOURCE + combined(daily("source", f"{days} AND {channel}"), earlier, "x - y")


@templates.add
def two_facts(draw: Draw) -> str:
    where = filtered(draw)
    items, orders = f"{base('channel, amount')} f", f"{base('channel, 1 AS one', 'orders')} f"
    return combined(daily(items, where), daily(orders, where, "one"), QUOTIENT)


@templates.add
def spine(draw: Draw) -> str:
    days = during(draw)
    sums = daily(f"{base('channel, amount')} f", f"{days} AND channel IN {channels(draw)}")
    return f"""
        SELECT s.metric_day, coalesce(t.v, 0) FROM ({SPINE} WHERE {days}) s
        LEFT OUTER JOIN ({sums}) t ON s.metric_day = t.metric_day"""


@templates.add
def metric_filter(draw: Draw) -> str:
    return f"""
        SELECT country, sum(one) FROM (SELECT c.country, 1 AS one, t.v FROM customers c
            LEFT OUTER JOIN (SELECT customer_key, sum(amount) AS v FROM items GROUP BY customer_key) t
            ON c.customer_key = t.customer_key) j
        WHERE v > {draw.randrange(2000, 9000)} GROUP BY country"""


@templates.add
def semi_additive(draw: Draw) -> str:
    where = filtered(draw)
    return f"""
        SELECT f.store_key, sum(f.quantity)
        FROM (SELECT * FROM {base("store_key, channel, quantity")} b WHERE {where}) f
        INNER JOIN (SELECT store_key, max(metric_day) AS newest FROM {base("store_key, channel")} b WHERE {where}
            GROUP BY store_key) n ON f.metric_day = n.newest AND f.store_key = n.store_key
        GROUP BY f.store_key"""


@templates.add
def cents(draw: Draw) -> str:
    return f"""
        SELECT metric_day, sum(tax) FROM {base("channel, (tax_cents / 100.0)::numeric(16, 2) AS tax")} f
        WHERE {filtered(draw)} GROUP BY metric_day"""
