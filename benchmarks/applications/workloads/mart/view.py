"""Tiles over one wide view that joins every dimension, of which each tile reads few."""

from functools import partial

from ...workload import Draw, Templates
from .filters import channels, period

SALES = """
    CREATE VIEW sales AS
    SELECT i.item_key, i.order_key, i.customer_key, i.ordered_at, i.order_date, i.status, i.channel, i.quantity,
        i.amount, i.amount * x.rate AS amount_usd, c.country, c.name AS customer, h.tier, p.brand, p.name AS product,
        g.name AS category, s.region
    FROM items i
    LEFT JOIN customers c ON c.customer_key = i.customer_key
    LEFT JOIN customer_history h ON h.customer_key = i.customer_key AND i.ordered_at >= h.valid_from
        AND i.ordered_at < coalesce(h.valid_to, TIMESTAMPTZ '2999-01-01 00:00:00+00')
    LEFT JOIN products p ON p.product_key = i.product_key
    LEFT JOIN subcategories u ON u.subcategory_key = p.subcategory_key
    LEFT JOIN categories g ON g.category_key = u.category_key
    LEFT JOIN stores s ON s.store_key = i.store_key
    LEFT JOIN rates x ON x.currency = i.currency AND x.rate_date = i.order_date"""


def during(draw: Draw) -> str:
    return "ordered_at >= '{}' AND ordered_at < '{}'".format(*period(draw))


def tile(key: str, measures: str, draw: Draw) -> str:
    return f"""
        SELECT {key}, {measures} FROM sales WHERE {during(draw)} AND channel IN {channels(draw)}
        GROUP BY 1 ORDER BY 2 DESC, 1 LIMIT 30"""


templates = Templates(
    own_columns=partial(tile, "status", "sum(amount)"),
    dollars=partial(tile, "date_trunc('month', ordered_at)", "sum(amount_usd)"),
    category=partial(tile, "category", "sum(amount_usd)"),
    tier=partial(tile, "tier", "sum(amount), count(DISTINCT customer_key)"),
    country=partial(tile, "country", "sum(amount_usd), count(*)"),
)


@templates.add
def latest(draw: Draw) -> str:
    return f"""
        SELECT ordered_at, item_key, customer, product, amount_usd FROM sales WHERE {during(draw)}
        ORDER BY ordered_at DESC, item_key LIMIT 100"""
