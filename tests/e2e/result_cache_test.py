"""The result cache through the three query APIs, on a single node, in a cluster and on shards."""
import json
import os
import time
from urllib.parse import urlencode

from cluster_test import Cluster
from harness import Server, check, until
from logs_test import push
from service_metrics_test import call, spans_of
from shards_rig import own_backends, wait_for_shards

STEP_S = 600
REUSED = "belfry_query_cache_reused_steps_total"


def check_cache(server, reader=None):
    """Writes to `server`, and queries `reader`."""
    reader = reader or server
    end_s = int(time.time()) // STEP_S * STEP_S - STEP_S
    chart = {"start": end_s - 30 * STEP_S, "end": end_s, "step": STEP_S}

    def write(steps_ago):
        time_s, name = end_s - steps_ago * STEP_S - 1, f"n{steps_ago}"
        time_ns = str(time_s * 10**9)
        server.write([({"__name__": "orders", "name": name}, [(time_s * 1000, 1)])])
        push(server, {"job": "orders", "name": name}, [[time_ns, "placed"]])
        ids = {"traceId": os.urandom(16).hex(), "spanId": "1" * 16}
        span = {**ids, "name": name, "startTimeUnixNano": time_ns, "endTimeUnixNano": time_ns}
        call(server, "POST", "/v1/traces", spans_of("orders", [span]))

    def total(path, query, **more):
        status, body, _ = reader.request("GET", f"{path}/query_range?" + urlencode({"query": query, **chart, **more}))
        check(status == 200, body)
        found = json.loads(body)
        if "data" in found:
            return sum(float(value) for series in found["data"]["result"] for _, value in series["values"])
        return sum(sample.get("value", 0) for series in found["series"] for sample in series["samples"])

    charts = [
        ("/api/v1", "sum(count_over_time(orders[10m]))"),
        ("/loki/api/v1", 'sum(count_over_time({job="orders"}[10m]))'),
        ("/tempo/api/metrics", "{} | count_over_time() by (name)"),
    ]
    for count, steps_ago in enumerate((3, 20, 11, 12), 1):
        write(steps_ago)
        for one in charts:
            if reader is not server:
                until("replication", lambda: total(*one, nocache=1) == count)
            reused = reader.counter(REUSED)
            check(total(*one, nocache=1) == count and reader.counter(REUSED) == reused, f"{one} without the cache")
            check(total(*one) == count, f"{one} after a late write")
            check(total(*one) == count and reader.counter(REUSED) > reused, f"{one} from the cache")
    for path in (
        "/api/v1/admin/tsdb/delete_series?" + urlencode({"match[]": 'orders{name="n20"}'}),
        "/loki/api/v1/delete?" + urlencode({"query": '{name="n20"}', "start": chart["start"], "end": end_s}),
    ):
        check(server.request("POST", path, headers=server.admin())[0] == 204, path)
    if reader is not server:
        until("replication", lambda: [total(*one, nocache=1) for one in charts] == [3, 3, 4])
    check([total(*one) for one in charts] == [3, 3, 4], "the deletions apply at once")


def test_cached_charts_follow_late_writes_and_deletions():
    with Server() as server:
        check_cache(server)


def test_a_followers_cached_charts_follow_the_changes_on_the_leader():
    with Cluster(3) as cluster:
        leader = cluster.leader()
        check_cache(leader, next(node for node in cluster.nodes if node is not leader))


def test_cached_charts_follow_the_changes_of_every_shard():
    with own_backends() as backends, Server(env=backends.env(count=3)) as server:
        wait_for_shards(server)
        check_cache(server)
