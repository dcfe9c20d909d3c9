"""Sharded clusters for tests, and numbered telemetry whose completeness can be checked."""
import collections
import contextlib
import http.client
import itertools
import json
import threading
import time
import urllib.parse

import s3_test
from cluster_test import QUIET, Cluster, wait
from fake_bucket import BUCKET, FakeBucket
from harness import Server, check
from logs_test import lines_of, push
from ports import free_port
from trace_queries_test import attribute, resource

SHARDS = "/api/v1/belfry/shards"
SHARD_COUNT = 6
AS_JSON = {"Content-Type": "application/json"}
topic_numbers = itertools.count()


class Backends:
    """A broker and a bucket, with a topic and a prefix of their own."""

    def __init__(self, brokers, bucket):
        self.brokers, self.bucket, self.topic = brokers, bucket, f"shards-{next(topic_numbers)}"

    def env(self, **settings):
        settings = {
            "brokers": self.brokers,
            "topic": self.topic,
            "bucket": f"s3://{BUCKET}/{self.topic}",
            "count": SHARD_COUNT,
            "session_timeout": "6s",
            "checkpoint_interval": "3s",
            **settings,
        }
        variables = {f"BELFRY_SHARDS__{name.upper()}": str(value) for name, value in settings.items()}
        return {**QUIET, **s3_test.environment(self.bucket), "AWS_PROFILE": "", **variables}

    @contextlib.contextmanager
    def cluster(self, size=3, env=None, **settings):
        with Cluster(size, env={**self.env(**settings), **(env or {})}) as cluster:
            wait_for_balance(cluster)
            yield cluster


@contextlib.contextmanager
def own_backends():
    """Another Belfry as the broker, in `.broker`, and a bucket that injects faults."""
    address = f"127.0.0.1:{free_port()}"
    with FakeBucket() as bucket, Server(env={**QUIET, "BELFRY_KAFKA__LISTEN": address}) as broker:
        backends = Backends(address, bucket)
        backends.broker = broker
        yield backends


def shard_status(node):
    status, body, _ = node.request("GET", SHARDS, headers=node.admin())
    check(status == 200, f"HTTP {status} {body[:300]!r}")
    return json.loads(body)


def serves_adopted_data(node):
    status = shard_status(node)
    owner = status.get("adopted")
    return not owner or (owner["state"] == "serving" and owner["node"] == status["shards"][0].get("node"))


def wait_for_balance(cluster):
    """Until every running node sees all shards served, in equal shares, and without lag."""

    def is_balanced(node):
        shards = shard_status(node)["shards"]
        shares = collections.Counter(shard.get("node") for shard in shards)
        is_current = all(shard["state"] == "serving" and shard.get("lag_records", 9) < 9 for shard in shards)
        owners = min(len(cluster.alive()), len(shards))
        return is_current and len(shares) == owners and max(shares.values()) - min(shares.values()) <= 1

    wait(
        "balanced shards", lambda: all(is_balanced(node) and serves_adopted_data(node) for node in cluster.alive()), 180
    )


def start_all(cluster, **variables):
    for node in cluster.nodes:
        node.env.update(variables)
        node.start(wait_s=120)


def restart_all(cluster, **variables):
    for node in cluster.nodes:
        node.stop()
    start_all(cluster, **variables)


def disable_pushdown(cluster, node):
    node.stop()
    node.env = {**node.env, "BELFRY_SHARDS__PUSHDOWN": "false"}
    node.start(wait_s=120)
    wait_for_balance(cluster)


def wait_for_shards(node):
    wait("all shards", lambda: all(shard["state"] == "serving" for shard in shard_status(node)["shards"]), 120)
    wait("the adopted shard", lambda: serves_adopted_data(node), 120)


def wait_for_checkpoints(node):
    """Until the bucket has all that was acknowledged."""
    ends = [shard["offset"] + shard["lag_records"] for shard in shard_status(node)["shards"]]
    wait(
        "checkpoints",
        lambda: all(s.get("checkpoint_offset", -1) >= end for s, end in zip(shard_status(node)["shards"], ends)),
        120,
    )


def get(node, path, **params):
    """(status, body); JSON is parsed."""
    status, body, _ = node.request("GET", path + "?" + urllib.parse.urlencode(params, doseq=True))
    return status, json.loads(body) if body[:1] in (b"{", b"[") else body.decode()


def count_lines(node, selector='{app="a"}'):
    """None if the query fails."""
    status, body = get(node, "/loki/api/v1/query", query=f"sum(count_over_time({selector}[1h]))")
    return sum(int(series["value"][1]) for series in body["data"]["result"]) if status == 200 else None


def send_spans(node, resources):
    return node.request("POST", "/v1/traces", json.dumps({"resourceSpans": resources}), AS_JSON)


def make_span(trace, number, parent, name, start_ns, duration_ms, **more):
    ids = {"traceId": f"{trace:032x}", "spanId": f"{number:016x}", "parentSpanId": f"{parent:016x}" if parent else ""}
    times = {"startTimeUnixNano": str(start_ns), "endTimeUnixNano": str(start_ns + duration_ms * 10**6)}
    return {**ids, **times, "name": name, **more}


class NumberedLoad(threading.Thread):
    """Sends a sample, a log line and a span per number, each to another node, and repeats a request until it is accepted."""

    STREAMS = 12

    def __init__(self, cluster, count=0):
        super().__init__(daemon=True)
        self.cluster, self.count, self.ends = cluster, count, threading.Event()
        self.start()

    def deliver(self, send):
        for attempt in itertools.count(self.count):
            nodes = self.cluster.alive()
            with contextlib.suppress(OSError, http.client.HTTPException):
                if send(nodes[attempt % len(nodes)])[0] in (200, 204):
                    return
            time.sleep(0.05)

    def run(self):
        while not self.ends.wait(0.05):
            number, now_ns = self.count + 1, time.time_ns() | 1
            labels = {"part": str(number % self.STREAMS)}
            span = make_span(
                number, 1, 0, "work", now_ns - 10**6, 1, kind=2, attributes=[attribute("number", number)]
            )
            self.deliver(lambda node: node.write([({"__name__": "numbered", **labels}, [(now_ns // 10**6, number)])]))
            self.deliver(lambda node: push(node, {"app": "numbered", **labels}, [[str(now_ns), str(number)]]))
            self.deliver(lambda node: send_spans(node, [resource("numbered", [span])]))
            self.count = number

    def advance(self, count=10):
        target = self.count + count
        wait("accepted writes", lambda: self.count >= target, 120)

    def stop(self):
        self.ends.set()
        self.join(120)
        check(not self.is_alive(), "the load hangs")

    def check_stored_once(self, node):
        expected = list(range(1, self.count + 1))
        samples = [int(value) for series in node.query("numbered[1h]") for _, value in series["values"]]
        lines = [int(line) for _, line in lines_of(node, '{app="numbered"}')]
        found = get(node, "/tempo/api/search", q='{ resource.service.name = "numbered" }', limit=10_000)[1]["traces"]
        spans = [int(trace["traceID"], 16) for trace in found for _ in range(trace["spanSets"][0]["matched"])]
        for signal, numbers in {"samples": samples, "lines": lines, "spans": spans}.items():
            missing = sorted(set(expected) - set(numbers))
            check(sorted(numbers) == expected, f"{len(numbers)} {signal} of {self.count}; missing: {missing[:9]}")

    def check_span_metrics(self, node):
        def counted():
            found = node.query('sum(last_over_time(traces_spanmetrics_calls_total{service="numbered"}[1h]))')
            return int(found[0]["value"][1]) if found else 0

        wait("span metrics", lambda: counted() >= self.count, 180)
        check(counted() == self.count, f"span metrics count {counted()} of {self.count} spans")
