"""What `up --drop-in` brings besides plain tables, and that `compare` reports whatever it has left out."""
import json
import pathlib
import subprocess
import sys

from check import checked, done, equal
from imports import Up, refused, rows
from lakes import psycopg
from source_servers import eventually, postgres

PROGRAM, FOLDER = sys.argv[1:3]
WRITERS = {
    "it runs INSERT": "LANGUAGE plpgsql AS 'BEGIN IF true THEN INSERT INTO notes VALUES (1); END IF; RETURN 1; END'",
    "it runs DELETE": "LANGUAGE sql AS 'WITH gone AS (DELETE FROM notes RETURNING 1) SELECT count(*)::int FROM gone'",
    "it runs UPDATE": "BEGIN ATOMIC UPDATE notes SET id = 2; SELECT 1; END",
    "it runs EXECUTE": "LANGUAGE plpgsql AS 'BEGIN EXECUTE $q$TABLE notes$q$; RETURN 1; END'",
    "it runs FOR UPDATE": "LANGUAGE sql AS 'SELECT id FROM notes FOR UPDATE'",
    "it calls nextval()": "RETURN nextval('tickets')",
}
SCHEMA = """
    CREATE USER bi REPLICATION; ALTER USER bi SET statement_timeout = '90s';
    ALTER USER bi SET default_transaction_read_only = on; CREATE USER ana; ALTER USER ana SET statement_timeout = '5s';
    CREATE TYPE stage AS ENUM ('sent', 'new', 'zurück'); CREATE SEQUENCE tickets;
    CREATE TABLE notes (id int PRIMARY KEY);
    CREATE TABLE orders (id int PRIMARY KEY, gross numeric(8, 2), state stage, comment text);
    INSERT INTO orders SELECT n, n, (enum_range(NULL::stage))[n % 4], 'c' FROM generate_series(1, 3000) n;
    CREATE FUNCTION net(numeric) RETURNS numeric LANGUAGE sql AS 'SELECT round($1 * 0.8, 2)';
    CREATE FUNCTION remark(int) RETURNS text LANGUAGE plpgsql AS $$DECLARE said text;
        BEGIN SELECT CASE WHEN id > 0 THEN comment END INTO said FROM orders WHERE id = $1; RETURN said; END$$;
    CREATE FUNCTION draw() RETURNS float8 LANGUAGE sql AS 'SELECT random()';
    CREATE VIEW recent AS SELECT sum(net(gross)), remark(1) FROM orders WHERE now() > '2020-01-01';
    CREATE MATERIALIZED VIEW books AS SELECT count(*) FROM orders; DELETE FROM orders WHERE id = 3000;
    CREATE VIEW closed AS SELECT count, now() > '2020-01-01' AS is_late FROM books;
    GRANT SELECT ON ALL TABLES IN SCHEMA public TO bi;
    CREATE TABLE staff AS SELECT 1 AS id, 9000 AS salary, 'Ana' AS name; GRANT SELECT (id, name) ON staff TO bi;
    CREATE PUBLICATION leibrix FOR TABLE orders, notes"""

with postgres("wal_level=logical") as (source, _):
    source.execute(SCHEMA)
    for number, body in enumerate(WRITERS.values()):
        source.execute(f"CREATE FUNCTION writer{number}() RETURNS int {body}")
    source.execute("CREATE VIEW numbered AS SELECT writer5(), now(); GRANT SELECT ON numbered TO bi")
    against = f"postgresql://bi:p@127.0.0.1:{source.info.port}/postgres"
    with Up(PROGRAM, FOLDER, against, "--drop-in", "--live", "--refresh", "1s") as server:
        eventually(lambda: server.output().index("Try your own queries"), ValueError)
        address = f"postgresql://bi:p@127.0.0.1:{server.port}/postgres"
        here, there = (psycopg.connect(uri, autocommit=True) for uri in (address, against))

        def same(*queries):
            for sql in queries:
                equal((sql, rows(here, sql)), (sql, rows(there, sql)))

        @checked
        def functions():
            """a VOLATILE function comes if it only reads, and stays volatile"""
            same("TABLE recent", "SELECT count(DISTINCT draw()) FROM orders WHERE id <= 50",
                 "SELECT provolatile FROM pg_proc WHERE proname = 'net'")
            for number, reason in enumerate(WRITERS):
                assert f"writer{number}()\n      it is VOLATILE, and {reason}\n" in server.output(), server.output()
                refused(here, f"SELECT writer{number}()", "42883")

        @checked
        def tables():
            """enums are loaded with their order, grants on columns load those, and a materialized view has its rows"""
            same("SELECT state::text, count(*), sum(id) FROM orders GROUP BY state ORDER BY orders.state",
                 "SELECT id, name FROM staff", "TABLE books", "TABLE closed")
            refused(server, "SELECT salary FROM staff", "42703")
            assert "may not read these columns: salary" in server.output(), server.output()
            source.execute("REFRESH MATERIALIZED VIEW books")
            eventually(lambda: same("TABLE closed"), AssertionError)

        @checked
        def limits():
            """roles keep their timeout and their read-only default"""
            same("SHOW statement_timeout", "SHOW transaction_read_only")
            subprocess.run(["psql", "-Xq", "-v", "ON_ERROR_STOP=1", "-f", f"{FOLDER}/data/access.sql",
                            f"postgresql://admin@127.0.0.1:{server.port}/postgres"], check=True)
            server.execute("ALTER USER ana PASSWORD 'p'")
            equal(rows(server.connect("ana"), "SHOW statement_timeout"), [("5s",)])

        @checked
        def compare():
            """compare prepares what it does not run, counts it, and ends with 1 if that would fail here"""
            page = pathlib.Path(FOLDER, "report.html")

            def run(*statements):
                command = [PROGRAM, "compare", "-", "--against", against, "--server", address, "--learn", "0", "--json",
                           "--html", page]
                text = ";\n".join(["BEGIN", "SELECT count(*) FROM orders", "TABLE recent", *statements])
                result = subprocess.run(command, input=text, text=True, capture_output=True)
                report = json.loads(result.stdout)
                return result.returncode, [shape["outcome"] for shape in report["shapes"] + report["other_shapes"]]

            equal(run("CREATE TEMP TABLE own (id int)", "INSERT INTO own VALUES (1)"), (0, ["equal"] + ["skipped"] * 3))
            assert "<h1>1 of 4 query shapes" in page.read_text()
            for sql in "TABLE numbered", "DELETE FROM staff", "DELETE FROM orders", "SELECT $1::int FROM numbered":
                equal((sql, run(sql)), (sql, (1, ["equal", "skipped", "refused"])))

done()
