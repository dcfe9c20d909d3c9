"""Drills: services that only send spans with OpenTelemetry's SDK are deployed, slow down and disappear."""
import contextlib
import json
import os
import re
import subprocess

from drill_rig import URL, drill
from harness import check

PROGRAM = os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "clients", "otel-traces", "services.mjs")
ERRORS, LATENCY, GONE = "Service error rate jumped", "Service latency jumped", "Service has disappeared"


@contextlib.contextmanager
def running(site, **services):
    """Yields `services`, which the drill changes. `rate` is in requests per second."""
    site.install("host.enabled=false", "self.enabled=false", agent=False, warm_up_s=0)
    with subprocess.Popen(["node", PROGRAM, URL], stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True) as sdk:
        period = {"to_ms": site.clock.now() * 1000}

        def send():
            period.update(from_ms=period["to_ms"], to_ms=site.clock.now() * 1000)
            print(json.dumps({**period, "services": services}), file=sdk.stdin, flush=True)
            check(sdk.stdout.readline() == "sent\n", "the SDK could not export")

        site.routines["sdk"] = send
        yield services


def alarm_of(site, name, service, environment="production"):
    alarms = site.call("GET", f"alarms?entity_type=service&entity={service}&environment={environment}")["alarms"]
    (alarm,) = (one for one in alarms if one["name"] == name)
    return alarm


@drill(step_s=5)
def test_a_bad_deployment_of_a_young_service(site):
    staging = {"name": "checkout", "environment": "staging", "rate": 1}
    with running(site, web={"rate": 3, "calls": "checkout"}, checkout={}, staging=staging) as services:
        site.stay_silent(150)
        services["checkout"] = {"version": "1.5.0", "errors": 0.16}
        facts = (
            r"checkout \(production\): 16 % of requests fail\. "
            r"Version 1\.5\.0 was deployed at \d\d:\d\d[^.]*\. New exception: KeyError\."
        )
        site.expect({"Service error rate jumped": facts})
        site.stay_silent(120)
        alarm = alarm_of(site, ERRORS, "checkout")
        check(re.fullmatch(facts, alarm["summary"]), alarm)
        check(alarm_of(site, ERRORS, "web")["covered_by"]["id"] == alarm["id"], "the caller's alarm names its cause")
        check(alarm_of(site, ERRORS, "checkout", "staging")["state"] == "OK", "staging is healthy")
        services["checkout"] = {}
        site.expect_resolved(ERRORS)


@drill(step_s=5)
def test_a_latency_jump_outlasts_its_baseline_and_a_restart(site):
    with running(site, web={"rate": 1, "calls": "search"}, search={"latency_ms": 300}) as services:
        site.stay_silent(120)
        services["search"] = {"latency_ms": 2400}
        site.expect({"Service latency jumped": r"search \(production\): p95 latency is 2\.\d s"})
        site.stay_silent(360)
        site.server.stop()
        site.server.start(60)
        site.stay_silent(200)
        services["search"] = {"latency_ms": 300}
        site.expect_resolved(LATENCY)


@drill(step_s=5)
def test_a_service_disappears_between_its_caller_and_its_callee(site):
    with running(site, web={"rate": 1, "calls": "payment"}, payment={"calls": "ledger"}, ledger={}) as services:
        services["mail"] = {"rate": 1, "environment": ""}
        site.stay_silent(270)
        services["mail"] = {"rate": 1}  # gaining an environment is no outage
        payment = services.pop("payment")
        site.expect({"Service has disappeared": r"payment \(production\): it has stopped reporting"})
        site.stay_silent(200)
        services["payment"] = payment
        site.expect_resolved(GONE)


@drill(step_s=5)
def test_a_healthy_deployment_low_traffic_and_batch_jobs_stay_silent(site):
    admin, job = {"rate": 0.05, "errors": 0.5}, {"rate": 1, "kind": "INTERNAL"}
    with running(site, shop={"rate": 2}, admin=admin, export=job) as services:
        site.stay_silent(210)
        # A restart: some requests fail, none is served, and the first ones are slow.
        for seconds, state in (10, {"errors": 1}), (30, {"rate": 0}), (30, {"version": "1.5.0", "latency_ms": 900}):
            services["shop"] = {"rate": 2, **state}
            site.stay_silent(seconds)
        services.update(shop={"rate": 2, "version": "1.5.0"}, mailer={"rate": 3, "errors": 0.3, "kind": "CONSUMER"})
        site.stay_silent(45)
        del services["mailer"], services["export"], services["admin"]
        site.stay_silent(300)
        check(
            [alarm_of(site, name, "shop")["state"] for name in (ERRORS, LATENCY, GONE)] == ["OK"] * 3, "it is watched"
        )
