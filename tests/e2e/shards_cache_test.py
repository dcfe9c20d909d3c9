"""The local disk as a cache of the bucket. shards_kafka.py runs the `check_` function against real servers."""
import glob
import os
import random
import shutil

from cluster_test import wait
from harness import Server, check
from logs_test import lines_of, push
from shards_queries import NOW_S
from shards_rig import get, make_span, own_backends, send_spans, shard_status, wait_for_checkpoints, wait_for_shards
from trace_queries_test import attribute, resource

CACHE_BYTES = 3 << 20
DAYS = 3
ITEMS = 1_000  # per day and signal
QUICK_COMPACTION = {f"BELFRY_{store}__FOLD_INTERVAL": "1s" for store in ("METRIC", "LOGS", "TRACE")}


class RandomDays:
    """Incompressible samples, lines, spans and blobs."""

    def __init__(self, server):
        rng = random.Random(1)
        self.values, self.texts, self.blob = [], [], rng.randbytes(300_000).hex()
        for day in range(DAYS):
            first_ms = (NOW_S - 3_600 - day * 86_400) * 1000
            texts = [rng.randbytes(2_000).hex() for _ in range(ITEMS)]
            samples = [[(first_ms + n, rng.random()) for n in range(ITEMS)] for _ in range(10)]
            spans = [
                make_span(
                    1 + day * ITEMS + n, 1, 0, "work", first_ms * 10**6, 1, attributes=[attribute("text", text)]
                )
                for n, text in enumerate(texts)
            ]
            statuses = [
                server.write([({"__name__": "noise", "n": str(n)}, rows) for n, rows in enumerate(samples)])[0],
                push(server, {"app": "noise"}, [[str((first_ms + n) * 10**6), t] for n, t in enumerate(texts)])[0],
                send_spans(server, [resource("noise", spans)])[0],
            ]
            check(statuses == [204, 204, 200], statuses)
            self.values += [value for rows in samples for _, value in rows]
            self.texts += texts
        check(server.request("POST", "/api/v1/belfry/blobs/noise", self.blob)[0] == 204, "a blob")

    def check_trace(self, server, index):
        status, body = get(server, f"/jaeger/api/traces/{index + 1:032x}")
        check(status == 200 and self.texts[index] in str(body), f"trace {index}: HTTP {status}")

    def check(self, server):
        values = [float(value) for series in server.query(f"noise[{DAYS}d]") for _, value in series["values"]]
        check(sorted(values) == sorted(self.values), "the samples")
        lines = lines_of(server, '{app="noise"}', start=NOW_S - DAYS * 86_400)
        check(sorted(line for _, line in lines) == sorted(self.texts), "the lines")
        for index in range(0, len(self.texts), ITEMS // 5):
            self.check_trace(server, index)
        check(get(server, "/api/v1/belfry/blobs/noise") == (200, self.blob), "the blob")


def wait_for_eviction(server):
    def is_within_limit():
        """Of all store files, including those in the local copy of the checkpoint."""
        files = map(os.stat, glob.glob(f"{server.data}/shards/**/*.mdb", recursive=True))
        return sum({file.st_ino: file.st_blocks * 512 for file in files}.values()) < 1.2 * CACHE_BYTES

    wait("eviction", is_within_limit, 120)


def check_data_beyond_the_cache_is_queried_whole(backends):
    with Server(env={**backends.env(count=2, cache_bytes=CACHE_BYTES), **QUICK_COMPACTION}) as server:
        wait_for_shards(server)
        data = RandomDays(server)
        wait_for_checkpoints(server)
        wait_for_eviction(server)
        stored_bytes = sum(shard["stored_bytes"] for shard in shard_status(server)["shards"])
        check(stored_bytes > 3 * CACHE_BYTES, f"only {stored_bytes} bytes are stored")
        data.check(server)
        wait_for_eviction(server)
        server.stop()
        wait_for_shards(server.start())
        check(server.counter("belfry_shard_downloaded_bytes_total") == 0, "a restart reuses files that have holes")

        server.kill()
        shutil.rmtree(os.path.join(server.data, "shards"))
        wait_for_shards(server.start())
        if hasattr(backends.bucket, "fault"):
            backends.bucket.fault = lambda method, key: "throttle"
            status, body = get(server, f"/jaeger/api/traces/{1:032x}")
            check(
                status == 503 and "shards.bucket" in str(body), f"without the bucket: HTTP {status} {str(body)[:300]}"
            )
            backends.bucket.fault = lambda method, key: None
        data.check_trace(server, 0)
        downloaded = server.counter("belfry_shard_downloaded_bytes_total")
        check(downloaded < stored_bytes / 3, f"a takeover and a lookup downloaded {downloaded} of {stored_bytes} bytes")
        data.check(server)


def test_data_beyond_the_cache_is_queried_whole():
    with own_backends() as backends:
        check_data_beyond_the_cache_is_queried_whole(backends)
