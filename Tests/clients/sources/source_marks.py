"""A refresh notices every change of a dataset's rows: at the source, in its options, and after an upgrade.

source_marks.py LEIBRIX FOLDER
"""

import datetime as dt
import glob
import hashlib
import json
import os
import shutil
import sqlite3
import subprocess
import sys
import uuid

from check import checked, done, equal
from cloud import RESTCatalog, until
from iceberg_commits import append, commit, data_file, delete_equal, with_ids
from imports import catalog, count, iceberg, ids, load, refused, rows, write
from own_server import Server
from source_servers import mariadb, postgres

import delta_log
import pyarrow as pa
from pyiceberg.types import LongType

program, folder = sys.argv[1:3]
tables = iceberg(lake := f"{folder}/lake")
DAILY = {"time_column": "day", "granularity": "day"}


def sales(day, amount):
    return pa.table({"day": [dt.date(2025, 3, day)] * 3, "amount": [amount] * 3})


def exported(table, day, amount):
    write(f"{folder}/exports", {(name := f"{table.name()[-1]}-{day}.parquet"): sales(day, amount)})
    table.add_files([f"{folder}/exports/{name}"])


def refreshed(name, cells):
    server.execute(f"REFRESH DATASET {name}")
    return rows(server, f"SELECT {cells} FROM {name}")[0]


def versions(name):
    return rows(
        server, f"SELECT version FROM leibrix.epochs WHERE dataset = '{name}' AND state = 'READY' ORDER BY epoch_id"
    )


with Server(program, f"{folder}/server") as server:
    ice = catalog(server, type="iceberg", uri=f"{lake}/catalog.db")
    files = catalog(server, type="files", uri=lake)

    @checked
    def _():
        """an Iceberg file that is added again under its name is read again, in both format versions"""
        for version in "12":
            table = tables.create_table(
                f"ns.again{version}", sales(1, 0).schema, properties={"format-version": version}
            )
            exported(table, 1, 10)
            exported(table, 2, 20)
            daily, whole = (load(server, f"{ice}.ns.again{version}", **more) for more in (DAILY, {}))
            before = versions(daily)
            table.delete("amount = 20")
            exported(table, 2, 21)
            equal([refreshed(name, "sum(amount)") for name in (daily, whole)], [(93,), (93,)])
            equal(versions(daily)[0], before[0])

    @checked
    def _():
        """columns that only WHERE or dimensions read are part of the mark"""
        data = {"id": [1, 2], "origin": ["eu", "us"], "target": ["us", "eu"]}
        append(table := tables.create_table("ns.parcels", pa.table(data).schema), data)
        server.execute(f"CREATE DATASET filtered (id) FROM {ice}.ns.parcels WHERE origin = 'eu'")
        server.execute(
            f"""CREATE DATASET divided (id) FROM {ice}.ns.parcels WITH (dimensions = '{{"origin": ["eu"]}}')"""
        )
        equal([refreshed(name, "id") for name in ("filtered", "divided")], [(1,), (1,)])
        for old, new in ("origin", "spare"), ("target", "origin"), ("spare", "target"):
            with table.update_schema() as schema:
                schema.rename_column(old, new)
        equal([refreshed(name, "id") for name in ("filtered", "divided")], [(2,), (2,)])

    @checked
    def _():
        """a new Delta column is read from the files that had it already, and other epochs stay"""
        fields = [delta_log.field("day", "date"), delta_log.field("amount", "long")]
        first = delta_log.append(0, sales(1, 1), *delta_log.definition(fields))
        write(f"{lake}/tips", first | delta_log.append(1, sales(2, 2).append_column("tip", [[1, 2, 3]])))
        daily, whole = (load(server, f"{files}.tips", **more) for more in (DAILY, {}))
        before = versions(daily)
        write(
            f"{lake}/tips",
            delta_log.append(2, sales(3, 3), delta_log.definition([*fields, delta_log.field("tip", "long")])[1]),
        )
        equal([refreshed(name, "sum(tip), count(*)") for name in (daily, whole)], [(6, 9), (6, 9)])
        equal(versions(daily)[0], before[0])

    @checked
    def _():
        """so is a column that Iceberg's name mapping finds, also when only the mapping changes behind REST"""
        table = tables.create_table("ns.mapped", ids(0).schema)

        def mapped(*names):
            mapping = [{"field-id": number + 1, "names": [name]} for number, name in enumerate(names)]
            table.transaction().set_properties(
                {"schema.name-mapping.default": json.dumps(mapping)}
            ).commit_transaction()

        mapped("id")
        commit(table, data_file(table, pa.table({"id": [1], "tip": [3], "fee": [4]})))
        name = load(server, catalog(server, type="iceberg", uri=RESTCatalog(tables).uri) + ".ns.mapped")
        with table.update_schema() as schema:
            schema.add_column("tip", LongType())
        equal(refreshed(name, "tip"), (3,))
        mapped("id", "fee", "tip")
        equal(refreshed(name, "tip"), (4,))

    @checked
    def _():
        """a column or field that the name mapping lacks hides none behind it, also beside a filter and a delete"""

        def nested(**more):
            inner = pa.array([more | {"a": 2}] * 2)
            pairs = pa.MapArray.from_arrays([0, 1, 2], ["k", "k"], inner)
            return pa.table({"id": [1, 2], "s": inner, "l": pa.ListArray.from_arrays([0, 1, 2], inner), "m": pairs})

        table = tables.create_table("ns.gaps", nested().schema)
        mapping = table.schema().name_mapping.model_dump_json()
        table.transaction().set_properties({"schema.name-mapping.default": mapping}).commit_transaction()
        commit(table, data_file(table, nested(x=0).add_column(0, "x", [[0, 0]])))
        server.execute(f"CREATE DATASET gaps FROM {ice}.ns.gaps WHERE id > 0")
        cells = "sum(id), sum((s).a), sum((l[1]).a), sum((m['k']).a)"
        equal(refreshed("gaps", cells), (3, 4, 4, 4))
        delete_equal(table, {"id": [1]})
        equal(refreshed("gaps", cells), (2, 2, 2, 2))

    @checked
    def _():
        """without a mapping, a column without an id hides none, and a file without any id is refused"""
        table = tables.create_table("ns.unmapped", ids(0).schema)
        commit(table, data_file(table, with_ids(table, ids(1, 5)).add_column(0, "x", [[0]])))
        equal(refreshed(name := load(server, f"{ice}.ns.unmapped"), "id"), (5,))
        commit(table, data_file(table, ids(1)))
        refused(server, f"REFRESH DATASET {name}", "no field ids")

    @checked
    def _():
        """a longer retain loads the older periods, and so does none, without a change at the source"""
        write(f"{lake}/days", {f"{day}.parquet": sales(day, 1) for day in range(1, 11)})
        name = load(server, f"{files}.days", **DAILY, retain="3 days")
        kept = versions(name)
        for retain, days in ("'7 days'", 7), ("NULL", 10):
            server.execute(f"ALTER DATASET {name} SET (retain = {retain})")
            until(lambda: count(server, name) == 3 * days)
            equal(versions(name)[-3:], kept)

    @checked
    def _():
        """a newer Iceberg metadata file without a number is never passed over"""
        table, states = tables.create_table("ns.states", ids(0).schema), []
        for _ in range(2):
            table.append(ids(1))
            states.append(table.metadata.model_dump_json())
        cases = [
            ("v1", uuid.uuid4(), {}),
            ("v1", "latest", {"version-hint.text": "1"}),
            (f"00001-{uuid.uuid4()}", "a", {}),
        ]
        for number, (old, new, hint) in enumerate(cases):
            place = f"{folder}/loose/t{number}/metadata"
            # The newer one has the older time, as in a copy.
            write(place, {f"{new}.metadata.json": states[1], f"{old}.metadata.json": states[0]} | hint)
            loose = catalog(server, type="files", uri=f"{folder}/loose")
            refused(server, f"CREATE DATASET loose FROM {loose}.t{number}", f"{new}.metadata.json is newer")

    @checked
    def _():
        """polls see a MariaDB transaction that commits long after its first write, and a TRUNCATE"""
        with mariadb("CREATE TABLE t (n int); CREATE TABLE u AS SELECT 1 AS n") as options:
            port = options.rpartition(":")[2].partition("/")[0]
            client = ["mariadb", "--no-defaults", "-uroot", "-h127.0.0.1", f"-P{port}", "shop", "-e"]
            server.execute(f"CREATE CATALOG my WITH ({options})")
            name = load(server, "my.t", refresh="1s")
            # Both commits have the same UPDATE_TIME, and polls find it settled in between.
            start = "DO SLEEP(1.02 - MICROSECOND(NOW(6)) / 1e6); INSERT INTO t VALUES (1)"
            subprocess.run([*client, f"{start}; BEGIN; INSERT INTO t VALUES (2); DO SLEEP(6); COMMIT"], check=True)
            until(lambda: count(server, name) == 2)
            subprocess.run([*client, "TRUNCATE t"], check=True)
            until(lambda: count(server, name) == 0)
            refused(server, f"ALTER DATASET {name} SET (trust_statistics = false)", "needs a catalog of files")
            server.execute(f"DROP DATASET {name}")

    @checked
    def _():
        """polls see a change that brings PostgreSQL's counters back to their values before a reset"""
        with postgres("autovacuum=off") as (source, options):

            def update(n):
                for sql in "pg_stat_force_next_flush()", "pg_stat_reset()":
                    source.execute(f"SELECT {sql}")
                source.execute(f"UPDATE t SET n = {n}")
                source.execute("SELECT pg_stat_force_next_flush()")
                until(lambda: rows(source, "SELECT n_tup_ins, n_tup_upd FROM pg_stat_user_tables") == [(0, 1)])

            source.execute("CREATE TABLE t AS SELECT 0 AS n")
            update(1)
            server.execute(f"CREATE CATALOG pg WITH ({options})")
            name = load(server, "pg.t")
            update(2)
            server.execute(f"ALTER DATASET {name} SET (refresh = '1s')")
            until(lambda: rows(server, f"SELECT n FROM {name}") == [(2,)])
            server.execute(f"DROP DATASET {name}")


def former_mark(table, day):
    """Of one of two days' epochs, as releases before 0.8 made it. A file's bounds reach into the day before its own."""
    files = [f"{folder}/exports/{table.name()[-1]}-{number}.parquet|3" for number in range(day, 3)]
    texts = [str(table.metadata.table_uuid), *files, "1", "2"]
    return hashlib.sha256(b"".join(text.encode() + b"\xff" for text in texts)).hexdigest()[:32]


@checked
def _():
    """an upgrade reloads the epochs that 0.7 left stale, at their snapshot, and reads no file of a sound table"""
    global server
    stale, sound, gone = (tables.create_table(f"ns.{name}", sales(1, 0).schema) for name in ("stale", "sound", "gone"))
    for table in stale, sound, gone:
        exported(table, 1, 10)
        exported(table, 2, 20)
    with Server(program, f"{folder}/upgraded") as server:
        source = catalog(server, type="iceberg", uri=f"{lake}/catalog.db")
        names = {load(server, f"{source}.ns.{table.name()[-1]}", **DAILY): table for table in (stale, sound, gone)}
        before = [versions(name) for name in names]
    stale.delete("amount = 20")
    exported(stale, 2, 21)
    with sqlite3.connect(f"{folder}/upgraded/data/control.db") as store:
        for key, text in store.execute("SELECT path, value FROM records WHERE kind IN ('dataset', 'epoch')").fetchall():
            record = json.loads(text)
            if "spec" in record:
                del record["loaded_options"]
                record["source_mark"] = names[record["spec"]["name"]].metadata_location.removeprefix("file://")
            else:
                table = names[record["dataset"]]
                day = dt.datetime.fromtimestamp(record["start_ms"] / 1000, dt.UTC).day
                record["source_mark"] = former_mark(table, day)
            store.execute("UPDATE records SET value = ? WHERE path = ?", (json.dumps(record), key))
    store.close()
    exported(stale, 3, 1000)
    shutil.rmtree(gone.location().removeprefix("file://"))
    for path in glob.glob(f"{folder}/exports/sound-*"):
        os.remove(path)
    with Server(program, f"{folder}/upgraded") as server:
        first, second, third = names
        until(lambda: rows(server, f"SELECT sum(amount) FROM {first}") == [(93,)])
        until(lambda: "dataset.unchecked" in open(f"{folder}/upgraded/log").read())
        exported(sound, 3, 1)
        equal(refreshed(second, "sum(amount)"), (93,))
        equal([versions(first)[0], versions(second)[:2], versions(third)], [before[0][0], before[1], before[2]])
        equal(count(server, "leibrix.datasets WHERE stale_since IS NOT NULL"), 0)


done()
