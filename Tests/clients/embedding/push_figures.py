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

# laminardb stalls with several thousand batches queued.
BATCHES, KEYS, TARGET = 1000, 1000, 20
# The event time ends just after 810 s, so the last batches close the windows up to 510 s.
SPAN_MS, CLOSED_MS = 811_000, 510_000
SOURCE = "CREATE SOURCE numbers (k BIGINT, v BIGINT, ts BIGINT, WATERMARK FOR ts AS ts - INTERVAL '300' SECOND)"
QUERIES = {
    "window": """SELECT k, count(*) AS n, sum(v) AS total, avg(v) AS mean FROM numbers
        GROUP BY k, TUMBLE(ts, INTERVAL '10' SECOND) EMIT ON WINDOW CLOSE""",
    "filter": "SELECT v, k AS n FROM numbers WHERE k = 1",
}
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


def measure(engine: str, query: str, size: int) -> float:
    """Rows a second."""
    numbers = np.arange(BATCHES * size)
    times = numbers * SPAN_MS // len(numbers)
    # Not slices of one table: with those, laminardb does not deliver its results in time.
    batches = [pa.record_batch({"k": part % KEYS, "v": part.copy(), "ts": 1_767_225_600_000 + times[part]})
               for part in np.split(numbers, BATCHES)]
    # What the results' column n adds up to.
    expected = pc.sum(times < CLOSED_MS if query == "window" else numbers % KEYS == 1).as_py()
    complete, counted = threading.Event(), 0

    def receive(results: pa.Table) -> None:
        nonlocal counted
        counted += pc.sum(results["n"], min_count=0).as_py()
        if counted >= expected:
            complete.set()

    push = {"leibrix": open_leibrix, "laminardb": open_laminardb}[engine](QUERIES[query], receive)
    start = time.perf_counter()
    for batch in batches:
        push("numbers", batch)
    assert complete.wait(25) and counted == expected, f"{engine} counts {counted} of {expected}"
    return len(numbers) / (time.perf_counter() - start)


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
