"""Topic administration: creation, partitions, settings, metadata and deletion."""
from lockstep import error_codes, wait_until

TOPIC = 2  # the resource type
SET, DELETE, APPEND, SUBTRACT = range(4)
# Valid values first, then invalid ones.
SETTINGS = {
    "cleanup.policy": (["compact", "delete", "compact,delete", "delete, compact"], ["none", "Compact"]),
    "retention.ms": (["-1", "86400000", " 7200000 "], ["-2", "1h", ""]),
    "retention.bytes": (["-1", "1000000"], ["1.5"]),
    "max.message.bytes": (["0", "1000"], ["-2"]),
    "delete.retention.ms": (["0", "1000"], ["-2"]),
    "min.cleanable.dirty.ratio": (["0.1", "1.0"], ["1.5", "half"]),
    "min.compaction.lag.ms": (["0", "5000"], ["-1"]),
    "max.compaction.lag.ms": (["1000", "9000"], ["0"]),
    "message.timestamp.type": (["CreateTime", "LogAppendTime"], ["createtime"]),
    "message.timestamp.before.max.ms": (["0", "60000"], ["-1"]),
    "compression.type": (["producer", "zstd", "uncompressed"], ["none"]),
    "compression.gzip.level": (["-1", "9"], ["10"]),
    "min.insync.replicas": (["1", "2"], ["0"]),
    "segment.bytes": (["1048576"], ["13"]),
    "segment.ms": (["600000"], ["0"]),
    "preallocate": (["false", "FALSE"], ["no"]),
    "no.such.setting": ([], ["1"]),
}


class Topics:
    """The topics of a sequence, with their partition counts."""

    def __init__(self, both):
        self.both, self.random, self.counts = both, both.random, {}

    def create(self, name, partitions, settings):
        configs = [{"Name": key, "Value": value} for key, value in settings.items()]
        topic = {"Name": name, "NumPartitions": partitions, "ReplicationFactor": 1, "Configs": configs}
        self.send_create([topic], False)
        for broker in self.both.brokers:
            found = broker.call("Metadata", 12, {"Topics": [{"Name": name}]})["Topics"][0]
            broker.ids["current epoch"] = found["Partitions"][0]["LeaderEpoch"]

    def send_create(self, topics, validate_only):
        response = self.both.call("CreateTopics", {"Topics": topics, "validateOnly": validate_only})
        for created in response["Topics"]:
            if created["ErrorCode"] == 0 and not validate_only:
                wanted = next(one for one in topics if one["Name"] == created["Name"])
                self.counts[created["Name"]] = max(wanted["NumPartitions"], len(wanted.get("Assignments", [])), 1)
        self.settle()

    def delete(self, name):
        version = self.both.version("DeleteTopics")
        reference = {"Name": name}
        if version >= 6 and name in self.counts and self.random.random() < 0.5:
            found = self.both.call("Metadata", {"Topics": [reference], "AllowAutoTopicCreation": False}, 12)
            reference = {"TopicId": found["Topics"][0]["TopicId"]}
        self.both.call("DeleteTopics", {"TopicNames": [name], "Topics": [reference], "TimeoutMs": 60_000}, version)
        self.counts.pop(name, None)
        self.settle()

    def grow(self, name, count, validate_only=False):
        topics = [{"Name": name, "Count": count, "Assignments": None}]
        request = {"Topics": topics, "TimeoutMs": 60_000, "ValidateOnly": validate_only}
        if not error_codes(self.both.call("CreatePartitions", request)) and not validate_only:
            self.counts[name] = count
        self.settle()

    def alter(self, name, configs, api="IncrementalAlterConfigs", validate_only=False):
        resource = {"ResourceType": TOPIC, "ResourceName": name, "Configs": configs}
        self.both.call(api, {"Resources": [resource], "ValidateOnly": validate_only})
        self.settle()

    def settle(self):
        """Kafka's controller answers before its broker has applied a change.

        The broker applies changes in order, and shows each one before it has finished applying it. So when the second of
        two later changes is visible, the earlier change is complete.
        """
        kafka = self.both.kafka
        resource = {"ResourceType": 4, "ResourceName": "", "ConfigurationKeys": ["max.connections"]}

        def current():
            configs = kafka.call("DescribeConfigs", 1, {"Resources": [resource]})["Results"][0]["Configs"]
            return configs[0]["Value"] if configs else "1000000"

        for _ in range(2):
            value = str(int(current()) + 1)
            configs = [{"Name": "max.connections", "Value": value}]
            kafka.call("IncrementalAlterConfigs", 0, {"Resources": [{**resource, "Configs": configs}]})
            wait_until("Kafka has applied its metadata", lambda: current() == value)

    def partition(self):
        return self.random.choice([(name, index) for name, count in self.counts.items() for index in range(count)])

    def any_partition(self):
        """Sometimes one that does not exist."""
        name, index = self.partition()
        return self.random.choice([(name, index)] * 18 + [(name, 99), (self.both.prefix + "missing", 0)])


class Administration:
    def __init__(self, both):
        self.both, self.random, self.topics = both, both.random, Topics(both)
        self.operations = {self.create: 5, self.delete: 1, self.grow: 2, self.alter: 6, self.describe: 4, self.list: 3}

    def name(self):
        return self.both.prefix + self.random.choice("aabbc")

    def configs(self):
        out = []
        for name in self.random.sample(sorted(SETTINGS), self.random.randrange(3)):
            valid, invalid = SETTINGS[name]
            values = valid if valid and self.random.random() < 0.8 else invalid + [None]
            out.append({"Name": name, "Value": self.random.choice(values)})
        return out

    def create(self):
        topic = {"Name": self.name(), "NumPartitions": self.random.choice([-1, 1, 3]), "ReplicationFactor": -1}
        topic["Configs"] = self.configs()
        placed = [{"PartitionIndex": index, "BrokerIds": [1]} for index in range(2)]
        variants = [
            {"Name": self.random.choice(["", ".", "a b", "x" * 250])},
            {"NumPartitions": self.random.choice([0, -2])},
            {"ReplicationFactor": self.random.choice([0, 1, 2])},
            {"Assignments": placed},
            {"Assignments": placed[1:], "NumPartitions": -1},
        ]
        topic.update(self.random.choice(variants + [{}] * 6))
        self.topics.send_create([topic] * self.random.choice([1] * 12 + [2]), self.random.random() < 0.15)

    def delete(self):
        self.topics.delete(self.name())

    def grow(self):
        self.topics.grow(self.name(), self.random.randrange(6), self.random.random() < 0.2)

    def alter(self):
        api, configs = self.random.choice(["AlterConfigs", "IncrementalAlterConfigs"]), self.configs()
        if api == "IncrementalAlterConfigs":
            configs = [{**one, "ConfigOperation": self.random.choice([SET] * 5 + [DELETE, APPEND])} for one in configs]
            if self.random.random() < 0.3:
                value, operation = self.random.choice(["compact", "delete"]), self.random.choice([APPEND, SUBTRACT])
                configs = [{"Name": "cleanup.policy", "Value": value, "ConfigOperation": operation}]
        name = self.name()
        self.topics.alter(name, configs, api, self.random.random() < 0.15)
        self.describe(name)

    def describe(self, name=None):
        keys = self.random.choice([None, None, [], self.random.sample(sorted(SETTINGS), 3)])
        resource = {"ResourceType": TOPIC, "ResourceName": name or self.name(), "ConfigurationKeys": keys}
        self.both.call("DescribeConfigs", {"Resources": [resource], "IncludeSynonyms": self.random.random() < 0.3})

    def list(self):
        names = [self.name(), self.random.choice([self.name(), "a b"])]
        request = {"Topics": [{"Name": name} for name in names], "AllowAutoTopicCreation": False}
        exist = all(name in self.topics.counts for name in names)  # older versions create topics
        self.both.call("Metadata", request, self.both.version("Metadata", 0 if exist else 4))
