"""A week of request logs and of counters, and panels as Grafana's PostgreSQL source expands its macros."""

import datetime
import hashlib
from functools import partial

from ..workload import Draw, Query, Table, Templates, Workload, fraction, pick, scaled

START = datetime.datetime(2025, 3, 1, tzinfo=datetime.UTC)
START_MICROS, WEEK_MICROS = int(START.timestamp()) * 1_000_000, 7 * 86_400_000_000
FAILURES = ["Upstream Timeout", "connection refused", "deadlock detected", "out of memory", "Broken pipe", "disk full"]
SEARCH_WORDS = ["timeout", "refused", "deadlock", "memory", "broken", "disk"]
METRICS = ["cpu", "memory", "disk", "bytes_total", "requests_total", "errors_total"]
templates = Templates()


def workload(scale: float) -> Workload:
    lines, scrapes = scaled(2_000_000, scale), scaled(10_080, scale)
    logs = f"""
        SELECT time, CASE WHEN status >= 500 THEN 'error' WHEN status >= 400 THEN 'warn' ELSE 'info' END AS level,
            'service-' || s AS service, 'node-' || (s * 5 + hash(i, 1) % 5) AS host, '/api/v1/thing' || path AS path,
            status, round(2 + 900 * {fraction("i", 2, 6)}, 3) AS duration_ms,
            (200 + 90000 * {fraction("i", 3, 4)})::int AS bytes, md5(i::text)[:16] AS trace_id,
            CASE WHEN status >= 500 THEN {FAILURES}[1 + (hash(i, 4) % 6)::int] ELSE 'request served' END
                || ' for /api/v1/thing' || path || ' item ' || hash(i, 5) % 100000 AS message,
            ('{{"region":"r' || hash(i, 6) % 8 || '","tenant":"t' || {pick(500, "i", 7, 3)}
                || '","version":"1.' || s % 6 || '","retries":' || {pick(4, "i", 8, 9)} || '}}')::json AS attrs
        FROM (SELECT i, make_timestamptz({START_MICROS} + i * {WEEK_MICROS // lines} + (hash(i) % 1000)::int) AS time,
                {pick(12, "i", 9, 2)} AS s, {pick(300, "i", 10, 3)} AS path,
                (CASE WHEN {fraction("i", 11)} < .015 THEN 500 + hash(i, 12) % 4
                    WHEN {fraction("i", 11)} < .06 THEN 400 + hash(i, 12) % 5 ELSE 200 END)::int AS status
            FROM range({lines}) t(i))"""
    samples = f"""
        SELECT make_timestamptz({START_MICROS} + k * {WEEK_MICROS // scrapes}) AS time, 'node-' || n // 6 AS host,
            {METRICS}[1 + n % 6] AS metric,
            CASE WHEN n % 6 < 3 THEN round(50 + 45 * sin(k / 200 + n), 2)
                ELSE (k % 4000) * (100 + n) + hash(i) % 90 END::double AS value
        FROM (SELECT i, i // 120 AS k, i % 120 AS n FROM range({scrapes * 120}) t(i))"""
    tables = [Table("logs", logs), Table("samples", samples)]
    return Workload("grafana", tables, templates | {"trace": partial(trace, lines=lines)})


def time_range(draw: Draw, hours: int) -> list[str]:
    end = START + datetime.timedelta(days=7, milliseconds=-draw.randrange(12 * 3_600_000))
    times = end - datetime.timedelta(hours=hours), end
    return [f"'{time.replace(tzinfo=None).isoformat(timespec='milliseconds')}Z'" for time in times]


def during(draw: Draw, hours: int = 144) -> str:
    return "time BETWEEN {} AND {}".format(*time_range(draw, hours))


def bucket(seconds: int) -> str:
    return f"floor(extract(epoch FROM time) / {seconds}) * {seconds}"


def services(draw: Draw) -> str:
    return "service IN " + draw.in_list((f"service-{number}" for number in range(12)), 6)


def some_logs(draw: Draw, hours: int = 144) -> str:
    return f"logs WHERE {during(draw, hours)} AND {services(draw)}"


def some_samples(draw: Draw, metric: str, hours: int = 144) -> str:
    hosts = draw.in_list((f"node-{number}" for number in range(20)), 8)
    return f"samples WHERE {during(draw, hours)} AND metric = '{metric}' AND host IN {hosts}"


def search(draw: Draw) -> str:
    return f"message ILIKE '%{SEARCH_WORDS[draw.round_number % len(SEARCH_WORDS)]}%'"


def hourly_slots(low: str, high: str) -> str:
    return f"generate_series(date_trunc('hour', {low}::timestamptz), {high}::timestamptz, INTERVAL '1 hour') AS g(slot)"


@templates.add
def count_by_level(draw: Draw) -> str:
    return f"SELECT {bucket(600)} AS t, level, count(*) FROM {some_logs(draw)} GROUP BY 1, 2 ORDER BY 1"


@templates.add
def count_day_1m(draw: Draw) -> str:
    return f"SELECT {bucket(60)} AS t, count(*) FROM {some_logs(draw, 24)} GROUP BY 1 ORDER BY 1"


@templates.add
def mean_by_service(draw: Draw) -> str:
    return f"SELECT {bucket(600)} AS t, service, avg(duration_ms) FROM {some_logs(draw)} GROUP BY 1, 2 ORDER BY 1"


@templates.add
def error_share(draw: Draw) -> str:
    return f"""
        SELECT {bucket(600)} AS t, 100.0 * sum(CASE WHEN status >= 500 THEN 1 ELSE 0 END) / count(*)
        FROM {some_logs(draw)} GROUP BY 1 ORDER BY 1"""


@templates.add
def percentiles(draw: Draw) -> str:
    measures = ", ".join(f"percentile_cont(0.{p}) WITHIN GROUP (ORDER BY duration_ms) AS p{p}" for p in (5, 95, 99))
    return f"SELECT {bucket(1800)} AS t, {measures} FROM {some_logs(draw)} GROUP BY 1 ORDER BY 1"


@templates.add
def heat_map(draw: Draw) -> str:
    return f"""
        SELECT {bucket(3600)} AS t, floor(duration_ms / 50) * 50 AS band, count(*) FROM {some_logs(draw)}
        GROUP BY 1, 2 ORDER BY 1"""


@templates.add
def status_class(draw: Draw) -> str:
    return f"""
        SELECT {bucket(1800)} AS t, (status / 100)::text || 'xx' AS metric, count(*) FROM {some_logs(draw)}
        GROUP BY 1, 2 ORDER BY 1"""


@templates.add
def stat_total(draw: Draw) -> str:
    return f"SELECT count(*), sum(bytes), avg(duration_ms) FROM {some_logs(draw)}"


@templates.add
def slow_paths(draw: Draw) -> str:
    return f"""
        SELECT path, count(*), avg(duration_ms), max(duration_ms) FROM logs
        WHERE {during(draw)} AND duration_ms > {draw.randint(50, 400)} GROUP BY 1 ORDER BY 2 DESC, 1 LIMIT 20"""


@templates.add
def variable_values(draw: Draw) -> str:
    return f"SELECT DISTINCT host FROM {some_logs(draw)} ORDER BY 1"


@templates.add
def variable_regex(draw: Draw) -> Query:
    sql = f"SELECT {bucket(600)} AS t, count(*) FROM logs WHERE {during(draw)} AND {{}} GROUP BY 1 ORDER BY 1"
    pattern = f"'^service-({draw.randrange(4)}|{draw.randrange(4, 12)})$'"
    return Query(sql.format(f"service ~ {pattern}"), duckdb=sql.format(f"regexp_matches(service, {pattern})"))


@templates.add
def gaps_aggregate_first(draw: Draw) -> str:
    low, high = time_range(draw, 24)
    return f"""
        SELECT g.slot, coalesce(c.n, 0) FROM {hourly_slots(low, high)} LEFT JOIN (
            SELECT date_trunc('hour', time) AS slot, count(*) AS n FROM logs
            WHERE time BETWEEN {low} AND {high} AND {services(draw)} GROUP BY 1) c ON c.slot = g.slot
        ORDER BY 1"""


@templates.add
def gaps_range_join(draw: Draw) -> str:
    return f"""
        SELECT g.slot, count(l.status) FROM {hourly_slots(*time_range(draw, 24))}
        LEFT JOIN logs l ON l.time >= g.slot AND l.time < g.slot + INTERVAL '1 hour' AND {services(draw)}
        GROUP BY 1 ORDER BY 1"""


@templates.add
def search_latest(draw: Draw) -> str:
    return f"""
        SELECT time, level, service, message FROM logs WHERE {during(draw)} AND {search(draw)}
        ORDER BY time DESC LIMIT 100"""


@templates.add
def search_rare(draw: Draw) -> str:
    return f"""
        SELECT time, level, service, message FROM logs
        WHERE {during(draw)} AND message ILIKE '%item {draw.randrange(10000, 99999)}%' ORDER BY time DESC LIMIT 100"""


@templates.add
def search_volume(draw: Draw) -> str:
    return f"""
        SELECT {bucket(1800)} AS t, count(*) FROM logs WHERE {during(draw)} AND {search(draw)} GROUP BY 1 ORDER BY 1"""


def trace(draw: Draw, lines: int) -> str:
    trace_id = hashlib.md5(str(draw.randrange(lines // 4, lines * 3 // 4)).encode()).hexdigest()[:16]
    return f"SELECT time, service, message FROM logs WHERE {during(draw)} AND trace_id = '{trace_id}'"


@templates.add
def latest_errors(draw: Draw) -> str:
    return f"""
        SELECT time, service, host, message FROM logs WHERE {during(draw)} AND level = 'error' AND {services(draw)}
        ORDER BY time DESC LIMIT 200"""


@templates.add
def json_group(draw: Draw) -> str:
    return f"""
        SELECT {bucket(3600)} AS t, attrs->>'region' AS region, count(*) FROM {some_logs(draw)}
        GROUP BY 1, 2 ORDER BY 1"""


@templates.add
def json_filter(draw: Draw) -> str:
    return f"""
        SELECT {bucket(3600)} AS t, avg(duration_ms) FROM logs
        WHERE {during(draw)} AND (attrs->>'tenant') = 't{draw.randrange(8) * 6 + draw.round_number}'
        GROUP BY 1 ORDER BY 1"""


@templates.add
def json_measure(draw: Draw) -> str:
    return f"""
        SELECT service, sum((attrs->>'retries')::int), count(DISTINCT attrs->>'tenant') FROM logs
        WHERE {during(draw, 24)} GROUP BY 1"""


@templates.add
def json_contains(draw: Draw) -> Query:
    sql = f"SELECT {bucket(3600)} AS t, count(*) FROM logs WHERE {during(draw, 24)} AND {{}} GROUP BY 1 ORDER BY 1"
    value = f"""'{{"region":"r{draw.round_number % 8}"}}'"""
    return Query(sql.format(f"attrs::jsonb @> {value}"), duckdb=sql.format(f"json_contains(attrs, {value})"))


@templates.add
def gauge_by_host(draw: Draw) -> str:
    return f"SELECT {bucket(600)} AS t, host, avg(value) FROM {some_samples(draw, 'cpu')} GROUP BY 1, 2 ORDER BY 1"


@templates.add
def raw_points(draw: Draw) -> str:
    return f"SELECT time, host, value FROM {some_samples(draw, 'memory', 6)} ORDER BY 1"


@templates.add
def rate_of_buckets(draw: Draw) -> str:
    return f"""
        SELECT {bucket(600)} AS t, host,
            (max(value) - lag(max(value)) OVER (PARTITION BY host ORDER BY {bucket(600)})) / 600
        FROM {some_samples(draw, "bytes_total")} GROUP BY 1, 2 ORDER BY 1"""


@templates.add
def rate_of_rows(draw: Draw) -> str:
    return f"""
        SELECT {bucket(1800)} AS t, sum(CASE WHEN value >= before THEN value - before ELSE value END) / 1800
        FROM (SELECT time, value, lag(value) OVER (PARTITION BY host ORDER BY time) AS before FROM samples
            WHERE {during(draw)} AND metric = 'requests_total') s
        WHERE before IS NOT NULL GROUP BY 1 ORDER BY 1"""


@templates.add
def moving_mean(draw: Draw) -> str:
    return f"""
        SELECT t, avg(mean) OVER (ORDER BY t ROWS 5 PRECEDING)
        FROM (SELECT {bucket(600)} AS t, avg(value) AS mean FROM {some_samples(draw, "disk")} GROUP BY 1) s
        ORDER BY 1"""


@templates.add
def current_value(draw: Draw) -> str:
    return f"""
        SELECT DISTINCT ON (host) host, time, value FROM samples WHERE {during(draw)} AND metric = 'cpu'
        ORDER BY host, time DESC"""


@templates.add
def current_by_rank(draw: Draw) -> str:
    return f"""
        SELECT host, metric, value FROM (
            SELECT *, row_number() OVER (PARTITION BY host, metric ORDER BY time DESC) AS n FROM samples
            WHERE {during(draw)}) s
        WHERE n = 1"""


@templates.add
def top_five_series(draw: Draw) -> str:
    logs = some_logs(draw)
    return f"""
        SELECT {bucket(1800)} AS t, path, count(*) FROM {logs}
            AND path IN (SELECT path FROM {logs} GROUP BY 1 ORDER BY count(*) DESC, 1 LIMIT 5)
        GROUP BY 1, 2 ORDER BY 1"""
