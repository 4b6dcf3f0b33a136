"""A stream keeps its rows, or says that it has dropped them. usage: stream_losses.py LEIBRIX FOLDER"""
import base64
import signal
import sys
import time
import urllib.request
from datetime import datetime, timedelta
from pathlib import Path

from check import checked, done, equal
from own_server import Server
from streaming import notices, rows, run, until

PROGRAM, FOLDER = sys.argv[1], Path(sys.argv[2]).absolute()
JOIN = "orders o LEFT JOIN payments p ON o.id = p.id AND p.ts BETWEEN o.ts AND o.ts + INTERVAL '1 second'"
MINUTES = "GROUP BY tumble(o.ts, INTERVAL '1 minute')"
IDLE_SECONDS = 4
DROPPED = {"minutes": 1, "ratios": 1, "pairs": 1, "rescued": 0}


def times(start, end):
    return [str(datetime(2026, 1, 1) + timedelta(seconds=step / 5)) for step in range(start, end)]


def create_idle_source(name, connector=""):
    run(server, f"""CREATE SOURCE {name} (ts timestamp, WATERMARK FOR ts AS ts - INTERVAL '1 second') {connector}
            WITH (idle_timeout = '{IDLE_SECONDS} seconds');
        CREATE MATERIALIZED VIEW {name}_seconds AS
            SELECT count(*) AS n FROM {name} GROUP BY tumble(ts, INTERVAL '1 second')""")


def push(name, start, end):
    server.execute(f"INSERT INTO {name} VALUES " + ", ".join(f"('{at}')" for at in times(start, end)))


def expect_metrics(*more):
    login = {"Authorization": "Basic " + base64.b64encode(b"admin:p").decode()}
    request = urllib.request.Request(f"http://127.0.0.1:{server.http_port}/metrics", headers=login)
    with urllib.request.urlopen(request) as page:
        lines = page.read().decode().splitlines()
    wanted = [f'leibrix_stream_dropped_rows{{tenant="default",stream="{name}"}} {n}' for name, n in DROPPED.items()]
    wanted += ['leibrix_sink_dropped_rows{tenant="default",sink="written"} 1', *more]
    equal([line for line in wanted if line not in lines], [])


with Server(PROGRAM, FOLDER) as server:
    run(server, """CREATE SOURCE orders (id int, ts timestamp, WATERMARK FOR ts) WITH (max_future = '1 day');
        CREATE SOURCE payments (id int, ts timestamp, WATERMARK FOR ts);
        CREATE TABLE shops (id int)""")

    @checked
    def warnings():
        """CREATE warns of a lateness that a join ignores, and tells of a join that keeps every event"""
        equal(notices(server, f"CREATE STREAM paid AS SELECT o.* FROM {JOIN}"), [])
        for source, place in (JOIN, "below the window"), ("paid o", 'in "paid"'), ("orders o", None):
            sql = f"CREATE OR REPLACE STREAM s AS SELECT count(*) FROM {source} {MINUTES}"
            warning = f"WARNING: ALLOW LATENESS does not apply to the join {place}, which drops late rows first"
            equal(notices(server, f"{sql} ALLOW LATENESS INTERVAL '1 hour'"), [warning] if place else [])
            equal(notices(server, sql), [])
        sql = "CREATE OR REPLACE STREAM s AS SELECT o.id FROM {} o JOIN shops {} AS t ON o.id = t.id"
        assert "keeps every event" in notices(server, sql.format("orders", ""))[0]
        equal(notices(server, sql.format("orders", "FOR SYSTEM_TIME AS OF PROCTIME()")), [])
        equal(notices(server, sql.format("shops", "")), [])

    @checked
    def counted():
        """late, failed and rejected rows are in metrics, and the first is logged"""
        run(server, f"""CREATE STREAM minutes AS SELECT count(*) FROM orders o {MINUTES};
            CREATE STREAM rescued AS SELECT count(*) FROM orders o {MINUTES} LATE DATA TO stragglers;
            CREATE STREAM ratios AS SELECT 1 / id AS ratio FROM orders;
            CREATE STREAM pairs AS SELECT o.id FROM {JOIN} AND o.id / p.id = 1;
            CREATE SINK written FROM (SELECT 1 / id AS id FROM orders) INTO FILES (path = '{FOLDER}/out') FORMAT JSON;
            INSERT INTO orders VALUES (0, '2020-01-02'), (1, '2020-01-01'), (2, '2999-01-01');
            INSERT INTO payments VALUES (0, '2020-01-02');
            CHECKPOINT""")
        expect_metrics('leibrix_source_bad_records{tenant="default",source="orders"} 1')
        deadline = time.monotonic() + 120
        while (log := (FOLDER / "log").read_text()).count("streams.rows_dropped") < 4 and time.monotonic() < deadline:
            time.sleep(0.1)
        equal((log.count("streams.rows_dropped"), log.count("streams.bad_records")), (4, 1))

    @checked
    def paused():
        """a pause is no idleness"""
        path = FOLDER / "in.csv"
        path.write_text("\n".join(["ts", *times(0, 5), ""]))
        create_idle_source("lines", f"FROM FILES (path = '{path}', wait_for_readers = 1) FORMAT CSV")
        until(server, "SELECT rows FROM leibrix.sources WHERE source = 'lines'", [(5,)])
        server.execute("ALTER SOURCE lines PAUSE")
        with path.open("a") as file:
            file.write("\n".join([*times(5, 45), ""]))
        time.sleep(IDLE_SECONDS + 1)
        server.execute("ALTER SOURCE lines RESUME")
        until(server, "SELECT sum(n) FROM lines_seconds", [(45,)])

    create_idle_source("pushed")
    push("pushed", 0, 1)
    server.process.send_signal(signal.SIGSTOP)
    time.sleep(IDLE_SECONDS + 1)
    server.process.send_signal(signal.SIGCONT)
    time.sleep(0.3)
    push("pushed", 1, 20)

time.sleep(IDLE_SECONDS + 1)
with Server(PROGRAM, FOLDER) as server:

    @checked
    def outages():
        """neither a frozen server nor one that is down takes that time for idleness"""
        time.sleep(0.3)
        push("pushed", 20, 41)
        until(server, "SELECT sum(n) FROM pushed_seconds", [(41,)])

    @checked
    def kept():
        """a restart keeps the counts of dropped rows, and does not log them again"""
        expect_metrics()
        equal(rows(server, "SELECT stream, late FROM leibrix.operators WHERE late > 0 ORDER BY 1"),
              [("minutes", 1), ("rescued", 1)])
        equal(rows(server, "SELECT * FROM leibrix.operators WHERE rows_in <> emitted + filtered + late + buffered"), [])
        equal((FOLDER / "log").read_text().count("streams.rows_dropped"), 4)

done()
