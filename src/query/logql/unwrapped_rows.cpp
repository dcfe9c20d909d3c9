#include "query/logql/unwrapped_rows.h"

#include "base/number.h"
#include "query/logql/line_counts.h"
#include "query/logql/units.h"
#include "query/vector/over_time.h"
#include "query/vector/rate.h"

namespace belfry::logql {
namespace {

/// The rate of a counter that lines tell; 0 when a window has a single one.
void rate_counter(const query::RangeCall& call, const query::RangeSeries& series, query::Cells out) {
    query::slide(call.windows, series.times, [&](size_t i, size_t from, size_t to) {
        if (from == to) return;
        double growth = series.values[to - 1] - series.values[from];
        for (size_t k = from + 1; k < to; ++k)
            if (series.values[k] < series.values[k - 1]) growth += series.values[k - 1];
        const query::Sampled sampled{.first_ms = series.times[from],
                                     .last_ms = series.times[to - 1],
                                     .count = to - from,
                                     .begin = series.values[from],
                                     .growth = growth};
        const bool known = sampled.first_ms < sampled.last_ms;
        out.values[i] = known ? growth * query::rate_stretch(query::RateKind::rate, call.windows.start_ms(i),
                                                             call.windows.end_ms(i), sampled)
                              : 0;
    });
}

}  // namespace

Status UnwrappedRows::add(std::string_view labels, uint64_t series, int64_t time_ns, double value) {
    const uint32_t row = index_.find_or_add(labels);
    if (row == samples_.size()) {
        TRY(space_.budget().charge_series(1));
        samples_.emplace_back();
    }
    TRY(space_.budget().charge_samples(1));
    TRY(space_.budget().charge_memory(sizeof(Sample)));
    samples_[row].push_back({series, time_ns, value});
    ++count_;
    return {};
}

Status UnwrappedRows::finish() {
    for (size_t labels = 0; labels < samples_.size(); ++labels) {
        std::vector<Sample>& samples = samples_[labels];
        std::stable_sort(samples.begin(), samples.end(), [](const Sample& a, const Sample& b) {
            return a.series != b.series ? a.series < b.series : a.time_ns < b.time_ns;
        });
        for (auto begin = samples.begin(); begin != samples.end();) {
            const auto end =
                std::find_if(begin, samples.end(), [&](const Sample& one) { return one.series != begin->series; });
            rows_.emplace_back(begin, end);
            heads_.push_back({index_.labels(labels)});
            begin = end;
        }
    }
    return space_.budget().charge_memory(rows_.size() *
                                         (sizeof(std::span<const Sample>) + 2 * sizeof(query::Rows::Head)));
}

Status UnwrappedRows::read(size_t row, query::Reader& reader, query::RangeSeries& out) const {
    reader.float_times.clear();
    reader.float_values.clear();
    for (const Sample& sample : rows_[row]) {
        reader.float_times.push_back(time_ms_of(sample.time_ns));
        reader.float_values.push_back(sample.value);
    }
    out = {};
    out.times = reader.float_times;
    out.values = reader.float_values;
    return {};
}

std::optional<double> sample_of(std::string_view text, Unwrap::Conversion conversion) {
    switch (conversion) {
        case Unwrap::Conversion::number: return parse_double(text);
        case Unwrap::Conversion::duration:
            if (const auto ns = parse_logged_duration(text)) return static_cast<double>(*ns) / 1e9;
            break;
        case Unwrap::Conversion::bytes:
            if (const auto bytes = parse_logged_bytes(text)) return static_cast<double>(*bytes);
            break;
    }
    return std::nullopt;
}

query::RangeKernel kernel_of(RangeFunction function) {
    switch (function) {
        case RangeFunction::rate_counter: return rate_counter;
        case RangeFunction::avg_over_time: return query::avg_over_time;
        case RangeFunction::min_over_time: return query::min_over_time;
        case RangeFunction::max_over_time: return query::max_over_time;
        case RangeFunction::stddev_over_time: return query::stddev_over_time;
        case RangeFunction::stdvar_over_time: return query::stdvar_over_time;
        case RangeFunction::first_over_time: return query::first_over_time;
        case RangeFunction::last_over_time: return query::last_over_time;
        case RangeFunction::quantile_over_time: return query::quantile_over_time;
        default: return query::sum_over_time;
    }
}

}  // namespace belfry::logql
