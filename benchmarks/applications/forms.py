"""A garage chain's reports: small statements that each vary in another way, sent in four forms, beside PostgreSQL.

Each load is for another garage, and every twentieth for the largest. The CPU time of the whole server is compared with
that of the backend of PostgreSQL, which has the application's indexes, and is the source of the datasets or mirrors.
"""

import datetime
import decimal
import random
from collections.abc import Sequence
from statistics import fmean, geometric_mean
from typing import Any

import psycopg

from . import small
from .report import Figure
from .runner import Options
from .server import Server, serving
from .workload import scaled

# With the policy the table changes, so that comes last.
FORMS = "parameters", "literals", "block", "policy"
DEFAULT_LOADS, LARGEST_EVERY, GARAGES, MECHANICS, JOBS, PARTS = 60, 20, 2000, 12_000, 800_000, 1_200_000
VIEW = """CREATE VIEW job_states WITH (security_invoker) AS SELECT id, garage, mechanic, price, opened_at,
    CASE WHEN state = 'open' AND opened_at < now() - interval '14 days' THEN 'overdue' ELSE state END AS state
    FROM jobs"""
RIGHTS = """CREATE USER page PASSWORD 'a long password'; GRANT SELECT ON jobs, parts, mechanics, job_states TO page;
    ALTER TABLE jobs ENABLE ROW LEVEL SECURITY;
    CREATE POLICY one_garage ON jobs TO page USING (garage = current_setting('app.garage')::int)"""
# The policy takes the place of {mine}. A statement without that is not sent under it.
RECENT = "opened_at >= %(since)s"
STATEMENTS = {
    "plain": f"SELECT count(*), sum(price) FROM jobs j WHERE {{mine}} AND {RECENT}",
    "either_key": f"""SELECT state, count(*) FROM jobs
        WHERE (garage = %(garage)s OR mechanic = %(mechanic)s) AND {RECENT} GROUP BY 1""",
    "key_or_subquery": """SELECT count(*) FROM jobs
        WHERE garage = %(garage)s OR mechanic = ANY(ARRAY(SELECT id FROM mechanics WHERE garage = %(garage)s))""",
    "clock_in_view": "SELECT state, count(*), avg(price) FROM job_states j WHERE {mine} GROUP BY 1",
    "viewers_zone": f"""SELECT date_trunc(%(grain)s, opened_at AT TIME ZONE %(zone)s), count(*) FROM jobs j
        WHERE {{mine}} AND {RECENT} GROUP BY 1""",
    "interval": "SELECT count(*) FROM jobs j WHERE {mine} AND opened_at >= current_date - %(span)s",
    "pattern": "SELECT id, plate FROM jobs j WHERE {mine} AND plate ILIKE %(pattern)s ORDER BY id LIMIT 20",
    "decimal": "SELECT count(*) FILTER (WHERE price > %(price)s), sum(price * %(rate)s) FROM jobs j WHERE {mine}",
    "paging": """SELECT j.id, name, price FROM jobs j JOIN mechanics m ON m.id = mechanic WHERE {mine}
        ORDER BY opened_at DESC LIMIT %(top)s OFFSET %(skip)s""",
    "array": f"SELECT mechanic, count(*) FROM jobs WHERE mechanic = ANY(ARRAY[{{list}}]) AND {RECENT} GROUP BY 1",
    "list": "SELECT mechanic, max(price) FROM jobs WHERE mechanic IN ({list}) GROUP BY 1",
    "hours_only": f"""SELECT state, count(*), count(DISTINCT garage) FROM jobs
        WHERE {RECENT} AND opened_at < %(soon)s GROUP BY 1""",
    "ids_only": "SELECT part, sum(pieces) FROM parts WHERE id > %(position)s AND id <= %(position)s + 500 GROUP BY 1",
    "epoch_bound": """SELECT count(*) FROM jobs
        WHERE opened_ms >= floor(date_part('epoch', %(since)s::timestamptz) * 1000)::bigint
        AND opened_ms < date_part('epoch', %(soon)s::timestamptz) * 1000""",
    "children": f"""SELECT part, sum(pieces) FROM jobs j JOIN parts ON job = j.id WHERE {{mine}} AND {RECENT}
        GROUP BY 1 ORDER BY 2 DESC, 1 LIMIT %(top)s""",
    "optional": """SELECT count(*) FROM jobs j WHERE {mine} AND (%(state)s::text IS NULL OR state = %(state)s)
        AND (%(least)s::numeric IS NULL OR price >= %(least)s)""",
    "two_periods": f"""WITH mine AS (SELECT price, opened_at FROM jobs j WHERE {{mine}} AND state <> 'dropped')
        SELECT (SELECT sum(price) FROM mine WHERE {RECENT}),
            (SELECT sum(price) FROM mine WHERE opened_at < %(since)s)""",
    "ranked": """SELECT * FROM (SELECT state, id, rank() OVER (PARTITION BY state ORDER BY price DESC, id) AS n
        FROM jobs j WHERE {mine}) r WHERE n <= %(top)s""",
}


def schema(scale: float) -> str:
    """At every scale a garage has about 400 jobs over a year, and the first has a twenty-fifth of all."""
    garages, mechanics, jobs, parts = (scaled(count, scale) for count in (GARAGES, MECHANICS, JOBS, PARTS))
    return f"""SELECT setseed(.5);
        CREATE TABLE mechanics AS
        SELECT i AS id, 1 + i % {garages} AS garage, 'Mechanic ' || i AS name FROM generate_series(1, {mechanics}) i;
        CREATE TABLE jobs AS SELECT *, (extract(epoch FROM opened_at) * 1000)::bigint AS opened_ms FROM (
            SELECT i AS id, CASE WHEN i % 25 = 0 THEN 1 ELSE (2 + floor({garages - 1} * random()))::int END AS garage,
                (1 + floor({mechanics} * random()))::int AS mechanic,
                (ARRAY['open', 'done', 'done', 'billed', 'dropped'])[1 + i % 5] AS state,
                'Plate ' || md5(i::text) AS plate, (20 + 900 * random())::numeric(10, 2) AS price,
                (current_date - interval '40 seconds' * ({jobs} - i) / {scale})::timestamptz AS opened_at
            FROM generate_series(1, {jobs}) i) own;
        CREATE TABLE parts AS
        SELECT i AS id, 1 + (i - 1) * 2 / 3 AS job, 'Part ' || floor(500 * power(random(), 3)) AS part,
            1 + i % 4 AS pieces FROM generate_series(1, {parts}) i;
        ALTER TABLE mechanics ADD PRIMARY KEY (id); CREATE INDEX ON mechanics (garage);
        ALTER TABLE jobs ADD PRIMARY KEY (id); CREATE INDEX ON jobs (garage, opened_at);
        CREATE INDEX ON jobs (opened_at); CREATE INDEX ON jobs (mechanic); CREATE INDEX ON jobs (opened_ms);
        ALTER TABLE parts ADD PRIMARY KEY (id); CREATE INDEX ON parts (job)"""


def draw_values(draw: random.Random, garage: int, today: datetime.datetime, scale: float) -> dict[str, Any]:
    """The items of the lists are named id0, id1 and so on."""
    since = today - datetime.timedelta(days=draw.randint(20, 300), minutes=draw.randrange(1440))
    ids = [draw.randint(1, scaled(MECHANICS, scale)) for _ in range(draw.randint(1, 12))]
    return {f"id{place}": own for place, own in enumerate(ids)} | {
        "garage": garage,
        "mechanic": ids[0],
        "since": since,
        "soon": since + datetime.timedelta(hours=3),
        "span": datetime.timedelta(days=draw.randint(20, 300)),
        "grain": draw.choice(["day", "week"]),
        "zone": draw.choice(["UTC", "Europe/Berlin", "Asia/Tokyo"]),
        "pattern": f"%{draw.randrange(256):02x}%",
        "price": decimal.Decimal(draw.randrange(10000, 90000)) / 100,
        "rate": decimal.Decimal(draw.randrange(101, 130)) / 100,
        "top": draw.choice([5, 10, 25]),
        "skip": draw.randrange(10) * 25,
        "position": draw.randrange(scaled(PARTS, scale)),
        "state": draw.choice([None, "done"]),
        "least": draw.choice([None, decimal.Decimal(draw.randrange(500))]),
    }


def measure_form(
    form: str, server: Server, sessions: Sequence[psycopg.Connection[Any]], scale: float, loads: int
) -> tuple[list[Figure], bool]:
    """`sessions` are ours and PostgreSQL's. The first third of the loads is not measured."""
    draw, is_right = random.Random(form), True
    statements = {name: sql for name, sql in STATEMENTS.items() if form != "policy" or "{mine}" in sql}
    times: dict[str, list[list[float]]] = {name: [] for name in (*statements, "the largest garage")}
    systems = (sessions[0], server.process_id), (sessions[1], sessions[1].info.backend_pid)
    today = sessions[1].execute("SELECT current_date::timestamptz").fetchall()[0][0]
    for session in sessions:
        session.cursor_factory = psycopg.Cursor if form in ("parameters", "policy") else psycopg.ClientCursor
    for load in range(loads):
        if load in (loads // 12, loads // 3):
            server.wait_for_background_work()
        garage = 1 if load % LARGEST_EVERY == LARGEST_EVERY - 1 else draw.randint(2, max(scaled(GARAGES, scale), 2))
        values = draw_values(draw, garage, today, scale)
        listed = ", ".join(f"%({name})s::int" for name in values if name.startswith("id"))
        begin = {"policy": f"SET app.garage = '{garage}'", "block": "BEGIN ISOLATION LEVEL REPEATABLE READ"}.get(form)
        for session in sessions if begin else ():
            session.execute(str(begin))
        for name, sql in statements.items():
            text = sql.format(mine="true" if form == "policy" else "j.garage = %(garage)s", list=listed)
            spent, agree = small.timed_answers(name, systems, text, values)
            is_right &= agree
            if load >= loads // 3:
                times["the largest garage" if garage == 1 else name].append(spent)
        for session in sessions if form == "block" else ():
            session.execute("COMMIT")
    means = {name: [fmean(side) for side in zip(*runs)] for name, runs in times.items() if runs}
    means["geometric mean"] = [geometric_mean(side) for side in zip(*(means[name] for name in statements))]
    for name, (own, peer) in means.items():
        print(f"{form:11}{name:19}{own:8.2f} ms of CPU time, PostgreSQL {peer:6.2f}, ratio {own / peer:.2f}")
    figures = [Figure(f"CPU time, {form}, {name}", "ms", own, peer, small.PEER) for name, (own, peer) in means.items()]
    return figures, is_right


def measure(options: Options, storage: str, scale: float, loads: int) -> tuple[list[Figure], bool]:
    """Prints and returns the figures, and returns whether all answers were right."""
    figures: list[Figure] = []
    is_right = True
    with (
        small.postgres() as address,
        psycopg.connect(address, autocommit=True) as source,
        serving(options.binary, options.threads) as server,
        server.connect() as session,
    ):
        source.execute(schema(scale))
        source.execute("VACUUM ANALYZE")
        small.load(session, address, storage, ("mechanics", "jobs", "parts"))
        sessions: Sequence[psycopg.Connection[Any]] = session, source
        for own in sessions:
            own.execute(VIEW)
        for form in FORMS:
            if form == "policy":
                for own in sessions:
                    own.execute(RIGHTS)
                session.execute("ALTER ROLE page TRUSTED_SQL")
                login: dict[str, Any] = {"user": "page", "password": "a long password", "options": "-c TimeZone=UTC"}
                sessions = [psycopg.connect(own.info.dsn, autocommit=True, **login) for own in sessions]
            own_figures, agree = measure_form(form, server, sessions, scale, loads)
            figures, is_right = figures + own_figures, is_right and agree
        for own in sessions:
            own.close()
    return figures, is_right
