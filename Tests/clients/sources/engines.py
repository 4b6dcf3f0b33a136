"""What StarRocks, Doris and Trino are sent, at strict stand-ins. Real Trino is in trino_source.py.

  engines.py LEIBRIX FOLDER
"""
import contextlib
import getpass
import re
import socket
import subprocess
import sys
import threading

from check import checked, done, equal
from cloud import Service, listens, until
from imports import catalog, count, load, refused, rows
from own_server import Server
from ports import free_port

program, folder = sys.argv[1:]


class Frontend:
    """MariaDB behind StarRocks' rules: no transactions, none of MySQL's hints, and only queries are prepared."""
    ALLOWED = {3: rb"\s*(SELECT|SET NAMES|SET autocommit)", 22: rb"\s*SELECT"}

    def __init__(self, port):
        self.rejected, self.listener = set(), socket.create_server(("127.0.0.1", 0))
        self.port = self.listener.getsockname()[1]
        threading.Thread(target=self.accept, args=(port,), daemon=True).start()

    def accept(self, port):
        while True:
            ends = self.listener.accept()[0], socket.create_connection(("127.0.0.1", port))
            threading.Thread(target=self.relay, args=(*ends, self.command), daemon=True).start()
            threading.Thread(target=self.relay, args=(*ends[::-1], self.greeting), daemon=True).start()

    def relay(self, source, target, inspect):
        """`inspect` sees the first packet of each exchange."""
        target.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        with contextlib.suppress(OSError), source.makefile("rb") as packets:
            while head := packets.read(4):
                body = bytearray(packets.read(int.from_bytes(head[:3], "little")))
                if head[3] == 0:
                    inspect(body)
                target.sendall(head + body)

    def greeting(self, body):
        """Withdraws the offer of compression, which would hide the statements."""
        if b"MariaDB" in body and body[0] == 10:
            body[body.index(0) + 14] &= ~0x20

    def command(self, body):
        rule = self.ALLOWED.get(body[0])
        if rule and (not re.match(rule, body[1:]) or re.search(rb"SQL_BUFFER_RESULT|/\*\+", body)):
            self.rejected.add(body[1:].decode())
            body[1:2] = b")"


class Trino(Service):
    """Lists one table, after a 429 and some cut connections."""

    def __init__(self, cuts):
        super().__init__()
        self.cuts = cuts

    def answer(self, request):
        if request.time - self.requests[0].time < 1:
            return 429, {"Retry-After": "1"}, b""
        if request.method != "GET":
            return 200, {}, {"id": "q", "nextUri": f"{self.uri}/v1/statement/q/1"}
        self.cuts -= 1
        return None if self.cuts >= 0 else (200, {}, {"id": "q", "data": [["s", "t"]]})


@contextlib.contextmanager
def mariadb():
    port = free_port()
    common = ["--no-defaults", f"--datadir={folder}/my", f"--tmpdir={folder}", f"--user={getpass.getuser()}"]
    subprocess.run(["mariadb-install-db", *common, "--auth-root-authentication-method=normal", "--skip-test-db"],
                   check=True, capture_output=True)
    process = subprocess.Popen(["/usr/sbin/mariadbd", *common, f"--port={port}", "--bind-address=127.0.0.1",
                                f"--socket={folder}/socket"], stderr=subprocess.DEVNULL)
    client = ["mariadb", "--no-defaults", "-uroot", f"-S{folder}/socket", "-e"]
    try:
        until(lambda: listens(port) and not subprocess.run(client + ["SELECT 1"], capture_output=True).returncode)
        yield port, lambda sql: subprocess.run(client + [sql], check=True)
    finally:
        process.kill()
        process.wait()


with Server(program, folder) as server, mariadb() as (port, mysql):
    mysql("CREATE DATABASE shop; CREATE TABLE shop.t (id INT, day DATE, price DECIMAL(9, 2), ok BOOLEAN); "
          "INSERT INTO shop.t VALUES (1, '2024-01-01', 1.5, 1), (2, '2024-02-01', NULL, 0), (3, NULL, 0, 0); "
          "CREATE USER reader IDENTIFIED BY 'old'; GRANT SELECT ON shop.* TO reader")
    LOGIN = {"host": "127.0.0.1", "user": "reader", "password": "old", "database": "shop"}

    @checked
    def _():
        """StarRocks gets only what it takes; a refused look for its Flight port does no harm"""
        frontend = Frontend(port)
        for options, rejected in ({"flight_port": 0}, []), ({}, ["ADMIN SHOW"]):
            source = catalog(server, type="starrocks", port=frontend.port, **LOGIN, **options)
            name = load(server, f"{source}.t WHERE id < 3", time_column="day", granularity="month")
            equal(rows(server, f"SELECT id, price, ok FROM {name} ORDER BY 1"), [(1, 1.5, True), (2, None, False)])
            equal([sql[:10] for sql in frontend.rejected], rejected)

    @checked
    def _():
        """a database's password is rotated"""
        name = load(server, (source := catalog(server, type="mysql", port=port, **LOGIN)) + ".t")
        refused(server, f"ALTER CATALOG {source} SET (password = 'new')", "denied")
        refused(server, f"ALTER CATALOG {source} SET (type = 'postgres')", "type")
        mysql("ALTER USER reader IDENTIFIED BY 'new'; KILL USER reader; DELETE FROM shop.t WHERE id = 1")
        server.execute(f"ALTER CATALOG {source} SET (password = 'new'); REFRESH DATASET {name}")
        equal(count(server, name), 2)

    @checked
    def _():
        """Trino's Retry-After is obeyed, a page is fetched again, and a query that is given up is cancelled"""
        patient, gone = Trino(cuts=1), Trino(cuts=100)
        catalog(server, type="trino", uri=patient.uri, catalog_name="hive")
        equal([request.method for request in patient.requests], ["POST", "POST", "GET", "GET"])
        refused(server, f"CREATE CATALOG x WITH (type = 'trino', uri = '{gone.uri}', catalog_name = 'hive')")
        equal(gone.requests[-1].method, "DELETE")

done()
