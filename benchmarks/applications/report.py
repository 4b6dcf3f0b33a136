"""Results as tables for people, and as a result file like those of `leibrix bench`."""

import dataclasses
import datetime
import json
import os
import platform
import re
import subprocess
from collections.abc import Mapping, Sequence
from pathlib import Path
from statistics import geometric_mean

from .peers import ClickHouse, DuckDB
from .runner import LEIBRIX, UNACCELERATED, PhaseResult, QueryResult
from .timing import Timing
from .workload import DATASETS

PEERS = {UNACCELERATED: "off", DuckDB.name: "DuckDB", ClickHouse.name: "ClickHouse"}
FASTER_PEER = "the faster peer"
# A system's CPU time for a query should not exceed this factor of another's, plus these milliseconds.
ALLOWANCES = [(LEIBRIX, UNACCELERATED, 1.2, 2), (UNACCELERATED, DuckDB.name, 1.5, 3)]


@dataclasses.dataclass(frozen=True)
class Figure:
    name: str
    unit: str
    ours: float
    peer: float | None = None
    peer_name: str = ""

    @property
    def ratio(self) -> float | None:
        return self.ours / self.peer if self.peer else None


def title(result: PhaseResult) -> str:
    return f"{result.workload} on {result.storage}, {result.phase}"


def mean_timings(query: QueryResult) -> dict[str, Timing]:
    """Of the systems that have answered in every round."""
    rounds = 0 if query.error else len(query.timings[LEIBRIX])
    return {system: Timing.mean(each) for system, each in query.timings.items() if len(each) == rounds}


def figures(result: PhaseResult) -> list[Figure]:
    """Each peer is compared on the queries that both it and Leibrix have answered."""
    means = [mean_timings(query) for query in result.queries.values()]
    found = [
        Figure("queries", "", len(result.queries)),
        Figure("queries that fail", "", sum(bool(query.error) for query in result.queries.values())),
        Figure("wrong answers", "", sum(bool(query.mismatch) for query in result.queries.values())),
        Figure("CPU time in the background before", "ms", result.background_cpu_ms),
    ]
    for peer in PEERS:
        if pairs := [(each[LEIBRIX], each[peer]) for each in means if peer in each]:
            found += time_figures(pairs, peer)
    found += [Figure(rule, "queries", len(names)) for rule, names in slow_queries(result).items()]
    return found + faster_peer_figures(means) + baseline_figures(result) + storage_figures(result)


def time_figures(pairs: Sequence[tuple[Timing, Timing]], peer: str) -> list[Figure]:
    found = []
    cpu = [(ours.cpu_ms, theirs.cpu_ms) for ours, theirs in pairs]
    elapsed = [(ours.elapsed_ms, theirs.elapsed_ms) for ours, theirs in pairs]
    for measure, times in ("CPU time", cpu), ("elapsed time", elapsed):
        ours, theirs = zip(*times)
        found += [
            Figure(f"{measure}, geometric mean", "ms", geometric_mean(ours), geometric_mean(theirs), peer),
            Figure(f"{measure}, total", "ms", sum(ours), sum(theirs), peer),
        ]
    worst = max(cpu, key=lambda pair: pair[0] / pair[1])
    return [*found, Figure("CPU time, worst query", "ms", worst[0], worst[1], peer)]


def slow_queries(result: PhaseResult) -> dict[str, list[str]]:
    """By allowance, the queries that exceed it."""
    means = {name: mean_timings(query) for name, query in result.queries.items()}
    return {
        f"{system} over {factor} times {PEERS[other]} plus {extra_ms} ms": [
            name
            for name, each in means.items()
            if system in each and other in each and each[system].cpu_ms > factor * each[other].cpu_ms + extra_ms
        ]
        for system, other, factor, extra_ms in ALLOWANCES
    }


def faster_peer_figures(means: Sequence[Mapping[str, Timing]]) -> list[Figure]:
    """The total against the peer whose total is less, and each query against the peer that is faster at it."""
    systems = LEIBRIX, DuckDB.name, ClickHouse.name
    times = [[each[system].elapsed_ms for system in systems] for each in means if all(map(each.get, systems))]
    if not times:
        return []
    ours, *peers = map(sum, zip(*times))
    worst = max(times, key=lambda query: query[0] / min(query[1:]))
    return [
        Figure("elapsed time, total", "ms", ours, min(peers), FASTER_PEER),
        Figure("elapsed time, worst query", "ms", worst[0], min(worst[1:]), FASTER_PEER),
    ]


def baseline_figures(result: PhaseResult) -> list[Figure]:
    found = []
    for baseline, other in result.baselines.items():
        pairs = [
            (mean_timings(query)[LEIBRIX], mean_timings(other.queries[name])[LEIBRIX])
            for name, query in result.queries.items()
            if name in other.queries and not (query.error or other.queries[name].error)
        ]
        if pairs:
            found += time_figures(pairs, baseline)
    return found


def storage_figures(result: PhaseResult) -> list[Figure]:
    ours, theirs = result.loads[LEIBRIX], result.loads[DuckDB.name]
    found = [Figure("load", "s", ours.seconds, theirs.seconds, DuckDB.name)]
    if result.storage == DATASETS:
        found += [
            Figure("stored rows", "MB", ours.stored_bytes / 1e6, theirs.stored_bytes / 1e6, DuckDB.name),
            Figure("derived data", "MB", result.derived_bytes / 1e6, ours.stored_bytes / 1e6, "the stored rows"),
        ]
    if result.new_rows_per_second is not None:
        found.append(Figure("new rows a second", "", result.new_rows_per_second))
    return found


def query_table(result: PhaseResult) -> str:
    systems = {LEIBRIX: LEIBRIX} | PEERS
    heading = "".join(f"{label:>11}" for label in systems.values())
    lines = [f"\n{title(result)}", f"{'CPU ms':32}{heading}{'rows':>8}  route"]
    for name, query in result.queries.items():
        means = mean_timings(query)
        cells = "".join(f"{means[system].cpu_ms:11.1f}" if system in means else " " * 11 for system in systems)
        remark = f"WRONG {query.mismatch}" if query.mismatch else " ".join(sorted(query.routes))
        lines.append(f"{name:32}" + (f"FAILS {query.error}" if query.error else f"{cells}{query.rows:8}  {remark}"))
    return "\n".join(lines)


def summary(result: PhaseResult) -> str:
    found = figures(result)
    counts = ", ".join(f"{figure.name} {figure.ours:.0f}" for figure in found if not figure.unit)
    lines = [f"{title(result)}: {counts}"]
    for peer in dict.fromkeys(figure.peer_name for figure in found if figure.peer):
        ratios = [f"{each.name} {each.ratio:.2f}" for each in found if each.peer and each.peer_name == peer]
        lines.append(f"  relative to {PEERS.get(peer, peer)}: " + "; ".join(ratios))
    lines += [f"  {rule}: {', '.join(names) or 'none'}" for rule, names in slow_queries(result).items()]
    return "\n".join(lines)


def commit(binary: Path) -> str:
    """Of the checkout that the binary was built in, with "-dirty" if its sources differ; or else its version."""

    def output(*command: str) -> str:
        return subprocess.run(command, capture_output=True, text=True).stdout.strip()

    git = ("git", "-C", str(binary.parent))
    if ".build" not in binary.parts or not (head := output(*git, "rev-parse", "--short=8", "HEAD")):
        return "version " + output(str(binary), "version").split()[1]
    return head + "-dirty" * bool(output(*git, "status", "--porcelain", "--", ":/Sources", ":/Package.swift"))


def machine() -> str:
    model = re.search(r"model name\s*: (.*)", Path("/proc/cpuinfo").read_text())
    gigabytes = os.sysconf("SC_PHYS_PAGES") * os.sysconf("SC_PAGESIZE") // 10**9
    system = platform.freedesktop_os_release()["PRETTY_NAME"]
    return f"{len(os.sched_getaffinity(0))} x {model[1] if model else platform.machine()}, {gigabytes} GB, {system}"


def save(results: Sequence[PhaseResult], binary: Path, settings: Mapping[str, str], path: Path) -> None:
    """One workload's figures."""
    named = [
        dataclasses.replace(figure, name=f"{result.storage}, {result.phase}: {figure.name}")
        for result in results
        for figure in figures(result)
    ]
    save_figures(named, binary, settings, path)


def save_figures(found: Sequence[Figure], binary: Path, settings: Mapping[str, str], path: Path) -> None:
    no_bounds = dict.fromkeys(["at_most", "at_least", "holds"])
    document = {
        "bench": path.stem,
        "date": datetime.date.today().isoformat(),
        "commit": commit(binary),
        "build": next((name for name in ("debug", "release") if binary.parent.name == name), "unknown"),
        "machine": machine(),
        "settings": settings,
        "figures": [dataclasses.asdict(figure) | {"ratio": figure.ratio} | no_bounds for figure in found],
    }
    path.parent.mkdir(parents=True, exist_ok=True)
    path.write_text(json.dumps(document, indent=2) + "\n")


def save_queries(results: Sequence[PhaseResult], path: Path) -> None:
    """Each query's text, times, routes and plan. They are for study, and are not published."""
    document = {
        title(result): {name: dataclasses.asdict(query) for name, query in result.queries.items()} for result in results
    }
    path.write_text(json.dumps(document, indent=1, default=sorted) + "\n")
