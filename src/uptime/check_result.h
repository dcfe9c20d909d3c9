#pragma once

#include <cstdint>
#include <optional>
#include <string>

namespace belfry::uptime {

/// One check of a monitor at one location.
struct CheckResult {
    std::string monitor;
    int64_t revision = 0;
    int64_t age_ms = 0;      // not a timestamp, because an agent's clock may be wrong
    std::optional<bool> up;  // the location's state, which a failure changes only after its retries; none: not known
    int64_t duration_us = 0;
    std::optional<int64_t> certificate_days;
    std::string error;                  // empty: the check succeeded
    bool has_run = true;                // false: the error is the location's, and says nothing about the target
    int64_t certificate_expiry_ms = 0;  // as of the last handshake; 0: none
    int64_t sequence = 0;               // increases within a process; 0 from an agent with protocol 1
};

}  // namespace belfry::uptime
