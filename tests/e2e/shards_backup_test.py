"""Backups and retained checkpoints of a sharded server."""
import os
import shutil
import subprocess
import tempfile
import threading
import time

from cluster_test import wait
from fleet_rig import new_key
from harness import BINARY, Server, check
from logs_test import lines_of
from releases_test import RELEASES
from shards_adoption_test import stored_lines, write_line
from shards_rig import NumberedLoad, own_backends, wait_for_balance, wait_for_checkpoints, wait_for_shards
from shards_test import restart_without_files, status_text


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
            server.env["BELFRY_SERVER__RETENTION"] = "90d"
            server.start()
            wait("the cause is named", lambda: "shards/retention" in status_text(server))
            settings = backends.bucket.objects.pop(f"{backends.topic}/shards/retention")
            check(b"server.retention = " in settings, settings)
            wait_for_shards(server)


def test_corrupt_auxiliary_objects_can_be_given_up_and_failing_deletions_are_reported():
    settings = {"count": 1, "checkpoint_interval": "1s", "checkpoint_retention": "0s"}
    with own_backends() as backends, Server(env=backends.env(**settings)) as server:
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
        wait("the failing cleanup is reported", lambda: (write_line(server, "x"), "SlowDown" in status_text(server))[1])


def run_command(env, *words):
    done = subprocess.run([BINARY, *words], env={**os.environ, **env}, capture_output=True, text=True)
    return done.returncode, done.stdout + done.stderr


def check_a_running_cluster_is_backed_up_and_restored_elsewhere(backends):
    """No checkpoint is retained, so the backup races with their deletion."""
    env = backends.env(checkpoint_interval="1s", checkpoint_retention="0s")
    backup, target = (env["BELFRY_SHARDS__BUCKET"] + end for end in ("-backup", "-restored"))
    with backends.cluster(checkpoint_interval="1s", checkpoint_retention="0s") as cluster:
        node, load = cluster.nodes[1], NumberedLoad(cluster)
        load.advance(30)
        backed_up = load.count
        for words in (("shards", "verify"), ("backup", backup, "--shards")):
            status, output = run_command(env, *words, "--data", node.data)
            check(status == 0, output)
        load.advance()
        load.stop()
        check(run_command(env, "verify", backup)[0] == 0, "the backup is intact")
        data = os.path.join(cluster.dir, "restored")
        status, output = run_command(
            env, "restore", backup, "--data", data, "--shards-to", env["BELFRY_SHARDS__BUCKET"]
        )
        check(status != 0 and "unused prefix" in output, output)
        status, output = run_command(env, "restore", backup, "--data", data, "--shards-to", target)
        check(status == 0 and "shards.bucket" in output, output)
        wait_for_balance(cluster)
        settings = {"bucket": target, "topic": backends.topic + "-restored", "accept_data_loss": "true"}
        with Server(env=backends.env(**settings), data=data) as restored:
            wait_for_shards(restored)
            numbers = [int(value) for series in restored.query("numbered[1h]") for _, value in series["values"]]
            check(len(set(numbers)) == len(numbers) and set(range(1, backed_up + 1)) <= set(numbers), sorted(numbers))


def test_a_running_cluster_is_backed_up_and_restored_elsewhere():
    with own_backends() as backends:
        check_a_running_cluster_is_backed_up_and_restored_elsewhere(backends)


def test_verification_names_a_corrupt_object_and_a_restore_replays_the_topic():
    with own_backends() as backends, Server(env=backends.env(count=1, checkpoint_interval="1h")) as server:
        env, objects = server.env, backends.bucket.objects
        backup, target = (env["BELFRY_SHARDS__BUCKET"] + end for end in ("-backup", "-restored"))
        wait_for_shards(server)
        write_line(server, "before")
        check(run_command(env, "backup", backup, "--shards", "--data", server.data)[0] == 0, "the backup")
        write_line(server, "after")
        for key in backends.bucket.keys(f"{backends.topic}/shards/0/"):
            if "/logs/" in key and key.endswith(".mdb"):
                objects[key] = objects[key][:-1] + bytes([objects[key][-1] ^ 1])
        status, output = run_command(env, "shards", "verify", "--data", server.data)
        check(status != 0 and "/logs/" in output, output)
        server.kill()
        shutil.rmtree(server.data)
        status, output = run_command(env, "restore", backup, "--data", server.data, "--shards-to", target)
        check(status == 0, output)
        server.env["BELFRY_SHARDS__BUCKET"] = target
        wait_for_shards(server.start())
        wait("the records since the backup", lambda: sorted(stored_lines(server)) == ["after", "before"])


def test_a_shard_that_has_lost_its_state_continues_from_a_retained_checkpoint():
    with own_backends() as backends, Server(env=backends.env(count=1, checkpoint_interval="1s")) as server:
        wait_for_shards(server)
        for text in ("first", "second"):
            write_line(server, text)
            wait_for_checkpoints(server)
        server.kill()
        del backends.bucket.objects[f"{backends.topic}/shards/0/state"]
        server.start()
        wait("the remedy is named", lambda: "shards.accept_data_loss" in status_text(server))
        server.env["BELFRY_SHARDS__ACCEPT_DATA_LOSS"] = "true"
        restart_without_files(server)
        wait("each line once", lambda: sorted(stored_lines(server)) == ["first", "second"])


def test_a_backup_of_format_2_is_restored():
    with own_backends() as backends, tempfile.TemporaryDirectory() as directory:
        backends.bucket.load(f"{RELEASES}/formats/bucket-backup-v2/bucket.zip")
        env, data = backends.env(count=1, accept_data_loss="true"), directory + "/data"
        target = env["BELFRY_SHARDS__BUCKET"]
        status, output = run_command(env, "restore", "s3://bucket/backup", "--data", data, "--shards-to", target)
        check(status == 0, output)
        with Server("--retention", "200y", env=env, data=data) as server:
            wait_for_shards(server)
            lines = lines_of(server, '{app="shop"}', start=1_789_999_999, end=1_790_000_001)
            check([line for _, line in lines] == ["backed up"], lines)
