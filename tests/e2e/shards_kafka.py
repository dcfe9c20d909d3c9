"""`make test-shards`: three nodes and six shards on Apache Kafka and SeaweedFS.

As root: python3 shards_kafka.py WEED KAFKA_JARS [ROUNDS]"""
import contextlib
import itertools
import sys
import tempfile
import traceback

import parallel
import shards_test
from apache_kafka import start_kafka, wait_for
from s3_seaweedfs import seaweedfs
from shards_rig import Backends

KAFKA_PORT = 9092  # in the network namespace that `seaweedfs` creates


@contextlib.contextmanager
def real_backends(weed, jars):
    """Yields a function that returns backends with a new topic."""
    with seaweedfs(weed) as bucket, tempfile.TemporaryDirectory() as directory:
        kafka = start_kafka(
            jars, directory, KAFKA_PORT, group_initial_rebalance_delay_ms=0, offsets_topic_num_partitions=1
        )
        try:
            wait_for(KAFKA_PORT, kafka)
            yield lambda: Backends(f"127.0.0.1:{KAFKA_PORT}", bucket)
        finally:
            kafka.kill()
            kafka.wait()


def main(weed, jars, rounds=20):
    faults = list(itertools.islice(itertools.cycle(["kill", "restart", "stop"]), int(rounds)))
    checks = {
        "same responses": shards_test.check_responses_equal_a_single_nodes,
        "exactly once": lambda backends: shards_test.check_failures_lose_and_double_nothing(backends, faults),
        "fencing": shards_test.check_a_frozen_owner_is_reported_and_fenced,
    }
    failed = []
    with real_backends(weed, jars) as backends:
        for name, run in checks.items():
            try:
                run(backends())
            except Exception:
                traceback.print_exc()
                failed.append(name)
            print(f"{'FAILED' if name in failed else 'ok    '} {name}", flush=True)
    return parallel.summary(len(checks) - len(failed), failed)


if __name__ == "__main__":
    sys.exit(main(*sys.argv[1:]))
