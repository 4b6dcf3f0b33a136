"""Page loads over rows that keep changing, then over still rows, and one after a restart, beside DuckDB.

On datasets, every large table gets one more file before each page load, and is refreshed. On tables, one large table
in turn is written before each statement, as a mirror would be. Taking the changes is counted apart.
"""

import contextlib
import dataclasses
import itertools
import random
import re
import tempfile
import time
from collections.abc import Sequence
from pathlib import Path
from statistics import geometric_mean

from .arrivals import GROWING_ROWS_MIN, Arrivals
from .lake import write_lake
from .peers import DuckDB
from .report import Figure
from .runner import Options, Step, draw_steps, find_mismatch
from .server import Server, serving
from .whole_cost import PAUSE_S
from .workload import TABLES, Phase, Workload

DEFAULT_LOADS, STILL_LOADS_MAX = 10, 4
# The last so many loads are measured.
MEASURED_CHANGING, MEASURED_STILL = 4, 2
COMPARED = re.compile(r"(?<=[<>=] )(?:(TIMESTAMPTZ|TIMESTAMP|DATE) )?('[^']*'|\d+(?![\d.]))")


@dataclasses.dataclass
class Load:
    """CPU milliseconds."""

    ours: list[float] = dataclasses.field(default_factory=list)
    theirs: list[float] = dataclasses.field(default_factory=list)
    whole: float = 0
    """With the background's, and without that of the changes."""
    changes: float = 0


def with_parameters(sql: str, all_draws: Sequence[str]) -> tuple[str, list[str | int]]:
    """Each compared literal that is not the same in all draws becomes a parameter."""
    others, places = [COMPARED.findall(text) for text in all_draws], itertools.count()
    values: list[str | int] = []

    def parameter(match: re.Match[str]) -> str:
        place = next(places)
        if all(place < len(found) and found[place][1] == match[2] for found in others):
            return match[0]
        values.append(match[2][1:-1] if match[2].startswith("'") else int(match[2]))
        return f"${len(values)}" + (f"::{match[1]}" if match[1] else "")

    return COMPARED.sub(parameter, sql), values


@dataclasses.dataclass
class LiveRun:
    peer: DuckDB
    growing: Sequence[Arrivals]
    pages: Sequence[Sequence[Step]]
    changing_loads: int
    as_tables: bool
    has_parameters: bool
    is_right: bool = True

    def _changes(self, number: int, place: int) -> list[str]:
        """Those before one statement of one page."""
        if number >= self.changing_loads or (place > 0 and not self.as_tables):
            return []
        if not self.as_tables:
            return [sql for table in self.growing for sql in table.next_file(self.peer, self.changing_loads)]
        turn, turns = number * len(self.pages[0]) + place, self.changing_loads * len(self.pages[0])
        table = self.growing[turn % len(self.growing)]
        return table.next_writes(self.peer, turns // len(self.growing) + 1, random.Random(turn))

    def load(self, server: Server, number: int) -> Load:
        load, start_ms, loaders_ms = Load(), server.cpu_ms(), server.loaders_cpu_ms()
        for place, step in enumerate(self.pages[number]):
            load.changes += sum(map(server.change, self._changes(number, place)))
            draws = [other.query.sql for page in self.pages for other in page if other.name == step.name]
            timing, answer = server.run(*with_parameters(step.query.sql, draws if self.has_parameters else []))
            peer, step.reference = self.peer.run(self.peer.spelling(step.query))
            load.ours.append(timing.cpu_ms)
            load.theirs.append(peer.cpu_ms)
            if mismatch := find_mismatch(step, answer, self.peer):
                self.is_right = False
                print(f"  WRONG: {step.name}: {mismatch}")
        server.wait_for_background_work(PAUSE_S)
        load.whole = server.cpu_ms() - start_ms - load.changes
        load.changes += server.loaders_cpu_ms() - loaders_ms
        print(
            f"  load {number + 1}: {sum(load.ours):.0f} ms of CPU time, {load.whole - sum(load.ours):.0f} in the "
            f"background, {load.changes:.0f} to take the changes; DuckDB {sum(load.theirs):.0f}",
            flush=True,
        )
        return load


def figures(changing: Sequence[Load], still: Sequence[Load], restarted: Load) -> list[Figure]:
    def mean(name: str, loads: Sequence[Load]) -> Figure:
        ours = geometric_mean(ms for load in loads for ms in load.ours)
        theirs = geometric_mean(ms for load in loads for ms in load.theirs)
        return Figure(f"{name}: CPU time, geometric mean", "ms", ours, theirs, DuckDB.name)

    peer_ms = sum(sum(load.theirs) for load in changing)
    return [
        mean("changing", changing),
        Figure("changing: whole CPU time", "ms", sum(load.whole for load in changing), peer_ms, DuckDB.name),
        Figure("changing: taking the changes", "ms", sum(load.changes for load in changing), peer_ms, DuckDB.name),
        mean("still", still),
        mean("after a restart", [restarted]),
    ]


def measure(
    workload: Workload, options: Options, storage: str, loads: int, has_parameters: bool
) -> tuple[list[Figure], bool]:
    """Prints and returns the figures, and returns whether all answers were right."""
    generated, as_tables = write_lake(workload, options.cache), storage == TABLES
    phases = [Phase(f"load {number + 1}", 0, 1) for number in range(loads + min(loads, STILL_LOADS_MAX) + 1)]
    pages = [page.measured for page in draw_steps(dataclasses.replace(workload, phases=phases))]
    with contextlib.ExitStack() as stack:
        folder = Path(stack.enter_context(tempfile.TemporaryDirectory(prefix="leibrix-bench-")))
        arrivals = [Arrivals(table.name, generated, folder) for table in workload.tables]
        if not (growing := [table for table in arrivals if table.late_rows]):
            raise SystemExit(f"no table of {workload.name} has {GROWING_ROWS_MIN} rows; choose a larger --scale")
        keyed = [
            dataclasses.replace(table, primary_key="id") if as_tables and "id" in own.types else table
            for table, own in zip(workload.tables, arrivals)
        ]
        peer = stack.enter_context(contextlib.closing(DuckDB(workload, folder, options.threads)))
        run = LiveRun(peer, growing, pages, loads, as_tables, has_parameters)
        with serving(options.binary, options.threads, kept_data=folder / "data") as server:
            server.load(dataclasses.replace(workload, tables=keyed), folder / "lake", as_tables)
            server.wait_for_background_work()
            results = [run.load(server, number) for number in range(len(pages) - 1)]
        with serving(options.binary, options.threads, kept_data=folder / "data") as server:
            time.sleep(PAUSE_S)
            server.wait_for_background_work()
            restarted = run.load(server, len(pages) - 1)
    found = figures(results[:loads][-MEASURED_CHANGING:], results[loads:][-MEASURED_STILL:], restarted)
    for figure in found:
        print(f"{workload.name} on {storage}, {figure.name}: {figure.ratio:.2f} of DuckDB's", flush=True)
    return found, run.is_right
