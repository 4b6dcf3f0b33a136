"""Compares two systems' answers by value, whatever their types and the order of their rows."""

import datetime
import json
import math
import re
from collections import Counter
from collections.abc import Iterable, Sequence
from dataclasses import dataclass
from decimal import Decimal
from typing import Any

Cell = None | str | int | float | Decimal
Row = tuple[Cell, ...]

FINAL_LIMIT = re.compile(r"\s(?:LIMIT\s+\d+|FETCH\s+NEXT\s+\d+\s+ROWS\s+ONLY)\s*$", re.IGNORECASE)
# Sums of floats depend on their order, and some columns are of single precision.
RELATIVE_TOLERANCE, ABSOLUTE_TOLERANCE = 1e-6, 1e-9


@dataclass(frozen=True)
class Answer:
    columns: list[str]
    rows: list[Row]

    @staticmethod
    def of(columns: Iterable[str], rows: Iterable[Sequence[object]]) -> "Answer":
        return Answer(list(columns), [tuple(map(normalized, row)) for row in rows])


def normalized(value: Any) -> Cell:
    if value is None or isinstance(value, int | float | Decimal):
        return value
    if isinstance(value, datetime.datetime):
        return (value.astimezone(datetime.UTC) if value.tzinfo else value).replace(tzinfo=None).isoformat()
    if isinstance(value, datetime.date):
        return value.isoformat() + "T00:00:00"
    if isinstance(value, datetime.timedelta):
        return value.total_seconds()
    if hasattr(value, "nanoseconds"):  # Arrow's interval
        return float((value.months * 30 + value.days) * 86400 + value.nanoseconds / 1e9)
    # One client parses JSON, the other does not.
    if isinstance(value, str) and value.startswith('{"'):
        value = json.loads(value)
    return json.dumps(value, sort_keys=True) if isinstance(value, dict) else str(value)


def cells_agree(left: Cell, right: Cell) -> bool:
    """Exactly, unless one is a float."""
    if left is None or right is None or isinstance(left, str) or isinstance(right, str):
        return left == right
    if isinstance(left, float) or isinstance(right, float):
        return math.isclose(left, right, rel_tol=RELATIVE_TOLERANCE, abs_tol=ABSOLUTE_TOLERANCE)
    return left == right


def rows_agree(left: Row, right: Row) -> bool:
    return len(left) == len(right) and all(map(cells_agree, left, right))


def first_missing(rows: Sequence[Row], among: Sequence[Row]) -> Row | None:
    """A row that has no partner of its own in `among`."""

    def texts(row: Row) -> Row:
        return tuple(cell for cell in row if isinstance(cell, str))

    def numbers(row: Row) -> list[float]:
        return [float(cell) for cell in row if cell is not None and not isinstance(cell, str)]

    ours, theirs = Counter(rows), Counter(among)
    candidates: dict[Row, list[Row]] = {}
    # Both sides are sorted, so that a row's partner is nearly always the first candidate.
    for row in sorted((theirs - ours).elements(), key=numbers):
        candidates.setdefault(texts(row), []).append(row)
    for row in sorted((ours - theirs).elements(), key=numbers):
        left = candidates.get(texts(row), [])
        place = next((place for place, other in enumerate(left) if rows_agree(row, other)), None)
        if place is None:
            return row
        del left[place]
    return None


def difference(ours: Answer, reference: Answer) -> str | None:
    if len(ours.rows) != len(reference.rows):
        return f"{len(ours.rows)} rows, not {len(reference.rows)}"
    row = first_missing(ours.rows, reference.rows)
    return None if row is None else f"the reference has no row {row!r:.300}"


def sort_columns(sql: str, columns: Sequence[str]) -> list[int] | None:
    """The result columns that the outermost ORDER BY names. None if it has an item that is no name or position."""
    outer, count = FINAL_LIMIT.sub("", sql).lower(), 1
    while count:
        outer, count = re.subn(r"\([^()]*\)", "[]", outer)
    clause = re.search(r"\border\s+by\s(.*)", outer, re.DOTALL)
    places = []
    for item in clause[1].split(",") if clause else []:
        name = re.sub(r"^\w+\.|(\s+(asc|desc))?(\s+nulls\s+(first|last))?$", "", item.strip())
        if not name.isdigit() and name not in columns:
            return None
        places.append(int(name) - 1 if name.isdigit() else columns.index(name))
    return places


def differs_only_in_ties(sql: str, ours: Answer, reference: Answer, unlimited: Answer) -> bool:
    """A LIMIT may cut through rows that sort equal, and any of those is right."""
    places = sort_columns(sql, ours.columns)
    if places is None:
        # The order is by an expression, which in these workloads is an aggregate that the result shows last.
        places = [len(ours.columns) - 1]

    def keys(answer: Answer) -> Answer:
        return Answer([], [tuple(row[place] for place in places) for row in answer.rows])

    return difference(keys(ours), keys(reference)) is None and first_missing(ours.rows, unlimited.rows) is None
