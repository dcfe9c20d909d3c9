#include "query/logql/unwrapped_rows.h"

#include "base/number.h"
#include "query/logql/line_counts.h"
#include "query/logql/units.h"
#include "query/vector/over_time.h"
#include "query/vector/rate.h"
#include "query/vector/sum.h"

namespace belfry::logql {
namespace {

/// The rate of a counter that lines tell; 0 when a window has a single one.
void rate_counter(const query::RangeCall& call, const query::RangeSeries& series, query::Cells out) {
    query::scan_windows(call, series.times, [&](size_t i, size_t from, size_t to) {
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

/// The values of one step under avg, sum, min or max.
class Aggregate {
  public:
    void add(VectorFunction function, double value) {
        const bool is_extreme = function == VectorFunction::min || function == VectorFunction::max;
        const bool is_better = function == VectorFunction::min ? value < total_.sum : value > total_.sum;
        if (!is_extreme)
            total_.add(value);
        else if (count_ == 0 || is_better || std::isnan(total_.sum))
            total_.sum = value;
        ++count_;
    }
    [[nodiscard]] double result(VectorFunction function) const {
        if (count_ == 0) return query::ABSENT;
        return function == VectorFunction::avg ? total_.value() / static_cast<double>(count_) : total_.value();
    }

  private:
    query::CompensatedSum total_;
    uint64_t count_ = 0;
};

}  // namespace

Status UnwrappedRows::add(const model::LogColumns& columns) {
    const size_t count = columns.samples.size();
    TRY(space_.budget().charge_samples(count));
    TRY(space_.budget().charge_memory(count * sizeof(Sample)));
    std::vector<uint32_t> rows(columns.group_labels.size(), query::LabelIndex::NONE);
    for (size_t i = 0; i < count; ++i) {
        uint32_t& row = rows[columns.groups[i]];
        if (row == query::LabelIndex::NONE) row = index_.find_or_add(columns.group_labels[columns.groups[i]]);
        if (row == samples_.size()) {
            TRY(space_.budget().charge_series(1));
            TRY(space_.budget().charge_memory(index_.labels(row).bytes().size() + query::ROW_OVERHEAD_BYTES));
            samples_.emplace_back();
        }
        samples_[row].push_back({columns.samples[i].series, columns.times_ns[i], columns.samples[i].value});
    }
    count_ += count;
    return {};
}

std::vector<std::span<const UnwrappedRows::Sample>> UnwrappedRows::split_by_series(std::vector<Sample>& samples) {
    const auto is_before = [](const Sample& a, const Sample& b) {
        return a.series != b.series ? a.series < b.series : a.time_ns < b.time_ns;
    };
    if (!std::is_sorted(samples.begin(), samples.end(), is_before))
        std::stable_sort(samples.begin(), samples.end(), is_before);
    std::vector<std::span<const Sample>> out;
    for (auto begin = samples.begin(); begin != samples.end();) {
        const auto end =
            std::find_if(begin, samples.end(), [&](const Sample& one) { return one.series != begin->series; });
        out.emplace_back(begin, end);
        begin = end;
    }
    return out;
}

std::vector<bool> UnwrappedRows::find_shared(std::span<const Sample> samples) {
    std::vector<bool> out(samples.size());
    std::vector<uint32_t> firsts(std::bit_ceil(2 * samples.size()));  // 1 + index, by open addressing
    const size_t mask = firsts.size() - 1;
    for (size_t i = 0; i < samples.size(); ++i) {
        size_t slot = samples[i].series & mask;
        while (firsts[slot] != 0 && samples[firsts[slot] - 1].series != samples[i].series)
            slot = (slot + 1) & mask;
        if (firsts[slot] == 0)
            firsts[slot] = static_cast<uint32_t>(i + 1);
        else
            out[i] = out[firsts[slot] - 1] = true;
    }
    return out;
}

Result<std::vector<uint64_t>> UnwrappedRows::take_shared() {
    std::vector<std::vector<uint64_t>> by_group(samples_.size());
    space_.workers().run(samples_.size(), [&](size_t group) {
        const std::vector<bool> is_shared = find_shared(samples_[group]);
        for (size_t i = 0; i < is_shared.size(); ++i)
            if (is_shared[i]) by_group[group].push_back(samples_[group][i].series);
    });
    std::vector<uint64_t> out;
    for (const std::vector<uint64_t>& some : by_group)
        out.insert(out.end(), some.begin(), some.end());
    TRY(space_.budget().charge_memory(2 * out.size() * sizeof(uint64_t)));
    std::ranges::sort(out);
    out.erase(std::unique(out.begin(), out.end()), out.end());
    singles_.clear();
    for (std::vector<Sample>& samples : samples_) {
        if (!out.empty())
            count_ -=
                std::erase_if(samples, [&](const Sample& one) { return std::ranges::binary_search(out, one.series); });
        singles_.push_back(samples.size());
    }
    return out;
}

// Each of these inner functions returns the value of a single sample.
bool UnwrappedRows::can_aggregate(VectorFunction outer, RangeFunction inner) {
    constexpr VectorFunction OUTER[] = {VectorFunction::avg, VectorFunction::sum, VectorFunction::min,
                                        VectorFunction::max};
    constexpr RangeFunction INNER[] = {RangeFunction::avg_over_time,   RangeFunction::sum_over_time,
                                       RangeFunction::min_over_time,   RangeFunction::max_over_time,
                                       RangeFunction::first_over_time, RangeFunction::last_over_time};
    return std::ranges::count(OUTER, outer) != 0 && std::ranges::count(INNER, inner) != 0;
}

void UnwrappedRows::aggregate_group(size_t group, VectorFunction outer, RangeFunction inner, double* out) const {
    const std::vector<Sample>& samples = samples_[group];
    const size_t singles = group < singles_.size() ? singles_[group] : 0;
    const std::vector<bool> is_shared = find_shared(std::span(samples).subspan(singles));
    std::vector<Aggregate> steps(windows_.grid.count);
    std::vector<Sample> shared;
    query::PeriodicCheck check(&space_.budget(), query::SAMPLES_PER_CHECK);
    for (size_t i = 0; i < samples.size(); ++i) {
        if (i >= singles && is_shared[i - singles]) {
            shared.push_back(samples[i]);
            continue;
        }
        const query::Steps covered = query::steps_of(windows_, time_ms_of(samples[i].time_ns));
        if (covered.first < covered.end && !check.proceed(covered.end - covered.first)) return;
        for (size_t step = covered.first; step < covered.end; ++step)
            steps[step].add(outer, samples[i].value);
    }
    query::Reader reader(space_.budget());
    query::RangeSeries series;
    for (const std::span<const Sample> one : split_by_series(shared)) {
        if (!space_.budget().check()) return;
        read(one, reader, series);
        std::fill_n(out, steps.size(), query::ABSENT);
        kernel_of(inner)({windows_, {}, {}, {}, reader}, series, {out, &reader.row_histograms, steps.size()});
        for (size_t step = 0; step < steps.size(); ++step)
            if (!query::is_absent(out[step])) steps[step].add(outer, out[step]);
    }
    for (size_t step = 0; step < steps.size(); ++step)
        out[step] = steps[step].result(outer);
}

Result<query::RowsPtr> UnwrappedRows::aggregate(VectorFunction outer, RangeFunction inner) {
    TRY(space_.budget().charge_memory(count_ * sizeof(Sample) +
                                      samples_.size() * windows_.grid.count * sizeof(double)));
    auto out = std::make_unique<query::Table>(windows_.grid);
    for (size_t group = 0; group < samples_.size(); ++group)
        out->add({index_.labels(group)});
    space_.workers().run(samples_.size(), [&](size_t group) {
        if (space_.budget().check()) aggregate_group(group, outer, inner, out->values(group));
    });
    TRY(space_.budget().check());
    out->drop_empty_rows();
    return query::RowsPtr(std::move(out));
}

Status UnwrappedRows::finish() {
    for (size_t labels = 0; labels < samples_.size(); ++labels)
        for (const std::span<const Sample> series : split_by_series(samples_[labels])) {
            rows_.push_back(series);
            heads_.push_back({index_.labels(labels)});
        }
    return space_.budget().charge_memory(rows_.size() *
                                         (sizeof(std::span<const Sample>) + 2 * sizeof(query::Rows::Head)));
}

Status UnwrappedRows::read(size_t row, query::Reader& reader, query::RangeSeries& out) const {
    read(rows_[row], reader, out);
    return {};
}

void UnwrappedRows::read(std::span<const Sample> samples, query::Reader& reader, query::RangeSeries& out) {
    reader.float_times.clear();
    reader.float_values.clear();
    for (const Sample& sample : samples) {
        reader.float_times.push_back(time_ms_of(sample.time_ns));
        reader.float_values.push_back(sample.value);
    }
    out = {};
    out.times = reader.float_times;
    out.values = reader.float_values;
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
