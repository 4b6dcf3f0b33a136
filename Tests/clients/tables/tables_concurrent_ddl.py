"""Seeded DDL and DML on a parent and a child table, from three sessions at all isolation levels.

usage: tables_concurrent_ddl.py PORT [SEEDS [FIRST]]

The seed decides the statements and whose turn it is. A statement that waits for a lock is left running while the others
go on. At the end the tables must hold exactly what was acknowledged, and every constraint must hold. Keys are never
used twice and updates only add, so the expected rows do not depend on the order of the commits.
"""
import collections
import itertools
import os
import random
import sys
from concurrent.futures import FIRST_COMPLETED, ThreadPoolExecutor, wait
from functools import partial

import psycopg
from check import check, done, equal
from statements import Client

LEVELS = ["READ COMMITTED", "REPEATABLE READ", "SERIALIZABLE"]
EXPECTED_STATES = {"40001", "40P01", "23503", "23514"}
TRANSACTIONS = 3
SEEDS = "200" if os.environ.get("LEIBRIX_SOAK") else "16"
commits = collections.Counter()


class History:
    """One seed's tables, and the effects that the server has acknowledged."""

    def __init__(self, seed):
        self.parent, self.child = f"parent{seed}", f"child{seed}"
        self.action = ["", "ON DELETE CASCADE", "INITIALLY DEFERRED", None][seed % 4]
        self.effects = [("insert", self.parent, key, 0) for key in range(3)] + [("insert", self.child, 3, 0)]

    def create(self, client):
        key = "" if self.action is None else f"REFERENCES {self.parent} {self.action}"
        client.run(f"""
            CREATE TABLE {self.parent} (id int PRIMARY KEY, ref int DEFAULT 0, n int DEFAULT 0);
            CREATE TABLE {self.child} (id int PRIMARY KEY, ref int {key}, n int DEFAULT 0);
            INSERT INTO {self.parent} VALUES (0), (1), (2); INSERT INTO {self.child} VALUES (3, 0)""")

    def statement(self, rng, key):
        """Its SQL, the kind of its effect, its table, and for DDL the effect's value."""
        table, target = rng.choice([self.parent, self.child]), rng.randrange(3)
        if rng.random() < 0.7:
            sql, kind, table = rng.choice([
                (f"INSERT INTO {table} (id, ref) VALUES ({key}, {target})", "insert", table),
                (f"INSERT INTO {self.child} (id, ref) VALUES ({key}, {target})", "insert", self.child),
                (f"UPDATE {table} SET n = n + 1 WHERE id % 3 = {target}", "add", table),
                (f"DELETE FROM {self.parent} WHERE id = {target}", "delete", self.parent),
                (f"DELETE FROM {table} WHERE id % 5 = {target}", "delete", table),
            ])
            return sql + " RETURNING id, ref", kind, table, None
        sql, kind = rng.choice([
            (f"ALTER TABLE {table} ADD c{key} int DEFAULT 1", "ddl"),
            (f"ALTER TABLE {table} ALTER n TYPE bigint", "ddl"),
            (f"ALTER TABLE {table} ALTER n SET NOT NULL", "ddl"),
            (f"CREATE INDEX ON {table} ({rng.choice(['ref', 'abs(n)'])})", "ddl"),
            (f"ALTER TABLE {table} ADD CHECK (ref + n <= {target})", "check"),
            (f"ALTER TABLE {self.child} ADD FOREIGN KEY (ref) REFERENCES {self.parent} {self.action or ''}", "key"),
        ])
        return sql, kind, table, target

    def session(self, client, rng, keys):
        """Yields after each statement."""
        for _ in range(TRANSACTIONS):
            level, effects = rng.choice(LEVELS), []
            statements = [self.statement(rng, next(keys)) for _ in range(rng.randint(1, 2))]
            try:
                yield client.run(f"BEGIN ISOLATION LEVEL {level}; SELECT * FROM snapshot_anchor")
                for sql, kind, table, value in statements:
                    result = client.run(sql)
                    effects += [(kind, table, *row) for row in (result if value is None else [(None, value)])]
                    yield result
                client.run("COMMIT")
                self.effects.extend(effects)
                commits.update((level, effect[0]) for effect in effects)
            except psycopg.Error as error:
                client.run("ROLLBACK")
                assert error.sqlstate in EXPECTED_STATES, f"{level} {statements}: {error.sqlstate} {error}"

    def of(self, kind, table):
        return [effect[2:] for effect in self.effects if effect[:2] == (kind, table)]

    def verify(self, client):
        parents = None
        for table in self.parent, self.child:
            deleted = dict(self.of("delete", table))
            added = collections.Counter(key for key, _ in self.of("add", table))
            rows = sorted((key, ref, added[key]) for key, ref in self.of("insert", table) if key not in deleted)
            if table == self.parent:
                parents = {row[0] for row in rows}
            elif self.action == "ON DELETE CASCADE":
                rows = [row for row in rows if row[1] in parents]
            elif self.action is not None or any(effect[0] == "key" for effect in self.effects):
                equal(("orphans", [row for row in rows if row[1] not in parents]), ("orphans", []))
            client.gives(f"SELECT id, ref, n FROM {table} ORDER BY id", *rows)
            client.gives(f"SELECT id FROM {table} WHERE ref = 1 ORDER BY id", *[row[0] for row in rows if row[1] == 1])
            for _, most in self.of("check", table):
                equal(("violations", [row for row in rows if row[1] + row[2] > most]), ("violations", []))


def run(seed):
    rng, history = random.Random(seed), History(seed)
    with ThreadPoolExecutor(3) as pool, Client() as a, Client() as b, Client() as c:
        history.create(a)
        idle = [
            history.session(client, random.Random(rng.random()), itertools.count(100 * number))
            for number, client in enumerate([a, b, c], 1)
        ]
        running = {}
        while idle or running:
            if idle:
                session = idle.pop(rng.randrange(len(idle)))
                running[pool.submit(next, session, None)] = session
            finished, _ = wait(running, timeout=0.03 if idle else 120, return_when=FIRST_COMPLETED)
            assert finished or idle, "all sessions wait"
            for step in finished:
                session = running.pop(step)
                if step.result() is not None:
                    idle.append(session)
        history.verify(a)
        a.run(f"DROP TABLE {history.child}, {history.parent}")


seeds, first = (int(argument) for argument in sys.argv[2:] + [SEEDS, "0"][len(sys.argv) - 2:])
with Client() as setup:
    setup.run("CREATE TABLE IF NOT EXISTS snapshot_anchor (n int)")
for seed in range(first, first + seeds):
    check(f"seed {seed}", partial(run, seed))
if seeds >= 50:
    wanted = set(itertools.product(LEVELS, ["insert", "add", "delete", "ddl"]))
    check("every level commits every kind of statement", lambda: equal(wanted - set(commits), set()))
done()
