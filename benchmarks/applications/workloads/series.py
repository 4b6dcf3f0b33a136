"""What devops and iot share: 100 sources that report every ten seconds at scale 1, and more often at larger scales."""

import datetime
from dataclasses import dataclass

from ..workload import Draw, scaled

START = datetime.datetime(2025, 3, 1, tzinfo=datetime.UTC)
SOURCES = 100


@dataclass(frozen=True)
class Series:
    hours: int

    def reports(self, scale: float) -> str:
        """A relation with a row number i, the tens of seconds k since the start, tags_id and time."""
        step_micros = round(10_000_000 / scale)
        return f"""(
            SELECT i, i // {SOURCES} * {step_micros} / 10000000 AS k, (1 + i % {SOURCES})::int AS tags_id,
                make_timestamptz({START.timestamp():.0f}000000 + i // {SOURCES} * {step_micros}) AS time
            FROM range({scaled(self.hours * 360, scale) * SOURCES}) t(i))"""

    def window(self, draw: Draw, hours: float) -> str:
        low = START + datetime.timedelta(seconds=draw.randrange(int((self.hours - hours) * 3600)))
        return f"time >= '{low}' AND time < '{low + datetime.timedelta(hours=hours)}'"

    def until(self, draw: Draw, keyword: str = "WHERE") -> str:
        """These queries have no literal, as in their second run. So that no text repeats, other runs end earlier."""
        if draw.round_number == 1:
            return ""
        return f"{keyword} time < '{START + datetime.timedelta(hours=self.hours, seconds=-draw.randrange(1, 9000))}'"


def wave(number: int, period: int) -> str:
    """Over `Series.reports`: a noisy sine between 0 and 1."""
    return f"(0.5 + 0.47 * sin(k / {period} + tags_id * {number + 1.7}) + hash(i, {number}) % 100 / 3400)"
