"""Tenants on a cluster of two workers, without failures of workers. usage: cluster_tenants.py PROGRAM FOLDER"""
import os
import signal
import subprocess
import sys
import uuid
from concurrent.futures import ThreadPoolExecutor

from check import checked, done, equal
from own_cluster import Cluster, add_file, failure, get, one, tenant_process, until
from own_server import refusal

program, folder = sys.argv[1:3]
os.makedirs(folder, exist_ok=True)
# With TLS, so that connections and links are relayed to tenants' processes; cluster_failures.py passes them on.
key, certificate = f"{folder}/key.pem", f"{folder}/cert.pem"
request = "openssl req -x509 -newkey rsa:2048 -nodes -days 2 -subj /CN=cluster -addext subjectAltName=IP:127.0.0.1"
subprocess.run([*request.split(), "-keyout", key, "-out", certificate], check=True, capture_output=True)
tls = ["--cluster-ca", certificate, "--cluster-cert", certificate, "--cluster-key", key]


def settle():
    copies = "SELECT bool_and(serving IS TRUE) FROM leibrix.assignments FULL JOIN leibrix.datasets USING (dataset)"
    until(lambda: one(a, copies))


def workers_of(label, relation):
    """The workers at which two new sessions read a relation."""
    for reader in cluster.connect("a"), cluster.connect("a"):
        reader.execute(f"SELECT count(*) AS {label} FROM {relation}")
    queries = f"leibrix.cluster_queries WHERE starts_with(query, 'SELECT count(*) AS {label} ')"
    return one(admin, f"SELECT string_agg(DISTINCT worker, ' ' ORDER BY worker) FROM {queries}")


with Cluster(program, folder, gateways=2, options=tls) as cluster:
    admin, a = cluster.connect(), cluster.tenant("a", "memory = '64MB'")
    add_file(f"{cluster.lake}/t", "SELECT 1 AS n")
    a.execute("CREATE DATASET t FROM lake.t WITH (fallback = false)")
    settle()
    readers = [cluster.connect("a"), cluster.connect("a")]

    @checked
    def _():
        """every worker serves a tenant from a process of its own, also by HTTP"""
        assert all(tenant_process(worker.process.pid, "a") for worker in cluster.workers)
        assert "[[1]]" in get(cluster.gateways[0].ports["http"], "/query", "a:p", {"sql": "TABLE t"})[1]
        metrics = get(cluster.workers[0].ports["http"], "/metrics", "a:p")[1]
        assert 'leibrix_dataset_copies{tenant="a",dataset="t"} 2' in metrics, metrics

    @checked
    def _():
        """cluster_sessions shows all workers, and a tenant only its own"""
        sql = "SELECT DISTINCT tenant, worker FROM leibrix.cluster_sessions ORDER BY 1, 2"
        equal(a.execute(sql).fetchall(), [("a", "w1"), ("a", "w2")])
        equal({tenant for tenant, _ in admin.execute(sql)}, {"a", "default"})

    @checked
    def _():
        """after REFRESH no replica answers with the old rows, not even to a session that cannot move"""
        for count in 2, 3, 4:
            settle()
            for reader in (pinned := [cluster.connect("a"), cluster.connect("a")]):
                reader.execute("BEGIN")
            add_file(f"{cluster.lake}/t", f"SELECT {count} AS n")
            a.execute("REFRESH DATASET t")
            equal([one(reader, "SELECT count(*) FROM t") for reader in pinned], [count] * 2)

    @checked
    def _():
        """refused and rolled back definitions make no home"""
        for sql in "GRANT SELECT ON missing TO a", "CREATE TABLE x (n nothing)", "CREATE STREAM s AS TABLE missing":
            refusal(a, sql)
        a.execute("BEGIN; CREATE TABLE x (n int); ROLLBACK")
        equal(cluster.status()["homes"], [])

    @checked
    def _():
        """views, schemas and their grants are at every worker at once, and reads stay spread"""
        settle()
        cluster.user("ana", "TENANT a")
        a.execute("CREATE SCHEMA s; CREATE VIEW s.v AS SELECT max(n) AS n FROM t; CREATE VIEW w AS TABLE s.v")
        equal([one(reader, "TABLE w") for reader in readers], [4, 4])
        readers[1].execute("CREATE OR REPLACE VIEW s.v AS SELECT min(n) AS n FROM t")
        readers[0].execute("GRANT SELECT ON w TO ana")
        sessions = [cluster.connect("ana"), cluster.connect("ana")]
        equal([one(session, "TABLE w") for session in sessions], [1, 1])
        equal(refusal(admin, "DROP USER ana").sqlstate, "2BP01")
        a.execute("REVOKE SELECT ON w FROM ana")
        equal([refusal(session, "TABLE w").sqlstate for session in sessions], ["42501"] * 2)
        equal((workers_of("spread", "w"), cluster.status()["homes"]), ("w1 w2", []))

    @checked
    def _():
        """a grant on a dataset makes no home, and keeps its role from being dropped"""
        a.execute("GRANT SELECT ON t TO ana")
        equal((workers_of("granted", "t"), cluster.status()["homes"]), ("w1 w2", []))
        equal(refusal(admin, "DROP USER ana").sqlstate, "2BP01")
        a.execute("REVOKE SELECT ON t FROM ana")

    @checked
    def _():
        """concurrent definitions at two workers are merged, unless they conflict"""
        for names, state in ("pq", None), ("rr", "40001"):
            sessions = [cluster.connect("a"), cluster.connect("a")]
            for session, name in zip(sessions, names, strict=True):
                session.execute(f"BEGIN; CREATE VIEW {name} AS TABLE t")
            errors = [failure(session.execute, "COMMIT") for session in sessions]
            equal([error and error.sqlstate for error in errors], [None, state])
        for reader in readers:
            until(lambda reader=reader: not failure(reader.execute, "SELECT 1 FROM p, q, r"))
        a.execute("DROP VIEW p, q, r")
        equal([refusal(reader, "TABLE p").sqlstate for reader in readers], ["42P01"] * 2)

    @checked
    def _():
        """DROP USER ends the user's sessions at gateways, even if the name is taken again"""
        sessions = [cluster.connect("ana", gateway=gateway) for gateway in (0, 1)]
        a.execute("DROP USER ana")
        until(lambda: failure(cluster.connect, "ana"))
        assert failure(sessions[0].execute, "TABLE t")
        cluster.user("ana", "TENANT a")
        assert failure(sessions[1].execute, "TABLE t") and all(session.closed for session in sessions)

    @checked
    def _():
        """leibrix.datasets shows a READY dataset as such at a worker that does not hold it"""
        a.execute("CREATE DATASET rare FROM lake.t WITH (replicas = 1)")
        until(lambda: one(a, "SELECT count(*) FROM leibrix.assignments WHERE dataset = 'rare'") == 1)
        settle()
        sql = "SELECT state, rows FROM leibrix.datasets WHERE dataset = 'rare'"
        equal([cluster.connect().execute(sql).fetchall() for _ in range(2)], [[("READY", 4)]] * 2)
        a.execute("DROP DATASET rare")

    @checked
    def _():
        """a filter on the shard key finds its rows in the shards that it leaves"""
        query = "SELECT (i * 7919)::int AS k, 'key ' || i AS s, md5(i::text)::uuid AS u FROM range(-4, 5) r(i)"
        add_file(f"{cluster.lake}/keys", query)
        for column in "ksu":
            a.execute(f"CREATE DATASET d FROM lake.keys WITH (shard_by = '{column}', shards = 3, fallback = false)")
            a.execute("REFRESH DATASET d")
            settle()
            keys = [str(key) if isinstance(key, uuid.UUID) else key for (key,) in a.execute(f"SELECT {column} FROM d")]
            count = f"SELECT count(*) FROM d WHERE {column}"
            equal([one(a, f"{count} = {key!r}") for key in keys], [1] * 9)
            equal([one(a, f"{count} = %s", key) for key in keys], [1] * 9)
            equal([one(a, f"{count} {test} {tuple(keys[::4])}") for test in ("IN", "NOT IN")], [3, 6])
            plans = [str(a.execute(f"EXPLAIN ROUTE {count} {test} {keys[4]!r}").fetchall()) for test in ("=", "<>")]
            equal(["pruned" in plan for plan in plans], [True, False])
            a.execute("DROP DATASET d")

    @checked
    def _():
        """connections count over all gateways and workers"""
        first = cluster.tenant("few", "connections = 2")
        with cluster.connect("few", gateway=1):
            assert "too many connections" in str(failure(cluster.connect, "few"))
        until(lambda: not failure(cluster.connect, "few"))
        first.execute("DROP CATALOG lake")
        first.execute("CREATE TABLE gone (n int); COMMIT; DROP TABLE gone")
        cluster.home("few")

    @checked
    def _():
        """DROP TENANT ends its processes and deletes its copies"""
        admin.execute("DROP USER few")
        admin.execute("DROP TENANT few")
        until(lambda: not any(tenant_process(worker.process.pid, "few") for worker in cluster.workers))
        homes = [f"{worker.folder}/data/homes/{b'few'.hex()}" for worker in cluster.workers]
        until(lambda: not any(name.endswith(".json") for home in homes for name in os.listdir(home)))

    @checked
    def _():
        """a source makes a home that has the views; a statement whose process dies is not run again"""
        a.execute("CREATE SOURCE events (n int)")
        a.execute("CREATE TABLE kept AS TABLE w")
        home, _ = cluster.home("a")
        sql = "INSERT INTO kept SELECT length(pg_sleep(100)::text)"
        running = ThreadPoolExecutor().submit(failure, cluster.connect("a").execute, sql)
        until(lambda: one(admin, "SELECT count(*) FROM leibrix.cluster_queries WHERE query = %s", sql))
        os.kill(tenant_process(home.process.pid, "a"), signal.SIGKILL)
        equal(running.result().sqlstate, "57P02")
        equal(cluster.connect("a").execute("TABLE kept UNION ALL TABLE w").fetchall(), [(1,), (1,)])

    @checked
    def _():
        """a tenant beyond its memory ends alone"""
        texts = "SELECT repeat('x', 1000000 + range::int) AS s FROM range(20)"
        sql = f"SELECT max(length(replace(s, 'x', repeat('y', 40)))) FROM ({texts}) q, range(20)"
        error = refusal(cluster.connect("a"), sql)
        assert "memory" in str(error), error
        assert one(admin, "SELECT 1") == 1 and all(worker.process.poll() is None for worker in cluster.workers)


done()
