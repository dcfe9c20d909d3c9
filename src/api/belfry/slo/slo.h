#pragma once

#include "base/json.h"
#include "model/sample.h"

#include <cstdint>
#include <string>
#include <string_view>

namespace belfry::api {

inline constexpr std::string_view SLO_KIND = "slo";
inline constexpr int64_t SLO_DAY_MS = 86'400'000;

/// PromQL for numbers of events: requests of a service, or minutes of a monitor. Each returns at most one series.
struct SloEvents {
    std::string bad;
    std::string total;
    /// If set, it replaces `total` as the evidence that lets an alarm resolve.
    std::string conclusive = {};
};

/// A service level objective of a service or an uptime monitor.
struct Slo {
    std::string name;
    std::string service;
    std::string name_space;   // empty: the service has none
    std::string environment;  // likewise
    std::string monitor;
    int64_t latency_ms = 0;  // slower requests are bad; 0: failed requests are
    double objective = 0;    // percent
    int64_t period_days = 0;
    bool has_alarms = true;

    /// `fields` are those of the resource.
    [[nodiscard]] static Slo read(std::string resource_name, const JsonView& fields);

    /// The share of events that may be bad.
    [[nodiscard]] double budget_ratio() const { return (100 - objective) / 100; }
    /// "checkout (production)"
    [[nodiscard]] std::string subject() const;
    /// "99.9 % of requests succeed over 30 days"
    [[nodiscard]] std::string objective_in_words() const;
    /// In a window that ends at the evaluation time.
    [[nodiscard]] SloEvents recent_events(int64_t window_ms) const;
    /// To be evaluated at the end of `range`. Empty if the range is too short.
    [[nodiscard]] SloEvents events_in(model::TimeRange range) const;
};

}  // namespace belfry::api
