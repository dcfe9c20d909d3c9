"""The memory and CPU time that Kubernetes object state and events add to an idle server, against a mock API server."""
import argparse
import os
import random
import sys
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


def measure(options: argparse.Namespace) -> None:
    with MockCluster() as api:
        pods = populate(api, options.pods)
        env = api.env(options.interval)
        # Without the metrics, a server still watches the pods and keeps their samples in memory.
        with Server(env=QUIET) as idle, Server(env=env) as full, Server(
            env={**env, "BELFRY_SCRAPE__KUBERNETES_STATE": "false"}
        ) as watching:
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
            for name, server in (("watches and events", watching), ("with stored metrics and alarms", full)):
                rss, peak = (server.memory_mb(key) - idle.memory_mb() for key in ("VmRSS", "VmHWM"))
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
    measure(parser.parse_args())
