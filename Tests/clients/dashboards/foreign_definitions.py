"""An administrator's view is not computed over hidden rows if a restricted user decides any part of it.

foreign_definitions.py LEIBRIX FOLDER
"""

import itertools
import sys

from check import checked, done, equal
from lakes import duckdb
from own_cluster import until
from own_server import Server, refusal, set_stored_limits

program, folder = sys.argv[1:3]
rounds = itertools.count(100)


def function(name, body="x * 3", argument="int"):
    return f"CREATE FUNCTION {name}(x {argument}) RETURNS int IMMUTABLE LANGUAGE sql AS $$ SELECT {body} $$"


def view(name, value, source="bills"):
    """Each view reads the column of its name, which tells whose rollup is whose."""
    return f"CREATE VIEW {name} AS SELECT kind, {value} AS value FROM {source}"


# For each view, who runs what. `one` is restricted.
FOREIGN = {
    "called": [("one", function("f1")), ("admin", view("called", "f1(called)"))],
    "indirect": [
        ("one", function("f2")),
        ("admin", function("g2", "f2(x) + 1")),
        ("admin", view("indirect", "g2(indirect)")),
    ],
    "overloaded": [
        ("admin", function("f3", argument="bigint")),
        ("one", function("f3", "x * 5")),
        ("admin", view("overloaded", "f3(overloaded)")),
    ],
    "given": [
        ("admin", function("f4")),
        ("admin", view("given", "f4(given)")),
        ("admin", "ALTER FUNCTION f4(int) OWNER TO one"),
    ],
    "passed": [("admin", view("passed", "passed * 3")), ("admin", "ALTER VIEW passed OWNER TO one")],
    "layered": [("one", view("layered_rows", "layered * 3")), ("admin", view("layered", "value + 1", "layered_rows"))],
    "labelled": [
        ("one", "CREATE TYPE digit AS ENUM ('0', '1', '2')"),
        ("admin", view("labelled", "CASE WHEN CAST(CAST(labelled AS text) AS digit) = '1' THEN id END")),
    ],
    "checked": [
        ("one", "CREATE DOMAIN small AS int"),
        ("admin", view("checked", "CAST(checked AS small) * 3")),
        ("one", "ALTER DOMAIN small ADD CHECK (VALUE < 7)"),
    ],
}
JOINED = """CREATE VIEW {0}_report AS SELECT kind, md5((id / {0}.divisor)::text) AS value
    FROM bills LEFT JOIN LATERAL (SELECT divisor FROM {0} WHERE since <= id ORDER BY since DESC LIMIT 1) {0} ON true"""


def ask(name, aggregate="sum"):
    return sessions["one"].execute(f"SELECT {aggregate}(value) FROM {name} WHERE kind <> {next(rounds)}").fetchall()


def rollups():
    return str(server.execute("SELECT dimensions::text, measures::text FROM leibrix.rollups").fetchall())


def stored():
    return str(server.execute("SELECT query FROM leibrix.stored_subqueries WHERE state = 'READY'").fetchall())


def run(steps, *views):
    for user, sql in steps:
        sessions[user].execute(sql)
    for name in views:
        server.execute(f"GRANT SELECT ON {name} TO one")


set_stored_limits()
with Server(program, folder) as server:
    columns = "".join(f", (i % 3)::int AS {name}" for name in [*FOREIGN, "trusted", "adopted", "earlier"])
    rows = f"SELECT i::int AS id, (i % 4)::int AS customer, (i % 7)::int AS kind{columns} FROM range(120000) r(i)"
    duckdb.sql(f"COPY ({rows}) TO '{folder}/bills.parquet'")
    server.execute(f"CREATE CATALOG lake WITH (type = 'parquet', uri = 'file://{folder}')")
    server.execute("CREATE DATASET bills FROM lake.bills WITH (dialect = 'postgres'); REFRESH DATASET bills")
    server.execute("CREATE USER one PASSWORD 'p'; GRANT SELECT ON bills TO one; GRANT CREATE ON SCHEMA public TO one")
    server.execute("CREATE POLICY own ON bills TO one USING (customer = 1)")
    sessions = {"admin": server.connect(), "one": server.connect("one")}

    @checked
    def _():
        """no rollup is made through a user's function, overload, view, enum or domain, or after a change of owner"""
        for name, steps in FOREIGN.items():
            run(steps, name)
            for _ in range(6):
                ask(name)
        run([("admin", function("own")), ("admin", view("trusted", "own(trusted)"))], "trusted")
        until(lambda: ask("trusted") and "trusted" in rollups())
        equal([name for name in FOREIGN if name in rollups()], [])

    @checked
    def _():
        """no subquery is stored that compares hidden rows with a user's table, or with one that has a user's enum"""
        for user, table in ("one", "guesses"), ("admin", "rates"):
            made = f"CREATE TABLE {table} AS SELECT i * 9999 AS since, i + 1 AS divisor FROM generate_series(0, 5) i"
            run([(user, made), ("admin", JOINED.format(table))], f"{table}_report")
        moods = "CREATE TABLE moods (since int, divisor int, mood digit); INSERT INTO moods VALUES (0, 2, '1')"
        run([("admin", moods), ("admin", JOINED.format("moods"))], "moods_report")
        for name in ["guesses_report", "moods_report"] * 6:
            ask(name, "max")
        until(lambda: ask("rates_report", "max") and "rates" in stored())
        assert "guesses" not in stored() and "moods" not in stored(), stored()

    @checked
    def _():
        """only an administrator can make a user's definition an administrator's"""
        run([("one", function("f5")), ("one", view("adopted", "f5(adopted)"))])
        changes = ["ALTER VIEW adopted OWNER TO admin", "ALTER FUNCTION f5(int) OWNER TO admin"]
        for sql in changes:
            equal((sql, refusal(sessions["one"], sql).sqlstate), (sql, "42501"))
        run([("admin", sql) for sql in changes], "adopted")
        until(lambda: ask("adopted") and "adopted" in rollups())

    @checked
    def _():
        """a snapshot does not keep the trust in a function that the user has got since"""
        run([("admin", function("f6")), ("admin", view("earlier", "f6(earlier)"))], "earlier", "rates")
        sessions["one"].execute("BEGIN ISOLATION LEVEL REPEATABLE READ; SELECT count(*) FROM rates")
        server.execute("ALTER FUNCTION f6(int) OWNER TO one")
        server.connect("one").execute(function("f6", "x * 5").replace("CREATE", "CREATE OR REPLACE"))
        for _ in range(6):
            ask("earlier")
        sessions["one"].execute("COMMIT")
        until(lambda: ask("trusted", "max") and "max(" in rollups())
        assert "earlier" not in rollups(), rollups()

    @checked
    def _():
        """a user's new function cannot take over a call in an administrator's view, or a cast"""
        sessions["one"].execute(function("f7", argument="bigint"))
        for sql in function("own", argument="bigint"), "ALTER FUNCTION f7(bigint) RENAME TO own":
            equal(refusal(sessions["one"], sql).sqlstate, "42501")
        for sql in function("lbx_domain_level"), "ALTER FUNCTION f1(int) RENAME TO lbx_domain_level":
            equal(refusal(sessions["one"], sql).sqlstate, "0A000")


done()
