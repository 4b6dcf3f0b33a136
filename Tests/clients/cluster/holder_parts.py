"""Holders plan their part of a statement as one server does. usage: holder_parts.py LEIBRIX FOLDER"""

import os
import re
import sys
from functools import partial

from check import check, checked, done, equal
from lakes import duckdb
from own_cluster import Cluster, add_file, failure, get, one, psycopg, until

# A column of lines exceeds cluster.exchange. Some orders have no lines, and some lines no order or a NULL.
FILES = {
    "orders": """SELECT i AS id, (i % 7)::INT AS shop, DATE '2026-03-01' + (i % 4)::INT AS day, 'c' || i % 900 AS buyer,
        [{'label': 'gift', 'amount': i % 3}, {'label': 'fee', 'amount': i % 5}] AS extras FROM range(60000) r(i)""",
    "lines": """SELECT i AS id, nullif(100 + i // 4, 777)::INT AS order_id, (i % 11)::INT AS item,
        (1 + i % 3)::INT AS qty, (i % 97 * 0.25)::DECIMAL(8, 2) AS price FROM range(240000) r(i)""",
    "shops": "SELECT i::INT AS id, 'town ' || i % 3 AS town FROM range(6) r(i)",
    "rates": "SELECT (i % 11)::INT AS item, DATE '2026-03-01' + (i // 11)::INT AS since, i AS rate FROM range(33) r(i)",
}
DATASETS = {
    "whole.orders": "replicas = 2",
    "whole.lines": "replicas = 2",
    "sharded.orders": "shard_by = 'id', shards = 2, replicas = 1",
    "sharded.lines": "shard_by = 'order_id', shards = 2, replicas = 1",
    "spread.orders": "time_column = 'day', granularity = 'day', spread = 'round-robin', replicas = 1",
    "spread.lines": "replicas = 2",
    "shops": "replicas = 2",
    "rates": "replicas = 2",
}
JOINED = "@.lines l JOIN @.orders o ON o.id = l.order_id"
OF_ORDER = "FROM @.lines l WHERE l.order_id = o.id"
BY_TOWN = f"SELECT town, count(*), sum(qty) FROM {JOINED} JOIN shops s ON s.id = o.shop GROUP BY 1 ORDER BY 1"
# No row of these leaves its shard.
AT_SHARDS = [
    BY_TOWN,
    "SELECT shop, sum(qty), avg(price) FROM @.orders o, @.lines l WHERE o.id = l.order_id GROUP BY 1 ORDER BY 1",
    f"SELECT shop, count(*) FROM @.orders o WHERE EXISTS (SELECT {OF_ORDER} AND item = 3) GROUP BY 1 ORDER BY 1",
    f"SELECT count(*) FROM @.orders o WHERE NOT EXISTS (SELECT {OF_ORDER})",
    f"SELECT shop, sum((SELECT sum(qty * price) {OF_ORDER})) FROM @.orders o GROUP BY 1 ORDER BY 1",
    f"SELECT sum(t.item) FROM @.orders o LEFT JOIN LATERAL (SELECT item {OF_ORDER} ORDER BY id LIMIT 1) t ON true",
    f"SELECT id, (SELECT count(*) {OF_ORDER}) FROM @.orders o WHERE id IN (5, 777, 900) ORDER BY 1",
    f"SELECT count(*) FROM @.orders o WHERE shop > ALL (SELECT item {OF_ORDER})",
    "SELECT n, count(*) FROM (SELECT order_id, count(*) AS n FROM @.lines GROUP BY 1) t GROUP BY 1 ORDER BY 1",
    "SELECT sum(n) FROM (SELECT rank() OVER (PARTITION BY order_id ORDER BY qty) AS n FROM @.lines) t",
    """SELECT shop, sum(share), stddev(n) FROM (SELECT o.id, shop, sum(price / 3.0) AS share, count(*) AS n
        FROM @.lines l LEFT JOIN @.orders o ON o.id = l.order_id JOIN shops s ON s.id = o.shop GROUP BY 1, 2) t
        GROUP BY 1 ORDER BY 1""",
    f"""SELECT day,
        sum(qty * (SELECT rate FROM rates r WHERE r.item = l.item AND since <= day ORDER BY since DESC LIMIT 1))
        FROM {JOINED} WHERE day >= '2026-03-02' AND day < now() GROUP BY 1 ORDER BY 1""",
    f"SELECT l.id, buyer FROM {JOINED} WHERE shop = 2 ORDER BY price DESC, l.id LIMIT 5 OFFSET 2",
    f"SELECT count(DISTINCT buyer), sum(qty) FROM {JOINED} WHERE qty <> 1 AND 10 / (qty - 1) > 1",
    """SELECT day, sum((SELECT (e).amount FROM unnest(extras) u(e) WHERE (e).label = 'fee')) FROM @.orders
        WHERE day BETWEEN '2026-03-02' AND '2026-03-03' GROUP BY 1 ORDER BY 1""",
    """SELECT d, count(o.id) FROM generate_series(TIMESTAMP '2026-02-28', '2026-03-02', '1 day') d
        LEFT JOIN (@.orders o JOIN shops s ON s.id = o.shop) ON o.day::timestamp = d GROUP BY 1 ORDER BY 1""",
]
# Each would be wrong if the holders ran all of it. They read few rows.
ACROSS_SHARDS = [
    """SELECT n, count(*) FROM (SELECT o.id, count(*) AS n FROM @.lines l LEFT JOIN @.orders o ON o.id = l.order_id
        WHERE order_id > 59990 GROUP BY 1) t GROUP BY 1 ORDER BY 1""",
    "SELECT s.id, count(o.id) FROM shops s LEFT JOIN @.orders o ON o.shop = s.id AND o.id < 3 GROUP BY 1 ORDER BY 1",
    """SELECT id, id IN (SELECT order_id FROM @.lines WHERE id BETWEEN 2700 AND 2720)
        FROM @.orders WHERE id < 9 ORDER BY 1""",
    "SELECT id, (SELECT count(*) FROM @.lines l WHERE item = shop AND l.id < 99) FROM @.orders WHERE id < 9 ORDER BY 1",
    "SELECT count(*) FROM @.orders o JOIN @.lines l ON l.order_id = o.id + 101 WHERE o.id < 50 AND l.id < 999",
    "SELECT count(DISTINCT s.id) FROM @.orders o, (SELECT id FROM shops LIMIT 1) s WHERE o.id < 50",
    f"SELECT count(*) FROM {JOINED} WHERE o.id < 200 AND day < 'tomorrow'::date",
]


def agrees(session: psycopg.Connection, sql: str, *layouts: str) -> None:
    right = session.execute(sql.replace("@", "whole")).fetchall()
    for layout in layouts:
        equal((layout, session.execute(sql.replace("@", layout)).fetchall()), (layout, right))


def route(session: psycopg.Connection, sql: str) -> str:
    return str(session.execute("EXPLAIN ROUTE " + sql.replace("@", "sharded")).fetchall())


def counted(name: str) -> int:
    texts = [get(worker.ports["http"], "/metrics")[1] for worker in cluster.workers]
    return sum(int(re.findall(rf"^leibrix_{name}_total (\d+)", text, re.MULTILINE)[0]) for text in texts)


def runs_at_shards(sql: str) -> None:
    before = counted("parts_planned")
    agrees(admin, sql, "sharded")
    assert counted("parts_planned") > before, route(admin, sql)
    retried = one(admin, "SELECT max(route_reason) FROM leibrix.cluster_queries WHERE route_reason LIKE '%failed%'")
    equal(retried, None)


cluster = Cluster(*sys.argv[1:3])
for worker in cluster.workers:
    worker.command += ["--cluster-exchange", "256KiB", "--result-cache", "0"]

with cluster:
    admin = cluster.connect()
    for name, query in FILES.items():
        add_file(f"{cluster.lake}/{name}", query)
    admin.execute(f"CREATE CATALOG lake WITH (type = 'parquet', uri = 'file://{cluster.lake}', dialect = 'postgres')")
    admin.execute("CREATE SCHEMA whole; CREATE SCHEMA sharded; CREATE SCHEMA spread")
    for name, options in DATASETS.items():
        admin.execute(f"CREATE DATASET {name} FROM lake.{name.split('.')[-1]} WITH ({options}, fallback = false)")
    for name in DATASETS:
        admin.execute(f"REFRESH DATASET {name}")
    until(lambda: one(admin, "SELECT bool_and(serving) FROM leibrix.assignments"))
    until(lambda: "no current replica" not in route(admin, BY_TOWN) + route(admin, AT_SHARDS[11]))
    admin.execute("SET TimeZone = 'Asia/Tokyo'")
    for query in AT_SHARDS:
        check(" ".join(query.split()), partial(runs_at_shards, query))
    for query in ACROSS_SHARDS:
        check(" ".join(query.split()), partial(agrees, admin, query, "sharded"))

    @checked
    def pruning() -> None:
        """a part asks only the shards of its keys, and the periods of its times"""
        assert "pruned by the shard key" in route(admin, AT_SHARDS[6])
        for sql, periods in (AT_SHARDS[11], 3), (AT_SHARDS[14], 2), (BY_TOWN, 4):
            agrees(admin, sql, "spread")
            plan = route(admin, sql.replace("@", "spread"))
            assert "planned by the holders" in plan and f"over {periods} of 4 periods" in plan, plan

    @checked
    def choices() -> None:
        """a replica's row gets one choice among equal rows, and not one at each holder"""
        chosen = "(SELECT s.id, since FROM shops s, LATERAL (SELECT since FROM rates WHERE item = s.id LIMIT 1) r) c"
        sql = f"SELECT since, count(*) FROM @.orders o JOIN {chosen} ON c.id = o.shop GROUP BY 1"
        assert "replica of rates" not in route(admin, sql), route(admin, sql)

    @checked
    def kept() -> None:
        """a holder keeps the plan of a part that comes again"""
        before = counted("part_plan_hits")
        until(lambda: agrees(admin, BY_TOWN, "sharded") or counted("part_plan_hits") > before)

    @checked
    def generic() -> None:
        """one plan at a holder serves a part whatever its literals are"""
        values = iter(range(10**6))
        conditions = "l.id < {n} AND item IN ({day}, 5, 7) AND price < {n}.5"
        sql = f"SELECT shop, count(*), sum(qty) FROM {JOINED} WHERE {conditions} GROUP BY 1 ORDER BY 1"

        def is_planned_for_new_values() -> bool:
            before, number = counted("parts_planned"), next(values)
            agrees(admin, sql.format(n=50000 + number, day=1 + number % 4), "sharded")
            return counted("parts_planned") > before

        assert is_planned_for_new_values()
        until(lambda: not any([is_planned_for_new_values() for _ in range(5)]))

    report = f"""SELECT shop, sum(total), max(items) FROM (SELECT o.id, shop, town, sum(qty * price / 7.0) AS total,
        string_agg(DISTINCT md5(item::text), ',' ORDER BY md5(item::text)) AS items
        FROM {JOINED} JOIN shops s ON s.id = o.shop GROUP BY 1, 2, 3) t WHERE town <> '{{}}' GROUP BY 1 ORDER BY 1"""

    def read_stored_rows(session: psycopg.Connection) -> None:
        turns = iter(range(10**6))
        before = counted("part_stored_reads")
        until(
            lambda: (
                agrees(session, report.format(f"town {next(turns) % 9}"), "sharded")
                or counted("part_stored_reads") > before + 4
            )
        )

    @checked
    def stored() -> None:
        """holders store a costly subquery of their own rows, and it follows a refresh"""
        read_stored_rows(admin)
        more = FILES["lines"].replace("range(240000)", "range(240000, 240040)").replace("100 + i", "i % 99")
        add_file(f"{cluster.lake}/lines", more)
        for layout in "whole", "sharded":
            admin.execute(f"REFRESH DATASET {layout}.lines")
        until(lambda: one(admin, "SELECT bool_and(serving) FROM leibrix.assignments"))
        read_stored_rows(admin)

    @checked
    def full_refresh() -> None:
        """after REFRESH FULL of a dimension, no holder joins its old rows"""
        [file] = [entry.path for entry in os.scandir(f"{cluster.lake}/shops")]
        for word in "city", "port":
            before = os.stat(file)
            duckdb.sql(f"COPY ({FILES['shops'].replace('town ', word + ' ', 1)}) TO '{file}'")
            os.utime(file, ns=(before.st_atime_ns, before.st_mtime_ns))
            admin.execute("REFRESH DATASET shops FULL")
            for _ in range(6):
                towns = [row[0] for row in admin.execute(BY_TOWN.replace("@", "sharded"))]
                equal(towns, [f"{word} {number}" for number in range(3)])
        until(lambda: "replica of shops" in route(admin, BY_TOWN))

    @checked
    def sent_dimension() -> None:
        """a dimension that a holder lacks is sent, and EXPLAIN says why"""
        admin.execute("CREATE DATASET lone_shops FROM lake.shops WITH (replicas = 1)")
        admin.execute("REFRESH DATASET lone_shops")
        sql = BY_TOWN.replace("shops", "lone_shops")
        agrees(admin, sql, "sharded")
        assert "a holder has no current replica of lone_shops" in route(admin, sql), route(admin, sql)

    @checked
    def policies() -> None:
        """policies hold in a part and over its stored rows, and no expression meets a hidden row"""
        clerk = cluster.user("clerk")
        admin.execute("GRANT USAGE ON SCHEMA whole, sharded TO clerk")
        admin.execute("GRANT SELECT ON ALL TABLES IN SCHEMA public, whole, sharded TO clerk")
        for layout in "whole", "sharded":
            admin.execute(f"CREATE POLICY own ON {layout}.orders TO clerk USING (shop = 1)")
            admin.execute(f"CREATE POLICY own ON {layout}.lines TO clerk USING (item IN (SELECT id FROM shops))")
            seen = f"SELECT max(shop), max(item) FROM {JOINED}".replace("@", layout)
            until(lambda seen=seen: not failure(clerk.execute, seen) and clerk.execute(seen).fetchone() == (1, 5))
        assert "planned by the holders" in route(clerk, BY_TOWN)
        for sql in [*AT_SHARDS, *(report.format(number) for number in range(4))]:
            agrees(clerk, sql, "sharded")
        only_own = "replace('x' || shop, 'x1', '1')::int"
        agrees(clerk, f"SELECT {only_own}, count(*) FROM {JOINED} WHERE {only_own} = 1 GROUP BY 1", "sharded")
        agrees(clerk, f"SELECT count(*) FROM {JOINED} WHERE format('%s', shop) <> '' AND {only_own} = 1", "sharded")
        equal(one(admin, "SELECT count(*) FROM leibrix.cluster_queries WHERE route_reason LIKE '%failed%'"), 0)


done()
