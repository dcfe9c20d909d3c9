"""Disk writes, wake-ups, memory and uplink traffic of an idle server and of both agent modes, with default settings.

Each process gets an ext4 loop device and a network namespace; the agents report over TLS to a second server. /var/log and
/run are empty. Needs root, iproute2 and mkfs.ext4. Exits with 1 if an idle process exceeds a budget."""
import argparse
import collections
import contextlib
import ctypes
import json
import os
import pathlib
import re
import subprocess
import sys
import tempfile
import time

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "e2e"))
from harness import BINARY, check, until  # noqa: E402

PROGRAM = os.path.abspath(BINARY)
CLONE_NEWNS, CLONE_NEWNET = 0x20000, 0x40000000
HUB = "198.51.100.1"
WARM_UP_S = 90  # the built-in alarms are created and evaluated for the first time
BUDGETS = {"disk MB/day": 200, "wake-ups/s": 10, "RSS MiB": 30, "uplink MB/day": 30}


def run(*words):
    return subprocess.run(words, check=True, capture_output=True, text=True).stdout.strip()


def configure(*commands):
    for command in commands:
        run(*command.split())


def start(cleanup, name, *words):
    with open(f"{name}.log", "w") as log:
        process = subprocess.Popen(words, stdin=subprocess.DEVNULL, stdout=log, stderr=log)
    cleanup.callback(process.wait)
    cleanup.callback(process.kill)
    return process


def status_of(directory):
    return dict(re.findall(r"^(\w+):\s+(\S+)", (directory / "status").read_text(), re.M))


class Machine:
    def __init__(self, cleanup, number, name, *arguments):
        self.name = name
        os.mkdir(name)
        configure(
            f"mkfs.ext4 -q -b 4096 -E lazy_itable_init=0,lazy_journal_init=0 {name}.img 2G",
            f"mount -o loop,noatime {name}.img {name}",
        )
        cleanup.callback(run, "umount", name)
        configure(
            f"ip netns add {name}",
            f"ip link add {name} up master switch type veth peer eth0 netns {name}",
            f"ip -n {name} address add 198.51.100.{number}/24 dev eth0",
            f"ip -n {name} link set eth0 up gso_max_segs 1",
            f"ip -n {name} link set lo up",
        )
        named = ["unshare", "--uts", "sh", "-c", f'hostname {name} && exec "$@"', "sh"]
        self.process = start(cleanup, name, "ip", "netns", "exec", name, *named, PROGRAM, *arguments)
        self.proc = pathlib.Path(f"/proc/{self.process.pid}")

    def counters(self):
        """Bytes written to the device, bytes on the link, and each thread's status."""
        check(self.process.poll() is None, pathlib.Path(f"{self.name}.log").read_text())
        device = os.stat(self.name).st_dev
        sectors = pathlib.Path(f"/sys/dev/block/{os.major(device)}:{os.minor(device)}/stat").read_text().split()[6]
        link = json.loads(run("ip", "-s", "-j", "link", "show", self.name))[0]["stats64"]
        threads = {}
        for task in (self.proc / "task").iterdir():
            with contextlib.suppress(OSError):  # it has just ended
                threads[task.name] = status_of(task)
        return 512 * int(sectors), link["rx"]["bytes"] + link["tx"]["bytes"], threads

    def report(self, before, seconds, shows_threads):
        """Prints the figures since `before`, and returns those that exceed their budget."""
        disk, link, threads = self.counters()
        wake_ups, key = collections.Counter(), "voluntary_ctxt_switches"
        for thread, status in threads.items():
            wake_ups[status["Name"]] += (int(status[key]) - int(before[2].get(thread, {key: 0})[key])) / seconds
        figures = {
            "disk MB/day": (disk - before[0]) / seconds * 86400 / 1e6,
            "wake-ups/s": sum(wake_ups.values()),
            "RSS MiB": int(status_of(self.proc)["VmRSS"]) / 1024,
            "uplink MB/day": (link - before[1]) / seconds * 86400 / 1e6,
        }
        print(
            f"{self.name:16}", *(f"{value:7.1f} {unit}" for unit, value in figures.items()), f" {len(threads)} threads"
        )
        if shows_threads:
            print("   ", ", ".join(f"{name} {rate:.2f}" for name, rate in wake_ups.most_common() if rate > 0))
        return [f"{self.name}: over {limit} {unit}" for unit, limit in BUDGETS.items() if figures[unit] > limit]


def wait(seconds, log_every):
    end = time.monotonic() + seconds
    while (left := end - time.monotonic()) > 0:
        if log_every:
            with open("/var/log/app.log", "a") as log:
                log.write(f"request {time.time_ns()} completed with status 200\n")
        time.sleep(min(left, log_every or left))


def main(cleanup):
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--seconds", type=int, default=120, help="1800 includes a flush of the metric store")
    parser.add_argument("--log-every", type=float, default=0, help="seconds between lines in a tailed file")
    parser.add_argument("--threads", action="store_true", help="also print the wake-ups by thread name")
    options = parser.parse_args()
    check(ctypes.CDLL(None).unshare(CLONE_NEWNS | CLONE_NEWNET) == 0, "creating namespaces requires root")
    os.chdir(cleanup.enter_context(tempfile.TemporaryDirectory(prefix="belfry-idle-")))
    configure("mount --make-rprivate /", "mount -t tmpfs none /var/log", "mount -t tmpfs none /run")
    configure("ip link set lo up", "ip link add switch up type bridge", f"ip address add {HUB}/24 dev switch")
    start(cleanup, "hub", PROGRAM, *"serve --data hub --listen 0.0.0.0:2353 --tls-certificate self-signed".split())
    until("the agents' server runs", lambda: os.path.exists("hub/server.json"))
    create_key = [PROGRAM, *"keys create agents --scope ingest --data hub".split()]
    key = until("it creates a key", lambda: run(*create_key), retry=subprocess.CalledProcessError)
    agent = ["agent", "--to", f"https://{HUB}:2353", "--ca-file", "hub/tls/certificate.pem", "--key", key]
    machines = [
        Machine(cleanup, 2, "server", "serve", "--data", "server/data"),
        Machine(cleanup, 3, "diskless-agent", *agent),
        Machine(cleanup, 4, "buffering-agent", *agent, "--listen", "127.0.0.1:2353", "--data", "buffering-agent/data"),
    ]
    sync = ["sync", "--file-system", *(machine.name for machine in machines)]
    wait(WARM_UP_S, options.log_every)
    run(*sync)
    before = [machine.counters() for machine in machines]
    wait(options.seconds, options.log_every)
    run(*sync)
    missed = [m for one, first in zip(machines, before) for m in one.report(first, options.seconds, options.threads)]
    arrived = run(PROGRAM, "query", "--data", "hub", "node_load1")
    check(all(machine.name in arrived for machine in machines[1:]), f"an agent's metrics are missing: {arrived}")
    return "\n".join(missed) if missed and not options.log_every else 0


if __name__ == "__main__":
    with contextlib.ExitStack() as stack:
        sys.exit(main(stack))
