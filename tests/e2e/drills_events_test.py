"""Events and exception counts when the leader is killed, with and without shards."""
from cluster_test import Cluster
from events_test import counts, expect, fail, now_ms, read, serve, titles
from incidents_test import check_incident_failover
from shards_rig import own_backends, wait_for_shards


def check_failover(cluster):
    leader = cluster.leader()
    node = next(one for one in cluster.nodes if one is not leader)
    serve(node, "1", now_ms() - 600_000)
    expect(
        lambda: [one["used"] for one in read(leader, "status")["limits"] if one["key"] == "events.services_max"], [1]
    )
    late_logs = [fail(node, "2") for _ in range(8)]
    expect(lambda: counts(node), {"price (shop)": 8})
    late_logs += [fail(node, "2") for _ in range(8)]
    leader.kill()
    for send_log in late_logs:
        send_log()
    fail(node, "2", "tax")()
    expect(lambda: counts(node), {"price (shop)": 16, "tax (shop)": 1})
    expect(lambda: sorted(titles(node)), ["New exception: KeyError"] * 2 + ["Version 2 was deployed"])


def test_a_failover_loses_and_repeats_nothing():
    with Cluster(3) as cluster:
        check_failover(cluster)


def test_shards_report_to_the_leader():
    with own_backends() as backends, backends.cluster(count=3, checkpoint_interval="5m") as cluster:
        wait_for_shards(cluster.nodes[0])
        check_failover(cluster)


def test_shards_keep_an_incident_through_a_failover():
    with own_backends() as backends, backends.cluster(count=3, checkpoint_interval="5m") as cluster:
        wait_for_shards(cluster.nodes[0])
        check_incident_failover(cluster)
