"""`belfry serve --capture` with real programs, from the kernel to scripts and service metrics."""
import glob
import json
import os
import pathlib
import socket
import subprocess
import sys
import tempfile
import time

from capture_rig import CLIENT, SERVER, CaptureServer, check_latency, check_same, in_namespace
from capture_rig import output_of, program
from harness import BINARY, Server, check, until
from shards_rig import make_span, send_spans
from trace_queries_test import resource

SHOP = """
import http.server, time
class Handler(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    def do_GET(self):
        self.rfile.read(int(self.headers.get("Content-Length", 0)))
        if self.path == "/slow":
            time.sleep(0.3)
        body = b'{"path": "%s"}' % self.path.split("?")[0].encode()
        self.send_response({"/broken": 500, "/unrouted": 404}.get(self.path, 200))
        self.send_header("Content-Type", "application/json")
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)
    do_POST = do_GET
http.server.ThreadingHTTPServer(("127.0.0.1", 8080), Handler).serve_forever()
"""
URL = "http://127.0.0.1:8080"
TO_SHOP = "df.remote_port == 8080 or df.local_port == 8080"


def shop():
    return program(8080, sys.executable, "-c", SHOP)


def curl(*words):
    return output_of("curl", "-s", "--noproxy", "*", *words)


def test_capture_is_off_by_default_even_for_root():
    with Server() as server:
        status = json.loads(server.request("GET", "/api/v1/capture/status", headers=server.admin())[1])
        check(not status["enabled"] and not status["probes"] and "--capture" in status["enable_command"], status)
        check(f"{server.data} --listen " in status["enable_command"], status)
        syntax = subprocess.run(["sh", "-n", "-c", status["enable_command"]], capture_output=True)
        check(syntax.returncode != 0, "the command can run without the server's environment variables")
        other = server.request("GET", "/api/v1/capture/status", headers={**server.admin(), "X-Scope-OrgID": "other"})[1]
        check(json.loads(other)["enable_command"] == "", other)
        descriptors = f"/proc/{server.process.pid}/fd"
        check("bpf" not in output_of("ls", "-l", descriptors), "the server holds a BPF object")
        done = subprocess.run([BINARY, "px", "run", "http_data", "--data", server.data], capture_output=True, text=True)
        check(done.returncode == 0 and "capture is off" in done.stderr, done)
        check(server.request("GET", "/api/v1/capture/status")[0] == 401, "the status needs no credential")


@in_namespace
def test_each_request_appears_once_per_side_with_its_status_body_and_latency():
    with CaptureServer() as server, shop():
        curl(f"{URL}/items/1", f"{URL}/broken", f"{URL}/slow")
        rows = server.exactly(6, "http_events", TO_SHOP)
        for role in (CLIENT, SERVER):
            side = {row["req_path"]: row for row in rows if row["trace_role"] == role}
            check(
                {path: row["resp_status"] for path, row in side.items()}
                == {"/items/1": 200, "/broken": 500, "/slow": 200},
                side,
            )
            check(all(json.loads(row["resp_body"]) == {"path": path} for path, row in side.items()), side)
            check_latency(server, side["/slow"], 300)
        check({row["program"] for row in rows if row["trace_role"] == CLIENT} == {"curl"}, rows)
        check(all(row["service"] for row in rows), rows)
        printed = output_of(BINARY, "px", "run", "http_data", "-o", "json", "--data", server.data)
        check("/broken" in printed, printed)


@in_namespace
def test_secrets_are_redacted_and_payloads_need_a_permission():
    with CaptureServer() as server, shop():
        curl(
            f"{URL}/login?api_key=hunter1",
            "-H",
            "Authorization: Bearer hunter2",
            "-d",
            '{"user": "ann", "password": "hunter3"}',
        )
        rows = server.exactly(2, "http_events", TO_SHOP)
        check("hunter" not in json.dumps(rows) and all("ann" in row["req_body"] for row in rows), rows)
        key = output_of(BINARY, "keys", "create", "reader", "--scope", "read", "--data", server.data).strip()
        rows = server.rows("http_events", TO_SHOP, {"Authorization": f"Bearer {key}"})
        check([(row["req_body"], row["resp_status"]) for row in rows] == [("<restricted>", 200)] * 2, rows)


@in_namespace
def test_traffic_of_another_namespace_is_not_captured():
    with CaptureServer() as server, shop():
        retrying_curl = 'curl -s --noproxy "*" --retry 20 --retry-connrefused --retry-delay 1'
        elsewhere = f'ip link set lo up; "$0" -c "$1" & {retrying_curl} {URL}/elsewhere; kill $!'
        check("/elsewhere" in output_of("unshare", "-n", "sh", "-c", elsewhere, sys.executable, SHOP), "no response")
        curl(f"{URL}/here")
        check({row["req_path"] for row in server.exactly(2, "http_events", TO_SHOP)} == {"/here"}, "other paths")


@in_namespace
def test_an_uninstrumented_program_has_service_metrics():
    with CaptureServer() as server, shop():
        curl(*(f"{URL}/items/{number}" for number in range(20)), f"{URL}/broken")

        def calls():
            result = server.query("sum by (span_name, status_code) (traces_spanmetrics_calls_total)")
            return {(row["metric"]["span_name"], row["metric"]["status_code"]): row["value"][1] for row in result}

        expected = {("GET /items/*", "STATUS_CODE_UNSET"): "20", ("GET /broken", "STATUS_CODE_ERROR"): "1"}
        until("the calls are counted", lambda: calls() == expected)
        edges = server.query('sum by (client) (traces_service_graph_request_total{virtual_node=""})')
        check([edge["value"][1] for edge in edges] == ["21"], edges)


@in_namespace
def test_the_presets_join_traces_and_add_neither_services_nor_a_scanners_routes():
    trace, parent = "ab" * 16, "cd" * 8
    with CaptureServer() as server, shop():
        curl("-H", f"Traceparent: 00-{trace}-{parent}-01", f"{URL}/broken")
        curl(f"{URL}/broken", f"{URL}/unrouted")
        server.exactly(6, "http_events", TO_SHOP)
        for preset in json.loads(server.request("GET", "/api/v1/pxl/presets", headers=server.admin())[1])["presets"]:
            script = preset["script"].replace("px.plugin.start_time", "'-5m'")
            server.pxl(script=script.replace("px.plugin.end_time", "px.now()"))
        spans = server.pxl(script="import px\npx.display(px.DataFrame('spans'))")["output"]
        check_same(
            [(span["trace_id"] == trace, span["parent_span_id"]) for span in spans], [(True, parent), (False, "")]
        )
        check_same(
            [row["metric"]["http_route"] for row in server.query("captured_http_requests")], ["/broken", "other"]
        )

        send_spans(server, [resource("sdk", [make_span(1, 1, 0, "GET", time.time_ns(), 1, kind=2)])])
        until("a later span counts", lambda: server.query('traces_service_graph_request_total{server="sdk"}'), 90)
        for selector in ('traces_spanmetrics_calls_total{service=~".*/.*"}', '{server=~".+/.*"}'):
            check(not server.query(selector), selector)


@in_namespace
def test_failed_connects_exits_and_statistics_are_recorded():
    with CaptureServer() as server, shop() as process:
        curl("http://127.0.0.1:9/")
        check(server.exactly(1, "connect_failures", "df.remote_port == 9")[0]["errno"] == 111, "not ECONNREFUSED")
        check(server.exactly(1, "proc_exit_events", "df.comm == 'curl'")[0]["exit_code"] == 7, "not curl's exit code")
        sampled = until("statistics", lambda: server.rows("process_stats", f"px.upid_to_pid(df.upid) == {process.pid}"))
        check(1e6 < sampled[-1]["rss_bytes"] < 1e9, sampled[-1])
        check(
            not server.rows("process_stats", f"px.upid_to_pid(df.upid) == {os.getppid()}"),
            "a process outside the scope",
        )


@in_namespace
def test_persisted_rows_keep_their_metadata_after_a_restart():
    with CaptureServer("capture.persist=true") as server:
        with shop():
            curl(f"{URL}/before")
            before = server.exactly(2, "http_events", TO_SHOP)
        server.stop()
        server.start()
        check(until("rows are restored", lambda: server.rows("http_events", TO_SHOP)) == before, "other rows")


@in_namespace
def test_connection_totals_continue_after_a_restart():
    def total(column):
        rows = server.pxl(name="connections")["connections"]
        return sum(row[column] for row in rows if row["side"] == "server")

    with shop(), CaptureServer("capture.persist=true") as server:
        for expected in (3, 6):
            with socket.create_connection(("127.0.0.1", 8080)):
                curl(f"{URL}/first")
                curl(f"{URL}/second")
                until("the connections are counted", lambda: (total("opened"), total("active")) == (expected, 1))
                server.stop()
            server.start()
            check(total("active") == 0, "a connection that was closed meanwhile is active")


@in_namespace
def test_persisted_rows_expire_while_capture_is_off():
    with CaptureServer("capture.persist=true") as server:
        server.stop()
        oldest, *others = glob.glob(f"{server.data}/capture/*")
        os.utime(oldest, (0, 0))
        with Server(data=server.data):
            check(others and set(glob.glob(f"{server.data}/capture/*")) == set(others), "only the old file is deleted")


@in_namespace
def test_a_process_title_and_path_parameters_need_the_permission_too():
    titled = "open('/proc/self/comm', 'w').write('shop -p hunter')\n" + SHOP
    with CaptureServer() as server, program(8080, sys.executable, "-c", titled):
        curl(f"{URL}/cart;user=hunter")
        server.exactly(2, "http_events", TO_SHOP)
        key = output_of(BINARY, "keys", "create", "reader", "--scope", "read", "--data", server.data).strip()
        rows = server.rows("http_events", TO_SHOP, {"Authorization": f"Bearer {key}"})
        check("hunter" not in json.dumps(rows) and "shop" in [row["program"] for row in rows], rows)


@in_namespace
def test_a_short_lived_fork_belongs_to_the_service_of_its_parent():
    with tempfile.TemporaryDirectory() as folder:
        script = pathlib.Path(folder, "cart.py")
        script.write_text("import socketserver" + SHOP.replace("http.server.ThreadingHTTP", "socketserver.ForkingTCP"))
        with CaptureServer() as server, program(8080, sys.executable, str(script)):
            curl("-H", "Connection: close", f"{URL}/[1-20]")
            server.exactly(40, "http_events", TO_SHOP)
            rows = server.pxl(
                script="import px\ndf = px.DataFrame('http_events')\ndf.command = df.ctx['cmdline']\n"
                "df.service = df.ctx['service']\npx.display(df[df.local_port == 8080].groupby(['command', 'service']).agg())"
            )["output"]
            check(len(rows) == 1 and "cart.py" in rows[0]["command"], rows)
