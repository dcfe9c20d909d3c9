"""What the chart monitors, the Prometheus Operator's objects and the chart's values. Run by `make test-kubernetes`."""
import contextlib
import json
import pathlib
import re
import ssl
import subprocess
from typing import Any, Iterator

from harness import check
from kubernetes_chart_test import APPS, CORE, Release, cluster, create_application
from kubernetes_cluster_test import MONITORING, create_monitor, install_monitor_crd
from kubernetes_kubelet import ACCOUNT, CHART, HERE
from kubernetes_rig import GATEWAY, PROGRAMS, ApiServer, pod, until
from scrape_test import Exporter

CONFIG_MAPS = "/api/v1/namespaces/default/configmaps"
FAST = {"scrape.interval": "2s", "scrape.kubeletInsecureSkipVerify": "true", "server.config.rules.interval": "2s"}


def publish(
    api: ApiServer, service: str, port: int, port_name: str = "https", namespace: str = "default", **fields: Any
) -> None:
    """Creates the EndpointSlice of a Service without a selector."""
    body = {
        "metadata": {"name": service, "labels": {"kubernetes.io/service-name": service}},
        "addressType": "IPv4",
        "ports": [{"name": port_name, "port": port}],
        "endpoints": [{"addresses": [GATEWAY], "conditions": {"ready": True}, **fields}],
    }
    api.create(f"/apis/discovery.k8s.io/v1/namespaces/{namespace}/endpointslices", body)


@contextlib.contextmanager
def kubelet_metrics(api: ApiServer, pages: dict[str, Any]) -> Iterator[int]:
    """Serves the pages as the kubelet of n0. Yields its port."""
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain(f"{api.directory}/certs/apiserver.crt", f"{api.directory}/certs/apiserver.key")
    with Exporter(pages, context, host=GATEWAY) as exporter:
        status = {
            "addresses": [{"type": "InternalIP", "address": GATEWAY}],
            "daemonEndpoints": {"kubeletEndpoint": {"Port": exporter.port}},
        }
        api.call("PATCH", "/api/v1/nodes/n0/status", {"status": status})
        yield exporter.port


def get(release: Release, path: str) -> str:
    status, body = release.call("GET", "/api/v1/" + path)
    return str(body.decode()) if status == 200 else ""


def render(values: dict[str, Any]) -> "subprocess.CompletedProcess[str]":
    command = [f"{PROGRAMS}/helm", "template", "belfry", CHART, "--values=-"]
    return subprocess.run(command, input=json.dumps(values), capture_output=True, text=True)


def test_the_chart_has_stock_labels_and_monitors_add_no_duplicates() -> None:
    def cadvisor(request: Any) -> None:
        request.answer(200 if request.headers.get("Authorization") else 401, 'container_memory_rss{pod="cart"} 5\n')

    pages: dict[str, Any] = {"/metrics": "kubelet_running_pods 1\n", "/metrics/cadvisor": cadvisor}
    with cluster(nodes=1) as release, kubelet_metrics(release.api, pages) as port:
        api = release.api
        install_monitor_crd(api, "ServiceMonitor")
        publish(api, "kubernetes", 6443)
        create_application(release)
        release.upgrade({**FAST, "scrape.monitors": "true", "scrape.monitorFileNamespaces": "{default}"})
        for selector in (
            'container_memory_rss{job="kubelet",metrics_path="/metrics/cadvisor",node="n0"}',
            'kubelet_running_pods{job="kubelet",metrics_path="/metrics"}',
            'apiserver_request_total{job="apiserver"}',
            'node_load1{job="node-exporter",instance="n0"}',
            'kube_deployment_spec_replicas{job="kube-state-metrics",deployment="cart"}',
            "min(belfry_kubernetes_state_up) == 1",
        ):
            until(selector, lambda: release.query(selector))
        check("forbidden" not in get(release, "belfry/status"), "the chart lacks a permission")

        def monitor(name: str, path: str) -> dict[str, Any]:
            service = {"metadata": {"name": name, "labels": {"app": name}}, "spec": {"clusterIP": "None"}}
            api.create("/api/v1/namespaces/default/services", service)
            publish(api, name, port)
            endpoint = {"port": "https", "scheme": "https", "path": path, "tlsConfig": {"insecureSkipVerify": True}}
            create_monitor(
                api, "ServiceMonitor", name, {"selector": {"matchLabels": {"app": name}}, "endpoints": [endpoint]}
            )
            return endpoint

        def services(metric: str) -> list[str]:
            return [series["metric"].get("service", "") for series in release.query(metric)]

        endpoint = monitor("kubelet", "/metrics/cadvisor")
        until("the monitor fails", lambda: release.query('count_over_time(up{service="kubelet"}[1m]) > 5'))
        check(services("container_memory_rss") == [""], "a failing monitor displaced the chart's job")
        endpoint["bearerTokenFile"] = f"{ACCOUNT}/token"
        api.call("PATCH", f"{MONITORING}/servicemonitors/kubelet", {"spec": {"endpoints": [endpoint]}})
        until("only the monitor scrapes", lambda: services("container_memory_rss") == ["kubelet"])
        api.call("DELETE", f"{MONITORING}/servicemonitors/kubelet")
        until("the chart's job resumes", lambda: services("container_memory_rss") == [""])

        with open(f"{HERE}/../../src/ingest/host/map.cpp") as source:
            names = set(re.findall(r'"(node_\w+[^_])"', source.read()))  # also those that this machine lacks
        names |= {series["metric"]["__name__"] for series in release.query('{__name__=~"node_.+"}')}
        pages["/node"] = "".join(f"{name} 1\n" for name in [*names, "node_hwmon_temp_celsius"])
        monitor("node-exporter", "/node")
        kept = until("node-exporter", lambda: release.query('{__name__=~"node_.+",service="node-exporter"}'))
        check([series["metric"]["__name__"] for series in kept] == ["node_hwmon_temp_celsius"], kept)

        with Exporter({"/metrics": 'kube_pod_info{namespace="shop",pod="other"} 1\n'}, host=GATEWAY) as exporter:
            annotated = pod("state", GATEWAY)
            annotated["spec"]["schedulerName"] = "none"  # keeps its address
            annotated["metadata"]["labels"] = {"app.kubernetes.io/name": "kube-state-metrics"}
            annotated["metadata"]["annotations"] = {
                "prometheus.io/scrape": "true",
                "prometheus.io/port": str(exporter.port),
            }
            api.create("/api/v1/namespaces/default/pods", annotated)
            until(
                "the exporter's own labels",
                lambda: release.query('kube_pod_info{job="kube-state-metrics",pod="other"}'),
            )
            check('"pod":"state"' not in get(release, "targets?state=active"), "the exporter is scraped twice")


def test_rules_and_dashboards_follow_their_objects_despite_invalid_ones() -> None:
    def groups(expression: str) -> dict[str, Any]:
        rules = [{"record": "answer", "expr": expression}, {"alert": "Waiting", "expr": "vector(1)", "for": "1h"}]
        return {"groups": [{"name": "g", "partial_response_strategy": "warn", "rules": rules}]}

    def dashboard(title: str) -> str:
        return json.dumps({"uid": "shop", "schemaVersion": 39, "title": title, "panels": []})

    with cluster(nodes=1) as release:
        api = release.api
        install_monitor_crd(api, "PrometheusRule")
        create_monitor(api, "PrometheusRule", "good", groups("vector(1)"))
        create_monitor(api, "PrometheusRule", "bad", groups("sum("))
        data = {"bad.json": "{", "shop.json": dashboard("First"), "sources.yaml": "a: b"}
        api.create(CONFIG_MAPS, {"metadata": {"name": "boards", "labels": {"grafana_dashboard": "1"}}, "data": data})
        release.upgrade({**FAST, "agent.enabled": "false", "scrape.rules": "true", "dashboardNamespaces": "{default}"})
        for name in ("PrometheusRule default/bad", "ConfigMap default/boards/bad.json"):
            until(f"{name} is reported", lambda: f"{name} is not in effect" in get(release, "belfry/status"))
        until("the recorded series", lambda: release.query("answer == 1"))
        stored = until("the dashboard", lambda: get(release, "belfry/dashboards/shop"))

        until("the alert is pending for 15 s", lambda: release.query("time() - ALERTS_FOR_STATE > 15"))
        api.call("DELETE", f"{CORE}/pods/belfry-0")
        until("the server has stopped", lambda: not get(release, "rules"))
        api.call("PATCH", f"{MONITORING}/prometheusrules/good", {"spec": groups("vector(2)")})
        until(
            "evaluations after the restart",
            lambda: release.query("min_over_time(answer[8s]) == 2 and count_over_time(answer[8s]) > 3"),
        )
        check(release.query("time() - ALERTS_FOR_STATE > 15"), "the restart reset the pending alert")
        check(get(release, "belfry/dashboards/shop") == stored, "the restart changed the dashboard")

        api.call("PATCH", f"{MONITORING}/prometheusrules/good", {"spec": groups("(")})
        until("the invalid edit", lambda: "previous version stays in effect" in get(release, "belfry/status"))
        check("vector(2)" in get(release, "rules"), "an invalid edit removed the rules")
        api.call("DELETE", f"{MONITORING}/prometheusrules/good")
        until("the rules are removed", lambda: '"groups":[]' in get(release, "rules"))
        api.call("PATCH", f"{CONFIG_MAPS}/boards", {"data": {"shop.json": dashboard("Second")}})
        until("the changed dashboard", lambda: "Second" in get(release, "belfry/dashboards/shop"))
        api.call("DELETE", f"{CONFIG_MAPS}/boards")
        until("the dashboard is removed", lambda: release.call("GET", "/api/v1/belfry/dashboards/shop")[0] == 404)


def test_ingress_secrets_environment_volumes_and_resources_reach_the_server() -> None:
    rules = {"groups": [{"name": "mounted", "rules": [{"record": "one", "expr": "vector(1)"}]}]}
    config_map = {"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": "rules"}}
    values = {
        "agent": {"enabled": False},
        "ingress": {"enabled": True, "hosts": ["Belfry.test"], "tls": [{"secretName": "web"}]},
        "extraObjects": [{**config_map, "data": {"rules.yml": json.dumps(rules)}}],
        "apply": [{"kind": "receiver", "name": "shop team", "type": "SLACK", "address": {"env": "HOOK"}}],
        "server": {
            "config": {"notify": {"smtp_password": "hunter2"}, "rules": {"files": ["/rules/*.yml"]}},
            "extraEnv": [
                {"name": "HOOK", "value": "http://127.0.0.1:1/"},
                {"name": "BELFRY_HOST__ENABLED", "value": False},
            ],
            "extraVolumes": [{"name": "rules", "configMap": {"name": "rules"}}],
            "extraVolumeMounts": [{"name": "rules", "mountPath": "/rules"}],
        },
    }
    with cluster(nodes=1) as release:
        release.upgrade({}, "--values=" + release.api.write("values.json", json.dumps(values)))
        until("the mounted rule file", lambda: "mounted" in get(release, "rules"))
        until("the applied receiver", lambda: "shop team" in get(release, "belfry/resources/receiver"))
        ingress = release.api.call("GET", "/apis/networking.k8s.io/v1/namespaces/watch/ingresses/belfry")
        headers = {"Host": ingress["spec"]["rules"][0]["host"]}
        check(release.call("GET", "/api/v1/rules", headers=headers)[0] == 200, "the Ingress host is rejected")
        container = release.kubelet.running()["belfry-0"]
        check("hunter2" not in json.dumps(container.pod), "the password is in the pod's spec")
        check(container.env["BELFRY_NOTIFY__SMTP_PASSWORD"] == "hunter2", "the server lacks the password")


def test_an_upgrade_keeps_the_job_labels_of_an_earlier_chart() -> None:
    with cluster(nodes=0) as release:

        def has_stock_labels(values: dict[str, str]) -> bool:
            release.upgrade(values)
            return "node-exporter" in json.dumps(release.api.call("GET", f"{APPS}/daemonsets/belfry-agent"))

        check(has_stock_labels({}) and has_stock_labels({}), "a new release has legacy labels")
        unmarked = {"metadata": {"annotations": {"belfry.internal/job-labels": None}}}
        release.api.call("PATCH", f"{CORE}/configmaps/belfry-scrape", unmarked)
        check(not has_stock_labels({}) and not has_stock_labels({}), "an upgrade changed the labels")
        check(has_stock_labels({"scrape.jobLabels": "kube-prometheus"}), "the value is ignored")


def test_rendering_without_a_cluster_keeps_the_series_of_an_earlier_chart() -> None:
    for values in ({}, {"scrape": {"monitors": True}}):
        manifests = render(values).stdout
        check(re.findall(r"job_name: (\S+)", manifests) == ["pods", "cadvisor", "kubelet"], manifests)
        for change in (
            "node-exporter",
            "honor_labels: true",
            "__fallback__",
            "target_label: job",
            "kube-state-metrics",
        ):
            check(change not in manifests, change)
    manifests = render({"scrape": {"jobLabels": "kube-prometheus", "monitors": True}}).stdout
    check('"node-exporter"' in manifests and "KUBERNETES_RULES" in manifests, manifests)


def test_no_secret_key_is_rendered_outside_a_secret() -> None:
    config: dict[str, dict[str, Any]] = {"scrape": {"targets": ["https://user:hunter2@shop.test/"]}}
    for path in pathlib.Path(f"{HERE}/../../src").rglob("*_keys.cpp"):
        for section, key in re.findall(r'"(\w+)\.(\w+)",\s+"[^"]*",\s+Shown::no', path.read_text()):
            config.setdefault(section, {})[key] = "hunter2"
    check("smtp_password" in config["notify"], "the secret keys were not found")
    for enabled in (False, True):
        done = render({"server": {"config": config}, "agent": {"config": config}, "operator": {"enabled": enabled}})
        check(done.returncode == 0, done.stderr)
        check("hunter2" not in done.stdout, re.findall(".*hunter2", done.stdout))


def test_the_schema_accepts_released_spellings_and_names_invalid_values() -> None:
    done = render(
        {"replicas": "3", "image": {"tag": 1.5}, "scrape": {"monitors": "true"}, "global": {}, "ingress": None}
    )
    check(done.returncode == 0, done.stderr)
    for section, key in (("ingress", "hosts"), ("server", "extraEnv"), ("scrape", "jobLabels")):
        error = render({section: {key: "wrong"}}).stderr
        check("schema" in error and key in error, error)
