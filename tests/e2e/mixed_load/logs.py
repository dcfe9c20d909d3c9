"""Loki push, OTLP log ingestion, LogQL and log deletion."""
import random
import time

from harness import check

from .clients import Workload, check_none_lost

LOKI = "/loki/api/v1/"
LINES_PER_REQUEST = 10
PAGE_LINES = 5000
LOGQL = [
    '{service_name=~".+"} |= "error"',
    '{service_name="loki"} | logfmt | took > 10ms | line_format "{{.id}}"',
    '{service_name="otlp"} |~ "id=\\\\d+-3"',
    '{service_name="doomed"}',
    'sum by (service_name) (count_over_time({service_name=~".+"}[10s]))',
    'quantile_over_time(0.9, {service_name="loki"} | logfmt | unwrap duration(took) [10s]) by (shard)',
]
LISTS = ["labels", "label/shard/values", "series", "index/stats", "index/volume", "patterns", "detected_fields"]


def new_lines(i):
    """Returns [(time in ns, text)]."""
    now_ns = time.time_ns()
    return [
        (str(now_ns + n), f"level={'info' if n else 'error'} id={i}-{n} took={(i + n) % 30}ms")
        for n in range(LINES_PER_REQUEST)
    ]


class Logs(Workload):
    def __init__(self, clients):
        super().__init__(clients)
        self.begin_ns = time.time_ns()
        self.acknowledged = {"loki": [], "otlp": []}  # service -> lines
        self.deleted = set()  # values of the label `batch`

    def jobs(self):
        return [(self.push, 0.03), (self.export, 0.03), (self.query, 0.02), (self.delete, 0.5)]

    def push_stream(self, labels, lines):
        self.ask("POST", LOKI + "push", {"streams": [{"stream": labels, "values": lines}]})

    def push(self, i):
        lines = new_lines(i)
        self.push_stream({"service_name": "loki", "shard": str(i % 8)}, lines)
        self.acknowledged["loki"] += lines

    def export(self, i):
        lines = new_lines(i)
        records = [{"timeUnixNano": at, "severityNumber": 9, "body": {"stringValue": text}} for at, text in lines]
        resource = {"attributes": [{"key": "service.name", "value": {"stringValue": "otlp"}}]}
        body = {"resourceLogs": [{"resource": resource, "scopeLogs": [{"logRecords": records}]}]}
        answer = self.ask("POST", "/v1/logs", body)
        check(not answer.get("partialSuccess"), f"log records were rejected: {answer}")
        self.acknowledged["otlp"] += lines

    def query(self, _):
        self.ask("GET", LOKI + "query_range", query=random.choice(LOGQL), since="1m", limit=100)
        selector = '{service_name="loki"}'
        self.ask("GET", LOKI + random.choice(LISTS), query=selector, since="1m", **{"match[]": selector})

    def delete(self, i):
        """Writes a stream and deletes an earlier one, which may be in memory or in a file by now."""
        self.push_stream({"service_name": "doomed", "batch": str(i)}, new_lines(i))
        batch = str(max(1, i - random.randrange(4)))
        selector = f'{{service_name="doomed", batch="{batch}"}}'
        self.ask("POST", LOKI + "delete", "", query=selector, start=self.begin_ns // 10**9)
        self.deleted.add(batch)

    def streams(self, node, service, start_ns):
        params = {"query": f'{{service_name="{service}"}}', "start": start_ns, "direction": "forward"}
        return self.ask("GET", LOKI + "query_range", node=node, limit=PAGE_LINES, **params)["data"]["result"]

    def all_lines(self, node, service):
        lines, start_ns = [], self.begin_ns
        while page := [tuple(v[:2]) for stream in self.streams(node, service, start_ns) for v in stream["values"]]:
            lines += page
            newest_ns = max(int(at) for at, _ in page)
            check(newest_ns >= start_ns, "a query returned lines from before its start")
            start_ns = newest_ns + 1
        return lines

    def verify(self, node):
        for service, acknowledged in self.acknowledged.items():
            found = self.all_lines(node, service)
            check_none_lost(f"{service} log lines", acknowledged, found)
            # A cluster may store a retried request twice.
            check(self.clients.is_cluster or len(found) == len(acknowledged), f"duplicate {service} log lines")
        remaining = {stream["stream"]["batch"] for stream in self.streams(node, "doomed", self.begin_ns)}
        check(not remaining & self.deleted, f"deleted streams are back: {sorted(remaining & self.deleted)}")
