"""A filter on one table, and 24 ways in which SQL joins it to large ones: does a statement read only the rows it needs?

Each page load is for another firm: an ordinary one with about 300 tickets, or every fourth time one with 15,000.
On mirrors, rows change before each load. The second half of the loads is measured, beside the PostgreSQL that is the
source and has the application's indexes, and beside compressed DuckDB.
"""

import datetime
import random
import re
import tempfile
import time
from collections.abc import Mapping
from dataclasses import dataclass, field
from statistics import fmean, geometric_mean
from typing import Any, NamedTuple

import duckdb
import psycopg

from . import peers, small
from .answers import Answer, difference
from .narrow_desk import STATEMENTS, Desk
from .report import Figure
from .runner import Options
from .server import BUILD_WAIT_S, Server, process_cpu_ms, serving
from .timing import timed_in_process

DEFAULT_LOADS, LOADS_MIN, LARGE_EVERY = 24, 4, 4
MANY_ROWS, PAUSE_S, MIRROR_WAIT_S = 100_000, 5, 3600
FIRMS = "ordinary firm", "large firm"
PLACEHOLDER = re.compile(r"(?<!:):(\w+)")


@dataclass(frozen=True)
class Variant:
    form: str
    key: str
    has_parameters: bool
    is_crowded: bool
    only: re.Pattern[str]

    @property
    def title(self) -> str:
        return f"narrow-{self.form}-{self.key}" + "-parameters" * self.has_parameters + "-crowded" * self.is_crowded


class Run(NamedTuple):
    ours_ms: float
    postgres_ms: float
    duckdb_ms: float
    scanned_rows: float


@dataclass
class Measurements:
    # By the kind of firm and the statement's name.
    later: dict[str, dict[str, list[Run]]] = field(default_factory=lambda: {firm: {} for firm in FIRMS})
    first: list[Run] = field(default_factory=list)
    ours_ms: float = 0
    duckdb_ms: float = 0
    is_right: bool = True


def with_literals(sql: str, values: Mapping[str, object]) -> str:
    special = {"since": f"timestamp '{values['since']}'", "nothing": "NULL::int"}
    return PLACEHOLDER.sub(lambda name: special.get(name[1], str(values[name[1]])), sql)


def with_parameters(sql: str) -> str:
    return PLACEHOLDER.sub(lambda name: f"%({name[1]})s::{'timestamp' if name[1] == 'since' else 'int'}", sql)


class Systems:
    """Leibrix, PostgreSQL and DuckDB with the same rows."""

    def __init__(self, server: Server, address: str, threads: int, desk: Desk) -> None:
        self._server, self._address, self._desk = server, address, desk
        self._session, self._source = server.connect(), psycopg.connect(address, autocommit=True)
        self._duckdb = duckdb.connect(config={"threads": threads})

    def load(self, form: str) -> None:
        self._source.execute("SET work_mem = '64MB'; SET random_page_cost = 1.1; SELECT setseed(0.5)")
        self._duckdb.execute("SET enable_progress_bar = false; ATTACH ':memory:' AS peer (COMPRESS); USE peer")
        tables = self._desk.tables()
        for name, rows in tables.items():
            self._source.execute(f"CREATE TABLE {name} AS {rows}; ALTER TABLE {name} ADD PRIMARY KEY (id)")
            self._copy_to_duckdb(name)
        for index in self._desk.INDEXES:
            self._source.execute(f"CREATE INDEX ON {index}")
        self._source.execute("VACUUM ANALYZE")
        self._session.execute("SET TimeZone = 'UTC'; SET statement_timeout = 0")
        self._session.execute(f"CREATE CATALOG desk WITH (type = 'postgres', uri = '{self._address}')")
        self._session.execute(f"IMPORT {form} FROM desk.public")
        if form == "mirrors":
            are_loaded = f"SELECT count(*) = {len(tables)} FROM leibrix.mirrors WHERE state = 'STREAMING'"
            self._wait_for(are_loaded, MIRROR_WAIT_S)
        for name in tables if form == "datasets" else ():
            self._session.execute(f"REFRESH DATASET {name}")

    def _copy_to_duckdb(self, table: str) -> None:
        columns = self._source.execute(f"SELECT * FROM {table} LIMIT 0").description or []
        self._duckdb.execute(f"CREATE TABLE {table} ({', '.join(f'{c.name} {c.type_display}' for c in columns)})")
        with tempfile.NamedTemporaryFile() as file:
            with self._source.cursor().copy(f"COPY {table} TO STDOUT (FORMAT csv, HEADER)") as copy:
                file.writelines(copy)
            file.flush()
            self._duckdb.execute(f"COPY {table} FROM '{file.name}' (HEADER); CHECKPOINT")

    def _wait_for(self, condition: str, seconds: float) -> None:
        deadline = time.monotonic() + seconds
        while self._session.execute(condition, prepare=False).fetchall() != [(True,)]:
            if time.monotonic() > deadline:
                raise SystemExit(f"the mirrors did not follow their source within {seconds} s: {condition}")
            time.sleep(0.1)

    def change(self, load: int) -> None:
        for sql in self._desk.changes(load):
            self._source.execute(sql)
            self._duckdb.execute(sql)
        self._wait_for(self._desk.has_changed(load), BUILD_WAIT_S)

    def run(self, sql: str, values: Mapping[str, object], has_parameters: bool) -> tuple[Run, str | None]:
        """Also returns how our answer differs from PostgreSQL's."""
        written = with_literals(sql, values)
        sent = (with_parameters(sql), values) if has_parameters else (written, None)

        def timed(connection: psycopg.Connection[Any], process_id: int) -> tuple[float, Answer]:
            before = process_cpu_ms(process_id)
            cursor = connection.execute(*sent, prepare=has_parameters)
            # A server still works for a moment after it has answered.
            time.sleep(0.002)
            return process_cpu_ms(process_id) - before, Answer.of([], cursor.fetchall())

        ours_ms, ours = timed(self._session, self._server.process_id)
        own = "session = pg_backend_pid() AND query NOT LIKE '%leibrix.queries%' ORDER BY query_id DESC LIMIT 1"
        scanned = self._session.execute(f"SELECT scanned_rows FROM leibrix.queries WHERE {own}").fetchall()[0][0]
        postgres_ms, right = timed(self._source, self._source.info.backend_pid)
        timing, _ = timed_in_process(lambda: self._duckdb.execute(written).to_arrow_table())
        return Run(ours_ms, postgres_ms, timing.cpu_ms, scanned or 0), difference(ours, right)


def run_loads(options: Options, variant: Variant, desk: Desk, loads: int) -> Measurements:
    result, draw = Measurements(), random.Random(1)
    statements = {name: sql for name, sql in STATEMENTS.items() if variant.only.search(name)}
    with small.postgres() as address, serving(options.binary, options.threads) as server:
        systems = Systems(server, address, options.threads, desk)
        systems.load(variant.form)
        server.wait_for_background_work()
        began = server.cpu_ms()
        for load in range(1, loads + 1):
            if variant.form == "mirrors":
                systems.change(load)
            is_large = load % LARGE_EVERY == 0
            values = {
                "firm": desk.large_firm(load // LARGE_EVERY) if is_large else desk.ordinary_firm(draw),
                "person": desk.person(draw),
                "since": datetime.datetime(2026, 3, 1) + datetime.timedelta(days=draw.randrange(200)),
                "nothing": None,
            }
            for name, sql in statements.items():
                run, mismatch = systems.run(sql, values, variant.has_parameters)
                result.duckdb_ms += run.duckdb_ms
                if mismatch:
                    result.is_right = False
                    print(f"  WRONG: {name}: {mismatch}")
                if load == 1:
                    result.first.append(run)
                if load > loads // 2:
                    result.later[FIRMS[is_large]].setdefault(name, []).append(run)
            server.wait_for_background_work(PAUSE_S)
        result.ours_ms = server.cpu_ms() - began
    return result


def summary(title: str, runs: list[Run]) -> list[Figure]:
    ours, postgres, peer = (geometric_mean(run[place] for run in runs) for place in range(3))
    return [
        Figure(f"CPU time, {title}", "ms", ours, peer, peers.DuckDB.name),
        Figure(f"CPU time, {title}, beside PostgreSQL", "ms", ours, postgres, small.PEER),
    ]


def measure(options: Options, variant: Variant, scale: float, loads: int) -> tuple[list[Figure], bool]:
    """Prints and returns the figures, and returns whether all answers were right."""
    result = run_loads(options, variant, Desk(variant.key, scale, variant.is_crowded), loads)
    figures, details = [], []
    for firm, statements in result.later.items():
        means = {name: Run(*map(fmean, zip(*runs))) for name, runs in statements.items()}
        print(f"\n{firm + ', CPU ms':22}{'Leibrix':>9}{'PostgreSQL':>12}{'DuckDB':>9}{'rows read':>12}")
        for name, run in means.items():
            print("{:22}{:9.1f}{:12.1f}{:9.1f}{:12,.0f}".format(name, *run))
            details.append(Figure(f"CPU time, {firm}, {name}", "ms", run.ours_ms, run.duckdb_ms, peers.DuckDB.name))
        figures += summary(firm, list(means.values()))
        if firm == FIRMS[0]:
            wide = sum(run.scanned_rows > MANY_ROWS for run in means.values())
            figures.append(Figure(f"{firm}, over {MANY_ROWS:,} rows read", "statements", wide))
    figures += summary("first load", result.first)
    figures.append(Figure("CPU time, whole cost", "ms", result.ours_ms, result.duckdb_ms, peers.DuckDB.name))
    print(f"\n{variant.title}")
    for figure in figures:
        beside = f", {figure.ratio:.2f} of {figure.peer_name}" if figure.ratio else ""
        print(f"  {figure.name}: {round(figure.ours, 2):g} {figure.unit}{beside}")
    return figures + details, result.is_right
