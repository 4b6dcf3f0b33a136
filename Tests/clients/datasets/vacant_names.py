"""A name that a rename or a drop frees, or that two sessions want at once, never gets a second meaning.

usage: vacant_names.py LEIBRIX FOLDER
"""

import sys
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from answers import rows, value
from check import checked, done, equal, sized
from lakes import duckdb
from own_cluster import failure
from own_server import Server, refusal
from rights_swaps import pipeline

program, folder = sys.argv[1:]
Path(folder, "lake").mkdir()
SALES = "SELECT i::int AS id, if(i < 2, 'own', 'other') AS firm FROM range(6) r(i)"
duckdb.sql(f"COPY ({SALES}) TO '{folder}/lake/sales.parquet'")
OTHER = "SELECT 'other' AS firm"


def fails(connection, state, *statements):
    for sql in statements:
        equal((sql, refusal(connection, sql).sqlstate), (sql, state))


def load(name, rest=""):
    admin.execute(f"CREATE DATASET {name} FROM lake.sales {rest}; REFRESH DATASET {name}")


with Server(program, folder) as server:
    admin, other = server.connect(), server.connect()
    admin.execute(f"CREATE CATALOG lake WITH (type = 'parquet', uri = 'file://{folder}/lake', dialect = 'postgres')")
    admin.execute("CREATE USER ana PASSWORD 'p'")
    ana = server.connect("ana")
    load("sales")
    admin.execute("GRANT SELECT ON sales TO ana")

    @checked
    def _():
        """a restricted user cannot take the name of what a policy's function reads"""
        load("firms", "WHERE id = 0")
        admin.execute("CREATE TABLE listed AS TABLE firms")
        ana.execute(f"CREATE TABLE hers AS {OTHER}")
        for kind, name, written in ("DATASET", "firms", "public.firms"), ("TABLE", "listed", "listed"):
            admin.execute(f"""CREATE FUNCTION in_{name}(f text) RETURNS bool SECURITY DEFINER STABLE
                    RETURN f IN (SELECT firm FROM {written});
                CREATE FUNCTION is_{name}(f text) RETURNS bool STABLE RETURN in_{name}(f);
                CREATE OR REPLACE POLICY own ON sales USING (is_{name}(firm))""")
            equal(value(ana, "SELECT count(*) FROM sales"), 2)
            admin.execute(f"ALTER {kind} {name} RENAME TO spare")
            fails(ana, "42501", f"CREATE TABLE {name} AS {OTHER}", f"CREATE VIEW {name} AS {OTHER}",
                  f"ALTER TABLE hers RENAME TO {name}", f"CREATE SOURCE {name} (firm text)")
            fails(ana, "42P01", "TABLE sales")
            admin.execute(f"ALTER {kind} spare RENAME TO {name}")
            equal(value(ana, "SELECT count(*) FROM sales"), 2)

    @checked
    def _():
        """nor that of a view's dataset, and the view fails for an administrator's function too"""
        admin.execute("""CREATE VIEW shown AS SELECT id FROM sales WHERE firm IN (SELECT firm FROM firms);
            CREATE FUNCTION total() RETURNS bigint SECURITY DEFINER RETURN (SELECT count(*) FROM shown)""")
        equal(value(ana, "SELECT total()"), 2)
        admin.execute("DROP DATASET firms")
        fails(ana, "42501", f"CREATE TABLE firms AS {OTHER}", "CREATE SOURCE firms (firm text)")
        admin.execute(f"CREATE TABLE firms AS {OTHER}")
        fails(ana, "42P01", "SELECT total()")
        fails(admin, "42P01", "TABLE shown", "CREATE MATERIALIZED VIEW stored AS TABLE shown")

    @checked
    def _():
        """of a dataset and a table with one name, the later commit fails"""
        creations = ["CREATE DATASET twice FROM lake.sales", "CREATE TABLE twice (n int)"]
        for (later, first), kind in (creations, "TABLE"), (creations[::-1], "DATASET"):
            admin.execute(f"BEGIN; {later}")
            other.execute(first)
            fails(admin, "42P07", "COMMIT")
            admin.execute(f"DROP {kind} twice")
        with ThreadPoolExecutor(2) as pool:
            for _ in range(sized(10, 200)):
                for session, sql in zip((admin, other), creations):
                    session.execute(f"BEGIN; {sql}")
                errors = list(pool.map(lambda session: failure(session.execute, "COMMIT"), (admin, other)))
                equal([error.sqlstate for error in errors if error], ["42P07"])
                admin.execute(f"DROP {'TABLE' if errors[0] else 'DATASET'} twice")
        admin.execute("CREATE TABLE twice (n int)")
        admin.execute("BEGIN; DROP TABLE twice; CREATE DATASET twice FROM lake.sales; COMMIT")

    @checked
    def _():
        """a schema is renamed with all of its datasets, or not at all"""
        admin.execute("CREATE SCHEMA old")
        for name in "old.a", "old.b":
            load(name)
        admin.execute("""CREATE VIEW paired AS SELECT count(*) FROM old.a, old.b; CREATE TABLE notes (id int);
            CREATE OR REPLACE POLICY own ON sales USING (id IN (SELECT max(id) FROM old.a));
            GRANT USAGE ON SCHEMA old TO ana; GRANT SELECT ON old.a TO ana;
            CREATE POLICY own ON notes USING (id IN (SELECT id FROM old.b))""")
        rename = "ALTER SCHEMA old RENAME TO new"
        fails(admin, "25001", f"{rename}; SELECT 1 / 0", f"INSERT INTO notes VALUES (1); {rename}", f"BEGIN; {rename}")
        admin.execute("ROLLBACK")
        fails(admin, "2BP01", rename)
        for schema in "old", "new":
            equal(rows(other, f"SELECT count(*), (TABLE paired) FROM {schema}.a, {schema}.b"), [(36, 36)])
            equal(rows(ana, "SELECT id FROM sales"), [(5,)])
            if schema == "old":
                admin.execute("DROP TABLE notes")
                equal(failure(pipeline, admin, [rename, "SELECT 1 / 0"]).sqlstate, "22012")

    @checked
    def _():
        """a view that says TABLE follows a rename"""
        load("plain")
        admin.execute("CREATE VIEW whole AS TABLE plain; CREATE VIEW doubled AS TABLE plain UNION ALL TABLE ONLY plain")
        admin.execute("ALTER DATASET plain RENAME TO simple")
        equal([len(rows(admin, f"TABLE {view}")) for view in ("whole", "doubled")], [6, 12])

done()
