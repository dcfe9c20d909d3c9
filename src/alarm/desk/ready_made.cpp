#include "alarm/desk/ready_made.h"

#include "base/json.h"
#include "base/log.h"
#include "catalog/document_json.h"
#include "model/labels.h"

#include <set>

namespace belfry::alarm {
namespace {

constexpr const char* SETTING = "alarms.ready_made";
constexpr std::string_view BY = "belfry";
constexpr int64_t MINUTE = 60'000;
constexpr int64_t HOUR = 60 * MINUTE;

using model::Severity;

// File systems that live in memory, are full by nature or are never written.
#define ON_DISK "fstype!~\"tmpfs|ramfs|squashfs|iso9660|erofs|overlay|fuse.*|nsfs|autofs\""
// A node that is lost or removed leaves its last sample for five minutes. Only the views of nodes that still report count.
#define STILL_REPORTING                                                                                               \
    " and timestamp(belfry_cluster_unreachable_nodes) >= scalar(max(timestamp(belfry_cluster_unreachable_nodes))) - " \
    "30"

constexpr ReadyMade TABLE[] = {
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
     .for_ms = 5 * MINUTE,
     .summary = "{{ $labels.instance }} has {{ $value | humanizePercentage }} of its memory available",
     .what_to_do =
         "Check the top processes by memory. When memory runs out, the kernel's OOM killer terminates a process."},
    {.key = "host_memory_pressure",
     .name = "Memory pressure",
     .expression = "rate(node_pressure_memory_stalled_seconds_total[5m]) > 0.1",
     .for_ms = 5 * MINUTE,
     .summary =
         "All tasks on {{ $labels.instance }} are stalled on memory {{ $value | humanizePercentage }} of the time",
     .what_to_do = "The host is under sustained memory pressure. Stop a process or add memory."},
    {.key = "host_swapping",
     .name = "Swapping",
     .expression = "rate(node_vmstat_pswpin[5m]) + rate(node_vmstat_pswpout[5m]) > 1000",
     .severity = Severity::low,
     .for_ms = 10 * MINUTE,
     .summary = "{{ $labels.instance }} is swapping {{ $value | humanize }} pages per second",
     .what_to_do = "Memory demand exceeds physical memory. Find the process whose usage is growing."},
    {.key = "host_oom",
     .name = "Out of memory: a process was killed",
     .expression = "increase(node_vmstat_oom_kill[10m]) > 0",
     .severity = Severity::high,
     .summary = "The OOM killer terminated a process on {{ $labels.instance }}",
     .what_to_do = "`journalctl -k` shows which process was killed. Restart it, then limit its memory or add more."},
    {.key = "host_io_pressure",
     .name = "Disks too slow",
     .expression = "rate(node_pressure_io_stalled_seconds_total[5m]) > 0.5",
     .severity = Severity::low,
     .for_ms = 15 * MINUTE,
     .summary =
         "All tasks on {{ $labels.instance }} are stalled on disk I/O {{ $value | humanizePercentage }} of the time",
     .what_to_do = "Check the disk charts for the source of the heavy I/O."},
    {.key = "host_disk_space",
     .name = "Disk nearly full",
     .expression = "node_filesystem_avail_bytes{" ON_DISK "} / node_filesystem_size_bytes < 0.05",
     .severity = Severity::high,
     .for_ms = 10 * MINUTE,
     .summary = "{{ $labels.mountpoint }} on {{ $labels.instance }} has {{ $value | humanizePercentage }} free space",
     .what_to_do = "Delete unneeded files (`du -xh / | sort -h | tail`) or grow the file system."},
    {.key = "host_disk_inodes",
     .name = "Disk has nearly no inodes left",
     .expression = "node_filesystem_files_free{" ON_DISK "} / node_filesystem_files < 0.05",
     .severity = Severity::high,
     .for_ms = 10 * MINUTE,
     .summary =
         "{{ $labels.mountpoint }} on {{ $labels.instance }} has {{ $value | humanizePercentage }} of its inodes free",
     .what_to_do = "Find the directory with many small files (`du --inodes -x / | sort -n | tail`) and delete them."},
    {.key = "host_disk_forecast",
     .name = "Disk will be full within 3 days",
     // a trend needs hours behind it, and a fresh file system that is being filled is no news: only where samples reach
     // back over the window, and less than 40 % is left
     .expression = "(predict_linear(node_filesystem_avail_bytes{" ON_DISK "}[6h], 3 * 86400)"
                   " and last_over_time(node_filesystem_avail_bytes[1h] offset 5h)"
                   " and node_filesystem_avail_bytes / node_filesystem_size_bytes < 0.4) < 0",
     .for_ms = HOUR,
     .summary = "{{ $labels.mountpoint }} on {{ $labels.instance }} is predicted to be full within 3 days",
     .what_to_do = "Find the files that have grown in the last few hours."},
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
     .expression = "node_time_seconds - node_boot_time_seconds < 600",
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
     .what_to_do = "Check the host, its network and its agent or exporter. If the host was retired or renamed, dismiss "
                   "this alarm."},
    {.key = "agent_silent",
     .watches = Watches::agents,
     .name = "Agent is silent",
     .expression = "belfry_agent_up == 0",
     .severity = Severity::high,
     .summary = "The agent {{ $labels.agent }} has stopped sending heartbeats",
     .what_to_do =
         "Check the host, its network and the agent's log. If the host is gone, retire the agent on the Agents page."},
    {.key = "monitor_down",
     .watches = Watches::monitors,
     .name = "Uptime monitor is down",
     .expression = "belfry_monitor_up == 0",
     .severity = Severity::critical,
     .summary = "{{ $labels.monitor }} is down",
     .what_to_do = "The Uptime page shows the error at each location."},
    {.key = "monitor_unknown",
     .watches = Watches::monitors,
     .name = "Uptime monitor is not running",
     .expression = "belfry_monitor_unknown > 0",
     .for_ms = 5 * MINUTE,
     .summary = "No location reports a result for {{ $labels.monitor }}",
     .what_to_do = "The Uptime page shows the reason for each location, such as a retired agent."},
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
     .for_ms = 5 * MINUTE,
     .summary = "{{ $labels.schedule }} fails to run or to export",
     .what_to_do = "The schedule's run history shows the error."},
    {.key = "cluster_node_down",
     .watches = Watches::belfry,
     .name = "Cluster node is down",
     .expression = "max(belfry_cluster_unreachable_nodes" STILL_REPORTING ") > 0",
     .severity = Severity::critical,
     .for_ms = MINUTE,
     .summary = "Unreachable Belfry cluster nodes: {{ $value }}",
     .what_to_do = "`belfry cluster status` names the node. Restart it, or remove it from the cluster if it is "
                   "permanently lost."},
    {.key = "cluster_node_degraded",
     .watches = Watches::belfry,
     .name = "Cluster node is degraded",
     .expression = "max(belfry_cluster_damaged_nodes + belfry_cluster_lagging_nodes" STILL_REPORTING ") > 0",
     .severity = Severity::high,
     .for_ms = 5 * MINUTE,
     .summary = "A Belfry cluster node has corrupt data or lags behind the leader",
     .what_to_do = "`belfry cluster status` names the node and its problem. The node's log shows why it has not "
                   "recovered yet."},
    {.key = "cluster_no_leader",
     .watches = Watches::belfry,
     .name = "Cluster has no leader",
     // Only a leader stores samples and evaluates alarms, so the outage is reported once a leader is elected again.
     .expression = "max(belfry_cluster_leaderless_seconds) > 30",
     .severity = Severity::high,
     .summary = "A Belfry cluster node had no leader for {{ $value | humanizeDuration }}",
     .what_to_do = "Without a leader, writes are rejected and alarms are not evaluated. Check the node logs for the "
                   "cause, usually lost quorum or a network partition."},
    {.key = "shard_failing",
     .watches = Watches::shards,
     .name = "Shard is failing",
     .expression = "sum by (instance) (belfry_shards_failing) > 0",
     .severity = Severity::high,
     .for_ms = 10 * MINUTE,
     .summary = "Shards whose storage, ingestion or forwarding fails: {{ $value }}",
     .what_to_do = "`belfry shards status` shows the error. Writes are rejected once a checkpoint is older than half "
                   "of the Kafka topic's retention."},
    {.key = "shard_rejected_samples",
     .watches = Watches::shards,
     .name = "Shard is dropping samples",
     .expression = "sum by (instance) (increase(belfry_shard_rejected_samples_total[10m])) > 0",
     .severity = Severity::high,
     .summary = "Shards dropped {{ $value | humanize }} acknowledged samples in the last 10 minutes",
     .what_to_do =
         "The Cardinality page shows which series limit was reached. Raise it, or drop the label that causes it."},
    {.key = "scrape_target_down",
     .watches = Watches::anything,
     .name = "Scrape target does not answer",
     .expression = "up == 0",
     .severity = Severity::high,
     .for_ms = 3 * MINUTE,
     .summary = "{{ $labels.job }} at {{ $labels.instance }} cannot be scraped",
     .what_to_do = "The Targets page shows the scrape error."},
    {.key = "kafka_consumer_lag",
     .watches = Watches::belfry,
     .name = "Kafka consumer lag is growing",
     // A console consumer leaves its group behind when it exits.
     .expression = "(kafka_consumergroup_lag_sum{consumergroup!~\"console-consumer-.*\"}"
                   " and delta(kafka_consumergroup_lag_sum[15m]) > 0) > 1000",
     .for_ms = 15 * MINUTE,
     .summary = "{{ $labels.consumergroup }} is {{ $value | humanize }} records behind in {{ $labels.topic }}",
     .what_to_do = "The Queue page shows the group's members and its lag per partition. Restart or add consumers, or "
                   "delete the group if it is no longer used."},
    {.key = "belfry_behind",
     .watches = Watches::belfry,
     .name = "Belfry: a consumer is behind",
     .expression = "belfry_consumer_lag_seconds > 60",
     .severity = Severity::high,
     .for_ms = MINUTE,
     .summary = "{{ $labels.consumer }} is lagging by {{ $value | humanizeDuration }}",
     .what_to_do = "The Status page shows whether the disk is slow or the load is too high. If the lag keeps growing, "
                   "clients get 503."},
    {.key = "belfry_stopped",
     .watches = Watches::belfry,
     .name = "Belfry: a consumer has stopped",
     .expression = "belfry_consumer_stopped > 0",
     .severity = Severity::critical,
     .summary = "{{ $labels.consumer }} has stopped; its unprocessed records remain in the write-ahead log",
     .what_to_do = "The Status page shows the cause. The consumer resumes once the cause is fixed."},
    {.key = "belfry_files",
     .watches = Watches::belfry,
     .name = "Belfry: files of samples cannot be written",
     .expression = "belfry_store_work_failing > 0",
     .severity = Severity::high,
     .for_ms = 5 * MINUTE,
     .summary = "Belfry cannot write or delete metric data files and is retrying",
     .what_to_do = "The Status page shows the cause, usually a full or read-only disk or low memory."},
    {.key = "belfry_log_trace_files",
     .watches = Watches::belfry,
     .name = "Belfry: log or trace files cannot be written",
     .expression =
         "belfry_log_store_work_failing + belfry_trace_store_work_failing + belfry_blob_store_work_failing > 0",
     .severity = Severity::high,
     .for_ms = 5 * MINUTE,
     .summary = "Belfry cannot write or delete log, trace or blob data files and is retrying",
     .what_to_do = "The Status page shows the cause, usually a full or read-only disk or low memory."},
    {.key = "belfry_disk",
     .watches = Watches::belfry,
     .name = "Belfry: its disk is nearly full",
     .expression = "belfry_disk_guard >= 1",
     .severity = Severity::high,
     .for_ms = MINUTE,
     .summary = "{{ if ge $value 2.0 }}Belfry is rejecting new data because its disk is full{{ else }}Belfry is "
                "retaining only essential data because its disk is nearly full{{ end }}",
     .what_to_do = "Free up space on the file system of the data directory, or reduce retention (server.retention)."},
    {.key = "belfry_refused",
     .watches = Watches::belfry,
     .name = "Belfry: samples are refused",
     .expression = "sum by (receiver, reason) (rate(belfry_ingest_refused_total[5m])) > 0.1",
     .for_ms = 10 * MINUTE,
     .summary = "{{ $labels.receiver }} is rejecting {{ $value | humanize }} records per second: {{ $labels.reason }}",
     .what_to_do = "The Status page shows an example and the error returned to the client."},
    {.key = "span_secrets",
     .watches = Watches::belfry,
     .name = "Secrets in traces",
     // the first find of a place is a new series, which has no increase
     .expression = "((belfry_ingest_span_secret_places_total unless belfry_ingest_span_secret_places_total offset 10m)"
                   " or increase(belfry_ingest_span_secret_places_total[10m])) > 0",
     .summary = "{{ $labels.service }} sends secrets in {{ with $labels.attribute }}{{ . }}{{ else }}names or "
                "messages{{ end }}; they are redacted",
     .what_to_do = "Notify the owner of the service: other systems may store these values unredacted. To exempt a "
                   "field from redaction, add it to span.secrets_kept."},
    {.key = "belfry_rules",
     .watches = Watches::belfry,
     .name = "Belfry: rules or alarms fail to evaluate",
     .expression =
         "increase(belfry_rule_evaluation_failures_total[10m]) + increase(belfry_alarm_query_failures_total[10m]) > 0",
     .for_ms = 5 * MINUTE,
     .summary = "{{ $value | humanize }} evaluations failed in the last 10 minutes",
     .what_to_do = "The Rules page and the list of alarm definitions show the errors."},
    {.key = "belfry_notify",
     .watches = Watches::belfry,
     .name = "Belfry: notifications fail",
     .expression = "sum by (type) (increase(belfry_notify_attempts_failed_total[10m])) > 0",
     .severity = Severity::high,
     .for_ms = 5 * MINUTE,
     .summary = "{{ $labels.type }} notifications are failing",
     .what_to_do = "Send a test notification; the delivery log shows the receiver's responses."},
    {.key = "belfry_silent_sender",
     .watches = Watches::belfry,
     .name = "Belfry: samples stopped coming",
     // of what came for two of the last six hours: an import that is done has not stopped
     .expression = "(sum by (receiver) (rate(belfry_ingest_records_total[10m]))"
                   " and count_over_time((sum by (receiver) (rate(belfry_ingest_records_total[10m])) > 0)[6h:10m])"
                   " >= 12) <= 0",
     .summary = "{{ $labels.receiver }} has received no data for 10 minutes",
     .what_to_do = "The Status page shows when the last samples arrived and which client sent them."},
};
#undef ON_DISK
#undef STILL_REPORTING

std::set<std::string> made_before(const catalog::Catalog& catalog, std::string_view setting_name) {
    const auto snapshot = catalog.snapshot();
    const auto setting = snapshot->settings.find(setting_name);
    if (setting == snapshot->settings.end()) return {};
    const auto json = JsonView::parse(setting->second);
    if (!json.ok()) return {};
    const auto keys = catalog::read_texts(json->get("made"));
    return {keys.begin(), keys.end()};
}

}  // namespace

std::span<const ReadyMade> ready_made() {
    return TABLE;
}

catalog::AlarmDefinition to_definition(const ReadyMade& entry) {
    catalog::AlarmDefinition out{.name = std::string(entry.name),
                                 .language = catalog::AlarmLanguage::promql,
                                 .expression = std::string(entry.expression),
                                 .severity = entry.severity};
    out.for_ms = entry.for_ms;
    out.no_data = entry.no_data;
    out.annotations = {{"summary", std::string(entry.summary)}, {"what_to_do", std::string(entry.what_to_do)}};
    out.ready_made = true;
    // These read a few series that Belfry writes itself, and their delay adds to that of the checks.
    if (entry.watches == Watches::agents || entry.watches == Watches::monitors) out.interval_ms = 15'000;
    return out;
}

namespace {

Result<size_t> make_missing(const std::string& tenant,
                            const std::string& setting_name,
                            Definitions& definitions,
                            const catalog::Catalog& catalog,
                            catalog::Changes& changes,
                            const std::function<bool(Watches)>& wanted) {
    std::set<std::string> made = made_before(catalog, setting_name);
    size_t count = 0;
    bool learnt = false;
    for (const ReadyMade& entry : ready_made()) {
        if (!wanted(entry.watches) || made.contains(std::string(entry.key))) continue;
        catalog::AlarmDefinition definition = to_definition(entry);
        definition.tenant = tenant;
        const auto done = definitions.create(std::move(definition), BY);
        // a user's own of that name stands in its place
        if (!done.ok() && done.error().code != Code::conflict) return done.error();
        count += done.ok() ? 1 : 0;
        made.insert(std::string(entry.key));
        learnt = true;
    }
    if (!learnt) return count;
    JsonWriter json;
    json.begin_object();
    catalog::write_texts(json, "made", {made.begin(), made.end()});
    json.end_object();
    TRY(changes.make(catalog::Setting{.name = setting_name, .json = json.take()}, BY));
    return count;
}

}  // namespace

Result<size_t> make_ready_made(Definitions& definitions,
                               const catalog::Catalog& catalog,
                               catalog::Changes& changes,
                               const std::function<bool(Watches)>& wanted) {
    return make_missing(std::string(model::DEFAULT_TENANT), SETTING, definitions, catalog, changes, wanted);
}

Result<size_t> make_ready_made_in(const std::string& tenant,
                                  Watches what,
                                  Definitions& definitions,
                                  const catalog::Catalog& catalog,
                                  catalog::Changes& changes) {
    return make_missing(tenant, fmt::format("{}.fleet.{}", SETTING, tenant), definitions, catalog, changes,
                        [what](Watches other) { return other == what; });
}

}  // namespace belfry::alarm
