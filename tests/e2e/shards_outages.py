"""Long outages of a sharded cluster, which shards_kafka.py runs."""
import signal
import time

import alarms_test
from apache_kafka import group_state
from cluster_test import wait
from harness import check, freeze
from notify_test import Hook
from shards_rig import NumberedLoad, restart_all, shard_status, wait_for_balance, wait_for_checkpoints
from shards_test import restart_without_shard_files, write_now


def check_minutes_without_kafka(backends, jars):
    with backends.cluster() as cluster:
        load = NumberedLoad(cluster)
        load.advance()
        leader = cluster.leader()
        for definition in (
            {"name": "threshold", "expression": "max(temp, deterministic) > 0"},
            {"name": "query", "expression": "max_over_time(temp[1m]) > 0", "language": "promql", "interval_ms": 1000},
        ):
            alarms_test.call(leader, "POST", alarms_test.DEFINITIONS, definition, 201)
        states = lambda: [alarm["state"] for alarm in alarms_test.alarms(leader)]
        wait("the alarm", lambda: (alarms_test.put(leader, "temp", 1), states())[1] == ["ALARM"] * 2)
        before_mb = [node.memory_mb() for node in cluster.nodes]
        freeze(backends.kafka)
        try:
            end = time.monotonic() + 160  # two periods of the alarm, and its delay
            while time.monotonic() < end:
                check([write_now(node) for node in cluster.nodes] == [503] * 3, "writes are rejected")
            check(all(node.memory_mb() < mb + 30 for node, mb in zip(cluster.nodes, before_mb)), "memory is flat")
        finally:
            backends.kafka.send_signal(signal.SIGCONT)
        for node in cluster.nodes:
            wait("every node accepts writes again", lambda: write_now(node) == 204)
        load.advance()
        load.stop()
        wait("all members rejoin", lambda: group_state(jars, backends.brokers, backends.topic) == ["Stable", "3"], 120)
        wait_for_balance(cluster)
        check(states() == ["ALARM"] * 2, states())
        restart_all(cluster)
        wait_for_balance(cluster)
        check(b"Ingestion was blocked" in leader.request("GET", "/api/v1/belfry/status")[1], "the hold after a restart")
        load.check_stored_once(cluster.nodes[0])


def check_writes_continue_without_the_bucket(backends):
    with backends.cluster() as cluster:
        load = NumberedLoad(cluster)
        load.advance()
        freeze(backends.bucket.process)
        try:
            load.advance(100)  # longer than the checkpoint interval
            load.stop()
            load.check_stored_once(cluster.nodes[0])
        finally:
            backends.bucket.process.send_signal(signal.SIGCONT)
        wait_for_checkpoints(cluster.nodes[0])
        restart_without_shard_files(cluster)
        load.check_stored_once(cluster.nodes[1])


def check_alarms_notify_once_and_outlast_a_missing_shard(backends):
    hook = Hook()
    with backends.cluster() as cluster:
        leader = cluster.leader()
        method = {"name": "hook", "type": "WEBHOOK", "address": hook.url}
        ids = [alarms_test.call(leader, "POST", alarms_test.METHODS, method, 201)["id"]]
        for host in range(12):
            alarms_test.put(leader, "gauge", 1, host=f"h{host}")
        promql = {"language": "promql", "interval_ms": 1000}
        for definition in (
            {"name": "threshold", "expression": "count(temp, 600) >= 12"},
            {"name": "sum", "expression": "sum(gauge) == 12", **promql},
            {"name": "absent", "expression": "absent(sum(gauge) == 12)", **promql},
        ):
            definition.update(alarm_actions=ids, ok_actions=[] if definition["name"] == "threshold" else ids)
            alarms_test.call(leader, "POST", alarms_test.DEFINITIONS, definition, 201)
        for host in range(12):
            alarms_test.put(leader, "temp", 1, host=f"h{host}")
        wait("two notifications", lambda: len(hook.seen) >= 2, 120)
        next(node for node in cluster.nodes if node is not leader).kill()
        wait_for_balance(cluster)
        evaluations = leader.counter("belfry_alarm_query_evaluations_total")
        wait("more evaluations", lambda: leader.counter("belfry_alarm_query_evaluations_total") >= evaluations + 6)
        check([alarm["state"] for alarm in alarms_test.alarms(leader)] == ["ALARM"] * 2, alarms_test.alarms(leader))
        check(len(hook.seen) == 2, hook.bodies())
    hook.stop()


def check_a_fenced_owner_claims_a_shard_that_returns_to_it(backends, jars):
    with backends.cluster(count=3, checkpoint_interval="1h") as cluster:
        *others, node = cluster.nodes

        def epochs(at):
            return [shard.get("epoch", 0) for shard in shard_status(at)["shards"]]

        before = sum(epochs(node))
        freeze(node.process)
        wait("the takeover", lambda: sum(epochs(others[0])) > before)
        claimed = epochs(others[0])
        for other in others:
            other.kill()
        wait("their sessions expire", lambda: group_state(jars, backends.brokers, backends.topic) == ["Empty", "0"])
        node.process.send_signal(signal.SIGCONT)
        wait("a new epoch of every shard", lambda: all(new > old for new, old in zip(epochs(node), claimed)))
