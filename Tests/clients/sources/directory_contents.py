"""Each file of a used data directory is in its backup and its archive, or the manual says why it need not be.
usage: directory_contents.py PROGRAM FOLDER"""

import fnmatch
import os
import pathlib
import re
import sqlite3
import subprocess
import sys
import urllib.request

from check import check, checked, done, equal
from containers import ROOT
from imports import Up, rows
from own_cluster import failure, psycopg, until
from source_servers import postgres
from suspension import await_suspension
from waiting import until_done

program, folder = sys.argv[1], pathlib.Path(sys.argv[2])
table = re.findall(r"^\| (`.*?) \| .* \| (.*) \|$", (ROOT / "docs/operate/running.md").read_text(), re.MULTILINE)
declared = {name.rstrip("/"): verdict for names, verdict in table for name in re.findall("`(.*?)`", names)}
data, url = folder / "first/data", f"file://{folder}/archive"
QUESTIONS = ["TABLE own", "TABLE totals", "TABLE sent", "TABLE mirrored", "TABLE copied"]


def up(name, *options):
    uri = f"postgresql://bi:p@127.0.0.1:{source.info.port}/postgres"
    return Up(program, f"{folder}/{name}", uri, "--drop-in", "--live", "--refresh", "1s", "--threads", "1", *options)


def run(*words):
    subprocess.run([program, *map(str, words)], check=True, stdout=subprocess.DEVNULL)


def verdict(name):
    return next((text for pattern, text in declared.items() if fnmatch.fnmatch(name, pattern)), None)


def answers(server):
    with psycopg.connect(server.connect().info.dsn, dbname="other") as other:
        own = [rows(other, "TABLE own"), rows(server.connect("acme"), "TABLE own")]
    return own + [until_done(lambda sql=sql: rows(server.connect(), sql), psycopg.Error) for sql in QUESTIONS]


def use(server):
    until(lambda: "Try your own queries" in server.output())
    server.execute((data / "access.sql").read_text())
    server.execute("ALTER USER ana PASSWORD 'p'")
    server.execute("CREATE DATABASE other")
    other = psycopg.connect(server.connect().info.dsn, dbname="other", autocommit=True)
    for session in server.connect(), other, server.tenant("acme"):
        session.execute("CREATE TABLE own AS SELECT 1 AS n")
    for sql in "SOURCE clicks (n int)", "MATERIALIZED VIEW totals AS SELECT sum(n) FROM clicks":
        server.execute("CREATE " + sql)
    server.execute("INSERT INTO clicks VALUES (4)")
    address = f"http://127.0.0.1:{server.http_port}/api/v1/uploads/sent.csv"
    request = urllib.request.Request(address, b"n\n8\n", {"Content-Type": "application/octet-stream"})
    urllib.request.build_opener(urllib.request.ProxyHandler({})).open(request).close()
    (upload,) = data.glob("uploads/*/sent.csv")
    server.execute(f"CREATE CATALOG files WITH (type = 'files', uri = '{upload.parent}')")
    server.execute("CREATE DATASET sent FROM files.sent")
    until(lambda: rows(server.connect(), "TABLE totals") == [(4,)])


def serves_and_follows(name):
    """Both ends of a restored directory: it has the rows, and knows which rights the source has withdrawn since."""
    source.execute(f"CREATE TABLE {name} (n int PRIMARY KEY); GRANT SELECT ON {name} TO bi")
    with up(name) as server:
        until(lambda: "Try your own queries" in server.output())
        equal(answers(server), wanted)
        equal(rows(server.connect("bi"), f"TABLE {name}"), [])
        equal(failure(server.connect("ana").execute, "TABLE copied").sqlstate, "42501")
        equal(rows(server.connect("ana"), "TABLE mirrored"), [(1,)])
        assert "damaged" not in server.output(), server.output()


with postgres("wal_level=logical") as (source, _):
    source.execute("""CREATE USER bi REPLICATION; CREATE USER ana; CREATE TABLE mirrored (n int PRIMARY KEY);
        INSERT INTO mirrored VALUES (1); CREATE TABLE copied AS SELECT 2 AS n;
        GRANT SELECT ON mirrored, copied TO bi, ana; CREATE PUBLICATION leibrix FOR TABLE mirrored""")
    with up("first", "--archive-url", url) as first:
        use(first)
        wanted = answers(first)
        first.execute("ALTER TENANT acme SET (auto_suspend = '100ms')")
        await_suspension(first, "acme")
        used = set(os.listdir(data))
        run("backup", folder / "saved", "--data", data)
        first.process.terminate()
        first.process.wait()
    used |= set(os.listdir(data))
    run("restore", folder / "saved", "--data", folder / "from_backup/data", "--resume")
    run("restore", url, "--data", folder / "from_archive/data", "--resume")
    data.rename(folder / "gone")
    source.execute("REVOKE SELECT ON copied FROM ana")

    @checked
    def _():
        """the manual names each file, and a restore brings back all that cannot be rebuilt"""
        equal([name for name in sorted(used) if not verdict(name)], [])
        needed = {
            name for name in used if not re.match("yes|.*leave it out", verdict(name)) and "control.db-" not in name
        }
        assert needed >= {"control.db", "tables", "wal", "streams", "databases", "tenants", "uploads"}, needed
        for copy in "from_backup", "from_archive":
            equal(needed - set(os.listdir(folder / copy / "data")), set())

    for name in "from_backup", "from_archive":
        check(
            f"up serves its directory {name}, with its uploads and its rights",
            lambda name=name: serves_and_follows(name) or True,
        )

    @checked
    def _():
        """the files of an earlier release's up reach a backup, and move into the control store"""
        earlier = folder / "gone"
        with sqlite3.connect(earlier / "control.db") as store:
            for name in "source", "rights":
                sql = f"SELECT value ->> 'value' FROM records WHERE path = 'settings/up%2F{name}'"
                (value,) = store.execute(sql).fetchone()
                (earlier / f"up.{name}").write_text(value)
            store.execute("DELETE FROM records WHERE path LIKE 'settings/up%2F%'")
        run("backup", folder / "earlier", "--data", earlier)
        run("restore", folder / "earlier", "--data", folder / "migrated/data", "--resume")
        serves_and_follows("migrated")
        equal(list(folder.glob("migrated/data/up.*")), [])

    @checked
    def _():
        """a damaged upload in the archive fails verify and a restore, unless that is partial"""
        (piece,) = folder.glob("archive/uploads/*/0")
        piece.write_text("n\n9\n")
        for words in ["verify", url], ["restore", url, "--data", folder / "damaged"]:
            result = subprocess.run([program, *words], capture_output=True, text=True)
            assert result.returncode == 1 and "sent.csv" in result.stdout + result.stderr, result
        run("restore", url, "--data", folder / "damaged", "--partial")


done()
