#pragma once

#include "ingest/metric/writer.h"
#include "model/log_lines.h"
#include "model/retry_groups.h"
#include "model/span.h"
#include "shard/record.h"

#include <functional>

namespace belfry::shard {

// Splits validated telemetry into records for `count` shards.

/// Below Kafka's default `max.message.bytes`. Only a single larger span or line exceeds it.
inline constexpr size_t PIECE_BYTES_MAX = 900'000;

struct SplitSamples {
    Pieces pieces;
    /// What the cluster's own WAL needs as well: the series that threshold alarms evaluate.
    ingest::WireBatch replicated;
};
/// Whether a threshold alarm reads this metric of the batch's tenant. Null if none does.
using HasThreshold = std::function<bool(std::string_view metric)>;
/// By series. Metadata goes by metric name. `replicated` refers to `batch`.
[[nodiscard]] Result<SplitSamples> split_samples(const ingest::WireBatch& batch,
                                                 const ingest::ValidRows& valid,
                                                 std::string_view receiver,
                                                 uint32_t count,
                                                 const HasThreshold& has_threshold);
/// By trace ID. Each record repeats its resources, so the result is limited by `check_request_bytes`.
[[nodiscard]] Result<Pieces> split_spans(std::string_view tenant, const model::SpanBatch& all, uint32_t count);
/// By stream and retry group. Without groups, the pieces have no mark and are never deduplicated.
[[nodiscard]] Pieces split_lines(const model::LogLines& lines, const model::RetryGroups& groups, uint32_t count);

}  // namespace belfry::shard
