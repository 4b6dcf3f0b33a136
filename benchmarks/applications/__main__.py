"""Runs applications' SQL over related tables in Leibrix and its peers, and compares the answers by value.

The exit status is 1 if a query fails or an answer is wrong. No time is judged.
"""

import argparse
import dataclasses
import os
import re
import signal
import sys
from pathlib import Path

import duckdb

from . import report
from .peers import ROOT
from .runner import Options, WorkloadRun
from .workload import Phase, Workload
from .workloads import GENERATED, shop

STORAGES = ["datasets", "tables"]
SCALE_MIN, SCALE_MAX = 0.001, 100


def parse_arguments() -> argparse.Namespace:
    parser = argparse.ArgumentParser(prog="scripts/bench-applications", description=__doc__)
    add = parser.add_argument
    add("workloads", nargs="*", metavar="WORKLOAD", help=f"{', '.join(GENERATED)} or shop (default: all that can run)")
    add("--binary", type=Path, default=ROOT / ".build/release/leibrix", help="the server (default: the release build)")
    add("--scale", type=float, default=1, help="of the data; at 1 a workload has 2 to 20 million rows (default 1)")
    add("--storage", choices=STORAGES, help="only this one (default: both)")
    add("--threads", type=int, default=len(os.sched_getaffinity(0)), help="of each system (default: processors)")
    add("--only", type=re.compile, default="", metavar="PATTERN", help="only the queries whose names match")
    add("--quick", action="store_true", help="measure only each query's second run")
    add("--check", action="store_true", help="only compare the answers of each query's first run")
    add("--plans", action="store_true", help="keep each query's EXPLAIN with its times")
    add("--rtabench", type=Path, metavar="DIR", help="a checkout of timescale/rtabench, whose queries shop runs")
    add("--cache", type=Path, default=ROOT / ".build/bench", help="for rows and queries' times (default .build/bench)")
    add("--results", type=Path, default=Path("bench-results"), help="for the figures (default bench-results)")
    arguments = parser.parse_intermixed_args()
    arguments.workloads = arguments.workloads or [*GENERATED] + ["shop"] * bool(arguments.rtabench)
    if unknown := set(arguments.workloads) - {*GENERATED, "shop"}:
        parser.error(f"there is no workload {min(unknown)}; there are {', '.join(GENERATED)} and shop")
    if "shop" in arguments.workloads and not (arguments.rtabench and shop.query_files(arguments.rtabench)):
        parser.error("shop needs --rtabench with a checkout of timescale/rtabench")
    if not (arguments.binary.is_file() and os.access(arguments.binary, os.X_OK)):
        parser.error(f"{arguments.binary} is no executable; run make server, or name one with --binary")
    if not SCALE_MIN <= arguments.scale <= SCALE_MAX or arguments.threads < 1:
        parser.error(f"--scale is from {SCALE_MIN} to {SCALE_MAX}, and --threads at least 1")
    return arguments


def chosen_workload(name: str, arguments: argparse.Namespace) -> Workload:
    scale = arguments.scale
    workload = shop.workload(scale, arguments.rtabench) if name == "shop" else GENERATED[name](scale)
    phases = workload.phases
    if arguments.check or arguments.quick:
        phases = [Phase("first run", 0, 1) if arguments.check else Phase("second run", 1, 1)]
    templates = {name: template for name, template in workload.templates.items() if arguments.only.search(name)}
    return dataclasses.replace(workload, phases=phases, templates=templates)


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
    settings = {"scale": str(arguments.scale), "threads": str(options.threads), "DuckDB": duckdb.__version__}
    if arguments.only.pattern:
        settings["only"] = arguments.only.pattern
    workloads = [each for name in arguments.workloads if (each := chosen_workload(name, arguments)).templates]
    if not workloads:
        sys.exit(f"no query's name matches {arguments.only.pattern}")
    workloads = [each for each in workloads if any(map(each.runs_on, options.storages))]
    if not workloads:
        sys.exit("mart-numeric runs on tables only: Parquet has no numeric without a precision")
    everything = []
    for workload in workloads:
        results = []
        for result in WorkloadRun(workload, options).results():
            print(report.query_table(result), end="\n\n", flush=True)
            results.append(result)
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
