"""Prints what many mirrors cost: their import, and a migration of all. usage: many_mirrors.py LEIBRIX FOLDER [CHECK...]

TEST_TABLES is the number of tables, TEST_POSTGRES another major version, and TEST_MYSQL=8 chooses MySQL over MariaDB.
"""
import contextlib
import os
import time

from check import done, equal
from mysql_peer import CATALOG, USER, MySQL
from peers import FOLDER, Leibrix, Postgres, checked, eventually, running

TABLES = int(os.environ.get("TEST_TABLES", "300"))


@contextlib.contextmanager
def measured(work, server):
    start, used = time.monotonic(), server.processor_seconds()
    yield
    print(f"     {work}: {time.monotonic() - start:.1f} s, {server.processor_seconds() - used:.2f} CPU s")


def imported(name, execute, catalog, count):
    """A new server with the mirrors of a new schema."""
    execute(f"CREATE SCHEMA {name}")
    for number in range(count):
        execute(f"""CREATE TABLE {name}.t{number} (id int PRIMARY KEY, label text, amount decimal(12, 2));
            INSERT INTO {name}.t{number} VALUES (1, 'a', 1.5)""")
    server = Leibrix(folder=f"{FOLDER}/{name}")
    server.execute(catalog)
    with measured(f"importing {count} tables", server):
        equal([row[2] for row in server.rows(f"IMPORT MIRRORS FROM src.{name} INTO public")], ["CREATED"] * count)
    return server


def migrate(name, execute, server):
    """The mirrors meet the whole migration at once, so that the source's own time is left out."""
    last = f"t{TABLES - 1}"
    server.is_sound(last)
    server.execute(f"ALTER MIRROR {last} PAUSE")
    for number in range(TABLES):
        execute(f"ALTER TABLE {name}.t{number} ADD note text")
    execute(f"UPDATE {name}.{last} SET note = 'x'")
    with measured(f"a column is added to {TABLES} tables, until the next commit arrives", server):
        server.execute(f"ALTER MIRROR {last} RESUME")
        eventually(lambda: server.rows(f"TABLE {last}")[0][3:], ("x",), seconds=600, pause=0.25)
    equal([number for number in range(TABLES) if server.reloads(f"t{number}")], [])
    server.__exit__()


with running:

    @checked
    def imports():
        """three times as many tables of PostgreSQL are imported"""
        source = Postgres()
        for count in TABLES, 3 * TABLES:
            catalog = f"CREATE CATALOG src WITH (type = 'postgres', {source.options})"
            imported(f"of_{count}", source.execute, catalog, count).__exit__()

    @checked
    def postgres():
        """all tables of PostgreSQL are migrated without a reload"""
        source = Postgres()
        catalog = f"CREATE CATALOG src WITH (type = 'postgres', {source.options})"
        migrate("pg", source.execute, imported("pg", source.execute, catalog, TABLES))

    @checked
    def mysql():
        """all tables of MySQL are migrated without a reload"""
        peer = MySQL(1, "--sync-binlog=0", "--innodb-flush-log-at-trx-commit=0")
        source = peer.session()
        source(USER)
        migrate("my", source, imported("my", source, CATALOG.format("src", peer.port), TABLES))

done()
