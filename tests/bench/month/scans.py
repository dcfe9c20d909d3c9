"""What logs.py and traces.py share: loading a directory once, and timing requests after a start."""
import argparse
import contextlib
import json
import statistics
import sys
import tempfile
import time
from pathlib import Path
from urllib.parse import urlencode

sys.path.insert(0, str(Path(__file__).resolve().parents[2] / "e2e"))
from harness import Server, check, until  # noqa: E402

DAY = 86400
SECOND_NS = 10**9


def cpu_ms(server):
    """From the process's CPU clock, because /proc counts in steps of 10 ms."""
    return time.clock_gettime(~server.process.pid << 3 | 2) * 1000


def settle(server):
    for _ in range(300):
        before = cpu_ms(server)
        time.sleep(1)
        if cpu_ms(server) - before < 30:
            return


def post(server, path, body, content_type):
    def is_accepted():
        status, answer, _ = server.request("POST", path, body, {"Content-Type": content_type})
        check(status in (200, 204, 429, 503), f"{path}: HTTP {status} {answer[:200]}")
        return status < 300

    until("backpressure ends", is_accepted, 300)


def timed(server, path, params, verify):
    """Milliseconds of wall time and of the server's CPU time."""
    cpu_before, began = cpu_ms(server), time.perf_counter()
    status, body, _ = server.request("GET", f"{path}?{urlencode(params)}", connection=server.connection(600))
    times = (time.perf_counter() - began) * 1000, cpu_ms(server) - cpu_before
    check(status == 200 and verify(json.loads(body)), f"{params}: HTTP {status} {body[:200]}")
    return times


def warm_page_cache(directory):
    """Some virtual machines reclaim the page cache although memory is free."""
    for file in directory.glob("*.mdb"):
        with contextlib.suppress(FileNotFoundError):  # compaction removed it
            file.read_bytes()


def run(signal, description, load, requests):
    """`load(server, scale, end)` returns the number of items that it sent.

    `requests(end, items)` yields a title, a target in milliseconds or None, a path, parameters and a check of the response.
    """
    parser = argparse.ArgumentParser(description=description)
    parser.add_argument("--scale", type=float, default=1, help="the fraction of the full amount of data")
    parser.add_argument("--data", help="a directory that is loaded once for each scale and kept")
    args = parser.parse_args()
    with tempfile.TemporaryDirectory() as temporary:
        directory = Path(args.data or temporary) / f"{signal}-{args.scale:g}"
        server = Server("--auth", "off", "--retention", "2y", data=str(directory / "data"))
        loaded = directory / "loaded.json"
        print(f"{signal}, scale {args.scale:g}", flush=True)
        if not loaded.exists():
            check(not directory.exists(), f"{directory} is incomplete; delete it")
            directory.mkdir(parents=True)
            end = int(time.time()) // DAY * DAY
            with server:
                items = load(server, args.scale, end)
                settle(server)
                print(f"  ingestion of {items:,} items, with background work: {server.cpu_s():.2f} CPU-seconds")
            loaded.write_text(json.dumps({"end": end, "items": items}))
        for title, target_ms, path, params, verify in requests(**json.loads(loaded.read_text())):
            with server:
                settle(server)
                warm_page_cache(directory / "data" / signal)
                first, *later = (timed(server, path, {**params, "nocache": 1}, verify) for _ in range(4))
                wall, cpu = map(statistics.median, zip(*later))
                line = f"  {title}: first {first[0]:.0f} ms (CPU {first[1]:.0f}), then {wall:.0f} ms (CPU {cpu:.0f})"
                line += f", peak memory {server.memory_mb('VmHWM'):.0f} MiB"
            if target_ms and args.scale == 1:
                line += f"; target of {target_ms} ms {'met' if first[0] <= target_ms else 'MISSED'}"
            print(line, flush=True)
        files = (directory / "data" / signal).glob("*.mdb")
        print(f"  disk {sum(file.stat().st_size for file in files) / 1e6:.1f} MB")
