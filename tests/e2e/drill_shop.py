"""A real application for drills: three Node.js processes with OpenTelemetry's automatic instrumentation, and Redis.

frontend and checkout run on monitor-1, payments on web-1. Requests take real time, and the clock skips the pauses between them.
"""
import contextlib
import http.client
import json
import os
import subprocess
import time

from capture_clients import environment
from capture_rig import program
from drill_rig import URL
from harness import check

ROOT = os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "..")
ORDERS = [{"price": 30}, {"price": 50, "coupon": {"amount": 5}}] * 2
PAUSE_S = 14
UNSAMPLED = {"traceparent": f"00-{'1' * 32}-{'1' * 16}-00"}


def prioritize(pid):
    """Keeps other tests from adding to the latency of a process, which works for milliseconds at a time."""
    with contextlib.suppress(PermissionError):
        os.setpriority(os.PRIO_PROCESS, pid, -10)


class Shop:
    def __init__(self, site):
        self.site, self.services, self.durations, self.due = site, {}, [], 0
        self.machines = {"frontend": site.server.machine, "checkout": site.server.machine, "payments": site.host}
        self.fault = contextlib.nullcontext  # surrounds each round of requests

    def deploy(self, **versions):
        for name, version in versions.items():
            self.kill(name)
            machine = self.machines[name]
            resource = f"service.version={version},host.name={machine.name},deployment.environment.name=production"
            settings = {
                "OTEL_SERVICE_NAME": name,
                "OTEL_RESOURCE_ATTRIBUTES": resource,
                "OTEL_EXPORTER_OTLP_ENDPOINT": URL,
            }
            self.services[name] = subprocess.Popen(
                ["node", "--import", "./telemetry.mjs", "shop.mjs", name, version, machine.root + "/srv"],
                cwd=ROOT + "/tests/clients/shop",
                env={"PATH": os.environ["PATH"], **settings},
                stdin=subprocess.PIPE,
                stdout=subprocess.PIPE,
                text=True,
            )
        for name in versions:
            check(self.services[name].stdout.readline() == "listening\n", f"{name} did not start")
            prioritize(self.services[name].pid)
        self.order(UNSAMPLED)  # the first requests load code

    def kill(self, *names):
        for name in self.services.keys() & names:
            with self.services.pop(name) as process:
                process.kill()

    def order(self, headers):
        """Sends concurrent requests, and returns the seconds until the last response."""
        began = time.monotonic()
        connections = [http.client.HTTPConnection("frontend", 8001, timeout=60) for _ in ORDERS]
        for connection, order in zip(connections, ORDERS):
            connection.request("POST", "/orders", json.dumps(order), headers)
        for connection in connections:
            with contextlib.closing(connection):
                connection.getresponse().read()
        return time.monotonic() - began

    def synchronize(self):
        """Sets the clocks of the services, and exports their spans."""
        offset_ms = round((self.site.clock.now() - time.time()) * 1000)
        for process in self.services.values():
            print(offset_ms, file=process.stdin, flush=True)
        for name, process in self.services.items():
            check(process.stdout.readline() == "sent\n", f"{name} could not export")

    def serve(self):
        if self.site.clock.elapsed() < self.due:
            return
        self.due = self.site.clock.elapsed() + PAUSE_S
        self.synchronize()
        with self.fault():
            self.durations.append(self.order({}))
        self.synchronize()

    def alarming_latency_s(self):
        """Well above the thresholds of the latency alarm, however slow this machine has been."""
        return max(0.5, 5 * sorted(self.durations)[-2])


@contextlib.contextmanager
def running_shop(site):
    """Yields the shop after a healthy baseline."""
    with open(site.directory + "/hosts", "a") as hosts:
        hosts.write("127.0.0.1 frontend checkout\n127.0.0.2 payments\n")
    site.install("self.enabled=false", warm_up_s=0)
    shop = Shop(site)
    redis = "redis-server", "--bind", "127.0.0.1", "--save", "", "--hz", "100"
    with program(6379, *redis, env=environment(ROOT + "/build/redis"), cwd=site.directory) as database:
        prioritize(database.pid)
        try:
            shop.deploy(frontend="1.0.0", checkout="1.0.0", payments="1.0.0")
            site.routines["customers"] = shop.serve
            site.run(480)
            yield shop
        finally:
            shop.kill(*shop.services)
