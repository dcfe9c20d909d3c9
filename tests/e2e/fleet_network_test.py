"""Agents and uptime monitors on real networks: redirects, private CAs, translated addresses, proxies and ICMP."""
import contextlib
import gzip
import http.server
import os
import re
import socket
import ssl
import subprocess
import tempfile
import threading
import time
import urllib.error
import urllib.request

from alarms_test import call
from capture_rig import in_namespace
from cluster_test import Cluster
from fleet_capture_test import make_certificate
from fleet_rig import AGENTS, FAST, CaptureAgent, agents, ip, new_key, plain_agent
from fleet_test import MONITORS, statuses
from harness import BINARY, Server, check, until


class Site(http.server.BaseHTTPRequestHandler):
    REDIRECTS = {"/": "login?next=http://shop/", "/moved": "/broken", "/loop": "/loop"}

    def do_GET(self):
        is_anonymous = not self.headers["User-Agent"] or not self.headers["Accept"]
        location = self.REDIRECTS.get(self.path)
        self.send_response(403 if is_anonymous else 302 if location else 502 if self.path == "/broken" else 200)
        if location:
            self.send_header("Location", location)
        self.end_headers()
        with contextlib.suppress(OSError):
            self.wfile.write("Grüße: $5".encode() if self.path.startswith("/login?") else b"")
            while self.path == "/download":
                self.wfile.write(bytes(1 << 20))

    def log_message(self, *_):
        pass


@contextlib.contextmanager
def serving(handler, certificate=None):
    with http.server.ThreadingHTTPServer(("0.0.0.0", 0), handler) as site:
        if certificate:
            context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
            context.load_cert_chain(*certificate)
            site.socket = context.wrap_socket(site.socket, server_side=True)
        threading.Thread(target=site.serve_forever, daemon=True).start()
        yield site.server_port
        site.shutdown()


def expect_states(server, cases):
    """`cases` lists the expected state and the settings of each monitor."""
    for number, (_, settings) in enumerate(cases):
        call(server, "POST", MONITORS, {"name": str(number), "type": "http", "interval_ms": 1000, **settings}, 201)
    until("every monitor has a verdict", lambda: all(s["state"] != "unknown" for s in statuses(server).values()), 60)
    for number, (state, settings) in enumerate(cases):
        check(statuses(server)[str(number)]["state"] == state, (settings, statuses(server)[str(number)]))


@in_namespace
def test_monitors_judge_the_final_response_and_only_an_echo_reply():
    with open("/proc/sys/net/ipv4/icmp_echo_ignore_all", "w") as f:
        f.write("1")  # a raw socket still receives the request itself
    with Server() as server, serving(Site) as port:
        site = f"http://127.0.0.1:{port}"
        expect_states(
            server,
            [
                ("up", {"target": site, "keyword": "Grüße: $5"}),
                ("down", {"target": site + "/moved"}),
                ("up", {"target": site + "/moved", "follow_redirects": False}),
                ("down", {"target": site + "/loop"}),
                ("up", {"target": site + "/download"}),
                ("up", {"type": "ping", "target": "::1"}),
                ("down", {"type": "ping", "target": "127.0.0.1", "timeout_ms": 200}),
            ],
        )


def test_monitors_handle_session_cookies_precompressed_pages_and_non_ascii_urls():
    class Portal(Site):
        def do_GET(self):
            has_session = self.headers["Cookie"] == "a=1; b=2"
            is_page = self.path == "/gr%C3%BCn?q=%C3%BC" or (self.path == "/session" and has_session)
            is_other_origin = self.headers["Host"].startswith("localhost")
            self.send_response(200 if is_page else 403 if is_other_origin else 302)
            targets = {"/login": "/session", "/away": f"http://localhost:{port}/session"}
            self.send_header("Location", targets.get(self.path, "/loop"))
            for cookie in ("a=0", "a=1; Path=/; HttpOnly", "b=2"):
                self.send_header("Set-Cookie", cookie)
            self.send_header("Content-Encoding", "gzip")
            self.end_headers()
            self.wfile.write(gzip.compress(100 * b"welcome "))

    with Server() as server, serving(Portal) as port:
        site = f"http://127.0.0.1:{port}"
        expect_states(
            server,
            [
                ("up", {"target": site + "/login", "keyword": "welcome"}),
                ("down", {"target": site + "/login", "keyword": "goodbye"}),
                ("down", {"target": site + "/away"}),
                ("up", {"target": site + "/grün?q=ü#top"}),
            ],
        )


def test_monitors_handle_event_streams_and_latin_1_pages():
    class Pages(Site):
        def do_GET(self):
            self.send_response(200)
            types = {"/declared": "text/html; Charset=ISO-8859-1", "/undeclared": "text/html", "/stuck": "text/html"}
            self.send_header("Content-Type", types.get(self.path, "text/event-stream"))
            self.end_headers()
            with contextlib.suppress(OSError):
                if self.path == "/long":
                    for chunk in (b"data: waiting\n\n" * 10_000, b"data: rea", b"dy\n\n"):
                        self.wfile.write(chunk)
                        time.sleep(0.05)  # so that the keyword spans two reads
                elif self.path != "/idle":
                    self.wfile.write("data: Menü ready\n\n".encode("latin-1"))
                if not self.path.endswith("declared"):
                    self.rfile.read()

    with Server() as server, serving(Pages) as port:
        site = f"http://127.0.0.1:{port}"
        expect_states(
            server,
            [
                ("up", {"target": site + "/declared", "keyword": "Menü"}),
                ("up", {"target": site + "/undeclared", "keyword": "Menü"}),
                ("down", {"target": site + "/declared", "keyword": "Menö"}),
                ("up", {"target": site + "/idle"}),
                ("up", {"target": site + "/events", "keyword": "ready"}),
                ("up", {"target": site + "/long", "keyword": "ready", "interval_ms": 3000, "timeout_ms": 2000}),
                ("down", {"target": site + "/events", "keyword": "absent", "timeout_ms": 300}),
                ("down", {"target": site + "/stuck", "timeout_ms": 300}),
            ],
        )


@in_namespace
def test_a_pinned_agent_reaches_a_self_signed_server_at_any_address_and_trusts_no_other():
    with contextlib.ExitStack() as stack:
        server = stack.enter_context(Server(*FAST, "--listen", "0.0.0.0:0", "--tls-certificate", "self-signed"))
        ip("address add 10.99.1.1/32 dev lo")  # not in the certificate, like a public address behind NAT
        url, key = f"https://10.99.1.1:{server.port}", new_key(server, "ingest")
        command = server.request("GET", f"{AGENTS}/install?url={url}", headers=server.admin())[1].decode()
        pin = re.search(r"--pin (\S+)", command)[1]
        words = [BINARY, "agent", "--to", url, "--key", key["key"], "--pin"]
        check("64 hexadecimal" in subprocess.run([*words, "x"], capture_output=True, text=True).stderr, "invalid pin")
        with subprocess.Popen([*words, "sha256:" + 64 * "0"], stderr=subprocess.PIPE, text=True) as wrong:
            try:
                check(any("is not in agent.server_pins" in line for line in wrong.stderr), "a wrong pin is accepted")
            finally:
                wrong.kill()
        buffering = Server("--to", url, "--key", key["key"], "--pin", pin, "--set", "host.instance=full")
        buffering.command = "agent"
        stack.enter_context(buffering)
        until("its metrics arrive", lambda: server.query('node_load1{instance="full"}'), 60)

        # The agent's CA file must not hide the system's CAs from its monitors.
        public = make_certificate(stack.enter_context(tempfile.TemporaryDirectory()))
        port = stack.enter_context(serving(Site, public))
        os.environ["SSL_CERT_FILE"] = public[0]
        stack.callback(os.environ.pop, "SSL_CERT_FILE")
        private = make_certificate(stack.enter_context(tempfile.TemporaryDirectory()))
        unknown = make_certificate(stack.enter_context(tempfile.TemporaryDirectory()))
        ports = [port, *(stack.enter_context(serving(Site, files)) for files in (private, unknown))]
        pins = f"sha256:{64 * '0'},{pin}"
        stack.enter_context(plain_agent(url, key, "edge", "--monitors", "--pin", pins, "--ca-file", private[0]))
        targets = [f"10.99.1.1:{number}" for number in ports] + [f"127.0.0.1:{port}", f"127.0.0.2:{server.port}"]
        cases = zip(("up", "up", "down", "down", "down"), targets)
        expect_states(server, [(state, {"target": target, "locations": ["edge"]}) for state, target in cases])
        check(sorted(agents(server)) == ["edge", "full"], agents(server))


def test_the_generated_command_pins_every_node_of_a_self_signed_cluster():
    with Cluster(3, *FAST, "--tls-certificate", "self-signed") as cluster:
        leader = cluster.leader()
        key = new_key(leader, "ingest")
        command = lambda: leader.request("GET", f"{AGENTS}/install?url=https://b", headers=leader.admin())[1].decode()
        complete = until("all nodes respond", lambda: re.match(r"BELFRY_KEY.* --pin (\S+)", command()))
        for node in cluster.nodes:
            with plain_agent(f"https://127.0.0.1:{node.port}", key, f"edge{node.port}", "--pin", complete[1]):
                until("the agent accepts this node", lambda: f"edge{node.port}" in agents(leader), 60)
        next(node for node in cluster.nodes if node is not leader).kill()
        until("the warning", lambda: command().startswith("# --pin lacks 1 of the cluster nodes"))


def test_an_agent_stops_its_monitors_when_its_key_is_revoked():
    with Server(*FAST) as server, socket.create_server(("127.0.0.1", 0)) as target:
        key = new_key(server, "ingest")
        url = f"http://127.0.0.1:{target.getsockname()[1]}"
        monitor = {"name": "hanging", "type": "http", "target": url, "timeout_ms": 60_000, "locations": ["edge"]}
        call(server, "POST", MONITORS, monitor, 201)
        with plain_agent(f"http://127.0.0.1:{server.port}", key, "edge", "--monitors") as agent:
            target.settimeout(60)
            with target.accept()[0] as connection:
                call(server, "DELETE", "/api/v1/belfry/keys/" + key["id"], want=204)
                connection.settimeout(45)  # less than the check's own timeout
                while connection.recv(4096):
                    pass
            check(agent.poll() is None, "the agent exited instead of canceling its check")


@in_namespace
def test_the_registry_shows_that_a_proxy_blocks_the_script_channel():
    class Proxy(http.server.BaseHTTPRequestHandler):
        def do_POST(self):
            body = self.rfile.read(int(self.headers["Content-Length"] or 0))
            headers = {name: value for name, value in self.headers.items() if name.lower() != "upgrade"}
            url = f"http://127.0.0.1:{server.port}{self.path}"
            try:
                response = urllib.request.urlopen(urllib.request.Request(url, body, headers, method=self.command))
            except urllib.error.HTTPError as error:
                response = error
            self.send_response(response.status)
            self.end_headers()
            self.wfile.write(response.read())

        do_GET, log_message = do_POST, Site.log_message

    with Server(*FAST) as server, serving(Proxy) as port:
        with CaptureAgent(f"http://127.0.0.1:{port}", new_key(server, "ingest"), "edge"):
            until("the error", lambda: "WebSocket" in agents(server).get("edge", {}).get("problem", ""), 60)
