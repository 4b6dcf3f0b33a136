"""What somebody meets in the first hour: the shell at a terminal, HTTP, messages, and what commands leave behind.

  server_newcomers.py LEIBRIX FOLDER
"""
import http.client
import json
import os
import pty
import re
import select
import signal
import socket
import subprocess
import sys
import time

from own_server import Server, refusal

from check import checked, done, equal

program, folder = sys.argv[1:]
# As Kubernetes sets them for a Service named leibrix.
os.environ.update(LEIBRIX_PORT="tcp://127.0.0.1:5433", LEIBRIX_SERVICE_HOST="127.0.0.1")
os.makedirs(f"{folder}/none")


def request(path, body=None, **headers):
    connection = http.client.HTTPConnection("127.0.0.1", server.http_port)
    connection.request("POST" if body else "GET", path, body and json.dumps(body), {"Content-Type": "application/json", **headers})
    answer = connection.getresponse()
    return answer.status, answer.read().decode()


def read_until(terminal, pattern):
    shown = ""
    while not re.search(pattern, shown, re.S):
        assert select.select([terminal], [], [], 30)[0], f"{pattern} is not in {shown!r}"
        shown += os.read(terminal, 65536).decode(errors="replace")


with Server(program, folder, "--extensions", f"{folder}/none") as server:
    @checked
    def _():
        """a server without extensions, among Kubernetes' variables, serves tables and says what a source lacks"""
        server.execute("CREATE TABLE t (id int PRIMARY KEY); INSERT INTO t VALUES (1); CREATE USER ana PASSWORD 'p'; GRANT admin TO ana")
        error = refusal(server, f"CREATE CATALOG c WITH (type = 'iceberg', uri = 'file://{folder}/none'); CREATE DATASET d FROM c.a.b")
        assert "extension" in str(error), error

    @checked
    def _():
        r"""the shell asks for a password, and knows help, \c, \copy, \d with keys, and exit"""
        shell, terminal = pty.fork()
        if shell == 0:
            os.execv(program, [program, "sql", f"postgres://ana@127.0.0.1:{server.port}/leibrix"])
        read_until(terminal, "assword")
        for typed, answer in ("p", ""), ("help", r"\\copy"), (r"\c leibrix", "onnected"), (rf"\copy t to '{folder}/t.txt'", "COPY 1"), (r"\d t", "t_pkey"):
            os.write(terminal, typed.encode() + b"\n")
            read_until(terminal, answer + r".*[>#] $")
        os.write(terminal, b"exit\n")
        equal(os.waitpid(shell, 0)[1], 0)

    @checked
    def _():
        """HTTP has numbers as texts and JSON as JSON, refuses what needs a session, answers Expect, and names http_origins"""
        body = request("/query", {"sql": "SELECT 9007199254740993, '[1]'::json, '[1]'::jsonb", "numbers": "text"})[1]
        equal(json.loads(body)["rows"], [["9007199254740993", [1], [1]]])
        assert all(request("/query", {"sql": sql})[0] >= 400 for sql in ("BEGIN", "SET search_path = x"))
        assert "http_origins" in request("/query", {"sql": "SELECT 1"}, Origin="https://example.org")[1]
        with socket.create_connection(("127.0.0.1", server.http_port), 30) as raw:
            raw.sendall(b"POST /query HTTP/1.1\r\nHost: localhost\r\nContent-Type: application/json\r\nContent-Length: 20\r\nExpect: 100-continue\r\n\r\n")
            equal(raw.recv(12), b"HTTP/1.1 100")

    @checked
    def _():
        """messages name the way out, a repeated flag is an error, and no gauge ends in _total"""
        assert "OFFSET" in str(refusal(server, "SELECT 1 LIMIT 5, 10")) and "TABLE" in str(refusal(server, "DROP TABEL x"))
        equal(subprocess.run([program, "check-config", "--data", "a", "--data", "b"], capture_output=True).returncode, 2)
        equal(re.findall(r"TYPE \w+_total gauge", request("/metrics")[1]), [])


@checked
def _():
    """git ignores the demo's folder, and a benchmark that is ended takes its server along"""
    subprocess.run(["git", "check-ignore", "-q", "leibrix-demo/data"], check=True)
    for ending in signal.SIGTERM, signal.SIGHUP:
        bench = subprocess.Popen([program, "bench", "connections", "--scale", "0.01"], cwd=folder, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
        while not (children := subprocess.run(["pgrep", "-P", str(bench.pid), "-f", " serve "], capture_output=True).stdout.split()):
            assert bench.poll() is None
            time.sleep(0.02)
        child = os.pidfd_open(int(children[0]))
        bench.send_signal(ending)
        bench.wait()
        assert select.select([child], [], [], 60)[0], f"process {children[0]} outlives {ending.name}"


done()
