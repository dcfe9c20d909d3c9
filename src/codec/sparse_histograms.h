#pragma once

#include "base/bytes.h"
#include "codec/histogram_chunk.h"

namespace belfry::codec {

// Histograms whose buckets differ from one to the next, as those of a few requests each do (from metric files 2):
//
//   u8 reset hint | i8 schema | zero threshold (plain_value.h)
//   sized integer columns (integer_column.h) of all histograms together:
//     zero counts | numbers of spans | offsets of first spans | offsets of other spans | lengths of spans | bucket counts

/// True for several histograms that agree in the first three fields, and have only integer counts in positive buckets.
[[nodiscard]] bool fits_sparse_form(std::span<const HistogramPtr> histograms);
void encode_sparse_histograms(std::span<const HistogramPtr> histograms, std::string& out);
/// Fills `out` with those of the `count` histograms that begin at `low`.
[[nodiscard]] Status decode_sparse_histograms(
    ByteReader in, size_t count, size_t low, std::span<const double> sums, std::span<HistogramPtr> out);

}  // namespace belfry::codec
