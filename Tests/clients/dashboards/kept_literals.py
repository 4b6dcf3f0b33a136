"""Statements that differ in literals share a generic plan, and still mean what they say.

kept_literals.py LEIBRIX FOLDER
"""

import itertools
import sys

import visits
from check import checked, checked_hidden, done, equal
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
    """Compares it with the reference mode. Returns whether a generic plan has answered."""
    before = visits.counter(server, "generic_plan_runs")
    found, position = outcome(session, sql)
    is_generic = visits.counter(server, "generic_plan_runs") > before
    session.execute("SET reference_mode = on")
    wanted, wanted_position = outcome(session, sql)
    session.execute("SET reference_mode = off")
    visits.assert_agree(found, wanted, sql)
    equal(position, wanted_position)
    return is_generic


def judge_all(shape, *values, session=None):
    """Returns whether a generic plan has answered any."""
    rows = [value if isinstance(value, tuple) else (value,) for value in values]
    return any([judge(session or admin, shape.format(*row)) for row in rows])


def learn(shape, value=lambda number: -number, session=None):
    """Sends new values until a generic plan answers."""
    assert any(judge_all(shape, value(next(numbers)), session=session) for _ in range(100)), shape


numbers = itertools.count(10)
with Server(program, f"{folder}/server", "--result-cache", "0") as server:
    admin = server.connect()
    # Fewer rows would get one plan for all values at once.
    visits.create_lake(admin, f"{folder}/lake", 9)
    visits.create(admin, "visits", options="time_column = 'ts', granularity = 'day', dialect = 'postgres'")
    visits.create(admin, "duck")
    admin.execute("CREATE USER viewer PASSWORD 'p'")

    @checked
    def reports():
        """after a few statements a shape is not planned, whatever its joins and subqueries"""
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
            learn(shape)
            judge_all(shape, 2, 3, 70000)

    @checked
    def literals():
        """a literal that the analyzer, the dialect or the binder reads gets its own reading"""
        def day(number):
            return f"{2000 + number}-10-23"

        for condition, ordinary, values in [
            ("country = '{}'", str, ["DE", "ab", "it''s", "", "é", "a\\"]),
            ("qty < {}", int, [2, 3, 4, 3000000000, 2.5, "03", "1e0", "1_0"]),
            ("amount > {}", lambda number: f"{number % 90 + 10}.5", ["1.5", "22.5", "100.255", "0.5"]),
            ("amount = '{}'", None, ["1.50", "2.50", "3.51", "4.50", "5.50", "6.50", "3.505", "3.514", "x"]),
            ("visitor > -{}", int, [0, 0.0, 50, 60]),
            ("qty::smallint < {}", int, [2, 3, 40000, 4]),
            ("ts >= '{}'", day, ["2025-10-24 03:00", "2025-10-25", "10/24/25", "today", "no"]),
            ("d >= DATE '{}'", day, ["2025-10-24", "2025-10-25", "10/24/25", "today", "no"]),
            ("qty > '{}'::int", str, ["2", "3", "4", "4.5"]),
            ("page LIKE '{}'", "%{}".format, ["%1", "%2", "%\\3", "\\"]),
            ("device::char(6) = '{}'", None, [*"abcdef", "desk", "phone", "tablet", "desk  "]),
            ("'{0}' = '{0}'", None, [*"abcdefgh"]),
            ("device <> '{}' AND page::int > 0", None, [*"abcdef", "a much longer text"]),
        ]:
            if ordinary:
                learn(BY_DEVICE.format(condition), ordinary)
            judge_all(BY_DEVICE.format(condition), *values)

    @checked
    def equal_literals():
        """literals that were equal in the kept statement may differ in the next"""
        twins = [(number, number) for number in range(7)]
        measures = "count(*) FILTER (WHERE qty > {}) AS a, count(*) FILTER (WHERE qty > {}) AS b"
        judge_all(f"SELECT {measures} FROM visits WHERE {IS_LISTED}", *twins, (5, 3), (3, 5), (4, 6))
        first = f"SELECT id, qty > {{}} AS large FROM visits WHERE {IS_LISTED} ORDER BY qty > {{}} DESC, id LIMIT 9"
        judge_all(first, *twins, (6, 3), (3, 6), (4, 5), (5, 5))
        late, key = "d > DATE '2025-10-{}' AS late", "d > DATE 'Oct 23 2025'"
        for respelled in [
            f"SELECT id, {late} FROM visits WHERE {IS_LISTED} ORDER BY {key} DESC, id LIMIT 1",
            f"SELECT DISTINCT ON ({key}) id, {late} FROM visits WHERE {IS_LISTED} ORDER BY {key}, id",
        ]:
            judge_all(respelled, *range(16, 26))
        counted = "(SELECT count(*) FROM products WHERE product > qty AND price > {})"
        ranked = f"SELECT id, {counted} AS n FROM visits ORDER BY {counted.format('55e-1')}, id LIMIT 9"
        judge_all(ranked, 2.5, 3.5, 4.5, 6.5, 7.5, 8.5, 5.5, 9.5, 1.5)
        keyed = f"SELECT qty > {{}} AS large, count(*) FROM visits WHERE {IS_LISTED} GROUP BY qty > {{}}"
        judge_all(keyed, *twins, (4, 4), (4, 5), (3, 5))
        judge_all(f"SELECT DISTINCT qty > {{}} FROM duck WHERE {IS_LISTED}", *range(8))

    @checked
    def other_meanings():
        """a literal is no parameter where it has two types, is a position or a name, or has trailing blanks"""
        admin.execute("CREATE TABLE few AS SELECT g AS id, 'ab'::char(5) AS c, -g AS e, 'ab' AS x FROM range(20) r(g)")
        for shape, values in {
            "SELECT x || '{0}' FROM few WHERE id < '{0}' GROUP BY x || '{0}'": ["05"],
            "SELECT id FROM few WHERE id < '{0}' ORDER BY x = '{0}' DESC, id LIMIT 2": ["16"],
            "SELECT id, c = '{}'::text FROM few": ["ab "],
            "SELECT id, c = ANY ('{{\"{}\"}}') FROM few": ["ab "],
            "SELECT id, x = ANY ('{{{}}}'::text[]) FROM few": ["{ab,b},{c,d}"],
            "SELECT id, date('2025-10-{}') FROM few": ["26 23:30:00-05"],
            "SELECT id, - -{} FROM few": [2147483648],
        }.items():
            judge_all(shape, *range(11, 18), *values)
        wide = "(SELECT id, id AS a, id AS b, id AS f, id AS g, e, 1 AS offset FROM few) q"
        judge_all(f"SELECT DISTINCT ON (id % 2, {{}}) * FROM {wide}", *range(1, 7))
        judge_all(f"SELECT * FROM {wide} ORDER BY q.offset, {{}} LIMIT 2", *range(1, 7))
        admin.execute("SET sql_dialect = duckdb")
        judge_all("SELECT id, (SELECT to_json(q) FROM (SELECT id > {}) q) AS z FROM few", *range(8))
        admin.execute("RESET sql_dialect")

    @checked
    def casts():
        """a cast that the binder has added is still told from a written one"""
        admin.execute("CREATE TYPE level AS ENUM ('low', 'medium', 'high')")
        admin.execute("CREATE TABLE levels AS SELECT 1 AS product, 'medium'::level AS level")
        joined = "SELECT count(*) FROM visits JOIN levels USING (product) WHERE qty > {} AND "
        for condition in "level < 'high'", "level::text < 'high'", "amount * 1.5 > qty":
            learn(joined + f"{IS_LISTED} AND {condition}")
            judge_all(joined + f"{IS_LISTED} AND {condition}", 2, 3)

    @checked
    def functions():
        """a function may compute with an argument that it compares, and repeat a comparison of the statement"""
        body = "SELECT id FROM visits WHERE qty > n ORDER BY id LIMIT n"
        admin.execute(f"CREATE FUNCTION firsts(n int) RETURNS SETOF bigint STABLE LANGUAGE sql AS '{body}'")
        judge_all("SELECT * FROM firsts({})", *range(8))
        admin.execute("CREATE FUNCTION is_large(n int) RETURNS boolean IMMUTABLE LANGUAGE sql AS 'SELECT n > 3'")
        measures = "count(*) FILTER (WHERE qty > {}) AS a, count(*) FILTER (WHERE is_large(qty)) AS b"
        judge_all(f"SELECT {measures} FROM visits WHERE {IS_LISTED}", *range(8))

    @checked
    def definitions():
        """a generic plan follows rows, views, functions, columns and the search path"""
        scaled = "CREATE OR REPLACE FUNCTION scaled(x int) RETURNS int IMMUTABLE LANGUAGE sql AS 'SELECT x * {}'"
        view = "CREATE OR REPLACE VIEW sold AS SELECT product, qty + {} AS qty FROM visits"
        admin.execute(scaled.format(2))
        admin.execute(view.format(0))
        shape = "SELECT kind, sum(scaled(qty)) FROM sold JOIN products USING (product) WHERE price > {} GROUP BY 1"
        learn(shape)
        visits.write_days(f"{folder}/lake/visits", [9])
        admin.execute("REFRESH DATASET visits")
        admin.execute("UPDATE products SET price = price + 1000")
        judge_all(shape, 1005)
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
            judge_all(shape, next(numbers))
            if not change.startswith("BEGIN"):
                learn(shape)

    @checked
    def settings():
        """and the zone, the order of a date's fields, the dialect and the clock"""
        shape = f"SELECT tz::date, sum(qty / 2) FROM visits WHERE {IS_LISTED} AND tz >= '{{}}' GROUP BY 1"
        for setting in "TimeZone = 'Asia/Kolkata'", "TimeZone = 'UTC'", "DateStyle = 'DMY'", "sql_dialect = 'duckdb'":
            admin.execute("SET " + setting)
            judge_all(shape, *(f"2025-10-{day}" for day in range(18, 26)), "11/10/25")
        admin.execute("RESET ALL")
        learn(BY_DEVICE.format("ts < now() AND qty > {}"))

    @checked_hidden
    def access():
        """customers share a plan, each under their own policy and grants"""
        for sql in [
            "REVOKE SELECT ON visits FROM PUBLIC",
            "GRANT SELECT (product, qty, device, country) ON visits TO viewer",
            "GRANT SELECT ON products TO viewer",
            "CREATE POLICY own ON visits TO viewer USING (country = current_setting('app.country'))",
        ]:
            admin.execute(sql)
        viewer, shape = server.connect("viewer"), BY_DEVICE.format("qty >= {}")
        viewer.execute("SET app.country = 'bc'")
        learn(shape, session=viewer)
        for qty, country in enumerate(["DE", "ab", "a"]):
            viewer.execute(f"SET app.country = '{country}'")
            judge_all(shape, qty, session=viewer)
            own = shape.format(f"{qty} AND country = '{country}'")
            equal(visits.answer(viewer, shape.format(qty)), visits.answer(admin, own))
        for number, revoked in enumerate(["SELECT ON products", "SELECT (device) ON visits"]):
            admin.execute(f"REVOKE {revoked} FROM viewer")
            equal(refusal(viewer, shape.format(5 + number)).sqlstate, "42501")
            admin.execute(f"GRANT {revoked} TO viewer")

    @checked_hidden
    def views():
        """a view's owner, whose policies apply behind it, is part of its plan"""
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
                judge_all(shape, *itertools.islice(numbers, 7), session=session)
        equal([row[0] for row in viewer.execute(shape.format(5))], [1])

done()
