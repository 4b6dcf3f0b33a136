"""The Helm chart, rendered by Helm and run as processes, with TLS. usage: chart.py LEIBRIX FOLDER"""
import base64
import http.client
import json
import os
import re
import shutil
import signal
import socket
import ssl
import sys

import lakes
import yaml
from certificates import Authority, SecretVolume, shown
from check import checked, done, equal
from containers import ROOT, Container, Host, output, tool
from own_cluster import failure, one, read, tenant_process, until

PROGRAM, FOLDER = sys.argv[1:3]
HELM, CHART = ROOT / ".deps/helm/bin/helm", ROOT / "deploy/helm/leibrix"
VALUES = [
    "--set", "admin.password=p,tls.gatewaySecret=for-clients,tls.clusterSecret=for-pods",
    "--set", "worker.replicas=2,gateway.replicas=1,gateway.preStopSeconds=0,gateway.mysql=true,gateway.flight=true",
    "--set", "gateway.settings.max_connections=20,worker.settings.memory=1000000000",
    "--set", "backup.claim=backups,backup.keep=1",
]


def render(*more):
    rendered = output(HELM, "template", "db", CHART, "--namespace", "data", *VALUES, *more)
    return [o for o in yaml.safe_load_all(rendered) if o]


def recover(values):
    """As `helm upgrade` does: only the ConfigMap may change, or all pods would restart."""
    changed = [o for o in render("--set", values) if o not in objects]
    equal([o["kind"] for o in changed], ["ConfigMap"])
    for pod in masters + workers:
        pod.variables.update(changed[0]["data"])


def mounts_of(pod, volumes):
    for volume in pod["volumes"]:
        if "secret" in volume:
            volumes[volume["name"]] = secrets[volume["secret"]["secretName"]].path
        else:
            volumes[volume["name"]] = f"{FOLDER}/{volume.get('persistentVolumeClaim', {}).get('claimName', '')}"
    return {mount["mountPath"]: volumes[mount["name"]] for mount in pod["containers"][0]["volumeMounts"]}


objects = render()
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
                # Each pod is on a node of its name.
                assert variable["valueFrom"]["fieldRef"]["fieldPath"] in ("metadata.name", "spec.nodeName")
            variables[variable["name"]] = re.sub(r"\$\((\w+)\)", lambda m: variables[m[1]], variable.get("value", name))
        claims = workload["spec"].get("volumeClaimTemplates", [])
        mounts = mounts_of(pod, {c["metadata"]["name"]: f"{FOLDER}/{c['metadata']['name']}-{name}" for c in claims})
        for source in self.spec.get("envFrom", []):
            [config_map] = [o for o in objects if o["metadata"]["name"] == source["configMapRef"]["name"]]
            variables.update(config_map["data"])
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
    assert f"ARG VERSION={output(PROGRAM, 'version').split()[1]}\n" in (CHART.parents[2] / "Dockerfile").read_text()
    for values, reason in [
        ("tls.allowPlaintext=true", "admin.existingSecret"),
        ("admin.password=p,tls.gatewaySecret=s", "tls.clusterSecret"),
        ("admin.password=p,tls.allowPlaintext=true,master.replicas=2", "replicas"),
        ("admin.password=p,tls.allowPlaintext=true,worker.replica=2", "replica"),
        ("admin.password=p,tls.allowPlaintext=true,worker.settings.pg=x", "sets pg itself"),
        ("admin.password=p,tls.allowPlaintext=true,recovery.forceNewCluster.pod=db-leibrix-master-0", "pod and id"),
        ("admin.password=p,tls.allowPlaintext=true,recovery.restore.pod=w1,recovery.restore.from=/b", "not the pod"),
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
        else:
            equal(own["Service"]["sessionAffinity"], "ClientIP")


@checked
def _():
    """a worker's memory settings fit its container, and a platform's own rules for pods can be followed"""
    values = "worker.resources.limits.memory=1.5Gi,worker.podLabels.team=data"
    values += ",worker.priorityClassName=high,worker.zoneFrom=label,podSecurityContext.runAsUser=null"
    rendered = yaml.safe_load_all(output(HELM, "template", "db", CHART, *VALUES[:2], "--set", values))
    [_, template] = [o["spec"]["template"] for o in rendered if o and o["kind"] == "StatefulSet"]
    pod = template["spec"]
    variables = {v["name"]: v.get("value") or v["valueFrom"] for v in pod["containers"][0]["env"]}
    total = sum(int(variables[f"LEIBRIX_{name}MEMORY"]) for name in ("", "DATASET_", "TABLE_"))
    equal(round(total / 1.5 / 2**30, 2), 0.9)
    assert "topology.kubernetes.io/zone" in variables["LEIBRIX_CLUSTER_ZONE"]["fieldRef"]["fieldPath"]
    equal((template["metadata"]["labels"]["team"], pod["priorityClassName"]), ("data", "high"))
    assert "runAsUser" not in pod["securityContext"] and pod["securityContext"]["runAsNonRoot"]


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

    def status(login="admin:p"):
        context = ssl.create_default_context(cafile=secrets["for-clients"].path / "ca.crt")
        client = http.client.HTTPSConnection("127.0.0.1", gateway.named_port("http"), context=context)
        credentials = base64.b64encode(login.encode()).decode()
        client.request("GET", "/status", headers={"Authorization": f"Basic {credentials}"})
        return json.loads(client.getresponse().read())

    def run_backup_jobs():
        for job in (o for o in objects if o["kind"] == "CronJob"):
            pod = job["spec"]["jobTemplate"]["spec"]["template"]["spec"]
            [spec] = pod["containers"]
            variables = {variable["name"]: variable["value"] for variable in spec["env"]}
            container = Container(host, job["metadata"]["name"], spec["args"], variables, mounts_of(pod, {}), 0)
            container.arguments = [container.local(word) for word in spec["args"]]
            container.start()
            assert container.process.wait() == 0, container.log()

    def home():
        """The primary and the standby of tenant acme; None unless it has both."""
        homes = status()["homes"]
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
        """beyond loopback /status names tenants and workers only to the cluster's administrators"""
        anonymous = [pod.get(pod.ports["http"], "/status")[1] for pod in (gateway, masters[0])]
        for answer in *map(json.loads, anonymous), status("ana:p"):
            equal((answer["worker_count"], answer["home_count"]), (2, 1))
            assert not re.search("acme|leibrix", str(answer)), answer
        equal(status("admin:wrong")["sqlstate"], "28P01")
        assert "acme" not in gateway.get(gateway.ports["http"], "/status", "admin:p")[1]
        equal([worker["zone"] for worker in status()["workers"]], [pod.pod_name for pod in workers])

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
            text = pod.run("leibrix", "cluster", "status").stdout
            assert re.search(r"acme.* serving .*worker-\d .*worker-\d", text), text
            insert(number)
        equal(one(connect("ana"), "SELECT sum(n) FROM t"), 45)

    @checked
    def _():
        """the backup jobs keep what they are told to, and a worker restores its backup when both copies are lost"""
        primary, standby = until(home)
        os.makedirs(f"{FOLDER}/backups/{primary.pod_name}/2000-01-01T000000Z")
        run_backup_jobs()
        [backup], [saved] = (os.listdir(f"{FOLDER}/backups/{name}") for name in (primary.pod_name, "definitions"))
        assert "users/ana" in read(f"{FOLDER}/backups/definitions/{saved}")
        for pod in primary, standby:
            pod.process.kill()
        for pod in primary, standby:
            pod.process.wait()
            shutil.rmtree(pod.mounts["/var/lib/leibrix"])
        recover(f"recovery.restore.pod={primary.pod_name},recovery.restore.from=/backups/{primary.pod_name}/{backup}")
        for pod in primary, standby:
            pod.start()
        until(lambda: masters[0].run("leibrix", "cluster", "rehome", "acme", primary.pod_name).returncode == 0)
        equal(one(connect("ana"), "SELECT sum(n) FROM t"), 45)

    @checked
    def _():
        """a master without a quorum is not ready, and the gateway goes on"""
        for pod in masters[1:]:
            pod.process.kill()
        until(lambda: not masters[0].passes("readinessProbe"))
        assert masters[0].passes("livenessProbe") and gateway.passes("readinessProbe")

    @checked
    def _():
        """the last master begins a new cluster once, however often it restarts"""
        recover(f"recovery.forceNewCluster.pod={masters[0].pod_name},recovery.forceNewCluster.id=first")
        for _ in range(2):
            masters[0].restart()
        equal(masters[0].log().count("cluster.generation"), 1)
        until(lambda: not failure(lambda: connect().execute("CREATE TENANT later")))

done()
