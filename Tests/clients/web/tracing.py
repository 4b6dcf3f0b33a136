"""Traces as a real OTLP receiver (rotel) shows them. usage: tracing.py LEIBRIX FOLDER"""
import http.server
import os
import pathlib
import re
import secrets
import sys
import threading

import requests
import rotel
from check import checked, done, equal
from own_server import Server, parquet_lake
from web import Client, SmallCluster, eventually, free_address, log_in, running

program, folder = sys.argv[1:]
os.makedirs(folder, exist_ok=True)
address, log = free_address(), pathlib.Path(folder, "spans")
FLAGS = ["--otel-endpoint", f"http://{address}"]
CLIENT_SPAN = "00f067aa0ba902b7"
RECEIVER = [
    f"{rotel.__path__[0]}/rotel-agent", "start", "--otlp-grpc-endpoint", free_address(),
    "--otlp-http-endpoint", address, "--exporter", "blackhole",
    "--debug-log", "traces", "--debug-log-verbosity", "detailed",
]


class BusyAtFirst(http.server.BaseHTTPRequestHandler):
    """Stands before the receiver, and refuses the first export of each process."""

    refused = set()

    def do_POST(self):
        body = self.rfile.read(int(self.headers["Content-Length"]))
        role, status = re.search(rb"leibrix-\w+", body)[0], 503
        if role in self.refused:
            with requests.Session() as session:
                session.trust_env = False
                headers = {"Content-Type": "application/json"}
                status = session.post(f"http://{address}{self.path}", body, headers=headers).status_code
        self.refused.add(role)
        self.send_response_only(status)
        self.send_header("Content-Length", "0")
        self.end_headers()


def new_parent(flags="01"):
    return f"00-{secrets.token_hex(16)}-{CLIENT_SPAN}-{flags}"


def spans(traceparent):
    """By the id of their parent."""
    found = {}
    for resource in log.read_text().split("ResourceSpans #")[1:]:
        for text in resource.split("Span #")[1:]:
            fields = dict(re.findall(r"^ *(Trace ID|Parent ID|ID|Name) *: (.*)$", text, re.M))
            if fields.get("Trace ID") == traceparent[3:35]:
                found[fields["Parent ID"]] = fields | {"role": re.search(r"leibrix-(\w+)", resource)[1], "text": text}
    return found


def expect_chain(traceparent, *names):
    """Each span is the child of the one before, and the first the client's. Returns the last one's text."""
    eventually(lambda: len(spans(traceparent)) >= len(names), 60)
    span = {"ID": CLIENT_SPAN}
    for name in names:
        span = spans(traceparent)[span["ID"]]
        equal(f"{span['role']} {span['Name']}", name)
    return span["text"]


with running(RECEIVER, log, address) as receiver:
    busy = http.server.ThreadingHTTPServer(("127.0.0.1", 0), BusyAtFirst)
    threading.Thread(target=busy.serve_forever, daemon=True).start()
    flags = ["--otel-endpoint", f"http://127.0.0.1:{busy.server_port}"]
    with SmallCluster(program, folder, worker=flags, gateway=flags) as cluster:
        @checked
        def _():
            """an HTTP request is one trace across gateway and worker, without its constants, though exports fail"""
            unsampled, parent = new_parent("00"), new_parent()
            for traceparent in unsampled, "00-bad", parent:
                Client(cluster).rows("SELECT 'private', count(*) FROM range(3)", traceparent=traceparent)
            assert "range" in expect_chain(parent, "gateway POST /query", "worker SELECT")
            # After a timeout a span may arrive twice.
            equal(len(set(re.findall(r"^ *ID *: (.*)$", log.read_text(), re.M))), 2)
            assert "private" not in log.read_text()

        @checked
        def _():
            """so is a statement with a traceparent comment, simple or prepared; a string stays as it is"""
            connection = log_in(cluster)
            for prepare in False, True:
                parent = new_parent()
                connection.execute(f"SELECT 1 /*app='x',traceparent='{parent}'*/;", prepare=prepare)
                expect_chain(parent, "gateway relay", "worker SELECT")
            text = f"/*traceparent='{new_parent()}'*/"
            equal(connection.execute(f"SELECT $${text}$$").fetchone(), (text,))

    with Server(program, folder, *FLAGS, "--otel-sample-ratio", "1") as server:
        @checked
        def _():
            """a trace goes on in a tenant's process, and names an error by its code"""
            server.tenant("acme")
            parent = new_parent()
            Client(server, ("acme", "p")).query("SELECT ('private' || i)::int FROM range(3) r(i)", traceparent=parent)
            assert "22P02" in expect_chain(parent, "server POST /query", "tenant SELECT")
            assert "private" not in log.read_text()

        @checked
        def _():
            """statements without a parent are sampled by the ratio"""
            server.execute("SELECT 1 AS without_parent")
            eventually(lambda: "without_parent" in log.read_text())

        @checked
        def _():
            """a statement that the source answers has a span for it"""
            small = server.tenant("small", f"folders = ['{folder}/lake'], max_epochs = 1")
            small.execute(parquet_lake(f"{folder}/lake"))
            small.execute("CREATE DATASET beyond_quota FROM lake.t WITH (fallback = true)")
            parent = new_parent()
            small.execute(f"SET otel.traceparent = '{parent}'")
            equal(small.execute("SELECT count(*) FROM beyond_quota").fetchone(), (200_000,))
            assert "beyond_quota" in expect_chain(parent, "tenant SELECT", "tenant source")

        @checked
        def _():
            """statements go on without the receiver, and the log counts what is lost"""
            receiver.kill()
            receiver.wait()
            equal(Client(server).rows("SELECT 1"), [[1]])
            eventually(lambda: "tracing.dropped" in pathlib.Path(folder, "log").read_text())

done()
