import time
from collections.abc import Callable, Sequence
from dataclasses import dataclass
from statistics import fmean
from typing import TypeVar

Result = TypeVar("Result")


@dataclass(frozen=True)
class Timing:
    elapsed_ms: float
    cpu_ms: float

    @staticmethod
    def mean(timings: Sequence["Timing"]) -> "Timing":
        return Timing(fmean(each.elapsed_ms for each in timings), fmean(each.cpu_ms for each in timings))


def timed_in_process(work: Callable[[], Result]) -> tuple[Timing, Result]:
    elapsed, cpu = time.perf_counter(), time.process_time()
    result = work()
    return Timing((time.perf_counter() - elapsed) * 1e3, (time.process_time() - cpu) * 1e3), result
