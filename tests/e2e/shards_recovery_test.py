"""Sharded mode when Kafka or the bucket has lost data."""
import shutil
import time

from cluster_test import wait
from harness import Server, check
from logs_test import push
from shards_rig import get, own_backends, wait_for_checkpoints, wait_for_shards
from shards_test import status_text, write_now


def write_lines(server, count):
    for _ in range(count):
        lines = [[str(time.time_ns()), "line"]]
        wait("an accepted write", lambda: push(server, {"app": "a"}, lines)[0] == 204)


def count_lines(server):
    status, body = get(server, "/loki/api/v1/query", query='sum(count_over_time({app="a"}[1h]))')
    return int(body["data"]["result"][0]["value"][1]) if status == 200 else None


def test_a_truncated_partition_neither_hides_new_records_nor_repeats_old_ones():
    with own_backends() as backends, Server(env=backends.env(count=1)) as server:
        broker = backends.broker
        wait_for_shards(server)
        write_lines(server, 3)
        broker.stop()
        shutil.copytree(broker.data, broker.data + ".earlier")
        broker.start()
        write_lines(server, 5)
        wait("the lines are applied", lambda: not status_text(server) and count_lines(server) == 8)
        wait_for_checkpoints(server)
        broker.stop()
        shutil.rmtree(broker.data)
        shutil.move(broker.data + ".earlier", broker.data)
        broker.start()
        wait("the loss is reported", lambda: "no longer has offset" in status_text(server))
        write_lines(server, 20)  # with a new producer, and past the checkpoint's offset
        server.stop()
        server.start()
        wait("it is still reported", lambda: "no longer has offset" in status_text(server))
        server.stop()
        server.env["BELFRY_SHARDS__ACCEPT_DATA_LOSS"] = "true"
        server.start()
        wait("a result", lambda: count_lines(server))
        check(count_lines(server) == 28, count_lines(server))


def test_a_missing_state_object_costs_no_data():
    with own_backends() as backends, Server(env=backends.env(count=1)) as server:
        objects, key = backends.bucket.objects, f"{backends.topic}/shards/0/state"
        wait_for_shards(server)
        check(write_now(server) == 204, "a write")
        wait_for_checkpoints(server)
        del objects[key]
        wait("its owner writes it again", lambda: key in objects)
        server.stop()
        state = objects.pop(key)
        server.start()
        wait("the object is named", lambda: key + " is missing" in status_text(server))
        objects[key] = state
        wait_for_shards(server)
        check(server.query("up"), "the data")
