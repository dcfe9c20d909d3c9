"""The cardinality budget, the disk budget and the retention settings."""
import json
import os
import pathlib
import random
import shutil
import subprocess
import tempfile
import time
import urllib.parse

from cluster_test import Cluster, wait
from harness import BINARY, Server, check, until, until_value

DAY_MS = 86_400_000
API = "/api/v1/belfry/"
FAST = ["--set", "logs.seal_interval=1s", "--set", "logs.fold_interval=1s"]


def call(server, method, path, body=None, headers=None):
    headers = {"Content-Type": "application/json", **(server.admin() if headers is None else headers)}
    status, text, _ = server.request(method, API + path, body and json.dumps(body), headers)
    return status, json.loads(text)


def push_day(server, days_ago, lines=1):
    """Each line takes 50 kB on disk."""
    noise, start_ns = random.Random(days_ago), time.time_ns() - days_ago * DAY_MS * 10**6
    values = [[str(start_ns - i), noise.randbytes(50_000).hex()] for i in range(lines)]
    body = json.dumps({"streams": [{"stream": {"day": str(days_ago)}, "values": values}]})
    return server.request("POST", "/loki/api/v1/push", body, {"Content-Type": "application/json"})[0]


def stored_days(server):
    start_ns = time.time_ns() - 300 * DAY_MS * 10**6
    body = server.request("GET", f"/loki/api/v1/label/day/values?start={start_ns}")[1]
    return sorted(map(int, json.loads(body).get("data", [])))


def test_a_saved_retention_is_confirmed_audited_and_survives_a_crash():
    with Server(*FAST) as server:
        check(push_day(server, 200) == 400, "older than the default retention")
        check(call(server, "PUT", "storage", {"retention": "1y"}, {})[0] in (401, 403), "needs an administrator")
        for body in ({"retention": 30}, {"retention": "1m"}, {"retention_bytes": 20}, {"retension": "1y"}, ["1y"]):
            check(call(server, "PUT", "storage", body)[0] == 400, body)
        check(call(server, "PUT", "storage", {"retention": "1y"})[0] == 200, "an extension needs no confirmation")
        check({push_day(server, days) for days in (200, 20, 0)} == {204}, "ingestion follows the setting")
        server.kill()
        server.start()
        check(server.api("status/runtimeinfo")["storageRetention"] == "1y", "the setting was lost")
        preview = lambda: call(server, "GET", "storage/preview?retention=30d")[1]["stores"]
        until("the compaction", lambda: any(store["excess_bytes"] for store in preview()))
        server.stop()
        server.start()
        check(call(server, "PUT", "storage", {"retention": "30d"})[0] == 409, "a reduction needs a confirmation")
        check(stored_days(server) == [0, 20, 200], stored_days(server))
        check(call(server, "PUT", "storage", {"retention": "30d", "confirm": True})[0] == 200, "confirmed")
        until_value("expiry", lambda: stored_days(server), lambda days: days == [0, 20])
        entry = call(server, "GET", "audit?q=retention&category=change")[1]["entries"][0]
        change = {"field": "storage.retention_ms", "before": str(365 * DAY_MS), "after": str(30 * DAY_MS)}
        check(entry["changes"] == [change], entry)

        server.stop()
        server.flags += ["--retention", "60d"]
        server.start()
        check(call(server, "GET", "storage")[1]["retention_ms"] == 60 * DAY_MS, "the configuration takes precedence")
        check(call(server, "PUT", "storage", {"retention": "1y"})[0] == 409, "a configured value is locked")
        until("the saved value is reset", lambda: call(server, "GET", "audit?user=configuration")[1]["entries"])
        server.stop()
        server.flags = FAST
        server.start()
        check(call(server, "GET", "storage")[1]["retention_ms"] == 90 * DAY_MS, "a replaced value has returned")


def test_a_start_without_the_configuration_keeps_the_retention():
    retention = lambda server: call(server, "GET", "storage")[1]
    with Server(*FAST, "--retention", "280d", "--set", "blob.retention=30d") as server:
        check(push_day(server, 200) == 204 and push_day(server, 0) == 204, "push")
        status, backup, _ = server.request("GET", API + "backup", headers=server.admin())
        check(status == 200, backup[:200])
        server.flags = server.flags[: len(FAST)]
        for is_older_release in (True, False, False):
            server.stop()
            if is_older_release:  # only the record of its last startup has the configuration
                os.remove(f"{server.data}/retention.json")
            server.start()
            check(retention(server)["retention_ms"] == 280 * DAY_MS, retention(server))
            check(stored_days(server) == [0, 200], stored_days(server))
            check("blob.retention" in pathlib.Path(server.data, "retention.json").read_text(), "another period")
            shutil.rmtree(f"{server.data}/diagnostics")
        check(call(server, "PUT", "storage", {"retention": "1y"})[0] == 200, "a stored value can be edited")
        server.stop()
        server.flags += ["--retention", "30d"]
        server.start()
        until("an explicit setting deletes the day", lambda: stored_days(server) == [0], 90)
    with tempfile.TemporaryDirectory() as directory:
        subprocess.run([BINARY, "restore", "-", "--data", f"{directory}/data"], input=backup, check=True)
        with Server(data=f"{directory}/data") as restored:
            check(retention(restored)["retention_ms"] == 280 * DAY_MS, "the backup lacks the retention")


def test_a_misspelled_label_deletes_no_series():
    with Server() as server:
        samples = [(int(time.time() * 1000), 1.0)]
        server.write([({"__name__": "orders", "env": env}, samples) for env in ("prod", "test")])
        for selector, expected, left in (('orders{evn!="prod"}', 400, 2), ('orders{env!="prod"}', 204, 1)):
            path = "/api/v1/admin/tsdb/delete_series?" + urllib.parse.urlencode({"match[]": selector})
            check(server.request("POST", path, headers=server.admin())[0] == expected, selector)
            check(len(server.query("orders")) == left, selector)


def test_forwarding_keeps_the_saved_retention():
    with Server() as central, Server() as server:
        check(call(server, "PUT", "storage", {"retention": "1y"})[0] == 200, "saved")
        server.stop()
        server.flags += ["--set", f"forward.to=http://127.0.0.1:{central.port}"]
        server.start()
        check(server.api("status/runtimeinfo")["storageRetention"] == "1y", "the default retention would delete data")


def test_the_disk_budget_evicts_the_oldest_data_of_any_signal():
    settings = ["server.retention_bytes=16MiB", "metric.seal_interval=1s", "metric.fold_interval=1s"]
    with Server(*FAST, *(word for setting in settings for word in ("--set", setting))) as server:
        now = int(time.time())
        old = now - 30 * 86_400
        server.write([({"__name__": "level"}, [(old * 1000, 1), (now * 1000, 2)])])
        preview = lambda: call(server, "GET", "storage/preview?retention=20d")[1]["stores"][0]
        until("the old sample is compacted", lambda: preview()["excess_bytes"])
        check(server.query("level", old), "evicted below the budget")
        for days_ago in range(9, -1, -1):
            check(push_day(server, days_ago, lines=44) == 204, "the budget must not reject writes")
        # Usage is also within the budget before the lines are flushed.
        until_value("an eviction", lambda: stored_days(server), lambda days: 0 in days and len(days) <= 8, 120)
        report = until_value(
            "usage within the budget",
            lambda: call(server, "GET", "storage")[1],
            lambda found: found["wal_bytes"] + sum(store["bytes"] for store in found["stores"]) <= 16 << 20,
            120,
        )
        days = stored_days(server)
        check(3 <= len(days) <= 8 and days == list(range(len(days))), days)
        check(report["limited_by"] == "budget" and 3 < report["days_that_fit"] < 9, report)
        until("the old sample is evicted", lambda: not server.query("level", old))
        check(server.query("level", now), "current metrics were evicted")


def test_nodes_with_different_budgets_store_the_same_series_and_share_the_retention():
    with Cluster(3) as cluster:
        small = cluster.nodes[2]
        small.stop()
        wait("the change", lambda: call(cluster.leader(), "PUT", "storage", {"retention": "1y"})[0] == 200)
        series = [({"__name__": "orders", "id": str(i)}, [(int(time.time() * 1000), 1)]) for i in range(3000)]
        wait("the write", lambda: cluster.leader().write(series)[0] == 204)
        small.flags += ["--set", "server.cardinality_bytes_max=1MiB"]
        small.start(wait_s=60)
        wait("all series", lambda: small.query("count(orders) == 3000"))
        for node in cluster.nodes:
            wait("the retention", lambda: node.api("status/runtimeinfo")["storageRetention"] == "1y")


def test_a_retention_that_is_being_rolled_out_keeps_the_saved_one():
    def has(node, retention):
        return f'"storageRetention":"{retention}"'.encode() in node.request("GET", "/api/v1/status/runtimeinfo")[1]

    with Cluster(3) as cluster:
        wait("the change", lambda: call(cluster.leader(), "PUT", "storage", {"retention": "1y"})[0] == 200)
        for node, expected in zip(cluster.nodes, ("1y", "1y", "2y")):
            node.stop()
            node.flags += ["--retention", "2y"]
            node.start(wait_s=60)
            wait("the retention", lambda: has(node, expected), 60)


def test_the_cardinality_budget_rejects_only_the_offender():
    with Server("--set", "server.cardinality_bytes_max=4MiB") as server:

        def send(lines, tenant="shop"):
            return server.request("POST", "/api/v1/import/prometheus", "\n".join(lines), {"X-Scope-OrgID": tenant})

        def status_for(tenant):
            key = call(server, "POST", "keys", {"name": tenant, "scope": "read", "tenant": tenant})[1]["key"]
            return str(call(server, "GET", "status", headers={"Authorization": "Bearer " + key})[1])

        until("self metrics", lambda: server.query("process_open_fds"))
        for start in (0, 10_000):
            server.kill()
            server.start()
            status, body, _ = send(f'orders{{id="{start + i}"}} 1' for i in range(10_000))
            check(status == 400 and b"server.cardinality_bytes_max" in body, (status, body))
            check(send(['orders{id="1"} 2'])[0] == 204, "an existing series")
            check(send(f'orders{{run="{start}",code="{i}"}} 1' for i in range(20))[0] == 204, "without the label")
            check(send([f'level{{start="{start}"}} 1'], "lab")[0] == 204, "a new series of a small metric")
        check(server.counter("belfry_ingest_series") < 8000, "a restart must not renew the budget")
        check('metric "orders" has' in status_for("shop"), "the tenant learns the cause")
        operators = status_for("default")
        check("tenant shop uses the most" in operators and "orders" not in operators + status_for("lab"), operators)


def test_a_full_cardinality_budget_admits_the_host_metrics_of_new_agents():
    with Server("--set", "server.cardinality_bytes_max=1MiB") as server:
        send = lambda lines: server.request("POST", "/api/v1/import/prometheus", "\n".join(lines))[0]
        check(send(f"order_{i} 1" for i in range(5000)) == 400, "the budget is full")
        check(send(['node_md_disks{job="shop",instance="nas"} 1']) == 400, "another job")
        check(send(['node_md_disks{job="host",instance="nas"} 1']) == 204, "an agent's host metric")


def test_a_configured_retention_wins_even_at_its_default_value():
    with Server("--retention", "90d") as server:
        body = json.dumps({"retention": "7d", "confirm": True})
        status, text, _ = server.request("PUT", "/api/v1/belfry/storage", body, server.admin())
        check(status == 409 and b"server.retention" in text, text)
