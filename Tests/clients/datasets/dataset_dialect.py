"""Datasets with dialect = 'postgres' answer as PostgreSQL: from memory and by fallback, directly and through views.

usage: dataset_dialect.py LEIBRIX FOLDER [FILE.sql]
FILE.sql has the form of dashboards.sql, and is compared in its place.
"""
import os
import sys
from functools import partial

from answers import answer, route, rows, same, value
from check import check, checked, done, equal
from lakes import psycopg
from own_server import Server, refusal
from source_servers import eventually, mariadb, postgres

program, folder, *other = sys.argv[1:]
with open(other[0] if other else os.path.join(os.path.dirname(__file__), "dashboards.sql")) as file:
    setup, queries = file.read().split("-- queries\n")
queries = [query for query in queries.split(";\n") if query.strip()]


def directly(server, sql, wanted):
    same(answer(server, sql), wanted)


def as_view(server, sql, wanted):
    server.execute(f"DROP VIEW IF EXISTS tile; CREATE VIEW tile AS {sql}")
    same(answer(server, "SELECT * FROM tile"), wanted)


def compare(zone, chosen, ways):
    for server in source, memory, fallback:
        server.execute(f"SET TimeZone = '{zone}'")
    for sql in chosen:
        wanted = answer(source, sql)
        for name, server, way in ways:
            check(f"{name} in {zone}: {sql[:80]}", partial(way, server, sql, wanted))


def keys():
    """BI tools find the source's keys"""
    sql = """SELECT conrelid::regclass::text, pg_get_constraintdef(oid), confrelid::regclass::text FROM pg_constraint
             WHERE conrelid IN ('sales'::regclass, 'shops'::regclass) ORDER BY 1, 2"""
    for server in memory, fallback:
        equal(rows(server, sql), rows(source, sql))


def defaults():
    """the default is the catalog's, the tenant's or the server's, and a notice tells where there is none"""
    notices = []
    memory.execute.__self__.add_notice_handler(lambda notice: notices.append(notice.message_primary))
    for server in memory, fallback:
        server.execute(f"CREATE CATALOG plain WITH ({catalog}); CREATE DATASET unset FROM plain.shops")
        server.execute("CREATE DATASET duck FROM pg.sales WITH (dialect = 'duckdb')")
    memory.execute("ALTER TENANT default SET (dialect = 'postgres'); CREATE DATASET tenants FROM plain.shops")
    sql = "SELECT dialect FROM leibrix.datasets WHERE dataset IN ('duck', 'tenants', 'unset') ORDER BY dataset"
    equal(rows(memory, sql), [("duckdb",), ("postgres",), ("duckdb",)])
    equal(rows(fallback, sql), [("duckdb",), ("postgres",)])
    equal(["dialect = 'postgres'" in notice for notice in notices], [True])
    assert "dialect" in str(refusal(memory, f"CREATE CATALOG odd WITH ({catalog}, dialect = 'mysql')"))
    assert "dialect" in str(refusal(memory, "ALTER DATASET duck SET (dialect = 'mysql')"))
    memory.execute("REFRESH DATASET duck")


def meanings():
    """the relations that are read decide the meaning, unless sql_dialect does"""
    for server in memory, fallback:
        equal(value(server, "SELECT max(units) / 8 FROM duck JOIN shops ON shops.id = shop"), 1.5)
        sql = "SELECT name AS duck, id / 2 AS half FROM shops duck ORDER BY 1"
        same(answer(server, sql), answer(source, sql))
        server.execute("CREATE VIEW loose AS SELECT max(units) / 8 AS n FROM duck; SET sql_dialect = postgres")
        equal(value(server, "SELECT max(units) / 8 FROM duck"), 1)
        server.execute("CREATE VIEW exact AS SELECT max(units) / 8 AS n FROM duck; SET sql_dialect = duckdb")
        equal(value(server, "SELECT max(units) / 8 FROM sales"), 1.5)
        server.execute("RESET sql_dialect")
        equal(rows(server, "SELECT * FROM loose, exact"), [(1.5, 1)])
        equal(value(server, "SELECT count(*) FROM sales WHERE state LIKE %s", "%n\\_h%"), 120)
        paths = "SELECT bool_and('C:\\dir' LIKE pattern) FROM {}, (VALUES ('C:\\d%')) v(pattern)"
        equal([value(server, paths.format(name)) for name in ("duck", "sales")], [True, False])


BORROWED = [
    "SELECT count(*) FROM sales WHERE sold >= to_timestamp('2024-11-01', 'YYYY-MM-DD')",
    "SELECT max(sum) FROM (SELECT shop, sum(price) FROM sales GROUP BY 1) virtual",
    "SELECT units, count(*) FROM sales GROUP BY 1 ORDER BY count, 1",
    "SELECT count(*) FROM sales WHERE state = ANY('{open,on_hold}') AND cardinality(tags) = 1",
    "SELECT max(substring(state FROM '_(.*)')) FROM sales WHERE facts @> '{\"via\": \"web\"}'",
    "SELECT sum(units * interval '1 minute') AS a, sum(DISTINCT CAST(id AS DECIMAL(65, 0))) AS b FROM sales",
    "SELECT date_trunc('week', sold) AS a, date_trunc('day', sold, 'Asia/Tokyo') AS b FROM sales ORDER BY id",
]


def borrowed(sql):
    own = sql.replace("FROM sales", "FROM duck")
    equal(rows(memory, own), rows(source, sql))
    memory.execute(f"DROP VIEW IF EXISTS tile; CREATE VIEW tile AS {own}")
    equal(rows(memory, "FROM tile"), rows(source, sql))


def integers():
    """buckets and bins are grouped as integers"""
    for key in "floor(extract(epoch FROM sold) / 60) * 60", "floor(price / 2.5)", "extract(year FROM day)":
        plan = str(rows(memory, f"EXPLAIN (VERBOSE) SELECT {key}, sum(units) FROM sales GROUP BY 1"))
        assert "Group Key: lbx_" in plan and "__collated_group" not in plan, plan


PUSHED = [
    ("SELECT word, count(*), sum(n), avg(n), min(word), max(sold) FROM words GROUP BY 1 ORDER BY 1", "GROUP BY"),
    ("SELECT count(*) FROM words WHERE word = 'a' OR word IN ('é', 'b')", "count("),
    ("SELECT count(DISTINCT word), count(sold) FROM words WHERE word > 'B' AND sold > '2024-01-01'", "count(DISTINCT"),
    ("SELECT * FROM words ORDER BY word DESC LIMIT 3", "LIMIT"),
]
WORDS = "('a', 1, '2024-02-01'), ('A', 2, '2024-02-02'), ('a ', 4, NULL), ('B', 8, '2023-01-01'), ('é', 9, '2025-1-1')"


def pushed(name, options):
    for server in memory, fallback:
        server.execute(f"DROP DATASET IF EXISTS words; CREATE CATALOG {name} WITH ({options}, dialect = 'postgres')")
        server.execute(f"CREATE DATASET words FROM {name}.words")
    memory.execute("REFRESH DATASET words")
    for sql, piece in PUSHED:
        same(answer(fallback, sql), answer(memory, sql))
        assert piece in route(fallback, sql), route(fallback, sql)


def pushed_to_postgres():
    """PostgreSQL filters and aggregates, by bytes also where its collation takes 'a' for 'A'"""
    source.execute(f"""CREATE COLLATION blind (provider = icu, locale = 'und-u-ks-level1', deterministic = false);
        CREATE TABLE words (word text COLLATE blind, n int, sold timestamptz); INSERT INTO words VALUES {WORDS}""")
    pushed("icu", catalog)


def pushed_to_mysql():
    """so does MySQL"""
    with mariadb(f"""CREATE TABLE words (word varchar(9), n int, sold timestamp NULL);
            INSERT INTO words VALUES {WORDS}, ('z', 0, '0000-00-00')""") as options:
        pushed("my", options)


def breaker():
    """a source that fails is left alone, and asked again later"""
    source.execute("CREATE USER flaky SUPERUSER")
    fallback.execute(f"CREATE CATALOG flaky WITH ({catalog.replace('admin@', 'flaky@')}, fallback_failures = 2)")
    fallback.execute("CREATE DATASET far FROM flaky.sales")
    source.execute("ALTER USER flaky NOLOGIN")
    source.execute("SELECT pg_terminate_backend(pid, 9000) FROM pg_stat_activity WHERE usename = 'flaky'")
    errors = [str(refusal(fallback, "SELECT count(*) FROM far")) for _ in range(5)]
    assert "breaker" not in errors[0] and any("circuit breaker" in error for error in errors), errors
    equal(value(fallback, "SELECT count(*) FROM sales"), 600)
    source.execute("ALTER USER flaky LOGIN")
    equal(eventually(lambda: value(fallback, "SELECT count(*) FROM far"), psycopg.Error), 600)


def nothing_was_refused():
    """the servers understood all that they were sent"""
    with open(f"{fallback.folder}/log") as log:
        equal([line for line in log if "source.delegated" in line], [])


with (
    postgres() as (source, catalog),
    Server(program, f"{folder}/memory") as memory,
    Server(program, f"{folder}/fallback", "--dataset-memory", "1B", "--dataset-dialect", "postgres") as fallback,
):
    source.execute(setup)
    for each in memory, fallback:
        each.execute(f"CREATE CATALOG pg WITH ({catalog}, dialect = 'postgres')")
    for (table,) in rows(source, "SELECT tablename FROM pg_tables WHERE schemaname = 'public'"):
        memory.execute(f"CREATE DATASET {table} FROM pg.{table}; REFRESH DATASET {table}")
        fallback.execute(f"CREATE DATASET {table} FROM pg.{table}")
        refusal(fallback, f"REFRESH DATASET {table}")
    WAYS = [("direct", memory, directly), ("view", memory, as_view), ("fallback", fallback, directly)]
    compare("UTC", queries, [*WAYS, ("view by fallback", fallback, as_view)])
    if not other:
        timed = [query for query in queries if " sold)" in query or "(sold" in query]
        compare("Australia/Lord_Howe", timed, WAYS[:1])
        compare("Europe/Berlin", timed, WAYS[::2])
        for story in keys, defaults, meanings, integers, pushed_to_postgres, pushed_to_mysql, nothing_was_refused:
            checked(story)
        for query in BORROWED:
            check(f"in DuckDB's dialect: {query}", partial(borrowed, query))
        checked(breaker)
done()
