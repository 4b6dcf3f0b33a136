"""Object stores and catalogs on loopback: SeaweedFS, and strict stand-ins for services that cannot run here."""
import base64
import email.utils
import hashlib
import hmac
import http.client
import http.server
import json
import os
import pathlib
import re
import select
import socket
import ssl
import subprocess
import sys
import threading
import time
import urllib.parse
from xml.sax.saxutils import escape

from waiting import until

WEED = pathlib.Path(__file__).parents[3] / ".deps/seaweedfs/bin/weed"
KEYS = {name: f"{name}-secret" for name in ("first", "second", "server", "vended")}


def skip(reason):
    print(f"skipped: {reason}\n0 passed, 0 failed")
    sys.exit(0)


def isolate(keeping=()):
    """Runs the script again in a network namespace with loopback alone, so that no mistake can reach a cloud."""
    if "LAKE_TEST_NAMESPACE" in os.environ:
        subprocess.run(["ip", "link", "set", "lo", "up"], check=True)
        return
    unshare = ["unshare", "--net"] + (["--map-root-user"] if os.getuid() else [])
    if subprocess.run(unshare + ["true"]).returncode:
        skip("network namespaces are not available")
    environment = {"PATH": os.environ["PATH"] + ":/usr/sbin", "PYTHONPATH": os.path.dirname(__file__),
                   "PYTHONDONTWRITEBYTECODE": "1", "HOME": "/nonexistent", "LAKE_TEST_NAMESPACE": "1",
                   "AWS_EC2_METADATA_DISABLED": "true"}
    environment.update({name: os.environ[name] for name in keeping if name in os.environ})
    os.execvpe("unshare", unshare + [sys.executable, "-u"] + sys.argv, environment)


def listens(port):
    with socket.socket() as probe:
        return probe.connect_ex(("127.0.0.1", port)) == 0


def self_signed(folder):
    """A server's TLS context, and its certificate's path."""
    command = "openssl req -x509 -newkey rsa:2048 -nodes -subj /CN=test -addext subjectAltName=IP:127.0.0.1"
    subprocess.run(f"{command} -keyout key.pem -out cert.pem".split(), cwd=folder, check=True, capture_output=True)
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain(f"{folder}/cert.pem", f"{folder}/key.pem")
    return context, f"{folder}/cert.pem"


class Seaweed:
    """S3 that checks signatures, and an Iceberg REST catalog. The ports are free: the namespace is the test's own."""
    S3, REST = 8333, 8181
    PROPERTIES = {"s3.endpoint": f"http://127.0.0.1:{S3}", "s3.access-key-id": "first",
                  "s3.secret-access-key": KEYS["first"], "s3.region": "us-east-1"}

    def __init__(self, folder):
        os.makedirs(folder)
        identities = [{"name": key, "credentials": [{"accessKey": key, "secretKey": secret}],
                       "actions": ["Admin", "Read", "Write", "List"]} for key, secret in KEYS.items()]
        pathlib.Path(folder, "s3.json").write_text(json.dumps({"identities": identities}))
        # Its parts talk through sockets in /tmp that are named after their ports, and all namespaces share those.
        first = 20000 + os.getpid() % 3000 * 4
        self.grpc_ports = {part: first + index for index, part in enumerate(("master", "volume", "filer", "s3"))}
        sockets = [f"-{part}.port.grpc={port}" for part, port in self.grpc_ports.items()]
        sockets += [f"-{part}.localSocket={folder}/{part}.sock" for part in ("filer", "s3")]
        self.process = subprocess.Popen(
            [WEED, "server", f"-dir={folder}", "-ip=127.0.0.1", "-s3", f"-s3.port={self.S3}",
             f"-s3.port.iceberg={self.REST}", "-s3.config=s3.json", "-master.volumeSizeLimitMB=64", "-volume.max=50",
             "-master.peers=none", *sockets],
            cwd=folder, stdout=open(f"{folder}/log", "w"), stderr=subprocess.STDOUT)

    def __enter__(self):
        until(lambda: self.process.poll() is not None or listens(self.S3) and listens(self.REST))
        return self

    def __exit__(self, *error):
        self.process.kill()
        self.process.wait()
        for part, port in self.grpc_ports.items():
            pathlib.Path(f"/tmp/seaweedfs-{part}-grpc-{port}.sock").unlink(missing_ok=True)

    def client(self, service):
        import boto3
        return boto3.client(service, endpoint_url=self.PROPERTIES["s3.endpoint"], region_name="us-east-1",
                            aws_access_key_id="first", aws_secret_access_key=KEYS["first"])


class Service:
    """An HTTP server that records its requests. `answer` returns status, headers and body, or None to hang up."""

    def __init__(self, tls=None):
        service, self.requests = self, []

        class Handler(http.server.BaseHTTPRequestHandler):
            protocol_version, disable_nagle_algorithm = "HTTP/1.1", True

            def do_GET(self):
                request = Request(self)
                service.requests.append(request)
                answer = service.answer(request)
                if answer is None:
                    self.close_connection = True
                    return
                status, headers, body = answer
                body = body if isinstance(body, bytes) else json.dumps(body).encode()
                self.send_response_only(status)
                for name, value in {"Content-Length": len(body), **headers}.items():
                    self.send_header(name, value)
                self.end_headers()
                self.wfile.write(b"" if self.command == "HEAD" else body)

            do_HEAD = do_POST = do_PUT = do_DELETE = do_GET

        server = http.server.ThreadingHTTPServer(("127.0.0.1", 0), Handler)
        # With the default backlog of five, connections that are opened side by side wait for seconds.
        server.socket.listen(128)
        self.address = f"127.0.0.1:{server.server_port}"
        self.uri = f"{'https' if tls else 'http'}://{self.address}"
        if tls:
            server.socket = tls.wrap_socket(server.socket, server_side=True)
        threading.Thread(target=server.serve_forever, daemon=True).start()


class Request:
    def __init__(self, handler):
        self.method, self.target, self.headers = handler.command, handler.path, handler.headers
        self.path, _, query = handler.path.partition("?")
        self.query = dict(urllib.parse.parse_qsl(query, keep_blank_values=True))
        self.body = handler.rfile.read(int(handler.headers.get("Content-Length", 0)))
        self.authorization = handler.headers.get("Authorization", "")
        self.key = self.authorization.partition("Credential=")[2].partition("/")[0]
        self.time, self.client = time.monotonic(), handler.client_address

    def is_signed_for(self, service, region):
        """Whether botocore computes the same Signature Version 4."""
        from botocore import auth, awsrequest, credentials
        signed = re.search(r"SignedHeaders=(\S+), ?Signature=(\w+)", self.authorization)
        if not signed or self.key not in KEYS:
            return False
        copy = awsrequest.AWSRequest(self.method, f"http://{self.headers['Host']}{self.target}",
                                     {name: self.headers[name] for name in signed[1].split(";")}, self.body)
        copy.context["timestamp"] = self.headers["x-amz-date"]
        signer = auth.SigV4Auth(credentials.Credentials(self.key, KEYS[self.key]), service, region)
        return signer.signature(signer.string_to_sign(copy, signer.canonical_request(copy)), copy) == signed[2]


class Recorder(Service):
    """A proxy before SeaweedFS."""

    def answer(self, request):
        store = http.client.HTTPConnection("127.0.0.1", Seaweed.S3)
        store.request(request.method, request.target, headers=dict(request.headers))
        reply = store.getresponse()
        return reply.status, {k: v for k, v in reply.getheaders() if k != "Transfer-Encoding"}, reply.read()


class RESTCatalog(Service):
    """The reading half of Iceberg's REST specification over a pyiceberg catalog, with OAuth or SigV4 if asked."""

    def __init__(self, catalog, scope=None, signing=None, config=None, credentials=(), prefix="p", tls=None):
        super().__init__(tls)
        self.catalog, self.scope, self.signing, self.prefix = catalog, scope, signing, prefix
        self.config, self.credentials, self.token = config or {}, credentials, "token"

    def answer(self, request):
        status, body = self.route(request)
        if isinstance(body, str):
            body = {"error": {"message": body, "type": body, "code": status}}
        return status, {}, body

    def route(self, request):
        if request.path == "/v1/oauth/tokens":
            if dict(urllib.parse.parse_qsl(request.body.decode())).get("scope") != self.scope:
                return 400, {"error": "invalid_scope"}
            return 200, {"access_token": self.token, "token_type": "bearer", "expires_in": 3600}
        if self.scope and request.authorization != f"Bearer {self.token}":
            return 401, "NotAuthorizedException"
        if self.signing and not request.is_signed_for(*self.signing):
            return 403, "InvalidSignatureException"
        return self.serve(request)

    def serve(self, request):
        if request.path == "/v1/config":
            return 200, {"defaults": {}, "overrides": {"prefix": self.prefix}}
        match urllib.parse.unquote(request.path).removeprefix(f"/v1/{urllib.parse.unquote(self.prefix)}/").split("/"):
            case ["namespaces"]:
                parent = tuple(filter(None, request.query.get("parent", "").split("\x1f")))
                return 200, {"namespaces": self.catalog.list_namespaces(parent)}
            case ["namespaces", space]:
                return 200, {"namespace": space.split("\x1f")}
            case ["namespaces", space, "tables"]:
                names = self.catalog.list_tables(tuple(space.split("\x1f")))
                page = int(request.query.get("pageToken", 0))
                return 200, {"identifiers": [{"namespace": name[:-1], "name": name[-1]} for name in names[page:][:1]],
                             "next-page-token": str(page + 1) if page + 1 < len(names) else None}
            case ["namespaces", space, "tables", name] if self.catalog.table_exists((*space.split("\x1f"), name)):
                table = self.catalog.load_table((*space.split("\x1f"), name))
                return 200, {"metadata-location": table.metadata_location, "config": self.config,
                             "metadata": json.loads(table.metadata.model_dump_json()),
                             "storage-credentials": self.credentials}
        return 404, "NoSuchTableException"


class RESTGateway(RESTCatalog):
    """SeaweedFS's catalog, which also commits, behind the same sign-in and with vended credentials."""

    def serve(self, request):
        catalog = http.client.HTTPConnection("127.0.0.1", Seaweed.REST)
        catalog.request(request.method, request.target, request.body, {"Content-Type": "application/json"})
        reply = catalog.getresponse()
        body = json.loads(reply.read())
        if "metadata" in body and request.headers.get("X-Iceberg-Access-Delegation") == "vended-credentials":
            body["config"] = self.config
        return reply.status, body


class Tunnel:
    """An HTTP proxy that opens tunnels to one service of the test, and records the requests for them."""

    def __init__(self, service, tls=None):
        requests = self.requests = []

        class Handler(http.server.BaseHTTPRequestHandler):
            def do_CONNECT(self):
                requests.append((self.path, self.headers["Proxy-Authorization"]))
                self.send_response_only(200)
                self.end_headers()
                with socket.create_connection(service.address.split(":")) as far:
                    other = {far: self.connection, self.connection: far}
                    while data := (ready := select.select(other, [], [])[0][0]).recv(65536):
                        other[ready].sendall(data)

        server = http.server.ThreadingHTTPServer(("127.0.0.1", 0), Handler)
        self.address = f"127.0.0.1:{server.server_port}"
        if tls:
            server.socket = tls.wrap_socket(server.socket, server_side=True)
        threading.Thread(target=server.serve_forever, daemon=True).start()


class AzureBlobs(Service):
    """List Blobs and Get Blob over a folder of containers, with a Shared Key, or that key as a SAS signature."""
    ACCOUNT, KEY = "account", base64.b64encode(b"the account's key").decode()
    SIGNED = ("Content-Encoding Content-Language Content-Length Content-MD5 Content-Type Date If-Modified-Since "
              "If-Match If-None-Match If-Unmodified-Since Range").split()

    def __init__(self, folder, tls=None):
        super().__init__(tls)
        self.folder, self.page_keys = pathlib.Path(folder), 5000

    def signature(self, request):
        lines = [request.method] + [request.headers.get(name, "").removeprefix("0") for name in self.SIGNED]
        lines += sorted(f"{k.lower()}:{v}" for k, v in request.headers.items() if k.lower().startswith("x-ms-"))
        lines += [f"/{self.ACCOUNT}{request.path}"] + sorted(f"{k}:{v}" for k, v in request.query.items())
        digest = hmac.digest(base64.b64decode(self.KEY), "\n".join(lines).encode(), hashlib.sha256)
        return f"SharedKey {self.ACCOUNT}:{base64.b64encode(digest).decode()}"

    def properties(self, file):
        return {"Last-Modified": email.utils.formatdate(file.stat().st_mtime, usegmt=True),
                "Etag": f"0x{file.stat().st_mtime_ns:X}", "Content-Length": file.stat().st_size}

    def page(self, container, query):
        prefix, entries = query.get("prefix", ""), {}
        for file in filter(pathlib.Path.is_file, container.rglob("*")):
            name = str(file.relative_to(container))
            head, slash, _ = name.removeprefix(prefix).partition("/")
            if name.startswith(prefix):
                entries |= {prefix + head + slash: None} if slash and query.get("delimiter") else {name: file}
        names = [name for name in sorted(entries) if name.encode().hex() >= query.get("marker", "")]
        most, items = min(int(query.get("maxresults", 5000)), self.page_keys), ""
        for name in names[:most]:
            if entries[name] is None:
                items += f"<BlobPrefix><Name>{escape(name)}</Name></BlobPrefix>"
                continue
            properties = "".join(f"<{k}>{v}</{k}>" for k, v in self.properties(entries[name]).items())
            items += (
                f"<Blob><Name>{escape(name)}</Name><Properties><Content-Type>binary</Content-Type>{properties}"
                "<BlobType>BlockBlob</BlobType></Properties></Blob>"
            )
        marker = f"<NextMarker>{names[most].encode().hex()}</NextMarker>" if names[most:] else "<NextMarker/>"
        return f"<EnumerationResults><Blobs>{items}</Blobs>{marker}</EnumerationResults>"

    def answer(self, request):
        if request.authorization != self.signature(request) and request.query.get("sig") != self.KEY:
            return 403, {"x-ms-error-code": "AuthenticationFailed"}, b""
        path = self.folder / urllib.parse.unquote(request.path).removeprefix(f"/{self.ACCOUNT}/")
        if request.query.get("comp") == "list":
            return 200, {}, self.page(path, request.query).encode()
        if not path.is_file():
            return 404, {"x-ms-error-code": "BlobNotFound"}, b""
        headers, body = self.properties(path), path.read_bytes()
        headers |= {"x-ms-blob-type": "BlockBlob", "x-ms-creation-time": headers["Last-Modified"],
                    "x-ms-server-encrypted": "true"}
        if not (wanted := request.headers.get("x-ms-range") or request.headers.get("Range")):
            return 200, headers, body
        first, last = map(int, re.findall(r"\d+", wanted))
        part = body[first:last + 1]
        return 206, headers | {"Content-Length": len(part),
                               "Content-Range": f"bytes {first}-{first + len(part) - 1}/{len(body)}"}, part
