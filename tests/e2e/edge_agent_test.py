"""An agent on a small machine with a bad link: its footprint, its ports, lost responses, older servers and a wrong clock."""
import contextlib
import http.server
import json
import os
import socket
import ssl
import subprocess
import tempfile
import threading
import time

from alarms_test import call
from capture_rig import in_namespace
from drill_clock import DrillClock
from fleet_rig import new_key, plain_agent
from harness import BINARY, CONNECTION_ERRORS, NO_PORTS, Server, check, skip, until
from relay_test import QUIET, Agent, count_lines, has_trace, push_lines, send_span

UPLINK = "/api/v1/belfry/agents/data"
DAY_S = 86400


@contextlib.contextmanager
def link_to(server, state="up"):
    """A proxy whose `state` is up, down, lossy (drops the responses to data), old (hides the uplink route), or a status
    that it responds with in the server's place."""

    class Handler(http.server.BaseHTTPRequestHandler):
        def do_POST(self):
            body, mode = self.rfile.read(int(self.headers["Content-Length"])), link.state
            if mode == "down":
                return
            if isinstance(mode, int):
                self.send_response(mode)
                return self.end_headers()
            path = "/api/v1/belfry/unknown" if mode == "old" and self.path == UPLINK else self.path
            with contextlib.suppress(*CONNECTION_ERRORS):
                status, response, headers = server.request("POST", path, body, dict(self.headers))
                link.requests.append((self.path, len(body)))
                if mode == "lossy" and body:
                    return
                self.send_response(status)
                for header in headers.items():
                    self.send_header(*header)
                self.end_headers()
                self.wfile.write(response)

        def log_message(self, *_):
            pass

    with http.server.ThreadingHTTPServer(("127.0.0.1", 0), Handler) as link:
        link.state, link.requests = state, []
        threading.Thread(target=link.serve_forever, daemon=True).start()
        yield link
        link.shutdown()


@contextlib.contextmanager
def wall_clock(shift_s=0):
    """Yields the environment of a process, and a function that steps its clock."""
    with tempfile.TemporaryDirectory() as directory:
        clock = DrillClock(directory, 0)
        clock.shift_wall("host", shift_s)
        yield QUIET | clock.environment("host"), lambda seconds: clock.shift_wall("host", seconds)


def listening_ports():
    ports = set()
    for table, state in (("tcp", "0A"), ("udp", "07")):
        with open(f"/proc/thread-self/net/{table}") as rows:
            ports |= {int(row[1].split(":")[1], 16) for row in map(str.split, rows) if row[3] == state}
    return ports


@in_namespace
def test_an_agent_opens_only_the_ports_that_it_forwards_or_was_given():
    def ports_with(*flags):
        agent = Agent(1, *flags, env=QUIET)
        for name in NO_PORTS:
            if name.endswith(("LISTEN", "ALIASES")):
                del agent.env[name]
        with agent:
            return listening_ports() - {agent.port}

    default = ports_with()
    check({4317, 4318, 8125, 5514, 9411, 8070} <= default and not {9092, 5000} & default, default)
    check(ports_with("--ports", "otlp,statsd") == {4317, 4318, 8125}, "chosen ports")
    check(ports_with("--ports", "none", "--set", "gelf.listen=127.0.0.1:999") == {999}, "an explicit address")
    with Server(env=QUIET) as server:
        for query, expected in (
            ("", b"--ports none"),
            ("otlp,gelf", b"--ports otlp,gelf"),
            ("kafka", b"unknown protocol"),
        ):
            text = server.request("GET", "/api/v1/belfry/agents/install?url=http://belfry:2353&ports=" + query)[1]
            check(expected in text, text)


def test_an_agent_has_no_stores_unless_a_setting_needs_them():
    with Server(env=QUIET) as server:
        with Agent(server.port, "--set", "self.interval=1s") as agent:
            until("the health checks arrive", lambda: server.query("belfry_health_level"))
            check(len(server.query('{job="belfry"}')) < 60, "too many self metrics")
            check(not {"metrics", "logs", "traces", "topics", "alarms.sqlite"} & set(os.listdir(agent.data)), "stores")
            agent.stop()
            verified = subprocess.run([BINARY, "verify", agent.data], capture_output=True, text=True, timeout=30)
            check(verified.returncode == 0, verified)
            serve = [BINARY, "serve", "--data", agent.data, "--listen", "127.0.0.1:0"]
            refused = subprocess.run(serve, env=agent.env, capture_output=True, text=True, timeout=30)
            check("belongs to an agent" in refused.stderr, refused)
        with Agent(server.port, "--set", "kafka.listen=127.0.0.1:0", env=QUIET) as agent:
            push_lines(agent, [(time.time_ns(), "line")])
            until("both have the line", lambda: count_lines(agent) == count_lines(server) == 1)


def test_an_agent_reports_log_streams_beyond_its_memory_budget():
    with Agent(1, "--set", "server.cardinality_bytes_max=64KiB", env=QUIET) as agent:
        streams = [{"stream": {"id": str(n)}, "values": [[str(time.time_ns()), "line"]]} for n in range(200)]
        body = json.dumps({"streams": streams})
        check(agent.request("POST", "/loki/api/v1/push", body, {"Content-Type": "application/json"})[0] == 204, "push")
        until("it is reported", lambda: "stored as fields" in json.dumps(call(agent, "GET", "/api/v1/belfry/status")))


def test_the_registry_shows_what_an_agent_and_its_server_reject():
    with Server("--retention", "2d") as server, Agent(server.port, env=QUIET) as agent:

        def send(*days_ago):
            lines = [f'level{{age="{days}"}} 1 {int(time.time() - days * DAY_S) * 1000}' for days in days_ago]
            agent.request("POST", "/api/v1/import/prometheus", "\n".join(lines))

        def issues():
            agents = call(server, "GET", "/api/v1/belfry/agents")["agents"]
            return {issue["kind"]: issue["message"] for one in agents for issue in one.get("issues", [])}

        send(0, 1, 5)
        until("the server's rejection", lambda: "rejected_data" in issues(), 60)
        found = issues()
        check("delivery" not in found and found["rejected_data"].startswith("1 of its"), found)
        check("first error" not in found["rejected_data"] and "retention" in found["rejected_data"], found)
        levels = agent.request("GET", "/metrics")[1].decode().splitlines()
        check(not [one for one in levels if 'check="data_loss"' in one and not one.endswith(" 0")], "no data loss")
        send(200)
        until("the agent's rejection", lambda: "is being rejected" in issues().get("status", ""), 60)


def test_an_overflow_keeps_the_newest_lines_and_is_reported_after_a_restart():
    with Server(env=QUIET) as server, link_to(server, "down") as link:
        with Agent(link.server_port, "--set", "forward.keep_bytes=4MiB", env=QUIET) as agent:
            for _ in range(60):
                push_lines(agent, [(time.time_ns() + i, os.urandom(1000).hex()) for i in range(100)])
            until("the overflow", lambda: any("the backlog is full" in line for line in agent.output), 60)
            agent.stop()
            agent.start()
            link.state = "up"
            until("most of what fits", lambda: count_lines(server) >= 1500, 60)
            agents = lambda: json.dumps(call(server, "GET", "/api/v1/belfry/agents"))
            until(
                "every line is stored or reported",
                lambda: f"Dropped {6000 - count_lines(server)} lines" in agents(),
                60,
            )
            levels = agent.request("GET", "/metrics")[1].decode().splitlines()
            failed = [one for one in levels if one.startswith("belfry_health_level") and int(one.split()[-1]) >= 2]
            check(any('"backlog"' in one for one in failed) and not any("data_loss" in one for one in failed), failed)


def test_only_the_response_of_its_server_settles_the_request_of_an_agent():
    for mode in ("forward.only=true", "forward.only=false"):
        with Server(env=QUIET) as server, link_to(server) as link:
            with Agent(link.server_port, "--set", mode, env=QUIET) as agent:
                for number, status in enumerate((200, 204, 400, 413), 1):
                    link.state = status
                    send_span(agent, number)
                    push_lines(agent, [(time.time_ns() + i, "line") for i in range(4)])
                    for name in ("belfry_lines", "belfry_spans"):
                        retries = lambda: agent.counter("belfry_forward_retries_total", destination=name)
                        before = retries()
                        until(f"{name} are retried after {status}", lambda: retries() > before, 60)
                    link.state = "up"
                    until("all arrives", lambda: has_trace(server, number) and count_lines(server) == 4 * number, 60)
                check(any("(not from Belfry)" in line for line in agent.output), agent.output)


def test_a_lost_response_duplicates_nothing_after_a_week_and_crashes_on_both_sides():
    with wall_clock(-7 * DAY_S) as (env, step), Server(env=env) as server, link_to(server, "lossy") as link:
        with Agent(link.server_port, env=env) as agent:
            then_ns = time.time_ns() - 7 * DAY_S * 10**9
            push_lines(agent, [(then_ns, "stored, but not acknowledged")])
            until("a response is lost", lambda: any(path == UPLINK and size for path, size in link.requests))
            link.state = "down"
            push_lines(agent, [(then_ns, "offline")] * 10)
            agent.kill()
            server.kill()
            step(7 * DAY_S)
            server.start()
            agent.start()
            link.state = "up"
            until("the backlog arrives", lambda: count_lines(server) >= 11)
            check(count_lines(server) == 11, "a line is duplicated")


def test_both_agent_modes_follow_their_server_through_a_downgrade():
    with Server(env=QUIET) as server, link_to(server) as link, Agent(link.server_port, env=QUIET) as agent:
        url = f"http://127.0.0.1:{link.server_port}"
        with plain_agent(url, new_key(server, "ingest"), "diskless", "--set", "agent.interval=1s"):
            for number, link.state in enumerate(("up", "old"), 1):
                fresh = f'timestamp({{"mem.total_mb", hostname="diskless"}}) > {time.time()}'
                send_span(agent, number)
                push_lines(agent, [(time.time_ns(), "line")])
                until(
                    "the span and the line arrive", lambda: has_trace(server, number) and count_lines(server) == number
                )
                until("the samples arrive", lambda: server.query(fresh))
                wrapped = {"/api/v1/write", "/v1/traces", "/loki/api/v1/push"}
                expected = wrapped if link.state == "old" else set()
                until("the routes match the server", lambda: wrapped & {path for path, _ in link.requests} == expected)


def test_an_old_backlog_fires_no_alarm():
    with Server(env=QUIET) as server, link_to(server, "down") as link, Agent(link.server_port, env=QUIET) as agent:
        definition = {"name": "hot", "expression": "max(boiler) > 90", "match_by": ["room"]}
        call(server, "POST", "/api/v1/belfry/alarm-definitions", definition, 201)
        now_ms = int(time.time() * 1000)
        server.write([({"__name__": "boiler", "room": "cooled"}, [(now_ms, 20)])])
        week = [(now_ms - hours * 3_600_000, 99) for hours in range(168, 0, -1)]
        agent.write([({"__name__": "boiler", "room": "cooled"}, week)])
        link.state = "up"
        until("the backlog arrives", lambda: server.query("count_over_time(boiler[8d]) == 169"))

        def firing():
            agent.write([({"__name__": "boiler", "room": "burning"}, [(int(time.time() * 1000), 99)])])
            return [a for a in call(server, "GET", "/api/v1/belfry/alarms")["alarms"] if a["state"] == "ALARM"]

        alarms = until("current data fires", firing, pause_s=0.3)
        check("cooled" not in json.dumps(alarms), alarms)


def test_data_and_the_certificate_of_1970_are_corrected_when_the_clock_is_set():
    error_s = int(time.time()) - 2 * DAY_S
    with wall_clock(-error_s) as (env, step), Server(env=QUIET) as server:
        with Agent(server.port, "--set", "server.tls_certificate=self-signed", env=env) as agent:
            span = {"traceId": f"{1:032x}", "id": "1", "name": "boot"}
            for path, kind, body in (
                ("/api/v1/import/logs?extra_label=app=till", "text/plain", "booted\n"),
                ("/api/v1/import/prometheus", "text/plain", "booted 1\n"),
                ("/api/v2/spans", "application/json", json.dumps([span])),
            ):
                check(agent.request("POST", path, body, {"Content-Type": kind})[0] < 300, path)
            until(
                "the status names the clock",
                lambda: "until NTP" in json.dumps(call(agent, "GET", "/api/v1/belfry/status")),
            )
            step(error_s)
            until("all arrives", lambda: count_lines(server) == 1 and server.query("booted") and has_trace(server, 1))

            def handshake():
                context = ssl.create_default_context(cafile=f"{agent.data}/tls/certificate.pem")
                with socket.create_connection(("127.0.0.1", agent.port), 10) as plain:
                    with context.wrap_socket(plain, server_hostname="127.0.0.1"):
                        return True

            until("the certificate is valid", handshake, retry=ssl.SSLError, pause_s=0.5)


@in_namespace
def test_a_request_that_makes_progress_outlasts_its_timeout():
    with Server(env=QUIET) as server, link_to(server) as link, tempfile.NamedTemporaryFile("w") as file:
        for command in (
            "ip link set lo mtu 1500 gso_max_segs 1 txqueuelen 1000",
            "tc qdisc add dev lo root handle 1: htb",
            "tc class add dev lo parent 1: classid 1:1 htb rate 128kbit quantum 1514",
            f"tc filter add dev lo parent 1: protocol ip u32 match ip dport {link.server_port} 0xffff flowid 1:1",
        ):
            if subprocess.run(command, shell=True).returncode != 0:
                skip(f"no traffic shaping: {command}")
        url = f"http://127.0.0.1:{link.server_port}/loki/api/v1/push"
        file.write(json.dumps({"belfry_logs": [{"url": url, "remote_timeout": "2s"}]}))
        file.flush()
        with Server("--set", f"forward.file={file.name}", env=QUIET) as source:
            push_lines(source, [(time.time_ns(), os.urandom(400).hex()) for _ in range(100)])  # five seconds
            until("the request is acknowledged", lambda: source.counter("belfry_forward_lines_total") == 100, 40)


def test_the_uplink_route_never_decodes_its_body_as_text():
    with Server(env=QUIET) as server:
        for tail in (b"z", b"zz"):  # the start looks like UTF-16
            body = b"\x01\x00\x41\x00abcdefABCDEFGH\x00" + tail
            status, text, _ = server.request("POST", UPLINK, body, {"Content-Type": "application/octet-stream"})
            check(status == 412 and b"dictionary" in text, (status, text))
