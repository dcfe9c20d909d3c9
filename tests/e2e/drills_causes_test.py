"""Drills: a real application breaks, and its alarm arrives with the cause."""
import contextlib
import os
import re
import resource
import socket
import subprocess
import urllib.parse

from drill_rig import UNREADABLE, drill
from drill_shop import prioritize, running_shop
from harness import check

ERRORS, LATENCY = "Service error rate jumped", "Service latency jumped"


def check_evidence(site, evidence):
    """Its query has results in the time range of its link."""
    start_ms, end_ms = map(int, re.search(r"[?&]t=(\d+)\.\.(\d+)", evidence["path"]).groups())
    times, query = {"start": start_ms // 1000, "end": end_ms // 1000 + 1}, evidence["query"]
    get = lambda path, **fields: site.call("GET", f"{path}?{urllib.parse.urlencode({**times, **fields})}")
    if evidence["language"] == "promql":
        found = get("/api/v1/query_range", query=query, step=15)["data"]["result"]
    elif evidence["language"] == "events":
        found = get("events", **dict(field.split("=") for field in query.split()))["events"]
    elif re.search(r"\| *(rate|\w+_over_time)\(", query):
        found = get("/api/metrics/query_range", q=query, step="15s")["series"]
    else:
        found = get("/api/search", q=query)["traces"]
    check(found, f"no results: {evidence}")


def check_report(site, report, entity, sentence):
    causes = [
        (f"{one['entity']['kind']} {one['entity']['name']}", one["confidence"], one["summary"])
        for one in report["causes"]
    ]
    if os.environ.get("DRILL_VERBOSE"):
        print(*causes, "", sep="\n")
    check(causes and causes[0][0] == entity and causes[0][1] >= 0.5 and re.search(sentence, causes[0][2]), causes)
    for evidence in report["causes"][0]["evidence"]:
        check_evidence(site, evidence)


def expect_cause(site, alarm_name, entity, sentence):
    """The notification, the analysis stored with its alarm, and one for the frontend must agree. Returns the last."""
    began, messages = site.clock.now(), []
    while not (sent := [text for text in messages if f"Alarm: {alarm_name} (" in text and "[FIRING" in text]):
        check(site.clock.now() < began + 600, f"no '{alarm_name}': {messages}")
        messages += site.take(1, 600)
    report = site.call("POST", "/api/v1/insights", {"start": began, "scope": {"service": "frontend"}})
    check_report(site, report, entity, sentence)
    alarm_id = re.search(r"/alarms\b.*?([0-9a-f-]{36})", sent[0])[1]
    check_report(site, site.call("GET", f"alarms/{alarm_id}/insights")["analyses"][0]["report"], entity, sentence)
    line = re.search("Likely cause: .*", sent[0])
    check(line and re.search(sentence, line[0]) and not UNREADABLE.search(line[0]), sent[0])
    return report


@drill(step_s=5)
def test_a_bad_deployment_is_blamed_and_a_newer_harmless_one_is_not(site):
    with running_shop(site) as shop:
        shop.deploy(payments="2.0.0")
        site.run(20)
        shop.deploy(checkout="1.1.0")
        report = expect_cause(site, ERRORS, "service payments", r"Version 2\.0\.0 of payments was deployed.* fail")
        check(site.call("GET", "events?service=checkout&kind=deployment")["events"], "the harmless one was not seen")
        check(all(other["confidence"] < 0.5 for other in report["causes"][1:]), report)


@drill(step_s=5)
def test_a_slow_database_is_blamed_instead_of_its_callers(site):
    with running_shop(site) as shop, socket.create_connection(("127.0.0.1", 6379), timeout=60) as redis:
        pause_ms = round(shop.alarming_latency_s() * 1000)

        @contextlib.contextmanager
        def block_writes():
            redis.sendall(f"CLIENT PAUSE {pause_ms} WRITE\r\n".encode())
            check(redis.recv(100) == b"+OK\r\n", "Redis did not pause")
            yield

        shop.fault = block_writes
        expect_cause(site, LATENCY, "dependency redis", r"redis.* m?s\b")


@drill(step_s=5)
def test_a_dead_host_is_blamed_instead_of_its_service(site):
    with running_shop(site) as shop:
        site.agent.kill()
        shop.kill("payments")
        expect_cause(site, "Host is down", "host web-1", "Host web-1 has stopped sending metrics")


@drill(step_s=5)
def test_a_full_disk_is_blamed_instead_of_the_service_that_cannot_write(site):
    with running_shop(site):
        site.host.fill("/srv")
        expect_cause(site, ERRORS, "host web-1", "Disk space usage of /srv on web-1 is 100 %")


@drill(step_s=5)
def test_a_noisy_neighbor_is_blamed_instead_of_the_service_that_it_starves(site):
    """The neighbor competes for the service's core during requests. The host's /proc also counts skipped time as busy."""
    with running_shop(site) as shop:
        victim, cores = shop.services["payments"].pid, os.sched_getaffinity(0)

        @contextlib.contextmanager
        def compete():
            with subprocess.Popen(["sha256sum", "/dev/zero"]) as neighbor:
                try:
                    resource.prlimit(neighbor.pid, resource.RLIMIT_CPU, (10, 10))
                    for pid in victim, neighbor.pid:
                        os.sched_setaffinity(pid, {max(cores)})
                    os.setpriority(os.PRIO_PROCESS, victim, 16)
                    yield
                finally:
                    neighbor.kill()
            prioritize(victim)

        shop.fault, site.host.rates = compete, {"user": 100, "sha256sum": 98}
        site.host.programs.append("sha256sum")
        expect_cause(site, LATENCY, "host web-1", "CPU utilization of web-1 is 100 %.* process sha256sum uses")
