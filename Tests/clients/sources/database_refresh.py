"""Refreshes of a database's table: which epochs are kept, and how much the database sends.

database_refresh.py LEIBRIX FOLDER
"""

import contextlib
import glob
import re
import select
import socket
import socketserver
import subprocess
import sys
import threading
from functools import partial

from check import check, checked, done, equal
from cloud import until
from imports import load, refused, rows
from own_server import Server
from source_servers import mariadb, postgres

program, folder = sys.argv[1:3]
ROWS = 730 * 200
# What the queries of the catalog may add to one refresh.
POLL_ROWS = 20


class Relay(socketserver.ThreadingTCPServer):
    """Counts the rows that PostgreSQL copies out, or the bytes that MariaDB sends."""

    daemon_threads = True

    def __init__(self, options):
        self.port, self.sent = int(re.search(r":(\d+)/", options)[1]), 0
        super().__init__(("127.0.0.1", 0), None)
        self.options = options.replace(str(self.port), str(self.server_address[1]))
        threading.Thread(target=self.serve_forever, daemon=True).start()

    def finish_request(self, client, _):
        pending = bytearray()
        with socket.create_connection(("127.0.0.1", self.port)) as far, contextlib.suppress(OSError):
            while data := (ready := select.select([client, far], [], [])[0][0]).recv(65536):
                if ready is far:
                    self.sent += self.copied_rows(pending, data) if "postgres" in self.options else len(data)
                (client if ready is far else far).sendall(data)

    @staticmethod
    def copied_rows(pending, data):
        """CopyData messages. A lone N is the refusal of TLS."""
        pending += data if pending or data != b"N" else b""
        place = found = 0
        while (end := place + 1 + max(int.from_bytes(pending[place + 1 : place + 5]), 4)) <= len(pending):
            found, place = found + (pending[place] == ord("d")), end
        del pending[:place]
        return found


def versions(name):
    return dict(
        rows(server, f"SELECT epoch_id, version FROM leibrix.epochs WHERE dataset = '{name}' AND state = 'READY'")
    )


def reloaded(name, how=""):
    """The number of epochs that a refresh writes."""
    before = versions(name)
    server.execute(f"REFRESH DATASET {name} {how}")
    return len(versions(name).items() - before.items())


def totals(name):
    return tuple(map(int, rows(server, f"SELECT count(*), sum(n) FROM {name}")[0]))


def refreshes_by_period(catalog, execute, relay, **options):
    options |= {"time_column": "t", "granularity": "week"}
    whole = load(server, f"{catalog}.events", **options)
    name = load(server, f"{catalog}.events", refresh_window="7 days", **options)
    count, total = totals(name)

    def sent(sql, epochs):
        """What the refresh after a change transfers."""
        execute(sql)
        relay.sent = 0
        equal(reloaded(name), epochs)
        return relay.sent

    relay.sent = 0
    equal(reloaded(name, "FULL"), len(versions(name)))
    everything = ROWS if catalog == "pg" else relay.sent
    share = sent("INSERT INTO events VALUES ('2023-12-30 12:00:01', 1)", 1) / everything
    print(f"     one new row: {share:.1%} of the table")
    assert share < 0.03
    assert sent("UPDATE events SET n = n + 1 WHERE t = '2023-12-30 12:00:01'", 1) / everything < 0.05
    # A late row, and one that moves from an old period to the newest.
    assert sent("INSERT INTO events VALUES ('2022-03-01 00:00:01', 10)", 1) / everything < 0.05
    assert sent("UPDATE events SET t = '2023-12-30 13:00:00' WHERE t = '2022-03-01 00:00:01'", 2) / everything < 0.06
    sent("INSERT INTO events VALUES (NULL, 100)", 1)
    equal(totals(name), (count + 3, total + 112))
    # Two old rows swap their values, which changes no count and no bound.
    sent("UPDATE events SET n = 2001 - n WHERE n IN (1000, 1001)", 0)
    equal(reloaded(name, "FULL"), len(versions(name)))
    equal((reloaded(whole), reloaded(whole)), (3, 0))
    equal(
        rows(server, f"(TABLE {name} EXCEPT ALL TABLE {whole}) UNION ALL (TABLE {whole} EXCEPT ALL TABLE {name})"), []
    )
    assert "refresh_window = '7 days'" in rows(server, f"SHOW CREATE DATASET {name}")[0][-1]


with Server(program, folder) as server:
    with postgres() as (database, options):
        server.execute(f"CREATE CATALOG pg WITH ({(relay := Relay(options)).options})")
        # A numeric with many digits is read by a query of its own, which no filter is pushed into.
        for time, number, dialect in ("timestamp", "int", "duckdb"), ("timestamptz", "numeric(50, 0)", "postgres"):
            database.execute(f"""DROP TABLE IF EXISTS events; CREATE TABLE events (t {time}, n {number});
                INSERT INTO events SELECT timestamp '2022-01-01' + i * interval '432 s', i
                FROM generate_series(0, {ROWS - 1}) i""")
            check(
                f"PostgreSQL, {time} and {number}",
                partial(refreshes_by_period, "pg", database.execute, relay, dialect=dialect),
            )

        @checked
        def _():
            """values that compare as equal are a change, and a new column reaches old periods"""
            database.execute(
                "CREATE TABLE odd AS SELECT date '2020-01-01' AS d, 0::float8 AS f, interval '1 day' i, ARRAY[1] AS a"
            )
            database.execute("INSERT INTO odd (d) VALUES ('2021-01-01'), ('infinity')")
            name = load(server, "pg.odd")
            windowed = load(server, "pg.odd", time_column="d", granularity="6 hours", refresh_window="1 day")
            for change, epochs in ("f = f", 0), ("f = -f", 1), ("i = '24 hours'", 1), ("a = '{}'", 1):
                database.execute(f"UPDATE odd SET {change} WHERE f IS NOT NULL")
                equal((reloaded(name), reloaded(windowed)), (epochs, 0))
            database.execute("ALTER TABLE odd ADD COLUMN more int DEFAULT 1")
            equal((reloaded(windowed), rows(server, f"SELECT sum(more) FROM {windowed}")), (3, [(3,)]))

        @checked
        def _():
            """a changed table of one epoch is sent no more often than for FULL, and is kept if its rows are the same"""
            database.execute("CREATE TABLE single AS SELECT n, n % 7 AS rest FROM generate_series(1, 5000) n")
            name, relay.sent = load(server, "pg.single"), 0
            equal(reloaded(name, "FULL"), 1)
            full = relay.sent
            for change, epochs in ("rest = 3", 1), ("rest = rest", 0), ("rest = 4", 1):
                # The statistics then show the change before the statement returns.
                database.execute(f"UPDATE single SET {change} WHERE n = 7; SELECT pg_stat_force_next_flush()")
                relay.sent = 0
                equal(reloaded(name), epochs)
                assert 5000 <= relay.sent <= full + POLL_ROWS, (relay.sent, full)
                equal(rows(server, f"TABLE {name} ORDER BY n"), rows(database, "TABLE single ORDER BY n"))
                states = f"SELECT state FROM leibrix.epochs WHERE dataset = '{name}'"
                until(lambda states=states: rows(server, states) == [("READY",)])
                equal(len(glob.glob(f"{server.folder}/data/segments/{name}.*/*")), 1)

        @checked
        def _():
            """after an update the table is sent once, to count and compare, and the changed epoch once more"""
            database.execute("""CREATE TABLE daily AS
                SELECT n, 0 AS v, timestamp '2024-01-01' + n * interval '864 s' AS t FROM generate_series(0, 4999) n""")
            name = load(server, "pg.daily", time_column="t", granularity="day")
            # The row is the first of its day, so its time is a bound of the epoch.
            for change, epochs in ("v = 1", 1), ("t = t + interval '1 s'", 1), ("t = NULL", 2):
                database.execute(f"UPDATE daily SET {change} WHERE n = 100")
                relay.sent = 0
                equal(reloaded(name), epochs)
                assert "NULL" in change or 5100 <= relay.sent < 5200, relay.sent
                equal(rows(server, f"TABLE {name} ORDER BY n"), rows(database, "TABLE daily ORDER BY n"))

        @checked
        def _():
            """refresh_window is refused where it would do nothing"""
            refused(server, "CREATE DATASET x FROM pg.odd WITH (refresh_window = '1 day')", "time column")
            server.execute(f"CREATE CATALOG lake WITH (type = 'parquet', uri = '{folder}')")
            refused(
                server,
                "CREATE DATASET x FROM lake.t WITH (time_column = 'd', granularity = 'day', refresh_window = '1 day')",
                "postgres or mysql",
            )

    with (
        mariadb(f"""CREATE TABLE events (t datetime, n int);
            INSERT INTO events SELECT timestamp '2022-01-01 00:00:00' + INTERVAL seq * 432 SECOND, seq
            FROM seq_0_to_{ROWS - 1}""") as options
    ):
        server.execute(f"CREATE CATALOG my WITH ({(relay := Relay(options)).options})")
        client = ["mariadb", "--no-defaults", "-uroot", "-h127.0.0.1", f"-P{relay.port}", "shop", "-e"]
        check(
            "MariaDB", partial(refreshes_by_period, "my", lambda sql: subprocess.run([*client, sql], check=True), relay)
        )

done()
