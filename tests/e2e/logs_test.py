"""Lines come in by Loki's and OpenTelemetry's protocols, survive kill -9, and Loki's API answers as its clients read it."""
import json
import os
import pathlib
import subprocess
import tempfile
import threading
import time
import urllib.parse

from harness import BINARY, Server, check, until

QUIET = {"BELFRY_HOST__ENABLED": "false", "BELFRY_SELF__ENABLED": "false"}
SECOND_NS = 1_000_000_000
AS_JSON = {"Content-Type": "application/json"}


def push(server, labels, lines):
    body = {"streams": [{"stream": labels, "values": lines}]}
    return server.request("POST", "/loki/api/v1/push", json.dumps(body), AS_JSON)


def ask(server, path, wanted=200, headers=None, **params):
    query = "?" + urllib.parse.urlencode(params) if params else ""
    code, body, _ = server.request("GET", "/loki/api/v1/" + path + query, headers=headers or {})
    check(code == wanted, f"GET {path}{query}: HTTP {code} {body[:300]!r}")
    return json.loads(body) if body[:1] in b"{[" else body.decode()


def lines_of(server, query, **params):
    """[(labels, line)], newest first."""
    found = ask(server, "query_range", query=query, limit=100_000, **params)["data"]["result"]
    all_lines = [(int(v[0]), s["stream"], v[1]) for s in found for v in s["values"]]
    return [(labels, line) for _, labels, line in sorted(all_lines, key=lambda x: -x[0])]


def test_lines_of_both_protocols_are_found_by_loki_s_api():
    with Server(env=QUIET) as server:
        now_ns = int(time.time()) * SECOND_NS
        lines = [
            [str(now_ns - 2 * SECOND_NS), 'level=info took=20ms msg="in stock"'],
            [
                str(now_ns - SECOND_NS),
                "level=error took=1.5s <b>no stock</b>",
                {"trace_id": "ab12"},
            ],
            ["1000000000", "of 1970"],
        ]
        code, body, _ = push(server, {"app": "shop"}, lines)
        check(
            code == 400 and b"1 of 3 lines rejected, the rest were stored" in body,
            f"HTTP {code} {body!r}",
        )
        record = {
            "timeUnixNano": str(now_ns),
            "severityNumber": "SEVERITY_NUMBER_WARN",
            "body": {"stringValue": "slow"},
            "attributes": [{"key": "http.route", "value": {"stringValue": "/pay"}}],
            "traceId": "0" * 30 + "cd",
        }
        resource = {"attributes": [{"key": "service.name", "value": {"stringValue": "pay"}}]}
        request = {"resourceLogs": [{"resource": resource, "scopeLogs": [{"logRecords": [record]}]}]}
        # with a byte order mark, as PowerShell writes files
        code, body, _ = server.request("POST", "/v1/logs", json.dumps(request).encode("utf-8-sig"), AS_JSON)
        check(code == 200, f"HTTP {code} {body!r}")

        (found,) = lines_of(server, '{service_name="pay"}')
        wanted = {
            "service_name": "pay",
            "detected_level": "warn",
            "http_route": "/pay",
            "severity_number": "13",
            "trace_id": "0" * 30 + "cd",
        }
        check(found == (wanted, "slow"), found)
        found = lines_of(server, '{app="shop"} | logfmt | took > 1s')
        check(
            [line for _, line in found] == ["level=error took=1.5s <b>no stock</b>"],
            found,
        )
        categorized = ask(
            server,
            "query_range",
            headers={"X-Loki-Response-Encoding-Flags": "categorize-labels"},
            query='{app="shop"} |= "no stock"',
        )["data"]
        (stream,) = categorized["result"]
        check(stream["stream"] == {"app": "shop", "service_name": "shop"}, stream)
        metadata = {"structuredMetadata": {"detected_level": "error", "trace_id": "ab12"}}
        check(stream["values"][0][2] == metadata, stream)

        count = ask(
            server,
            "query",
            query='sum by (detected_level) (count_over_time({app=~".+"}[1m]))',
        )["data"]
        levels = {one["metric"]["detected_level"]: one["value"][1] for one in count["result"]}
        check(levels == {"info": "1", "error": "1"}, levels)
        check(
            ask(server, "query", query="vector(1)+vector(1)")["data"]["result"][0]["value"][1] == "2",
            "a sign of health",
        )
        check(
            ask(server, "label/service_name/values")["data"] == ["pay", "shop"],
            "values",
        )
        check(ask(server, "index/stats", query='{app="shop"}')["entries"] == 2, "stats")
        found = ask(server, "detected_fields", query='{app="shop"}')["fields"]
        fields = {f["label"]: f["type"] for f in found}
        counts = {f["label"]: f["lines"] for f in found}
        check(counts["took"] == 2 and counts["trace_id"] == 1, counts)
        check(fields["took"] == "duration" and fields["trace_id"] == "string", fields)
        read = ask(server, "detected_fields", query='{app="shop"} | logfmt | json')["fields"]
        check({f["label"] for f in read} == set(fields), f"a query that reads the fields changes none: {read}")
        limits = ask(server, "drilldown-limits")
        patterns = ask(server, "patterns", query='{app="shop"}')["data"]
        check(
            limits["pattern_ingester_enabled"] == bool(patterns),
            "Grafana asks for patterns if they are said to be there",
        )
        check(
            "syntax error" in ask(server, "query_range", wanted=400, query="{app="),
            "an error is a sentence",
        )


def test_every_acknowledged_line_is_there_once_after_kill_9():
    with Server("--set", "logs.seal_interval=300ms", env=QUIET) as server:
        acknowledged, stop = [], threading.Event()

        def send(sender):
            for i in range(100_000):
                line = f"{sender} {i}"
                try:
                    code, _, _ = push(server, {"app": f"a{i % 7}"}, [[str(time.time_ns()), line]])
                except OSError:
                    return  # killed in flight: this line may be there
                if stop.is_set() or code != 204:
                    return
                acknowledged.append(line)

        senders = [threading.Thread(target=send, args=(i,)) for i in range(4)]
        for sender in senders:
            sender.start()
        time.sleep(2)
        server.kill()
        stop.set()
        for sender in senders:
            sender.join()
        server.start()
        found = [line for _, line in lines_of(server, "{}")]
        check(len(found) == len(set(found)), "a line is there twice")
        check(
            len(acknowledged) > 20 and set(acknowledged) <= set(found),
            f"{len(acknowledged)} sent, {len(found)} found",
        )
        check(len(found) <= len(acknowledged) + len(senders), "more than were sent")


def test_follow_prints_late_lines_and_each_line_once():
    def send(text, age_s=0):
        check(push(server, {"app": "shop"}, [[str(time.time_ns() - age_s * SECOND_NS), text]])[0] == 204, "push")

    with Server(env=QUIET) as server, tempfile.NamedTemporaryFile("r") as out:
        printed = lambda: [json.loads(row)["line"] for row in pathlib.Path(out.name).read_text().splitlines()]
        send("first")
        command = [BINARY, "logs", '{app="shop"}', "--follow", "--json", "--data", server.data]
        with subprocess.Popen(command, stdout=os.open(out.name, os.O_WRONLY)) as follower:
            try:
                until("the tail", lambda: server.counter("belfry_log_tails") == 1)
                send("late", 600)
                until("the late line", lambda: printed() == ["first", "late"])
                send("current")
                until("the current line", lambda: printed() == ["first", "late", "current"])
            finally:
                follower.kill()
