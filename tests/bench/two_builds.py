"""CPU time per ingested sample, span and log line of two builds. Both get the same requests in turn, so that drift cancels."""
import argparse
import base64
import itertools
import os
import random
import statistics
import sys
import time

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "e2e"))
from cluster_test import QUIET  # noqa: E402
from events import ITEMS, PROTOBUF, SERVICES, STAMP, line, request_of, span  # noqa: E402
from harness import WRITE_HEADERS, Server, check, encode_series, snappy, until, varint  # noqa: E402

ITEMS_PER_REQUEST = SERVICES * ITEMS
HOSTS = 50


def sample_requests():
    """Remote write of 100,000 series, one sample each per round."""
    first_ms = int(time.time() - 6 * 3600) * 1000

    def body(host):
        labels = ({"__name__": f"load_{n % 100}", "host": f"web-{host}", "cpu": str(n // 100)} for n in items)
        return b"".join(encode_series(one, [(first_ms, random.randrange(1000))]) for one in labels)

    items = range(ITEMS_PER_REQUEST)
    bodies = [[body(host) for host in range(HOSTS)] for _ in range(3)]
    for step in itertools.count():
        for raw in bodies[step % len(bodies)]:
            yield "/api/v1/write", snappy(raw.replace(varint(first_ms), varint(first_ms + step * 1000))), WRITE_HEADERS


def otlp_requests(signal, item):
    for body in itertools.cycle([request_of(item, 2) for _ in range(8)]):
        yield f"/v1/{signal}", body.replace(STAMP, base64.b64encode(random.randbytes(6))), PROTOBUF


def settled_cpu_s(servers):
    """Waits for the consumers of the queue and for compaction."""

    def settled():
        before = [server.cpu_s() for server in servers]
        time.sleep(1)
        after = [server.cpu_s() for server in servers]
        return sum(after) - sum(before) < 0.05 and after

    return until("idle servers", settled, 120)


def measure(requests, baseline_program, seconds):
    """Nanoseconds per item of the baseline and of this build."""
    baseline = Server(env=QUIET)
    baseline.launcher = [baseline_program]
    with baseline, Server(env=QUIET) as candidate:
        servers = (baseline, candidate)

        def send():
            path, body, headers = next(requests)
            for server in random.sample(servers, 2):
                status, answer, _ = server.request("POST", path, body, headers)
                check(status < 300, answer)

        for _ in range(HOSTS):  # creates the series
            send()
        began, deadline, count = settled_cpu_s(servers), time.monotonic() + seconds, 0
        while time.monotonic() < deadline:
            send()
            count += ITEMS_PER_REQUEST
        return [(after - before) * 1e9 / count for before, after in zip(began, settled_cpu_s(servers))]


if __name__ == "__main__":
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("baseline", help="the program to compare with")
    parser.add_argument("--seconds", type=float, default=15, help="per signal and round")
    parser.add_argument("--rounds", type=int, default=3)
    options = parser.parse_args()
    for name, source in (
        ("sample", sample_requests()),
        ("span", otlp_requests("traces", span)),
        ("log line", otlp_requests("logs", line)),
    ):
        rounds = [measure(source, options.baseline, options.seconds) for _ in range(options.rounds)]
        old_ns, new_ns = (statistics.median(column) for column in zip(*rounds))
        changes = ", ".join(f"{new / old - 1:+.1%}" for old, new in rounds)
        print(f"{name}: baseline {old_ns:.0f} ns, this build {new_ns:.0f} ns; by round {changes}", flush=True)
