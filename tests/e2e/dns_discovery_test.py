"""DNS service discovery against a name server in the test's own network namespace (as root)."""
import json
import pathlib
import socket
import socketserver
import struct
import subprocess
import tempfile
import threading

from alarms_test import QUIET, call
from harness import Server, check, until
from s3_seaweedfs import enter_namespaces

A, NS, MX, AAAA, SRV = 1, 2, 15, 28, 33
RESPONSE, TRUNCATED, SERVFAIL, NXDOMAIN = 0x8180, 0x200, 2, 3
SILENT = None


def wire(name):
    return b"".join(bytes([len(label)]) + label.encode() for label in name.split(".")) + b"\0"


def serve_zone(zone):
    """`zone` maps (name, type) to a list of record data, an error code or SILENT."""

    def respond(query, bytes_max):
        question = query[12 : query.index(0, 12) + 5]
        kind = question[-3]
        found = {(wire(name), k): data for (name, k), data in zone.items()}.get((question[:-4].lower(), kind), NXDOMAIN)
        if found is SILENT:
            return b""
        flags, records = (found, []) if isinstance(found, int) else (0, found)
        answers = [struct.pack(">HHHIH", 0xC00C, kind, 1, 0, len(data)) + data for data in records]
        if sum(map(len, answers)) > bytes_max:
            flags, answers = TRUNCATED, []
        return query[:2] + struct.pack(">5H", RESPONSE | flags, 1, len(answers), 0, 0) + question + b"".join(answers)

    class Udp(socketserver.BaseRequestHandler):
        def handle(self):
            if response := respond(self.request[0], 400):
                self.request[1].sendto(response, self.client_address)

    class Tcp(socketserver.StreamRequestHandler):
        def handle(self):
            while size := self.rfile.read(2):
                response = respond(self.rfile.read(int.from_bytes(size, "big")), 60_000)
                self.wfile.write(struct.pack(">H", len(response)) + response)

    for server, handler in ((socketserver.UDPServer, Udp), (socketserver.TCPServer, Tcp)):
        threading.Thread(target=server(("127.0.0.1", 53), handler).serve_forever, daemon=True).start()


def test_targets_follow_dns_records_and_outlast_a_failing_name_server():
    enter_namespaces()
    subprocess.run(["ip", "link", "set", "lo", "up"], check=True)
    zone = {
        ("_metrics._tcp.shop.test", SRV): [struct.pack(">3H", 0, 0, 9100) + wire("web.shop.test")],
        ("many.shop.test", A): [bytes([127, 0, 1, n]) for n in range(1, 61)],  # needs TCP
        ("dead.shop.test", A): SILENT,
        ("shop.test", AAAA): [socket.inet_pton(socket.AF_INET6, "::1")],
        ("shop.test", MX): [b"\0\1" + wire("mail.shop.test")],
        ("shop.test", NS): [wire("ns.shop.test")],
    }
    serve_zone(zone)
    sources = {kind: {"names": ["shop.test."], "type": kind, "port": 9} for kind in ("aaaa", "MX", "NS")}
    sources["A"] = {"names": ["dead", "many"], "type": "A", "port": 9}
    sources["SRV"] = {"names": ["_metrics._tcp"], "refresh_interval": "1s"}
    jobs = [{"job_name": job, "dns_sd_configs": [source]} for job, source in sources.items()]
    with tempfile.TemporaryDirectory() as directory:
        config, resolv_conf = pathlib.Path(directory, "prometheus.yml"), pathlib.Path(directory, "resolv.conf")
        config.write_text(json.dumps({"scrape_configs": jobs}))
        resolv_conf.write_text("nameserver 127.0.0.1\nsearch other.test shop.test\n")
        subprocess.run(["mount", "--bind", resolv_conf, "/etc/resolv.conf"], check=True)
        with Server("--set", f"scrape.config_file={config}", *QUIET) as server:

            def targets(job):
                found = server.api("targets", scrapePool=job)["activeTargets"]
                return {target["labels"]["instance"]: target["discoveredLabels"] for target in found}

            def error():
                return next(
                    p["error"] for p in call(server, "GET", "/api/v1/belfry/scrape")["pools"] if p["name"] == "SRV"
                )

            until("a dead name delays no other", lambda: len(targets("A")) == 60)
            for job, address in (("aaaa", "[::1]:9"), ("MX", "mail.shop.test:9"), ("NS", "ns.shop.test:9")):
                until(address, lambda: list(targets(job)) == [address])
            labels = until("the SRV target", lambda: targets("SRV").get("web.shop.test:9100"))
            meta = [labels[f"__meta_dns_{name}"] for name in ("name", "srv_record_target", "srv_record_port")]
            check(meta == ["_metrics._tcp", "web.shop.test.", "9100"], labels)

            zone["_metrics._tcp.shop.test", SRV] = SERVFAIL
            check("_metrics._tcp" in until("the failure is reported", error), "the error names the query")
            check(len(targets("SRV")) == 1, "a failed lookup keeps its targets")
            zone["_metrics._tcp.shop.test", SRV] = NXDOMAIN
            until("a deleted name loses its targets", lambda: not targets("SRV") and not error())
