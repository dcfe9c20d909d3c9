#include "api/belfry/service_list.h"

#include "api/belfry/service_queries.h"
#include "model/entity.h"
#include "model/service_metrics.h"

#include <algorithm>
#include <array>
#include <utility>

namespace belfry::api {
namespace {

/// Most sums have one term, whose buckets need no copy.
void add_count(CallCount& sum, CallCount count) {
    if (sum.fine.empty()) std::swap(sum, count);
    sum += count;
}

/// A service's requests are its spans of the best `model::request_rank`.
Result<TrendReader::Counts> requests_from_spans(const TrendReader& trends,
                                                const std::set<std::string>& names,
                                                const ServiceAliases& aliases) {
    std::map<ServiceKey, std::array<CallCount, model::REQUEST_RANKS>> ranked;
    for (const std::string& matcher : matchers_for("service", names))
        for (auto& [key, count] : TRY(trends.calls(matcher)))
            add_count(ranked[aliases.resolve({key[0], key[2], key[3]})][model::request_rank(key[1])], std::move(count));
    TrendReader::Counts out;
    for (auto& [key, ranks] : ranked) {
        const auto best = std::find_if(ranks.begin(), ranks.end(), [](const CallCount& c) { return c.calls > 0; });
        if (best != ranks.end()) out[key] = std::move(*best);
    }
    return out;
}

}  // namespace

Status ServiceAliases::add(const TrendReader& trends, const std::set<std::string>& names) {
    for (const model::Labels& labels : TRY(trends.request_series(names))) {
        const ServiceKey key = {std::string(labels.get("service")), std::string(labels.get("service_namespace")),
                                std::string(labels.get("environment"))};
        // Capture often cannot tell the scope that a process reports in its spans.
        const bool is_unknown = key[1].empty() && key[2].empty() && !labels.get("capture_node").empty();
        if (!is_unknown && key[2] != model::DEMO_ENVIRONMENT) by_name_[key[0]].insert(key);
    }
    return {};
}

ServiceKey ServiceAliases::resolve(ServiceKey key) const {
    const auto found = by_name_.find(key[0]);
    if (!key[1].empty() || !key[2].empty() || found == by_name_.end() || found->second.size() != 1) return key;
    return *found->second.begin();
}

Result<ServiceList> read_services(const TrendReader& trends) {
    TrendReader::Counts counted = TRY(trends.requests());
    const std::set<std::string> older = TRY(trends.services_before_upgrade());
    // Span metrics may also come from another program, such as Tempo.
    std::set<std::string> uncovered = TRY(trends.services_with_spans());
    for (const auto& [key, count] : counted)
        uncovered.erase(key[0]);
    for (const auto& [key, count] : counted)
        if (!count.has_fine_buckets()) uncovered.insert(key[0]);
    uncovered.insert(older.begin(), older.end());

    ServiceList out;
    TRY(out.aliases.add(trends, uncovered));
    for (auto& [key, count] : counted)
        add_count(out.services[out.aliases.resolve(key)], std::move(count));
    for (auto& [key, from_spans] : TRY(requests_from_spans(trends, uncovered, out.aliases))) {
        CallCount& count = out.services[key];
        // Either can be too high: request counters by a pending correction, span metrics by the first captured requests.
        if (count.calls > 0 && count.calls <= from_spans.calls && !older.contains(key[0])) {
            from_spans.calls = count.calls;
            from_spans.failed = count.failed;
        }
        count = std::move(from_spans);
    }
    return out;
}

}  // namespace belfry::api
