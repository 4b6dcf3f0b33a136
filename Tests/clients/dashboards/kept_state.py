"""A statement that comes again sees the clock, the roles and the settings of its own moment.

kept_state.py LEIBRIX FOLDER
"""

import sys

import visits
from check import checked, done, equal
from own_server import Server, refusal
from visits import value

program, folder = sys.argv[1:]
ROWS = "SELECT i::int AS id, (i % 5)::int AS shop FROM generate_series(1, 100) r(i)"
RELATIONS = ["sales", "wages"]


def run(*statements):
    for sql in statements:
        admin.execute(sql)


def function(signature, body, options="STABLE"):
    admin.execute(f"CREATE OR REPLACE FUNCTION {signature} LANGUAGE sql {options} AS $$ {body} $$")


def policy(condition):
    run(*(f"ALTER POLICY own ON {name} USING ({condition})" for name in RELATIONS))


def seen():
    """What ann counts, over several runs of each text. All must agree."""
    texts = [("SELECT count(*) FROM {}", None), ("SELECT count(*) FROM {} WHERE id > %s", [0])] * 3
    texts += [("SELECT count(*) FROM {}, generate_series(1, %s)", [1])] * 2
    counts = {ann.execute(sql.format(name), given).fetchone()[0] for name in RELATIONS for sql, given in texts}
    equal(len(counts), 1)
    return counts.pop()


def route():
    return visits.explain(ann, "SELECT count(*) FROM sales")["route"]


with Server(program, f"{folder}/server") as server:
    admin = server.connect()
    visits.write(f"{folder}/lake/sales.parquet", ROWS)
    function("current_shop() RETURNS int", "SELECT current_setting('app.shop')::int")
    run(
        f"CREATE CATALOG lake WITH (type = 'parquet', uri = 'file://{folder}/lake')",
        "IMPORT DATASETS FROM lake",
        "REFRESH DATASET sales",
        f"CREATE TABLE wages AS {ROWS}",
        "CREATE VIEW own_sales AS SELECT * FROM sales WHERE shop = current_setting('app.shop')::int",
        "CREATE TABLE tallies (id serial, taken_at timestamptz DEFAULT now(), n bigint)",
        "CREATE TABLE passes (shop int, ends_at timestamptz)",
        "CREATE USER ann PASSWORD 'p'",
        "CREATE ROLE payroll",
        "GRANT SELECT ON sales, passes TO ann",
        "GRANT SELECT, UPDATE ON wages TO ann",
        "ALTER TABLE wages ENABLE ROW LEVEL SECURITY",
        *(f"CREATE POLICY own ON {name} USING (false)" for name in RELATIONS),
        "SET app.shop = 2",
    )
    ann = server.connect("ann")
    ann.execute("SET app.shop = 2")

    @checked
    def clock():
        """the clock and chance move on, whatever else a statement depends on"""
        run(
            "CREATE FUNCTION plus_one(n int) RETURNS int LANGUAGE plpgsql IMMUTABLE AS 'BEGIN RETURN n + 1; END'",
            "CREATE TABLE marks (id uuid DEFAULT gen_random_uuid(), taken_at timestamptz DEFAULT now(), n bigint)",
        )
        for sql in (
            "SELECT now(), count(*) FROM own_sales",
            "SELECT now() FROM sales WHERE shop = current_shop()",
            "SELECT now() FROM sales WHERE shop = plus_one(1)",
            "SELECT now(), age(DATE '2020-01-01' + id) FROM sales",
            "SELECT now() FROM sales ORDER BY random()",
            "SELECT now() FROM sales TABLESAMPLE BERNOULLI (100)",
            "SELECT localtimestamp, pg_size_pretty(sum(id)) FROM sales",
            "SELECT 'now'::timestamptz, random() FROM sales",
            "SELECT t, random() FROM sales, generate_series(now(), now(), '1 day') t",
            "SELECT u FROM sales, unnest(ARRAY[gen_random_uuid()]) u",
            "SELECT u FROM wages, unnest(ARRAY[clock_timestamp()]) u",
            "INSERT INTO tallies (n) SELECT count(*) FROM sales RETURNING taken_at",
            "INSERT INTO marks (n) SELECT count(*) FROM sales RETURNING taken_at",
        ):
            equal((sql, len({value(admin, sql) for _ in range(5)})), (sql, 5))

    @checked
    def needs_values():
        """also where only the parameters' values make the plan"""
        function("moment() RETURNS timestamptz", "SELECT now()")
        for sql, given in (
            ("SELECT moment(), count(*) FROM sales, generate_series(1, %s)", 2),
            ("SELECT 'now'::timestamptz, count(*) FROM sales, generate_series(1, %s)", 2),
            ("SELECT moment() FROM generate_series(1, %s)", 1),
            ("SELECT %s::text::timestamptz, count(*) FROM sales", "now"),
        ):
            equal((sql, len({admin.execute(sql, [given]).fetchone() for _ in range(3)})), (sql, 3))

    @checked
    def clock_in_rows():
        """a row's text that names the clock is refused, since its result could be cached"""
        for name in RELATIONS:
            for word, kind in ("now", "timestamptz"), ("now", "timestamp"), ("today", "date"):
                sql = f"SELECT max((CASE WHEN id = 7 THEN '{word}' ELSE '2024-01-02' END)::{kind}) FROM {name}"
                equal((sql, refusal(admin, sql).sqlstate), (sql, "0A000"))
                equal(value(admin, sql + " WHERE id <> 7").year, 2024)

    @checked
    def expiry():
        """a pass that has ended gives no rows"""
        policy("shop IN (SELECT shop FROM passes WHERE shop = current_shop() AND ends_at > now() AND random() < 2)")
        equal(seen(), 0)
        # A plan that had kept its time would find this pass valid.
        admin.execute("INSERT INTO passes VALUES (2, now())")
        equal(seen(), 0)

    @checked
    def roles():
        """a policy follows each GRANT and REVOKE"""
        function("is_paid() RETURNS boolean", "SELECT pg_has_role('ann', 'payroll', 'member')")
        admin.execute("GRANT SELECT ON tallies TO payroll")
        for test in "pg_has_role('payroll', 'member')", "is_paid()", "has_table_privilege('tallies', 'SELECT')":
            policy(f"id <= 3 OR {test}")
            for change, rows in [("GRANT payroll TO ann", 100), ("REVOKE payroll FROM ann", 3)] * 2:
                admin.execute(change)
                equal((test, seen(), ann.execute("UPDATE wages SET shop = shop").rowcount), (test, rows, rows))

    @checked
    def bound_early():
        """so does a call that the binder computes"""
        size = "1 + pg_has_role('ann', 'payroll', 'member')::int"
        texts = [f"SELECT id FROM sales LIMIT {size}", f"SELECT 1 FROM sales, generate_series(1, {size}) WHERE id = 1"]
        for change, rows in ("GRANT payroll TO ann", 2), ("REVOKE payroll FROM ann", 1):
            admin.execute(change)
            equal([admin.execute(sql).rowcount for sql in texts * 3], [rows] * 6)

    @checked
    def wrappers():
        """a policy is cached although a function reads its setting"""
        run("CREATE SCHEMA auth", "GRANT USAGE ON SCHEMA auth TO ann")
        claims = "SELECT coalesce(nullif(current_setting('app.claims', true), ''), '{}')::jsonb AS claims;"
        function("auth.claims() RETURNS jsonb", claims, "STABLE SECURITY DEFINER SET search_path = ''")
        function("auth.claim(name text) RETURNS text", "SELECT auth.claims() ->> name", "")
        function("shops() RETURNS int[]", "SELECT string_to_array(current_setting('app.shop'), ',')::int[]")
        for test in "current_shop()", "(SELECT current_shop())", "auth.claim('shop')::int", "ANY (shops())":
            policy(f"shop = {test} AND id < 8")
            for shop, rows in (3, 1), (9, 0), (2, 2):
                ann.execute(f"""SET app.shop = {shop}; SET app.claims = '{{"shop": {shop}}}'""")
                equal((test, seen(), route()), (test, rows, "cache"))

    @checked
    def accelerated_wrappers():
        """such a policy has the fast paths of the setting written out"""
        visits.write(f"{folder}/lake/orders.parquet", ROWS.replace("1, 100", "1, 60000"))
        run(
            "CREATE DATASET orders FROM lake.orders",
            "REFRESH DATASET orders",
            "GRANT SELECT ON orders TO ann",
            "CREATE POLICY own ON orders USING (false)",
        )
        paths = []
        for test in "current_setting('app.shop')::int", "current_shop()":
            admin.execute(f"ALTER POLICY own ON orders USING (shop = {test})")
            paths.append(visits.explain(ann, "SELECT shop, sum(id) FROM orders GROUP BY 1").get("fast paths", ""))
        assert "per-epoch aggregate" in paths[0], paths
        equal(paths[1], paths[0])

    @checked
    def same_meaning():
        """such a function still fails without its setting, can be replaced, and needs EXECUTE"""
        policy("shop = coalesce(current_shop(), shop) AND id < 8")
        with server.connect("ann") as fresh:
            equal([refusal(fresh, f"SELECT * FROM {name}").sqlstate for name in RELATIONS], ["42704"] * 2)
        equal(seen(), 2)
        function("current_shop() RETURNS int", "SELECT current_setting('app.shop')::int + 1")
        equal(seen(), 1)
        admin.execute("REVOKE EXECUTE ON FUNCTION current_shop FROM PUBLIC")
        equal([refusal(ann, f"SELECT * FROM {name}").sqlstate for name in RELATIONS], ["42501"] * 2)

    @checked
    def not_inlined():
        """a definer's user stays its own, and a restricted user's function is not put into the policy"""
        function("whose() RETURNS text", "SELECT current_user::text", "STABLE SECURITY DEFINER")
        policy("whose() = 'admin'")
        equal(seen(), 100)
        function("anns() RETURNS int", "SELECT current_setting('app.shop')::int")
        policy("shop = anns()")
        admin.execute("ALTER FUNCTION anns OWNER TO ann")
        equal(seen(), 20)
        assert route() != "cache"

done()
