#include "insight/resource_metrics.h"

#include <algorithm>
#include <map>
#include <set>

namespace belfry::insight {
namespace {

constexpr ResourceScale CPU_UTILIZATION{"cpu", "CPU utilization", ResourceUnit::ratio, 0.7, 0.95};
constexpr ResourceScale CPU_THROTTLING{"cpu", "CPU throttling", ResourceUnit::ratio, 0.1, 0.6};
constexpr ResourceScale CPU_PRESSURE{"cpu", "CPU pressure", ResourceUnit::ratio, 0.2, 0.8, 0.9};
constexpr ResourceScale CPU_STEAL{"cpu", "CPU steal time", ResourceUnit::ratio, 0.05, 0.4};
constexpr ResourceScale MEMORY_UTILIZATION{"memory", "Memory utilization", ResourceUnit::ratio, 0.85, 0.98};
constexpr ResourceScale MEMORY_PRESSURE{"memory", "Memory pressure", ResourceUnit::ratio, 0.02, 0.3};
constexpr ResourceScale GC_TIME{"memory", "Garbage collection time", ResourceUnit::ratio, 0.05, 0.4};
constexpr ResourceScale DISK_SPACE{"disk", "Disk space usage", ResourceUnit::ratio, 0.9, 0.999};
constexpr ResourceScale DISK_INODES{"disk", "Inode usage", ResourceUnit::ratio, 0.9, 0.999};
constexpr ResourceScale IO_UTILIZATION{"io", "Disk I/O utilization", ResourceUnit::ratio, 0.6, 0.98, 0.8};
constexpr ResourceScale IO_PRESSURE{"io", "I/O pressure", ResourceUnit::ratio, 0.1, 0.6};
constexpr ResourceScale LINK_UTILIZATION{"network", "Network utilization", ResourceUnit::ratio, 0.7, 0.95};
constexpr ResourceScale DESCRIPTOR_USAGE{"connections", "File descriptor usage", ResourceUnit::ratio, 0.85, 0.99};
constexpr ResourceScale CONNECTION_USAGE{"connections", "Connection usage", ResourceUnit::ratio, 0.8, 0.97, 0.75};
constexpr ResourceScale POOL_USAGE{"connections", "Pool usage", ResourceUnit::ratio, 0.8, 1, 0.65};
constexpr ResourceScale QUEUE_LENGTH{"queue", "Queue length", ResourceUnit::items, 10, 0, 0.55};
constexpr ResourceScale CPU_CORES{"cpu", "CPU usage", ResourceUnit::cores, 0.2};
constexpr ResourceScale MEMORY_BYTES{"memory", "Memory usage", ResourceUnit::bytes, 128 << 20};
constexpr ResourceScale IO_THROUGHPUT{"io", "Disk throughput", ResourceUnit::bytes_per_second, 10 << 20};
constexpr ResourceScale NETWORK_THROUGHPUT{"network", "Network throughput", ResourceUnit::bytes_per_second, 10 << 20};

constexpr std::string_view BY_SENDER =
    "job instance host hostname host_name service service_name namespace pod container environment env";
constexpr std::string_view BY_CONTAINER = "cluster namespace pod container environment env";
constexpr std::string_view BY_PROCESS = "instance name groupname environment env";
constexpr std::string_view BY_PART =
    "job instance host_name mountpoint pool_name db_client_connection_pool_name environment env";

// The words that tell what part of a resource a metric measures, the most telling first.
constexpr std::string_view AVAILABLE_WORDS = "avail available";
constexpr std::string_view USED_WORDS = "used usage active busy open connected allocated acquired use";
constexpr std::string_view LIMIT_WORDS = "max maximum limit capacity size total";

/// Metrics that need a label, or whose names do not reveal their limits.
std::vector<ResourceMetric> irregular_resource_metrics() {
    using enum ResourceMetric::Aggregation;
    const std::string in_pod = R"(container!~"|POD", pod!="")";
    const auto idle = [](const char* name, const char* matcher) {
        return ResourceMetric{&CPU_UTILIZATION, {name, matcher}, {}, BY_SENDER, avg, true};
    };
    const auto used_state = [](const ResourceScale& scale, const char* name, const char* total_matcher) {
        return ResourceMetric{&scale, {name, R"(state="used")"}, {name, total_matcher}, BY_PART};
    };
    const auto per_process = [](const ResourceScale& scale, MetricSelector value) {
        return ResourceMetric{.scale = &scale, .value = std::move(value), .by = BY_PROCESS, .is_per_process = true};
    };
    return {
        idle("node_cpu_seconds_total", R"(mode="idle")"),
        idle("windows_cpu_time_total", R"(mode="idle")"),
        idle("system_cpu_time_seconds_total", R"(state="idle")"),
        {&CPU_UTILIZATION, {"cpu_usage_idle"}, {}, BY_SENDER, avg, true, true},
        {&CPU_UTILIZATION, {"cpu.idle_perc"}, {}, BY_SENDER, avg, true, true},
        {&CPU_STEAL, {"node_cpu_seconds_total", R"(mode="steal")"}, {}, BY_SENDER, avg},
        {&CPU_THROTTLING, {"container_cpu_cfs_throttled_periods_total"}, {"container_cpu_cfs_periods_total"}},
        {&CPU_UTILIZATION,
         {"container_cpu_usage_seconds_total", in_pod},
         {"kube_pod_container_resource_limits", R"(resource="cpu")"},
         BY_CONTAINER,
         max},
        {&MEMORY_UTILIZATION,
         {"container_memory_working_set_bytes", in_pod},
         {"kube_pod_container_resource_limits", R"(resource="memory")"},
         BY_CONTAINER,
         max},
        {&MEMORY_UTILIZATION, {"container_memory_working_set_bytes"}, {"container_spec_memory_limit_bytes"}},
        used_state(MEMORY_UTILIZATION, "system_memory_usage_bytes", R"(state!~"slab.*")"),
        used_state(DISK_SPACE, "system_filesystem_usage_bytes", R"(state!="reserved")"),
        {&DISK_INODES, {"node_filesystem_files_free"}, {"node_filesystem_files"}, "", sum, true},
        {&IO_UTILIZATION, {"node_disk_io_time_seconds_total"}},
        {&IO_UTILIZATION, {"system_disk_io_time_seconds_total"}},
        {&LINK_UTILIZATION, {"node_network_transmit_bytes_total"}, {"node_network_speed_bytes"}},
        {&LINK_UTILIZATION, {"node_network_receive_bytes_total"}, {"node_network_speed_bytes"}},
        {&CONNECTION_USAGE, {"node_nf_conntrack_entries"}, {"node_nf_conntrack_entries_limit"}},
        {&CONNECTION_USAGE, {"pg_stat_activity_count"}, {"pg_settings_max_connections"}, BY_SENDER},
        {&CONNECTION_USAGE, {"mysql_global_status_threads_connected"}, {"mysql_global_variables_max_connections"}},
        {&CONNECTION_USAGE, {"go_sql_in_use_connections"}, {"go_sql_max_open_connections"}},
        {&CONNECTION_USAGE, {"db_client_connections_usage", R"(state="used")"}, {"db_client_connections_max"}, BY_PART},
        {&CONNECTION_USAGE,
         {"db_client_connection_count", R"(db_client_connection_state="used")"},
         {"db_client_connection_max"},
         BY_PART},
        per_process(CPU_CORES, {"belfry_process_cpu_ratio"}),
        per_process(MEMORY_BYTES, {"belfry_process_memory_bytes"}),
        per_process(CPU_CORES, {"namedprocess_namegroup_cpu_seconds_total"}),
        per_process(MEMORY_BYTES, {"namedprocess_namegroup_memory_bytes", R"(memtype="resident")"}),
    };
}

/// The resource that a name mentions, if it has a limit that can be exhausted.
const ResourceScale* limited_resource(const MetricWords& name) {
    if (name.has_any("swap virtual vmalloc huge cache buffer request")) return nullptr;
    if (name.has_any("inode inodes")) return &DISK_INODES;
    if (name.has_any("filesystem fs disk volume")) return name.has_any("io") ? &IO_UTILIZATION : &DISK_SPACE;
    if (name.has_any("memory mem")) return &MEMORY_UTILIZATION;
    if (name.has_any("fds filefd files descriptors")) return &DESCRIPTOR_USAGE;
    if (name.has_any("connection connections conns clients")) return &CONNECTION_USAGE;
    return name.has_any("pool threads workers") ? &POOL_USAGE : nullptr;
}

/// Excludes what is full by design: images, and the young generations of a heap.
std::string exhaustible_parts(const ResourceScale& scale, const MetricWords& name) {
    if (&scale == &DISK_SPACE) return R"(fstype!~"squashfs|iso9660|erofs|fuse.*")";
    if (!name.starts_with_any("jvm")) return "";
    return fmt::format("id!~{0}, pool!~{0}, jvm_memory_pool_name!~{0}", R"(".*(Eden|Survivor).*")");
}

/// What a metric and its limit have in common: `process_open_fds` and `process_max_fds` give the same words.
std::set<std::string> resource_stem(const MetricWords& name) {
    std::set<std::string> out;
    for (const std::string& word : name.words)
        if (!is_listed(word, AVAILABLE_WORDS) && !is_listed(word, USED_WORDS) && !is_listed(word, LIMIT_WORDS) &&
            !is_listed(word, "free in config pool"))
            out.insert(word);
    return out;
}

void add_limited_metrics(const std::vector<std::string>& names, std::vector<ResourceMetric>& out) {
    struct Roles {
        std::string available, used, free, limit;
    };
    std::map<std::set<std::string>, Roles> by_stem;
    for (const std::string& name : names) {
        const MetricWords words(name);
        const ResourceScale* scale = limited_resource(words);
        if (scale == nullptr || is_derived_metric(name) || is_resource_counter(name)) continue;
        Roles& roles = by_stem[resource_stem(words)];
        // The size of a pool varies, "max used" is a peak, and free memory excludes the page cache.
        const bool is_storage = scale->resource != "connections";
        const bool is_limit = words.has_any(is_storage ? LIMIT_WORDS : "max maximum limit capacity");
        if (is_limit && !words.has_any("used usage"))
            roles.limit = name;
        else if (is_storage && words.has_any(AVAILABLE_WORDS))
            roles.available = name;
        else if (!is_limit && words.has_any(USED_WORDS))
            roles.used = name;
        else if (scale->resource == "disk" && words.has_any("free"))
            roles.free = name;
    }
    for (const auto& [stem, roles] : by_stem) {
        const std::string& remainder = roles.available.empty() ? roles.free : roles.available;
        const std::string& value = remainder.empty() ? roles.used : remainder;
        if (value.empty() || roles.limit.empty()) continue;
        const MetricWords words(value);
        const ResourceScale* scale = limited_resource(words);
        out.push_back({.scale = scale,
                       .value = {value, exhaustible_parts(*scale, words)},
                       .limit = {roles.limit},
                       .is_remainder = !remainder.empty()});
    }
}

/// What a container or process consumes.
const ResourceScale* consumed_resource(const MetricWords& name) {
    if (!name.starts_with_any("container process k8s jvm") || name.has_any("node")) return nullptr;
    if (!name.ends_with_any("total")) {
        // The "usage" of a container includes its page cache.
        const bool is_resident = name.has_any(name.starts_with_any("process") ? "resident usage" : "working");
        return is_resident && name.has_any("memory") && name.ends_with_any("bytes") ? &MEMORY_BYTES : nullptr;
    }
    if (name.has_any("cpu") && name.has_any("seconds"))
        return name.has_any("cfs user system schedstat") ? nullptr : &CPU_CORES;
    if (!name.has_any("bytes")) return nullptr;
    if (name.has_any("network")) return &NETWORK_THROUGHPUT;
    return name.has_any("fs disk") ? &IO_THROUGHPUT : nullptr;
}

const ResourceScale* stalled_resource(const MetricWords& name) {
    if (name.has_any("cpu")) return name.has_any("waiting") ? &CPU_PRESSURE : nullptr;
    if (!name.has_any("stalled")) return nullptr;
    if (name.has_any("memory")) return &MEMORY_PRESSURE;
    return name.has_any("io") ? &IO_PRESSURE : nullptr;
}

bool is_queue_length(const MetricWords& name) {
    if (name.starts_with_any("kube node") ||
        name.has_any("total count sum bucket created seconds milliseconds ms time bytes max limit capacity"))
        return false;
    return name.has_any("backlog pending queued lag") ||
           (name.has_any("queue workqueue") && name.ends_with_any("length size depth ready"));
}

/// A metric that needs no limit. Its scale is null if the name is not recognized.
ResourceMetric standalone_metric(const std::string& name) {
    const MetricWords words(name);
    if (words.has_any("pressure") && name.ends_with("_seconds_total")) return {stalled_resource(words), {name}};
    if (words.has_any("gc") && name.ends_with("_seconds_sum") && !words.has_any("concurrent"))
        return {&GC_TIME, {name}, {}, BY_SENDER};
    if (words.ends_with_any("ratio percent perc") && words.has_any("utilization used usage")) {
        const ResourceScale* scale = words.has_any("cpu") ? &CPU_UTILIZATION : limited_resource(words);
        if (scale == nullptr || words.has_any("request")) return {};
        return {.scale = scale,
                .value = MetricSelector{name, R"(state=~"|used", cpu_mode="")"}.with(exhaustible_parts(*scale, words)),
                .is_percent = !words.ends_with_any("ratio")};
    }
    return {is_queue_length(words) ? &QUEUE_LENGTH : consumed_resource(words), {name}};
}

}  // namespace

bool is_resource_counter(std::string_view name) {
    // In Telegraf's `disk_total` and `mem_total`, it means the capacity.
    return (name.ends_with("_total") && !name.starts_with("disk_") && !name.starts_with("mem_")) ||
           name.ends_with("_sum");
}

std::vector<ResourceMetric> find_resource_metrics(const std::vector<std::string>& names) {
    std::vector<ResourceMetric> out = irregular_resource_metrics();
    const auto is_absent = [&](const MetricSelector& one) {
        return !one.name.empty() && !std::binary_search(names.begin(), names.end(), one.name);
    };
    std::erase_if(out, [&](const ResourceMetric& one) { return is_absent(one.value) || is_absent(one.limit); });
    add_limited_metrics(names, out);
    for (const std::string& name : names)
        if (ResourceMetric metric = standalone_metric(name); metric.scale != nullptr && !is_derived_metric(name))
            out.push_back(std::move(metric));
    return out;
}

}  // namespace belfry::insight
