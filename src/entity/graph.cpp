#include "entity/graph.h"

#include <algorithm>
#include <tuple>

namespace belfry::entity {
namespace {

using Field = model::EntityField;
using model::EntityIdentity;
using model::EntityRef;
using model::EntityType;

constexpr EntityType PLACE_TYPES[] = {EntityType::container, EntityType::pod, EntityType::workload, EntityType::host};

/// A database or broker is the same dependency, whether its client, its logs or capture reports it.
EntityRef with_canonical_name(EntityRef ref) {
    if (!model::is_known_dependency(ref.name)) return ref;
    return {EntityType::dependency, std::string(model::canonical_dependency(ref.name)), ref.name_space,
            ref.environment};
}

/// The service that the labels name, or else their job, which OTLP ingestion stores as "namespace/name".
std::optional<EntityRef> claimed_service(const EntityIdentity& identity, bool prefers_job = false) {
    std::string_view name = identity.service();
    std::string_view name_space = identity.service_namespace();
    if (const std::string_view job = identity.get(Field::job); !job.empty() && (name.empty() || prefers_job)) {
        const size_t slash = job.find('/');
        name = slash == job.npos ? job : job.substr(slash + 1);
        if (slash != job.npos) name_space = job.substr(0, slash);
    }
    if (name.empty()) return std::nullopt;
    return EntityRef{EntityType::service, std::string(name), std::string(name_space),
                     std::string(identity.environment())};
}

void relate(Entity* from, Relation relation, Entity* to) {
    if (from == nullptr || to == nullptr || from == to) return;
    from->relations.emplace(relation, to);
    to->relations.emplace(relation == Relation::calls ? Relation::called_by : Relation::runs, from);
}

}  // namespace

Graph::Graph(Observations observations) : observations_(std::move(observations)) {
    add_host_aliases();
    // Complete identities come first, so that incomplete ones can join them.
    std::map<std::pair<int, int>, std::vector<const std::pair<const Observation, int64_t>*>> passes;
    for (const auto& entry : observations_.all()) {
        const Origin origin = entry.first.origin;
        const EntityIdentity identity = model::identify(entry.first.labels());
        if (const auto service = claimed_service(identity);
            service && !service->environment.empty() && !identity.is_demo())
            environments_by_service_[service->name].insert(identity.environment());
        const int stage = origin == Origin::infrastructure ? -1 : static_cast<int>(origin);
        const int gaps = (identity.environment().empty() ? 4 : 0) +
                         (identity.get(Field::service_namespace).empty() ? 2 : 0) +
                         (identity.get(Field::pod).empty() ? 1 : 0);
        passes[{stage, gaps}].push_back(&entry);
    }
    for (const auto& [order, entries] : passes) {
        for (const auto* entry : entries) {
            if (entry->first.origin == Origin::call)
                add_call(entry->first, entry->second);
            else
                add(entry->first, entry->second);
        }
    }
}

/// A scraped address is known by its node name, unless that is ambiguous. An instance without a port was named on purpose.
void Graph::add_host_aliases() {
    std::map<std::string_view, std::set<std::string_view>> addresses;
    for (const auto& [observation, seen_ms] : observations_.all()) {
        if (observation.origin != Origin::infrastructure) continue;
        const std::string_view instance = observation.labels().get("instance");
        const std::string_view address = model::host_without_port(instance);
        const std::string_view name = address == instance ? address : observation.labels().get("nodename");
        if (!name.empty() && !name.starts_with("localhost")) addresses[name].insert(address);
    }
    for (const auto& [name, all] : addresses)
        if (all.size() == 1) host_by_address_[*all.begin()] = name;
    // A Kubernetes node's name wins over its host name. Addresses are reused, so the newest node has the address.
    std::map<std::string_view, std::tuple<int64_t, std::string_view>> nodes;
    std::set<std::string_view> node_names;
    for (const auto& [observation, seen_ms] : observations_.all()) {
        const std::string_view address = observation.labels().get("internal_ip");
        if (observation.origin != Origin::infrastructure || address.empty()) continue;
        const std::string_view name = observation.labels().get("k8s_node_name");
        node_names.insert(name);
        nodes[address] = std::max(nodes[address], std::make_tuple(seen_ms, name));
    }
    for (const auto& [address, newest] : nodes) {
        const std::string_view name = std::get<std::string_view>(newest);
        const std::string_view host_name = std::exchange(host_by_address_[address], name);
        if (!host_name.empty() && !node_names.contains(host_name)) host_by_address_[host_name] = name;
    }
}

Entity& Graph::attach(const EntityRef& ref, const Observation& observation, int64_t seen_ms) {
    Entity& entity = entities_[ref];
    if (entity.ref.name.empty()) entity.ref = ref;
    if (!ref.environment.empty()) entity.environments.insert(entity.ref.environment);
    entity.last_seen_ms = std::max(entity.last_seen_ms, seen_ms);
    entity.origins |= 1U << static_cast<unsigned>(observation.origin);
    entity.observations.push_back(&observation);
    return entity;
}

void Graph::add(const Observation& observation, int64_t seen_ms) {
    const EntityIdentity identity = model::identify(observation.labels());
    const auto attach_if = [&](const std::optional<EntityRef>& ref) {
        Entity* entity = ref ? &attach(*ref, observation, seen_ms) : nullptr;
        if (entity != nullptr && !identity.environment().empty()) entity->environments.insert(identity.environment());
        return entity;
    };
    Entity* service = attach_if(service_of(observation, identity));
    Entity* container = attach_if(place_of(identity, EntityType::container));
    Entity* pod = attach_if(place_of(identity, EntityType::pod));
    Entity* workload = attach_if(place_of(identity, EntityType::workload));
    // The address of a scrape target can be anything, so it only joins a known host.
    const std::optional<EntityRef> host_ref = place_of(identity, EntityType::host);
    const bool names_host = observation.origin == Origin::infrastructure || !identity.get(Field::host).empty();
    Entity* host = names_host || exactly(host_ref) != nullptr ? attach_if(host_ref) : nullptr;
    if (host != nullptr && identity.host() != host->ref.name) host->aliases.insert(identity.host());
    const std::string_view kind = observation.labels().get("kind");
    if (Entity* object = kind == "Node" ? host : workload; object != nullptr && !kind.empty()) object->kind = kind;

    // Spans and logs may name only the pod.
    if (workload == nullptr && pod != nullptr)
        for (const auto& [relation, other] : pod->relations)
            if (other->ref.type == EntityType::workload) workload = &entities_.at(other->ref);
    for (Entity* place : {container, pod, workload, host})
        relate(service, Relation::runs_on, place);
    relate(container, Relation::runs_on, pod != nullptr ? pod : host);
    relate(pod, Relation::runs_on, workload);
    relate(pod, Relation::runs_on, host);
    if (service == nullptr) return;
    if (service->ref.type == EntityType::dependency && !identity.service().empty() &&
        identity.service() != service->ref.name)
        service->aliases.insert(identity.service());
    if (const auto space = identity.get(Field::k8s_namespace); !space.empty()) k8s_namespaces_[service].insert(space);
    if (observation.origin == Origin::otlp_metrics && !observation.is_summary) {
        const std::pair key(identity.get(Field::job), identity.get(Field::instance));
        const Entity*& owner = by_job_and_instance_.try_emplace(key, service).first->second;
        if (owner != service) owner = nullptr;
    }
}

std::optional<EntityRef> Graph::service_of(const Observation& observation, const EntityIdentity& identity) const {
    const Origin origin = observation.origin;
    const bool is_otlp = origin == Origin::otlp_metrics && identity.source(Field::service).name != "service_name";
    std::optional<EntityRef> claimed = claimed_service(identity, is_otlp);
    if (!claimed || origin == Origin::spans) return claimed;
    // These streams hold unnamed logs, and the results of uptime monitors.
    if (origin == Origin::logs && (claimed->name == "unknown_service" || claimed->name == "belfry-uptime"))
        return std::nullopt;
    if (named(EntityType::service, claimed->name).empty()) claimed = with_canonical_name(*claimed);
    const std::vector<const Entity*> found = candidates(*claimed, identity);
    if (found.size() == 1) return found.front()->ref;
    const bool is_only_job = identity.service().empty() && origin != Origin::otlp_metrics;
    if (is_only_job || (observation.is_summary && !found.empty())) return std::nullopt;
    return claimed;
}

std::vector<const Entity*> Graph::candidates(const EntityRef& claimed, const EntityIdentity& identity) const {
    const Entity* pod = exactly(place_of(identity, EntityType::pod));
    const Entity* host = exactly(place_of(identity, EntityType::host));
    const auto runs_on = [](const Entity* service, const Entity* place) {
        return service->relations.contains({Relation::runs_on, place});
    };
    const auto fits_environment = [&](const Entity* known) {
        const std::string& environment = known->ref.environment;
        if (environment == claimed.environment) return true;
        if (environment == model::DEMO_ENVIRONMENT || claimed.environment == model::DEMO_ENVIRONMENT) return false;
        if (claimed.environment.empty()) return true;
        // Only the scrape job or the log shipper may know the environment.
        const auto all = environments_by_service_.find(claimed.name);
        return environment.empty() && all != environments_by_service_.end() && all->second.size() == 1 &&
               all->second.contains(claimed.environment) &&
               (host == nullptr || known->relations.empty() || runs_on(known, host) || runs_on(known, pod));
    };
    const auto fits_namespace = [&](const Entity* known) {
        if (claimed.name_space.empty()) return true;
        if (!identity.get(Field::service_namespace).empty() || claimed.name_space != identity.get(Field::k8s_namespace))
            return known->ref.name_space == claimed.name_space;
        const auto seen_in = k8s_namespaces_.find(known);
        return known->ref.name_space == claimed.name_space || seen_in == k8s_namespaces_.end() ||
               seen_in->second.contains(claimed.name_space);
    };
    std::vector<const Entity*> out = named(claimed.type, claimed.name);
    std::erase_if(out, [&](const Entity* known) { return !fits_environment(known) || !fits_namespace(known); });
    const auto prefer = [&out](const auto& test) {
        if (std::ranges::any_of(out, test)) std::erase_if(out, [&](const Entity* known) { return !test(known); });
    };
    if (!claimed.environment.empty())
        prefer([&](const Entity* known) { return known->ref.environment == claimed.environment; });
    prefer([&](const Entity* known) { return runs_on(known, pod); });
    if (!claimed.name_space.empty())
        prefer([&](const Entity* known) { return known->ref.name_space == claimed.name_space; });
    prefer([&](const Entity* known) { return runs_on(known, host); });
    prefer([&](const Entity* known) { return known->ref == claimed; });
    return out;
}

void Graph::add_call(const Observation& observation, int64_t seen_ms) {
    const model::LabelsView labels = observation.labels();
    // An end that sends no spans has no environment label.
    std::string_view environment = labels.get("client_environment");
    if (environment.empty()) environment = labels.get("server_environment");
    const auto end_of = [&](const std::string& side) -> Entity* {
        EntityRef ref{EntityType::service, std::string(labels.get(side)),
                      std::string(labels.get(side + "_service_namespace")),
                      std::string(labels.get(side + "_environment"))};
        if (ref.name.empty()) return nullptr;
        if (environment == model::DEMO_ENVIRONMENT) ref.environment = environment;
        // Capture adds a port to the name of a server that it does not observe.
        if (const std::string host(model::host_without_port(ref.name));
            !named(EntityType::service, host).empty() ||
            !named(EntityType::dependency, model::canonical_dependency(host)).empty())
            ref.name = host;
        const auto find_candidates = [&] {
            std::vector<const Entity*> out = candidates(ref, {});
            const auto is_elsewhere = [&](const Entity* known) { return known->ref.environment != environment; };
            if (!std::ranges::all_of(out, is_elsewhere)) std::erase_if(out, is_elsewhere);
            return out;
        };
        std::vector<const Entity*> found = find_candidates();
        if (found.empty()) {
            ref = with_canonical_name({EntityType::dependency, ref.name, ref.name_space, ref.environment});
            found = find_candidates();
            // Capture and log files rarely know the environment of a database, which several may share.
            if (found.empty() && ref.environment != model::DEMO_ENVIRONMENT) {
                found = named(ref.type, ref.name);
                std::erase_if(found, [](const Entity* known) { return !known->ref.environment.empty(); });
            }
            const std::string_view nearby = labels.get("client_service_namespace");
            if (found.size() > 1)
                std::erase_if(found, [&](const Entity* known) { return known->ref.name_space != nearby; });
        }
        if (found.size() == 1) return &attach(found.front()->ref, observation, seen_ms);
        const bool is_dependency = found.empty() && side == "server" && !labels.get("connection_type").empty();
        return is_dependency ? &attach(ref, observation, seen_ms) : nullptr;
    };
    Entity* client = end_of("client");
    Entity* server = end_of("server");
    relate(client, Relation::calls, server);
    if (server != nullptr && server->ref.type == EntityType::dependency && server->ref.name != labels.get("server"))
        server->aliases.insert(labels.get("server"));
}

std::optional<EntityRef> Graph::place_of(const EntityIdentity& identity, EntityType type) const {
    std::optional<EntityRef> ref = identity.entity(type);
    if (!ref || type == EntityType::pod || type == EntityType::workload) return ref;
    std::string& host = type == EntityType::host ? ref->name : ref->name_space;
    if (const auto alias = host_by_address_.find(host); alias != host_by_address_.end()) host = alias->second;
    return ref;
}

const Entity* Graph::exactly(const std::optional<EntityRef>& ref) const {
    const auto found = ref ? entities_.find(*ref) : entities_.end();
    return found == entities_.end() ? nullptr : &found->second;
}

std::vector<const Entity*> Graph::named(EntityType type, std::string_view name) const {
    std::vector<const Entity*> out;
    for (auto at = entities_.lower_bound({type, std::string(name), "", ""});
         at != entities_.end() && at->first.type == type && at->first.name == name; ++at)
        out.push_back(&at->second);
    return out;
}

const Entity* Graph::find(const EntityRef& wanted) const {
    if (const Entity* same = exactly(wanted)) return same;
    if (wanted.type == EntityType::host) {
        EntityIdentity address;
        address.add("host", wanted.name);
        return exactly(place_of(address, EntityType::host));
    }
    std::vector<const Entity*> found = named(wanted.type, wanted.name);
    if (found.empty() && (wanted.type == EntityType::service || wanted.type == EntityType::dependency))
        found = named(EntityType::dependency, model::canonical_dependency(wanted.name));
    std::erase_if(found, [&](const Entity* known) {
        const auto seen_in = k8s_namespaces_.find(known);
        const bool fits_namespace = wanted.name_space.empty() || known->ref.name_space == wanted.name_space ||
                                    (seen_in != k8s_namespaces_.end() && seen_in->second.contains(wanted.name_space));
        return !fits_namespace || (!wanted.environment.empty() && !known->ref.environment.empty() &&
                                   known->ref.environment != wanted.environment);
    });
    const auto best = std::ranges::max_element(found, {}, [&](const Entity* known) {
        const std::string& environment = known->ref.environment;
        return std::tuple(environment == wanted.environment, environment != model::DEMO_ENVIRONMENT,
                          known->ref.name_space == wanted.name_space, environment.starts_with("prod"),
                          known->last_seen_ms);
    });
    return best == found.end() ? nullptr : *best;
}

std::vector<EntityRef> Graph::resolve(const EntityIdentity& identity) const {
    std::vector<EntityRef> out;
    const auto sender = by_job_and_instance_.find({identity.get(Field::job), identity.get(Field::instance)});
    if (identity.service().empty() && sender != by_job_and_instance_.end() && sender->second != nullptr) {
        out.push_back(sender->second->ref);
    } else if (std::optional<EntityRef> claimed = claimed_service(identity)) {
        std::vector<const Entity*> found = candidates(*claimed, identity);
        if (found.empty()) found = candidates(with_canonical_name(*claimed), identity);
        if (found.size() == 1)
            out.push_back(found.front()->ref);
        else if (!found.empty() || !identity.service().empty())
            out.push_back(std::move(*claimed));
    }
    if (auto dependency = identity.entity(EntityType::dependency)) out.push_back(std::move(*dependency));
    const Entity* pod = exactly(place_of(identity, EntityType::pod));
    for (const EntityType type : PLACE_TYPES) {
        if (auto place = place_of(identity, type)) {
            out.push_back(std::move(*place));
        } else if (type == EntityType::workload && pod != nullptr) {
            for (const auto& [relation, other] : pod->relations)
                if (other->ref.type == type) out.push_back(other->ref);
        }
    }
    return out;
}

}  // namespace belfry::entity
