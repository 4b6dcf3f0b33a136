"""The values that leave a statement for its generic plan: policies' settings, the clock in views, limits and bounds.

generic_slots.py LEIBRIX FOLDER
"""

import datetime
import decimal
import random
import sys

import visits
from check import checked, done, equal
from lakes import psycopg
from own_server import Server
from visits import answer, assert_agree

program, folder = sys.argv[1:]
draw = random.Random(1)
# The hours of the jobs include both changes of the clocks in Berlin. A double cannot tell neighbouring serials apart.
JOBS = """SELECT id::int AS id, (id % 1000)::int AS garage, (id * 7919 % 9000)::int AS mechanic,
    'g' || id % 1000 AS owner, (id % 977 / 4)::decimal(10, 2) AS price, (2 ** 60)::bigint + id * 100 AS serial,
    timestamp '2025-03-01' + to_minutes(3 * id) AS opened, opened::date AS day FROM range(130000) r(id)"""
OWN = "FROM jobs WHERE garage = %(garage)s"


def metric(name):
    return visits.metric(admin, f"{name}_total")


def connect(schema, *user):
    pair = server.connect(*user), server.connect(*user)
    for one in pair:
        one.execute(f"SET search_path = {schema}; SET use_result_cache = off")
    pair[1].execute("SET acceleration = off")
    return pair


def judge(sql, as_literals=False, **own):
    """Returns whether a generic plan has answered."""
    given, before = {"garage": draw.randrange(1, 1000)} | own, metric("generic_plan_runs")
    if as_literals:
        sql, given = psycopg.ClientCursor(session).mogrify(sql, given), None
    assert_agree(answer(session, sql, given), answer(plain, sql, given), (sql, given))
    return metric("generic_plan_runs") > before


def learn(sql, values=dict, as_literals=False):
    assert any(judge(sql, as_literals, **values()) for _ in range(300)), f"no generic plan: {sql}"


with Server(program, f"{folder}/server") as server:
    admin = server.connect()
    visits.write(f"{folder}/lake/jobs/0.parquet", JOBS)
    admin.execute(f"CREATE CATALOG lake WITH (type = 'parquet', uri = 'file://{folder}/lake', dialect = 'postgres')")
    admin.execute("IMPORT DATASETS FROM lake; CREATE SCHEMA live; CREATE USER ann PASSWORD 'p'")
    admin.execute("REFRESH DATASET jobs")
    admin.execute("CREATE TABLE live.jobs AS SELECT * FROM jobs; CREATE TABLE live.other (price int)")
    admin.execute("GRANT USAGE ON SCHEMA live TO ann; GRANT SELECT ON live.jobs TO ann")
    admin.execute("GRANT SELECT ON jobs TO ann")
    session, plain = connect("public")

    @checked
    def clock_in_view():
        """a view's clock is that of each run"""
        admin.execute("CREATE VIEW timed AS SELECT garage, now() AS seen, localtimestamp AS here FROM jobs")
        sql = "SELECT max(seen), max(here)::timestamptz FROM timed WHERE garage = %s"
        before = metric("generic_plan_runs")
        for garage in range(1, 30):
            with session.transaction():
                now = visits.value(session, "SELECT now()")
                equal(session.execute(sql, [garage]).fetchone(), (now, now))
        assert metric("generic_plan_runs") > before

    @checked
    def limits():
        """LIMIT and OFFSET are slots, and a negative one fails also where there are no rows"""
        sql = f"SELECT id {OWN} ORDER BY price, id LIMIT %(top)s OFFSET %(skip)s"
        for as_literals in False, True:
            learn(sql, lambda: {"top": draw.randint(1, 9), "skip": draw.randint(1, 99)}, as_literals)
            for top, skip in (0, 0), (5, 127), (200, 1), (None, 3), (2**40, 0), (-1, 0), (1, -1):
                judge(sql, as_literals, top=top, skip=skip)
                judge(sql, as_literals, top=top, skip=skip, garage=1001)

    @checked
    def other_literals():
        """decimals, intervals, patterns and operands vary within one plan"""

        def values():
            return {
                "rate": decimal.Decimal(draw.randrange(101, 999)) / 100 + decimal.Decimal("0.00"),
                "span": datetime.timedelta(days=draw.randrange(300)),
                "pattern": f"%{draw.randrange(10)}%",
                "step": draw.randrange(1, 50),
            }

        sql = f"SELECT sum(price * %(rate)s), sum(id / %(step)s) {OWN} AND owner LIKE %(pattern)s"
        sql += " AND opened > timestamp '2025-12-01' - %(span)s"
        learn(sql, values, as_literals=True)
        for own in {"step": 0}, {"rate": decimal.Decimal("0.05")}, {"pattern": "\\"}, {"rate": decimal.Decimal("1.5")}:
            judge(sql, True, **values() | own)
        for _ in range(12):
            position = draw.randint(1, 2)
            sql = f"SELECT id, price {OWN} ORDER BY {position} DESC, id LIMIT 3"
            judge(sql, as_literals=True)

    @checked
    def narrow_conditions():
        """an OR of keys and a short range alone get generic plans"""
        learn(f"SELECT count(*) {OWN} OR mechanic = %(mechanic)s", lambda: {"mechanic": draw.randrange(1, 9000)})
        learn("SELECT count(*) FROM jobs WHERE id > %(garage)s AND id <= %(garage)s + 50")

    @checked
    def float_bounds():
        """a double bounds an integer that it cannot hold exactly"""
        for comparison in ">", ">=", "=":
            sql = f"SELECT count(*) FROM jobs WHERE serial {comparison} %(low)s::float8 AND serial <= %(high)s::float8"

            def values():
                low = float(2**60 + draw.randrange(10**7))
                return {"low": low, "high": low + 5000}

            for _ in range(8):
                judge(sql, **values())
            for low in float("nan"), float("-inf"), 1e300, -1e19:
                judge(sql, low=low, high=float(2**60 + 5000))

    @checked
    def zoned_bounds():
        """an instant bounds local times and dates, also as the clocks change"""
        changes = [datetime.datetime(2025, *day, tzinfo=datetime.UTC) for day in ((3, 30), (10, 26))]
        for zone in "Europe/Berlin", "UTC":
            for one in session, plain:
                one.execute(f"SET TimeZone = '{zone}'")
            for column in "opened", "day":
                sql = f"SELECT count(*) FROM jobs WHERE {column} >= %(since)s AND {column} < %(since)s + interval '1 h'"
                learn(sql, lambda: {"since": changes[0]})
                for minutes in range(-150, 151, 30):
                    judge(sql, since=draw.choice(changes) + datetime.timedelta(minutes=minutes))

    session, plain = connect("live")

    @checked
    def repeatable_read():
        """a block's generic runs keep its snapshot, also after one of them has given up"""
        sql = "SELECT count(*) FROM jobs WHERE garage = %(garage)s AND id >= 0 * (1 / %(step)s)"
        learn(sql, lambda: {"step": 1})
        session.execute("BEGIN ISOLATION LEVEL REPEATABLE READ")
        before = metric("generic_plan_runs")
        equal(session.execute(sql, {"garage": 7, "step": 1}).fetchone(), (130,))
        admin.execute("DELETE FROM live.jobs WHERE id = 7")
        session.execute("SAVEPOINT trying")
        equal(answer(session, sql, {"garage": 7, "step": 0})[0], answer(plain, sql, {"garage": 7, "step": 0})[0])
        session.execute("ROLLBACK TO trying")
        equal(session.execute(sql, {"garage": 7, "step": 1}).fetchone(), (130,))
        session.execute("COMMIT")
        assert metric("generic_plan_runs") > before
        equal(session.execute(sql, {"garage": 7, "step": 1}).fetchone(), (129,))

    @checked
    def other_growth():
        """a table that outgrows its statistics costs no other table its plan, and the log names that plan"""
        sql = f"SELECT id, mechanic {OWN}"
        # The first tries give up while they earn their indexes.
        assert any(all(judge(sql) for _ in range(12)) for _ in range(300))
        for power in range(3, 9):
            admin.execute("INSERT INTO live.other VALUES (%s)", [10**power])
            admin.execute("SELECT sum(price) FROM live.other")
            session.execute(sql, {"garage": power})
            shown = "SELECT fast_paths FROM leibrix.queries WHERE session = %s ORDER BY query_id DESC LIMIT 1"
            equal(admin.execute(shown, [session.info.backend_pid]).fetchone(), ("generic plan",))

    @checked
    def planned_once_more():
        """a plan without parameters is kept again after some table has grown"""
        counts = [metric("optimizer_runs") for _ in range(20)]
        admin.execute("INSERT INTO live.other VALUES (2000000000)")
        counts += [metric("optimizer_runs") for _ in range(20)]
        assert counts[-1] - counts[19] < 10, counts

    admin.execute("ALTER TABLE live.jobs ENABLE ROW LEVEL SECURITY")
    for schema, condition, setting in [
        ("public", "garage = current_setting('app.who')::int", "{}"),
        ("live", "owner = current_setting('app.who')", "g{}"),
    ]:
        admin.execute(f"CREATE POLICY own ON {schema}.jobs TO ann USING ({condition})")
        session, plain = connect(schema, "ann")
        session.execute("SET use_result_cache = on")

        @checked
        def customers():
            """all customers under a policy share one plan, and each reads her own rows"""
            statements = [
                ("SELECT min(garage), max(garage) FROM jobs", None),
                ("SELECT min(garage), max(garage) FROM jobs WHERE price >= %s", [0]),
            ]
            for garage in range(10, 210):
                if garage == 30:
                    before = metric("optimizer_runs")
                session.execute(f"SET app.who = '{setting.format(garage)}'")
                for sql, given in statements:
                    equal(session.execute(sql, given).fetchone(), (garage, garage))
            # A run that was slower by chance makes the generic plan pause.
            planned = metric("optimizer_runs") - before
            assert planned < 90, f"{planned} runs of the optimizer for 360 statements"
            for who in "", "now", "x' OR '1' = '1", "/*session*/'5'":
                for one in session, plain:
                    one.execute("SELECT set_config('app.who', %s, false)", [who])
                judge(statements[0][0])


done()
