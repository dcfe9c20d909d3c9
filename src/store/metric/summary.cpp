#include "store/metric/summary.h"

#include "base/bytes.h"
#include "codec/chunk.h"
#include "codec/decimal.h"
#include "codec/integer_column.h"
#include "codec/sample_side.h"
#include "store/metric/records.h"

namespace belfry::store {
namespace {

constexpr uint8_t FORM_BITS = 16;
constexpr uint8_t FORM_HISTOGRAMS = 17;
constexpr int64_t SUMMARY_WINDOWS_MS[] = {3'600'000, 7'200'000, 21'600'000, 86'400'000};
constexpr size_t SUMMARY_WINDOWS_MAX = 512;
constexpr size_t WINDOW_SAMPLES_MIN = 16;  // on average; fewer are as fast to decode as their summary
constexpr size_t SUMMARY_HEADER_BYTES = 30;
constexpr size_t WINDOW_BYTES_MIN = 2;

enum SummaryColumn : size_t { COUNTS, LASTS, FIRSTS, MINIMA, MAXIMA, SUMS, LOSSES, SUMMARY_COLUMNS };

int64_t wrapping_add(int64_t a, int64_t b) {
    return static_cast<int64_t>(static_cast<uint64_t>(a) + static_cast<uint64_t>(b));
}

int64_t wrapping_sub(int64_t a, int64_t b) {
    return static_cast<int64_t>(static_cast<uint64_t>(a) - static_cast<uint64_t>(b));
}

int64_t predicted_sum(int64_t count, int64_t min, int64_t max) {
    return static_cast<int64_t>(static_cast<uint64_t>(count) * static_cast<uint64_t>(wrapping_add(min, max) >> 1));
}

/// The index after each window's last sample.
std::vector<size_t> window_ends(std::span<const int64_t> times_ms, int64_t window_ms) {
    std::vector<size_t> out;
    for (auto at = times_ms.begin(); at != times_ms.end();) {
        at = std::upper_bound(at + 1, times_ms.end(), record_end_ms(*at, window_ms));
        out.push_back(static_cast<size_t>(at - times_ms.begin()));
    }
    return out;
}

/// Empty if a value has no integer in this form.
std::string encode_in_form(std::span<const model::SampleRecord> windows, uint8_t form, bool has_losses) {
    bool fits = true;
    const auto exact = [&](double value) {
        auto integer = std::bit_cast<int64_t>(value);
        fits = fits && (form == FORM_BITS || codec::to_decimal(value, form, &integer));
        return integer;
    };
    // A sum of decimals is a decimal, but for its rounding errors.
    const auto rounded = [&](double value) {
        if (form == FORM_BITS) return exact(value);
        const double decimal = std::round(value * codec::POWERS_OF_TEN[form]) / codec::POWERS_OF_TEN[form];
        return exact(std::fabs(decimal - value) <= 1e-15 * std::fabs(value) ? decimal : value);
    };
    std::array<std::vector<int64_t>, SUMMARY_COLUMNS> columns;
    int64_t last = 0;
    for (const model::SampleRecord& window : windows) {
        const auto count = static_cast<int64_t>(window.count);
        const int64_t first = exact(window.first);
        const int64_t min = exact(window.min);
        const int64_t max = exact(window.max);
        columns[FIRSTS].push_back(wrapping_sub(first, std::exchange(last, exact(window.last))));
        columns[COUNTS].push_back(count);
        columns[LASTS].push_back(last);
        columns[MINIMA].push_back(wrapping_sub(std::min(first, last), min));
        columns[MAXIMA].push_back(wrapping_sub(max, std::max(first, last)));
        columns[SUMS].push_back(wrapping_sub(rounded(window.sum), predicted_sum(count, min, max)));
        if (has_losses) columns[LOSSES].push_back(rounded(window.lost));
        if (!fits) return {};
    }
    std::string out(1, static_cast<char>(form));
    std::string bytes;
    for (const std::vector<int64_t>& column : columns) {
        bytes.clear();
        codec::encode_integers(column, bytes);
        put_sized(out, bytes);
    }
    return out;
}

std::string encode_floats(const model::SampleColumns& samples, std::span<const size_t> ends) {
    model::SampleRecords windows;
    size_t begin = 0;
    size_t with_resets = 0;
    // Start times can mark resets too. A series that falls in most windows is no counter.
    const auto has_losses = [&] { return samples.start_times_ms.empty() && 2 * with_resets <= ends.size(); };
    for (const size_t end : ends) {
        const auto values = std::span(samples.values).subspan(begin, end - begin);
        model::SampleRecord& window = windows.emplace_back(
            record_of_ends(std::span(samples.times_ms).subspan(begin, end - begin), values.front(), values.back()));
        aggregate_into(window, values, SummaryKind::extremes);
        aggregate_into(window, values, SummaryKind::sum);
        if (std::isnan(window.sum)) return {};  // such as from a staleness marker
        if (has_losses()) aggregate_into(window, values, SummaryKind::growth);
        with_resets += window.lost != 0 ? 1 : 0;
        begin = end;
    }
    std::string out;
    for (auto form = static_cast<uint8_t>(codec::smallest_exponent(windows.front().last)); out.empty(); ++form)
        out = encode_in_form(windows, form, has_losses());
    return out;
}

/// Null unless all are gauge histograms of positive observations in one exponential schema.
std::shared_ptr<const model::Histogram> histogram_total(std::span<const std::shared_ptr<const model::Histogram>> all) {
    constexpr int64_t WIDTH_MAX = 16'384;
    int64_t low = INT32_MAX;
    int64_t high = INT32_MIN;
    for (const auto& one : all) {
        if (!one || one->reset_hint != model::Histogram::ResetHint::gauge || !one->negative_spans.empty() ||
            one->schema == model::Histogram::CUSTOM_BOUNDS || one->schema != all[0]->schema ||
            one->zero_threshold != all[0]->zero_threshold)
            return nullptr;
        int64_t index = 0;
        for (const model::Histogram::Span& span : one->positive_spans) {
            low = std::min(low, index += span.offset);
            high = std::max(high, index += span.length);
        }
    }
    if (high - low > WIDTH_MAX) return nullptr;
    model::Histogram total{.schema = all[0]->schema,
                           .reset_hint = model::Histogram::ResetHint::gauge,
                           .zero_threshold = all[0]->zero_threshold};
    std::vector<double> dense(static_cast<size_t>(std::max<int64_t>(high - low, 0)));
    for (const auto& one : all) {
        total.zero_count += one->zero_count;
        total.count += one->count;
        total.sum += one->sum;
        int64_t index = -low;
        size_t bucket = 0;
        for (const model::Histogram::Span& span : one->positive_spans) {
            index += span.offset;
            for (uint32_t i = 0; i < span.length; ++i)
                dense[static_cast<size_t>(index++)] += one->positive_buckets[bucket++];
        }
    }
    if (!std::isfinite(total.sum) || !std::isfinite(total.count)) return nullptr;
    for (int64_t index = low, end = 0; index < high; ++index) {
        const double count = dense[static_cast<size_t>(index - low)];
        if (count == 0) continue;
        if (total.positive_spans.empty() || index != end)
            total.positive_spans.push_back({.offset = static_cast<int32_t>(index - end)});
        ++total.positive_spans.back().length;
        total.positive_buckets.push_back(count);
        end = index + 1;
    }
    return std::make_shared<const model::Histogram>(std::move(total));
}

std::string encode_histogram_totals(const model::SampleColumns& samples, std::span<const size_t> ends) {
    model::SampleColumns windows;
    size_t begin = 0;
    for (const size_t end : ends) {
        windows.histograms.push_back(histogram_total(std::span(samples.histograms).subspan(begin, end - begin)));
        if (!windows.histograms.back()) return {};
        windows.times_ms.push_back(samples.times_ms[end - 1]);
        windows.values.push_back(windows.histograms.back()->sum);
        begin = end;
    }
    std::string sums;
    codec::encode_chunk(windows.values, sums);
    std::string out(1, static_cast<char>(FORM_HISTOGRAMS));
    put_sized(out, sums);
    codec::encode_side(windows, 0, windows.size(), out);
    return out;
}

Error malformed_summary() {
    return make_error(Code::corrupt, "malformed summary");
}

}  // namespace

std::optional<EncodedSummary> encode_series_summary(const model::SampleColumns& samples, size_t bytes_max) {
    if (bytes_max <= SUMMARY_HEADER_BYTES || samples.size() < WINDOW_SAMPLES_MIN) return std::nullopt;
    size_t windows_max = std::min({SUMMARY_WINDOWS_MAX, samples.size() / WINDOW_SAMPLES_MIN,
                                   (bytes_max - SUMMARY_HEADER_BYTES) / WINDOW_BYTES_MIN});
    for (const int64_t window_ms : SUMMARY_WINDOWS_MS) {
        const std::vector<size_t> ends = window_ends(samples.times_ms, window_ms);
        if (ends.size() > windows_max) continue;
        EncodedSummary out;
        out.bytes = samples.histograms.empty() ? encode_floats(samples, ends) : encode_histogram_totals(samples, ends);
        if (out.bytes.empty()) break;
        if (out.bytes.size() > bytes_max) {
            windows_max = ends.size() * bytes_max / out.bytes.size();
            continue;
        }
        for (size_t i = 0; i < ends.size(); ++i) {
            out.firsts_ms.push_back(samples.times_ms[i == 0 ? 0 : ends[i - 1]]);
            out.lasts_ms.push_back(samples.times_ms[ends[i] - 1]);
        }
        return out;
    }
    return std::nullopt;
}

Result<bool> decode_float_summary(std::string_view bytes, SummaryKind kind, std::span<model::SampleRecord> windows) {
    ByteReader in(bytes);
    uint8_t form = 0;
    if (!in.le(&form) || windows.size() > SUMMARY_WINDOWS_MAX) return malformed_summary();
    if (form > FORM_BITS) return false;
    const bool wants_sum = kind == SummaryKind::sum || kind == SummaryKind::mean;
    const bool wants_extremes = wants_sum || kind == SummaryKind::extremes;
    const bool wants_first = kind != SummaryKind::last;
    const bool is_wanted[] = {
        true, true, wants_first, wants_extremes, wants_extremes, wants_sum, kind == SummaryKind::growth};
    int64_t columns[SUMMARY_COLUMNS][SUMMARY_WINDOWS_MAX];
    for (size_t column = 0; column < SUMMARY_COLUMNS; ++column) {
        std::string_view encoded;
        if (!in.sized(&encoded)) return malformed_summary();
        if (!is_wanted[column]) continue;
        if (encoded.empty()) return false;
        TRY(codec::decode_integers(encoded, {columns[column], windows.size()}));
    }
    const auto value = [form](int64_t integer) {
        return form == FORM_BITS ? std::bit_cast<double>(integer) : codec::from_decimal(integer, form);
    };
    for (size_t i = 0; i < windows.size(); ++i) {
        model::SampleRecord& window = windows[i];
        const int64_t count = columns[COUNTS][i];
        const int64_t last = columns[LASTS][i];
        if (count <= 0 || count > INT32_MAX) return malformed_summary();
        window.count = static_cast<double>(count);
        window.last = value(last);
        if (!wants_first) continue;
        const int64_t first = wrapping_add(columns[FIRSTS][i], i == 0 ? 0 : columns[LASTS][i - 1]);
        window.first = value(first);
        if (is_wanted[LOSSES]) window.lost = value(columns[LOSSES][i]);
        if (!wants_extremes) continue;
        const int64_t min = wrapping_sub(std::min(first, last), columns[MINIMA][i]);
        const int64_t max = wrapping_add(std::max(first, last), columns[MAXIMA][i]);
        window.min = value(min);
        window.max = value(max);
        if (wants_sum) window.sum = value(wrapping_add(columns[SUMS][i], predicted_sum(count, min, max)));
    }
    return true;
}

Result<bool> decode_histogram_summary(std::string_view bytes, model::SampleColumns& windows) {
    ByteReader in(bytes);
    uint8_t form = 0;
    std::string_view sums;
    if (!in.le(&form) || form != FORM_HISTOGRAMS) return false;
    if (!in.sized(&sums)) return malformed_summary();
    windows.values.resize(windows.size());
    TRY(codec::decode_chunk(sums, windows.values));
    TRY(codec::decode_side({in.position(), in.left()}, windows.size(), 0, windows.size(), windows, 0));
    if (windows.histograms.empty()) return malformed_summary();
    return true;
}

}  // namespace belfry::store
