"""A real master and a real gateway over an etcd that holds 10,000 datasets, 100,000 epochs and the reports of 1,000 workers that do not exist.

  cluster_scale.py LEIBRIX FOLDER FIRST_PORT
"""
import base64
import contextlib
import http.client
import json
import os
import subprocess
import sys
import time

from check import check, done

program, folder, port = sys.argv[1], sys.argv[2], int(sys.argv[3])
TENANTS, DATASETS, EPOCHS, WORKERS = 1000, 10, 10, 1000
processes = []


def start(*command):
    processes.append(subprocess.Popen(command, stdout=open(f"{folder}/log", "a"), stderr=subprocess.STDOUT))
    return processes[-1]


def role(name, *options):
    return start(program, name, "--cluster-store", f"127.0.0.1:{port}", *options)


def ask(at, path, body=None):
    connection = http.client.HTTPConnection("127.0.0.1", at)
    connection.request("POST" if body else "GET", path, body and json.dumps(body))
    return connection.getresponse()


def coded(text):
    return base64.b64encode(text.encode()).decode()


def count(prefix):
    return int(json.load(ask(port, "/v3/kv/range", {"key": coded(f"leibrix/{prefix}/"), "range_end": coded(f"leibrix/{prefix}0"), "count_only": True})).get("count", 0))


def put(pairs):
    puts = [{"request_put": {"key": coded("leibrix/" + key), "value": coded(json.dumps(value))}} for key, value in pairs]
    for first in range(0, len(puts), 125):
        assert ask(port, "/v3/kv/txn", {"success": puts[first:first + 125]}).status == 200


def seconds_until(condition):
    begun = time.monotonic()
    while time.monotonic() < begun + 120:
        with contextlib.suppress(ConnectionError):
            if condition():
                break
        time.sleep(0.05)
    return time.monotonic() - begun


def megabytes(process):
    return next(int(line.split()[1]) // 1024 for line in open(f"/proc/{process.pid}/status") if line.startswith("VmHWM"))


def records():
    for tenant in (f"t{number}" for number in range(TENANTS)):
        yield f"data/records/tenants/{tenant}/quota", {"kind": "tenant", "value": {"name": tenant}}
        for name in (f"d{number}" for number in range(DATASETS)):
            spec = {"tenant": tenant, "name": name, "source": ["lake", name], "replicas": 2}
            yield f"data/records/tenants/{tenant}/datasets/{name}", {"kind": "dataset", "value": {"spec": spec, "columns": [], "created_micros": 1}}
            epoch = {"tenant": tenant, "dataset": name, "state": "READY", "columns": [], "segments": [], "dimension_values": [], "snapshot_id": "7" * 19, "source_mark": "f" * 16}
            epoch |= dict.fromkeys(("version", "rows", "bytes", "start_ms", "end_ms", "min_ms", "max_ms", "created_micros", "ready_micros"), 10**12)
            yield f"data/sets/{tenant}/{name}", {"token": 1, "mark": "m", "epochs": [epoch | {"epoch_id": f"{number:032}"} for number in range(EPOCHS)]}
    for number in range(WORKERS):
        yield f"workers/w{number}", {"name": f"w{number}", "address": "", "serving": {}}


os.makedirs(folder)
try:
    urls = [f"http://127.0.0.1:{port + offset}" for offset in (0, 1)]
    start("etcd", "--data-dir", f"{folder}/etcd", "--listen-client-urls", urls[0], "--advertise-client-urls", urls[0], "--listen-peer-urls", urls[1])
    seconds_until(lambda: ask(port, "/health").status == 200)
    put(records())
    master = role("master", "--data", f"{folder}/master", "--cluster-name", "m", "--http", "127.0.0.1:0")
    seconds = seconds_until(lambda: "count" in json.load(ask(port, "/v3/kv/range", {"key": coded("leibrix/replicas")})))
    first = seconds_until(lambda: count("assignments"))
    rest = seconds_until(lambda: count("assignments") >= TENANTS * (1 + DATASETS))
    check(f"a new master reads for {seconds:.1f} s, places in {first:.2f} s and writes that in {rest:.2f} s; {megabytes(master)} MB", lambda: first + rest <= 1)
    gateway = role("gateway", "--pg", "127.0.0.1:0", "--http", f"127.0.0.1:{port + 2}")
    seconds = seconds_until(lambda: ask(port + 2, "/ready").status == 200)
    check(f"a new gateway has caught up after {seconds:.1f} s; {megabytes(gateway)} MB", lambda: seconds <= 5)
finally:
    for process in processes:
        process.kill()
done()
