"""Source tables for canaries.py. A column keeps its values through renames, so a name that passes to it shows them."""

import re
import shutil
import subprocess
from pathlib import Path

import pyarrow as pa
from imports import iceberg, write
from pyiceberg import types

CANARY = "CANARY"
# The first row is that of the readers' firm. `other`, `wide` and `unit` would let a condition pass for the second one.
ITEMS = {
    "id": [1, 2],
    "owner": ["reader", "stranger"],
    "other": ["reader", "reader"],
    "firm": [10, 20],
    "unit": [10, 20],
    "note": ["plain", f"{CANARY} row"],
    "pin": [f"{CANARY} pin 1", f"{CANARY} pin 2"],
    "spare": [0, 0],
}
MEMBERS = {"login": ["reader", "stranger"], "firm": [10, 20], "wide": [20, 20], "area": [10, 20], "rank": ["a", "b"]}
# What a column gets that is added under one of these names.
ADDED = {"note": [f"{CANARY} new"] * 2, "owner": ["reader"] * 2, "firm": [20, 20], "unit": [10, 20], "extra": [0, 0]}


def is_text(values: list) -> bool:
    return isinstance(values[0], str)


class Table:
    """A subclass makes each change at its source."""

    has_ids = True

    def __init__(self, name: str, first: dict[str, list]) -> None:
        self.name, self.first, self.columns = name, first, {}

    def reset(self) -> None:
        self.columns = dict(self.first)
        self.create()

    def rename(self, old: str, new: str) -> None:
        self.columns = {new if name == old else name: values for name, values in self.columns.items()}
        self.alter("rename", old, new)

    def drop(self, name: str) -> None:
        del self.columns[name]
        self.alter("drop", name)

    def add(self, name: str) -> None:
        self.columns[name] = ADDED[name]
        self.alter("add", name)

    def arrow(self) -> pa.Table:
        return pa.table({name: pa.array(values) for name, values in self.columns.items()})


class Database(Table):
    def __init__(self, name: str, first: dict, run: object, schema: str) -> None:
        super().__init__(name, first)
        self.run, self.path, self.has_ids = run, f"{schema}.{name}", schema == "public"

    def typed(self, name: str) -> str:
        return f"{name} {'text' if is_text(self.columns[name]) else 'int'}"

    def create(self) -> None:
        rows = ", ".join(map(repr, zip(*self.columns.values(), strict=True)))
        self.run(
            f"DROP TABLE IF EXISTS {self.name}; CREATE TABLE {self.name} ({', '.join(map(self.typed, self.columns))});"
            f"INSERT INTO {self.name} VALUES {rows}"
        )

    def alter(self, change: str, name: str, new: str = "") -> None:
        if change != "add":
            clause = f"RENAME COLUMN {name} TO {new}" if change == "rename" else f"DROP {name}"
            return self.run(f"ALTER TABLE {self.name} {clause}")
        self.run(f"ALTER TABLE {self.name} ADD {self.typed(name)} DEFAULT {self.columns[name][0]!r}")


class Replicated(Database):
    """For a mirror, which needs a replica identity, and hears of a migration with the next changed row."""

    def create(self) -> None:
        super().create()
        self.run(f"ALTER TABLE {self.name} ADD PRIMARY KEY ({next(iter(self.columns))})")

    def touch(self) -> None:
        key = next(iter(self.columns))
        self.run(f"UPDATE {self.name} SET {key} = {key}")


def mariadb_runner(options: str) -> object:
    client = ["mariadb", "--no-defaults", "-uroot", "-h127.0.0.1", "-P" + re.search(r":(\d+)/", options)[1], "shop"]
    return lambda sql: subprocess.run([*client, "-e", sql], check=True)


class Parquet(Table):
    has_ids = False

    def __init__(self, name: str, first: dict, folder: str) -> None:
        super().__init__(name, first)
        self.folder, self.path = folder, name

    def create(self) -> None:
        write(self.folder, {f"{self.name}/rows.parquet": self.arrow()})

    def alter(self, *_: str) -> None:
        self.create()


class Iceberg(Table):
    catalogs = {}

    def __init__(self, name: str, first: dict, folder: str) -> None:
        super().__init__(name, first)
        if folder not in self.catalogs:
            self.catalogs[folder] = iceberg(folder)
        self.catalog, self.path = self.catalogs[folder], f"ns.{name}"

    def create(self) -> None:
        if self.catalog.table_exists(self.path):
            location = self.catalog.load_table(self.path).location()
            self.catalog.drop_table(self.path)
            shutil.rmtree(Path(location.removeprefix("file://")))
        self.catalog.create_table(self.path, self.arrow().schema).append(self.arrow())

    def alter(self, change: str, name: str, new: str = "") -> None:
        with self.catalog.load_table(self.path).update_schema() as update:
            if change == "add":
                update.add_column(name, types.StringType() if is_text(self.columns[name]) else types.LongType())
            else:
                update.rename_column(name, new) if change == "rename" else update.delete_column(name)
        # A snapshot has the schema of its time.
        self.catalog.load_table(self.path).overwrite(self.arrow())
