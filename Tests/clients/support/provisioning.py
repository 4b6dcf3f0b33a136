"""Runs `leibrix export`, `plan` and `apply` against one server."""

import os
import re
import shutil
import subprocess
import tempfile
from pathlib import Path

DRIFT = 3


def write(folder, files):
    """The folder then has these files alone."""
    shutil.rmtree(folder, ignore_errors=True)
    os.makedirs(folder)
    for name, text in files.items():
        path = Path(folder, name)
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_text(text)
    return str(folder)


def read(folder):
    return {str(path.relative_to(folder)): path.read_text() for path in Path(folder).rglob("*") if path.is_file()}


def same_files(got, wanted):
    different = {name: (got.get(name), wanted.get(name)) for name in got | wanted if got.get(name) != wanted.get(name)}
    assert not different, f"(got, wanted): {different}"


class Deployer:
    """Every secret that a file names and `variables` lacks is p."""

    def __init__(self, program, port, user="admin", **variables):
        self.program, self.address, self.variables = program, f"postgresql://{user}@127.0.0.1:{port}", variables

    def command(self, verb, folder, *flags):
        secrets = re.findall(r"\$\{(\w+_(?:PASSWORD|SECRET|URI))}", "".join(read(folder).values()))
        environment = {**os.environ, "PGPASSWORD": "p", **dict.fromkeys(secrets, "p"), **self.variables}
        return {"args": [self.program, verb, str(folder), self.address, *flags], "env": environment}

    def run(self, verb, files, *flags, status=0):
        """`files` is a folder, or the texts of one by their paths. Returns all that the command has printed."""
        with tempfile.TemporaryDirectory() as scratch:
            folder = write(scratch, files) if isinstance(files, dict) else files
            done = subprocess.run(**self.command(verb, folder, *flags), capture_output=True, text=True)
        assert done.returncode == status, f"{verb} ended with {done.returncode}:\n{done.stdout[-3000:]}{done.stderr}"
        return done.stdout + done.stderr

    def export(self, *flags):
        with tempfile.TemporaryDirectory() as folder:
            self.run("export", folder, *flags)
            return read(folder)

    def replace(self, files):
        """Leaves the server with these files alone."""
        return self.run("apply", {"default/empty.sql": "", **files}, "--prune", "--discard-state")
