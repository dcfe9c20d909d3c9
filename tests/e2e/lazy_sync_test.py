"""What Belfry collects itself is queryable at once, but causes no syncs and no checkpoints."""
import glob
import os
import subprocess
import tempfile
import time

from cluster_test import QUIET
from harness import BINARY, Server, check, until
from logs_test import lines_of

LAZY = {**QUIET, "BELFRY_QUEUE__LAZY_SYNC_INTERVAL": "1h"}
SAMPLING = {**LAZY, "BELFRY_SELF__ENABLED": "true", "BELFRY_SELF__INTERVAL": "1s"}


def syncs(server):
    return server.counter("belfry_journal_sync_seconds_count")


def tail(server, path, line):
    with open(path, "a") as log:
        log.write(line + "\n")
    until(f"{line} is queryable", lambda: line in tailed(server))


def tailed(server):
    return sorted(line for _, line in lines_of(server, '{service_name="app"}'))


def test_only_acknowledged_writes_are_synced():
    with tempfile.TemporaryDirectory() as logs:
        open(f"{logs}/app.log", "w").close()
        env = {**SAMPLING, "BELFRY_FILES__PATHS": f"{logs}/*.log", "BELFRY_ALARMS__WINDOWS_INTERVAL": "1s"}
        with Server(env=env) as server:

            def is_quiet():
                before = syncs(server), os.stat(f"{server.data}/alarms/windows").st_mtime_ns
                for _ in range(4):
                    tail(server, f"{logs}/app.log", f"line {time.time_ns()}")
                return before == (syncs(server), os.stat(f"{server.data}/alarms/windows").st_mtime_ns)

            until("tailed lines and self metrics cause no sync", is_quiet, 60)
            before = syncs(server)
            check(server.write([({"__name__": "sent"}, [(int(time.time() * 1000), 1)])])[0] == 204, "rejected")
            check(syncs(server) > before, "a write was acknowledged without a sync")


def test_a_flush_syncs_the_wal():
    with Server(env={**SAMPLING, "BELFRY_METRIC__SEAL_INTERVAL": "1s"}) as server:
        until("the first flush", lambda: glob.glob(f"{server.data}/metrics/**/*.mdb", recursive=True))
        before = syncs(server)
        until("each flush syncs", lambda: syncs(server) >= before + 4, 40)


def test_lines_are_tailed_once_across_a_kill_and_a_restore():
    with tempfile.TemporaryDirectory() as scratch:
        path, env = f"{scratch}/app.log", {**LAZY, "BELFRY_FILES__PATHS": f"{scratch}/*.log"}
        open(path, "w").close()
        with Server(env=env) as server:
            tail(server, path, "1")
            server.kill()
            server.start()
            tail(server, path, "2")
            for command, data in ("backup", server.data), ("restore", f"{scratch}/data"):
                subprocess.run([BINARY, command, f"{scratch}/b.tar", "--data", data], check=True, capture_output=True)
        with Server(env=env, data=f"{scratch}/data") as restored:
            tail(restored, path, "3")
            check(tailed(restored) == ["1", "2", "3"], tailed(restored))
