#pragma once

#include "capture/probe/bpf_object.h"

#include <cstdint>
#include <map>
#include <string>

namespace belfry::capture {

/// The cpu-clock perf events that run the profiler's BPF program: one per CPU for the scope `host`, and otherwise one
/// per thread in the scope. A thread or process inherits the event of its creator, so it is sampled before `update`
/// finds it. One thread at a time.
class PerfEvents {
  public:
    /// The object outlives this. Opens nothing.
    PerfEvents(const BpfObject& object, Scope scope, int64_t period_ns);

    /// Opens the missing events and closes those of threads that have left the scope. Fails if events are needed and
    /// none can be opened.
    [[nodiscard]] Status update();
    /// What the last `update` skipped; empty if nothing.
    [[nodiscard]] const std::string& problem() const { return problem_; }
    [[nodiscard]] int64_t period_ns() const { return period_ns_; }

    /// An event takes two descriptors. Events of threads also take at most a quarter of RLIMIT_NOFILE.
    static constexpr size_t THREADS_MAX = 2048;

  private:
    [[nodiscard]] std::vector<int> targets() const;
    [[nodiscard]] Result<BpfLink> open(int target) const;

    const BpfObject& object_;
    const Scope scope_;
    const int64_t period_ns_;
    const size_t events_max_;
    std::map<int, BpfLink> events_;  // by CPU or thread ID
    std::string problem_;
};

}  // namespace belfry::capture
