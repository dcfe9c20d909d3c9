"""The scheduled backups of a sharded server."""
import os
import shutil
import subprocess
import threading
import time

from cluster_test import wait
from fleet_rig import new_key
from harness import BINARY, Server, check
from shards_adoption_test import stored_lines, write_line
from shards_rig import own_backends, wait_for_checkpoints, wait_for_shards
from shards_test import status_text


def test_a_lost_server_is_restored_from_its_scheduled_backup():
    with own_backends() as backends:
        env = backends.env(count=1, backup_interval="2s", backups_kept=2)
        url = env["BELFRY_SHARDS__BUCKET"] + "/cluster-backups"

        def run(*words):
            return subprocess.run([BINARY, *words], env={**os.environ, **env}, capture_output=True, text=True)

        def written():
            return sum("wrote a scheduled backup" in line for line in server.output)

        with Server(env=env) as server:
            wait_for_shards(server)
            wait("three backups", lambda: written() >= 3)
            wait("the oldest is pruned", lambda: run("backups", "list", url).stdout.count("Z-") == 2)
            # A lock that cannot be released would block later backups until it expires.
            backends.bucket.fault = lambda method, key: "throttle" if "cluster-backups/backups/" in key else None
            wait("the failure is reported", lambda: "scheduled backup" in run("status", "--data", server.data).stdout)
            key = new_key(server, "admin")["key"]
            write_line(server, "sharded")
            before = written()
            backends.bucket.fault = lambda method, key: None
            wait("two more backups", lambda: written() >= before + 2)
            check("scheduled backup" not in run("status", "--data", server.data).stdout, "the failure has ended")
            server.kill()
            shutil.rmtree(server.data)
            restored = run("restore", url, "--data", server.data)
            check(restored.returncode == 0, restored.stderr)
            wait_for_shards(server.start())
            status = server.request("GET", "/api/v1/belfry/keys", headers={"Authorization": "Bearer " + key})[0]
            check(status == 200, "the key was restored")
            check(stored_lines(server) == ["sharded"], stored_lines(server))


def test_a_shutdown_during_a_prune_releases_the_lock():
    with own_backends() as backends, Server(env=backends.env(count=1, backup_interval="2s", backups_kept=1)) as server:
        pruning = threading.Event()

        def delay_the_prune(method, key):
            if method == "DELETE" and "cluster-backups/backups/" in key:
                pruning.set()
                time.sleep(5)

        backends.bucket.fault = delay_the_prune
        check(pruning.wait(60), "no prune has started")
        server.stop()
        check(not [key for key in backends.bucket.objects if "/locks/" in key], "the lock is left")


def test_a_takeover_with_another_retention_is_refused():
    with own_backends() as backends:
        with Server(env={**backends.env(count=1), "BELFRY_SERVER__RETENTION": "365d"}) as server:
            wait_for_shards(server)
            server.stop()
            del backends.bucket.objects[f"{backends.topic}/shards/installation"]
            del server.env["BELFRY_SERVER__RETENTION"]
            server.start()
            wait("the cause is named", lambda: "shards/retention" in status_text(server))
            settings = backends.bucket.objects.pop(f"{backends.topic}/shards/retention")
            check(b"server.retention = " in settings, settings)
            wait_for_shards(server)


def test_corrupt_auxiliary_objects_can_be_given_up_and_failing_deletions_are_reported():
    with own_backends() as backends, Server(env=backends.env(count=1, checkpoint_interval="1s")) as server:
        wait_for_shards(server)
        write_line(server, "kept")
        wait_for_checkpoints(server)
        server.stop()
        shutil.rmtree(server.data + "/shards")
        for key in list(backends.bucket.objects):
            if key.endswith(("/recent_logs", "/counts", "/last_record", "/log_count_times")):
                backends.bucket.objects[key] += b"!"
        server.start()
        wait("the remedy is named", lambda: "shards.accept_data_loss" in status_text(server))
        server.stop()
        server.env["BELFRY_SHARDS__ACCEPT_DATA_LOSS"] = "true"
        wait_for_shards(server.start())
        check(stored_lines(server) == ["kept"], stored_lines(server))
        wait("a healthy shard", lambda: not status_text(server))
        backends.bucket.fault = lambda method, key: "throttle" if method == "DELETE" else None
        wait("the failing cleanup is reported", lambda: "SlowDown" in status_text(server))
