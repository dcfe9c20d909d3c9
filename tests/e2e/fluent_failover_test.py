"""A follower's retries of Fluent events across failovers."""
import socket
import time

from cluster_operations_test import wait_writable
from cluster_test import Cluster, wait
from disk_stall_test import stall_library, stalled
from harness import check
from logs_test import lines_of


def event(letter):
    """Has the timestamp 0, so it gets the time of arrival."""
    return b"\x93\xa1t\x00\x81\xa3log\xa1" + letter


def test_an_event_without_a_timestamp_is_stored_once():
    settings = {"STALL_FILE": "{dir}/stall{node}", "BELFRY_FLUENT__LISTEN": "127.0.0.1:0"}
    with stall_library() as env, Cluster(3, env={**env, **settings}) as cluster:
        wait_writable(cluster.nodes)
        leader = cluster.leader()
        follower, other = (node for node in cluster.nodes if node is not leader)

        def stored():
            return sorted(line for _, line in lines_of(follower, '{service_name=~".+"}'))

        with socket.create_connection(("127.0.0.1", follower.doors("fluent")[0][1])) as sender:
            with stalled(follower), stalled(other):  # the record is replicated, but not acknowledged
                sender.sendall(event(b"a"))
                time.sleep(0.3)
                leader.kill()
            sender.sendall(event(b"b"))
            wait("the second event is stored", lambda: "b" in stored())
        check(stored() == ["a", "b"], stored())
