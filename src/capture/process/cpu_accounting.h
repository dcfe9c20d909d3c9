#pragma once

#include "table/schemas.h"

#include <array>
#include <mutex>
#include <unordered_map>

namespace belfry::capture {

/// Writes `process_cpu`: the CPU time and disk I/O of each process per sampling period, including the processes that have started or exited
/// in it. Times since boot are on the clock of a UPID's start time. Any thread.
class CpuAccounting {
  public:
    using Counters = std::array<int64_t, 3>;  // CPU time in ns, bytes read and bytes written

    /// `sink` outlives this.
    CpuAccounting(table::RowSink& sink, int64_t since_boot_ns)
        : sink_(sink), flushed_ns_(since_boot_ns), new_since_ns_(since_boot_ns) {}

    /// The totals count from the start of the process.
    void observe(const table::Uint128& upid, const Counters& totals);
    void observe_exit(const table::Uint128& upid, int64_t total_ns, int64_t time_ns);
    /// Ends a period. The first one has a length of 0, because the running processes have no earlier sample.
    void flush(int64_t time_ns, int64_t since_boot_ns);

    /// Beyond this many processes, an exit gets its row at once, with a period of 0.
    static constexpr size_t PROCESSES_MAX = 32'768;

  private:
    struct Account {
        Counters totals{};
        Counters reported{};
        int unobserved_periods = 0;
    };
    /// With the mutex held.
    Account& update(const table::Uint128& upid, const Counters& totals);
    void write(const table::Uint128& upid, Account& account, int64_t time_ns, int64_t period_ns);

    table::RowSink& sink_;
    std::mutex mutex_;  // guards what follows
    std::unordered_map<table::Uint128, Account, table::Uint128Hash> accounts_;
    bool has_baseline_ = false;
    int64_t flushed_ns_;
    int64_t new_since_ns_;  // an unknown process that is older predates capture, or has moved into the scope
};

}  // namespace belfry::capture
