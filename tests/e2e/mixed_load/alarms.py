"""Alarm definitions, rule files, acknowledgments, silences and notifications."""
import random
import time

import rules_test
from harness import check
from notify_test import EACH

from .clients import API, Workload

LISTS = [
    *("/api/v2/" + name for name in ("alerts", "alerts/groups", "silences")),
    *(API + name for name in ("deliveries", "silences", "notification-methods", "alarm-definitions", "routing")),
]
# Another job may have deleted the object or resolved the alarm, or a retried request may already have been applied.
GONE_OR_DONE = (404, 409)


def write_rule_files(directory, pending_for="200ms"):
    rules_test.put(directory + "/record.yml", rules_test.RECORD)
    rules_test.put(directory + "/alert.yml", rules_test.ALERT % pending_for)


class Alarms(Workload):
    def __init__(self, clients, hook, rules):
        super().__init__(clients)
        self.hook, self.rules = hook, rules
        method = {"name": "hook", "type": "WEBHOOK", "address": hook.url, "period_s": 0, "options": {}}
        self.ask("POST", API + "notification-methods", method, allow=(409,))
        self.method = self.ask("GET", API + "notification-methods")["methods"][0]["id"]
        self.ask("PUT", API + "routing", {"yaml": EACH % "hook"})
        actions = {"alarm_actions": [self.method], "ok_actions": [self.method]}
        hot = {"name": "hot", "expression": "last(temp) > 30", "match_by": ["host"], **actions}
        self.ask("POST", API + "alarm-definitions", hot, allow=(409,))
        monitor = {"name": "load", "query": "sum(load)", "step_ms": 1000, "training_ms": 1_000_000}
        self.ask("POST", API + "anomaly-monitors", monitor, allow=(409,))

    def jobs(self):
        return [(self.work_on_alarms, 0.02), (self.silence, 0.05), (self.define, 0.5), (self.change_rules, 2)]

    def work_on_alarms(self, i):
        found = self.ask("GET", API + "alarms")["alarms"]
        self.ask("GET", random.choice(LISTS))
        if not found:
            return
        alarm = f"{API}alarms/{random.choice(found)['id']}"
        self.ask("GET", alarm, allow=(404,))
        self.ask("GET", alarm + "/history", allow=(404,))
        method, action, body = [
            ("POST", "/ack", {"reason": "on it"}),
            ("POST", "/mute", {"reason": "noise", "until_ms": int(time.time() * 1000) + 3_600_000}),
            ("DELETE", "/mute", None),
        ][i % 3]
        self.ask(method, alarm + action, body, allow=GONE_OR_DONE)

    def silence(self, i):
        def rfc3339(seconds):
            return time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime(seconds))

        silence = {
            "matchers": [{"name": "host", "value": f"h{i % 60}", "isRegex": False, "isEqual": True}],
            "startsAt": rfc3339(time.time() - 1),
            "endsAt": rfc3339(time.time() + 600),
            "createdBy": "test",
            "comment": "noise",
        }
        created = self.ask("POST", "/api/v2/silences", silence)
        if i % 2:
            self.ask("DELETE", "/api/v2/silence/" + created["silenceID"], allow=GONE_OR_DONE)

    def define(self, i):
        fields = {"match_by": ["host"], "alarm_actions": [self.method]}
        created = [
            self.ask("POST", API + "alarm-definitions", definition, allow=(409,))
            for definition in (
                {"name": f"d{i}", "expression": f"avg(temp) > {i % 40}", **fields},
                {"name": f"q{i}", "language": "promql", "expression": "temp > 30", "interval_ms": 1000},
            )
        ]
        self.clients.stopping.wait(1)
        for definition in filter(None, created):
            self.ask("DELETE", API + "alarm-definitions/" + definition["id"], allow=(404,))
        self.ask("PUT", API + "routing", {"yaml": EACH % "hook"})

    def change_rules(self, _):
        write_rule_files(self.rules, random.choice(("200ms", "400ms")))

    def verify(self, node):
        check(self.hook.seen, "no notification was sent")
        names = [one["name"] for one in self.ask("GET", API + "alarm-definitions", node=node)["definitions"]]
        check("hot" in names, f"an alarm definition is missing from {names}")
