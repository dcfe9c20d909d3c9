"""One service that sends too many spans harms no other."""
import json
import random
import time

from harness import Server, check

ENV = {"BELFRY_HOST__ENABLED": "false", "BELFRY_SELF__ENABLED": "false"}


def request_of(service, count):
    spans = [
        {
            "traceId": f"{random.getrandbits(128) | 1:032x}",
            "spanId": f"{random.getrandbits(64) | 1:016x}",
            "name": "x",
            "startTimeUnixNano": str(time.time_ns()),
            "endTimeUnixNano": str(time.time_ns()),
        }
        for _ in range(count)
    ]
    resource = {"attributes": [{"key": "service.name", "value": {"stringValue": service}}]}
    return json.dumps({"resourceSpans": [{"resource": resource, "scopeSpans": [{"spans": spans}]}]})


def test_a_service_that_sends_too_much_harms_no_other():
    limits = '[{service = "loud", spans = "10"}, {service = "many", spans = "10", beyond = "thin"}]'
    with Server("--set", "span.limits=" + limits, env=ENV) as server:

        def post(service, count):
            headers = {"Content-Type": "application/json"}
            status, body, _ = server.request("POST", "/v1/traces", request_of(service, count), headers)
            check(status == 200, f"{service}: HTTP {status} {body[:300]!r}")
            return json.loads(body).get("partialSuccess", {})

        loud = post("loud", 500)
        check(int(loud["rejectedSpans"]) == 400 and "span.limits" in loud["errorMessage"], f"refused: {loud}")
        check(post("quiet", 5000) == {}, "others are taken whole")
        check(post("many", 5000) == {}, "sampling is no error")
        check(server.counter("belfry_ingest_spans_refused_total", reason="over_limit") == 400, "counted by reason")
        left_out = server.counter("belfry_ingest_spans_left_out_total")
        check(4000 < left_out < 4900, f"left out: {left_out}")
        status = json.loads(server.request("GET", "/api/v1/belfry/status")[1])
        keys = [limit["key"] for limit in status["limits"]]
        check("span.limits: loud" in keys and "span.limits: quiet" not in keys, f"limits: {keys}")
