"""A server or a cluster of a script's own with every protocol and TLS, and a user `ana` who administers a tenant."""

import contextlib
import json
import os
import pathlib
import subprocess
import tempfile

from lakes import psycopg, root
from ports import free_port
from waiting import until as eventually

PASSWORD = "pässword:1"


def failure(action, *arguments, **options):
    """The text of the exception that a call raises."""
    try:
        action(*arguments, **options)
    except Exception as error:
        return f"{type(error).__name__}: {error}"
    raise AssertionError(f"accepted: {arguments}")


def refused(wanted, action, *arguments, **options):
    text = failure(action, *arguments, **options)
    assert wanted in text, text


class Deployment(contextlib.ExitStack):
    """`kind` is serve (the default tenant), tenant (a process of its own) or gateway."""

    def __init__(self, program, kind):
        super().__init__()
        self.program, self.kind = program, kind
        self.folder = self.enter_context(tempfile.TemporaryDirectory())
        self.certificate = f"{self.folder}/cert.pem"
        try:
            self._start()
        except BaseException:
            self.close()
            raise

    def _start(self):
        key = f"{self.folder}/key.pem"
        request = "openssl req -x509 -newkey rsa:2048 -nodes -subj /CN=localhost -addext subjectAltName=IP:127.0.0.1"
        subprocess.run([*request.split(), "-keyout", key, "-out", self.certificate], check=True, capture_output=True)
        doors = [word for door in ("--pg", "--flight", "--mysql") for word in (door, "127.0.0.1:0")]
        doors += ["--tls-cert", self.certificate, "--tls-key", key]
        if self.kind == "gateway":
            store = ["--cluster-store", f"127.0.0.1:{free_port()}"]
            peers = ["--etcd-peers", f"m=127.0.0.1:{free_port()}"]
            self._node("master", *store, *peers, "--cluster-name", "m", "--data", f"{self.folder}/m")
            self._node("worker", *store, "--pg", "127.0.0.1:0", "--cluster-name", "w", "--data", f"{self.folder}/w")
            self._node("gateway", *store, *doors)
        else:
            self._node("serve", *doors, "--data", f"{self.folder}/data")
        self.admin = self.connect("admin").execute
        self.tenant = "acme" if self.kind == "tenant" else '"default"'
        if self.kind == "tenant":
            self.admin("CREATE TENANT acme")
        self.add_user("ana")
        self.admin("GRANT admin TO ana")
        self.execute = self.connect("ana").execute

    def add_stale_dataset(self, name):
        """One row, whose file is gone by now."""
        lake = f"{self.folder}/stale"
        os.makedirs(lake)
        pathlib.Path(lake, "t.csv").write_text("id\n1\n")
        if self.kind == "tenant":
            self.admin(f"ALTER TENANT acme SET (folders = ['{lake}'])")
        self.execute(f"CREATE CATALOG stale_lake WITH (type = 'files', uri = '{lake}')")
        self.execute(f"CREATE DATASET {name} FROM stale_lake.t")
        self.execute(f"REFRESH DATASET {name}")
        os.remove(f"{lake}/t.csv")
        failure(self.execute, f"REFRESH DATASET {name}")

    def spawn(self, *command, **options):
        log = self.enter_context(open(f"{self.folder}/log", "a"))
        process = self.enter_context(subprocess.Popen(command, stdout=log, stderr=log, **options))
        self.callback(process.terminate)
        return process

    def _node(self, role, *options):
        ready = f"{self.folder}/{role}.ready"
        self.process = self.spawn(self.program, role, "--http", "127.0.0.1:0", "--ready-file", ready, *options)
        eventually(lambda: os.path.exists(ready) or self.process.poll() is not None)
        assert self.process.poll() is None, self.log()
        with open(ready) as file:
            addresses = json.load(file)
        self.ports = {
            door: int(addresses[door].split(":")[-1]) for door in addresses.keys() & {"pg", "flight", "mysql", "http"}
        }

    def log(self):
        with open(f"{self.folder}/log") as file:
            return file.read()[-3000:]

    def connect(self, user):
        address = f"host=127.0.0.1 port={self.ports['pg']} dbname=leibrix sslmode=disable"
        return psycopg.connect(address, user=user, password=PASSWORD, autocommit=True, prepare_threshold=None)

    def accepts(self, user):
        try:
            self.connect(user).close()
        except psycopg.OperationalError:
            return False
        return True

    def add_user(self, name):
        self.admin(f"CREATE USER {name} PASSWORD '{PASSWORD}' TENANT {self.tenant}")
        eventually(lambda: self.accepts(name))

    def add_dataset(self, name):
        """Serves NAME.parquet of the folder `lake`."""
        self.execute(f"CREATE CATALOG lake WITH (type = 'parquet', uri = 'file://{self.folder}/lake')")
        self.execute(f"CREATE DATASET {name} FROM lake.{name}")
        self.execute(f"REFRESH DATASET {name}")

    def is_running(self, mark):
        active = "SELECT query FROM pg_stat_activity WHERE state = 'active'"
        return any(mark in query for (query,) in self.execute(active))

    def adbc(self, user="ana", password=PASSWORD, tls=False, autocommit=True):
        from adbc_driver_manager import dbapi

        options = {"uri": f"grpc{'+tls' if tls else ''}://127.0.0.1:{self.ports['flight']}"}
        options |= {"username": user, "password": password} if user else {}
        if tls:
            with open(self.certificate) as file:
                options["adbc.flight.sql.client_option.tls_root_certs"] = file.read()
        driver = f"{root}/.deps/duckdb/extensions/libadbc_driver_flightsql.so"
        return dbapi.connect(driver=driver, db_kwargs=options, autocommit=autocommit)

    def mysql_options(self, **options):
        return {"host": "127.0.0.1", "port": self.ports["mysql"], "user": "ana", "password": PASSWORD} | options

    def pymysql(self, **options):
        import pymysql

        options = self.mysql_options(**{"ssl_disabled": "ssl_ca" not in options} | options)
        return pymysql.connect(**options | {"password": options["password"].encode()})
