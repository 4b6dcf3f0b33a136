"""Iceberg manifests that are missing or damaged, as datasets, sources and sinks meet them.

broken_manifests.py LEIBRIX FOLDER
"""

import itertools
import sys
from pathlib import Path

import pyarrow as pa
from check import checked, done, equal
from cloud import until
from own_server import Server, psycopg
from pyiceberg.catalog.sql import SqlCatalog

program, folder = sys.argv[1:]
warehouse = Path(folder, "lake")
warehouse.mkdir(parents=True)
catalog = SqlCatalog("lake", uri=f"sqlite:///{warehouse}/catalog.db", warehouse=f"file://{warehouse}")
catalog.create_namespace("ns")
ROWS = pa.table({"id": range(10)})
numbers = itertools.count()


def create_table(version="2"):
    """A table of 30 rows. Returns its name, and the paths of its list and its three manifests."""
    name = f"t{next(numbers)}"
    table = catalog.create_table(f"ns.{name}", ROWS.schema, properties={"format-version": version})
    for _ in range(3):
        table.append(ROWS)
    snapshot = table.current_snapshot()
    paths = [snapshot.manifest_list] + [manifest.manifest_path for manifest in snapshot.manifests(table.io)]
    return name, [Path(path.removeprefix("file://")) for path in paths]


def value(sql):
    return server.execute(sql).fetchone()[0]


def load(dataset, table):
    """Returns the number of rows, or the error's code and text."""
    try:
        server.execute(f"CREATE DATASET IF NOT EXISTS {dataset} FROM lake.ns.{table}")
        server.execute(f"REFRESH DATASET {dataset}")
    except psycopg.Error as error:
        return f"{error.sqlstate} {error}"
    return value(f"SELECT count(*) FROM {dataset}")


def keep_header(path):
    """Returns the whole file. An Avro file's header ends with the same 16 bytes as each block."""
    whole = path.read_bytes()
    path.write_bytes(whole[: whole.index(whole[-16:]) + 16])
    return whole


def fails_until_restored(damage, words, positions=(1, 3)):
    for version, position in itertools.product("12", positions):
        name, paths = create_table(version)
        # A loader examines a manifest only once, so in this one the damage will reach DuckDB's reader.
        equal(load(name, name), 30)
        whole = paths[position].read_bytes()
        damage(paths[position])
        outcome = load(f"{name}_again", name)
        assert words in str(outcome), (version, position, outcome)
        equal(value(f"SELECT count(*) FROM {name}"), 30)
        paths[position].write_bytes(whole)
        equal(load(f"{name}_again", name), 30)


with Server(program, f"{folder}/server") as server:
    server.execute(f"CREATE CATALOG lake WITH (type = 'iceberg', uri = 'file://{warehouse}')")

    @checked
    def unreadable():
        """a manifest that cannot be read fails the load with its own error, and not the loader's process"""
        fails_until_restored(Path.unlink, "-m0.avro")
        fails_until_restored(lambda path: path.write_bytes(b"no manifest" * 500), "22P02 Incorrect Avro")
        fails_until_restored(lambda path: path.write_bytes(path.read_bytes()[:-40]), "22P02 Cannot read")

    @checked
    def truncated():
        """a manifest or list that was cut between two blocks is refused, though it is valid Avro"""
        fails_until_restored(keep_header, "is truncated", positions=(0, 2))

    @checked
    def shorter():
        """a manifest that has all its files is read, whatever length its list states"""
        name, paths = create_table()
        whole = paths[1].read_bytes()
        # A key of the header that readers do not need, behind its length.
        paths[1].write_bytes(whole.replace(b"\x1cpartition-spec", b"\x02p", 1))
        assert paths[1].stat().st_size < len(whole)
        equal(load(name, name), 30)

    @checked
    def source():
        """a source stops at a truncated file, and then delivers each row once"""
        for position in 0, 2:
            name, paths = create_table()
            whole = keep_header(paths[position])
            options = f"path = '{paths[0].parents[1]}', catalog = '{warehouse}/catalog.db'"
            server.execute(f"CREATE SOURCE followed FROM ICEBERG ({options})")
            server.execute("CREATE MATERIALIZED VIEW counts AS SELECT id, count(*) AS n FROM followed GROUP BY id")
            until(lambda: "is truncated" in str(value("SELECT error FROM leibrix.sources")))
            paths[position].write_bytes(whole)
            server.execute("ALTER SOURCE followed RESUME")
            until(lambda: value("SELECT sum(n) FROM counts") == 30)
            server.execute("DROP SOURCE followed CASCADE")

    server.execute("CREATE SOURCE events (id bigint)")
    server.execute(
        f"CREATE SINK written AS SELECT * FROM events INTO ICEBERG (path = '{folder}/written', commit_rows = 1)"
    )
    server.execute("INSERT INTO events VALUES (0)")
    until(lambda: list(Path(folder).glob("written/metadata/v2.metadata.json")))


@checked
def sink():
    """a sink does not merge a truncated manifest into a sound one"""
    (manifest,) = [path for path in Path(folder).glob("written/metadata/*.avro") if not path.name.startswith("snap")]
    keep_header(manifest)

    def is_refused():
        server.execute("INSERT INTO events VALUES (1)")
        return "is truncated" in str(value("SELECT error FROM leibrix.sinks"))

    with server:
        until(is_refused)


done()
