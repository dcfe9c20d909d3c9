"""Kafka's protocol, as its unmodified clients speak it: kcat (librdkafka), kafka-python, kafkajs and @platformatic/kafka.

    python3 tests/e2e/kafka_client.py [words of a test's name]      (after npm ci in tests/clients/kafka)
"""
import json
import os
import subprocess
import sys
import tempfile
import threading
import time
import traceback

from cluster_test import wait
from harness import BINARY, Server, check
from kafka import KafkaAdminClient, KafkaConsumer, KafkaProducer, TopicPartition
from kafka.admin import ConfigResource, ConfigResourceType, NewPartitions, NewTopic
from kafka.errors import TopicAuthorizationFailedError
from ports import free_port

QUIET = {"BELFRY_HOST__ENABLED": "false", "BELFRY_SELF__ENABLED": "false"}


class Broker(Server):
    """A server with Kafka's port open."""

    def __init__(self, *flags, **more):
        self.kafka = f"127.0.0.1:{free_port()}"
        super().__init__(*flags, env={**QUIET, "BELFRY_KAFKA__LISTEN": self.kafka}, **more)

    def kcat(self, *args, text=""):
        done = subprocess.run(
            ["kcat", "-b", self.kafka, *args],
            input=text.encode(),
            stdout=subprocess.PIPE,
            stderr=subprocess.PIPE,
            timeout=60,
        )
        check(done.returncode == 0, f"kcat {args}: {done.stderr.decode()}")
        return done.stdout.decode()

    def read(self, topic, *args):
        return self.kcat("-C", "-e", "-q", "-t", topic, *args).splitlines()


def test_kcat_writes_and_reads_with_every_compression_and_a_killed_server_keeps_it():
    with Broker() as server:
        lines = [f"line {i} {'x' * (i % 50)}" for i in range(2000)]
        codecs = ["none", "gzip", "snappy", "lz4", "zstd"]
        for codec in codecs:
            server.kcat("-P", "-t", "orders", "-z", codec, "-X", "enable.idempotence=true", text="\n".join(lines))
        check(server.read("orders") == lines * len(codecs), "all lines in their order")
        server.kcat("-P", "-t", "keyed", "-K", ":", "-H", "origin=till", text="a:1\nb:2\na:\n")
        found = server.read("keyed", "-f", "%k %s %h %o\n", "-Z")
        check(found == ["a 1 origin=till 0", "b 2 origin=till 1", "a NULL origin=till 2"], f"keys and headers: {found}")
        server.kill()
        server.start()
        check(server.read("orders") == lines * len(codecs), "after the kill")
        server.kcat("-P", "-t", "orders", text="last")
        check(server.read("orders", "-o", "-1") == ["last"], "the end")


def test_consumers_of_a_group_share_partitions_and_go_on_where_they_were():
    with Broker() as server:
        admin = KafkaAdminClient(bootstrap_servers=server.kafka)
        admin.create_topics([NewTopic("jobs", 4, 1)])
        producer = KafkaProducer(bootstrap_servers=server.kafka, linger_ms=5)
        for i in range(400):
            producer.send("jobs", str(i).encode(), partition=i % 4)
        producer.flush()

        def consumer():
            return KafkaConsumer(
                "jobs",
                bootstrap_servers=server.kafka,
                group_id="workers",
                auto_offset_reset="earliest",
                enable_auto_commit=False,
                session_timeout_ms=6000,
                heartbeat_interval_ms=500,
            )

        seen, stop = [[], []], threading.Event()

        def work(place):
            mine = consumer()
            while not stop.is_set():
                for records in mine.poll(timeout_ms=200).values():
                    seen[place] += [(r.partition, int(r.value)) for r in records]
                mine.commit()
            mine.close()

        workers = [threading.Thread(target=work, args=(place,)) for place in (0, 1)]
        for worker in workers:
            worker.start()
        end = time.monotonic() + 30
        while time.monotonic() < end and len({n for part in seen for _, n in part}) < 400:
            time.sleep(0.1)
        # both have a share once all have joined
        for i in range(400, 800):
            producer.send("jobs", str(i).encode(), partition=i % 4)
        producer.flush()
        while time.monotonic() < end and len({n for part in seen for _, n in part}) < 800:
            time.sleep(0.1)
        groups = admin.list_consumer_groups()
        check(("workers", "consumer") in groups, f"groups: {groups}")
        members = admin.describe_consumer_groups(["workers"])[0].members
        check(len(members) == 2, f"members: {members}")
        stop.set()
        for worker in workers:
            worker.join()
        late = [{p for p, n in part if n >= 400} for part in seen]
        check(late[0] | late[1] == {0, 1, 2, 3} and not late[0] & late[1], f"partitions of each: {late}")
        check(sorted(n for part in seen for _, n in part if n >= 400) == list(range(400, 800)), "each once")
        server.stop()
        server.start()
        producer = KafkaProducer(bootstrap_servers=server.kafka)
        producer.send("jobs", b"800", partition=1).get(timeout=10)
        again = consumer()
        got = []
        while time.monotonic() < end + 20 and not got:
            got = [int(r.value) for records in again.poll(timeout_ms=500).values() for r in records]
        check(got == [800], f"after a restart only what is new: {got}")
        committed = again.committed(TopicPartition("jobs", 0))
        check(committed == 200, f"position of partition 0: {committed}")
        again.close()


def test_topics_are_changed_and_removed_by_those_who_may():
    with Broker() as server:
        key = subprocess.check_output(
            [BINARY, "keys", "create", "admin", "--scope", "admin", "--data", server.data], text=True
        ).strip()
        anyone = KafkaAdminClient(bootstrap_servers=server.kafka)
        anyone.create_topics([NewTopic("a", 1, 1, topic_configs={"retention.ms": "3600000"})])
        try:
            anyone.delete_topics(["a"])
            check(False, "a program without a key removed a topic")
        except TopicAuthorizationFailedError:
            pass
        admin = KafkaAdminClient(
            bootstrap_servers=server.kafka,
            security_protocol="SASL_PLAINTEXT",
            sasl_mechanism="PLAIN",
            sasl_plain_username="any",
            sasl_plain_password=key,
        )
        admin.create_partitions({"a": NewPartitions(3)})
        found = anyone.describe_topics(["a"])[0]
        check(len(found["partitions"]) == 3, f"partitions: {found}")
        admin.alter_configs([ConfigResource(ConfigResourceType.TOPIC, "a", {"retention.ms": "7200000"})])
        answer = admin.describe_configs([ConfigResource(ConfigResourceType.TOPIC, "a")])[0]
        settings = {row[0]: row[1] for row in answer.resources[0][4]}
        check(settings["retention.ms"] == "7200000", f"settings: {settings}")
        admin.delete_topics(["a"])
        check("a" not in anyone.list_topics(), "removed")
        server.kcat("-P", "-t", "a", text="new")
        check(server.read("a", "-f", "%o %s\n") == ["0 new"], "a topic of the same name begins anew")


def test_a_backup_has_the_topics():
    with Broker() as server:
        server.kcat("-P", "-t", "a", text="one")
        with tempfile.TemporaryDirectory() as made:
            archive, data = os.path.join(made, "a.tar"), os.path.join(made, "data")
            subprocess.run([BINARY, "backup", archive, "--data", server.data], check=True, capture_output=True)
            server.kcat("-P", "-t", "a", text="two")
            subprocess.run([BINARY, "restore", archive, "--data", data], check=True, capture_output=True)
            with Broker(data=data) as again:
                check(again.read("a") == ["one"], "what was there when it was made")
                again.kcat("-P", "-t", "a", text="three")
                check(again.read("a") == ["one", "three"], "and it goes on")
        check(server.read("a") == ["one", "two"], "the first one has its own")


def test_any_client_follows_alarms_metrics_spans_and_logs():
    with Broker() as server:
        consumer = KafkaConsumer(
            "belfry.transitions", bootstrap_servers=server.kafka, group_id="pager", auto_offset_reset="earliest"
        )
        alert = {"labels": {"alertname": "Fire", "till": "1"}, "annotations": {"summary": "it burns"}}
        server.request("POST", "/api/v2/alerts", json.dumps([alert]))
        record = next(consumer)
        told = json.loads(record.value)
        check(told["alarm"]["state"] == "ALARM" and told["alarm"]["labels"]["till"] == "1", f"the alarm: {told}")
        check(record.key.decode() == told["alarm"]["id"], "its key")
        consumer.commit()
        consumer.close()
        server.kill()
        server.start()
        check(len(server.read("belfry.transitions")) == 1, "once, also after the kill")
        server.request("POST", "/api/v1/import/prometheus", 'orders{till="1"} 5')
        server.request("POST", "/api/v1/import/logs", '{"message":"hello","service":"till"}')
        line = json.loads(server.read("belfry.metrics")[-1])
        check(line["metric"] == {"__name__": "orders", "till": "1"} and line["values"] == [5], f"the metric: {line}")
        line = json.loads(server.read("belfry.logs")[-1])
        check(line["_msg"] == "hello" and line["service"] == "till", f"the line: {line}")
        refused = subprocess.run(
            ["kcat", "-b", server.kafka, "-P", "-t", "belfry.metrics"], input=b"x", capture_output=True, timeout=60
        )
        check(b"authorization" in refused.stderr.lower(), f"writing: {refused}")


def test_users_sign_in_by_every_mechanism_over_tls_and_see_their_projects_topics():
    with Broker("--tls-certificate", "self-signed") as server:
        command = [BINARY, "user", "add", "till", "--project", "shop", "--role", "admin", "--password-stdin"]
        subprocess.run(
            [*command, "--data", server.data], input="a long, secret word\n", text=True, check=True, capture_output=True
        )
        certificate = server.data + "/tls/certificate.pem"
        server.kcat("-P", "-t", "orders", text="everybody's")
        for mechanism in ["SCRAM-SHA-256", "SCRAM-SHA-512", "PLAIN"]:
            login = f"security.protocol=SASL_SSL,ssl.ca.location={certificate},sasl.mechanisms={mechanism}"
            flags = [f for s in login.split(",") for f in ("-X", s)] + ["-X", "sasl.username=till"]
            good = [*flags, "-X", "sasl.password=a long, secret word"]
            server.kcat("-P", "-t", "orders", *good, text=mechanism)
            check(server.read("orders", *good)[-1] == mechanism, mechanism)
            wrong = subprocess.run(
                ["kcat", "-b", server.kafka, "-L", "-m", "3", *flags, "-X", "sasl.password=wrong"], capture_output=True
            )
            check(wrong.returncode != 0, f"{mechanism} with a wrong password")
        check(server.read("orders") == ["everybody's"], "each project has its own")


def test_who_writes_too_fast_is_told_to_wait():
    with Broker("--set", "kafka.write_rate=100000") as server:
        producer = KafkaProducer(bootstrap_servers=server.kafka, batch_size=0)
        began = time.monotonic()
        for _ in range(5):
            producer.send("a", b"x" * 100_000).get(timeout=30)
        took = time.monotonic() - began
        told_ms = producer.metrics()["producer-metrics"]["produce-throttle-time-max"]
        check(took > 2 and told_ms > 500, f"500 kB at 100 kB/s in {took:.1f} s, told to wait {told_ms} ms")


def test_two_servers_pass_records_on_once_also_when_one_is_killed():
    with Broker() as shop:
        feeds = '[{topic = "air", as = "influx", brokers = "%s"}]' % shop.kafka
        outlets = '[{from = "belfry.transitions", topic = "alarms", brokers = "%s"}]' % shop.kafka
        shop.kcat("-P", "-t", "air", text="air,room=attic temperature=21")
        with Broker("--set", "kafka.ingest=" + feeds, "--set", "kafka.send=" + outlets) as tower:
            for count in (1, 2):
                alert = {"labels": {"alertname": f"Fire {count}"}, "annotations": {"summary": "it burns"}}
                tower.request("POST", "/api/v2/alerts", json.dumps([alert]))
                wait("the alarms", lambda: "alarms" in shop.kcat("-L") and len(shop.read("alarms")) >= count)
                found = [json.loads(line)["alarm"]["name"] for line in shop.read("alarms")]
                check(found == [f"Fire {n}" for n in range(1, count + 1)], f"the alarms there: {found}")
                tower.kill()
                tower.start()
            found = wait("the metric", lambda: tower.query('air_temperature{room="attic"}'))
            check(found[0]["value"][1] == "21", found)
            shop.kcat("-P", "-t", "air", text="air,room=cellar temperature=9")
            wait("what came after the kill", lambda: tower.query('air_temperature{room="cellar"}'))

            def lags():
                groups = json.loads(shop.request("GET", "/api/v1/belfry/queue/groups")[1])["groups"]
                return {p["topic"]: p["lag"] for g in groups if g["name"] == "belfry" for p in g["positions"]}

            wait("the offset is committed", lambda: lags() == {"air": 0})


def test_a_stop_does_not_wait_for_who_reads():
    with Broker() as server:
        server.kcat("-P", "-t", "a", text="x")
        reader = KafkaConsumer("a", bootstrap_servers=server.kafka, fetch_max_wait_ms=60_000, request_timeout_ms=70_000)
        threading.Thread(target=reader.poll, args=(30_000,), daemon=True).start()
        time.sleep(2)  # it waits for news now
        server.stop()


def test_clients_of_node_make_topics_write_and_read_in_a_group():
    with Broker() as server:
        for program in ("kafkajs.mjs", "platformatic.mjs"):
            done = subprocess.run(
                ["node", f"tests/clients/kafka/{program}", server.kafka], capture_output=True, text=True, timeout=90
            )
            check(done.returncode == 0, done.stdout + done.stderr)


def test_transactions_of_librdkafka_count_whole_or_not_at_all():
    with tempfile.TemporaryDirectory() as made, Broker() as server:
        program = os.path.join(made, "transactions")
        subprocess.run(["cc", "tests/clients/kafka/transactions.c", "-lrdkafka", "-o", program], check=True)
        done = subprocess.run([program, server.kafka], capture_output=True, text=True, timeout=90)
        check(done.returncode == 0, done.stdout + done.stderr)


def main():
    passed = failed = 0
    for name, test in list(globals().items()):
        if not name.startswith("test_") or not all(word in name for word in sys.argv[1:]):
            continue
        try:
            test()
            passed += 1
            print(f"ok     {name}", flush=True)
        except Exception:
            failed += 1
            print(f"FAILED {name}\n{traceback.format_exc()}", flush=True)
    print(f"{passed} passed, {failed} failed")
    return 1 if failed or not passed else 0


if __name__ == "__main__":
    sys.exit(main())
