"""Three questions about the ski area's scans, each in the spellings of several tools."""

import dataclasses
from functools import partial

from ..workload import Draw, Template, Workload
from . import slopes

SCANS = "scans s WHERE scanned_at >= '{earlier}' AND scanned_at < '{end}'{filters}"
STEPS = "count(*) AS rode, count(rented_at) AS rented, count(taught_at) AS taught"
ONWARD = "OVER (PARTITION BY skier ORDER BY scanned_at DESC)"
WEEK = "date_trunc('week', scanned_at)"
LENGTHS = "SELECT n, count(*) AS visits FROM ({}) visits GROUP BY 1 ORDER BY 1"
STATEMENTS = {
    "funnel_by_joins": f"""
        WITH e AS (SELECT skier, kind, scanned_at FROM {SCANS}),
        a AS (SELECT skier, min(scanned_at) AS rode_at FROM e WHERE kind = 'ride' GROUP BY 1),
        b AS (SELECT a.skier, min(scanned_at) AS rented_at FROM a
            JOIN e ON e.skier = a.skier AND kind = 'rental' AND scanned_at >= rode_at GROUP BY 1),
        c AS (SELECT b.skier, min(scanned_at) AS taught_at FROM b
            JOIN e ON e.skier = b.skier AND kind = 'lesson' AND scanned_at >= rented_at GROUP BY 1)
        SELECT {STEPS} FROM a LEFT JOIN b ON b.skier = a.skier LEFT JOIN c ON c.skier = a.skier""",
    "funnel_by_windows": f"""
        WITH a AS (SELECT skier, kind, scanned_at, min(CASE kind WHEN 'lesson' THEN scanned_at END) {ONWARD} AS lesson
            FROM {SCANS} AND kind <> 'locker'),
        b AS (SELECT skier, kind, min(CASE kind WHEN 'rental' THEN scanned_at END) {ONWARD} AS rental,
            min(CASE kind WHEN 'rental' THEN lesson END) {ONWARD} AS lesson FROM a)
        SELECT {STEPS} FROM (SELECT skier, min(rental) AS rented_at, min(lesson) AS taught_at FROM b
            WHERE kind = 'ride' GROUP BY 1) x""",
    "funnel_by_aggregates": f"""
        WITH a AS (SELECT skier, min(scanned_at) FILTER (WHERE kind = 'ride') AS rode_at,
            max(scanned_at) FILTER (WHERE kind = 'lesson') AS last_lesson FROM {SCANS} GROUP BY 1),
        b AS (SELECT a.skier, max(last_lesson) AS last_lesson,
            min(scanned_at) FILTER (WHERE kind = 'rental' AND scanned_at >= rode_at) AS rented_at
            FROM a JOIN (SELECT * FROM {SCANS}) e ON e.skier = a.skier WHERE rode_at IS NOT NULL GROUP BY 1)
        SELECT {STEPS}
        FROM (SELECT rented_at, CASE WHEN last_lesson >= rented_at THEN last_lesson END AS taught_at FROM b) x""",
    "retention_by_lists": f"""
        SELECT a.week, b.week AS later, count(*) AS skiers
        FROM (SELECT array_agg(DISTINCT {WEEK}) AS weeks FROM {SCANS} GROUP BY skier) x,
            unnest(weeks) a(week), unnest(weeks) b(week)
        WHERE b.week >= a.week GROUP BY 1, 2 ORDER BY 1, 2""",
    "retention_by_self_joins": f"""
        WITH w AS (SELECT DISTINCT skier, {WEEK} AS week FROM {SCANS})
        SELECT a.week, b.week AS later, count(DISTINCT a.skier) AS skiers
        FROM w a JOIN w b ON b.skier = a.skier AND b.week >= a.week GROUP BY 1, 2 ORDER BY 1, 2""",
    # A skier's outings may follow each other closely, so these two count different visits.
    "sessions_by_id": LENGTHS.format(f"SELECT count(*) AS n FROM {SCANS} GROUP BY skier, outing"),
    "sessions_by_gaps": LENGTHS.format(
        f"""SELECT count(*) AS n FROM (SELECT skier, sum(is_first) OVER (PARTITION BY skier ORDER BY scanned_at) AS v
            FROM (SELECT skier, scanned_at, CASE WHEN scanned_at - lag(scanned_at)
                OVER (PARTITION BY skier ORDER BY scanned_at) <= INTERVAL '30 minutes' THEN 0 ELSE 1 END AS is_first
                FROM {SCANS}) x) y GROUP BY skier, v"""
    ),
}


def statement(name: str, draw: Draw) -> str:
    """Each statement's period ends at another second, so that none finds the parts of the one before."""
    state = slopes.page_state(draw.round_number + 1)
    return STATEMENTS[name].format_map(state | {"end": f"{state['end']} 00:00:{list(STATEMENTS).index(name):02}"})


def workload(scale: float) -> Workload:
    templates: dict[str, Template] = {name: partial(statement, name) for name in STATEMENTS}
    return dataclasses.replace(slopes.workload(scale), name="journeys", templates=templates, has_clickhouse=False)
