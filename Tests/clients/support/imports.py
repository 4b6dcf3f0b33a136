"""What the tests of catalogs, imports and `leibrix up` share."""
import contextlib
import itertools
import pathlib
import threading

from answers import rows
from check import equal
from own_server import Server, refusal

import pyarrow as pa
import pyarrow.parquet as pq

numbers = itertools.count()


def ids(count, start=0):
    return pa.table({"id": pa.array(range(start, start + count), pa.int64())})


def encoded(content):
    """Bytes of a text, or of an Arrow table as Parquet."""
    if isinstance(content, pa.Table):
        pq.write_table(content, sink := pa.BufferOutputStream())
        return sink.getvalue().to_pybytes()
    return content.encode() if isinstance(content, str) else content


def write(folder, files):
    for name, content in files.items():
        path = pathlib.Path(folder, name)
        path.parent.mkdir(parents=True, exist_ok=True)
        path.with_name(".new").write_bytes(encoded(content))
        path.with_name(".new").rename(path)


def option_list(**options):
    return "(" + ", ".join(f"{name} = '{value}'" for name, value in options.items()) + ")"


def catalog(connection, **options):
    """The name of a new catalog."""
    name = f"c{next(numbers)}"
    connection.execute(f"CREATE CATALOG {name} WITH {option_list(**options)}")
    return name


def load(connection, source, **options):
    """The name of a new dataset, which is READY."""
    name = f"d{next(numbers)}"
    connection.execute(f"CREATE DATASET {name} FROM {source} WITH {option_list(fallback=False, **options)}")
    connection.execute(f"REFRESH DATASET {name}")
    return name


def count(connection, relation):
    return rows(connection, f"SELECT count(*) FROM {relation}")[0][0]


def refused(connection, sql, *words):
    error = refusal(connection, sql)
    told = f"{error.sqlstate} {error.diag.message_primary} {error.diag.message_hint}"
    assert all(word in told for word in words), f"{sql}: {told}"


def iceberg(folder, **properties):
    """A SQL catalog of pyiceberg's with the namespace ns."""
    from pyiceberg.catalog.sql import SqlCatalog
    pathlib.Path(folder).mkdir(parents=True, exist_ok=True)
    made = SqlCatalog("lake", uri=f"sqlite:///{folder}/catalog.db", **{"warehouse": f"file://{folder}", **properties})
    made.create_namespace("ns")
    return made


@contextlib.contextmanager
def queried(server, sql, answers):
    """Runs a query again and again meanwhile: it must give these answers in this order, and never fail."""
    seen, stop, connection = [], threading.Event(), server.connect()

    def ask():
        try:
            seen.append(connection.execute(sql, prepare=True).fetchone()[0])
        except Exception as error:
            seen.append(repr(error))

    def repeat():
        while not stop.wait(0.01):
            ask()

    connection.prepare_threshold = 0
    ask()
    (thread := threading.Thread(target=repeat)).start()
    try:
        yield
    finally:
        stop.set()
        thread.join()
    ask()
    equal([answer for answer, _ in itertools.groupby(seen)], answers)


class Up(Server):
    def __init__(self, program, folder, source, *options):
        super().__init__(program, folder, *options)
        self.command[1:2] = ["up", source]

    def output(self):
        return pathlib.Path(self.folder, "log").read_text()
