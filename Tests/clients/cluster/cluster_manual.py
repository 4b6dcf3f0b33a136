"""The configurations of docs/operate/cluster.md, run on one host. usage: cluster_manual.py PROGRAM FOLDER"""
import os
import re
import subprocess
import sys
from pathlib import Path

from check import checked, done, equal
from containers import ROOT
from own_cluster import failure, free_ports, get, one, psycopg, until

program, folder = sys.argv[1], Path(sys.argv[2])
manual = (ROOT / "docs/operate/cluster.md").read_text()
files = dict(re.findall(r"```yaml\n# /etc/leibrix/(\w+)\.yaml\n(.*?)```", manual, re.DOTALL))
free, ports = free_ports(12), {}


def local(text):
    """One master in place of three. The IPv6 form of 127.0.0.1 binds loopback, but counts as beyond it."""
    text = re.sub(r",(m\d=)?10\.0\.0\.[23]:\d+", "", text)

    def address(match):
        port = ports[match[1]] = ports.get(match[1]) or free.pop()
        return f"127.0.0.1:{port}" if match[1] in ("2379", "2380") else f'"[::ffff:127.0.0.1]:{port}"'

    return re.sub(r"/(var/lib|etc/leibrix)/", f"{folder}/", re.sub(r"10\.0\.0\.1:(\d+)", address, text))


def connect():
    return psycopg.connect(f"host=127.0.0.1 port={ports['5433']} user=admin password=p dbname=leibrix", autocommit=True)


(folder / "admin-password").write_text("p")
processes = {}
try:
    for role, text in files.items():
        (folder / f"{role}.yaml").write_text(local(text))
        with open(folder / f"{role}.log", "w") as log:
            command = [program, role, "--config", folder / f"{role}.yaml", "--reactors", "1"]
            # The dynamic linker then tells when it runs the libraries' exit handlers.
            environment = {**os.environ, "LD_DEBUG": "files", "LD_DEBUG_OUTPUT": str(folder / "linker")}
            processes[role] = subprocess.Popen(command, stdout=log, stderr=log, env=environment)

    @checked
    def _():
        """all three roles start, and serve a table"""
        equal(list(files), ["master", "worker", "gateway"])
        assert all(re.search(r"^http: ", text, re.MULTILINE) for text in files.values())
        until(lambda: any(p.poll() is not None for p in processes.values()) or not failure(connect))
        for role, process in processes.items():
            assert process.poll() is None, (folder / f"{role}.log").read_text()[-500:]
        connect().execute("CREATE TABLE t AS SELECT 7 AS n")
        equal(one(connect(), "TABLE t"), 7)

    @checked
    def _():
        """a dataset that cannot load keeps a worker from /ready, but not from the probe for orchestrators"""
        web = ports["8082"]
        until(lambda: get(web, "/ready?exclude=datasets")[0] == 200)
        (folder / "lake").mkdir()
        (folder / "lake/t.csv").write_text("v\nx\n")
        connect().execute(f"CREATE CATALOG lake WITH (type = 'files', uri = '{folder}/lake')")
        connect().execute("CREATE DATASET broken FROM lake.t WHERE v::int > 0")
        until(lambda: get(web, "/ready")[0] == 503)
        equal(get(web, "/ready?exclude=datasets")[0], 200)

    @checked
    def _():
        """pg_database_size tells each database's own size, from any of them"""
        admin = connect()
        admin.execute("CREATE DATABASE empty")
        admin.execute("CREATE DATABASE filled")
        with psycopg.connect(admin.info.dsn, dbname="filled", password="p", autocommit=True) as filled:
            filled.execute("CREATE TABLE t AS SELECT md5(i::text) FROM generate_series(1, 20000) i")
            sql = "SELECT datname, pg_database_size(oid) FROM pg_database WHERE pg_database_size(datname) >= 0"
            sizes = dict(admin.execute(sql).fetchall())
            equal(dict(filled.execute(sql).fetchall()), sizes)
        assert sizes["empty"] < sizes["leibrix"] < sizes["filled"], sizes
        equal(failure(admin.execute, "SELECT pg_database_size('none')").sqlstate, "3D000")

    @checked
    def _():
        """each role ends without running exit handlers beside its threads"""
        for process in reversed(processes.values()):
            process.terminate()
            equal(process.wait(), 0)
            linked = (folder / f"linker.{process.pid}").read_text()
            assert "calling init" in linked and not re.search("calling fini.*libcrypto", linked)

finally:
    for process in reversed(processes.values()):
        process.terminate()
        process.wait()
done()
