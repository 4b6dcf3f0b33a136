"""Events in every encoding, and random tiles over them. Seed `dice` first."""

import datetime as dt
import random

import visits
from check import equal

dice = random.Random()

# The clocks go back on October 26 in Berlin, and on November 2 in North America.
FIRST_DAY, DAYS = dt.datetime(2025, 10, 24), 12
ZONES = ["UTC", "UTC", "America/New_York", "Europe/Berlin", "Asia/Kathmandu", "America/St_Johns"]


def day_rows(day, salt=0, thinning=1):
    """Day 2 has two row groups, and day 3 is not in the order of time. Some columns are constant or NULL for a day."""
    rows = (130_000 if day == 2 else 20_000) // thinning

    def draw(number, values, skew=1):
        share = f"hash(i * 32 + {number} + {(day * 10 + salt) << 24}) % 65521 / 65521"
        return f"floor({values} * pow({share}, {skew}))::BIGINT"

    second = draw(0, 86400) if day == 3 else f"i * 86400 // {rows}"
    return f"""
        SELECT *, ts AT TIME ZONE 'UTC' AS tz, ts::DATE AS d FROM (SELECT
            TIMESTAMP '{FIRST_DAY}' + INTERVAL ({day}) DAY + to_seconds({second}) AS ts,
            {draw(1, 3000, 2)}::INT AS account, 'org ' || {draw(2, 900)} AS org,
            CASE WHEN {draw(3, 50)} > 0 THEN md5(({draw(4, 40000, 2)})::TEXT)::UUID END AS person,
            (hash(i // 3 + {day} * 100000) >> 1)::BIGINT - 4000000000000000000 AS visit,
            {draw(5, 60000)} - 70 AS visitor, 'a long phrase, number ' || {draw(6, 65000)} || '/' || i % 3 AS phrase,
            ['DE', 'ab', 'a', 'bc', '', NULL, 'Café', 'a land of day {day // 4}'][1 + {draw(7, 8, 2)}] AS country,
            CASE WHEN {day} = 1 THEN 'phone' WHEN {day} <> 4 THEN ['phone', 'desk'][1 + {draw(8, 2)}] END AS device,
            '/page/' || {draw(9, 4000, 3)} AS page, nullif({draw(10, 3)}, 2) = 1 AS paid,
            CASE WHEN {day} = 5 THEN -3 WHEN {day} <> 6 THEN nullif({draw(11, 9)} - 4, 0) END::SMALLINT AS qty,
            (20 + {draw(12, 30000, 4)})::INT AS latency, nullif({draw(13, 200)} - 100, 7)::TINYINT AS tiny,
            (9223372036854775807 - {draw(14, 1000)}) * (1 - 2 * ({draw(15, 9)} = 0)::INT) AS huge,
            CASE WHEN {draw(16, 4)} > 0 THEN {draw(17, 60000, 2)} / 100 - 20 END::DECIMAL(12, 2) AS amount,
            ({draw(18, 5000)} * 10::HUGEINT ** ({day} % 3 * 9))::DECIMAL(38, 3) AS wide,
            nullif({draw(19, 1000)}, 1) / 8 - 50 AS weight, ({draw(20, 500)} / 4)::FLOAT AS single,
            CASE WHEN {day} = 7 AND {draw(21, 500)} = 0 THEN ['nan', 'inf', '-inf'][1 + i % 3]::DOUBLE
                ELSE {draw(22, 60000)} / 64 END AS odd
        FROM range({rows}) r(i))"""


KEYS = [
    "country",
    "({t} AT TIME ZONE 'America/New_York')::date",
    "date_trunc('day', {t})",
    "device",
    "page",
    "{t}::date",
    "date_trunc('week', tz AT TIME ZONE 'Europe/Berlin')",
    "date_trunc('hour', {t})",
    "extract(hour FROM {t})",
    "date_trunc('hour', tz AT TIME ZONE 'America/St_Johns')",
    "date_trunc('minute', {t})",
    "nullif(extract(dow FROM {t}), 0)",
    "coalesce({t}::date, date '2025-10-27')",
    "(date_trunc('week', tz + interval '1 day') - interval '1 day')::date",
    "account",
    "paid",
    "qty",
    "person",
    "visit",
    "phrase",
    "wide",
    "single",
    "upper(country)",
    "latency / 1000",
]
MEASURES = [
    "count(*)",
    "count(DISTINCT person)",
    "percentile_cont(0.95) WITHIN GROUP (ORDER BY latency)",
    "sum(amount)",
    "count(DISTINCT visit)",
    "count(DISTINCT visitor)",
    "median(amount)",
    "count(DISTINCT phrase)",
    "count(DISTINCT page) FILTER (WHERE paid AND qty > 0)",
    "percentile_cont(0.5) WITHIN GROUP (ORDER BY odd)",
    "percentile_cont(0.33) WITHIN GROUP (ORDER BY weight DESC) FILTER (WHERE country IN ('DE', 'a'))",
    "percentile_disc(0.9) WITHIN GROUP (ORDER BY huge)",
    "percentile_disc(0.25) WITHIN GROUP (ORDER BY {t} DESC)",
    "percentile_disc(1) WITHIN GROUP (ORDER BY single)",
    "percentile_cont(0) WITHIN GROUP (ORDER BY latency * qty)",
    "count(DISTINCT visitor % 1000 + latency)",
    "count(DISTINCT lower(phrase))",
    "count(DISTINCT wide)",
    "count(DISTINCT device)",
    "sum(huge)",
    "sum(wide)",
    "avg(latency)",
    "sum(odd)",
    "max(odd)",
    "min(odd)",
    "min(single)",
    "max(huge)",
    "min(tiny)",
    "max({t})",
    "sum(qty * amount)",
    "count(person)",
    "count(*) FILTER (WHERE device <> 'desk')",
    "sum(CASE WHEN country = 'DE' THEN amount ELSE 0 END)",
    "sum(CASE WHEN latency BETWEEN 30 AND 90 THEN 1 ELSE 0 END)",
    "avg(CASE WHEN paid THEN weight ELSE 0 END)",
    "avg(length(phrase))",
    "stddev(latency)",
    "var_pop(amount)",
    "stddev_pop(weight)",
    "regr_slope(weight, latency)",
    "corr(latency, single)",
    "regr_r2(qty, tiny)",
    "regr_intercept(amount, qty)",
    "covar_samp(weight, tiny) FILTER (WHERE paid)",
    "variance(qty)",
]
FILTERS = [
    "account = {number}",
    "country = 'DE'",
    "org = 'org {number}'",
    "device IN ('desk', 'tv')",
    "account IN ({number}, 2999, -1)",
    "page IN ('/page/0', '/page/{number}')",
    "page NOT IN (" + ", ".join(f"'/page/{number}'" for number in range(70)) + ")",
    "visitor IN (" + ", ".join(str(number * 7) for number in range(40)) + ")",
    "country <> 'Café'",
    "country IN ('', NULL)",
    "country NOT IN ('a', NULL)",
    "(country = 'a' OR country = 'bc')",
    "country IS NULL",
    "device IS NOT NULL",
    "NOT paid",
    "paid",
    "qty < 0",
    "qty <> -3",
    "tiny > -128 AND tiny <= 5",
    "huge > 9223372036854775000",
    "visit < 0",
    "amount BETWEEN -1 AND 7.5",
    "person = 'cfcd2084-95d5-65ef-66e7-dff9f98764da'",
    "wide <> 0",
    "phrase = 'a long phrase, number 7/1'",
    "phrase LIKE '%7/_'",
    "weight > 0",
    "latency > account",
    "country = 'nowhere'",
]


def pick(items, most):
    chosen = (items[int(len(items) * dice.random() ** 1.6)] for _ in range(dice.randint(0, most)))
    return list(dict.fromkeys(chosen))


def time_filter():
    low, high = (FIRST_DAY + dt.timedelta(days=dice.uniform(*days)) for days in ((-2, 4), (3, DAYS + 3)))
    return dice.choice(
        [
            "true",
            "true",
            f"{{t}} >= '{low}' AND {{t}} < '{high}'",
            f"{{t}} >= '{low.date()}'",
            f"{{t}}::date BETWEEN '{low.date()}' AND '{high.date()}'",
            f"date_trunc('day', tz AT TIME ZONE 'America/New_York') > '{low.date()}'",
            f"({{t}}::date = '{low.date()}' OR {{t}}::date = '{high.date()}')",
            f"{{t}} >= (SELECT max({{t}}) FROM events) - interval '{dice.randrange(200)} hours'",
        ]
    )


def make_tile(relations):
    """With {where} for its filter, and {t} for a time column."""
    relation, more_keys, more_measures = dice.choice(relations)
    if dice.random() < 0.08:
        return f"SELECT tz, visit, page, latency FROM {relation} WHERE {{where}} ORDER BY tz DESC, 2, 3, 4 LIMIT 30"
    keys, measures = pick(more_keys + KEYS, 2), pick(MEASURES + more_measures, 3) or ["count(*)"]
    places = ", ".join(str(index + 1) for index in range(len(keys)))
    sql = f"SELECT {', '.join(keys + measures)} FROM {relation} WHERE {{where}}"
    if not keys:
        return sql
    # The keys break ties, so the first rows are the same on both sides.
    ranked = dice.choice(["count(*)", "sum(amount)", "count(DISTINCT person)", "sum(qty)", "count(paid)"])
    order = dice.choice(["DESC", "DESC NULLS LAST", "ASC", "ASC NULLS FIRST"])
    is_large = any(key in ("person", "visit", "phrase", "date_trunc('minute', {t})", "name") for key in keys)
    if is_large or len(keys) > 1 and {"page", "account", "wide"} & set(keys) or dice.random() < 0.3:
        return f"{sql} GROUP BY {places} ORDER BY {ranked} {order}, {places} LIMIT 20 OFFSET {dice.choice([0, 3])}"
    return f"{sql} GROUP BY {places}"


def joined(fact):
    """Star joins: the FROM clause, and the keys and measures that it adds."""
    by_owner = ["plan", "name", "upper(plan)", "seats > 3", "o.id"]
    measures = ["sum(seats)", "count(DISTINCT plan)", "median(seats)", "sum(qty * seats)", "count(o.id)"]
    return [
        (f"{fact} JOIN owners o ON account = o.id", by_owner, measures),
        (f"{fact} LEFT JOIN owners o ON visitor = o.id", by_owner, measures),
        (f"{fact} JOIN (SELECT * FROM owners WHERE plan <> 'pro') o ON o.id = visitor", by_owner, measures),
        (f"{fact} JOIN owners o ON visitor = o.id JOIN sizes ON size = seats", ["label"] + by_owner, measures),
        (f"{fact} LEFT JOIN twice ON account = doubled", ["doubled % 3"], []),
    ]


TIMELESS_ROWS = f"""SELECT * REPLACE (NULL::TIMESTAMP AS ts, NULL::TIMESTAMPTZ AS tz, NULL::DATE AS d)
    FROM ({day_rows(0, 2)}) LIMIT 70"""
# Some facts have no owner, and some owners no id or plan. The keys of `twice` repeat.
DIMENSIONS = {
    "owners": """SELECT nullif(i - 20, 77)::INT AS id,
        ['free', 'pro', NULL, 'a plan with a long name'][1 + i % 4] AS plan,
        'owner ' || i AS name, nullif(i % 9, 8)::SMALLINT AS seats FROM range(50000) r(i) WHERE i % 11 > 0""",
    "sizes": "SELECT i AS size, 'size ' || i // 2 AS label FROM range(7) r(i)",
    "twice": "SELECT (i // 2)::INT AS doubled FROM range(4000) r(i)",
}


def create_lake(admin, lake, thinning=1):
    for day in range(DAYS):
        visits.write(f"{lake}/events/{day}.parquet", day_rows(day, thinning=thinning))
    visits.write(f"{lake}/events/timeless.parquet", TIMELESS_ROWS)
    for name, rows in DIMENSIONS.items():
        visits.write(f"{lake}/{name}/all.parquet", rows)
    admin.execute(f"CREATE CATALOG lake WITH (type = 'parquet', uri = 'file://{lake}')")
    visits.create(admin, "events", "events", "time_column = 'tz', granularity = 'day', dialect = 'postgres'")
    for name in DIMENSIONS:
        visits.create(admin, name, name, "dialect = 'postgres'")


def pages(session, relations, count):
    """Statements as dashboards send them: four have one filter, and most tiles have been seen with another."""
    known = []
    for number in range(count):
        if number % 4 == 0:
            filters = [text.replace("{number}", str(dice.randrange(900))) for text in pick(FILTERS, 2)]
            where = " AND ".join([time_filter(), *filters])
        if number % 24 == 0:
            session.execute(f"SET TimeZone = '{dice.choice(ZONES)}'")
            known = []
        if not known or dice.random() < 0.4:
            known.append((make_tile(relations), dice.choice(["tz", "tz", "tz", "ts", "d"])))
            tile, time = known[-1]
        else:
            tile, time = dice.choice(known)
        yield tile.replace("{where}", where).replace("{t}", time)


def assert_no_hidden_failure(server):
    """Either would hide a wrong result behind a right answer."""
    equal(server.execute("SELECT query FROM leibrix.queries WHERE route_reason LIKE '%SQLSTATE%'").fetchall(), [])
    assert "quarantined" not in open(f"{server.folder}/log").read()
