"""A filter on a map's key with a new value, against the same filter on a flat column that has the key's values."""

import dataclasses
from collections.abc import Callable
from statistics import median

from . import answers
from .lake import write_lake
from .runner import Options
from .server import serving
from .workload import Table, Workload

LEARNING_ROUNDS, MEASURED_ROUNDS = 5, 15
KEYS = "warden", "block", "door"
# By name: the key, and the statement of a round. No rollup serves a median, or rows.
STATEMENTS: dict[str, tuple[str, Callable[[str, int], str]]] = {
    "sums for three of 25 values": (
        "warden",
        lambda value, n: f"""SELECT supply, sum(charge) FROM lines
            WHERE {value} IN ('warden-{n}', 'warden-{n + 1}', 'warden-{n + 3}') GROUP BY 1""",
    ),
    "a median for one of 25 values": (
        "warden",
        lambda value, n: f"SELECT supply, median(charge) FROM lines WHERE {value} = 'warden-{n}' GROUP BY 1",
    ),
    "sums for one of 300 values": (
        "block",
        lambda value, n: f"SELECT read_at, sum(units) FROM lines WHERE {value} = 'block-{n}' GROUP BY 1",
    ),
    "the rows of one of thousands": (
        "door",
        lambda value, n: f"SELECT read_at, units FROM lines WHERE {value} IN ('door {2 * n}', 'door {2 * n + 1}')",
    ),
}


def measure(lettings: Workload, options: Options) -> bool:
    """Prints the figures, and returns whether both spellings had the same answers."""
    flat = ", ".join(f"labels['{key}'] AS {key}" for key in KEYS)
    lines = Table("lines", f"SELECT *, {flat} FROM ({lettings.tables[0].select})")
    workload = dataclasses.replace(lettings, name="lettings-flat", tables=[lines], views=[])
    is_right = True
    with serving(options.binary, options.threads) as server:
        server.load(workload, write_lake(workload, options.cache), as_tables=False)
        times: dict[str, list[tuple[float, float]]] = {name: [] for name in STATEMENTS}
        for number in range(LEARNING_ROUNDS + MEASURED_ROUNDS):
            for name, (key, statement) in STATEMENTS.items():
                of_map, found = server.run(statement(f"labels['{key}']", number))
                of_column, wanted = server.run(statement(key, number))
                times[name].append((of_map.cpu_ms, of_column.cpu_ms))
                if mismatch := answers.difference(found, wanted):
                    is_right = False
                    print(f"  WRONG: {name}: {mismatch}")
            if number in (LEARNING_ROUNDS - 3, LEARNING_ROUNDS - 1):
                server.wait_for_background_work()
    for name, rounds in times.items():
        of_map_ms, of_column_ms = map(median, zip(*rounds[LEARNING_ROUNDS:]))
        print(
            f"{name}: {of_map_ms:.2f} ms of CPU time by a map's key, {of_column_ms:.2f} by a column, "
            f"ratio {of_map_ms / of_column_ms:.2f}"
        )
    return is_right
