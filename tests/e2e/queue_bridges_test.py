"""Bridges and subscribers skip no record after a restore, an outage or a change of partitions."""
import json
import os
import socket
import struct
import subprocess
import tempfile
import time

from cluster_test import Cluster
from harness import BINARY, Server, check
from ports import free_port
from queue_operations_test import cli, kafka_request
from queue_test import QUIET, ROOT, ask, eventually, external_broker, forwarding, values
from web_socket import WebSocket


def produce(server, topic, texts):
    ask(server, "POST", f"topics/{topic}/records", [{"value": text} for text in texts])


def restored(server, backup, directory):
    """The same configuration on a restored data directory."""
    data = os.path.join(directory, "restored")
    subprocess.run([BINARY, "restore", backup, "--data", data], check=True, stdout=subprocess.DEVNULL)
    return Server(*server.flags, env=QUIET, data=data)


def push_logs(server, texts):
    for text in texts:
        check(server.request("POST", "/api/v1/import/logs", text + "\n")[0] == 204, "the line is accepted")


def sent_logs(broker, topic):
    return [json.loads(line)["_msg"] for value in values(broker, topic, limit=1000) for line in value.splitlines()]


def stored_logs(server):
    """[(milliseconds, text)]"""
    body = server.request("GET", "/loki/api/v1/query_range?since=3h&query=%7Bservice_name%3D~%22.%2B%22%7D")[1]
    lines = [(int(v[0]), v[1]) for stream in json.loads(body)["data"]["result"] for v in stream["values"]]
    return [(time_ns // 10**6, text) for time_ns, text in sorted(lines)]


def test_forwarding_skips_nothing_after_a_restore_although_the_topic_has_outgrown_the_offset():
    broker, address = external_broker()
    with broker, tempfile.TemporaryDirectory() as directory:
        backup = os.path.join(directory, "backup.tar")
        new = [f"new{i}" for i in range(6)]
        with forwarding(address, ("orders", "copy"), ("late", "late"), ("belfry.logs", "logs")) as server:
            produce(server, "orders", "a")
            push_logs(server, "a")
            eventually("they arrive", lambda: len(ask(broker, "GET", "groups")["groups"]) == 2)
            cli(server, "backup", backup)
            for topic in "orders", "late":
                produce(server, topic, "bc")
            push_logs(server, "bc")
            eventually("the next topic arrives", lambda: len(ask(broker, "GET", "groups")["groups"]) == 3)
            found = lambda: [values(broker, "copy"), values(broker, "late"), sent_logs(broker, "logs")]
            before = [list("abc"), list("bc"), list("abc")]
            eventually("later records arrive", lambda: found() == before)
        broker.stop()
        with restored(server, backup, directory) as server:
            for topic in "orders", "late":
                produce(server, topic, new)
            push_logs(server, new)
            server.kill()
            broker.start()
            server.start()
            eventually("all new records arrive once", lambda: found() == [old + new for old in before])
            server.kill()
            server.start()
            produce(server, "orders", "z")
            eventually("a restart repeats nothing", lambda: values(broker, "copy") == [*"abc", *new, "z"])


def test_bridges_of_a_restored_cluster_skip_nothing_and_a_failover_repeats_nothing():
    broker, address = external_broker()
    flags = ["--set", 'kafka.send=[{from = "orders", topic = "copy", brokers = "%s"}]' % address]
    flags += ["--set", 'kafka.ingest=[{topic = "lines", as = "log_json", brokers = "%s"}]' % address]
    with broker, tempfile.TemporaryDirectory() as directory:
        backup = os.path.join(directory, "backup.tar")
        ask(broker, "POST", "topics", {"name": "copy"})
        ask(broker, "POST", "topics", {"name": "lines"})
        texts = lambda node: "".join(text for _, text in stored_logs(node))

        def pass_on(node, sent, ingested, all_sent, all_ingested):
            produce(node, "orders", sent)
            produce(broker, "lines", ingested)
            eventually(f"{all_sent} is forwarded", lambda: "".join(values(broker, "copy")) == all_sent)
            eventually(f"{all_ingested} is ingested", lambda: texts(node) == all_ingested)
            group = lambda: next(g for g in ask(broker, "GET", "groups")["groups"] if g["name"] == "belfry")
            eventually("it commits", lambda: [p["offset"] for p in group()["positions"]] == [len(all_ingested)])

        with Server(*flags, env=QUIET) as server:
            pass_on(server, "a", "k", "a", "k")
            cli(server, "backup", backup)
            pass_on(server, "bc", "lm", "abc", "klm")
        with Cluster(3, *flags, first_data=restored(server, backup, directory).data) as cluster:
            pass_on(cluster.nodes[0], "defg", "n", "abcdefg", "klmn")
            cluster.command(cluster.nodes[0], "cluster", "move-leader", "2")
            eventually("it leads", lambda: cluster.nodes[1].request("GET", ROOT + "topics")[0] == 200)
            pass_on(cluster.nodes[1], "h", "o", "abcdefgh", "klmno")


def test_forwarding_keeps_the_order_of_each_of_many_partitions_across_a_restart():
    broker, address = external_broker()
    count = 2100  # their offsets exceed the metadata of one committed offset
    with broker, forwarding(address, ("orders", "copy")) as server:
        ask(broker, "POST", "topics", {"name": "copy", "partitions": 4})
        ask(server, "POST", "topics", {"name": "orders", "partitions": count})
        found = lambda: [values(broker, "copy", partition=p) for p in range(4)]
        for i in range(8):
            ask(server, "POST", "topics/orders/records", [{"value": str(i), "partition": p} for p in (1, count - 1)])
            sent = [str(n) for n in range(i + 1)]
            eventually("each partition arrives in order", lambda: found() == [[], sent, [], sent])
            if i == 4:
                server.kill()
                server.start()


def test_forwarding_keeps_its_backlog_across_a_restart_while_the_external_broker_is_down():
    broker, address = external_broker()
    with forwarding(address, ("belfry.logs", "logs")) as server:
        lines = [f"{i} {os.urandom(20_000).hex()}" for i in range(100)]
        push_logs(server, lines)
        server.stop()
        server.start()
        time.sleep(3)  # for the WAL's retention
        with broker:
            ask(broker, "POST", "topics/logs/records", {"value": json.dumps({"_msg": "first"})})
            eventually("the backlog arrives", lambda: set(lines) <= set(sent_logs(broker, "logs")))


def test_ingestion_finds_an_added_partition_and_respects_a_reset_offset():
    broker, address = external_broker()
    feeds = '[{topic = "air", as = "influx", brokers = "%s"}]' % address
    with broker, tempfile.NamedTemporaryFile("w") as properties:
        print("session.timeout.ms=6000", file=properties, flush=True)
        produce(broker, "air", ["air,room=a t=1"])
        feeds = feeds.replace("}", ', properties = "%s"}' % properties.name)
        with Server("--set", "kafka.ingest=" + feeds, env=QUIET) as server:
            rooms = lambda: "".join(sorted(one["metric"]["room"] for one in server.query("air_t")))
            eventually("the first partition is ingested", lambda: rooms() == "a")
            with socket.create_connection(("127.0.0.1", int(address.split(":")[1])), 15) as kafka:
                secret = b"\0any\0" + broker.admin()["Authorization"].split()[1].encode()
                kafka_request(kafka, 17, 1, b"\0\5PLAIN")
                kafka_request(kafka, 36, 0, struct.pack(">i", len(secret)) + secret)
                kafka_request(kafka, 37, 0, struct.pack(">ih3siii?", 1, 3, b"air", 2, -1, 10_000, False))
            ask(broker, "POST", "topics/air/records", {"value": "air,room=b t=1", "partition": 1})
            eventually("the added partition is ingested", lambda: rooms() == "ab")
            server.stop()
            ask(broker, "POST", "topics/air/records", {"value": "air,room=c t=1", "partition": 0})
            reset = json.dumps({"topic": "air", "to": "newest"})
            path = ROOT + "groups/belfry/reset"
            eventually("the offsets are reset", lambda: broker.request("POST", path, reset, broker.admin())[0] == 200)
            ask(broker, "POST", "topics/air/records", {"value": "air,room=d t=1", "partition": 0})
            server.start()
            eventually("the skipped record stays skipped", lambda: rooms() == "abd")


def test_log_lines_without_a_timestamp_get_that_of_their_record():
    feeds = '[{topic = "lines", as = "log_json"}, {topic = "otlp", as = "otlp_logs"}]'
    with Server("--set", "kafka.ingest=" + feeds, env=QUIET) as server:
        at = int(time.time() - 3600) * 1000
        lines = [{"_msg": "json"}, "plain", [{"_msg": "array"}], {"_msg": "own", "_time": at + 5}]
        records = [{"value": value, "time_ms": at + i} for i, value in enumerate(lines)]
        ask(server, "POST", "topics/lines/records", [*records, {"value": "unset clock", "time_ms": 1}])
        export = {"resourceLogs": [{"scopeLogs": [{"logRecords": [{"body": {"stringValue": "otlp"}}]}]}]}
        ask(server, "POST", "topics/otlp/records", {"value": export, "time_ms": at + 4})
        eventually("all are ingested", lambda: len(stored_logs(server)) == 6)
        found = [(time_ms - at, text) for time_ms, text in stored_logs(server)]
        check(found[:5] == [(0, "json"), (1, "plain"), (2, "array"), (4, "otlp"), (5, "own")], found)


def test_an_offset_beyond_the_end_skips_no_later_record():
    with Server("--set", 'kafka.ingest=[{topic = "air", as = "influx"}]', env=QUIET) as server:
        ask(server, "POST", "topics", {"name": "air"})
        positions = json.dumps({"positions": [{"topic": "air", "partition": 0, "offset": 9}]})
        for group in "far", "belfry":
            check(server.request("POST", f"{ROOT}groups/{group}/positions", positions, server.admin())[0] == 204, group)
        for query in "group=far", "offset=9", "group=far&mode=transactions":
            with WebSocket(server.port, ROOT + "topics/air/subscribe?" + query) as subscriber:
                check(subscriber.status == 409, f"{query}: HTTP {subscriber.status}")
        check(ask(server, "GET", "topics/air/records?offset=9")["next"] == [0], "a fetch continues at the end")
        eventually("ingestion resets", lambda: ask(server, "GET", "groups")["groups"][0]["positions"][0]["offset"] == 0)
        produce(server, "air", ["air t=1"])
        eventually("the next record is ingested", lambda: server.query("air_t"))


def test_an_acknowledgement_beyond_the_end_commits_nothing():
    with Server(env=QUIET) as server:
        ask(server, "POST", "topics", {"name": "t", "partitions": 2})
        ask(server, "POST", "topics/t/records", [{"value": "v", "partition": p} for p in (0, 0, 0, 1)])
        for mode, field, first in ("records", "offset", 0), ("transactions", "next", 1):
            groups = lambda: [g for g in ask(server, "GET", "groups")["groups"] if g["name"] == mode]
            committed = lambda: [p["offset"] for g in groups() for p in g["positions"]]
            with WebSocket(server.port, f"{ROOT}topics/t/subscribe?from=oldest&group={mode}&mode={mode}") as subscriber:
                for partition, offset in (0, first), (0, first + 3), (7, first), (1, first):
                    subscriber.write(json.dumps({"partition": partition, field: offset}))
                eventually("the last acknowledgement is committed", lambda: committed()[1:] == [1])
                check(committed() == [1, 1], f"{mode}: {committed()}")


def test_a_subscriber_is_told_how_many_offsets_expired():
    with Server(env=QUIET) as server:
        ask(server, "POST", "topics", {"name": "t", "settings": {"retention.bytes": "1"}})
        for text in "abc":
            produce(server, "t", text)
        eventually("two records expire", lambda: values(server, "t") == ["c"])
        for mode in "records", "transactions":
            for start, expired in ("offset=0", 2), ("from=oldest", None):
                with WebSocket(server.port, f"{ROOT}topics/t/subscribe?mode={mode}&{start}") as subscriber:
                    message = json.loads(subscriber.read())
                    check(message.get("expired_offsets") == expired, message)


def test_a_retried_commit_of_a_topic_succeeds_after_one_of_its_partitions_was_cancelled():
    with Server(env=QUIET) as server:
        ask(server, "POST", "topics", {"name": "t", "partitions": 2})
        epoch = ask(server, "POST", "transactions/x", {})["epoch"]
        records = [{"value": str(p), "partition": p} for p in (0, 1)]
        ask(server, "POST", f"transactions/x/topics/t?epoch={epoch}", records)
        end = lambda how, status: ask(server, "POST", f"transactions/x/{how}epoch={epoch}&topic=t", status=status)
        end("cancel?partition=0&", 204)
        end("commit?", 204)
        server.kill()
        server.start()
        end("commit?", 204)
        end("cancel?", 409)
        end("cancel?partition=0&", 204)
        check(values(server, "t") == ["1"], "only the second partition is committed")


def test_a_deleted_group_does_not_return_when_a_transaction_commits():
    with Server(env=QUIET) as server:
        produce(server, "t", "ab")
        positions = [{"topic": "t", "partition": 0, "offset": 1}]
        ask(server, "POST", "groups/gone/positions", {"positions": positions}, 204)
        epoch = ask(server, "POST", "transactions/x", {})["epoch"]
        for group in "gone", "kept":
            ask(
                server, "POST", f"transactions/x/positions?epoch={epoch}", {"group": group, "positions": positions}, 204
            )
        check(server.request("DELETE", ROOT + "groups/gone", headers=server.admin())[0] == 204, "it is deleted")
        server.kill()
        server.start()
        ask(server, "POST", f"transactions/x/commit?epoch={epoch}", status=204)
        check([group["name"] for group in ask(server, "GET", "groups")["groups"]] == ["kept"], "it stays deleted")


def test_oversized_records_do_not_multiply_what_is_sent_to_the_external_broker():
    broker, address = external_broker()
    with broker, forwarding(address, ("orders", "tight")) as server:
        ask(broker, "POST", "topics", {"name": "tight", "settings": {"max.message.bytes": "70000"}})
        sent = [f"{i}" if i % 10 else "x" * 100_000 for i in range(1, 120)]
        produce(server, "orders", sent)
        fitting = [value for value in sent if len(value) < 10]
        eventually("every record that fits arrives once", lambda: values(broker, "tight", limit=1000) == fitting)
        written = len(values(broker, "tight", limit=1000, committed="false"))
        check(written <= 3 * len(fitting), f"{written} records were written to forward {len(fitting)}")


def test_the_status_names_a_wrong_password_of_either_bridge_until_it_is_accepted():
    address = f"127.0.0.1:{free_port()}"
    broker = Server("--set", "identity.login_failures_max=1000", env={**QUIET, "BELFRY_KAFKA__LISTEN": address})
    with broker, tempfile.NamedTemporaryFile("w") as properties:
        lines = "security.protocol=SASL_PLAINTEXT", "sasl.mechanism=SCRAM-SHA-256", "sasl.username=ann"
        print(
            *lines, "sasl.password=not-yet-valid", "reconnect.backoff.max.ms=900", sep="\n", file=properties, flush=True
        )
        produce(broker, "air", ["air t=1"])
        external = f'topic = "air", brokers = "{address}", properties = "{properties.name}"'
        sending = Server("--set", 'kafka.send=[{from = "out", %s}]' % external, env=QUIET)
        with sending, Server("--set", 'kafka.ingest=[{as = "influx", %s}]' % external, env=QUIET) as ingesting:
            produce(sending, "out", ["air t=2"])
            status = lambda server: json.loads(server.request("GET", "/api/v1/belfry/status")[1])["judgement"][
                "sentence"
            ]
            for server in ingesting, sending:
                eventually("the status names the cause", lambda: "SASL authentication error" in status(server))
                check("not-yet-valid" not in status(server), "the status shows the password")
            logins = broker.counter("belfry_identity_logins_total", method="scram", outcome="refused")
            check(0 < logins < 250, f"{logins} logins come close to the broker's rate limit")
            add = [BINARY, "user", "add", "ann", "--role", "monasca-user", "--password-stdin", "--data", broker.data]
            subprocess.run(add, input=b"not-yet-valid\n", check=True, stdout=subprocess.DEVNULL)
            eventually("both recover", lambda: "SASL" not in status(sending) + status(ingesting))
