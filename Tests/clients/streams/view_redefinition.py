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


def short_lived():
    with server.connect() as session:
        while not stop.is_set():
            session.execute("CREATE TABLE brief (i int)")
            session.execute("CREATE MATERIALIZED VIEW over_brief AS SELECT count(*) FROM brief")
            session.execute("DROP TABLE brief CASCADE")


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

    @checked
    def beside_drops():
        """a materialized view is created while another one is dropped with its table"""
        server.execute("CREATE TABLE lasting AS SELECT i FROM generate_series(1, 1000) i")
        stop.clear()
        other = pool.submit(short_lived)
        try:
            for _ in range(3 * int(rounds)):
                server.execute("CREATE MATERIALIZED VIEW over_lasting AS SELECT count(*) FROM lasting")
                server.execute("UPDATE lasting SET i = i WHERE i = 1")
                equal(server.execute("TABLE over_lasting").fetchone(), (1000,))
                server.execute("DROP MATERIALIZED VIEW over_lasting")
        finally:
            stop.set()
        other.result()


done()
