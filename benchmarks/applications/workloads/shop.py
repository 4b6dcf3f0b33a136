"""RTABench's queries on generated orders, items and events, with other dates and ids in each round.

The queries are read from a checkout of timescale/rtabench, which has them in each system's spelling.
"""

import datetime
import re
from functools import partial
from pathlib import Path

from ..workload import Draw, Phase, Query, Table, Template, Workload, fraction, scaled

CUSTOMERS, PRODUCTS = 1_102, 9_255
COUNTRIES = ["Switzerland", "Germany", "France", "Spain", "Italy", "Austria"]
TERMINALS = ["Berlin", "Hamburg", "Munich", "London", "Paris", "Rome", "Oslo", "Bern", "Lyon", "Graz"]
STATUSES = ['["Delayed", "Priority"]', '["Delayed"]', '["Priority"]', '["Normal"]', '["Normal"]']


def query_files(checkout: Path) -> list[Path]:
    return sorted(checkout.glob("postgres/queries/0*.sql"))


def workload(scale: float, checkout: Path) -> Workload:
    orders = scaled(700_000, scale)
    placed = f"""
        CREATE TABLE placed AS
        SELECT i::int AS order_id, (1 + hash(i) % {CUSTOMERS})::int AS customer_id,
            TIMESTAMPTZ '2024-01-01 00:00:00+00' + to_seconds(i * 31536000 // {orders}) AS created_at
        FROM range(1, {orders + 1}) t(i)"""
    templates: dict[str, Template] = {
        path.stem[:30]: partial(varied_query, checkout, path.name, orders) for path in query_files(checkout)
    }
    phases = [Phase("after learning", 5, 3)]
    return Workload("shop", tables(), templates, phases, intermediates=[placed], has_clickhouse=True)


def tables() -> list[Table]:
    customers = f"""
        SELECT i::int AS customer_id, 'name ' || i AS name, DATE '1945-01-01' + (hash(i) % 22000)::int AS birthday,
            i || '@example.com' AS email, 'street ' || i AS address, 'town' || i % 200 AS city,
            (10000 + i)::text AS zip, 'state' || i % 30 AS state, {COUNTRIES}[1 + i % 6] AS country
        FROM range(1, {CUSTOMERS + 1}) t(i)"""
    products = f"""
        SELECT i::int AS product_id, 'product ' || i AS name, repeat('about it ', 8) || i AS description,
            CASE WHEN i % 12 = 0 THEN 'Electronics' ELSE 'kind' || i % 12 END AS category,
            (1 + hash(i) % 90000 / 100)::decimal(10, 2) AS price, (hash(i, 1) % 1000)::int AS stock
        FROM range(1, {PRODUCTS + 1}) t(i)"""
    items = f"""
        SELECT order_id, (1 + (hash(order_id) + k * 37) % {PRODUCTS})::int AS product_id,
            (1 + hash(order_id, k) % 10)::int AS amount
        FROM (SELECT order_id, unnest(range(1 + (hash(order_id, 1) % 19)::int))::ubigint AS k FROM placed) ORDER BY 1"""
    events = f"""
        SELECT order_id, k::int AS counter,
            created_at + to_milliseconds(k * 9000000 + (hash(order_id, k) % 7000000)::int) AS event_created,
            CASE WHEN k = 0 THEN 'Created' WHEN k = 1 AND order_id % 20 > 0 THEN 'Shipped'
                WHEN k = n - 1 AND order_id % 15 > 0 THEN 'Delivered' WHEN k % 2 = 0 THEN 'Departed'
                ELSE 'Arrived' END AS event_type,
            (hash(order_id, k, 1) % 50 / 10)::float AS satisfaction,
            ['ana', 'ron', 'bo', 'cy', 'di'][1 + (hash(order_id, k, 2) % 5)::int] || hash(order_id, k, 3) % 200
                AS processor,
            CASE WHEN {fraction("order_id, k", 4)} < .1 THEN 'p' || hash(order_id, k, 5) % 200 END AS backup_processor,
            ('{{"status": ' || {STATUSES}[1 + (hash(order_id, k, 6) % 5)::int]
                || ', "weight": ' || hash(order_id) % 30000
                || ', "terminal": "' || {TERMINALS}[1 + (hash(order_id, k, 7) % 10)::int] || '"}}')::json
                AS event_payload
        FROM (SELECT *, unnest(range(n)) AS k FROM (SELECT *, 8 + (hash(order_id, 2) % 19)::int AS n FROM placed))
        ORDER BY event_created"""
    keyed = [
        ("customers", customers, "customer_id"),
        ("products", products, "product_id"),
        ("orders", "FROM placed", "order_id"),
        ("order_items", items, "order_id, product_id"),
    ]
    return [Table(name, select, primary_key=key, sort_key=key) for name, select, key in keyed] + [
        Table(
            "order_events",
            events,
            sort_key="order_id, event_created",
            low_cardinality=["event_type", "processor"],
            jsonb=["event_payload"],
        )
    ]


def varied_query(checkout: Path, file: str, orders: int, draw: Draw) -> Query:
    shift = datetime.timedelta(days=draw.round_number + 1)
    order, customer = draw.randint(1, orders), draw.randint(1, CUSTOMERS)

    def shifted(date: re.Match[str]) -> str:
        # Towards the middle of the year that has rows.
        return f"'{datetime.date.fromisoformat(date[1]) + (shift if date[1] < '2024-11' else -shift)}"

    def spelling(system: str) -> str:
        sql = re.sub(r"'(202[45]-\d\d-\d\d)", shifted, (checkout / system / "queries" / file).read_text())
        sql = re.sub(r"(order_id ?= ?'?)\d+", rf"\g<1>{order}", sql)
        return re.sub(r"(customer_id ?= ?)124", rf"\g<1>{customer}", sql).strip().rstrip(";")

    return Query(spelling("postgres"), spelling("duckdb"), spelling("clickhouse"))
