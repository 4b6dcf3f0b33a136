"""Two servers differ only in values that a policy hides, and a customer cannot tell them apart.

hidden_values.py LEIBRIX FOLDER [SEED]
"""

import itertools
import os
import random
import re
import sys

from check import checked, done, equal
from own_cluster import psycopg, until
from own_server import Server, refusal, set_stored_limits

program, folder = sys.argv[1:3]
seeded = random.Random(int(sys.argv[3]) if sys.argv[3:] else 1)
rounds = itertools.count(100)
# Only the customer's own expressions read the column `secret`.
PROBES = [
    "SELECT sum(CAST(CASE WHEN customer = 2 AND secret = {n} THEN 'x' ELSE '1' END AS int)) FROM {rows}",
    "SELECT sum(1 / (secret - {n})) FROM {rows}",
    "SELECT max(CAST(secret AS numeric(3, 0))) FROM {rows}",
    "SELECT count(*) FILTER (WHERE secret = {n}) FROM {rows}",
    "SELECT CASE WHEN secret = {n} THEN id ELSE 0 END, count(*) FROM {rows} GROUP BY 1",
    "SELECT 1 / (secret - {n}) + id * 0, count(*) FROM {rows} GROUP BY 1",
    "SELECT sum(1 / (secret - 7)) FROM {rows}",
    "SELECT max(m) FROM (SELECT id, max(md5((1 / (secret - {n}))::text)) m FROM {rows} GROUP BY 1) g",
]


def prepare(server, hidden):
    """Counts and bounds are equal on both servers."""
    os.makedirs(lake := f"{server.folder}/lake")
    with open(f"{lake}/bills.csv", "w") as file:
        print("id,customer,kind,billed_at,amount,secret", file=file)
        for n in range(120_000):
            secret = [n % 500, n % 500, hidden, 9_000][n % 4]
            print(f"{n},{n % 4},{n % 7},2026-01-{1 + n % 9:02} {n % 23:02}:00:00+00,{n % 1001},{secret}", file=file)
    for statement in [
        f"CREATE CATALOG lake WITH (type = 'files', uri = '{lake}')",
        "CREATE DATASET bills FROM lake.bills WITH (dialect = 'postgres')",
        "REFRESH DATASET bills",
        "CREATE VIEW taxed AS SELECT *, amount * 119 AS gross FROM bills",
        "CREATE ROLE customers",
        "CREATE USER app PASSWORD 'p' TRUSTED_SQL IN ROLE customers",
        "CREATE USER one PASSWORD 'p' IN ROLE app",
        "GRANT SELECT ON bills, taxed TO customers",
        "GRANT CREATE ON SCHEMA public TO one",
        "CREATE POLICY own ON bills TO customers USING (customer = 1)",
    ]:
        server.execute(statement)
    session = server.connect("one")
    session.execute("CREATE VIEW mine AS SELECT id, customer, kind, secret + 0 * id AS secret FROM bills")
    return session


def outcome(session, sql):
    try:
        return session.execute(sql).fetchall()
    except psycopg.Error as error:
        return error.sqlstate, str(error)


def learned(server):
    rollups = server.execute("SELECT dimensions::text, measures::text FROM leibrix.rollups").fetchall()
    return str(rollups + server.execute("SELECT query FROM leibrix.stored_subqueries").fetchall())


def teach(server, session, sql, word):
    until(lambda: session.execute(sql.format(next(rounds))).fetchall() and word in learned(server))


set_stored_limits()
with Server(program, f"{folder}/a") as first, Server(program, f"{folder}/b") as second:
    sessions = [prepare(first, 7_500), prepare(second, 7_600)]

    @checked
    def same_outcomes():
        """answers and errors are equal, also under the trusted role's name"""
        for probe, relation in itertools.product(PROBES, ["bills", "taxed", "mine"]):
            n, role = seeded.choice([7_500, 7_600]), seeded.choice(["app", "NONE"]) if relation != "mine" else "NONE"
            for session in sessions:
                session.execute(f"SET ROLE {role}")
            for _ in range(5):
                sql = probe.format(n=n, rows=f"{relation} WHERE kind <> {next(rounds)}")
                equal(*[(sql, outcome(session, sql)) for session in sessions])

    @checked
    def only_views_and_columns():
        """a view's expression and a day in any zone get rollups, and no build has the customer's expression"""
        for server, session in zip([first, second], sessions, strict=True):
            teach(server, session, "SELECT sum(gross) FROM taxed WHERE kind <> {}", "amount")
            session.execute("SET TimeZone = 'Asia/Kolkata'")
            by_day = "SELECT date_trunc('day', billed_at), min(id) FROM bills WHERE kind <> {} GROUP BY 1"
            teach(server, session, by_day, "date_trunc")
            # It may be a dimension by itself.
            assert "secret" not in re.sub(r"(?<=[' ])secret(?=[',])", "", learned(server)), learned(server)

    @checked
    def trusted_sql():
        """a trusted login teaches its expressions, and only an administrator makes one"""
        teach(first, first.connect("app"), "SELECT sum(secret * 3) FROM bills WHERE kind <> {}", "secret * ")
        equal(refusal(sessions[0], "ALTER ROLE one TRUSTED_SQL").sqlstate, "42501")

    @checked
    def explained_rewrites():
        """an administrator sees each step, and a setting turns one off"""
        admin = first.connect()
        sql = "EXPLAIN (REWRITES) WITH w AS (SELECT kind FROM bills ORDER BY id) SELECT sum(kind) FROM w"
        assert ("After no inner sort:",) in admin.execute(sql).fetchall()
        admin.execute("SET disabled_rewrites = 'Scan Kernels,no inner sort'")
        equal(admin.execute("SHOW disabled_rewrites").fetchone(), ("no inner sort, scan kernels",))
        assert ("After no inner sort:",) not in admin.execute(sql).fetchall()
        equal(refusal(admin, "SET disabled_rewrites = 'the dialect''s guards'").sqlstate, "22023")
        equal(refusal(sessions[0], sql).sqlstate, "42501")


done()
