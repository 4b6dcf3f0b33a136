"""A web analytics product's page, in the manner of Umami's: 16 tiles over hits, visitors and properties.

The tables are joined on uuids. A round is one page load, whose tiles share a site, a period and perhaps a filter.
"""

import datetime
import hashlib
import random
import uuid
from functools import partial

from ..workload import Draw, Feed, Phase, Query, Table, Template, Workload, fraction, pick, scaled

SITES, END = 200, datetime.datetime(2026, 6, 30)
# Enough for twenty minutes.
NEW_HITS = 120_000
ZONE = "'Europe/Berlin'"
LOCAL_TIME = f"h.ts AT TIME ZONE {ZONE}"
VISITOR_JOIN = "JOIN visitors v ON v.visitor = h.visitor AND v.site = h.site"
# Each in PostgreSQL's, DuckDB's and ClickHouse's spelling.
EXPRESSIONS = {
    "seconds": (
        "floor(extract(epoch FROM (t1 - t0)))",
        "floor(extract(epoch FROM (t1 - t0)))",
        "intDiv(dateDiff('millisecond', t0, t1), 1000)",
    ),
    "day_text": (
        f"to_char(date_trunc('day', {LOCAL_TIME}), 'YYYY-MM-DD HH24:00:00')",
        f"strftime(date_trunc('day', {LOCAL_TIME}), '%Y-%m-%d %H:00:00')",
        f"toStartOfDay(h.ts, {ZONE})",
    ),
    "week_hour": (
        f"concat(extract(dow FROM ({LOCAL_TIME})), ':', to_char(({LOCAL_TIME}), 'HH24'))",
        f"concat(extract(dow FROM ({LOCAL_TIME})), ':', strftime(({LOCAL_TIME}), '%H'))",
        f"formatDateTime(h.ts, '%w:%H', {ZONE})",
    ),
    "local_date": (f"({LOCAL_TIME})::date", f"({LOCAL_TIME})::date", f"toDate(h.ts, {ZONE})"),
}
# {period} is the site and the time; {where} adds the page's filter, and {join} is the join that this may need.
TILES = {
    "totals": """
        SELECT coalesce(sum(n), 0)::bigint, count(DISTINCT visitor), count(DISTINCT visit),
            sum(CASE WHEN n = 1 THEN 1 ELSE 0 END), sum({seconds})
        FROM (SELECT h.visitor, h.visit, count(*) AS n, min(h.ts) AS t0, max(h.ts) AS t1 FROM hits h {join}
            WHERE {where} AND h.kind <> 2 GROUP BY 1, 2) AS t""",
    "views_by_day": """
        SELECT {day_text} AS x, count(*) FROM hits h {join} WHERE {where} AND h.kind <> 2 GROUP BY 1 ORDER BY 1""",
    "visitors_by_day": """
        SELECT {day_text} AS x, count(DISTINCT h.visitor) FROM hits h {join} WHERE {where} AND h.kind <> 2
        GROUP BY 1 ORDER BY 1""",
    "paths": """
        SELECT h.path, count(DISTINCT h.visitor) AS y FROM hits h {join}
        WHERE {where} AND h.kind <> 2 AND h.path <> '' GROUP BY 1 ORDER BY 2 DESC, 1 LIMIT 10""",
    "referrers": """
        SELECT h.referrer, count(DISTINCT h.visitor) AS y FROM hits h {join}
        WHERE {where} AND h.kind <> 2 AND h.referrer <> '' GROUP BY 1 ORDER BY 2 DESC, 1 LIMIT 10""",
    "browsers": """
        SELECT v.browser, count(DISTINCT h.visitor) AS y FROM hits h {visitor_join} WHERE {where} AND h.kind <> 2
        GROUP BY 1 ORDER BY 2 DESC, 1 LIMIT 10""",
    "cities": """
        SELECT v.city, count(DISTINCT h.visitor) AS y, v.country FROM hits h {visitor_join}
        WHERE {where} AND h.kind <> 2 GROUP BY 1, 3 ORDER BY 2 DESC, 1, 3 LIMIT 10""",
    "entry_pages": """
        SELECT x.path, count(DISTINCT h.visitor) AS y FROM hits h {join}
        JOIN (SELECT DISTINCT ON (visit) visit, path FROM hits h WHERE {period} AND kind <> 2 ORDER BY visit, ts) x
            ON x.visit = h.visit
        WHERE {where} AND h.kind <> 2 GROUP BY 1 ORDER BY 2 DESC, 1 LIMIT 10""",
    "channels": """
        SELECT CASE WHEN h.referrer = '' AND h.medium = '' THEN 'direct' WHEN h.medium ILIKE '%cpc%' THEN 'paid'
            WHEN h.referrer ILIKE '%google.%' OR h.referrer ILIKE '%bing.%' OR h.referrer ILIKE '%duck%' THEN 'search'
            WHEN h.referrer ILIKE '%facebook.%' OR h.referrer ILIKE '%t.co%' OR h.medium ILIKE '%social%' THEN 'social'
            WHEN h.referrer ILIKE '%mail.%' OR h.medium ILIKE '%mail%' THEN 'mail' ELSE 'other' END AS x,
            count(DISTINCT h.visitor)
        FROM hits h {join} WHERE {where} AND h.kind <> 2 GROUP BY 1 ORDER BY 1""",
    "week_heat_map": """
        SELECT {week_hour} AS x, count(DISTINCT h.visitor) FROM hits h {join} WHERE {where} AND h.kind <> 2
        GROUP BY 1 ORDER BY 1""",
    "actions": """
        SELECT h.name, {day_text} AS x, count(*) FROM hits h {join} WHERE {where} AND h.kind = 2
        GROUP BY 1, 2 ORDER BY 2, 1""",
    "properties": """
        SELECT p.val, count(*) AS y FROM hits h {join} JOIN props p ON p.hit = h.id
        WHERE {where} AND {props_period} AND p.key = 'plan' AND h.name = 'act0'
        GROUP BY 1 ORDER BY 2 DESC, 1 LIMIT 10""",
    "visitor_list": """
        SELECT v.visitor, v.browser, v.city, max(h.ts) AS latest, count(DISTINCT h.visit),
            sum(CASE WHEN h.kind = 1 THEN 1 ELSE 0 END)
        FROM hits h {visitor_join} WHERE {where} GROUP BY 1, 2, 3 ORDER BY 4 DESC, 1 LIMIT 20""",
    "funnel": """
        WITH a AS (SELECT DISTINCT h.visitor AS visitor, h.ts AS ts FROM hits h {join}
                WHERE {where} AND h.path = '/p/0'),
            b AS (SELECT DISTINCT h.visitor AS visitor, h.ts AS ts FROM a JOIN hits h ON h.visitor = a.visitor
                WHERE {period} AND h.path = '/p/1' AND h.ts BETWEEN a.ts AND a.ts + INTERVAL '60 minute'),
            c AS (SELECT DISTINCT h.visitor AS visitor, h.ts AS ts FROM b JOIN hits h ON h.visitor = b.visitor
                WHERE {period} AND h.name = 'act0' AND h.ts BETWEEN b.ts AND b.ts + INTERVAL '60 minute')
        SELECT * FROM (SELECT 1 AS step, count(DISTINCT visitor) FROM a
            UNION ALL SELECT 2, count(DISTINCT visitor) FROM b UNION ALL SELECT 3, count(DISTINCT visitor) FROM c) t
        ORDER BY 1""",
    "retention": """
        WITH first AS (SELECT h.visitor AS visitor, min({local_date}) AS d FROM hits h {join} WHERE {where} GROUP BY 1),
            back AS (SELECT DISTINCT h.visitor AS visitor, first.d AS d, {local_date} - first.d AS n
                FROM hits h JOIN first ON first.visitor = h.visitor WHERE {period})
        SELECT d, n, count(*) FROM back WHERE n <= 31 GROUP BY 1, 2 ORDER BY 1, 2""",
    "journeys": """
        WITH s AS (SELECT h.visit AS visit, h.path AS path, row_number() OVER (PARTITION BY h.visit ORDER BY h.ts) AS n
                FROM hits h {join} WHERE {where}),
            p AS (SELECT visit, max(CASE WHEN n = 1 THEN path END) AS a, max(CASE WHEN n = 2 THEN path END) AS b,
                max(CASE WHEN n = 3 THEN path END) AS c FROM s GROUP BY 1)
        SELECT a, b, c, count(*) FROM p GROUP BY 1, 2, 3 ORDER BY 4 DESC, 1, 2, 3 LIMIT 20""",
}


def workload(scale: float) -> Workload:
    hits = 'SELECT id, site, visitor, visit, "at" AS ts, path, referrer, medium, kind, name FROM events ORDER BY ts'
    props = f"""
        SELECT id AS hit, site, "at" AS ts, ['plan', 'button', 'value'][k + 1] AS key,
            'x' || {pick(40, "id, k", 15, 3)} AS val
        FROM events, range(3) t(k) WHERE kind = 2 AND hash(id, k) % 3 > 0 ORDER BY ts"""
    traits = ["browser", "os", "device", "country", "city", "lang"]
    tables = [
        Table("visitors", "SELECT * EXCLUDE (i) FROM people", sort_key="site, visitor", low_cardinality=traits),
        Table("hits", hits, sort_key="site, ts", low_cardinality=["path", "referrer", "medium", "name"]),
        Table("props", props, sort_key="site, key, ts", low_cardinality=["key", "val"]),
    ]
    templates: dict[str, Template] = {name: partial(tile_query, tile) for name, tile in TILES.items()}
    return Workload(
        "web",
        tables,
        templates,
        phases=[Phase("after learning", 5, 8)],
        intermediates=[people(scaled(1_500_000, scale)), events()],
        has_clickhouse=True,
        feed=Feed("hits", new_hits(), rows_per_second=100),
    )


def people(count: int) -> str:
    """The largest site has a third of them."""
    return f"""
        CREATE TABLE people AS
        SELECT i, md5('v' || i)::uuid AS visitor, md5('s' || {pick(SITES, "i", 1, 5)})::uuid AS site,
            TIMESTAMPTZ '2026-01-01 00:00:00+00' + to_seconds(i * 15552000 // {count}) AS first_seen,
            'b' || {pick(14, "i", 2, 3)} AS browser, 'o' || {pick(9, "i", 3, 2)} AS os,
            ['desktop', 'mobile', 'laptop', 'tablet'][1 + {pick(4, "i", 4, 2)}] AS device,
            'c' || {pick(150, "i", 5, 4)} AS country, 'town' || {pick(9000, "i", 6, 3)} AS city,
            ['en-US', 'de-DE', 'en-GB', 'fr', 'zh-CN'][1 + {pick(5, "i", 7, 2)}] AS lang
        FROM range({count}) t(i)"""


def events() -> str:
    """Hit k of visit n of visitor i. Hits of kind 2 are actions, the others page views."""
    visit, hit = "i, n", "i, n, k"
    return f"""
        CREATE TABLE events AS
        SELECT md5(i || '.' || n || '.' || k)::uuid AS id, site, visitor, md5(i || '.' || n)::uuid AS visit,
            began + to_milliseconds(k * 40000 + (hash(i, n, k) % 30000)::int) AS at,
            '/p/' || {pick(3000, hit, 8, 6)} AS path,
            CASE WHEN k = 0 AND {fraction(visit, 9)} < .6
                    THEN ['google.com', 'bing.com', 'facebook.com', 't.co', 'mail.example'][1 + (hash(i, n) % 5)::int]
                WHEN k = 0 AND {fraction(visit, 9)} < .8 THEN 'r' || hash(i, n, 1) % 4000 || '.example'
                ELSE '' END AS referrer,
            CASE WHEN {fraction(visit, 10)} < .1
                THEN ['cpc', 'email', 'social', 'affiliate'][1 + (hash(i, n, 2) % 4)::int] ELSE '' END AS medium,
            CASE WHEN {fraction(hit, 11)} < .15 THEN 2 ELSE 1 END AS kind,
            CASE WHEN {fraction(hit, 11)} < .15 THEN 'act' || {pick(20, hit, 12, 2)} END AS name
        FROM (SELECT *, unnest(range(1 + {pick(12, visit, 13, 3)})) AS k
            FROM (SELECT *,
                    first_seen + to_seconds(CASE WHEN n = 0 THEN 0 ELSE (hash(i, n) % 2500000)::int END) AS began
                FROM (SELECT *, unnest(range(1 + {pick(6, "i", 14, 4)})) AS n FROM people)))
        WHERE began < '{END}+00'"""


def new_hits() -> str:
    """New visits of known visitors, four hits each, in the last hour of every page's period."""
    return f"""
        SELECT md5('new ' || n)::uuid AS id, site, visitor, md5('new visit ' || n // 4)::uuid AS visit,
            TIMESTAMPTZ '{END}+00' - INTERVAL 1 HOUR + to_milliseconds(n * 10) AS ts,
            '/p/' || {pick(3000, "n", 8, 6)} AS path, '' AS referrer, '' AS medium,
            CASE WHEN n % 7 = 0 THEN 2 ELSE 1 END AS kind, CASE WHEN n % 7 = 0 THEN 'act0' END AS name
        FROM (SELECT n, n // 4 % (SELECT count(*) FROM visitors) AS place FROM range({NEW_HITS}) t(n))
        JOIN (SELECT site, visitor, row_number() OVER (ORDER BY visitor) - 1 AS place FROM visitors) USING (place)
        ORDER BY n"""


def page_filters(round_number: int) -> dict[str, str]:
    """Every other page is of the largest site."""
    chance = random.Random(f"page {round_number}")
    site_number = 0 if round_number % 2 == 0 else int(SITES * chance.random() ** 3)
    site = uuid.UUID(hashlib.md5(f"s{site_number}".encode()).hexdigest())
    start = END - datetime.timedelta(days=chance.choice([7, 30, 30, 90]), seconds=chance.randrange(86400))
    period = f"h.site = '{site}' AND h.ts BETWEEN '{start}+00' AND '{END}+00'"
    path, country = f" AND h.path = '/p/{chance.randrange(3)}'", f" AND v.country = 'c{chance.randrange(4)}'"
    extra = chance.choice(["", "", "", path, country, " AND v.device = 'mobile'"])
    return {
        "period": period,
        "props_period": period.replace("h.", "p."),
        "where": period + extra,
        "join": VISITOR_JOIN if " v." in extra else "",
        "visitor_join": VISITOR_JOIN,
    }


def tile_query(tile: str, draw: Draw) -> Query:
    filters = page_filters(draw.round_number)
    postgres, duckdb, clickhouse = (
        tile.format_map(filters | {name: spellings[system] for name, spellings in EXPRESSIONS.items()})
        for system in range(3)
    )
    return Query(postgres, duckdb, clickhouse.replace("+00'", "'"))
