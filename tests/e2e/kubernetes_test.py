"""Kubernetes discovery against a mock API server: pagination, expired watches, and configurations that cannot work."""
import json
import queue
import tempfile
import urllib.parse

from capture_rig import CaptureServer, in_namespace
from capture_test import curl, shop
from harness import BINARY, check
from kubernetes_rig import pod, targets, until
from scrape_test import Exporter, Scraping

# Every target is redirected to a closed loopback port.
JOB = """
- job_name: {name}
  kubernetes_sd_configs: [{{role: pod, api_server: "http://127.0.0.1:{port}"}}]
  scrape_interval: 1h
  relabel_configs:
  - {{source_labels: [__meta_kubernetes_pod_container_port_name], regex: web, action: keep}}
  - {{source_labels: [__meta_kubernetes_pod_name], target_label: pod}}
  - {{target_label: __address__, replacement: "127.0.0.1:1"}}
"""


class MockPods:
    def __init__(self, count):
        self.pods = [pod(f"p{i}", f"10.1.{i // 250}.{i % 250 + 1}") for i in range(count)]
        self.events = queue.Queue()
        self.lists = 0

    def __call__(self, request):
        params = dict(urllib.parse.parse_qsl(urllib.parse.urlsplit(request.path).query))
        if "watch" in params:
            return self.watch(request)
        start = int(params.get("continue", 0))
        end = start + int(params["limit"])
        self.lists += start == 0
        metadata = {"resourceVersion": "7", "continue": str(end) if end < len(self.pods) else ""}
        request.answer(200, json.dumps({"metadata": metadata, "items": self.pods[start:end]}))

    def watch(self, request):
        request.send_response(200)
        request.send_header("Transfer-Encoding", "chunked")
        request.end_headers()
        while True:
            kind, body = self.events.get()
            line = json.dumps({"type": kind, "object": body}).encode() + b"\n"
            for part in (line[:9], line[9:]):
                request.wfile.write(b"%x\r\n%s\r\n" % (len(part), part))
            if kind == "ERROR":
                request.close_connection = True
                return

    def send(self, kind, body):
        self.events.put((kind, {**body, "metadata": {**body["metadata"], "resourceVersion": "8"}}))


def test_jobs_share_one_watch_that_follows_pages_events_and_expiry():
    pods = MockPods(1200)
    with Exporter({"/api/v1/pods": pods}) as api:
        with Scraping("".join(JOB.format(name=name, port=api.port) for name in "ab")) as s:
            names = lambda job: {t["labels"]["pod"] for t in targets(s.server, job)}
            expected = {f"p{i}" for i in range(1200)}
            until("all pages", lambda: names("a") == names("b") == expected)
            pods.send("DELETED", pods.pods[0])
            pods.send("ADDED", pod("new", "fd00::1"))
            until("the events", lambda: names("a") == expected - {"p0"} | {"new"})
            check(pods.lists == 1, f"{pods.lists} lists")
            new = next(t for t in targets(s.server, "a") if t["labels"]["pod"] == "new")["discoveredLabels"]
            check(new["__address__"] == "[fd00::1]:8080", new)
            check(new["__meta_kubernetes_pod_label_app_kubernetes_io_name"] == "shop", new)
            pods.pods = pods.pods[5:7]
            pods.events.put(("ERROR", {"kind": "Status", "code": 410}))
            until("the new list", lambda: names("a") == names("b") == {"p5", "p6"})


def test_an_unusable_entry_is_reported_and_other_jobs_are_scraped():
    with Exporter({"/metrics": "a 1\n"}) as exporter:
        jobs = f"""
- {{job_name: typo, kubernetes_sd_configs: [{{role: pods}}]}}
- {{job_name: missing, kubernetes_sd_configs: [{{role: pod, kubeconfig_file: absent.yml}}]}}
- {{job_name: static, static_configs: [{{targets: ["127.0.0.1:{exporter.port}"]}}]}}
"""
        with Scraping(jobs) as s:
            s.up("static")
            shown = lambda: s.server.request("GET", "/api/v1/belfry/scrape")[1].decode()
            until("both errors", lambda: "role must be node" in shown() and "absent.yml" in shown())


@in_namespace
def test_captured_requests_have_the_context_of_their_pod():
    uid, container = "0f3c1a2b-1111-2222-3333-444455556666", "a" * 64
    pods, services = MockPods(1), MockPods(0)
    pods.pods[0]["metadata"]["uid"] = uid
    pods.pods[0]["status"]["containerStatuses"] = [{"name": "side", "containerID": f"containerd://{container}"}]
    with Exporter({"/api/v1/pods": pods, "/api/v1/services": services}) as api, tempfile.TemporaryDirectory() as files:
        contexts = [{"name": "c", "context": {"cluster": "k"}}]
        clusters = [{"name": "k", "cluster": {"server": f"http://127.0.0.1:{api.port}"}}]
        with open(f"{files}/kubeconfig", "w") as f:
            json.dump({"current-context": "c", "contexts": contexts, "clusters": clusters}, f)
        with open(f"{files}/cgroup", "w") as f:
            f.write(f"0::/kubepods/burstable/pod{uid}/{container}\n")
        with shop() as process:
            server = CaptureServer("host.kubernetes_node=n1", f"scrape.kubeconfig={files}/kubeconfig")
            # Only the server sees the process in that cgroup.
            script = f'mount --bind {files}/cgroup /proc/{process.pid}/cgroup && exec "$@"'
            server.launcher = ["unshare", "--mount", "sh", "-c", script, "sh", BINARY]
            with server:
                curl("http://127.0.0.1:8080/")
                columns = "".join(f"df.{key} = df.ctx['{key}']\n" for key in ("pod", "container", "node", "service"))
                query = f"import px\ndf = px.DataFrame('http_events')\n{columns}px.display(df[df.container == 'side'])"
                context = lambda: [(r["pod"], r["node"], r["service"]) for r in server.pxl(script=query)["output"]]
                until("the pod", lambda: context() == [("default/p0", "n1", "default/p0")])
                spec = {"selector": {"app.kubernetes.io/name": "shop"}}
                services.send("ADDED", {"metadata": {"namespace": "default", "name": "shop"}, "spec": spec})
                until("the Service", lambda: context() == [("default/p0", "n1", "default/shop")])
