"""DuckDB and ClickHouse, each on its own tables in its own process."""

import json
import os
import subprocess
from collections.abc import Sequence
from pathlib import Path

import duckdb

from .answers import Answer
from .lake import quoted
from .timing import Timing, timed_in_process
from .workload import Query, Workload

ROOT = Path(__file__).resolve().parents[2]


class DuckDB:
    """In memory, and compressed as DuckDB's tuning guide advises. Its answers are the reference."""

    name = "DuckDB in memory, compressed"

    def __init__(self, workload: Workload, lake: Path, threads: int) -> None:
        self._workload = workload
        self._connection = duckdb.connect(config={"threads": threads, "temp_directory": f"{lake}.spill"})
        execute = self._connection.execute
        execute("SET TimeZone = 'UTC'; SET enable_progress_bar = false")
        execute("SET default_null_order = 'nulls_last_on_asc_first_on_desc'; SET integer_division = true")
        # Otherwise the Parquet files that it has read would count as its memory.
        execute("SET enable_external_file_cache = false")
        execute("ATTACH ':memory:' AS peer (COMPRESS); USE peer")
        for table in workload.tables:
            order = f"ORDER BY {table.sort_key}" if table.sort_key else ""
            execute(f"CREATE TABLE {table.name} AS FROM {quoted(lake / f'{table.name}.parquet')} {order}; CHECKPOINT")
        for statement in *workload.duckdb_macros, *map(workload.to_duckdb, workload.views):
            execute(statement)

    def close(self) -> None:
        self._connection.close()

    def execute(self, sql: str) -> None:
        self._connection.execute(sql)

    def stored_bytes(self) -> int:
        return int(self._connection.execute("SELECT sum(memory_usage_bytes) FROM duckdb_memory()").fetchall()[0][0])

    def texts(self, sql: str) -> list[tuple[str | None, ...]]:
        return list(self._connection.execute(f"SELECT COLUMNS(*)::VARCHAR FROM ({sql})").fetchall())

    def spelling(self, query: Query) -> str:
        return query.duckdb or self._workload.to_duckdb(query.sql)

    def run(self, sql: str) -> tuple[Timing, Answer]:
        timing, table = timed_in_process(lambda: self._connection.execute(sql).to_arrow_table())
        return timing, Answer.of(table.column_names, zip(*(column.to_pylist() for column in table.columns)))


class ClickHouse:
    """chdb on merged MergeTree tables. `scripts/setup --bench` installs it, for a Python of its own."""

    name = "ClickHouse"
    _python = ROOT / ".deps/venv-bench/bin/python"

    @classmethod
    def is_installed(cls) -> bool:
        if not cls._python.exists():
            return False
        return subprocess.run([cls._python, "-c", "import chdb"], stderr=subprocess.DEVNULL).returncode == 0

    @classmethod
    def run_all(
        cls, workload: Workload, lake: Path, threads: int, queries: Sequence[str]
    ) -> list[tuple[Timing, int] | str]:
        """For each query its time and its number of rows, or its error."""
        setup = [
            f"SET max_threads = {threads}, session_timezone = 'UTC', allow_suspicious_low_cardinality_types = 1",
            "SET schema_inference_make_columns_nullable = 0, input_format_parquet_enable_json_parsing = 0",
        ]
        for table in workload.tables:
            changed = [f"toLowCardinality({name}) AS {name}" for name in table.low_cardinality]
            changed += [f"toString({name}) AS {name}" for name in table.jsonb]
            columns = f"* REPLACE ({', '.join(changed)})" if changed else "*"
            select = f"SELECT {columns} FROM file({quoted(lake / f'{table.name}.parquet')})"
            setup.append(f"CREATE TABLE {table.name} ENGINE MergeTree ORDER BY ({table.sort_key}) AS {select}")
            setup.append(f"OPTIMIZE TABLE {table.name} FINAL")
        worker = subprocess.run(
            [cls._python, "-B", "-m", "applications.clickhouse_worker"],
            env=os.environ | {"PYTHONPATH": str(ROOT / "benchmarks")},
            input=json.dumps({"setup": setup, "queries": list(queries)}),
            stdout=subprocess.PIPE,
            text=True,
            check=True,
        )
        outcomes = json.loads(worker.stdout.splitlines()[-1])
        return [each if isinstance(each, str) else (Timing(each[0], each[1]), each[2]) for each in outcomes]
