"""host.instance names the machine in its file logs and in Belfry's own metrics, as it does in its host metrics."""
import os
import tempfile

from harness import Server, check, until
from log_ways_test import wait_lines
from logs_test import QUIET


def test_file_logs_use_the_configured_host_name():
    with tempfile.TemporaryDirectory() as directory:
        log = os.path.join(directory, "shop.log")
        with open(log, "w") as f:
            f.write("order placed\n")
        with Server(env={**QUIET, "BELFRY_FILES__PATHS": log, "BELFRY_HOST__INSTANCE": "renamed-1"}) as server:
            wait_lines(server, '{host="renamed-1", service_name="shop"}', 1)


def test_own_metrics_use_the_configured_host_name():
    with Server("--set", "host.instance=renamed-1", "--set", "self.interval=1s") as server:
        found = until("own metrics", lambda: server.api("query", query="belfry_build_info")["result"], 30)
        check([one["metric"]["instance"] for one in found] == ["renamed-1"], found)
