"""The CPU cost of a captured HTTP row by the kind of its body, in a network namespace of its own."""
import gzip
import json
import os
import socket
import time
import uuid

from run import cpu_seconds, default_server, in_namespace

REQUESTS = 6000


def users(count, **fields):
    return json.dumps(
        [{"id": n, "uuid": str(uuid.uuid4()), "name": "Ann Example", **fields} for n in range(count)]
    ).encode()


BODIES = {
    "JSON, 500 bytes": lambda: users(6),
    "JSON, truncated": lambda: users(30, email="ann@example.org"),
    "JSON, truncated, with secrets": lambda: users(30, token="abc"),
    "gzip": lambda: gzip.compress(users(30)),
    "image": lambda: b"\xff\xd8\xff\xe0" + os.urandom(2000),
}


def response(kind):
    body, encoding = BODIES[kind](), b"gzip" if kind == "gzip" else b"identity"
    return b"HTTP/1.1 200 OK\r\nContent-Encoding: %s\r\nContent-Length: %d\r\n\r\n%s" % (encoding, len(body), body)


@in_namespace
def main():
    with default_server() as server, socket.create_server(("127.0.0.1", 8080)) as listener:
        client, accepted = socket.create_connection(("127.0.0.1", 8080)), listener.accept()[0]

        def microseconds_per_row(kind):
            responses = [response(kind) for _ in range(200)]
            before_s = cpu_seconds(server)
            for number in range(REQUESTS):
                client.sendall(b"GET / HTTP/1.1\r\nHost: shop\r\n\r\n")
                accepted.recv(65536)
                accepted.sendall(responses[number % len(responses)])
                client.recv(65536)
                if number % 10 == 0:
                    time.sleep(0.002)
            time.sleep(0.3)
            return (cpu_seconds(server) - before_s) / (2 * REQUESTS) * 1e6

        for kind in BODIES:
            print(f"{kind}: {sorted(microseconds_per_row(kind) for _ in range(3))[1]:.0f} µs per row")


if __name__ == "__main__":
    main()
