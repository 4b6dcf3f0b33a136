"""The memory limit of streams, and event times from the future. usage: stream_limits.py LEIBRIX FOLDER"""
import json
import sys
from pathlib import Path

from check import checked, done, equal
from own_server import Server, refusal
from streaming import notices, rows, run, until

PROGRAM, FOLDER = sys.argv[1:3]
STATES = "SELECT stream, state, error LIKE '%memory limit%' FROM leibrix.streams ORDER BY 1"
STOPPED = [("above", "STOPPED", True), ("large", "STOPPED", True), ("small", "RUNNING", None)]

with Server(PROGRAM, FOLDER) as server:
    tenant = server.tenant("tiny", "memory = '32MB'")

    @checked
    def outgrown():
        """a view that outgrows its tenant is stopped with its readers, and the rest goes on"""
        run(tenant, """CREATE SOURCE events (k text);
            CREATE MATERIALIZED VIEW small AS SELECT count(*) AS n FROM events;
            CREATE MATERIALIZED VIEW large AS SELECT k, count(*) AS n FROM events GROUP BY k;
            CREATE MATERIALIZED VIEW above AS SELECT sum(n) AS n FROM large""")
        for part in range(12):
            tenant.execute(f"INSERT INTO events SELECT repeat(md5(g || '/{part}'), 33) FROM generate_series(1, 1000) g")
            if part == 0:
                tenant.execute("CHECKPOINT")
        until(tenant, STATES, STOPPED)
        assert "memory limit" in str(refusal(tenant, "SELECT * FROM above"))
        equal(rows(tenant, "SELECT * FROM small"), [(12000,)])
        assert "paused" in str(refusal(tenant, "CHECKPOINT"))

    @checked
    def too_large():
        """a view that does not fit is not created"""
        tenant.execute("CREATE TABLE t AS SELECT repeat(md5(g::text), 33) AS s FROM generate_series(1, 300) g")
        query = "SELECT count(DISTINCT a.s || b.s) FROM t a, t b"
        assert "memory limit" in str(refusal(tenant, f"CREATE MATERIALIZED VIEW pairs AS {query}"))
        equal(rows(tenant, STATES), STOPPED)

    @checked
    def future():
        """a row from the far future gets a warning, and max_future sets it aside"""
        for name, options, counted in ("warned", "", 1), ("bounded", "WITH (max_future = '1 hour')", 2):
            run(server, f"""CREATE SOURCE {name} (ts timestamp, WATERMARK FOR ts) {options};
                CREATE MATERIALIZED VIEW of_{name} AS
                    SELECT count(*) AS n FROM {name} GROUP BY tumble(ts, INTERVAL '1 day')""")
            said = notices(server, f"INSERT INTO {name} VALUES ('2024-01-01'), ('2262-01-01'), ('2024-01-01')")
            equal(said, ["WARNING: the event time of 1 row is far in the future"])
            server.execute(f"INSERT INTO {name} VALUES ('2024-01-03')")
            equal(rows(server, f"SELECT * FROM of_{name}"), [(counted,)])
            equal(rows(server, f"SELECT error LIKE '%future%' FROM leibrix.sources WHERE source = '{name}'"), [(True,)])
        [(count, path)] = rows(server, "SELECT bad_records, dead_letters FROM leibrix.sources WHERE source = 'bounded'")
        equal((count, json.loads(json.loads(Path(path).read_text())["raw"])), (1, {"ts": "2262-01-01 00:00:00"}))

    @checked
    def replaced():
        """replacing a view over a source says that its totals are gone, unless notices are off"""
        replace = "CREATE OR REPLACE MATERIALIZED VIEW of_warned AS SELECT count(*) FROM warned"
        assert "totals are discarded" in notices(server, replace)[0]
        equal(notices(server, f"SET client_min_messages = warning; {replace}"), [])

with Server(PROGRAM, FOLDER) as server:

    @checked
    def restarted():
        """a stopped view keeps its state over a kill and a REFRESH, and goes on when memory is raised"""
        tenant = server.connect("tiny")
        until(tenant, STATES, STOPPED)
        assert "memory limit" in str(refusal(tenant, "REFRESH MATERIALIZED VIEW large"))
        tenant.execute("INSERT INTO events VALUES ('a')")
        server.execute("ALTER TENANT tiny SET (memory = '256MB')")
        until(tenant, STATES, [(name, "RUNNING", None) for name, _, _ in STOPPED])
        tenant.execute("INSERT INTO events VALUES ('a')")
        equal(rows(tenant, "SELECT * FROM above, small"), [(12002, 12002)])
        tenant.execute("CHECKPOINT")

    @checked
    def resumed_sinks():
        """sinks write each row once over a pause, and views over tables follow on or are computed again"""
        tenant = server.tenant("other", "memory = '32MB'")
        run(tenant, """CREATE TABLE t (id int PRIMARY KEY, s text);
            CREATE TABLE counts (k text PRIMARY KEY, n bigint);
            CREATE TABLE seen (id int);
            CREATE SOURCE events (id int, k text);
            CREATE MATERIALIZED VIEW few AS SELECT count(*) FROM t;
            CREATE MATERIALIZED VIEW pairs AS SELECT count(DISTINCT a.s || b.s) FROM t a, t b;
            CREATE MATERIALIZED VIEW wide AS SELECT k, count(*) AS n FROM events GROUP BY k;
            CREATE SINK summed AS SELECT 'all' AS k, sum(n)::bigint AS n FROM wide INTO TABLE counts;
            CREATE SINK copied AS SELECT id FROM events INTO TABLE seen;
            INSERT INTO t SELECT g, repeat(md5(g::text), 300) FROM generate_series(1, 50) g""")
        for part in range(4):
            key = f"repeat(md5(g || '/{part}'), 1000)"
            tenant.execute(f"INSERT INTO events SELECT g, {key} FROM generate_series(1, 200) g")
        until(tenant, "SELECT stream FROM leibrix.streams WHERE state = 'STOPPED' ORDER BY 1", [("pairs",), ("wide",)])
        until(tenant, "SELECT sink FROM leibrix.sinks WHERE state = 'STOPPED'", [("summed",)])
        server.execute("ALTER TENANT other SET (memory = '512MB')")
        until(tenant, "SELECT count(*) FROM leibrix.streams WHERE state = 'RUNNING'", [(3,)])
        run(tenant, "INSERT INTO events VALUES (0, 'a');\nINSERT INTO t VALUES (0, 'a');\nCHECKPOINT")
        answer = rows(tenant, "SELECT *, (SELECT n FROM counts), (SELECT count(*) FROM seen) FROM few, pairs")
        equal(answer, [(51, 51 * 51, 801, 801)])

done()
