#pragma once

#include "insight/findings.h"
#include "insight/metric_timeline.h"
#include "insight/service_metric_families.h"

#include <map>
#include <set>
#include <string>
#include <vector>

namespace belfry::insight {

/// The requests to one service or dependency, according to one family of metrics.
struct RequestRates {
    struct Operation {
        Timeline count;
        Timeline duration;  // in the family's unit
    };

    std::map<uint64_t, Operation> operations;
    Timeline failures;
    std::set<std::string> failure_matchers;
    std::map<std::string, Timeline> quantiles;  // by label value; the largest among the instances
};

/// Changes of latency, errors and traffic. `matchers` select the series of `entity` within the family.
[[nodiscard]] std::vector<Finding> find_request_changes(const model::EntityRef& entity,
                                                        const RequestRates& rates,
                                                        const RequestFamily& family,
                                                        std::string_view matchers,
                                                        const Windows& windows);

}  // namespace belfry::insight
