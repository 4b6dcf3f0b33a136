"""IMPORT MIRRORS and `leibrix up --live` against PostgreSQL, and the commands of docs/start/tutorial-postgres.md.

usage: live.py LEIBRIX FOLDER [CHECK...]
"""
import json
import os
import re
import socket
import struct
import subprocess
from pathlib import Path

from check import done, equal
from own_cluster import Cluster, failure
from peers import FOLDER, PROGRAM, Leibrix, Postgres, checked, eventually, repeating, running

# isort: split
import psycopg

DOCS = Path(__file__).parents[3] / "docs"
PAGE = (DOCS / "start/tutorial-postgres.md").read_text()
PORTS = ["--pg", "127.0.0.1:0", "--http", "127.0.0.1:0"]
SLOTS = "SELECT slot_name FROM pg_replication_slots UNION ALL SELECT pubname FROM pg_publication"
ENVIRONMENT = {**os.environ, "XDG_DATA_HOME": f"{FOLDER}/home", "PATH": f"{Postgres.BIN}:{os.environ['PATH']}"}


class PlainPostgres(Postgres):
    """With the default wal_level, and passwords for the user app."""

    def prepare(self):
        command = super().prepare()
        rules = Path(self.folder, "data/pg_hba.conf")
        rules.write_text("host all app 127.0.0.1/32 scram-sha-256\n" + rules.read_text())
        return [word for word in command if "wal_level" not in word]

    def restart(self):
        self.stop()
        self.start()


def up(uri, *flags, **variables):
    """The exit code and the output of a run with --once."""
    result = subprocess.run([PROGRAM, "up", uri, "--once", *flags, *PORTS], env=ENVIRONMENT | variables, text=True,
                            stdout=subprocess.PIPE, stderr=subprocess.STDOUT, timeout=300)
    return result.returncode, " ".join(result.stdout.split())


def lines(text):
    return [line.rstrip() for line in text.splitlines() if line]


def message(kind, body=b""):
    return kind + struct.pack("!i", len(body) + 4) + body


class Wire:
    """A connection that sends single messages."""

    def __init__(self, connection):
        self.socket = socket.socket(fileno=os.dup(connection.fileno()))
        self.socket.settimeout(60)
        self.file = self.socket.makefile("rb")

    def exchange(self, messages, last):
        """The answers by their kinds, up to the kind `last`."""
        self.socket.sendall(messages)
        answers = {}
        while last not in answers:
            kind, length = struct.unpack("!ci", self.file.read(5))
            answers.setdefault(kind, []).append(self.file.read(length - 4))
        return answers


with running:
    source = PlainPostgres()

    @checked
    def tutorial():
        """the tutorial's commands print what the page shows"""
        source.execute("CREATE DATABASE shop")
        uri = f"postgresql://postgres@127.0.0.1:{source.port}/shop"
        ready, log = Path(FOLDER, "up"), Path(FOLDER, "up.log")
        server, prelude = None, ""
        addresses = {"SHOP": uri, "OLD": (old := uri.replace("postgres@", "dashboard:tutorial@"))}

        def run(commands):
            result = subprocess.run(["sh", "-ec", prelude + commands], env=ENVIRONMENT | addresses, text=True,
                                    capture_output=True, cwd=FOLDER)
            return lines(result.stdout) if result.returncode == 0 else result.stderr

        try:
            for kind, commands, shown in re.findall(r"```sh ?(\w*)\n(.*?)```\n(?:```text\n(.*?)```)?", PAGE, re.S):
                if kind in ("refused", "server"):
                    equal(commands.split(), ["leibrix", "up", '"$OLD"', "--drop-in", "--live"])
                if kind == "refused":
                    status, output = up(old, "--drop-in", "--live")
                    assert status != 0 and shown.strip() in output, output
                    equal(psycopg.connect(uri).execute(SLOTS).fetchall(), [("leibrix",)])
                elif kind == "server":
                    # The one difference from the page: free ports.
                    command = [PROGRAM, "up", old, "--drop-in", "--live", *PORTS, "--ready-file", ready]
                    server = subprocess.Popen(command, env=ENVIRONMENT, stdout=log.open("w"))
                    eventually(lambda: "host and port" in log.read_text())
                    assert all(part in log.read_text() for part in shown.split("…\n")), log.read_text()
                    address = json.loads(ready.read_text())["pg"]
                    addresses["NEW"] = old.replace(f"127.0.0.1:{source.port}", address)
                    prelude = f'leibrix() {{ "{Path(PROGRAM).absolute()}" "$@" $([ $1 != sql ] || echo {address}); }}\n'
                elif commands.startswith('leibrix sql -c "SELECT'):
                    eventually(lambda commands=commands: run(commands), lines(shown))
                else:
                    equal(run(commands), lines(shown))
                if kind == "restart":
                    source.restart()
        finally:
            if server:
                server.terminate()
                server.wait()

    if source.rows("SHOW wal_level") != [("logical",)]:
        source.execute("ALTER SYSTEM SET wal_level = logical")
        source.restart()

    @checked
    def setup():
        """the statements that up --live prints are all that a user lacks; without --live it creates nothing"""
        source.execute("CREATE DATABASE store")
        source.execute("CREATE USER app PASSWORD 'p@ss &word'")
        uri = f"postgresql://app@127.0.0.1:{source.port}/store"
        store = psycopg.connect(uri.replace("app@", "postgres@"), autocommit=True)
        store.execute("""CREATE SCHEMA "Odd"; CREATE TABLE "Odd"."Parts" (id int PRIMARY KEY);
            CREATE TABLE notes (n int); INSERT INTO notes VALUES (1), (1); CREATE VIEW recent AS TABLE notes""")
        equal(up(uri.replace("app@", "postgres@"))[0], 0)
        equal(store.execute(SLOTS).fetchall(), [])
        for count in 2, 4, 2:
            status, output = up(uri, "--live", PGPASSWORD="p@ss &word")
            statements = re.findall(r"(?:ALTER|GRANT|CREATE) [^;]*;", output)
            assert status != 0 and len(statements) == count, output
            assert "OWNER TO" not in output, output
            for sql in statements:
                store.execute(sql)
        status, output = up(uri, "--live", PGPASSWORD="p@ss &word")
        assert status == 0 and "notes 2 rows STREAMING 2 of 2 mirrors" in output, output
        store.execute(re.search(r"SELECT pg_drop.*;", output)[0])
        equal(store.execute(SLOTS).fetchall(), [("leibrix",)])
        for arguments, words in [([FOLDER], "postgresql://"), ([uri, "--refresh", "1s"], "--refresh")]:
            status, output = up(*arguments, "--live")
            assert status != 0 and words in output, output

    server = Leibrix()
    server.execute(f"CREATE CATALOG shop WITH (type = 'postgres', {source.options})")

    def imported(clauses):
        return {mirror: (status, reason) for _, mirror, status, reason in server.rows(f"IMPORT MIRRORS FROM {clauses}")}

    @checked
    def snapshot():
        """an import under load shows one moment of its source, and leaves out the tables that fail"""
        source.execute("""CREATE TABLE debits (id int PRIMARY KEY); CREATE TABLE credits (id int PRIMARY KEY);
            CREATE TABLE keyless (n int); CREATE TABLE grids (id int PRIMARY KEY, cells int[]);
            INSERT INTO grids VALUES (1, '{{1}, {2}}'); CREATE TABLE taken (id int PRIMARY KEY);
            CREATE VIEW seen AS TABLE debits; CREATE SCHEMA sales;
            CREATE TABLE sales.days (id int PRIMARY KEY) PARTITION BY LIST (id);
            CREATE TABLE sales.rest PARTITION OF sales.days DEFAULT; INSERT INTO sales.days VALUES (1)""")
        server.execute("CREATE TABLE taken (n int)")
        writer, reader = psycopg.connect(source.uri, autocommit=True), server.connect()
        seen = set()

        def work(n):
            writer.execute(f"INSERT INTO debits VALUES ({n}); INSERT INTO credits VALUES ({n})")
            seen.add(count := reader.execute("SELECT count(*) FROM leibrix.mirrors").fetchone()[0])
            if count:
                equal(reader.execute("SELECT (SELECT count(*) FROM debits) - count(*) FROM credits").fetchone(), (0,))

        with repeating(work):
            eventually(lambda: seen, {0})
            report = imported("shop WITH (verify_interval = '2 hours')")
            eventually(lambda: seen, {0, 3})
        failures = {"grids": "dimension", "keyless": "ALTER TABLE public.keyless REPLICA IDENTITY FULL",
                    "taken": "exists"}
        equal({name: status for name, (status, _) in report.items()},
              dict.fromkeys(["credits", "debits", "sales.days"], "CREATED") | dict.fromkeys(failures, "FAILED"))
        assert all(words in report[name][1] for name, words in failures.items()), report
        server.restart()
        server.expect("SELECT count(*) FROM debits", source.rows("SELECT count(*) FROM debits"))
        equal(server.rows("SELECT DISTINCT verify_interval FROM leibrix.mirrors"), [("2 hours",)])
        published = "SELECT tablename FROM pg_publication_tables ORDER BY 1"
        eventually(lambda: source.rows(published), [("credits",), ("days",), ("debits",)])

    @checked
    def clauses():
        """LIMIT TO, EXCEPT and INTO choose tables and names, and wrong ones are refused"""
        source.execute("""CREATE SCHEMA crm; CREATE TABLE crm.a (id int PRIMARY KEY);
            CREATE TABLE crm.b (id int PRIMARY KEY); CREATE VIEW crm.v AS TABLE crm.a""")
        equal(imported("shop.crm EXCEPT (b) INTO copy"), {"copy.a": ("CREATED", None)})
        equal(imported("shop.crm"), {"copy.a": ("EXISTS", None), "b": ("CREATED", None)})
        ((status, reason),) = imported("shop LIMIT TO (crm.v)").values()
        assert status == "FAILED" and "CREATE DATASET" in reason, reason
        for text, words in [("nowhere", "does not exist"), ("shop.none", "not a schema"), ("shop EXCEPT (c)", '"c"'),
                            ("shop WITH (refresh = '1s')", "refresh"), ("shop WITH (columns = ['id'])", "columns")]:
            server.refuses(f"IMPORT MIRRORS FROM {text}", words)
        server.execute("CREATE USER ana PASSWORD 'p'")
        server.refuses("IMPORT MIRRORS FROM shop", "permission denied", server.connect("ana"))
        (block := server.connect()).execute("BEGIN")
        server.refuses("IMPORT MIRRORS FROM shop", "transaction block", block)

    @checked
    def columns():
        """an unnamed statement follows a column that is added after Parse, unless the client knows the old ones"""
        source.execute("CREATE TABLE wide (id int PRIMARY KEY); INSERT INTO wide VALUES (1)")
        server.run("CREATE MIRROR wide FROM shop.wide;\nCREATE TABLE written (n int)")
        wire = Wire(connection := server.connect())
        parse = message(b"P", b"\0SELECT * FROM wide\0\0\0")
        bind, describe = message(b"B", b"\0\0" + struct.pack("!hhhh", 0, 0, 1, 1)), message(b"D", b"P\0")
        execute = message(b"E", b"\0\0\0\0\0") + message(b"S")

        def add_column(number):
            source.execute(f"ALTER TABLE wide ADD COLUMN c{number} int; UPDATE wide SET c{number} = 7")
            width = "SELECT count(*) FROM information_schema.columns WHERE table_name = 'wide'"
            server.expect(width, [(number,)])

        for width, earlier in (2, "SELECT 1"), (3, "BEGIN; INSERT INTO written VALUES (1)"):
            wire.exchange(message(b"Q", earlier.encode() + b"\0"), b"Z")
            wire.exchange(parse + message(b"H"), b"1")
            add_column(width)
            answers = wire.exchange(bind + describe + execute, b"Z")
            equal(answers.get(b"E"), None)
            equal([struct.unpack("!h", body[:2])[0] for body in answers[b"T"] + answers[b"D"]], [width, width])
        wire.exchange(message(b"Q", b"COMMIT\0"), b"Z")
        equal(server.rows("TABLE written"), [(1,)])
        wire.exchange(parse + bind + describe + message(b"H"), b"T")
        add_column(4)
        assert b"cached plan" in wire.exchange(execute, b"Z")[b"E"][0]
        connection.close()

    @checked
    def home():
        """a mirror gives its tenant a home in a cluster, where every session finds it"""
        source.execute("CREATE SCHEMA far; CREATE TABLE far.t (id int PRIMARY KEY); INSERT INTO far.t VALUES (1)")
        with Cluster(PROGRAM, f"{FOLDER}/cluster") as cluster:
            admin = cluster.connect()
            admin.execute(f"CREATE CATALOG distant WITH (type = 'postgres', {source.options})")
            assert failure(admin.execute, "CREATE MIRROR t FROM nowhere.far.t")
            equal(cluster.status()["homes"], [])
            admin.execute("CREATE MIRROR t FROM distant.far.t")
            cluster.home("default")
            for reader in cluster.connect(), cluster.connect():
                equal(reader.execute("TABLE t").fetchall(), [(1,)])

done()
