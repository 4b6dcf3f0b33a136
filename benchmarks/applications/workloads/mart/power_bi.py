"""DirectQuery: each table as a subquery, casts to decimal, and joins that match NULL with NULL."""

from ...workload import Draw, Templates
from .filters import channels, period, segments

FACTS = """(select t.customer_key, t.product_key, t.store_key, t.order_key, t.order_date, t.channel, t.quantity,
    t.amount from items t) f"""
templates = Templates()


def during(draw: Draw) -> str:
    return "f.order_date >= date '{}' and f.order_date < date '{}'".format(*period(draw))


def filtered(draw: Draw) -> str:
    return f"{during(draw)} and f.channel in {channels(draw)}"


def dimension(table: str, key: str) -> str:
    return f"left outer join {table} d on (f.{key} = d.{key})"


def visual(keys: str, measure: str, columns: str, joins: str, where: str) -> str:
    shown, grouping = (f"{keys}, ", f"group by {keys}") if keys else ("", "")
    return f"""
        select * from (select {shown}{measure} as a0
            from (select {columns} from {FACTS} {joins} where {where}) rows1 {grouping}) v
        where not v.a0 is null limit 1000001"""


@templates.add
def card(draw: Draw) -> str:
    return visual("", "sum(cast(quantity as decimal))", "f.quantity", "", filtered(draw))


@templates.add
def calendar(draw: Draw) -> str:
    year = f"cast(d.year as decimal) = cast({draw.choice([2024, 2025])} as decimal)"
    join, where = "left outer join days d on (f.order_date = d.day)", f"{year} and f.channel in {channels(draw)}"
    return visual("year, month", "sum(amount)", "f.amount, d.year, d.month", join, where)


@templates.add
def by_region(draw: Draw) -> str:
    join = dimension("stores", "store_key")
    return visual("region", "sum(cast(quantity as decimal))", "f.quantity, d.region", join, filtered(draw))


@templates.add
def null_safe(draw: Draw) -> str:
    join = "left outer join stores d on (f.store_key = d.store_key or f.store_key is null and d.store_key is null)"
    return visual("region", "sum(amount)", "f.amount, d.region", join, filtered(draw))


@templates.add
def distinct(draw: Draw) -> str:
    measure = "count(distinct customer_key) + max(case when customer_key is null then 1 else 0 end)"
    return visual("channel", measure, "f.customer_key, f.channel", "", during(draw))


@templates.add
def sliced(draw: Draw) -> str:
    joins = f"""{dimension("products", "product_key")} left outer join customers c on (f.customer_key = c.customer_key)
        left outer join days k on (f.order_date = k.day)"""
    where = f"c.segment in {segments(draw)} and k.year = {draw.choice([2024, 2025])}"
    return visual("brand", "sum(amount)", "f.amount, d.brand", joins, where)


@templates.add
def top_customers(draw: Draw) -> str:
    return f"""
        select name, sum(amount) as a0
        from (select f.amount, d.name from {FACTS} {dimension("customers", "customer_key")} where {during(draw)}) rows1
        group by name order by a0 desc, name limit 1001"""
