#include "model/entity.h"

#include "base/ascii.h"
#include "model/kubernetes_identity.h"

#include <algorithm>
#include <unordered_map>
#include <utility>

namespace belfry::model {
namespace {

constexpr std::string_view ENTITY_TYPE_NAMES[] = {"service", "dependency", "host", "container", "pod", "workload"};

struct FieldAliases {
    std::string_view field;
    std::array<std::string_view, 8> names;
};

/// In the order of EntityField.
constexpr FieldAliases ALIAS_TABLE[ENTITY_FIELD_COUNT] = {
    {"service", {"service_name", "service", "app", "application", "app_name", "app_kubernetes_io_name", "component"}},
    {"service_namespace", {"service_namespace"}},
    {"environment", {"deployment_environment_name", "deployment_environment", "environment", "env"}},
    {"version", {"service_version", "version", "app_kubernetes_io_version"}},
    {"instance", {"service_instance_id", "instance"}},
    {"job", {"job"}},
    // In a pod, host.name is the name of the pod.
    {"host", {"k8s_node_name", "host_name", "hostname", "host", "capture_node", "node"}},
    {"container", {"container", "k8s_container_name", "container_name"}},
    {"pod", {"k8s_pod_name", "pod", "pod_name", "kubernetes_pod_name"}},
    {"k8s_namespace", {"k8s_namespace_name", "k8s_namespace", "namespace", "kubernetes_namespace_name"}},
    {"workload",
     {"k8s_deployment_name", "k8s_statefulset_name", "k8s_daemonset_name", "k8s_cronjob_name", "workload", "deployment",
      "statefulset", "daemonset"}},
    {"dependency", {"dependency"}},
};
constexpr size_t ALIAS_LENGTH_MAX = 32;

constexpr std::pair<std::string_view, std::string_view> DEPENDENCY_NAMES[] = {
    {"postgres", "postgresql"}, {"postmaster", "postgresql"}, {"pgsql", "postgresql"}, {"redis-server", "redis"},
    {"valkey-server", "redis"}, {"mysqld", "mysql"},          {"mariadbd", "mysql"},   {"mariadb", "mysql"},
    {"mongod", "mongodb"},      {"mongo", "mongodb"},         {"cql", "cassandra"},    {"rabbitmq-server", "rabbitmq"},
    {"nats-server", "nats"},    {"memcached", "memcached"},   {"kafka", "kafka"},
};

struct AliasPlace {
    EntityField field;
    uint8_t rank;
};

const AliasPlace* find_alias(std::string_view name) {
    static const auto by_name = [] {
        std::unordered_map<std::string_view, AliasPlace> out;
        for (size_t i = 0; i < ENTITY_FIELD_COUNT; ++i) {
            const auto field = static_cast<EntityField>(i);
            for (uint8_t rank = 0; const std::string_view alias : aliases_of(field))
                out.emplace(alias, AliasPlace{field, rank++});
        }
        return out;
    }();
    constexpr std::string_view scope = "resource.";
    if (name.starts_with(scope)) name.remove_prefix(scope.size());
    if (name.size() > ALIAS_LENGTH_MAX) return nullptr;
    std::array<char, ALIAS_LENGTH_MAX> plain{};
    std::replace_copy(name.begin(), name.end(), plain.begin(), '.', '_');
    const auto found = by_name.find(std::string_view(plain.data(), name.size()));
    return found == by_name.end() ? nullptr : &found->second;
}

/// OpenTelemetry SDKs generate a UUID as service.instance.id, which is stored as `instance`.
bool is_generated_instance(std::string_view text) {
    return text.size() >= 32 && text.find_first_not_of("0123456789abcdefABCDEF-") == text.npos;
}

void append_url_component(std::string& out, std::string_view text) {
    constexpr std::string_view digits = "0123456789ABCDEF";
    for (const char c : text) {
        const auto byte = static_cast<unsigned char>(c);
        if ((c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') || c == '-' || c == '.' ||
            c == '_' || c == '~')
            out += c;
        else
            out.append({'%', digits[byte / 16U], digits[byte % 16U]});
    }
}

std::string_view find_dependency(std::string_view name) {
    name = name.substr(0, name.find('@'));  // an instance of a systemd template: postgresql@15-main
    for (const auto& [alias, canonical] : DEPENDENCY_NAMES)
        if (name == alias || name == canonical) return canonical;
    return {};
}

}  // namespace

std::string_view to_string(EntityType type) {
    return ENTITY_TYPE_NAMES[static_cast<size_t>(type)];
}

std::optional<EntityType> parse_entity_type(std::string_view text) {
    std::string name = lower(text);
    if (name == "dependencies") return EntityType::dependency;
    if (name.ends_with('s')) name.pop_back();
    for (size_t i = 0; i < std::size(ENTITY_TYPE_NAMES); ++i)
        if (ENTITY_TYPE_NAMES[i] == name) return static_cast<EntityType>(i);
    return std::nullopt;
}

std::string EntityRef::display_name() const {
    std::string out = name_space.empty() ? name : name_space + "/" + name;
    if (!environment.empty()) out += " (" + environment + ")";
    return out;
}

std::string EntityRef::page_path(std::string_view tab) const {
    std::string out = type == EntityType::dependency ? "/dependencies/" : "/" + std::string(to_string(type)) + "s/";
    append_url_component(out, name);
    char separator = '?';
    const auto add = [&](std::string_view key, std::string_view value) {
        if (value.empty()) return;
        out += std::exchange(separator, '&');
        out.append(key).append("=");
        append_url_component(out, value);
    };
    add("env", environment);
    add("ns", name_space);
    add("tab", tab);
    return out;
}

Labels EntityRef::labels() const {
    LabelsBuilder out;
    out.set(to_string(type), name).set(ENTITY_ENVIRONMENT_LABEL, environment);
    if (type == EntityType::service)
        out.set(ENTITY_NAMESPACE_LABEL, name_space);
    else if (type != EntityType::container)
        out.set("namespace", name_space);
    else if (const size_t slash = name_space.find('/'); slash != std::string::npos)
        out.set("namespace", name_space.substr(0, slash)).set("pod", name_space.substr(slash + 1));
    else
        out.set("host", name_space);
    return out.build();
}

std::string_view to_string(EntityField field) {
    return ALIAS_TABLE[static_cast<size_t>(field)].field;
}

std::span<const std::string_view> aliases_of(EntityField field) {
    const auto& names = ALIAS_TABLE[static_cast<size_t>(field)].names;
    return {names.begin(), std::find(names.begin(), names.end(), std::string_view())};
}

std::optional<EntityField> entity_field_of(std::string_view name) {
    const AliasPlace* place = find_alias(name);
    return place == nullptr ? std::nullopt : std::optional(place->field);
}

void EntityIdentity::add(std::string_view name, std::string_view value) {
    const AliasPlace* place = value.empty() ? nullptr : find_alias(name);
    if (place == nullptr) return;
    const auto index = static_cast<size_t>(place->field);
    if (!sources_[index].value.empty() && ranks_[index] <= place->rank) return;
    sources_[index] = {name, value};
    ranks_[index] = place->rank;
}

std::string_view EntityIdentity::service_namespace() const {
    const std::string_view declared = get(EntityField::service_namespace);
    return declared.empty() ? get(EntityField::k8s_namespace) : declared;
}

std::string_view EntityIdentity::host() const {
    const auto& [name, address] = source(EntityField::instance);
    // Outside Kubernetes, exporters use `node` for NUMA nodes and cluster members.
    const Label& named = source(EntityField::host);
    const bool is_other_node = named.name == "node" && name == "instance" && get(EntityField::pod).empty();
    if (!named.value.empty() && !is_other_node) return host_without_port(named.value);
    if (name != "instance" || is_generated_instance(address) || address.find('/') != address.npos) return {};
    return host_without_port(address);
}

std::optional<EntityRef> EntityIdentity::entity(EntityType type) const {
    EntityRef out;
    out.type = type;
    const std::string_view pod = get(EntityField::pod);
    switch (type) {
        case EntityType::service:
            out.name = service();
            out.name_space = service_namespace();
            out.environment = environment();
            break;
        case EntityType::dependency:
            out.name = canonical_dependency(get(EntityField::dependency));
            out.name_space = service_namespace();
            out.environment = environment();
            break;
        case EntityType::host:
            if (host() != pod) out.name = host();
            break;
        case EntityType::container:
            out.name = get(EntityField::container);
            if (pod.empty())
                out.name_space = host();
            else
                out.name_space.append(get(EntityField::k8s_namespace)).append("/").append(pod);
            break;
        case EntityType::pod:
        case EntityType::workload:
            out.name = type == EntityType::pod ? pod : get(EntityField::workload);
            out.name_space = get(EntityField::k8s_namespace);
            break;
    }
    if (out.name.empty()) return std::nullopt;
    return out;
}

std::vector<EntityRef> EntityIdentity::entities() const {
    std::vector<EntityRef> out;
    for (const EntityType type : {EntityType::service, EntityType::dependency, EntityType::container, EntityType::pod,
                                  EntityType::workload, EntityType::host})
        if (std::optional<EntityRef> found = entity(type)) out.push_back(std::move(*found));
    return out;
}

std::optional<EntityRef> EntityIdentity::subject() const {
    std::vector<EntityRef> all = entities();
    if (all.empty()) return std::nullopt;
    return std::move(all.front());
}

EntityIdentity identify(LabelsView labels) {
    const std::string_view metric = labels.metric_name();
    if (!is_object_state_metric(metric)) return identify_pairs(labels);
    std::vector<Label> all;
    for (const Label& label : labels)
        all.push_back(label);
    return identify_object(metric, all);
}

EntityIdentity identify(std::span<const Attribute> resource) {
    EntityIdentity out;
    for (const Attribute& attribute : resource)
        if (attribute.value.kind == ValueKind::text) out.add(attribute.key, attribute.value.text);
    return out;
}

std::string_view host_without_port(std::string_view address) {
    const size_t colon = address.rfind(':');
    if (colon == address.npos || colon + 1 == address.size() ||
        address.find_first_not_of("0123456789", colon + 1) != address.npos)
        return address;
    const std::string_view host = address.substr(0, colon);
    return host.ends_with(']') || host.find(':') == host.npos ? host : address;
}

std::string_view canonical_dependency(std::string_view name) {
    const std::string_view found = find_dependency(name);
    return found.empty() ? name : found;
}

bool is_known_dependency(std::string_view name) {
    return !find_dependency(name).empty();
}

}  // namespace belfry::model
