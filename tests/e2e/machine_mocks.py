"""Stand-ins for a host's systemd, container engine, smartctl and sysfs, each below a directory of the test."""
import collections
import contextlib
import hashlib
import http.server
import json
import os
import re
import socketserver
import struct
import threading
import time
import urllib.parse


def write_tree(root, files):
    for name, text in files.items():
        path = f"{root}/{name}"
        os.makedirs(os.path.dirname(path), exist_ok=True)
        with open(path + ".new", "w") as file:
            file.write(f"{text}\n")
        os.replace(path + ".new", path)


def mdstat(members="sdb1[1] sda1[0]", active=2):
    return f"Personalities : [raid1]\nmd0 : active raid1 {members}\n      1046528 blocks super 1.2 [2/{active}] [U{'_U'[active - 1]}]\n\nunused devices: <none>"


class Smartctl:
    def __init__(self, root):
        self.root, self.path, self.names = root, root + "/smartctl", set()
        script = (
            f'#!/bin/sh\necho "$@" >>{root}/smart/calls\nfor last; do :; done\ncat {root}/smart/${{last##*/}}\nexit 8'
        )
        write_tree(root, {"smartctl": script})
        os.chmod(self.path, 0o755)

    def disk(self, name, passed=True, celsius=35, pending=0, used=1):
        report = {
            "model_name": "Acme 4T",
            "serial_number": "S-" + name,
            "smart_status": {"passed": passed},
            "temperature": {"current": celsius},
        }
        if name.startswith("nvme"):
            report["nvme_smart_health_information_log"] = {"percentage_used": used, "media_errors": 0}
        else:
            report["ata_smart_attributes"] = {
                "table": [{"id": 197, "name": "Current_Pending_Sector", "raw": {"value": pending}}]
            }
        self.report(name, report)

    def report(self, name, report):
        self.names.add(name)
        scan = {"devices": [{"name": "/dev/" + one, "type": "scsi"} for one in self.names]}
        write_tree(self.root, {"smart/" + name: json.dumps(report), "smart/--scan": json.dumps(scan)})


class UnixServer(socketserver.ThreadingUnixStreamServer):
    daemon_threads, request_queue_size = True, 128

    def __init__(self, path):
        os.makedirs(os.path.dirname(path), exist_ok=True)
        super().__init__(path, self.Handler)
        threading.Thread(target=self.serve_forever, daemon=True).start()

    def handle_error(self, *_):
        pass


def marshal(out, types, *values):
    """Appends D-Bus values to the bytearray, at the alignment of a struct."""
    out += bytes(-len(out) % 8)
    for kind, value in zip(types, values):
        if kind == "y":
            out.append(value)
        elif kind == "g":
            out += bytes([len(value)]) + value.encode() + b"\0"
        else:
            out += bytes(-len(out) % 4) + struct.pack("<I", value if kind in "ui" else len(value))
            out += b"" if kind in "ui" else value.encode() + b"\0"
    return out


def dbus_message(kind, fields, body=b""):
    header = bytearray()
    for code, field_type, value in fields:
        marshal(header, "yg" + field_type, code, field_type, value)
    return struct.pack("<cBBBIII", b"l", kind, 0, 1, len(body), 1, len(header)) + marshal(header, "") + body


class Systemd(UnixServer):
    """Both the system bus and systemd. `units` has the state of each unit."""

    class Handler(socketserver.StreamRequestHandler):
        def handle(self):
            self.rfile.readline()
            self.wfile.write(b"OK " + b"0" * 32 + b"\r\n")
            self.rfile.readline()
            self.server.answer_calls(self.rfile, self.wfile.write)

    def __init__(self, root, units):
        self.units, self.restarts, self.hangs = units, collections.Counter(), False
        os.makedirs(root + "/run/systemd/system")
        super().__init__(root + "/run/dbus/system_bus_socket")

    def answer_calls(self, stream, send):
        while head := stream.read(16):
            body_bytes, serial, field_bytes = struct.unpack("<III", head[4:])
            call = stream.read(field_bytes + -field_bytes % 8 + body_bytes).decode("latin1")
            if head[1] == 1 and not self.hangs:
                signature, body = self.reply(call)
                sender = [(6, "s", name) for name in re.findall(r":1\.\d+", call)]
                send(dbus_message(2, [(5, "u", serial), (8, "g", signature), *sender], body))

    def reply(self, call):
        if "Hello" in call:
            return "s", marshal(bytearray(), "s", ":1.1")
        if "ListUnits" in call:
            rows = bytearray()
            for name, state in list(self.units.items()):
                marshal(
                    rows, "ssssssouso", name, "", "loaded", state, "", "", "/unit/" + name.encode().hex(), 0, "", "/"
                )
            return "a(ssssssouso)", struct.pack("<II", len(rows), 0) + rows
        unit = bytes.fromhex(re.search("/unit/([0-9a-f]+)", call)[1]).decode()
        properties = {"NRestarts": ("u", self.restarts[unit]), "Result": ("s", "exit-code"), "ExecMainStatus": ("i", 3)}
        kind, value = properties[call.split("\0")[-2]]
        return "v", marshal(bytearray(), "g" + kind, kind, value)


def rfc3339(ns):
    return time.strftime("%Y-%m-%dT%H:%M:%S", time.gmtime(ns // 10**9)) + f".{ns % 10**9:09}Z"


class Engine(UnixServer):
    """The Docker Engine API. It accepts only its own version."""

    STATS = {
        "cpu_stats": {"cpu_usage": {"total_usage": 7e9}},
        "memory_stats": {"usage": 50e6, "stats": {"total_inactive_file": 10e6}},
        "networks": {"eth0": {"rx_bytes": 11, "tx_bytes": 12}},
    }

    class Handler(http.server.BaseHTTPRequestHandler):
        protocol_version = "HTTP/1.1"

        def log_message(self, *_):
            pass

        def respond(self, status, chunks):
            self.send_response(status)
            self.send_header("Transfer-Encoding", "chunked")
            self.end_headers()
            for chunk in [json.dumps(chunks).encode()] if isinstance(chunks, (dict, list)) else chunks:
                self.wfile.write(b"%x\r\n%s\r\n" % (len(chunk), chunk))
            self.wfile.write(b"0\r\n\r\n")

        def do_GET(self):
            url = urllib.parse.urlsplit(self.path)
            self.respond(*self.server.route(url.path.split("/")[1:], dict(urllib.parse.parse_qsl(url.query))))

    def __init__(self, path, version="1.41", now=time.time):
        self.version, self.now, self.log_error = version, now, None
        self.containers, self.logs, self.events, self.changed = (
            {},
            collections.defaultdict(list),
            [],
            threading.Condition(),
        )
        super().__init__(path)

    def route(self, path, query):
        if path == ["version"]:
            return 200, {"ApiVersion": self.version, "MinAPIVersion": self.version}
        if path[0] != "v" + self.version:
            return 400, {"message": "unsupported client version"}
        if path[1] == "events":
            return 200, self.follow(self.events, query, lambda: True)
        if path[2] == "json":
            return 200, [{"Id": key, "Labels": one["Config"]["Labels"]} for key, one in list(self.containers.items())]
        if not (container := self.containers.get(path[2])):
            return 404, {"message": "No such container"}
        if path[3] != "logs":
            return 200, container if path[3] == "json" else self.STATS
        if self.log_error:
            return 500, {"message": self.log_error}
        return 200, self.follow(
            self.logs[path[2]], query, lambda: query["follow"] == "1" and container["State"]["Status"] == "running"
        )

    def follow(self, entries, query, goes_on):
        sent = 0
        while goes_on() or sent < len(entries):
            with self.changed:
                self.changed.wait_for(lambda: sent < len(entries) or not goes_on())
                new, sent = entries[sent:], len(entries)
            if chunk := b"".join(data for at, data in new if at >= float(query["since"])):
                yield chunk

    @contextlib.contextmanager
    def change(self):
        with self.changed:
            yield self.now()
            self.changed.notify_all()

    def run(self, name, driver="json-file", **config):
        key = hashlib.sha256(name.encode()).hexdigest()
        with self.change() as now:
            self.containers[key] = {
                "Id": key,
                "Name": "/" + name,
                "RestartCount": 0,
                "State": {
                    "Status": "running",
                    "Pid": 4000 + len(self.containers),
                    "StartedAt": rfc3339(int(now * 1e9)),
                    "FinishedAt": "0001-01-01T00:00:00Z",
                },
                "Config": {"Image": name + ":1", "Labels": {}, **config},
                "HostConfig": {"LogConfig": {"Type": driver}, "Memory": 256 << 20},
            }
            self.events.append((now, b'{"Type":"container","Action":"start"}\n'))
        return self.containers[key]

    def exit(self, container, code, oom=False):
        with self.change() as now:
            container["State"].update(Status="exited", ExitCode=code, OOMKilled=oom, FinishedAt=rfc3339(int(now * 1e9)))

    def print(self, container, text, stream=1):
        with self.change() as now:
            for line in text.splitlines(keepends=True):
                message = f"{rfc3339(int(now * 1e9))} {line}".encode()
                header = b"" if container["Config"].get("Tty") else struct.pack(">B3xI", stream, len(message))
                self.logs[container["Id"]].append((now, header + message))
