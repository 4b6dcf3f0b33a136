"""Random statements of two levels, windows and calendars, with changing rows: acceleration on against off.

level_sequences.py LEIBRIX FOLDER [QUERIES] [SEED]
"""

import sys
from functools import partial

import levels
import tiles
import visits
from check import check, check_routes, done, equal
from lakes import psycopg
from levels import dice
from own_server import Server

program, folder = sys.argv[1:3]
count = int(sys.argv[3]) if len(sys.argv) > 3 else 24
seed = int(sys.argv[4]) if len(sys.argv) > 4 else 1
dice.seed(seed)
lake = f"{folder}/lake"
SECOND, ORDERED = "aggregate of a derived relation", "ordered rows of each key"
FIRST_SEEN = "(SELECT visitor, min(t) AS since FROM hits GROUP BY 1)"
SLOTS = f"generate_series({levels.START}, {levels.START} + INTERVAL '5 hours', INTERVAL '1 hour') g(slot)"
HOURS = f"SELECT slot, count(qty) FROM {SLOTS} LEFT JOIN hits ON t >= slot AND t < slot + INTERVAL '1 hour' GROUP BY 1"


def set_up(admin):
    for day in range(levels.DAYS):
        visits.write(f"{lake}/hits/{day}.parquet", levels.hit_rows(day))
    admin.execute(f"CREATE CATALOG lake WITH (type = 'parquet', uri = 'file://{lake}')")
    visits.create(admin, "hits", "hits", "time_column = 't', granularity = 'day', dialect = 'postgres'")
    admin.execute(
        "CREATE TABLE hosts AS SELECT i AS id, 'zone ' || i % 3 AS zone, i AS weight FROM generate_series(0, 35) r(i)"
    )
    admin.execute(
        "CREATE TABLE live AS SELECT id + 10000000 * n AS id, t, visitor, visit || n AS visit, host, path, qty, amount,"
        " ratio, edge FROM hits, generate_series(0, 3) r(n) WHERE n < 3 OR id > 1010000"
    )
    admin.execute("CREATE USER viewer PASSWORD 'p'; GRANT SELECT ON hits, hosts, live TO viewer")
    admin.execute("CREATE POLICY own ON hits TO viewer USING (host <> 7)")
    admin.execute("ALTER TABLE live ENABLE ROW LEVEL SECURITY")
    admin.execute("CREATE POLICY own ON live TO viewer USING (host IN (SELECT id FROM hosts WHERE weight < 30))")


def change(admin, number):
    if dice.random() < 0.2:
        visits.write(f"{lake}/hits/late.parquet", levels.hit_rows(number + 5, 500).replace(f"({number + 5} -", "(1 -"))
        admin.execute("REFRESH DATASET hits")
        return
    part = dice.randrange(500)
    admin.execute(
        levels.pick(
            f"UPDATE live SET t = t + INTERVAL '2 days', qty = NULL WHERE id % 500 = {part}",
            f"DELETE FROM live WHERE id % 2000 = {part}",
            f"INSERT INTO live SELECT id + {number + 1}00000000::bigint, t - INTERVAL '1 day', visitor, visit, host"
            f" FROM hits WHERE id % 500 = {part}",
            f"UPDATE hosts SET zone = 'zone {part % 3}', weight = {part % 40} WHERE id % 7 = {part % 7}",
        )
    )


def run(server):
    admin, viewer, known = server.connect(), server.connect("viewer"), []
    for number in range(count):
        if dice.random() < 0.2:
            change(admin, number)
        # A statement that comes again meets its plan, with other rows.
        kind, hits = levels.KINDS[number % len(levels.KINDS)], "live" if dice.random() < 0.15 else "hits"
        known = known[-5:] + [dice.choice(known) if known and dice.random() < 0.15 else kind(hits)]
        try:
            visits.judge(viewer if dice.random() < 0.2 else admin, known[-1])
        except psycopg.Error as error:
            raise AssertionError(f"{error}: {known[-1]}") from error
    tiles.assert_no_hidden_failure(server)


def take_fast_paths(server):
    session = server.connect()
    # These are the paths of what no plan on ids takes, which keyed_levels.py covers.
    session.execute("SET disabled_rewrites = 'plan on ids'")
    for path, sql in [
        (SECOND, "SELECT avg(n), count(DISTINCT visit) FROM (SELECT visit, count(*) AS n FROM hits GROUP BY 1) v"),
        (SECOND, "SELECT path, count(*) FROM (SELECT DISTINCT visit, path FROM hits) v GROUP BY 1"),
        ("join index", f"SELECT since::date, count(*) FROM hits JOIN {FIRST_SEEN} f USING (visitor) GROUP BY 1"),
        (
            "join index",
            "SELECT count(*) FROM hits h WHERE EXISTS"
            " (SELECT FROM hits e WHERE e.visitor = h.visitor AND e.path = '/p/0' AND e.t < h.t)",
        ),
        ("first row of each key", "SELECT DISTINCT ON (host) host, t FROM hits ORDER BY host, t"),
        (ORDERED, "SELECT DISTINCT ON (visit) visit, t FROM hits ORDER BY visit, t"),
        (ORDERED, "SELECT id, lag(path) OVER (PARTITION BY visitor ORDER BY t, id) FROM hits WHERE qty = 1"),
        (ORDERED, "SELECT o.id, t FROM hosts o, LATERAL (SELECT t FROM hits WHERE host = o.id ORDER BY t LIMIT 3) l"),
        (ORDERED, "SELECT id, lag(path) OVER (ORDER BY t, id) FROM hits WHERE qty = 1"),
        (ORDERED, "SELECT id, rank() OVER (ORDER BY t DESC), max(qty) OVER (ORDER BY t DESC) FROM hits WHERE host = 3"),
        (ORDERED, "SELECT id, rank() OVER (ORDER BY amount DESC), lag(path) OVER (ORDER BY amount, id) FROM hits"),
        (ORDERED, "SELECT id, rank() OVER (PARTITION BY host ORDER BY visit), ntile(3) OVER (ORDER BY id) FROM hits"),
        (ORDERED, "SELECT DISTINCT ON (host) host, visitor FROM hits ORDER BY host, visitor DESC NULLS LAST"),
        (ORDERED, "SELECT * FROM (SELECT id, rank() OVER (ORDER BY edge * 4.0) AS n FROM hits) r WHERE n < 20000"),
        (SECOND, "SELECT count(*), sum(n) FROM (SELECT count(*) AS n FROM hits GROUP BY visit, visitor, path) v"),
        ("scan kernels", "SELECT visitor, count(DISTINCT visit), count(DISTINCT id) FROM hits GROUP BY 1"),
        ("calendar", HOURS),
        (
            "scan kernels",
            "SELECT h.zone, sum(n) FROM hosts h LEFT JOIN (SELECT h.host, count(*) AS n FROM hits h GROUP BY 1) c"
            " ON c.host = h.id GROUP BY 1",
        ),
    ]:
        told = visits.judge(session, sql)
        assert path in told.get("fast paths", ""), f"{sql}: {told}"
    tiles.assert_no_hidden_failure(server)


def widen_before_first_row(server):
    session = server.connect()
    # The product exceeds 38 digits only in the last rows.
    wide = "(id / 2019000)::numeric(20) * 1e19::numeric(20) * 1e19::numeric(20)"
    texts = "id, repeat(visit, 20)"
    item = f"SELECT {texts}, {wide} FROM hits WHERE id > 0"
    for path, sql in [
        (ORDERED, f"SELECT {texts}, lag({wide}) OVER (ORDER BY id) FROM hits"),
        ("WITH item", f"WITH w AS ({item}) SELECT *, (SELECT max(id) FROM w) FROM w"),
    ]:
        assert path in visits.explain(session, sql)["fast paths"], sql
        assert session.execute(sql).rowcount >= levels.DAYS * levels.DAY_ROWS - 1


def guard_with_items(server):
    session = server.connect()
    item = "SELECT id, share + 1 AS share FROM (SELECT id, 12 / (qty - 3) AS share FROM hits WHERE qty * 2 <> 6) s"
    for rest in [
        "SELECT id FROM w WHERE share > 9 UNION ALL SELECT count(*) FROM w",
        "SELECT share, count(*) FROM w WHERE share < (SELECT max(share) FROM w) GROUP BY 1",
    ]:
        sql = f"WITH w AS ({item}) {rest}"
        assert "WITH item in place" in visits.judge(session, sql)["fast paths"], sql
        assert session.execute(sql).fetchall()
    tiles.assert_no_hidden_failure(server)


def skip_epochs(server):
    session, sql = server.connect(), HOURS.replace("count(qty)", "max(qty) AS in_hour")
    session.execute(sql)
    scanned = visits.last_query(session, "in_hour", "scanned_rows")[0]
    assert 0 < scanned <= levels.DAY_ROWS + 500, scanned


def find_first_rows_in_every_epoch(server):
    # Sensor 9 stops early, 8 starts with one row, one has no name, and `slot` ties between neighbouring days.
    visits.write(
        f"{lake}/readings/0.parquet",
        """SELECT TIMESTAMP '2025-01-01' + to_days(d::INT) + to_seconds(i) AS ts, (d + i // 10000)::INT AS slot,
            CASE WHEN d <> 2 OR i <> 77 THEN ts END AS checked, (i % 2)::INT AS side,
            CASE WHEN d = 1 AND i < 5 THEN 9 WHEN (d, i) IN ((5, 0), (3, 0)) THEN 8 WHEN d <> 4 OR i <> 9 THEN i % 8
                END::INT AS sensor, 'sensor ' || sensor AS name
        FROM range(6) a(d), range(20000) b(i) ORDER BY 1""",
    )
    session = server.connect()
    visits.create(session, "readings", "readings", "time_column = 'ts', granularity = 'day', dialect = 'postgres'")
    for key in "sensor", "name", "side", "side, name":
        for order in "ts", "ts DESC", "slot", "slot DESC", "checked DESC", "checked DESC NULLS LAST":
            ranked = f"SELECT *, rank() OVER (PARTITION BY {key} ORDER BY {order}) AS n FROM readings"
            told = visits.judge(session, levels.summary(f"SELECT * FROM ({ranked}) w WHERE n <= 3", "ts", "n"))
            assert ORDERED in told["fast paths"], told


def join_calendar_on_expression(server):
    # A day's first rows, from which the planner estimates, lie a minute apart.
    visits.write(
        f"{lake}/quiet/0.parquet",
        "SELECT TIMESTAMP '2025-01-01' + to_days(d::INT) + to_seconds(if(i < 200, i * 60, 12000 + i * 3)) AS ts,"
        " (i % 100)::INT AS x, (i // 100 % 100)::INT AS y FROM range(2) a(d), range(20000) b(i) ORDER BY 1",
    )
    session = server.connect()
    visits.create(session, "quiet", "quiet", "time_column = 'ts', granularity = 'day', dialect = 'postgres'")
    days = "generate_series(timestamp '2025-01-01', timestamp '2025-01-02', interval '1 day')"
    for series, time, width in [
        (days, "date_trunc('minute', ts)", "interval '1 day'"),
        ("generate_series(0, 9999, 5000)", "y * 100 + x", "5000"),
    ]:
        for join in "JOIN", "LEFT JOIN":
            sql = f"SELECT count(x) FROM {series} g(d) {join} quiet ON {time} >= d AND {time} < d + {width} GROUP BY d"
            equal(session.execute(sql).fetchall(), [(20000,), (20000,)])


def cache_nothing_derived(server):
    session = server.connect()
    session.execute("CREATE TABLE chosen (host int); INSERT INTO chosen VALUES (1), (1)")
    sql = "SELECT count(*), count(DISTINCT visit) FROM hits JOIN (SELECT DISTINCT host FROM chosen) c USING (host)"
    found = []
    for host in 2, 4:
        found += [visits.value(session, sql) for _ in range(3)]
        session.execute(f"UPDATE chosen SET host = {host}")
    equal(
        found, [visits.value(session, f"SELECT count(*) FROM hits WHERE host = {host}") for host in (1, 1, 1, 2, 2, 2)]
    )


def hide_rows_from_errors(server):
    viewer = server.connect("viewer")
    visits.judge(viewer, "SELECT id, rank() OVER (PARTITION BY visit ORDER BY t) FROM hits WHERE 9 / (host - 7) > 4")
    visits.judge(viewer, "SELECT max(n) FROM (SELECT visit, sum(9 / (host - 7)) AS n FROM hits GROUP BY 1) v")
    tiles.assert_no_hidden_failure(server)


print(f"seed {seed}")
with Server(program, f"{folder}/server") as running:
    set_up(running.connect())
    check_routes("each level has its fast path", partial(take_fast_paths, running))
    check_routes("a WITH item's filter guards its expressions", partial(guard_with_items, running))
    check_routes("a calendar skips the epochs outside its periods", partial(skip_epochs, running))
    check_routes("each key's first rows are found in every epoch", partial(find_first_rows_in_every_epoch, running))
    check_routes("a calendar joins on an expression of the time", partial(join_calendar_on_expression, running))
    check_routes("nothing is kept of a statement's own results", partial(cache_nothing_derived, running))
    check("an expression sees no row that a policy hides", partial(hide_rows_from_errors, running))
    check(f"{count} statements agree", partial(run, running))
    # Last, since its statements run again without acceleration.
    check_routes(
        "a decimal that overflows late is widened before the first row", partial(widen_before_first_row, running)
    )
done()
