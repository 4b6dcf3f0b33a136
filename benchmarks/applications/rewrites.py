"""What each of the planner's rewrites saves: the statement that loses most when it alone is turned off.

Both sides get new literals in each round, so neither finds the other's partial results.
"""

import dataclasses
from collections.abc import Iterator, Mapping
from statistics import median

from . import rewrite_samples
from .lake import write_lake
from .report import Figure
from .runner import Options, Step, draw_steps
from .server import Server, serving
from .workload import TABLES, Phase, Workload

LEARNING_ROUNDS, SAMPLE_LEARNING_ROUNDS, ROUNDS, DRAWN_ROUNDS = 2, 6, 3, 60
# A rewrite must save the first factor somewhere. Beyond the second, no further statement is tried for it.
GAIN_MIN, GAIN_CERTAIN = 1.3, 2.0
# The runs without a rewrite must not teach the server a way around it.
FLAGS = "--result-cache", "0", "--plan-by-cost=false", "--rerun-cpu", "0"


def texts(workload: Workload) -> dict[str, Iterator[Step]]:
    (phase,) = draw_steps(dataclasses.replace(workload, phases=[Phase("all", 0, DRAWN_ROUNDS)]))
    return {name: iter([step for step in phase.measured if step.name == name]) for name in workload.templates}


def compare(server: Server, rewrite: str, steps: Iterator[Step]) -> tuple[float, float] | None:
    """The median CPU times with and without it. None if the statement has no texts left."""
    times: dict[str, list[float]] = {"": [], rewrite: []}
    for _ in range(ROUNDS):
        for disabled, measured in times.items():
            if (step := next(steps, None)) is None:
                return None
            # A generic plan is made at some run, and would be counted for one side.
            server.disable_rewrites("generic plan", disabled)
            measured.append(server.run(step.query.sql)[0].cpu_ms)
    return median(times[""]), median(times[rewrite])


def learn(server: Server, workload: Workload, statements: Mapping[str, Iterator[Step]]) -> dict[str, list[str]]:
    """Returns the rewrites to try on each statement."""
    is_sample = workload.name == rewrite_samples.NAME
    server.disable_rewrites("generic plan")
    used: dict[str, list[str]] = {}
    for _ in range(SAMPLE_LEARNING_ROUNDS if is_sample else LEARNING_ROUNDS):
        for name, steps in statements.items():
            server.run(next(steps).query.sql)
            used[name] = [name] if is_sample else server.last_rewrites()
    if is_sample:
        server.wait_for_background_work()
    return used


def measure(workloads: Mapping[str, Workload], options: Options, scale: float) -> list[Figure]:
    """Prints and returns one figure for each rewrite that a statement has used."""
    best: dict[str, Figure] = {}

    def gain(rewrite: str) -> float:
        return 1 / (best[rewrite].ratio or 1) if rewrite in best else 0

    for workload in *workloads.values(), rewrite_samples.workload(scale):
        lake, statements = write_lake(workload, options.cache), texts(workload)
        with serving(options.binary, options.threads, flags=FLAGS) as server:
            server.load(workload, lake, as_tables=next(filter(workload.runs_on, options.storages)) == TABLES)
            used = learn(server, workload, statements)
            for name, steps in statements.items():
                for rewrite in used[name]:
                    pair = compare(server, rewrite, steps) if gain(rewrite) < GAIN_CERTAIN else None
                    if pair and pair[1] / pair[0] > gain(rewrite):
                        best[rewrite] = Figure(f"{rewrite}: {workload.name}, {name}", "ms", *pair, "without it")
    for rewrite, figure in sorted(best.items()):
        verdict = "" if gain(rewrite) >= GAIN_MIN else ", TOO LITTLE"
        print(f"{figure.name:72}{figure.ours:9.1f} ms, {gain(rewrite):6.1f} times that without it{verdict}")
    return [figure for _, figure in sorted(best.items())]
