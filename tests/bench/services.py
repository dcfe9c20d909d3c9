"""Response times of the services API after an hour of spans from 1,000 services, sent on an accelerated clock."""
import argparse
import os
import random
import statistics
import sys
import tempfile
import time

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "e2e"))
from drill_clock import DrillClock  # noqa: E402
from harness import Server, check  # noqa: E402
from service_metrics_test import call, spans_of  # noqa: E402
from trends_test import ENV  # noqa: E402


def requests(operations, now_s):
    start_ns = int(now_s * 1e9)
    return [
        {
            "traceId": random.randbytes(16).hex(),
            "spanId": "1" * 16,
            "name": f"GET /{operation}",
            "kind": 2,
            "startTimeUnixNano": str(start_ns),
            "endTimeUnixNano": str(start_ns + int(random.lognormvariate(17, 1))),
        }
        for operation in range(operations)
    ]


def wait_for_compaction(server):
    """The accelerated clock leaves a backlog of compaction, which occupies a core."""
    for _ in range(60):
        cpu_s = server.cpu_s()
        time.sleep(3)
        if server.cpu_s() - cpu_s < 1:
            return


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--services", type=int, default=1000)
    parser.add_argument("--operations", type=int, default=3)
    parser.add_argument("--minutes", type=int, default=61)
    args = parser.parse_args()
    with tempfile.TemporaryDirectory() as directory:
        clock = DrillClock(directory, 10)
        with Server(env={**ENV, **clock.environment("server")}) as server:
            end = clock.now() + 60 * args.minutes
            while clock.now() < end:
                batches = (
                    spans_of(f"service-{n}", requests(args.operations, clock.now())) for n in range(args.services)
                )
                call(server, "POST", "/v1/traces", {"resourceSpans": [one["resourceSpans"][0] for one in batches]})
                clock.step([server.process.pid])
            wait_for_compaction(server)
            for path, minutes in ("services", 60), ("services", 15), ("services", 5), ("services/graph", 60):
                times = []
                for _ in range(5):
                    began = time.monotonic()
                    found = call(server, "GET", f"{path}?start={end - 60 * minutes:.3f}&end={end:.3f}")
                    times.append(time.monotonic() - began)
                check(len(found.get("services") or found["edges"]) == args.services, "all services are listed")
                print(f"{path}, {minutes} minutes, {args.services} services: {statistics.median(times) * 1000:.0f} ms")


if __name__ == "__main__":
    main()
