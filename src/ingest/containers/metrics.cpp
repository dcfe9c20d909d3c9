#include "ingest/containers/metrics.h"

#include "base/ascii.h"
#include "ingest/host/decode.h"
#include "ingest/host/proc_file.h"
#include "ingest/machine/sysfs.h"

namespace belfry::ingest::containers {
namespace {

using host::read_small_file;
using machine::divided;
using machine::keyed_value;
using machine::LabelList;
using machine::Readings;
using machine::with_label;

constexpr int64_t STOPPED_REPORTED_MS = 86'400'000;
constexpr int64_t ENGINE_STATS_BUDGET_MS = 45'000;

struct ContainerUsage {
    using Value = std::optional<double>;
    Value cpu_seconds, periods, throttled_periods, memory_bytes, inactive_file_bytes, oom_kills, threads, read_bytes,
        written_bytes;
    std::map<std::string, std::pair<Value, Value>> network;  // received and transmitted bytes by interface
};

void add_usage(const ContainerUsage& usage, const LabelList& labels, Readings& out) {
    out.add("container_cpu_usage_seconds_total", "CPU time used.", usage.cpu_seconds,
            with_label(labels, "cpu", "total"));
    if (usage.periods > 0) {
        out.add("container_cpu_cfs_periods_total", "Periods of the CPU quota.", usage.periods, labels);
        out.add("container_cpu_cfs_throttled_periods_total", "Periods with throttling.", usage.throttled_periods,
                labels);
    }
    out.add("container_memory_usage_bytes", "Memory used, including the page cache.", usage.memory_bytes, labels);
    if (usage.memory_bytes)
        out.add("container_memory_working_set_bytes", "Memory used, without the inactive page cache.",
                std::max(*usage.memory_bytes - usage.inactive_file_bytes.value_or(0), 0.0), labels);
    out.add("container_oom_events_total", "Processes that the OOM killer terminated.", usage.oom_kills, labels);
    out.add("container_threads", "Threads.", usage.threads, labels);
    out.add("container_fs_reads_bytes_total", "Bytes read from block devices.", usage.read_bytes, labels);
    out.add("container_fs_writes_bytes_total", "Bytes written to block devices.", usage.written_bytes, labels);
    for (const auto& [name, bytes] : usage.network) {
        const LabelList interface = with_label(labels, "interface", name);
        out.add("container_network_receive_bytes_total", "Bytes received.", bytes.first, interface);
        out.add("container_network_transmit_bytes_total", "Bytes transmitted.", bytes.second, interface);
    }
}

/// Empty if the container's process or its cgroup v2 directory is not visible.
std::string cgroup_directory(const std::string& root, const Container& container) {
    const std::string membership = read_small_file(fmt::format("{}/proc/{}/cgroup", root, container.pid));
    const size_t id = membership.find(container.id);
    if (!membership.starts_with("0::") || id == std::string::npos) return {};
    std::string path = membership.substr(3, membership.find('/', id) - 3);
    // From inside another container, the path is relative to that one's cgroup.
    while (path.starts_with("/../"))
        path.erase(0, 3);
    for (const std::string_view parent : {"", "/system.slice", "/machine.slice", "/docker"})
        if (std::string directory = fmt::format("{}/sys/fs/cgroup{}{}", root, parent, path);
            ::access((directory + "/cpu.stat").c_str(), R_OK) == 0)
            return directory;
    return {};
}

std::optional<ContainerUsage> read_cgroup(const std::string& root, const Container& container) {
    const std::string directory = cgroup_directory(root, container);
    if (directory.empty()) return std::nullopt;
    const std::string cpu = read_small_file(directory + "/cpu.stat");
    const std::string io = read_small_file(directory + "/io.stat");
    ContainerUsage usage{
        .cpu_seconds = divided(keyed_value(cpu, "usage_usec"), 1e6),
        .periods = keyed_value(cpu, "nr_periods"),
        .throttled_periods = keyed_value(cpu, "nr_throttled"),
        .memory_bytes = machine::read_attribute(directory + "/memory.current"),
        .inactive_file_bytes = keyed_value(read_small_file(directory + "/memory.stat"), "inactive_file"),
        .oom_kills = keyed_value(read_small_file(directory + "/memory.events"), "oom_kill"),
        .threads = machine::read_attribute(directory + "/pids.current"),
        .read_bytes = keyed_value(io, "rbytes"),
        .written_bytes = keyed_value(io, "wbytes")};
    if (!container.has_own_network) return usage;
    host::ProcFile file(fmt::format("{}/proc/{}/net/dev", root, container.pid));
    std::vector<host::NetworkDevice> devices;
    host::parse_net_dev(file.read(), devices);
    for (const host::NetworkDevice& device : devices)
        if (device.device != "lo")
            usage.network[std::string(device.device)] = {static_cast<double>(device.counters[0]),
                                                         static_cast<double>(device.counters[8])};
    return usage;
}

void add_state(const Container& container, const LabelList& labels, int64_t now_ms, Readings& out) {
    const auto seconds = [](int64_t ms) { return std::floor(static_cast<double>(ms) / 1000); };
    // This label attaches alarms to the container. Usage series lack it, as cAdvisor's do outside Kubernetes.
    const LabelList alarmed = with_label(labels, "container", container.name);
    out.add("belfry_container_state", "The current state of a container; always 1.", 1,
            with_label(alarmed, "state", container.state));
    out.add("belfry_container_restarts_total", "Restarts by the restart policy.",
            static_cast<double>(container.restarts), alarmed);
    if (!container.is_running()) {
        out.add("belfry_container_exit_code", "Exit code of a stopped container.",
                static_cast<double>(container.exit_code),
                with_label(labels, "reason", container.is_oom_killed ? "out of memory" : ""));
        return;
    }
    out.add("container_last_seen", "When the container was last seen running, as a Unix timestamp.", seconds(now_ms),
            labels);
    out.add("container_start_time_seconds", "Start time, as a Unix timestamp.", seconds(container.started_ms), labels);
    out.add("container_spec_memory_limit_bytes", "Memory limit; 0 without one.",
            static_cast<double>(container.memory_limit_bytes), labels);
    // Docker marks a paused container as unhealthy.
    if (container.state == "running" && (container.health == "healthy" || container.health == "unhealthy"))
        out.add("container_health_state", "1 when the health check passes.", container.health == "healthy", alarmed);
}

}  // namespace

void add_engine_stats(const JsonView& stats, const LabelList& labels, Readings& out) {
    const JsonView cpu = stats.get("cpu_stats");
    const JsonView memory = stats.get("memory_stats").get("stats");
    ContainerUsage usage{
        .cpu_seconds = divided(cpu.get("cpu_usage").get("total_usage").as_double(), 1e9),
        .periods = cpu.get("throttling_data").get("periods").as_double(),
        .throttled_periods = cpu.get("throttling_data").get("throttled_periods").as_double(),
        .memory_bytes = stats.get("memory_stats").get("usage").as_double(),
        .inactive_file_bytes = memory.double_or("total_inactive_file", memory.double_or("inactive_file", 0)),
        .threads = stats.get("pids_stats").get("current").as_double()};
    const JsonView io = stats.get("blkio_stats").get("io_service_bytes_recursive");
    for (size_t i = 0; i < io.size(); ++i) {
        const std::string operation = lower(io.at(i).string_or("op", ""));
        if (operation != "read" && operation != "write") continue;
        ContainerUsage::Value& sum = operation == "read" ? usage.read_bytes : usage.written_bytes;
        sum = sum.value_or(0) + io.at(i).double_or("value", 0);
    }
    const JsonView networks = stats.get("networks");
    for (const std::string& name : networks.keys())
        usage.network[name] = {networks.get(name).get("rx_bytes").as_double(),
                               networks.get(name).get("tx_bytes").as_double()};
    add_usage(usage, labels, out);
}

Status ContainerMetrics::read(const EventFlag& cancel, Readings& out) {
    const Clock& clock = system_clock();
    const int64_t now_ms = clock.now_ms();
    const int64_t deadline_ms = clock.monotonic_ms() + ENGINE_STATS_BUDGET_MS;
    if (!engine_) engine_.emplace(address_, cancel.fd());
    for (const Container& container : TRY(engine_->list())) {
        constexpr int64_t FAILED_REPORTED_MS = 7 * int64_t{86'400'000};  // a new installation ignores old crashes
        const int64_t reported_ms = container.state == "failed" ? FAILED_REPORTED_MS : STOPPED_REPORTED_MS;
        if (!container.is_running() && now_ms - container.finished_ms > reported_ms) continue;
        const LabelList labels = {{"name", container.name},
                                  {"image", container.image},
                                  {"container_label_com_docker_compose_project", container.project},
                                  {"container_label_com_docker_compose_service", container.service}};
        add_state(container, labels, now_ms, out);
        if (!container.is_running()) continue;
        if (const std::optional<ContainerUsage> usage = read_cgroup(root_, container)) {
            add_usage(*usage, labels, out);
        } else if (clock.monotonic_ms() > deadline_ms) {
            out.fail("the engine is too slow to report the usage of all containers, and cgroup v2 is not readable");
        } else if (const auto stats =
                       engine_->get(fmt::format("/containers/{}/stats?stream=false&one-shot=true", container.id));
                   stats.ok()) {
            add_engine_stats(*stats, labels, out);
        } else if (stats.error().code != Code::not_found) {
            out.fail(fmt::format("resource usage of {}: {}", container.name, stats.error().message));
        }
    }
    return {};
}

}  // namespace belfry::ingest::containers
