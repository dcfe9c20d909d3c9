"""Transactions in both protocol versions: commit, abort, fencing, timeouts and consumer offsets."""
from dataclasses import dataclass, field

from lockstep import wait_until
from records import Compaction, Records
from wire import TRANSACTIONAL

CONCURRENT_TRANSACTIONS = 51


@dataclass
class Producer:
    name: str
    is_v2: bool  # KIP-890: partitions are added implicitly, and each transaction has its own epoch
    ids: list = field(default_factory=list)  # every ID and epoch that it has had
    sequences: dict = field(default_factory=dict)
    written: set = field(default_factory=set)  # partitions with records of the open transaction
    last_batch: tuple = None


class Transactions(Records):
    def __init__(self, both):
        super().__init__(both)
        self.group = both.prefix + "g"
        self.clients = [Producer(both.prefix + name, self.random.random() < 0.5) for name in "xy"]
        for producer in self.clients:
            self.init(producer, {})
        self.operations = {self.write: 14, self.end: 7, self.restart: 2, self.commit_offsets: 4, self.fetch_offsets: 3}
        self.operations |= {self.misbehave: 3, self.describe: 4, self.produce: 2, self.fetch: 6, self.list_offsets: 4}
        self.operations |= {self.time_out: 0.1}

    def identity(self, producer, stale_share=0.1):
        is_stale = self.random.random() < stale_share
        return {"TransactionalId": producer.name, **self.random.choice(producer.ids[-3 if is_stale else -1 :])}

    def state(self, broker, producer):
        return broker.call("DescribeTransactions", 0, {"TransactionalIds": [producer.name]})["TransactionStates"][0]

    def settle(self, producer):
        """Kafka writes the markers after it has answered."""
        wait_until(
            "markers are written", lambda: "Prepare" not in self.state(self.both.kafka, producer)["TransactionState"]
        )
        if self.state(self.both.kafka, producer)["TransactionState"] != "Ongoing":
            producer.written = set()

    def adopt(self, producer, response):
        new = {key: response.get(key) for key in ("ProducerId", "ProducerEpoch")}
        if response["ErrorCode"] == 0 and new["ProducerId"] and new not in producer.ids:
            producer.ids.append(new)
            producer.sequences = {}

    def fill(self, producer):
        """Writes to the partitions of the open transaction that have none of its records."""
        for topic in self.state(self.both.kafka, producer)["Topics"]:
            for place in [(topic["Topic"], index) for index in topic["Partitions"]]:
                if place[0] in self.topics.counts and place not in producer.written:
                    self.send_transactional(producer, place, self.identity(producer, 0))

    def init(self, producer, request):
        self.fill(producer)
        request = {"TransactionalId": producer.name, "TransactionTimeoutMs": 600_000, **request}
        step = self.both.send(
            "InitProducerId", request, self.both.version("InitProducerId", 3 * ("ProducerId" in request))
        )
        kafka, belfry = (broker.receive(step) for broker in self.both.brokers)
        while kafka["ErrorCode"] == CONCURRENT_TRANSACTIONS:  # it is aborting the open transaction, and clients retry
            self.settle(producer)
            kafka = self.both.kafka.call(step.api, step.version, request)
        self.adopt(producer, self.both.compare(step, kafka, belfry))

    def restart(self):
        producer = self.random.choice(self.clients)
        invalid = {"TransactionTimeoutMs": self.random.choice([0, 900_001])}
        is_open = self.state(self.both.kafka, producer)["TransactionState"] == "Ongoing"
        self.init(producer, self.random.choice([{}, {}, self.identity(producer, 0 if is_open else 0.5), invalid]))

    def add_partitions(self, identity, places):
        topics = [{"Name": name, "Partitions": [index]} for name, index in dict(places).items()]
        self.both.call(
            "AddPartitionsToTxn", {"V3AndBelow" + key: v for key, v in {**identity, "Topics": topics}.items()}
        )

    def send_transactional(self, producer, place, identity, gap=0):
        ids = {key: identity[key] for key in ("ProducerId", "ProducerEpoch")}
        batch = self.batch(TRANSACTIONAL, **ids, BaseSequence=producer.sequences.get(place, 0) + gap)
        if self.send_as(producer, place, batch)["ErrorCode"] == 0:
            producer.sequences[place] = batch["BaseSequence"] + len(batch["Records"])
            producer.written.add(place)
            producer.last_batch = place, batch

    def send_as(self, producer, place, batch):
        version = 12 if producer.is_v2 else self.both.version("Produce", 7, 11)
        return self.send_batches(place, [batch], version, TransactionalId=producer.name, Acks=-1)

    def write(self):
        producer, place = self.random.choice(self.clients), self.topics.partition()
        identity = self.identity(producer)
        if not producer.is_v2:
            self.add_partitions(identity, [place])
        self.send_transactional(producer, place, identity)

    def misbehave(self):
        producer, place = self.random.choice(self.clients), self.topics.partition()
        identity, roll = self.identity(producer, 0), self.random.randrange(5)
        if roll == 0:  # without AddPartitionsToTxn, or with a gap in the sequence
            self.send_transactional(producer, place, identity, self.random.randrange(2))
        elif roll == 1 and not producer.is_v2:
            self.add_partitions(identity, [place, (self.both.prefix + "missing", 0)])
        elif roll == 2 and producer.last_batch and producer.last_batch[0] in producer.written:
            self.send_as(producer, *producer.last_batch)
        elif roll == 3 and place in producer.written:  # a plain write inside the transaction
            self.send_batches(place, [self.batch(**producer.ids[-1], BaseSequence=producer.sequences[place])])
        elif roll == 4:
            self.end(producer, {**identity, "TransactionalId": self.both.prefix + "missing"})

    def end(self, producer=None, identity=None):
        producer = producer or self.random.choice(self.clients)
        self.fill(producer)
        request = {**(identity or self.identity(producer, 0.15)), "Committed": self.random.random() < 0.6}
        self.adopt(
            producer, self.both.call("EndTxn", request, 5 if producer.is_v2 else self.both.version("EndTxn", 0, 4))
        )
        self.settle(producer)

    def time_out(self):
        producer = self.random.choice(self.clients)
        self.init(producer, {"TransactionTimeoutMs": 1})
        identity = self.identity(producer, 0)
        self.both.call("AddOffsetsToTxn", {**identity, "GroupId": self.group})
        for broker in self.both.brokers:
            wait_until("it has timed out", lambda: self.state(broker, producer)["TransactionState"] == "CompleteAbort")
        self.end(producer, identity)
        self.init(producer, identity)
        self.init(producer, {})

    def commit_offsets(self):
        producer, (name, index) = self.random.choice(self.clients), self.topics.any_partition()
        partition = {"PartitionIndex": index, "CommittedOffset": self.random.randrange(100), "CommittedMetadata": "t"}
        request = {"GroupId": self.group, "Topics": [{"Name": name, "Partitions": [partition]}]}
        if self.random.random() < 0.25:
            self.both.call("OffsetCommit", request)
            return
        identity = self.identity(producer)
        if not producer.is_v2:
            self.both.call("AddOffsetsToTxn", {**identity, "GroupId": self.group})
        version = 5 if producer.is_v2 else self.both.version("TxnOffsetCommit", 0, 4)
        self.both.call("TxnOffsetCommit", {**identity, **request}, version)

    def fetch_offsets(self):
        topics = [{"Name": name, "PartitionIndexes": list(range(count))} for name, count in self.topics.counts.items()]
        group = {"GroupId": self.group, "Topics": self.random.choice([topics, topics, None])}
        request = {**group, "Groups": [group], "RequireStable": self.random.random() < 0.7}
        self.both.call("OffsetFetch", request, self.both.version("OffsetFetch", 5))

    def describe(self):
        name, index = self.topics.any_partition()
        states = self.random.choice([[], ["Ongoing"], ["CompleteCommit", "CompleteAbort", "Unheard"]])
        requests = {
            "DescribeTransactions": {"TransactionalIds": [self.both.prefix + name for name in "xyz"]},
            "DescribeProducers": {"Topics": [{"Name": name, "PartitionIndexes": [index]}]},
            "ListTransactions": {
                "StateFilters": states,
                "ProducerIdFilters": [p.ids[-1]["ProducerId"] for p in self.clients],
            },
        }
        self.both.call(*self.random.choice(sorted(requests.items())))

    def finish(self):
        super().finish()
        for producer in self.clients:
            self.init(producer, {})
        super().finish()
        self.fetch_offsets()


class CompactedTransactions(Compaction, Transactions):
    def __init__(self, both):
        super().__init__(both)
        self.operations = {self.write: 4, self.end: 2, self.produce: 3}

    def finish(self):
        for producer in self.clients:
            self.init(producer, {})
        self.close_segments()
