"""A rolling upgrade of a sharded cluster from the release whose binary BELFRY_OLD names. `make runbook-test` builds it."""
import os

from cluster_test import Cluster, wait
from harness import BINARY, check
from shards_handover_test import under_load
from shards_rig import own_backends, shard_status, wait_for_balance, wait_for_checkpoints
from shards_test import status_text

COMPACTION = {f"BELFRY_{store}__FOLD_INTERVAL": "6s" for store in ("METRIC", "TRACE", "LOGS")}


class OldCluster(Cluster):
    def __enter__(self):
        for node in self.nodes:
            node.launcher = [os.environ["BELFRY_OLD"]]
        super().__enter__()
        wait_for_balance(self)
        return self


def restart(cluster, queries, node, while_down=lambda: None):
    queries.remove(node)
    check(node.stop(60) == 0, node.output[-20:])
    while_down()
    node.launcher = [BINARY]
    queries.add(node.start(wait_s=120))
    wait_for_balance(cluster)
    wait_for_checkpoints(node)


def test_a_rolling_upgrade_of_shards_loses_no_write_and_changes_no_alarm():
    with own_backends() as backends, OldCluster(
        3, env={**backends.env(session_timeout="30s"), **COMPACTION}
    ) as cluster:
        with under_load(cluster, allows_failures=True) as queries:
            for node in cluster.nodes[::-1]:
                restart(cluster, queries, node)
                print(f"       {len(queries.failures)} of {queries.count} queries have failed")
            failed = len(queries.failures)
            restart(cluster, queries, cluster.nodes[0])
            check(len(queries.failures) == failed, queries.failures[failed:])
        for node in cluster.nodes:
            wait("it is healthy", lambda: not status_text(node))


def test_old_nodes_damage_no_shard_that_an_upgraded_node_has_written():
    with own_backends() as backends, OldCluster(3, env={**backends.env(), **COMPACTION}) as cluster:
        old, _, new = cluster.nodes

        def old_nodes_take_over():
            has_tried = lambda shard: shard.get("node") in (1, 2) and shard["state"] in ("serving", "failed")
            wait("the takeover", lambda: all(map(has_tried, shard_status(old)["shards"])), 120)
            errors = {shard["error"] for shard in shard_status(old)["shards"] if shard["state"] == "failed"}
            check(all("run the newer version" in error for error in errors), errors)

        with under_load(cluster, allows_failures=True) as queries:
            restart(cluster, queries, new)
            wait_for_checkpoints(new)
            restart(cluster, queries, new, old_nodes_take_over)
            for node in cluster.nodes[:2]:
                restart(cluster, queries, node)
