"""Windows by a key have the plain plan's answers, whether or not the rows lie in their order.

ordered_windows.py LEIBRIX FOLDER
"""

import itertools
import sys

import visits
from check import checked, done, equal
from own_server import Server

# Runs of 500 rows have one `step`, so a person has peers by it. Those who have two rows in all have only peers.
EVENTS = """SELECT i AS id, CASE WHEN i % 500 < 2 THEN 'guest ' || i // 500 WHEN i % 991 > 0
    THEN 'person ' || hash(i) % 9000 END AS who, timestamp '2026-01-01' + to_seconds(i) AS at, i // 500 AS step,
    nullif(hash(i + 1) % 50, 7)::int AS v FROM range(300000) r(i)"""
RUNNING = ["sum(v)", "min(v)", "max(v)", "count(v)", "count(*)"]
NUMBERED = ["row_number()", "rank()", "lag(v)", "lead(v)", "lag(v, 1, 0)", "lag(v, 2)"]
TABLES = ["ordered", "late", "shuffled"]
program, folder = sys.argv[1:3]


def summary(table, call, window):
    rows = f"SELECT who, id, {call} OVER (PARTITION BY who ORDER BY {window}) AS w FROM {table}"
    by_person = f"SELECT sum(w * (id % 101)) AS total, count(w) AS n FROM ({rows}) x GROUP BY who"
    return f"SELECT n, count(*), sum(total) FROM ({by_person}) y GROUP BY n"


with Server(program, f"{folder}/server") as server:
    session = server.connect()
    visits.write(f"{folder}/lake/ordered/0.parquet", EVENTS)
    visits.write(f"{folder}/lake/late/0.parquet", f"{EVENTS} ORDER BY i % 70001 < 800, i")
    visits.write(f"{folder}/lake/shuffled/0.parquet", f"{EVENTS} ORDER BY hash(i)")
    session.execute(f"CREATE CATALOG lake WITH (type = 'parquet', uri = 'file://{folder}/lake')")
    for name in TABLES:
        session.execute(f"CREATE DATASET {name} FROM lake.{name}")
        session.execute(f"REFRESH DATASET {name}")

    @checked
    def functions():
        """each function, direction and frame"""
        calls = [(call, "at {}") for call in NUMBERED] + [(call, "step {}") for call in RUNNING]
        calls += [(call, "at {} ROWS UNBOUNDED PRECEDING") for call in RUNNING]
        calls += [("min(v)", "step {} RANGE BETWEEN CURRENT ROW AND UNBOUNDED FOLLOWING")]
        for table, (call, window), direction in itertools.product(TABLES, calls, ["ASC", "DESC"]):
            told = visits.judge(session, summary(table, call, window.format(direction)))
            assert "plan on ids" in told["fast paths"], (call, window, told)

    @checked
    def peers():
        """all functions of one window see its peers in one order"""
        for table, direction in itertools.product(TABLES, ["ASC", "DESC"]):
            rows = f"""SELECT who, id, row_number() OVER w AS n, first_value(id) OVER w AS first, lag(id) OVER w AS last
                FROM {table} WINDOW w AS (PARTITION BY who ORDER BY step {direction})"""
            wrong = "count(*) FILTER (WHERE n = 1 AND first <> id OR n = 2 AND first <> last)"
            sql = f"SELECT sum(wrong) FROM (SELECT {wrong} AS wrong FROM ({rows}) x GROUP BY who) y"
            assert "plan on ids" in visits.explain(session, sql)["fast paths"]
            equal(session.execute(sql).fetchone(), (0,))

done()
