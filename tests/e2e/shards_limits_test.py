"""Pushed-down queries have the limits and the statistics of an unsharded server."""
import contextlib

from cluster_test import QUIET, wait
from harness import Server, check
from logs_test import push
from shards_queries import NOW_S, difference
from shards_rig import get, own_backends, wait_for_shards

GROUPS = 200
SERIES = 30 * GROUPS
LINES_PER_GROUP = 'max(count_over_time({app="a"} | logfmt | keep g [1h]))'
PERIOD = {"start": NOW_S - 1000, "end": NOW_S, "step": 1}


@contextlib.contextmanager
def sharded_and_plain(**limits):
    """Both have the same series and streams, with most groups in every shard."""
    env = {f"BELFRY_QUERY__{name.upper()}": str(value) for name, value in limits.items()}
    with own_backends() as backends, Server(env={**backends.env(count=16), **env}) as sharded:
        # An unsharded aggregation needs more memory with more cores.
        with Server(env={**QUIET, **{name: value for name, value in env.items() if "MEMORY" not in name}}) as plain:
            wait_for_shards(sharded)
            start_s = NOW_S - 1100
            labels = [{"__name__": "m", "i": str(i), "g": str(i % GROUPS), "half": str(i % 2)} for i in range(SERIES)]
            lines = [[str(start_s * 10**9 + g), f"g={g}"] for g in range(GROUPS)]
            for node in (sharded, plain):
                check(node.write([(one, [(start_s * 1000, int(one["i"]))]) for one in labels])[0] == 204, "samples")
                for stream in range(60):
                    check(push(node, {"app": "a", "n": str(stream)}, lines)[0] == 204, "lines")
            wait("the shards catch up", lambda: get(sharded, "/api/v1/labels")[0] == 200)
            yield sharded, plain


def test_the_memory_of_an_aggregation_does_not_grow_with_the_number_of_shards():
    queries = [("/api/v1/query_range", f"sum({op} by (g) (last_over_time(m[1h])))") for op in ("sum", "avg", "max")]
    queries.append(("/loki/api/v1/query_range", LINES_PER_GROUP))
    with sharded_and_plain(memory_bytes_max=40 << 20, all_memory_bytes_max=48 << 20) as nodes:
        for path, query in queries:
            found, expected = (get(node, path, query=query, **PERIOD) for node in nodes)
            check(found[0] == 200 and found[1]["data"]["result"], (query, found))
            check(not difference(found[1], expected[1]), query)


def test_the_series_and_sample_limits_apply_to_all_shards_together():
    for limit in ("series", "samples"):
        with sharded_and_plain(**{f"{limit}_max": SERIES - 1}) as nodes:
            for node in nodes:
                status, body = get(node, "/api/v1/query", query="avg(m)", time=NOW_S - 1000)
                check(status != 200 and f"more than {SERIES - 1} {limit}" in body["error"], body)
                status, body = get(node, "/api/v1/query", query='avg(m{half="1"})', time=NOW_S - 1000)
                check(status == 200 and body["data"]["result"][0]["value"][1] == str(SERIES // 2), body)


def test_a_query_that_needs_most_of_its_memory_limit_in_every_shard_always_succeeds():
    with sharded_and_plain(memory_bytes_max=7 << 20) as (sharded, _):
        for _ in range(10):
            status, body = get(sharded, "/loki/api/v1/query_range", query=LINES_PER_GROUP, **PERIOD)
            check(status == 200 and body["data"]["result"][0]["values"][0][1] == "60", body)
