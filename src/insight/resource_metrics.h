#pragma once

#include "insight/metric_selector.h"

#include <string>
#include <string_view>
#include <vector>

// Recognizes the metrics that describe resources, by their names, units and the conventions of exporters.

namespace belfry::insight {

enum class ResourceUnit : uint8_t { ratio, cores, bytes, bytes_per_second, items };

/// A quantity, and how its changes are judged.
struct ResourceScale {
    std::string_view resource;  // as in Finding
    std::string_view title;     // begins a sentence: "CPU usage"
    ResourceUnit unit = ResourceUnit::ratio;
    double floor = 0;      // lower values are harmless
    double exhausted = 0;  // of a ratio: higher values are no worse
    double weight = 1;     // below 1 if it is often an effect of slow requests
};

struct ResourceMetric {
    enum class Aggregation : uint8_t { sum, avg, max };

    const ResourceScale* scale = nullptr;
    MetricSelector value;
    MetricSelector limit;  // the divisor, if it has a name
    std::string_view by;   // the labels of a group, separated by spaces; empty: each series is one
    Aggregation aggregation = Aggregation::sum;
    bool is_remainder = false;  // it measures the free or idle part
    bool is_percent = false;
    bool is_per_process = false;  // by process name, for the largest processes of a host

    [[nodiscard]] bool groups_by(std::string_view label) const {
        return by.empty() ? label != model::METRIC_NAME : is_listed(label, by);
    }
};

[[nodiscard]] bool is_resource_counter(std::string_view name);
/// `names` is sorted.
[[nodiscard]] std::vector<ResourceMetric> find_resource_metrics(const std::vector<std::string>& names);

}  // namespace belfry::insight
