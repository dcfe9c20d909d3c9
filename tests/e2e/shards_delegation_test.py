"""The followers of a sharded cluster share the leader's work, and enforce limits for all shards."""
import http.server
import json
import pathlib
import tempfile
import threading
import time

import alarms_test
from cluster_test import wait
from harness import check
from shards_rig import AS_JSON, get, own_backends
from trace_queries_test import attribute

TARGETS = 12


class Exporter(http.server.BaseHTTPRequestHandler):
    def log_message(self, *_):
        pass

    def do_GET(self):
        body = "".join(f'{name}{{n="{n}"}} {n}\n' for name in self.server.names for n in range(50)).encode()
        self.send_response(200)
        self.send_header("Content-Type", "text/plain")
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)


def value(node, query):
    status, body = get(node, "/api/v1/query", query=query)
    check(status in (200, 503), body)
    return float(body["data"]["result"][0]["value"][1]) if status == 200 and body["data"]["result"] else None


def tasks(node, task):
    return node.counter("belfry_shard_leader_tasks_total", task=task)


def test_followers_process_scrapes_and_a_followers_crash_fails_none():
    exporter = http.server.ThreadingHTTPServer(("127.0.0.1", 0), Exporter)
    exporter.names = ["kept", "gone", "dropped"]
    threading.Thread(target=exporter.serve_forever, daemon=True).start()
    address = f"127.0.0.1:{exporter.server_port}"
    job = {
        "job_name": "j",
        "scrape_interval": "1s",
        "static_configs": [{"targets": [address], "labels": {"t": str(n)}} for n in range(TARGETS)],
        "metric_relabel_configs": [{"source_labels": ["__name__"], "regex": "dropped", "action": "drop"}],
    }
    with own_backends() as backends, tempfile.TemporaryDirectory() as directory:
        file = pathlib.Path(directory, "scrape.yml")
        file.write_text(json.dumps({"scrape_configs": [job]}))
        with backends.cluster(env={"BELFRY_SCRAPE__CONFIG_FILE": str(file)}) as cluster:
            leader = cluster.leader()
            followers = [node for node in cluster.nodes if node is not leader]
            wait("followers process scrapes", lambda: sum(tasks(node, "scrape") for node in followers) > 3 * TARGETS)
            wait("all series", lambda: value(leader, 'count({__name__=~"kept|gone|dropped"})') == 100 * TARGETS)
            check(value(leader, "sum(scrape_samples_post_metric_relabeling)") == 100 * TARGETS, "the report series")
            max(followers, key=lambda node: tasks(node, "scrape")).kill()
            killed_s = time.time()
            wait("all targets are scraped again", lambda: (value(leader, "min(timestamp(up))") or 0) > killed_s + 2)
            exporter.names = ["kept"]
            wait("stale markers", lambda: value(leader, 'count({__name__=~"kept|gone"})') == 50 * TARGETS)
            check(value(leader, "min(min_over_time(up[10m]))") == 1, "no target counted as down")


def test_followers_run_the_queries_of_rules():
    with own_backends() as backends, backends.cluster() as cluster:
        leader = cluster.leader()
        followers = [node for node in cluster.nodes if node is not leader]
        leader.write([({"__name__": "level", "n": str(n)}, [(time.time_ns() // 10**6, n)]) for n in range(8)])
        for limit in range(8):
            rule = {"name": f"r{limit}", "expression": f"level > {limit}", "language": "promql", "interval_ms": 1000}
            alarms_test.call(leader, "POST", alarms_test.DEFINITIONS, rule, 201)
        states = lambda: [alarm["state"] for alarm in alarms_test.alarms(leader) if alarm["state"] != "OK"]
        wait("an alarm for each series above each limit", lambda: states() == ["ALARM"] * 28)
        wait("followers run the queries", lambda: sum(tasks(node, "rule_query") for node in followers) > 16)
        check(states() == ["ALARM"] * 28, states())


def test_a_follower_ingests_otlp_metrics_without_a_leader():
    def send(node, name, kind, **more):
        point = {"timeUnixNano": str(time.time_ns()), "startTimeUnixNano": str(10**18), "asInt": "5"}
        metrics = [{"name": name, kind: {"dataPoints": [point], **more}}]
        resource = {
            "resource": {"attributes": [attribute("service.name", "s")]},
            "scopeMetrics": [{"metrics": metrics}],
        }
        return node.request("POST", "/v1/metrics", json.dumps({"resourceMetrics": [resource]}), AS_JSON)[0]

    with own_backends() as backends, backends.cluster(standby="true") as cluster:
        leader = cluster.leader()
        first, second = (node for node in cluster.nodes if node is not leader)
        for node in (first, second):
            check(send(node, "delta", "sum", isMonotonic=True, aggregationTemporality=1) == 200, "a delta")
        wait("one node sums the deltas", lambda: value(first, "delta_total") == 10)
        leader.kill()
        second.kill()
        check(send(first, "gauge", "gauge") == 200, "a gauge")
        check(send(first, "sum", "sum", isMonotonic=True, aggregationTemporality=2) == 200, "a cumulative sum")
        for node in (leader, second):
            node.start(wait_s=120)
        wait("the samples", lambda: value(leader, "sum(gauge) + sum(sum_total)") == 10)


def test_a_series_limit_covers_all_shards_and_nodes_before_the_acknowledgment():
    limit = {"BELFRY_METRIC__MAX_SERIES_PER_METRIC": "100"}
    with own_backends() as backends, backends.cluster(env=limit) as cluster:

        def write(node, numbers):
            now_ms = time.time_ns() // 10**6
            return node.write([({"__name__": "wide", "n": str(n)}, [(now_ms, 1)]) for n in numbers])

        responses = [write(cluster.nodes[n % 3], range(20 * n, 20 * n + 20)) for n in range(9)]
        check([status for status, _ in responses] == [204] * 5 + [400] * 4, responses)
        check(b"max_series_per_metric" in responses[-1][1], responses[-1])
        check(value(cluster.nodes[0], "count(wide)") == 100, "all acknowledged series, and no others")
        check(all(write(node, range(100))[0] == 204 for node in cluster.nodes), "existing series")
