"""Rolling restarts under load, and the loss of the leader. usage: cluster_restarts.py PROGRAM FOLDER [ROUNDS]"""
import sys
import threading
from concurrent.futures import ThreadPoolExecutor

from check import checked, done, equal
from own_cluster import Cluster, add_file, failure, get, one, until

program, folder = sys.argv[1:3]
rounds = int(sys.argv[3]) if sys.argv[3:] else 5
stop = threading.Event()
newest, faults = {}, []


def append():
    while not stop.wait(2):
        add_file(f"{cluster.lake}/t", "SELECT i AS n FROM range(100) r(i)")


def ask(connection, tenant, relation):
    """Compares with the newest answer that any session had got when this query began."""
    answers = newest.setdefault((tenant, relation), {0})
    before = max(answers)
    answers.add(count := one(connection, f"SELECT count(*) FROM {relation}"))
    if count < before:
        faults.append(f"{tenant}, {relation}: {count} rows after {before}")


def read(tenant, gateway, relations):
    connection, queries = cluster.connect(tenant, gateway=gateway), 0
    while not stop.wait(0.1):
        for relation in relations:
            queries += 1
            if error := failure(ask, connection, tenant, relation):
                faults.append(f"{tenant}, {relation}: {error.sqlstate} {error}")
    return queries


with Cluster(program, folder, masters=3, workers=3, gateways=2) as cluster:

    @checked
    def _():
        """a change waits for the next leader"""
        admin = cluster.connect()
        for number in range(rounds):
            # First the leading master, then etcd's own leader, in turns.
            lines = [line.split()[:2] for line in cluster.command("status").splitlines()]
            members = zip(cluster.masters, cluster.options[1].split(","), strict=True)
            of_etcd = [master for master, address in members if [address, "leads"] in lines]
            leader = of_etcd[0] if number % 2 and of_etcd else cluster.nodes[until(lambda: cluster.status()["leader"])]
            leader.kill()
            admin.execute(f"CREATE ROLE r{number}")
            leader.start()
            until(lambda leader=leader: get(leader.ports["http"], "/ready")[0] == 200)
            until(lambda: "away" not in cluster.command("status"))

    cluster.start()

    @checked
    def _():
        """in rolling restarts no query fails, and no answer is older than one already given"""
        add_file(f"{cluster.lake}/t", "SELECT 0::bigint AS n")
        spread, homed = cluster.tenant("spread"), cluster.tenant("homed")
        homed.execute("CREATE TABLE single AS SELECT 1 AS one")
        for connection in spread, homed:
            connection.execute("CREATE DATASET t FROM lake.t WITH (refresh = '2s')")
        spread.execute("CREATE DATASET parts FROM lake.t WITH (refresh = '2s', shard_by = 'n', shards = 2)")
        spread.execute("REFRESH DATASET parts")
        until(lambda: one(cluster.connect(), "SELECT bool_and(serving) FROM leibrix.assignments"))
        spread.execute("CREATE VIEW v AS TABLE t")
        work = {"spread": ["t", "v", "parts"], "homed": ["t", "t, single"]}
        with ThreadPoolExecutor(8) as pool:
            writer = pool.submit(append)
            readers = [pool.submit(read, tenant, gateway, work[tenant]) for tenant in work for gateway in (0, 1)]
            try:
                for worker in cluster.workers * rounds:
                    cluster.home("homed")
                    worker.stop()
                    worker.start()
            finally:
                stop.set()
        writer.result()
        states = min(len(answers) - 1 for answers in newest.values())
        print(f"     {sum(reader.result() for reader in readers)} queries over {states} states, {len(faults)} faults")
        equal(sorted(set(faults))[:10], [])
        assert states > 1


done()
