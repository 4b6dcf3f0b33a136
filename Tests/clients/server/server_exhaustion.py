"""A full disk, too little memory, and a lost password. usage: server_exhaustion.py LEIBRIX FOLDER

The small disk and the control group need root, and are skipped without.
"""
import contextlib
import os
import re
import shutil
import subprocess
import sys
from pathlib import Path

from check import checked, done, equal
from own_cluster import add_file, failure
from own_cluster import until as eventually
from own_server import Server, refusal
from streaming import rows, run

PROGRAM, FOLDER = sys.argv[1:3]
ROOT = Path(__file__).parents[3]


def fill(data):
    with open(f"{data}/filler", "ab", buffering=0) as filler, contextlib.suppress(OSError):
        while filler.write(bytes(1 << 20)):
            pass
    equal(shutil.disk_usage(data).free, 0)


@contextlib.contextmanager
def memory_group(megabytes):
    """The file that a process joins a new control group by, below this process's own; None where none can be made."""
    own = re.search(r"^\d+:memory:(.*)$", Path("/proc/self/cgroup").read_text(), re.MULTILINE)
    group = Path(f"/sys/fs/cgroup/memory{own[1]}/exhaustion-{os.getpid()}") if own else None
    if not group or not os.access(group.parent, os.W_OK):
        yield None
        return
    group.mkdir()
    try:
        (group / "memory.limit_in_bytes").write_text(str(megabytes << 20))
        yield group / "cgroup.procs"
    finally:
        eventually(lambda: not (group / "cgroup.procs").read_text())
        group.rmdir()


@checked
def full_disk():
    """on a full disk a server starts, reads, revokes and drops, and dropping makes room"""
    data, lake = Path(FOLDER, "disk/data"), Path(FOLDER, "lake")
    data.mkdir(parents=True)
    lake.mkdir()
    (lake / "orders.csv").write_text("id\n1\n")
    if subprocess.run(["mount", "-t", "tmpfs", "-o", "size=160m", "tmpfs", data], capture_output=True).returncode:
        return print("     skipped: no file system can be mounted")
    try:
        with Server(PROGRAM, f"{FOLDER}/disk") as server:
            run(server, f"""CREATE CATALOG lake WITH (type = 'files', uri = '{lake}');
                CREATE DATASET orders FROM lake.orders;
                REFRESH DATASET orders;
                CREATE TABLE kept AS SELECT 1 AS n;
                CREATE TABLE large AS SELECT repeat(md5(i::text), 250) AS s FROM range(1000) r(i);
                CHECKPOINT""")
        large = [max((data / "tables").iterdir(), key=lambda file: file.stat().st_size)]
        fill(data)
        with server:
            equal(rows(server, "SELECT * FROM kept, orders"), [(1, 1)])
            for sql in "REVOKE SELECT ON orders FROM PUBLIC", "DROP DATASET orders", "DROP TABLE large":
                fill(data)
                server.execute(sql)
            eventually(lambda: set((data / "tables").iterdir()).isdisjoint(large))
            eventually(lambda: (data / "reserve").stat().st_size > 8 << 20)
    finally:
        subprocess.run(["umount", "--lazy", data], check=True)


@checked
def little_memory():
    """statements that the limits allow and the memory does not fail with 53200, and the server goes on"""
    with memory_group(384) as group:
        if not group:
            return print("     skipped: no control group of version 1 can be made")
        server = Server(PROGRAM, f"{FOLDER}/memory", "--memory", "4GB", "--table-memory", "4GB", "--cgroups=false")
        server.command[:0] = ["sh", "-c", f'echo $$ >{group} && exec "$@"', "sh"]
        with server:
            server.execute("CREATE TABLE t AS SELECT i AS id, md5(i::text) AS s FROM range(20000) r(i)")
            for sql in (
                f"ALTER TABLE t ADD COLUMN z text DEFAULT '{'x' * 20000}'",
                "SELECT count(DISTINCT repeat('x', 1000) || i) FROM range(10000000) r(i)",
            ):
                equal((sql[:40], refusal(server, sql).sqlstate), (sql[:40], "53200"))
            eventually(lambda: not failure(server.execute, "INSERT INTO t SELECT * FROM t"))
            equal(rows(server, "SELECT count(*) FROM t"), [(40000,)])


@checked
def hungry_loader():
    """a load that outgrows the container is stopped before the kernel kills anything, and defaults follow the limit"""
    with memory_group(512) as group:
        if not group:
            return print("     skipped: no control group of version 1 can be made")
        inside = ["sh", "-c", f'echo $$ >{group} && exec "$@"', "sh"]
        settings = subprocess.check_output([*inside, PROGRAM, "check-config"], text=True)
        assert re.search(r"^ *memory +214\.7MB", settings, re.MULTILINE), settings
        add_file(f"{FOLDER}/wide/t", "SELECT repeat('x', 150000) || i AS s FROM range(2048) r(i)")
        server = Server(PROGRAM, f"{FOLDER}/loader", "--memory", "8GB", "--dataset-memory", "8GB", "--cgroups=false")
        server.command[:0] = inside
        with server:
            server.execute(f"CREATE CATALOG lake WITH (type = 'parquet', uri = 'file://{FOLDER}/wide')")
            server.execute("CREATE DATASET t FROM lake.t")
            assert "out of memory" in str(refusal(server, "REFRESH DATASET t"))
            assert "oom_kill 0" in (group.parent / "memory.oom_control").read_text().splitlines()
            equal(rows(server, "SELECT 1"), [(1,)])


@checked
def bulk_inserts():
    """a loop of large inserts waits for its rows to reach files, and so exceeds table_memory in total"""
    with Server(PROGRAM, f"{FOLDER}/bulk", "--table-memory", "240MB") as server:
        server.execute("CREATE TABLE t (id bigint, s text)")
        for _ in range(12):
            server.execute("INSERT INTO t SELECT i, repeat(md5(i::text), 8) FROM range(100000) r(i)")
        equal(rows(server, "SELECT count(*) FROM t"), [(1200000,)])


@checked
def container():
    """the container starts with a changed ADMIN_PASSWORD, which replaces the old one"""
    Path(FOLDER, "bin").mkdir()
    Path(FOLDER, "bin/leibrix").symlink_to(Path(PROGRAM).resolve())
    server = Server(PROGRAM, f"{FOLDER}/container")
    flags, path = server.command[2:], f"PATH={FOLDER}/bin:{os.environ['PATH']}"
    subprocess.run([PROGRAM, "set-password", *flags], input=b"it's old\n", check=True)
    server.command = ["env", "ADMIN_PASSWORD=p", path, "sh", ROOT / "scripts/packaging/container", *flags]
    with server:
        assert failure(server.connect, "admin", "it's old")
        equal(rows(server, "SELECT 1"), [(1,)])


done()
