"""Drills: hardware, systemd units and containers break, and an agent's data does not arrive as it should."""
from drill_rig import drill
from harness import check
from machine_mocks import Engine, Smartctl, Systemd, mdstat, write_tree


@drill(step_s=4)
def test_arrays_lose_disks_and_a_host_overheats_on_battery(site):
    site.install(warm_up_s=0)
    changes = {
        "proc/mdstat": (mdstat(), mdstat("sdb1[1](F) sda1[0]", 1)),
        "proc/spl/kstat/zfs/tank/state": ("ONLINE", "DEGRADED"),
        "sys/fs/btrfs/f00d/devinfo/2/missing": (0, 1),
        "sys/class/hwmon/hwmon0/temp1_input": (80000, 98400),
        "sys/class/power_supply/BAT0/status": ("Charging", "Discharging"),
    }
    healthy, broken = ({path: values[i] for path, values in changes.items()} for i in (0, 1))
    write_tree(
        site.host.root + "/sys/class",
        {
            "hwmon/hwmon0/name": "coretemp",
            "hwmon/hwmon0/temp1_crit": 100000,
            "hwmon/hwmon0/temp2_input": 115000,  # not connected
            "power_supply/BAT0/capacity": 12,
            "power_supply/mouse/scope": "Device",
            "power_supply/mouse/status": "Discharging",
            "power_supply/mouse/capacity": 3,
        },
    )
    write_tree(site.host.root, healthy)
    site.stay_silent(450)
    write_tree(site.host.root, broken)
    fired = site.expect(
        {
            "RAID array is degraded": "md0 on web-1 is missing 1 of its disks; sdb1 has failed",
            "ZFS pool is not online": "tank on web-1 is degraded",
            "Btrfs device is failing": "device 2 on web-1",
            "Host is overheating": "web-1 is at 98 °C.* coretemp",
            "Battery is low": "web-1 is running on battery, with 12% left",
        },
        within_s=540,
    )
    write_tree(site.host.root, healthy)
    site.expect_resolved(*fired, within_s=420)
    write_tree(site.host.root, {"proc/mdstat": mdstat("sdc1[2] sdb1[1](F) sda1[0]")})
    site.expect({"RAID disk has failed": "md0 on web-1 .* sdb1 has failed"}, within_s=420)


@drill(step_s=4)
def test_a_single_board_computer_overheats_and_wears_out(site):
    changes = {
        "sys/class/thermal/thermal_zone0/type": ("cpu-thermal", "cpu-thermal"),
        "sys/class/thermal/thermal_zone0/temp": (60000, 86000),
        "sys/block/mmcblk0/device/life_time": ("0x01 0x02", "0x01 0x0a"),
        "sys/block/mmcblk1/device/pre_eol_info": ("0x01", "0x03"),
        "sys/fs/btrfs/f00d/devinfo/1/error_stats": ("corruption_errs 2", "corruption_errs 9"),
    }
    healthy, broken = ({path: values[i] for path, values in changes.items()} for i in (0, 1))
    write_tree(site.directory, {"textfile/backup.prom": "backup_age_seconds 1\n"})
    site.install(f"host.textfile_directories={site.directory}/textfile", agent=False, warm_up_s=0)
    root = site.server.machine.root
    write_tree(root, healthy)
    engine = Engine(root + "/run/podman/podman.sock", now=site.clock.now)
    broker = engine.run("broker")
    site.stay_silent(160)
    write_tree(root, broken)
    write_tree(site.directory, {"textfile/backup.prom": "backup_age_seconds one\n"})
    engine.exit(broker, 137, oom=True)
    site.expect(
        {
            "Host is overheating": "monitor-1 is at 86 °C.* cpu-thermal",
            "Flash storage is wearing out": "mmcblk0 .* 90%",
            "Disk is failing": "mmcblk1 on monitor-1",
            "Btrfs device is failing": "device 1 on monitor-1",
            "Host collector is failing": "textfile collector on monitor-1 .*backup.prom",
            "Container has crashed": "broker on monitor-1 has crashed",
        },
        within_s=540,
    )


@drill(step_s=4)
def test_disks_fail_and_wear_out(site):
    smartctl = Smartctl(site.directory)
    replace_all = lambda: [smartctl.disk(name) for name in ("sda", "sdb", "sdc", "nvme0")]
    replace_all()
    site.install("host.smartctl=" + smartctl.path, "host.smart_interval=1m", agent=False)
    smartctl.disk("sda", passed=False, pending=900)
    smartctl.disk("sdb", pending=8)
    smartctl.disk("sdc", celsius=64)
    smartctl.disk("nvme0", used=93, celsius=64)
    fired = site.expect(
        {
            "Disk is failing": r"sda \(Acme 4T, serial S-sda\) on monitor-1",
            "Disk has bad sectors": "sdb .* on monitor-1",
            "Disk is too hot": "sdc .* 64 °C",
            "Flash storage is wearing out": "nvme0 .* 93%",
        },
        within_s=900,
    )
    replace_all()
    site.expect_resolved(*fired)


@drill()
def test_units_fail_and_systemd_hangs(site):
    site.install(warm_up_s=0)
    systemd = Systemd(
        site.host.root, {"backup.service": "inactive", "api.service": "active", "session-4.scope": "failed"}
    )
    site.stay_silent(100)
    systemd.units["backup.service"] = "failed"
    site.routines["crash loop"] = lambda: systemd.restarts.update(["api.service"])
    site.expect(
        {
            "systemd unit has failed": "backup.service on web-1 has failed with result exit-code, status 3",
            "systemd service keeps restarting": r"api.service on web-1 has restarted \d+ times",
        }
    )
    del site.routines["crash loop"]
    site.expect_resolved("systemd service keeps restarting", within_s=780)
    systemd.hangs = True
    fired = site.expect({"Host collector is failing": "systemd collector on web-1 .* no reply"}, within_s=420)
    site.stay_silent(300)  # the unit has not recovered
    systemd.units["backup.service"], systemd.hangs = "inactive", False
    site.expect_resolved("systemd unit has failed", *fired, within_s=420)


@drill()
def test_containers_crash_and_others_are_stopped_on_purpose(site):
    site.install(warm_up_s=0)
    engine = Engine(site.host.root + "/run/docker.sock", now=site.clock.now)
    db, api, cache, old = map(engine.run, ("db", "api", "cache", "old"))
    engine.exit(engine.run("typo"), 127)
    site.stay_silent(100)
    engine.exit(old, 137)
    wrapper = engine.run("wrapper")  # exits with 1 on SIGTERM
    wrapper["HostConfig"]["RestartPolicy"] = {"Name": "unless-stopped"}
    engine.exit(wrapper, 1)
    site.stay_silent(240)
    engine.exit(db, 137, oom=True)
    cache["State"]["Health"] = {"Status": "unhealthy"}
    site.routines["crash loop"] = lambda: api.update(RestartCount=api["RestartCount"] + 1)
    fired = site.expect(
        {
            "Container has crashed": "db on web-1 has crashed: exit code 137, out of memory",
            "Container keeps restarting": r"api on web-1 has restarted \d+ times",
            "Container is unhealthy": "cache on web-1",
        }
    )
    alarms = site.call("GET", "alarms?state=ALARM")["alarms"]
    subjects = {(one["entity"]["type"], one["entity"]["name"]) for one in alarms}
    check(subjects == {("container", name) for name in ("db", "api", "cache")}, subjects)
    for name in "db", "api", "cache":
        engine.run(name)
    site.expect_resolved(*fired, within_s=780)


@drill()
def test_a_cloned_host_keeps_its_name(site):
    site.install()
    write_tree(site.directory, {"clone/etc/machine-id": "c10e"})
    clone = site.add_agent("clone", 2361, "host.instance=web-1", "host.enabled=false", "self.enabled=false")
    fired = site.expect({"Hosts share a name": "report as web-1, one from 127.0.0.1"})
    clone.kill()
    site.expect_resolved(*fired)


@drill()
def test_heartbeats_arrive_but_data_does_not(site):
    """Only heartbeats pass the proxy of these agents, so nothing else can report the fault."""
    site.install(agent=False)
    faults = {
        "pi-1": {"rejected_items": 1200, "rejection": "HTTP 413"},
        "pi-2": {"problem": "HTTP 502", "backlog_records": 9, "backlog_age_ms": 600_000},
    }

    def send_heartbeats():
        for name, fault in faults.items():
            site.call(
                "POST",
                "agents/heartbeat",
                {"id": "00000000-0000-0000-0000-00000000000" + name[-1], "name": name, **fault},
            )

    site.routines["agents"] = send_heartbeats
    fired = site.expect(
        {
            "Agent's data is rejected": "1.2k samples.* from pi-1 were rejected: HTTP 413",
            "Agent cannot deliver its data": "pi-2 is running, but its data has been waiting for 10m",
        },
        within_s=540,
    )
    faults = dict.fromkeys(faults, {})
    site.expect_resolved(*fired)
