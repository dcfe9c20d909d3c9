"""A flood in one dimension does not get a server with 256 MiB killed, before or after a crash. Needs a memory cgroup."""
import concurrent.futures
import contextlib
import gzip
import json
import os
import re
import resource
import socket
import threading
import time
import urllib.parse

from harness import BINARY, CONNECTION_ERRORS, Server, check, skip, until

LIMIT_MIB = 256
FLOOD_S = float(os.environ.get("BELFRY_FLOOD_S", "60"))  # a flood ends after this time, or after its requests
JSON = {"Content-Type": "application/json"}
SETTINGS = ["logs.fold_interval=5s", "trace.fold_interval=5s", "metric.fold_interval=5s", "syslog.listen=127.0.0.1:0"]


def read(path):
    with open(path) as file:
        return file.read()


@contextlib.contextmanager
def memory_cgroup():
    """Yields the directory of a new cgroup below the current one, and a function that counts its OOM kills."""
    groups = dict(line.split(":", 2)[1:] for line in read("/proc/self/cgroup").splitlines())
    is_v1 = "memory" in groups
    path = f"/sys/fs/cgroup{'/memory' + groups['memory'] if is_v1 else groups['']}/belfry-flood-{os.getpid()}"
    limit, events = ("memory.limit_in_bytes", "memory.oom_control") if is_v1 else ("memory.max", "memory.events")
    with contextlib.ExitStack() as cleanup:
        try:
            os.mkdir(path)
            cleanup.callback(os.rmdir, path)
            for name, value in {limit: LIMIT_MIB << 20, "memory.swappiness" if is_v1 else "memory.swap.max": 0}.items():
                with open(f"{path}/{name}", "w") as file:
                    file.write(str(value))
        except OSError as error:
            skip(f"cannot create a memory cgroup: {error}")
        yield path, lambda: int(re.search(r"oom_kill (\d+)", read(f"{path}/{events}"))[1])


def survive(flood, finding=None):
    """Runs `flood(server, phase)` before and after a kill -9. `finding` is a pattern that the status must have."""
    with memory_cgroup() as (cgroup, kills):
        server = Server(*(word for setting in SETTINGS for word in ("--set", setting)))
        server.launcher = ["sh", "-c", 'echo $$ > "$0/cgroup.procs" && exec "$@"', cgroup, BINARY]
        peak, ended = 0, threading.Event()

        def watch():
            nonlocal peak
            while not ended.wait(0.02):
                with contextlib.suppress(OSError, StopIteration):
                    peak = max(peak, server.memory_mb("RssAnon"))

        try:
            with server:
                threading.Thread(target=watch, daemon=True).start()
                check_serving(server, 0)
                for phase in (1, 2):
                    flood(server, phase)
                    check_serving(server, phase)
                    status = server.request("GET", "/api/v1/belfry/status")[1].decode()
                    check(not finding or re.search(finding, status), f"the status does not report {finding}")
                    server.kill()
                    server.start(wait_s=120)
                check_serving(server, 3)
                server.stop(wait_s=120)
        finally:
            ended.set()
            print(f"peak anonymous memory: {peak:.0f} MiB")
            check(kills() == 0, "the server was OOM-killed")


def check_serving(server, value):
    """A known series is stored and read, and the host's and the server's own metrics are current."""
    began = time.time()
    until("a write", lambda: post(server, *samples([f"room_temperature {value}"])) == 204, 60, pause_s=0.5)
    for query in (
        f"room_temperature == {value}",
        f"timestamp(node_load1) > {began}",
        f"timestamp(process_open_fds) > {began}",
    ):
        until(query, lambda: server.query(query), 60, pause_s=0.5)


def post(server, path, body, headers=None):
    with contextlib.closing(server.connection(timeout=120)) as connection:
        return server.request("GET" if body is None else "POST", path, body, headers, connection)[0]


def requests(make, count, clients=4):
    """A flood of `make(n)` requests, where n never repeats."""

    def flood(server, phase):
        deadline = time.monotonic() + FLOOD_S

        def send(n):
            request = None
            while time.monotonic() < deadline and server.process.poll() is None:
                request = request or make(phase * count + n)
                with contextlib.suppress(*CONNECTION_ERRORS):
                    if (status := post(server, *request)) not in (429, 503):
                        return status
                time.sleep(0.2)

        with concurrent.futures.ThreadPoolExecutor(clients) as pool:
            statuses = [status for status in pool.map(send, range(count)) if status]
        print(f"{len(statuses)} of {count} requests completed: {sorted(set(statuses))}")
        check(set(statuses) <= {200, 202, 204, 400, 422}, f"unexpected statuses: {set(statuses)}")
        check(statuses and (phase > 1 or min(statuses) < 300), "no request succeeded")

    return flood


def ids(n, count):
    return range(n * count, (n + 1) * count)


def samples(lines):
    return "/api/v1/import/prometheus", "\n".join(lines) + "\n"


def orders(n):
    return samples(f'http_requests_total{{job="shop",method="GET",path="/orders/{i:032x}"}} 1' for i in ids(n, 10_000))


def streams(n, count, labels, fields=""):
    """`labels` and `fields` are JSON members, in which @ stands for a unique number."""
    stream = f'{{"stream":{{{labels}}},"values":[["{time.time_ns()}","order placed",{{{fields}}}]]}}'
    return "/loki/api/v1/push", '{"streams":[%s]}' % ",".join(stream.replace("@", str(i)) for i in ids(n, count)), JSON


def spans(n, count, **fields):
    span = {"traceId": "#", "id": "#", "kind": "CLIENT", "name": "get", "localEndpoint": {"serviceName": "shop"}}
    text = json.dumps({**span, "timestamp": time.time_ns() // 1000, "duration": 900, **fields})
    body = ",".join(
        text.replace("#", f"{i:016x}").replace("@", str(i)).replace("%", str(i % 20)) for i in ids(n, count)
    )
    return "/api/v2/spans", f"[{body}]", JSON


def hold_connections(port, count, payload):
    hard = resource.getrlimit(resource.RLIMIT_NOFILE)[1]
    resource.setrlimit(resource.RLIMIT_NOFILE, (hard, hard))
    deadline = time.monotonic() + FLOOD_S
    with contextlib.ExitStack() as held:
        for _ in range(min(count, hard - 100)):
            if time.monotonic() > deadline:
                break
            with contextlib.suppress(OSError):  # the server sheds connections
                held.enter_context(socket.create_connection(("127.0.0.1", port), timeout=1)).sendall(payload)
        time.sleep(2)


def test_series():
    survive(requests(orders, 60), "metric ..http_requests_total.. has .* label ..path")


def test_metric_names():
    survive(requests(lambda n: samples(f"order_{i}_total 1" for i in ids(n, 10_000)), 50), "such as ..order_")


def test_label_names():
    survive(requests(lambda n: samples(f'orders{{id_{i}="1"}} 1' for i in ids(n, 10_000)), 50), "label names")


def test_long_label_values():
    survive(requests(lambda n: samples(f'queries{{sql="{i:010000}"}} 1' for i in ids(n, 200)), 150), "label ..sql")


def test_hosts():
    survive(requests(lambda n: samples(f'node_load1{{host="h{i}",instance="h{i}"}} 1' for i in ids(n, 10_000)), 40))


def test_streams():
    labels = f'"service_name":"shop","url":"{"/path" * 200}/@"'
    survive(requests(lambda n: streams(n, 1000, labels), 150), "service ..shop.. has")


def test_log_services():
    survive(requests(lambda n: streams(n, 5000, '"service_name":"job-@"'), 60), "such as ..job-")


def test_log_fields():
    survive(requests(lambda n: streams(n, 5000, '"service_name":"shop"', '"field_@":"@"'), 100))


def test_span_names():
    survive(requests(lambda n: spans(n, 5000, name="get /orders/@", localEndpoint={"serviceName": "shop-%"}), 120))


def test_span_services():
    survive(requests(lambda n: spans(n, 5000, localEndpoint={"serviceName": "job-@"}), 80))


def test_span_attributes():
    survive(requests(lambda n: spans(n, 1000, tags={f"cart.@.{k}": "@" for k in range(20)}), 120))


def test_long_span_attributes():
    survive(requests(lambda n: spans(n, 40, tags={"body": "@ " + "item, " * 8000}), 150))


def test_large_requests():
    def request(n):
        path, body, headers = spans(n, 6000, tags={"statement": "select 1; " * 100})
        if n % 2:
            return path, body, headers
        return path, gzip.compress(body.encode(), 1), {**headers, "Content-Encoding": "gzip"}

    survive(requests(request, 40, clients=40))


def test_connections():
    upload = b"POST /api/v1/write HTTP/1.1\r\nHost: localhost\r\nContent-Length: 1000000\r\n\r\n"

    def flood(server, _phase):
        hold_connections(server.port, 8000, b"GET / HTTP/1.1\r\nCookie: " + b"a" * 60_000)
        hold_connections(server.port, 500, upload + b"a" * 900_000)
        hold_connections(dict(server.doors("syslog"))["tcp"], 1000, b"<13>" + b"a" * 250_000)

    survive(flood)


def test_queries():
    def query(n):
        now = int(time.time())
        path, parameters = [
            ("/api/v1/query", {"query": "http_requests_total"}),
            ("/api/v1/query", {"query": "sum by (path) (http_requests_total)"}),
            ("/api/v1/query_range", {"query": "http_requests_total", "start": now - 30, "end": now, "step": 1}),
            ("/api/v1/series", {"match[]": "http_requests_total"}),
            ("/api/v1/label/path/values", {}),
            ("/federate", {"match[]": "http_requests_total"}),
        ][n // 8 % 6]
        return f"{path}?{urllib.parse.urlencode(parameters)}", None

    def flood(server, phase):
        requests(orders, 10)(server, phase)
        requests(query, 96, clients=32)(server, phase)

    survive(flood)
