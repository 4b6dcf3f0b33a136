"""The Kafka source and sink, judged by confluent-kafka and fastavro. usage: kafka.py LEIBRIX FOLDER [CHECK...]"""
import base64
import datetime as dt
import decimal
import http.server
import io
import json
import signal
import threading
import uuid

from check import done, equal
from kafka_faults import FaultyCluster, scram_messages
from peers import KILLS, Broker, Leibrix, checked, eventually, running

# isort: split
import fastavro
from confluent_kafka import Consumer, Producer, TopicPartition
from confluent_kafka.admin import AdminClient, NewPartitions, NewTopic

schemas = []
YEAR_2100_MS = 4_102_444_800_000  # The broker deletes records with old timestamps.


class Registry(http.server.BaseHTTPRequestHandler):
    """The three routes of a schema registry that are used. `schemas` holds (subject, schema) by id."""

    def do_GET(self):
        parts = self.path.split("/")
        found = [s for n, (subject, s) in enumerate(schemas) if subject == parts[2] or str(n) == parts[3]]
        if not found:
            return self.answer(404, {"error_code": 40403})
        uses = [{"name": name, "subject": name, "version": 1} for name in found[-1].get("uses", [])]
        self.answer(200, {"schema": json.dumps(found[-1]), "references": uses})

    def do_POST(self):
        schema = json.loads(json.loads(self.rfile.read(int(self.headers["Content-Length"])))["schema"])
        self.answer(200, {"id": register(self.path.split("/")[2], schema)})

    def answer(self, status, body):
        text = json.dumps(body).encode()
        self.send_response_only(status)
        self.send_header("Content-Length", len(text))
        self.end_headers()
        self.wfile.write(text)


def register(subject, schema):
    if (subject, schema) not in schemas:
        schemas.append((subject, schema))
    return schemas.index((subject, schema))


def avro(subject, fields, record):
    schema = {"type": "record", "name": "r", "fields": fields}
    out = io.BytesIO()
    fastavro.schemaless_writer(out, schema, record)
    return register(subject, schema).to_bytes(5, "big") + out.getvalue()


def unframed(message):
    return fastavro.schemaless_reader(io.BytesIO(message[5:]), schemas[int.from_bytes(message[:5], "big")][1])


def administer(call, *arguments):
    admin = AdminClient(settings)
    for future in getattr(admin, call)(list(arguments)).values():
        future.result()


def topic(name, partitions=1):
    """Creates a topic, and returns the options that name it."""
    administer("create_topics", NewTopic(name, partitions, 1))
    return f"brokers = '{broker.address}', topic = '{name}'"


def produce(name, values, partition=0, **more):
    producer = Producer(settings)
    for value in values:
        producer.produce(name, json.dumps(value) if isinstance(value, dict) else value, partition=partition, **more)
    equal(producer.flush(30), 0)


def committed(name):
    consumer = Consumer({**settings, "group.id": "judge", "enable.partition.eof": True, "fetch.wait.max.ms": 10})
    left = set(consumer.list_topics(name).topics[name].partitions)
    consumer.assign([TopicPartition(name, partition, 0) for partition in left])
    messages = []
    while left:
        message = consumer.poll(30)
        if message.error():
            left.discard(message.partition())
        else:
            messages.append(message)
    consumer.close()
    return messages


def values(name):
    return [json.loads(message.value()) for message in committed(name)]


def source(name, options, columns="(id int)", form="JSON", query="SELECT * FROM {}"):
    """A source, and the view NAME_rows of it."""
    server.execute(f"CREATE SOURCE {name} {columns} FROM KAFKA ({options}, wait_for_readers = 1) FORMAT {form}")
    server.execute(f"CREATE MATERIALIZED VIEW {name}_rows AS {query.format(name)}")


def ids(*numbers):
    return [{"id": number} for number in numbers]


def has(name, *numbers):
    server.expect(f"SELECT id FROM {name}_rows ORDER BY 1", [(number,) for number in numbers])


def story(function):
    """Runs a check, and drops its sources and sinks, which would go on polling."""
    checked(function)
    for (name,) in server.rows("SELECT source FROM leibrix.sources"):
        server.execute(f"DROP SOURCE {name} CASCADE")


with running:
    server, broker = Leibrix(), Broker()
    settings = {"bootstrap.servers": broker.address, "log_level": 0}
    registry = http.server.HTTPServer(("127.0.0.1", 0), Registry)
    threading.Thread(target=registry.serve_forever, daemon=True).start()
    REGISTRY = f", schema.registry.url = 'http://127.0.0.1:{registry.server_port}'"

    @story
    def replacing():
        """replace_rows gives tombstones to the keys of a topic that a new sink's rows lack"""
        server.run("CREATE TABLE parts (id int PRIMARY KEY, n int);\nINSERT INTO parts VALUES (1, 0), (2, 0), (3, 0)")
        sink = f"""CREATE SINK parts_out AS SELECT * FROM parts
            INTO KAFKA ({topic("parts", 2)}, key = 'id', {{}}) FORMAT JSON""".format
        server.refuses(sink("envelope = 'debezium', replace_rows = true"), "tombstones")
        server.execute(sink("envelope = 'upsert'"))
        server.run("CHECKPOINT;\nDELETE FROM parts WHERE id = 1;\nCHECKPOINT;\nDROP SINK parts_out")
        server.execute("DELETE FROM parts WHERE id = 2; UPDATE parts SET n = 5")
        server.execute(sink("envelope = 'upsert', replace_rows = true"))
        messages = committed("parts")
        latest = {message.key(): message.value() for message in messages}
        equal(([json.loads(value) for value in latest.values() if value], len(messages)), ([{"id": 3, "n": 5}], 6))
        server.execute("DROP TABLE parts CASCADE")

    @story
    def records():
        """keys, headers and offsets are columns; bad records go to the dead letters"""
        options = topic("records")
        sent = ['{"id": 1,\n"s": "longer than twelve bytes"}', "{", b"\xff", None, {"id": "x"}, {"id": 2}]
        produce("records", sent, key="k", headers={"h": "v"}, timestamp=YEAR_2100_MS)
        columns = "(_offset bigint, id int, _key text, s text, _headers json, _partition int, _timestamp timestamp)"
        source("records", options, columns)
        rest = ({"h": "v"}, 0, dt.datetime(2100, 1, 1))
        wanted = [(0, 1, "k", "longer than twelve bytes", *rest), (5, 2, "k", None, *rest)]
        server.expect("SELECT * FROM records_rows ORDER BY 1", wanted)
        server.expect("SELECT bad_records, lag FROM leibrix.sources", [(4, 0)])
        with open(server.rows("SELECT dead_letters FROM leibrix.sources")[0][0]) as letters:
            equal([json.loads(line)["place"] for line in letters], [f"partition 0, offset {n}" for n in (1, 2, 3, 4)])

    @story
    def formats():
        """CSV both ways, and columns inferred from JSON"""
        options = topic("inferred")
        produce("inferred", [{"a": 1, "b": None, "ts": "2026-01-01T00:00:00Z"}, {"a": 1.5, "b": "x,\ny", "c": [1]}])
        server.execute(f"CREATE SOURCE inferred (WATERMARK FOR ts) FROM KAFKA ({options}, wait_for_readers = 1)")
        server.expect("SELECT columns FROM leibrix.sources", [("a DOUBLE, b VARCHAR, ts TIMESTAMP, c JSON",)])
        csv = topic("csv")
        server.execute(f"CREATE SINK to_csv AS SELECT a, b FROM inferred INTO KAFKA ({csv}) FORMAT CSV")
        source("csv", csv, "(a double, b text)", "CSV")
        server.expect("SELECT * FROM csv_rows ORDER BY 1", [(1, None), (1.5, "x,\ny")])

    @story
    def evolution():
        """Avro both ways, with widened, renamed and added fields"""
        options = topic("evolved") + REGISTRY
        logical = {
            "price": ({"type": "bytes", "logicalType": "decimal", "precision": 9, "scale": 2},
                      decimal.Decimal("-1.28")),
            "day": ({"type": "int", "logicalType": "date"}, dt.date(1969, 1, 1)),
            "ts": ({"type": "long", "logicalType": "timestamp-millis"}, dt.datetime(2026, 1, 1, tzinfo=dt.UTC)),
            "token": ({"type": "string", "logicalType": "uuid"}, uuid.UUID(int=7)),
            "raw": (["null", "bytes"], b"\x00\xff"),
            "ratio": ("float", 0.5),
        }
        shared = [{"name": name, "type": kind} for name, (kind, _) in logical.items()]
        row = {name: value for name, (_, value) in logical.items()}
        old = avro("evolved-value", [*shared, {"name": "n", "type": "int"}], {"n": 1, **row})
        added = [{"name": "id", "type": "long", "aliases": ["n"]},
                 {"name": "tags", "type": {"type": "array", "items": "string"}, "default": ["none"]}]
        new = avro("evolved-value", added + shared, {"id": 2**40, "tags": ["a"], **row})
        produce("evolved", [old, new, new[:-2], b"\0\0\0\1\0", b"plain text"])
        server.execute(f"CREATE SOURCE evolved FROM KAFKA ({options}, wait_for_readers = 1) FORMAT AVRO")
        server.execute(f"""CREATE SINK copied AS SELECT * FROM evolved
            INTO KAFKA ({topic("copied") + REGISTRY}, key = 'id', headers = 'day') FORMAT AVRO""")
        wanted = [({"id": n}, {"id": n, "tags": tags, **row}, [("day", b"1969-01-01")])
                  for n, tags in ((1, '["none"]'), (2**40, '["a"]'))]
        eventually(lambda: [(unframed(m.key()), unframed(m.value()), m.headers()) for m in committed("copied")], wanted)
        server.expect("SELECT bad_records FROM leibrix.sources", [(3,)])

    @story
    def envelopes():
        """a table's changes go out as upserts and as Debezium events, and come back as its rows"""
        server.execute("CREATE TABLE stock (id int PRIMARY KEY, n int)")
        latest = """SELECT id, n FROM (SELECT *, row_number() OVER (PARTITION BY id ORDER BY _offset DESC) AS r FROM {})
            WHERE r = 1 AND NOT _deleted"""
        forms = {"upsert_json": "", "upsert_avro": REGISTRY, "debezium_json": ""}
        for name, more in forms.items():
            envelope, form = name.split("_")
            options = f"{topic(name)}, envelope = '{envelope}'{more}"
            server.execute(f"""CREATE SINK {name}_out AS SELECT * FROM stock
                INTO KAFKA ({options}, key = 'id') FORMAT {form}""")
            source(name, options, "(id int, n int, _offset bigint, _deleted boolean)", form, latest)
        for sql in "INSERT INTO stock VALUES (1, 1)", "UPDATE stock SET n = 2", "DELETE FROM stock":
            server.execute(sql)
            for name in forms:
                server.expect(f"SELECT * FROM {name}_rows", server.rows("SELECT * FROM stock"))
        equal([m.value() for m in committed("upsert_json")], [b'{"id":1,"n":1}', b'{"id":1,"n":2}', None])
        equal([event["op"] for event in values("debezium_json")], ["c", "u", "d"])
        produce("debezium_json", [None, {"schema": {}, "payload": {"after": {"id": 7, "n": 7}, "op": "r"}}])
        has("debezium_json", 7)
        server.execute("DROP TABLE stock CASCADE")

    @story
    def encodings():
        """epoch numbers fill timestamps, optional fields may vary, and an inferred whole number may get a fraction"""
        options = topic("loose")
        produce("loose", [{"id": 1, "amount": 10, "ts": 1767225600000, "label": "a"}])
        source("guessed", options, "")
        source("loose", options, "(id int, ts timestamp, label text)")
        source("exact", options + ", epoch_unit = 'milliseconds'", "(id int, ts timestamp)")
        produce("loose", [{"id": 2, "amount": 10.5, "ts": 1767225600.5, "extra": 1}, {"id": 3, "lable": "b", "ts": 5}])
        year = dt.datetime(2026, 1, 1)
        wanted = [(1, year, "a"), (2, year.replace(microsecond=500000), None)]
        server.expect("SELECT * FROM loose_rows ORDER BY 1", wanted)
        server.expect("SELECT bad_records FROM leibrix.sources WHERE source = 'loose'", [(1,)])
        server.expect("SELECT ts FROM exact_rows WHERE id = 3", [(dt.datetime(1970, 1, 1, microsecond=5000),)])
        produce("loose", [{"id": 4, "amount": 10.5}])
        server.expect("SELECT amount FROM guessed_rows WHERE id IN (1, 4) ORDER BY id", [(10,), (10.5,)])

    @story
    def debezium():
        """Debezium's default encodings are decoded; an event that would leave a stale row stops the source"""
        fields = [{"field": "price", "name": "org.apache.kafka.connect.data.Decimal", "parameters": {"scale": "2"}},
                  {"field": "born", "name": "io.debezium.time.MicroTimestamp"},
                  {"field": "day", "name": "io.debezium.time.Date"}, {"field": "at", "name": "io.debezium.time.Time"},
                  {"field": "any", "name": "io.debezium.data.VariableScaleDecimal"}]
        row = {"id": 1, "note": "long", "price": "/4A=", "born": -1, "day": 1, "at": 1000, "raw": "AP8=",
               "any": {"scale": 1, "value": "Dw=="}}
        unchanged = {**row, "note": "__debezium_unavailable_value"}

        def events(*payloads):
            schema = {"fields": [{"field": "after", "fields": fields}]}
            produce("changes", [{"schema": schema, "payload": payload} for payload in payloads])

        columns = """(id int, note text NOT NULL, price numeric(9, 2), born timestamp, day date, at time, raw bytea,
            "any" numeric, _deleted boolean)"""
        source("changes", topic("changes") + ", envelope = 'debezium'", columns)
        events({"op": "u", "before": row, "after": unchanged}, {"op": "d", "before": {"id": 2, "note": None}},
               {"op": "u", "after": unchanged}, {"op": "t"}, {"op": "c", "after": {"id": 3, "note": ""}})
        server.reports("source", "changes", "FAILED", 'offset 2: an update lacks the value of "note"')
        wanted = (1, "long", decimal.Decimal("-1.28"), dt.datetime(1969, 12, 31, 23, 59, 59, 999999),
                  dt.date(1970, 1, 2), dt.time(0, 0, 1), b"\0\xff", 1.5, False)
        equal(server.rows("SELECT * FROM changes_rows ORDER BY 1"), [wanted, (2, *[None] * 7, True)])
        server.execute("ALTER SOURCE changes SET (on_data_loss = 'continue')")
        has("changes", 1, 2, 3)
        server.reports("source", "changes", "IDLE", "truncated")
        events(*({"op": "c", "after": {"id": n, "note": "", "day": n - 2147472696}} for n in (4, 5)))
        server.expect("SELECT day::text FROM changes_rows WHERE id > 3 ORDER BY id", [("infinity",), ("-infinity",)])
        mark = unchanged["note"]
        spellings = [list(mark.encode()), {mark: mark}, f'{{"{mark}":"{mark}"}}',
                     ["b68a35a7-17ad-35b3-af2a-ae46edb4545a"], [base64.b64encode(mark.encode()).decode()]]
        source("large", topic("large") + ", envelope = 'debezium'", "(v json, _deleted boolean)")
        updates = [{"op": "u", "before": {"v": [1]}, "after": {"v": value}} for value in spellings]
        produce("large", [json.dumps(update, separators=(",", ":")) for update in updates])
        server.expect("SELECT v FROM large_rows", [([1],)] * len(spellings))

    @story
    def references():
        """Avro schemas may refer to others, and carry Debezium's types; one that cannot be read stops the source"""
        when = {"type": "long", "connect.name": "io.debezium.time.MicroTimestamp"}
        register("Row", {"type": "record", "name": "Row", "fields": [{"name": "ts", "type": when}]})
        envelope = {"type": "record", "name": "e", "fields": [{"name": "after", "type": "Row"}], "uses": ["Row"]}
        recursive = {"type": "record", "name": "n", "fields": [{"name": "after", "type": ["null", "n"]}]}
        options = topic("referring") + REGISTRY + ", envelope = 'debezium'"
        produce("referring", [register("referring-value", envelope).to_bytes(5, "big") + b"\2"])
        source("referring", options, "", "AVRO", "SELECT ts FROM {}")
        server.expect("TABLE referring_rows", [(dt.datetime(1970, 1, 1, microsecond=1),)])
        produce("referring", [register("referring-value", recursive).to_bytes(5, "big") + b"\0"])
        server.reports("source", "referring", "FAILED", "recursive")

    @story
    def moved_keys():
        """a key's newest event wins after it has moved to another partition, and offsets reach a consumer group"""
        latest = """SELECT n FROM (SELECT *, row_number() OVER (PARTITION BY id ORDER BY _offset DESC) AS r FROM {})
            WHERE r = 1"""
        options = topic("moved", 2) + ", envelope = 'upsert', group.id = 'watched'"
        for n in 1, 2, 3, 4:
            produce("moved", [{"id": 1, "n": n}], partition=int(n < 4), timestamp=YEAR_2100_MS + n)
        source("moved", options, "(id int, n int, _offset bigint, _deleted boolean)", query=latest)
        server.expect("TABLE moved_rows", [(4,)])
        server.restart()
        produce("moved", [{"id": 1, "n": 5}])
        server.expect("TABLE moved_rows", [(5,)])
        watcher = Consumer({**settings, "group.id": "watched"})
        eventually(lambda: [p.offset for p in watcher.committed([TopicPartition("moved", n) for n in (0, 1)])], [2, 3])
        watcher.close()

    @story
    def backlog():
        """no row is late in a backlog that builds up after the source has caught up"""
        window = "SELECT count(*) AS n FROM {} GROUP BY tumble(ts, INTERVAL '1 second')"
        source("frozen", topic("frozen", 3), "(ts bigint, WATERMARK FOR ts)", query=window)
        server.reports("source", "frozen", "IDLE")
        server.process.send_signal(signal.SIGSTOP)
        for partition in range(3):
            produce("frozen", [{"ts": n * 20} for n in range(partition, 9000, 3)], partition)
        produce("frozen", [{"ts": 9_999_999}])
        server.process.send_signal(signal.SIGCONT)
        server.expect("SELECT sum(n) FROM frozen_rows", [(9000,)])

    @story
    def large_messages():
        """a row over 1 MB is sent, or goes to the dead letters where it is over the sink's limit"""
        server.run(f"""CREATE SOURCE large (s text);
            CREATE SINK whole FROM large INTO KAFKA ({topic("whole")});
            CREATE SINK limited FROM large INTO KAFKA ({topic("limited")}, on_rejected = 'dead_letter');
            INSERT INTO large VALUES (repeat('x', 1010000)), ('y');\nCHECKPOINT""")
        equal([[len(value["s"]) for value in values(name)] for name in ("whole", "limited")], [[1010000, 1], [1]])
        server.reports("sink", "limited", "RUNNING", "1 rejected row")

    @story
    def faulty_brokers():
        """stale metadata and a partition without a leader stop nothing; a missing right fails CREATE SINK"""
        with FaultyCluster("t", partitions=2) as cluster:
            options = f"brokers = '{cluster.address}', topic = 't'"
            source("shaken", options + ", retry_max = '200ms', breaker_failures = 1000")
            cluster.produce(0, '{"id": 1}')
            has("shaken", 1)
            server.execute("ALTER SOURCE shaken PAUSE")
            cluster.set_unknown(True)
            server.execute("ALTER SOURCE shaken RESUME")
            server.reports("source", "shaken", "RETRYING", "does not know the topic")
            server.execute("ALTER SOURCE shaken PAUSE")
            cluster.set_unknown(False)
            cluster.produce(1, '{"id": 2}')
            cluster.produce(0, '{"id": 3}')
            cluster.set_leader(0, -1)
            server.execute("ALTER SOURCE shaken RESUME")
            has("shaken", 1, 2)
            cluster.set_leader(0, 1)
            has("shaken", 1, 2, 3)
            cluster.deny_next_offset_commit()
            server.refuses(f"CREATE SINK denied FROM shaken INTO KAFKA ({options})", "authorization failed")
            server.execute("DROP SOURCE shaken CASCADE")

    @story
    def scram():
        """SCRAM's last message repeats the server's nonce exactly, which Kafka 4 requires"""
        with scram_messages("theirs") as (address, messages):
            server.execute(f"""CREATE SOURCE secure (id int) FROM KAFKA (brokers = '{address}', topic = 't',
                security.protocol = 'sasl_plaintext', sasl.mechanism = 'scram-sha-256', sasl.username = 'u',
                sasl.password = 'p')""")
            eventually(lambda: len(messages) >= 2)
        first, last = (dict(part.split("=", 1) for part in text.split(",") if "=" in part) for text in messages[:2])
        equal((last["r"], base64.b64decode(last["c"])), (first["r"] + "theirs", b"n,,"))

    @story
    def positions():
        """start positions; nothing is skipped by a pause or in an added partition; aborted records stay hidden"""
        options = topic("starts")
        for number in 1, 2:
            produce("starts", ids(number), timestamp=YEAR_2100_MS + number * 86_400_000)
        source("newest", options + ", start = 'latest'")
        source("timed", options + ", start = '2100-01-02 12:00'")
        server.reports("source", "newest", "IDLE")
        server.execute("ALTER SOURCE newest PAUSE")
        aborting = Producer({**settings, "transactional.id": "aborting"})
        aborting.init_transactions()
        aborting.begin_transaction()
        aborting.produce("starts", '{"id": 99}')
        aborting.flush()
        aborting.abort_transaction()
        produce("starts", ids(3))
        server.restart()
        has("timed", 2, 3)
        server.reports("source", "newest", "PAUSED")
        has("newest")
        server.execute("ALTER SOURCE newest RESUME")
        has("newest", 3)
        administer("create_partitions", NewPartitions("starts", 2))
        produce("starts", ids(4), partition=1)
        has("newest", 3, 4)

    @story
    def losses():
        """expired offsets, and a deleted or recreated topic, stop the source with the reason"""
        for name in "expired", "recreated", "deleted":
            source(name, topic(name) + ", topic_timeout = '1ms'")
            produce(name, ids(0))
            has(name, 0)
        server.run("ALTER SOURCE expired PAUSE;\nALTER SOURCE recreated PAUSE")
        produce("expired", ids(1, 2, 3))
        administer("delete_records", TopicPartition("expired", 0, 3))
        administer("delete_topics", "recreated", "deleted")
        topic("recreated")
        produce("recreated", ids(5, 6))
        server.run("ALTER SOURCE expired RESUME;\nALTER SOURCE recreated RESUME")
        server.reports("source", "expired", "FAILED", "offsets 1 to 2 of partition 0")
        server.reports("source", "recreated", "FAILED", "was recreated")
        server.reports("source", "deleted", "FAILED", "was deleted")
        server.execute("ALTER SOURCE expired SET (on_data_loss = 'continue')")
        has("expired", 0, 3)

    @story
    def windows():
        """Kafka to a window to Kafka through kills: every result once, and no row late in an uneven backlog"""
        options, seconds = topic("events", 3), 100 * (KILLS + 1)
        for partition, step in enumerate((50, 250, 1000)):
            produce("events", [{"ts": ms} for ms in range(0, seconds * 1000 + 1, step)], partition)
        server.run(f"""CREATE SOURCE events (ts bigint, WATERMARK FOR ts)
              FROM KAFKA ({options}, wait_for_readers = 1, max_rows_per_second = 1500);
            CREATE SINK counts AS SELECT min(ts) AS ts, count(*) AS n FROM events
              GROUP BY tumble(ts, INTERVAL '1 second') EMIT ON WINDOW CLOSE INTO KAFKA ({topic("counts", 2)})""")
        for kill in range(KILLS):
            eventually(lambda: len(committed("counts")) > 100 * kill)
            if kill % 2:
                server.execute("CHECKPOINT")
            server.restart()
        wanted = [(second * 1000, 25) for second in range(seconds)]
        eventually(lambda: sorted((v["ts"], v["n"]) for v in values("counts")), wanted)

    @story
    def growing():
        """no row of an ordered burst is late because its partition was added just before"""
        minutes = "SELECT window_start, count(*) AS n FROM {} GROUP BY tumble(ts, INTERVAL '1 minute')"
        source("grown", topic("grown"), "(ts bigint, WATERMARK FOR ts AS ts - INTERVAL '5 seconds')", query=minutes)
        sent = 0
        for partitions in 1, 2, 4, 6:
            if partitions > 1:
                administer("create_partitions", NewPartitions("grown", partitions))
            producer = Producer(settings)
            # One record at a time, so that the broker has them in the order of their times.
            for sent in range(sent + 1, sent + 25):
                producer.produce("grown", json.dumps({"ts": sent * 20_000}), partition=sent % partitions)
                equal(producer.flush(30), 0)
            server.expect("SELECT rows FROM leibrix.sources WHERE source = 'grown'", [(sent,)])
        produce("grown", [{"ts": 10**9}])
        server.expect("SELECT sum(n) FROM grown_rows", [(sent,)])

    @story
    def transactions():
        """each row once after kills around the commit, a fenced producer, and an outage of the broker"""
        server.run(f"""CREATE SOURCE fed (id int);
            CREATE SINK once AS SELECT id FROM fed INTO KAFKA ({topic("once", 2)})""")

        def settled(count):
            eventually(lambda: sorted(value["id"] for value in values("once")), list(range(count)), seconds=120)

        count = server.feed_through_kills("fed", settled)
        server.reports("sink", "once", "RUNNING")
        Producer({**settings, "transactional.id": server.sink_identity()}).init_transactions()
        server.execute(f"INSERT INTO fed VALUES ({count})")
        settled(count + 1)
        broker.stop()
        server.execute(f"INSERT INTO fed VALUES ({count + 1})")
        server.restart()
        server.reports("sink", "once", "RETRYING", "Kafka")
        broker.start()
        settled(count + 2)

    @story
    def refusals():
        """wrong options, missing topics and hosts that the tenant lacks are refused"""
        options = topic("refusals")
        create = "CREATE SOURCE r (id int) FROM KAFKA ({})".format
        server.refuses(create("topic = 't'"), '"brokers"')
        for more, words in {"plugin.library.paths = 'x'": "no option", "security.protocol = 'x'": "security.protocol",
                            "start = 'soon'": "timestamp", "envelope = 'upsert'": "_deleted"}.items():
            server.refuses(create(f"{options}, {more}"), words)
        server.refuses(f"CREATE SOURCE r FROM KAFKA ({options})", "cannot be inferred")
        server.execute(create(f"brokers = '{broker.address}', topic = 'none'"))
        server.reports("source", "r", "CIRCUIT OPEN", "does not exist")
        sink = "CREATE SINK s AS SELECT {} FROM r {} INTO KAFKA (brokers = '{}', topic = 'none')".format
        server.refuses(sink("id", "", broker.address), "does not exist")
        server.refuses(sink("count(*)", "EMIT CHANGES", broker.address), "envelope")
        server.expect("SELECT sink FROM leibrix.sinks", [])
        # The broker advertises itself as 127.0.0.1, which is not the name that the tenant was given.
        tenant = server.tenant("narrow", f"hosts = ['localhost:{broker.port}']")
        server.refuses(create(options), "may not use", tenant)
        tenant.execute(create(f"brokers = 'localhost:{broker.port}', topic = 'refusals'"))
        eventually(lambda: "may not use" in str(tenant.execute("SELECT error FROM leibrix.sources").fetchall()))

    @story
    def unsharded():
        """A single server refuses shards, and has no tasks"""
        server.refuses(f"CREATE SOURCE alone (id int) FROM KAFKA ({topic('alone')}) WITH (shards = 1)", "a cluster")
        equal(server.rows("SELECT * FROM leibrix.stream_tasks"), [])

done()
