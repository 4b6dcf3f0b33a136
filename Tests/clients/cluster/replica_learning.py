"""One replica learns a dataset's statements, and the next one gets its recipes. usage: PROGRAM FOLDER"""

import itertools
import json
import shutil
import sys
import time

from check import checked, done, equal
from own_cluster import Cluster, Node, add_file, get, one, psycopg, read, until

GOODS = "SELECT i::int AS id, (i % 5)::int AS owner FROM range(250000) r(i)"
TILE = """SELECT max(rate), max(token), max(owner) FROM (
    SELECT g.id, g.owner, r.rate * v.factor AS rate, ascii(md5(g.id::text || '{word}')) AS token FROM {relation} g
    JOIN {rates} r ON r.kind = g.id / 125000 JOIN (VALUES (0, 1), (1, 1)) v(kind, factor) ON v.kind = r.kind) r
    WHERE id > {bound} GROUP BY id < 0"""
# By a word that only its tile has.
INPUTS = {"first": ("goods", "rates"), "second": ("goods", "fees"), "third": ("items", "rates")}
numbers = itertools.count(1)


def ask(session: psycopg.Connection, word: str) -> bool:
    """Whether the tile with this word has read stored rows."""
    sql = TILE.format(word=word, relation=INPUTS[word][0], rates=INPUTS[word][1], bound=next(numbers))
    equal(session.execute(sql).fetchall(), [(1, ord("f"), 4)])
    paths = "SELECT coalesce(fast_paths, '') FROM leibrix.cluster_queries WHERE query = %s AND state = 'finished'"
    return "stored subquery" in until(lambda: a.execute(paths, [sql]).fetchone())[0]


def stored(word: str) -> list[str]:
    """The workers that have the rows of its tile."""
    sql = "SELECT worker FROM leibrix.cluster_stored_subqueries WHERE state = 'READY' AND statement ~ %s"
    return sorted({worker for (worker,) in a.execute(sql, [word])})


def learn(session: psycopg.Connection, word: str) -> None:
    for _ in range(6):
        ask(session, word)
    until(lambda: stored(word))
    assert ask(session, word)


def answered(label: str) -> set[str]:
    sql = "SELECT worker FROM leibrix.cluster_queries WHERE state = 'finished' AND starts_with(query, %s)"
    return {worker for (worker,) in a.execute(sql, [f"SELECT count(*) AS {label} "])}


def saved(worker: Node, tenant: str = "a") -> str:
    return read(f"{worker.folder}/data/recipes/{tenant.encode().hex()}/learned")


def logged(worker: Node, event: str) -> int:
    return read(f"{worker.folder}/log").count(event)


def await_recipes(session: psycopg.Connection, *receivers: Node) -> None:
    """Returns after a message that was made after this call. New statements cause such messages."""

    def is_sent(before: list[int]) -> bool:
        sql = f"SELECT count(*) AS new_{next(numbers)} FROM goods WHERE md5(id::text) > '{{}}'"
        for _ in range(2):
            session.execute(sql.format(next(numbers)))
        time.sleep(0.5)
        return all(logged(worker, "recipes.received") > count for worker, count in zip(receivers, before))

    for _ in range(2):
        before = [logged(worker, "recipes.received") for worker in receivers]
        until(lambda before=before: is_sent(before))


def settle() -> None:
    until(lambda: one(a, "SELECT count(*) FROM leibrix.assignments WHERE serving") == 9)


cluster = Cluster(*sys.argv[1:3], workers=3, gateways=2)
for node in cluster.workers:
    node.command += ["--plan-by-cost=false"]
with cluster:
    a, b = cluster.tenant("a"), cluster.tenant("b")
    add_file(f"{cluster.lake}/goods", GOODS)
    add_file(f"{cluster.lake}/rates", "SELECT i::int AS kind, 1 AS rate FROM range(2) r(i)")
    for session, name, source in (a, "goods", "goods"), (a, "rates", "rates"), (a, "fees", "rates"), (b, "t", "rates"):
        session.execute(f"CREATE DATASET {name} FROM lake.{source} WITH (replicas = 3, dialect = 'postgres')")
    settle()
    ann = cluster.user("ann", "TENANT a")
    a.execute("GRANT SELECT ON goods, rates, fees TO ann")

    @checked
    def affinity() -> None:
        """statements on one large dataset keep to one replica, from any session, gateway and protocol"""

        def keeps_to_one() -> bool:
            label = f"kept_{next(numbers)}"
            for gateway, rest in itertools.product((0, 1), ("", "WHERE id > 5", "JOIN rates ON kind = owner")):
                sql = f"SELECT count(*) AS {label} FROM goods {rest}"
                with cluster.connect("a", gateway=gateway) as session:
                    session.execute(sql)
                equal(get(cluster.gateways[gateway].ports["http"], "/query", "a:p", {"sql": sql})[0], 200)
            return len(answered(label)) == 1

        # A replica refuses until it has heard of the new user.
        until(keeps_to_one, 20)

    @checked
    def burst() -> None:
        """statements that overlap reach all replicas"""

        def reaches_all() -> bool:
            for _ in cluster.one_free_replica("a", "goods"):
                equal(one(a, "SELECT count(*) AS overflow FROM goods"), 250000)
            return len(answered("overflow")) == 3

        until(reaches_all, 40)

    learn(a, "first")
    learn(ann, "second")
    preferred = cluster.nodes[stored("first")[0]]
    others = [worker for worker in cluster.workers if worker is not preferred]
    await_recipes(a, *others)

    @checked
    def learned_once() -> None:
        """replicas that only have the recipes build nothing"""
        equal([stored("first"), stored("second")], [[preferred.name]] * 2)

    @checked
    def failover() -> None:
        """one successor builds before any statement asks, and only for a role that may still ask"""
        a.execute("REVOKE SELECT ON fees FROM ann")
        preferred.kill()
        until(lambda: len(cluster.status()["workers"]) == 2)
        (successor,) = until(lambda: stored("first"))
        until(lambda: logged(cluster.nodes[successor], "recipe.refused"))
        equal([ask(a, "first"), stored("first"), stored("second")], [True, [successor], []])

    @checked
    def joining() -> None:
        """a worker that joins without recipes gets those of its statements"""
        shutil.rmtree(f"{preferred.folder}/data")
        cluster.start()
        until(lambda: preferred.name in stored("first"))
        settle()
        assert ask(a, "first")

    @checked
    def restart() -> None:
        """a worker keeps its own recipes when no other has them"""
        until(lambda: "first" in saved(preferred) and not json.loads(saved(preferred).split("\n")[1])["replaying"])
        for worker in cluster.workers:
            worker.kill()
        for worker in others:
            shutil.rmtree(f"{worker.folder}/data/recipes", ignore_errors=True)
        cluster.start()
        equal(until(lambda: stored("first")), [preferred.name])

    @checked
    def takeover() -> None:
        """a standby learns its home's statements on tables, whose literals reach no other worker or tenant"""
        settle()
        a.execute("CREATE TABLE items AS TABLE goods")
        home, standby = cluster.home("a")
        learn(a, "third")
        with cluster.connect("a") as at_home:
            at_home.execute("SET replica_reads = off")
            await_recipes(at_home, standby)
        equal(stored("third"), [home.name])
        home.kill()
        until(lambda: cluster.status()["homes"][0]["worker"] == standby.name)
        equal(until(lambda: stored("third")), [standby.name])
        assert ask(a, "third")
        until(lambda: "third" in saved(standby))
        (rest,) = set(cluster.workers) - {home, standby}
        assert "third" not in saved(rest)
        equal([saved(worker, "b") for worker in cluster.workers], [""] * 3)

    for worker in cluster.workers:
        worker.kill()

done()
