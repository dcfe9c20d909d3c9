"""A backup becomes the first node of a cluster, which goes on where the backup ended."""
import json
import os
import shutil
import subprocess
import time

from cluster_test import QUIET, Cluster, wait
from harness import BINARY, Server, check
from notify_test import API, OPEN, Hook, deliveries
from ports import free_ports


def write(node, name):
    status, body = node.write([({"__name__": name}, [(int(time.time() * 1000), 1)])])
    check(status == 204, f"HTTP {status} {body}")


def restore(backup, node):
    subprocess.run([BINARY, "restore", backup, "--data", node.data], check=True, stdout=subprocess.DEVNULL)


def refused_start(node):
    """The error of a node that must not start."""
    words = [BINARY, "serve", "--data", node.data, *node.flags]
    done = subprocess.run(words, env=node.env, capture_output=True, text=True, timeout=60)
    check(done.returncode == 2, f"exit code {done.returncode}: {done.stderr[-500:]}")
    return done.stderr


def test_joining_does_not_replace_a_restored_backup():
    cluster = Cluster(2)
    second = cluster.nodes.pop()
    with cluster:
        saved = os.path.join(cluster.dir, "saved")
        with Server(env=QUIET) as old:
            write(old, "restored")
            cluster.command(old, "backup", saved)
        restore(saved, second)
        said = refused_start(second)
        check("already contains data" in said, said)
        with Server(env=QUIET, data=second.data) as alone:
            check(alone.query("restored"), "the restored sample is gone")


def test_a_restored_backup_is_the_first_node_of_a_cluster():
    later = Cluster(3)
    with Cluster(3) as cluster:
        for _ in range(5):  # the stores are further than the beginning of a log
            for node in cluster.nodes:
                write(node, "before")
        saved = os.path.join(cluster.dir, "saved")
        cluster.command(cluster.nodes[0], "backup", saved)
        restore(saved, later.nodes[0])
    with later:
        check([one["node"] for one in later.report()["nodes"]] == [1, 2, 3], "each node has a number of its own")
        write(later.nodes[1], "after")
        for node in later.nodes:
            wait("both are there", lambda: node.query("count_over_time(before[10m])") and node.query("after"))


def test_a_new_leader_does_not_resend_notifications_after_a_restore():
    hook = Hook()
    first, later = (Cluster(size, "--set", "alarm.hold_back=0s", env=OPEN) for size in (1, 3))

    def post(node, path, body):
        status, answer, _ = node.request("POST", API + path, json.dumps(body), {"Content-Type": "application/json"})
        check(status < 300, f"{path}: HTTP {status} {answer}")
        return json.loads(answer)

    def sent(node):
        return len(deliveries(node, status="sent"))

    def change(node, *values):
        for value in values:
            before = len(hook.seen)
            sample = [({"__name__": "tank"}, [(int(time.time() * 1000), value)])]
            wait("the sample is accepted", lambda: node.write(sample)[0] == 204)
            wait("a notification", lambda: len(hook.seen) > before)
            wait("the delivery is stored", lambda: sent(node) == len(hook.seen))

    with first:
        node = first.nodes[0]
        method = post(node, "notification-methods", {"name": "hook", "type": "WEBHOOK", "address": hook.url})["id"]
        actions = {"alarm_actions": [method], "ok_actions": [method]}
        post(node, "alarm-definitions", {"name": "tank", "expression": "last(tank) > 50", **actions})
        change(node, *(90, 1) * 4)
        saved = os.path.join(first.dir, "saved")
        first.command(node, "backup", saved)
        restore(saved, later.nodes[0])
    with later:
        change(later.nodes[0], 90, 1)
        later.command(later.nodes[0], "cluster", "move-leader", "2")
        change(later.nodes[1], 90)
        check(len(hook.seen) == 11, f"{len(hook.seen)} notifications for 11 transitions")
    hook.stop()


def test_a_wiped_first_node_does_not_create_a_second_cluster():
    with Cluster(3) as cluster:
        first, second, third = cluster.nodes
        write(first, "before")
        first.kill()
        shutil.rmtree(first.data)
        said = refused_start(first)
        check("refusing to create a second cluster" in said, said)
        # the replacement that the error describes
        flags = ["--listen", f"127.0.0.1:{free_ports(1)[0]}", *first.flags[2:], "--join", f"127.0.0.1:{second.port}"]
        with Server(*flags, env=QUIET, data=first.data) as replacement:
            wait("it has the cluster's data", lambda: replacement.query("before"))
        second.kill()
        third.kill()
        shutil.rmtree(first.data)
        first.start(wait_s=60)  # the old nodes are gone, so the same secret may start a new cluster
        wait(
            "it accepts writes",
            lambda: first.write([({"__name__": "after"}, [(int(time.time() * 1000), 1)])])[0] == 204,
        )
