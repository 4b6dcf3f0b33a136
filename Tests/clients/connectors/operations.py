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
