"""Nodes of a cluster, each on a host and a small disk of its own."""
import http.client
import json
import os
import random
import re
import signal
import subprocess
import sys
import tempfile
import threading
import time

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "e2e"))
import harness  # noqa: E402
from harness import BINARY, NO_PORTS, check  # noqa: E402
from hosts import address, run  # noqa: E402

PORT = 2353
DISK_MB = 700
SETTINGS = {
    **NO_PORTS,
    "BELFRY_HOST__ENABLED": "false",
    "BELFRY_SELF__ENABLED": "false",
    "BELFRY_ALARMS__WINDOWS_INTERVAL": "1s",
    "BELFRY_JOURNAL__SEGMENT_BYTES": "8MiB",
    "BELFRY_NOTIFY__RETRY_INTERVAL": "500ms",
    "BELFRY_FILES__PATHS": "{lines}",
}


class Node:
    """Number `host` in its cluster and on the network."""

    def __init__(self, hosts, directory, host, join):
        self.hosts, self.host, self.join = hosts, host, join
        self.disk = os.path.join(directory, f"disk{host}")
        self.data = os.path.join(self.disk, "data")
        self.secret = os.path.join(directory, "secret")
        self.process, self.output, self.log = None, [], os.path.join(directory, f"node{host}.log")
        self.lines = os.path.join(directory, f"files{host}", "lines.log")  # what the node reads, on another disk
        os.makedirs(os.path.dirname(self.lines))
        os.makedirs(self.disk)
        run("mount", "-t", "tmpfs", "-o", f"size={DISK_MB}m", "tmpfs", self.disk)

    def start(self):
        words = [BINARY, "serve", "--data", self.data, "--listen", f"{address(self.host)}:{PORT}"]
        words += ["--cluster-secret-file", self.secret, "--i-know-this-is-open"]
        if self.join:
            words += ["--join", f"{address(self.join)}:{PORT}"]
        env = {**os.environ, **{k: v.format(lines=self.lines) for k, v in SETTINGS.items()}}
        with open(self.log, "a") as log:
            self.process = subprocess.Popen(
                self.hosts.command(self.host, *words), env=env, stdout=log, stderr=log, stdin=subprocess.DEVNULL
            )

    def is_running(self):
        return self.process is not None and self.process.poll() is None

    def signal(self, number):
        self.process.send_signal(number)
        if number in (signal.SIGKILL, signal.SIGTERM):
            self.process.wait(60)

    def remove(self):
        if self.is_running():
            self.signal(signal.SIGKILL)
        subprocess.run(["umount", "-l", self.disk], capture_output=True)

    def tail(self, lines=25):
        with open(self.log, errors="replace") as log:
            return "".join(log.readlines()[-lines:])


class Cluster:
    def __init__(self, hosts, size=3):
        self.hosts, self.directory, self.key = hosts, tempfile.mkdtemp(prefix="belfry-torture-"), None
        self.nodes = {}  # by number
        self.local = threading.local()  # one connection a thread and node
        try:
            for _ in range(size):
                self.add()
        except BaseException:
            self.remove()
            raise

    def add(self):
        """A new node joins and votes. Its number is the next one, as the cluster gives it."""
        number = max(self.nodes, default=0) + 1
        self.hosts.add(number)
        others = [n for n, node in self.nodes.items() if node.is_running()]
        node = self.nodes[number] = Node(self.hosts, self.directory, number, others[0] if others else None)
        node.start()
        if number == 1:
            self.wait("the first node answers", lambda: self.try_request(1, "GET", "/-/ready")[0] == 200)
            words = self.hosts.command(1, BINARY, "keys", "create", "torture", "--scope", "admin", "--data", node.data)
            made = subprocess.run(words, capture_output=True, text=True, timeout=30)
            found = re.search(r"bf_a_\w+", made.stdout)
            check(found, f"no key: {made.stdout}{made.stderr}")
            self.key = found[0]
        self.wait(f"node {number} is a member", lambda: number in self.members())
        return number

    def take_out(self, number):
        """For good; its disk goes with it."""
        path = f"/api/v1/belfry/nodes/{number}"
        self.wait(
            f"node {number} is removed",
            lambda: self.any_request("DELETE", path, timeout=30) < 300 or self.has_left(number),
        )
        self.nodes.pop(number).remove()

    def request(self, number, method, path, body=None, headers=None, timeout=10):
        """(status, body) of one node; an OSError or HTTPException when it does not answer."""
        kept = self.local.__dict__
        connection = kept.pop(number, None) or http.client.HTTPConnection(address(number), PORT, timeout=timeout)
        connection.timeout = timeout
        if connection.sock:
            connection.sock.settimeout(timeout)
        head = {"Authorization": f"Bearer {self.key}"} if self.key else {}
        try:
            connection.request(method, path, body, {**head, **(headers or {})})
            answer = connection.getresponse()
            text = answer.read()
        except BaseException:
            connection.close()
            raise
        kept[number] = connection
        return answer.status, text

    def try_request(self, *args, **options):
        try:
            return self.request(*args, **options)
        except (OSError, http.client.HTTPException) as e:
            return 0, str(e).encode()

    def has_left(self, number):
        members = self.members()
        return bool(members) and number not in members

    def any_request(self, method, path, body=None, timeout=10):
        """Asks one node after the other until one has done it; the last status."""
        status = 0
        for number in list(self.nodes):
            status = self.try_request(number, method, path, body, timeout=timeout)[0] or 999
            if status < 300:
                break
        return status

    def insist(self, method, path, body=None, headers=None, stop=None, wait_s=60):
        """Sends to one node after the other until one has taken it: (answer, attempts); as people and senders do."""
        until, attempts, last = time.monotonic() + wait_s, 0, None
        while time.monotonic() < until and not (stop and stop.is_set()):
            attempts += 1
            status, text = self.try_request(random.choice(list(self.nodes)), method, path, body, headers, timeout=5)
            if 200 <= status < 300:
                return text, attempts
            check(status in (0, 429, 503), f"{method} {path}: HTTP {status} {text[:300]!r}")
            last = status, text
            time.sleep(0.02)
        if stop and stop.is_set():
            return None, attempts
        check(False, f"{method} {path}: not taken within {wait_s} s: {last}")

    def ask(self, number, path):
        status, text = self.request(number, "GET", path, timeout=60)
        check(status == 200, f"node {number}, {path}: HTTP {status} {text[:300]!r}")
        return json.loads(text)

    def report(self):
        for number in random.sample(list(self.nodes), len(self.nodes)):
            status, text = self.try_request(number, "GET", "/api/v1/belfry/nodes", timeout=3)
            if status == 200:
                return json.loads(text)
        return {"leader": 0, "voters": 0, "nodes": []}

    def members(self):
        return [node["node"] for node in self.report()["nodes"]]

    def leader(self):
        return self.wait("a leader", lambda: (found := self.report()["leader"]) in self.nodes and found)

    def wait(self, what, condition, wait_s=90):
        def while_running():
            if found := condition():
                return found
            dead = [n for n, node in self.nodes.items() if node.process.poll() not in (None, -signal.SIGKILL)]
            check(not dead, f"node {dead} ended by itself:\n" + "".join(self.nodes[n].tail() for n in dead))

        def describe():
            tails = "\n".join(f"--- node {n}\n{node.tail(12)}" for n, node in self.nodes.items())
            return f"{what}\n{json.dumps(self.report())[:2000]}\n{tails}"

        return harness.until(describe, while_running, wait_s)

    def wait_whole(self):
        """All nodes answer, have everything, and a majority votes."""

        def whole():
            report = self.report()
            rows = [n for n in report["nodes"] if n["node"] in self.nodes]
            all_there = len(rows) == len(self.nodes) and all(n["answers"] and n["behind"] == 0 for n in rows)
            ready = all(self.try_request(n, "GET", "/-/ready", timeout=3)[0] == 200 for n in self.nodes)
            return report["leader"] in self.nodes and all_there and ready

        self.wait("all nodes have everything", whole)

    def remove(self):
        for node in self.nodes.values():
            node.remove()
        subprocess.run(["rm", "-rf", self.directory])
