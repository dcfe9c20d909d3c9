"""Deletions that reach Kafka after their retry."""
import json
import time

from harness import Server, check
from logs_test import lines_of, push
from shards_rig import own_backends, wait_for_shards


def test_a_deletion_that_arrives_after_its_retry_keeps_newer_writes():
    then_s = int(time.time()) - 60
    with own_backends() as backends, Server(env=backends.env(count=1)) as server:
        broker, topic = backends.broker, f"/api/v1/belfry/queue/topics/{backends.topic}/records"

        def delete():
            for path in (
                "/api/v1/admin/tsdb/delete_series?match[]=stock",
                f"/loki/api/v1/delete?query=%7Bjob=%22stock%22%7D&start={then_s - 1}&end={then_s + 1}",
            ):
                check(server.request("POST", path, headers=server.admin())[0] == 204, path)

        def counts():
            return len(server.query("stock", then_s)), len(lines_of(server, '{job="stock"}'))

        def write():
            server.write([({"__name__": "stock"}, [(then_s * 1000, 1)])])
            check(push(server, {"job": "stock"}, [[str(then_s * 10**9), "corrected"]])[0] == 204, "the import")
            check(counts() == (1, 1), "the import is stored")

        wait_for_shards(server)
        delete()
        deletions = json.loads(broker.request("GET", f"{topic}?from=oldest")[1])["records"]
        check(len(deletions) == 2, deletions)
        write()
        server.stop()
        check(broker.request("POST", topic, json.dumps(deletions))[0] == 200, "the late copies")
        server.start()
        wait_for_shards(server)
        check(counts() == (1, 1), "the import is kept")
        delete()
        check(counts() == (0, 0), "a new request deletes it")

        server.stop()
        check(broker.request("DELETE", topic.removesuffix("/records"), headers=broker.admin())[0] == 204, "a new topic")
        server.env["BELFRY_SHARDS__ACCEPT_DATA_LOSS"] = "true"
        server.start()
        wait_for_shards(server)
        write()
        delete()
        check(counts() == (0, 0), "the offsets of the old topic supersede nothing")
