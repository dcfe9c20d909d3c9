"""Cluster faults that take a while to play out: a leader that dies during a removal, and the built-in alarms."""
import contextlib
import glob
import json
import os
import sqlite3
import subprocess
import time

from alarms_test import ALARMS, DEFINITIONS
from cluster_operations_test import START_S, has, lagging, start_together, wait_members, wait_writable, write
from cluster_restore_test import refused_start
from cluster_test import Cluster, status_of, wait
from harness import BINARY, check
from logs_test import AS_JSON, push

SELF_MONITORING = {
    "BELFRY_AUTH__MODE": "off",
    "BELFRY_SELF__ENABLED": "true",
    "BELFRY_SELF__INTERVAL": "1s",
    "BELFRY_ALARMS__READY_MADE": "true",
    "BELFRY_ALARM__HOLD_BACK": "0s",
}


def knows_of_a_removal(node):
    with contextlib.closing(sqlite3.connect(f"file:{node.data}/catalog.sqlite?mode=ro", uri=True)) as catalog:
        return any('"leaving":true' in row for row in catalog.iterdump())


def test_the_next_leader_completes_a_removal():
    cluster = Cluster(4)
    fourth = cluster.nodes.pop()
    with cluster:
        leader = cluster.leader()
        follower, removed = (node for node in cluster.nodes if node is not leader)
        number = cluster.report(removed)["self"]
        cluster.nodes.append(fourth.start(START_S))
        wait("it follows", lambda: cluster.report()["nodes"][-1]["role"] in ("learner", "follower"))
        write(leader, "before")
        removed.kill()  # the removal of a node that has just gone down takes ten seconds
        words = [BINARY, "cluster", "remove", str(number), "--data", leader.data]
        with subprocess.Popen(words, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL) as command:
            wait("the removal has begun", lambda: knows_of_a_removal(follower))
            leader.kill()
        check(command.returncode != 0, "the removal was complete before the leader died")
        leader.start(START_S)  # two of four voters are no quorum
        wait_members(cluster, [n for n in (1, 2, 3, 4) if n != number])
        write(fourth, "after")
        for node in cluster.alive():
            wait("it has both samples", lambda: has(node, "before") and has(node, "after"))
        check("was removed from its cluster" in refused_start(removed), "the removed node must not serve")


def get(node, path):
    status, body, _ = node.request("GET", path)
    return json.loads(body) if status == 200 else {}


def without_delay(node, name):
    """Makes a built-in alarm fire as soon as its condition holds. Returns a function that gives its state."""
    found = wait(name, lambda: [d for d in get(node, DEFINITIONS).get("definitions", []) if d["name"] == name])[0]
    changed = {
        "name": name,
        "language": "promql",
        "expression": found["expression"],
        "interval_ms": 1000,
        "no_data": "ok",
    }
    status, body, _ = node.request("PUT", f"{DEFINITIONS}/{found['id']}", json.dumps(changed), AS_JSON)
    check(status == 200, f"HTTP {status} {body[:200]!r}")

    def state():
        return next(
            (a["state"] for a in get(node, ALARMS).get("alarms", []) if a["definition_id"] == found["id"]), "OK"
        )

    wait(f"{name} is OK", lambda: state() == "OK")
    return state


def test_a_lost_node_and_a_lost_quorum_show_in_the_metrics():
    with Cluster(3, env=SELF_MONITORING) as cluster:
        first, second, third = cluster.nodes
        third.kill()
        wait("the lost node is counted", lambda: first.counter("belfry_cluster_unreachable_nodes") == 1)
        check(first.counter("belfry_health_level", check="quorum") == 0, "two nodes are a quorum")
        second.kill()
        wait("a long outage", lambda: first.counter("belfry_cluster_leaderless_seconds") > 31, START_S)
        check(first.counter("belfry_health_level", check="quorum") == 3, "the check passes")
        start_together([second, third])
        wait("all nodes are back", lambda: first.counter("belfry_cluster_unreachable_nodes") == 0)


def test_a_built_in_alarm_reports_lagging_and_damaged_nodes():
    with Cluster(3, env=SELF_MONITORING) as cluster:
        first, _, third = cluster.nodes
        degraded = without_delay(first, "Cluster node is degraded")
        wait("a log line is accepted", lambda: push(first, {"app": "a"}, [[str(time.time_ns()), "line"]])[0] == 204)
        with lagging(third, first):
            wait("the lag is reported", lambda: degraded() == "ALARM")
        wait("it has caught up", lambda: degraded() == "OK")
        wait_writable(cluster.nodes)
        for node in cluster.nodes:  # on every node, so that it is not repaired
            node.stop()
            os.truncate(glob.glob(f"{node.data}/logs/*.mdb")[0], 100)
        start_together(cluster.nodes)
        wait("the damage is counted", lambda: first.counter("belfry_cluster_damaged_nodes") == 3)
        wait("the damage is reported", lambda: degraded() == "ALARM")
        for words, wanted in (((), 1), (("cluster",), 0)):  # the cluster still accepts writes
            code, text = status_of(first, *words)
            check(code == wanted and text.count("has corrupt data (logs)") == 3, f"{words}: exit code {code}: {text}")
