"""Spans come in by OTLP, and every API of traces answers as its clients read it: Grafana's data sources and Jaeger's pages."""
import json
import time
import urllib.parse

from harness import Server, check

QUIET = {"BELFRY_HOST__ENABLED": "false", "BELFRY_SELF__ENABLED": "false"}
TRACE = "5b8efff798038103d269b633813fc60c"
SECOND_NS = 1_000_000_000


def attribute(key, value):
    kind = {str: "stringValue", int: "intValue", bool: "boolValue"}[type(value)]
    return {"key": key, "value": {kind: str(value) if kind == "intValue" else value}}


SIZES = {"key": "sizes", "value": {"arrayValue": {"values": [{"stringValue": "S"}, {"intValue": "2"}]}}}


def span(number, parent, name, start_ns, duration_ms, **more):
    out = {
        "traceId": TRACE,
        "spanId": f"{number:016x}",
        "name": name,
        "startTimeUnixNano": str(start_ns),
        "endTimeUnixNano": str(start_ns + duration_ms * 1_000_000),
        **more,
    }
    return out | ({"parentSpanId": f"{parent:016x}"} if parent else {})


def resource(service, spans):
    return {"resource": {"attributes": [attribute("service.name", service)]}, "scopeSpans": [{"spans": spans}]}


def send_shop(server):
    """A visit of the web shop, a minute ago, whose payment failed."""
    start_ns = (int(time.time()) - 60) * SECOND_NS
    status = {"code": 2, "message": "declined"}
    body = {
        "resourceSpans": [
            resource("web", [span(1, 0, "GET /", start_ns, 100, kind=2)]),
            resource(
                "shop",
                [
                    span(2, 1, "pay", start_ns, 50, kind=3, status=status, attributes=[attribute("http.status", 500)]),
                    span(3, 1, "list", start_ns, 5, kind=2, attributes=[attribute("cached", True), SIZES]),
                ],
            ),
        ]
    }
    code, answer, _ = server.request("POST", "/v1/traces", json.dumps(body), {"Content-Type": "application/json"})
    check(code == 200, f"HTTP {code} {answer!r}")
    return start_ns


def ask(server, path, wanted=200, headers=None, **params):
    query = "?" + urllib.parse.urlencode(params) if params else ""
    code, body, _ = server.request("GET", path + query, headers=headers or {})
    check(code == wanted, f"GET {path}{query}: HTTP {code} {body[:300]!r}")
    return json.loads(body) if body[:1] in b"{[" else body


def same(found, wanted, what):
    check(found == wanted, f"{what}: {found!r}, not {wanted!r}")


def check_tempo(server, start_ns):
    same(ask(server, "/tempo/api/echo"), b"echo", "echo")
    times = {"start": start_ns // SECOND_NS - 60, "end": start_ns // SECOND_NS + 30}
    (trace,) = ask(server, "/tempo/api/search", q="{ status = error }", limit=20, spss=3, **times)["traces"]
    same((trace["traceID"], trace["rootServiceName"], trace["durationMs"]), (TRACE, "web", 100), "search")
    same(trace["spanSets"][0]["matched"], 1, "matched spans")
    same(
        len(ask(server, "/tempo/api/search", tags='service.name=shop name="pay"', minDuration="50ms")["traces"]),
        1,
        "tags",
    )
    scopes = {one["name"]: one["tags"] for one in ask(server, "/tempo/api/v2/search/tags")["scopes"]}
    same(sorted(scopes["span"]), ["cached", "http.status", "sizes"], "tags of spans")
    values = ask(server, "/tempo/api/v2/search/tag/span.http.status/values", q="{ status = error }")["tagValues"]
    same(values, [{"type": "int", "value": "500"}], "typed values")

    query = "{} | count_over_time() by(resource.service.name)"
    answer = ask(server, "/tempo/api/metrics/query_range", q=query, step="15s", exemplars=10, **times)
    check(
        answer.keys() <= {"series", "metrics", "status", "message"}, f"Grafana refuses other members: {answer.keys()}"
    )
    sums = {}
    for series in answer["series"]:
        (label,) = series["labels"]
        same(label["key"], "resource.service.name", "the label")
        sums[label["value"]["stringValue"]] = sum(sample["value"] for sample in series["samples"])
    same(sums, {"shop": 2, "web": 1}, "spans a service")
    (exemplar,) = [one for series in answer["series"] for one in series.get("exemplars", [])]
    labels = {one["key"]: one["value"]["stringValue"] for one in exemplar["labels"]}
    same(labels["trace:id"], TRACE, "the exemplar's trace")
    ratio = "100 * ({ status = error } | rate()) / ({} | rate())"
    (series,) = ask(server, "/tempo/api/metrics/query", q=ratio, since="1h")["series"]
    check(abs(series["value"] - 100 / 3) < 1e-6, f"the share of errors is {series['value']}")

    part = ask(server, f"/tempo/api/v2/traces/{TRACE}", q="{ status = error }")
    same((part["status"], len(part["trace"]["resourceSpans"])), ("PARTIAL", 1), "a part of a trace")
    binary = ask(server, f"/api/traces/{TRACE}", headers={"Accept": "application/protobuf"})
    check(bytes.fromhex(TRACE) in binary, "protobuf for whoever accepts it")


def check_jaeger(server, start_ns):
    same(sorted(ask(server, "/jaeger/api/services")["data"]), ["shop", "web"], "services")
    same(
        ask(server, "/jaeger/api/operations", service="shop", spanKind="server")["data"],
        [{"name": "list", "spanKind": "server"}],
        "operations of servers",
    )
    found = ask(server, "/jaeger/api/traces", service="shop", tags='{"http.status":"500"}', lookback="1h")["data"]
    same([one["traceID"] for one in found], [TRACE], "search")
    (shown,) = [tag["value"] for one in found[0]["spans"] for tag in one["tags"] if tag["key"] == "sizes"]
    found = ask(server, "/jaeger/api/traces", service="shop", tags=json.dumps({"sizes": shown}), lookback="1h")["data"]
    same([one["traceID"] for one in found], [TRACE], "search for an array as it is displayed")
    # by the traces, or already by the service graph, which counts what servers answered
    (edge,) = ask(server, "/jaeger/api/dependencies", endTs=int(time.time() * 1000), lookback=3_600_000)["data"]
    same((edge["parent"], edge["child"], edge["callCount"] > 0), ("web", "shop", True), "dependencies")
    family = ask(server, "/jaeger/api/metrics/calls", service="shop", groupByOperation="true")
    same((family["name"], family["type"]), ("service_operation_call_rate", "GAUGE"), "metrics of operations")

    same(sorted(ask(server, "/jaeger/api/v3/services")["services"]), ["shop", "web"], "services of version 3")
    minute = [time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime(start_ns // SECOND_NS + off)) for off in (-60, 60)]
    # as Jaeger's pages write the parameters
    (summary,) = ask(
        server,
        "/jaeger/api/v3/trace-summaries",
        **{
            "query.service_name": "shop",
            "query.start_time_min": minute[0],
            "query.start_time_max": minute[1],
            "query.num_traces": 20,
            "query.duration_min": "20ms",
        },
    )["summaries"]
    same((summary["traceId"], summary["spanCount"], summary["errorSpanCount"]), (TRACE, 3, 1), "a summary")
    spans = ask(server, f"/jaeger/api/v3/traces/{TRACE}")["result"]["resourceSpans"]
    same(len(spans), 2, "resources")


def check_zipkin(server):
    same(ask(server, "/zipkin/api/v2/services"), ["shop", "web"], "services")
    same(ask(server, "/zipkin/api/v2/spans", serviceName="shop"), ["list", "pay"], "names")
    now_ms = int(time.time() * 1000)
    (found,) = ask(
        server, "/zipkin/api/v2/traces", serviceName="shop", annotationQuery="error", endTs=now_ms, lookback=3_600_000
    )
    same({one["name"] for one in found}, {"GET /", "pay", "list"}, "search")
    same(len(ask(server, f"/zipkin/api/v2/trace/{TRACE}")), 3, "a trace")
    same(
        ask(server, "/zipkin/api/v2/dependencies", endTs=now_ms, lookback=3_600_000),
        [{"parent": "web", "child": "shop", "callCount": 2, "errorCount": 1}],
        "dependencies",
    )


def test_every_trace_api_answers_as_its_clients_read_it():
    with Server(env=QUIET) as server:
        start_ns = send_shop(server)
        check_tempo(server, start_ns)
        check_jaeger(server, start_ns)
        check_zipkin(server)
