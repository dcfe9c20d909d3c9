#pragma once

#include "base/clock.h"
#include "catalog/changes.h"
#include "fleet/fleet_config.h"
#include "fleet/gauges.h"
#include "fleet/heartbeat.h"
#include "fleet/parsed_documents.h"

#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <vector>

namespace belfry::fleet {

/// An agent in the catalog. It is rewritten when its facts change and when it falls silent, not for each heartbeat.
struct RegisteredAgent {
    static constexpr std::string_view KIND = "agent";

    std::string tenant;
    AgentFacts facts;
    int64_t registered_ms = 0;
    bool is_silent = false;
    int64_t seen_ms = 0;          // the last heartbeat before it was written
    std::string address;          // of that heartbeat
    std::string credential = {};  // the first key or user that it reported with
    std::string last_credential = {};

    [[nodiscard]] static Result<RegisteredAgent> from_document(const catalog::Document& document);
};

[[nodiscard]] std::string agent_document_id(std::string_view tenant, std::string_view id);

enum class AgentState : uint8_t { healthy, silent, unknown };  // unknown: this node has only just become the leader

struct AgentView {
    RegisteredAgent agent;
    AgentState state = AgentState::unknown;
    std::shared_ptr<const Heartbeat> heartbeat;  // null if this leader has received none
    int64_t heartbeat_age_ms = 0;
    std::string duplicate_address;              // of another running agent with this ID, which is rejected
    std::string same_name_as = {};              // describes another running host with this name
    std::optional<int64_t> clock_skew_ms = {};  // rounded to seconds; positive if the agent is ahead
};

/// Tracks the heartbeats of agents. Only the leader has one. Any thread.
class Registry {
  public:
    struct Parts {
        const Clock& clock;
        const catalog::Catalog& catalog;
        catalog::Changes& changes;
        FleetConfig config;
        AgentFacts own_host = {};  // the name and ID of an agent on this machine, if the server reports host metrics
    };
    /// The references outlive this.
    explicit Registry(const Parts& parts)
        : parts_(parts), agents_(parts.catalog), started_ms_(parts.clock.monotonic_ms()) {}

    /// Registers an unknown agent. `conflict`: a newer process reports under the same ID.
    [[nodiscard]] Status receive(const std::string& tenant,
                                 Heartbeat heartbeat,
                                 const std::string& address,
                                 const std::string& credential = "");
    /// False if an agent has registered this name with another credential first. Only the owner gets the secrets of monitors.
    [[nodiscard]] bool owns_name(const std::string& tenant,
                                 const std::string& name,
                                 const std::string& credential) const;
    /// Ordered by tenant and name. Without a tenant, all.
    [[nodiscard]] std::vector<AgentView> list(std::optional<std::string_view> tenant) const;
    /// `conflict` while the agent is healthy, because its next heartbeat would register it again.
    [[nodiscard]] Status retire(const std::string& tenant, std::string_view id, std::string_view by);
    /// Records which agents have fallen silent, and retires those that have expired or that a reinstalled host has replaced.
    [[nodiscard]] Status maintain();
    void add_gauges(Gauges& out) const;
    [[nodiscard]] const FleetConfig& config() const { return parts_.config; }

  private:
    struct Received {
        std::shared_ptr<const Heartbeat> heartbeat;
        int64_t at_ms = 0;  // monotonic
        std::string address;
        std::string duplicate_address;
        int64_t duplicate_at_ms = 0;  // monotonic
        std::optional<int64_t> clock_skew_ms;
    };
    [[nodiscard]] AgentView view_of(const RegisteredAgent& agent) const;
    [[nodiscard]] Status check_capacity(const std::string& tenant) const;
    [[nodiscard]] Status save(const RegisteredAgent& agent);
    [[nodiscard]] Status mark_silent(RegisteredAgent agent);

    const Parts parts_;
    const ParsedDocuments<RegisteredAgent> agents_;
    const int64_t started_ms_;  // monotonic
    std::mutex retire_mutex_;   // held during a commit, so that marking an agent as silent cannot undo its retirement
    mutable std::mutex mutex_;  // guards received_
    std::map<std::string, Received> received_;  // by document ID
};

/// Compares dotted numbers; a suffix such as "-rc1" is ignored.
[[nodiscard]] bool is_older_version(std::string_view version, std::string_view than);

}  // namespace belfry::fleet
