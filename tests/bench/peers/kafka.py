"""Topics: Belfry beside Apache Kafka and NATS JetStream on the same load in the same minutes.

    python3 tests/bench/peers/kafka.py [--peers disk,belfry,kafka,kafka-synced,nats,nats-synced] [--scale 0.5]

`disk` writes as many bytes to a file, and syncs them: no server that syncs can be faster. Belfry acknowledges what is on the disk.
The others do not, unless they are told to (-synced). Belfry and Kafka are written to by librdkafka, NATS by its own protocol
(nats_load.cpp). Prints a Markdown table for docs/internals/performance.md.
"""
import argparse
import contextlib
import json
import os
import socket
import statistics
import struct
import subprocess
import sys
import tempfile
import time

HERE = os.path.dirname(os.path.abspath(__file__))
sys.path.insert(0, os.path.join(HERE, "..", "..", "e2e"))
from apache_kafka import start_kafka, wait_for  # noqa: E402
from compare import machine  # noqa: E402
from harness import BINARY, NO_PORTS, check  # noqa: E402
from late_requests import read_frame  # noqa: E402
from traces import cpu_s, memory_mb  # noqa: E402
from web_socket import WebSocket  # noqa: E402

LOAD = "build/bench/kafka-load"
NATS_LOAD = "build/bench/nats-load"
NATS = "build/sdks/go/nats-server"
JARS = "build/sdks/kafka"
KIB = 1024
FILE_BYTES = 128 * KIB * KIB
RATE, WAIT = "{}: records/s; MB/s", "{}: p50; p99, ms"  # of the table
QUIET = ["--records", "500000", "--bytes", "1024", "--rate", "50000"]
LOADS = {
    "1 KiB, 50 MB/s": QUIET,
    "1 KiB, linger 5 ms": ["--records", "1000000", "--bytes", "1024"],
    "64 KiB": ["--records", "20000", "--bytes", "65000"],
    "1 KiB, 50 MB/s, at once after these": QUIET,
}
PARTITIONS = 100
PARTITIONED = {  # only for Kafka's protocol
    f"{title}, {PARTITIONS} partitions": [*LOADS[title], "--partitions", str(PARTITIONS)]
    for title in ("1 KiB, linger 5 ms", "64 KiB")
}
IDLE_CONSUMERS = 500
IDLE_ROUNDS = 9
HTTP_PORT_OFFSET = 100
SUBSCRIBE = "/api/v1/belfry/queue/topics/quiet/subscribe"
SINGLE_WRITES = ["--records", "4000", "--bytes", "100", "--linger", "0", "--rate", "1000"]


def scaled(load, scale):
    return [load[0], str(int(int(load[1]) * scale)), *load[2:]]


def send(port, key, version, body):
    """Opens a connection and sends one Kafka request."""
    connection = socket.create_connection(("127.0.0.1", port), 60)
    connection.sendall(struct.pack(">ihhih", 10 + len(body), key, version, 1, -1) + body)
    return connection


def one_topic(name):
    return struct.pack(">ih", 1, len(name)) + name.encode()


def create_topic(port, name, partitions):
    create_topics = 19
    with send(port, create_topics, 2, one_topic(name) + struct.pack(">ihiiib", partitions, 1, 0, 0, 30_000, 0)) as c:
        read_frame(c)
    time.sleep(2)  # Kafka opens the partitions after it responds


def thread_cpu_s(pid):
    """Finer than the clock ticks of `cpu_s`, but without threads that have ended."""
    total_ns = 0
    for thread in os.listdir(f"/proc/{pid}/task"):
        with contextlib.suppress(OSError), open(f"/proc/{pid}/task/{thread}/schedstat") as f:
            total_ns += int(f.read().split()[0])
    return total_ns / 1e9


def run_idle_consumers(server, port, has_subscribers):
    """The server's CPU time for a small write, alone and while consumers wait in a fetch of another topic."""

    def cost_us():
        command = [LOAD, f"127.0.0.1:{port}", "busy", *SINGLE_WRITES]
        with subprocess.Popen(command, stdout=subprocess.DEVNULL):
            time.sleep(0.5)  # both readings fall within the load, while its connection has a thread
            before, began = thread_cpu_s(server.pid), time.monotonic()
            time.sleep(3)
            return (thread_cpu_s(server.pid) - before) * 1e6 / ((time.monotonic() - began) * int(SINGLE_WRITES[-1]))

    for topic in "busy", "quiet":
        create_topic(port, topic, 1)
    cost_us()  # warm-up
    fetch, wait_ms = 1, 5_000
    body = (
        struct.pack(">iiiib", -1, wait_ms, 1, 1 << 20, 0) + one_topic("quiet") + struct.pack(">iiqi", 1, 0, 0, 1 << 20)
    )
    rounds = []
    for _ in range(IDLE_ROUNDS):  # alternating, because the speed of a shared core drifts
        costs = [cost_us()]
        with contextlib.ExitStack() as consumers:
            waiting = [consumers.enter_context(send(port, fetch, 4, body)) for _ in range(IDLE_CONSUMERS)]
            costs.append(cost_us())
            for connection in waiting:
                read_frame(connection)
        if has_subscribers:
            with contextlib.ExitStack() as sockets:
                for _ in range(IDLE_CONSUMERS):
                    status = sockets.enter_context(WebSocket(port + HTTP_PORT_OFFSET, SUBSCRIBE)).status
                    check(status == 101, f"subscribing failed with status {status}")
                costs.append(cost_us())
        rounds.append(costs)
    medians = "; ".join(f"{statistics.median(column):.0f}" for column in zip(*rounds))
    return {f"CPU per write, µs: alone; with {IDLE_CONSUMERS} idle consumers; WebSocket subscribers": medians}


def start_belfry(data, port):
    env = {**os.environ, **NO_PORTS, "BELFRY_KAFKA__LISTEN": f"127.0.0.1:{port}"}
    return subprocess.Popen(
        [BINARY, "serve", "--data", data, "--listen", f"127.0.0.1:{port + HTTP_PORT_OFFSET}"],
        env=env,
        stdout=subprocess.DEVNULL,
        stderr=subprocess.DEVNULL,
    )


def start_nats(data, port, synced):
    file = data + "/nats.conf"
    with open(file, "w") as f:
        f.write(f'listen: "127.0.0.1:{port}"\nmax_payload: 8MB\nmax_pending: 256MB\n')
        f.write(f'jetstream {{ store_dir: "{data}/js"{", sync_interval: always" if synced else ""} }}\n')
    return subprocess.Popen([NATS, "-c", file], stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)


def start(name, data, port):
    synced = name.endswith("-synced")
    if name == "belfry":
        return start_belfry(data, port)
    if name.startswith("nats"):
        return start_nats(data, port, synced)
    return start_kafka(JARS, data, port, **({"log_flush_interval_messages": 1} if synced else {}))


def write_synced(directory, total, piece, per_second):
    """Writes to new files as a log does, each piece synced; returns the seconds in all, and the ms from when a piece was due."""
    body, waits = os.urandom(piece), []
    began = time.monotonic()
    for first in range(0, total, FILE_BYTES):
        with open(f"{directory}/{len(os.listdir(directory))}.log", "wb", buffering=0) as f:
            for at in range(first, min(first + FILE_BYTES, total), piece):
                due = began + at / per_second if per_second else time.monotonic()
                time.sleep(max(0.0, due - time.monotonic()))
                f.write(body)
                os.fdatasync(f.fileno())
                waits.append((time.monotonic() - due) * 1e3)
    return time.monotonic() - began, sorted(waits)


def run_disk(scale):
    out = {}
    with tempfile.TemporaryDirectory(prefix="bench-disk-") as data:
        for title, load in LOADS.items():
            records, size = int(int(load[1]) * scale), int(load[3])
            rate = int(load[5]) * size if len(load) > 5 else 0
            seconds, waits = write_synced(data, records * size, 256 * KIB if rate else 4096 * KIB, rate)
            out[RATE.format(title)] = f"{records / seconds:,.0f}; {records * size / 1e6 / seconds:.0f}"
            out[WAIT.format(title)] = f"{waits[len(waits) // 2]:.2f}; {waits[int(len(waits) * 0.99)]:.2f}"
    return out


def run(name, port, scale):
    out = {}
    with tempfile.TemporaryDirectory(prefix=f"bench-{name}-") as data:
        server = start(name, data, port)
        is_nats = name.startswith("nats")
        load_program = NATS_LOAD if is_nats else LOAD
        try:
            wait_for(port, server)
            for i, (title, load) in enumerate((LOADS if is_nats else LOADS | PARTITIONED).items()):
                if title in PARTITIONED:
                    create_topic(port, f"t{i}", PARTITIONS)
                load = scaled(load, scale)
                if name == "nats-synced":  # it syncs each record alone, some hundred a second
                    load = scaled(load, 1 / 200)
                before = cpu_s(server.pid)
                done = subprocess.run(
                    [load_program, f"127.0.0.1:{port}", f"t{i}", *load], stdout=subprocess.PIPE, text=True
                )
                sent = json.loads(done.stdout)
                megabytes = sent["records"] * int(load[3]) / 1e6
                rates = f"{sent['records'] / sent['seconds']:,.0f}; {megabytes / sent['seconds']:.0f}"
                out[RATE.format(title)] = rates
                out[WAIT.format(title)] = f"{sent['p50_ms']}; {sent['p99_ms']}"
                out[title + ": CPU, ms a MB"] = f"{(cpu_s(server.pid) - before) * 1e3 / megabytes:.1f}"
            out["peak memory, MB"] = f"{memory_mb(server.pid):.0f}"
            if not is_nats:
                out |= run_idle_consumers(server, port, has_subscribers=name == "belfry")
        finally:
            server.terminate()
            server.wait()
    return out


def main():
    p = argparse.ArgumentParser()
    p.add_argument("--peers", default="disk,belfry,kafka,kafka-synced,nats,nats-synced")
    p.add_argument("--port", type=int, default=21290)
    p.add_argument("--scale", type=float, default=1, help="of the number of records")
    a = p.parse_args()
    peers = a.peers.split(",")
    results = {
        name: run_disk(a.scale) if name == "disk" else run(name, a.port + 10 * i, a.scale)
        for i, name in enumerate(peers)
    }
    print(f"Machine: {machine()}")
    print("\n| | " + " | ".join(results) + " |\n|---|" + "---|" * len(results))
    for row in max(results.values(), key=len):
        print(f"| {row} | " + " | ".join(r.get(row, "-") for r in results.values()) + " |")


if __name__ == "__main__":
    main()
