"""Suspensions race with logins, cancels, refreshes, ALTER and DROP TENANT, backups and kill -9.

usage: suspension_race.py LEIBRIX FOLDER      LEIBRIX_SEED chooses the actions and their pauses.

No statement may fail, unless its own process or the server was killed meanwhile. None may miss a commit, or rows that
the source had when the tenant resumed with a poll due. In the end no process, descriptor or cgroup is left over.
"""

import contextlib
import glob
import os
import random
import shutil
import signal
import subprocess
import sys
import threading
import time
from concurrent.futures import ThreadPoolExecutor

from check import checked, done, equal, sized
from own_cluster import add_file, children, get, one, read, tenant_process
from own_server import Server, psycopg
from suspension import add_tenant, await_suspension, count_rows, events
from waiting import until

program, folder = sys.argv[1:3]
seed = int(os.environ.get("LEIBRIX_SEED", 1))
print(f"seed {seed}")
OPTIONS, REFRESH_SECONDS, FILE_ROWS = "auto_suspend = '100ms', resume_wait = '10m'", 1, 10
TENANTS = ["a", "b"]


class Tenant:
    """One client at a time visits it, so that it is often alone."""

    def __init__(self, name):
        self.name, self.commits, self.rows = name, 0, FILE_ROWS
        self.table = add_tenant(server, name, OPTIONS, refresh=f"{REFRESH_SECONDS}s", rows=FILE_ROWS)
        with server.connect(name) as own:
            own.execute("CREATE TABLE visits (id serial PRIMARY KEY)")

    def add_rows(self):
        add_file(self.table, f"SELECT i, hash(i) AS h FROM range({FILE_ROWS}) r(i)")
        self.rows += FILE_ROWS

    def pause(self, chance):
        """Mostly it comes back about when the suspension begins. Returns whether all rows are promised then."""
        if chance.random() < 0.6:
            time.sleep(chance.uniform(0.05, 0.3))
            return False
        with server.connect() as admin:
            state = f"SELECT state FROM leibrix.tenants WHERE name = '{self.name}'"
            until(lambda: one(admin, state) != "running", pause=0.02)
        if chance.random() < 0.3:
            return False
        # Its last poll is older than a period when it resumes.
        self.add_rows()
        time.sleep(REFRESH_SECONDS)
        with server.connect() as admin:
            return one(admin, state) == "suspended"

    def visit(self, chance):
        if chance.random() < 0.2:
            self.add_rows()
        is_promised = self.pause(chance)
        action = chance.choice(["read", "read", "write", "cancel", "refresh", "http"])
        if action == "http":
            status, text = get(server.http_port, "/query", f"{self.name}:p", {"sql": "SELECT count(*) FROM t"})
            if status != 200:
                raise ConnectionError(text)
            return
        with server.connect(self.name) as own:
            if action == "refresh":
                own.execute("REFRESH DATASET t")
            if action == "cancel":
                self.cancel(own, chance)
                return
            rows, warnings = count_rows(own)
            equal(warnings, [])
            if is_promised or action == "refresh":
                equal(rows, self.rows)
            assert one(own, "SELECT count(*) FROM visits") >= self.commits
            if action == "write":
                own.execute("INSERT INTO visits DEFAULT VALUES")
                self.commits += 1

    @staticmethod
    def cancel(own, chance):
        """The cancel may arrive during the wait for a refresh, during the statement, or after it."""
        timer = threading.Timer(chance.uniform(0, 0.05), own.cancel)
        timer.start()
        with contextlib.suppress(psycopg.errors.QueryCanceled):
            own.execute("SELECT count(*) FROM t")
        timer.join()


def alter(chance):
    options = chance.choice(["memory = '300MB'", "memory = NULL", "cpu = 1", "cpu = NULL", "auto_suspend = '150ms'"])
    with server.connect() as admin:
        admin.execute(f"ALTER TENANT {chance.choice(TENANTS)} SET ({options})")


def list_datasets(_):
    with server.connect() as admin:
        equal([row[0] for row in admin.execute("SELECT tenant FROM leibrix.datasets ORDER BY 1")], TENANTS)


def create_and_drop(chance):
    with server.connect() as admin:
        admin.execute(f"CREATE TENANT IF NOT EXISTS passing WITH ({OPTIONS})")
        admin.execute("CREATE USER IF NOT EXISTS passing PASSWORD 'p' TENANT passing")
        server.connect("passing").close()
        time.sleep(chance.uniform(0.05, 0.3))
        admin.execute("DROP USER passing")
        admin.execute("DROP TENANT passing")


def back_up(_):
    shutil.rmtree(f"{folder}/backup", ignore_errors=True)
    for arguments in ["backup", f"{folder}/backup", "--data", f"{folder}/data"], ["verify", f"{folder}/backup"]:
        result = subprocess.run([program, *arguments], capture_output=True, text=True)
        assert result.returncode == 0, result.stderr


def administer(chance):
    time.sleep(chance.uniform(0, 0.2))
    chance.choice([alter] * 4 + [list_datasets] * 6 + [create_and_drop, back_up])(chance)


def race(number, steps, kill=None):
    """Each tenant's client takes so many steps. Errors are excused only once `kill` has begun."""
    finished, killed = threading.Event(), threading.Event()

    def repeat(step, index, is_over):
        chance, taken = random.Random(f"{seed} {number} {index}"), 0
        while not is_over(taken) and not killed.is_set():
            try:
                step(chance)
            except (psycopg.Error, OSError, AssertionError) as error:
                is_listing = isinstance(error, AssertionError) and step is administer
                if not killed.is_set() or (isinstance(error, AssertionError) and not is_listing):
                    raise
            taken += 1

    with ThreadPoolExecutor(len(tenants) + 1) as pool:
        clients = [pool.submit(repeat, tenant.visit, tenant.name, lambda taken: taken >= steps) for tenant in tenants]
        administrator = pool.submit(repeat, administer, "admin", lambda _: finished.is_set())
        try:
            if kill:
                time.sleep(random.Random(f"{seed} {number}").uniform(0.5, 2.5))
                killed.set()
                kill()
            for client in clients:
                client.result()
        finally:
            finished.set()
        administrator.result()


def kill_tenants():
    for name in TENANTS:
        if process := tenant_process(server.process.pid, name):
            with contextlib.suppress(ProcessLookupError):
                os.kill(process, signal.SIGKILL)


def logs_in(name):
    with contextlib.suppress(psycopg.OperationalError), server.connect(name):
        return True
    return False


def own_processes():
    """Also those that have lost their parent."""
    numbers = (path.split("/")[2] for path in glob.glob("/proc/[0-9]*/environ") if MARK in read_bytes(path))
    return {int(number) for number in numbers} - {server.process.pid, os.getpid()}


def read_bytes(path):
    with contextlib.suppress(OSError), open(path, "rb") as file:
        return file.read()
    return b""


def descriptors():
    return len(os.listdir(f"/proc/{server.process.pid}/fd"))


# Tenants' processes and their loaders inherit this variable.
os.makedirs(f"{folder}/tmp")
os.environ["TMPDIR"] = f"{folder}/tmp"
MARK = f"TMPDIR={folder}/tmp\0".encode()

server = Server(program, folder).__enter__()
try:
    tenants = [Tenant(name) for name in TENANTS]

    @checked
    def _():
        """kill -9 of tenants' processes or the server loses no commit, and promises no rows that are missing"""
        for number in range(sized(4, 40)):
            race(number, 1_000, server.process.kill if number % 2 else kill_tenants)
            if number % 2:
                server.process.wait()
                until(lambda: not own_processes())
                server.__enter__()
            # A process that was killed while it started is only started again by a login.
            for name in TENANTS:
                until(lambda name=name: logs_in(name))
            await_suspension(server, *TENANTS)

    @checked
    def _():
        """without kills no statement fails, and nothing is left over"""
        server.execute("DROP USER IF EXISTS passing")
        server.execute("DROP TENANT IF EXISTS passing")
        await_suspension(server, *TENANTS)
        until(lambda: not children(server.process.pid))
        before, resumes, crashes = descriptors(), events(server, "tenant.resumed"), events(server, "tenant.ended")
        race("calm", sized(20, 300))
        await_suspension(server, *TENANTS)
        assert events(server, "tenant.resumed") >= resumes + 10
        equal(events(server, "tenant.ended"), crashes)
        until(lambda: not own_processes() and not children(server.process.pid))
        until(lambda: descriptors() <= before, failure=lambda: f"{descriptors()} descriptors, and {before} before")
        until(lambda: not glob.glob(f"/sys/fs/cgroup/*/**/leibrix-{server.process.pid}-[0-9]*", recursive=True))
        until(lambda: sorted(os.listdir(f"{folder}/data/suspended")) == [name.encode().hex() for name in TENANTS])
        assert "invariant.failed" not in read(f"{folder}/log")

finally:
    server.__exit__()
done()
