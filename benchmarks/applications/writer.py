"""Inserts a feed's rows at a fixed rate, one in each transaction, on a connection and a thread of its own."""

import contextlib
import threading
import time
from collections.abc import Iterable, Iterator, Sequence
from concurrent.futures import ThreadPoolExecutor
from typing import Any

import psycopg

from .workload import Feed


class Writer:
    def __init__(self, feed: Feed, rows: Iterable[Sequence[object]], connection: psycopg.Connection[Any]) -> None:
        self._feed, self._rows, self._connection = feed, iter(rows), connection
        self.rows_per_second = 0.0
        """What the latest run achieved."""

    @contextlib.contextmanager
    def running(self) -> Iterator[None]:
        stop = threading.Event()
        with ThreadPoolExecutor(1) as pool:
            future = pool.submit(self._write, stop)
            try:
                yield
            finally:
                stop.set()
        future.result()

    def _write(self, stop: threading.Event) -> None:
        """Rows that are overdue follow without a pause, so a slow commit does not lower the rate."""
        start, count = time.monotonic(), 0
        for row in self._rows:
            values = ", ".join(["%s"] * len(row))
            self._connection.execute(f"INSERT INTO {self._feed.table} VALUES ({values})", row, prepare=True)
            count += 1
            if stop.wait(start + count / self._feed.rows_per_second - time.monotonic()):
                self.rows_per_second = count / (time.monotonic() - start)
                return
        raise RuntimeError(f"the run has outlasted the new rows of {self._feed.table}; choose a smaller --scale")
