"""CREATE DATABASE and what test runners and migrations do with it. Runs on PostgreSQL, too."""
import sys

import psycopg
from check import check, done, equal

port = sys.argv[1]


def connect(database="postgres"):
    return psycopg.connect(f"host=127.0.0.1 port={port} user=admin dbname={database}", autocommit=True)


def state(connection, sql):
    try:
        connection.execute(sql)
    except psycopg.Error as error:
        return error.sqlstate


def databases(connection):
    return [row[0] for row in connection.execute("SELECT datname FROM pg_database WHERE datname LIKE 'app%' ORDER BY 1")]


def a_database_has_its_own_tables():
    with connect() as home:
        home.execute("CREATE DATABASE app_one ENCODING 'utf8' TEMPLATE template1")
        home.execute('CREATE DATABASE "app Two" WITH OWNER = admin')
        equal(databases(home), ["app Two", "app_one"])
        equal(state(home, "CREATE DATABASE app_one"), "42P04")
        home.execute("DROP TABLE IF EXISTS shared_name")
        home.execute("CREATE TABLE shared_name (n int)")
        with connect("app_one") as one, connect("'app Two'") as two:
            equal(one.execute("SELECT current_database(), to_regclass('shared_name')").fetchone(), ("app_one", None))
            one.execute("CREATE TABLE shared_name (v text PRIMARY KEY)")
            one.execute("CREATE TYPE mood AS ENUM ('sad', 'glad')")
            one.execute("INSERT INTO shared_name VALUES ('mine')")
            two.execute("CREATE TABLE shared_name (a int, b int)")
            equal(one.execute("SELECT * FROM shared_name").fetchall(), [("mine",)])
            equal(len(two.execute("SELECT * FROM information_schema.columns WHERE table_name = 'shared_name'").fetchall()), 2)
            equal(state(one, "SELECT * FROM leibrix.public.shared_name"), "0A000")
            equal(state(one, "DROP DATABASE app_one"), "55006")
        home.execute("DROP TABLE shared_name")


def one_can_be_copied():
    with connect() as home:
        home.execute("CREATE DATABASE app_copy WITH TEMPLATE app_one")
        with connect("app_copy") as copy, connect("app_one") as one:
            equal(copy.execute("SELECT * FROM shared_name").fetchall(), [("mine",)])
            copy.execute("INSERT INTO shared_name VALUES ('other')")
            equal(state(copy, "INSERT INTO shared_name VALUES ('mine')"), "23505")
            equal(one.execute("SELECT count(*) FROM shared_name").fetchone(), (1,))


def dropping():
    with connect() as home:
        with connect("app_one") as one:
            one.execute("SELECT 1")
            equal(state(home, "DROP DATABASE app_one"), "55006")
            # As SQLAlchemy's tools end the others first.
            home.execute(
                "SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE datname = 'app_one' AND pid <> pg_backend_pid()")
            home.execute("DROP DATABASE app_one")
        other = connect("app_copy")
        home.execute("DROP DATABASE app_copy WITH (FORCE)")
        equal(state(other, "SELECT 1") in ("57P01", None), True)
        home.execute('DROP DATABASE IF EXISTS "app Two"')
        home.execute('DROP DATABASE IF EXISTS "app Two"')
        equal(state(home, 'DROP DATABASE "app Two"'), "3D000")
        equal(databases(home), [])
        try:
            connect("app_one")
            raise AssertionError("it is still there")
        except psycopg.OperationalError as error:
            equal('database "app_one" does not exist' in str(error), True)
        with home.transaction():
            equal(state(home, "CREATE DATABASE app_one"), "25001")
            home.execute("ROLLBACK")


for function in [a_database_has_its_own_tables, one_can_be_copied, dropping]:
    check(function.__name__.replace("_", " "), function)
done()
