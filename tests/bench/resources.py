"""Applies 5,000 resources of four kinds in one transaction. Creating them must take at most 5 s."""
import argparse
import os
import sys
import time

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "e2e"))
from harness import Server, check  # noqa: E402
from registry_test import ENV, apply, closed_port  # noqa: E402

CREATE_S_MAX = 5


def resources(count, url, version):
    panels = [dict(id=i + 1, type="timeseries", x=0, y=8 * i, w=24, h=8, queries=[{"expr": "up"}]) for i in range(6)]
    for i in range(count):
        if i % 10 == 0:
            fields = dict(kind="receiver", type="WEBHOOK", address=f"{url}/{version}")
        elif i % 10 == 1:
            fields = dict(kind="dashboard", dashboard=dict(format=1, title=f"Version {version}", panels=panels))
        elif i % 10 < 4:
            fields = dict(kind="uptime_monitor", type="http", target=f"{url}/{version}", interval_ms="1h")
        else:
            fields = dict(
                kind="alarm", language="promql", expression=f"m{i} > {version}", alarm_actions=[f"r{i - i % 10}"]
            )
        yield dict(name=f"r{i}", **fields)


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--count", type=int, default=5000)
    count = parser.parse_args().count
    took_s = {}
    with closed_port() as address, Server(env=ENV) as server:
        for operation, size, version in (
            ("created", count, 1),
            ("unchanged", count, 1),
            ("updated", count, 2),
            ("deleted", 0, 0),
        ):
            began, cpu_s = time.monotonic(), server.cpu_s()
            result = apply(server, resources(size, "http://" + address, version), prune=True, confirm_prune=True)
            took_s[operation] = time.monotonic() - began
            check([change["operation"] for change in result["changes"]] == [operation] * count, f"not all {operation}")
            print(f"{count} {operation}: {took_s[operation]:.2f} s, server CPU {server.cpu_s() - cpu_s:.2f} s")
    check(took_s["created"] <= CREATE_S_MAX, f"creating took more than {CREATE_S_MAX} s")


if __name__ == "__main__":
    main()
