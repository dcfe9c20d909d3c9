"""The services API on service metrics: scopes, history from before an upgrade, one node per dependency; and SLO budgets."""
import json
import time
import urllib.parse

from harness import Server, check, until
from trends_test import ENV, span, wait_for

DAY_S = 86400


def call(server, method, path, body=None, status=200):
    headers = {**server.admin(), "Content-Type": "application/json"}
    path = path if path[0] == "/" else "/api/v1/belfry/" + path
    got, response, _ = server.request(method, path, body and json.dumps(body), headers)
    check(got // 100 == status // 100, f"{method} {path}: HTTP {got} {response[:400]!r}")
    return json.loads(response or "{}")


def spans_of(service, spans, environment="production", namespace=""):
    labels = {"service.name": service, "deployment.environment.name": environment, "service.namespace": namespace}
    attributes = [{"key": key, "value": {"stringValue": value}} for key, value in labels.items() if value]
    return {"resourceSpans": [{"resource": {"attributes": attributes}, "scopeSpans": [{"spans": spans}]}]}


def backdated(one, seconds):
    return {**one, **{key: str(int(one[key]) - seconds * 10**9) for key in ("startTimeUnixNano", "endTimeUnixNano")}}


def store(server, series, samples):
    """`samples` are pairs of seconds ago and a value."""
    now = time.time()
    body = "".join(f"{series} {value} {(now - ago) * 1000:.0f}\n" for ago, value in samples)
    status, response, _ = server.request("POST", "/api/v1/import/prometheus", body, server.admin())
    check(status < 300, response)


def test_only_the_late_spans_of_an_earlier_release_are_read_from_span_metrics():
    with Server(env=ENV) as s:
        ended_ns = str(time.time_ns() - 3600 * 10**9)
        late = {
            "spanId": "1" * 16,
            "name": "get",
            "kind": 2,
            "startTimeUnixNano": ended_ns,
            "endTimeUnixNano": ended_ns,
        }
        for number, service in enumerate(("old", "new"), 1):
            call(s, "POST", "/v1/traces", spans_of(service, [{**late, "traceId": str(number) * 32}]))
        until("the late requests", lambda: s.query("sum(max_over_time(belfry_service_requests_total[2h])) == 2"), 30)
        served = 'traces_spanmetrics_calls_total{span_kind="SPAN_KIND_SERVER",span_name="put",late="true",'
        store(s, served + 'service="old"}', [(7202, 0), (7201, 5), (7200, 0)])
        # Span metrics beyond the service metrics reveal which of them the list has read.
        store(s, served + 'service="new"}', [(1802, 0), (1801, 5), (1800, 0)])
        listed = call(s, "GET", f"services?start={time.time() - 10_000:.0f}&end={time.time():.0f}")["services"]
        check({one["name"]: one["calls"] for one in listed} == {"old": 6, "new": 1}, listed)


def test_services_and_their_dependencies_stay_apart_by_scope():
    with Server(env=ENV) as s:
        scopes = [("production", "shop"), ("staging", "shop"), ("production", "billing")]
        for trace, (environment, namespace) in enumerate(scopes, 1):
            spans = [
                span("GET /", trace=trace, error=environment == "staging"),
                span("SELECT", "client", trace, 2, 1, db_system="postgres" if namespace == "shop" else "postgresql"),
                span("GET", "client", trace, 3, 1, db_system="redis"),
            ]
            call(s, "POST", "/v1/traces", spans_of("api", spans, environment, namespace))
        zipkin = {
            "traceId": "9" * 16,
            "id": "9" * 16,
            "name": "get",
            "kind": "SERVER",
            "timestamp": time.time_ns() // 1000,
            "duration": 900,
            "localEndpoint": {"serviceName": "cart"},
            "tags": {"deployment.environment": "production"},
        }
        call(s, "POST", "/api/v2/spans", [zipkin])
        served = 'traces_spanmetrics_calls_total{span_kind="SPAN_KIND_SERVER",span_name="get",'
        store(s, served + 'service="cart"}', [(1800, 0), (1790, 40)])  # by an earlier release
        store(s, served + 'service="redis-server",capture_node="old"}', [(20, 0), (10, 3)])
        store(
            s,
            'belfry_service_untraced_calls_total{client="nginx",server="cart",capture_node="new"}',
            [(20, 0), (10, 1)],
        )
        wait_for(s, "sum(belfry_service_requests_total)", 4)
        wait_for(s, "histogram_quantile(0.9, sum(rate(belfry_service_request_duration_seconds[5m]))) > bool 0.0045", 1)

        def services(query=""):
            return {
                (one["name"], one["namespace"], one["environment"]): (one["calls"], one["failed_ratio"])
                for one in call(s, "GET", "services?" + query)["services"]
            }

        staging = {("api", "shop", "staging"): (1, 1)}
        others = {
            ("api", "shop", "production"): (1, 0),
            ("api", "billing", "production"): (1, 0),
            ("cart", "", "production"): (41, 0),
            ("redis-server", "", ""): (3, 0),
        }
        check(services() == {**staging, **others}, services())
        check(services("environment=production") == others, "an environment hides only the others")
        check(services("environment=staging&namespace=shop") == staging, "both filters")
        for path, calls in (
            ("cart/operations?environment=production&namespace=", [41]),
            ("api/operations?environment=staging", [1, 1, 1]),
            ("api/operations?environment=", []),
        ):
            found = call(s, "GET", "services/" + path)["operations"]
            check([one["calls"] for one in found] == calls, f"{path}: {found}")
        graph = call(s, "GET", "services/graph?environment=production")
        wanted = {("nginx", "cart||production")}
        for api in "api|shop|production", "api|billing|production":
            wanted |= {("user||production", api), (api, "postgresql||production"), (api, "redis-server")}
        check({(edge["client_id"], edge["server_id"]) for edge in graph["edges"]} == wanted, graph["edges"])
        check({node["id"] for node in graph["nodes"]} == {end for edge in wanted for end in edge}, graph["nodes"])


def test_error_budgets_cover_30_days_beyond_the_sample_limit():
    with Server("--set", "query.samples_max=12000", env=ENV) as s:
        service = 'a "b" {{c}}'
        days = [
            backdated(span("GET /", trace=n + 1, ms=900 if n < 3 else 100), n % 30 * DAY_S + 7200) for n in range(600)
        ]
        call(s, "POST", "/v1/traces", spans_of(service, days))
        # Each day has 720 samples of 100 requests, 36 errors and a counter reset. The first day is outside the period.
        times = list(enumerate(range(31 * DAY_S - 60, 0, -120)))
        requests = 'belfry_service_requests_total{service="shop",environment="%s",outcome="%s"}'
        errors = lambda n: (n % 720 + 1) // 20
        store(s, requests % ("production", "success"), [(ago, (n % 720 + 1) * 100 - errors(n)) for n, ago in times])
        store(s, requests % ("production", "error"), [(ago, errors(n)) for n, ago in times])
        store(s, requests % ("staging", "error"), [(60, 0), (50, 9999)])
        monitor = call(s, "POST", "monitors", {"name": "backup", "type": "heartbeat"})
        store(s, 'belfry_monitor_up{monitor="backup"}', [(20 * DAY_S - 15 * n, int(n >= 216)) for n in range(1000)])
        wait_for(s, "histogram_count(sum(sum_over_time(belfry_service_latency_15m_distribution[31d])))", 600)

        def budget(name, **fields):
            path = urllib.parse.quote(name, safe="")
            call(s, "PUT", "resources/slo/" + path, fields)
            found = call(s, "GET", f"slos/{path}/budget")
            return found["total"], found["bad"], found["remaining_ratio"] and round(found["remaining_ratio"], 6)

        for found, wanted in (
            (
                budget("shop/availability", service="shop", environment="production", objective=99.9),
                (2_160_000, 1080, 0.5),
            ),
            (
                budget("latency", service=service, environment="production", latency_ms="500ms", objective=99),
                (600, 3, 0.5),
            ),
            (budget("uptime", monitor="backup", objective=99.5), (250, 54, 0.75)),
            (budget("no environment", service="shop", objective=99), (0, 0, None)),
            (budget("idle", service="idle", objective=99, alarms=False), (0, 0, None)),
        ):
            check(found == wanted, f"{found}, not {wanted}")
        for field, fields in (
            ("objective", {"service": "a", "objective": 0.999}),
            ("service", {"objective": 99}),
            ("monitor", {"monitor": "absent", "objective": 99}),
        ):
            check(call(s, "PUT", "resources/slo/bad", fields, 400)["errors"][0]["field"] == field, field)
        call(s, "PUT", "monitors/" + monitor["id"], {"name": "renamed", "type": "heartbeat"}, 409)
        call(s, "DELETE", "monitors/" + monitor["id"], status=409)

        alarms = lambda: call(s, "GET", "slos")["slos"][-1]["alarm_definition_ids"]
        fast, slow = alarms()
        call(s, "DELETE", "alarm-definitions/" + fast)
        check(alarms() == [slow], "the list shows a deleted alarm")
        budget("uptime", monitor="backup", objective=99.5)
        check(alarms() == [fast, slow], "saving restores it")
        call(s, "DELETE", "resources/slo/uptime")
        check(slow not in str(call(s, "GET", "alarm-definitions")), "the alarms are deleted with their SLO")
