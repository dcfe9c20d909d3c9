"""Three real nodes on hosts of their own, under load, while one thing after the other goes wrong. Prints a line a round and a
summary; ends with 1 as soon as something that was acknowledged is lost or doubled, an alarm stays silent or is told twice with
different keys, or the nodes differ.

    python3 tests/torture/run.py --seconds 3600        (as root: it makes network namespaces; `make torture S=3600`)
"""
import argparse
import os
import random
import sys
import time
import traceback

sys.path.insert(0, os.path.dirname(os.path.abspath(__file__)))
from nodes import Cluster  # noqa: E402
from faults import FAULTS  # noqa: E402
from harness import Failure, check, skip  # noqa: E402
from hosts import Hosts, Unavailable  # noqa: E402
from load import Alarms, Lines, People, Samples, Sdk  # noqa: E402

LOAD_S = 2.0  # before and after each fault


def exports(cluster, number):
    """All samples of the test, as this node has them."""
    status, text = cluster.request(
        number, "GET", "/api/v1/export?match%5B%5D=%7B__name__%3D~%22torture_samples%7Cring%22%7D", timeout=60
    )
    check(status == 200, f"export of node {number}: HTTP {status} {text[:200]!r}")
    return sorted(text.splitlines())


def one_round(cluster, fault, rng, senders, sdk):
    for sender in senders:
        sender.slowest_s = 0.0
        sender.goes.set()
    if sdk:
        sdk.tell("go")
    time.sleep(LOAD_S)
    fault(cluster, rng)
    time.sleep(LOAD_S)
    for sender in senders:
        sender.pause()
    if sdk:
        sdk.pause()
    cluster.wait_whole()
    for number in cluster.nodes:
        for sender in senders:
            sender.compare(number)
        if sdk:
            sdk.compare(number)
    found = {number: exports(cluster, number) for number in cluster.nodes}
    first = next(iter(found.values()))
    check(
        all(one == first for one in found.values()), f"exports differ: { {n: len(x) for n, x in found.items()} } lines"
    )
    samples, lines, people, alarms = senders
    samples.forget()
    lines.forget()
    counts = (
        f"{samples.total} samples, {lines.total} lines, {people.total} edits, {alarms.total} changes of alarms told"
    )
    if sdk:
        counts += f", {sdk.total} orders"
    extra = f"; {alarms.again} told again with equal keys" if alarms.again else ""
    if lines.doubled:
        extra += f"; {lines.doubled} lines doubled whose senders got no answer"
    return f"longest write {samples.slowest_s:.1f} s; so far {counts}{extra}"


def torture(seconds, seed, names=None, say=print):
    """Runs rounds for so long, each fault once before any comes again; returns how many there were."""
    rng = random.Random(seed)
    hosts = Hosts()
    cluster = sdk = None
    rounds, waiting = 0, []
    try:
        hosts.enter()
        cluster = Cluster(hosts)
        cluster.wait("all nodes vote", lambda: cluster.report()["voters"] == 3)
        senders = [Samples(cluster), Lines(cluster), People(cluster), Alarms(cluster)]
        for sender in senders:
            sender.start()
        sdk = Sdk(cluster) if Sdk.is_there() else None
        if sdk is None:
            say("without OpenTelemetry's SDK: npm ci in tests/clients/otel-metrics brings it")
        until = time.monotonic() + seconds
        while time.monotonic() < until:
            if not waiting:
                waiting = rng.sample(names or list(FAULTS), len(names or FAULTS))
            name = waiting.pop()
            began = time.monotonic()
            rounds += 1
            try:
                result = one_round(cluster, FAULTS[name], rng, senders, sdk)
            except Exception:
                logs = "".join(f"--- node {n}\n{node.tail(40)}" for n, node in cluster.nodes.items())
                say(f"{logs}round {rounds} ({name}, seed {seed})\n{traceback.format_exc()}")
                raise
            say(f"round {rounds}  {name} ({time.monotonic() - began:.0f} s): {result}")
        return rounds
    finally:
        if sdk:
            sdk.stop()
        if cluster:
            cluster.remove()
        hosts.remove()


def main():
    p = argparse.ArgumentParser()
    p.add_argument("--seconds", type=int, default=600)
    p.add_argument("--seed", type=int, default=int(time.time()))
    p.add_argument("--fault", action="append", choices=list(FAULTS), help="only this one; may be repeated")
    a = p.parse_args()
    print(f"torture for {a.seconds} s, seed {a.seed}", flush=True)
    began = time.monotonic()
    try:
        rounds = torture(a.seconds, a.seed, a.fault, lambda text: print(text, flush=True))
    except Unavailable as e:
        skip(f"cannot create the hosts: {e}")
    except (Failure, OSError) as e:
        print(f"FAILED: {e}")
        return 1
    print(f"{rounds} rounds in {time.monotonic() - began:.0f} s, nothing acknowledged lost, no alarm silent")
    return 0


if __name__ == "__main__":
    sys.exit(main())
