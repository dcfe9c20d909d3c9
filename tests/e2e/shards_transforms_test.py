"""Hourly aggregation across tenants and leaders."""
import json
import pathlib
import tempfile
import time

from alarms_test import call
from cluster_test import wait
from harness import Server, check
from shards_rig import own_backends, start_all, wait_for_shards
from shards_thresholds_test import API, CALLS, MERGED, TOTAL, alarm_named, values_of
from transforms_test import PRE, SPEC

COUNTER_SPECS = {"pre_transform_specs": PRE.replace("mem.total_mb", CALLS), "transform_specs": SPEC}


def test_a_new_leader_aggregates_the_pending_hour_of_a_tenant_without_a_project():
    with tempfile.TemporaryDirectory() as specs, own_backends() as backends:
        pathlib.Path(specs, "pre_transform_specs.json").write_text(PRE)
        pathlib.Path(specs, "transform_specs.json").write_text(SPEC)
        hour_ms = (int(time.time()) // 3600 - 2) * 3_600_000
        with backends.cluster() as cluster:

            def restart(delay, position):
                for node in cluster.nodes:
                    node.stop()
                    node.env.update(BELFRY_TRANSFORM__SPECS_DIR=specs, BELFRY_TRANSFORM__DELAY=delay)
                    position(pathlib.Path(node.data, "transform.position"))
                start_all(cluster)

            def request(method, path, body=None):
                leader = cluster.leader()
                headers = {**leader.admin(), "X-Scope-OrgID": "shop", "Content-Type": "application/json"}
                return leader.request(method, path, body, headers)

            def aggregates():
                status, body, _ = request("GET", "/api/v1/query?query=%7Baggregation_period=%22hourly%22%7D[9h]")
                return status == 200 and json.loads(body)["data"]["result"]

            sample = json.dumps(
                {"name": "mem.total_mb", "dimensions": {"hostname": "a"}, "timestamp": hour_ms, "value": 7}
            )
            wait("the write", lambda: request("POST", "/monasca/v2.0/metrics", sample)[0] == 204)
            restart("9h", lambda file: file.write_text(str(hour_ms)))
            position = lambda: pathlib.Path(cluster.leader().data, "transform.position").read_text()
            wait("the saved position, which has a checksum", lambda: position() != str(hour_ms), 60)
            restart("1s", pathlib.Path.unlink)
            wait("the aggregate", aggregates, 180)
            check([series["values"] for series in aggregates()] == [[[hour_ms / 1000 + 3600, "7"]]], aggregates())


def check_a_counter_keeps_the_count_of_an_idle_shard(env, add_specs):
    """Each aggregation, like this query, selects a range in which that shard may have no samples."""
    with own_backends() as backends, Server(env=backends.env()) as server:
        wait_for_shards(server)
        start_ms = int(time.time()) // 10 * 10_000 - 1_200_000
        part = lambda shard, values: (
            {"__name__": CALLS, "service": "shop", "belfry_shard": shard},
            [(start_ms + 10_000 * step, value) for step, value in enumerate(values)],
        )
        server.write([part("0", [*range(120)] + [119] * 30), part("1", [0] + [500] * 60)])
        wait("the count of the active shard", lambda: values_of(server, MERGED) == [119])
        server.stop()
        server.env.update(env)
        wait_for_shards(server.start())
        add_specs(server)
        wait("the count of both", lambda: values_of(server, MERGED) == [619], 90)
        wait("an interval that is not merged yet", lambda: time.time() % 10 < 1, 60)
        call(server, "POST", f"{API}/alarm-definitions", TOTAL, 201)
        server.kill()
        wait_for_shards(server.start())
        wait("the count outlasts a new alarm and a crash", lambda: alarm_named(server, "total").get("value") == 619, 60)


def test_a_tenants_transform_keeps_the_origin_of_a_merged_counter():
    check_a_counter_keeps_the_count_of_an_idle_shard(
        {}, lambda server: call(server, "PUT", f"{API}/transforms", COUNTER_SPECS)
    )


def test_an_alarm_right_after_a_transform_gets_the_whole_count_and_no_earlier_value():
    def add_both(server):
        call(server, "PUT", f"{API}/transforms", COUNTER_SPECS)
        call(server, "POST", f"{API}/alarm-definitions", {"name": "low", "expression": f"last({CALLS}) < 600"}, 201)
        wait("the whole count", lambda: alarm_named(server, "low").get("value") == 619, 60)
        history = call(server, "GET", f"{API}/alarms/{alarm_named(server, 'low')['id']}/history")["entries"]
        check(all(entry["new"] != "ALARM" for entry in history), history)

    check_a_counter_keeps_the_count_of_an_idle_shard({}, add_both)


def test_a_transform_from_files_keeps_the_origin_of_a_merged_counter():
    with tempfile.TemporaryDirectory() as specs:
        pathlib.Path(specs, "pre_transform_specs.json").write_text(PRE.replace("mem.total_mb", CALLS))
        pathlib.Path(specs, "transform_specs.json").write_text(SPEC)
        check_a_counter_keeps_the_count_of_an_idle_shard({"BELFRY_TRANSFORM__SPECS_DIR": specs}, lambda server: None)
