"""`belfry get`, `belfry apply` and the directory that the server applies."""
import json
import os
import pathlib
import subprocess
import tempfile
import urllib.parse

from cluster_test import QUIET, status_of, wait
from drill_clock import DrillClock
from harness import BINARY, Server, check

FILE = """kind: alarm
name: 07:30
description: no
language: promql
expression: cups > 1
interval_ms: 5m
labels: {env: on, version: 1.10}
alarm_actions: [équipe]
---
kind: receiver
name: équipe
type: webhook
address: {env: HOOK}
"""
HOOK = {"HOOK": "http://127.0.0.1:9/hush"}


def belfry(server, *words, status=0, text=None):
    command = [BINARY, *map(str, words), "--data", server.data]
    done = subprocess.run(command, input=text, capture_output=True, text=True, env=os.environ | HOOK, timeout=60)
    output = done.stdout + done.stderr
    check(done.returncode == status and "hush" not in output, f"{words}: exit code {done.returncode}: {output}")
    return output


def test_files_apply_as_editors_save_them():
    with Server(env=QUIET) as server, tempfile.TemporaryDirectory() as directory:
        path = pathlib.Path(directory, "a.YML")
        path.write_text(FILE)
        check("2 created" in belfry(server, "apply", directory, "--dry-run", status=1), "the dry run")
        check(belfry(server, "get", "all") == "", "the dry run wrote")
        belfry(server, "apply", directory)
        exported = belfry(server, "get", "all")
        for line in ("name: '07:30'", "description: 'no'", "env: 'on'", "version: '1.10'"):
            check(line in exported, exported)
        for encoding in ("utf-8-sig", "utf-16", "cp1252"):
            path.write_bytes(f"---\n{FILE}---\n".replace("\n", "\r\n").encode(encoding))
            check("2 unchanged" in belfry(server, "apply", "-f", path, "--dry-run"), encoding)
        for text in (exported, belfry(server, "get", "all", "--json")):
            check("2 unchanged" in belfry(server, "apply", "-", text=text), text)
        with Server(env=QUIET) as empty:
            check("address" in belfry(empty, "apply", "-", text=exported, status=2), "the missing secret")
            belfry(empty, "apply", "-", "--tenant", "shop", text=exported.replace("'***'", "{env: HOOK}"))
            check(
                belfry(empty, "get", "all") == "" and "07:30" in belfry(empty, "get", "alarms", "--tenant", "shop"),
                "tenants",
            )


def test_errors_name_the_file_and_line_and_change_nothing():
    with Server(env=QUIET) as server, tempfile.TemporaryDirectory() as directory:
        path = pathlib.Path(directory, "a.yaml")
        for old, new, line in (
            ("5m", "soon", 6),
            ("labels", "lables", 7),
            ("[équipe]", "[nobody]", 8),
            ("> 1", ">", 5),
            ("HOOK", "UNSET", 13),
            ("type:", "\ttype:", 12),
            ("kind: alarm", "kind: alarn", 1),
            ("language: promql", "", 1),
            ("language: promql", "indicator: error_rate", 5),
            ("description: no", "tenant: production", 3),
        ):
            path.write_text(FILE.replace(old, new))
            output = belfry(server, "apply", directory, "--tenant", "default", status=2)
            check(f"{path}:{line}: " in output, output)
        check(belfry(server, "get", "all") == "", "something was written")


def test_pruning_an_override_restores_the_built_in_alarm():
    with Server(env=QUIET | {"BELFRY_ALARMS__READY_MADE": "true"}) as server:
        wait("built-in alarms", lambda: b"CPU busy" in server.request("GET", "/api/v1/belfry/alarm-definitions")[1])
        # The server creates the second one only with the first monitor.
        for name in ("CPU busy", "Uptime monitor is down"):
            belfry(server, "apply", "-", text=f"{{kind: alarm, name: {name}, language: promql, expression: cups > 1}}")
            check("is restored" in belfry(server, "apply", "-", "--prune", "--yes", text="[]"), name)
            check("cups" not in belfry(server, "get", "alarm", name), name)
        check(belfry(server, "get", "all") == "", "a restored alarm counts as edited")


def test_empty_input_prunes_nothing():
    with Server(
        env=QUIET
    ) as server, tempfile.TemporaryDirectory() as directory, tempfile.TemporaryDirectory() as empty:
        for name, text in zip("abc", (*FILE.split("---\n"), "# a placeholder")):
            pathlib.Path(directory, name + ".yaml").write_text(text)
        check("2 created" in belfry(server, "apply", directory, "--prune", "--yes"), "a placeholder is accepted")
        pathlib.Path(directory, "a.yaml").write_text("")
        for source in (directory, empty, "-"):
            belfry(server, "apply", source, "--prune", "--yes", text="", status=2)
        check("07:30" in belfry(server, "get", "alarms"), "the alarm was pruned")
        pathlib.Path(directory, "a.yaml").write_text("[]")
        check("1 deleted" in belfry(server, "apply", directory, "--prune", "--yes"), "an explicit empty list")


def test_check_config_says_that_it_does_not_validate_resources():
    with tempfile.TemporaryDirectory() as directory:
        pathlib.Path(directory, "a.yaml").write_text("kind: receiver\nname: chat\ntype: slak\n")
        config = pathlib.Path(directory, "belfry.toml")
        config.write_text(f'[server]\nresources_dir = "{directory}"\n')
        done = subprocess.run([BINARY, "check-config", config], capture_output=True, text=True, timeout=60)
        check(done.returncode == 0 and f"--dry-run {directory}" in done.stderr, done)


def test_a_dashboard_is_read_from_its_exported_file():
    with tempfile.TemporaryDirectory() as directory, Server(env=QUIET) as server:
        pathlib.Path(directory, "a.yaml").write_text("kind: dashboard\nname: shop\ndashboard: {file: .shop.json}")
        pathlib.Path(directory, ".shop.json").write_text('{"format": 1, "title": "2024", "panels": []}')
        belfry(server, "apply", directory)
        check("title: '2024'" in belfry(server, "get", "dashboards"), "the title")


def test_the_server_follows_its_directory():
    with tempfile.TemporaryDirectory() as directory:
        path = pathlib.Path(directory, "a.yaml")
        path.write_text(FILE)
        pathlib.Path(directory, ".hidden.yaml").write_text("[")
        with Server("--set", f"server.resources_dir={directory}", env=QUIET | HOOK) as server:
            wait("the files are applied", lambda: "07:30" in belfry(server, "get", "all"))
            name = urllib.parse.quote(json.loads(belfry(server, "get", "alarms", "--json"))[0]["name"])
            deleted = server.request("DELETE", "/api/v1/belfry/resources/alarm/" + name, headers=server.admin())
            check(deleted[0] == 200, deleted)
            wait("the deleted alarm is recreated", lambda: belfry(server, "get", "alarms"))
            path.write_text(FILE.replace("5m", "soon"))
            wait("the error is reported", lambda: f"{path}:6" in status_of(server)[1])
            check(status_of(server)[0] == 1 and "07:30" in belfry(server, "get", "all"), "the old version stays")
            path.write_text(FILE.split("---")[1])
            wait("the error is gone", lambda: "pruning waits" in status_of(server)[1])
            path.unlink()
            check(server.request("POST", "/-/reload", headers=server.admin())[0] == 400, "an empty directory")
            check("équipe" in belfry(server, "get", "all"), "an empty directory deleted everything")


def test_a_truncated_or_briefly_missing_file_keeps_its_resources():
    alarm = "{kind: alarm, name: %s, language: promql, expression: x > 1}"
    with tempfile.TemporaryDirectory() as directory:
        first, second, moved = (pathlib.Path(directory, name + ".yaml") for name in "abc")
        first.write_text(alarm % "first")
        second.write_text(alarm % "second")
        clock = DrillClock(directory, 1)
        with Server(
            "--set", f"server.resources_dir={directory}", env={**QUIET, **clock.environment("server")}
        ) as server:

            def expect(status, names):
                response = server.request("POST", "/-/reload", headers=server.admin())
                found = {one["name"] for one in json.loads(belfry(server, "get", "alarms", "--json"))}
                check((response[0], found) == (status, names), (response, found))

            expect(200, {"first", "second"})
            second.write_text("")
            expect(400, {"first", "second"})
            second.unlink()
            expect(200, {"first", "second"})
            wait("the delay is reported", lambda: "pruning waits" in status_of(server)[1])
            moved.write_text(alarm % "second")
            expect(200, {"first", "second"})
            wait("a moved file is not reported", lambda: "pruning waits" not in status_of(server)[1])
            moved.unlink()
            first.write_text(f"{alarm % 'first'}\n---\n{alarm % 'second'}\n")
            expect(200, {"first", "second"})
            clock.skip(500)  # the earlier absence does not count
            first.write_text(alarm % "first")
            expect(200, {"first", "second"})
            clock.skip(500)
            first.write_text(alarm % "first" + "\n")  # a change does not restart the delay
            expect(200, {"first", "second"})
            clock.skip(101)
            wait("a removed resource is pruned", lambda: "second" not in belfry(server, "get", "alarms"))
