"""A body at the size limit, on any route, does not get a server with 256 MiB killed. Needs a memory cgroup."""
import collections
import concurrent.futures
import contextlib
import functools
import gzip
import json
import os
import re
import socket
import struct
import time

from floods_test import check_serving, memory_cgroup
from harness import BINARY, Server, check, snappy
from worst_bodies import DOCUMENTS, PROTOBUF, TREES, empty, shapes_of

API = "/api/v1/belfry/"
ROUTES = os.environ.get("BELFRY_FLOOD_ROUTES", "")  # a pattern; empty: all
STREAMED_BYTES = 8 << 20  # for routes without a limit
DECOMPRESSED_BYTES = 20 << 20  # about the most that is not rejected by its size alone
ALIAS = re.compile(
    r"/$|^/(insert/(elasticsearch|loki|open)|elasticsearch|prometheus|jaeger/|alertmanager|otlp|api/v1/otlp)"
)


@contextlib.contextmanager
def small_server():
    with memory_cgroup() as (cgroup, kills):
        server = Server()
        server.launcher = ["sh", "-c", 'echo $$ > "$0/cgroup.procs" && exec "$@"', cgroup, BINARY]
        try:
            with server:
                yield server
                print(f"peak memory: {server.memory_mb('VmHWM'):.0f} MiB")
        finally:
            check(kills() == 0, "the server was OOM-killed")


def send(server, method, path, headers, body, length=None):
    """The status and the start of the response, which can arrive before the body is sent. 0 without one."""
    headers = {"Host": "127.0.0.1", "Content-Length": length or len(body), **server.admin(), **headers}
    head = "".join(f"{name}: {value}\r\n" for name, value in headers.items())
    with contextlib.suppress(OSError), socket.create_connection(("127.0.0.1", server.port), 300) as connection:
        with contextlib.suppress(OSError):
            connection.sendall(f"{method} {path} HTTP/1.1\r\n{head}\r\n".encode())
            connection.sendall(body)
        if response := connection.recv(4096):
            return int(response.split()[1]), response
    return 0, b""


def call(server, path, compressed):
    """A gRPC call that fits the first flow control window. Returns 200 once it has a message or any gRPC status."""

    def frame(kind, flags, stream, payload):
        return struct.pack(">I", len(payload))[1:] + struct.pack(">BBI", kind, flags, stream) + payload

    headers = {":method": "POST", ":scheme": "http", ":path": path, ":authority": "127.0.0.1"}
    headers |= {
        "content-type": "application/grpc",
        "grpc-encoding": "gzip",
        "authorization": server.admin()["Authorization"],
    }
    block = b"".join(b"\0%c%s%c%s" % (len(k), k.encode(), len(v), v.encode()) for k, v in headers.items())
    message = struct.pack(">BI", 1, len(compressed)) + compressed
    data = b"".join(frame(0, 0, 1, message[at : at + 16384]) for at in range(0, len(message), 16384))
    with socket.create_connection(("127.0.0.1", server.port), 300) as connection, connection.makefile("rb") as stream:
        preface = b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n" + frame(4, 0, 0, b"")
        connection.sendall(preface + frame(1, 4, 1, block) + data + frame(0, 1, 1, b""))
        while head := stream.read(9):
            stream.read(int.from_bytes(head[:3], "big"))
            if head[3] in (0, 3) or (head[3] == 1 and head[4] & 1):
                return 200
    return 0


def limit_of(server, method, path):
    """None for a route that streams its body."""
    status, response = send(server, method, path, {"Expect": "100-continue"}, b"", 1 << 40)
    check(status in (100, 413), f"{method} {path}: HTTP {status} for a body of 1 TiB")
    return int(re.search(rb"longer than (\d+) bytes", response)[1]) if status == 413 else None


@functools.lru_cache(maxsize=40)
def body_of(shape, size, encoding):
    body = shape(size)
    return gzip.compress(body, 4) if encoding == "gzip" else snappy(body) if encoding == "snappy" else body


def attempts_of(server, route):
    """Functions that send a body each. Smaller bodies matter too: the largest accepted one reaches the stores."""
    method, pattern = route["method"], route["path"]
    path = re.sub(r"/[:*]\w+", "/x", pattern)
    own = [] if ALIAS.search(pattern) else shapes_of(pattern)
    if method == "gRPC":
        for kind, shape in own + [(PROTOBUF, empty(1))]:
            for size in (DECOMPRESSED_BYTES, 1 << 20):
                if kind == PROTOBUF and len(body := body_of(shape, size, "gzip")) < 65_000:
                    yield functools.partial(call, server, path, body)
        return
    limit = limit_of(server, method, path) or STREAMED_BYTES
    reads_body = method != "DELETE" and not ALIAS.search(pattern)
    bodies = [(*shape, limit, None) for shape in (DOCUMENTS if reads_body else TREES[:1])]
    bodies += [(*TREES[0], DECOMPRESSED_BYTES, "gzip")] * reads_body
    bodies += [(*shape, size, None) for shape in own for size in (limit, min(limit, 2 << 20), min(limit, 256 << 10))]
    for kind, shape, size, encoding in bodies:
        if kind.startswith(PROTOBUF) and pattern.endswith(("/write", "/push")):
            encoding = "snappy"
        headers = {"Content-Type": kind, **({"Content-Encoding": encoding} if encoding else {})}
        yield lambda headers=headers, body=body_of(shape, size, encoding): send(server, method, path, headers, body)[0]


def test_every_write_route():
    with small_server() as server, concurrent.futures.ThreadPoolExecutor(3) as pool:
        check_serving(server, 0)  # the bodies use up the memory for new series
        topic = json.dumps({"name": "x"}).encode()
        check(send(server, "POST", API + "queue/topics", {}, topic)[0] < 300, "cannot create a topic")
        routes = json.loads(server.request("GET", API + "routes", None, server.admin())[1])["routes"]
        routes = [
            r for r in routes if r["method"] != "GET" and r["path"] != API + "demo" and re.search(ROUTES, r["path"])
        ]
        total = collections.Counter()
        for route in sorted(routes, key=lambda route: route["method"] == "DELETE"):
            began = time.monotonic()
            statuses = list(pool.map(lambda attempt: attempt(), attempts_of(server, route)))
            name = f"{route['method']} {route['path']}"
            check(server.process.poll() is None and 0 not in statuses, f"{name}: no response: {statuses}")
            total.update(statuses)
            if time.monotonic() - began > 2 or ROUTES:
                print(
                    f"{name}: {time.monotonic() - began:.0f} s, peak {server.memory_mb('VmHWM'):.0f} MiB, {statuses}",
                    flush=True,
                )
        print(f"{len(routes)} routes: {sorted(total.items())}")
        check(total[413] > 0, "no body was rejected as too large")
        check_serving(server, 1)
