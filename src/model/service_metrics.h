#pragma once

#include <cstddef>
#include <cstdint>
#include <string_view>

// What the writers and readers of the service metrics share.

namespace belfry::model {

inline constexpr std::string_view SERVICE_REQUESTS_METRIC = "belfry_service_requests_total";

/// A histogram of all requests of a service, written at the end of each window that had any.
struct LatencyRollup {
    std::string_view metric;
    int64_t window_ms = 0;
};
inline constexpr LatencyRollup MINUTE_ROLLUP{"belfry_service_latency_1m_distribution", 60'000};
inline constexpr LatencyRollup QUARTER_ROLLUP{"belfry_service_latency_15m_distribution", 900'000};

/// The requests of a service are its spans of the lowest rank: server and consumer, then internal, then outgoing calls.
[[nodiscard]] inline size_t request_rank(std::string_view span_kind) {
    if (span_kind == "SPAN_KIND_SERVER" || span_kind == "SPAN_KIND_CONSUMER") return 0;
    return span_kind == "SPAN_KIND_CLIENT" || span_kind == "SPAN_KIND_PRODUCER" ? 2 : 1;
}
inline constexpr size_t REQUEST_RANKS = 3;

}  // namespace belfry::model
