#include "insight/topology.h"

namespace belfry::insight {

bool serves_requests(const model::EntityRef& entity) {
    return entity.type == model::EntityType::service || entity.type == model::EntityType::dependency;
}

model::EntityRef as_called_from(model::EntityRef callee, std::string_view environment) {
    if (callee.type == model::EntityType::dependency && callee.environment.empty()) callee.environment = environment;
    return callee;
}

Topology::Topology(const Findings& findings) {
    merge_dedicated_places(findings.placements);
    const auto link = [this](size_t from, Edges forward, size_t to, Edges backward) {
        if (from == to) return;
        (nodes_[from].*forward).insert(to);
        (nodes_[to].*backward).insert(from);
    };
    std::map<std::pair<size_t, size_t>, double> counts;  // several collectors can report an edge
    for (const Call& call : findings.calls) {
        const size_t caller = add(call.caller);
        const size_t callee = add(call.callee);
        link(caller, &Node::callees, callee, &Node::callers);
        if (call.has_network_time) link(caller, &Node::network_peers, callee, &Node::network_peers);
        double& count = counts[{caller, callee}];
        count = std::max(count, call.incident_count);
    }
    for (const auto& [edge, count] : counts)
        nodes_[edge.second].requests += count;
    for (const Placement& placement : findings.placements) {
        const size_t resident = add(placement.entity);
        link(resident, &Node::places, add(placement.place), &Node::residents);
    }
    for (const Finding& finding : findings.all) {
        add(finding.entity);
        if (finding.peer) add(*finding.peer);
    }
    for (const model::EntityRef& service : findings.traced)
        nodes_[add(service)].is_traced = true;
    for (const auto& [entity, environments] : findings.environments)
        nodes_[add(entity)].environments.insert(environments.begin(), environments.end());
}

size_t Topology::add(const model::EntityRef& entity) {
    const auto [entry, is_new] = indexes_.try_emplace(entity, nodes_.size());
    if (is_new) {
        nodes_.push_back({.entity = entity});
        if (!entity.environment.empty()) nodes_.back().environments.insert(entity.environment);
    }
    return entry->second;
}

void Topology::merge_dedicated_places(const std::vector<Placement>& placements) {
    std::map<model::EntityRef, std::set<size_t>> services;
    for (const auto& [entity, place] : placements)
        if (serves_requests(entity) && place.type != model::EntityType::host) services[place].insert(add(entity));
    for (const auto& [place, residents] : services)
        if (residents.size() == 1) indexes_.emplace(place, *residents.begin());
    // Any other container belongs to its pod.
    for (const auto& [entity, place] : placements)
        if (entity.type == model::EntityType::container && place.type == model::EntityType::pod)
            indexes_.emplace(entity, add(place));
}

std::set<size_t> Topology::find(const model::EntityRef& wanted) const {
    const bool is_shared = wanted.type == model::EntityType::dependency && wanted.environment.empty();
    if (!is_shared && indexes_.contains(wanted)) return {index_of(wanted)};
    const auto fits = [](const std::string& a, const std::string& b) { return a.empty() || b.empty() || a == b; };
    const bool wants_demo = wanted.environment == model::DEMO_ENVIRONMENT;
    std::set<size_t> out;
    for (auto at = indexes_.lower_bound({wanted.type, wanted.name, "", ""});
         at != indexes_.end() && at->first.type == wanted.type && at->first.name == wanted.name; ++at) {
        const model::EntityRef& known = at->first;
        if (fits(known.name_space, wanted.name_space) && fits(known.environment, wanted.environment) &&
            wants_demo == (known.environment == model::DEMO_ENVIRONMENT))
            out.insert(at->second);
    }
    return out;
}

std::set<size_t> Topology::reachable(std::set<size_t> from, Edges edges) const {
    std::vector<size_t> pending(from.begin(), from.end());
    while (!pending.empty()) {
        const Node& node = nodes_[pending.back()];
        pending.pop_back();
        for (const size_t next : node.*edges)
            if (from.insert(next).second) pending.push_back(next);
    }
    return from;
}

}  // namespace belfry::insight
