"""Sharded mode against Belfry's own broker and fake_bucket.py. shards_kafka.py runs the `check_` functions against real servers."""
import os
import random
import shutil
import signal
import subprocess
import time
import urllib.parse

import alarms_test
import s3_test
from cluster_test import QUIET, wait
from fake_bucket import FakeBucket
from harness import BINARY, Server, check, freeze
from logs_test import lines_of, push
from shards_golden import check_golden_scripts
from shards_queries import FROM_S, NOW_S, check_same_responses, difference, send_telemetry
from shards_rig import (
    SHARD_COUNT,
    NumberedLoad,
    disable_pushdown,
    get,
    make_span,
    own_backends,
    send_spans,
    shard_status,
    start_all,
    wait_for_balance,
    wait_for_shards,
)
from trace_queries_test import resource


def delete_some(node):
    period = {"start": FROM_S + 300, "end": NOW_S - 300}
    deletions = {
        "/api/v1/admin/tsdb/delete_series": {"match[]": 'load{zone="z1"}', **period},
        "/loki/api/v1/delete": {"query": '{app=~"a[1-4]"}', **period},
    }
    for path, params in deletions.items():
        status, body, _ = node.request("POST", f"{path}?{urllib.parse.urlencode(params)}", headers=node.admin())
        check(status == 204, f"{path}: HTTP {status} {body!r}")


def restart_without_shard_files(cluster):
    for node in cluster.nodes:
        node.kill()
        shutil.rmtree(os.path.join(node.data, "shards"))
    start_all(cluster)
    wait_for_balance(cluster)


def restart_without_files(server):
    server.kill()
    shutil.rmtree(os.path.join(server.data, "shards"))
    wait_for_shards(server.start())
    return server


def check_responses_equal_a_single_nodes(backends):
    with backends.cluster() as cluster, Server(env=QUIET) as reference:
        for half in (0, 1):
            send_telemetry(cluster.nodes, half)
            send_telemetry([reference], half)
        check_same_responses(cluster.nodes, reference)
        delete_some(cluster.nodes[1])
        delete_some(reference)
        check_same_responses(cluster.nodes[::-1], reference)
        check(cluster.command(cluster.nodes[2], "shards", "status").count("serving") == SHARD_COUNT, "the CLI's table")
        wait("checkpoints", lambda: all(s["checkpoint_offset"] > 0 for s in shard_status(cluster.nodes[0])["shards"]))
        restart_without_shard_files(cluster)
        check_same_responses(cluster.nodes, reference)


def check_failures_lose_and_double_nothing(backends, faults):
    rng = random.Random(27)
    with backends.cluster() as cluster:
        load = NumberedLoad(cluster)
        for fault in faults:
            load.advance()
            node = rng.choice(cluster.nodes)
            node.stop() if fault == "stop" else node.kill()
            if fault != "restart":
                wait_for_balance(cluster)
            load.advance()
            node.start(wait_s=120)
            wait_for_balance(cluster)
        load.stop()
        for node in cluster.nodes:
            load.check_stored_once(node)
        load.check_span_metrics(cluster.nodes[0])


def check_a_frozen_owner_is_reported_and_fenced(backends):
    with backends.cluster() as cluster:
        leader = cluster.leader()
        frozen = next(node for node in cluster.nodes if node is not leader)
        load = NumberedLoad(cluster)
        load.advance(2 * load.STREAMS)
        load.stop()
        total = {"name": "total", "expression": "count(temp) >= 12"}
        absent = {
            "name": "absent",
            "language": "promql",
            "expression": 'absent(numbered{part="0"})',
            "interval_ms": 1000,
        }
        total, absent = (alarms_test.call(leader, "POST", alarms_test.DEFINITIONS, d, 201) for d in (total, absent))
        for host in range(12):
            alarms_test.put(leader, "temp", 1, host=f"h{host}")
        wait("a threshold over all shards", lambda: list(alarms_test.state(leader, total).values()) == ["ALARM"], 120)

        freeze(frozen.process)

        def is_complete():
            status, body = get(leader, "/api/v1/query", query="count(numbered)")
            if status == 200:
                check(body["data"]["result"][0]["value"][1] == str(load.STREAMS), f"an incomplete result: {body}")
            else:
                check(status == 503 and "shard" in body["error"], f"HTTP {status} {body}")
            return status == 200

        wait("the takeover", is_complete, 120)
        check(not alarms_test.state(leader, absent), "absent() has fired")
        frozen.process.send_signal(signal.SIGCONT)
        wait_for_balance(cluster)
        restart_without_shard_files(cluster)
        load.check_stored_once(frozen)


def test_responses_equal_a_single_nodes_also_after_losing_all_shard_files():
    with own_backends() as backends:
        check_responses_equal_a_single_nodes(backends)


def test_node_failures_and_lost_s3_responses_lose_and_double_nothing():
    with own_backends() as backends:
        rng = random.Random(1)
        backends.bucket.fault = lambda method, key: rng.choices([None, "lose_response", "break"], [40, 1, 1])[0]
        check_failures_lose_and_double_nothing(backends, ["kill", "stop"])


def test_a_frozen_owner_is_reported_and_fenced():
    with own_backends() as backends:
        check_a_frozen_owner_is_reported_and_fenced(backends)


def test_data_from_before_sharding_stays_readable_and_a_restart_downloads_nothing():
    with own_backends() as backends, Server(env=QUIET) as server, Server(env=QUIET) as reference:
        log = os.path.join(server.own_dir, "app.log")
        send_telemetry([server], 0)
        server.stop()
        server.env.update(backends.env(), BELFRY_FILES__PATHS=log)
        server.start()
        send_telemetry([server], 1)
        wait_for_shards(server)
        for half in (0, 1):
            send_telemetry([reference], half)
        check_same_responses([server], reference)
        delete_some(server)
        delete_some(reference)

        def tailed():
            return [line for _, line in lines_of(server, '{filename=~".+"}')]

        for text, expected in (("first", ["first"]), ("second", ["second", "first"])):
            with open(log, "a") as f:
                f.write(text + "\n")
            wait("the tailed line", lambda: text in tailed())
            check(server.stop() == 0, server.output[-20:])
            wait_for_shards(server.start())
            check(server.counter("belfry_shard_downloaded_bytes_total") == 0, "local files are reused")
            check(tailed() == expected, f"each line once: {tailed()}")
        check_same_responses([server], reference)


def test_a_pushed_down_aggregation_transfers_under_one_percent_of_the_data():
    with own_backends() as backends:
        check_pushdown_transfers_under_one_percent(backends)


def test_the_golden_scripts_pass_with_and_without_pushdown():
    with own_backends() as backends:
        check_golden_scripts(backends, SHARD_COUNT)


def check_pushdown_transfers_under_one_percent(backends):
    with backends.cluster() as cluster:
        server, merging, _ = cluster.nodes
        disable_pushdown(cluster, merging)
        samples = [(t * 1000, t) for t in range(NOW_S - 300, NOW_S, 30)]
        series = [({"__name__": "c_total", "n": str(n)}, samples) for n in range(20_000)]
        check(server.write(series)[0] == 204, "a write")
        times_ns = [(NOW_S - 200) * 10**9 + n for n in range(1, 4_000)]
        check(push(server, {"app": "a"}, [[str(t), f"took={t % 7}"] for t in times_ns])[0] == 204, "lines")
        spans = [make_span(t, 1, 0, "work", t, t % 7) for t in times_ns]
        check(send_spans(server, [resource("web", spans)])[0] == 200, "spans")
        wait_for_shards(server)
        wait("the shards catch up", lambda: get(server, "/api/v1/labels")[0] == 200)

        def read(node, path, query):
            before = node.counter("belfry_shard_read_bytes_total")
            period = {"time": NOW_S - 1, "start": NOW_S - 300, "end": NOW_S, "step": "5m"}
            status, body = get(node, path, **{"q" if "tempo" in path else "query": query}, **period)
            check(status == 200, body)
            return body, node.counter("belfry_shard_read_bytes_total") - before

        for request in (
            ("/api/v1/query", "sum(rate(c_total[5m]))"),
            ("/loki/api/v1/query_range", 'sum by (took) (count_over_time({app="a"} | logfmt [5m]))'),
            ("/loki/api/v1/query_range", '{app="a"} | regexp `=(?P<n>.)` | n > 7'),
            ("/tempo/api/metrics/query_range", "{} | quantile_over_time(duration, 0.9)"),
            ("/tempo/api/search", "{} > {}"),
        ):
            (pushed, pushed_bytes), (merged, merged_bytes) = (read(node, *request) for node in (server, merging))
            check(not difference(pushed, merged), (request, pushed, merged))
            check(pushed_bytes < merged_bytes / 100, (request, pushed_bytes, merged_bytes))
            check(pushed_bytes > 0 or request[0] != "/api/v1/query", "the partial sums are counted")


def test_cardinality_reports_equal_a_single_nodes():
    def reports(node):
        series = [{"__name__": f"m{n % 3}", "host": f"h{n % 7}", "a=b": f"={n}"} for n in range(60)]
        check(node.write([(labels, [(NOW_S * 1000, 1)]) for labels in series])[0] == 204, "a write")
        wait("the series", lambda: get(node, "/api/v1/status/tsdb")[1]["data"]["headStats"]["numSeries"] == 60)
        report = get(node, "/api/v1/belfry/cardinality")[1]
        return {
            "tsdb": get(node, "/api/v1/status/tsdb", limit=5),
            "totals": [report[key] for key in ("series", "metrics_count", "labels_count", "pairs_count")],
            "metrics": [(m["name"], m["series"], sum(m["created"])) for m in report["metrics"]],
            "labels": [(x["name"], x["values"], x["series"], x["top"][0]["series"]) for x in report["labels"]],
        }

    with own_backends() as backends, Server(env=backends.env()) as server, Server(env=QUIET) as reference:
        wait_for_shards(server)
        found = difference(reports(server), reports(reference))
        check(not found, found)


def status_text(server):
    done = subprocess.run([BINARY, "shards", "status", "--data", server.data], capture_output=True, text=True)
    s3_test.check_no_credentials(done.stdout + done.stderr + "\n".join(server.output))
    return done.stdout if done.returncode == 1 else ""


def write_now(server):
    return server.write([({"__name__": "up"}, [(time.time_ns() // 10**6, 1)])])[0]


def check_a_restored_backup_takes_no_shards_from_its_original(backends):
    with Server(env=backends.env(count=2)) as original:
        wait_for_shards(original)
        check(write_now(original) == 204, "a write")
        backup, data = (os.path.join(original.own_dir, name) for name in ("backup.tar", "restored"))
        done = subprocess.run([BINARY, "backup", backup, "--data", original.data], capture_output=True, check=True)
        check(b"shards.bucket" in done.stderr, "the backup says what it omits")
        subprocess.run([BINARY, "restore", backup, "--data", data], capture_output=True, check=True)
        with Server(env=backends.env(count=2), data=data) as restored:
            wait("the conflict is reported", lambda: "outside this cluster" in status_text(restored))
            check(original.query("up") and not status_text(original), "the original is unaffected")
            check(write_now(restored) == 503, "it writes nothing to the topic")
            original.stop()
            wait("it does not take over by itself", lambda: "shards/installation" in status_text(restored))
            with Server(env=backends.env(count=2, bucket=original.env["BELFRY_SHARDS__BUCKET"] + "-other")) as stray:
                wait("nor does a server with its own bucket", lambda: "with another bucket" in status_text(stray))
                check(write_now(stray) == 503, "the stray server writes nothing to the topic")
            wait_for_shards(original.start())
            if not hasattr(backends.bucket, "objects"):
                return
            original.stop()
            del backends.bucket.objects[f"{backends.topic}/shards/installation"]
            wait_for_shards(restored)
            check(restored.query("up"), "the restored server has the data")


def test_a_restored_backup_takes_no_shards_from_its_original():
    with own_backends() as backends:
        check_a_restored_backup_takes_no_shards_from_its_original(backends)


def test_a_node_that_restarts_during_a_bucket_outage_accepts_writes():
    with own_backends() as backends, backends.cluster(3, count=3) as cluster:
        # A former owner would go on serving the shard.
        wait("no readers", lambda: not any("reader" in s for n in cluster.nodes for s in shard_status(n)["shards"]))
        backends.bucket.fault = lambda method, key: "throttle"
        cluster.nodes[2].kill()
        cluster.nodes[2].start()
        wait("accepted writes", lambda: write_now(cluster.nodes[2]) == 204)
        nodes = lambda: get(cluster.nodes[2], "/api/v1/belfry/nodes")[1]
        wait("its shard is reported without a login", lambda: nodes()["unavailable_shards"] > 0)
        check("no impact" not in str(nodes()), nodes())
        backends.bucket.fault = lambda method, key: None


def test_samples_that_exceed_a_limit_while_their_shard_is_unavailable_are_reported():
    with own_backends() as backends:
        backends.bucket.fault = lambda method, key: "fail" if method == "PUT" and "/shards/0/" in key else None
        with Server(env={**backends.env(count=1), "BELFRY_METRIC__MAX_SERIES_PER_METRIC": "30"}) as server:
            series = [({"__name__": "wide", "n": str(n)}, [(NOW_S * 1000, 1)]) for n in range(31)]
            wait("the write is accepted", lambda: server.write(series)[0] == 204)
            backends.bucket.fault = lambda method, key: None
            wait("the status reports them", lambda: "samples were dropped" in status_text(server))


def test_outages_and_wrong_settings_are_reported_by_name():
    with own_backends() as backends, Server(env=backends.env(count=1)) as server:

        def restart(**variables):
            server.stop()
            server.env.update(backends.env(count=1), **variables)
            server.start()

        def expect(text):
            wait(f"the status mentions {text}", lambda: text in status_text(server), 90)

        wait_for_shards(server)
        backends.bucket.fault = lambda method, key: "throttle"
        expect("shards.bucket")
        check(write_now(server) == 204 and server.query("up"), "ingestion and queries need no bucket")
        backends.bucket.fault = lambda method, key: None
        wait("a checkpoint", lambda: not status_text(server))

        backends.broker.kill()
        check(write_now(server) == 503, "writes need Kafka")
        expect("shards.brokers")
        status, body = get(server, "/api/v1/query", query="up")
        check(status == 200 and "stale" in str(body.get("warnings")), f"queries warn: HTTP {status} {body}")
        backends.broker.start()
        wait("accepted writes", lambda: write_now(server) == 204)

        restart(AWS_SECRET_ACCESS_KEY="hush-wrong")
        expect("AWS_SECRET_ACCESS_KEY")
        check(write_now(server) == 503, "the topic may be another cluster's, and the checkpoints' age is unknown")
        probes = [server.request("GET", "/-/writable" + query)[0] for query in ("", "?ignore_shards=true")]
        check(probes == [503, 200], probes)
        restart(BELFRY_SHARDS__COUNT="2")
        expect("shards.count is 2")
        check(write_now(server) == 503, "data would go to the wrong shard")
        backends.bucket.checks_conditions = False
        restart()
        expect("ignores If-None-Match")
        check(write_now(server) == 503, "nothing is acknowledged that no checkpoint could hold")
        backends.bucket.checks_conditions = True
        wait_for_shards(server)

        broker, topic = backends.broker, f"/api/v1/belfry/queue/topics/{backends.topic}"
        check(broker.request("POST", f"{topic}/records", '{"value": "foreign"}')[0] == 200, "another program's record")
        expect("cannot apply offset")
        check(get(server, "/api/v1/query", query="up")[0] == 503, "later records are not hidden silently")
        restart(BELFRY_SHARDS__ACCEPT_DATA_LOSS="true")
        wait("the shard skips it", lambda: get(server, "/api/v1/query", query="up")[0] == 200)

        server.stop()
        check(broker.request("DELETE", topic, headers=broker.admin())[0] == 204, "the topic is deleted")
        restart(BELFRY_SHARDS__ACCEPT_DATA_LOSS="false")
        expect("another Kafka topic")
        restart(BELFRY_SHARDS__ACCEPT_DATA_LOSS="true")
        wait_for_shards(server)
        check(write_now(server) == 204 and len(server.query("up[1h]")[0]["values"]) >= 3, "the checkpoint is kept")


def test_a_node_that_cannot_write_to_the_bucket_takes_no_shards():
    with own_backends() as backends, backends.cluster() as cluster, FakeBucket() as read_only:
        healthy, _, broken = cluster.nodes
        read_only.objects, read_only.modified_s = backends.bucket.objects, backends.bucket.modified_s
        read_only.is_read_only = True
        check(write_now(healthy) == 204, "a sample is stored")
        broken.stop()
        broken.env.update(s3_test.environment(read_only))
        broken.start(wait_s=120)
        wait("the node names the cause", lambda: "takes no shards" in str(shard_status(broken)["problems"]), 60)
        wait("the others serve all shards", lambda: get(broken, "/api/v1/query", query="up[1h]")[0] == 200, 120)
        check(broken.counter("belfry_shards_owned") == 0, "it owns no shard")
        time.sleep(4)  # until the verification of its peers would count
        check(write_now(broken) == 503 == broken.request("GET", "/-/writable")[0], "it acknowledges no write")
        check("(node 3) takes no shards: shards.bucket" in status_text(healthy), "the others name it and the cause")
        health = healthy.request("GET", "/api/v1/belfry/status")[1]
        check(b"(node 3) takes no shards" in health and b"bucket (shards.bucket)" in health, health)
        check(broken.counter("belfry_shards_failing") == 1, "it counts as failing")
        cluster.command(healthy, "cluster", "move-leader", "3")
        wait(
            "it steps down",
            lambda: "cannot write to the shards" in "".join(broken.output) and cluster.leader() is not broken,
        )
