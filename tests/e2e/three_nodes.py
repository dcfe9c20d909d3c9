#!/usr/bin/env python3
"""Stands in for the program, so that every test can run against a cluster: `serve` starts three nodes, and each request at the
address that was asked for goes to another one. Other commands ask any of them. The first node has the data directory itself.

    python3 tests/e2e/run.py --any-node product_test
    BELFRY_PROGRAM=build/release/belfry BELFRY=tests/e2e/three_nodes.py node tests/browser/run.mjs
"""
import asyncio
import ctypes
import itertools
import json
import os
import random
import re
import signal
import subprocess
import sys
import time
import urllib.request

from ports import free_ports

PROGRAM = os.path.abspath(os.environ.get("BELFRY_PROGRAM", "build/release/belfry"))
COUNT = 3
HEAD_BYTES_MAX = 1 << 20
START_S = 60
# Each node reads its own machine: the second and the third are on that of the first.
NOT_HERE = {"BELFRY_FILES__PATHS": "", "BELFRY_JOURNALD__COMMAND": "", "BELFRY_HOST__ENABLED": "false"}
OUTPUT_S = 0.05
UNSENT_S = 1
NODES = "/api/v1/belfry/nodes"


def option(words, name, default=None):
    """Takes `name VALUE` or `name=VALUE` out of the words."""
    for i, word in enumerate(words):
        if word == name:
            value = words[i + 1]
            del words[i : i + 2]
            return value
        if word.startswith(name + "="):
            del words[i]
            return word[len(name) + 1 :]
    return default


def die_with_me():
    ctypes.CDLL(None).prctl(1, signal.SIGKILL)  # PR_SET_PDEATHSIG


def others_of(data):
    """What this program keeps: the directories of the other nodes, ports, outputs."""
    return os.path.join(data, "other-nodes")


def directory_of(data, i):
    return data if i == 0 else os.path.join(others_of(data), str(i + 1))


def door_path(data):
    """Has the address where requests come in."""
    return os.path.join(others_of(data), "address")


class Nodes:
    """Below one data directory, at the same ports for ever."""

    def __init__(self, data, flags):
        self.data, self.flags, self.processes = data, flags, []
        self.read_bytes = [0] * COUNT
        known = os.path.join(others_of(data), "ports.json")
        self.is_new = not os.path.exists(known)
        if self.is_new:
            os.makedirs(data, mode=0o700, exist_ok=True)
            os.makedirs(others_of(data), mode=0o700, exist_ok=True)
            self.ports = free_ports(COUNT)
            with open(known, "w") as f:
                json.dump(self.ports, f)
        else:
            with open(known) as f:
                self.ports = json.load(f)

    def start(self):
        """Returns when requests at any node are answered."""
        for i, port in enumerate(self.ports):
            words = [PROGRAM, "serve", *self.flags, "--data", directory_of(self.data, i)]
            words += [
                "--listen",
                f"127.0.0.1:{port}",
                "--cluster-secret-file",
                os.path.join(others_of(self.data), "secret"),
            ]
            if i:
                words += ["--join", f"127.0.0.1:{self.ports[0]}"]
            with open(self.output_path(i), "wb") as out:
                env = {**os.environ, **(NOT_HERE if i else {})}
                self.processes.append(subprocess.Popen(words, stdout=out, stderr=out, env=env, preexec_fn=die_with_me))
            if self.is_new and i == 0:
                self.wait(self.is_ready, 0)
        for is_done in (self.is_ready, self.knows_the_leader, self.is_whole):
            for i in range(COUNT):
                self.wait(is_done, i)

    def wait(self, is_done, i):
        until = time.monotonic() + START_S
        while not is_done(i):
            ended = [p.poll() for p in self.processes if p.poll() is not None]
            if ended or time.monotonic() > until:
                print("".join(self.new_output(k) for k in range(COUNT)), flush=True)
                sys.exit(abs(ended[0]) if ended else "the nodes did not start in time")
            time.sleep(0.02)

    def ask(self, i, path, **headers):
        """The body of a good answer, or nothing."""
        request = urllib.request.Request(f"http://127.0.0.1:{self.ports[i]}{path}", headers=headers)
        try:
            return urllib.request.urlopen(request, timeout=5).read()
        except OSError:
            return b""

    def ask_as_owner(self, i, path):
        return self.ask(i, path, Authorization="Bearer " + self.key(i).decode())

    def is_ready(self, i):
        return bool(self.ask(i, "/-/ready"))

    def knows_the_leader(self, i):
        return bool(self.ask_as_owner(i, "/api/v1/belfry/demo"))  # the leader answers that

    def is_whole(self, i):
        """All vote: from then on a node that is killed and started again goes on with its own stores."""
        return json.loads(self.ask_as_owner(i, NODES) or "{}").get("voters_there") == COUNT

    def output_path(self, i):
        return os.path.join(others_of(self.data), f"{i + 1}.txt")

    def new_output(self, i):
        """Whole lines since the last call."""
        if not os.path.exists(self.output_path(i)):
            return ""
        with open(self.output_path(i), "rb") as f:
            f.seek(self.read_bytes[i])
            raw = f.read()
        raw = raw[: raw.rfind(b"\n") + 1]
        self.read_bytes[i] += len(raw)
        return raw.decode("utf-8", "replace")

    def key(self, i):
        """What a node accepts from the owner of its data directory."""
        with open(os.path.join(directory_of(self.data, i), "server.json")) as f:
            return json.load(f)["key"].encode()

    def signal(self, number):
        for process in reversed(self.processes):
            process.send_signal(number)

    def leads(self, i):
        report = json.loads(self.ask_as_owner(i, NODES) or "{}")
        return report and report["self"] == report["leader"]

    def stop(self):
        """The one that leads first: what it has yet to write needs the others."""
        codes = []
        for leader in [self.processes[i] for i in range(COUNT) if self.leads(i)]:
            leader.terminate()
            codes.append(leader.wait())
            self.processes.remove(leader)
        self.signal(signal.SIGTERM)
        return max(abs(code) for code in codes + [process.wait() for process in self.processes])


class Door:
    """Gives each request to the next node. What is no plain HTTP/1 goes to one node as it comes."""

    def __init__(self, nodes):
        self.nodes, self.turn = nodes, itertools.count()

    async def serve(self, reader, writer):
        links = {}
        try:
            while await self.one(reader, writer, links):
                pass
        except (OSError, EOFError, asyncio.LimitOverrunError) as error:
            print(f"a request ended with its connection: {error!r}", flush=True)
        finally:
            for _, link in links.values():
                link.close()
            writer.close()

    async def one(self, reader, writer, links):
        """One request and its answer; false: the connection has ended."""
        first = await reader.read(1)
        if not first:
            return False
        place = next(self.turn) % COUNT
        if not first.isalpha():
            return await self.tunnel(first, reader, writer, place)
        head = first + await reader.readuntil(b"\n")
        if not re.match(rb"[A-Z]+ \S+ HTTP/1\.[01]\r?\n", head) or head.startswith(b"PRI "):
            return await self.tunnel(head, reader, writer, place)
        while not head.endswith((b"\r\n\r\n", b"\n\n")):
            head += await reader.readuntil(b"\n")
        if head.startswith(b"GET /metrics ") and b"text/html" not in head:  # else it is the page
            return await self.all_metrics(head, writer)
        if place not in links or links[place][0].at_eof():  # a node ends connections that are idle
            links[place] = await self.connect(place)
        back, to = links[place]
        to.write(self.head_for(place, head))
        sending = asyncio.create_task(self.pass_body(head, reader, to))
        goes_on = await self.pass_answer(head.split(b" ", 1)[0], back, writer, reader, to, sending)
        _, unsent = await asyncio.wait({sending}, timeout=UNSENT_S)
        for task in unsent:  # answered before the body was read
            task.cancel()
        return goes_on and not unsent

    def head_for(self, place, head):
        """Tests read the owner's key in the directory of the first node."""
        return head.replace(self.nodes.key(0), self.nodes.key(place)) if b"uthorization:" in head else head

    def connect(self, place):
        return asyncio.open_connection("127.0.0.1", self.nodes.ports[place], limit=HEAD_BYTES_MAX)

    async def all_metrics(self, head, writer):
        """Each node counts what it does itself; whoever sums up the lines has what one server would count."""
        body = b""
        for place in range(COUNT):
            back, to = await self.connect(place)
            to.write(self.head_for(place, head).replace(b"\r\n", b"\r\nConnection: close\r\n", 1))
            answer = await back.readuntil(b"\r\n\r\n")
            length = re.search(rb"(?i)\ncontent-length: *(\d+)", answer)
            body += await back.readexactly(int(length[1]))
            to.close()
        writer.write(re.sub(rb"(?i)\ncontent-length: *\d+", b"\nContent-Length: %d" % len(body), answer) + body)
        await writer.drain()
        return False

    async def pass_answer(self, method, back, writer, reader, to, sending):
        while True:
            answer = await back.readuntil(b"\r\n\r\n")
            writer.write(answer)
            status = int(answer.split(b" ", 2)[1])
            if status == 101:
                sending.cancel()
                await self.pump(reader, writer, back, to)
                return False
            if status >= 200:
                break
        has_body = method != b"HEAD" and status not in (204, 304)
        if has_body and not await self.pass_body(answer, back, writer, to_the_end=True):
            return False
        await writer.drain()
        return not re.search(rb"(?i)\r\nconnection: *close", answer)

    @staticmethod
    async def pass_body(head, reader, writer, to_the_end=False):
        """False: it ended with the connection."""
        if re.search(rb"(?i)\ntransfer-encoding:[^\n]*chunked", head):
            while True:
                line = await reader.readuntil(b"\n")
                size = int(line.split(b";")[0], 16)
                writer.write(line + (await reader.readexactly(size + 2) if size else b""))
                await writer.drain()
                if size == 0:
                    break
            while (line := await reader.readuntil(b"\n")) not in (b"\r\n", b"\n"):
                writer.write(line)
            writer.write(line)
            return True
        length = re.search(rb"(?i)\ncontent-length: *(\d+)", head)
        left = int(length[1]) if length else -1 if to_the_end else 0
        while left != 0:
            part = await reader.read(min(left, 1 << 16) if left > 0 else 1 << 16)
            if not part:
                return False
            writer.write(part)
            await writer.drain()
            left -= len(part) if left > 0 else 0
        return True

    async def tunnel(self, first, reader, writer, place):
        back, to = await self.connect(place)
        to.write(first)
        await self.pump(reader, writer, back, to)
        return False

    @staticmethod
    async def pump(reader, writer, back, to):
        async def copy(source, target):
            while part := await source.read(1 << 16):
                target.write(part)
                await target.drain()
            if target.can_write_eof():
                target.write_eof()

        await asyncio.gather(copy(reader, to), copy(back, writer), return_exceptions=True)
        to.close()


async def answer(nodes, listen):
    """Until a signal to stop."""
    host, port = listen.rsplit(":", 1)
    server = await asyncio.start_server(Door(nodes).serve, host or "127.0.0.1", int(port), limit=HEAD_BYTES_MAX)
    address = "{}:{}".format(*server.sockets[0].getsockname())
    with open(door_path(nodes.data), "w") as f:
        f.write(address)
    stopped = asyncio.Event()
    loop = asyncio.get_running_loop()
    for number in (signal.SIGTERM, signal.SIGINT):
        loop.add_signal_handler(number, stopped.set)
    loop.add_signal_handler(signal.SIGHUP, nodes.signal, signal.SIGHUP)
    while not stopped.is_set():
        for i in range(COUNT):
            if text := nodes.new_output(i):
                print(text.replace(f"127.0.0.1:{nodes.ports[i]}", address), end="", flush=True)
        try:
            await asyncio.wait_for(stopped.wait(), OUTPUT_S)
        except asyncio.TimeoutError:
            pass


def run_command(words):
    """At any node that runs; a link that it gives goes to the address of this program."""
    data = option(words, "--data")
    if not data:
        os.execv(PROGRAM, [PROGRAM, *words])
    places = [directory_of(data, i) for i in range(COUNT)]
    place = random.choice([p for p in places if os.path.exists(os.path.join(p, "server.json"))] or [data])
    command = [PROGRAM, *words, "--data", place]
    if words[0] != "open" or not os.path.exists(door_path(data)):
        os.execv(PROGRAM, command)
    done = subprocess.run(command, stdout=subprocess.PIPE, text=True)
    with open(door_path(data)) as f:
        print(re.sub(r"127\.0\.0\.1:\d+", f.read(), done.stdout), end="")
    return done.returncode


def main():
    words = sys.argv[1:]
    if words and words[0] not in ("serve", "--data", "--listen", "--set"):
        return run_command(words)
    flags = words[1:] if words and words[0] == "serve" else words
    data, listen = option(flags, "--data", "./belfry-data"), option(flags, "--listen", "127.0.0.1:2353")
    nodes = Nodes(data, flags)
    nodes.start()
    asyncio.run(answer(nodes, listen))
    return nodes.stop()


if __name__ == "__main__":
    sys.exit(main())
