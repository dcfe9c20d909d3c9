"""Kafka Streams, Kafka Connect and MirrorMaker 2, all exactly-once, while they and Belfry are stopped and killed.

    SDKS=build/sdks python3 tests/e2e/kafka_applications.py [WORD ...]      (make clients installs the jars)

Input keeps arriving during every disruption. The output is compared with a result computed here from the input.
"""
import collections
import contextlib
import glob
import http.client
import itertools
import json
import os
import subprocess
import sys
import tempfile
import threading
import urllib.request

from cluster_test import QUIET
from harness import Server, check
from java_programs import JARS, Application, admin_login, run_tests, write_properties
from kafka_cluster_test import ROOT, KafkaCluster, ask
from ports import free_port

SESSION = {"session.timeout.ms": 6000, "heartbeat.interval.ms": 1000}
WORKER = {
    **SESSION,
    "exactly.once.source.support": "enabled",
    "offset.flush.interval.ms": 300,
    "offset.storage.partitions": 3,
    "scheduled.rebalance.max.delay.ms": 0,  # the tests also kill the worker
    "plugin.discovery": "service_load",
}


class Deployment:
    """One node or three, with the same operations."""

    def __init__(self, size):
        self.cluster = KafkaCluster(size) if size > 1 else None
        self.brokers = self.cluster.all() if self.cluster else f"127.0.0.1:{free_port()}"
        self.owner = self.cluster or Server(env={**QUIET, "BELFRY_KAFKA__LISTEN": self.brokers})
        self.nodes = self.cluster.nodes if self.cluster else [self.owner]

    def __enter__(self):
        self.owner.__enter__()
        return self

    def __exit__(self, *failure):
        self.owner.__exit__(*failure)

    def leader(self):
        return self.cluster.leader() if self.cluster else self.owner

    def ask(self, method, path, body=None):
        return ask(self.leader(), method, path, body)

    def try_ask(self, method, path, body=None):
        """None if no node responds with success."""
        for node in self.nodes:
            with contextlib.suppress(OSError, http.client.HTTPException):
                status, answer, _ = node.request(method, ROOT + path, body and json.dumps(body))
                if status == 200:
                    return json.loads(answer)
        return None

    def partitions(self, topic):
        return (self.try_ask("GET", "topics/" + topic) or {}).get("partitions", [])

    def committed_end(self, topic):
        return sum(p["committed_end"] for p in self.partitions(topic))

    def group_offsets(self, group):
        groups = (self.try_ask("GET", "groups") or {}).get("groups", [])
        return {p["partition"]: p["offset"] for g in groups if g["name"] == group for p in g["positions"]}

    def read(self, topic):
        """The committed records, as (partition, offset, key, value)."""
        command = ["kcat", "-b", self.brokers, "-C", "-e", "-q", "-t", topic, "-X", "isolation.level=read_committed"]
        lines = subprocess.check_output([*command, "-f", "%p\t%o\t%k\t%s\n"], text=True, timeout=120).splitlines()
        return sorted((int(p), int(o), key, value) for p, o, key, value in (line.split("\t") for line in lines))

    def disrupt(self, progress):
        """Kills the leader, then stops it. A cluster has to make progress without that node."""
        for how in "kill", "stop":
            node = self.leader()
            getattr(node, how)()
            if self.cluster:
                progress(f"a failover by {how}")
            node.start(wait_s=60)
            progress(f"a restart of Belfry after {how}")


@contextlib.contextmanager
def feeding(write):
    """Calls write(0), write(1), ... on another thread."""
    done = threading.Event()

    def run():
        for number in itertools.takewhile(lambda _: not done.wait(0.1), itertools.count()):
            write(number)

    thread = threading.Thread(target=run)
    thread.start()
    try:
        yield
    finally:
        done.set()
        thread.join()


def progress_of(application, belfry, topic):
    """A function that waits until the application has committed more output, twice: the first may be from before."""

    def progress(after):
        for _ in range(2):
            end = application.wait_until(f"{topic} has records after {after}", lambda: belfry.committed_end(topic))
            application.wait_until(f"{topic} grows after {after}", lambda: belfry.committed_end(topic) > end + 10)

    return progress


def restart(application, how, progress):
    getattr(application, how)()
    application.start()
    progress(f"a restart of the application after {how}")


def check_same(found, expected, what):
    differs = next((i for i, pair in enumerate(zip(found, expected)) if pair[0] != pair[1]), None)
    at = slice(differs, differs + 3) if differs is not None else slice(-3, None)
    check(found == expected, f"{what}: {len(found)} instead of {len(expected)}, {found[at]} instead of {expected[at]}")


# ---------------------------------------------------------------------------------------------------- Kafka Streams


def run_streams(size):
    with tempfile.TemporaryDirectory() as directory, Deployment(size) as belfry:
        source = "tests/clients/kafka/streams/Totals.java"
        subprocess.run(
            ["javac", "-J-XX:TieredStopAtLevel=1", "-proc:none", "-cp", JARS, "-d", directory, source], check=True
        )
        for topic in "sales", "totals", "windows":
            belfry.ask("POST", "topics", {"name": topic, "partitions": 3})
        settings = {
            **SESSION,
            "bootstrap.servers": belfry.brokers,
            "application.id": "shop",
            "processing.guarantee": "exactly_once_v2",
            "state.dir": directory + "/state",
            "statestore.cache.max.bytes": 0,  # every update is written, so a duplicate or a gap is visible
            "repartition.purge.interval.ms": 1000,
            "commit.interval.ms": 300,
            # After a failover, the admin client waits this long for the old leader (KAFKA-20673).
            "admin.default.api.timeout.ms": 15_000,
            "admin.request.timeout.ms": 15_000,
        }

        def sell(number):
            sales = [{"value": f"account{n % 17} {n}", "partition": n % 3} for n in range(number * 5, number * 5 + 5)]
            belfry.try_ask("POST", "topics/sales/records", sales)

        def is_compacted():
            return glob.glob(f"{belfry.leader().data}/topics/compacted-*")

        with Application(directory, "Totals", write_properties(directory + "/streams.properties", settings)) as app:
            progress = progress_of(app, belfry, "totals")
            with feeding(sell):
                progress("the start")
                belfry.disrupt(progress)
                restart(app, "stop", progress)
                app.wait_until("the changelog is compacted", is_compacted)
                restart(app, "kill", progress)  # an exactly-once application then discards its local state
            for store in "totals", "windows":
                check(f"restored store {store}" in app.output(), f"{store} was not restored from its changelog")
            amounts = collections.defaultdict(list)
            for *_, sale in belfry.read("sales"):
                amounts[sale.split()[0]].append(int(sale.split()[1]))
            count = sum(map(len, amounts.values()))
            app.wait_until("all sales are processed", lambda: len(belfry.read("totals")) >= count)
            purged = lambda: all(p["begin"] > 0 for p in belfry.partitions("shop-accounts-repartition"))
            app.wait_until("the repartition topic is purged", purged)
            app.stop()
        totals, windows = belfry.read("totals"), {key: int(value) for *_, key, value in belfry.read("windows")}
        for account, expected in amounts.items():
            updates = [tuple(map(int, value.split())) for *_, key, value in totals if key == account]
            check_same([n for n, _ in updates], list(range(1, len(expected) + 1)), f"the counts of {account}")
            check(updates[-1][1] == sum(expected), f"{account} has {updates[-1][1]} instead of {sum(expected)}")
            in_windows = sum(n for key, n in windows.items() if key.startswith(account + "@"))
            check(in_windows == len(expected), f"the windows of {account} have {in_windows} of {len(expected)} sales")


def test_streams_across_restarts():
    run_streams(1)


def test_streams_across_failovers():
    run_streams(3)


# ---------------------------------------------------------------------------------------------------- Kafka Connect


def storage_replication(size):
    """Connect's default of 3 needs three nodes."""
    return {f"{topic}.storage.replication.factor": -1 for topic in ("config", "offset", "status") if size < 3}


def lines_of(path):
    with open(path) as file:
        return file.read().splitlines()


def run_connect(size):
    with tempfile.TemporaryDirectory() as directory, Deployment(size) as belfry:
        rest = f"http://127.0.0.1:{free_port()}"
        settings = {
            **WORKER,
            **storage_replication(size),
            **{f"{topic}.storage.topic": f"connect-{topic}" for topic in ("config", "offset", "status")},
            **{f"{part}.converter": "org.apache.kafka.connect.storage.StringConverter" for part in ("key", "value")},
            **{f"consumer.{name}": value for name, value in SESSION.items()},
            "consumer.isolation.level": "read_committed",
            "bootstrap.servers": belfry.brokers,
            "group.id": "connect",
            "listeners": rest,
        }
        source, sink = directory + "/source.txt", directory + "/sink.txt"
        package = "org.apache.kafka.connect."
        connectors = {
            "source": {
                "connector.class": package + "file.FileStreamSourceConnector",
                "file": source,
                "topic": "lines",
                "exactly.once.support": "required",
            },
            "sink": {"connector.class": package + "file.FileStreamSinkConnector", "file": sink, "topics": "lines"},
        }

        def call(method, path, body=None):
            headers = {"Content-Type": "application/json"}
            request = urllib.request.Request(rest + path, body and json.dumps(body).encode(), headers, method=method)
            with contextlib.suppress(OSError, http.client.HTTPException):  # starting, or rebalancing
                with urllib.request.urlopen(request, timeout=100) as response:
                    return json.loads(response.read() or "true")
            return None

        def append(number):
            with open(source, "a") as file:
                file.write("".join(f"line {number}.{i}\n" for i in range(5)))

        properties = write_properties(directory + "/worker.properties", settings)
        with Application(directory, package + "cli.ConnectDistributed", properties) as app:
            progress = progress_of(app, belfry, "lines")
            with feeding(append):
                for name, config in connectors.items():
                    app.wait_until(f"the {name} is created", lambda: call("PUT", f"/connectors/{name}/config", config))
                progress("the start")
                belfry.disrupt(progress)
                restart(app, "stop", progress)
                restart(app, "kill", progress)
            expected = lines_of(source)
            app.wait_until("the sink has all lines", lambda: os.path.exists(sink) and expected[-1] in lines_of(sink))
            check_same([value for *_, value in belfry.read("lines")], expected, "the topic")
            check_same(list(dict.fromkeys(lines_of(sink))), expected, "the file sink, which is at-least-once")
            offsets = app.wait_until("the offsets are listed", lambda: call("GET", "/connectors/source/offsets"))
            check(offsets["offsets"][0]["offset"]["position"] == os.path.getsize(source), f"{offsets}")

            # Resetting a source's offsets fences its producers. Resetting a sink's deletes its consumer group.
            for name in connectors:
                app.wait_until(f"the {name} stops", lambda: call("PUT", f"/connectors/{name}/stop"))
                app.wait_until(f"the {name} is reset", lambda: call("DELETE", f"/connectors/{name}/offsets"))
            check(not belfry.group_offsets("connect-sink"), "the sink still has offsets")
            app.wait_until("the source resumes", lambda: call("PUT", "/connectors/source/resume"))
            app.wait_until("the file is read again", lambda: len(belfry.read("lines")) >= 2 * len(expected))
            check_same([value for *_, value in belfry.read("lines")], expected * 2, "the topic after the reset")


def test_connect_across_restarts():
    run_connect(1)


def test_connect_across_failovers():
    run_connect(3)


# ---------------------------------------------------------------------------------------------------- MirrorMaker 2


def run_mirror_maker(size):
    with tempfile.TemporaryDirectory() as directory, Deployment(size) as source, Deployment(size) as target:
        source.ask("POST", "topics", {"name": "orders", "partitions": 2, "settings": {"retention.ms": "86400000"}})
        # Aborted records are not mirrored, and make the offsets of the two sides differ.
        epoch = source.ask("POST", "transactions/t", {})["epoch"]
        aborted = [{"value": "aborted", "partition": n % 2} for n in range(2000)]
        source.ask("POST", f"transactions/t/topics/orders?epoch={epoch}", aborted)
        source.ask("POST", f"transactions/t/cancel?epoch={epoch}")
        internal = ("checkpoints.topic", "heartbeats.topic", "offset-syncs.topic")
        periodic = ("refresh.topics", "refresh.groups", "emit.checkpoints", "sync.group.offsets", "sync.topic.configs")
        settings = {
            "clusters": "a,b",
            "plugin.discovery": "service_load",
            "a.bootstrap.servers": source.brokers,
            "b.bootstrap.servers": target.brokers,
            "a->b.enabled": "true",
            "a->b.topics": "orders",
            "a.consumer.isolation.level": "read_committed",
            "b->a.emit.heartbeats.enabled": "false",
            "dedicated.mode.enable.internal.rest": "true",
            "listeners": f"http://127.0.0.1:{free_port()}",
            "sync.group.offsets.enabled": "true",
            "offset.lag.max": 0,
            **{f"{task}.interval.seconds": 1 for task in periodic},
            **{f"b.{name}": value for name, value in {**WORKER, **admin_login(target.leader())}.items()},
            **storage_replication(size),
            **({"replication.factor": -1, **{f"{t}.replication.factor": -1 for t in internal}} if size < 3 else {}),
        }

        def order(number):
            orders = [{"key": f"k{n}", "value": f"order {n}"} for n in range(number * 5, number * 5 + 5)]
            source.try_ask("POST", "topics/orders/records", orders)

        def commit(offsets):
            positions = [{"topic": "orders", "partition": p, "offset": offset} for p, offset in offsets.items()]
            source.ask("POST", "groups/billing/positions", {"positions": positions})

        def unread(records, offsets):
            return [(p, key, value) for p, offset, key, value in records if offset >= offsets.get(p, 0)]

        commit({0: 0, 1: 0})
        properties = write_properties(directory + "/mm2.properties", settings)
        with Application(
            directory, "org.apache.kafka.connect.mirror.MirrorMaker", properties, "--clusters", "b"
        ) as app:
            progress = progress_of(app, target, "a.orders")
            with feeding(order):
                progress("the start")
                source.disrupt(progress)
                target.disrupt(progress)
                restart(app, "stop", progress)
                restart(app, "kill", progress)
            orders = source.read("orders")
            app.wait_until("all orders are mirrored", lambda: len(target.read("a.orders")) >= len(orders))
            mirrored = target.read("a.orders")
            check_same(unread(mirrored, {}), unread(orders, {}), "the mirrored topic")
            found = target.ask("GET", "topics/a.orders")["settings"]
            check(found.get("retention.ms") == "86400000", f"the mirrored settings: {found}")

            # A consumer that moves to the target skips no record, and one without lag reads none again.
            ends = {p: offset + 1 for p, offset, *_ in orders}
            for lag in 4, 0:
                before = target.group_offsets("billing")
                offsets = {p: end - lag for p, end in ends.items()}
                commit(offsets)

                def translated():
                    now = target.group_offsets("billing")
                    has_moved = all(now.get(p, 0) > before.get(p, 0) for p in ends)
                    return has_moved and (lag > 0 or not unread(mirrored, now)) and now

                left = unread(mirrored, app.wait_until(f"offsets with lag {lag} are translated", translated))
                check(set(unread(orders, offsets)) <= set(left), f"with lag {lag}, only {left} are left")


def test_mirror_maker_across_restarts():
    run_mirror_maker(1)


def test_mirror_maker_across_failovers():
    run_mirror_maker(3)


if __name__ == "__main__":
    sys.exit(run_tests(globals()))
