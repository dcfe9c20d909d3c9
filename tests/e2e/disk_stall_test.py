"""A disk that stops responding without an error."""
import contextlib
import json
import os
import pathlib
import subprocess
import tempfile
import time

from cluster_operations_test import has, wait_writable, write
from cluster_test import QUIET, Cluster, status_of, wait
from harness import Server, check

RECORDS = "/api/v1/belfry/queue/topics/t/records"


@contextlib.contextmanager
def stall_library():
    """Yields the environment that loads it."""
    with tempfile.TemporaryDirectory() as scratch:
        source = os.path.join(os.path.dirname(os.path.abspath(__file__)), "stall_sync.c")
        subprocess.run(["cc", "-shared", "-fPIC", "-o", f"{scratch}/stall.so", source], check=True)
        yield {"LD_PRELOAD": f"{scratch}/stall.so", "ASAN_OPTIONS": "verify_asan_link_order=0"}


@contextlib.contextmanager
def stalled(node):
    flag = pathlib.Path(node.env["STALL_FILE"])
    flag.touch()
    try:
        yield
    finally:
        flag.unlink()


def send(node, path, body):
    """Does not wait for the response."""
    connection = node.connection()
    connection.request("POST", path, body)
    return contextlib.closing(connection)


def produces(node):
    return node.request("POST", RECORDS, json.dumps({"value": "v"}))[0] < 300


def test_a_single_node_reports_a_stalled_disk():
    with stall_library() as env, tempfile.TemporaryDirectory() as scratch:
        with Server(env={**QUIET, **env, "STALL_FILE": f"{scratch}/stall"}) as server:
            write(server, "before")
            check(produces(server), "the record is accepted")
            with stalled(server), send(server, "/api/v1/import/prometheus", "during 1\n"):
                with send(server, RECORDS, json.dumps({"value": "v"})):
                    for title in ("write-ahead log", "topic log"):
                        wait(f"the {title} is reported", lambda: f"a write to the {title}" in status_of(server)[1])
                    check(status_of(server)[0] == 1, "a stall is an error")
                    check(server.request("GET", "/-/writable")[0] == 503, "the probe fails")
            wait_writable([server])
            wait("it is healthy again", lambda: status_of(server)[0] == 0)


def test_topics_fail_over_when_the_disk_of_the_leader_stalls():
    with stall_library() as env, Cluster(3, env={**env, "STALL_FILE": "{dir}/stall{node}"}) as cluster:
        leader = cluster.leader()
        follower = next(node for node in cluster.nodes if node is not leader)
        number = cluster.report(leader)["self"]
        time.sleep(5)  # a pending write to the topics, such as the broker's checkpoint, would cause the failover itself
        with stalled(leader), send(leader, "/api/v1/import/prometheus", "unconfirmed 1\n"):
            wait("another node leads", lambda: cluster.report(follower)["leader"] not in (0, number))
            write(follower, "during")
            wait("topics accept records", lambda: produces(follower))
            wait("the stalled node is lagging", lambda: follower.counter("belfry_cluster_lagging_nodes") == 1)
            for node in cluster.report(follower)["nodes"]:
                check(("writes stop" in node["if_lost"]) == (node["node"] != number), node)
        wait("it has caught up", lambda: has(leader, "during"))
