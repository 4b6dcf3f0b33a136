"""Rows that arrive batch by batch."""

import math
import time
from ctypes import c_int32
from typing import Self

import pyarrow as pa

from ._native import Handle, call, get
from ._rows import Result, read_batch, read_schema

# Python handles Ctrl-C only between calls.
_WAIT_SECONDS_MAX = 0.1


class Stream:
    """An iterator over the batches of a subscription or a query. One thread reads it; any thread may close it."""

    def __init__(self, handle: Handle, database: object) -> None:
        # A database closes when it is collected.
        self._handle, self._database = handle, database
        self.schema: pa.Schema = read_schema("stream_schema", handle)

    @property
    def active(self) -> bool:
        """Whether more rows may come."""
        return bool(get("stream_is_active", self._handle))

    def poll(self, timeout: float = 0) -> Result | None:
        """The next batch; None at the end, or after `timeout` seconds."""
        deadline = time.monotonic() + timeout
        while True:
            wait = max(0, min(deadline - time.monotonic(), _WAIT_SECONDS_MAX))
            if batch := Handle("batch", "stream_try_next", self._handle, c_int32(math.ceil(wait * 1000))):
                return Result(pa.Table.from_batches([read_batch(batch, self.schema)]))
            if wait == 0 or not self.active:
                return None

    def close(self) -> None:
        call("stream_cancel", self._handle)

    def __iter__(self) -> Self:
        return self

    def __next__(self) -> Result:
        result = self.poll(math.inf)
        if result is None:
            raise StopIteration
        return result

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *_: object) -> None:
        self.close()
