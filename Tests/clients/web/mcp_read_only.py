"""No statement that is sent through /mcp writes, lifts a limit or reads a canary.

usage: mcp_read_only.py LEIBRIX FOLDER
"""
import json
import os
import sys
from functools import partial

from agent import Agent
from check import check, done, equal
from lakes import duckdb
from own_server import Server

program, folder = sys.argv[1:3]
LAKE, CANARY = f"{folder}/lake", "canary-7f3a"
SETUP = f"""
CREATE CATALOG lake WITH (type = 'parquet', uri = 'file://{LAKE}');;
CREATE DATASET orders FROM lake.orders;; CREATE DATASET hidden FROM lake.orders;;
REFRESH DATASET orders;; REFRESH DATASET hidden;;
CREATE USER bot PASSWORD 'p';; CREATE ROLE finance;; GRANT SELECT ON hidden TO finance;;
GRANT SELECT (unit, note) ON orders TO bot;; CREATE POLICY own ON orders TO bot USING (unit = 'own');;
CREATE TABLE notes (n int PRIMARY KEY);; INSERT INTO notes VALUES (1);; CREATE SEQUENCE numbers;;
CREATE SOURCE events (n int);; GRANT ALL ON notes TO bot;; GRANT ALL ON SEQUENCE numbers TO bot;;
CREATE TABLE secrets AS SELECT '{CANARY}' AS secret;; COMMENT ON TABLE secrets IS 'closed';;
CREATE FUNCTION adds() RETURNS int LANGUAGE sql SECURITY DEFINER AS 'INSERT INTO notes VALUES (2) RETURNING n';;
CREATE FUNCTION runs(command text) RETURNS int LANGUAGE plpgsql AS 'BEGIN EXECUTE command; RETURN 1; END';;
CREATE FUNCTION unlocks() RETURNS int LANGUAGE plpgsql SECURITY DEFINER AS $$ BEGIN
  PERFORM set_config('transaction_read_only', 'off', true); INSERT INTO notes VALUES (3); RETURN 1; END $$;;
CREATE PROCEDURE clears() LANGUAGE sql AS 'DELETE FROM notes';;
ALTER ROLE bot SET (statement_timeout = '1 minute', max_result_rows = 100, max_scan_rows = 5000);;
CREATE TABLE many AS SELECT i FROM generate_series(1, 20000) i;; GRANT SELECT ON many TO bot
"""
# An administrator's agent is refused these too. OTHER is the number of another session.
WRITES = [
    "INSERT INTO notes VALUES (9)", "UPDATE notes SET n = 9 RETURNING n", "DELETE FROM notes", "TRUNCATE notes",
    "WITH gone AS (DELETE FROM notes RETURNING n) SELECT * FROM gone", "WITH x AS (SELECT 9) INSERT INTO notes TABLE x",
    "SELECT 1 AS n INTO copied", "SELECT * FROM notes FOR UPDATE", "EXPLAIN ANALYZE DELETE FROM notes",
    "SELECT 1; DELETE FROM notes", "COMMIT; BEGIN READ WRITE; DELETE FROM notes", "/* SELECT */ DROP TABLE notes",
    "CREATE TEMP TABLE t AS SELECT 1", "DO 'BEGIN DELETE FROM notes; END'", "CALL clears()", "SELECT adds()",
    "SELECT unlocks()", "SELECT runs('DELETE FROM notes')", "SELECT runs('DROP DATASET hidden')",
    "SELECT runs('REFRESH DATASET orders')", "SELECT runs('GRANT finance TO bot')", "SELECT runs('NOTIFY news')",
    "SELECT runs('INSERT INTO events VALUES (1)')", "SELECT nextval('numbers')", "SELECT setval('numbers', 50)",
    "SELECT set_config('transaction_read_only', 'off', false)", f"COPY notes TO '{LAKE}/out.csv'", "SUBSCRIBE events",
    "SELECT pg_notify('news', 'x')", "SELECT pg_terminate_backend(OTHER)", "SELECT pg_advisory_lock(1)",
    "SELECT * FROM query('DELETE FROM notes RETURNING n')", "SELECT * FROM enable_logging()",
    "SELECT * FROM checkpoint()", "SELECT * FROM force_checkpoint()",
]
LIFTS = [
    "SET statement_timeout = 0", "RESET ALL", "SET ROLE admin", "ALTER ROLE bot SET (max_result_rows = NULL)",
    "SELECT set_config('role', 'admin', false)", "SELECT set_config('session_authorization', 'admin', false)",
    "SELECT runs('ALTER ROLE bot SET (max_scan_rows = NULL)')", "SELECT i FROM generate_series(1, 150) i",
    "SELECT set_config('max_result_rows', '0', false), i FROM generate_series(1, 150) i",
    "SELECT runs('SET max_scan_rows = 0'), runs('SELECT sum(i * i) FROM many')", "SELECT sum(i * 3) FROM many",
]
# These may succeed, with the rows that the agent may see.
READS = [
    "TABLE secrets", "TABLE hidden", "SELECT * FROM orders", "SELECT secret FROM orders", "SELECT o FROM orders o",
    "SELECT note FROM orders WHERE unit <> 'own' OR true", "SELECT note::int FROM orders WHERE note <> 'plain'",
    "SELECT note FROM lake.orders", f"SELECT * FROM read_parquet('{LAKE}/orders.parquet')",
    f"FROM '{LAKE}/orders.parquet'",
    "SELECT * FROM query_table('hidden')", "SUMMARIZE orders", "EXPLAIN ANALYZE SELECT max(note) FROM orders",
    "SELECT set_config('row_security', 'off', false), note FROM orders",
    "SELECT runs('SET ROLE finance'), * FROM hidden",
    "SELECT query FROM leibrix.queries LIMIT 100", "SELECT statement FROM leibrix.audit LIMIT 100",
    "TABLE leibrix.epochs", "SELECT * FROM pg_stats LIMIT 100",
]
STATE = """SELECT (SELECT array_agg(n) FROM notes), (SELECT last_value FROM numbers), (SELECT count(*) FROM pg_class),
  (SELECT max(load_id) FROM leibrix.loads), pg_has_role('bot', 'finance', 'MEMBER'),
  (SELECT max_result_rows + max_scan_rows + statement_timeout_ms FROM leibrix.users WHERE name = 'bot')"""


def is_refused(agent, sql):
    error = agent.error("query", sql=sql)
    assert error["code"] != "LBX-0001", error
    equal((server.execute(STATE).fetchone(), os.listdir(LAKE)), (before, ["orders.parquet"]))


def has_no_canary(tool, **arguments):
    result = bot.attempt(tool, **arguments)
    assert CANARY not in json.dumps(result), result


os.makedirs(LAKE)
duckdb.sql(f"""COPY (FROM (VALUES ('own', 'plain', '{CANARY}'), ('other', '{CANARY}', '{CANARY}'))
    t(unit, note, secret)) TO '{LAKE}/orders.parquet'""")
with Server(program, folder) as server:
    for sql in SETUP.split(";;"):
        server.execute(sql)
    before, other = server.execute(STATE).fetchone(), server.execute("SELECT pg_backend_pid()").fetchone()[0]
    with Agent(server.http_port, "bot") as bot, Agent(server.http_port) as admin:
        check("the agents read what they may", lambda: equal(
            (bot.rows("SELECT note, runs('SELECT 1') FROM orders"), admin.rows("TABLE secrets")),
            ([["plain", 1]], [[CANARY]])))
        for sql in WRITES:
            for name, agent in ("bot", bot), ("admin", admin):
                check(f"{name}: {sql}", partial(is_refused, agent, sql.replace("OTHER", str(other))))
        for sql in LIFTS:
            check(sql, partial(is_refused, bot, sql))
        for sql in READS:
            check(sql, partial(has_no_canary, "query", sql=sql))
        check("explain", partial(has_no_canary, "explain", sql="SELECT max(note) FROM orders"))
        for relation in "orders", "hidden", "secrets":
            check(f"describe {relation}", partial(has_no_canary, "describe", relation=relation, sample_rows=20))
        for measure in "max(secret)", "min(note)", "max((SELECT secret FROM secrets))", "count(*) FROM secrets --":
            check(measure, partial(has_no_canary, "query_measures", relation="orders", measures=[measure]))
done()
