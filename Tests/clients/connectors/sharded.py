"""Sharded sources on two workers, beside a plain source of the same topic. usage: sharded.py LEIBRIX FOLDER"""
import datetime as dt

import own_cluster
from check import done, equal
from peers import FOLDER, PROGRAM, checked, eventually, running
from sharded_setup import Client, Topics

COLUMNS = "(who int, page text, ms int, price numeric(8, 2), ts timestamp, WATERMARK FOR ts AS ts - INTERVAL '30 s')"
MINUTE = "INTERVAL '1 minute'"
VIEWS = {
    "running": """SELECT page, count(*) n, avg(ms) mean, sum(price) total, min(page || who) least,
        round(stddev(ms)::numeric, 6) spread, count(DISTINCT who) people, sum(DISTINCT ms % 7) odd,
        count(*) FILTER (WHERE ms > 50) slow, approx_count_distinct(ms) about FROM {0} GROUP BY page""",
    "rolled": "SELECT page, max(ms) top, count(*) n FROM {0} GROUP BY ROLLUP (page)",
    "hopping": f"""SELECT window_start, window_end, page, count(*) n, count(DISTINCT who) people FROM {{0}}
        GROUP BY page, hop(ts, INTERVAL '40 seconds', {MINUTE})""",
    "early": f"SELECT window_start, sum(ms) ms FROM {{0}} GROUP BY tumble(ts, {MINUTE}) EMIT CHANGES",
    "sessions": """SELECT who, window_start, count(*) n FROM {0} GROUP BY who, session(ts, INTERVAL '3 seconds')""",
    "keyed": "SELECT who, median(ms) middle, array_agg(DISTINCT page ORDER BY page) pages FROM {0} GROUP BY who",
    "stacked": f"""SELECT window_end, max(n) n FROM (SELECT who, window_end, count(*) n FROM {{0}}
        GROUP BY who, tumble(ts, {MINUTE})) GROUP BY window_end EMIT ON WINDOW CLOSE""",
    "looked": """SELECT p.title, k.kind, count(*) n FROM {0} c LEFT JOIN pages FOR SYSTEM_TIME AS OF PROCTIME() p
        ON c.page = p.page LEFT JOIN kinds k ON c.page = k.page GROUP BY 1, 2""",
}
produced = []


def click(number, who):
    time = dt.datetime(2024, 1, 1) + dt.timedelta(seconds=number)
    page = None if number % 11 == 0 else f"a rather long page {number % 3}"
    return {"who": who, "page": page, "ms": number * 37 % 101, "price": number % 50 / 4, "ts": str(time)}


def produce(numbers, people):
    """In steps shorter than the watermark's delay, so that no row is late."""
    rows = [click(number, people[number * number % 17 % len(people)]) for number in numbers]
    for first in range(0, len(rows), 25):
        topics.produce("clicks", rows[first:first + 25])
    produced.extend(rows)


def difference(view):
    wanted, got = (client.rows(f"SELECT * FROM {source}_{view}") for source in ["plain", "clicks"])
    return None if wanted and isinstance(wanted, list) and got == wanted else (view, wanted, got)


def agree():
    client.expect("SELECT rows FROM leibrix.sources WHERE source IN ('clicks', 'plain')", [(len(produced),)] * 2)
    # A source counts its rows before its views have them.
    client.expect("SELECT sum(n) FROM plain_running", [(len(produced),)])
    for name in VIEWS:
        eventually(lambda name=name: difference(name), None, seconds=90, pause=0.25)
    copies = sorted((row["who"], row["ts"]) for row in produced)
    eventually(lambda: topics.committed("copied"), copies)


def create(name, options):
    return f"CREATE SOURCE {name} {COLUMNS} FROM KAFKA ({clicks}) FORMAT JSON WITH ({options})"


with running:
    topics = Topics()
    cluster = running.enter_context(own_cluster.Cluster(PROGRAM, FOLDER))
    cluster.tenant("acme", "hosts = ['127.0.0.1']")
    client = Client(cluster, "acme")
    clicks, copied = topics.create("clicks", 4), topics.create("copied", 4)
    with open(f"{cluster.lake}/kinds.csv", "w") as file:
        file.write("page,kind\na rather long page 1,news\n")
    client.execute("CREATE TABLE pages (page text PRIMARY KEY, title text)")
    client.execute("INSERT INTO pages VALUES ('a rather long page 0', 'Zero'), ('a rather long page 1', 'One')")
    client.execute(f"CREATE LOOKUP TABLE kinds (page text, kind text, PRIMARY KEY (page)) "
                   f"FROM CSV (path = '{cluster.lake}/kinds.csv')")
    client.execute(create("clicks", "shards = 3, shard_by = 'who'"))
    client.execute(f"CREATE SOURCE plain {COLUMNS} FROM KAFKA ({clicks}) FORMAT JSON")
    for source in ["clicks", "plain"]:
        for view, query in VIEWS.items():
            client.execute(f"CREATE MATERIALIZED VIEW {source}_{view} AS {query.format(source)}")
    client.execute("CREATE STREAM slim AS SELECT who, ts FROM clicks")
    client.execute(f"CREATE SINK copier FROM slim INTO KAFKA ({copied}, key = 'who')")

    @checked
    def empty():
        """With rows in one partition alone, windows close, and all views have the plain source's rows and types"""
        produce([number for number in range(200) if number % 10 < 6], [7])
        agree()
        equal(client.rows("SELECT count(*) FROM leibrix.stream_tasks WHERE rows = 0"), [(2,)])
        for name in VIEWS:
            equal(*(client.rows(f"SELECT columns FROM leibrix.streams WHERE stream = '{s}_{name}'")
                    for s in ["clicks", "plain"]))

    @checked
    def refusals():
        """What tasks cannot do is refused, with the way around it"""
        view = "CREATE MATERIALIZED VIEW bad AS SELECT "
        client.execute("CREATE FUNCTION twice(n int) RETURNS int LANGUAGE sql AS 'SELECT 2 * n'")
        for sql, *words in [
            (view + "median(ms) FROM clicks GROUP BY page", "without the shard key", "second sharded source"),
            (view + f"count(*) FROM clicks GROUP BY page, session(ts, {MINUTE})", "a session without the shard key"),
            (view + "lag(ms) OVER (PARTITION BY page ORDER BY ts) FROM clicks", "a window function"),
            (view + "a.ms FROM clicks a ASOF JOIN clicks b ON a.ms = b.ms AND a.ts >= b.ts", "compare the shard keys"),
            (view + "a.ms FROM clicks a ASOF JOIN plain b ON a.who = b.who AND a.ts >= b.ts", 'cannot read "plain"'),
            (view + "title FROM clicks JOIN pages USING (page)", "FOR SYSTEM_TIME AS OF PROCTIME()"),
            (view + "twice(ms) FROM slim, clicks", "twice()"),
            (f"CREATE SINK bad FROM slim INTO FILES (path = '{cluster.lake}/out') FORMAT JSON", "Sink into Kafka"),
            (f"CREATE SINK bad FROM slim INTO KAFKA ({clicks[:-1]}_missing')", "does not exist"),
            ("INSERT INTO clicks (who) VALUES (1)", "Produce them to the topic"),
            ("SUBSCRIBE slim", "materialized view"),
            ("ALTER SOURCE clicks SET (shards = 4)", "cannot be changed"),
            ("RESTORE FROM CHECKPOINT 1", "its tasks do not go back"),
            ("DROP SOURCE clicks", "clicks_running depends on it"),
            (create("bad", "shards = 5"), "4 partitions"),
            (create("bad", "shards = 0"), "shards"),
            (create("bad", "shard_by = 'who'"), "needs the option shards"),
            (create("bad", "shards = 2, shard_by = 'ts'"), "integer or text column"),
            ("CREATE SOURCE bad (n int) WITH (shards = 2)", "FROM KAFKA"),
        ]:
            client.refuses(sql, *words)
        equal(client.rows("SELECT sink FROM leibrix.sinks"), [("copier",)])

    @checked
    def moves():
        """The home's worker stops: its tasks and the home move, and no row is lost or doubled"""
        client.is_balanced("clicks", 3, cluster.workers)
        # Their dead letters stay behind.
        for who in range(20):
            topics.producer.produce("clicks", None, str(who))
        client.execute("ALTER SINK copier PAUSE")
        produce(range(200, 400), range(20))
        client.expect("SELECT state, backlog_rows FROM leibrix.sinks", [("PAUSED", 200)])
        client.expect("SELECT bad_records FROM leibrix.sources", [(20,)] * 2)
        cluster.home("acme")[0].stop()
        produce(range(400, 600), range(20))
        eventually(lambda: own_cluster.failure(client.execute, "ALTER SINK copier RESUME"), None)
        agree()

    @checked
    def late():
        """Late rows are counted one by one, although the home gets their partial aggregates"""
        options = topics.create("tardy", 2)
        client.execute(f"CREATE SOURCE tardy {COLUMNS} FROM KAFKA ({options}, wait_for_readers = 1) WITH (shards = 2)")
        counts = f"SELECT count(*) n FROM tardy GROUP BY tumble(ts, {MINUTE})"
        client.execute(f"CREATE MATERIALIZED VIEW minutes AS {counts}")
        for partition in 0, 1:
            topics.produce("tardy", [click(0, 1), click(600, 1)], partition=partition)
        client.expect("SELECT n FROM minutes", [(2,)])
        topics.produce("tardy", [click(number, 1) for number in range(33)], partition=0)
        client.expect("SELECT dropped_rows FROM leibrix.streams WHERE stream = 'minutes'", [(33,)])
        client.execute("DROP SOURCE tardy CASCADE")

    @checked
    def rekeyed():
        """A sink's keys are a second sharded source, and a wrong key fails the first"""
        client.execute(f"CREATE SOURCE second (who int, ts timestamp) FROM KAFKA ({copied}, wait_for_readers = 1) "
                       "WITH (shards = 2, shard_by = 'who', key_format = 'json')")
        client.execute("CREATE MATERIALIZED VIEW seen AS SELECT count(*) FROM second")
        client.expect("SELECT * FROM seen", [(len(produced),)])
        topics.produce("clicks", [click(600, 1)], key=lambda row: "2", partition=0)
        for partition in [1, 2]:
            topics.produce("clicks", [click(600, 7)], partition=partition)
        errors = "SELECT DISTINCT substring(error FROM 'is not its|belongs to task') FROM leibrix.stream_tasks"
        client.expect(f"{errors} WHERE state = 'FAILED'", [("is not its",), ("belongs to task",)])
        equal(client.rows("SELECT state FROM leibrix.sources WHERE source = 'clicks'"), [("FAILED",)])
        client.execute("ALTER SOURCE clicks SET (on_data_loss = 'continue')")
        client.expect("SELECT state, bad_records >= 22 FROM leibrix.sources WHERE source = 'clicks'", [("IDLE", True)])

    @checked
    def dropped():
        """Tasks end with their last source"""
        client.execute("DROP SOURCE clicks, second CASCADE")
        client.expect("SELECT task FROM leibrix.homes", [(None,)])

done()
