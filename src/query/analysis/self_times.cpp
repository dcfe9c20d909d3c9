#include "query/analysis/self_times.h"

#include "model/span_text.h"
#include "query/analysis/span_times.h"

namespace belfry::analysis {

void SelfTimes::count(std::map<Names, Sums>& table, Names names, bool selected, int64_t ns) {
    const auto [place, fresh] = table.try_emplace(std::move(names));
    constexpr uint64_t ENTRY_BYTES = 160;
    if (fresh) bytes_ += ENTRY_BYTES + place->first.second.size();
    Sum& sum = place->second[selected ? 1 : 0];
    sum.ns += static_cast<double>(ns);
    ++sum.calls;
}

void SelfTimes::add(traceql::TraceView& trace, bool selected) {
    const model::SpanBatch& batch = trace.batch();
    const auto service = [&](uint32_t i) { return std::string(service_of(batch, batch.spans[i])); };
    std::vector<int64_t> self = self_ns_of(batch, trace.tree());
    ++traces_[selected ? 1 : 0];
    for (uint32_t i = 0; i < self.size(); ++i) {
        const std::optional<int64_t> network_ns = network_ns_of(batch, trace.tree(), i);
        if (!network_ns) continue;
        const uint32_t client = trace.tree().parent(i);
        self[client] = 0;
        count(edges_, {service(client), service(i)}, selected, *network_ns);
    }
    for (uint32_t i = 0; i < self.size(); ++i)
        count(operations_, {service(i), std::string(batch.spans[i].name)}, selected, self[i]);
}

std::map<std::string_view, SelfTimes::Sums> SelfTimes::network_by_service() const {
    const auto is_comparable = [](const Sums& sums) { return sums[0].calls > 0 && sums[1].calls > 0; };
    const auto is_slower = [&](const Sums& sums) {
        const auto per_call = [](const Sum& sum) { return sum.ns / static_cast<double>(sum.calls); };
        return is_comparable(sums) && per_call(sums[1]) > 2 * per_call(sums[0]);
    };
    std::map<std::string_view, int> votes;  // slower edges minus normal edges
    for (const auto& [edge, sums] : edges_) {
        if (!is_comparable(sums)) continue;
        const int vote = is_slower(sums) ? 1 : -1;
        votes[edge.first] += vote;
        votes[edge.second] += vote;
    }
    std::map<std::string_view, Sums> out;
    for (const auto& [edge, sums] : edges_) {
        const auto& [client, server] = edge;
        Sums& total = out[is_slower(sums) && votes[client] > std::max(0, votes[server]) ? client : server];
        for (size_t set = 0; set < sums.size(); ++set) {
            total[set].ns += sums[set].ns;
            total[set].calls += sums[set].calls;
        }
    }
    return out;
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
    for (const auto& [service, sums] : network_by_service())
        rows.push_back({.service = service,
                        .name = "network time",
                        .selected = mean(sums[1], traces_[1]),
                        .others = mean(sums[0], traces_[0]),
                        .is_network = true});
    const auto difference = [](const Row& row) { return row.selected.ms - row.others.ms; };
    const size_t count = std::min(rows.size(), operations_max);
    std::partial_sort(rows.begin(), rows.begin() + static_cast<ptrdiff_t>(count), rows.end(),
                      [&](const Row& a, const Row& b) { return difference(a) > difference(b); });
    rows.resize(count);
    return rows;
}

}  // namespace belfry::analysis
