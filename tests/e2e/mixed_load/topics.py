"""Topics over HTTP and the Kafka protocol: producers, consumer groups, transactions and compaction."""
import collections
import glob
import random
import subprocess
import tempfile
import time

from harness import Failure, check

from .clients import API, BACKOFF_S, Workload, check_none_lost
from .servers import DEADLINE_S

QUEUE = API + "queue/"
TOPICS = [
    {"name": "http", "partitions": 3},
    {"name": "kafka", "partitions": 3},
    {"name": "ledger", "partitions": 2},
    {"name": "state", "settings": {"cleanup.policy": "compact", "min.cleanable.dirty.ratio": "0"}},
]
LISTS = ["topics", "groups", "transactions", "topics/ledger/transactions", "topics/belfry.logs/records?limit=5"] + [
    f"topics/{topic['name']}/records" for topic in TOPICS
]
STATE_KEYS = 20
GROUP_RECORDS, GROUP_EXIT_S = 20, 30


def input_file(lines):
    """Not a pipe: if `communicate` times out before it has written the input, later calls leave the pipe open."""
    file = tempfile.TemporaryFile("w+")
    file.writelines(line + "\n" for line in lines)
    file.seek(0)
    return file


class Topics(Workload):
    def __init__(self, clients):
        super().__init__(clients)
        for topic in TOPICS:
            self.ask("POST", QUEUE + "topics", topic, allow=(409,))
        self.http_records = []  # (partition, offset, value)
        self.kafka_values = []
        self.state = {}  # key -> newest value
        self.transactions = []  # (outcome, values); the outcome is commit, cancel or unknown
        self.committed_offset = 0
        self.consumed = set()

    def jobs(self):
        return [
            (self.produce_over_http, 0.03),
            (self.update_state, 0.03),
            (self.transact_over_http, 0.05),
            (self.read_over_http, 0.03),
            (self.recreate_topic, 0.5),
            (self.produce_over_kafka, 0.2),
            (self.transact_over_kafka, 0.2),
            (self.consume_in_group, 0.2),
            (self.consume_in_group, 0.2),
        ]

    def produce_over_http(self, i):
        written = self.ask("POST", QUEUE + "topics/http/records", {"key": str(i), "value": str(i)})["written"][0]
        self.http_records.append((written["partition"], written["offset"], str(i)))

    def update_state(self, i):
        update = {f"key {(i + n) % STATE_KEYS}": str(i) for n in range(5)}
        self.ask("POST", QUEUE + "topics/state/records", [{"key": k, "value": v} for k, v in update.items()])
        self.state.update(update)

    def transact_over_http(self, i):
        path, outcome = QUEUE + "transactions/http", "cancel" if i % 3 == 0 else "commit"
        epoch = self.ask("POST", path, {"on_open": "cancel", "timeout_ms": DEADLINE_S * 1000})["epoch"]
        records = [{"partition": partition, "value": f"http {i} {partition}"} for partition in (0, 1)]
        offsets = {"group": "transactional", "positions": [{"topic": "http", "partition": 0, "offset": i}]}
        # A failover can fence the producer.
        allow = (409,) if self.clients.is_cluster else ()
        for step, body in (("topics/ledger", records), ("positions", offsets), (outcome, "")):
            if self.ask("POST", f"{path}/{step}", body, allow=allow, epoch=epoch) is None:
                self.ask("POST", path, {"on_open": "cancel", "timeout_ms": 500})
                outcome = "unknown"
                break
        self.transactions.append((outcome, [record["value"] for record in records]))
        if outcome == "commit":
            self.committed_offset = i

    def read_over_http(self, _):
        self.ask("GET", QUEUE + random.choice(LISTS))

    def recreate_topic(self, i):
        self.ask("POST", QUEUE + "topics/scratch/records", {"value": str(i)})
        self.ask("DELETE", QUEUE + "topics/scratch", allow=(404,))

    def kcat(self, *arguments, lines=()):
        """Returns the lines that kcat printed, or None if it failed in a cluster, as it may during a failover."""
        brokers = ",".join(node.broker for node in self.clients.nodes)
        # If a broker dies while librdkafka 2.0 starts, the client may never request metadata again.
        start_s = 30 if self.clients.is_cluster else DEADLINE_S
        # -E: keep retrying while brokers are down.
        command = ["kcat", "-b", brokers, "-E", "-q", "-m", str(start_s), "-X", "reconnect.backoff.max.ms=500"]
        pipes = dict.fromkeys(("stdout", "stderr"), subprocess.PIPE)
        deadline, exit_by = time.monotonic() + DEADLINE_S, time.monotonic() + GROUP_EXIT_S
        with input_file(lines) as file, subprocess.Popen(
            [*command, *arguments], stdin=file, text=True, **pipes
        ) as process:
            while True:
                try:
                    output, errors = process.communicate(timeout=BACKOFF_S)
                    break
                except subprocess.TimeoutExpired as running:
                    printed = (running.output or b"").decode().splitlines()
                if len(printed) < GROUP_RECORDS:
                    exit_by = time.monotonic() + GROUP_EXIT_S
                elif time.monotonic() > exit_by:
                    process.kill()  # with librdkafka 2.8, kcat can hang after it has left its group
                    return printed
                if "-G" in arguments and self.clients.stopping.is_set():
                    process.kill()  # the producers have stopped, so it may never get enough records
                    return None
                if self.clients.aborted.is_set() or time.monotonic() > deadline:
                    process.kill()
                    raise Failure(f"kcat {arguments} did not finish")
        check(process.returncode == 0 or self.clients.is_cluster, f"kcat {arguments}: {errors[-300:]}")
        return output.splitlines() if process.returncode == 0 else None

    def produce_over_kafka(self, i):
        values = [f"{i}-{n}" for n in range(20)]
        codec = ("none", "gzip", "snappy", "lz4", "zstd")[i % 5]
        if self.kcat("-P", "-t", "kafka", "-z", codec, "-X", "enable.idempotence=true", lines=values) is not None:
            self.kafka_values += values

    def transact_over_kafka(self, i):
        values = [f"kafka {i} {n}" for n in range(4)]
        timeout = f"transaction.timeout.ms={DEADLINE_S * 1000}"
        arguments = ("-P", "-t", "ledger", "-X", "transactional.id=kafka", "-X", timeout)
        if self.kcat(*arguments, lines=values) is not None:
            self.transactions.append(("commit", values))
        else:
            self.transactions.append(("unknown", values))
            # Ends the transaction if it is still open, because it would hide all later records.
            self.ask("POST", QUEUE + "transactions/kafka", {"on_open": "cancel", "timeout_ms": 500})

    def consume_in_group(self, _):
        """Two of these jobs join and leave the same group, which keeps it rebalancing."""
        # With -e instead of -c, kcat may never exit after a rebalance.
        settings = ("-X", "auto.offset.reset=earliest", "-X", "heartbeat.interval.ms=200")
        self.consumed.update(self.kcat("-G", "workers", "-u", "-c", str(GROUP_RECORDS), *settings, "kafka") or ())

    def records(self, node, topic):
        """All committed records of a topic."""
        found, path = [], f"{QUEUE}topics/{topic}/records"
        for partition in range(next(one.get("partitions", 1) for one in TOPICS if one["name"] == topic)):
            offset = 0
            while page := self.ask("GET", path, node=node, partition=partition, offset=offset, limit=10_000)["records"]:
                check(page[-1]["offset"] >= offset, f"{topic}: a fetch returned records before its offset")
                found += page
                offset = page[-1]["offset"] + 1
        return found

    def is_compacted(self):
        return any(glob.glob(f"{node.data}/topics/compacted-*") for node in self.clients.nodes)

    def verify(self, node):
        found = [(r["partition"], r["offset"], r["value"]) for r in self.records(node, "http")]
        check_none_lost("HTTP records", self.http_records, found)

        values = collections.Counter(r["value"] for r in self.records(node, "kafka"))
        check_none_lost("Kafka records", self.kafka_values, values)
        check(max(values.values()) == 1, f"an idempotent producer wrote duplicates: {values.most_common(3)}")
        check(self.consumed <= set(values), f"consumed records are missing: {sorted(self.consumed - set(values))[:3]}")

        state = {r["key"]: r["value"] for r in self.records(node, "state")}
        check(state == self.state, f"the compacted topic has {state} instead of {self.state}")

        visible = {r["value"] for r in self.records(node, "ledger")}
        for outcome, written in self.transactions:
            count = len(visible.intersection(written))
            allowed = {"commit": [len(written)], "cancel": [0], "unknown": [0, len(written)]}[outcome]
            check(count in allowed, f"{count} records of the transaction {written} are visible after {outcome}")

        groups = {group["name"]: group for group in self.ask("GET", QUEUE + "groups", node=node)["groups"]}
        check(self.consumed and "workers" in groups, "the consumer group did not consume")
        check("transactional" in groups, "no transaction committed its offsets")
        offset = groups["transactional"]["positions"][0]["offset"]
        check(offset >= self.committed_offset, f"the group offset is {offset} instead of {self.committed_offset}")
