"""A store with a few unflushed records flushes early, so that the WAL can be trimmed."""
import base64
import glob
import json
import os
import time

from cluster_test import QUIET, wait
from harness import Server, check
from logs_test import AS_JSON


def test_one_unflushed_blob_does_not_pin_flushed_spans():
    env = {**QUIET, "BELFRY_TRACE__SEAL_INTERVAL": "1s", "BELFRY_QUEUE__TRIM_BYTES": "64KiB"}
    env["BELFRY_METRIC__SEAL_INTERVAL"] = "1s"  # or span metrics that are written meanwhile would pin the segment too
    with Server(env=env) as server:
        check(server.request("POST", "/api/v1/belfry/blobs/one", "body")[0] == 204, "the blob is accepted")
        common = {"traceId": "1" * 32, "name": "pay", "timestamp": time.time_ns() // 1000, "duration": 1}
        noise = (base64.b32encode(os.urandom(500)).decode() for _ in range(300))
        spans = [{**common, "id": f"{i:016x}", "tags": {"noise": text}} for i, text in enumerate(noise, 1)]
        check(server.request("POST", "/api/v2/spans", json.dumps(spans), AS_JSON)[0] == 202, "the spans are accepted")
        wait("the blob is flushed before blob.seal_interval", lambda: glob.glob(f"{server.data}/blobs/*.mdb"), 20)
