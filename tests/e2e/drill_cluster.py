"""A real control plane for the drills. Its simulated kubelets run nothing: an image's tag decides the pod's status."""
import contextlib
import http.client
import http.server
import re
import socket
import threading
import time
from typing import Any, Callable

from drill_rig import Site
from kubernetes_rig import ApiServer, until

Object = dict[str, Any]
CORE, APPS, BATCH = (f"{group}/namespaces/shop" for group in ("/api/v1", "/apis/apps/v1", "/apis/batch/v1"))
NODES = "/api/v1/nodes"
TERMINATIONS = {
    "crash": {"exitCode": 3, "reason": "Error"},
    "oom": {"exitCode": 137, "reason": "OOMKilled"},
    "done": {"exitCode": 0, "reason": "Completed"},
}
STARTUP_S, RUN_S, BACKOFF_S_MAX = 20, 20, 300


def pod_spec(image: str, cpu: str = "10m", **fields: Any) -> Object:
    resources = {"requests": {"cpu": cpu}, "limits": {"memory": "128Mi"}}
    return {"containers": [{"name": "app", "image": image, "resources": resources}], **fields}


def crash_cycle(age_s: float) -> tuple[int, bool]:
    """The restart count, and whether the container is running, under the kubelet's exponential backoff."""
    restarts = 0
    while age_s >= (cycle_s := RUN_S + min(10 * 2**restarts, BACKOFF_S_MAX)):
        age_s, restarts = age_s - cycle_s, restarts + 1
    return restarts, age_s < RUN_S


def pod_status(spec: Object, age_s: float, faults: dict[str, str]) -> Object:
    image = spec["containers"][0]["image"]
    tag, phase, state, last, restarts = image.rpartition(":")[2], "Running", {"running": {}}, None, 0
    tag = faults.get(image, tag)
    if age_s < STARTUP_S or tag == "creating":
        phase, state = "Pending", {"waiting": {"reason": "ContainerCreating"}}
    elif tag == "missing":
        reason, message = ("ErrImagePull", "manifest unknown") if age_s % 120 < 45 else ("ImagePullBackOff", "Back-off")
        phase, state = "Pending", {"waiting": {"reason": reason, "message": message}}
    elif spec["restartPolicy"] == "Never":
        phase, state = "Succeeded" if tag == "done" else "Failed", {"terminated": TERMINATIONS[tag]}
    elif tag in ("crash", "oom", "flaky-start"):
        restarts, is_running = crash_cycle(age_s - STARTUP_S)
        if tag == "flaky-start" and restarts >= 3:
            restarts, is_running = 3, True
        if restarts or not is_running:
            last = {"terminated": TERMINATIONS.get(tag, TERMINATIONS["crash"])}
        if not is_running:
            state = {"waiting": {"reason": "CrashLoopBackOff"}}
    ready = "running" in state and tag not in ("unready", "crash", "oom")
    container = {"name": "app", "image": image, "imageID": "", "ready": ready, "restartCount": restarts}
    return {
        "phase": phase,
        "conditions": [{"type": "PodScheduled", "status": "True"}, {"type": "Ready", "status": str(ready)}],
        "containerStatuses": [{**container, "state": state, "lastState": last}],
    }


class WatchProxy(http.server.ThreadingHTTPServer):
    """Ends each watch after its timeoutSeconds on the drill's clock. The API server would wait that long in real time."""

    request_queue_size = 64

    class Handler(http.server.BaseHTTPRequestHandler):
        def do_GET(self) -> None:
            proxy, began = self.server, self.server.site.clock.elapsed()
            with contextlib.closing(proxy.api.connect()) as link, contextlib.suppress(
                OSError, http.client.HTTPException
            ):
                with proxy.requesting:
                    link.request("GET", self.path, headers={"Authorization": self.headers["Authorization"]})
                    response = link.getresponse()
                    if timeout := re.search(r"timeoutSeconds=(\d+)", self.path):
                        proxy.deadlines[link.sock] = began + int(timeout[1])
                self.send_response_only(response.status)
                self.end_headers()
                self.wfile.writelines(response)

    def __init__(self, site: Site, api: ApiServer) -> None:
        super().__init__(("127.0.0.1", 0), self.Handler)
        self.site, self.api = site, api
        self.requesting = threading.Lock()  # stops the drill's clock until the API server responds
        self.deadlines: dict[socket.socket, float] = {}
        site.routines["watch timeouts"] = self.expire
        threading.Thread(target=self.serve_forever, daemon=True).start()

    def expire(self) -> None:
        with self.requesting:
            for link in [link for link, deadline in self.deadlines.items() if deadline <= self.site.clock.elapsed()]:
                del self.deadlines[link]
                with contextlib.suppress(OSError):
                    link.shutdown(socket.SHUT_RDWR)


class Cluster:
    def __init__(self, site: Site, api: ApiServer) -> None:
        self.site, self.api = site, api
        direct, proxy = api.kubeconfig("admin-token"), f"http://127.0.0.1:{WatchProxy(site, api).server_port}"
        with open(direct) as file:
            self.kubeconfig = api.write("proxied", file.read().replace(api.url, proxy))
        self.started: dict[str, float] = {}  # by pod UID
        self.reported: dict[str, Object] = {}
        self.faults: dict[str, str] = {}  # by image: the tag whose behavior its pods take on, without a rollout
        self.synced = 0.0
        common = [f"--kubeconfig={direct}", "--leader-elect=false", "--secure-port=0"]
        controllers = "--controllers=deployment,replicaset,statefulset,daemonset,job,cronjob,garbagecollector"
        api.spawn("kube-controller-manager", *common, controllers, "--flex-volume-plugin-dir=flex")
        api.spawn("kube-scheduler", *common)
        api.create("/api/v1/namespaces", {"metadata": {"name": "shop"}})
        self.connection = api.connect()
        site.routines["kubelet"] = self.sync

    def pods(self, prefix: str = "") -> list[Object]:
        pods = self.api.call("GET", f"{CORE}/pods", connection=self.connection)["items"]
        return [pod for pod in pods if pod["metadata"]["name"].startswith(prefix)]

    def sync(self) -> None:
        now = self.site.clock.elapsed()
        if now - self.synced < 10:
            return
        self.synced = now
        for pod in self.pods():
            path, uid = f"{CORE}/pods/{pod['metadata']['name']}", pod["metadata"]["uid"]
            if "deletionTimestamp" in pod["metadata"]:
                self.api.request("DELETE", path, {"gracePeriodSeconds": 0}, self.connection)
            elif "nodeName" in pod["spec"]:
                status = pod_status(pod["spec"], now - self.started.setdefault(uid, now), self.faults)
                if self.reported.get(uid) != status:
                    self.api.request("PATCH", path + "/status", {"status": status}, self.connection)
                    self.reported[uid] = status

    def wait(self, what: str, condition: Callable[[], Any]) -> None:
        """The controllers run in real time, so the drill's clock slows down for them."""
        until(what, lambda: condition() or self.site.run(2) or time.sleep(0.05))

    def add_node(self, name: str) -> None:
        capacity = {"cpu": "8", "memory": "16Gi", "pods": "100"}
        metadata = {"name": name, "labels": {"name": name}}
        self.api.create(NODES, {"metadata": metadata, "status": {"capacity": capacity, "allocatable": capacity}})
        self.api.call("PATCH", f"{NODES}/{name}", {"spec": {"taints": None}})
        self.set_ready(name, "True")

    def set_ready(self, node: str, status: str, message: str = "") -> None:
        condition = {"type": "Ready", "status": status, "reason": "Drill", "message": message}
        self.api.call("PATCH", f"{NODES}/{node}/status", {"status": {"conditions": [condition]}})

    def deploy(self, kind: str, image: str, cpu: str = "10m", **spec: Any) -> None:
        """Creates or updates the workload that is named after the image."""
        name = image.partition(":")[0]
        pod = pod_spec(image, cpu, nodeSelector={"name": "web-1"})
        spec.update(
            selector={"matchLabels": {"app": name}}, template={"metadata": {"labels": {"app": name}}, "spec": pod}
        )
        if self.api.serves(f"{APPS}/{kind}/{name}"):
            self.api.call("PATCH", f"{APPS}/{kind}/{name}", {"spec": spec})
        else:
            self.api.create(f"{APPS}/{kind}", {"metadata": {"name": name}, "spec": spec})
        until(f"{name} is observed", lambda: self.is_observed(f"{APPS}/{kind}/{name}"))

    def is_observed(self, path: str) -> bool:
        workload = self.api.call("GET", path, connection=self.connection)
        return workload["status"].get("observedGeneration") == workload["metadata"]["generation"]

    def wait_for_rollout(self, image: str, replicas: int) -> None:
        def ready_images() -> list[Any]:
            statuses = [pod["status"].get("containerStatuses", [{}])[0] for pod in self.pods(image.partition(":")[0])]
            return [status.get("ready") and status["image"] for status in statuses]

        self.wait(f"{image} is rolled out", lambda: ready_images() == [image] * replicas)

    def run_cron_job(self, image: str) -> None:
        """Creates a Job as the CronJob controller would, without waiting for its schedule."""
        name = image.partition(":")[0]
        job = {"backoffLimit": 0, "template": {"spec": pod_spec(image, restartPolicy="Never")}}
        spec = {"schedule": "@yearly", "suspend": True, "jobTemplate": {"spec": job}}
        self.api.request("POST", f"{BATCH}/cronjobs", {"metadata": {"name": name}, "spec": spec})
        uid = self.api.call("GET", f"{BATCH}/cronjobs/{name}")["metadata"]["uid"]
        owner = {"apiVersion": "batch/v1", "kind": "CronJob", "name": name, "uid": uid, "controller": True}
        run = f"{name}-{self.site.clock.now() // 60:.0f}"
        self.api.create(f"{BATCH}/jobs", {"metadata": {"name": run, "ownerReferences": [owner]}, "spec": job})
        self.wait(
            f"{run} ends", lambda: len(self.api.call("GET", f"{BATCH}/jobs/{run}")["status"].get("conditions", [])) > 1
        )
