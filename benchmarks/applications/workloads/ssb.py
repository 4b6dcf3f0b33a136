"""Order lines with four dimensions and yyyymmdd date keys, and 13 queries after the Star Schema Benchmark."""

from ..workload import Draw, Table, Templates, Workload, scaled

MONTHS = "Jan Feb Mar Apr May Jun Jul Aug Sep Oct Nov Dec".split()
JOINS = {
    "dates": "lo_orderdate = d_datekey",
    "customer": "lo_custkey = c_custkey",
    "supplier": "lo_suppkey = s_suppkey",
    "part": "lo_partkey = p_partkey",
}
templates = Templates()


def workload(scale: float) -> Workload:
    customers, suppliers, parts = scaled(15_000, scale, 1_000), scaled(1_000, scale, 500), scaled(100_000, scale, 5_000)
    dates = """
        SELECT strftime(d, '%Y%m%d')::int AS d_datekey, d::date AS d_date, year(d)::int AS d_year,
            strftime(d, '%Y%m')::int AS d_yearmonthnum, strftime(d, '%b%Y') AS d_yearmonth,
            (dayofyear(d) // 7 + 1)::int AS d_weeknuminyear
        FROM range(DATE '1992-01-01', DATE '1999-01-01', INTERVAL 1 DAY) t(d)"""
    part = f"""
        SELECT i::int AS p_partkey, 'M' || m AS p_mfgr, 'M' || m || c AS p_category,
            'M' || m || c || (10 + hash(i, 7) % 40) AS p_brand1
        FROM (SELECT i, 1 + hash(i, 5) % 5 AS m, 1 + hash(i, 6) % 5 AS c FROM range(1, {parts + 1}) t(i))"""
    lineorder = f"""
        SELECT o::int AS lo_orderkey, (1 + i % 4)::int AS lo_linenumber,
            (1 + hash(o, 8) % {customers})::int AS lo_custkey, p::int AS lo_partkey,
            (1 + hash(i, 9) % {suppliers})::int AS lo_suppkey,
            (year(d) * 10000 + month(d) * 100 + day(d))::int AS lo_orderdate, q::int AS lo_quantity,
            (q * price)::int AS lo_extendedprice, cut::int AS lo_discount,
            (q * price * (100 - cut) // 100)::int AS lo_revenue, (price * 6 // 10)::int AS lo_supplycost
        FROM (SELECT i, i // 4 AS o, 1 + hash(i, 10) % {parts} AS p, 90000 + hash(p) % 110000 AS price,
                1 + hash(i, 11) % 50 AS q, hash(i, 12) % 11 AS cut, DATE '1992-01-01' + (hash(o, 13) % 2406)::int AS d
            FROM range({scaled(3_000_000, scale)}) t(i))"""
    tables = [
        Table("dates", dates),
        Table("customer", companies("Customer", "c", "c_custkey", customers, stream=1)),
        Table("supplier", companies("Supplier", "s", "s_suppkey", suppliers, stream=3)),
        Table("part", part),
        Table("lineorder", lineorder),
    ]
    return Workload("ssb", tables, templates)


def companies(label: str, prefix: str, key: str, count: int, stream: int) -> str:
    return f"""
        SELECT i::int AS {key}, '{label} ' || i AS {prefix}_name, 'Region ' || n % 5 AS {prefix}_region,
            'Nation ' || n AS {prefix}_nation, 'City ' || n || '-' || hash(i, {stream}) % 10 AS {prefix}_city
        FROM (SELECT i, hash(i, {stream + 1}) % 25 AS n FROM range(1, {count + 1}) t(i))"""


def star(dimensions: str, keys: str, measure: str, where: str, order: str = "") -> str:
    names = dimensions.split()
    source = f"FROM lineorder, {', '.join(names)} WHERE {' AND '.join(JOINS[name] for name in names)} AND {where}"
    if not keys:
        return f"SELECT {measure} AS total {source}"
    return f"SELECT {keys}, {measure} AS total {source} GROUP BY {keys} ORDER BY {order or keys}"


def year(draw: Draw) -> int:
    return draw.randint(1992, 1997)


def six_years(draw: Draw) -> str:
    first = draw.randint(1992, 1993)
    return f"d_year >= {first} AND d_year <= {first + 5}"


def two_years(draw: Draw) -> str:
    first = year(draw)
    return f"(d_year = {first} OR d_year = {first + 1})"


def span(draw: Draw, column: str, low: int, high: int, width: int) -> str:
    first = draw.randint(low, high)
    return f"{column} BETWEEN {first} AND {first + width}"


def region(draw: Draw) -> str:
    return f"'Region {draw.randrange(5)}'"


def nation(draw: Draw) -> str:
    return f"'Nation {draw.randrange(25)}'"


def category(draw: Draw) -> str:
    return f"M{draw.randint(1, 5)}{draw.randint(1, 5)}"


def makers(draw: Draw) -> str:
    return "(" + " OR ".join(f"p_mfgr = 'M{maker}'" for maker in draw.sample(range(1, 6), 2)) + ")"


def both_sides(column: str, value: str) -> str:
    return f"c_{column} = {value} AND s_{column} = {value}"


def cities(draw: Draw) -> str:
    number, (first, second) = draw.randrange(25), draw.sample(range(10), 2)
    return " AND ".join(
        f"({side}_city = 'City {number}-{first}' OR {side}_city = 'City {number}-{second}')" for side in "cs"
    )


def discounts(draw: Draw, where: str) -> str:
    measure = "sum(lo_extendedprice::bigint * lo_discount)"
    return star("dates", "", measure, f"{where} AND {span(draw, 'lo_discount', 1, 7, 2)}")


def brands(draw: Draw, where: str) -> str:
    return star("dates part supplier", "d_year, p_brand1", "sum(lo_revenue)", f"{where} AND s_region = {region(draw)}")


def trade(level: str, where: str) -> str:
    keys = f"c_{level}, s_{level}, d_year"
    return star("customer supplier dates", keys, "sum(lo_revenue)", where, "d_year, total DESC")


def profit(keys: str, where: str) -> str:
    return star("dates customer supplier part", keys, "sum(lo_revenue - lo_supplycost)", where)


@templates.add
def q1_1(draw: Draw) -> str:
    return discounts(draw, f"d_year = {year(draw)} AND lo_quantity < {draw.randint(22, 28)}")


@templates.add
def q1_2(draw: Draw) -> str:
    month = year(draw) * 100 + draw.randint(1, 12)
    return discounts(draw, f"d_yearmonthnum = {month} AND {span(draw, 'lo_quantity', 10, 40, 9)}")


@templates.add
def q1_3(draw: Draw) -> str:
    week = f"d_weeknuminyear = {draw.randint(2, 50)} AND d_year = {year(draw)}"
    return discounts(draw, f"{week} AND {span(draw, 'lo_quantity', 10, 40, 9)}")


@templates.add
def q2_1(draw: Draw) -> str:
    return brands(draw, f"p_category = '{category(draw)}'")


@templates.add
def q2_2(draw: Draw) -> str:
    prefix, first = category(draw), draw.randint(10, 42)
    return brands(draw, f"p_brand1 BETWEEN '{prefix}{first}' AND '{prefix}{first + 7}'")


@templates.add
def q2_3(draw: Draw) -> str:
    return brands(draw, f"p_brand1 = '{category(draw)}{draw.randint(10, 49)}'")


@templates.add
def q3_1(draw: Draw) -> str:
    return trade("nation", f"{both_sides('region', region(draw))} AND {six_years(draw)}")


@templates.add
def q3_2(draw: Draw) -> str:
    return trade("city", f"{both_sides('nation', nation(draw))} AND {six_years(draw)}")


@templates.add
def q3_3(draw: Draw) -> str:
    return trade("city", f"{cities(draw)} AND {six_years(draw)}")


@templates.add
def q3_4(draw: Draw) -> str:
    return trade("city", f"{cities(draw)} AND d_yearmonth = '{draw.choice(MONTHS)}{year(draw)}'")


@templates.add
def q4_1(draw: Draw) -> str:
    return profit("d_year, c_nation", f"{both_sides('region', region(draw))} AND {makers(draw)}")


@templates.add
def q4_2(draw: Draw) -> str:
    where = f"{both_sides('region', region(draw))} AND {two_years(draw)} AND {makers(draw)}"
    return profit("d_year, s_nation, p_category", where)


@templates.add
def q4_3(draw: Draw) -> str:
    places = f"c_region = {region(draw)} AND s_nation = {nation(draw)}"
    return profit("d_year, s_city, p_brand1", f"{places} AND {two_years(draw)} AND p_category = '{category(draw)}'")
