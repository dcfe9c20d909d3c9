"""For each format, the bodies that take the most memory per byte. A shape is a function from a size to a body of at most that size."""
import itertools
import struct
import time

from harness import field, varint

JSON, TEXT, PROTOBUF = "application/json", "text/plain", "application/x-protobuf"
THRIFT, MSGPACK = "application/x-thrift", "application/msgpack"
SLACK = 200  # for the headers of nested messages


def repeat(item, before=b"", after=b""):
    return lambda size: before + item * ((size - len(before) - len(after) - SLACK) // len(item)) + after


def items(item, before=b"", after=b""):
    return repeat(item + b",", before + b"[", item + b"]" + after)


def numbered(pattern, before=b"", after=b""):
    """`pattern` has one %06x."""
    return (
        lambda size: before
        + b"".join(pattern % n for n in range((size - len(before) - len(after) - SLACK) // len(pattern % 0)))
        + after
    )


def nested(shape, *fields):
    """Wraps a shape in protobuf fields, outermost first. A pair has the bytes that precede the field."""

    def build(size):
        levels = [(b"", level) if isinstance(level, int) else level for level in fields]
        body = shape(size - sum(len(before) for before, _ in levels))
        for before, number in reversed(levels):
            body = before + field(number, body)
        return body

    return build


def empty(number):
    return repeat(field(number, b""))


def counted(before, item, after=b""):
    """A Thrift or MessagePack list."""

    def build(size):
        count = (size - SLACK) // len(item)
        return before + struct.pack(">I", count) + item * count + after

    return build


def attribute(key, value):
    return field(1, key) + field(2, field(1, value))


def now_fixed64(number):
    return varint(number << 3 | 1) + struct.pack("<Q", time.time_ns())


def histogram_point(size):
    buckets = size // 32
    bounds = b"".join(struct.pack("<d", n) for n in range(buckets))
    point = (
        now_fixed64(3) + field(9, attribute(b"a", b"x" * 1000)) + field(6, bytes(8 * buckets + 8)) + field(7, bounds)
    )
    return point


TREES = [(JSON, items(b"[]")), (JSON, items(b"0"))]
DOCUMENTS = TREES + [
    (JSON, numbered(b'"%06x":{},', b"{", b'"a":0}')),
    (JSON, items(b'""', b"\xef\xbb\xbf")),
    (TEXT, repeat(b"a\n")),
]
LINES = [(TEXT, repeat(b"{}\n")), (TEXT, repeat(b"a")), (TEXT, repeat(b"a=1 "))]
YAML = [
    (TEXT, repeat(b"- a\n")),
    (TEXT, items(b"*a", b"a: &a " + b"x" * 10_000 + b"\nb: ")),
    (TEXT, lambda _: b"a: &a [%s]\nb: [%s]" % (b"aaaaaaaaaaaaaaaa," * 990, b"*a," * 990)),
]

NAME = field(1, field(1, b"__name__") + field(2, b"m"))
SYMBOLS = b"".join(field(4, symbol) for symbol in (b"", b"__name__", b"m" * 1000))
SPAN_IDS = field(1, b"t" * 16) + field(2, b"s" * 8)
SHARED_TEXT = field(1, field(1, attribute(b"a", b"x" * 50_000)))
SHARED_FIELDS = field(1, b"".join(field(1, attribute(b"a%d" % n, b"x")) for n in range(1000)))
REMOTE_WRITE_2 = PROTOBUF + ";proto=io.prometheus.write.v2.Request"

OTLP_TRACES = [
    (PROTOBUF, nested(empty(2), 1, 2)),
    (PROTOBUF, nested(repeat(field(2, SPAN_IDS)), 1, 2)),
    (PROTOBUF, nested(repeat(field(11, b""), SPAN_IDS), 1, 2, 2)),
    (JSON, items(b"{}", b'{"resourceSpans":', b"}")),
]
OTLP_LOGS = [
    (PROTOBUF, nested(empty(2), 1, 2)),
    (PROTOBUF, nested(empty(2), 1, (SHARED_TEXT, 2))),
    (PROTOBUF, nested(empty(2), 1, (SHARED_FIELDS, 2))),
    (PROTOBUF, nested(empty(6), 1, 2, 2)),
]
METRIC = field(1, b"m")
OTLP_METRICS = [
    (PROTOBUF, nested(repeat(field(1, now_fixed64(3) + now_fixed64(6))), 1, 2, 2, (METRIC, 5))),
    (PROTOBUF, nested(repeat(field(5, b""), now_fixed64(3) + now_fixed64(6)), 1, 2, 2, (METRIC, 5), 1)),
    (PROTOBUF, nested(histogram_point, 1, 2, 2, (METRIC, 9), (b"\x10\x02", 1))),
    (PROTOBUF, nested(repeat(b"\1"), 1, 2, 2, (METRIC, 10), (b"\x10\x02", 1), (now_fixed64(3), 8), 2)),
    (PROTOBUF, nested(repeat(field(6, b""), now_fixed64(3)), 1, 2, 2, (METRIC, 11), 1)),
]
REMOTE_WRITE = [
    (PROTOBUF, repeat(field(1, field(2, b"")))),
    (PROTOBUF, empty(3)),
    (PROTOBUF, nested(repeat(field(1, b""), after=field(2, b"\x10" + varint(time.time_ns() // 10**6))), 1)),
    *((PROTOBUF, nested(repeat(field(number, b""), NAME), 1)) for number in (2, 3, 4)),
    (PROTOBUF, nested(repeat(b"\2"), 1, (NAME, 4), 12)),
    (REMOTE_WRITE_2, repeat(field(5, field(1, b"\1\2") + field(2, b"")), SYMBOLS)),
    (REMOTE_WRITE_2, nested(repeat(field(3, b""), field(1, b"\1\2")), (SYMBOLS, 5))),
    (REMOTE_WRITE_2, nested(repeat(b"\1"), (SYMBOLS, 5), 1)),
]
LOKI = [
    (PROTOBUF, nested(empty(2), 1)),
    (PROTOBUF, nested(empty(3), 1, 2)),
    (PROTOBUF, nested(repeat(b'a="",', b"{", b'a=""}'), 1, 1)),
    (JSON, items(b'[0,""]', b'{"streams":[{"stream":{},"values":', b"}]}")),
]
BULK = [
    (JSON, repeat(b'{"index":{}}\n{}\n')),
    (JSON, repeat(b'{"delete":0}\n')),
    (JSON, repeat(b"a\n", b'{"index":{}}\n')),
]
INFLUX = [(TEXT, repeat(b"m v=1\n")), (TEXT, numbered(b"m%06x v=1\n")), (TEXT, repeat(b"v=1,", b"m ", b"v=1"))]
DATADOG = [
    (MSGPACK, counted(b"\x91\xdd", b"\x80")),
    (MSGPACK, counted(b"\x91\x91\x81\xa4meta\xdf", b"\xa1a\xa0")),
    (MSGPACK, counted(b"\x92\xdd", b"\xa0", b"\x90")),
]
RESOURCE = b'{"file":"a.yaml","resource":{"kind":"dashboard","name":"d%06x"}},'

# By the end of a route's path.
BY_ROUTE = {
    "/v1/traces": OTLP_TRACES,
    "TraceService/Export": OTLP_TRACES,
    "/v1/logs": OTLP_LOGS,
    "LogsService/Export": OTLP_LOGS,
    "/v1/metrics": OTLP_METRICS,
    "MetricsService/Export": OTLP_METRICS,
    "/api/v1/write": REMOTE_WRITE,
    "/loki/api/v1/push": LOKI,
    "/_bulk": BULK,
    "/influx/write": INFLUX,
    "/v0.4/traces": DATADOG,
    "/v0.5/traces": DATADOG,
    "/api/v2/spans": [
        (PROTOBUF, nested(repeat(field(10, field(2, b"a"))), 1)),
        (JSON, items(b"0", b'[{"annotations":', b"}]")),
        (JSON, items(b'{"traceId":"1","id":"1"}')),
    ],
    "/api/v1/spans": [(THRIFT, counted(b"\x0c", b"\0")), (JSON, items(b"0", b'[{"binaryAnnotations":', b"}]"))],
    "/api/traces": [
        (THRIFT, counted(b"\x0f\0\2\x0c", b"\0", b"\0")),
        (THRIFT, counted(b"\x0f\0\2\x0c\0\0\0\1\x0f\0\6\x0c", b"\0", b"\0\0")),
    ],
    "/PostSpans": [(PROTOBUF, nested(empty(4), 1, 1))],
    "/span": [(JSON, items(b"0", b'{"logs":', b"}"))],
    "/SpanAgent/dispatch": [(PROTOBUF, repeat(field(9, field(1, b"a"))))],
    "/BlobAgent/dispatch": [(PROTOBUF, repeat(field(2, b""), field(1, b"key")))],
    "/import/prometheus": [(TEXT, repeat(b"m 1\n")), (TEXT, repeat(b'a="",', b"m{", b"} 1\n"))],
    "/api/v1/import": [(JSON, items(b"0", b'{"metric":{"__name__":"m"},"values":', b"}"))],
    "/import/logs": LINES,
    "/jsonline": LINES + [(JSON, numbered(b'"%06x":1,', b"{", b'"a":0}'))],
    "/gelf": LINES,
    "/upload": [("application/vnd.fdo.journal", repeat(item)) for item in (b"MESSAGE=a\n\n", b"A=a\n")],
    "/api/put": [(JSON, items(b'{"metric":"m","value":1}'))],
    "/v2.0/metrics": [(JSON, items(b'{"name":"m","value":1,"timestamp":%d}' % (time.time() * 1000)))],
    "/v3.0/logs": [(JSON, items(b'{"message":"a"}', b'{"dimensions":{"a":"%s"},"logs":' % (b"x" * 250), b"}"))],
    "/api/v2/alerts": [(JSON, numbered(b'{"labels":{"alertname":"%06x"}},', b"[", b'{"labels":{"a":"a"}}]'))],
    "/records": [(JSON, items(b"{}")), (JSON, repeat(b"{}\n"))],
    "/routing": YAML,
    "/rules/:namespace": YAML,
    "/transforms": YAML,
    "/resources/apply": [(JSON, numbered(RESOURCE, b'{"resources":[', RESOURCE[:-1] % 0xFFFFFF + b"]}"))],
    "/api/transform": OTLP_TRACES[-1:],
}


def shapes_of(path):
    return list(itertools.chain(*(shapes for end, shapes in BY_ROUTE.items() if path.endswith(end))))
