"""Statements for the rewrites that no application's workload depends on, each under its rewrite's name."""

from functools import partial

from .workload import Draw, Table, Workload, pick, scaled

STATEMENTS = {
    "null-safe join as equality": """SELECT site, count(*) FROM readings r
        LEFT JOIN devices d ON d.id IS NOT DISTINCT FROM r.device WHERE site <> {n} GROUP BY 1""",
    "no switched-off branch": """SELECT site, count(*) FROM readings r WHERE level > {n} AND (NULL::int IS NULL
        OR EXISTS (SELECT FROM readings o WHERE o.device = r.device AND o.level < 3)) GROUP BY 1""",
    "no LIMIT in EXISTS": """SELECT site, count(*) FROM readings r WHERE level > {n}
        AND EXISTS (SELECT 1 FROM devices d WHERE d.id = r.device AND d.model = 'model 3' LIMIT 1) GROUP BY 1""",
    "latest rows first": "SELECT * FROM readings WHERE level > {n} ORDER BY taken DESC LIMIT 20",
    "index on a path": "SELECT taken, level FROM readings WHERE labels['serial'] = 'serial {n}'",
    "kept conditions": "SELECT taken, level FROM readings WHERE upper(reverse(note)) LIKE '777%' AND level > {n}",
    "first row of each key": "SELECT DISTINCT ON (site) * FROM readings WHERE level > {n} ORDER BY site, taken DESC",
    "ordered rows of each key": """SELECT site, taken, note FROM (SELECT *, row_number() OVER
        (PARTITION BY site ORDER BY level DESC) AS place FROM readings WHERE level > {n}) r WHERE place <= 3""",
    "intervals summed by parts": """SELECT site, avg(stored - taken) FROM readings
        WHERE taken > TIMESTAMP '2026-01-01' + interval '{n} seconds' GROUP BY 1""",
    "small operators": "SELECT site, count(*), sum(level) FROM readings WHERE site <> {n} GROUP BY 1 ORDER BY 2 DESC",
    "stored subquery": "SELECT max(middle) FROM recent_hours WHERE site < {n}",
    "date as a literal": "SELECT avg(devices), max(middle) FROM recent_hours WHERE site < {n}",
}
RECENT_HOURS = """CREATE VIEW recent_hours AS
    SELECT date_trunc('hour', taken) AS hour, site, median(level) AS middle, count(DISTINCT device) AS devices
    FROM readings WHERE taken > current_date - interval '100 years' GROUP BY 1, 2"""
NAME = "samples"


def statement(text: str, draw: Draw) -> str:
    return text.format(n=draw.randrange(20, 900))


def workload(scale: float) -> Workload:
    count = scaled(1_000_000, scale)
    readings = f"""SELECT TIMESTAMP '2026-01-01' + to_seconds(i) AS taken,
            taken + to_seconds({pick(90, "i", 1)}) AS stored, {pick(count, "i", 2)} AS device,
            {pick(40, "i", 3)} AS site, {pick(10000, "i", 4)} AS level, 'note ' || i AS note,
            MAP {{'serial': 'serial ' || {pick(50000, "i", 5)}, 'rack': 'r' || i % 9}} AS labels
        FROM range({6 * count}) t(i)"""
    devices = f"SELECT i::int AS id, 'model ' || i % 30 AS model FROM range({count}) t(i)"
    return Workload(
        NAME,
        [Table("readings", readings), Table("devices", devices, primary_key="id")],
        {name: partial(statement, text) for name, text in STATEMENTS.items()},
        views=[RECENT_HOURS],
        is_nested=True,
    )
