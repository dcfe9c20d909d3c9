"""Entities across signals. Selectors are tested by running them."""
import json
import os
import sys
import tempfile
import time
import urllib.parse
import urllib.request

from capture_rig import CaptureServer, in_namespace, program
from cluster_test import Cluster, wait
from harness import Server, check

ENVIRONMENT = "deployment.environment.name"


def get(server, path, headers=None, **params):
    status, body, _ = server.request("GET", f"{path}?{urllib.parse.urlencode(params)}", headers=headers)
    check(status == 200, f"{path} {params}: {status} {body[:300]}")
    return json.loads(body)


def post(server, path, body):
    status, response, _ = server.request("POST", path, json.dumps(body), {"Content-Type": "application/json"})
    check(status < 300, response)
    return json.loads(response or "{}")


def listed(server, kind="service", **params):
    entities = get(server, "/api/v1/belfry/entities", type=kind, **params)["entities"]
    return {one["display_name"]: one["signals"] for one in entities}


def lookup(server, name, kind="service", **params):
    return get(server, "/api/v1/belfry/entities/lookup", type=kind, name=name, **params)


def attributes(pairs):
    return [{"key": key, "value": {"stringValue": value}} for key, value in pairs.items()]


def send_span(server, mark, resource, age_s=0, **more):
    start = time.time_ns() - age_s * 10**9
    span = {"traceId": os.urandom(16).hex(), "spanId": os.urandom(8).hex(), "name": mark, "kind": 2, **more}
    span.update(startTimeUnixNano=start, endTimeUnixNano=start + 1000)
    spans = {"resource": {"attributes": attributes(resource)}, "scopeSpans": [{"spans": [span]}]}
    post(server, "/v1/traces", {"resourceSpans": [spans]})


def send_otlp(server, mark, resource):
    """A span, a log line and a sample, which all carry `mark`."""
    send_span(server, mark, resource)
    sender, now = {"resource": {"attributes": attributes(resource)}}, {"timeUnixNano": time.time_ns()}
    line = {**now, "body": {"stringValue": mark}}
    post(server, "/v1/logs", {"resourceLogs": [{**sender, "scopeLogs": [{"logRecords": [line]}]}]})
    point = {**now, "asDouble": 1, "attributes": attributes({"mark": mark})}
    metric = {"name": "orders", "gauge": {"dataPoints": [point]}}
    post(server, "/v1/metrics", {"resourceMetrics": [{**sender, "scopeMetrics": [{"metrics": [metric]}]}]})


def send_line(server, mark, **labels):
    post(server, "/loki/api/v1/push", {"streams": [{"stream": labels, "values": [[str(time.time_ns()), mark]]}]})


def check_selected(server, entity, metrics, logs, traces):
    selectors = entity["selectors"]
    streams = get(server, "/loki/api/v1/query_range", query=selectors["logs"])["data"]["result"]
    found = [
        {one["metric"]["mark"] for selector in selectors["metrics"] for one in server.query("orders" + selector)},
        {value[1] for stream in streams for value in stream["values"]},
        {one["rootTraceName"] for one in get(server, "/api/search", q="{" + selectors["traces"] + "}")["traces"]},
    ]
    check(found == [set(marks.split()) for marks in (metrics, logs, traces)], f"{selectors} select {found}")


@in_namespace
def test_one_program_seen_through_otlp_scraping_a_log_file_and_capture_is_one_entity():
    with tempfile.TemporaryDirectory() as directory:
        job = {"job_name": "checkout", "scrape_interval": "1s", "metrics_path": "/metrics.txt"}
        job["static_configs"] = [{"targets": ["127.0.0.1:8080"]}]
        files = {"metrics.txt": 'orders{mark="scraped"} 1\n', "checkout.log": "file\n"}
        for name, content in {**files, "scrape.yml": json.dumps({"scrape_configs": [job]})}.items():
            with open(f"{directory}/{name}", "w") as file:
                file.write(content)
        resource = {"service.name": "checkout", "service.namespace": "shop", ENVIRONMENT: "production"}
        env = {**os.environ, "OTEL_RESOURCE_ATTRIBUTES": ",".join(map("=".join, resource.items()))}
        settings = f"files.paths={directory}/checkout.log", f"scrape.config_file={directory}/scrape.yml"
        command = sys.executable, "-m", "http.server", "-b", "127.0.0.1", "8080"
        with program(8080, *command, cwd=directory, env=env), CaptureServer(*settings) as server:

            def has_signals(*signals):
                urllib.request.urlopen("http://127.0.0.1:8080/").read()
                return listed(server, search="checkout") == {"shop/checkout (production)": list(signals)}

            wait("one entity without OTLP", lambda: has_signals("metrics", "logs", "capture"))
            send_otlp(server, "otlp", resource)
            wait("one entity with OTLP", lambda: has_signals("metrics", "logs", "traces", "capture"))
            wait(
                "its OTLP metrics",
                lambda: '{job="shop/checkout"}' in lookup(server, "checkout")["selectors"]["metrics"],
            )
            check_selected(server, lookup(server, "checkout"), "otlp scraped", "otlp file", "otlp")
            rows = server.rows("http_events", "df.ctx['environment'] == 'production'")
            check({row["service"].split("/")[1] for row in rows} == {"checkout"}, rows[:1])
            for table, column in ("http_events", "ctx['service']"), ("spans", "service"):
                script = (
                    f"import px\ndf = px.DataFrame({table!r})\npx.display(df[px.contains(df.{column}, 'checkout')])"
                )
                for environment in "production", "staging":
                    rows = server.pxl(script=script, environment=environment)["output"]
                    check(bool(rows) == (environment == "production"), f"{table} in {environment}: {rows[:1]}")


def test_selectors_keep_services_of_the_same_name_apart():
    name = 'a"p.i'
    senders = {
        "prod": {ENVIRONMENT: "production", "service.namespace": "shop", "host.name": "a"},
        "stage": {"deployment.environment": "staging", "service.namespace": "shop", "host.name": "b"},
        "pod": {"k8s.namespace.name": "billing", "k8s.pod.name": "p-1", "k8s.deployment.name": "p"},
        "bare": {"host.name": "c"},
    }
    with Server() as server:
        for mark, resource in senders.items():
            send_otlp(server, mark, {"service.name": name, "service.instance.id": mark, **resource})
        send_line(server, "file-a", service_name=name, host="a")
        send_line(server, "file-b", service_name=name, host="b")
        send_line(server, "file-pod", service_name=name, namespace="billing", pod="p-1", container="app")
        send_line(server, "nowhere", service_name=name)
        names = {name, f"billing/{name}", f"shop/{name} (production)", f"shop/{name} (staging)"}
        wait("four services", lambda: set(listed(server)) == names)
        check(get(server, "/api/v1/belfry/environments")["environments"] == ["production", "staging"], "environments")
        check(names - set(listed(server, environment="staging")) == {f"shop/{name} (production)"}, "the filter")
        check(not listed(server, headers={"X-Scope-OrgID": "other"}), "another tenant has none")

        check_selected(server, lookup(server, name, environment="production"), "prod", "prod file-a", "prod")
        check_selected(server, lookup(server, name, environment="staging"), "stage", "stage file-b", "stage")
        check_selected(server, lookup(server, name, namespace="billing"), "pod", "pod file-pod", "pod")
        check_selected(server, lookup(server, name), "bare", "bare nowhere", "bare")
        check_selected(server, lookup(server, name, namespace="unknown"), "", "", "")
        check_selected(server, lookup(server, "a", "host"), "", "prod file-a", "prod")
        check_selected(server, lookup(server, "p-1", "pod"), "", "pod file-pod", "pod")
        check_selected(server, lookup(server, "p", "workload"), "", "pod file-pod", "pod")
        check_selected(server, lookup(server, "app", "container"), "", "file-pod", "")

        items = [{"labels": {"job": f"shop/{name}", "instance": "stage"}}, {"labels": {"job": "node"}}]
        sender, scrape_job = post(server, "/api/v1/belfry/entities/resolve", {"items": items})["results"]
        check(sender[0]["environment"] == "staging" and not scrape_job, (sender, scrape_job))
        for path in "entities?type=planet", "entities?limit=-1", "entities/lookup?type=host":
            check(server.request("GET", "/api/v1/belfry/" + path)[0] == 400, path)


def test_every_node_of_a_cluster_finds_old_spans_and_dependencies():
    with Cluster(3) as cluster:
        leader = cluster.leader()
        send_span(leader, "old", {"service.name": "batch", ENVIRONMENT: "production"}, age_s=30 * 3600)
        database = attributes({"db.system": "postgresql", "server.address": "localhost"})
        send_span(leader, "select", {"service.name": "api"}, kind=3, attributes=database)
        for node in cluster.alive():
            wait("both services", lambda: set(listed(node)) == {"api", "batch (production)"})
            (call,) = wait("the caller", lambda: lookup(node, "postgres", "dependency")["relations"])
            check((call["relation"], call["entity"]["name"]) == ("called_by", "api"), call)
            check_selected(node, lookup(node, "postgresql", "dependency"), "", "", "select")


def test_pods_expire_after_a_day_and_their_service_stays():
    with Server() as server:
        for pod, age_h in ("old", 30), ("new", 2):
            labels = {"__name__": "up", "app": pod + "-app", "pod": pod}
            check(server.write([(labels, [(int(time.time() - age_h * 3600) * 1000, 1)])])[0] < 300, "written")
        server.stop()
        server.start()
        wait("both services", lambda: set(listed(server)) == {"old-app", "new-app"})
        check(set(listed(server, "pod")) == {"new"}, listed(server, "pod"))
        check(not listed(server, since_ms=int(time.time() - 3600) * 1000), "neither is recent")


def test_past_the_limit_telemetry_is_stored_and_the_status_says_so():
    with Server("--set", "entities.label_sets_max=10") as server:
        for number in range(30):
            send_line(server, "hello", service_name=f"s{number}")
        check(0 < len(listed(server)) <= 10, "the index is bounded")
        check("entities.label_sets_max" in get(server, "/api/v1/belfry/entities")["warnings"][0], "a warning")
        wait("the status", lambda: "Raise entities.label_sets_max" in str(get(server, "/api/v1/belfry/status")))
        for number in range(30):
            check_selected(server, lookup(server, f"s{number}"), "", "hello", "")
