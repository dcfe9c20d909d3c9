#pragma once

#include "base/clock.h"
#include "model/span.h"

#include <cstdint>
#include <mutex>
#include <string_view>
#include <unordered_map>
#include <vector>

namespace belfry::ingest {

struct TailSamplingConfig {
    double keep_ratio = 1;        // of ordinary traces
    uint64_t keep_least = 0;      // traces of each root operation in a window
    int64_t window_ms = 600'000;  // how long counts and durations are remembered
};

/// The first stage of tail sampling (`trace.keep_ratio`); store/trace/sampling.h is the second. Of the traces of each root
/// service and operation it selects the first `keep_least`, the slowest percent and a share chosen by trace ID, and flags the
/// roots of all others as `SPAN_SAMPLED_OUT`. Its statistics are not durable: after a restart it keeps a few more. Any thread.
class TailSampler {
  public:
    /// Operations beyond so many in one window count as rare, so their traces are kept.
    static constexpr size_t OPERATIONS_MAX = 50'000;

    TailSampler(const Clock& clock, TailSamplingConfig config) : clock_(clock), config_(config) {}

    /// Also clears flags that the sender set. True when the batch has changed.
    bool mark(std::string_view tenant, model::SpanBatch& batch);

  private:
    struct Bucket {
        int32_t index = 0;  // bounds are 1.1% apart
        uint32_t traces = 0;
    };
    struct Operation {
        uint64_t traces = 0;
        uint64_t decided = 0;
        std::vector<Bucket> durations;  // longest first

        void add(int32_t index);
        /// `share`: from 0 to 1; chooses among the traces of the bucket in which the slowest percent ends.
        [[nodiscard]] bool is_slow(int32_t index, double share) const;
    };

    const Clock& clock_;  // outlives this
    const TailSamplingConfig config_;
    std::mutex mutex_;  // guards window_ and operations_
    int64_t window_ = 0;
    std::unordered_map<uint64_t, Operation> operations_;  // by a hash of tenant, service and span name
};

}  // namespace belfry::ingest
