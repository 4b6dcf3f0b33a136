"""Keys, joins, lookups, idle time and changes of sharded sources, beside plain sources of the same topics.

usage: sharded_features.py LEIBRIX FOLDER [CHECK...]"""
import json
import struct
from functools import partial

import own_cluster
from check import done, equal
from peers import FOLDER, PROGRAM, checked, eventually, running
from sharded_setup import Client, Topics

# isort: split
from confluent_kafka import Producer
from confluent_kafka.admin import AdminClient, NewPartitions

COLUMNS = "(who {}, n int, ts bigint, WATERMARK FOR ts AS ts - INTERVAL '30 seconds')"
WINDOWS = "SELECT window_start, count(*) n FROM {0} GROUP BY tumble(ts, INTERVAL '10 seconds')"
NUMBERS = [0, 1, -1, 7, 255, 256, -32768, 32767]
TEXTS = ["ana", "", "zoë", 'say "a\\b"', "a/b", "tab\there", "a rather long key, and not inline", "日本", "7"]
LIBRDKAFKA = {"murmur2": "murmur2", "crc32": "consistent", "fnv1a": "fnv1a"}
ENCODINGS = {
    "text": lambda kind, who: str(who),
    "json": lambda kind, who: json.dumps({"who": who}, separators=(",", ":"), ensure_ascii=False),
    "binary": lambda kind, who: struct.pack({"smallint": ">h", "int": ">i", "bigint": ">q"}[kind], who),
}


def sources(name, kind="int", options="", both=""):
    """A topic, its sharded source `name`, and `plain_name`."""
    start = f"{COLUMNS.format(kind)} FROM KAFKA ({topics.create(name, 4)}) FORMAT JSON"
    client.execute(f"CREATE SOURCE {name} {start} WITH (shards = 2, shard_by = 'who'{options}{both and ', '}{both})")
    client.execute(f"CREATE SOURCE plain_{name} {start} {both and f'WITH ({both})'}")


def views(name, query, *inputs):
    for prefix in "", "plain_":
        text = query.format(*(prefix + source for source in inputs))
        client.execute(f"CREATE MATERIALIZED VIEW {prefix}{name} AS {text}")


def produce(name, numbers, people=range(9), **more):
    topics.produce(name, [{"who": people[n % len(people)], "n": n, "ts": n * 100, **more} for n in numbers])


def has_read(name, count):
    query = f"SELECT rows, error FROM leibrix.sources WHERE source IN ('{name}', 'plain_{name}')"
    client.expect(query, [(count, None)] * 2, 20)


def agree(*names):
    for name in names:
        eventually(lambda name=name: bool(client.rows(f"TABLE plain_{name}")), seconds=20)
        wanted = client.rows(f"TABLE plain_{name}")
        assert isinstance(wanted, list), wanted
        client.expect(f"TABLE {name}", wanted, 20)


def drop(*names):
    client.execute(f"DROP SOURCE {', '.join(f'{name}, plain_{name}' for name in names)} CASCADE")


def keyed(kind, key_format, partitioner):
    name, people = f"{kind}_{key_format}_{partitioner}", TEXTS if kind == "text" else NUMBERS
    sources(name, kind, f", key_format = '{key_format}', partitioner = '{partitioner}'")
    views(f"{name}_middle", "SELECT who, median(n) middle, count(*) n FROM {0} GROUP BY who", name)
    producer = Producer({**topics.settings, "partitioner": LIBRDKAFKA[partitioner]})
    for n in range(100):
        who = people[n % len(people)]
        producer.produce(name, json.dumps({"who": who, "n": n, "ts": n}), ENCODINGS[key_format](kind, who))
    equal(producer.flush(60), 0)
    has_read(name, 100)
    agree(f"{name}_middle")
    equal(client.rows(f"SELECT min(rows) > 0 FROM leibrix.stream_tasks WHERE source = '{name}'"), [(True,)])
    drop(name)


with running:
    topics = Topics()
    cluster = running.enter_context(own_cluster.Cluster(PROGRAM, FOLDER))
    cluster.tenant("acme", "hosts = ['127.0.0.1']")
    client = Client(cluster, "acme")

    for case in [
        ("text", "text", "murmur2"), ("text", "json", "crc32"), ("text", "text", "fnv1a"), ("int", "text", "crc32"),
        ("bigint", "json", "fnv1a"), ("smallint", "binary", "crc32"), ("int", "binary", "fnv1a"),
        ("bigint", "binary", "murmur2"),
    ]:
        keys = partial(keyed, *case)
        keys.__name__, keys.__doc__ = "keys", "A key of type {}, as {}, by {}".format(*case)
        checked(keys)

    @checked
    def rekeyed():
        """Text keys that a sink writes are those that a sharded source expects"""
        sources("written", "text", ", key_format = 'json'")
        views("written_counts", "SELECT who, median(n) middle FROM {0} GROUP BY who", "written")
        client.execute("CREATE SOURCE pushed (who text, n int, ts bigint)")
        client.execute(f"CREATE SINK writer FROM pushed INTO KAFKA (brokers = '{topics.address}', topic = 'written', "
                       "key = 'who')")
        for n, who in enumerate([*TEXTS, "\x01\x7f\u2028"]):
            client.connection.execute("INSERT INTO pushed VALUES (%s, %s, 0)", (who, n))
        has_read("written", len(TEXTS) + 1)
        agree("written_counts")
        client.execute("DROP SOURCE pushed CASCADE")
        drop("written")

    @checked
    def joins():
        """Two sharded sources are joined and united"""
        sources("orders")
        sources("payments", "bigint")
        near = "ON a.who = b.who AND b.ts BETWEEN a.ts - 1000 AND a.ts + 1000"
        queries = {
            "inner_join": f"SELECT a.who, a.n, b.n m FROM {{0}} a JOIN {{1}} b {near}",
            "left_join": f"SELECT a.n, b.n m FROM {{0}} a LEFT JOIN {{1}} b {near}",
            "full_join": f"SELECT a.n, b.n m FROM {{0}} a FULL JOIN {{1}} b {near}",
            "asof_join": "SELECT a.n, b.n m FROM {0} a ASOF JOIN {1} b ON a.who = b.who AND a.ts >= b.ts",
            "summed": f"SELECT a.n % 3 k, count(*) n, sum(b.n) m FROM {{0}} a JOIN {{1}} b {near} GROUP BY 1",
            "united": "SELECT n % 5 k, count(*) n FROM (SELECT n FROM {0} UNION ALL SELECT n FROM {1}) GROUP BY 1",
        }
        for name, query in queries.items():
            views(name, query, "orders", "payments")
        produce("orders", range(200))
        produce("payments", range(0, 200, 4), range(7))
        has_read("orders", 200)
        has_read("payments", 50)
        # In one task alone: the other must follow its time.
        for name, count in ("orders", 201), ("payments", 51):
            produce(name, [1000], [3])
            has_read(name, count)
        agree(*queries)
        sources("others", options=", partitioner = 'crc32'")
        client.refuses("CREATE STREAM bad AS " + queries["inner_join"].format("orders", "others"), "the same shards")
        drop("orders", "payments", "others")

    @checked
    def idle():
        """With idle_timeout the last window closes by the clock, and without it stays open"""
        for name, options in ("waiting", ""), ("ticking", "idle_timeout = '1s'"):
            sources(name, both=options)
            views(f"{name}_windows", WINDOWS.replace("'10 seconds'", "'1 second'"), name)
            # The watermark is two seconds short of the first window's end.
            produce(name, [0, 1, 2, 3, 4, 290])
            has_read(name, 6)
        for prefix in "plain_", "":
            client.expect(f"TABLE {prefix}ticking_windows", [(0, 5)], 20)
            equal(client.rows(f"TABLE {prefix}waiting_windows"), [])
        drop("waiting", "ticking")

    @checked
    def altered():
        """ADD COLUMN reaches the tasks, and earlier views go on"""
        sources("growing")
        views("before", "SELECT who, count(*) n FROM {0} GROUP BY who", "growing")
        client.execute(f"CREATE SINK whole FROM growing INTO KAFKA ({topics.create('whole')})")
        produce("growing", range(50))
        has_read("growing", 50)
        for name in "growing", "plain_growing":
            client.execute(f"ALTER SOURCE {name} ADD COLUMN colour text")
            client.execute(f"ALTER SOURCE {name} ADD COLUMN size int")
        views("after", "SELECT colour, sum(size) size, count(*) n FROM {0} GROUP BY colour", "growing")
        produce("growing", range(50, 80), colour="red")
        produce("growing", range(80, 100), size=1)
        has_read("growing", 100)
        agree("before", "after")
        stopped = cluster.home("acme")[0]
        stopped.stop()
        stopped.start()
        produce("growing", range(100, 120), colour="blue")
        has_read("growing", 120)
        agree("before", "after")
        eventually(lambda: topics.committed("whole"), sorted((n % 9, n, n * 100) for n in range(120)), 20)
        client.is_balanced("growing", 2, cluster.workers)
        drop("growing")

    @checked
    def paused():
        """PAUSE and RESUME of a source reach the tasks"""
        sources("held")
        views("held_counts", "SELECT who, count(*) n FROM {0} GROUP BY who", "held")
        client.execute("ALTER SOURCE held PAUSE")
        produce("held", range(50))
        client.expect("SELECT sum(n) FROM plain_held_counts", [(50,)], 20)
        client.expect("SELECT state, rows FROM leibrix.stream_tasks WHERE source = 'held'", [("PAUSED", 0)] * 2, 20)
        client.execute("ALTER SOURCE held RESUME")
        agree("held_counts")
        drop("held")

    @checked
    def rejected():
        """ALTER SINK SET reaches the tasks: a sink that stopped at a record goes on behind it"""
        sources("wide")
        names = ["narrow", "plain_narrow"]
        for name, source in zip(names, ["wide", "plain_wide"], strict=True):
            client.execute(f"CREATE SINK {name} AS SELECT n, repeat('x', n) x FROM {source} "
                           f"INTO KAFKA ({topics.create(name)}, message.max.bytes = 2000)")
        states, wanted = "SELECT state FROM leibrix.sinks WHERE sink LIKE '%narrow'", []
        client.refuses("ALTER SINK narrow SET (key = 'n')", "cannot be changed")
        for numbers, change, kept in [
            ([1, 2, 3000, 4], "message.max.bytes = 4000", [1, 2, 3000, 4]),
            ([5, 5000, 6, 7], "on_rejected = 'dead_letter'", [5, 6, 7]),
        ]:
            produce("wide", numbers)
            client.expect(states, [("RETRYING",)] * 2, 20)
            wanted = sorted(wanted + [(n, "x" * n) for n in kept])
            for name in names:
                client.execute(f"ALTER SINK {name} SET ({change})")
                eventually(lambda name=name: topics.committed(name), wanted, 20)
            client.expect(states, [("RUNNING",)] * 2, 20)
        drop("wide")

    @checked
    def partitions():
        """Added partitions are read if keys stay with their tasks, and fail the source if they do not"""
        sources("split")
        views("split_middle", "SELECT who, median(n) middle, count(*) n FROM {0} GROUP BY who", "split")
        admin = AdminClient(topics.settings)

        def grow(count, numbers):
            admin.create_partitions([NewPartitions("split", count)])["split"].result()
            topics.producer.list_topics("split")
            produce("split", numbers, range(40))

        produce("split", range(80), range(40))
        grow(6, range(80, 160))
        client.expect("SELECT rows FROM leibrix.sources WHERE source LIKE '%split'", [(160,)] * 2)
        agree("split_middle")
        grow(7, range(160, 240))
        client.expect("SELECT state, error LIKE '%belongs to task%' FROM leibrix.sources WHERE source = 'split'",
                      [("FAILED", True)])
        client.expect("SELECT error ~ 'has grown from . to 7' FROM leibrix.sources WHERE source = 'split'", [(True,)])
        drop("split")

    @checked
    def tables():
        """Sinks into tables, and lookups in a dataset, also across the loss of the home"""
        own_cluster.add_file(f"{cluster.lake}/people", "SELECT i::int AS who, 'name ' || i AS name FROM range(6) r(i)")
        client.execute("CREATE DATASET people FROM lake.people WITH (fallback = false, replicas = 2)")
        client.execute("REFRESH DATASET people")
        sources("seen")
        named = "SELECT s.n, p.name FROM {0} s LEFT JOIN people p ON s.who = p.who"
        views("named", named, "seen")
        for prefix in "", "plain_":
            client.execute(f"CREATE TABLE {prefix}log (who int, n int, ts bigint)")
            client.execute(f"CREATE TABLE {prefix}sums (k int PRIMARY KEY, total bigint)")
            client.execute(f"CREATE SINK {prefix}logger FROM {prefix}seen INTO TABLE {prefix}log")
            client.execute(f"CREATE SINK {prefix}summer AS SELECT n % 4 k, sum(n) total FROM {prefix}seen GROUP BY 1 "
                           f"INTO TABLE {prefix}sums")

        def all_agree(count):
            client.expect("SELECT count(*), (SELECT count(*) FROM plain_named), (SELECT sum(total) FROM plain_sums) "
                          "FROM plain_log", [(count, count, sum(range(count)))], 40)
            agree("named", "log", "sums")

        produce("seen", range(100))
        all_agree(100)
        client.is_balanced("seen", 2, cluster.workers)
        lost = cluster.home("acme")[0]
        produce("seen", range(100, 150))
        lost.kill()
        produce("seen", range(150, 200))
        lost.start()
        all_agree(200)
        client.is_balanced("seen", 2, cluster.workers)
        drop("seen")

    @checked
    def failed():
        """What reads a source that has failed in a task says so, until the source goes on"""
        sources("broken")
        client.execute("CREATE STREAM slim AS SELECT who, ts FROM broken")
        client.execute("CREATE MATERIALIZED VIEW closing AS " + WINDOWS.format("slim"))
        client.execute("CREATE MATERIALIZED VIEW most AS SELECT max(n) FROM closing")
        client.execute(f"CREATE SINK in_tasks FROM slim INTO KAFKA ({topics.create('in_tasks')})")
        client.execute(f"CREATE SINK at_home FROM closing INTO KAFKA ({topics.create('at_home')})")
        states = """SELECT state, coalesce(error LIKE '%"broken"%task 0%is not its%', false) FROM (
            SELECT stream AS name, state, error FROM leibrix.streams UNION ALL
            SELECT sink, state, error FROM leibrix.sinks)
            WHERE name IN ('slim', 'closing', 'most', 'in_tasks', 'at_home')"""
        client.expect(states, [("RUNNING", False)] * 5, 20)
        topics.produce("broken", [{"who": 1, "n": 0, "ts": 0}], key=lambda row: "2", partition=0)
        client.expect(states, [("DEGRADED", True)] * 5, 20)
        client.execute("ALTER SOURCE broken SET (on_data_loss = 'continue')")
        client.expect(states, [("RUNNING", False)] * 5, 20)
        drop("broken")

done()
