"""Runs the scripts of the manifest, with the servers that their rows ask for."""
import contextlib
import json
import os
import re
import select
import shlex
import shutil
import signal
import subprocess
import sys
import tempfile
import threading
import time
from collections.abc import Iterator
from dataclasses import dataclass
from pathlib import Path

from runner.invariants import describe, invariant_log
from runner.manifest import CHOSEN_BY_TIMING, CLIENTS, ROOT, TOOLS, Row

TIMEOUT_SECONDS, SOAK_TIMEOUT_SECONDS, SERVER_SECONDS_MAX = 900, 10_800, 600
PROGRAMS = {"bash": ["/bin/bash"], "java": ["/usr/bin/java", "-cp", "/usr/share/java/postgresql.jar"]}
# scripts/sanitize names a build of its own.
BUILD = os.environ.get("TEST_BUILD", ".build/debug")
SUPERVISOR = [sys.executable, "-IS", str(ROOT / "Tests/runner/supervisor.py")]
SUMMARY = re.compile(r"(\d+) passed, 0 failed")
SKIPPED = re.compile(r"^ *skipped: (.*)", re.MULTILINE)
# Once it is set, a group starts no further script.
interrupted = threading.Event()


@dataclass
class Outcome:
    output: str
    # Why it did not pass.
    failure: str | None = None
    cpu_seconds: float = 0
    seconds: float = 0
    # No retry makes up for that.
    has_broken_invariant: bool = False

    def add_broken_invariants(self, failures: list[str]) -> None:
        if failures:
            self.output += describe(failures)
            self.failure, self.has_broken_invariant = "an internal check failed", True


class ServerError(Exception):
    pass


def executable() -> Path:
    """A build of one test target makes `leibrix-cli` beside an older `leibrix`, so the newer is taken."""
    if named := os.environ.get("LEIBRIX_EXECUTABLE"):
        return Path(named).absolute()
    paths = [ROOT / BUILD / name for name in ("leibrix", "leibrix-cli")]
    return max((path for path in paths if path.exists()), key=lambda path: path.stat().st_mtime, default=paths[0])


def library() -> Path:
    return executable().with_name("libleibrix-c.so")


def server_environment(row: Row | None) -> dict[str, str]:
    """What a test's servers get beyond users' defaults. The caller's environment overrides it."""
    settings = {"SWIFT_BACKTRACE": "enable=yes,threads=all,color=no"}
    if row is not None and "routes" in row.options:
        settings |= dict.fromkeys(CHOSEN_BY_TIMING, "false")
    if row is not None and "defaults" in row.options:
        settings["TEST_DEFAULTS"] = "1"
    if row is not None and "hidden" in row.options:
        settings["TEST_DEFAULTS"] = "hidden"
    return settings | dict(os.environ)


def environment(row: Row) -> dict[str, str]:
    settings = server_environment(row) | {"PYTHONPATH": f"{CLIENTS}/support", "PYTHONDONTWRITEBYTECODE": "1"}
    if "library" in row.options:
        settings |= {"LIBLEIBRIX_PATH": str(library()), "PYTHONPATH": f"{CLIENTS}/support:{ROOT}/python"}
    return settings


def is_soak() -> bool:
    return bool(os.environ.get("LEIBRIX_SOAK"))


def command(row: Row, folder: str, ports: dict[str, str]) -> list[str]:
    words = shlex.split(row.options["soak"]) if is_soak() and "soak" in row.options else row.arguments
    if not any("{" in word for word in words):
        words = ["{leibrix}", "{folder}", *words]
    values = {"leibrix": executable(), "library": library(), "root": ROOT, "folder": folder, **ports}
    program = PROGRAMS.get(row.program, [f"{ROOT}/.deps/{row.program}/bin/python"])
    return [*program, str(row.script), *(word.format_map(values) for word in words)]


def timeout_seconds(row: Row) -> int:
    return SOAK_TIMEOUT_SECONDS if is_soak() else int(row.options.get("timeout", TIMEOUT_SECONDS))


def judge(status: int, output: str) -> str | None:
    """Why a script with this exit status and output did not pass."""
    if status != 0:
        return f"it ended with {status}"
    if not (counts := SUMMARY.findall(output)):
        return "it did not print `N passed, 0 failed`"
    if not any(map(int, counts)) and not SKIPPED.search(output):
        return "it ran no check"
    return None


@contextlib.contextmanager
def temporary_folder() -> Iterator[str]:
    folder = tempfile.mkdtemp(prefix="leibrix-test-")
    # PostgreSQL and tenants run as other users.
    os.chmod(folder, 0o755)
    try:
        yield folder
    finally:
        shutil.rmtree(folder, ignore_errors=True)


def supervise(words: list[str], settings: dict[str, str], seconds: int) -> Outcome:
    begun = time.monotonic()
    with tempfile.TemporaryFile() as printed, invariant_log() as invariants:
        process = subprocess.Popen(
            [*SUPERVISOR, *words], cwd=ROOT, env=settings | invariants.environment,
            stdin=subprocess.DEVNULL, stdout=printed, stderr=subprocess.STDOUT,
        )
        ended = os.pidfd_open(process.pid)
        is_late = not select.select([ended], [], [], seconds)[0]
        os.close(ended)
        if is_late:
            os.kill(process.pid, signal.SIGTERM)
        _, status, usage = os.wait4(process.pid, 0)
        process.returncode = os.waitstatus_to_exitcode(status)
        printed.seek(0)
        output, broken = printed.read().decode(errors="replace"), invariants.take_failures()
    failure = f"it did not end within {seconds} s" if is_late else judge(process.returncode, output)
    outcome = Outcome(output, failure, usage.ru_utime + usage.ru_stime, time.monotonic() - begun)
    outcome.add_broken_invariants(broken)
    return outcome


def cpu_seconds(process: subprocess.Popen) -> float:
    """Of a process that has not been waited for, and of the descendants that have."""
    with open(f"/proc/{process.pid}/stat", encoding="ascii", errors="replace") as stat:
        return sum(map(int, stat.read().rpartition(")")[2].split()[11:15])) / os.sysconf("SC_CLK_TCK")


class Server:
    """A `leibrix serve` for the scripts that take a port."""

    def __init__(self, stack: contextlib.ExitStack, row: Row) -> None:
        folder = stack.enter_context(temporary_folder())
        has_fixture, ready = row.options["server"] == "fixture", Path(folder, "ready")
        self.log, self.invariants = Path(folder, "log"), stack.enter_context(invariant_log())
        settings = server_environment(row) | self.invariants.environment
        words = [str(executable()), "serve", "--data", f"{folder}/data", "--ready-file", str(ready)]
        for listener in ["--pg", "--http", *["--flight"] * has_fixture]:
            words += [listener, "127.0.0.1:0"]
        with self.log.open("wb") as log:
            self.process = subprocess.Popen(
                words, cwd=ROOT, env=settings, stdin=subprocess.DEVNULL, stdout=log, stderr=log
            )
        stack.callback(self.process.wait)
        stack.callback(self.process.kill)
        deadline = time.monotonic() + SERVER_SECONDS_MAX
        while not ready.exists():
            if self.process.poll() is not None or time.monotonic() > deadline:
                raise ServerError(f"the server did not start:\n{self.log_tail()}")
            time.sleep(0.02)
        ports = {name: str(address).rpartition(":")[2] for name, address in json.loads(ready.read_text()).items()}
        self.ports = {"port": ports["pg"], "http_port": ports["http"]}
        if has_fixture:
            words = [f"{ROOT}/.deps/venv-lake/bin/python", f"{CLIENTS}/support/fixture_lake.py", ports["pg"], folder]
            if (loaded := supervise(words, environment(row), SERVER_SECONDS_MAX)).failure:
                raise ServerError(f"the fixture lake was not loaded:\n{loaded.output}")

    def log_tail(self) -> str:
        return "\n".join(self.log.read_text(errors="replace").splitlines()[-30:])

    def stops_cleanly(self) -> bool:
        self.process.terminate()
        with contextlib.suppress(subprocess.TimeoutExpired):
            self.process.wait(SERVER_SECONDS_MAX)
        return self.process.returncode == 0


def run_script(row: Row, server: Server | None) -> Outcome:
    with temporary_folder() as folder:
        words = command(row, folder, server.ports if server else {})
        if not os.access(words[0], os.X_OK):
            return Outcome("", f"{words[0]} is missing: run scripts/setup --tests")
        before = cpu_seconds(server.process) if server else 0
        outcome = supervise(words, environment(row), timeout_seconds(row))
    if server is not None:
        outcome.cpu_seconds += cpu_seconds(server.process) - before
        if row.options["server"] == "own" and not server.stops_cleanly():
            outcome.failure = outcome.failure or "its server did not stop with status 0"
        outcome.add_broken_invariants(server.invariants.take_failures())
        if outcome.failure:
            outcome.output += f"\nthe end of the server's log:\n{server.log_tail()}\n"
    return outcome


def group_of(row: Row) -> str:
    """Scripts of one group run one after another."""
    if row.options.get("server") == "fixture":
        return "fixture, with routes" if "routes" in row.options else "fixture"
    return row.options.get("serial", row.name)


def run_group(rows: list[Row]) -> Iterator[tuple[Row, Outcome]]:
    with contextlib.ExitStack() as shared:
        fixture = None
        for row in rows:
            if interrupted.is_set():
                return
            if (tool := row.options.get("needs")) and not TOOLS[tool].exists():
                yield row, Outcome(f"skipped: needs {tool}, which scripts/setup --tests installs\n")
                continue
            try:
                with contextlib.ExitStack() as own:
                    server = Server(own, row) if row.options.get("server") == "own" else None
                    if row.options.get("server") == "fixture":
                        server = fixture = fixture or Server(shared, row)
                    outcome = run_script(row, server)
            except (ServerError, OSError) as error:
                outcome = Outcome("", str(error))
            yield row, outcome
