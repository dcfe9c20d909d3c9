"""A server's threads, CPU and memory while it checks loopback HTTP targets once a minute. Some hang until the 10 s timeout."""
import argparse
import asyncio
import collections
import os
import resource
import socket
import sys
import threading
import time

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "e2e"))
from alarms_test import call  # noqa: E402
from fleet_test import ALARMING, MONITORS, statuses  # noqa: E402
from harness import Server, check  # noqa: E402

WARM_UP_S, MEASURED_S = 75, 60


async def serve(listener, arrivals):
    async def respond(reader, writer):
        request = await reader.read(4096)
        arrivals.append(time.monotonic())
        if request.startswith(b"GET /hang"):
            await reader.read()
        else:
            writer.write(b"HTTP/1.1 200 OK\r\nContent-Length: 2\r\n\r\nok")
        writer.close()

    await (await asyncio.start_server(respond, sock=listener, backlog=4096)).serve_forever()


def footprint(server):
    return len(os.listdir(f"/proc/{server.process.pid}/task")), server.memory_mb()


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--monitors", type=int, default=5000)
    parser.add_argument("--hanging", type=float, default=0.2, help="the share of targets that never respond")
    args = parser.parse_args()
    hanging, arrivals = round(args.monitors * args.hanging), []
    resource.setrlimit(resource.RLIMIT_NOFILE, (resource.getrlimit(resource.RLIMIT_NOFILE)[1],) * 2)
    listener = socket.create_server(("127.0.0.1", 0))
    threading.Thread(target=asyncio.run, args=(serve(listener, arrivals),), daemon=True).start()
    with Server(*ALARMING) as server:
        print("without monitors: {} threads, {:.0f} MB".format(*footprint(server)), flush=True)
        for i in range(args.monitors):
            target = f"http://127.0.0.1:{listener.getsockname()[1]}/{'hang' if i < hanging else 'ok'}"
            call(server, "POST", MONITORS, {"name": f"site-{i}", "type": "http", "target": target}, 201)
        time.sleep(WARM_UP_S)
        began, cpu_s, samples = time.monotonic(), server.cpu_s(), []
        while time.monotonic() - began < MEASURED_S:
            samples.append(footprint(server))
            time.sleep(1)
        cpu = (server.cpu_s() - cpu_s) / (time.monotonic() - began)
        by_second = collections.Counter(int(at - began) for at in arrivals if 0 <= at - began < MEASURED_S)
        print(f"{sum(by_second.values())} checks in {MEASURED_S} s, at most {max(by_second.values())} in one second")
        print("{} hanging: {} threads, {:.0f} MB, {:.1%} of a core".format(hanging, *map(max, zip(*samples)), cpu))
        states = collections.Counter(status["state"] for status in statuses(server).values())
        check((states["up"], states["down"]) == (args.monitors - hanging, hanging), states)
        check(not server.counter("belfry_uptime_dropped_results_total"), "results were dropped")


if __name__ == "__main__":
    main()
