"""Indexes that CREATE INDEX declares on datasets.

index_stories.py LEIBRIX FOLDER
"""

import itertools
import sys

import visits
from check import checked, done, equal
from own_server import Server, refusal
from visits import last_query, wait_until

program, folder = sys.argv[1:]
# Datasets of fewer than 50,000 rows are not accelerated.
DAYS = 10
DAILY = "WITH (time_column = 'ts', granularity = 'day', fallback = false)"
visitors = itertools.count(100)


def declared(dataset="visits"):
    sql = "SELECT name, column_name FROM leibrix.dataset_indexes WHERE dataset = %s AND origin = 'declared'"
    return dict(admin.execute(sql, [dataset]).fetchall())


def first_query_uses_index(dataset="visits"):
    sql = f"SELECT count(*), sum(amount) FROM {dataset} WHERE visitor = {next(visitors)}"
    found = visits.answer(admin, sql)
    (rows,) = last_query(admin, sql, "scanned_rows")
    assert rows < visits.DAY_ROWS, rows
    admin.execute("SET acceleration = off")
    equal(found, visits.answer(admin, sql))
    admin.execute("RESET acceleration")


def refuses(sql, state, session=None):
    error = refusal(session or admin, sql)
    assert (error.sqlstate, bool(error.diag.message_hint)) == (state, True), (sql, error.sqlstate, error)


with Server(program, f"{folder}/server") as server:
    admin = server.connect()
    visits.create_lake(admin, f"{folder}/lake", DAYS)
    visits.write(f"{folder}/lake/nested.parquet", "SELECT 1 AS id, [1] AS list, {'a': 1} AS fields")
    admin.execute(f"CREATE DATASET visits FROM lake.visits {DAILY}")

    @checked
    def creation():
        """an index can be declared while its dataset loads, and serves the first query"""
        equal(admin.execute("CREATE INDEX by_visitor ON visits (visitor)").statusmessage, "CREATE INDEX")
        for _ in range(2):
            admin.execute("CREATE INDEX ON visits USING hash (page)")
        admin.execute("CREATE INDEX IF NOT EXISTS by_visitor ON visits (country)")
        equal(declared(), {"by_visitor": "visitor", "visits_page_idx": "page", "visits_page_idx1": "page"})
        first_query_uses_index()

    @checked
    def refusals():
        """what it cannot be is refused, and only administrators declare and drop, outside a block"""
        before = declared()
        admin.execute("CREATE DATASET nested FROM lake.nested")
        refuses("CREATE UNIQUE INDEX ON visits (id)", "0A000")
        for rest in (
            "visits (id, page)",
            "visits (id) INCLUDE (page)",
            "visits (lower(page))",
            "visits (id) WHERE paid",
            "visits (id DESC)",
            "visits USING gin (page)",
            "visits (weight)",
            "nested (list)",
            "nested (fields)",
        ):
            refuses(f"CREATE INDEX ON {rest}", "0A000")
        refuses("CREATE INDEX ON visits (absent)", "42703")
        refuses("ALTER INDEX by_visitor RENAME TO other", "0A000")
        admin.execute("CREATE USER reader PASSWORD 'p'")
        for sql in "CREATE INDEX ON visits (id)", "DROP INDEX by_visitor":
            refuses(sql, "42501", server.connect("reader"))
            admin.execute("BEGIN")
            admin.execute(sql)
            admin.execute("ROLLBACK")
        equal(declared(), before)

    @checked
    def names():
        """its name is unique among the relations and indexes of its schema"""
        admin.execute("CREATE INDEX by_kind ON products (kind)")
        admin.execute("CREATE INDEX products_price_idx ON nested (id)")
        for sql in (
            "CREATE INDEX by_kind ON visits (id)",
            "CREATE INDEX products ON visits (id)",
            "CREATE INDEX nested ON visits (id)",
            "CREATE INDEX by_visitor ON nested (id)",
            "CREATE INDEX by_visitor ON products (kind)",
            "ALTER INDEX by_kind RENAME TO by_visitor",
            "CREATE TABLE by_visitor (n int)",
            "CREATE TABLE keyed (n int CONSTRAINT by_visitor PRIMARY KEY)",
            "CREATE DATASET by_visitor FROM lake.nested",
        ):
            refuses(sql, "42P07")
        admin.execute("CREATE INDEX IF NOT EXISTS by_visitor ON products (kind)")
        admin.execute("CREATE INDEX ON products (price)")
        listed = admin.execute("SELECT indexname FROM pg_indexes WHERE tablename = 'products' ORDER BY 1")
        equal(listed.fetchall(), [("by_kind",), ("products_price_idx1",)])
        admin.execute("CREATE SCHEMA other; CREATE TABLE other.t (n int); CREATE INDEX by_visitor ON other.t (n)")
        refuses("ALTER DATASET visits SET SCHEMA other", "42P07")
        with server.connect() as session:
            session.execute("SET search_path = other, public")
            session.execute("DROP INDEX by_visitor")
        assert "by_visitor" in declared()

    @checked
    def dropping():
        """DROP INDEX drops all that it names or none"""
        refuses("DROP INDEX visits_page_idx1, absent", "42P01")
        refuses("DROP INDEX visits_page_idx1, by_kind", "0A000")
        assert "visits_page_idx1" in declared()
        admin.execute("DROP INDEX IF EXISTS public.visits_page_idx1, absent, products_price_idx")
        equal((sorted(declared()), declared("nested")), (["by_visitor", "visits_page_idx"], {}))

    @checked
    def redefinition():
        """it follows its dataset's changes while its column exists"""
        admin.execute("ALTER DATASET visits SET (refresh = '1 hour')")
        admin.execute(f"CREATE OR REPLACE DATASET visits FROM lake.visits {DAILY}")
        admin.execute("CREATE INDEX by_country ON visits (country)")
        admin.execute(f"CREATE OR REPLACE DATASET visits (ts, visitor, page, amount) FROM lake.visits {DAILY}")
        admin.execute("ALTER DATASET visits SET SCHEMA other")
        equal(declared("other.visits"), {"by_visitor": "visitor", "visits_page_idx": "page"})
        first_query_uses_index("other.visits")
        admin.execute("DROP INDEX other.visits_page_idx")


with Server(program, f"{folder}/server") as server:
    admin = server.connect()

    @checked
    def restart():
        """it outlives kill -9, and goes with its dataset"""
        wait_until(lambda: declared("other.visits"), "the index")
        equal(declared("other.visits"), {"by_visitor": "visitor"})
        first_query_uses_index("other.visits")
        admin.execute("DROP DATASET other.visits")
        admin.execute("CREATE INDEX by_visitor ON other.t (n)")


done()
