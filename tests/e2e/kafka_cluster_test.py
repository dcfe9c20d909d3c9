"""Users' topics on three nodes: Kafka's clients keep writing and reading while the node that leads is killed."""
import glob
import json
import os
import signal
import socket
import struct
import subprocess
import tempfile
import time

from cluster_test import QUIET, Cluster, free_ports, wait
from harness import Server, check, freeze
from late_requests import read_frame
from queue_test import eventually, forwarding, values

ROOT = "/api/v1/belfry/queue/"
HERE = os.path.dirname(os.path.abspath(__file__))


class KafkaCluster(Cluster):
    """Each node has a port for Kafka's clients."""

    def __init__(self, size, *more, **first):
        super().__init__(size, *more, **first)
        self.ports = [f"127.0.0.1:{port}" for port in free_ports(size)]
        for node, port in zip(self.nodes, self.ports):
            node.env["BELFRY_KAFKA__LISTEN"] = port

    def __enter__(self):
        super().__enter__()
        wait("all nodes have the topics' log", lambda: len(self.describe(0)["brokers"]) == len(self.nodes))
        return self

    def all(self):
        return ",".join(self.ports)

    def kcat(self, brokers, *args, text=None, wait_s=60):
        done = subprocess.run(
            ["kcat", "-b", brokers, *args],
            input=None if text is None else text.encode(),
            stdin=subprocess.DEVNULL if text is None else None,
            capture_output=True,
            timeout=wait_s,
        )
        check(done.returncode == 0, f"kcat {args}: {done.stderr.decode()}")
        return done.stdout.decode()

    def describe(self, i):
        """What one node says of all."""
        return json.loads(self.kcat(self.ports[i], "-L", "-J"))

    def read(self, i, topic, *args):
        return self.kcat(self.ports[i], "-C", "-e", "-q", "-t", topic, *args).splitlines()


def ask(node, method, path, body=None):
    status, answer, _ = node.request(method, ROOT + path, None if body is None else json.dumps(body))
    check(status < 300, f"{method} {path}: HTTP {status} {answer[:300]!r}")
    return json.loads(answer) if answer else None


def told_first(address):
    """The answer to a newer client's first request, which lists what it can ask for."""
    api_versions, version, no_text = 18, 3, -1
    request = struct.pack(">hhih", api_versions, version, 1, no_text) + b"\0" + b"\2t\2t\0"  # a name and a version
    host, port = address.split(":")
    with socket.create_connection((host, int(port))) as client:
        client.sendall(struct.pack(">i", len(request)) + request)
        return read_frame(client)


def test_forwarding_resumes_after_the_external_cluster_fails_over():
    with KafkaCluster(3) as cluster, forwarding(cluster.all(), ("orders", "copy")) as server:
        ask(cluster.nodes[0], "POST", "topics", {"name": "copy"})
        ask(server, "POST", "topics/orders/records", {"value": "a"})
        eventually("it is forwarded", lambda: values(cluster.nodes[0], "copy") == ["a"])
        leader = cluster.leader()
        leader.kill()
        other = next(node for node in cluster.nodes if node is not leader)
        eventually("there is a new leader", lambda: other.request("POST", ROOT + "topics/b/records", "{}")[0] == 200)
        ask(server, "POST", "topics/orders/records", {"value": "b"})
        eventually("it is forwarded after the failover", lambda: values(other, "copy") == ["a", "b"])


def test_a_paused_leader_does_not_answer_from_its_old_state_after_a_failover():
    not_leader, not_coordinator = 6, 16
    partition = struct.pack(">ih1sii", 1, 1, b"a", 1, 0)
    # API key, version, body, where the error code is in the response, and its expected value
    requests = [
        (2, 1, struct.pack(">i", -1) + partition + struct.pack(">q", -1), -18, not_leader),  # ListOffsets: latest
        (23, 0, partition + struct.pack(">i", 0), -14, not_leader),  # OffsetForLeaderEpoch
        (9, 1, b"\0\1g" + partition, -2, not_coordinator),  # OffsetFetch
        (1, 4, struct.pack(">iiiib", -1, 0, 1, 999, 0) + partition + struct.pack(">qi", 2, 999), 27, not_leader),
    ]
    with KafkaCluster(3) as cluster:
        old = cluster.leader()
        ask(old, "POST", "topics/a/records", {"value": "a"})
        host, port = cluster.ports[cluster.nodes.index(old)].split(":")
        clients = [socket.create_connection((host, int(port))) for _ in requests]
        freeze(old.process)
        others = [node for node in cluster.nodes if node is not old]
        wait("a failover", lambda: cluster.report(others[0])["leader"] not in (None, 0, cluster.nodes.index(old) + 1))
        eventually("it takes writes", lambda: others[0].request("POST", ROOT + "topics/a/records", "{}")[0] == 200)
        for client, (key, version, body, _, _) in zip(clients, requests):
            client.sendall(struct.pack(">ihhih", 10 + len(body), key, version, 1, -1) + body)
        old.process.send_signal(signal.SIGCONT)
        for client, (key, _, _, at, expected) in zip(clients, requests):
            with client:
                (error,) = struct.unpack_from(">h", read_frame(client), at)
            check(error == expected, f"request {key}: error {error}")


def test_every_node_knows_the_topics_and_who_leads_them():
    with KafkaCluster(3) as cluster:
        cluster.kcat(cluster.ports[2], "-P", "-t", "a", text="one\ntwo\n")
        for i in range(3):
            told = cluster.describe(i)
            places = [p for topic in told["topics"] if topic["topic"] == "a" for p in topic["partitions"]]
            check([p["leader"] for p in places] == [1], f"node {i + 1}: {told}")
            check(len(places[0]["replicas"]) == 3 and len(places[0]["isrs"]) == 3, f"node {i + 1}: {places}")
            check(cluster.read(i, "a") == ["one", "two"], "read through each node")
            wait("transactions with epochs are told of", lambda: b"transaction.version" in told_first(cluster.ports[i]))
        for node in cluster.nodes:
            ask(node, "POST", "topics/a/records", {"value": "by http"})
            found = [r["value"] for r in ask(node, "GET", "topics/a/records?from=oldest")["records"]]
            check(found[:2] == ["one", "two"] and found[-1] == "by http", f"{found}")


def test_a_numbered_writer_loses_and_doubles_nothing_when_leaders_are_killed():
    with KafkaCluster(3) as cluster:
        writer = subprocess.Popen(
            ["kcat", "-b", cluster.all(), "-P", "-t", "a", "-X", "enable.idempotence=true", "-X", "linger.ms=2"],
            stdin=subprocess.PIPE,
            stderr=subprocess.PIPE,
        )
        sent = 0
        for _ in range(2):
            until = time.monotonic() + 3
            killed = None
            while time.monotonic() < until:
                writer.stdin.write(b"%d\n" % sent)
                writer.stdin.flush()
                sent += 1
                if killed is None and time.monotonic() > until - 2:
                    killed = cluster.leader()
                    killed.kill()
                time.sleep(0.0005)
            killed.start(wait_s=60)
        writer.stdin.close()
        check(writer.wait(60) == 0, writer.stderr.read().decode())
        check(sent > 100, f"only {sent} lines")
        for i in range(3):
            found = [int(line) for line in cluster.read(i, "a")]
            check(found == list(range(sent)), f"node {i + 1}: {len(found)} of {sent} lines, or not in order")


def test_transactions_count_once_when_leaders_are_killed():
    with tempfile.TemporaryDirectory() as made, KafkaCluster(3) as cluster:
        programs = {}
        for name in ("ledger", "transactions"):
            programs[name] = os.path.join(made, name)
            source = os.path.join(HERE, f"../clients/kafka/{name}.c")
            subprocess.run(["cc", source, "-lrdkafka", "-o", programs[name]], check=True)
        done = subprocess.run([programs["transactions"], cluster.all()], capture_output=True, text=True, timeout=120)
        check(done.returncode == 0, done.stdout + done.stderr)
        ledger = subprocess.Popen(
            [programs["ledger"], cluster.all(), "10"], stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True
        )
        for _ in range(2):
            time.sleep(2)
            killed = cluster.leader()
            killed.kill()
            time.sleep(2)
            killed.start(wait_s=60)
        out, err = ledger.communicate(timeout=180)
        print(f"       {out.strip()}")
        check(ledger.returncode == 0, out + err)


def test_topics_of_a_single_server_stay_when_it_becomes_a_cluster():
    port, kafka = free_ports(2)
    with tempfile.TemporaryDirectory() as made:
        data = os.path.join(made, "one")
        with Server(env=QUIET, data=data) as alone:
            ask(alone, "POST", "topics/a/records", [{"value": "before"}])
        secret = ["--cluster-secret-file", os.path.join(made, "secret")]
        env = {**QUIET, "BELFRY_KAFKA__LISTEN": f"127.0.0.1:{kafka}"}
        with Server("--listen", f"127.0.0.1:{port}", *secret, env=env, data=data) as first:
            wait("the first node leads", lambda: ask(first, "POST", "topics/a/records", [{"value": "after"}]))
            other = ["--listen", f"127.0.0.1:{free_ports(1)[0]}", *secret, "--join", f"127.0.0.1:{port}"]
            with Server(*other, env=QUIET, data=os.path.join(made, "two")) as second:

                def read():
                    return [r["value"] for r in ask(second, "GET", "topics/a/records?from=oldest")["records"]]

                wait("the second node has them", lambda: read() == ["before", "after"])


def test_compacted_topics_become_those_of_a_cluster_and_keep_the_newest_record_of_each_key():
    path = ROOT + "topics/state/records"

    def read(server):
        status, answer, _ = server.request("GET", path + "?from=oldest&limit=1000")
        return [(r["key"], r["value"]) for r in json.loads(answer)["records"]] if status == 200 else None

    def write(server, values):
        ask(server, "POST", "topics/state/records", [{"key": f"k{v % 5}", "value": v} for v in values])

    with tempfile.TemporaryDirectory() as made:
        data = os.path.join(made, "one")
        with Server(env=QUIET, data=data) as alone:
            settings = {"cleanup.policy": "compact", "min.cleanable.dirty.ratio": "0"}
            ask(alone, "POST", "topics", {"name": "state", "settings": settings})
            write(alone, range(500))
            wait("the topic is compacted", lambda: len(read(alone)) == 5)
        with KafkaCluster(3, first_data=data) as cluster:

            def newest(first):
                return [(f"k{v % 5}", str(v)) for v in range(first, first + 5)]

            write(cluster.leader(), range(500, 510))
            wait("the leader has compacted them", lambda: read(cluster.leader()) == newest(505))
            killed = cluster.leader()
            killed.kill()
            wait("the next one has all", lambda: dict(read(cluster.leader()) or []) == dict(newest(505)))
            killed.start(wait_s=60)
            write(cluster.leader(), range(510, 513))
            wait("it compacts them", lambda: read(cluster.leader()) == newest(508))
            for node in cluster.nodes:
                check(glob.glob(f"{node.data}/topics/compacted-*-0"), f"nothing is compacted in {node.data}")
