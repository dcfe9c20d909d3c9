"""Writes that reach a shard although they were not acknowledged."""
import json
import shutil
import signal
import tempfile
import time

from cluster_test import wait
from harness import Server, check, freeze
from shards_rig import AS_JSON, own_backends, restart_all, start_all, wait_for_balance, wait_for_shards

BLOB = "/api/v1/belfry/blobs/key"


def send_delta(node, end_s, value):
    point = {"startTimeUnixNano": str((end_s - 10) * 10**9), "timeUnixNano": str(end_s * 10**9), "asInt": value}
    metric = {"name": "orders", "sum": {"aggregationTemporality": 1, "isMonotonic": True, "dataPoints": [point]}}
    body = {"resourceMetrics": [{"scopeMetrics": [{"metrics": [metric]}]}]}
    return node.request("POST", "/v1/metrics", json.dumps(body), AS_JSON)[0]


def totals(node):
    return [int(value) for _, value in node.query("orders_total[1h]")[0]["values"]]


def put_blob(node, body):
    wait("an accepted blob", lambda: node.request("POST", BLOB, body)[0] == 204)


def test_a_shard_skips_a_former_leaders_records_that_follow_its_successors():
    then_s = int(time.time()) - 60
    with own_backends() as backends, backends.cluster(count=1) as cluster:
        node, topic = cluster.nodes[0], f"/api/v1/belfry/queue/topics/{backends.topic}/records"

        def write(blob):
            put_blob(node, blob)
            wait("an accepted point", lambda: send_delta(node, then_s + 10, 5) == 200)

        wait("an accepted point", lambda: send_delta(node, then_s, 1000) == 200)
        write("old")
        records = json.loads(backends.broker.request("GET", f"{topic}?from=oldest")[1])["records"]
        restart_all(cluster)
        wait_for_balance(cluster)
        write("new")
        for is_from_checkpoint in (False, True):
            if is_from_checkpoint:
                restart_all(cluster)
            check(backends.broker.request("POST", topic, json.dumps(records))[0] == 200, "the late copies")
            wait_for_balance(cluster)
            check(node.request("GET", BLOB)[1] == b"new", "the newer blob is kept")
            check(totals(node) == [0, 1000, 0, 5], totals(node))


def test_a_cluster_whose_disks_were_restored_writes_despite_its_lower_term():
    with own_backends() as backends, backends.cluster(1, count=1) as cluster, tempfile.TemporaryDirectory() as copy:
        node = cluster.nodes[0]
        node.stop()
        shutil.copytree(node.data, copy, dirs_exist_ok=True)
        start_all(cluster)
        for _ in range(3):
            restart_all(cluster)
        put_blob(node, "old")
        wait_for_balance(cluster)
        node.stop()
        shutil.rmtree(node.data)
        shutil.copytree(copy, node.data)
        start_all(cluster)
        put_blob(node, "new")
        wait_for_balance(cluster)
        check(node.request("GET", BLOB)[1] == b"new", "the write is not skipped")


def test_a_delta_point_of_a_failed_write_counts_once_and_causes_no_reset():
    then_s = int(time.time()) - 60
    with own_backends() as backends, Server(env=backends.env(count=1)) as server:
        wait_for_shards(server)
        check(send_delta(server, then_s, 1000) == 200, "the first point")
        freeze(backends.broker.process)
        try:
            check(send_delta(server, then_s + 10, 50) == 503, "the write times out")
        finally:
            backends.broker.process.send_signal(signal.SIGCONT)
        wait("a newer point", lambda: send_delta(server, then_s + 20, 1) == 200)
        for _ in range(2):
            wait("the retry", lambda: send_delta(server, then_s + 10, 50) == 200)
        server.stop()
        wait_for_shards(server.start())
        check(totals(server) == [0, 1000, 1050, 1051], totals(server))
