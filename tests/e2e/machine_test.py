"""A machine that is short of something, or has lost something: Belfry says so, goes on, and nothing that was kept is deleted."""
import json
import os
import resource
import shutil
import sqlite3
import subprocess
import time

from harness import BINARY, NO_PORTS, Server, check, until
from logs_test import lines_of, push

NOW = int(time.time())
QUIET = [x for s in ("host.enabled=false", "self.enabled=false") for x in ("--set", s)]


def admin(server):
    return {**server.admin(), "Content-Type": "application/json"}


def write(server, text):
    status, answer, _ = server.request("POST", "/api/v1/import/prometheus", text)
    check(status // 100 == 2, f"write: {status} {answer}")


def refusal(server):
    """What a server says that does not start on the data directory."""
    done = subprocess.run(
        [BINARY, "serve", "--data", server.data, "--listen", "127.0.0.1:0"],
        env={**os.environ, **NO_PORTS},
        capture_output=True,
        text=True,
        timeout=60,
    )
    check(done.returncode == 2, f"exit code {done.returncode}: {done.stderr[-500:]}")
    return done.stderr


def test_with_little_address_space_samples_reach_their_files():
    before = resource.getrlimit(resource.RLIMIT_AS)
    server = Server(*QUIET, "--set", "metric.seal_interval=200ms")
    resource.setrlimit(resource.RLIMIT_AS, (6 << 30, before[1]))
    try:
        server.start()
    finally:
        resource.setrlimit(resource.RLIMIT_AS, before)
    try:
        write(server, f"m 1 {NOW * 1000}\n")
        files = os.path.join(server.data, "metrics")
        until("a file of samples", lambda: any(name.endswith(".mdb") for name in os.listdir(files)))
        check(server.query("m", NOW)[0]["value"][1] == "1", "and it is read")
    finally:
        server.stop()


def test_a_catalog_that_another_program_holds_delays_a_change_and_loses_none():
    with Server(*QUIET, "--set", "catalog.apply_wait=30s") as s:
        other = sqlite3.connect(os.path.join(s.data, "catalog.sqlite"), isolation_level=None)
        other.execute("BEGIN IMMEDIATE")
        body = {"name": "x", "expression": "max(cpu) > 5"}
        connection = s.connection()
        connection.request("POST", "/api/v1/belfry/alarm-definitions", json.dumps(body), admin(s))
        # longer than one attempt takes: the consumer is told to be in trouble, and goes on all the same
        until("it is tried again", lambda: s.counter("belfry_consumer_stage_errors_total") > 0, 30)
        other.execute("ROLLBACK")
        check(connection.getresponse().status == 201, "saved")


def test_the_status_reports_a_store_that_cannot_flush():
    with Server(*QUIET, "--set", "logs.seal_interval=100ms") as s:
        status = lambda: subprocess.run([BINARY, "status", "--data", s.data], capture_output=True, text=True)
        obstacle = os.path.join(s.data, "logs", "manifest.tmp")
        os.mkdir(obstacle)
        check(push(s, {"job": "j"}, [[f"{NOW}000000000", "kept"]])[0] == 204, "the line is accepted")
        until("the status fails", lambda: status().returncode == 1, 60)
        sentence = status().stdout.splitlines()[0]
        check("log store's flush keeps failing" in sentence and s.data not in sentence, sentence)
        os.rmdir(obstacle)
        until("the status recovers", lambda: status().returncode == 0, 90)


def test_stores_that_are_gone_are_not_made_anew_in_silence():
    with Server(*QUIET, "--set", "metric.seal_interval=100ms", "--set", "queue.trim_bytes=64KiB") as s:
        directory = os.path.join(s.data, "metrics")
        for first in (0, 50):
            write(s, "".join(f'm{{n="{i}"}} {i} {(NOW - 100 + i) * 1000}\n' for i in range(first, first + 50)))
            count = first // 50 + 1
            until("a file", lambda: len([name for name in os.listdir(directory) if name.endswith(".mdb")]) >= count)
        s.stop()
        manifest = os.path.join(directory, "manifest")
        os.rename(manifest, manifest + ".kept")
        files = sorted(os.listdir(os.path.join(s.data, "metrics")))
        said = refusal(s)
        check("manifest is missing" in said or "is missing, and with it" in said, said)
        check(sorted(os.listdir(os.path.join(s.data, "metrics"))) == files, "nothing is deleted")
        os.rename(manifest + ".kept", manifest)
        s.start()
        check(s.query("count(m)", NOW)[0]["value"][1] == "100", "all is there")


def test_a_missing_log_or_blob_store_stops_the_start():
    with Server(*QUIET) as s:
        check(push(s, {"job": "j"}, [[f"{NOW}000000000", "kept"]])[0] == 204, "the line is accepted")
        s.stop()
        for name in ("logs", "blobs"):
            directory = os.path.join(s.data, name)
            os.rename(directory, directory + ".away")
            os.mkdir(directory)  # a mount point without its disk
            said = refusal(s)
            check(f"{name}/manifest is missing" in said and f"{name}.created" in said, said)
            check(not os.listdir(directory), "no empty store is created")
            os.rename(directory + ".away", directory)
        # what the error suggests, and also the state of a data directory from before this store
        shutil.rmtree(os.path.join(s.data, "blobs"))
        os.remove(os.path.join(s.data, "blobs.created"))
        s.start()
        check([line for _, line in lines_of(s, '{job="j"}')] == ["kept"], "the line is still there")


def test_queries_that_need_more_memory_than_there_is_are_refused():
    with Server(*QUIET, "--set", "query.all_memory_bytes_max=64MiB") as s:
        write(s, "".join(f't{{room="{i}"}} {i} {(NOW - 60) * 1000}\n' for i in range(5_000)))
        path = f"/api/v1/query_range?query=sort(t)&start={NOW - 9000}&end={NOW}&step=1"
        status, answer, _ = s.request("GET", path)
        check(status == 422 and b"query.all_memory_bytes_max" in answer, f"HTTP {status} {answer[:300]}")
        check(len(s.query("t", NOW)) == 5_000, "smaller ones go on")
        check(s.memory_mb() < 400, f"{s.memory_mb()} MB")
