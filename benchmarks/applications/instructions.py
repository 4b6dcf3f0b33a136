"""The server's instructions for small requests, counted by callgrind. Unlike times, they hardly depend on other load.

Only the threads that serve requests count, since timers tick by the clock. The kernel's instructions are not seen, and
neither are cache misses.
"""

import dataclasses
import json
import random
import re
import shutil
import subprocess
import tempfile
from collections.abc import Callable, Mapping, Sequence
from pathlib import Path
from statistics import median_low
from typing import Any

import psycopg

from . import small
from .peers import ROOT
from .report import Figure
from .runner import Options
from .server import Server, serving

RECORDED = ROOT / "docs/benchmarks/instructions.json"
RISE_MAX = 0.05
# At this scale the sales are still enough for an automatic index.
SCALE, THREADS = 0.5, 2
LEARNING_ROUNDS, ROUNDS = 3, 5
# In each round: of the small statements, and of the cheaper requests, beside which an event loop's timers would show.
PAGES, REQUESTS = 10, 50
# A check of an answer would run on DuckDB's threads.
FLAGS = "--rerun-cpu", "0"
SERVING_THREADS = re.compile(r"loop-\d+|engine|duckdb|wal")
ACCOUNTS = 100_000
BANK = f"""CREATE TABLE branches (id int PRIMARY KEY, balance int, filler char(88));
    CREATE TABLE tellers (id int PRIMARY KEY, branch int, balance int, filler char(84));
    CREATE TABLE accounts (id int PRIMARY KEY, branch int, balance int, filler char(84));
    CREATE TABLE history (teller int, branch int, account int, amount int, at timestamp, filler char(22));
    INSERT INTO branches VALUES (1, 0, '');
    INSERT INTO tellers SELECT i, 1, 0, '' FROM generate_series(1, 10) i;
    INSERT INTO accounts SELECT i, 1, 0, '' FROM generate_series(1, {ACCOUNTS}) i"""
BALANCE = "SELECT balance FROM accounts WHERE id = %(account)s"
TPC_B = [
    "BEGIN",
    "UPDATE accounts SET balance = balance + %(amount)s WHERE id = %(account)s",
    BALANCE,
    "UPDATE tellers SET balance = balance + %(amount)s WHERE id = %(teller)s",
    "UPDATE branches SET balance = balance + %(amount)s WHERE id = %(branch)s",
    "INSERT INTO history VALUES (%(teller)s, %(branch)s, %(account)s, %(amount)s, current_timestamp)",
    "END",
]
TILE = "SELECT state, count(*), sum(price) FROM sales GROUP BY 1 ORDER BY 1"
CACHE_HITS, GENERIC_RUNS = "leibrix_result_cache_hits_total", "leibrix_generic_plan_runs_total"


@dataclasses.dataclass(frozen=True)
class Request:
    name: str
    statements: Sequence[str]
    # Each round sends it once with each of these.
    values: Sequence[Mapping[str, Any]]
    # A counter that each of its runs must raise, since a count of another path could not be compared.
    path: str | None = None


class Callgrind:
    def __init__(self, process_id: int, pipes: Path) -> None:
        self._process_id, self._pipes = process_id, pipes

    def ask(self, *words: str) -> str:
        # The server's timers keep valgrind listening, so vgdb need not attach to it.
        command = ["vgdb", f"--pid={self._process_id}", f"--vgdb-prefix={self._pipes}", "--max-invoke-ms=0", *words]
        return subprocess.run(command, capture_output=True, text=True, check=True, timeout=300).stdout

    def count(self, work: Callable[[], None]) -> int:
        self.ask("zero")
        work()
        counts = dict(re.findall(r"^events-(\d+): (\d+)", self.ask("status", "internal"), re.MULTILINE))
        threads = re.findall(r"^Thread (\d+): .*\(lwpid (\d+)\)", self.ask("v.info", "scheduler"), re.MULTILINE)
        return sum(int(counts.get(number, 0)) for number, task in threads if self._serves(task))

    def _serves(self, task: str) -> bool:
        try:
            return bool(SERVING_THREADS.fullmatch(Path(f"/proc/{self._process_id}/task/{task}/comm").read_text()[:-1]))
        except OSError:
            return False


def requests(source: psycopg.Connection[Any]) -> list[Request]:
    draw = random.Random(1)
    # Above 32,767 the driver gives all accounts one type.
    transfers = [
        {"account": draw.randint(ACCOUNTS // 2, ACCOUNTS), "teller": 1 + n % 10, "branch": 1, "amount": n}
        for n in range(REQUESTS)
    ]
    pages = list(small.pages(source, PAGES))
    names = "takings", "best_listings", "each_listing"
    return [
        Request("a row by key", [BALANCE], transfers),
        Request("a TPC-B transaction", TPC_B, transfers),
        Request("a cached tile", [TILE], [{}] * REQUESTS, CACHE_HITS),
        *(Request(name, [small.STATEMENTS[name]], pages, GENERIC_RUNS) for name in names),
    ]


def instructions_of(request: Request, server: Server, callgrind: Callgrind) -> int:
    """Of one request, in the median round."""
    with server.connect() as session:
        session.execute(f"SET TimeZone = 'UTC'; SET use_result_cache = {request.path == CACHE_HITS}")

        def send() -> None:
            for values in request.values:
                for sql in request.statements:
                    session.execute(sql, values, prepare=True)

        for _ in range(LEARNING_ROUNDS):
            send()
        counts: list[int] = []
        for _ in range(3 * ROUNDS):
            before = server.metric(request.path) if request.path else 0
            count = callgrind.count(send)
            if not request.path or server.metric(request.path) - before == len(request.values):
                counts.append(count)
            if len(counts) == ROUNDS:
                return median_low(counts) // len(request.values)
    raise SystemExit(f"{request.name} does not raise {request.path} in each run")


def under_callgrind(binary: Path, folder: Path) -> tuple[list[str], Path]:
    """The words that start it, and a copy of the server: Debian 12's valgrind cannot read clang's debug information."""
    if not shutil.which("valgrind"):
        raise SystemExit("valgrind is not installed; scripts/setup --tests installs it")
    copy, library = folder / binary.name, folder / "preloaded.so"
    subprocess.run(["objcopy", "--strip-debug", binary, copy], check=True)
    source = Path(__file__).with_name("under_valgrind.c")
    subprocess.run(["cc", "-O2", "-shared", "-fPIC", "-o", library, source], check=True)
    options = ["-q", "--tool=callgrind", "--instr-atstart=no", "--separate-threads=yes", "--fair-sched=yes"]
    options += [f"--callgrind-out-file={folder}/profile", f"--vgdb-prefix={folder}/vgdb"]
    return ["env", f"LD_PRELOAD={library}", "valgrind", *options], copy


def measure(options: Options) -> list[Figure]:
    with (
        tempfile.TemporaryDirectory(prefix="leibrix-bench-") as name,
        small.postgres() as address,
        psycopg.connect(address, autocommit=True) as source,
    ):
        folder = Path(name)
        launcher, copy = under_callgrind(options.binary, folder)
        source.execute(small.schema(SCALE))
        with serving(options.binary, THREADS, folder / "data") as server, server.connect() as session:
            small.load(session, address, "datasets")
            session.execute(BANK)
        with serving(copy, THREADS, folder / "data", launcher=launcher, flags=FLAGS) as server:
            callgrind = Callgrind(server.process_id, folder / "vgdb")
            # Before anything is learned: a generic plan must beat plans that were slowed down as much.
            callgrind.ask("instrumentation", "on")
            return [
                Figure(request.name, "instructions", instructions_of(request, server, callgrind))
                for request in requests(source)
            ]


def hold(figures: Sequence[Figure], recorded: Path = RECORDED) -> bool:
    """Prints each count beside the recorded one. Returns whether all are recorded, and none has risen too far."""
    earlier = json.loads(recorded.read_text())["figures"] if recorded.exists() else []
    known = {figure["name"]: figure["ours"] for figure in earlier}
    holds = True
    for figure in figures:
        rise = figure.ours / known[figure.name] - 1 if figure.name in known else None
        verdict = "NOT RECORDED" if rise is None else f"{rise:+.1%}" + ", RISEN" * (rise >= RISE_MAX)
        print(f"{figure.name:22}{figure.ours:12,.0f} instructions, {verdict}")
        holds &= rise is not None and rise < RISE_MAX
    return holds
