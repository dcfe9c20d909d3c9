#pragma once

#include "base/json.h"
#include "uptime/check_result.h"

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace belfry::fleet {

inline constexpr std::string_view HEARTBEAT_PATH = "/api/v1/belfry/agents/heartbeat";
inline constexpr size_t MESSAGE_BYTES_MAX = 1024;  // of an error that an agent reports
inline constexpr size_t REJECTION_BYTES_MAX = 300;
inline constexpr size_t HEARTBEAT_RESULTS_MAX = 2'000;  // a heartbeat with this many is followed by another at once

/// What the registry stores about an agent.
struct AgentFacts {
    std::string id;  // a UUID
    std::string name;
    std::string site;
    std::string version;
    std::string commit;  // empty before version 0.2.0
    uint32_t asid = 0;
    bool runs_scripts = false;
    bool runs_monitors = false;

    friend bool operator==(const AgentFacts&, const AgentFacts&) = default;
    /// Appends fields to an open object.
    void write(JsonWriter& json) const;
    [[nodiscard]] static Result<AgentFacts> read(const JsonView& json);
};

/// The state of one capture facility.
struct ProbeStatus {
    std::string name;
    bool active = false;
    std::string reason;
};
void write_probes(JsonWriter& json, const std::vector<ProbeStatus>& probes);

using uptime::CheckResult;

/// An agent's periodic report. Unknown fields are ignored, so newer agents can add some.
struct Heartbeat {
    AgentFacts agent;
    int64_t started_ms = 0;
    uint64_t backlog_records = 0;
    int64_t backlog_age_ms = 0;
    std::string problem;  // why forwarding fails
    std::vector<ProbeStatus> probes;
    std::vector<CheckResult> checks;      // the latest result of each monitor
    std::vector<CheckResult> results;     // those that the server has not acknowledged, in order
    int64_t monitor_protocol = 1;         // see `uptime::MONITOR_PROTOCOL`
    bool is_authenticated = false;        // set by the server
    bool is_write_only = false;           // set by the server: sent without a key, by a client that may read nothing
    std::optional<int64_t> sent_ms = {};  // by the agent's clock; older agents omit it
    uint64_t rejected_items = 0;          // see `RejectionTracker`
    std::string rejection = {};           // the reason, if known
    std::string finding = {};             // of its own health checks, such as rejecting its clients' data

    [[nodiscard]] std::string to_json() const;
    [[nodiscard]] static Result<Heartbeat> parse(std::string_view body);
};

/// The same for a machine ID and a name across restarts, upgrades and the loss of the data directory.
[[nodiscard]] std::string agent_id_of(std::string_view machine_id, std::string_view name);

}  // namespace belfry::fleet
