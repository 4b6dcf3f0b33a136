"""A cluster whose masters and workers have a network namespace each, under partitions, kills, freezes, a full disk and clocks that jump.

  unshare --net --mount python cluster_network.py LEIBRIX FOLDER

A Delta table grows all the while. Clients record every answer: each must be of one of the table's versions, and not older than a REFRESH that returned
more than STALE_SECONDS before. In the second half they also write, and no acknowledged row may be lost or doubled.
"""
import contextlib
import glob
import itertools
import os
import signal
import subprocess
import sys
import threading
import time

import lakes  # noqa: F401 - finds psycopg
import deltalake
import psycopg
import pyarrow as pa
import waiting
from check import check, done, equal

program, folder = sys.argv[1:]
LEASE_SECONDS, STALE_SECONDS, STEP = 4, 6, 1000
HOSTS = {name: f"10.77.0.{number}" for number, name in enumerate(("m1", "m2", "m3", "w1", "w2", "w3"), 2)}
MASTERS, WORKERS, GATEWAYS = ["m1", "m2", "m3"], ["w1", "w2", "w3"], {"g1": 5441, "g2": 5442}
STORE = ["--cluster-store", ",".join(f"{HOSTS[name]}:2379" for name in MASTERS)]
processes, answers, refreshes, acknowledged, failures = {}, [], [], [], []
over, numbers, versions = threading.Event(), itertools.count(), itertools.count(1)


def run(*commands):
    return [subprocess.check_output(command.split(), text=True) for command in commands][-1]


def make_hosts():
    assert not run("ip route").strip(), "this needs a network namespace of its own"
    run("mount -t tmpfs none /run", "ip link set lo up", "ip link add hub up type bridge", "ip address add 10.77.0.1/24 dev hub")
    for name, address in HOSTS.items():
        run(f"ip netns add {name}", f"ip link add {name} up master hub type veth peer name own netns {name}", f"ip -n {name} link set lo up")
        run(f"ip -n {name} address add {address}/24 dev own", f"ip -n {name} link set own up", f"mkdir -p {folder}/{name}", f"mount -t tmpfs -o size=600m none {folder}/{name}")
        set_clock(name, "+0")


def set_clock(name, offset):
    with open(f"{folder}/{name}.clock", "w") as file:
        file.write(offset)


def start(name):
    command = [program, "gateway", "--pg", f"127.0.0.1:{GATEWAYS.get(name)}"]
    if name in HOSTS:
        own = ["master", "--etcd-peers", ",".join(f"{master}={HOSTS[master]}:2380" for master in MASTERS)]
        if name in WORKERS:
            own = ["worker", "--pg", f"{HOSTS[name]}:5433", "--tls-allow-plaintext", "--memory", "512MB", "--threads", "1"]
        clock = [f"LD_PRELOAD={glob.glob('/usr/lib/*/faketime/libfaketimeMT.so.1')[0]}", f"FAKETIME_TIMESTAMP_FILE={folder}/{name}.clock"]
        clock += ["FAKETIME_CACHE_DURATION=1", "FAKETIME_DONT_FAKE_MONOTONIC=1", "FAKETIME_FORCE_MONOTONIC_FIX=0", "NO_FAKE_STAT=1"]
        command = ["nsenter", f"--net=/run/netns/{name}", "env", *clock, program, *own, "--data", f"{folder}/{name}/data", "--cluster-name", name]
        command += ["--cluster-lease", f"{LEASE_SECONDS}s"]
    processes[name] = subprocess.Popen([*command, *STORE, "--http", "127.0.0.1:0", "--reactors", "1"], stdout=open(f"{folder}/{name}.log", "a"), stderr=subprocess.STDOUT)


def connect(port=GATEWAYS["g1"]):
    return psycopg.connect(host="127.0.0.1", port=port, user="admin", dbname="leibrix", autocommit=True, prepare_threshold=None)


def until(condition):
    def holds():
        with contextlib.suppress(psycopg.Error):
            return condition()

    line = condition.__code__.co_firstlineno
    return waiting.until(holds, 120, 0.2, lambda: f"line {line} never held: {failures[-2:]}")


def value(sql):
    return until(lambda: connect().execute(sql).fetchone())[0]


def append():
    rows = next(versions) * STEP
    deltalake.write_deltalake(f"{folder}/lake/events", pa.table({"id": range(rows - STEP, rows)}), mode="append")
    return rows


def refresh(connection):
    rows = append()
    for dataset in ("whole", "parts"):
        connection.execute(f"REFRESH DATASET {dataset}")
        refreshes.append((dataset, time.monotonic(), rows))


def read(connection):
    for dataset in ("whole", "parts"):
        begun = time.monotonic()
        answers.append((dataset, begun, *connection.execute(f"SELECT count(*), sum(id) FROM {dataset} WHERE id > -1 - {next(numbers)}").fetchone()))


def write(connection):
    connection.execute(f"INSERT INTO ledger VALUES ({(number := next(numbers))})")
    acknowledged.append(number)


def repeat(action, port, pause):
    def client(connection=None):
        while not over.wait(pause):
            try:
                action(connection := connection or connect(port))
            except psycopg.Error as error:
                connection = None
                failures.append((action.__name__, str(error).splitlines()[0]))

    threading.Thread(target=client, daemon=True).start()


def cut(name, others=None):
    """Packets are lost without a word, in both directions."""
    pairs = [pair for other in others or [] for pair in ((name, other), (other, name))]
    run(*[f"ip -n {a} neighbour replace {HOSTS[b]} lladdr 02:00:00:00:00:01 dev own" for a, b in pairs] or [f"ip link set {name} nomaster"])
    yield
    run(*[f"ip -n {a} neighbour delete {HOSTS[b]} dev own" for a, b in pairs] or [f"ip link set {name} master hub"])


def freeze(name):
    processes[name].send_signal(signal.SIGSTOP)
    yield
    processes[name].send_signal(signal.SIGCONT)


def kill(name):
    processes[name].kill()
    processes[name].wait()
    yield
    start(name)


def fill_disk(name):
    subprocess.run(["dd", "if=/dev/zero", f"of={folder}/{name}/filler", "bs=1M"], capture_output=True)
    yield
    os.remove(f"{folder}/{name}/filler")


def slow_syncs():
    """Each fsync of the members of etcd takes 1.5 s, for a minute."""
    members = [open(path).read() for name in MASTERS for path in glob.glob(f"/proc/{processes[name].pid}/task/*/children")]
    traced = [f"--attach={member}" for member in " ".join(members).split()]
    tracer = subprocess.Popen(["strace", "-fq", "-o", f"{folder}/syncs", "--trace=fsync,fdatasync", "--inject=fsync,fdatasync:delay_enter=1500ms", *traced])
    yield from range(60 // (LEASE_SECONDS * 3))
    tracer.terminate()
    tracer.wait()
    assert "DELAYED" in open(f"{folder}/syncs").read()


def jump_clocks():
    for name, offset in zip(HOSTS, itertools.cycle(("-1h", "+1d"))):
        set_clock(name, offset)
    yield
    for name in HOSTS:
        set_clock(name, "+0")


def survive(fault):
    begun = time.monotonic()
    failures.clear()
    for _ in fault:
        time.sleep(LEASE_SECONDS * 3)
    counts = len(refreshes) + 2, len(answers) + 8, len(acknowledged)
    until(lambda: len(refreshes) > counts[0] and len(answers) > counts[1] and len(acknowledged) > (counts[2] or -1))
    value("SELECT 1 FROM leibrix.workers HAVING count(*) = 3")
    equal([name for name, process in processes.items() if process.poll() is not None], [])
    own = [answer for answer in answers if answer[1] >= begun]
    print(f"     {len(own)} answers, {sum(kind == 'read' for kind, _ in failures)} reads failed")
    for dataset, asked, rows, total in own:
        assert rows % STEP == 0 and total == rows * (rows - 1) // 2, f"{dataset}: {rows} rows are no version"
        assert all(rows >= known for name, at, known in refreshes if name == dataset and at < asked - STALE_SECONDS), f"{dataset}: {rows} rows are stale"
    if written := set(acknowledged):
        found = value("SELECT array_agg(id) FROM ledger")
        equal((written - set(found), len(set(found))), (set(), len(found)))
    return True


def leader():
    return run(f"{program} status {' '.join(STORE)}").splitlines()[2].split()[0]


def holder():
    return value("SELECT worker FROM leibrix.assignments WHERE dataset = 'whole' AND serving")


def home():
    return value("SELECT worker FROM leibrix.homes WHERE state = 'serving' AND standby IS NOT NULL")


def worker_faults(who, find):
    check(f"{who} is cut off", lambda: survive(cut(find())))
    check(f"{who} is cut off from the masters", lambda: survive(cut(find(), MASTERS)))
    check(f"{who} is cut off from the other workers", lambda: survive(cut(name := find(), set(WORKERS) - {name})))
    check(f"{who} freezes", lambda: survive(freeze(find())))
    check(f"{who} is killed", lambda: survive(kill(find())))
    check(f"the disk of {who} is full", lambda: survive(fill_disk(find())))


make_hosts()
try:
    for host in [*HOSTS, *GATEWAYS]:
        start(host)
    append()
    value("SELECT 1 FROM leibrix.workers HAVING count(*) = 3")
    admin = connect()
    admin.execute(f"CREATE CATALOG lake WITH (type = 'delta', uri = 'file://{folder}/lake')")
    admin.execute("CREATE DATASET whole FROM lake.events WITH (refresh = '2s')")
    admin.execute("CREATE DATASET parts FROM lake.events WITH (refresh = '2s', shard_by = 'id', shards = 3)")
    repeat(refresh, GATEWAYS["g1"], 3)
    for gateway in GATEWAYS.values():
        repeat(read, gateway, 0.1)
    until(lambda: len(refreshes) >= 2)
    worker_faults("a worker", holder)
    check("the leader is cut off", lambda: survive(cut(leader())))
    check("the leader freezes", lambda: survive(freeze(leader())))
    until(lambda: connect().execute("CREATE TABLE IF NOT EXISTS ledger (id bigint)"))
    for gateway in GATEWAYS.values():
        repeat(write, gateway, 0.1)
    worker_faults("the home", home)
    check("fsync takes 1.5 s for a minute", lambda: survive(slow_syncs()))
    check("clocks jump by an hour back and a day ahead", lambda: survive(jump_clocks()))
finally:
    over.set()
    for process in processes.values():
        process.kill()
done()
