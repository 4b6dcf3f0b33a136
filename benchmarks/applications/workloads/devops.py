"""Hosts' processor metrics, and queries of the kinds that the Time Series Benchmark Suite asks of PostgreSQL."""

import datetime
from functools import partial

from ..workload import Draw, Table, Templates, Workload
from .series import SOURCES, START, Series, wave

SERIES = Series(hours=72)
METRICS = [f"usage_{name}" for name in "user system idle nice iowait irq softirq steal guest other".split()]
templates = Templates()


def workload(scale: float) -> Workload:
    tags = f"""
        SELECT i::int AS id, 'host_' || i AS hostname, 'zone_' || i % 9 AS region, 'team_' || i % 4 AS team
        FROM range(1, {SOURCES + 1}) t(i)"""
    metrics = ", ".join(f"floor(97 * {wave(n, 300 + 40 * n)}) AS {metric}" for n, metric in enumerate(METRICS))
    cpu = f"SELECT time, tags_id, 'host_' || tags_id AS hostname, {metrics} FROM {SERIES.reports(scale)}"
    return Workload("devops", [Table("tags", tags), Table("cpu", cpu)], templates)


def bucket(seconds: int) -> str:
    return f"to_timestamp((extract(epoch FROM time)::int / {seconds}) * {seconds})"


def some_hosts(draw: Draw, count: int) -> str:
    names = ", ".join(f"'host_{number}'" for number in draw.sample(range(1, SOURCES + 1), count))
    return f"tags_id IN (SELECT id FROM tags WHERE hostname IN ({names}))"


def aggregates(function: str, metrics: int) -> str:
    return ", ".join(f"{function}({metric}) AS {function}_{metric}" for metric in METRICS[:metrics])


def peaks(draw: Draw, seconds: int, metrics: int, hosts: int, hours: int) -> str:
    return f"""
        SELECT {bucket(seconds)} AS slot, {aggregates("max", metrics)} FROM cpu
        WHERE {some_hosts(draw, hosts)} AND {SERIES.window(draw, hours)} GROUP BY slot ORDER BY slot"""


def hourly_means(draw: Draw, metrics: int) -> str:
    return f"""
        WITH hourly AS (SELECT {bucket(3600)} AS slot, tags_id, {aggregates("avg", metrics)} FROM cpu
            WHERE {SERIES.window(draw, 12)} GROUP BY 1, 2)
        SELECT slot, tags.hostname, {", ".join("avg_" + metric for metric in METRICS[:metrics])}
        FROM hourly JOIN tags ON tags.id = hourly.tags_id ORDER BY slot, tags.hostname"""


for metrics, hosts, hours in (1, 1, 1), (1, 1, 12), (1, 8, 1), (5, 1, 1), (5, 1, 12), (5, 8, 1):
    name = f"max_minute_{metrics}_{hosts}_{hours}"
    templates[name] = partial(peaks, seconds=60, metrics=metrics, hosts=hosts, hours=hours)
for hosts in 1, 8:
    templates[f"max_hour_{hosts}"] = partial(peaks, seconds=3600, metrics=10, hosts=hosts, hours=8)
for metrics in 1, 5, 10:
    templates[f"double_group_{metrics}"] = partial(hourly_means, metrics=metrics)


@templates.add
def high_cpu_1(draw: Draw) -> str:
    return f"SELECT * FROM cpu WHERE usage_user > 90.0 AND {SERIES.window(draw, 12)} AND {some_hosts(draw, 1)}"


@templates.add
def high_cpu_all(draw: Draw) -> str:
    return f"SELECT * FROM cpu WHERE usage_user > 90.0 AND {SERIES.window(draw, 12)}"


@templates.add
def last_five_minutes(draw: Draw) -> str:
    end = START + datetime.timedelta(seconds=draw.randrange(100_000, SERIES.hours * 3600))
    return f"""
        SELECT {bucket(60)} AS slot, max(usage_user) FROM cpu WHERE time < '{end}'
        GROUP BY slot ORDER BY slot DESC LIMIT 5"""


@templates.add
def last_point_lateral(draw: Draw) -> str:
    return f"""
        SELECT DISTINCT ON (h.hostname) * FROM tags h JOIN LATERAL (
            SELECT * FROM cpu c WHERE c.tags_id = h.id {SERIES.until(draw, "AND")} ORDER BY time DESC LIMIT 1) p ON true
        ORDER BY h.hostname, p.time DESC"""


@templates.add
def last_point_distinct_on(draw: Draw) -> str:
    return f"SELECT DISTINCT ON (hostname) * FROM cpu {SERIES.until(draw)} ORDER BY hostname, time DESC"
