"""Views and sinks hold what their SELECT gives, and no more state than that needs.

usage: stream_results.py LEIBRIX FOLDER
"""
import random
import sys

from check import checked, done, equal
from own_server import Server
from streaming import notices, rows, run, until

OPTIONS = (*sys.argv[1:3], "--stream-cores", "2")
TOTALS = "SELECT account, sum(amount) AS balance FROM {} GROUP BY account"
NEGATIVE = TOTALS + " HAVING sum(amount) < 0"
SINKS = [f"AS {NEGATIVE.format('ledger')}", f"AS {NEGATIVE.format('payments')}", "FROM negative",
         "FROM totals WHERE balance < 0", f"AS {NEGATIVE.format('payments')} EMIT EVERY INTERVAL '50 milliseconds'",
         "AS SELECT account, balance * balance / balance AS balance FROM negative WHERE balance <> 0"]
chance = random.Random(1)


def pay(values):
    run(server, f"INSERT INTO ledger VALUES {values};\nINSERT INTO payments VALUES {values}")
    for number in range(len(SINKS)):
        until(server, f"SELECT * FROM t{number} ORDER BY 1", rows(server, NEGATIVE.format("ledger") + " ORDER BY 1"))


def pay_at_random():
    pay(", ".join(f"('account number {chance.randrange(40)}', {chance.randint(-3, 3)})" for _ in range(300)))


def state(view, column):
    return rows(server, f"SELECT sum({column}) FROM leibrix.operators WHERE stream = '{view}'")[0][0]


with Server(*OPTIONS) as server:

    @checked
    def deletes():
        """a group that leaves the result leaves a sink with a key; other readers get no delete, but a warning"""
        run(server, f"""CREATE TABLE ledger (account text, amount int);
            CREATE SOURCE payments (account text, amount int);
            CREATE TABLE journal (account text, balance bigint);
            CREATE STREAM totals AS {TOTALS.format("payments")}""")
        for sql in f"STREAM negative AS {NEGATIVE.format('payments')}", "SINK log FROM negative INTO TABLE journal":
            assert notices(server, f"CREATE {sql}")[0].startswith("WARNING: no delete")
        for number, sink in enumerate(SINKS):
            server.execute(f"CREATE TABLE t{number} (account text PRIMARY KEY, balance bigint NOT NULL)")
            equal(notices(server, f"CREATE SINK s{number} {sink} INTO TABLE t{number}"), [])
        pay("('ann', -5), ('bo', -7)")
        pay("('ann', 50), ('bo', -1)")
        messages = [("ann", -5), ("bo", -8), ("bo", -7)]
        until(server, "SELECT * FROM journal ORDER BY 1, 2", messages)
        with server.connect() as reader:
            run(reader, "BEGIN;\nDECLARE c CURSOR FOR SUBSCRIBE negative AS OF EPOCH 0")
            equal(sorted(row[:2] for row in rows(reader, "FETCH ALL c")), messages)
        pay_at_random()
        server.execute("CHECKPOINT")
        pay_at_random()

with Server(*OPTIONS) as server:

    @checked
    def deletes_after_kill():
        """rows that were written before a kill leave too"""
        pay("('bo', 8)")
        pay_at_random()
        server.execute("DELETE FROM ledger")
        until(server, "TABLE t0", [])
        equal(rows(server, "SELECT sum(dropped_rows) FROM leibrix.sinks"), [(0,)])

    @checked
    def other_keys():
        """a sink matches its query if its key is not that of the groups, or an expression fails for an empty group"""
        both = "SELECT k, {} AS n FROM votes GROUP BY k HAVING sum(n) {} 0"
        sinks = [("k", "SELECT k, n FROM votes GROUP BY k, n HAVING count(*) > 0"),
                 ("k, n", "SELECT k, sum(n) AS n FROM votes GROUP BY k"),
                 ("k", f"{both.format('sum(n)', '<')} UNION ALL {both.format('sum(n)', '>')}"),
                 ("k, n", f"{both.format(1, '<')} UNION ALL {both.format(2, '>')} EMIT ON UPDATE"),
                 ("k", "SELECT k, 100 / count(*) AS n FROM votes GROUP BY k"),
                 ("k", "SELECT k, count(*) AS n FROM votes GROUP BY k HAVING 100 / count(*) > 1"),
                 ("k", both.format("100 / coalesce(sum(n), 0)", "<"))]
        server.execute("CREATE TABLE votes (k int, n int)")
        for number, (key, query) in enumerate(sinks):
            server.execute(f"CREATE TABLE u{number} (k int, n bigint, PRIMARY KEY ({key}))")
            equal(notices(server, f"CREATE SINK to_u{number} AS {query} INTO TABLE u{number}"), [])
        for change in ("INSERT INTO votes VALUES (1, -5), (2, 3), (3, 4)", "UPDATE votes SET n = -n WHERE k > 1",
                       "INSERT INTO votes VALUES (1, 9);\nDELETE FROM votes WHERE n = -5", "TRUNCATE votes"):
            run(server, change)
            for number, (_, query) in enumerate(sinks):
                until(server, f"SELECT * FROM u{number} ORDER BY 1", sorted(rows(server, query.split(" EMIT")[0])))
        equal(rows(server, "SELECT sum(dropped_rows) FROM leibrix.sinks"), [(0,)])

    @checked
    def values():
        """conversions that a query does not spell out use the view's zone, and descending percentiles are right"""
        zoned = server.connect()
        run(zoned, """SET TimeZone = 'America/New_York';
            CREATE TABLE m AS SELECT x, DATE '2026-01-01' + x AS d, (DATE '2026-01-01' + x)::timestamp AS ts,
                (DATE '2026-01-01' + x)::timestamptz AS tz FROM generate_series(1, 10) x""")
        percentile = "SELECT percentile_disc({}) WITHIN GROUP (ORDER BY x DESC) FROM m"
        for number, (query, wanted) in enumerate([
            ("SELECT count(*) FROM m WHERE date_trunc('day', tz) IN (SELECT d FROM m WHERE x <= 4)", 4),
            ("SELECT count(*) FROM (SELECT tz FROM m UNION SELECT ts FROM m) u", 10),
            ("SELECT count(*) FROM (SELECT tz FROM m INTERSECT SELECT ts FROM m) u", 10),
            ("SELECT count(*) FROM (SELECT tz AS t FROM m) a FULL JOIN (SELECT d AS t FROM m) b USING (t)", 10),
            ("SELECT count(nullif(tz, TIMESTAMP '2026-01-02')) FROM m", 9),
            *[(percentile.format(part), value) for part, value in [(0.9, 2), (0.5, 6), (0, 10), (1, 1)]],
        ]):
            zoned.execute(f"CREATE MATERIALIZED VIEW v{number} AS {query}")
            equal((query, rows(zoned, f"TABLE v{number}"), rows(zoned, query)), (query, [(wanted,)], [(wanted,)]))
        equal(rows(server, "SELECT view, reason FROM leibrix.materialized_views WHERE maintenance = 'computed'"), [])

    @checked
    def clock():
        """CREATE warns of a condition on the clock by which no row expires"""
        server.execute("CREATE SOURCE seen (ts timestamptz)")
        for number, (rest, count) in enumerate([
            ("FROM seen WHERE ts > now() - interval '31 days'", 0),
            ("FROM seen WHERE ts > now() - interval '1 month'", 1),
            ("FROM seen WHERE ts > now() OR ts IS NULL", 1), ("FILTER (WHERE ts > now()) FROM seen", 1),
        ]):
            found = notices(server, f"CREATE MATERIALIZED VIEW c{number} AS SELECT count(*) {rest}")
            equal((rest, sum("no row expires" in notice for notice in found)), (rest, count))
        server.execute("DROP SOURCE seen CASCADE")

    @checked
    def distinct_texts():
        """DISTINCT reuses the memory of texts that are gone"""
        run(server, """CREATE TABLE words AS SELECT repeat(md5(i::text), 8) AS w FROM generate_series(1, 200) i;
            CREATE MATERIALIZED VIEW different AS SELECT count(DISTINCT w) FROM words""")
        sizes = []
        for _ in range(20):
            server.execute("UPDATE words SET w = repeat(md5(w), 8)")
            equal(rows(server, "TABLE different"), [(200,)])
            sizes.append(state("different", "state_bytes"))
        # A megabyte of texts has passed. Those that are freed are not always reused at once.
        assert sizes[-1] < 4 * sizes[0], sizes

    @checked
    def year():
        """keys that never return are freed over a year of event time, and results stay right"""
        hourly = "PARTITION BY window_start ORDER BY"
        queries = {
            "asof_join": """SELECT b.n FROM ticks a ASOF JOIN ticks b
                ON a.k = b.k AND a.ts > b.ts AND b.ts >= a.ts - INTERVAL '4 hours'""",
            "framed": """SELECT count(DISTINCT n) OVER (PARTITION BY k ORDER BY ts
                RANGE INTERVAL '4 hours' PRECEDING) AS n FROM ticks""",
            "numbered": f"SELECT row_number() OVER ({hourly} ts) AS n FROM tumble(ticks, ts, INTERVAL '6 hours')",
            "truncated": "SELECT row_number() OVER (PARTITION BY k, date_trunc('day', ts) ORDER BY ts) AS n FROM ticks",
            "ranked": f"SELECT n, rank() OVER ({hourly} n DESC) AS r FROM counts QUALIFY r <= 1",
            "best": f"SELECT n FROM counts QUALIFY row_number() OVER ({hourly} n DESC) <= 1",
        }
        run(server, """CREATE SOURCE ticks (k text, n int, ts timestamp, WATERMARK FOR ts);
            CREATE STREAM counts AS SELECT window_start, count(*) AS n FROM ticks
                GROUP BY tumble(ts, INTERVAL '6 hours') EMIT CHANGES""")
        for name, query in queries.items():
            server.execute(f"CREATE MATERIALIZED VIEW {name} AS {query}")
        # Each key has two rows, three hours apart. An odd step parts some of the pairs.
        for first in range(0, 2920, 73):
            server.execute(f"""INSERT INTO ticks SELECT 'a key that is long ' || i / 2, 1 + i % 2,
                TIMESTAMP '2025-01-01' + i * INTERVAL '3 hours' FROM generate_series({first}, {first + 72}) i""")
        server.execute("INSERT INTO ticks VALUES ('last', 0, '2026-01-02')")
        equal([rows(server, f"SELECT sum(n) FROM {name}")[0][0] for name in queries],
              [1460, 4380, 4380, 4380, 2921, 2921])
        equal({name: keys for name in queries if (keys := state(name, "state_keys")) > 400}, {})

done()
