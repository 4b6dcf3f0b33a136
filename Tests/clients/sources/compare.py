"""`leibrix compare` between a real PostgreSQL and datasets of it, from its log in each format and from SQL files."""
import json
import subprocess
import sys
from pathlib import Path

from check import checked, done, equal
from imports import rows
from own_server import Server, psycopg, refusal
from source_servers import eventually, postgres

PROGRAM, FOLDER = sys.argv[1:3]
LOGGING = ["logging_collector=on", "log_destination=stderr,csvlog,jsonlog", "log_filename=all.log"]
SCHEMA = """
    CREATE TABLE sales AS SELECT n AS id, 'shop ' || n % 3 AS shop, n * 1.25 AS amount, 1e6 + n::float8 / 8 AS weight,
      timestamptz '2026-03-01' + n * interval '1 hour' AS at FROM generate_series(1, 48) n;
    CREATE TABLE words AS SELECT word COLLATE "en-x-icu" AS word FROM unnest('{a,B,c}'::text[]) word;
    CREATE SEQUENCE tickets;
    CREATE EXTENSION dblink;
    CREATE FUNCTION wipe() RETURNS text STABLE LANGUAGE sql AS $$SELECT dblink_exec('{uri}', 'DELETE FROM words')$$;
    CREATE VIEW wiper AS SELECT wipe();
    CREATE VIEW harmless AS SELECT * FROM wiper;
    CREATE FUNCTION net(numeric) RETURNS numeric IMMUTABLE LANGUAGE sql AS 'SELECT $1 / 2'"""
# The datasets do not follow these. An updated row also moves to the end of its table.
PLANTED = """
    ALTER DATABASE postgres SET timezone = 'America/Denver';
    DELETE FROM sales WHERE id = 48;
    UPDATE sales SET amount = amount + 0.01, weight = weight + 0.001 WHERE id = 40;
    UPDATE sales SET id = id WHERE id = 1"""


def compare(path, *options, text=None):
    command = [PROGRAM, "compare", path, "--against", uri, "--server", f"127.0.0.1:{server.port}", "--learn", "1"]
    return subprocess.run([*command, *options], input=text, text=True, capture_output=True)


def state():
    tables = [rows(side, f"TABLE {name} ORDER BY 1") for side in (source, server) for name in ("sales", "words")]
    return tables, rows(source, "TABLE tickets"), rows(server, "TABLE notes")


def run_application(logging):
    with psycopg.connect(uri, autocommit=True, options=logging) as one, psycopg.connect(uri, options=logging) as other:
        other.execute("SET TIME ZONE 'Asia/Tokyo'; SET work_mem = '9MB'")
        other.execute("SELECT set_config('app.shop', %s, true)", ["shop 1"])
        refusal(one, "SET TIME ZONE 'Nowhere'")
        one.execute("SELECT at::date AS zone, count(*) FROM sales WHERE id <= 20 GROUP BY 1 ORDER BY 1")
        other.execute("SELECT min(at) AS replayed FROM sales WHERE shop = current_setting('app.shop')")
        one.execute("SELECT id AS row FROM sales WHERE id > %s ORDER BY id", [45])
        one.execute('SELECT "amount" AS digit, -- a note\n\tid FROM sales WHERE id = %s LIMIT 1', [40])
        for number in range(5):
            one.execute("SELECT %s::text AS texts, %s::int, %s + %s", ["it's, $2 = \"x\"\n\tend", None, number, 1])
        one.execute("UPDATE sales SET amount = amount + 1 WHERE id = 47")
        one.execute("WITH more AS (UPDATE sales SET amount = amount + 1 WHERE id = 47 RETURNING id) TABLE more")
        one.execute("SELECT nextval('tickets') AS ticket")


with postgres(*LOGGING) as (source, options), Server(PROGRAM, FOLDER) as server:
    uri = f"postgresql://admin@127.0.0.1:{source.info.port}/postgres"
    source.execute(SCHEMA.replace("{uri}", uri))
    server.execute(f"CREATE CATALOG shop WITH ({options}); IMPORT DATASETS FROM shop LIMIT TO (sales, words)")
    for statement in "REFRESH DATASET sales", "REFRESH DATASET words", "CREATE TABLE notes AS SELECT 1 AS id":
        server.execute(statement)
    source.execute(PLANTED)
    run_application("-c log_statement=all")
    run_application("-c log_min_duration_statement=0")
    logs = Path(rows(source, "SHOW data_directory")[0][0], "log")
    before = state()

    @checked
    def planted():
        """a zone, a row and a digit are found in each format, with the parameters and settings of each session"""
        for name, kind in ("all.log", "stderr"), ("all.csv", "csvlog"), ("all.json", "jsonlog"):
            eventually(lambda name=name: equal((logs / name).read_text().count(": COMMIT"), 2), AssertionError)
            result = compare(logs / name, "--json")
            equal((result.returncode, result.stderr), (1, ""))
            report = json.loads(result.stdout)
            zone, replayed, row, digit, texts, ticket = report["shapes"]
            equal((report["format"], report["skipped"]["writes and locks"]), (kind, 4))
            found = [(one["outcome"], one["row"]["postgres"], one["row"]["leibrix"]) for one in (zone, row, digit)]
            equal(found[0], ("different", ["2026-02-28", "6"], ["2026-03-01", "20"]))
            equal(found[1:], [("different", None, ["48"]), ("different", ["50.01", "40"], ["50.00", "40"])])
            assert "ALTER USER admin SET timezone = 'America/Denver'" in report["notes"][0]
            equal((replayed["outcome"], len(replayed["settings"]), ticket["outcome"]), ("equal", 2, "skipped"))
            equal((texts["outcome"], texts["calls"], texts["samples"]), ("equal", 10, 3))
            assert "$2 = \"x\"\n\tend" in texts["query"]

    @checked
    def outcomes():
        """each outcome is told from the others"""
        wanted = {
            "SELECT shop, sum(amount) FROM sales WHERE id < 30 GROUP BY 1 ORDER BY 1": "equal",
            "SELECT id FROM sales WHERE id < 9": "equal but for order",
            "SELECT word FROM words ORDER BY word": "equal but for order",
            "SELECT id FROM sales LIMIT 2": "open in SQL",
            "SELECT id FROM sales ORDER BY id / 9 LIMIT 1": "open in SQL",
            "SELECT string_agg(id::text, ',') FROM sales WHERE id < 9": "open in SQL",
            "SELECT word FROM words ORDER BY word LIMIT 1": "different",
            "SELECT id, amount FROM sales WHERE id <= 40 ORDER BY id DESC LIMIT 1": "different",
            "SELECT sum(weight) FROM sales WHERE id = 40": "different",
            "SELECT statement_timestamp()": "changed meanwhile",
            "SELECT net(amount) FROM sales": "refused",
            "SELECT n FROM generate_series(1, 200001) n": "incomplete",
            "SELECT * FROM harmless": "refused",
            "SELECT count(*) FROM pg_class": "skipped",
            "SELECT missing FROM sales": "skipped",
        }
        writes = "COMMIT; SET transaction_read_only = off; DELETE FROM notes; SELECT 1 INTO made; DROP TABLE words;"
        report = json.loads(compare("-", "--json", text=writes + ";\n".join(wanted)).stdout)
        equal({(shape["query"], shape["outcome"]) for shape in report["shapes"]} ^ set(wanted.items()), set())

    @checked
    def unchanged():
        """nothing was written on either side, and the result cache never answered"""
        equal(rows(server, "SELECT query FROM leibrix.queries WHERE route = 'cache'"), [])
        equal(state(), before)

    @checked
    def reports():
        """agreement ends with 0, and a query's text stays text in the table and the page"""
        result = compare("-", "--html", f"{FOLDER}/report.html", text="SELECT '<script>\x1b[2J' AS text")
        equal((result.returncode, "Shapes: 1 equal." in result.stdout, "\x1b" in result.stdout), (0, True, False))
        page = Path(FOLDER, "report.html").read_text()
        equal(("<script" in page, "<svg" in page), (False, True))

    @checked
    def mistakes():
        """a mistake, or an input without queries, ends with 2"""
        for words, told in (["-"], "no query"), ([f"{FOLDER}/none"], "none"), (["-", "--samples", "0"], "1 to 1000"):
            result = compare(*words, text="VACUUM")
            equal((result.returncode, told in result.stderr), (2, True))

done()
