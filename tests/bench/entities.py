"""The entity index with 1,000 services and 10,000 pods that were replaced on each of the last seven days.

    BELFRY=build/release/belfry python3 tests/bench/entities.py [SERVICES]

Each pod has a span resource, OTLP metrics, a scrape target and a log stream. The index must level off as it covers more days.
"""
import os
import statistics
import sys
import time

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "e2e"))
from cluster_test import wait  # noqa: E402
from entities_test import get, listed, post  # noqa: E402
from harness import Server, check  # noqa: E402

SERVICES = int(sys.argv[1]) if len(sys.argv) > 1 else 1000
PODS_PER_SERVICE, DAYS, HOSTS = 10, 7, 200
REQUESTS = {
    "services": ("entities", {"type": "service"}),
    "all pods": ("entities", {"type": "pod", "limit": 10**6}),
    "lookup": ("entities/lookup", {"type": "service", "name": "service-1"}),
}


def write_pods(server, day, replica):
    """Yesterday's pods ended less than a day ago, so the index holds two generations."""
    time_ms = int(time.time() - day * 23 * 3600) * 1000
    series, streams = [], []
    for number in range(SERVICES):
        name, host = f"service-{number}", f"node-{(number + replica * 17 + day) % HOSTS}"
        pod = {"namespace": "shop", "pod": f"{name}-7d9f8c{day}-{replica}"}
        sender = {**pod, "environment": "production", "instance": pod["pod"]}
        for labels in (
            {"__name__": "belfry_service_info", "service": name, "host": host},
            {"__name__": "target_info", "job": "shop/" + name},
            {"__name__": "up", "job": "pods", "app": name},
        ):
            series.append(({**sender, **labels}, [(time_ms, 1)]))
        stream = {**pod, "service_name": name, "host": host, "container": "app"}
        streams.append({"stream": stream, "values": [[f"{time_ms}000000", "started"]]})
    status, body = server.write(series)
    check(status < 300, body)
    post(server, "/loki/api/v1/push", {"streams": streams})


def latency_ms(server, path, params):
    query = "&".join(f"{key}={value}" for key, value in params.items())
    started = time.monotonic()
    check(server.request("GET", f"/api/v1/belfry/{path}?{query}")[0] == 200, path)
    return (time.monotonic() - started) * 1000


def main():
    with Server() as server:
        for day in reversed(range(DAYS)):
            for replica in range(PODS_PER_SERVICE):
                write_pods(server, day, replica)
        for days in 2, 4, DAYS:
            server.stop(60)
            server.flags = ["--set", f"entities.lookback={days}d"]
            server.start()
            before_mb, started = server.memory_mb("RssAnon"), time.monotonic()
            wait("all services", lambda: len(listed(server, limit=10**6)) == SERVICES)
            build_s, grown_mb = time.monotonic() - started, server.memory_mb("RssAnon") - before_mb
            used = {one["key"]: one["used"] for one in get(server, "/api/v1/belfry/status")["limits"]}
            print(
                f"{days} days: {used['entities.label_sets_max']} label sets, +{grown_mb:.0f} MiB, built in {build_s:.1f} s"
            )
        samples = {name: [] for name in REQUESTS}
        for _ in range(50):  # long enough to overlap a refresh
            for name, request in REQUESTS.items():
                samples[name].append(latency_ms(server, *request))
            time.sleep(0.3)
        for name, times in samples.items():
            print(f"{name}: median {statistics.median(times):.0f} ms, max {max(times):.0f} ms (target 300)")
        print(f"after refreshes: +{server.memory_mb('RssAnon') - before_mb:.0f} MiB")


if __name__ == "__main__":
    main()
