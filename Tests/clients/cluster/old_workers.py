"""Workers from before the previous release are refused, with the steps. usage: old_workers.py LEIBRIX FOLDER

The test writes the keys that such a worker writes into the cluster's own etcd.
"""

import base64
import json
import subprocess
import sys

from check import checked, done, equal
from own_cluster import Cluster, get, one, read, until

STEPS = "Upgrade all nodes to 0.8 first"


def etcd(action, key, value=""):
    body = {name: base64.b64encode(text.encode()).decode() for name, text in (("key", key), ("value", value)) if text}
    status, answer = get(int(cluster.options[1].split(":")[1]), f"/v3/kv/{action}", body=body)
    assert status == 200, answer
    return [base64.b64decode(entry["value"]).decode() for entry in json.loads(answer).get("kvs", [])]


with Cluster(*sys.argv[1:3], workers=1) as cluster:
    master, worker = cluster.masters[0], cluster.workers[0]
    report = json.loads(etcd("range", "leibrix/workers/w1")[0])
    etcd("put", "leibrix/workers/old", json.dumps({**report, "name": "old", "version": "0.7.0"}))

    @checked
    def beside_others():
        """it gets no work, its requests are refused, and status says why"""
        etcd("put", "leibrix/requests/old/1-1", '{"define": []}')
        until(lambda: etcd("range", "leibrix/answers/old/1-1"))
        assert STEPS in etcd("range", "leibrix/answers/old/1-1")[0]
        equal(one(cluster.connect(), "SELECT count(*) FROM leibrix.workers"), 1)
        status = subprocess.run([cluster.program, "status", *cluster.options], capture_output=True, text=True).stdout
        assert "worker old runs 0.7.0" in status and STEPS in status, status
        equal(get(master.ports["http"], "/ready")[0], 200)

    @checked
    def alone():
        """a master does not lead while it would refuse every worker, and does once they have gone"""
        worker.stop()
        etcd("deleterange", "leibrix/leader")
        until(lambda: "master.cannot-lead" in read(f"{master.folder}/log"))
        equal(etcd("range", "leibrix/leader"), [])
        until(lambda: STEPS in get(master.ports["http"], "/ready")[1])
        etcd("deleterange", "leibrix/workers/old")
        until(lambda: get(master.ports["http"], "/ready")[0] == 200)


done()
