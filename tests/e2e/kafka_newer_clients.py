"""Clients of Kafka from their own registries: Java's 4.x with its command-line tools, kafka-python 3, franz-go.

    SDKS=build/sdks python3 tests/e2e/kafka_newer_clients.py      (make clients installs them)
"""
import json
import os
import struct
import subprocess
import sys
import tempfile
import time
import traceback

from apache_kafka import SCRAM_MECHANISMS, start_kafka, wait_for
from cluster_test import wait
from harness import BINARY, Server, check
from kafka_cluster_test import KafkaCluster, told_first
from late_requests import LateRequests
from ports import free_port

SDKS = os.environ.get("SDKS", "build/sdks")
PROGRAMS = "tests/clients/kafka/"


def run(*command, text=""):
    done = subprocess.run(command, input=text, capture_output=True, text=True, timeout=120)
    check(done.returncode == 0, f"{command}: {done.stdout[-2000:]} {done.stderr[-2000:]}")
    return done.stdout


def java(server, program, *arguments, text=""):
    return run("java", "-cp", f"{SDKS}/kafka/*", program, "--bootstrap-server", server.kafka, *arguments, text=text)


def test_javas_tools(server):
    java(server, "org.apache.kafka.tools.TopicCommand", "--create", "--topic", "java", "--partitions", "2")
    java(server, "org.apache.kafka.tools.ConsoleProducer", "--topic", "java", text="a\nb\nc\n")
    reads = ["--topic", "java", "--from-beginning", "--max-messages", "3", "--group", "java"]
    found = java(server, "org.apache.kafka.tools.consumer.ConsoleConsumer", *reads)
    check(sorted(found.split()) == ["a", "b", "c"], found)
    groups = java(server, "org.apache.kafka.tools.consumer.group.ConsumerGroupCommand", "--describe", "--group", "java")
    lag = sum(int(line.split()[5]) for line in groups.splitlines() if line.startswith("java "))
    check(lag == 0, groups)
    load = ["--topic", "java", "--num-records", "5000", "--record-size", "100", "--throughput", "-1"]
    load += ["--transactional-id", "java", "--transaction-duration-ms", "100"]
    load += ["--producer-props", f"bootstrap.servers={server.kafka}"]
    found = run("java", "-cp", f"{SDKS}/kafka/*", "org.apache.kafka.tools.ProducerPerformance", *load)
    check("5000 records sent" in found, found)


def test_javas_administration(server):
    key = subprocess.check_output([BINARY, "keys", "create", "k", "--scope", "admin", "--data", server.data], text=True)
    login = "org.apache.kafka.common.security.plain.PlainLoginModule required"
    file = os.path.join(server.data, "client.properties")
    with open(file, "w") as f:
        f.write("security.protocol=SASL_PLAINTEXT\nsasl.mechanism=PLAIN\n")
        f.write(f'sasl.jaas.config={login} username="any" password="{key.strip()}";\n')
    signed_in = ["--command-config", file]
    java(server, "org.apache.kafka.tools.TopicCommand", "--create", "--topic", "kept")
    topic = ["--entity-type", "topics", "--entity-name", "kept"]
    java(server, "kafka.admin.ConfigCommand", *signed_in, "--alter", *topic, "--add-config", "retention.ms=7200000")
    found = java(server, "kafka.admin.ConfigCommand", *signed_in, "--describe", *topic)
    check("retention.ms=7200000" in found, found)
    java(server, "org.apache.kafka.tools.TopicCommand", *signed_in, "--delete", "--topic", "kept")


def test_javas_transactions_are_not_ended_by_requests_that_come_late(_):
    end_transaction, producer_fenced = 26, 90
    kafka = f"127.0.0.1:{free_port()}"
    relay = LateRequests(kafka, end_transaction)
    with Server(env={"BELFRY_KAFKA__LISTEN": kafka, "BELFRY_KAFKA__ADVERTISED": relay.address}):
        command = ["java", "-cp", f"{SDKS}/kafka/*", PROGRAMS + "newer/Transactions.java", relay.address]
        pipes = {"stdin": subprocess.PIPE, "stdout": subprocess.PIPE, "stderr": subprocess.PIPE, "text": True}
        with subprocess.Popen(command, **pipes) as program:
            check(program.stdout.readline() == "open\n", "the second transaction is open")
            version, answer = relay.send_late()
            fault = struct.unpack(">h", answer[5:7])[0]  # behind the end of the head and the time to wait
            check((version, fault) == (5, producer_fenced), f"version {version}, answer {fault}")
            found, wrong = program.communicate("\n", timeout=60)
        check(found.split() == ["first", "second", "last", "7"], f"{found} {wrong[-2000:]}")
    relay.close()


def test_javas_transactions_count_once_when_leaders_are_killed(_):
    with KafkaCluster(3) as cluster:
        wait("all nodes know them", lambda: all(b"transaction.version" in told_first(p) for p in cluster.ports))
        load = ["--topic", "a", "--num-records", "10000", "--record-size", "100", "--throughput", "600"]
        load += ["--transactional-id", "java", "--transaction-duration-ms", "60"]
        load += ["--producer-props", f"bootstrap.servers={cluster.all()}", "linger.ms=5"]
        command = ["java", "-cp", f"{SDKS}/kafka/*", "org.apache.kafka.tools.ProducerPerformance", *load]
        with subprocess.Popen(command, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True) as program:
            for _ in range(2):
                time.sleep(5)
                killed = cluster.leader()
                killed.kill()
                time.sleep(2)
                killed.start(wait_s=60)
            told = program.communicate(timeout=180)[0]
        check("10000 records sent" in told, told[-2000:])
        found = len(cluster.read(0, "a", "-X", "isolation.level=read_committed"))
        check(found == 10000, f"{found} of 10000 records")


def test_kafka_python_3(server):
    run(f"{SDKS}/kafka-python/bin/python", PROGRAMS + "newer/consumer.py", server.kafka)


def test_franz_go(server):
    run(f"{SDKS}/go/kafka", server.kafka)


def test_an_external_kafka_gives_records_and_gets_alarms_once(_):
    port = free_port()
    outside = f"127.0.0.1:{port}"
    with tempfile.TemporaryDirectory() as data:
        broker = start_kafka(f"{SDKS}/kafka", data, port)
        try:
            wait_for(port, broker)
            kcat = ["kcat", "-b", outside]
            run(*kcat, "-P", "-t", "air", text="air,room=attic temperature=21")
            feeds = '[{topic = "air", as = "influx", brokers = "%s"}]' % outside
            outlets = '[{from = "belfry.transitions", topic = "alarms", brokers = "%s"}]' % outside
            with Server("--set", "kafka.ingest=" + feeds, "--set", "kafka.send=" + outlets) as server:
                for count in (1, 2):
                    alert = {"labels": {"alertname": f"Fire {count}"}, "annotations": {"summary": "it burns"}}
                    server.request("POST", "/api/v2/alerts", json.dumps([alert]))
                    found, end = [], time.monotonic() + 60
                    while time.monotonic() < end and len(found) < count:
                        time.sleep(0.5)
                        read = [*kcat, "-C", "-e", "-q", "-t", "alarms"]  # fails while there is no such topic
                        found = subprocess.run(read, capture_output=True, text=True, timeout=60).stdout.splitlines()
                    check([json.loads(line)["alarm"]["name"] for line in found] == ["Fire 1", "Fire 2"][:count], found)
                    server.kill()
                    server.start()
                end = time.monotonic() + 60
                while time.monotonic() < end and not server.query('air_temperature{room="attic"}'):
                    time.sleep(0.2)
                check(server.query('air_temperature{room="attic"}'), "the metric")
        finally:
            broker.terminate()
            broker.wait()


def test_bridges_authenticate_to_an_external_kafka_with_scram(_):
    port, scram_port = free_port(), free_port()
    with tempfile.TemporaryDirectory() as data:
        broker = start_kafka(f"{SDKS}/kafka", data, port, scram=(scram_port, "bridge", "s3cret"))
        try:
            wait_for(port, broker)
            kcat = ["kcat", "-b", f"127.0.0.1:{port}"]
            run(*kcat, "-P", "-t", "air", text="air,room=attic temperature=21")
            bridge = []
            for mechanism in SCRAM_MECHANISMS:
                with open(f"{data}/{mechanism}", "w") as f:
                    f.write(f"security.protocol=SASL_PLAINTEXT\nsasl.mechanism={mechanism}\n")
                    f.write("sasl.username=bridge\nsasl.password=s3cret\n")
                bridge.append(f'brokers = "127.0.0.1:{scram_port}", properties = "{data}/{mechanism}"')
            ingest = 'kafka.ingest=[{topic = "air", as = "influx", %s}]' % bridge[0]
            send = 'kafka.send=[{from = "belfry.transitions", topic = "alarms", %s}]' % bridge[1]
            with Server("--set", ingest, "--set", send) as server:
                wait("the metric", lambda: server.query('air_temperature{room="attic"}'), 60)
                server.request("POST", "/api/v2/alerts", json.dumps([{"labels": {"alertname": "Fire"}}]))
                read = [*kcat, "-C", "-e", "-q", "-t", "alarms"]
                wait("the alarm", lambda: b"Fire" in subprocess.run(read, capture_output=True, timeout=60).stdout, 60)
        finally:
            broker.terminate()
            broker.wait()


def main():
    passed = failed = 0
    kafka = f"127.0.0.1:{free_port()}"
    with Server(env={"BELFRY_KAFKA__LISTEN": kafka}) as server:
        server.kafka = kafka
        for name, test in [(n, t) for n, t in globals().items() if n.startswith("test_")]:
            try:
                test(server)
                passed += 1
                print(f"ok     {name}", flush=True)
            except Exception:
                failed += 1
                print(f"FAILED {name}\n{traceback.format_exc()}", flush=True)
    print(f"{passed} passed, {failed} failed")
    return 1 if failed or not passed else 0


if __name__ == "__main__":
    sys.exit(main())
