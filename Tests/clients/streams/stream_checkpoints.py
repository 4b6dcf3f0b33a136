"""A checkpoint writes what changed. usage: stream_checkpoints.py LEIBRIX FOLDER [KEYS [ROUNDS]]

Prints the bytes of each checkpoint, and the time of a restart. From about 20 rounds on, state is written whole again
and the check fails.
"""
import subprocess
import sys
import time
from pathlib import Path

from check import checked, done, equal
from own_server import Server
from streaming import rows, run

PROGRAM, FOLDER = sys.argv[1:3]
KEYS = int(sys.argv[3]) if len(sys.argv) > 3 else 50_000
ROUNDS = int(sys.argv[4]) if len(sys.argv) > 4 else 3
TOTALS = "SELECT count(*), sum(n), sum(k * total) FROM totals"
pushed = []


def files():
    streams = Path(FOLDER, "data/streams")
    return {path: path.stat().st_size for name in ("checkpoints", "host") for path in (streams / name).rglob("*")
            if path.is_file()}


def push(server, keys):
    """Adds 1 to each key, and returns the bytes of the checkpoints that follow."""
    before = files()
    with server.connect() as connection, connection.cursor().copy("COPY events FROM STDIN") as copy:
        copy.write("".join(f"{key}\t1\n" for key in keys))
    pushed.extend(keys)
    server.execute("CHECKPOINT")
    return sum(size for path, size in files().items() if path not in before)


def one_percent():
    """Scattered over all keys, and others each time."""
    return [(len(pushed) + number) * 7919 % KEYS for number in range(KEYS // 100)]


def expect_totals(server):
    equal(rows(server, TOTALS), [(KEYS, len(pushed), sum(pushed))])


@checked
def small_changes():
    """with 1% of the keys changed a checkpoint writes at most 5% of a full one, also after a kill"""
    with Server(PROGRAM, FOLDER) as server:
        run(server, """CREATE SOURCE events (k bigint, v bigint);
            CREATE MATERIALIZED VIEW totals AS SELECT k, count(*) AS n, sum(v) AS total FROM events GROUP BY k""")
        push(server, range(KEYS))
        written = [push(server, one_percent()) for _ in range(ROUNDS)]
    start = time.monotonic()
    with Server(PROGRAM, FOLDER) as server:
        server.execute("SELECT count(*) FROM leibrix.streams")
        print(f"restart after {ROUNDS} rounds: {time.monotonic() - start:.2f} s")
        expect_totals(server)
        written += [push(server, one_percent()) for _ in range(2)]
        expect_totals(server)
        shown, full = rows(server, "SELECT written_bytes, full_bytes FROM leibrix.checkpoints ORDER BY checkpoint")[-1]
        print(f"full: {full} bytes; then", " ".join(f"{size / full:.1%}" for size in written))
        assert max(written) <= full * 0.05 and 0 < shown <= written[-1], (written, shown, full)


@checked
def backups():
    """a backup has the files that patches build on, and so has one that builds on it"""
    def command(*arguments):
        subprocess.run([PROGRAM, *arguments], check=True, capture_output=True)

    with Server(PROGRAM, FOLDER) as server:
        command("backup", f"{FOLDER}/base", "--data", f"{FOLDER}/data")
        push(server, one_percent())
        command("backup", f"{FOLDER}/next", "--data", f"{FOLDER}/data", "--incremental", f"{FOLDER}/base")
    command("verify", f"{FOLDER}/next")
    command("restore", f"{FOLDER}/next", "--data", f"{FOLDER}/restored/data")
    with Server(PROGRAM, f"{FOLDER}/restored") as server:
        server.execute("INSERT INTO events VALUES (5, 1)")
        pushed.append(5)
        expect_totals(server)
        equal(rows(server, "SELECT DISTINCT state FROM leibrix.checkpoints"), [("COMPLETE",)])


done()
