#include "query/analysis/self_times.h"

#include "model/span_text.h"
#include "query/analysis/span_times.h"

#include <cmath>

namespace belfry::analysis {

void SelfTimes::add(traceql::TraceView& trace, bool selected) {
    const model::SpanBatch& batch = trace.batch();
    const std::vector<int64_t> self = self_ns_of(batch, trace.tree());
    const size_t set = selected ? 1 : 0;
    ++traces_[set];
    for (size_t i = 0; i < self.size(); ++i) {
        const model::Span& span = batch.spans[i];
        const auto [place, fresh] =
            operations_.try_emplace({std::string(service_of(batch, span)), std::string(span.name)});
        constexpr uint64_t ENTRY_BYTES = 160;
        if (fresh) bytes_ += ENTRY_BYTES + span.name.size();
        Sum& sum = place->second[set];
        sum.ns += static_cast<double>(self[i]);
        ++sum.calls;
    }
}

std::vector<SelfTimes::Row> SelfTimes::ranked(size_t operations_max) const {
    const auto mean = [](const Sum& sum, uint64_t trace_count) -> Row::Mean {
        const double traces = std::max(1.0, static_cast<double>(trace_count));
        constexpr double NS_PER_MS = 1e6;
        return {.ms = sum.ns / traces / NS_PER_MS, .calls = static_cast<double>(sum.calls) / traces};
    };
    std::vector<Row> rows;
    for (const auto& [operation, sums] : operations_)
        rows.push_back({.service = operation.first,
                        .name = operation.second,
                        .selected = mean(sums[1], traces_[1]),
                        .others = mean(sums[0], traces_[0])});
    const auto difference = [](const Row& row) { return std::abs(row.selected.ms - row.others.ms); };
    const size_t count = std::min(rows.size(), operations_max);
    std::partial_sort(rows.begin(), rows.begin() + static_cast<ptrdiff_t>(count), rows.end(),
                      [&](const Row& a, const Row& b) { return difference(a) > difference(b); });
    rows.resize(count);
    return rows;
}

}  // namespace belfry::analysis
