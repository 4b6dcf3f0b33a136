"""A hosted build service: twelve weeks of many customers' builds, jobs and checks, and one customer's usage pages.

The pages read views with LATERAL joins. One of them finds each job's rate, whether or not the page shows money.
"""

import datetime
import re

from ..workload import Draw, Table, Templates, Workload, fraction, pick, scaled
from .common import by_share, listed, pick_word

START, DAYS = datetime.datetime(2025, 1, 6), 84
JOBS_PER_BUILD = 5
MACHINES = ["linux2", "linux4", "linux8", "arm4", "windows4", "linux32", "mac6", "arm16", "windows16", "gpu1"]
REGIONS = ["east", "west", "north"]
CAUSES = ["push", "review", "schedule", "tag", "manual"]
TOOLS = ["lint", "coverage", "licences", "secrets", "size", "types", "mutation"]
VIEWS = [
    """
    CREATE VIEW priced_jobs AS
    SELECT j.*, contract.tier, rate.id AS rate_id, rate.per_minute,
        CASE WHEN j.outcome = 'lost' THEN 0
            ELSE coalesce(j.agreed_charge, j.billed_minutes * rate.per_minute + j.egress_mb * rate.per_mb) END AS charge
    FROM jobs j
    LEFT JOIN LATERAL (SELECT r.id, r.per_minute, r.per_mb FROM rates r
        WHERE r.machine = j.machine AND r.region = j.region AND r.valid_from <= j.started_at
            AND (r.org_id IS NULL OR r.org_id = j.org_id)
        ORDER BY r.org_id IS NULL, r.valid_from DESC LIMIT 1) rate ON true
    LEFT JOIN LATERAL (SELECT c.tier FROM contracts c WHERE c.org_id = j.org_id
        ORDER BY c.signed_on DESC LIMIT 1) contract ON true""",
    """
    CREATE VIEW build_summaries AS
    SELECT b.*, totals.job_count, totals.failed_jobs, totals.minutes, totals.machines FROM builds b
    LEFT JOIN LATERAL (
        SELECT count(*) AS job_count, count(*) FILTER (WHERE j.outcome = 'failed') AS failed_jobs,
            sum(j.billed_minutes) AS minutes,
            array_agg(DISTINCT j.machine ORDER BY j.machine) FILTER (WHERE j.machine IS NOT NULL) AS machines
        FROM jobs j WHERE j.build_id = b.id) totals ON true""",
    """
    CREATE VIEW build_times AS
    SELECT b.id, b.org_id, b.repo, b.cause, b.created_at,
        extract(epoch FROM ends.finished_at) - extract(epoch FROM b.created_at) AS wall_seconds
    FROM builds b
    LEFT JOIN (SELECT org_id, build_id, max(coalesce(finished_at, started_at)) AS finished_at FROM jobs
        GROUP BY org_id, build_id) ends ON ends.org_id = b.org_id AND ends.build_id = b.id""",
]
OF_BUILD = "ON j.build_id = b.id AND j.org_id = b.org_id"
templates = Templates()


def workload(scale: float) -> Workload:
    tables = build_tables(scaled(400_000, scale)) + price_tables()
    return Workload("usage", tables, templates, views=VIEWS, to_duckdb=to_duckdb)


def to_duckdb(sql: str) -> str:
    # This means the same, and spares DuckDB a subquery for each row.
    return re.sub(r"('\w+') = ANY \(b\.labels\)", r"list_contains(b.labels, \1)", sql)


def build_tables(build_count: int) -> list[Table]:
    """Each table derives the id, the customer and the time of a build from its number b."""
    step_ms = DAYS * 86_400_000 // build_count
    build_id = "'b' || lower(hex(hash(b)))"
    percent = pick(100, "b", 1)
    # Two customers have 30% of the builds each.
    org_id = f"'org_' || (7000 + CASE WHEN {percent} < 60 THEN {percent} % 2 ELSE {percent} - 58 END)"
    created_at = f"(TIMESTAMP '{START}' + to_milliseconds(b * {step_ms} + {pick(step_ms, 'b', 2)}))"
    builds = f"""
        SELECT {build_id} AS id, {org_id} AS org_id, 'repo-' || {pick(40, "b", 3, 2.5)} AS repo,
            CASE WHEN cause <> 'schedule' THEN 'dev' || {pick(6000, "b", 4, 3)} END AS author, cause,
            [{pick_word(["topic", "trunk", "release"], "b", 5, 2)}, 'squad-' || {pick(8, "b", 6)}]
                || CASE WHEN {fraction("b", 7)} < .1 THEN ['flaky'] ELSE [] END AS labels,
            {created_at} AS created_at
        FROM (SELECT b, {pick_word(CAUSES, "b", 8, 2)} AS cause FROM range({build_count}) t(b))"""
    jobs = f"""
        SELECT 'j' || lower(hex(hash(-i))) AS id, {build_id} AS build_id, {org_id} AS org_id,
            'task-' || {pick(36, "i", 10, 2)} AS task, runner,
            CASE WHEN runner = 'hosted' THEN {pick_word(MACHINES, "i", 11, 2.4)} END AS machine,
            {pick_word(REGIONS, "i", 12, 1.5)} AS region,
            CASE WHEN luck < .05 THEN 'failed' WHEN luck < .06 THEN 'lost' WHEN luck < .09 THEN 'cancelled'
                ELSE 'passed' END AS outcome,
            queued_at, queued_at + to_milliseconds(waited_ms) AS started_at,
            CASE WHEN luck NOT BETWEEN .05 AND .06 THEN queued_at + to_milliseconds(waited_ms + ran_ms) END
                AS finished_at,
            CASE WHEN runner = 'hosted' THEN 1 + ran_ms // 60000 ELSE 0 END AS billed_minutes,
            {pick(900, "i", 14, 5)} AS egress_mb,
            (CASE WHEN {fraction("i", 15)} < .03 THEN {pick(400, "i", 16)} / 1000 END)::decimal(12, 6) AS agreed_charge
        FROM (
            SELECT i, least({build_count - 1}, (i + {pick(7, "i", 22)}) // {JOBS_PER_BUILD}) AS b,
                {created_at} + to_milliseconds(200 + {pick(120_000, "i", 17)}) AS queued_at,
                (150 + 2000 * {fraction("i", 18)} + 240000 * {fraction("i", 19, 9)})::int AS waited_ms,
                (4000 + 1800000 * {fraction("i", 20, 4)})::int AS ran_ms, {fraction("i", 13)} AS luck,
                {by_share("i", 21, "approval", hosted=0.72, own=0.23)} AS runner
            FROM range({build_count * JOBS_PER_BUILD}) t(i))"""
    checks = f"""
        SELECT i AS id, {build_id} AS build_id, {org_id} AS org_id, {pick_word(TOOLS, "i", 30, 1.7)} AS tool,
            {by_share("i", 31, "pass", block=0.04, warn=0.16)} AS verdict,
            round(100 * {fraction("i", 32, 0.4)}, 1) AS grade, {pick(60, "i", 33, 6)} AS findings,
            {created_at} + to_seconds(30 + {pick(900, "i", 34)}) AS reported_at
        FROM (SELECT i, greatest(0, i - {pick(5, "i", 35)}) AS b FROM range({build_count}) t(i))"""
    return [Table("builds", builds), Table("jobs", jobs), Table("checks", checks)]


def price_tables() -> list[Table]:
    """Four price lists are for everyone. Three more are single customers' own, for some machines."""
    rates = f"""
        SELECT row_number() OVER (ORDER BY k, m, r)::int AS id, CASE WHEN k > 3 THEN 'org_' || (6996 + k) END AS org_id,
            {MACHINES}[m + 1] AS machine, {REGIONS}[r + 1] AS region,
            ['2024-03-01', '2025-02-01', '2025-03-12', '2025-07-01'][1 + k % 4]::timestamp + to_hours(m * 30 + r)
                AS valid_from,
            ((m + 1) * 0.004 + r * 0.0003 + CASE WHEN k > 3 THEN -0.0011 ELSE k * 0.0002 END)::decimal(12, 6)
                AS per_minute,
            (0.00002 * (r + 2))::decimal(12, 6) AS per_mb
        FROM range(7) lists(k), range({len(MACHINES)}) machines(m), range({len(REGIONS)}) regions(r)
        WHERE k < 4 OR m IN (1, 2, 6)"""
    contracts = f"""
        SELECT 'org_' || (7000 + i // 3) AS org_id, {pick_word(["team", "business", "enterprise"], "i", 40)} AS tier,
            DATE '2022-05-01' + (i % 3 * 400 + {pick(90, "i", 41)})::int AS signed_on
        FROM range(126) t(i)"""
    return [Table("rates", rates), Table("contracts", contracts)]


class Page:
    """The literals of one visit to a page, by one of the two large customers."""

    def __init__(self, draw: Draw) -> None:
        self._now = START + datetime.timedelta(days=DAYS, milliseconds=-draw.randrange(72 * 3_600_000))
        first_author = draw.randrange(8) * 40
        self.authors = listed(f"dev{number}" for number in range(first_author, first_author + 40))
        self.org = f"'org_{7000 + draw.randrange(2)}'"
        self.repos = listed(f"repo-{number}" for number in [0, *sorted(draw.sample(range(1, 12), 3))])
        self.labels = listed(["trunk", f"squad-{draw.randrange(8)}"])
        self.label = f"'{draw.choice(['topic', 'trunk'])}'"
        self.causes = listed(["push", *draw.sample(CAUSES[1:], 2)])

    def days_ago(self, days: int) -> str:
        return f"TIMESTAMP '{(self._now - datetime.timedelta(days=days)).isoformat(' ', 'milliseconds')}'"

    def during(self, column: str, from_days_ago: int = 28, to_days_ago: int = 0) -> str:
        return f"{column} >= {self.days_ago(from_days_ago)} AND {column} < {self.days_ago(to_days_ago)}"

    def series(self, grain: str, days: int = 28) -> str:
        first = f"date_trunc('{grain}', {self.days_ago(days)})"
        return f"generate_series({first}, {self.days_ago(0)}, INTERVAL '1 {grain}')"


def percentiles(function: str, value: str, *percents: int) -> str:
    return ", ".join(f"{function}({each / 100}) WITHIN GROUP (ORDER BY {value}) AS p{each}" for each in percents)


@templates.add
def minutes_by_machine(draw: Draw) -> str:
    page = Page(draw)
    return f"""
        SELECT machine, count(*) AS job_count, sum(billed_minutes) AS minutes FROM priced_jobs
        WHERE org_id = {page.org} AND runner = 'hosted' AND {page.during("queued_at")}
        GROUP BY machine ORDER BY minutes DESC"""


@templates.add
def spend_by_cause(draw: Draw) -> str:
    page = Page(draw)
    return f"""
        SELECT b.cause, j.tier, sum(j.charge) AS spend, sum(j.charge) FILTER (WHERE j.outcome <> 'passed') AS wasted,
            sum(j.billed_minutes) AS minutes
        FROM builds b LEFT JOIN priced_jobs j {OF_BUILD}
        WHERE b.org_id = {page.org} AND j.org_id = {page.org} AND j.runner = 'hosted' AND {page.during("j.queued_at")}
        GROUP BY b.cause, j.tier ORDER BY spend DESC"""


@templates.add
def spend_each_day(draw: Draw) -> str:
    page = Page(draw)
    return f"""
        SELECT d.day, j.machine, coalesce(sum(j.charge), 0) AS spend, count(j.queued_at) AS job_count
        FROM {page.series("day")} AS d(day)
        LEFT JOIN priced_jobs j ON date_trunc('day', j.queued_at) = d.day AND j.org_id = {page.org}
            AND j.runner = 'hosted' AND {page.during("j.queued_at")}
        GROUP BY d.day, j.machine ORDER BY d.day, spend DESC"""


@templates.add
def spend_each_hour(draw: Draw) -> str:
    page = Page(draw)
    return f"""
        SELECT s.hour, b.repo, sum(j.charge) AS spend FROM {page.series("hour", days=2)} AS s(hour)
        LEFT JOIN (builds b JOIN priced_jobs j {OF_BUILD}) ON date_trunc('hour', j.queued_at) = s.hour
            AND b.org_id = {page.org} AND b.repo IN ({page.repos}) AND {page.during("j.queued_at", 2)}
        GROUP BY s.hour, b.repo ORDER BY s.hour"""


@templates.add
def costliest_authors(draw: Draw) -> str:
    page = Page(draw)
    return f"""
        SELECT b.author, sum(j.charge) AS spend, count(DISTINCT j.build_id) AS build_count,
            max(j.per_minute) AS dearest_rate
        FROM builds b JOIN priced_jobs j {OF_BUILD}
        WHERE b.org_id = {page.org} AND b.author IS NOT NULL AND j.runner = 'hosted' AND {page.during("j.queued_at")}
        GROUP BY b.author ORDER BY spend DESC, b.author LIMIT 25"""


@templates.add
def against_last_fortnight(draw: Draw) -> str:
    page = Page(draw)

    def fortnight(to_days_ago: int) -> str:
        return f"""
            SELECT b.repo, sum(j.charge) AS spend, count(DISTINCT j.build_id) AS build_count
            FROM builds b JOIN priced_jobs j {OF_BUILD}
            WHERE b.org_id = {page.org} AND {page.during("j.queued_at", to_days_ago + 14, to_days_ago)}
            GROUP BY b.repo"""

    return f"""
        WITH recent AS ({fortnight(0)}), earlier AS ({fortnight(14)})
        SELECT coalesce(r.repo, e.repo) AS repo, r.spend, r.spend - e.spend AS growth,
            r.spend / r.build_count AS each_build, e.spend / e.build_count AS each_build_earlier
        FROM recent r FULL JOIN earlier e ON e.repo = r.repo ORDER BY growth DESC NULLS LAST"""


@templates.add
def people_page(draw: Draw) -> str:
    page = Page(draw)
    return f"""
        SELECT b.author, count(*) AS build_count, max(b.created_at) AS last_build, sum(gate.blocks) AS blocks,
            sum(used.minutes) AS minutes, sum(used.spend) AS spend, max(used.spend) AS dearest_build,
            count(*) OVER () AS listed
        FROM builds b
        LEFT JOIN LATERAL (SELECT count(*) AS blocks FROM checks c
            WHERE c.build_id = b.id AND c.verdict = 'block') gate ON true
        LEFT JOIN LATERAL (SELECT sum(j.billed_minutes) AS minutes, sum(j.charge) AS spend FROM priced_jobs j
            WHERE j.build_id = b.id AND j.org_id = {page.org} AND j.runner = 'hosted'
                AND j.queued_at >= {page.days_ago(28)}) used ON true
        WHERE b.org_id = {page.org} AND b.author IN ({page.authors}) GROUP BY b.author ORDER BY b.author"""


@templates.add
def longest_red_builds(draw: Draw) -> str:
    page = Page(draw)
    return f"""
        SELECT id, repo, author, created_at, job_count, failed_jobs, minutes, machines FROM build_summaries
        WHERE org_id = {page.org} AND {page.during("created_at")} AND failed_jobs > 0
        ORDER BY minutes DESC, created_at DESC LIMIT 50"""


@templates.add
def waits_each_day(draw: Draw) -> str:
    page, waited = Page(draw), "extract(epoch FROM j.started_at) - extract(epoch FROM j.queued_at)"
    return f"""
        SELECT d.day, j.machine, {percentiles("percentile_cont", waited, 50, 90, 99)}
        FROM {page.series("day")} AS d(day)
        LEFT JOIN jobs j ON date_trunc('day', j.queued_at) = d.day AND j.org_id = {page.org}
            AND j.runner = 'hosted' AND {page.during("j.queued_at")}
        GROUP BY d.day, j.machine ORDER BY d.day"""


@templates.add
def task_times_by_label(draw: Draw) -> str:
    page, ran = Page(draw), "extract(epoch FROM j.finished_at) - extract(epoch FROM j.started_at)"
    return f"""
        SELECT j.task, count(*) AS job_count, {percentiles("percentile_disc", ran, 25, 50, 75, 95)}
        FROM builds b JOIN jobs j {OF_BUILD}
        WHERE b.org_id = {page.org} AND b.labels && ARRAY[{page.labels}] AND j.outcome = 'passed'
            AND {page.during("j.queued_at")}
        GROUP BY j.task ORDER BY p95 DESC"""


@templates.add
def build_times_by_repo(draw: Draw) -> str:
    page = Page(draw)
    return f"""
        SELECT repo, count(*) AS build_count, {percentiles("percentile_disc", "wall_seconds", 50, 80, 95)}
        FROM build_times WHERE org_id = {page.org} AND cause IN ({page.causes}) AND {page.during("created_at")}
        GROUP BY repo ORDER BY p80 DESC"""


@templates.add
def failing_tasks(draw: Draw) -> str:
    page = Page(draw)
    return f"""
        SELECT j.task, count(*) AS failures, array_agg(DISTINCT b.repo ORDER BY b.repo) AS repos,
            array_length(array_agg(DISTINCT j.build_id), 1) AS build_count
        FROM builds b JOIN jobs j {OF_BUILD}
        WHERE b.org_id = {page.org} AND j.outcome IN ('failed', 'lost') AND {page.during("j.queued_at")}
        GROUP BY j.task ORDER BY failures DESC"""


@templates.add
def checks_by_tool(draw: Draw) -> str:
    page = Page(draw)
    return f"""
        SELECT c.tool, c.verdict, count(*) AS reports, avg(c.grade) AS grade, sum(c.findings) AS findings
        FROM builds b JOIN checks c ON c.build_id = b.id AND c.org_id = b.org_id
        WHERE b.org_id = {page.org} AND b.cause IN ({page.causes}) AND {page.during("c.reported_at")}
        GROUP BY c.tool, c.verdict ORDER BY reports DESC"""


@templates.add
def grades_each_day(draw: Draw) -> str:
    page = Page(draw)
    return f"""
        SELECT d.day, c.tool, avg(c.grade) AS grade, count(c.verdict) FILTER (WHERE c.verdict = 'block') AS blocks
        FROM {page.series("day")} AS d(day)
        LEFT JOIN (builds b JOIN checks c ON c.build_id = b.id AND c.org_id = b.org_id)
            ON date_trunc('day', c.reported_at) = d.day AND b.org_id = {page.org} AND {page.label} = ANY (b.labels)
            AND {page.during("c.reported_at")}
        GROUP BY d.day, c.tool ORDER BY d.day"""
