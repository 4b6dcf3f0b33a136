"""Views that are redefined while other sessions commit DDL. usage: view_redefinition.py LEIBRIX FOLDER [ROUNDS]"""

import sys
import threading
from concurrent.futures import ThreadPoolExecutor

from check import checked, done, equal, sized
from own_server import Server

program, folder, rounds = (sys.argv[1:] + [sized(12, 40)])[:3]
stop = threading.Event()


def unrelated(name):
    with server.connect() as session:
        while not stop.is_set():
            session.execute(f"CREATE OR REPLACE VIEW {name} AS SELECT 1 AS one")


with Server(program, folder) as server, ThreadPoolExecutor() as pool:

    @checked
    def redefined():
        """a materialized view follows each new definition of the view that it reads"""
        server.execute("CREATE SCHEMA s; CREATE TABLE s.t AS SELECT i FROM generate_series(1, 1000) i")
        server.execute("CREATE VIEW s.v AS SELECT i FROM s.t")
        server.execute("CREATE MATERIALIZED VIEW s.m AS SELECT count(*) FROM s.v")
        others = [pool.submit(unrelated, name) for name in ("a", "b")]
        try:
            for count in range(int(rounds)):
                server.execute(f"CREATE OR REPLACE VIEW s.v AS SELECT i FROM s.t WHERE i <= {count}")
                equal(server.execute("TABLE s.m").fetchone(), (count,))
        finally:
            stop.set()
        for other in others:
            other.result()


done()
