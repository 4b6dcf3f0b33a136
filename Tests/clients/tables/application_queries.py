"""Statements of applications that need two sessions or a driver's parameters.

usage: application_queries.py LEIBRIX FOLDER
"""

import sys
from concurrent.futures import ThreadPoolExecutor

from check import checked, done, equal
from own_server import Server, refusal

FREE_RUNS = "LATERAL (SELECT * FROM runs WHERE queue = q.id ORDER BY id LIMIT q.slots FOR UPDATE SKIP LOCKED) r"
POLL = f"SELECT r.id FROM queues q CROSS JOIN {FREE_RUNS} ORDER BY 1"


def column(session, sql):
    return [row[0] for row in session.execute(sql)]


def described(session, sql):
    """Prepares without types, as asyncpg does."""
    equal(session.pgconn.prepare(b"", sql.encode()).error_message, b"")
    return session.pgconn.describe_prepared(b"")


with Server(*sys.argv[1:3]) as server:
    one, other = server.connect(), server.connect()
    one.execute("""CREATE TABLE queues (id int PRIMARY KEY, slots int);
        INSERT INTO queues VALUES (0, 1), (1, 2), (2, 1);
        CREATE TABLE runs (id int PRIMARY KEY, queue int);
        INSERT INTO runs SELECT i, i % 2 FROM generate_series(1, 400) i""")

    def locked():
        return sorted(set(range(1, 401)) - set(column(other, "SELECT id FROM runs FOR UPDATE SKIP LOCKED")))

    @checked
    def pollers():
        """two pollers get different rows of each queue"""
        with one.transaction(force_rollback=True):
            equal(column(one, POLL), [1, 2, 3])
            equal(column(other, POLL), [4, 5, 7])
            equal(refusal(other, POLL.replace("SKIP LOCKED", "NOWAIT")).sqlstate, "55P03")
            one.execute("UPDATE runs SET queue = queue WHERE id <= 300")
            equal(column(other, POLL), [301, 302, 303])

    @checked
    def waiting():
        """without SKIP LOCKED a poller waits"""
        with one.transaction():
            one.execute(POLL)
            sql = "SET LOCAL lock_timeout = '10ms'; " + POLL.replace("SKIP LOCKED", "")
            with other.transaction(force_rollback=True):
                equal(refusal(other, sql).sqlstate, "55P03")

    @checked
    def places():
        """the rows of the result are locked, wherever the LATERAL query stands"""
        join = f"FROM queues q, {FREE_RUNS}"
        for sql, rows, ids in [
            (f"SELECT * {join} WHERE q.id = 0", [(0, 1, 2, 0)], [2]),
            (f"SELECT to_json(r) {join} ORDER BY r.id LIMIT 1", [({"id": 1, "queue": 1},)], [1]),
            (f"SELECT r.id FROM queues q LEFT JOIN {FREE_RUNS} ON true WHERE q.id = 2", [(None,)], []),
            (f"SELECT count(*) {join}", [(3,)], [1, 2, 3]),
            (f"SELECT q.id, count(*) {join} GROUP BY 1 ORDER BY 1", [(0, 1), (1, 2)], [1, 2, 3]),
            (f"SELECT x.* FROM (VALUES (0)) p(n), LATERAL (SELECT r.*, 7 {join} WHERE q.id = n) x", [(2, 0, 7)], [2]),
            (f"WITH taken AS (SELECT r.queue {join}) SELECT DISTINCT * FROM taken ORDER BY 1", [(0,), (1,)], [1, 2, 3]),
            (f"DELETE FROM runs WHERE id IN (SELECT r.id {join} WHERE q.id = 0) RETURNING id", [(2,)], [2]),
        ]:
            with one.transaction(force_rollback=True):
                equal((sql, one.execute(sql).fetchall(), locked()), (sql, rows, ids))
        equal(refusal(one, f"SELECT DISTINCT r.queue {join}").sqlstate, "0A000")

    @checked
    def racing_upserts():
        """an upsert meets a row that was committed after its snapshot"""
        one.execute("CREATE TABLE hits (id int PRIMARY KEY, n int)")
        upsert = "INSERT INTO hits SELECT {}, 1 ON CONFLICT (id) DO UPDATE SET n = hits.n + 1"
        with one.transaction(force_rollback=True):
            one.execute("SET TRANSACTION ISOLATION LEVEL REPEATABLE READ; SELECT * FROM hits")
            other.execute(upsert.format(0))
            equal(refusal(one, upsert.format(0)).sqlstate, "40001")
        with ThreadPoolExecutor(2) as pool:
            for key in range(1, 30):
                list(pool.map(lambda session, key=key: session.execute(upsert.format(key)), [one, other]))
        equal(column(one, "SELECT DISTINCT n FROM hits WHERE id > 0"), [2])
        equal(refusal(one, upsert.format("unnest(ARRAY[-1, -1])")).sqlstate, "21000")

    @checked
    def long_lists():
        """the parameters of several long lists all get the column's type"""
        lists = (", ".join(f"${first + n}" for n in range(100)) for first in range(1, 500, 100))
        result = described(one, "UPDATE runs SET queue = 1 WHERE " + " AND ".join(f"id IN ({x})" for x in lists))
        equal([result.param_type(n) for n in range(result.nparams)], [23] * 500)
        equal(one.pgconn.exec_prepared(b"", [b"1"] * 500).command_status, b"UPDATE 1")

    @checked
    def percentiles():
        """a percentile's fractions may be parameters"""
        day = "date_trunc($2::varchar, timestamptz '2025-03-01 12:00+00' + id * interval '1s', $3::varchar)"
        for call, group, values, answer in [
            ("percentile_cont($1::float)", day, [b"0.5", b"day", b"Asia/Tokyo"], b"5"),
            ("percentile_cont($1::float[])", "id > 0", [b"{0.5,1}"], b"{5,9}"),
            ("percentile_disc($1::float[])", "id > 0", [b"{0,1}"], b"{1,9}"),
            ("percentile_disc($1)", day, [b"1", b"month", b"UTC"], b"9"),
        ]:
            sql = f"SELECT {call} WITHIN GROUP (ORDER BY id), {group} FROM runs WHERE id < 10 GROUP BY {group}"
            described(one, sql)
            result = one.pgconn.exec_prepared(b"", values)
            equal(result.error_message or result.get_value(0, 0), answer)

    @checked
    def second_runs():
        """a statement that needs a second run keeps that reading when DDL makes DuckDB bind it again"""
        one.execute("""CREATE TABLE sizes (id int, side numeric(38, 0)); INSERT INTO sizes VALUES (0, 1e30);
            CREATE VIEW areas AS SELECT side * side AS area FROM sizes;
            CREATE VIEW shares AS
                SELECT CASE WHEN id > 0 THEN (SELECT sum(slots / s.id) FROM queues) END FROM sizes s""")
        with ThreadPoolExecutor(1) as pool:
            for n in range(10):
                change = pool.submit(other.execute, f"CREATE VIEW other{n} AS SELECT 1")
                equal(column(one, "SELECT * FROM areas") + column(one, "SELECT * FROM shares"), [10**60, None])
                change.result()

    @checked
    def hash_joins():
        """an outer, semi or anti join with an equality is a hash join"""
        for kind in "LEFT", "RIGHT", "FULL", "SEMI", "ANTI":
            for rest in "a.queue = 1", "(a.queue = 1 OR b.queue = 0)", "a.id + b.queue IN (1, 5)":
                plan = str(column(one, f"EXPLAIN SELECT * FROM runs a {kind} JOIN runs b ON a.id = b.id AND {rest}"))
                assert "Hash Cond" in plan and "Nested Loop" not in plan, plan
        # Statistics show that this never holds, and the optimizer then drops the equality.
        never = "SELECT count(*), count(b.id) FROM runs a FULL JOIN runs b ON a.id = b.id AND a.queue > 1000000000"
        assert "Nested Loop" not in str(column(one, "EXPLAIN " + never))
        equal(one.execute(never).fetchone(), (800, 400))


done()
