#pragma once

#include "base/result.h"
#include "ingest/metric/writer.h"

#include <string>
#include <string_view>

namespace belfry::cluster {

// Samples that a node makes itself or gets by a protocol without answers, on their way to the node that leads.

/// Whole, with the labels of series in canonical form:
///
///     receiver | tenant | count x (labels | count x (time 8 B | value 8 B))
///     | count x (sample's row | counted in integers u8 | histogram)    codec/histogram.h
///     | count x (sample's row | zigzag start time)
///     | count x (series' row | zigzag time | value 8 B | labels)       exemplars
///     | count x (type u8 | name | unit | help)
///
/// Counts and rows are varints, texts have their size before them. A row is told by its distance from the one before. Nodes of
/// the first version with clusters know the first line alone: `values`.
enum class SampleParts { all, values };
/// `validated`: the labels are known to be canonical, or only a `MetricWriter` reads them, which checks each new series.
enum class SampleLabels { unchecked, validated };
[[nodiscard]] Result<std::string> encode_samples(const ingest::WireBatch& batch,
                                                 std::string_view receiver,
                                                 SampleParts parts = SampleParts::all,
                                                 SampleLabels labels = SampleLabels::unchecked);

/// Like `encode_samples` with `values`, for the given series of a batch, which need not be copied into a batch of their own.
void append_sample_values(const ingest::WireBatch& batch,
                          std::span<const ingest::ValidRows::Series* const> series,
                          std::string_view receiver,
                          std::string& out);

/// The views of `batch` are into the bytes it was read from.
struct ForwardedSamples {
    std::string receiver;
    std::string tenant;
    ingest::WireBatch batch;
};
[[nodiscard]] Result<ForwardedSamples> decode_samples(std::string_view bytes,
                                                      SampleLabels trust = SampleLabels::unchecked);

[[nodiscard]] std::string encode_outcome(const ingest::WriteOutcome& outcome);
[[nodiscard]] Result<ingest::WriteOutcome> decode_outcome(std::string_view bytes);

}  // namespace belfry::cluster
