"""Generated migrations under writes, kills and restores, on PostgreSQL and MariaDB: mirrors and sinks end equal.

usage: migrations.py LEIBRIX FOLDER [CHECK...]
TEST_SEED and TEST_MIGRATIONS choose the run.
"""
import itertools
import os
import random
import signal

from check import done, equal
from mysql_peer import CATALOG, USER, MySQL
from peers import FOLDER, Leibrix, Postgres, checked, eventually, running

# isort: split
import psycopg

IS_SOAK = "LEIBRIX_SOAK" in os.environ
SEED = int(os.environ.get("TEST_SEED", random.randrange(1 << 30) if IS_SOAK else 1))
MIGRATIONS = int(os.environ.get("TEST_MIGRATIONS", 200 if IS_SOAK else 10))
TYPES = ["int", "bigint", "decimal(20, 2)", "varchar(40)"]


class Application:
    """Its tables have the key id. Other columns come and go, and hold small numbers in any type."""

    def __init__(self, execute, schema, is_postgres):
        self.execute, self.schema, self.is_postgres = execute, schema, is_postgres
        self.random, self.numbers = random.Random(SEED), itertools.count(1)
        self.tables = {}
        self.main = self.create()

    def create(self):
        name, columns = f"{self.schema}.t{next(self.numbers)}", ["a", "b"]
        parent = ""
        if self.tables and self.random.random() < 0.7:
            parent = f", parent bigint, FOREIGN KEY (parent) REFERENCES {self.main} (id) ON DELETE CASCADE"
        self.execute(f"CREATE TABLE {name} (id bigint PRIMARY KEY, a int, b int{parent})")
        self.tables[name] = (columns, bool(parent))
        return name

    def write(self):
        for name, (columns, has_parent) in self.tables.items():
            values = {"id": next(self.numbers)} | {column: self.random.randrange(99) for column in columns}
            if has_parent:
                values["parent"] = f"(SELECT max(id) FROM {self.main})"
            self.execute(f"INSERT INTO {name} ({', '.join(values)}) VALUES ({', '.join(map(str, values.values()))})")
            self.execute(f"UPDATE {name} SET {columns[-1]} = {self.random.randrange(99)} WHERE mod(id, 3) = 0")
            self.execute(f"DELETE FROM {name} WHERE mod(id, 23) = {self.random.randrange(23)}")

    def migrate(self):
        name = self.random.choice([self.main, *self.tables])
        columns, new, kind = self.tables[name][0], f"c{next(self.numbers)}", self.random.choice(TYPES)
        old = self.random.choice(columns)
        step = self.random.choice(["create", "add", "default", "drop", "again", "rename", "swap", "retype", "retype"])
        changes = []
        if step == "create" and len(self.tables) < 5:
            self.create()
        elif step in ("add", "default") or len(columns) < 2:
            changes = [f"ADD {new} {kind}" + (" DEFAULT 7" if step == "default" else "")]
            columns.append(new)
        elif step == "drop":
            changes = [f"DROP {old}"]
            columns.remove(old)
        elif step == "again":
            changes = [f"DROP {old}", f"ADD {old} {kind}"]
        elif step == "rename":
            changes = [f"RENAME COLUMN {old} TO {new}"]
            columns[columns.index(old)] = new
        elif step == "swap":
            first, second = columns[:2]
            changes = [f"RENAME COLUMN {x} TO {y}" for x, y in [(first, new), (second, first), (new, second)]]
        elif self.is_postgres:
            changes = [f"ALTER {old} TYPE {kind} USING {old}::numeric::int + 1"]
        else:
            changes = [f"MODIFY {old} decimal(20, 2)", f"MODIFY {old} {kind}"]
        for change in changes:
            self.execute(f"ALTER TABLE {name} {change}")

    def query(self, name, there=None):
        columns, has_parent = self.tables[name]
        return f"SELECT {', '.join(['id', *columns, *['parent'] * has_parent])} FROM {there or name} ORDER BY id"


def attempt(sql):
    try:
        return server.rows(sql)
    except psycopg.Error as error:
        return str(error)


def lake_rows(application, sink):
    attempt("DROP DATASET IF EXISTS loaded")
    for sql in f"CREATE DATASET loaded FROM lake.db.{sink} WITH (fallback = false)", "REFRESH DATASET loaded":
        attempt(sql)
    return attempt(application.query(application.main, "loaded"))


def follow(application, catalog, peer, connect):
    """`connect` returns a function that runs a statement at the source, and returns its rows."""
    def rows(sql):
        return application.execute(sql)

    def restore():
        """The source loses some writes, and makes others beyond the mirrors' position before they notice."""
        peer.save_disk()
        application.execute = connect()
        application.write()
        eventually(lambda: attempt(application.query(main)), rows(application.query(main)))
        server.__exit__()
        peer.restore_disk()
        application.execute = connect()
        for _ in range(20):
            application.write()
        server.restart()

    print(f"     seed {SEED}")
    schema, main = application.schema, application.main
    application.write()
    server.run(f"""IMPORT MIRRORS FROM {catalog}.{schema} INTO {schema} WITH (follow_schema = true);
        CREATE MATERIALIZED VIEW {schema}_sum AS SELECT count(*), sum(id) FROM {main}""")
    sinks = {f"{schema}_kept": "false", f"{schema}_replaced": "true"}
    for sink, replaces in sinks.items():
        server.execute(f"""CREATE SINK {sink} AS SELECT * FROM {main} INTO ICEBERG (path = '{FOLDER}/lake/db/{sink}',
            primary_key = 'id', follow_schema = true, replace_rows = {replaces}, commit_interval = '100ms')""")
    for number in range(MIGRATIONS):
        if number % 10 == 5:
            restore()
        application.write()
        application.migrate()
        application.write()
        # Some migrations pile up, some are met one by one, and some by a kill at any step.
        luck = application.random.random()
        if luck < 0.5:
            eventually(lambda: attempt(application.query(main)), rows(application.query(main)))
        if 0.4 < luck < 0.6:
            server.restart()
    for name in application.tables:
        eventually(lambda name=name: attempt(application.query(name)), rows(application.query(name)))
    eventually(lambda: attempt(f"TABLE {schema}_sum"), rows(f"SELECT count(*), sum(id) FROM {main}"))
    for sink in sinks:
        eventually(lambda sink=sink: lake_rows(application, sink), rows(application.query(main)), pause=0.5)
    server.expect(f"SELECT DISTINCT state, error FROM leibrix.mirrors WHERE schema = '{schema}'", [("STREAMING", None)])
    equal(server.rows("SELECT DISTINCT state, error FROM leibrix.sinks"), [("RUNNING", None)])


with running:
    server = Leibrix()
    os.makedirs(f"{FOLDER}/lake")
    server.execute(f"CREATE CATALOG lake WITH (type = 'iceberg', uri = 'file://{FOLDER}/lake', dialect = 'postgres')")

    @checked
    def postgres():
        """PostgreSQL's migrations need no manual step"""
        source = Postgres()
        source.execute("CREATE SCHEMA app")
        server.execute(f"CREATE CATALOG pg WITH (type = 'postgres', {source.options})")

        def run(sql):
            cursor = source.execute(sql)
            return cursor.description and cursor.fetchall()

        follow(Application(run, "app", is_postgres=True), "pg", source, lambda: run)

    @checked
    def mariadb():
        """MariaDB's migrations need no manual step"""
        mysql = MySQL()
        mysql.stop_signal = signal.SIGTERM
        source = mysql.session()
        source(USER)
        server.execute(CATALOG.format("my", mysql.port))
        follow(Application(source, "shop", is_postgres=False), "my", mysql, mysql.session)

done()
