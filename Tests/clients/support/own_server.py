"""A `leibrix serve` of a script's own, and what Linux tells of it and its loaders."""
import contextlib
import glob
import json
import os
import pathlib
import signal
import subprocess
import sys
import time

import lakes  # finds psycopg
import psycopg

CRASHES = (signal.SIGSEGV, signal.SIGBUS, signal.SIGILL, signal.SIGTRAP, signal.SIGFPE, signal.SIGABRT, signal.SIGSYS)
BACKTRACE_SECONDS_MAX = 120


def refusal(connection, sql):
    """The error that a server answers a statement with."""
    try:
        connection.execute(sql)
    except psycopg.Error as error:
        assert error.sqlstate, f"the connection is lost: {error}"
        return error
    raise AssertionError(f"accepted: {sql}")


def parquet_lake(folder):
    """Writes a table t of 200,000 rows. The statements that serve it."""
    os.makedirs(folder, exist_ok=True)
    lakes.duckdb.sql(f"COPY (SELECT i, hash(i) % 1000000 AS h FROM range(200000) r(i)) TO '{folder}/t.parquet'")
    return f"CREATE CATALOG lake WITH (type = 'parquet', uri = 'file://{folder}'); CREATE DATASET t FROM lake.t; REFRESH DATASET t"


def set_opening_balance(seconds):
    """Servers that start from now on have so much CPU time for builds, as if statements had earned it."""
    os.environ["LBX_TEST_OPENING_NANOS"] = str(int(seconds * 10**9))


def set_stored_limits(**limits):
    """Servers that start from now on store any subquery that two statements share, however quick, and keep it."""
    limits = {"statementNanosMin": 0, "creditNanosMin": 0, "quietSeconds": 0, "dropsUnprofitable": 0} | limits
    limits.setdefault("gainFactor", 10**6)
    set_opening_balance(600)
    os.environ["LBX_TEST_STORED_LIMITS"] = " ".join(f"{name}={value}" for name, value in limits.items())


class Server:
    def __init__(self, program, folder, *options, audits=True):
        """Without `audits` it has only the checks that users' servers have, for a test of those."""
        self.audits = audits
        os.makedirs(folder, exist_ok=True)
        self.folder = folder
        self.command = [program, "serve", "--data", f"{folder}/data", "--pg", "127.0.0.1:0", "--http", "127.0.0.1:0", "--ready-file", f"{folder}/ready", *options]

    def __enter__(self):
        ready = f"{self.folder}/ready"
        if os.path.exists(ready):
            os.remove(ready)
        environment = {name: value for name, value in os.environ.items() if self.audits or name != "LBX_INVARIANT_LOG"}
        with open(f"{self.folder}/log", "a") as log:
            self.process = subprocess.Popen(self.command, stdout=log, stderr=subprocess.STDOUT, env=environment)
        while not os.path.exists(ready):
            assert self.process.poll() is None, open(f"{self.folder}/log").read()[-500:]
            time.sleep(0.02)
        self.port, self.http_port = (int(json.load(open(ready))[door].split(":")[-1]) for door in ("pg", "http"))
        self.execute = self.connect().execute
        return self

    def __exit__(self, *error):
        if any(error) or getattr(sys.modules.get("check"), "failures", 0):
            # A crashing server closes its sockets before it ends.
            with contextlib.suppress(subprocess.TimeoutExpired):
                self.report_end(self.process.wait(2))
        self.process.kill()
        self.process.wait()

    def report_end(self, status):
        """The log is removed with the test's folder, and a rare crash would leave no trace."""
        log = pathlib.Path(self.folder, "log")
        # A copy of the crashed process writes the backtrace, which takes long on a busy machine.
        deadline = time.monotonic() + (BACKTRACE_SECONDS_MAX if -status in CRASHES else 0)
        while b"Backtrace took" not in log.read_bytes() and time.monotonic() < deadline:
            time.sleep(0.5)
        print(f"the server had ended with status {status}; its log:\n{log.read_text(errors='replace')[-100_000:]}")

    def connect(self, user="admin", password="p"):
        return psycopg.connect(host="127.0.0.1", port=self.port, user=user, password=password, dbname="leibrix", autocommit=True, prepare_threshold=None)

    def tenant(self, name, options="queue = 64"):
        """A connection of a new tenant's administrator, who has its name."""
        for sql in f"CREATE TENANT {name} WITH ({options})", f"CREATE USER {name} PASSWORD 'p' TENANT {name}", f"GRANT admin TO {name}":
            self.execute(sql)
        return self.connect(name)

    def family(self):
        """The fields behind the name in /proc/PID/stat, of the server and its children, by process id."""
        found = {}
        for path in glob.glob("/proc/[0-9]*/stat"):
            try:
                number, fields = int(path.split("/")[2]), open(path).read().rpartition(")")[2].split()
            except OSError:  # It ended meanwhile.
                continue
            if self.process.pid in (number, int(fields[1])):
                found[number] = fields
        return found

    def loaders(self):
        return [number for number, fields in self.family().items() if number != self.process.pid and fields[0] != "Z"]

    def processor_seconds(self):
        return sum(int(ticks) for fields in self.family().values() for ticks in fields[11:15]) / os.sysconf("SC_CLK_TCK")
