"""Metrics in WITH items, table calculations as window functions, and bins from a column's bounds."""

from ...workload import Draw, Templates
from .filters import channels, countries, period
from .tables import STATUSES

CUSTOMER = "LEFT OUTER JOIN customers c ON (i.customer_key) = (c.customer_key)"
templates = Templates()


def during(draw: Draw) -> str:
    return "(i.order_date) >= ('{}') AND (i.order_date) <= ('{}')".format(*period(draw))


@templates.add
def metrics(draw: Draw) -> str:
    return f"""
        SELECT s.region, date_trunc('month', i.order_date), sum(i.amount), count(DISTINCT i.order_key),
            sum(i.amount) / nullif(count(DISTINCT i.order_key), 0)
        FROM items i LEFT OUTER JOIN stores s ON (i.store_key) = (s.store_key)
        WHERE {during(draw)} AND (i.channel) IN {channels(draw)} GROUP BY 1, 2 ORDER BY 2 DESC LIMIT 500"""


@templates.add
def calculation(draw: Draw) -> str:
    return f"""
        WITH metrics AS (SELECT date_trunc('week', i.order_date) AS w, sum(i.amount) AS v FROM items i
            WHERE {during(draw)} AND (i.channel) IN {channels(draw)} GROUP BY 1)
        SELECT *, sum(v) OVER (ORDER BY w), v / nullif(lag(v) OVER (ORDER BY w), 0) - 1 FROM metrics
        ORDER BY w DESC LIMIT 500"""


@templates.add
def fan_out(draw: Draw) -> str:
    source = f"items i {CUSTOMER} WHERE {during(draw)}"
    return f"""
        WITH keys AS (SELECT DISTINCT i.channel, c.customer_key FROM {source}),
            theirs AS (SELECT keys.channel, sum(c.credit_limit) AS v FROM keys
                LEFT JOIN customers c ON keys.customer_key = c.customer_key GROUP BY 1),
            own AS (SELECT i.channel, sum(i.amount) AS v FROM {source} GROUP BY 1)
        SELECT own.*, theirs.v FROM own
        INNER JOIN theirs ON (own.channel = theirs.channel OR (own.channel IS NULL AND theirs.channel IS NULL))
        ORDER BY 1 LIMIT 500"""


@templates.add
def bins(draw: Draw) -> str:
    return f"""
        WITH bounds AS (SELECT floor(min(amount)) AS low, ceil(max(amount)) AS high,
            floor((max(amount) - min(amount)) / 4) AS width FROM items)
        SELECT CASE WHEN i.amount < low + width THEN 0 WHEN i.amount < low + width * 2 THEN 1
            WHEN i.amount < low + width * 3 THEN 2 ELSE 3 END, count(i.item_key)
        FROM items i CROSS JOIN bounds WHERE {during(draw)} GROUP BY 1 ORDER BY 1 LIMIT 500"""


@templates.add
def median(draw: Draw) -> str:
    return f"""
        SELECT c.segment, percentile_cont(0.5) WITHIN GROUP (ORDER BY i.amount) FROM items i {CUSTOMER}
        WHERE {during(draw)} AND (c.country) IN {countries(draw)} GROUP BY 1 ORDER BY 1 LIMIT 500"""


@templates.add
def suggest(draw: Draw) -> str:
    typed = draw.choice(STATUSES)[draw.randrange(3) :][: draw.randint(2, 4)]
    return f"""
        SELECT i.status FROM items i WHERE lower(i.status) LIKE lower('%{typed}%') GROUP BY 1 ORDER BY 1 LIMIT 50"""
