#pragma once

#include "model/labels.h"

#include <compare>
#include <cstdint>
#include <map>
#include <string>

namespace belfry::entity {

/// Where a label set was seen, from the most to the least reliable about a service's namespace and environment.
enum class Origin : uint8_t {
    spans,
    otlp_metrics,  // target_info
    capture,
    logs,
    target,          // the metric `up`
    job,             // a value of the label `job`
    infrastructure,  // a metric that describes a host, pod or container
    call,            // an edge of the service graph
};

/// The identifying labels of a series, log stream or span resource, under their stored names.
struct Observation {
    Origin origin = Origin::spans;
    bool is_summary = false;  // its pod, container and instance were removed
    std::string encoded;

    [[nodiscard]] model::LabelsView labels() const { return model::LabelsView(encoded); }
    friend auto operator<=>(const Observation&, const Observation&) = default;
};

/// A bounded set of observations, each with the time when it was last seen. One thread.
class Observations {
  public:
    /// How long pods, containers and instances are kept. Older observations are summaries, so pod churn levels off.
    static constexpr int64_t DETAIL_MS = 86'400'000;

    Observations(uint64_t count_max, int64_t now_ms) : count_max_(count_max), now_ms_(now_ms) {}

    /// The last tenth of the capacity is reserved for summaries, so that pods cannot crowd out services.
    void add(Observation observation, int64_t seen_ms);

    [[nodiscard]] const std::map<Observation, int64_t>& all() const { return all_; }
    [[nodiscard]] bool is_full() const { return all_.size() >= count_max_ && is_truncated_; }
    /// Whether the limit has summarized or dropped an observation.
    [[nodiscard]] bool is_truncated() const { return is_truncated_; }

  private:
    uint64_t count_max_;
    int64_t now_ms_;
    std::map<Observation, int64_t> all_;
    bool is_truncated_ = false;
};

}  // namespace belfry::entity
