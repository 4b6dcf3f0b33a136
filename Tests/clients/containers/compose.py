"""deploy/compose.yaml, read by Docker Compose and run as processes. usage: compose.py LEIBRIX FOLDER"""
import json
import os
import re
import sys
from pathlib import Path

import lakes
from check import checked, done, equal
from containers import ENTRY_POINT, ROOT, Container, Host, output
from own_cluster import add_file, failure, one

PROGRAM, FOLDER = sys.argv[1:3]
PASSWORD = "it's $ecret"
COMPOSE = [ROOT / ".deps/compose/bin/docker-compose", "-f", ROOT / "deploy/compose.yaml"]
project = json.loads(output(*COMPOSE, "config", "--format", "json", ADMIN_PASSWORD=PASSWORD))


def container(host, name, service):
    mounts = {volume["target"]: f"{FOLDER}/{volume['source']}" for volume in service.get("volumes", [])}
    for secret in service.get("secrets", []):
        equal(project["secrets"][secret["source"]]["environment"], "ADMIN_PASSWORD")
        mounts[secret["target"]] = path = Path(FOLDER, secret["source"])
        path.write_text(PASSWORD)
    grace = sum(int(n) * {"m": 60, "s": 1}[unit] for n, unit in re.findall(r"(\d+)(\w)", service["stop_grace_period"]))
    return Container(host, name, service["command"], service["environment"], mounts, grace)


def is_healthy(node):
    kind, *command = project["services"][node.name]["healthcheck"]["test"]
    equal(kind, "CMD")
    return node.run(*command).returncode == 0


with Host(PROGRAM, FOLDER) as host:
    nodes = {name: container(host, name, service) for name, service in project["services"].items()}
    gateway = nodes["gateway"]

    def connect(password=PASSWORD):
        port = gateway.port(project["services"]["gateway"]["ports"][0]["target"])
        return lakes.psycopg.connect(
            host="127.0.0.1", port=port, user="admin", password=password, dbname="leibrix", autocommit=True
        )

    @checked
    def _():
        """a gateway waits for the masters, and when it is healthy admin logs in with the secret"""
        gateway.start()
        gateway.until(lambda: "gateway.waiting" in gateway.log())
        assert not is_healthy(gateway)
        for node in nodes.values():
            if node is not gateway:
                node.start()
        gateway.until(lambda: is_healthy(gateway))
        equal(one(connect(), "SELECT 42"), 42)
        assert "password" in str(failure(connect, "another"))

    @checked
    def _():
        """all become healthy, under their names"""
        for node in nodes.values():
            node.until(lambda node=node: is_healthy(node))
        status = nodes["master-1"].run("leibrix", "cluster", "status").stdout
        assert "worker-1" in status and "worker-2" in status and "away" not in status, status

    @checked
    def _():
        """with whole, sharded and spread datasets a restarted worker and gateway become healthy, and then answer"""
        add_file(f"{FOLDER}/lake/t", "SELECT i, DATE '2024-01-01' + i::int AS d FROM range(4) r(i)")
        kinds = {
            "whole": "replicas = 1",
            "sharded": "shard_by = 'i', shards = 2",
            "spread": "time_column = 'd', granularity = 'day', spread = 'hash'",
        }
        with connect() as admin:
            admin.execute(f"CREATE CATALOG lake WITH (type = 'parquet', uri = 'file://{FOLDER}/lake')")
            for name, options in kinds.items():
                admin.execute(f"CREATE DATASET {name} FROM lake.t WITH ({options}, fallback = false)")
                admin.execute(f"REFRESH DATASET {name}")
        for node in nodes["worker-1"], gateway:
            node.stop()
            node.start()
            node.until(lambda node=node: is_healthy(node))
        for name in kinds:
            equal(one(connect(), f"SELECT count(*) FROM {name}"), 4)

    @checked
    def _():
        """the entry point runs other commands too"""
        equal(output(ENTRY_POINT, "version", PATH=gateway.environment()["PATH"]), output(PROGRAM, "version"))

    @checked
    def _():
        """the entry point gives each role its defaults, unless it has a file, and passes on no password"""
        # The real program would bind every address of this machine.
        (printer := Path(FOLDER, "printer")).mkdir()
        (printer / "leibrix").write_text("#!/bin/sh\nenv\n")
        (printer / "leibrix").chmod(0o755)

        def variables(*arguments):
            path = f"PATH={printer}:/usr/bin:/bin"
            lines = output("env", "-i", path, f"TMPDIR={FOLDER}", "ADMIN_PASSWORD=p", ENTRY_POINT, *arguments)
            pairs = (line.split("=", 1) for line in lines.splitlines() if line.startswith(("LEIBRIX_", "ADMIN_")))
            return {name.removeprefix("LEIBRIX_"): value for name, value in pairs}

        equal(variables("gateway"), {"PG": "0.0.0.0:5433", "HTTP": "0.0.0.0:8080"})
        equal(variables("worker")["CLUSTER_ADVERTISE"], f"{os.uname().nodename}:5433")
        equal(variables("worker", "--config", "worker.yaml"), {})
        equal(Path(variables("master")["CLUSTER_ADMIN_PASSWORD_FILE"]).read_text(), "p")
        # Only set-password, which a follower must not run, would still see the password.
        assert "ADMIN_PASSWORD" in variables("serve") and "ADMIN_PASSWORD" not in variables("--follow", "file:///a")

    @checked
    def _():
        """each role stops within its grace period"""
        for name in "gateway", "worker-2", "master-3":
            nodes[name].stop()

done()
