"""Drills: Belfry itself breaks, and says so."""
import contextlib
import glob
import itertools
import json
import os
import shutil
import signal
import sqlite3

from cluster_operations_test import lagging, start_together
from cluster_test import wait
from drill_clock import preload_library
from drill_rig import Endpoint, drill
from harness import check
from relay_test import push_lines
from shards_rig import own_backends, wait_for_shards
from support_test import crash


def push_line(site):
    values = [[str(int(site.clock.now() * 1e9)), "order placed"]]
    site.call("POST", "/loki/api/v1/push", {"streams": [{"stream": {"app": "shop"}, "values": values}]})


def explode_cardinality(site):
    ids = itertools.count()
    lines = lambda: "".join(f'requests{{id="{next(ids)}"}} 1\n' for _ in range(300))
    site.routines["sender"] = lambda: site.call("POST", "/api/v1/import/prometheus", lines(), may_fail=True)


@drill()
def test_the_series_limit_is_reached(site):
    site.install("metric.max_series=4000")
    explode_cardinality(site)
    fired = site.expect({"Belfry: samples are refused": "series limit"}, within_s=360)
    check("series limit" in site.command("status").stdout, site.command("status").stdout)
    del site.routines["sender"]
    site.expect_resolved(*fired, within_s=780)


@drill()
def test_series_exceed_the_memory_budget(site):
    site.install("server.cardinality_bytes_max=4MiB")
    explode_cardinality(site)
    offender = r"metric \W+requests\W+ has \d+ series, and label \W+id"
    fired = site.expect({"Belfry: cardinality exceeds its memory budget": offender}, within_s=360)
    site.routines["clock"] = lambda: site.call("POST", "/api/v1/import/prometheus", "up 1 1000000000000", may_fail=True)
    fired = [*fired, *site.expect({"Belfry: samples are refused": "too old"}, within_s=360)]
    del site.routines["sender"], site.routines["clock"]
    site.expect_resolved(*fired, within_s=840)


@drill()
def test_a_rule_file_is_broken_and_a_rule_fails(site):
    rules = lambda expression: site.file(
        "rules.yml", json.dumps({"groups": [{"name": "shop", "rules": [{"alert": "Errors", "expr": expression}]}]})
    )
    prometheus = site.file("prometheus.yml", "global: {external_labels: {env: prod}}")
    site.install("rules.files=" + rules("errors > 1"), "scrape.config_file=" + prometheus, agent=False)
    route = "{receiver: chat, matchers: [env=prod], group_by: [alertname], group_wait: 10s, group_interval: 30s}"
    site.call("PUT", "routing", f"route: {{receiver: none, routes: [{route}]}}\nreceivers: [{{name: none}}]\n")
    rules("errors >")
    fired = site.expect({"Belfry: a configuration file is not in effect": r"rules\.yml"})
    check(
        site.command("status").returncode == 1
        and site.server.counter("belfry_health_level", check="configuration") == 3,
        "healthy",
    )
    rules("errors > 20")
    site.expect_resolved(*fired)
    rules("node_filesystem_size_bytes / on () node_load1")
    fired = site.expect({"Belfry: rules or alarms fail to evaluate": '"Errors"'})
    rules("errors > 1")
    site.expect_resolved(*fired)


@drill()
def test_the_receiver_breaks_and_the_heartbeat_stops(site):
    switch, pager = Endpoint(), Endpoint()
    site.install(f"alarms.heartbeat_url={switch.url}/ping", agent=False)
    check(switch.requests, "no heartbeat")
    site.add_receiver("pager", pager)
    site.chat.status = 404
    site.server.machine.fill("/mnt")
    site.expect({"Belfry: notifications fail": "chat.*404"}, receiver=pager)
    switch.requests.clear()
    site.run(130)
    check(not switch.requests and not pager.requests, f"{switch.requests} {pager.requests}")
    site.chat.status = 200
    site.expect_resolved("Belfry: notifications fail", receiver=pager)
    check(any("/mnt on monitor-1" in text for text in site.take(9, 90)) and switch.requests, "it has not recovered")
    switch.status = 500
    fired = site.expect({"Belfry: its heartbeat fails": "HTTP 500"})
    switch.status = 200
    site.expect_resolved(*fired)


@drill()
def test_alarms_have_no_route_or_no_receiver(site):
    site.install(agent=False)
    site.call("PUT", "routing", "route: {receiver: ops}\nreceivers: [{name: ops, wechat_configs: [{corp_id: shop}]}]\n")
    fired = site.expect({"Belfry: a route has no receiver": '"ops"'})
    site.call("PUT", "routing", "")
    site.expect_resolved(*fired)
    own = {"name": "Load", "language": "promql", "expression": "node_load1 > 9", "alarm_actions": [site.receiver["id"]]}
    site.call("POST", "alarm-definitions", own)
    site.server.machine.fill("/mnt")
    fired = site.expect({"Belfry: alarms reach nobody": "Disk nearly full: /mnt on monitor-1"})
    site.server.machine.free("/mnt")
    site.expect_resolved(*fired)


@drill()
def test_the_disk_stalls(site):
    server = site.belfry("monitor-1", 2353)
    server.env["LD_PRELOAD"] += " " + preload_library("stall_sync", site.directory)
    server.env["STALL_FILE"] = site.directory + "/stall"
    site.install(server=server.start(60))
    site.file("stall", "")
    fired = site.expect({"Belfry: data cannot be written": "disk has stalled"})
    site.stay_silent(180)
    os.remove(server.env["STALL_FILE"])
    site.expect_resolved(*fired)
    site.stay_silent(300)


@drill()
def test_a_volume_without_host_metrics_fills_up(site):
    site.install("host.enabled=false")
    site.server.machine.fill("/var")
    fired = site.expect({"Belfry: its disk is nearly full": "disk is full"})
    site.stay_silent(300)
    site.server.machine.free("/var")
    site.expect_resolved(*fired)


@drill()
def test_a_data_file_is_corrupt(site):
    site.install(agent=False, warm_up_s=0)
    push_line(site)
    site.server.stop()
    shutil.copytree(site.server.data + "/logs", site.directory + "/backup")
    os.truncate(glob.glob(site.server.data + "/logs/*.mdb")[0], 100)
    site.server.start(60)
    fired = site.expect({"Belfry: data is lost or corrupt": "corrupt"})
    site.server.stop()
    site.server.start(60)
    site.stay_silent(180)
    site.server.stop()
    shutil.rmtree(site.server.data + "/logs")
    shutil.copytree(site.directory + "/backup", site.server.data + "/logs")
    site.server.start(60)
    site.expect_resolved(*fired)


@drill()
def test_the_alarm_database_is_locked(site):
    site.install(agent=False)
    with contextlib.closing(
        sqlite3.connect(site.server.data + "/alarms.sqlite", isolation_level=None, timeout=60)
    ) as lock:
        lock.execute("BEGIN IMMEDIATE")
        site.call(
            "POST",
            "alarm-definitions",
            {"name": "Load", "language": "promql", "expression": "node_load1 > 9", "interval_ms": 5000},
        )
        fired = site.expect({"Belfry: a consumer has stopped": "locked"})
    site.expect_resolved(*fired)


@drill()
def test_a_forwarding_destination_rejects_the_key_and_then_goes_down(site):
    destination = Endpoint("")
    destination.headers["Belfry-Server"] = "1"
    site.install("forward.to=" + destination.url, agent=False)
    for status, subjects in (401, {"Belfry: forwarding fails": "HTTP 401"}), (
        None,
        {"Belfry: a consumer is behind": "lagging"},
    ):
        destination.status = status
        fired = site.expect(subjects)
        site.stay_silent(150)
        destination.status = 200
        site.expect_resolved(*fired)
        site.stay_silent(130)


@drill()
def test_topics_are_full_and_an_agent_may_not_read_pods(site):
    api = Endpoint(json.dumps({"metadata": {"resourceVersion": "1"}, "items": []}))
    api.status = 403
    kubeconfig = {
        "current-context": "c",
        "contexts": [{"name": "c", "context": {"cluster": "k"}}],
        "clusters": [{"name": "k", "cluster": {"server": api.url}}],
    }
    site.install("kafka.bytes_max=16MiB", agent=False)
    agent = site.add_agent(
        "node-1",
        2360,
        "host.kubernetes_node=node-1",
        "scrape.kubeconfig=" + site.file("kubeconfig", json.dumps(kubeconfig)),
    )
    site.call("POST", "queue/topics", {"name": "orders", "partitions": 1})
    for _ in range(60):
        site.call("POST", "queue/topics/orders/records", [{"value": os.urandom(300_000).hex()}], may_fail=True)
    fired = site.expect({"Belfry: topics are failing": r"kafka\.bytes_max", "Belfry: data is not collected": "node-1"})
    site.call("DELETE", "queue/topics/orders")
    agent.stop()
    agent.flags += ["--set", "host.kubernetes_node="]
    agent.start(60)
    site.expect_resolved(*fired)


@drill()
def test_service_discovery_keeps_failing(site):
    discovery = Endpoint("[]")
    job = {"job_name": "shop", "http_sd_configs": [{"url": discovery.url, "refresh_interval": "10s"}]}
    site.install(
        "scrape.config_file=" + site.file("prometheus.yml", json.dumps({"scrape_configs": [job]})), agent=False
    )
    discovery.status = 503
    site.stay_silent(30)
    check("The scrape job" not in str(site.call("GET", "status")), "a transient error is reported")
    fired = site.expect({"Belfry: data is not collected": 'job "shop" is failing: .*503'})
    check('job "shop" is failing' in site.command("status").stdout, "the status omits the error")
    discovery.status = 200
    site.expect_resolved(*fired)


@drill()
def test_the_clock_is_set_back(site):
    site.install(agent=False)
    site.clock.shift_wall("monitor-1", -7200)
    fired = site.expect({"Belfry: its clock was set back": "set back"})
    site.clock.shift_wall("monitor-1", 7200)
    site.expect_resolved(*fired)


@drill(step_s=5)
def test_the_server_crashes_repeatedly(site):
    site.install(agent=False)
    crash(site.server, signal.SIGSEGV)
    site.server.start(60)
    fired = site.expect({"Belfry: it has crashed": "after a crash.*SIGSEGV"})
    site.stay_silent(60)  # a crash before the delivery is saved would repeat it
    for _ in range(2):
        crash(site.server, signal.SIGABRT)
        site.server.start(60)
        site.stay_silent(120)
    site.stay_silent(1500)
    site.expect_resolved(*fired, within_s=600)
    site.run(400, until=lambda: os.path.exists(site.server.data + "/diagnostics/reported"))
    site.server.stop()
    site.server.start(60)
    site.stay_silent(120)


@drill()
def test_an_agent_crashes(site):
    site.install()
    crash(site.agent, signal.SIGSEGV)
    site.agent.start(60)
    site.expect({"Belfry: it has crashed": "web-1 has restarted after a crash"})


@drill()
def test_the_backlog_of_an_agent_overflows(site):
    site.install(agent=False, warm_up_s=5)
    agent = site.add_agent("web-1", 2360, "forward.keep_bytes=4MiB")
    site.stay_silent(60)
    site.server.stop()
    for _ in range(60):
        now_ns = int(site.clock.now() * 1e9)
        push_lines(agent, [(now_ns + line, os.urandom(1000).hex()) for line in range(100)])
    site.run(60, lambda: any("the backlog is full" in line for line in agent.output))
    site.server.start(60)
    site.expect({"Belfry: an agent's backlog has overflowed": "web-1 has dropped its oldest unsent data"})


def install_cluster(site, size=3, host_setting="host.enabled=false"):
    settings = [f"cluster.secret_file={site.directory}/secret", host_setting]
    nodes = [
        site.belfry(f"node-{n}", 2352 + n, *settings, *["cluster.join=127.0.0.1:2353"] * (n > 1)).start(60)
        for n in range(1, size + 1)
    ]
    wait("three voters", lambda: json.loads(nodes[0].request("GET", "/api/v1/belfry/nodes")[1])["voters"] == 3)
    wait("a leader", lambda: nodes[0].request("GET", "/-/writable")[0] == 200)
    site.install(server=nodes[0], agent=False, warm_up_s=5)
    return nodes


@drill(step_s=0.1)
def test_a_cluster_loses_a_node_and_then_its_quorum(site):
    _, second, third = install_cluster(site)
    third.kill()
    fired = site.expect({"Cluster node is down": "node 3"})
    site.stay_silent(15)  # a delivery that is not replicated yet would be repeated by the next leader
    second.kill()
    fired |= site.expect({"Cluster has no leader": "Unreachable: node 2.*node 3"})
    start_together([second, third])
    site.expect_resolved(*fired)


@drill(step_s=0.2)
def test_a_removed_cluster_node_is_not_down(site):
    install_cluster(site, 4, "host.instance=")
    name = site.call("GET", "nodes")["nodes"][3]["name"]
    hosts = lambda: [
        a["labels"]["instance"] for a in site.call("GET", "alarms?limit=1000")["alarms"] if a["name"] == "Host is down"
    ]
    site.run(120, lambda: len(hosts()) == 4)
    check(name in hosts(), hosts())
    site.call("DELETE", "nodes/4")
    site.run(240, lambda: name not in hosts())
    check(len(hosts()) == 3, hosts())
    site.stay_silent(15)


@drill(step_s=0.1)
def test_a_cluster_node_has_a_wrong_clock_and_then_a_locked_catalog(site):
    first, _, third = install_cluster(site)
    site.clock.shift_wall("node-3", 20)
    fired = site.expect({"Cluster node is degraded": "Node 3 .*clock"})
    site.clock.shift_wall("node-3", -20)
    site.expect_resolved(*fired)
    with lagging(third, first):
        fired = site.expect({"Belfry: a consumer has stopped": "node-3"})
    site.expect_resolved(*fired)


@contextlib.contextmanager
def sharded(site, *settings):
    with own_backends() as backends:
        server = site.belfry("monitor-1", 2353, *settings)
        server.env.update(
            backends.env(count=1, session_timeout="5m", checkpoint_interval="20s", backup_interval="2m"),
            BELFRY_SELF__ENABLED="true",
        )
        site.processes.append(backends.broker)
        backends.broker.stop()
        backends.broker.env.update(site.clock.environment("broker"))
        backends.broker.start(60)
        wait_for_shards(server.start(120))
        site.install(server=server, agent=False)
        yield backends.bucket


@drill(step_s=1)
def test_the_bucket_of_the_shards_rejects_writes(site):
    with sharded(site) as bucket:
        for is_backup, subjects in (True, {"Belfry: backups fail": "backup"}), (
            False,
            {"Shard is failing": "1 shard on .*bucket.*HTTP 503 SlowDown"},
        ):
            bucket.fault = (
                lambda method, key: "throttle" if method == "PUT" and ("cluster-backups" in key) == is_backup else None
            )
            fired = site.expect(subjects, within_s=480)
            bucket.fault = lambda method, key: None
            site.expect_resolved(*fired, within_s=480)


@drill(step_s=1)
def test_the_broker_of_the_shards_stops(site):
    with sharded(site):
        broker = site.processes[-1]
        check(site.call("GET", "status")["pipeline"]["received"]["refused_last_hour"] == 0, "the start rejects nothing")
        broker.stop()
        fired = site.expect({"Shard is failing": "Writes are failing: Kafka"}, within_s=240)
        site.stay_silent(120)
        broker.start(60)
        site.expect_resolved(*fired, within_s=480)
        site.stay_silent(420)


@drill(step_s=1)
def test_a_tenant_reaches_its_series_limit_on_shards(site):
    with sharded(site, "metric.max_series_per_metric=500"):
        explode_cardinality(site)
        fired = site.expect({"Belfry: samples are refused": "series limit"}, within_s=360)
        del site.routines["sender"]
        site.expect_resolved(*fired, within_s=780)


@drill(step_s=1)
def test_a_shard_reaches_its_series_limit(site):
    with sharded(site, "metric.max_series=4000"):
        explode_cardinality(site)
        fired = site.expect({"Shard is dropping samples": "dropped"})
        del site.routines["sender"]
        site.expect_resolved(*fired, within_s=780)
