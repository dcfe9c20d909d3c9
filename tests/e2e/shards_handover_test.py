"""Routine work on a sharded cluster under load. shards_kafka.py runs the `check_` functions against real servers."""
import contextlib
import os
import threading
import time

import alarms_test
import s3_test
from cluster_test import wait
from fake_bucket import FakeBucket
from harness import CONNECTION_ERRORS, Server, check
from notify_test import Hook
from ports import free_port
from shards_rig import NumberedLoad, get, own_backends, shard_status, wait_for_balance
from shards_test import status_text

QUERIES = (
    ("/api/v1/query", {"query": "count(last_over_time(numbered[1h]))"}),
    ("/loki/api/v1/query", {"query": 'count(count_over_time({app="numbered"}[1h]))'}),
    ("/tempo/api/search", {"q": "{}", "limit": 1}),
)


class QueryLoad(threading.Thread):
    """Queries the nodes behind a load balancer in turn, and notes each failed or incomplete response."""

    def __init__(self, nodes):
        super().__init__(daemon=True)
        self.nodes, self.lock, self.ends = list(nodes), threading.Lock(), threading.Event()
        self.failures, self.count, self.longest_gap_s = [], 0, 0
        self.start()

    def problem(self):
        path, params = QUERIES[self.count // len(self.nodes) % len(QUERIES)]
        try:
            status, body = get(self.nodes[self.count % len(self.nodes)], path, **params)
        except CONNECTION_ERRORS as error:
            return repr(error)
        if status == 200 and "traces" in body:
            return None if body["traces"] else body
        is_complete = status == 200 and [s["value"][1] for s in body["data"]["result"]] == [str(NumberedLoad.STREAMS)]
        return None if is_complete else (status, body)

    def run(self):
        succeeded_s = time.monotonic()
        while not self.ends.wait(0.02):
            with self.lock:
                problem = self.problem()
                self.count += 1
            if problem:
                self.failures.append((time.strftime("%T"), problem))
            else:
                self.longest_gap_s = max(self.longest_gap_s, time.monotonic() - succeeded_s)
                succeeded_s = time.monotonic()

    def remove(self, node):
        with self.lock:
            self.nodes.remove(node)

    def add(self, node):
        wait("the node is ready", lambda: node.request("GET", "/-/writable")[0] == 200)
        with self.lock:
            self.nodes.append(node)


@contextlib.contextmanager
def under_load(cluster, allows_failures=False):
    """Yields the queries. Afterwards, each write must be stored once, and no alarm may have changed its state."""
    hook, writes, leader = Hook(), NumberedLoad(cluster), cluster.leader()
    writes.advance(2 * writes.STREAMS)
    method = {"name": "hook", "type": "WEBHOOK", "address": hook.url}
    ids = [alarms_test.call(leader, "POST", alarms_test.METHODS, method, 201)["id"]]
    complete, promql = f"{QUERIES[0][1]['query']} == {writes.STREAMS}", {"language": "promql", "interval_ms": 1000}
    for definition in (
        {"name": "threshold", "expression": "max(numbered{part=0}) > 0"},
        {"name": "firing", "expression": complete, **promql},
        {"name": "quiet", "expression": f"absent({complete})", **promql},
    ):
        definition.update(alarm_actions=ids, ok_actions=ids)
        alarms_test.call(leader, "POST", alarms_test.DEFINITIONS, definition, 201)
    states = lambda: [(a["id"], a["state"], a["since_ms"]) for a in alarms_test.alarms(cluster.leader())]
    wait("two alarms", lambda: len(hook.seen) == 2 and [state[1] for state in states()] == ["ALARM"] * 2, 120)
    before, queries = states(), QueryLoad(cluster.alive())
    try:
        yield queries
        writes.advance()
    finally:
        queries.ends.set()
        writes.stop()
        queries.join()
        hook.stop()
    print(
        f"       {len(queries.failures)} of {queries.count} queries failed; longest gap {queries.longest_gap_s:.2f} s"
    )
    unexpected = [failure for failure in queries.failures if not allows_failures or failure[1][0] != 503]
    check(not unexpected, unexpected[:3])
    check(states() == before and len(hook.seen) == 2, (before, states(), hook.bodies()))
    for node in cluster.alive():
        writes.check_stored_once(node)


def add_node(cluster, **variables):
    first = cluster.nodes[0]
    flags = ["--listen", f"127.0.0.1:{free_port()}", "--cluster-secret-file", os.path.join(cluster.dir, "secret")]
    data = os.path.join(cluster.dir, f"node{len(cluster.nodes) + 1}")
    cluster.nodes.append(Server(*flags, "--join", f"127.0.0.1:{first.port}", env={**first.env, **variables}, data=data))
    return cluster.nodes[-1].start(wait_s=120)


def check_a_rolling_restart_fails_no_query(backends):
    with backends.cluster(session_timeout="30s") as cluster, under_load(cluster) as queries:
        for node in cluster.nodes:
            queries.remove(node)
            check(node.stop(60) == 0, node.output[-20:])
            other = cluster.alive()[0]
            wait(
                "the shards are moving", lambda: "moving" in {shard["state"] for shard in shard_status(other)["shards"]}
            )
            check(not status_text(other), "a handover is no failure")
            queries.add(node.start(wait_s=120))
            wait_for_balance(cluster)


def check_growing_and_shrinking_fail_no_query(backends):
    with backends.cluster() as cluster, under_load(cluster) as queries:
        for _ in range(3):
            queries.add(add_node(cluster))
        wait_for_balance(cluster)
        for number in (6, 5, 4):
            node = cluster.nodes[number - 1]
            queries.remove(node)
            cluster.command(cluster.nodes[0], "cluster", "remove", str(number))
            node.stop(60)
        wait_for_balance(cluster)


def check_standbys_serve_after_a_crash(backends):
    """The session outlasts the test, so no shard gets another owner."""

    def has_standbys(node):
        shards = shard_status(node)["shards"]
        return all(s.get("reader", {}).get("state") == "serving" and s["reader"]["node"] != s["node"] for s in shards)

    with backends.cluster(standby="true", session_timeout="5m") as cluster:
        with under_load(cluster, allows_failures=True) as queries:
            for node in cluster.nodes[::-1][::2]:  # a follower and the leader
                wait("a standby of each shard", lambda: all(map(has_standbys, cluster.nodes)))
                queries.remove(node)
                node.kill()
                for other in cluster.alive():
                    wait("a query succeeds", lambda: get(other, QUERIES[0][0], **QUERIES[0][1])[0] == 200, 20)
                succeeded = queries.count - len(queries.failures)
                wait("more queries succeed", lambda: queries.count - len(queries.failures) > succeeded + 20, 20)
                queries.add(node.start(wait_s=120))
                wait_for_balance(cluster)


def test_a_rolling_restart_fails_no_query():
    with own_backends() as backends:
        check_a_rolling_restart_fails_no_query(backends)


def test_growing_and_shrinking_fail_no_query():
    with own_backends() as backends:
        check_growing_and_shrinking_fail_no_query(backends)


def test_standbys_serve_after_a_crash():
    with own_backends() as backends:
        check_standbys_serve_after_a_crash(backends)


def test_a_node_that_loses_the_bucket_returns_its_shards():
    with own_backends() as backends, backends.cluster() as cluster, FakeBucket() as own_route:
        for shared in ("objects", "modified_s", "metadata", "write_lock"):
            setattr(own_route, shared, getattr(backends.bucket, shared))
        node = cluster.nodes[2]
        node.stop(60)
        node.env.update(s3_test.environment(own_route))
        node.start(wait_s=120)
        wait_for_balance(cluster)
        with under_load(cluster):
            own_route.is_read_only = True
            owners = lambda: {shard.get("node") for shard in shard_status(cluster.nodes[0])["shards"]}
            wait("the others own all shards", lambda: owners() == {1, 2}, 120)
            check("AccessDenied" in str(shard_status(node)["problems"]), shard_status(node))
            own_route.is_read_only = False
            wait_for_balance(cluster)
