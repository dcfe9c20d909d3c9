#pragma once

#include "http/router.h"

#include <cstdint>
#include <functional>
#include <string>
#include <vector>

namespace belfry::pixie {

struct ProbeFacts {
    std::string name;
    bool active = false;
    std::string reason;
    std::string remedy;
};

struct CaptureFacts {
    bool enabled = false;
    std::vector<std::string> scope;
    bool stores_values = false;
    std::vector<ProbeFacts> probes;
    uint64_t events = 0;
    uint64_t dropped_events = 0;
    uint64_t discarded_exchanges = 0;
    uint64_t table_bytes = 0;
    uint64_t table_bytes_max = 0;
    std::string data_directory;
    std::string listen;
    bool has_other_settings = false;  // that are not defaults
};

/// GET /api/v1/capture/status
void add_capture_status_route(http::Router& router, const std::function<CaptureFacts()>& facts);

}  // namespace belfry::pixie
