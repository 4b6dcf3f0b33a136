"""A cluster of two workers that loses one part after another. usage: cluster_failures.py PROGRAM FOLDER"""
import contextlib
import os
import shutil
import signal
import subprocess
import sys
from concurrent.futures import ThreadPoolExecutor

from check import checked, done, equal
from own_cluster import Cluster, add_file, children, failure, get, one, until
from own_server import refusal

program, folder = sys.argv[1:3]


def has_copies(count):
    return one(cluster.connect(), "SELECT count(*) FROM leibrix.assignments WHERE serving") == count


with Cluster(program, folder, gateways=2) as cluster:
    (master,), (w1, w2) = cluster.masters, cluster.workers
    add_file(f"{cluster.lake}/t", "SELECT 1 AS n")
    admin = cluster.connect()
    admin.execute(f"CREATE CATALOG lake WITH (type = 'parquet', uri = 'file://{cluster.lake}')")
    admin.execute("CREATE DATASET t FROM lake.t")
    admin.execute("GRANT SELECT ON t TO PUBLIC")
    until(lambda: has_copies(2))

    @checked
    def _():
        """an outdated copy answers nothing, even when it is the last"""
        admin.execute("CREATE VIEW v AS TABLE t")
        w2.stop()
        add_file(f"{cluster.lake}/t", "SELECT 2 AS n")
        admin.execute("REFRESH DATASET t")
        os.rename(cluster.lake, cluster.lake + ".away")
        try:
            w2.start()
            until(lambda: get(w2.ports["http"], "/ready")[0] == 503)
            equal(one(admin, "SELECT count(*) FROM t"), 2)
            w1.kill()
            equal([refusal(admin, f"SELECT count(*) FROM {name}").sqlstate for name in "tv"], ["55000"] * 2)
        finally:
            os.rename(cluster.lake + ".away", cluster.lake)
            w1.start()
        equal(one(admin, "SELECT count(*) FROM v"), 2)

    @checked
    def _():
        """SIGTERM hands homes over while a long query runs"""
        a = cluster.tenant("a")
        a.execute("CREATE TABLE ledger AS SELECT 0 AS n")
        a.execute("""CREATE TABLE guarded AS SELECT generate_series(1, 2) AS n; GRANT SELECT ON guarded TO PUBLIC;
            CREATE POLICY even ON guarded USING (n = 2); ALTER TABLE guarded ENABLE ROW LEVEL SECURITY""")
        guest = cluster.user("guest", "TENANT a")
        home, standby = cluster.home("a")
        sleeper, sql = cluster.connect("a"), "SELECT pg_sleep(100)"
        # The stopping worker lives on for the default tenant's query, whichever it is.
        others = [cluster.connect(), cluster.connect()]
        sleeper.execute("BEGIN")
        running = [ThreadPoolExecutor().submit(failure, session.execute, sql) for session in [sleeper, *others]]
        until(lambda: one(admin, "SELECT count(*) FROM leibrix.cluster_queries WHERE query = %s", sql) == 3)
        home.process.terminate()
        until(lambda: cluster.status()["homes"][0]["worker"] == standby.name)
        equal((one(a, "TABLE ledger"), home.process.poll()), (0, None))
        equal(one(guest, "SELECT sum(n) FROM guarded"), 2)
        cluster.gateways[0].kill()
        assert all(query.result() for query in running)
        home.process.wait()

    cluster.start()
    admin = cluster.connect()

    @checked
    def _():
        """a commit that loses its standby and the store is reported as unknown, without a command tag"""
        _, standby = cluster.home("a")
        address = f"postgresql://a:p@127.0.0.1:{cluster.gateways[0].ports['pg']}/leibrix"
        frozen = children(standby.process.pid)
        master.kill()
        for process in frozen:
            os.kill(process, signal.SIGSTOP)
        command = ["psql", address, "-X", "-v", "VERBOSITY=verbose", "-c", "INSERT INTO ledger VALUES (1)"]
        result = subprocess.run(command, capture_output=True, text=True)
        for process in frozen:
            # On a slow machine its worker has ended it as hung by now.
            with contextlib.suppress(ProcessLookupError):
                os.kill(process, signal.SIGCONT)
        assert result.stdout == "" and "08007" in result.stderr, result

    cluster.start()

    @checked
    def _():
        """with cluster.require_standby nothing is committed to one disk"""
        # The record names the standby that was lost until the primary has opened again, which a commit shows.
        until(lambda: not failure(lambda: cluster.connect("a").execute("INSERT INTO ledger VALUES (1)")))
        cluster.home("a")
        w1.stop()
        w1.start("--cluster-require-standby")
        until(lambda: cluster.home("a") == [w2, w1])
        w2.stop()
        a = cluster.connect("a")
        equal(refusal(a, "INSERT INTO ledger VALUES (2)").sqlstate, "55000")
        w2.start()
        cluster.home("a")
        a.execute("INSERT INTO ledger VALUES (2)")
        equal(one(a, "SELECT count(*) FROM ledger WHERE n = 2"), 1)

    cluster.start()

    @checked
    def _():
        """between new masters and `cluster load` passwords hold, and afterwards users are as they were saved"""
        admin.execute("ALTER USER admin PASSWORD 'p'")
        cluster.command("save", f"{folder}/saved")
        cluster.user("late")
        master.kill()
        shutil.rmtree(f"{master.folder}/data")
        master.start()
        until(lambda: get(master.ports["http"], "/ready")[0] == 200)
        # These two start with the new store, whose admin has no password.
        for node in w2, cluster.gateways[1]:
            node.stop()
            node.start()
        assert "password" in str(failure(cluster.connect, "admin", ""))
        equal(one(cluster.connect(), "SELECT count(*) FROM v"), 2)
        equal(refusal(admin, "CREATE ROLE meanwhile").sqlstate, "55000")
        stranger = ThreadPoolExecutor().submit(failure, cluster.connect, "admin", "", 1)
        until(lambda: "leibrix_connections 1" in get(cluster.gateways[1].ports["http"], "/metrics")[1])
        cluster.command("load", f"{folder}/saved")
        assert stranger.result()
        until(lambda: has_copies(2))
        equal(one(cluster.user("late"), "SELECT count(*) FROM t"), 2)
        equal(one(cluster.connect(gateway=1), "SELECT count(*) FROM v"), 2)
        equal(one(cluster.connect("a"), "SELECT max(n) FROM ledger"), 2)


done()
