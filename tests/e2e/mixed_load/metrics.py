"""Metric ingestion over several protocols, PromQL, deletion, snapshots and backups."""
import random
import socket
import time

from harness import WRITE_HEADERS, check, write_request

from .clients import API, Workload, check_none_lost

QUERIES = [
    "sum(load)",
    "rate(load[1m])",
    "count by (host) (temp)",
    "temp > 30",
    "topk(3, load)",
    '{__name__=~"be.*"}',
    "up",
]
LISTS = [
    "/api/v1/labels",
    "/api/v1/label/host/values",
    "/api/v1/series?match[]=temp",
    "/api/v1/status/tsdb",
    "/api/v1/metadata",
    "/api/v1/rules",
    "/api/v1/alerts",
    "/metrics",
    "/federate?match[]=temp",
    *(API + name for name in ("cardinality", "receivers", "status", "host/live", "snapshots", "nodes")),
]


class Metrics(Workload):
    def __init__(self, clients):
        super().__init__(clients)
        self.acknowledged = []  # (time in ms, value)

    def jobs(self):
        return [
            (self.write_samples, 0),
            (self.write_samples, 0),
            (self.write_sequence, 0.02),
            (self.import_text, 0.1),
            (self.send_lines, 0.05),
            (self.query, 0),
            (self.query, 0),
            (self.read_lists, 0.02),
            (self.delete_series, 2),
            (self.back_up, 1),
        ]

    def remote_write(self, series):
        self.ask("POST", "/api/v1/write", write_request(series), WRITE_HEADERS)

    def write_samples(self, i):
        now = int(time.time() * 1000)
        first = i * 37 % 4000
        series = [({"__name__": "temp", "host": f"h{n}"}, [(now, random.choice((10, 40)))]) for n in range(60)]
        series += [({"__name__": "load", "n": str(n)}, [(now, n)]) for n in range(first, first + 300)]
        series += [({"__name__": "up", "job": "node", "host": f"h{n}"}, [(now, i % 2)]) for n in range(5)]
        self.remote_write(series)

    def write_sequence(self, i):
        sample = (int(time.time() * 1000), i)
        self.remote_write([({"__name__": "sequence"}, [sample])])
        self.acknowledged.append(sample)

    def import_text(self, i):
        now = int(time.time() * 1000)
        self.ask("POST", "/api/v1/import/prometheus", "".join(f'imp{{n="{n}"}} {i} {now}\n' for n in range(50)))

    def send_lines(self, i):
        node = self.clients.any_node()
        try:
            with socket.create_connection(node.graphite) as c:
                c.sendall(f"g.a{i % 50} {i} {int(time.time())}\n".encode())
        except OSError:
            if not self.clients.is_cluster:
                raise
        with socket.socket(socket.AF_INET, socket.SOCK_DGRAM) as s:
            s.sendto(b"hits:1|c\nfuel:0.5|g", node.statsd)

    def query(self, i):
        now, expression = time.time(), random.choice(QUERIES)
        if i % 2:
            self.ask("GET", "/api/v1/query_range", query=expression, start=now - 60, end=now, step=1)
        else:
            self.ask("GET", "/api/v1/query", query=expression)

    def read_lists(self, _):
        self.ask("GET", random.choice(LISTS))

    def delete_series(self, _):
        now = int(time.time())
        self.ask("POST", "/api/v1/admin/tsdb/delete_series", "", start=now - 5, end=now - 3, **{"match[]": "imp"})

    def back_up(self, i):
        if i % 2:
            status, body = self.clients.request("GET", API + "backup")
            check(status == 200 and body, f"backup: HTTP {status} {body[:200]!r}")
        else:
            name = self.ask("POST", "/api/v1/admin/tsdb/snapshot", "")["data"]["name"]
            # In a cluster, the request may reach a node that does not have the snapshot.
            self.ask("DELETE", API + "snapshots/" + name, allow=(404,) if self.clients.is_cluster else ())

    def verify(self, node):
        series = self.ask("GET", "/api/v1/query", node=node, query="sequence[1d]")["data"]["result"]
        found = [(round(at * 1000), float(value)) for one in series for at, value in one["values"]]
        check_none_lost("samples", self.acknowledged, found)
