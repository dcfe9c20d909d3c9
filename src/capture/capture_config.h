#pragma once

#include <cstdint>
#include <string>
#include <vector>

namespace belfry::capture {

enum class Detail : uint8_t { values, metadata };

/// Selects requests whose values are stored in metadata mode. An empty field matches every request.
struct ValueRule {
    std::string service;
    std::string route;   // a pattern for `model::matches_pattern`
    std::string status;  // "503", "5xx", or "error" for a failed request of any protocol
    std::string environment;
};

struct CaptureConfig {
    bool enabled = false;
    Detail detail = Detail::metadata;
    std::vector<ValueRule> value_rules;
    bool recordings = true;
    std::vector<std::string> routes;
    std::vector<std::string> ignored_paths;
    std::vector<std::string> scope = {"host"};  // "host", "netns" or cgroup paths; empty matches nothing
    std::vector<std::string> tls_processes;
    bool redact = true;
    bool persist = false;
    bool service_metrics = true;
    uint64_t table_bytes_max = 96ULL << 20;
    uint64_t buffer_bytes_max = 32ULL << 20;
    uint64_t ring_bytes = 16ULL << 20;  // holds about 400 ms of 100,000 events per second
    uint64_t body_bytes_max = 1024;
    uint64_t routes_max = 100;
    uint64_t profile_hz = 49;
    int64_t retention_ms = 24 * 3'600'000LL;
    int64_t stats_interval_ms = 2000;
};

}  // namespace belfry::capture
