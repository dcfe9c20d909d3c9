#pragma once

#include "api/trace_api.h"

#include <string>
#include <vector>

namespace belfry::api {

/// One service calls another, or a database.
struct Dependency {
    std::string parent;
    std::string child;
    uint64_t calls = 0;
    uint64_t errors = 0;  // seen by either side
};

/// By the service graph, which has counted every call (docs/reference/services.md). Before it has any of the range,
/// which takes some seconds after the first spans, the traces are read: a span whose parent belongs to another service
/// is a call.
[[nodiscard]] Result<std::vector<Dependency>> dependencies(const TraceApiParts& parts,
                                                           const http::Request& request,
                                                           RangeNs range);

/// `endTs` and `lookback` in milliseconds, as Jaeger and Zipkin have them; until now, and a day, when missing.
[[nodiscard]] Result<RangeNs> lookback_params(const TraceApiParts& parts, const http::Request& request);

}  // namespace belfry::api
