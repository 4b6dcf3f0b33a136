"""A fact with dimensions whose keys repeat, are NULL or are missing, and random statements. Seed `dice` first."""

import random

import visits
from lakes import psycopg

dice = random.Random()
DAYS, DAY_ROWS = 3, 20_000


def sale_rows(day, rows=DAY_ROWS):
    def draw(number, values):
        return f"(hash(i * 32 + {number} + {day << 24}) % {values})::INT"

    # The clocks of Berlin go back on the second day.
    return f"""
        SELECT *, (t AT TIME ZONE 'UTC')::DATE AS d FROM (SELECT {day * 10**6} + i AS id,
            ({day * 10**6} + i) // 3 AS head,
            TIMESTAMPTZ '2025-10-25 00:00:00+00' + INTERVAL ({day * 24}) HOUR + to_seconds(i * 86400 //
            {rows} // 20 * 20) AS t,
            CASE WHEN {draw(0, 40)} > 0 THEN make_timestamp(2025, 1, 1 + {draw(1, 28)}, 0, 0, 0) END AS shipped,
            nullif({draw(2, 330)} - 5, 7) AS product, nullif({draw(3, 12)}, 3)::SMALLINT AS store,
            CASE WHEN {draw(4, 30)} > 0 THEN md5(({draw(5, 2200)})::TEXT) END AS customer,
            md5(({draw(6, 500)})::TEXT)::UUID AS device, ['EUR', 'USD', 'CHF', NULL][1 + {draw(7, 4)}] AS currency,
            ({draw(8, 9000)} / 100)::DECIMAL(10, 2) AS amount, {draw(9, 6)} AS qty,
            ['0', '-0', '1.5', 'nan', '-2', NULL][1 + {draw(10, 6)}]::DOUBLE AS ratio,
            ['1', '22', 'n/a', '-4'][1 + {draw(11, 4)}] AS code, 'note ' || {draw(12, 50000)} AS note,
            ('{{"a":"x' || {draw(13, 5)} || '","n":' || {draw(14, 900)} || ',"z":' || i || '}}')::JSON AS attrs
        FROM range({rows}) r(i))"""


# As PostgreSQL and DuckDB both read them. Each becomes a dataset, and a table with the suffix _t.
DIMENSIONS = {
    "products": """SELECT nullif(i, 11)::BIGINT AS id, 'p' || i AS name, nullif(i % 7, 6)::INT AS kind,
        (i % 50)::DECIMAL(6, 2) AS cost, (i % 40)::INT AS maker FROM generate_series(0, 299) r(i) WHERE i % 13 > 0""",
    "makers": "SELECT i::INT AS id, 'land ' || i % 5 AS land FROM generate_series(0, 35) r(i)",
    "stores": "SELECT nullif(i, 9)::SMALLINT AS id, 'region ' || i % 3 AS region FROM generate_series(0, 9) r(i)",
    "customers": """SELECT md5(i::TEXT) AS id, 'c' || i AS name, nullif('s' || i % 4, 's3') AS segment,
        (i % 12)::SMALLINT AS store FROM generate_series(0, 1999) r(i)""",
    "devices": "SELECT md5(i::TEXT)::UUID AS id, 'os ' || i % 3 AS os FROM generate_series(0, 449) r(i)",
    "rates": """SELECT c AS currency, DATE '2025-10-24' + i::INT AS d, (1 + i + length(c))::DECIMAL(6, 3) AS rate
        FROM generate_series(0, 2) r(i), (VALUES ('EUR'), ('USD'), ('GBP')) v(c)""",
    "tiers": """SELECT md5(i::TEXT) AS id, 'tier ' || (i + v) % 3 AS tier, v = 1 AS is_current,
        TIMESTAMPTZ '2025-10-25 06:00:00+00' + v * INTERVAL '20 hours' AS since,
        CASE WHEN v = 0 THEN TIMESTAMPTZ '2025-10-26 02:00:00+00' END AS until
        FROM generate_series(0, 1499) r(i), generate_series(0, 1) w(v)""",
    "tags": (
        "SELECT nullif(i / 2 - i % 2 / 2.0, 5)::INT AS product, 'tag ' || i % 3 AS tag"
        " FROM generate_series(0, 199) r(i)"
    ),
}

# A join: its input, its condition, what it gives to group by, to add up, and to filter by; and the join that it needs.
PRODUCT = (
    ["p.kind", "p.name", "p.id", "coalesce(p.kind, -1)"],
    ["p.cost", "p.cost * s.qty"],
    [
        "p.kind = {n}",
        "p.id < 40",
        "p.name LIKE 'p1%'",
        "p.kind IS NULL",
        "p.id = 2{n}",
        "(p.kind = 1 OR s.qty = 2)",
        "p.name = 'none'",
    ],
)
CUSTOMER = ["c.segment", "c.id", "upper(c.name)"], ["c.store"], ["c.segment = 's1'", "c.name = 'c1{n}'", "c.id IS NULL"]
TIER = ["h.tier"], [], ["h.tier <> 'tier 1'"]
JOINS = [
    ("{products} p", "p.id = s.product", *PRODUCT, None),
    ("{products} p", "p.id = s.product AND p.kind < 4", *PRODUCT, None),
    ("{products} p", "p.id = s.product + 1 AND p.cost > s.amount", *PRODUCT, None),
    ("{products} p", "p.id = s.product AND s.qty > 1", *PRODUCT, None),
    ("{makers} m", "m.id = p.maker", ["m.land"], [], ["m.land = 'land {n}'"], "p"),
    (
        "(SELECT a.id, 1 AS one, coalesce(b.land, 'none') AS land, b.land AS plain FROM {products} a"
        " LEFT JOIN {makers} b ON b.id = a.maker WHERE a.cost > 3) v",
        "v.id = s.product", ["v.land", "v.one", "v.plain"], ["v.one"], ["v.land = 'none'", "v.one IS NULL"], None,
    ),
    (
        "(SELECT a.id, b.land FROM {makers} b JOIN {products} a ON b.id = a.maker) v",
        "v.id = s.product", ["v.land"], [], ["v.land > 'land 2'"], None,
    ),
    ("{stores} o", "o.id = s.store", ["o.region"], [], ["o.region = 'region 1'"], None),
    ("{stores} o", ("(o.id = s.store OR o.id IS NULL AND s.store"
                   " IS NULL)"), ["o.region", "o.id"], [], ["o.id > 2"], None),
    ("{stores} o", "o.id IS NOT DISTINCT FROM c.store", ["o.region"], [], ["o.region <> 'region 0'"], "c"),
    ("{customers} c", "c.id = s.customer", *CUSTOMER, None),
    ("{customers} c", "c.id = s.customer AND c.store = s.store", *CUSTOMER, None),
    ("{devices} e", "e.id = s.device", ["e.os"], [], ["e.os = 'os 1'"], None),
    ("{rates} x", "x.currency = s.currency AND x.d = s.d", ["x.rate"], ["s.amount * x.rate"], ["x.rate > 5"], None),
    ("{rates} x", "x.currency = 'EUR' AND x.d = s.t::date", ["x.rate"], ["x.rate"], ["x.rate < 6"], None),
    ("{tiers} h", "h.id = s.customer AND s.t >= h.since AND (s.t < h.until OR h.until IS NULL)", *TIER, None),
    ("{tiers} h", "h.id = s.customer AND s.t > h.since AND s.t <= coalesce(h.until, '2030-01-01')", *TIER, None),
    ("{tiers} h", "h.id = s.customer AND s.t BETWEEN h.since AND coalesce(h.until, '2030-01-01')", *TIER, None),
    ("{tiers} h", "h.id = s.customer AND h.is_current", *TIER, None),
    ("{tags} g", "g.product = s.product", ["g.tag"], [], ["g.tag = 'tag 1'"], None),
]  # fmt: skip
KEYS = [
    "s.store", "s.currency", "s.head", "s.customer", "s.attrs->>'a'", "s.ratio::text", "s.qty % 2 + length(s.code)",
    "to_timestamp((extract(epoch FROM s.t)::int / 7200) * 7200)",
    "date_bin('100 minutes', s.t, TIMESTAMPTZ '2025-01-01 00:07:00+00')",
    "to_char(s.t AT TIME ZONE 'Europe/Berlin', 'DD HH24')",
    "floor(extract(epoch FROM (s.t AT TIME ZONE 'Europe/Berlin') - TIMESTAMP '2025-01-01') / 5000)::int",
    "extract(day FROM s.shipped)::int + s.qty",
    "CASE WHEN s.amount < 30 THEN 'low' WHEN s.currency = 'EUR' THEN 'euro' END",
    "CASE WHEN s.code <> 'n/a' THEN s.code::int END",
]  # fmt: skip
MEASURES = [
    "count(*)", "count(DISTINCT s.customer)", "median(s.amount)", "min(s.note)", "max(upper(s.note))", "avg(s.qty)",
    "sum((s.attrs->>'n')::int)", "bool_or(s.qty > 4)", "max(s.device::text)", "min(s.t::date)", "count(s.product)",
]  # fmt: skip
FILTERS = [
    "s.qty > {n}", "s.t >= '2025-10-26 0{n}:30:00+00'", "s.ratio >= 0", "s.ratio <> 0", "s.ratio < 'nan'",
    "s.ratio = -0.0",
    "(s.qty = 1 OR s.currency = 'USD' AND s.amount > 40)", "NOT (s.qty = 1 OR s.store = 2)", "s.attrs->>'a' = 'x{n}'",
    "s.note LIKE '%{n}7'", "(s.t AT TIME ZONE 'Europe/Berlin') > '2025-10-26 02:30'",
    "s.product IN (SELECT id FROM {products} WHERE kind = {n})",
    "s.product NOT IN (SELECT id FROM {products} WHERE kind = {n})",
    "s.product IN (SELECT product FROM {tags} WHERE tag = 'tag 2')",
    "(s.qty = 0 OR s.store IN (SELECT id FROM {stores}))",
    "EXISTS (SELECT 1 FROM {customers} k WHERE k.id = s.customer AND k.segment = 's2')",
    "NOT EXISTS (SELECT 1 FROM {tags} k WHERE k.product = s.product)",
    "(s.qty = 0 OR EXISTS (SELECT 1 FROM {products} k WHERE k.id = s.product AND k.cost > s.amount))",
]  # fmt: skip


def create(admin, lake, of_fact="", of_dimensions=""):
    for day in range(DAYS):
        visits.write(f"{lake}/sales/{day}.parquet", sale_rows(day))
    for name, rows in DIMENSIONS.items():
        visits.write(f"{lake}/{name}/all.parquet", rows)
    admin.execute(f"CREATE CATALOG lake WITH (type = 'parquet', uri = 'file://{lake}')")
    visits.create(admin, "sales", "sales", "time_column = 't', granularity = 'day', dialect = 'postgres'" + of_fact)
    for name in DIMENSIONS:
        visits.create(admin, name, name, "dialect = 'postgres'" + of_dimensions)
        admin.execute(f"CREATE TABLE {name}_t AS SELECT * FROM {name}")


def some(items, most):
    return dice.sample(items, min(dice.randint(0, most), len(items)))


def join_tree(fact):
    """The FROM clause, the conditions that belong to it, and its keys, values and filters."""
    text, aliases, conditions, keys, values, filters = f"{fact} s", set(), [], [], [], []
    for relation, condition, more_keys, more_values, more_filters, needed in some(JOINS, 4):
        alias = relation.split()[-1]
        if alias in aliases or needed and needed not in aliases:
            continue
        aliases.add(alias)
        kind = dice.choice(
            ["JOIN", "LEFT JOIN", "LEFT JOIN", "CROSS JOIN"] if " OR " not in condition else ["LEFT JOIN"]
        )
        if kind == "CROSS JOIN":
            text = f"{text} CROSS JOIN {relation}"
            conditions.append(condition)
        else:
            text = f"{text} {kind} {relation} ON {condition}"
        keys, values, filters = keys + more_keys, values + more_values, filters + more_filters
    return text, conditions, keys, values, filters


def aggregate(source, where, keys, values):
    groups = some(keys * 3 + KEYS, 2)
    calls = [f"sum({value})" for value in values] + [f"count(DISTINCT {key})" for key in keys]
    measures = some(calls + MEASURES, 2) + ["sum(s.amount)"]
    names = ", ".join(f"{item} AS c{index}" for index, item in enumerate(groups + measures))
    places = ", ".join(str(index + 1) for index in range(len(groups)))
    if groups and dice.random() < 0.1:
        sql = (
            f"SELECT DISTINCT {', '.join(f'{key} AS c{index}' for index, key in enumerate(groups))}"
            f" FROM {source} WHERE {where}"
        )
        return f"SELECT count(*), count(DISTINCT c0), max(c0::text) FROM ({sql}) q"
    sql = f"SELECT {names} FROM {source} WHERE {where}" + (f" GROUP BY {places}" if groups else "")
    if not {"s.head", "s.customer", "c.id", "upper(c.name)"} & set(groups):
        return sql
    last = f"c{len(groups) + len(measures) - 1}"
    digest = " || ".join(f"coalesce(c{index}::text, '')" for index in range(len(groups) + len(measures)))
    return dice.choice(
        [
            f"{sql} ORDER BY {last} DESC, {places} LIMIT 15",
            f"SELECT count(*), sum({last}), sum(hashtext({digest})) FROM ({sql}) q",
        ]
    )


def first_rows(source, where, keys):
    key = dice.choice(keys + ["s.store", "s.currency, s.qty", "s.product % 5"])
    order = dice.choice(
        ["s.t DESC", "s.t", "s.shipped DESC", "s.shipped", "s.shipped DESC NULLS LAST", "s.amount DESC"]
    )
    ranked = f"SELECT s.id, s.t, {{}} OVER (PARTITION BY {key} ORDER BY {order}{{}}) AS n FROM {source} WHERE {where}"
    return dice.choice(
        [
            f"SELECT DISTINCT ON ({key}) s.id, s.note FROM {source} WHERE {where} ORDER BY {key}, {order}, s.id",
            f"SELECT id FROM ({ranked.replace('{}', 'row_number()', 1).replace('{}', ', s.id')}) q"
            f" WHERE n <= {dice.choice([1, 1, 2])}",
            f"SELECT count(*), sum(id) FROM ({ranked.replace('{}', 'rank()', 1).replace('{}', '')}) q WHERE n = 1",
            "SELECT z.id, q.id FROM stores z LEFT JOIN LATERAL (SELECT s.id FROM sales s"
            f" WHERE s.store = z.id AND s.qty > {{n}}"
            f" ORDER BY {order}, s.id LIMIT 1) q ON true",
        ]
    )


def layered():
    """Views with constants, COALESCE and CASE between outer joins; and branches that may be empty."""
    column = dice.choice(["1", "coalesce(s.qty, -1)", "CASE WHEN s.store IS NULL THEN 0 ELSE 1 END", "s.qty"])
    view = f"(SELECT o.region, {column} AS x, s.amount FROM {{stores}} o LEFT JOIN sales s ON s.store = o.id + {{n}}) v"
    regions = "(VALUES ('region 0'), ('region 1'), ('nowhere')) r(region)"
    branch = (
        "SELECT ratio, qty, store,"
        " CASE WHEN qty < 3 THEN INTERVAL '1 month' ELSE INTERVAL '30 days' END AS span FROM sales"
    )
    union = (
        f"(SELECT u.*, 'EUR'::text AS unit FROM ({branch} WHERE qty > {{n}} UNION ALL {branch} WHERE store = 99) u) v"
    )
    where = dice.choice(["true", "qty > 9", "store = 1"])
    return dice.choice(
        [
            f"SELECT r.region, count(v.x), sum(v.x), count(DISTINCT v.x), count(*), sum(v.amount) FROM {regions}"
            f" LEFT JOIN {view} ON v.region = r.region"
            f" WHERE {dice.choice(['true', 'v.x IS NULL', 'v.x = 0', 'v.x < 1'])} GROUP BY 1",
            f"SELECT count(*), count(DISTINCT unit), max(unit), bool_or(true) FROM {union} WHERE {where}",
            f"SELECT {dice.choice(['ratio::text', 'span::text', 'extract(month FROM span)::int'])},"
            f" count(*) FROM {union} WHERE {where} GROUP BY 1",
            f"SELECT o.region || v.ratio::text, count(*) FROM {union} JOIN {{stores}} o ON o.id = v.store GROUP BY 1",
            "WITH w AS (SELECT qty + 1 AS q, store, amount FROM sales WHERE product > {n}) SELECT a.store,"
            " a.v / b.v FROM"
            " (SELECT store, sum(amount) AS v FROM w WHERE q > 3 GROUP BY 1) a JOIN (SELECT store, sum(q)"
            " AS v FROM w GROUP BY 1) b USING (store)",
        ]
    )


def statement(fact="sales", suffixes=("", "_t")):
    source, conditions, keys, values, filters = join_tree(fact)
    where = " AND ".join(conditions + some(filters * 3 + FILTERS, 2)) or "true"
    kind = dice.random()
    if kind < 0.1:
        sql = layered()
    elif kind < 0.22:
        sql = first_rows(source, where, [key for key in keys if key not in ("c.id", "upper(c.name)")])
    elif kind < 0.28:
        # A row with several partners has them in any order.
        columns = ", ".join(["s.id", *(key for key in some(keys, 2) if key not in ("g.tag", "h.tier"))])
        sql = f"SELECT {columns} FROM {source} WHERE {where} ORDER BY s.t DESC, s.id LIMIT 9 OFFSET {{n}}"
    else:
        sql = aggregate(source, where, keys, values)
    for name in DIMENSIONS:
        sql = sql.replace(f"{{{name}}}", name + dice.choice(suffixes))
    return sql.replace("{n}", str(dice.randrange(6)))


def restrict_viewer(admin):
    for name in "sales", *DIMENSIONS, *(f"{name}_t" for name in DIMENSIONS):
        admin.execute(f"GRANT SELECT ON {name} TO viewer")
    for name, condition in [
        ("products", "kind <> 2"),
        ("products_t", "maker IN (SELECT id FROM makers_t WHERE land <> 'land 1')"),
        ("customers_t", "store < 8"),
        ("tags", "tag <> 'tag 0'"),
    ]:
        if name.endswith("_t"):
            admin.execute(f"ALTER TABLE {name} ENABLE ROW LEVEL SECURITY")
        admin.execute(f"CREATE POLICY own ON {name} TO viewer USING ({condition})")


def change(admin, lake):
    """Keys come to repeat, go missing and come back."""
    number = dice.randrange(40)
    if dice.random() < 0.15:
        rows = f"SELECT * FROM ({DIMENSIONS['makers']}) WHERE id <> {number}"
        visits.write(f"{lake}/makers/all.parquet", rows + dice.choice(["", " UNION ALL SELECT 3, 'land 9'"]))
        admin.execute("REFRESH DATASET makers")
        return
    admin.execute(
        dice.choice(
            [
                f"UPDATE products_t SET kind = {number % 7}, cost = cost + 1 WHERE id % 9 = {number % 9}",
                f"UPDATE customers_t SET segment = 'new {number}' WHERE store = {number % 12}",
                f"DELETE FROM products_t WHERE id = {number}",
                "INSERT INTO products_t SELECT * FROM products WHERE id = 50",
                "DELETE FROM products_t; INSERT INTO products_t SELECT * FROM products",
                f"UPDATE stores_t SET id = {number % 12} WHERE region = 'region 2' AND id < 5",
                "TRUNCATE stores_t; INSERT INTO stores_t SELECT * FROM stores",
                f"UPDATE tiers_t SET until = since + interval '{18 + number % 4} hours'"
                " WHERE NOT is_current AND id < '1'",
                f"UPDATE makers_t SET land = 'land {number % 5}' WHERE id = {number}",
            ]
        )
    )


def compare(admin, viewer, lake, count):
    known = []
    for number in range(count):
        if number % 30 == 0:
            zone = dice.choice(["UTC", "Europe/Berlin"])
            for session in admin, viewer:
                session.execute(f"SET TimeZone = '{zone}'")
        if dice.random() < 0.25:
            change(admin, lake)
        # A statement that comes again meets its plan and its memos, with other rows in its dimensions.
        known = known[-5:] + [dice.choice(known) if known and dice.random() < 0.3 else statement()]
        try:
            visits.judge(viewer if dice.random() < 0.25 else admin, known[-1])
        except psycopg.Error as error:
            raise AssertionError(f"{error}: {known[-1]}") from error
