"""The local disk as a cache of the bucket. shards_kafka.py runs the `check_` function against real servers."""
import concurrent.futures
import glob
import os
import random
import re
import shutil
import threading
import time

from cluster_test import wait
from harness import Server, check
from logs_test import lines_of, push
from shards_queries import NOW_S
from shards_rig import get, make_span, own_backends, send_spans, shard_status, wait_for_checkpoints, wait_for_shards
from shards_test import restart_without_files, status_text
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


def is_compacted(backends):
    states = (content for key, content in list(backends.bucket.objects.items()) if key.endswith("/state"))
    return not any(b"/seal-" in state for state in states)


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
            backends.bucket.fault = lambda method, key: "fail"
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


def test_missing_and_corrupt_objects_are_reported():
    settings = {"count": 1, "cache_bytes": 1, "checkpoint_retention": "0s"}
    with own_backends() as backends, Server(env={**backends.env(**settings), **QUICK_COMPACTION}) as server:
        objects = backends.bucket.objects

        def keys(kind):
            return sorted(key for key in list(objects) if kind in key and key.endswith(".mdb"))

        def read_lines():
            params = {"query": '{app="noise"}', "start": NOW_S - DAYS * 86_400, "limit": 5_000}
            return get(server, "/loki/api/v1/query_range", **params)

        wait_for_shards(server)
        RandomDays(server)
        wait_for_checkpoints(server)
        wait("compaction", lambda: is_compacted(backends))
        wait("eviction", lambda: 0 < shard_status(server)["shards"][0]["cached_bytes"] < 2 << 20)
        del objects[keys("metrics/series-")[-1]]
        wait("a complete local file is uploaded again", lambda: keys("metrics/series-"))

        key = keys("logs/part-")[0]
        intact = objects.pop(key)
        wait("the object is named", lambda: key + " is missing" in status_text(server))
        check(read_lines()[0] == 503, "no lines are omitted silently")
        objects[key] = intact[:100_000]
        wait("the truncation is reported", lambda: key + " has the wrong size" in status_text(server))
        objects[key] = intact[:150_000] + bytes([intact[150_000] ^ 1]) + intact[150_001:]
        wait("the repair reaches the bucket", lambda: read_lines() and objects[key] == intact)
        wait("the restored object is found", lambda: not status_text(server))
        objects[key] = intact[:100_000] + bytes(100_000) + intact[200_000:]
        wait("the corruption is reported", lambda: read_lines() and "corrupt or lost" in status_text(server))

        server.stop()
        del objects[key]
        server.env["BELFRY_SHARDS__ACCEPT_DATA_LOSS"] = "true"
        server.start()
        wait("a result with a warning", lambda: "warnings" in read_lines()[1])


def test_a_deletion_does_not_wait_for_the_bucket():
    with own_backends() as backends, Server(env={**backends.env(count=1, cache_bytes=1), **QUICK_COMPACTION}) as server:
        wait_for_shards(server)
        server.write(
            [({"__name__": "wide", "n": random.randbytes(20).hex()}, [(NOW_S * 1000, 1)]) for _ in range(5_000)]
        )
        wait("eviction", lambda: server.counter("belfry_shard_cache_evictions_total") > 0)
        backends.bucket.fault = lambda method, key: "fail" if method == "GET" and "/part-" in key else None
        for path in ("/api/v1/admin/tsdb/delete_series?match[]=wide", "/loki/api/v1/delete?start=1&query={app=`b`}"):
            check(server.request("POST", path, headers=server.admin())[0] == 204, path)
        push(server, {"app": "a"}, [[str(NOW_S * 10**9), "line"]])
        check(len(lines_of(server, '{app="a"}')) == 1, "a new line")
        server.write([({"__name__": "later"}, [((NOW_S + 1) * 1000, 1)])])
        wait_for_checkpoints(server)
        backends.bucket.fault = lambda method, key: None
        check(server.query("later", NOW_S + 1) and not server.query("wide", NOW_S), "the series are deleted")


def test_the_removal_of_the_demo_does_not_wait_for_the_bucket():
    with own_backends() as backends, Server(env={**backends.env(count=1, cache_bytes=1), **QUICK_COMPACTION}) as server:

        def traces(condition):
            status, body = get(server, "/tempo/api/search", q=f"{{ {condition} }}", start=NOW_S - 600, end=NOW_S + 600)
            return len(body["traces"]) if status == 200 else None

        def send(trace, service, **more):
            spans = [make_span(trace, 1, 0, "work", NOW_S * 10**9, 1)]
            one = resource(service, spans)
            one["resource"]["attributes"] += [attribute(*pair) for pair in more.items()]
            check(send_spans(server, [one])[0] == 200, "a span")

        of_demo = {"deployment.environment.name": "belfry-demo"}
        wait_for_shards(server)
        RandomDays(server)
        send(10**6, "before", **of_demo)
        wait("compaction", lambda: (wait_for_checkpoints(server), is_compacted(backends))[1])
        restart_without_files(server)
        old = lambda key: (day := re.search(r"/part-(\d+)-", key)) and int(day[1]) < NOW_S // 86_400 - 1
        backends.bucket.fault = lambda method, key: "fail" if method == "GET" and old(key) else None
        check(server.request("DELETE", "/api/v1/belfry/demo", headers=server.admin())[0] < 300, "the removal")
        send(10**6 + 1, "after", **of_demo)
        wait("a later span is applied", lambda: traces('resource.service.name = "after"') == 1)
        check(traces('resource.service.name = "before"') == 0, "the deleted span is hidden before its rewrite")
        backends.bucket.fault = lambda method, key: None
        wait_for_checkpoints(server)
        for _ in range(2):
            check([traces(f'resource.service.name = "{name}"') for name in ("before", "after")] == [0, 1], "the spans")
            restart_without_files(server)


def test_a_cold_query_downloads_concurrently_and_outlasts_throttling():
    with own_backends() as backends, Server(env={**backends.env(count=1), **QUICK_COMPACTION}) as server:
        wait_for_shards(server)
        data = RandomDays(server)
        wait("compaction", lambda: (wait_for_checkpoints(server), is_compacted(backends))[1])
        running, most, lock = set(), [0], threading.Lock()

        def delay(method, key):
            if method == "GET" and "/part-" in key:
                with lock:
                    running.add(threading.get_ident())
                    most[0] = max(most[0], len(running))
                time.sleep(0.3)
                running.remove(threading.get_ident())

        restart_without_files(server)
        backends.bucket.fault = delay
        check(len(server.query(f"noise[{DAYS}d]")) == 10 and most[0] >= DAYS, f"{most[0]} downloads at a time")

        restart_without_files(server)
        is_retried = lambda: server.counter("belfry_shard_throttled_downloads_total") >= 2 * DAYS
        backends.bucket.fault = lambda method, key: "throttle" if "/part-" in key and not is_retried() else None
        data.check(server)
        check(is_retried(), "the bucket has throttled")


def test_idle_shards_upload_nothing():
    with own_backends() as backends, Server(env=backends.env(count=1, checkpoint_interval="1s")) as server:
        wait_for_shards(server)
        RandomDays(server)
        wait_for_checkpoints(server)
        uploads = []
        backends.bucket.fault = lambda method, key: uploads.append(key) if method == "PUT" else None

        def is_quiet():
            uploads.clear()
            time.sleep(4)
            return all(key.endswith("/state") for key in uploads)

        wait(lambda: f"only the state is written: {uploads}", is_quiet)


def test_late_spans_of_evicted_traces_do_not_wait_for_the_bucket():
    with own_backends() as backends, Server(env={**backends.env(count=1, cache_bytes=1), **QUICK_COMPACTION}) as server:

        def send(span_id):
            start_ns = (NOW_S - 2 * 86_400 - span_id) * 10**9
            noise = lambda: [attribute("text", random.randbytes(400).hex())]
            spans = [make_span(1 + n, span_id, 0, "work", start_ns, 1, attributes=noise()) for n in range(1_000)]
            check(send_spans(server, [resource("late", spans)])[0] == 200, "the spans")

        wait_for_shards(server)
        send(1)
        wait("eviction", lambda: server.counter("belfry_shard_cache_evictions_total") > 0)
        recovered = threading.Event()
        backends.bucket.fault = lambda method, key: recovered.wait() and None if method == "GET" else None
        try:
            send(2)
            wait_for_checkpoints(server)
            push(server, {"app": "a"}, [[str(NOW_S * 10**9), "line"]])
            check(len(lines_of(server, '{app="a"}')) == 1, "a new line")
        finally:
            recovered.set()


def test_queries_that_wait_for_a_hanging_bucket_do_not_block_the_others():
    with own_backends() as backends, Server(env={**backends.env(count=1, cache_bytes=1), **QUICK_COMPACTION}) as server:
        wait_for_shards(server)
        old_ns = (NOW_S - 2 * 86_400) * 10**9
        push(server, {"app": "old"}, [[str(old_ns + n), random.randbytes(500).hex()] for n in range(1_000)])
        wait("eviction", lambda: server.counter("belfry_shard_cache_evictions_total") > 0)
        server.write([({"__name__": "recent"}, [(NOW_S * 1000, 1)])])
        recovered = threading.Event()
        backends.bucket.fault = lambda method, key: recovered.wait() and None if method == "GET" else None
        params = {"query": '{app="old"}', "start": NOW_S - 3 * 86_400}
        read_old = lambda *_: get(server, "/loki/api/v1/query_range", **params)[0]
        with concurrent.futures.ThreadPoolExecutor(12) as threads:
            try:
                check(set(threads.map(read_old, range(12))) == {503}, "uncached data is unavailable")
                wait("the cause is reported", lambda: "time out" in status_text(server))
                waiting = [threads.submit(read_old) for _ in range(12)]
                wait("all but one fail without a request", lambda: sum(not one.done() for one in waiting) <= 1)
                check(server.query("recent", NOW_S), "cached data is available")
            finally:
                recovered.set()
        wait("the recovery", lambda: read_old() == 200 and not status_text(server))


def test_a_takeover_serves_the_last_hour_without_the_older_files():
    retention = {"BELFRY_SERVER__RETENTION": "40d"}
    with own_backends() as backends, Server(env={**backends.env(count=1), **QUICK_COMPACTION, **retention}) as server:
        wait_for_shards(server)
        for day in range(30):
            time_s, name = NOW_S - 60 - day * 86_400, f"day{day}"
            server.write([({"__name__": "m", name: "x", "day": name}, [(time_s * 1000, day)])])
            push(server, {"app": name}, [[str(time_s * 10**9), name]])
            send_spans(server, [resource(name, [make_span(1 + day, 1, 0, "work", time_s * 10**9, 1)])])
        wait_for_checkpoints(server)
        wait("compaction", lambda: is_compacted(backends))

        def responses(seconds):
            """The status of each API, and the days in its response."""
            requests = {
                "/api/v1/query": {"query": f"sum by (day) (last_over_time(m[{seconds}s]))", "time": NOW_S},
                "/api/v1/series": {"match[]": "m"},
                "/api/v1/labels": {"match[]": "m"},
                "/api/v1/label/day/values": {},
                "/loki/api/v1/query_range": {"query": '{app=~".+"}'},
                "/loki/api/v1/label/app/values": {},
                "/tempo/api/search": {"q": "{}", "limit": 99},
                "/tempo/api/v2/search/tag/resource.service.name/values": {},
            }
            replies = (get(server, path, start=NOW_S - seconds, end=NOW_S, **more) for path, more in requests.items())
            return [(status, len(set(re.findall(r"day\d+", str(body))))) for status, body in replies]

        def deny_older_files(method, key):
            day = re.search(r"/part-(\d+)-", key)
            return "fail" if day and int(day[1]) < (NOW_S - 7_200) // 86_400 - 1 else None

        server.kill()
        shutil.rmtree(os.path.join(server.data, "shards"))
        backends.bucket.fault = deny_older_files
        wait_for_shards(server.start())
        late = make_span(7, 2, 1, "late", (NOW_S - 60 - 6 * 86_400) * 10**9, 1)
        check(send_spans(server, [resource("day6", [late])])[0] == 200, "a span of a day that cannot be read")
        wait_for_checkpoints(server)
        check(set(found := responses(3_600)) == {(200, 1)}, found)
        check(set(found := responses(30 * 86_400)) == {(503, 0)}, found)
        backends.bucket.fault = lambda method, key: None
        check(set(found := responses(30 * 86_400)) == {(200, 30)}, found)
        both = get(server, "/tempo/api/search", q="{} | count() = 2", start=NOW_S - 9 * 86_400, end=NOW_S)[1]
        check(len(both["traces"]) == 1, f"the late span has joined its trace: {both}")
