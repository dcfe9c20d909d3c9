#pragma once

#include "store/trace/span_table.h"
#include "store/trace/trace_store_config.h"

#include <cstdint>
#include <vector>

namespace belfry::store {

enum class SamplingVerdict : uint8_t { keep, pending, drop };

/// The second stage of tail sampling; ingest/traces/tail_sampler.h is the first. A trace is dropped if all its finished roots are
/// flagged `SPAN_SAMPLED_OUT`, it has no error, and it is shorter than an hour. That depends on the trace alone, so the time of
/// a flush or compaction changes only when it is dropped. It is pending while more spans may arrive.
class SamplingRule {
  public:
    /// `newest_ns`: the latest start of a stored span. Unlike the clock, it does not run ahead of a node that is catching up.
    SamplingRule(const TraceStoreConfig& config, int64_t newest_ns);

    [[nodiscard]] SamplingVerdict verdict(const model::SpanBatch& trace) const;
    [[nodiscard]] SamplingVerdict verdict(const SpanTable& table, const SpanTable::Trace& trace) const;
    /// Whether the decision wait has passed since that time.
    [[nodiscard]] bool has_waited(int64_t time_ns) const { return duration_ns_of({time_ns, newest_ns_}) >= wait_ns_; }

  private:
    struct Facts;
    [[nodiscard]] SamplingVerdict verdict(const Facts& facts) const;

    const int64_t newest_ns_;
    const int64_t wait_ns_;
};

/// The traces of a head that a flush writes: all but those that can be dropped already. Compaction decides about the rest.
[[nodiscard]] std::vector<uint32_t> sampled_traces(const SpanTable& table, const SamplingRule& rule);

}  // namespace belfry::store
