#include "codec/sparse_histograms.h"

#include "codec/histogram.h"
#include "codec/integer_column.h"
#include "codec/plain_value.h"

#include <numeric>

namespace belfry::codec {
namespace {

constexpr size_t SPARSE_HISTOGRAMS_MIN = 3;
constexpr int64_t SPARSE_ITEMS_MAX = 256;  // spans or buckets of one histogram, which bounds the decoder's memory

using IntegerColumn = std::vector<int64_t>;

struct SparseColumns {
    IntegerColumn zero_counts;
    IntegerColumn span_counts;
    IntegerColumn first_offsets;
    IntegerColumn other_offsets;
    IntegerColumn lengths;
    IntegerColumn buckets;
};

Error bad_sparse_chunk(std::string_view what) {
    return make_error(Code::corrupt, "sparse histograms: invalid {}", what);
}

Result<IntegerColumn> read_integer_column(ByteReader& in, int64_t size, int64_t least, int64_t most) {
    std::string_view bytes;
    if (!in.sized(&bytes) || bytes.empty() != (size == 0)) return bad_sparse_chunk("column");
    IntegerColumn out(static_cast<size_t>(size));
    if (size > 0) TRY(decode_integers(bytes, out));
    if (std::ranges::any_of(out, [&](int64_t one) { return one < least || one > most; }))
        return bad_sparse_chunk("value");
    return out;
}

Result<SparseColumns> read_sparse_columns(ByteReader& in, int64_t count) {
    SparseColumns out;
    out.zero_counts = TRY(read_integer_column(in, count, 0, INT64_MAX));
    out.span_counts = TRY(read_integer_column(in, count, 0, SPARSE_ITEMS_MAX));
    const int64_t spans = std::reduce(out.span_counts.begin(), out.span_counts.end());
    const int64_t firsts = count - std::ranges::count(out.span_counts, 0);
    out.first_offsets = TRY(read_integer_column(in, firsts, INT32_MIN, INT32_MAX));
    out.other_offsets = TRY(read_integer_column(in, spans - firsts, INT32_MIN, INT32_MAX));
    out.lengths = TRY(read_integer_column(in, spans, 0, SPARSE_ITEMS_MAX));
    const int64_t buckets = std::reduce(out.lengths.begin(), out.lengths.end());
    if (buckets > count * SPARSE_ITEMS_MAX) return bad_sparse_chunk("number of buckets");
    out.buckets = TRY(read_integer_column(in, buckets, 0, INT64_MAX));
    if (!in.done()) return bad_sparse_chunk("end");
    return out;
}

}  // namespace

bool fits_sparse_form(std::span<const HistogramPtr> histograms) {
    const auto bits = [](double value) { return std::bit_cast<uint64_t>(value); };
    return histograms.size() >= SPARSE_HISTOGRAMS_MIN && std::ranges::all_of(histograms, [&](const HistogramPtr& one) {
               const model::Histogram& first = *histograms[0];
               return one->reset_hint == first.reset_hint && one->schema == first.schema &&
                      bits(one->zero_threshold) == bits(first.zero_threshold) && one->negative_spans.empty() &&
                      one->custom_bounds.empty() && std::ssize(one->positive_spans) <= SPARSE_ITEMS_MAX &&
                      std::ssize(one->positive_buckets) <= SPARSE_ITEMS_MAX && has_integer_counts(*one) &&
                      bits(one->count) == bits(sum_of_buckets(*one));
           });
}

void encode_sparse_histograms(std::span<const HistogramPtr> histograms, std::string& out) {
    out.push_back(static_cast<char>(histograms[0]->reset_hint));
    out.push_back(static_cast<char>(histograms[0]->schema));
    put_plain_value(out, histograms[0]->zero_threshold);
    SparseColumns all;
    for (const HistogramPtr& one : histograms) {
        all.zero_counts.push_back(static_cast<int64_t>(one->zero_count));
        all.span_counts.push_back(std::ssize(one->positive_spans));
        for (const model::Histogram::Span& span : one->positive_spans) {
            (&span == one->positive_spans.data() ? all.first_offsets : all.other_offsets).push_back(span.offset);
            all.lengths.push_back(span.length);
        }
        for (const double bucket : one->positive_buckets)
            all.buckets.push_back(static_cast<int64_t>(bucket));
    }
    std::string bytes;
    for (const IntegerColumn* column :
         {&all.zero_counts, &all.span_counts, &all.first_offsets, &all.other_offsets, &all.lengths, &all.buckets}) {
        bytes.clear();
        encode_integers(*column, bytes);
        put_sized(out, bytes);
    }
}

Status decode_sparse_histograms(
    ByteReader in, size_t count, size_t low, std::span<const double> sums, std::span<HistogramPtr> out) {
    model::Histogram one;
    uint8_t hint = 0;
    if (!in.le(&hint) || hint > static_cast<uint8_t>(model::Histogram::ResetHint::gauge) || !in.le(&one.schema) ||
        !get_plain_value(in, &one.zero_threshold))
        return bad_sparse_chunk("header");
    one.reset_hint = static_cast<model::Histogram::ResetHint>(hint);
    const SparseColumns all = TRY(read_sparse_columns(in, static_cast<int64_t>(count)));
    auto first_offset = all.first_offsets.begin();
    auto other_offset = all.other_offsets.begin();
    auto length = all.lengths.begin();
    auto bucket = all.buckets.begin();
    for (size_t i = 0; i < low + out.size(); i++) {
        one.positive_spans.clear();
        one.positive_buckets.clear();
        for (int64_t span = 0; span < all.span_counts[i]; span++, ++length) {
            const int64_t offset = span == 0 ? *first_offset++ : *other_offset++;
            one.positive_spans.push_back({static_cast<int32_t>(offset), static_cast<uint32_t>(*length)});
            for (int64_t n = 0; n < *length; n++)
                one.positive_buckets.push_back(static_cast<double>(*bucket++));
        }
        if (i < low) continue;
        one.zero_count = static_cast<double>(all.zero_counts[i]);
        one.count = sum_of_buckets(one);
        one.sum = sums[i - low];
        out[i - low] = std::make_shared<const model::Histogram>(one);
    }
    return {};
}

}  // namespace belfry::codec
