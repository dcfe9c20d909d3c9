"""Hardware, systemd, containers and text files of a written host, on a server and in both agent modes."""
import contextlib
import json
import os
import socket
import subprocess
import tempfile
import threading
import time
import shutil
import urllib.parse

from harness import BINARY, NO_PORTS, Server, check, skip, until, until_value
from machine_mocks import Engine, Smartctl, Systemd, dbus_message, marshal, mdstat, write_tree


def flags(root, *settings):
    fast = [f"host.{name}_interval=1s" for name in ("store", "collector", "smart")]
    return [f"--set={one}" for one in (f"host.root={root}", *fast, *settings)]


def expect(server, values):
    for query, value in values.items():
        wanted = [] if value is None else [value]
        until_value(query, lambda: [float(row["value"][1]) for row in server.query(query)], wanted.__eq__, 90, 0.2)


def expect_lines(server, selector, lines):
    def stored():
        query = urllib.parse.urlencode({"query": selector, "limit": 5000})
        streams = json.loads(server.request("GET", "/loki/api/v1/query_range?" + query)[1])["data"]["result"]
        return sorted(entry[1] for stream in streams for entry in stream["values"])

    until_value(selector, stored, sorted(lines).__eq__, 90, 0.2)


@contextlib.contextmanager
def agent(server, *words):
    url, key = f"http://127.0.0.1:{server.port}", server.admin()["Authorization"].split()[1]
    command = [BINARY, "agent", "--to", url, "--key", key, "--set=agent.interval=1s", *words]
    with subprocess.Popen(command, env={**os.environ, **NO_PORTS}) as process:
        try:
            yield
        finally:
            process.kill()


def test_the_server_and_both_agent_modes_see_the_whole_machine():
    with tempfile.TemporaryDirectory() as root:
        systemd = Systemd(root, {"backup.service": "failed", "session-1.scope": "failed"})
        engine, smartctl = Engine(root + "/run/docker.sock"), Smartctl(root)
        smartctl.disk("sda", pending=8)
        web, db = engine.run("web"), engine.run("db")
        engine.print(web, "listening\n")
        cgroup = f"docker-{web['Id']}.scope"
        write_tree(
            root,
            {
                "proc/mdstat": mdstat("sdb1[1](F) sda1[0]", 1),
                "proc/4000/cgroup": "0::/../" + cgroup,
                f"sys/fs/cgroup/system.slice/{cgroup}/cpu.stat": "usage_usec 2500000",
                f"sys/fs/cgroup/system.slice/{cgroup}/memory.current": 9000,
                f"sys/fs/cgroup/system.slice/{cgroup}/memory.stat": "active_file 5\ninactive_file 1000",
                "sys/class/thermal/thermal_zone0/temp": 81500,
                "sys/class/power_supply/BAT0/capacity": 17,
                "text/backup.prom": 'backup_bytes{job="nightly",path="a=(b)"} 42',
            },
        )
        named = lambda name: flags(
            root, "host.smartctl=" + smartctl.path, f"host.textfile_directories={root}/text", "host.instance=" + name
        )
        buffering = ["--listen", "127.0.0.1:0", "--data", root + "/agent"]
        with Server(*named("a")) as server, agent(server, *named("b")), agent(server, *named("c"), *buffering):
            on_all = lambda *conditions: expect(server, {f"count({one})": 3 for one in conditions})
            on_all(
                'node_md_disks{state="failed"} == 1',
                "node_thermal_zone_temp == 81.5",
                "node_power_supply_capacity == 17",
                'node_systemd_unit_state{state="failed"} == 1',
                'smartctl_device_attribute{device="sda",attribute_id="197"} == 8',
                'container_cpu_usage_seconds_total{name="web"} == 2.5',
                'container_memory_working_set_bytes{name="web"} == 8000',
                'container_memory_working_set_bytes{name="db"} == 40e6',
                'backup_bytes{exported_job="nightly",path="a=(b)"} == 42',
            )
            expect_lines(server, '{container="web"}', ["listening"] * 2)  # an agent without a disk sends no logs
            systemd.units["backup.service"] = "active"
            engine.version = "1.52"
            del engine.containers[db["Id"]]
            on_all('node_systemd_unit_state{state="failed"} == 0')
            on_all("belfry_container_state")
            expect(server, {"min(node_scrape_collector_success)": 1})


def test_unreadable_and_hanging_sources_do_not_stall_the_others():
    with tempfile.TemporaryDirectory() as root:
        Systemd(root, {}).hangs = True
        smartctl = Smartctl(root)
        smartctl.disk("sda")
        smartctl.disk("sdb")
        write_tree(
            root, {"run/docker.sock": "", "text/good.prom": "good 1", "text/bad.prom": "half 1\nbad{", "proc/stat": ""}
        )
        os.mkfifo(root + "/proc/mdstat")
        with Server(*flags(root, "host.smartctl=" + smartctl.path, f"host.textfile_directories={root}/te*")) as server:
            expect(server, {"good": 1, "half": None, "sum(smartctl_device_smart_status)": 2})
            write_tree(root, {"text/good.prom": "good 2"})
            for name, text in ("sda", "Device is in STANDBY mode, exit(2)"), ("sdb", "Permission denied"):
                smartctl.report(name, {"smartctl": {"messages": [{"string": text}]}})
            expect(
                server,
                {
                    "good": 2,
                    'belfry_host_collector_error{collector="docker",error=~"connect to .*docker.sock: .*"}': 1,
                    'belfry_host_collector_error{collector="textfile",error=~".*bad.prom: line 2.*"}': 2,
                    'belfry_host_collector_error{collector="smart",error="/dev/sdb: Permission denied"}': 2,
                    "sum(smartctl_device_smart_status)": 2,
                },
            )
        check(server.process.returncode == 0, "a hanging source prevents a clean shutdown")
        with open(root + "/smart/calls") as calls:
            check(all("--scan" in call or "--nocheck=standby" in call for call in calls), "a disk may be woken")


def test_units_are_read_through_a_real_message_bus():
    if not shutil.which("dbus-daemon"):
        skip("dbus-daemon is not installed")
    with tempfile.TemporaryDirectory() as root:
        systemd = Systemd(root, {f"s{n}.service": "active" for n in range(300)})
        systemd.restarts["s299.service"] = 4
        rules = "".join(f'<allow {name}="*"/>' for name in ("own", "send_destination", "receive_sender"))
        write_tree(
            root,
            {
                "bus.xml": f'<busconfig><listen>unix:path={root}/bus</listen><policy context="default">{rules}</policy></busconfig>'
            },
        )
        daemon = subprocess.Popen(
            ["dbus-daemon", f"--config-file={root}/bus.xml", "--print-address"], stdout=subprocess.PIPE
        )
        try:
            daemon.stdout.readline()
            with Server(*flags(root, f"host.systemd_socket={root}/bus")) as server, socket.socket(
                socket.AF_UNIX
            ) as bus:
                expect(server, {'belfry_host_collector_error{error=~".*NameHasNoOwner"}': 2})
                bus.connect(root + "/bus")
                bus.sendall(f"\0AUTH EXTERNAL {str(os.geteuid()).encode().hex()}\r\nBEGIN\r\n".encode())
                stream = bus.makefile("rb")
                stream.readline()
                to = [
                    (1, "o", "/org/freedesktop/DBus"),
                    (2, "s", "org.freedesktop.DBus"),
                    (6, "s", "org.freedesktop.DBus"),
                ]
                name = marshal(bytearray(), "su", "org.freedesktop.systemd1", 0)
                bus.sendall(dbus_message(1, [*to, (3, "s", "Hello")]))
                bus.sendall(dbus_message(1, [*to, (3, "s", "RequestName"), (8, "g", "su")], name))
                threading.Thread(target=systemd.answer_calls, args=(stream, bus.sendall), daemon=True).start()
                expect(
                    server,
                    {
                        "count(node_systemd_service_restart_total)": 300,
                        'node_systemd_service_restart_total{name="s299.service"}': 4,
                    },
                )
        finally:
            daemon.kill()
            daemon.wait()


def test_container_logs_are_stored_once_across_crashes():
    with tempfile.TemporaryDirectory() as root:
        engine = Engine(root + "/run/podman/podman.sock")
        os.symlink("/run/podman/podman.sock", root + "/run/docker.sock")
        web = engine.run("shop-web-1", Labels={"com.docker.compose.service": "web"})
        tailed = engine.run("tailed")
        tailed["LogPath"] = root + "/tailed.log"
        write_tree(root, {"tailed.log": ""})
        for other in tailed, engine.run("muted", Labels={"belfry.logs": "false"}), engine.run("shipped", "fluentd"):
            engine.print(other, "not collected\n")
        lines = ['Traceback (most recent call last):\n  File "a.py", line 1, in f\nKeyError: 1', "paid", "50%\r100%"]
        engine.print(web, lines[0] + "\n", stream=2)
        engine.print(web, '{"msg":"paid","order":7}\n50%\r100%\n')
        with Server(*flags(root, f"files.paths={root}/*.log")) as server:
            expect_lines(server, '{service_name="web",container="shop-web-1"}', lines)
            for turn in range(4):
                engine.print(web, f"before {turn}\n")
                time.sleep(0.3 * turn)  # the kill comes before or after the commit
                server.kill()
                engine.print(web, f"during {turn}\n", stream=2)
                lines += [f"before {turn}", f"during {turn}"]
                server.start()
            expect_lines(server, '{container=~".+"}', lines)
            engine.log_error = "log file is corrupt"
            job = engine.run("job", Tty=True)
            engine.print(job, "first\r\nlast")
            engine.exit(job, 0)
            is_reported = (
                lambda: b"job: HTTP 500: log file is corrupt"
                in server.request("GET", "/api/v1/belfry/status", headers=server.admin())[1]
            )
            until("the status names the container", is_reported, 60, pause_s=0.2)
            engine.log_error = None
            expect_lines(server, '{container=~".+"}', lines + ["first", "last"])
            until("the problem ends", lambda: not is_reported(), 60)


def test_tailed_files_get_custom_labels():
    with tempfile.TemporaryDirectory() as root:
        write_tree(
            root,
            {"shop.log": 'plain\n{"msg":"structured"}\n' + time.strftime("%b %d %H:%M:%S") + " db-1 shop[7]: syslog"},
        )
        source = lambda labels: f'--set=files.sources=[{{path="{root}/shop.log", labels={labels}}}]'
        with Server(source('{team="sales", app="till", host="store-1"}')) as server:
            expect_lines(
                server,
                '{team="sales",app="till",host="store-1",service_name="shop"}',
                ["plain", "structured", "syslog"],
            )
        for flag, error in (
            (source('{"a-b"="c"}'), "invalid label name"),
            (source('"a=b"'), "labels must be a table"),
            ("--set=host.disabled_collectors=raid", "unknown collector raid"),
            ("--set=host.container_sockets=ssh://localhost", "expected the path of a socket"),
        ):
            done = subprocess.run([BINARY, "check-config", flag], capture_output=True, text=True, timeout=60)
            check(done.returncode != 0 and error in done.stderr + done.stdout, done)


def test_the_registry_reports_an_agent_whose_samples_are_rejected():
    with tempfile.TemporaryDirectory() as root:
        write_tree(root, {"key": "k" * 40})
        settings = "host.enabled=false", "self.enabled=false", "metric.max_series=1000", "fleet.silent_after=8s"
        write_tree(root, {"many.prom": "\n".join(f"m{n}_total 1" for n in range(1100))})
        own = flags(root, "host.textfile_directories=" + root)
        with Server(*flags(root, *settings, f"auth.ingest_key_file={root}/key")) as server:
            sample = json.dumps({"name": "a", "value": 1, "timestamp": int(time.time() * 1000)})
            headers = {"X-Auth-Token": "k" * 40, "Content-Type": "application/json"}
            status = server.request("POST", "/monasca/v2.0/metrics", sample, headers)[0]
            check(status == 204, f"a provisioned key, as older agents send it, gets {status}")
            with agent(server, *own, "--listen", "127.0.0.1:0", "--data", root + "/agent"):
                agents = lambda: json.loads(server.request("GET", "/api/v1/belfry/agents")[1])["agents"]
                is_reported = lambda rows: rows and rows[0]["rejected_items"] and "series" in rows[0]["problem"]
                until_value("the rejection and its reason", agents, is_reported, 60, 0.2)
