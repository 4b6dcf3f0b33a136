"""A page over a view whose rows are stored for all customers. usage: page_reports.py LEIBRIX FOLDER"""

import itertools
import sys

from check import checked, done, equal
from lakes import duckdb
from own_server import Server, set_stored_limits
from pages import publish, save, site_flags, visitor
from web import Client, Issuer, eventually

program, folder = sys.argv[1:]
issuer = Issuer()
flags = [*site_flags(folder), *issuer.flags, "--plan-by-cost=false"]
ROWS = 60_000
REPORT = """
    SELECT s.customer, s.n, 'of-' || s.customer AS note, md5(s.n::text) AS token, r.rate FROM sales s
    LEFT JOIN LATERAL (SELECT rate FROM rates WHERE since <= s.n ORDER BY since DESC LIMIT 1) r ON true"""
TABLES = {
    "sales": f"SELECT (i % 3)::int AS customer, i::int AS n FROM range({ROWS}) r(i)",
    "rates": "SELECT (i * 10000)::int AS since, i::int AS rate FROM range(6) r(i)",
}


def tile(condition):
    return f'SELECT "note", count(*), max("rate"), max("token") FROM "public"."report" WHERE {condition} GROUP BY 1'


def stored_hits():
    """None until the view's rows are stored."""
    return server.execute("SELECT sum(hits) FROM leibrix.stored_subqueries WHERE state = 'READY'").fetchone()[0]


set_stored_limits()
with Server(program, folder, *flags) as server:
    server.execute(f"CREATE CATALOG lake WITH (type = 'parquet', uri = 'file://{folder}')")
    for name, rows in TABLES.items():
        duckdb.sql(f"COPY ({rows}) TO '{folder}/{name}.parquet'")
        server.execute(f"CREATE DATASET {name} FROM lake.{name}; REFRESH DATASET {name}")
    server.execute(f"CREATE VIEW report AS {REPORT}; CREATE USER portal; GRANT SELECT ON report TO portal")
    server.execute("ALTER USER admin PASSWORD 'p'")
    admin = Client(server, ("admin", "p"))
    save(admin, "Report", "report")

    @checked
    def _():
        """without locked columns a page's statement reads the stored rows"""
        for start in range(4):
            admin.rows(tile(f'"n" >= {start}'))
        eventually(lambda: stored_hits() is not None)
        before = stored_hits()
        equal(len(Client(server, token=issuer.token(sub="portal", leibrix_page="Report")).rows(tile('"n" >= 9'))), 3)
        equal(stored_hits(), before + 1)

    @checked
    def _():
        """with them it does too, and no expression of the visitor meets another customer's row"""
        publish(admin, "Report", locked=["customer"])
        trap = """CAST(CASE WHEN "note" = 'of-2' THEN 'x' ELSE '1' END AS integer) = 1"""
        filters = {"customer": 1}
        user = Client(server, token=issuer.token(sub="portal", leibrix_page="Report", leibrix_filters=filters))

        def reads_stored_rows():
            before = stored_hits()
            user.rows(tile(f'"n" >= {next(starts)} AND {trap}'))
            return before is not None and (stored_hits() or 0) > before

        starts = itertools.count(10)
        eventually(reads_stored_rows)
        for start, client in enumerate([visitor(server, "Report", filters), user]):
            for condition in f'"n" >= {start}', f'"n" >= {start} AND {trap}':
                equal([row[:3] for row in client.rows(tile(condition))], [["of-1", ROWS // 3, 5]])
        assert not visitor(server, "Report", {"customer": 2}).query(tile(trap)).ok


done()
