"""What erp, usage, billing and desk share: SQL that generates columns, and the periods that their reports ask for."""

import datetime
import itertools
import zoneinfo
from collections.abc import Iterable

from ..lake import quoted
from ..workload import Draw, fraction, pick

# The history of erp and desk.
LAST_DAY, HISTORY_DAYS = datetime.date(2025, 9, 30), 1096


def ids(count: int) -> str:
    """A relation whose column i goes from 1 to `count`."""
    return f"range(1, {count + 1}) t(i)"


def pick_id(count: int, key: str, stream: int, skew: float = 1) -> str:
    """SQL for one of `ids(count)`."""
    return f"(1 + {pick(count, key, stream, skew)})"


def pick_word(words: list[str], key: str, stream: int, skew: float = 1) -> str:
    return f"{words}[{pick_id(len(words), key, stream, skew)}]"


def by_share(key: str, stream: int, otherwise: str, **shares: float) -> str:
    """SQL for a word: each keyword for its share of the rows, and `otherwise` for the rest."""
    bounds = zip(shares, itertools.accumulate(shares.values()))
    branches = " ".join(f"WHEN {fraction(key, stream)} < {bound:.3f} THEN '{word}'" for word, bound in bounds)
    return f"CASE {branches} ELSE '{otherwise}' END"


def history_seconds(row: str, rows: int) -> str:
    """SQL for a row's Unix time within the history. The business grows, so later days have more rows."""
    end = ((LAST_DAY - datetime.date(1970, 1, 1)).days + 1) * 86400
    return f"({end} - {HISTORY_DAYS * 86400} * (1 - pow({row} / {rows}, .75)))"


def recent_period(draw: Draw, days: int) -> tuple[datetime.date, datetime.date]:
    """The first and the last day of a period that ends in the last weeks of the history."""
    last = LAST_DAY - datetime.timedelta(days=draw.randrange(40))
    return last - datetime.timedelta(days=days - 1), last


def in_utc(day: datetime.date, zone: str, time: datetime.time = datetime.time.min) -> str:
    """A literal for a local time, to compare with a column that holds UTC without a zone."""
    local = datetime.datetime.combine(day, time, zoneinfo.ZoneInfo(zone))
    return f"'{local.astimezone(datetime.UTC):%Y-%m-%d %H:%M:%S}'"


def listed(words: Iterable[str]) -> str:
    return ", ".join(map(quoted, words))
