"""A cluster of a script's own on loopback, and what tests of tenants ask of one process."""
import base64
import contextlib
import glob
import json
import os
import select
import subprocess
import urllib.error
import urllib.request
from collections.abc import Iterator

import lakes  # finds psycopg
import psycopg
from ports import free_port
from waiting import until


def one(connection, sql, *parameters):
    row = connection.execute(sql, parameters or None).fetchone()
    return row and row[0]


def failure(action, *arguments):
    """The database error that the action raises, or None."""
    try:
        action(*arguments)
    except psycopg.Error as error:
        return error
    return None


def get(port, path, login=None, body=None):
    """Status and text of an HTTP request."""
    headers = {"Authorization": "Basic " + base64.b64encode(login.encode()).decode()} if login else {}
    data = body and json.dumps(body).encode()
    headers["Content-Type"] = "application/json"
    request = urllib.request.Request(f"http://127.0.0.1:{port}{path}", data, headers)
    try:
        with urllib.request.build_opener(urllib.request.ProxyHandler({})).open(request) as answer:
            return answer.status, answer.read().decode()
    except urllib.error.HTTPError as error:
        return error.code, error.read().decode()


def add_file(folder, query):
    """Appends a Parquet file to a table, so that readers see all of it or nothing."""
    os.makedirs(folder, exist_ok=True)
    lakes.duckdb.connect(config={"threads": 1}).sql(f"COPY ({query}) TO '{folder}.new' (FORMAT parquet)")
    os.rename(f"{folder}.new", f"{folder}/{len(os.listdir(folder))}.parquet")


def read(path):
    """Empty for a process or thread that has ended."""
    try:
        with open(path) as file:
            return file.read()
    except OSError:
        return ""


def children(process):
    return [int(child) for path in glob.glob(f"/proc/{process}/task/*/children") for child in read(path).split()]


def tenant_process(server, tenant):
    own = (child for child in children(server) if read(f"/proc/{child}/cmdline").endswith(f"tenant\0{tenant}\0"))
    return next(own, None)


def with_clock(offset):
    """What is put before a command so that its wall clock is off, as by "-1h"."""
    library = glob.glob("/usr/lib/*/faketime/libfaketimeMT.so.1")[0]
    steady = ["FAKETIME_DONT_FAKE_MONOTONIC=1", "FAKETIME_FORCE_MONOTONIC_FIX=0", "NO_FAKE_STAT=1"]
    return ["env", f"LD_PRELOAD={library}", f"FAKETIME={offset}", *steady]


def free_ports(count):
    return [free_port() for _ in range(count)]


class Node:
    def __init__(self, program, role, folder, options):
        os.makedirs(folder, exist_ok=True)
        self.folder, self.name, self.process = folder, os.path.basename(folder), None
        self.command = [program, role, "--http", "127.0.0.1:0", "--ready-file", f"{folder}/ready", "--reactors", "1"]
        self.command += options
        if role != "master":
            self.command += ["--pg", "127.0.0.1:0"]
        if role != "gateway":
            self.command += ["--data", f"{folder}/data", "--cluster-name", self.name, "--cluster-lease", "5s"]

    def start(self, *options):
        if self.process and self.process.poll() is None:
            return
        ready = f"{self.folder}/ready"
        if os.path.exists(ready):
            os.remove(ready)
        with open(f"{self.folder}/log", "a") as log:
            self.process = subprocess.Popen([*self.command, *options], stdout=log, stderr=log)
        until(lambda: os.path.exists(ready) or self.process.poll() is not None)
        assert os.path.exists(ready), read(f"{self.folder}/log")[-500:]
        self.ports = {name: int(address.split(":")[-1]) for name, address in json.loads(read(ready)).items()}

    def stop(self):
        if self.process:
            self.process.terminate()
            self.process.wait()

    def kill(self):
        self.process.kill()
        self.process.wait()


class Cluster:
    """Every password is p. With `store`, masters use that etcd."""

    def __init__(self, program, folder, masters=1, workers=2, gateways=1, store=None, host="127.0.0.1", options=()):
        addresses = [f"{host}:{port}" for port in free_ports(masters * 2)]
        self.program, self.lake = program, f"{folder}/lake"
        self.options = ["--cluster-store", store or ",".join(addresses[:masters]), *options]
        peers = ",".join(f"m{number}={address}" for number, address in enumerate(addresses[masters:], 1))

        def nodes(role, count, *own):
            return [Node(program, role, f"{folder}/{role[0]}{n + 1}", [*self.options, *own]) for n in range(count)]

        self.masters = nodes("master", masters, *([] if store else ["--etcd-peers", peers]))
        self.workers = nodes("worker", workers, "--threads", "2", "--memory", "512MB")
        self.gateways = nodes("gateway", gateways)
        self.nodes = {node.name: node for node in self.masters + self.workers + self.gateways}
        os.makedirs(self.lake, exist_ok=True)

    def __enter__(self):
        try:
            self.start()
        except BaseException:
            self.__exit__()
            raise
        return self

    def __exit__(self, *error):
        for node in reversed(self.nodes.values()):
            node.stop()

    def start(self):
        for node in self.nodes.values():
            node.start()
        until(lambda: len(self.status()["workers"]) == len(self.workers))

    def status(self):
        return json.loads(get(self.gateways[0].ports["http"], "/status")[1])

    def command(self, *words):
        done = subprocess.run([self.program, "cluster", *words, *self.options], capture_output=True, text=True)
        assert done.returncode == 0, done.stderr
        return done.stdout

    def connect(self, user="admin", password="p", gateway=0):
        port = self.gateways[gateway].ports["pg"]
        return psycopg.connect(
            host="127.0.0.1", port=port, user=user, password=password, dbname="leibrix", autocommit=True
        )

    def user(self, name, attributes=""):
        """A connection of a new user. A gateway hears of one a moment after the worker that made it."""
        with self.connect() as admin:
            admin.execute(f"CREATE USER {name} PASSWORD 'p' {attributes}")
        until(lambda: not failure(self.connect, name))
        return self.connect(name)

    def tenant(self, name, options="queue = 64"):
        """A connection of a new tenant's administrator, who has its name and the catalog `lake`."""
        self.connect().execute(f"CREATE TENANT {name} WITH ({options}, folders = ['{self.lake}'])")
        until(lambda: one(self.connect(), f"SELECT count(*) FROM leibrix.tenants WHERE name = '{name}'"))
        connection = self.user(name, f"SUPERUSER TENANT {name}")
        connection.execute(f"CREATE CATALOG lake WITH (type = 'parquet', uri = 'file://{self.lake}')")
        return connection

    def one_free_replica(self, user: str, dataset: str, gateway: int = 0) -> Iterator[None]:
        """Yields once for each running worker, while the gateway takes the others for busy. Unread answers that exceed
        the sockets' buffers keep them so without using a processor. A replica may refuse one, so callers try again."""
        rows = ", ".join(["(1)"] * 16)
        sql = f"SELECT repeat('x', 1000000) FROM {dataset}, (VALUES {rows}) copies LIMIT 16".encode()

        def occupy(session: psycopg.Connection) -> None:
            session.pgconn.send_query(sql)
            assert select.select([session], [], [], 120)[0], "no worker answers"

        with contextlib.ExitStack() as opened:
            count = len(self.status()["workers"])
            sessions = [self.connect(user, gateway=gateway) for _ in range(count)]
            for session in sessions:
                opened.callback(session.close)
                occupy(session)
            for session in sessions:
                while session.pgconn.get_result():
                    pass
                yield
                if session is not sessions[-1]:
                    occupy(session)

    def home(self, tenant, database=None):
        """Its primary and its standby, once it has both."""

        def pair():
            homes = [home for home in self.status()["homes"] if home["tenant"] == tenant]
            homes = [home for home in homes if home.get("database") == database and not home.get("task")]
            return [(h["worker"], h["standby"]) for h in homes if h["state"] == "serving" and h["standby"]]

        return [self.nodes[name] for name in until(pair)[0]]
