"""What comes in is sent on: an agent near the programs that keeps everything while its line is cut, and spans for files and other programs."""
import http.server
import json
import os
import subprocess
import tempfile
import threading
import time
import urllib.parse

from harness import BINARY, Server, check, until
from ports import free_port

QUIET = {"BELFRY_HOST__ENABLED": "false", "BELFRY_SELF__ENABLED": "false"}


def send_span(server, number, name="pay"):
    span = {
        "traceId": f"{number:032x}",
        "id": f"{number:016x}",
        "name": name,
        "kind": "SERVER",
        "timestamp": int(time.time() * 1e6),
        "duration": 1500,
        "localEndpoint": {"serviceName": "till"},
        "tags": {"user": "Zoë"},
    }
    status, body, _ = server.request("POST", "/api/v2/spans", json.dumps([span]), {"Content-Type": "application/json"})
    check(status == 202, f"{status} {body!r}")


def has_trace(server, number):
    return server.request("GET", f"/api/traces/{number:032x}")[0] == 200


class Agent(Server):
    """`belfry agent --listen`; what it takes goes to another server."""

    command = "agent"

    def __init__(self, to, *flags, **more):
        super().__init__("--to", f"http://127.0.0.1:{to}", *flags, **more)


def test_an_agent_keeps_everything_while_its_line_is_cut():
    with tempfile.TemporaryDirectory() as directory:
        centre = Server("--listen", f"127.0.0.1:{free_port()}", env=QUIET, data=os.path.join(directory, "centre"))
        with centre:
            port = centre.port
            with Agent(port, env=QUIET, data=os.path.join(directory, "agent")) as agent:
                send_span(agent, 1)
                agent.write([({"__name__": "till_open"}, [(int(time.time() * 1000), 1)])])
                until("the span is not there", lambda: has_trace(centre, 1), 15)
                until("the sample is not there", lambda: centre.query("till_open"), 15)
                centre.stop()
                for number in range(2, 12):
                    send_span(agent, number)
                now_ms = int(time.time() * 1000)
                agent.write([({"__name__": "till_open"}, [(now_ms, 7)])])
                agent.kill()
                agent.start()
                send_span(agent, 12)
                centre.start()
                until("spans are missing", lambda: all(has_trace(centre, n) for n in range(1, 13)), 15)
                until("a sample is missing", lambda: centre.query("till_open")[0]["value"][1] == "7", 15)
                trace = json.loads(centre.request("GET", f"/api/traces/{5:032x}")[1])["data"][0]
                check(trace["processes"]["p1"]["serviceName"] == "till", trace)
                check(len(trace["spans"]) == 1, trace)


def test_an_agent_forwards_blobs_and_every_tenant():
    tenants = ("default", "shop", "depot")
    content = bytes(range(256)) * 4
    with Server(env=QUIET) as centre, Agent(centre.port, env=QUIET) as agent:
        for number, tenant in enumerate(tenants, 1):
            span = {"traceId": f"{number:032x}", "id": "1", "name": tenant, "timestamp": int(time.time() * 1e6)}
            push = {"streams": [{"stream": {"app": "till"}, "values": [[str(time.time_ns()), f"line of {tenant}"]]}]}
            for path, kind, body in (
                ("/api/v2/spans", "application/json", json.dumps([span])),
                ("/loki/api/v1/push", "application/json", json.dumps(push)),
                ("/api/v1/import/prometheus", "text/plain", f'till_open{{of="{tenant}"}} 1\n'),
                (f"/api/v1/belfry/blobs/order/{tenant}?trace={number:032x}&span=1", "image/png", content),
                (f"/api/v1/belfry/blobs/small?trace={99:032x}", "application/json", '{"seats": 2}'),
            ):
                status, answer, _ = agent.request("POST", path, body, {"Content-Type": kind, "X-Scope-OrgID": tenant})
                check(status < 300, f"{path}: {status} {answer!r}")
        for number, tenant in enumerate(tenants, 1):

            def get(path):
                return centre.request("GET", path, None, {"X-Scope-OrgID": tenant})[1]

            for path in (
                f"/api/traces/{number:032x}",
                "/loki/api/v1/query_range?query=%7B%7D",
                "/api/v1/query?query=till_open",
                f"/api/v1/belfry/blobs?trace={number:032x}&span=1",
            ):
                until(f"{path} is missing for {tenant}", lambda: f'{tenant}"'.encode() in get(path), 15)
                others = [other for other in tenants if other != tenant and other.encode() in get(path)]
                check(not others, f"{path} of {tenant} shows {others}")
            check(get(f"/api/v1/belfry/blobs/order/{tenant}") == content, "the blob has changed")
            until("the small blob is missing", lambda: get("/api/v1/belfry/blobs/small") == b'{"seats": 2}', 15)


def push_lines(server, values, headers=None):
    body = json.dumps({"streams": [{"stream": {"app": "till"}, "values": [[str(ns), text] for ns, text in values]}]})
    status, answer, _ = server.request(
        "POST", "/loki/api/v1/push", body, {"Content-Type": "application/json", **(headers or {})}
    )
    check(status == 204, f"{status} {answer!r}")


def count_lines(server):
    query = urllib.parse.urlencode({"query": 'sum(count_over_time({app="till"}[30d]))'})
    result = json.loads(server.request("GET", "/loki/api/v1/query?" + query)[1])["data"]["result"]
    return int(result[0]["value"][1]) if result else 0


def test_an_agent_forwards_data_older_than_its_own_retention():
    then = int(time.time()) - 10 * 86400
    with Server(env=QUIET) as centre, Agent(centre.port, env=QUIET) as agent:
        push_lines(agent, [(then * 10**9, "late")])
        agent.write([({"__name__": "till_open"}, [(then * 1000, 1)])])
        span = {"traceId": f"{1:032x}", "id": "1", "name": "late", "timestamp": then * 10**6}
        agent.request("POST", "/api/v2/spans", json.dumps([span]), {"Content-Type": "application/json"})
        until("the line is missing", lambda: count_lines(centre) == 1, 15)
        until("the sample is missing", lambda: centre.query("till_open", then), 15)
        until("the span is missing", lambda: has_trace(centre, 1), 15)


def test_identical_batches_of_an_agent_are_stored_and_retries_are_not():
    second_ns = (int(time.time()) - 5) * 10**9
    with Server(env=QUIET) as centre, Agent(centre.port, env=QUIET) as agent:
        push_lines(agent, [(second_ns + 1, "accept failed")] * 7000)
        until("lines are missing", lambda: count_lines(centre) == 7000, 15)
        for key in ("a", "a", "b"):
            push_lines(centre, [(second_ns, "coarse timestamp")], {"Idempotency-Key": key})
        push_lines(centre, [(second_ns, "same key, other content")] * 10, {"Idempotency-Key": "a"})
        until("a retry was stored, or a new request was not", lambda: count_lines(centre) == 7012, 15)


def test_status_of_an_agent_reports_rejected_and_discarded_data():
    class Destination(http.server.BaseHTTPRequestHandler):
        status, is_belfry = 401, True

        def do_POST(self):
            self.rfile.read(int(self.headers["Content-Length"]))
            self.send_response(self.status if "loki" in self.path else 204)
            self.send_header("Content-Length", "0")
            if self.is_belfry:
                self.send_header("Belfry-Server", "1")
            self.end_headers()

        def log_message(self, *_):
            pass

    destination = http.server.ThreadingHTTPServer(("127.0.0.1", 0), Destination)
    threading.Thread(target=destination.serve_forever, daemon=True).start()
    with Agent(destination.server_port, "--set", "agent.managed=false", env=QUIET) as agent:

        def reports(code, text):
            done = subprocess.run([BINARY, "status", "--data", agent.data], capture_output=True, text=True, timeout=30)
            return done.returncode == code and text in done.stdout

        for status, is_belfry, code, text in (
            (401, True, 1, "responds with HTTP 401. Data is buffered"),
            (200, False, 1, "responds with HTTP 200 (not from Belfry). Data is buffered"),
            (400, False, 1, "responds with HTTP 400. Data is buffered"),
            (503, True, 0, "HTTP 503"),
            (204, True, 0, "All accepted data is stored"),
            (400, True, 1, "is being discarded"),
            (204, True, 0, "was discarded in the last hour"),
        ):
            Destination.status, Destination.is_belfry = status, is_belfry
            push_lines(agent, [(time.time_ns(), "line")])
            until(f"after {status}, the status does not say: {text}", lambda: reports(code, text), 15)
    destination.shutdown()


def test_spans_go_to_files_and_to_programs_as_lines():
    got = []

    class Receiver(http.server.BaseHTTPRequestHandler):
        def do_POST(self):
            body = self.rfile.read(int(self.headers["Content-Length"]))
            got.append((self.path, self.headers["Content-Type"], self.headers["Authorization"], body))
            self.send_response(200)
            self.end_headers()

        def log_message(self, *_):
            pass

    receiver = http.server.ThreadingHTTPServer(("127.0.0.1", 0), Receiver)
    threading.Thread(target=receiver.serve_forever, daemon=True).start()
    with tempfile.TemporaryDirectory() as directory:
        with open(os.path.join(directory, "out.yml"), "w") as f:
            f.write(
                "belfry_traces:\n"
                "- {file: out/spans.jsonl, file_bytes_max: 1000, old_files_max: 1}\n"
                f"- url: http://127.0.0.1:{receiver.server_port}/in\n"
                "  format: json_lines\n"
                "  authorization: {credentials: abc}\n"
            )
        with Server("--set", f"forward.file={directory}/out.yml", env=QUIET) as s:
            written = os.path.join(directory, "out", "spans.jsonl")
            for number in (1, 2, 3, 4):
                send_span(s, number)
                until("no request", lambda: len(got) >= number, 15)
                until("no file", lambda: os.path.exists(written), 15)
                end = f'"trace_id":"{number:032x}"'
                until("not in the file", lambda: end in open(written, encoding="utf-8").read(), 15)
            check(os.path.exists(written + ".1") and not os.path.exists(written + ".2"), os.listdir(f"{directory}/out"))
            check(os.path.getsize(written) <= 1000, "the file is too large")
            path, kind, authorization, body = got[0]
            check((path, kind, authorization) == ("/in", "application/x-ndjson", "Bearer abc"), got[0])
            line = json.loads(body)
            check(line["service"] == "till" and line["attributes"] == {"user": "Zoë"}, line)
            check(line["kind"] == "server" and line["duration_ns"] == 1_500_000, line)
            until("not all are counted", lambda: s.counter("belfry_forward_spans_total") == 8, 15)
    receiver.shutdown()
