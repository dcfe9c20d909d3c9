"""A capturing server in a network namespace of the test's own. Only the processes that the test starts there are observed."""
import collections
import contextlib
import ctypes
import functools
import json
import os
import re
import shutil
import socket
import ssl
import subprocess
import sys
import tempfile
import time

from harness import Failure, Server, check, skip, until

CLONE_NEWNET = 0x40000000
CLIENT, SERVER = 1, 2
# It shares its libssl with curl and nginx. Other builds can have their own, with an RPATH that overrides LD_LIBRARY_PATH.
SYSTEM_PYTHON = "/usr/bin/python3"
own_namespace = None


def enter_namespace():
    global own_namespace
    libc = ctypes.CDLL(None, use_errno=True)
    if libc.unshare(CLONE_NEWNET) != 0:
        skip(f"no network namespace: {os.strerror(ctypes.get_errno())}")
    own_namespace = os.readlink("/proc/thread-self/ns/net")
    subprocess.run(["ip", "link", "set", "lo", "up"], check=True)


def in_namespace(test):
    """Moves the test's process into a new network namespace. The test is skipped where that or bpf() is denied."""

    @functools.wraps(test)
    def run():
        enter_namespace()
        test()

    return run


def loaded_libssl():
    with open("/proc/self/maps") as maps:
        paths = [line.split()[-1] for line in maps if "/libssl" in line]
    return paths[0] if paths else skip(f"Python links {ssl.OPENSSL_VERSION} statically")


def with_private_openssl(*programs):
    """Uprobes affect every process that maps their file, so this restarts the test with copies of libssl and `programs`."""

    def decorate(test):
        @functools.wraps(test)
        def run():
            directory = os.environ.get("PRIVATE_OPENSSL")
            if sys.executable != SYSTEM_PYTHON:
                os.execv(SYSTEM_PYTHON, [SYSTEM_PYTHON, *sys.orig_argv[1:]])
            if not directory:
                sources = [loaded_libssl(), *(shutil.which(name) or skip(f"no {name}") for name in programs)]
                directory = os.path.realpath(tempfile.mkdtemp())
                for source in sources:
                    shutil.copy(source, directory)
                for name in programs:  # conda-forge's find their libraries by a relative RPATH
                    if subprocess.run([f"{directory}/{name}", "--version"], capture_output=True).returncode != 0:
                        shutil.rmtree(directory)
                        skip(f"a copy of {name} does not run")
                paths = {"PATH": f"{directory}:{os.environ['PATH']}", "LD_LIBRARY_PATH": directory}
                os.execve(sys.executable, sys.orig_argv, {**os.environ, **paths, "PRIVATE_OPENSSL": directory})
            try:
                check(loaded_libssl().startswith(directory), "Python does not use the copy of libssl")
                test()
            finally:
                shutil.rmtree(directory)

        return run

    return decorate


class CaptureServer(Server):
    def __init__(self, *settings, data=None, detail="values"):
        """With `detail=None`, the server has its default."""
        self.has_uprobes = any(setting.startswith("capture.tls_processes=") for setting in settings)
        all_settings = [
            "capture.stats_interval=200ms",
            *([f"capture.detail={detail}"] if detail else []),
            *settings,
            "capture.scope=netns",
        ]
        super().__init__("--capture", *(word for setting in all_settings for word in ("--set", setting)), data=data)

    def start(self):
        check(os.readlink("/proc/thread-self/ns/net") == own_namespace, "capture tests need @in_namespace")
        check(not self.has_uprobes or "PRIVATE_OPENSSL" in os.environ, "TLS tests need @with_private_openssl")
        self.started_ns = time.monotonic_ns()
        super().start()
        sockets = until("the probes are reported", lambda: self.capture_status()["probes"])[0]
        if sockets["active"]:
            return self
        self.__exit__(Failure)
        # A program that the verifier rejects is a bug, and not a reason to skip.
        if any(word in sockets["reason"] for word in ("CAP_", "seccomp", "not permitted", "BTF")):
            skip(sockets["reason"])
        raise Failure(sockets["reason"])

    def capture_status(self):
        return json.loads(self.request("GET", "/api/v1/capture/status", headers=self.admin())[1])

    def pxl(self, headers=None, **request):
        """The rows of each table of a script, as dictionaries."""
        status, body, _ = self.request("POST", "/api/v1/pxl", json.dumps(request), headers or self.admin())
        check(status == 200, body[:500])
        return {
            table["name"]: [dict(zip((column["name"] for column in table["columns"]), row)) for row in table["rows"]]
            for table in json.loads(body)["tables"]
        }

    def rows(self, table, where="True", headers=None):
        """Adds the columns `service` and `program`."""
        script = (
            f"import px\ndf = px.DataFrame({table!r})\ndf.service = df.ctx['service']\n"
            f"df.program = px.upid_to_process_name(df.upid)\npx.display(df[{where}])"
        )
        return self.pxl(headers, script=script)["output"]

    def exactly(self, count, table, where="True"):
        """Waits for that many rows, and checks that no more follow."""
        with contextlib.suppress(Failure):
            until("rows", lambda: len(self.rows(table, where)) >= count)
        time.sleep(0.3)
        rows = self.rows(table, where)
        check(len(rows) == count, f"{table} has {len(rows)} rows where {where}, expected {count}: {str(rows)[:2000]}")
        return rows


def is_listening(port):
    with socket.socket() as client:
        return client.connect_ex(("127.0.0.1", port)) == 0


@contextlib.contextmanager
def program(port, *words, **options):
    """Runs a server until the block ends."""
    process = subprocess.Popen(words, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL, **options)
    try:
        until(f"{words[0]} listens", lambda: is_listening(port))
        yield process
    finally:
        process.terminate()
        process.wait(30)


@contextlib.contextmanager
def interactive(*words, **options):
    """Runs a client until the block ends. Yields a function that sends it a line and returns the line it prints."""
    with subprocess.Popen(words, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True, **options) as process:

        def send(line):
            print(line, file=process.stdin, flush=True)
            return process.stdout.readline().strip()

        try:
            yield send
        finally:
            process.kill()


def output_of(*words, **options):
    return subprocess.run(words, capture_output=True, text=True, timeout=60, **options).stdout


def both_sides(server, table, count, where):
    """The client's and the server's rows of `count` requests, each in the order of time."""
    rows = sorted(server.exactly(2 * count, table, where), key=lambda row: int(row["time_"]))
    sides = [[row for row in rows if row["trace_role"] == role] for role in (CLIENT, SERVER)]
    check([len(side) for side in sides] == [count, count], f"not {count} rows per side: {str(rows)[:2000]}")
    return sides


def on_port(port):
    return f"(df.remote_port == {port} or df.local_port == {port})"


def check_same(actual, expected):
    """Compares two collections without regard to order."""
    actual, expected = collections.Counter(actual), collections.Counter(expected)
    check(actual == expected, f"unexpected: {actual - expected}, missing: {expected - actual}"[:3000])


def check_http(server, where, expected):
    """Checks that each side has exactly the `expected` (path, status, response body), and returns both sides.

    A path with `delay_ms=N` must have taken that long, and no request longer than the time since the server started."""
    sides = both_sides(server, "http_events", len(expected), where)
    for side in sides:
        check_same([(row["req_path"], row["resp_status"], row["resp_body"]) for row in side], expected)
        for row in side:
            delay = re.search(r"delay_ms=(\d+)", row["req_path"])
            check_latency(server, row, int(delay[1]) if delay else 0)
    return sides


def check_latency(server, row, delay_ms=0):
    # A server's timer can fire a millisecond early. A client's request is timed when `send` returns, which on a busy
    # machine is after the server has started its delay.
    min_ms = max(0, delay_ms - 2) if row["trace_role"] == SERVER else delay_ms / 4
    check(min_ms * 1e6 <= row["latency"] < time.monotonic_ns() - server.started_ns, row)


def edges(server):
    """The rows of the script `service_map` as (client, server, protocol, requests), without the test's own queries."""
    (rows,) = server.pxl(name="service_map").values()
    rows = [row for row in rows if not row["server"].endswith(f":{server.port}")]
    return [(row["client"], row["server"], row["protocol"], row["requests"]) for row in rows]
