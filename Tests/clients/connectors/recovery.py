"""Streams and connectors after the loss of a machine. usage: recovery.py LEIBRIX FOLDER [CHECK...]"""
import json
import pathlib
import subprocess
import time

import boto3
from check import done, equal
from own_cluster import Cluster, failure, get, until
from own_server import Server, refusal
from peers import FOLDER, PROGRAM, Broker, Leibrix, ObjectStore, Postgres, checked, eventually, repeating, running

# isort: split
from confluent_kafka import Producer


def produce(topic: str, *ids: int) -> None:
    for number in ids:
        producer.produce(topic, json.dumps({"id": number}))
    producer.flush()


def upload_metric(server: Leibrix, name: str) -> float:
    lines = get(server.http_port, "/metrics")[1].splitlines()
    return next(float(line.split()[1]) for line in lines if line.startswith(f"leibrix_checkpoint_upload_{name}"))


def wait_for_upload(server: Leibrix) -> None:
    now = time.time()
    eventually(lambda: upload_metric(server, "timestamp") > now)


def does_not_start(words: str, *options: str) -> None:
    command = Server(PROGRAM, f"{FOLDER}/refused", *options).command
    result = subprocess.run(command, capture_output=True, text=True, timeout=120)
    assert result.returncode and words in result.stdout + result.stderr, result


with running:
    broker = Broker()
    producer = Producer({"bootstrap.servers": broker.address})

    @checked
    def object_store() -> None:
        """a server with an empty directory goes on from the object store, and fences the one before it"""
        endpoint, keys = f"http://127.0.0.1:{ObjectStore().port}", pathlib.Path(FOLDER, "keys")
        session = boto3.Session("test", "testtest", region_name="us-east-1")
        bucket = session.resource("s3", endpoint_url=endpoint).create_bucket(Bucket="state")
        keys.write_text("test:testtest\n")
        options = ["--checkpoint-endpoint", endpoint, "--checkpoint-credentials-file", str(keys)]
        does_not_start("checkpoint.url", *options)
        options += ["--checkpoint-url", "s3://state/a/b"]
        # Left by interrupted uploads; more than one page of a listing.
        for number in range(1010):
            bucket.put_object(Key=f"a/b/chunks/{number:064}")
        first = Leibrix(*options, "--checkpoint-interval", "1s", folder=f"{FOLDER}/first")
        produce("a", *range(100))
        first.run(f"""CREATE TABLE copied (id int);
            CREATE SOURCE s (id int) FROM KAFKA (brokers = '{broker.address}', topic = 'a', wait_for_readers = 2);
            CREATE MATERIALIZED VIEW total AS SELECT count(*), sum(id) FROM s;
            CREATE SINK copying FROM s INTO TABLE copied""")
        first.expect("TABLE total", [(100, 4950)])
        first.execute("CHECKPOINT")
        tenant = first.tenant("other")
        tenant.execute("CREATE SOURCE p (n int)")
        tenant.execute("CREATE MATERIALIZED VIEW pushed AS SELECT sum(n) FROM p")
        tenant.execute("INSERT INTO p VALUES (7)")
        wait_for_upload(first)
        keys.write_text("test:wrong")
        produce("a", *range(100, 200))
        eventually(lambda: upload_metric(first, "failures") > 0)
        first.expect("TABLE total", [(200, 19900)])
        first.__exit__()
        does_not_start("403", *options)
        keys.write_text("test:testtest")

        second = Leibrix(*options, "--checkpoint-interval", "1h", folder=f"{FOLDER}/second")
        second.expect("TABLE total", [(200, 19900)])
        second.expect("SELECT count(*), sum(id) FROM copied", [(200, 19900)])
        second.connect("other").execute("INSERT INTO p VALUES (1)")
        second.process.terminate()
        equal(second.process.wait(), 0)
        first.restart()
        eventually(lambda: "belongs to another server" in pathlib.Path(first.folder, "log").read_text())
        first.__exit__()
        (manifest,) = bucket.objects.filter(Prefix="a/b/manifests/")
        needed = {f"a/b/chunks/{c}" for chunks in json.load(manifest.get()["Body"])["files"].values() for c in chunks}
        equal({chunk.key for chunk in bucket.objects.filter(Prefix="a/b/chunks/")}, needed)

        third = Leibrix(*options, "--checkpoint-interval", "1h", folder=f"{FOLDER}/third")
        equal(third.connect("other").execute("TABLE pushed").fetchall(), [(8,)])
        third.__exit__()
        bucket.put_object(Key=needed.pop(), Body=b"other bytes")
        does_not_start("missing or damaged", *options)

    @checked
    def failover() -> None:
        """a Kafka source, a PostgreSQL sink and a mirror go on at the standby, each row once"""
        postgres, sent = Postgres(), [-1]
        postgres.execute("CREATE TABLE sunk (id int, serial serial PRIMARY KEY)")
        produce("b", -1)
        cluster = Cluster(PROGRAM, f"{FOLDER}/cluster")
        with cluster:
            tenant = cluster.tenant("t", f"hosts = ['{broker.address}', '127.0.0.1:{postgres.port}']")
            for sql in [
                f"CREATE SOURCE s (id int) FROM KAFKA (brokers = '{broker.address}', topic = 'b', paused = true)",
                f"CREATE SINK out FROM s INTO POSTGRES ({postgres.options}, table = 'sunk')",
                f"CREATE CATALOG c WITH (type = 'postgres', {postgres.options})",
                "CREATE MIRROR back FROM c.sunk",
                "ALTER SOURCE s RESUME",
                "CREATE SOURCE p (k int)",
                "CREATE MATERIALIZED VIEW counts AS SELECT k, count(*) AS n FROM p GROUP BY k",
            ]:
                tenant.execute(sql)
            primary, _ = cluster.home("t")
            # The later checkpoints are patches.
            for keys in 3000, 10, 10:
                tenant.execute(f"INSERT INTO p SELECT g FROM generate_series(1, {keys}) g")
                tenant.execute("CHECKPOINT")
            assert tenant.execute("SELECT 1 FROM leibrix.checkpoints WHERE written_bytes * 10 < full_bytes").rowcount
            slots = postgres.rows("SELECT slot_name FROM pg_replication_slots")
            with repeating(lambda number: produce("b", number) or sent.append(number)):
                until(lambda: len(tenant.execute("TABLE back").fetchall()) > 20)
                primary.kill()
                # No client connects meanwhile: the standby has to start the connectors by itself.
                at_kill = len(sent)
                until(lambda: len(postgres.rows("TABLE sunk")) > at_kill + 20)
            eventually(lambda: sorted(n for n, _ in postgres.rows("TABLE sunk")), sent)
            until(lambda: not failure(cluster.connect, "t"))
            tenant = cluster.connect("t")
            eventually(lambda: sorted(n for n, _ in tenant.execute("TABLE back")), sent)
            equal(postgres.rows("SELECT slot_name FROM pg_replication_slots"), slots)
            tenant.execute("INSERT INTO p VALUES (1)")
            equal(tenant.execute("SELECT sum(n), max(n) FROM counts").fetchall(), [(3021, 4)])
            equal(tenant.execute("SELECT DISTINCT state FROM leibrix.checkpoints").fetchall(), [("COMPLETE",)])
            primary.start()
            cluster.home("t")
            for _ in range(4):
                assert "depends on" in str(refusal(cluster.connect("t"), "DROP CATALOG c"))
            tenant.execute("DROP MIRROR back")
            tenant.execute("DROP CATALOG c")
            equal(postgres.rows("TABLE pg_replication_slots"), [])

done()
