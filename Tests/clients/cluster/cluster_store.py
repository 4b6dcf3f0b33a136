"""etcd by host name, and an etcd that is somebody else's. usage: cluster_store.py PROGRAM FOLDER"""
import base64
import ipaddress
import json
import socket
import subprocess
import sys
import time

from check import checked, done, equal
from own_cluster import Cluster, add_file, free_ports, get, one, until
from own_server import refusal

program, folder = sys.argv[1:3]


@checked
def _():
    """a master that is named by a host name leads"""
    # etcd takes "localhost" itself, but not in capitals.
    assert ipaddress.ip_address(socket.gethostbyname("LOCALHOST")).is_loopback
    with Cluster(program, f"{folder}/named", workers=0, host="LOCALHOST") as named:
        equal(until(lambda: named.status()["leader"]), "m1")


port, peer = free_ports(2)
url = f"http://127.0.0.1:{port}"
options = ["--listen-client-urls", url, "--advertise-client-urls", url, "--listen-peer-urls", f"http://127.0.0.1:{peer}"]
options += ["--data-dir", f"{folder}/etcd", "--quota-backend-bytes", str(8 << 20)]
etcd = subprocess.Popen(["etcd", *options], stderr=subprocess.DEVNULL)
try:
    with Cluster(program, f"{folder}/outside", workers=1, store=f"127.0.0.1:{port}") as cluster:

        @checked
        def _():
            """more epochs than the store can record are refused before any is loaded"""
            add_file(f"{cluster.lake}/t", "SELECT TIMESTAMP '2024-01-01' + to_hours(i) AS ts FROM range(4400) r(i)")
            admin = cluster.connect()
            admin.execute(f"CREATE CATALOG lake WITH (type = 'parquet', uri = 'file://{cluster.lake}')")
            admin.execute("CREATE DATASET t FROM lake.t WITH (time_column = 'ts', granularity = 'hour')")
            assert "4400 epochs" in str(refusal(admin, "REFRESH DATASET t"))
            equal(one(admin, "SELECT max(rows_done) FROM leibrix.loads"), 0)
            admin.execute("DROP DATASET t")

        @checked
        def _():
            """masters leave the history of a full etcd alone"""
            entry = {"key": "b3RoZXI=", "value": base64.b64encode(bytes(1 << 20)).decode()}
            first = json.loads(get(port, "/v3/kv/put", body=entry)[1])["header"]["revision"]
            until(lambda: "space exceeded" in get(port, "/v3/kv/put", body=entry)[1])
            time.sleep(12)  # One round of upkeep, which must not happen: there is no event to wait for.
            equal(get(port, "/v3/kv/range", body={"key": entry["key"], "revision": first})[0], 200)
finally:
    etcd.kill()
    etcd.wait()

done()
