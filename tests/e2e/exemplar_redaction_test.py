"""Secrets in exemplar labels are redacted before they reach the disk, for every protocol that carries exemplars."""
import base64
import json
import pathlib
import time

from cluster_test import wait
from harness import Server, check, double_field, field, int_field, snappy, varint
from scrape_test import QUIET, Exporter

SECRET = "hunter2x"
IDS = {
    "trace_id": "0af7651916cd43dd8448eb211c80319c",
    "span_id": "4111111111111111",
}  # the span ID is a valid card number
SENT = {**IDS, "url": f"/?access_token={SECRET}", "user": "ann@example.org"}
STORED = {**IDS, "url": "/?access_token=[token]", "user": "[mail]"}
RULES = ("--set", 'span.secrets=["card", "mail", "token"]', "--set", 'span.secrets_kept=[{service = "mailer"}]')


def post(server, path, body, content_type, **headers):
    status, answer, _ = server.request("POST", path, body, {"Content-Type": content_type, **headers})
    check(status in (200, 204), f"{path}: HTTP {status} {answer[:300]!r}")


def remote_write_1(server, name, now_ms, labels=SENT, job="shop"):
    server.write([({"__name__": name, "job": job}, [(now_ms, 1.0)], [(now_ms, 1.0, labels)])])


def remote_write_2(server, name, now_ms):
    symbols = ["", "__name__", name, *(text for pair in SENT.items() for text in pair)]
    references = b"".join(varint(i) for i in range(3, len(symbols)))
    series = field(1, varint(1) + varint(2)) + field(2, double_field(1, 1.0) + int_field(2, now_ms))
    series += field(4, field(1, references) + double_field(2, 1.0) + int_field(3, now_ms))
    body = snappy(b"".join(field(4, text.encode()) for text in symbols) + field(5, series))
    content_type = "application/x-protobuf;proto=io.prometheus.write.v2.Request"
    post(server, "/api/v1/write", body, content_type, **{"Content-Encoding": "snappy"})


def otlp(server, name, now_ms, attributes=None):
    point = {"timeUnixNano": str(now_ms * 10**6), "asDouble": 1}
    attributes = attributes or [{"key": key, "value": {"stringValue": SENT[key]}} for key in ("url", "user")]
    exemplar = {**point, "traceId": IDS["trace_id"], "spanId": IDS["span_id"], "filteredAttributes": attributes}
    metric = {"name": name, "gauge": {"dataPoints": [{**point, "exemplars": [exemplar]}]}}
    body = json.dumps({"resourceMetrics": [{"scopeMetrics": [{"metrics": [metric]}]}]})
    post(server, "/v1/metrics", body, "application/json")


def stored_labels(server, name):
    def read():
        now = time.time()
        found = server.api("query_exemplars", query=name, start=now - 600, end=now + 60)
        return found and found[0]["exemplars"][0]["labels"]

    return wait(f"an exemplar of {name}", read)


def test_exemplar_labels_are_redacted_in_every_protocol():
    labels = ",".join(f'{key}="{value}"' for key, value in SENT.items())
    page = f"# TYPE scraped counter\nscraped_total 1 # {{{labels}}} 1\n# EOF\n"
    headers = {"Content-Type": "application/openmetrics-text; version=1.0.0"}
    with Exporter({"/metrics": lambda request: request.answer(200, page, headers)}) as exporter:
        scrape = ("--set", f'scrape.targets=["127.0.0.1:{exporter.port}"]', "--set", "scrape.interval=1s")
        with Server(*RULES, *scrape, env=QUIET) as server:
            now_ms = int(time.time() * 1000)
            for send in (remote_write_1, remote_write_2, otlp):
                send(server, send.__name__, now_ms)
            for name in ("remote_write_1", "remote_write_2", "otlp", "scraped_total"):
                found = stored_labels(server, name)
                check(found == STORED, f"{name}: {found}")

            raw = {"bytesValue": base64.b64encode(SENT["url"].encode()).decode()}
            otlp(server, "raw", now_ms, [{"key": "raw", "value": raw}])
            found = base64.b64decode(stored_labels(server, "raw")["raw"]).decode()
            check(found == STORED["url"], f"a value of type bytes: {found}")
            otlp(server, "named", now_ms, [{"key": SENT["user"], "value": {"stringValue": "1"}}])
            found = stored_labels(server, "named")
            check(found == {**IDS, "key_mail_": "1"}, f"an attribute name: {found}")

            metas = {"text": {"password": SECRET}, "number": {"card": 5555555555554444}}
            for name, meta in metas.items():
                metric = {"name": name, "timestamp": now_ms, "value": 1, "value_meta": meta}
                post(server, "/monasca/v2.0/metrics", json.dumps(metric), "application/json")
                found = json.dumps(json.loads(stored_labels(server, name)["value_meta"]))
                check("[token]" in found or "[card]" in found, found)

            full = {**IDS, "a": "x" * 55, "password": "p"}  # 128 characters before redaction
            remote_write_1(server, "full", now_ms, full)
            check(stored_labels(server, "full") == {**IDS, "a": full["a"]}, "the exemplar keeps its IDs")
            exempt = {"to": "bob@example.org"}
            remote_write_1(server, "exempt", now_ms, exempt, job="prod/mailer")
            check(stored_labels(server, "exempt") == exempt, "span.secrets_kept applies")

            server.kill()
            on_disk = b"".join(path.read_bytes() for path in pathlib.Path(server.data).rglob("*") if path.is_file())
            check(b"bob@example.org" in on_disk, "the search finds labels in the WAL")
            check(SECRET.encode() not in on_disk and b"ann@" not in on_disk, "a secret is on disk")
            server.start()


def test_exemplar_labels_are_unchanged_without_redaction():
    with Server("--set", "span.redact_credentials=false", env=QUIET) as server:
        remote_write_1(server, "plain", int(time.time() * 1000))
        check(stored_labels(server, "plain") == SENT, "labels are as sent")
