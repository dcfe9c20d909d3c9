"""`make bench-shards`: Belfry's CPU time per item on a single node, and on three and six sharded nodes.

Another Belfry is the broker and a Python server is the bucket; their CPU time is not counted."""
import collections
import concurrent.futures
import contextlib
import json
import os
import random
import statistics
import sys
import time

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "e2e"))

from cluster_test import QUIET, wait  # noqa: E402
from harness import WRITE_HEADERS, Server, check, varint, write_request  # noqa: E402
from shards_rig import AS_JSON, get, make_span, own_backends, shard_status  # noqa: E402
from trace_queries_test import attribute, resource  # noqa: E402

Cost = collections.namedtuple("Cost", "cpu_us above_idle_us bytes cpu_share byte_share")
SHARDS = 12
CONNECTIONS = int(os.environ.get("CONNECTIONS", 24))
SLICES = 4  # of a turn; the speed of shared cores changes within seconds
SETTLE_S = 0.2  # for the stores to apply the last records
ITEMS = 2_000  # per request
FIRST_MS = (int(time.time()) - 120) * 1000


def sample_requests(turn, scale):
    """As from Prometheus, each series stays on one connection."""

    count, connections, first_ms = 4_800 * scale, CONNECTIONS * scale, FIRST_MS + 1000 * turn

    def template(sender):
        labels = (
            {"__name__": f"metric_{n % 50}", "host": f"host-{sender}-{n // 50}", "job": "node"} for n in range(ITEMS)
        )
        return write_request([(one, [(FIRST_MS, n)]) for n, one in enumerate(labels)])

    templates = [template(sender) for sender in range(connections)]
    bodies = (
        templates[n % connections].replace(varint(FIRST_MS), varint(first_ms + n // connections)) for n in range(count)
    )
    return [("/api/v1/write", body, WRITE_HEADERS) for body in bodies]


def line_requests(turn, scale):
    rng, count = random.Random(turn), 384 * scale

    def stream(request, app):
        times = ((FIRST_MS + 1000 * turn) * 10**6 + request * ITEMS + n for n in range(ITEMS // 50))
        lines = [[str(t), f"level=info user={rng.getrandbits(64):x} took={t % 97}ms msg=checkout"] for t in times]
        return {"stream": {"app": f"app-{app}"}, "values": lines}

    bodies = (json.dumps({"streams": [stream(request, app) for app in range(50)]}) for request in range(count))
    return [("/loki/api/v1/push", body, AS_JSON) for body in bodies]


def span_requests(turn, scale):
    count = 384 * scale

    def spans(request):
        for n in range(ITEMS):
            trace, attributes = 1 + (request * ITEMS + n) // 10, [attribute("http.route", f"/r{n % 20}")]
            yield make_span(trace, 1 + n % 10, n % 10, f"op{n % 10}", FIRST_MS * 10**6 + n, 5, attributes=attributes)

    bodies = (
        json.dumps({"resourceSpans": [resource("shop", list(spans(turn * count + request)))]})
        for request in range(count)
    )
    return [("/v1/traces", body, AS_JSON) for body in bodies]


def measure(nodes, requests, connections, idle_cores):
    def consumed():
        return [node.counter("belfry_shard_consumed_bytes_total") for node in nodes]

    def send(sender):
        node = nodes[sender % len(nodes)]
        with contextlib.closing(node.connection()) as connection:
            for path, body, headers in requests[sender::connections]:
                status, answer, _ = node.request("POST", path, body, headers, connection)
                check(status in (200, 204), f"{path}: HTTP {status} {answer[:200]!r}")

    before, bytes_before, began = [node.cpu_s() for node in nodes], consumed(), time.monotonic()
    with concurrent.futures.ThreadPoolExecutor(connections) as pool:
        list(pool.map(send, range(connections)))
    wait("no lag", lambda: all(shard.get("lag_records") == 0 for shard in shard_status(nodes[0])["shards"]))
    time.sleep(SETTLE_S)
    used = [node.cpu_s() - start for node, start in zip(nodes, before)]
    sizes, items = [end - start for end, start in zip(consumed(), bytes_before)], len(requests) * ITEMS
    above_idle = sum(used) - idle_cores * (time.monotonic() - began)
    shares = (max(values) / (sum(values) or 1) for values in (used, sizes))
    return Cost(sum(used) / items * 1e6, above_idle / items * 1e6, sum(sizes) / items, *shares)


def idle_cost(nodes, seconds=10):
    before = sum(node.cpu_s() for node in nodes)
    time.sleep(seconds)
    return (sum(node.cpu_s() for node in nodes) - before) / seconds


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


def shuffled_slices(setups, seed):
    """In a fixed order, each setup would always run beside the background work of the same predecessor."""
    rng = random.Random(seed)
    return [(part, setup) for part in range(SLICES) for setup in rng.sample(list(setups.items()), len(setups))]


def growth(runs, base_runs):
    base = statistics.mean(run.cpu_us for run in base_runs)
    changes = [(run.cpu_us - other.cpu_us) / base for run, other in zip(runs, base_runs)]
    return f"{statistics.mean(changes):+.1%}, standard error {statistics.stdev(changes) / len(changes) ** 0.5:.1%}"


def main():
    """All setups run side by side and take turns, so that a change in the machine's speed affects them alike."""
    with contextlib.ExitStack() as stack:
        setups, clusters = {"single node": ([stack.enter_context(Server(env=QUIET))], 1)}, {}
        for size, scale in ((3, 1), (6, 1), (6, 2)):
            title, backends = f"{size} nodes, {scale}x load", stack.enter_context(own_backends())
            clusters[title] = stack.enter_context(backends.cluster(size, count=SHARDS, checkpoint_interval="5m"))
            setups[title] = clusters[title].nodes, scale
        idle = {title: idle_cost(nodes) for title, (nodes, _) in setups.items()}
        for title, (nodes, _) in setups.items():
            print(f"{title}: idle {idle[title]:.1%} of a core, {sum(node.memory_mb() for node in nodes):.0f} MB")
        for item, requests, turns in (
            ("sample", sample_requests, 6),
            ("line", line_requests, 3),
            ("span", span_requests, 8),
        ):
            costs = {title: [] for title in setups}
            for turn in range(turns):
                loads = {scale: requests(turn, scale) for scale in (1, 2)}
                for part, (title, (nodes, scale)) in shuffled_slices(setups, turn):
                    size = len(loads[scale]) // SLICES
                    load = loads[scale][part * size : (part + 1) * size]
                    costs[title].append(measure(nodes, load, CONNECTIONS * scale, idle[title]))
            for title, runs in costs.items():
                cost = Cost(*map(statistics.mean, zip(*runs)))
                print(
                    f"{title}: {item} {cost.cpu_us:.3f} µs, {cost.above_idle_us:.3f} above idle, {cost.bytes:.0f} B;"
                    f" the busiest node has {cost.cpu_share:.0%} of the CPU time and {cost.byte_share:.0%} of the bytes",
                    flush=True,
                )
                if title.startswith("6 nodes"):
                    print(f"  against 3 nodes: {growth(runs, costs['3 nodes, 1x load'])} (budget 20%)")
        for title, (nodes, scale) in setups.items():
            print(f"{title}: {query_cost(nodes, CONNECTIONS * scale)}")
        for title, cluster in clusters.items():
            print(f"{title}: {takeover_time(cluster)}")


if __name__ == "__main__":
    main()
