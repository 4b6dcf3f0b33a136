"""Mirrors behind public applications, whose files are kept outside the project.

usage: applications.py LEIBRIX FOLDER CHECK...
TEST_HISTORIES names a folder with a folder for each application, whose *.sql files are its migrations in the order of
their paths. TEST_SAKILA names one with the *.sql files of MySQL's sample database, the schema first.
"""
import concurrent.futures
import contextlib
import itertools
import json
import os
import random
import subprocess
import threading
import time
import uuid
from functools import partial
from pathlib import Path

from check import check, done, equal
from mysql_peer import CATALOG, USER, MySQL
from peers import FOLDER, Leibrix, Postgres, checked, eventually, running

# isort: split
import psycopg
from psycopg.sql import Identifier, Literal

IDLE_TABLES = 800
COLUMNS = """
    SELECT nspname, relname, attname, typname, typcategory, attgenerated <> '' OR attidentity = 'a', attnotnull,
        attnum = ANY (SELECT unnest(conkey) FROM pg_constraint WHERE conrelid = c.oid AND contype = 'p'),
        (SELECT array_agg(enumlabel::text) FROM pg_enum WHERE enumtypid = t.oid),
        (SELECT format('SELECT %I FROM %s ORDER BY random() LIMIT 1', p.attname, confrelid::regclass)
         FROM pg_constraint JOIN pg_attribute p ON p.attrelid = confrelid AND p.attnum = confkey[1]
         WHERE conrelid = c.oid AND conkey = ARRAY[a.attnum] LIMIT 1)
    FROM pg_class c JOIN pg_namespace n ON n.oid = relnamespace
    JOIN pg_attribute a ON attrelid = c.oid AND attnum > 0 AND NOT attisdropped JOIN pg_type t ON t.oid = atttypid
    WHERE relkind = 'r' AND c.oid >= 16384 ORDER BY 1, 2, attnum"""


class CountingPostgres(Postgres):
    def prepare(self):
        return [*super().prepare(), "--shared_preload_libraries=pg_stat_statements", "--max_locks_per_transaction=256"]


def quoted(*names):
    return Identifier(*names).as_string(None)


def tables(connection):
    """The rows of COLUMNS, by schema and table."""
    rows = connection.execute(COLUMNS).fetchall()
    return {path: [row[2:] for row in group] for path, group in itertools.groupby(rows, lambda row: row[:2])}


class Writer:
    """Inserts, updates and deletes rows of whatever tables there are. Constraints reject some."""

    def __init__(self, uri, favourite):
        self.favourite = favourite
        self.connection = psycopg.connect(uri, autocommit=True, prepare_threshold=None)
        self.random, self.numbers, self.count = random.Random(1), itertools.count(1), 0
        self.lock, self.stop = threading.Lock(), threading.Event()
        self.harmed = set()

    def value(self, column):
        _, name, category, _, is_required, _, labels, parent = column
        if not is_required and self.random.random() < 0.3:
            return "NULL"
        if parent:
            return f"({parent})"
        number = next(self.numbers)
        special = {"uuid": uuid.UUID(int=number), "json": f'{{"n": {number}}}', "jsonb": f'{{"email": "A{number}"}}',
                   "inet": f"10.0.0.{number % 256}", "int2": number % 100, "bpchar": number % 10, "numeric": number % 9}
        usual = {"B": number % 2, "D": f"2026-01-01 00:{number % 60}:00", "A": "{}", "T": "1 day"}
        text = self.random.choice(labels) if labels else special.get(name, usual.get(category, number))
        return Literal(str(text)).as_string(None)

    def run(self):
        while not self.stop.wait(0.1):
            with self.lock:
                self.write()

    def write(self):
        known = tables(self.connection)
        path = self.favourite if self.random.random() < 0.25 else self.random.choice(list(known))
        table, columns = quoted(*path), [column for column in known[path] if not column[3]]
        one = f"ctid = (SELECT ctid FROM {table} ORDER BY random() LIMIT 1)"
        changed, names = self.random.choice(columns), ", ".join(quoted(column[0]) for column in columns)
        statements = [f"INSERT INTO {table} ({names}) VALUES ({', '.join(map(self.value, columns))})" for _ in range(2)]
        statements += [f"UPDATE {table} SET {quoted(changed[0])} = {self.value(changed)} WHERE {one}",
                       f"DELETE FROM {table} WHERE {one} AND random() < 0.4"]
        for sql in statements:
            try:
                self.count += self.connection.execute(sql).rowcount
            except psycopg.errors.ObjectNotInPrerequisiteState:
                self.harmed.add(table)
            except psycopg.Error:
                pass


def migrate(connection, writer, path):
    """Returns whether the generated rows were in the migration's way, and had to be deleted."""
    with contextlib.suppress(psycopg.IntegrityError, psycopg.DataError, psycopg.errors.DeadlockDetected):
        connection.execute(path.read_text())
        return False
    with writer.lock:
        connection.execute("ROLLBACK")
        connection.execute(f"TRUNCATE {', '.join(quoted(*table) for table in tables(connection))}")
        connection.execute(path.read_text())
    return True


def most_altered(uri, paths):
    """Of the first migration's tables that keep their key: the one with the most versions, and its key."""
    connection, versions = psycopg.connect(uri, autocommit=True), []
    for path in paths:
        connection.execute(path.read_text())
        versions.append(tables(connection))
    keys = {table: {tuple(column[0] for column in version.get(table, []) if column[5]) for version in versions}
            for table in versions[0]}
    table = max((table for table, seen in keys.items() if len(seen) == 1 and () not in seen),
                key=lambda table: len({str([column[:2] for column in version[table]]) for version in versions}))
    return table, keys[table].pop()


def texts(connection, relation, columns):
    try:
        query = f"SELECT {', '.join(f'{quoted(column[0])}::text' for column in columns)} FROM {relation}"
        return sorted(connection.execute(query).fetchall(), key=str)
    except psycopg.Error as error:
        return str(error)


def history(source, folder):
    name, paths = folder.name, sorted(folder.rglob("*.sql"))
    for database in name, f"{name}_trial":
        source.execute(f"CREATE DATABASE {database}")
    uri = source.uri.removesuffix("postgres") + name
    table, key = most_altered(f"{uri}_trial", paths)
    connection, writer = psycopg.connect(uri, autocommit=True, prepare_threshold=None), Writer(uri, table)
    connection.execute(paths[0].read_text())
    os.makedirs(lake := f"{FOLDER}/{name}/lake")
    server = Leibrix(folder=f"{FOLDER}/{name}")
    server.run(f"""CREATE CATALOG app WITH (type = 'postgres', uri = '{uri}');
        CREATE CATALOG lake WITH (type = 'iceberg', uri = 'file://{lake}', dialect = 'postgres');
        IMPORT MIRRORS FROM app WITH (follow_schema = true, keep_definitions = true);
        CREATE SINK copy AS SELECT * FROM {quoted(*table)} INTO ICEBERG (path = '{lake}/db/copy',
            primary_key = '{",".join(key)}', follow_schema = true, replace_rows = true, commit_interval = '5s');
        CREATE STREAM keys AS SELECT {quoted(key[0])} FROM {quoted(*table)}""")
    with concurrent.futures.ThreadPoolExecutor() as pool:
        writing, emptied = pool.submit(writer.run), 0
        try:
            for path in paths[1:]:
                time.sleep(float(os.environ.get("TEST_PAUSE", "1")))
                emptied += migrate(connection, writer, path)
            time.sleep(10)
        finally:
            writer.stop.set()
        writing.result()
    final = tables(connection)
    refused = "SELECT source, reason FROM leibrix.unmirrored WHERE column_name IS NULL"
    following = "SELECT source, schema, mirror FROM leibrix.mirrors WHERE state = 'STREAMING' AND error IS NULL"
    try:
        eventually(lambda: {".".join(path) for path in final} - {row[0] for row in server.rows(following)}
                   - {row[0] for row in server.rows(refused) if "replica identity" in row[1]}, set(), 180, 2)
        for there, *here in server.rows(following):
            columns = final[path := tuple(there.split("."))]
            eventually(lambda here=here, columns=columns: texts(server, quoted(*here), columns),
                       texts(connection, quoted(*path), columns), pause=1)

        def lake_rows():
            server.run("""CHECKPOINT;\nDROP DATASET IF EXISTS loaded;
                CREATE DATASET loaded FROM lake.db.copy WITH (fallback = false);\nREFRESH DATASET loaded""")
            return texts(server, "loaded", final[table])

        eventually(lake_rows, wanted := texts(connection, quoted(*table), final[table]), pause=3)
        assert wanted, "no row could be generated for the sink's table"
        equal(server.rows("SELECT error FROM leibrix.streams UNION SELECT error FROM leibrix.sinks"), [(None,)])
        print(f"     {name}: {len(paths)} migrations ({emptied} after a TRUNCATE), {writer.count} rows written, "
              f"{len(server.rows(following))} of {len(final)} tables equal, "
              f"{len(wanted)} rows of {table[1]} in Iceberg")
    finally:
        events = [json.loads(line) for line in open(f"{server.folder}/log") if '"mirrors.stopped"' in line]
        for line in sorted({f"stopped meanwhile: {event['error']}" for event in events}
                           | {f"source refused writes meanwhile: {table}" for table in writer.harmed}):
            print(f"     {line}")
        others = "SELECT source, state || ': ' || error FROM leibrix.mirrors WHERE error IS NOT NULL"
        for there, reason in server.rows(refused) + server.rows(others):
            print(f"     {there}: {reason}")
        server.__exit__()


with running:

    @checked
    def histories():
        """applications' migration histories were run"""
        source = Postgres()
        for folder in sorted(Path(os.environ["TEST_HISTORIES"]).iterdir()):
            check(f"{folder.name} needs no manual step, and its mirrors and an Iceberg sink equal it",
                  partial(history, source, folder))

    @checked
    def sakila():
        """all of Sakila is mirrored, without its spatial columns, and follows its cascading keys"""
        mysql, server = MySQL(), Leibrix()
        source = mysql.session()
        script = b"".join(path.read_bytes() for path in sorted(Path(os.environ["TEST_SAKILA"]).glob("*.sql")))
        client = ["mariadb", "--no-defaults", "-h127.0.0.1", f"-P{mysql.port}", "-uroot"]
        subprocess.run(client, input=script, check=True)
        source(f"{USER}; USE sakila")
        server.execute(CATALOG.format("my", mysql.port))
        columns = dict(source("""SELECT table_name, group_concat(column_name ORDER BY ordinal_position)
            FROM information_schema.columns JOIN information_schema.tables USING (table_schema, table_name)
            WHERE table_schema = 'sakila' AND table_type = 'BASE TABLE' AND data_type <> 'geometry' GROUP BY 1"""))
        failed = [row for row in server.rows("IMPORT MIRRORS FROM my.sakila") if row[2] == "FAILED"]
        print(f"     {len(columns) - len(failed)} of {len(columns)} tables at once")
        for _, name, _, reason in failed:
            if "of type geometry" in reason:
                server.execute(f"CREATE MIRROR {name} ({columns[name]}) FROM my.sakila.{name}")
        equal([row for row in server.rows("IMPORT MIRRORS FROM my.sakila") if row[2] == "FAILED"], [])
        source("""UPDATE country SET country_id = 200 WHERE country_id = 44;
            UPDATE city SET city_id = 700 WHERE city_id = 1;
            UPDATE address SET address_id = 700 WHERE address_id = 5; UPDATE store SET store_id = 9 WHERE store_id = 2;
            UPDATE customer SET customer_id = 700 WHERE customer_id = 1;
            UPDATE film SET film_id = 2000 WHERE film_id = 1;
            DELETE FROM rental WHERE rental_id < 100""")
        for name in columns:
            server.execute(f"VERIFY MIRROR {name}")
        orphans = "SELECT count(*) FROM payment WHERE rental_id IS NULL OR customer_id = 700"
        equal(server.rows(orphans), source(orphans))
        equal(server.rows("SELECT count(*) FROM leibrix.mirrors WHERE state = 'STREAMING'"), [(len(columns),)])
        equal(sum(map(server.reloads, columns)), 0)

    @checked
    def idle():
        """800 idle mirrors send their source at most 5 queries a second, and a commit arrives within a second"""
        source, server = CountingPostgres(), Leibrix(folder=f"{FOLDER}/idle")
        source.execute("CREATE EXTENSION pg_stat_statements")
        for number in range(IDLE_TABLES):
            source.execute(f"CREATE TABLE t{number} (id int PRIMARY KEY, name text, at timestamptz)")
        server.run(f"""CREATE CATALOG shop WITH (type = 'postgres', {source.options});
            IMPORT MIRRORS FROM shop WITH (follow_schema = true, keep_definitions = true)""")
        server.expect("SELECT count(*) FROM leibrix.mirrors WHERE state = 'STREAMING'", [(IDLE_TABLES,)])
        source.execute("SELECT pg_stat_statements_reset()")
        time.sleep(seconds := 30)
        calls = "SELECT sum(calls) FROM pg_stat_statements WHERE query !~ 'pg_stat_statements'"
        rate = source.rows(calls)[0][0] / seconds
        delays = []
        for number in range(20):
            time.sleep(0.37)
            source.execute(f"INSERT INTO t7 VALUES ({number})")
            start = time.monotonic()
            eventually(lambda number=number: server.rows(f"SELECT id FROM t7 WHERE id = {number}"), [(number,)],
                       pause=0.02)
            delays.append(time.monotonic() - start)
        print(f"     {rate:.1f} queries a second; commits took {sorted(delays)[10]:.2f} s, at most {max(delays):.2f} s")
        assert rate <= 5 and max(delays) < 1

done()
