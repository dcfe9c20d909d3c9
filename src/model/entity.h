#pragma once

#include "model/labels.h"
#include "model/span.h"

#include <array>
#include <compare>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

// The one place that decides which service, host, container, pod or workload a set of labels or resource attributes
// describes. Everything here is stateless. `entity/` adds what only the stored data can tell.

namespace belfry::model {

enum class EntityType : uint8_t { service, dependency, host, container, pod, workload };

[[nodiscard]] std::string_view to_string(EntityType type);
/// Ignores letter case and accepts the plural.
[[nodiscard]] std::optional<EntityType> parse_entity_type(std::string_view text);

/// The labels that identify a service in Belfry's own metrics, alarms and events.
inline constexpr std::string_view ENTITY_SERVICE_LABEL = "service";
inline constexpr std::string_view ENTITY_NAMESPACE_LABEL = "service_namespace";
inline constexpr std::string_view ENTITY_ENVIRONMENT_LABEL = "environment";
/// The environment of all demo data. Its alarms send no notifications.
inline constexpr std::string_view DEMO_ENVIRONMENT = "belfry-demo";

/// Identifies an entity within a tenant.
struct EntityRef {
    EntityType type = EntityType::service;
    std::string name;
    /// Service: `service.namespace`, or else its Kubernetes namespace. Pod and workload: the Kubernetes namespace.
    /// Container: "namespace/pod", or its host outside Kubernetes.
    std::string name_space;
    std::string environment;  // only of services and dependencies

    /// "checkout (production)", "shop/api", "web-1".
    [[nodiscard]] std::string display_name() const;
    /// "/services/checkout?env=production&ns=shop&tab=errors", "/hosts/web-1", "/dependencies/redis".
    [[nodiscard]] std::string page_path(std::string_view tab = {}) const;
    /// Canonical labels, from which `identify(labels).entity(type)` returns this reference.
    [[nodiscard]] Labels labels() const;

    friend bool operator==(const EntityRef&, const EntityRef&) = default;
    friend auto operator<=>(const EntityRef&, const EntityRef&) = default;
};

/// What a label or attribute says about its sender.
enum class EntityField : uint8_t {
    service,
    service_namespace,
    environment,
    version,
    instance,
    job,  // a service only if the index knows one of that name: it also names scrape jobs such as "node"
    host,
    container,
    pod,
    k8s_namespace,
    workload,
    dependency,
};
inline constexpr size_t ENTITY_FIELD_COUNT = 12;

[[nodiscard]] std::string_view to_string(EntityField field);
/// The label names of a field, in order of precedence. Attribute keys are the same names with dots.
[[nodiscard]] std::span<const std::string_view> aliases_of(EntityField field);
/// Accepts "host_name", "host.name" and "resource.host.name".
[[nodiscard]] std::optional<EntityField> entity_field_of(std::string_view name);

/// The identifying fields among some labels. It borrows their names and values.
class EntityIdentity {
  public:
    /// Ignores empty values and names that are not in the alias table.
    void add(std::string_view name, std::string_view value);

    /// The value as it was sent; "" if there is none.
    [[nodiscard]] std::string_view get(EntityField field) const { return source(field).value; }
    /// The label that supplied the field.
    [[nodiscard]] const Label& source(EntityField field) const { return sources_[static_cast<size_t>(field)]; }

    [[nodiscard]] std::string_view service() const { return get(EntityField::service); }
    /// Defaults to the Kubernetes namespace, as in OpenTelemetry's semantic conventions.
    [[nodiscard]] std::string_view service_namespace() const;
    [[nodiscard]] std::string_view environment() const { return get(EntityField::environment); }
    [[nodiscard]] std::string_view version() const { return get(EntityField::version); }
    /// Without a port. Defaults to the label `instance`, unless that is a URL or a generated ID.
    [[nodiscard]] std::string_view host() const;
    [[nodiscard]] bool is_demo() const { return environment() == DEMO_ENVIRONMENT; }

    [[nodiscard]] std::optional<EntityRef> entity(EntityType type) const;
    /// All entities, in the order service, dependency, container, pod, workload, host.
    [[nodiscard]] std::vector<EntityRef> entities() const;
    /// The first of `entities`: what an alarm or event with these labels is about.
    [[nodiscard]] std::optional<EntityRef> subject() const;

  private:
    std::array<Label, ENTITY_FIELD_COUNT> sources_{};
    std::array<uint8_t, ENTITY_FIELD_COUNT> ranks_{};  // of the sources among their aliases
};

[[nodiscard]] EntityIdentity identify(LabelsView labels);
/// One hash lookup per attribute: call it per resource, not per span.
[[nodiscard]] EntityIdentity identify(std::span<const Attribute> resource);
/// For a map or list of (name, value) pairs.
template <typename Pairs>
[[nodiscard]] EntityIdentity identify_pairs(const Pairs& pairs) {
    EntityIdentity out;
    for (const auto& [name, value] : pairs)
        out.add(name, value);
    return out;
}

/// "web-1:9100" -> "web-1", "[::1]:9100" -> "[::1]".
[[nodiscard]] std::string_view host_without_port(std::string_view address);

/// OpenTelemetry's name for a database or broker, given the name of its program, protocol or systemd unit: "postgres"
/// and "pgsql" are "postgresql", "redis-server" is "redis". Other names are returned unchanged.
[[nodiscard]] std::string_view canonical_dependency(std::string_view name);
/// Whether `canonical_dependency` knows the name.
[[nodiscard]] bool is_known_dependency(std::string_view name);

}  // namespace belfry::model
