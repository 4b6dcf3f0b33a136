"""Page loads through a gateway, on replicas, spread and shards, beside one server.

The CPU time of all processes counts, with etcd's and the loaders', less what they use while idle.
"""

import contextlib
import dataclasses
import json
import os
import signal
import socket
import subprocess
import tempfile
import time
from collections.abc import Callable, Iterator, Sequence
from pathlib import Path
from typing import Any

import duckdb
import psycopg

from .answers import Answer
from .lake import write_lake
from .peers import DuckDB
from .report import Figure
from .runner import Options, Step, draw_steps, find_mismatch
from .server import BUILD_WAIT_S, QUIET_CPU_MS, QUIET_S, STATEMENT_TIMEOUT_S, Server, process_cpu_ms, serving
from .whole_cost import PAUSE_S
from .workload import Phase, Workload
from .workloads import FACT_KEYS

DEFAULT_WORKLOADS = "erp", "usage", "freight", "arcade", "mart"
ONE_SERVER = "one server"
REPLICAS, SPREAD, SHARDS = LAYOUTS = "replicas", "spread", "shards"
WORKERS = 3
# Shards of a fact that has twice a worker's dataset_memory, without fallback. It runs only if it is asked for.
OUTGROWN, OUTGROWN_WORKERS = "outgrown", 8
# A stage that ends for another reason sends the rows of its input.
REDUCED = "are merged", "is merged", "the statement's rows", "pruned by the shard key"


def family(process_id: int) -> Iterator[int]:
    """The process and its descendants."""
    yield process_id
    for children in Path(f"/proc/{process_id}").glob("task/*/children"):
        with contextlib.suppress(OSError):
            for child in children.read_text().split():
                yield from family(int(child))


class Meter:
    """The CPU time of all processes that this one has started. They must be idle when it is made."""

    def __init__(self) -> None:
        # A process that has ended keeps its last reading.
        self._readings: dict[int, float] = {}
        self.idle_ms_per_s = 0.0
        self.idle_ms_per_s = sorted(self.next_second_ms() for _ in range(QUIET_S))[QUIET_S // 2]

    def cpu_ms(self) -> float:
        """Only differences have a meaning."""
        for process_id in list(family(os.getpid()))[1:]:
            with contextlib.suppress(OSError):
                self._readings[process_id] = process_cpu_ms(process_id)
        return sum(self._readings.values()) - self.idle_ms_per_s * time.monotonic()

    def next_second_ms(self) -> float:
        before = self.cpu_ms()
        time.sleep(1)
        return self.cpu_ms() - before

    def pause(self) -> None:
        """A reader looks at the page, for less long if the background has nothing to do."""
        quiet_s = 0
        for _ in range(PAUSE_S):
            quiet_s = 0 if self.next_second_ms() > QUIET_CPU_MS else quiet_s + 1
            if quiet_s == QUIET_S:
                return


def wait_until(condition: Callable[[], object], what: str) -> None:
    deadline = time.monotonic() + BUILD_WAIT_S
    while not condition():
        if time.monotonic() > deadline:
            raise SystemExit(f"waited {BUILD_WAIT_S} s for {what}")
        time.sleep(0.1)


def kill(process: subprocess.Popen[bytes]) -> None:
    """Workers that are asked to stop would first move their rows to each other."""
    for process_id in list(family(process.pid)) if process.poll() is None else []:
        with contextlib.suppress(OSError):
            os.kill(process_id, signal.SIGKILL)
    process.wait()


@contextlib.contextmanager
def clustered(binary: Path, threads: int, workers: int = WORKERS, *worker_flags: str) -> Iterator[Server]:
    """The gateway of a master and its workers, on loopback."""
    with socket.create_server(("127.0.0.1", 0)) as first, socket.create_server(("127.0.0.1", 0)) as second:
        store, peer = (f"127.0.0.1:{each.getsockname()[1]}" for each in (first, second))
    with tempfile.TemporaryDirectory(prefix="leibrix-bench-") as folder, contextlib.ExitStack() as running:

        def start(role: str, name: str, *flags: str) -> int:
            ready, log = Path(folder, f"{name}.ready"), Path(folder, f"{name}.log")
            command = [str(binary), role, "--cluster-store", store, "--http", "127.0.0.1:0", "--ready-file", str(ready)]
            if role != "gateway":
                command += ["--cluster-name", name, "--data", f"{folder}/{name}"]
            with log.open("w") as output:
                process = subprocess.Popen([*command, *flags], stdout=output, stderr=subprocess.STDOUT)
            running.callback(kill, process)
            wait_until(lambda: ready.exists() or process.poll() is not None, f"a {role}")
            if not ready.exists():
                raise SystemExit(f"a {role} ended with status {process.returncode}:\n{log.read_text()[-20_000:]}")
            return process.pid

        start("master", "m", "--etcd-peers", f"m={peer}", "--cluster-replicas", str(workers))
        flags = "--pg", "127.0.0.1:0", "--threads", str(threads), "--result-cache", "0", *worker_flags
        for number in range(workers):
            start("worker", f"w{number}", *flags)
        process_id = start("gateway", "g", "--pg", "127.0.0.1:0")
        gateway = Server(process_id, int(json.loads(Path(folder, "g.ready").read_text())["pg"].rpartition(":")[2]))
        with gateway.connect() as session:
            wait_until(lambda: session.execute("TABLE leibrix.workers").rowcount == workers, "all workers")
        yield gateway


def fact_options(workload: Workload, lake: Path, layout: str) -> dict[str, str]:
    """Every worker has all other tables, and the facts without a date where the others are spread."""
    options = {}
    for table, key in FACT_KEYS[workload.name].items():
        rows = duckdb.read_parquet(str(lake / f"{table}.parquet"))
        times = [name for name, kind in zip(rows.columns, rows.types) if str(kind).startswith(("DATE", "TIMESTAMP"))]
        if layout == SHARDS:
            options[table] = f"shard_by = '{key}', shards = {WORKERS}, replicas = 1"
        elif layout == OUTGROWN:
            options[table] = f"shard_by = '{key}', shards = {OUTGROWN_WORKERS}, replicas = 1, fallback = false"
        elif layout == SPREAD and times:
            days = rows.aggregate(f'max("{times[0]}")::date - min("{times[0]}")::date').fetchall()[0][0]
            periods = f"time_column = '{times[0]}', granularity = '{'day' if days < 120 else 'month'}'"
            options[table] = f"{periods}, spread = 'round-robin', replicas = 1"
    return options


def answer_of(session: psycopg.Connection[Any], step: Step) -> Answer | psycopg.Error:
    try:
        cursor = session.execute(step.query.sql, prepare=False)
    except psycopg.Error as error:
        return error
    return Answer.of((column.name for column in cursor.description or []), cursor.fetchall())


def run_pages(server: Server, pages: Sequence[Sequence[Step]], judge: DuckDB) -> tuple[float, float, bool]:
    """The CPU time of the last page, that of all with their background work, and whether all answers were right."""
    with contextlib.ExitStack() as opened:
        pool = [opened.enter_context(server.connect()) for _ in range(WORKERS)]
        for session in pool:
            session.execute(f"SET TimeZone = 'UTC'; SET statement_timeout = '{STATEMENT_TIMEOUT_S}s'")
        meter = Meter()
        start_ms, last_ms = meter.cpu_ms(), 0.0
        answers = []
        for number, page in enumerate(pages):
            before = meter.cpu_ms()
            # As with an application's pool, a tile does not keep its connection.
            answers += [(step, answer_of(pool[turn % WORKERS], step)) for turn, step in enumerate(page, number)]
            last_ms = meter.cpu_ms() - before
            meter.pause()
        whole_ms = meter.cpu_ms() - start_ms
    is_right = True
    for step, answer in answers:
        if problem := find_mismatch(step, answer, judge) if isinstance(answer, Answer) else str(answer):
            is_right = False
            print(f"  {'WRONG' if isinstance(answer, Answer) else 'FAILS'}: {step.name}: {problem}")
    return last_ms, whole_ms, is_right


def await_copies(gateway: Server) -> None:
    with gateway.connect() as session:
        loading = "SELECT 1 FROM leibrix.assignments WHERE NOT serving"
        wait_until(lambda: not session.execute(loading).rowcount, "all copies")


def count_gathering(gateway: Server, page: Sequence[Step]) -> int:
    """Prints the statements that gather the rows of a fact, with their reasons."""
    count = 0
    with gateway.connect() as session:
        for step in page:
            rows = session.execute("EXPLAIN ROUTE " + step.query.sql, prepare=False).fetchall()
            stages = [text for name, text in rows if name.startswith("stage ") and not text.endswith(REDUCED)]
            count += bool(stages)
            for text in stages:
                print(f"  {step.name} gathers: {text}")
    return count


def largest_dataset_bytes(server: Server) -> int:
    with server.connect() as session:
        return int(session.execute("SELECT max(bytes) FROM leibrix.datasets").fetchall()[0][0])


def measure(workload: Workload, options: Options, loads: int, layouts: Sequence[str]) -> tuple[list[Figure], bool]:
    """Prints and returns the figures, and returns whether all answers were right."""
    lake = write_lake(workload, options.cache)
    phases = [Phase(f"load {n + 1}", 0, 1) for n in range(loads)]
    pages = [page.measured for page in draw_steps(dataclasses.replace(workload, phases=phases))]
    costs, figures, fact_bytes = {}, [], 0
    with contextlib.closing(DuckDB(workload, lake, options.threads)) as judge:
        for step in (step for page in pages for step in page):
            _, step.reference = judge.run(judge.spelling(step.query))
        for layout in (ONE_SERVER, *layouts):
            binary, threads = options.binary, options.threads
            if layout == OUTGROWN:
                servers = clustered(binary, threads, OUTGROWN_WORKERS, "--dataset-memory", str(fact_bytes // 2))
            else:
                servers = serving(binary, threads) if layout == ONE_SERVER else clustered(binary, threads)
            with servers as server:
                server.load(workload, lake, as_tables=False, layouts=fact_options(workload, lake, layout))
                if layout == ONE_SERVER:
                    fact_bytes = largest_dataset_bytes(server)
                else:
                    await_copies(server)
                last_ms, whole_ms, _ = costs[layout] = run_pages(server, pages, judge)
                if layout == SHARDS:
                    figures.append(Figure("shards: statements that gather rows", "", count_gathering(server, pages[0])))
            print(f"{workload.name}, {layout}: last load {last_ms:.0f} ms of CPU time, all {whole_ms:.0f}", flush=True)
    figures += [
        Figure(f"{layout}, {what}: CPU time", "ms", costs[layout][place], costs[ONE_SERVER][place], ONE_SERVER)
        for place, what in enumerate(["last load", "all loads"])
        for layout in layouts
    ]
    return figures, all(is_right for _, _, is_right in costs.values())
