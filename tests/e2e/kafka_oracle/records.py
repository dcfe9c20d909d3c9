"""Producing, fetching, offset lookups, record deletion and compaction."""
from lockstep import SPAN_MS, Step, error_codes, wait_until
from topics import Topics
from wire import CONTROL, TRANSACTIONAL

NEVER_COMPACTED = {"min.compaction.lag.ms": str(10**10)}  # the brokers would compact at different times


def consume(broker, topic, index, isolation):
    """The records that a consumer receives from the start of a partition, and its final position."""
    wanted = [{"Name": topic, "Partitions": [{"PartitionIndex": index, "Timestamp": -2}]}]
    position = broker.call("ListOffsets", 2, {"ReplicaId": -1, "Topics": wanted})["Topics"][0]["Partitions"][0][
        "Offset"
    ]
    records = []
    while True:
        wanted = [
            {"Topic": topic, "Partitions": [{"Partition": index, "FetchOffset": position, "PartitionMaxBytes": 9999}]}
        ]
        found = broker.call("Fetch", 12, {"IsolationLevel": isolation, "Topics": wanted})["Responses"][0]
        if not found["Records"]:
            return {"Records": records, "Position": position}
        pending, aborted = found["AbortedTransactions"] or [], set()
        for batch in found["Records"]:
            last = batch["BaseOffset"] + batch["LastOffsetDelta"]
            while pending and pending[0]["FirstOffset"] <= last:
                aborted.add(pending.pop(0)["ProducerId"])
            if batch["Attributes"] & CONTROL:
                if any(marker["Key"][3] == 0 for marker in batch["Entries"]):
                    aborted.discard(batch["ProducerId"])
            elif not (batch["Attributes"] & TRANSACTIONAL and batch["ProducerId"] in aborted):
                records += [record for record in batch["Entries"] if record["Offset"] >= position]
            position = last + 1


class Records:
    codecs = range(5)
    keys = [None, b"", b"a", b"b", b"c", b"d"]

    def __init__(self, both):
        self.both, self.random, self.topics = both, both.random, Topics(both)
        self.ends = {}  # the approximate end offset of each partition
        self.producers = []  # idempotent ones
        self.create_topics()
        self.operations = {self.produce: 8, self.produce_idempotent: 10, self.produce_invalid: 2, self.fetch: 10}
        self.operations |= {self.list_offsets: 8, self.delete_records: 2, self.change_topic: 1, self.leader_epoch: 1}

    def create_topics(self):
        for name in "ab":
            self.topics.create(self.both.prefix + name, self.random.randint(1, 2), NEVER_COMPACTED)

    def batch(self, attributes=0, **header):
        pick, records = self.random.choice, []
        for _ in range(self.random.randint(1, 4)):
            value = pick([None, b"", b"v%d" % self.random.randrange(1000), b"x" * self.random.randrange(100)])
            headers = pick([[], [], [(b"h", b"1"), (b"h", None)]])
            records.append((self.random.randrange(SPAN_MS // 1000) * 1000, pick(self.keys), value, headers))
        return {"Attributes": attributes | pick(self.codecs), "Records": records, **header}

    def send_batches(self, place, batches, version=None, **request):
        """The response for that partition."""
        if version is None:  # zstd needs version 7
            version = self.both.version("Produce", 7 if any(b["Attributes"] & 7 == 4 for b in batches) else 3)
        data = [{"Name": place[0], "PartitionData": [{"Index": place[1], "Records": batches}]}]
        request = {"Acks": self.random.choice([-1, 1]), "TimeoutMs": 60_000, "TopicData": data, **request}
        response = self.both.call("Produce", request, version)["Responses"][0]["PartitionResponses"][0]
        if response["ErrorCode"] == 0:
            self.ends[place] = max(self.ends.get(place, 0), response["BaseOffset"] + len(batches[0]["Records"]))
        return response

    def produce(self):
        self.send_batches(self.topics.any_partition(), [self.batch()])

    def produce_invalid(self):
        place = self.topics.partition()
        headers = [{"CrcError": 1}, {"LastOffsetDelta": 7}, {"MaxTimestamp": 0}, {"attributes": CONTROL}]
        headers += [{"BaseOffset": 5}, {"attributes": 8}, {"attributes": TRANSACTIONAL}]
        if self.producers:
            headers.append({**self.producers[0]["id"], "BaseSequence": -1})
        small = [(1000, b"a", b"1", []), (2000, b"b", b"2", [])]  # so that no size limit rejects it first
        requests = [([self.batch(**header, Records=small)], {}) for header in headers]
        requests += [([self.batch(Records=small)] * 2, {}), ([self.batch()], {"Acks": 2})]
        batches, request = self.random.choice(requests)
        self.send_batches(place, batches, **request)

    def produce_idempotent(self):
        if len(self.producers) < 2 or self.random.random() < 0.03:
            request = {"TransactionalId": None, **self.random.choice([{}] + [one["id"] for one in self.producers])}
            response = self.both.call("InitProducerId", request)
            self.producers.append({"id": {key: response[key] for key in ("ProducerId", "ProducerEpoch")}, "sent": {}})
        producer, place = self.random.choice(self.producers), self.topics.partition()
        sent, roll = producer["sent"].setdefault(place, []), self.random.random()
        if roll < 0.04:  # clients bump the epoch themselves after an error
            producer["id"]["ProducerEpoch"] += 1
            producer["sent"] = {}
        elif roll < 0.25 and sent:  # a retry
            self.send_batches(place, [self.random.choice(sent[-7:])])
        else:
            sequence = sent[-1]["BaseSequence"] + len(sent[-1]["Records"]) if sent else 0
            batch = self.batch(**producer["id"], BaseSequence=sequence)
            if roll > 0.9:
                batch["BaseSequence"] = max(0, sequence + self.random.choice([-1, 1, 50]))
            elif roll > 0.85:
                batch["ProducerEpoch"] = max(0, batch["ProducerEpoch"] - 1)
            if self.send_batches(place, [batch])["ErrorCode"] == 0:
                sent.append(batch)

    def offset(self, place):
        return self.random.choice([0, self.random.randint(-2, self.ends.get(place, 0) + 2), self.ends.get(place, 0)])

    def epoch(self):
        return self.random.choice([-1] * 8 + ["current epoch"] * 8 + [1000])

    def fetch(self):
        places = sorted({self.topics.any_partition() for _ in range(self.random.choice([1, 1, 3]))})
        limited, topics = len(places) == 1, {}
        for place in places:
            size = self.random.choice([1, 300, 10**6]) if limited else 10**6
            wanted = {"FetchOffset": self.offset(place), "PartitionMaxBytes": size, "CurrentLeaderEpoch": self.epoch()}
            topics.setdefault(place[0], []).append({"Partition": place[1], **wanted})
        request = {
            "IsolationLevel": self.random.randrange(2),
            "MaxBytes": self.random.choice([200, 10**6][not limited :]),
        }
        self.both.call("Fetch", {**request, "Topics": [{"Topic": t, "Partitions": p} for t, p in topics.items()]})

    def list_offsets(self):
        (name, index), isolation = self.topics.any_partition(), self.random.randrange(2)
        time_ms = self.random.choice([-1, -2, -3] + [self.random.randrange(SPAN_MS // 500) * 500] * 4)
        version = self.both.version("ListOffsets", 7 if time_ms == -3 else 2 * isolation)
        partition = {"PartitionIndex": index, "Timestamp": time_ms, "CurrentLeaderEpoch": self.epoch()}
        request = {"ReplicaId": -1, "IsolationLevel": isolation, "Topics": [{"Name": name, "Partitions": [partition]}]}
        self.both.call(
            "ListOffsets", request, version, readable=lambda: consume(self.both.kafka, name, index, isolation)
        )

    def leader_epoch(self):
        name, index = self.topics.any_partition()
        partition = {"Partition": index, "CurrentLeaderEpoch": self.epoch(), "LeaderEpoch": 0}
        self.both.call(
            "OffsetForLeaderEpoch", {"ReplicaId": -1, "Topics": [{"Topic": name, "Partitions": [partition]}]}
        )

    def delete_records(self):
        place = self.topics.any_partition()
        partition = {"PartitionIndex": place[1], "Offset": self.offset(place) // self.random.choice([1, 3])}
        self.both.call(
            "DeleteRecords", {"Topics": [{"Name": place[0], "Partitions": [partition]}], "TimeoutMs": 60_000}
        )

    def change_topic(self):
        name, roll = self.topics.partition()[0], self.random.random()
        if roll < 0.15:
            self.topics.delete(name)
            self.fetch_all([(name, 0)])
            self.topics.create(name, 1, NEVER_COMPACTED)
            self.ends = {place: end for place, end in self.ends.items() if place[0] != name}
        elif roll < 0.3:
            self.topics.grow(name, self.topics.counts[name] + 1)
        else:
            settings = [
                ("cleanup.policy", "compact"),
                ("cleanup.policy", "compact,delete"),
                ("max.message.bytes", "200"),
            ]
            settings += [("message.timestamp.type", "LogAppendTime"), ("message.timestamp.before.max.ms", "60000")]
            chosen = [*self.random.sample(settings[1:] if roll < 0.6 else settings[:1] + settings[2:], 2)]
            configs = [{"Name": key, "Value": value} for key, value in [*chosen, *NEVER_COMPACTED.items()]]
            self.topics.alter(name, configs, "AlterConfigs")

    def fetch_all(self, places, isolations=(0, 1)):
        for place in places:
            if place[0] not in self.topics.counts:
                wanted = [{"Topic": place[0], "Partitions": [{"Partition": 0, "PartitionMaxBytes": 100}]}]
                assert error_codes(self.both.call("Fetch", {"Topics": wanted}))
                continue
            for isolation in isolations:
                self.both.log.append(f"consume {place} with isolation level {isolation}")
                found = [consume(broker, *place, isolation) for broker in self.both.brokers]
                self.both.compare(Step("consume", isolation, {}), *found)

    def places(self):
        return [(name, index) for name, count in self.topics.counts.items() for index in range(count)]

    def finish(self):
        self.fetch_all(self.places())


class Compaction:
    """Mixed into a scenario that writes. The brokers compact at different times, so only the result is compared."""

    codecs = range(2)  # the test cannot decompress what the brokers compress with the other codecs
    keys = [b"k%d" % number for number in range(12)]

    def create_topics(self):
        settings = {"cleanup.policy": "compact", "min.cleanable.dirty.ratio": "0.0", "segment.ms": "1"}
        for name, kind in (("a", "CreateTime"), ("b", "LogAppendTime")):
            self.topics.create(self.both.prefix + name, 1, {**settings, "message.timestamp.type": kind})

    def close_segments(self):
        """Kafka never compacts its last segment. A record with a later timestamp starts a new one."""
        self.topics.settle()  # takes more than segment.ms
        for place in self.places():
            self.send_batches(place, [{"Attributes": 0, "Records": [(86_400_000, b"last", b"", [])]}])

    def verify(self):
        def is_compacted(broker, place):
            keys = [record["Key"] for record in consume(broker, *place, 1)["Records"]]
            return len(keys) == len(set(keys))

        for place in self.places():
            for broker in self.both.brokers:
                wait_until(f"{place} is compacted", lambda: is_compacted(broker, place))
        self.fetch_all(self.places(), [1])
