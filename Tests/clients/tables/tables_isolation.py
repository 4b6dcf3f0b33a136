"""DDL and constraints against rows that are newer than a transaction's snapshot. Runs on PostgreSQL, too."""
import contextlib
import itertools
import time
from concurrent.futures import ThreadPoolExecutor
from functools import partial

from check import check, checked, done
from statements import Client

SCHEMA = """
CREATE TYPE mood{n} AS ENUM ('sad'); CREATE DOMAIN amount{n} AS int; CREATE TABLE other (n int);
CREATE TABLE t (id int PRIMARY KEY, v int, m mood{n}, doc jsonb, a amount{n} DEFAULT 1);
INSERT INTO t VALUES (1, 10), (2, 20);
CREATE TABLE parts (k int) PARTITION BY LIST (k); CREATE TABLE part1 PARTITION OF parts FOR VALUES IN (1);
"""
WRITES = "INSERT INTO t VALUES (3, 30); UPDATE t SET v = 11 WHERE id = 1; DELETE FROM t WHERE id = 2"
numbers = itertools.count()


@contextlib.contextmanager
def sessions(setup="", level="REPEATABLE READ"):
    """One with a snapshot and one without, in a schema of their own, and the number in its types' names."""
    n = next(numbers)
    with Client() as old, Client() as new:
        new.run(f"CREATE SCHEMA iso{n}; SET search_path = iso{n}")
        new.run(SCHEMA.format(n=n) + setup)
        old.run(f"SET search_path = iso{n}")
        old.run(f"BEGIN ISOLATION LEVEL {level}; SELECT count(*) FROM other, generate_series(1, 2)")
        yield old, new, n


def keeps_rows(ddl):
    with sessions() as (old, new, n):
        new.run(WRITES + "; INSERT INTO other VALUES (1)")
        old.run(ddl.format(n=n))
        old.gives("SELECT count(*) FROM other", 0)
        old.gives("SELECT id FROM t WHERE v = 10", *old.column("SELECT id FROM t WHERE v + 0 = 10"))
        old.run("COMMIT")
        new.gives("SELECT id, v FROM t ORDER BY id", (1, 11), (3, 30))


for ddl in [
    "ALTER TABLE t ADD note text", "ALTER TABLE t ALTER v TYPE bigint", "ALTER TABLE t DROP doc",
    "ALTER TYPE mood{n} ADD VALUE 'glad'", "CREATE INDEX ON t (v)", "CREATE INDEX ON t (abs(v))",
    "CREATE INDEX ON t (v) WHERE v > 0", "CREATE INDEX ON t USING gin (doc)",
]:
    check(f"keeps committed rows: {ddl}", partial(keeps_rows, ddl))


def conflict(setup, committed, late, states):
    with sessions(setup) as (old, new, n):
        new.run(committed.format(n=n))
        old.refuses(late.format(n=n) + "; COMMIT", *states.split())


CHILD = "CREATE TABLE c (id int REFERENCES t {})"
NEW_CHILD, DELETE = "INSERT INTO c VALUES (1)", "DELETE FROM t WHERE id = 1"
for case in [
    (CHILD.format(""), NEW_CHILD, DELETE, "23503"),
    (CHILD.format(""), NEW_CHILD, "UPDATE t SET id = 9 WHERE id = 1", "23503"),
    (CHILD.format("INITIALLY DEFERRED"), NEW_CHILD, DELETE, "23503"),
    (CHILD.format("ON DELETE CASCADE"), NEW_CHILD, DELETE, "40001"),
    (CHILD.format("ON DELETE SET NULL"), NEW_CHILD, DELETE, "40001"),
    (CHILD.format(""), DELETE, NEW_CHILD, "40001"),
    (CHILD.format(""), "ALTER TABLE c ALTER id SET NOT NULL; " + NEW_CHILD, DELETE, "23503 40001"),
    ("", CHILD.format("") + "; " + NEW_CHILD, DELETE, "23503 40001"),
    ("", CHILD.format("") + "; " + NEW_CHILD, "TRUNCATE t", "0A000"),
    ("", WRITES, "ALTER TABLE t ADD CHECK (v < 30)", "23514"),
    ("", "INSERT INTO t VALUES (3)", "ALTER TABLE t ALTER v SET NOT NULL", "23502"),
    ("", "INSERT INTO t VALUES (3, 10)", "CREATE UNIQUE INDEX ON t (v)", "23505"),
    ("", "UPDATE t SET a = -1", "ALTER DOMAIN amount{n} ADD CHECK (VALUE > 0)", "23514"),
    ("CREATE TABLE c (id int)", "INSERT INTO c VALUES (7)", "ALTER TABLE c ADD FOREIGN KEY (id) REFERENCES t", "23503"),
    ("CREATE TABLE c (id int); " + NEW_CHILD, DELETE, "ALTER TABLE c ADD FOREIGN KEY (id) REFERENCES t", "23503"),
    ("", "ALTER TABLE t ADD CHECK (v < 30)", "INSERT INTO t VALUES (3, 30)", "23514 40001"),
    ("", "ALTER DOMAIN amount{n} ADD CHECK (VALUE > 0)", "UPDATE t SET a = -1", "23514 40001"),
    ("", "DROP TABLE part1", "INSERT INTO parts VALUES (1)", "23514 40001"),
    ("CREATE TABLE rest PARTITION OF parts DEFAULT", "INSERT INTO parts VALUES (2)",
     "CREATE TABLE part2 PARTITION OF parts FOR VALUES IN (2)", "23514"),
]:
    check(f"after {case[1]}: {case[2]}", partial(conflict, *case))


@checked
def partitions():
    """ATTACH and DETACH move the latest rows"""
    with sessions("CREATE TABLE part2 (k int)") as (old, new, _):
        new.run("INSERT INTO parts VALUES (1); INSERT INTO part2 VALUES (2)")
        old.run("ALTER TABLE parts DETACH PARTITION part1")
        old.run("ALTER TABLE parts ATTACH PARTITION part2 FOR VALUES IN (2); COMMIT")
        new.gives("SELECT k FROM part1", 1)
        new.gives("SELECT k FROM parts", 2)


@checked
def unrelated():
    """DDL that adds no constraint does not fail a writer"""
    with sessions() as (old, new, _):
        new.run("CREATE INDEX ON t (v); COMMENT ON TABLE t IS 'x'; CREATE TABLE more (n int CHECK (n > 0))")
        old.run("INSERT INTO t VALUES (3, 30); COMMIT")
        new.gives("SELECT id FROM t WHERE v = 30", 3)


@checked
def waiting():
    """an ALTER that waits for a writer keeps that writer's commit"""
    with sessions() as (old, new, _), ThreadPoolExecutor() as pool:
        old.run("COMMIT; SET default_transaction_isolation = 'repeatable read'")
        new.run("BEGIN; " + WRITES)
        alter = pool.submit(old.run, "ALTER TABLE t ADD note text")
        while not alter.done() and not new.column("SELECT 1 FROM pg_locks WHERE NOT granted"):
            time.sleep(0.01)
        new.run("COMMIT")
        alter.result()
        new.gives("SELECT id, v FROM t ORDER BY id", (1, 11), (3, 30))


@checked
def read_then_insert():
    """SERIALIZABLE: a key that was read as free is 40001, any other a duplicate"""
    for read, state in [("* FROM t WHERE id = 3", "40001"), ("max(id) FROM t", "40001"), ("1", "23505")]:
        with sessions(level="SERIALIZABLE") as (old, new, _):
            old.run(f"SELECT {read}")
            new.run(f"BEGIN ISOLATION LEVEL SERIALIZABLE; SELECT {read}; INSERT INTO t VALUES (3); COMMIT")
            old.refuses("INSERT INTO t VALUES (3)", state)


done()
