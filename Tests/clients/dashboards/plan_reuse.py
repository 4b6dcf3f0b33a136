"""Statements that differ in their WHERE clauses share a plan, and nothing else.

plan_reuse.py LEIBRIX FOLDER
"""

import datetime as dt
import sys

import visits
from check import check, check_hidden, done, equal
from own_server import Server, refusal

program, folder = sys.argv[1:3]
TILES = [
    "SELECT count(*), sum(amount) FROM visits WHERE {}",
    "SELECT ts::date, count(DISTINCT visitor) FROM visits WHERE {} GROUP BY 1 ORDER BY 1",
    "SELECT page, count(*) FILTER (WHERE paid) FROM visits WHERE {} GROUP BY 1 ORDER BY 2 DESC, 1 LIMIT 5",
    "SELECT device, median(qty) FROM (SELECT * FROM visits WHERE {}) v GROUP BY 1 HAVING count(*) > 1",
]


def binds():
    return visits.metric(admin, "binds_total")


def binds_of(session, statements):
    """Without those that reading the metric takes."""
    binds()
    before, idle = binds(), binds()
    for sql, parameters in statements:
        session.execute(sql, parameters).fetchall()
    return binds() - idle - (idle - before)


def page(where, parameters=None):
    return [(tile.format(where), parameters) for tile in TILES]


def learn(session):
    binds_of(session, page("qty = 1") + page("qty = 2"))


def one_bind_for_a_page():
    learn(admin)
    where = "country IN ('DE', 'ab') AND ts >= '2025-10-24 03:00' AND weight < 70"
    equal(binds_of(admin, page(where)), 1)
    for sql, _ in page(where + " AND paid"):
        visits.judge(admin, sql)


def parameters():
    where = "country = %s AND ts >= %s"
    for country in "DE", "ab":
        binds_of(admin, page(where, [country, dt.datetime(2025, 10, 25)]))
    assert binds_of(admin, page(where, ["bc", dt.datetime(2025, 10, 26)])) <= 1
    for values in ["a", dt.datetime(2025, 10, 27)], [None, dt.datetime(2025, 10, 27)], ["c", dt.datetime(1, 1, 1)]:
        for sql, _ in page(where):
            visits.judge(admin, sql, parameters=values)


def parameters_of_tile():
    tile = "SELECT page, sum(qty * %s) FROM visits WHERE qty > %s GROUP BY 1 ORDER BY 2 DESC, 1 LIMIT %s"
    other = "SELECT country, count(*) FILTER (WHERE weight > %s) FROM visits WHERE qty > %s GROUP BY 1"
    for qty in range(4):
        count = binds_of(admin, [(tile, [2, qty, 5]), (other, [20, qty])])
    equal(count, 0)
    for values in [3, 1, 5], [3, 1, 2], [None, 1, 2], [2.5, 2, None], [2, 2, 0], [2, 1, 5]:
        visits.judge(admin, tile, parameters=values)


def lookups_in_table():
    admin.execute("CREATE TABLE names AS SELECT g AS product, 'n' || g % 4 AS name FROM generate_series(1, 9) g")
    tiles = [
        f"SELECT name, {measure} FROM visits JOIN names USING (product) WHERE {{}} GROUP BY 1"
        for measure in ("median(qty)", "count(DISTINCT visitor)", "stddev(qty)")
    ]
    binds_of(admin, [(tile.format(f"qty > {qty}"), None) for qty in range(2) for tile in tiles])
    equal(binds_of(admin, [(tile.format("weight > 2"), None) for tile in tiles]), 1)
    for number, change in enumerate(
        [
            "UPDATE names SET name = 'other' WHERE product = 2",
            "INSERT INTO names VALUES (10, 'new')",
            "INSERT INTO names VALUES (3, 'twice')",
            "DELETE FROM names WHERE product = 3",
            "TRUNCATE names",
        ]
    ):
        admin.execute(change)
        for where in "qty > 2", f"weight > {number}":
            for tile in tiles:
                visits.judge(admin, tile.format(where))


def other_filters():
    """Each is either served by the template or planned whole."""
    for where in [
        "false",
        "qty = 1 AND qty = 2",
        "d >= '2025-10-30'",
        "tz::date = '2025-10-26' OR ts IS NULL",
        "ts > now() - interval '100 years'",
        "ts < 'now'",
        "product IN (SELECT product FROM products WHERE price > 5)",
        "qty IS DISTINCT FROM 3",
        "1 / (qty - 3) > 0",
        "random() < 2",
    ]:
        for sql, _ in page(where):
            visits.judge(admin, sql)
    for sql, _ in page("nothing = 1"):
        equal(refusal(admin, sql).sqlstate, "42703")


def joins():
    for where in "qty = 1", "qty = 2", "qty = 3", "kind = 'kind 1'", "kind IS NULL", "v.product = 3":
        for join in "JOIN", "LEFT JOIN", "RIGHT JOIN":
            joined = f"visits v {join} products p ON p.product = v.product"
            visits.judge(admin, f"SELECT kind, count(*) FROM {joined} WHERE {where} GROUP BY 1")


def changes():
    learn(admin)
    visits.write_days(f"{folder}/lake/visits", [12])
    admin.execute("REFRESH DATASET visits")
    for sql, _ in page("qty = 4") + page("qty = 1"):
        visits.judge(admin, sql)
    for column in "amount", "weight":
        admin.execute("DROP VIEW IF EXISTS named")
        admin.execute(f"CREATE VIEW named AS SELECT {column} AS x, qty FROM visits WHERE device <> '{column}'")
        for qty in range(4):
            visits.judge(admin, f"SELECT max(x) FROM named WHERE qty = {qty}")


def access():
    for sql in [
        "CREATE USER viewer PASSWORD 'p'",
        "REVOKE SELECT ON visits FROM PUBLIC",
        "GRANT SELECT (ts, qty, amount, device, country) ON visits TO viewer",
        "CREATE POLICY own ON visits USING (country = current_setting('app.country'))",
    ]:
        admin.execute(sql)
    viewer, tile = server.connect("viewer"), TILES[0]
    for number, country in enumerate(["DE", "ab", "a", "bc", "DE"]):
        viewer.execute(f"SET app.country = '{country}'")
        wanted = admin.execute(tile.format(f"qty > {number} AND country = '{country}'")).fetchall()
        equal(viewer.execute(tile.format(f"qty > {number}")).fetchall(), wanted)
    for _ in range(2):
        equal(refusal(viewer, tile.format("visitor > 0")).sqlstate, "42501")
    admin.execute("REVOKE SELECT (amount) ON visits FROM viewer")
    for where in "qty > 4", "qty > 5":
        equal(refusal(viewer, tile.format(where)).sqlstate, "42501")


def known_bounds():
    for sql in [
        "SELECT count(*), sum(qty) FROM visits WHERE ts >= (SELECT max(ts) FROM visits) - interval '2 days'",
        "WITH p AS (SELECT timestamp '2025-11-01' AS start) "
        "SELECT start, sum(qty) FROM visits, p WHERE ts >= start GROUP BY 1",
        "SELECT sum(qty) FROM visits JOIN (SELECT min(d) + 2 AS stop FROM visits) p ON d < stop",
    ]:
        visits.judge(admin, sql)
        scanned = admin.execute("SELECT min(scanned_rows) FROM leibrix.queries WHERE query = %s", [sql]).fetchone()[0]
        assert scanned <= 4 * visits.DAY_ROWS, (scanned, sql)
    joined = "products LEFT JOIN (visits CROSS JOIN (SELECT 1 AS x) p) USING (product)"
    visits.judge(admin, f"SELECT x, count(*) FROM {joined} GROUP BY 1")


with Server(program, f"{folder}/server") as server:
    admin = server.connect()
    visits.create_lake(admin, f"{folder}/lake")
    visits.create(admin, "visits", options="time_column = 'ts', granularity = 'day', dialect = 'postgres'")
    check("a page with a new filter takes one bind", one_bind_for_a_page)
    check("so does one with new parameters", parameters)
    check("parameters outside the filter are part of the tile", parameters_of_tile)
    check("a shared plan follows the table that it looks up", lookups_in_table)
    check("filters of other kinds", other_filters)
    check("filters over joins", joins)
    check("a refresh and a replaced view", changes)
    check("bounds from one known row are ranges", known_bounds)
    check_hidden("each user has their own policy and grants", access)
done()
