#include "insight/resource_owner.h"

#include "insight/metric_selector.h"

namespace belfry::insight {
namespace {

std::optional<model::EntityRef> resolved_place(const entity::Graph& graph,
                                               const model::EntityIdentity& identity,
                                               model::EntityType type) {
    for (model::EntityRef& ref : graph.resolve(identity))
        if (ref.type == type) return std::move(ref);
    return std::nullopt;
}

/// The address of a scrape target is not always a host.
std::optional<model::EntityRef> known_host(const entity::Graph& graph, const model::EntityIdentity& identity) {
    const auto host = resolved_place(graph, identity, model::EntityType::host);
    return host && graph.find(*host) != nullptr ? host : std::nullopt;
}

std::optional<ResourceOwner> container_owner(const entity::Graph& graph, model::LabelsView labels) {
    model::EntityIdentity identity = model::identify(labels);
    const auto pod = identity.entity(model::EntityType::pod);
    if (!pod) identity.add("container_name", labels.get("name"));  // Docker
    const auto container = resolved_place(graph, identity, model::EntityType::container);
    if (!container || container->name == "POD") {
        if (!pod) return std::nullopt;
        return ResourceOwner{*pod, known_host(graph, identity), "pod " + pod->name};
    }
    if (pod) return ResourceOwner{*container, pod, fmt::format("container {} in pod {}", container->name, pod->name)};
    return ResourceOwner{*container, known_host(graph, identity), "container " + container->name};
}

/// The database or broker of an exporter, which its clients name by its address or its system.
std::optional<model::EntityRef> exported_dependency(const entity::Graph& graph,
                                                    std::string_view prefix,
                                                    const model::EntityIdentity& identity) {
    const std::string_view system = prefix == "pg" ? "postgresql" : model::canonical_dependency(prefix);
    if (!model::is_known_dependency(system)) return std::nullopt;
    for (const std::string_view name : {identity.host(), system}) {
        const entity::Entity* found =
            graph.find({model::EntityType::dependency, std::string(name), "", std::string(identity.environment())});
        if (found != nullptr && (found->ref.environment == model::DEMO_ENVIRONMENT) == identity.is_demo())
            return found->ref;
    }
    return std::nullopt;
}

}  // namespace

std::optional<ResourceOwner> host_owner(const entity::Graph& graph, model::LabelsView labels) {
    const auto host = resolved_place(graph, model::identify(labels), model::EntityType::host);
    if (!host) return std::nullopt;
    return ResourceOwner{*host, std::nullopt, host->name};
}

std::optional<ResourceOwner> resource_owner(const entity::Graph& graph,
                                            std::string_view metric,
                                            model::LabelsView labels) {
    const MetricWords words(metric);
    if (words.starts_with_any("container k8s kube")) return container_owner(graph, labels);
    if (words.starts_with_any("node system host windows cpu mem disk kubelet"))
        if (auto host = host_owner(graph, labels)) return host;
    const model::EntityIdentity identity = model::identify(labels);
    auto service = exported_dependency(graph, words.words.front(), identity);
    if (!service) service = reporting_service(graph, labels);
    if (!service) return host_owner(graph, labels);
    ResourceOwner out{*service, identity.entity(model::EntityType::pod), service->name};
    if (!out.place) out.place = known_host(graph, identity);
    if (out.place) out.name += (out.place->type == model::EntityType::pod ? " in pod " : " on ") + out.place->name;
    return out;
}

std::string_view process_name_of(model::LabelsView labels) {
    return labels.get(labels.get("groupname").empty() ? "name" : "groupname");
}

std::optional<ResourceOwner> process_owner(const entity::Graph& graph, model::LabelsView labels) {
    std::optional<ResourceOwner> out = host_owner(graph, labels);
    if (!out) return out;
    const std::string_view process = process_name_of(labels);
    out->name = fmt::format("process {} on {}", process, out->name);
    const entity::Entity* host = graph.find(out->entity);
    if (host == nullptr) return out;
    std::vector<model::EntityRef> namesakes;
    for (const auto& [relation, other] : host->relations)
        if (other->ref.type <= model::EntityType::dependency && other->ref.name == model::canonical_dependency(process))
            namesakes.push_back(other->ref);
    if (namesakes.size() == 1) out->place = std::exchange(out->entity, namesakes.front());
    return out;
}

void add_owned_finding(const ResourceOwner& owner, Finding finding, Findings& out) {
    finding.entity = owner.entity;
    out.all.push_back(std::move(finding));
    if (owner.place) out.placements.push_back({owner.entity, *owner.place});
}

}  // namespace belfry::insight
