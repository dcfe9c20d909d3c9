"""Concurrent clients on every API, against one server and against a cluster with failovers.

Unit tests rarely share an object between threads, so these tests are most useful with a sanitizer build as BELFRY.
BELFRY_MIXED_SECONDS sets the minimum duration of the load (default: 8). A slow build takes longer, because every job
must make progress. The broker compacts topics every 15 seconds, so only a longer run covers topic compaction.
"""
import contextlib
import os
import time

from harness import Failure
from mixed_load.alarms import Alarms, write_rule_files
from mixed_load.clients import API, Clients
from mixed_load.logs import Logs
from mixed_load.metrics import Metrics
from mixed_load.servers import DEADLINE_S, servers
from mixed_load.topics import Topics
from mixed_load.traces import Traces
from notify_test import Hook

SECONDS = float(os.environ.get("BELFRY_MIXED_SECONDS", "8"))
TOPIC_COMPACTION_S = 15


@contextlib.contextmanager
def mixed_load(node_count):
    """Yields the running clients and the time to stop them. Afterward, verifies every node and shuts it down."""
    with servers(node_count) as (nodes, rules), contextlib.ExitStack() as cleanup:
        hook, clients = Hook(), Clients(nodes)
        hook.server.handle_error = lambda *_: None  # killed nodes reset their connections
        cleanup.callback(hook.stop)
        cleanup.callback(clients.abort)
        write_rule_files(rules)
        for node in nodes:
            node.start()
        if clients.is_cluster:
            wait_for_all_voters(clients)
        topics = Topics(clients)
        workloads = [Metrics(clients), Alarms(clients, hook, rules), Traces(clients), Logs(clients), topics]
        for workload in workloads:
            for job, pause_s in workload.jobs():
                clients.start(job, pause_s)
        end = time.monotonic() + SECONDS
        clients.wait_for_progress()
        yield clients, end
        clients.wait("the time is up", lambda: time.monotonic() >= end, SECONDS + 1)
        clients.wait("a notification is sent", lambda: hook.seen)
        if SECONDS > TOPIC_COMPACTION_S:
            clients.wait("a topic is compacted", topics.is_compacted)
        clients.stop()
        for node in nodes:
            for workload in workloads:
                verify(clients, workload, node)
        for node in nodes:
            node.shut_down()


def verify(clients, workload, node):
    """Retries in a cluster, where a node serves stale data until it has caught up."""
    deadline = time.monotonic() + (DEADLINE_S if clients.is_cluster else 0)
    while True:
        try:
            return workload.verify(node)
        except Failure as failure:
            clients.check_health()
            if time.monotonic() > deadline:
                raise Failure(f"{node.name}: {failure}") from failure
        time.sleep(1)


def wait_for_all_voters(clients):
    clients.wait("all nodes vote", lambda: clients.ask("GET", API + "nodes")["voters_there"] == len(clients.nodes))


def find_leader(clients):
    def leader():
        number = clients.ask("GET", API + "nodes")["leader"]
        return number and clients.nodes[number - 1].is_up and clients.nodes[number - 1]

    return clients.wait("the cluster has a leader", leader)


def kill_and_restart_leader(clients):
    leader = find_leader(clients)
    leader.kill()
    find_leader(clients)
    clients.wait_for_progress()
    leader.start()
    wait_for_all_voters(clients)


def move_leader(clients):
    former = find_leader(clients)

    def has_moved():
        # Node 0 stands for the most up-to-date follower. The transfer is refused while no follower can take over.
        clients.ask("POST", API + "nodes/0/lead", "", allow=(409,))
        return find_leader(clients) is not former

    clients.wait("another node is the leader", has_moved)
    clients.wait_for_progress()


def test_one_server_under_mixed_load():
    with mixed_load(1):
        pass


def test_a_cluster_under_mixed_load_keeps_acknowledged_writes_across_failovers():
    with mixed_load(3) as (clients, end):
        while True:
            kill_and_restart_leader(clients)
            move_leader(clients)
            if time.monotonic() >= end:
                break
