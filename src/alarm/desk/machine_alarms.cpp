#include "alarm/desk/machine_alarms.h"

// A template that renders `body` for each series of `metric` that has the alarm's instance and its value of `label`.
#define FOR_EACH_SERIES(metric, label, body)                                                                    \
    "{{ range printf `" metric "{instance=%q," label "=%q}` $labels.instance $labels." label " | query }}" body \
    "{{ end }}"

#define FAILED_MEMBERS FOR_EACH_SERIES("belfry_md_failed_member", "device", "; {{ .Labels.member }} has failed")
#define DISK_ON_HOST                             \
    "Disk {{ $labels.device }}" FOR_EACH_SERIES( \
        "smartctl_device", "device",             \
        " ({{ .Labels.model_name }}, serial {{ .Labels.serial_number }})") " on {{ $labels.instance }}"
#define CONTAINER_EXIT                                                                                                \
    "{{ range printf `belfry_container_exit_code{instance=%q,name=%q}` $labels.instance $labels.container | query }}" \
    ": exit code {{ .Value }}{{ with .Labels.reason }}, {{ . }}{{ end }}{{ end }}"

// Unconnected sensors report nonsense, and some CPUs run at 95 °C by design, so a sensor needs a plausible limit of its own.
// Single-board computers throttle at 85 °C, far below theirs.
#define HOT_SENSORS                                                                         \
    "(node_hwmon_temp_celsius < 127) >= (node_hwmon_temp_crit_celsius > 50) - 5"            \
    " or (node_thermal_zone_temp < 127) >= (belfry_thermal_zone_critical_celsius > 50) - 5" \
    " or node_thermal_zone_temp{type=~\"(cpu|soc).thermal\"} >= 85"

namespace belfry::alarm {
namespace {

using model::Severity;

constexpr ReadyMade MACHINE_ALARMS[] = {
    {.key = "raid_degraded",
     .name = "RAID array is degraded",
     // node_exporter also reports the small metadata containers of firmware RAID, which are always inactive.
     .expression =
         "node_md_disks_required - ignoring (state) node_md_disks{state=\"active\"}"
         " + ignoring (state) node_md_state{state=\"inactive\"} * ignoring (state) (node_md_blocks > bool 1e5) > 0",
     .severity = Severity::critical,
     .for_ms = 60'000,
     .summary = "RAID array {{ $labels.device }} on {{ $labels.instance }} is "
                "{{ if printf `node_md_state{instance=%q,device=%q,state='inactive'} > 0` $labels.instance "
                "$labels.device | query }}inactive"
                "{{ else }}missing {{ $value }} of its disks{{ end }}" FAILED_MEMBERS,
     .what_to_do =
         "Check the backup first. `mdadm --detail /dev/{{ $labels.device }}` shows the members and any rebuild. "
         "Replace the disk, and add the new one with `mdadm --add`."},
    {.key = "raid_disk_failed",
     .name = "RAID disk has failed",
     .expression = "node_md_disks{state=\"failed\"} > 0",
     .for_ms = 180'000,
     .summary = "RAID array {{ $labels.device }} on {{ $labels.instance }} needs a replacement disk" FAILED_MEMBERS,
     .what_to_do = "Run `mdadm /dev/{{ $labels.device }} --remove failed`, replace the disk, and add the new one.",
     .covered_by = "raid_degraded"},
    {.key = "zfs_pool",
     .name = "ZFS pool is not online",
     .expression = "node_zfs_zpool_state{state!=\"online\"} > 0",
     .severity = Severity::critical,
     .for_ms = 60'000,
     .summary = "ZFS pool {{ $labels.zpool }} on {{ $labels.instance }} is {{ $labels.state }}",
     .what_to_do = "`zpool status {{ $labels.zpool }}` names the device. Reconnect it, or use `zpool replace`."},
    {.key = "btrfs_device",
     .name = "Btrfs device is failing",
     .expression = "sum by (instance, uuid, device) "
                   "(increase(node_btrfs_device_errors_total[1h]) or belfry_btrfs_device_missing) > 0",
     .severity = Severity::high,
     .summary = "Btrfs device {{ $labels.device }} on {{ $labels.instance }} is missing or has new errors",
     .what_to_do =
         "`btrfs filesystem show` and `btrfs device stats` name the disk. Check its cable, then scrub or replace it."},
    {.key = "disk_failing",
     .name = "Disk is failing",
     .expression = "(smartctl_device_smart_status or 3 - belfry_emmc_pre_eol) == 0",
     .severity = Severity::critical,
     .summary = DISK_ON_HOST " reports that it is about to fail",
     .what_to_do = "Back up its data now and replace it. `smartctl -x` shows the details."},
    {.key = "disk_errors",
     .name = "Disk has bad sectors",
     // Pending sectors are unreadable now. The other counts last for the disk's lifetime, so only their growth is news.
     .expression = "max by (instance, device) "
                   "(smartctl_device_attribute{attribute_id=~\"197|198\",attribute_name=~\".*(Pending|Uncorrectable).*"
                   "\",attribute_value_type=\"raw\"}"
                   " or delta(smartctl_device_attribute{attribute_id=~\"5|187\",attribute_value_type=\"raw\"}[1d])"
                   " or delta(smartctl_device_media_errors[1d]) or delta(smartctl_scsi_grown_defect_list[1d])) > 0",
     .severity = Severity::high,
     .for_ms = 120'000,
     .summary = DISK_ON_HOST " has unreadable or newly reallocated sectors",
     .what_to_do =
         "Check the backup, then run `smartctl -t long` on the disk. Replace it if the test fails or the count grows.",
     .covered_by = "disk_failing"},
    {.key = "disk_worn",
     .name = "Flash storage is wearing out",
     .expression = "(smartctl_device_percentage_used or belfry_emmc_percentage_used) >= 90",
     .for_ms = 120'000,
     .summary = DISK_ON_HOST " has used {{ $value }}% of its rated endurance",
     .what_to_do = "Plan its replacement, and reduce writes until then.",
     .covered_by = "disk_failing"},
    {.key = "disk_hot",
     .name = "Disk is too hot",
     // NVMe drives run hotter, and have a hwmon sensor with their own limit.
     .expression = "smartctl_device_temperature{temperature_type=\"current\",device!~\".*nvme.*\"} >= 60",
     .for_ms = 600'000,
     .summary = DISK_ON_HOST " is at {{ $value }} °C",
     .what_to_do = "Check the fans and the airflow around the disk.",
     .covered_by = "host_hot"},
    {.key = "host_hot",
     .name = "Host is overheating",
     .expression = "max by (instance) (" HOT_SENSORS ") > 0",
     .severity = Severity::high,
     .for_ms = 300'000,
     .summary =
         "{{ $labels.instance }} is at {{ printf `%.0f` $value }} °C"
         "{{ range printf `topk(1, (" HOT_SENSORS ") and on (instance) up{instance=%q})` $labels.instance | query }}"
         ", near the limit of its sensor {{ or .Labels.type .Labels.chip }}{{ end }}",
     .what_to_do =
         "The hardware throttles or shuts down at its limit. Check the fans, the vents and the top processes by CPU.",
     .keep_firing_for_ms = 120'000},
    {.key = "host_battery",
     .name = "Battery is low",
     // The scope of a wireless mouse is Device. A laptop with two batteries drains one after the other.
     .expression = "(max by (instance) (node_power_supply_capacity and on (instance, power_supply) "
                   "node_power_supply_info{scope!=\"Device\"})"
                   " and on (instance) node_power_supply_info{status=\"Discharging\",scope!=\"Device\"}) < 20",
     .severity = Severity::high,
     .summary = "{{ $labels.instance }} is running on battery, with {{ $value }}% left",
     .what_to_do = "Restore its power, or shut it down cleanly."},
    {.key = "unit_failed",
     .name = "systemd unit has failed",
     .expression = "node_systemd_unit_state{state=\"failed\"} > 0",
     .for_ms = 120'000,
     .summary = "{{ $labels.name }} on {{ $labels.instance }} has failed" FOR_EACH_SERIES(
         "belfry_systemd_service_exit_status",
         "name",
         " with result {{ .Labels.result }}{{ with .Value }}, status {{ . }}{{ end }}"),
     .what_to_do = "`journalctl -eu {{ $labels.name }}` shows why. Restart the unit, or run `systemctl reset-failed` "
                   "if it is not needed.",
     // A timer's service leaves the failed state during each further attempt.
     .keep_firing_for_ms = 90'000},
    {.key = "unit_restarting",
     .name = "systemd service keeps restarting",
     // A getty restarts after each logout.
     .expression =
         "(increase(node_systemd_service_restart_total{name!~\".*getty.*\"}[10m])"
         " unless on (instance, name) max_over_time(node_systemd_unit_state{state=\"failed\"}[10m]) > 0) >= 3",
     .severity = Severity::high,
     .for_ms = 60'000,
     .summary =
         "{{ $labels.name }} on {{ $labels.instance }} has restarted {{ printf `%.0f` $value }} times in 10 minutes",
     .what_to_do = "`journalctl -eu {{ $labels.name }}` shows why it exits."},
    {.key = "container_failed",
     .name = "Container has crashed",
     .expression = "max by (instance, container) (belfry_container_state{state=\"failed\"}) > 0",
     .severity = Severity::high,
     .for_ms = 60'000,
     .summary = "Container {{ $labels.container }} on {{ $labels.instance }} has crashed" CONTAINER_EXIT,
     .what_to_do = "Check its last log lines, and its memory limit if it ran out of memory. Then start or remove it.",
     .covered_by = "container_restarting"},
    {.key = "container_restarting",
     .name = "Container keeps restarting",
     .expression = "sum by (instance, container) (increase(belfry_container_restarts_total[10m])) >= 3",
     .severity = Severity::high,
     .for_ms = 120'000,
     .summary =
         "Container {{ $labels.container }} on {{ $labels.instance }} has restarted {{ printf `%.0f` $value }} times "
         "in 10 minutes" CONTAINER_EXIT,
     .what_to_do = "Its last log lines show why it exits. If a new image caused this, roll it back.",
     .covered_by = "container_failed"},
    {.key = "container_unhealthy",
     .name = "Container is unhealthy",
     .expression =
         "min by (instance, container) (container_health_state and on (instance, name) belfry_container_state) == 0",
     .severity = Severity::high,
     .for_ms = 120'000,
     .summary = "Container {{ $labels.container }} on {{ $labels.instance }} is failing its health check",
     .what_to_do =
         "`docker inspect {{ $labels.container }}` or `podman inspect` shows the check's output under State.Health.",
     .covered_by = "container_restarting"},
    {.key = "host_collector",
     .name = "Host collector is failing",
     .expression = "max by (instance, collector) (belfry_host_collector_error unless ignoring (error) "
                   "node_scrape_collector_success > 0) >= 2",
     .for_ms = 180'000,
     .summary = "The {{ $labels.collector }} collector on {{ $labels.instance }} is failing" FOR_EACH_SERIES(
         "belfry_host_collector_error", "collector", ": {{ .Labels.error }}"),
     .what_to_do = "Its metrics are missing or stale, so its alarms are unreliable. Fix the cause, or add it to "
                   "host.disabled_collectors."},
};

}  // namespace

std::span<const ReadyMade> machine_alarms() {
    return MACHINE_ALARMS;
}

}  // namespace belfry::alarm
