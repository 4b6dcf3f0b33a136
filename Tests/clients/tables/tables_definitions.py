"""Definitions made by several sessions at a time: who waits for whom, and what comes of it. Runs on PostgreSQL, too."""
import sys
import threading
import time

import psycopg
from check import check, done, equal

dsn = f"host=127.0.0.1 port={sys.argv[1]} user=admin dbname=leibrix"


def connect():
    connection = psycopg.connect(dsn, autocommit=True)
    connection.execute("SET lock_timeout = '20s'")
    return connection


class Waiting:
    """A statement on a thread of its own, which is known to wait for another session."""

    def __init__(self, connection, sql, parameters=None):
        self.error = None
        self.thread = threading.Thread(target=self.run, args=(connection, sql, parameters))
        self.thread.start()
        with connect() as watcher:
            for _ in range(1000):
                pid = connection.info.backend_pid
                if watcher.execute("SELECT count(*) FROM pg_locks WHERE NOT granted AND pid = %s", (pid,)).fetchone()[0]:
                    return
                if not self.thread.is_alive():
                    raise AssertionError(f"{sql} did not wait: {self.error}")
                time.sleep(0.01)
        raise AssertionError(f"{sql} neither waits nor ends")

    def run(self, connection, sql, parameters):
        try:
            connection.execute(sql, parameters)
        except psycopg.Error as error:
            self.error = error

    def end(self):
        self.thread.join(20)
        return self.error.sqlstate if self.error else None


def dropped(*names):
    with connect() as c:
        for name in names:
            c.execute(f"DROP TABLE IF EXISTS {name} CASCADE")


def different_names_do_not_wait():
    with connect() as a, connect() as b:
        b.execute("SET lock_timeout = '5s'")
        with a.transaction():
            a.execute("CREATE TABLE d_one (n int PRIMARY KEY)")
            with b.transaction():
                b.execute("CREATE TABLE d_two (n serial)")
                b.execute("CREATE VIEW d_view AS SELECT n FROM d_two")
                b.execute("CREATE SCHEMA d_schema")
            # What others have committed since is there beside what is not committed yet.
            a.execute("INSERT INTO d_two VALUES (3)")
            a.execute("INSERT INTO d_one SELECT n FROM d_view")
            equal(a.execute("SELECT count(*) FROM pg_class WHERE relname IN ('d_one', 'd_two', 'd_view')").fetchone(), (3,))
            equal(b.execute("SELECT to_regclass('d_one')").fetchone(), (None,))
        equal(b.execute("SELECT n FROM d_one").fetchone(), (3,))
        b.execute("DROP SCHEMA d_schema")
    dropped("d_one", "d_two")


def the_same_name_waits():
    with connect() as a, connect() as b:
        with a.transaction():
            a.execute("CREATE TABLE d_same (n int)")
            other = Waiting(b, "CREATE TABLE d_same (m int)")
        equal(other.end() in ("42P07", "23505"), True)
        try:
            with a.transaction():
                a.execute("DROP TABLE d_same")
                other = Waiting(b, "ALTER TABLE d_same ADD COLUMN m int")
                raise psycopg.Rollback()
        except psycopg.Rollback:
            pass
        equal(other.end(), None)
        with a.transaction():
            a.execute("DROP TABLE d_same")
            other = Waiting(b, "DROP TABLE d_same")
        equal(other.end(), "42P01")


def two_alterations_both_hold():
    with connect() as a, connect() as b:
        a.execute("CREATE TABLE d_alter (n int)")
        a.execute("INSERT INTO d_alter VALUES (1)")
        with a.transaction():
            a.execute("ALTER TABLE d_alter ADD COLUMN x int DEFAULT 7")
            other = Waiting(b, "ALTER TABLE d_alter ADD COLUMN y int DEFAULT 8")
        equal(other.end(), None)
        equal(a.execute("SELECT * FROM d_alter").fetchall(), [(1, 7, 8)])
        with a.transaction():
            a.execute("ALTER TABLE d_alter RENAME COLUMN x TO z")
            other = Waiting(b, "ALTER TABLE d_alter ALTER COLUMN x SET NOT NULL")
        equal(other.end(), "42703")
    dropped("d_alter")


def writers_follow_an_alteration():
    """What waited for ALTER TABLE knows the table as it is then."""
    with connect() as a, connect() as b:
        a.execute("CREATE TABLE d_parent (id int PRIMARY KEY)")
        a.execute("CREATE TABLE d_write (id int PRIMARY KEY, n int)")
        a.execute("INSERT INTO d_parent VALUES (1), (2)")
        a.execute("INSERT INTO d_write VALUES (1, 1)")
        with a.transaction():
            a.execute("ALTER TABLE d_write ADD COLUMN m int DEFAULT 5, ADD CHECK (n < 100)")
            other = Waiting(b, "INSERT INTO d_write (id, n) VALUES (2, 2)")
        equal(other.end(), None)
        with a.transaction():
            a.execute("ALTER TABLE d_write ADD CHECK (n > 0)")
            other = Waiting(b, "UPDATE d_write SET n = -n")
        equal(other.end(), "23514")
        equal(a.execute("SELECT * FROM d_write ORDER BY id").fetchall(), [(1, 1, 5), (2, 2, 5)])
        # A new foreign key holds for whoever deletes what it references, from the start.
        with a.transaction():
            a.execute("ALTER TABLE d_write ADD FOREIGN KEY (id) REFERENCES d_parent")
            other = Waiting(b, "DELETE FROM d_parent WHERE id = 2")
        equal(other.end(), "23503")
        with a.transaction():
            a.execute("INSERT INTO d_parent VALUES (3)")
            other = Waiting(b, "CREATE TABLE d_child (id int REFERENCES d_parent)")
        equal(other.end(), None)
    dropped("d_child", "d_write", "d_parent")


def what_stands_on_a_table_is_seen():
    with connect() as a, connect() as b:
        a.execute("CREATE TABLE d_base (id int PRIMARY KEY)")
        with a.transaction():
            a.execute("CREATE VIEW d_reads AS SELECT id FROM d_base")
            other = Waiting(b, "DROP TABLE d_base")
        equal(other.end(), "2BP01")
    dropped("d_base")


def a_wait_is_bounded():
    with connect() as a, connect() as b:
        a.execute("CREATE TABLE d_bound (n int)")
        b.execute("SET lock_timeout = '100ms'")
        with a.transaction():
            a.execute("ALTER TABLE d_bound ADD COLUMN m int")
            for sql in ["DROP TABLE d_bound", "INSERT INTO d_bound VALUES (1)"]:
                try:
                    b.execute(sql)
                    raise AssertionError("it did not wait")
                except psycopg.errors.LockNotAvailable:
                    pass
            held = b.execute(
                "SELECT mode FROM pg_locks WHERE locktype = 'relation' AND relation = 'd_bound'::regclass AND granted AND pid = %s",
                (a.info.backend_pid,)).fetchall()
            equal(("AccessExclusiveLock",) in held, True)
            # A cancel request reaches a statement that waits.
            b.execute("SET lock_timeout = 0")
            other = Waiting(b, "ALTER TABLE d_bound ADD COLUMN k int")
            b.cancel()
            equal(other.end(), "57014")
    dropped("d_bound")


def advisory_locks_are_shown():
    with connect() as a, connect() as b:
        a.execute("SELECT pg_advisory_lock(4294967298)")
        a.execute("SELECT pg_advisory_lock_shared(3, 4)")
        rows = b.execute(
            "SELECT classid::int, objid::int, objsubid, mode, granted FROM pg_locks WHERE locktype = 'advisory' AND pid = %s ORDER BY objsubid",
            (a.info.backend_pid,)).fetchall()
        equal(rows, [(1, 2, 1, "ExclusiveLock", True), (3, 4, 2, "ShareLock", True)])


def temporary_tables_hold_nobody_up():
    with connect() as a, connect() as b:
        b.execute("SET lock_timeout = '5s'")
        with a.transaction():
            a.execute("CREATE TEMP TABLE work (n serial, v text)")
            a.execute("INSERT INTO work (v) VALUES ('x'), ('y')")
            a.execute("CREATE TEMP TABLE more ON COMMIT DROP AS SELECT n * 10 AS n FROM work")
            with b.transaction():
                b.execute("CREATE TEMP TABLE work AS SELECT 7 AS n")
                b.execute("CREATE TABLE d_w (n int)")
            equal(a.execute("SELECT sum(work.n), sum(more.n) FROM work, more").fetchone(), (6, 60))
        equal(b.execute("SELECT n FROM work").fetchone(), (7,))
        equal(a.execute("SELECT count(*), to_regclass('more') FROM work").fetchone(), (2, None))
        b.execute("DROP TABLE d_w")
        with a.transaction():
            try:
                with a.transaction():
                    a.execute("CREATE TEMP TABLE gone AS SELECT 1 AS n")
                    with b.transaction():
                        b.execute("CREATE TABLE d_w (n int)")
                    raise psycopg.Rollback()
            except psycopg.Rollback:
                pass
            a.execute("CREATE TEMP TABLE gone (n int)")
            equal(a.execute("SELECT count(*) FROM gone, d_w").fetchone(), (0,))
        b.execute("DROP TABLE d_w")


for function in [
    different_names_do_not_wait, the_same_name_waits, two_alterations_both_hold, writers_follow_an_alteration, what_stands_on_a_table_is_seen,
    a_wait_is_bounded, advisory_locks_are_shown, temporary_tables_hold_nobody_up,
]:
    check(function.__name__.replace("_", " "), function)
done()
