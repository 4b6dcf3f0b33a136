"""A dataset changes its layout, name and columns in place. usage: dataset_versions.py LEIBRIX FOLDER"""

import contextlib
import shutil
import sys
import threading
from collections.abc import Iterator

from check import checked, done, equal
from own_cluster import Cluster, add_file, failure, one, psycopg, until

ROWS = "SELECT id, ['ana', 'bob'][1 + id % 2] AS seller, DATE '2026-03-01' + id::INT % 3 AS day FROM range(9000) r(id)"
LAYOUTS = [
    "shard_by = 'id', shards = 2",
    "shards = 5",
    "time_column = 'day', granularity = 'day', spread = 'round-robin'",
    "spread = NULL, time_column = NULL",
]
REPORT = "SELECT count(*), max(id) FROM report JOIN sellers USING (seller)"


def rows(sql: str) -> list[tuple]:
    with cluster.connect() as session:
        return session.execute(sql).fetchall()


def described(columns: str, name: str = "sales") -> tuple:
    return rows(f"SELECT {columns} FROM leibrix.datasets WHERE dataset = '{name}'")[0]


def await_copies() -> None:
    until(lambda: rows("SELECT bool_and(serving AND dataset NOT LIKE '%@%') FROM leibrix.assignments") == [(True,)])


@contextlib.contextmanager
def reports(may_fail: bool = False) -> Iterator[None]:
    """Each version has the ids below some even number, of which ana sees the even ones."""
    stop, faults, answers = threading.Event(), [], []

    def ask() -> None:
        session = cluster.connect("ana")
        while not stop.wait(0.05):
            try:
                answers.append(session.execute(REPORT).fetchone())
            except psycopg.Error as error:
                faults.append(error)
                session = cluster.connect("ana") if session.closed else session

    thread = threading.Thread(target=ask)
    thread.start()
    try:
        until(lambda: answers or faults)
        yield
    finally:
        stop.set()
        thread.join()
    assert may_fail or not faults, faults[:3]
    equal([(count, last) for count, last in answers if last != 2 * count - 2], [])


def change(layout: str, count: int) -> None:
    admin.execute(f"ALTER DATASET sales SET ({layout}, \"where\" = 'id < {count}')")
    equal({rows(f"SELECT count(*) FROM sales WHERE id > -{n}")[0] for n in range(1, 5)}, {(count,)})


with Cluster(*sys.argv[1:3], workers=3) as cluster:
    admin = cluster.connect()
    add_file(f"{cluster.lake}/sales", ROWS)
    add_file(f"{cluster.lake}/sellers", "SELECT unnest(['ana', 'bob']) AS seller")
    for statement in [
        f"CREATE CATALOG lake WITH (type = 'parquet', uri = 'file://{cluster.lake}', dialect = 'postgres')",
        "CREATE ROLE staff",
        "CREATE DATASET sales FROM lake.sales WITH (private = true, replicas = 2, fallback = false)",
        "CREATE DATASET sellers FROM lake.sellers WITH (replicas = 2, fallback = false)",
        "REFRESH DATASET sales",
        "REFRESH DATASET sellers",
        "CREATE POLICY own ON sales TO staff USING (seller = current_user)",
        "GRANT SELECT ON sales TO staff",
        "COMMENT ON DATASET sales IS 'what was sold'",
        "CREATE INDEX by_id ON sales (id)",
        "CREATE ROLLUP by_seller ON sales AS SELECT seller, count(*) FROM sales GROUP BY seller",
        "CREATE VIEW report AS SELECT id, seller FROM sales",
        "GRANT SELECT ON report, sellers TO staff",
    ]:
        admin.execute(statement)
    ana, bob = cluster.user("ana"), cluster.user("bob")
    admin.execute("GRANT staff TO ana")
    until(lambda: all(not failure(cluster.connect("ana").execute, REPORT) for _ in range(4)))
    await_copies()

    @checked
    def layouts() -> None:
        """replicas become two shards, five, spread and replicas again, while no report fails"""
        (identity,) = described("dataset_id")
        with reports():
            for step, (layout, shards) in enumerate(zip(LAYOUTS, [2, 5, None, None], strict=True)):
                change(layout, 8000 - 1000 * step)
                equal(described("dataset_id, version, shards"), (identity, step + 2, shards))
                equal(failure(bob.execute, "SELECT count(*) FROM sales").sqlstate, "42501")
        equal(rows("SELECT obj_description('sales'::regclass)"), [("what was sold",)])
        equal(rows("SELECT DISTINCT name FROM leibrix.cluster_dataset_indexes WHERE dataset = 'sales'"), [("by_id",)])
        until(lambda: rows("SELECT 1 FROM leibrix.cluster_rollups WHERE dataset = 'sales' AND state = 'READY'"))

    @checked
    def failed() -> None:
        """a version that fails or is cancelled leaves the old one serving, and nothing else"""
        with reports():
            broken = "CREATE OR REPLACE DATASET sales (PRIMARY KEY (seller)) FROM lake.sales"
            equal(failure(admin.execute, f"{broken} WITH ({LAYOUTS[0]})").sqlstate, "23505")
            admin.execute("SET statement_timeout = '300ms'")
            equal(failure(admin.execute, "ALTER DATASET sales SET (shard_by = 'id', shards = 48)").sqlstate, "57014")
            admin.execute("RESET statement_timeout")
            await_copies()
        equal(described("version, shards, rows"), (5, None, 5000))

    @checked
    def killed() -> None:
        """each worker is killed during a change of layout, and every answer is of one version"""
        global admin
        with reports(may_fail=True):
            for step, worker in enumerate(cluster.workers):
                layout = ["shard_by = 'id', shards = 3", LAYOUTS[2], "shard_by = 'id', shards = 2"][step]
                statement = f"ALTER DATASET sales SET ({layout}, \"where\" = 'id < 4400')"
                thread = threading.Thread(target=failure, args=(cluster.connect().execute, statement))
                thread.start()
                until(lambda thread=thread: not thread.is_alive() or "sales@" in str(cluster.status()))
                worker.kill()
                worker.start()
                thread.join()
                cluster.start()
                admin = cluster.connect()
                until(lambda layout=layout, step=step: not failure(change, layout, 4000 - 1000 * step))
        await_copies()

    @checked
    def renamed() -> None:
        """a rename loads nothing, and the old name is free for another dataset"""
        loads = rows("SELECT count(*) FROM leibrix.cluster_loads")
        admin.execute("ALTER DATASET sales RENAME TO deals")
        admin.execute("ALTER DATASET sellers RENAME TO people")
        join = "SELECT count(*) FROM deals JOIN people USING (seller)"
        until(lambda: all(not failure(rows, join) for _ in range(4)))
        equal(rows(join), [(2000,)])
        equal(rows("SELECT count(*) FROM leibrix.cluster_loads"), loads)
        equal(failure(admin.execute, "SELECT * FROM sellers").sqlstate, "42P01")
        admin.execute("CREATE DATASET sellers FROM lake.sales WHERE id < 7 WITH (fallback = false)")
        admin.execute("REFRESH DATASET sellers")
        equal(rows("SELECT (SELECT count(*) FROM sellers), (SELECT count(*) FROM people)"), [(7, 2)])
        equal(rows("SELECT dataset FROM leibrix.datasets"), [("deals",), ("people",), ("sellers",)])

    @checked
    def everywhere() -> None:
        """a join that lacks a replica says so, and replicas = 'all' reaches a worker that joins later"""
        join = "SELECT p.seller, count(DISTINCT d.day) FROM deals d JOIN people p USING (seller) GROUP BY 1"
        admin.execute("ALTER DATASET people SET (replicas = 1)")
        holders = "SELECT count(*) FROM leibrix.assignments WHERE dataset = 'people' AND serving"
        until(lambda: rows(holders) == [(1,)])
        obstacle = "SELECT count(*) FROM leibrix.cluster_query_shapes WHERE obstacle LIKE '%no current replica%'"
        until(lambda: rows(join) and rows(obstacle) != [(0,)], 30)
        cluster.workers[2].stop()
        until(lambda: len(cluster.status()["workers"]) == 2)
        cluster.connect().execute("ALTER DATASET people SET (replicas = 'all')")
        shutil.rmtree(f"{cluster.workers[2].folder}/data")
        cluster.start()
        until(lambda: rows(holders) == [(3,)])
        assert "replicas = 'all'" in rows("SHOW CREATE DATASET people")[0][1]

    @checked
    def migrated() -> None:
        """replicas and shards follow a migration, and a policy that loses its column is invalid"""
        session = cluster.connect()

        def rewrite(columns: str) -> None:
            add_file(f"{cluster.lake}/next", f"SELECT {columns} FROM range(100) r(id)")
            shutil.move(f"{cluster.lake}/next/0.parquet", f"{cluster.lake}/stock/0.parquet")

        add_file(f"{cluster.lake}/stock", "SELECT id, 1 AS shelf, 2.5 AS price FROM range(100) r(id)")
        for name, layout in ("copied", ""), ("parted", f", {LAYOUTS[0]}"):
            options = f"on_schema_change = 'follow', refresh = '1s', fallback = false{layout}"
            session.execute(f"CREATE DATASET {name} FROM lake.stock WITH ({options}); REFRESH DATASET {name}")
            session.execute(f"CREATE POLICY low ON {name} USING (shelf < 5)")
        rewrite("id, 1 AS shelf, 3 AS cents")
        for name in "copied", "parted":
            until(lambda name=name: not failure(rows, f"SELECT cents FROM {name}"))
        rewrite("id, 1 AS shelf, 'x' AS cents")
        for name in "copied", "parted":
            session.execute(f"REFRESH DATASET {name}")
            equal({rows(f"SELECT max(cents) FROM {name} WHERE id > {n}")[0] for n in range(4)}, {("x",)})
        rewrite("id, 'y' AS cents")
        for name in "copied", "parted":
            session.execute(f"REFRESH DATASET {name}")
            equal(one(session, f"SELECT max(cents) FROM {name}"), "y")
            session.execute(f"GRANT SELECT ON {name} TO PUBLIC")
        reader = cluster.user("shelver")
        for name in "copied", "parted":
            until(lambda name=name: "policy_low_lacks_column_shelf" in str(failure(reader.execute, f"TABLE {name}")))

    @checked
    def dropped() -> None:
        """DROP takes all versions, and a dataset of the same name is another one"""
        (identity,) = described("dataset_id", "deals")
        session = cluster.connect()
        for name in "deals", "people", "sellers", "copied", "parted":
            session.execute(f"DROP DATASET {name}")
        until(lambda: rows("SELECT count(*) FROM leibrix.assignments") == [(0,)])
        session.execute("CREATE DATASET deals FROM lake.sales WHERE id < 3; REFRESH DATASET deals")
        equal(described(f"dataset_id > {identity}, version, rows", "deals"), (True, 1, 3))


done()
