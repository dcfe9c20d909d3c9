#include "store/metric/segments.h"

namespace belfry::store {
namespace {

/// Compensated with Knuth's TwoSum, which has no branch.
double compensated_sum(std::span<const double> values) {
    double sum = 0;
    double error = 0;
    for (const double value : values) {
        const double next = sum + value;
        const double added = next - sum;
        error += (sum - (next - added)) + (value - added);
        sum = next;
    }
    return std::isfinite(sum) ? sum + error : sum;
}

void set_extremes(model::SampleRecord& record, std::span<const double> values) {
    while (values.size() > 1 && std::isnan(values.front()))
        values = values.subspan(1);
    double low = values.front();
    double high = low;
    for (const double value : values) {
        low = value < low ? value : low;
        high = value > high ? value : high;
    }
    record.min = low;
    record.max = high;
}

double lost_in_resets(std::span<const double> values) {
    double lost = 0;
    double previous = values.front();
    for (const double value : values) {
        // A mask instead of a branch, because compaction also runs this on gauges.
        const uint64_t mask = 0 - static_cast<uint64_t>(value < previous);
        lost += std::bit_cast<double>(std::bit_cast<uint64_t>(previous) & mask);
        previous = value;
    }
    return lost;
}

}  // namespace

Segments::Segments(const model::SelectHints& hints) : kind_(hints.summary) {
    const int64_t reach_ms = hints.window_ms + hints.anchor_ms;
    std::vector<int64_t> edges;
    const auto add_edges = [&](int64_t before_ms, size_t steps) {
        const auto known = static_cast<ptrdiff_t>(edges.size());
        for (size_t i = 0; i < steps; ++i)
            edges.push_back(hints.first_ms + static_cast<int64_t>(i) * hints.step_ms - before_ms);
        std::inplace_merge(edges.begin(), edges.begin() + known, edges.end());
    };
    // The engine itself ignores a last sample that is older than the window.
    const bool is_contiguous = kind_ == SummaryKind::last;
    add_edges(0, hints.steps);
    add_edges(reach_ms, is_contiguous ? 1 : hints.steps);
    if (hints.anchor_ms > 0) add_edges(hints.window_ms, hints.steps);
    edges.erase(std::unique(edges.begin(), edges.end()), edges.end());
    int64_t step_ms = hints.first_ms;  // the first step at or after the segment
    for (size_t i = 1; i < edges.size(); ++i) {
        if (step_ms < edges[i]) step_ms += hints.step_ms;
        if (is_contiguous || edges[i - 1] >= step_ms - reach_ms) segments_.push_back({edges[i - 1] + 1, edges[i] + 1});
    }
}

std::span<const model::TimeRange> Segments::overlapping(model::TimeRange range) const {
    if (range.from_ms >= range.to_ms) return {};
    return {std::ranges::upper_bound(segments_, range.from_ms, {}, &model::TimeRange::to_ms),
            std::ranges::lower_bound(segments_, range.to_ms, {}, &model::TimeRange::from_ms)};
}

model::SampleRecord record_of_ends(std::span<const int64_t> times_ms, double first, double last) {
    return {.end_ms = times_ms.back(),
            .count = static_cast<double>(times_ms.size()),
            .first = first,
            .last = last,
            .first_ms = times_ms.front(),
            .last_ms = times_ms.back()};
}

void aggregate_into(model::SampleRecord& record, std::span<const double> values, SummaryKind kind) {
    if (kind == SummaryKind::extremes) set_extremes(record, values);
    if (kind == SummaryKind::sum || kind == SummaryKind::mean) record.sum = compensated_sum(values);
    if (kind == SummaryKind::growth) record.lost = lost_in_resets(values);
}

void append_runs(std::span<const int64_t> times_ms,
                 std::span<const double> values,
                 SummaryKind kind,
                 model::SampleRecords& out) {
    for (size_t begin = 0; begin < values.size();) {
        const std::span<const double> rest = values.subspan(begin);
        const std::span<const double> run(
            rest.begin(), std::find_if(rest.begin(), rest.end(), [](double value) { return model::is_stale(value); }));
        if (!run.empty()) {
            out.push_back(record_of_ends(times_ms.subspan(begin, run.size()), run.front(), run.back()));
            aggregate_into(out.back(), run, kind);
        }
        begin += run.size() + 1;
    }
}

}  // namespace belfry::store
