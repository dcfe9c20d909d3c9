"""Spans become metrics of their services: without set-up, each once, also over kill -9."""
import json
import random
import time

from harness import Server, check, until_value

ENV = {"BELFRY_HOST__ENABLED": "false", "BELFRY_SELF__ENABLED": "false"}
KINDS = {"internal": 1, "server": 2, "client": 3, "producer": 4, "consumer": 5}


def span(name, kind="server", trace=1, number=1, parent=0, ms=5, error=False, **attributes):
    """One span in OTLP/JSON that ends now."""
    end_ns = time.time_ns()
    out = {
        "traceId": f"{trace:032x}",
        "spanId": f"{number:016x}",
        "name": name,
        "kind": KINDS[kind],
        "startTimeUnixNano": str(end_ns - ms * 1_000_000),
        "endTimeUnixNano": str(end_ns),
        "status": {"code": 2} if error else {},
        "attributes": [{"key": k.replace("_", "."), "value": {"stringValue": v}} for k, v in attributes.items()],
    }
    if parent:
        out["parentSpanId"] = f"{parent:016x}"
    return out


def send(server, service, spans):
    resource = {"attributes": [{"key": "service.name", "value": {"stringValue": service}}]}
    body = json.dumps({"resourceSpans": [{"resource": resource, "scopeSpans": [{"spans": spans}]}]})
    status, answer, _ = server.request("POST", "/v1/traces", body, {"Content-Type": "application/json"})
    check(status == 200, answer)


def value_of(server, expr):
    found = server.query(expr)
    return float(found[0]["value"][1]) if found else None


def wait_for(server, expr, wanted, seconds=40):
    until_value(f"{expr} is {wanted}", lambda: value_of(server, expr), lambda found: found == wanted, seconds, 0.1)


def test_spans_are_counted_once_over_kill_9():
    calls = 'traces_spanmetrics_calls_total{service="shop",span_name="GET /cart"}'
    draw = random.Random(3)
    sent = 0
    with Server(env=ENV) as s:
        for _ in range(6):
            for _ in range(draw.randint(1, 20)):
                spans = [span("GET /cart", trace=sent + i + 1) for i in range(draw.randint(1, 30))]
                send(s, "shop", spans)
                sent += len(spans)
                time.sleep(draw.random() / 10)
            s.kill()
            s.start()
        wait_for(s, calls, sent)
        samples = [float(v) for _, v in s.query(calls + "[10m]")[0]["values"]]
        check(samples == sorted(samples) and samples[0] == 0, f"the counter rises from 0: {samples}")
        wait_for(s, f"sum(increase({calls}[10m])) > bool {sent * 0.99}", 1)
        buckets = s.query('traces_spanmetrics_latency_bucket{service="shop",le="0.008"}')
        check(float(buckets[0]["value"][1]) == sent, "all took 5 ms")


def check_deleted_span_metrics_do_not_return(server, ready=lambda server: None):
    def count(service, trace):
        send(server, service, [span("GET /", trace=trace)])
        wait_for(server, f'sum(traces_spanmetrics_calls_total{{service="{service}"}})', 1)

    count("deleted", 1)
    deletion = "/api/v1/admin/tsdb/delete_series?match[]=%7Bservice%3D%22deleted%22%7D"
    check(server.request("POST", deletion, headers=server.admin())[0] == 204, "the deletion")
    deleted_s = time.time()
    server.kill()
    ready(server.start())
    count("kept", 2)
    check(not server.query('traces_spanmetrics_calls_total{service="deleted"}[1h]', deleted_s), "the samples are back")


def test_deleted_span_metrics_do_not_return_after_kill_9():
    with Server(env=ENV) as server:
        check_deleted_span_metrics_do_not_return(server)


def test_a_call_is_paired_over_kill_9_and_shown_by_the_api():
    with Server(env=ENV) as s:
        began = time.time()
        call = span("GET", "client", number=2, parent=1, ms=9, peer_service="cart")
        send(s, "web", [span("GET /", number=1, ms=10), call])
        query = span("SELECT", "client", number=4, parent=3, db_system="postgresql")
        s.kill()
        s.start()
        send(s, "cart", [span("GET /cart", number=3, parent=2, ms=5, error=True), query])
        wait_for(s, 'traces_service_graph_request_failed_total{client="web",server="cart"}', 1)
        wait_for(s, 'traces_service_graph_request_total{client="web",server="cart"}', 1)
        wait_for(s, 'traces_service_graph_request_total{client="cart",connection_type="database"}', 1)

        def ask(path):
            status, body, _ = s.request("GET", f"/api/v1/belfry/services{path}?start={began - 60}&end={time.time()}")
            check(status == 200, body)
            return json.loads(body)

        services = {x["name"]: x for x in ask("")["services"]}
        check(services["cart"]["calls"] == 1 and services["cart"]["failed_ratio"] == 1, services)
        check(services["web"]["failed_ratio"] == 0 and 8 < services["web"]["p95_ms"] <= 16, services)
        graph = ask("/graph")
        edges = {(e["client"], e["server"]): e["type"] for e in graph["edges"]}
        check(
            edges == {("user", "web"): "call", ("web", "cart"): "call", ("cart", "postgresql"): "database"}, f"{graph}"
        )
        names = [x["name"] for x in ask("/cart/operations")["operations"]]
        check(sorted(names) == ["GET /cart", "SELECT"], names)


def test_late_and_retried_spans_count_once_at_their_own_time():
    with Server(env=ENV) as s:
        now = time.time()
        late = [span("job", trace=i + 1, ms=520) for i in range(20)]
        for one in late:
            for end in ("startTimeUnixNano", "endTimeUnixNano"):
                one[end] = str(int(one[end]) - 3600 * 10**9)
        send(s, "till", late[:15])
        s.kill()
        s.start()
        send(s, "till", late[10:])
        send(s, "office", [span("GET /")])
        wait_for(s, 'traces_spanmetrics_calls_total{service="office"}', 1)
        check(not s.query('traces_spanmetrics_calls_total{service="till"}'), "nothing is counted now")
        status, body, _ = s.request("GET", f"/api/v1/belfry/services/graph?start={now - 3700}&end={now - 3500}")
        check(status == 200, body)
        (edge,) = json.loads(body)["edges"]
        check(edge["calls"] == 20 and abs(edge["p99_ms"] / 520 - 1) < 0.02, edge)
