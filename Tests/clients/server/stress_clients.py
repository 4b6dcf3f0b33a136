"""The data and the clients of mixed_stress.py. A seed fixes each client's actions, though not how they interleave."""

import contextlib
import os
import random
import sys
import threading
import time
from collections import Counter
from pathlib import Path

from check import equal
from load import value
from own_server import lakes, psycopg

sys.path.append(str(Path(__file__).resolve().parents[3] / "benchmarks"))
from applications import answers  # noqa: E402
from applications.lake import write_lake  # noqa: E402
from applications.workload import Draw  # noqa: E402
from applications.workloads import GENERATED  # noqa: E402

SCALE = 0.005
TICK_ROWS, ACCOUNTS = 40_000, 50
# The benchmarks' data is too small here to earn background work, so these relations and tiles provoke it.
LOGS = """SELECT i AS id, (hash(i) % 4000)::INT AS customer, 'https://shop.example/item/' || hash(-i) % 100000 AS url,
    (i % 9)::INT AS qty FROM range(300000) r(i)"""
REPORT = """CREATE VIEW report AS SELECT id, qty, md5(repeat(url, 20)) AS token,
    rank() OVER (PARTITION BY customer ORDER BY id) AS visit FROM logs WHERE id < 20000"""
STORED_TILE = "SELECT qty, max(token), sum(visit) FROM report WHERE id > {} GROUP BY 1"
TILES = [
    STORED_TILE,
    "SELECT count(*) FROM logs WHERE url LIKE '%{}%'",
    "SELECT sum(qty) FROM logs WHERE customer = {}",
    "SELECT part, sum(version), count(*) FROM ticks WHERE id > {} GROUP BY 1",
    "SELECT qty, sum(balance) FROM logs JOIN accounts ON accounts.id = customer WHERE logs.id > {} GROUP BY 1",
]
# About 1.5 MB, which the result cache accepts.
EXPORT = "SELECT id, repeat(url, 25) FROM logs WHERE id BETWEEN {0} AND {0} + 1900"
ENDLESS = "SELECT max(md5(a.url || b.id)) FROM logs a, ticks b"


class Scene:
    """What the clients share."""

    def __init__(self, server, folder, workloads):
        self.server, self.lake, self.templates = server, f"{folder}/lake", []
        self.refreshing, self.defining, self.version = threading.Lock(), threading.Lock(), 0
        os.makedirs(self.lake)
        for name in workloads:
            workload = GENERATED[name](SCALE)
            for file in write_lake(workload, Path(folder)).iterdir():
                file.rename(f"{self.lake}/{file.name}")
            self.templates += workload.templates.items()
        self.write("logs", LOGS)
        self.write_ticks()
        server.execute(f"CREATE CATALOG lake WITH (type = 'parquet', uri = 'file://{self.lake}')")
        server.execute("IMPORT DATASETS FROM lake INTO public")
        for sql in (
            *(f"REFRESH DATASET {file.stem}" for file in Path(self.lake).iterdir()),
            *(view for name in workloads for view in GENERATED[name](SCALE).views),
            REPORT,
            "CREATE TABLE accounts (id int PRIMARY KEY, balance int)",
            f"INSERT INTO accounts SELECT n, 0 FROM generate_series(1, {ACCOUNTS}) n",
            "CREATE TABLE journal (client int, n int)",
            "CREATE USER viewer",
            "GRANT SELECT ON ticks TO viewer",
            "CREATE POLICY own ON ticks TO viewer USING (part = 0)",
        ):
            server.execute(sql)

    def write(self, name, rows):
        with lakes.duckdb.connect() as writer:
            writer.execute(f"COPY ({rows}) TO '{self.lake}.next' (FORMAT parquet)")
        os.rename(f"{self.lake}.next", f"{self.lake}/{name}.parquet")

    def write_ticks(self):
        self.version += 1
        self.write("ticks", f"SELECT i AS id, i % 4 AS part, {self.version} AS version FROM range({TICK_ROWS}) r(i)")


class Client:
    # Each action is a method.
    WEIGHTS = {
        "benchmark": 6, "tile": 8, "export": 4, "compare": 3, "heavy": 1, "refresh": 1, "transfer": 2, "append": 1,
        "define": 1, "policy": 1, "cursor": 2, "cancel": 1, "time_out": 1, "vanish": 1,
    }  # fmt: skip

    def __init__(self, scene, number, seed):
        self.scene, self.number, self.random = scene, number, random.Random(f"{seed} {number}")
        self.session, self.counts, self.journal_rows = scene.server.connect(), Counter(), 0

    def step(self):
        (action,) = self.random.choices(list(self.WEIGHTS), self.WEIGHTS.values())
        try:
            getattr(self, action)()
            self.counts[action] += 1
        except psycopg.errors.OutOfMemory:
            self.counts["without memory"] += 1
        except Exception as error:
            raise AssertionError(f"client {self.number}, {action}: {error!r}") from error

    def answer(self, sql):
        cursor = self.session.execute(sql)
        return answers.Answer.of((column.name for column in cursor.description), cursor.fetchall())

    def benchmark_text(self):
        name, template = self.random.choice(self.scene.templates)
        query = template(Draw(name, self.random.randrange(20), 0))
        return getattr(query, "sql", query)

    def tile_text(self):
        return self.random.choice(TILES).format(self.random.randrange(4000))

    def benchmark(self):
        self.session.execute(self.benchmark_text())

    def tile(self):
        self.session.execute(self.tile_text())

    def export(self):
        equal(self.session.execute(EXPORT.format(self.random.randrange(1, 200_000))).rowcount, 1901)

    def heavy(self):
        shift = self.random.randrange(10**6)
        sql = f"SELECT median(id + n + {shift}) FROM logs, generate_series(1, 6) g(n)"
        equal(value(self.session, sql), shift + 150_003)

    def compare(self):
        sql = self.random.choice([self.benchmark_text, self.tile_text])()
        # Only what changes needs one snapshot for both runs. Outside a block more caches are in play.
        ours = None if "ticks" in sql or "accounts" in sql else self.answer(sql)
        with self.session.transaction():
            self.session.execute("SET TRANSACTION ISOLATION LEVEL REPEATABLE READ")
            ours = ours or self.answer(sql)
            self.session.execute("SET LOCAL reference_mode = on")
            reference = self.answer(sql)
            if difference := answers.difference(ours, reference):
                unlimited = self.answer(answers.FINAL_LIMIT.sub("", sql))
                assert answers.differs_only_in_ties(sql, ours, reference, unlimited), f"{difference}: {sql}"

    def refresh(self):
        with self.scene.refreshing:
            self.scene.write_ticks()
            self.session.execute("REFRESH DATASET ticks")
            versions = self.answer("SELECT version, count(*) FROM ticks GROUP BY 1").rows
            equal(versions, [(self.scene.version, TICK_ROWS)])

    def transfer(self):
        # Rows are locked in the order of their keys, so no deadlock is expected.
        keys = sorted(self.random.sample(range(1, ACCOUNTS + 1), 2))
        with self.session.transaction():
            for key, amount in zip(keys, (5, -5), strict=True):
                self.session.execute("UPDATE accounts SET balance = balance + %s WHERE id = %s", [amount, key])
        equal(value(self.session, "SELECT sum(balance) FROM accounts"), 0)

    def append(self):
        if self.journal_rows > 10_000:
            self.journal_rows -= self.session.execute(f"DELETE FROM journal WHERE client = {self.number}").rowcount
        self.session.execute(f"INSERT INTO journal SELECT {self.number}, id FROM ticks WHERE id < 3000")
        self.journal_rows += 3000
        equal(value(self.session, f"SELECT count(*) FROM journal WHERE client = {self.number}"), self.journal_rows)

    def define(self):
        name = f"scratch_{self.number}"
        self.session.execute(f"DROP TABLE IF EXISTS {name}")
        self.session.execute(f"CREATE TABLE {name} AS SELECT id FROM ticks WHERE id < 1000")
        self.session.execute(f"ALTER TABLE {name} ADD COLUMN n int DEFAULT 2; CREATE INDEX ON {name} (id)")
        equal(value(self.session, f"SELECT sum(n) FROM {name}"), 2000)

    def policy(self):
        part = self.random.randrange(4)
        with self.scene.defining:
            self.session.execute(f"ALTER POLICY own ON ticks USING (part = {part})")
            with self.session.transaction():
                self.session.execute("SET LOCAL ROLE viewer")
                equal(self.answer("SELECT part, count(*) FROM ticks GROUP BY 1").rows, [(part, TICK_ROWS // 4)])

    def open_cursor(self):
        sql = self.random.choice(["SELECT * FROM logs JOIN ticks USING (id)", "SELECT * FROM ticks ORDER BY -id"])
        self.session.execute(f"DECLARE page NO SCROLL CURSOR FOR {sql}")
        rows = self.random.choice([1, 5000])
        equal(self.session.execute(f"FETCH {rows} FROM page").rowcount, rows)

    def cursor(self):
        with self.session.transaction():
            self.open_cursor()

    def cancel(self):
        # A cancel request may arrive late, so the connection is not used again.
        with contextlib.closing(self.scene.server.connect()) as session:
            session.pgconn.send_query(ENDLESS.encode())
            pause = self.random.uniform(0.02, 0.3)
            while session.pgconn.is_busy():
                time.sleep(pause)
                session.cancel_safe()
                session.pgconn.consume_input()
            state = session.pgconn.get_result().error_field(psycopg.pq.DiagnosticField.SQLSTATE)
            assert state in (b"57014", b"53200"), state

    def time_out(self):
        sql = self.random.choice([ENDLESS, f"INSERT INTO journal SELECT {self.number}, length(({ENDLESS}))"])
        with contextlib.suppress(psycopg.errors.QueryCanceled), self.session.transaction():
            self.session.execute(f"SET LOCAL statement_timeout = {self.random.randint(1, 400)}; {sql}")
            raise AssertionError("it did not time out")

    def vanish(self):
        try:
            self.session.execute(f"BEGIN; INSERT INTO journal VALUES ({self.number}, 0)")
            self.open_cursor()
            self.session.pgconn.send_query(self.random.choice([ENDLESS, "SELECT * FROM logs"]).encode())
            time.sleep(self.random.uniform(0, 0.1))
        finally:
            self.session.close()
            self.session = self.scene.server.connect()
