"""Sends each request to both brokers, normalizes the responses and compares them."""
import copy
import time
from dataclasses import dataclass, field

from differences import DIFFERENCES, structs
from harness import Failure, check, until
from wire import Connection, encode_batch, in_range

WAIT_S = 120
# Records get timestamps in [0, SPAN_MS) relative to START_MS. Later timestamps come from a broker's clock.
START_MS, SPAN_MS = int(time.time() - 3600) * 1000, 100_000
# IDs that a broker chooses are replaced by aliases such as "producer#1", in the order of their first appearance.
ALIASED = {"ProducerId": "producer", "MemberId": "member", "Leader": "member", "TopicId": "topic"}
TIMES = "Timestamp BaseTimestamp MaxTimestamp LogAppendTimeMs LastTimestamp TransactionStartTimeMs".split()
IGNORED = "ErrorMessage ThrottleTimeMs Port ClusterId ClientHost Documentation".split()
# The protocol leaves the order of lists open, so they are sorted by these fields.
SORT_KEYS = """BaseOffset Offset FirstOffset Name Topic ResourceName PartitionIndex Partition Index GroupId MemberId
TransactionalId ProducerId ConfigOperation""".split()


class Diverged(Failure):
    """The brokers answered a request differently, so their states may differ from here on."""


@dataclass
class Step:
    api: str
    version: int
    request: dict
    facts: dict = field(default_factory=dict)  # what the scenario knows, for the rules in differences.py


class Broker:
    """One broker's connections and aliases during one sequence."""

    def __init__(self, definitions, port, password=None):
        self.definitions, self.port, self.password = definitions, port, password
        self.connections, self.aliases, self.ids = {}, {}, {}

    def connection(self, name="main"):
        if name not in self.connections:
            self.connections[name] = made = Connection(self.definitions, self.port)
            if self.password:
                made.call("SaslHandshake", 1, {"Mechanism": "PLAIN"})
                response = made.call("SaslAuthenticate", 1, {"AuthBytes": f"\0any\0{self.password}".encode()})
                check(response["ErrorCode"] == 0, f"authentication failed: {response}")
        return self.connections[name]

    def close(self):
        for connection in self.connections.values():
            connection.socket.close()
        self.connections = {}

    def resolve(self, value, name=""):
        if isinstance(value, dict):
            return {key: self.resolve(one, key) for key, one in value.items()}
        if name == "Records" and isinstance(value[0], dict):
            return b"".join(encode_batch(self.resolve(batch)) for batch in value)
        if name == "Records":
            return [(START_MS + time_ms, *rest) for time_ms, *rest in value]
        if isinstance(value, list):
            return [self.resolve(one, name) for one in value]
        if name in TIMES:
            return START_MS + value if value >= 0 else value
        return self.ids.get(value, value) if isinstance(value, str) else value

    def normalize(self, value, name=""):
        if isinstance(value, dict) and "AbortedTransactions" in value:  # later ones are optional
            last = max((batch["BaseOffset"] for batch in value["Records"]), default=-1)
            aborted = [one for one in value["AbortedTransactions"] or [] if one["FirstOffset"] <= last]
            value = {**value, "AbortedTransactions": aborted}
        if isinstance(value, dict):
            return {key: self.normalize(one, key) for key, one in value.items() if key not in IGNORED}
        if name == "Responses" and value and "Topic" in value[0]:  # Kafka lists failed partitions separately
            value = [{"Topic": topic["Topic"], **one} for topic in value for one in topic["Partitions"]]
        if isinstance(value, list) and name != "Headers":
            return sorted((self.normalize(one, name) for one in value), key=sort_key)
        if name in ALIASED and value not in (-1, 0, "", "stranger", bytes(16)):
            kind = ALIASED[name]
            count = sum(known == kind for known, _ in self.aliases)
            alias = self.aliases.setdefault((kind, value), f"{kind}#{count + 1}")
            self.ids[alias] = value
            return alias
        if name in TIMES and value >= START_MS:
            return value - START_MS if value < START_MS + SPAN_MS else "clock"
        return value

    def send(self, step, connection="main"):
        self.connection(connection).send(step.api, step.version, self.resolve(step.request))

    def receive(self, step, connection="main"):
        return self.normalize(self.connection(connection).receive(step.api, step.version))

    def call(self, api, version, request):
        step = Step(api, version, request)
        self.send(step)
        return self.receive(step)


def sort_key(value):
    values = [value.get(key) for key in SORT_KEYS] if isinstance(value, dict) else [value]
    return [f"{one:20}" if isinstance(one, int) else str(one) for one in values]


def error_codes(response):
    return [one[key] for one in structs(response) for key in one if key.endswith("ErrorCode") and one[key]]


def mismatches(kafka, belfry, path=""):
    if isinstance(kafka, dict) and isinstance(belfry, dict) and kafka.keys() == belfry.keys():
        return [found for key in kafka for found in mismatches(kafka[key], belfry[key], f"{path}.{key}")]
    if isinstance(kafka, list) and isinstance(belfry, list) and len(kafka) == len(belfry):
        return [found for i, pair in enumerate(zip(kafka, belfry)) for found in mismatches(*pair, f"{path}[{i}]")]
    return [] if kafka == belfry else [f"{path}: Kafka {kafka!r:.1000}, Belfry {belfry!r:.1000}"]


def wait_until(what, condition):
    until(what, condition, WAIT_S)


class Lockstep:
    def __init__(self, kafka, belfry, random, prefix):
        self.kafka, self.belfry, self.brokers = kafka, belfry, (kafka, belfry)
        self.random, self.prefix = random, prefix  # all names in a sequence start with the prefix
        self.log, self.outcomes = [], set()
        advertised = belfry.connection().call("ApiVersions", 0, {})["ApiKeys"]
        self.supported = {one["ApiKey"]: range(one["MinVersion"], one["MaxVersion"] + 1) for one in advertised}

    def version(self, api, low=0, high=99):
        """A random version that both brokers support."""
        definition = self.kafka.definitions[api + "Request"]
        both = [v for v in self.supported[definition["apiKey"]] if in_range(definition["validVersions"], v)]
        return self.random.choice([v for v in both if low <= v <= high])

    def send(self, api, request, version=None, connection="main", **facts):
        step = Step(api, self.version(api) if version is None else version, request, facts)
        self.log.append(f"{api} v{step.version} {request}")
        for broker in self.brokers:
            broker.send(step, connection)
        return step

    def receive(self, step, connection="main"):
        """Kafka's response, once it is known to equal Belfry's."""
        return self.compare(step, *(broker.receive(step, connection) for broker in self.brokers))

    def call(self, api, request, version=None, **facts):
        return self.receive(self.send(api, request, version, **facts))

    def compare(self, step, kafka, belfry):
        for one in (*structs(kafka), *structs(belfry)):  # listings include the names of other sequences
            for key, name in (("Groups", "GroupId"), ("TransactionStates", "TransactionalId")):
                if step.api.startswith("List") and key in one:
                    one[key] = [entry for entry in one[key] if entry[name].startswith(self.prefix)]
        expected = copy.deepcopy(kafka)
        for difference in DIFFERENCES:
            if step.api in difference.apis:
                difference.reconcile(step, expected, belfry)
        self.log.append(f"    {step.api} -> {kafka!r:.400}")
        self.outcomes |= {(step.api, code) for code in error_codes(kafka) or [0]}
        if found := mismatches(expected, belfry):
            raise Diverged(f"{step.api} v{step.version}\n" + "\n".join(found[:12]))
        return kafka

    def wait(self, what, api, version, request, condition):
        """Polls both brokers without comparing, for what Kafka or Belfry completes in the background."""
        for broker in self.brokers:
            wait_until(what, lambda: condition(broker.call(api, version, request)))
