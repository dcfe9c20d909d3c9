"""Data directories on real disks: mount points, links, outdated files, and backups that other tools have handled."""
import os
import pathlib
import shutil
import signal
import subprocess
import tarfile
import tempfile
import time

from cluster_restore_test import refused_start, restore, write
from cluster_test import QUIET, Cluster, wait
from corruption_test import belfry, fill
from harness import BINARY, Failure, Server, check, freeze


def test_restore_keeps_an_existing_target_directory():
    with Server(env=QUIET) as server, tempfile.TemporaryDirectory() as scratch:
        write(server, "saved")
        check(belfry("backup", f"{scratch}/a.tar", "--data", server.data).returncode == 0, "backup")
        for path in ("disk/lost+found", "disk/metrics/lost+found", "disk/copy.making/logs"):
            os.makedirs(f"{scratch}/{path}")
        os.symlink(f"{scratch}/disk", f"{scratch}/link")
        restored = Server("--listen", "127.0.0.1:0", env=QUIET, data=f"{scratch}/link")
        check("has not finished" in refused_start(restored), "an interrupted restore")
        restore(f"{scratch}/a.tar", restored)
        check(os.path.islink(restored.data), "the link is gone")
        os.rmdir(f"{scratch}/disk/lost+found")
        with restored:
            check(restored.query("saved"), "the sample is gone")
        check(belfry("restore", f"{scratch}/a.tar", "--data", restored.data).returncode == 2, "it holds data")


def test_a_server_refuses_to_start_after_an_interrupted_restore_into_a_new_directory():
    with Server(env=QUIET) as server, tempfile.TemporaryDirectory() as scratch:
        write(server, "saved")
        check(belfry("backup", f"{scratch}/a.tar", "--data", server.data).returncode == 0, "backup")
        restored = Server("--listen", "127.0.0.1:0", env=QUIET, data=f"{scratch}/new/")
        with subprocess.Popen([BINARY, "restore", "-", "--data", restored.data], stdin=subprocess.PIPE) as restoring:
            wait("the restore has begun", lambda: os.path.exists(f"{scratch}/new.making"))
            restoring.kill()
        check("has not finished" in refused_start(restored), "without the directory")
        os.mkdir(restored.data)
        check("has not finished" in refused_start(restored), "with an empty directory")
        restore(f"{scratch}/a.tar", restored)
        with restored:
            check(restored.query("saved"), "the sample is gone")


def test_overlapping_backups_to_one_path_do_not_corrupt_each_other():
    with Server(env=QUIET) as server, Server(env=QUIET) as other, tempfile.TemporaryDirectory() as scratch:
        for target in (f"{scratch}/a.tar", f"{scratch}/a"):
            stale = pathlib.Path(f"{target}.making" if target.endswith(".tar") else f"{target}.making/stale")
            stale.parent.mkdir(exist_ok=True)
            stale.write_text("of an interrupted backup")
            freeze(server.process)
            with subprocess.Popen([BINARY, "backup", target, "--data", server.data]) as first:
                try:
                    wait("the first backup begins", lambda: not stale.exists() or not stale.read_text())
                    second = belfry("backup", target, "--data", other.data)
                finally:
                    server.process.send_signal(signal.SIGCONT)
            check(second.returncode == 1 and "in use" in second.stderr, second)
            check(first.returncode == 0 and belfry("verify", target).returncode == 0, "the first backup is intact")


def test_verify_and_restore_agree_on_repacked_and_incomplete_backups():
    with Server(env=QUIET) as server, tempfile.TemporaryDirectory() as scratch:
        check(belfry("backup", f"{scratch}/saved", "--data", server.data).returncode == 0, "backup")
        for name, mode in (("a.tar", "w"), ("a.tgz", "w:gz")):
            with tarfile.open(f"{scratch}/{name}", mode, format=tarfile.GNU_FORMAT) as archive:
                archive.add(f"{scratch}/saved", ".")
        os.remove(f"{scratch}/saved/checksums")
        for name, error in (("a.tar", ""), ("a.tgz", "decompress it"), ("saved", "not a complete backup")):
            path = f"{scratch}/{name}"
            for done in (belfry("verify", path), belfry("restore", path, "--data", path + ".data")):
                check(bool(done.returncode) == bool(error) and error in done.stdout + done.stderr, done)
        check("corruption" not in belfry("verify", f"{scratch}/a.tgz").stdout, "a compressed archive is not corrupt")
        made = belfry("backup", f"{scratch}/b.tar.gz", "--data", server.data)
        check(made.returncode == 0 and "is a directory" in made.stderr, made)


def test_startup_at_the_open_file_limit_reports_the_error():
    server = Server(env=QUIET)
    with server:
        write(server, "saved")
        server.stop()
        for limit in range(16, 200, 2):
            server.launcher = ["prlimit", f"--nofile={limit}", BINARY]
            try:
                server.start(wait_s=10)
            except Failure:
                if not server.port:
                    code = server.process.wait(30)
                    check(code == 2, f"exit code {code} with {limit} open files: {server.output[-3:]}")
                    continue
            server.kill()
            break
        server.launcher = None
        check(server.start().query("saved"), "the sample is gone")


def test_a_store_on_another_file_system_is_backed_up():
    with Server(env=QUIET) as server, tempfile.TemporaryDirectory(dir="/dev/shm") as disk:
        write(server, "saved")
        server.stop()
        os.symlink(shutil.move(f"{server.data}/metrics", disk), f"{server.data}/metrics")
        server.start()
        done = belfry("backup", f"{disk}/a.tar", "--data", server.data)
        check(done.returncode == 0, done)
        server.stop()
        restored = Server(env=QUIET, data=f"{disk}/restored")
        restore(f"{disk}/a.tar", restored)
        with restored:
            check(restored.query("saved"), "the sample is gone")


def test_an_outdated_manifest_does_not_delete_newer_files():
    with Server(env=QUIET) as server, tempfile.TemporaryDirectory() as scratch:
        server.stop()
        shutil.copytree(server.data, f"{scratch}/old")
        server.start()
        fill(server)
        check(belfry("backup", f"{scratch}/a.tar", "--data", server.data).returncode == 0, "backup")
        restored = Server("--listen", "127.0.0.1:0", env=QUIET, data=f"{scratch}/restored")
        restore(f"{scratch}/a.tar", restored)
        with restored:  # its WAL starts after the restored data
            restored.stop()
            for store in ("metrics", "logs", "traces"):
                manifest = f"{restored.data}/{store}/manifest"
                shutil.move(manifest, f"{scratch}/current")
                shutil.copy(f"{scratch}/old/{store}/manifest", manifest)
                check(f"{store}/manifest is outdated" in refused_start(restored), store)
                shutil.move(f"{scratch}/current", manifest)
            check(belfry("verify", restored.data).returncode == 0, "a file was deleted")


def test_an_unreadable_store_is_not_reported_as_missing_or_corrupt():
    with Server(env=QUIET) as server:
        server.stop()
        os.rename(f"{server.data}/blobs/manifest", f"{server.data}/blobs/saved")
        os.symlink("manifest", f"{server.data}/blobs/manifest")  # permissions would not stop root
        for output in (refused_start(server), belfry("verify", server.data).stderr):
            check("symbolic links" in output and "missing" not in output, output)
        os.replace(f"{server.data}/blobs/saved", f"{server.data}/blobs/manifest")


def test_verify_fails_if_it_cannot_read_a_directory():
    with Server(env=QUIET) as server, tempfile.TemporaryDirectory() as scratch:
        server.stop()
        for name in ("trends", "alarms", "forward", "tls", "capture", "topics"):
            shutil.copytree(server.data, f"{scratch}/{name}", ignore=shutil.ignore_patterns(name))
            os.symlink(name, f"{scratch}/{name}/{name}")  # permissions would not stop root
            done = belfry("verify", f"{scratch}/{name}")
            check(done.returncode != 0 and "symbolic links" in done.stderr, (name, done))


def test_queries_of_an_outdated_store_return_a_warning():
    with Server(env={**QUIET, "BELFRY_JOURNAL__SEGMENT_BYTES": "1MiB", "BELFRY_QUEUE__TRIM_BYTES": "64KiB"}) as server:
        write(server, "early")
        server.stop()
        shutil.copytree(f"{server.data}/metrics", f"{server.data}.old")
        server.start()
        now_ms = int(time.time() * 1000)
        for i in range(8):
            server.write(
                [({"__name__": "m", "i": f"{i}-{k}", "pad": os.urandom(500).hex()}, [(now_ms, 1)]) for k in range(400)]
            )
        server.stop()
        shutil.rmtree(f"{server.data}/metrics")
        shutil.move(f"{server.data}.old", f"{server.data}/metrics")
        for _ in range(2):
            server.start()
            body = server.request("GET", f"/api/v1/query?query=m&time={now_ms / 1000}")[1]
            check(b"outdated store directory" in body, body[-300:])
            write(server, "later")
            server.stop()


def test_status_reports_a_frozen_server():
    with Server(env=QUIET) as server:
        freeze(server.process)
        try:
            done = subprocess.run([BINARY, "status", "--data", server.data], capture_output=True, timeout=60)
        finally:
            server.process.send_signal(signal.SIGCONT)
        check(done.returncode == 1, done)


def test_a_joining_node_receives_the_clock_state():
    cluster = Cluster(3)
    first, second, _ = cluster.nodes
    os.makedirs(first.data, exist_ok=True)
    with open(f"{first.data}/clock", "w") as file:
        file.write(f"{int(time.time() - 30 * 86400) * 1000} 0 0 0\n")  # the system clock has jumped by 30 days
    with cluster:
        with open(f"{second.data}/clock") as file:
            settled_ms = int(file.read().split()[0])
        check(settled_ms < (time.time() - 29 * 86400) * 1000, "the new node trusts the system clock")


def test_the_status_reports_a_clock_that_was_set_back_but_not_downtime():
    with Server() as server:
        for days in (-30, 30):
            server.stop()
            known_ms = int(time.time() + days * 86400) * 1000
            with open(f"{server.data}/clock", "w") as file:
                file.write(f"{known_ms} 0 {known_ms} 0\n")
            server.start()
            done = subprocess.run([BINARY, "status", "--data", server.data], capture_output=True, timeout=60)
            check(done.returncode == 0 and (b"system clock" in done.stdout) == (days > 0), done)
