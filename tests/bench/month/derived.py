"""The cost of the metrics that are derived from the spans of 20 densely connected services (BELFRY=path)."""
import argparse
import random
import struct
import tempfile
import time
from pathlib import Path

from scans import DAY, SECOND_NS, post, settle  # also makes the harness importable
from drill_clock import DrillClock
from harness import Server, check, field, int_field
from traces import SERVICES, TRACE_SPANS, attributes

SERVER, CLIENT = 2, 3
PAIRING_S = 70
rng = random.Random(1)


def span_details(service):
    """A third each are HTTP requests, database queries and calls to one of 4,000 addresses."""
    operation = rng.randrange(12)
    name, kind, pairs = rng.choice(
        [
            (f"GET /{service}/op{operation}", SERVER, {"http.route": f"/{service}/op{operation}"}),
            (f"SELECT {operation % 2}", CLIENT, {"db.system": "postgresql", "server.address": f"pg-{operation % 4}"}),
            (f"Op{operation}", CLIENT, {"network.peer.address": f"10.4.{rng.randrange(16)}.{rng.randrange(250)}"}),
        ]
    )
    pairs |= {"user.id": f"u-{rng.randrange(50_000)}", "thread.id": rng.randrange(64)}
    status = field(15, int_field(3, 2)) if rng.random() < 0.02 else b""
    return field(5, name.encode()) + int_field(6, kind) + attributes(9, pairs) + status


DETAILS = [[span_details(service) for _ in range(3_000)] for service in SERVICES]
RESOURCES = [field(1, attributes(1, {"service.name": service})) for service in SERVICES]


def send_spans(server, count, time_s):
    spans = [[] for _ in SERVICES]
    for _ in range(count // TRACE_SPANS):
        trace, parents = field(1, rng.randbytes(16)), []
        for _ in range(TRACE_SPANS):
            service, span_id, start_ns = rng.randrange(len(SERVICES)), rng.randbytes(8), int(time_s * SECOND_NS)
            times = struct.pack("<BQBQ", 7 << 3 | 1, start_ns, 8 << 3 | 1, start_ns + int(rng.lognormvariate(16, 1)))
            parent = field(4, rng.choice(parents)) if parents else b""
            spans[service].append(field(2, trace + field(2, span_id) + parent + times + rng.choice(DETAILS[service])))
            parents.append(span_id)
    body = b"".join(field(1, resource + field(2, b"".join(own))) for resource, own in zip(RESOURCES, spans) if own)
    post(server, "/v1/traces", body, "application/x-protobuf")


def steady(server, clock, _):
    for _ in range(60):
        send_spans(server, 200, clock.now() - 2)
        clock.step([server.process.pid])


def burst(age_s):
    def load(server, clock, spans):
        requests = spans // 1000
        for i in range(requests):
            send_spans(server, 1000, clock.now() - 2 - age_s * (requests - i) / requests)
        settle(server)
        clock.skip(PAIRING_S)
        time.sleep(2)

    return load


def measure(title, load, spans):
    with tempfile.TemporaryDirectory() as directory:
        clock = DrillClock(directory, 10)
        quiet = ["--set", "self.enabled=false", "--set", "host.enabled=false"]
        server = Server("--auth", "off", *quiet, data=directory + "/data", env=clock.environment("server"))

        def megabytes(store):
            return sum(file.stat().st_size for file in Path(server.data, store).glob("*.mdb")) / 1e6

        with server:
            load(server, clock, spans)
            settle(server)
            cpu_s, series = server.cpu_s(), server.counter("belfry_ingest_series")
            server.stop()
            flushed = megabytes("metrics")
            server.start()
            status = server.request("POST", "/api/v1/admin/tsdb/compact", connection=server.connection(600))[0]
            check(status < 300, "compaction")
            sizes = f"metrics {flushed:.1f} MB, compacted {megabytes('metrics'):.1f} MB"
            print(
                f"  {title}: {series:,.0f} series, {cpu_s:.1f} CPU-seconds, {sizes}, traces {megabytes('traces'):.1f} MB"
            )


if __name__ == "__main__":
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--spans", type=int, default=1_000_000, help="of the two bursts; 0 skips them")
    args = parser.parse_args()
    print("derived metrics")
    measure("20 spans a second for ten minutes", steady, 0)
    if args.spans:
        measure(f"{args.spans:,} punctual spans", burst(0), args.spans)
        measure(f"{args.spans:,} late spans from a day", burst(DAY), args.spans)
