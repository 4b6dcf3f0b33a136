"""A small statement keeps one finished plan, and that holds nothing of an earlier run's values, rows, clock or rights.

generic_plans.py LEIBRIX FOLDER
"""

import datetime
import hashlib
import random
import sys
import uuid

import visits
from check import checked, done, equal
from lakes import psycopg
from own_server import Server
from visits import answer, assert_agree

program, folder = sys.argv[1:]
draw = random.Random(1)
# Seller 0 has a third of all sales.
SALES = """SELECT id, (CASE WHEN id % 3 = 0 THEN 0 ELSE nullif(id % 2000, 7) END)::int AS seller,
    (id * 7919 % 30000)::int AS item, 'b' || id % 5003 AS buyer, md5((id % 4001)::text)::uuid AS card,
    (id % 977 / 4)::decimal(10, 2) AS price, current_date - to_minutes(260000 - id) AS sold
    FROM range(260000) r(id)"""
ITEMS = "SELECT i::int AS id, (i % 2000)::int AS seller, 'item ' || i AS title FROM range(30000) r(i)"
TAKINGS = "SELECT count(*), sum(price) FROM sales WHERE seller = %(seller)s AND sold >= %(since)s"
BEST_ITEMS = "SELECT title, sum(price) FROM sales s JOIN items i ON i.id = item WHERE s.seller = %(seller)s GROUP BY 1"
STATEMENTS = [
    TAKINGS,
    "SELECT sold::date, count(*) FROM sales WHERE buyer = %(buyer)s AND sold > now() - interval '999 days' GROUP BY 1",
    "SELECT id, price * %(top)s FROM sales WHERE card = %(card)s ORDER BY sold DESC LIMIT %(top)s",
    "SELECT count(DISTINCT buyer) FROM sales WHERE item = ANY (%(items)s::int[])",
    "SELECT item, max(sold) FROM sales WHERE item IN (%(seller)s, %(top)s, 17) GROUP BY 1",
    BEST_ITEMS,
    "SELECT title, (SELECT max(sold) FROM sales WHERE item = i.id) FROM items i WHERE seller = %(seller)s",
    "SELECT title, s.id FROM items i LEFT JOIN sales s ON item = i.id AND sold >= %(since)s "
    "WHERE i.seller = %(seller)s",
    "SELECT id, price / sum(price + 1) OVER (PARTITION BY item) FROM sales WHERE seller = %(seller)s",
    "SELECT w, count(id) FROM generate_series(%(since)s, current_date::timestamp, interval '1 week') w "
    "LEFT JOIN sales ON seller = %(seller)s AND sold >= w AND sold < w + interval '1 week' GROUP BY 1",
    "WITH own AS (SELECT item FROM sales WHERE seller = %(seller)s) "
    "SELECT min(item) FROM own UNION SELECT max(item) FROM own",
    "SELECT count(*), max(buyer || %(buyer)s) FROM sales WHERE buyer = %(buyer)s AND %(buyer)s <> ''",
    "SELECT count(*) FROM sales WHERE seller = %(seller)s AND (%(buyer)s::text IS NULL OR buyer > %(buyer)s)",
]
# Each side has NULL keys, repeated keys and keys that the other lacks.
OWN = "(SELECT id, nullif(id % 11, 3) AS n, nullif('key of a row ' || id % 7, 'key of a row 0') AS t "
OWN += "FROM sales WHERE seller = %(seller)s) a"
OTHER = "(SELECT id, nullif(id % 9 + 4, 6) AS n, nullif('key of a row ' || id % 9, 'key of a row 1') AS t, price "
OTHER += "FROM sales WHERE buyer = %(buyer)s) b"
JOINS = [
    *(f"SELECT * FROM {OWN} {kind} JOIN {OTHER} ON a.n = b.n" for kind in ("INNER", "LEFT", "RIGHT", "FULL")),
    f"SELECT * FROM {OWN} LEFT JOIN {OTHER} ON a.n = b.n AND a.t IS NOT DISTINCT FROM b.t",
    # More pairs than one vector holds, and then more rows in the table.
    f"SELECT a.id, b.id FROM {OWN} JOIN {OTHER} ON a.id % 2 = b.id % 2",
    f"SELECT count(*), count(a.id), max(k) FROM {OWN} FULL JOIN "
    "(SELECT g, 'a long text of ' || g AS k FROM generate_series(1, 5000) g) s ON g = a.id % 6000",
    *(
        f"SELECT id FROM {outer} WHERE {test} (SELECT 1 FROM {inner} WHERE a.n = b.n AND a.t = b.t)"
        for outer, inner in ((OWN, OTHER), (OTHER, OWN))
        for test in ("EXISTS", "NOT EXISTS")
    ),
    f"SELECT id FROM {OWN} WHERE t IN (SELECT t FROM {OTHER})",
    f"SELECT id, n NOT IN (SELECT n FROM {OTHER}) FROM {OWN}",
    f"SELECT id, (SELECT count(*) FROM {OTHER} WHERE b.n < a.n) FROM {OWN}",
    f"SELECT id, (SELECT max(price) FROM {OTHER} WHERE b.t = a.t) FROM {OWN}",
    f"SELECT t, count(DISTINCT n), sum(DISTINCT n) FROM {OWN} GROUP BY 1",
    f"SELECT count(DISTINCT n), count(DISTINCT t), count(*) FROM {OWN}",
    f"SELECT n, min(t), arg_max(t, id), len(list(t)) FROM {OWN} GROUP BY 1",
    f"SELECT DISTINCT ON (t) t, id FROM {OWN} ORDER BY t, id DESC",
    f"SELECT id, rank() OVER w, dense_rank() OVER w FROM {OWN} WINDOW w AS (PARTITION BY t ORDER BY n DESC NULLS LAST)",
    f"SELECT a.id, b.id, row_number() OVER (ORDER BY b.t, a.id, b.id), dense_rank() OVER (ORDER BY b.t, a.id, b.id) "
    f"FROM {OWN} JOIN {OTHER} ON a.id % 2 = b.id % 2",
    f"SELECT a.id, c.id FROM {OWN}, LATERAL (SELECT id FROM {OTHER} WHERE b.n = a.n ORDER BY t, id LIMIT 2) c",
]
JOINS = [sql.replace(" % ", " %% ") for sql in JOINS]
EXTREMES = [{"seller": 0}, {"seller": None}, {"seller": 2**40}, {"items": []}, {"items": [None, 5]}, {"top": 3}]
EXTREMES += [{"buyer": ""}, {"buyer": None}, {"since": datetime.datetime(1, 1, 1)}]


def values():
    return {
        "seller": draw.randrange(1, 2000),
        "since": datetime.datetime.now() - datetime.timedelta(days=draw.randrange(200)),
        "buyer": f"b{draw.randrange(5003)}",
        "card": uuid.UUID(hashlib.md5(str(draw.randrange(4001)).encode()).hexdigest()),
        "items": draw.sample(range(30000), draw.randint(1, 30)),
        "top": 10,
    }


def generic_runs():
    return visits.metric(admin, "generic_plan_runs_total")


def judge(sql, **own):
    """Returns whether a generic plan has answered."""
    given, before = values() | own, generic_runs()
    if given.pop("as_literals", False):
        sql, given = psycopg.ClientCursor(session).mogrify(sql, given), None
    assert_agree(answer(session, sql, given), answer(plain, sql, given), (sql, given))
    return generic_runs() > before


def learn(sql, **own):
    assert any(judge(sql, **own) for _ in range(300)), f"no generic plan: {sql}"


def connect(schema, *user):
    pair = server.connect(*user), server.connect(*user)
    for one in pair:
        one.execute(f"SET search_path = {schema}; SET use_result_cache = off")
    pair[1].execute("SET acceleration = off")
    return pair


with Server(program, f"{folder}/server") as server:
    admin = server.connect()
    visits.write(f"{folder}/lake/sales/0.parquet", SALES)
    visits.write(f"{folder}/lake/items/0.parquet", ITEMS)
    admin.execute(f"CREATE CATALOG lake WITH (type = 'parquet', uri = 'file://{folder}/lake', dialect = 'postgres')")
    admin.execute("IMPORT DATASETS FROM lake; CREATE SCHEMA live; CREATE USER ann PASSWORD 'p'")
    for name in "sales", "items":
        admin.execute(f"REFRESH DATASET {name}")
        admin.execute(f"CREATE TABLE live.{name} AS SELECT * FROM {name}; ALTER TABLE live.{name} ADD PRIMARY KEY (id)")

    for schema in "public", "live":
        session, plain = connect(schema)

        @checked
        def other_values():
            """any values get their own rows"""
            for sql in STATEMENTS:
                learn(sql)
                for own in EXTREMES:
                    judge(sql, **own)
                    judge(sql)

        @checked
        def literals():
            """texts that differ only in literals share a plan, and a literal that was constant may change"""
            # The last two have a text outside a comparison, which is no slot.
            for sql in STATEMENTS[:3] + STATEMENTS[5:-2]:
                learn(sql, as_literals=True)
                for own in EXTREMES:
                    judge(sql, as_literals=True, **own)
            sql = "SELECT count(*) FROM sales WHERE seller = %(seller)s AND price > %(top)s AND sold >= %(day)s"
            learn(sql, as_literals=True, day="2001-01-01")
            for own in {"top": 200}, {"day": "2999-01-01"}, {"day": "tomorrow"}, {"day": "2026-02-30", "seller": 2001}:
                judge(sql, as_literals=True, **{"day": "2001-01-01"} | own)
            named = "SELECT seller = %(seller)s, count(*) FROM sales WHERE seller = %(seller)s GROUP BY 1"
            for _ in range(8):
                judge(named, as_literals=True)

        @checked
        def switches():
            """each pattern of NULLs and booleans keeps its own plan"""
            sql = TAKINGS + " AND (%(top)s::int IS NULL OR item <> %(top)s) AND (%(cheap)s OR price > 100)"
            patterns = [{"top": top, "cheap": cheap} for top in (None, 5) for cheap in (True, False)]
            assert any(all([judge(sql, **own) for own in patterns]) for _ in range(300))

        @checked
        def largest_seller():
            """after a value that selects no row, one that selects a third of all does not get the small plan"""
            for sql in TAKINGS, BEST_ITEMS:
                learn(sql, seller=2001)
                if judge(sql, seller=0, since=datetime.datetime(2000, 1, 1)):
                    last = "SELECT fast_paths FROM leibrix.queries WHERE session = %s ORDER BY query_id DESC LIMIT 1"
                    (paths,) = admin.execute(last, [session.info.backend_pid]).fetchone()
                    assert "per-epoch aggregate" in paths, (paths, sql)
                learn(sql)

        @checked
        def clock():
            """each run has its own time, also where binding reads it"""
            counted = "SELECT now(), current_timestamp, localtimestamp::timestamptz, count(*) "
            counted += "FROM sales WHERE seller = %s"
            cut = "SELECT id FROM sales WHERE seller = %s LIMIT extract(microseconds FROM now())::int %% 50"
            before = generic_runs()
            for seller in range(10, 40):
                with session.transaction():
                    now = visits.value(session, "SELECT now()")
                    equal(session.execute(counted, [seller]).fetchone()[:3], (now, now, now))
                    equal(len(session.execute(cut, [seller]).fetchall()), now.microsecond % 50)
            assert generic_runs() > before

    @checked
    def joins():
        """each kind of join treats NULLs, repeated keys and an empty side as DuckDB's own does"""
        for sql in JOINS:
            learn(sql)
            for own in {"seller": 2001}, {"buyer": "nobody"}, {}:
                judge(sql, **own)

    @checked
    def long_series():
        """a run that makes many rows without reading them yields too, and a cast that fails still does"""
        sql = "SELECT count(*) FROM sales, generate_series(1, %(top)s::bigint) g WHERE seller = %(seller)s AND g = id"
        learn(sql, top="2")
        assert not judge(sql, top="5000000")
        sql = "SELECT count(*), %(top)s::int::smallint IS NULL FROM sales WHERE seller = %(seller)s"
        learn(sql, top="2")
        assert not judge(sql, top="99999")

    @checked
    def slow_last_task():
        """a run that passes its time in its last task still answers"""
        sql = "SELECT id, md5(repeat('x', %(size)s::int) || id) FROM sales WHERE seller = %(seller)s"
        learn(sql, size="1", seller=20)
        judge(sql, size="1000000", seller=20)

    @checked
    def own_definitions():
        """a shape's plan does not describe a table that the transaction has altered"""
        global session, plain
        session, plain = connect("live")
        sql = "SELECT * FROM sales WHERE seller = %(seller)s"
        learn(sql, as_literals=True)
        with session.transaction(force_rollback=True):
            session.execute("ALTER TABLE sales ADD note text")
            session.pgconn.prepare(b"altered", (sql % {"seller": 2002}).encode())
            equal(session.pgconn.describe_prepared(b"altered").nfields, 8)

    @checked
    def inner_names():
        """a slot does not show where DuckDB's dialect makes a value of a column's name"""
        global session, plain
        session, plain = connect("public")
        for one in session, plain:
            one.execute("SET sql_dialect = duckdb")
        inner = "(SELECT item > %(seller)s FROM sales WHERE seller = %(seller)s)"
        for sql in f"SELECT s::text FROM {inner} s", f"SELECT name FROM (UNPIVOT {inner} ON COLUMNS(*))":
            for _ in range(12):
                judge(sql, as_literals=True)

    @checked
    def late_switch():
        """a text that is only tested for NULL may become NULL after the six switches that choose a plan"""
        global session, plain
        session, plain = connect("public")
        for one in session, plain:
            one.execute("SET sql_dialect = duckdb")
        unused = {f"unused{number}": None for number in range(6)}
        sql = "SELECT count(*) FROM sales WHERE seller = %(seller)s"
        sql += "".join(f" AND %({name})s IS NULL" for name in unused)
        sql += " AND (%(buyer)s IS NULL OR price > 100)"
        learn(sql, **unused)
        judge(sql, buyer=None, **unused)

    @checked
    def computed_sets():
        """a computed key is NULL in the grouping sets that lack it, though its values vary"""
        global session, plain
        session, plain = connect("live")
        for key, as_literals in ("buyer || %(buyer)s", False), ("buyer > %(buyer)s", True):
            sql = f"SELECT buyer, {key}, count(*) FROM sales WHERE seller = %(seller)s GROUP BY ROLLUP (buyer, {key})"
            for _ in range(12):
                judge(sql, as_literals=as_literals)

    @checked
    def wider_bounds():
        """rows beyond the earlier bounds are found, after a write and after a refresh"""
        global session, plain
        row = f"SELECT * REPLACE (30001 AS seller) FROM ({SALES}) WHERE id = 259999"
        visits.write(f"{folder}/lake/sales/1.parquet", row)
        changes = {"public": "REFRESH DATASET sales", "live": "UPDATE live.sales SET seller = 30001 WHERE id = 259999"}
        for schema, change in changes.items():
            session, plain = connect(schema)
            learn(TAKINGS)
            admin.execute(change)
            equal(answer(session, TAKINGS, {"seller": 30001, "since": datetime.datetime(2000, 1, 1)})[1][0][0], 1)
            learn(TAKINGS, seller=30001)

    @checked
    def rights():
        """a new policy and a REVOKE apply to the next run"""
        global session, plain
        admin.execute("GRANT USAGE ON SCHEMA live TO ann; GRANT SELECT ON live.sales TO ann")
        session, plain = connect("live", "ann")
        learn(TAKINGS)
        admin.execute("CREATE POLICY own ON live.sales USING (seller = 5)")
        admin.execute("ALTER TABLE live.sales ENABLE ROW LEVEL SECURITY")
        equal(answer(session, TAKINGS, values() | {"seller": 8})[1], [[0, None]])
        learn(TAKINGS, seller=5)
        judge(TAKINGS, seller=8)
        admin.execute("REVOKE ALL ON live.sales FROM ann")
        try:
            session.execute(TAKINGS, values())
        except psycopg.errors.InsufficientPrivilege:
            return
        raise AssertionError("it has run")


done()
