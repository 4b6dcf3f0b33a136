"""Sources and sinks that do not answer delay only their own statements. usage: silent_systems.py LEIBRIX FOLDER"""
import os
import signal
import sys
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import source_servers
from check import checked, done, equal
from own_cluster import one
from own_cluster import until as eventually
from own_server import Server, refusal
from listeners import Silent
from streaming import rows, run, until

PROGRAM, FOLDER = sys.argv[1:3]
silent = Silent()
POSTGRES = f"uri = 'postgresql://u@127.0.0.1:{silent.port}/d?connect_timeout=600', table = 't'"
CATALOG = f"CREATE CATALOG far WITH (type = 'trino', uri = 'http://127.0.0.1:{silent.port}', catalog_name = 'c')"
WAITING = [CATALOG] * 5 + [
    f"CREATE LOOKUP TABLE l (id int, PRIMARY KEY (id)) FROM POSTGRES ({POSTGRES})",
    f"CREATE SINK k AS SELECT * FROM s INTO POSTGRES ({POSTGRES})",
]

with Server(PROGRAM, FOLDER) as server, ThreadPoolExecutor(len(WAITING)) as pool:
    Path(FOLDER, "lake").mkdir()
    Path(FOLDER, "lake/orders.csv").write_text("id\n1\n")
    run(server, f"""CREATE CATALOG lake WITH (type = 'files', uri = '{FOLDER}/lake');
        CREATE DATASET orders FROM lake.orders;
        CREATE SOURCE s (id int);
        CREATE TABLE other (id int PRIMARY KEY)""")

    @checked
    def unrelated():
        """REVOKE and other DDL finish while statements wait for a silent server, and those can be cancelled"""
        sessions = [server.connect() for _ in WAITING]
        errors = [pool.submit(refusal, session, sql) for session, sql in zip(sessions, WAITING, strict=True)]
        eventually(lambda: silent.visits >= len(WAITING))
        run(server, """REVOKE SELECT ON orders FROM PUBLIC;
            REVOKE ALL ON s FROM PUBLIC;
            REFRESH DATASET orders;
            CREATE MATERIALIZED VIEW counted AS SELECT count(*) FROM other""")
        assert not any(error.done() for error in errors)
        for session in sessions:
            session.cancel()
        equal([error.result().sqlstate for error in errors], ["57014"] * len(WAITING))
        equal(rows(server, "SELECT sink FROM leibrix.sinks"), [])

    @checked
    def timeout():
        """statement_timeout ends the wait"""
        with server.connect() as session:
            session.execute("SET statement_timeout = '200ms'")
            for sql in set(WAITING):
                equal((sql, refusal(session, sql).sqlstate), (sql, "57014"))

    @checked
    def lookup():
        """a lookup in a server that has stopped ends at its timeout, and works again afterwards"""
        with source_servers.postgres() as (source, options):
            source.execute("CREATE TABLE t AS SELECT 1 AS id")
            run(server, f"""CREATE LOOKUP TABLE l (id int, PRIMARY KEY (id))
                    FROM POSTGRES ({options.partition(", ")[2]}, table = 't', timeout = '1s');
                CREATE MATERIALIZED VIEW found AS SELECT count(*) FROM s JOIN l ON l.id = s.id""")
            backends = "SELECT pid FROM pg_stat_activity WHERE usename = 'admin' AND pid <> pg_backend_pid()"
            [(folder,)] = rows(source, "SHOW data_directory")
            postmaster = int(Path(folder, "postmaster.pid").read_text().split()[0])
            stopped = [postmaster] + [pid for (pid,) in rows(source, backends)]
            try:
                for pid in stopped:
                    os.kill(pid, signal.SIGSTOP)
                server.execute("INSERT INTO s VALUES (1)")
            finally:
                for pid in stopped:
                    os.kill(pid, signal.SIGCONT)
            equal(rows(server, "SELECT error LIKE '%did not answer%' FROM leibrix.lookups"), [(True,)])
            eventually(lambda: server.execute("INSERT INTO s VALUES (1)") and one(server, "SELECT * FROM found"))

    @checked
    def rejected_row():
        """a sink that retries a rejected row holds up neither checkpoints nor DDL"""
        run(server, """CREATE SOURCE numbers (n int);
            CREATE TABLE small (n int PRIMARY KEY CONSTRAINT low CHECK (n < 10));
            CREATE SINK keep AS SELECT n FROM numbers INTO TABLE small;
            INSERT INTO numbers VALUES (99)""")
        [(epoch,)] = rows(server, "SELECT max(epoch) FROM leibrix.streams")
        until(server, "SELECT state FROM leibrix.sinks", [("RETRYING",)])
        until(server, f"SELECT max(epoch) >= {epoch} FROM leibrix.checkpoints WHERE state = 'COMPLETE'", [(True,)])
        server.execute("CREATE MATERIALIZED VIEW total AS SELECT count(*) FROM other")
        assert "does not take its rows" in str(refusal(server, "CHECKPOINT"))


with Server(PROGRAM, FOLDER) as server:

    @checked
    def backlog():
        """the row is in that checkpoint, and is written after a kill"""
        server.execute("ALTER TABLE small DROP CONSTRAINT low")
        until(server, "SELECT * FROM small", [(99,)])


done()
