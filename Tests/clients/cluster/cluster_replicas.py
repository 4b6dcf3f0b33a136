"""Queries on datasets at all of three workers. usage: cluster_replicas.py PROGRAM FOLDER"""

import collections
import glob
import itertools
import json
import os
import signal
import subprocess
import sys
from concurrent.futures import ThreadPoolExecutor

from check import checked, checked_hidden, done, equal
from own_cluster import Cluster, add_file, failure, get, one, tenant_process, until
from own_server import refusal
from pyarrow import flight

program, folder = sys.argv[1:3]
labels = (f"label_{number}" for number in itertools.count())
# Of a statement at each worker.
ROUNDS = 3


def settle():
    until(lambda: one(a, "SELECT bool_and(serving IS TRUE) AND count(*) = 6 FROM leibrix.assignments"))


def workers_of(label):
    """How many queries with this word each worker has answered."""
    sql = "SELECT worker FROM leibrix.cluster_queries WHERE strpos(query, %s) > 0 AND state = 'finished'"
    return collections.Counter(worker for (worker,) in admin.execute(sql + " AND strpos(query, 'strpos') = 0", [label]))


def everywhere(action, gateway=0):
    """Its results while each worker in turn is the only one that is not busy."""
    return [action() for _ in cluster.one_free_replica("a", "big", gateway) for _ in range(ROUNDS)]


def spreads(ask, sql, wanted, gateway=0):
    """Every answer is right, and in the end all workers give some."""
    label = next(labels)

    def reaches_all():
        equal(set(everywhere(lambda: ask(sql.format(f"{label}_")), gateway)), {wanted})
        return len(workers_of(f"{label}_")) == 3

    until(reaches_all, 40)


def asking(session, **options):
    return lambda sql: session.execute(sql, **options).fetchone()[0]


def always(session, sql, wanted, gateway=0):
    equal(set(everywhere(lambda: one(session, sql), gateway)), {wanted})


def over_http(sql, login="a:p", gateway=0):
    answer = json.loads(get(cluster.gateways[gateway].ports["http"], "/query", login, {"sql": sql})[1])
    return answer["sqlstate"] if "sqlstate" in answer else answer["rows"][0][0]


def over_flight(sql):
    client = flight.connect(f"grpc://127.0.0.1:{cluster.gateways[0].ports['flight']}")
    options = flight.FlightCallOptions(headers=[client.authenticate_basic_token("a", "p")])
    info = client.get_flight_info(flight.FlightDescriptor.for_command(sql), options)
    return client.do_get(info.endpoints[0].ticket, options).read_all()[0][0].as_py()


def over_mysql(sql):
    port = str(cluster.gateways[0].ports["mysql"])
    command = ["mariadb", "--no-defaults", "-h", "127.0.0.1", "-P", port, "-ua", "-pp", "-Ne", sql, "leibrix"]
    return int(subprocess.run(command, capture_output=True, text=True, check=True).stdout)


cluster = Cluster(program, folder, workers=3, gateways=2)
cluster.gateways[0].command += ["--flight", "127.0.0.1:0", "--mysql", "127.0.0.1:0"]
with cluster:
    admin, a = cluster.connect(), cluster.tenant("a")
    add_file(f"{cluster.lake}/t", "SELECT i::int AS n FROM range(1, 11) r(i)")
    columns = "i AS id, i % 7 AS kind, i % 5 AS land, (hash(i) % 9973)::int AS who"
    add_file(f"{cluster.lake}/big", f"SELECT {columns} FROM range(200000) r(i)")
    for name in "t", "big":
        a.execute(f"CREATE DATASET {name} FROM lake.{name} WITH (replicas = 3, fallback = false, dialect = 'postgres')")
    settle()
    a.execute("CREATE VIEW early AS TABLE t")
    ana = cluster.user("ana", "TENANT a")
    a.execute("GRANT SELECT ON t, big TO ana")

    @checked
    def _():
        """without a home one connection's queries reach whichever replica is not busy"""
        spreads(asking(a), "SELECT count(*) AS {} FROM early", 10)

    a.execute("CREATE TABLE allowed AS SELECT 3 AS n; GRANT SELECT ON allowed TO ana")
    home, standby = cluster.home("a")

    @checked
    def _():
        """with a home they do too, in every protocol"""
        spreads(asking(a, prepare=False), "SELECT count(*) AS {} FROM t", 10)
        spreads(asking(a, prepare=False, params=[4]), "SELECT count(*) AS {} FROM t WHERE n > %s", 6)
        spreads(asking(a, prepare=True, params=[4], binary=True), "SELECT count(*) AS {} FROM t WHERE n > %s", 6)
        for ask in over_http, over_flight, over_mysql:
            spreads(ask, "SELECT count(*) AS {} FROM early", 10)
        a.execute("PREPARE above(int) AS SELECT count(*) AS executed FROM t WHERE n > $1")
        until(lambda: always(a, "EXECUTE above(7)", 3) or len(workers_of("executed")) == 3, 40)

    @checked_hidden
    def _():
        """views, policies, roles and settings hold at replicas"""
        a.execute("CREATE SCHEMA s; CREATE VIEW s.late AS SELECT * FROM early WHERE n > 5; CREATE ROLE low")
        a.execute("CREATE POLICY own ON t TO ana USING (n <= current_setting('app.top', true)::int)")
        a.execute("CREATE POLICY two ON t TO low USING (n <= 2); GRANT SELECT ON t TO low")
        ana.execute("SET app.top = 4")
        spreads(asking(ana), "SELECT count(*) AS {} FROM t", 4)
        ana.execute("DISCARD ALL")
        ana.execute("SELECT set_config('app.top', '7', false)")
        spreads(asking(ana, prepare=False), "SELECT count(*) AS {} FROM t", 7)
        other = cluster.connect("a")
        other.execute("SET search_path = s")
        spreads(asking(other), "SELECT count(*) AS {} FROM late", 5)
        other.execute("RESET search_path; SET ROLE low")
        spreads(asking(other), "SELECT count(*) AS {} FROM t", 2)

    @checked_hidden
    def _():
        """what reads or hides anything of the home runs there"""
        session = cluster.connect("a")
        session.execute("CREATE VIEW joined AS SELECT * FROM t JOIN allowed USING (n); CREATE SEQUENCE tickets")
        always(session, "SELECT count(*) FROM joined", 1)
        always(session, "SELECT count(*) FROM t WHERE n IN (TABLE allowed)", 1)
        always(session, "SELECT count(*) FROM t WHERE EXISTS (FROM pg_class WHERE relname = 'allowed')", 10)
        always(session, "SELECT count(to_regclass('allowed')) FROM t", 10)
        equal(everywhere(lambda: one(session, "SELECT nextval('tickets') FROM t WHERE n = 1")), [*range(1, 10)])
        equal(set(everywhere(lambda: over_http("SELECT count(*) FROM joined"))), {1})
        session.execute("CREATE TABLE s.t AS SELECT 0 AS n; SET search_path = s, public")
        always(session, "SELECT count(*) FROM t", 1)
        spreads(asking(a), "SELECT count(*) AS {} FROM t", 10)
        session.execute("DROP TABLE s.t; RESET search_path; CREATE TEMPORARY TABLE t AS SELECT 0 AS n")
        always(session, "SELECT sum(n) FROM t", 0)
        session.execute("DROP TABLE pg_temp.t; CREATE TEMPORARY TABLE unrelated (n int)")
        spreads(asking(session), "SELECT count(*) AS {} FROM t", 10)
        session.execute("CREATE FUNCTION twice(n int) RETURNS int LANGUAGE sql AS 'SELECT 2 * n'")
        always(session, "SELECT max(twice(n)) FROM t", 20)
        a.execute("CREATE POLICY listed ON t AS RESTRICTIVE TO ana USING (n IN (SELECT n FROM allowed))")
        always(ana, "SELECT sum(n) FROM t", 3)
        a.execute("DROP POLICY listed ON t")

    @checked_hidden
    def _():
        """a setting that a function has made is not lost"""
        session = cluster.connect("ana")
        session.execute("SET app.top = 9")
        always(session, "SELECT max(n) FROM t", 9)
        a.execute("CREATE FUNCTION narrow() RETURNS text LANGUAGE sql AS $$SELECT set_config('app.top', '1', false)$$")
        session.execute("SELECT narrow()")
        always(session, "SELECT max(n) FROM t", 1)

    @checked
    def _():
        """a READ COMMITTED block uses replicas, and keeps its own state, time and failures"""
        session = cluster.connect("a")
        session.execute("BEGIN; INSERT INTO allowed VALUES (4)")
        spreads(asking(session), "SELECT count(*) AS {} FROM t", 10)
        equal(len(set(everywhere(lambda: one(session, "SELECT now() FROM t")))), 1)
        session.execute("CREATE OR REPLACE VIEW early AS SELECT * FROM t WHERE n = 1")
        always(session, "SELECT count(*) FROM early", 1)
        session.execute("ROLLBACK")
        for _ in cluster.one_free_replica("a", "big"):
            session.execute("BEGIN; INSERT INTO allowed VALUES (4)")
            equal(refusal(session, "SELECT 1 / (n - 1) FROM t").sqlstate, "22012")
            equal(session.execute("COMMIT").statusmessage, "ROLLBACK")
        session.execute("BEGIN ISOLATION LEVEL REPEATABLE READ")
        always(session, "SELECT count(*) AS repeatable FROM t", 10)
        equal(list(workers_of("AS repeatable")), [home.name])

    @checked
    def _():
        """a prepared statement keeps the columns that its client was told"""
        session = cluster.connect("a")
        session.execute("CREATE VIEW typed AS SELECT max(n) AS n FROM t")
        equal(session.pgconn.prepare(b"typed", b"TABLE typed").status, 1)
        a.execute("DROP VIEW typed; CREATE VIEW typed AS SELECT 'text' AS n FROM t")
        states = set(everywhere(lambda: session.pgconn.exec_prepared(b"typed", []).error_field(ord("C"))))
        equal(states, {b"0A000"})

    @checked
    def _():
        """after a change nobody gets the old answer, at any gateway, even from a replica that has not heard"""
        far, count = cluster.connect("ana", gateway=1), "SELECT count(*) FROM early"
        far.execute("SET app.top = 100")
        a.execute("GRANT SELECT ON early TO ana")
        spreads(asking(far), "SELECT count(*) AS {} FROM early", 10, gateway=1)
        a.execute("REVOKE SELECT ON early FROM ana")
        equal(set(everywhere(lambda: refusal(far, count).sqlstate, gateway=1)), {"42501"})
        a.execute("GRANT SELECT ON early TO ana")
        always(far, count, 10, gateway=1)
        a.execute("CREATE OR REPLACE VIEW early AS SELECT * FROM t WHERE n > 1")
        always(far, count, 9, gateway=1)
        add_file(f"{cluster.lake}/t", "SELECT 11 AS n")
        a.execute("REFRESH DATASET t")
        always(far, count, 10, gateway=1)
        settle()
        spreads(asking(far), "SELECT count(*) AS {} FROM t", 11, gateway=1)
        (third,) = set(cluster.workers) - {home, standby}
        os.kill(frozen := tenant_process(third.process.pid, "a"), signal.SIGSTOP)
        try:
            a.execute("REVOKE SELECT ON t FROM ana")
        finally:
            os.kill(frozen, signal.SIGCONT)
        equal(set(everywhere(lambda: refusal(far, "SELECT count(*) FROM t").sqlstate, gateway=1)), {"42501"})
        equal(set(everywhere(lambda: over_http("SELECT count(*) FROM t", "ana:p", 1), gateway=1)), {"42501"})

    @checked
    def _():
        """a cancel request reaches the replica"""
        session = cluster.connect("a")
        sql = "SELECT max(x.id * y.who) AS endless FROM big x, big y"
        place = "SELECT worker FROM leibrix.cluster_queries WHERE query = %s AND state = 'running'"

        def is_cancelled_at_replica():
            running = ThreadPoolExecutor().submit(failure, session.execute, sql)
            worker = until(lambda: one(admin, place, sql))
            session.cancel()
            equal(running.result().sqlstate, "57014")
            return worker != home.name

        until(lambda: any(is_cancelled_at_replica() for _ in cluster.one_free_replica("a", "big")), 40)

    @checked
    def _():
        """what the home has learned is ready at its successor"""
        session, whos = cluster.connect("a"), itertools.count()
        session.execute("SET replica_reads = off")
        tile = "SELECT kind, sum(id) AS learned FROM big WHERE land = {} GROUP BY 1"
        indexes = "SELECT count(*) FROM leibrix.dataset_indexes WHERE column_name = 'who'"
        for land in range(4):
            session.execute(tile.format(land))
        until(lambda: session.execute(f"SELECT sum(id) FROM big WHERE who = {next(whos)}") and one(session, indexes))
        equal(list(workers_of("AS learned")), [home.name])
        until(lambda: all(glob.glob(f"{w.folder}/data/rollups/*/*/indexes.json") for w in cluster.workers), 40)
        until(lambda: all(glob.glob(f"{w.folder}/data/rollups/*/*/*/*.segment") for w in (home, standby)), 40)
        home.kill()
        until(lambda: cluster.status()["homes"][0]["worker"] == standby.name)
        equal(dict(session.execute("EXPLAIN ROUTE " + tile.format(4)).fetchall())["route"], "rollup")
        assert one(session, indexes)
        until(lambda: always(a, "SELECT count(*) AS survived FROM early", 10) or len(workers_of("survived")) == 2, 40)


done()
