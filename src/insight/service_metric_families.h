#pragma once

#include "insight/metric_selector.h"

#include <optional>
#include <string>
#include <vector>

// Recognizes the metrics that describe requests, by the naming conventions of Prometheus and OpenTelemetry.

namespace belfry::insight {

/// Who measured the requests.
enum class RequestSide : uint8_t {
    server,
    client,  // a label names the callee
    edge,    // labels name both ends: a service graph or mesh
};

/// Metrics of the same requests. A selector without a name is absent.
struct RequestFamily {
    RequestSide side = RequestSide::server;
    MetricSelector count;
    MetricSelector failures;  // if no label of `count` marks them
    MetricSelector duration_sum;
    MetricSelector distribution;  // native histograms, or quantiles without a sum
    double seconds_per_unit = 1;
};

/// `names` is sorted. The server side comes first.
[[nodiscard]] std::vector<RequestFamily> find_request_families(const std::vector<std::string>& names);

/// If the series counts failed requests, a PromQL matcher for all such series. Client errors (4xx) are no failures.
[[nodiscard]] std::string failure_matcher(model::LabelsView labels);
/// A hash of the labels that name the route or method.
[[nodiscard]] uint64_t operation_hash(model::LabelsView labels);

struct RequestEnds {
    std::optional<model::EntityRef> caller;
    std::optional<model::EntityRef> callee;
    std::string callee_label;  // the label that names it
};

/// Whether `request_ends` depends on the label.
[[nodiscard]] bool identifies_request_end(std::string_view label, RequestSide side);
[[nodiscard]] RequestEnds request_ends(const entity::Graph& graph, model::LabelsView labels, RequestSide side);

}  // namespace belfry::insight
