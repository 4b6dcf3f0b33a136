"""The data directories in Tests/stored/VERSION.tar.xz open whole. usage: released_data.py PROGRAM FOLDER

Each was written by that release, which was killed while its last rows were in the logs alone. A later release's has all
that the earlier ones have. They are never written again. 0.4.0 was released twice, and 0.4.0-2 is of commit afa4f55f.
"""
import contextlib
import hashlib
import json
import os
import re
import shutil
import subprocess
import sys
from functools import partial
from pathlib import Path

from check import check, done, equal
from lakes import duckdb
from own_cluster import failure, get, psycopg, until
from own_server import Server

import pyarrow.parquet as pq

program, folder = sys.argv[1:3]
ROOT = Path(__file__).parents[3]
# Their catalogs and sinks name this folder.
PLACE = Path("/tmp/leibrix-released")
# Of psql's output for the table `every`, which is the same at PostgreSQL 15.
EVERY_MD5 = "1207e55588ffef5632720b3d09b99b0a"

# By the first release that has it: who asks, a statement, and what psql prints.
ANSWERS = {
    "0.2.0": [
        ("admin", "SELECT t FROM every WHERE id = 900001", "only in the log"),
        ("admin", "SELECT count(*), sum(total2), count(ref) FROM shop.orders", "2000|4002000.00|1819"),
        ("admin", "SELECT who FROM shop.best", "w0\nw49\nw48"),
        ("admin", "SELECT nextval('shop.tickets'), obj_description('shop.orders'::regclass)", "102|what was sold"),
        ("admin", "SELECT count(*), sum(n) FROM nums", "5000|12502500"),
        ("admin", "SELECT count(*), sum(n), sum(s) FROM bars", "85|1000|499500"),
        ("admin", "SELECT sum(n), sum(total) FROM per_who", "2000|2001000.00"),
        ("admin", "SELECT count(*), max(price) FROM big", "100|999"),
        ("admin", "SELECT string_agg(datname, ',' ORDER BY datname) FROM pg_database", "leibrix,second"),
        ("admin", "SELECT has_table_privilege('readers', 'shop.orders', 'SELECT')", "t"),
        ("admin", "SELECT n FROM more", "1234567890123456789012345678901234567890.50"),
        ("admin", "SELECT r, ip, p, doc, note FROM more", '[1,5)|192.0.2.1/24|(1,x)|{"k": 1}|row 1'),
        ("admin", "INSERT INTO more (id) VALUES (2) RETURNING note", "row 2"),
        ("admin", "TABLE parts_2026", "1|2026-05-05"),
        ("admin", "SELECT count(*) FROM halves", "1"),
        ("ana", "TABLE mine", "1|hers"),
    ],
    "0.3.0": [
        ("admin", "SELECT sum(price) = 3.75 FROM imported.prices", "t"),
        ("admin", "SELECT count(*), sum(n) FROM shop.hours", "4000|8002000"),
        ("admin", "SELECT count(*) > 0 FROM leibrix.rollups WHERE name = 'by_k'", "t"),
        ("k3", "SELECT count(n), min(k), max(k) FROM shop.hours", "308|k3|k3"),
        ("admin", "SELECT count(*), sum(n) FROM stock", "100|5050"),
        ("admin", "SELECT count(*) FROM leibrix.sinks WHERE error IS NOT NULL", "0"),
    ],
    "0.4.0": [
        ("admin", "SELECT count(*), sum(id) FROM bulk", "400000|80000200000"),
        ("k3", "SELECT count(*), min(k), max(k) FROM bulk", "57143|k3|k3"),
        ("admin", "SELECT count(*), sum(n) FROM per_oven", "20000|20001"),
        ("admin", "SELECT count(*) > 0 FROM leibrix.dataset_indexes WHERE column_name = 'n'", "t"),
        ("admin", "SELECT sum(n) FROM keyed", "3"),
    ],
    "0.4.0-2": [
        ("admin", "SELECT count(*), sum(id), sum(num), count(DISTINCT url) FROM packed", "6000|17997000|153000|6000"),
        ("admin", "SELECT count(*) FROM packed WHERE digest = md5(id::text) AND round(price * 100) = id", "6000"),
        ("admin", "SELECT url FROM packed WHERE id = 4321", "https://shop.example/catalog/section/4321/item?page=2"),
        ("admin", "SELECT contype FROM pg_constraint WHERE conrelid = 'packed'::regclass ORDER BY 1", "f\np"),
        ("admin", "SELECT count(*), sum(k.n) FROM packed JOIN keyed_nums k ON k.n = num", "6000|153000"),
        ("admin", "SELECT id, size, twice FROM app.boxes ORDER BY size", "2|small|4\n1|large|2"),
        ("admin", "TABLE app.smallest", "small|6"),
    ],
    "0.5.0": [
        ("admin", "SELECT count(*), sum(id), count(DISTINCT day) FROM visits", "200|20100|20"),
        ("k3", "SHOW max_staleness", "3min"),
    ],
    "0.6.0": [
        ("admin", "SELECT count(*), sum((device).width), sum(len(sizes)) FROM nested", "6000|16200000|9000"),
        ("admin", "SELECT count(*) FROM nested WHERE labels['app'] = 'a3'", "1200"),
        ("admin", "SELECT count(*) > 0 FROM leibrix.rollups WHERE name = 'by_family'", "t"),
    ],
    "0.7.0": [
        ("admin", "SELECT count(*), sum(id), sum(k) FROM grown", "300010|45002850045|1200030"),
        ("admin", "TABLE books.takings", "275"),
    ],
    "0.8.0": [
        ("admin", "SELECT * FROM crm.firms ORDER BY name", "2|apple\n1|Banana"),
        ("admin", "SELECT word FROM words ORDER BY word", "äffchen\nZebra"),
        ("sam", "TABLE naps", "7"),
    ],
}
REFUSED = [
    ("INSERT INTO shop.orders (who, total) VALUES ('w', -1)", psycopg.errors.CheckViolation),
    ("INSERT INTO shop.orders (who, total, ref) VALUES ('w', 1, 11)", psycopg.errors.ForeignKeyViolation),
    ("INSERT INTO shop.orders (who, total, ref) VALUES ('w', 900, 401)", psycopg.errors.UniqueViolation),
    ("INSERT INTO more (id) VALUES (0)", psycopg.errors.CheckViolation),
]


def numbers(release):
    return [int(part) for part in re.split("[.-]", release)]


def psql(server, user, sql):
    command = ["psql", "-XqtA", "-h", "127.0.0.1", "-p", str(server.port), "-U", user, "leibrix", "-c", sql]
    password = "correct horse" if user == "ana" else "pw"
    result = subprocess.run(command, capture_output=True, text=True, env={**os.environ, "PGPASSWORD": password})
    return result.stdout + result.stderr


def opens_whole(release):
    shutil.rmtree(PLACE / "stored", ignore_errors=True)
    subprocess.run(["tar", "-xf", ROOT / f"Tests/stored/{release}.tar.xz", "-C", PLACE], check=True)
    with Server(program, f"{PLACE}/stored", "--threads", "2") as server:
        every = psql(server, "admin", "SELECT * FROM every ORDER BY id")
        equal(hashlib.md5(every.encode()).hexdigest(), EVERY_MD5)
        for since, answers in ANSWERS.items():
            for user, sql, wanted in answers if numbers(since) <= numbers(release) else []:
                # Rollups and indexes may be built again first.
                if "leibrix." in sql:
                    until(lambda user=user, sql=sql, wanted=wanted: psql(server, user, sql).strip() == wanted)
                equal((sql, psql(server, user, sql).strip()), (sql, wanted))
        equal([type(failure(server.execute, sql)) for sql, _ in REFUSED], [error for _, error in REFUSED])
        if numbers(release) >= [0, 4, 0]:
            assert "answer" in str(json.loads(get(server.http_port, "/api/v1/saved-queries")[1]))
        if numbers(release) >= [0, 4, 0, 2]:
            assert "takings" in str(json.loads(get(server.http_port, "/api/v1/models/packed")[1]))
        if numbers(release) >= [0, 5, 0]:
            assert "Boxes" in str(json.loads(get(server.http_port, "/api/v1/published-pages")[1]))
        server.execute("INSERT INTO trades VALUES ('new', 960, '2026-01-01 00:30:00')")
    with server:
        until(lambda: psql(server, "admin", "SELECT count(*) FROM big") == "101\n")
        lake = PLACE / "stored/lake"
        (lake / "nums").mkdir()
        (lake / "nums.parquet").rename(lake / "nums/part-0.parquet")
        takes_an_append(server, lake / "nums")


def takes_an_append(server, files):
    """The files have other marks than the release recorded, but the same rows."""

    def refreshed():
        versions = "SELECT epoch_id, version FROM leibrix.epochs WHERE dataset = 'nums' AND state = 'READY'"
        before = set(server.execute(versions))
        server.execute("REFRESH DATASET nums")
        return len(set(server.execute(versions)) - before)

    equal(refreshed(), 0)
    pq.write_table(pq.read_table(files).slice(0, 3), files / "part-9.parquet")
    equal(refreshed(), 1)
    wanted = duckdb.sql(f"FROM '{files}/*.parquet' ORDER BY n").fetchall()
    equal(server.execute("SELECT * FROM nums ORDER BY n").fetchall(), wanted)


def first_release_takes_an_append():
    """StoredDirectoryTests checks the rest of it. Its catalog names the server's working directory."""
    (first := PLACE / "first").mkdir()
    subprocess.run(["tar", "-xf", ROOT / "Tests/stored/0.1.0.tar.gz", "-C", first], check=True)
    server = Server(os.path.abspath(program), str(first))
    with contextlib.chdir(first), server:
        takes_an_append(server, first / "lake/nums")


def every_release_is_here():
    released = re.findall(r"^## ([\d.]+) \(\d", (ROOT / "CHANGELOG.md").read_text(), re.MULTILINE)
    equal([release for release in released if not list(ROOT.glob(f"Tests/stored/{release}.tar.*"))], [])


# With namespaces the folder is this run's own, and the stored mirror's source cannot be somebody's real server.
unshare = ["unshare", "--net", "--mount"] + (["--map-root-user"] if os.getuid() else [])
if "IS_ISOLATED" not in os.environ and subprocess.run([*unshare, "true"]).returncode == 0:
    os.execvpe("unshare", [*unshare, sys.executable, "-B", *sys.argv], {**os.environ, "IS_ISOLATED": "1"})
if "IS_ISOLATED" in os.environ:
    PLACE.mkdir(exist_ok=True)
    subprocess.run(["ip", "link", "set", "lo", "up"], check=True)
    subprocess.run(["mount", "--bind", folder, PLACE], check=True)
else:
    PLACE.symlink_to(Path(folder).resolve())
try:
    check("every release has a directory", every_release_is_here)
    check("the segments of 0.1.0 take an append", first_release_takes_an_append)
    for path in sorted(ROOT.glob("Tests/stored/[0-9]*.tar.xz")):
        check(f"{path.name} opens whole, and goes on", partial(opens_whole, path.name.removesuffix(".tar.xz")))
finally:
    if PLACE.is_symlink():
        PLACE.unlink()
done()
