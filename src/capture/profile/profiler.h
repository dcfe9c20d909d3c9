#pragma once

#include "base/clock.h"
#include "capture/capture_config.h"
#include "capture/probe/probes.h"
#include "capture/profile/perf_events.h"
#include "capture/profile/sample_reader.h"
#include "table/schemas.h"

#include <memory>

namespace belfry::capture {

/// Samples the stacks of the processes in a scope and writes `stack_traces.beta`. One thread at a time.
class Profiler {
  public:
    /// Starts sampling. If that is refused, `status` has the reason. The clock and the sink outlive this.
    Profiler(const CaptureConfig& config, const Scope& scope, uint32_t asid, const Clock& clock, table::RowSink& rows);

    /// Follows the threads and cgroups of the scope, and has the samples since the last call written soon.
    /// Destruction writes the remaining ones.
    void collect();
    /// The facility `profiler`.
    [[nodiscard]] const FacilityStatus& status() const { return status_; }

  private:
    void update_events();
    void count_lost_samples();

    const Clock& clock_;
    table::RowSink& rows_;
    std::unique_ptr<BpfObject> object_;  // null if the profiler is disabled or was refused
    std::unique_ptr<SampleReader> reader_;
    std::unique_ptr<PerfEvents> events_;
    FacilityStatus status_{.name = "profiler"};
    uint64_t published_losses_ = 0;
};

}  // namespace belfry::capture
