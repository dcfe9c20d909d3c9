"""At the topics' size limit, a quiet topic keeps its records and telemetry is still ingested."""
import json
import time

from cluster_test import QUIET, Cluster, status_of, wait
from harness import Server, check
from kafka_cluster_test import ROOT, ask

RECORD = json.dumps({"value": "x" * 900_000}).encode()
SEGMENTS = {"BELFRY_JOURNAL__SEGMENT_BYTES": "1MiB"}


def produce(node):
    return node.request("POST", ROOT + "topics/busy/records", RECORD, {"Content-Type": "application/json"})


def first_records(node, topic):
    def read():
        status, answer, _ = node.request("GET", ROOT + f"topics/{topic}/records?from=oldest&limit=1")
        return status == 200 and json.loads(answer)

    return wait(f"{topic} is readable", read)["records"]


def test_at_bytes_max_producers_are_rejected_and_nothing_else_is():
    with Server(env={**QUIET, **SEGMENTS, "BELFRY_KAFKA__BYTES_MAX": "16MiB"}) as s:
        ask(s, "POST", "topics/quiet/records", {"value": "paid"})
        for _ in range(18):
            check(produce(s)[0] == 200, "rejected below the limit")
        wait("producers are rejected", lambda: produce(s)[0] == 503)
        check(b"kafka.bytes_max" in produce(s)[1], "the error does not name the limit")
        check(s.counter("belfry_queue_refused_total", reason="topic_size") >= 2, "rejections are not counted")
        wait("the status fails", lambda: status_of(s)[0] == 1)
        check("kafka.bytes_max" in status_of(s)[1], "the status does not name the limit")
        wait("the log names the topic", lambda: any("largest_topic=busy" in line for line in s.output))
        check(first_records(s, "busy")[0]["offset"] == 0, "the busy topic lost records")

        now = time.time()
        span = {"traceId": "1" * 32, "id": "2" * 16, "name": "pay", "timestamp": int(now * 1e6), "duration": 1}
        for path, body in (
            ("/api/v1/import/prometheus", "up 1\n"),
            ("/api/v2/spans", json.dumps([span])),
            ("/insert/jsonline", '{"_msg": "paid"}\n'),
        ):
            status, answer, _ = s.request("POST", path, body.encode(), {"Content-Type": "application/json"})
            check(status < 300, f"{path}: {status} {answer}")

        check(s.request("DELETE", ROOT + "topics/busy", headers=s.admin())[0] == 204, "the topic is not deleted")
        wait("producers are accepted again", lambda: produce(s)[0] == 200)
        check([r["value"] for r in first_records(s, "quiet")] == ["paid"], "the quiet topic lost its record")


def test_a_limit_below_the_segment_size_frees_deleted_records():
    with Server(env={**QUIET, "BELFRY_KAFKA__BYTES_MAX": "16MiB"}) as s:
        for _ in range(4):
            wait("producers are rejected", lambda: any(produce(s)[0] == 503 for _ in range(10)))
            check(s.request("DELETE", ROOT + "topics/busy", headers=s.admin())[0] == 204, "the topic is not deleted")
            wait("producers are accepted again", lambda: produce(s)[0] == 200)


def test_one_tenant_cannot_fill_bytes_max():
    with Server(env={**QUIET, **SEGMENTS, "BELFRY_KAFKA__BYTES_MAX": "16MiB"}) as s:

        def call(tenant, method="POST", path="topics/a/records", body=RECORD):
            return s.request(method, ROOT + path, body, {**s.admin(), "X-Scope-OrgID": tenant})

        for _ in range(14):  # the last one exceeds three quarters
            check(call("shop")[0] == 200, "rejected within its share")
        small = b'{"value": "x"}'
        wait("the tenant is rejected", lambda: call("shop", body=small)[0] == 503)
        check(b"their share of kafka.bytes_max" in call("shop")[1], "the error does not name the limit")
        check(s.counter("belfry_queue_refused_total", reason="tenant_size") >= 2, "rejections are not counted")
        wait("the log names the tenant", lambda: any("tenant=shop" in line for line in s.output))
        for day in range(3):
            check(
                call("shop", path=f"topics/day{day}/records")[0] == 503, "accepted in a topic that it has just created"
            )
        check(call("bank")[0] == call("default")[0] == 200, "other tenants are rejected")
        check(call("shop", "DELETE", "topics/a", None)[0] == 204, "the topic is not deleted")
        wait("the tenant is accepted again", lambda: call("shop")[0] == 200)


def test_retention_bytes_evicts_only_the_busy_topic_on_every_node():
    with Cluster(3, env={**SEGMENTS, "BELFRY_KAFKA__RETENTION_BYTES": "3MiB"}) as cluster:
        first = cluster.nodes[0]  # it still holds its segments for the nodes that have just joined
        ask(first, "POST", "topics/quiet/records", {"value": "paid"})
        for _ in range(10):
            wait("the record is accepted", lambda: produce(first)[0] == 200)
        wait("only three records are left", lambda: first_records(first, "busy")[0]["offset"] >= 7)
        for number, node in enumerate(cluster.nodes, 1):  # only the leader serves reads
            if cluster.leader() is not node:
                cluster.command(cluster.leader(), "cluster", "move-leader", str(number))
            wait(f"node {number} leads", lambda: cluster.leader() is node)
            check([r["value"] for r in first_records(node, "quiet")] == ["paid"], f"node {number} lost the quiet topic")
            check(first_records(node, "busy")[0]["offset"] >= 7, f"node {number} has evicted records")
