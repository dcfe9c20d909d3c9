"""Records that garbage collection moved into archive files reach joining and lagging nodes, and restored backups."""
import glob
import json
import os
import shutil
import subprocess
import time

from cluster_restore_test import refused_start, restore
from cluster_test import QUIET, Cluster, wait
from harness import BINARY, Server, check
from kafka_cluster_test import ROOT, ask

# Small segments, none of which is held back for lagging replicas.
SMALL = {
    "BELFRY_JOURNAL__SEGMENT_BYTES": "1MiB",
    "BELFRY_QUEUE__TRIM_BYTES": "64KiB",
    "BELFRY_QUEUE__RETENTION_BYTES": "0",
}


def archives(node):
    return {os.path.basename(path) for path in glob.glob(f"{node.data}/topics/*.arc")}


def write_and_archive(writer, nodes, kept):
    """Appends to `kept`, and to the topic of that name, between records that expire. Returns when `nodes` archived."""
    before = [archives(node) for node in nodes]
    ask(writer, "POST", "topics", {"name": f"noise{len(kept)}", "settings": {"retention.bytes": "1"}})
    noise = f"topics/noise{len(kept)}/records"
    for _ in range(8):
        kept.append(f"record {len(kept)}")
        ask(writer, "POST", "topics/kept/records", {"value": kept[-1]})
        ask(writer, "POST", noise, {"value": "x" * 500_000})
    for node, old in zip(nodes, before):
        wait(f"a new archive in {node.data}", lambda: archives(node) - old)


def check_records(node, kept):
    def read():
        status, answer, _ = node.request("GET", ROOT + "topics/kept/records?from=oldest")
        return status == 200 and json.loads(answer)

    found = [(r["offset"], r["value"]) for r in wait("the topic is readable", read)["records"]]
    check(found == list(enumerate(kept)), f"{node.data}: {found}")


def check_each_node_as_leader(cluster, kept):
    """Only the leader serves reads, so each node has to lead to show its own files."""
    for number, node in enumerate(cluster.nodes, 1):
        if cluster.leader() is not node:
            cluster.command(cluster.leader(), "cluster", "move-leader", str(number))
        wait(f"node {number} leads", lambda: cluster.leader() is node)
        check_records(node, kept)


def test_archives_of_a_single_node_are_restored_and_copied_to_joining_nodes():
    kept = []
    cluster = Cluster(3, env=SMALL)
    with Server(env={**QUIET, **SMALL}) as alone:
        write_and_archive(alone, [alone], kept)
        saved = os.path.join(cluster.dir, "saved")
        subprocess.run([BINARY, "backup", saved, "--data", alone.data], check=True, stdout=subprocess.DEVNULL)
    restore(saved, cluster.nodes[0])
    with cluster:
        for node in cluster.nodes:
            wait(f"the archives are in {node.data}", lambda: archives(node))
        check_each_node_as_leader(cluster, kept)


def delete_archives(node):
    for path in glob.glob(f"{node.data}/topics/0*-0*"):
        os.remove(path)


def test_a_single_node_reports_deleted_archives_and_refuses_to_start_without_its_topics():
    def verify():
        return subprocess.run([BINARY, "verify", alone.data], capture_output=True, text=True, timeout=60)

    with Server(env={**QUIET, **SMALL}) as alone:
        write_and_archive(alone, [alone], [])
        alone.stop()
        check(verify().returncode == 0, verify())
        delete_archives(alone)
        check(".arc: missing" in verify().stdout, verify())
        alone.start()
        alone.stop()
        check(any("a file is missing" in line for line in alone.output), alone.output)
        shutil.rmtree(f"{alone.data}/topics")
        check("topics: missing" in verify().stdout, verify())
        check("delete " + alone.data + "/topics.created" in refused_start(alone), "the error names the marker")
        os.remove(f"{alone.data}/topics.created")
        alone.start()


def test_a_cluster_node_fetches_deleted_archives():
    kept = []
    with Cluster(3, env=SMALL) as cluster:
        write_and_archive(cluster.leader(), cluster.nodes, kept)
        victim = next(node for node in cluster.nodes if node is not cluster.leader())
        victim.stop()
        delete_archives(victim)
        victim.start(60)
        check_each_node_as_leader(cluster, kept)


def test_archives_of_a_cluster_reach_a_lagging_node_and_a_restored_backup():
    kept = []
    with Cluster(3, env=SMALL) as cluster:
        first, second, lagging = cluster.nodes
        write_and_archive(first, cluster.nodes, kept)
        lagging.kill()
        write_and_archive(first, [first, second], kept)
        lagging.start(wait_s=60)
        wait("the lagging node has caught up", lambda: lagging.request("GET", ROOT + "topics")[0] == 200)
        saved = os.path.join(cluster.dir, "saved")
        cluster.command(first, "backup", saved)
        check_each_node_as_leader(cluster, kept)
        restored = Server(env={**QUIET, **SMALL}, data=os.path.join(cluster.dir, "restored"))
        restore(saved, restored)
        with restored:
            check(archives(restored), "the backup has no archive")
            check_records(restored, kept)
            ask(restored, "POST", "topics/kept/records", {"value": "after"})
            check_records(restored, kept + ["after"])


def topic_bytes(node):
    status = json.loads(node.request("GET", "/api/v1/belfry/status", headers=node.admin())[1])
    return next(limit["used"] for limit in status["limits"] if limit["key"] == "kafka.bytes_max")


def test_a_cluster_frees_expired_records_unless_a_node_that_is_down_needs_them():
    kept = []
    two_segments = 2 << 20
    with Cluster(3, env={**SMALL, "BELFRY_QUEUE__RETENTION_BYTES": "1GiB"}) as cluster:
        first, second, lagging = cluster.nodes

        def await_disk_bound():
            for node in cluster.nodes:
                bound = 1.5 * 500_000 * len(kept) / 8 + two_segments  # each noise topic keeps its last record
                wait(f"{node.data} frees the expired records", lambda: topic_bytes(node) < bound)

        write_and_archive(first, cluster.nodes, kept)
        await_disk_bound()
        lagging.kill()
        write_and_archive(first, [], kept)
        wait("the records expire", lambda: len(ask(first, "GET", "topics/noise8/records")["records"]) == 1)
        time.sleep(2.5)  # one round of garbage collection
        for node in first, second:
            check(topic_bytes(node) > 4_000_000, f"{node.data} has freed records that the third node lacks")
        cluster.command(first, "cluster", "move-leader", "2")  # a former follower has to serve them
        lagging.start(wait_s=60)
        await_disk_bound()
        cluster.command(cluster.leader(), "cluster", "move-leader", "3")
        check_records(lagging, kept)
        check(not any("resyncing" in line for line in lagging.output), "the third node needed a full copy")
