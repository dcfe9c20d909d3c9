"""`make bench-shards`: Belfry's CPU time per item on a single node, and on three and six sharded nodes.

Another Belfry is the broker and a Python server is the bucket; their CPU time is not counted."""
import concurrent.futures
import contextlib
import json
import os
import random
import sys
import time

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "e2e"))

from cluster_test import QUIET, wait  # noqa: E402
from harness import WRITE_HEADERS, Server, check, varint, write_request  # noqa: E402
from shards_rig import AS_JSON, get, make_span, own_backends, shard_status  # noqa: E402
from trace_queries_test import attribute, resource  # noqa: E402

SHARDS = 12
CONNECTIONS = int(os.environ.get("CONNECTIONS", 24))
ITEMS = 2_000  # per request
FIRST_MS = (int(time.time()) - 120) * 1000


def sample_requests(count=4_800, connections=CONNECTIONS):
    """As from Prometheus, each series stays on one connection."""

    def template(sender):
        labels = (
            {"__name__": f"metric_{n % 50}", "host": f"host-{sender}-{n // 50}", "job": "node"} for n in range(ITEMS)
        )
        return write_request([(one, [(FIRST_MS, n)]) for n, one in enumerate(labels)])

    templates = [template(sender) for sender in range(connections)]
    bodies = (
        templates[n % connections].replace(varint(FIRST_MS), varint(FIRST_MS + n // connections)) for n in range(count)
    )
    return [("/api/v1/write", body, WRITE_HEADERS) for body in bodies]


def line_requests(count=300):
    rng = random.Random(1)

    def stream(request, app):
        times = (FIRST_MS * 10**6 + request * ITEMS + n for n in range(ITEMS // 50))
        lines = [[str(t), f"level=info user={rng.getrandbits(64):x} took={t % 97}ms msg=checkout"] for t in times]
        return {"stream": {"app": f"app-{app}"}, "values": lines}

    bodies = (json.dumps({"streams": [stream(request, app) for app in range(50)]}) for request in range(count))
    return [("/loki/api/v1/push", body, AS_JSON) for body in bodies]


def span_requests(count=360):
    def spans(request):
        for n in range(ITEMS):
            trace, attributes = 1 + (request * ITEMS + n) // 10, [attribute("http.route", f"/r{n % 20}")]
            yield make_span(trace, 1 + n % 10, n % 10, f"op{n % 10}", FIRST_MS * 10**6 + n, 5, attributes=attributes)

    bodies = (json.dumps({"resourceSpans": [resource("shop", list(spans(request)))]}) for request in range(count))
    return [("/v1/traces", body, AS_JSON) for body in bodies]


def measure(nodes, requests, connections=CONNECTIONS):
    """Microseconds of CPU per item, bytes per item from Kafka, and the busiest node's shares."""

    def consumed():
        return [node.counter("belfry_shard_consumed_bytes_total") for node in nodes]

    def send(sender):
        node = nodes[sender % len(nodes)]
        with contextlib.closing(node.connection()) as connection:
            for path, body, headers in requests[sender::connections]:
                status, answer, _ = node.request("POST", path, body, headers, connection)
                check(status in (200, 204), f"{path}: HTTP {status} {answer[:200]!r}")

    before, bytes_before = [node.cpu_s() for node in nodes], consumed()
    with concurrent.futures.ThreadPoolExecutor(connections) as pool:
        list(pool.map(send, range(connections)))
    wait("no lag", lambda: all(shard.get("lag_records") == 0 for shard in shard_status(nodes[0])["shards"]))
    time.sleep(1)
    used = [node.cpu_s() - start for node, start in zip(nodes, before)]
    sizes, items = [end - start for end, start in zip(consumed(), bytes_before)], len(requests) * ITEMS
    cpu = f"{sum(used) / items * 1e6:.2f} µs ({max(used) / sum(used):.0%})"
    return cpu + (f", {sum(sizes) / items:.0f} B ({max(sizes) / sum(sizes):.0%})" if any(sizes) else "")


def idle_cost(nodes, seconds=10):
    before = sum(node.cpu_s() for node in nodes)
    time.sleep(seconds)
    cores = (sum(node.cpu_s() for node in nodes) - before) / seconds
    return f"idle {cores:.1%} of a core, {sum(node.memory_mb() for node in nodes):.0f} MB"


def query_cost(nodes, connections, count=300):
    """Of a small aggregation, so that the fan-out dominates."""
    before, start = [node.cpu_s() for node in nodes], time.monotonic()
    for _ in range(count):
        check(
            nodes[0].query("count(metric_1)", FIRST_MS // 1000)[0]["value"][1] == str(connections * ITEMS // 50),
            "the count",
        )
    latency_ms = (time.monotonic() - start) / count * 1000
    used = [(node.cpu_s() - cpu_s) / count * 1000 for node, cpu_s in zip(nodes, before)]
    return f"query {latency_ms:.1f} ms, {sum(used):.1f} CPU-ms ({used[0]:.1f} on the queried node)"


def takeover_time(cluster):
    """From kill -9 until a query of all shards succeeds, with a session timeout of 6 s."""
    start = time.monotonic()
    cluster.nodes[-1].kill()
    wait(
        "the takeover",
        lambda: get(cluster.nodes[0], "/api/v1/query", query="count(last_over_time(metric_1[1h]))")[0] == 200,
    )
    return f"takeover {time.monotonic() - start:.1f} s"


def main():
    loads = {
        scale: {
            "sample": sample_requests(4_800 * scale, CONNECTIONS * scale),
            "line": line_requests(300 * scale),
            "span": span_requests(360 * scale),
        }
        for scale in (1, 2)
    }

    def report(title, nodes, scale=1):
        print(f"{title}: {idle_cost(nodes)}")
        for item, requests in loads[scale].items():
            print(f"  {item} {measure(nodes, requests, CONNECTIONS * scale)}")
        print(f"  {query_cost(nodes, CONNECTIONS * scale)}", flush=True)

    with Server(env=QUIET) as server:
        report("single node", [server])
    for size, scale in ((3, 1), (6, 1), (6, 2)):
        with own_backends() as backends, backends.cluster(size, count=SHARDS, checkpoint_interval="5m") as cluster:
            report(f"{size} nodes, {scale}x load", cluster.nodes, scale)
            print(f"  {takeover_time(cluster)}")


if __name__ == "__main__":
    main()
