"""Random tiles for the scan kernels, lookups and reused plans, with appends and changes of zone: on against off.

kernel_sequences.py LEIBRIX FOLDER [QUERIES] [SEED] [THINNING]

With THINNING the events have that many times fewer rows. Nearly all the time goes to the plain plans.
"""

import os
import sys
from functools import partial

import tiles
import visits
from check import check, check_routes, done, equal, sized
from own_server import Server
from tiles import DAYS, day_rows, dice

program, folder = sys.argv[1:3]
count = int(sys.argv[3]) if len(sys.argv) > 3 else sized(24, 100)
seed = int(sys.argv[4]) if len(sys.argv) > 4 else 1
thinning = int(sys.argv[5]) if len(sys.argv) > 5 else 1
dice.seed(seed)
lake = f"{folder}/lake"


def change_data(admin):
    """Appends a file to a day, which may be a new one, or removes it again."""
    day = dice.randrange(DAYS + 2)
    path = f"{lake}/events/{day}_late.parquet"
    if os.path.exists(path):
        os.remove(path)
    else:
        visits.write(path, f"FROM ({day_rows(day, 1)}) LIMIT 3000")
    admin.execute("REFRESH DATASET events")


def set_up(admin):
    tiles.create_lake(admin, lake, thinning)
    visits.create(admin, "plain", "events", "dialect = 'duckdb'")


def run(server):
    session = server.connect()
    halves = "(SELECT * FROM events WHERE tz < '2025-10-29' UNION ALL SELECT * FROM events WHERE tz >= '2025-10-28') u"
    relations = [(name, [], []) for name in ["events"] * 6 + ["plain"] * 3 + [halves]] + tiles.joined("events")
    for sql in tiles.pages(session, relations, count):
        if dice.random() < 0.02:
            change_data(session)
        visits.judge(session, sql)
    tiles.assert_no_hidden_failure(server)


def scanned_rows(session, account):
    visits.judge(session, f"SELECT count(DISTINCT person), sum(amount) FROM events WHERE account = {account}")
    words = f"account = {account}"
    query = "SELECT min(scanned_rows) FROM leibrix.queries WHERE strpos(query, %s) > 0"
    return session.execute(query, [words]).fetchone()[0]


def learn_index(server):
    session = server.connect()
    rows = [scanned_rows(session, account) for account in range(2000, 2006)]
    assert rows[-1] < 5000, rows
    visits.wait_until(lambda: any("indexes.json" in names for _, _, names in os.walk(server.folder)), "the file")
    assert visits.value(session, "SELECT hits FROM leibrix.dataset_indexes WHERE column_name = 'account' AND bytes > 0")


def keep_index(server):
    listed = "SELECT count(*) FROM leibrix.dataset_indexes WHERE dataset = 'events' AND column_name = 'account'"
    visits.wait_until(lambda: visits.value(server, listed), "the index")
    assert scanned_rows(server.connect(), 2010) < 5000


def interpolate_decimals(server):
    session = server.connect()
    for value in "amount", "-amount", "(amount + 1234567890123456)::DECIMAL(18, 2)":
        for measure in f"median({value})", f"quantile_cont({value}, 0.95)", f"quantile_cont({value}, -0.3)":
            visits.judge(session, f"SELECT org, ({measure})::text FROM plain GROUP BY 1")


def push_conditions(server):
    session = server.connect()
    totals = "SELECT account, country, count(*) AS n, max(latency) AS worst FROM events GROUP BY 1, 2"
    twice = f"WITH t AS ({totals}) SELECT a.n, b.n, b.account FROM t a {{}} t b ON a.country = b.country"
    names = "(VALUES ('DE'), ('none')) v(name)"
    inner, left, full = (twice.format(f"{kind} JOIN") for kind in ("INNER", "LEFT", "FULL"))
    for sql in [
        f"{inner} WHERE a.account = 2001 AND b.account IN (2002, 2003) AND b.n > 1",
        f"SELECT n FROM {names} JOIN ({totals}) t ON country = name WHERE account = 2004",
        f"SELECT n, name FROM ({totals}) t LEFT JOIN {names} ON country = name WHERE account = 2005",
    ]:
        visits.judge(session, sql)
        query = "SELECT min(scanned_rows) FROM leibrix.queries WHERE query = %s"
        assert session.execute(query, [sql]).fetchone()[0] < 5000, sql
    # Here some rows that fail a condition still decide the answer.
    for sql in [
        f"{inner} WHERE a.account = 2001",
        f"{inner} WHERE a.account = 2001 AND b.worst > 29900",
        f"{left} AND b.account < 3 WHERE a.account = 2001 AND (b.account IS NULL OR b.account = 1)",
        f"{full} AND a.account = b.account + 1 WHERE a.account IS NULL AND b.account > 2990",
        f"SELECT name FROM {names} LEFT JOIN ({totals}) t ON country = name WHERE account IS NULL",
        f"WITH t AS ({totals}) SELECT n, (SELECT sum(n) FROM t) FROM t WHERE account = 2001",
        f"WITH t AS ({totals}), u AS MATERIALIZED (SELECT max(n) AS m FROM t) SELECT n, m FROM t, u WHERE account = 9",
        f"WITH t AS MATERIALIZED ({totals} ORDER BY 3 DESC, 1, 2 LIMIT 5) SELECT n FROM t WHERE account > 0",
        f"WITH t AS MATERIALIZED ({totals}) SELECT r FROM (SELECT account, rank() OVER (ORDER BY n) AS r FROM t) w "
        "WHERE account = 2001",
    ]:
        visits.judge(session, sql)


def share_expressions(server):
    session = server.connect()
    # The two intervals compare as equal, and October has 31 days.
    later = "min(ts + INTERVAL '1 month')::text, max(ts + INTERVAL '30 days')::date::text"
    found = session.execute(f"SELECT {later} FROM plain WHERE ts < '2025-10-25'").fetchall()
    equal(found, [("2025-11-24 00:00:00", "2025-11-23")])
    for number, value in enumerate(["length(phrase) + qty", "weight * 2", "amount * qty"]):
        measures = ", ".join(f"{name}({value})" for name in ("count", "avg", "min", "stddev", "median", "max"))
        filters = ["true", "country = 'a'", "account = 7"]
        for where in sized([filters[number]], filters):
            for more in "", f", count(DISTINCT {value})":
                visits.judge(session, f"SELECT device, {measures}{more} FROM plain WHERE {where} GROUP BY 1")


def finish_many_groups(server):
    session = server.connect()
    for day in range(12):
        keys = f"(hash(i // 3, {day}) >> 1)::BIGINT AS session, (hash(hash(i, {day}) % 10000) >> 1)::BIGINT AS member"
        rows = f"SELECT DATE '2025-01-01' + {day} AS d, {keys}, i + {day} * 20000 AS head FROM range(30000) r(i)"
        visits.write(f"{lake}/lines/{day}.parquet", rows)
    visits.create(session, "lines", "lines", "time_column = 'd', granularity = 'day'")
    visits.write(f"{lake}/heads/all.parquet", "SELECT i AS head, i % 5 AS kind FROM range(300000) r(i)")
    visits.create(session, "heads", "heads", "dialect = 'duckdb'")

    def aggregates(sql):
        assert "as many groups as rows" not in visits.judge(session, sql).get("not partials", ""), sql
        return "".join(row[0] for row in session.execute("EXPLAIN " + sql).fetchall()).count("Group Key")

    by_key = "SELECT max(n) FROM (SELECT count(*) AS n FROM lines GROUP BY {}) g"
    equal([aggregates(by_key.format(key)) for key in ("d", "session")], [1, 0])
    equal(aggregates("SELECT kind, count(*) FROM lines JOIN heads USING (head) GROUP BY 1"), 1)


def count_characters(server):
    mixed = "a\u00e9\u20ac\U0001f600b"
    texts = [mixed[start:] * times + "z" * end for start in range(5) for times in range(5) for end in range(3)]
    session = server.connect()
    for dialect in "postgres", "duckdb":
        session.execute(f"SET sql_dialect = {dialect}")
        found = session.execute("SELECT length(t), t FROM unnest(%s::text[]) u(t)", [texts]).fetchall()
        assert sorted(found) == sorted((len(text), text) for text in texts), dialect


print(f"seed {seed}")
with Server(program, f"{folder}/server") as running:
    set_up(running.connect())
    if thinning > 1:
        # So few rows would earn no index.
        for column in "account", "org", "person":
            running.execute(f"CREATE INDEX ON events ({column})")
    else:
        check_routes("a selective filter gets an index", partial(learn_index, running))
with Server(program, f"{folder}/server") as running:
    check_routes("the index is there after a restart", partial(keep_index, running))
    check_routes("quantiles between two decimals agree", partial(interpolate_decimals, running))
    # With fewer rows its aggregate has too many groups to be accelerated.
    if thinning == 1:
        check_routes(
            "conditions reach an aggregate through joins and from a CTE's readers", partial(push_conditions, running)
        )
    check_routes("measures of one expression agree", partial(share_expressions, running))
    check_routes("unique keys need no merge, and large dimensions are looked up", partial(finish_many_groups, running))
    check_routes("characters are counted at every alignment", partial(count_characters, running))
    check(f"{count} tiles agree", partial(run, running))
done()
