"""Tracers of other projects, unmodified, send to Belfry; what they sent is read back through the APIs of Tempo, Jaeger and
Zipkin. OpenTelemetry's SDK for Node by each of its exporters (OTLP as protobuf, JSON and gRPC, Zipkin, Jaeger) and for
Python by Jaeger's gRPC, Zipkin's client for Node, Yelp's for Python, Jaeger's clients for Node and Ruby, Haystack's for
Python, Datadog's and AWS X-Ray's for Node.

    PYTHON_TRACERS=build/python-tracers python3 tests/e2e/traces_client.py      (make client-test installs the clients)
"""
import json
import os
import re
import shutil
import subprocess
import sys
import time

sys.path.insert(0, os.path.dirname(os.path.abspath(__file__)))
import parallel  # noqa: E402
from harness import Server, check, skip  # noqa: E402
from trace_answers import check_trace  # noqa: E402

CLIENTS = os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "clients", "otel-traces")
PROGRAMS = {".mjs": "node", ".rb": "ruby", ".py": "/usr/bin/python3"}
# what clients add by themselves
JAEGER_NOISE = ("sampler.type", "sampler.param", "jaeger.version", "hostname", "ip", "client-uuid")
SDK_NOISE = (
    "telemetry.sdk.name",
    "telemetry.sdk.language",
    "telemetry.sdk.version",
    "service.instance.id",
    "process.pid",
)


def span(kind="internal", parent="GET /cart", attributes=None, events=(), links=(), error=None):
    return {
        "service": "shop",
        "parent": parent,
        "kind": kind,
        "status": "unset" if error is None else "error",
        "message": error or "",
        "attributes": attributes or {},
        "events": list(events),
        "links": list(links),
    }


def opentelemetry(carries="all"):
    """send.mjs's trace. Exporters of other systems make texts of lists; Zipkin's makes texts of all and drops links."""
    host = {"host.arch": "test"}
    query = {"db.system": "sqlite", "rows": 7, "share": 0.5, "cached": False, "shards": ["a", "b"]}
    exception = {"exception.type": "Error", "exception.message": "no such table"}
    events = [("retry", {"attempt": 2}), ("exception", exception)]
    links = [("SELECT carts", {"why": "it"})]
    if carries != "all":
        query["shards"] = "a,b"
        links = [("SELECT carts", {})]
    if carries == "texts":
        query |= {"rows": "7", "share": "0.5", "cached": "false"}
        events = [(name, {}) for name, _ in events]
        links = []
    return {
        "GET /cart": span("server", None, host),
        "SELECT carts": span("client", attributes=host | query, events=events, error="no such table"),
        "render": span(attributes=host, links=links),
    }


def opentracing(**more):
    """jaeger.mjs's and jaeger.rb's trace."""
    host = {"host.arch": "test"}
    query = host | {"db.system": "sqlite", "rows": 7, "share": 0.5, "cached": False} | more
    return {
        "GET /cart": span("server", None, host),
        "SELECT carts": span("client", attributes=query, events=[("retry", {"attempt": 2})], error=""),
        "render": span(attributes=host, links=[("SELECT carts", {})]),
    }


def zipkin(own_port=None):
    """zipkin.mjs's and zipkin.py's trace."""
    own = {"network.local.address": "127.0.0.1", "network.local.port": own_port} if own_port else {}
    peer = {"peer.service": "carts-db", "network.peer.address": "10.0.0.7", "network.peer.port": 5432}
    query = own | peer | {"rows": "7"}
    return {
        "get /cart": span("server", None, own),
        "select carts": span("client", "get /cart", query, [("retry", {})], error="no such table"),
    }


def opentelemetry_by_jaeger():
    """jaeger_grpc.py's trace."""
    return opentracing() | {
        "SELECT carts": opentracing()["SELECT carts"] | {"message": "no such table"},
    }


def haystack():
    """haystack_client.py's trace."""
    query = {"rows": 7, "share": 0.5}
    return {
        "GET /cart": span("server", None),
        "SELECT carts": span("client", attributes=query, events=[("retry", {"attempt": 2})], error=""),
    }


def datadog():
    """datadog.mjs's trace."""
    host = {"service.version": "1.2", "deployment.environment.name": "test"}
    statement = {"db.query.text": "SELECT * FROM carts WHERE id = 7", "db.type": "sqlite", "span.type": "sql"}
    query = host | statement | {"rows": 7, "share": 0.5, "error.type": "RangeError"}
    exception = {"exception.type": "RangeError", "exception.message": "no such table"}
    events = [("retry", {"attempt": 2}), ("exception", exception)]
    return {
        "GET /cart": span("server", None, host | {"operation.name": "web.request", "span.type": "web"}),
        "sqlite.query": span("client", attributes=query, events=events, error="no such table"),
        "render": span(attributes=host, links=[("sqlite.query", {"why": "it"})]),
    }


def xray():
    """xray.mjs's trace."""
    sql = {"aws.xray.sql.database_version": "3.45", "aws.xray.sql.preparation": "statement"}
    query = sql | {"db.connection_string": "sqlite:carts", "db.user": "ann", "peer.service": "carts-db"}
    query |= {"metadata.default.rows": [1, 2], "aws.xray.fault": True}
    exception = {"exception.type": "RangeError", "exception.message": "no such table"}
    return {
        "shop": span("server", None, {"cart": 7}),
        "carts-db": span("client", "shop", query, [("exception", exception)], error="no such table"),
        "render": span(parent="shop"),
    }


# program and its first argument, the receiver, what is expected
WAYS = [
    ("send.mjs", "proto", "otlp_traces", opentelemetry()),
    ("send.mjs", "json", "otlp_traces", opentelemetry()),
    ("send.mjs", "grpc", "otlp_traces", opentelemetry()),
    ("send.mjs", "zipkin", "zipkin", opentelemetry("texts")),
    ("send.mjs", "jaeger", "jaeger", opentelemetry("no lists")),
    ("zipkin.mjs", "v1", "zipkin", zipkin()),
    ("zipkin.mjs", "v2", "zipkin", zipkin()),
    ("zipkin.py", "V1_JSON", "zipkin", zipkin(8080)),
    ("zipkin.py", "V1_THRIFT", "zipkin", zipkin(8080)),
    ("zipkin.py", "V2_JSON", "zipkin", zipkin(8080)),
    ("zipkin.py", "V2_PROTO3", "zipkin", zipkin(8080)),
    ("jaeger.mjs", "http", "jaeger", opentracing(blob=b"\x00\xff")),
    ("jaeger.mjs", "udp", "jaeger_agent", opentracing(blob=b"\x00\xff")),
    ("jaeger.rb", "http", "jaeger", opentracing()),
    ("jaeger.rb", "udp", "jaeger_agent", opentracing()),
    ("jaeger_grpc.py", "grpc", "jaeger", opentelemetry_by_jaeger()),
    ("haystack_client.py", "agent", "haystack", haystack()),
    ("haystack_client.py", "proto", "haystack", haystack()),
    ("haystack_client.py", "json", "haystack", haystack()),
    ("datadog.mjs", "0.4", "datadog", datadog()),
    ("datadog.mjs", "0.5", "datadog", datadog()),
    ("xray.mjs", "udp", "xray", xray()),
]


def has_ruby_client():
    return (
        shutil.which("ruby") and subprocess.run(["ruby", "-rjaeger/client", "-e1"], capture_output=True).returncode == 0
    )


def send(server, way, *address):
    program, how, receiver, expected = way
    if program.endswith(".rb") and not has_ruby_client():
        skip("ruby-jaeger-client is not installed; Debian 13 does not have it")
    taken = server.counter("belfry_ingest_records_total", receiver=receiver)
    durable = server.counter("belfry_ingest_spans_total")
    command = [PROGRAMS[os.path.splitext(program)[1]], os.path.join(CLIENTS, program), how, *address]
    packages = os.path.join(os.environ.get("PYTHON_TRACERS", ""), "thrift" if how == "V1_THRIFT" else "")
    env = {**os.environ, "PYTHONPATH": packages}
    r = subprocess.run(command, capture_output=True, text=True, timeout=60, env=env)
    check(r.returncode == 0, f"exit {r.returncode}: {r.stdout[-500:]} {r.stderr[-1500:]}")
    # some clients print an id without its leading zeros
    check(re.fullmatch(r"[0-9a-f]{1,32}\n|[0-9a-f-]{36}\n", r.stdout), f"no trace id: {r.stdout}")
    end = time.monotonic() + 10  # nobody tells the sender of a datagram when it is stored
    while (now := server.counter("belfry_ingest_records_total", receiver=receiver) - taken) < len(expected):
        check(time.monotonic() < end, f"{receiver} took {now} spans, not {len(expected)}")
        time.sleep(0.05)
    check(server.counter("belfry_ingest_spans_total") - durable == len(expected), "the spans are durable")
    ignored = ("zipkin.shared", "haystack.trace_id", "haystack.span_id", *JAEGER_NOISE, *SDK_NOISE)
    check_trace(server, r.stdout.strip(), expected, ignored)


def refusals(server):
    """Every way in says what is wrong in its own form."""
    old = {
        "traceId": "1" * 32,
        "spanId": "2" * 16,
        "name": "old",
        "startTimeUnixNano": "1000",
        "endTimeUnixNano": "2000",
    }
    request = {"resourceSpans": [{"scopeSpans": [{"spans": [old]}]}]}
    as_json = {"Content-Type": "application/json"}
    for path, headers, body, status, words in [
        ("/v1/traces", {"Content-Type": "text/plain"}, b"", 415, b"text/plain"),
        ("/v1/traces", as_json, b"{", 400, b'"code":3'),
        ("/v1/traces", as_json, b"{}", 200, b"{}"),
        ("/v1/traces", as_json, json.dumps(request).encode(), 400, b"server.retention"),
        ("/v1/traces", {"Content-Type": "application/x-protobuf"}, b"\xff", 400, b""),
        ("/api/v2/spans", as_json, b"[]", 202, b""),
        ("/api/v2/spans", as_json, b"[{}]", 400, b"trace ID"),
        ("/api/v1/spans", as_json, b"{}", 400, b"list of spans"),
        ("/api/traces", {"Content-Type": "application/x-thrift"}, b"{}", 400, b"Thrift"),
    ]:
        found, text, _ = server.request("POST", path, body, headers)
        check(found == status and words in text, f"{path} {body[:40]!r}: HTTP {found} {text[:300]!r}")
    check(server.counter("belfry_ingest_spans_refused_total", reason="too_old") == 1, "counted by reason")
    shown = json.loads(server.request("GET", "/api/v1/belfry/status")[1])["refusals"]
    check(
        ("otlp_traces", "too_old") in {(one["receiver"], one["reason"]) for one in shown}, f"the status page: {shown}"
    )


def haystack_reader(server, address):
    """Haystack's own client sends, and a client of its reader and blob agent asks."""
    env = {**os.environ, "PYTHONPATH": os.environ.get("PYTHON_TRACERS", "")}

    def run(program, *arguments):
        command = [PROGRAMS[".py"], os.path.join(CLIENTS, program), *arguments]
        r = subprocess.run(command, capture_output=True, text=True, timeout=60, env=env)
        check(r.returncode == 0, f"{program}: {r.stdout[-500:]} {r.stderr[-1500:]}")
        return r.stdout

    trace = run("haystack_client.py", "proto", address).strip()
    told = json.loads(run("haystack_reader.py", address, trace))
    check(told["dispatch"] == {} and told["string"] == {"data": '{"a":1}'}, f"blobs: {told}")
    check(told["read"]["blob"]["metadata"] == [{"key": "trace-id", "value": trace}], f"metadata: {told['read']}")
    names = {span["operationName"] for span in told["raw"]["childSpans"]}
    check(names == {"GET /cart", "SELECT carts"}, f"spans: {names}")
    check(told["raw"]["traceId"] == trace, "the id has its own text")
    check(told["raws"]["traces"] == [told["raw"]], "several raw traces")
    check({span["spanId"] for span in told["trace"]["childSpans"]} != set(), "a merged trace")
    check(trace in {one["traceId"] for one in told["found"]["traces"]}, f"search: {told['found']}")
    check(sum(int(one.get("count", 0)) for one in told["counts"]["traceCount"]) > 0, f"counts: {told['counts']}")
    check({"rows", "share", "error"} <= set(told["names"]["names"]), f"names: {told['names']}")
    check("shop" in told["services"]["values"], f"services: {told['services']}")
    check(len(told["span"]["spans"]) == 1 and told["missing"] == "NOT_FOUND", f"one span, one missing trace: {told}")
    status, body, _ = server.request("GET", f"/api/v1/belfry/blobs?trace={trace.replace('-', '')}")
    check(status == 200 and json.loads(body)["blobs"][0]["preview"] == '{"a":1}', f"the blob of the trace: {body}")


def questions(server, address):
    """Grafana's streaming Tempo and Jaeger's clients ask by gRPC."""
    program = os.path.join(CLIENTS, "query_grpc.py")
    env = {**os.environ, "PYTHONPATH": os.environ.get("PYTHON_TRACERS", "")}
    failed = json.loads(server.request("GET", "/tempo/api/search?q=%7Bstatus%3Derror%7D&limit=1")[1])["traces"][0]
    command = [PROGRAMS[".py"], program, address, failed["traceID"]]
    r = subprocess.run(command, capture_output=True, text=True, timeout=60, env=env)
    check(r.returncode == 0, f"exit {r.returncode}: {r.stdout[-500:]} {r.stderr[-1500:]}")
    found = json.loads(r.stdout)
    check(failed["traceID"] in found["search"], f"a search: {found['search']}")
    check("shop" in found["services"], f"services: {found['services']}")
    names = {name for name, service, _ in found["spans"] if service == "shop"}
    check(failed["rootTraceName"] in names, f"spans of a trace: {found['spans']}")
    check(all(tags for _, _, tags in found["spans"]), f"tags: {found['spans']}")
    check(found["refused"] == ["NOT_FOUND", "trace 99 not found"], found["refused"])


def sampling(server):
    """Jaeger's clients ask how much to send, and are told: all."""
    found = json.loads(server.request("GET", "/sampling?service=shop")[1])
    check(found == {"strategyType": "PROBABILISTIC", "probabilisticSampling": {"samplingRate": 1}}, found)


def rules():
    """Secrets and attributes are changed on the way in, whatever the protocol."""
    flags = [
        'span.secrets=["card", "mail", "token"]',
        'span.secrets_kept=[{service = "shop", attribute = "mail.to"}]',
        'span.changes=[{add = "env", value = "prod"}, {rename = "http.url", to = "url.full"}, {drop = "debug"}]',
    ]
    tags = {
        "note": "card 4111 1111 1111 1111 of ann@shop.example",
        "mail.to": "ann@shop.example",
        "password": "1234",
        "http.url": "/cart",
        "debug": "x",
    }
    zipkin_span = {
        "traceId": "0" + "a" * 31,
        "id": "b" * 16,
        "name": "pay",
        "timestamp": int(time.time() * 1e6),
        "duration": 5000,
        "localEndpoint": {"serviceName": "shop"},
        "tags": tags,
    }
    with Server(*(x for flag in flags for x in ("--set", flag))) as server:
        as_json = {"Content-Type": "application/json"}
        status, body, _ = server.request("POST", "/api/v2/spans", json.dumps([zipkin_span]), as_json)
        check(status == 202, f"HTTP {status} {body}")
        (found,) = json.loads(server.request("GET", "/api/v2/trace/" + "a" * 31)[1])  # without the leading zero
        wanted = {
            "note": "card [card] of [mail]",
            "mail.to": "ann@shop.example",
            "password": "[token]",
            "url.full": "/cart",
            "env": "prod",
        }
        check(found["tags"] == wanted, found["tags"])
        check(server.counter("belfry_ingest_span_secrets_total", kind="mail") == 1, "counted by kind")


def results():
    env = {
        "BELFRY_SERVER__DEFAULT_ALIASES": "127.0.0.1:0",
        "BELFRY_HOST__ENABLED": "false",
        "BELFRY_SELF__ENABLED": "false",
        "BELFRY_JAEGER__LISTEN": "127.0.0.1:0",
        "BELFRY_JAEGER__BINARY_LISTEN": "127.0.0.1:0",
        "BELFRY_XRAY__LISTEN": "127.0.0.1:0",
    }
    with Server(env=env) as server:
        main_port, alias = server.http_addresses()
        compact, binary = (f"127.0.0.1:{port}" for _, port in server.doors("jaeger_agent"))
        ((_, xray_port),) = server.doors("xray")
        datagrams = {
            "jaeger.mjs": [binary],
            "jaeger.rb": [compact],
            "xray.mjs": [f"127.0.0.1:{xray_port}", main_port],  # and where it asks for its sampling
        }
        for way in WAYS:
            address = datagrams[way[0]] if way[1] == "udp" else [main_port]
            yield parallel.call(f"{way[0]} {way[1]}", lambda: send(server, way, *address))
        yield parallel.call("gRPC to a well-known port", lambda: send(server, WAYS[2], alias))
        yield parallel.call("bad requests are refused and counted", lambda: refusals(server))
        yield parallel.call("clients are told their sampling", lambda: sampling(server))
        yield parallel.call("Haystack's reader and blobs by gRPC", lambda: haystack_reader(server, main_port))
        yield parallel.call("queries by gRPC", lambda: questions(server, main_port))
    yield parallel.call("secrets and attributes are changed on the way in", rules)


if __name__ == "__main__":
    sys.exit(parallel.report(results()))
