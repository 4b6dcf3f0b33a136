"""Seeded shapes with changing values, rows, definitions and rights: a kept plan answers as a fresh one does.

seeded_reuse.py LEIBRIX FOLDER [--shapes N] [--seed N] [--customers N]
"""

import argparse
import contextlib
import datetime as dt
import itertools
import random
from collections.abc import Iterator
from decimal import Decimal
from typing import Any

import visits
from check import checked, done, equal
from lakes import psycopg
from own_server import Server

parser = argparse.ArgumentParser()
parser.add_argument("program")
parser.add_argument("folder")
parser.add_argument("--shapes", type=int, default=24)
parser.add_argument("--seed", type=int, default=1)
parser.add_argument("--customers", type=int, default=200)
options = parser.parse_args()
draw = random.Random(options.seed)
Values = dict[str, Any]

# Garage 1 has a fifth of all jobs, and garage 1001 has one.
JOBS = """SELECT id::int AS id, (CASE WHEN id = 0 THEN 1001 WHEN id % 5 = 0 THEN 1 ELSE 2 + hash(id) % 999 END)::int
    AS garage, nullif(id * 7919 % 3000, 7)::int AS mechanic, ['open', 'done', 'billed', NULL][1 + id % 4] AS state,
    'plate ' || id % 9973 AS plate, (id % 977 / 4)::decimal(10, 2) AS price,
    timestamp '2025-03-01' + to_minutes(3 * id) AS opened FROM range(60000) r(id)"""
MECHANICS = "SELECT i::int AS id, 'level ' || i % 7 AS level FROM range(3000) r(i)"
VIEW = "CREATE OR REPLACE VIEW {0}.listed AS SELECT * FROM {0}.jobs WHERE opened < now() AND id % 89 <> {1} % 89"
SOURCES = ["jobs j", "listed j", "jobs j JOIN mechanics m ON m.id = j.mechanic"]
SELECTS = [
    "SELECT count(*), sum(price) FROM {}",
    "SELECT state, count(DISTINCT plate), max(opened) FROM {} GROUP BY 1",
    "SELECT date_trunc(%(unit)s, opened), sum(price * %(rate)s) FROM {} GROUP BY 1",
    "SELECT count(*) FILTER (WHERE price > %(price)s), sum(j.id / %(step)s) FROM {}",
    "SELECT j.id, price FROM {} ORDER BY price DESC, j.id LIMIT %(top)s OFFSET %(step)s",
    "SELECT mechanic, sum(price) FROM {} GROUP BY 1 HAVING count(*) >= %(step)s ORDER BY 2 DESC, 1 LIMIT 5",
    "SELECT max(n) FROM (SELECT row_number() OVER (PARTITION BY state ORDER BY j.id) AS n FROM {}) s",
]
CONDITIONS = [
    "garage = %(garage)s",
    "(garage = %(garage)s OR mechanic = %(mechanic)s)",
    "opened >= %(since)s",
    "opened BETWEEN %(since)s AND %(since)s + %(span)s",
    "state = %(state)s",
    "state <> %(state)s",
    "price < %(price)s",
    "plate LIKE %(pattern)s",
    "mechanic IN ({list})",
    "mechanic = ANY (%(mechanics)s)",
    "(%(state)s::text IS NULL OR state = %(state)s)",
    "EXISTS (SELECT FROM mechanics o WHERE o.id = j.mechanic AND o.id > %(mechanic)s)",
]
EDGES: dict[str, list[Any]] = {
    "garage": [1, 1001, None, 2**40, -1, "x", Decimal("2.5")],
    "mechanic": [None, 7, 2**31 - 1, 1.5],
    "since": [None, dt.datetime(1, 1, 1), dt.datetime(9999, 12, 31), dt.date(2025, 4, 1)],
    "span": [None, dt.timedelta(0), dt.timedelta(days=-3), dt.timedelta(hours=24)],
    "state": [None, "", "it's", "now"],
    "price": [None, Decimal("0.001"), Decimal("NaN"), 7, 1e300],
    "rate": [None, Decimal("0.00"), Decimal("1.5"), 3],
    "pattern": [None, "%", "plate\\ 1%", "plate 1_"],
    "unit": ["month", "hour", "nothing", None],
    "step": [0, None, -1, 2**40],
    "top": [0, None, -1, 70000],
    "mechanics": [[], [None], [7], list(range(200))],
}


def ordinary_values() -> Values:
    return {
        "garage": draw.randrange(200, 1001),
        "mechanic": draw.randrange(200, 3000),
        "since": dt.datetime(2025, 3, 1) + dt.timedelta(hours=draw.randrange(2900)),
        "span": dt.timedelta(days=draw.randint(2, 30)),
        "state": draw.choice(["open", "done", "billed"]),
        "price": Decimal(draw.randrange(1000, 9999)).scaleb(-2),
        "rate": Decimal(draw.randrange(101, 999)).scaleb(-2),
        "pattern": f"%{draw.randrange(100)}%",
        "unit": "day",
        "step": draw.randint(1, 3),
        "top": 10,
        "mechanics": draw.sample(range(200, 3000), draw.randint(5, 8)),
    }


def edge_values(shape: str) -> Values:
    names = [name for name in EDGES if f"({name})" in shape or name == "mechanics" and "{list}" in shape]
    name = draw.choice(names)
    return ordinary_values() | {name: draw.choice(EDGES[name])}


def outcome(session: psycopg.Connection, shape: str, values: Values, as_literals: bool) -> tuple[Any, list[Any]]:
    items = {f"item{number}": item for number, item in enumerate(values["mechanics"] or [None])}
    sql, given = shape.replace("{list}", ", ".join(f"%({name})s" for name in items)), values | items
    try:
        if as_literals:
            return visits.answer(session, psycopg.ClientCursor(session).mogrify(sql, given))
        return visits.answer(session, sql, given)
    except psycopg.DatabaseError as error:
        assert error.sqlstate and not error.sqlstate.startswith("XX"), (error, sql, values)
        return (error.sqlstate, error.diag.statement_position), []


def optimizer_runs() -> int:
    return visits.counter(server, "optimizer_runs")


def judge(shape: str, runs: list[Values], as_literals: bool, in_block: bool = False) -> int:
    """Returns how often the optimizer has run."""
    before = optimizer_runs()
    found = []
    for values in runs:
        if in_block and session.info.transaction_status != psycopg.pq.TransactionStatus.INTRANS:
            session.execute("ROLLBACK; BEGIN ISOLATION LEVEL REPEATABLE READ")
        found.append(outcome(session, shape, values, as_literals))
    if in_block:
        session.execute("COMMIT")
    planned = optimizer_runs() - before
    for values, own in zip(runs, found, strict=True):
        wanted = outcome(reference, shape, values, as_literals)
        if isinstance(own[0], list) != isinstance(wanted[0], list):
            # A value fails only if a row needs it, and the optimizer may find that none does.
            reference.execute("SET reference_mode = off; SET disabled_rewrites = 'generic plan'")
            wanted = outcome(reference, shape, values, as_literals)
            reference.execute("SET reference_mode = on; RESET disabled_rewrites")
        elif own[0] == ("42501", None) and isinstance(wanted[0], str):
            # A statement with a bad value and a missing right may fail for either.
            continue
        visits.assert_agree(own, wanted, (shape, values, as_literals))
    return planned


CHANGE_KINDS = 6


def changes() -> Iterator[str]:
    """Each takes effect between two runs of a shape."""
    for number in itertools.count(1):
        row = f"SELECT * REPLACE (id + {number * 10**5} AS id) FROM ({JOBS}) WHERE id % 97 = {number % 97}"
        visits.write(f"{options.folder}/lake/jobs/1.parquet", row)
        yield "REFRESH DATASET public.jobs"
        yield f"UPDATE live.jobs SET price = price + 1, mechanic = {number + 4000} WHERE id % 997 = {number % 997}"
        yield VIEW.format("public", 5 * number) + ";" + VIEW.format("live", 5 * number)
        yield f"DELETE FROM live.mechanics WHERE id % 500 = {number}"
        for grant in "REVOKE SELECT ON {} FROM ann", "GRANT SELECT ON {} TO ann":
            yield ";".join(grant.format(f"{schema}.mechanics") for schema in ("public", "live"))


def time_out(shape: str, as_literals: bool) -> None:
    session.execute("SET statement_timeout = 1")
    outcome(session, shape, ordinary_values() | {"garage": 1}, as_literals)
    while True:
        with contextlib.suppress(psycopg.errors.QueryCanceled):
            session.execute("RESET statement_timeout")
            return


with Server(options.program, f"{options.folder}/server") as server:
    admin = server.connect()
    lake = f"{options.folder}/lake"
    admin.execute("CREATE SCHEMA live; CREATE USER ann PASSWORD 'p'; GRANT USAGE ON SCHEMA live TO ann")
    for name, rows in {"jobs": JOBS, "mechanics": MECHANICS}.items():
        visits.write(f"{lake}/{name}/0.parquet", rows)
    admin.execute(f"CREATE CATALOG lake WITH (type = 'parquet', uri = 'file://{lake}', dialect = 'postgres')")
    admin.execute("IMPORT DATASETS FROM lake")
    for name in "jobs", "mechanics":
        admin.execute(f"REFRESH DATASET {name}")
        admin.execute(f"CREATE TABLE live.{name} AS SELECT * FROM {name}; ALTER TABLE live.{name} ADD PRIMARY KEY (id)")
    admin.execute("ALTER TABLE live.jobs ENABLE ROW LEVEL SECURITY")
    for schema in "public", "live":
        admin.execute(VIEW.format(schema, 0))
        admin.execute(f"CREATE POLICY own ON {schema}.jobs TO ann USING (garage = current_setting('app.garage')::int)")
        for name in "jobs", "mechanics", "listed":
            admin.execute(f"GRANT SELECT ON {schema}.{name} TO ann")
    pairs = {user: (server.connect(user), server.connect(user)) for user in ("admin", "ann")}
    for _, reference in pairs.values():
        reference.execute("SET reference_mode = on")

    pending = changes()

    def set_both(setting: str) -> None:
        for one in session, reference:
            one.execute(f"SET {setting}")

    @checked
    def guards() -> None:
        """a plan that is in use meets each kind of change, and each edge value"""
        global session, reference
        session, reference = pairs["ann"]
        set_both("app.garage = '1'")
        rows = "listed j LEFT JOIN mechanics m ON m.id = j.mechanic"
        shape = f"SELECT count(*), count(m.id), sum(price) FROM {rows} WHERE price < %(price)s AND {CONDITIONS[10]}"
        session.prepare_threshold, threshold = 0, session.prepare_threshold
        for schema in "public", "live":
            set_both(f"search_path = {schema}")
            for _ in range(CHANGE_KINDS):
                judge(shape, [ordinary_values() for _ in range(5)], False)
                admin.execute(next(pending))
                judge(shape, [ordinary_values() | {"price": Decimal(999), "state": None}, ordinary_values()], False)
            for name in "price", "state":
                judge(shape, [ordinary_values() | {name: edge} for edge in EDGES[name]], False)
        session.prepare_threshold = threshold

    @checked
    def shapes() -> None:
        """every answer and error is that of a fresh plan, and few runs after a shape's tenth reach the optimizer"""
        global session, reference
        planned = 0
        for _ in range(options.shapes):
            conditions = " AND ".join(draw.sample(CONDITIONS, draw.randint(1, 3)))
            shape = draw.choice(SELECTS).format(f"{draw.choice(SOURCES)} WHERE {conditions}")
            session, reference = pairs[draw.choice(["admin", "admin", "ann"])]
            as_literals = draw.random() < 0.5
            set_both(f"search_path = {draw.choice(['public', 'live'])}")
            set_both(f"app.garage = '{draw.randrange(2, 1001)}'")
            judge(shape, [ordinary_values() for _ in range(10)], as_literals)
            own = judge(shape, [ordinary_values() for _ in range(6)], as_literals, in_block=draw.random() < 0.2)
            planned += own
            if own > 2:
                told = outcome(session, "EXPLAIN ROUTE " + shape, ordinary_values(), as_literals)[1]
                print(f"planned {own} times: {shape}; {dict(told).get('no kept plan')}")
            set_both(f"app.garage = '{draw.choice([1, 1001, 500])}'")
            judge(shape, [edge_values(shape) for _ in range(8)], as_literals)
            time_out(shape, as_literals)
            admin.execute(next(pending))
            judge(shape, [ordinary_values() for _ in range(5)], as_literals)
        print(f"{planned} runs of the optimizer for {6 * options.shapes} statements")
        # A generic plan pauses after runs that were slower, so the count varies.
        assert planned < 6 * options.shapes / 2, planned

    @checked
    def customers() -> None:
        """customers under one policy share a plan, and each reads her own rows"""
        own = pairs["ann"][0]
        counts = dict(admin.execute("SELECT garage, count(*) FROM public.jobs GROUP BY 1").fetchall())
        garages = [*draw.sample(range(2, 1001), options.customers - 2), 1, 1001]
        sql = "SELECT min(garage), max(garage), count(*) FROM public.jobs WHERE price >= %s"
        before = visits.counter(server, "generic_plans")
        for garage in garages:
            own.execute(f"SET app.garage = '{garage}'")
            equal(own.execute(sql, [0]).fetchone(), (garage, garage, counts[garage]))
        assert 1 <= visits.counter(server, "generic_plans") - before <= 3

done()
