"""Concurrent queries keep the server's anonymous memory near query.all_memory_bytes_max."""
import concurrent.futures
import json
import random
import time
import urllib.parse

from harness import WRITE_HEADERS, Server, check, write_request
from logs_test import push

LIMIT_MIB = 64
GROWTH_MIB_MAX = LIMIT_MIB * 1.75  # the rest is for unsent responses and what the allocator retains
CLIENTS = 8
SETTINGS = [
    "host.enabled=false",
    "self.enabled=false",
    "query.memory_bytes_max=48MiB",
    f"query.all_memory_bytes_max={LIMIT_MIB}MiB",
    f"http.workers={CLIENTS + 2}",
]
FLAGS = [word for setting in SETTINGS for word in ("--set", setting)]
NOW = int(time.time())


def has_sanitizer(server):
    with open(f"/proc/{server.process.pid}/exe", "rb") as f:
        program = f.read()
    return b"__asan_init" in program or b"__tsan_init" in program


def check_memory(server, path, alone, **params):
    """Runs the query on all clients at once, then alone, when its status must be `alone`."""
    server.stop()  # flushes, and resets the allocator
    server.start()
    target = path + "?" + urllib.parse.urlencode(params)

    def ask():
        return server.request("GET", target, headers={"Accept-Encoding": "gzip"})[0]

    before = peak = server.memory_mb("RssAnon")
    with concurrent.futures.ThreadPoolExecutor(CLIENTS) as clients:
        running = [clients.submit(ask) for _ in range(CLIENTS)]
        while concurrent.futures.wait(running, timeout=0.002).not_done:
            peak = max(peak, server.memory_mb("RssAnon"))
    statuses = {query.result() for query in running}
    print(f"{path}: +{peak - before:.0f} MiB, {sorted(statuses)}")
    check(statuses <= {alone, 503}, f"{path}: {statuses}")
    check(peak - before < GROWTH_MIB_MAX or has_sanitizer(server), f"{path} took {peak - before:.0f} MiB")
    check(ask() == alone, f"{path}: the shared memory was not released")


def test_concurrent_trace_queries_stay_near_the_limit():
    noise = random.Random(1)
    with Server(*FLAGS) as server:
        for batch in range(10):
            spans = [
                {
                    "traceId": f"{max(batch, 4):032x}",  # one trace has half of all spans
                    "id": f"{batch * 3000 + i + 1:016x}",
                    "name": "lift",
                    "tags": {"load": noise.randbytes(400).hex()},
                    "localEndpoint": {"serviceName": "crane"},
                    "timestamp": (NOW - 100) * 10**6 + i,
                    "duration": 9,
                }
                for i in range(3000)
            ]
            status = server.request("POST", "/api/v2/spans", json.dumps(spans), {"Content-Type": "application/json"})[0]
            check(status == 202, f"HTTP {status}")
        check_memory(server, f"/jaeger/api/traces/{4:032x}", 200)
        check_memory(server, f"/tempo/api/traces/{4:032x}", 200)
        check_memory(server, "/jaeger/api/traces", 422, service="crane")
        check_memory(server, "/tempo/api/search", 422, q="{} | select(span.load)", spss=0)


def test_concurrent_log_queries_stay_near_the_limit():
    noise = random.Random(2)
    with Server(*FLAGS) as server:
        for batch in range(10):
            lines = [[str((NOW - 100 + batch) * 10**9 + i), noise.randbytes(1000).hex()] for i in range(1500)]
            check(push(server, {"job": "crane"}, lines)[0] == 204, "the lines are accepted")
        check_memory(server, "/loki/api/v1/query_range", 200, query='{job="crane"}', limit=5000)
        check_memory(server, "/loki/api/v1/query_range", 422, query='{job="crane"}', limit=15000)


def test_concurrent_metric_queries_stay_near_the_limit():
    with Server(*FLAGS) as server:
        text = "".join(f'load{{crane="{i}"}} {i / 7} {(NOW - 300) * 1000}\n' for i in range(2000))
        check(server.request("POST", "/api/v1/import/prometheus", text)[0] // 100 == 2, "the samples are accepted")
        check_memory(server, "/api/v1/query_range", 200, query="load", start=NOW - 300, end=NOW, step=1)
        check_memory(server, "/api/v1/query_range", 422, query="load", start=NOW - 300, end=NOW, step=0.05)


def test_consecutive_queries_do_not_leave_their_peak_with_each_worker():
    with Server(*FLAGS) as server:
        series = [({"__name__": "h", "i": str(i)}, [((NOW - 300) * 1000, (1, [1] * 100))]) for i in range(100)]
        check(server.request("POST", "/api/v1/write", write_request(series), WRITE_HEADERS)[0] == 204, "the write")
        query = urllib.parse.urlencode({"query": "count(h + h)", "start": NOW - 300, "end": NOW, "step": 1})
        before = server.memory_mb("RssAnon")
        for _ in range(2 * CLIENTS):
            check(server.request("GET", f"/api/v1/query_range?{query}")[0] == 200, "the query succeeds")
            growth = server.memory_mb("RssAnon") - before
            check(growth < GROWTH_MIB_MAX or has_sanitizer(server), f"the queries retained {growth:.0f} MiB")
