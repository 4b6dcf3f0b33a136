"""The servers that connectors are tested against. Each listens on loopback and is ended by its process id."""
import concurrent.futures
import contextlib
import glob
import json
import os
import shutil
import signal
import socket
import subprocess
import sys
import tempfile
import threading
import urllib.request

import check
import lakes
import own_server
import psycopg
from ports import free_port
from waiting import until_equal as eventually

DEPS = f"{lakes.root}/.deps"
WEED = f"{DEPS}/seaweedfs/bin/weed"
PACKAGES = glob.glob(f"{DEPS}/venv-connectors/lib/*/site-packages")[0]
sys.path.append(PACKAGES)
PROGRAM, FOLDER, *ONLY = sys.argv[1:]
KILLS = int(os.environ.get("TEST_KILLS", "1"))
EARLIER = os.environ.get("TEST_EARLIER")
os.makedirs(FOLDER, exist_ok=True)
running = contextlib.ExitStack()


def checked(function):
    """Runs a check, unless the command line names others."""
    if not ONLY or function.__name__ in ONLY:
        check.checked(function)


@contextlib.contextmanager
def repeating(work):
    """Calls `work(0)`, `work(1)` and so on in the background, up to a hundred times a second."""
    stop = threading.Event()

    def repeat():
        number = 0
        while not stop.wait(0.01):
            work(number)
            number += 1

    with concurrent.futures.ThreadPoolExecutor() as pool:
        future = pool.submit(repeat)
        try:
            yield
        finally:
            stop.set()
        future.result()


class Peer:
    stop_signal = signal.SIGTERM
    user = None

    def __init__(self):
        self.port = free_port()
        self.folder = running.enter_context(tempfile.TemporaryDirectory(prefix="leibrix-peer-"))
        if self.user:
            shutil.chown(self.folder, self.user)
        self.command = self.prepare()
        running.callback(self.stop)
        self.start()

    def start(self):
        with open(f"{FOLDER}/{type(self).__name__}.log", "a") as log:
            self.process = subprocess.Popen(self.command, stdout=log, stderr=log, user=self.user, cwd=self.folder)
        eventually(self.is_ready, seconds=120)

    def save_disk(self):
        """Copies its data while it is stopped."""
        self.stop()
        subprocess.run(["cp", "-aT", "data", "copy"], check=True, cwd=self.folder)
        self.start()

    def restore_disk(self):
        """Goes back to that copy."""
        self.stop()
        shutil.rmtree(f"{self.folder}/data")
        os.rename(f"{self.folder}/copy", f"{self.folder}/data")
        self.start()

    def is_ready(self):
        with socket.socket() as probe:
            return probe.connect_ex(("127.0.0.1", self.port)) == 0

    def stop(self):
        self.process.send_signal(self.stop_signal)
        self.process.wait()


class Broker(Peer):
    """An imitation of Kafka that has its transactions."""

    def prepare(self):
        self.address = f"127.0.0.1:{self.port}"
        program = shutil.copy(f"{PACKAGES}/noida_db/noida-db", self.folder)
        os.chmod(program, 0o755)
        return [program, "start", "--only", "kafka", "--kafka-port", str(self.port), "--data-dir", self.folder]


class Postgres(Peer):
    VERSION = int(os.environ.get("TEST_POSTGRES", "15"))
    BIN = "/usr/lib/postgresql/15/bin" if VERSION == 15 else f"{DEPS}/postgresql-{VERSION}/bin"
    stop_signal = signal.SIGINT
    user = "postgres" if os.getuid() == 0 else None

    def prepare(self):
        self.options = f"host = '127.0.0.1', port = {self.port}, user = 'postgres', database = 'postgres'"
        self.uri = f"postgresql://postgres@127.0.0.1:{self.port}/postgres"
        initdb = [f"{self.BIN}/initdb", "-N", "-U", "postgres", "-E", "UTF8", "--no-locale", "data"]
        subprocess.run(initdb, check=True, capture_output=True, user=self.user, cwd=self.folder)
        settings = ["--wal_level=logical", "--fsync=off", "--timezone=UTC"]
        return [f"{self.BIN}/postgres", "-D", "data", "-h", "127.0.0.1", "-p", str(self.port), "-k", "", *settings]

    def is_ready(self):
        try:
            self.execute = psycopg.connect(self.uri, autocommit=True, prepare_threshold=None).execute
        except psycopg.OperationalError:
            return False
        return True

    def rows(self, sql):
        return self.execute(sql).fetchall()


class Standby(Postgres):
    """Of PostgreSQL 17 or later, with the primary's failover slots."""

    def __init__(self, primary):
        self.primary = primary
        super().__init__()

    def prepare(self):
        self.uri = f"postgresql://postgres@127.0.0.1:{self.port}/postgres"
        copy = [f"{self.BIN}/pg_basebackup", "-d", self.primary.uri, "-D", "data", "-NRC", "-S", f"standby{self.port}",
                "--checkpoint=fast"]
        subprocess.run(copy, check=True, capture_output=True, user=self.user, cwd=self.folder)
        command = [str(self.port) if word == str(self.primary.port) else word for word in self.primary.command]
        return [*command, "--sync_replication_slots=on", "--hot_standby_feedback=on"]

    def take_over(self):
        """Is promoted, and then listens at the address of the primary, which is stopped."""
        self.primary.stop()
        self.execute("SELECT pg_promote()")
        self.stop()
        self.command[self.command.index(str(self.port))] = str(self.primary.port)
        self.port, self.uri = self.primary.port, self.primary.uri
        self.start()


class ObjectStore(Peer):
    """SeaweedFS: S3, and an Iceberg REST catalog."""

    stop_signal = signal.SIGKILL

    def prepare(self):
        self.catalog_port = free_port()
        keys = {"accessKey": "test", "secretKey": "testtest"}
        with open(f"{self.folder}/s3.json", "w") as file:
            json.dump({"identities": [{"name": "test", "credentials": [keys], "actions": ["Admin"]}]}, file)
        ports = [f"{part}.port{kind}" for part in ("master", "volume", "filer") for kind in ("", ".grpc")]
        return [WEED, "server", "-dir=.", "-ip=127.0.0.1", "-s3", "-s3.config=s3.json", f"-s3.port={self.port}",
                f"-s3.port.iceberg={self.catalog_port}", "-master.volumeSizeLimitMB=64", "-volume.max=50",
                "-master.telemetry=false", *(f"-{name}={free_port()}" for name in [*ports, "s3.port.grpc"])]


class Trino(Peer):
    """With the catalogs `iceberg` and `delta`, in which tables can be registered by their folders."""

    HOME = f"{DEPS}/trino/opt/trino-server"
    stop_signal = signal.SIGKILL

    def prepare(self):
        catalogs = {
            "iceberg": ("iceberg", "iceberg.catalog.type=TESTING_FILE_METASTORE"),
            "delta": ("delta-lake", "hive.metastore=file"),
        }
        os.makedirs(f"{self.folder}/etc/catalog")
        os.makedirs(f"{self.folder}/plugin")
        for name, (plugin, metastore) in catalogs.items():
            os.symlink(f"{self.HOME}/plugin/{plugin}", f"{self.folder}/plugin/{plugin}")
            with open(f"{self.folder}/etc/catalog/{name}.properties", "w") as file:
                file.write(f"connector.name={plugin.replace('-', '_')}\n{metastore}\n"
                           f"{name}.register-table-procedure.enabled=true\n"
                           f"hive.metastore.catalog.dir=file://{self.folder}/{name}\n")
        settings = ["node.environment=test", "node.bind-ip=127.0.0.1", "node.internal-address=127.0.0.1",
                    f"http-server.http.port={self.port}", f"discovery.uri=http://127.0.0.1:{self.port}"]
        return [f"{DEPS}/trino/bin/java", "-Xmx2G", "-XX:+UseG1GC", "-XX:TieredStopAtLevel=1",
                *(f"-D{text}" for text in settings), "-cp", f"{self.HOME}/lib/*", "io.trino.server.TrinoServer"]

    def is_ready(self):
        assert self.process.poll() is None, "Trino has ended"
        with open(f"{FOLDER}/Trino.log") as log:
            return "SERVER STARTED" in log.read()

    def rows(self, sql):
        opener = urllib.request.build_opener(urllib.request.ProxyHandler({}))
        address, body, rows = f"http://127.0.0.1:{self.port}/v1/statement", sql.encode(), []
        while address:
            page = json.load(opener.open(urllib.request.Request(address, body, {"X-Trino-User": "test"})))
            assert "error" not in page, page["error"]["message"]
            address, body, rows = page.get("nextUri"), None, rows + page.get("data", [])
        return rows


class Leibrix(own_server.Server):
    def __init__(self, *options: str, folder: str = FOLDER) -> None:
        super().__init__(PROGRAM, folder, *options)
        running.enter_context(self)

    def run(self, script):
        for sql in script.split(";\n"):
            self.execute(sql)

    def rows(self, sql):
        return self.execute(sql).fetchall()

    def expect(self, sql, rows):
        eventually(lambda: self.rows(sql), rows)

    def refuses(self, sql, words, connection=None):
        error = own_server.refusal(connection or self, sql)
        assert words in str(error), f"{sql}: {error}"

    def reports(self, kind, name, state, words=""):
        """Waits until a source, sink or mirror is in a state, with these words in its error."""
        error = f"CASE WHEN strpos(coalesce(error, ''), '{words}') = 0 THEN coalesce(error, '') END"
        query = f"SELECT {kind}, state, {error} FROM leibrix.{kind}s WHERE {kind} = '{name}'"
        self.expect(query, [(name, state, None)])

    def reloads(self, mirror):
        """How often a mirror has needed a new snapshot."""
        with open(f"{self.folder}/log") as log:
            return log.read().count(f'"mirrors.snapshot_due","mirror":"{mirror}"')

    def is_sound(self, mirror):
        """Waits until a mirror follows its source, and no doubt is left."""
        self.expect(f"SELECT state, error FROM leibrix.mirrors WHERE mirror = '{mirror}'", [("STREAMING", None)])

    @contextlib.contextmanager
    def earlier_release(self):
        """Runs TEST_EARLIER on this server's directory for a while."""
        current = self.command
        # It would refuse a setting that it does not know.
        self.command = ["env", "-u", "LEIBRIX_PLAN_BY_COST", "-u", "LEIBRIX_STORED_SUBQUERIES", EARLIER, *current[1:]]
        self.restart()
        yield
        self.__exit__()
        self.command = current

    def sink_identity(self):
        """The name of the only sink at its target."""
        (path,) = glob.glob(f"{self.folder}/data/streams/host/sink-*.state")
        with open(path) as state:
            return json.load(state)["identity"]

    def restart(self, fault=None):
        """kill -9 and a new start. With a fault, the new process ends itself at that step."""
        self.__exit__()
        plain = self.command
        self.command = ["env", f"LEIBRIX_FAULT={fault}", *plain] if fault else plain
        try:
            self.__enter__()
        finally:
            self.command = plain

    def feed_through_kills(self, source, settled):
        """Inserts the ids from 0 on, through kills before and after a sink's commit and at no set step.

        `settled(count)` waits until the target has exactly so many.
        """
        count = 0
        for fault in ["sink-prepared", "sink-decided", *[None] * KILLS]:
            if fault:
                settled(count)
                self.restart(fault)
            # A sink only sees rows that are durable, so an INSERT that the fault cuts off has happened.
            with contextlib.suppress(psycopg.OperationalError):
                self.execute(f"INSERT INTO {source} (id) SELECT * FROM generate_series({count}, {count + 99})")
            count += 100
            if fault:
                self.process.wait(60)
            self.restart()
        settled(count)
        return count
