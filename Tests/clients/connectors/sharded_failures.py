"""Six tasks on three workers, through failures under load, beside batch queries of DuckDB over the topic.

usage: sharded_failures.py LEIBRIX FOLDER [CHECK...]"""
import contextlib
import shutil
import signal

import lakes
import own_cluster
from check import done, equal
from peers import FOLDER, PROGRAM, checked, eventually, repeating, running
from sharded_setup import Client, Topics

WINDOW = "tumble(ts, INTERVAL '10 seconds')"
CLOSED = "FROM clicks WHERE ts // 10000 * 10000 + 10000 <= (SELECT max(ts) - 5000 FROM clicks)"
# By name: the continuous query, and the batch query.
SINKS = {
    "copied": ("SELECT id, title FROM clicks JOIN pages FOR SYSTEM_TIME AS OF PROCTIME() p ON clicks.page = p.page",
               "SELECT id, 'title ' || page FROM clicks"),
    "visits": (f"SELECT who, window_start, count(*) n, max(id) latest FROM clicks GROUP BY who, {WINDOW}",
               f"SELECT who, ts // 10000 * 10000, count(*), max(id) {CLOSED} GROUP BY ALL"),
    "totals": (f"SELECT page, window_start, count(DISTINCT who) n FROM clicks GROUP BY page, {WINDOW}",
               f"SELECT page, ts // 10000 * 10000, count(DISTINCT who) {CLOSED} GROUP BY ALL"),
}
VIEWS = {
    "running": ("SELECT page, count(*), sum(id) FROM clicks GROUP BY page",) * 2,
    "windows": (f"SELECT window_start, count(*), sum(id) FROM clicks GROUP BY {WINDOW}",
                f"SELECT ts // 10000 * 10000, count(*), sum(id) {CLOSED} GROUP BY ALL"),
    "people": SINKS["visits"],
}
TASK_FAULTS = ["sink-prepared", "sink-decided", "cut-prepared", "cut-delivered"] + [
    f"checkpoint-{step}" for step in ["begin", "engine", "segments", "rows", "done"]]
HOME_FAULTS = ["cut-logged", "cut-durable"]
clock = {"id": 0, "ts": 0}


def produce(count, step=100):
    rows = []
    for _ in range(count):
        clock["id"] += 1
        clock["ts"] += step
        rows.append({**clock, "who": clock["id"] * 7 % 50, "page": clock["id"] % 4})
    topics.produce("clicks", rows)


def agree():
    """One last row, in one partition, closes all windows before it."""
    produce(1, step=30_000)
    batch = lakes.duckdb.connect(config={"threads": 1})
    with open(f"{FOLDER}/clicks.csv", "w") as file:
        file.writelines(",".join(map(str, row)) + "\n" for row in topics.committed("clicks"))
    batch.execute(f"CREATE TABLE clicks AS FROM read_csv('{FOLDER}/clicks.csv', names = ['id', 'ts', 'who', 'page'])")
    equal(batch.execute("SELECT count(*) FROM clicks").fetchone(), (clock["id"],))
    for name, (_, query) in VIEWS.items():
        client.expect(f"SELECT * FROM {name}", batch.execute(query).fetchall())
    for name, (_, query) in SINKS.items():
        eventually(lambda name=name: topics.committed(name), sorted(batch.execute(query).fetchall()), 90, pause=1)


@contextlib.contextmanager
def load():
    """Rows arrive until the tasks are spread again. Then all results are compared."""
    with repeating(lambda number: number % 20 or produce(10)):
        try:
            yield
        finally:
            for worker in workers:
                worker.start()
        client.is_balanced("clicks", 6, workers)
        cluster.home("default")
    agree()


def home():
    return cluster.home("default")[0]


def other_worker():
    return next(worker for worker in workers if worker is not home())


def taken_over(worker):
    query = f"SELECT count(*) FROM leibrix.stream_tasks WHERE worker <> '{worker.name}' AND state <> 'DEGRADED'"
    client.expect(query, [(6,)])


def restart_with(fault, worker):
    worker.kill()
    plain, worker.command = worker.command, ["env", f"LEIBRIX_FAULT={fault}", *worker.command]
    try:
        worker.start()
    finally:
        worker.command = plain


def killed_at(fault):
    with load():
        if fault in TASK_FAULTS:
            restart_with(fault, worker := other_worker())
            equal(worker.process.wait(180), 137)
            return
        # Either of the others may become the next home.
        others = [worker for worker in workers if worker is not home()]
        for worker in others:
            restart_with(fault, worker)
        client.is_balanced("clicks", 6, workers)
        home().stop()
        eventually(lambda: 137 in [worker.process.poll() for worker in others])
        for worker in others:
            worker.kill()


with running:
    topics = Topics()
    cluster = running.enter_context(own_cluster.Cluster(PROGRAM, FOLDER, workers=4))
    workers = cluster.workers[:3]
    cluster.workers[3].stop()
    client = Client(cluster)
    client.execute("CREATE TABLE pages AS SELECT n AS page, 'title ' || n AS title FROM generate_series(0, 3) g(n)")
    client.execute(f"""CREATE SOURCE clicks (id bigint, ts bigint, who int, page int,
        WATERMARK FOR ts AS ts - INTERVAL '5 seconds') FROM KAFKA ({topics.create("clicks", 12)})
        WITH (shards = 6, shard_by = 'who')""")
    for name, (query, _) in VIEWS.items():
        client.execute(f"CREATE MATERIALIZED VIEW {name} AS {query}")
    for name, (query, _) in SINKS.items():
        client.execute(f"CREATE SINK {name} AS {query} INTO KAFKA ({topics.create(name)})")

    @checked
    def steady():
        """Six tasks on three workers equal a batch query over the topic"""
        with load():
            client.expect("SELECT count(*) > 0 FROM windows", [(True,)])

    for point in TASK_FAULTS + HOME_FAULTS:
        def killed(point=point):
            killed_at(point)

        killed.__name__, killed.__doc__ = point, f"and after kill -9 at {point}"
        checked(killed)

    @checked
    def frozen():
        """and after SIGSTOP beyond the lease"""
        with load():
            worker = other_worker()
            worker.process.send_signal(signal.SIGSTOP)
            try:
                taken_over(worker)
            finally:
                worker.process.send_signal(signal.SIGCONT)

    @checked
    def wiped():
        """and after a wiped disk"""
        with load():
            worker = other_worker()
            worker.kill()
            shutil.rmtree(f"{worker.folder}/data")

    @checked
    def homeless():
        """and after the loss of the home with its disk"""
        with load():
            worker = home()
            worker.kill()
            shutil.rmtree(f"{worker.folder}/data")
            taken_over(worker)

    @checked
    def outage():
        """and after an outage of etcd, during which windows went on closing"""
        with load():
            cluster.masters[0].kill()
            try:
                before = len(topics.committed("totals"))
                # Ten seconds of the load, and so two leases.
                eventually(lambda: len(topics.committed("totals")) >= before + 20, pause=1)
            finally:
                cluster.masters[0].start()

    @checked
    def down():
        """No merged window closes while a task is down"""
        with load():
            # Some task must have neither copy at the home, which stays.
            for _ in range(5):
                stays = home()
                if client.rows(f"SELECT task FROM leibrix.stream_tasks WHERE '{stays.name}' NOT IN (worker, standby)"):
                    break
                stays.stop()
                stays.start()
                client.is_balanced("clicks", 6, workers)
            for worker in workers:
                if worker is not stays:
                    worker.kill()
            client.expect("SELECT state FROM leibrix.sources", [("DEGRADED",)])
            client.expect("SELECT count(*) > 0 FROM leibrix.stream_tasks WHERE state <> 'DEGRADED'", [(True,)])
            closed, reached = client.rows("SELECT count(*) FROM windows"), clock["ts"]
            client.expect(f"SELECT max(watermark) > {reached + 40_000} FROM leibrix.stream_tasks", [(True,)])
            equal(client.rows("SELECT count(*) FROM windows"), closed)

    @checked
    def rescaled():
        """and after going from two workers to four, and back"""
        for count in [2, 4, 2]:
            with load():
                workers[:] = cluster.workers[:count]
                for worker in cluster.workers[count:]:
                    cluster.home("default")
                    worker.stop()
                    client.expect("SELECT count(*) FROM leibrix.stream_tasks t JOIN leibrix.workers w "
                                  "ON w.worker = t.standby WHERE state <> 'DEGRADED'", [(6,)])

done()
