"""A database in this process."""

import json
import operator
import os
import threading
import warnings
import weakref
from collections.abc import Callable, Mapping
from concurrent.futures import Future, wait
from ctypes import byref, c_int64
from datetime import UTC, datetime, timedelta
from typing import Literal, Self, TypeVar

import pyarrow as pa

from ._native import DatabaseWarning, Error, Handle, call, encode, get, is_forked, text
from ._rows import Pushable, Result, arrow_stream, parameter_batch, read_batch, read_schema
from ._stream import Stream

T = TypeVar("T")


def _close(connection: Handle) -> None:
    if not is_forked():
        call("close", connection)


def _warn(messages: str, stacklevel: int) -> None:
    for message in json.loads(messages):
        warnings.warn(message, DatabaseWarning, stacklevel=stacklevel + 1)


class Database:
    """What `open` returns. Threads may share it; `execute` and `query` take turns in its one session."""

    def __init__(self, connection: Handle) -> None:
        self._connection = connection
        # Held during a statement, so that Ctrl-C never cancels that of another thread.
        self._turn = threading.Lock()
        weakref.finalize(self, _close, connection)

    def execute(self, sql: str, *parameters: object) -> str:
        """Runs statements, and returns the last one's command tag. $1 stands for the first parameter."""
        return self._statement(lambda: text("execute", self._connection, encode(sql), parameter_batch(parameters)))

    def query(self, sql: str, *parameters: object) -> Result:
        """All rows of one statement."""
        values = parameter_batch(parameters)
        result = self._statement(lambda: Handle("result", "query", self._connection, encode(sql), values))
        schema = read_schema("result_schema", result)
        batches = (Handle("batch", "result_get_batch", result, i) for i in range(get("result_num_batches", result)))
        return Result(pa.Table.from_batches([read_batch(batch, schema) for batch in batches], schema))

    def stream(self, sql: str, *parameters: object) -> Stream:
        """The rows of one statement as they are read, in a session of its own."""
        values = parameter_batch(parameters)
        handle = Handle("stream", "query_stream", self._connection, encode(sql), values)
        _warn(text("stream_warnings", handle), stacklevel=2)
        return Stream(handle, self)

    def push(self, source: str, rows: Pushable) -> int:
        """Gives rows to a source, and returns their number once they are durable and every view reflects them."""
        count = c_int64()
        try:
            call("push", self._connection, encode(source), arrow_stream(rows), byref(count))
        except Error as error:
            error.rows_pushed = count.value
            raise
        return count.value

    def subscribe(self, name: str, *, after_epoch: int | None = None, where: str | None = None) -> Stream:
        """The changes of a stream or materialized view, with the added columns `epoch` and `weight`."""
        epoch = -1 if after_epoch is None else operator.index(after_epoch)
        condition = None if where is None else encode(where)
        return Stream(Handle("stream", "subscribe", self._connection, encode(name), epoch, condition), self)

    def advance_watermark(self, source: str, time: datetime | int) -> None:
        """Closes windows up to `time`: a datetime (UTC if naive) for a TIMESTAMP, milliseconds for a BIGINT."""
        if isinstance(time, datetime):
            since = time.replace(tzinfo=time.tzinfo or UTC) - datetime.fromtimestamp(0, UTC)
            time = since // timedelta(microseconds=1)
        call("advance_watermark", self._connection, encode(source), operator.index(time))

    def sources(self) -> list[str]:
        return list(json.loads(text("list_sources", self._connection)))

    def schema(self, name: str) -> pa.Schema:
        """The columns of a source, stream or materialized view."""
        return read_schema("get_schema", self._connection, encode(name))

    def checkpoint(self) -> None:
        call("checkpoint", self._connection)

    def interrupt(self) -> None:
        """Cancels the `execute` or `query` that another thread is running."""
        call("interrupt", self._connection)

    @property
    def closed(self) -> bool:
        return bool(get("is_closed", self._connection))

    def close(self) -> None:
        """Cancels statements and streams, and shuts down. This also happens at exit."""
        _close(self._connection)

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *_: object) -> None:
        self.close()

    def _statement(self, run: Callable[[], T]) -> T:
        result, messages = self._interruptibly(lambda: (run(), text("warnings", self._connection)))
        _warn(messages, stacklevel=3)
        return result

    def _interruptibly(self, run: Callable[[], T]) -> T:
        """The main thread cannot handle Ctrl-C during a native call, so it leaves the call to another."""
        outcome: Future[T] = Future()

        def work() -> None:
            if outcome.set_running_or_notify_cancel():
                try:
                    outcome.set_result(run())
                except Exception as error:
                    outcome.set_exception(error)

        with self._turn:
            if threading.current_thread() is not threading.main_thread():
                return run()
            try:
                threading.Thread(target=work, daemon=True).start()
                return outcome.result()
            finally:
                outcome.cancel()
                while not outcome.done():
                    self.interrupt()
                    wait([outcome], timeout=0.05)


def open(
    directory: str | os.PathLike[str] | None = None,
    *,
    memory: str | None = None,
    threads: int | None = None,
    checkpoint_interval: str | None = None,
    log_level: Literal["debug", "info", "warning", "error"] | None = None,
    variables: Mapping[str, str] | None = None,
) -> Database:
    """Opens the database in a directory, or a temporary one. Sizes are written "512MB", and durations "10s"."""
    connection = Handle("connection", "create", None if directory is None else encode(os.fspath(directory)))
    options = {"memory": memory, "threads": threads, "checkpoint_interval": checkpoint_interval, "log_level": log_level}
    options.update((f"variable.{name}", value) for name, value in (variables or {}).items())
    for name, value in options.items():
        if value is not None:
            call("set_option", connection, encode(name), encode(str(value)))
    call("start", connection)
    return Database(connection)
