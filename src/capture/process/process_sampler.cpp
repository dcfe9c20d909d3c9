#include "capture/process/process_sampler.h"

#include "base/boot_time.h"
#include "base/number.h"
#include "capture/probe/procfs.h"
#include "capture/process/hsperfdata.h"
#include "ingest/host/proc_file.h"

#include <unistd.h>

#include <array>
#include <utility>

namespace belfry::capture {
namespace {

// A JVM with another name than `java` is found by a periodic search among the processes with enough threads to be one.
constexpr int64_t JVM_SEARCH_INTERVAL_NS = 60'000'000'000;
constexpr uint64_t JVM_THREADS_MIN = 8;

table::Cell counter_cell(uint64_t value) {
    return static_cast<int64_t>(value);
}

}  // namespace

ProcessSampler::ProcessSampler(const Clock& clock, table::RowSink& sink, ProcessRegistry& registry)
    : clock_(clock),
      sink_(sink),
      registry_(registry),
      paths_(registry.options().paths),
      cpu_(sink, time_since_boot_ns()) {}

void ProcessSampler::on_event(const ProcessEvent& event) {
    if (event.kind == ProcessEvent::Kind::exit) cpu_.observe_exit(event.upid, event.cpu_ns, event.time_ns);
}

void ProcessSampler::sample() {
    const int64_t now_ns = clock_.now_ns();
    const bool search_jvms = clock_.monotonic_ns() >= next_jvm_search_ns_;
    if (search_jvms) next_jvm_search_ns_ = clock_.monotonic_ns() + JVM_SEARCH_INTERVAL_NS;
    const std::set<table::Uint128> known_jvms = std::exchange(jvms_, {});
    std::set<uint64_t> namespaces;
    for (const RunningProcess& process : registry_.scan()) {
        sample_process(process, now_ns);
        const bool may_be_jvm = process.name == "java" || known_jvms.contains(process.upid) ||
                                (search_jvms && process.stat.threads >= JVM_THREADS_MIN);
        if (may_be_jvm && sample_jvm(process, now_ns)) jvms_.insert(process.upid);
        // The oldest process of a network namespace is its owner.
        if (process.network_namespace != 0 && namespaces.insert(process.network_namespace).second)
            sample_network(process, now_ns);
    }
    cpu_.flush(now_ns, time_since_boot_ns());
    sample_host_cpu(now_ns);
}

void ProcessSampler::sample_process(const RunningProcess& process, int64_t now_ns) {
    static const auto page_bytes = static_cast<uint64_t>(::sysconf(_SC_PAGESIZE));
    ingest::host::ProcessStat stat = process.stat;
    const uint32_t pid = table::pid_of(process.upid);
    if (stat.virtual_bytes == 0 && stat.threads > 1) {  // its main thread has exited
        const std::string statm = paths_.read_process_file(other_thread_of(pid, paths_.proc), "statm");
        if (const auto pages = split_nonempty(statm, ' '); pages.size() > 1) {
            stat.virtual_bytes = parse_uint(pages[0]).value_or(0) * page_bytes;
            stat.rss_pages = parse_uint(pages[1]).value_or(0);
        }
    }
    // Without CAP_SYS_PTRACE, the I/O counters of other users' processes are 0. After an exit, zeros would look like a reset.
    const std::string io = paths_.read_process_file(pid, "io");
    if (io.empty() && ::access(paths_.process_file(pid, "stat").c_str(), F_OK) != 0) return;
    const auto read_bytes = static_cast<int64_t>(proc_field(io, "read_bytes:"));
    const auto written_bytes = static_cast<int64_t>(proc_field(io, "write_bytes:"));
    const std::array<table::Cell, 13> row = {now_ns,
                                             process.upid,
                                             counter_cell(stat.major_faults),
                                             counter_cell(stat.minor_faults),
                                             counter_cell(stat.user_ticks * PROC_TICK_NS),
                                             counter_cell((stat.cpu_ticks - stat.user_ticks) * PROC_TICK_NS),
                                             counter_cell(stat.threads),
                                             counter_cell(stat.virtual_bytes),
                                             counter_cell(stat.rss_pages * page_bytes),
                                             counter_cell(proc_field(io, "rchar:")),
                                             counter_cell(proc_field(io, "wchar:")),
                                             read_bytes,
                                             written_bytes};
    sink_.append(table::TableId::process_stats, row);
    cpu_.observe(process.upid, {static_cast<int64_t>(stat.cpu_ticks * PROC_TICK_NS), read_bytes, written_bytes});
}

bool ProcessSampler::sample_jvm(const RunningProcess& process, int64_t now_ns) {
    const std::optional<JvmStatistics> jvm = parse_hsperfdata(read_hsperfdata(paths_, table::pid_of(process.upid)));
    if (!jvm) return false;
    const std::array<table::Cell, 7> row = {now_ns,
                                            process.upid,
                                            jvm->young_gc_ns,
                                            jvm->full_gc_ns,
                                            jvm->used_heap_bytes,
                                            jvm->total_heap_bytes,
                                            jvm->max_heap_bytes};
    sink_.append(table::TableId::jvm_stats, row);
    return true;
}

void ProcessSampler::sample_network(const RunningProcess& owner, int64_t now_ns) {
    constexpr size_t COUNTERS = 4;  // per direction: bytes, packets, errors, drops
    const std::string text = paths_.read_process_file(table::pid_of(owner.upid), "net/dev");
    std::vector<ingest::host::NetworkDevice> devices;
    ingest::host::parse_net_dev(text, devices);
    if (devices.empty()) return;
    std::array<uint64_t, 2 * COUNTERS> sums{};
    for (const ingest::host::NetworkDevice& device : devices) {
        if (device.device == "lo") continue;
        for (size_t index = 0; index < COUNTERS; ++index) {
            sums[index] += device.counters[ingest::host::RECEIVE_BYTES + index];
            sums[COUNTERS + index] += device.counters[ingest::host::TRANSMIT_BYTES + index];
        }
    }
    std::vector<table::Cell> row = {now_ns, std::string_view(owner.pod_id)};
    for (const uint64_t sum : sums)
        row.push_back(counter_cell(sum));
    sink_.append(table::TableId::network_stats, row);
}

void ProcessSampler::sample_host_cpu(int64_t now_ns) {
    namespace host = ingest::host;
    host::KernelStat kernel;
    host::parse_stat(host::read_small_file(paths_.proc + "/stat"), kernel);
    const std::optional<host::CpuTicks> previous = std::exchange(previous_cpu_, kernel.total);
    if (!previous) return;
    std::array<double, host::GUEST> ticks{};  // guest time is part of user time
    double total = 0;
    for (size_t mode = 0; mode < ticks.size(); ++mode) {
        ticks[mode] = static_cast<double>(kernel.total[mode] - std::min(kernel.total[mode], (*previous)[mode]));
        total += ticks[mode];
    }
    if (total == 0) return;
    const std::array<table::Cell, 4> row = {
        now_ns, 100 * (ticks[host::SYSTEM] + ticks[host::IRQ] + ticks[host::SOFTIRQ]) / total,
        100 * (ticks[host::USER] + ticks[host::NICE]) / total, 100 * (ticks[host::IDLE] + ticks[host::IOWAIT]) / total};
    sink_.append(table::TableId::proc_stat, row);
}

}  // namespace belfry::capture
