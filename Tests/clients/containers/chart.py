"""The Helm chart, rendered by Helm and run as processes, with TLS. usage: chart.py LEIBRIX FOLDER"""
import base64
import json
import os
import re
import signal
import socket
import sys

import lakes
import yaml
from certificates import Authority, SecretVolume, shown
from check import checked, done, equal
from containers import ROOT, Container, Host, output, tool
from own_cluster import failure, one, tenant_process, until

PROGRAM, FOLDER = sys.argv[1:3]
HELM, CHART = ROOT / ".deps/helm/bin/helm", ROOT / "deploy/helm/leibrix"
VALUES = [
    "--set", "admin.password=p,tls.gatewaySecret=for-clients,tls.clusterSecret=for-pods",
    "--set", "worker.replicas=2,gateway.replicas=1,gateway.preStopSeconds=0,gateway.mysql=true,gateway.flight=true",
    "--set", "gateway.settings.max_connections=20,worker.settings.memory=1000000000",
]
objects = [o for o in yaml.safe_load_all(output(HELM, "template", "db", CHART, "--namespace", "data", *VALUES)) if o]
workloads = [o for o in objects if o["kind"] in ("StatefulSet", "Deployment")]
authority, next_authority = Authority("first"), Authority("next")
first = authority.issue()
secrets = {name: SecretVolume(f"{FOLDER}/{name}", first) for name in ("for-clients", "for-pods")}
for secret in (o for o in objects if o["kind"] == "Secret"):
    files = {key: base64.b64decode(value).decode() for key, value in secret["data"].items()}
    secrets[secret["metadata"]["name"]] = SecretVolume(f"{FOLDER}/{secret['metadata']['name']}", files)


class Pod(Container):
    def __init__(self, host, workload, index):
        name, pod = f"{workload['metadata']['name']}-{index}", workload["spec"]["template"]["spec"]
        [self.spec] = pod["containers"]
        self.ports = {port["name"]: port["containerPort"] for port in self.spec["ports"]}
        variables = {}
        for variable in self.spec["env"]:
            if "valueFrom" in variable:
                equal(variable["valueFrom"], {"fieldRef": {"fieldPath": "metadata.name"}})
            variables[variable["name"]] = re.sub(r"\$\((\w+)\)", lambda m: variables[m[1]], variable.get("value", name))
        claims = workload["spec"].get("volumeClaimTemplates", [])
        volumes = {claim["metadata"]["name"]: f"{FOLDER}/{name}" for claim in claims}
        for volume in pod["volumes"]:
            volumes[volume["name"]] = secrets[volume["secret"]["secretName"]].path if "secret" in volume else FOLDER
        mounts = {mount["mountPath"]: volumes[mount["name"]] for mount in self.spec["volumeMounts"]}
        self.pod_name = name
        if service := workload["spec"].get("serviceName"):
            name += f".{service}.data.svc.cluster.local"
        super().__init__(host, name, self.spec["args"], variables, mounts, pod["terminationGracePeriodSeconds"])

    def named_port(self, name):
        return self.port(self.ports[name])

    def passes(self, probe):
        request = self.spec[probe]["httpGet"]
        return self.get(self.ports[request["port"]], request["path"])[0] == 200

    def wait(self):
        for probe in "startupProbe", "livenessProbe", "readinessProbe":
            self.until(lambda probe=probe: self.passes(probe))

    def refuses_files(self):
        return "leibrix_tls_reload_failures 1" in self.get(self.ports["http"], "/metrics")[1]

    def restart(self):
        if hook := self.spec.get("lifecycle"):
            equal(self.run(*hook["preStop"]["exec"]["command"]).returncode, 0)
        self.stop()
        self.start()
        self.wait()


@checked
def _():
    """the chart is well-formed, of this version, and refuses values that would leave the cluster open"""
    output(HELM, "lint", "--strict", CHART, *VALUES)
    equal(yaml.safe_load((CHART / "Chart.yaml").read_text())["appVersion"], output(PROGRAM, "version").split()[1])
    for values, reason in [
        ("tls.allowPlaintext=true", "admin.existingSecret"),
        ("admin.password=p,tls.gatewaySecret=s", "tls.clusterSecret"),
        ("admin.password=p,tls.allowPlaintext=true,master.replicas=2", "replicas"),
        ("admin.password=p,tls.allowPlaintext=true,worker.replica=2", "replica"),
        ("admin.password=p,tls.allowPlaintext=true,worker.settings.pg=x", "sets pg itself"),
    ]:
        assert reason in tool(HELM, "template", "db", CHART, "--set", values).stderr, values


@checked
def _():
    """each role has a Service for its ports, a disruption budget and a memory limit"""
    equal(len(workloads), 3)
    for workload in workloads:
        own = {o["kind"]: o["spec"] for o in objects if o["metadata"]["name"] == workload["metadata"]["name"]}
        template = workload["spec"]["template"]
        [container], labels = template["spec"]["containers"], template["metadata"]["labels"]
        equal(own["Service"]["selector"], labels)
        equal(own["PodDisruptionBudget"]["selector"]["matchLabels"], labels)
        equal([port["targetPort"] for port in own["Service"]["ports"]], [port["name"] for port in container["ports"]])
        assert container["resources"]["limits"]["memory"]
        if workload["kind"] == "StatefulSet":
            equal(workload["spec"]["serviceName"], workload["metadata"]["name"])
            assert own["Service"]["publishNotReadyAddresses"]


with Host(PROGRAM, FOLDER) as host:
    pods = [Pod(host, workload, index) for workload in workloads for index in range(workload["spec"]["replicas"])]
    masters, workers, [gateway] = (
        [pod for pod in pods if pod.arguments == [role]] for role in ("master", "worker", "gateway")
    )

    def connect(user="admin", password="p"):
        return lakes.psycopg.connect(
            host="127.0.0.1", port=gateway.named_port("postgres"), user=user, password=password, dbname="leibrix",
            sslmode="verify-full", sslrootcert=str(secrets["for-clients"].path / "ca.crt"), channel_binding="require",
            autocommit=True,
        )

    def home():
        """The primary and the standby of tenant acme; None unless it has both."""
        homes = json.loads(gateway.get(gateway.ports["http"], "/status")[1])["homes"]
        named = {pod.pod_name: pod for pod in workers}
        pairs = [(h["worker"], h["standby"]) for h in homes if h["tenant"] == "acme" and h["state"] == "serving"]
        return [named[name] for name in pairs[0]] if pairs and pairs[0][1] else None

    def cluster_certificates(identity):
        ports = [pod.named_port(name) for pod in masters for name in ("etcd", "etcd-peer")]
        ports += [pod.named_port("link") for pod in workers]
        found = {shown(port, identity=identity) for port in ports}
        return found | {shown(pod.named_port("postgres"), "postgresql") for pod in workers}

    def insert(number):
        connect("ana").execute(f"INSERT INTO t VALUES ({number})")

    @checked
    def _():
        """the pods start together, and admin logs in with the Secret's password as soon as the gateway is ready"""
        for pod in pods:
            pod.start()
        gateway.wait()
        admin = connect()
        equal(one(admin, "SELECT 42"), 42)
        assert "password" in str(failure(connect, "admin", "another"))
        for pod in pods:
            pod.wait()
        assert workers[1].pod_name in masters[0].run("leibrix", "cluster", "status").stdout
        admin.execute("CREATE TENANT acme")
        until(lambda: not failure(admin.execute, "CREATE USER ana PASSWORD 'p' SUPERUSER TENANT acme"))
        until(lambda: not failure(connect, "ana"))
        connect("ana").execute("CREATE TABLE t AS SELECT 1 AS n")
        until(home)

    @checked
    def _():
        """connections that never log in keep nobody from a gateway"""
        session = connect()
        idle = [socket.create_connection(("127.0.0.1", gateway.named_port("postgres"))) for _ in range(40)]
        equal(one(connect("ana"), "SELECT count(*) FROM t"), 1)
        equal(one(session, "SELECT 1"), 1)
        for connection in idle:
            connection.close()

    @checked
    def _():
        """a certificate of another authority is refused everywhere; etcd and a tenant that starts keep the old one"""
        identity = SecretVolume(f"{FOLDER}/first", first)
        secrets["for-pods"].update({**next_authority.issue(), "ca.crt": authority.pem})
        for pod in pods:
            pod.until(pod.refuses_files)
        equal(cluster_certificates(identity), {first["tls.crt"]})
        primary, _ = home()
        os.kill(process := tenant_process(primary.process.pid, "acme"), signal.SIGKILL)
        until(lambda: tenant_process(primary.process.pid, "acme") not in (None, process))
        until(lambda: not failure(lambda: connect("ana").execute("SELECT * FROM t")))
        insert(2)
        until(home)

    @checked
    def _():
        """the authority is replaced in three steps, without a restart"""
        second = next_authority.issue()
        identity, both = SecretVolume(f"{FOLDER}/second", second), authority.pem + next_authority.pem
        for step, files in enumerate([{**first, "ca.crt": both}, {**second, "ca.crt": both}, second]):
            counts = {pod: pod.log().count("tls.reloaded") for pod in pods}
            secrets["for-pods"].update(files)
            until(lambda counts=counts: all(pod.log().count("tls.reloaded") > n for pod, n in counts.items()))
            until(lambda files=files: cluster_certificates(identity) == {files["tls.crt"]})
            insert(3 + step)
        equal(shown(masters[0].named_port("etcd"), identity=secrets["for-clients"]), None)
        assert not any(pod.refuses_files() for pod in pods)
        secrets["for-clients"].update(renewed := next_authority.issue())
        until(lambda: shown(gateway.named_port("postgres"), "postgresql") == renewed["tls.crt"])

    @checked
    def _():
        """a rolling restart that follows the probes keeps every row, and a ready worker's homes have a standby"""
        primary, standby = until(home)
        # The standby first: the tenant's process at the primary must reach it with the new certificate.
        for number, pod in enumerate([standby, primary, masters[0], gateway], 6):
            pod.restart()
            status = pod.run("leibrix", "cluster", "status").stdout
            assert re.search(r"acme.* serving .*worker-\d .*worker-\d", status), status
            insert(number)
        equal(one(connect("ana"), "SELECT sum(n) FROM t"), 45)

    @checked
    def _():
        """a master without a quorum is not ready, and the gateway goes on"""
        for pod in masters[1:]:
            pod.process.kill()
        until(lambda: not masters[0].passes("readinessProbe"))
        assert masters[0].passes("livenessProbe") and gateway.passes("readinessProbe")

done()
