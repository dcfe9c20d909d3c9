"""Kubernetes object state and events against a mock API server."""
import re
import tempfile
import time

from cluster_test import Cluster
from events_test import attributes, expect, now_ms, read, titles
from harness import Server, check
from history_test import QUIET, belfry, every_15_s, url
from insights_test import post
from kubernetes_mock import Json, MockCluster, api_object, cluster_event, replica_set, running_pod, timestamp
from kubernetes_rig import until
from scrape_test import Exporter
from shards_rig import make_span, send_spans

CART = "cart-7d9c5b6f4"
FAILED = {"type": "Failed", "status": "True", "reason": "DeadlineExceeded"}
# A resource, the fields of an object named x, and a selector with the value of its only series.
SAMPLES = [
    (
        "nodes",
        {"status": {"capacity": {"nvidia.com/gpu": "2"}}},
        'kube_node_status_capacity{node="x",resource="nvidia_com_gpu",unit="integer"}',
        2,
    ),
    (
        "namespaces",
        {"status": {"phase": "Active"}},
        'kube_namespace_status_phase{namespace="x",phase="Terminating"}',
        0,
    ),
    ("deployments", {}, 'kube_deployment_status_replicas_available{deployment="x"}', 0),
    ("replicasets", {}, 'kube_replicaset_owner{replicaset="x",owner_kind=""}', 1),
    (
        "statefulsets",
        {"status": {"updateRevision": "x-2"}},
        'kube_statefulset_status_update_revision{revision="x-2"}',
        1,
    ),
    ("daemonsets", {"status": {"numberMisscheduled": 3}}, "kube_daemonset_status_number_misscheduled", 3),
    ("jobs", {"status": {"conditions": [FAILED]}}, 'kube_job_failed{job_name="x",condition="true"}', 1),
    (
        "cronjobs",
        {"status": {"lastScheduleTime": "2001-09-09T01:46:40Z"}},
        "kube_cronjob_status_last_schedule_time",
        1e9,
    ),
    (
        "persistentvolumeclaims",
        {"spec": {"accessModes": ["ReadOnlyMany"]}},
        'kube_persistentvolumeclaim_access_mode{access_mode="ReadOnlyMany"}',
        1,
    ),
    ("persistentvolumes", {"spec": {"capacity": {"storage": "2Gi"}}}, "kube_persistentvolume_capacity_bytes", 2**31),
    ("horizontalpodautoscalers", {"spec": {"maxReplicas": 9}}, "kube_horizontalpodautoscaler_spec_max_replicas", 9),
    ("poddisruptionbudgets", {"status": {"desiredHealthy": 2}}, "kube_poddisruptionbudget_status_desired_healthy", 2),
    (
        "resourcequotas",
        {"status": {"used": {"limits.cpu": "1500m"}}},
        'kube_resourcequota{resource="limits.cpu",type="used"}',
        1.5,
    ),
    ("services", {"spec": {"type": "NodePort"}}, 'kube_service_spec_type{service="x",type="NodePort"}', 1),
    ("ingresses", {}, 'kube_ingress_info{ingress="x",ingressclass="_default"}', 1),
]


def values(server: Server, query: str) -> list[float]:
    return [float(row["value"][1]) for row in server.query(query)]


def label_values(server: Server, query: str, label: str) -> list[str]:
    return sorted(row["metric"].get(label, "") for row in server.query(query))


def test_state_follows_objects_and_ends_when_the_watch_fails() -> None:
    with MockCluster() as api, Server(env={**api.env(), "BELFRY_EVENTS__METRIC_INTERVAL": "1s"}) as server:
        pod = api.put("pods", running_pod(f"{CART}-a", f"ReplicaSet/{CART}"))
        for resource, fields, _, _ in SAMPLES:
            api.put(resource, api_object("x", **fields))
        expect(lambda: [query for _, _, query, value in SAMPLES if values(server, query) != [value]], [])
        requests = 'kube_pod_container_resource_requests{job="kube-state-metrics",node="node-1",unit="core"}'
        expect(lambda: values(server, requests), [0.35])
        expect(lambda: label_values(server, 'kube_pod_info{host_network="false"}', "created_by_name"), [CART])
        for reason in ("ErrImagePull", "CrashLoopBackOff"):
            pod["status"]["containerStatuses"][0].update(
                restartCount=1, state={"waiting": {"reason": reason}}, lastState={"terminated": {"reason": "OOMKilled"}}
            )
            api.put("pods", pod)
            expect(lambda: label_values(server, "kube_pod_container_status_waiting_reason", "reason"), [reason])
        expect(lambda: titles(server, type="pod", name=f"{CART}-a"), ["A container was OOM-killed"])
        check(values(server, "kube_pod_status_scheduled") == [], "a scheduled pod has a series")
        gated = {"type": "PodScheduled", "status": "False", "reason": "SchedulingGated"}
        pending = api.put("pods", api_object("gated", status={"conditions": [gated]}))
        expect(lambda: values(server, 'kube_pod_status_scheduled{pod="gated",condition="false"}'), [1])
        api.put("pods", pending, "DELETED")

        api.forbidden.add("pods")
        expect(lambda: values(server, '{__name__=~"kube_pod_.+"}'), [])
        expect(lambda: label_values(server, "belfry_kubernetes_state_up == 0", "resource"), ["pods"])
        expect(lambda: "pods are not monitored: list pods: HTTP 403" in str(read(server, "status")), True)
        check(values(server, "kube_node_info") == [1], "other resources continue")
        api.forbidden.clear()
        expect(lambda: values(server, "kube_pod_info"), [1])
        expect(lambda: "not monitored" in str(read(server, "status")), False)


def test_an_exporter_replaces_the_state_while_it_is_up() -> None:
    page = ""
    with MockCluster() as api, Exporter(
        {"/metrics": lambda request: request.answer(200 if page else 503, page)}
    ) as exporter:
        uid = api.put("pods", running_pod("a", ""))["metadata"]["uid"]
        scope = {"BELFRY_SCRAPE__TARGETS": f"127.0.0.1:{exporter.port}", "BELFRY_SCRAPE__KUBERNETES_NAMESPACES": "shop"}
        with Server(env={**api.env(), **scope}) as server:
            for page in ("", f'kube_pod_info{{namespace="shop",pod="a",uid="{uid}"}} 1\n', ""):
                expect(
                    lambda: label_values(server, "kube_pod_info", "job"), ["scrape" if page else "kube-state-metrics"]
                )
        check(all("/namespaces/shop/" in path for path in api.paths), api.paths)


def test_an_imported_exporter_does_not_replace_the_state() -> None:
    with MockCluster() as api, Server(env=api.env()) as server, Server(env=QUIET) as old:
        api.put("nodes", api_object("n1"))
        api.put("pods", running_pod("a", ""))
        selector = '{__name__=~"kube_(node|pod)_info"}'
        expect(lambda: len(server.query(selector)), 2)
        now_s, exporter = int(time.time()), {"instance": "10.0.0.1:8443", "service": "kube-state-metrics"}
        own = server.query(selector)
        old.write([every_15_s({**one["metric"], **exporter}, now_s - 599, now_s + 2) for one in own])
        with tempfile.TemporaryDirectory() as work:
            belfry(work, url(server), "import", url(old))
        check(len(server.query(selector + "[1h]")) == 4, "the history is missing")
        check([one["metric"] for one in server.query(selector)] == [one["metric"] for one in own], "a second exporter")


def test_events_are_searchable_and_only_changes_reach_the_service() -> None:
    with MockCluster() as api, Server(env=api.env()) as server:
        first = api.put("replicasets", replica_set("cart", 1))
        api.put("pods", running_pod(f"{CART}-0", f"ReplicaSet/{CART}"))
        pairs = {
            "service.name": "basket",
            "k8s.namespace.name": "shop",
            "k8s.pod.name": f"{CART}-0",
            "deployment.environment.name": "live",
        }
        spans = [make_span(1, 1, 0, "GET", now_ms() * 10**6, 5)]
        send_spans(server, [{"resource": {"attributes": attributes(pairs)}, "scopeSpans": [{"spans": spans}]}])
        expect(lambda: all(f"'{name}'" in str(read(server, "entities")) for name in ("basket", "cart")), True)
        api.put("replicasets", replica_set("cart", 2, age_s=60))
        mount = cluster_event("Pod/any", "FailedMount", "secret tls not found", age_s=30)
        for n in range(30):
            api.put(
                "events",
                {
                    **mount,
                    **api_object(f"mount-{n}"),
                    "involvedObject": {**mount["involvedObject"], "name": f"{CART}-{n}"},
                },
            )
        api.put("events", cluster_event(f"Pod/{CART}-0", "Unhealthy", "Readiness probe failed: EOF"))
        api.put("events", cluster_event("PersistentVolumeClaim/data", "Provisioning", "Waiting for a disk", "Normal"))
        expect(lambda: len(titles(server, kind="kubernetes", namespace="shop")), 32)
        for filters, count in (
            ({"type": "workload", "name": "cart"}, 31),
            ({"type": "host", "name": "node-1"}, 2),
            ({"severity": "Normal"}, 1),
            ({"q": "DISK  shop/data"}, 1),
            ({"namespace": "other"}, 0),
        ):
            check(len(titles(server, kind="kubernetes", **filters)) == count, filters)
        changes = ["Version 2 was deployed", "FailedMount: secret tls not found"]
        expect(lambda: titles(server, type="workload", name="cart"), changes)
        first["metadata"]["annotations"]["deployment.kubernetes.io/revision"] = "3"
        api.put("replicasets", first)
        expect(lambda: titles(server, name="basket", environment="live"), changes + ["Rolled back to version 1"])
        incident = {"start": now_ms() // 1000 - 60, "end": now_ms() // 1000, "scope": {"service": "basket"}}
        causes = post(server, "/api/v1/insights", incident)["causes"]
        check("Version 2 of cart was deployed" in str(causes), causes)


def test_a_new_leader_ends_deleted_series_and_repeats_no_event() -> None:
    with MockCluster() as api, Cluster(3, env=api.env()) as cluster:
        pods = [api.put("pods", running_pod(name, "")) for name in "ab"]
        event = api.put("events", cluster_event("Pod/a", "BackOff", "first", age_s=1800))
        leader = cluster.leader()
        node = next(one for one in cluster.nodes if one is not leader)
        expect(lambda: label_values(node, "kube_pod_info", "pod"), ["a", "b"])
        expect(lambda: titles(node, kind="kubernetes"), ["BackOff"])
        leader.kill()
        api.put("pods", pods[0], "DELETED")
        # Readers would show this message if the event were stored again.
        api.put("events", {**event, "message": "repeated", "count": 2, "lastTimestamp": timestamp(1700)})
        api.put("events", cluster_event("Pod/a", "Killing", "second", "Normal"))
        expect(
            lambda: [one["description"] for one in read(node, "events", kind="kubernetes")["events"]],
            ["second", "first"],
        )
        expect(lambda: set(label_values(node, '{job="kube-state-metrics"}', "pod")), {"b"})


def test_a_forbidden_secret_names_the_chart_value() -> None:
    with MockCluster() as api, Server(env={**api.env(), "BELFRY_SCRAPE__KUBERNETES_MONITORS": "true"}) as server:
        api.forbidden.add("secrets")
        endpoint = {"port": "http", "bearerTokenSecret": {"name": "cart", "key": "token"}}
        api.put("servicemonitors", api_object("cart", spec={"selector": {}, "endpoints": [endpoint]}))
        hint = "add shop to the Helm value scrape.monitorSecretNamespaces"
        expect(lambda: hint in str(read(server, "scrape")), True)


def test_a_container_reports_its_node_as_nodename() -> None:
    with Server("--set", "host.root=/", "--set", "host.instance=node-7", "--set", "host.store_interval=1s") as server:
        expect(lambda: label_values(server, "node_uname_info", "nodename"), ["node-7"])


def test_stock_alerts_add_no_second_alarm_and_watchdog_is_no_failure() -> None:
    watchdog = {"alert": "Watchdog", "expr": "vector(1)", "labels": {"severity": "none"}}
    # The stock rule waits 15 minutes. Any wait must exceed the second for which the evidence of causes is cached.
    failed = {"alert": "KubeJobFailed", "expr": 'kube_job_failed{condition="true"} > 0', "for": "5s"}
    env = {"BELFRY_SCRAPE__KUBERNETES_RULES": "true", "BELFRY_ALARMS__READY_MADE": "true"}
    with MockCluster() as api, Server(env={**api.env(), **env}) as server:

        def set_rules(*rules: object) -> None:
            api.put(
                "prometheusrules",
                api_object("stock", spec={"groups": [{"name": "g", "interval": "1s", "rules": rules}]}),
            )

        def alarms(**params: str) -> dict[str, Json]:
            return {alarm["name"]: alarm for alarm in read(server, "alarms", **params)["alarms"]}

        api.put("pods", running_pod("cart", f"ReplicaSet/{CART}"))
        api.put("jobs", api_object("backup", status={"conditions": [FAILED]}))
        set_rules(watchdog)
        until("both fire", lambda: {"Watchdog", "Job has failed"} <= set(alarms(state="ALARM")), 180)
        set_rules(watchdog, failed)
        stock = until("it is covered", lambda: alarms(pending_rules="true").get("KubeJobFailed", {}).get("covered_by"))
        check("Job has failed" in str(stock), stock)
        check(server.query('ALERTS{alertname="KubeJobFailed",alertstate="firing"}'), "the rule's state has changed")
        check(set(alarms(state="ALARM", control_alerts="false")) == {"Job has failed"}, alarms(state="ALARM"))
        listed = belfry(".", url(server), "alarms", "list")
        check("Job has failed" in listed and "Watchdog" not in listed, listed)
        incidents = until("the incident", lambda: read(server, "incidents")["incidents"])
        check("Watchdog" not in str(incidents), "Watchdog has opened an incident")
        markdown = server.request("GET", f"/api/v1/belfry/incidents/{incidents[0]['id']}/markdown")[1].decode()
        check(re.search(r"\| The job .*backup has failed", markdown), markdown)
        check(b"Watchdog" in server.request("GET", "/api/v2/alerts")[1], "Watchdog is not routed")
