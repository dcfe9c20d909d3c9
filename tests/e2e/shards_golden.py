"""The golden scripts of PromQL, LogQL and TraceQL on a sharded cluster.

The unit tests check a single node's values against the scripts, so that node is the reference here."""
import json
import pathlib
import re
import struct
import urllib.parse

from cluster_test import QUIET
from harness import WRITE_HEADERS, Server, check, double_field, field, int_field, snappy, varint, zigzag
from shards_queries import FROM_S, TRACEQL_END_S, difference
from shards_rig import AS_JSON, disable_pushdown, make_span, send_spans
from trace_queries_test import attribute, resource

GOLDEN = pathlib.Path(__file__).parent.parent / "golden"
SINCE_1970 = {"BELFRY_SERVER__RETENTION": "200y"}
REMOTE_WRITE_2 = {**WRITE_HEADERS, "Content-Type": "application/x-protobuf;proto=io.prometheus.write.v2.Request"}
STALE = varint(1 << 3 | 1) + struct.pack("<Q", 0x7FF0000000000002)
GAUGE_HINT = 3


def seconds(text):
    total = sum(int(number) * (60 if unit == "m" else 1) for number, unit in re.findall(r"(\d+)([ms]?)", text))
    return -total if text.startswith("-") else total


def labels_in(text):
    return dict(re.findall(r'(\w+)="([^"]*)"', text))


def expand(values):
    for word in re.findall(r"{{.*?}}|\S+", values):
        if match := re.fullmatch(r"([^+]+)(?:\+(.+))?x(\d+)", word):
            first, step, count = match.groups()
            yield from (str(float(first) + n * float(step)) if step else first for n in range(int(count) + 1))
        else:
            yield word


def encode_point(word, time_ms, start_ms):
    if not word.startswith("{{"):
        value = STALE if word == "stale" else double_field(1, float(word))
        return field(2, value + int_field(2, time_ms) + int_field(3, start_ms))
    parts = dict(re.findall(r"(\w+):(\[.*?\]|[-\w.]+)", word))
    buckets, bounds = (
        b"".join(struct.pack("<d", float(n)) for n in parts.pop(name, "").strip("[]").split())
        for name in ("buckets", "custom_values")
    )
    out = double_field(2, float(parts.pop("count"))) + double_field(3, float(parts.pop("sum")))
    out += int_field(4, zigzag(int(parts.pop("schema")))) + double_field(7, 0)
    out += field(11, int_field(1, zigzag(int(parts.pop("offset", 0)))) + int_field(2, len(buckets) // 8))
    out += field(13, buckets) + int_field(14, {"gauge": GAUGE_HINT, None: 0}[parts.pop("counter_reset_hint", None)])
    check(not parts, f"unsupported in a histogram: {parts}")
    return field(3, out + int_field(15, time_ms) + field(16, bounds) + int_field(17, start_ms))


def sample_writes(command, lines):
    starts = {}
    for line in lines:
        name, labels, is_start, values = re.fullmatch(r"(\w+)({.*?})?(@st)? +(.*)", line).groups()
        points = {n * seconds(command) * 1000: word for n, word in enumerate(expand(values)) if word != "_"}
        if is_start:
            starts = {time_ms: time_ms + seconds(word) * 1000 for time_ms, word in points.items()}
            continue
        symbols = ["", *sum(sorted({"__name__": name, **labels_in(labels or "")}.items()), ())]
        references = field(1, b"".join(map(varint, range(1, len(symbols)))))
        body = b"".join(field(4, text.encode()) for text in symbols)
        body += b"".join(field(5, references + encode_point(word, t, starts.get(t, 0))) for t, word in points.items())
        yield "/api/v1/write", snappy(body), REMOTE_WRITE_2
        starts = {}


def line_writes(_, lines):
    for line in lines:
        labels, text, first, options = re.fullmatch(r'({.*?}) +["`](.*)["`] +@ (\w+)(.*)', line).groups()
        step, count = next(iter(re.findall(r"repeat every (\w+) for (\d+)", options)), ("0", 1))
        times_s = (FROM_S + seconds(first) + n * seconds(step) for n in range(int(count)))
        stream = {
            "stream": labels_in(labels),
            "values": [[str(t * 10**9), text, labels_in(options)] for t in times_s],
        }
        yield "/loki/api/v1/push", json.dumps({"streams": [stream]}), AS_JSON


def load_scripts(nodes, pattern, writes, api, origin_s):
    """Each part between two `clear` commands gets a tenant. Yields the queries, with the number of series that they return."""
    for path in sorted(GOLDEN.glob(pattern)):
        for number, part in enumerate(path.read_text().split("\nclear\n")):
            tenant = {"X-Scope-OrgID": f"{path.stem}_{number}"}
            for command, block in re.findall(r"^(\w.*)((?:\n  .*)*)", part, re.M):
                lines = [line.strip() for line in block.splitlines()[1:]]
                if command.startswith("load"):
                    for node in nodes:
                        for route, body, headers in writes(command, lines):
                            status, answer, _ = node.request("POST", route, body, {**headers, **tenant})
                            check(status == 204, f"{path.name}: HTTP {status} {answer!r}")
                    continue
                grammar = r"eval (?:instant at (\w+)|range from (\w+) to (\w+) step (\w+)) (.*)"
                at, start, end, step, query = re.fullmatch(grammar, command).groups()
                times = {key: origin_s + seconds(t) for key, t in {"time": at, "start": start, "end": end}.items() if t}
                route, params = ("query", times) if at else ("query_range", {**times, "step": step})
                series = None if "expect fail" in block else sum(not line.startswith("expect") for line in lines)
                yield api + route, {"query": query, **params}, tenant, series


def load_traces(nodes):
    """TraceQL's script has only queries, so the spans have the attributes that these name."""
    spans = []
    for trace in range(1, 25):
        for number in range(1, 6):
            n = trace * 7 + number * number
            values = {name: bool(n >> bit & 1) if trace % 3 else n % 5 for bit, name in enumerate("abcdef")}
            values.update({"size": n, "bytes": n * 99, "x": n % 9, "url": f"/{n % 3}", "http.method": "GET"})
            more = {"attributes": [attribute(*pair) for pair in values.items()], "status": {"code": n % 3}}
            start_ns = (FROM_S + 40 * trace) * 10**9 + number
            spans.append(make_span(trace, number, number // 2, f"op{n % 4}", start_ns, n * 13, kind=number, **more))
    for node in nodes:
        check(send_spans(node, [resource("shop", spans)])[0] == 200, "spans are accepted")
    for kind, query in re.findall(r"^(parse|series) (.*)", (GOLDEN / "traceql/parse.test").read_text(), re.M):
        route = "search" if kind == "parse" else "metrics/query_range"
        yield "/tempo/api/" + route, {
            "q": query,
            "start": FROM_S,
            "end": TRACEQL_END_S,
            "step": "5m",
            "limit": 99,
        }, {}, None


def respond(node, route, params, tenant):
    status, body, _ = node.request("GET", route + "?" + urllib.parse.urlencode(params), headers=tenant)
    return (status, json.loads(body)) if status == 200 else (status, None)


def check_golden_scripts(backends, count):
    with backends.cluster(env=SINCE_1970, count=count) as cluster, Server(env={**QUIET, **SINCE_1970}) as reference:
        pushing, merging, receiver = cluster.nodes
        disable_pushdown(cluster, merging)
        nodes = (receiver, reference)
        differences = []
        for queries in (
            load_scripts(nodes, "promql/eval*.test", sample_writes, "/api/v1/", 0),
            load_scripts(nodes, "logql/*.test", line_writes, "/loki/api/v1/", FROM_S),
            load_traces(nodes),
        ):
            results = 0
            for *request, series in queries:
                status, body = expected = respond(reference, *request)
                check(status == 200 or series is None, f"{request}: HTTP {status}")
                if series is not None and body["data"]["resultType"] in ("vector", "matrix"):
                    check(len(body["data"]["result"]) == series, f"{request}: {body}")
                results += bool(series or (body and (body.get("traces") or body.get("series"))))
                for name, node in {"on": pushing, "off": merging}.items():
                    if found := difference(respond(node, *request), expected):
                        differences.append(f"pushdown {name}, {request}{found}")
            check(results >= 15, f"only {results} queries have a result")
        check(not differences, "\n".join(differences))
