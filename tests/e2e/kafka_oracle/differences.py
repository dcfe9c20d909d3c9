"""Every intended difference between Belfry and Apache Kafka. Anything else that differs fails the test.

`documented` is a phrase of docs/reference/compatibility.md, and the test fails if that page loses it.
"""
from dataclasses import dataclass
from typing import Callable

# Defaults that differ. Kafka is started with Belfry's values.
KAFKA_SETTINGS = {
    "message.max.bytes": 8 << 20,
    "log.message.timestamp.after.max.ms": 2**63 - 1,
}
# Requests after which the brokers' states differ. The scenarios do not send them.
AVOIDED = [
    "no transaction marker",  # scenarios write to every partition of a transaction before it ends
    "does not recompress",  # compression.type is set only on topics without records
    "does not abort its successor",  # InitProducerId names an old epoch only between transactions
    "without members and offsets",  # the group always has an offset
    "empty group ID",  # no offsets are committed for it
    "more values than Kafka",  # for four topic settings
    "Retention counts from",  # no record expires during the test
]


@dataclass
class Difference:
    documented: str
    apis: list
    reconcile: Callable  # (step, Kafka's response, Belfry's response): removes the difference from the responses


DIFFERENCES = []


def intended(documented, *apis):
    return lambda reconcile: DIFFERENCES.append(Difference(documented, apis, reconcile))


def structs(value):
    """All dictionaries in a message, outermost first."""
    if isinstance(value, dict):
        yield value
    for one in list(value.values()) if isinstance(value, dict) else value if isinstance(value, list) else []:
        yield from structs(one)


def drop(names, *responses, when=lambda _: True):
    for one in structs(list(responses)):
        if when(one):
            for name in names.split():
                one.pop(name, None)


@intended("leader epoch", "Metadata")
def _(step, kafka, belfry):
    drop("LeaderEpoch", kafka, belfry)


@intended("reports no synonyms", "DescribeConfigs", "CreateTopics")
def _(step, kafka, belfry):
    drop("Synonyms", kafka, belfry)
    for one in structs(kafka):
        if one.get("ConfigSource") in (2, 3, 4):  # inherited from the broker
            one["ConfigSource"] = 5


@intended("surrounding spaces", "CreateTopics")
def _(step, kafka, belfry):
    for one in structs(kafka):
        if isinstance(one.get("Value"), str):
            one["Value"] = ",".join(item.strip() for item in one["Value"].split(","))


@intended("no log start offset", "Produce")
def _(step, kafka, belfry):
    drop("LogStartOffset RecordErrors", kafka, belfry, when=lambda one: one.get("ErrorCode"))


@intended("append time only", "Produce")
def _(step, kafka, belfry):
    for one in structs(kafka):
        if isinstance(one.get("LogAppendTimeMs"), int):  # for a duplicate, Kafka returns the producer's timestamp
            one["LogAppendTimeMs"] = -1


@intended("skips transaction markers", "ListOffsets")
def _(step, kafka, belfry):
    time_ms, found = step.request["Topics"][0]["Partitions"][0]["Timestamp"], kafka["Topics"][0]["Partitions"][0]
    if found["ErrorCode"] or time_ms in (-1, -2) or kafka == belfry:
        return
    records = step.facts["readable"]()["Records"]
    if found["Offset"] not in [record["Offset"] for record in records]:
        times = [2**62 if record["Timestamp"] == "clock" else record["Timestamp"] for record in records]
        least = max(times, default=0) if time_ms == -3 else time_ms
        matches = [record for record, own in zip(records, times) if own >= least] + [{"Offset": -1, "Timestamp": -1}]
        found.update(Offset=matches[0]["Offset"], Timestamp=matches[0]["Timestamp"])
        drop("LeaderEpoch", kafka, belfry)


@intended("`__consumer_offsets`", "DescribeTransactions")
def _(step, kafka, belfry):
    for one in kafka["TransactionStates"]:
        one["Topics"] = [topic for topic in one["Topics"] if topic["Topic"] != "__consumer_offsets"]


@intended("no coordinator epoch", "DescribeProducers")
def _(step, kafka, belfry):
    drop("CoordinatorEpoch LastTimestamp", kafka, belfry)


@intended("`UNKNOWN_MEMBER_ID` instead of `ILLEGAL_GENERATION`", "OffsetCommit")
def _(step, kafka, belfry):
    for one in structs(kafka):
        if step.facts.get("is_unknown_group") and one.get("ErrorCode") == 22:
            one["ErrorCode"] = 25


@intended("static leader", "JoinGroup")
def _(step, kafka, belfry):
    if step.facts.get("is_restarted_leader") and kafka["Leader"] != kafka["MemberId"]:
        kafka["Leader"] = kafka["MemberId"]
        drop("Members", kafka, belfry)


@intended("reports the missing key", "Produce")
def _(step, kafka, belfry):
    keys = [record[1] for one in structs(step.request) if "Attributes" in one for record in one["Records"]]
    ours, theirs = (response["Responses"][0]["PartitionResponses"][0] for response in (belfry, kafka))
    if (theirs["ErrorCode"], ours["ErrorCode"]) == (32, 87) and None in keys:
        theirs["ErrorCode"] = 87


@intended("fewer batches", "Fetch")
def _(step, kafka, belfry):
    is_limited = any(
        one.get(key, 10**6) < 10**6 for one in structs(step.request) for key in one if "MaxBytes" in key
    )
    for theirs, ours in zip(kafka["Responses"], belfry["Responses"]):
        if is_limited and 0 < len(ours["Records"]) == len(theirs["Records"]) - 1:
            last = theirs["Records"].pop()["BaseOffset"]
            theirs["AbortedTransactions"] = [one for one in theirs["AbortedTransactions"] if one["FirstOffset"] < last]
