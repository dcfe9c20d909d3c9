"""Logs: Belfry beside VictoriaLogs on the same load in the same minutes.

    python3 tests/bench/peers/logs.py [--peers belfry,victoria-logs] [--mb 512]

Lines come by Loki's push protocol (protobuf and snappy) in requests of 512 KiB on two connections. Prints a Markdown table for
docs/internals/performance.md. Every figure is of the server process alone. A peer that is not on PATH is left out.
"""
import argparse
import http.client
import json
import os
import shutil
import subprocess
import sys
import tempfile
import threading
import time
import urllib.parse

HERE = os.path.dirname(os.path.abspath(__file__))
sys.path.insert(0, HERE)
from compare import machine  # noqa: E402
from traces import BINARY, NO_PORTS, cpu_s, disk_bytes, get, memory_mb, wait_until_ready  # noqa: E402

LOAD = "build/release/bench-log_load"
RUNS = 7  # of each query; the median counts

PEERS = {
    "belfry": {
        "command": [BINARY, "serve", "--data", "{data}", "--listen", "127.0.0.1:{port}", "--auth", "off"],
        "ready": "/-/ready",
        "write": "/loki/api/v1/push",
        "settle": None,  # it writes files by itself, and what is left when it stops
    },
    "victoria-logs": {
        "command": [
            "victoria-logs",
            "-storageDataPath={data}",
            "-httpListenAddr=127.0.0.1:{port}",
            "-retentionPeriod=100y",
            "-loggerLevel=ERROR",
        ],
        "ready": "/health",
        "write": "/insert/loki/api/v1/push?_stream_fields=app,host,env",
        "settle": "/internal/force_flush",
    },
}

# What is asked, in LogQL and in LogsQL. A number is the step of series in seconds; None: lines.
QUERIES = {
    "Search for a word that occurs in three lines": ('{env="bench"} |= "NEEDLE1"', None, "NEEDLE1"),
    "Search for a substring of that word": ('{env="bench"} |= "EEDL"', None, '~"EEDL"'),
    "Newest 100 lines of one stream": (
        '{app="checkout", host="web-1"}',
        None,
        '{app="checkout", host="web-1"} | sort by (_time desc) limit 100',
    ),
    "Newest 100 lines containing `error`": ('{env="bench"} |= "error"', None, "error | sort by (_time desc) limit 100"),
    "Lines per minute by app, 1 h": (
        'sum by (app) (rate({env="bench"}[1m]))',
        60,
        "* | stats by (app, _time:1m) count() n",
    ),
    "Lines containing `error` per minute by app, 1 h": (
        'sum by (app) (rate({env="bench"} |= "error" [1m]))',
        60,
        "error | stats by (app, _time:1m) count() n",
    ),
    "Count of lines matching a regular expression": (
        'sum(count_over_time({app="nginx"} |~ "\\" 500 [0-9]+" [1h]))',
        3600,
        '{app="nginx"} ~"\\" 500 [0-9]+" | stats count() n',
    ),
    "Count with a JSON field filter; the peer unpacks only that field": (
        'sum(count_over_time({app="checkout"} | json | duration_ms > 2990 [1h]))',
        3600,
        '{app="checkout"} | unpack_json fields (duration_ms) | filter duration_ms:>2990 | stats count() n',
    ),
    "Count with a JSON field filter; the peer unpacks all fields": (
        'sum(count_over_time({app="checkout"} | json | duration_ms > 2990 [1h]))',
        3600,
        '{app="checkout"} | unpack_json | filter duration_ms:>2990 | stats count() n',
    ),
    "Count by logfmt `level` field": (
        'sum by (level) (count_over_time({app="gateway"} | logfmt [1h]))',
        3600,
        '{app="gateway"} | unpack_logfmt fields (level) | stats by (level) count() n',
    ),
    "Average of an unwrapped JSON field by host, 1 h": (
        'avg by (host) (avg_over_time({app="checkout"} | json | unwrap duration_ms [5m]))',
        300,
        '{app="checkout"} | unpack_json | stats by (host, _time:5m) avg(duration_ms) n',
    ),
    "The same with the grouping inside `avg_over_time`": (
        'avg_over_time({app="checkout"} | json | unwrap duration_ms [5m]) by (host)',
        300,
        '{app="checkout"} | unpack_json | stats by (host, _time:5m) avg(duration_ms) n',
    ),
}


def path_of(peer, query, start_s):
    logql, step_s, logsql = query
    end_s = start_s + 3600
    if peer != "belfry":
        return "/select/logsql/query?" + urllib.parse.urlencode({"query": logsql, "start": start_s, "end": end_s})
    params = {"query": logql, "start": start_s + (step_s or 0), "end": end_s, "limit": 100, "nocache": 1}
    if step_s:
        params["step"] = step_s
    return "/loki/api/v1/query_range?" + urllib.parse.urlencode(params)


def median_ms(port, path):
    times = []
    for _ in range(RUNS):
        began = time.perf_counter()
        status, body = get(port, path)
        times.append((time.perf_counter() - began) * 1e3)
        if status != 200:
            return f"HTTP {status} {body[:80]!r}"
    return f"{sorted(times)[RUNS // 2]:.1f}"


def send(port, path, files):
    """All files on two connections; seconds."""
    rest, refused = list(reversed(files)), []

    def work():
        connection = http.client.HTTPConnection("127.0.0.1", port, timeout=120)
        while rest:
            with open(rest.pop(), "rb") as f:
                connection.request("POST", path, f.read(), {"Content-Type": "application/x-protobuf"})
            answer = connection.getresponse()
            if answer.status not in (200, 204):
                refused.append((answer.status, answer.read()[:200]))
            answer.read()

    began = time.perf_counter()
    threads = [threading.Thread(target=work) for _ in range(2)]
    for thread in threads:
        thread.start()
    for thread in threads:
        thread.join()
    if refused:
        raise SystemExit(f"{len(refused)} requests were refused: {refused[0]}")
    return time.perf_counter() - began


def run(name, port, files, load, start_s):
    peer = PEERS[name]
    out = {}
    with tempfile.TemporaryDirectory(prefix=f"bench-{name}-") as data:
        command = [part.format(data=data, port=port) for part in peer["command"]]
        server = subprocess.Popen(
            command, env={**os.environ, **NO_PORTS}, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL
        )
        try:
            wait_until_ready(port, peer["ready"], server)
            before = cpu_s(server.pid)
            seconds = send(port, peer["write"], files)
            loaded = cpu_s(server.pid)
            if peer["settle"]:
                get(port, peer["settle"])
            time.sleep(5)
            settled = cpu_s(server.pid)
            out["Ingestion, MB per second"] = f"{load['bytes'] / 1e6 / seconds:.0f}"
            out["Ingestion, MB per CPU-second"] = f"{load['bytes'] / 1e6 / (loaded - before):.0f}"
            out[
                "Ingestion including 5 s of background work, MB per CPU-second"
            ] = f"{load['bytes'] / 1e6 / (settled - before):.0f}"
            out["Peak memory during ingestion, MB"] = f"{memory_mb(server.pid):.0f}"
            out["Disk while running, bytes per raw byte"] = f"{disk_bytes(data) / load['bytes']:.3f}"
            for title, query in QUERIES.items():
                out[title + ", ms"] = median_ms(port, path_of(name, query, start_s))
            out["Peak memory after the queries, MB"] = f"{memory_mb(server.pid):.0f}"
        finally:
            server.terminate()
            server.wait()
        out["Disk after shutdown, bytes per raw byte"] = f"{disk_bytes(data) / load['bytes']:.3f}"
    return out


def main():
    p = argparse.ArgumentParser()
    p.add_argument("--peers", default=",".join(PEERS))
    p.add_argument("--mb", type=int, default=512)
    p.add_argument("--port", type=int, default=21190)
    a = p.parse_args()
    there = [name for name in a.peers.split(",") if name == "belfry" or shutil.which(name)]
    start_s = int(time.time()) // 60 * 60 - 3600
    with tempfile.TemporaryDirectory(prefix="bench-lines-") as requests:
        made = subprocess.run([LOAD, requests, str(a.mb), str(start_s)], stdout=subprocess.PIPE, text=True, check=True)
        load = json.loads(made.stdout)
        files = sorted(os.path.join(requests, name) for name in os.listdir(requests))
        results = {name: run(name, a.port + i, files, load, start_s) for i, name in enumerate(there)}
    print(f"Machine: {machine()}")
    print(f"\n| {load['lines']:,} lines | " + " | ".join(results) + " |\n|---|" + "---|" * len(results))
    for row in next(iter(results.values())):
        print(f"| {row} | " + " | ".join(r.get(row, "-") for r in results.values()) + " |")


if __name__ == "__main__":
    main()
