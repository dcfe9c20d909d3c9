"""Kubernetes discovery against a real API server. Run by `make test-kubernetes`, as root."""
import base64
import concurrent.futures
import contextlib
import json
import urllib.request

from harness import Server, check
from kubernetes_rig import POD_IP, ApiServer, pod, targets, until
from scrape_test import QUIET, Exporter

CORE = "/api/v1/namespaces/default"
MONITORING = "/apis/monitoring.coreos.com/v1/namespaces/default"


def scrape_file(api, token, *roles):
    path = api.kubeconfig(token)
    jobs = [{"job_name": r, "kubernetes_sd_configs": [{"role": r, "kubeconfig_file": path}]} for r in roles]
    return api.write("prometheus.yml", json.dumps({"scrape_configs": jobs}))


def problems(server):
    return server.request("GET", "/api/v1/belfry/scrape")[1].decode()


def create_shop(api, port=8080):
    api.create(f"{CORE}/pods", pod("shop-1", POD_IP, port))
    metadata = {"name": "shop", "labels": {"team": "retail"}, "annotations": {"prometheus.io/scrape": "true"}}
    api.create(f"{CORE}/services", {"metadata": metadata, "spec": {"ports": [{"name": "web", "port": 80}]}})
    reference = {"kind": "Pod", "name": "shop-1", "namespace": "default"}
    ports = [{"name": "web", "port": port}]
    subset = {"addresses": [{"ip": POD_IP, "targetRef": reference}], "notReadyAddresses": [{"ip": "10.1.0.8"}]}
    api.create(f"{CORE}/endpoints", {"metadata": {"name": "shop"}, "subsets": [{**subset, "ports": ports}]})
    labels = {"kubernetes.io/service-name": "shop"}
    endpoints = [{"addresses": [POD_IP], "targetRef": reference, "conditions": {"ready": True}}]
    api.create(
        "/apis/discovery.k8s.io/v1/namespaces/default/endpointslices",
        {
            "metadata": {"name": "shop-a", "labels": labels},
            "addressType": "IPv4",
            "ports": ports,
            "endpoints": endpoints,
        },
    )


def test_every_label_of_prometheus_is_discovered():
    expected = {"node": 1, "pod": 3, "service": 2, "endpoints": 3, "ingress": 1}
    with ApiServer() as api:
        create_shop(api)
        addresses = [{"type": "Hostname", "address": "n1"}, {"type": "InternalIP", "address": "10.0.0.1"}]
        status = {"addresses": addresses, "daemonEndpoints": {"kubeletEndpoint": {"Port": 10250}}}
        api.create("/api/v1/nodes", {"metadata": {"name": "n1", "labels": {"zone": "a"}}, "status": status})
        spec = {"tls": [{"hosts": ["*.shop.test"]}], "rules": [{"host": "www.shop.test"}], "ingressClassName": "edge"}
        api.create("/apis/networking.k8s.io/v1/namespaces/default/ingresses", {"metadata": {"name": "w"}, "spec": spec})
        path = scrape_file(api, "admin-token", *expected)
        api.spawn("prometheus", f"--config.file={path}", "--web.listen-address=127.0.0.1:9090")

        def peer_targets():
            with contextlib.suppress(OSError):
                found = json.load(urllib.request.urlopen("http://127.0.0.1:9090/api/v1/targets"))["data"]
                return len(found["activeTargets"]) == sum(expected.values()) and found["activeTargets"]

        with Server("--set", f"scrape.config_file={path}", env=QUIET) as server:
            theirs = until("Prometheus has all targets", peer_targets)
            until("all targets", lambda: all(len(targets(server, job)) == n for job, n in expected.items()))
            for target in theirs:
                labels = {(name, value) for name, value in target["discoveredLabels"].items() if value}
                ours = [labels - set(t["discoveredLabels"].items()) for t in targets(server, target["scrapePool"])]
                check(set() in ours, f"labels missing in {target['scrapePool']}: {min(ours, key=len)}")


def test_discovery_survives_denied_access_token_rotation_and_a_restart():
    with ApiServer() as api:
        api.create(f"{CORE}/pods", pod("a", "10.1.0.1"))
        with Server("--set", f"scrape.config_file={scrape_file(api, 'weak-token', 'pod')}", env=QUIET) as server:
            addresses = lambda: {t["discoveredLabels"]["__meta_kubernetes_pod_ip"] for t in targets(server, "pod")}
            until("the denial is shown", lambda: "list pods: HTTP 403" in problems(server))
            api.write("token", "admin-token")
            until("the pod", lambda: addresses() == {"10.1.0.1"} and "HTTP 403" not in problems(server))
            api.process.kill()
            until("the outage is shown", lambda: "Kubernetes discovery: " in problems(server))
            check(addresses() == {"10.1.0.1"}, "the targets were dropped during the outage")
            api.start()
            api.call("DELETE", f"{CORE}/pods/a")
            api.create(f"{CORE}/pods", pod("b", "10.1.0.2"))
            until("the new pod", lambda: addresses() == {"10.1.0.2"} and "Kubernetes discovery" not in problems(server))


def test_discovery_follows_5000_pods():
    with ApiServer() as api, concurrent.futures.ThreadPoolExecutor(4) as pool:

        def create(first):
            with contextlib.closing(api.connect()) as connection:
                for number in range(first, 5000, 4):
                    api.create(f"{CORE}/pods", pod(f"p{number}", POD_IP), connection)

        list(pool.map(create, range(4)))
        rules = [{"source_labels": ["__meta_kubernetes_pod_container_port_name"], "regex": "web", "action": "keep"}]
        rules.append({"source_labels": ["__meta_kubernetes_pod_name"], "target_label": "pod"})
        job = {"job_name": "pod", "scrape_interval": "1h", "relabel_configs": rules}
        job["kubernetes_sd_configs"] = [{"role": "pod", "kubeconfig_file": api.kubeconfig("admin-token")}]
        path = api.write("prometheus.yml", json.dumps({"scrape_configs": [job]}))
        with Server("--set", f"scrape.config_file={path}", env=QUIET) as server:
            names = lambda: sorted(int(target["labels"]["pod"][1:]) for target in targets(server, "pod"))
            until("all pods", lambda: names() == list(range(5000)))
            for number in range(50):
                api.call("DELETE", f"{CORE}/pods/p{number}")
            until("the deletions", lambda: names() == list(range(50, 5000)))


def install_monitor_crd(api, kind):
    plural = kind.lower() + "s"
    schema = {"openAPIV3Schema": {"type": "object", "x-kubernetes-preserve-unknown-fields": True}}
    spec = {
        "group": "monitoring.coreos.com",
        "scope": "Namespaced",
        "names": {"kind": kind, "plural": plural},
        "versions": [{"name": "v1", "served": True, "storage": True, "schema": schema}],
    }
    crd = {"metadata": {"name": f"{plural}.monitoring.coreos.com"}, "spec": spec}
    api.create("/apis/apiextensions.k8s.io/v1/customresourcedefinitions", crd)
    until(f"{plural} are served", lambda: api.serves(f"{MONITORING}/{plural}"))


def create_monitor(api, kind, name, spec):
    body = {"apiVersion": "monitoring.coreos.com/v1", "kind": kind, "metadata": {"name": name}, "spec": spec}
    api.create(f"{MONITORING}/{kind.lower()}s", body)


def test_monitors_are_scraped_with_credentials_from_secrets():
    def page(request):
        request.answer(200, f'orders{{seen="{request.headers.get("Authorization")}"}} 3\n')

    with ApiServer() as api, Exporter({"/metrics": page}) as exporter:
        create_shop(api, exporter.port)
        for kind in ("ServiceMonitor", "PodMonitor"):
            install_monitor_crd(api, kind)
        api.create(f"{CORE}/secrets", {"metadata": {"name": "login"}, "stringData": {"token": "first\n"}})
        address = {"action": "Replace", "targetLabel": "__address__", "replacement": f"127.0.0.1:{exporter.port}"}
        endpoint = {"port": "web", "interval": "1s", "relabelings": [address]}
        login = {"authorization": {"credentials": {"name": "login", "key": "token"}}}
        spec = {"selector": {"matchLabels": {"team": "retail"}}, "targetLabels": ["team"]}
        endpoints = [{**endpoint, **login}, {**endpoint, "bearerTokenFile": "/token"}]
        create_monitor(api, "ServiceMonitor", "shop", {**spec, "endpoints": endpoints})
        create_monitor(api, "PodMonitor", "all", {"selector": {}, "podMetricsEndpoints": [endpoint]})
        create_monitor(api, "PodMonitor", "none", {**spec, "podMetricsEndpoints": [endpoint]})
        flags = [
            "--set",
            "scrape.kubernetes_monitors=true",
            "--set",
            f"scrape.kubeconfig={api.kubeconfig('admin-token')}",
        ]
        with Server(*flags, env=QUIET) as server:
            common = 'namespace="default",pod="shop-1",container="app",endpoint="web"'
            of_service = f'{common},job="shop",service="shop",team="retail"'
            until("the service's sample", lambda: server.query(f'orders{{{of_service},seen="Bearer first"}}'))
            until("the pod's sample", lambda: server.query(f'orders{{{common},job="default/all"}}'))
            check(len(server.api("targets")["activeTargets"]) == 2, "a rejected or unselected endpoint has a target")
            check("bearerTokenFile reads a file" in problems(server), "the rejection is not shown")
            api.call("PATCH", f"{CORE}/secrets/login", {"data": {"token": base64.b64encode(b"second").decode()}})
            until("the rotated Secret", lambda: server.query('orders{seen="Bearer second"}'))
            api.call("DELETE", f"{MONITORING}/podmonitors/all")
            until("the job is removed", lambda: not targets(server, "podMonitor/default/all/0"))
