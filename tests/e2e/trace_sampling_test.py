"""Tail sampling on three nodes, and numeric searches in Zipkin's string tags."""
import json
import time
import urllib.parse

from cluster_test import QUIET, Cluster, wait
from harness import Server, check

TRACES = 200


def send(node, spans):
    status, body, _ = node.request("POST", "/api/v2/spans", json.dumps(spans), {"Content-Type": "application/json"})
    check(status == 202, f"HTTP {status}: {body[:300]!r}")


def span(trace, number, time_s, **more):
    ids = {"traceId": f"{trace:032x}", "id": f"{number:016x}", **({"parentId": f"{1:016x}"} if number > 1 else {})}
    times = {"timestamp": int(time_s * 1e6), "duration": 1000}
    return {**ids, **times, "name": "job", "localEndpoint": {"serviceName": "shop"}, **more}


def search(node, query):
    """The number of spans of each trace that matches."""
    path = "/api/v1/belfry/traces?" + urllib.parse.urlencode({"q": query, "limit": 1000})
    status, body, _ = node.request("GET", path)
    return {int(trace["id"], 16): trace["spans"] for trace in json.loads(body)["traces"]} if status == 200 else {}


def test_nodes_that_flush_at_different_times_keep_the_same_whole_traces():
    env = {
        "BELFRY_TRACE__KEEP_RATIO": "0.1",
        "BELFRY_TRACE__KEEP_LEAST": "3",
        "BELFRY_TRACE__SEAL_INTERVAL": "{node}s",
        "BELFRY_TRACE__FOLD_INTERVAL": "1s",
    }
    with Cluster(3, env=env) as cluster:
        now = time.time()
        traces = range(1, TRACES + 1)
        failed = set(traces[::20])
        first = cluster.nodes[0]
        send(first, [span(trace, 1, now - 120) for trace in traces])
        wait("a flush", lambda: first.counter("belfry_trace_store_written_bytes_total") > 0)
        send(first, [span(trace, 2, now - 119, tags={"error": "late"} if trace in failed else {}) for trace in traces])
        send(first, [span(999, 1, now)])  # ends the decision wait

        def agreed():
            kept = [search(node, "{}") for node in cluster.nodes]
            return kept[0] if kept[0] == kept[1] == kept[2] and 999 in kept[0] and len(kept[0]) < TRACES / 3 else None

        kept = wait("all nodes keep the same sample", agreed)
        del kept[999]
        check(failed < set(kept) and set(kept.values()) == {2}, f"kept: {kept}")


def test_numeric_comparisons_match_string_tags_in_memory_and_in_files():
    values = ["200", "500", "503", "1000", "499.5", "5xx", "", "0x1ff", "Infinity"]
    with Server(env=QUIET) as server:
        send(server, [span(i + 1, 1, time.time() - 60, tags={"code": value}) for i, value in enumerate(values)])
        for restart in (False, True):
            if restart:
                server.stop()
                server.start()
            for query, wanted in [
                ("{ .code >= 500 }", ["500", "503", "1000"]),
                ("{ span.code < 499.9 }", ["200", "499.5"]),
                ('{ .code != 200 || .code != "200" }', values[1:]),
            ]:
                wait(query, lambda: [values[trace - 1] for trace in sorted(search(server, query))] == wanted)
