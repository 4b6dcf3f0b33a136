"""The Python package, as this interpreter imports it.

  python_package.py FOLDER
"""
import contextlib
import datetime as dt
import os
import signal
import subprocess
import sys
import time
import uuid
import warnings
from collections.abc import Callable, Iterator
from concurrent.futures import ThreadPoolExecutor
from decimal import Decimal
from pathlib import Path

import leibrix
import pyarrow as pa
from check import checked, done, equal

folder = Path(sys.argv[1])
folder.mkdir(parents=True, exist_ok=True)
db = leibrix.open(threads=2, memory="512MB")
NOON = dt.datetime(2026, 1, 1, 12)
TEXTS = ["", "é", "twelve bytes", "thirteen byte", "😀" * 20]
# The source's type, the Arrow types that are pushed into it, and values.
COLUMNS = [
    ("BOOLEAN", [pa.bool_()], [True, False]),
    ("SMALLINT", [pa.int8(), pa.int16(), pa.int64(), pa.float64()], [-128, 127]),
    ("BIGINT", [pa.int64(), pa.uint32(), pa.dictionary(pa.uint8(), pa.int64())], [0, 2**32 - 1]),
    ("INTEGER", [pa.int32(), pa.null()], []),
    ("DOUBLE", [pa.float32(), pa.float64()], [-0.5, float("inf")]),
    ("DECIMAL(9,2)", [pa.decimal128(9, 2), pa.decimal128(4, 2), pa.decimal128(38, 5)], [Decimal("-12.34"), 0]),
    ("NUMERIC", [pa.string()], ["1.50"]),
    ("VARCHAR", [pa.string(), pa.large_string(), pa.string_view(), pa.dictionary(pa.int8(), pa.string())], TEXTS),
    ("JSON", [pa.string()], ['{"a":1}']),
    ("DATE", [pa.date32(), pa.date64()], [dt.date(1969, 12, 31)]),
    ("TIME", [pa.time32("s"), pa.time64("ns")], [dt.time(23, 59, 59)]),
    ("TIMESTAMP", [pa.timestamp(unit) for unit in ("s", "ms", "us", "ns")], [NOON, dt.datetime(1900, 1, 1)]),
    ("TIMESTAMPTZ", [pa.timestamp("us", "Asia/Tokyo")], [NOON.replace(tzinfo=dt.UTC)]),
]


def python(*arguments: str, status: int = 0) -> str:
    result = subprocess.run([sys.executable, "-B", *arguments], cwd=folder, capture_output=True, text=True, timeout=300)
    assert result.returncode == status, f"status {result.returncode}: {result.stderr}"
    return result.stdout


def refused(code: str, function: Callable[..., object], *arguments: object) -> leibrix.Error:
    try:
        function(*arguments)
    except leibrix.Error as error:
        assert error.code == code, error
        return error
    raise AssertionError(f"accepted: {arguments}")


def read(stream: leibrix.Stream, count: int) -> list[tuple]:
    rows = []
    while len(rows) < count:
        rows += stream.poll(60).to_tuples()
    return rows


@checked
def _() -> None:
    """SET TRANSACTION holds for the rest of a script"""
    db.execute("CREATE TABLE guarded AS SELECT 1 AS n")
    refused("LBX-8003", db.execute, "SET TRANSACTION READ ONLY; SELECT 1; DELETE FROM guarded")
    db.execute("SET LOCAL app.n = 2; UPDATE guarded SET n = n + current_setting('app.n')::int")
    equal(db.query("SELECT n FROM guarded").to_tuples(), [(3,)])
    db.execute("DROP TABLE guarded")


@checked
def _() -> None:
    """it imports before and after duckdb and pyarrow, and no symbol of its own becomes global"""
    first = f"ctypes.CDLL({leibrix._native._library._name!r}); import leibrix, duckdb, pyarrow, ssl, sqlite3"
    for imports in first, "import ssl, sqlite3, pyarrow, duckdb, leibrix":
        equal(python("-c", f"""import ctypes; {imports}
rows = leibrix.open().query("SELECT sum(i)::int AS a FROM range(7) t(i)").to_arrow()
print(duckdb.sql("SELECT a * 2 FROM rows").fetchall(), hasattr(ctypes.CDLL(None), "duckdb_open"))
"""), "[(42,)] False\n")


@checked
def _() -> None:
    """every Arrow layout arrives, with nulls and at an offset"""
    types = [(sql, arrow, [*values, None] * 90) for sql, arrows, values in COLUMNS for arrow in arrows]
    columns = ", ".join(f"c{i} {sql}" for i, (sql, _, _) in enumerate(types))
    db.execute(f"CREATE SOURCE wide ({columns}); CREATE STREAM wider AS SELECT * FROM wide")
    table = pa.table({f"C{i}": pa.array(values[:90], arrow) for i, (_, arrow, values) in enumerate(types)})
    with db.subscribe("wider") as stream:
        equal(db.push("wide", table.select(table.column_names[::-1]).slice(3)), 87)
        for got, (_, _, values) in zip(zip(*read(stream, 87)), types):
            equal(list(got), values[3:90])
    equal((db.sources(), db.schema("wide").field(0).type, len(db.schema("wider"))), (["wide"], pa.bool_(), len(types)))


@checked
def _() -> None:
    """parameters stay values, results have their types, and a transaction spans calls"""
    for value in True, 1.5, "'; --", b"\0", Decimal("1.25"), NOON, NOON.date(), None, 2**40, dt.time(1, 2):
        equal(db.query("SELECT $1", value).to_tuples(), [(value,)])
    db.execute("SET TimeZone = 'Asia/Tokyo'")
    equal(db.query("SELECT $1::timestamptz, repeat('x', $2), 1 = ANY($3)", "2026-01-01 21:00", 2, []).to_tuples(),
          [(NOON.replace(tzinfo=dt.UTC), "xx", False)])
    refused("LBX-2001", db.query, "SELECT 1 + $1", "one")
    key = uuid.uuid4()
    equal(db.query("SELECT 2 = ANY($1), $2::uuid, $3 + $4", [1, 2], key, NOON, dt.timedelta(hours=1)).to_tuples(),
          [(True, str(key), NOON.replace(hour=13))])
    nested = db.query("SELECT [1, NULL], {'a': 'x'}, MAP {'k': 1}, INTERVAL '1 month'")
    nested.to_arrow().validate(full=True)
    equal(nested.to_tuples(), [([1, None], {"a": "x"}, [("k", 1)], (1, 0, 0))])
    db.execute("CREATE TABLE t (id int PRIMARY KEY); BEGIN")
    equal(db.execute("INSERT INTO t VALUES ($1)", 1), "INSERT 0 1")
    equal(db.query("SELECT id FROM t WHERE id = $1", 1).to_dicts(), [{"id": 1}])
    db.execute("ROLLBACK")
    equal(db.query("SELECT id FROM t").to_arrow(), pa.table({"id": pa.array([], pa.int32())}))
    equal(refused("LBX-1002", db.query, "SELECT * FROM nowhere").sqlstate, "42P01")
    refused("LBX-2001", db.execute, "DELETE FROM t\0 WHERE false")
    equal(sum(map(len, db.stream("SELECT * FROM range(10000)"))), 10000)


@checked
def _() -> None:
    """bad rows are refused with a hint, a failed push says how far it came, and Arrow memory is released"""
    db.execute("""CREATE SOURCE s (n INTEGER, t VARCHAR);
        CREATE MATERIALIZED VIEW total AS SELECT count(*) AS rows, sum(n) AS n FROM s""")
    for code, rows in [
        ("LDB-5002", {"n": [1]}), ("LDB-5002", [{"n": 1, "t": ""}, {"n": 1, "t": "", "more": 1}]),
        ("LDB-5002", {"n": [1, 2**40], "t": ["", ""]}), ("LDB-5002", {"n": [1.5], "t": [""]}),
        ("LBX-0002", {"n": [{"a": 1}], "t": [""]}), ("LBX-2001", {"n": [1], "t": pa.array([b"\xff"]).view("string")}),
        ("LBX-2001", {"n": [1], "t": pa.DictionaryArray.from_arrays([5], ["a"], safe=False)}),
    ]:
        assert refused(code, db.push, "s", rows).hint
    refused("LDB-1001", db.push, "total", [])
    equal((db.push("s", []), db.push("s", pa.record_batch({"n": [], "t": []}))), (0, 0))
    numbers = [i if i % 7 else None for i in range(40000)]

    def failing() -> Iterator[pa.RecordBatch]:
        yield pa.record_batch({"n": numbers, "t": [""] * len(numbers)}, db.schema("s"))
        raise OSError("unplugged")

    before = pa.total_allocated_bytes()
    error = refused("LBX-0003", db.push, "s", pa.RecordBatchReader.from_batches(db.schema("s"), failing()))
    assert "unplugged" in error.message and pa.total_allocated_bytes() <= before
    equal(error.rows_pushed, 32768)
    equal(db.query("SELECT * FROM total").to_tuples(), [(32768, sum(filter(None, numbers[:32768])))])


@checked
def _() -> None:
    """pushed rows survive kill -9, a watermark closes their window, and a subscription resumes by epoch"""
    python("-c", """import leibrix, os
db = leibrix.open("data")
db.execute('''CREATE SOURCE e (k BIGINT, ts TIMESTAMP, WATERMARK FOR ts);
    CREATE STREAM w AS SELECT k, count(*) AS n FROM e GROUP BY k, tumble(ts, INTERVAL '1 minute')''')
rows = {"k": [1, 2], "ts": ["2026-01-01 11:00:00"] * 2}
db.push("e", rows), db.checkpoint(), db.push("e", rows), os.kill(os.getpid(), 9)""", status=-9)
    with leibrix.open(folder / "data") as durable:
        refused("LBX-6002", leibrix.open, folder / "data")
        stream = durable.subscribe("w")
        equal((stream.poll(0.01), stream.active), (None, True))
        durable.advance_watermark("e", NOON)
        epoch = read(stream, 2)[0][2]
        equal(read(durable.subscribe("w", after_epoch=epoch - 1, where="k = 2"), 1), [(2, 2, epoch, 1)])
    with leibrix.open(folder / "data") as again:
        equal(again.sources(), ["e"])


@checked
def _() -> None:
    """a dataset is read by a loader process"""
    (folder / "lake").mkdir()
    (folder / "lake/ids.csv").write_text("id\n1\n2\n")
    db.execute(f"CREATE CATALOG lake WITH (type = 'files', uri = '{folder}/lake'); CREATE DATASET ids FROM lake.ids")
    equal(db.query("SELECT max(id) FROM ids").to_tuples(), [(2,)])
    children = subprocess.run(["ps", "-o", "args", "--ppid", str(os.getpid())], capture_output=True, text=True).stdout
    assert " loader" in children, children


@checked
def _() -> None:
    """each statement that reads a stale dataset issues a warning"""
    (folder / "lake/ids.csv").unlink()
    with contextlib.suppress(leibrix.Error):
        db.execute("REFRESH DATASET ids")
    for run in db.query, db.query, db.execute, db.stream:
        with warnings.catch_warnings(record=True, action="always") as caught:
            run("SELECT max(id) FROM ids")
            run("SELECT 1")
        equal([(each.category, each.filename) for each in caught], [(leibrix.DatabaseWarning, __file__)])
        assert 'dataset "ids" may be stale' in str(caught[0].message)


@checked
def _() -> None:
    """Ctrl-C cancels a statement, and a forked child is refused"""
    signal.signal(signal.SIGALRM, signal.default_int_handler)
    try:
        signal.setitimer(signal.ITIMER_REAL, 0.2)
        db.query("SUBSCRIBE total")
    except KeyboardInterrupt:
        equal(db.query("SELECT 1").to_tuples(), [(1,)])
    else:
        raise AssertionError("not interrupted")
    if (child := os.fork()) == 0:
        status = 1
        try:
            refused("LBX-0002", db.sources)
            status = 0
        finally:
            os._exit(status)
    equal(os.waitpid(child, 0)[1], 0)


@checked
def _() -> None:
    """closing wakes the threads that read, query and push"""
    def push_until_closed() -> None:
        while db.push("s", [{"n": 1, "t": ""}]):
            time.sleep(0.001)

    unread = db.stream("SELECT * FROM range(1000000000)")
    with ThreadPoolExecutor(5) as pool, db:
        with db.subscribe("wider") as stream:
            ended = pool.submit(list, stream)
        equal(ended.result(), [])
        pushed = db.subscribe("total")
        calls = [pool.submit(list, db.subscribe("wider")), pool.submit(list, db.stream("SUBSCRIBE wider")),
                 pool.submit(db.query, "SUBSCRIBE wider"), pool.submit(push_until_closed)]
        read(pushed, 50)
    assert db.closed and {call.exception().code for call in calls} <= {"LBX-0004", "LBX-3003"}
    refused("LBX-0004", next, unread)


@checked
def _() -> None:
    """the Python example"""
    equal(python(str(Path(__file__).resolve().parents[3] / "Examples/python/sensors.py")),
          "alert: boiler at 95.0\n[('boiler', 82.5), ('hall', 21.5)]\n")


done()
