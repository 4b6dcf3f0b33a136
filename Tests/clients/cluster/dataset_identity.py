"""Rows belong to one dataset and load, whatever has their name or mark. usage: dataset_identity.py LEIBRIX FOLDER"""

import contextlib
import os
import signal
import sys
import threading
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor

from check import checked, done, equal
from own_cluster import Cluster, Node, add_file, children, failure, one, psycopg, read, until, with_clock
from source_servers import postgres

SHARDS = "shard_by = 'id', replicas = 1, fallback = false, shards = "
SPREAD = "time_column = 'day', granularity = 'day', spread = 'round-robin', replicas = 1, fallback = false"


def answer(sql: str) -> object:
    """Of a new session. None while a dataset is not READY."""
    try:
        with cluster.connect() as session:
            return one(session, sql)
    except psycopg.OperationalError:
        return None


def at_worker(node: Node) -> psycopg.Connection:
    address = f"host=127.0.0.1 port={node.ports['pg']} user=admin dbname=leibrix"
    return psycopg.connect(address, password=read(f"{node.folder}/data/cluster.secret"), autocommit=True)


def await_copies() -> None:
    until(lambda: answer("SELECT bool_and(serving) FROM leibrix.assignments"))


def create(definition: str) -> None:
    admin.execute(f"CREATE DATASET {definition}")
    admin.execute(f"REFRESH DATASET {definition.split()[0]}")
    await_copies()


@contextlib.contextmanager
def running_report() -> Iterator[None]:
    """Its stages keep the epochs of `visits` at their workers."""
    session = cluster.connect()
    sql = "SELECT count(*) FROM visits, generate_series(1, 90000) g WHERE md5(id::text || g::text) < '0001'"
    thread = threading.Thread(target=failure, args=(session.execute, sql))
    thread.start()
    try:
        until(lambda: answer("SELECT count(*) FROM leibrix.cluster_sessions WHERE query LIKE '%md' || '5(%'"))
        thread.join(1)
        assert thread.is_alive()
        yield
    finally:
        session.cancel()
        thread.join()


@contextlib.contextmanager
def frozen_loaders(worker: str) -> Iterator[None]:
    """Also those that start meanwhile."""
    thawed, process = threading.Event(), cluster.nodes[worker].process.pid

    def send(number: int) -> None:
        for child in children(process):
            with contextlib.suppress(ProcessLookupError):
                os.kill(child, number)

    def freeze() -> None:
        while not thawed.wait(0.005):
            send(signal.SIGSTOP)

    send(signal.SIGSTOP)
    thread = threading.Thread(target=freeze)
    thread.start()
    try:
        yield
    finally:
        thawed.set()
        thread.join()
        send(signal.SIGCONT)


with Cluster(*sys.argv[1:3]) as cluster, postgres() as (source, catalog):
    admin = cluster.connect()
    add_file(f"{cluster.lake}/visits", "SELECT id, DATE '2026-05-01' + id::INT % 4 AS day FROM range(40000) r(id)")
    admin.execute(f"CREATE CATALOG lake WITH (type = 'parquet', uri = 'file://{cluster.lake}', dialect = 'postgres')")
    admin.execute(f"CREATE CATALOG erp WITH ({catalog}, dialect = 'postgres')")

    @checked
    def equal_marks() -> None:
        """REFRESH reaches every replica, although the source's statistics have not moved"""
        source.execute("SET track_counts = off")
        source.execute("CREATE TABLE prices AS SELECT id, 100 AS cents FROM generate_series(1, 4) id")
        create("prices FROM erp.public.prices WITH (replicas = 2)")
        for cents in 200, 300, 200:
            source.execute(f"UPDATE prices SET cents = {cents}")
            admin.execute("REFRESH DATASET prices")
            equal({answer(f"SELECT sum(cents) FROM prices WHERE id > -{n}") for n in range(6)}, {4 * cents})
            await_copies()
        admin.execute("DROP DATASET prices")

    @checked
    def first_load() -> None:
        """a join waits for a copy that is still loading, for as long as statement_timeout allows"""
        create("few FROM lake.visits WHERE id < 2 WITH (replicas = 1)")
        slow = one(admin, "SELECT worker FROM leibrix.assignments WHERE dataset = 'few'")
        at_slow, at_other = map(at_worker, sorted(cluster.workers, key=lambda node: node.name != slow))
        join = "SELECT count(*) FROM few JOIN many USING (id)"
        with frozen_loaders(slow):
            at_other.execute("CREATE DATASET many FROM lake.visits WITH (replicas = 2, fallback = false)")
            until(lambda: not failure(at_other.execute, "REFRESH DATASET many"))
            at_slow.execute("SET statement_timeout = '300ms'")
            # It hears of the READY set a moment later.
            until(lambda: failure(at_slow.execute, join).sqlstate == "57014", 20)
        at_slow.execute("RESET statement_timeout")
        equal(one(at_slow, join), 2)
        admin.execute("DROP DATASET few; DROP DATASET many")

    @checked
    def exchanged() -> None:
        """a sharded dataset takes the name of one that a report still reads"""
        create(f"visits FROM lake.visits WITH ({SHARDS}2)")
        create(f"visits_next FROM lake.visits WITH ({SHARDS}4)")
        with running_report():
            admin.execute("DROP DATASET visits")
            admin.execute("ALTER DATASET visits_next RENAME TO visits")
            until(lambda: answer("SELECT count(*) FROM visits") == 40000, 60)
        admin.execute("DROP DATASET visits")

    @checked
    def spread_again() -> None:
        """a spread dataset that is created again has its own rows"""
        create(f"visits FROM lake.visits WITH ({SPREAD})")
        for rows in 39000, 38000:
            with running_report():
                admin.execute("DROP DATASET visits")
                admin.execute(f"CREATE DATASET visits FROM lake.visits WHERE id < {rows} WITH ({SPREAD})")
                until(lambda rows=rows: answer("SELECT count(*) FROM visits") == rows, 60)
            await_copies()
        admin.execute("DROP DATASET visits")

    @checked
    def killed() -> None:
        """a dropped dataset's shards do not come back after kill -9"""
        create(f"visits FROM lake.visits WITH ({SHARDS}2)")
        with running_report():
            admin.execute("DROP DATASET visits")
            admin.execute(f"CREATE DATASET visits FROM lake.visits WHERE id < 100 WITH ({SHARDS}2)")
            until(lambda: answer("SELECT state <> 'LOADING' FROM leibrix.datasets WHERE dataset = 'visits'"))
            for worker in cluster.workers:
                worker.kill()
        cluster.start()
        equal(until(lambda: answer("SELECT count(*) FROM visits")), 100)

    @checked
    def no_copy() -> None:
        """a worker without a copy neither loads nor asks the source for a granted name that means another column"""
        session = cluster.connect()
        source.execute("CREATE TABLE cards AS SELECT 'plain' AS note, 'secret' AS pin")
        session.execute("CREATE DATASET cards FROM erp.public.cards WITH (replicas = 1); REFRESH DATASET cards")
        holder = until(lambda: answer("SELECT worker FROM leibrix.assignments WHERE dataset = 'cards' AND serving"))
        at_holder, at_other = map(at_worker, sorted(cluster.workers, key=lambda node: node.name != holder))
        at_holder.execute("CREATE USER ana PASSWORD 'p'; GRANT SELECT (note) ON cards TO ana")
        at_holder.execute("ALTER DATASET cards SET (on_schema_change = 'follow')")
        option = "SELECT on_schema_change FROM leibrix.datasets WHERE dataset = 'cards'"
        until(lambda: one(at_other, option) == "follow")
        equal(one(at_other, "SELECT note FROM cards"), "plain")
        source.execute("ALTER TABLE cards DROP note; ALTER TABLE cards RENAME pin TO note")
        assert "another column" in str(failure(at_other.execute, "SELECT max(note) FROM cards"))
        at_holder.execute("ALTER DATASET cards SET (replicas = 2)")
        reason = "SELECT reason FROM leibrix.datasets WHERE dataset = 'cards'"
        until(lambda: "grant to ana" in str(one(at_other, reason)))
        at_holder.execute("DROP DATASET cards")

    @checked
    def ids() -> None:
        """no id is given twice by workers at once, nor after a restart of all nodes, although a clock was ahead"""
        first, given = cluster.workers[0], []
        command = first.command

        def create_at(node: Node, names: list[str]) -> None:
            with at_worker(node) as session:
                for name in names:
                    session.execute(f"CREATE DATASET {name} FROM lake.visits WHERE id < 0")
                    given.append(one(session, "SELECT dataset_id FROM leibrix.datasets WHERE dataset = %s", name))
                    if name != "kept":
                        session.execute(f"DROP DATASET {name}")

        first.stop()
        first.command = with_clock("+1h") + command
        cluster.start()
        create_at(first, ["kept"])
        first.command = command
        for _ in range(2):
            for node in cluster.workers + cluster.masters:
                node.kill()
            cluster.start()
            until(lambda: not failure(at_worker(first).execute, f"COMMENT ON DATASET kept IS '{len(given)}'"))
            with ThreadPoolExecutor() as pool:
                list(pool.map(lambda node: create_at(node, [f"{node.name}_{n}" for n in range(4)]), cluster.workers))
        equal((len(set(given)), min(given)), (17, given[0]))


done()
