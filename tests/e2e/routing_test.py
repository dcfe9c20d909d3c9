"""A whole alertmanager.yml: sent as it is, and as a file that is read again when it changes."""
import json
import os
import signal

from harness import Server, check, until
from notify_test import API, OPEN, Hook, alert, call

FILE = """
global: {resolve_timeout: 10m}
route:
  receiver: "null"
  group_by: [alertname]
  group_wait: 0s
  group_interval: 1s
  routes:
  - {receiver: team, matchers: ['severity="%s"']}
receivers:
- name: "null"
- name: team
  webhook_configs: [{url: '%s', max_alerts: 5}]
  sns_configs: [{topic_arn: x}]
"""


def test_a_whole_file_tells_by_its_own_receivers():
    hook = Hook()
    with Server(env=OPEN) as s:
        yaml = FILE % ("warning", hook.url)
        status, answer, _ = s.request("PUT", API + "routing", yaml, {"Content-Type": "application/yaml"})
        check(status == 200 and json.loads(answer)["error"] is None, answer)
        alert(s, "Heartbeat", severity="none")
        alert(s, "Fills", severity="warning")
        until("the receiver of the file is told", lambda: hook.seen, 15)
        alert(s, "Fills", ends="2020-01-01T00:00:00Z", severity="warning")
        until("and that it is over", lambda: len(hook.seen) == 2, 15)
        first, last = (body["alerts"][0] for body in hook.bodies())
        check(first["labels"] == {"alertname": "Fills", "severity": "warning"}, first)
        check((first["status"], last["status"]) == ("firing", "resolved"), last)
        for key in ("labels", "fingerprint", "startsAt"):
            check(first[key] == last[key], f"{key} stays: {first[key]} {last[key]}")
        status, answer, _ = s.request("PUT", API + "routing", yaml.replace("team, m", "teem, m"))
        check(status == 400 and "line 9" in json.loads(answer)["error"], answer)
    hook.stop()


def test_a_file_is_read_again():
    hook = Hook()
    server = Server()
    path = os.path.join(server.own_dir, "alertmanager.yml")

    def put(severity):
        with open(path + ".new", "w") as f:
            f.write(FILE % (severity, hook.url))
        os.rename(path + ".new", path)

    put("warning")
    server.env.update({**OPEN, "BELFRY_ALARMS__ROUTING_FILE": path})
    with server as s:
        alert(s, "Fills", severity="warning")
        until("told by the file", lambda: len(hook.seen) == 1, 15)
        check(any("sns_configs" in line for line in s.output), "an ignored setting is logged")
        put("page")
        s.process.send_signal(signal.SIGHUP)
        until("the file is read again", lambda: "page" in call(s, "GET", API + "routing")["yaml"], 15)
        alert(s, "Falls", severity="page")
        until("told by the new one", lambda: any(b["groupLabels"] == {"alertname": "Falls"} for b in hook.bodies()), 15)
        status, answer, _ = s.request("PUT", API + "routing", "route: {receiver: x}")
        check(status == 409 and path in json.loads(answer)["error"], answer)
    hook.stop()
