"""Gives the same rules and routing to Prometheus with Alertmanager and to Belfry, and compares what each integration is
sent while three alerts fire, one resolves, and all resolve. PROMETHEUS and ALERTMANAGER name the programs.

It runs in a network namespace of its own, because some integrations have a fixed public URL."""
import contextlib
import json
import os
import subprocess
import sys
import tempfile

sys.path.insert(1, os.path.dirname(os.path.dirname(os.path.abspath(__file__))))

import files
from compare import compare
from harness import Server, until
from mocks import Service
from notify_test import OPEN
from ports import free_ports, wait_for

PUBLIC_URL = "http://public.example"
PHASES = (("web-2", "web-10", "web-1"), ("web-2", "web-1"), ())


def start(stack, directory, program, port, *flags):
    command = [
        os.path.abspath(os.environ[program]),
        f"--web.listen-address=127.0.0.1:{port}",
        f"--web.external-url={PUBLIC_URL}",
    ]
    process = stack.enter_context(subprocess.Popen([*command, "--log.level=error", *flags], cwd=directory))
    stack.callback(process.kill)
    wait_for(f"http://127.0.0.1:{port}/-/ready", 120)


def make_receivers(directory):
    """Each integration with its defaults and with custom settings, and a mock for each."""
    services, receivers = {}, {}
    for kind in files.integrations("", "", ""):
        for variant in ("default", "custom"):
            service = services[f"{kind}-{variant}"] = Service(directory)
            url = "http://" + service.address
            required, custom = files.integrations(url + "/prefix/", url, f"127.0.0.1:{service.smtp.port}")[kind]
            receivers[f"{kind}-{variant}"] = {**required, **custom} if variant == "custom" else required
    return services, receivers


def lagging(services, phase):
    # Jira gets a search and a new issue while alerts fire, and only a search at the end.
    wanted = lambda name: (2, 4, 5)[phase] if name.startswith("jira") else phase + 1
    return [
        f"{name} from {side}"
        for name, service in services.items()
        for side in ("Alertmanager", "Belfry")
        if len(service.requests(side == "Belfry")) < wanted(name)
    ]


def record(stack):
    directory = stack.enter_context(tempfile.TemporaryDirectory(prefix="belfry-oracle-"))
    exporter, (services, receivers) = Service(directory), make_receivers(directory)
    alertmanager, prometheus = free_ports(2)
    scraping = files.prometheus(exporter.address, f"127.0.0.1:{alertmanager}")
    for name, content in {
        "rules": files.RULES,
        "prometheus": scraping,
        "alertmanager": files.routing(receivers),
    }.items():
        with open(f"{directory}/{name}.yml", "w") as file:
            json.dump(content, file, indent=1)
    start(
        stack,
        directory,
        "ALERTMANAGER",
        alertmanager,
        "--config.file=alertmanager.yml",
        "--storage.path=alerts",
        "--cluster.listen-address=",
    )
    start(
        stack,
        directory,
        "PROMETHEUS",
        prometheus,
        "--config.file=prometheus.yml",
        "--storage.tsdb.path=tsdb",
        "--rules.alert.resend-delay=10s",
    )
    settings = {
        "BELFRY_SCRAPE__CONFIG_FILE": directory + "/prometheus.yml",
        "BELFRY_ALARMS__ROUTING_FILE": directory + "/alertmanager.yml",
        "BELFRY_ALARMS__READY_MADE": "false",
        "BELFRY_SERVER__PUBLIC_URL": PUBLIC_URL,
    }
    belfry = stack.enter_context(Server(env={**OPEN, **settings}))
    for phase, full in enumerate(PHASES):
        exporter.metrics = "".join(
            f'disk_used_ratio{{instance="{x}"}} {0.97 if x in full else 0.5}\n' for x in PHASES[0]
        )
        until(
            lambda: f"missing: {lagging(services, phase)}\n" + "\n".join(belfry.output[-20:]),
            lambda: not lagging(services, phase),
            90,
        )
    return {name: (service.requests(False), service.requests(True)) for name, service in services.items()}


def main():
    if sys.argv[1:] != ["--isolated"]:
        os.execvp("unshare", ["unshare", "--map-root-user", "--net", sys.executable, "-B", __file__, "--isolated"])
    subprocess.run(["ip", "link", "set", "lo", "up"], check=True)
    with contextlib.ExitStack() as stack:
        recorded = record(stack)
    failed = 0
    for name, (theirs, ours) in recorded.items():
        equal, intended, wrong = compare(name, theirs, ours)
        print(
            f"{'FAILED' if wrong else 'ok'} {name}: {equal} fields equal, {intended} intended differences",
            *wrong,
            sep="\n  ",
        )
        failed += bool(wrong)
    print(f"{len(recorded) - failed} passed, {failed} failed")
    return bool(failed)


if __name__ == "__main__":
    sys.exit(main())
