"""Distributed and scheduled PxL on agents that each capture their own network namespace."""
import collections
import contextlib
import itertools
import json
import os
import signal
import subprocess
import sys
import tempfile

from alarms_test import call
from capture_rig import in_namespace, program
from cluster_test import QUIET, Cluster, wait
from fleet_rig import FAST, CaptureAgent, Host, agents, bearer, get, new_key, run_script
from harness import Server, check, freeze, until
from pxl_export_test import otlp_receiver

WEB = """
import http.server
class Handler(http.server.BaseHTTPRequestHandler):
    protocol_version, wbufsize = "HTTP/1.1", -1
    def do_GET(self):
        self.send_response(500 if "fail" in self.path else 200)
        self.send_header("Content-Length", "0")
        self.end_headers()
http.server.ThreadingHTTPServer(("127.0.0.1", 8080), Handler).serve_forever()
"""
SERVED = "df = px.DataFrame('http_events')\ndf = df[df.trace_role == 2 and df.local_port == 8080]\ndf.node = df.ctx['node']\n"
BY_NODE = SERVED + "df = df.groupby('node').agg(n=('latency', px.count)).sort('node')"
SCHEDULES = "/api/v1/pxl/schedules"


def start_host(stack, number, url_of, key, *settings):
    """Returns the host and its agent. A web server listens on its port 8080."""
    host = Host(number)
    with host:
        agent = stack.enter_context(CaptureAgent(url_of(host), key, f"edge{number}", *settings))
        stack.enter_context(program(8080, sys.executable, "-c", WEB))
    return host, agent


def make_certificate(directory):
    files = [os.path.join(directory, name) for name in ("server.crt", "server.key")]
    names = "subjectAltName=" + ",".join(f"IP:10.99.{number}.1" for number in range(1, 5))
    words = "openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=belfry -addext".split()
    subprocess.run([*words, names, "-out", files[0], "-keyout", files[1]], check=True, capture_output=True)
    return files


@in_namespace
def test_three_agents_return_what_one_node_would_and_a_frozen_one_is_named():
    with contextlib.ExitStack() as stack:
        certificate, private_key = make_certificate(stack.enter_context(tempfile.TemporaryDirectory()))
        flags = ("--listen", "0.0.0.0:0", "--tls-certificate", certificate, "--tls-key", private_key)
        server = stack.enter_context(Server(*flags, "--set", "fleet.query_timeout=5s", env=QUIET))
        url_of = lambda host: f"https://{host.gateway}:{server.port}"
        key, trust = new_key(server, "ingest"), f"server.ca_file={certificate}"
        fleet = [start_host(stack, number, url_of, key, trust) for number in (1, 2, 3)]
        foreign, _ = start_host(stack, 4, url_of, new_key(server, "ingest", "other"), trust)
        for number, (host, _) in enumerate([*fleet, (foreign, None)], 1):
            with host:
                get(
                    8080,
                    [
                        f"/item/{i % 7}/{'fail' if i % 10 == 0 else 'ok'}?v={os.urandom(16).hex()}"
                        for i in range(500 * number)
                    ],
                )
        counts = [["edge1", 500], ["edge2", 1000], ["edge3", 1500]]
        until(counts, lambda: run_script(server, BY_NODE)["rows"] == counts, 60)
        preset = next(one for one in call(server, "GET", "/api/v1/pxl/presets")["presets"] if one["alarm"])
        draft = {"name": "errors", "script": preset["script"], "interval_ms": 3000, "delay_ms": 0}
        wait("the backtest fires", lambda: call(server, "POST", SCHEDULES + "/backtest", draft)["runs"][0]["times"])

        raw = SERVED + "df = df[['time_', 'node', 'req_path', 'resp_status', 'latency']]"
        rows = []
        for host, agent in fleet:
            with host:
                rows += run_script(agent, raw)["rows"]
        merged = run_script(server, raw)
        check(
            merged["rows"] == sorted(rows, key=lambda row: int(row[0])) and merged["incomplete"] == [],
            "raw rows differ",
        )
        totals = collections.Counter()
        for row in rows:
            totals[row[3]] += row[4]
        summed = run_script(server, SERVED + "df = df.groupby('resp_status').agg(total=('latency', px.sum))")
        check(dict(summed["rows"]) == totals, summed)
        check(
            100 * summed["stats"]["bytes_transferred"] < merged["stats"]["bytes_transferred"],
            (summed["stats"], merged["stats"]),
        )
        check(all(agent["probes"][0]["active"] for agent in agents(server).values()), agents(server))

        other = bearer(new_key(server, "read", "other"))
        until("the other tenant's rows", lambda: run_script(server, BY_NODE, other)["rows"] == [["edge4", 2000]], 60)
        paths = run_script(server, SERVED + "df = df.head(1)[['req_path']]", bearer(new_key(server, "read")))["rows"]
        check(paths[0][0].endswith("?<restricted>"), paths)

        frozen = fleet[1][1].process
        freeze(frozen)
        partial = run_script(server, BY_NODE)
        check(partial["rows"] == [counts[0], counts[2]] and partial["incomplete"] == ["edge2"], partial)
        check(partial["warnings"] == ["edge2: its rows are missing: no complete response within 5s"], partial)
        frozen.send_signal(signal.SIGCONT)
        until("the agent is back", lambda: run_script(server, BY_NODE)["rows"] == counts, 60)
        call(server, "DELETE", "/api/v1/belfry/keys/" + key["id"], want=204)
        until("revocation closes the channels", lambda: len(run_script(server, BY_NODE)["incomplete"]) == 3, 60)


PATH_SPANS = """import px
df = px.DataFrame('http_events', start_time=px.plugin.start_time, end_time=px.plugin.end_time)
df = df[df.trace_role == 2 and df.local_port == 8080]
px.export(df, px.otel.Data(resource={'service.name': 'web'},
                           data=[px.otel.trace.Span(name=df.req_path, start_time=df.time_, end_time=df.time_)]))
"""


@in_namespace
def test_scripts_reach_an_agent_through_any_node_and_a_schedule_misses_nothing_in_a_failover():
    with Cluster(3, *FAST) as cluster, contextlib.ExitStack() as stack, otlp_receiver() as receiver:
        leader = cluster.leader()
        near, far = (node for node in cluster.nodes if node is not leader)
        stack.enter_context(CaptureAgent(f"http://127.0.0.1:{near.port}", new_key(leader, "ingest"), "edge"))
        stack.enter_context(program(8080, sys.executable, "-c", WEB))
        get(8080, ["/first"])
        for node in cluster.nodes:
            until("every node reaches the agent", lambda: run_script(node, BY_NODE)["rows"] == [["edge", 1]], 60)
        destination = {"url": f"http://127.0.0.1:{receiver.server_port}", "headers": {"X-Token": "hush"}}
        call(far, "PUT", "/api/v1/pxl/destinations/vendor", destination, 204)
        for name, target in (("remote", "vendor"), ("local", "")):
            call(
                far,
                "POST",
                SCHEDULES,
                {"name": name, "script": PATH_SPANS, "interval_ms": 1000, "destination": target},
                201,
            )
        for preset in call(far, "GET", "/api/v1/pxl/presets")["presets"]:
            call(
                far,
                "POST",
                SCHEDULES,
                {"name": preset["name"], "script": preset["script"], "alarm": preset["alarm"], "enabled": False},
                201,
            )

        sent = []

        def send_until(condition):
            sent.append(f"/request/{len(sent):05}")
            get(8080, sent[-1:])
            return condition()

        wait("the first export", lambda: send_until(lambda: receiver.received))
        leader.kill()
        wait("a new leader", lambda: send_until(lambda: far.request("GET", "/-/writable")[0] == 200))
        check(len(run_script(far, BY_NODE)["incomplete"]) == 1, "the dead node is not reported")
        leader.start(wait_s=60)
        exported = lambda: b"".join(body for _, _, body in receiver.received)
        wait("every request is exported", lambda: all(path.encode() in exported() for path in sent), 120)
        check({token for _, token, _ in receiver.received} == {"hush"}, "the secret header is missing")
        stored = "df = px.DataFrame('spans')\ndf = df[px.contains(df.name, '/request/')][['name']].sort('name')"
        wait("each is stored once", lambda: [row[0] for row in run_script(far, stored)["rows"]] == sent, 120)
        listed = call(near, "GET", SCHEDULES)
        runs = next(one for one in listed["schedules"] if one["name"] == "remote")["status"]["runs"]
        check(all(newer["from_ms"] == older["to_ms"] for newer, older in zip(runs, runs[1:])), runs)
        check("hush" not in json.dumps([listed, call(near, "GET", "/api/v1/pxl/destinations")]), "a secret is returned")


@in_namespace
def test_a_stream_does_not_repeat_the_rows_that_a_restarted_agent_restores():
    with Server(*FAST, env=QUIET) as server, contextlib.ExitStack() as stack:
        url, key = f"http://127.0.0.1:{server.port}", new_key(server, "ingest")
        agent = stack.enter_context(CaptureAgent(url, key, "edge", "capture.persist=true"))
        stack.enter_context(program(8080, sys.executable, "-c", WEB))
        until("the agent is registered", lambda: "edge" in agents(server), 60)
        connection = stack.enter_context(contextlib.closing(server.connection()))
        body = json.dumps({"script": f"import px\n{SERVED}px.display(df[['req_path']].stream())"})
        connection.request("POST", "/api/v1/pxl", body, {"Accept": "application/x-ndjson", **server.admin()})
        lines = itertools.islice(connection.getresponse(), 50)
        paths = (row[0] for line in lines for row in json.loads(line).get("rows", []))
        get(8080, ["/before"])
        check(next(paths) == "/before", "the first request")
        agent.stop()
        agent.start()
        get(8080, ["/after"])
        check(next(paths) == "/after", "a row was repeated")


@in_namespace
def test_a_recording_reaches_agents_and_a_read_key_sees_only_metadata_rows():
    with contextlib.ExitStack() as stack:
        certificate, private_key = make_certificate(stack.enter_context(tempfile.TemporaryDirectory()))
        flags = ("--listen", "0.0.0.0:0", "--tls-certificate", certificate, "--tls-key", private_key)
        server, trust = stack.enter_context(Server(*flags, env=QUIET)), f"server.ca_file={certificate}"
        url_of, key = lambda host: f"https://{host.gateway}:{server.port}", new_key(server, "ingest")
        metadata = "capture.detail=metadata"
        settings = [(metadata,), (metadata, "capture.recordings=false"), ()]
        hosts = [start_host(stack, number, url_of, key, trust, *own)[0] for number, own in enumerate(settings, 1)]

        def latest_headers(credential=None):
            for host in hosts:
                with host:
                    get(8080, ["/private"])
            rows = run_script(server, SERVED + "df = df.sort('time_')[['node', 'req_headers']]", credential)["rows"]
            return [dict(rows).get(f"edge{number}", "") for number in (1, 2, 3)]

        until("all agents have rows", lambda: all(latest_headers()), 60)
        reader = bearer(new_key(server, "read"))
        check([text == "<restricted>" for text in latest_headers(reader)] == [False, False, True], "metadata rows")
        (service,) = run_script(server, SERVED + "df.s = df.ctx['service']\ndf = df[['s']].head(1)")["rows"][0]
        state = call(server, "PUT", "/api/v1/capture/recordings/" + service.split("/")[1])
        check(state["nodes"] == 1 and "edge2: " in state["warnings"][0], state)
        until("edge1 stores values", lambda: "/private" in latest_headers()[0])
        check([text == "<restricted>" for text in latest_headers(reader)] == [True, False, True], "recorded rows")
