"""The CPU cost, drops, peak memory and script latency of capture, in a network namespace of its own: `make bench-capture`."""
import argparse
import collections
import glob
import os
import re
import resource
import statistics
import subprocess
import sys
import time

ROOT = os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "..", "..")
sys.path.insert(0, os.path.join(ROOT, "tests", "e2e"))
from capture_rig import CaptureServer, in_namespace  # noqa: E402
from harness import until  # noqa: E402

LOAD = "build/bench/capture-load"
PACED_RATE = 10_000
SIDES = ("one-side", "both-sides")
WARM_UP_S = 0.5
EVENT_RATE = 100_000
EVENTS_PER_REQUEST = 4  # a write and a read on each side
FILL_RATE = 6_000  # large requests at a rate that is captured, so that the tables fill
FLOOD_RATE = 1_000_000  # more than the machine can send
FULL = 0.9  # of capture.table_bytes_max; eviction keeps the tables below the limit
MIB = 1 << 20
Load = collections.namedtuple("Load", "requests cpu_s")
detail = "values"  # of the servers; `main` sets it


def load(mode, rate, seconds):
    requests, cpu_s = subprocess.check_output([LOAD, mode, str(rate), str(seconds)], timeout=seconds + 60).split()
    return Load(int(requests), float(cpu_s))


def default_server():
    return CaptureServer("capture.stats_interval=2s", f"capture.detail={detail}")


def cpu_seconds(server):
    return time.clock_gettime(~server.process.pid << 3 | 2)  # clock_getcpuclockid(3)


def peak_rss_mib(server):
    with open(f"/proc/{server.process.pid}/status") as status:
        return int(re.search(r"VmHWM:\s*(\d+)", status.read())[1]) / 1024


def drained_status(server):
    """The status once the ring buffer is empty, which is when a later request has its row."""
    script = (
        f"import px\ndf = px.DataFrame('http_events', start_time={time.time_ns()})\n"
        f"px.display(df[df.remote_port == {server.port}][['time_']].head(1))"
    )
    until("the events are processed", lambda: server.pxl(script=script)["output"], 120)
    time.sleep(0.7)  # the number of drops is published every 500 ms
    return server.capture_status()


def measure_probes(seconds, rounds):
    """The probes run in the workload's system calls, so their time is the workload's extra CPU time. That is a small
    difference of large numbers, hence many short runs, each compared with the ones before and after the server."""

    def cores():
        runs = {mode: load(mode, PACED_RATE, seconds) for mode in SIDES}
        return {mode: run.cpu_s / run.requests * PACED_RATE for mode, run in runs.items()}

    samples, after = collections.defaultdict(list), cores()
    for _ in range(rounds):
        with default_server():
            load("both-sides", PACED_RATE, WARM_UP_S)
            captured = cores()
        before, after = after, cores()
        samples["workload"].append(after[SIDES[0]])
        for mode in SIDES:
            samples[mode].append(captured[mode] - (before[mode] + after[mode]) / 2)
    return samples


def measure_server(seconds, rounds):
    """In steady state: the kernel's symbols are loaded, and a run is long enough to include the periodic tasks."""
    samples = collections.defaultdict(list)
    with default_server() as server:
        load("both-sides", PACED_RATE, seconds)
        for mode in SIDES * rounds:
            before_s = cpu_seconds(server)
            run = load(mode, PACED_RATE, seconds)
            time.sleep(0.1)
            samples[mode].append((cpu_seconds(server) - before_s) / run.requests * PACED_RATE)
        if dropped := drained_status(server)["dropped_events"]:
            print(f"warning: {dropped:,} events were dropped, so the cost is understated")
    return samples


def measure_cost(scale, rounds):
    def summary(samples):
        return f"{statistics.median(samples):.1%}, from {min(samples):.1%} to {max(samples):.1%}"

    belfry, probes = measure_server(10 * scale, rounds), measure_probes(0.5 * scale, 5 * rounds)
    print(f"The workload without capture, which shows the speed of the cores: {summary(probes['workload'])}")
    for mode in SIDES:
        total = statistics.median(belfry[mode]) + statistics.median(probes[mode])
        print(
            f"CPU, {mode.replace('-', ' ')} in scope, {PACED_RATE:,} requests/s: {total:.1%} of a core"
            f" (Belfry {summary(belfry[mode])}; probes {summary(probes[mode])}; budget 8%)"
        )


def measure_capacity(seconds):
    with default_server() as server:
        requests = load("one-side", PACED_RATE, seconds).requests
        status = drained_status(server)
        row_bytes = status["table_bytes"] / requests
        print(
            f"Tables: {row_bytes:.0f} bytes per request, so {status['table_bytes_max'] / row_bytes:,.0f} requests fit"
        )


def measure_flood(server, seconds_max):
    began, requests = time.monotonic(), 0
    while not is_full(server.capture_status()) and time.monotonic() - began < seconds_max:
        requests += load("flood", FILL_RATE, 2).requests
    requests += load("flood", FLOOD_RATE, 3).requests
    status = drained_status(server)
    print(
        f"Flood, {requests:,} requests with 16 KiB bodies and random paths on 5,000 connections at a time:"
        f" peak RSS {peak_rss_mib(server):.0f} MiB (budget 256), {table_usage(status)},"
        f" {status['dropped_events']:,} events dropped"
    )


def is_full(status):
    return status["table_bytes"] >= FULL * status["table_bytes_max"]


def table_usage(status):
    remark = "" if is_full(status) else " (NOT FULL)"
    return f"tables {status['table_bytes'] / MIB:.0f} of {status['table_bytes_max'] / MIB:.0f} MiB{remark}"


def measure_drops(server, seconds):
    before = drained_status(server)
    load("both-sides", EVENT_RATE // EVENTS_PER_REQUEST, seconds)
    after = drained_status(server)
    events, dropped = (after[key] - before[key] for key in ("events", "dropped_events"))
    print(f"Drops at {(events + dropped) / seconds:,.0f} events/s for {seconds:g} s: {dropped:,} (budget 0)")


def measure_scripts(server, seconds_max, rounds_max=10):
    names = sorted(os.path.basename(path)[:-4] for path in glob.glob(f"{ROOT}/src/query/pxl/library/*.pxl"))
    count = "import px\npx.display(px.DataFrame('http_events').agg(rows=('latency', px.count)))"
    rows = server.pxl(script=count)["output"][0]["rows"]
    (busy,) = server.pxl(
        script="import px\ndf = px.DataFrame('http_events', start_time='-1m')\ndf = df[df.trace_role == 2]\n"
        "df.service = df.ctx['service']\ndf.pod = df.ctx['pod']\npx.display(df[['service', 'pod']].head(1))"
    )["output"]
    arguments = {"service": {"service": busy["service"]}, "pod": {"pod": busy["pod"]}, "ip": {"ip": "127.0.0.1"}}
    times_ms, deadline = collections.defaultdict(list), time.monotonic() + seconds_max
    for _ in range(rounds_max):
        for name in names:
            began = time.monotonic()
            server.pxl(name=name, args=arguments.get(name, {}))
            times_ms[name].append((time.monotonic() - began) * 1000)
        if time.monotonic() > deadline:
            break
    percentiles = statistics.quantiles(sum(times_ms.values(), []), n=100)
    slowest = sorted(((statistics.median(times), name) for name, times in times_ms.items()), reverse=True)[:5]
    print(
        f"{len(names)} library scripts on {rows:,} HTTP rows, {table_usage(server.capture_status())}:"
        f" p50 {percentiles[49]:.0f} ms, p95 {percentiles[94]:.0f} ms (budget 250)\n"
        f"  slowest: {', '.join(f'{name} {ms:.0f} ms' for ms, name in slowest)}"
    )


@in_namespace
def main():
    global detail
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--scale", type=float, default=1, help="multiplies the duration of each phase")
    parser.add_argument("--rounds", type=int, default=3, help="of the CPU measurement, whose median is reported")
    parser.add_argument("--detail", choices=("metadata", "values"), default="metadata", help="capture.detail")
    parser.add_argument("--no-flood", action="store_true", help="measure only CPU and table capacity")
    options = parser.parse_args()
    detail = options.detail
    sys.stdout.reconfigure(line_buffering=True)
    resource.setrlimit(resource.RLIMIT_NOFILE, (resource.getrlimit(resource.RLIMIT_NOFILE)[1],) * 2)
    measure_cost(options.scale, options.rounds)
    measure_capacity(10 * options.scale)
    if options.no_flood:
        return
    with default_server() as server:
        measure_flood(server, 15 * options.scale)
        # Small rows replace the flood's large ones, so the scripts have more rows to read.
        measure_drops(server, 15 * options.scale)
        measure_scripts(server, 10 * options.scale)
        print(f"Peak RSS including the scripts: {peak_rss_mib(server):.0f} MiB (budget 256)")


if __name__ == "__main__":
    main()
