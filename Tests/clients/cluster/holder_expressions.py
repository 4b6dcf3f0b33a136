"""Deterministic expressions run where the rows are. usage: holder_expressions.py LEIBRIX FOLDER"""

import sys
from functools import partial

from check import check, checked, done, equal
from own_cluster import Cluster, add_file, failure, one, psycopg, until

# Two of their columns exceed cluster.exchange.
ROWS = """SELECT i AS id, DATE '2026-03-01' + (i % 4)::INT AS day, (i % 5)::INT AS shop, i * 7 % 9991 AS cents,
    'h' || i % 7 || '.example/p/' || i AS url, i % 3 = 0 AS paid, nullif(i % 4, 3) * 5e14 AS weight,
    (i % 9 * 1.25)::DECIMAL(8, 2) AS price, ['t' || i % 3, 't' || i % 5] AS tags, (i % 6)::TEXT AS code,
    json_object('plan', 'p' || i % 3, 'seats', i % 4) AS doc,
    TIMESTAMPTZ '1880-01-01 00:00:00+00' + i % 3 * INTERVAL '70 years' AS seen FROM range(120000) r(i)"""
LAYOUTS = {
    "whole": "",
    "by_key": ", shard_by = 'id', shards = 2",
    "by_day": ", time_column = 'day', granularity = 'day', spread = 'round-robin'",
}
DIVIDED = ["by_key", "by_day"]
KEYS = [
    "substr(url, 1, 2)",
    "split_part(url, '.', 1)",
    "initcap(left(url, 4))",
    "regexp_replace(url, '/.*', '')",
    "url ~ '^h[12]'",
    "md5(code)",
    "shop::text",
    "weight::text",
    "day::text",
    "tags::text",
    "code::int + 1",
    "shop || '-' || weight",
    "concat(paid, weight, day)",
    "concat_ws('/', shop, price)",
    "to_char(price, '990.0')",
    "round(shop::numeric / 3, 2)",
    "coalesce(price / nullif(shop, 0), 0)",
    "doc ->> 'plan'",
    "(doc::jsonb ->> 'seats')::int",
    "doc::jsonb @> '{\"seats\": 1}'",
    "json_build_object('paid', paid, 'shop', shop)::text",
    "'t1' = ANY (tags)",
    "'t1' < ALL (tags)",
    "tags[2]",
    "array_to_string(tags, ',')",
    "to_char(seen, 'YYYY HH24:MI')",
    "width_bucket(cents, 0, 10000, 4)",
    "sqrt(shop)",
]
QUERIES = [f"SELECT {key}, sum(cents) FROM sales GROUP BY 1 ORDER BY 1" for key in KEYS] + [
    "SELECT shop, sum(paid::int), sum((cents > 50)::int) FROM sales GROUP BY 1 ORDER BY 1",
    "SELECT shop, stddev(cents), var_pop(price), variance(shop) FILTER (WHERE paid) FROM sales GROUP BY 1 ORDER BY 1",
    "SELECT stddev_pop(weight)::real, corr(cents, id)::real, regr_sxx(id, shop)::real FROM sales",
    "SELECT stddev(cents), stddev_pop(price) FROM sales WHERE id = 7",
    "SELECT sum(cents) FROM sales WHERE shop::text = '3' AND doc ->> 'plan' = 'p1' AND 't1' = ANY (tags)",
    "SELECT id, shop::text, weight::text, concat(weight) FROM sales ORDER BY id DESC LIMIT 10",
    "SELECT id, sum(price) OVER (PARTITION BY id), avg(shop) OVER (PARTITION BY id) FROM sales WHERE id < 9 ORDER BY 1",
    "SELECT count(url), min(n), max(n) FROM (SELECT url, row_number() OVER () AS n FROM sales LIMIT 500 OFFSET 3) s",
    "SELECT count(*) OVER (), row_number() OVER () FROM sales WHERE id < 90 LIMIT 2",
    # A holder would lose the seconds of this offset.
    "SELECT seen::text, concat(seen) FROM sales WHERE id < 3 ORDER BY id",
]
LISTED = ", ".join(str(number) for number in range(0, 4000, 2))
# Each has partials or lookups of its own at the holders.
ACCELERATED = [
    "SELECT shop, min(url), max(url) FILTER (WHERE paid), max(nullif(url, url)) FROM sales GROUP BY 1 ORDER BY 1",
    "SELECT shop, arg_max(url, id), arg_min(cents, id) FILTER (WHERE paid) FROM sales GROUP BY 1 ORDER BY 1",
    "SELECT arg_max(weight, id), arg_min(url, id) FROM sales WHERE shop = 9",
    "SELECT shop, sum(seen - day::timestamptz)::text, avg(day + price * INTERVAL '1 hour' - day::timestamp)::text"
    " FROM sales WHERE id < 900 GROUP BY 1 ORDER BY 1",
    f"SELECT shop, sum(cents) FROM sales WHERE cents IN ({LISTED}) GROUP BY 1 ORDER BY 1",
    f"SELECT shop, count(*) FILTER (WHERE id NOT IN ({LISTED})) FROM sales GROUP BY 1 ORDER BY 1",
    f"SELECT sum(cents) FROM sales WHERE id IN ({LISTED})",
    f"SELECT id FROM sales WHERE id IN ({LISTED}) ORDER BY id DESC LIMIT 3",
]


def agrees(session: psycopg.Connection, sql: str) -> None:
    right = str(session.execute(sql.replace("sales", "whole")).fetchall())
    for name in DIVIDED:
        equal((name, str(session.execute(sql.replace("sales", name)).fetchall())), (name, right))


cluster = Cluster(*sys.argv[1:3])
for worker in cluster.workers:
    worker.command += ["--cluster-exchange", "1MiB"]

with cluster:
    admin = cluster.connect()
    add_file(f"{cluster.lake}/sales", ROWS)
    admin.execute(f"CREATE CATALOG lake WITH (type = 'parquet', uri = 'file://{cluster.lake}', dialect = 'postgres')")
    for dataset, layout in LAYOUTS.items():
        admin.execute(f"CREATE DATASET {dataset} FROM lake.sales WITH (replicas = 1, fallback = false{layout})")
        admin.execute(f"REFRESH DATASET {dataset}")
    until(lambda: one(admin, "SELECT bool_and(serving) FROM leibrix.assignments"))
    admin.execute("SET TimeZone = 'Europe/Berlin'")
    for query in QUERIES + ACCELERATED:
        check(query, partial(agrees, admin, query))

    @checked
    def policy() -> None:
        """a policy that compares with a setting filters at the holders, by the setting's current value"""
        clerk = cluster.user("clerk")
        admin.execute(f"GRANT SELECT ON {', '.join(LAYOUTS)} TO clerk")
        clerk.execute("SET app.shop = '9'")
        for name in LAYOUTS:
            admin.execute(f"CREATE POLICY own ON {name} USING (shop::text = current_setting('app.shop'))")
            counted = f"SELECT count(*) FROM {name}"
            until(lambda counted=counted: not failure(clerk.execute, counted) and one(clerk, counted) == 0)
        for shop in 1, 2:
            clerk.execute(f"SET app.shop = '{shop}'")
            agrees(clerk, "SELECT min(shop), max(url), sum(cents) FROM sales")
            # These would fail on the rows of other shops.
            agrees(clerk, f"SELECT count(*) FROM sales WHERE replace('x' || shop, 'x{shop}', '1')::int = 1")

    @checked
    def reasons() -> None:
        """a refusal and a fallback say what moved the rows"""
        sql = "SELECT max(url) FROM by_key WHERE id + random() >= 0"
        reason = "random() is computed where the session is: it depends on more than its arguments"
        assert reason in str(error := failure(admin.execute, sql)), error
        admin.execute("ALTER DATASET by_key SET (fallback = true)")
        until(lambda: not failure(admin.execute, sql))
        logged = one(admin, "SELECT route_reason FROM leibrix.cluster_queries WHERE route = 'source'")
        assert reason in logged and "READY" not in logged, logged


done()
