"""Runs applications' SQL over related tables in Leibrix and its peers, and compares the answers by value.

The exit status is 1 if a query fails or an answer is wrong, or a count of --instructions has risen. No time is judged.
"""

import argparse
import dataclasses
import os
import re
import signal
import sys
from collections.abc import Iterator, Mapping, Sequence
from pathlib import Path

import duckdb

from . import (
    cluster,
    forms,
    instructions,
    live,
    map_filters,
    narrow,
    narrow_desk,
    report,
    rewrites,
    small,
    spellings,
    whole_cost,
)
from .peers import ROOT
from .runner import Options, PhaseResult, WorkloadRun
from .workload import LIVE_TABLES, STORAGES, Phase, Workload
from .workloads import FACT_KEYS, GENERATED, shop

SCALE_MIN, SCALE_MAX = 0.001, 100
TENTH = "a tenth of the rows"


def check_narrow(parser: argparse.ArgumentParser, arguments: argparse.Namespace) -> None:
    if not arguments.narrow:
        if arguments.key or arguments.crowded:
            parser.error("--key and --crowded need --narrow")
        return
    for other in "workloads", "storage", "live", "small", "instructions", "spellings", "cluster", "growth", "check":
        if getattr(arguments, other):
            parser.error(f"--narrow takes no {'workload' if other == 'workloads' else '--' + other}")
    if arguments.scale < narrow_desk.SCALE_MIN or (arguments.loads or narrow.LOADS_MIN) < narrow.LOADS_MIN:
        parser.error(f"--narrow needs a --scale of at least {narrow_desk.SCALE_MIN}, and {narrow.LOADS_MIN} --loads")
    if not any(map(arguments.only.search, narrow_desk.STATEMENTS)):
        parser.error(f"no statement's name matches {arguments.only.pattern}")


def measure_narrow(options: Options, arguments: argparse.Namespace, settings: Mapping[str, str]) -> int:
    key, loads = arguments.key or "int", arguments.loads or narrow.DEFAULT_LOADS
    variant = narrow.Variant(arguments.narrow, key, arguments.parameters, arguments.crowded, arguments.only)
    figures, is_right = narrow.measure(options, variant, arguments.scale, loads)
    if is_right:
        path = arguments.results / f"{variant.title}.json"
        report.save_figures(figures, options.binary, {**settings, "loads": str(loads)}, path)
    return 0 if is_right else 1


def parse_arguments() -> argparse.Namespace:
    parser = argparse.ArgumentParser(prog="scripts/bench-applications", description=__doc__)
    add = parser.add_argument
    add("workloads", nargs="*", metavar="WORKLOAD", help=f"{', '.join(GENERATED)} or shop (default: all that can run)")
    add("--binary", type=Path, default=ROOT / ".build/release/leibrix", help="the server (default: the release build)")
    add("--scale", type=float, default=1, help="of the data; at 1 a workload has 1 to 20 million rows (default 1)")
    add("--storage", choices=STORAGES, help=f"only this one; {LIVE_TABLES} get new rows (default: all)")
    add("--threads", type=int, default=len(os.sched_getaffinity(0)), help="of each system (default: processors)")
    add("--only", type=re.compile, default="", metavar="PATTERN", help="only the queries whose names match")
    add("--quick", action="store_true", help="measure only each query's second run")
    add("--fifth", action="store_true", help="measure only each query's fifth run")
    add("--growth", action="store_true", help="also run at a tenth of the scale, and compare")
    add("--check", action="store_true", help="only compare the answers of each query's first run")
    add("--live", action="store_true", help="page loads (10, or --loads) over rows that keep changing")
    add("--parameters", action="store_true", help="with --live or --narrow: send the literals that vary as parameters")
    add("--small", choices=small.FORMS, help="only a page of small statements (100 --loads), beside PostgreSQL")
    add("--forms", action="store_true", help="with --small: 18 others, sent in four forms (60 --loads each)")
    add("--narrow", choices=small.FORMS, help="only 24 joins of one firm's rows (24 --loads), beside PostgreSQL")
    add("--key", choices=narrow_desk.KEYS, help="with --narrow: the type of the keys (default int)")
    add("--crowded", action="store_true", help="with --narrow: all other firms have ten times the rows")
    add("--instructions", action="store_true", help="only count instructions of six requests; fails if one rose by 5%%")
    add("--spellings", action="store_true", help="only tiles with now() or parameters, beside their literals")
    add("--rewrites", action="store_true", help="only what each of the planner's rewrites saves at most")
    add("--loads", type=int, metavar="N", help="the whole cost of N page loads, with the background's CPU time")
    add("--cluster", action="store_true", help="with --loads: through a gateway in each layout, beside one server")
    layouts = *cluster.LAYOUTS, cluster.OUTGROWN
    add("--layout", choices=layouts, action="append", help="with --cluster: only this one; may be repeated")
    add("--map-filters", action="store_true", help="only lettings: filters on a map's keys against flat columns")
    add("--plans", action="store_true", help="keep each query's EXPLAIN with its times")
    add("--rtabench", type=Path, metavar="DIR", help="a checkout of timescale/rtabench, whose queries shop runs")
    add("--cache", type=Path, default=ROOT / ".build/bench", help="for rows and queries' times (default .build/bench)")
    add("--results", type=Path, default=Path("bench-results"), help="for the figures (default bench-results)")
    arguments = parser.parse_intermixed_args()
    if arguments.loads is not None and arguments.loads < 1:
        parser.error("--loads needs at least 1 load")
    if (arguments.loads or arguments.live) and arguments.storage == LIVE_TABLES:
        parser.error("--loads and --live need the storage datasets or tables")
    if arguments.parameters and not (arguments.live or arguments.narrow):
        parser.error("--parameters needs --live or --narrow")
    if arguments.forms and not arguments.small:
        parser.error("--forms needs --small")
    check_narrow(parser, arguments)
    if arguments.small and (arguments.workloads or arguments.live or arguments.storage or arguments.only.pattern):
        parser.error("--small takes no workload, --live, --storage or --only")
    if arguments.instructions and (arguments.workloads or arguments.small or arguments.live or arguments.loads):
        parser.error("--instructions takes no workload, --small, --live or --loads")
    if arguments.spellings and (arguments.workloads or arguments.live or arguments.storage or arguments.small):
        parser.error("--spellings takes no workload, --live, --storage or --small")
    if arguments.map_filters and (arguments.workloads != ["lettings"] or arguments.loads or arguments.live):
        parser.error("--map-filters needs the workload lettings alone, and no --loads or --live")
    if arguments.rewrites and (arguments.live or arguments.loads or arguments.small or arguments.narrow):
        parser.error("--rewrites takes no --live, --loads, --small or --narrow")
    if arguments.layout and not arguments.cluster:
        parser.error("--layout needs --cluster")
    if arguments.cluster:
        if not arguments.loads or arguments.live or arguments.small or arguments.storage:
            parser.error("--cluster needs --loads, and takes no --live, --small or --storage")
        arguments.workloads = arguments.workloads or [*cluster.DEFAULT_WORKLOADS]
        if set(arguments.workloads) - set(FACT_KEYS):
            parser.error(f"--cluster runs only {', '.join(FACT_KEYS)}")
    arguments.workloads = arguments.workloads or [*GENERATED] + ["shop"] * bool(arguments.rtabench)
    if unknown := set(arguments.workloads) - {*GENERATED, "shop"}:
        parser.error(f"there is no workload {min(unknown)}; there are {', '.join(GENERATED)} and shop")
    if "shop" in arguments.workloads and not (arguments.rtabench and shop.query_files(arguments.rtabench)):
        parser.error("shop needs --rtabench with a checkout of timescale/rtabench")
    if not (arguments.binary.is_file() and os.access(arguments.binary, os.X_OK)):
        parser.error(f"{arguments.binary} is no executable; run make server, or name one with --binary")
    if not SCALE_MIN <= arguments.scale <= SCALE_MAX or arguments.threads < 1:
        parser.error(f"--scale is from {SCALE_MIN} to {SCALE_MAX}, and --threads at least 1")
    if arguments.quick + arguments.fifth + arguments.check > 1:
        parser.error("--quick, --fifth and --check exclude each other")
    if arguments.growth and arguments.scale / 10 < SCALE_MIN:
        parser.error(f"--growth needs a --scale of at least {SCALE_MIN * 10}")
    # A variant, such as mart-int, runs after the workload that it is compared with.
    arguments.workloads.sort(key=lambda name: "-" in name)
    return arguments


def chosen_workload(name: str, scale: float, arguments: argparse.Namespace) -> Workload:
    workload = shop.workload(scale, arguments.rtabench) if name == "shop" else GENERATED[name](scale)
    phases = workload.phases
    if arguments.check or arguments.quick:
        phases = [Phase("first run", 0, 1) if arguments.check else Phase("second run", 1, 1)]
    elif arguments.fifth:
        phases = [Phase("fifth run", 4, 1)]
    templates = {name: template for name, template in workload.templates.items() if arguments.only.search(name)}
    return dataclasses.replace(workload, phases=phases, templates=templates)


def run(workload: Workload, options: Options, baselines: Mapping[str, Sequence[PhaseResult]]) -> list[PhaseResult]:
    results = []
    for result in WorkloadRun(workload, options).results():
        print(report.query_table(result), end="\n\n", flush=True)
        for name, others in baselines.items():
            same = (other for other in others if (other.storage, other.phase) == (result.storage, result.phase))
            result.baselines.update((name, other) for other in same)
        results.append(result)
    return results


def page_loads(
    workloads: Mapping[str, Workload], options: Options, arguments: argparse.Namespace, loads: int
) -> Iterator[tuple[str, tuple[list[report.Figure], bool]]]:
    """The name of each result file, with its figures and whether all answers were right."""
    if arguments.spellings:
        yield "spellings", spellings.measure(options, arguments.scale, loads)
        return
    if arguments.forms:
        yield f"forms-{arguments.small}", forms.measure(options, arguments.small, arguments.scale, loads)
        return
    if arguments.small:
        yield f"small-{arguments.small}", small.measure(options, arguments.small, arguments.scale, loads)
        return
    for name, workload in workloads.items():
        if arguments.cluster:
            yield f"cluster-{name}", cluster.measure(workload, options, loads, arguments.layout or cluster.LAYOUTS)
            continue
        if not arguments.live:
            yield f"whole-cost-{name}", whole_cost.measure(workload, options, loads)
            continue
        for storage in options.storages:
            if storage != LIVE_TABLES and workload.runs_on(storage):
                title = f"live-{name}-{storage}" + "-parameters" * arguments.parameters
                yield title, live.measure(workload, options, storage, loads, arguments.parameters)


def main() -> int:
    arguments = parse_arguments()
    # So that the server is stopped and its folder removed.
    signal.pthread_sigmask(signal.SIG_SETMASK, [])
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(1))
    options = Options(
        binary=arguments.binary.resolve(),
        cache=arguments.cache.resolve(),
        threads=arguments.threads,
        storages=[arguments.storage] if arguments.storage else STORAGES,
        is_check=arguments.check,
        keeps_plans=arguments.plans,
    )
    if arguments.instructions:
        counts = instructions.measure(options)
        holds = instructions.hold(counts)
        settings = {"threads": str(instructions.THREADS), "DuckDB": duckdb.__version__}
        report.save_figures(counts, options.binary, settings, arguments.results / "instructions.json")
        return 0 if holds else 1
    settings = {"scale": str(arguments.scale), "threads": str(options.threads), "DuckDB": duckdb.__version__}
    if arguments.only.pattern:
        settings["only"] = arguments.only.pattern
    if arguments.narrow:
        return measure_narrow(options, arguments, settings)
    chosen = {name: chosen_workload(name, arguments.scale, arguments) for name in arguments.workloads}
    workloads = {name: workload for name, workload in chosen.items() if workload.templates}
    if not workloads:
        sys.exit(f"no query's name matches {arguments.only.pattern}")
    if arguments.map_filters:
        return 0 if map_filters.measure(workloads["lettings"], options) else 1
    workloads = {name: each for name, each in workloads.items() if any(map(each.runs_on, options.storages))}
    if not workloads and arguments.storage == LIVE_TABLES:
        sys.exit(f"only web gets new rows, which {LIVE_TABLES} need")
    if not workloads:
        sys.exit("mart-numeric runs on tables only, and arcade and lettings on datasets only")
    if arguments.rewrites:
        gains = rewrites.measure(workloads, options, arguments.scale)
        report.save_figures(gains, options.binary, settings, arguments.results / "rewrites.json")
        return 0
    if arguments.spellings and not arguments.loads:
        arguments.loads = spellings.DEFAULT_LOADS
    if arguments.forms and not arguments.loads:
        arguments.loads = forms.DEFAULT_LOADS
    if loads := arguments.loads or (small.DEFAULT_LOADS if arguments.small else arguments.live * live.DEFAULT_LOADS):
        settings["loads"] = str(loads)
        status = 0
        for name, (figures, is_right) in page_loads(workloads, options, arguments, loads):
            if is_right:
                report.save_figures(figures, options.binary, settings, arguments.results / f"{name}.json")
            else:
                status = 1
        return status
    everything: list[PhaseResult] = []
    for name, workload in workloads.items():
        original = name.partition("-")[0]
        baselines = {original: [result for result in everything if result.workload == original]}
        if arguments.growth:
            tenth = chosen_workload(name, arguments.scale / 10, arguments)
            baselines[TENTH] = run(dataclasses.replace(tenth, name=f"{name}-tenth", has_clickhouse=False), options, {})
            everything += baselines[TENTH]
        results = run(workload, options, baselines)
        report.save_queries(results, options.cache / f"applications-{workload.name}-queries.json")
        if not options.is_check:
            report.save(results, options.binary, settings, arguments.results / f"applications-{workload.name}.json")
        everything += results
    if not options.is_check:
        print("\n".join(map(report.summary, everything)))
    queries = [query for result in everything for query in result.queries.values()]
    failed = sum(bool(query.error or query.mismatch) for query in queries)
    print(f"{len(queries) - failed} passed, {failed} failed")
    return 1 if failed else 0


if __name__ == "__main__":
    sys.exit(main())
