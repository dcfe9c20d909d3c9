#pragma once

#include "base/clock.h"
#include "capture/process/cpu_accounting.h"
#include "capture/process/process_registry.h"
#include "ingest/host/decode.h"
#include "table/schemas.h"

#include <cstdint>
#include <optional>
#include <set>

namespace belfry::capture {

/// Writes `process_stats`, `process_cpu`, `jvm_stats` and `network_stats` for the processes in a registry's scope, and `proc_stat` for the
/// host. One thread at a time.
class ProcessSampler {
  public:
    /// All three outlive this.
    ProcessSampler(const Clock& clock, table::RowSink& sink, ProcessRegistry& registry);

    /// Runs `ProcessRegistry::scan` and writes one sample. Call it every `capture.stats_interval`.
    void sample();
    /// Any thread.
    void on_event(const ProcessEvent& event);

  private:
    void sample_process(const RunningProcess& process, int64_t now_ns);
    /// False if the process has no JVM counters.
    bool sample_jvm(const RunningProcess& process, int64_t now_ns);
    void sample_network(const RunningProcess& owner, int64_t now_ns);
    void sample_host_cpu(int64_t now_ns);

    const Clock& clock_;
    table::RowSink& sink_;
    ProcessRegistry& registry_;
    const HostPaths& paths_;
    CpuAccounting cpu_;
    std::optional<ingest::host::CpuTicks> previous_cpu_;
    std::set<table::Uint128> jvms_;
    int64_t next_jvm_search_ns_ = INT64_MIN;  // monotonic
};

}  // namespace belfry::capture
