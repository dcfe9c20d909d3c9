#include "shard/span_metric_merge.h"

#include <algorithm>
#include <cmath>

namespace belfry::shard {
namespace {

/// The samples of all parts at one time.
struct MergeStep {
    double min = HUGE_VAL;
    double max = -HUGE_VAL;
    double sum = 0;
    double increase = 0;
    bool continues = false;  // a counter has neither started nor been reset here

    void add(const model::SampleColumns& part, size_t row) {
        const double value = part.values[row];
        min = std::min(min, value);
        max = std::max(max, value);
        sum += value;
        if (row == 0 || part.times_ms[row] - part.times_ms[row - 1] > SPAN_METRIC_INTERVAL_MS ||
            !(value >= part.values[row - 1]))
            return;
        increase += value - part.values[row - 1];
        continues = true;
    }
};

/// Adds one offset to the rows [begin, end), which changes none of their increments.
void raise_to_known(model::SampleColumns& samples, size_t begin, size_t end, const model::SampleColumns& known) {
    for (size_t row = begin; row < end; ++row) {
        const auto found = std::ranges::lower_bound(known.times_ms, samples.times_ms[row]);
        if (found == known.times_ms.end() || *found != samples.times_ms[row]) continue;
        const double offset = known.values[static_cast<size_t>(found - known.times_ms.begin())] - samples.values[row];
        for (double& value : std::span(samples.values).subspan(begin, end - begin))
            value += std::max(offset, 0.0);
        return;
    }
}

}  // namespace

model::SampleColumns merge_span_metric(model::ShardMerge merge,
                                       std::span<const model::SampleColumns> parts,
                                       const model::SampleColumns& known) {
    model::SampleColumns out;
    std::vector<size_t> rows(parts.size());
    std::vector<size_t> run_begins;  // where the merged counter starts or is reset
    const auto next_time_ms = [&](size_t i) {
        return rows[i] < parts[i].size() ? parts[i].times_ms[rows[i]] : INT64_MAX;
    };
    for (;;) {
        int64_t time_ms = INT64_MAX;
        for (size_t i = 0; i < parts.size(); ++i)
            time_ms = std::min(time_ms, next_time_ms(i));
        if (time_ms == INT64_MAX) break;
        MergeStep step;
        for (size_t i = 0; i < parts.size(); ++i)
            if (next_time_ms(i) == time_ms) step.add(parts[i], rows[i]++);
        if (std::isnan(step.sum)) continue;  // a staleness marker
        if (!step.continues || out.empty()) run_begins.push_back(out.size());
        const double total =
            run_begins.back() == out.size() ? step.sum : std::max(step.sum, out.values.back() + step.increase);
        out.times_ms.push_back(time_ms);
        out.values.push_back(merge == model::ShardMerge::sum   ? total
                             : merge == model::ShardMerge::min ? step.min
                                                               : step.max);
    }
    run_begins.push_back(out.size());
    for (size_t run = 0; merge == model::ShardMerge::sum && run + 1 < run_begins.size(); ++run)
        raise_to_known(out, run_begins[run], run_begins[run + 1], known);
    return out;
}

model::SampleColumns expand_records(model::ShardMerge merge, const model::SampleRecords& records) {
    model::SampleColumns out;
    double lost = 0;  // in resets within the earlier records
    for (const model::SampleRecord& r : records) {
        const int64_t steps = (r.last_ms - r.first_ms) / SPAN_METRIC_INTERVAL_MS;
        const int64_t count =
            merge == model::ShardMerge::sum ? steps + 1 : std::min(steps + 1, static_cast<int64_t>(r.count));
        if (r.first == 0) lost = 0;
        for (int64_t i = 0; i < count; ++i) {
            const int64_t last = std::max<int64_t>(count - 1, 1);
            out.times_ms.push_back(r.first_ms + i * steps / last * SPAN_METRIC_INTERVAL_MS);
            if (merge == model::ShardMerge::sum)
                out.values.push_back(std::lerp(lost + r.first, lost + r.lost + r.last,
                                               static_cast<double>(i) / static_cast<double>(last)));
            else
                out.values.push_back(i == 0 ? r.max : i == 1 ? r.min : (r.sum - r.max - r.min) / (r.count - 2));
        }
        lost += r.lost;
    }
    return out;
}

}  // namespace belfry::shard
