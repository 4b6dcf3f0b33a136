"""The wheel in a virtual environment that also has pandas and polars."""
import datetime as dt
import subprocess
import sys
from decimal import Decimal
from importlib import metadata, resources
from pathlib import Path

import leibrix
import pandas
import polars
from check import checked, done, equal

ROWS = {"id": [1, 2, 3], "name": ["a", None, "longer than twelve bytes"], "kind": ["x", "y", "x"],
        "price": [Decimal("1.50")] * 3, "ts": [dt.datetime(2026, 1, day) for day in (1, 2, 3)]}
db = leibrix.open()
db.execute("""CREATE SOURCE s (id INTEGER, name VARCHAR, kind VARCHAR, price DECIMAL(9,2), ts TIMESTAMP);
    CREATE STREAM o AS SELECT * FROM s""")
stream = db.subscribe("o")


@checked
def _() -> None:
    """the wheel is typed, and loads its own libraries without stubs of Python's symbols"""
    package = resources.files("leibrix")
    assert (package / "py.typed").is_file() and metadata.version("leibrix") == leibrix.__version__
    mapped = {line.split()[-1] for line in Path("/proc/self/maps").read_text().splitlines()}
    for name in "libduckdb", "libswiftCore", "rdkafka":
        equal([path.startswith(str(package)) for path in mapped if name in path], [True])
    equal([path for path in mapped if "pystub" in path], [])


@checked
def _() -> None:
    """the wheel has the command, and the console that it serves"""
    answer = subprocess.check_output([Path(sys.executable).with_name("leibrix"), "version"], text=True)
    equal(answer.split()[1], leibrix.__version__)
    assert (resources.files("leibrix") / "_runtime/lib/leibrix/console").is_dir()


@checked
def _() -> None:
    """pandas in and out"""
    frame = pandas.DataFrame(ROWS, index=[9, 2, 4])
    for pushed in frame.astype({"kind": "category", "ts": "datetime64[ns]"}), frame.set_index("ts"):
        db.push("s", pushed)
        got = next(stream).to_pandas()[list(ROWS)]
        pandas.testing.assert_frame_equal(got, pandas.DataFrame(ROWS), check_dtype=False)


@checked
def _() -> None:
    """polars in and out"""
    db.push("s", polars.DataFrame(ROWS).cast({"kind": polars.Categorical}))
    equal(next(stream).to_polars().select(list(ROWS)).to_dict(as_series=False), ROWS)


done()
