"""Anomaly alarms: one request creates monitor and alarm, the message states the values, and deleting leaves nothing."""
import json
import time

from alarms_test import ALARMS, DEFINITIONS, METHODS, QUIET, alarms, call, cli
from harness import Server, check, until
from notify_test import Hook

MONITORS = "/api/v1/belfry/anomaly-monitors"


def names(server):
    return [
        [one["name"] for one in call(server, "GET", path)[key]]
        for path, key in ((MONITORS, "monitors"), (DEFINITIONS, "definitions"))
    ]


def test_an_outage_notifies_with_its_values_and_survives_a_restart():
    hook = Hook()
    with Server(*QUIET, "--set", "alarm.hold_back=0s") as server:
        labels = {"__name__": "latency_seconds", "service": "checkout"}
        now = int(time.time()) * 1000
        history = [(now - i * 1000, 0.1) for i in range(600, 10, -1)]
        check(server.write([(labels, history + [(now - 10_000, 2)])])[0] == 204, "the history is stored")
        receiver = call(server, "POST", METHODS, {"name": "chat", "type": "SLACK", "address": hook.url}, 201)
        monitor = {"name": 'Latency "p95"', "query": "latency_seconds", "step_ms": 1000, "alarm": {}}
        call(server, "POST", MONITORS, {**monitor, "receivers": [receiver["id"]]}, 201)
        firing = json.dumps(until("it notifies", hook.bodies)[0])
        check("on checkout: unusually high at 2s (expected 98.01ms to 102ms)" in firing, firing)

        server.kill()
        server.start()
        until(
            "it is still anomalous",
            lambda: (call(server, "GET", MONITORS)["monitors"][0]["status"] or {}).get("strong"),
        )
        server.write([(labels, [(int(time.time() * 1000), 0.1)])])
        resolved = until("it resolves", lambda: [b for b in map(json.dumps, hook.bodies()) if "RESOLVED" in b], 60)[0]
        check("The value is 100ms (expected" in resolved, resolved)
        entries = call(server, "GET", f"{ALARMS}/{alarms(server)[0]['id']}/history")["entries"]
        check(sorted(entry["new"] for entry in entries) == ["ALARM", "OK"], f"{entries}")
        backtest = call(server, "POST", MONITORS + "/preview", {"monitor": monitor, "from_ms": now - 300_000})
        check(backtest["alarms"] == 1, f"the back-test has {backtest['alarms']} alarms")
        check(
            backtest["condition"] == call(server, "GET", DEFINITIONS)["definitions"][0]["expression"], "one condition"
        )
    hook.stop()


def test_a_series_that_vanishes_notifies_and_resolves_when_it_returns():
    hook = Hook()
    with Server(*QUIET, "--set", "alarm.hold_back=0s") as server:
        labels = {"__name__": "orders", "service": "checkout"}
        now = int(time.time()) * 1000
        check(server.write([(labels, [(now - i * 1000, 40) for i in range(900, 300, -1)])])[0] == 204, "it is stored")
        receiver = call(server, "POST", METHODS, {"name": "chat", "type": "SLACK", "address": hook.url}, 201)
        monitor = {"name": "Orders", "query": "orders", "step_ms": 1000, "alarm": {}, "receivers": [receiver["id"]]}
        call(server, "POST", MONITORS, monitor, 201)
        firing = json.dumps(until("it notifies", hook.bodies)[0])
        check("Orders on checkout: no data (expected about 40)" in firing, firing)
        backtest = call(server, "POST", MONITORS + "/preview", {"monitor": monitor, "shorten": True})
        check(backtest["alarms"] == 1 and backtest["series"][0]["values"][-1] is None, "the back-test agrees")
        server.write([(labels, [(int(time.time() * 1000), 40)])])
        until("it resolves", lambda: any("RESOLVED" in json.dumps(body) for body in hook.bodies()), 60)
    hook.stop()


def test_a_monitor_and_its_alarm_are_saved_and_deleted_together():
    with Server(*QUIET) as server:
        monitor = {"name": "load", "query": "load", "sensitivity": "high", "alarm": {"severity": "high"}}
        for path in (MONITORS, DEFINITIONS):
            created = call(server, "POST", MONITORS, monitor, 201)
            call(server, "PUT", f"{MONITORS}/{created['id']}", {**created, "name": "renamed"})
            check(names(server) == [["renamed"], ["renamed"]], f"{names(server)}")
            exported = cli(server, "get", "all")[1]
            check("sensitivity: high" in exported and "belfry_anomaly_level" not in exported, exported)
            call(server, "DELETE", f"{path}/{created['id']}", want=204)
            check(names(server) == [[], []], f"deleting at {path} left {names(server)}")

        call(server, "POST", MONITORS, {**monitor, "receivers": ["nobody"]}, 400)
        receiver = call(
            server, "POST", METHODS, {"name": "chat", "type": "SLACK", "address": "http://127.0.0.1:9"}, 201
        )
        created = call(server, "POST", MONITORS, {**monitor, "receivers": [receiver["id"]]}, 201)
        call(server, "DELETE", f"{METHODS}/{receiver['id']}", want=204)
        check("receivers" not in call(server, "PUT", f"{MONITORS}/{created['id']}", created), "it drops the receiver")
        for change, definitions in (({"alarm": None}, []), ({}, ["load"]), ({"enabled": False}, [])):
            call(server, "PUT", f"{MONITORS}/{created['id']}", {**monitor, **change})
            check(names(server) == [["load"], definitions], f"{change}: {names(server)}")
        call(server, "POST", DEFINITIONS, {"name": "taken", "language": "promql", "expression": "up == 0"}, 201)
        call(server, "POST", MONITORS, {**monitor, "name": "taken"}, 409)
        check(names(server) == [["load"], ["taken"]], f"{names(server)}")


def test_counts_of_logs_and_spans_are_anomalous_when_they_stop_or_appear():
    with Server(*QUIET) as server:
        now = int(time.time())
        seconds = {"stopped": range(now - 5400, now - 600, 10), "new": range(now - 600, now, 10)}
        for service, times in seconds.items():
            stream = {"stream": {"app": service}, "values": [[str(s * 10**9), "request"] for s in times]}
            call(server, "POST", "/loki/api/v1/push", {"streams": [stream]}, 204)
            span = {"name": "get", "duration": 1000, "localEndpoint": {"serviceName": service}}
            spans = [{**span, "traceId": f"{s:032x}", "id": f"{s:016x}", "timestamp": s * 10**6} for s in times]
            call(server, "POST", "/api/v2/spans", spans, 202)
        for language, query in (
            ("logql", 'sum by (app) (count_over_time({app=~".+"}[1m]))'),
            ("traceql", "{} | rate() by (resource.service.name)"),
        ):
            monitor = {"name": language, "language": language, "query": query}
            until(
                f"the back-test of {query} finds both",
                lambda: call(server, "POST", MONITORS + "/preview", {"monitor": monitor})["alarms"] == 2,
            )
            call(server, "POST", MONITORS, monitor, 201)
        until("both monitors find both", lambda: len(server.query("belfry_anomaly_level == 2")) == 4)
