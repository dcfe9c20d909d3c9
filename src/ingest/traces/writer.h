#pragma once

#include "base/clock.h"
#include "base/result.h"
#include "codec/span_record.h"
#include "ingest/record_writer.h"
#include "ingest/traces/service_limits.h"
#include "ingest/traces/span_check.h"
#include "ingest/traces/span_rules.h"
#include "ingest/traces/tail_sampler.h"
#include "queue/queue.h"

#include <array>
#include <cstdint>
#include <functional>
#include <string>
#include <string_view>

namespace belfry::ingest {

struct SpanOutcome {
    uint64_t accepted = 0;
    uint64_t refused = 0;
    uint64_t left_out = 0;  // by span.limits, which the sender is not told
    std::array<uint64_t, SPAN_REFUSAL_COUNT> by_reason{};
    /// The first refused span: why, with the limit, and which one.
    std::optional<SpanRefusal> first_reason;
    std::string first_message;
    std::string first_span;
    uint64_t offset = 0;  // of the record in topic `spans`; read-your-write waits for offset + 1 to be applied
};

/// The one way of spans into the log: decodes, validates, appends one record, waits until it is durable. Good spans of a
/// request are kept when others are refused. Any thread.
class SpanWriter {
  public:
    SpanWriter(Clock& clock,
               queue::Queue& queue,
               SpanConfig config,
               SpanRules rules = {},
               SpanLimitsConfig limits = {},
               TailSamplingConfig sampling = {});

    /// `message`: an ExportTraceServiceRequest of OpenTelemetry's protocol. An error means that nothing of it was taken:
    /// `try_again` and `unavailable` (503), `too_large` (413), `invalid` (400).
    [[nodiscard]] Result<SpanOutcome> write(std::string_view tenant, std::string message);

    /// Removes all spans whose resource has this attribute; they are gone once the store has applied the record at the offset
    /// that comes back.
    [[nodiscard]] Result<uint64_t> erase(std::string_view tenant, const codec::SpanDeletion& deletion);

    [[nodiscard]] const ServiceLimits& limits() const { return limits_; }
    [[nodiscard]] RecordWriter& records() { return records_; }

  private:
    [[nodiscard]] SpanOutcome check(std::string_view tenant, model::SpanBatch& batch, bool& changed);

    Clock& clock_;  // outlives this
    RecordWriter records_;
    const SpanConfig config_;
    const SpanRules rules_;
    ServiceLimits limits_;
    TailSampler sampler_;
};

/// Where receivers put their spans: `SpanWriter::write` in the program, a recorder in tests. Any thread.
using SpanSink = std::function<Result<SpanOutcome>(std::string_view tenant, std::string message)>;

}  // namespace belfry::ingest
