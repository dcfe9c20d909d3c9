"""Drills for the Kubernetes alarms. They share one control plane, and run in `make test-kubernetes`."""
import json
import urllib.parse
from typing import Any

from drill_cluster import APPS, CORE, NODES, Cluster, pod_spec
from drill_rig import Endpoint, Site, drill
from harness import check
from kubernetes_rig import ApiServer, until

POD = r"[-a-z0-9]+"


def volume_stats(available_mib: int) -> str:
    labels = '{namespace="shop",persistentvolumeclaim="data-db-0"}'
    sizes = {"available": available_mib * 2**20, "capacity": 1000 * 2**20}
    return "".join(f"kubelet_volume_stats_{name}_bytes{labels} {size}\n" for name, size in sizes.items())


def entity(site: Site, kind: str, name: str) -> dict[str, Any]:
    return site.call("GET", f"entities/lookup?type={kind}&name={name}&namespace=shop")


def routine_changes_stay_silent(site: Site, cluster: Cluster) -> None:
    agent = site.add_agent("spare-1", 2361)
    for tag in ("1", "flaky-start"):
        cluster.deploy("deployments", f"cart:{tag}", replicas=3)
        cluster.deploy("statefulsets", f"db:{tag}", replicas=2)
        cluster.deploy("daemonsets", f"proxy:{tag}")
        for name, replicas in (("cart", 3), ("db", 2), ("proxy", 1)):
            cluster.wait_for_rollout(f"{name}:{tag}", replicas)
    cluster.deploy("deployments", "idle:1", replicas=2)
    site.stay_silent(60)
    cluster.deploy("deployments", "idle:1", replicas=0)
    cluster.api.call("PATCH", f"{NODES}/spare-1", {"spec": {"unschedulable": True}})
    agent.kill()
    cluster.set_ready("spare-1", "Unknown")
    site.stay_silent(240)
    cluster.api.call("DELETE", f"{NODES}/spare-1")
    site.stay_silent(480)
    check("spare-1" not in json.dumps(site.call("GET", "agents")), "the deleted node's agent is not retired")


def objects_are_entities(site: Site) -> None:
    until("the index", lambda: entity(site, "workload", "idle").get("kind") == "Deployment")
    related = {(one["entity"].get("kind"), one["entity"]["name"]) for one in entity(site, "pod", "db-0")["relations"]}
    check(related == {("StatefulSet", "db"), ("Node", "web-1")}, related)
    for kind, name, expected in (
        ("host", "web-1", {"node_load1", "kube_node_info"}),
        ("workload", "cart", {"kube_pod_info", "kube_deployment_spec_replicas"}),
    ):
        matches = urllib.parse.urlencode({"match[]": entity(site, kind, name)["selectors"]["metrics"]}, doseq=True)
        check(expected <= set(site.call("GET", "/api/v1/label/__name__/values?" + matches)["data"]), matches)


def expect_each(site: Site, alarms: dict[str, str], pages: set[str], within_s: int = 480) -> None:
    site.run(within_s, lambda: len(site.chat.requests) >= len(alarms))
    links = {json.loads(request)["text"].split()[-1].partition(":2353")[2] for request in site.chat.requests}
    site.expect(alarms)
    check(pages <= links, links)


def workloads_fail_and_recover(site: Site, cluster: Cluster, kubelet: Endpoint) -> None:
    kubelet.text = volume_stats(40)
    cluster.deploy("deployments", "search:crash", replicas=3)
    cluster.deploy("statefulsets", "db:oom", replicas=2)
    site.host.totals["oom"] += 1
    cluster.deploy("daemonsets", "proxy:missing")
    cluster.api.create(f"{CORE}/pods", {"metadata": {"name": "report"}, "spec": pod_spec("report:1", cpu="64")})
    cluster.deploy("deployments", "cart:unready", progressDeadlineSeconds=2)
    cluster.run_cron_job("backup:crash")
    alarms = {
        "Pod is crash looping": rf"shop/search is crash looping.*: container app in search-{POD} exited with code 3 after \d restarts[*]$",
        "Container was OOM-killed": "shop/db ran out of memory: container app in db-1 was OOM-killed; its limit is 128MiB[*]$",
        "Image pull is failing": "shop/proxy cannot pull its image proxy:missing[*]$",
        "Pod is unschedulable": r"shop/report cannot be scheduled: 0/1 nodes are available: 1 Insufficient cpu\.[*]$",
        "Rollout is stuck": f"shop/cart is stuck: pod cart-{POD} is not ready[*]$",
        "Job has failed": r"shop/backup has failed in run backup-\d+: BackoffLimitExceeded; container app: exit code 3",
        "Persistent volume is nearly full": r"shop/data-db-0 has 4% free space \(40MiB\)[*]$",
    }
    pages = {f"/workloads/{name}?ns=shop" for name in ("search", "db", "proxy", "cart", "backup")}
    expect_each(site, alarms, pages | {"/pods/report?ns=shop"})
    # Neither the longest backoff, nor replaced pods, nor the rollouts that are now stuck send another message.
    cluster.api.call("DELETE", f"{CORE}/pods?labelSelector=app%3Dsearch")
    cluster.deploy("deployments", "search:crash", progressDeadlineSeconds=2)
    site.stay_silent(1200)

    kubelet.text = volume_stats(500)
    for kind, name in (("deployments", "search"), ("deployments", "cart")):
        cluster.deploy(kind, f"{name}:2", progressDeadlineSeconds=600)
    cluster.deploy("statefulsets", "db:2")
    cluster.deploy("daemonsets", "proxy:2")
    for pod in ("db-1", "report"):  # a StatefulSet does not replace a failing pod
        cluster.api.call("DELETE", f"{CORE}/pods/{pod}")
    cluster.run_cron_job("backup:done")
    for image, replicas in (("search:2", 3), ("cart:2", 3), ("db:2", 2), ("proxy:2", 1)):
        cluster.wait_for_rollout(image, replicas)
    site.expect_resolved(*alarms, within_s=600)


def workloads_lose_every_replica(site: Site, cluster: Cluster) -> None:
    name = "Workload is unavailable"
    site.stay_silent(150)
    for workload, fault, reason, lasts_s in (
        ("cart", "unready", "", 0),
        ("proxy", "creating", r" \(ContainerCreating\)", 0),
        ("db", "unready", "", 780),  # until "Rollout is stuck" holds too, and the last ready sample is 15 minutes old
    ):
        cluster.faults[f"{workload}:2"] = fault
        summary = f"shop/{workload} has no ready replicas: pod {workload}-{POD} is not ready{reason}[*]$"
        expect_each(site, {"Workload is unavailable": summary}, {f"/workloads/{workload}?ns=shop"}, 420)
        site.stay_silent(lasts_s)
        cluster.faults.clear()
        site.expect_resolved(name, within_s=420)


def stateful_set_gets_stuck(site: Site, cluster: Cluster) -> None:
    cluster.deploy("statefulsets", "db:unready")
    site.stay_silent(540)
    site.expect({"Rollout is stuck": "shop/db is stuck: pod db-1 is not ready[*]$"}, within_s=480)
    cluster.api.call("DELETE", f"{APPS}/statefulsets/db")
    site.expect_resolved("Rollout is stuck")


def node_fails(site: Site, cluster: Cluster, kubelet: Endpoint) -> None:
    kubelet.status = None
    site.stay_silent(50)  # the node controller's grace period
    cluster.set_ready("web-1", "Unknown", "Kubelet stopped posting node status.")
    expect_each(site, {"Node is not ready": "Node web-1 is not ready: Kubelet stopped posting"}, {"/hosts/web-1"}, 240)
    cluster.api.call("PATCH", f"{NODES}/web-1", {"spec": {"unschedulable": True}})
    site.stay_silent(300)
    kubelet.status = 200
    cluster.set_ready("web-1", "True")
    site.expect_resolved("Node is not ready")
    cluster.api.call("PATCH", f"{NODES}/web-1", {"spec": {"unschedulable": False}})
    site.stay_silent(150)

    site.agent.kill()
    kubelet.status = None
    site.stay_silent(50)
    cluster.set_ready("web-1", "Unknown")
    site.expect({"Host is down": "web-1"})
    site.stay_silent(420)
    site.agent.start(60)
    kubelet.status = 200
    cluster.set_ready("web-1", "True")
    site.expect_resolved("Host is down")
    site.stay_silent(180)


@drill()
def test_each_kubernetes_failure_sends_one_message(site: Site) -> None:
    with ApiServer() as api:
        site.chat, kubelet = Endpoint(), Endpoint(volume_stats(500))  # in the API server's network namespace
        cluster = Cluster(site, api)
        for node in ("web-1", "spare-1"):
            cluster.add_node(node)
        targets = [{"targets": [kubelet.address], "labels": {"node": "web-1"}}]
        job = {"job_name": "kubelet", "scrape_interval": "15s", "static_configs": targets}
        site.install(
            "scrape.config_file=" + site.file("prometheus.yml", json.dumps({"scrape_configs": [job]})),
            f"scrape.kubeconfig={cluster.kubeconfig}",
            "scrape.kubernetes_state=true",
            "scrape.kubernetes_events=true",
        )
        routine_changes_stay_silent(site, cluster)
        objects_are_entities(site)
        workloads_fail_and_recover(site, cluster, kubelet)
        workloads_lose_every_replica(site, cluster)
        stateful_set_gets_stuck(site, cluster)
        node_fails(site, cluster, kubelet)
