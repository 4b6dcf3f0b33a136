"""Streams that were stored with the first plan version, and file positions without identities, go on as they were.

usage: stream_upgrade.py LEIBRIX FOLDER [--write]

With --write the given server makes Tests/stored/streams.tgz. That was done once, with commit c0abd306.
"""
import os
import subprocess
import sys
from pathlib import Path

from check import checked, done, equal
from own_server import Server
from streaming import rows, run, until

PROGRAM, FOLDER = map(os.path.abspath, sys.argv[1:3])
ARCHIVE = Path(__file__).resolve().parents[2] / "stored/streams.tgz"
os.makedirs(FOLDER, exist_ok=True)
os.chdir(FOLDER)

if "--write" in sys.argv:
    Path("in.csv").write_text("id,x\n1,1.5\n2,2.5\n")
    with Server(PROGRAM, FOLDER, "--stream-cores", "2") as server:
        run(server, """CREATE SCHEMA mart;
            CREATE TABLE t AS SELECT g AS id, g * 100000000.25::numeric AS x, 'maß' AS s FROM generate_series(1, 8) g;
            CREATE MATERIALIZED VIEW sums AS SELECT id, sum(x) AS x FROM t GROUP BY id;
            CREATE MATERIALIZED VIEW spread AS SELECT upper(s) AS s, var_pop(id::float8) AS v FROM t GROUP BY 1;
            CREATE MATERIALIZED VIEW joined AS SELECT count(*) FROM t a, t b, t c WHERE c.id = a.id AND c.id = b.id;
            CREATE MATERIALIZED VIEW mart.computed AS SELECT count(*) FROM t;
            CREATE SOURCE lines (id int, x numeric)
                FROM FILES (path = '/proc/self/cwd/in.csv', wait_for_readers = 1) FORMAT CSV;
            CREATE MATERIALIZED VIEW of_lines AS SELECT count(*) AS n, sum(x)::text AS x FROM lines""")
        until(server, "SELECT n FROM of_lines", [(2,)])
        server.execute("CHECKPOINT")
        server.execute("DELETE FROM t WHERE id = 8")
        equal(rows(server, "SELECT * FROM joined"), [(7,)])
    for log in Path("data").rglob("*.wal"):
        subprocess.run(["fallocate", "-d", log], check=True)
    sys.exit(subprocess.call(["tar", "-S", "--owner=0", "--group=0", "-czf", ARCHIVE, "data", "in.csv"]))

subprocess.run(["tar", "-xzf", ARCHIVE], check=True)
with Server(PROGRAM, FOLDER, "--stream-cores", "2") as server:

    @checked
    def plans():
        """stored views keep their state, their join order and their case mapping"""
        server.execute("DELETE FROM t WHERE id > 2")
        equal(rows(server, "SELECT sum(x)::text FROM sums"), [("300000000.75",)])
        equal(rows(server, "SELECT * FROM spread, joined"), [("MASS", 0.25, 2)])
        equal(rows(server, "SELECT DISTINCT state, error FROM leibrix.streams"), [("RUNNING", None)])

    @checked
    def computed():
        """a stored computed view becomes incremental with REFRESH"""
        kind = "SELECT maintenance, count FROM leibrix.materialized_views, mart.computed WHERE schema = 'mart'"
        equal(rows(server, kind), [("computed", 2)])
        server.execute("REFRESH MATERIALIZED VIEW mart.computed")
        equal(rows(server, kind), [("incremental", 2)])

    @checked
    def positions():
        """a file is not read again, and is known by its content from then on"""
        with open("in.csv", "a") as file:
            file.write("3,10\n")
        until(server, "SELECT * FROM of_lines", [(3, "14.0000000000")])
        Path("in.csv").write_text("id,x\n4000000,100\n5000000,200\n")
        until(server, "SELECT * FROM of_lines", [(5, "314.0000000000")])

done()
