"""A mock API server that lists and watches any resource, and objects as a real cluster serves them."""
import collections
import http.server
import json
import tempfile
import threading
import time
import urllib.parse
import uuid
from typing import Any

Json = dict[str, Any]


def timestamp(age_s: float = 0) -> str:
    return time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime(time.time() - age_s))


def api_object(name: str, owner: str = "", namespace: str = "shop", age_s: float = 3600, **fields: Any) -> Json:
    """`owner` is "Kind/name"."""
    metadata: Json = {
        "name": name,
        "namespace": namespace,
        "uid": str(uuid.uuid4()),
        "creationTimestamp": timestamp(age_s),
    }
    if owner:
        metadata["ownerReferences"] = [dict(zip(("kind", "name"), owner.split("/")), controller=True)]
    return {"metadata": metadata, **fields}


def container(name: str, version: str = "1") -> Json:
    probe = {
        "httpGet": {"path": "/healthz", "port": 8080, "scheme": "HTTP"},
        "periodSeconds": 10,
        "failureThreshold": 3,
    }
    return {
        "name": name,
        "image": f"registry.example/shop/{name}:{version}",
        "imagePullPolicy": "IfNotPresent",
        "env": [{"name": f"SHOP_SETTING_{n}", "value": f"http://backend-{n}.shop.svc:8080"} for n in range(20)],
        "ports": [{"name": "http", "containerPort": 8080, "protocol": "TCP"}],
        "resources": {"requests": {"cpu": "350m", "memory": "128Mi"}, "limits": {"cpu": "1", "memory": "1Gi"}},
        "volumeMounts": [{"name": f"config-{n}", "mountPath": f"/etc/shop/{n}", "readOnly": True} for n in range(3)],
        "livenessProbe": probe,
        "readinessProbe": probe,
    }


def managed_fields(value: Any) -> Json:
    if isinstance(value, list):
        return {
            f'k:{{"name":"{item.get("name", item.get("type"))}"}}': {".": {}, **managed_fields(item)} for item in value
        }
    return {f"f:{key}": managed_fields(item) for key, item in value.items()} if isinstance(value, dict) else {}


def running_pod(name: str, owner: str, node: str = "node-1", containers: tuple[str, ...] = ("app",)) -> Json:
    volumes = [{"name": f"config-{n}", "configMap": {"name": f"shop-{n}", "defaultMode": 420}} for n in range(3)]
    spec = {"nodeName": node, "containers": [container(one) for one in containers], "volumes": volumes}
    conditions = ("PodReadyToStartContainers", "Initialized", "Ready", "ContainersReady", "PodScheduled")
    status = {
        "phase": "Running",
        "qosClass": "Burstable",
        "hostIP": "10.0.0.1",
        "podIP": "10.1.0.1",
        "conditions": [{"type": one, "status": "True", "lastTransitionTime": timestamp()} for one in conditions],
        "containerStatuses": [
            {
                "name": one,
                "ready": True,
                "restartCount": 0,
                "state": {"running": {"startedAt": timestamp()}},
                "image": container(one)["image"],
                "imageID": f"registry.example/shop/{one}@sha256:{'0123abcd' * 8}",
                "containerID": f"containerd://{uuid.uuid4().hex}{uuid.uuid4().hex}",
            }
            for one in containers
        ],
    }
    out = api_object(name, owner, spec=spec, status=status)
    out["metadata"]["managedFields"] = [{"fieldsV1": managed_fields(part)} for part in (spec, status)]
    return out


def replica_set(deployment: str, revision: int, age_s: float = 3600) -> Json:
    spec = {"template": {"spec": {"containers": [container("app", str(revision))]}}}
    out = api_object(f"{deployment}-7d9c5b6f{revision + 3}", f"Deployment/{deployment}", age_s=age_s, spec=spec)
    out["metadata"]["annotations"] = {"deployment.kubernetes.io/revision": str(revision)}
    return out


def cluster_event(subject: str, reason: str, message: str, severity: str = "Warning", age_s: float = 0) -> Json:
    """`subject` is "Kind/name"."""
    kind, name = subject.split("/")
    return api_object(
        f"{name}.{uuid.uuid4().hex[:16]}",
        involvedObject={"kind": kind, "name": name, "namespace": "shop"},
        count=1,
        reason=reason,
        message=message,
        type=severity,
        firstTimestamp=timestamp(age_s),
        lastTimestamp=timestamp(age_s),
    )


class Handler(http.server.BaseHTTPRequestHandler):
    server: "MockCluster"

    def do_GET(self) -> None:
        url = urllib.parse.urlsplit(self.path)
        resource, params = url.path.rsplit("/", 1)[1], dict(urllib.parse.parse_qsl(url.query))
        self.server.paths.add(url.path)
        is_forbidden = resource in self.server.forbidden
        try:
            self.send_response(403 if is_forbidden else 200)
            self.end_headers()
            if is_forbidden:
                self.wfile.write(json.dumps({"message": f"{resource} is forbidden"}).encode())
            elif "watch" in params:
                self.watch(resource, int(params["resourceVersion"]), time.monotonic() + int(params["timeoutSeconds"]))
            else:
                self.send_page(resource, int(params.get("continue", 0)), int(params["limit"]))
        except ConnectionError:
            pass  # the client has stopped

    def send_page(self, resource: str, start: int, limit: int) -> None:
        version, end = len(self.server.changes[resource]), start + limit
        items = list(self.server.objects[resource].values())
        metadata = json.dumps({"resourceVersion": str(version), "continue": str(end) if end < len(items) else ""})
        self.wfile.write(f'{{"metadata":{metadata},"items":[{",".join(items[start:end])}]}}'.encode())

    def watch(self, resource: str, version: int, deadline: float) -> None:
        while (
            time.monotonic() < deadline and resource not in self.server.forbidden and not self.server.closed.wait(0.1)
        ):
            for change, body in self.server.changes[resource][version:]:
                self.wfile.write(f'{{"type":"{change}","object":{body}}}\n'.encode())
                version += 1

    def log_message(self, format: str, *args: Any) -> None:
        pass


class MockCluster(http.server.ThreadingHTTPServer):
    request_queue_size = 64

    def __init__(self) -> None:
        super().__init__(("127.0.0.1", 0), Handler)
        self.objects: dict[str, dict[str, str]] = collections.defaultdict(dict)
        self.changes: dict[str, list[tuple[str, str]]] = collections.defaultdict(list)
        self.forbidden: set[str] = set()
        self.paths: set[str] = set()
        self.closed = threading.Event()
        self.kubeconfig = tempfile.NamedTemporaryFile("w")
        clusters = [{"name": "mock", "cluster": {"server": f"http://127.0.0.1:{self.server_port}"}}]
        contexts = [{"name": "mock", "context": {"cluster": "mock"}}]
        json.dump({"current-context": "mock", "clusters": clusters, "contexts": contexts}, self.kubeconfig)
        self.kubeconfig.flush()
        threading.Thread(target=self.serve_forever, daemon=True).start()

    def __exit__(self, *_: Any) -> None:
        self.closed.set()
        self.shutdown()
        self.server_close()
        self.kubeconfig.close()

    def env(self, interval: str = "1s") -> dict[str, str]:
        return {
            "BELFRY_HOST__ENABLED": "false",
            "BELFRY_SELF__ENABLED": "false",
            "BELFRY_SCRAPE__INTERVAL": interval,
            "BELFRY_SCRAPE__KUBECONFIG": self.kubeconfig.name,
            "BELFRY_SCRAPE__KUBERNETES_STATE": "true",
            "BELFRY_SCRAPE__KUBERNETES_EVENTS": "true",
        }

    def put(self, resource: str, body: Json, change: str = "MODIFIED") -> Json:
        body["metadata"]["resourceVersion"] = str(len(self.changes[resource]) + 1)
        text = self.objects[resource][body["metadata"]["name"]] = json.dumps(body, separators=(",", ":"))
        if change == "DELETED":
            del self.objects[resource][body["metadata"]["name"]]
        self.changes[resource].append((change, text))
        return body
