"""Sessions and statements at all workers, as on one server. usage: cluster_activity.py LEIBRIX FOLDER"""

import signal
import sys
from concurrent.futures import ThreadPoolExecutor

from check import checked, done, equal
from own_cluster import Cluster, add_file, failure, one, psycopg, until

ENDLESS = "SELECT max(a.n + b.n * c.n) FROM t a, t b, t c"
ACTIVE = "SELECT pid FROM pg_stat_activity WHERE state = 'active' AND query = %s ORDER BY 1"


def connections(user: str, count: int = 4) -> dict[int, psycopg.Connection]:
    """By process id. The gateway gives them to the workers in turn."""
    opened = {one(each, "SELECT pg_backend_pid()"): each for each in [cluster.connect(user) for _ in range(count)]}
    equal(len(opened), count)
    return opened


def interrupt_if_spread(operator: psycopg.Connection, function: str, sql: str, clients: dict) -> set | None:
    """Ends a statement of each client. Returns the SQLSTATEs, or None if one worker has got them all."""
    with ThreadPoolExecutor(len(clients)) as pool:
        runs = [pool.submit(failure, client.execute, sql) for client in clients.values()]
        try:
            busy = "SELECT worker FROM leibrix.cluster_queries WHERE state = 'running' AND query = %s"
            until(lambda: len(operator.execute(busy, [sql]).fetchall()) == len(clients))
            until(lambda: [pid for (pid,) in operator.execute(ACTIVE, [sql])] == sorted(clients))
            if len(set(operator.execute(busy, [sql]))) < 2:
                return None
            assert one(operator, f"SELECT bool_and({function}(pid)) FROM ({ACTIVE}) a", sql)
            return {run.result(60).sqlstate for run in runs}
        finally:
            for client, run in zip(clients.values(), runs):
                if not run.done():
                    client.cancel()


def interrupt(operator: psycopg.Connection, function: str, sql: str, clients: dict) -> set:
    """The same once both workers run one. A replica leaves queries to the home until it has its lease."""
    return until(lambda: interrupt_if_spread(operator, function, sql, clients))


with Cluster(*sys.argv[1:3]) as cluster:
    admin, acme = cluster.connect(), cluster.tenant("acme")
    ana, bob = cluster.user("ana", "TENANT acme"), cluster.user("bob", "TENANT acme")
    add_file(f"{cluster.lake}/t", "FROM range(20000) r(n)")
    acme.execute("CREATE DATASET t FROM lake.t WITH (replicas = 2)")
    acme.execute("GRANT SELECT ON t TO ana, bob")
    acme.execute("REFRESH DATASET t")
    until(lambda: one(admin, "SELECT count(*) FILTER (WHERE serving) = 2 FROM leibrix.assignments"))

    @checked
    def unique() -> None:
        """a process id ends its own session, and no other"""
        clients = connections("admin", 6)
        while clients:
            pid, ended = clients.popitem()
            assert one(admin, "SELECT pg_terminate_backend(%s)", pid)
            until(lambda pid=pid: not one(admin, "SELECT pg_terminate_backend(%s)", pid))
            equal(failure(ended.execute, "SELECT 1").sqlstate, "57P01")
            equal([one(client, "SELECT pg_backend_pid()") for client in clients.values()], list(clients))
        equal(admin.execute("SELECT pg_cancel_backend(-1), pg_cancel_backend(2147483000)").fetchone(), (False, False))

    @checked
    def rights() -> None:
        """users read and end only their own sessions, and a tenant sees no other's"""
        text = "SELECT query FROM pg_stat_activity WHERE pid = %s"
        for pid, _ in connections("ana").items():
            equal([one(user, text, pid) for user in (ana, acme, admin)], ["SELECT pg_backend_pid()"] * 3)
            equal(one(bob, text, pid), "<insufficient privilege>")
            equal(failure(bob.execute, f"SELECT pg_terminate_backend({pid})").sqlstate, "42501")
            assert one(ana, "SELECT pg_terminate_backend(%s)", pid)
        for pid, client in connections("admin").items():
            equal((one(acme, text, pid), one(acme, "SELECT pg_terminate_backend(%s)", pid)), (None, False))
            equal(one(client, "SELECT pg_backend_pid()"), pid)

    @checked
    def running() -> None:
        """statements in a tenant's processes are cancelled and terminated at all workers"""
        clients = connections("ana")
        equal(interrupt(acme, "pg_cancel_backend", "SELECT pg_sleep(600)", clients), {"57014"})
        equal(interrupt(admin, "pg_terminate_backend", "SELECT pg_sleep(600)", clients), {"57P01"})

    @checked
    def replicas() -> None:
        """a query at a replica has the process id of its connection, and does not run again when that is terminated"""
        acme.execute("CREATE TABLE notes (n int)")
        cluster.home("acme")
        clients = connections("bob", 2)
        workers = "SELECT count(DISTINCT worker) FROM leibrix.cluster_queries WHERE query = %s AND state = 'finished'"
        short = "SELECT min(n) + 1 FROM t"

        def reaches_both() -> bool:
            for _ in cluster.one_free_replica("acme", "t"):
                assert all(one(client, short) for client in clients.values())
            return one(acme, workers, short) == 2

        until(reaches_both)
        equal(interrupt(acme, "pg_cancel_backend", ENDLESS, clients), {"57014"})
        equal(interrupt(acme, "pg_terminate_backend", ENDLESS, clients), {"57P01"})
        until(lambda: not one(acme, ACTIVE, ENDLESS))

    @checked
    def usage() -> None:
        """leibrix.usage counts each statement once, at whichever worker has answered it"""
        clients, sent = connections("acme"), 0
        for client in clients.values():
            client.execute("SET application_name = 'counted'")

        def reaches_both() -> bool:
            nonlocal sent
            for _ in cluster.one_free_replica("acme", "t"):
                sent += sum(bool(client.execute("SELECT max(n) FROM t")) for client in clients.values())
            workers = "SELECT count(DISTINCT worker) FROM leibrix.cluster_usage WHERE application = 'counted'"
            return one(acme, workers) == 2

        until(reaches_both)
        counts = "SELECT sum(statements), sum(failures) FROM leibrix.usage WHERE application = 'counted'"
        equal([user.execute(counts).fetchone() for user in (admin, acme, ana)], [(sent, 0), (sent, 0), (None, None)])

    @checked
    def totals() -> None:
        """the totals of statements and memory cover the home and its replica, within each reader's rights"""
        shapes = "SELECT count(DISTINCT worker) FROM leibrix.cluster_query_shapes WHERE slowest_query LIKE '%min(n)%'"
        equal([one(user, shapes) for user in (acme, ana)], [2, 0])
        for table in "memory", "epochs":
            sql = f"SELECT DISTINCT tenant, worker FROM leibrix.cluster_{table} ORDER BY 2"
            equal(acme.execute(sql).fetchall(), [("acme", "w1"), ("acme", "w2")])
        equal(one(ana, "SELECT count(*) FROM leibrix.cluster_memory"), 0)
        equal(one(acme, "SELECT count(*) FROM leibrix.visibility WHERE visible_to IS NULL"), 0)

    @checked
    def unreachable() -> None:
        """a worker that does not answer is named"""
        equal(acme.execute("TABLE leibrix.unreachable_workers").fetchall(), [])
        _, standby = cluster.home("acme")
        standby.process.send_signal(signal.SIGSTOP)
        try:
            equal(acme.execute("TABLE leibrix.unreachable_workers").fetchall(), [(standby.name,)])
        finally:
            standby.process.send_signal(signal.SIGCONT)


done()
