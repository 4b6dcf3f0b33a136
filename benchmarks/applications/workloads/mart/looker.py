"""Time bounds as subqueries, months as text, symmetric aggregates, pivots and derived tables."""

from ...workload import Draw, Query, Templates
from .filters import channels, period

MONTH_START = "date_trunc('month', i.ordered_at AT TIME ZONE 'America/Chicago')"
MONTH = f"to_char({MONTH_START}, 'YYYY-MM')"
LIMIT = "FETCH NEXT 500 ROWS ONLY"
templates = Templates()


def during(draw: Draw, days: int = 365) -> str:
    start = f"TIMESTAMP '{period(draw, days)[0]}'"
    return f"""(i.ordered_at >= (SELECT {start} AT TIME ZONE 'America/Chicago')
        AND i.ordered_at < (SELECT ({start} + ({days} || ' day')::interval) AT TIME ZONE 'America/Chicago'))"""


@templates.add
def months(draw: Draw) -> str:
    return f"""
        SELECT {MONTH}, coalesce(sum(i.amount), 0), count(*) FROM items i
        WHERE {during(draw)} AND i.channel IN {channels(draw)} GROUP BY {MONTH_START} ORDER BY 1 DESC {LIMIT}"""


@templates.add
def counts(draw: Draw) -> str:
    return f"""
        SELECT c.country, count(DISTINCT c.customer_key), count(DISTINCT i.order_key), coalesce(sum(i.amount), 0)
        FROM items i LEFT JOIN customers c ON i.customer_key = c.customer_key WHERE {during(draw)}
        GROUP BY 1 ORDER BY 2 DESC {LIMIT}"""


@templates.add
def symmetric(draw: Draw) -> Query:
    """Sums each order's shipping once despite the fan-out: as distinct values that a hash of the key sets apart."""
    where = during(draw, 90)

    def spelled(key_hash: str, wide_type: str) -> str:
        shipping = f"CAST(floor(coalesce(o.shipping, 0) * (1000000 * 1.0)) AS {wide_type})"
        return f"""
            SELECT i.channel, coalesce(sum(i.amount), 0),
                coalesce(CAST(sum(DISTINCT {shipping} + {key_hash}) - sum(DISTINCT {key_hash}) AS double precision)
                    / CAST(1000000 * 1.0 AS double precision), 0)
            FROM items i LEFT JOIN orders o ON i.order_key = o.order_key WHERE {where} GROUP BY 1 ORDER BY 1 {LIMIT}"""

    digest = "md5(o.order_key::varchar)"
    high, low = (f"('x' || {digits})::bit(64)::bigint::decimal(65, 0)" for digits in (digest, f"substr({digest}, 17)"))
    return Query(
        spelled(f"{high} * 18446744073709551616 + {low}", "decimal(65, 0)"),
        duckdb=spelled("(md5_number(o.order_key::varchar) >> 30)::hugeint", "hugeint"),
    )


@templates.add
def margin(draw: Draw) -> str:
    return f"""
        SELECT p.brand, coalesce(sum(i.amount - i.quantity * p.cost), 0)
        FROM items i LEFT JOIN products p ON i.product_key = p.product_key WHERE {during(draw)}
        GROUP BY 1 ORDER BY 2 DESC {LIMIT}"""


@templates.add
def tiers(draw: Draw) -> str:
    return f"""
        SELECT CASE WHEN i.amount < 50 THEN 'Below 50' WHEN i.amount >= 50 AND i.amount < 200 THEN '50 to 199'
            WHEN i.amount >= 200 THEN '200 or Above' ELSE 'Undefined' END, count(*)
        FROM items i WHERE {during(draw)} GROUP BY 1 ORDER BY 1 {LIMIT}"""


@templates.add
def pivot(draw: Draw) -> str:
    return f"""
        SELECT * FROM (
            SELECT *, dense_rank() OVER (ORDER BY m DESC) AS row_rank,
                dense_rank() OVER (ORDER BY region) AS column_rank
            FROM (SELECT {MONTH} AS m, s.region, coalesce(sum(i.amount), 0) AS v
                FROM items i LEFT JOIN stores s ON i.store_key = s.store_key WHERE {during(draw)} GROUP BY 1, 2) a) b
        WHERE row_rank <= 500 AND column_rank <= 50 ORDER BY row_rank"""


@templates.add
def derived(draw: Draw) -> str:
    return f"""
        WITH facts AS (SELECT customer_key, min(ordered_at) AS first_at, count(DISTINCT order_key) AS n FROM items
            GROUP BY 1)
        SELECT CASE WHEN facts.n > 5 THEN 'Yes' ELSE 'No' END, coalesce(sum(i.amount), 0)
        FROM items i LEFT JOIN facts ON i.customer_key = facts.customer_key WHERE {during(draw, 90)}
        GROUP BY 1 ORDER BY 1 {LIMIT}"""
