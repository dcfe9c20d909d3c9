"""The servers under load, and the sanitizer reports in their output."""
import contextlib
import os
import re
import tempfile
import time

from harness import Failure, Server, check
from ports import free_port

# Unoptimized sanitizer builds are about 30 times slower than a release build.
DEADLINE_S = 300
SANITIZER_REPORT = re.compile(r"(Address|Leak|Thread|Memory|UndefinedBehavior)Sanitizer|: runtime error: ")
REPORT_LINES = 120
SETTINGS = {
    "BELFRY_AUTH__MODE": "off",
    "BELFRY_GRAPHITE__LISTEN": "127.0.0.1:0",
    "BELFRY_STATSD__LISTEN": "127.0.0.1:0",
    "BELFRY_STATSD__FLUSH_INTERVAL": "200ms",
    "BELFRY_NOTIFY__RETRY_INTERVAL": "300ms",
    "BELFRY_RULES__WATCH": "200ms",
    "BELFRY_ALARM__HOLD_BACK": "0s",
    "BELFRY_CATALOG__APPLY_WAIT": f"{DEADLINE_S}s",
    "BELFRY_QUERY__WALL_MAX": f"{DEADLINE_S}s",
    # Segments rotate, and stores flush and compact, while clients read and write.
    "BELFRY_JOURNAL__SEGMENT_BYTES": "4MiB",
    "BELFRY_JOURNAL__BLOCK_BYTES_MAX": "1MiB",
    **{f"BELFRY_{store}__SEAL_INTERVAL": "1s" for store in ("METRIC", "TRACE", "LOGS", "BLOB")},
    **{f"BELFRY_{store}__FOLD_INTERVAL": "3s" for store in ("METRIC", "TRACE", "LOGS")},
}


class Node(Server):
    """A server that keeps the output of all its runs, including those that were killed."""

    def __init__(self, name, *flags, env, data):
        self.name, self.broker = name, f"127.0.0.1:{free_port()}"
        super().__init__(*flags, env={**SETTINGS, "BELFRY_KAFKA__LISTEN": self.broker, **env}, data=data)
        self.earlier_output = []
        self.graphite = self.statsd = None
        self.is_up = False  # started, and neither killed nor stopped by the test

    def start(self, wait_s=DEADLINE_S):
        self.earlier_output.append(self.output)
        super().start(wait_s)
        self.graphite = ("127.0.0.1", self.doors("graphite")[0][1])
        self.statsd = ("127.0.0.1", dict(self.doors("statsd"))["udp"])
        self.is_up = True
        return self

    def connection(self, timeout=DEADLINE_S):
        return super().connection(timeout)

    def kill(self):
        self.check_running()
        self.is_up = False
        super().kill()

    def shut_down(self):
        self.check_running()
        self.is_up = False
        code = self.stop(DEADLINE_S)
        check(code == 0, f"{self.name} stopped with status {code}:\n" + "\n".join(self.output[-60:]))

    def check_running(self):
        if self.is_up and self.process.poll() is not None:
            raise Failure(f"{self.name} exited with status {self.process.returncode}:\n" + "\n".join(self.output[-60:]))

    def sanitizer_report(self):
        """The output from the first report on, or an empty string."""
        lines = [line for run in (*self.earlier_output, self.output) for line in run]
        first = next((i for i, line in enumerate(lines) if SANITIZER_REPORT.search(line)), None)
        return "" if first is None else "\n".join([f"{self.name}:", *lines[first : first + REPORT_LINES]])


@contextlib.contextmanager
def servers(count):
    """Yields one server or the nodes of a cluster, not yet started, and the directory of their rule files.

    A sanitizer report fails the test, and takes precedence over any failure that it may have caused.
    """
    with tempfile.TemporaryDirectory(prefix="belfry-e2e-") as directory:
        rules = os.path.join(directory, "rules")
        os.mkdir(rules)
        addresses = [f"127.0.0.1:{free_port()}" for _ in range(count)]
        nodes = []
        for number, address in enumerate(addresses, 1):
            flags = ["--listen", address, "--cluster-secret-file", f"{directory}/secret"] if count > 1 else []
            flags += ["--join", addresses[0]] if number > 1 else []
            env = {"BELFRY_RULES__FILES": f"{rules}/*.yml"}
            nodes.append(Node(f"node {number}", *flags, env=env, data=f"{directory}/node{number}"))
        try:
            yield nodes, rules
        finally:
            for node in nodes:
                if node.process:
                    node.process.kill()
                    node.process.wait()
            time.sleep(0.5)  # for the threads that read the output
            reports = [report for node in nodes if (report := node.sanitizer_report())]
            check(not reports, "sanitizer report from " + "\n\n".join(reports))
