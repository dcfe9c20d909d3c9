"""check-config, the start, a reload and the watcher agree about every referenced file."""
import contextlib
import subprocess
from pathlib import Path
from tempfile import TemporaryDirectory

from alarms_test import call
from egress_rig import certificate
from harness import BINARY, Server, check, until

FILES = {
    "prometheus.yml": """global: {evaluation_interval: 1s, external_labels: {env: prod, team: all}}
rule_files: [rules.yml]
scrape_config_files: [jobs.yml]
""",
    "jobs.yml": """scrape_configs:
- {job_name: a, tls_config: {ca_file: ca.pem}, file_sd_configs: [{files: [targets.json]}]}
""",
    "targets.json": "[]",
    "rules.yml": """groups:
- name: g
  rules: [{alert: Down, expr: vector(1), labels: {team: db}, annotations: {summary: "in {{ $externalLabels.env }}"}}]
""",
    "alertmanager.yml": "route: {receiver: ops}\nreceivers: [{name: ops}]\ntemplates: [a.tmpl]\n",
    "a.tmpl": '{{ define "a" }}a{{ end }}',
    "checks.yml": "{}",
    "keys": "k" * 40,
}
KEYS = {
    "scrape.config_file": "prometheus.yml",
    "forward.file": "prometheus.yml",
    "alarms.routing_file": "alertmanager.yml",
    "agent.checks_file": "checks.yml",
    "auth.ingest_key_file": "keys",
}
BROKEN = "{{ ["


@contextlib.contextmanager
def installation():
    with TemporaryDirectory() as name:
        directory = Path(name)
        certificate(name, "ca")
        for file, text in FILES.items():
            (directory / file).write_text(text)
        toml = 'rules.watch = "1s"\n' + "".join(f'{key} = "{directory / file}"\n' for key, file in KEYS.items())
        (directory / "belfry.toml").write_text(toml)
        yield directory, Server("--config", f"{name}/belfry.toml")


def belfry(*words):
    done = subprocess.run([BINARY, *words], capture_output=True, text=True, timeout=60)
    return done.returncode, done.stdout + done.stderr


def status_is(server, code, *texts):
    found, output = belfry("status", "--data", server.data)
    return found == code and all(text in output for text in texts)


def reload(server):
    return server.request("POST", "/-/reload", headers=server.admin())[0]


def test_a_broken_file_fails_the_check_the_reload_and_the_status_until_it_is_fixed():
    with installation() as (directory, server), server:
        code, output = belfry("check-config", directory / "belfry.toml")
        check(code == 0 and "belfry: " not in output, output)
        for name in *FILES, "ca.pem", "belfry.toml":
            valid = (directory / name).read_text()
            (directory / name).write_text(BROKEN)
            code, output = belfry("check-config", directory / "belfry.toml")
            check(code == 1 and name in output, f"{name}: {output}")
            check(reload(server) == 400, f"reload with {name}")
            until(f"{name} is reported", lambda: status_is(server, 1, name, "is not in effect"))
            check(not status_is(server, 1, "require a restart"), f"a restart does not fix {name}")
            check(server.api("rules")["groups"], f"the rules survive {name}")
            check(not server.api("status/runtimeinfo")["reloadConfigSuccess"], f"runtimeinfo with a broken {name}")
            (directory / name).write_text(valid)
            until(f"the watcher sees the fix of {name}", lambda: status_is(server, 0))
            check(server.api("status/runtimeinfo")["reloadConfigSuccess"], f"runtimeinfo with a fixed {name}")


def test_a_file_that_is_broken_at_startup_says_what_is_missing():
    for name, consequence in (
        ("alertmanager.yml", "No routes"),
        ("rules.yml", "not evaluated"),
        ("jobs.yml", "not scraped"),
    ):
        with installation() as (directory, server):
            (directory / name).write_text(BROKEN)
            with server:
                until(name, lambda: status_is(server, 1, name, consequence))
                check(name == "rules.yml" or server.api("rules")["groups"], "the rules run")


def test_a_change_that_needs_a_restart_is_reported():
    with installation() as (directory, server), server:
        (directory / "prometheus.yml").write_text(FILES["prometheus.yml"] + "scrape_configs: [{job_name: b}]\n")
        check(reload(server) == 200 and status_is(server, 0), "a scrape job does not concern forwarding")
        (directory / "prometheus.yml").write_text(FILES["prometheus.yml"] + "belfry_traces: [{file: spans}]\n")
        until("a warning", lambda: status_is(server, 0, "forward.file require a restart"))
        check(reload(server) == 200, "the files are valid")
        until("an error", lambda: status_is(server, 1, "forward.file require a restart"))
        server.stop()
        server.start()
        until("in effect", lambda: status_is(server, 0))


def test_global_settings_apply_to_rules_and_federation():
    with installation() as (directory, server), server:
        alert = until("an alert", lambda: call(server, "GET", "/api/v2/alerts"))[0]
        check(alert["labels"]["env"] == "prod" and alert["labels"]["team"] == "db", alert)
        check(alert["annotations"]["summary"] == "in prod", alert)
        check("env" not in until("ALERTS", lambda: server.query("ALERTS"))[0]["metric"], "stored without it")
        federated = lambda: server.request("GET", "/federate?match[]=ALERTS")[1]
        check(b'env="prod"' in federated(), federated())
        (directory / "prometheus.yml").write_text(FILES["prometheus.yml"].replace("1s", "2s").replace("prod", "test"))
        until("the new interval", lambda: [g["interval"] for g in server.api("rules")["groups"]] == [2])
        check(b'env="test"' in federated(), federated())
