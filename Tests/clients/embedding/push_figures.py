"""Arrow batches pushed from Python, beside the laminardb wheel. Both run in memory, each in a process of its own.

A filter keeps one row in 1,024, and the time runs until a subscriber has the last of those. The producer stays at most
WINDOW batches ahead of the subscriber, so that neither engine drops rows.
"""
import os
import subprocess
import sys
import threading
import time
from collections.abc import Callable

import pyarrow as pa

SECONDS, WINDOW, KEYS, TARGET = 3, 256, 1024, 20
SOURCE = "CREATE SOURCE numbers (k BIGINT, v DOUBLE, symbol VARCHAR)"
STREAM = "CREATE STREAM kept AS SELECT k, v, symbol FROM numbers WHERE k = 7"
Push = Callable[[str, pa.RecordBatch], object]


def open_leibrix(count: Callable[[int], None]) -> Push:
    import leibrix

    db = leibrix.open()
    db.execute(f"{SOURCE}; {STREAM}")
    stream = db.subscribe("kept")

    def read() -> None:
        for result in stream:
            count(len(result))

    threading.Thread(target=read, daemon=True).start()
    return db.push


def open_laminardb(count: Callable[[int], None]) -> Push:
    import laminardb

    db = laminardb.open(":memory:")
    db.execute(SOURCE)
    db.execute(STREAM)
    db.start()
    subscriptions.append(db.subscribe_stream_callback("kept", lambda result: count(result.num_rows)))
    return db.insert


def measure(engine: str, rows: int) -> float:
    """Rows a second."""
    batch = pa.record_batch({"k": [i % KEYS for i in range(rows)], "v": [i / 2 for i in range(rows)],
                             "symbol": [f"S{i % 100}" for i in range(rows)]})
    arrived, received, pushed = threading.Condition(), 0, 0

    def count(more: int) -> None:
        nonlocal received
        with arrived:
            received += more * KEYS
            arrived.notify()

    def wait(behind: int) -> None:
        with arrived:
            assert arrived.wait_for(lambda: pushed - received <= behind, 10), f"{engine}: {received} of {pushed} rows"

    push = {"leibrix": open_leibrix, "laminardb": open_laminardb}[engine](count)
    start = time.perf_counter()
    while time.perf_counter() - start < SECONDS:
        push("numbers", batch)
        pushed += rows
        wait(WINDOW * rows)
    wait(0)
    assert received == pushed
    return pushed / (time.perf_counter() - start)


subscriptions: list[object] = []
if sys.argv[1:]:
    print(measure(sys.argv[1], int(sys.argv[2])), flush=True)
    # The subscribers' threads are still waiting.
    os._exit(0)
for size in 1024, 8192:
    ours, theirs = (float(subprocess.check_output([sys.executable, "-B", __file__, engine, str(size)], timeout=60))
                    for engine in ("leibrix", "laminardb"))
    print("ok  " if ours >= TARGET * theirs else "FAIL", f"batches of {size} rows: {ours / 1e6:.2f}M rows/s,",
          f"laminardb {theirs / 1e6:.2f}M: {ours / theirs:.1f} times (target {TARGET})")
