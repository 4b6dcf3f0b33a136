"""Random queries, users, settings, appends, deletes and restarts: acceleration on against off.

random_sequences.py LEIBRIX FOLDER [QUERIES] [SEED]
"""

import collections
import datetime as dt
import os
import random
import sys
from functools import partial

import visits
from check import check, check_routes, done, equal, sized
from own_server import Server

program, folder = sys.argv[1:3]
count = int(sys.argv[3]) if len(sys.argv) > 3 else sized(80, 300)
seed = int(sys.argv[4]) if len(sys.argv) > 4 else 1
dice = random.Random(seed)
lake = f"{folder}/lake"
routes = collections.Counter()

DATASETS = {
    "daily": "time_column = 'ts', granularity = 'day', dialect = 'postgres'",
    "weekly": "time_column = 'tz', granularity = 'week'",
    "whole": "dialect = 'postgres'",
}
KEYS = [
    "country",
    "device",
    "date_trunc('day', {t})",
    "date_trunc('week', {t})",
    "{t}::date",
    "upper(device)",
    "paid",
    "date_trunc('month', {t})",
    "extract(dow FROM {t})",
    "date_trunc('hour', {t})",
    "v.product",
    "qty / 3",
    "floor(amount / 250.0)",
    "to_char({t}, 'YYYY-MM')",
    "date_trunc('day', {t} + interval '90 minutes')",
    "page",
    "coalesce(country, device)",
    "CASE WHEN weight > 50 THEN 'heavy' END",
    "date_trunc('week', {t} + interval '1 day')",
]
MEASURES = [
    "count(*)",
    "sum(amount)",
    "avg(amount)",
    "count(amount)",
    "sum(qty)",
    "avg(qty)",
    "max(amount)",
    "min(weight)",
    "sum(weight)",
    "avg(weight)",
    "count(DISTINCT device)",
    "min(country)",
    "max({t})",
    "sum(amount * qty)",
    "count(DISTINCT visitor)",
    "count(DISTINCT page)",
    "count(*) FILTER (WHERE paid)",
    "sum(visitor)",
    "bool_or(paid)",
    "sum(CASE WHEN paid THEN amount ELSE 0 END)",
    "avg(CASE WHEN qty > 6 THEN amount ELSE 1 END)",
    "sum(DISTINCT qty)",
    "count(DISTINCT visitor) FILTER (WHERE qty = 1)",
    "sum(qty) / nullif(count(paid), 0)",
    "stddev(weight)",
    "sum(1)",
    "avg(amount) FILTER (WHERE country = 'DE')",
]
JOINED_MEASURES = ["sum(qty * price)", "count(kind)", "avg(price)", "max(kind)", "sum(amount) FILTER (WHERE price > 5)"]
JOINS = ["p.product = v.product"] * 2 + [
    "p.product = v.product + 5 AND country = 'DE'",
    "(p.product = v.product OR p.product IS NULL AND v.product IS NULL)",
]
FILTERS = [
    "country = 'DE'",
    "device <> 'desk'",
    "country IN ('ab', 'c')",
    "country IN ('a', 'bc')",
    "country IS NULL",
    "(country = '' OR device = 'phone')",
    "country NOT IN ('a', 'b', 'c', 'd', 'e', 'f')",
    "paid",
    "amount > 400",
    "qty BETWEEN 2 AND 5",
    "page LIKE '%1_'",
    "extract(hour FROM {t}) < 9",
    "{t} IS NOT NULL",
    "country = 'nowhere'",
    "v.product IN (SELECT product FROM products WHERE price < 6)",
    "id > 5000000",
    "EXISTS (SELECT FROM products e WHERE e.product = v.product AND price > 3)",
    "NOT EXISTS (SELECT FROM products e WHERE e.product = v.qty + 4)",
    "country IS NOT DISTINCT FROM 'a'",
]
# Each column is an expression that folds to another column, under the name of a third.
SHADOWED = (
    "(SELECT CASE 'device' WHEN 'country' THEN country ELSE device END AS country, coalesce(NULL, country) AS device, "
    "qty * 1 AS product, product + 0 AS qty, id - 0 AS visitor, visitor * 1 AS id, ts, tz, d, page, amount, weight, "
    "paid FROM daily)"
)
# The user ben may not read `visitor`. What he asks must neither show it nor spoil the others' answers about it.
BORROWED = [
    "SELECT sum(visitor), max(visitor) FROM (SELECT id * 1 AS visitor, {t} FROM daily) v WHERE {range}",
    "SELECT count(DISTINCT visitor) FROM (SELECT id + 0 AS visitor, {t} FROM daily) v WHERE {range}",
]
# They read the session's zone, though no type in them is a timestamp with time zone to DuckDB.
ZONED = [
    "SELECT count(*) FROM daily WHERE ('[' || d::text || ',)')::tstzrange @> '[2025-10-25 00:00+00,)'::tstzrange",
    "SELECT to_char(d, 'DD OF'), count(*) FROM daily WHERE {range} GROUP BY 1",
]


def pick(items, most):
    """The first items are the likeliest, as on a dashboard, so that rollups come to cover many queries."""
    chosen = (items[int(len(items) * dice.random() ** 2.5)] for _ in range(dice.randint(0, most)))
    return list(dict.fromkeys(chosen))


def moment(least, most):
    minutes = dice.choice([0, 0, 0, 60 * dice.randrange(24), dice.randrange(1440)])
    return dt.datetime.fromisoformat(visits.FIRST_DAY) + dt.timedelta(days=dice.randint(least, most), minutes=minutes)


def time_filter():
    low, high = moment(-1, 6), moment(5, 14)
    return dice.choice(
        [
            "true",
            f"{{t}} >= '{low}' AND {{t}} < '{high}'",
            f"{{t}} BETWEEN timestamp '{low}' AND timestamp '{high}'",
            f"{{t}} > timestamptz '{low}+00'",
            f"date '{high.date()}' >= {{t}}",
            f"{{t}}::date = '{low.date()}'",
            f"date_trunc('day', {{t}}) >= '{low.date()}'",
        ]
    )


def make_tile():
    """A query with {range} for its time filter."""
    relation = dice.choice([*DATASETS, "daily", "daily_view", "source", SHADOWED])
    keys, measures = pick(KEYS, 2), pick(MEASURES, 3) or ["count(*)"]
    join = dice.choice([""] * 6 + ["JOIN", "LEFT JOIN", "RIGHT JOIN"])
    if join:
        join += " products p ON " + dice.choice(JOINS)
        keys, measures = keys[:1] + ["kind"], measures + pick(JOINED_MEASURES, 1)
    items = ", ".join(f"{item} AS c{index}" for index, item in enumerate(keys + measures))
    body = f"FROM {relation} v {join} WHERE " + " AND ".join(["{range}"] + pick(FILTERS, 2))
    listed, places = ", ".join(keys), ", ".join(str(index + 1) for index in range(len(keys)))
    grouped = f"SELECT {items} {body}" + (f" GROUP BY {places}" if keys else "")
    forms = [grouped] * 6 + [
        f"SELECT * FROM ({grouped}) q WHERE c0 IS NOT NULL",
        grouped + " HAVING count(qty) > 90",
        f"SELECT * FROM (WITH q AS ({grouped}) SELECT * FROM q UNION ALL SELECT * FROM q) u",
    ]
    if keys:
        forms += [
            f"SELECT DISTINCT {listed} {body}",
            f"SELECT {items} {body} GROUP BY ROLLUP ({listed})",
            f"{grouped} ORDER BY count(*) DESC, {places} LIMIT 5",
        ]
    common = "WITH source AS (SELECT * FROM daily) " if relation == "source" else ""
    return common + dice.choice(forms), dice.choice(["ts", "ts", "tz", "d"])


def change_data(admin):
    """Appends a file, rewrites one with fewer rows, or removes one."""
    day, salt = dice.randrange(15), dice.randrange(2)
    path = f"{lake}/visits/{day}{'_late' * salt}.parquet"
    if salt and os.path.exists(path):
        os.remove(path)
    else:
        visits.write(path, f"FROM ({visits.day_rows(day, salt)}) WHERE id % 13 <> {dice.randrange(13)}")
    for name in DATASETS:
        admin.execute(f"REFRESH DATASET {name}")


def set_up_evictions(server):
    """A tenant with memory for a third of `daily`. The queries' ranges move its epochs in and out."""
    quota = visits.value(server, "SELECT bytes FROM leibrix.datasets WHERE dataset = 'daily'") * 2 // 5
    small = server.tenant("small", f"dataset_memory = '{quota >> 10}KB', folders = ['{lake}']")
    small.execute(f"CREATE CATALOG lake WITH (type = 'parquet', uri = 'file://{lake}')")
    small.execute(f"CREATE DATASET daily FROM lake.visits WITH ({DATASETS['daily']})")
    small.execute("REFRESH DATASET daily")


def set_up(admin):
    visits.create_lake(admin, lake)
    for name, options in DATASETS.items():
        visits.create(admin, name, options=options)
    for name, time in ("weekly", "date_trunc('hour', tz)"), ("whole", "ts::date"):
        admin.execute(
            f"CREATE ROLLUP {name}_sums ON {name} AS SELECT {time}, country, device, sum(amount), sum(qty), "
            f"max(amount), min(weight), sum(weight) FROM {name} GROUP BY 1, 2, 3"
        )
    admin.execute("CREATE VIEW daily_view AS SELECT * FROM daily WHERE device <> 'phone'")
    admin.execute("CREATE USER ana PASSWORD 'p'")
    admin.execute(f"GRANT SELECT ON {', '.join(DATASETS)}, products, daily_view TO ana")
    admin.execute(f"CREATE USER ben PASSWORD 'p'; GRANT SELECT ON {', '.join(DATASETS)} TO ben")
    admin.execute("REVOKE SELECT (visitor) ON daily FROM ben")


def ask_about_labels_and_zones(session, ben):
    where = time_filter()
    for tile in BORROWED:
        borrowed = tile.replace("{range}", where).replace("{t}", "ts")
        own = borrowed.replace("id * 1 AS ", "").replace("id + 0 AS ", "")
        for who, sql in dice.sample([(session, own), (ben, borrowed)], 2):
            visits.judge(who, sql)
    with session.transaction(force_rollback=True):
        session.execute("SET LOCAL sql_dialect = postgres")
        for zone in dice.sample(["UTC", "Asia/Tokyo", "America/New_York"], 2):
            session.execute(f"SET LOCAL TimeZone = '{zone}'")
            for tile in ZONED:
                visits.judge(session, tile.replace("{range}", "d > '2025-10-23'"))


def run(server, queries, tiles):
    sessions = [server.connect(), server.connect("ana")]
    small, plain = server.connect("small"), server.connect()
    plain.execute("SET acceleration = off")
    asked, ben = [], server.connect("ben")
    for number in range(queries):
        session, event = dice.choice(sessions), dice.random()
        if number % 50 == 0:
            ask_about_labels_and_zones(session, ben)
        if event < 0.012:
            change_data(sessions[0])
            small.execute("REFRESH DATASET daily")
        elif event < 0.03:
            server.execute(
                f"UPDATE products SET kind = 'kind {dice.randrange(4)}' WHERE product = {dice.randrange(11)}"
            )
        elif event < 0.08:
            session.execute(f"SET TimeZone = '{dice.choice(['UTC', 'UTC', 'UTC', 'Europe/Berlin', 'Asia/Kolkata'])}'")
        elif event < 0.1:
            session.execute(f"SET sql_dialect = {dice.choice(['auto', 'auto', 'postgres', 'duckdb'])}")
        if not tiles or dice.random() < 0.4:
            tiles.append(make_tile())
        tile, time = dice.choice(tiles)
        repeats = asked and dice.random() < 0.15
        asked.append(
            dice.choice(asked[-8:]) if repeats else tile.replace("{range}", time_filter()).replace("{t}", time)
        )
        routes[visits.judge(session, asked[-1])["route"]] += 1
        if "FROM daily v " in asked[-1] and "products" not in asked[-1]:
            routes[visits.explain(small, asked[-1])["route"]] += 1
            visits.assert_agree(visits.answer(small, asked[-1]), visits.answer(plain, asked[-1]), asked[-1])
    # Either would hide a wrong rewrite behind a right answer.
    equal(server.execute("SELECT * FROM leibrix.rollups WHERE state IN ('QUARANTINED', 'FAILED')").fetchall(), [])
    equal(server.execute("SELECT query FROM leibrix.queries WHERE route_reason LIKE '%SQLSTATE%'").fetchall(), [])
    assert "partials.quarantined" not in open(f"{server.folder}/log").read()


print(f"seed {seed}")
recent = collections.deque(maxlen=12)
per_start = (count + 1) // 2 if count <= 300 else 500
for start in range(0, count, per_start):
    with Server(program, f"{folder}/server") as running:
        if start == 0:
            set_up(running.connect())
            set_up_evictions(running)
        check(f"queries from {start}", partial(run, running, min(per_start, count - start), recent))
print(dict(routes))
check_routes(
    "each route was taken", lambda: equal(set(routes) - {"source"}, {"cache", "rollup", "partials", "local", "split"})
)
done()
