"""Each route limits its body before reading it, and what a body is decoded into is charged to the memory budget."""
import gzip
import json

from body_floods_test import API, limit_of, send, small_server
from harness import Server, check
from worst_bodies import JSON, OTLP_LOGS, OTLP_TRACES, items

KIB, MIB = 1 << 10, 1 << 20


def test_limits_fit_the_routes():
    with Server("--set", "catalog.dashboard_bytes_max=3MiB") as server:
        for method, path, limit in [
            ("POST", API + "login", 64 * KIB),
            ("POST", API + "silences", MIB),
            ("POST", API + "dashboards", 6 * MIB),
            ("POST", "/api/v1/query", 4 * MIB),
            ("POST", API + "resources/apply", 16 * MIB),
            ("POST", "/v1/traces", 64 * MIB),
            ("POST", "/api/v1/import/prometheus", None),
        ]:
            found = limit_of(server, method, path)
            check(found == limit, f"{path} has the limit {found}")
        status, _ = send(
            server, "POST", API + "silences", {"Content-Encoding": "gzip"}, gzip.compress(b" " * (MIB + 1))
        )
        check(status == 413, f"a compressed body beyond the limit: HTTP {status}")


def test_yaml_aliases_are_limited():
    with Server() as server:
        text = b"a: &a %s\nb: [%s]\n" % (b"x" * 100_000, b"*a," * 20_000)
        status, response, _ = server.request("PUT", API + "routing", text, server.admin())
        check(status in (400, 422) and b"aliases expand" in response, f"HTTP {status} {response[:300]}")


def test_bodies_that_cannot_fit_are_too_large():
    with small_server() as server:
        for path, (kind, shape), size in [
            (API + "resources/apply", (JSON, items(b"[]")), 8 * MIB),
            ("/v1/traces", OTLP_TRACES[0], 4 * MIB),
            ("/v1/logs", OTLP_LOGS[1], 100 * KIB),
        ]:
            status, response, _ = server.request("POST", path, shape(size), {**server.admin(), "Content-Type": kind})
            check(status == 413 and b"this server's memory" in response, f"{path}: HTTP {status} {response[:300]}")
        lines = json.dumps({"streams": [{"stream": {"app": "shop"}, "values": [["0", "x" * 200]] * 20_000}]})
        status, response, _ = server.request("POST", "/loki/api/v1/push", lines, {"Content-Type": JSON})
        check(status == 204, f"an ordinary batch: HTTP {status} {response[:300]}")
