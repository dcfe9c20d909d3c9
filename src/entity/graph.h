#pragma once

#include "entity/observations.h"
#include "model/entity.h"

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace belfry::entity {

enum class Relation : uint8_t { runs_on, runs, calls, called_by };

/// Its pointers are valid as long as its Graph.
struct Entity {
    model::EntityRef ref;
    int64_t last_seen_ms = 0;
    uint32_t origins = 0;  // one bit per Origin
    std::vector<const Observation*> observations;
    std::set<std::pair<Relation, const Entity*>> relations;
    std::set<std::string_view> aliases;       // its other names in the data
    std::set<std::string_view> environments;  // its own, or those of what it runs
    std::string_view kind = {};               // of a Kubernetes node or workload

    [[nodiscard]] bool has(Origin origin) const { return (origins & (1U << static_cast<unsigned>(origin))) != 0; }
};

/// The entities of one tenant and their relations. Immutable; any thread. docs/internals/entities.md has the merge rules.
class Graph {
  public:
    explicit Graph(Observations observations);
    Graph(const Graph&) = delete;
    Graph& operator=(const Graph&) = delete;

    [[nodiscard]] const Observations& observations() const { return observations_; }
    [[nodiscard]] const std::map<model::EntityRef, Entity>& entities() const { return entities_; }
    /// In all namespaces and environments.
    [[nodiscard]] std::vector<const Entity*> named(model::EntityType type, std::string_view name) const;
    /// The best match for a reference that may use an alias, or lack its namespace or environment; else null.
    [[nodiscard]] const Entity* find(const model::EntityRef& wanted) const;
    /// `EntityIdentity::entities`, with jobs, host addresses and incomplete services mapped to known entities.
    [[nodiscard]] std::vector<model::EntityRef> resolve(const model::EntityIdentity& identity) const;

  private:
    void add_host_aliases();
    void add(const Observation& observation, int64_t seen_ms);
    void add_call(const Observation& observation, int64_t seen_ms);
    Entity& attach(const model::EntityRef& ref, const Observation& observation, int64_t seen_ms);
    [[nodiscard]] std::optional<model::EntityRef> service_of(const Observation& observation,
                                                             const model::EntityIdentity& identity) const;
    /// The known services that `claimed` can mean, narrowed down by the pod and the host of `identity`.
    [[nodiscard]] std::vector<const Entity*> candidates(const model::EntityRef& claimed,
                                                        const model::EntityIdentity& identity) const;
    /// A container, pod, workload or host.
    [[nodiscard]] std::optional<model::EntityRef> place_of(const model::EntityIdentity& identity,
                                                           model::EntityType type) const;
    [[nodiscard]] const Entity* exactly(const std::optional<model::EntityRef>& ref) const;

    const Observations observations_;
    std::map<model::EntityRef, Entity> entities_;
    std::map<std::string_view, std::string_view> host_by_address_;
    std::map<std::string, std::set<std::string_view>> environments_by_service_;
    std::map<const Entity*, std::set<std::string_view>> k8s_namespaces_;  // of services
    /// OTLP metrics have only these two labels. Null if several services share them.
    std::map<std::pair<std::string_view, std::string_view>, const Entity*> by_job_and_instance_;
};

}  // namespace belfry::entity
