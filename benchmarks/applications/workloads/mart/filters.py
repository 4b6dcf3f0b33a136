"""The values that a user gives a dashboard's controls."""

import datetime

from ...workload import Draw
from .tables import CHANNELS


def period(draw: Draw, days: int = 365) -> tuple[datetime.date, datetime.date]:
    last = datetime.date(2025, 12, 31) - datetime.timedelta(days=draw.randrange(150))
    return last - datetime.timedelta(days=days), last


def channels(draw: Draw) -> str:
    return draw.in_list(CHANNELS, 3)


def segments(draw: Draw) -> str:
    return draw.in_list((f"Segment {number}" for number in range(5)), 2)


def countries(draw: Draw) -> str:
    return draw.in_list((f"C{number}" for number in range(30)), 4)
