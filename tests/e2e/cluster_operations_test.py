"""The runbooks of docs/reference/cluster.md: one command line, new addresses and disks, removal, retention, and health checks."""
import concurrent.futures
import contextlib
import json
import os
import re
import shutil
import socket
import sqlite3
import subprocess
import time

from cluster_restore_test import refused_start
from cluster_test import Cluster, is_healthy, status_of, wait
from harness import BINARY, check
from ports import free_ports

START_S = 120


def write(node, name):
    sample = [({"__name__": name}, [(int(time.time() * 1000), 1)])]
    wait(f"{name} is accepted", lambda: node.write(sample)[0] == 204)


def query(node, name):
    return node.request("GET", f"/api/v1/query?query=count_over_time({name}[1d])")


def has(node, name):
    status, body, _ = query(node, name)
    return status == 200 and b'"value"' in body


def wait_logged(node, text):
    wait(f"the log says {text!r}", lambda: any(text in line for line in node.output), START_S)


def wait_writable(nodes):
    for node in nodes:
        wait("the node is writable", lambda: node.request("GET", "/-/writable")[0] == 200)


def wait_members(cluster, ids, node=None):
    def is_settled():
        report = cluster.report(node)
        return [n["node"] for n in report.get("nodes", [])] == ids and report["voters"] == report["voters_there"] == 3

    wait(f"the members are {ids}", is_settled, START_S)


def start_together(nodes):
    with concurrent.futures.ThreadPoolExecutor(len(nodes)) as pool:
        list(pool.map(lambda node: node.start(START_S), nodes))
    wait_writable(nodes)


@contextlib.contextmanager
def starting(node):
    """Starts a node that is not expected to become ready yet, and waits for it at the end."""
    node.output = []
    with concurrent.futures.ThreadPoolExecutor(1) as pool:
        started = pool.submit(node.start, 3 * START_S)
        try:
            yield
        except BaseException:
            node.kill()
            raise
        started.result()


def use_one_join_list(cluster, host):
    """Moves all nodes to new ports."""
    ports = free_ports(len(cluster.nodes))
    for node, port in zip(cluster.nodes, ports):
        node.flags = ["--listen", f"127.0.0.1:{port}", "--set", f"cluster.address={host}:{port}"]
        node.flags += ["--cluster-secret-file", f"{cluster.dir}/secret"]
        node.flags += ["--join", ",".join(f"{host}:{p}" for p in ports)]


@contextlib.contextmanager
def cluster_with_one_join_list():
    cluster = Cluster(3)
    try:
        with open(f"{cluster.dir}/secret", "w") as f:
            f.write("s" * 32)
        use_one_join_list(cluster, "127.1")  # not an IP literal to Belfry, so it is resolved like a DNS name
        start_together(cluster.nodes)
        wait_members(cluster, [1, 2, 3])
        yield cluster
    finally:
        cluster.__exit__()


def test_a_cluster_survives_a_change_of_all_addresses():
    with cluster_with_one_join_list() as cluster:
        write(cluster.nodes[0], "before")
        for node in cluster.nodes:
            node.kill()
        use_one_join_list(cluster, "127.0.0.1")
        start_together(cluster.nodes)
        write(cluster.nodes[1], "after")
        for node in cluster.nodes:
            wait("it has both samples", lambda: has(node, "before") and has(node, "after"))
        addresses = {f"127.0.0.1:{node.port}" for node in cluster.nodes}
        wait("the addresses are recorded", lambda: {n["address"] for n in cluster.report()["nodes"]} == addresses)


def test_a_node_resyncs_from_a_leader_with_a_new_address():
    with Cluster(3) as cluster:
        leader, other, absent = cluster.nodes
        write(leader, "before")
        absent.stop()
        os.truncate(f"{absent.data}/identity.key", 0)
        leader.stop()
        address = f"127.0.0.1:{free_ports(1)[0]}"
        leader.flags[leader.flags.index("--listen") + 1] = address
        leader.start(START_S)
        wait_writable([leader, other])

        def leads():
            subprocess.run([BINARY, "cluster", "move-leader", "1", "--data", leader.data], capture_output=True)
            return cluster.report(other).get("leader") == 1

        wait("the moved node is the leader", leads)
        absent.start(START_S)
        wait("it has the data", lambda: has(absent, "before"))


def test_a_node_returns_at_a_new_address():
    with Cluster(3) as cluster:
        moved, second, _ = cluster.nodes  # the others know only its old address, in --join too
        moved.stop()
        write(second, "meanwhile")
        address = f"127.0.0.1:{free_ports(1)[0]}"
        moved.flags[moved.flags.index("--listen") + 1] = address
        moved.start(START_S)
        wait_writable(cluster.nodes)
        wait("it has caught up", lambda: has(moved, "meanwhile"))
        wait("the address is recorded", lambda: cluster.report(second)["nodes"][0]["address"] == address)
        wait_members(cluster, [1, 2, 3], second)


def test_a_leader_whose_data_directory_is_deleted_while_it_runs_rejoins():
    with Cluster(3) as cluster:
        first, second, _ = cluster.nodes  # the first node has no --join
        wait_members(cluster, [1, 2, 3])
        write(first, "before")
        os.rename(first.data, first.data + ".deleted")
        shutil.rmtree(first.data + ".deleted")
        write(second, "after")
        wait_members(cluster, [2, 3, 4], second)
        wait_writable(cluster.nodes)
        wait("it has all samples", lambda: has(first, "before") and has(first, "after"))
        check(os.stat(first.data).st_mode & 0o777 == 0o700, "the data directory is not private")


def test_a_wiped_founder_waits_for_its_cluster_and_replaces_its_former_self():
    with cluster_with_one_join_list() as cluster:
        cluster_id = cluster.report()["cluster"]
        founder = next(node for node in cluster.nodes if cluster.report(node)["self"] == 1)
        others = [node for node in cluster.nodes if node is not founder]
        write(founder, "before")
        for node in cluster.nodes:
            node.kill()
        old_disk = shutil.move(founder.data, founder.data + ".old")
        with starting(founder):
            wait_logged(founder, "is unreachable")
            check(not os.path.exists(f"{founder.data}/cluster.json"), "it has created a cluster")
            start_together(others)
        wait_members(cluster, [2, 3, 4])
        check(cluster.report(founder)["cluster"] == cluster_id, "there is a second cluster")
        wait("it has the data", lambda: has(founder, "before"))
        founder.kill()
        founder.data = old_disk
        check("was removed from its cluster" in refused_start(founder), "the old disk must not serve")


def test_a_removed_node_exits_and_its_data_can_be_dissolved():
    cluster = Cluster(4)
    fourth = cluster.nodes.pop()
    with cluster:
        cluster.nodes.append(fourth.start(START_S))
        wait("it follows", lambda: cluster.report()["nodes"][-1]["role"] in ("learner", "follower"))
        number = next(n for n in (3, 2) if cluster.report()["leader"] != n)
        removed = cluster.nodes[number - 1]
        words = [BINARY, "cluster", "remove", str(number), "--data", fourth.data]
        wait("it exits", lambda: subprocess.run(words, capture_output=True) and removed.process.poll(), START_S)
        check(removed.process.returncode == 2, f"exit code {removed.process.returncode}")
        wait_logged(removed, "was removed from its cluster")
        wait_members(cluster, [n for n in (1, 2, 3, 4) if n != number])
        check("was removed from its cluster" in refused_start(removed), "it must not start again")
        cluster.command(removed, "cluster", "dissolve")
        removed.flags = []
        removed.start(START_S)


def test_retention_changes_only_when_all_nodes_agree():
    def is_short(node):
        """Whether the retention in effect is two days; None while the node restarts."""
        status, body, _ = node.request("GET", "/api/v1/belfry/status")
        return b'"kept":"2d' in body if status == 200 else None

    with Cluster(3) as cluster:
        for node in cluster.nodes:
            check(all(is_short(other) is False for other in cluster.nodes), "the new retention applies too early")
            node.stop()
            node.flags += ["--retention", "2d"]
            node.start(START_S)
            if node is cluster.nodes[0]:
                wait("the difference is reported", lambda: "settings that are not in effect" in status_of(node)[1])
        wait("all nodes apply it", lambda: all(map(is_short, cluster.nodes)), START_S)
        wait("the warning is gone", lambda: is_healthy(cluster.nodes[0]))


def test_a_node_without_a_quorum_fails_the_probe_and_warns_of_stale_results():
    with Cluster(3) as cluster:
        first, second, third = cluster.nodes
        write(first, "before")
        wait_writable(cluster.nodes)
        wait("a fresh result", lambda: has(third, "before") and "warning" not in query(third, "before")[2])
        first.kill()
        second.kill()
        wait("the probe fails", lambda: third.request("GET", "/-/writable")[0] == 503)
        wait("it knows of no leader", lambda: cluster.report(third)["leader"] == 0)
        status, body, headers = query(third, "before")
        check(status == 200 and b'"warnings":["the result may be stale' in body, body)
        check("may be stale" in headers["warning"], headers)
        _, body, headers = third.request("GET", "/api/v1/belfry/dashboards")
        check(b"stale" not in body and "may be stale" in headers["warning"], body)


@contextlib.contextmanager
def lagging(node, leader):
    """Keeps the node reachable, but unable to apply a new definition."""
    with contextlib.closing(sqlite3.connect(f"{node.data}/catalog.sqlite", isolation_level=None, timeout=60)) as lock:
        lock.execute("BEGIN IMMEDIATE")
        body = json.dumps({"name": "new", "expression": "max(cpu) > 5"})
        headers = {**leader.admin(), "Content-Type": "application/json"}
        path = "/api/v1/belfry/alarm-definitions"
        wait("the definition is saved", lambda: leader.request("POST", path, body, headers)[0] in (201, 409))
        yield


def test_a_lagging_node_is_reported_and_fails_the_probe():
    with Cluster(3) as cluster:
        first, _, third = cluster.nodes
        with lagging(third, first):
            wait("the probe fails", lambda: third.request("GET", "/-/writable")[0] == 503)
            wait("it is counted", lambda: first.counter("belfry_cluster_lagging_nodes") == 1)
            for words in ((), ("cluster",)):
                code, text = status_of(first, *words)
                check(code == 0 and re.search(r"Node 3 .*has been behind the leader", text), f"{code}: {text}")
        wait_writable(cluster.nodes)
        wait("it has recovered", lambda: first.counter("belfry_cluster_lagging_nodes") == 0)


def test_a_kafka_port_on_loopback_is_not_reported_as_closed():
    env = {"BELFRY_KAFKA__LISTEN": f"127.0.0.1:{free_ports(1)[0]}", "BELFRY_CLUSTER__ADDRESS": "node.invalid:2353"}
    with Cluster(1, env=env) as cluster:
        node = cluster.nodes[0]
        node.stop()
        wait_logged(node, "msg=stopping")  # after the start-up message
        check(not any("could not open" in line for line in node.output), node.output)
        wait_logged(node, "kafka.listen is a loopback address")


def test_statsd_counts_of_all_nodes_add_up():
    env = {"BELFRY_STATSD__LISTEN": "127.0.0.1:0", "BELFRY_STATSD__FLUSH_INTERVAL": "200ms"}
    with Cluster(3, env=env) as cluster:
        for node, count in zip(cluster.nodes, (1, 10, 100)):
            with socket.create_connection(("127.0.0.1", dict(node.doors("statsd"))["tcp"])) as connection:
                connection.sendall(f"orders:{count}|c\n".encode())
        wait("the sum", lambda: [r["value"][1] for r in cluster.nodes[0].query("sum(orders)")] == ["111"])
