"""Definitions that start from an indicator, and the entity of an alarm from any source."""
import pathlib

from alarms_test import ALARMS, DEFINITIONS, call, put
from harness import Server, check, until


def names(server, query):
    return sorted(alarm["name"] for alarm in call(server, "GET", f"{ALARMS}?{query}")["alarms"])


def test_a_definition_stores_its_indicator_and_follows_its_threshold():
    with Server("--set", "alarm.hold_back=0s") as s:
        for host in "db-1:9100", "db-2:9100":
            for metric, value in ("load1", 1), ("memory_MemAvailable_bytes", 4), ("memory_MemTotal_bytes", 100):
                put(s, "node_" + metric, value, instance=host)
        wish = {"name": "memory", "indicator": "host_memory", "entity": {"name": "db-1"}, "for_ms": 0}
        made = call(s, "POST", DEFINITIONS, {**wish, "interval_ms": 1000}, 201)
        check(made["threshold"] == 0.9 and made["condition"] == "Memory usage on db-1 is above 90 %.", made)
        until("it fires", lambda: names(s, "state=ALARM"))
        (alarm,) = call(s, "GET", ALARMS)["alarms"]
        check(alarm["summary"] == "db-1: memory usage is 96 %." and alarm["entity"]["name"] == "db-1", alarm)
        call(s, "PUT", f"{DEFINITIONS}/{made['id']}", {**made, "threshold": 0.99})
        until("it resolves", lambda: names(s, "state=OK"))
        for mistake in {"threshold": 90}, {"threshold": "high"}, {"entity": "db-1"}, {"indicator": "mood"}:
            call(s, "POST", DEFINITIONS, {**wish, "name": "other", **mistake}, 400)


def test_alarms_are_filtered_by_entity_and_environment():
    with Server("--set", "alarm.hold_back=0s") as s:
        put(s, "depth", 9, service_name="cart", env="production")
        aggregate = 'sum(depth{service_name="cart", env="production", host!="db-1"}) > 5'
        call(
            s,
            "POST",
            DEFINITIONS,
            {"name": "sum", "language": "promql", "expression": aggregate, "interval_ms": 1000},
            201,
        )
        external = (
            {"alertname": "staged", "app": "cart", "environment": "staging", "hostname": "db-1"},
            {"alertname": "disk", "instance": "db-1:9100"},
            {"alertname": "plain"},
        )
        call(s, "POST", "/api/v2/alerts", [{"labels": labels} for labels in external])
        until("four alarms", lambda: len(names(s, "")) == 4)
        for query, expected in {
            "entity_type=service&entity=cart": ["staged", "sum"],
            "entity=cart&environment=production": ["sum"],
            "entity=cart&environment=": [],
            "entity_type=Host&entity=db-1": ["disk", "staged"],
            "environment=staging": ["disk", "plain", "staged"],
        }.items():
            check(names(s, query) == expected, (query, names(s, query)))
        call(s, "GET", ALARMS + "?entity_type=planet", None, 400)


def test_the_list_shows_pending_alerts_of_rule_files():
    server = Server()
    path = pathlib.Path(server.own_dir, "rules.yml")
    path.write_text("groups: [{name: g, interval: 1s, rules: [{alert: Deep, expr: depth > 5, for: 1h}]}]")
    server.flags += ("--set", f"rules.files={path}", "--set", "alarm.hold_back=0s")
    with server as s:
        put(s, "depth", 9, service="cart")
        until("it is pending", lambda: names(s, "pending_rules=true&entity=cart") == ["Deep"])
        (alarm,) = call(s, "GET", ALARMS + "?pending_rules=true&source=rule")["alarms"]
        check(alarm["value"] == 9 and alarm["pending"]["until_ms"] - alarm["pending"]["since_ms"] == 3_600_000, alarm)
        detail = call(s, "GET", f"{ALARMS}/{alarm['id']}")
        check(detail["alarm"]["pending"] and detail["chart"]["threshold"] == 5, detail)
        check(call(s, "GET", f"{ALARMS}/{alarm['id']}/history")["entries"] == [], "it has never fired")
        check(names(s, "source=rule") == [], "the default list has only stored alarms")
        put(s, "depth", 1, service="cart")
        until("it is inactive", lambda: names(s, "pending_rules=true&source=rule") == [])


def test_a_service_without_an_environment_has_its_own_alarms():
    with Server("--set", "alarm.hold_back=0s", "--set", "alarms.ready_made=false") as s:
        put(s, "belfry_service_requests_total", 1, service="cart")
        put(s, "belfry_service_requests_total", 1, service="cart", environment="production")
        call(s, "POST", DEFINITIONS, {"name": "idle", "indicator": "request_rate", "interval_ms": 1000}, 201)
        until("two alarms", lambda: len(names(s, "entity=cart")) == 2)
        for environment in "", "production":
            found = call(s, "GET", f"{ALARMS}?entity=cart&environment={environment}")["alarms"]
            check([alarm["labels"].get("environment", "") for alarm in found] == [environment], found)


def test_a_past_range_does_not_show_a_later_firing():
    with Server("--set", "alarm.hold_back=0s", "--set", "alarms.ready_made=false") as s:
        put(s, "depth", 1)
        wish = {"name": "deep", "language": "promql", "expression": "depth > 5", "interval_ms": 1000}
        call(s, "POST", DEFINITIONS, wish, 201)
        until("it is OK", lambda: names(s, "state=OK"))
        put(s, "depth", 9)
        until("it fires", lambda: names(s, "state=ALARM"))
        (alarm,) = call(s, "GET", ALARMS)["alarms"]
        strips = call(s, "GET", f"{ALARMS}/strips?ids={alarm['id']}&to={alarm['since_ms'] - 1}")["strips"]
        check([segment[2] for segment in strips[alarm["id"]]] == ["OK"], strips)
