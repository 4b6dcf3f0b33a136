"""An upgrade repairs the views and grants that an earlier release has left wrong.

usage: stream_repairs.py LEIBRIX FOLDER [--write]

With --write the given server makes Tests/stored/stream_faults.tgz. That was done once, with the streams of 7b3ed61a.
"""
import subprocess
import sys
from pathlib import Path

from check import checked, done, equal
from own_server import Server, refusal
from streaming import rows, run

PROGRAM, FOLDER = sys.argv[1], Path(sys.argv[2]).absolute()
ARCHIVE = Path(__file__).resolve().parents[2] / "stored/stream_faults.tgz"
FOLDER.mkdir(parents=True, exist_ok=True)

if "--write" in sys.argv:
    with Server(PROGRAM, FOLDER) as server:
        run(server, """CREATE USER kit PASSWORD 'p';\nCREATE USER lou PASSWORD 'p';
            CREATE TYPE stage AS ENUM ('open');
            CREATE TABLE t AS SELECT x, 'open'::stage AS stage, now() AS due FROM generate_series(1, 10) x;
            CREATE FUNCTION is_due(t timestamptz) RETURNS boolean LANGUAGE sql STABLE AS 'SELECT t < now()';
            CREATE MATERIALIZED VIEW due AS SELECT is_due(due), count(*) FROM t GROUP BY 1;
            CREATE MATERIALIZED VIEW top AS SELECT percentile_disc(0.9) WITHIN GROUP (ORDER BY x DESC) AS x FROM t;
            CREATE MATERIALIZED VIEW above AS SELECT sum(x) FROM top;
            CREATE SOURCE events (n int);
            GRANT SELECT ON events, top TO kit;\nGRANT SELECT ON due TO lou""")
        server.connect("kit").execute("CREATE MATERIALIZED VIEW orphan AS SELECT sum(n) FROM events")
        run(server, """INSERT INTO events VALUES (3);\nDROP USER kit;\nCHECKPOINT;
            ALTER TYPE stage ADD VALUE 'void';\nUPDATE t SET x = x + 10""")
    for log in FOLDER.rglob("*.wal"):
        subprocess.run(["fallocate", "-d", log], check=True)
    sys.exit(subprocess.call(["tar", "-S", "--owner=0", "--group=0", "-czf", ARCHIVE, "data"], cwd=FOLDER))

subprocess.run(["tar", "-xzf", ARCHIVE], check=True, cwd=FOLDER)
with Server(PROGRAM, FOLDER) as server:

    @checked
    def views():
        """wrong views are rebuilt, and one that reads the clock is computed, with its grants"""
        equal(rows(server, "SELECT * FROM top, above"), [(12, 12)])
        server.execute("UPDATE t SET due = '2000-01-01'")
        equal(rows(server.connect("lou"), "TABLE due"), [(True, 10)])
        equal(rows(server, "SELECT view FROM leibrix.materialized_views WHERE reason LIKE '%clock%'"), [("due",)])

    @checked
    def orphans():
        """a dropped user's grants go, and their view stops with its state until it has another owner"""
        run(server, "CREATE USER kit PASSWORD 'p';\nGRANT SELECT ON events TO kit;\nINSERT INTO events VALUES (4)")
        for who, view in (server.connect("kit"), "top"), (server.connect("kit"), "orphan"), (server, "orphan"):
            equal(refusal(who, f"TABLE {view}").sqlstate, "42501")
        server.execute("ALTER MATERIALIZED VIEW orphan OWNER TO admin")
        equal(rows(server, "TABLE orphan"), [(7,)])

done()
