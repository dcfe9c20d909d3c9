"""Versions, crash reports and support bundles."""
import glob
import ctypes
import io
import json
import os
import re
import resource
import shlex
import signal
import subprocess
import tarfile
import tempfile
import time

from cluster_test import Cluster, wait
from drill_rig import Endpoint
from fleet_rig import agents, bearer, new_key, plain_agent
from harness import BINARY, Server, check

API = "/api/v1/belfry/"
PLANTED = "plantedsecret"


def run(*words, **options):
    return subprocess.run([os.path.abspath(BINARY), *words], capture_output=True, timeout=120, **options)


def build():
    return json.loads(run("version", "--json").stdout)


def get(server, path):
    status, body, _ = server.request("GET", path, headers=server.admin())
    check(status == 200, f"{path}: HTTP {status} {body[:300]!r}")
    return json.loads(body)


def crash(server, number):
    resource.prlimit(server.process.pid, resource.RLIMIT_CORE, (0, 0))
    # To the main thread. While that creates a thread, it blocks all signals, and another one would take this one.
    check(ctypes.CDLL(None).tgkill(server.process.pid, server.process.pid, int(number)) == 0, "tgkill")
    check(server.process.wait(60) == -number, f"exit status {server.process.returncode}")
    wait("the report is printed", lambda: any("addr2line" in line for line in server.output))


def bundle(*flags):
    """The files of a new bundle, by name."""
    done = run("support-bundle", "-", *flags)
    check(done.returncode == 0, done.stderr)
    with tarfile.open(fileobj=io.BytesIO(done.stdout), mode="r:gz") as archive:
        return {os.path.basename(one.name): archive.extractfile(one).read().decode() for one in archive}


def test_the_server_and_its_agents_report_version_and_commit():
    own = build()
    version, commit = own["version"], own["commit"]
    check(re.fullmatch(r"\d+\.\d+\.\d+", version) and re.fullmatch(r"[0-9a-f]{40}|unknown", commit), own)
    check(run("version", text=True).stdout.startswith(f"belfry {version} (commit {commit}, "), "belfry version")
    label = version if commit == "unknown" else f"{version} ({commit[:12]})"
    with Server() as server:
        check(get(server, API + "frame")["commit"] == commit, "the frame")
        check(server.counter("belfry_build_info", version=version, revision=commit) == 1, "the metric")
        check(server.api("status/buildinfo")["revision"] == "belfry " + label, "Prometheus")
        for path in ("/loki/api/v1/status/buildinfo", "/api/status/buildinfo"):
            check(get(server, path)["revision"] == "belfry " + label, path)
        check(get(server, "/api/v2/status")["versionInfo"]["revision"] == commit, "Alertmanager")

        key = new_key(server, "ingest")
        old = {"id": "00000000-0000-4000-8000-000000000001", "name": "old", "version": "0.1.0"}
        check(server.request("POST", API + "agents/heartbeat", json.dumps(old), bearer(key))[0] == 200, "heartbeat")
        with plain_agent(f"http://127.0.0.1:{server.port}", key, "new"):
            wait("both agents are registered", lambda: len(agents(server)) == 2)
            found = {name: (one["commit"], one["outdated"]) for name, one in agents(server).items()}
            check(found == {"old": ("", True), "new": (commit, False)}, found)
            table = run("agents", "list", "--data", server.data, text=True).stdout
            check(label in table and "0.1.0 (outdated)" in table, table)


def test_each_node_reports_its_commit_and_serves_its_own_bundle():
    with Cluster(3) as cluster:
        commits = lambda: [node.get("commit") for node in cluster.report()["nodes"]]
        wait("all nodes report their commit", lambda: commits() == [build()["commit"]] * 3)
        follower = cluster.nodes[2]
        crash(follower, signal.SIGBUS)
        follower.start(wait_s=60)
        files = bundle("--data", follower.data)
        check("SIGBUS" in files["crash-1.txt"] and len(json.loads(files["nodes.json"])["nodes"]) == 3, files)
        check("crash-1.txt" not in bundle("--data", cluster.nodes[0].data), "the leader has not crashed")


def test_a_backtrace_resolves_and_the_next_start_reports_the_crash():
    with Server() as server:
        crash(server, signal.SIGSEGV)
        with open(server.data + "/diagnostics/crash-1.txt") as file:
            report = file.read()
        check(report in "\n".join(server.output) + "\n", "the log and the file differ")
        check(f"sent by process: {os.getpid()}\n" in report, report)

        symbols = BINARY + ".debug" if os.path.exists(BINARY + ".debug") else BINARY
        notes = subprocess.run(["readelf", "-n", symbols], capture_output=True, text=True).stdout
        check(re.search(r"Build ID: (\w+)", notes)[1] == re.search(r"build ID: (\w+)", report)[1], report)
        command = [symbols if word == "belfry.debug" else word for word in shlex.split(report.splitlines()[-1])]
        resolved = subprocess.run(command, capture_output=True, text=True, check=True).stdout
        check(re.search(r"\bserve\b.*\bmain\b", resolved, re.S), resolved)  # the main thread takes a sent signal

        server.start()
        check(any("an earlier run crashed" in line and "SIGSEGV" in line for line in server.output), server.output)
        status = run("status", "--data", server.data, text=True)
        check(status.returncode == 0 and "restarted after a crash (SIGSEGV at 20" in status.stdout, status.stdout)
        wait("the health level is a warning", lambda: server.counter("belfry_health_level", check="crash") == 2)
        check(run("verify", server.data).returncode == 0, "verify")
        with tarfile.open(fileobj=io.BytesIO(run("backup", "-", "--data", server.data).stdout)) as backup:
            check(not any("diagnostics" in name for name in backup.getnames()), backup.getnames())


def test_a_bundle_of_a_server_that_crashes_or_cannot_start():
    with Server("--log", "json", "--set", "catalog.keys_max=77") as server:
        for _ in range(2):
            crash(server, signal.SIGABRT)
            line = json.loads(next(line for line in server.output if "addr2line" in line))
            check(line["report"].startswith("Belfry crashed: SIGABRT"), line)
            files = bundle("--data", server.data)
            server.start()
        check({"crash-1.txt", "crash-2.txt", "crash-2.log", "notes.txt"} <= set(files), list(files))
        check("an earlier run crashed" in files["crash-2.log"] and "status.json" not in files, files)
        check(re.search(r'at="20[\d-]+T[\d:]+Z"', files["crash-2.log"]), files["crash-2.log"])
        check("catalog.keys_max = 77" in files["configuration.txt"], files)
        check(json.loads(files["versions.json"])["server"] == build(), files)
        check("after 2 crashes" in get(server, API + "status")["judgement"]["sentence"], "the status")

        server.stop()
        occupied = Endpoint()
        check(run("serve", "--data", server.data, "--listen", occupied.address, env=server.env).returncode == 2, "port")
        files = bundle("--data", server.data)
        check(re.search("startup failed.* in use", files["latest.log"]), files["latest.log"])
        check('msg="stopping"' in files["previous.log"], files["previous.log"])


def test_a_bundle_has_no_secrets_and_no_telemetry():
    destination = Endpoint(f"cannot store customer {PLANTED}A with card 4111111111111111")
    destination.status = 400
    settings = {
        "forward.to": f"http://{destination.address}/{PLANTED}B",
        "forward.to_key": PLANTED + "C",
        "notify.smtp_password": PLANTED + "D",
        "alarms.heartbeat_url": f"{destination.url}/{PLANTED}E",
        "notify.external_url": f"{destination.url}/?token={PLANTED}F",
        "span.secret_patterns": PLANTED + "G",
        "rules.external_url": f"http://{PLANTED}H:{PLANTED}I@{destination.address}/",
    }
    flags = [word for pair in settings.items() for word in ("--set", "=".join(pair))]
    with Server("--log-level", "debug", *flags) as server:
        keys = [new_key(server, scope) for scope in ("admin", "read", "ingest")]
        link = re.search(r"#t=(\S+)", run("open", "--data", server.data, text=True).stdout)[1]
        secrets = [PLANTED, "4111111111111111", link, server.admin()["Authorization"][7:], *(k["key"] for k in keys)]
        server.write([({"__name__": "orders", "customer": PLANTED + "J"}, [(int(time.time() * 1000), 1)])])
        server.request("POST", "/api/v1/import/prometheus", f'orders{{customer="{PLANTED}K"}} {PLANTED}L\n')
        streams = [{"stream": {"app": PLANTED + "M"}, "values": [[PLANTED + "N", PLANTED + "O"]]}]
        as_json = {"Content-Type": "application/json"}
        server.request("POST", "/loki/api/v1/push", json.dumps({"streams": streams}), as_json)
        wait("the log quotes the destination", lambda: PLANTED + "A" in str(get(server, API + "diagnostics")))
        check(PLANTED + "L" in str(get(server, API + "status")), "the status quotes no rejected data")

        url = f"http://127.0.0.1:{server.port}"
        for key in keys[1:]:
            denied = run("support-bundle", "-", "--url", url, "--key", key["key"])
            check(denied.returncode == 1 and not denied.stdout, denied)
        online = bundle("--url", url, "--key", keys[0]["key"])
        check(json.loads(online["status.json"])["checks"] and "[redacted]" in online["latest.log"], online)
        check(f'forward.to = "{destination.url}/[redacted]"' in online["configuration.txt"], online)
        crash(server, signal.SIGILL)
        offline = bundle("--data", server.data)
        check("[redacted]" in offline["crash-1.log"], offline)
        for name, content in [*online.items(), *offline.items()]:
            leaks = [line for line in content.splitlines() if any(secret in line for secret in secrets)]
            check(not leaks, f"{name}: {leaks}")


def test_a_token_in_a_destinations_path_is_never_shown():
    destination = Endpoint(f"Cannot POST /{PLANTED}token/write")
    destination.status = 404
    with tempfile.NamedTemporaryFile("w", suffix=".yml") as file:
        file.write(f"remote_write: [{{url: '{destination.url}/{PLANTED}token/write'}}]")
        file.flush()
        with Server("--set", "forward.file=" + file.name) as server:
            server.write([({"__name__": "orders"}, [(int(time.time() * 1000), 1)])])
            wait("the status quotes the destination", lambda: "Cannot POST" in str(get(server, API + "status")))
            shown = [get(server, API + "status"), server.request("GET", "/metrics")[1], bundle("--data", server.data)]
            check(PLANTED not in str([*shown, server.output]), "the token is shown")


def test_belfrys_own_keys_are_redacted_in_logs():
    for setting in ("true", "false"):
        check_own_keys_are_redacted("--set", "span.redact_credentials=" + setting)


def check_own_keys_are_redacted(*flags):
    with Server(*flags) as server:
        key, local = new_key(server, "admin")["key"], server.admin()["Authorization"][7:]
        similar = f"bf_ {key[:-1]} {key}x bf_a_{'_' * 63}"
        line = f"sudo: BELFRY_KEY={key} ; COMMAND=belfry status --key {local}"
        values = [[str(time.time_ns() + n), text, {"command": line}] for n, text in enumerate((line, similar))]
        body = json.dumps({"streams": [{"stream": {"app": "sudo"}, "values": values}]})
        check(server.request("POST", "/loki/api/v1/push", body, {"Content-Type": "application/json"})[0] == 204, "push")
        redacted = f"sudo: BELFRY_KEY={key[:16]}[token] ; COMMAND=belfry status --key bf_l_[token]"
        (stream,) = get(server, "/loki/api/v1/query_range?direction=forward&query=%7Bapp%3D%22sudo%22%7D")["data"][
            "result"
        ]
        check([value[1] for value in stream["values"]] == [redacted, similar], stream)
        check(stream["stream"]["command"] == redacted, stream)


def test_an_agents_bundle_has_its_status_and_no_errors():
    with Server() as server:
        url, key = f"http://127.0.0.1:{server.port}", new_key(server, "ingest")["key"]
        agent = Server("--to", url, "--key", key)
        agent.command = "agent"
        with agent:
            files = bundle("--data", agent.data)
            check("status.json" in files and "notes.txt" not in files, files.get("notes.txt", list(files)))


def test_a_bundle_is_a_new_private_file():
    with Server() as server, tempfile.TemporaryDirectory() as directory:
        done = run("support-bundle", "--json", "--data", server.data, cwd=directory)
        (path,) = glob.glob(directory + "/belfry-support-*.tar.gz")
        check(json.loads(done.stdout)["path"] == os.path.basename(path) and os.stat(path).st_mode & 0o77 == 0, done)
        again = run("support-bundle", path, "--data", server.data)
        check(again.returncode == 1 and b"exists" in again.stderr, again)


def test_commands_find_the_data_directory_below_a_volume():
    with Server() as server:
        command = [BINARY, "keys", "list", "--data", os.path.dirname(server.data)]
        done = subprocess.run(command, capture_output=True, text=True)
        check(done.returncode == 0, done)
