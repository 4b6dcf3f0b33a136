"""Reports over tables that change all the time: with `max_staleness`, without it, and without stored subqueries.

Each of the three has a new server, and is asked without pause. All of the server's CPU time counts: that of the
reports, of the writes and of the background.
"""

import contextlib
import itertools
import time
from collections.abc import Sequence
from dataclasses import dataclass
from pathlib import Path
from statistics import fmean, geometric_mean

from . import answers
from .lake import write_lake
from .peers import DuckDB
from .runner import Options
from .server import Server, serving
from .workload import Draw, Query, Workload
from .writer import Writer

PERIODS = 3
PEER_ROUNDS = 3


@dataclass(frozen=True)
class Run:
    cpu_ms: float
    statement_cpu_ms: dict[str, list[float]]
    changes_per_second: float
    wrong: list[str]
    """The queries whose answer differed from the plain plan's once the writes had ended."""

    @property
    def round_cpu_ms(self) -> float:
        return self.cpu_ms / min(map(len, self.statement_cpu_ms.values()))

    def against(self, peer_cpu_ms: dict[str, float]) -> float:
        """The geometric mean. What was spent between the statements is shared among them by their times."""
        overhead = self.cpu_ms / sum(map(sum, self.statement_cpu_ms.values()))
        return overhead * geometric_mean(fmean(own) / peer_cpu_ms[name] for name, own in self.statement_cpu_ms.items())


def queries(workload: Workload, round_number: int) -> dict[str, Query]:
    drawn = {name: template(Draw(name, round_number, 0)) for name, template in workload.templates.items()}
    return {name: Query(query) if isinstance(query, str) else query for name, query in drawn.items()}


def ask(server: Server, workload: Workload, writers: Sequence[Writer], seconds: float) -> Run:
    """In whole rounds, so that every query has the same weight."""
    times: dict[str, list[float]] = {name: [] for name in workload.templates}
    with contextlib.ExitStack() as writing:
        for writer in writers:
            writing.enter_context(writer.running())
        deadline, start = time.monotonic() + seconds, server.cpu_ms()
        for round_number in itertools.count():
            for name, query in queries(workload, round_number).items():
                times[name].append(server.run(query.sql)[0].cpu_ms)
            if time.monotonic() >= deadline:
                break
        cpu_ms = server.cpu_ms() - start
    server.set_max_staleness(0)
    wrong = [
        name
        for name, query in queries(workload, 0).items()
        if answers.difference(server.run(query.sql)[1], server.run_unaccelerated(query.sql)[1])
    ]
    return Run(cpu_ms, times, sum(writer.rows_per_second for writer in writers), wrong)


def measure(workload: Workload, options: Options, period_seconds: int) -> bool:
    """Prints the figures, and returns whether all answers were right."""
    lake: Path = write_lake(workload, options.cache)
    with contextlib.closing(DuckDB(workload, lake, options.threads)) as duckdb:
        rounds = [
            {name: duckdb.run(duckdb.spelling(query))[0].cpu_ms for name, query in queries(workload, number).items()}
            for number in range(PEER_ROUNDS + 1)
        ]
        rows = [duckdb.texts(feed.select) for feed in workload.changes]
    peer_cpu_ms = {name: fmean(times[name] for times in rounds[1:]) for name in workload.templates}

    def run(title: str, staleness_seconds: int, *flags: str) -> Run:
        with serving(options.binary, options.threads, *flags) as server:
            server.load(workload, lake, as_tables=True)
            server.set_max_staleness(staleness_seconds)
            feeds = zip(workload.changes, rows)
            writers = [Writer(feed, itertools.cycle(own), server.connect()) for feed, own in feeds]
            result = ask(server, workload, writers, PERIODS * period_seconds)
        print(
            f"{workload.name}, {title}: {result.round_cpu_ms:.0f} ms of CPU time a round, "
            f"{result.against(peer_cpu_ms):.2f} of DuckDB's, with {result.changes_per_second:.0f} changes a second"
            + "".join(f"\n  WRONG: {name}" for name in result.wrong),
            flush=True,
        )
        return result

    stale = run(f"max_staleness = {period_seconds}s", period_seconds)
    exact = run("max_staleness = 0", 0)
    off = run("without stored subqueries", 0, "--stored-subqueries=false")
    print(f"at max_staleness = 0 it takes {exact.round_cpu_ms / off.round_cpu_ms:.2f} of the CPU time without them")
    return not (stale.wrong or exact.wrong or off.wrong)
