"""OTLP trace ingestion, TraceQL, the Jaeger API and span metrics."""
import random
import time

from harness import check

from .clients import API, Workload

SERVICES = ("web", "cart", "ledger")
TRACEQL = [
    "{ status = error }",
    '{ resource.service.name = "cart" && duration > 5ms }',
    '{ span.route =~ "/items/.*" } | count() > 1',
    '{ resource.service.name = "web" } >> { resource.service.name = "ledger" }',
]
LISTS = [
    "/jaeger/api/services",
    "/jaeger/api/services/cart/operations",
    "/jaeger/api/traces?service=web&limit=20",
    "/tempo/api/v2/search/tags",
    "/tempo/api/v2/search/tag/span.route/values",
    API + "services",
    API + "services/graph",
]


def attributes(values):
    return [{"key": key, "value": {"stringValue": value}} for key, value in values.items()]


def resource_spans(trace, depth, i):
    """The span of one service. Its parent is the span of the previous service."""
    end_ns = time.time_ns()
    span = {
        "traceId": trace,
        "spanId": f"{depth + 1:016x}",
        "parentSpanId": f"{depth:016x}" if depth else "",
        "name": f"operation {i % 5}",
        "kind": 2,
        "startTimeUnixNano": str(end_ns - (i % 20 + 1) * 1_000_000),
        "endTimeUnixNano": str(end_ns),
        "attributes": attributes({"route": f"/items/{i % 50}"}),
        "events": [{"timeUnixNano": str(end_ns), "name": "done"}],
        "status": {"code": 2} if i % 7 == 0 else {},
    }
    return {
        "resource": {"attributes": attributes({"service.name": SERVICES[depth]})},
        "scopeSpans": [{"spans": [span]}],
    }


class Traces(Workload):
    def __init__(self, clients):
        super().__init__(clients)
        self.acknowledged = []  # trace IDs

    def jobs(self):
        return [(self.export, 0.05), (self.search, 0.02), (self.read, 0.02)]

    def export(self, i):
        """Sends a trace in two requests, so that a flush can split it across files."""
        trace = f"{random.getrandbits(127) | 1 << 127:032x}"
        for depths in ((2, 1), (0,)):
            answer = self.ask("POST", "/v1/traces", {"resourceSpans": [resource_spans(trace, d, i) for d in depths]})
            check(not answer.get("partialSuccess"), f"spans were rejected: {answer}")
        self.acknowledged.append(trace)

    def search(self, i):
        now = int(time.time())
        window = {"start": now - 60, "end": now + 1}
        if i % 4:
            self.ask("GET", "/tempo/api/search", q=random.choice(TRACEQL), limit=20, **window)
        else:
            query = "{} | rate() by (resource.service.name)"
            self.ask("GET", "/tempo/api/metrics/query_range", q=query, step="5s", **window)

    def read(self, _):
        self.ask("GET", random.choice(LISTS))
        if self.acknowledged:
            trace = random.choice(self.acknowledged)
            if self.clients.is_cluster:  # reads may be stale during a failover
                self.ask("GET", "/jaeger/api/traces/" + trace, allow=(404,))
            else:
                self.check_trace(trace)

    def check_trace(self, trace, node=None):
        spans = self.ask("GET", "/jaeger/api/traces/" + trace, node=node)["data"][0]["spans"]
        check(len(spans) == len(SERVICES), f"trace {trace} has {len(spans)} spans instead of {len(SERVICES)}")

    def verify(self, node):
        check(self.acknowledged, "no traces were acknowledged")
        for trace in self.acknowledged:
            self.check_trace(trace, node)
