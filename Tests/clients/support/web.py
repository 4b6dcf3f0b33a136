"""For tests of the HTTP listener: a client, a certificate, a token issuer, and a cluster of three processes."""
import contextlib
import http.server
import json
import pathlib
import socket
import subprocess
import threading
import time

import jwt
import requests
from cryptography.hazmat.primitives.asymmetric import ec, rsa
from own_server import psycopg
from ports import free_port
from waiting import until as eventually


def free_address():
    return f"127.0.0.1:{free_port()}"


@contextlib.contextmanager
def running(command, log, address):
    """A program, from when it listens at `address`."""
    with open(log, "w") as output, subprocess.Popen(command, stdout=output, stderr=output) as process:
        def listens():
            assert process.poll() is None, pathlib.Path(log).read_text()[-500:]
            with socket.socket() as probe:
                return probe.connect_ex(("127.0.0.1", int(address.split(":")[1]))) == 0

        try:
            eventually(listens)
            yield process
        finally:
            process.terminate()


def certificate(folder):
    """Writes folder/cert.pem for 127.0.0.1. The flags that serve with it."""
    pathlib.Path(folder).mkdir(parents=True, exist_ok=True)
    command = "openssl req -x509 -newkey rsa:2048 -nodes -subj /CN=test -addext subjectAltName=IP:127.0.0.1"
    subprocess.run(f"{command} -keyout key.pem -out cert.pem".split(), cwd=folder, check=True, capture_output=True)
    return ["--tls-cert", f"{folder}/cert.pem", "--tls-key", f"{folder}/key.pem"]


class Client:
    def __init__(self, server, auth=None, token=None, roots=None):
        self.url = f"{'https' if roots else 'http'}://127.0.0.1:{server.http_port}"
        self.session = requests.Session()
        self.session.auth, self.session.verify, self.session.trust_env = auth, roots or True, False
        self.session.headers["Authorization"] = token and f"Bearer {token}"

    def __call__(self, method, path, body=None, **headers):
        return self.session.request(method, self.url + path, json=body, headers=headers, stream=True, timeout=120)

    def query(self, sql, **headers):
        return self("POST", "/query", {"sql": sql}, **headers)

    def rows(self, sql, **headers):
        response = self.query(sql, **headers)
        assert response.ok, response.text
        return response.json()["rows"]


def log_in(server, user="admin", password="p", **options):
    return psycopg.connect(
        host="127.0.0.1", port=server.port, dbname="leibrix", user=user, password=password, autocommit=True, **options)


def check_live_tail(client):
    """Each row of a subscription arrives before the next is inserted."""
    client.rows("CREATE SOURCE ticks (n integer)")
    client.rows("CREATE STREAM doubled AS SELECT n * 2 AS n FROM ticks")
    with client.query("SUBSCRIBE doubled", accept="application/x-ndjson") as response:
        lines = response.iter_lines(chunk_size=None)
        for n in 1, 2:
            client.rows(f"INSERT INTO ticks VALUES ({n})")
            assert json.loads(next(lines))["n"] == n * 2
    eventually(lambda: not client.rows("SELECT 1 FROM leibrix.queries WHERE route = 'stream' AND state = 'running'"))


class Issuer(http.server.ThreadingHTTPServer):
    """Signs whatever a test asks for, and publishes the keys named in `published`."""

    class Handler(http.server.BaseHTTPRequestHandler):
        def do_GET(self):
            issuer = self.server
            discovery = {"issuer": issuer.url, "jwks_uri": f"{issuer.url}/keys", "token_endpoint": issuer.url + "/t"}
            body = json.dumps(issuer.key_set() if self.path == "/keys" else discovery).encode()
            self.send_response_only(503 if issuer.is_down else 200)
            self.send_header("Content-Length", str(len(body)))
            self.end_headers()
            self.wfile.write(body)

        def do_POST(self):
            """Like Okta, refuses a client that names itself both in the header and in the form."""
            form = self.rfile.read(int(self.headers["Content-Length"]))
            body = json.dumps({"id_token": self.server.token(aud="console")}).encode()
            self.send_response_only(401 if ("Authorization" in self.headers) == (b"client_id=" in form) else 200)
            self.send_header("Content-Length", str(len(body)))
            self.end_headers()
            self.wfile.write(body)

    def __init__(self):
        super().__init__(("127.0.0.1", 0), self.Handler)
        self.url = f"http://127.0.0.1:{self.server_port}"
        self.keys = {name: rsa.generate_private_key(65537, 2048) for name in ("first", "second")}
        self.keys["curve"] = ec.generate_private_key(ec.SECP256R1())
        self.published, self.is_down = ["first", "curve"], False
        self.flags = ["--jwt-issuer", self.url, "--jwt-audience", "leibrix", "--jwt-roles-claim", "access.roles"]
        threading.Thread(target=self.serve_forever, daemon=True).start()

    def key_set(self):
        def public(name):
            kind = jwt.algorithms.ECAlgorithm if name == "curve" else jwt.algorithms.RSAAlgorithm
            return {**kind.to_jwk(self.keys[name].public_key(), as_dict=True), "kid": name}

        return {"keys": [public(name) for name in self.published]}

    def token(self, key="first", algorithm="RS256", **changes):
        claims = {"iss": self.url, "aud": "leibrix", "exp": time.time() + 3600, "sub": "ana", "org": "default"}
        claims = {name: value for name, value in (claims | changes).items() if value is not None}
        secret = {"none": None, "HS256": "x" * 32}.get(algorithm, self.keys[key])
        return jwt.encode(claims, secret, algorithm, {"kid": key})


class SmallCluster(contextlib.ExitStack):
    """A master, a worker and a gateway, whose ports are `port` and `http_port`."""

    def __init__(self, program, folder, worker=(), gateway=(), password=None):
        super().__init__()
        self.password = password
        self.program, self.folder, self.worker, self.gateway = program, folder, worker, gateway

    def __enter__(self):
        store, postgres = free_address(), free_address()
        roles = {
            "master": ["--data", f"{self.folder}/m1", "--cluster-name", "m1", "--etcd-peers", f"m1={free_address()}"],
            "worker": ["--data", f"{self.folder}/w1", "--cluster-name", "w1", "--pg", "127.0.0.1:0", *self.worker],
            "gateway": ["--pg", postgres, *self.gateway],
        }
        roles["worker"].append("--cluster-standby=false")
        with contextlib.ExitStack() as started:
            for role, flags in roles.items():
                address = free_address()
                command = [self.program, role, "--cluster-store", store, "--http", address, *flags]
                started.enter_context(running(command, f"{self.folder}/{role}.log", address))
            self.port, self.http_port = (int(text.split(":")[1]) for text in (postgres, address))
            if self.password:
                eventually(self.set_password)
            eventually(lambda: Client(self, self.password and ("admin", self.password)).query("SELECT 1").ok)
            self.push(started.pop_all())
        return self

    def set_password(self):
        with contextlib.suppress(psycopg.Error), log_in(self, password=self.password) as connection:
            return connection.execute(f"ALTER USER admin PASSWORD '{self.password}'")
