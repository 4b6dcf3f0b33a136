"""A year of seeded migrations among writes, restarts and kills, which nobody answers with a command.

usage: migration_year.py LEIBRIX FOLDER [SEED]

Each table has `id`, `owner` and `note`, which a reader's policy and grant name, and other columns that come and go.
The column `fence` stands between them: without ids, the drop of a neighbour of `note` could be a rename to it.
"""

import random
import re
import shutil
import subprocess
import sys
import time
from collections import Counter
from pathlib import Path

import deltalake
import pyarrow as pa
import pyarrow.parquet as pq
from check import check, done, equal, sized
from imports import iceberg, refused, rows, write
from own_cluster import psycopg, until
from own_server import Server
from pyiceberg import types
from source_servers import mariadb, postgres

PROGRAM, FOLDER = sys.argv[1:3]
SEED = int(sys.argv[3]) if len(sys.argv) > 3 else 1
ARROW = {"int": pa.int32(), "bigint": pa.int64(), "double precision": pa.float64(), "text": pa.string()}
ICEBERG = dict(zip(ARROW, [types.IntegerType(), types.LongType(), types.DoubleType(), types.StringType()], strict=True))
FIXED = {"id": "int", "owner": "text", "note": "text", "fence": "int"}
CHANGES = ["add", "drop", "rename", "retype", "reorder", "remake", "guarded"]
POLLS_MAX = 3
chance = random.Random(SEED)


class Table:
    """What a source should hold. A subclass makes each change there; what it cannot alter, it writes anew."""

    @property
    def has_ids(self) -> bool:
        return self.name in ("pg", "iceberg")

    def __init__(self, name: str) -> None:
        self.name, self.columns, self.rows, self.made = name, FIXED | {"c0": "int"}, [], 0

    def value(self, kind: str) -> object:
        number = chance.randrange(1000)
        return None if number < 100 else str(number) if kind == "text" else number

    def insert(self) -> None:
        new = []
        for _ in range(chance.randint(1, 3)):
            row = {name: self.value(kind) for name, kind in self.columns.items()}
            new.append(row | {"id": len(self.rows) + len(new), "owner": chance.choice(["ana", "bob"])})
        self.rows += new
        self.append(new)

    def rename(self, old: str, new: str) -> None:
        self.columns = {new if name == old else name: kind for name, kind in self.columns.items()}
        for row in self.rows:
            row[new] = row.pop(old)
        self.alter("rename", old, new)

    def migrate(self, change: str) -> None:
        free = [name for name in self.columns if name not in FIXED]
        self.made += 1
        fresh, column = f"c{self.made}", chance.choice(free)
        if change == "add" or change == "drop" and len(free) == 1:
            self.columns[fresh] = chance.choice(list(ARROW))
            for row in self.rows:
                row[fresh] = None
            self.alter("add", fresh)
        elif change == "drop":
            del self.columns[column]
            self.alter("drop", column)
        elif change == "rename":
            self.rename(column, fresh)
        elif change == "retype":
            kind = self.columns[column] = chance.choice([kind for kind in ARROW if kind != self.columns[column]])
            for row in self.rows:
                row[column] = row[column] and (str if kind == "text" else int)(int(row[column]))
            self.alter("retype", column)
        elif change == "reorder":
            self.columns = FIXED | {column: self.columns[column]} | self.columns
            self.alter("reorder", column)
        else:
            self.columns = FIXED | {name: self.columns[name] for name in free[1:]} | {fresh: "text"}
            for row in self.rows:
                row[fresh] = self.value("text")
            self.create()

    def alter(self, change: str, column: str, new: str = "") -> None:
        self.create()

    def arrow(self, some: list[dict]) -> pa.Table:
        return pa.Table.from_pylist(some, pa.schema([(name, ARROW[kind]) for name, kind in self.columns.items()]))

    def expected(self, names: list[str], owner: str | None = None) -> tuple:
        return names, [tuple(row[name] for name in names) for row in self.rows if not owner or row["owner"] == owner]


class Database(Table):
    def __init__(self, name: str, run: object) -> None:
        super().__init__(name)
        self.run, self.source = run, f"{name}.{'public' if name == 'pg' else 'shop'}.t"

    def append(self, new: list[dict], table: str = "t") -> None:
        cells = [["NULL" if row[name] is None else repr(row[name]) for name in self.columns] for row in new]
        values = ", ".join(f"({', '.join(row)})" for row in cells)
        self.run(f"INSERT INTO {table} ({', '.join(self.columns)}) VALUES {values}")

    def create(self) -> None:
        self.run("DROP TABLE IF EXISTS t")
        self.run(f"CREATE TABLE t ({', '.join(f'{name} {kind}' for name, kind in self.columns.items())})")
        if self.rows:
            self.append(self.rows)

    def alter(self, change: str, column: str, new: str = "") -> None:
        kind = self.columns.get(column)
        clauses = {"add": f"ADD {column} {kind}", "drop": f"DROP {column}"}
        clauses["rename"] = f"RENAME COLUMN {column} TO {new}"
        if self.name == "pg":
            clauses["retype"] = f"ALTER {column} TYPE {kind} USING {column}::{kind}"
        else:
            clauses["retype"] = f"MODIFY {column} {kind}"
            clauses["reorder"] = f"MODIFY {column} {kind} AFTER fence"
        self.run(f"ALTER TABLE t {clauses[change]}") if change in clauses else self.create()


class Parquet(Table):
    source = "parquet.t"

    def append(self, new: list[dict]) -> None:
        write(f"{FOLDER}/parquet", {f"t/{len(self.rows):05}.parquet": self.arrow(new)})

    def create(self) -> None:
        shutil.rmtree(f"{FOLDER}/parquet/t", ignore_errors=True)
        Path(FOLDER, "parquet/t").mkdir(parents=True)
        pq.write_table(self.arrow(self.rows), f"{FOLDER}/parquet/first")
        shutil.move(f"{FOLDER}/parquet/first", f"{FOLDER}/parquet/t/first.parquet")


class Delta(Table):
    source = "delta.t"

    def append(self, new: list[dict]) -> None:
        deltalake.write_deltalake(f"{FOLDER}/delta/t", self.arrow(new), mode="append")

    def alter(self, change: str, column: str, new: str = "") -> None:
        # The writer keeps its schema if only the order differs.
        if change == "reorder":
            return self.create()
        deltalake.write_deltalake(f"{FOLDER}/delta/t", self.arrow(self.rows), mode="overwrite", schema_mode="overwrite")

    def create(self) -> None:
        shutil.rmtree(f"{FOLDER}/delta/t", ignore_errors=True)
        deltalake.write_deltalake(f"{FOLDER}/delta/t", self.arrow(self.rows))


class Iceberg(Table):
    source, catalog = "iceberg.ns.t", iceberg(f"{FOLDER}/iceberg")

    def append(self, new: list[dict]) -> None:
        self.catalog.load_table("ns.t").append(self.arrow(new))

    def create(self) -> None:
        if self.catalog.table_exists("ns.t"):
            location = self.catalog.load_table("ns.t").location()
            self.catalog.drop_table("ns.t")
            shutil.rmtree(location.removeprefix("file://"))
        self.catalog.create_table("ns.t", self.arrow([]).schema)
        if self.rows:
            self.append(self.rows)

    def alter(self, change: str, column: str, new: str = "") -> None:
        if change == "retype":
            return self.create()
        with self.catalog.load_table("ns.t").update_schema() as update:
            if change == "add":
                update.add_column(column, ICEBERG[self.columns[column]])
            elif change == "rename":
                update.rename_column(column, new)
            else:
                update.delete_column(column) if change == "drop" else update.move_after(column, "fence")


def answer(connection: object, sql: str) -> tuple | None:
    try:
        cursor = connection.execute(sql)
        return [column.name for column in cursor.description], cursor.fetchall()
    except psycopg.OperationalError:
        return None


def polls(table: Table) -> int:
    return rows(server, f"SELECT polls FROM leibrix.datasets WHERE dataset = '{table.name}'")[0][0]


def await_equal(table: Table) -> int:
    """Returns how many polls it took, at most. One of them may have begun before the change."""
    first, sql, expected = polls(table), f"SELECT * FROM {table.name} ORDER BY id", table.expected([*table.columns])
    missed = 0

    def is_equal() -> bool:
        nonlocal missed
        ended, found = polls(table) - first, answer(server, sql)
        if found != expected:
            missed = ended
            reason = f"SELECT reason FROM leibrix.datasets WHERE dataset = '{table.name}'"
            assert ended < POLLS_MAX, f"after {ended} polls: {found}, not {expected}: {rows(server, reason)}"
        return found == expected

    until(is_equal, 90)
    with server.connect("ana") as ana:
        equal(answer(ana, f"SELECT id, note FROM {table.name} ORDER BY id"), table.expected(["id", "note"], "ana"))
        for name in set(table.columns) - {"id", "note"}:
            refused(ana, f"SELECT {name} FROM {table.name}", "42501")
    return missed + 1


def hide_and_restore(table: Table) -> None:
    """A column of the reader's rights has another name for a while. Without ids, the old version serves meanwhile."""
    # Without ids, the policy would lose its column for good.
    name, before = chance.choice(["owner" if table.has_ids else "note", "note"]), table.expected([*table.columns])
    table.made += 1
    table.rename(name, elsewhere := f"elsewhere{table.made}")
    whole = f"SELECT * FROM {table.name} ORDER BY id"
    if table.has_ids:
        until(lambda: answer(server, whole) == table.expected([*table.columns]), 90)
        shown = ["id", elsewhere if name == "note" else "note"]
        with server.connect("ana") as ana:
            own = [tuple(row[c] for c in shown) for row in table.rows if row.get("owner", row.get(elsewhere)) == "ana"]
            equal(rows(ana, f"SELECT {', '.join(shown)} FROM {table.name} ORDER BY id"), own)
    else:
        stale = f"SELECT reason FROM leibrix.datasets WHERE dataset = '{table.name}' AND stale_since IS NOT NULL"
        until(lambda: f'"{name}" of {table.source} is gone' in str(rows(server, stale)), 90)
        equal(answer(server, whole), before)
    table.rename(elsewhere, name)


def year() -> None:
    counts = Counter()
    steps = [(table, change) for table in tables for change in CHANGES] * sized(1, 9)
    chance.shuffle(steps)
    for step, (table, change) in enumerate(steps[: sized(35, 300)]):
        print(f"{step}: {change} in {table.name}", flush=True)
        hide_and_restore(table) if change == "guarded" else table.migrate(change)
        if chance.random() < 0.7:
            table.insert()
        if chance.random() < 0.12:
            time.sleep(chance.random() * 1.5)
            chance.choice([server.process.kill, server.process.terminate])()
            server.process.wait()
            server.__enter__()
        counts[await_equal(table)] += 1
    print(f"migrations by the polls until the rows were equal: {sorted(counts.items())}")


with postgres() as (pg, pg_options), mariadb("DO 1") as my_options, Server(PROGRAM, FOLDER) as server:
    client = ["mariadb", "--no-defaults", "-uroot", "-h127.0.0.1", "-P" + re.search(r":(\d+)/", my_options)[1], "shop"]
    tables = [Database("pg", pg.execute), Database("my", lambda sql: subprocess.run([*client, "-e", sql], check=True))]
    tables += [Parquet("parquet"), Delta("delta"), Iceberg("iceberg")]
    server.execute("CREATE USER ana PASSWORD 'p'")
    for table in tables:
        table.create()
        table.insert()
        lake = f"type = '{table.name}', uri = 'file://{FOLDER}/{table.name}'"
        options = {"pg": pg_options, "my": my_options}.get(table.name, lake)
        for statement in [
            f"CREATE CATALOG {table.name} WITH ({options}, dialect = 'postgres')",
            f"CREATE DATASET {table.name} FROM {table.source} "
            "WITH (on_schema_change = 'follow', refresh = '1s', private = true, fallback = false)",
            f"REFRESH DATASET {table.name}",
            f"CREATE POLICY own ON {table.name} USING (owner = current_user)",
            f"GRANT SELECT (id, note) ON {table.name} TO ana",
        ]:
            server.execute(statement)
    check(f"datasets equal their sources after each migration, with seed {SEED}", year)

done()
