#include "alarm/desk/health_checks.h"
#include "alarm/desk/kubernetes_alarms.h"
#include "alarm/desk/machine_alarms.h"
#include "alarm/desk/ready_made.h"
#include "alarm/rules/indicators.h"

#include <deque>

namespace belfry::alarm {
namespace {

constexpr int64_t MINUTE = 60'000;
constexpr int64_t HOUR = 60 * MINUTE;
constexpr int64_t FAST = 15'000;  // for clear failures, which are reported within five minutes

using model::Severity;

constexpr ReadyMade TABLE[] = {
    {.key = "service_errors",
     .watches = Watches::services,
     .name = "Service error rate jumped",
     .severity = Severity::critical,
     .what_to_do = "Check the service's failed requests and exceptions. If a deployment caused this, roll it back.",
     .interval_ms = FAST,
     .keep_firing_for_ms = MINUTE,
     .indicator = "error_jump"},
    {.key = "service_latency",
     .watches = Watches::services,
     .name = "Service latency jumped",
     .severity = Severity::high,
     .what_to_do = "Compare slow traces with earlier ones. If the new latency is expected, dismiss this alarm.",
     .interval_ms = FAST,
     .keep_firing_for_ms = MINUTE,
     .covered_by = "service_errors",
     .indicator = "latency_jump"},
    {.key = "service_silent",
     .watches = Watches::services,
     .name = "Service has disappeared",
     .severity = Severity::critical,
     .what_to_do =
         "Check that the service is running and receives traffic, and that its telemetry arrives. If it was shut down "
         "on purpose, dismiss this alarm.",
     .interval_ms = FAST,
     .covered_by = "service_errors host_down *belfry_refused *belfry_disk",
     .indicator = "service_silent"},
    {.key = "host_cpu",
     .name = "CPU busy",
     .expression = "1 - avg by (instance) (rate(node_cpu_seconds_total{mode=\"idle\"}[5m])) > 0.95",
     .for_ms = 15 * MINUTE,
     .summary = "CPU usage on {{ $labels.instance }} is {{ $value | humanizePercentage }}",
     .what_to_do = "Check the top processes by CPU on the host's page. Move or limit the process that uses too much."},
    {.key = "host_memory",
     .name = "Memory low",
     .expression = "node_memory_MemAvailable_bytes / node_memory_MemTotal_bytes < 0.05",
     .severity = Severity::high,
     .for_ms = 2 * MINUTE,
     .summary = "{{ $labels.instance }} has {{ $value | humanizePercentage }} of its memory available",
     .what_to_do =
         "Check the top processes by memory. When memory runs out, the kernel's OOM killer terminates a process."},
    {.key = "host_memory_pressure",
     .name = "Memory pressure",
     .expression = "rate(node_pressure_memory_stalled_seconds_total[5m]) > 0.1",
     .for_ms = 5 * MINUTE,
     .summary =
         "All tasks on {{ $labels.instance }} are stalled on memory {{ $value | humanizePercentage }} of the time",
     .what_to_do = "The host is under sustained memory pressure. Stop a process or add memory.",
     .covered_by = "host_memory"},
    {.key = "host_swapping",
     .name = "Swapping",
     .expression = "rate(node_vmstat_pswpin[5m]) + rate(node_vmstat_pswpout[5m]) > 1000",
     .severity = Severity::low,
     .for_ms = 10 * MINUTE,
     .summary = "{{ $labels.instance }} is swapping {{ $value | humanize }} pages per second",
     .what_to_do = "Memory demand exceeds physical memory. Find the process whose usage is growing.",
     .covered_by = "host_memory host_memory_pressure"},
    {.key = "host_oom",
     .name = "Out of memory: a process was killed",
     .expression = "increase(node_vmstat_oom_kill[10m]) > 0",
     .severity = Severity::high,
     .summary = "The OOM killer terminated a process on {{ $labels.instance }}",
     .what_to_do = "`journalctl -k` shows which process was killed. Restart it, then limit its memory or add more.",
     .covered_by = "kube_oom"},
    {.key = "host_io_pressure",
     .name = "Disks too slow",
     .expression = "rate(node_pressure_io_stalled_seconds_total[5m]) > 0.5",
     .severity = Severity::low,
     .for_ms = 15 * MINUTE,
     .summary =
         "All tasks on {{ $labels.instance }} are stalled on disk I/O {{ $value | humanizePercentage }} of the time",
     .what_to_do = "Check the disk charts for the source of the heavy I/O.",
     .covered_by = "host_memory host_memory_pressure host_swapping"},
    {.key = "host_disk_space",
     .name = "Disk nearly full",
     .expression = "node_filesystem_avail_bytes{" BELFRY_ON_DISK "} / node_filesystem_size_bytes < 0.05",
     .severity = Severity::high,
     .for_ms = 45'000,
     .summary = "{{ $labels.mountpoint }} on {{ $labels.instance }} has {{ $value | humanizePercentage }} free space"
                "{{ with printf \"belfry_health_level{check='disk',host=%q} == 3\" $labels.instance | query }}"
                ", and Belfry on that host is rejecting data{{ end }}",
     .what_to_do = "Delete unneeded files (`du -xh | sort -h | tail` in the mount point) or grow the file system.",
     .interval_ms = FAST,
     .keep_firing_for_ms = MINUTE},
    {.key = "host_disk_inodes",
     .name = "Disk has nearly no inodes left",
     .expression = "node_filesystem_files_free{" BELFRY_ON_DISK "} / node_filesystem_files < 0.05",
     .severity = Severity::high,
     .for_ms = MINUTE,
     .summary =
         "{{ $labels.mountpoint }} on {{ $labels.instance }} has {{ $value | humanizePercentage }} of its inodes free",
     .what_to_do = "Find the directory with many small files (`du --inodes -x | sort -n | tail` in the mount point) "
                   "and delete them.",
     .interval_ms = FAST,
     .covered_by = "host_disk_space"},
    {.key = "host_disk_forecast",
     .name = "Disk will be full within 3 days",
     // a trend needs hours behind it, and a fresh file system that is being filled is no news: only where samples reach
     // back over the window, and less than 40 % is left
     .expression = "(predict_linear(node_filesystem_avail_bytes{" BELFRY_ON_DISK "}[6h], 3 * 86400)"
                   " and last_over_time(node_filesystem_avail_bytes[1h] offset 5h)"
                   " and node_filesystem_avail_bytes / node_filesystem_size_bytes < 0.4) < 0",
     .for_ms = HOUR,
     .summary = "{{ $labels.mountpoint }} on {{ $labels.instance }} is predicted to be full within 3 days",
     .what_to_do = "Find the files that have grown in the last few hours.",
     .covered_by = "host_disk_space"},
    {.key = "host_read_only",
     .name = "File system became read-only",
     .expression = "node_filesystem_readonly - min_over_time(node_filesystem_readonly[1d]) > 0",
     .severity = Severity::critical,
     .for_ms = MINUTE,
     .summary = "{{ $labels.mountpoint }} on {{ $labels.instance }} is now read-only",
     .what_to_do = "The kernel remounts a file system read-only after disk errors. Check `dmesg`, back up the data and "
                   "test the disk."},
    {.key = "host_clock",
     .name = "Clock is off",
     .expression = "abs(node_timex_offset_seconds) > 0.5",
     .for_ms = 10 * MINUTE,
     .summary = "The clock on {{ $labels.instance }} is off by {{ $value | humanizeDuration }}",
     .what_to_do = "Check that chrony, ntpd or systemd-timesyncd is running and can reach its servers."},
    {.key = "host_network_errors",
     .name = "Network errors",
     .expression = "rate(node_network_receive_errs_total[5m]) + rate(node_network_transmit_errs_total[5m]) > 1",
     .severity = Severity::low,
     .for_ms = 10 * MINUTE,
     .summary = "{{ $labels.device }} on {{ $labels.instance }} has {{ $value | humanize }} errors per second",
     .what_to_do = "Check the cable, switch port and driver (`ethtool -S`)."},
    {.key = "host_reboot",
     .name = "Host was started",
     // The first boot of a new host is no news.
     .expression =
         "(node_time_seconds - node_boot_time_seconds and last_over_time(node_boot_time_seconds[1d] offset 10m)) < 600",
     .severity = Severity::low,
     .summary = "{{ $labels.instance }} booted {{ $value | humanizeDuration }} ago",
     .what_to_do = "If the reboot was unplanned, `journalctl -b -1 -e` shows the last log lines before it."},
    {.key = "host_down",
     .watches = Watches::anything,
     .name = "Host is down",
     // Fires on missing data. A silent host has no series, so deleting its alarm dismisses it until it reports again.
     .expression = "max by (instance) (count_over_time(node_load1[2m])) < 1",
     .severity = Severity::critical,
     .for_ms = MINUTE,
     .no_data = catalog::NoData::alarm,
     .summary = "{{ $labels.instance }} has stopped sending metrics",
     .what_to_do = "Check the host, its network and its agent or exporter. Its unreachable targets and monitors are "
                   "not reported separately. If the host is gone, retire its agent or dismiss this alarm.",
     .interval_ms = FAST,
     .covered_by = "cluster_node_down agent_key_invalid"},
    {.key = "agent_silent",
     .watches = Watches::agents,
     .name = "Agent is silent",
     .expression = "belfry_agent_up == 0",
     .severity = Severity::high,
     .for_ms = 90'000,
     .summary = "The agent {{ $labels.agent }} has stopped sending heartbeats",
     .what_to_do =
         "Check the host, its network and the agent's log. If the host is gone, retire the agent on the Agents page.",
     .interval_ms = FAST,
     .covered_by = "host_down agent_key_invalid",
     .page = "/agents"},
    {.key = "agent_key_invalid",
     .watches = Watches::agents,
     .name = "Agent's key is not valid",
     .expression = "belfry_agent_key_invalid > 0",
     .severity = Severity::critical,
     .for_ms = MINUTE,
     .summary = "{{ $labels.agent }} cannot send data, because its key has expired or was revoked",
     .what_to_do = "Its host alarms cannot fire. Give the agent a new ingest key, or retire it.",
     .interval_ms = FAST,
     .page = "/agents"},
    {.key = "agent_no_data",
     .watches = Watches::agents,
     .name = "Agent's metrics do not arrive",
     .expression =
         "(belfry_agent_up and on (agent) label_replace(max by (instance) (last_over_time(node_load1[1d]))"
         " unless max by (instance) (last_over_time(node_load1[90s])), \"agent\", \"$1\", \"instance\", \"(.*)\")) > 0",
     .severity = Severity::high,
     .for_ms = 2 * MINUTE,
     .summary = "{{ $labels.agent }} is running, but its current metrics do not arrive",
     .what_to_do = "Its host alarms cannot fire. Check its clock, its backlog on the Agents page, and the rejections "
                   "on the Status page.",
     .interval_ms = 30'000,
     .covered_by = "host_down agent_clock *belfry_refused *belfry_disk",
     .page = "/agents"},
    {.key = "agent_clock",
     .watches = Watches::agents,
     .name = "Agent's clock is wrong",
     .expression = "abs(belfry_agent_clock_skew_seconds) > 30",
     .severity = Severity::high,
     .for_ms = 90'000,
     .summary = "The clock on {{ $labels.agent }} differs from the server's by {{ $value | humanizeDuration }}",
     .what_to_do = "Its data can be misdated or rejected. Check time synchronization (`timedatectl`) on that host, or "
                   "on the server if all agents are affected.",
     .interval_ms = 30'000,
     .covered_by = "host_clock *belfry_clock",
     .page = "/agents"},
    {.key = "agent_duplicate_name",
     .watches = Watches::agents,
     .name = "Hosts share a name",
     .expression = "count without (address, agent_id, site) (belfry_agent_duplicate_name) > 0",
     .severity = Severity::high,
     .for_ms = 2 * MINUTE,
     .summary = "Several hosts report as {{ $labels.agent }}"
                "{{ range printf `group by (address) (belfry_agent_duplicate_name{agent=%q})` $labels.agent | query | "
                "sortByLabel `address` }}"
                ", one from {{ .Labels.address }}{{ end }}",
     .what_to_do = "Their metrics are mixed, and one can fail unnoticed. Rename a host or set host.instance, then "
                   "restart its agent.",
     .page = "/agents"},
    {.key = "agent_rejected",
     .watches = Watches::agents,
     .name = "Agent's data is rejected",
     .expression = "sum without (reason) (belfry_agent_rejected_items) > 0",
     // Longer than a single rejection is reported.
     .for_ms = 6 * MINUTE,
     .summary = "{{ $value | humanize }} samples, log lines or spans from {{ $labels.agent }} were rejected"
                "{{ range printf `topk(1, belfry_agent_rejected_items{agent=%q,reason!=''})` $labels.agent | query }}: "
                "{{ .Labels.reason }}{{ end }}",
     .what_to_do =
         "This data is lost. The Status page shows examples. Fix the sender, or raise the limit that it exceeds.",
     .covered_by = "agent_clock agent_duplicate_name agent_no_data belfry_data_loss *belfry_refused *belfry_clock "
                   "*belfry_cardinality",
     .page = "/agents"},
    {.key = "agent_blocked",
     .watches = Watches::agents,
     .name = "Agent cannot deliver its data",
     .expression = "belfry_agent_blocked_seconds > 300",
     .severity = Severity::high,
     .for_ms = 2 * MINUTE,
     .summary = "{{ $labels.agent }} is running, but its data has been waiting for {{ $value | humanizeDuration }}",
     .what_to_do = "The Agents page shows the error. Check any proxy between the agent and the server.",
     .covered_by = "agent_clock agent_no_data belfry_forwarding *belfry_refused *belfry_disk *host_disk_space",
     .page = "/agents"},
    {.key = "monitor_down",
     .watches = Watches::monitors,
     .name = "Uptime monitor is down",
     .expression = "belfry_monitor_up == 0",
     .severity = Severity::critical,
     .what_to_do = "The Uptime page shows the recent results and their reasons.",
     .interval_ms = FAST,
     // A route drops an alarm that resolves within its group_wait.
     .keep_firing_for_ms = 30'000,
     .covered_by = "host_down"},
    {.key = "monitor_unknown",
     .watches = Watches::monitors,
     .name = "Uptime monitor is not running",
     .expression = "belfry_monitor_unknown > 0",
     .for_ms = 5 * MINUTE,
     .what_to_do = "The Uptime page shows the reason for each location, such as a retired agent.",
     .interval_ms = FAST,
     .covered_by = "*host_down *agent_silent *agent_key_invalid"},
    {.key = "schedule_rows",
     .watches = Watches::schedules,
     .name = "Scheduled script found rows",
     .expression = "belfry_schedule_alarm_rows > 0",
     .severity = Severity::high,
     .summary = "{{ $labels.schedule }} returned {{ $value }} rows",
     .what_to_do = "Run the script on the Live page to see the rows."},
    {.key = "schedule_failing",
     .watches = Watches::schedules,
     .name = "Scheduled script is failing",
     .expression = "belfry_schedule_failing > 0",
     .for_ms = 2 * MINUTE,
     .summary = "{{ $labels.schedule }} fails to run or to export",
     .what_to_do = "The schedule's run history shows the error.",
     .page = "/schedules"},
    {.key = "shard_rejected_samples",
     .watches = Watches::shards,
     .name = "Shard is dropping samples",
     .expression = "sum by (instance) (increase(belfry_shard_rejected_samples_total[10m])) > 0",
     .severity = Severity::high,
     .summary = "Shards dropped about {{ $value | printf \"%.0f\" }} acknowledged samples in the last 10 minutes",
     .what_to_do =
         "The Cardinality page shows which series limit was reached. Raise it, or drop the label that causes it."},
    {.key = "scrape_target_down",
     .watches = Watches::anything,
     .name = "Scrape target does not answer",
     .expression = "up == 0",
     .severity = Severity::high,
     .for_ms = 2 * MINUTE,
     .summary = "{{ $labels.job }} at {{ $labels.instance }} cannot be scraped",
     .what_to_do = "The Targets page shows the scrape error.",
     .interval_ms = FAST,
     .covered_by = "host_down kube_node kube_crash_loop kube_oom kube_unavailable",
     .page = "/targets"},
    {.key = "exporter_service_down",
     .watches = Watches::anything,
     .name = "Exporter cannot reach its service",
     // pg_up, mysql_up, redis_up and so on. Longer names, such as node_network_up, describe a part of a service.
     .expression = "(min by (job, instance) ({__name__=~\"[a-zA-Z0-9]+_up|elasticsearch_cluster(info|_health)_up\"}) "
                   "and on (job, instance) up) == 0",
     .severity = Severity::critical,
     .for_ms = MINUTE,
     .summary = "The exporter at {{ $labels.instance }} (job {{ $labels.job }}) reports that its service is down",
     .what_to_do =
         "Check that the service is running. If it is, the exporter's log shows the connection or login error.",
     .interval_ms = 30'000},
    {.key = "check_failing",
     .watches = Watches::checks,
     .name = "Probe or check is failing",
     // The Blackbox exporter reports a failure as 0, and the agent's checks as 1.
     .expression = "(1 - probe_success or http_status or host_alive_status) == 1",
     .severity = Severity::high,
     .for_ms = 2 * MINUTE,
     .summary = "The check of {{ or $labels.url $labels.target_host $labels.instance $labels.hostname }} is failing",
     .what_to_do = "Check the target, and the network between it and the host that runs the check.",
     .interval_ms = 30'000,
     .covered_by = "host_down"},
    {.key = "certificate_expiry",
     .watches = Watches::checks,
     .name = "Certificate expires soon",
     // The window bridges the failed checks, which report no certificate.
     .expression = "(last_over_time(belfry_monitor_certificate_expiry_seconds[10m]) - time()"
                   " or last_over_time(probe_ssl_earliest_cert_expiry[10m]) - time() or "
                   "{__name__=\"https.cert_expire_days\"} * 86400) < 1209600",
     .for_ms = MINUTE,
     .summary = "The certificate of {{ or $labels.monitor $labels.url $labels.instance }} {{ if gt $value 0.0 "
                "}}expires in {{ $value | humanizeDuration }}{{ else }}has expired{{ end }}",
     .what_to_do = "Renew the certificate and reload its server. If renewal is automatic, check why it has not run.",
     .covered_by = "*monitor_down"},
    {.key = "kafka_consumer_stalled",
     .watches = Watches::consumer_groups,
     .name = "Kafka consumer group has stalled",
     .expression = "(kafka_consumergroup_lag_sum{consumergroup!~\"console-consumer-.*\"} and "
                   "kafka_consumergroup_lag_sum offset 3m > 0"
                   " and changes(kafka_consumergroup_current_offset_sum[3m]) == 0) > 0",
     .for_ms = 30'000,
     .summary = "{{ $labels.consumergroup }} has stopped committing offsets, with {{ $value | humanize }} records "
                "waiting in {{ $labels.topic }}",
     .what_to_do = "Check that its consumers are running and are not stuck on one record. Delete the group if it is "
                   "unused, or mute this alarm if it runs in batches.",
     .interval_ms = 30'000},
    {.key = "kafka_consumer_lag",
     .watches = Watches::consumer_groups,
     .name = "Kafka consumer lag is growing",
     // A console consumer leaves its group behind when it exits.
     .expression = "(kafka_consumergroup_lag_sum{consumergroup!~\"console-consumer-.*\"}"
                   " and delta(kafka_consumergroup_lag_sum[15m]) > 0) > 1000",
     .for_ms = 15 * MINUTE,
     .summary = "{{ $labels.consumergroup }} is {{ $value | humanize }} records behind in {{ $labels.topic }}",
     .what_to_do = "The Queue page shows the group's members and its lag per partition. Restart or add consumers, or "
                   "delete the group if it is no longer used.",
     .covered_by = "kafka_consumer_stalled"},
    {.key = "span_secrets",
     .watches = Watches::belfry,
     .name = "Secrets in traces",
     // the first find of a place is a new series, which has no increase
     .expression = "sum by (service) ((belfry_ingest_span_secret_places_total"
                   " unless belfry_ingest_span_secret_places_total offset 10m)"
                   " or increase(belfry_ingest_span_secret_places_total[10m])) > 0",
     .severity = Severity::low,
     .summary = "{{ $labels.service }} sends secrets in spans or logs; they are redacted",
     .what_to_do =
         "Search the service's spans and logs for [token], and notify its owner: other systems may store these "
         "values unredacted. To exempt a field from redaction, add it to span.secrets_kept."},
    {.key = "belfry_silent_sender",
     .watches = Watches::belfry,
     .name = "Belfry: samples stopped coming",
     // of what came for two of the last six hours: an import that is done has not stopped
     .expression = "(sum by (receiver) (rate(belfry_ingest_records_total[10m]))"
                   " and count_over_time((sum by (receiver) (rate(belfry_ingest_records_total[10m])) > 0)[6h:10m])"
                   " >= 12) <= 0",
     .summary = "{{ $labels.receiver }} has received no data for 10 minutes",
     .what_to_do = "The Status page shows when the last samples arrived and which client sent them.",
     .covered_by = "host_disk_space *host_down *agent_no_data *belfry_refused *belfry_disk"},
};

Watches watches_of(HealthScope scope) {
    switch (scope) {
        case HealthScope::tenant: return Watches::tenant_health;
        case HealthScope::cluster: return Watches::cluster;
        case HealthScope::shards: return Watches::shards;
        default: return Watches::health;
    }
}

/// The table, and an alarm for each health check, whose findings supply the summary.
struct BuiltInAlarms {
    BuiltInAlarms() : all(std::begin(TABLE), std::end(TABLE)) {
        for (ReadyMade& entry : all) {
            catalog::AlarmDefinition derived{.indicator = std::string(entry.indicator)};
            if (entry.indicator.empty() || !apply_indicator(derived).ok()) continue;
            entry.expression = expressions.emplace_back(std::move(derived.expression));
            entry.for_ms = find_indicator(entry.indicator)->for_ms;
        }
        for (const ReadyMade& entry : machine_alarms())
            all.push_back(entry);
        for (const ReadyMade& entry : kubernetes_alarms())
            all.push_back(entry);
        for (const HealthCheckSpec& check : health_checks())
            all.push_back({.key = check.alarm_key,
                           .watches = watches_of(check.scope),
                           .name = check.alarm_name,
                           .expression = expressions.emplace_back(
                               fmt::format("{}{{check=\"{}\"}} >= 2", HEALTH_METRIC, check.id)),
                           .severity = check.severity,
                           .for_ms = check.for_ms,
                           .what_to_do = check.what_to_do,
                           .interval_ms = 30'000,
                           .keep_firing_for_ms = 30'000,
                           .covered_by = check.covered_by,
                           .page = check.page});
    }
    std::deque<std::string> expressions;
    std::vector<ReadyMade> all;
};

}  // namespace

std::span<const ReadyMade> ready_made() {
    static const BuiltInAlarms alarms;
    return alarms.all;
}

}  // namespace belfry::alarm
