"""Statements that differ in compared literals are analyzed and bound once, and still mean what they say.

kept_bindings.py LEIBRIX FOLDER
"""

import itertools
import sys

import visits
from check import checked, checked_hidden, done, equal, has_defaults
from own_server import Server, refusal

program, folder = sys.argv[1:3]
# No template can serve a WHERE clause with a subquery.
IS_LISTED = "product IN (SELECT product FROM products)"
BY_DEVICE = f"SELECT device, count(*) AS n FROM visits WHERE {IS_LISTED} AND {{}} GROUP BY 1"


def outcome(session, sql):
    """The answer, or the error with its position."""
    try:
        return visits.answer(session, sql), None
    except visits.psycopg.Error as error:
        return (error.sqlstate, []), error.diag.statement_position


def judge(session, sql):
    """Compares it with the reference mode. Returns whether DuckDB's binder was spared."""
    before = visits.binds(server, session)
    found, position = outcome(session, sql)
    is_spared = visits.binds(server) == before
    session.execute("SET reference_mode = on")
    wanted, wanted_position = outcome(session, sql)
    session.execute("SET reference_mode = off")
    visits.assert_agree(found, wanted, sql)
    equal(position, wanted_position)
    return is_spared


def spared(shape, *values, session=None):
    """One letter for each value: s if the binder was spared, and b if it was not."""
    rows = [value if isinstance(value, tuple) else (value,) for value in values]
    return "".join("s" if judge(session or admin, shape.format(*row)) else "b" for row in rows)


def assert_spared(found, wanted):
    """With users' defaults, a plan that is chosen by its cost may be bound at any time."""
    if not has_defaults:
        equal(found, wanted)


def analyses_spared():
    hits = "SELECT coalesce(sum(hits), 0) FROM leibrix.memory WHERE name = 'analyzed without constants'"
    return visits.value(admin, hits)


with Server(program, f"{folder}/server", "--result-cache", "0") as server:
    admin = server.connect()
    visits.create_lake(admin, f"{folder}/lake", 4)
    visits.create(admin, "visits", options="time_column = 'ts', granularity = 'day', dialect = 'postgres'")
    visits.create(admin, "duck")
    admin.execute("CREATE USER viewer PASSWORD 'p'")

    @checked
    def reports():
        """after a few statements a shape is not bound, whatever its joins and subqueries"""
        before = analyses_spared()
        for shape in [
            "SELECT kind, sum(amount) FROM visits v JOIN products p USING (product) WHERE p.price > {} GROUP BY 1",
            "SELECT count(*) FROM visits WHERE EXISTS (SELECT FROM products WHERE product = qty AND price > {})",
            """SELECT device, max(price) FROM visits v LEFT JOIN LATERAL (SELECT price FROM products
                WHERE product > v.qty AND product <> {} ORDER BY price LIMIT 1) p ON true GROUP BY 1""",
            """WITH a AS (SELECT device, count(*) AS n FROM visits WHERE qty BETWEEN 0 AND {} GROUP BY 1)
                SELECT * FROM a EXCEPT SELECT device, 0 FROM a UNION ALL SELECT 'all', sum(n) FROM a""",
            """SELECT DISTINCT ON (device) device, id, rank() OVER (ORDER BY id) AS r FROM visits
                WHERE qty IN (0, {}) ORDER BY device, id""",
            """SELECT device, e, count(*) FILTER (WHERE paid) AS n FROM visits, unnest(ARRAY[qty, product]) e,
                (VALUES (0), (0)) twice (x) WHERE id IN (SELECT id FROM visits WHERE qty > {})
                GROUP BY ROLLUP (device, e)""",
            f"SELECT device, count(*) FROM duck WHERE {IS_LISTED} AND qty > {{}} GROUP BY 1",
        ]:
            equal((spared(shape, 2, 3, 4, 5, 70000)[3:], shape), ("ss", shape))
        assert analyses_spared() >= before + 24

    @checked
    def literals():
        """a literal that the analyzer, the dialect or the binder reads gets its own reading"""
        for condition, values, wanted in [
            ("country = '{}'", ["DE", "ab", "it''s", "", "é", "a\\"], "bbssss"),
            ("qty < {}", [2, 3, 4, 3000000000, 2.5, "03", "1e0", "1_0"], "bbsbbsb"),
            ("amount > {}", ["1.5", "2.5", "3.5", "100.255", "0.5"], "bbsbs"),
            ("amount = '{}'", ["1.50", "2.50", "3.51", "3.505", "3.514", "x"], "bbs"),
            ("visitor > -{}", [0, 0.0, 0, 50, 60], ""),
            ("qty::smallint < {}", [2, 3, 40000, 4], "bbb"),
            ("ts >= '{}'", ["2025-10-23", "2025-10-24 03:00", "2025-10-25", "10/24/25", "today", "no"], "bbss"),
            ("d >= DATE '{}'", ["2025-10-23", "2025-10-24", "2025-10-25", "10/24/25", "today", "no"], "bbsbb"),
            ("qty > '{}'::int", ["2", "3", "4", "4.5"], "bbs"),
            ("page LIKE '{}'", ["%1", "%2", "%3", "%\\3"], "bbbb"),
            ("device::char(6) = '{}'", ["desk", "phone", "tablet", "desk  "], ""),
            ("'{0}' = '{0}'", ["a", "b", "c"], "bbb"),
            ("device <> '{}' AND page::int > 0", ["a", "ab", "a much longer text"], ""),
        ]:
            found = spared(BY_DEVICE.format(condition), *values)
            equal((found[: len(wanted)], condition), (wanted, condition))

    @checked
    def equal_literals():
        """literals that were equal in the kept statement may differ in the next"""
        measures = "count(*) FILTER (WHERE qty > {}) AS a, count(*) FILTER (WHERE qty > {}) AS b"
        spared(f"SELECT {measures} FROM visits WHERE {IS_LISTED}", (2, 2), (3, 3), (5, 3), (3, 5), (4, 6))
        first = f"SELECT id, qty > {{}} AS large FROM visits WHERE {IS_LISTED} ORDER BY qty > {{}} DESC, id LIMIT 9"
        spared(first, (2, 2), (3, 3), (6, 3), (3, 6), (4, 5), (5, 5))
        late, key = "d > DATE '2025-10-{}' AS late", "d > DATE 'Oct 23 2025'"
        for respelled in [
            f"SELECT id, {late} FROM visits WHERE {IS_LISTED} ORDER BY {key} DESC, id LIMIT 1",
            f"SELECT DISTINCT ON ({key}) id, {late} FROM visits WHERE {IS_LISTED} ORDER BY {key}, id",
        ]:
            spared(respelled, 22, 23, 24, 25)
        counted = "(SELECT count(*) FROM products WHERE product > qty AND price > {})"
        ranked = f"SELECT id, {counted} AS n FROM visits ORDER BY {counted.format('55e-1')}, id LIMIT 9"
        spared(ranked, 4.5, 5.5, 9.5, 1.5)
        keyed = f"SELECT qty > {{}} AS large, count(*) FROM visits WHERE {IS_LISTED} GROUP BY qty > {{}}"
        spared(keyed, (2, 2), (3, 3), (4, 4), (4, 5), (3, 5))
        equal(spared(f"SELECT DISTINCT qty > {{}} FROM duck WHERE {IS_LISTED}", 2, 3, 4), "bbb")

    @checked
    def casts():
        """a cast that the binder has added is still told from a written one"""
        admin.execute("CREATE TYPE level AS ENUM ('low', 'medium', 'high')")
        admin.execute("CREATE TABLE levels AS SELECT 1 AS product, 'medium'::level AS level")
        joined = "SELECT count(*) FROM visits JOIN levels USING (product) WHERE qty > {} AND "
        for condition in "level < 'high'", "level::text < 'high'", "amount * 1.5 > qty":
            equal(spared(joined + f"{IS_LISTED} AND {condition}", 2, 3, 4), "bbs")

    @checked
    def functions():
        """a function may compute with an argument that it compares, and repeat a comparison of the statement"""
        body = "SELECT id FROM visits WHERE qty > n ORDER BY id LIMIT n"
        admin.execute(f"CREATE FUNCTION firsts(n int) RETURNS SETOF bigint STABLE LANGUAGE sql AS '{body}'")
        spared("SELECT * FROM firsts({})", 2, 3, 4, 5)
        admin.execute("CREATE FUNCTION is_large(n int) RETURNS boolean IMMUTABLE LANGUAGE sql AS 'SELECT n > 3'")
        measures = "count(*) FILTER (WHERE qty > {}) AS a, count(*) FILTER (WHERE is_large(qty)) AS b"
        spared(f"SELECT {measures} FROM visits WHERE {IS_LISTED}", 2, 3, 4, 5)

    @checked
    def definitions():
        """a kept binding follows rows, views, functions, columns and the search path"""
        scaled = "CREATE OR REPLACE FUNCTION scaled(x int) RETURNS int IMMUTABLE LANGUAGE sql AS 'SELECT x * {}'"
        view = "CREATE OR REPLACE VIEW sold AS SELECT product, qty + {} AS qty FROM visits"
        admin.execute(scaled.format(2))
        admin.execute(view.format(0))
        shape = "SELECT kind, sum(scaled(qty)) FROM sold JOIN products USING (product) WHERE price > {} GROUP BY 1"
        equal(spared(shape, 2, 3, 4), "bbs")
        visits.write_days(f"{folder}/lake/visits", [4])
        admin.execute("REFRESH DATASET visits")
        admin.execute("UPDATE products SET price = price + 1000")
        equal(spared(shape, 1005), "s")
        prices = itertools.count(970)
        for change in [
            scaled.format(3),
            view.format(1),
            "ALTER TABLE products ALTER COLUMN price TYPE int",
            "CREATE SCHEMA other; SET search_path = other, public",
            "CREATE VIEW other.sold AS SELECT product, 1 AS qty FROM visits",
            "RESET search_path",
            "BEGIN; " + view.format(2),
            "ROLLBACK",
        ]:
            admin.execute(change)
            is_spared = spared(shape, *itertools.islice(prices, 4)).endswith("s")
            equal((is_spared, change), (not change.startswith("BEGIN"), change))

    @checked
    def settings():
        """and the zone, the order of a date's fields, the dialect and the clock"""
        shape = f"SELECT tz::date, sum(qty / 2) FROM visits WHERE {IS_LISTED} AND tz >= '{{}}' GROUP BY 1"
        for setting in "TimeZone = 'Asia/Kolkata'", "TimeZone = 'UTC'", "DateStyle = 'DMY'", "sql_dialect = 'duckdb'":
            admin.execute("SET " + setting)
            equal(spared(shape, "2025-10-23", "2025-10-24", "2025-10-25", "11/10/25")[2], "s")
        admin.execute("RESET ALL")
        equal(spared(BY_DEVICE.format("ts < now() AND qty > {}"), 2, 3, 4), "bbs")

    @checked_hidden
    def access():
        """customers share a binding, each under their own policy and grants"""
        for sql in [
            "REVOKE SELECT ON visits FROM PUBLIC",
            "GRANT SELECT (product, qty, device, country) ON visits TO viewer",
            "GRANT SELECT ON products TO viewer",
            "CREATE POLICY own ON visits TO viewer USING (country = current_setting('app.country'))",
        ]:
            admin.execute(sql)
        viewer, shape = server.connect("viewer"), BY_DEVICE.format("qty >= {}")
        assert_spared(spared(shape, 2, 3, 4), "bbs")
        for qty, country in enumerate(["DE", "ab", "a"]):
            viewer.execute(f"SET app.country = '{country}'")
            assert_spared(spared(shape, qty, session=viewer), "s")
            own = shape.format(f"{qty} AND country = '{country}'")
            equal(visits.answer(viewer, shape.format(qty)), visits.answer(admin, own))
        for number, revoked in enumerate(["SELECT ON products", "SELECT (device) ON visits"]):
            admin.execute(f"REVOKE {revoked} FROM viewer")
            equal(refusal(viewer, shape.format(5 + number)).sqlstate, "42501")
            admin.execute(f"GRANT {revoked} TO viewer")

    @checked_hidden
    def views():
        """a view's owner, whose policies apply behind it, is part of its binding"""
        for sql in [
            "CREATE TABLE large AS SELECT g AS id, g % 7 AS owner FROM generate_series(1, 210000) g",
            "ALTER TABLE large ENABLE ROW LEVEL SECURITY",
            "CREATE POLICY own ON large TO viewer USING (owner = 1)",
            "CREATE VIEW listed AS SELECT * FROM large",
            "GRANT SELECT ON large, listed TO viewer",
        ]:
            admin.execute(sql)
        viewer = server.connect("viewer")
        viewer.execute("SET app.country = 'DE'")
        shape = "SELECT owner, count(*) FROM listed WHERE id > {} AND id IN (SELECT id FROM listed) GROUP BY 1"
        for owner in "admin", "viewer":
            admin.execute(f"ALTER VIEW listed OWNER TO {owner}")
            for session in admin, viewer:
                assert_spared(spared(shape, 2, 3, 4, session=session)[2], "s")
        equal([row[0] for row in viewer.execute(shape.format(5))], [1])

done()
