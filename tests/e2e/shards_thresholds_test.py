"""Threshold alarms on span metrics, which have a series for each shard."""
import json
import subprocess

from cluster_test import QUIET, wait
from harness import BINARY, Server, check
from shards_rig import AS_JSON, own_backends, wait_for_shards

DEFINITIONS = "/api/v1/belfry/alarm-definitions"
UNSUPPORTED = ["avg(latency_max) > 2", "min(latency_max) < 2", "max(calls_total) < 400", "last(calls_total) > 0"]
SUPPORTED = [
    "max(latency_max) > 2",
    "min(latency_min) > 2",
    "count(calls_total) < 1",
    "max(calls_total) > 0",
    "avg(latency_max{capture_node=a}) > 2",
]


def status_text(server, headers=None):
    return server.request("GET", "/api/v1/belfry/status", headers=headers)[1].decode()


def define(server, expression):
    body = json.dumps({"name": expression, "expression": expression.replace("(", "(traces_spanmetrics_")})
    return server.request("POST", DEFINITIONS, body, {**server.admin(), **AS_JSON})[:2]


def test_a_threshold_on_partial_span_metrics_is_rejected_or_reported():
    with own_backends() as backends, Server(env=dict(QUIET)) as server:
        earlier = json.loads(define(server, "count(calls_total) > 12")[1])["id"]
        server.stop()
        server.env.update(backends.env())
        wait_for_shards(server.start())
        for expression in UNSUPPORTED:
            status, body = define(server, expression)
            check(status in (400, 422) and b"PromQL" in body, (expression, status, body))
        for expression in SUPPORTED:
            check(define(server, expression)[0] == 201, expression)
        wait("the report", lambda: "partial values" in status_text(server))
        command = [BINARY, "keys", "create", "reader", "--scope", "read", "--data", server.data]
        shown = status_text(server, {"Authorization": f"Bearer {subprocess.check_output(command, text=True).strip()}"})
        check("partial values" in shown and earlier not in shown, "a tenant's key does not see the ID")
        wait("the log", lambda: any(earlier in line and "single shards" in line for line in server.output))
        check(server.request("DELETE", f"{DEFINITIONS}/{earlier}", headers=server.admin())[0] == 204, "the deletion")
        wait("the end of the report", lambda: "partial values" not in status_text(server))
