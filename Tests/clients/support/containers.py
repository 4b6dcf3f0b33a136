"""Runs containers' arguments and variables as processes, through the image's entry point.

Each container's ports become free ports of loopback, and its mounts become folders. 0.0.0.0 becomes the IPv6 form of
127.0.0.1, which binds loopback but is held to the rules for listeners beyond it.
"""
import os
import re
import signal
import subprocess
from pathlib import Path

from own_cluster import free_ports, get, read, until

ROOT = Path(__file__).parents[3]
ENTRY_POINT = ROOT / "scripts/packaging/container"


def tool(*command, **variables):
    return subprocess.run(command, capture_output=True, text=True, env={**os.environ, **variables})


def output(*command, **variables):
    result = tool(*command, **variables)
    assert result.returncode == 0, result.stdout + result.stderr
    return result.stdout


class Host:
    """Leaving it kills the containers that still run."""

    def __init__(self, program, folder):
        self.folder, self.containers, self.ports, self.free = Path(folder), {}, {}, free_ports(40)
        (self.folder / "bin").mkdir()
        (self.folder / "bin/leibrix").symlink_to(Path(program).resolve())

    def __enter__(self):
        return self

    def __exit__(self, *error):
        for container in self.containers.values():
            if container.process and container.process.poll() is None:
                container.process.kill()
                container.process.wait()

    def port(self, name, port):
        assert name in self.containers, f"no container has the name {name}"
        if (name, port) not in self.ports:
            self.ports[name, port] = self.free.pop()
        return self.ports[name, port]


class Container:
    def __init__(self, host, name, arguments, variables, mounts, grace_seconds):
        """`name` is its DNS name. `mounts` are local paths by those in the container."""
        self.host, self.name, self.arguments, self.variables = host, name, arguments, variables
        self.mounts, self.grace_seconds, self.process = mounts, grace_seconds, None
        self.log_path = host.folder / f"{name}.log"
        host.containers[name] = self

    def port(self, port):
        return self.host.port(self.name, port)

    def local(self, text):
        """An argument or a variable's value, with local addresses and paths."""
        if text.startswith("/"):
            mount = next((path for path in self.mounts if f"{text}/".startswith(f"{path}/")), None)
            assert mount, f"{text} is on no volume"
            return f"{self.mounts[mount]}{text.removeprefix(mount)}"

        def address(match):
            name = self.name if match[1] in ("0.0.0.0", "localhost") else match[1]
            host = "[::ffff:127.0.0.1]" if match[1] == "0.0.0.0" else "127.0.0.1"
            return f"{host}:{self.host.port(name, int(match[2]))}"

        return re.sub(r"([\w.-]+):(\d+)", address, text)

    def environment(self):
        listeners = {"master": ["HTTP"], "gateway": ["HTTP", "PG"], "worker": ["HTTP", "PG", "CLUSTER_LINK"]}
        # The entry point's defaults would bind every address of this machine.
        assert all(f"LEIBRIX_{name}" in self.variables for name in listeners.get(self.arguments[0], []))
        variables = {name: self.local(value) for name, value in self.variables.items()}
        checks = {name: value for name, value in os.environ.items() if name == "LBX_INVARIANT_LOG"}
        return {"PATH": f"{self.host.folder}/bin:{os.environ['PATH']}", **checks, **variables}

    def start(self):
        with open(self.log_path, "a") as log:
            command = [ENTRY_POINT, *self.arguments]
            self.process = subprocess.Popen(command, env=self.environment(), stdout=log, stderr=log)

    def stop(self):
        self.process.send_signal(signal.SIGTERM)
        assert self.process.wait(self.grace_seconds) == 0, self.log()[-500:]

    def run(self, *command):
        """As `docker exec` does."""
        command = [self.local(word) for word in command]
        return subprocess.run(command, env=self.environment(), capture_output=True, text=True)

    def log(self):
        return read(self.log_path)

    def get(self, port, path, login=None):
        """Status and text; status 0 while nothing listens."""
        try:
            return get(self.port(port), path, login)
        except OSError:
            return 0, ""

    def until(self, condition):
        until(lambda: self.process.poll() is not None or condition())
        assert self.process.poll() is None, self.log()[-500:]
