"""Sharded mode when Kafka or the bucket has lost data, or a Kafka client has stalled."""
import concurrent.futures
import contextlib
import json
import shutil
import signal
import subprocess
import tempfile
import time

from cluster_test import wait
from harness import Server, check, freeze
from logs_test import push
from queue_test import ask
from ports import free_port
from shards_rig import (
    Backends,
    NumberedLoad,
    count_lines,
    get,
    make_span,
    own_backends,
    restart_all,
    send_spans,
    shard_status,
    wait_for_balance,
    wait_for_checkpoints,
    wait_for_shards,
)
from shards_test import status_text, write_now
from trace_queries_test import resource


def write_lines(server, count):
    for _ in range(count):
        lines = [[str(time.time_ns()), "line"]]
        wait("an accepted write", lambda: push(server, {"app": "a"}, lines)[0] == 204)


def create_topic(backends, settings):
    ask(backends.broker, "POST", "topics", {"name": backends.topic, "partitions": 1, "settings": settings})


def test_a_truncated_partition_neither_hides_new_records_nor_repeats_old_ones():
    check_truncated_partition(has_checkpoint=True)


def test_records_that_a_truncated_partition_lost_are_kept_once_applied():
    check_truncated_partition(has_checkpoint=False)


def check_truncated_partition(has_checkpoint):
    interval = "3s" if has_checkpoint else "1h"
    with own_backends() as backends, Server(env=backends.env(count=1, checkpoint_interval=interval)) as server:
        broker = backends.broker
        wait_for_shards(server)
        write_lines(server, 3)
        freeze(broker.process)
        shutil.copytree(broker.data, broker.data + ".earlier")
        broker.process.send_signal(signal.SIGCONT)
        write_lines(server, 5)
        wait("the lines are applied", lambda: not status_text(server) and count_lines(server) == 8)
        if has_checkpoint:
            wait_for_checkpoints(server)
        backends.bucket.fault = lambda method, key: "throttle"  # or the rebalance would cause a checkpoint
        broker.stop()
        shutil.rmtree(broker.data)
        shutil.move(broker.data + ".earlier", broker.data)
        broker.start()
        wait("the loss is reported", lambda: "no longer has offset" in status_text(server))
        backends.bucket.fault = lambda method, key: None
        write_lines(server, 20)  # with a new producer, and past the checkpoint's offset
        server.stop()
        server.start()
        wait("it is still reported", lambda: "no longer has offset" in status_text(server))
        server.stop()
        server.env["BELFRY_SHARDS__ACCEPT_DATA_LOSS"] = "true"
        server.start()
        wait("a result", lambda: count_lines(server))
        check(count_lines(server) == 28, count_lines(server))


def test_the_loss_of_the_topic_or_of_kafka_triggers_a_checkpoint():
    with own_backends() as backends, Server(env=backends.env(count=1, checkpoint_interval="1h")) as server:
        broker, topic = backends.broker, f"/api/v1/belfry/queue/topics/{backends.topic}"

        def write_and_lose(total, lose):
            write_lines(server, 5)
            wait("the lines are applied", lambda: not status_text(server) and count_lines(server) == total)
            lose()
            wait("a checkpoint", lambda: shard_status(server)["shards"][0].get("checkpoint_offset", 0) >= total)

        wait_for_shards(server)
        write_and_lose(5, broker.stop)
        broker.start()
        write_and_lose(10, lambda: broker.request("DELETE", topic, headers=broker.admin()))
        server.kill()
        server.env["BELFRY_SHARDS__ACCEPT_DATA_LOSS"] = "true"
        server.start()
        wait("a result", lambda: count_lines(server))
        check(count_lines(server) == 10, count_lines(server))


def test_a_broker_that_returns_empty_during_a_bucket_outage_costs_no_applied_records():
    with own_backends() as backends, backends.cluster(checkpoint_interval="1h", session_timeout="30s") as cluster:
        broker, server, load = backends.broker, cluster.nodes[0], NumberedLoad(cluster)
        load.advance(20)
        load.stop()
        load.check_stored_once(server)
        backends.bucket.fault = lambda method, key: "throttle"
        broker.stop()
        shutil.rmtree(broker.data)
        broker.start()
        for node in cluster.nodes:
            wait("the remedy is named", lambda: "if it was deleted" in status_text(node))
        check(server.request("GET", "/-/writable")[0] == 503, "writes are rejected")
        backends.bucket.fault = lambda method, key: None
        is_saved = lambda shard: shard.get("checkpoint_offset", -1) == shard.get("offset")
        wait("checkpoints", lambda: all(map(is_saved, shard_status(server)["shards"])))
        restart_all(cluster, BELFRY_SHARDS__ACCEPT_DATA_LOSS="true")
        wait_for_balance(cluster)
        load.check_stored_once(server)


def test_a_stalled_consumer_is_reported_and_replaced():
    with own_backends() as backends, tempfile.NamedTemporaryFile(buffering=0) as properties:
        properties.write(b"fetch.wait.max.ms=300000\n")
        with Server(env=backends.env(count=2, properties=properties.name)) as server:
            wait_for_shards(server)
            write_lines(server, 3)
            wait("the stall is reported", lambda: "has stalled" in status_text(server))
            wait("it counts as failing", lambda: server.counter("belfry_shards_failing") == 1)
            properties.truncate(0)  # only a new client reads the file
            wait("the lines", lambda: count_lines(server) == 3 and not status_text(server))


def test_writes_are_rejected_before_kafka_deletes_what_a_lagging_shard_has_not_applied():
    with own_backends() as backends:
        create_topic(backends, {"retention.ms": "20000"})
        with Server(env={**backends.env(count=1), "BELFRY_QUEUE__DISK_FULL_RATIO": "0.0001"}) as server:
            wait_for_shards(server)
            write_lines(server, 1)
            wait("the lag is reported", lambda: "retention.ms" in status_text(server))
            wait("rejected writes", lambda: write_now(server) == 503)


def test_a_short_topic_retention_shortens_the_checkpoint_interval():
    with own_backends() as backends:
        create_topic(backends, {"retention.ms": "20000"})
        with Server(env=backends.env(count=1, checkpoint_interval="1h")) as server:
            wait_for_shards(server)
            write_lines(server, 1)
            wait("a checkpoint", lambda: shard_status(server)["shards"][0]["checkpoint_offset"] > 0)


def test_a_topic_that_can_delete_records_early_is_rejected():
    for name, value in (("retention.bytes", "4000000"), ("cleanup.policy", "compact")):
        with own_backends() as backends:
            create_topic(backends, {name: value})
            with Server(env=backends.env(count=1)) as server:
                wait(f"the status names {name}", lambda: name in status_text(server))
                check(write_now(server) == 503, "writes are rejected")


def test_a_group_client_that_cannot_join_is_replaced():
    with own_backends() as backends, contextlib.ExitStack() as stack:
        kcat = ["kcat", "-b", backends.brokers]
        subprocess.run([*kcat, "-P", "-t", "other"], input=b"x", check=True)
        # Its assignment strategy is incompatible with Belfry's.
        member = stack.enter_context(subprocess.Popen([*kcat, "-G", backends.topic, "other"], stderr=subprocess.PIPE))
        stack.callback(member.terminate)
        check(any(b"assigned" in line for line in member.stderr), "kcat joins")
        with Server(env=backends.env(count=1)) as server:
            wait("a new client", lambda: "replacing its client" in "".join(server.output))
            member.terminate()
            wait_for_shards(server)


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


def test_a_partial_response_names_the_missing_shard():
    with own_backends() as backends, Server(env=backends.env(count=2)) as server:
        wait_for_shards(server)
        now_ns = time.time_ns() - 10**9
        for n in range(20):
            server.write([({"__name__": "m", "n": str(n)}, [(now_ns // 10**6, 1)])])
            push(server, {"n": str(n)}, [[str(now_ns), "line"]])
        server.stop()
        backends.bucket.fault = lambda method, key: "throttle" if "/shards/1/" in key else None
        server.start()
        wait("shard 0", lambda: shard_status(server)["shards"][0]["state"] == "serving", 120)
        for api, query in (("", "count(m)"), ("", "sum(m * m)"), ("/loki", 'sum(count_over_time({n=~".+"}[1h]))')):
            check(get(server, api + "/api/v1/query", query=query)[0] == 503, query)
            status, body = get(server, api + "/api/v1/query", query=query, partial_response="true")
            check(status == 200 and "shard 1 is unavailable" in str(body["warnings"]), body)
            check(0 < int(body["data"]["result"][0]["value"][1]) < 20, body)
        status, body = get(
            server, "/api/v1/query", query=" + ".join(f'count(m{{x!="{n}"}})' for n in range(70)), partial_response="1"
        )
        check(status == 200, f"many selectors do not wait until the query times out: {body}")
        lookups = (get(server, f"/jaeger/api/traces/{n:032x}", partial_response="true")[0] for n in range(1, 20))
        check(503 in lookups, "a trace in the missing shard is not reported as absent")


def test_a_replay_counts_spans_at_their_arrival_and_pairs_them_across_the_checkpoint():
    with own_backends() as backends, Server(env=backends.env(count=1, checkpoint_interval="1h")) as server:

        def samples():
            found = server.query('traces_service_graph_request_total{client="web",server="db"}[1h]')
            return [sample for series in found for sample in series["values"] if sample[1] != "0"]

        wait_for_shards(server)
        send_spans(server, [resource("web", [make_span(1, 1, 0, "call", time.time_ns(), 1, kind=3)])])
        check(get(server, f"/jaeger/api/traces/{1:032x}")[0] == 200, "the client span")
        server.stop()
        wait_for_shards(server.start())
        send_spans(server, [resource("db", [make_span(1, 2, 1, "serve", time.time_ns(), 1, kind=2)])])
        wait("the call", samples)
        first = samples()[0]
        server.kill()
        wait_for_shards(server.start())
        wait("the replayed call", samples)
        check(samples()[0][0] <= first[0] and samples()[-1][1] == "1", f"{samples()} after {first}")


def test_writes_do_not_pile_up_while_kafka_is_down():
    with own_backends() as backends, Server(env=backends.env(count=1)) as server:
        wait_for_shards(server)
        backends.broker.kill()
        check(write_now(server) == 503, "the first write")
        before_mb = server.memory_mb()
        with concurrent.futures.ThreadPoolExecutor(40) as pool:
            line = [[str(time.time_ns()), "x" * 100_000]]
            writes = [pool.submit(push, server, {"app": str(n)}, line) for n in range(2_000)]
            pending = concurrent.futures.wait(writes, 120).not_done
            pool.shutdown(cancel_futures=True)
        check(not pending and {write.result()[0] for write in writes} == {503}, "all writes are rejected")
        check(server.memory_mb() < before_mb + 100, "200 MB of rejected lines are not kept")
        backends.broker.start()
        wait("accepted writes", lambda: write_now(server) == 204)


def test_a_server_with_the_bucket_of_another_topic_does_not_write_to_a_topic_in_use():
    with own_backends() as backends, Server(env=backends.env(count=1)) as owner:
        with Server(env=Backends(backends.brokers, backends.bucket).env(count=1)) as stray:
            for server in (owner, stray):
                wait_for_shards(server)
                write_lines(server, 1)
                wait_for_checkpoints(server)
                server.stop()
            stray.env["BELFRY_SHARDS__TOPIC"] = backends.topic
            stray.start()
            wait("the conflict is reported", lambda: "in use with another bucket" in status_text(stray))
            check(write_now(stray) == 503, "it writes nothing")


def test_a_missing_blob_file_does_not_stop_checkpoints():
    with own_backends() as backends, Server(env=backends.env(count=1)) as server:
        wait_for_shards(server)
        check(server.request("POST", "/api/v1/belfry/blobs/old", "a")[0] == 204, "a blob")
        wait_for_checkpoints(server)
        server.kill()
        shutil.rmtree(server.data + "/shards")
        backends.bucket.fault = lambda method, key: "fail" if method == "GET" and "/blobs/part" in key else None
        wait_for_shards(server.start())
        check(server.request("POST", "/api/v1/belfry/blobs/new", "b")[0] == 204, "another blob")
        wait_for_checkpoints(server)
        backends.bucket.fault = lambda method, key: None
        check([get(server, "/api/v1/belfry/blobs/" + key)[1] for key in ("old", "new")] == ["a", "b"], "both blobs")


def test_a_followers_new_address_is_recorded():
    with own_backends() as backends, backends.cluster(count=3) as cluster:
        leader = cluster.leader()
        moved, address = next(node for node in cluster.nodes if node is not leader), f"127.0.0.1:{free_port()}"
        moved.stop()
        moved.flags[moved.flags.index("--listen") + 1] = address
        moved.start(wait_s=60)
        wait("the new address", lambda: address in [node["address"] for node in cluster.report(leader)["nodes"]])


def test_a_frozen_broker_blocks_no_probes_and_causes_no_later_rejections():
    with own_backends() as backends, Server(env={**backends.env(), "BELFRY_HTTP__WORKERS": "6"}) as server:
        wait_for_shards(server)
        write_lines(server, 1)
        send = lambda app: push(server, {"app": str(app)}, [[str(time.time_ns()), "line"]])[0]
        with concurrent.futures.ThreadPoolExecutor(40) as pool:
            freeze(backends.broker.process)
            try:
                writes = [pool.submit(send, app) for app in range(40)]
                time.sleep(1)
                check(server.request("GET", "/-/ready")[0] == 200, "the probe succeeds")
                check(not concurrent.futures.wait(writes, 1).done, "it has not waited for a write's timeout")
                check({write.result() for write in writes} == {503}, "the writes fail")
            finally:
                backends.broker.process.send_signal(signal.SIGCONT)
            wait("the recovery", lambda: not status_text(server), 120)
            check(set(pool.map(send, range(40))) == {204}, "concurrent writes succeed")


def test_proxied_writes_that_wait_for_a_frozen_broker_block_no_other_calls_to_the_leader():
    with own_backends() as backends, backends.cluster() as cluster:
        leader = cluster.leader()
        follower, idle = (node for node in cluster.nodes if node is not leader)

        def send(number):
            sample = json.dumps({"name": f"m{number}", "timestamp": int(time.time() * 1000), "value": 1})
            headers = {**follower.admin(), "Content-Type": "application/json"}
            return follower.request("POST", "/monasca/v2.0/metrics", sample, headers)[0]

        wait("an accepted write", lambda: send(0) == 204)
        with concurrent.futures.ThreadPoolExecutor(40) as pool:
            freeze(backends.broker.process)
            try:
                writes = [pool.submit(send, number) for number in range(40)]
                time.sleep(1)
                for path in ("/api/v1/belfry/alarms", "/-/writable"):
                    check(idle.request("GET", path)[0] == 200, path)
                check(not concurrent.futures.wait(writes, 1).done, "they have not waited for a write's timeout")
            finally:
                backends.broker.process.send_signal(signal.SIGCONT)


def test_a_leader_that_resumes_does_not_run_the_writes_that_were_retried_at_its_successor():
    with own_backends() as backends, backends.cluster(session_timeout="30s") as cluster:
        leader = cluster.leader()
        follower = next(node for node in cluster.nodes if node is not leader)
        paths = [f"/api/v1/belfry/blobs/key{number}" for number in range(12)]

        def overwrite(path):
            for body in ("old", "new"):
                wait("an accepted blob", lambda: follower.request("POST", path, body)[0] == 204)

        overwrite(paths[0])
        freeze(leader.process)
        try:
            with concurrent.futures.ThreadPoolExecutor(len(paths)) as pool:
                list(pool.map(overwrite, paths))
        finally:
            leader.process.send_signal(signal.SIGCONT)
        time.sleep(4)  # for the late writes
        wait_for_balance(cluster)
        bodies = {follower.request("GET", path)[1] for path in paths}
        check(bodies == {b"new"}, bodies)
