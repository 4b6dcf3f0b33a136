"""A `leibrix serve` of the benchmark's own, with default settings but for the result cache."""

import contextlib
import json
import os
import signal
import subprocess
import tempfile
import time
from collections.abc import Iterator, Mapping, Sequence
from pathlib import Path
from typing import Any

import psycopg

from .answers import Answer
from .lake import quoted
from .timing import Timing
from .workload import Table, Workload

STATEMENT_TIMEOUT_S = 120
BUILD_WAIT_S = 120
QUIET_S, QUIET_CPU_MS = 3, 40


def process_cpu_ms(process_id: int) -> float:
    """By Linux's clock for the CPU time of all threads of another process."""
    return time.clock_gettime((~process_id << 3) | 2) * 1e3


class Server:
    def __init__(self, process_id: int, port: int) -> None:
        self.process_id = process_id
        self._address = f"host=127.0.0.1 port={port} user=admin dbname=leibrix"
        self._connection = psycopg.connect(self._address, autocommit=True, prepare_threshold=None)
        self._execute("SET TimeZone = 'UTC'; SET statement_timeout = 0")

    def connect(self) -> psycopg.Connection[Any]:
        return psycopg.connect(self._address, autocommit=True)

    def _execute(self, sql: str) -> list[Any]:
        cursor = self._connection.execute(sql)
        return list(cursor.fetchall()) if cursor.description else []

    def cpu_ms(self) -> float:
        """The default tenant's queries run in the server's own process."""
        return process_cpu_ms(self.process_id)

    def loaders_cpu_ms(self) -> float:
        """Of the child processes, those that have ended too."""
        process = Path(f"/proc/{self.process_id}")
        ended_ticks = sum(map(int, (process / "stat").read_text().rpartition(")")[2].split()[13:15]))
        total = ended_ticks * 1e3 / os.sysconf("SC_CLK_TCK")
        for children in process.glob("task/*/children"):
            with contextlib.suppress(OSError):
                total += sum(process_cpu_ms(int(child)) for child in children.read_text().split())
        return total

    def load(
        self, workload: Workload, lake: Path, as_tables: bool, layouts: Mapping[str, str] | None = None
    ) -> list[str]:
        """Nothing is tuned, but for the options in `layouts`, by table. Returns notes on keys that were refused."""
        schema = "staging" if as_tables else "public"
        self._execute(f"CREATE CATALOG lake WITH (type = 'parquet', uri = {quoted(f'file://{lake}')})")
        for name, layout in (layouts or {}).items():
            self._execute(f"IMPORT DATASETS FROM lake LIMIT TO ({name}) INTO {schema} WITH ({layout})")
        self._execute(f"IMPORT DATASETS FROM lake INTO {schema}")
        notes = []
        for table in workload.tables:
            self._execute(f"REFRESH DATASET {schema}.{table.name}")
            if as_tables:
                self._copy_to_table(table)
            elif table.primary_key:
                try:
                    self._execute(f"ALTER DATASET {table.name} ADD PRIMARY KEY ({table.primary_key})")
                except (psycopg.errors.SyntaxError, psycopg.errors.FeatureNotSupported):
                    notes.append(f"this server gives the dataset {table.name} no primary key")
                else:
                    self._execute(f"REFRESH DATASET {table.name}")
        for view in workload.views:
            self._execute(view)
        self._execute(f"SET statement_timeout = '{STATEMENT_TIMEOUT_S}s'")
        return notes

    def _copy_to_table(self, table: Table) -> None:
        names = self._connection.execute(f"SELECT * FROM staging.{table.name} LIMIT 0").description or []
        casts = dict.fromkeys(table.jsonb, "::jsonb") | dict.fromkeys(table.numeric, "::numeric")
        columns = ", ".join(f'"{each.name}"{casts.get(each.name, "")}' for each in names)
        self._execute(f"CREATE TABLE {table.name} AS SELECT {columns} FROM staging.{table.name}")
        self._execute(f"DROP DATASET staging.{table.name}")
        if table.primary_key:
            self._execute(f"ALTER TABLE {table.name} ADD PRIMARY KEY ({table.primary_key})")

    def change(self, sql: str) -> float:
        """Returns its CPU milliseconds."""
        before = self.cpu_ms()
        self._execute(sql)
        return self.cpu_ms() - before

    def stored_bytes(self) -> int:
        """Of the datasets. Tables do not report the size of row groups that are mapped from files."""
        return int(self._execute("SELECT coalesce(sum(bytes), 0) FROM leibrix.datasets")[0][0])

    def derived_bytes(self) -> int:
        """Of rollups, indexes, ids and caches."""
        names = "^leibrix_(rollup|[a-z_]*(cache|index|ids?))_bytes$"
        return int(self._execute(f"SELECT sum(value) FROM leibrix.metrics WHERE name ~ '{names}'")[0][0])

    def metric(self, name: str) -> float:
        return float(self._execute(f"SELECT sum(value) FROM leibrix.metrics WHERE name = '{name}'")[0][0])

    def background_ms(self) -> float:
        """Of the background jobs that have ended."""
        return self.metric("leibrix_background_cpu_microseconds_total") / 1e3

    def unread_builds(self) -> dict[tuple[str, str], float]:
        """By kind and name, the CPU milliseconds of builds that nothing has read. An evicted rollup is not listed."""
        rows = self._execute(
            """SELECT 'stored subqueries', id::text, unread_ms FROM leibrix.stored_subqueries
            UNION ALL SELECT 'rollups', relation || '.' || name, CASE WHEN hits = 0 THEN spent_ms ELSE 0 END
            FROM leibrix.memory WHERE kind = 'rollup'"""
        )
        return {(kind, name): float(milliseconds or 0) for kind, name, milliseconds in rows}

    @contextlib.contextmanager
    def one_snapshot(self) -> Iterator[None]:
        self._execute("BEGIN ISOLATION LEVEL REPEATABLE READ")
        try:
            yield
        finally:
            self._execute("ROLLBACK")

    def run(self, sql: str, parameters: Sequence[object] = ()) -> tuple[Timing, Answer]:
        """The time includes sending the rows, and not the client's decoding of them."""
        elapsed, cpu = time.perf_counter(), self.cpu_ms()
        # As a driver does, it prepares the statements that have parameters.
        self._connection.prepare_threshold = 0 if parameters else None
        cursor = psycopg.RawCursor(self._connection).execute(sql, parameters or None)
        self._connection.prepare_threshold = None
        elapsed_ms = (time.perf_counter() - elapsed) * 1e3
        # The server caches partial results and frees the plan after it has answered.
        time.sleep(0.002)
        timing = Timing(elapsed_ms, self.cpu_ms() - cpu)
        return timing, Answer.of((column.name for column in cursor.description or []), cursor.fetchall())

    def run_unaccelerated(self, sql: str) -> tuple[Timing, Answer]:
        self._execute("SET acceleration = off")
        try:
            return self.run(sql)
        finally:
            # A failed block takes no statement, and its ROLLBACK undoes the setting.
            if self._connection.info.transaction_status != psycopg.pq.TransactionStatus.INERROR:
                self._execute("SET acceleration = on")

    def disable_rewrites(self, *names: str) -> None:
        self._execute(f"SET disabled_rewrites = {quoted(', '.join(filter(None, names)))}")

    def _of_last_query(self, column: str) -> str:
        own = "session = pg_backend_pid() AND query NOT LIKE '%leibrix.queries%'"
        last = f"SELECT {column} FROM leibrix.queries WHERE {own} ORDER BY query_id DESC LIMIT 1"
        return str(self._execute(last)[0][0] or "")

    def last_route(self) -> str:
        return self._of_last_query("route")

    def last_rewrites(self) -> list[str]:
        return [name for name in self._of_last_query("fast_paths").split(", ") if name]

    def explain(self, sql: str) -> str:
        return "\n".join(str(row[-1]) for row in self._execute("EXPLAIN " + sql))

    def wait_for_background_work(self, seconds: float = BUILD_WAIT_S) -> tuple[float, bool]:
        """Returns the CPU milliseconds that it took, and whether the server came to rest."""
        start, deadline, quiet_s = self.cpu_ms(), time.monotonic() + seconds, 0
        while quiet_s < QUIET_S and time.monotonic() < deadline:
            before = self.cpu_ms()
            time.sleep(1)
            is_busy = self.cpu_ms() - before > QUIET_CPU_MS
            is_building = self._execute("SELECT count(*) FROM leibrix.rollups WHERE state = 'BUILDING'")[0][0]
            quiet_s = 0 if is_busy or is_building else quiet_s + 1
        return self.cpu_ms() - start, quiet_s == QUIET_S


@contextlib.contextmanager
def serving(
    binary: Path,
    threads: int,
    kept_data: Path | None = None,
    launcher: Sequence[str] = (),
    flags: Sequence[str] = ("--result-cache", "0"),
) -> Iterator[Server]:
    """With `kept_data` as its directory it stops cleanly, so that another server can go on there."""
    with tempfile.TemporaryDirectory(prefix="leibrix-bench-") as folder:
        ready, log = Path(folder, "ready"), Path(folder, "log")
        command = [str(binary), "serve", "--data", str(kept_data or f"{folder}/data"), "--ready-file", str(ready)]
        command += ["--pg", "127.0.0.1:0", "--http", "127.0.0.1:0", "--threads", str(threads), *flags]
        with log.open("w") as output:
            process = subprocess.Popen([*launcher, *command], stdout=output, stderr=subprocess.STDOUT)
        try:
            while not ready.exists() and process.poll() is None:
                time.sleep(0.02)
            if process.poll() is None:
                yield Server(process.pid, int(json.loads(ready.read_text())["pg"].rpartition(":")[2]))
        except psycopg.OperationalError:
            # A server that has crashed closes its connections before it has written its backtrace.
            with contextlib.suppress(subprocess.TimeoutExpired):
                process.wait(BUILD_WAIT_S)
            raise
        finally:
            status = process.poll()
            process.send_signal(signal.SIGTERM if kept_data else signal.SIGKILL)
            process.wait()
            if status is not None:
                raise SystemExit(f"the server ended with status {status}:\n{log.read_text()[-20_000:]}")
