"""The official MCP client calls every tool of /mcp, with the permissions of its key."""
import json
import os
import subprocess
import time

from cluster_test import QUIET, wait
from harness import Server, check
from logs_test import push
from releases_test import API, call
from shards_rig import make_span, send_spans
from trace_queries_test import attribute, resource

CLIENT = os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "clients", "mcp", "call.mjs")
SERVICE = {"type": "service", "name": "till"}
SCRIPT = "import px\ndf = px.DataFrame('metrics', start_time='-5m')\n"


def call_tools(server, tenant, calls):
    """The tools, and (is an error, text) of each call. Without a tenant, there is no key."""
    key = tenant and call(server, "POST", API + "keys", {"name": "mcp", "scope": "read", "tenant": tenant})["key"]
    headers = {"Authorization": f"Bearer {key}"} if key else {}
    command = ["node", CLIENT, f"http://127.0.0.1:{server.port}/mcp", json.dumps(headers), json.dumps(calls)]
    answer = json.loads(subprocess.run(command, stdout=subprocess.PIPE, check=True, timeout=120).stdout)
    return answer["tools"], [(one["isError"], one["content"][0]["text"]) for one in answer["results"]]


def fill(server):
    then_ns = time.time_ns() - 120 * 10**9
    server.write([({"__name__": "till_open"}, [(then_ns // 10**6, 7)])])
    push(server, {"service_name": "till"}, [[str(then_ns), "paper jam"]])
    thrown = {"name": "exception", "timeUnixNano": str(then_ns), "attributes": [attribute("exception.type", "Jam")]}
    span = make_span(1, 1, 0, "print", then_ns, 5, kind=2, status={"code": 2}, events=[thrown])
    send_spans(server, [resource("till", [span])])
    definition = {"name": "till is open", "language": "promql", "expression": "till_open > 0", "interval_ms": 1000}
    call(server, "POST", API + "alarm-definitions", definition, 201)
    wait("the entity", lambda: call(server, "GET", API + "entities?type=service")["entities"])
    wait("the exception", lambda: call(server, "GET", API + "events")["events"])
    wait("the alarm", lambda: call(server, "GET", API + "alarms?state=ALARM")["alarms"])
    return call(server, "GET", API + "alarms?state=ALARM")["alarms"][0]["id"]


def main():
    with Server(env=QUIET) as server:
        private = [
            ("get-alarm", {"id": fill(server)}, "till is open"),
            ("list-alarms", {"state": "ALARM", "limit": 5}, "till is open"),
            ("list-entities", {"type": "service"}, "till"),
            ("list-events", SERVICE, "Jam"),
            ("list-errors", SERVICE, "Jam"),
            ("find-causes", {"name": "till", "start": "now-10m"}, "/services/till"),
            ("find-causes", {"service": "till"}, '"scope":'),
            ("list-metrics", {}, "till_open"),
            ("promql-instant", {"query": "till_open"}, '"7"'),
            ("promql-range", {"query": "till_open"}, '"7"'),
            ("logql", {"query": '{service_name="till"}'}, "paper jam"),
            ("traceql-search", {"query": "{ status = error }"}, "print"),
            ("traceql-metrics", {"query": "{} | count_over_time() by (name)"}, "print"),
            ("get-trace", {"trace_id": f"{1:032x}"}, "print"),
            ("pxl", {"script": SCRIPT + "px.display(df)"}, "till_open"),
        ]
        calls = private + [("get-entity", SERVICE, "selectors"), ("pxl-schema", {}, "http_events")]
        tools, results = call_tools(server, "default", calls)
        check({tool["name"] for tool in tools} == {one[0] for one in calls}, "a tool is not tested")
        check(all(tool["annotations"]["readOnlyHint"] for tool in tools), tools)
        for (name, _, expected), (is_error, text) in zip(calls, results):
            check(not is_error and expected in text, f"{name}: {text[:500]}")
        for (name, _, expected), (_, text) in zip(private, call_tools(server, "other", private)[1]):
            check(expected not in text, f"{name} shows the data of another tenant")

        rejected = [
            ("pxl", {"script": SCRIPT + "px.display(df)"}, "HTTP 401"),
            ("promql-instant", {"query": "sum("}, "HTTP 400"),
            ("promql-range", {"query": "1", "start": "recently"}, "RFC 3339"),
            ("logql", {}, "query is missing"),
            ("get-alarm", {"id": "../keys"}, "slash"),
        ]
        for (name, _, expected), (is_error, text) in zip(rejected, call_tools(server, None, rejected)[1]):
            check(is_error and expected in text, f"{name}: {text[:500]}")

        export = "px.export(df, px.otel.Data(resource={'service.name': 'a'}, data=[px.otel.metric.Gauge(name='b', value=df.value)]))"
        params = {"name": "pxl", "arguments": {"script": SCRIPT + export}}
        result = call(server, "POST", "/mcp", {"jsonrpc": "2.0", "id": 1, "method": "tools/call", "params": params})[
            "result"
        ]
        check(result["isError"] and "export" in result["content"][0]["text"], f"even an admin only reads: {result}")


if __name__ == "__main__":
    main()
