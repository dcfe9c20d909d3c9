"""Root-cause analysis over ingested spans and logs. Evidence is tested by running its queries."""
import json
import os
import subprocess
import time
import urllib.parse

from cluster_test import wait
from harness import BINARY, Server, check
from shards_rig import own_backends

SERVER, CLIENT = 2, 3
QUERY_PATHS = {"promql": "/api/v1/query_range", "logql": "/loki/api/v1/query_range"}


def post(server, path, body, **headers):
    status, text, _ = server.request("POST", path, json.dumps(body), {"Content-Type": "application/json", **headers})
    check(status == 200, f"{path}: {status} {text[:300]}")
    return json.loads(text or "{}")


def resource(service, environment):
    pairs = {"service.name": service, "deployment.environment.name": environment}
    return {"attributes": [{"key": key, "value": {"stringValue": value}} for key, value in pairs.items()]}


def send_shop(server, start, environment, is_faulty):
    """web calls cart once a second. From `start`, a faulty cart is slow and logs errors for a minute."""
    spans, lines = {"web": [], "cart": []}, []
    for second in range(start - 180, start + 60):
        is_bad = is_faulty and second >= start
        trace, parent, at_ns = os.urandom(16).hex(), "", second * 10**9
        duration_ms = (600 if is_bad else 20) + second % 7
        for depth, (service, kind) in enumerate([("web", SERVER), ("web", CLIENT), ("cart", SERVER)]):
            span = {"traceId": trace, "spanId": os.urandom(8).hex(), "parentSpanId": parent, "name": "GET /cart"}
            span.update(kind=kind, startTimeUnixNano=at_ns + depth * 10**6)
            span.update(endTimeUnixNano=at_ns + (duration_ms - depth) * 10**6)
            spans[service].append(span)
            parent = span["spanId"]
        for text in [f"INFO loaded cart {second}"] + ["ERROR connection pool is exhausted"] * is_bad:
            lines.append({"timeUnixNano": at_ns, "body": {"stringValue": text}})
    groups = [{"resource": resource(name, environment), "scopeSpans": [{"spans": own}]} for name, own in spans.items()]
    post(server, "/v1/traces", {"resourceSpans": groups})
    logs = {"resource": resource("cart", environment), "scopeLogs": [{"logRecords": lines}]}
    post(server, "/v1/logs", {"resourceLogs": [logs]})


def send_incident(server):
    """Returns the request that asks for its cause."""
    start = int(time.time()) - 90
    send_shop(server, start, "production", is_faulty=True)
    send_shop(server, start, "staging", is_faulty=False)
    return {"start": start, "end": start + 60, "scope": {"service": "web", "environment": "production"}}


def confident(server, request):
    return [cause for cause in post(server, "/api/v1/insights", request)["causes"] if cause["confidence"] >= 0.5]


def follow_link(server, evidence):
    link = dict(urllib.parse.parse_qsl(urllib.parse.urlsplit(evidence["path"]).query))
    start, end = (int(ms) // 1000 for ms in link["t"].split(".."))
    trace_path = "/api/metrics/query_range" if "_over_time(" in link["q"] or "rate(" in link["q"] else "/api/search"
    query = urllib.parse.urlencode({"query": link["q"], "q": link["q"], "start": start, "end": end, "step": "10s"})
    status, text, _ = server.request("GET", f"{QUERY_PATHS.get(evidence['language'], trace_path)}?{query}")
    check(status == 200, (evidence, text))
    body = json.loads(text)
    return body.get("traces") or body.get("series") or body.get("data", {}).get("result")


def check_cause(server, request):
    (cause,) = wait("a confident cause", lambda: confident(server, request))
    check(cause["entity"]["display_name"] == "cart (production)" and "cart" in cause["summary"], cause)
    check({"traceql", "logql"} <= {evidence["language"] for evidence in cause["evidence"]}, cause)
    for evidence in cause["evidence"]:
        check(follow_link(server, evidence), f"no data behind {evidence}")


def test_a_slow_callee_is_the_cause_only_in_its_window_environment_and_tenant():
    with Server("--set", "host.enabled=false") as server:
        request = send_incident(server)
        check_cause(server, request)
        check(not confident(server, {**request, "start": request["start"] - 60, "end": request["start"]}), "before")
        check(not confident(server, {**request, "scope": {"name": "web", "environment": "staging"}}), "staging")
        empty = post(server, "/api/v1/insights", request, **{"X-Scope-OrgID": "other"})
        check(not empty["causes"] and "scope" not in empty and "not found" in empty["warnings"][0], empty)
        check({"traces", "logs", "metrics"} <= {omission["signal"] for omission in empty["not_examined"]}, empty)
        guess = post(server, "/api/v1/insights", {**request, "scope": "WEB"})
        check(guess["scope"]["environment"] == "production" and "web (staging)" in guess["warnings"][0], guess)
        check(server.request("POST", "/api/v1/insights", '{"start": "soon"}')[0] == 400, "an invalid time")


def test_a_collector_that_exceeds_a_query_limit_is_reported():
    with Server("--set", "query.series_max=1") as server:
        request = send_incident(server)
        samples = [(request["start"] * 1000, 1), (request["end"] * 1000, 2)]
        server.write([({"__name__": "http_requests_total", "service": name}, samples) for name in "ab"])
        report = post(server, "/api/v1/insights", request)
        check(any("more than 1 series" in omission["reason"] for omission in report["not_examined"]), report)
        check(report["causes"][0]["entity"]["name"] == "cart", "the other collectors still find the cause")


def test_every_node_of_a_sharded_cluster_finds_the_cause():
    with own_backends() as backends, backends.cluster() as cluster:
        request = send_incident(cluster.leader())
        for node in cluster.alive():
            check_cause(node, request)


def test_belfry_why_prints_the_cause_with_links():
    with Server("--set", "host.enabled=false") as server:
        request = send_incident(server)
        wait("a confident cause", lambda: confident(server, request))

        def why(*words):
            return subprocess.run([BINARY, "why", *words, "--data", server.data], capture_output=True, text=True)

        window = ["--start", str(request["start"]), "--end", str(request["end"])]
        text = why("web", "--environment", "production", *window).stdout
        check("Likely cause" in text and "cart" in text and f":{server.port}/" in text, text)
        check("Likely cause" not in why("web", "--environment", "staging", *window).stdout, "staging is healthy")
        report = json.loads(why("web", "--since", "2m", "--json").stdout)
        check(report["causes"][0]["entity"]["name"] == "cart", report)
        unknown = why("nobody")
        check(unknown.returncode != 0 and "nobody" in unknown.stderr, unknown)


def send_queries(server: Server, service: str, environment: str, database: str, onset: int, slow_ms: int) -> None:
    """One query a second for ten minutes before `onset` and six after it, from when it takes `slow_ms`."""
    pairs = {"db.system.name": "postgresql", "server.address": database}
    attributes = [{"key": key, "value": {"stringValue": value}} for key, value in pairs.items()]
    spans = []
    for second in range(onset - 600, onset + 360):
        root = {"traceId": os.urandom(16).hex(), "spanId": os.urandom(8).hex(), "name": "GET /", "kind": SERVER}
        root.update(startTimeUnixNano=second * 10**9)
        root.update(endTimeUnixNano=second * 10**9 + (slow_ms if second >= onset else 10) * 10**6)
        call = {"spanId": os.urandom(8).hex(), "parentSpanId": root["spanId"], "name": "SELECT", "kind": CLIENT}
        spans += [root, {**root, **call, "attributes": attributes}]
    group = {"resource": resource(service, environment), "scopeSpans": [{"spans": spans}]}
    post(server, "/v1/traces", {"resourceSpans": [group]})


def test_a_shared_database_is_blamed_from_its_onset_and_only_for_its_slow_callers() -> None:
    with Server("--set", "host.enabled=false") as server:
        onset = int(time.time()) - 900
        send_queries(server, "reports", "production", "pg-main", onset, 900)
        send_queries(server, "search", "production", "pg-main", onset, 700)
        send_queries(server, "search", "staging", "pg-main", onset, 10)
        send_queries(server, "blog", "production", "pg-blog", onset, 10)
        late = {"start": onset + 180, "end": onset + 360, "scope": "search", "environment": "production"}

        def ask(**changes: object) -> dict:
            return post(server, "/api/v1/insights", {**late, **changes})

        wait("the onset", lambda: abs(ask()["start"] - onset) <= 60)
        for report in ask(), ask(start=onset - 900):
            (cause,) = [one for one in report["causes"] if one["confidence"] >= 0.5]
            check("from search to pg-main" in cause["summary"] and report["baseline_end"] <= onset, report)
        exact = ask(baseline_start=onset + 60)
        check([exact[key] - onset for key in ("baseline_start", "baseline_end", "start")] == [60, 180, 180], exact)
        staging = ask(start=onset, environment="staging")
        check(not staging["causes"], staging)
        words = ["why", "blog", "--start", str(onset), "--end", str(onset + 360), "--data", server.data]
        text = subprocess.run([BINARY, *words], capture_output=True, text=True).stdout
        check("No likely cause found" in text and "no known connection" in text and "Possible" not in text, text)


def test_a_fault_that_only_shows_in_host_metrics_is_found_after_it_began() -> None:
    with Server("--set", "host.enabled=false") as server:
        now = int(time.time())
        onset = now - 1500
        times = range(now - 5400, now, 15)
        for name, value_at in {
            "node_load1": lambda s: 1,
            "node_memory_MemTotal_bytes": lambda s: 100,
            "node_memory_MemAvailable_bytes": lambda s: 1 if s > onset else 60,
        }.items():
            server.write([({"__name__": name, "instance": "db-1"}, [(s * 1000, value_at(s)) for s in times])])
        for scope in {"kind": "host", "name": "db-1"}, None:
            request = {"start": now - 300, "scope": scope}
            wait("a cause", lambda: confident(server, request))
            report = post(server, "/api/v1/insights", request)
            check(report["causes"][0]["summary"] == "Memory utilization of db-1 is 99 %, up from 40 %", report)
            check(onset - 240 <= report["baseline_end"] <= onset + 15, report)
