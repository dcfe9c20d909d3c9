"""The memory and CPU time that Kubernetes object state and events add to an idle server, against a mock API server.

Memory is anonymous RSS, because the program's code and mapped store files are reclaimable page cache."""
import argparse
import contextlib
import os
import random
import sys
import threading
import time

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "e2e"))
from cluster_test import QUIET  # noqa: E402
from harness import Server  # noqa: E402
from kubernetes_mock import Json, MockCluster, api_object, cluster_event, replica_set, running_pod  # noqa: E402

WARM_UP_S = 20


def populate(api: MockCluster, count: int) -> list[Json]:
    """Ten pods per Deployment and 50 per node. Every fourth Deployment has a sidecar."""
    pods = []
    for n in range(count // 50):
        resources = {"cpu": "16", "memory": "64Gi", "pods": "110"}
        status = {"capacity": resources, "allocatable": resources, "conditions": [{"type": "Ready", "status": "True"}]}
        api.put("nodes", api_object(f"node-{n}", namespace="", status=status))
    for n in range(count // 10):
        name, containers = f"shop-{n}", ("app",) if n % 4 else ("app", "proxy")
        api.put("deployments", api_object(name, spec={"replicas": 10}, status={"availableReplicas": 10}))
        api.put("services", api_object(name, spec={"type": "ClusterIP"}))
        for revision in (1, 2, 3):
            owner = api.put("replicasets", replica_set(name, revision, age_s=10**6))["metadata"]["name"]
        for i in range(10):
            pods.append(
                api.put("pods", running_pod(f"{owner}-x7k2{i}", f"ReplicaSet/{owner}", f"node-{n // 5}", containers))
            )
    return pods


def track_peaks(peaks: dict[Server, float], done: threading.Event) -> None:
    while not done.wait(0.02):
        for server in peaks:
            with contextlib.suppress(OSError, StopIteration):  # it is restarting
                peaks[server] = max(peaks[server], server.memory_mb("RssAnon"))


def measure(options: argparse.Namespace) -> None:
    with MockCluster() as api:
        pods = populate(api, options.pods)
        env = api.env(options.interval)
        # Without the metrics, a server still watches the pods and keeps their samples in memory.
        with Server(env=QUIET) as idle, Server(env=env) as full, Server(
            env={**env, "BELFRY_SCRAPE__KUBERNETES_STATE": "false"}
        ) as watching:
            peaks, done = {full: 0.0, watching: 0.0}, threading.Event()
            threading.Thread(target=track_peaks, args=(peaks, done), daemon=True).start()
            time.sleep(WARM_UP_S)
            if options.restart:
                full.stop(60)
                full.start(60)
                time.sleep(WARM_UP_S)
            start_s, start_cpu_s = time.monotonic(), {server: server.cpu_s() for server in (idle, full, watching)}
            while time.monotonic() < start_s + options.seconds:
                for pod in random.sample(pods, 5):
                    pod["status"]["containerStatuses"][0]["ready"] ^= True
                    api.put("pods", pod)
                api.put(
                    "events", cluster_event(f"Pod/{pod['metadata']['name']}", "Unhealthy", "Readiness probe failed")
                )
                time.sleep(1)
            cores = {
                server: (server.cpu_s() - cpu_s) / (time.monotonic() - start_s) for server, cpu_s in start_cpu_s.items()
            }
            done.set()
            for name, server in (("watches and events", watching), ("with stored metrics and alarms", full)):
                rss, peak = (mb - idle.memory_mb("RssAnon") for mb in (server.memory_mb("RssAnon"), peaks[server]))
                print(f"{name}: {rss:.0f} MiB (peak {peak:.0f}), {cores[server] - cores[idle]:.1%} of a core")
            series = full.query('count({job="kube-state-metrics"})')[0]["value"][1]
            print(
                f"{len(pods)} pods of {sum(map(len, api.objects['pods'].values())) // len(pods)} bytes, {series} series"
            )


if __name__ == "__main__":
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--pods", type=int, default=5000)
    parser.add_argument("--seconds", type=float, default=180)
    parser.add_argument("--interval", default="15s")
    parser.add_argument("--restart", action="store_true", help="restart the server after the warm-up")
    measure(parser.parse_args())
