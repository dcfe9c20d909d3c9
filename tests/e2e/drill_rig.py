"""Failure drills: a server, an agent and a Slack receiver with default settings, in network and mount namespaces of their own.

A drill breaks something and names the messages that must arrive. Any other message fails it. Times are those of the drill's clock.
"""
import collections
import contextlib
import ctypes
import functools
import html
import http.server
import json
import os
import re
import subprocess
import tempfile
import threading
import urllib.parse

from capture_rig import in_namespace
from drill_clock import DrillClock
from harness import BINARY, Server, check

API = "/api/v1/belfry/"
URL = "http://127.0.0.1:2353"
CLONE_NEWNS = 0x20000
# What "Send all alarms here" writes.
ROUTING = "route: {receiver: chat, group_by: [alertname], group_wait: 10s, group_interval: 30s}\n"
UNREADABLE = re.compile(r"[0-9a-f]{8}-[0-9a-f]{4}-|\{|<no value>|\d\.\d{5}|\bnode_[a-z]|\bbelfry_[a-z]|<error")


def mount(*words):
    subprocess.run(["mount", *words], check=True)


def write_file(path, text):
    """In place, because a collector keeps the files of /proc open."""
    os.makedirs(os.path.dirname(path), exist_ok=True)
    with open(os.open(path, os.O_WRONLY | os.O_CREAT), "w") as file:
        file.write(text)
        file.truncate()


class Endpoint(http.server.ThreadingHTTPServer):
    """A website, an exporter or a receiver. `text` can be a function."""

    class Handler(http.server.BaseHTTPRequestHandler):
        def do_GET(self):
            request = self.rfile.read(int(self.headers.get("Content-Length", 0)))
            status, text = self.server.status, self.server.text
            if status is None:
                return
            if status == 200:
                self.server.requests.append(request)
            body = (text() if callable(text) else text).encode()
            self.send_response(status)
            for name, value in self.server.headers.items():
                self.send_header(name, value)
            self.send_header("Content-Length", str(len(body)))
            self.end_headers()
            self.wfile.write(body)

        do_POST = do_GET

        def log_message(self, *_):
            pass

    def __init__(self, text="ok", host="127.0.0.1", tls=None):
        super().__init__((host, 0), self.Handler)
        self.text, self.status, self.requests = text, 200, []  # status None: it closes the connection
        self.headers = {"Content-Type": "text/plain; version=0.0.4"}
        self.address = f"{host}:{self.server_port}"
        self.url = f"{'https' if tls else 'http'}://{self.address}"
        if tls:
            self.socket = tls.wrap_socket(self.socket, server_side=True)
        threading.Thread(target=self.serve_forever, daemon=True).start()

    def handle_error(self, *_):
        pass


class Machine:
    """A host as its collector sees it. Its disks are real file systems; its /proc is written here."""

    def __init__(self, name, directory, clock):
        self.name, self.root, self.clock = name, f"{directory}/{name}", clock
        self.rates, self.totals = {"idle": 100}, collections.Counter()
        self.programs = ["init"]  # `rates` has the CPU ticks of each
        self.available_kib, self.booted, self.updated = 4_000_000, clock.now() - 86400, clock.elapsed()
        self.disks = {"/var": "size=400m", "/srv": "size=4m,nr_inodes=200", "/mnt": "size=4m"}
        for path, options in self.disks.items():
            os.makedirs(self.root + path)
            mount("-t", "tmpfs", "-o", options, "disk", self.root + path)
        write_file(self.root + "/proc/sys/kernel/hostname", name + "\n")
        write_file(self.root + "/proc/loadavg", "0.10 0.10 0.10 1/100 100\n")
        self.update()

    def update(self):
        before, self.updated = self.updated, self.clock.elapsed()
        self.totals.update({name: rate * (self.updated - before) for name, rate in self.rates.items()})
        total = collections.Counter({name: int(value) for name, value in self.totals.items()})
        ticks = f"{total['user']} 0 0 {total['idle']} 0 0 0 0 0 0"
        mode = lambda path: "ro" if os.statvfs(self.root + path).f_flag & os.ST_RDONLY else "rw"
        files = {
            "stat": f"cpu  {ticks}\ncpu0 {ticks}\nbtime {self.booted:.0f}\n",
            "meminfo": f"MemTotal: 8000000 kB\nMemAvailable: {self.available_kib:9} kB\n",
            "vmstat": f"pswpin {total['swap']}\npswpout 0\noom_kill {total['oom']}\n",
            "1/net/dev": f"Inter-|\n face |\n eth0: 1 1 {total['errors']}{' 0' * 13}\n",
            "1/mounts": "".join(f"/dev/sda{n} {path} ext4 {mode(path)} 0 0\n" for n, path in enumerate(self.disks, 1)),
        }
        for name in ("memory", "io"):
            files["pressure/" + name] = "".join(
                f"{kind} avg10=0.00 avg60=0.00 avg300=0.00 total={total[name]}\n" for kind in ("some", "full")
            )
        for pid, name in enumerate(self.programs, 1):
            files[f"{pid}/stat"] = f"{pid} ({name}) S{' 0' * 10} {total[name]}{' 0' * 38}\n"
        for name, text in files.items():
            write_file(f"{self.root}/proc/{name}", text)

    def fill(self, path, free_ratio=0):
        space = os.statvfs(self.root + path)
        blocks = space.f_bavail - int(space.f_blocks * free_ratio)
        with open(f"{self.root}{path}/filler", "ab", buffering=0) as file, contextlib.suppress(OSError):
            for done in range(0, blocks, 16):
                file.write(bytes(space.f_frsize * min(16, blocks - done)))

    def free(self, path):
        os.remove(f"{self.root}{path}/filler")


class Site:
    def __init__(self, directory, step_s):
        self.directory, self.clock = directory, DrillClock(directory, step_s)
        self.chat, self.tenant = Endpoint(), "default"
        self.processes, self.routines, self.server = [], {}, None

    def belfry(self, name, port, *settings):
        """A process on a machine of its own, not started yet."""
        machine = Machine(name, self.directory, self.clock)
        self.routines[name] = machine.update
        flags = [
            word for one in (f"host.root={machine.root}", f"host.instance={name}", *settings) for word in ("--set", one)
        ]
        environment = {**self.clock.environment(name), "BELFRY_ALARMS__READY_MADE": "true"}
        process = Server("--listen", f"127.0.0.1:{port}", *flags, env=environment, data=machine.root + "/var/belfry")
        process.machine = machine
        self.processes.append(process)
        return process

    def install(self, *settings, server=None, agent=True, warm_up_s=100):
        self.server = server or self.belfry("monitor-1", 2353, *settings).start(60)
        self.receiver = self.add_receiver("chat", self.chat)
        self.call("PUT", "routing", ROUTING)
        if agent:
            self.agent = self.add_agent("web-1", 2360)
            self.host = self.agent.machine
        self.stay_silent(warm_up_s)

    def add_receiver(self, name, endpoint):
        return self.call(
            "POST", "notification-methods", {"name": name, "type": "SLACK", "address": endpoint.url + "/hook"}
        )

    def add_agent(self, name, port, *settings):
        agent = self.belfry(name, port, *settings)
        agent.command = "agent"
        agent.flags += ["--to", URL, "--key", self.call("POST", "keys", {"name": name, "scope": "ingest"})["key"]]
        return agent.start(60)

    def scraping(self, **jobs):
        """The setting for a server that scrapes these exporters."""
        configs = [{"job_name": job, "static_configs": [{"targets": [one.address]}]} for job, one in jobs.items()]
        return "scrape.config_file=" + self.file(
            "prometheus.yml", json.dumps({"global": {"scrape_interval": "15s"}, "scrape_configs": configs})
        )

    def file(self, name, text):
        write_file(f"{self.directory}/{name}", text)
        return f"{self.directory}/{name}"

    def call(self, method, path, body=None, may_fail=False):
        headers = {**self.server.admin(), "X-Scope-OrgID": self.tenant}
        if isinstance(body, (dict, list)):
            body, headers["Content-Type"] = json.dumps(body), "application/json"
        status, response, _ = self.server.request(method, path if path[0] == "/" else API + path, body, headers)
        check(may_fail or status < 300, f"{method} {path}: HTTP {status} {response[:300]!r}")
        return json.loads(response) if response[:1] == b"{" else response

    def command(self, *words):
        return subprocess.run([BINARY, *words, "--data", self.server.data], capture_output=True, text=True, timeout=60)

    def run(self, seconds, until=lambda: False):
        """The routines run every five seconds."""
        end, due = self.clock.elapsed() + seconds, 0
        while self.clock.elapsed() < end and not until():
            if self.clock.elapsed() >= due:
                due = self.clock.elapsed() + 5
                for routine in self.routines.values():
                    routine()
            self.clock.step([one.process.pid for one in self.processes if one.process and one.process.poll() is None])

    def take(self, count, within_s, receiver=None):
        requests = (receiver or self.chat).requests
        began = self.clock.elapsed()
        self.run(within_s, lambda: len(requests) >= count)
        messages = [html.unescape(json.loads(requests.pop(0))["text"]) for _ in range(len(requests))]
        if os.environ.get("DRILL_VERBOSE"):
            print(f"--- after {self.clock.elapsed() - began:.0f} s", *messages, sep="\n")
        return messages

    def stay_silent(self, seconds):
        messages = self.take(1, seconds)
        check(not messages, f"unexpected: {messages}")

    def expect(self, subjects, within_s=300, receiver=None):
        """`subjects`: by alarm name, a pattern for the first line of its message. Returns the labels of each link's chart."""
        messages = self.take(len(subjects), within_s, receiver)
        charts = {}
        for name, subject in subjects.items():
            found = [text for text in messages if f"Alarm: {name} (" in text]
            check(len(found) == 1, f"expected one '{name}' in {within_s} s: {messages}")
            text, link = found[0].rstrip().rsplit("\n", 1)
            check(re.search(r"\[FIRING\] .*" + subject, text.splitlines()[0]), f"expected /{subject}/: {text}")
            check(
                "\nSince: " in text and "\nWhat to do: " in text and not UNREADABLE.search(text), f"unreadable: {text}"
            )
            charts[name] = self.follow(link)
        check(len(messages) == len(subjects), f"too many: {messages}")
        return charts

    def follow(self, link):
        url = urllib.parse.urlsplit(link)
        node = next((one for one in self.processes if url.netloc == f"127.0.0.1:{one.port}"), None)
        check(node and node.request("GET", url.path, headers={"Accept": "text/html"})[0] == 200, f"broken link: {link}")
        if not (alarm := re.search(r"/alarms\b.*?([0-9a-f-]{36})", link)):
            return None
        query = self.call("GET", "alarms/" + alarm[1])["chart"]["query"]
        times = {"start": self.clock.now() - 900, "end": self.clock.now(), "step": 15}
        series = self.call("GET", "/api/v1/query_range?" + urllib.parse.urlencode({"query": query, **times}))["data"][
            "result"
        ]
        check(len(series) == 1, f"the chart of {link} has {len(series)} series: {query}")
        return series[0]["metric"]

    def expect_resolved(self, *names, within_s=300, receiver=None):
        messages = self.take(len(names), within_s, receiver)
        for name in names:
            check(
                any("[RESOLVED" in text and name in text for text in messages), f"'{name}' is not resolved: {messages}"
            )
        check(len(messages) == len(names), f"too many: {messages}")


def drill(step_s=2):
    """Passes a Site to the test. The clock moves in steps of `step_s`, which must be well below the timeouts involved."""

    def decorate(test):
        @in_namespace
        @functools.wraps(test)
        def run():
            check(ctypes.CDLL(None).unshare(CLONE_NEWNS) == 0, "no mount namespace")
            mount("--make-rprivate", "/")
            directory = tempfile.mkdtemp(prefix="belfry-drill-")
            mount("-t", "tmpfs", "drill", directory)
            write_file(directory + "/hosts", "127.0.0.1 localhost\n127.0.0.2 web-1\n")
            mount("--bind", directory + "/hosts", "/etc/hosts")
            site = Site(directory, step_s)
            try:
                test(site)
            except BaseException:
                for one in site.processes:
                    print(one.data, *one.output[-8:], sep="\n")
                raise
            finally:
                for one in site.processes:
                    if one.process:
                        one.kill()
                subprocess.run(["umount", "--lazy", directory], check=True)
                os.rmdir(directory)

        return run

    return decorate
