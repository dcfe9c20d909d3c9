"""Backups and archives in a bucket, against fake_bucket.py. s3_seaweedfs.py runs the `check_` functions against a real server."""
import contextlib
import gzip
import itertools
import json
import os
import random
import re
import subprocess
import tempfile
import threading
import time

from fake_bucket import BUCKET, KEY_ID, REGION, SECRET, FakeBucket
from harness import BINARY, Server, check, until
from logs_test import push
from ports import free_port
from relay_test import QUIET, count_lines, has_trace, send_span

PREFIX = "site a/é+1"
URL = f"s3://{BUCKET}/{PREFIX}"


def environment(bucket, **changes):
    """Nothing is inherited, so that no command can find the machine's own credentials or endpoint."""
    variables = {
        "AWS_ENDPOINT_URL_S3": bucket.endpoint,
        "AWS_REGION": REGION,
        "AWS_EC2_METADATA_DISABLED": "true",
        "AWS_ACCESS_KEY_ID": KEY_ID,
        "AWS_SECRET_ACCESS_KEY": SECRET,
        "AWS_SESSION_TOKEN": bucket.token or "",
    }
    return {**variables, **changes}


def check_no_credentials(text):
    check("hush" not in text.lower(), f"credentials are shown: {text}")


def belfry(bucket, *words, status=0, **changes):
    done = subprocess.run(
        [BINARY, *words], env=environment(bucket, **changes), capture_output=True, text=True, timeout=300
    )
    check(done.returncode == status, f"{words}: exit code {done.returncode}: {done.stdout}{done.stderr}")
    check_no_credentials(done.stdout + done.stderr)
    return done.stdout + done.stderr


def back_up(bucket, server):
    return json.loads(belfry(bucket, "backup", URL, "--data", server.data, "--json"))


def backup_ids(bucket):
    return [row["id"] for row in json.loads(belfry(bucket, "backups", "list", URL, "--json"))["backups"]]


def push_texts(server, texts):
    now_ns = time.time_ns()
    check(push(server, {"app": "till"}, [[str(now_ns + i), text] for i, text in enumerate(texts)])[0] == 204, "push")


def push_noise(server, megabytes):
    """Lines that compress to about that size. Returns their number."""
    for _ in range(megabytes):
        push_texts(server, [random.randbytes(10_000).hex() for _ in range(100)])
    return 100 * megabytes


@contextlib.contextmanager
def restored(bucket, *flags):
    with tempfile.TemporaryDirectory() as directory:
        belfry(bucket, "restore", URL, "--data", f"{directory}/data", *flags)
        with Server(env=QUIET, data=f"{directory}/data") as server:
            yield server


def check_backup_life_cycle(bucket):
    with Server(env=QUIET) as server:
        lines = push_noise(server, 10)
        send_span(server, 1)
        check(server.write([({"__name__": "sales"}, [(int(time.time() * 1000), 7.0)])])[0] == 204, "write")
        full = back_up(bucket, server)
        push_texts(server, ["later"])
        second = back_up(bucket, server)
    check(full["uploaded_bytes"] > 10e6, f"the first backup is full: {full}")
    check(second["uploaded_bytes"] < full["uploaded_bytes"] / 5, f"the second backup is incremental: {second}")
    check(backup_ids(bucket) == [full["id"], second["id"]], "both are listed")
    with restored(bucket, "--backup", full["id"]) as server:
        check(count_lines(server) == lines, "the older backup lacks the later line")
        # This server reuses the file numbers of the second backup.
        push_texts(server, ["other", "lines"])
        third = back_up(bucket, server)
    check("Would remove 1 backup" in belfry(bucket, "backups", "prune", URL, "--keep", "2", "--dry-run"), "dry run")
    pruned = json.loads(belfry(bucket, "backups", "prune", URL, "--keep", "2", "--json"))
    check(pruned["removed"] == [full["id"]] and pruned["freed_bytes"] > 0, f"{pruned}")
    check(backup_ids(bucket) == [second["id"], third["id"]], "the newest two are kept")
    check("no corruption found" in belfry(bucket, "verify", URL, "--backup", second["id"]), "verify")
    with restored(bucket) as server:
        check(count_lines(server) == lines + 2 and has_trace(server, 1), "lines and spans are restored")
        check(server.query("sales")[0]["value"][1] == "7", "samples are restored")


def check_errors_name_the_setting(bucket):
    def says(text, url=URL, status=2, **changes):
        output = belfry(bucket, "backups", "list", url, status=status, **changes)
        check(text in output, f"{changes}: expected {text!r}: {output}")

    says("access key ID is unknown", AWS_ACCESS_KEY_ID="AKIAHUSHOTHER")
    says("AWS_SECRET_ACCESS_KEY", AWS_SECRET_ACCESS_KEY="hush-other")
    says("bucket missing does not exist", url="s3://missing")
    says("--s3-credentials-file", AWS_ACCESS_KEY_ID="", AWS_SECRET_ACCESS_KEY="")
    says("--s3-endpoint", status=1, AWS_ENDPOINT_URL_S3=f"http://127.0.0.1:{free_port()}", AWS_MAX_ATTEMPTS="2")
    return says


def write_credentials(path, token):
    with open(path + ".new", "w") as f:
        f.write(f"[archive]\naws_access_key_id = {KEY_ID}\naws_secret_access_key = {SECRET}\n")
        f.write(f"aws_session_token = {token}\n" if token else "")
    os.replace(path + ".new", path)


@contextlib.contextmanager
def archiving_server(bucket, deadline="200ms"):
    with tempfile.TemporaryDirectory() as directory:
        write_credentials(f"{directory}/credentials", bucket.token)
        access = {
            "endpoint": bucket.endpoint,
            "region": REGION,
            "credentials_file": "credentials",
            "profile": "archive",
        }
        entry = {"url": URL, "s3": access, "queue_config": {"batch_send_deadline": deadline, "max_backoff": "200ms"}}
        with open(f"{directory}/forward.yml", "w") as f:
            json.dump({"belfry_traces": [entry], "belfry_logs": [entry]}, f, ensure_ascii=False)
        with Server("--set", f"forward.file={directory}/forward.yml", env=QUIET) as server:
            server.credentials = f"{directory}/credentials"
            yield server
            check_no_credentials("\n".join(server.output))


def archived(bucket, signal, field):
    keys = bucket.keys(f"{PREFIX}/{signal}/")
    for key in keys:
        check(re.search(r"/(\d{4})/(\d\d)/(\d\d)/(\d\d)/\1\2\3T\4\d{4}Z-[-\w]+\.jsonl\.gz$", key), key)
    return [json.loads(line)[field] for key in keys for line in gzip.decompress(bucket.read(key)).splitlines()]


def check_archive_survives_kill_9(bucket):
    sent = set()
    with archiving_server(bucket) as server:
        for round_number in range(4):
            for number in range(25 * round_number + 1, 25 * round_number + 26):
                send_span(server, number, name=f"item {number}")
                push_texts(server, [f"item {number}"])
                sent.add(f"item {number}")
            server.kill()
            server.start()
        until("spans are missing", lambda: set(archived(bucket, "spans", "name")) == sent, 60)
        until("lines are missing", lambda: set(archived(bucket, "logs", "line")) == sent, 60)


def with_faults(bucket):
    """Three of every eight requests fail, so that no request uses up its attempts."""
    faults = itertools.cycle(["throttle", None, "lose_response", None, None, "break", None, None])
    bucket.fault = lambda method, key: next(faults)
    return bucket


def test_backups_are_incremental_and_are_listed_restored_and_pruned():
    with FakeBucket() as bucket:
        check_backup_life_cycle(bucket)
        check(not bucket.keys(f"{PREFIX}/locks/"), "the locks are released")


def test_backups_survive_throttling_lost_responses_and_broken_connections():
    with FakeBucket() as bucket:
        check_backup_life_cycle(with_faults(bucket))


def test_a_killed_backup_leaves_earlier_ones_intact_and_the_next_one_reuses_its_uploads():
    with FakeBucket() as bucket, Server(env=QUIET) as server:
        push_texts(server, ["first"])
        first = back_up(bucket, server)
        lines = 1 + push_noise(server, 3)
        for doomed in ("/chunks/", "/backups/"):

            def kill(method, key):
                if method == "PUT" and doomed in key:
                    process.kill()
                    return "break"

            bucket.fault = kill
            process = subprocess.Popen([BINARY, "backup", URL, "--data", server.data], env=environment(bucket))
            check(process.wait(120) == -9, "the backup was killed")
            bucket.fault = lambda method, key: None
            check(backup_ids(bucket) == [first["id"]], "a killed backup is not listed")
            belfry(bucket, "verify", URL)
        check(back_up(bucket, server)["uploaded_bytes"] < 2e6, "the uploaded chunks are reused")
        check("a backup is running" in belfry(bucket, "backups", "prune", URL, "--keep", "1", status=1), "locked")
        for key in bucket.keys(f"{PREFIX}/locks/"):
            bucket.modified_s[key] -= 1800
        belfry(bucket, "backups", "prune", URL, "--keep", "1")
        check(not bucket.keys(f"{PREFIX}/locks/"), "expired locks are removed")
        with restored(bucket) as copy:
            check(count_lines(copy) == lines, "all lines are restored")


def test_a_prune_keeps_a_restorable_backup_when_the_newest_has_lost_a_chunk():
    with FakeBucket() as bucket, Server(env=QUIET) as server:
        ids, chunks = [], []
        for text in ("first", "second", "third"):
            push_texts(server, [text])
            ids.append(back_up(bucket, server)["id"])
            chunks.append(set(bucket.keys(f"{PREFIX}/chunks/")))
        del bucket.objects[min(chunks[2] - chunks[1])]
        belfry(bucket, "backups", "prune", URL, "--keep", "1")
        check(backup_ids(bucket) == ids[1:], backup_ids(bucket))
        with restored(bucket, "--backup", ids[1]) as copy:
            check(count_lines(copy) == 2, "the second backup is restored")


def test_a_backup_continues_after_the_server_has_closed_the_stalled_stream():
    with FakeBucket() as bucket, Server("--set", "http.write_timeout=1s", env=QUIET) as server:
        lines = push_noise(server, 24)

        def stall(method, key):
            if "/chunks/" in key:
                until("the stream stays open", lambda: server.counter("belfry_http_timeouts_total") > 0, 25)

        bucket.fault = stall
        back_up(bucket, server)
        with restored(bucket) as copy:
            check(count_lines(copy) == lines, "all lines are restored")


def test_a_damaged_backup_restores_nothing():
    with FakeBucket() as bucket, Server(env=QUIET) as server, tempfile.TemporaryDirectory() as directory:
        check("no backups" in belfry(bucket, "restore", URL, "--data", f"{directory}/data", status=1), "empty prefix")
        back_up(bucket, server)
        key = bucket.keys(f"{PREFIX}/chunks/")[0]
        bucket.objects[key] = bytes([bucket.objects[key][0] ^ 1]) + bucket.objects[key][1:]
        check(f"{key} is corrupt" in belfry(bucket, "verify", URL, status=1), "verify names the object")
        check(f"{key} is corrupt" in belfry(bucket, "restore", URL, "--data", f"{directory}/data", status=1), "restore")
        check(not os.listdir(directory), "no partial data is left")


def test_bucket_errors_name_the_setting():
    with FakeBucket() as bucket:
        says = check_errors_name_the_setting(bucket)
        says(f"set --s3-region (AWS_REGION) to {REGION}", AWS_REGION="")
        says("AWS_SESSION_TOKEN", AWS_SESSION_TOKEN="hush-old")
        bucket.clock_ahead_s = 3600
        says("s behind the server's")


def test_a_bucket_with_a_private_ca():
    with tempfile.TemporaryDirectory() as directory, Server(env=QUIET) as server:
        options = "-x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -keyout key.pem -out ca.pem -subj /CN=s3"
        command = ["openssl", "req", *options.split(), "-addext", "subjectAltName=IP:127.0.0.1"]
        subprocess.run(command, cwd=directory, check=True, capture_output=True)
        ca = f"{directory}/ca.pem"
        with FakeBucket(ca, f"{directory}/key.pem") as bucket:
            check("--s3-ca-file" in belfry(bucket, "backups", "list", URL, status=2), "the certificate is verified")
            push_noise(server, 3)
            belfry(with_faults(bucket), "backup", URL, "--data", server.data, "--s3-ca-file", ca)
            belfry(bucket, "verify", URL, AWS_CA_BUNDLE=ca)


def test_spans_and_lines_are_archived_at_least_once_through_faults_and_kill_9():
    with FakeBucket() as bucket:
        check_archive_survives_kill_9(with_faults(bucket))


def test_a_lost_response_does_not_archive_lines_twice():
    with FakeBucket() as bucket, archiving_server(bucket) as server:
        faults = iter(["lose_response"] * 3)
        bucket.fault = lambda method, key: next(faults, None)
        push_texts(server, ["once"])
        until("the line is not sent", lambda: server.counter("belfry_forward_lines_total") == 1, 15)
        check(archived(bucket, "logs", "line") == ["once"], f"{bucket.keys('')}")


def test_lines_that_wait_for_their_object_are_not_lag_and_survive_a_restart():
    with FakeBucket() as bucket, archiving_server(bucket, deadline="1h") as server:
        push_texts(server, ["waiting"])

        def has_no_lag():
            consumers = json.loads(server.request("GET", "/api/v1/belfry/status", None, server.admin())[1])
            return any("logs_s3" in c["id"] and c["position"] == c["end"] > 0 for c in consumers["consumers"])

        until("the open object counts as lag", has_no_lag, 15)
        server.stop()
        server.start()
        push_noise(server, 3)  # ends the object by its size
        until("the line is lost", lambda: "waiting" in archived(bucket, "logs", "line"), 60)


def test_an_archive_waits_for_new_credentials_and_the_status_says_so():
    with FakeBucket() as bucket, archiving_server(bucket) as server:
        bucket.token = "hush-rotated"
        push_texts(server, ["kept"])

        def status():
            return subprocess.run([BINARY, "status", "--data", server.data], capture_output=True, text=True).stdout

        until("the status does not report the rejection", lambda: "Data is buffered and retried" in status(), 15)
        check("invalid or expired" in status() and "profile [archive]" in status(), status())
        check_no_credentials(
            status() + server.request("GET", "/api/v1/belfry/status", None, server.admin())[1].decode()
        )
        write_credentials(server.credentials, bucket.token)
        until("the line is lost", lambda: archived(bucket, "logs", "line") == ["kept"], 15)


def test_a_server_stops_while_the_bucket_hangs():
    with FakeBucket() as bucket, archiving_server(bucket) as server:
        arrived, released = threading.Event(), threading.Event()
        bucket.fault = lambda method, key: (arrived.set(), released.wait(), "break")[-1]
        push_texts(server, ["pending"])
        check(arrived.wait(30), "no upload")
        check(server.stop() == 0, "the server stops")
        bucket.fault = lambda method, key: None
        released.set()
        server.start()
        until("the line is lost", lambda: archived(bucket, "logs", "line") == ["pending"], 15)
