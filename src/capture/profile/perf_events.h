#pragma once

#include "capture/probe/bpf_object.h"

#include <cstdint>
#include <map>
#include <string>

namespace belfry::capture {

/// One cpu-clock perf event per CPU. They record nothing themselves, and only run the profiler's BPF program, which applies the scope
/// filter first. One thread at a time.
class PerfEvents {
  public:
    /// The object outlives this. Opens nothing.
    PerfEvents(const BpfObject& object, int64_t period_ns);

    /// Opens the events of CPUs that have none. Fails if no CPU has one.
    [[nodiscard]] Status update();
    /// What the last `update` skipped; empty if nothing.
    [[nodiscard]] const std::string& problem() const { return problem_; }

  private:
    [[nodiscard]] Result<BpfLink> open(int cpu) const;

    const BpfObject& object_;
    const int64_t period_ns_;
    std::map<int, BpfLink> events_;  // by CPU
    std::string problem_;
};

}  // namespace belfry::capture
