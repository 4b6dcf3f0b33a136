"""What an orchestrator needs of `serve`: renewed certificates, probes that get through, and a true /ready.

usage: orchestrated_server.py LEIBRIX FOLDER
"""
import base64
import contextlib
import json
import resource
import select
import signal
import socket
import sys

import lakes
from certificates import Authority, SecretVolume, shown
from check import checked, done, equal
from own_cluster import get, one, read, until
from own_server import Server

PROGRAM, FOLDER = sys.argv[1:3]
TENANTS = [f"t{number}" for number in range(4)]
resource.setrlimit(resource.RLIMIT_NOFILE, (4096, resource.getrlimit(resource.RLIMIT_NOFILE)[1]))
authority = Authority("authority")
secret = SecretVolume(f"{FOLDER}/tls", authority.issue())
server = Server(
    PROGRAM, f"{FOLDER}/server", "--tls-cert", secret.path / "tls.crt", "--tls-key", secret.path / "tls.key",
    "--mysql", "127.0.0.1:0", "--flight", "127.0.0.1:0", "--max-connections", "400",
)


def port(name):
    return int(json.loads(read(f"{server.folder}/ready"))[name].split(":")[-1])


def certificates():
    protocols = {"pg": "postgresql", "http": "http/1.1", "flight": "h2", "mysql": "mysql"}
    return {shown(port(name), protocol) for name, protocol in protocols.items()}


def metric(name):
    return next(int(line.split()[1]) for line in get(port("http"), "/metrics")[1].splitlines() if line.startswith(name))


def events(name):
    return read(f"{server.folder}/log").count(f'"{name}"')


@contextlib.contextmanager
def connections(name, count, first_bytes=b""):
    with contextlib.ExitStack() as stack:
        made = [stack.enter_context(socket.create_connection(("127.0.0.1", port(name)))) for _ in range(count)]
        for connection in made:
            with contextlib.suppress(OSError):  # It may have been evicted already.
                connection.sendall(first_bytes)
        yield made


with server:
    for tenant in TENANTS:
        server.tenant(tenant).execute("CREATE SOURCE events (n int)")

    @checked
    def _():
        """every listener shows a renewed certificate, open sessions go on, and channel binding holds"""
        session = server.connect("t0")
        secret.update(renewed := authority.issue())
        until(lambda: certificates() == {renewed["tls.crt"]})
        equal(one(session, "SELECT 1"), 1)
        options = {"sslmode": "verify-full", "sslrootcert": str(secret.path / "ca.crt"), "channel_binding": "require"}
        lakes.psycopg.connect(host="127.0.0.1", port=port("pg"), user="t0", password="p", dbname="leibrix", **options)

    @checked
    def _():
        """bad files are reported, also at each SIGHUP, and the old certificate stays until good ones come"""
        old, expiry, good = certificates(), metric("leibrix_tls_expiry_seconds"), authority.issue(days=2)
        for files in [
            {**good, "tls.crt": good["tls.crt"][:200]},
            {**good, "tls.key": authority.issue()["tls.key"]},
            authority.issue(days=-1),
            {"tls.crt": good["tls.crt"]},
        ]:
            secret.update(files)
            for _ in range(2):
                before = events("tls.reload-failed")
                server.process.send_signal(signal.SIGHUP)
                until(lambda before=before: events("tls.reload-failed") > before)
            equal((certificates(), metric("leibrix_tls_reload_failures")), (old, 1))
        secret.update(good)
        server.process.send_signal(signal.SIGHUP)
        until(lambda: metric("leibrix_tls_reload_failures") == 0)
        equal(certificates(), {good["tls.crt"]})
        assert metric("leibrix_tls_expiry_seconds") > expiry

    @checked
    def _():
        """HTTP connections that are silent, half sent or kept alive keep out neither probes nor statements"""
        for first_bytes in b"", b"\x16", b"GET /health HT", b"GET /health HTTP/1.1\r\nHost: a\r\n\r\n":
            with connections("http", 600, first_bytes):
                equal(get(port("http"), "/ready")[0], 200)
                equal(get(port("http"), "/query", "t0:p", {"sql": "SELECT 1"})[0], 200)

    @checked
    def _():
        """connections that never log in keep nobody from the other protocols, and cost no session"""
        session, expected = server.connect("t0"), certificates()
        for name, count in ("pg", 500), ("mysql", 450), ("flight", 1050):
            with connections(name, count):
                equal(certificates(), expected)
                equal(one(server.connect("t1"), "SELECT 1"), 1)
        equal(one(session, "SELECT 1"), 1)

    @checked
    def _():
        """one user's running requests leave room for probes and other users, and are not evicted"""
        server.execute("CREATE USER busy PASSWORD 'p'")
        server.execute("SELECT pg_advisory_lock(1)")
        body = json.dumps({"sql": "SELECT pg_advisory_xact_lock_shared(1)"})
        login = base64.b64encode(b"busy:p").decode()
        head = f"Host: a\r\nAuthorization: Basic {login}\r\nContent-Type: application/json"
        request = f"POST /query HTTP/1.1\r\n{head}\r\nContent-Length: {len(body)}\r\n\r\n{body}"
        with connections("http", 257, request.encode()) as waiting:
            answers = select.poll()
            for connection in waiting:
                answers.register(connection, select.POLLIN)
            [(descriptor, _)] = answers.poll(120_000)
            [refused] = [connection for connection in waiting if connection.fileno() == descriptor]
            assert b"too many HTTP requests" in (answer := refused.recv(4096)), answer
            with connections("http", 600):
                equal(get(port("http"), "/health")[0], 200)
                equal(get(port("http"), "/query", "t0:p", {"sql": "SELECT 1"})[0], 200)
            server.execute("SELECT pg_advisory_unlock(1)")
            equal({c.recv(12) for c in waiting if c is not refused}, {b"HTTP/1.1 200"})


@checked
def _():
    """after a start /ready waits for the tenants that have work of their own"""
    before = events("tenant.started")
    with server:
        until(lambda: get(port("http"), "/ready")[0] == 200)
        equal(events("tenant.started") - before, len(TENANTS))


done()
