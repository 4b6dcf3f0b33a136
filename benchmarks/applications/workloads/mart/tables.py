"""Two facts, items and orders, with a snowflake of products, a history of customers, and daily exchange rates."""

from ...workload import Table, pick, scaled

CHANNELS = ["web", "app", "shop", "phone", "partner"]
STATUSES = ["completed", "shipped", "placed", "returned", "cancelled"]
PRODUCTS, STORES = 5_000, 200
CUSTOMERS_MIN = 10_000
DAYS = "range(DATE '2023-01-01', DATE '2027-01-01', INTERVAL 1 DAY) t(d)"


def tables(scale: float, has_integer_keys: bool) -> list[Table]:
    orders, customers = scaled(700_000, scale), scaled(100_000, scale, CUSTOMERS_MIN)

    def key(kind: str, number: str) -> str:
        return f"({number})::int AS {kind}_key" if has_integer_keys else f"md5('{kind}' || ({number})) AS {kind}_key"

    def order_values(order: str) -> str:
        return f"""
            1704067200 + {order} * 63158400 // {orders} AS s, {pick(customers, order, 6, 2)} AS c,
            {pick(STORES, order, 7, 2)} AS store, {CHANNELS}[1 + {pick(5, order, 8, 2)}] AS channel,
            {STATUSES}[1 + {pick(5, order, 9, 3)}] AS status"""

    order_columns = f"""
        {key("order", "o")}, {key("customer", "c")}, {key("store", "store")},
        make_timestamptz(s * 1000000) AS ordered_at, DATE '1970-01-01' + (s // 86400)::int AS order_date, channel,
        status, 'X' || store % 6 AS currency"""
    selects = {
        "categories": f"SELECT {key('category', 'i')}, 'Category ' || i AS name FROM range(10) t(i)",
        "subcategories": f"""
            SELECT {key("subcategory", "i")}, {key("category", "i % 10")}, 'Subcategory ' || i AS name
            FROM range(60) t(i)""",
        "products": f"""
            SELECT {key("product", "i")}, {key("subcategory", "hash(i) % 60")}, 'Product ' || i AS name,
                'Brand ' || hash(i, 1) % 80 AS brand, (1 + hash(i, 2) % 9000 / 100)::decimal(12, 2) AS cost
            FROM range({PRODUCTS}) t(i)""",
        "stores": f"""
            SELECT {key("store", "i")}, 'Store ' || i AS name, 'Region ' || i % 8 AS region
            FROM range({STORES}) t(i)""",
        "customers": f"""
            SELECT {key("customer", "i")}, 'Customer ' || i AS name, 'C' || {pick(30, "i", 3, 2)} AS country,
                'Segment ' || hash(i, 4) % 5 AS segment, (hash(i, 5) % 500000 / 100)::decimal(12, 2) AS credit_limit
            FROM range({customers}) t(i)""",
        "customer_history": f"""
            SELECT {key("customer", "i")}, 'Tier ' || hash(i, v) % 4 AS tier, valid_from,
                lead(valid_from) OVER (PARTITION BY i ORDER BY v) AS valid_to
            FROM (SELECT i, v, make_timestamptz((1672531200 + CASE WHEN v = 0 THEN 0
                    ELSE 86400 * (165 + 240 * v + hash(i, v) % 200) END)::bigint * 1000000) AS valid_from
                FROM range({customers}) a(i), range(3) b(v) WHERE v <= i % 3)""",
        "days": f"""
            SELECT d::date AS day, year(d)::int AS year, month(d)::int AS month,
                'FY' || year(d + INTERVAL 11 MONTH) || 'Q' || quarter(d + INTERVAL 11 MONTH) AS fiscal_quarter
            FROM {DAYS}""",
        "rates": f"""
            SELECT 'X' || c AS currency, d::date AS rate_date,
                (0.3 + c / 5 + hash(d, c) % 9000 / 1000000)::decimal(12, 6) AS rate
            FROM {DAYS}, range(6) r(c)""",
        "orders": f"""
            SELECT {order_columns}, (hash(o, 10) % 1500 / 100)::decimal(12, 2) AS shipping
            FROM (SELECT o, {order_values("o")} FROM range({orders}) t(o))""",
        "items": f"""
            SELECT {key("item", "i")}, {order_columns}, {key("product", "p")}, q AS quantity,
                (q * (200 + hash(p) % 20000) / 100)::decimal(12, 2) AS amount, (hash(i, 13) % 900)::int AS tax_cents
            FROM (SELECT i, i // 3 AS o, {order_values("(i // 3)")}, {pick(PRODUCTS, "i", 11, 2)} AS p,
                1 + {pick(6, "i", 12, 3)} AS q FROM range({orders * 3}) t(i))""",
    }
    return [Table(name, select) for name, select in selects.items()]
