"""`make bench-shards-cold`: 28-day queries of data that is only in the bucket, with 30 ms per request.

Each query runs on a restarted node: one that has the indexes but no data pages, and one whose disk is empty."""
import os
import random
import shutil
import statistics
import subprocess
import sys
import time

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "e2e"))

from cluster_test import wait  # noqa: E402
from harness import Server, check  # noqa: E402
from logs_test import push  # noqa: E402
from shards_cache_test import QUICK_COMPACTION, is_compacted  # noqa: E402
from shards_rig import get, make_span, own_backends, send_spans, wait_for_checkpoints, wait_for_shards  # noqa: E402
from trace_queries_test import attribute, resource  # noqa: E402

DAYS, DAY_S, NOW_S = 28, 86_400, int(time.time())
LATENCY_S = 0.03
RUNS = 3
SHARDS = int(os.environ.get("SHARDS", 2))
PERIOD = {"start": NOW_S - (DAYS + 1) * DAY_S, "end": NOW_S}
QUERIES = {
    "PromQL sum": ("/api/v1/query_range", {"query": "sum(avg_over_time(load[1h]))", "step": "1h"}),
    "LogQL filter": ("/loki/api/v1/query_range", {"query": '{app=~".+"} |~ "took=9[0-9]{2}"', "limit": 5_000}),
    "LogQL count": (
        "/loki/api/v1/query_range",
        {"query": 'sum(count_over_time({app=~".+"} | logfmt | took > 500 [1d]))', "step": "1d"},
    ),
    "TraceQL search": ("/tempo/api/search", {"q": '{ span.user =~ "00.*" }', "limit": 1_000}),
    "Trace by ID": (f"/tempo/api/traces/{5_001:032x}", {}),
}


def fill(server):
    """A day has 8,000 samples, 2,000 lines and 1,000 spans."""
    rng = random.Random(1)
    for day in range(1, DAYS + 1):
        first_s = NOW_S - day * DAY_S
        samples = lambda: [((first_s + 60 * n) * 1000, rng.random()) for n in range(40)]
        statuses = {server.write([({"__name__": "load", "host": f"h{h}"}, samples()) for h in range(200)])[0]}
        for app in range(10):
            lines = [
                [str((first_s + n) * 10**9), f"user={rng.randbytes(30).hex()} took={rng.randrange(1000)}"]
                for n in range(200)
            ]
            statuses.add(push(server, {"app": f"a{app}"}, lines)[0])
        user = lambda: [attribute("user", rng.randbytes(30).hex())]
        spans = [
            make_span(day * 1_000 + n, 1, 0, "work", (first_s + n) * 10**9, 1, attributes=user())
            for n in range(1_000)
        ]
        statuses.add(send_spans(server, [resource("shop", spans)])[0])
        check(statuses == {200, 204}, statuses)


def main():
    with own_backends() as backends:
        env = {**backends.env(count=SHARDS), "BELFRY_SERVER__RETENTION": "40d"}
        with Server(env={**env, **QUICK_COMPACTION, "BELFRY_SHARDS__CACHE_BYTES": "1"}) as server:
            wait_for_shards(server)
            fill(server)
            wait("compaction", lambda: (wait_for_checkpoints(server), time.sleep(5), is_compacted(backends))[2])
            server.stop()
            server.env, local, evicted = env, server.data + "/shards", server.own_dir + "/evicted"
            subprocess.run(["cp", "-a", "--sparse=always", local, evicted], check=True)
            reads = []

            def delay(method, key):
                reads.append(key)
                time.sleep(LATENCY_S)

            def measure(path, params, has_indexes):
                shutil.rmtree(local)
                if has_indexes:
                    subprocess.run(["cp", "-a", "--sparse=always", evicted, local], check=True)
                backends.bucket.fault = lambda method, key: None
                wait_for_shards(server.start())
                reads.clear()
                backends.bucket.fault, began = delay, time.monotonic()
                status, body = get(server, path, **params, **PERIOD)
                result = time.monotonic() - began, len(reads)
                check(status == 200 and len(str(body)) > 300, body)
                server.kill()
                return result

            print("query            with indexes             empty disk")
            for name, query in QUERIES.items():
                cells = ([measure(*query, has_indexes) for _ in range(RUNS)] for has_indexes in (True, False))
                medians = (map(statistics.median, zip(*cell)) for cell in cells)
                print(f"{name:16}", *(f"{s:5.2f} s, {count:4} requests  " for s, count in medians), flush=True)
            server.start()


if __name__ == "__main__":
    main()
