#pragma once

#include "insight/report.h"
#include "model/entity.h"

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

// What the collectors observe. They measure changes; `rank` decides which are causes and which are effects.

namespace belfry::insight {

enum class FindingKind : uint8_t {
    // Symptoms, which a callee can cause.
    latency,       // including the time in callees
    errors,        // failed requests, wherever they began
    error_logs,    // a new or more frequent error pattern
    new_logs,      // any other new pattern
    traffic_drop,  // fewer requests
    // Symptoms that are located in the entity.
    self_time,      // excluding callees; for a dependency, the duration of its calls
    own_errors,     // failed requests without a failed call beneath them
    network,        // client time minus server time, on the calls from `peer`
    unreachable,    // calls fail without reaching it
    missing_calls,  // its operations still run, but no longer call `peer`
    missing_logs,   // its operations still run, but no longer log a pattern
    extra_calls,    // its requests call `peer` much more often: retries, or N+1 queries
    attribute,      // a version, pod, host or other attribute sets its bad requests apart
    // State changes.
    traffic_rise,
    resource_usage,  // uses much more CPU, memory or I/O
    saturation,      // a resource is exhausted: a full disk, throttling, a busy host
    down,            // stopped reporting
    crash,           // a restart, OOM kill or reboot
    change,          // a deployment, rollback, configuration change or custom event
};

struct Finding {
    FindingKind kind = FindingKind::latency;
    model::EntityRef entity;
    /// `network`: the caller. Missing and extra calls: the callee. `attribute`: the pod or host that it names.
    std::optional<model::EntityRef> peer;
    /// From 0 to 1: how certain it is that the change is real and large enough to matter. Noise stays below 0.3.
    double strength = 0;
    /// Comparable within a kind. Times: added seconds per request. Errors: added share of requests. Resources: added
    /// cores or bytes. Logs and calls: lines or calls that were added or are missing.
    double effect = 0;
    std::string resource;  // of usage and saturation: cpu, memory, disk, io, network or connections
    std::string version;   // of a deployment, or of an attribute that is a version
    int64_t onset_ms = 0;  // 0 if unknown
    std::string summary;   // a sentence that names the entity, without a final period
    /// At least one. The analyzer fills in an empty `summary` or `path`.
    std::vector<Evidence> evidence;
    std::optional<model::EntityRef> caller;  // whose client spans show it
    std::vector<Finding> other_callers;      // the same change as they see it
};

/// An edge of the call graph, healthy or not. The counts are 0 if unknown.
struct Call {
    model::EntityRef caller;
    model::EntityRef callee;
    double baseline_count = 0;
    double incident_count = 0;
    bool has_network_time = false;  // it was measured in both windows, so no finding means that it is normal
};

/// A service or dependency runs in a container, pod or host, or a container or pod runs on a host.
struct Placement {
    model::EntityRef entity;
    model::EntityRef place;
};

/// The result of one examination. It does not depend on the scope.
struct Findings {
    Windows windows;
    std::vector<Finding> all;
    std::vector<Call> calls;
    std::vector<Placement> placements;
    std::vector<model::EntityRef> traced;  // services whose self time and own errors were measured
    std::map<model::EntityRef, std::set<std::string>> environments;  // of what hosts, pods and containers run
    std::vector<Omission> not_examined;
};

}  // namespace belfry::insight
