"""Forwarding after a crash, to a receiver that rejects repeated samples."""
import ctypes
import http.server
import re
import socket
import struct
import tempfile
import threading
import time

from cluster_test import wait
from harness import Server, check
from late_requests import read_frame
from shards_rig import own_backends, wait_for_shards

SAMPLE = re.compile(rb"\x12\x10\x09(.{8})\x10.{6}", re.DOTALL)
SNAPPY = ctypes.CDLL("libsnappy.so.1")


def values_in(body):
    message, size = ctypes.create_string_buffer(1 << 20), ctypes.c_size_t(1 << 20)
    check(SNAPPY.snappy_uncompress(body, ctypes.c_size_t(len(body)), message, ctypes.byref(size)) == 0, "Snappy")
    return [struct.unpack("<d", value)[0] for value in SAMPLE.findall(message[: size.value])]


class OrderedReceiver(http.server.BaseHTTPRequestHandler):
    """Like Prometheus 2 with one series, whose values rise with their timestamps."""

    def do_POST(self):
        state, body = self.server, self.rfile.read(int(self.headers["Content-Length"]))
        state.requests += 1
        if not state.is_up or "v2" in self.headers["Content-Type"]:
            return self.send_error(415 if state.is_up else 503)
        values = values_in(body)
        error = b"out of order sample\n" if values and values[0] < max(state.values, default=0) else b""
        if not error:
            state.values.update(values)
        self.send_response(400 if error else 200)
        self.send_header("Content-Length", str(len(error)))
        self.end_headers()
        self.wfile.write(error)

    def log_message(self, *_):
        pass


def committed_progress_ms(backends):
    name = struct.pack(">h", len(backends.topic)) + backends.topic.encode()
    offset_fetch = struct.pack(">hhih", 9, 1, 1, -1) + name + struct.pack(">i", 1) + name + struct.pack(">ii", 1, 0)
    with socket.create_connection(tuple(backends.brokers.split(":"))) as client:
        client.sendall(struct.pack(">i", len(offset_fetch)) + offset_fetch)
        return max(map(int, re.findall(rb":(\d+),", read_frame(client))), default=0)


def test_the_resend_after_a_crash_costs_no_new_sample():
    with own_backends() as backends, http.server.HTTPServer(("127.0.0.1", 0), OrderedReceiver) as receiver:
        receiver.is_up, receiver.requests, receiver.values = True, 0, set()
        threading.Thread(target=receiver.serve_forever, daemon=True).start()
        with tempfile.NamedTemporaryFile("w", suffix=".yml") as file:
            keep = "write_relabel_configs: [{source_labels: [__name__], regex: rising, action: keep}]"
            print(f"remote_write: [{{url: 'http://127.0.0.1:{receiver.server_port}', {keep}}}]", file=file, flush=True)
            env = {**backends.env(count=1, checkpoint_interval="1h"), "BELFRY_FORWARD__FILE": file.name}
            with Server(env=env) as server:
                first_ms = time.time_ns() // 10**6 - 60_000

                def write(values):
                    series = [({"__name__": "rising"}, [(first_ms + value, value) for value in values])]
                    wait("an accepted write", lambda: server.write(series)[0] == 204)

                wait_for_shards(server)
                for first in range(1, 21_001, 500):
                    write(range(first, first + 500))
                for newest in (21_001, 21_002):
                    wait("all samples are forwarded", lambda count=newest - 1: len(receiver.values) == count, 60)
                    now_ms = time.time_ns() // 10**6
                    wait("the progress is committed", lambda ms=now_ms: committed_progress_ms(backends) > ms, 60)
                    receiver.is_up = False
                    write([newest])
                    server.kill()
                    receiver.is_up, receiver.requests = True, 0
                    server.start()
                    wait("the new sample is forwarded", lambda value=newest: value in receiver.values, 60)
                    check(receiver.requests < 100, f"the resend took {receiver.requests} requests")
                    check(server.counter("belfry_forward_samples_dropped_total") == 0, "no loss is reported")
        receiver.shutdown()
