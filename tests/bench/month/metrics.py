"""Long-range PromQL with default settings, on Belfry (BELFRY=path) or on VictoriaMetrics (--peer path).

Each chart is timed without a result cache, then refreshed with its range moved by an hour."""
import argparse
import contextlib
import os
import statistics
import subprocess
import sys
import tempfile
import time
from pathlib import Path
from urllib.parse import urlencode

sys.path.insert(0, str(Path(__file__).resolve().parents[2] / "e2e"))
from harness import Server, check, until  # noqa: E402
from ports import free_port  # noqa: E402

DAY = 86400
GAUGES = '{__name__=~"cpu_usage_.+"}'
# hosts of 12 series, days, seconds between samples, whether the hosts are replaced daily
WORKLOADS = {"month": (40, 30, 15, False), "year": (10, 365, 60, False), "churn": (100, 30, 60, True)}


class Peer(Server):
    def start(self):
        self.port = free_port()
        flags = [f"-storageDataPath={self.data}", f"-httpListenAddr=127.0.0.1:{self.port}", "-retentionPeriod=2y"]
        command = [*self.flags, *flags, "-search.resetRollupResultCacheOnStartup"]
        self.process = subprocess.Popen(command, stderr=subprocess.DEVNULL)
        until("the peer starts", self.is_ready)
        return self

    def is_ready(self):
        with contextlib.suppress(OSError):
            return self.request("GET", "/health")[0] == 200


def settle(server):
    for _ in range(100):
        cpu_s = server.cpu_s()
        time.sleep(3)
        if server.cpu_s() - cpu_s < 0.1:
            return


def load(server, workload, loadgen, end):
    hosts, days, interval_s, churns = workload
    for day in range(days):
        options = {"port": server.port, "conns": 1, "backlog": 1, "hosts": hosts, "first-host": day * hosts * churns}
        options |= {"step": interval_s, "scrapes": DAY // interval_s, "end": end - (days - 1 - day) * DAY}
        words = [word for name, value in options.items() for word in (f"--{name}", str(value))]
        subprocess.run([loadgen, *words], check=True, capture_output=True)
    path = "/internal/force_merge" if isinstance(server, Peer) else "/api/v1/admin/tsdb/compact"
    server.request("POST", path, connection=server.connection(600))
    settle(server)
    print(f"  ingestion and compaction: {server.cpu_s():.1f} CPU-seconds")


def charts(days):
    """Title, query, days and step in seconds."""
    step = 3600 * (days // 30)
    yield "average of all gauges", f"avg by (region) ({GAUGES})", days, step
    yield "maximum of all gauges", f"max by (region) (max_over_time({GAUGES}[{step}s]))", days, step
    yield "the same, unaligned windows", f"max by (region) (max_over_time({GAUGES}[{step + 60}s]))", days, step
    yield "rate of the counters", f"sum by (region) (rate(cpu_busy_seconds_total[{step}s]))", days, step
    yield "maximum by host", f"max by (hostname) (max_over_time({GAUGES}[14m]))", 7, 840
    yield "sliding increase", "sum(increase(cpu_busy_seconds_total[7d]))", 7, 840
    yield "sliding quantile", 'quantile_over_time(0.95, cpu_usage_user{hostname=~"host_(29)?1.?"}[1d])', 7, 840


def chart_ms(server, query, days, step, end, **more):
    end -= end % step
    form = urlencode({"query": query, "start": end - days * DAY, "end": end, "step": step, **more})
    began = time.perf_counter()
    status, body, _ = server.request("GET", "/api/v1/query_range?" + form)
    check(status == 200 and b'"values"' in body, f"{query}: HTTP {status} {body[:200]}")
    return (time.perf_counter() - began) * 1000


def measure(name, directory, args):
    def server():
        data = str(directory / "data")
        return Peer(args.peer, data=data) if args.peer else Server("--auth", "off", "--retention", "2y", data=data)

    print(f"{name}, {os.path.basename(args.peer or 'Belfry')}")
    if not (directory / "end").exists():
        directory.mkdir(parents=True)
        end = int(time.time()) // 3600 * 3600
        with server() as loading:
            load(loading, WORKLOADS[name], args.loadgen, end)
        (directory / "end").write_text(str(end))
    end = int((directory / "end").read_text()) - 6 * 3600
    with server() as running:
        settle(running)
        for title, *chart in charts(WORKLOADS[name][1]):
            uncached = statistics.median(chart_ms(running, *chart, end, nocache=1) for _ in range(3))
            refresh = statistics.median([chart_ms(running, *chart, end + 3600 * hours) for hours in range(6)][1:])
            print(f"  {title}, {chart[1]} days: {uncached:.0f} ms, refresh {refresh:.1f} ms")
        files = (directory / "data" / ("data" if args.peer else "metrics")).rglob("*")
        disk_mb = sum(file.stat().st_size for file in files if file.is_file()) / 1e6
        print(f"  disk {disk_mb:.1f} MB, peak memory {running.memory_mb('VmHWM'):.0f} MiB", flush=True)


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--workloads", nargs="+", choices=WORKLOADS, default=list(WORKLOADS))
    parser.add_argument("--peer", help="the program victoria-metrics")
    parser.add_argument("--data", help="a directory that is loaded once and kept")
    parser.add_argument("--loadgen", default="build/bench/loadgen")
    args = parser.parse_args()
    with tempfile.TemporaryDirectory() as temporary:
        for name in args.workloads:
            measure(name, Path(args.data or temporary) / name, args)


if __name__ == "__main__":
    main()
