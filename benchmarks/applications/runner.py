"""Runs one workload, on a new server for each kind of storage.

All systems get the same queries in the same rounds. Only one of them works at a time. A machine's speed drifts, so
DuckDB is timed on each query right after Leibrix.
"""

import contextlib
import time
from collections.abc import Iterator, Sequence
from dataclasses import dataclass, field
from pathlib import Path

import psycopg

from . import answers
from .answers import Answer
from .lake import write_lake
from .peers import ClickHouse, DuckDB
from .server import Server, serving
from .timing import Timing
from .workload import DATASETS, LIVE_TABLES, Draw, Phase, Query, Workload
from .writer import Writer

LEIBRIX, UNACCELERATED = "Leibrix", "acceleration off"
DRAWS_MAX = 200
# Of a query without its LIMIT, enough rows to hold those that tie with the last one.
TIED_ROWS_MAX = 200_000


@dataclass(frozen=True)
class Options:
    binary: Path
    cache: Path
    threads: int
    storages: Sequence[str]
    is_check: bool
    """Only the answers matter: there is no ClickHouse, no wait, and acceleration is off only on live tables."""
    keeps_plans: bool


@dataclass
class Step:
    """One query in one round, with what the peers made of it."""

    name: str
    query: Query
    peers: dict[str, Timing] = field(default_factory=dict)
    reference: Answer | None = None


@dataclass(frozen=True)
class PhaseSteps:
    name: str
    learning: list[Step]
    measured: list[Step]


@dataclass
class QueryResult:
    """The measured rounds of one query in one phase."""

    timings: dict[str, list[Timing]] = field(default_factory=dict)
    routes: set[str] = field(default_factory=set)
    sql: str = ""
    rows: int = 0
    plan: str | None = None
    error: str | None = None
    mismatch: str | None = None


@dataclass(frozen=True)
class Load:
    """What it took one system to get the workload's rows."""

    seconds: float
    stored_bytes: int


@dataclass(frozen=True)
class PhaseResult:
    workload: str
    storage: str
    phase: str
    background_cpu_ms: float
    queries: dict[str, QueryResult]
    loads: dict[str, Load]
    derived_bytes: int
    new_rows_per_second: float | None
    baselines: dict[str, "PhaseResult"] = field(default_factory=dict)
    """By name, other runs of the same queries that this one is compared with."""


def draw_steps(workload: Workload) -> list[PhaseSteps]:
    """No text occurs twice, if its template has enough literals: a repeated one would find its partial results."""
    seen: set[str] = set()
    round_number = 0

    def draw(name: str) -> Step:
        for attempt in range(DRAWS_MAX):
            drawn = workload.templates[name](Draw(name, round_number, attempt))
            query = Query(drawn) if isinstance(drawn, str) else drawn
            if query.sql not in seen:
                break
        seen.add(query.sql)
        return Step(name, query)

    def rounds(count: int) -> list[Step]:
        nonlocal round_number
        steps: list[Step] = []
        for _ in range(count):
            steps += map(draw, workload.templates)
            round_number += 1
        return steps

    def steps(phase: Phase) -> PhaseSteps:
        return PhaseSteps(phase.name, rounds(phase.learning_rounds), rounds(phase.measured_rounds))

    return [steps(phase) for phase in workload.phases]


class WorkloadRun:
    def __init__(self, workload: Workload, options: Options) -> None:
        self._workload, self._options = workload, options
        self._phases = draw_steps(workload)
        # The peers learn nothing, so one round warms them up.
        self._warm_up = self._phases[0].learning[: len(workload.templates)]
        self._measured = [step for phase in self._phases for step in phase.measured]
        self._loads: dict[str, Load] = {}
        self._note("generating the rows")
        self._lake = write_lake(workload, options.cache)

    def results(self) -> Iterator[PhaseResult]:
        self._note(DuckDB.name)
        start = time.perf_counter()
        with contextlib.closing(DuckDB(self._workload, self._lake, self._options.threads)) as duckdb:
            self._loads[DuckDB.name] = Load(time.perf_counter() - start, duckdb.stored_bytes())
            has_clickhouse = self._workload.has_clickhouse and not self._options.is_check
            for step in self._warm_up + self._measured * has_clickhouse:
                _, step.reference = duckdb.run(duckdb.spelling(step.query))
            if has_clickhouse:
                self._run_clickhouse()
            for storage in filter(self._workload.runs_on, self._options.storages):
                yield from self._run_server(storage, duckdb)

    def _run_server(self, storage: str, duckdb: DuckDB) -> Iterator[PhaseResult]:
        self._note(f"Leibrix on {storage}")
        with serving(self._options.binary, self._options.threads) as server:
            start = time.perf_counter()
            for note in server.load(self._workload, self._lake, as_tables=storage != DATASETS):
                self._note(note)
            self._loads[LEIBRIX] = Load(time.perf_counter() - start, server.stored_bytes())
            feed = self._workload.feed if storage == LIVE_TABLES else None
            writer = Writer(feed, duckdb.texts(feed.select), server.connect()) if feed else None
            for phase in self._phases:
                yield self._run_phase(phase, storage, server, duckdb, writer)

    def _note(self, text: str) -> None:
        print(f"{self._workload.name}: {text}", flush=True)

    def _run_clickhouse(self) -> None:
        """Its queries return other types and spellings, so only their rows are counted."""
        if not ClickHouse.is_installed():
            return self._note("LEFT OUT: ClickHouse is not installed; scripts/setup --bench does that")
        self._note(ClickHouse.name)
        steps = self._warm_up + self._measured
        queries = [step.query.clickhouse or step.query.sql for step in steps]
        for step, outcome in zip(steps, ClickHouse.run_all(self._workload, self._lake, self._options.threads, queries)):
            if isinstance(outcome, str):
                self._note(f"LEFT OUT: ClickHouse fails {step.name}: {outcome}")
            elif step.reference and outcome[1] != len(step.reference.rows):
                self._note(f"LEFT OUT: ClickHouse has {outcome[1]} rows of {step.name}, not {len(step.reference.rows)}")
            else:
                step.peers[ClickHouse.name] = outcome[0]

    def _run_phase(
        self, phase: PhaseSteps, storage: str, server: Server, duckdb: DuckDB, writer: Writer | None
    ) -> PhaseResult:
        """The writer pauses during the wait, or the server would never come to rest."""
        results = {name: QueryResult() for name in self._workload.templates}
        writing = writer.running if writer else contextlib.nullcontext

        def run(steps: list[Step], is_measured: bool) -> None:
            for step in steps:
                result = results[step.name]
                if result.error:
                    continue
                try:
                    if is_measured and writer:
                        with server.one_snapshot():
                            self._measure(step, result, server, duckdb, has_same_rows=False)
                    elif is_measured:
                        self._measure(step, result, server, duckdb, has_same_rows=True)
                    else:
                        server.run(step.query.sql)
                except psycopg.Error as error:
                    # Without a SQLSTATE the connection is lost.
                    if not error.sqlstate:
                        raise
                    result.error, result.sql = str(error).splitlines()[0], step.query.sql

        with writing():
            run(phase.learning, is_measured=False)
        background_ms, is_at_rest = (0.0, True) if self._options.is_check else server.wait_for_background_work()
        if not is_at_rest:
            self._note("the server is still working in the background, which counts towards its queries")
        with writing():
            run(phase.measured, is_measured=True)
        return PhaseResult(
            self._workload.name,
            storage,
            phase.name,
            background_ms,
            results,
            loads=dict(self._loads),
            derived_bytes=server.derived_bytes(),
            new_rows_per_second=writer.rows_per_second if writer else None,
        )

    def _measure(self, step: Step, result: QueryResult, server: Server, duckdb: DuckDB, has_same_rows: bool) -> None:
        """DuckDB lacks the new rows of live tables, so there the reference is the run with acceleration off."""
        sql = step.query.sql
        runs = {LEIBRIX: server.run(sql)}
        if not (self._options.is_check and has_same_rows):
            result.routes.add(server.last_route())
            runs[UNACCELERATED] = server.run_unaccelerated(sql)
        step.peers[DuckDB.name], step.reference = duckdb.run(duckdb.spelling(step.query))
        for system, timing in ({system: timing for system, (timing, _) in runs.items()} | step.peers).items():
            result.timings.setdefault(system, []).append(timing)
        # The first wrong query is the one to keep.
        if result.mismatch:
            return
        result.sql, result.rows = sql, len(runs[LEIBRIX][1].rows)
        result.plan = server.explain(sql) if self._options.keeps_plans else None
        for system, (_, answer) in runs.items():
            if has_same_rows:
                mismatch = find_mismatch(step, answer, duckdb)
            else:
                mismatch = answers.difference(answer, runs[UNACCELERATED][1])
            if mismatch and not result.mismatch:
                result.mismatch = f"{system}: {mismatch}"


def find_mismatch(step: Step, answer: Answer, duckdb: DuckDB) -> str | None:
    assert step.reference is not None
    mismatch, sql = answers.difference(answer, step.reference), duckdb.spelling(step.query)
    if mismatch and answers.FINAL_LIMIT.search(sql):
        _, unlimited = duckdb.run(answers.FINAL_LIMIT.sub(f" LIMIT {TIED_ROWS_MAX}", sql))
        if answers.differs_only_in_ties(step.query.sql, answer, step.reference, unlimited):
            return None
    return mismatch
