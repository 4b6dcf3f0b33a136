"""Tenants' quotas on one server. usage: tenant_quotas.py PROGRAM FOLDER"""
import glob
import os
import subprocess
import sys
from concurrent.futures import ThreadPoolExecutor

from check import checked, done, equal
from own_cluster import add_file, children, failure, get, one, read, tenant_process, until
from own_server import Server, refusal

program, folder = sys.argv[1:3]
lake = f"{folder}/lake"
processors = os.sched_getaffinity(0)
add_file(f"{lake}/t", "SELECT hash(i) AS h FROM range(400000) r(i)")  # 3.2 MB that do not compress


def tenant(name, options="queue = 64"):
    connection = server.tenant(name, f"{options}, folders = ['{lake}']")
    connection.execute(f"CREATE CATALOG lake WITH (type = 'parquet', uri = 'file://{lake}')")
    return connection


def load(connection):
    connection.execute("CREATE DATASET IF NOT EXISTS t FROM lake.t")
    error = failure(connection.execute, "REFRESH DATASET t")
    return error and error.sqlstate


def process(name):
    return tenant_process(server.process.pid, name)


def affinity(number):
    """Where any thread of a process may run."""
    threads = glob.glob(f"/proc/{number}/task/*/status")
    masks = (read(path).partition("Cpus_allowed:")[2].split()[:1] for path in threads)
    return {cpu for mask in masks if mask for cpu in processors if int(mask[0].replace(",", ""), 16) >> cpu & 1}


def cgroup(number, controller):
    lines = [line.split(":", 2) for line in read(f"/proc/{number}/cgroup").splitlines()]
    separate = [f"/{controller}{path}" for _, names, path in lines if controller in names.split(",")]
    return "/sys/fs/cgroup" + (separate or [path for _, names, path in lines if not names])[0].rstrip("/")


def shown(name, column):
    return one(server, f"SELECT {column} FROM leibrix.tenants WHERE name = '{name}'")


with Server(program, f"{folder}/cgroups", "--dataset-memory", "5MB") as server:
    a, b = tenant("a", "dataset_memory = '1MB', memory = '64MB', cpu = 1"), tenant("b")

    @checked
    def _():
        """a tenant's dataset_memory binds, with and without a process"""
        inside = tenant("inside", "dataset_memory = '1MB', isolation = 'none'")
        equal([load(a), load(inside)], ["53200"] * 2)
        equal(shown("inside", "enforcement"), "threads")
        inside.execute("DROP DATASET t")

    @checked
    def _():
        """another tenant's failed dataset leaves /ready alone, and has a name in /metrics only for who may see it"""
        equal(get(server.http_port, "/ready"), (200, "ready\n"))
        series = 'leibrix_dataset_failed{tenant="a",dataset="t"} 1'
        seen = [series in get(server.http_port, "/metrics", login)[1] for login in (None, "b:p", "a:p", "admin:")]
        equal(seen, [False, False, True, True])
        equal(get(server.http_port, "/metrics", "a:wrong")[0], 401)
        assert 'leibrix_tenant_statements_total{tenant="a"' in get(server.http_port, "/metrics", "a:p")[1]

    @checked
    def _():
        """the server's dataset_memory binds new processes and simultaneous loads"""
        server.execute("ALTER TENANT a SET (dataset_memory = '4MB')")
        equal(load(a), None)
        late = tenant("late")
        equal(load(late), "53200")
        for connection in late, a:
            connection.execute("DROP DATASET t")
        assert "53200" in ThreadPoolExecutor().map(load, [late, b])
        late.execute("DROP DATASET t")
        until(lambda: load(b) is None)

    @checked
    def _():
        """a tenant and its loaders are in a cgroup below the server's, whose limits follow ALTER TENANT"""
        if shown("a", "enforcement") == "affinity":
            return print("     no writable cgroup here: only affinity is tested")
        load(a)
        cpu, memory = (cgroup(process("a"), controller) for controller in ("cpu", "memory"))
        assert memory.startswith(cgroup(os.getpid(), "memory") + "/leibrix-")
        a.execute("SELECT count(*) FROM t")
        assert {str(child) for child in children(process("a"))} & set(read(f"{cpu}/cgroup.procs").split())

        def limits():
            quota = (read(f"{cpu}/cpu.max") or read(f"{cpu}/cpu.cfs_quota_us")).split()[0]
            return quota == "20000", int(read(f"{memory}/memory.max") or read(f"{memory}/memory.limit_in_bytes"))

        equal(limits(), (len(processors) > 1, shown("a", "memory_limit_bytes") // 4096 * 4096))
        before = limits()[1]
        server.execute("ALTER TENANT a SET (cpu = NULL, memory = '128MB')")
        assert not limits()[0] and limits()[1] > before
        a.execute("DROP DATASET t")

    @checked
    def _():
        """a reserved processor is nobody else's, until the reservation ends"""
        server.execute("ALTER TENANT a SET (cpu = 1, cpu_reserved = 1)")
        own = {int(one(a, "SELECT processors FROM leibrix.tenants"))}
        equal(affinity(process("a")), own)
        equal([affinity(process("b")), affinity(server.process.pid)], [processors - own or own] * 2)
        equal(refusal(server, f"ALTER TENANT b SET (cpu_reserved = {len(processors)})").sqlstate, "54000")
        equal(refusal(server, "ALTER TENANT a SET (cpu_reserved = 2)").sqlstate, "22023")
        equal(refusal(server, "ALTER TENANT default SET (cpu_reserved = 1)").sqlstate, "0A000")
        server.execute("ALTER TENANT a SET (cpu_reserved = NULL)")
        equal(affinity(process("b")), processors)

    @checked
    def _():
        """role names are shared by all tenants, and DROP USER ends the user's sessions"""
        a.execute("CREATE USER ana PASSWORD 'p'")
        equal(refusal(b, "CREATE ROLE ana").sqlstate, "42710")
        ana = server.connect("ana")
        a.execute("DROP USER ana")
        until(lambda: failure(ana.execute, "SELECT 1"))

    @checked
    def _():
        """a server that stops removes its tenants' cgroups"""
        groups = [cgroup(process(name), controller) for name in "ab" for controller in ("cpu", "memory")]
        server.process.terminate()
        equal(server.process.wait(), 0)
        equal([group for group in groups if f"leibrix-{server.process.pid}-" in group and os.path.exists(group)], [])


with Server(program, f"{folder}/affinity", "--cgroups=false") as server:

    @checked
    def _():
        """without cgroups cpu binds by affinity"""
        with server.tenant("a", "cpu = 1"):
            equal((shown("a", "enforcement"), len(affinity(process("a")))), ("affinity", 1))


@checked
def _():
    """the default of threads follows the affinity"""
    text = subprocess.check_output(["taskset", "-c", str(min(processors)), program, "check-config"], text=True)
    assert ["threads", "1"] in [line.split()[:2] for line in text.splitlines()], text


done()
