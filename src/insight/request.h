#pragma once

#include "base/result.h"
#include "insight/report.h"

#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace belfry::insight {

/// The body of `POST /api/v1/insights`, with its defaults.
struct InsightRequest {
    Windows windows;
    bool has_baseline = false;  // an explicit one
    // The scope is either labels or a reference.
    std::map<std::string, std::string> labels;
    std::optional<model::EntityRef> entity;
    bool any_type = false;  // `entity` came without a kind
    std::string environment;
    std::vector<std::string> warnings;
};

[[nodiscard]] Result<InsightRequest> parse_request(std::string_view body, int64_t now_ms);

}  // namespace belfry::insight
