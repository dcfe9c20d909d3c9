"""Drills: hosts break, and routine operations stay silent."""
import contextlib
import datetime
import glob
import os
import re
import shutil
import signal
import tarfile

from drill_rig import Endpoint, drill, mount
from harness import check, freeze

HERE = os.path.dirname(os.path.abspath(__file__))


def test_every_built_in_alarm_has_a_drill():
    drills = "".join(open(path).read() for path in glob.glob(HERE + "/*drills_*test.py"))
    with open(HERE + "/../../docs/reference/generated/alarms.md") as page:
        names = re.findall(r"^\| (.*?) \| (?:low|medium|high|critical) \|", page.read(), re.M)
    missing = [name for name in names if f'"{name}": ' not in drills]
    check(len(names) > 40 and not missing, f"no drill expects {missing}")


def fill_and_free(site, machine):
    site.routines["runaway writer"] = lambda: machine.fill("/var")
    chart = site.expect({"Disk nearly full": f"/var on {machine.name} has [0-9.]+% free.* rejecting data"})[
        "Disk nearly full"
    ]
    check((chart["instance"], chart["mountpoint"]) == (machine.name, "/var"), chart)
    site.stay_silent(420)
    del site.routines["runaway writer"]
    machine.free("/var")
    site.expect_resolved("Disk nearly full")
    site.stay_silent(180)
    check(site.command("status").returncode == 0, site.command("status").stdout)


@drill()
def test_the_disk_of_an_agent_fills_up(site):
    site.install()
    fill_and_free(site, site.host)


@drill()
def test_the_disk_of_the_server_fills_up(site):
    """The exporter's samples are rejected meanwhile, which must not resolve its alarms."""
    exporter = Endpoint("pg_up 1\n")
    rules = site.file("rules.yml", "groups: [{name: db, rules: [{alert: PostgresDown, expr: pg_up == 0}]}]")
    site.install(site.scraping(postgres=exporter), "rules.files=" + rules)
    exporter.text = "pg_up 0\n"
    check(len(site.take(2, 300)) == 2, "the rule and the built-in alarm have not both fired")
    fill_and_free(site, site.server.machine)


@drill()
def test_a_host_of_another_tenant_runs_out_of_resources(site):
    site.tenant = "shop"
    site.install("host.enabled=false")
    host = site.host
    host.available_kib = 160_000
    host.totals["oom"] += 1
    mount("-o", "remount,ro", host.root + "/mnt")
    with contextlib.suppress(OSError):
        for number in range(200):
            os.makedirs(f"{host.root}/srv/sessions/{number}")
    fired = site.expect(
        {
            "Memory low": "web-1 has 2% of its memory",
            "Out of memory: a process was killed": "on web-1",
            "File system became read-only": "/mnt on web-1",
            "Disk has nearly no inodes left": "/srv on web-1 has 0%",
        }
    )
    host.available_kib = 4_000_000
    mount("-o", "remount,rw", host.root + "/mnt")
    shutil.rmtree(host.root + "/srv/sessions")
    site.expect_resolved(*fired, within_s=720)


@drill(step_s=4)
def test_hosts_are_overloaded_and_one_reboots(site):
    exporter = Endpoint("node_timex_offset_seconds 0\n")
    site.install(site.scraping(node=exporter))
    machines = site.host, site.server.machine, site.add_agent("web-2", 2361).machine
    for machine, rates in zip(
        machines, ({"user": 100, "errors": 5, "memory": 3e5}, {"idle": 100, "swap": 5000}, {"idle": 100, "io": 8e5})
    ):
        machine.rates = rates
    exporter.text = "node_timex_offset_seconds -3\n"
    fired = site.expect(
        {
            "CPU busy": "web-1 is 100%",
            "Network errors": r"eth0 on web-1 has [45][.\d]* errors",
            "Memory pressure": r"web-1 .* [23]\d[.\d]*% of the time",
            "Swapping": r"monitor-1 is swapping [45][.\d]*k pages",
            "Disks too slow": r"web-2 .* [78]\d[.\d]*% of the time",
            "Clock is off": "off by 3s",
        },
        within_s=1500,
    )
    for machine in machines:
        machine.rates = {"idle": 100}
    exporter.text = "node_timex_offset_seconds 0\n"
    site.expect_resolved(*fired, within_s=480)
    site.host.booted = site.clock.now()
    site.expect_resolved(*site.expect({"Host was started": "web-1 booted"}), within_s=780)


@drill(step_s=8)
def test_a_disk_fills_slowly(site):
    site.install(agent=False)
    began = site.clock.now()

    def report(times, free=lambda at: 30e9 - (at - began) * 2e5):
        labels = {"instance": "db-1", "mountpoint": "/data", "fstype": "xfs"}
        for name, value in ("avail", free), ("size", lambda _: 100e9):
            site.server.write(
                [
                    (
                        {"__name__": f"node_filesystem_{name}_bytes", **labels},
                        [(int(at * 1000), value(at)) for at in times],
                    )
                ]
            )

    report(range(int(began) - 6 * 3600, int(began), 60))
    site.routines["exporter"] = lambda: report([site.clock.now()])
    fired = site.expect({"Disk will be full within 3 days": "/data on db-1"}, within_s=3900)
    site.routines["exporter"] = lambda: report([site.clock.now()], lambda _: 90e9)
    site.expect_resolved(*fired)


@drill()
def test_a_host_dies_with_its_agent_exporter_and_website(site):
    exporter, website = Endpoint("pg_up 1\n", "web-1"), Endpoint(host="web-1")
    site.install(site.scraping(postgres=exporter))
    site.call("POST", "monitors", {"name": "shop", "type": "http", "target": website.url})
    site.host.fill("/mnt")
    site.expect({"Disk nearly full": "/mnt on web-1"})
    site.agent.kill()
    exporter.status = website.status = None
    site.expect({"Host is down": "web-1 has stopped sending"})
    site.stay_silent(420)  # the disk has not recovered either
    site.agent.start(60)
    site.run(30)
    exporter.status = website.status = 200
    site.expect_resolved("Host is down")
    site.stay_silent(180)


@drill()
def test_a_silent_agent_does_not_hide_the_failure_of_a_website_that_responds(site):
    website = Endpoint(host="web-1")
    site.install()
    site.call("POST", "monitors", {"name": "shop", "type": "http", "target": website.url})
    site.agent.kill()
    died, website.status = site.clock.now(), 503
    site.expect({"Uptime monitor is down": "503"})
    (text,) = site.take(1, 300)
    since = datetime.datetime.fromisoformat(re.search("Since: (.*) UTC", text)[1] + "Z").timestamp()
    check("Host is down" in text and abs(since - died) < 60, f"{since - died:.0f} s off: {text}")


@drill()
def test_a_host_whose_key_is_revoked_is_not_down(site):
    site.install()
    site.call("DELETE", "keys/" + site.call("GET", "keys")["keys"][0]["id"])
    fired = site.expect({"Agent's key is not valid": "web-1 .* revoked"})
    site.stay_silent(240)
    site.agent.stop()
    site.agent.flags[-1] = site.call("POST", "keys", {"name": "web-1", "scope": "ingest"})["key"]
    site.agent.start(60)
    site.expect_resolved(*fired)
    site.agent.kill()
    site.expect({"Host is down": "web-1"})


@drill()
def test_an_agent_without_host_metrics_dies(site):
    site.install(agent=False, warm_up_s=0)
    agent = site.add_agent("logs-1", 2360, "host.enabled=false")
    site.stay_silent(100)
    agent.kill()
    fired = site.expect({"Agent is silent": "logs-1"})
    agent.start(60)
    site.expect_resolved(*fired)


@drill()
def test_a_host_with_a_wrong_clock_is_not_down(site):
    site.install()
    site.clock.shift_wall("web-1", -3000)
    fired = site.expect({"Agent's clock is wrong": "web-1 differs from the server's by (49|50)m"})
    site.stay_silent(420)
    site.clock.shift_wall("web-1", 3000)
    site.expect_resolved(*fired)


@drill()
def test_an_agent_stops_sending_host_metrics(site):
    site.install()
    site.agent.kill()
    site.agent.flags += ["--set", "host.enabled=false"]
    site.agent.start(60)
    site.expect({"Agent's metrics do not arrive": "web-1 is running"})
    site.stay_silent(180)


def watch_a_job(site):
    """A cron job with a heartbeat monitor, and an absence alarm on its metric."""
    ping = site.call("POST", "monitors", {"name": "sync", "type": "heartbeat", "interval_ms": 120_000})["status"][
        "ping_path"
    ]
    job = lambda: (site.call("GET", ping), site.call("POST", "/api/v1/import/prometheus", "sensor 5\n"))
    job()
    site.call(
        "POST",
        "alarm-definitions",
        {"name": "No sensor", "language": "promql", "expression": "absent_over_time(sensor[3m])"},
    )
    site.stay_silent(10)
    return job


def resume_job(site, job):
    site.stay_silent(25)
    site.routines["job"] = job
    site.stay_silent(300)
    del site.routines["job"]


@drill()
def test_restarts_stay_silent(site):
    site.install()
    job = watch_a_job(site)
    site.agent.stop()
    site.stay_silent(75)
    site.agent.start(60)
    resume_job(site, job)
    site.server.kill()
    site.run(600)
    site.server.start(60)
    resume_job(site, job)


@drill()
def test_suspend_and_resume_stay_silent(site):
    site.install()
    job = watch_a_job(site)
    # A suspended machine stops its monotonic clock; a stopped process or a paused container does not.
    for sleep in lambda: [site.clock.shift_wall(host, 9 * 3600) for host in site.clock.slots], lambda: site.clock.skip(
        420
    ):
        for one in site.processes:
            freeze(one.process)
        sleep()
        for one in site.processes:
            one.process.send_signal(signal.SIGCONT)
        resume_job(site, job)


@drill()
def test_retiring_a_host_stays_silent(site):
    site.install()
    site.agent.stop()
    site.stay_silent(70)
    check(site.command("agents", "retire", "web-1").returncode == 0, "not retired")
    site.stay_silent(480)


@drill()
def test_an_upgrade_stays_silent_and_updates_the_unedited_alarms(site):
    """In the released data, "Memory low" is edited and "Swapping" is deleted."""
    with tarfile.open(HERE + "/../golden/drills/c2c6d0fa.tar.gz") as archive:
        age_s = site.clock.now() - archive.getmember("./clock").mtime
        for host in "monitor-1", "web-1":
            site.clock.shift_wall(host, 600 - age_s)
        server = site.belfry("monitor-1", 2353)
        archive.extractall(server.data)
    site.install(server=server.start(60), warm_up_s=360)
    definitions = {one["name"]: one for one in site.call("GET", "alarm-definitions")["definitions"]}
    check(definitions["Memory low"]["for_ms"] == 1_800_000, "an edit was lost")
    check({"RAID array is degraded", "Hosts share a name"} <= set(definitions), "new alarms are missing")
    check(not {"Swapping", "Belfry: files of samples cannot be written"} & set(definitions), list(definitions))
    site.host.fill("/mnt")
    site.expect({"Disk nearly full": "/mnt on web-1"})
