"""Lakes that other programs write and a server loads as datasets: three catalogs in a folder, and what both say of a table."""
import datetime as dt
import os
import sys

root = os.path.dirname(os.path.dirname(os.path.dirname(os.path.dirname(os.path.abspath(__file__)))))
sys.path.append(f"{root}/.deps/venv-clients/lib/python3.11/site-packages")

import duckdb  # noqa: E402
import psycopg  # noqa: E402
import pyarrow as pa  # noqa: E402
from check import equal  # noqa: E402

UTC = dt.timezone.utc


def rows(count=50, start=0):
    """Times with NULLs among them, texts that look like paths and quotes."""
    ids = range(start, start + count)
    first = dt.datetime(2024, 1, 1)
    return pa.table({
        "id": pa.array(ids, pa.int64()),
        "ts": pa.array([first + dt.timedelta(hours=7 * i) if i % 10 else None for i in ids], pa.timestamp("us")),
        "tz": pa.array([first.replace(tzinfo=UTC) + dt.timedelta(hours=7 * i) if i % 9 else None for i in ids], pa.timestamp("us", "UTC")),
        "d": pa.array([dt.date(2024, 1, 1) + dt.timedelta(days=i) if i % 8 else None for i in ids], pa.date32()),
        "s": pa.array([None if i % 7 == 0 else ["a/b", "c d", "ü%20", "x=y", "", "'q'"][i % 6] for i in ids]),
        "n": pa.array([i % 5 for i in ids], pa.int32()),
    })


class Lake:
    """The three catalogs in one folder, the server that loads them, and DuckDB beside it."""

    def __init__(self, port, folder, name):
        from pyiceberg.catalog.sql import SqlCatalog

        for kind in ("ice", "pq", "dl"):
            os.makedirs(f"{folder}/{kind}", exist_ok=True)
        self.iceberg = SqlCatalog("lake", uri=f"sqlite:///{folder}/ice/catalog.db", warehouse=f"file://{folder}/ice")
        self.iceberg.create_namespace("ns")
        self.server = psycopg.connect(host="127.0.0.1", port=port, user="admin", dbname="leibrix", autocommit=True, prepare_threshold=None)
        for place, kind in (("ice", "iceberg"), ("pq", "parquet"), ("dl", "delta")):
            self.server.execute(f"CREATE CATALOG {name}_{place} WITH (type = '{kind}', uri = 'file://{folder}/{place}')")
        self.duckdb = duckdb.connect()
        self.duckdb.execute("SET TimeZone = 'UTC'")
        self.name, self.made = name, 0

    def read(self, connection, relation):
        """Names of the columns, and the rows as text in order of that text."""
        names = [column[0] for column in connection.execute(f"SELECT * FROM {relation} LIMIT 0").description]
        cells = ", ".join("CAST(%s AS VARCHAR)" % quoted(name) for name in names)
        return names, sorted(map(repr, connection.execute(f"SELECT {cells} FROM {relation}").fetchall()))

    def load(self, source, options):
        self.made += 1
        name = f"{self.name}_{self.made}"
        text = ", ".join("%s = '%s'" % (key, value.replace("'", "''")) for key, value in {"fallback": "false", **options}.items())
        self.server.execute(f"CREATE DATASET {name} FROM {source} WITH ({text})")
        self.server.execute(f"REFRESH DATASET {name}")
        return name

    def written(self, wanted):
        if isinstance(wanted, pa.Table):
            self.duckdb.register("written", wanted)
            wanted = "written"
        return self.read(self.duckdb, wanted)

    def compare(self, source, wanted, *more):
        """`wanted`: an Arrow table, or a relation of DuckDB's."""
        expected = self.written(wanted)
        for options in ({}, *more):
            name = self.load(source, options)
            equal(self.read(self.server, name), expected)
            self.server.execute(f"DROP DATASET {name}")
        return True


def quoted(name):
    return '"' + name.replace('"', '""') + '"'
