"""A ski area's gate scans, and its managers' page of sessions, retention and a funnel.

Skiers, cards and outings have text or uuid keys with hundreds of thousands of values. A round is one page load, whose
tiles share a period and perhaps a filter. There are three families of tiles:

by_key  Rows are joined to subqueries that are grouped by a key, then grouped or windowed by a key, and aggregated.
cut     The period is given twice: as dates, and as an instant that moves with the clock. Some conditions never change.
small   A rollup answers, so what remains is the fixed cost of a statement with new literals.
"""

import datetime
import random
from functools import partial

from ..workload import Draw, Phase, Query, Table, Template, Workload, scaled

DAYS, LAST_DAY = 100, datetime.date(2026, 3, 31)


def fraction(stream: int, skew: float = 1, key: str = "i") -> str:
    return f"pow(hash({key}::bigint * 100 + {stream}) % 1000000 / 1000000, {skew})"


def pick(stream: int, count: int, skew: float = 1, key: str = "i") -> str:
    return f"floor({count} * {fraction(stream, skew, key)})::int"


def all_scans(count: int, skiers: int) -> str:
    """Ten scans make two outings, o, each of one skier, s. New skiers keep arriving."""
    opening = LAST_DAY - datetime.timedelta(days=DAYS - 1)
    return f"""CREATE TEMP TABLE all_scans AS
        SELECT scanned_at::date AS scanned_on, scanned_at, 1 + (s % 9 = 0)::int AS area,
            CASE WHEN r < .62 THEN 'ride' WHEN r < .9 THEN 'locker' WHEN r < .97 THEN 'rental' ELSE 'lesson' END
                AS kind,
            md5('card' || s) AS card, md5('skier' || s)::uuid AS skier, md5('outing' || o)::uuid::text AS outing,
            'Gate ' || {pick(3, 1500, 6)} AS gate, ['adult', 'child', 'senior'][1 + {pick(4, 3, 2, "s")}] AS fare,
            'Land ' || {pick(5, 90, 4, "s")} AS homeland, 'Shop ' || {pick(6, 600, 5, "o")} AS seller,
            'reader-' || {pick(7, 30000, 4)} || CASE WHEN i % 7 = 0 THEN '.spare' ELSE '' END AS reader,
            ('{{"firmware": "f' || i % 40 || '", "wait_ms": '
                || CASE WHEN {fraction(8)} < .0005 THEN 900000 ELSE 0 END + {pick(9, 4000, 2)} || '}}')::json AS report,
            {pick(10, 900, 2)} + 50 AS metres
        FROM (SELECT i, i // 10 * 2 + (i % 10 >= 1 + hash(i // 10) % 9)::int AS o,
                floor({skiers} * (.2 + .8 * o * 5 / {count}) * (1 - {fraction(1, 3, "o")}))::int AS s,
                TIMESTAMP '{opening}' + to_microseconds((o * 5 / {count} * {DAYS * 86400 - 3600} * 1e6)::bigint
                    + i % 10 * (5 + o % 200) * 1000000) AS scanned_at,
                {fraction(2)} AS r
            FROM range({count}) t(i))"""


def in_both_periods(measure: str, name: str) -> str:
    return (
        f"{measure} FILTER (WHERE began_at >= '{{first}}') AS {name}, "
        f"{measure} FILTER (WHERE began_at < '{{first}}') AS {name}_before"
    )


def rides_since(start: str) -> str:
    return f"s.area = 1 AND s.kind = 'ride' AND s.scanned_at >= '{{{start}}}' AND s.scanned_at < '{{end}}'{{filters}}"


# A card that was handed over counts for its heir.
HEIRS = """LEFT JOIN (SELECT card, {arg_max}(heir, revision) AS heir FROM handovers
    GROUP BY card HAVING {arg_max}(undone, revision) = 0) h ON h.card = s.card"""
WHO = "coalesce(h.heir, s.skier)"
OUTINGS = """LEFT JOIN (
    SELECT outing, min(t.began_at) AS began_at, date_diff('second', min(t.began_at), max(ended_at)) AS seconds,
        (sum(rides) <= 1)::int AS is_brief, {arg_min}(first_gate, t.began_at) AS first_gate,
        {arg_min}(seller, t.began_at) AS seller
    FROM outing_hours t
    WHERE area = 1 AND t.began_at >= TIMESTAMP '{earlier} 00:00:00' - INTERVAL '1 day' AND t.began_at < '{end}'
    GROUP BY outing) o ON o.outing = s.outing"""
LATER = "OVER (PARTITION BY who ORDER BY scanned_at DESC ROWS UNBOUNDED PRECEDING)"
RECENT = """(SELECT * FROM scans s
    WHERE scanned_on >= '{first}' AND scanned_at >= '{instant}' AND scanned_on < '{end}'{filters}) s"""
DATES = "scanned_on >= '{earlier}' AND scanned_on < '{end}'{filters}"


def league(label: str) -> str:
    return f"""
        SELECT label, {in_both_periods("count(DISTINCT who)", "skiers")}, {in_both_periods("sum(n)", "rides")}
        FROM (SELECT o.outing, {label} AS label, any_value({WHO}) AS who, min(o.began_at) AS began_at, count(*) AS n
            FROM scans s {OUTINGS} {HEIRS} WHERE {rides_since("earlier")} GROUP BY 1, 2) x
        GROUP BY label"""


TILES = {
    "by_key_headline": f"""
        SELECT {in_both_periods("count(DISTINCT who)", "skiers")},
            {in_both_periods("count(DISTINCT outing)", "outings")},
            {in_both_periods("avg(x.seconds)", "seconds")}, {in_both_periods("avg(is_brief)", "brief")}
        FROM (SELECT o.outing AS outing, any_value({WHO}) AS who, min(o.began_at) AS began_at,
                any_value(o.seconds) AS seconds, any_value(o.is_brief) AS is_brief
            FROM scans s {OUTINGS} {HEIRS} WHERE {rides_since("earlier")} GROUP BY 1) x""",
    "by_key_gates": f"""
        SELECT g.*, b.brief FROM ({league("s.gate")}) g
        LEFT JOIN (SELECT first_gate, avg(is_brief) AS brief
            FROM (SELECT o.outing, o.first_gate AS first_gate, any_value(o.is_brief) AS is_brief
                FROM scans s {OUTINGS} WHERE {rides_since("earlier")} GROUP BY 1, 2) x
            GROUP BY 1) b ON b.first_gate = g.label
        ORDER BY skiers DESC, label LIMIT 10""",
    "by_key_sellers": league("o.seller") + " ORDER BY skiers DESC, label LIMIT 10",
    "by_key_daily": f"""
        SELECT date_trunc('day', s.scanned_at) AS day, count(DISTINCT {WHO}) AS skiers
        FROM scans s {HEIRS} WHERE {rides_since("first")} GROUP BY 1 ORDER BY 1""",
    "by_key_past_week": f"""
        SELECT d.day, count(DISTINCT who) AS skiers
        FROM (SELECT s.scanned_at, {WHO} AS who FROM scans s {HEIRS}
                WHERE {rides_since("week_before")} GROUP BY 1, 2) x,
            (SELECT TIMESTAMP '{{first}} 00:00:00' + {{n_days}} AS day FROM generate_series(1, {{days}}) {{series}}) d
        WHERE scanned_at <= d.day AND scanned_at > d.day - INTERVAL '7 days' GROUP BY 1 ORDER BY 1""",
    "by_key_loyalty": f"""
        SELECT days, count(DISTINCT who) AS skiers
        FROM (SELECT who, count(*) AS days
            FROM (SELECT {WHO} AS who, date_trunc('day', s.scanned_at) FROM scans s {HEIRS}
                WHERE {rides_since("first")} GROUP BY 1, 2) x
            GROUP BY who) y
        GROUP BY days ORDER BY days""",
    "by_key_came_back": f"""
        SELECT {{week}}, date_diff('day', {{week}}, {{later_week}}) AS days_later, count(DISTINCT who) AS skiers
        FROM (SELECT {WHO} AS who, array_agg(DISTINCT date_trunc('week', s.scanned_at)) AS weeks
            FROM scans s {HEIRS} WHERE {rides_since("season")} GROUP BY 1) x{{pairs_of_weeks}}
        WHERE {{later_week}} >= {{week}} GROUP BY 1, 2 ORDER BY 1, 2""",
    "by_key_streaks": f"""
        SELECT day, yesterday = day - INTERVAL '1 day' AS goes_on, tomorrow IS NULL AS is_last,
            count(DISTINCT who) AS skiers
        FROM (SELECT who, day, lag({{day}}) OVER w AS yesterday, lead({{day}}) OVER w AS tomorrow
            FROM (SELECT {WHO} AS who, date_trunc('day', s.scanned_at) AS day FROM scans s {HEIRS}
                WHERE {rides_since("first")} GROUP BY 1, 2) x
            WINDOW w AS (PARTITION BY who ORDER BY day)) y
        GROUP BY 1, 2, 3""",
    "by_key_to_a_lesson": f"""
        WITH marked AS (SELECT {WHO} AS who, s.scanned_at, s.kind FROM scans s {HEIRS}
            WHERE s.area = 1 AND s.kind <> 'locker'
                AND s.scanned_at >= '{{first}}' AND s.scanned_at < '{{end}}'{{filters}}),
        rented AS (SELECT *, min(CASE kind WHEN 'rental' THEN scanned_at END) {LATER} AS rental_at,
            min(CASE kind WHEN 'lesson' THEN scanned_at END) {LATER} AS any_lesson_at FROM marked),
        taught AS (SELECT *, min(CASE WHEN any_lesson_at >= rental_at THEN any_lesson_at END) {LATER} AS lesson_at
            FROM rented),
        scored AS (SELECT who, date_diff('second', scanned_at, rental_at) AS waited,
            1 + (rental_at IS NOT NULL)::int + (lesson_at IS NOT NULL)::int AS reached FROM taught WHERE kind = 'ride')
        SELECT reached, count(*) AS skiers, median(y.waited) AS waited
        FROM (SELECT who, reached, median(x.waited) AS waited
            FROM (SELECT *, max(reached) OVER (PARTITION BY who) AS best FROM scored) x
            WHERE reached = best GROUP BY 1, 2) y
        GROUP BY 1 ORDER BY 1""",
    "cut_homelands": f"SELECT homeland, count(*) AS n FROM {RECENT} GROUP BY 1 ORDER BY n DESC, 1",
    "cut_readers": f"""
        SELECT reader, count(*) AS n FROM {RECENT} WHERE reader NOT LIKE '%.spare'
        GROUP BY 1 ORDER BY n DESC, 1 LIMIT 10""",
    "cut_stuck_gates": f"""
        SELECT {{firmware}} AS firmware, scanned_at, gate, card, outing, reader, seller FROM {RECENT}
        WHERE kind = 'ride' AND {{wait_ms}} > 600000 ORDER BY scanned_at DESC""",
    "small_metres": f"SELECT sum(metres) AS metres FROM scans s WHERE {DATES}",
    "small_weeks": f"""
        SELECT date_trunc('week', scanned_on) AS week, kind, sum(metres) AS metres FROM scans s WHERE {DATES}
        GROUP BY 1, 2 ORDER BY metres DESC""",
    "small_leaders": f"""
        SELECT scanned_on, gate, sum(metres) AS metres FROM scans s
        JOIN (SELECT gate AS leader FROM scans s WHERE {DATES} GROUP BY 1 ORDER BY sum(metres) DESC, 1 LIMIT 8) l
            ON gate = leader
        WHERE {DATES} GROUP BY 1, 2 ORDER BY metres DESC""",
}
# Each in the spelling of Leibrix and DuckDB, and in ClickHouse's.
EXPRESSIONS = {
    "arg_min": ("arg_min", "argMin"),
    "arg_max": ("arg_max", "argMax"),
    "n_days": ("n * INTERVAL '1 day'", "toIntervalDay(generate_series)"),
    "series": ("g(n)", "g"),
    "day": ("day", "toNullable(day)"),
    "week": ("a.week", "a"),
    "later_week": ("b.week", "b"),
    "pairs_of_weeks": (
        ", unnest(weeks) a(week), unnest(weeks) b(week)",
        " ARRAY JOIN weeks AS a ARRAY JOIN weeks AS b",
    ),
    "firmware": ("report ->> 'firmware'", "JSONExtractString(report, 'firmware')"),
    "wait_ms": ("(report ->> 'wait_ms')::int", "JSONExtractInt(report, 'wait_ms')"),
}


def page_state(round_number: int) -> dict[str, object]:
    chance, day = random.Random(round_number), datetime.timedelta(days=1)
    days, end = chance.choice([7, 14, 14, 28]), LAST_DAY + (1 - round_number % 29) * day
    homeland = f" AND s.homeland = 'Land {chance.randrange(4)}'"
    fare = f" AND s.fare = '{chance.choice(['adult', 'child'])}'"
    gate = f" AND s.gate = 'Gate {chance.randrange(1, 5)}'"
    first = end - days * day
    return {
        "first": first,
        "end": end,
        "days": days,
        "earlier": first - days * day,
        "week_before": first - 7 * day,
        "season": end - 56 * day,
        "instant": f"{first} 09:{round_number % 60:02}:17",
        "filters": chance.choice(["", "", homeland, fare, gate]),
    }


def tile_query(tile: str, draw: Draw) -> Query:
    state = page_state(draw.round_number + 1)
    sql, clickhouse = (
        tile.format_map(state | {name: spellings[system] for name, spellings in EXPRESSIONS.items()})
        for system in range(2)
    )
    # Without that setting an outer join gives zeros and empty texts for NULLs.
    return Query(sql, clickhouse=clickhouse + " SETTINGS join_use_nulls = 1")


def workload(scale: float) -> Workload:
    count = scaled(2_000_000, scale)
    skiers = max(count // 20, 1)
    outing_hours = """
        SELECT area, outing, min(scanned_at) AS began_at, max(scanned_at) AS ended_at,
            count(*) FILTER (kind = 'ride') AS rides, arg_min(gate, scanned_at) AS first_gate, min(seller) AS seller
        FROM all_scans GROUP BY area, outing, date_trunc('hour', scanned_at) ORDER BY began_at"""
    handovers = f"""
        SELECT md5('card' || i) AS card, md5('skier' || i // 2)::uuid AS heir, (n = 1 AND i % 5 = 0)::int AS undone,
            n AS revision
        FROM range({skiers}) t(i), range(2) w(n) WHERE {fraction(11)} < .05 - .04 * n"""
    labels = ["kind", "gate", "fare", "homeland", "seller"]
    tables = [
        Table("scans", "FROM all_scans ORDER BY scanned_at", sort_key="scanned_on, scanned_at", low_cardinality=labels),
        Table("outing_hours", outing_hours, sort_key="began_at", low_cardinality=["first_gate", "seller"]),
        Table("handovers", handovers, sort_key="card"),
    ]
    templates: dict[str, Template] = {name: partial(tile_query, tile) for name, tile in TILES.items()}
    return Workload(
        "slopes",
        tables,
        templates,
        phases=[Phase("after learning", 8, 4)],
        intermediates=[all_scans(count, skiers)],
        has_clickhouse=True,
    )
