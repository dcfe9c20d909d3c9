"""One server with 1,000 simulated agents over TLS, and the footprint of real agents without capture.

    BELFRY=build/release/belfry python3 tests/bench/fleet.py [AGENTS]

A simulated agent sends real heartbeats and keeps a real channel. It responds to each script with 100 prepared groups, so the figures
include no scanning.
"""
import asyncio
import base64
import json
import os
import resource
import ssl
import statistics
import struct
import sys
import time
import types
import uuid

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "e2e"))
from fleet_rig import AGENTS, agents, new_key, plain_agent, run_script  # noqa: E402
from harness import Server, check, varint  # noqa: E402

GROUPS, IDLE_S, QUERIES = 100, 45, 9
SCRIPT = "df = px.DataFrame('http_events').groupby('req_path').agg(n=('latency', px.count))"
TLS = ssl._create_unverified_context()


def sized(content):
    return varint(len(content)) + content


def frame(tag, content):
    """With one uncompressed zstd block."""
    header = b"\x28\xb5\x2f\xfd\xa0" + struct.pack("<I", len(content)) + struct.pack("<I", len(content) << 3 | 1)[:3]
    return varint(tag) + sized(header + content)


def prepared_response():
    keys = b"".join(sized(b"/route/%d" % group) for group in range(GROUPS))
    batch = varint(GROUPS) + b"\0" + keys + b"\0" + sized(struct.pack("<q", 1)) * GROUPS
    return frame(0, sized(batch)) + frame(2**32 - 1, b"\0" * 6)


async def send_request(port, connection, head, body=b""):
    reader, writer = connection
    writer.write(f"{head}Host: 127.0.0.1:{port}\r\nContent-Length: {len(body)}\r\n\r\n".encode() + body)
    response = await reader.readuntil(b"\r\n\r\n")
    check(response[9:12] in (b"200", b"101"), response)
    if response[9:12] == b"200":
        await reader.readexactly(int(response.lower().split(b"content-length:")[1].split()[0]))


async def serve_channel(connection):
    reader, writer = connection
    response = prepared_response()

    def send(opcode, payload):
        size = bytes([0x80 | len(payload)]) if len(payload) < 126 else b"\xfe" + struct.pack(">H", len(payload))
        writer.write(bytes([0x80 | opcode]) + size + b"\0\0\0\0" + payload)

    while True:
        opcode, size = await reader.readexactly(2)
        payload = await reader.readexactly(size if size < 126 else struct.unpack(">H", await reader.readexactly(2))[0])
        if opcode & 15 == 9:
            send(10, payload)
        elif opcode & 15 == 2 and payload[0] == 1:
            call = payload[1 : 2 + next(i for i, byte in enumerate(payload[1:]) if byte < 128)]
            send(2, b"\x03" + call + response)
            send(2, b"\x04" + call)


async def simulate(port, key, number, delay_s):
    await asyncio.sleep(delay_s)
    identity, bearer = str(uuid.UUID(int=number + 1)), f"Authorization: Bearer {key}\r\n"
    probes = [{"name": f"probe{i}", "active": True, "reason": ""} for i in range(10)]
    report = json.dumps(
        {"id": identity, "name": f"host{number}", "version": "0.1.0", "scripts": True, "probes": probes}
    )
    heartbeats, channel = [await asyncio.open_connection("127.0.0.1", port, ssl=TLS) for _ in range(2)]
    upgrade = "Connection: Upgrade\r\nUpgrade: websocket\r\nSec-WebSocket-Version: 13\r\n"
    upgrade += f"Sec-WebSocket-Key: {base64.b64encode(os.urandom(16)).decode()}\r\n"
    await send_request(port, channel, f"GET {AGENTS}/channel?id={identity} HTTP/1.1\r\n{bearer}{upgrade}")
    serving = asyncio.create_task(serve_channel(channel))
    while not serving.done():
        await send_request(port, heartbeats, f"POST {AGENTS}/heartbeat HTTP/1.1\r\n{bearer}", report.encode())
        await asyncio.sleep(10)
        channel[1].write(b"\x89\x80\0\0\0\0")  # a ping
        await asyncio.sleep(5)


def idle_footprints(processes):
    before = {name: Server.cpu_s(one) for name, one in processes.items()}
    time.sleep(IDLE_S)
    for name, one in processes.items():
        share = (Server.cpu_s(one) - before[name]) / IDLE_S
        print(
            f"{name}: {share:.2%} of a core, {Server.memory_mb(one):.0f} MiB RSS ({Server.memory_mb(one, 'RssAnon'):.0f} anonymous)"
        )


def measure(server, key, fleet):
    count = len(fleet)
    deadline = time.monotonic() + 300
    while len(agents(server)) < count:
        failures = [repr(agent.exception()) for agent in fleet if agent.done()]
        check(not failures, f"{len(failures)} simulated agents have failed: {failures[:3]}")
        check(time.monotonic() < deadline, "the agents did not register")
        time.sleep(1)
    url = f"http://127.0.0.1:{server.port}"
    listening = Server("--to", url, "--key", key["key"], "--set", "agent.hostname=listening")
    listening.command = "agent"
    with listening, plain_agent(url, key, "plain") as plain:
        time.sleep(5)
        idle_footprints(
            {
                f"server, {count} agents": server,
                "agent": types.SimpleNamespace(process=plain),
                "agent --listen": listening,
            }
        )
    durations = []
    for _ in range(QUERIES):
        began = time.monotonic()
        result = run_script(server, SCRIPT)
        durations.append(time.monotonic() - began)
        check([row[1] for row in result["rows"]] == [count] * GROUPS, result.get("warnings"))
    print(f"aggregate of {GROUPS} groups: median {statistics.median(durations):.3f} s, slowest {max(durations):.3f} s")


async def main(count):
    resource.setrlimit(resource.RLIMIT_NOFILE, (resource.getrlimit(resource.RLIMIT_NOFILE)[1],) * 2)
    with Server("--tls-certificate", "self-signed") as server:
        key = new_key(server, "ingest")
        fleet = [asyncio.create_task(simulate(server.port, key["key"], n, 15 * n / count)) for n in range(count)]
        try:
            await asyncio.to_thread(measure, server, key, fleet)
        finally:
            for agent in fleet:
                agent.cancel()


if __name__ == "__main__":
    asyncio.run(main(int(sys.argv[1]) if len(sys.argv) > 1 else 1000))
