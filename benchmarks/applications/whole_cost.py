"""Page loads as a new server meets them. All of the server's CPU time counts, that of its learning too."""

import contextlib
import dataclasses
from statistics import geometric_mean

from .lake import write_lake
from .peers import DuckDB
from .report import Figure
from .runner import Options, draw_steps, find_mismatch
from .server import serving
from .workload import TABLES, Phase, Workload

# A reader looks at the page for a while. The pause ends earlier if the server is idle.
PAUSE_S = 10


def print_queries(times: dict[str, list[tuple[float, float]]]) -> None:
    print(f"  {'CPU ms':24}{'first':>9}{'last':>9}{'all':>9}{'DuckDB, last':>14}")
    for name, loads in times.items():
        total = sum(own for own, _ in loads)
        print(f"  {name:24}{loads[0][0]:9.1f}{loads[-1][0]:9.1f}{total:9.1f}{loads[-1][1]:14.1f}")


def measure(workload: Workload, options: Options, loads: int) -> tuple[list[Figure], bool]:
    """Prints and returns the figures, and returns whether all answers were right."""
    lake = write_lake(workload, options.cache)
    pages = draw_steps(dataclasses.replace(workload, phases=[Phase(f"load {n + 1}", 0, 1) for n in range(loads)]))
    storage = next(filter(workload.runs_on, options.storages))
    is_right = True
    with (
        contextlib.closing(DuckDB(workload, lake, options.threads)) as duckdb,
        serving(options.binary, options.threads) as server,
    ):
        server.load(workload, lake, as_tables=storage == TABLES)
        start_ms, peer_ms = server.cpu_ms(), 0.0
        loading_ms, all_background_ms = server.background_ms(), 0.0
        unread: dict[tuple[str, str], float] = {}
        # For each query and load: its CPU time, and DuckDB's.
        times: dict[str, list[tuple[float, float]]] = {name: [] for name in workload.templates}
        for page in pages:
            runs = [server.run(step.query.sql) for step in page.measured]
            # Before the pause: what is built after the last load has had no chance of being read.
            unread |= server.unread_builds()
            all_background_ms = server.background_ms() - loading_ms
            background_ms, _ = server.wait_for_background_work(PAUSE_S)
            ratios = []
            for step, (timing, answer) in zip(page.measured, runs):
                peer, step.reference = duckdb.run(duckdb.spelling(step.query))
                peer_ms += peer.cpu_ms
                times[step.name].append((timing.cpu_ms, peer.cpu_ms))
                ratios.append(timing.cpu_ms / peer.cpu_ms)
                if mismatch := find_mismatch(step, answer, duckdb):
                    is_right = False
                    print(f"  WRONG: {step.name}: {mismatch}")
            if page is pages[-1]:
                print_queries(times)
            whole_ms = server.cpu_ms() - start_ms
            print(
                f"{workload.name} on {storage}, {page.name}: {sum(timing.cpu_ms for timing, _ in runs):.0f} ms of CPU "
                f"time, then {background_ms:.0f} in the background; of DuckDB's: geometric mean "
                f"{geometric_mean(ratios):.3f}, whole cost {whole_ms / peer_ms:.3f}",
                flush=True,
            )
    print(f"{workload.name} on {storage}: {unread_summary(unread, all_background_ms)}", flush=True)
    ours, theirs = zip(*(each[-1] for each in times.values()))
    found = [
        Figure("last load: CPU time, geometric mean", "ms", geometric_mean(ours), geometric_mean(theirs), DuckDB.name),
        Figure("all loads: CPU time", "ms", whole_ms, peer_ms, DuckDB.name),
        Figure("builds that were never read", "ms", sum(unread.values()), all_background_ms, "all background work"),
    ]
    return found, is_right


def unread_summary(unread: dict[tuple[str, str], float], background_ms: float) -> str:
    kinds = ["stored subqueries", "rollups"]
    parts = [f"{kind} {sum(ms for (own, _), ms in unread.items() if own == kind):.0f} ms" for kind in kinds]
    share = sum(unread.values()) / max(background_ms, 1)
    detail = ", ".join(parts)
    return f"builds that were never read took {share:.2f} of {background_ms:.0f} ms in the background ({detail})"
