"""The agent registry and uptime monitors, with real agents."""
import http.server
import json
import os
import shlex
import signal
import socket
import subprocess
import tempfile
import threading
import urllib.parse

from alarms_test import ALARMS, DEFINITIONS, call
from cluster_test import Cluster, wait
from fleet_rig import AGENTS, FAST, agents, bearer, new_key, plain_agent, run_script
from harness import BINARY, NO_PORTS, Server, check, until

MONITORS = "/api/v1/belfry/monitors"
ALARMING = ("--set", "alarm.hold_back=0s", "--set", "alarms.ready_made=true")


def belfry(server, *words):
    return subprocess.run([BINARY, *words, "--data", server.data], capture_output=True, text=True, timeout=30)


def state(server, name):
    return agents(server).get(name, {}).get("state")


def firing(server, name):
    """Speeds up the built-in alarm of that name, and returns its firing alarms."""
    listed = until(name, lambda: [d for d in call(server, "GET", DEFINITIONS)["definitions"] if d["name"] == name])[0]
    if listed["interval_ms"] != 1000:
        call(server, "PUT", f"{DEFINITIONS}/{listed['id']}", {**listed, "interval_ms": 1000, "for_ms": 0})
    return [alarm for alarm in call(server, "GET", ALARMS + "?state=ALARM")["alarms"] if alarm["name"] == name]


def test_the_generated_command_registers_an_agent_that_can_fall_silent_and_be_retired():
    with Server(*FAST, *ALARMING) as server, tempfile.TemporaryDirectory() as directory:
        key = new_key(server, "ingest")
        query = urllib.parse.urlencode({"url": f"http://127.0.0.1:{server.port}", "site": "fra-1"})
        command = server.request("GET", f"{AGENTS}/install?{query}", headers=server.admin())[1].decode()
        command = command.replace("bf_i_...", key["key"]).replace(
            " belfry ", f" {shlex.quote(os.path.abspath(BINARY))} "
        )
        words = ["env", *(f"{k}={v}" for k, v in NO_PORTS.items()), "BELFRY_AGENT__HOSTNAME=edge"]
        words += shlex.split(command.replace("127.0.0.1:2353 ", "127.0.0.1:0 "))
        with subprocess.Popen(words, cwd=directory, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL) as agent:
            try:
                until("the agent registers", lambda: state(server, "edge") == "healthy", 60)
                listed = belfry(server, "agents", "list").stdout
                check(listed.splitlines()[1].split()[:3] == ["edge", "fra-1", "healthy"], listed)
                rows = run_script(server, "df = px.GetAgentStatus()[['hostname', 'site', 'agent_state']]")["rows"]
                check(rows[1:] == [["edge", "fra-1", "AGENT_STATE_HEALTHY"]], rows)
                check("still sends heartbeats" in belfry(server, "agents", "retire", "edge").stderr, "retired")
                for path in (AGENTS, MONITORS, "/api/v1/query?query=up"):
                    check(server.request("GET", path, headers=bearer(key))[0] == 403, f"an agent's key reads {path}")
            finally:
                agent.kill()
        covering = next(d for d in call(server, "GET", DEFINITIONS)["definitions"] if d["name"] == "Host is down")
        call(server, "DELETE", f"{DEFINITIONS}/{covering['id']}", want=204)
        until("the alarm fires", lambda: firing(server, "Agent is silent"), 60)
        check(belfry(server, "agents", "retire", "edge").returncode == 0 and not agents(server), "not retired")
        check(call(server, "GET", "/api/v1/belfry/audit?q=retire+edge")["entries"], "the audit log lacks its name")
        until("the alarm resolves", lambda: not firing(server, "Agent is silent"), 60)


def test_an_agent_keeps_its_id_across_its_restart_and_a_failover():
    with Cluster(3, *FAST) as cluster:
        leader = cluster.leader()
        follower = next(node for node in cluster.nodes if node is not leader)
        start = (f"http://127.0.0.1:{follower.port}", new_key(leader, "ingest"), "edge")
        with plain_agent(*start) as agent:
            first = wait("the agent registers", lambda: agents(follower).get("edge"))
            agent.send_signal(signal.SIGTERM)
            check(agent.wait(20) == 0, "the agent did not stop cleanly")
        leader.kill()
        with plain_agent(*start):

            def restarted():
                status, body, _ = follower.request("GET", AGENTS, headers=follower.admin())
                found = json.loads(body)["agents"] if status == 200 else []
                return any(agent["started_ms"] > first["started_ms"] for agent in found) and found

            found = wait("the new leader hears from it", restarted)
            check([(agent["id"], agent["state"]) for agent in found] == [(first["id"], "healthy")], found)


class Shop(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        self.send_response(200)
        self.end_headers()
        self.wfile.write(self.server.page)

    def log_message(self, *_):
        pass


def statuses(server):
    return {monitor["name"]: monitor["status"] for monitor in call(server, "GET", MONITORS)["monitors"]}


def test_monitors_run_on_the_server_and_on_agents_that_allow_it_and_raise_an_alarm():
    shop = http.server.ThreadingHTTPServer(("127.0.0.1", 0), Shop)
    shop.page = b"price: 5 (net)"
    threading.Thread(target=shop.serve_forever, daemon=True).start()
    with Server(*FAST, *ALARMING, "--tls-certificate", "self-signed") as server, socket.socket() as closed:
        closed.bind(("127.0.0.1", 0))
        url, key = f"http://127.0.0.1:{server.port}", new_key(server, "ingest")
        own = f"https://127.0.0.1:{server.port}/-/ready"
        for monitor in (
            {
                "name": "shop",
                "type": "http",
                "target": f"http://127.0.0.1:{shop.server_port}/",
                "keyword": "5 (net)",
                "locations": ["server", "willing", "unwilling"],
            },
            {"name": "open", "type": "tcp", "target": f"127.0.0.1:{server.port}"},
            {"name": "closed", "type": "tcp", "target": f"127.0.0.1:{closed.getsockname()[1]}"},
            {"name": "untrusted", "type": "http", "target": own},
            {"name": "unverified", "type": "http", "target": own, "verify_tls": False},
            {"name": "certificate", "type": "certificate", "target": own, "verify_tls": False},
            {"name": "invalid", "type": "certificate", "target": own},
            {"name": "ping", "type": "ping", "target": "127.0.0.1"},
        ):
            call(server, "POST", MONITORS, {**monitor, "interval_ms": 1000}, 201)
        with plain_agent(url, key, "willing", "--monitors"), plain_agent(url, key, "unwilling"):
            shop_states = lambda: [location["state"] for location in statuses(server)["shop"]["locations"]]
            until(
                "two locations report",
                lambda: shop_states() == ["up", "up", "unknown"] and len(agents(server)) == 2,
                60,
            )
            check("agent.monitors" in statuses(server)["shop"]["locations"][2]["reason"], statuses(server))
            expected = {"open": "up", "closed": "down", "untrusted": "down", "unverified": "up", "certificate": "up"}
            expected["invalid"] = "down"
            until(expected, lambda: all(statuses(server)[name]["state"] == want for name, want in expected.items()))
            ping = statuses(server)["ping"]
            check(ping["state"] == "up" or "not permitted" in ping["reason"], ping)
            check(statuses(server)["certificate"]["locations"][0]["certificate_days"] > 14, statuses(server))
            until(
                "there is a history", lambda: len(server.query('belfry_monitor_duration_seconds{monitor="shop"}')) == 2
            )
            shop.page = b"sold out"
            until("the shop is down", lambda: statuses(server)["shop"]["state"] == "down")
            check(statuses(server)["shop"]["reason"] == 'the response does not contain "5 (net)"', statuses(server))
            until("four alarms fire", lambda: len(firing(server, "Uptime monitor is down")) == 4, 60)
    shop.shutdown()


def test_a_monitor_raises_its_alarm_only_in_its_own_tenant():
    with Server(*FAST, *ALARMING) as server, socket.socket() as closed:
        closed.bind(("127.0.0.1", 0))
        shop, other = (bearer(new_key(server, "read", tenant)) for tenant in ("shop", "default"))
        monitor = {"name": "db", "type": "tcp", "target": f"127.0.0.1:{closed.getsockname()[1]}", "interval_ms": 1000}
        status, body, _ = server.request(
            "POST", MONITORS, json.dumps(monitor), {**server.admin(), "X-Scope-OrgID": "shop"}
        )
        check(status == 201, body)
        sees = (
            lambda reader: b"Uptime monitor is down"
            in server.request("GET", ALARMS + "?state=ALARM", headers=reader)[1]
        )
        until("the alarm fires", lambda: sees(shop) or sees(other), 120)
        check(sees(shop) and not sees(other), "the alarm is in the wrong tenant")


def test_a_heartbeat_url_needs_no_key_works_on_a_follower_and_survives_a_failover():
    with Cluster(3, *FAST) as cluster:
        leader = cluster.leader()
        follower = next(node for node in cluster.nodes if node is not leader)
        path = call(follower, "POST", MONITORS, {"name": "backup", "type": "heartbeat"}, 201)["status"]["ping_path"]
        for method, suffix, expected in (
            ("GET", "", "up"),
            ("POST", "/2", "down"),
            ("HEAD", "/0", "up"),
            ("GET", "/fail", "down"),
        ):
            check(follower.request(method, path + suffix)[0] == 200, method)
            check(statuses(follower)["backup"]["state"] == expected, (method, suffix))
        leader.kill()
        wait("a new leader", lambda: follower.request("GET", MONITORS, headers=follower.admin())[0] == 200)
        check(statuses(follower)["backup"]["reason"] == "the job reported a failure", statuses(follower))
