"""What event detection and error tracking cost: the same requests go in turn to a server with them and to one without."""
import argparse
import base64
import os
import random
import struct
import sys
import time

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "e2e"))
from cluster_test import QUIET, wait  # noqa: E402
from harness import Server, field, int_field  # noqa: E402

SERVICES, ITEMS = 20, 100  # per request, and per service
STAMP = b"[stamp!]"  # makes the IDs and messages of each request unique
PROTOBUF = {"Content-Type": "application/x-protobuf"}
FRAMES = "".join(f'  File "/srv/shop/module_{n}.py", line {n}, in step_{n}\n    call()\n' for n in range(12))


def pairs(number, values):
    return b"".join(field(number, field(1, k.encode()) + field(2, field(1, v.encode()))) for k, v in values.items())


def fixed(number, value):
    return struct.pack("<BQ", number << 3 | 1, value)


def exception():
    message = f"order {STAMP.decode()}-{random.randrange(10**6)}"
    stack = f"Traceback (most recent call last):\n{FRAMES}KeyError: {message}"
    return {"exception.type": "KeyError", "exception.message": message, "exception.stacktrace": stack}


def span(fails):
    now_ns = time.time_ns()
    tags = {f"shop.attribute_{n}": f"value-{random.randrange(3**n)}" for n in range(12)}
    ids = field(1, STAMP + random.randbytes(8)) + field(2, random.randbytes(8))
    event = field(11, fixed(1, now_ns) + field(2, b"exception") + pairs(3, exception())) if fails else b""
    return (
        ids
        + field(5, b"GET /cart")
        + int_field(6, 2)
        + fixed(7, now_ns)
        + fixed(8, now_ns + 10**6)
        + pairs(9, tags)
        + event
    )


def line(fails):
    text = (
        f"GET /cart/{random.randrange(10**6)} took {random.randrange(900)} ms for session {random.randbytes(16).hex()}"
    )
    level = int_field(2, 17) + pairs(6, exception()) if fails else int_field(2, 9)
    return fixed(1, time.time_ns()) + level + field(5, field(1, text.encode())) + field(9, STAMP + random.randbytes(8))


def request_of(item, exceptions):
    failing, out = set(random.sample(range(SERVICES * ITEMS), exceptions)), b""
    for n in range(SERVICES):
        resource = {
            "service.name": f"shop-{n}",
            "service.version": "1.0",
            "service.instance.id": "a",
            "host.name": "web-1",
        }
        items = b"".join(field(2, item(n * ITEMS + i in failing)) for i in range(ITEMS))
        out += field(1, field(1, pairs(1, resource)) + field(2, items))
    return out


def load(servers, signal, bodies, seconds, exceptions):
    """Returns each server's CPU time per item, in nanoseconds."""
    counted = lambda: [server.counter("belfry_exceptions_total") for server in servers][0]
    expected, began = counted(), [server.cpu_s() for server in servers]
    requests, deadline = 0, time.monotonic() + seconds
    while requests < len(bodies) or time.monotonic() < deadline:
        body = bodies[requests % len(bodies)].replace(STAMP, base64.b64encode(random.randbytes(6)))
        for server in random.sample(servers, 2):
            wait("an accepted request", lambda: server.request("POST", f"/v1/{signal}", body, PROTOBUF)[0] == 200)
        requests += 1
    expected += requests * exceptions
    wait("each exception, counted once", lambda: time.sleep(1) or counted() == expected)
    return [(server.cpu_s() - cpu_s) * 1e9 / (requests * SERVICES * ITEMS) for server, cpu_s in zip(servers, began)]


def measure(signal, item, options):
    bodies = [request_of(item, options.exceptions) for _ in range(8)]
    off = Server(env=QUIET if options.baseline else {**QUIET, "BELFRY_EVENTS__DETECT": "false"})
    off.launcher = options.baseline and [options.baseline]
    with Server(env=QUIET) as on, off:
        load((on, off), signal, bodies, 0, options.exceptions)  # creates the groups
        on_ns, off_ns = load((on, off), signal, bodies, options.seconds, options.exceptions)
    print(f"{signal}: {off_ns:.0f} ns of CPU per item, {on_ns:.0f} ns with events ({on_ns / off_ns - 1:+.1%})")


if __name__ == "__main__":
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--seconds", type=float, default=20, help="per signal")
    parser.add_argument("--exceptions", type=int, default=2, help=f"per {SERVICES * ITEMS} spans or lines")
    parser.add_argument("--baseline", help="a release without events, entities and service metrics, to compare with")
    measure("traces", span, parser.parse_args())
    measure("logs", line, parser.parse_args())
