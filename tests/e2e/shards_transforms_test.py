"""Hourly aggregation across tenants and leaders."""
import json
import pathlib
import tempfile
import time

from cluster_test import wait
from harness import check
from shards_rig import own_backends, start_all
from transforms_test import PRE, SPEC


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
