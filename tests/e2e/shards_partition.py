"""Network partitions of sharded nodes. shards_kafka.py runs them in its own network namespace."""
import contextlib
import os
import random
import subprocess
import time
import types

from cluster_test import Cluster, wait
from harness import BINARY, check
from logs_test import lines_of, push
from shards_rig import NumberedLoad, restart_all, shard_status, wait_for_balance
from shards_test import status_text

FIRST_GROUP_ID = 20_000  # the firewall tells the nodes apart by their group


def blocked(pairs):
    rules = "".join(f"meta skgid {source.group_id} tcp dport {target.port} drop; " for source, target in pairs)
    return firewall("output", rules)


@contextlib.contextmanager
def firewall(hook, rules):
    table = f"table ip partition {{ chain rules {{ type filter hook {hook} priority 0; {rules} }}; }}\n"
    subprocess.run(["nft", "-f", "-"], input=table, text=True, check=True)
    try:
        yield
    finally:
        subprocess.run(["nft", "delete", "table", "ip", "partition"], check=True)


def cluster_in_groups(backends, **settings):
    cluster = Cluster(3, env=backends.env(**settings))
    for group_id, node in enumerate(cluster.nodes, FIRST_GROUP_ID):
        node.group_id, node.launcher = group_id, ["setpriv", f"--regid={group_id}", "--clear-groups", BINARY]
    return cluster


def check_a_leader_without_kafka_steps_down(backends):
    with cluster_in_groups(backends) as cluster:
        wait_for_balance(cluster)
        leader = cluster.leader()
        with blocked([(leader, types.SimpleNamespace(port=backends.brokers.rpartition(":")[2]))]):
            wait("another leader", lambda: cluster.leader() is not leader, 90)
            successor = cluster.leader()
            wait("the report", lambda: "cannot reach all Kafka brokers" in status_text(successor))
            check(leader.request("GET", "/-/writable")[0] == 503, "load balancers avoid it")
            check(leader.request("GET", "/federate?match[]=up")[0] == 503, "its shards could be stale")
            wait("the hold", lambda: has_outage_warning(successor))
        wait_for_balance(cluster)


def check_a_node_without_kafka_and_peers_fails_lookups(backends):
    with cluster_in_groups(backends, session_timeout="30s") as cluster:
        wait_for_balance(cluster)
        victim, *peers = cluster.nodes
        kafka = types.SimpleNamespace(port=backends.brokers.rpartition(":")[2])
        with blocked([(victim, target) for target in (kafka, *peers)] + [(peer, victim) for peer in peers]):
            owners = lambda: {shard.get("node") for shard in shard_status(victim)["shards"]} - {None}
            wait("the peers' reports expire", lambda: len(owners()) <= 1)
            statuses = {victim.request("GET", f"/api/traces/{trace:032x}")[0] for trace in range(1, 13)}
            check(statuses == {503}, f"the peers may have acknowledged these traces: {statuses}")
        wait_for_balance(cluster)


def has_outage_warning(node):
    return b"was blocked" in node.request("GET", "/api/v1/query?query=up")[1]


def write_large_line(node):
    return push(node, {"app": "a"}, [[str(time.time_ns()), os.urandom(8000).hex()]])[0]


def without_large_packets(backends, nodes):
    port = backends.brokers.rpartition(":")[2]
    return firewall(
        "output", "".join(f"meta skgid {n.group_id} tcp dport {port} meta length > 1400 drop; " for n in nodes)
    )


def check_stays_true(what, condition, seconds):
    deadline = time.monotonic() + seconds

    def has_ended():
        check(condition(), what)
        return time.monotonic() > deadline

    wait(what, has_ended, 2 * seconds)


def check_a_leader_whose_large_packets_are_lost_steps_down(backends):
    with cluster_in_groups(backends) as cluster:
        wait_for_balance(cluster)
        leader = cluster.leader()
        with without_large_packets(backends, [leader]):
            check(write_large_line(leader) == 503, "the only write")
            wait("another leader", lambda: cluster.leader() is not leader, 90)
            wait("the hold", lambda: has_outage_warning(cluster.leader()))
            check_stays_true("load balancers avoid it", lambda: leader.request("GET", "/-/writable")[0] == 503, 30)
        wait_for_balance(cluster)


def check_nothing_moves_if_all_nodes_lose_large_packets(backends):
    with cluster_in_groups(backends) as cluster:
        wait_for_balance(cluster)
        leader = cluster.leader()
        with without_large_packets(backends, cluster.nodes):
            check(write_large_line(leader) == 503, "the only write")
            wait("the hold", lambda: has_outage_warning(leader), 60)
            check_stays_true(
                "the same leader warns", lambda: cluster.leader() is leader and has_outage_warning(leader), 45
            )
            check(
                all("leaving the consumer group" not in "".join(n.output) for n in cluster.nodes), "no shard has moved"
            )
            restart_all(cluster)
            wait("the outage outlasts a restart", lambda: leader.counter("belfry_shards_failing") == 1, 60)
        for node in cluster.nodes:
            wait("recovery without a write", lambda: node.counter("belfry_shards_failing") == 0, 90)
        wait_for_balance(cluster)
        check(write_large_line(leader) == 204 and len(lines_of(leader, '{app="a"}')) == 1, "the shards skip probes")


def check_an_isolated_node_hands_its_shards_to_the_majority(backends):
    with cluster_in_groups(backends) as cluster:
        wait_for_balance(cluster)
        victim, *majority = cluster.nodes
        load = NumberedLoad(cluster)
        load.advance()
        load.stop()
        inbound, outbound = [(node, victim) for node in majority], [(victim, node) for node in majority]
        states = lambda node: {shard["state"] for shard in shard_status(node)["shards"]}
        owners = lambda node: {shard.get("node") for shard in shard_status(node)["shards"]}
        for pairs in (inbound + outbound, inbound, outbound):
            with blocked(pairs):
                wait("the cause is reported", lambda: "cannot reach the leader" in status_text(victim), 60)
                for node in majority:
                    wait(
                        "the majority has all shards",
                        lambda: states(node) == {"serving"} and len(owners(node)) == 2,
                        60,
                    )
                load.check_stored_once(majority[0])
            wait_for_balance(cluster)
        for node in majority:
            node.kill()
        wait("a minority without peers serves all shards", lambda: states(victim) == {"serving"}, 60)


def check_a_request_that_timed_out_is_not_retransmitted(backends):
    def sockets():
        port = backends.brokers.rpartition(":")[2]
        return [
            line.split()
            for line in subprocess.check_output(["ss", "-Htnp", f"dport = :{port}"], text=True).splitlines()
        ]

    with cluster_in_groups(backends) as cluster:
        wait_for_balance(cluster)
        node, line = cluster.leader(), random.Random(1).randbytes(10_000).hex()
        write = lambda: push(node, {"job": "late"}, [[str(time.time_ns()), line]])[0]
        check(write() == 204, "the producer is connected")
        own = {fields[3] for fields in sockets() if f"pid={node.process.pid}," in fields[-1]}
        with firewall("input", "".join(f"tcp sport {address.rpartition(':')[2]} drop; " for address in own)):
            check(write() in (204, 503), "the write times out, or succeeds on a new connection")
            queued_bytes = lambda: sum(int(fields[2]) for fields in sockets() if fields[3] in own)
            wait("the kernel discards the request", lambda: queued_bytes() < 10_000, 5)


def check_a_failed_deletion_does_not_outlast_its_retry(backends):
    now_s, series = int(time.time()), range(30)
    path = "/api/v1/admin/tsdb/delete_series?" + "&".join(f'match[]=stock{{i="{i}"}}' for i in series)
    with cluster_in_groups(backends) as cluster:
        wait_for_balance(cluster)
        leader = cluster.leader()
        follower = next(node for node in cluster.nodes if node is not leader)
        delete = lambda node: node.request("POST", path, headers=node.admin())[0]
        check(delete(follower) == 204, "a connected follower deletes")
        with blocked([(leader, follower), (follower, leader)]):
            check(delete(follower) == 503, "the request stays in the follower's socket")
            check(delete(leader) == 204, "the retry")
            leader.write([({"__name__": "stock", "i": str(i)}, [(now_s * 1000, 1)]) for i in series])
        time.sleep(5)  # for the retransmission
        wait_for_balance(cluster)
        check(len(leader.query("stock", now_s)) == len(series), "the newer samples are kept")
