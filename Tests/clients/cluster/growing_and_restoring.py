"""The commands of docs/operate/cluster.md as they are written, from a drop-in server to a cluster that has lost every
disk. usage: growing_and_restoring.py PROGRAM FOLDER"""

import hashlib
import itertools
import os
import pty
import re
import shutil
import signal
import subprocess
import sys
import time
from pathlib import Path

from check import checked, done, equal
from containers import ROOT
from imports import Up, rows
from own_cluster import add_file, children, failure, free_port, get, one, psycopg, until
from source_servers import postgres
from suspension import await_suspension
from waiting import until_done, until_equal

program, folder = sys.argv[1], Path(sys.argv[2])
manual = (ROOT / "docs/operate/cluster.md").read_text()
files = dict(re.findall(r"```yaml\n# /etc/leibrix/(\w+)\.yaml\n(.*?)```", manual, re.DOTALL))
ports, processes, numbers, model = {}, {}, itertools.count(10), []
SCHEMA = """
    CREATE USER bi REPLICATION BYPASSRLS; CREATE USER ana;
    CREATE TABLE sales (id int PRIMARY KEY, firm int, town text COLLATE "und-x-icu");
    INSERT INTO sales VALUES (1, 1, 'a'), (2, 2, 'B'); CREATE TABLE rates AS SELECT 7 AS rate;
    ALTER TABLE sales ENABLE ROW LEVEL SECURITY; CREATE POLICY own ON sales TO ana USING (firm = 1);
    GRANT SELECT ON sales, rates TO bi, ana; CREATE PUBLICATION leibrix FOR TABLE sales"""
SECRETS = [f"secret{number}" for number in range(7)]


def local(text):
    return re.sub(r"/(var/lib|etc/leibrix)/", f"{folder}/", text)


def configure(name, role):
    """One master in place of three. Each worker has a name, a directory and ports of its own."""
    text = re.sub(r",(m\d=)?10\.0\.0\.[23]:\d+", "", files[role]).replace("name: w1", f"name: {name}")

    def address(match):
        key = match[1] if role != "worker" or match[1] == "2379" else (name, match[1])
        ports[key] = ports.get(key) or free_port()
        return f"127.0.0.1:{ports[key]}"

    text = re.sub(r"10\.0\.0\.1:(\d+)", address, text.replace("leibrix-worker", f"leibrix-{name}"))
    path = folder / f"{'worker' if name == 'w1' else name}.yaml"
    path.write_text(local(text))
    return path


def start(*names):
    for name in names:
        role = "worker" if name[0] == "w" else name
        command = [program, role, "--config", configure(name, role), "--reactors", "1"]
        command += {"worker": ["--threads", "1", "--memory", "500MB"], "gateway": []}.get(role, [])
        command += [] if role == "gateway" else ["--cluster-lease", "8s"]
        with open(folder / f"{name}.log", "a") as log:
            processes[name] = subprocess.Popen(command, stdout=log, stderr=log)


def family(process):
    return [process, *itertools.chain(*map(family, children(process)))]


def send(name, number):
    for process in family(processes[name].pid):
        subprocess.run(["kill", f"-{int(number)}", str(process)], stderr=subprocess.DEVNULL)


def end(*names):
    for name in names:
        send(name, signal.SIGKILL)
        processes.pop(name).wait()


def begin(words, stdin=subprocess.DEVNULL, moment=""):
    """Starts the manual's one block of commands that has these words."""
    (block,) = [block for block in re.findall(r"```sh\n(.*?)```", manual, re.DOTALL) if words in block]
    script = f'leibrix() {{ "{program}" "$@"; }}\n' + local(block).replace("2026-11-21T14:00:00Z", moment)
    pipe = {"stdout": subprocess.PIPE, "stderr": subprocess.STDOUT, "text": True}
    return subprocess.Popen(["bash", "-ec", script], stdin=stdin, cwd=folder, **pipe)


def finish(command, status=0):
    output = command.stdout.read()
    assert command.wait() == status, output
    return output


def connect(user="admin", database="leibrix", port=None):
    address = f"host=127.0.0.1 port={port or ports['5433']} user={user} password=p dbname={database}"
    return psycopg.connect(address, autocommit=True)


def ask(sql, user="admin", database="leibrix"):
    """The rows, or the state of the error."""
    try:
        with connect(user, database) as session:
            return rows(session, sql)
    except psycopg.Error as error:
        return error.sqlstate or str(error)


def settle(count):
    until_equal(lambda: ask("SELECT count(*) FROM leibrix.workers"), [(count,)], 180)
    until_equal(lambda: ask("SELECT count(*) FROM leibrix.homes WHERE state = 'serving' AND standby > ''"), [(3,)], 180)


def write(port=None):
    """One more row in each kind of relation that only Leibrix has."""
    model.append(number := next(numbers))
    for user, database in ("admin", "leibrix"), ("admin", "orders"), ("acme", "leibrix"):
        until_done(lambda place=(user, database): connect(*place, port), psycopg.OperationalError).execute(
            f"INSERT INTO ledger VALUES ({number})"
        )
    connect(port=port).execute(f"INSERT INTO clicks VALUES ({number})")


def compare():
    """Changes the source's rows and rights, and the cluster's own rows, and expects all of them there."""
    source.execute(f"INSERT INTO sales SELECT {next(numbers)}, 1, 'c' UNION SELECT {next(numbers)}, 2, 'D'")
    for user in "bi", "ana":
        with psycopg.connect(source.info.dsn, user=user) as theirs:
            for sql in "SELECT * FROM sales ORDER BY town, id", "TABLE rates":
                until_equal(lambda sql=sql, user=user: ask(sql, user, "postgres"), rows(theirs, sql), 120)
    secret = SECRETS.pop()
    equal(ask(f"TABLE {secret}", "ana", "postgres"), [(1,)])
    source.execute(f"REVOKE SELECT ON {secret} FROM ana")
    revoked.append(secret)
    until_equal(lambda: {ask(f"TABLE {name}", "ana", "postgres") == "42501" for name in revoked}, {True})
    write()
    for place in ("admin", "leibrix"), ("admin", "orders"), ("acme", "leibrix"):
        equal(ask("TABLE ledger ORDER BY n", *place), [(number,) for number in model])
    until_equal(lambda: ask("TABLE totals"), [(len(model), sum(model))])
    equal(ask("TABLE ledger", "ana"), "42501")
    assert '"board"' in get(ports["8080"], "/api/v1/saved-pages", "admin:p")[1]
    until_equal(lambda: ask("SELECT DISTINCT state FROM leibrix.mirrors"), [("STREAMING",)])


def await_archive():
    """Returns a time before which everything is in the archive."""
    moment = one(connect(), "SELECT now()")
    text = moment.strftime("%Y-%m-%dT%H:%M:%S.%fZ")

    def is_archived():
        heads = [path.read_text() for path in (folder / "leibrix-archive").rglob("head")]
        return len(heads) == 4 and all(
            int(re.search(r'"time":"?(\d+)', h)[1]) > moment.timestamp() * 1e6 for h in heads
        )

    until(is_archived)
    return text


def digests(directory):
    return {path: hashlib.sha256(path.read_bytes()).digest() for path in directory.rglob("*") if path.is_file()}


def make_server():
    uri = f"postgresql://bi:p@127.0.0.1:{source.info.port}/postgres"
    server = Up(program, f"{folder}/up", uri, "--drop-in", "--live", "--refresh", "1s", "--threads", "1")
    server.command[server.command.index("--data") + 1] = f"{folder}/leibrix"
    with server:
        until(lambda: "Try your own queries" in server.output())
        server.execute((folder / "leibrix/access.sql").read_text())
        server.execute("ALTER USER ana PASSWORD 'p'")
        server.execute("CREATE DATABASE orders")
        for session in server.connect(), connect(database="orders", port=server.port), server.tenant("acme"):
            session.execute("CREATE TABLE ledger (n int)")
        server.execute("CREATE SOURCE clicks (n int)")
        server.execute("CREATE MATERIALIZED VIEW totals AS SELECT count(*), sum(n) FROM clicks")
        assert get(server.http_port, "/api/v1/saved-pages", None, {"name": "board", "content": "from=ledger"})[0] in (
            200,
            201,
        )
        write(server.port)
        session.close()
        server.execute("ALTER TENANT acme SET (auto_suspend = '100ms')")
        await_suspension(server, "acme")
        assert "a server runs on" in finish(begin("restore /var/lib/leibrix "), 1)


(folder / "admin-password").write_text("p")
revoked = []
with postgres("wal_level=logical", "wal_sender_timeout=0") as (source, _):
    source.execute(SCHEMA)
    for name in SECRETS:
        source.execute(f"CREATE TABLE {name} (n int PRIMARY KEY); INSERT INTO {name} VALUES (1)")
        source.execute(f"GRANT SELECT ON {name} TO bi, ana; ALTER PUBLICATION leibrix ADD TABLE {name}")
    try:
        configure("w1", "worker")
        make_server()
        start("master", "w1", "w2", "w3", "gateway")

        @checked
        def _():
            """a drop-in server moves into a cluster, and its directory stays as it was"""
            before = digests(folder / "leibrix")
            output = finish(begin("restore /var/lib/leibrix "))
            assert "Passwords and settings" in output and "connects to 127.0.0.1" in output, output
            equal(digests(folder / "leibrix"), before)
            settle(3)
            compare()

        @checked
        def _():
            """a table that the source gains is mirrored there, and granted to the URI's user alone"""
            source.execute("""CREATE TABLE late (n int PRIMARY KEY); INSERT INTO late VALUES (5);
                GRANT SELECT ON late TO bi, ana; ALTER PUBLICATION leibrix ADD TABLE late""")
            until_equal(lambda: ask("TABLE late", "bi", "postgres"), [(5,)], 120)
            equal(ask("TABLE late", "ana", "postgres"), "42501")
            assert any('"late"' in path.read_text() for path in folder.glob("leibrix-w?/access.sql"))

        @checked
        def _():
            """a fourth worker takes a database, and the first is drained"""
            start("w4")
            settle(4)
            output = finish(begin("drain w1"))
            assert "served by w4" in output and "w1 holds nothing" in output, output
            end("w1")
            settle(3)
            compare()

        @checked
        def _():
            """mirrors go on after a frozen home has failed over, although the source never ends its sender"""
            home = "SELECT worker FROM leibrix.homes WHERE tenant = 'default' AND database IS NULL"
            ((frozen,),) = ask(home)
            send(frozen, signal.SIGSTOP)
            source.execute("INSERT INTO late VALUES (6)")
            until(lambda: ask(home) != [(frozen,)] and ask("SELECT count(*) FROM ledger") == [(len(model),)])
            tables_at = time.monotonic()
            until_equal(lambda: ask("SELECT count(*) FROM late"), [(2,)])
            print(f"     mirrors were back {time.monotonic() - tables_at:.1f} s after the tables")
            send(frozen, signal.SIGCONT)
            settle(3)
            compare()

        @checked
        def _():
            """a wrong DELETE is undone, after a question"""
            moment = await_archive()
            connect().execute("DELETE FROM ledger")
            await_archive()
            refused = finish(begin("--to 2026", moment=moment), 1)
            assert re.search(r"is served by w\d. This abandons its commits of the last \d+ s, about \d", refused), (
                refused
            )
            equal(ask("TABLE ledger"), [])
            keyboard, terminal = pty.openpty()
            os.write(keyboard, b"yes\n")
            output = finish(begin("--to 2026", terminal, moment))
            assert "with a standby" in output, output
            settle(3)
            compare()

        @checked
        def _():
            """on empty machines, the cluster gets its shards and newest rights, and spares a stranger's sender"""
            add_file(f"{folder}/lake/facts", "SELECT i AS n FROM range(100) r(i)")
            connect().execute(f"CREATE CATALOG lake WITH (type = 'parquet', uri = 'file://{folder}/lake')")
            connect().execute("CREATE SCHEMA sh")
            connect().execute(
                "CREATE DATASET sh.facts FROM lake.facts WITH (shard_by = 'n', shards = 2, fallback = false)"
            )
            finish(begin("cluster save"))
            connect().execute("CREATE USER since PASSWORD 'p'")
            connect().execute("GRANT SELECT ON sh.facts TO since; GRANT USAGE ON SCHEMA sh TO since")
            await_archive()
            end(*list(processes))
            for name in "master", "w2", "w3", "w4":
                shutil.rmtree(folder / f"leibrix-{name}")
            slot = until(lambda: one(source, "SELECT slot_name FROM pg_replication_slots WHERE NOT active"))
            reader = [
                "/usr/lib/postgresql/15/bin/pg_recvlogical",
                "-d",
                f"postgresql://admin@127.0.0.1:{source.info.port}/postgres",
                "-S",
                slot,
                "--start",
                "-n",
                "-f",
                "/dev/null",
            ]
            processes["stranger"] = subprocess.Popen(
                [*reader, "-o", "proto_version=1", "-o", "publication_names=leibrix"]
            )
            start("master")
            until_done(lambda: get(ports["8081"], "/ready"), OSError)
            command = begin("--take-over")
            said = []
            assert any(said.append(line) or "start the workers" in line for line in command.stdout), said
            start("w2", "w3", "w4", "gateway")
            finish(command)
            settle(3)
            until(lambda: "another process is using" in str(ask("SELECT error FROM leibrix.mirrors")))
            assert processes["stranger"].poll() is None
            end("stranger")
            compare()
            until_equal(lambda: ask("SELECT sum(n) FROM sh.facts", "since"), [(4950,)])
            shards = "SELECT DISTINCT dataset FROM leibrix.assignments WHERE dataset LIKE '%#%' ORDER BY 1"
            equal(ask(shards), [("sh.facts#0",), ("sh.facts#1",)])
            assert failure(connect, "nobody")

        @checked
        def _():
            """the new cluster goes on writing the archive, and the source is left with one slot"""
            await_archive()
            subprocess.run(
                [program, "verify", f"file://{folder}/leibrix-archive"], check=True, stdout=subprocess.DEVNULL
            )
            until_equal(lambda: one(source, "SELECT count(*) FROM pg_replication_slots"), 1)

    finally:
        end(*list(processes))
done()
