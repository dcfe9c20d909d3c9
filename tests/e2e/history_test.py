"""`belfry export --dir` and `belfry import`: round trips, resuming and rejections. import_oracle.py uses a real Prometheus."""
import collections
import contextlib
import gzip
import http.server
import json
import os
import subprocess
import tempfile
import threading
import time
import urllib.parse
from typing import Any, Callable, Iterator, Optional

from harness import BINARY, STALE, Server, check, until
from ports import free_port

PROGRAM = os.path.abspath(os.environ.get("BELFRY_PROGRAM", BINARY))
QUIET = {"BELFRY_HOST__ENABLED": "false", "BELFRY_SELF__ENABLED": "false"}
HOUR_MS = 3_600_000
NOW_MS = int(time.time()) * 1000
OLD_MS = NOW_MS - 50 * HOUR_MS
LINES, SPANS = 6000, 600


def url(server: Server) -> str:
    return f"http://127.0.0.1:{server.port}"


def belfry(directory: str, server_url: str, *words: str, code: int = 0) -> str:
    done = subprocess.run(
        [PROGRAM, *words, "--url", server_url], cwd=directory, capture_output=True, text=True, timeout=120
    )
    check(done.returncode == code, f"{words} exited with {done.returncode}: {done.stderr}")
    return done.stdout + done.stderr


def post(server: Server, path: str, body: Any) -> None:
    text = body if isinstance(body, str) else json.dumps(body)
    status, response, _ = server.request("POST", path, text.encode(), {"Content-Type": "application/json"})
    check(status in (200, 204), f"{path}: {status} {response!r}")


@contextlib.contextmanager
def proxy(
    server: Server, fault: Callable[[str], Optional[int]], bodies: Optional[dict[str, bytes]] = None
) -> Iterator[str]:
    """Forwards every request, then replaces the status if `fault(path)` returns one, and the body if `bodies` has the path."""

    class Handler(http.server.BaseHTTPRequestHandler):
        def do_POST(self) -> None:
            body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
            status, response, headers = server.request(self.command, self.path, body, dict(self.headers))
            response = (bodies or {}).get(self.path, response)
            self.send_response(fault(self.path) or status)
            self.send_header("Content-Length", str(len(response)))
            self.send_header("Content-Type", headers.get("content-type", "text/plain"))
            self.end_headers()
            self.wfile.write(response)

        do_GET = do_POST

        def log_message(self, *_: Any) -> None:
            pass

    with http.server.HTTPServer(("127.0.0.1", 0), Handler) as listener:
        threading.Thread(target=listener.serve_forever, args=(0.05,), daemon=True).start()
        try:
            yield f"http://127.0.0.1:{listener.server_port}"
        finally:
            listener.shutdown()


def faults(prefix: str, statuses: list[Optional[int]]) -> Callable[[str], Optional[int]]:
    return lambda path: statuses.pop(0) if statuses and path.startswith(prefix) else None


def write_metrics(server: Server) -> None:
    hours = range(OLD_MS - OLD_MS % HOUR_MS, NOW_MS - HOUR_MS, HOUR_MS)
    values = [0.1, -0.0, 5e-324, float("nan"), float("inf"), STALE, 7]
    series = [
        ({"__name__": "edges"}, [(ms + offset, ms) for ms in hours for offset in (-1, 0)]),
        ({"__name__": "odd.name", "text": 'ü"\n'}, list(zip(hours, values)), [(hours[0], 0.5, {"trace_id": "ab"})]),
        ({"__name__": "latency"}, [(OLD_MS, (3.5, [1, 2])), (OLD_MS + 3000, (9.5, [2, 4])), (OLD_MS + 6000, STALE)]),
    ]
    check(server.write(series)[0] == 204, "the samples were rejected")
    post(server, "/api/v1/import/prometheus", f"# HELP depth Queue depth\n# TYPE depth gauge\ndepth 1 {OLD_MS}\n")


def write_logs(server: Server) -> None:
    """More than a page of identical lines with one timestamp, in a stream whose labels are a subset of another's."""
    same = [[f"{OLD_MS}000000", "x" * 1000]] * LINES
    other = [[f"{ms}000001", 'ERROR ü "a"\n\tb', {"user": "7"}] for ms in (OLD_MS, NOW_MS - 2 * HOUR_MS)]
    streams = [{"stream": {"app": "a"}, "values": same}, {"stream": {"app": "a", "pod": "b"}, "values": other}]
    post(server, "/loki/api/v1/push", {"streams": streams})


def write_spans(server: Server, service: str) -> None:
    """Also waits for their span metrics."""
    values = [
        {"doubleValue": "NaN"},
        {"intValue": str(2**63 - 1)},
        {"bytesValue": "AP8="},
        {"arrayValue": {"values": [{"boolValue": True}]}},
    ]
    spans = []
    for i in range(SPANS):
        start_ns = (OLD_MS + i // 200 * 20 * HOUR_MS) * 10**6 + i
        span = {
            "traceId": f"{service.encode().hex():0>31}{i // 300}",
            "spanId": f"{i + 1:016x}",
            "name": "GET /",
            "kind": 2,
            "flags": 1,
        }
        span.update(startTimeUnixNano=start_ns, endTimeUnixNano=start_ns + 10**9, status={"code": 2, "message": "m"})
        span.update(
            attributes=[{"key": "value", "value": values[i % 4]}], events=[{"timeUnixNano": start_ns, "name": "retry"}]
        )
        spans.append({**span, "links": [{"traceId": "1" * 32, "spanId": "2" * 16}]})
    resource = {"attributes": [{"key": "service.name", "value": {"stringValue": service}}]}
    post(server, "/v1/traces", {"resourceSpans": [{"resource": resource, "scopeSpans": [{"spans": spans}]}]})
    until("span metrics", lambda: counted_spans(server, service) >= SPANS, 30, pause_s=0.2)


def counted_spans(server: Server, service: str) -> float:
    rows = server.query(f'sum_over_time(traces_spanmetrics_calls_total{{service="{service}",late="true"}}[3d])')
    return sum(float(row["value"][1]) for row in rows)


def records(path: str) -> collections.Counter:
    """The metric lines, log lines or spans of an exported file."""
    out = []
    with gzip.open(path) as file:
        for line in map(json.loads, file):
            out += [line] if "metric" in line else []
            out += [(one["stream"], value) for one in line.get("streams", []) for value in one["values"]]
            for one in line.get("resourceSpans", []):
                out += [(one["resource"], span) for scope in one["scopeSpans"] for span in scope["spans"]]
    return collections.Counter(json.dumps(one, sort_keys=True) for one in out)


def samples(server: Server) -> bytes:
    status, body, _ = server.request("GET", "/api/v1/export?match[]=%7B__name__=~%22edges|odd.name|latency%22%7D")
    check(status == 200 and b"StaleNaN" in body and b"histograms" in body, body)
    return body


def test_an_interrupted_round_trip_preserves_every_signal() -> None:
    with Server(env=QUIET) as source, Server(env=QUIET) as target, tempfile.TemporaryDirectory() as work:
        write_metrics(source)
        started = {"metric": {"__name__": "n"}, "values": [1], "timestamps": [OLD_MS], "start_timestamps": [OLD_MS - 5]}
        post(source, "/api/v1/import", started)
        write_logs(source)
        write_spans(source, "shop")
        until("log.error", lambda: source.query('{"log.error"}[3d]'), 30, pause_s=0.2)
        belfry(work, url(source), "export", "--dir", "first")
        with proxy(target, faults("/loki", [None, 503, None, 403])) as flaky:
            output = belfry(work, flaky, "import", "first", code=1)
            check("retrying" in output and "again to resume" in output, output)
            output = belfry(work, flaky, "import", "first")
            check("resuming from" in output and "imported since resuming" in output, output)
        check(os.listdir(work) == ["first"], "the checkpoint remains")
        belfry(work, url(target), "export", "--dir", "second")
        copied = {}
        for signal in ("metrics", "logs", "traces"):
            first, second = (records(f"{work}/{name}/{signal}.jsonl.gz") for name in ("first", "second"))
            check(first == second, f"{signal}: lost {str(first - second):.500}, added {str(second - first):.500}")
            copied[signal] = second
        check((copied["logs"].total(), copied["traces"].total()) == (LINES + 2, SPANS), "lines or spans are missing")
        check(json.dumps(started, sort_keys=True) in copied["metrics"], "the start time is missing")
        check(any('"NaN"' in span for span in copied["traces"]), "the NaN attribute is missing")
        check(any('"user": "7"' in line for line in copied["logs"]), "the structured metadata is missing")
        check(samples(source) == samples(target), "the samples differ")
        for path, params in (("metadata", {"metric": "depth"}), ("query_exemplars", {"query": '{"odd.name"}'})):
            check(source.api(path, **params) and source.api(path, **params) == target.api(path, **params), path)
        write_spans(target, "later")
        check(counted_spans(target, "shop") == SPANS, "the imported spans were counted again")
        check(
            source.query('{"log.error"}[3d]') == target.query('{"log.error"}[3d]'),
            "the imported lines were counted again",
        )


def test_a_remote_read_import_resumes() -> None:
    with Server(env=QUIET) as source, Server(env=QUIET) as target, tempfile.TemporaryDirectory() as work:
        write_metrics(source)
        command = ("import", url(source) + "/api/v1/read", "--keep-external-labels", "--json")
        with proxy(target, faults("/api/v1/write", [None] * 20 + [403])) as flaky:
            belfry(work, flaky, *command, code=1)
            report = json.loads(belfry(work, flaky, *command).splitlines()[0])
        check(0 < report["sent_samples"] < 30, report)
        check(samples(source) == samples(target), "the samples differ")


def every_15_s(labels: dict[str, str], from_s: int, to_s: int, value: float = 1) -> tuple[Any, ...]:
    return labels, [(s * 1000, value) for s in range(from_s, to_s, 15)]


@contextlib.contextmanager
def prometheus_with(server: Server, external_labels: str) -> Iterator[str]:
    """`server` as a Prometheus 2 with these external labels. Its remote read does not add them."""
    config = json.dumps({"status": "success", "data": {"yaml": f"global:\n  external_labels: {external_labels}\n"}})

    def reject_quoted_names(path: str) -> Optional[int]:
        return 400 if '{"' in urllib.parse.unquote(path) else None

    with proxy(server, reject_quoted_names, {"/api/v1/status/config": config.encode()}) as address:
        yield address


def test_an_import_ends_where_belfry_collects_a_target_under_other_labels() -> None:
    now_s = int(time.time())

    def exporter(age_s: int, **labels: str) -> list[Any]:
        labels = {"job": "kube-state-metrics", "node": "n1", **labels}
        names = ("kube_node_info", "cores")
        return [every_15_s({"__name__": name, **labels}, now_s - age_s, now_s, 16) for name in names]

    def up(job: str, age_s: int, end_s: int = now_s, **labels: str) -> Any:
        return every_15_s({"__name__": "up", "job": job, "instance": "a:80", **labels}, now_s - age_s, end_s)

    with Server(env=QUIET) as source, Server(env=QUIET) as target, tempfile.TemporaryDirectory() as work:
        jobs = ("same", "cluster", "site", "ended")
        source.write([*exporter(7200, instance="ksm:8443"), *(up(job, 7200, site="a") for job in jobs)])
        target.write([*exporter(1807), up("same", 1800, site="a"), up("cluster", 1800, cluster="other")])
        target.write([up("site", 1800, site="b"), up("ended", 1800, now_s - 600)])
        with prometheus_with(source, "{}") as address:
            for _ in range(2):  # the second import finds the series of the first
                output = belfry(work, url(target), "import", address)
                check("1 target of the job kube-state-metrics" in output, output)
                (cores,) = target.api("query_range", query="sum(cores)", start=now_s - 7200, end=now_s, step=5)[
                    "result"
                ]
                check([value for _, value in cores["values"]] == ["16"] * 1441, "a gap or an overlap")
            check(len(target.query('count_over_time(up{site="a"}[1d]) == 480')) == len(jobs), "samples are missing")
            belfry(work, url(target), "import", address, "--end", "now")
            check(target.query('count_over_time(cores{instance!=""}[1d]) == 480'), "--end does not import the overlap")


def test_an_import_keeps_the_external_labels_of_a_remote_write() -> None:
    with Server(env=QUIET) as source, Server(env=QUIET) as target, tempfile.TemporaryDirectory() as work:
        up, now_s = {"__name__": "up", "job": "shop", "instance": "a:80"}, int(time.time())
        source.write([every_15_s(up, now_s - 3600, now_s)])
        target.write([every_15_s({**up, "cluster": "prod"}, now_s - 1800, now_s)])
        with prometheus_with(source, "{cluster: prod, replica: a}") as address:
            output = belfry(work, url(target), "import", address)
        check("keeping the external label cluster" in output, output)
        check("omitting the external label replica" in output, output)


def test_an_imported_host_is_never_seen_reporting() -> None:
    with Server(env=QUIET) as source, Server(env=QUIET) as target, tempfile.TemporaryDirectory() as work:
        end_s = int(time.time()) - 140
        source.write([({"__name__": "node_load1", "instance": "old:9100"}, [(end_s * 1000, 1)])])
        output = belfry(work, url(target), "import", url(source), "--end", str(end_s))
        check(target.query("node_load1[1h]") and not target.query("node_load1[150s]"), output)


def test_an_import_survives_a_restart_that_replaces_the_local_key() -> None:
    with Server(env=QUIET) as source, Server(
        "--listen", f"127.0.0.1:{free_port()}", env=QUIET
    ) as target, tempfile.TemporaryDirectory() as work:
        first = target.process

        def restart_once(path: str) -> None:
            if path == "/api/v1/metadata" and target.process is first:
                target.kill()
                target.start()

        write_metrics(source)
        with proxy(source, restart_once) as address:
            belfry(work, url(target), "import", address, "--data", target.data)
        check(
            target.process is not first and target.api("metadata", metric="depth"), "nothing arrived after the restart"
        )


def test_every_loss_is_reported() -> None:
    with Server(env=QUIET) as source, Server(
        "--retention", "1d", env=QUIET
    ) as target, tempfile.TemporaryDirectory() as work:

        def expect(text: str, server: Server, *words: str, code: int = 1) -> None:
            output = belfry(work, url(server), *words, code=code)
            check(text in output, output)

        write_metrics(source)
        expect("omitted 2 native histogram samples", source, "export", "latency")
        expect("omitted 1 staleness marker", source, "export", "latency", "--output", "latency.txt")
        expect('"histograms"', source, "export", "latency", "--as", "json", code=0)
        expect("raise server.retention", target, "import", url(source))
        belfry(work, url(source), "export", "--dir", "all")
        expect("already contains", source, "export", "--dir", "all")
        expect("apply only to files", target, "import", "all", "--dry-run", code=2)
        expect("older than the retention", target, "import", "all")
        check(target.query("edges[1d]"), "the samples within the retention are missing")
        expect("must begin with http://", target, "import", "localhost:9090")
        os.truncate(f"{work}/all/metrics.jsonl.gz", 0)
        expect("the manifest lists", target, "import", "all")


def test_an_import_resumes_in_a_read_only_directory() -> None:
    with Server(env=QUIET) as source, Server(env=QUIET) as target, tempfile.TemporaryDirectory() as work:
        write_metrics(source)
        write_spans(source, "shop")
        belfry(work, url(source), "export", "--dir", "export")
        os.mkdir(f"{work}/read-only", 0o555)
        with proxy(target, faults("/v1/traces", [403])) as flaky:
            # In a user namespace, the directory's mode also applies to root.
            command = ["unshare", "--user", PROGRAM, "import", f"{work}/export", "--url", flaky]
            for code, message in ((1, "again to resume"), (0, f"resuming from {work}/belfry-")):
                done = subprocess.run(
                    command,
                    cwd=f"{work}/read-only",
                    env={**os.environ, "TMPDIR": work},
                    capture_output=True,
                    text=True,
                    timeout=120,
                )
                check(done.returncode == code and message in done.stderr, done.stderr)
        check(samples(source) == samples(target), "the samples differ")
