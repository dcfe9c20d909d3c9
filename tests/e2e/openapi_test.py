"""The OpenAPI description covers Belfry's own API, and real responses match it."""
import json
import re
import subprocess
import sys
import time
from pathlib import Path

from cluster_test import wait
from harness import Server, check
from openapi_schema import Description

API = "/api/v1/belfry/"
OWN_API = (API, "/api/v1/pxl", "/api/v1/capture/")
ROOT = Path(__file__).parents[2]


class Client:
    """Validates every response."""

    def __init__(self, server):
        self.server, self.problems, self.called = server, set(), set()
        self.description = Description(json.loads(server.request("GET", API + "openapi.json")[1]))

    def __call__(self, method, path, body=None, fails=False):
        path = path if path.startswith("/") else API + path
        status, text, headers = self.server.request(
            method, path, None if body is None else json.dumps(body), self.server.admin()
        )
        check((status >= 400) == fails, f"{method} {path}: {status} {text[:300]}")
        self.problems |= self.description.response_problems(method, path, status, text, headers)
        self.called.add((method, self.description.template_of(path)))
        return json.loads(text) if text and "json" in headers.get("content-type", "") else None


def test_every_route_is_described_and_the_web_types_are_current():
    subprocess.run([sys.executable, "-B", ROOT / "config/build/api_types.py", "--check"], check=True)
    with Server() as server:
        call = Client(server)
        routes = {(r["method"], re.sub(r"/[:*](\w+)", r"/{\1}", r["path"])) for r in call("GET", "routes")["routes"]}
    paths = call.description.document["paths"]
    served = {(method.upper(), path) for path, item in paths.items() for method in item if method != "parameters"}
    missing = {route for route in routes - served if route[1].startswith(OWN_API)}
    check(not missing, f"describe these in src/api/schema: {sorted(missing)}")
    declared = "".join(path.read_text() for path in (ROOT / "src/api/schema").glob("*.api"))
    check(len(re.findall(r"^[A-Z]+ \S", declared, re.M)) == len(served), "src/api/schema describes an unknown route")
    check(paths[API + "dashboards"]["post"]["x-belfry-policy"]["action"] == "dashboards.write", "the policy is served")
    found = call.description.problems({"$ref": "#/components/schemas/Matcher"}, {"name": 1, "op": "<", "extra": ""})
    check(len(found) == 4, f"the validator reports each kind of mismatch: {found}")


def create_definitions(call):
    """Returns their paths."""
    target, now_ms = f"127.0.0.1:{call.server.port}", int(time.time() * 1000)
    matchers = [{"name": "a", "op": "=", "value": "b"}]
    alarm = {"name": "always", "language": "promql", "expression": "vector(1) > 0", "interval_ms": 1000}
    anomaly = {"name": "load", "query": "node_load1"}
    script = call("GET", "/api/v1/pxl/presets")["presets"][0]["script"]
    out = {}
    for collection, body in {
        "alarm-definitions": alarm,
        "anomaly-monitors": anomaly,
        "dashboards": {"format": 1, "title": "Orders", "panels": []},
        "notification-methods": {"name": "hook", "type": "WEBHOOK", "address": f"http://{target}{API}demo/inbox"},
        "silences": {"matchers": matchers, "starts_ms": now_ms, "ends_ms": now_ms + 3_600_000, "comment": "test"},
        "monitors": {"name": "self", "type": "http", "target": f"http://{target}/-/ready"},
        "scrape-jobs": {"name": "self", "targets": [target]},
        "/api/v1/pxl/schedules": {"name": "export", "script": script, "interval_ms": 60_000},
    }.items():
        path = out[collection] = f"{collection}/{call('POST', collection, body)['id']}"
        call("PUT", path + ("?version=1" if collection == "dashboards" else ""), body)
        if collection != "scrape-jobs":
            call("GET", path)
    for suffix in ("/export", "/versions", "/versions/1"):
        call("GET", out["dashboards"] + suffix)
    call("GET", out["monitors"] + "/results")
    call("POST", out["notification-methods"] + "/test")
    for route in ("monitors/backtest", "monitors/test"):
        call("POST", route, {"name": "draft", "type": "http", "target": f"http://{target}/-/ready"})
    rows = {"name": "draft", "script": "import px\npx.display(px.DataFrame('logs'))", "interval_ms": 3_600_000}
    call("POST", "/api/v1/pxl/schedules/backtest", rows)
    call("POST", "alarm-definitions/check", alarm)
    call("POST", "alarm-definitions/backtest", {**alarm, "from_ms": now_ms - 60_000, "to_ms": now_ms})
    call("POST", "anomaly-monitors/preview", {"monitor": anomaly})
    call("POST", "silences/match", {"matchers": matchers})
    call("PUT", "routing", {"yaml": call("GET", "routing")["yaml"]})
    call("PUT", "storage", {"retention_bytes": "100GiB", "confirm": True})
    call("PUT", "transforms", call("GET", "transforms"))
    return list(out.values())


def create_accounts(call):
    call("POST", "users", {"name": "ann", "password": "a-long-password", "project": "default", "roles": ["viewer"]})
    call("PUT", "users/ann", {"enabled": True})
    call("POST", "login", {"token": call("POST", "login_links")["token"]})
    call("PUT", "members/ann", {"role": "editor"})
    invitation = call("POST", "invitations", {"role": "viewer"})
    call("POST", "invitations/inspect", {"token": invitation["token"]})
    return [
        "invitations/" + invitation["id"],
        "users/ann",
        "keys/" + call("POST", "keys", {"name": "reader", "scope": "read"})["id"],
    ]


def create_resources(call):
    slo = {"kind": "slo", "name": "checkout", "service": "checkout", "objective": 99.9}
    call("PUT", "resources/slo/checkout", slo)
    call("POST", "resources/apply", {"resources": [{"resource": {**slo, "objective": 99}}]})
    call("POST", "resources/apply", {"resources": [{"resource": {**slo, "objective": "high"}}]}, fails=True)
    for path in ("resources/slo", "resources/slo/checkout", "slos/checkout/budget"):
        call("GET", path)
    return ["resources/slo/checkout"]


def create_scripts(call):
    script = {"script": "import px\npx.display(px.DataFrame('alarms'))"}
    saved, destination = "/api/v1/pxl/script?name=mine", "/api/v1/pxl/destinations/self"
    call("POST", "/api/v1/pxl", script)
    call("POST", "/api/v1/pxl", {"script": "("}, fails=True)
    call("PUT", saved, script)
    call("GET", saved)
    call("PUT", destination, {"url": f"http://127.0.0.1:{call.server.port}"})
    return [saved, destination]


def create_topic(call):
    topic, transaction = "queue/topics/orders", "queue/transactions/t"
    positions = {"positions": [{"topic": "orders", "partition": 0, "offset": 1}]}
    call("POST", "queue/topics", {"name": "orders", "partitions": 1})
    call("POST", topic + "/records", {"key": "a", "value": "b"})
    for end in ("commit", "cancel"):
        epoch = f"?epoch={call('POST', transaction, {})['epoch']}"
        call("POST", f"{transaction}/topics/orders{epoch}", {"value": "c"})
        call("POST", f"{transaction}/positions{epoch}", {"group": "g", **positions})
        call("POST", f"{transaction}/keep-open{epoch}")
        for path in ("queue/transactions", topic + "/transactions", transaction, topic, topic + "/records"):
            call("GET", path)
        call("POST", f"{transaction}/{end}{epoch}")
    call("GET", f"{topic}/transactions/" + call("GET", topic + "/transactions")["transactions"][0]["id"])
    call("POST", "queue/groups/g/positions", positions)
    call("POST", "queue/groups/g/reset", {"topic": "orders", "to": "oldest"})
    return ["queue/groups/g", topic]


def read_telemetry(call):
    trace = wait("a trace", lambda: call("GET", "traces")["traces"])[0]
    for suffix in ("", "?format=shape", "?format=otlp", "?depth=1", "/events", "/find?text=a"):
        call("GET", f"traces/{trace['id']}{suffix}")
    call("GET", f"blobs?trace={trace['id']}")
    call("GET", "traces/attributes/http.route/values")
    call("GET", "traces/difference?selection=%7Bstatus%3Derror%7D")
    call("GET", f"services/{trace['service']}/operations")
    call("GET", f"entities/lookup?type=service&name={trace['service']}")
    call("POST", "entities/resolve", {"items": [{"labels": {"service": trace["service"]}}]})
    call("POST", "events", {"service": trace["service"], "version": "2"})
    for group in call("GET", "errors")["groups"][:1]:
        call("GET", "errors/" + group["id"])
    alarm = "alarms/" + wait("an alarm", lambda: call("GET", "alarms?q=always&state=ALARM")["alarms"])[0]["id"]
    for change in ("/ack", "/mute"):
        call("POST", alarm + change, {"reason": "test", "until_ms": int(time.time() * 1000) + 3_600_000})
        call("DELETE", alarm + change)
    call("GET", alarm)
    call("GET", alarm + "/history")


def test_responses_match_the_description():
    with Server() as server:
        call = Client(server)
        call("GET", "backup")
        call("POST", "demo", {})
        created = [*create_definitions(call), *create_accounts(call), *create_scripts(call), *create_topic(call)]
        created += create_resources(call)
        read_telemetry(call)
        for path, item in call.description.document["paths"].items():
            if (
                "get" in item
                and ("GET", path) not in call.called
                and not any(p["required"] for p in item["get"]["parameters"])
            ):
                response = server.request("GET", path, None, server.admin())
                call.problems |= call.description.response_problems("GET", path, *response)
        for path in created:
            call("DELETE", path)
        call("GET", created[0], fails=True)
    check(not call.problems, "update src/api/schema:\n" + "\n".join(sorted(call.problems)))
