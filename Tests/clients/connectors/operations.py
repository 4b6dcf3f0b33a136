"""Pausing, state TTL, lookup caches and connectors' memory. usage: operations.py LEIBRIX FOLDER [CHECK...]"""
import json
import random

from check import done, equal
from peers import FOLDER, Broker, Leibrix, Postgres, checked, eventually, repeating, running

# isort: split
from confluent_kafka import Producer

SLOTS = "SELECT count(*) FROM pg_replication_slots"


def feed(source: str, first: int, last: int) -> None:
    server.execute(f"INSERT INTO {source} SELECT * FROM generate_series({first}, {last})")


def join_lookup(name: str, origin: str, options: str) -> None:
    server.run(f"""CREATE LOOKUP TABLE {name} (id int, label text, price numeric(9, 2), PRIMARY KEY (id))
            FROM {origin} WITH (strategy = 'on-demand', {options});
        CREATE SOURCE {name}_in (id int);
        CREATE MATERIALIZED VIEW {name}_out AS SELECT s.id, label, price FROM {name}_in s JOIN {name} USING (id)""")


def counter(lookup: str, column: str) -> int:
    return server.rows(f"SELECT {column} FROM leibrix.lookups WHERE lookup = '{lookup}'")[0][0]


with running:
    server, postgres = Leibrix("--stream-cores", "2"), Postgres()

    @checked
    def paused_sinks() -> None:
        """a paused sink writes nothing, through checkpoints and a kill, and then every row once"""
        postgres.execute("CREATE TABLE sunk (id int)")
        server.run(f"""CREATE SOURCE fed (id int);\nCREATE TABLE sunk (id int);
            CREATE STREAM passed AS SELECT * FROM fed;
            CREATE SINK far FROM passed INTO POSTGRES ({postgres.options}, table = 'sunk');
            CREATE SINK near FROM fed INTO TABLE sunk;
            INSERT INTO fed VALUES (0);\nCHECKPOINT;\nALTER SINK far PAUSE;\nALTER SINK near PAUSE""")
        for n in range(5):
            server.execute("CHECKPOINT")
            feed("fed", n * 10 + 1, n * 10 + 10)
        server.restart()
        server.expect("SELECT state, backlog_rows FROM leibrix.sinks", [("PAUSED", 50)] * 2)
        for sink, target in ("far", postgres), ("near", server):
            equal(target.rows("TABLE sunk"), [(0,)])
            server.run(f"ALTER SINK {sink} RESUME;\nCHECKPOINT")
            equal(sorted(target.rows("TABLE sunk")), [(n,) for n in range(51)])
        server.run("DROP STREAM passed CASCADE;\nALTER SINK near PAUSE")
        feed("fed", 0, 500_000)
        server.refuses("INSERT INTO fed VALUES (1)", 'paused sink "near"')
        server.refuses("ALTER SINK fed PAUSE", "does not exist")
        server.execute("CREATE USER guest PASSWORD 'p'")
        server.refuses("ALTER SINK near RESUME", "owner", server.connect("guest"))
        server.run("DROP SINK near;\nINSERT INTO fed VALUES (1);\nDROP SOURCE fed;\nCHECKPOINT")

    @checked
    def failing_sinks() -> None:
        """a source that waits behind a failing sink says so, and can be dropped"""
        postgres.execute("CREATE TABLE gone (id int)")
        server.run(f"""CREATE SOURCE many (id int);
            CREATE SINK failing FROM many INTO POSTGRES ({postgres.options}, table = 'gone')""")
        postgres.execute("DROP TABLE gone")
        feed("many", 0, 500_000)
        with open(f"{FOLDER}/waiting.json", "w") as file:
            file.write('{"id": 1}\n')
        server.execute(f"CREATE SOURCE waiting (id int) FROM FILES (path = '{file.name}') FORMAT JSON")
        server.reports("source", "waiting", "BACKPRESSURED")
        server.run("DROP SOURCE waiting;\nDROP SINK failing;\nDROP SOURCE many;\nCHECKPOINT")

    @checked
    def paused_mirrors() -> None:
        """a catalog's mirrors pause together, keep their slot through a kill, and catch up"""
        postgres.execute("CREATE TABLE a (id int PRIMARY KEY); CREATE TABLE b (id int PRIMARY KEY)")
        server.run(f"""CREATE CATALOG c WITH (type = 'postgres', {postgres.options});
            CREATE MIRROR a FROM c.a;\nCREATE MIRROR b FROM c.b;\nALTER MIRROR a PAUSE""")
        slots = server.rows("SELECT slot FROM leibrix.mirrors")
        postgres.execute("INSERT INTO a VALUES (1); INSERT INTO b VALUES (2)")
        server.restart()
        server.refuses("REFRESH MIRROR b", "are paused")
        equal(server.rows("SELECT state FROM leibrix.mirrors"), [("PAUSED",)] * 2)
        equal(server.rows("TABLE a UNION ALL TABLE b"), [])
        server.execute("ALTER MIRROR b RESUME")
        server.expect("SELECT * FROM a, b", [(1, 2)])
        equal(server.rows("SELECT slot FROM leibrix.mirrors"), slots)
        server.run("ALTER MIRROR a PAUSE;\nDROP MIRROR a;\nDROP MIRROR b")
        eventually(lambda: postgres.rows(SLOTS), [(0,)])

    @checked
    def dropped_tenant() -> None:
        """a tenant goes only after its slots, and a slot that is out of reach is named"""
        postgres.execute("CREATE TABLE t (id int PRIMARY KEY)")
        tenant, hints = server.tenant("leaving", f"hosts = ['127.0.0.1:{postgres.port}']"), []
        tenant.add_notice_handler(lambda notice: hints.append(notice.message_hint))
        for is_reachable in False, True:
            tenant.execute(f"CREATE CATALOG c WITH (type = 'postgres', {postgres.options})")
            tenant.execute("CREATE MIRROR t FROM c.t")
            server.refuses("DROP TENANT leaving", "still has catalog")
            server.refuses("DROP CATALOG c", "depends on", tenant)
            if not is_reachable:
                postgres.stop()
            tenant.execute("DROP MIRROR t")
            tenant.execute("DROP CATALOG c")
            if not is_reachable:
                postgres.start()
                postgres.execute(hints.pop().removeprefix("Run there: "))
        server.run("DROP USER leaving;\nDROP TENANT leaving")
        equal((postgres.rows(SLOTS), hints), ([(0,)], []))

    @checked
    def state_ttl() -> None:
        """idle keys expire and start anew, also after a restore; busy keys stay"""
        first = "row_number() OVER (PARTITION BY k ORDER BY v)"
        queries = {
            "sums": "SELECT k, sum(v) AS v, median(v) FROM e GROUP BY k",
            "pairs": "SELECT DISTINCT k, v FROM e",
            "firsts": "SELECT DISTINCT ON (k) k, v FROM e",
            "tops": f"SELECT k, v FROM e QUALIFY {first} = 1",
            "ranks": f"SELECT * FROM (SELECT k, v, {first} AS r FROM e) q WHERE r = 1",
        }
        server.run("CREATE SOURCE e (k text, v int);\nCREATE TABLE seen (k text)")
        server.execute("CREATE SINK once AS SELECT DISTINCT k FROM e STATE TTL '3 seconds' INTO TABLE seen")
        for name, query in queries.items():
            server.execute(f"CREATE MATERIALIZED VIEW {name} AS {query} STATE TTL INTERVAL '3 seconds'")
            server.execute(f"CREATE MATERIALIZED VIEW long_{name} AS {query} STATE TTL INTERVAL '1 day'")
        server.run("""INSERT INTO e SELECT 'a rather long key ' || n % 1500, 1 FROM generate_series(1, 3000) n;
            CHECKPOINT;\nINSERT INTO e VALUES (NULL, 1)""")
        server.restart()
        for name in queries:
            server.expect(f"SELECT count(*) FROM {name}", [(0,)])
            equal(server.rows(f"SELECT count(*) FROM long_{name}"), [(1501,)])
        equal(server.rows("SELECT sum(state_keys) FROM leibrix.operators WHERE stream NOT LIKE 'long%'"), [(0,)])
        server.execute("INSERT INTO e VALUES ('a rather long key 1', 5), ('idle', 1)")
        writer = server.connect()
        with repeating(lambda n: n % 20 or writer.execute("INSERT INTO e VALUES ('a rather long key 1', 5)")):
            for name in queries:
                server.expect(f"SELECT k, v % 5 FROM {name}", [("a rather long key 1", 0)])
        server.expect("SELECT count(*) FROM seen", [(1503,)])
        assert "without a row" in str(server.rows(f"EXPLAIN {queries['sums']} STATE TTL '1 hour'"))
        for query, words in [
            ("SELECT * FROM e STATE TTL '1 hour'", "nothing to expire"),
            ("SELECT k, count(*) FROM seen GROUP BY k STATE TTL '1 hour'", "nothing to expire"),
            ("SELECT k, count(DISTINCT v) FROM e GROUP BY k STATE TTL '1 hour'", "DISTINCT aggregate"),
            (f"{queries['sums']} EMIT FINAL STATE TTL '1 hour'", "EVERY or FINAL"),
            (f"{queries['sums']} STATE TTL '0 seconds'", "between 1 second"),
        ]:
            server.refuses(f"CREATE MATERIALIZED VIEW refused AS {query}", words)
        server.run("CREATE STREAM named AS SELECT state ttl FROM (SELECT k AS state FROM e) q;\nDROP SOURCE e CASCADE")

    @checked
    def lookups() -> None:
        """joins keep hot keys through a scan, read evicted rows from disk, and skip absent keys"""
        postgres.execute("""CREATE TABLE items AS SELECT n AS id, 'the item number ' || n AS label,
            nullif(n % 7, 0) * 1.25 AS price FROM generate_series(1, 1000) n""")
        items, small = f"POSTGRES ({postgres.options}, table = 'items')", "cache.memory = '32kB', cache.ttl = '1 hour'"
        join_lookup("hot", items, small)
        for keys in (1, 50), (1, 50), (51, 1000), (1, 50):
            feed("hot_in", *keys)
        equal(counter("hot", "misses"), 1000)
        join_lookup("tiered", items, f"{small}, cache.disk = '8MB', cache.filter = true")
        feed("tiered_in", 1, 1000)
        eventually(lambda: counter("tiered", "filter_keys"), 1000)
        feed("tiered_in", 1, 2000)
        equal(sorted(server.rows("TABLE tiered_out")), sorted(postgres.rows("TABLE items") * 2))
        assert counter("tiered", "disk_hits") > 800 and counter("tiered", "filter_hits") > 970
        equal(counter("tiered", "misses + filter_hits"), 2000)
        create = f"CREATE LOOKUP TABLE bad (id int, PRIMARY KEY (id)) FROM {items} WITH"
        server.refuses(f"{create} (cache.disk = '1kB')", "between 1MB")
        server.refuses(f"{create} (strategy = 'replicated', cache.filter = true)", "on-demand")

    @checked
    def lookup_outage() -> None:
        """rows wait while a lookup table is out of reach, also through a kill, and no window closes without them"""
        postgres.execute("CREATE TABLE names AS SELECT 1 AS id, 'one' AS label, 1 AS price")
        server.run(f"""CREATE LOOKUP TABLE names (id int, label text, PRIMARY KEY (id))
                FROM POSTGRES ({postgres.options}, table = 'names') WITH (strategy = 'on-demand');
            CREATE SOURCE asking (id int, note text, ts bigint, WATERMARK FOR ts);
            CREATE MATERIALIZED VIEW answered AS SELECT min(note) AS note, min(label) AS label, count(*) AS n
                FROM asking LEFT JOIN names USING (id) GROUP BY tumble(ts, INTERVAL '1 second')""")
        postgres.stop()
        server.run("""INSERT INTO asking VALUES (1, 'longer than twelve bytes', 0), (2, NULL, 1);
            INSERT INTO asking VALUES (NULL, NULL, 5000)""")
        server.reports("stream", "answered", "RUNNING", "wait for a lookup table")
        server.run("CHECKPOINT")
        server.restart()
        postgres.start()
        server.expect("TABLE answered", [("longer than twelve bytes", "one", 2)])
        server.run("CHECKPOINT;\nDROP SOURCE asking CASCADE")

    @checked
    def groups_leave() -> None:
        """a group leaves PostgreSQL when it fails HAVING or loses its rows, also right after an update"""
        server.execute("CREATE TABLE ledger (k int, amount int)")
        for name, having in ("every_sum", ""), ("overdrawn", "HAVING sum(amount) < 0"):
            postgres.execute(f"CREATE TABLE {name} (k int PRIMARY KEY, total bigint)")
            server.execute(f"""CREATE SINK {name} AS SELECT k, sum(amount) AS total FROM ledger GROUP BY k {having}
                INTO POSTGRES ({postgres.options}, table = '{name}', key = 'k')""")
        server.run("""INSERT INTO ledger VALUES (1, -5), (2, -3), (2, -4), (3, -1);\nCHECKPOINT;
            INSERT INTO ledger VALUES (1, -1), (1, 50);\nDELETE FROM ledger WHERE k = 2;\nCHECKPOINT""")
        for name, wanted in ("every_sum", [(1, 44), (3, -1)]), ("overdrawn", [(3, -1)]):
            eventually(lambda name=name, wanted=wanted: postgres.rows(f"SELECT * FROM {name} ORDER BY k") == wanted)
        server.execute("DROP TABLE ledger CASCADE")

    @checked
    def arrival_windows() -> None:
        """a window of PROCTIME() closes on a quiet source"""
        server.run("""CREATE SOURCE quiet (id int);\nCREATE TABLE counted (n bigint);
            CREATE SINK counting AS SELECT count(*) AS n FROM quiet
                GROUP BY tumble(PROCTIME(), INTERVAL '100 milliseconds') INTO TABLE counted;
            INSERT INTO quiet VALUES (1)""")
        server.expect("TABLE counted", [(1,)])
        server.execute("DROP SOURCE quiet CASCADE")

    @checked
    def keyed_sinks() -> None:
        """a PostgreSQL sink keeps a shared key, writes arrays and U+0000, swaps unique values, and sets rows aside"""
        shape = "(k int, e text, tags text[], raw bytea[], spans interval[], ns numeric[]"
        postgres.execute(f"CREATE TABLE kept {shape}, own serial, PRIMARY KEY (k), UNIQUE (e), CHECK (k < 9))")
        postgres.execute("CREATE TABLE child (k int REFERENCES kept)")
        server.run(f"""CREATE TABLE kept {shape});
            CREATE SINK keeping FROM kept
                INTO POSTGRES ({postgres.options}, table = 'kept', key = 'k')""")
        query = "SELECT k, e, tags, raw, spans, ns FROM kept WHERE k < 9 ORDER BY k"
        server.execute("INSERT INTO kept (k, e) VALUES (1, 'first')")
        server.execute(r"""INSERT INTO kept VALUES (1, 'a', ARRAY['x,"\', NULL, 'NULL'], ARRAY['\x00ff41'::bytea],
            ARRAY[interval '1 day'], ARRAY[1234567890123456789.5])""")
        server.execute("INSERT INTO kept (k, e) VALUES (2, 'b'), (9, 'rejected')")
        server.reports("sink", "keeping", "RETRYING", "violates check constraint")
        server.refuses("ALTER SINK keeping SET (key = 'e')", "cannot be changed")
        server.refuses("ALTER SINK keeping SET (on_rejected = 'skip')", "dead_letter")
        server.execute("ALTER SINK keeping SET (on_rejected = 'dead_letter')")
        server.reports("sink", "keeping", "RUNNING", "violates check constraint")
        server.execute("CHECKPOINT")
        server.restart()
        server.reports("sink", "keeping", "RUNNING", "rejected rows are in")
        postgres.execute("INSERT INTO child VALUES (1)")
        own = postgres.rows("SELECT own FROM kept ORDER BY k")
        for sql in "DELETE FROM kept WHERE e = 'first'", "UPDATE kept SET e = translate(e, 'ab', 'ba') WHERE k < 9":
            server.execute(sql)
        eventually(lambda: postgres.rows(query), server.rows(query))
        equal(postgres.rows("SELECT own FROM kept ORDER BY k"), own)
        postgres.execute("CREATE TABLE texts (s text, j jsonb)")
        with open(f"{FOLDER}/nul.json", "w") as file:
            file.write(r'{"s": "a\u0000", "j": ["\u0000", "\\u0000"]}' + "\n")
        server.run(f"""CREATE SOURCE nul (s text, j json)
                FROM FILES (path = '{file.name}', wait_for_readers = 1) FORMAT JSON;
            CREATE SINK texts FROM nul INTO POSTGRES ({postgres.options}, table = 'texts')""")
        server.reports("sink", "texts", "RUNNING", "U+FFFD")
        equal(postgres.rows("TABLE texts"), [("a\ufffd", ["\ufffd", r"\u0000"])])
        notices, client = [], server.connect()
        client.add_notice_handler(lambda notice: notices.append(notice.message_primary))
        client.execute("CREATE MATERIALIZED VIEW present AS SELECT k, spans FROM kept")
        equal(*(server.rows(f"SELECT k, spans FROM {name} ORDER BY k") for name in ("present", "kept")))
        client.execute(f"CREATE SINK later FROM present INTO POSTGRES ({postgres.options}, table = 'kept', key = 'k')")
        assert "not the 3 rows" in notices[-1], notices
        server.run("DROP TABLE kept CASCADE;\nDROP SOURCE nul CASCADE")

    @checked
    def fresh_filter() -> None:
        """a key that is added after the filter was built is found once the TTL has passed"""
        with open(f"{FOLDER}/items.csv", "w", buffering=1) as file:
            file.write("id,label,price\n1,old,1\n")
            join_lookup("fresh", f"FILES (path = '{file.name}')", "cache.ttl = '1 second', cache.filter = true")
            feed("fresh_in", 1, 1)
            eventually(lambda: counter("fresh", "filter_keys"), 1)
            file.write("2,new,2\n")
        eventually(lambda: feed("fresh_in", 2, 2) or server.rows("SELECT max(id) FROM fresh_out"), [(2,)])

    @checked
    def kafka_source() -> None:
        """a source's error goes when it recovers, and buffers stay within the tenant's memory"""
        broker = Broker()
        tenant = server.tenant("small", f"memory = '256MB', hosts = ['{broker.address}']")
        kafka = f"(x double) FROM KAFKA (brokers = '{broker.address}', topic = 't', breaker_failures = 1000"
        server.refuses(f"CREATE SOURCE large {kafka}, buffer = '200MB')", "needs a buffer", tenant)
        tenant.execute(f"CREATE SOURCE large {kafka}, buffer = '100MB')")
        tenant.execute("ALTER SOURCE large PAUSE")
        tenant.execute(f"CREATE SOURCE s {kafka})")
        tenant.execute("CREATE MATERIALIZED VIEW v AS SELECT x FROM s")
        (reserved,) = tenant.execute("SELECT sum(buffer_bytes) FROM leibrix.sources").fetchone()
        assert 100e6 < reserved < 128e6, reserved
        server.refuses(f"CREATE SOURCE more {kafka}, buffer = '100MB')", "needs a buffer", tenant)
        tenant.execute("DROP SOURCE large")
        tenant.execute(f"CREATE SOURCE more {kafka}, buffer = '100MB', paused = true)")
        status = "SELECT error FROM leibrix.sources WHERE source = 's'"
        eventually(lambda: "does not exist" in str(tenant.execute(status).fetchone()))
        generator, producer = random.Random(1), Producer({"bootstrap.servers": broker.address})
        numbers = [round(generator.uniform(-1, 1) * 10 ** (n % 9), n % 16) for n in range(500)]
        for number in numbers:
            producer.produce("t", json.dumps({"x": number}))
        producer.flush()
        eventually(lambda: sorted(x for x, in tenant.execute("TABLE v")), sorted(numbers))
        eventually(lambda: tenant.execute(status).fetchone(), (None,))

done()
