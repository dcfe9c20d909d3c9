#pragma once

#include "insight/collector.h"
#include "model/labels.h"
#include "model/sample.h"

#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

// How the collectors find metrics, read them and cite them as evidence.

namespace belfry::insight {

/// Whether `word` is in a list that is separated by spaces.
[[nodiscard]] bool is_listed(std::string_view word, std::string_view list);

/// The words of a metric name in lower case: `node_memory_MemTotal_bytes` has node, memory, mem, total and bytes.
struct MetricWords {
    explicit MetricWords(std::string_view name);
    [[nodiscard]] bool has_any(std::string_view list) const;
    [[nodiscard]] bool starts_with_any(std::string_view list) const { return is_listed(words.front(), list); }
    [[nodiscard]] bool ends_with_any(std::string_view list) const { return is_listed(words.back(), list); }

    std::vector<std::string> words;  // at least one
};

/// Recording rules and what Belfry computes from other data. They would count as evidence twice.
[[nodiscard]] bool is_derived_metric(std::string_view name);

struct MetricSelector {
    std::string name;
    std::string matchers;  // PromQL, without the braces

    [[nodiscard]] MetricSelector with(std::string_view more_matchers) const;
    [[nodiscard]] MetricSelector with(model::LabelsView labels) const;
    [[nodiscard]] std::string text() const;
    /// `rate(...)` over a range that suits the sampling interval.
    [[nodiscard]] std::string rate(int64_t interval_ms) const;
};

[[nodiscard]] std::string promql_matcher(std::string_view name, std::string_view op, std::string_view value);
[[nodiscard]] std::vector<Evidence> promql_evidence(std::string query);

/// The sorted names of the metrics that may have samples in the windows.
[[nodiscard]] Result<std::vector<std::string>> list_metric_names(const CollectorInput& input, query::Context& context);

/// The arguments are valid during the call, which may modify the samples.
using VisitSeries = std::function<void(model::LabelsView, model::SampleColumns&)>;
/// Visits each series that has samples in `sample_range`.
[[nodiscard]] Status read_metric(const CollectorInput& input,
                                 query::Context& context,
                                 const MetricSelector& selector,
                                 const VisitSeries& visit);

/// The service or dependency that reports a series. A job that the graph does not know counts as a service.
[[nodiscard]] std::optional<model::EntityRef> reporting_service(const entity::Graph& graph, model::LabelsView labels);

}  // namespace belfry::insight
