"""A rolling upgrade under load, from the release whose binary BELFRY_OLD names. `make runbook-test` builds it."""
import collections
import http.client
import itertools
import json
import os
import subprocess
import threading
import time

from cluster_operations_test import START_S, wait_writable
from cluster_test import is_healthy, status_of, wait
from fleet_rig import new_key
from harness import BINARY, WRITE_HEADERS, Failure, Server, check, write_request
from kafka_cluster_test import KafkaCluster
from logs_test import lines_of, push

API = "/api/v1/belfry/"
JSON = {"Content-Type": "application/json"}
PAGE = 1000
START_MS = int(time.time() * 1000)
ENV = {
    "BELFRY_AUTH__MODE": "off",
    "BELFRY_SELF__ENABLED": "true",
    "BELFRY_ALARMS__READY_MADE": "true",
    # Both versions flush and compact during the upgrade.
    **{f"BELFRY_{store}__SEAL_INTERVAL": "2s" for store in ("METRIC", "TRACE", "LOGS")},
    **{f"BELFRY_{store}__FOLD_INTERVAL": "6s" for store in ("METRIC", "TRACE", "LOGS")},
}


def get(node, path):
    status, body, _ = node.request("GET", path)
    check(status == 200, f"GET {path}: HTTP {status} {body[:200]!r}")
    return json.loads(body)


def read_topic(node, topic):
    found = []
    while True:
        offset = found[-1]["offset"] + 1 if found else 0
        page = get(node, f"{API}queue/topics/{topic}/records?partition=0&offset={offset}&limit={PAGE}")["records"]
        found += page
        if len(page) < PAGE:
            return [int(record["value"]) for record in found]


class Writer(threading.Thread):
    """Writes numbered items through all nodes in turn. A failed write may have been stored, so it is not repeated."""

    pause_s = 0.05

    def __init__(self, cluster):
        super().__init__(daemon=True)
        self.cluster, self.stopping = cluster, threading.Event()
        self.acknowledged, self.failed, self.rejections = [], set(), []

    def request(self, number):
        """(path, body, headers) of the write."""
        raise NotImplementedError

    def stored(self, node):
        """The numbers of the items on the node."""
        raise NotImplementedError

    def run(self):
        for number in itertools.count(1):
            try:
                status, body, _ = self.cluster.nodes[number % 3].request("POST", *self.request(number))
            except (OSError, http.client.HTTPException):
                status = 503
            if status < 300:
                self.acknowledged.append(number)
            elif status == 503:
                self.failed.add(number)
            else:
                self.rejections.append(f"HTTP {status} {body[:200]!r}")
            if self.stopping.wait(self.pause_s):
                return

    def verify(self, node):
        what = f"{type(self).__name__} on {node.data}"
        check(not self.rejections, f"{what}: rejected with {self.rejections[:3]}")
        acknowledged = set(self.acknowledged)
        found = collections.Counter(self.stored(node))
        lost = sorted(acknowledged - set(found))
        check(not lost, f"{what}: {len(lost)} of {len(acknowledged)} are missing, such as {lost[:5]}")
        check(max(found.values()) == 1, f"{what}: duplicates, such as {found.most_common(3)}")
        check(self.is_alive() or set(found) <= acknowledged | self.failed, f"{what}: items that nobody wrote")


class Samples(Writer):
    def request(self, number):
        series = [({"__name__": "upgrade", "shard": str(number // 20)}, [(START_MS + number, number)])]
        return "/api/v1/write", write_request(series), WRITE_HEADERS

    def stored(self, node):
        return [int(value) for series in node.query("upgrade[1h]") for _, value in series["values"]]


class Spans(Writer):
    def request(self, number):
        span = {"traceId": f"{number // 50 + 1:032x}", "id": f"{number:016x}", "name": "pay", "duration": 1000}
        span |= {"timestamp": time.time_ns() // 1000, "localEndpoint": {"serviceName": "shop"}}
        return "/api/v2/spans", json.dumps([span]), JSON

    def stored(self, node):
        traces = {number // 50 + 1 for number in self.acknowledged[:]}
        return [int(span["id"], 16) for trace in traces for span in get(node, f"/api/v2/trace/{trace:032x}")]


class Lines(Writer):
    def request(self, number):
        stream = {"stream": {"app": "shop"}, "values": [[str(time.time_ns()), str(number)]]}
        return "/loki/api/v1/push", json.dumps({"streams": [stream]}), JSON

    def stored(self, node):
        return [int(line) for _, line in lines_of(node, '{app="shop"}')]


class Records(Writer):
    def request(self, number):
        return API + "queue/topics/http/records", json.dumps({"value": str(number)}), JSON

    def stored(self, node):
        return read_topic(node, "http")


class Definitions(Writer):
    pause_s = 0.5

    def request(self, number):
        definition = {"name": f"upgrade {number}", "expression": f"max(cpu) > {number}"}
        return API + "alarm-definitions", json.dumps(definition), JSON

    def stored(self, node):
        names = [one["name"] for one in get(node, API + "alarm-definitions?limit=1000")["definitions"]]
        return [int(name.split()[1]) for name in names if name.startswith("upgrade ")]


class IdempotentProducer(Writer):
    """One Kafka client that stays connected and retries, so every record must be stored."""

    def run(self):
        command = ["kcat", "-b", self.cluster.all(), "-P", "-E", "-t", "kafka", "-X", "enable.idempotence=true"]
        with subprocess.Popen(command, stdin=subprocess.PIPE, stderr=subprocess.DEVNULL, text=True) as kcat:
            count = 0
            while not self.stopping.wait(self.pause_s):
                count += 1
                print(f"{count:<500}", file=kcat.stdin, flush=True)  # kcat reads its input in blocks
        if kcat.returncode == 0:
            self.acknowledged = list(range(1, count + 1))
        else:
            self.rejections.append(f"kcat exited with {kcat.returncode}")

    def stored(self, node):
        return read_topic(node, "kafka")


def verify(cluster, writers):
    """Retries, because a node serves stale data until it has caught up."""
    for node, writer in itertools.product(cluster.nodes, writers):
        failures = []

        def passes():
            try:
                writer.verify(node)
            except Failure as failure:
                failures.append(failure)
                return False
            return True

        try:
            wait("the node has all writes", passes)
        except Failure as timeout:
            raise (failures or [timeout])[-1]


def check_service(cluster, writers):
    """Every node accepts every kind of write, and has all earlier ones."""
    before = [len(writer.acknowledged) for writer in writers]
    for writer, count in zip(writers, before):
        name = type(writer).__name__
        wait(f"all nodes accept {name}", lambda: len({number % 3 for number in writer.acknowledged[count:]}) == 3)
    verify(cluster, writers)


def upgrade(node):
    check(node.stop(START_S) == 0, "\n".join(node.output[-20:]))
    node.launcher = [BINARY]
    node.start(START_S)
    wait_writable([node])


def move_leader(cluster, node):
    """With the command-line client of the version that runs on the node."""
    command = [*node.launcher, "cluster", "move-leader", str(cluster.nodes.index(node) + 1), "--data", node.data]
    wait("the leader has changed", lambda: subprocess.run(command, capture_output=True) and cluster.leader() is node)


def test_a_rolling_upgrade_under_load_keeps_every_acknowledged_write_exactly_once():
    check("BELFRY_OLD" in os.environ, "set BELFRY_OLD to the binary of the old release, or run make runbook-test")
    cluster = KafkaCluster(3, env=ENV)
    first, second, third = cluster.nodes
    writers = [kind(cluster) for kind in (Samples, Spans, Lines, Records, Definitions)]
    everyone = [*writers, IdempotentProducer(cluster)]
    failed = True
    try:
        for node in cluster.nodes:
            node.launcher = [os.environ["BELFRY_OLD"]]
            node.start(START_S)
        wait("all nodes vote", lambda: cluster.report()["voters_there"] == 3)
        check(first.request("GET", API + "resources")[0] == 404, "BELFRY_OLD is not the old release")
        for writer in everyone:
            writer.start()
        move_leader(cluster, first)
        check_service(cluster, writers)

        upgrade(third)
        check_service(cluster, writers)  # an old leader with a follower of each version
        move_leader(cluster, third)
        check_service(cluster, writers)  # a new leader with old followers
        move_leader(cluster, first)
        upgrade(second)
        check_service(cluster, writers)  # an old leader with new followers
        move_leader(cluster, second)
        upgrade(first)
        check_service(cluster, writers)

        for writer in everyone:
            writer.stopping.set()
            writer.join(START_S)
            check(not writer.is_alive(), f"{type(writer).__name__} did not stop")
        for node in cluster.nodes:
            move_leader(cluster, node)  # only the leader serves its own copy of the topics
            verify(cluster, everyone)
        for node in cluster.nodes:
            wait("it is healthy", lambda: is_healthy(node))
            check(status_of(node)[0] == 0 and status_of(node, "cluster")[0] == 0, status_of(node, "cluster"))
            check(not any("copying the stores" in line for line in node.output), "a node had to resync")
        print("       acknowledged:", ", ".join(f"{len(w.acknowledged)} {type(w).__name__}" for w in everyone))
        failed = False
    finally:
        for writer in everyone:
            writer.stopping.set()
        cluster.__exit__(failed)


def test_the_agents_of_the_old_release_keep_working():
    with Server() as server:
        flags = ["--to", f"http://127.0.0.1:{server.port}", "--key", new_key(server, "ingest")["key"]]
        relay = Server(*flags)
        relay.launcher, relay.command = [os.environ["BELFRY_OLD"]], "agent"
        with relay:
            check(relay.write([({"__name__": "relayed"}, [(START_MS, 1)])])[0] == 204, "a sample")
            check(push(relay, {"app": "relayed"}, [[str(time.time_ns()), "line"]])[0] == 204, "a line")
            wait("forwarding", lambda: server.query("relayed[1h]") and lines_of(server, '{app="relayed"}'))
        command = [*relay.launcher, "agent", *flags, "--set", "agent.hostname=old-host"]
        with subprocess.Popen(command, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL) as plain:
            try:
                wait("host metrics", lambda: server.query('{hostname="old-host"}'), 90)
            finally:
                plain.kill()
