"""Agents for the fleet tests. A capturing agent runs in a network namespace of the test's own, and observes only that."""
import contextlib
import ctypes
import http.client
import json
import os
import subprocess

import capture_rig
from alarms_test import call
from capture_rig import CLONE_NEWNET, CaptureServer
from harness import BINARY, check

AGENTS = "/api/v1/belfry/agents"
FAST = ("--set", "fleet.silent_after=4s")
QUIET_AGENT = ("host.enabled=false", "self.enabled=false")


def new_key(server, scope, tenant="default"):
    headers = {**server.admin(), "X-Scope-OrgID": tenant}
    status, body, _ = server.request(
        "POST", "/api/v1/belfry/keys", json.dumps({"name": scope, "scope": scope}), headers
    )
    check(status < 300, body)
    return json.loads(body)


def bearer(key):
    return {"Authorization": "Bearer " + key["key"]}


def agents(server):
    return {agent["name"]: agent for agent in call(server, "GET", AGENTS)["agents"]}


def run_script(server, code, headers=None):
    """`code` defines `df`, whose rows become the field `rows` of the response."""
    body = json.dumps({"script": f"import px\n{code}\npx.display(df)\n"})
    status, response, _ = server.request("POST", "/api/v1/pxl", body, headers or server.admin())
    check(status == 200, response[:500])
    result = json.loads(response)
    return {**result, "rows": result["tables"][0]["rows"]}


@contextlib.contextmanager
def plain_agent(url, key, name, *flags):
    words = [BINARY, "agent", "--to", url, "--key", key["key"], "--set", f"agent.hostname={name}", *flags]
    with subprocess.Popen(words, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL) as process:
        try:
            yield process
        finally:
            process.kill()


class CaptureAgent(CaptureServer):
    command = "agent"

    def __init__(self, url, key, name, *settings):
        super().__init__(f"agent.hostname={name}", *QUIET_AGENT, *settings)
        self.flags += ["--to", url, "--key", key["key"]]

    def __exit__(self, *failure):
        if self.process and self.process.poll() is None:
            self.kill()  # it may be frozen
        super().__exit__(*failure)


class Host:
    """A new network namespace, linked to the current one, which it reaches as `gateway`. `with` runs a block inside it."""

    def __init__(self, number):
        check(os.readlink("/proc/thread-self/ns/net") == capture_rig.own_namespace, "a Host needs @in_namespace")
        self.gateway = f"10.99.{number}.1"
        self.outer = os.open("/proc/thread-self/ns/net", os.O_RDONLY)
        capture_rig.enter_namespace()
        self.inner = os.open("/proc/thread-self/ns/net", os.O_RDONLY)
        ip(f"link add eth0 type veth peer name host{number} netns /proc/{os.getpid()}/fd/{self.outer}")
        ip(f"address add 10.99.{number}.2/24 dev eth0", "link set eth0 up")
        self.__exit__()
        ip(f"address add {self.gateway}/24 dev host{number}", f"link set host{number} up")

    def __enter__(self):
        switch_namespace(self.inner)

    def __exit__(self, *_):
        switch_namespace(self.outer)


def switch_namespace(descriptor):
    check(ctypes.CDLL(None).setns(descriptor, CLONE_NEWNET) == 0, "setns failed")
    capture_rig.own_namespace = os.readlink("/proc/thread-self/ns/net")


def ip(*commands):
    for command in commands:
        subprocess.run(["ip", *command.split()], check=True)


def get(port, paths):
    connection = http.client.HTTPConnection("127.0.0.1", port, timeout=10)
    for path in paths:
        connection.request("GET", path)
        connection.getresponse().read()
    connection.close()
