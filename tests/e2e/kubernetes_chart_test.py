"""The Helm chart and the operator on a real control plane with simulated nodes. Run by `make test-kubernetes`, as root."""
import base64
import contextlib
import json
import os
import random
import signal
import subprocess
import threading
import time
import urllib.parse

import kubernetes_rig
import harness
from cluster_test import QUIET
from fake_bucket import BUCKET, KEY_ID, REGION, SECRET, TOKEN, FakeBucket
from harness import WRITE_HEADERS, Server, check, write_request
from kubernetes_kubelet import CHART, MISSING_IMAGE, Kubelet, request

CORE = "/api/v1/namespaces/watch"
APPS = "/apis/apps/v1/namespaces/watch"
RESOURCE = "/apis/belfry.internal/v1alpha1/namespaces/watch/belfryclusters/belfry"


def until(what, condition):
    return harness.until(what, condition, 300, pause_s=0.5)


class Release:
    """The release `belfry` in the namespace `watch`."""

    def __init__(self, kubelet):
        self.kubelet, self.api, self.values, self.scheme = kubelet, kubelet.api, {}, "http"

    def try_upgrade(self, values, *options):
        flags = [f"--set={key}={value}" for key, value in {**self.values, **values}.items()]
        return self.kubelet.helm("upgrade", "--install", "--namespace=watch", "belfry", CHART, *flags, *options)

    def upgrade(self, values, *options):
        done = self.try_upgrade(values, *options)
        check(done.returncode == 0, done.stderr)
        self.values.update(values)
        self.keys = {
            k: base64.b64decode(v).decode() for k, v in self.api.call("GET", f"{CORE}/secrets/belfry")["data"].items()
        }

    def enable_tls(self):
        command = "openssl req -x509 -newkey rsa:2048 -nodes -keyout tls.key -out tls.crt -subj /CN=belfry"
        command += " -addext subjectAltName=DNS:belfry.watch.svc"
        subprocess.run(command.split(), cwd=self.api.directory, capture_output=True, check=True)
        data = {name: open(f"{self.api.directory}/{name}").read() for name in ("tls.key", "tls.crt")}
        self.api.create(
            f"{CORE}/secrets", {"metadata": {"name": "tls"}, "stringData": {**data, "ca.crt": data["tls.crt"]}}
        )
        self.values["tlsSecret"], self.scheme = "tls", "https"

    def ready(self):
        return self.kubelet.ready_ips.get("belfry", [])

    def call(self, method, path, body=None, headers=None, key="admin-key", ip=None):
        ips = [ip] if ip else self.ready()
        headers = {"Host": "belfry.watch.svc", "Authorization": "Bearer " + self.keys[key], **(headers or {})}
        return request(random.choice(ips), self.scheme, method, path, body, headers) if ips else (0, b"")

    def query(self, expression, api="/api/v1/query", ip=None):
        status, body = self.call("GET", api + "?" + urllib.parse.urlencode({"query": expression}), ip=ip)
        return json.loads(body)["data"]["result"] if status == 200 else []

    def members(self):
        status, body = self.call("GET", "/api/v1/belfry/nodes")
        return {node["name"]: node for node in json.loads(body)["nodes"]} if status == 200 else {}

    def await_servers(self, count):
        def settled():
            voters = [m for m in self.members().values() if m["answers"] and m["role"] in ("leader", "follower")]
            return len(voters) == len(self.ready()) == count

        until(f"{count} servers are voters", settled)

    def await_state(self, reason, message=""):
        def reached():
            resource = self.api.call("GET", RESOURCE)
            for condition in resource.get("status", {}).get("conditions", []):
                if condition["observedGeneration"] == resource["metadata"]["generation"]:
                    if condition["reason"] == reason and message in condition["message"]:
                        return resource["status"]

        return until(f"the operator reports {reason} {message}", reached)

    def can(self, component, verb, resource, name="", namespace="watch"):
        attributes = {"verb": verb, "resource": resource, "name": name, "namespace": namespace}
        spec = {"user": f"system:serviceaccount:watch:belfry-{component}", "resourceAttributes": attributes}
        return self.api.call("POST", "/apis/authorization.k8s.io/v1/subjectaccessreviews", {"spec": spec})["status"][
            "allowed"
        ]


@contextlib.contextmanager
def cluster(nodes, pod_security="privileged"):
    with kubernetes_rig.ApiServer() as api, Kubelet(api, nodes) as kubelet:
        labels = {"pod-security.kubernetes.io/enforce": pod_security}
        api.create("/api/v1/namespaces", {"metadata": {"name": "watch", "labels": labels}})
        yield Release(kubelet)


@contextlib.contextmanager
def no_write_is_lost(release):
    """Writes through the Service during the block, then looks for every acknowledged sample on every server."""
    acknowledged, stopping = set(), threading.Event()

    def write():
        number = 0
        while not stopping.wait(0.05):
            number += 1
            body = write_request([({"__name__": "written", "number": str(number)}, [(int(time.time() * 1000), 1)])])
            if release.call("POST", "/api/v1/write", body, WRITE_HEADERS, key="agent-key")[0] == 204:
                acknowledged.add(str(number))

    writer = threading.Thread(target=write)
    writer.start()
    try:
        until("the first write", lambda: acknowledged)
        yield
        before = len(acknowledged)
        until("writes continue", lambda: len(acknowledged) > before)
    finally:
        stopping.set()
        writer.join()
    for ip in release.ready():
        stored = lambda: {s["metric"]["number"] for s in release.query("last_over_time(written[2h])", ip=ip)}
        until(f"{ip} has every acknowledged write", lambda: acknowledged <= stored())
    print(f"       {len(acknowledged)} acknowledged writes are on {len(release.ready())} servers")


def create_application(release):
    """A Deployment with an annotated pod. Returns the pod once it has a node."""
    metadata = {"labels": {"app": "cart"}, "annotations": {"prometheus.io/scrape": "true", "prometheus.io/port": "81"}}
    template = {"metadata": metadata, "spec": {"containers": [{"name": "web", "image": "cart"}]}}
    spec = {"selector": {"matchLabels": {"app": "cart"}}, "template": template}
    release.api.create("/apis/apps/v1/namespaces/default/deployments", {"metadata": {"name": "cart"}, "spec": spec})
    pods = lambda: [p for p in release.kubelet.items("/api/v1/namespaces/default/pods") if "nodeName" in p["spec"]]
    return until("the application is scheduled", pods)[0]


def test_the_chart_runs_three_servers_and_an_agent_on_each_node():
    with cluster(nodes=3) as release:
        kubelet, pod = release.kubelet, create_application(release)
        name = pod["metadata"]["name"]
        logs = f"{kubelet.directory}/{pod['spec']['nodeName']}/var/log/pods/default_{name}_{pod['metadata']['uid']}/web"
        os.makedirs(logs)
        with open(f"{logs}/0.log", "w") as f:
            f.write(time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime()) + " stdout F order placed\n")
        release.upgrade({"replicas": 3})
        release.await_servers(3)
        hosts = lambda: sorted(s["metric"]["instance"] for s in release.query("node_load1"))
        until("each node reports its metrics", lambda: hosts() == kubelet.nodes)
        lines = f'count_over_time({{namespace="default",pod="{name}",container="web",service_name="cart"}}[1h])'
        until("the pod's log line", lambda: release.query(lines, "/loki/api/v1/query"))
        until("the annotated pod is scraped", lambda: release.query(f'up{{job="pods",pod="{name}",instance=~".*:81"}}'))
        check(b"Kubernetes discovery" not in release.call("GET", "/api/v1/belfry/scrape")[1], "discovery is denied")

        check(release.call("GET", "/api/v1/query?query=up", key="agent-key")[0] == 403, "the agents' key can query")
        agent = next(iter(kubelet.running("belfry-agent").values()))
        check(request(agent.ip, "http", "GET", "/-/ready")[0] == 0, "an agent accepts connections")
        check("#t=" not in open(f"{kubelet.directory}/belfry-0.log").read(), "a login link is in the pod's log")
        for component in ("server", "agent"):
            check(not release.can(component, "list", "secrets"), f"the {component} can read Secrets")
        check("needs operator.enabled" in release.try_upgrade({"replicas": 1}).stderr, "a scale-down was accepted")

        with no_write_is_lost(release):
            keys = release.keys
            release.upgrade({"image.tag": "next", "agent.enabled": "false"})
            check(release.keys == keys, "the upgrade replaced the keys")
            images = lambda: [c.spec["image"] for c in kubelet.running().values() if c.ready()]
            until("the rolling update", lambda: images() == ["belfry:next"] * 3)
            old = kubelet.running()
            for container in old.values():
                container.signal(signal.SIGKILL)
            until("new addresses", lambda: len(set(release.ready()) - {c.ip for c in old.values()}) == 3)
            release.await_servers(3)


def test_the_operator_upgrades_in_order_and_replaces_a_lost_volume():
    with cluster(nodes=3) as release:
        kubelet, api = release.kubelet, release.api
        release.enable_tls()
        release.upgrade(
            {"replicas": 3, "operator.enabled": "true", "agent.nodeSelector.kubernetes\\.io/hostname": "n0"}
        )
        release.await_state("UpToDate")
        until("the agent reports over TLS", lambda: release.query("node_load1"))
        check(not release.can("operator", "delete", "pods", "other"), "the operator can delete other pods")
        check(not release.can("operator", "get", "secrets", "belfry"), "the operator can read Secrets")

        servers = {"belfry-0", "belfry-1", "belfry-2"}
        with no_write_is_lost(release):
            release.upgrade({"image.tag": "next"})
            release.await_state("UpToDate")
            upgraded = lambda: [c for c in kubelet.running("belfry-agent").values() if c.spec["image"] == "belfry:next"]
            until("the agent is upgraded", upgraded)
            deletions = [(name, others) for name, others in kubelet.deletions if "operator" not in name]
            check({name for name, _ in deletions[:3]} == servers and len(deletions) == 4, f"order: {deletions}")
            check(all(servers - {name} <= others for name, others in deletions), f"two servers were down: {deletions}")

            api.call("PATCH", RESOURCE, {"spec": {"image": MISSING_IMAGE}})
            release.await_state("Upgrading", "is not running")
            check(len(servers & set(kubelet.running())) == 2, "a missing image must stop exactly one server")
            api.call("PATCH", RESOURCE, {"spec": {"image": "belfry:next"}})
            leader = release.await_state("UpToDate")["leader"]

            old_node = until("the members", release.members)[leader]["node"]
            kubelet.lose_volume(leader)
            until("the replacement", lambda: release.members().get(leader, {}).get("node", 0) > old_node)
            release.await_servers(3)
            release.await_state("UpToDate")

        def renewal():
            lease = api.call("GET", "/apis/coordination.k8s.io/v1/namespaces/watch/leases/belfry-operator")
            return lease["spec"]["renewTime"]

        def managed():
            objects = [api.call("GET", f"{APPS}/{path}") for path in ("statefulsets/belfry", "daemonsets/belfry-agent")]
            applied = [f for o in objects for f in o["metadata"]["managedFields"] if f["manager"] == "belfry-operator"]
            return [o["metadata"]["generation"] for o in objects], applied

        before, renewals = managed(), set()
        until("a further pass", lambda: renewals.add(renewal()) or len(renewals) > 2)
        check(managed() == before, "a pass without a change modified the workloads")
        check(kubelet.helm("uninstall", "--namespace=watch", "belfry").returncode == 0, "uninstall failed")
        until("all pods have stopped", lambda: not kubelet.running())
        check(len(kubelet.items(f"{CORE}/persistentvolumeclaims")) == 3, "a volume was deleted")


def test_the_operator_scales_under_restricted_pod_security():
    with cluster(nodes=5, pod_security="restricted") as release:
        release.upgrade({"operator.enabled": "true", "agent.enabled": "false", "server.config.server.retention": "30d"})
        release.await_state("UpToDate")
        with no_write_is_lost(release):
            for replicas in (5, 3):
                release.upgrade({"replicas": replicas})
                status = release.await_state("UpToDate")
                check([m["pod"] for m in status["members"]] == [f"belfry-{n}" for n in range(replicas)], str(status))
                release.await_servers(replicas)
            for replicas, reason in ((1, "ScaleDownRejected"), (5, "StaleVolume")):
                release.api.call("PATCH", RESOURCE, {"spec": {"replicas": replicas}})
                release.await_state(reason)
            release.await_servers(3)
        check(len(release.kubelet.items(f"{CORE}/persistentvolumeclaims")) == 5, "a volume was deleted")


@contextlib.contextmanager
def shard_backends(release):
    """A bucket and a broker that both require credentials. Yields the bucket and the chart's values."""
    address, key = f"{kubernetes_rig.GATEWAY}:9092", os.urandom(24).hex()
    env = {
        **QUIET,
        "BELFRY_KAFKA__LISTEN": address,
        "BELFRY_AUTH__ADMIN_KEY_FILE": release.api.write("broker-key", key),
    }
    with FakeBucket(host=kubernetes_rig.GATEWAY) as bucket, Server(env=env):
        aws = f"[default]\naws_access_key_id={KEY_ID}\naws_secret_access_key={SECRET}\naws_session_token={TOKEN}\n"
        sasl = "security.protocol=SASL_PLAINTEXT\nsasl.mechanism=PLAIN\nsasl.username=any\n"
        sasl += f"sasl.password={key}\n"
        for name, entries in {"s3": {"credentials": aws}, "kafka": {"kafka.properties": sasl}}.items():
            release.api.create(f"{CORE}/secrets", {"metadata": {"name": name}, "stringData": entries})
        values = {"enabled": "true", "brokers": f"{{{address}}}", "bucket": f"s3://{BUCKET}/chart", "count": 3}
        values.update(endpoint=bucket.endpoint, region=REGION, s3Secret="s3", kafkaSecret="kafka")
        yield bucket, {f"shards.{name}": value for name, value in values.items()}


def test_a_release_becomes_sharded_and_survives_an_upgrade_and_a_lost_volume():
    with cluster(nodes=3, pod_security="restricted") as release, shard_backends(release) as (bucket, sharded):
        kubelet = release.kubelet
        check("requires shards.brokers" in release.try_upgrade({"shards.enabled": "true"}).stderr, "no brokers")
        release.upgrade({"replicas": 3, "operator.enabled": "true", "agent.enabled": "false"})
        release.await_state("UpToDate")

        def owners():
            status, body = release.call("GET", "/api/v1/belfry/shards")
            return {s["node"] for s in json.loads(body)["shards"] if s["state"] == "serving"} if status == 200 else ()

        with no_write_is_lost(release):
            check("stopping all servers" in release.try_upgrade(sharded).stderr, "a rolling change of the mode")
            check(kubelet.helm("uninstall", "--namespace=watch", "belfry").returncode == 0, "uninstall failed")
            until("all pods are gone", lambda: not kubelet.items(f"{CORE}/pods"))
            release.upgrade({**sharded, "server.config.shards.session_timeout": "10s"})
            until("each server owns a shard", lambda: len(owners()) == 3)
            check("cannot be changed" in release.try_upgrade({"shards.count": 4}).stderr, "the count has changed")

            release.upgrade({"image.tag": "next"})
            leader = release.await_state("UpToDate")["leader"]
            check(bucket.keys("chart/"), "the bucket is empty")
            old_node = until("the members", release.members)[leader]["node"]
            kubelet.lose_volume(leader)
            until("the replacement", lambda: release.members().get(leader, {}).get("node", 0) > old_node)
            release.await_servers(3)
            until("the replacement owns a shard", lambda: len(owners()) == 3)


def test_a_sharded_release_grows_to_six_servers_and_shrinks_again():
    with cluster(nodes=6) as release, shard_backends(release) as (_, sharded):
        check("replicas must be" in release.try_upgrade({"replicas": 6}).stderr, "six servers without shards")
        role = {"server.serviceAccountAnnotations.role": "belfry"}
        release.upgrade({"replicas": 3, "operator.enabled": "true", "agent.enabled": "false", **sharded, **role})
        release.await_state("UpToDate")
        account = release.api.call("GET", f"{CORE}/serviceaccounts/belfry-server")
        check(account["metadata"]["annotations"]["role"] == "belfry", account)
        with no_write_is_lost(release):
            for replicas in (6, 3):
                release.upgrade({"replicas": replicas})
                status = release.await_state("UpToDate")
                check([m["pod"] for m in status["members"]] == [f"belfry-{n}" for n in range(replicas)], str(status))


def test_the_api_server_accepts_the_chart_with_every_option():
    """Without nodes, so the agents with capture never start."""
    with cluster(nodes=0) as release:
        values = {"capture.enabled": "true", "capture.tlsProcesses": "{nginx}", "storage.storageClassName": "fast"}
        release.upgrade({**values, "scrape.monitors": "true", "scrape.monitorSecretNamespaces": "{default}"})
        pod = release.api.call("GET", f"{APPS}/daemonsets/belfry-agent")["spec"]["template"]["spec"]
        check(pod["hostPID"] and "--set=capture.enabled=true" in pod["containers"][0]["args"], "capture is off")
        check(release.can("server", "list", "secrets", namespace="default"), "monitors cannot read their Secrets")
        check(not release.can("server", "list", "secrets"), "the server can read Secrets of another namespace")
