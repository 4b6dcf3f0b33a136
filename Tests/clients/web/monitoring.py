"""The shipped alerts and dashboard at a real Prometheus. usage: monitoring.py LEIBRIX FOLDER"""
import json
import pathlib
import re
import subprocess
import sys
import types
import urllib.parse

from check import checked, done
from lakes import root
from own_server import Server, parquet_lake
from web import Client, SmallCluster, eventually, free_address, running

program, folder = sys.argv[1:]
address, tools = free_address(), f"{root}/.deps/prometheus/usr/bin"
prometheus = Client(types.SimpleNamespace(http_port=address.split(":")[1]))


def has_data(expression):
    Client(server).rows("SELECT count(*) FROM range(10)")
    answer = prometheus("GET", "/api/v1/query?query=" + urllib.parse.quote(expression)).json()
    assert answer["status"] == "success", answer
    return answer["data"]["result"]


@checked
def _():
    """each alert fires for its fault, and not for a healthy server"""
    subprocess.run([f"{tools}/promtool", "test", "rules", f"{root}/Tests/clients/web/alerts_test.yml"], check=True)


with Server(program, folder) as server, SmallCluster(program, folder) as cluster:
    server.execute(parquet_lake(f"{folder}/lake"))
    server.execute("ALTER DATASET t SET (fresh_within = '1 day')")
    server.execute("""ALTER TENANT "default" SET (latency_target = '1s')""")
    server.execute("SELECT 1")
    targets = [f"127.0.0.1:{process.http_port}" for process in (server, cluster)]
    pathlib.Path(folder, "prometheus.yml").write_text(json.dumps({
        "rule_files": [f"{root}/monitoring/alerts.yml"],
        "scrape_configs": [{
            "job_name": "leibrix", "scrape_interval": "1s", "static_configs": [{"targets": targets}],
            "basic_auth": {"username": "admin", "password": "p"},
        }],
    }))
    flags = [f"--config.file={folder}/prometheus.yml", f"--storage.tsdb.path={folder}/tsdb"]
    with running([f"{tools}/prometheus", *flags, f"--web.listen-address={address}"], f"{folder}/tsdb.log", address):
        eventually(lambda: prometheus("GET", "/-/ready").ok)

        @checked
        def _():
            """every query of the Grafana dashboard has data"""
            for panel in json.loads(pathlib.Path(root, "monitoring/grafana.json").read_text())["panels"]:
                for target in panel["targets"]:
                    expression = target["expr"].replace("$__rate_interval", "1m").replace("$instance", ".*")
                    eventually(lambda: has_data(expression), 60)

        @checked
        def _():
            """every metric that an alert names is scraped"""
            # Those of mirrors need a source: connectors/postgres.py checks them.
            # Those of archives need a bucket: server/recovery.py and connectors/archive.py do.
            # Those of homes need a master: cluster/cluster_hangs.py does.
            # Those of dropped rows need streams: streams/stream_losses.py does.
            alerts = pathlib.Path(root, "monitoring/alerts.yml").read_text()
            for name in re.findall(r"leibrix_(?!mirror_|archive_|homes?_|stream_|sink_|source_)\w+", alerts):
                eventually(lambda: has_data(name), 60)

done()
