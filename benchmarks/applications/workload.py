"""What a workload consists of: generated tables, and query templates that get new literals in each round."""

import random
from collections.abc import Callable, Iterable, Sequence
from dataclasses import dataclass

DATASETS, TABLES, LIVE_TABLES = STORAGES = "datasets", "tables", "live-tables"


@dataclass(frozen=True)
class Table:
    name: str
    select: str
    """DuckDB's query that generates the rows."""
    primary_key: str = ""
    sort_key: str = ""
    """The order that the application gives the table in ClickHouse. DuckDB gets the same, Leibrix does not."""
    low_cardinality: Sequence[str] = ()
    """Columns that ClickHouse stores as dictionaries."""
    jsonb: Sequence[str] = ()
    """JSON columns that are jsonb in a table of Leibrix."""
    numeric: Sequence[str] = ()
    """Decimal columns that are numeric without a precision there. Parquet has no such type, so datasets have none."""


@dataclass(frozen=True)
class Query:
    sql: str
    """PostgreSQL's spelling, which Leibrix gets."""
    duckdb: str | None = None
    """Only where `Workload.to_duckdb` cannot derive it."""
    clickhouse: str | None = None


class Draw(random.Random):
    """The source of a query's literals in one round."""

    def __init__(self, name: str, round_number: int, attempt: int) -> None:
        super().__init__(f"{name} {round_number} {attempt}")
        self.round_number = round_number

    def in_list(self, values: Iterable[str], count: int) -> str:
        return "(" + ", ".join(f"'{value}'" for value in sorted(self.sample(list(values), count))) + ")"


Template = Callable[[Draw], Query | str]


class Templates(dict[str, Template]):
    def add(self, template: Template) -> Template:
        """A decorator: the query has the function's name."""
        self[template.__name__] = template
        return template


@dataclass(frozen=True)
class Phase:
    """Rounds that Leibrix learns from, a wait for what it builds meanwhile, and rounds that are measured."""

    name: str
    learning_rounds: int
    measured_rounds: int


@dataclass(frozen=True)
class Feed:
    """Rows that arrive one by one while a workload runs on live tables."""

    table: str
    select: str
    """DuckDB's query that generates them from the workload's tables."""
    rows_per_second: int


@dataclass(frozen=True)
class Workload:
    name: str
    tables: Sequence[Table]
    templates: dict[str, Template]
    phases: Sequence[Phase] = (Phase("second run", 1, 1), Phase("fifth run", 2, 1))
    intermediates: Sequence[str] = ()
    """Statements that prepare what several tables are generated from."""
    views: Sequence[str] = ()
    duckdb_macros: Sequence[str] = ()
    to_duckdb: Callable[[str], str] = str
    has_clickhouse: bool = False
    feed: Feed | None = None
    is_nested: bool = False
    """It has a lake's structs and maps, and so runs on datasets only."""

    def runs_on(self, storage: str) -> bool:
        if storage == LIVE_TABLES:
            return self.feed is not None
        return not self.is_nested if storage == TABLES else not any(table.numeric for table in self.tables)


def scaled(count: int, scale: float, least: int = 1) -> int:
    return max(round(count * scale), least)


def fraction(key: str, stream: int, skew: float = 1) -> str:
    """SQL for a repeatable random number from 0 to 1. A higher `skew` makes small ones more frequent."""
    return f"pow(hash({key}, {stream}) % 1000000 / 1000000, {skew})"


def pick(count: int, key: str, stream: int, skew: float = 1) -> str:
    """The same for an integer below `count`."""
    return f"floor({count} * {fraction(key, stream, skew)})::int"
