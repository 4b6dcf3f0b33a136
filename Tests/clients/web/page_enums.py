"""A visitor cannot tell another customer's label of an enum from a text that is no label.

usage: page_enums.py LEIBRIX FOLDER
"""

import re
import sys

from check import checked, done, equal
from own_server import Server
from pages import call, publish, refusal, save, site_flags, visitor
from web import Client

program, folder = sys.argv[1:]
CALLS = '"public"."calls"'
AGENT = 'LEFT JOIN "public"."agents" AS "agent" ON "agent"."id" = "calls"."agent_id"'
# Only customer 2 has the first. As texts both come after the visitor's labels, and as a label the first comes before.
GUESSES = "rival", "rumour"
CONDITIONS = [
    *(f"{{e}} {operator} {{g}}" for operator in ("=", "<>", "<", ">=", "IS DISTINCT FROM", "LIKE")),
    "{g} > {e}",
    "{e} IN ('low', {g})",
    "{e} BETWEEN {g} AND 'low'",
    "{e} < CAST({g} AS text)",
    "{e} < lower({g})",
    "CAST({e} AS varchar) < {g}",
    "coalesce({e}, {g}) IS NULL",
    "nullif({e}, {g}) IS NULL",
    "least({e}, {g}) = {e}",
    "CASE {e} WHEN {g} THEN true ELSE false END",
    "CASE WHEN false THEN {e} ELSE {g} END < {e}",
]
BY_ORDER, NO_ORDER = re.compile(r"\{e} (<|>=|BETWEEN) | [<>] \{e}"), "has no order"
REFUSED = {
    """SELECT "level" FROM {t} GROUP BY 1 HAVING "level" < {g} ORDER BY 1""": NO_ORDER,
    """SELECT max("level") < {g}, coalesce(min("level"), {g}) FROM {t}""": NO_ORDER,
    """SELECT count(*) FILTER (WHERE "level" < {g}) FROM {t}""": NO_ORDER,
    # This compares the integer column, and not the alias.
    """SELECT "level" AS "n", "n" < {g} FROM {t} ORDER BY 1""": "cannot be converted",
}
STATEMENTS = [
    """SELECT percentile_disc(0.5) WITHIN GROUP (ORDER BY "level") < {g} FROM {t}""",
    """SELECT "n" FROM {t} ORDER BY CASE WHEN "n" = 1 THEN {g} ELSE "level" END""",
    """SELECT "level" AS "x" FROM {t} WHERE "x" < {g} ORDER BY 1""",
    """SELECT "level" AS "n" FROM {t} GROUP BY 1 HAVING "n" < {g} ORDER BY 1""",
    """SELECT max("level") AS "n" FROM {t} HAVING "n" < {g}""",
    """SELECT count(*) FROM (SELECT "level" AS "x" FROM {t}) AS "s" WHERE "x" < {g}""",
    """SELECT "x" < {g} FROM (SELECT max("level") AS "x" FROM {t}) AS "s" """,
    """SELECT count(*) FROM (SELECT * FROM {t}) AS "s" WHERE "level" < {g}""",
    """SELECT count(*) FROM {t} AS "c" WHERE "c"."level" < {g}""",
    """SELECT count(*) FROM {t} WHERE "LEVEL" < {g}""",
    """SELECT count(*) FROM {t} WHERE ("calls")."level" < {g}""",
    """SELECT count(*) FROM {t} WHERE "levels" = '{{{label}}}'""",
    """SELECT count(*) FROM {t} WHERE "levels" < '{{{label}}}'""",
    """SELECT count(*) FROM {t} WHERE "detail" = '({label},1)'""",
    """SELECT count(*) FROM "public"."agents" WHERE "grade" < {g}""",
    """SELECT count(*) FROM (SELECT "agent_id" FROM {t}) AS "calls" {agent} WHERE "agent"."grade" < {g}""",
    """SELECT 1 FROM {t} WHERE "level" = {g} LIMIT 0""",
]


def assert_alike(client, texts, reason):
    """Both are answered alike. Only if a `reason` is given may both be refused, and only for that."""
    answers = [client.query(sql).json() for sql in texts]
    equal(*[(texts[0], answer.get("rows", answer)) for answer in answers])
    assert "rows" in answers[0] or reason and reason in answers[0]["error"], (texts[0], answers[0])


with Server(program, folder, *site_flags(folder)) as server:
    server.execute("""
        CREATE TYPE level AS ENUM ('rival', 'low', 'medium', 'high');
        CREATE DOMAIN ranking AS level;
        CREATE TYPE detail AS (level level, n int);
        CREATE TABLE agents (id int PRIMARY KEY, grade level);
        CREATE TABLE calls (
            customer int, n int, agent_id int, level level, place ranking, levels level[], detail detail);
        INSERT INTO agents VALUES (1, 'high'), (2, 'low'), (3, 'rival');
        INSERT INTO calls VALUES
            (1, 1, 1, 'high', 'high', '{high}', '(high,1)'), (1, 2, 2, 'low', 'low', '{low}', '(low,1)'),
            (1, 4, 2, 'medium', 'low', NULL, NULL), (2, 8, 3, 'rival', 'rival', '{rival}', '(rival,1)');
        ALTER USER admin PASSWORD 'p'""")
    admin = Client(server, ("admin", "p"))
    measures = {
        "urgent": "sum(n) FILTER (WHERE level >= 'medium')",
        "first": "min(CASE WHEN level < 'high' THEN n END)",
        "worst": "max(level)",
        "calm": "CASE WHEN max(level) < 'high' THEN 1 ELSE 0 END",
    }
    call(admin, "POST", "/api/v1/models/calls", {"measures": [{"name": n, "sql": sql} for n, sql in measures.items()]})
    save(admin, "Calls", "calls", ("join", ["agent", "public", "agents", "", "agent_id", "id"]))
    publish(admin, "Calls", locked=["customer"])
    client = visitor(server, "Calls", {"customer": 1})

    @checked
    def _():
        """a condition gives the same count, or the same refusal, for both guesses, whatever holds the enum"""
        for enum in '"calls"."level"', '"place"', '("detail")."level"', '"agent"."grade"':
            for condition in CONDITIONS:
                sql = f"SELECT count(*) FROM {CALLS} {AGENT} WHERE {condition}"
                texts = [sql.format(e=enum, g=f"'{label}'") for label in GUESSES]
                assert_alike(client, texts, NO_ORDER if BY_ORDER.search(condition) else None)

    @checked
    def _():
        """so do sorts, aggregates, aliases, subqueries, whole rows and lists, or the same error"""
        for sql in [*REFUSED, *STATEMENTS]:
            texts = [sql.format(t=CALLS, agent=AGENT, g=f"'{label}'", label=label) for label in GUESSES]
            assert_alike(client, texts, REFUSED.get(sql))

    @checked
    def _():
        """filters find their rows, and lists and published measures keep the order of the labels"""
        listed = f"""SELECT "level", count(*) FROM {CALLS} WHERE "level" IN ('low', 'high') GROUP BY 1 ORDER BY 1"""
        equal(client.rows(listed), [["low", 1], ["high", 1]])
        equal(client.rows(f'SELECT "n" FROM {CALLS} ORDER BY "level" DESC'), [[1], [4], [2]])
        urgent = """sum("n") FILTER (WHERE "level" >= 'medium')"""
        first = """min(CASE WHEN "level" < 'high' THEN "n" END)"""
        totals = f"""SELECT {urgent}, {first}, max("level") FROM {CALLS} WHERE "level" <> 'x'"""
        equal(client.rows(totals), [[5, 2, "high"]])
        inner = f'SELECT "level", {urgent} AS "m" FROM {CALLS} GROUP BY 1'
        equal(client.rows(f'SELECT "level" FROM ({inner}) AS "s" WHERE "m" = 1'), [["high"]])
        calm = f"""SELECT CASE WHEN max("level") < 'high' THEN 1 ELSE 0 END AS "m" FROM {CALLS} WHERE "n" > 1"""
        equal([client.rows(sql) for sql in (calm, f'SELECT "m" FROM ({calm}) AS "s"')], [[[1]], [[1]]])

    @checked
    def _():
        """a visitor's own comparison by order is refused, and not answered by the order of texts"""
        for condition in '''WHERE "level" >= 'high' ''', '''HAVING max("level") BETWEEN 'low' AND 'high' ''':
            assert "has no order" in refusal(client, f"SELECT count(*) FROM {CALLS} {condition}")


done()
