"""Writes a metric store with a part and a flushed file of mostly empty buckets: BELFRY=path metric_store.py DIRECTORY"""
import shutil
import sys
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[2] / "e2e"))
from harness import Server, check  # noqa: E402

START_MS = 1_790_000_000_000


def buckets(steps):
    return [
        f'call_seconds_bucket{{peer="10.0.{peer // 250}.{peer % 250}",le="{le}"}} {7 * (le == 19)} {START_MS + 10_000 * step}'
        for peer in range(500)
        for le in range(20)
        for step in steps
    ]


def send(server, lines):
    check(server.request("POST", "/api/v1/import/prometheus", "\n".join(lines))[0] == 204, "import")
    server.request("GET", "/api/v1/labels")  # waits until the store has the samples


with Server(
    "--auth", "off", "--retention", "200y", "--set", "self.enabled=false", "--set", "host.enabled=false"
) as server:
    send(server, buckets(range(3)) + [f"requests_total {i} {START_MS + 10_000 * i}" for i in range(300)])
    check(server.request("POST", "/api/v1/admin/tsdb/compact")[0] < 300, "compaction")
    send(server, buckets([3]))
    server.stop()
    shutil.copytree(Path(server.data) / "metrics", sys.argv[1])
