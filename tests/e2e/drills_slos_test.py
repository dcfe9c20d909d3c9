"""Drills: a service and an uptime monitor burn their error budgets."""
import itertools
import time

from drill_rig import drill
from harness import check
from registry_test import apply
from service_metrics_test import backdated, spans_of
from trends_test import span

AVAILABILITY, LATENCY, UPTIME = (f"SLO {name}: fast burn" for name in ("availability", "latency", "uptime"))
ONLY_SLOS = "route: {receiver: chat, group_by: [alertname], group_wait: 10s, group_interval: 30s, routes: [{receiver: none, matchers: ['slo=\"\"']}]}\nreceivers: [{name: none}]\n"


@drill(step_s=5)
def test_burning_an_error_budget_sends_one_message_and_single_failures_none(site):
    site.install("host.enabled=false", "self.enabled=false", agent=False, warm_up_s=0)
    site.call("PUT", "routing", ONLY_SLOS)
    ping = site.call("POST", "monitors", {"name": "backup", "type": "heartbeat"})["status"]["ping_path"]
    site.call("POST", ping)
    checkout = {"service": "checkout", "environment": "production", "objective": 99.9}
    site.call("PUT", "resources/slo/availability", checkout)
    site.call("PUT", "resources/slo/latency", {**checkout, "latency_ms": 500})
    site.call("PUT", "resources/slo/uptime", {"monitor": "backup", "objective": 99.5})
    fast = next(one for one in site.call("GET", "alarm-definitions")["definitions"] if one["name"] == AVAILABILITY)
    check("1.44 % over both 1h and 5m, or 0.6 % over both 6h and 30m" in fast["description"], fast["description"])
    traces = itertools.count(1)

    def send(count, environment="production", **outcome):
        offset_s = int(time.time() - site.clock.now())
        spans = [backdated(span("POST /pay", trace=next(traces), **outcome), offset_s) for _ in range(count)]
        site.call("POST", "/v1/traces", spans_of("checkout", spans, environment))

    site.routines["requests"] = lambda: send(1)
    send(2, error=True, ms=900)
    send(8, "staging", error=True, ms=900)
    site.stay_silent(200)

    def warnings(**fields):
        resources = [{"kind": "slo", "name": "typo", **checkout, **fields}]
        return [one["message"] for one in apply(site.server, resources, dry_run=True)["warnings"]]

    check(not warnings(), warnings())
    check("no requests matched service chekout" in warnings(service="chekout")[0], "a misspelled service")
    check("environment 'production'" in warnings(environment="prod")[0], "a misspelled environment")
    site.call("POST", "events", {"service": "checkout", "environment": "production", "version": "1.5.0"})
    send(8, error=True, ms=900)
    site.call("POST", ping + "/fail")
    burning = r"checkout \(production\) is burning its error budget fast: [\d.]+ ?% of recent requests "
    site.expect(
        {
            AVAILABILITY: burning + r"failed\. Version 1\.5\.0 was",
            LATENCY: burning + "took over 500ms",
            UPTIME: "backup is burning its error budget fast: it was recently down",
        },
        within_s=400,
    )
    send(3000)
    site.expect_resolved(AVAILABILITY, LATENCY)


@drill(step_s=10)
def test_unknown_outcomes_neither_burn_a_budget_nor_resolve_its_alarm(site):
    site.install("host.enabled=false", "self.enabled=false", agent=False, warm_up_s=0)
    site.call("PUT", "routing", ONLY_SLOS)
    site.call("PUT", "resources/slo/availability", {"service": "pay", "objective": 95})
    totals = {"success": 0, "error": 0, "unknown": 0}

    def serve(**counts):
        def send():
            for outcome, count in counts.items():
                totals[outcome] += count
            now_ms = int(site.clock.now() * 1000)
            lines = [
                f'belfry_service_requests_total{{service="pay",outcome="{outcome}"}} {total} {now_ms}'
                for outcome, total in totals.items()
            ]
            site.call("POST", "/api/v1/import/prometheus", "\n".join(lines))

        site.routines["requests"] = send

    serve(unknown=99, error=1)  # only timeouts are visible
    site.stay_silent(300)
    serve(error=2000)
    site.expect({AVAILABILITY: "pay is burning its error budget fast"}, within_s=400)
    serve(unknown=1_000_000, success=10)
    site.stay_silent(600)
    serve(success=100_000_000)
    site.expect_resolved(AVAILABILITY, within_s=600)
