"""The configuration of each release's data directory is exported, applied to an empty server, and exported again.

usage: released_configuration.py LEIBRIX FOLDER [ARCHIVE …]     the archives of Tests/stored by default

The old directory is opened in namespaces of its own, where its folder is this run's and its PostgreSQL source nobody's.
"""

import os
import re
import shutil
import subprocess
import sys
from functools import partial
from pathlib import Path

from check import check, done
from own_server import Server
from provisioning import Deployer, read, same_files
from source_servers import postgres

program, folder, *archives = sys.argv[1:]
PLACE, SOURCE_PORT = "/tmp/leibrix-released", "'25535'"
SOURCE = """
    CREATE ROLE postgres SUPERUSER LOGIN;
    CREATE TABLE stock (id int PRIMARY KEY, n int);
    CREATE TABLE visits AS SELECT 1 AS id, DATE '2026-01-01' AS day;
    CREATE SCHEMA app; CREATE TYPE app.size AS ENUM ('small', 'large');
    CREATE TABLE app.boxes (id int PRIMARY KEY, size app.size, twice int GENERATED ALWAYS AS (id * 2) STORED);
    CREATE SCHEMA books; CREATE TABLE books.sales (id int, gross int);
    CREATE SCHEMA crm; CREATE TABLE crm.firms (id int, name text COLLATE "en-x-icu")"""
MIGRATED = "SCHEMA", "TYPE", "DOMAIN", "TABLE", "TABLE ATTACH", "SEQUENCE", "CONSTRAINT"


def export_old():
    os.makedirs(PLACE, exist_ok=True)
    subprocess.run(["ip", "link", "set", "lo", "up"], check=True)
    subprocess.run(["mount", "--bind", folder, PLACE], check=True)
    with Server(program, f"{PLACE}/stored", "--threads", "2") as server:
        cli = Deployer(program, server.port)
        cli.run("export", f"{folder}/files")
        # The passwords are not p, so those of the roles alone may differ.
        shown = subprocess.run(**cli.command("plan", f"{folder}/files", "--prune"), capture_output=True, text=True)
        changes = re.findall(r"^  [-+~!] .*", shown.stdout, re.M)
        assert shown.returncode in (0, 3) and all("change role" in line for line in changes), (
            shown.stdout + shown.stderr
        )
        copies = [
            f"--exclude-table={path.stem}"
            for path in Path(folder).glob("files/default/*/*")
            if path.parent.name in ("datasets", "mirrors")
        ]
        address = f"postgresql://admin@127.0.0.1:{server.port}/leibrix"
        subprocess.run(["pg_dump", "-sxO", *copies, "-f", f"{folder}/dump.sql", address], check=True)


def migration(dump):
    """The tables and their types, which a migration tool would create."""
    sections = re.findall(r"^-- Name: .*?; Type: (.*?); .*?\n--\n(.*?)^--$", dump, re.M | re.S)
    return [sql for kind, sql in sections if kind in MIGRATED]


def survives(archive):
    shutil.rmtree(work := f"{folder}/work", ignore_errors=True)
    os.makedirs(work)
    subprocess.run(["tar", "-xf", archive, "-C", work], check=True)
    unshare = ["unshare", "--net", "--mount"] + (["--map-root-user"] if os.getuid() else [])
    subprocess.run([*unshare, sys.executable, "-B", __file__, program, work, "--old"], check=True)
    shutil.rmtree(f"{work}/stored/out", ignore_errors=True)
    files = {
        path: text.replace(PLACE, work).replace(SOURCE_PORT, f"'{source.info.port}'")
        for path, text in read(f"{work}/files").items()
    }
    assert "default/datasets/public.nums.sql" in files and "acme/roles/ana.sql" in files, list(files)
    with Server(program, f"{work}/empty", "--threads", "2") as server:
        for statement in migration(Path(work, "dump.sql").read_text()):
            server.execute(statement)
        cli = Deployer(program, server.port)
        cli.run("apply", files)
        same_files(cli.export(), files)
        cli.run("plan", files, "--prune")


if archives == ["--old"]:
    export_old()
else:
    with postgres("wal_level=logical", "max_replication_slots=30") as (source, _):
        source.execute(SOURCE)
        for path in archives or sorted(Path(__file__).parents[2].glob("stored/[0-9]*.tar.xz")):
            check(os.path.basename(path), partial(survives, path))
    done()
