"""Traces: Belfry beside VictoriaTraces and Jaeger on the same load in the same minutes.

    python3 tests/bench/peers/traces.py [--peers belfry,victoria-traces,jaeger] [--spans 1000000]

Spans come as OTLP over HTTP, 1,000 a request, on two connections, while traces are read by their ids. Prints a Markdown table for
docs/internals/performance.md. Every figure is of the server process alone. A peer that is not on PATH is left out. Jaeger is that of
version 2 with its own store, badger: `go get -tool github.com/jaegertracing/jaeger/cmd/jaeger@v1.75.0` in a Go module makes it.
"""
import argparse
import http.client
import json
import os
import shutil
import subprocess
import sys
import tempfile
import time
import urllib.parse

HERE = os.path.dirname(os.path.abspath(__file__))
sys.path.insert(0, os.path.join(HERE, "..", "..", "e2e"))
from compare import machine  # noqa: E402
from harness import BINARY, NO_PORTS  # noqa: E402

LOAD = "build/release/bench-trace_load"
RUNS = 9  # of each query; the median counts
PORTS = 10  # of each peer
REST_S_MAX = 60  # for the work that a server puts off

JAEGER = """
service:
  extensions: [jaeger_storage, jaeger_query, healthcheckv2]
  pipelines:
    traces: {{receivers: [otlp], processors: [batch], exporters: [jaeger_storage_exporter]}}
  telemetry: {{metrics: {{level: none}}, logs: {{level: error}}}}
extensions:
  healthcheckv2: {{use_v2: true, http: {{endpoint: "127.0.0.1:{health}"}}}}
  jaeger_query:
    storage: {{traces: own}}
    http: {{endpoint: "127.0.0.1:{port}"}}
    grpc: {{endpoint: "127.0.0.1:{grpc}"}}
  jaeger_storage:
    backends:
      own: {{badger: {{directories: {{keys: "{data}/keys", values: "{data}/values"}}, ephemeral: false}}}}
receivers:
  otlp: {{protocols: {{http: {{endpoint: "127.0.0.1:{write}"}}}}}}
processors: {{batch: }}
exporters:
  jaeger_storage_exporter: {{trace_storage: own}}
"""

# What a peer is started with, where it takes spans, where it answers as Jaeger does, and how it is told to write its files.
PEERS = {
    "belfry": {
        "command": [BINARY, "serve", "--data", "{data}", "--listen", "127.0.0.1:{port}", "--auth", "off"],
        "ready": "/-/ready",
        "write": "/v1/traces",
        "read": "/jaeger",
        "settle": None,  # it writes files by itself, and what is left when it stops
    },
    "victoria-traces": {
        "command": [
            "victoria-traces",
            "-storageDataPath={data}",
            "-httpListenAddr=127.0.0.1:{port}",
            "-retentionPeriod=100y",
            "-loggerLevel=ERROR",
        ],
        "ready": "/health",
        "write": "/insert/opentelemetry/v1/traces",
        "read": "/select/jaeger",
        "settle": "/internal/force_merge",
    },
    "jaeger": {
        "command": ["jaeger", "--config={data}/jaeger.yaml"],
        "config": ("jaeger.yaml", JAEGER),
        "ready": "/api/services",
        "write": "/v1/traces",
        "write_port": 1,  # after the first one
        "read": "",
        "settle": None,
        "share": 0.25,  # of the spans; with all it takes longer than the others together
    },
}


def get(port, path):
    connection = http.client.HTTPConnection("127.0.0.1", port, timeout=120)
    connection.request("GET", path)
    answer = connection.getresponse()
    return answer.status, answer.read()


def wait_until_ready(port, path, server, wait_s=120):
    end = time.monotonic() + wait_s
    while time.monotonic() < end and server.poll() is None:
        try:
            if get(port, path)[0] == 200:
                return
        except OSError:
            pass
        time.sleep(0.1)
    raise SystemExit(f"{server.args[0]} does not start")


def cpu_s(pid):
    with open(f"/proc/{pid}/stat") as f:
        fields = f.read().rsplit(")", 1)[1].split()
    return (int(fields[11]) + int(fields[12])) / os.sysconf("SC_CLK_TCK")


def memory_mb(pid):
    with open(f"/proc/{pid}/status") as f:
        return next(int(line.split()[1]) for line in f if line.startswith("VmHWM")) / 1024


def disk_bytes(directory):
    """Allocated bytes, because some files are sparse. A running server may delete a file meanwhile."""
    return int(subprocess.run(["du", "-sB1", directory], capture_output=True, text=True).stdout.split()[0])


def wait_until_at_rest(pid):
    """What came is often stored later than it was acknowledged."""
    end = time.monotonic() + REST_S_MAX
    quiet_s = 0
    while quiet_s < 3 and time.monotonic() < end:
        before = cpu_s(pid)
        time.sleep(1)
        quiet_s = quiet_s + 1 if cpu_s(pid) - before < 0.05 else 0


def median_ms(port, path):
    times = []
    for _ in range(RUNS):
        began = time.perf_counter()
        status, body = get(port, path)
        times.append((time.perf_counter() - began) * 1e3)
        if status != 200:
            return f"HTTP {status}"
    return f"{sorted(times)[RUNS // 2]:.1f} ({len(json.loads(body)['data'])})"


def searches(port, read):
    def search(**params):
        now_us = int(time.time() * 1e6)
        window = {"start": now_us - 3_600_000_000, "end": now_us, "limit": 20}
        return f"{read}/api/traces?" + urllib.parse.urlencode({**params, **window})

    yield "Newest 20 traces of a service", search(service="payment")
    yield "Traces of one service and one user", search(service="payment", tags='{"user.id":"u-4711"}')
    yield "Traces of one service over 500 ms", search(service="payment", minDuration="500ms")


def run(name, port, spans):
    peer = PEERS[name]
    spans = int(spans * peer.get("share", 1))
    out = {"Spans": f"{spans:,}"}
    with tempfile.TemporaryDirectory(prefix=f"bench-{name}-") as data:
        places = {"data": data, "port": port, "write": port + 1, "grpc": port + 2, "health": port + 3}
        command = [part.format(**places) for part in peer["command"]]
        if "config" in peer:
            file, text = peer["config"]
            with open(os.path.join(data, file), "w") as f:
                f.write(text.format(**places))
        server = subprocess.Popen(
            command, env={**os.environ, **NO_PORTS}, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL
        )
        try:
            wait_until_ready(port, peer["ready"], server)
            before = cpu_s(server.pid)
            load = subprocess.run(
                [LOAD, "--port", str(port + peer.get("write_port", 0)), "--path", peer["write"]]
                + ["--spans", str(spans), "--find", peer["read"] + "/api/traces/", "--find-port", str(port)],
                stdout=subprocess.PIPE,
                text=True,
            )
            sent = json.loads(load.stdout)
            loaded = cpu_s(server.pid)
            if peer["settle"]:
                get(port, peer["settle"])
            wait_until_at_rest(server.pid)
            settled = cpu_s(server.pid)
            out["Ingestion, spans per second"] = f"{sent['spans'] / sent['seconds']:,.0f}"
            out["Ingestion with concurrent reads, spans per CPU-second"] = f"{sent['spans'] / (loaded - before):,.0f}"
            out[
                "Ingestion including background work, spans per CPU-second"
            ] = f"{sent['spans'] / (settled - before):,.0f}"
            out["Rejected spans"] = f"{sent['refused']:,}"
            out["Write latency, p50 / p99, ms"] = f"{sent['write_p50_ms']} / {sent['write_p99_ms']}"
            out["Trace by ID during ingestion, p50 / p99, ms"] = f"{sent['read_p50_ms']} / {sent['read_p99_ms']}"
            out["Peak memory, MB"] = f"{memory_mb(server.pid):.0f}"
            out["Disk while running, bytes per span"] = f"{disk_bytes(data) / sent['spans']:.1f}"
            out["Trace by ID, ms (found)"] = median_ms(port, f"{peer['read']}/api/traces/{sent['trace']}")
            for title, path in searches(port, peer["read"]):
                out[title + ", ms (found)"] = median_ms(port, path)
        finally:
            server.terminate()
            server.wait()
        out["Disk after shutdown, bytes per span"] = f"{disk_bytes(data) / sent['spans']:.1f}"
    return out


def main():
    p = argparse.ArgumentParser()
    p.add_argument("--peers", default=",".join(PEERS))
    p.add_argument("--spans", type=int, default=1_000_000)
    p.add_argument("--port", type=int, default=21090)
    a = p.parse_args()
    there = [name for name in a.peers.split(",") if name == "belfry" or shutil.which(name)]
    results = {name: run(name, a.port + i * PORTS, a.spans) for i, name in enumerate(there)}
    print(f"Machine: {machine()}")
    print("\n| | " + " | ".join(results) + " |\n|---|" + "---|" * len(results))
    for row in next(iter(results.values())):
        print(f"| {row} | " + " | ".join(r.get(row, "-") for r in results.values()) + " |")


if __name__ == "__main__":
    main()
