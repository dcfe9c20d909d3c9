"""Corrupt store files: warnings in every query API, `belfry verify`, repair from parity, and what backups contain."""
import glob
import json
import os
import random
import shutil
import subprocess
import tarfile
import tempfile
import time
import urllib.parse

from cluster_restore_test import refused_start
from cluster_test import Cluster, wait
from harness import BINARY, Server, check
from logs_test import QUIET, push

PAGE = 4096
NOW_S = int(time.time())
RANGE = {"start": NOW_S - 3600, "end": NOW_S + 60}


def belfry(*arguments):
    return subprocess.run([BINARY, *arguments], capture_output=True, text=True)


def fill(server):
    rng = random.Random(1)
    for app in range(4):
        lines = [[str((NOW_S - 600) * 10**9 + i), rng.randbytes(100).hex()] for i in range(200)]
        check(push(server, {"job": "j", "app": str(app)}, lines)[0] == 204, "push")
    span = {
        "name": "pay",
        "timestamp": (NOW_S - 600) * 10**6,
        "duration": 9,
        "localEndpoint": {"serviceName": "till"},
    }
    spans = [{**span, "traceId": "1" * 32, "id": rng.randbytes(8).hex()} for _ in range(2000)]
    server.request("POST", "/api/v2/spans", json.dumps(spans).encode(), {"Content-Type": "application/json"})
    times = [(NOW_S - 600 + i) * 1000 for i in range(300)]
    server.write([({"__name__": "m", "i": str(i)}, [(t, rng.random()) for t in times]) for i in range(30)])


def corrupt(path, with_parity):
    """Flips a bit in the largest value, and one in the parity page that could restore it."""
    with open(path, "r+b") as file:
        data = bytearray(file.read())
        starts = [
            p for p in range(2 * PAGE, len(data) - PAGE, PAGE) if data[p : p + 8] == (p // PAGE).to_bytes(8, "little")
        ]
        largest = max((p for p in starts if data[p + 10] == 4), key=lambda p: data[p + 12])
        data[largest + 5000] ^= 1
        if with_parity:
            data[(len(data) // PAGE - 1) * PAGE] ^= 1
        file.seek(0)
        file.write(data)


def corrupt_all(server, with_parity):
    for store in ("metrics", "traces", "logs"):
        corrupt(max(glob.glob(f"{server.data}/{store}/*.mdb"), key=os.path.getsize), with_parity)


def get(server, path, **params):
    code, body, headers = server.request("GET", path + "?" + urllib.parse.urlencode(params))
    return code, body, headers.get("warning", "")


def test_queries_warn_about_corrupt_blocks_and_verify_and_backup_report_them():
    with Server(env=QUIET) as server, tempfile.TemporaryDirectory() as scratch:
        fill(server)
        server.stop()
        check(belfry("verify", server.data).returncode == 0, "an intact directory")
        corrupt_all(server, with_parity=True)
        verified = belfry("verify", server.data, "--json")
        check(verified.returncode == 1 and len(json.loads(verified.stdout)["problems"]) == 3, verified)
        server.start()
        for path, query in (
            ("/api/v1/query", "sum(count_over_time(m[1h]))"),
            ("/loki/api/v1/query_range", '{job="j"}'),
        ):
            code, body, warning = get(server, path, query=query, limit=1000)
            answer = json.loads(body)
            check(code == 200 and answer["data"]["result"] and "corrupt block" in answer["warnings"][0], body[-300:])
            check("corrupt block" in warning, warning)
        printed = belfry("logs", '{job="j"}', "--limit", "1000", "--data", server.data)
        check(printed.stdout and "corrupt block" in printed.stderr, printed.stderr)
        code, body, _ = get(server, "/api/traces", service="till")
        check(code == 200 and "corrupt block" in json.loads(body)["errors"][0]["msg"], body[-300:])
        code, body, _ = get(server, "/api/v1/belfry/traces", q="{}", **RANGE)
        check(code == 200 and "corrupt block" in json.loads(body)["warnings"][0], body[-300:])
        code, body, _ = get(
            server, "/api/metrics/query_range", q="{} | count_over_time() by (span:id)", step="60s", **RANGE
        )
        check(code == 200 and json.loads(body)["status"] == "PARTIAL", body[-300:])
        code, body, _ = get(server, "/api/v1/belfry/traces/attributes/service.name/values", **RANGE)
        check(code == 200 and "corrupt block" in json.loads(body)["warnings"][0], body[-300:])
        code, body, warning = get(server, "/api/v2/traces/" + "1" * 32)
        check(code == 404 and "corrupt block" in warning, (code, warning))
        answer = json.loads(get(server, "/api/v1/query", query="count_over_time(m[1h])", limit=1)[1])
        check(len(answer["warnings"]) == 2, answer)  # with the one about the limit
        span = {
            "traceId": "1" * 32,
            "id": "2" * 16,
            "timestamp": NOW_S * 10**6,
            "localEndpoint": {"serviceName": "till"},
        }
        server.request("POST", "/api/v2/spans", json.dumps([span]).encode(), {"Content-Type": "application/json"})
        trace = json.loads(get(server, "/api/traces/" + "1" * 32)[1])["data"][0]
        check(len(trace["spans"]) == 1 and "corrupt block" in trace["warnings"][0], trace)
        check(json.loads(get(server, "/api/v2/traces/" + "1" * 32)[1])["status"] == "PARTIAL", "Tempo")
        body = server.request("GET", "/api/v2/traces/" + "1" * 32, headers={"Accept": "application/protobuf"})[1]
        check(b"\x18\x01\x22" in body and body.endswith(b".mdb"), body)  # fields 3 and 4
        check(server.counter("belfry_log_store_corrupt_blocks") > 0, "the metric")
        status = belfry("status", "--data", server.data)
        names_all = all(f"{store}: " in status.stdout.splitlines()[0] for store in ("Metrics", "Traces", "Logs"))
        check(status.returncode == 1 and names_all, status)
        for name in ("copy", "copy.tar"):
            made = belfry("backup", f"{scratch}/{name}", "--data", server.data)
            check(made.returncode == 1 and "logs/seal-" in made.stderr, made)
            verified = belfry("verify", f"{scratch}/{name}")
            check(verified.returncode == 1 and verified.stdout.count(".mdb: ") == 3, verified)


def test_an_export_keeps_the_intact_samples_and_reports_the_corrupt_block():
    with Server(env=QUIET) as server, tempfile.TemporaryDirectory() as scratch:
        fill(server)
        server.stop()
        corrupt(max(glob.glob(f"{server.data}/metrics/*.mdb"), key=os.path.getsize), with_parity=True)
        server.start()
        # These sort first, so the response has begun when the export reads the corrupt block.
        server.write([({"__name__": "a", "i": f"{i:01000}"}, [(NOW_S * 1000, 1)]) for i in range(600)])
        intact = int(server.query("sum(count_over_time(m[1h]))")[0]["value"][1])
        for selectors, count in ((["m"], intact), (["a", "m"], intact + 600)):
            done = belfry("export", *selectors, "--output", f"{scratch}/out", "--data", server.data)
            check(done.returncode == 1 and "corrupt block" in done.stderr, done)
            with open(f"{scratch}/out") as file:
                lines = [line for line in file if not line.startswith("# TYPE")]
            check(len(lines) == count + 1 and lines[-1] == "# EOF\n", (len(lines), count, lines[-2:]))
        check(belfry("export", "a", "--data", server.data).returncode == 0, "intact series")
        body = get(server, "/api/v1/export", allow_partial="true", **{"match[]": '{__name__=~"a|m"}'})[1]
        *series, last = map(json.loads, body.splitlines())
        check(sum(len(one["values"]) for one in series) == intact + 600 and "corrupt block" in last["warning"], last)


def test_a_lost_metric_file_costs_only_its_samples_and_a_backup_reports_it():
    for lost in range(3):
        with Server(env=QUIET) as server, tempfile.TemporaryDirectory() as scratch:
            now_ms = int(time.time()) * 1000
            for n in range(4):
                server.write([({"__name__": "m", "i": str(i)}, [(now_ms - 9000 + n, 1)]) for i in range(10)])
                check(belfry("backup", f"{scratch}/{n}", "--data", server.data).returncode == 0, "it also flushes")
            server.stop()
            os.remove(sorted(glob.glob(f"{server.data}/metrics/seal-*.mdb"))[lost])
            found = server.start().query("sum(count_over_time(m[1h]))")
            check(found and found[0]["value"][1] == "30", (lost, found))
            made = belfry("backup", scratch + "/copy", "--data", server.data)
            check(made.returncode == 1 and "metrics/quarantine/" in made.stderr, made)
            check(belfry("verify", scratch + "/copy").returncode == 1, "the backup is incomplete")


def test_a_backup_and_the_scrubber_report_corrupt_topics():
    with Server(env=QUIET) as server, tempfile.TemporaryDirectory() as scratch:
        server.request("POST", "/api/v1/belfry/queue/topics/t/records", json.dumps({"value": "needle"}))
        check(belfry("backup", scratch + "/intact", "--data", server.data).returncode == 0, "an intact backup")
        segment, block_map = (f"topics/{1:020}.{suffix}" for suffix in ("seg", "map"))
        for name, offset in ((segment, lambda content: content.index(b"needle")), (block_map, lambda _: 4)):
            with open(f"{server.data}/{name}", "r+b") as file:
                content = file.read()
                file.seek(offset(content))
                file.write(bytes([content[offset(content)] ^ 1]))
        made = belfry("backup", scratch + "/copy", "--data", server.data)
        check(made.returncode == 1 and segment in made.stderr and block_map not in made.stderr, made)
        check(not os.path.exists(f"{scratch}/copy/{block_map}"), "the backup has the corrupt index")
        check(belfry("verify", scratch + "/copy").stdout.count(segment) == 1, "the copy")
        server.stop()
        server.flags += ["--set", "server.scrub_interval=1s"]
        server.start()
        wait(
            "the scrubber finds it",
            lambda: f"{segment} was found corrupt" in belfry("status", "--data", server.data).stdout,
        )


def test_a_backup_repairs_what_it_can_and_has_the_files_of_the_node():
    with Server(env=QUIET) as server, tempfile.TemporaryDirectory() as scratch:
        fill(server)
        server.stop()
        corrupt_all(server, with_parity=False)
        os.mkdir(server.data + "/tls")
        with open(server.data + "/tls/key.pem", "w") as file:
            file.write("secret")
        server.start()
        made = belfry("backup", scratch + "/copy.tar", "--data", server.data)
        check(made.returncode == 0, made)
        for path in (scratch + "/copy.tar", server.data):
            check(belfry("verify", path).returncode == 0, path)
        with tarfile.open(scratch + "/copy.tar") as archive:
            check({"tls/key.pem", "log_sources.json"} <= set(archive.getnames()), archive.getnames())
        check(belfry("restore", scratch + "/copy.tar", "--data", scratch + "/new").returncode == 0, "restore")
        check(os.stat(scratch + "/new/tls/key.pem").st_mode & 0o077 == 0, "the key is private")
        with Server(env=QUIET, data=scratch + "/new") as restored:
            answer = json.loads(get(restored, "/loki/api/v1/query_range", query='{job="j"}', limit=1000)[1])
            check(sum(len(s["values"]) for s in answer["data"]["result"]) == 800 and "warnings" not in answer, "lines")


def test_an_empty_catalog_is_not_taken_for_a_new_one():
    with Server(env=QUIET) as server, tempfile.TemporaryDirectory() as directory:
        backup, data = f"{directory}/backup", f"{directory}/data"
        for command in (
            ["keys", "create", "k", "--scope", "read", "--data", server.data],
            ["backup", backup, "--data", server.data],
            ["restore", backup, "--data", data],
        ):
            subprocess.run([BINARY, *command], check=True, capture_output=True, timeout=60)
        restored = Server("--listen", "127.0.0.1:0", env=QUIET, data=data)
        restored.start()
        restored.stop()
        os.truncate(f"{data}/catalog.sqlite", 0)
        verified = subprocess.run([BINARY, "verify", data], capture_output=True, text=True, timeout=60)
        check(verified.returncode == 1 and "catalog.sqlite: the file is empty" in verified.stdout, verified)
        check("the file is empty" in refused_start(restored), "it must not start without its users and keys")


def test_a_deleted_store_file_is_still_reported_after_a_second_restart():
    with Server(env=QUIET) as server:
        fill(server)
        server.stop()
        for store in ("metrics", "traces", "logs"):
            os.remove(max(glob.glob(f"{server.data}/{store}/*.mdb"), key=os.path.getsize))
        for _ in range(2):
            server.start()
            check(belfry("status", "--data", server.data).returncode == 1, "the status reports the loss")
            server.stop()
        check(belfry("verify", server.data).stdout.count("data was lost") == 3, belfry("verify", server.data))


def test_what_is_deleted_under_a_running_server_is_reported():
    names = ("log", "topics", "alarms.sqlite")
    with Server(env={**QUIET, "BELFRY_SERVER__SCRUB_INTERVAL": "1s"}) as server:
        subprocess.run(["rm", "-r", *names], cwd=server.data, check=True)
        for name in names:
            wait(f"{name} is reported", lambda: any(f"/{name} error=missing" in line for line in server.output))
        check(belfry("status", "--data", server.data).returncode == 1, "the exit code")
        server.kill()
        subprocess.run(["rm", "-r", "traces", "catalog.sqlite"], cwd=server.data, check=True)
        found = belfry("verify", server.data).stdout
        check(
            all(f"{name}: missing" in found for name in ("topics", "alarms.sqlite", "traces", "catalog.sqlite")), found
        )


def test_verify_reports_missing_and_truncated_files_of_a_cluster_node():
    with Cluster(1) as cluster:
        node, copy = cluster.nodes[0], cluster.dir + "/copy"
        check(node.stop() == 0, "a clean stop")
        check(belfry("verify", node.data).returncode == 0, "an intact node")
        raft_files = [f"{journal}/raft-{name}" for journal in ("log", "topics") for name in ("start", "vote")]
        cases = [(["rm", "-r", name], "missing") for name in ("log", "topics", "cluster.json", *raft_files)]
        for size in "0", "20":
            cases += [
                (["truncate", "-s", size, n], "the file is truncated") for n in ("cluster.json", "cluster.json.spare")
            ]
        for command, problem in cases:
            subprocess.run(["cp", "-a", node.data, copy], check=True)
            subprocess.run(command, cwd=copy, check=True)
            verified = belfry("verify", copy)
            check(verified.returncode == 1 and f"{command[-1]}: {problem}" in verified.stdout, (command, verified))
            shutil.rmtree(copy)


def test_a_start_without_the_wal_reports_the_loss():
    with Server(env=QUIET) as server:
        server.kill()
        subprocess.run(["rm", "-r", "log"], cwd=server.data, check=True)
        server.start()
        status = belfry("status", "--data", server.data)
        check(status.returncode == 1 and "log was found corrupt (missing)" in status.stdout, status)


def test_a_catalog_that_is_behind_the_trimmed_wal_is_refused():
    with Server(env={**QUIET, "BELFRY_JOURNAL__SEGMENT_BYTES": "1MiB", "BELFRY_QUEUE__TRIM_BYTES": "64KiB"}) as server:
        server.stop()
        with open(f"{server.data}/catalog.sqlite", "rb") as file:
            outdated = file.read()
        server.start()
        check(belfry("keys", "create", "k", "--scope", "read", "--data", server.data).returncode == 0, "a change")
        with tempfile.TemporaryDirectory() as scratch:
            check(belfry("backup", scratch + "/copy", "--data", server.data).returncode == 0, "backup")
            check(os.path.exists(scratch + "/copy/clock"), "a new server's backup has the clock state")
        for i in range(8):  # no spans, which would stay in the WAL after the shutdown
            lines = [[str(NOW_S * 10**9 + k), random.Random(i * 100 + k).randbytes(2000).hex()] for k in range(100)]
            check(push(server, {"job": str(i)}, lines)[0] == 204, "push")
        server.stop()
        with open(f"{server.data}/catalog.sqlite", "wb") as file:
            file.write(outdated)
        check("catalog.sqlite is outdated" in refused_start(server), "it must not start without the change")


def test_a_trace_warns_of_lost_spans_that_are_hours_from_its_other_spans():
    with Server(env=QUIET) as server:
        for hours in (6, 1):
            span = {"traceId": "1" * 32, "id": f"{hours:016x}", "timestamp": (NOW_S - hours * 3600) * 10**6}
            server.request("POST", "/api/v2/spans", json.dumps([span]), {"Content-Type": "application/json"})
            server.stop()
            server.start()
        server.stop()
        os.truncate(max(glob.glob(f"{server.data}/traces/*.mdb")), 100)
        server.start()
        _, body, headers = server.request("GET", "/api/v2/trace/" + "1" * 32)
        check("warning" in headers, body)
