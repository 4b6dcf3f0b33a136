"""A workload's rows as Parquet files, which every system loads."""

import hashlib
import shutil
from pathlib import Path

import duckdb

from .workload import Workload


def write_lake(workload: Workload, cache: Path) -> Path:
    """Returns the folder. It is written once, and named by the statements that generate it."""
    statements = [*workload.intermediates, *(table.name + table.select for table in workload.tables)]
    lake = cache / f"{workload.name}-{hashlib.sha256(repr(statements).encode()).hexdigest()[:12]}"
    if lake.is_dir():
        return lake
    partial = lake.with_suffix(".partial")
    shutil.rmtree(partial, ignore_errors=True)
    partial.mkdir(parents=True)
    with duckdb.connect(config={"temp_directory": str(lake.with_suffix(".spill"))}) as connection:
        connection.execute("SET TimeZone = 'UTC'; SET enable_progress_bar = false")
        for statement in workload.intermediates:
            connection.execute(statement)
        for table in workload.tables:
            connection.execute(f"COPY ({table.select}) TO {quoted(partial / f'{table.name}.parquet')}")
    partial.rename(lake)
    return lake


def quoted(text: object) -> str:
    return "'" + str(text).replace("'", "''") + "'"
