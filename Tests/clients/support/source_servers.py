"""PostgreSQL and MariaDB on loopback, for as long as a `with` lasts."""
import contextlib
import getpass
import os
import shutil
import signal
import subprocess
import tempfile

from lakes import psycopg, root
from ports import free_port
from waiting import until_done as eventually

QUIET = {"stdout": subprocess.DEVNULL, "stderr": subprocess.DEVNULL}


@contextlib.contextmanager
def running(command, stop):
    process = subprocess.Popen(command, **QUIET)
    try:
        yield
    finally:
        process.send_signal(stop)
        process.wait()


# Options of CREATE DATABASE.
LOCALES = {
    "glibc": "TEMPLATE template0 LOCALE 'en_US.UTF-8'",
    "icu": "TEMPLATE template0 LOCALE 'en_US.UTF-8' LOCALE_PROVIDER icu ICU_LOCALE 'en'",
}


@contextlib.contextmanager
def locale_folder(name, installed):
    """A value for LOCPATH, with which a process finds an installed locale under another name."""
    with tempfile.TemporaryDirectory() as folder:
        os.chmod(folder, 0o755)
        os.symlink(f"/usr/lib/locale/{installed}", f"{folder}/{name}")
        yield folder


@contextlib.contextmanager
def postgres(*settings, variables=None, version=15):
    """Gives a connection in UTC, and the options of a catalog for the server. Settings are NAME=VALUE."""
    programs = "/usr/lib/postgresql/15/bin" if version == 15 else f"{root}/.deps/postgresql-{version}/bin"
    port = free_port()
    with tempfile.TemporaryDirectory() as folder:
        user = []
        if os.getuid() == 0:
            shutil.chown(folder, "postgres")
            user = ["setpriv", "--reuid=postgres", "--regid=postgres", "--clear-groups"]
        options = ["-A", "trust", "-U", "admin", "--no-sync", "-E", "UTF8", "--locale=C.UTF-8"]
        subprocess.run([*user, f"{programs}/initdb", "-D", f"{folder}/data", *options], check=True, **QUIET)
        options = ["-p", str(port), "-h", "127.0.0.1", "-k", folder, "-F", "-c", "jit=off", "-c", "TimeZone=UTC"]
        options += [f"--{setting}" for setting in settings]
        user += ["env", *(f"{name}={value}" for name, value in (variables or {}).items())]
        with running([*user, f"{programs}/postgres", "-D", f"{folder}/data", *options], signal.SIGINT):
            uri = f"postgresql://admin@127.0.0.1:{port}/postgres"
            connection = eventually(lambda: psycopg.connect(uri, autocommit=True), psycopg.OperationalError)
            yield connection, f"type = 'postgres', uri = '{uri}'"


@contextlib.contextmanager
def mariadb(statements):
    """Runs the statements in a database `shop`, and gives the options of a catalog for it."""
    port = free_port()
    with tempfile.TemporaryDirectory() as folder:
        common = ["--no-defaults", f"--datadir={folder}/data", f"--tmpdir={folder}", f"--user={getpass.getuser()}"]
        subprocess.run(["mariadb-install-db", *common, "--auth-root-authentication-method=normal"], check=True, **QUIET)
        options = [f"--port={port}", "--bind-address=127.0.0.1", f"--socket={folder}/socket"]
        client = ["mariadb", "--no-defaults", "-uroot", f"-S{folder}/socket", "--default-character-set=utf8mb4", "-e"]
        with running(["/usr/sbin/mariadbd", *common, *options], signal.SIGKILL):
            eventually(lambda: subprocess.run([*client, "DO 1"], check=True, **QUIET), subprocess.CalledProcessError)
            subprocess.run([*client, f"CREATE DATABASE shop CHARACTER SET utf8mb4; USE shop; {statements}"], check=True)
            yield f"type = 'mysql', uri = 'mysql://root@127.0.0.1:{port}/shop'"
