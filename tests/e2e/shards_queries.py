"""The same telemetry and the same queries for a sharded cluster and for a single node, which is the reference."""
import json
import math
import random
import time

from harness import check
from logs_test import push
from shards_rig import get, make_span, send_spans
from trace_queries_test import attribute, resource

NOW_S = int(time.time()) // 60 * 60
FROM_S = NOW_S - 1200
TRACEQL_END_S = NOW_S - NOW_S % 300 - 60  # within the last complete step; the next could end between two requests
TRACES = 60

PROMQL = (
    "load",
    "sum by (zone) (rate(requests_total[5m]))",
    "topk(3, avg_over_time(load[10m]))",
    "quantile(0.9, load) / on() group_left count(load)",
    "histogram_quantile(0.5, rate(latency[5m]))",
    "absent(missing)",
    "avg without (host) (load * 2) / max by (zone) (-load) - min(delta(load[3m]))",
    "count(load > 0.5) + group(load)",
    "sum(rate(load[5m]))",
    "sum(rate(latency[5m]))",
    'sum({__name__=~"latency|load"})',
    "max_over_time(sum(load)[5m:1m])",
    "timestamp(load offset 2m)",
)
LOGQL = (
    'sum by (app) (count_over_time({app=~".+"}[2m]))',
    'sum(bytes_over_time({app=~".+"} |= "user=u1"[5m]))',
    'sum by (detected_level) (count_over_time({app=~".+"}[5m]))',
    'sum by (user) (count_over_time({app=~".+"} | logfmt | took > 50 [5m]))',
    'avg by (app) (avg_over_time({app=~".+"} | logfmt | unwrap took [5m]))',
    'quantile_over_time(0.9, {app=~".+"} | logfmt | unwrap took [5m]) by (user)',
    'max by (user) (max_over_time({app=~".+"} | logfmt | unwrap took [5m]))',
    'count(rate({app=~".+"} | logfmt | keep user [3m] offset 1m))',
    'absent_over_time({app=~"a[12]"} | logfmt | took > 90 [1m])',
    '{app=~".+"} |~ "took=9." | logfmt | line_format "{{.user}}"',
    '{app=~".+"}',
)
TRACEQL = ("{}", "{ status = error }", '{ name = "GET /" } > { span.items > 5 }', "{ duration > 60ms } | count() > 0")
TRACEQL_METRICS = (
    "{} | count_over_time() by(name)",
    "{} | quantile_over_time(duration, 0.5, 0.9) by(name)",
    "{} | histogram_over_time(duration)",
    "({ status = error } | rate()) / ({} | avg_over_time(span.items))",
)


def send_telemetry(nodes, half):
    """The first or second half of every series, stream and trace."""
    rng = random.Random(half)
    times_s = range(FROM_S + 600 * half, FROM_S + 600 * (half + 1), 20)
    series = []
    for host in range(20):
        labels = {"host": f"h{host}", "zone": f"z{host % 3}"}
        exemplar = [(times_s[1] * 1000, 1.5, {"trace_id": f"{host + 1:032x}"})]
        series.append(({"__name__": "load", **labels}, [(t * 1000, rng.random()) for t in times_s]))
        series.append(({"__name__": "requests_total", **labels}, [(t * 1000, t * host) for t in times_s], exemplar))
    series.append(
        ({"__name__": "latency"}, [(t * 1000, (t - FROM_S, [t - FROM_S, 2 * (t - FROM_S)])) for t in times_s])
    )
    series.append(({"__name__": "load", "host": "too_old"}, [(1000, 1)]))
    status, body = nodes[0].write(series)
    check(status == 400 and b"retention" in body, f"one sample is rejected: HTTP {status} {body!r}")
    for app in range(9):
        text = "level={} user=u{} took={}"
        lines = [
            [
                str(t * 10**9 + app + 1),
                text.format(rng.choice(["info", "error"]), rng.randrange(3), rng.randrange(100)),
            ]
            for t in times_s
        ]
        for _ in range(2):  # a retry
            check(push(nodes[app % len(nodes)], {"app": f"a{app}"}, lines)[0] == 204, "lines are accepted")
    web, cart = [], []
    for trace in range(1 + half, TRACES + 1, 2):
        start_ns = (FROM_S + 15 * trace) * 10**9
        status, items = {"code": rng.choice([0, 0, 2])}, [attribute("items", rng.randrange(9))]
        web.append(make_span(trace, 1, 0, "GET /", start_ns, rng.randrange(100), kind=2))
        cart.append(make_span(trace, 2, 1, "add", start_ns + 1, 5, kind=2, status=status, attributes=items))
    for index, spans in enumerate([resource("web", web), resource("cart", cart)]):
        check(send_spans(nodes[index % len(nodes)], [spans])[0] == 200, "spans are accepted")
    for key in ("replaced", f"half{half}"):
        status = nodes[-1].request("POST", f"/api/v1/belfry/blobs/{key}?trace=1", f"body {half}")[0]
        check(status == 204, f"a blob: HTTP {status}")


def requests():
    period = {"start": FROM_S, "end": NOW_S}
    for query in PROMQL:
        yield "/api/v1/query_range", {"query": query, "step": 70, **period}
        yield "/api/v1/query", {"query": query, "time": NOW_S - 30}
    selected = {"match[]": '{zone!=""}', **period}
    yield "/api/v1/series", selected
    yield "/api/v1/labels", selected
    yield "/api/v1/label/host/values", {"limit": 7, **selected}
    yield "/api/v1/query_exemplars", {"query": "requests_total", **period}
    for query in LOGQL:
        yield "/loki/api/v1/query_range", {"query": query, "step": 60, "limit": 25, **period}
    yield "/loki/api/v1/query_range", {"query": LOGQL[-1], "direction": "forward", "limit": 25, **period}
    yield "/loki/api/v1/label/app/values", period
    for query in TRACEQL:
        yield "/tempo/api/search", {"q": query, "limit": 12, **period}
    for query in TRACEQL_METRICS:
        yield "/tempo/api/metrics/query_range", {"q": query, "step": "5m", **period, "end": TRACEQL_END_S}
    yield "/tempo/api/v2/search/tag/span.items/values", period
    yield "/jaeger/api/services", {}
    for trace in (1, 2, TRACES + 1):
        yield f"/jaeger/api/traces/{trace:032x}", {}
    for key in ("replaced", "half0", "half1", "missing"):
        yield f"/api/v1/belfry/blobs/{key}", {}


def difference(found, expected, path=""):
    """Where two responses differ, apart from statistics and rounding; None if they do not."""
    if isinstance(found, dict) and isinstance(expected, dict):
        keys = sorted({*found, *expected} - {"stats", "metrics"})
        if "samples" in expected:  # the exemplars of TraceQL metrics are any of the matching spans
            keys = [key for key in keys if key != "exemplars"]
        pairs = [(key, found.get(key), expected.get(key)) for key in keys]
    elif isinstance(found, (list, tuple)) and isinstance(expected, (list, tuple)) and len(found) == len(expected):
        pairs = [(index, *pair) for index, pair in enumerate(zip(found, expected))]
    else:
        try:
            is_same = found == expected or math.isclose(float(found), float(expected), rel_tol=1e-12)
        except (TypeError, ValueError):
            is_same = False
        return None if is_same else f"{path}: {json.dumps(found)[:300]} instead of {json.dumps(expected)[:300]}"
    return next(filter(None, (difference(a, b, f"{path}/{key}") for key, a, b in pairs)), None)


def check_same_responses(nodes, reference):
    differences = []
    for index, (path, params) in enumerate(requests()):
        expected = get(reference, path, **params)
        check(expected[0] in (200, 404), f"{path} {params}: {expected}")
        if found := difference(get(nodes[index % len(nodes)], path, **params), expected):
            differences.append(f"{path} {params}{found}")
    check(not differences, "\n".join(differences))
