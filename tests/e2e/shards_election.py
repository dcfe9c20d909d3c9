"""An unclean leader election on a Kafka cluster of its own, which shards_kafka.py runs."""
import contextlib
import signal
import subprocess
import tempfile
import time

from apache_kafka import restart_kafka, start_kafka, wait_for
from cluster_test import wait
from harness import check, freeze
from logs_test import push
from shards_rig import count_lines, restart_all, shard_status
from shards_test import status_text

PORT = 9100  # and the next three, in the network namespace that `seaweedfs` creates
SETTINGS = {"unclean_leader_election_enable": "true", "offsets_topic_num_partitions": 1}


def check_reused_offsets_are_reported(backends, jars):
    with contextlib.ExitStack() as stack:
        backends.brokers = f"127.0.0.1:{PORT}"
        data = {node: stack.enter_context(tempfile.TemporaryDirectory()) for node in (1, 2, 3)}
        brokers = {1: start_kafka(jars, data[1], PORT, **SETTINGS)}
        stack.callback(lambda: [(broker.kill(), broker.wait()) for broker in brokers.values()])

        def create(topic, replicas, setting):
            tool = ["java", "-cp", jars + "/*", "org.apache.kafka.tools.TopicCommand", "--create", "--topic", topic]
            options = ["--bootstrap-server", backends.brokers, "--replica-assignment", replicas, "--config", setting]
            subprocess.run(tool + options, check=True, capture_output=True)

        def stop(node):
            brokers[node].terminate()
            brokers[node].wait()

        for node in (2, 3):
            listener = f"PLAINTEXT://127.0.0.1:{PORT + node}"
            brokers[node] = start_kafka(
                jars, data[node], PORT, process_roles="broker", node_id=node, listeners=listener, **SETTINGS
            )
            wait_for(PORT + node, brokers[node])
        create("__consumer_offsets", "1", "cleanup.policy=compact")
        create(backends.topic, "2:3", "unclean.leader.election.enable=true")
        with backends.cluster(count=1, checkpoint_interval="1h", session_timeout="200s") as cluster:
            owner = cluster.nodes[shard_status(cluster.nodes[0])["shards"][0]["node"] - 1]
            other = next(node for node in cluster.nodes if node is not owner)

            def send(count):
                for _ in range(count):
                    line = [[str(time.time_ns()), "line"]]
                    wait("an accepted write", lambda: push(other, {"app": "a"}, line)[0] == 204, 120)

            send(5)
            stop(3)
            send(5)
            check(count_lines(other) == 10, "the lines before the election")
            freeze(owner.process)  # until the new leader's log has passed its offset
            try:
                stop(2)
                brokers[3] = restart_kafka(jars, data[3])
                send(20)
            finally:
                owner.process.send_signal(signal.SIGCONT)
            wait("the loss is reported", lambda: "shards.accept_data_loss" in status_text(other), 120)
            restart_all(cluster, BELFRY_SHARDS__ACCEPT_DATA_LOSS="true")
            wait("all acknowledged lines", lambda: count_lines(other) == 30, 120)
