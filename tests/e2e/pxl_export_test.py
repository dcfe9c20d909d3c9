"""`px.export` to the local stores and to a mock OTLP receiver on loopback."""
import contextlib
import gzip
import http.server
import json
import threading

from cluster_test import Cluster
from harness import Server, check, field, varint
from pxl_api_test import JSON, belfry, post, push_logs, rows

PROTOBUF = {"Content-Type": "application/x-protobuf"}
TRACE_ID = "ab" * 8
SCRIPT = f"""import px
df = px.DataFrame('logs')
df.size = px.Bytes(px.length(df.message))
px.export(df, px.otel.Data(
    resource={{'service.name': df.service}},
    data=[
        px.otel.metric.Gauge(name='line.size', value=df.size, attributes={{'line': df.message}}),
        px.otel.metric.Summary(name='cost', count=df.size, sum=2.5, quantile_values={{0.5: df.size * 0.5}},
                               attributes={{'line': df.message}}),
        px.otel.trace.Span(name=df.message, start_time=df.time_, end_time=df.time_ + 1000, trace_id='{TRACE_ID}',
                           kind=px.otel.trace.SPAN_KIND_CLIENT),
    ],
    endpoint=ENDPOINT))
"""
LOCAL = SCRIPT.replace("ENDPOINT", "None")
COUNTS = [["metrics", 4, 0, ""], ["spans", 2, 0, ""]]


class OtlpHandler(http.server.BaseHTTPRequestHandler):
    def do_POST(self):
        body = gzip.decompress(self.rfile.read(int(self.headers["Content-Length"])))
        self.server.received.append((self.path, self.headers["X-Token"], body))
        if self.server.reply is None:
            self.rfile.read()  # until the client times out
            return
        status, content_type, reply = self.server.reply
        self.send_response(status)
        self.send_header("Content-Type", content_type)
        self.send_header("Content-Length", str(len(reply)))
        self.end_headers()
        self.wfile.write(reply)

    def log_message(self, *_):
        pass


@contextlib.contextmanager
def otlp_receiver():
    with http.server.ThreadingHTTPServer(("127.0.0.1", 0), OtlpHandler) as receiver:
        receiver.received, receiver.reply = [], (200, PROTOBUF["Content-Type"], b"")
        endpoint = f"px.otel.Endpoint('127.0.0.1:{receiver.server_port}', {{'X-Token': 't'}}, insecure=True, timeout=2)"
        receiver.script = SCRIPT.replace("ENDPOINT", endpoint)
        threading.Thread(target=receiver.serve_forever, daemon=True).start()
        try:
            yield receiver
        finally:
            receiver.shutdown()


def read_key(server, tenant, *permissions):
    body = json.dumps({"name": "k", "scope": "read", "permissions": permissions})
    status, response, _ = server.request("POST", "/api/v1/belfry/keys", body, {**JSON, **server.admin(), **tenant})
    check(status < 300, response)
    return {"Authorization": "Bearer " + json.loads(response)["key"]}


def counts(server, headers, **body):
    status, response = post(server, headers, **body)
    check(status == 200 and response["tables"][0]["name"] == "_export", response)
    return response["tables"][0]["rows"]


def error_of(server, headers, **body):
    status, response = post(server, headers, **body)
    check(status >= 400, response)
    return response["error"]


def check_stored(server, headers):
    code = "df = px.DataFrame('metrics')\ndf = df[px.contains(df.name, 'line_size') or px.contains(df.name, 'cost')]"
    found = sorted(rows(server, code + "[['name', 'value']]", headers))
    expected = {"cost": (1.5, 2), "cost_count": (3, 4), "cost_sum": (2.5, 2.5), "line_size_bytes": (3, 4)}
    check(found == [[name, value] for name, values in expected.items() for value in values], found)
    found = sorted(rows(server, "df = px.DataFrame('spans')[['name', 'service', 'trace_id']]", headers))
    check([row[:2] for row in found] == [["paid", "cart"], ["pay", "cart"]], found)
    check(all(row[2].endswith(TRACE_ID) for row in found), found)


def test_pxl_exports_to_the_stores_of_the_callers_tenant():
    with Server() as s:
        shop = {"X-Scope-OrgID": "shop"}
        push_logs(s, ["pay", "paid"], shop)
        exporter = read_key(s, shop, "pxl-export")
        reader = read_key(s, shop)
        check("pxl-export" in error_of(s, reader, script=LOCAL), "without the permission")
        check("disabled for this request" in error_of(s, exporter, script=LOCAL, export=False), "disabled")
        check(rows(s, "df = px.DataFrame('spans')", reader) == [], "nothing is exported yet")
        check(counts(s, exporter, script=LOCAL) == COUNTS, "counts")
        check_stored(s, reader)
        check(rows(s, "df = px.DataFrame('spans')") == [], "the default tenant")


def test_pxl_export_on_a_follower_reaches_the_cluster():
    with Cluster(3) as cluster:
        follower, other = [node for node in cluster.nodes if node is not cluster.leader()]
        push_logs(follower, ["pay", "paid"])
        check(counts(follower, follower.admin(), script=LOCAL) == COUNTS, "counts")
        check_stored(other, other.admin())


def test_pxl_exports_a_stream_before_it_ends():
    with Server() as s:
        push_logs(s, ["pay", "paid"])
        body = json.dumps({"script": LOCAL.replace("px.export(df,", "px.export(df.stream(),")})
        with contextlib.closing(s.connection()) as connection:
            connection.request("POST", "/api/v1/pxl", body, {"Accept": "application/x-ndjson", **s.admin()})
            response = connection.getresponse()
            meta, metrics, spans = (json.loads(response.readline()) for _ in range(3))
            check(meta["streaming"] and metrics["rows"] + spans["rows"] == COUNTS, (meta, metrics, spans))
            check_stored(s, s.admin())


def test_pxl_exports_to_an_otlp_endpoint():
    with Server() as s, otlp_receiver() as receiver:
        push_logs(s, ["pay", "paid"])
        printed = belfry(s, "px", "run", "-f", "-", "-o", "json", text=receiver.script).stdout
        check([json.loads(line)["exported"] for line in printed.splitlines()] == [4, 2], printed)
        check([one[:2] for one in receiver.received] == [("/v1/metrics", "t"), ("/v1/traces", "t")], receiver.received)
        check(rows(s, "df = px.DataFrame('spans')") == [], "nothing is stored locally")
        for path, _, body in receiver.received:
            check(s.request("POST", path, body, PROTOBUF)[0] == 200, path)
        check_stored(s, s.admin())

        receiver.reply = (200, PROTOBUF["Content-Type"], field(1, b"\x08" + varint(1) + field(2, b"too old")))
        check(counts(s, s.admin(), script=receiver.script)[0] == ["metrics", 3, 1, "too old"], "partial success")
        for reply, expected in (
            ((401, PROTOBUF["Content-Type"], field(2, b"bad token")), "HTTP 401: bad token"),
            ((404, "text/html", b"private page"), "HTTP 404"),
            ((200, "text/html", b"private page"), "the response is not OTLP"),
        ):
            receiver.reply = reply
            error = error_of(s, s.admin(), script=receiver.script)
            check(error.endswith(expected), error)
        receiver.reply = None
        error = error_of(s, s.admin(), script=receiver.script)
        check("failed after 0 were exported" in error and "timed out" in error, error)


def test_pxl_export_obeys_the_address_rules():
    with Server(env={"BELFRY_NOTIFY__DENY_NETWORKS": "127.0.0.0/8"}) as s, otlp_receiver() as receiver:
        push_logs(s, ["pay"])
        error = error_of(s, s.admin(), script=receiver.script)
        check("notify.deny_networks" in error and not receiver.received, error)


def test_pxl_export_reaches_loopback_only_for_admins_or_if_allowed():
    with Server() as s, otlp_receiver() as receiver:
        push_logs(s, ["pay", "paid"])
        exporter = read_key(s, {}, "pxl-export")
        for host in ("127.0.0.1", "localhost"):
            error = error_of(s, exporter, script=receiver.script.replace("127.0.0.1", host))
            check("loopback" in error and not receiver.received, error)
    with Server(env={"BELFRY_NOTIFY__ALLOW_NETWORKS": "127.0.0.1"}) as s, otlp_receiver() as receiver:
        push_logs(s, ["pay", "paid"])
        exporter = read_key(s, {}, "pxl-export")
        check(counts(s, exporter, script=receiver.script) == COUNTS, "an allowed collector")

        def to_itself(path):
            endpoint = f"px.otel.Endpoint('127.0.0.1:{s.port}{path}', {{'X-Scope-OrgID': 'shop'}}, insecure=True)"
            return error_of(s, exporter, script=SCRIPT.replace("ENDPOINT", endpoint))

        check("HTTP 401" in to_itself(""), "an export is not a local program")
        check("HTTP " not in to_itself("/a\\r\\nb").split("failed after")[-1], "a line break in the URL is rejected")
        check(rows(s, "df = px.DataFrame('spans')", read_key(s, {"X-Scope-OrgID": "shop"})) == [], "nothing is stored")
