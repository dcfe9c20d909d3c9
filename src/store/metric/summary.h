#pragma once

#include "base/result.h"
#include "store/metric/segments.h"

#include <optional>
#include <string>
#include <string_view>

namespace belfry::store {

// A summary aggregates one series of a part by windows of an hour or more. Its record in the table `summ`:
//
//   time column of each window's first sample | time column of its last sample | u8 form | body
//
//   form 0..15  floats as integers at 10^form;  16: as the bits of their doubles
//               body: sized integer columns (codec/integer_column.h), in wrapping arithmetic:
//                 count | last | first - the previous last | min(first, last) - min | max - max(first, last)
//                 | sum - count * ((min + max) >> 1) | the amount lost in counter resets; size 0 if it is unknown
//   form 17     the total of each window's gauge histograms
//               body: sized chunk of their sums (codec/chunk.h) | side columns (codec/sample_side.h)
//
// Readers ignore a summary of an unknown form.

struct EncodedSummary {
    std::vector<int64_t> firsts_ms;
    std::vector<int64_t> lasts_ms;
    std::string bytes;  // from the form on
};

/// With the shortest windows that fit in `bytes_max`. None if no windows fit, or if the series has staleness markers or
/// histograms that cannot be added.
[[nodiscard]] std::optional<EncodedSummary> encode_series_summary(const model::SampleColumns& samples,
                                                                  size_t bytes_max);

/// Sets the count, both values and the fields of `kind` in one record for each window. False if the summary lacks them.
[[nodiscard]] Result<bool> decode_float_summary(std::string_view bytes,
                                                SummaryKind kind,
                                                std::span<model::SampleRecord> windows);
/// Sets the values and histograms of `windows`, which has a time for each. False if it is not a summary of histograms.
[[nodiscard]] Result<bool> decode_histogram_summary(std::string_view bytes, model::SampleColumns& windows);

}  // namespace belfry::store
