"""Uptime monitors: request options, stored results, certificates and hanging targets."""
import base64
import http.server
import json
import os
import select
import socket
import ssl
import subprocess
import tempfile

from alarms_test import ALARMS, call
from fleet_capture_test import make_certificate
from fleet_network_test import Site, serving
from fleet_rig import FAST, bearer, new_key, plain_agent
from fleet_test import ALARMING, MONITORS, statuses
from harness import Server, check, until
from roles_test import API, ENV, post, sign_in


def create(server, name, **settings):
    return call(server, "POST", MONITORS, {"name": name, "type": "http", "interval_ms": 1000, **settings}, 201)


def results(server, monitor, query=""):
    return call(server, "GET", f"{MONITORS}/{monitor['id']}/results?{query}")["results"]


def responding(respond):
    """Serves the status and headers that `respond(request)` returns."""

    class Handler(http.server.BaseHTTPRequestHandler):
        def do_GET(self):
            status, headers = respond(self)
            self.send_response_only(status)
            for header in headers.items():
                self.send_header(*header)
            self.end_headers()

    return serving(Handler)


def test_every_result_of_an_agent_is_stored_counted_and_kept_across_a_restart():
    script = iter([200, 501, 200, 502, 200, 503])
    with Server("--set", "fleet.silent_after=12s") as server, responding(lambda _: (next(script, 200), {})) as port:
        monitor = create(server, "flaky", target=f"http://127.0.0.1:{port}", locations=["edge"])
        with plain_agent(f"http://127.0.0.1:{server.port}", new_key(server, "ingest"), "edge", "--monitors"):
            until("seven results", lambda: len(results(server, monitor)) >= 7, 60)
        server.stop()
        server.start()
        failures = [(r["location"], r["reason"]) for r in results(server, monitor, "result=failure")]
        check(failures == [("edge", f"HTTP status {status}") for status in (503, 502, 501)], failures)
        counts = {
            s["metric"]["result"]: int(s["value"][1]) for s in server.query("sum_over_time(belfry_monitor_results[1h])")
        }
        check(counts == {"failure": 3, "success": len(results(server, monitor)) - 3}, counts)
        check(not server.query("min_over_time(belfry_monitor_up[1h]) == 0"), "down although each retry succeeded")
        path = f"{MONITORS}/{monitor['id']}/results"
        check(call(server, "GET", path + "?limit=2")["truncated"], "the limit is not reported")
        check(not results(server, monitor, "end=now-1h"), "the range is ignored")
        check(server.request("GET", path, headers=bearer(new_key(server, "read", "other")))[0] == 404, "another tenant")


def test_credentials_reach_only_the_target_and_the_alarm_names_the_cause():
    elsewhere = []
    accepted = ("Bearer s3cret", "Basic " + base64.b64encode(b"ann:s3cret").decode())

    def guarded(request):
        if request.headers["Authorization"] not in accepted or request.headers.get_all("Host") != ["shop.test"]:
            return 401, {}
        return 302, {"Location": f"http://127.0.0.1:{other}/"}

    def third_party(request):
        elsewhere.append(str(request.headers))
        return 200, {}

    with Server(*FAST, *ALARMING) as server, responding(third_party) as other, responding(guarded) as port:
        common = {"target": f"http://127.0.0.1:{port}/cart", "headers": {"host": "shop.test", "X-Key": "s3cret"}}
        create(server, "basic", username="ann", password="s3cret", locations=["edge"], **common)
        create(server, "bearer", bearer_token="s3cret", **common)
        create(server, "protected", accepted_statuses=[401], **common)
        wrong = create(server, "wrong", bearer_token="old-s3cret", retries=0, **common)
        with plain_agent(f"http://127.0.0.1:{server.port}", new_key(server, "ingest"), "edge", "--monitors"):
            until("all states", lambda: [s["state"] for s in statuses(server).values()] == 3 * ["up"] + ["down"], 60)
        summary = f"wrong ({common['target']}) is down: HTTP status 401 (checked from server)"
        until("the alarm", lambda: summary in json.dumps(call(server, "GET", ALARMS)), 60)
        shown = [elsewhere, call(server, "GET", MONITORS), call(server, "GET", ALARMS), results(server, wrong)]
        check(elsewhere and "s3cret" not in str([shown, server.output]), shown)


def test_monitors_of_a_tenant_editor_obey_the_network_rules_of_receivers():
    rules = ("--set", 'notify.deny_networks=["127.0.0.2"]')
    with socket.create_server(("127.0.0.2", 0)) as mock, Server(*FAST, *rules, env=ENV) as server:
        denied = f"127.0.0.2:{mock.getsockname()[1]}"
        editor = sign_in(server, "ann", {"default": ["editor"]})
        save = lambda name, **settings: post(server, "monitors", {"name": name, "retries": 0, **settings}, editor)
        is_denied = lambda name: "notify.deny_networks" in str(statuses(server)[name])
        with responding(lambda _: (302, {"Location": f"http://{denied}/"})) as port:
            save("allowed", type="tcp", target=f"127.0.0.1:{port}", interval_ms=1000)
            save("redirect", type="http", target=f"http://127.0.0.1:{port}", interval_ms=1000)
            types = ("http", "tcp", "certificate")
            for name in types:
                save(name, type=name, target=denied, interval_ms=1000)
            until("the allowed monitor is up", lambda: statuses(server)["allowed"]["state"] == "up", 60)
            until("the denials", lambda: all(map(is_denied, ("redirect", *types))), 60)
        check(not select.select([mock], [], [], 0)[0], "a connection to the denied address")
        monitor = create(server, "admin", type="tcp", target=denied)
        until("the admin's monitor is up", lambda: statuses(server)["admin"]["state"] == "up", 60)
        check(server.request("PUT", f"{MONITORS}/{monitor['id']}", json.dumps(monitor), editor)[0] == 200, "the edit")
        until("an editor's save restricts it", lambda: is_denied("admin"), 60)


def test_a_malformed_heartbeat_url_leaves_no_token_in_the_audit_log():
    with Server() as server:
        for path in ("/ping/s3cret/0/x", "/Ping/s3cret", "/belfry/ping/s3cret", "/api/push/s3cret/x", API + "keys"):
            check(server.request("POST", path, "", {"Authorization": "Bearer wrong"})[0] == 401, path)
        audit = lambda: str(call(server, "GET", API + "audit?category=denial"))
        until("the denials", lambda: API + "keys" in audit(), 60)
        check("s3cret" not in audit() and "(unknown route)" in audit(), audit())


def test_https_and_certificate_monitors_export_the_expiry():
    with tempfile.TemporaryDirectory() as directory, Server(*FAST) as server:
        files = make_certificate(directory)
        end = subprocess.check_output(["openssl", "x509", "-enddate", "-noout", "-in", files[0]], text=True)
        expected = 2 * [ssl.cert_time_to_seconds(end.strip().split("=")[1])]
        exported = lambda: [int(s["value"][1]) for s in server.query("belfry_monitor_certificate_expiry_seconds")]
        with serving(Site, files) as port:
            create(server, "https", target=f"127.0.0.1:{port}", verify_tls=False)
            create(server, "untrusted", type="certificate", target=f"127.0.0.1:{port}")
            until("both expiries", lambda: exported() == expected, 60)
        until("the outage", lambda: len(server.query("belfry_monitor_up == 0")) == 2, 60)
        check(exported() == expected, "an outage hides the expiry")


def test_hanging_checks_need_no_threads_and_delay_neither_other_checks_nor_shutdown():
    with Server() as server, socket.create_server(("127.0.0.1", 0), backlog=200) as hanging, serving(Site) as port:
        threads = lambda: len(os.listdir(f"/proc/{server.process.pid}/task"))
        before = threads()
        for i in range(100):
            create(server, f"hanging-{i}", target=f"http://127.0.0.1:{hanging.getsockname()[1]}", timeout_ms=60_000)
        hanging.settimeout(60)
        connections = [hanging.accept()[0] for _ in range(100)]
        create(server, "healthy", target=f"http://127.0.0.1:{port}")
        until("the healthy site is up", lambda: statuses(server)["healthy"]["state"] == "up", 40)
        check(threads() < before + 50, f"{before} threads became {threads()}")
        process = server.process
        server.stop()
        check(process.returncode == 0, process.returncode)
        for connection in connections:
            connection.close()


def test_only_the_key_that_registered_an_agent_receives_its_monitors_secrets():
    with Server() as server:
        create(server, "admin", target="http://127.0.0.1:9", headers={"X-Token": "s3cret"}, locations=["edge"])
        owner, other = new_key(server, "ingest"), new_key(server, "ingest")

        def gets_secret(key, number, name="edge"):
            agent = {"id": f"00000000-0000-4000-8000-00000000000{number}", "name": name, "version": "0.1.0"}
            body = json.dumps({**agent, "monitors": True, "monitor_protocol": 2})
            response = server.request("POST", "/api/v1/belfry/agents/heartbeat", body, bearer(key))[1]
            return b"127.0.0.1:9" in response

        gets_secret(other, 3, "older")
        check(gets_secret(owner, 1), "the owner gets no monitor")
        gets_secret(other, 1, "renamed")
        check(not any(gets_secret(other, number) for number in (1, 2, 3)), "another key gets the monitor")
        check(gets_secret(owner, 1), "the owner is locked out")
