"""A differential test: sends seeded random request sequences to Belfry and to Apache Kafka, and compares the responses.

    SDKS=build/sdks python3 tests/e2e/kafka_oracle/run.py [--scenarios groups] [--first-seed 7] [--seeds 1] [--steps 200]

differences.py lists the intended differences. For any other, the test prints the seed and the steps that led to it.
"""
import argparse
import contextlib
import os
import random
import subprocess
import sys
import tempfile

sys.path.append(os.path.join(os.path.dirname(os.path.abspath(__file__)), ".."))
from apache_kafka import start_kafka, wait_for  # noqa: E402
from differences import AVOIDED, DIFFERENCES, KAFKA_SETTINGS  # noqa: E402
from groups import Groups  # noqa: E402
from harness import BINARY, Failure, Server, check  # noqa: E402
from lockstep import Broker, Lockstep, error_codes, wait_until  # noqa: E402
from ports import free_port  # noqa: E402
from records import Records  # noqa: E402
from topics import Administration  # noqa: E402
from transactions import CompactedTransactions, Transactions  # noqa: E402
from wire import load_definitions  # noqa: E402

JARS = os.environ.get("SDKS", "build/sdks") + "/kafka"
# Compaction is first, so that it runs in the background of the others.
SCENARIOS = {
    "compaction": CompactedTransactions,
    "topics": Administration,
    "records": Records,
    "transactions": Transactions,
    "groups": Groups,
}
# These only make Kafka small and quick.
QUICK_KAFKA = {
    "offsets.topic.num.partitions": 1,
    "transaction.state.log.num.partitions": 1,
    "group.initial.rebalance.delay.ms": 0,
    "transaction.abort.timed.out.transaction.cleanup.interval.ms": 200,
    "log.cleaner.backoff.ms": 500,
    "log.cleaner.dedupe.buffer.size": 4 << 20,
}


@contextlib.contextmanager
def apache_kafka():
    os.environ["JAVA_TOOL_OPTIONS"] = "-XX:TieredStopAtLevel=1 -XX:+UseSerialGC"
    port, controller = free_port(), f"127.0.0.1:{free_port()}"
    addresses = {"listeners": f"PLAINTEXT://127.0.0.1:{port},CONTROLLER://{controller}"}
    addresses["controller.quorum.voters"] = "1@" + controller
    with tempfile.TemporaryDirectory() as data:
        process = start_kafka(JARS, data, port, **addresses, **QUICK_KAFKA, **KAFKA_SETTINGS)
        try:
            wait_for(port, process)
            yield port
        finally:
            process.kill()
            process.wait()


def load_coordinators(kafka):
    """Kafka creates and loads its coordinators on first use."""
    for kind in (0, 1):
        request = {"Key": "any", "KeyType": kind}
        wait_until("Kafka has a coordinator", lambda: not error_codes(kafka.call("FindCoordinator", 1, request)))
    for api, version, request in [
        ("OffsetFetch", 5, {"GroupId": "any"}),
        ("InitProducerId", 0, {"TransactionalId": "any", "TransactionTimeoutMs": 1000}),
    ]:
        wait_until("Kafka has loaded its coordinators", lambda: not error_codes(kafka.call(api, version, request)))
    kafka.close()


def check_documentation():
    with open("docs/reference/compatibility.md") as page:
        text = " ".join(page.read().split())
    for phrase in [*(one.documented for one in DIFFERENCES), *AVOIDED, *KAFKA_SETTINGS]:
        check(
            phrase.removeprefix("log.") in text,
            f"docs/reference/compatibility.md does not mention the difference '{phrase}'",
        )


def run_sequences(options, connect):
    sequences, failed, compacting, run_id = [], [], [], os.urandom(2).hex()

    @contextlib.contextmanager
    def reported(name, seed, both):
        try:
            yield
        except (Failure, OSError) as failure:
            failed.append(both)
            steps = "\n".join(f"  {line:.700}" for line in both.log[-options.show or len(both.log) :])
            print(f"{steps}\nFAILED --scenarios {name} --first-seed {seed} --seeds 1: {failure}\n", flush=True)
        for broker in both.brokers:
            broker.close()

    for name in options.scenarios.split(","):
        for seed in range(options.first_seed, options.first_seed + options.seeds):
            both = Lockstep(*connect(), random.Random(f"{name} {seed}"), f"{run_id}-{name[:3]}{seed}-")
            sequences.append(both)
            with reported(name, seed, both):
                scenario = SCENARIOS[name](both)
                steps = options.steps // 3 if name in ("compaction", "topics") else options.steps  # Kafka is slow there
                for operation in both.random.choices(list(scenario.operations), scenario.operations.values(), k=steps):
                    operation()
                getattr(scenario, "finish", lambda: None)()
                if name == "compaction":
                    compacting.append((seed, scenario))
    for seed, scenario in compacting:
        with reported("compaction", seed, scenario.both):
            scenario.verify()
    responses = sum(line.startswith(" ") for both in sequences for line in both.log)
    outcomes = set().union(*(both.outcomes for both in sequences))
    print(f"compared {responses} responses, with {len(outcomes)} combinations of request type and error code")
    print(f"{len(sequences) - len(failed)} passed, {len(failed)} failed")
    return 1 if failed or not sequences else 0


def main():
    parser = argparse.ArgumentParser()
    parser.add_argument("--scenarios", default=",".join(SCENARIOS))
    parser.add_argument("--first-seed", type=int, default=1)
    parser.add_argument("--seeds", type=int, default=8, help="sequences of each scenario")
    parser.add_argument("--steps", type=int, default=200, help="operations in each sequence")
    parser.add_argument("--show", type=int, default=10_000, help="lines of requests and responses before a difference")
    parser.add_argument("--kafka-port", type=int, help="of a local Kafka broker with this test's settings")
    options = parser.parse_args()
    check_documentation()
    definitions, port = load_definitions(JARS), free_port()
    env = {
        "BELFRY_KAFKA__LISTEN": f"127.0.0.1:{port}",
        "BELFRY_HOST__ENABLED": "false",
        "BELFRY_SELF__ENABLED": "false",
    }
    with contextlib.nullcontext(options.kafka_port) if options.kafka_port else apache_kafka() as kafka_port:
        load_coordinators(Broker(definitions, kafka_port))
        with Server(env=env) as server:
            command = [BINARY, "keys", "create", "oracle", "--scope", "admin", "--data", server.data]
            key = subprocess.check_output(command, text=True).strip()
            return run_sequences(options, lambda: (Broker(definitions, kafka_port), Broker(definitions, port, key)))


if __name__ == "__main__":
    sys.exit(main())
