#pragma once

#include "incident/incident.h"

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

namespace belfry::entity {
class Graph;
}

namespace belfry::incident {

/// An entity that is one edge away from another.
struct Neighbor {
    model::EntityRef entity;
    std::string relation;  // "checkout calls payments"
};
/// What the entity calls, is called by, runs on and runs.
[[nodiscard]] std::vector<Neighbor> neighbors_in(const entity::Graph& graph, const model::EntityRef& subject);

/// The open and recently resolved incidents of one tenant. Each firing starts as an incident of its own, which is merged
/// with those of related firings; incidents never split. docs/internals/alarms.md has the rules. One thread at a time.
class Correlator {
  public:
    /// `changed` gets each firing that is added or modified.
    Correlator(int64_t window_ms, std::function<void(const FiringPtr&)> changed)
        : window_ms_(window_ms), changed_(std::move(changed)) {}

    /// Adds or replaces a firing. One that is firing becomes the latest of its alarm.
    void put(Firing firing);
    /// Merges the firing's incident with the related ones. `neighbors` are those of its subject. Returns how many merged.
    size_t link(const std::string& id, const std::vector<Neighbor>& neighbors);
    void remove(const Incident& incident);

    /// These two return null if there is none.
    [[nodiscard]] FiringPtr find(const std::string& id) const;
    [[nodiscard]] FiringPtr latest_of(const std::string& alarm_id) const;
    /// The incident that contains the firing.
    [[nodiscard]] std::optional<Incident> incident_of(const std::string& id) const;
    /// By ID.
    [[nodiscard]] const std::map<std::string, FiringPtr>& firings() const { return firings_; }

  private:
    struct Members {
        uint64_t sequence = 0;  // of two merged incidents, the earlier one keeps its ID
        int64_t started_ms = INT64_MAX;
        std::string environment;
        std::set<std::string> ids;
    };
    /// How a firing refers to the entity or name by which it is indexed.
    enum class Role : uint8_t { subject, place, cause, name, alarm };
    using Key = std::pair<Role, model::EntityRef>;

    [[nodiscard]] static std::vector<Key> keys_of(const Firing& firing);
    void unindex(const Firing& firing);
    /// The firings under `key` that fired together with `firing`, in other incidents.
    [[nodiscard]] std::vector<FiringPtr> candidates(const Key& key, const Firing& firing) const;
    bool merge(FiringPtr kept, FiringPtr joining, const std::string& relation);

    const int64_t window_ms_;
    const std::function<void(const FiringPtr&)> changed_;
    std::map<std::string, FiringPtr> firings_;
    std::map<std::string, std::string> latest_;  // firing IDs by alarm ID
    std::map<std::string, Members> incidents_;
    std::map<Key, std::map<std::pair<int64_t, std::string>, FiringPtr>> index_;  // by time and ID
    uint64_t next_sequence_ = 0;
};

}  // namespace belfry::incident
