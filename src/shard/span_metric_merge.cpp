#include "shard/span_metric_merge.h"

#include <algorithm>
#include <cmath>

namespace belfry::shard {
namespace {

/// The samples of all parts at one time.
struct MergeStep {
    double min = INFINITY;
    double max = -INFINITY;
    double sum = 0;
    double increase = 0;
    bool continues = false;  // a counter has neither started nor been reset here

    void add(const model::SampleColumns& part, size_t row) {
        const double value = part.values[row];
        min = std::min(min, value);
        max = std::max(max, value);
        sum += value;
        if (row == 0 || part.times_ms[row] - part.times_ms[row - 1] > SPAN_METRIC_INTERVAL_MS ||
            value < part.values[row - 1])
            return;
        increase += value - part.values[row - 1];
        continues = true;
    }
};

}  // namespace

model::SampleColumns merge_span_metric(model::ShardMerge merge,
                                       std::span<const model::SampleColumns> parts,
                                       const model::SampleColumns& known) {
    model::SampleColumns out;
    std::vector<size_t> rows(parts.size());
    const auto next_time_ms = [&](size_t i) {
        return rows[i] < parts[i].size() ? parts[i].times_ms[rows[i]] : INT64_MAX;
    };
    for (;;) {
        int64_t time_ms = INT64_MAX;
        for (size_t i = 0; i < parts.size(); ++i)
            time_ms = std::min(time_ms, next_time_ms(i));
        if (time_ms == INT64_MAX) return out;
        MergeStep step;
        for (size_t i = 0; i < parts.size(); ++i)
            if (next_time_ms(i) == time_ms) step.add(parts[i], rows[i]++);
        double value = step.sum;
        if (merge != model::ShardMerge::sum)
            value = merge == model::ShardMerge::min ? step.min : step.max;
        else if (const auto found = std::ranges::equal_range(known.times_ms, time_ms); !found.empty())
            value = known.values[static_cast<size_t>(found.begin() - known.times_ms.begin())];
        else if (step.continues)
            value = std::max(step.sum, out.values.back() + step.increase);
        out.times_ms.push_back(time_ms);
        out.values.push_back(value);
    }
}

}  // namespace belfry::shard
