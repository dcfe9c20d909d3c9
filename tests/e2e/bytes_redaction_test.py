"""Secrets in OTLP values of the type bytes are redacted, although Belfry stores or shows those values in Base64."""
import base64
import json
import time

from cluster_test import wait
from exemplar_redaction_test import post
from harness import Server, check
from scrape_test import QUIET

RULES = ("--set", 'span.secrets=["token"]')
TRACE_ID = "0af7651916cd43dd8448eb211c80319c"
SENT = base64.b64encode(b"\xff password=hunter2x").decode()
REDACTED = base64.b64encode(b"\xff password=[token]").decode()
HARMLESS = base64.b64encode(b"\x00\xff\x01 harmless").decode()
VALUES = {
    "plain": {"bytesValue": SENT},
    "array": {"arrayValue": {"values": [{"bytesValue": SENT}]}},
    "map": {"kvlistValue": {"values": [{"key": "inner", "value": {"bytesValue": SENT}}]}},
}
ATTRIBUTES = [{"key": key, "value": value} for key, value in VALUES.items()]
ATTRIBUTES.append({"key": "other", "value": {"arrayValue": {"values": [{"bytesValue": HARMLESS}]}}})


def send_logs(server):
    now = str(time.time_ns())
    records = [{"timeUnixNano": now, "body": body} for body in VALUES.values()]
    records[0]["attributes"] = ATTRIBUTES
    body = {"resourceLogs": [{"scopeLogs": [{"logRecords": records}]}]}
    post(server, "/v1/logs", json.dumps(body), "application/json")
    return read(server, "/loki/api/v1/query_range?query=%7B%7D")


def send_span(server):
    now = str(time.time_ns())
    span = {"traceId": TRACE_ID, "spanId": TRACE_ID[:16], "startTimeUnixNano": now, "endTimeUnixNano": now}
    body = {"resourceSpans": [{"scopeSpans": [{"spans": [{**span, "name": "call", "attributes": ATTRIBUTES}]}]}]}
    post(server, "/v1/traces", json.dumps(body), "application/json")
    return read(server, f"/api/v1/belfry/traces/{TRACE_ID}?format=otlp")


def read(server, path):
    def stored():
        text = server.request("GET", path)[1].decode()
        return HARMLESS in text and text

    return wait(f"the harmless bytes in {path}", stored)


def test_bytes_are_redacted_in_logs():
    with Server(*RULES, env=QUIET) as server:
        text = send_logs(server)
        check(SENT not in text and text.count(REDACTED) == 2 * len(VALUES), text)


def test_bytes_are_redacted_in_spans():
    with Server(*RULES, env=QUIET) as server:
        text = send_span(server)
        check(SENT not in text and text.count(REDACTED) == len(VALUES), text)


def test_bytes_are_unchanged_without_redaction():
    with Server("--set", "span.redact_credentials=false", env=QUIET) as server:
        check(send_logs(server).count(SENT) == 2 * len(VALUES), "logs are as sent")
        check(send_span(server).count(SENT) == len(VALUES), "spans are as sent")
