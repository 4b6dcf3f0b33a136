"""Sums and means of numeric without a precision: acceleration on, against off and PostgreSQL 15, digit for digit.

numeric_sums.py LEIBRIX FOLDER [SEED]
"""

import os
import random
import sys

import source_servers
import visits
from check import checked, done, equal
from own_server import Server

program, folder = sys.argv[1:3]
SEED = int(sys.argv[3]) if len(sys.argv) > 3 else 1
QUERIES = 400 if os.environ.get("LEIBRIX_SOAK") else 16
draw = random.Random(SEED)
print(f"seed {SEED}")

# Each shop has its own largest scale. The odd values come late, where no estimate sees them.
ROWS = f"""
    SELECT setseed({SEED % 1000 / 1000});
    CREATE TABLE sales AS SELECT id, DATE '2025-01-01' + id / 10000 AS day, id % 7 AS shop, 'k' || id % 5 AS kind,
        id % 4 AS qty,
        CASE WHEN id % 7 <> 6 AND id % 11 > 0 THEN round((floor(random() * 900) - 300)::numeric / 7, id % (1 + id % 7))
            END AS price,
        round(random()::numeric * 1e9, 4) / 7 AS share,
        CASE id WHEN 51000 THEN 'NaN' WHEN 51001 THEN 2.5000000000000000000000000 ELSE id % 3 END AS gap,
        CASE id WHEN 51000 THEN 'Infinity' WHEN 51001 THEN '-Infinity' WHEN 51002 THEN 1e-21 WHEN 51003 THEN 1e40
            WHEN 51007 THEN '-Infinity' WHEN 51004 THEN 1.7e18 WHEN 51011 THEN 1.7e18 ELSE 0.5 END AS odd
    FROM generate_series(0, 59999) id"""
SHOPS = "CREATE TABLE shops AS SELECT shop, 'r' || shop % 3 AS region, round(shop / 3.0, shop % 3)::numeric AS rate"
SHOPS += " FROM generate_series(0, 8) shop"
VALUES = [
    "price",
    "price",
    "share",
    "gap",
    "price * qty",
    "price + gap",
    "qty / 4.0",
    "coalesce(price, 0)",
    "CASE WHEN kind = 'k1' THEN price WHEN qty = 2 THEN gap ELSE 0.000 END",
]
KEYS = ["shop", "kind", "day", "shop, kind", "qty > 1"]
FILTERS = ["true", "shop < 3", "kind IN ('k0', 'k3')", "day >= '2025-01-03'", "price > 10", "shop = 6", "id = 70000"]


def random_query(relation):
    def measure():
        only = draw.choice(["", "", "", " FILTER (WHERE kind <> 'k2')"])
        return f"{draw.choice(['sum', 'sum', 'avg'])}({draw.choice(VALUES)}){only}"

    measures = ", ".join([measure(), measure(), *draw.choice([[], [], ["count(DISTINCT id / 3)"]])])
    keys, rows = draw.choice([*KEYS, None]), f"FROM {relation} WHERE {draw.choice(FILTERS)}"
    return f"SELECT {keys}, {measures} {rows} GROUP BY {keys}" if keys else f"SELECT {measures} {rows}"


def agree(sql, is_accelerated=True):
    told = visits.judge(session, sql)
    equal(visits.answer(session, sql)[1], visits.answer(postgres, sql)[1])
    assert not is_accelerated or "providers" in told, f"{sql}: {told}"
    return told


def reruns():
    return visits.value(session, "SELECT count(*) FROM leibrix.queries WHERE route_reason LIKE '%SQLSTATE%'")


with source_servers.postgres() as (postgres, options), Server(program, folder, "--result-cache", "0") as server:
    session = server.connect()
    postgres.execute(f"{ROWS}; {SHOPS}")
    session.execute(f"CREATE CATALOG lake WITH ({options}, dialect = 'postgres')")
    visits.create(session, "sales", "public.sales", "time_column = 'day', granularity = 'day'")
    visits.create(session, "shops", "public.shops", "dialect = 'postgres'")

    @checked
    def seeded():
        """seeded sums and means of a dataset"""
        for _ in range(QUERIES):
            sql = random_query("sales")
            agree(sql, is_accelerated="70000" not in sql)
        equal(reruns(), 0)

    @checked
    def shapes():
        """under joins and UNION ALL, with many groups, and of distinct values"""
        for sql in [
            "SELECT region, sum(price * rate), avg(rate) FROM sales JOIN shops USING (shop) GROUP BY 1",
            "SELECT region, sum(qty * rate) FROM sales JOIN shops USING (shop) GROUP BY 1",
            "SELECT shop, sum(price), avg(price) FROM shops LEFT JOIN sales USING (shop) GROUP BY 1",
            "SELECT kind, sum(price), avg(gap) FROM (TABLE sales UNION ALL TABLE sales) u GROUP BY 1",
            "SELECT id / 2, sum(price), avg(gap) FROM sales WHERE id BETWEEN 50900 AND 51100 GROUP BY 1",
            "SELECT shop, sum(gap) FROM sales GROUP BY 1 ORDER BY 2 DESC LIMIT 2",
            "SELECT shop, sum(DISTINCT qty) FROM sales GROUP BY 1",
        ]:
            agree(sql)
        agree("SELECT shop, sum(DISTINCT round(price, shop)) FROM sales GROUP BY 1", is_accelerated=False)
        equal(reruns(), 0)

    @checked
    def small_groups():
        """means of one value or a few, in the order of their bins"""
        means = "avg(qty), avg(id * 70000::bigint), avg(-qty * 0.001), avg(price), avg((id % 9 - 4)::numeric(5, 2))"
        few = "SELECT * FROM sales WHERE id % 50 < 7"
        for key in "floor(id / 1.0) * 5", "7 - floor(id / 3.0)", "floor(id / 2.0) * -0.5", "floor(id / 7.0) - 0.25":
            for order in "1", "1 DESC, 2":
                sql = f"WITH few AS ({few}) SELECT {key}, {means} FROM few GROUP BY 1 ORDER BY {order}"
                rows = [[repr(row) for row in each.execute(sql)] for each in (session, postgres)]
                assert rows[0] == rows[1], sql
            agree(sql)

    @checked
    def rollup():
        """a rollup has the digits and the scales, also of a column with values that do not fit"""
        measures = "sum(price), sum(gap), sum(odd)"
        session.execute(f"CREATE ROLLUP totals ON sales AS SELECT shop, kind, {measures} FROM sales GROUP BY 1, 2")
        visits.wait_for_rollups(session)
        equal(agree("SELECT kind, avg(price), sum(gap) FROM sales WHERE shop > 0 GROUP BY 1")["route"], "rollup")
        equal(agree("SELECT sum(odd) FROM sales WHERE shop = 4")["route"], "rollup")
        equal(reruns(), 0)
        session.execute("DROP ROLLUP totals")

    @checked
    def unfit():
        """infinities, long numbers and sums that overflow"""
        for shop in 5, 6, 0, 1, 2:
            agree(f"SELECT sum(odd), avg(odd) FROM sales WHERE shop = {shop}")
        agree("SELECT id, sum(odd) FROM sales WHERE id % 20 = 2 GROUP BY 1")
        agree("SELECT sum(share * 1.0000001 / 7 * 1.0001), avg(-share * 0.0000000000000000000000001) FROM sales")
        report = agree("SELECT sum(share * share * share) FROM sales", is_accelerated=False)
        assert "48 behind" in report["not partials"]

    @checked
    def table():
        """seeded sums of a table, whose largest scale goes with the row that has it"""
        session.execute("CREATE TABLE copies AS SELECT s.* FROM sales s, generate_series(1, 4)")
        for _ in range(QUERIES // 4):
            visits.judge(session, random_query("copies"))
        total = "SELECT sum(gap)::text FROM copies WHERE id <> 51000"
        assert "providers" in visits.judge(session, total)
        equal(visits.value(session, total), "240006." + "0" * 25)
        session.execute("DELETE FROM copies WHERE id = 51001")
        equal(visits.value(session, total), "239996")


done()
