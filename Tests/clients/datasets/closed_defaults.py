"""What a user gets without a grant, what the catalogs and plans tell that user, and that read-only holds.

usage: closed_defaults.py LEIBRIX FOLDER
"""

import re
import subprocess
import sys
from pathlib import Path

from answers import rows, value
from check import checked, done, equal
from lakes import duckdb, psycopg
from own_server import Server, refusal
from web import Client

program, folder = sys.argv[1:]
Path(folder, "lake").mkdir()
SALES = """SELECT i::int AS id, if(i < 2, 'own', 'other') AS firm, if(i < 2, '7', 'secret') AS note,
    if(i < 2, 500000 + i, 777001 + i) AS cents, DATE '2031-03-01' + i::int AS day FROM range(6) r(i)"""
duckdb.sql(f"COPY ({SALES}) TO '{folder}/lake/sales.parquet'")


def fails(connection, state, *statements):
    for sql in statements:
        equal((sql, refusal(connection, sql).sqlstate), (sql, state))


def load(name, options="fallback = false"):
    admin.execute(f"CREATE DATASET {name} FROM lake.sales WITH ({options})")
    admin.execute(f"REFRESH DATASET {name}")


def readers(name):
    allowed = []
    for user, session in ("ana", ana), ("bob", bob):
        try:
            session.execute(f"SELECT count(*) FROM {name}")
            allowed.append(user)
        except psycopg.errors.InsufficientPrivilege:
            pass
    return allowed


def column(connection, sql):
    return [row[0] for row in rows(connection, sql)]


def dump(program, *options):
    address = ["-h", "127.0.0.1", "-p", str(server.port), "-U", "admin"]
    return subprocess.check_output([program, *address, *options], text=True)


server = Server(program, folder)
with server:
    admin = server.connect()
    admin.execute(f"CREATE CATALOG lake WITH (type = 'parquet', uri = 'file://{folder}/lake', dialect = 'postgres')")
    admin.execute("CREATE ROLE staff; CREATE USER ana PASSWORD 'p' IN ROLE staff; CREATE USER bob PASSWORD 'p'")
    ana, bob = server.connect("ana"), server.connect("bob")

    @checked
    def _():
        """a new dataset has the readers of a new table"""
        load("closed")
        equal(readers("closed"), [])
        admin.execute("ALTER DEFAULT PRIVILEGES GRANT SELECT ON TABLES TO staff")
        load("of_staff")
        load("kept", "private = true")
        admin.execute("IMPORT DATASETS FROM lake INTO imported")
        admin.execute("CREATE OR REPLACE DATASET closed FROM lake.sales")
        equal([readers(name) for name in ("of_staff", "imported.sales", "kept", "closed")], [["ana"], ["ana"], [], []])
        assert "FOR ROLE admin GRANT SELECT ON TABLES  TO staff" in dump("pg_dump", "-s", "leibrix")
        admin.execute("ALTER DEFAULT PRIVILEGES REVOKE SELECT ON TABLES FROM staff")
        admin.execute("ALTER DEFAULT PRIVILEGES IN SCHEMA public GRANT SELECT ON TABLES TO PUBLIC")
        load("opened")
        equal(readers("opened"), ["ana", "bob"])
        admin.execute("REVOKE SELECT ON opened FROM staff")
        equal(readers("opened"), ["bob"])
        admin.execute("ALTER DEFAULT PRIVILEGES IN SCHEMA public REVOKE SELECT ON TABLES FROM PUBLIC")
        equal(value(admin, "SELECT count(*) FROM pg_default_acl"), 0)

    @checked
    def _():
        """default privileges for all schemas can close new functions"""
        admin.execute("ALTER DEFAULT PRIVILEGES REVOKE EXECUTE ON FUNCTIONS FROM PUBLIC")
        admin.execute("CREATE FUNCTION shut() RETURNS int RETURN 1")
        admin.execute("ALTER DEFAULT PRIVILEGES GRANT EXECUTE ON FUNCTIONS TO PUBLIC")
        admin.execute("CREATE FUNCTION free() RETURNS int RETURN 2")
        fails(ana, "42501", "SELECT shut()")
        equal(value(ana, "SELECT free()"), 2)

    @checked
    def _():
        """dropping the last policy leaves row security on"""
        admin.execute("CREATE POLICY own ON of_staff USING (firm = 'own')")
        for sql, count in ("DROP POLICY own ON of_staff", 0), ("ALTER DATASET of_staff DISABLE ROW LEVEL SECURITY", 6):
            admin.execute(sql)
            equal(value(ana, "SELECT count(*) FROM of_staff"), count)
        admin.execute("CREATE POLICY none ON of_staff USING (false)")
        equal(value(ana, "SELECT count(*) FROM of_staff"), 0)
        admin.execute("DROP POLICY none ON of_staff; ALTER DATASET of_staff DISABLE ROW LEVEL SECURITY")

    @checked
    def _():
        """CREATE SCHEMA needs CREATE on the database"""
        asked = "SELECT has_database_privilege('leibrix', 'CREATE')"
        admin.execute("BEGIN; GRANT CREATE ON DATABASE leibrix TO staff; ROLLBACK")
        fails(ana, "42501", "CREATE SCHEMA bob", "GRANT CREATE ON DATABASE leibrix TO ana")
        admin.execute("GRANT ALL ON DATABASE leibrix TO staff")
        equal([value(user, asked) for user in (ana, bob)], [True, False])
        ana.execute("CREATE SCHEMA anas")
        assert "GRANT CREATE ON DATABASE leibrix TO staff" in dump("pg_dump", "-s", "-C", "leibrix")
        admin.execute("REVOKE ALL ON DATABASE leibrix FROM staff")
        fails(ana, "42501", "CREATE SCHEMA more", "ALTER SCHEMA anas RENAME TO bob")
        admin.execute("CREATE USER cy PASSWORD 'p'; GRANT CREATE ON DATABASE leibrix TO cy")
        first = value(admin, "SELECT 'cy'::regrole::bigint")
        admin.execute("DROP USER cy; CREATE USER cy PASSWORD 'p'")
        assert value(admin, "SELECT 'cy'::regrole::bigint") != first
        fails(server.connect("cy"), "42501", "CREATE SCHEMA more")
        admin.execute("CREATE DATABASE shop OWNER bob")
        admin.execute("GRANT CREATE ON DATABASE shop TO ana")
        for user in "ana", "bob":
            with psycopg.connect(ana.info.dsn, user=user, password="p", dbname="shop") as session:
                session.execute(f"CREATE SCHEMA {user}")
        fails(ana, "42501", "CREATE SCHEMA more")

    @checked
    def _():
        """a tenant's administrators create schemas and grant that, and its users get no grant in another tenant"""
        acme = server.tenant("acme")
        acme.execute("CREATE SCHEMA own; CREATE USER eve PASSWORD 'p'")
        eve = server.connect("eve")
        fails(eve, "42501", "CREATE SCHEMA eves")
        acme.execute("GRANT CREATE ON DATABASE leibrix TO PUBLIC")
        eve.execute("CREATE SCHEMA eves")
        fails(ana, "42501", "CREATE SCHEMA more")
        fails(admin, "42704", "GRANT SELECT ON closed TO eve", "GRANT USAGE ON SCHEMA anas TO eve")

    @checked
    def _():
        """information_schema lists what the user may use"""
        admin.execute("""GRANT SELECT (id) ON closed TO bob; CREATE TEMP TABLE draft (note text);
            CREATE TABLE wages (id serial PRIMARY KEY); CREATE TABLE inbox (line text); GRANT INSERT ON inbox TO bob;
            CREATE TABLE anas.shared (n int); GRANT SELECT ON anas.shared TO bob""")
        bob.execute("CREATE TEMP TABLE scratch (n int)")
        own = "NOT IN ('pg_catalog', 'information_schema', 'leibrix')"
        tables = f"SELECT table_name FROM information_schema.tables WHERE table_schema {own} ORDER BY 1"
        for _ in range(2):
            equal(column(bob, tables), ["closed", "inbox", "opened", "scratch"])
            equal(column(ana, tables), ["of_staff", "sales"])
            assert "draft" in column(admin, tables) and "scratch" not in column(admin, tables)
        for sql, wanted in [
            ("column_name FROM information_schema.columns WHERE table_name IN ('closed', 'wages')", ["id"]),
            (f"constraint_name FROM information_schema.table_constraints WHERE table_schema {own}", []),
            ("sequence_name FROM information_schema.sequences", []),
            (f"routine_name FROM information_schema.routines WHERE routine_schema {own}", ["free"]),
            ("schema_name FROM information_schema.schemata WHERE schema_name IN ('anas', 'public')", ["public"]),
            ("grantee FROM information_schema.table_privileges WHERE table_name = 'inbox'", ["bob"]),
            ("role_name FROM information_schema.enabled_roles", ["bob"]),
        ]:
            equal((sql, column(bob, f"SELECT {sql}")), (sql, wanted))
        admin.execute("GRANT SELECT ON wages TO staff")
        equal(column(ana, tables), ["of_staff", "sales", "wages"])

    @checked
    def _():
        """no plan or system table shows the range of hidden rows"""
        load("dated", "time_column = 'day', granularity = 'day'")
        admin.execute("""GRANT SELECT ON dated TO ana; CREATE POLICY own ON dated TO ana USING (firm = 'own');
            CREATE TABLE copied AS TABLE dated; CREATE VIEW mine AS SELECT * FROM kept WHERE firm = 'own';
            GRANT SELECT ON mine TO bob""")
        for session, name in (ana, "dated"), (bob, "mine"):
            session.execute(f"CREATE TABLE probe_{name} AS SELECT generate_series(0, 900000, 1000)::bigint AS n")
            joined = f"SELECT max(note) FROM {name} JOIN probe_{name} ON n = cents"
            assert "777006" in str(rows(admin, f"EXPLAIN (VERBOSE) {joined}"))
            for explain in "EXPLAIN", "EXPLAIN (VERBOSE)", "EXPLAIN (ANALYZE, VERBOSE)", "EXPLAIN ROUTE":
                for sql, values in (joined, []), (f"{joined} WHERE id < %s", [9]):
                    plan = str(rows(session, f"{explain} {sql}", *values))
                    assert "777006" not in plan and not re.search("6 epochs|Row Groups", plan), plan
        epochs = "SELECT * FROM leibrix.epochs WHERE dataset = 'dated'"
        equal(["(2031, 3" in str(rows(session, epochs)) for session in (admin, ana)], [True, False])
        assert "2031-03" not in str(rows(ana, epochs))

    @checked
    def _():
        """a security_barrier keeps its reader's expressions from the rows that it leaves out"""
        admin.execute("CREATE TABLE firms AS SELECT 'own' AS firm, 'bob' AS login")
        visible = "firm IN (SELECT firm FROM firms WHERE login = current_user)"
        for source in "copied", "kept":
            name = f"barred_{source}"
            admin.execute(f"CREATE VIEW {name} WITH (security_barrier) AS SELECT * FROM {source} WHERE {visible}")
            admin.execute(f"GRANT SELECT ON {name} TO bob")
            for _ in range(4):
                equal(value(bob, f"SELECT count(*) FROM {name} WHERE note::int = 7"), 2)
                equal(value(bob, f"SELECT sum(note::int) FROM {name}"), 14)
            fails(bob, "42501", f"SELECT stats(note) FROM {name}")
            # A policy restricts ana, so her statements bind their own copies of views.
            fails(ana, "42501", *(f"SELECT * FROM pragma_{kind}('{name}')" for kind in ("table_info", "show")))
        admin.execute("""CREATE VIEW barred AS SELECT id, note FROM copied JOIN firms USING (firm);
            GRANT SELECT ON barred TO bob; ALTER VIEW barred SET (security_barrier = true)""")
        bob.execute("CREATE MATERIALIZED VIEW sevens AS SELECT id FROM barred WHERE note::int = 7")
        equal(value(bob, "SELECT count(*) FROM sevens"), 2)
        options = "SELECT reloptions FROM pg_class WHERE relname = 'barred'"
        equal(value(admin, options), ["security_barrier=true"])
        admin.execute("DROP MATERIALIZED VIEW sevens")
        admin.execute("ALTER VIEW barred RESET (security_barrier)")
        equal(value(admin, options), None)

    @checked
    def _():
        """a dump grants to the role alone, and has its settings"""
        grants = re.findall("GRANT .* public.of_staff .*", dump("pg_dump", "-s", "leibrix"))
        equal(grants, ["GRANT SELECT ON TABLE public.of_staff TO staff;"])
        admin.execute("ALTER ROLE cy SET default_transaction_read_only = on")
        settings = "SELECT rolconfig FROM pg_roles WHERE rolname = 'cy'"
        equal(value(admin, settings), ["default_transaction_read_only=on"])
        assert "ALTER ROLE cy SET default_transaction_read_only TO 'on'" in dump("pg_dumpall", "-r", "-l", "leibrix")

    @checked
    def _():
        """nothing that a read-only transaction runs makes it writable"""
        admin.execute("""CREATE FUNCTION wipe() RETURNS int LANGUAGE sql AS 'DELETE FROM firms RETURNING 1';
            CREATE FUNCTION unlock() RETURNS int LANGUAGE plpgsql
            AS 'BEGIN SET default_transaction_read_only = off; RETURN 1; END'""")
        for sql in [
            "SELECT set_config('transaction_read_only', 'off', true)",
            "SELECT set_config('transaction_read_only', NULL, true)",
            "DO 'BEGIN SET LOCAL transaction_read_only = off; END'",
            "DO 'BEGIN RESET transaction_read_only; END'",
        ]:
            with server.connect() as agent:
                agent.execute("BEGIN READ ONLY")
                fails(agent, "25001", sql)
        with server.connect() as agent:
            agent.execute("SET default_transaction_read_only = on")
            unlocked = "SELECT set_config('default_transaction_read_only', 'off', false)"
            fails(agent, "25006", f"{unlocked}, wipe()", f"{unlocked}; DELETE FROM firms", "SELECT unlock(), wipe()")
            fails(agent, "25006", "SELECT 1; RESET ALL; DELETE FROM firms")
            agent.execute("BEGIN READ WRITE; UPDATE firms SET login = login; COMMIT")
        equal(value(admin, "SELECT count(*) FROM firms"), 1)

    @checked
    def _():
        """a session or a request that begins with transaction_read_only writes nothing"""
        admin.execute("CREATE SOURCE clicks (n int)")
        writes = [
            "DELETE FROM firms",
            "SELECT wipe()",
            "SELECT nextval('wages_id_seq')",
            "EXPLAIN ANALYZE DELETE FROM firms",
            "INSERT INTO clicks VALUES (1)",
            "TRUNCATE firms",
            "DROP DATASET kept",
            "REFRESH DATASET kept",
            "IMPORT DATASETS FROM lake INTO again",
            "DROP SOURCE clicks",
            "GRANT SELECT ON kept TO bob",
            "ALTER ROLE admin RESET ALL",
            "DO 'BEGIN COMMIT; SET transaction_read_only = off; DELETE FROM firms; END'",
        ]
        with psycopg.connect(admin.info.dsn, options="-c transaction_read_only=on", autocommit=True) as agent:
            fails(agent, "25006", *writes, "SET transaction_read_only = off", "BEGIN READ WRITE")
        for sql in writes:
            response = Client(server)("POST", "/query", {"sql": sql, "settings": {"transaction_read_only": "on"}})
            equal((sql, response.json().get("sqlstate")), (sql, "25006"))
        equal(Client(server).rows("UPDATE firms SET login = login RETURNING firm"), [["own"]])


with server:

    @checked
    def _():
        """all that outlasts a restart"""
        global ana, bob
        ana, bob = server.connect("ana"), server.connect("bob")
        equal([readers(name) for name in ("of_staff", "kept", "opened")], [["ana"], [], ["bob"]])
        equal(value(bob, "SELECT count(*) FROM barred_copied WHERE note::int = 7"), 2)
        server.connect("eve").execute("CREATE SCHEMA later")


done()
