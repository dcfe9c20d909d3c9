"""Who calls whom, behind NAT and when a process stops."""
import os
import pathlib
import shutil
import subprocess
import sys
import tempfile

from capture_rig import CaptureServer, both_sides, check_same, edges, in_namespace, output_of, program
from capture_test import URL, curl, shop
from harness import BINARY, Server, check, until

NAT = """table ip nat {
  chain out { type nat hook output priority -100; tcp dport 81 dnat to 127.0.0.1:8080; udp dport 54 dnat to 127.0.0.1:53; }
  chain post { type nat hook postrouting priority 100; ct status dnat snat to 127.0.0.9 fully-random; }
}"""
RESOLVER = """
import socket
udp = socket.socket(type=socket.SOCK_DGRAM)
udp.bind(("", 53))
ready = socket.create_server(("", 53))
while True:
    query, peer = udp.recvfrom(512)
    udp.sendto(query[:2] + bytes([0x81, 0x80]) + query[4:], peer)
"""
LATE_SERVER = """
import socket
listener = socket.create_server(("", 8080))
while True:
    with listener.accept()[0] as client:
        if client.makefile().read():  # until the client gives up
            client.send(b"HTTP/1.1 204 OK\\r\\n\\r\\n")
"""


def calls(server, metric="request_total"):
    """By client, without the test's own requests."""
    found = server.query(f'sum by (client) (traces_service_graph_{metric}{{virtual_node!="server"}})')
    return {series["metric"]["client"]: int(series["value"][1]) for series in found}


@in_namespace
def test_a_request_through_nat_is_one_call_between_its_two_processes():
    subprocess.run(["nft", "-f", "-"], input=NAT, text=True, check=True)
    with CaptureServer() as server, shop(), program(53, sys.executable, "-c", RESOLVER):
        for _ in range(10):
            curl("http://127.0.0.2:81/nat/[1-2]")
        output_of("dig", "@127.0.0.2", "-p", "54", *(f"n{n}.test" for n in range(20)))
        for table, where in (("dns_events", "True"), ("http_events", "px.contains(df.req_path, '/nat/')")):
            clients, servers = both_sides(server, table, 20, where)
            check({row["remote_addr"] for row in servers} == {"127.0.0.9"}, "the addresses are translated")
            for own, other in ((clients, servers), (servers, clients)):
                check_same([row["remote_upid"] for row in own], [row["upid"] for row in other])
        check_same(edges(server), [(clients[0]["service"], servers[0]["service"], "HTTP", 20)])
        check(len(server.pxl(name="http_data", args={"path": "/nat/"})["http_data"]) == 20, "each request once")
        until("the calls are counted", lambda: sum(calls(server).values()) >= 40)
        check(sum(calls(server).values()) == 40 and "user" not in calls(server), calls(server))


@in_namespace
def test_refused_calls_fail_and_a_shutdown_keeps_the_last_counts():
    with CaptureServer() as server:
        with shop():
            curl(f"{URL}/[1-3]")
        curl(f"{URL}/[1-2]")
        until("the failures", lambda: len(server.rows("connect_failures", "df.program == 'curl'")) == 2)
        server.stop()
        server.start()
        counts = [sum(calls(server, metric).values()) for metric in ("request_total", "request_failed_total")]
        check(counts == [5, 2], counts)


@in_namespace
def test_commands_fail_if_capture_is_denied_or_an_argument_is_invalid():
    server = Server("--capture", "--set", "capture.scope=netns")
    server.launcher = ["setpriv", "--bounding-set=-bpf,-perfmon,-sys_admin", BINARY]
    with server:
        for words, more, text in (
            (["status"], [], "sockets are not traced"),
            (["px", "run", "http_data"], ["--", "--side", "sever"], "must be one of: auto"),
        ):
            done = subprocess.run([BINARY, *words, "--data", server.data, *more], capture_output=True, text=True)
            check(done.returncode != 0 and text in done.stdout + done.stderr, done)


@in_namespace
def test_a_timeout_is_one_failed_request_although_the_server_responds_later():
    with CaptureServer() as server, program(8080, sys.executable, "-c", LATE_SERVER):
        curl("--max-time", "0.3", f"{URL}/late")
        clients, servers = both_sides(server, "http_events", 1, "df.req_path == '/late'")
        both = f"{clients[0]['service']}, {servers[0]['service']}"
        for service in "", both:
            rows = server.pxl(name="http_data", args={"path": "/late", "service": service})["http_data"]
            check_same([(row["service"], row["resp_status"]) for row in rows], [(servers[0]["service"], 0)])


@in_namespace
def test_the_suggested_command_enables_capture_and_keeps_the_owner_of_the_data():
    nobody = 65534
    with tempfile.TemporaryDirectory() as directory:
        os.chown(directory, nobody, nobody)
        binary, data = shutil.copy(BINARY, directory), os.path.join(directory, "data")
        plain = Server("--set", "capture.scope=netns", data=data)
        plain.launcher = ["setpriv", f"--reuid={nobody}", f"--regid={nobody}", "--clear-groups", binary]
        plain.env = {"PATH": os.environ["PATH"]}
        with plain:
            words = CaptureServer.capture_status(plain)["enable_command"].split()
        check(words[-1].startswith("capture.scope="), f"the command is incomplete: {words}")
        with CaptureServer():  # skips the test where capture is denied
            pass
        privileged = Server("--capture", "--set", "capture.scope=netns", data=data)
        privileged.launcher = [*words[1 : words.index("belfry")], binary]
        with privileged:
            probes = until("the probes are reported", lambda: CaptureServer.capture_status(privileged)["probes"])
            check(probes[0]["active"], probes)
        owners = {path.stat().st_uid for path in pathlib.Path(data).rglob("*")}
        check(owners == {nobody}, owners)

        for segment in pathlib.Path(data).rglob("*.seg"):
            os.chown(segment, 0, 0)
        command = [*plain.launcher, "serve", "--data", data, "--listen", "127.0.0.1:0"]
        done = subprocess.run(command, env=plain.env, capture_output=True, text=True, timeout=60)
        check(done.returncode == 2 and "chown -R" in done.stderr, done)
