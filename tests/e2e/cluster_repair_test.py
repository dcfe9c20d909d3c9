"""Cluster nodes repair corrupt data from each other, and never replace good data with a damaged copy."""
import glob
import json
import os
import shutil

from cluster_operations_test import START_S, has, start_together, starting, wait_logged, wait_members, write
from cluster_test import Cluster, is_healthy, status_of, wait
from corruption_test import corrupt, fill, get
from harness import check

SCRUB = {"BELFRY_SERVER__SCRUB_INTERVAL": "1s"}
COMPLETE = {"metrics": 9000, "logs": 800}  # what `fill` writes


def flip(path, *offsets):
    with open(path, "r+b") as f:
        for offset in offsets:
            f.seek(offset)
            byte = f.read(1)[0]
            f.seek(offset)
            f.write(bytes([byte ^ 0x10]))


def largest_file(node, store):
    return max(glob.glob(f"{node.data}/{store}/*.mdb"), key=os.path.getsize)


def count(node, store):
    """The samples or lines of `fill`; None if the result is unavailable or has a warning."""
    if store == "metrics":
        status, body, warning = get(node, "/api/v1/query", query="sum(count_over_time(m[2h]))")
    else:
        status, body, warning = get(node, "/loki/api/v1/query", query='sum(count_over_time({job="j"} |~ "." [2h]))')
    if status != 200 or warning:
        return None
    return sum(int(r["value"][1]) for r in json.loads(body)["data"]["result"])


def wait_complete(nodes):
    for node in nodes:
        for store, total in COMPLETE.items():
            wait(f"{node.data} has all {store}", lambda: count(node, store) == total, START_S)


def fill_and_stop(cluster):
    """Leaves the data in store files on every node."""
    fill(cluster.leader())
    wait_complete(cluster.nodes)
    for node in cluster.nodes:
        check(node.stop() == 0, "\n".join(node.output[-20:]))


def test_nodes_with_different_damage_repair_each_other():
    with Cluster(3) as cluster:
        first, second, third = cluster.nodes
        fill_and_stop(cluster)
        # No node is intact. The corrupt blocks stay unnoticed until something reads them.
        os.truncate(largest_file(first, "metrics"), 100)
        corrupt(largest_file(second, "metrics"), with_parity=True)
        corrupt(largest_file(third, "logs"), with_parity=True)
        start_together(cluster.nodes)
        write(first, "during")
        wait_complete(cluster.nodes)
        for node in cluster.nodes:
            wait_logged(node, "replaced a corrupt store")
            wait("it has the new sample", lambda: has(node, "during"))
            wait("it is healthy", lambda: is_healthy(node))


def test_no_store_is_replaced_while_every_copy_is_damaged():
    with Cluster(3) as cluster:
        first, second, third = cluster.nodes
        for name, owner in (("first", first), ("second", second), ("third", third)):
            # Each sample gets a file of its own, which one node loses.
            before = set(glob.glob(f"{owner.data}/metrics/seal-*"))
            write(first, name)
            for node in cluster.nodes:
                wait("it is replicated", lambda: has(node, name))
                status = node.request("POST", "/api/v1/admin/tsdb/snapshot", headers=node.admin())[0]
                check(status == 200, f"snapshot: HTTP {status}")
            (owner.lost_file,) = set(glob.glob(f"{owner.data}/metrics/seal-*")) - before
        for node in cluster.nodes:
            node.kill()
            os.truncate(node.lost_file, 100)
        start_together(cluster.nodes)
        wait("it is reported", lambda: status_of(first, "cluster")[1].count("no reachable node has an intact") == 3)
        wait("it is counted", lambda: first.counter("belfry_cluster_damaged_nodes") == 3)

        # Accepting the loss on one node must not spread it to the others.
        first.stop()
        shutil.rmtree(f"{first.data}/metrics/quarantine")
        first.start(START_S)
        for node in (second, third):
            wait_logged(node, "that this node may still have")
            wait("it keeps what the first node lost", lambda: has(node, "first"))
        wait("the node without damage leads", lambda: cluster.report(second)["leader"] == 1)

        # Nor does a full resync, until the operator gives up the store.
        third.stop()
        flip(f"{third.data}/log/raft-start", 20)
        with starting(third):
            wait_logged(third, "that this node may still have")
            check(glob.glob(f"{third.data}/metrics/*.mdb"), "its files are gone")
            shutil.rmtree(f"{third.data}/metrics")
        wait("it has the leader's data", lambda: has(third, "third"))


def test_a_leader_with_unnoticed_corruption_does_not_pass_it_to_a_new_node():
    cluster = Cluster(4)
    fourth = cluster.nodes.pop()
    with cluster:
        first = cluster.nodes[0]
        fill_and_stop(cluster)
        corrupt(largest_file(first, "logs"), with_parity=True)
        start_together(cluster.nodes)

        def first_leads():
            first.request("POST", "/api/v1/belfry/nodes/1/lead", headers=first.admin())
            return cluster.report(first)["leader"] == 1 or any("corrupt" in line for line in first.output)

        wait("the damaged node leads", first_leads)
        cluster.nodes.append(fourth)
        fourth.start(START_S)
        wait_complete([fourth, first])
        check(not any("corrupt block" in line for line in fourth.output), "the new node got the corrupt file")


def test_an_outdated_store_is_repaired():
    with Cluster(3) as cluster:
        first, _, third = cluster.nodes
        write(first, "early")
        wait("it is replicated", lambda: has(third, "early"))
        third.stop()
        # The node starts once without the store's disk. It resyncs, so its WAL starts after the store on that disk.
        shutil.move(f"{third.data}/metrics", f"{cluster.dir}/disk")
        write(first, "missed")
        third.start(START_S)
        third.stop()
        shutil.rmtree(f"{third.data}/metrics")
        shutil.move(f"{cluster.dir}/disk", f"{third.data}/metrics")
        third.start(START_S)
        wait("it has both samples", lambda: has(third, "early") and has(third, "missed"))
        wait("it is healthy", lambda: status_of(third)[0] == 0)


def test_a_node_that_cannot_open_its_files_resyncs():
    def forget_the_leader(path):
        """As if the leader had joined while this node was down."""
        leader = wait("another leader", lambda: {1: 1, 2: 2}.get(cluster.report()["leader"]))
        with open(path) as f:
            known = json.load(f)
        known["members"] = [member for member in known["members"] if member["node"] != leader]
        del known["crc32c"]
        with open(path, "w") as f:
            json.dump(known, f)
        flip(f"{third.data}/log/raft-start", 20)

    with Cluster(3) as cluster:
        first, _, third = cluster.nodes
        write(first, "before")
        for name, damage, logged in (
            ("metrics/manifest", lambda path: flip(path, 20), "replaced the stores"),
            ("traces", shutil.rmtree, "replaced the stores"),
            ("identity.key", os.remove, "replaced the stores"),
            ("catalog.sqlite", lambda path: flip(path, 0), "replaced the stores"),
            ("cluster.json", forget_the_leader, "replaced the stores"),
            ("cluster.json", lambda path: flip(path, 15), "from its spare copy"),
            ("cluster.json", os.remove, "restoring a missing file"),
            ("log/raft-vote", lambda path: flip(path, 10, 4106), "rejoining the cluster"),
        ):
            check(third.stop() == 0, "\n".join(third.output[-20:]))
            damage(f"{third.data}/{name}")
            third.start(START_S)
            wait_logged(third, logged)
            wait(f"{name}: the sample is back", lambda: has(third, "before"))
        wait_members(cluster, [1, 2, 4])


def test_a_node_is_healthy_after_a_resync_at_startup_replaced_corrupt_topics():
    with Cluster(3) as cluster:
        first, _, third = cluster.nodes
        for value in ("corrupted record", "second", "third"):  # damage in the last write would look like a torn write
            body = json.dumps({"value": value})
            path = "/api/v1/belfry/queue/topics/a/records"
            wait("the record is accepted", lambda: first.request("POST", path, body)[0] == 200)

        def find(text):
            for segment in glob.glob(f"{third.data}/topics/*.seg"):
                with open(segment, "rb") as f:
                    if (offset := f.read().find(text)) >= 0:
                        return segment, offset
            return None

        wait("the records are replicated", lambda: find(b"third"))
        third.kill()
        flip(*find(b"corrupted record"))
        third.start(START_S)
        wait_logged(third, "replaced the stores")
        wait("it is healthy", lambda: status_of(third)[0] == 0)


def test_two_damaged_nodes_do_not_resync_at_the_same_time():
    with Cluster(3, env=SCRUB) as cluster:
        first, second, third = cluster.nodes
        write(first, "before")
        for _ in range(3):
            for node in (third, second):  # the lower ID has priority, but the other has already decided
                node.output.clear()
                flip(f"{node.data}/identity.key", 5)
                wait_logged(node, "found a corrupt file")
            for node in (third, second):
                wait_logged(node, "replaced the stores")
                wait("it has the sample", lambda: has(node, "before"))
            wait("the cluster is healthy", lambda: all(status_of(node)[0] == 0 for node in cluster.nodes))


def test_a_resync_is_deferred_while_the_quorum_needs_the_node():
    with Cluster(3, env=SCRUB) as cluster:
        first, second, third = cluster.nodes
        write(first, "before")
        third.stop()
        flip(f"{third.data}/trends/counts", 5)
        third.start(START_S)
        wait_logged(third, "resyncing from a copy")
        second.kill()
        wait_logged(third, "deferring the resync")
        write(first, "after")
        wait("the remaining nodes have a quorum", lambda: has(third, "before") and has(third, "after"))


def test_clean_tombstones_reaches_every_node():
    with Cluster(3) as cluster:
        fill(cluster.leader())
        wait_complete(cluster.nodes)
        leader = cluster.leader()
        follower, absent = (node for node in cluster.nodes if node is not leader)

        def tombstones(node):
            limits = json.loads(node.request("GET", "/api/v1/belfry/status")[1])["limits"]
            return next(limit["used"] for limit in limits if limit["key"] == "metric.tombstones_max")

        def post(node, path):
            status = node.request("POST", "/api/v1/admin/tsdb/" + path, "", node.admin())[0]
            check(status in (200, 204), f"{path}: HTTP {status}")

        for node in cluster.nodes:
            post(node, "compact")
        post(follower, "delete_series?match[]=m&start=1")
        wait("every node has the tombstone", lambda: all(tombstones(node) == 1 for node in cluster.nodes))
        absent.kill()
        post(follower, "clean_tombstones")
        absent.start(START_S)
        wait("no node has a tombstone", lambda: all(tombstones(node) == 0 for node in cluster.nodes))
