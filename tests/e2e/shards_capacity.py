"""The shares of three nodes and the cost of a takeover, which shards_kafka.py checks."""
import collections
import glob
import random
import time

from cluster_test import wait
from harness import check
from logs_test import push
from shards_cache_test import QUICK_COMPACTION, RandomDays, wait_for_eviction
from shards_queries import NOW_S
from shards_rig import Backends, get, make_span, send_spans, shard_status, wait_for_balance, wait_for_checkpoints
from trace_queries_test import resource

DOWNLOADED = "belfry_shard_downloaded_bytes_total"


def send_evenly(node, time_s, rng, traces=300):
    series = [({"__name__": "m", "n": str(n)}, [(time_s * 1000, rng.random())]) for n in range(1_200)]
    check(node.write(series)[0] == 204, "samples are accepted")
    for app in rng.sample(range(1_000), 20):
        check(push(node, {"app": f"a{app}"}, [[str(time_s * 10**9), rng.randbytes(40).hex()]])[0] == 204, "a line")
    spans = [make_span(rng.getrandbits(99), 1, 0, "work", time_s * 10**9, 1) for _ in range(traces)]
    check(not spans or send_spans(node, [resource("web", spans)])[0] == 200, "spans are accepted")


def check_no_node_has_over_45_percent(backends):
    rng = random.Random(5)
    with backends.cluster() as cluster:
        before_s = [node.cpu_s() for node in cluster.nodes]
        for turn in range(60):
            send_evenly(cluster.nodes[turn % 3], NOW_S - 60 + turn, rng)
            check(cluster.nodes[turn % 3].query("count(m)", NOW_S)[0]["value"][1] == "1200", "all series")
        cpu_s = [node.cpu_s() - start for node, start in zip(cluster.nodes, before_s)]
        wait_for_checkpoints(cluster.nodes[0])
        stored = collections.Counter()
        for shard in shard_status(cluster.nodes[0])["shards"]:
            stored[shard["node"]] += shard["stored_bytes"]
        series = [node.counter("belfry_ingest_series_created_total") for node in cluster.nodes]
        for name, shares in {"CPU time": cpu_s, "bytes": list(stored.values()), "series": series}.items():
            check(0 < max(shares) <= 0.45 * sum(shares), f"{name}: {shares}")


def check_three_times_all_caches_is_queried_whole(backends):
    cache_bytes = 1 << 20
    with backends.cluster(env=QUICK_COMPACTION, cache_bytes=cache_bytes) as cluster:
        data = RandomDays(cluster.nodes[0])
        wait_for_checkpoints(cluster.nodes[0])
        for node in cluster.nodes:
            wait_for_eviction(node)
        stored_bytes = sum(shard["stored_bytes"] for shard in shard_status(cluster.nodes[0])["shards"])
        check(stored_bytes > 3 * len(cluster.nodes) * cache_bytes, f"only {stored_bytes} bytes are stored")
        for node in cluster.nodes:
            data.check(node)
        check(all(node.counter(DOWNLOADED) > 0 for node in cluster.nodes), "every node has read from the bucket")


def serves_the_last_hour(node):
    hour = {"start": NOW_S - 3_600, "end": NOW_S}
    queries = {
        "/api/v1/query_range": {"query": "sum(m)", "step": 60},
        "/loki/api/v1/query_range": {"query": '{app=~".+"}'},
        "/tempo/api/search": {"q": "{}"},
    }
    return all(get(node, path, **hour, **params)[0] == 200 for path, params in queries.items())


def take_over(cluster):
    """Kills a node. Returns the bytes that the others download until the last hour can be queried."""
    *others, node = cluster.nodes
    before, start = sum(other.counter(DOWNLOADED) for other in others), time.monotonic()
    node.kill()
    wait("the last hour", lambda: serves_the_last_hour(others[0]))
    seconds, downloaded = time.monotonic() - start, sum(other.counter(DOWNLOADED) for other in others) - before
    print(f"       takeover in {seconds:.1f} s with {downloaded:,.0f} bytes", flush=True)
    return downloaded


def check_empty_shards_are_taken_over_without_a_record(backends):
    with backends.cluster() as cluster:
        take_over(cluster)
        check(all(shard["offset"] == 0 for shard in shard_status(cluster.nodes[0])["shards"]), "no records")


def takeover_bytes(backends, days):
    rng = random.Random(6)
    with backends.cluster(env={**QUICK_COMPACTION, "BELFRY_SERVER__RETENTION": "40d"}) as cluster:
        first, _, last = cluster.nodes
        for day in range(days + 1):  # two days back touch three dates
            # Span metrics add files for today on a timer. shards_cache_test checks that old trace files are not needed.
            send_evenly(first, NOW_S - 60 - day * 86_400, rng, traces=0)
        wait_for_checkpoints(first)
        wait(
            "compaction",
            lambda: not any(glob.glob(f"{node.data}/shards/**/seal-*", recursive=True) for node in cluster.nodes),
        )
        check(last.stop() == 0, "a clean shutdown")
        last.start(wait_s=120)
        wait_for_balance(cluster)
        check(serves_the_last_hour(last) and last.counter(DOWNLOADED) == 0, "a quick restart downloads nothing")
        downloaded = take_over(cluster)
        total = first.query("sum(count_over_time(m[31d]))", NOW_S)[0]["value"][1]
        check(total == str(1_200 * (days + 1)), f"{total} samples of {days} days")
        return downloaded


def check_a_takeover_does_not_grow_with_retention(backends):
    """The manifests list more files."""
    short, long = (takeover_bytes(Backends(backends.brokers, backends.bucket), days) for days in (2, 30))
    check(0 < long < 1.1 * short, f"{long} bytes with 30 days, and {short} with 2")
