"""Ports for other programs, and waiting for them."""
import random
import socket
import urllib.request

from harness import Failure, until

PORTS = range(20_000, 32_000)  # below the ports that the kernel hands out by itself
reservations = []


def free_port():
    """A port that no other test gets while this process lives, also while the server on it is restarted."""
    for port in random.SystemRandom().sample(PORTS, 200):
        reservation = socket.socket(socket.AF_UNIX)
        try:
            reservation.bind(f"\0belfry-test-port-{port}")
            for kind in (socket.SOCK_STREAM, socket.SOCK_DGRAM):
                with socket.socket(socket.AF_INET, kind) as probe:
                    probe.bind(("127.0.0.1", port))
        except OSError:
            reservation.close()
            continue
        reservations.append(reservation)
        return port
    raise Failure("no free port")


def free_ports(count):
    return [free_port() for _ in range(count)]


def wait_for(url, seconds=20):
    until(f"{url} responds", lambda: urllib.request.urlopen(url, timeout=2).read() is not None, seconds, retry=OSError)
