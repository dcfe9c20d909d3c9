"""TraceQL over 7.4 million spans from 7 days (BELFRY=path). Each query is timed after a start, then without the result cache."""
import random
import struct

from scans import DAY, SECOND_NS, post, run  # also makes the harness importable
from harness import field, int_field

DAYS = 7
SERVICES = ["frontend", "payment"] + [f"service-{i}" for i in range(18)]
TRACE_SPANS = 10
REQUEST_TRACES = 100
rng = random.Random(1)


def attributes(number, pairs):
    def encoded(value):
        return field(1, value.encode()) if isinstance(value, str) else int_field(3, value)

    return b"".join(field(number, field(1, key.encode()) + field(2, encoded(value))) for key, value in pairs.items())


def span_details(service):
    """The fields of an OTLP span other than its IDs and times."""
    operation, failed = rng.randrange(8), rng.random() < 0.02
    pairs = {"user.id": f"u-{rng.randrange(50_000)}", "thread.id": rng.randrange(64), "server.address": service}
    if operation < 4:
        pairs["http.route"] = f"/api/v1/{service}/{{id}}/op{operation}"
        pairs["url.path"] = f"/api/v1/{service}/{rng.randrange(100_000)}/op{operation}"
        pairs["http.response.status_code"] = 500 if failed else 200
        pairs["http.response.body.size"] = rng.randrange(90_000)
    else:
        pairs["rpc.method"] = f"Op{operation}"
        pairs["network.peer.address"] = f"10.4.{rng.randrange(16)}.{rng.randrange(250)}"
    status = field(15, int_field(3, 2)) if failed else b""
    return field(5, f"op{operation}".encode()) + int_field(6, 2) + attributes(9, pairs) + status


def load(server, scale, end, days=DAYS):
    details = [[span_details(service) for _ in range(4_000)] for service in SERVICES]
    resources = [field(1, attributes(1, {"service.name": s, "k8s.pod.name": s + "-0"})) for s in SERVICES]
    count = max(1, round(scale * 7_400_000 / TRACE_SPANS / REQUEST_TRACES))
    start_ns = (end - days * DAY) * SECOND_NS
    gap_ns = (days * DAY - 60) * SECOND_NS // (count * REQUEST_TRACES)
    for _ in range(count):
        spans = [[] for _ in SERVICES]
        for _ in range(REQUEST_TRACES):
            start_ns += gap_ns
            trace, parent, service, time_ns = field(1, rng.randbytes(16)), b"", 0, start_ns
            for _ in range(TRACE_SPANS):
                span_id = rng.randbytes(8)
                times = struct.pack("<BQBQ", 7 << 3 | 1, time_ns, 8 << 3 | 1, time_ns + int(rng.lognormvariate(16, 1)))
                spans[service].append(
                    field(2, trace + field(2, span_id) + parent + times + rng.choice(details[service]))
                )
                parent, time_ns = field(4, span_id), time_ns + rng.getrandbits(21)
                service = (service + rng.getrandbits(2)) % len(SERVICES)
        body = b"".join(field(1, resource + field(2, b"".join(own))) for resource, own in zip(resources, spans) if own)
        post(server, "/v1/traces", body, "application/x-protobuf")
    return count * REQUEST_TRACES * TRACE_SPANS


def requests(end, items):
    week = {"start": end - DAYS * DAY, "end": end}

    def search(query, traces):
        return "/tempo/api/search", {"q": query, **week}, lambda answer: len(answer["traces"]) == traces

    def chart(query, spans=None):
        def verify(answer):
            total = sum(sample["value"] for series in answer["series"] for sample in series["samples"])
            return round(total * 3600) == spans if spans else total > 0

        return "/tempo/api/metrics/query_range", {"q": query, "step": "1h", **week}, verify

    for days in 1, 3, DAYS:
        within = {"start": end - days * DAY, "end": end}
        yield f"services, {days} d", 300, "/api/v1/belfry/services", within, lambda answer: len(
            answer["services"]
        ) == 20
    yield "rate by service", 300, *chart("{} | rate() by (resource.service.name)", items)
    yield "regular expression", 1000, *search('{span.url.path=~".*/refund/.*"}', 0)
    yield "regular expression without a literal", 1000, *search('{span.url.path=~".*[xy]{3}.*"}', 0)
    yield "newest 20 of a service", None, *search('{resource.service.name="payment"}', 20)
    yield "absent user", None, *search('{span.user.id="u-none"}', 0)
    yield "absent number", None, *search("{span.http.response.status_code > 500}", 0)
    yield "absent alternatives", None, *search('{span.thread.id > 64 || name = "none"}', 0)
    yield "rate of root spans", None, *chart("{nestedSetParent < 0} | rate()", items // TRACE_SPANS)
    p99 = '{resource.service.name="payment"} | quantile_over_time(duration, .99) by (span.http.route)'
    yield "p99 by route", None, *chart(p99)


if __name__ == "__main__":
    run("traces", __doc__, load, requests)
