"""Applies kube-prometheus' monitors, rules and dashboards to a release of the chart, and counts what works.
The API server, the object state and the agent are real. The kubelet is a mock with one series of each queried metric.

usage, as root: BELFRY=build/release/belfry python3 tests/bench/kube_prometheus.py KUBE_PROMETHEUS/manifests"""
import collections
import json
import pathlib
import re
import sys
import time
import urllib.parse
from typing import Any, Iterator

import yaml

sys.path.insert(0, str(pathlib.Path(__file__).parent.parent / "e2e"))
from kubernetes_chart_test import Release, cluster, create_application
from kubernetes_monitoring_test import FAST, get, kubelet_metrics, publish
from kubernetes_rig import ApiServer, until

NAMESPACED = "/apis/monitoring.coreos.com/v1/namespaces/monitoring"
JOBS = ("kubelet", "apiserver", "node-exporter", "kube-state-metrics")
SELECTOR = re.compile(r'([\w:]+)\{([^}]*\bjob="([^"]+)"[^}]*)\}')


def load(pattern: str) -> list[Any]:
    paths = sorted(pathlib.Path(sys.argv[1]).glob(pattern))
    return [yaml.safe_load(path.read_text().replace("- =\n", '- "="\n')) for path in paths]


def expressions(node: Any) -> Iterator[str]:
    if isinstance(node, dict):
        if node.get("expr"):
            yield node["expr"]
        node = list(node.values())
    for child in node if isinstance(node, list) else []:
        yield from expressions(child)


def without_variables(expression: str) -> str:
    expression = re.sub(r'=~?\s*"\$[^"]*"', '=~".*"', expression)
    return re.sub(r"\$\{?\w*(interval|resolution|range)\}?", "5m", expression)


def kubelet_pages(queries: list[str], pod: str) -> dict[str, str]:
    names = {name for query in queries for name, _, job in SELECTOR.findall(query) if job == "kubelet"} - {"up"}
    pages = dict.fromkeys(("/metrics", "/metrics/cadvisor", "/metrics/probes", "/metrics/slis"), "")
    for name in names:
        if ":" not in name:
            path = "/metrics/cadvisor" if name.startswith(("container_", "machine_")) else "/metrics"
            bound = ',le="+Inf"' if name.endswith("_bucket") else ""
            pages[
                path
            ] += f'{name}{{namespace="default",pod="{pod}",container="web",image="cart",device="sda"{bound}}} 1\n'
    return pages


def create_all(api: ApiServer, plural: str, objects: list[Any]) -> None:
    until(f"{plural} are served", lambda: api.serves(f"{NAMESPACED}/{plural}"))
    for body in objects:
        api.create(f"{NAMESPACED}/{plural}", body)


def report(release: Release, panels: list[str], queries: list[str]) -> None:
    until("the agent reports", lambda: release.query("node_load1"))
    time.sleep(75)  # two scrapes of the stock monitors
    rules = [rule for group in json.loads(get(release, "rules"))["data"]["groups"] for rule in group["rules"]]
    print("rules:", collections.Counter(rule.get("lastError") or rule["health"] for rule in rules))
    print("active alerts:", sorted({rule["name"] for rule in rules if rule.get("alerts")}))
    print("dashboards:", len(json.loads(get(release, "belfry/dashboards"))["dashboards"]))
    failed = [query for query in panels if not get(release, "query?" + urllib.parse.urlencode({"query": query}))]
    empty = [query for query in panels if not release.query(query)]
    print(f"panel queries: {len(panels)}, with data: {len(panels) - len(empty)}, failed: {failed}")
    for query in sorted(set(empty)):
        print("no data:", *query.split())
    selectors = [found for query in queries for found in SELECTOR.findall(query) if ":" not in found[0]]
    for job in JOBS:
        wanted = {
            name + "{" + ",".join(re.findall(r'\b(?:job|metrics_path)="[^"]*"', matchers)) + "}"
            for name, matchers, own in selectors
            if own == job
        }
        missing = sorted(selector.split("{")[0] for selector in wanted if not release.query(selector))
        print(f"{job}: {len(wanted) - len(missing)} of {len(wanted)} selectors match; missing:", *missing)
    for target in json.loads(get(release, "targets"))["data"]["activeTargets"]:
        print(target["scrapePool"], target["health"], target["lastError"])
    pools = json.loads(get(release, "scrape_pools"))["data"]["scrapePools"]
    errors = set(re.findall(r'"error":"([^"]+)', get(release, "belfry/scrape")))
    print("monitor endpoints:", sum("Monitor/" in name for name in pools), "errors:", errors)
    print("problems:", re.findall(r'"sentence":"((?:\\.|[^"])+)', get(release, "belfry/status")), flush=True)


def main() -> None:
    rules, config_maps = load("*prometheusRule.yaml"), load("grafana-dashboardDefinitions.yaml")[0]["items"]
    dashboards = [json.loads(text) for config_map in config_maps for text in config_map["data"].values()]
    panels = [without_variables(expression) for expression in expressions(dashboards)]
    queries = panels + list(expressions(rules))
    print(f"input: {len(queries) - len(panels)} rules, {len(dashboards)} dashboards")
    with cluster(nodes=1) as release:
        api = release.api
        api.create("/api/v1/namespaces", {"metadata": {"name": "monitoring"}})
        for definition in load("setup/*monitorCustom*") + load("setup/*ruleCustom*"):
            api.create("/apis/apiextensions.k8s.io/v1/customresourcedefinitions", definition)
        create_all(api, "prometheusrules", rules)
        for config_map in config_maps + load("grafana-dashboardSources.yaml"):
            api.create("/api/v1/namespaces/monitoring/configmaps", config_map)
        publish(api, "kubernetes", 6443)
        limits = {"limits": [{"type": "Container", "default": {"cpu": "1", "memory": "1Gi"}}]}
        api.create("/api/v1/namespaces/default/limitranges", {"metadata": {"name": "limits"}, "spec": limits})
        with kubelet_metrics(api, kubelet_pages(queries, create_application(release)["metadata"]["name"])) as port:
            values = dict.fromkeys(("scrape.monitorFileNamespaces", "dashboardNamespaces"), "{monitoring}")
            intervals = dict.fromkeys(("scrape.interval", "server.config.rules.interval"), "10s")
            release.upgrade({**FAST, **values, **intervals, "scrape.monitors": "true"})
            print("With the chart's jobs")
            report(release, panels, queries)
            # The Prometheus Operator maintains this Service.
            metadata = {"name": "kubelet", "labels": {"app.kubernetes.io/name": "kubelet"}}
            api.create("/api/v1/namespaces/kube-system/services", {"metadata": metadata, "spec": {"clusterIP": "None"}})
            publish(api, "kubelet", port, "https-metrics", "kube-system", targetRef={"kind": "Node", "name": "n0"})
            create_all(api, "servicemonitors", load("*serviceMonitor*"))
            print("With the stock monitors")
            report(release, panels, queries)


if __name__ == "__main__":
    main()
