#pragma once

#include "http/http_config.h"
#include "http/router.h"

#include <cstdint>
#include <span>
#include <string_view>

namespace belfry::http {

/// A limit that differs from the default of a route's `Access`.
struct BodyLimitRule {
    std::string_view routes;  // the name of an action, or the start of a pattern
    uint64_t bytes_max = 0;
};

struct BodyLimit {
    uint64_t sent_bytes = 0;
    uint64_t decoded_bytes = 0;  // after decompression
};

/// Only ingestion accepts large bodies by default. `configured` has the limits that follow a feature's own setting.
[[nodiscard]] BodyLimit body_limit_of(const Route& route,
                                      const HttpConfig& config,
                                      std::span<const BodyLimitRule> configured);

/// The route's handler, with what it decodes charged to the request budget (base/request_budget.h). A request that exceeds the
/// budget gets 413 or 503, even if its decoder reports malformed input.
[[nodiscard]] Handler metered_handler(const Route& route);

}  // namespace belfry::http
