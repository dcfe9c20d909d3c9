#pragma once

#include "table/types.h"

#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

namespace belfry::pxl {

// How `px.export` maps rows to OpenTelemetry data. Each `size_t` is a column of the plan's output.

struct ExportAttribute {
    std::string key;
    size_t column = 0;
    bool may_be_list = false;  // a service name, or a JSON array of them
};

/// A gauge, or a summary if it has quantiles.
struct ExportMetric {
    std::string name;
    std::string description;
    std::string unit;
    std::vector<ExportAttribute> attributes;
    size_t time = 0;
    size_t value = 0;  // of a summary: the sum
    size_t count = 0;
    std::vector<std::pair<double, size_t>> quantiles;
};

struct ExportSpan {
    size_t name = 0;
    size_t start_time = 0;
    size_t end_time = 0;
    std::optional<size_t> trace_id;
    std::optional<size_t> span_id;
    std::optional<size_t> parent_span_id;
    std::optional<size_t> failed;
    std::vector<ExportAttribute> attributes;
    int64_t kind = 0;
};

struct ExportEndpoint {
    std::string url;  // with a scheme
    std::vector<std::pair<std::string, std::string>> headers;
    int64_t timeout_ms = 0;  // per request; 0: only the query's deadline applies
    bool is_named = false;   // a destination that an admin has set up
};

struct ExportSpec {
    std::vector<ExportAttribute> resource;
    std::vector<ExportMetric> metrics;
    std::vector<ExportSpan> spans;
    std::optional<ExportEndpoint> endpoint;  // none: Belfry's own stores
    bool is_scheduled = false;  // a failed export is retried, so generated IDs have to be the same each time
};

}  // namespace belfry::pxl
