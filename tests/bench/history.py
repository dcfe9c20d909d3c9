"""Time and peak memory of export and import. Each unit of scale is a day with 4 million samples, 400,000 lines and 200,000 spans.

Memory is anonymous RSS, sampled every 20 ms, because mapped store files are reclaimable page cache."""
import argparse
import gzip
import os
import re
import subprocess
import sys
import tempfile
import time
from pathlib import Path

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "../e2e"))
from harness import Server, check  # noqa: E402
from history_test import HOUR_MS, NOW_MS, PROGRAM, QUIET, post, url  # noqa: E402

SERIES, SAMPLES, LINES, SPANS, BATCHES = 1000, 4000, 400_000, 200_000, 100


def write_day(server: Server, begin_ms: int) -> None:
    columns = f'"values":{[i * 7 % 1000 for i in range(SAMPLES)]},"timestamps":{[begin_ms + i * 20_000 for i in range(SAMPLES)]}'
    for batch in range(BATCHES):
        ns = (begin_ms + batch * 800_000) * 10**6
        rows = (f'{{"metric":{{"__name__":"load","id":"{batch}-{i}"}},{columns}}}' for i in range(SERIES // BATCHES))
        post(server, "/api/v1/import", "\n".join(rows))
        lines = [
            [str(ns + i * 10**8), f"level=info path=/orders/{i} took={i % 97}ms"] for i in range(LINES // BATCHES)
        ]
        streams = [{"stream": {"app": f"a{i}"}, "values": lines[i::20]} for i in range(20)]
        post(server, "/loki/api/v1/push", {"streams": streams})
        spans = ",".join(
            f'{{"traceId":"{ns + i // 10:032x}","spanId":"{i + 1:016x}","name":"op{i % 10}",'
            f'"startTimeUnixNano":{ns + i * 10**8},"endTimeUnixNano":{ns + (i + 1) * 10**8}}}'
            for i in range(SPANS // BATCHES)
        )
        post(server, "/v1/traces?span_metrics=false", f'{{"resourceSpans":[{{"scopeSpans":[{{"spans":[{spans}]}}]}}]}}')


def anonymous_mib(pid: int) -> float:
    found = re.search(r"RssAnon:\s*(\d+)", Path(f"/proc/{pid}/status").read_text())
    return int(found[1]) / 1024 if found else 0


def measure(name: str, work: str, server: Server, *words: str) -> None:
    began, before = time.monotonic(), anonymous_mib(server.process.pid)
    client = subprocess.Popen([PROGRAM, *words, "--url", url(server)], cwd=work, stdout=subprocess.DEVNULL)
    client_peak = server_peak = 0.0
    while client.poll() is None:
        client_peak = max(client_peak, anonymous_mib(client.pid))
        server_peak = max(server_peak, anonymous_mib(server.process.pid))
        time.sleep(0.02)
    check(client.returncode == 0, f"{name} failed")
    print(
        f"{name}: {time.monotonic() - began:.1f} s, client {client_peak:.0f} MiB, server {before:.0f} to {server_peak:.0f} MiB",
        flush=True,
    )


def head_limits(mib: int | None) -> dict[str, str]:
    stores = ("METRIC", "LOGS", "TRACE") if mib else ()
    return {f"BELFRY_{store}__HEAD_BYTES_MAX": f"{mib}MiB" for store in stores}


def run(scale: int, env: dict[str, str]) -> None:
    with tempfile.TemporaryDirectory() as work, Server(env=env) as source:
        for day in range(scale, 0, -1):
            write_day(source, NOW_MS - day * 24 * HOUR_MS)
        source.stop(120)
        source.start(120)
        measure(f"scale {scale}, export", work, source, "export", "--dir", "export")
        for signal, marker, count in (("logs", b"took=", LINES), ("traces", b'"spanId"', SPANS)):
            with gzip.open(f"{work}/export/{signal}.jsonl.gz") as file:
                check(sum(line.count(marker) for line in file) == scale * count, f"wrong number of {signal}")
        for name, words in (("import", ["export"]), ("remote read", [url(source), "--keep-external-labels"])):
            with Server(env={**env, "BELFRY_QUERY__SAMPLES_MAX": "10000000000"}) as target:
                measure(f"scale {scale}, {name}", work, target, "import", *words)
                stored = float(target.query("sum(count_over_time(load[90d]))")[0]["value"][1])
                check(stored == scale * SERIES * SAMPLES, f"{stored} samples")


if __name__ == "__main__":
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--scales", type=int, nargs="+", default=[4, 12])
    parser.add_argument("--head-mib", type=int, help="limit each store's head, so that every scale fills it")
    options = parser.parse_args()
    for one in options.scales:
        run(one, {**QUIET, **head_limits(options.head_mib)})
