#pragma once

#include <cstdint>
#include <string>
#include <vector>

namespace belfry::ingest {

/// How much a service may send.
struct ServiceLimit {
    enum class Beyond : uint8_t {
        refuse,  // what is too much
        sample,  // "thin" in the configuration: whole traces are left out, so that the others are complete
    };
    std::string service;       // "": every service that no rule names, each for itself
    std::string tenant;        // "": of all
    uint64_t spans_per_s = 0;  // 0: any number
    uint64_t bytes_per_s = 0;  // of spans in OpenTelemetry's protocol
    Beyond beyond = Beyond::refuse;
};

struct SpanLimitsConfig {
    std::vector<ServiceLimit> limits;  // the first that fits a service decides
};

}  // namespace belfry::ingest
