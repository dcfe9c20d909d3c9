#pragma once

#include "base/json.h"
#include "model/entity.h"

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace belfry::events {

/// In the order in which a notification mentions them.
enum class EventKind : uint8_t {
    deployment,
    rollback,
    config,
    custom,
    reboot,
    oom_kill,
    restart,
    exception,
    regression,
    warning,     // summarizes Kubernetes events that indicate a fault
    kubernetes,  // any Kubernetes event; listed only on request
};

[[nodiscard]] std::string_view to_string(EventKind kind);
/// Ignores letter case.
[[nodiscard]] Result<EventKind> parse_event_kind(std::string_view text);

struct KubernetesDetail {
    bool is_warning = false;
    std::string reason;
    std::string kind, name_space, name;  // of the involved object, which may not be an entity
    int64_t count = 0;                   // occurrences so far
};

/// A change to an entity.
struct Event {
    std::string id;  // detecting a change again gives the same one
    std::string tenant;
    int64_t time_ms = 0;
    EventKind kind = EventKind::custom;
    std::vector<model::EntityRef> entities;  // its subject, then where that runs; none if it concerns the whole tenant
    std::string title;                       // "Version 1.5.0 was deployed"
    std::string description;
    std::string url;
    std::string version;
    std::string group;                                   // the error group's ID
    std::string author;                                  // empty if Belfry detected it
    std::shared_ptr<const KubernetesDetail> kubernetes;  // null for other sources

    /// "Version 1.5.0 was deployed at 08:21.", in the server's time zone.
    [[nodiscard]] std::string sentence() const;
};

/// The same on every node, for any `key` that distinguishes an entity's events or error groups.
[[nodiscard]] std::string stable_id(std::string_view tenant, const model::EntityRef& entity, std::string_view key);

/// Selects entities. An entity without a namespace or environment belongs to all of them.
struct EntityFilter {
    model::EntityType type = model::EntityType::service;
    std::string name;  // empty: any, of any type
    std::optional<std::string> name_space;
    std::optional<std::string> environment;

    [[nodiscard]] static EntityFilter of(const model::EntityRef& entity) {
        return {entity.type, entity.name, entity.name_space, entity.environment};
    }
    [[nodiscard]] bool matches(const model::EntityRef& entity) const;
    [[nodiscard]] bool matches(const Event& event) const;
    /// A log file or a pipeline may not know the environment. A service that reports its own version does, so without
    /// one it is another service, such as a developer's copy.
    [[nodiscard]] bool excludes_versioned(const model::EntityRef& service) const;
};

void write_entity_ref(JsonWriter& json, const model::EntityRef& entity);
[[nodiscard]] model::EntityRef read_entity_ref(const JsonView& json);
/// Into an open object, without the tenant.
void write_event_fields(JsonWriter& json, const Event& event);
[[nodiscard]] Event read_event(const JsonView& json);

}  // namespace belfry::events
