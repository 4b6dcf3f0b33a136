"""The log archive: followers, restores and promotion, on SeaweedFS. usage: archive.py LEIBRIX FOLDER [CHECK...]

TEST_KILLS is how often each side is killed under pgbench, TEST_RESTORES how many random times are restored. The
checks in LONG run only when they are named.
"""
import contextlib
import datetime
import glob
import json
import os
import pathlib
import random
import shutil
import subprocess
import time

import boto3
from check import done, equal, sized
from listeners import Stalling
from own_cluster import Cluster, add_file, failure, get, one, until
from own_server import Server, refusal
from peers import (
    FOLDER,
    KILLS,
    ONLY,
    PROGRAM,
    Broker,
    Leibrix,
    ObjectStore,
    Postgres,
    checked,
    eventually,
    repeating,
    running,
)

# isort: split
import psycopg
from confluent_kafka.admin import AdminClient, NewTopic

LONG = {"takeovers", "connectors", "lag", "recreated", "forgotten", "reloads", "hanging"}
RESTORES = int(os.environ.get("TEST_RESTORES", "2"))
SEED = int(os.environ.get("TEST_SEED", random.randrange(1 << 30)))
chance = random.Random(SEED)
PACE = ["--archive-interval", "100ms"]
SMALL = ["--threads", "2", "--reactors", "1", "--table-memory", "128MB"]
BALANCES = """SELECT (SELECT sum(abalance) FROM pgbench_accounts), (SELECT sum(tbalance) FROM pgbench_tellers),
    (SELECT sum(bbalance) FROM pgbench_branches), (SELECT coalesce(sum(delta), 0) FROM pgbench_history)"""
BANK = """CREATE TABLE pgbench_accounts (aid int PRIMARY KEY, abalance int NOT NULL);
    CREATE TABLE pgbench_tellers (tid int PRIMARY KEY, tbalance int NOT NULL);
    CREATE TABLE pgbench_branches (bid int PRIMARY KEY, bbalance int NOT NULL);
    CREATE TABLE pgbench_history (aid int, delta int);
    INSERT INTO pgbench_accounts SELECT i, 0 FROM generate_series(1, 500) i;
    INSERT INTO pgbench_tellers SELECT i, 0 FROM generate_series(1, 10) i;
    INSERT INTO pgbench_branches SELECT i, 0 FROM generate_series(1, 2) i;
    CREATE TABLE model (k int PRIMARY KEY, v int)"""
# Rollbacks make the row ids of a replay differ from the logged ones.
TRANSFER = """\\set aid random(1, 500)
\\set tid random(1, 10)
\\set bid random(1, 2)
\\set delta random(-5000, 5000)
\\set undo random(1, 4)
BEGIN;
UPDATE pgbench_accounts SET abalance = abalance + :delta WHERE aid = :aid;
INSERT INTO pgbench_history VALUES (:aid, :delta);
UPDATE pgbench_tellers SET tbalance = tbalance + :delta WHERE tid = :tid;
UPDATE pgbench_branches SET bbalance = bbalance + :delta WHERE bid = :bid;
\\if :undo = 1
ROLLBACK;
\\else
COMMIT;
\\endif
"""


def named(function):
    if function.__name__ in ONLY:
        checked(function)


def store_options(name, proxy=None):
    """Each server has a file of keys, so that one can lose the bucket alone."""
    keys = pathlib.Path(FOLDER, f"{name}.keys")
    keys.write_text("test:testtest")
    address = f"http://127.0.0.1:{proxy.port}" if proxy else endpoint
    return ["--archive-endpoint", address, "--archive-credentials-file", str(keys)]


def start(name, *options, proxy=None):
    return Leibrix(*SMALL, *store_options(name, proxy), *options, folder=f"{FOLDER}/{name}")


def connect(port, user="admin", database="leibrix"):
    return psycopg.connect(host="127.0.0.1", port=port, user=user, password="p", dbname=database, autocommit=True)


def command(*words):
    return subprocess.run([PROGRAM, *words], capture_output=True, text=True, timeout=300)


def does_not_start(words, name, *options):
    result = command(*Server(PROGRAM, f"{FOLDER}/{name}", *store_options(name), *options).command[1:])
    assert result.returncode and words in result.stderr, result


def restore(url, name, moment=None):
    """What the command says; it makes the data directory of the server `name`."""
    shutil.rmtree(f"{FOLDER}/{name}", ignore_errors=True)
    goal = ["--to", moment.strftime("%Y-%m-%dT%H:%M:%S.%fZ")] if moment else []
    result = command("restore", url, "--data", f"{FOLDER}/{name}/data", *store_options(name), *goal)
    return result.stdout if result.returncode == 0 else result.stderr


@contextlib.contextmanager
def restored(url, moment=None):
    said = restore(url, "restored", moment)
    assert "paused until" in said, said
    with Server(PROGRAM, f"{FOLDER}/restored", *SMALL) as server:
        yield server


def now():
    return datetime.datetime.now(datetime.timezone.utc)


def settle(*servers, table="archive"):
    """Waits until each has uploaded or applied all that is committed now."""
    moment = now()
    query = f"SELECT bool_and(lag_ms = 0 OR coalesce(complete_at > '{moment}', false)) FROM leibrix.{table}"
    for server in servers:
        until(lambda server=server: one(server, query))


def read(server, sql):
    """A statement that spans a follower's reload may have to run again."""
    while True:
        with contextlib.suppress(psycopg.errors.SerializationFailure):
            return server.execute(sql).fetchall()


def agree(follower, primary, sql):
    eventually(lambda: failure(read, follower, sql) or read(follower, sql), primary.execute(sql).fetchall())


def table_at(port, user, database, table):
    """Its rows, or the SQLSTATE; None if the database cannot be reached."""
    try:
        with connect(port, user, database) as connection:
            return read(connection, f"TABLE {table}")
    except psycopg.Error as error:
        return error.sqlstate


def logged(server, event):
    return pathlib.Path(server.folder, "log").read_text().count(f'"{event}"')


def metric(server, name):
    lines = get(server.http_port, "/metrics")[1].splitlines()
    return next(float(line.split()[1]) for line in lines if line.startswith(f"leibrix_archive_{name}"))


def require_balanced(server):
    (sums,) = read(server, BALANCES)
    assert len(set(sums)) == 1, f"seed {SEED}: {sums}"


@contextlib.contextmanager
def pgbench(port, *options):
    script = pathlib.Path(FOLDER, "transfer.sql")
    script.write_text(TRANSFER)
    words = ["pgbench", "-n", "-h", "127.0.0.1", "-p", str(port), "-U", "admin", "-c", "2", "-T", "3600", "-f", script]
    with open(f"{FOLDER}/pgbench.log", "a") as log:
        process = subprocess.Popen([*words, *options, "leibrix"], stdout=log, stderr=log)
    try:
        yield
    finally:
        process.kill()
        process.wait()


class Model:
    """The table `model`, and what it held between two of its changes."""

    def __init__(self):
        self.rows, self.moments = {}, []

    def change(self, connection):
        key, value, kind = chance.randrange(30), chance.randrange(10**6), chance.randrange(4)
        upsert = f"INSERT INTO model VALUES ({key}, {value}) ON CONFLICT (k) DO UPDATE SET v = {value}"
        if kind == 0:
            connection.execute(f"DELETE FROM model WHERE k = {key}")
            self.rows.pop(key, None)
        elif kind == 1:
            connection.execute(f"BEGIN; {upsert}; ROLLBACK")
        else:
            connection.execute(upsert)
            self.rows[key] = value
        self.moments.append((now(), sorted(self.rows.items())))

    def work(self, connection, follower, changes=sized(10, 25)):
        for _ in range(changes):
            self.change(connection)
            require_balanced(follower)

    def require_restores(self, url, always):
        for moment, rows in always + chance.sample(self.moments, max(0, RESTORES - len(always))):
            with restored(url, moment) as server:
                equal((SEED, moment, read(server, "SELECT k, v FROM model ORDER BY k")), (SEED, moment, rows))
                require_balanced(server)


def compact(primary, follower):
    """Wears a full row group down, waits for its rows to be moved, and then deletes some by their new ids."""
    primary.execute("DROP TABLE IF EXISTS worn; CREATE TABLE worn (i int)")
    primary.execute("INSERT INTO worn SELECT * FROM generate_series(1, 123000)")
    primary.execute("DELETE FROM worn WHERE i % 100 > 0")
    until(lambda: one(primary, "SELECT row_groups = 1 FROM leibrix.tables WHERE \"table\" = 'worn'"))
    primary.execute("DELETE FROM worn WHERE i % 300 = 0")
    agree(follower, primary, "SELECT count(*), sum(i) FROM worn")


with running:
    store = ObjectStore()
    endpoint = f"http://127.0.0.1:{store.port}"
    session = boto3.Session("test", "testtest", region_name="us-east-1")
    bucket = session.resource("s3", endpoint_url=endpoint).create_bucket(Bucket="logs")
    # Its first write waits for a volume, and may fail meanwhile.
    bucket.put_object(Key="first", Body=b"1")
    URL = "s3://logs/prod"
    if not ONLY or set(ONLY) - LONG - {"retention", "tenants"}:
        primary = start("primary", "--archive-url", URL, "--archive-backlog", "16MB", *PACE)
        # It takes no writes before its archive has a head, and a new store may need longer than a start waits.
        until(lambda: one(primary, "SELECT bool_and(state = 'RUNNING') FROM leibrix.archive"))
        follower = start("follower", "--follow", URL, "--archive-max-lag", "2s", *PACE)

    @checked
    def definitions():
        """a follower has the primary's users, policies, functions, databases, tenants and datasets"""
        add_file(f"{FOLDER}/lake/t", "SELECT 1 AS i")
        primary.run(f"""CREATE TYPE mood AS ENUM ('low', 'high');
            CREATE TABLE notes (id serial PRIMARY KEY, author text, mood mood);
            CREATE FUNCTION twice(n int) RETURNS int LANGUAGE sql AS 'SELECT n * 2';
            INSERT INTO notes (author, mood) VALUES ('ana', 'low'), ('bo', 'high');
            CREATE USER ana PASSWORD 'p';
            GRANT SELECT ON notes TO ana;
            ALTER TABLE notes ENABLE ROW LEVEL SECURITY;
            CREATE POLICY own ON notes USING (author = current_user);
            CREATE CATALOG lake WITH (type = 'parquet', uri = 'file://{FOLDER}/lake');
            CREATE DATASET t FROM lake.t WITH (refresh = '1h', fallback = false);
            CREATE DATABASE shop""")
        connect(primary.port, database="shop").execute("CREATE TABLE items AS SELECT 5 AS n")
        primary.tenant("acme").execute("CREATE TABLE own AS SELECT 6 AS n")
        agree(follower, primary, "SELECT twice(id), mood > 'low'::mood FROM notes ORDER BY id")
        settle(primary, follower)
        equal(read(follower.connect("ana"), "SELECT author FROM notes"), [("ana",)])
        # A database that had uploaded nothing when the follower last looked shows no lag.
        agree(connect(follower.port, database="shop"), connect(primary.port, database="shop"), "TABLE items")
        agree(follower.connect("acme"), primary.connect("acme"), "TABLE own")
        equal(read(follower.connect("acme"), "SELECT tenant FROM leibrix.archive"), [("acme",)])
        add_file(f"{FOLDER}/lake/t", "SELECT 2 AS i")
        primary.execute("REFRESH DATASET t")
        agree(follower, primary, "SELECT sum(i) FROM t")
        ana = follower.connect("ana")
        equal(refusal(ana, "SELECT pg_promote()").sqlstate, "42501")
        primary.run("""REVOKE SELECT ON notes FROM ana;
            CREATE OR REPLACE FUNCTION twice(n int) RETURNS int LANGUAGE sql AS 'SELECT n * 20';
            DROP DATASET t;
            DROP DATABASE shop WITH (FORCE)""")
        agree(follower, primary, "SELECT twice(1)")
        equal(refusal(ana, "TABLE notes").sqlstate, "42501")
        until(lambda: failure(follower.execute, "TABLE t") and failure(connect, follower.port, "admin", "shop"))

    @checked
    def read_only():
        """a follower says what it is, and refuses writes and directories of the wrong kind"""
        state = "SELECT pg_is_in_recovery(), current_setting('in_hot_standby')"
        equal((read(primary, state), read(follower, state)), ([(False, "off")], [(True, "on")]))
        primary.execute("CREATE TABLE marks (n serial)")
        agree(follower, primary, "TABLE marks")
        assert one(follower, "SELECT pg_last_xact_replay_timestamp() <= now()")
        hosts = f"host=127.0.0.1,127.0.0.1 port={follower.port},{primary.port} user=admin dbname=leibrix"
        for wanted, server in ("read-write", primary), ("standby", follower):
            equal(psycopg.connect(hosts, target_session_attrs=wanted).info.port, server.port)
        session = follower.connect()
        session.execute("SET default_transaction_read_only = off")
        for sql in (
            "INSERT INTO marks VALUES (1)", "SELECT nextval('marks_n_seq')", "CREATE TEMP TABLE x (i int)",
            "CREATE USER x", "CREATE SOURCE x (i int)", "ALTER DATASET x SET (refresh = '1s')", "CREATE DATABASE x",
        ):
            equal((sql, refusal(session, sql).sqlstate), (sql, "25006"))
        primary.refuses("SELECT pg_promote()", "recovery is not in progress")
        does_not_start("belongs to another server", "stranger", "--archive-url", URL)
        does_not_start("holds a primary's data", "primary", "--follow", URL)
        does_not_start("is a follower's", "follower")

    @checked
    def large_commits():
        """loads from files, compaction, and a commit that only a reload can apply reach a follower"""
        primary.execute("CREATE TABLE wide (id int PRIMARY KEY, body text)")
        primary.execute("INSERT INTO wide SELECT i, repeat(md5(i::text), 128) FROM generate_series(1, 5000) i")
        primary.execute("DELETE FROM wide WHERE id % 7 = 0")
        agree(follower, primary, "SELECT count(*), sum(id), max(body) FROM wide")
        assert glob.glob(f"{follower.folder}/data/follower/databases/*/first/tables/*.load.segment")
        for key in 1, 7, 2500, 4999:
            agree(follower, primary, f"SELECT body FROM wide WHERE id = {key}")
        primary.run("DROP TABLE wide;\nCREATE TABLE twins AS SELECT i % 2 AS k, i FROM generate_series(1, 4) i")
        agree(follower, primary, "SELECT count(*) FROM twins")
        equal(logged(follower, "archive.reload"), 0)
        primary.execute("BEGIN; DELETE FROM twins WHERE i > 2; CREATE UNIQUE INDEX ON twins (k); COMMIT")
        agree(follower, primary, "SELECT i FROM twins WHERE k = 1")
        compact(primary, follower)

    @checked
    def kills():
        """under pgbench, DDL and kill -9 of either side the balances agree, and restores equal a model"""
        model, before_kills = Model(), []
        primary.run(BANK)
        agree(follower, primary, "TABLE model")
        # Unthrottled, pgbench and the two servers take both processors.
        rate = sized(["--rate", "50"], []) if KILLS == 1 else []
        for number in range(KILLS):
            with pgbench(primary.port, *rate):
                model.work(primary, follower)
                primary.execute(f"ALTER TABLE pgbench_accounts ADD COLUMN c{number} int DEFAULT {number}")
                primary.execute(f"CREATE INDEX ON pgbench_tellers (tbalance); CREATE TABLE d{number} AS TABLE model")
                if number % 3 == 1:
                    compact(primary, follower)
                follower.restart()
                model.work(primary, follower)
                before_kills.append(model.moments[-1])
                primary.restart()
            with pgbench(primary.port, *rate):
                model.work(primary, follower)
        settle(primary, follower)
        for table in "pgbench_accounts", "pgbench_tellers", "pgbench_history", "model":
            agree(follower, primary, f"SELECT * FROM {table} ORDER BY 1, 2")
        assert one(primary, "SELECT count(*) FROM pgbench_history") > 0
        equal(logged(primary, "archive.gap"), 0)
        model.require_restores(URL, before_kills[-3:])
        assert "the archive begins at" in restore(URL, "restored", now() - datetime.timedelta(days=1))
        assert "the archive ends at" in restore(URL, "restored", now() + datetime.timedelta(days=1))
        equal(os.listdir(f"{FOLDER}/restored/data"), [])
        taken = command("restore", URL, "--data", f"{primary.folder}/data", *store_options("restored"))
        assert "is not empty" in taken.stderr, taken

    @checked
    def outage():
        """without its bucket a primary goes on within a bound, and neither it nor its follower looks well"""
        keys = pathlib.Path(FOLDER, "primary.keys")
        primary.execute("CREATE TABLE away (i int, body text)")
        settle(primary)
        keys.write_text("test:wrong")
        failing = "SELECT bool_and(state = 'FAILING' AND error LIKE '%403%') FROM leibrix.archive"
        until(lambda: read(primary, failing + " WHERE tenant = 'default'") == [(True,)])
        assert metric(primary, "failing") > 0 and logged(primary, "archive.upload")
        until(lambda: get(follower.http_port, "/ready")[0] == 503)
        assert metric(follower, "lag_seconds") >= 2
        primary.execute("INSERT INTO away VALUES (0, '')")
        lost, segment = now(), min(glob.glob(f"{primary.folder}/data/wal/*.wal"))
        for number in range(1, 20):
            primary.execute(f"INSERT INTO away VALUES ({number}, repeat('x', 1000000))")
        until(lambda: logged(primary, "archive.backlog") and metric(primary, "backlog_bytes") == 0)
        primary.run("UPDATE away SET body = '';\nCHECKPOINT")
        assert not os.path.exists(segment)
        keys.write_text("test:testtest")
        agree(follower, primary, "SELECT * FROM away ORDER BY i")
        until(lambda: get(follower.http_port, "/ready")[0] == 200 and metric(primary, "failing") == 0)
        assert "has a gap from" in restore(URL, "restored", lost)

    @checked
    def promotion():
        """a promoted follower runs the streams, and the old primary can neither upload nor commit"""
        primary.run("""CREATE TABLE copied (id int);
            CREATE SOURCE s (id int);
            CREATE MATERIALIZED VIEW total AS SELECT count(*), sum(id) FROM s;
            CREATE SINK copying FROM s INTO TABLE copied;
            CREATE MATERIALIZED VIEW counted AS SELECT count(*) FROM copied;
            INSERT INTO s VALUES (1), (2);
            CHECKPOINT;
            INSERT INTO s VALUES (3)""")
        primary.expect("TABLE counted", [(3,)])
        settle(primary)
        equal(one(follower, "SELECT pg_promote()"), True)
        primary.expect("SELECT DISTINCT state FROM leibrix.archive", [("FENCED",)])
        primary.refuses("INSERT INTO copied VALUES (9)", "another server was promoted")
        ready = pathlib.Path(follower.folder, "ready")
        until(lambda: logged(follower, "archive.promoted") and ready.exists())
        promoted = connect(int(json.loads(ready.read_text())["pg"].split(":")[-1]))
        equal(one(promoted, "SELECT pg_is_in_recovery()"), False)
        promoted.execute("INSERT INTO s VALUES (4)")
        follower.process.terminate()
        equal(follower.process.wait(), 0)
        follower.restart()
        for view in "TABLE total", "SELECT count(*), sum(id) FROM copied":
            follower.expect(view, [(4, 10)])
        follower.expect("TABLE counted", [(4,)])
        if not ONLY:
            equal(read(follower.connect("acme"), "TABLE own"), [(6,)])
        primary.restart()
        primary.refuses("INSERT INTO copied VALUES (9)", "another server was promoted")
        primary.__exit__()
        settle(follower)

        with restored(URL) as server:
            equal(read(server, "SELECT state FROM leibrix.archive"), [("PAUSED",)])
            equal(read(server, "SELECT state FROM leibrix.sinks"), [("PAUSED",)])
            server.execute("INSERT INTO s VALUES (5)")
            equal(read(server, "TABLE total") + read(server, "TABLE counted"), [(5, 15), (4,)])
        options = ["--archive-url", URL, *store_options("restored")]
        resumed = command("resume", "--data", f"{FOLDER}/restored/data", "--take-over", *options)
        equal(resumed.returncode, 0)
        last = start("restored", "--archive-url", URL, *PACE)
        last.expect("SELECT count(*), sum(id) FROM copied", [(5, 15)])
        settle(last)
        follower.expect("SELECT DISTINCT state FROM leibrix.archive", [("FENCED",)])
        for server in follower, last:
            server.__exit__()

    @checked
    def retention():
        """a folder serves as an archive, from which what has expired is deleted"""
        url, folder = f"file://{FOLDER}/folder", f"{FOLDER}/folder/databases/*/first"
        server = start("short", "--archive-url", url, "--archive-retain", "1s", *PACE)
        server.run("CREATE TABLE t AS SELECT 0 AS n;\nCREATE DATABASE gone")
        settle(server)
        early = now()
        until(lambda: len(glob.glob(f"{FOLDER}/folder/databases/*/*/head")) == 2)
        (head,) = glob.glob(f"{folder}/../676f6e65-*/head")
        old = [head, *glob.glob(f"{folder}/chunks/*"), *glob.glob(f"{folder}/log/*")]
        server.execute("DROP DATABASE gone")
        with repeating(lambda number: server.execute(f"UPDATE t SET n = {number + 1}")):
            until(lambda: not any(map(os.path.exists, old)))
        settle(server)
        rows = read(server, "TABLE t")
        server.__exit__()
        assert "begins at" in restore(url, "restored", early)
        with restored(url) as copy:
            equal(read(copy, "TABLE t"), rows)
        pathlib.Path(max(glob.glob(f"{folder}/log/*[0-9]"))).write_bytes(b"damaged")
        assert "missing, damaged" in restore(url, "restored")

    @checked
    def tenants():
        """a cluster's archive has schemas of tenants without tables, spread refreshes, and no dropped table"""
        url = f"file://{FOLDER}/tenants"

        def with_schema(name):
            owner = cluster.tenant(name)
            for sql in "CREATE SCHEMA hr", "CREATE DATASET hr.pay FROM lake.pay", "REFRESH DATASET hr.pay":
                owner.execute(sql)
            owner.execute(f"CREATE USER {name}_guest PASSWORD 'p'")

        def await_uploads(*names):
            moment = now().timestamp() * 1e6
            for folder in ["control", *(f"databases/{name.encode().hex()}/first" for name in names)]:
                head = pathlib.Path(FOLDER, "tenants", folder, "head")
                until(lambda head=head: head.exists() and json.loads(head.read_text())["time"] > moment, 60)

        with Cluster(PROGRAM, f"{FOLDER}/small", workers=1) as cluster:
            add_file(f"{cluster.lake}/pay", "SELECT 1 AS n")
            add_file(f"{cluster.lake}/days", "SELECT DATE '2024-01-01' AS at")
            with_schema("early")
            cluster.workers[0].stop()
            cluster.workers[0].start("--archive-url", url, "--archive-interval", "500ms")
            admin = cluster.connect()
            with_schema("late")
            admin.execute("CREATE TENANT gone")
            gone = cluster.user("gone", "SUPERUSER TENANT gone")
            gone.execute("CREATE TABLE secret AS SELECT 42 AS n")
            await_uploads("early", "late", "gone")
            gone.execute("DROP TABLE secret")
            for sql in "DROP USER gone", "DROP TENANT gone", "CREATE TENANT gone":
                admin.execute(sql)
            cluster.user("next", "SUPERUSER TENANT gone")
            await_uploads()
            moment = now().astimezone(datetime.timezone(-datetime.timedelta(hours=3, minutes=30)))
            await_uploads("early", "late")
            late = cluster.connect("late")
            late.execute("CREATE DATASET days FROM lake.days WITH (time_column = 'at', granularity = 'day', "
                         "spread = 'hash', refresh = '1h', fallback = false)")
            late.execute("REFRESH DATASET days")
            await_uploads()
            with Server(PROGRAM, f"{FOLDER}/tenants-follower", *SMALL, "--follow", url, *PACE) as replica:
                agree(replica.connect("late"), late, "SELECT count(*) FROM days")
                add_file(f"{cluster.lake}/days", "SELECT DATE '2024-01-02' AS at")
                late.execute("REFRESH DATASET days")
                agree(replica.connect("late"), late, "SELECT count(*) FROM days")
        result = command("restore", url, "--data", f"{FOLDER}/tenants-copy/data", "--to", str(moment))
        assert result.returncode == 0, result.stderr
        with Server(PROGRAM, f"{FOLDER}/tenants-copy", *SMALL) as copy:
            equal(refusal(copy.connect("next"), "TABLE secret").sqlstate, "42P01")
            for name in "early", "late":
                equal(refusal(copy.connect(f"{name}_guest"), "TABLE hr.pay").sqlstate, "42501")

    @named
    def connectors():
        """a restored server leaves Kafka and PostgreSQL alone until it is resumed"""
        broker, postgres, url = Broker(), Postgres(), "s3://logs/connectors"
        postgres.execute("CREATE TABLE far (id int PRIMARY KEY); INSERT INTO far VALUES (1)")
        admin = AdminClient({"bootstrap.servers": broker.address})
        admin.create_topics([NewTopic("a", 1)])["a"].result()
        kafka = f"KAFKA (brokers = '{broker.address}', topic = 'a'"
        server = start("connected", "--archive-url", url, *PACE)
        server.run(f"""CREATE CATALOG c WITH (type = 'postgres', {postgres.options});
            CREATE MIRROR near FROM c.far;
            CREATE SOURCE pushed (id int);
            CREATE SINK sent FROM pushed INTO {kafka}) FORMAT JSON;
            INSERT INTO pushed VALUES (1);
            CREATE SOURCE back (id int) FROM {kafka}, wait_for_readers = 1) FORMAT JSON;
            CREATE MATERIALIZED VIEW seen AS SELECT count(*) FROM back""")
        server.expect("TABLE seen", [(1,)])
        settle(server)
        with restored(url) as copy:
            postgres.execute("INSERT INTO far VALUES (2)")
            server.execute("INSERT INTO pushed VALUES (2)")
            both = "SELECT (SELECT count(*) FROM near), (TABLE seen)"
            server.expect(both, [(2, 2)])
            equal(read(copy, both), [(1, 1)])
            equal(read(copy, "SELECT state FROM leibrix.mirrors"), [("PAUSED",)])
            assert "leibrix resume" in refusal(copy, "REFRESH MIRROR near").diag.message_hint
        server.__exit__()
        equal(command("resume", "--data", f"{FOLDER}/restored/data").returncode, 0)
        start("restored").expect(both, [(2, 2)])

    @named
    def takeovers():
        """a cluster's homes upload across takeovers: a follower agrees, and restores equal a model"""
        url, model, before_kills = "s3://logs/cluster", Model(), []
        cluster = Cluster(PROGRAM, f"{FOLDER}/cluster")
        for worker in cluster.workers:
            worker.command += ["--archive-url", url, *store_options("cluster"), *PACE]
        running.enter_context(cluster)
        port = cluster.gateways[0].ports["pg"]
        for sql in [*BANK.split(";\n"), "CREATE DATABASE shop"]:
            cluster.connect().execute(sql)
        until(lambda: not failure(lambda: connect(port, database="shop").execute("CREATE TABLE t AS SELECT 5 AS n")))
        add_file(f"{cluster.lake}/d", "SELECT i FROM range(10) r(i)")
        acme = cluster.tenant("acme")
        acme.execute("CREATE TABLE own AS SELECT 6 AS n")
        acme.execute("CREATE DATASET d FROM lake.d WITH (shard_by = 'i', shards = 2, fallback = false)")
        replica = start("far", "--follow", url, *PACE)
        agree(replica, cluster.connect(), "TABLE model")
        for _ in range(max(1, KILLS // 3)):
            home = cluster.home("default")[0]
            with pgbench(port):
                model.work(cluster.connect(), replica)
                before_kills.append(model.moments[-1])
                home.kill()
            until(lambda: not failure(lambda: cluster.connect().execute("TABLE model")))
            with pgbench(port):
                model.work(cluster.connect(), replica)
            home.start()
        settle(cluster.connect(), table="cluster_archive")
        for table in "pgbench_accounts", "pgbench_history", "model":
            agree(replica, cluster.connect(), f"SELECT * FROM {table} ORDER BY 1, 2")
        equal(read(connect(replica.port, database="shop"), "TABLE t"), [(5,)])
        equal(read(replica.connect("acme"), "TABLE own"), [(6,)])
        eventually(lambda: failure(read, replica.connect("acme"), "TABLE d"), None)
        equal(read(replica.connect("acme"), "SELECT count(*) FROM d"), [(10,)])
        model.require_restores(url, before_kills)
        equal(one(replica, "SELECT pg_promote()"), True)
        write = "INSERT INTO pgbench_history VALUES (1, 0)"
        until(lambda: "was promoted" in str(failure(cluster.connect().execute, write)))

    @named
    def recreated():
        """a database that is dropped and created again has no old rows, even before its first upload"""
        url, proxy = "s3://logs/recreated", Stalling(store.port)
        server = start("again", "--archive-url", url, *PACE, proxy=proxy)
        server.tenant("acme")
        replica = start("again-follower", "--follow", url, *PACE)
        for user in "admin", "acme":
            def shop(at, user=user):
                return table_at(at.port, user, "shop", "items")

            owner = server.connect(user)
            owner.execute("CREATE DATABASE shop")
            for number, is_drop_seen in enumerate([True, False]):
                connect(server.port, user, "shop").execute(f"CREATE TABLE items AS SELECT {number} AS n")
                eventually(lambda: shop(replica), [(number,)], 20)
                before = now()
                settle(server, owner)
                owner.execute("DROP DATABASE shop WITH (FORCE)")
                if is_drop_seen:
                    eventually(lambda: shop(replica), None, 20)
                proxy.stall(b"PUT /logs/recreated/databases/")
                try:
                    owner.execute("CREATE DATABASE shop")
                    eventually(lambda: shop(replica), "42P01", 20)
                    with restored(url) as copy:
                        equal(shop(copy), "42P01")
                finally:
                    proxy.stall(None)
            with restored(url, before) as copy:
                equal(shop(copy), [(1,)])
        for each in server, replica:
            each.__exit__()

    @named
    def forgotten():
        """after forget-home the tables are gone from followers and restores, except those to an earlier time"""
        url = "s3://logs/forgotten"
        cluster = Cluster(PROGRAM, f"{FOLDER}/forgetful", workers=1)
        (worker,) = cluster.workers
        worker.command += ["--archive-url", url, *store_options("forgetful"), *PACE]
        places = [("admin", "leibrix"), ("acme", "leibrix"), ("acme", "shop")]

        def tables(at):
            return [table_at(at.port, *place, "t") for place in places]

        with cluster:
            cluster.tenant("acme").execute("CREATE DATABASE shop")
            for place in places:
                until(lambda place=place: not failure(
                    lambda: connect(cluster.gateways[0].ports["pg"], *place).execute("CREATE TABLE t AS SELECT 1")))
            replica = start("forgetful-follower", "--follow", url, *PACE)
            eventually(lambda: tables(replica), [[(1,)]] * 3)
            before = now()
            settle(replica)
            worker.kill()
            shutil.rmtree(f"{worker.folder}/data")
            worker.start()
            until(lambda: [home["state"] for home in cluster.status()["homes"]] == ["lost"] * 3)
            for words in ["default"], ["acme"], ["acme", "--database", "shop"]:
                cluster.command("forget-home", *words)
            # No client of the cluster comes.
            eventually(lambda: tables(replica), ["42P01"] * 3, 30)
            for moment, wanted in (None, "42P01"), (before, [(1,)]):
                with restored(url, moment) as copy:
                    equal(tables(copy), [wanted] * 3)
            cluster.connect("acme").execute("CREATE TABLE t AS SELECT 2")
            eventually(lambda: tables(replica), ["42P01", [(2,)], "42P01"])
            replica.__exit__()

    @named
    def reloads():
        """a follower that outgrows its bound loads newer checkpoints under pgbench, and the balances agree"""
        url, options = "s3://logs/reloads", ["--archive-backlog", "16MB", *PACE]
        server = start("busy", "--archive-url", url, *options)
        server.run(BANK + ";\nCREATE TABLE churn AS SELECT i, '' AS body FROM generate_series(1, 200) i")
        replica = start("growing", "--follow", url, *options)
        agree(replica, server, "TABLE model")
        loads, writer, counts = logged(replica, "archive.loaded"), server.connect(), [0]

        def has_reloaded():
            writer.execute("UPDATE churn SET body = repeat(md5(random()::text), 60)")
            for _ in range(5):
                require_balanced(replica)
                counts.append(read(replica, "SELECT count(*) FROM pgbench_history")[0][0])
            return logged(replica, "archive.loaded") >= loads + 3

        with pgbench(server.port):
            until(has_reloaded)
        equal(counts, sorted(counts))
        assert counts[-1] > 0
        settle(server, replica)
        for table in "pgbench_accounts", "pgbench_tellers", "pgbench_history", "churn":
            agree(replica, server, f"SELECT * FROM {table} ORDER BY 1, 2")
        # No other cause of a load.
        equal((logged(server, "archive.timeline"), logged(replica, "archive.reload")), (1, 0))
        for each in server, replica:
            each.__exit__()

    @named
    def hanging():
        """a bucket that never answers holds up no commit, shutdown or start, and nothing is lost"""
        url, proxy, names = "s3://logs/hanging", Stalling(store.port), [f"d{number}" for number in range(8)]
        server = start("stalled", "--archive-url", url, "--archive-backlog", "16MB", *PACE, proxy=proxy)
        for name in names:
            server.execute(f"CREATE DATABASE {name}")
            connect(server.port, database=name).execute("CREATE TABLE t (n int)")
        server.execute("CREATE TABLE t (n int, body text)")
        settle(server)
        replica = start("stalled-follower", "--follow", url, "--archive-max-lag", "2s", *PACE, proxy=proxy)
        agree(replica, server, "TABLE t")
        proxy.stall(b"")
        try:
            until(lambda: metric(server, "lag_seconds") >= 2 and get(replica.http_port, "/ready")[0] == 503)
            server.execute("SET statement_timeout = '20s'")
            for number in range(20):
                server.execute(f"INSERT INTO t VALUES ({number}, repeat('x', 1000000))")
            until(lambda: logged(server, "archive.backlog"), 20)
            server.run("UPDATE t SET body = '';\nCHECKPOINT;\nCREATE USER late;\nCREATE DATABASE late")
            server.execute(f"DROP DATABASE {names.pop()} WITH (FORCE)")
            for name in names:
                connect(server.port, database=name).execute("INSERT INTO t VALUES (1)")
            equal(read(replica, "TABLE t"), [])
            for each in server, replica:
                each.process.terminate()
            began = time.monotonic()
            # Kubernetes kills after 30 s.
            for each in replica, server:
                equal(each.process.wait(125), 0)
                print(f"     stopped after {time.monotonic() - began:.0f} s")
            assert time.monotonic() - began < 25
            server.restart()
            server.execute("INSERT INTO t VALUES (20, '')")
        finally:
            proxy.stall(None)
        replica.restart()
        agree(replica, server, "SELECT * FROM t ORDER BY n")
        for name in names:
            eventually(lambda name=name: table_at(replica.port, "admin", name, "t"), [(1,)])

    @named
    def lag():
        """with the default settings a follower is under 3 s behind at p99 under pgbench"""
        url = "s3://logs/lag"
        server, replica = start("near", "--archive-url", url), start("behind", "--follow", url)
        server.run(BANK + ";\nCREATE TABLE beat AS SELECT now() AS at")
        agree(replica, server, "TABLE beat")
        writer, lags = server.connect(), []
        with pgbench(server.port), repeating(lambda _: writer.execute("UPDATE beat SET at = now()")):
            for _ in range(600):
                time.sleep(0.05)
                lags.append((now() - read(replica, "TABLE beat")[0][0]).total_seconds())
        lags.sort()
        print(f"     median {lags[300]:.2f} s, p99 {lags[594]:.2f} s")
        assert lags[594] < 3

done()
