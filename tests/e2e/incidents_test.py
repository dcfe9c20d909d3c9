"""Alarms arrive with their cause and form incidents, which survive restarts and failovers."""
import json
import time

from alarms_test import DEFINITIONS, METHODS, call, put
from cluster_test import QUIET, Cluster, wait
from events_test import API, expect, read
from harness import Server, check
from insights_test import send_shop
from notify_test import Hook

ROUTING = """
route: {receiver: team, group_by: [%s], group_wait: 3s, group_interval: 1s}
receivers: [{name: team, slack_configs: [{api_url: '%s', channel: ops, send_resolved: true}]}]
"""
SERVICES = ("web", "cart", "mail")


def send_alerts(node, services, **more):
    labels = {"alertname": "Slow", "environment": "production"}
    alerts = [{"labels": {**labels, "service": service}, **more} for service in services]
    headers = {**node.admin(), "Content-Type": "application/json"}
    wait("accepted alerts", lambda: node.request("POST", "/api/v2/alerts", json.dumps(alerts), headers)[0] == 200)


def resolve_alerts(node, services):
    send_alerts(node, services, endsAt="2020-01-01T00:00:00Z")


def slow_down_cart(node):
    send_shop(node, int(time.time()) - 60, "production", is_faulty=True)


def set_routing(node, group_by, hook):
    status, body, _ = node.request("PUT", API + "routing", ROUTING % (group_by, hook.url), node.admin())
    check(status == 200, body)


def messages(hook, *words):
    texts = ["{title}\n{text}".format_map({"text": "", **body["attachments"][0]}) for body in hook.bodies()]
    return [text for text in texts if all(word in text for word in words)]


def explained_incident(node):
    def find():
        listed = read(node, "incidents", min_alarms=2)["incidents"]
        detail = listed and read(node, "incidents/" + listed[0]["id"])
        return detail and detail["cause"] and detail["cause"]["evidence"] and detail

    return wait("an incident with a cause", find)


def test_an_incident_is_notified_exported_and_archived():
    hook = Hook()
    with Server("--set", "insights.incident_window=1s", env=QUIET) as server:
        slow_down_cart(server)
        set_routing(server, "incident", hook)
        for service in ("cart", "search"):
            call(server, "POST", API + "events", {"service": service, "title": "Flag *x*", "time": "now-20m"}, 201)
        send_alerts(server, SERVICES)
        incident = explained_incident(server)
        path, alarm = "incidents/" + incident["id"], "alarms/" + incident["alarms"][0]["id"]
        check(incident["title"] == "Slow: cart (production), and 1 related alarm", incident)
        wait("a message", lambda: messages(hook, "[FIRING]", "Likely cause: cart", "/" + path))
        check("cause" not in wait("the unrelated alarm", lambda: messages(hook, "mail"))[0], hook.seen)
        server.kill()
        server.start()
        # A merge that the crash undid is repeated, and either ID of alarms from one millisecond can then be kept.
        incident = explained_incident(server)
        check(read(server, path)["id"] == incident["id"], "the link in the message survives a crash")

        call(server, "POST", f"{API}{alarm}/ack", {"reason": "investigating"})
        resolve_alerts(server, SERVICES)
        wait("the resolution", lambda: messages(hook, "[RESOLVED]", "cart", "/incidents/"))
        expect(lambda: server.counter("belfry_incidents_archived_total"), 2)
        before = read(server, path)
        server.stop()
        server.start()
        check(read(server, path) == before and before["status"] == "resolved", before)
        kinds = [entry["kind"] for entry in before["timeline"]]
        check(kinds == ["event", "fired", "fired", "cause", "acknowledged", "resolved", "resolved"], before)
        insights = read(server, alarm + "/insights")
        check(insights["incident"]["id"] == incident["id"] and insights["analyses"][0]["cause"]["evidence"], insights)
        markdown = server.request("GET", f"{API}{path}/markdown")[1].decode()
        check(markdown.startswith("# Slow: cart") and r"cart: Flag \*x\*" in markdown, markdown)

        page = read(server, "incidents", offset=1, limit=5)
        check((page["total"], page["open"], len(page["incidents"])) == (2, 0, 1), page)
        for selection in ({"status": "open"}, {"environment": "staging"}, {"tenant": "other"}):
            check(read(server, "incidents", **selection)["total"] == 0, selection)
        check(read(server, alarm + "/insights", tenant="other")["analyses"] == [], "another tenant's analyses")
        check(server.request("GET", API + path, headers={"X-Scope-OrgID": "other"})[0] == 404, "another tenant")
        call(server, "GET", API + "incidents?status=closed", want=400)
    hook.stop()


def test_every_engine_is_analyzed_and_pending_alarms_before_they_fire():
    hook = Hook()
    server = Server(env=QUIET)
    rule = {"alert": "rule", "expr": "depth > 5", "for": "30s"}
    with open(server.own_dir + "/rules.yml", "w") as file:
        json.dump({"groups": [{"name": "shop", "interval": "1s", "rules": [rule]}]}, file)
    server.flags += ["--set", "alarm.hold_back=0s", "--set", f"rules.files={file.name}"]
    with server:
        slow_down_cart(server)
        receiver = call(server, "POST", METHODS, {"name": "chat", "type": "SLACK", "address": hook.url}, 201)
        query = {"name": "query", "language": "promql", "expression": 'sum(depth{service="web"}) > 5'}
        query.update(interval_ms=1000, for_ms=30_000, alarm_actions=[receiver["id"]])
        created = call(server, "POST", DEFINITIONS, query, 201)
        threshold = {"name": "threshold", "language": "monasca", "expression": "max(depth{service=web}) > 5"}
        call(server, "POST", DEFINITIONS, threshold, 201)

        def explained():
            put(server, "depth", 9, service="web")
            alarms = read(server, "alarms", pending_rules="true")["alarms"]
            analyses = {one["name"]: read(server, f"alarms/{one['id']}/insights")["analyses"] for one in alarms}
            return {name for name, found in analyses.items() if found and found[0]["cause"]}

        expect(explained, {"query", "rule", "threshold"})
        call(server, "PUT", f"{DEFINITIONS}/{created['id']}", {**query, "for_ms": 1000})
        check("\nLikely cause: cart" in wait("the first message", hook.bodies)[0]["text"], hook.seen)
    hook.stop()


def check_incident_failover(cluster):
    hook = Hook()
    leader = cluster.leader()
    node = next(one for one in cluster.nodes if one is not leader)
    slow_down_cart(node)
    set_routing(node, "alertname", hook)
    send_alerts(node, SERVICES)
    before = explained_incident(node)
    wait("a stored delivery", lambda: read(node, "deliveries", status="sent")["deliveries"])
    leader.kill()
    after = explained_incident(node)
    check((after["id"], after["alarms_firing"]) == (before["id"], 2), after)
    resolve_alerts(node, SERVICES)
    wait("the resolution", lambda: messages(hook, "RESOLVED", "Likely cause while firing: cart"))
    expect(lambda: read(node, "incidents", status="resolved")["total"], 2)
    hook.stop()


def test_a_new_leader_continues_the_incident():
    with Cluster(3) as cluster:
        check_incident_failover(cluster)
