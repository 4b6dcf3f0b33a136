"""What a grant or a function's name does not tell: `up --drop-in` and `compare` look behind both."""
import json
import pathlib
import subprocess
import sys

from check import checked, done, equal
from imports import Up, count, refused, rows
from lakes import psycopg
from source_servers import eventually, postgres

PROGRAM, FOLDER = sys.argv[1:3]
SCHEMA = """
    CREATE USER bi; CREATE USER ana; CREATE ROLE clerks; CREATE USER bo IN ROLE clerks; ALTER USER bo SET role clerks;
    CREATE TABLE cards AS SELECT 1 AS id, 'pin' AS pin; GRANT SELECT (id) ON cards TO clerks;
    CREATE FUNCTION unmarked(int) RETURNS int SECURITY DEFINER RETURN $1;
    CREATE FUNCTION pin() RETURNS text LANGUAGE sql AS 'SELECT pin FROM cards';
    CREATE FUNCTION lent() RETURNS text SECURITY DEFINER RETURN pin();
    CREATE FUNCTION indirect() RETURNS text RETURN pin();
    CREATE VIEW peek AS TABLE cards; ALTER VIEW peek OWNER TO clerks; CREATE VIEW over_peek AS TABLE peek;
    CREATE VIEW whole_row AS SELECT id, to_jsonb(c) FROM cards c; ALTER VIEW whole_row OWNER TO clerks;
    CREATE VIEW ids AS SELECT id FROM cards; ALTER VIEW ids OWNER TO clerks;
    CREATE VIEW asked WITH (security_invoker) AS TABLE cards; CREATE MATERIALIZED VIEW stored AS TABLE asked;
    CREATE VIEW copied AS SELECT unmarked(id), pin FROM asked; CREATE VIEW over_copy AS TABLE copied;
    CREATE VIEW called AS SELECT indirect(); CREATE VIEW harmless AS SELECT unmarked(id), lent() FROM cards;
    GRANT SELECT ON ALL TABLES IN SCHEMA public TO bi, ana; REVOKE SELECT ON cards FROM ana;
    CREATE FUNCTION listed() RETURNS SETOF cards STABLE LANGUAGE sql AS 'SELECT * FROM cards';
    CREATE FUNCTION found() RETURNS SETOF cards STABLE LANGUAGE plpgsql
        AS 'DECLARE c cards%ROWTYPE; BEGIN SELECT * INTO c FROM cards; RETURN NEXT c; END';
    CREATE FUNCTION round(float8, int) RETURNS numeric IMMUTABLE RETURN 0;
    CREATE SCHEMA east; CREATE FUNCTION east.rate() RETURNS int IMMUTABLE RETURN 1;
    CREATE FUNCTION rate() RETURNS int IMMUTABLE RETURN 2;
    CREATE FUNCTION tax() RETURNS int STABLE LANGUAGE sql AS 'SELECT rate()';
    CREATE FUNCTION run(q text) RETURNS int STABLE LANGUAGE plpgsql AS 'BEGIN EXECUTE q; RETURN 1; END'"""

with postgres() as (source, _):
    source.execute(SCHEMA)
    against = f"postgresql://bi:p@127.0.0.1:{source.info.port}/postgres"
    with Up(PROGRAM, FOLDER, against, "--drop-in", "--refresh", "1h") as server:
        eventually(lambda: server.output().index("Try your own queries"), ValueError)
        address = f"postgresql://admin@127.0.0.1:{server.port}/leibrix"
        subprocess.run(["psql", "-Xq", "-v", "ON_ERROR_STOP=1", "-f", f"{FOLDER}/data/access.sql", address], check=True)

        def both(user):
            server.execute(f"ALTER USER {user} PASSWORD 'p'")
            return psycopg.connect(against, user=user, autocommit=True), server.connect(user)

        @checked
        def views():
            """a view is not granted where the source would refuse its owner or its reader"""
            for ana, bi in zip(both("ana"), both("bi")):
                for name in "peek", "over_peek", "whole_row", "asked", "copied", "over_copy", "called":
                    refused(ana, f"TABLE {name}", "42501")
                equal([count(ana, name) for name in ("ids", "stored", "harmless")], [1, 1, 1])
                refused(bi, "TABLE over_peek", "42501")
                equal([count(bi, name) for name in ("over_copy", "called")], [1, 1])

        @checked
        def role():
            """a login takes its role"""
            equal([rows(bo, "SELECT current_user") for bo in both("bo")], [[("clerks",)]] * 2)

        @checked
        def functions():
            """a function returns a dataset's rows, and calls that resolve otherwise here are reported"""
            for bi in both("bi"):
                equal(rows(bi, "SELECT * FROM listed(), found()"), [(1, "pin", 1, "pin")])
            for text in "round()\n      a built-in function", "tax()\n      several schemas":
                assert text in server.output(), server.output()

        @checked
        def compare():
            """compare finds a volatile call inside a query's text, and does not overwrite its input"""
            pivot = "SELECT * FROM crosstab('SELECT 1, 1, unmarked(1)') t(a int, b int)"
            source.execute(f"CREATE EXTENSION tablefunc; CREATE VIEW wide AS {pivot}; GRANT SELECT ON wide TO bi")
            queries = [pivot, "TABLE wide", "SELECT table_to_xml('called', true, true, '')", "SELECT 'pin()' AS a"]
            log = pathlib.Path(FOLDER, "queries.log")
            log.write_text("".join(f"[1] LOG:  statement: {sql}\n" for sql in queries)
                           + "[1] LOG:  execute a: SELECT run($1)\n[1] DETAIL:  parameters: $1 = 'SELECT pin()'\n")
            command = [PROGRAM, "compare", log, "--against", against, "--server", address, "--learn", "0", "--json"]
            equal(subprocess.run([*command, "--html", log], capture_output=True).returncode, 2)
            report = json.loads(subprocess.run(command, capture_output=True).stdout)
            equal(sorted(shape["outcome"] for shape in report["shapes"]), ["equal", *["refused"] * 3, "skipped"])
            equal(sum("it was not run" in (shape["explanation"] or "") for shape in report["shapes"]), 3)

done()
