"""What several sessions do with each other: notifications, advisory locks, ending another; keys that hold under concurrency. Runs on PostgreSQL, too."""
import contextlib
import sys
import threading
import time

import psycopg
from check import check, done, equal

dsn = f"host=127.0.0.1 port={sys.argv[1]} user=admin dbname=leibrix"


def connect(**options):
    return psycopg.connect(dsn, autocommit=True, **options)


def heard(connection, count, seconds=20):
    """The next notifications, in the order they came."""
    return [(n.channel, n.payload, n.pid) for n in connection.notifies(timeout=seconds, stop_after=count)]


def notifications():
    with connect() as a, connect() as b:
        a.execute("LISTEN news")
        a.execute('LISTEN "Other"')
        b.execute("NOTIFY news, 'one'")
        b.execute("SELECT pg_notify('Other', %s)", ("two",))
        b.execute("NOTIFY silence")
        equal(heard(a, 2), [("news", "one", b.info.backend_pid), ("Other", "two", b.info.backend_pid)])
        equal(sorted(row[0] for row in a.execute("SELECT pg_listening_channels()")), ["Other", "news"])
        # With the commit, once each, and not at all without it.
        with b.transaction():
            b.execute("NOTIFY news, 'x'")
            b.execute("NOTIFY news, 'x'")
            try:
                with b.transaction():
                    b.execute("NOTIFY news, 'undone'")
                    raise psycopg.Rollback()
            except psycopg.Rollback:
                pass
            equal(heard(a, 1, seconds=0.3), [])
            b.execute("NOTIFY news, 'y'")
        equal([n[1] for n in heard(a, 2)], ["x", "y"])
        a.execute("UNLISTEN *")
        b.execute("NOTIFY news, 'nobody'")
        equal(heard(a, 1, seconds=0.3), [])


def idle_listener_is_woken():
    with connect() as a, connect() as b:
        a.execute("LISTEN wake")
        found = []
        reader = threading.Thread(target=lambda: found.extend(heard(a, 1)))
        reader.start()
        time.sleep(0.2)
        b.execute("NOTIFY wake, 'up'")
        reader.join(20)
        equal([n[1] for n in found], ["up"])


def advisory_locks():
    with connect() as a, connect() as b:
        a.execute("SELECT pg_advisory_lock(42)")
        equal(b.execute("SELECT pg_try_advisory_lock(42)").fetchone(), (False,))
        equal(b.execute("SELECT pg_try_advisory_lock(42, 1), pg_try_advisory_lock(43)").fetchone(), (True, True))
        order = []

        def wait():
            b.execute("SELECT pg_advisory_lock(42)")
            order.append("taken")

        waiter = threading.Thread(target=wait)
        waiter.start()
        time.sleep(0.3)
        order.append("released")
        equal(a.execute("SELECT pg_advisory_unlock(42)").fetchone(), (True,))
        waiter.join(20)
        equal(order, ["released", "taken"])
        b.execute("SELECT pg_advisory_unlock_all()")
        # Shared holders bear each other; a transaction's go with it.
        with a.transaction():
            a.execute("SELECT pg_advisory_xact_lock_shared(7)")
            equal(b.execute("SELECT pg_try_advisory_lock_shared(7), pg_try_advisory_lock(7)").fetchone(), (True, False))
        equal(b.execute("SELECT pg_try_advisory_lock(7)").fetchone(), (True,))
    with connect() as c:
        equal(c.execute("SELECT pg_try_advisory_lock(7)").fetchone(), (True,))


def advisory_deadlock():
    with connect() as a, connect() as b:
        a.execute("SELECT pg_advisory_lock(1)")
        b.execute("SELECT pg_advisory_lock(2)")
        errors = []

        def other():
            try:
                b.execute("SELECT pg_advisory_lock(1)")
            except psycopg.Error as error:
                errors.append(error.sqlstate)
            b.execute("SELECT pg_advisory_unlock_all()")

        thread = threading.Thread(target=other)
        thread.start()
        time.sleep(0.3)
        try:
            a.execute("SELECT pg_advisory_lock(2)")
        except psycopg.Error as error:
            errors.append(error.sqlstate)
        a.execute("SELECT pg_advisory_unlock_all()")
        thread.join(20)
        equal(errors, ["40P01"])


def lock_timeout():
    with connect() as a, connect() as b:
        a.execute("SELECT pg_advisory_lock(9)")
        b.execute("SET lock_timeout = '100ms'")
        try:
            b.execute("SELECT pg_advisory_lock(9)")
            raise AssertionError("taken twice")
        except psycopg.Error as error:
            equal(error.sqlstate, "55P03")


def ending_another():
    with connect() as a:
        b = connect()
        equal(a.execute("SELECT pg_terminate_backend(%s)", (b.info.backend_pid,)).fetchone(), (True,))
        try:
            for _ in range(50):
                b.execute("SELECT 1")
                time.sleep(0.05)
            raise AssertionError("still there")
        except psycopg.OperationalError:
            pass
        busy = connect()
        pid = busy.info.backend_pid
        busy.pgconn.send_query(b"SELECT pg_sleep(600)")
        while not a.execute("SELECT 1 FROM pg_stat_activity WHERE pid = %s AND state = 'active'", (pid,)).fetchone():
            pass
        a.execute("SELECT pg_terminate_backend(%s)", (pid,))
        result = busy.pgconn.get_result()
        equal([result.error_field(field) for field in (psycopg.pq.DiagnosticField.SQLSTATE, psycopg.pq.DiagnosticField.SEVERITY)], [b"57P01", b"FATAL"])
        equal(a.execute("SELECT pg_cancel_backend(1)").fetchone()[0] in (True, False), True)


def one_of_each():
    """A partial unique index over an expression, and a key that is looked at late, with many writers."""
    with connect() as c:
        c.execute("DROP TABLE IF EXISTS sessions_t")
        c.execute("CREATE TABLE sessions_t (id serial PRIMARY KEY, mail text, gone boolean DEFAULT false, late int UNIQUE DEFERRABLE INITIALLY DEFERRED)")
        c.execute("CREATE UNIQUE INDEX ON sessions_t (lower(mail)) WHERE NOT gone")
    states = []

    def write(number):
        with connect() as c:
            for i in range(12):
                try:
                    with c.transaction():
                        c.execute("INSERT INTO sessions_t (mail, late) VALUES (%s, %s)", (("A" if number % 2 else "a") + str(i), i))
                except psycopg.Error as error:
                    states.append(error.sqlstate)

    threads = [threading.Thread(target=write, args=(n,)) for n in range(4)]
    for thread in threads:
        thread.start()
    for thread in threads:
        thread.join(100)
    equal(set(states) <= {"23505", "40P01", "40001"}, True)
    with connect() as c:
        equal(c.execute("SELECT count(*), count(DISTINCT lower(mail)), count(DISTINCT late) FROM sessions_t").fetchone()[0] <= 12, True)
        equal(c.execute("SELECT count(*) = count(DISTINCT lower(mail)) AND count(*) = count(DISTINCT late) FROM sessions_t").fetchone(), (True,))
        c.execute("DROP TABLE sessions_t")


def defaults_ask_their_own_session():
    """A statement planned for one session runs for another."""
    with connect() as c:
        c.execute("DROP TABLE IF EXISTS sessions_d")
        c.execute("CREATE TABLE sessions_d (id serial PRIMARY KEY, v text, pid int DEFAULT pg_backend_pid())")
    for _ in range(3):
        with connect() as c:
            for _ in range(2):
                c.execute("INSERT INTO sessions_d (v) VALUES (%s)", ("x",))
            equal(c.execute("SELECT lastval() = max(id), max(pid) FILTER (WHERE id = lastval()) FROM sessions_d").fetchone(), (True, c.info.backend_pid))
    with connect() as c:
        c.execute("DROP TABLE sessions_d")


def a_schema_for_each_customer():
    """The driver prepares by itself, and keeps its statements when search_path changes."""
    with connect(prepare_threshold=0) as c:
        for name in "sessions_a", "sessions_b":
            c.execute(f"CREATE SCHEMA {name} CREATE TABLE t (id int PRIMARY KEY, v text)")
        for number in range(6):
            name = "sessions_" + "ab"[number % 2]
            c.execute(f"SET search_path = {name}")
            c.execute("INSERT INTO t VALUES (%s, %s)", (number // 2, name))
            equal(c.execute("SELECT v FROM t WHERE id = %s", (number // 2,)).fetchall(), [(name,)])
        c.execute("DROP SCHEMA sessions_a, sessions_b CASCADE")


def a_function_that_is_being_replaced():
    """What another transaction is making of it reads no more than its caller may."""
    define = "CREATE OR REPLACE FUNCTION sessions_f.sessions_value() RETURNS text LANGUAGE sql AS 'SELECT v FROM sessions_f.%s'"
    with connect() as owner, connect() as caller:
        owner.execute("CREATE SCHEMA sessions_f; CREATE TABLE sessions_f.shown AS SELECT 'shown' AS v; CREATE TABLE sessions_f.hidden AS SELECT 'hidden' AS v")
        owner.execute("CREATE ROLE sessions_caller; GRANT USAGE ON SCHEMA sessions_f TO sessions_caller; GRANT SELECT ON sessions_f.shown TO sessions_caller")
        owner.execute(define % "shown")
        caller.execute("SET ROLE sessions_caller")
        equal(caller.execute("SELECT sessions_f.sessions_value()").fetchone(), ("shown",))
        with owner.transaction(force_rollback=True), contextlib.suppress(psycopg.errors.InsufficientPrivilege):
            owner.execute(define % "hidden")
            equal(caller.execute("SELECT sessions_f.sessions_value()").fetchone(), ("shown",))
        owner.execute("DROP SCHEMA sessions_f CASCADE; DROP ROLE sessions_caller")


def starting_over():
    with connect() as c:
        c.execute("CREATE DATABASE sessions_anew")
        with connect(dbname="sessions_anew") as other:
            for _ in range(2):
                other.execute("CREATE TYPE mood AS ENUM ('ok'); CREATE TABLE t (id serial, m mood); CREATE VIEW v AS TABLE t; INSERT INTO t (m) VALUES ('ok')")
                equal(other.execute("TABLE v").fetchall(), [(1, "ok")])
                other.execute("DROP SCHEMA public CASCADE; CREATE SCHEMA public")
        c.execute("DROP DATABASE sessions_anew WITH (FORCE)")


for function in [
    notifications, idle_listener_is_woken, advisory_locks, advisory_deadlock, lock_timeout, ending_another, one_of_each, defaults_ask_their_own_session,
    a_schema_for_each_customer, a_function_that_is_being_replaced, starting_over,
]:
    check(function.__name__.replace("_", " "), function)
done()
