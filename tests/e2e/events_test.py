"""Events and error tracking: each change and each exception is stored once."""
import glob
import itertools
import json
import os
import subprocess
import time
import urllib.parse

from cluster_test import QUIET, wait
from harness import Server, check, until_value
from logs_test import push
from shards_rig import AS_JSON, count_lines, make_span, send_spans

API = "/api/v1/belfry/"
SDK_SHOP = os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "browser", "sdk_shop.mjs")
trace_numbers = itertools.count(1)


def now_ms():
    return time.time_ns() // 10**6


def attributes(pairs):
    return [{"key": key, "value": {"stringValue": value}} for key, value in pairs.items()]


def resource(version):
    pairs = {"service.name": "checkout", "service.version": version, "deployment.environment.name": "production"}
    return {"attributes": attributes(pairs)}


def export(node, version, spans):
    wait(
        "an accepted export",
        lambda: send_spans(node, [{"resource": resource(version), "scopeSpans": [{"spans": spans}]}])[0] == 200,
    )


def serve(node, version, start_ms):
    """A request every second for a minute."""
    export(
        node,
        version,
        [make_span(next(trace_numbers), 1, 0, "GET", (start_ms + i * 1000) * 10**6, 5) for i in range(60)],
    )


def exception(version, *functions, message="'eur'"):
    frames = "".join(f'  File "/srv/{version}/shop.py", line {version[-1]}, in {name}\n' for name in functions)
    stack = f"Traceback (most recent call last):\n{frames}KeyError: 'eur'\n"
    return attributes({"exception.type": "KeyError", "exception.message": message, "exception.stacktrace": stack})


def fail(node, version, function="price"):
    """Records one exception on two nested spans. Returns a function that sends its log record."""
    trace, time_ns = next(trace_numbers), time.time_ns()
    event = lambda *stack: [
        {"name": "exception", "timeUnixNano": str(time_ns), "attributes": exception(version, *stack)}
    ]
    export(
        node,
        version,
        [
            make_span(trace, 2, 1, "price", time_ns, 1, events=event(function)),
            make_span(trace, 1, 0, "GET", time_ns, 2, events=event("pay", function)),
        ],
    )
    record = {
        "timeUnixNano": str(time_ns),
        "severityNumber": 17,
        "traceId": f"{trace:032x}",
        "body": {"stringValue": "failed"},
        "attributes": exception(version, "pay", function, message="eur"),  # as Python's logging handler sends it
    }
    body = json.dumps({"resourceLogs": [{"resource": resource(version), "scopeLogs": [{"logRecords": [record]}]}]})
    return lambda to=node: wait(
        "an accepted log record", lambda: to.request("POST", "/v1/logs", body, AS_JSON)[0] == 200
    )


def read(node, path, tenant="default", **params):
    def attempt():
        status, body, headers = node.request(
            "GET", f"{API}{path}?{urllib.parse.urlencode(params)}", headers={**node.admin(), "X-Scope-OrgID": tenant}
        )
        check(status == 200 or status >= 500, body)
        return status == 200 and "warning" not in headers and json.loads(body)

    return wait(path, attempt)


def titles(node, **params):
    return [event["title"] for event in reversed(read(node, "events", **params)["events"])]


def counts(node, **params):
    return {group["location"]: group["count"] for group in read(node, "errors", **params)["groups"]}


def expect(observe, expected):
    until_value(f"expected {expected}", observe, lambda found: found == expected, 60, pause_s=0.2)


def alerting(node):
    return sorted(
        series["value"][1] for series in node.query('belfry_exception_new{service="checkout",type="KeyError"}')
    )


def test_a_bad_deployment_is_stored_once_across_restarts():
    with Server(env=QUIET) as server:
        start_ms = now_ms() - 600_000
        serve(server, "1.4", start_ms)
        serve(server, "1.5", start_ms + 45_123)
        for function in ("price", "price", "tax"):
            fail(server, "1.5", function)()
        expect(lambda: counts(server), {"price (shop)": 2, "tax (shop)": 1})
        changes = read(server, "events", name="checkout", environment="production")["changes"]
        clock = time.strftime("%H:%M", time.localtime((start_ms + 45_123) // 1000))
        check(
            [one["sentence"] for one in changes]
            == [f"Version 1.5 was deployed at {clock}.", "New exception: KeyError."],
            changes,
        )
        check(changes[0]["time_ms"] == start_ms + 45_123, changes)
        for scope in ({"environment": "staging"}, {"tenant": "other"}, {"name": "check"}):
            check(not titles(server, **scope) and not counts(server, **scope), scope)
        check(count_lines(server, '{service_name=~".+"}') == 3, "users' queries see only their own lines")
        check(b"belfry" not in server.request("GET", "/loki/api/v1/labels")[1], "and only their own labels")
        check(
            server.request("GET", "/loki/api/v1/labels", headers={"X-Scope-OrgID": "belfry/internal"})[0] == 400,
            "a reserved tenant",
        )
        check(sum(row["count"] for row in read(server, "traces/exceptions")["exceptions"]) == 3, "the older route")

        expect(lambda: alerting(server), ["1", "1"])
        price, tax = read(server, "errors")["groups"]
        check(sum(price["trend"]) == 2 and server.request("GET", f"/api/traces/{price['trace_id']}")[0] == 200, price)
        for group, status in ((price, "Resolved"), (tax, "ignored")):
            path, body = f"{API}errors/{group['id']}/status", json.dumps({"status": status})
            check(server.request("PUT", path, body)[0] == 401, "it needs a credential")
            check(
                server.request("PUT", path, body, {**server.admin(), "X-Scope-OrgID": "other"})[0] == 404,
                "another tenant",
            )
            check(server.request("PUT", path, body, server.admin())[0] == 204, status)
        expect(lambda: alerting(server), [])

        fail(server, "1.6")()
        server.kill()
        server.start()
        send_log = fail(server, "1.6", "tax")
        server.stop()
        server.start()
        send_log()
        server.stop()
        server.start()
        expect(lambda: counts(server), {"price (shop)": 3, "tax (shop)": 2})
        expect(lambda: alerting(server), ["2"])
        expect(
            lambda: sorted(titles(server)),
            ["New exception: KeyError"] * 2
            + ["Returning exception: KeyError", "Version 1.5 was deployed", "Version 1.6 was deployed"],
        )
        price = read(server, f"errors/{price['id']}")
        check(
            price["versions"] == ["1.5", "1.6"] and price["status"] == "unresolved" and "in pay" in price["stacktrace"],
            price,
        )
        check(server.request("DELETE", f"{API}errors/{tax['id']}", headers=server.admin())[0] == 204, "a deletion")
        check(counts(server) == {"price (shop)": 3}, "the deleted group is gone")


def test_a_log_deletion_clears_the_examples_of_its_services():
    def throw(service, customer):
        line = f"Error: no account for {customer}\n    at charge (/srv/{service}/pay.js:7:1)"
        check(push(server, {"service_name": service}, [[str(time.time_ns()), line]])[0] == 204, "push")

    def shown():
        details = [read(server, "errors/" + group["id"]) for group in read(server, "errors")["groups"]]
        return sorted(
            name for name in ("Mustermann", "Normal", "Late") if name in str([details, read(server, "events")])
        )

    with Server(env=QUIET) as server:
        throw("shop", "Mustermann")
        throw("billing", "Normal")
        expect(shown, ["Mustermann", "Normal"])
        throw("shop", "Late")  # not yet counted
        query = urllib.parse.urlencode({"query": '{service_name="shop"} |= "no account"', "start": 1})
        check(server.request("POST", "/loki/api/v1/delete?" + query, headers=server.admin())[0] == 204, "delete")
        expect(lambda: sum(group["count"] for group in read(server, "errors")["groups"]), 3)
        expect(shown, ["Normal"])
        server.stop()
        server.start()
        check(shown() == ["Normal"], shown())


def test_a_crash_just_after_a_flush_loses_no_count():
    flushes = [word for store in ("trace", "logs") for word in ("--set", f"{store}.seal_interval=1s")]
    with Server(*flushes, env=QUIET) as server:
        for _ in range(20):
            fail(server, "1.5")()
        wait("the flush", lambda: all(glob.glob(f"{server.data}/{store}/*.mdb") for store in ("traces", "logs")))
        time.sleep(1)  # for the manifest
        server.kill()
        server.start()
        expect(lambda: counts(server), {"price (shop)": 20})


def test_shared_frames_do_not_merge_different_errors():
    driver = "".join(f"\tat redis.clients.Protocol.{name}(Protocol.java:1)\n" for name in ("fail", "parse", "read"))
    reports = {
        "java": ("closed", "Error: closed\n" + driver + "\tat com.shop.Api.NAME(Api.java:1)"),
        "node": ("no NAME", "Error: no NAME\n    at /app/node_modules/pg-pool/index.js:45:11"),
        "go": ("no NAME", "goroutine 1 [running]:\nmain.report()\n\t/app/main.go:4 +0x1"),
        "ruby": ("nil", "/app/shop.rb:1:in `NAME': nil (Error)\n\tfrom /app/shop.rb:4:in `run'"),
        "dotnet": ("failed", "Error: failed\n ---> System.TimeoutException: late\n   at Shop.Api.NAME()"),
    }
    with Server(env=QUIET) as server:
        for service, name in itertools.product(reports, ("cart", "cart", "user")):
            message, stack = (text.replace("NAME", name) for text in reports[service])
            fields = {"exception.type": "Error", "exception.message": message, "exception.stacktrace": stack}
            event, time_ns = {"name": "exception", "attributes": attributes(fields)}, time.time_ns()
            spans = [make_span(next(trace_numbers), 1, 0, "GET", time_ns, 1, events=[event])]
            sender = {"attributes": attributes({"service.name": service})}
            check(send_spans(server, [{"resource": sender, "scopeSpans": [{"spans": spans}]}])[0] == 200, "the span")
            if service in ("ruby", "dotnet"):
                check(push(server, {"app": service}, [[str(time_ns), stack]])[0] == 204, "its copy in a log file")
        expect(
            lambda: {one: [g["count"] for g in read(server, "errors", name=one)["groups"]] for one in reports},
            dict.fromkeys(reports, [2, 1]),
        )


def test_a_copy_without_an_environment_is_not_production():
    with Server(env=QUIET) as server:
        event = {"name": "exception", "attributes": exception("0.1", "draft")}
        spans = [make_span(next(trace_numbers), 1, 0, "GET", time.time_ns(), 1, events=[event])]
        copy = {"attributes": attributes({"service.name": "checkout", "service.version": "0.1"})}
        check(send_spans(server, [{"resource": copy, "scopeSpans": [{"spans": spans}]}])[0] == 200, "the span")
        line = "ERROR failed\njava.io.IOException: closed\n\tat shop.Cart.add(Cart.java:1)"
        check(push(server, {"app": "checkout"}, [[str(time.time_ns()), line]])[0] == 204, "a line of a log file")
        expect(lambda: (len(counts(server)), len(titles(server))), (2, 2))
        production = {"name": "checkout", "environment": "production"}
        expect(lambda: counts(server, **production), {"shop.Cart.add": 1})
        expect(lambda: titles(server, **production), ["New exception: IOException"])


def test_spans_from_before_the_upgrade_have_their_deployments():
    with Server(env={**QUIET, "BELFRY_EVENTS__DETECT": "false"}) as server:
        start_ms = now_ms() - 3 * 86_400_000
        for hour, version in enumerate(("1", "2", "1")):
            serve(server, version, start_ms + hour * 3_600_000)
        server.stop()
        server.env["BELFRY_EVENTS__DETECT"] = "true"
        server.start()
        expect(
            lambda: [
                (one["title"], one["time_ms"] - start_ms)
                for one in read(server, "events", start="now-7d", name="checkout")["events"]
            ],
            [("Rolled back to version 1", 7_200_000), ("Version 2 was deployed", 3_600_000)],
        )


def test_an_sdk_and_log_files_report_exceptions_up_to_the_limit():
    with Server(env={**QUIET, "BELFRY_EVENTS__SERVICE_ERROR_GROUPS_MAX": "3"}) as server:
        lines = [
            "ERROR failed\njava.io.IOException: closed\n\tat shop.Cart.add(Cart.java:1)",
            json.dumps({"level": 50, "err": {"stack": 'TypeError: no "id"\n    at total (/app/cart.js:1:2)'}}),
            "panic: nil map\n\ngoroutine 1 [running]:\nmain.main()\n\t/app/main.go:5 +0x1d",
            "ERROR no stack trace\nbut two lines",
            'Traceback (most recent call last):\n  File "job.py", line 1, in run\nKeyError: 1',
        ]
        check(push(server, {"app": "mixed"}, [[str(time.time_ns()), line] for line in lines])[0] == 204, "the lines")
        subprocess.run(["node", SDK_SHOP, f"http://127.0.0.1:{server.port}"], check=True, timeout=120)
        expect(
            lambda: [(g["type"], g["count"]) for g in read(server, "errors", name="shelf")["groups"]],
            [("RangeError", 2)],
        )
        expect(lambda: counts(server, name="mixed"), {"shop.Cart.add": 1, "total (cart)": 1, "main.main": 1})
        check(read(server, "errors", name="mixed")["ungrouped"] == 1, "the fourth group")
        expect(lambda: "counted but not grouped" in json.dumps(read(server, "status")), True)


def test_metrics_and_edits_become_events():
    with Server(env={**QUIET, "BELFRY_EVENTS__METRIC_INTERVAL": "1s"}) as server:
        now_s = now_ms() // 1000
        series = lambda name, labels, *samples: (
            {"__name__": name, **labels},
            [((now_s - age) * 1000, value) for age, value in samples],
        )
        pod = {"namespace": "shop", "pod": "cart-1", "container": "cart", "service": "kube-state-metrics"}
        status, body = server.write(
            [
                series("node_boot_time_seconds", {"instance": "web-1:9100"}, (1800, 1000), (20, now_s - 50)),
                series("node_boot_time_seconds", {"instance": "jitter:9100"}, (40, 1000), (20, 1001)),
                series("node_boot_time_seconds", {"instance": "new:9100"}, (20, now_s - 50)),
                series("node_vmstat_oom_kill", {"instance": "web-1:9100"}, (90, 7), (20, 0), (10, 1)),
                series("process_start_time_seconds", {"service": "api"}, (40, 1000), (20, now_s - 30)),
                series("kube_pod_container_status_restarts_total", pod, (40, 0), (30, 1), (20, 2)),
                series("kube_pod_container_status_last_terminated_reason", {**pod, "reason": "OOMKilled"}, (20, 1)),
            ]
        )
        check(status == 204, body)
        definition = {"name": "Slow", "language": "promql", "expression": "a > 1", "labels": {"service": "api"}}
        created = json.loads(
            server.request("POST", API + "alarm-definitions", json.dumps(definition), server.admin())[1]
        )
        expect(lambda: titles(server, type="host", name="web-1"), ["The host rebooted", "A process was OOM-killed"])
        expect(
            lambda: titles(server, type="pod", name="cart-1"), ["A container restarted", "A container was OOM-killed"]
        )
        server.stop()
        server.start()
        server.request(
            "PUT",
            f"{API}alarm-definitions/{created['id']}",
            json.dumps({**definition, "expression": "a > 2"}),
            server.admin(),
        )
        expect(lambda: titles(server, name="api"), ["A process restarted", 'Alarm definition "Slow" was changed'])
        check(len(titles(server)) == 6, titles(server))
        check(read(server, "events", kind="reboot")["events"][0]["time_ms"] == (now_s - 50) * 1000, "the boot time")


def test_a_pipeline_posts_events_with_an_ingest_key():
    with Server(env=QUIET) as server:
        key = json.loads(server.request("POST", API + "keys", '{"name":"ci","scope":"ingest"}', server.admin())[1])[
            "key"
        ]
        headers = {"Authorization": "Bearer " + key, "Content-Type": "application/x-www-form-urlencoded"}
        post = lambda body: server.request("POST", API + "events", body.encode(), headers)[:2]
        start_ms = now_ms() - 600_000
        for _ in range(2):
            check(post("service=checkout&version=2&id=41&time=now-9m")[0] == 201, "a form")
        for minute, version in enumerate("123"):
            serve(server, version, start_ms + minute * 70_000)
        deployed = ["Version 2 was deployed", "Version 3 was deployed"]
        expect(lambda: titles(server), deployed)
        check(post('{"service":"checkout","version":"3","url":"https://ci.example/7?a=%"}')[0] == 201, "JSON")
        check(read(server, "events")["events"][0]["url"] == "https://ci.example/7?a=%", "it annotates the detected one")
        check(post('{"title":"Überweisungen paused","kind":"Config"}')[0] == 201, "without an entity")
        expect(lambda: titles(server, name="checkout", environment="production"), deployed + ["Überweisungen paused"])
        check(read(server, "events", limit=2)["truncated"], "the limit is visible")
        for body, cause in (
            ("service=a", "title"),
            ("title=a&sevrice=b", "sevrice"),
            ("title=a&service=", "service is empty"),
            ("title=a&kind=party", "deployment"),
            ("title=a&url=javascript:1", "http"),
            ("title=a&time=now-400d", "retention"),
            ('{"service":"a","version":1.10}', "string"),
            ("title=" + "x" * 300, "256"),
        ):
            status, text = post(body)
            check(status == 400 and cause in text.decode(), (body, status, text))
        check(server.request("GET", API + "events", headers=headers)[0] == 403, "an ingest key cannot read")
