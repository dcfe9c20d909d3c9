"""`make test-shards`: three nodes and six shards on Apache Kafka and SeaweedFS.

As root: python3 shards_kafka.py WEED KAFKA_JARS [ROUNDS [PATTERN OF CHECKS]]"""
import contextlib
import functools
import itertools
import json
import pathlib
import random
import re
import signal
import subprocess
import sys
import tempfile
import time

import parallel
import shards_adoption_test
import shards_backup_test
import shards_cache_test
import shards_capacity
import shards_checkpoint_faults
import shards_election
import shards_golden
import shards_handover_test
import shards_managed_kafka
import shards_outages
import shards_partition
import shards_test
import shards_thresholds_test
from apache_kafka import group_state, start_kafka, wait_for
from cluster_test import wait
from fake_bucket import BUCKET
from harness import Failure, Server, check, freeze
from logs_test import lines_of, push
from s3_seaweedfs import seaweedfs
from shards_rig import (
    SHARD_COUNT,
    Backends,
    NumberedLoad,
    get,
    restart_all,
    shard_status,
    start_all,
    wait_for_balance,
    wait_for_checkpoints,
    wait_for_shards,
)

KAFKA_PORT, TLS_PORT, SECOND_PORT = 9092, 9094, 9096  # in the network namespace that `seaweedfs` creates
USER, PASSWORD = "belfry", "hush-scram"


@contextlib.contextmanager
def real_backends(weed, jars):
    """Yields a function that returns backends with a new topic. Their `directory` has the broker's certificate."""
    with seaweedfs(weed) as bucket, tempfile.TemporaryDirectory() as name:
        directory = pathlib.Path(name)
        options = "-x509 -newkey rsa:2048 -nodes -keyout key.pem -out ca.pem -subj /CN=kafka"
        command = ["openssl", "req", *options.split(), "-addext", "subjectAltName=IP:127.0.0.1"]
        subprocess.run(command, cwd=directory, check=True, capture_output=True)
        (directory / "both.pem").write_text("".join((directory / part).read_text() for part in ("key.pem", "ca.pem")))
        kafka = start_kafka(
            jars,
            name,
            KAFKA_PORT,
            (TLS_PORT, USER, PASSWORD),
            group_initial_rebalance_delay_ms=0,
            offsets_topic_num_partitions=1,
            authorizer_class_name="org.apache.kafka.metadata.authorizer.StandardAuthorizer",
            allow_everyone_if_no_acl_found="true",
            ssl_keystore_type="PEM",
            ssl_keystore_location=directory / "both.pem",
        )

        def backends():
            out = Backends(f"127.0.0.1:{KAFKA_PORT}", bucket)
            out.directory, out.kafka = directory, kafka
            return out

        try:
            wait_for(KAFKA_PORT, kafka)
            yield backends
        finally:
            kafka.kill()
            kafka.wait()


def check_a_large_request_over_tls_and_scram(backends):
    properties = backends.directory / "client.properties"
    settings = f"security.protocol=SASL_SSL\nssl.ca.location={backends.directory}/ca.pem\n"
    settings += f"sasl.mechanism=SCRAM-SHA-512\nsasl.username={USER}\nsasl.password={PASSWORD}"
    properties.write_text(settings + "\n")
    with backends.cluster(brokers=f"127.0.0.1:{TLS_PORT}", properties=properties) as cluster:
        server, reader, _ = cluster.nodes
        rng, now_ns = random.Random(1), time.time_ns()
        texts = [rng.randbytes(8_170).hex() for _ in range(1_024)]
        check(push(server, {"app": "a"}, [[str(now_ns - n), text] for n, text in enumerate(texts)])[0] == 204, "16 MiB")
        wait_for_checkpoints(server)
        check([line for _, line in lines_of(reader, '{app="a"}')] == texts, "the lines")
        server.stop()
        properties.write_text(settings + "-wrong\n")
        server.start()
        wait("the status names the setting", lambda: "shards.properties" in shards_test.status_text(server))


def kafka_tool(backends, jars, name, *arguments):
    command = ["java", "-cp", jars + "/*", "org.apache.kafka.tools." + name, "--bootstrap-server", backends.brokers]
    subprocess.run([*command, *arguments], check=True, capture_output=True)


def check_an_unwritable_topic_is_reported(backends, jars):
    def expect(setting, topic):
        with Server(env=backends.env(count=1, topic=topic, bucket=f"s3://{BUCKET}/{topic}")) as server:
            wait_for_shards(server)
            wait(f"the status names {setting}", lambda: setting in shards_test.status_text(server))
            wait("it counts as failing", lambda: server.counter("belfry_shards_failing") == 1)
            response = push(server, {"app": "a"}, [[str(time.time_ns()), "line"]])
            check(response[0] == 503 and setting in str(response[1]), response)

    create = functools.partial(kafka_tool, backends, jars, "TopicCommand", "--create", "--topic")
    create("small", "--partitions", "1", "--config", "max.message.bytes=500000")
    expect("max.message.bytes", "small")
    create("bounded", "--partitions", "1", "--config", "retention.bytes=4000000")
    expect("retention.bytes", "bounded")
    create("restricted", "--partitions", "1")
    acl = "--add --force --allow-principal User:ANONYMOUS --producer --consumer --topic restricted --group restricted"
    kafka_tool(backends, jars, "AclCommand", *acl.split())
    expect("DescribeConfigs", "restricted")
    with tempfile.TemporaryDirectory() as directory:
        second = start_kafka(
            jars,
            directory,
            KAFKA_PORT,
            process_roles="broker",
            node_id=2,
            listeners=f"PLAINTEXT://127.0.0.1:{SECOND_PORT}",
        )
        try:
            wait_for(SECOND_PORT, second)
            create("replicated", "--replica-assignment", "1:2", "--config", "min.insync.replicas=2")
        finally:
            second.terminate()
            second.wait()
    expect("min.insync.replicas", "replicated")


def check_changes_of_the_topic_are_reported(backends, jars):
    run_tool = functools.partial(kafka_tool, backends, jars)
    with backends.cluster(checkpoint_interval="1h") as cluster:

        def expect(text):
            for node in cluster.nodes:
                wait(f"the status mentions {text}", lambda: text in shards_test.status_text(node), 120)

        server = cluster.nodes[0]
        check(shards_test.write_now(server) == 204, "a write")
        for node in cluster.nodes:
            node.kill()
        offsets = backends.directory / "offsets.json"
        partitions = [{"topic": backends.topic, "partition": n, "offset": -1} for n in range(SHARD_COUNT)]
        offsets.write_text(json.dumps({"partitions": partitions}))
        run_tool("DeleteRecordsCommand", "--offset-json-file", offsets)
        start_all(cluster)
        expect("no longer has offset 0")
        check(all(get(node, "/api/v1/query", query="up")[0] == 503 for node in cluster.nodes), "the gap is not hidden")
        restart_all(cluster, BELFRY_SHARDS__ACCEPT_DATA_LOSS="true")
        wait_for_balance(cluster)
        check(shards_test.write_now(server) == 204 and server.query("up"), "the shard continues")
        run_tool("TopicCommand", "--alter", "--topic", backends.topic, "--partitions", str(SHARD_COUNT + 1))
        expect(f"has {SHARD_COUNT + 1} partitions")
        check(all(shards_test.write_now(node) == 503 for node in cluster.nodes), "writes are rejected")
        run_tool("TopicCommand", "--delete", "--topic", backends.topic)
        expect("Unknown topic")
        logs = lambda: "".join(line for node in cluster.nodes for line in node.output)
        wait("a consumer drops its partitions", lambda: "desired partition is no longer available" in logs(), 90)
        for node in cluster.nodes:
            node.stop(40)
        start_all(cluster, BELFRY_SHARDS__ACCEPT_DATA_LOSS="false")
        expect("another Kafka topic")


def check_recovery_from_an_empty_broker(backends, jars):
    """The nodes are frozen during the outage, so they have no time for a checkpoint. This ends the shared broker."""
    with backends.cluster(checkpoint_interval="1h", session_timeout="60s") as cluster, contextlib.ExitStack() as stack:
        server, load = cluster.nodes[0], NumberedLoad(cluster)
        load.advance(20)
        load.stop()
        load.check_stored_once(server)
        for node in cluster.nodes:
            freeze(node.process)
        backends.kafka.kill()
        backends.kafka.wait()
        directory = stack.enter_context(tempfile.TemporaryDirectory())
        kafka = start_kafka(
            jars, directory, KAFKA_PORT, group_initial_rebalance_delay_ms=0, offsets_topic_num_partitions=1
        )
        stack.callback(lambda: (kafka.kill(), kafka.wait()))
        wait_for(KAFKA_PORT, kafka)
        for node in cluster.nodes:
            node.process.send_signal(signal.SIGCONT)
        # Clients that rejoin before they learn of the missing topic get an empty assignment. The others do not rejoin.
        with contextlib.suppress(Failure):
            wait("an empty assignment", lambda: "Stable" in group_state(jars, backends.brokers, backends.topic), 40)
        wait("the shards stay open", lambda: all(s["state"] == "serving" for s in shard_status(server)["shards"]))
        restart_all(cluster, BELFRY_SHARDS__ACCEPT_DATA_LOSS="true")
        wait_for_balance(cluster)
        load.check_stored_once(server)


def main(weed, jars, rounds=20, only=""):
    faults = list(itertools.islice(itertools.cycle(["kill", "restart", "stop"]), int(rounds)))
    checks = {
        "same responses": shards_test.check_responses_equal_a_single_nodes,
        "golden scripts, 1 shard": lambda backends: shards_golden.check_golden_scripts(backends, 1),
        "golden scripts, 6 shards": lambda backends: shards_golden.check_golden_scripts(backends, 6),
        "pushdown": shards_test.check_pushdown_transfers_under_one_percent,
        "shares": shards_capacity.check_no_node_has_over_45_percent,
        "three caches": shards_capacity.check_three_times_all_caches_is_queried_whole,
        "takeover": shards_capacity.check_a_takeover_does_not_grow_with_retention,
        "empty shards": shards_capacity.check_empty_shards_are_taken_over_without_a_record,
        "exactly once": lambda backends: shards_test.check_failures_lose_and_double_nothing(backends, faults),
        "rolling restart": shards_handover_test.check_a_rolling_restart_fails_no_query,
        "grow and shrink": shards_handover_test.check_growing_and_shrinking_fail_no_query,
        "standbys": shards_handover_test.check_standbys_serve_after_a_crash,
        "backup": shards_backup_test.check_a_running_cluster_is_backed_up_and_restored_elsewhere,
        "broker loss": lambda backends: shards_managed_kafka.check_three_brokers_can_lose_one(backends, jars),
        "OAUTHBEARER": lambda backends: shards_managed_kafka.check_tokens_from_an_oidc_provider(backends, jars),
        "fencing": shards_test.check_a_frozen_owner_is_reported_and_fenced,
        "checkpoint crashes": shards_checkpoint_faults.check_a_crash_at_each_step_loses_and_doubles_nothing,
        "checkpoint freezes": shards_checkpoint_faults.check_an_owner_that_wakes_up_damages_nothing,
        "lost responses": shards_checkpoint_faults.check_a_lost_response_damages_nothing,
        "ignored conditions": shards_checkpoint_faults.check_a_bucket_that_ignores_conditions_is_refused,
        "reassignment": functools.partial(
            shards_outages.check_a_fenced_owner_claims_a_shard_that_returns_to_it, jars=jars
        ),
        "partition": shards_partition.check_an_isolated_node_hands_its_shards_to_the_majority,
        "late request": shards_partition.check_a_request_that_timed_out_is_not_retransmitted,
        "late deletion": shards_partition.check_a_failed_deletion_does_not_outlast_its_retry,
        "leader without Kafka": shards_partition.check_a_leader_without_kafka_steps_down,
        "isolated lookups": shards_partition.check_a_node_without_kafka_and_peers_fails_lookups,
        "lost packets": shards_partition.check_a_leader_whose_large_packets_are_lost_steps_down,
        "lost packets at all nodes": shards_partition.check_nothing_moves_if_all_nodes_lose_large_packets,
        "alarms": shards_outages.check_alarms_notify_once_and_outlast_a_missing_shard,
        "span metric alarms": shards_thresholds_test.check_alarms_get_merged_span_metrics,
        "Kafka outage": lambda backends: shards_outages.check_minutes_without_kafka(backends, jars),
        "disk cache": shards_cache_test.check_data_beyond_the_cache_is_queried_whole,
        "adoption": shards_adoption_test.check_a_cluster_moves_its_data_to_the_bucket,
        "releases": shards_adoption_test.check_a_cluster_adopts_every_release,
        "bucket outage": shards_outages.check_writes_continue_without_the_bucket,
        "restore": shards_test.check_a_restored_backup_takes_no_shards_from_its_original,
        "TLS and SCRAM": check_a_large_request_over_tls_and_scram,
        "topic changes": lambda backends: check_changes_of_the_topic_are_reported(backends, jars),
        "unwritable topic": lambda backends: check_an_unwritable_topic_is_reported(backends, jars),
        "unclean election": lambda backends: shards_election.check_reused_offsets_are_reported(backends, jars),
        "empty broker": lambda backends: check_recovery_from_an_empty_broker(backends, jars),  # must be last
    }
    checks = {name: run for name, run in checks.items() if re.search(only, name)}
    with real_backends(weed, jars) as backends:
        return parallel.report(parallel.call(name, lambda: run(backends())) for name, run in checks.items())


if __name__ == "__main__":
    sys.exit(main(*sys.argv[1:]))
