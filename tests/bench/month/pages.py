"""Every built-in page at 30 and 90 days in Chromium (BELFRY=path), over 90 days of five hosts, ten uptime monitors, 1 GiB of
logs and 1.5 million spans."""
import argparse
import itertools
import json
import os
import random
import subprocess
import tempfile
import time
from pathlib import Path

import logs
import traces
from scans import DAY, post, settle  # also makes the harness importable
from harness import Server, check

DAYS = 90
INTERVAL_S = 15
CPU_MODES = {"idle": 0.8, "user": 0.12, "system": 0.05, "iowait": 0.02, "irq": 0.005, "steal": 0.005}
rng = random.Random(1)


def series():
    """Labels, the mean value or increase per second, and whether it is a counter. An integer is constant."""
    for host in range(logs.HOSTS):
        node = {"job": "node", "instance": f"web-{host}"}
        disk = {**node, "device": "/dev/sda1", "fstype": "ext4", "mountpoint": "/"}
        for cpu, (mode, share) in itertools.product("01", CPU_MODES.items()):
            yield {"__name__": "node_cpu_seconds_total", **node, "cpu": cpu, "mode": mode}, share, True
        for direction in "receive", "transmit":
            yield {"__name__": f"node_network_{direction}_bytes_total", **node, "device": "eth0"}, 1e5, True
        for name, mean in ("load1", 1.0), ("memory_MemAvailable_bytes", 4e9), ("memory_MemTotal_bytes", 8 << 30):
            yield {"__name__": "node_" + name, **node}, mean, False
        for name, mean in ("avail", 4e10), ("size", 100 << 30):
            yield {"__name__": f"node_filesystem_{name}_bytes", **disk}, mean, False
    for monitor in range(10):
        site = {"monitor": f"site-{monitor}"}
        yield {"__name__": "belfry_monitor_duration_seconds", **site}, 0.1, False
        yield {"__name__": "belfry_monitor_up", **site}, 1, False
        for result, count in ("success", 1), ("failure", 0):
            yield {"__name__": "belfry_monitor_results", **site, "result": result}, count, False


def load_metrics(server, end):
    totals = {}
    for day in range(DAYS, 0, -1):
        times = [1000 * at for at in range(end - day * DAY, end - (day - 1) * DAY, INTERVAL_S)]
        noise = [rng.uniform(0.9, 1.1) for _ in times]
        shared = json.dumps(times)
        lines = []
        for number, (labels, mean, is_counter) in enumerate(series()):
            values = [round(mean * factor, 2) for factor in noise] if isinstance(mean, float) else [mean] * len(times)
            if is_counter:
                steps = (round(100 * INTERVAL_S * value) for value in values)
                hundredths = list(itertools.accumulate(steps, initial=totals.get(number, 0)))[1:]
                totals[number], values = hundredths[-1], [value / 100 for value in hundredths]
            lines.append(f'{{"metric":{json.dumps(labels)},"values":{json.dumps(values)},"timestamps":{shared}}}')
        post(server, "/api/v1/import", "\n".join(lines), "application/json")


def load(server):
    end = int(time.time()) // 3600 * 3600
    load_metrics(server, end)
    logs.load(server, 0.2, end, DAYS)
    traces.load(server, 0.2, end, DAYS)
    for monitor in range(10):
        body = {"name": f"site-{monitor}", "type": "heartbeat", "interval_ms": 1000 * DAY}
        status, answer, _ = server.request("POST", "/api/v1/belfry/monitors", json.dumps(body))
        check(status < 300, answer)
    server.request("POST", "/api/v1/admin/tsdb/compact", connection=server.connection(600))


if __name__ == "__main__":
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--data", help="a directory that is loaded once and kept")
    parser.add_argument("pages", nargs="*", help="only the paths that contain one of these")
    args = parser.parse_args()
    with tempfile.TemporaryDirectory() as temporary:
        data = Path(args.data or temporary) / "pages"
        print("pages", flush=True)
        if not data.exists():
            with Server("--auth", "off", "--retention", "1y", data=str(data)) as loading:
                load(loading)
        with Server("--retention", "1y", data=str(data)) as running:
            settle(running)
            env = {**os.environ, "BASE_URL": f"http://127.0.0.1:{running.port}", "HEADERS": json.dumps(running.admin())}
            subprocess.run(["node", Path(__file__).with_suffix(".mjs"), *args.pages], env=env, check=True)
