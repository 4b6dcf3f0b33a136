"""Arrow batches pushed from Python, beside the laminardb wheel. Both run in memory, each in a process of its own.

There is one call per batch, and the time runs until a subscriber has every result. The event time is a BIGINT with a
long watermark delay, because otherwise laminardb 0.17 gives no window results, or loses most rows.
"""
import os
import subprocess
import sys
import threading
import time
from collections.abc import Callable

import numpy as np
import pyarrow as pa
import pyarrow.compute as pc

# 810.2 seconds of event time, so that the last batches close a window.
ROWS, KEYS, ROWS_PER_MS, TARGET = 989 * 8192, 1000, 10, 20
SOURCE = "CREATE SOURCE numbers (k BIGINT, v BIGINT, ts BIGINT, WATERMARK FOR ts AS ts - INTERVAL '300' SECOND)"
QUERIES = {
    "window": """SELECT k, count(*) AS n, sum(v) AS total, avg(v) AS mean FROM numbers
        GROUP BY k, TUMBLE(ts, INTERVAL '10' SECOND) EMIT ON WINDOW CLOSE""",
    "filter": "SELECT v, k AS n FROM numbers WHERE k = 1",
}
# What the results' column n adds up to.
EXPECTED = {"window": (810 - 300) * 1000 * ROWS_PER_MS, "filter": len(range(1, ROWS, KEYS))}
Push = Callable[[str, pa.RecordBatch], object]
Receive = Callable[[pa.Table], None]
subscriptions: list[object] = []


def open_leibrix(query: str, receive: Receive) -> Push:
    import leibrix

    db = leibrix.open()
    db.execute(f"{SOURCE}; CREATE STREAM results AS {query}")
    stream = db.subscribe("results")

    def read() -> None:
        for result in stream:
            receive(result.to_arrow())

    threading.Thread(target=read, daemon=True).start()
    return db.push


def open_laminardb(query: str, receive: Receive) -> Push:
    import laminardb

    db = laminardb.open(":memory:")
    db.execute(SOURCE)
    db.execute(f"CREATE STREAM results AS {query}")
    db.start()
    subscriptions.append(db.subscribe_stream_callback("results", lambda result: receive(result.to_arrow())))
    return db.insert


def rows(numbers: np.ndarray) -> pa.RecordBatch:
    return pa.record_batch({"k": numbers % KEYS, "v": numbers, "ts": 1_767_225_600_000 + numbers // ROWS_PER_MS})


def measure(engine: str, query: str, size: int) -> float:
    """Rows a second."""
    batches = [rows(np.arange(start, start + size)) for start in range(0, ROWS, size)]
    complete, counted = threading.Event(), 0

    def receive(results: pa.Table) -> None:
        nonlocal counted
        counted += pc.sum(results["n"], min_count=0).as_py()
        if counted >= EXPECTED[query]:
            complete.set()

    push = {"leibrix": open_leibrix, "laminardb": open_laminardb}[engine](QUERIES[query], receive)
    start = time.perf_counter()
    for batch in batches:
        push("numbers", batch)
    assert complete.wait(25) and counted == EXPECTED[query], f"{engine} counts {counted} of {EXPECTED[query]}"
    return ROWS / (time.perf_counter() - start)


if sys.argv[1:]:
    print(measure(sys.argv[1], sys.argv[2], int(sys.argv[3])), flush=True)
    # The subscribers' threads are still waiting.
    os._exit(0)
for query in QUERIES:
    for size in "1024", "8192":
        ours, theirs = (float(subprocess.check_output([sys.executable, __file__, engine, query, size], timeout=60))
                        for engine in ("leibrix", "laminardb"))
        print("ok  " if ours >= TARGET * theirs else "FAIL", f"{query}, batches of {size}: {ours / 1e6:.2f}M rows/s,",
              f"laminardb {theirs / 1e6:.2f}M: {ours / theirs:.1f} times (target {TARGET})", flush=True)
