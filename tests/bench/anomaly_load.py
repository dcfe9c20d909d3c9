"""A server's CPU and memory while anomaly alarms watch series that get one sample a minute. The CPU includes their ingestion."""
import argparse
import json
import math
import os
import random
import sys
import time

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "e2e"))
from alarms_test import QUIET, call  # noqa: E402
from harness import Server, check, until  # noqa: E402

MONITORS = "/api/v1/belfry/anomaly-monitors"
SERIES_PER_MONITOR = 1000  # anomaly.series_max


def labels_of(index):
    return {"__name__": "requests", "group": str(index // SERIES_PER_MONITOR), "pod": f"pod-{index}"}


def traffic(ms):
    return round(random.gauss(1000 + 500 * math.sin(ms * math.tau / 86_400_000), 20))


def import_history(server, series, days):
    for day in range(days, 0, -1):
        start = (int(time.time()) // 60 * 60 - day * 86_400) * 1000
        times = list(range(start, start + 86_400_000, 60_000))
        shapes = [json.dumps({"timestamps": times, "values": list(map(traffic, times))})[1:] for _ in range(20)]
        for first in range(0, series, 100):
            batch = range(first, min(first + 100, series))
            body = "\n".join(f'{{"metric":{json.dumps(labels_of(i))},{random.choice(shapes)}' for i in batch)
            until("the import succeeds", lambda: server.request("POST", "/api/v1/import", body)[0] == 204, 120)


def run_minute(server, series):
    now = time.time()
    status, body = server.write([(labels_of(i), [(int(now * 1000), traffic(now * 1000))]) for i in range(series)])
    check(status == 204, f"HTTP {status} {body}")
    time.sleep(max(0, now + 60 - time.time()))


def evaluated_series(server):
    statuses = [monitor["status"] for monitor in call(server, "GET", MONITORS)["monitors"]]
    return sum(s["series_count"] - s["warming_up"] for s in statuses if s and s["health"] == "ok")


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--series", type=int, default=10_000)
    parser.add_argument("--days", type=int, default=1, help="of history")
    parser.add_argument("--minutes", type=int, default=3, help="to measure")
    args = parser.parse_args()
    with Server(*QUIET) as server:
        import_history(server, args.series, args.days)
        run_minute(server, args.series)
        cpu, memory = server.cpu_s(), server.memory_mb("RssAnon")
        for group in range(math.ceil(args.series / SERIES_PER_MONITOR)):
            monitor = {"name": f"group-{group}", "query": f'requests{{group="{group}"}}', "alarm": {}}
            call(server, "POST", MONITORS, monitor, 201)
        until("training ends", lambda: run_minute(server, args.series) or evaluated_series(server) == args.series, 900)
        print(
            f"training on {args.days} days and creating the alarms: {server.cpu_s() - cpu:.1f} CPU-seconds", flush=True
        )
        cpu, began = server.cpu_s(), time.monotonic()
        for _ in range(args.minutes):
            run_minute(server, args.series)
        share = (server.cpu_s() - cpu) / (time.monotonic() - began)
        check(evaluated_series(server) == args.series, "every series is still evaluated")
        print(f"{args.series} series: {share:.1%} of a core, {server.memory_mb('RssAnon') - memory:.0f} MB more memory")


if __name__ == "__main__":
    main()
