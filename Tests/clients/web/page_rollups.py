"""Visitors teach rollups of what their page was published with, and of nothing that they made up.

usage: page_rollups.py LEIBRIX FOLDER
"""

import itertools
import sys

from check import checked, done, equal
from lakes import duckdb
from own_server import Server
from pages import call, publish, save, site_flags, visitor
from web import Client, eventually

program, folder = sys.argv[1:]
rounds = itertools.count(100)
# Only the visitor's own expressions read `secret`.
BILLS = """SELECT (i % 4)::int AS customer, (i % 7)::int AS kind, (i % 101)::int AS price, (i % 5)::int AS quantity,
    (i % 13)::int AS cost, (i % 11)::int AS secret, {'size': i % 3, 'hush': i % 2} AS parcel,
    json_object('plan', 'p' || i % 6, 'hush', i % 9, 'n', i) AS facts FROM range(120000) r(i)"""
MARGIN = 'sum("price" - "cost")'
MEASURES = {"margin": "sum(price - cost)", "last": "max(facts.hush)", "unshown": "sum(secret + 1)"}
MODEL = {"measures": [{"name": name, "sql": sql} for name, sql in MEASURES.items()]}
PAGE = [
    *(("measure", key) for key in ("model:margin", "model:last", 'product:["price","quantity"]')),
    *(("dimension", name) for name in ("kind", "parcel.size", "facts.plan")),
]
MADE_UP = [
    'SELECT sum("secret" + 1) FROM {t} WHERE {c}',
    f'SELECT {MARGIN}, sum("secret" * 2) FROM {{t}} WHERE {{c}}',
    f'SELECT {MARGIN} FILTER (WHERE "secret" > 3) FROM {{t}} WHERE {{c}}',
    f'SELECT {MARGIN} FROM {{t}} WHERE {{c}} HAVING sum("secret" * 3) > 0',
    f'SELECT {MARGIN} FROM {{t}} WHERE {{c}} AND "secret" * "price" > 4',
    f'SELECT "secret" * "price" % 2, {MARGIN} FROM {{t}} WHERE {{c}} GROUP BY 1',
    f'SELECT {MARGIN} FROM (SELECT "secret" * 5 AS "price", "cost" FROM {{t}} WHERE {{c}}) AS "bills"',
    """SELECT max(CAST(("facts" ->> 'hush') AS double precision)) FROM {t} WHERE {c}""",
    """SELECT ("facts" ->> 'hush'), count(*) FROM {t} WHERE {c} GROUP BY 1""",
    """SELECT ("facts" ->> 'plan'), ("parcel")."hush", count(*) FROM {t} WHERE {c} GROUP BY 1, 2""",
    'SELECT ("parcel")."size", sum("secret" * 7) FROM {t} WHERE {c} GROUP BY 1',
]


def tile(sql, relation="bills"):
    return sql.format(t=f'"public"."{relation}"', c=f'"kind" <> {next(rounds)}')


def learned():
    return str(server.execute("SELECT dimensions::text, measures::text FROM leibrix.rollups").fetchall())


def customer(relation="bills"):
    return visitor(server, relation, {"customer": next(rounds) % 4})


def teach(sql, relation="bills"):
    """Until a rollup answers it."""

    def is_from_rollup():
        answer = call(customer(relation), "POST", "/query", {"sql": tile(sql, relation), "statistics": True})
        return answer["statistics"]["route"] == "rollup"

    eventually(is_from_rollup)


def publish_page(relation):
    call(admin, "POST", f"/api/v1/models/{relation}", MODEL)
    save(admin, relation, relation, *PAGE)
    publish(admin, relation, locked=["customer"])


with Server(program, folder, *site_flags(folder)) as server:
    duckdb.sql(f"COPY ({BILLS}) TO '{folder}/bills.parquet'")
    server.execute(f"CREATE CATALOG lake WITH (type = 'parquet', uri = 'file://{folder}')")
    server.execute("CREATE DATASET bills FROM lake.bills; REFRESH DATASET bills")
    server.execute("CREATE USER one PASSWORD 'p'; GRANT SELECT ON bills TO one; GRANT CREATE ON SCHEMA public TO one")
    server.connect("one").execute(
        "CREATE VIEW theirs AS SELECT customer, kind, secret * 9 AS price, cost, quantity, parcel, facts FROM bills"
    )
    server.execute("ALTER USER admin PASSWORD 'p'")
    admin = Client(server, ("admin", "p"))
    publish_page("bills")
    publish_page("theirs")

    @checked
    def _():
        """a visitor's own expressions teach nothing, beside published ones or in a view that a user owns"""
        for sql, _ in itertools.product(MADE_UP, range(5)):
            customer().rows(tile(sql))
        for _ in range(5):
            customer("theirs").rows(tile(f"SELECT {MARGIN} FROM {{t}} WHERE {{c}}", "theirs"))
        # Builds are made in turn, so those of the statements above are done by then.
        teach('SELECT min("quantity") FROM {t} WHERE {c}')
        # The fields of a struct are stored as columns of their own.
        assert not any(word in learned() for word in ("secret *", "secret +", "secret >", "json")), learned()

    @checked
    def _():
        """a model's measure and a product get rollups, with the right figures"""
        for measure in MARGIN, 'sum(CAST("price" AS bigint) * "quantity")':
            sql = f'SELECT "kind", {measure} AS "m" FROM {{t}} WHERE {{c}} GROUP BY 1 ORDER BY 1'
            teach(sql)
            own = duckdb.sql(sql.format(t=f"'{folder}/bills.parquet'", c="customer = 1")).fetchall()
            equal([(k, int(m)) for k, m in visitor(server, "bills", {"customer": 1}).rows(tile(sql))], own)

    @checked
    def _():
        """so do dimensions inside a struct and a document"""
        for field, word in ('("parcel")."size"', "parcel"), ("""("facts" ->> 'plan')""", "(facts json"):
            teach(f"SELECT {field}, {MARGIN} FROM {{t}} WHERE {{c}} GROUP BY 1")
            assert word in learned(), learned()

    @checked
    def _():
        """the setting that tells a page's session of them means nothing in another"""
        server.execute("CREATE POLICY own ON bills TO one USING (customer = 1)")
        session = server.connect("one")
        session.execute("SET embed.page_trust = '[true, true]'")
        for _ in range(6):
            session.execute(tile("SELECT sum(secret * 11) FROM {t} WHERE {c}"))
        server.execute("DROP POLICY own ON bills; ALTER DATASET bills DISABLE ROW LEVEL SECURITY")
        teach('SELECT max("cost") FROM {t} WHERE {c}')
        assert "secret *" not in learned(), learned()


done()
