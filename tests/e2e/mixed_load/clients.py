"""Runs jobs on threads, and retries requests as a real client would."""
import collections
import http.client
import json
import random
import threading
import time
import urllib.parse

from harness import Failure, check, until

from .servers import DEADLINE_S

API = "/api/v1/belfry/"
RETRY_STATUSES = (429, 503)
BACKOFF_S = 0.1
NETWORK_ERRORS = (OSError, http.client.HTTPException)


class Workload:
    """The load on one part of the product. The constructor creates what the jobs need."""

    def __init__(self, clients):
        self.clients, self.ask = clients, clients.ask

    def jobs(self):
        """Returns [(function, pause in seconds)]. Each function gets a thread and is called with the round number."""
        raise NotImplementedError

    def verify(self, node):
        """Checks that the node has all acknowledged writes, after the jobs have stopped."""


class Clients:
    def __init__(self, nodes):
        self.nodes, self.is_cluster = nodes, len(nodes) > 1
        self.stopping, self.aborted = threading.Event(), threading.Event()
        self.threads, self.errors = [], []
        self.rounds = {}  # job name -> completed rounds

    def any_node(self):
        return random.choice([node for node in self.nodes if node.is_up])

    def request(self, method, path, body=None, headers=None, node=None):
        """Returns the status and the body, after retrying backpressure and, in a cluster, lost connections."""
        if isinstance(body, (dict, list)):
            body, headers = json.dumps(body), {"Content-Type": "application/json", **(headers or {})}
        deadline = time.monotonic() + DEADLINE_S
        while True:
            target = node or self.any_node()
            try:
                status, answer, _ = target.request(method, path, body, headers)
                if status not in RETRY_STATUSES:
                    return status, answer
                problem = f"HTTP {status} {answer[:200]!r}"
            except NETWORK_ERRORS as error:
                if not self.is_cluster:
                    raise
                problem = repr(error)
            if self.aborted.wait(BACKOFF_S) or time.monotonic() > deadline:
                raise Failure(f"{method} {path}: gave up retrying after {problem}")

    def ask(self, method, path, body=None, headers=None, node=None, allow=(), **params):
        """Returns the parsed response, or None for an error status in `allow`. Any other error status fails."""
        query = "?" + urllib.parse.urlencode(params) if params else ""
        status, answer = self.request(method, path + query, body, headers, node)
        if status in allow:
            return None
        check(status < 300, f"{method} {path}: HTTP {status} {answer[:200]!r}")
        return json.loads(answer) if answer[:1] in (b"{", b"[") else {}

    def start(self, job, pause_s):
        name = f"{job.__qualname__} #{len(self.threads)}"
        self.rounds[name] = 0

        def run():
            number = 0
            while not self.stopping.is_set():
                number += 1
                try:
                    job(number)
                    self.rounds[name] += 1
                except Exception as error:
                    self.errors.append(f"{name}: {type(error).__name__} {str(error)[:400]}")
                self.stopping.wait(pause_s)

        self.threads.append(threading.Thread(target=run, name=name, daemon=True))
        self.threads[-1].start()

    def check_health(self):
        for node in self.nodes:
            node.check_running()
        counts = collections.Counter(self.errors[:])
        check(not counts, "\n".join(f"{count} x {error}" for error, count in counts.most_common(20)))

    def wait(self, what, condition, wait_s=DEADLINE_S):
        """Polls until `condition` returns a true value. Fails at once if a job fails or a node exits."""

        def while_healthy():
            self.check_health()
            return condition()

        return until(lambda: f"{what}; rounds: {self.rounds}", while_healthy, wait_s, pause_s=BACKOFF_S)

    def wait_for_progress(self):
        """Waits until every job has completed another round."""
        before = dict(self.rounds)
        self.wait("every job makes progress", lambda: all(self.rounds[name] > n for name, n in before.items()))

    def stop(self):
        """Lets every job finish its round."""
        self.stopping.set()
        self.wait("every job has stopped", lambda: not any(thread.is_alive() for thread in self.threads))
        self.check_health()

    def abort(self):
        self.stopping.set()
        self.aborted.set()


def check_none_lost(what, acknowledged, found):
    check(acknowledged, f"no {what} were acknowledged")
    lost = sorted(set(acknowledged) - set(found))
    check(not lost, f"{len(lost)} of {len(acknowledged)} acknowledged {what} are missing, such as {lost[:3]}")
