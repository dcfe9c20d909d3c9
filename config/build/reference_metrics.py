"""Finds Belfry's own metrics in the C++ sources. A running server does not expose families that have no series yet."""
import re
from collections.abc import Iterator
from pathlib import Path
from typing import NamedTuple


class Metric(NamedTuple):
    type: str
    labels: list[str]
    help: str


TYPES = {
    "Counter": "counter",
    "CounterFamily": "counter",
    "Gauge": "gauge",
    "KafkaFamily": "gauge",
    "gauge": "gauge",
    "Timing": "histogram",
}
STRING = r'"(?:[^"\\\n]|\\.)*"'
# `Type variable{"name", "help"`, or the same arguments in a member initializer or a call
DECLARATION = re.compile(
    rf'(?:\b(\w+) )?\b(\w+)(?:>| =\s+)?[({{]\s*"((?:belfry|process|kafka)_\w+)",\s*((?:{STRING}\s*)+)'
)
# STORED describes the gauges without a declaration, most of which are written directly to a store.
STORED_NAME = re.compile(
    r'(?:(?<!\)\.)\bset\([^";]*"(?=belfry_)|= "(?=belfry_(?:anomaly|forecast|health|monitor)_))(\w+)"'
)
AGENT = "agent agent_id host site"
STORED = {
    "belfry_agent_backlog_records": (AGENT, "Forwarding backlog: WAL records with `--listen`, otherwise samples."),
    "belfry_agent_blocked_seconds": (AGENT, "Age of the backlog while the agent reports an error."),
    "belfry_agent_clock_skew_seconds": (AGENT, "How far the agent's clock is ahead of the server's."),
    "belfry_agent_duplicate_name": (AGENT + " address", "1 while another running host has the agent's name."),
    "belfry_agent_key_invalid": (AGENT, "1 while the agent is silent and its last key is expired or revoked."),
    "belfry_agent_outdated": (AGENT, "1 if the agent's version is older than the server's."),
    "belfry_agent_rejected_items": (AGENT + " reason", "Rejected items, until five minutes pass without one."),
    "belfry_agent_up": (AGENT, "1 while the agent sends heartbeats, and 0 while it is silent."),
    "belfry_anomaly_expected": ("monitor", "Expected value of a series."),
    "belfry_anomaly_level": ("monitor", "0: normal; 1: weak anomaly; 2: strong anomaly; -1: the model is warming up."),
    "belfry_anomaly_lower": ("monitor", "Lower bound of the normal range."),
    "belfry_anomaly_score": ("monitor", "Size of the deviation; 1 is the threshold for a strong anomaly."),
    "belfry_anomaly_upper": ("monitor", "Upper bound of the normal range."),
    "belfry_exception_new": (
        "service service_namespace environment type group",
        "For 15 minutes, 1 for a new error group and 2 for a returning one.",
    ),
    "belfry_forecast_seconds_until": ("monitor", "Time until a series reaches its monitor's `forecast` threshold."),
    "belfry_health_level": ("check host", "Result of a health check: 0 OK, 1 notice, 2 warning (alarm), 3 error."),
    "belfry_monitor_certificate_days": ("monitor location", "Days until the certificate expires."),
    "belfry_monitor_certificate_expiry_seconds": ("monitor", "Unix time at which the earliest certificate expires."),
    "belfry_monitor_duration_seconds": ("monitor location", "Duration of the latest check, if it succeeded."),
    "belfry_monitor_location_up": ("monitor location", "1 if the target is up from this location, otherwise 0."),
    "belfry_monitor_results": ("monitor result", "Checks and pings since the previous sample."),
    "belfry_monitor_unknown": ("monitor", "1 while no location has a result."),
    "belfry_monitor_up": ("monitor type", "1 if the uptime monitor is up, otherwise 0."),
    "belfry_schedule_alarm_rows": ("schedule", "Rows displayed by a scheduled script that has `alarm` set."),
    "belfry_schedule_failing": ("schedule", "1 while windows are retried or skipped."),
    "belfry_schedule_lag_seconds": ("schedule", "How far the schedule is behind."),
}
# A KafkaFamily gets its labels where it is written.
KAFKA_LABELS = {
    "kafka_consumergroup_current_offset": "consumergroup topic partition",
    "kafka_consumergroup_current_offset_sum": "consumergroup topic",
    "kafka_consumergroup_lag": "consumergroup topic partition",
    "kafka_consumergroup_lag_sum": "consumergroup topic",
    "kafka_consumergroup_members": "consumergroup",
    "kafka_topic_partition_current_offset": "topic partition",
    "kafka_topic_partition_oldest_offset": "topic partition",
    "kafka_topic_partitions": "topic",
}


def remaining_arguments(text: str, start: int) -> str:
    """The text from `start` to the bracket that closes the enclosing call."""
    depth = 1
    for token in re.compile(STRING + r"|[(){}]").finditer(text, start):
        depth += (token[0] in "({") - (token[0] in ")}")
        if depth == 0:
            return text[start : token.start()]
    raise ValueError("unbalanced brackets")


def declared_metrics(text: str, member_types: dict[str, str]) -> Iterator[tuple[str, Metric]]:
    for match in DECLARATION.finditer(text):
        before, variable, name, strings = match.groups()
        cpp_type = next((word for word in (before, variable) if word in TYPES), member_types.get(variable))
        if not cpp_type:
            continue
        arguments = remaining_arguments(text, match.end())
        if cpp_type == "KafkaFamily":
            labels = KAFKA_LABELS[name].split()
        else:
            labels = re.findall(r'"(\w+)"' if cpp_type == "CounterFamily" else r'\{"(\w+)",', arguments)
        description = "".join(re.sub(r"\\(.)", r"\1", part[1:-1]) for part in re.findall(STRING, strings))
        kind = "counter" if "CounterKind::counter" in arguments else TYPES[cpp_type]
        yield name, Metric(kind, labels, description.removesuffix(".") + ".")


def find_metrics(root: Path) -> dict[str, Metric]:
    """{name: Metric} for the source tree at `root`."""
    paths = sorted(path for path in (root / "src").rglob("*") if path.suffix in (".h", ".cpp"))
    texts = [path.read_text(encoding="utf-8") for path in paths]
    members = re.findall(r" (Counter|CounterFamily|Gauge|Timing) (\w+);", "\n".join(texts))
    member_types = {variable: cpp_type for cpp_type, variable in members}
    metrics: dict[str, Metric] = {}
    stored = set()
    for text in texts:
        if re.search(r'"(belfry|process|kafka)_', text):
            stored.update(STORED_NAME.findall(text))
            for name, metric in declared_metrics(text, member_types):
                metrics.setdefault(name, metric)
    if differing := (stored - metrics.keys()) ^ STORED.keys():
        raise SystemExit(f"{__file__}: STORED and the sources disagree on {', '.join(sorted(differing))}")
    return metrics | {name: Metric("gauge", labels.split(), text) for name, (labels, text) in STORED.items()}
